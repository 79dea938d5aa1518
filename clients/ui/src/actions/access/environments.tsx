import type { Environment } from "../../api/drover";
import type { ClusterNode } from "../../api/types";
import { path, post } from "../../api/client";
import { updateSpec } from "../../api/operations";
import { Warning } from "../../components/states";
import { environmentLabel } from "../../model/access";
import { docker, option } from "../../model/commands";
import { exceptionOf, exceptions, limitChanges, mebibyte, riskOf } from "../../model/exceptions";
import { sentence } from "../../model/format";
import { action, type Action, type Field } from "../action";
import { revocation } from "./outcomes";

const majorityField: Field = {
  label: "Require a majority",
  kind: "check",
  hint: "A node that is cut off from most nodes refuses users, because it could miss a revocation.",
};

async function update({ ID }: Environment, body: object): Promise<undefined> {
  await post(path`/drover/access/environments/${ID}/update`, { body });
}

export const newEnvironment = action({
  label: "Create environment",
  permission: "admin",
  title: "Create an environment",
  description: "It needs at least one node of its own before anything can run in it.",
  needsQuorum: true,
  fields: { name: { label: "Name", placeholder: "prod", isRequired: true }, majority: majorityField },
  command: ({ name, majority }) =>
    docker("drover env create", name || "NAME", majority && "--require-majority"),
  async run({ name, majority }) {
    await post("/drover/access/environments", { body: { Name: name, RequireMajority: !!majority } });
    return undefined;
  },
});

export function addException(environment: Environment): Action {
  return action({
    label: "Add exception",
    permission: "admin",
    title: `Add an exception to ${environment.Name}`,
    description: "It applies to every member. Anyone with root on a node controls the whole cluster.",
    needsQuorum: true,
    fields: {
      kind: { label: "Allow", options: Object.keys(exceptions), isHalf: true },
      value: { label: "Value", isHalf: true },
    },
    preview: ({ kind }) => {
      const example = exceptions[kind]?.example;
      return (
        <>
          <p>{example ? `It takes a value, such as ${example}.` : "It takes no value."}</p>
          <Warning>{riskOf(kind)}</Warning>
        </>
      );
    },
    command: ({ kind, value }) =>
      docker("drover env update", environment.Name, "--allow", exceptionOf(kind, value)),
    run: async ({ kind, value }) => update(environment, { Allow: [exceptionOf(kind, value)] }),
  });
}

export function removeException(environment: Environment, exception: string): Action {
  return action({
    label: "Remove",
    permission: "admin",
    title: `Remove ${exception} from ${environment.Name}`,
    description: "What uses it keeps running, but only admins can change it from now on.",
    isDangerous: true,
    needsQuorum: true,
    command: () => docker("drover env update", environment.Name, "--disallow", exception),
    run: () => update(environment, { Disallow: [exception] }),
  });
}

export function editEnvironment(environment: Environment): Action {
  const { Name, Limits, RequireMajority } = environment;
  const limitField = ([name, value]: [string, number]): [string, Field] => [
    name,
    {
      label: name === "data" ? "Data, in MiB" : sentence(name),
      kind: "number",
      min: 0,
      initial: name === "data" ? Math.round(value / mebibyte) : value,
      isRequired: true,
      isHalf: true,
    },
  ];
  return action<string>({
    label: "Edit",
    submitLabel: "Save",
    permission: "admin",
    title: `Edit ${Name}`,
    description: "The limits bind everyone except admins. Data is the size of specs, secrets and configs.",
    needsQuorum: true,
    fields: {
      ...Object.fromEntries(Object.entries(Limits).map(limitField)),
      majority: { ...majorityField, initial: RequireMajority ? "true" : "" },
    },
    command: (values) =>
      docker(
        "drover env update",
        Name,
        option(
          "--limit",
          Object.entries(limitChanges(Limits, values)).map((limit) => limit.join("=")),
        ),
        !!values.majority !== RequireMajority && `--${values.majority ? "" : "no-"}require-majority`,
      ),
    run: (values) =>
      update(environment, { Limits: limitChanges(Limits, values), RequireMajority: !!values.majority }),
  });
}

export function moveNodeTo({ Name, Nodes }: Environment, all: ClusterNode[]): Action | undefined {
  const others = all.map((node) => node.Description.Hostname).filter((name) => !Nodes.includes(name));
  if (others.length === 0) return undefined;
  return action({
    label: "Move a node here",
    submitLabel: "Move",
    permission: "admin",
    title: `Move a node to ${Name}`,
    description: "The node must have no containers, volumes, images or build cache.",
    fields: { node: { label: "Node", options: others.sort() } },
    command: ({ node }) => docker("node update --label-add", `${environmentLabel}=${Name}`, node),
    run: ({ node }) =>
      updateSpec<ClusterNode["Spec"]>(
        path`/nodes/${node}`,
        (spec) => (spec.Labels = { ...spec.Labels, [environmentLabel]: Name }),
      ),
  });
}

export function removeEnvironment({ ID, Name }: Environment): Action | undefined {
  if (Name === "default") return undefined;
  return revocation({
    name: Name,
    permission: "admin",
    description: "It must be empty. Roles and credentials for it end, also if you create it again.",
    confirmation: Name,
    needsQuorum: true,
    route: path`/drover/access/environments/${ID}`,
    command: docker("drover env rm", Name),
  });
}
