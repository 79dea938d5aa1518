import { expect, test } from "vitest";
import type { Policy } from "../api/drover";
import type { Member } from "./stacks";
import { edgeText, topologyOf } from "./topology";

test("the topology has the allowed and the denied connections", () => {
  const members = ["api", "db", "worker"].map((name) => ({ name, state: { tone: "ok" }, containers: [] }));
  const rule = (Subject: string, Direction: string, ...names: string[]) => ({
    Subject,
    Direction,
    Value: "",
    Mode: "enforce",
    Peers: names.map((Name) => ({ Name, Ports: "5432" })),
  });
  const policy = {
    Rules: [
      rule("service=db.shop", "from", "service=api.shop", "service=worker.shop"),
      rule("service=worker.shop", "to"),
    ],
    Flows: [{ Source: "service=api.blog", Destination: "service=db.shop", Port: "22", Verdict: "denied" }],
  };
  const { edges } = topologyOf(members as unknown as Member[], [], "shop", policy as unknown as Policy);
  expect(edges.map((each) => [each.from, each.to, edgeText(each)])).toEqual([
    ["peer/api.blog", "service/db", "denied 22"],
    ["service/api", "service/db", "5432"],
  ]);
});
