// The removal of a stack or a Compose project.

import type { ReactNode } from "react";
import { ApiError, get, messageOf, path, remove } from "../api/client";
import { useServices, useVolumes } from "../api/queries";
import type { Service, Volume } from "../api/types";
import { Obstacle } from "../components/Obstacle";
import { docker } from "../model/commands";
import { isProject, type Stack } from "../model/stacks";
import { volumesOfStack } from "../model/stackVolumes";
import { containerName } from "../model/states";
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

function located({ Name, Node }: Volume): string {
  return Node ? `${Node.Name}/${Name}` : Name;
}

function RemovedVolumes({ stack, earlier }: { stack: string; earlier: Service[] }): ReactNode {
  const [services, volumes] = [useServices().data, useVolumes().data];
  if (!services || !volumes) return <Obstacle reason="Waiting for the list of volumes" />;
  const { removed } = volumesOfStack(stack, [...earlier, ...services], volumes.Volumes ?? []);
  return (
    <pre className="affected" tabIndex={0}>
      {removed.map(located).join("\n") || "The stack has no volumes of its own."}
    </pre>
  );
}

export function removeStack(stack: Stack): Action {
  if (isProject(stack)) return removeProject(stack);
  const { name, services } = stack;
  // A removal can fail after the services have gone. Only they tell the next attempt which volumes are external.
  const mounting: Service[] = [];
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
    preview: ({ volumes }) => volumes && <RemovedVolumes stack={name} earlier={mounting} />,
    command: ({ volumes }) => docker("drover stack rm", name, volumes && "--volumes"),
    async run({ volumes }, { progress }) {
      mounting.push(...(await get<Service[]>("/services")));
      await remove(path`/drover/stacks/${name}`);
      if (!volumes) return undefined;
      progress("Removing the volumes");
      const { Volumes } = await get<{ Volumes: Volume[] | null }>("/volumes");
      const { removed, ambiguous } = volumesOfStack(name, mounting, Volumes ?? []);
      await forEach(removed, (each) => each.Name, removeWhenUnused).catch((error: unknown) => {
        const hint = "Remove the others under Volumes.";
        throw new Error(`The stack is removed, but not all of its volumes. ${hint}\n${messageOf(error)}`);
      });
      const kept = ambiguous.map(located);
      if (kept.length === 0) return undefined;
      throw new Error(
        `The stack is removed, but several nodes have a volume of the same name, so these stay: ${kept.join(", ")}. Remove them under Volumes.`,
      );
    },
  });
}
