import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { get, path, post, remove } from "../api/client";
import { updateSpec } from "../api/operations";
import { useClusterNodes, useContainers, useRead, useServices, useVolumeStatuses } from "../api/queries";
import { environment } from "../api/session";
import type { FailoverPlan, IssuedJoinToken } from "../api/drover";
import type { Availability, ClusterNode } from "../api/types";
import { Loaded } from "../components/states";
import { Command } from "../components/values";
import { Steps, type Step } from "../components/Why";
import { environmentLabel } from "../model/access";
import { docker, option, quoted } from "../model/commands";
import { count, shortName } from "../model/format";
import { labelChanges, labelLines, lines, parseLabels } from "../model/input";
import { drainOutcome, failureOutcome } from "../model/outcomes";
import { displayName, isUp, spareNodes } from "../model/states";
import { action, type Action } from "./action";

function quorumStep(node: ClusterNode, nodes: ClusterNode[]): Step {
  const left = nodes.filter((each) => isUp(each) && each.ID !== node.ID).length;
  const share = `${left} of ${count(nodes.length, "node")} would remain`;
  return spareNodes(nodes) - Number(isUp(node)) >= 0
    ? { tone: "ok", name: "Quorum", text: `It holds: ${share}.` }
    : {
        tone: "bad",
        name: "Quorum",
        text: `It is lost: ${share}.`,
        remedy: "Containers on other nodes keep running, but nothing fails over and services cannot change.",
      };
}

function FailurePreview({ node }: { node: ClusterNode }): ReactElement {
  const plan = useQuery({
    queryKey: ["node", "failover", node.ID],
    queryFn: () => post<FailoverPlan>("/drover/heal", { query: { "dry-run": 1, node: node.ID } }),
  });
  const nodes = useClusterNodes();
  const quorum = nodes ? [quorumStep(node, nodes)] : [];
  const containers = new Map(useContainers().data?.map((each) => [each.Id, each]));
  const volumes = useVolumeStatuses().data ?? [];
  return (
    <Loaded query={plan}>
      {({ Containers }) => (
        <Steps
          steps={[
            ...quorum,
            ...Containers.flatMap((planned) => {
              const container = containers.get(planned.Id);
              if (container?.State !== "running") return [];
              const outcome =
                quorum[0]?.tone !== "bad"
                  ? failureOutcome(container, planned, volumes)
                  : ({ tone: "bad", text: "Stays down without a quorum" } as const);
              return { name: shortName(planned.Name), ...outcome };
            }),
          ]}
        />
      )}
    </Loaded>
  );
}

export function whatIfNodeFails(node: ClusterNode): Action {
  const name = node.Description.Hostname;
  return action({
    label: "What if it fails?",
    permission: "manage",
    title: `What if ${name} fails?`,
    preview: () => <FailurePreview node={node} />,
    command: () => docker("drover what-if", name),
  });
}

function DrainPreview({ node }: { node: ClusterNode }): ReactElement {
  const services = useServices().data ?? [];
  const volumes = useVolumeStatuses().data ?? [];
  return (
    <Loaded query={useContainers()}>
      {(containers) => (
        <Steps
          steps={containers
            .filter((each) => each.Node?.ID === node.ID && each.State === "running")
            .map((each) => ({ name: displayName(each), ...drainOutcome(each, services, volumes) }))}
        />
      )}
    </Loaded>
  );
}

const availabilities: Record<Availability, [string, string]> = {
  active: ["Activate", "The node accepts new containers again. Nothing moves back by itself."],
  pause: ["Pause", "The node accepts no new containers. Those that it has keep running."],
  drain: ["Drain", "The node accepts no new containers. A container that moves needs another eligible node."],
};

export function setAvailability(node: ClusterNode, availability: Availability): Action | undefined {
  if (node.Spec.Availability === availability) return undefined;
  const [label, description] = availabilities[availability];
  const name = node.Description.Hostname;
  return action({
    label,
    permission: "manage",
    title: `${label} ${name}`,
    description,
    preview: () => availability === "drain" && <DrainPreview node={node} />,
    command: () => docker("node update --availability", availability, name),
    run: () =>
      updateSpec<ClusterNode["Spec"]>(path`/nodes/${node.ID}`, (spec) => (spec.Availability = availability)),
  });
}

export function editNodeLabels(node: ClusterNode): Action {
  const name = node.Description.Hostname;
  const changes = (text: string) => labelChanges(node.Spec.Labels, parseLabels(text));
  return action({
    label: "Edit labels",
    permission: "manage",
    title: `Edit the labels of ${name}`,
    fields: {
      labels: {
        label: "Labels",
        kind: "lines",
        initial: labelLines(node.Spec.Labels).join("\n"),
        placeholder: "zone=eu-1",
      },
    },
    command: ({ labels }) =>
      docker(
        "node update",
        option("--label-add", labelLines(changes(labels).added)),
        option("--label-rm", changes(labels).removed),
        name,
      ),
    run: ({ labels }) =>
      updateSpec<ClusterNode["Spec"]>(path`/nodes/${node.ID}`, (spec) => {
        const { added, removed } = changes(labels);
        spec.Labels = {
          ...Object.fromEntries(Object.entries(spec.Labels).filter(([key]) => !removed.includes(key))),
          ...added,
        };
      }),
  });
}

