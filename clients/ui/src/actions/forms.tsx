// Forms in place of labels. Each turns its fields into changes of one mapping of a service.

import type { ReactElement, ReactNode } from "react";
import type { Texts } from "../api/types";
import { Steps, stepOf, useExplanation } from "../components/Why";
import { Warning } from "../components/states";
import { useDebounced } from "../components/useDebounced";
import { variableChanges } from "../model/deploy";
import { otherPaths, requirePathsServed, usesHttps, withDeployedValues } from "../model/domainPaths";
import { editedEnv, formatEnv, withDoubledDollar } from "../model/env";
import { hostsOf, items, lines, routePrefix, withoutScheme } from "../model/input";
import { parseCpus, parseMemory } from "../model/limits";
import { isAnonymous, isCoveredVolume, isHostDirectory, mountLines, writableMounts } from "../model/mounts";
import { hostRoutes, routeAddress, withSiblingRoutes } from "../model/routeLabels";
import { applied, listed, type Changes, type Part } from "../model/settings";
import type { Field } from "./action";

export interface Form {
  label: string;
  /** "the domain" */
  subject: string;
  description: string;
  mapping: Part;
  fields: Record<string, Field>;
  /** Throws if a field is not valid. */
  changes(values: Texts): Changes;
  preview?(values: Texts): ReactNode;
}

function DnsCheck({ typed }: { typed: string }): ReactElement | null {
  const host = withoutScheme(items(useDebounced(typed, 600))[0] ?? "");
  const isName = /^[a-z0-9-]+(\.[a-z0-9-]+)+$/i.test(host);
  const steps = useExplanation(isName ? `http://${host}` : undefined).data?.Steps;
  return steps ? <Steps steps={steps.filter((each) => each.Check === "dns").map(stepOf)} /> : null;
}

const httpsChoices: Texts = { "On, and redirect HTTP": "redirect", "HTTPS only": "true", Off: "" };

interface KnownRoutes {
  /** The route to edit. Without one, the form adds the first route. */
  known?: string;
  /** A route of the workload that no form can edit. It prevents adding one. */
  other?: string;
  /** Those of all routes in the cluster. */
  urls?: string[];
  /** The labels of the running service, in which a file's variables have their values. */
  deployed?: Texts;
}

export function domainForm(service: string, labels: Texts, routes: KnownRoutes): Form {
  const { known, other, urls = [], deployed = {} } = routes;
  const resolved = withDeployedValues(labels, labels, deployed);
  const prefix = known ? `io.drover.lb.${known}.` : routePrefix(service);
  const tls = labels[`${prefix}tls`] ?? "";
  const paths = known ? otherPaths(resolved, known, urls) : [];
  const mode = resolved[`${prefix}tls`];
  const choice =
    known && (!usesHttps(mode) ? "Off" : mode === "redirect" ? "On, and redirect HTTP" : "HTTPS only");
  return {
    label: known && known !== hostRoutes(labels)[0] ? `Domain of ${known}` : "Domain",
    subject: "the domain",
    description: "Point the domain's DNS record at any or all nodes. An empty domain removes the route.",
    mapping: "labels",
    fields: {
      hosts: {
        label: "Domain",
        about: `${prefix}host`,
        initial: labels[`${prefix}host`],
        placeholder: "www.example.com",
      },
      port: {
        label: "Container port",
        about: `${prefix}port`,
        initial: labels[`${prefix}port`],
        placeholder: "The lowest exposed port, or 80",
        isHalf: true,
      },
      https: {
        label: "HTTPS",
        options: Object.keys(httpsChoices),
        initial: choice,
        isHalf: true,
      },
      allow: {
        label: "Allowed clients",
        about: `${prefix}allow`,
        initial: labels[`${prefix}allow`],
        placeholder: "Everyone",
        hint: "Addresses and subnets, such as 203.0.113.0/24.",
      },
    },
    preview: ({ hosts = "" }) => (
      <>
        <DnsCheck
          typed={withDeployedValues({ [`${prefix}host`]: hosts }, labels, deployed)[`${prefix}host`] ?? ""}
        />
        {paths.length > 0 && (
          <Warning>
            Other routes serve {paths.join(", ")} on this domain. They keep their own names, HTTPS and allowed
            clients.
          </Warning>
        )}
      </>
    ),
    changes({ hosts = "", port = "", https = "", allow }) {
      const host =
        hosts === labels[`${prefix}host`] ? hosts : hostsOf(hosts, labels[`${prefix}host`]).join(",");
      if (host && other)
        throw new Error(
          `This workload has a route already: ${other}. Change that, because a second route would not have its passwords and other rules.`,
        );
      // A route without a host would serve all hosts.
      const removal: Changes = Object.fromEntries(
        Object.keys(labels).flatMap((key) => (known && key.startsWith(prefix) ? [[key, null]] : [])),
      );
      const own = !host
        ? removal
        : {
            [`${prefix}host`]: host,
            [`${prefix}port`]: port.trim() || null,
            [`${prefix}tls`]: (https === choice ? tls : httpsChoices[https]) || null,
            [`${prefix}allow`]: items(allow).join(",") || null,
          };
      const all = known ? withSiblingRoutes(labels, known, own, resolved) : own;
      requirePathsServed(
        resolved,
        prefix.split(".")[3] ?? "",
        withDeployedValues(own, labels, deployed),
        urls,
      );
      return all;
    },
  };
}

