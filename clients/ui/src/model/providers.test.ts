import { expect, test } from "vitest";
import type { Field } from "../actions/action";
import type { Alert, Pool, Zone } from "../api/drover";
import type { Change } from "./changes";
import { docker } from "./commands";
import { defaultPool, needsApi, parseSize, poolChange, poolFields, poolState, sizeText } from "./pools";
import { problemsOf } from "./problems";
import { accountChange, accountFields, type Choices } from "./providers";
import { zoneChange, zoneFields, zoneState } from "./zones";

type Values = Record<string, string>;

/** The values of a dialog after the user has typed `typed`. */
function filled(fields: Record<string, Field>, typed: Values = {}): Values {
  const initial = Object.entries(fields).map(
    ([key, field]) => [key, String(field.initial ?? field.options?.[0] ?? "")] as const,
  );
  return { ...Object.fromEntries(initial), ...typed };
}

function shown(fields: Record<string, Field>, typed: Values = {}): string[] {
  return Object.values(fields)
    .filter((field) => field.kind !== "hidden" && field.when?.(filled(fields, typed)) !== false)
    .map((field) => field.label);
}

const written = ({ body, flags }: Change) => [body, docker("x", flags).slice("docker x ".length)];
const region = { Name: "region", Description: "", Default: "", Required: true };
const choices: Choices = {
  providers: [
    { Name: "broken", Error: "it printed no JSON" },
    { Name: "one", Options: [region], Secret: "A token", SecretRequired: true },
    { Name: "two", Options: [region], OtherOptions: true },
  ],
  secrets: ["token"],
};

test("a form has the fields of the chosen provider, and sends only those", () => {
  const fields = accountFields(choices);
  expect(fields.provider?.options).toEqual(["one", "two"]);
  expect(shown(fields)).toEqual(["Provider", "region", "Secret"]);
  expect(shown(fields, { provider: "two" })).toEqual(["Provider", "region", "Other options"]);
  const typed = { "one/option/region": " eu ", "one/secret": "token", "two/others": "size=a b" };
  expect(written(accountChange(filled(fields, typed)))).toEqual([
    { Provider: "one", Secret: "token", Options: { region: "eu" } },
    "--provider one --secret token --opt region=eu",
  ]);
  expect(written(accountChange(filled(fields, { ...typed, provider: "two" })))).toEqual([
    { Provider: "two", Options: { size: "a b" } },
    "--provider two --opt 'size=a b'",
  ]);
});

test.each(["one", "two", "broken", "missing"])(
  "an untouched form keeps the account of provider %s",
  (Provider) => {
    const account = { Provider, Options: { region: "eu", old: "a=b" }, Secret: "unlisted" };
    expect(written(accountChange(filled(accountFields(choices, account)), account))).toEqual([{}, ""]);
  },
);

test("an emptied option or secret is removed", () => {
  const account = { Provider: "one", Options: { region: "eu" }, Secret: "token" };
  const values = filled(accountFields(choices, account), { "one/option/region": "", "one/secret": "" });
  expect(written(accountChange(values, account))).toEqual([
    { Secret: "", Options: { region: null } },
    "--secret '' --opt-rm region",
  ]);
});

test("only the changed settings of a pool are sent", () => {
  const Install = { ...defaultPool.Install, Settings: ["a=1"], Container: true };
  const pool = {
    ...defaultPool,
    CPU: 70,
    NodeNanoCPUs: 5e8,
    NodeMemory: 1_000_001,
    Labels: { a: "1" },
    Install,
  };
  const changeOf = (typed: Values) => poolChange(filled(poolFields(pool), typed), pool);
  const change = (typed: Values) => written(changeOf(typed));
  expect(change({})).toEqual([{}, ""]);
  expect(change({ cpu: "", cores: "2", memory: "1.5 GiB", labels: "b=2" })).toEqual([
    { CPU: 0, NodeNanoCPUs: 2e9, NodeMemory: 1_610_612_736, Labels: { a: null, b: "2" } },
    "--cpu 0 --node-cpus 2 --node-memory 1536m --label b=2 --label-rm a",
  ]);
  expect(change({ noDocker: "true" })).toEqual([{ Install: { NoDocker: true } }, "--no-docker"]);
  const typed: Values[] = [{ container: "" }, { settings: "" }, { settings: "b=2" }, {}];
  expect(typed.map((each) => needsApi(changeOf(each)))).toEqual([true, true, false, false]);
  expect(() => change({ cores: "many" })).toThrow("“many” is not a number of CPUs");
});

test("sizes are read as Docker reads them", () => {
  expect(["", "512", "2k", "512MB", "4g"].map(parseSize)).toEqual([0, 512, 2048, 2 ** 29, 2 ** 32]);
  expect([0, 1025, 2 ** 32].map(sizeText)).toEqual(["0", "1025", "4g"]);
  for (const text of ["g", "-1", "4x", "1,5g"]) expect(() => parseSize(text)).toThrow("is not a size");
});

test("only the changed settings of a zone are sent", () => {
  const zone = { TTL: 60, Private: false, Target: "lb.example.net" };
  expect(written(zoneChange(filled(zoneFields(zone), { isPrivate: "true", target: "" }), zone))).toEqual([
    { Private: true, Target: "" },
    "--private --target ''",
  ]);
});

test("failures and conflicts are problems, and scaling is not", () => {
  const tonesOfPools = (["failing", "scaling", "paused"] as const).map(
    (State) => poolState({ State } as Pool).tone,
  );
  expect(tonesOfPools).toEqual(["bad", "ok", "off"]);
  expect(zoneState({ State: "synced", Conflicts: 2 } as Zone)).toEqual({ tone: "warn", text: "2 conflicts" });
  expect(zoneState({ State: "failing", Conflicts: 2 } as Zone).tone).toBe("bad");
});

test("the overview lists a failing pool or zone once, with or without its alert", () => {
  const failing = { State: "failing", Message: "no capacity" };
  const problems = problemsOf({
    ...{ nodes: [], services: [], containers: [], routes: [], volumes: [] },
    pools: [
      { ...failing, Name: "batch" },
      { Name: "web", State: "scaling" },
    ] as Pool[],
    zones: [{ ...failing, Name: "example.com" }] as Zone[],
    alerts: [{ Rule: "sync-failed", Object: "pool batch", State: "firing" }] as Alert[],
  });
  expect(problems.map((each) => each.link)).toEqual(["/pools/batch", "/zones/example.com"]);
});
