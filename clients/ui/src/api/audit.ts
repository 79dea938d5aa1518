import type { AuditEntry } from "./drover";
import { send, type Query } from "./client";

export const auditPageSize = 200;

export interface AuditPage {
  /** Oldest first. */
  entries: AuditEntry[];
  before: string;
  after: string;
  unreachable: string[];
}

export async function readAudit(query: Query, signal: AbortSignal): Promise<AuditPage> {
  const response = await send("GET", "/drover/audit", { query: { ...query, limit: auditPageSize }, signal });
  const header = (name: string) => response.headers.get(name) ?? "";
  return {
    entries: (await response.text())
      .split("\n")
      .filter(Boolean)
      .map((line) => JSON.parse(line) as AuditEntry),
    before: header("Drover-Before"),
    after: header("Drover-After"),
    unreachable: header("Drover-Unreachable").split(", ").filter(Boolean),
  };
}
