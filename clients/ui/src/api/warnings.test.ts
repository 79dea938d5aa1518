import { beforeEach, expect, test, vi } from "vitest";
import { get, post, remove } from "./client";
import { runTitled, warnings } from "./warnings";

// Mocks of the browser's session and of the server.
vi.mock("./session", () => ({ session: () => "", environment: { get: () => "" } }));
function respond(...bodies: unknown[]): void {
  vi.stubGlobal("fetch", async () => new Response(JSON.stringify(bodies.shift())));
}

beforeEach(() => warnings.set([]));

test("the warnings of every change are kept once, also if a later step fails", async () => {
  respond({ Warnings: ["first", "first"] }, { Id: "1", Warning: "second" }, { Warnings: ["third"] });
  const steps = async () => {
    await post("/services/create");
    await post("/networks/create");
    await remove("/services/web");
    throw new Error("failed");
  };
  await expect(runTitled("Create web", steps)).rejects.toThrow("failed");
  expect(warnings.get()).toEqual(
    ["third", "second", "first"].map((text) => ({ source: "Create web", text })),
  );
});

test("reads and previews leave their warnings to their views", async () => {
  respond({ Warnings: ["read"] }, { Warnings: ["planned"] });
  await get("/volumes");
  await post("/drover/placement", { isPreview: true });
  expect(warnings.get()).toEqual([]);
});

test("responses without warnings add none", async () => {
  const bodies = [undefined, null, "id", [1], { Warnings: null }, { Warning: "" }, { Warnings: [5, {}] }];
  respond(...bodies);
  await Promise.all(bodies.map(() => post("/containers/create")));
  expect(warnings.get()).toEqual([]);
});

test("a warning is not attributed to an action that may not have caused it", async () => {
  respond({ Warnings: ["unclear"] });
  await runTitled("Slow", () => runTitled("Quick", () => post("/services/create")));
  expect(warnings.get()).toEqual([{ text: "unclear" }]);
});
