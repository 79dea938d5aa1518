import { useEffect, useState } from "react";
import { path } from "../api/client";
import { lastEvent } from "../api/live";
import { openStream } from "../api/stream";
import { literalPattern, LogDecoder, type LogLine } from "../model/logs";

export const maxLines = 50_000;
const renderEvery = 100;

/** Filters of /drover/logs, or the ID of a container on a host that is in no cluster. */
export type LogSource = Record<string, string[]> | string;

export interface Logs {
  lines: LogLine[];
  state: "opening" | "following" | "ended";
  error?: string;
  unreachable?: string[];
}

/**
 * Follows logs, and keeps the newest lines. `since` is in seconds before now; with 0, only the tails are read.
 * With `previous`, it reads the lines of stopped and removed containers that contain this text.
 */
export function useLogs(source: LogSource, since: number, attempt: number, previous?: string): Logs {
  const [logs, setLogs] = useState<Logs>({ lines: [], state: "opening" });
  const key = JSON.stringify(source);
  useEffect(() => {
    const filters = JSON.parse(key) as LogSource;
    const isMerged = typeof filters !== "string";
    const decoder = new LogDecoder(isMerged);
    let fresh: LogLine[] = [];
    setLogs({ lines: [], state: "opening" });
    const timer = setInterval(() => {
      const added = fresh;
      fresh = [];
      if (added.length > 0) setLogs((old) => ({ ...old, lines: old.lines.concat(added).slice(-maxLines) }));
    }, renderEvery);
    const range = since ? { since: Math.round(Date.now() / 1000 - since), tail: maxLines } : { tail: 500 };
    const mode = previous === undefined ? { follow: 1 } : { previous: 1, grep: literalPattern(previous) };
    const query = { ...mode, timestamps: 1, stdout: 1, stderr: 1, ...range, ...(isMerged && { filters }) };
    const stream = openStream(isMerged ? "/drover/logs" : path`/containers/${filters}/logs`, query, {
      onOpen: (unreachable) => setLogs((old) => ({ ...old, state: "following", unreachable })),
      onData(bytes) {
        for (const line of decoder.push(bytes)) fresh.push(line);
        // Timers of hidden tabs hardly run.
        if (fresh.length > 2 * maxLines) fresh = fresh.slice(-maxLines);
      },
      onEnd(error) {
        const added = fresh;
        fresh = [];
        setLogs((old) => ({
          ...old,
          lines: old.lines.concat(added).slice(-maxLines),
          state: "ended",
          error,
        }));
      },
    });
    const unsubscribe = lastEvent.subscribe(() => {
      const event = previous === undefined && lastEvent.get();
      const mark = event && decoder.markOf(event);
      if (mark) fresh.push(mark);
    });
    return () => {
      unsubscribe();
      clearInterval(timer);
      stream.close();
    };
  }, [key, since, attempt, previous]);
  return logs;
}
