// Who has a role in this tab's environment: members, invited people and service accounts.

import type { Account, Credential, Invitation, IssuedCredential, Member, Revocation } from "../../api/drover";
import { path, post } from "../../api/client";
import { environment } from "../../api/session";
import { docker, option } from "../../model/commands";
import { shortId } from "../../model/format";
import { roles, subjectKinds } from "../../model/roles";
import { action, type Action, type Field } from "../action";
import { afterRevoking, revocation, shownOnce } from "./outcomes";

const roleField: Field = { label: "Role", options: Object.keys(roles), hints: roles };
const subjectFields = {
  kind: { label: "Kind", options: Object.keys(subjectKinds), hints: subjectKinds },
  name: { label: "Name", isRequired: true },
} satisfies Record<string, Field>;

const inEnvironment = () => option("--env", environment.get());

async function bind(Subject: string, Role: string) {
  const Environment = Role === "admin" ? "" : environment.get();
  return afterRevoking(
    await post<Partial<Revocation>>("/drover/access/members", { body: { Subject, Environment, Role } }),
  );
}

export const addMember = action({
  label: "Add member",
  permission: "manage",
  title: "Add a member",
  needsQuorum: true,
  fields: { ...subjectFields, role: roleField },
  command: ({ kind, name, role }) =>
    docker("drover member add", `${kind}:${name.trim() || "NAME"}`, inEnvironment(), "--role", role),
  run: ({ kind, name, role }) => bind(`${kind}:${name.trim()}`, role),
});

export const addAdmin = action({
  label: "Add admin",
  permission: "admin",
  title: "Add an admin",
  description: "An admin controls all environments, and can become root on every node.",
  needsQuorum: true,
  fields: subjectFields,
  command: ({ kind, name }) =>
    docker("drover member add", `${kind}:${name.trim() || "NAME"}`, "--role", "admin"),
  run: ({ kind, name }) => bind(`${kind}:${name.trim()}`, "admin"),
});

export function memberActions({ ID, Subject, Role }: Member): (Action | false)[] {
  const isAdmin = Role === "admin";
  return [
    !isAdmin &&
      action({
        label: "Change role",
        permission: "manage",
        title: `Change the role of ${Subject}`,
        needsQuorum: true,
        fields: { role: { ...roleField, initial: Role } },
        command: ({ role }) => docker("drover member add", Subject, inEnvironment(), "--role", role),
        run: ({ role }) => bind(Subject, role),
      }),
    revocation({
      name: Subject,
      permission: isAdmin ? "admin" : "manage",
      description: `The role ${Role} ends at once, along with the streams and shells that need it.`,
      route: path`/drover/access/members/${ID}`,
      command: docker("drover member rm", Subject, isAdmin ? "--admin" : inEnvironment()),
    }),
  ];
}

export const invite = action({
  label: "Invite",
  submitLabel: "Create link",
  permission: "manage",
  title: "Invite someone",
  description: "The first person to use the link gets the role, with a new password or through a provider.",
  needsQuorum: true,
  fields: { role: roleField, life: { label: "Valid for", initial: "72h", isRequired: true } },
  command: ({ role, life }) =>
    docker("drover invite create", inEnvironment(), "--role", role, option("--valid-for", life)),
  async run({ role, life }) {
    const body = { Environment: environment.get(), Role: role, ValidFor: life };
    const { Link = "" } = await post<Invitation>("/drover/access/invitations", { body });
    return shownOnce("link", Link, "Send this link to the person that you invite.");
  },
});

export function revokeInvitation({ ID, Role }: Invitation): Action {
  return revocation({
    label: "Revoke",
    name: `the invitation as ${Role}`,
    permission: "manage",
    description: "Its link stops working.",
    route: path`/drover/access/invitations/${ID}`,
    command: docker("drover invite rm", ID, inEnvironment()),
  });
}

export const newAccount = action({
  label: "Create service account",
  permission: "manage",
  title: "Create a service account",
  description: "It is for scripts and pipelines, which use its tokens or certificates.",
  needsQuorum: true,
  fields: {
    name: { label: "Name", isRequired: true },
    role: { ...roleField, options: ["viewer", "operator", "member"] },
  },
  command: ({ name, role }) =>
    docker("drover account create", name || "NAME", inEnvironment(), "--role", role),
  async run({ name, role }) {
    await post("/drover/access/accounts", {
      body: { Name: name, Environment: environment.get(), Role: role },
    });
    return undefined;
  },
});

export function accountActions({ ID, Name }: Account): Action[] {
  const create = (...options: string[]) =>
    docker("drover credential create --account", Name, inEnvironment(), options);
  return [
    action({
      label: "Create token",
      permission: "manage",
      title: `Create a token for ${Name}`,
      needsQuorum: true,
      fields: { life: { label: "Valid for", initial: "90d", isRequired: true, hint: "A year at most." } },
      command: ({ life }) => create("--token", "--valid-for", life),
      async run({ life }) {
        const body = { Account: Name, Environment: environment.get(), ValidFor: life, Token: true };
        const { Token = "" } = await post<IssuedCredential>("/drover/access/credentials", { body });
        return shownOnce("token", Token, "Send it to web_listen in the header “Authorization: Bearer”.");
      },
    }),
    action({
      label: "Create certificate",
      permission: "manage",
      title: `Create a certificate for ${Name}`,
      description:
        "Docker clients need a certificate. Run this command where its private key should be kept.",
      command: () => create("--out", "DIR"),
    }),
    revocation({
      name: Name,
      permission: "manage",
      description: "Its tokens and certificates stop working.",
      confirmation: Name,
      route: path`/drover/access/accounts/${ID}`,
      command: docker("drover account rm", Name, inEnvironment()),
    }),
  ];
}

export function revokeCredential({ ID, Kind, User }: Credential): Action {
  return revocation({
    label: "Revoke",
    name: `the ${Kind} ${shortId(ID)} of ${User}`,
    permission: "manage",
    description: "It stops working at once, and its open streams end.",
    route: path`/drover/access/credentials/${ID}`,
    command: docker("drover credential revoke", ID),
  });
}
