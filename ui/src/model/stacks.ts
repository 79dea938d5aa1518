// Stacks and Compose projects exist only as labels of their services and containers.

import type { Container, Service } from "../api/types";
import {
  containerState,
  isProblem,
  projectLabel,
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

export function stacksOf(services: Service[], containers: Container[]): Stack[] {
  const byService = groupBy(services, (each) => each.Spec.Labels?.[stackLabel]);
  const byContainer = groupBy(containers, stackOf);
  return [...new Set([...byService.keys(), ...byContainer.keys()])].map((name) => ({
    name,
    services: byService.get(name) ?? [],
    containers: byContainer.get(name) ?? [],
  }));
}

export function isProject(stack: Stack): boolean {
  return stack.services.length === 0 && stack.containers.some((each) => projectLabel in each.Labels);
}

function worstOf(states: State[]): State {
  const worst = states.toSorted((a, b) => tones.indexOf(a.tone) - tones.indexOf(b.tone))[0];
  return worst ?? { tone: "off", text: "Stopped" };
}

export function membersOf(stack: Stack): Member[] {
  const tasks = groupBy(stack.containers, (each) => each.Labels["com.docker.swarm.service.id"]);
  const composed = groupBy(stack.containers, (each) => each.Labels["com.docker.compose.service"]);
  return [
    ...stack.services.map((service) => ({
      name: service.Spec.Name,
      state: serviceState(service),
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

export function stackState(stack: Stack): State {
  const members = membersOf(stack);
  const worst = worstOf(members.map((each) => each.state));
  if (!isProblem(worst)) return { tone: worst.tone, text: worst.tone === "ok" ? "Running" : "Stopped" };
  return { tone: worst.tone, text: `${members.find((each) => each.state === worst)?.name}: ${worst.text}` };
}
