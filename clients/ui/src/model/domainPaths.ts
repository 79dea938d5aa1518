// The paths of a domain that other routes serve, such as another service's. A form cannot change those routes.

import type { Texts } from "../api/types";
import { items } from "./input";
import { hostRoutes } from "./routeLabels";
import type { Changes } from "./settings";

function split(url: string): { isHttps: boolean; host: string; path: string } {
  const [, scheme, host = "", path = ""] = /^(https?):\/\/([^:/]+)[^/]*(.*)/.exec(url) ?? [];
  return { isHttps: scheme === "https", host, path: path.replace(/\/$/, "") };
}

function pathsOf(labels: Texts, route: string): string[] {
  return items(labels[`io.drover.lb.${route}.path`]).map((each) => each.replace(/\/$/, ""));
}

/** Returns the paths that `route` leaves to such routes. `urls` has those of all routes in the cluster. */
export function otherPaths(labels: Texts, route: string, urls: string[]): string[] {
  const hosts = items(labels[`io.drover.lb.${route}.host`]?.toLowerCase());
  const own = hostRoutes(labels).flatMap((each) => pathsOf(labels, each));
  const roots = pathsOf(labels, route);
  const isOther = (path: string) =>
    path !== "" && !own.includes(path) && (roots.length === 0 || roots.some((each) => path.startsWith(each)));
  const found = urls.map(split).filter(({ host, path }) => hosts.includes(host) && isOther(path));
  return [...new Set(found.map(({ path }) => path))];
}

export function usesHttps(tls = ""): boolean {
  return !/^(|false|no|off|0)$/i.test(tls);
}

/** Throws if `route` would get the requests for one of those paths, under a new name or with HTTPS. */
export function requirePathsServed(labels: Texts, route: string, changes: Changes, urls: string[]): void {
  const key = (part: string) => `io.drover.lb.${route}.${part}`;
  const before = items(labels[key("host")]?.toLowerCase());
  const isHttps = usesHttps(changes[key("tls")] ?? "");
  const isNew = (host: string) => !before.includes(host) || (isHttps && !usesHttps(labels[key("tls")]));
  // The URLs leave out names with a wildcard.
  const hosts = items(changes[key("host")]?.toLowerCase()).filter(
    (each) => isNew(each) && !each.includes("*"),
  );
  for (const path of otherPaths(labels, route, urls)) {
    const serving = urls.map(split).filter((each) => each.path === path && (each.isHttps || !isHttps));
    const host = hosts.find((name) => !serving.some((each) => each.host === name));
    if (host)
      throw new Error(
        `Another route serves ${path} on this domain, but not ${isHttps ? "https" : "http"}://${host}${path}. Add that name or HTTPS to the other route first.`,
      );
  }
}
