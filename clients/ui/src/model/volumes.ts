import type { VolumeStatus } from "../api/drover";
import type { Container, Volume } from "../api/types";
import { groupBy } from "./stacks";
import { volumeState, type State } from "./states";

export interface VolumeRow {
  /** The name, or NODE/NAME if several nodes have a volume of that name. The API accepts both. */
  id: string;
  volume?: Volume;
  name: string;
  node?: string;
  status?: VolumeStatus;
  users: Container[];
}

export function volumeRows(
  volumes: Volume[],
  statuses: VolumeStatus[],
  containers: Container[],
): VolumeRow[] {
  const byName = groupBy(volumes, (each) => each.Name);
  const mounts = containers.flatMap((container) =>
    (container.Mounts ?? []).map(({ Name }) => ({ Name, container })),
  );
  const users = groupBy(mounts, (each) => each.Name);
  const rowOf = (name: string, node: string | undefined, volume?: Volume): VolumeRow => {
    const isAmbiguous = (byName.get(name)?.length ?? 0) > 1;
    return {
      id: isAmbiguous ? `${node}/${name}` : name,
      volume,
      name,
      node,
      status: statuses.find((each) => each.Name === name),
      users: (users.get(name) ?? [])
        .map((each) => each.container)
        .filter((each) => !isAmbiguous || each.Node?.Name === node),
    };
  };
  // The engines' lists lack a volume whose home is down.
  const unlisted = statuses.filter((each) => !byName.has(each.Name));
  return [
    ...volumes.map((each) => rowOf(each.Name, each.Node?.Name, each)),
    ...unlisted.map((each) => rowOf(each.Name, each.Home)),
  ];
}

export function rowState({ status, users }: VolumeRow): State {
  if (status) return volumeState(status);
  return users.length > 0 ? { tone: "ok", text: "In use" } : { tone: "off", text: "Unused" };
}

export function isPrunable({ volume, status, users }: VolumeRow): boolean {
  return !status && users.length === 0 && volume?.Labels?.["io.drover.lock"] !== "true";
}
