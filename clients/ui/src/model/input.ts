// Turns the text of forms into the API's values. The errors name the line that is wrong.

import { splitWords } from "./commands";
import { envItems } from "./env";
import { parseCpus, parseMemory } from "./limits";
import { mountLines } from "./mounts";
import type { Labels } from "../api/types";

export function lines(text: string): string[] {
  return text
    .split("\n")
    .map((line) => line.trim())
    .filter(Boolean);
}

export function parseLabels(text: string): Labels {
  return Object.fromEntries(
    lines(text).map((line) => {
      const [key = "", ...value] = line.split("=");
      if (!key.trim()) throw new Error(`“${line}” has no name. Write NAME=VALUE.`);
      return [key.trim(), value.join("=").trim()];
    }),
  );
}

export function labelLines(labels: Labels | null | undefined): string[] {
  return Object.entries(labels ?? {}).map(([key, value]) => `${key}=${value}`);
}

export function labelChanges(before: Labels, after: Labels): { added: Labels; removed: string[] } {
  return {
    added: Object.fromEntries(Object.entries(after).filter(([key, value]) => before[key] !== value)),
    removed: Object.keys(before).filter((key) => !Object.hasOwn(after, key)),
  };
}

export interface PortMapping {
  published: number;
  target: number;
  protocol: string;
  /** Of the host; absent for all of them. */
  address?: string;
}

export function parsePorts(text: string): PortMapping[] {
  return text
    .split(/[\s,]+/)
    .filter(Boolean)
    .map((word) => {
      const match = /^(?:(\d+(?:\.\d+){3}|\[[\da-f:]+\]):)?(\d{1,5}):(\d{1,5})(?:\/(tcp|udp))?$/i.exec(word);
      if (!match || Number(match[2]) > 65535 || Number(match[3]) > 65535)
        throw new Error(`“${word}” is not a port mapping. Write 8080:80, 127.0.0.1:8080:80 or 53:53/udp.`);
      const [, address, published, target, protocol = "tcp"] = match;
      return {
        published: Number(published),
        target: Number(target),
        protocol: protocol.toLowerCase(),
        address: address?.replace(/[[\]]/g, ""),
      };
    });
}

/** A container can also take any free port of a range, as in 8120-8125:80. */
export function portBindings(text: string): Record<string, { HostIp?: string; HostPort: string }[]> {
  const bindings: ReturnType<typeof portBindings> = {};
  for (const word of items(text)) {
    const rangeEnd = /(?<=\d)-\d{1,5}(?=:\d+(?:\/\w+)?$)/.exec(word)?.[0] ?? "";
    for (const port of parsePorts(word.replace(rangeEnd, "")))
      (bindings[`${port.target}/${port.protocol}`] ??= []).push({
        HostIp: port.address,
        HostPort: port.published ? `${port.published}${rangeEnd}` : "",
      });
  }
  return bindings;
}

export function items(text = ""): string[] {
  return text.split(/[\s,]+/).filter(Boolean);
}

export function withoutScheme(item: string): string {
  return item.replace(/^https?:\/\/|\/$/gi, "").toLowerCase();
}

/** Accepts a pasted URL too. */
export function hostsOf(text = "", present = ""): string[] {
  return items(text).map((item) => {
    // A name that the route has already may be a variable.
    if (items(present).includes(item)) return item;
    const host = withoutScheme(item);
    if (!/^(\*\.)?[a-z0-9_-]+(\.[a-z0-9_-]+)*$/.test(host))
      throw new Error(`“${item}” is not a host name. Write it as www.example.com, without a port or a path.`);
    return host;
  });
}

export function routePrefix(name: string): string {
  return `io.drover.lb.${name.replace(/[^a-zA-Z0-9]+/g, "-")}.`;
}

/** Returns the labels of a route with HTTPS, or none without a domain. */
export function domainLabels(name: string, domain: string, port: string): Labels {
  const hosts = hostsOf(domain);
  if (hosts.length === 0) return {};
  const prefix = routePrefix(name || (hosts[0] ?? "").replace("*.", ""));
  return {
    [`${prefix}host`]: hosts.join(","),
    [`${prefix}tls`]: "redirect",
    ...(port.trim() && { [`${prefix}port`]: port.trim() }),
  };
}

export type RunInput = Record<
  "image" | "command" | "ports" | "restart" | "volumes" | "environment" | "labels",
  string
> &
  Partial<Record<"name" | "domain" | "port" | "networks" | "memory" | "cpus" | "failsOver", string>>;

export function runLabels({ name = "", domain = "", port = "", failsOver, labels }: RunInput): Labels {
  return {
    ...domainLabels(name, domain, port),
    ...(failsOver && { "io.drover.reschedule": "on-node-failure" }),
    ...parseLabels(labels),
  };
}

/** Returns the body of POST /containers/create, which takes only the first network. */
export function createRequest(input: RunInput): { Image: string } & Record<string, unknown> {
  const bindings = portBindings(input.ports);
  const command = splitWords(input.command);
  return {
    Image: input.image.trim(),
    Cmd: command.length > 0 ? command : undefined,
    Env: envItems(input.environment),
    Labels: runLabels(input),
    ExposedPorts: Object.fromEntries(Object.keys(bindings).map((port) => [port, {}])),
    HostConfig: {
      Binds: mountLines(input.volumes),
      PortBindings: bindings,
      RestartPolicy: { Name: input.restart },
      NetworkMode: lines(input.networks ?? "")[0],
      Memory: parseMemory(input.memory ?? "") || undefined,
      NanoCpus: parseCpus(input.cpus ?? "") || undefined,
    },
  };
}

export function toBase64(text: string): string {
  return btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(""));
}

export function fromBase64(data: string): string {
  return new TextDecoder().decode(Uint8Array.from(atob(data), (character) => character.charCodeAt(0)));
}