export function variablesForm(variables: Texts): Form {
  return {
    label: "Variables",
    subject: "the variables",
    description: "Paste a .env file, or write one NAME=VALUE on each line.",
    mapping: "environment",
    fields: {
      text: { label: "Variables", kind: "lines", about: "of the variables", initial: formatEnv(variables) },
    },
    preview: ({ text = "" }) =>
      withDoubledDollar(text, variables).map((name) => (
        <Warning key={name}>
          The value of {name} contains $$, and the container will get both dollar signs. Write a single $ if
          you mean one.
        </Warning>
      )),
    changes: ({ text = "" }) => variableChanges(variables, editedEnv(text, variables)),
  };
}

/** A form in which each field is one label. An empty field removes its label. */
function labelForm(
  labels: Texts,
  fields: Record<string, Field>,
): Pick<Form, "mapping" | "fields" | "changes"> {
  return {
    mapping: "labels",
    fields: Object.fromEntries(
      Object.entries(fields).map(([key, field]) => [
        key,
        { ...field, initial: labels[key] ?? field.initial },
      ]),
    ),
    changes: (values) =>
      Object.fromEntries(Object.keys(fields).map((key) => [key, values[key]?.trim() || null])),
  };
}

/** Throws if these labels would back up nothing. */
function requireEffectiveBackup(labels: Texts, mounts: Texts): void {
  const has = (key: string) => `io.drover.${key}` in labels;
  if (!has("backup.target") && (has("backup.schedule") || has("backup.keep")))
    throw new Error("Choose a backup target, or empty the backup schedule and the backups to keep.");
  const hasVolume = writableMounts(mounts).some(isCoveredVolume);
  const isWanted = ["backup.target", "snapshot.schedule", "failover.max-loss"].some(has);
  if (isWanted && !hasVolume && !has("snapshot.paths") && !has("snapshot.dump"))
    throw new Error(
      "There is nothing to back up. Name the host directories, or add a named volume. An anonymous volume gets its backups on its own page, under Volumes.",
    );
}

/** Only admins can list the `targets`. A workload has `mounts`; a volume's labels are only overrides. */
export function backupForm(labels: Texts, targets: string[] | undefined, mounts?: Texts): Form {
  const current = labels["io.drover.backup.target"];
  const directories = writableMounts(mounts ?? {}).filter(isHostDirectory);
  const anonymous = writableMounts(mounts ?? {}).filter((each) =>
    isAnonymous({ Type: "volume", Name: each.source }),
  );
  const form = labelForm(labels, {
    "io.drover.backup.target": {
      label: "Backup target",
      about: "a backup target",
      options: targets && [...new Set(["", ...targets, current ?? ""])],
      hint: targets?.length === 0 ? "There is no target yet. Add one under Settings." : undefined,
    },
    ...(directories.length > 0 && {
      "io.drover.snapshot.paths": {
        label: "Host directories to include",
        placeholder: "None",
        hint: `Their paths in the container, such as ${directories[0]?.target}, or all.`,
      },
    }),
    "io.drover.backup.schedule": { label: "Backup schedule", placeholder: "24h", isHalf: true },
    "io.drover.backup.keep": {
      label: "Backups to keep",
      placeholder: "daily=7,weekly=4,monthly=12",
      isHalf: true,
    },
    "io.drover.snapshot.schedule": { label: "Snapshot schedule", placeholder: "Off", isHalf: true },
    "io.drover.failover.max-loss": {
      label: "Fail over, and lose at most",
      placeholder: "No failover",
      hint: "A duration, such as 5m.",
      isHalf: true,
    },
  });
  return {
    ...form,
    label: "Backups",
    subject: "the backups",
    description:
      "They cover writable named volumes, except where a volume's own policy overrides them. Schedules are intervals such as 6h, or cron expressions.",
    preview: (values) =>
      values["io.drover.backup.target"] && (
        <>
          {directories.length > 0 && !values["io.drover.snapshot.paths"]?.trim() && (
            <Warning>The backups leave out {directories.map((each) => each.target).join(", ")}.</Warning>
          )}
          {anonymous.length > 0 && (
            <Warning>
              The backups leave out {anonymous.map((each) => each.target).join(", ")}. An anonymous volume
              gets its backups on its own page, under Volumes.
            </Warning>
          )}
        </>
      ),
    changes(values) {
      if (mounts) requireEffectiveBackup(applied(labels, form.changes(values)), mounts);
      return form.changes(values);
    },
  };
}

