// Adapts the files of a Compose project, so that its stack finds the data and images of its containers.

import type { Container, Mount, Texts } from "../api/types";
import { literal, unsupported } from "./compose";
import { changeList, readValue, replaceItem, setValue } from "./composeValues";
import { isAnonymous, isDirectory, isHostDirectory, joinMount, splitMount } from "./mounts";
import {
  absentServices,
  containersByService,
  countKey,
  isAwaitedJob,
  isStopped,
  lastValue,
  projectFiles,
  servicesWithoutContainers,
  sourceOf,
  type Source,
} from "./project";
import { composeFilesOf, filesOfService, keysOf, meansVolume, readSettings } from "./stackSettings";

interface Project {
  name: string;
  containers: Container[];
}

/** What the stack does with a service that does not run. */
export type StartMode = "start" | "once" | "stopped";

const extraFile = "compose.converted.yaml";

/** Returns the last file of the service, with this value. */
function withValue(source: Source, service: string, inner: string[], value: string | number): Texts {
  const last = filesOfService(source, service).at(-1) ?? "";
  return { [last]: setValue(source.Files[last] ?? "", ["services", service, ...inner], value) };
}

function withStartMode(source: Source, service: string, mode?: StartMode): Texts {
  if (mode === "stopped") return withValue(source, service, countKey(source, service), 0);
  if (!mode) return {};
  // A stack restarts a service that has ended, unless the file says otherwise. The policy outranks `restart`.
  const policy = ["deploy", "restart_policy", "condition"];
  const hasPolicy = lastValue(source, service, ...policy.slice(0, 2)) !== undefined;
  const key = hasPolicy ? policy : ["restart"];
  const current = String(lastValue(source, service, ...key));
  if (mode === "start")
    return /^(no|false)/.test(current) ? withValue(source, service, key, hasPolicy ? "any" : "always") : {};
  return /^(no|false|on-failure)/.test(current)
    ? {}
    : withValue(source, service, key, hasPolicy ? "none" : "no");
}

function targetOf(item: unknown): string {
  const target =
    typeof item === "string" ? splitMount(item).target || item : (item as { target?: string }).target;
  return (target ?? "").replace(/(.)\/$/, "$1");
}

function adaptService(source: Source, project: string, service: string, containers: Container[]): Texts {
  const files = { ...source.Files };
  const names = filesOfService(source, service);
  const [container] = containers;
  if (names.length === 0 || !container)
    throw new Error(
      `The project has the service ${service}, but these files do not. Upload the files that it was started from.`,
    );
  const edit = (targets: string[], change: (text: string) => string) => {
    for (const name of targets) files[name] = change(files[name] ?? "");
  };
  const last = names.slice(-1);
  const pathOf = (...inner: string[]) => ["services", service, ...inner];
  const has = (key: string) => names.some((name) => readValue(files[name] ?? "", pathOf(key)) !== undefined);
  const written = Object.keys(readSettings(source, service).mounts).map(splitMount);
  const items = names.flatMap((name) => (readValue(files[name] ?? "", pathOf("volumes")) ?? []) as unknown[]);

  // A later file replaces the mount that an earlier one has at the same path.
  const remount = (mount: Mount, from: string) => {
    const isOld = (item: unknown) => targetOf(item) === mount.Destination;
    const old = items.findLast(isOld);
    const options = written.findLast(isOld)?.options ?? (mount.RW ? [] : ["ro"]);
    const item =
      typeof old === "object"
        ? { ...old, type: mount.Type, source: literal(from) }
        : literal(joinMount({ source: from, target: mount.Destination, options }));
    edit(last, (text) => replaceItem(text, pathOf("volumes"), isOld, item));
  };
  // Compose passes secrets and configs as bind mounts too, which a stack stores itself.
  const isSecret = (mount: Mount) =>
    mount.Type === "bind" &&
    !mount.RW &&
    (has("secrets") || has("configs")) &&
    !items.some((each) => targetOf(each) === mount.Destination);
  const mounts = (container.Mounts ?? []).filter(
    (each) => ["bind", "volume"].includes(each.Type) && !isSecret(each),
  );
  for (const mount of mounts) {
    const given = written.findLast((each) => targetOf(each) === mount.Destination)?.source;
    if (mount.Type === "bind") {
      if (given !== mount.Source) remount(mount, mount.Source);
    } else if (!given || isDirectory(given) || !meansVolume(source, project, given, mount.Name)) {
      if (isAnonymous(mount) && containers.length > 1)
        throw new Error(
          `Each replica of ${service} has its own anonymous volume at ${mount.Destination}. Scale it to one first.`,
        );
      const shared = keysOf({ ...source, Files: files }, "volumes");
      let key = `${service}${mount.Destination.replace(/\W+/g, "-")}`;
      while (shared.includes(key)) key += "-1";
      remount(mount, key);
      edit(last, (text) => setValue(text, ["volumes", key], { external: true, name: mount.Name }));
    }
  }
  const nodes = new Set(containers.map((each) => each.Node?.Name));
  const deviceOf = (key: string) =>
    composeFilesOf(source)
      .map((name) => readValue(files[name] ?? "", ["volumes", key, "driver_opts", "device"]))
      .findLast(Boolean);
  const isTied =
    mounts.some((each) => each.Type === "bind" || containers.length > 1) ||
    // A directory or a disk of the host. A share begins with ":" or "//".
    written.some((each) => /^([.~$]|\/(?!\/))/.test(String(deviceOf(each.source)))) ||
    (container.Ports ?? []).some(({ IP = "" }) => !["", "0.0.0.0", "::"].includes(IP)) ||
    ["network_mode", "devices", "extra_hosts"].some(has);
  if (isTied && nodes.size === 1 && container.Node) {
    const constraint = `node.hostname == ${container.Node.Name}`;
    const path = pathOf("deploy", "placement", "constraints");
    edit(last, (text) => changeList(text, path, (item) => item === constraint, [constraint]));
  }
  const count = countKey(source, service);
  if (containers.length !== Number(lastValue(source, service, ...count) ?? 1))
    edit(last, (text) => setValue(text, pathOf(...count), containers.length));
  // The browser has no sources to build from.
  if (has("build")) {
    if (!has("image")) edit(last, (text) => setValue(text, pathOf("image"), container.Image));
    if (!names.includes(extraFile)) edit(names, (text) => setValue(text, pathOf("build"), undefined));
  }
  return files;
}

