// The state of each kind of object, as a tone and words.

import type { Backend, NotificationTarget, Route, VolumeStatus } from "../api/drover";
import type { ClusterNode, Container, Service, Task } from "../api/types";
import { seconds, sentence, shortName } from "./format";

export const tones = ["bad", "down", "warn", "ok", "off"] as const;
export type Tone = (typeof tones)[number];

export interface State {
  tone: Tone;
  text: string;
}

export const stackLabel = "com.docker.stack.namespace";
export const projectLabel = "com.docker.compose.project";
export const serviceLabel = "com.docker.swarm.service.name";

export function isProblem({ tone }: State): boolean {
  return tone !== "ok" && tone !== "off";
}

export function containerName(container: Container): string {
  // The other names are those of links, such as /web/db.
  return (
    container.Names.find((name) => name.lastIndexOf("/") === 0) ??
    container.Names[0] ??
    container.Id
  ).replace(/^\//, "");
}

export function displayName(container: Container): string {
  const name = shortName(containerName(container));
  // The task of a global service is named after its node's ID.
  return container.Node ? name.replace(container.Node.ID, container.Node.Name) : name;
}

/** Services keep the containers of their earlier tasks. */
export function isEndedTask(container: Container): boolean {
  return container.State === "exited" && serviceLabel in container.Labels;
}

export function stackOf(container: Container): string | undefined {
  return container.Labels[stackLabel] ?? container.Labels[projectLabel];
}

export function containerState({ State, Status, Failure }: Container): State {
  if (Failure) return { tone: "bad", text: Failure };
  if (Status.startsWith("Host Down")) return { tone: "down", text: Status.replace("Host Down", "Host down") };
  if (State === "running") {
    if (Status.includes("(unhealthy")) return { tone: "bad", text: "Unhealthy" };
    if (Status.includes("starting)")) return { tone: "warn", text: "Starting" };
    return { tone: "ok", text: Status.includes("(healthy)") ? "Healthy" : "Running" };
  }
  const code = Number(/\((-?\d+)\)/.exec(Status)?.[1] ?? 0);
  if (State === "restarting") return { tone: "bad", text: `Restarting after exit ${code}` };
  if (State !== "exited")
    return { tone: State === "dead" ? "bad" : State === "created" ? "off" : "warn", text: sentence(State) };
  // `docker stop` ends a container with SIGTERM or SIGKILL.
  return { tone: [0, 137, 143].includes(code) ? "off" : "bad", text: `Exited (${code})` };
}

export function isUp(node: ClusterNode): boolean {
  return node.Status.State === "ready";
}

export function nodeState(node: ClusterNode): State {
  if (node.Status.State === "disconnected") return { tone: "down", text: "Disconnected" };
  if (!isUp(node)) return { tone: "down", text: "Down" };
  if (node.Spec.Availability === "active") return { tone: "ok", text: "Ready" };
  return { tone: "off", text: node.Spec.Availability === "drain" ? "Drained" : "Paused" };
}

/** Returns how many more nodes may fail. It is negative without a quorum. */
export function spareNodes(nodes: ClusterNode[]): number {
  return nodes.filter(isUp).length - (Math.floor(nodes.length / 2) + 1);
}

// A new or scaled service needs this long to pull its image and to start.
const startupSeconds = 60;

export function serviceState({ Spec, UpdateStatus, ServiceStatus, UpdatedAt }: Service): State {
  const {
    RunningTasks: running = 0,
    DesiredTasks: desired = 0,
    CompletedTasks: completed = 0,
  } = ServiceStatus ?? {};
  const update = UpdateStatus?.State;
  const isJob = Spec.Mode.ReplicatedJob ?? Spec.Mode.GlobalJob;
  if (update === "updating") return { tone: "warn", text: "Updating" };
  if (update === "rollback_started") return { tone: "warn", text: "Rolling back" };
  if (update === "paused" && !isJob && running === 0 && desired > 0)
    return { tone: "bad", text: `Update paused, 0 of ${desired} running` };
  if (update === "paused") return { tone: "warn", text: "Update paused" };
  if (update === "rollback_paused") return { tone: "bad", text: "Rollback paused" };
  if (isJob)
    return running > 0 ? { tone: "ok", text: "Running" } : { tone: "off", text: `${completed} completed` };
  if (desired === 0 && Spec.Mode.Global && Spec.Labels?.["io.drover.stopped"] === undefined)
    return { tone: "warn", text: "No eligible node" };
  if (desired === 0) return { tone: "off", text: "Stopped" };
  // The task of a step, such as a migration, is not meant to keep running.
  if (running < desired && running + completed >= desired)
    return { tone: "off", text: `${completed} completed` };
  if (running >= desired) return { tone: "ok", text: "Running" };
  if (Date.now() / 1000 - seconds(UpdatedAt) < startupSeconds)
    return { tone: "warn", text: `Starting, ${running} of ${desired} running` };
  return { tone: running === 0 ? "bad" : "warn", text: `${running} of ${desired} running` };
}

/** A task keeps its last known state while its node is down. */
export function taskState({ Status }: Task, node: ClusterNode | undefined): State {
  const text = sentence(Status.State);
  if (["failed", "rejected", "orphaned"].includes(Status.State)) return { tone: "bad", text };
  if (["complete", "shutdown", "remove"].includes(Status.State)) return { tone: "off", text };
  if (node && !isUp(node)) return { tone: "down", text: "Host down" };
  return { tone: Status.State === "running" ? "ok" : "warn", text };
}

/** Invalid labels are listed under the name of their container or service, which a route may have too. */
export function routeId({ Name, State }: Route): string {
  return State === "invalid" ? `${Name} (labels)` : Name;
}

export function routeState({ State, Wanted }: Route): State {
  if (State === "invalid") return { tone: "bad", text: "Invalid labels" };
  if (State === "unavailable") return { tone: Wanted ? "bad" : "off", text: "Unavailable" };
  if (State === "degraded") return { tone: "warn", text: "Degraded" };
  return { tone: "ok", text: "Active" };
}

export function backendState({ State }: Backend): State {
  const tone = (
    { serving: "ok", starting: "warn", unreachable: "bad", standby: "off", stopping: "off" } as const
  )[State];
  return { tone, text: sentence(State) };
}

export function volumeState(status: VolumeStatus): State {
  if (status.LastError) return { tone: "bad", text: sentence(status.LastError) };
  if (status.Warnings[0]) return { tone: "warn", text: sentence(status.Warnings[0]) };
  return { tone: status.State === "ready" ? "ok" : "warn", text: sentence(status.State) };
}

export function targetState({ FailingOn }: NotificationTarget): State {
  return FailingOn
    ? { tone: "bad", text: `Deliveries fail on ${FailingOn.join(", ")}` }
    : { tone: "off", text: "No failure" };
}

export function findingTone(status: string): Tone {
  return status === "ok" ? "ok" : status === "failure" ? "bad" : status === "warning" ? "warn" : "off";
}

/** Whether an update that is under way has yet to replace the task. */
export function isOutdated(task: Task, { UpdateStatus }: Service): boolean {
  const isUnderWay = UpdateStatus && !UpdateStatus.State.endsWith("completed");
  return !!isUnderWay && seconds(task.CreatedAt) < seconds(UpdateStatus.StartedAt);
}
