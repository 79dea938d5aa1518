// The difference between two sets of settings, as a request's body and as a command's flags.
// Only what differs is sent, so a dialog does not undo what someone else has changed meanwhile.

import type { Labels } from "../api/types";
import { emptyWord, option, type Word } from "./commands";
import { labelChanges, labelLines } from "./input";

export interface Change {
  body: Record<string, unknown>;
  flags: Word[];
}

export function combined(...changes: Change[]): Change {
  return {
    body: Object.fromEntries(changes.flatMap(({ body }) => Object.entries(body))),
    flags: changes.map(({ flags }) => flags),
  };
}

/** A flag's name, or a function that returns the flag with its value. */
export type Flags<T> = { [Key in keyof T]?: string | ((value: T[Key]) => Word) };

function flagFor<Value>(flag: string | ((value: Value) => Word), value: Value): Word {
  if (typeof flag !== "string") return flag(value);
  if (typeof value === "boolean") return value && flag;
  return value === "" ? [flag, emptyWord] : option(flag, [value].flat().map(String));
}

/** Compares the members that have a flag. */
export function changedMembers<T>(before: T, after: T, flags: Flags<T>): Change {
  return combined(
    ...(Object.keys(flags) as (keyof T & string)[])
      .filter((key) => JSON.stringify(before[key]) !== JSON.stringify(after[key]))
      .map((key): Change => ({
        body: { [key]: after[key] },
        flags: [flagFor(flags[key] ?? "", after[key])],
      })),
  );
}

/** The server merges such a map with the stored one, and null removes an entry. */
export function changedMap(member: string, flag: string, before: Labels, after: Labels): Change {
  const { added, removed } = labelChanges(before, after);
  const entries = [...Object.entries(added), ...removed.map((key) => [key, null] as const)];
  return {
    body: entries.length > 0 ? { [member]: Object.fromEntries(entries) } : {},
    flags: [option(flag, labelLines(added)), option(`${flag}-rm`, removed)],
  };
}
