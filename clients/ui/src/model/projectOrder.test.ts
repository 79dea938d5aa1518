import { expect, test } from "vitest";
import type { Container } from "../api/types";
import { startOrder } from "./projectOrder";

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
