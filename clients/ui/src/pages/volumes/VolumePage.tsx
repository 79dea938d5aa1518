import type { ReactElement } from "react";
import { Link } from "wouter";
import { editPolicy } from "../../actions/policy";
import * as actions from "../../actions/volumes";
import { path } from "../../api/client";
import {
  useBackupTargets,
  useIsClustered,
  useNodes,
  useRead,
  useRemovedVolumes,
  useVolumes,
} from "../../api/queries";
import type { Snapshot, SnapshotList } from "../../api/drover";
import { linkTo } from "../../app/location";
import { ActionMenu } from "../../components/buttons";
import { DataTable } from "../../components/DataTable";
import { Body, Missing, Page, PageTabs, Section } from "../../components/Page";
import { Empty, Failure, Loaded, Warning } from "../../components/states";
import { Command, Facts, Lines, None, Time } from "../../components/values";
import { docker } from "../../model/commands";
import { bytes, seconds, sentence } from "../../model/format";
import { labelLines } from "../../model/input";
import { isUp } from "../../model/states";
import { isRemoved, isVolume, keyOf, removedRows, rowState, type VolumeRow } from "../../model/volumes";
import { ContainerTable } from "../containers/columns";
import { useVolumeRows } from "./Volumes";

function remarkOn({ Diverged, DamagedOn, LackedBy }: Snapshot): string {
  if (DamagedOn?.length) return ` (damaged on ${DamagedOn.join(", ")})`;
  if (LackedBy) return ` (${LackedBy} lacks it)`;
  return Diverged ? " (diverged)" : "";
}

function Snapshots({
  row: { name, status },
  ofTarget,
}: {
  row: VolumeRow;
  ofTarget?: boolean;
}): ReactElement {
  const snapshots = useRead<SnapshotList>("volume", path`/drover/volumes/${keyOf(name, status)}/snapshots`, {
    query: { backups: ofTarget && 1 },
    enabled: !!status,
  });
  const empty = isRemoved(status) ? (
    <Empty text={`This volume has no ${ofTarget ? "backups" : "snapshots"} left.`} />
  ) : (
    <Empty
      text={`This volume has no ${ofTarget ? "backups" : "snapshots"} yet.`}
      action={actions.takeSnapshot(name, status)}
      command={docker("drover volume snapshot", ofTarget && "--backup", name)}
    />
  );
  if (!status) return empty;
  return (
    <Loaded query={snapshots}>
      {({ Snapshots, Warnings, LoadCommand }) => (
        <>
          {Warnings.map((warning) => (
            <Warning key={warning}>{sentence(warning)}</Warning>
          ))}
          {LoadCommand && Snapshots.length > 0 && <Command text={LoadCommand} label="load command" />}
          <DataTable
            label={ofTarget ? "Backups" : "Snapshots"}
            rows={
              ofTarget
                ? Snapshots.filter((each) => each.Targets.length + (each.DamagedOn?.length ?? 0) > 0)
                : Snapshots
            }
            idOf={(row) => row.ID}
            empty={empty}
            columns={[
              {
                title: "Taken",
                width: 130,
                grow: 1,
                value: (row) => seconds(row.Time),
                render: (row) => <Time value={row.Time} />,
              },
              {
                title: "Name",
                width: 140,
                grow: 2,
                value: (row) => row.Name + remarkOn(row),
              },
              {
                title: "Size",
                width: 84,
                isNumeric: true,
                value: (row) => row.Size,
                render: (row) => bytes(row.Size),
              },
              {
                title: "Stored on",
                width: 110,
                grow: 1,
                value: (row) => [...row.Nodes, ...row.Targets].join(", "),
              },
              { title: "ID", width: 120, render: (row) => <code>{row.ID}</code> },
              {
                title: "",
                width: 40,
                render: (row) => (
                  <ActionMenu
                    label={`Actions for ${row.Name || row.ID}`}
                    actions={actions.snapshotActions(name, row, status)}
                  />
                ),
              },
            ]}
          />
        </>
      )}
    </Loaded>
  );
}

