// The removal of a stack or a Compose project.

import { ApiError, get, messageOf, path, remove } from "../api/client";
import type { Service, Volume } from "../api/types";
import { docker } from "../model/commands";
import { isProject, type Stack } from "../model/stacks";
import { containerName, projectLabel, stackLabel } from "../model/states";
import { action, forEach, type Action } from "./action";
import { takeDown } from "./stacks";

function removeProject({ name, containers }: Stack): Action {
  return action({
    label: "Remove",
    permission: "deploy",
    title: `Remove ${name}`,
    description: "These containers and the project's networks are removed. Volumes stay.",
    affected: containers.map(containerName),
    confirmation: name,
    isDangerous: true,
    command: () => docker("compose -p", name, "down"),
    run: () => takeDown(name, containers),
  });
}

/** A volume is in use until the stack's tasks have ended. */
async function removeWhenUnused({ Name, Node }: Volume): Promise<undefined> {
  const route = Node ? path`/volumes/${Node.Name}/${Name}` : path`/volumes/${Name}`;
  for (let secondsLeft = 60; ; secondsLeft--) {
    try {
      return await remove(route);
    } catch (error) {
      if (!(error instanceof ApiError) || error.status !== 409 || secondsLeft === 0) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, 1000));
  }
}

/** Returns the volumes that the stack declares, and those that it mounts as external or another service mounts. */
async function mountedVolumes(stack: string): Promise<Record<"own" | "foreign", Set<string | undefined>>> {
  const [own, foreign] = [new Set<string | undefined>(), new Set<string | undefined>()];
  for (const { Spec } of await get<Service[]>("/services")) {
    for (const { Source, VolumeOptions } of Spec.TaskTemplate.ContainerSpec.Mounts ?? []) {
      const isOwn = Spec.Labels?.[stackLabel] === stack && VolumeOptions?.Labels?.[stackLabel] === stack;
      (isOwn ? own : foreign).add(Source);
    }
  }
  return { own, foreign };
}

export function removeStack(stack: Stack): Action {
  if (isProject(stack)) return removeProject(stack);
  const { name, services } = stack;
  return action({
    label: "Remove",
    permission: "deploy",
    title: `Remove ${name}`,
    description: "The stack's services, networks, secrets, configs and revisions are removed.",
    affected: services.length > 0 ? services.map((each) => each.Spec.Name) : undefined,
    fields: { volumes: { label: "Also remove its volumes, with their data", kind: "check" } },
    confirmation: name,
    isDangerous: true,
    needsQuorum: true,
    command: ({ volumes }) => docker("drover stack rm", name, volumes && "--volumes"),
    async run({ volumes }, { progress }) {
      const mounted = volumes ? await mountedVolumes(name) : undefined;
      await remove(path`/drover/stacks/${name}`);
      if (!mounted) return undefined;
      progress("Removing the volumes");
      const { Volumes } = await get<{ Volumes: Volume[] | null }>("/volumes");
      // The volumes of a converted project have only Compose's labels.
      const own = (Volumes ?? []).filter(
        ({ Name, Labels }) =>
          !mounted.foreign.has(Name) &&
          (Labels?.[stackLabel] === name || (Labels?.[projectLabel] === name && mounted.own.has(Name))),
      );
      // Another host may have had its own project of this name.
      const isAmbiguous = ({ Name, Labels }: Volume) =>
        Labels?.[stackLabel] !== name && (Volumes ?? []).filter((each) => each.Name === Name).length > 1;
      await forEach(
        own.filter((each) => !isAmbiguous(each)),
        (each) => each.Name,
        removeWhenUnused,
      ).catch((error: unknown) => {
        const hint = "Remove the others under Volumes.";
        throw new Error(`The stack is removed, but not all of its volumes. ${hint}\n${messageOf(error)}`);
      });
      const kept = own.filter(isAmbiguous).map(({ Name, Node }) => `${Node?.Name}/${Name}`);
      if (kept.length === 0) return undefined;
      throw new Error(
        `The stack is removed, but several nodes have a volume of the same name, so these stay: ${kept.join(", ")}. Remove them under Volumes.`,
      );
    },
  });
}
