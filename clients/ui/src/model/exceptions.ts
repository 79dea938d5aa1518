// What an admin can allow in an environment beyond the allow-list, and its limits.

import { bytes } from "./format";

interface Exception {
  /** An example of its value, if it takes one. */
  example?: string;
  risk: string;
}

export const exceptions: Record<string, Exception> = {
  build: { risk: "Builds reach the host's network, including services on its loopback address." },
  external: { risk: "Routes and Git sources can reach any server that the nodes can reach." },
  "cloud-metadata": { risk: "Containers can read the host's cloud credentials." },
  gpus: { risk: "Containers use the GPU driver, which runs in the host's kernel." },
  bind: {
    example: "/srv/data:ro",
    risk: "Containers read this path of the host as root, and write to it unless it ends in :ro.",
  },
  volume: { example: "shared", risk: "Containers reach whatever this protected volume is backed by." },
  network: { example: "lan", risk: "Containers reach everything on this protected network." },
  secret: { example: "db-password", risk: "Members can read this protected secret." },
  config: { example: "site", risk: "Members can read this protected config." },
  subnet: {
    example: "192.168.50.0/24",
    risk: "A network can capture the host's traffic to these addresses.",
  },
  cap: { example: "NET_ADMIN", risk: "Some capabilities, such as SYS_ADMIN, amount to root on the host." },
  device: {
    example: "/dev/fuse",
    risk: "Containers use this device. A disk exposes all of the host's files.",
  },
  "log-driver": { example: "syslog", risk: "The driver connects from the host, as root." },
  "volume-driver": { example: "rclone", risk: "The driver runs as root, with options that members choose." },
  runtime: { example: "runsc", risk: "This runtime decides how well containers are isolated." },
};

export function riskOf(exception: string): string {
  const [kind = ""] = exception.split("=");
  return (Object.hasOwn(exceptions, kind) && exceptions[kind]?.risk) || "This page does not know its risk.";
}

export function exceptionOf(kind: string, value: string): string {
  const example = exceptions[kind]?.example;
  if (example && !value.trim()) throw new Error(`${kind} needs a value, such as ${example}.`);
  if (!example && value.trim()) throw new Error(`${kind} takes no value.`);
  return example ? `${kind}=${value.trim()}` : kind;
}

export const mebibyte = 2 ** 20;

export function limitText(name: string, value: number): string {
  return name === "data" ? bytes(value) : value.toLocaleString("en");
}

/** Returns the limits that a form has changed. It has the data limit in MiB. */
export function limitChanges(
  before: Record<string, number>,
  typed: Record<string, string>,
): Record<string, number> {
  return Object.fromEntries(
    Object.entries(before).flatMap(([name, old]) => {
      const unit = name === "data" ? mebibyte : 1;
      const value = Number(typed[name]);
      return value === Math.round(old / unit) ? [] : [[name, value * unit]];
    }),
  );
}
