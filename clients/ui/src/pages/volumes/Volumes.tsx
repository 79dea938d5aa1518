import { useMemo, type ReactElement } from "react";
import { newVolume, pruneVolumes } from "../../actions/volumes";
import {
  useContainers,
  useDataInventory,
  useIsClustered,
  useRead,
  useRemovedVolumes,
  useServices,
  useVolumes,
} from "../../api/queries";
import type { Volume } from "../../api/types";
import { useParameter } from "../../app/location";
import { Check } from "../../components/buttons";
import { List, stateColumn } from "../../components/List";
import { Page } from "../../components/Page";
import { Empty, Loaded, Warning } from "../../components/states";
import { Time } from "../../components/values";
import { bytes, seconds, sentence } from "../../model/format";
import { displayName } from "../../model/states";
import {
  isPrunable,
  isRemoved,
  removedRows,
  rowState,
  volumeRows,
  type VolumeRow,
} from "../../model/volumes";

export function useVolumeRows(): VolumeRow[] {
  const [volumes, statuses, containers] = [useVolumes().data, useDataInventory().data, useContainers().data];
  const services = useServices().data;
  return useMemo(
    () => volumeRows(volumes?.Volumes ?? [], statuses ?? [], containers ?? [], services),
    [volumes, statuses, containers, services],
  );
}

/** The engines have to read every volume for this, so events do not refresh it. */
function useSizeOf(): (row: VolumeRow) => number | undefined {
  const volumes = useRead<{ Volumes: Volume[] | null }>("sizes", "/system/df").data?.Volumes;
  const sizes = useMemo(
    () => new Map(volumes?.map((each) => [`${each.Node?.Name}/${each.Name}`, each.UsageData?.Size ?? -1])),
    [volumes],
  );
  return ({ node, name, status }) => {
    const size = isRemoved(status) ? -1 : (sizes.get(`${node}/${name}`) ?? -1);
    return size < 0 ? undefined : size;
  };
}

export function Volumes(): ReactElement {
  const rows = useVolumeRows();
  const [showsRemoved, setShowsRemoved] = useParameter("removed");
  const removed = useRemovedVolumes().data;
  const shown = useMemo(
    () => (showsRemoved && removed ? [...rows, ...removedRows(removed)] : rows),
    [rows, removed, showsRemoved],
  );
  const sizeOf = useSizeOf();
  const volumes = useVolumes();
  // Until users, services and policies are known, every volume looks unused.
  const [containers, statuses, isClustered] = [useContainers(), useDataInventory(), useIsClustered()];
  const services = useServices();
  const isComplete =
    containers.isSuccess && ((statuses.isSuccess && services.isSuccess) || isClustered === false);
  const timeColumn = (title: string, key: "LastSnapshot" | "LastBackup" | "LastVerifiedRestore") => ({
    title,
    width: 124,
    value: (row: VolumeRow) => seconds(row.status?.[key]),
    render: (row: VolumeRow) => <Time value={row.status?.[key]} />,
  });
  return (
    <Page
      title="Volumes"
      filter="Filter, or node: state:"
      controls={
        !!removed?.length && (
          <Check
            label="Removed"
            isOn={showsRemoved !== ""}
            onChange={(isOn) => setShowsRemoved(isOn ? "1" : "")}
          />
        )
      }
      primary={newVolume}
      actions={[isComplete && pruneVolumes(rows.filter(isPrunable).map((row) => row.id))]}
    >
      {volumes.data?.Warnings?.map((text) => (
        <Warning key={text}>{sentence(text)}</Warning>
      ))}
      <Loaded query={volumes}>
        {() => (
          <List
            label="Volumes"
            rows={shown}
            idOf={(row) => row.id}
            searchable={(row) => ({
              text: row.name,
              fields: { node: () => [row.node], state: () => [rowState(row).text] },
            })}
            empty={
              <Empty
                text="There are no volumes yet."
                action={newVolume}
                command="docker volume create data"
              />
            }
            columns={[
              { title: "Name", width: 150, grow: 2, value: (row) => row.name },
              stateColumn(rowState),
              { title: "Node", width: 90, grow: 1, value: (row) => row.node },
              {
                title: "Size",
                width: 90,
                isNumeric: true,
                value: sizeOf,
                render: (row) => (sizeOf(row) === undefined ? undefined : bytes(sizeOf(row) ?? 0)),
              },
              {
                title: "Used by",
                width: 140,
                grow: 2,
                value: (row) => [...new Set(row.users.map(displayName))].join(", "),
              },
              timeColumn("Last snapshot", "LastSnapshot"),
              timeColumn("Last backup", "LastBackup"),
              timeColumn("Verified restore", "LastVerifiedRestore"),
            ]}
          />
        )}
      </Loaded>
    </Page>
  );
}
