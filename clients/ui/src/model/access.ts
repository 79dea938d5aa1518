// Environments as the frame of the UI needs them. The pages for access control use roles.ts and exceptions.ts.

import type { Identity } from "../api/drover";
import type { ClusterNode, Permission } from "../api/types";

export const uiRoot = "/drover/ui";
export const environmentLabel = "io.drover.environment";

export function rootOf(environment: string): string {
  return `${uiRoot}/env/${encodeURIComponent(environment)}`;
}

/** Splits a path such as /drover/ui/env/prod/services/web. The environment is empty if it names none. */
export function splitPath(path: string): { environment: string; rest: string } {
  const below = path.slice(uiRoot.length);
  const [prefix = "", environment = ""] = /^\/env\/([\w.-]+)(?=\/|$)/.exec(below) ?? [];
  return { environment, rest: below.slice(prefix.length) || "/" };
}

/** A certificate or a token names its environment, and only an admin can choose another one. */
export function switchableEnvironments({ Admin, Credential, Environment, Environments }: Identity): string[] {
  const isBound = !Admin && ["certificate", "token"].includes(Credential.Kind);
  return Environments.map((each) => each.Name)
    .filter((name) => !isBound || name === Environment)
    .sort();
}

/** The server empties every value for a viewer, and for other users below admin if the object is protected. */
export function areBlanked(variables: string[], permissions: Permission[]): boolean {
  if (variables.length === 0 || permissions.includes("admin")) return false;
  return !permissions.includes("deploy") || variables.every((each) => /^[^=]*=?$/.test(each));
}

export function environmentOf(node: ClusterNode): string {
  return node.Spec.Labels[environmentLabel] || "default";
}
