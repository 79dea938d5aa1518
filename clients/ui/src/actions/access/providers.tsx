import type { ProviderTestResult, SignInProvider } from "../../api/drover";
import type { ProviderType } from "../../api/types";
import { path, post } from "../../api/client";
import { identity } from "../../api/identity";
import { Command, Facts, Lines, None } from "../../components/values";
import { docker, option } from "../../model/commands";
import { sentence } from "../../model/format";
import { grantsText } from "../../model/roles";
import { action, type Action, type Field } from "../action";
import { revocation } from "./outcomes";

export const providerTitles: Record<ProviderType, string> = {
  oidc: "OpenID Connect",
  github: "GitHub",
  ldap: "LDAP",
};

const secret: Field = { label: "", kind: "password", isHalf: true, autoComplete: "new-password" };
const client = {
  client_id: { label: "Client ID", isRequired: true, isHalf: true },
  client_secret: { ...secret, label: "Client secret", isRequired: true },
};
const ca: Field = {
  label: "CA certificate",
  kind: "lines",
  hint: "In PEM format, if the nodes do not trust the server's.",
};

/** The fields have the names of the settings. */
export const providerFields: Record<ProviderType, Record<string, Field>> = {
  oidc: {
    issuer: { label: "Issuer", placeholder: "https://login.example.com", isRequired: true },
    ...client,
    scopes: { label: "Scopes", placeholder: "openid profile email", isHalf: true },
    groups_claim: { label: "Groups claim", placeholder: "groups", isHalf: true },
    ca,
  },
  github: {
    ...client,
    url: { label: "URL", placeholder: "https://github.com", isHalf: true },
    api_url: { label: "API URL", placeholder: "https://api.github.com", isHalf: true },
    ca,
  },
  ldap: {
    url: { label: "URL", placeholder: "ldaps://ldap.example.com", isRequired: true, isHalf: true },
    flavor: { label: "Flavor", options: ["openldap", "ad"], isHalf: true },
    bind_dn: { label: "Bind DN", isHalf: true },
    bind_password: { ...secret, label: "Bind password" },
    user_base: { label: "User base", placeholder: "ou=people,dc=example", isRequired: true, isHalf: true },
    group_base: { label: "Group base", placeholder: "ou=groups,dc=example", isHalf: true },
    user_filter: { label: "User filter", placeholder: "(uid={user})", isHalf: true },
    recheck_interval: { label: "Recheck users every", placeholder: "5m", isHalf: true },
    ca,
  },
};

function settingsOf(type: ProviderType, values: Record<string, string>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(values).filter(([key, value]) => value && key in providerFields[type]),
  );
}

export function addProvider(type: ProviderType): Action {
  return action<string>({
    label: `Add ${providerTitles[type]}`,
    permission: "admin",
    title: `Add a provider: ${providerTitles[type]}`,
    description: "Its users are admitted only if a member entry or an invitation matches them.",
    needsQuorum: true,
    fields: { name: { label: "Name", placeholder: "corp", isRequired: true }, ...providerFields[type] },
    preview: () =>
      type !== "ldap" && (
        <>
          <p>Register this callback URL with the provider:</p>
          <Command
            text={`${identity.get()?.WebURL || "WEB_URL"}/drover/login/callback`}
            label="callback URL"
          />
        </>
      ),
    command: ({ name }) => docker("drover provider create", name || "NAME", "--file", "provider.yaml"),
    async run(values) {
      const body = { Name: values.name, Type: type, Settings: settingsOf(type, values) };
      await post("/drover/access/providers", { body });
      return undefined;
    },
  });
}

export function editProvider({ ID, Name, Type, Version, Settings }: SignInProvider): Action {
  const filled = ([key, field]: [string, Field]): [string, Field] => [
    key,
    field.kind === "password"
      ? { ...field, placeholder: "Unchanged", isRequired: false }
      : { ...field, initial: Settings[key] },
  ];
  return action<string>({
    label: "Edit",
    submitLabel: "Save",
    permission: "admin",
    title: `Edit ${Name}`,
    needsQuorum: true,
    fields: Object.fromEntries(Object.entries(providerFields[Type]).map(filled)),
    command: () => docker("drover provider update", Name, "--file", "provider.yaml"),
    async run(values) {
      await post(path`/drover/access/providers/${ID}/update`, {
        query: { version: Version },
        body: { Name, Type, Settings: settingsOf(Type, values) },
      });
      return undefined;
    },
  });
}

export function testProvider({ ID, Name, Type }: SignInProvider): Action {
  return action({
    label: "Test",
    permission: "admin",
    title: `Test ${Name}`,
    description: "A node connects to the provider. With a user, you also see their groups and roles.",
    fields: { user: { label: "User", isRequired: Type === "ldap" } },
    command: ({ user }) => docker("drover provider test", Name, option("--user", user)),
    async run({ user }) {
      const found = await post<ProviderTestResult>(path`/drover/access/providers/${ID}/test`, {
        body: { User: user },
      });
      return (
        <>
          {found.Message && <p>{sentence(found.Message)}</p>}
          {found.User && (
            <Facts
              rows={[
                ["User", found.User],
                ["Groups", <Lines lines={found.Groups} empty="None" />],
                ["Roles", grantsText(found.Roles) || <None>None, so this user is not admitted</None>],
              ]}
            />
          )}
        </>
      );
    },
  });
}

export function removeProvider({ ID, Name }: SignInProvider): Action {
  return revocation({
    name: Name,
    permission: "admin",
    description: "The sessions and certificates of all of its users end, and they cannot sign in again.",
    confirmation: Name,
    route: path`/drover/access/providers/${ID}`,
    command: docker("drover provider rm", Name),
  });
}
