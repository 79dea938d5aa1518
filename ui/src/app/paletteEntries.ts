import { useMemo } from "react";
import { currentAction, type Action } from "../actions/action";
import { changeContainers, newContainer, startShell } from "../actions/containers";
import { pull } from "../actions/images";
import { newNetwork, traceUrl } from "../actions/networks";
import { setAvailability, whatIfNodeFails } from "../actions/nodes";
import { changeImage, newService, restartService, rollBackService, scaleService } from "../actions/services";
import { newVolume, takeSnapshot } from "../actions/volumes";
import { useContainers, useIsClustered, useNetworks, useNodes, useRoutes, useServices } from "../api/queries";
import { displayName, isEndedTask } from "../model/states";
import { useStacks } from "../pages/stacks/useStacks";
import { useVolumeRows } from "../pages/volumes/Volumes";
import { goTo, linkTo } from "./location";
import { pages } from "./pages";

export interface Entry {
  text: string;
  kind: string;
  /** Verbs are offered only once the search starts like one, or else they would bury the objects. */
  verb?: string;
  /** `number` ends the search, as in "scale api 5". */
  choose: (number?: number) => void;
}

const open = (action: Action | undefined) => currentAction.set(action);

function entriesOf(
  kind: string,
  name: string,
  id: string,
  verbs: Record<string, Entry["choose"] | false | undefined> = {},
): Entry[] {
  const page = `${kind.toLowerCase()}s`;
  const hasLogs = ["Container", "Service", "Stack", "Node"].includes(kind);
  const all = { ...verbs, Logs: hasLogs && (() => goTo(linkTo(page, id, "logs"))) };
  return [
    { text: name, kind, choose: () => goTo(linkTo(page, id)) },
    ...Object.entries(all).flatMap(([verb, choose]) =>
      choose ? { text: `${verb} ${name}`, kind, verb, choose } : [],
    ),
  ];
}

export function usePaletteEntries(): Entry[] {
  const isClustered = useIsClustered();
  const [containers, services, nodes] = [useContainers().data, useServices().data, useNodes().data];
  const [stacks, volumes, networks, routes] = [
    useStacks(),
    useVolumeRows(),
    useNetworks().data,
    useRoutes().data,
  ];
  return useMemo(
    () => [
      ...pages
        .filter((page) => isClustered || !page.needsCluster)
        .map((page) => ({ text: page.title, kind: "Page", choose: () => goTo(`/${page.path}`) })),
      ...[newContainer, pull, newVolume, newNetwork, ...(isClustered ? [newService, traceUrl] : [])].map(
        (action) => ({ text: action.label, kind: "Action", choose: () => open(action) }),
      ),
      ...(services ?? []).flatMap((each) =>
        entriesOf("Service", each.Spec.Name, each.Spec.Name, {
          Scale: each.Spec.Mode.Replicated && ((number) => open(scaleService(each, number))),
          Update: () => open(changeImage(each)),
          Restart: () => open(restartService(each)),
          Rollback: each.PreviousSpec && (() => open(rollBackService(each))),
        }),
      ),
      ...stacks.flatMap((each) => entriesOf("Stack", each.name, each.name)),
      ...(nodes ?? []).flatMap((each) =>
        entriesOf("Node", each.Description.Hostname, each.ID, {
          Drain: each.Spec.Availability !== "drain" && (() => open(setAvailability(each, "drain"))),
          "What if": () => open(whatIfNodeFails(each)),
        }),
      ),
      ...(containers ?? [])
        .filter((each) => !isEndedTask(each))
        .flatMap((each) => {
          const isRunning = each.State === "running";
          return entriesOf("Container", displayName(each), each.Id, {
            Shell: isRunning && (() => startShell(each)),
            Restart: isRunning && (() => open(changeContainers("restart", [each]))),
            [isRunning ? "Stop" : "Start"]: () =>
              open(changeContainers(isRunning ? "stop" : "start", [each])),
          });
        }),
      ...volumes.flatMap((each) =>
        entriesOf("Volume", each.id, each.id, {
          Snapshot: isClustered && (() => open(takeSnapshot(each.name, each.status))),
        }),
      ),
      ...(networks ?? []).flatMap((each) => entriesOf("Network", each.Name, each.Id)),
      ...(routes?.Routes ?? []).flatMap((each) => entriesOf("Route", each.Name, each.Name)),
    ],
    [isClustered, containers, services, nodes, stacks, volumes, networks, routes],
  );
}
