// Roles, and those who have them.

import type { RoleInEnvironment, User } from "../api/drover";
import type { State } from "./states";

/** Each role includes those before it. */
export const roles: Record<string, string> = {
  viewer: "Sees what runs, without logs, the values of variables or the content of configs.",
  operator: "Also reads logs, and starts, stops and restarts containers and stacks.",
  member: "Also deploys, changes and removes workloads and their data, and opens shells.",
  owner: "Also manages members, service accounts, registries and nodes, and reads the audit log.",
};

export const subjectKinds: Record<string, string> = {
  user: "A local user, or PROVIDER/NAME.",
  group: "PROVIDER/NAME, such as github/acme/ops.",
  unix: "An account on the nodes, which uses a socket with auth=peer.",
  "unix-group": "A group on the nodes, whose accounts use a socket with auth=peer.",
};

export function grantsText(grants: RoleInEnvironment[]): string {
  return grants
    .map(({ Environment, Role }) => (Environment ? `${Role} of ${Environment}` : Role))
    .sort()
    .join(", ");
}

export function isLocal({ Provider }: Pick<User, "Provider">): boolean {
  return Provider === "local";
}

export function userState(user: User): State {
  if (user.Disabled) return { tone: "off", text: "Disabled" };
  return isLocal(user) && !user.HasPassword
    ? { tone: "warn", text: "No password yet" }
    : { tone: "ok", text: "Active" };
}

const minPasswordLength = 12;
export const passwordHint = `At least ${minPasswordLength} characters.`;

/** Throws if a new password is too short, or was mistyped. */
export function checkNewPassword(password: string, repeated: string): void {
  if ([...password].length < minPasswordLength)
    throw new Error(`The password must have at least ${minPasswordLength} characters.`);
  if (password !== repeated) throw new Error("The two passwords differ.");
}
