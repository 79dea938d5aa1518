// The settings of one service in a stack's Compose files.

import type { StackFiles } from "../api/drover";
import type { Texts } from "../api/types";
import { changeEntries, discardsEarlier, literal, noValue, readEntries, unescaped } from "./compose";
import { changeList, readValue, replaceItem, setValue } from "./composeValues";
import { isDirectory, lineOfMount, predecessorOf, splitMount } from "./mounts";
import { addedItems, listed, ownsLabel, type Changes, type Part, type Settings } from "./settings";

type Source = Pick<StackFiles, "ComposeFiles" | "Files">;

export function composeFilesOf({ ComposeFiles, Files }: Source): string[] {
  return ComposeFiles.length > 0 ? ComposeFiles : defaultComposeFiles(Files);
}

const mainNames = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
export const overrideNames = [
  "compose.override.yml",
  "compose.override.yaml",
  "docker-compose.override.yml",
  "docker-compose.override.yaml",
];

/** Returns the files that Compose reads if none is named. */
export function defaultComposeFiles(files: Texts): string[] {
  return [mainNames, overrideNames].flatMap((names) => names.find((name) => name in files) ?? []);
}

/** Returns the files with services that are neither among the Compose files nor named in one. */
export function unusedFiles(source: Source): string[] {
  const used = composeFilesOf(source);
  return Object.keys(source.Files).filter(
    (name) =>
      /^services:/m.test(source.Files[name] ?? "") &&
      !used.some((each) => each === name || source.Files[each]?.includes(name)),
  );
}

/** Returns the keys of a section, such as "services", in all Compose files. */
export function keysOf(saved: Source, section: string): string[] {
  const keys = composeFilesOf(saved).flatMap((name) =>
    Object.keys(readEntries(saved.Files[name] ?? "", [section])),
  );
  return [...new Set(keys)];
}

/** A later file overrides an earlier one. */
export function filesOfService(saved: Source, service: string): string[] {
  return composeFilesOf(saved).filter(
    (name) => service in readEntries(saved.Files[name] ?? "", ["services"]),
  );
}

interface LongItem {
  type?: string;
  source?: string;
  target?: string;
  read_only?: boolean;
}

export function mountOfItem(item: unknown): string | undefined {
  if (typeof item === "string") return splitMount(item).target ? item : undefined;
  const { type = "", source, target, read_only } = item as LongItem;
  return lineOfMount({ Type: type, Source: source, Target: target, ReadOnly: read_only });
}

function nameOfItem(item: unknown): string | undefined {
  return typeof item === "string" ? item : (item as LongItem).source;
}

// The first path is the one that a new value gets.
const limitPaths: Record<string, string[]> = {
  cpus: ["deploy.resources.limits.cpus", "cpus"],
  memory: ["deploy.resources.limits.memory", "mem_limit"],
  reservedMemory: ["deploy.resources.reservations.memory", "mem_reservation"],
};

/** Returns the texts of the files that decide this part of the service. */
function textsOf(saved: Source, service: string, path: string[]): string[] {
  const texts = filesOfService(saved, service).map((name) => saved.Files[name] ?? "");
  return texts.slice(
    Math.max(
      0,
      texts.findLastIndex((text) => discardsEarlier(text, path)),
    ),
  );
}

/** Returns them as the files have them, with a reference for a variable that has no value. */
function entriesOfService(saved: Source, service: string, inner: string[]): Texts {
  const path = ["services", service, ...inner];
  const missing = (name: string) => (inner[0] === "environment" ? `\${${name}}` : "");
  return Object.fromEntries(
    textsOf(saved, service, path)
      .flatMap((text) => Object.entries(readEntries(text, path)))
      .map(([name, value]) => [name, value === noValue ? missing(name) : String(value)]),
  );
}

/** Returns the value in each file that has one. */
function valuesOf(saved: Source, service: string, inner: string): unknown[] {
  const path = ["services", service, ...inner.split(".")];
  return textsOf(saved, service, path)
    .map((text) => readValue(text, path))
    .filter((each) => each !== undefined && each !== null);
}

