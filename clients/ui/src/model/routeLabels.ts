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

/**
 * Returns the changes of `route`, extended to the other routes of its domain. Those often protect a path, which
 * `route` would serve without that protection under a host or a scheme that they lack. Throws if they cannot follow.
 */
export function withSiblingRoutes(labels: Texts, route: string, changes: Changes): Changes {
  const key = (name: string, part: string) => `io.drover.lb.${name}.${part}`;
  const hostsOf = (name: string) => items(labels[key(name, "host")]?.toLowerCase()).sort();
  const siblings = hostRoutes(labels).filter(
    (each) => each !== route && hostsOf(each).some((host) => hostsOf(route).includes(host)),
  );
  const changed = ["host", "tls"].filter(
    (part) => (changes[key(route, part)] ?? "") !== (labels[key(route, part)] ?? ""),
  );
  const isRemoved = changes[key(route, "host")] === null;
  const cannotFollow = siblings.find((each) => isRemoved || String(hostsOf(each)) !== String(hostsOf(route)));
  if (cannotFollow && changed.length > 0)
    throw new Error(
      `The route ${cannotFollow} shares this domain, so a protected path could become public. Change the labels of both routes together.`,
    );
  const whole = siblings.find((each) => !labels[key(each, "path")]);
  if (whole && labels[key(route, "path")] && changed.length > 0)
    throw new Error(
      `This route serves one path of a domain. Change the domain and HTTPS in the route ${whole}, and this one follows.`,
    );
  const copies = siblings.flatMap((each) =>
    changed.map((part) => [key(each, part), changes[key(route, part)] ?? null] as const),
  );
  // A limit on the whole domain also covers the paths that had the same clients.
  const allowed = siblings
    .filter(
      (each) => !labels[key(route, "path")] && labels[key(each, "allow")] === labels[key(route, "allow")],
    )
    .flatMap((each) =>
      changes[key(route, "allow")]
        ? [[key(each, "allow"), changes[key(route, "allow")] ?? null] as const]
        : [],
    );
  return { ...changes, ...Object.fromEntries([...copies, ...allowed]) };
}
