// Reading the audit log is itself logged, so it is not among the queries that events and actions refresh.

import { useEffect, useState } from "react";
import { auditPageSize, readAudit, type AuditPage } from "../../api/audit";
import type { Query } from "../../api/client";

export const maxEntries = 10_000;
const followTime = 2000;

export interface Audit {
  /** All pages so far, as one. */
  log?: AuditPage & { hasOlder: boolean };
  error?: unknown;
  isLoading: boolean;
  loadOlder: () => void;
}

/** The filters must not change while the component is mounted. */
export function useAudit(filters: Query, isFollowing: boolean): Audit {
  const [query] = useState(filters);
  const [log, setLog] = useState<Audit["log"]>();
  const [error, setError] = useState<unknown>();
  // The cursor of the older page that is being loaded; empty for the newest page.
  const [wanted, setWanted] = useState<string | undefined>("");

  useEffect(() => {
    if (wanted === undefined) return;
    const abort = new AbortController();
    setError(undefined);
    const add = (page: AuditPage) =>
      setLog((old) => ({
        ...page,
        entries: [...page.entries, ...(old?.entries ?? [])],
        after: old?.after ?? page.after,
        hasOlder: page.entries.length >= auditPageSize,
      }));
    void readAudit({ ...query, before: wanted }, abort.signal)
      .then(add, (failure: unknown) => abort.signal.aborted || setError(failure))
      .then(() => abort.signal.aborted || setWanted(undefined));
    return () => abort.abort();
  }, [query, wanted]);

  useEffect(() => {
    if (!isFollowing || !log || error) return;
    const abort = new AbortController();
    const add = ({ entries, after, unreachable }: AuditPage) =>
      setLog(
        (old) =>
          old && {
            ...old,
            entries: [...old.entries, ...entries].slice(-maxEntries),
            after: after || old.after,
            unreachable,
          },
      );
    const poll = () =>
      readAudit({ ...query, after: log.after }, abort.signal).then(
        add,
        (failure: unknown) => abort.signal.aborted || setError(failure),
      );
    const timer = setTimeout(poll, followTime);
    return () => {
      clearTimeout(timer);
      abort.abort();
    };
  }, [query, isFollowing, log, error]);

  return { log, error, isLoading: wanted !== undefined, loadOlder: () => setWanted(log?.before ?? "") };
}
