// Stacks and Compose projects are found by the labels of their services and containers, or by their revisions.

import type { Stack as StackRecord } from "../api/drover";
import type { Container, Service } from "../api/types";
import {
  containerState,
  isProblem,
  projectLabel,
  serviceLabel,
  serviceState,
  stackLabel,
  stackOf,
  tones,
  type State,
} from "./states";

export interface Stack {
  name: string;
  services: Service[];
  containers: Container[];
  /** Absent for a Compose project. */
  record?: StackRecord;
  /** The last revision of a removed stack, whose name a Compose project now has. */
  formerRevision?: number;
}

/** A service of a stack, or the containers of one service of a Compose project. */
export interface Member {
  name: string;
  state: State;
  service?: Service;
  containers: Container[];
}

export function groupBy<T>(items: T[], keyOf: (item: T) => string | undefined): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const key = keyOf(item);
    if (key !== undefined && !groups.get(key)?.push(item)) groups.set(key, [item]);
  }
  return groups;
}

export function stacksOf(services: Service[], containers: Container[], records: StackRecord[]): Stack[] {
  const byName = new Map(records.map((each) => [each.Name, each]));
  const byService = groupBy(services, (each) => each.Spec.Labels?.[stackLabel]);
  const byContainer = groupBy(containers, stackOf);
  // The tasks of a removed stack are listed for as long as their node is down.
  const projects = containers.flatMap((each) => (serviceLabel in each.Labels ? [] : (stackOf(each) ?? [])));
  return [...new Set([...byService.keys(), ...projects, ...byName.keys()])].map((name) => {
    const stack = { name, services: byService.get(name) ?? [], containers: byContainer.get(name) ?? [] };
    const record = byName.get(name);
    // "docker stack rm" leaves the record.
    return record && !record.Git && ["removed", "failed"].includes(record.State) && isProject(stack)
      ? { ...stack, formerRevision: record.Revision }
      : { ...stack, record };
  });
}

export function isProject(stack: Stack): boolean {
  return (
    !stack.record &&
    stack.services.length === 0 &&
    stack.containers.some((each) => projectLabel in each.Labels)
  );
}

function worstOf(states: State[]): State {
  const worst = states.toSorted((a, b) => tones.indexOf(a.tone) - tones.indexOf(b.tone))[0];
  return worst ?? { tone: "off", text: "Stopped" };
}

/** A service whose tasks run is not ready if its route fails, which only the stack's record tells. */
function memberState(service: Service, record: StackRecord | undefined): State {
  const counted = serviceState(service);
  const recorded = record?.Services.find((each) => each.Name === service.Spec.Name)?.State;
  const isReady = recorded !== "waiting" && recorded !== "failed";
  return counted.tone !== "ok" || isReady ? counted : { tone: "warn", text: "Not ready" };
}

export function membersOf(stack: Stack): Member[] {
  const tasks = groupBy(stack.containers, (each) => each.Labels["com.docker.swarm.service.id"]);
  const composed = groupBy(stack.containers, (each) => each.Labels["com.docker.compose.service"]);
  return [
    ...stack.services.map((service) => ({
      name: service.Spec.Name,
      state: memberState(service, stack.record),
      service,
      containers: tasks.get(service.ID) ?? [],
    })),
    ...[...composed].map(([name, containers]) => ({
      name,
      state: worstOf(containers.map(containerState)),
      containers,
    })),
  ];
}

export function sourceOf(stack: Stack): string {
  const { Template, Git, Revision } = stack.record ?? {};
  if (Template) return `${Template.Catalog}/${Template.Name} ${Template.Version}`;
  if (Git) return Git.URL.replace(/^\w+:\/\//, "");
  return Revision ? "Files" : isProject(stack) ? "docker compose" : "docker stack";
}

const recordStates: Partial<Record<StackRecord["State"], State>> = {
  deploying: { tone: "warn", text: "Deploying" },
  failed: { tone: "bad", text: "Deployment failed" },
  stopped: { tone: "off", text: "Stopped" },
  removed: { tone: "off", text: "Removed" },
};

export function stackState(stack: Stack): State {
  const recorded = stack.record && recordStates[stack.record.State];
  if (recorded) return recorded;
  const members = membersOf(stack);
  const worst = worstOf(members.map((each) => each.state));
  if (!isProblem(worst) && stack.record?.Git?.Error) return { tone: "warn", text: "Sync failed" };
  if (!isProblem(worst)) return { tone: worst.tone, text: worst.tone === "ok" ? "Running" : "Stopped" };
  return { tone: worst.tone, text: `${members.find((each) => each.state === worst)?.name}: ${worst.text}` };
}
