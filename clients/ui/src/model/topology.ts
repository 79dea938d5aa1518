// The graph of a stack. Its edges are configuration, not observed traffic.

import type { Route } from "../api/drover";
import { count } from "./format";
import type { Member } from "./stacks";
import { routeId, routeState, type State } from "./states";

export interface Vertex {
  id: string;
  kind: "route" | "port" | "service" | "network" | "volume";
  name: string;
  detail: string;
  state?: State;
  link?: string;
}

export interface Edge {
  from: string;
  to: string;
  /** The route whose request rate labels the edge. */
  route?: string;
}

export interface Topology {
  vertices: Vertex[];
  edges: Edge[];
}

export function topologyOf(members: Member[], routes: Route[]): Topology {
  const vertices = new Map<string, Vertex>();
  const edges = new Map<string, Edge>();
  const add = (vertex: Omit<Vertex, "id">) => {
    const id = `${vertex.kind}/${vertex.name}`;
    vertices.set(id, { id, ...vertex });
    return id;
  };
  const connect = (from: string, to: string, route?: string) =>
    edges.set(`${from} ${to}`, { from, to, route });
  const link = (page: string, id = "") => `/${page}/${encodeURIComponent(id)}`;

  for (const { name, state, service, containers } of members) {
    const running = containers.filter((each) => each.State === "running");
    const id = add({
      kind: "service",
      name,
      state,
      detail: state.tone === "ok" ? count(running.length, "container") : state.text,
      link: service ? link("services", name) : link("containers", containers[0]?.Id),
    });
    for (const route of routes) {
      if (!route.Servers.some((server) => containers.some((each) => each.Id === server.Id))) continue;
      const detail = route.Rule.replaceAll(/ ?\b(host|path)=/g, "");
      connect(
        add({
          kind: "route",
          name: route.Name,
          detail,
          state: routeState(route),
          link: link("routes", routeId(route)),
        }),
        id,
        route.Name,
      );
    }
    const ports = service
      ? (service.Endpoint?.Ports ?? []).map((port) => [port.PublishedPort, port.Protocol] as const)
      : containers.flatMap((each) => each.Ports ?? []).map((port) => [port.PublicPort, port.Type] as const);
    for (const [port, protocol] of ports) {
      if (port) connect(add({ kind: "port", name: `${port}/${protocol}`, detail: "Published port" }), id);
    }
    for (const container of containers) {
      for (const [network, { NetworkID }] of Object.entries(container.NetworkSettings?.Networks ?? {}))
        connect(
          id,
          add({ kind: "network", name: network, detail: "Network", link: link("networks", NetworkID) }),
        );
      for (const { Name } of container.Mounts ?? []) {
        if (Name)
          connect(id, add({ kind: "volume", name: Name, detail: "Volume", link: link("volumes", Name) }));
      }
    }
  }
  const byKey = <T>(map: Map<string, T>) =>
    [...map].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, value]) => value);
  return { vertices: byKey(vertices), edges: byKey(edges) };
}
