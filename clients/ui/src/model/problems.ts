// What the overview lists as needing attention.

import type { Alert, NotificationTarget, Pool, Route, VolumeStatus, Zone } from "../api/drover";
import type { ClusterNode, Container, Service } from "../api/types";
import { sentence } from "./format";
import * as states from "./states";

export interface Problem {
  kind: string;
  name: string;
  state: states.State;
  link: string;
  /** The target for /drover/why, if it can add a reason. */
  target?: string;
  reason?: string;
}

export interface Inventory {
  nodes: ClusterNode[];
  services: Service[];
  containers: Container[];
  routes: Route[];
  volumes: VolumeStatus[];
  pools: Pool[];
  zones: Zone[];
  alerts: Alert[];
  /** Only admins can list them. */
  targets?: NotificationTarget[];
}

const rulesOfListedObjects = [
  "node-down",
  "service-degraded",
  "crash-loop",
  "deploy-failed",
  "container-unhealthy",
  "route-down",
];

export function problemsOf(inventory: Inventory): Problem[] {
  const { nodes, services, containers, routes, volumes, pools, zones, alerts, targets = [] } = inventory;
  const problem = (kind: string, name: string, state: states.State, id = name, target?: string) => ({
    kind,
    name,
    state,
    link: `/${kind.toLowerCase()}s/${encodeURIComponent(id)}`,
    target,
  });
  // Their alert fires only after some minutes.
  const failing = (kind: string, all: (Pool | Zone)[]) =>
    all
      .filter((each) => each.State === "failing")
      .map((each) => problem(kind, each.Name, { tone: "bad", text: sentence(each.Message) }));
  const providers = [...failing("Pool", pools), ...failing("Zone", zones)];
  const found: Problem[] = [
    ...providers,
    ...nodes.map((each) => problem("Node", each.Description.Hostname, states.nodeState(each), each.ID)),
    ...services.map((each) =>
      problem("Service", each.Spec.Name, states.serviceState(each), each.Spec.Name, each.ID),
    ),
    // A service reports its own tasks.
    ...containers
      .filter((each) => !(states.serviceLabel in each.Labels))
      .map((each) =>
        problem("Container", states.displayName(each), states.containerState(each), each.Id, each.Id),
      ),
    ...routes.map((each) => ({
      ...problem("Route", each.Name, states.routeState(each), states.routeId(each)),
      reason: each.Reason,
    })),
    ...volumes.map((each) => problem("Volume", each.Name, states.volumeState(each))),
    ...targets.map((each) => ({
      ...problem("Notifications", each.Name, states.targetState(each)),
      link: "/settings",
    })),
  ].filter((each) => states.isProblem(each.state));
  // One incident is one problem.
  const listed = new Set(found.map((each) => each.name));
  const isRepeated = ({ Rule, Object }: Alert) =>
    rulesOfListedObjects.includes(Rule)
      ? listed.has(Object)
      : providers.some(({ kind, name }) => Object === `${kind.toLowerCase()} ${name}`);
  for (const alert of alerts) {
    if (alert.State === "firing" && !alert.Silenced && !isRepeated(alert))
      found.push({
        kind: "Alert",
        name: alert.Rule,
        state: { tone: "bad", text: alert.Message },
        link: "/alerts",
      });
  }
  // A node that is down is the likely cause of the rest.
  const rankOf = ({ kind, state }: Problem) => (kind === "Node" ? -1 : states.tones.indexOf(state.tone));
  return found.sort((a, b) => rankOf(a) - rankOf(b));
}
