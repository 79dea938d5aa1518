import type { ReactNode } from "react";
import { post } from "../api/client";
import type { ClusterSetting, ClusterSettings } from "../api/drover";
import { docker } from "../model/commands";
import { sentence } from "../model/format";
import { action, type Action } from "./action";

type Changes = Record<string, string | null>;

function commandOf(changes: Changes, isForced = false): string {
  const entries = Object.entries(changes);
  const set = entries.flatMap(([name, value]) => (value === null ? [] : `${name}=${value}`));
  const unset = entries.flatMap(([name, value]) => (value === null ? name : []));
  return [
    set.length > 0 && docker("drover config set", isForced && "--force", set),
    unset.length > 0 && docker("drover config unset", isForced && "--force", unset),
  ]
    .filter(Boolean)
    .join("\n");
}

async function change(Changes: Changes, Force = false): Promise<ReactNode> {
  const { Errors, Pending } = await post<ClusterSettings>("/drover/settings", { body: { Changes, Force } });
  if (Errors.length > 0) throw new Error(`The settings are stored, but not applied by ${Errors.join("; ")}`);
  return (
    Pending && (
      <p>
        This change could lock admins out, so it reverts in five minutes. Sign in again in another window to
        test it, and then choose “Keep the change” in the banner.
      </p>
    )
  );
}

export function valueOf({ Settings }: ClusterSettings, name: string): string {
  const setting = Settings.find((each) => each.Name === name);
  return setting?.Value ?? Object.values(setting?.Overrides ?? {}).find(Boolean) ?? "";
}

export function editSetting({ Name, Help, Takes, Default, Value }: ClusterSetting): Action {
  const changes = (value: string) => ({ [Name]: value.trim() || null });
  return action({
    label: Name,
    submitLabel: "Save",
    permission: "admin",
    title: `Change ${Name}`,
    description: Help,
    needsQuorum: true,
    fields: {
      value: {
        label: "Value",
        initial: Value,
        placeholder: Default,
        hint: `${sentence(Takes)}. An empty field restores the default.`,
      },
      force: {
        label: "Also if routes go out of service",
        kind: "check",
        when: () => ["lb_entrypoints", "balance_nodes"].includes(Name),
      },
    },
    command: ({ value, force }) => commandOf(changes(value), !!force),
    run: ({ value, force }) => change(changes(value), !!force),
  });
}

const authorities: Record<string, string> = {
  "Let's Encrypt": "letsencrypt",
  "Let's Encrypt (staging)": "letsencrypt-test",
};
const otherAuthority = "Another ACME server";

export function setUpCertificates(current: ClusterSettings): Action {
  const server = valueOf(current, "acme_server");
  const named = Object.keys(authorities).find((each) => authorities[each] === server);
  const isOther = ({ authority }: Record<string, string>) => authority === otherAuthority;
  const edited = (name: string, typed: string) =>
    typed.trim() !== valueOf(current, name) && { [name]: typed.trim() || null };
  const changes = ({
    authority = "",
    url = "",
    email = "",
    keyId = "",
    keyFile = "",
  }: Record<string, string>) => ({
    ...edited("acme_eab_kid", isOther({ authority }) ? keyId : ""),
    ...edited("acme_eab_key_file", isOther({ authority }) ? keyFile : ""),
    acme_server: authorities[authority] ?? url.trim(),
    ...((email.trim() || valueOf(current, "acme_email")) && { acme_email: email.trim() || null }),
  });
  return action({
    label: "Set up certificates",
    submitLabel: "Save",
    permission: "admin",
    title: "Get certificates automatically",
    description:
      "Each domain with HTTPS gets a certificate. Port 80 of the nodes must be reachable from the internet. Saving accepts the authority's terms of service.",
    needsQuorum: true,
    fields: {
      authority: {
        label: "Certificate authority",
        options: [...Object.keys(authorities), otherAuthority],
        initial: server ? (named ?? otherAuthority) : undefined,
      },
      url: {
        label: "Directory URL",
        initial: named ? "" : server,
        isRequired: true,
        when: isOther,
      },
      keyId: {
        label: "Key ID of an external account",
        initial: valueOf(current, "acme_eab_kid"),
        isAdvanced: true,
        when: isOther,
      },
      keyFile: {
        label: "File with its key",
        initial: valueOf(current, "acme_eab_key_file"),
        hint: "A path on every node.",
        isAdvanced: true,
        when: isOther,
      },
      email: { label: "Email", initial: valueOf(current, "acme_email"), hint: "Optional for Let's Encrypt." },
    },
    command: (values) => commandOf(changes(values)),
    run: (values) => change(changes(values)),
  });
}

export function setUpWeb(current: ClusterSettings): Action {
  const listen = valueOf(current, "web_listen") || "0.0.0.0:8443";
  const port = listen.slice(listen.lastIndexOf(":"));
  const changes = (domain: string): Changes => {
    const host = domain.trim().replace(/^https?:\/\/|(:\d+)?\/?$/g, "");
    return { web_listen: listen, web_url: host ? `https://${host}${port}` : null };
  };
  return action({
    label: "Set up sign-in address",
    submitLabel: "Save",
    permission: "admin",
    title: "Serve this UI on a domain",
    description: `Every node serves sign-ins on port ${port.slice(1)}. With automatic certificates, the domain gets one too.`,
    needsQuorum: true,
    fields: {
      domain: {
        label: "Domain",
        initial: valueOf(current, "web_url").replace(/^https:\/\/|:\d+$/g, ""),
        placeholder: "drover.example.com",
        hint: "Without one, links have a node's IP address.",
      },
    },
    command: ({ domain }) => commandOf(changes(domain)),
    run: ({ domain }) => change(changes(domain)),
  });
}
