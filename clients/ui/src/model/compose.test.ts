import { expect, test } from "vitest";
import { changeEntries, literal, readEntries } from "./compose";
import { neededVariables, parseEnv } from "./env";
import { passedVariables } from "./passedVariables";

const labels = ["services", "web", "labels"];
const start = "# The shop\nservices:\n    web:\n        image: nginx   # pinned\n";
const rest = "\n    # The database\n    db: {image: postgres}\n";

test.each([
  ["", { a: "b" }, "        labels:\n          a: b\n"],
  ["        labels:\n            a: 1  # one\n", { a: "2" }, '        labels:\n            a: "2"  # one\n'],
  [
    "        labels:\n            a:\n",
    { b: "no" },
    '        labels:\n            a:\n            b: "no"\n',
  ],
  [
    "        labels:\n        - a=1\n        - 'b=2'\n",
    { a: null, c: "x y" },
    `        labels:\n        - 'b=2'\n        - "c=x y"\n`,
  ],
  ["        labels: {a: 1.10}\n", { b: "c" }, '        labels:\n          a: "1.10"\n          b: c\n'],
  [
    "        labels:\n            a: |\n              text\n",
    { b: "c" },
    "        labels:\n            a: |\n              text\n            b: c\n",
  ],
  ["        labels:\n            a: 1\n", { a: null }, ""],
])("changes only the entries of %j", (before, changes, after) => {
  expect(changeEntries(start + before + rest, labels, changes)).toBe(start + after + rest);
});

test("keeps line ends, and creates nested mappings", () => {
  expect(
    changeEntries("services:\r\n  web:\r\n    image: x", ["services", "web", "a", "b"], { c: "d" }),
  ).toBe("services:\r\n  web:\r\n    image: x\r\n    a:\r\n      b:\r\n        c: d\r\n");
});

test("keeps what an alias or a merge key supplies, and leaves other services alone", () => {
  const shared = "x-base: &base\n  labels: &labels\n    a: b\nservices:\n  web:\n";
  for (const service of ["    <<: *base\n", "    labels: *labels\n"]) {
    const changed = changeEntries(shared + service, labels, { c: "d" });
    expect(readEntries(changed, labels)).toEqual({ a: "b", c: "d" });
    expect(readEntries(changed, ["x-base", "labels"])).toEqual({ a: "b" });
  }
  const anchored = "services:\n  web:\n    labels: &own\n      a: b\n  db:\n    labels: *own\n";
  expect(() => changeEntries(anchored, labels, { c: "d" })).toThrow("Edit the file");
  expect(() => changeEntries("services: {web: {image: x}}", labels, { c: "d" })).toThrow("Edit the file");
});

test("values stay text", () => {
  for (const value of ["a\n    privileged: true", "#", "*x", '"', "é: ü", " ", ""])
    expect(readEntries(changeEntries(start, labels, { a: value }), labels)).toEqual({ a: value });
  expect([literal("pa$word"), literal("${TAG:-1}")]).toEqual(["pa$$word", "${TAG:-1}"]);
});

// The expected values follow "Syntax" of env files in the Compose specification.
test("reads a pasted .env file", () => {
  const text = `\uFEFF# comment\r\nexport A=1\nB = two words # note\nC="a\\nb # c"\nD='$x\ny'\nE=\nF=a#b\n`;
  expect(parseEnv(text)).toEqual({ A: "1", B: "two words", C: "a\nb # c", D: "$x\ny", E: "", F: "a#b" });
  for (const wrong of ["A", "=1", "A B=1", 'A="open'])
    expect(() => parseEnv(`X=1\n${wrong}`)).toThrow("Line 2");
});

test("finds the variables that have no value", () => {
  const text = "a: ${A} $B $$C ${D:-1} ${E:?needed} ${F-}\n# $G\nb: ${A} ${H}\n";
  expect(neededVariables({ "compose.yaml": text, ".env": "H=1", "run.sh": "$I" })).toEqual(["A", "B", "E"]);
});

test("finds the variables that a service lists only by name", () => {
  const text =
    "services:\n  a: {environment: [KEY, DB, URL=x]}\n  b:\n    environment:\n      TOKEN:\n      EMPTY: ''\n  c:\n";
  const files = { "compose.yaml": text, "broken.yml": "a: [", ".env": "DB=shop" };
  expect(neededVariables(files, passedVariables(files))).toEqual(["KEY", "TOKEN"]);
});
