import { expect, test } from "vitest";
import type { Change, Plan, Question, Stack as StackRecord, TemplateSummary } from "../api/drover";
import type { Container, Service } from "../api/types";
import { categoriesOf, isInlineImage, isWebLink, searchTemplates } from "./catalog";
import {
  answerChanges,
  editedSource,
  fieldText,
  noFiles,
  planObstacle,
  planSummary,
  planWarnings,
  unanswered,
  variableChanges,
  withVariables,
} from "./deploy";
import { sourceOf, stacksOf, stackState } from "./stacks";

const blank = {
  Label: "",
  Description: "",
  Default: "",
  Required: false,
  Options: [],
  Pattern: "",
  Profile: "",
  Generated: false,
};
const questions: Question[] = [
  { ...blank, Variable: "HOST", Type: "hostname", Required: true },
  { ...blank, Variable: "TITLE", Type: "string", Default: "Blog" },
  { ...blank, Variable: "KEY", Type: "password", Required: true, Generated: true },
];

test("only changed variables are sent", () => {
  expect(variableChanges({ A: "1", B: "2", C: "3" }, { A: "1", B: "", D: "4" })).toEqual({
    B: "",
    C: null,
    D: "4",
  });
});

test("only changed answers to the questions of this version are sent", () => {
  expect(answerChanges(questions, {}, { HOST: "a", TITLE: "Blog", OLD: "x" })).toEqual({ HOST: "a" });
  expect(answerChanges(questions, { HOST: "a", KEY: "k" }, { TITLE: "", KEY: "" })).toEqual({ TITLE: "" });
});

test("a generated answer is never missing", () => {
  expect(unanswered(questions, {}, {}).map((each) => each.Variable)).toEqual(["HOST"]);
  expect(unanswered(questions, { HOST: "a" }, {})).toEqual([]);
  expect(unanswered(questions, { HOST: "a" }, { HOST: "" })).toHaveLength(1);
});

test("a command has no password", () => {
  expect(withVariables("x", { A: "a b", KEY: "hunter2" }, (name) => name === "KEY")).toBe(
    `x --set 'A=a b' --set KEY="$KEY"`,
  );
  expect(withVariables("x", { "$(id)": "hunter2" })).toBe(`x --set '$(id)'="$__id_"`);
});

test("a plan is summarized", () => {
  const change = (Action: Change["Action"], Restarts = false) => ({ Action, Restarts }) as Change;
  expect(planSummary([change("none")])).toMatch(/^No service/);
  expect(planSummary([change("none")], 2)).toBe("2 to build.");
  expect(planSummary([change("create")], 1)).toBe("1 to build, 1 to create.");
  expect(planSummary([change("update", true), change("create"), change("create")])).toBe(
    "2 to create, 1 to update. The tasks of 1 service are replaced.",
  );
  expect(fieldText({ Name: "Env.KEY", Action: "change" })).toBe("changed");
  expect(fieldText({ Name: "Replicas", Action: "change", Old: "1", New: "2" })).toBe("1 → 2");
});

test("a search ranks names above descriptions", () => {
  const templates = [
    { Catalog: "c", Name: "gitea", Title: "", Description: "Uses PostgreSQL", Category: "Tools" },
    { Catalog: "c", Name: "postgres", Title: "PostgreSQL", Description: "", Category: "Data" },
  ] as TemplateSummary[];
  const names = (search: string, category = "") =>
    searchTemplates(templates, search, category).map((each) => each.Name);
  expect(names("")).toEqual(["gitea", "postgres"]);
  expect(names(" POSTGRES ")).toEqual(["postgres", "gitea"]);
  expect(names("postgres", "Tools")).toEqual(["gitea"]);
  expect(categoriesOf(templates)).toEqual(["Data", "Tools"]);
});

test("a catalog cannot run scripts or load remote images", () => {
  expect(["https://a.example", "javascript:x", "//a.example", "/drover/ui"].filter(isWebLink)).toEqual([
    "https://a.example",
  ]);
  expect(
    ["data:image/png;base64,", "data:text/html,", "https://a.example"].filter(isInlineImage),
  ).toHaveLength(1);
});

test("a stack with revisions is listed without services", () => {
  const record = {
    Name: "blog",
    Revision: 2,
    State: "removed",
    Template: { Catalog: "c", Name: "n", Version: "1" },
  } as StackRecord;
  expect(stacksOf([], [], [record]).map((each) => [sourceOf(each), stackState(each).text])).toEqual([
    ["c/n 1", "Removed"],
  ]);
});

test("a stack is not green while its record says that a running service is not ready", () => {
  const service = {
    Spec: { Name: "blog_web", Labels: { "com.docker.stack.namespace": "blog" }, Mode: {} },
    ServiceStatus: { RunningTasks: 1, DesiredTasks: 1 },
  } as unknown as Service;
  const textFor = (State: string) => {
    const record = {
      Name: "blog",
      State: "deployed",
      Services: [{ Name: "blog_web", State }],
    } as StackRecord;
    return stacksOf([service], [], [record]).map((each) => stackState(each).text);
  };
  expect(["ready", "waiting"].flatMap(textFor)).toEqual(["Running", "blog_web: Not ready"]);
});

test("only a current plan without an error can be deployed", () => {
  const data = { Changes: [{ Name: "db", Unplaced: "no memory" }], Warnings: ["A is not set"] } as Plan;
  const loaded = { data, error: null, isPlaceholderData: false };
  expect(planWarnings(data)).toEqual(["No node fits db: no memory", "A is not set"]);
  expect(planObstacle(loaded)).toBeUndefined();
  const Builds = [{ Service: "web", Repository: "web", HasImage: false }];
  expect(planObstacle({ ...loaded, data: { ...data, Changes: [], Builds } })).toBeUndefined();
  expect(planObstacle({ ...loaded, data: undefined })).toBe("Waiting for the plan");
  expect(planObstacle({ ...loaded, isPlaceholderData: true })).toBe("Waiting for the plan");
  expect(planObstacle({ ...loaded, error: new Error("no") })).toBe("The plan has an error");
  expect(planObstacle({ ...loaded, data: { ...data, Refusals: ["no"] } })).toBe("The plan has an error");
});

test("an edit keeps the variables that came from a shell, and the choice of env files", () => {
  const saved = {
    ...noFiles,
    Revision: 1,
    EnvFiles: [],
    Variables: { TAG: "2" },
    Environment: { TAG: "1", PASSWORD: "a" },
  };
  expect(editedSource(saved, { "compose.yaml": "" })).toEqual({
    Files: { "compose.yaml": "" },
    Unedited: { "compose.yaml": "" },
    BinaryFiles: {},
    ComposeFiles: [],
    Profiles: [],
    EnvFiles: [],
    Environment: { PASSWORD: "a" },
  });
});

test("the tasks that a removed stack has left on a dead node are no stack", () => {
  const Labels = { "com.docker.stack.namespace": "notes", "com.docker.swarm.service.name": "notes_web" };
  expect(stacksOf([], [{ Labels } as unknown as Container], [])).toEqual([]);
});
