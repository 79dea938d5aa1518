import { path, post, remove } from "../api/client";
import type { Pool } from "../api/drover";
import { combined } from "../model/changes";
import { docker, option } from "../model/commands";
import { defaultPool, needsApi, poolChange, poolFields } from "../model/pools";
import { accountChange, accountFields, type Choices } from "../model/providers";
import { action, type Action } from "./action";
import { addWebhook } from "./services";

const common = { permission: "admin", needsQuorum: true } as const;

function changeOf(values: Record<string, string>, pool?: Pool) {
  return combined(accountChange(values, pool), poolChange(values, pool ?? defaultPool));
}

function update(name: string, body: object): Promise<undefined> {
  return post(path`/drover/pools/${name}/update`, { body }).then(() => undefined);
}

export function createPool(choices: Choices): Action {
  return action<string>({
    ...common,
    label: "Create pool",
    title: "Create a node pool",
    description: "The provider creates hosts when tasks need them, and deletes them when they are idle.",
    fields: {
      name: { label: "Name", isRequired: true, isHalf: true },
      ...accountFields(choices),
      ...poolFields(defaultPool),
    },
    command: (values) => docker("drover pool create", values.name || "NAME", changeOf(values).flags),
    run: (values) =>
      post("/drover/pools", { body: { Name: values.name, ...changeOf(values).body } }).then(() => undefined),
  });
}

export function updatePool(pool: Pool, choices: Choices): Action {
  return action<string>({
    ...common,
    label: "Update",
    title: `Update ${pool.Name}`,
    description: "Options, labels and the installation apply to new instances.",
    fields: { ...accountFields(choices, pool), ...poolFields(pool) },
    command(values) {
      const change = changeOf(values, pool);
      return needsApi(change)
        ? docker("drover api --data", JSON.stringify(change.body), `/drover/pools/${pool.Name}/update`)
        : docker("drover pool update", pool.Name, change.flags);
    },
    run: (values) => update(pool.Name, changeOf(values, pool).body),
  });
}

export function scalePool({ Name, Size, Min, Max, Cooldown }: Pool): Action {
  return action({
    ...common,
    label: "Scale",
    title: `Scale ${Name}`,
    description: `Idle nodes above the minimum of ${Min} are removed again after the cooldown of ${Cooldown}.`,
    fields: {
      size: {
        label: "Nodes",
        kind: "number",
        min: Min,
        max: Max,
        initial: Size,
        isRequired: true,
        hint: `From ${Min} to ${Max}.`,
      },
    },
    command: ({ size }) => docker("drover pool scale", `${Name}=${size}`),
    run: ({ size }) =>
      post(path`/drover/pools/${Name}/scale`, { body: { Size: Number(size) } }).then(() => undefined),
  });
}

export function togglePool({ Name, Paused }: Pool): Action {
  const label = Paused ? "Resume" : "Pause";
  return action({
    ...common,
    label,
    title: `${label} ${Name}`,
    description: Paused
      ? "The pool adds and removes nodes again."
      : "The pool stops scaling. Its nodes keep running.",
    command: () => docker("drover pool", label.toLowerCase(), Name),
    run: () => update(Name, { Paused: !Paused }),
  });
}

export function removePool({ Name, Instances }: Pool): Action {
  const hasHosts = Instances.length > 0;
  return action<string>({
    ...common,
    label: "Remove",
    title: `Remove ${Name}`,
    description: hasHosts
      ? "The hosts of these instances are drained and then deleted."
      : "The pool has no instances.",
    isDangerous: true,
    ...(hasHosts && {
      affected: Instances.map((each) => each.Name),
      confirmation: Name,
      fields: {
        abandon: { label: "Keep the hosts, and remove only the pool", kind: "check" },
        force: {
          label: "Also delete hosts that have volumes or immovable containers",
          kind: "check",
          when: ({ abandon }) => !abandon,
        },
      },
    }),
    command: ({ abandon, force }) =>
      docker("drover pool rm", abandon ? "--abandon" : force && "--force", Name),
    run: ({ abandon, force }) =>
      remove(path`/drover/pools/${Name}`, abandon ? { abandon: 1 } : { force: force && 1 }),
  });
}

export function createPoolWebhook(pools: string[]): Action {
  const number = { kind: "number", min: 0, isHalf: true } as const;
  const given = (text: string) => (text ? Number(text) : undefined);
  return action({
    ...common,
    label: "Create pool webhook",
    title: "Create a pool webhook",
    description: "Its token scales one pool, on the address of the setting webhook_listen.",
    fields: {
      pool: { label: "Pool", options: pools, isRequired: true, isHalf: true },
      by: {
        label: "Nodes to add",
        kind: "number",
        isHalf: true,
        hint: "Negative removes nodes. If it is empty, the caller sends the size.",
      },
      min: { ...number, label: "Minimum nodes" },
      max: { ...number, label: "Maximum nodes" },
    },
    command: ({ pool, by, min, max }) =>
      docker(
        "drover webhook create scale-pool",
        pool,
        option("--by", by),
        option("--min", min),
        option("--max", max),
      ),
    run: ({ pool, by, min, max }) =>
      addWebhook({ Action: "scale-pool", Pool: pool, By: given(by), Min: given(min), Max: given(max) }),
  });
}
