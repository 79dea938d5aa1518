import { describe, expect, test } from "vitest";
import type { AuditEntry, Identity, User } from "../api/drover";
import { areBlanked, rootOf, splitPath, switchableEnvironments } from "./access";
import { auditRows, outcomeOf } from "./audit";
import { exceptionOf, limitChanges, riskOf } from "./exceptions";
import { checkNewPassword, grantsText, userState } from "./roles";

describe("environments", () => {
  test.each([
    ["/drover/ui", "", "/"],
    ["/drover/ui/services/web", "", "/services/web"],
    ["/drover/ui/env/prod", "prod", "/"],
    ["/drover/ui/env/eu.prod-1/services/env", "eu.prod-1", "/services/env"],
    ["/drover/ui/environments/prod", "", "/environments/prod"],
    ["/drover/ui/env/", "", "/env/"],
    // Only what can be a name reaches a header.
    ["/drover/ui/env/a%0D%0Ab/nodes", "", "/env/a%0D%0Ab/nodes"],
  ])("%s", (path, environment, rest) => expect(splitPath(path)).toEqual({ environment, rest }));

  test("a root names its environment", () => expect(splitPath(rootOf("dev")).environment).toBe("dev"));

  test.each([
    ["session", false, ["dev", "prod"]],
    ["unix-account", false, ["dev", "prod"]],
    ["certificate", true, ["dev", "prod"]],
    ["certificate", false, ["prod"]],
  ])("a %s (admin: %s) can switch to %s", (Kind, Admin, expected) => {
    const Environments = [{ Name: "prod" }, { Name: "dev" }];
    const user = { Admin, Credential: { Kind }, Environment: "prod", Environments } as Identity;
    expect(switchableEnvironments(user)).toEqual(expected);
  });
});

describe("exceptions and limits", () => {
  test("a value is required exactly where one is taken", () => {
    expect(exceptionOf("bind", " /srv:ro ")).toBe("bind=/srv:ro");
    expect(exceptionOf("build", "")).toBe("build");
    expect(() => exceptionOf("cap", " ")).toThrow("cap needs a value, such as NET_ADMIN");
    expect(() => exceptionOf("gpus", "all")).toThrow("gpus takes no value");
  });

  test("the risk is that of the kind", () => {
    expect(riskOf("bind=/a=b")).toContain("as root");
    for (const unknown of ["newer=1", "constructor", ""]) expect(riskOf(unknown)).toContain("does not know");
  });

  test("only changed limits are sent, and data is typed in MiB", () => {
    const before = { containers: 5000, networks: 200, data: 1_000_000 };
    expect(limitChanges(before, { containers: "5000", networks: "0", data: "1" })).toEqual({ networks: 0 });
    expect(limitChanges(before, { containers: "5000", networks: "200", data: "2" })).toEqual({
      data: 2097152,
    });
  });
});

describe("users", () => {
  test("blanked values are told from empty ones", () => {
    expect(areBlanked(["A="], ["view"])).toBe(true);
    expect(areBlanked([], ["view"])).toBe(false);
    expect(areBlanked(["PATH=", "A"], ["view", "deploy"])).toBe(true);
    expect(areBlanked(["A=", "B=eA=="], ["view", "deploy"])).toBe(false);
    expect(areBlanked(["A="], ["view", "deploy", "admin"])).toBe(false);
  });

  test("a password is counted in characters", () => {
    expect(() => checkNewPassword("🐑".repeat(11), "🐑".repeat(11))).toThrow("at least 12");
    expect(() => checkNewPassword("twelve chars", "twelve chart")).toThrow("differ");
    expect(() => checkNewPassword("twelve chars", "twelve chars")).not.toThrow();
  });

  test("only a local user needs a password", () => {
    const stateOf = (user: Partial<User>) => userState({ HasPassword: false, ...user } as User).text;
    expect(stateOf({ Provider: "local" })).toBe("No password yet");
    expect(stateOf({ Provider: "corp" })).toBe("Active");
    expect(stateOf({ Provider: "local", Disabled: true })).toBe("Disabled");
  });

  test("the role admin has no environment", () => {
    const grants = [
      { Environment: "prod", Role: "viewer" },
      { Environment: "", Role: "admin" },
    ];
    expect(grantsText(grants)).toBe("admin, viewer of prod");
  });
});

describe("the audit log", () => {
  let sequence = 0;
  const entry = (
    Request: string,
    Decision: AuditEntry["Decision"],
    rest: Partial<AuditEntry> = {},
  ): AuditEntry => ({
    Sequence: ++sequence,
    Time: `T${sequence}`,
    Node: "a",
    Previous: "",
    Request,
    Decision,
    ...rest,
  });

  test("a request is one row, at the place of its first entry", () => {
    const entries = [
      entry("1", "allowed", { Target: "web", Details: { Image: "nginx" } }),
      entry("2", "allowed"),
      entry("1", "finished", { Status: 201, Details: { ID: "abc" } }),
    ];
    const [second, first, ...others] = auditRows(entries);
    expect(others).toEqual([]);
    expect(second?.Request).toBe("2");
    expect(first).toMatchObject({ Time: entries[0]?.Time, Decision: "finished", Status: 201, Target: "web" });
    expect(first?.Details).toEqual({ Image: "nginx", ID: "abc" });
  });

  test("a handler's refusal replaces the gate's permission", () => {
    const rows = auditRows([entry("1", "allowed"), entry("1", "denied", { Reason: "privileged" })]);
    expect(rows.map(outcomeOf)).toEqual([{ tone: "bad", text: "Denied" }]);
  });

  test("entries of other nodes, without a request or without their first half stay apart", () => {
    const entries = [
      entry("1", "allowed"),
      entry("1", "finished", { Node: "b" }),
      entry("", "allowed"),
      entry("", "finished"),
    ];
    expect(auditRows(entries)).toHaveLength(4);
  });

  test("outcomes", () => {
    expect(outcomeOf(entry("1", "denied", { Count: 7 })).text).toBe("Denied 7 times");
    expect(outcomeOf(entry("1", "finished", { Status: 409 })).text).toBe("Failed (409)");
    expect(outcomeOf(entry("1", "allowed")).text).toBe("Started");
  });
});
