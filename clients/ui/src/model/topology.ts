// The graph of a stack. Its edges are configuration, and the connections that network policy has recorded.

import type { Policy, Route } from "../api/drover";
import { count } from "./format";
import type { Member } from "./stacks";
import { routeId, routeState, type State } from "./states";

export interface Vertex {
  id: string;
  kind: "route" | "port" | "service" | "network" | "volume" | "peer";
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
  /** The ports that network policy allows, and those at which it has denied a connection. */
  allowed?: string[];
  denied?: string[];
}

export interface Topology {
  vertices: Vertex[];
  edges: Edge[];
}

interface Connection {
  from: string;
  to: string;
  ports: string;
  verdict: "allowed" | "denied";
}

/** Both ends are peers as in the labels. A connection that only one of two rules allows is left out. */
export function connectionsOf({ Rules, Flows }: Policy): Connection[] {
  const admits = (subject: string, direction: string, peer: string) => {
    const rules = Rules.filter(
      (each) => each.Subject === subject && each.Direction === direction && each.Mode === "enforce",
    );
    const names = (each: (typeof rules)[number]) =>
      /(^|[\s,])all\b/.test(each.Value) || each.Peers.some(({ Name }) => Name === peer);
    return rules.length === 0 || rules.some(names);
  };
  const named = Rules.flatMap(({ Subject, Direction, Peers }) =>
    Peers.map(({ Name, Ports }): Connection => {
      const [from, to] = Direction === "to" ? [Subject, Name] : [Name, Subject];
      return { from, to, ports: Ports, verdict: "allowed" };
    }),
  ).filter(({ from, to }) => admits(from, "to", to) && admits(to, "from", from));
  const recorded = Flows.map((each): Connection => ({
    from: each.Source,
    to: each.Publisher || each.Destination,
    ports: each.Port,
    verdict: each.Verdict === "denied" ? "denied" : "allowed",
  }));
  return [...named, ...recorded].filter(({ from, to }) => from !== to);
}

export function edgeText({ allowed, denied }: Edge): string {
  const list = (ports: string[]) => ports.slice(0, 2).join(", ") + (ports.length > 2 ? ", …" : "");
  return [allowed && list(allowed), denied && `denied ${list(denied)}`].filter(Boolean).join("; ");
}

export function topologyOf(members: Member[], routes: Route[], project = "", policy?: Policy): Topology {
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
  const vertexOf = (peer: string) => {
    const name = peer.replace(/^\w+=/, "");
    const isOwn = peer.startsWith("service=") && name.endsWith(`.${project}`);
    const short = name.slice(0, -project.length - 1);
    const own = [`service/${short}`, `service/${project}_${short}`].find((id) => isOwn && vertices.has(id));
    return own ?? add({ kind: "peer", name, detail: "Outside the stack" });
  };
  // A port scan must not fill the page.
  for (const each of policy ? connectionsOf(policy).slice(0, 100) : []) {
    const [from, to] = [vertexOf(each.from), vertexOf(each.to)];
    const edge = edges.get(`${from} ${to}`) ?? { from, to };
    edge[each.verdict] = [...new Set([...(edge[each.verdict] ?? []), each.ports || "all ports"])];
    edges.set(`${from} ${to}`, edge);
  }
  const byKey = <T>(map: Map<string, T>) =>
    [...map].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, value]) => value);
  return { vertices: byKey(vertices), edges: byKey(edges) };
}
