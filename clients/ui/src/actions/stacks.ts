import { ApiError, get, messageOf, path, post, remove } from "../api/client";
import type { Container, ContainerDetails, Network } from "../api/types";
import { docker } from "../model/commands";
import { sentence } from "../model/format";
import { dependenciesOf, isOneOff, meets, startOrder } from "../model/projectOrder";
import { isProject, type Stack } from "../model/stacks";
import { containerName, projectLabel } from "../model/states";
import { action, forEach, type Action, type Context } from "./action";
import { changeContainers } from "./containers";

async function awaitCondition(dependency: Container, condition: string): Promise<void> {
  const isMet = async () =>
    meets(condition, (await get<ContainerDetails>(path`/containers/${dependency.Id}/json`)).State);
  try {
    while (!(await isMet())) await new Promise((resolve) => setTimeout(resolve, 500));
  } catch (error) {
    throw new Error(`It depends on ${containerName(dependency)}, but ${messageOf(error)}.`, { cause: error });
  }
}

async function changeInOrder(
  verb: "start" | "stop" | "restart",
  containers: Container[],
  progress?: Context["progress"],
): Promise<undefined> {
  const groups = startOrder(containers);
  const started: Container[] = [];
  for (const group of verb === "stop" ? groups.toReversed() : groups) {
    await forEach(group, containerName, async (container) => {
      for (const { service, condition } of verb === "stop" ? [] : dependenciesOf(container)) {
        progress?.(`Waiting for ${service}`);
        for (const each of started.filter(({ Labels }) => Labels["com.docker.compose.service"] === service))
          await awaitCondition(each, condition);
      }
      await post(path`/containers/${container.Id}/${verb}`);
    });
    started.push(...group);
  }
  return undefined;
}

export function changeProject(verb: "start" | "stop" | "restart", stack: Stack): Action | undefined {
  if (!isProject(stack)) return undefined;
  const containers = stack.containers.filter((each) => !isOneOff(each));
  if (containers.length === 0) return undefined;
  const change = changeContainers(verb, containers);
  return {
    ...change,
    title: `${change.label} ${stack.name}`,
    description:
      verb === "stop"
        ? undefined
        : "Each container waits for its depends_on. Keep this page open until all have started.",
    command: () => docker("compose -p", stack.name, verb),
    run: (_, { progress }) => changeInOrder(verb, containers, progress),
  };
}

export function changeStack(verb: "start" | "stop", { name, services }: Stack): Action {
  return action({
    label: sentence(verb),
    permission: "operate",
    title: `${sentence(verb)} ${name}`,
    description:
      verb === "stop"
        ? "The tasks of these services stop. Their replica counts and data are kept."
        : "These services get back the replica counts that they had.",
    affected: services.map((each) => each.Spec.Name),
    needsQuorum: true,
    command: () => docker(`drover stack ${verb}`, name),
    run: () => post(path`/drover/stacks/${name}/${verb}`),
  });
}

/** Does what `docker compose down` does. It can be repeated. */
export async function takeDown(project: string, containers: Container[]): Promise<undefined> {
  const existing = new Set(
    (await get<Container[]>("/containers/json", { query: { all: 1 } })).map(({ Id }) => Id),
  );
  const left = containers.filter(({ Id }) => existing.has(Id));
  await changeInOrder("stop", left);
  await forEach(left, containerName, ({ Id }) => remove(path`/containers/${Id}`));
  const networks = await get<Network[]>("/networks", {
    query: { filters: { label: [`${projectLabel}=${project}`] } },
  });
  // A network stays while others use it, as with Compose.
  const isInUse = (error: unknown) => error instanceof ApiError && [403, 409].includes(error.status);
  return forEach(
    networks,
    (each) => each.Name,
    ({ Id }) =>
      remove(path`/networks/${Id}`).catch((error: unknown) => isInUse(error) || Promise.reject(error)),
  );
}
