// The URLs of the cluster's routes, for the forms that must not take over another route's path.

import { declaredUrls, requirePathsServedByNew } from "../model/domainPaths";
import { serviceLabel } from "../model/states";
import { get } from "./client";
import type { Balancer } from "./drover";
import { useContainers, useRoutes, useServices } from "./queries";
import type { Container, Info, Service, Texts } from "./types";

/** It includes the routes of stopped workloads, but not a removed route that only an ended task still has. */
function clusterUrls(services: Service[] = [], containers: Container[] = [], balancer?: Balancer): string[] {
  const routes = balancer?.Routes.filter((each) => each.Wanted) ?? [];
  const stopped = containers.filter((each) => each.State !== "running" && !each.Labels[serviceLabel]);
  const labels = [
    ...services.map(({ Spec }) => ({ ...Spec.Labels, ...Spec.TaskTemplate.ContainerSpec.Labels })),
    ...stopped.map((each) => each.Labels),
  ];
  return [...routes.flatMap((each) => each.URLs), ...labels.flatMap(declaredUrls)];
}

export function useClusterUrls(): string[] {
  return clusterUrls(useServices().data, useContainers().data, useRoutes().data);
}

/** Throws if a new workload with these labels would take over a path of another route. */
export async function requireFreePaths(labels: Texts): Promise<void> {
  // A host outside a cluster serves no routes.
  if ((await get<Info>("/info")).Swarm.LocalNodeState !== "active") return;
  const services = await get<Service[]>("/services");
  const containers = await get<Container[]>("/containers/json", { query: { all: 1 } });
  requirePathsServedByNew(labels, clusterUrls(services, containers, await get<Balancer>("/drover/balance")));
}
