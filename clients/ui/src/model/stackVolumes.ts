// Which volumes go when a stack is removed with its data.

import type { Service, Volume } from "../api/types";
import { projectLabel, stackLabel } from "./states";

export interface StackVolumes {
  removed: Volume[];
  /** They stay, because another host may have had its own project of the stack's name. */
  ambiguous: Volume[];
}

/** A volume stays if the stack mounts it as external, or if another service mounts it. */
export function volumesOfStack(stack: string, services: Service[], volumes: Volume[]): StackVolumes {
  const [declared, foreign] = [new Set<string | undefined>(), new Set<string | undefined>()];
  for (const { Spec } of services) {
    for (const { Source, VolumeOptions } of Spec.TaskTemplate.ContainerSpec.Mounts ?? []) {
      const isOwn = Spec.Labels?.[stackLabel] === stack && VolumeOptions?.Labels?.[stackLabel] === stack;
      (isOwn ? declared : foreign).add(Source);
    }
  }
  // The volumes of a converted project have only Compose's labels.
  const own = volumes.filter(
    ({ Name, Labels }) =>
      !foreign.has(Name) &&
      (Labels?.[stackLabel] === stack || (Labels?.[projectLabel] === stack && declared.has(Name))),
  );
  const isAmbiguous = ({ Name, Labels }: Volume) =>
    Labels?.[stackLabel] !== stack && volumes.filter((each) => each.Name === Name).length > 1;
  return { removed: own.filter((each) => !isAmbiguous(each)), ambiguous: own.filter(isAmbiguous) };
}
