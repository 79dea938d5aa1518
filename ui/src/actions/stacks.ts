import { get, path, remove } from "../api/client";
import { docker } from "../model/commands";
import { isProject, type Stack } from "../model/stacks";
import { containerName, projectLabel, stackLabel } from "../model/states";
import { action, forEach, type Action } from "./action";
import { changeContainers } from "./containers";

export function changeProject(verb: "start" | "stop" | "restart", stack: Stack): Action | undefined {
  if (!isProject(stack)) return undefined;
  const change = changeContainers(verb, stack.containers);
  return {
    ...change,
    title: `${change.label} ${stack.name}`,
    command: () => docker("compose -p", stack.name, verb),
  };
}

async function removeLabeled(kind: string, label: string): Promise<undefined> {
  const found = await get<{ ID?: string; Id?: string }[]>(`/${kind}`, {
    query: { filters: { label: [label] } },
  });
  const ids = found.map((each) => each.ID ?? each.Id ?? "");
  return forEach(
    ids,
    () => kind,
    (id) => remove(path`/${kind}/${id}`),
  );
}

export function removeStack(stack: Stack): Action {
  const { name, services, containers } = stack;
  const ofCompose = isProject(stack);
  return action({
    label: "Remove",
    title: `Remove ${name}`,
    description: ofCompose
      ? "These containers and the project's networks are removed. Volumes stay."
      : "These services and the stack's networks, secrets and configs are removed. Volumes stay.",
    affected: ofCompose ? containers.map(containerName) : services.map((each) => each.Spec.Name),
    confirmation: name,
    isDangerous: true,
    needsQuorum: !ofCompose,
    command: () => (ofCompose ? docker("compose -p", name, "down") : docker("stack rm", name)),
    async run() {
      if (!ofCompose) {
        for (const kind of ["services", "secrets", "configs", "networks"])
          await removeLabeled(kind, `${stackLabel}=${name}`);
        return undefined;
      }
      await changeContainers("stop", containers).run?.({}, { progress: () => undefined });
      await forEach(containers, containerName, ({ Id }) => remove(path`/containers/${Id}`));
      return removeLabeled("networks", `${projectLabel}=${name}`);
    },
  });
}
