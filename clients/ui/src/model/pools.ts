// The settings of a pool in a form, and the states of its instances.

import type { Field } from "../actions/action";
import type { InstallOptions, Pool, PoolInstance } from "../api/drover";
import type { PoolSettings } from "../api/types";
import { changedMap, changedMembers, combined, type Change } from "./changes";
import { sentence } from "./format";
import { labelLines, lines, parseLabels } from "./input";
import type { State } from "./states";

/** The server's defaults. */
export const defaultPool: PoolSettings = {
  Labels: {},
  Min: 0,
  Max: 10,
  CPU: 0,
  Cooldown: "10m",
  NodeNanoCPUs: 0,
  NodeMemory: 0,
  Install: {
    Package: "",
    SHA256: "",
    Version: "",
    Advertise: "",
    Settings: [],
    NoDocker: false,
    Container: false,
  },
};

const units = ["", "k", "m", "g", "t"];

export function parseSize(text: string): number {
  const match = /^(\d+(?:\.\d+)?) ?(?:([kmgt])i?)?b?$/.exec(text.trim().toLowerCase() || "0");
  if (!match) throw new Error(`“${text}” is not a size. Write 512m or 4g.`);
  return Math.round(Number(match[1]) * 1024 ** units.indexOf(match[2] ?? ""));
}

/** Unlike `bytes`, it does not round. */
export function sizeText(size: number): string {
  const power = size > 0 ? units.findLastIndex((_, index) => size % 1024 ** index === 0) : 0;
  return `${size / 1024 ** power}${units[power]}`;
}

function parseCores(text: string): number {
  const value = Number(text);
  if (!Number.isFinite(value) || value < 0)
    throw new Error(`“${text}” is not a number of CPUs. Write 2 or 0.5.`);
  return Math.round(value * 1e9);
}

export function poolFields(pool: PoolSettings): Record<string, Field> {
  const { Install } = pool;
  const number = { kind: "number", min: 0, isHalf: true } as const;
  const more = { when: (values: Record<string, string>) => values.more !== "" };
  const half = { ...more, isHalf: true };
  return {
    min: { ...number, label: "Minimum nodes", initial: pool.Min, isRequired: true },
    max: { ...number, label: "Maximum nodes", initial: pool.Max, isRequired: true },
    cpu: {
      ...number,
      label: "CPU threshold, in percent",
      max: 99,
      initial: pool.CPU || "",
      placeholder: "Off",
      hint: "Five minutes above it add a node.",
    },
    cooldown: {
      label: "Cooldown",
      initial: pool.Cooldown,
      isRequired: true,
      isHalf: true,
      hint: "A node that is idle for this long is removed.",
    },
    labels: {
      label: "Node labels",
      kind: "lines",
      placeholder: "NAME=VALUE",
      initial: labelLines(pool.Labels).join("\n"),
    },
    url: {
      label: "Package URL",
      initial: Install.Package,
      hint: "New hosts download drover from it. Without it, their image must have drover.",
    },
    more: { label: "Show more settings", kind: "check" },
    cores: {
      ...half,
      label: "CPUs of a node",
      initial: pool.NodeNanoCPUs / 1e9 || "",
      hint: "Used until the first node has joined.",
    },
    memory: {
      ...half,
      label: "Memory of a node",
      initial: pool.NodeMemory ? sizeText(pool.NodeMemory) : "",
      hint: "Such as 512m or 4g.",
    },
    sha256: { ...more, label: "SHA-256 of the package", initial: Install.SHA256 },
    version: { ...half, label: "Version, instead of a package", initial: Install.Version },
    advertise: { ...half, label: "Interface to advertise", initial: Install.Advertise },
    settings: {
      ...more,
      label: "Settings of droverd",
      kind: "lines",
      placeholder: "NAME=VALUE",
      initial: Install.Settings.join("\n"),
    },
    noDocker: {
      ...half,
      label: "Do not install Docker",
      kind: "check",
      initial: Install.NoDocker ? "true" : "",
    },
    container: {
      ...half,
      label: "Run droverd as a container",
      kind: "check",
      initial: Install.Container ? "true" : "",
    },
  };
}

/** Reads the values of `poolFields`. */
export function poolChange(values: Record<string, string>, before: PoolSettings): Change {
  const text = (name: string) => values[name]?.trim() ?? "";
  const after: PoolSettings = {
    Labels: parseLabels(text("labels")),
    Min: Number(text("min")),
    Max: Number(text("max")),
    CPU: Number(text("cpu")),
    Cooldown: text("cooldown"),
    NodeNanoCPUs: parseCores(text("cores")),
    NodeMemory: parseSize(text("memory")),
    Install: {
      Package: text("url"),
      SHA256: text("sha256"),
      Version: text("version"),
      Advertise: text("advertise"),
      Settings: lines(text("settings")),
      NoDocker: text("noDocker") !== "",
      Container: text("container") !== "",
    },
  };
  const install = changedMembers(before.Install, after.Install, {
    Package: "--package",
    SHA256: "--sha256",
    Version: "--version",
    Advertise: "--advertise",
    Settings: "--set",
    NoDocker: "--no-docker",
    Container: "--container",
  });
  return combined(
    changedMembers(before, after, {
      Min: "--min",
      Max: "--max",
      CPU: "--cpu",
      Cooldown: "--cooldown",
      NodeNanoCPUs: (value) => ["--node-cpus", value / 1e9],
      NodeMemory: (value) => ["--node-memory", sizeText(value)],
    }),
    changedMap("Labels", "--label", before.Labels, after.Labels),
    { body: install.flags.length > 0 ? { Install: install.body } : {}, flags: install.flags },
  );
}

/** The CLI cannot turn off a switch of the installation, or remove all of its settings. */
export function needsApi({ body }: Change): boolean {
  const { NoDocker, Container, Settings } = (body.Install ?? {}) as Partial<InstallOptions>;
  return NoDocker === false || Container === false || Settings?.length === 0;
}

export function instanceState({ State, Message }: PoolInstance): State {
  return { tone: State === "ready" ? "ok" : Message ? "warn" : "off", text: sentence(State) };
}

export function poolState({ State, Ready, Size }: Pool): State {
  if (State === "scaling") return { tone: "ok", text: `Scaling, ${Ready} of ${Size} ready` };
  const tone = ({ ready: "ok", failing: "bad", paused: "off", removing: "off" } as const)[State];
  return { tone, text: sentence(State) };
}
