// Edits of a stack's files, variables and answers, and what they send.

import type { Change, Plan, Question, StackFiles } from "../api/drover";
import type { Texts } from "../api/types";
import { quoted } from "./commands";
import { compareText, count } from "./format";

/** A null removes the variable. Those that are absent keep their value. */
export type VariableChanges = Record<string, string | null>;

/** The files of a stack without revisions. */
export const noFiles: StackFiles = {
  Revision: 0,
  Files: {},
  BinaryFiles: {},
  ComposeFiles: [],
  Profiles: [],
  Variables: {},
  Environment: {},
  Secrets: [],
};

export function changedNames(before: Texts, after: Texts): string[] {
  return Object.keys({ ...before, ...after })
    .filter((name) => before[name] !== after[name])
    .sort(compareText);
}

export function variableChanges(before: Texts, after: Texts): VariableChanges {
  return Object.fromEntries(changedNames(before, after).map((name) => [name, after[name] ?? null]));
}

/**
 * A request with files replaces the whole source, so it repeats the parts that the editor does not show.
 * The server refuses a later deploy from the CLI that would undo the changes since `unedited`.
 */
export function editedSource(
  saved: StackFiles,
  Files: Texts,
  unedited = saved.Files,
): Partial<StackFiles> & { Unedited: Texts } {
  const { BinaryFiles, ComposeFiles, Profiles, EnvFiles, OuterEnvFile } = saved;
  // Sending a name from the shell would remove the stack's variable of that name.
  const fromShell = Object.entries(saved.Environment ?? {}).filter(([name]) => !(name in saved.Variables));
  return {
    Files,
    Unedited: Object.fromEntries(changedNames(unedited, Files).map((name) => [name, unedited[name] ?? ""])),
    BinaryFiles,
    ComposeFiles,
    Profiles,
    EnvFiles,
    OuterEnvFile,
    Environment: Object.fromEntries(fromShell),
  };
}

export function without(texts: Texts, name: string): Texts {
  return Object.fromEntries(Object.entries(texts).filter(([key]) => key !== name));
}

/** Adds `--set` options to a command. A secret value is taken from the shell's variable of the same name. */
export function withVariables(
  command: string,
  changes: VariableChanges,
  isSecret: (name: string) => boolean = () => true,
): string {
  const options = Object.entries(changes).map(([name, value]) => {
    if (value === null) return `--unset ${quoted(name)}`;
    return isSecret(name)
      ? `--set ${quoted(name)}="$${name.replace(/\W/g, "_")}"`
      : `--set ${quoted(`${name}=${value}`)}`;
  });
  return [command, ...options].join(" ");
}

export function isPassword({ Type, Generated }: Question): boolean {
  return Type === "password" || Generated === true;
}

export function answerOf({ Variable, Default }: Question, kept: Texts, typed: Texts): string {
  return typed[Variable] ?? kept[Variable] ?? Default ?? "";
}

/** The server keeps, defaults or generates the other answers. */
export function answerChanges(questions: Question[], kept: Texts, typed: Texts): Texts {
  return Object.fromEntries(
    questions.flatMap((question) => {
      const answer = answerOf(question, kept, typed);
      const isUnchanged = answer === answerOf(question, kept, {}) || (answer === "" && question.Generated);
      return isUnchanged ? [] : [[question.Variable, answer]];
    }),
  );
}

export function unanswered(questions: Question[], kept: Texts, typed: Texts): Question[] {
  return questions.filter((each) => each.Required && !each.Generated && !answerOf(each, kept, typed));
}

export function planSummary(changes: Change[], builds = 0): string {
  const parts = (["create", "update", "recreate", "remove"] as const).flatMap((action) => {
    const number = changes.filter((each) => each.Action === action).length;
    return number > 0 ? `${number} to ${action}` : [];
  });
  if (builds > 0) parts.unshift(`${builds} to build`);
  if (parts.length === 0) return "No service, network, secret or config changes.";
  const restarts = changes.filter((each) => each.Restarts && each.Action !== "create").length;
  return `${parts.join(", ")}.${restarts > 0 ? ` The tasks of ${count(restarts, "service")} are replaced.` : ""}`;
}

/** What the user has decided about the risks of a plan. */
export interface Consent {
  isForced: boolean;
  /** Which version of each conflicting file stays, by its path. */
  kept: Record<string, "live" | "local" | undefined>;
}

export const noConsent: Consent = { isForced: false, kept: {} };

export function pathsKept({ kept }: Consent, version: "live" | "local"): string[] {
  return Object.keys(kept).filter((path) => kept[path] === version);
}

export function withConsent(command: string, consent: Consent): string {
  return [
    command,
    ...(consent.isForced ? ["--force"] : []),
    ...pathsKept(consent, "live").map((path) => `--keep-live ${quoted(path)}`),
    ...pathsKept(consent, "local").map((path) => `--use-local ${quoted(path)}`),
  ].join(" ");
}

export function planWarnings({ Warnings, Changes }: Plan): string[] {
  const unplaced = Changes.filter((each) => each.Unplaced);
  return [...unplaced.map(({ Name, Unplaced }) => `No node fits ${Name}: ${Unplaced}`), ...Warnings];
}

/** Says why a deployment cannot start yet: the user has to see its plan, and the plan must have no error. */
export function planObstacle(query: {
  data?: Plan;
  error: unknown;
  isPlaceholderData: boolean;
}): string | undefined {
  if (query.error) return "The plan has an error";
  if (!query.data || query.isPlaceholderData) return "Waiting for the plan";
  return query.data.Refusals?.length ? "The plan has an error" : undefined;
}

export function fieldText({ Action, Old, New }: Change["Fields"][number]): string {
  if (Action === "add") return New ?? "added";
  if (Action === "remove") return Old === undefined ? "removed" : `${Old} → removed`;
  return Old === undefined && New === undefined ? "changed" : `${Old || '""'} → ${New || '""'}`;
}
