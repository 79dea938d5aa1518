// The forms of a container, a service, or each service in a stack's Compose files. It loads on demand.

import { useEffect, useState, type ReactElement, type ReactNode } from "react";
import type { Action } from "../actions/action";
import { ofContainer, ofService, ofStack, type Configurable } from "../actions/configure";
import * as forms from "../actions/forms";
import { editContainer } from "../actions/recreate";
import { useStackFiles } from "../api/deploy";
import type { Stack as StackRecord, StackFiles } from "../api/drover";
import { useBackupTargets, useContainers, useNetworks, useServices, useVolumes } from "../api/queries";
import { createStore } from "../api/store";
import type { ContainerDetails, Service } from "../api/types";
import { useClusterUrls } from "../api/urls";
import { ActionButton } from "../components/buttons";
import { Body, Section } from "../components/Page";
import { Failure, Loaded } from "../components/states";
import { None } from "../components/values";
import { readBasics } from "../model/containerSettings";
import { isAnonymous, withAnonymousNames } from "../model/mounts";
import { anyRoute, hostRoutes, routeAddress } from "../model/routeLabels";
import { readSpec } from "../model/serviceSettings";
import type { Settings } from "../model/settings";
import { serviceLabel } from "../model/states";
import { inheritedFrom, keysOf } from "../model/stackSettings";

interface FormsProps {
  name: string;
  workload: Configurable;
  /** Without one of these kinds, there is no form for it. */
  choices: Partial<Record<"networks" | "secrets", Parameters<typeof forms.choiceForm>[2]>>;
  first?: [Action, string];
  /** The service of a stack also has what its files inherit. */
  deployed?: Settings;
}

function Forms({ name, workload, choices, first, deployed }: FormsProps): ReactElement {
  const { labels, environment, mounts, limits } = workload;
  const targets = useBackupTargets()?.filter((each) => !each.ReadOnly);
  const joined = (texts: (string | undefined)[]) => texts.filter(Boolean).join(", ");
  const summary = (...keys: string[]) => joined(keys.map((key) => labels[`io.drover.${key}`]));
  const row = (form: forms.Form, text?: string): [Action, string | undefined] => [
    workload.dialogOf(form),
    text,
  ];
  const routes = hostRoutes(labels);
  const urls = useClusterUrls();
  const otherRoute =
    anyRoute(labels, environment) ?? (deployed && anyRoute(deployed.labels, deployed.environment));
  const rows = [
    ...(first ? [first] : []),
    ...(routes.length > 0
      ? routes.map((route) =>
          row(
            forms.domainForm(name, labels, { known: route, urls, deployed: deployed?.labels }),
            routeAddress(labels, route),
          ),
        )
      : [row(forms.domainForm(name, labels, { other: otherRoute, urls }), otherRoute)]),
    row(forms.variablesForm(environment), joined(Object.keys(environment))),
    row(forms.mountsForm(mounts), joined(Object.keys(mounts))),
    row(
      forms.backupForm(
        labels,
        targets?.map((each) => each.Name),
        withAnonymousNames(mounts, deployed?.mounts),
      ),
      summary("backup.target", "backup.schedule", "snapshot.schedule"),
    ),
    ...(["networks", "secrets"] as const)
      .filter((kind) => choices[kind])
      .map((kind) =>
        row(forms.choiceForm(kind, workload[kind], choices[kind]), joined(Object.keys(workload[kind]))),
      ),
    row(
      forms.limitsForm(limits),
      joined([
        limits.cpus && `${limits.cpus} CPUs`,
        limits.memory && `${limits.memory} of memory`,
        limits.reservedMemory && `${limits.reservedMemory} reserved`,
      ]),
    ),
    row(forms.jobForm(labels), summary("cron.schedule", "cron.command")),
    row(forms.clientsForm(labels), forms.clientsSummary(labels)),
  ];
  return (
    <ul className="tasks" aria-label={`Configuration of ${name}`}>
      {rows.map(([action, text]) => (
        <li key={action.label}>
          <strong>{action.label}</strong>
          {text ? <span>{text}</span> : <None>Not set</None>}
          <ActionButton action={action} text="Edit" />
        </li>
      ))}
    </ul>
  );
}

function StackForms({
  record,
  saved,
  volumes,
}: {
  record: StackRecord;
  saved: StackFiles;
  volumes: string[];
}): ReactNode {
  const services = useServices().data;
  const [latest] = useState(() => createStore(saved));
  useEffect(() => latest.set(saved), [latest, saved]);
  try {
    const choices = {
      networks: { stack: record.Name, options: ["default", ...keysOf(saved, "networks")] },
      secrets: { stack: record.Name, options: keysOf(saved, "secrets") },
    };
    const sections = keysOf(saved, "services").map((key) => {
      const service = services?.find(({ Spec }) => Spec.Name === `${record.Name}_${key}`);
      const inherited = inheritedFrom(saved, key);
      return (
        <Section key={key} title={key}>
          {inherited && (
            <p className="muted">The forms do not show what this service gets through {inherited}.</p>
          )}
          <Forms
            name={`${record.Name}-${key}`}
            workload={ofStack(record, saved, key, latest, volumes)}
            choices={choices}
            deployed={service && readSpec(service.Spec, {})}
          />
        </Section>
      );
    });
    return (
      <>
        {sections}
        {keysOf(saved, "include").length > 0 && <p className="muted">Edit included services under Files.</p>}
      </>
    );
  } catch (error) {
    return <Failure error={error} />;
  }
}

function OfStack({ record }: { record: StackRecord }): ReactElement {
  const volumes = useVolumes();
  return (
    <Loaded query={useStackFiles(record)}>
      {(saved) => (
        <Loaded query={volumes}>
          {({ Volumes }) => (
            <StackForms record={record} saved={saved} volumes={(Volumes ?? []).map(({ Name }) => Name)} />
          )}
        </Loaded>
      )}
    </Loaded>
  );
}

function OfService({ service }: { service: Service }): ReactElement {
  const anonymous = (useContainers().data ?? [])
    .filter(({ Labels, State }) => Labels[serviceLabel] === service.Spec.Name && State === "running")
    .flatMap(({ Mounts }) => Mounts ?? [])
    .find(isAnonymous);
  return (
    <Loaded query={useNetworks()}>
      {(networks) => (
        <Forms
          name={service.Spec.Name}
          workload={ofService(
            service,
            Object.fromEntries(networks.map(({ Id, Name }) => [Id, Name])),
            anonymous?.Destination,
          )}
          choices={{ networks: {}, secrets: {} }}
        />
      )}
    </Loaded>
  );
}

function OfContainer({ details }: { details: ContainerDetails }): ReactElement {
  const name = details.Name.replace(/^\//, "");
  const { image, ports } = readBasics(details);
  const hasOwnNetwork = !/^(host|none)$|^container:/.test(details.HostConfig.NetworkMode);
  return (
    <Forms
      name={name}
      workload={ofContainer(name, details)}
      choices={hasOwnNetwork ? { networks: {} } : {}}
      first={[editContainer(name, details), [image, ports].filter(Boolean).join(", ")]}
    />
  );
}

export default function Configuration({
  of,
}: {
  of: Service | StackRecord | ContainerDetails;
}): ReactElement {
  return (
    <Body>
      {"Spec" in of ? (
        <OfService service={of} />
      ) : "Config" in of ? (
        <OfContainer details={of} />
      ) : (
        <OfStack record={of} />
      )}
    </Body>
  );
}
