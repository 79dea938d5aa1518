import { path, post, remove, send } from "../api/client";
import { runJob, saveFile } from "../api/operations";
import type { Snapshot, VolumeStatus } from "../api/drover";
import { Lines } from "../components/values";
import { docker, option } from "../model/commands";
import { lines, parseLabels } from "../model/input";
import { isRemoved, keyOf, type VolumeRow } from "../model/volumes";
import { action, forEach, type Action, type Context } from "./action";

async function job(volume: string, verb: string, body: object, { progress }: Context) {
  const { Result } = await runJob(path`/drover/volumes/${volume}/${verb}`, body, progress);
  // The result of a snapshot is its ID, which the list shows.
  return verb !== "snapshots" && Result ? <Lines lines={[Result]} empty="" /> : undefined;
}

export const newVolume = action({
  label: "Create volume",
  permission: "deploy",
  title: "Create a volume",
  fields: {
    name: { label: "Name", isRequired: true },
    labels: { label: "Labels", kind: "lines", placeholder: "io.drover.snapshot.schedule=1h" },
  },
  command: ({ name, labels }) => docker("volume create", option("--label", lines(labels)), name),
  run: async ({ name, labels }) =>
    post("/volumes/create", { body: { Name: name, Labels: parseLabels(labels) } }).then(() => undefined),
});

function removeVolumes(ids: string[]): Pick<Action, "isDangerous" | "affected" | "command" | "run"> {
  return {
    isDangerous: true,
    affected: ids,
    command: () => docker("volume rm", ids),
    run: () =>
      forEach(ids, String, (id) => remove(`/volumes/${id.split("/").map(encodeURIComponent).join("/")}`)),
  };
}

export function removeVolume({ id, node, status, services = [] }: VolumeRow): Action {
  // The status may be that of another node's volume of this name.
  const isOwn = status?.State === "shared" || status?.Home === node;
  const loss =
    isOwn && (status?.LastSnapshot || status?.LastBackup)
      ? "The volume's data is deleted. Its snapshots are kept for a limited time, and its backups stay. To find them, select Removed in the list of volumes."
      : "The volume's data is deleted. No snapshot or backup of it is known.";
  return {
    label: "Remove",
    permission: "deploy",
    title: `Remove ${id}`,
    description: services[0]
      ? `${loss} These services would start with an empty one: ${services.join(", ")}.`
      : loss,
    confirmation: id,
    ...removeVolumes([id]),
  };
}

// Removes the listed volumes by name, so that one that becomes unused meanwhile is not included.
export function pruneVolumes(unused: string[]): Action {
  return {
    label: "Prune",
    permission: "manage",
    title: "Remove unused volumes",
    description:
      "No container or service uses these local volumes, and they have neither a lock nor a storage policy. Their data is deleted.",
    confirmation: "prune",
    ...removeVolumes(unused),
  };
}

export function takeSnapshot(volume: string, status: VolumeStatus | undefined): Action {
  const hasTarget = status?.Policy["io.drover.backup.target"] !== undefined;
  return action<string>({
    label: "Take snapshot",
    permission: "deploy",
    title: `Take a snapshot of ${volume}`,
    fields: {
      name: { label: "Name", hint: "Optional. A snapshot with a name never expires." },
      ...(hasTarget && {
        backup: { label: "Also copy it to the backup target", kind: "check", initial: "true" },
      }),
    },
    command: ({ name, backup }) =>
      docker("drover volume snapshot", option("--name", name), backup && "--backup", volume),
    run: ({ name, backup }, context) =>
      job(keyOf(volume, status), "snapshots", { Name: name, Backup: !!backup }, context),
  });
}

