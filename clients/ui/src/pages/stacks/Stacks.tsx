import { lazy, type ReactElement } from "react";
import { Link } from "wouter";
import { createCluster } from "../../actions/nodes";
import { may } from "../../api/identity";
import { useContainers, useIsClustered } from "../../api/queries";
import { useParameter } from "../../app/location";
import type { Column } from "../../components/columns";
import { List, logsKey, stateColumn } from "../../components/List";
import { Forbidden, Page } from "../../components/Page";
import { Empty, Loaded } from "../../components/states";
import { membersOf, sourceOf, stackState, type Stack } from "../../model/stacks";
import { useStacks } from "./useStacks";

const NewStack = lazy(() => import("./NewStack"));

function nodesOf(stack: Stack): string {
  return [...new Set(stack.containers.flatMap((each) => (each.State === "running" && each.Node?.Name) || []))]
    .sort()
    .join(", ");
}

const columns: Column<Stack>[] = [
  { title: "Name", width: 140, grow: 2, value: (row) => row.name },
  stateColumn(stackState, 2),
  {
    title: "Source",
    width: 240,
    grow: 3,
    value: sourceOf,
    render: (row) => (
      <>
        {row.record?.Template?.Upgrade && (
          <>
            <span className="tag">Upgrade available</span>{" "}
          </>
        )}
        {sourceOf(row)}
      </>
    ),
  },
  { title: "Revision", width: 90, isNumeric: true, value: (row) => row.record?.Revision || undefined },
  { title: "Services", width: 90, isNumeric: true, value: (row) => membersOf(row).length },
  {
    title: "Running",
    width: 90,
    isNumeric: true,
    value: (row) => row.containers.filter((each) => each.State === "running").length,
  },
  { title: "Nodes", width: 140, grow: 2, value: nodesOf },
];

export default function Stacks(): ReactElement {
  const stacks = useStacks();
  const containers = useContainers();
  const [source] = useParameter("new");
  const isClustered = useIsClustered();
  if (source && !may("deploy")) return <Forbidden title="New stack" />;
  if (source && isClustered === false)
    return (
      <Page title="New stack">
        <Empty
          text="Stacks need a cluster, which can be this host alone."
          action={createCluster}
          command="docker swarm init"
        />
      </Page>
    );
  if (source) return <NewStack />;
  return (
    <Page
      title="Stacks"
      filter="Filter"
      primary={
        may("deploy") && (
          <Link href="/stacks?new=Editor" className="button primary">
            New stack
          </Link>
        )
      }
    >
      <Loaded query={containers}>
        {() => (
          <List
            label="Stacks"
            rows={stacks}
            columns={columns}
            idOf={(row) => row.name}
            searchable={(row) => ({ text: `${row.name} ${sourceOf(row)}` })}
            keys={logsKey((row: Stack) => row.name)}
            empty={
              <Empty
                text="There are no stacks or Compose projects yet."
                command="docker drover stack deploy shop -c compose.yaml"
              />
            }
          />
        )}
      </Loaded>
    </Page>
  );
}
