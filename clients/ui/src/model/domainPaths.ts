// The paths of a domain that other routes serve, such as another service's. A form cannot change those routes.

import type { Texts } from "../api/types";
import { items } from "./input";
import { hostRoutes } from "./routeLabels";
import type { Changes } from "./settings";

function split(url: string): { origin: string; host: string; path: string } {
  const [, scheme, host = "", path = ""] = /^(https?):\/\/([^:/]+)[^/]*(.*)/.exec(url) ?? [];
  return { origin: `${scheme}://${host}`, host, path: path.replace(/\/$/, "") };
}

function pathsOf(labels: Texts, route: string): string[] {
  return items(labels[`io.drover.lb.${route}.path`]).map((each) => each.replace(/\/$/, ""));
}

function namesOf(labels: Changes, route: string): string[] {
  return items(labels[`io.drover.lb.${route}.host`]?.toLowerCase());
}

/** Replaces the variables that a file's labels have in `values` with what the deployed service has for them. */
export function withDeployedValues<Values extends Changes>(
  values: Values,
  labels: Texts,
  deployed: Texts,
): Values {
  const resolved = Object.entries(values).map(([key, value]) => {
    const [written, known] = [labels[key], deployed[key]];
    if (!value || !written?.includes("$") || known === undefined) return [key, value];
    const [from, to] = [items(written), items(known)];
    const replaceItem = (item: string) =>
      (from.length === to.length ? to[from.indexOf(item)] : undefined) ?? item;
    return [
      key,
      items(value.replace(written, () => known))
        .map(replaceItem)
        .join(","),
    ];
  });
  return Object.fromEntries(resolved) as Values;
}

/** Returns the URLs that a workload's labels ask for. The load balancer lists none while a service has no tasks. */
export function declaredUrls(labels: Texts): string[] {
  return hostRoutes(labels).flatMap((route) => {
    const paths = pathsOf(labels, route);
    return originsOf(
      labels[`io.drover.lb.${route}.host`],
      labels[`io.drover.lb.${route}.tls`],
      false,
    ).flatMap((origin) => (paths.length > 0 ? paths : [""]).map((path) => origin + path));
  });
}

/**
 * Returns the paths that `route` leaves to such routes, under its present names and those in `changes`. `urls` has
 * those of all routes in the cluster.
 */
export function otherPaths(labels: Texts, route: string, urls: string[], changes: Changes = {}): string[] {
  const hosts = [...namesOf(labels, route), ...namesOf(changes, route)];
  const isOwn = (host: string, path: string) =>
    hostRoutes(labels).some(
      (each) => namesOf(labels, each).includes(host) && pathsOf(labels, each).includes(path),
    );
  const roots = pathsOf(labels, route);
  const isBelow = (path: string) =>
    path !== "" && (roots.length === 0 || roots.some((each) => path.startsWith(each)));
  const found = urls
    .map(split)
    .filter(({ host, path }) => hosts.includes(host) && isBelow(path) && !isOwn(host, path));
  return [...new Set(found.map(({ path }) => path))];
}

export function usesHttps(tls = ""): boolean {
  return !/^(|false|no|off|0)$/i.test(tls);
}

/** Returns the origins for which a route takes requests. With `redirects`, also those that it only redirects. */
function originsOf(
  hosts: string | null | undefined,
  tls: string | null | undefined,
  redirects: boolean,
): string[] {
  const schemes = !usesHttps(tls ?? "")
    ? ["http"]
    : redirects && tls === "redirect"
      ? ["http", "https"]
      : ["https"];
  return schemes.flatMap((scheme) => items(hosts?.toLowerCase()).map((name) => `${scheme}://${name}`));
}

/** Throws if the change would pass the requests for a path between `route` and a route of another workload. */
export function requirePathsServed(labels: Texts, route: string, changes: Changes, urls: string[]): void {
  const [host, tls] = [`io.drover.lb.${route}.host`, `io.drover.lb.${route}.tls`];
  const difference = (from: Changes, to: Changes, redirects: boolean) =>
    originsOf(from[host], from[tls], redirects).filter(
      (each) => !originsOf(to[host], to[tls], redirects).includes(each),
    );
  const served = urls.map(split);
  const otherwise = "or change the labels of both routes together; a stack has them under Files.";
  for (const origin of difference(changes, labels, false)) {
    // A new name stands for the whole site. A present one keeps the paths that it has.
    const name = split(origin).host;
    const related = namesOf(labels, route).includes(name)
      ? urls.filter((each) => split(each).host === name)
      : urls;
    const path = otherPaths(labels, route, related, { [host]: name }).find(
      (path) => !served.some((each) => each.origin === origin && each.path === path),
    );
    if (path)
      throw new Error(
        `Another route serves ${path} on this domain, but not ${origin}${path}. Add that to the other route first, ${otherwise}`,
      );
  }
  // A path without a guard can return to the rest of its site.
  const isGuarded = ["allow", "users"].some((part) => labels[`io.drover.lb.${route}.${part}`]);
  if (!changes[host] && !isGuarded) return;
  for (const path of pathsOf(labels, route)) {
    const lost = difference(labels, changes, true).find((origin) =>
      served.some((each) => each.origin === origin && each.path !== path && path.startsWith(each.path)),
    );
    if (lost)
      throw new Error(
        `Another route would get the requests for ${lost}${path}. Keep that here until the other route has changed, ${otherwise}`,
      );
  }
}

/** Throws if the first route of a workload, which has these labels, would take over a path of another route. */
export function requirePathsServedByNew(labels: Texts, urls: string[]): void {
  for (const route of hostRoutes(labels)) requirePathsServed({}, route, labels, urls);
}