/** Throws if the service needs something that only a container of it could tell. */
function requireLocated(source: Source, service: string, isStarted: boolean): void {
  const mounts = Object.keys(readSettings(source, service).mounts).map(splitMount);
  const constraints = String(lastValue(source, service, "deploy", "placement", "constraints"));
  const isPlaced = !isStarted || /node\.(hostname|id) *==/.test(constraints);
  const directory = mounts.find((each) => /^[.~$]/.test(each.source) || (!isPlaced && isHostDirectory(each)));
  const unknown = [
    directory && `the location of ${directory.source} is`,
    lastValue(source, service, "extends") !== undefined && "the directories that it inherits are",
    isStarted && lastValue(source, service, "build") !== undefined && "its image is",
  ].find(Boolean);
  if (unknown)
    throw new Error(
      `The service ${service} has no container, so ${unknown} not known. Run “docker compose create ${service}” first, or remove the service from the file.`,
    );
}

function adaptAll(source: Source, project: Project, modes: Record<string, StartMode>): Source {
  const Files = { ...source.Files };
  const { containers } = project;
  const own = (service: string) => sourceOf({ ...source, Files }, service);
  const absent = absentServices(source, containers);
  for (const service of servicesWithoutContainers(source, containers))
    requireLocated(own(service), service, absent.includes(service));
  const byService = containersByService(containers);
  for (const [service, replicas] of byService)
    Object.assign(Files, adaptService(own(service), project.name, service, replicas));
  for (const service of [...byService.keys(), ...absent]) {
    const mode = isAwaitedJob(service, containers) ? "once" : modes[service];
    Object.assign(Files, withStartMode(own(service), service, mode));
  }
  return { ...source, Files };
}

/** Throws if the files cannot be those of the project. */
export function adaptedSource(
  Files: Texts,
  name: string,
  containers: Container[],
  modes: Record<string, StartMode> = {},
): Source {
  const ComposeFiles = projectFiles(containers);
  const missing = ComposeFiles.find((file) => !Files[file]?.trim());
  if (missing) throw new Error(`The project was started from ${missing}. Upload or paste that file.`);
  if (isStopped(containers))
    throw new Error("Start the project first, so that its containers can be compared with the files.");
  try {
    return adaptAll({ Files, ComposeFiles }, { name, containers }, modes);
  } catch (error) {
    if (!(error instanceof Error) || error.message !== unsupported) throw error;
  }
  // Anchors can share a line between services, so the changes go into a file that overrides the others.
  const text = keysOf({ Files, ComposeFiles }, "services").map((service) => {
    const isBuilt = ComposeFiles.some(
      (file) => readValue(Files[file] ?? "", ["services", service, "build"]) !== undefined,
    );
    const resets = isBuilt && containersByService(containers).has(service) ? "    build: !reset null\n" : "";
    return `  ${JSON.stringify(service)}:\n    x-converted: true\n${resets}`;
  });
  const source = {
    Files: { ...Files, [extraFile]: `services:\n${text.join("")}` },
    ComposeFiles: [...ComposeFiles, extraFile],
  };
  return adaptAll(source, { name, containers }, modes);
}
