import { path, post } from "../api/client";
import type { AlertRule } from "../api/drover";
import { docker, option } from "../model/commands";
import { action, type Action } from "./action";

export function silence(rule: string, object = ""): Action {
  return action({
    label: "Silence",
    permission: "operate",
    title: `Silence ${rule}`,
    description: "Its alerts stay listed, but send no notifications.",
    needsQuorum: true,
    fields: {
      duration: { label: "For", initial: "2h", isRequired: true },
      object: { label: "Object", initial: object, placeholder: "All" },
    },
    command: ({ duration, object }) =>
      docker("drover alert silence", option("--for", duration), rule, object),
    run: ({ duration, object }) =>
      post("/drover/alerts/silences", { body: { Rule: rule, Object: object, For: duration } }).then(
        () => undefined,
      ),
  });
}

function storeRule(name: string, body: object): Promise<undefined> {
  return post(path`/drover/alerts/rules/${name}`, { body }).then(() => undefined);
}

export const newRule = action({
  label: "Create rule",
  permission: "manage",
  title: "Create an alert rule",
  needsQuorum: true,
  fields: {
    name: { label: "Name", isRequired: true },
    metric: { label: "Metric", options: ["memory", "cpu", "disk"] },
    above: { label: "Above, in percent", kind: "number", min: 1, initial: 80, isRequired: true },
    duration: { label: "For", initial: "5m", isRequired: true },
    filter: {
      label: "Filter",
      placeholder: "stack=shop",
      hint: "node=, node.label=, container=, service=, stack= or label=. Without it, the rule applies to all nodes.",
    },
  },
  command: ({ name, metric, above, duration, filter }) =>
    docker(
      "drover alert rule set",
      name || "NAME",
      option("--metric", metric),
      option("--above", above),
      option("--for", duration),
      option("--filter", filter),
    ),
  run: ({ name, metric, above, duration, filter }) =>
    storeRule(name, { Metric: metric, Above: Number(above), For: duration, Filter: filter }),
});

export function editRule({ Name, Above, For }: AlertRule): Action {
  return action<string>({
    label: "Edit",
    permission: "manage",
    title: `Edit ${Name}`,
    needsQuorum: true,
    fields: {
      ...(Above > 0 && {
        above: { label: "Above, in percent", kind: "number", min: 1, initial: Above, isRequired: true },
      }),
      duration: { label: "For", initial: For, isRequired: true },
    },
    command: ({ above, duration }) =>
      docker("drover alert rule set", Name, option("--above", above), option("--for", duration)),
    run: ({ above, duration }) =>
      storeRule(Name, { Above: above ? Number(above) : undefined, For: duration }),
  });
}

export function toggleRule({ Name, Enabled }: AlertRule): Action {
  const label = Enabled ? "Disable" : "Enable";
  return action({
    label,
    permission: "manage",
    title: `${label} ${Name}`,
    needsQuorum: true,
    command: () => docker("drover alert rule", label.toLowerCase(), Name),
    run: () => storeRule(Name, { Enabled: !Enabled }),
  });
}
