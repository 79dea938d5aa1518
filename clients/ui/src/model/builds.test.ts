import { expect, test } from "vitest";
import { isRunning, progressState, withOutput } from "./builds";

test("builds and previews have a state", () => {
  expect(progressState({ State: "failed" })).toEqual({ tone: "bad", text: "Failed" });
  expect(progressState({ State: "canceled" }).tone).toBe("off");
  expect(progressState({ State: "deployed" }).tone).toBe("ok");
  expect(isRunning({ State: "running" })).toBe(true);
  expect(isRunning({ State: "interrupted" })).toBe(false);
});

test("the output of a build loses its escape sequences and nothing else", () => {
  expect(withOutput("a\n", "\x1b[1;31m<b>[0m</b>\x1b[0m\n")).toBe("a\n<b>[0m</b>\n");
});

test("a long log keeps its newest lines", () => {
  expect(withOutput("one\n", "two\n", 8)).toBe("one\ntwo\n");
  expect(withOutput("one\ntwo\n", "six\n", 8)).toBe("two\nsix\n");
  expect(withOutput("one\ntwo\n", "six\n", 7)).toBe("six\n");
  expect(withOutput("", "abcdef\n", 4)).toBe("def\n");
  expect(withOutput("", "abcdef", 4)).toBe("cdef");
});
