// The cached responses that several pages share. The first word of a key is the type of the events
// that outdate it (see live.ts).

import { QueryClient, useQuery, type UseQueryOptions, type UseQueryResult } from "@tanstack/react-query";
import { useMemo } from "react";
import { environmentOf } from "../model/access";
import { get, type Query } from "./client";
import { hasNodes, may } from "./identity";
import type {
  AlertList,
  BackupTarget,
  Balancer,
  ClusterSettings,
  ContainerStats,
  NodeStats,
  NotificationTarget,
  Policy,
  Pool,
  RouteStats,
  Stats,
  VolumeStatus,
  Zone,
} from "./drover";
import { environment } from "./session";
import type * as api from "./types";

export const queryClient = new QueryClient({
  defaultOptions: { queries: { retry: false, networkMode: "always", staleTime: 2000 } },
});

export interface ReadOptions<T> {
  query?: Query;
  /** Seconds between requests, for responses that change without an event. */
  every?: number;
  enabled?: boolean;
  select?: (data: T) => T;
}

export function useRead<T>(topic: string, route: string, options: ReadOptions<T> = {}): UseQueryResult<T> {
  const { query, every, enabled, select } = options;
  return useQuery({
    queryKey: [topic, route, query],
    queryFn: () => get<T>(route, { query }),
    refetchInterval: every && every * 1000,
    enabled,
    select,
  });
}

export function useInfo(): UseQueryResult<api.Info> {
  return useRead("node", "/info", { every: 30, enabled: hasNodes() });
}

/** Undefined until the answer is known. */
export function useIsClustered(): boolean | undefined {
  const info = useInfo().data;
  return info && info.Swarm.LocalNodeState === "active";
}

/** Reads a route that exists only in a cluster. */
export function useClusterRead<T>(
  topic: string,
  route: string,
  options: ReadOptions<T> = {},
): UseQueryResult<T> {
  const isClustered = useIsClustered() === true;
  return useRead(topic, route, { ...options, enabled: isClustered && options.enabled !== false });
}

/** Events keep this list current, one container at a time. */
export const containersKey = ["containers"];

function containersQuery(withSystem: boolean): UseQueryOptions<api.Container[]> {
  return {
    queryKey: withSystem ? ["container", "system"] : containersKey,
    queryFn: () =>
      get<api.Container[]>("/containers/json", {
        query: { all: 1 },
        headers: withSystem ? { "Drover-System": "true" } : {},
      }),
    staleTime: Infinity,
    structuralSharing: false,
  };
}

export function useContainers(withSystem = false): UseQueryResult<api.Container[]> {
  return useQuery(containersQuery(withSystem));
}

/** Most pages need the list, so it is requested before the first render. */
export function prefetchContainers(): Promise<void> {
  return queryClient.prefetchQuery(containersQuery(false));
}

function ofThisEnvironment(nodes: api.ClusterNode[]): api.ClusterNode[] {
  const isOfAll = may("admin") && environment.get() !== "";
  return isOfAll ? nodes.filter((node) => environmentOf(node) === environment.get()) : nodes;
}

export function useNodes(): UseQueryResult<api.ClusterNode[]> {
  return useClusterRead("node", "/nodes", { every: 10, select: ofThisEnvironment });
}

/** Returns the nodes of all environments, which make up the quorum. Only admins can list them. */
export function useClusterNodes(): api.ClusterNode[] | undefined {
  const enabled = (useIsClustered() === true || !hasNodes()) && may("admin");
  const nodes = useRead<api.ClusterNode[]>("node", "/nodes", { every: 10, enabled }).data;
  return may("admin") ? nodes : undefined;
}

export function useServices(): UseQueryResult<api.Service[]> {
  return useClusterRead("service", "/services", { query: { status: true }, every: 10 });
}

export function useTasks(service: string): UseQueryResult<api.Task[]> {
  return useRead("service", "/tasks", { query: { filters: { service: [service] } }, every: 2 });
}

export function useNetworks(): UseQueryResult<api.Network[]> {
  return useRead("network", "/networks");
}

export function useVolumes(): UseQueryResult<{ Volumes: api.Volume[] | null; Warnings?: string[] | null }> {
  return useRead("volume", "/volumes");
}

export function useVolumeStatuses(): UseQueryResult<VolumeStatus[]> {
  return useClusterRead("volume", "/drover/volumes", { every: 10 });
}

/** The volume statuses, and the writable data of running containers that has no policy. */
export function useDataInventory(): UseQueryResult<VolumeStatus[]> {
  return useClusterRead("volume", "/drover/volumes", { every: 10, query: { all: 1 } });
}

export function useRemovedVolumes(): UseQueryResult<VolumeStatus[]> {
  return useClusterRead("volume", "/drover/volumes", { every: 10, query: { removed: 1 } });
}

export function useRoutes(): UseQueryResult<Balancer> {
  return useClusterRead("service", "/drover/balance", { every: 10 });
}

export function usePolicy(project: string): UseQueryResult<Policy> {
  return useClusterRead("service", `/drover/policy?since=24h&project=${encodeURIComponent(project)}`, {
    every: 10,
  });
}

export function useAlerts(): UseQueryResult<AlertList> {
  return useClusterRead("alert", "/drover/alerts", { every: 10 });
}

/** Undefined for a user who cannot list them. */
export function useBackupTargets(): BackupTarget[] | undefined {
  return useClusterRead<BackupTarget[]>("settings", "/drover/backup/targets", { enabled: may("admin") }).data;
}

export function useNotificationTargets(): NotificationTarget[] | undefined {
  const options = { every: 15, enabled: may("admin") };
  return useClusterRead<NotificationTarget[]>("settings", "/drover/notifications", options).data;
}

export function useClusterSettings(): UseQueryResult<ClusterSettings> {
  return useClusterRead("settings", "/drover/settings", { every: 15, enabled: may("admin") });
}

export function usePools(every = 10): UseQueryResult<Pool[]> {
  return useClusterRead("pool", "/drover/pools", { every });
}

export function useZones(every = 10): UseQueryResult<Zone[]> {
  return useClusterRead("zone", "/drover/zones", { every });
}

export interface Usage {
  nodes: Map<string, NodeStats>;
  containers: Map<string, ContainerStats>;
  routes: Map<string, RouteStats>;
}

/** Returns the latest samples by ID, and those of routes by name. */
export function useUsage(): Usage {
  const stats = useRead<Stats>("stats", "/drover/stats", { every: 10 }).data;
  return useMemo(
    () => ({
      nodes: new Map(stats?.Nodes.map((each) => [each.ID, each])),
      containers: new Map(stats?.Containers.map((each) => [each.ID, each])),
      routes: new Map(stats?.Routes.map((each) => [each.Name, each])),
    }),
    [stats],
  );
}
