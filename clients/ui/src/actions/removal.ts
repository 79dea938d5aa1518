import type { Permission } from "../api/types";
import { remove } from "../api/client";
import { action, type Action } from "./action";

export interface Removal {
  name: string;
  permission: Permission;
  route: string;
  command: string;
  description?: string;
  confirmation?: string;
}

/** Removes a cluster object with one request. */
export function removal({ name, route, command, ...rest }: Removal): Action {
  return action({
    label: "Remove",
    title: `Remove ${name}`,
    isDangerous: true,
    needsQuorum: true,
    command: () => command,
    run: () => remove(route),
    ...rest,
  });
}