export function snapshotActions(
  volume: string,
  { ID, Nodes }: Snapshot,
  status: VolumeStatus,
): (Action | false)[] {
  const key = keyOf(volume, status);
  const isDump = status.Kind === "dump";
  const file = `${volume.replace(/.*\//, "")}${isDump ? "" : ".tar"}`;
  const group = status.Group;
  const reference = `${volume}@${ID}`;
  const argument = isRemoved(status) ? `${key}@${ID}` : reference;
  const together = group.length > 1 ? ` This applies to its whole group: ${group.join(", ")}.` : "";
  return [
    !isDump &&
      !isRemoved(status) &&
      action({
        label: "Restore",
        permission: "deploy",
        title: `Restore ${reference}`,
        description: `The volume's containers stop, its current data is saved as a snapshot, the files are replaced, and the containers start again.${together}`,
        confirmation: volume,
        needsQuorum: true,
        command: () => docker("drover volume restore", reference),
        run: (_, context) => job(key, "restore", { Snapshot: ID }, context),
      }),
    !isDump &&
      action({
        label: "Restore to a new volume",
        permission: "deploy",
        title: `Restore ${reference} to a new volume`,
        needsQuorum: true,
        fields: {
          name: {
            label: "Name of the new volume",
            isRequired: true,
            ...(isRemoved(status) &&
              status.Kind === "volume" && {
                initial: volume,
                hint: "Under its own name, the volume gets its labels and its policy back, and the rest of its group is restored too. If that name is in use again, choose another.",
              }),
          },
        },
        command: ({ name }) => docker("drover volume restore", option("--to", name), argument),
        run: ({ name }, context) => job(key, "restore", { Snapshot: ID, To: name }, context),
      }),
    action({
      label: "Download",
      permission: "deploy",
      title: `Download ${reference}`,
      description:
        "The browser holds the whole archive until it is saved. Use the command for a large volume.",
      command: () => `${docker("drover volume export", argument)} > ${file}`,
      async run() {
        saveFile(
          file,
          await (await send("GET", path`/drover/volumes/${key}/snapshots/${ID}/archive`)).blob(),
        );
        return undefined;
      },
    }),
    Nodes.length > 0 &&
      action({
        label: "Forget",
        permission: "deploy",
        title: `Forget ${reference}`,
        description: "The snapshot is deleted from the nodes. A backup of it stays.",
        confirmation: volume,
        isDangerous: true,
        command: () => docker("drover volume forget", argument),
        run: () => remove(path`/drover/volumes/${key}/snapshots/${ID}`),
      }),
  ];
}

export function moveVolume(volume: string, nodes: string[]): Action {
  return action({
    label: "Move",
    permission: "deploy",
    title: `Move ${volume}`,
    description:
      "The data is copied while the volume's containers run. They stop for the last changes, and start on the new node.",
    needsQuorum: true,
    fields: { node: { label: "Node", options: nodes, isRequired: true } },
    command: ({ node }) => docker("drover volume move", volume, node),
    run: ({ node }, context) => job(volume, "move", { Node: node }, context),
  });
}

export function verifyVolume(volume: string, status: VolumeStatus): Action {
  return action({
    label: "Verify",
    permission: "deploy",
    title: `Verify ${volume}`,
    description: "The replicas are compared with the volume, and the snapshots are read.",
    command: () => docker("drover volume verify", volume),
    run: (_, context) => job(keyOf(volume, status), "verify", {}, context),
  });
}

/** `hasSuccessor` means that the home's server has joined again as a new node. */
export function promoteReplica({ Name, Home, State }: VolumeStatus, hasSuccessor = false): Action {
  const next = hasSuccessor ? ` Also remove the old ${Home} under Nodes, or its tasks are not replaced.` : "";
  const cause = State === "lost" ? "has lost it" : "is down";
  return action({
    label: "Promote a replica",
    permission: "manage",
    title: `Promote a replica of ${Name}`,
    description: `Its home, ${Home}, ${cause}. Writes since the replica's last sync will be missing.${next}`,
    confirmation: Name,
    isDangerous: true,
    needsQuorum: true,
    command: () => docker("drover volume promote --accept-loss", Name),
    run: (_, context) => job(Name, "promote", { AcceptLoss: true }, context),
  });
}
