// The builds of a stack from Git, and their logs. Neither has events.

import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import { useEffect, useRef, useState } from "react";
import { isRunning, withOutput } from "../model/builds";
import type { Build, BuildLog } from "./drover";
import { ApiError, get, path } from "./client";

const pollTime = 1000;

/** The newest comes first. */
export function listBuilds(stack: string): Promise<Build[]> {
  return get(path`/drover/stacks/${stack}/builds`);
}

export function useBuilds(stack: string, isOneExpected = false): UseQueryResult<Build[]> {
  return useQuery({
    queryKey: ["stack", stack, "builds"],
    queryFn: () => listBuilds(stack),
    refetchInterval: ({ state }) => (isOneExpected || state.data?.some(isRunning) ? pollTime : 10_000),
  });
}

interface Log {
  text?: string;
  error?: unknown;
}

/**
 * Each request is an entry in the audit log, so this is not a query, which events and the focus would refresh.
 * It reads once a second while the build runs, and once after its end.
 */
export function useBuildLog(stack: string, build: Build): Log {
  const [log, setLog] = useState<Log>({});
  const hasEnded = useRef(false);
  useEffect(() => {
    hasEnded.current = !isRunning(build);
  });
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    const follow = async () => {
      for (let offset = 0, isLast = false; !isLast && !signal.aborted;) {
        if (!document.hidden) {
          isLast = hasEnded.current;
          try {
            const options = { query: { build: build.ID, offset }, signal };
            const { Text, Next } = await get<BuildLog>(path`/drover/stacks/${stack}/build-log`, options);
            offset = Next;
            setLog(({ text = "" }) => ({ text: withOutput(text, Text) }));
          } catch (error) {
            if (signal.aborted) return;
            setLog(({ text }) => ({ text, error }));
            if (error instanceof ApiError && error.status >= 400 && error.status < 500) return;
          }
        }
        await new Promise((resolve) => setTimeout(resolve, pollTime));
      }
    };
    void follow();
    return () => controller.abort();
  }, [stack, build.ID]);
  return log;
}
