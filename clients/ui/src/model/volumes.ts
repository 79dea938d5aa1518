import type { VolumeStatus } from "../api/drover";
import type { Container, Service, Volume } from "../api/types";
import { groupBy } from "./stacks";
import { volumeState, type State } from "./states";

export interface VolumeRow {
  /** The name, or NODE/NAME if several nodes have a volume of that name. The API accepts both. */
  id: string;
  volume?: Volume;
  name: string;
  node?: string;
  /** Only data with a storage policy has one. */
  status?: VolumeStatus;
  /** Set if a running container writes to it and it has no policy. */
  unprotected?: VolumeStatus;
  users: Container[];
  /** The names of the services that mount it, even without a task. */
  services?: string[];
}

export function isVolume(status: VolumeStatus | undefined): boolean {
  return status?.Kind !== "directory" && status?.Kind !== "dump";
}

export function isRemoved(status: VolumeStatus | undefined): boolean {
  return status?.State === "removed";
}

/** What identifies it in a URL. The names of directories and dumps contain slashes, and a removed volume's may be reused. */
export function keyOf(name: string, status: VolumeStatus | undefined): string {
  return status && (!isVolume(status) || isRemoved(status)) ? status.ID : name;
}

export function volumeRows(
  volumes: Volume[],
  inventory: VolumeStatus[],
  containers: Container[],
  services: Service[] = [],
): VolumeRow[] {
  const statuses = inventory.filter((each) => each.State !== "unprotected");
  const unprotected = inventory.filter((each) => each.State === "unprotected");
  const byName = groupBy(volumes, (each) => each.Name);
  const mounts = containers.flatMap((container) =>
    (container.Mounts ?? []).map(({ Name }) => ({ Name, container })),
  );
  const serviceMounts = mountsOf(services);
  const users = groupBy(mounts, (each) => each.Name);
  const rowOf = (name: string, node: string | undefined, volume?: Volume): VolumeRow => {
    const isAmbiguous = (byName.get(name)?.length ?? 0) > 1;
    return {
      id: isAmbiguous ? `${node}/${name}` : name,
      volume,
      services: [
        ...new Set(serviceMounts.filter(({ names }) => names.test(name)).map((each) => each.service)),
      ],
      name,
      node,
      status: statuses.find((each) => each.Name === name),
      unprotected: unprotected.find((each) => each.Name === name && each.Home === node),
      users: (users.get(name) ?? [])
        .map((each) => each.container)
        .filter((each) => !isAmbiguous || each.Node?.Name === node),
    };
  };
  // The engines' lists lack a volume whose home is down.
  const unlisted = statuses.filter((each) => isVolume(each) && !byName.has(each.Name));
  const usersOf = ({ Containers }: VolumeStatus) =>
    containers.filter((each) => each.Names.some((name) => Containers?.includes(name.replace(/.*\//, ""))));
  return [
    ...volumes.map((each) => rowOf(each.Name, each.Node?.Name, each)),
    ...unlisted.map((each) => rowOf(each.Name, each.Home)),
    ...inventory
      .filter((each) => !isVolume(each))
      .map((each) => ({ ...rowOf(each.Name, each.Home), users: usersOf(each) })),
  ];
}

export function removedRows(removed: VolumeStatus[]): VolumeRow[] {
  return removed.map((status) => ({
    id: status.ID,
    name: status.Name,
    node: status.Home,
    status,
    users: [],
  }));
}

export function rowState({ status, unprotected, users, services }: VolumeRow): State {
  if (isRemoved(status)) return { tone: "off", text: "Removed" };
  // A volume keeps its status after its last schedule has been removed.
  if (status?.Protect && volumeState(status).tone === "ok") return { tone: "warn", text: "Unprotected" };
  if (status) return volumeState(status);
  if (unprotected) return { tone: unprotected.LastError ? "bad" : "warn", text: "Unprotected" };
  if (users.length > 0) return { tone: "ok", text: "In use" };
  return { tone: "off", text: services?.length ? "Kept for a service" : "Unused" };
}

/** A slot matches one word, and a template whose value is not known here matches any text. */
function namesOfSource(source: string, service: string): RegExp {
  const parts = source.replace(/\{\{\s*\.Service\.Name\s*\}\}/g, () => service).split(/(\{\{.*?\}\})/);
  const patternOf = (part: string) => {
    if (!part.startsWith("{{")) return part.replace(/\W/g, "\\$&");
    return /^\{\{\s*\.Task\.Slot\s*\}\}$/.test(part) ? "\\w+" : ".*";
  };
  return new RegExp(`^${parts.map(patternOf).join("")}$`);
}

function mountsOf(services: Service[]): { service: string; names: RegExp }[] {
  return services.flatMap(({ Spec: { Name, TaskTemplate } }) =>
    (TaskTemplate.ContainerSpec.Mounts ?? []).map(({ Source = "" }) => ({
      service: Name,
      names: namesOfSource(Source, Name),
    })),
  );
}

export function isPrunable({ volume, status, unprotected, users, services }: VolumeRow): boolean {
  const isUsed = users.length > 0 || !!services?.length;
  // As for the engine's prune: a plugin's storage or a device may have users elsewhere.
  const isPlain = volume?.Driver === "local" && Object.keys(volume.Options ?? {}).length === 0;
  const isKept = ["io.drover.lock", "io.drover.system"].some(
    (key) => !/^(0|f|false|no|off)$/i.test(volume?.Labels?.[key] ?? "false"),
  );
  return isPlain && !status && !unprotected && !isUsed && !isKept;
}