/** Returns the item for a row of the form. It keeps the options that the row does not show. */
function itemOfRow(line: string, old: unknown): unknown {
  const earlier = old === undefined ? "" : (mountOfItem(old) ?? "");
  const written = `${line}${earlier}`.includes("${") || earlier.includes("$") ? line : literal(line);
  const { source, target, options } = splitMount(written);
  if (typeof old !== "object" || ((old as LongItem).type === "bind") !== isDirectory(source)) return written;
  return { ...old, source, target, read_only: options.includes("ro") };
}

/** Returns the key through which the service gets settings that the forms do not show. */
export function inheritedFrom(saved: Source, service: string): string | undefined {
  return ["extends", "label_file"].find((key) => valuesOf(saved, service, key).length > 0);
}

export function readSettings(saved: Source, service: string): Settings {
  const entries = (...inner: string[]) =>
    Object.fromEntries(
      Object.entries(entriesOfService(saved, service, inner)).map(([name, value]) => [
        name,
        unescaped(value),
      ]),
    );
  const values = (path: string) => valuesOf(saved, service, path);
  const networks = Object.keys(entries("networks"));
  const isOnDefault = networks.length === 0 && values("network_mode").length === 0;
  // A later file replaces the mount at the same path.
  const mounts = new Map(
    values("volumes")
      .flat()
      .map(mountOfItem)
      .map((line) => [splitMount(line ?? "").target, line]),
  );
  return {
    labels: { ...entries("deploy", "labels"), ...entries("labels") },
    environment: entries("environment"),
    mounts: listed([...mounts.values()]),
    networks: listed(isOnDefault ? ["default"] : networks),
    secrets: listed(values("secrets").flat().map(nameOfItem)),
    limits: Object.fromEntries(
      Object.entries(limitPaths).flatMap(([key, paths]) =>
        paths.flatMap(values).map((value) => [key, String(value)]),
      ),
    ),
  };
}

/** Returns whether this key of the stack's volumes means that volume. The plan checks a name with variables. */
export function meansVolume(source: Source, project: string, key: string, volume?: string): boolean {
  const definitions = Object.entries(source.Files)
    .filter(([name]) => composeFilesOf(source).includes(name))
    .map(([, text]) => readValue(text, ["volumes", key]) as { name?: string; external?: boolean } | null);
  const { name, external } = Object.assign({}, ...definitions) as { name?: string; external?: boolean };
  return !!name?.includes("$") || volume === (name ?? (external ? key : `${project}_${key}`));
}

/** The volumes that exist, and the stack whose name prefixes its own. */
export interface KnownVolumes {
  stack: string;
  names: string[];
}

/** Returns the changes with the stack's own volumes, such as shop_data, named by their keys. */
function withVolumeKeys(saved: Source, changes: Changes, { stack }: KnownVolumes): Changes {
  const keys = keysOf(saved, "volumes");
  const renamed = Object.entries(changes).map(([line, value]) => {
    const { source } = splitMount(line);
    const isOwn =
      value !== null &&
      !keys.includes(source) &&
      keys.some((key) => source === `${stack}_${key}` && meansVolume(saved, stack, key, source));
    return [isOwn ? line.slice(stack.length + 1) : line, value] as const;
  });
  // A line that is removed and added under its other name stays.
  return Object.fromEntries(
    renamed.filter(([line]) => renamed.filter(([each]) => each === line).length === 1),
  );
}

/** Leaves a command's variables to the container's shell. Compose would write their values into a label, which viewers can read. */
function jobCommand(command: string, earlier: string, files: string, has: (name: string) => boolean): string {
  for (const [, name = ""] of command.matchAll(/\$\{(\w+)\}/g)) {
    const isOfStack = literal(` \${${name}}`, earlier, files) !== literal(` \${${name}}`, earlier);
    if (isOfStack && !has(name))
      throw new Error(
        `The command gets the container's variables, not the stack's. Add ${name} under Variables first.`,
      );
  }
  return literal(command, earlier);
}

