// The audit log as rows.

import type { AuditEntry } from "../api/drover";
import type { State } from "./states";

export function entryId({ Node, Sequence }: AuditEntry): string {
  return `${Node} ${Sequence}`;
}

/** A request has one entry before its action and one with its outcome. Returns one row for both, newest first. */
export function auditRows(oldestFirst: AuditEntry[]): AuditEntry[] {
  const rows: AuditEntry[] = [];
  const started = new Map<string, number>();
  for (const entry of oldestFirst) {
    const key = `${entry.Node} ${entry.Request}`;
    const index = entry.Decision === "allowed" ? undefined : started.get(key);
    const first = rows[index ?? -1];
    if (index === undefined || !first) {
      if (entry.Decision === "allowed" && entry.Request) started.set(key, rows.length);
      rows.push(entry);
      continue;
    }
    started.delete(key);
    const { Sequence, Time } = first;
    const Target = entry.Target || first.Target;
    rows[index] = {
      ...first,
      ...entry,
      Sequence,
      Time,
      Target,
      Details: { ...first.Details, ...entry.Details },
    };
  }
  return rows.reverse();
}

export function outcomeOf({ Decision, Status = 0, Count = 1 }: AuditEntry): State {
  if (Decision === "denied") return { tone: "bad", text: Count > 1 ? `Denied ${Count} times` : "Denied" };
  if (Decision === "allowed") return { tone: "off", text: "Started" };
  return Status >= 400 ? { tone: "warn", text: `Failed (${Status})` } : { tone: "ok", text: "Done" };
}
