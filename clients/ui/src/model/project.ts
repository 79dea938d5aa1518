// Reads the state of a Compose project from its files and its containers.

import type { StackFiles } from "../api/drover";
import type { Container, Texts } from "../api/types";
import { readValue } from "./composeValues";
import { dependenciesOf, isOneOff } from "./projectOrder";
import { groupBy } from "./stacks";
import { filesOfService, keysOf } from "./stackSettings";

export type Source = Pick<StackFiles, "ComposeFiles" | "Files">;

function isAwaited(service: string, all: Container[]): boolean {
  return all
    .flatMap(dependenciesOf)
    .some((each) => each.service === service && each.condition === "service_completed_successfully");
}

export function isStopped(containers: Container[]): boolean {
  return containers.every(({ State }) => ["exited", "created"].includes(State));
}

/** Returns the value that the last file gives this key of the service. */
export function lastValue(source: Source, service: string, ...inner: string[]): unknown {
  return filesOfService(source, service)
    .map((name) => readValue(source.Files[name] ?? "", ["services", service, ...inner]))
    .findLast((value) => value !== undefined);
}

export function countKey(source: Source, service: string): string[] {
  return lastValue(source, service, "scale") === undefined ? ["deploy", "replicas"] : ["scale"];
}

/** The containers of `docker compose run` are not among a service's. */
export function containersByService(containers: Container[]): Map<string, Container[]> {
  return groupBy(containers, (each) =>
    isOneOff(each) ? undefined : each.Labels["com.docker.compose.service"],
  );
}

/** Returns the names of the files that the project was started from, in their order. */
export function projectFiles(containers: Container[]): string[] {
  // Compose does not recreate the containers that a further file leaves as they are.
  const paths = containers
    .map(({ Labels }) => Labels["com.docker.compose.project.config_files"]?.split(",") ?? [])
    .sort((a, b) => b.length - a.length)[0];
  const names = (paths ?? []).map((path) => path.replace(/.*[/\\]/, "")).filter((name) => name !== "-");
  return names.length > 0 ? [...new Set(names)] : ["compose.yaml"];
}

/** Returns a profile for each service that has containers and needs one. */
export function activeProfiles(source: Source, containers: Container[]): string[] {
  const profiles = [...containersByService(containers).keys()].flatMap((service) =>
    filesOfService(sourceOf(source, service), service)
      .flatMap(
        (name) => (readValue(source.Files[name] ?? "", ["services", service, "profiles"]) ?? []) as string[],
      )
      .slice(0, 1),
  );
  return [...new Set(profiles)];
}

function includedBy(source: Source): Source {
  const isIncluded = (name: string) =>
    /\.ya?ml$/.test(name) && source.ComposeFiles.some((each) => source.Files[each]?.includes(name));
  return { ...source, ComposeFiles: Object.keys(source.Files).filter(isIncluded) };
}

/** Returns the files that define the service: the Compose files, or else those that they include. */
export function sourceOf(source: Source, service: string): Source {
  return filesOfService(source, service).length > 0 ? source : includedBy(source);
}

/** Returns the services that the stack would start, but that have no container. */
export function absentServices(source: Source, containers: Container[]): string[] {
  const profiles = activeProfiles(source, containers);
  const isStarted = (service: string) => {
    const own = sourceOf(source, service);
    const needed = lastValue(own, service, "profiles") as string[] | undefined;
    if (String(lastValue(own, service, ...countKey(own, service))) === "0") return false;
    return !needed?.length || needed.some((each) => profiles.includes(each));
  };
  return servicesWithoutContainers(source, containers).filter(isStarted);
}

export function servicesWithoutContainers(source: Source, containers: Container[]): string[] {
  const all = new Set([...keysOf(source, "services"), ...keysOf(includedBy(source), "services")]);
  return [...all].filter((each) => !containersByService(containers).has(each));
}

export function isAwaitedJob(service: string, all: Container[]): boolean {
  const own = containersByService(all).get(service);
  return !!own && isStopped(own) && isAwaited(service, all);
}

/** Returns the services whose mode the user has to choose: a stopped server looks like a job that has ended. */
export function idleServices(Files: Texts, containers: Container[]): string[] {
  const stopped = [...containersByService(containers)]
    .filter(([service, own]) => isStopped(own) && !isAwaitedJob(service, containers))
    .map(([service]) => service);
  return [...stopped, ...absentServices({ Files, ComposeFiles: projectFiles(containers) }, containers)];
}