function Summary({
  row: { volume, node, status, unprotected, users, services },
}: {
  row: VolumeRow;
}): ReactElement {
  const { LastError, Protect } = status ?? unprotected ?? {};
  // Only a volume's home reports these times.
  const hasHome = useNodes().data?.some((each) => each.Description.Hostname === status?.Home) ?? true;
  const never = hasHome ? "Never" : "Unknown, because its node has left the cluster";
  const replicas = status?.Replicas.map(({ Node, SyncedAt }) => (
    <div key={Node}>
      {Node}, synced <Time value={SyncedAt} never={hasHome ? "never" : "at an unknown time"} />
    </div>
  ));
  return (
    <Body>
      {LastError && <Failure error={LastError} />}
      {status?.Warnings.map((warning) => (
        <Warning key={warning}>{sentence(warning)}</Warning>
      ))}
      <Facts
        rows={[
          [
            "Node",
            status && !hasHome
              ? "It has left the cluster"
              : node && <Link href={linkTo("nodes", node)}>{node}</Link>,
          ],
          ["Services", services?.[0] && services.join(", ")],
          ["Driver", volume?.Driver],
          ["Created", volume && <Time value={volume.CreatedAt} />],
          ["Replicas", status && (replicas?.[0] ? replicas : <None>None</None>)],
          ["Last snapshot", status && <Time value={status.LastSnapshot} never={never} />],
          ["Last backup", status && <Time value={status.LastBackup} never={never} />],
          ["Verified restore", status && <Time value={status.LastVerifiedRestore ?? ""} never={never} />],
          [
            "Policy",
            <Lines
              lines={labelLines(status?.Policy)}
              empty="None: no scheduled snapshots, backups or failover"
            />,
          ],
        ]}
      />
      {Protect && (
        <Section title="Protect it with daily snapshots">
          <Command text={Protect} />
        </Section>
      )}
      <Section title="Used by">
        <ContainerTable containers={users} empty="No container uses this volume." />
      </Section>
    </Body>
  );
}

function Details({ row }: { row: VolumeRow }): ReactElement {
  const { id, name, status } = row;
  const members = useNodes().data ?? [];
  const nodes = members.filter(isUp).map((node) => node.Description.Hostname);
  const targets = useBackupTargets();
  const others = nodes.filter((node) => node !== row.node).sort();
  const isOfEngine = isVolume(status ?? row.unprotected);
  const canHavePolicy = useIsClustered() === true && id === name && (isOfEngine || !!status);
  const needsHome =
    status && isOfEngine && (status.State === "lost" || (nodes.length > 0 && !nodes.includes(status.Home)));
  // A server that has joined again with an empty disk has the name of the node that it was.
  const mayNeedHome =
    status && isOfEngine && members.some((each) => !isUp(each) && each.Description.Hostname === status.Home);
  return (
    <Page
      title={name}
      state={rowState(row)}
      primary={
        needsHome ? actions.promoteReplica(status) : canHavePolicy && actions.takeSnapshot(name, status)
      }
      actions={[
        !needsHome && mayNeedHome && actions.promoteReplica(status, true),
        canHavePolicy && editPolicy(name, status, targets),
        canHavePolicy && isOfEngine && others.length > 0 && actions.moveVolume(name, others),
        status && actions.verifyVolume(name, status),
        isOfEngine && actions.removeVolume(row),
      ]}
    >
      <PageTabs
        tabs={{
          Summary: <Summary row={row} />,
          Snapshots: canHavePolicy && <Snapshots row={row} />,
          Backups: (status?.Policy["io.drover.backup.target"] || (status && targets?.[0])) && (
            <Snapshots row={row} ofTarget />
          ),
        }}
      />
    </Page>
  );
}

function Removed({ row }: { row: VolumeRow }): ReactElement {
  return (
    <Page title={row.name} state={rowState(row)}>
      <PageTabs
        tabs={{
          Snapshots: <Snapshots row={row} />,
          Backups: <Snapshots row={row} ofTarget />,
        }}
      />
    </Page>
  );
}

export default function VolumePage({ id }: { id: string }): ReactElement {
  const rows = useVolumeRows();
  const row = rows.find((each) => each.id === id) ?? rows.find((each) => each.name === id);
  const removed = removedRows(useRemovedVolumes().data ?? []).find((each) => each.id === id);
  const missing = removed ? <Removed row={removed} /> : <Missing kind="volume" />;
  return <Loaded query={useVolumes()}>{() => (row ? <Details row={row} /> : missing)}</Loaded>;
}