export function removeNode(node: ClusterNode): Action {
  const name = node.Description.Hostname;
  if (isUp(node))
    return action({
      label: "Remove",
      permission: "admin",
      title: `Remove ${name}`,
      description: "This node is up. Run this command, which drains it and makes it leave the cluster.",
      isDangerous: true,
      command: () => docker("drover node remove", name),
    });
  return action({
    label: "Remove",
    permission: "admin",
    title: `Remove ${name}`,
    description:
      "The node can no longer rejoin with its certificate. Its bind mounts, and its volumes without snapshots or backups, are lost to the cluster.",
    fields: {
      force: {
        label: "Remove it even if it may have the only copy of a protected volume",
        kind: "check",
        about: "only copy",
        hint: "Choose this only if the server is off for good. Replicas and backups elsewhere stay.",
      },
    },
    confirmation: name,
    isDangerous: true,
    // A server that has joined again has the same name.
    command: ({ force }) => docker("node rm", force && "--force", node.ID),
    async run({ force }) {
      const route = path`/nodes/${node.ID}`;
      // With force, the daemon would also remove a node that has returned.
      if (isUp(await get<ClusterNode>(route))) throw new Error(`${name} is up again, so it was not removed.`);
      return remove(route, { force: force ? 1 : undefined });
    },
  });
}

function JoinProgress({ token, known }: { token: IssuedJoinToken; known: string[] }): ReactElement {
  const nodes = useRead<ClusterNode[]>("node", "/nodes", { every: 2 }).data ?? [];
  const joined = nodes.filter(({ ID }) => !known.includes(ID));
  const steps = joined.map((node): Step => ({
    tone: isUp(node) ? "ok" : "warn",
    name: node.Description.Hostname,
    text: isUp(node)
      ? `Has joined from ${node.Status.Addr}`
      : "Has joined, but does not respond. Check its firewall.",
  }));
  const isExpired = token.Expires < Date.now() / 1000;
  const waiting: Step = isExpired
    ? { tone: "bad", name: "Expired", text: "No server has joined. Close this dialog and start again." }
    : { tone: "off", name: "Waiting", text: "The server appears here when it has joined." };
  return (
    <div role="status">
      <Steps steps={steps.length > 0 ? steps : [waiting]} />
    </div>
  );
}

function JoinLines({ token, nodes }: { token: IssuedJoinToken; nodes: ClusterNode[] }): ReactElement {
  const { Token, Addresses, Installer } = token;
  const version = nodes[0]?.Drover?.DroverVersion;
  const script = Installer ? quoted(Installer) : `"$RELEASES/v${version}/install.sh"`;
  const joins = Addresses.slice(0, 3)
    .map((address) => `--join ${quoted(address)}`)
    .join(" ");
  return (
    <>
      <p>
        Paste this line on the new server. It installs Docker and drover, and joins the cluster. Its token
        admits one server, and is shown only once.
        {!Installer && " This build has no download location, so set RELEASES to yours first."}
      </p>
      <Command
        text={`curl -fsSLo drover-install.sh ${script} && echo ${Token} | sudo sh drover-install.sh ${joins} --token-file /dev/stdin`}
      />
      <details>
        <summary>If the server runs drover already</summary>
        <Command text={docker("swarm join --token", Token, Addresses[0])} label="join command" />
      </details>
      <JoinProgress token={token} known={nodes.map(({ ID }) => ID)} />
    </>
  );
}

export function addNode(): Action {
  const isDefault = ["", "default"].includes(environment.get());
  return action({
    label: "Add node",
    permission: "admin",
    submitLabel: "Show the line",
    title: "Add a node",
    description:
      "You get one line to paste on the new server. The servers must reach each other on the cluster's ports, which the installer checks.",
    needsQuorum: true,
    fields: {
      life: { label: "Token lifetime", about: "ValidFor", initial: "1h", isRequired: true, isAdvanced: true },
      labels: {
        label: "Node labels",
        kind: "lines",
        placeholder: "zone=eu-1",
        initial: isDefault ? "" : `${environmentLabel}=${environment.get()}`,
        isAdvanced: isDefault,
      },
    },
    command: ({ life, labels }) =>
      docker("drover node join-command", option("--valid-for", life), option("--label", lines(labels))),
    async run({ life, labels }) {
      const nodes = await get<ClusterNode[]>("/nodes");
      const token = await post<IssuedJoinToken>("/drover/join-tokens", {
        body: { ValidFor: life, Labels: parseLabels(labels) },
      });
      return <JoinLines token={token} nodes={nodes} />;
    },
  });
}

const listenAddress = "0.0.0.0:2377";

export const createCluster = action({
  label: "Create cluster",
  permission: "admin",
  title: "Create a cluster",
  description: "This host becomes the first node. Its containers keep running.",
  fields: {
    address: {
      label: "Advertised address",
      placeholder: "Detected",
      hint: "The IP address or interface on which other nodes reach this host.",
    },
  },
  command: ({ address }) => docker("swarm init", option("--advertise-addr", address)),
  run: ({ address }) =>
    post("/swarm/init", { body: { ListenAddr: listenAddress, AdvertiseAddr: address } }).then(
      () => undefined,
    ),
});

export const joinCluster = action({
  label: "Join cluster",
  permission: "admin",
  title: "Join a cluster",
  fields: {
    address: { label: "Address of any node", isRequired: true },
    token: { label: "Join token", kind: "password", isRequired: true },
  },
  command: ({ address }) => docker("swarm join --token TOKEN", address),
  run: ({ address, token }) =>
    post("/swarm/join", {
      body: { ListenAddr: listenAddress, RemoteAddrs: [address], JoinToken: token.trim() },
    }),
});
