import { expect, test } from "vitest";
import type { Alert, Route } from "../api/drover";
import type { ClusterNode, Container, Service, Task } from "../api/types";
import { problemsOf, type Inventory } from "./problems";
import { stacksOf, stackState } from "./stacks";
import { serviceState, stackLabel, taskState } from "./states";

const nothing: Inventory = {
  ...{ nodes: [], services: [], containers: [], routes: [] },
  ...{ volumes: [], pools: [], zones: [], alerts: [] },
};

function service(RunningTasks: number, DesiredTasks: number, rest: object = {}): Service {
  const Spec = { Name: "db", Mode: { Replicated: {} }, Labels: { [stackLabel]: "shop" } };
  return { Spec, ServiceStatus: { RunningTasks, DesiredTasks }, ...rest } as unknown as Service;
}

test("a service without a running task is down, whatever its update does", () => {
  const paused = { UpdateStatus: { State: "paused" } };
  expect(serviceState(service(0, 1))).toEqual({ tone: "bad", text: "0 of 1 running" });
  expect(serviceState(service(0, 1, paused))).toEqual({ tone: "bad", text: "Update paused, 0 of 1 running" });
  expect(serviceState(service(1, 1, paused))).toEqual({ tone: "warn", text: "Update paused" });
  expect(stacksOf([service(0, 1)], [], []).map(stackState)).toEqual([
    { tone: "bad", text: "db: 0 of 1 running" },
  ]);
});

test("a step that has completed is no problem", () => {
  const ServiceStatus = { RunningTasks: 0, DesiredTasks: 1, CompletedTasks: 1 };
  expect(serviceState(service(0, 1, { ServiceStatus }))).toEqual({ tone: "off", text: "1 completed" });
});

test("a global service without a node is a problem, unless it was stopped", () => {
  const global = (Labels: object) => serviceState(service(0, 0, { Spec: { Mode: { Global: {} }, Labels } }));
  expect(global({})).toEqual({ tone: "warn", text: "No eligible node" });
  expect(global({ "io.drover.stopped": "" })).toEqual({ tone: "off", text: "Stopped" });
});

test("the last known state of a task on a lost node is not shown as current", () => {
  const lost = { Status: { State: "down" } } as ClusterNode;
  const task = (State: string) => ({ Status: { State } }) as Task;
  expect(taskState(task("running"), lost)).toEqual({ tone: "down", text: "Host down" });
  expect(taskState(task("complete"), lost).text).toBe("Complete");
  expect(taskState(task("running"), { Status: { State: "ready" } } as ClusterNode).tone).toBe("ok");
});

test("the overview lists an unhealthy container once, with or without its alert", () => {
  const container = { Id: "1", Names: ["/web"], Labels: {}, State: "running", Status: "Up (unhealthy)" };
  const problems = problemsOf({
    ...nothing,
    containers: [container as Container],
    alerts: [{ Rule: "container-unhealthy", Object: "web", State: "firing" }] as Alert[],
  });
  expect(problems.map((each) => each.link)).toEqual(["/containers/1"]);
});

test("the overview lists routes that cannot serve and invalid labels, with their reasons", () => {
  const route = (Name: string, State: string, rest = {}) =>
    ({ Name, State, Reason: `why ${Name}`, Servers: [], ...rest }) as unknown as Route;
  const problems = problemsOf({
    ...nothing,
    routes: [
      route("fine", "active"),
      route("half", "degraded"),
      route("stopped", "unavailable", { Wanted: false }),
      route("web", "unavailable", { Wanted: true }),
      route("web", "invalid"),
    ],
    alerts: [{ Rule: "route-down", Object: "web", State: "firing" }] as Alert[],
  });
  expect(problems.map(({ link, state, reason }) => [link, state.tone, reason])).toEqual([
    ["/routes/web", "bad", "why web"],
    ["/routes/web%20(labels)", "bad", "why web"],
    ["/routes/half", "warn", "why half"],
  ]);
});
