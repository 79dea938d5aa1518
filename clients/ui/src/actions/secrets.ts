import { path, post } from "../api/client";
import { updateSpec } from "../api/operations";
import type { DataObject } from "../api/types";
import { docker } from "../model/commands";
import { fromBase64, toBase64 } from "../model/input";
import { action, type Action } from "./action";
import { removal } from "./removal";

export type DataKind = "secret" | "config";

const rotateLabel = "io.drover.rotate";

export function newData(kind: DataKind): Action {
  return action({
    label: `Create ${kind}`,
    permission: "deploy",
    title: `Create a ${kind}`,
    needsQuorum: true,
    fields: {
      name: { label: "Name", isRequired: true },
      content: { label: "Content", kind: "lines", isRequired: true },
      rotates: { label: "Allow changing the content later", kind: "check", initial: "true" },
    },
    command: ({ name, rotates }) =>
      docker(`${kind} create`, rotates && ["--label", `${rotateLabel}=true`], name || "NAME", "FILE"),
    async run({ name, content, rotates }) {
      await post(`/${kind}s/create`, {
        body: { Name: name, Data: toBase64(content), Labels: rotates ? { [rotateLabel]: "true" } : {} },
      });
      return undefined;
    },
  });
}

export function rotateData(kind: DataKind, { ID, Spec, Version }: DataObject): Action | undefined {
  if (Spec.Labels?.[rotateLabel] !== "true") return undefined;
  const route = path`/${kind}s/${ID}`;
  return action({
    label: "Rotate",
    permission: "deploy",
    title: `Rotate ${Spec.Name}`,
    description: "The services that use it are updated.",
    needsQuorum: true,
    fields: {
      content: {
        label: "New content",
        kind: "lines",
        initial: fromBase64(Spec.Data ?? ""),
        isRequired: true,
      },
    },
    command: () => docker("drover api --data @spec.json", `${route}/update?version=${Version.Index}`),
    run: ({ content }) => updateSpec<DataObject["Spec"]>(route, (spec) => (spec.Data = toBase64(content))),
  });
}

export function removeData(kind: DataKind, { ID, Spec: { Name } }: DataObject): Action {
  return removal({
    name: Name,
    permission: "deploy",
    confirmation: Name,
    route: path`/${kind}s/${ID}`,
    command: docker(`${kind} rm`, Name),
  });
}
