// Follows the cluster's events, and refreshes what they outdate.

import { LineSplitter } from "../model/frames";
import { get, messageOf } from "./client";
import { hasNodes, may, refreshIdentity } from "./identity";
import { containersKey, queryClient } from "./queries";
import { isSignedOut } from "./session";
import { createStore } from "./store";
import { openStream, type Stream } from "./stream";
import type { Container, EngineEvent } from "./types";

export type Connection =
  { state: "live" } | { state: "polling" } | { state: "disconnected"; since: number; reason: string };

export const connection = createStore<Connection>({ state: "live" });

/** For views that show events themselves. */
export const lastEvent = createStore<EngineEvent | undefined>(undefined);

const batchTime = 100;
// An engine's list can lag behind its event, so a changed container is read a second time.
const settleTime = 1200;
const retryTime = 2000;
const hiddenTime = 60_000;
const maxSingleUpdates = 100;

let stream: Stream | undefined;
let retryTimer: number | undefined;
let isFlushing = false;
const changedTopics = new Set<string>();
const changedContainers = new Set<string>();

function refresh(queryKey?: string[]): Promise<void> {
  return queryClient.invalidateQueries({ queryKey });
}

/** Reloads everything on the screen except a dialog's plan, and the list of containers, which events keep current. */
export function refreshAfterAction(): Promise<void> {
  if (isSignedOut.get()) return Promise.resolve();
  // An action can change roles or environments. The banner reports a server that does not respond.
  void refreshIdentity().catch(() => undefined);
  const isLive = connection.get().state === "live";
  return queryClient.invalidateQueries({
    predicate: ({ queryKey }) => queryKey[0] !== "plan" && (!isLive || queryKey[0] !== containersKey[0]),
  });
}

async function updateContainers(ids: string[]): Promise<void> {
  // A list that is on its way may be older than these events, and would replace the update.
  const isLoading = queryClient.isFetching({ queryKey: containersKey }) > 0;
  if (isLoading || ids.length > maxSingleUpdates) return refresh(containersKey);
  const fresh = await get<Container[]>("/containers/json", { query: { all: 1, filters: { id: ids } } });
  const replaced = new Set(ids);
  queryClient.setQueryData<Container[]>(containersKey, (all) =>
    all?.filter((each) => !replaced.has(each.Id)).concat(fresh),
  );
}

// One batch runs at a time, so that an older response never replaces a newer one.
async function flush(): Promise<void> {
  isFlushing = true;
  while (changedTopics.size > 0) {
    await new Promise((resolve) => setTimeout(resolve, batchTime));
    const [topics, ids] = [[...changedTopics], [...changedContainers]];
    changedTopics.clear();
    changedContainers.clear();
    for (const topic of topics)
      void queryClient.invalidateQueries({ queryKey: [topic] }, { cancelRefetch: false });
    if (topics.includes("node")) await refresh(containersKey);
    else if (ids.length > 0) await updateContainers(ids).catch(() => refresh(containersKey));
  }
  isFlushing = false;
}

function noteChange(topic: string, container?: string): void {
  changedTopics.add(topic);
  if (container) changedContainers.add(container);
  if (!isFlushing) void flush();
}

function noteEvent(event: EngineEvent): void {
  const { Type, Action, Actor } = event;
  lastEvent.set(event);
  if (/^(exec_|attach|detach|resize|top|archive-path|extract-to-dir)/.test(Action)) return;
  const container =
    Type === "container" ? Actor.ID : Type === "network" ? Actor.Attributes?.container : undefined;
  noteChange(Type, container);
  if (container) setTimeout(() => noteChange("container", container), settleTime);
  if (Actor.Attributes?.["com.docker.swarm.service.id"]) noteChange("service");
}

function hasEvents(): boolean {
  return may("view") && hasNodes();
}

// Tells a server that is down from WebSockets that are blocked, and both from access that has ended.
async function recover(failures: number): Promise<void> {
  try {
    await refreshIdentity();
    if (!hasEvents()) {
      failures = 0;
      connection.set({ state: "live" });
    }
    if (failures > 1) connection.set({ state: "polling" });
    if (failures > 1) await refresh();
  } catch (error) {
    failures = 0;
    if (connection.get().state !== "disconnected")
      connection.set({ state: "disconnected", since: Date.now() / 1000, reason: messageOf(error) });
  }
  if (!isSignedOut.get()) retryTimer = window.setTimeout(() => connect(failures), retryTime);
}

function connect(failures = 0): void {
  clearTimeout(retryTimer);
  stream?.close();
  if (isSignedOut.get()) return;
  if (!hasEvents()) return void recover(0);
  const lines = new LineSplitter();
  stream = openStream(
    "/events",
    {},
    {
      onOpen() {
        failures = 0;
        connection.set({ state: "live" });
        void reloadMissed();
      },
      onData: (bytes) => lines.push(bytes).forEach((line) => noteEvent(JSON.parse(line) as EngineEvent)),
      onEnd: () => void recover(failures + 1),
    },
  );
}

// The first lists are requested while the stream opens. They are shown, and then loaded again.
async function reloadMissed(): Promise<void> {
  await queryClient.refetchQueries({ fetchStatus: "fetching" }, { cancelRefetch: false });
  await refresh();
}

export function followEvents(): void {
  connect();
  let hiddenTimer: number | undefined;
  document.addEventListener("visibilitychange", () => {
    clearTimeout(hiddenTimer);
    if (!document.hidden) return stream ? undefined : connect();
    hiddenTimer = window.setTimeout(() => {
      clearTimeout(retryTimer);
      stream?.close();
      stream = undefined;
    }, hiddenTime);
  });
}