/** Returns the files after the changes of one part. A new value goes into the service's last file. */
export function editSettings(
  saved: Source,
  service: string,
  part: Part,
  given: Changes,
  volumes: KnownVolumes = { stack: "", names: [] },
): Texts {
  const changes = part === "mounts" ? withVolumeKeys(saved, given, volumes) : given;
  const files = { ...saved.Files };
  const names = filesOfService(saved, service);
  const inAll = (edit: (text: string) => string) => {
    for (const name of names) files[name] = edit(files[name] ?? "");
  };
  const inLast = (edit: (text: string) => string) => {
    for (const name of names.slice(-1)) files[name] = edit(files[name] ?? "");
  };
  const pathOf = (inner: string) => ["services", service, ...inner.split(".")];
  const declare = (section: string, keys: string[], definition: object | null) => {
    for (const key of keys.filter((each) => !keysOf(saved, section).includes(each)))
      inLast((text) => setValue(text, [section, key], definition));
  };
  const changeItems = (section: string, nameOf: (item: unknown) => string | undefined, added: string[]) => {
    inLast((text) => changeList(text, pathOf(section), () => false, added));
    inAll((text) => changeList(text, pathOf(section), (item) => changes[nameOf(item) ?? ""] === null, []));
  };
  const added = addedItems(changes);

  if (part === "labels" || part === "environment") {
    const ownLabels = entriesOfService(saved, service, ["deploy", "labels"]);
    const earlier = { ...(part === "labels" && ownLabels), ...entriesOfService(saved, service, [part]) };
    const removed = Object.keys(changes).filter((key) => changes[key] === null);
    // A variable that is renamed keeps its references.
    const earlierOf = (key: string) => earlier[key] ?? removed.map((each) => earlier[each]).join(" ");
    const all = [...names.map((name) => saved.Files[name]), ...Object.values(earlier)].join("\n");
    const mayHave = (name: string) =>
      name in entriesOfService(saved, service, ["environment"]) ||
      valuesOf(saved, service, "env_file").length > 0;
    for (const key of [...added, ...removed]) {
      const value = changes[key] ?? null;
      const path = pathOf(part === "labels" && ownsLabel(ownLabels, key) ? "deploy.labels" : part);
      const own = earlierOf(key);
      const written =
        value &&
        (key === "io.drover.cron.command" ? jobCommand(value, own, all, mayHave) : literal(value, own, all));
      (value === null ? inAll : inLast)((text) => changeEntries(text, path, { [key]: written }));
    }
  } else if (part === "limits") {
    for (const [key, value] of Object.entries(changes)) {
      const paths = limitPaths[key] ?? [];
      const used = paths.filter((each) => valuesOf(saved, service, each).length > 0);
      for (const path of used.length > 0 ? used : paths.slice(0, 1))
        (value === null ? inAll : inLast)((text) => setValue(text, pathOf(path), value ?? undefined));
    }
  } else if (part === "mounts") {
    const removed = valuesOf(saved, service, "volumes")
      .flat()
      .filter((item) => changes[mountOfItem(item) ?? ""] === null);
    for (const line of added) {
      const old = predecessorOf(line, removed, mountOfItem);
      const isOld = (item: unknown) => old !== undefined && mountOfItem(item) === mountOfItem(old);
      inLast((text) => replaceItem(text, pathOf("volumes"), isOld, itemOfRow(line, old)));
    }
    changeItems("volumes", mountOfItem, []);
    const sources = added.map((line) => splitMount(line).source).filter((each) => !isDirectory(each));
    const exists = (name: string) => volumes.names.includes(name);
    for (const key of new Set(sources))
      declare(
        "volumes",
        [key],
        exists(key) && !exists(`${volumes.stack}_${key}`) ? { external: true } : null,
      );
  } else if (part === "secrets") {
    changeItems("secrets", nameOfItem, added);
    declare("secrets", added, { external: true });
  } else {
    const isImplicit = valuesOf(saved, service, "networks").length === 0;
    const wanted =
      isImplicit && changes.default === undefined && added.length > 0 ? ["default", ...added] : added;
    const isMapping = (text: string) => {
      const value = readValue(text, pathOf("networks"));
      return typeof value === "object" && value !== null && !Array.isArray(value);
    };
    const change = (text: string, removed: string[], joined: string[]) => {
      if (!isMapping(text))
        return changeList(text, pathOf("networks"), (item) => removed.includes(String(item)), joined);
      for (const name of joined) text = setValue(text, [...pathOf("networks"), name], null);
      for (const name of removed) text = setValue(text, [...pathOf("networks"), name], undefined);
      return text;
    };
    inLast((text) => change(text, [], wanted));
    inAll((text) =>
      change(
        text,
        Object.keys(changes).filter((key) => changes[key] === null),
        [],
      ),
    );
    declare(
      "networks",
      added.filter((each) => each !== "default"),
      { external: true },
    );
  }
  return files;
}
