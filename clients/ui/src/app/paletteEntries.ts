import { useMemo } from "react";
import { currentAction, type Action } from "../actions/action";
import { changeContainers, newContainer, startShell } from "../actions/containers";
import { pull } from "../actions/images";
import { newNetwork, traceUrl } from "../actions/networks";
import { setAvailability, whatIfNodeFails } from "../actions/nodes";
import { changeImage, newService, restartService, rollBackService, scaleService } from "../actions/services";
import { newVolume, takeSnapshot } from "../actions/volumes";
import type { Permission } from "../api/types";
import { identity } from "../api/identity";
import { useContainers, useIsClustered, useNetworks, useNodes, useRoutes, useServices } from "../api/queries";
import { displayName, isEndedTask } from "../model/states";
import { useStacks } from "../pages/stacks/useStacks";
import { useVolumeRows } from "../pages/volumes/Volumes";
import { goTo, linkTo } from "./location";
import { isOffered, pages } from "./pages";

interface Choice {
  /** Undefined if there is nothing to do. */
  permission: () => Permission | undefined;
  /** `number` ends the search, as in "scale api 5". */
  choose: (number?: number) => void;
}

export interface Entry extends Choice {
  text: string;
  kind: string;
  /** Verbs are offered only once the search starts like one, or else they would bury the objects. */
  verb?: string;
}

/** Describing every action of 5,000 containers takes too long, so one is described only when it is offered. */
function opener(describe: (number?: number) => Action | undefined): Choice {
  return {
    permission: () => describe()?.permission,
    choose: (number) => currentAction.set(describe(number)),
  };
}

function link(target: string, permission: Permission): Choice {
  return { permission: () => permission, choose: () => goTo(target) };
}

function entriesOf(
  kind: string,
  name: string,
  id: string,
  verbs: Record<string, Choice | false | undefined> = {},
): Entry[] {
  const page = `${kind.toLowerCase()}s`;
  const hasLogs = ["Container", "Service", "Stack", "Node"].includes(kind);
  const all = { ...verbs, Logs: hasLogs && link(linkTo(page, id, "logs"), "operate") };
  return [
    { text: name, kind, ...link(linkTo(page, id), "view") },
    ...Object.entries(all).flatMap(([verb, choice]) =>
      choice ? { text: `${verb} ${name}`, kind, verb, ...choice } : [],
    ),
  ];
}

const tasks: [text: string, page: string, permission: Permission][] = [
  ["New stack: deploy a Compose file", "/stacks?new=Editor", "deploy"],
  ["Add a domain: open a stack, then Configure", "/stacks", "deploy"],
  ["Set up backups: open a stack, then Configure", "/stacks", "deploy"],
  ["Edit environment variables: open a stack, then Configure", "/stacks", "deploy"],
  ["Schedule a cron job: open a stack, then Configure", "/stacks", "deploy"],
  ["Convert a Compose project: open it, then Configure", "/stacks", "deploy"],
  ["Add a private registry", "/registries", "admin"],
  ["Restore a backup or a snapshot", "/volumes", "deploy"],
  ["Add a backup target", "/settings", "admin"],
  ["Set up Let's Encrypt for HTTPS certificates (TLS, SSL)", "/settings", "admin"],
  ["Add notifications by email, Slack, Discord, Telegram or ntfy", "/settings", "admin"],
  ["Add a server as a node", "/nodes", "admin"],
];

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
        .filter((page) => isOffered(page, isClustered === true))
        .map((page) => ({ text: page.title, kind: "Page", ...link(`/${page.path}`, page.permission) })),
      ...[newContainer, pull, newVolume, newNetwork, ...(isClustered ? [newService, traceUrl] : [])].map(
        (action) => ({ text: action.label, kind: "Action", ...opener(() => action) }),
      ),
      ...(isClustered ? tasks : []).map(([text, page, permission]) => ({
        text,
        kind: "Task",
        ...link(page, permission),
      })),
      {
        text: "Invite a colleague",
        kind: "Task",
        ...(identity.get()?.AccessControl ? link("/members", "manage") : link("/settings", "admin")),
      },
      ...(services ?? []).flatMap((each) =>
        entriesOf("Service", each.Spec.Name, each.Spec.Name, {
          Scale: each.Spec.Mode.Replicated && opener((number) => scaleService(each, number)),
          Update: opener(() => changeImage(each)),
          Restart: opener(() => restartService(each)),
          Rollback: each.PreviousSpec && opener(() => rollBackService(each)),
        }),
      ),
      ...stacks.flatMap((each) => entriesOf("Stack", each.name, each.name)),
      ...(nodes ?? []).flatMap((each) =>
        entriesOf("Node", each.Description.Hostname, each.ID, {
          Drain: each.Spec.Availability !== "drain" && opener(() => setAvailability(each, "drain")),
          "What if": opener(() => whatIfNodeFails(each)),
        }),
      ),
      ...(containers ?? [])
        .filter((each) => !isEndedTask(each))
        .flatMap((each) => {
          const isRunning = each.State === "running";
          return entriesOf("Container", displayName(each), each.Id, {
            Shell: isRunning && { permission: () => "deploy", choose: () => startShell(each) },
            Restart: isRunning && opener(() => changeContainers("restart", [each])),
            [isRunning ? "Stop" : "Start"]: opener(() =>
              changeContainers(isRunning ? "stop" : "start", [each]),
            ),
          });
        }),
      ...volumes.flatMap((each) =>
        entriesOf("Volume", each.id, each.id, {
          Snapshot: isClustered && opener(() => takeSnapshot(each.name, each.status)),
        }),
      ),
      ...(networks ?? []).flatMap((each) => entriesOf("Network", each.Name, each.Id)),
      ...(routes?.Routes ?? []).flatMap((each) => entriesOf("Route", each.Name, each.Name)),
      ...(routes?.Routes ?? []).flatMap((each) =>
        each.URLs.flatMap((url) => entriesOf("Route", url, each.Name)),
      ),
    ],
    [isClustered, containers, services, nodes, stacks, volumes, networks, routes],
  );
}
