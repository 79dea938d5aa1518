import { expect, test } from "vitest";
import type { Container, ContainerDetails } from "../api/types";
import { meets, startOrder } from "./projectOrder";

function order(dependencies: Record<string, string>): string[][] {
  const containers = Object.entries(dependencies).map(([Id, dependsOn]) => ({
    Id,
    Labels: { "com.docker.compose.service": Id, "com.docker.compose.depends_on": dependsOn },
  }));
  return startOrder(containers as unknown as Container[]).map((group) => group.map(({ Id }) => Id));
}

test("a service starts after those that it depends on", () => {
  const web = "db:service_healthy:false,vpn:service_started:true";
  expect(order({ web, db: "vpn", vpn: "", job: "absent:service_started:false" })).toEqual([
    ["vpn", "job"],
    ["db"],
    ["web"],
  ]);
});

test("a cycle loses no container", () => {
  expect(order({ a: "b", b: "a", c: "" })).toEqual([["c"], ["a", "b"]]);
});

test("a condition is met, awaited, or fails", () => {
  const state = (Status: string, ExitCode = 0, health?: string) =>
    ({ Status, ExitCode, Health: health && { Status: health } }) as ContainerDetails["State"];
  expect(meets("service_healthy", state("running", 0, "starting"))).toBe(false);
  expect(meets("service_healthy", state("running", 0, "healthy"))).toBe(true);
  expect(() => meets("service_healthy", state("running", 0, "unhealthy"))).toThrow("unhealthy");
  expect(meets("service_completed_successfully", state("running"))).toBe(false);
  expect(meets("service_completed_successfully", state("exited"))).toBe(true);
  expect(() => meets("service_completed_successfully", state("exited", 3))).toThrow("status 3");
  expect(meets("service_started", state("exited", 1))).toBe(true);
});
