// An action describes one dialog. Buttons, menus and the palette all open it in the same way.

import type { ReactNode } from "react";
import type { Permission } from "../api/types";
import { messageOf } from "../api/client";
import { connection } from "../api/live";
import type { Progress } from "../api/operations";
import { useClusterNodes } from "../api/queries";
import { createStore, useStore } from "../api/store";
import { spareNodes } from "../model/states";

export interface Field {
  label: string;
  /** A hidden field is set by the preview. */
  kind?:
    | "hidden"
    | "number"
    | "lines"
    | "check"
    | "percent"
    | "password"
    | "file"
    | "diff"
    | "mounts"
    | "networks"
    | "secrets";
  /** Makes it a list to choose from. */
  options?: string[];
  /** What the user sees in place of an option's value. */
  optionNames?: Record<string, string>;
  /** Of networks and secrets: those of this stack are not offered beside `options`. */
  stack?: string;
  /** Words that only the errors about this field contain. */
  about?: string;
  /** It is shown only after “More options”. */
  isAdvanced?: boolean;
  initial?: string | number;
  placeholder?: string;
  hint?: string;
  /** A hint for each option. */
  hints?: Record<string, string>;
  /** A stored password gets buttons that show and copy it. */
  canReveal?: boolean;
  /** Lets a password manager fill it. */
  autoComplete?: string;
  isRequired?: boolean;
  /** It shares its line with another field. */
  isHalf?: boolean;
  min?: number;
  max?: number;
  /** A word beside the label. */
  badge?: string;
  /** The field is shown only while this is true. It keeps its value meanwhile. */
  when?: (values: Record<string, string>) => boolean;
}

export interface Context {
  progress: Progress;
  file?: File;
}

export interface Action<Name extends string = string> {
  /** On the button or the menu item that opens the dialog, and by default on the one that confirms it. */
  label: string;
  submitLabel?: string;
  /** Without it, the user sees no button, menu item or palette entry for this action. */
  permission: Permission;
  /** The dialog names the environment, unless this is set or the action is for admins. */
  isClusterWide?: boolean;
  title: string;
  description?: string;
  fields?: Record<Name, Field>;
  /** The names of the objects that it changes. */
  affected?: string[];
  /** Set if data is lost. The user has to type this text. */
  confirmation?: string;
  isDangerous?: boolean;
  isWide?: boolean;
  needsQuorum?: boolean;
  preview?(values: Record<Name, string>, set: (name: Name, value: string) => void): ReactNode;
  /** The equivalent command line. */
  command(values: Record<Name, string>): string;
  /** A result keeps the dialog open. Without this function, the dialog only informs. */
  run?(values: Record<Name, string>, context: Context): Promise<ReactNode>;
  /** In place of `run`: returns the dialog of the next step. */
  next?(values: Record<Name, string>): Promise<Action>;
}

/** Checks the names of the fields. */
export function action<Name extends string = never>(described: Action<Name>): Action {
  return described;
}

export const currentAction = createStore<Action | undefined>(undefined);

/** Returns a function that says why an action is not possible now, if it is not. */
export function useObstacle(): (action: Pick<Action, "needsQuorum">) => string | undefined {
  const isDisconnected = useStore(connection).state === "disconnected";
  const nodes = useClusterNodes();
  return ({ needsQuorum }) => {
    if (isDisconnected) return "Not connected";
    return needsQuorum && nodes && spareNodes(nodes) < 0 ? "Needs a quorum" : undefined;
  };
}

/** Applies an operation to each item, a few at a time. One failure does not stop the others. */
export async function forEach<T>(
  items: T[],
  nameOf: (item: T) => string,
  operation: (item: T) => Promise<unknown>,
): Promise<undefined> {
  const waiting = [...items];
  const errors: string[] = [];
  const work = async () => {
    for (let item = waiting.shift(); item !== undefined; item = waiting.shift()) {
      const prefix = items.length > 1 ? `${nameOf(item)}: ` : "";
      await operation(item).catch((error: unknown) => errors.push(prefix + messageOf(error)));
    }
  };
  await Promise.all([work(), work(), work(), work()]);
  if (errors.length > 0) throw new Error(errors.join("\n"));
}
