// Finds the routes in a workload's labels and variables.

import type { Texts } from "../api/types";
import { items } from "./input";
import type { Changes } from "./settings";

/** Returns the names of drover's routes that have a host. Forms can edit those. */
export function hostRoutes(labels: Texts): string[] {
  return Object.keys(labels).flatMap((key) => /^io\.drover\.lb\.([^.]+)\.host$/.exec(key)?.[1] ?? []);
}

const routeKey = /^(io\.drover\.lb\.[^.]+\.|traefik\.(http\.routers|(.+\.)?frontend)\.)/i;

/** Returns the label or variable of any route, including Traefik's and nginx-proxy's. */
export function anyRoute(labels: Texts, variables: Texts): string | undefined {
  const keys = Object.keys(labels).filter((key) => routeKey.test(key));
  const key = keys.find((each) => /\.(rule|host)$/.test(each)) ?? keys[0];
  if (key) return `${key}=${labels[key]}`;
  return variables.VIRTUAL_HOST ? `VIRTUAL_HOST=${variables.VIRTUAL_HOST}` : undefined;
}

/** Returns a route's domains with its path, which tells it from the other routes of a domain. */
export function routeAddress(labels: Texts, route: string): string {
  return `${labels[`io.drover.lb.${route}.host`]}${labels[`io.drover.lb.${route}.path`] ?? ""}`;
}

/** Returns a label of a route that no form can edit, and that may serve one of these hosts. */
function handwrittenRoute(labels: Texts, hosts: string[]): string | undefined {
  return Object.keys(labels).find((key) => {
    if (!routeKey.test(key)) return false;
    if (key.endsWith(".path")) return !(key.replace(/path$/, "host") in labels);
    const rule = labels[key]?.toLowerCase() ?? "";
    const isPlain = /host[(:]/.test(rule) && !/regexp|\|\||!/.test(rule);
    return key.endsWith(".rule") && (!isPlain || hosts.some((each) => rule.includes(each.replace("*", ""))));
  });
}

function sharedDomain(start: string): Error {
  return new Error(
    `${start} this domain, so a protected path could become public. Change the labels of both routes together; a stack has them under Files.`,
  );
}

/**
 * Returns the changes of `route`, extended to the other routes of its domain. Those often protect a path, which
 * `route` would serve without that protection under a host or a scheme that they lack. Throws if they cannot follow.
 * `resolved` has the labels with the values of their variables.
 */
export function withSiblingRoutes(
  labels: Texts,
  route: string,
  changes: Changes,
  resolved = labels,
): Changes {
  const key = (name: string, part: string) => `io.drover.lb.${name}.${part}`;
  const hostsOf = (name: string) => items(resolved[key(name, "host")]?.toLowerCase()).sort();
  const siblings = hostRoutes(labels).filter(
    (each) => each !== route && hostsOf(each).some((host) => hostsOf(route).includes(host)),
  );
  const changed = ["host", "tls"].filter(
    (part) => (changes[key(route, part)] ?? "") !== (labels[key(route, part)] ?? ""),
  );
  const isRemoved = changes[key(route, "host")] === null;
  // No other route takes over the requests of the one that serves the whole domain.
  if (isRemoved && !labels[key(route, "path")] && siblings.every((each) => labels[key(each, "path")]))
    return changes;
  const cannotFollow = siblings.find((each) => isRemoved || String(hostsOf(each)) !== String(hostsOf(route)));
  if (cannotFollow && changed.length > 0) throw sharedDomain(`The route ${cannotFollow} shares`);
  const handwritten = handwrittenRoute(resolved, hostsOf(route));
  if (handwritten && changed.length > 0) throw sharedDomain(`The route with ${handwritten} may share`);
  const whole = siblings.find((each) => !labels[key(each, "path")]);
  if (whole && labels[key(route, "path")] && changed.length > 0)
    throw new Error(
      `This route serves one path of a domain. Change the domain and HTTPS in the route ${whole}, and this one follows.`,
    );
  const copies = siblings.flatMap((each) =>
    changed.map((part) => [key(each, part), changes[key(route, part)] ?? null] as const),
  );
  const isSame = (sibling: string, ...parts: string[]) =>
    parts.every((part) => labels[key(sibling, part)] === labels[key(route, part)]);
  const copy = (part: string, to: string[]) =>
    whole || (changes[key(route, part)] ?? "") === (labels[key(route, part)] ?? "")
      ? []
      : to.map((each) => [key(each, part), changes[key(route, part)] ?? null] as const);
  const ports =
    key(route, "port") in changes
      ? copy(
          "port",
          siblings.filter((each) => isSame(each, "port", "service", "url")),
        )
      : [];
  // A limit on the whole domain also covers the paths that had the same clients, unless it admits more of them.
  const [before, after] = [items(labels[key(route, "allow")]), items(changes[key(route, "allow")] ?? "")];
  const isNarrower =
    after.length > 0 && (before.length === 0 || after.every((each) => before.includes(each)));
  const allowed =
    isNarrower && !labels[key(route, "path")]
      ? copy(
          "allow",
          siblings.filter((each) => isSame(each, "allow")),
        )
      : [];
  return { ...changes, ...Object.fromEntries([...copies, ...ports, ...allowed]) };
}