export function jobForm(labels: Texts): Form {
  // Without its schedule, a job service would run at once, and at each deploy.
  const isJobItself = !!labels["io.drover.cron.schedule"] && !labels["io.drover.cron.command"];
  const form = labelForm(labels, {
    ...(!isJobItself && {
      "io.drover.cron.command": { label: "Command", placeholder: "php artisan schedule:run" },
    }),
    "io.drover.cron.schedule": { label: "Schedule", placeholder: "30 2 * * *", isHalf: true },
    "io.drover.cron.timezone": { label: "Time zone", placeholder: "UTC", isHalf: true },
  });
  return {
    ...form,
    label: "Scheduled job",
    subject: "the scheduled job",
    description: isJobItself
      ? "An empty schedule pauses the job."
      : "The command runs in one of the containers. Empty all fields to remove the job.",
    changes(values) {
      const changes = form.changes(values);
      if (isJobItself) changes["io.drover.cron.schedule"] ??= "off";
      return changes;
    },
  };
}

export function clientsForm(labels: Texts): Form {
  return {
    label: "Allowed clients",
    subject: "the allowed clients",
    description: "Published ports bypass the hosts' firewalls. These lists restrict who can connect.",
    ...labelForm(labels, {
      ...Object.fromEntries(
        hostRoutes(labels).map((route) => [
          `io.drover.lb.${route}.allow`,
          { label: `Clients of ${routeAddress(labels, route)}`, placeholder: "Everyone" },
        ]),
      ),
      "io.drover.publish.allow": {
        label: "Clients of published ports",
        placeholder: "The cluster's default",
        hint: "Addresses and subnets with commas between them, all, or none. It does not apply to domains.",
      },
      "io.drover.policy.from": {
        label: "Containers that may connect",
        placeholder: "The network's default",
        hint: "Such as service=api 5432, or none.",
      },
    }),
  };
}

export function clientsSummary(labels: Texts): string {
  const lists = [
    ...hostRoutes(labels).map((route) => [routeAddress(labels, route), `lb.${route}.allow`]),
    ["Published ports", "publish.allow"],
    ["Containers", "policy.from"],
  ];
  return lists
    .filter(([, key]) => labels[`io.drover.${key}`])
    .map(([subject, key]) => `${subject}: ${labels[`io.drover.${key}`]}`)
    .join("; ");
}

export function mountsForm(mounts: Texts): Form {
  return {
    label: "Volumes",
    subject: "the volumes",
    description:
      "The name of an existing volume mounts its data, and a new name creates an empty one. Removing a row deletes no data.",
    mapping: "mounts",
    fields: {
      text: {
        label: "Volumes",
        kind: "mounts",
        about: "The mount ",
        initial: Object.keys(mounts).join("\n"),
      },
    },
    changes: ({ text = "" }) => variableChanges(mounts, listed(mountLines(text))),
  };
}

/** `own` has the names that a stack's files declare. */
export function choiceForm(
  kind: "networks" | "secrets",
  chosen: Texts,
  own?: Pick<Field, "options" | "stack">,
): Form {
  const isNetworks = kind === "networks";
  const label = isNetworks ? "Networks" : "Secrets";
  return {
    label,
    subject: `the ${kind}`,
    description: isNetworks
      ? "Containers on the same network reach each other by name."
      : "A secret that you add becomes the file /run/secrets/NAME, even if it replaces one with another file name. To change only the content, use Rotate under Secrets.",
    mapping: kind,
    fields: { text: { ...own, label, kind, about: "one network", initial: Object.keys(chosen).join("\n") } },
    changes({ text = "" }) {
      if (isNetworks && !text && Object.keys(chosen).length > 0)
        throw new Error("Choose at least one network.");
      return variableChanges(chosen, listed(lines(text)));
    },
  };
}

export function limitsForm(limits: Texts): Form {
  const field = (key: string, label: string, hint: string): Record<string, Field> => ({
    [key]: { label, hint, initial: limits[key], placeholder: "None", isHalf: key !== "reservedMemory" },
  });
  return {
    label: "Limits",
    subject: "the limits",
    description: "They apply to each container. The kernel kills one that exceeds its memory limit.",
    mapping: "limits",
    fields: {
      ...field("cpus", "CPUs", "Such as 0.5 or 2."),
      ...field("memory", "Memory", "Such as 512M or 2G."),
      ...field(
        "reservedMemory",
        "Reserved memory",
        "A container starts only on a node that has this much unreserved.",
      ),
    },
    changes: (values) =>
      Object.fromEntries(
        ["cpus", "memory", "reservedMemory"].map((key) => {
          const value = values[key]?.trim() ?? "";
          // A file may have a variable here.
          if (value !== limits[key]) (key === "cpus" ? parseCpus : parseMemory)(value);
          return [key, value || null];
        }),
      ),
  };
}
