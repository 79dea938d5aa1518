import { useMemo, type ReactElement } from "react";
import { useContainers, useServices } from "../../api/queries";
import { setParameters } from "../../app/location";
import type { Column } from "../../components/columns";
import { List, stateColumn } from "../../components/List";
import { Page } from "../../components/Page";
import { Empty, Loaded } from "../../components/states";
import { isProject, membersOf, stacksOf, stackState, type Stack } from "../../model/stacks";

export function useStacks(): Stack[] {
  const [services, containers] = [useServices().data, useContainers().data];
  return useMemo(() => stacksOf(services ?? [], containers ?? []), [services, containers]);
}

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
    width: 130,
    grow: 1,
    value: (row) => (isProject(row) ? "docker compose" : "docker stack"),
  },
  { title: "Services", width: 90, isNumeric: true, value: (row) => membersOf(row).length },
  {
    title: "Running",
    width: 90,
    isNumeric: true,
    value: (row) => row.containers.filter((each) => each.State === "running").length,
  },
  { title: "Nodes", width: 140, grow: 2, value: nodesOf },
];

export function Stacks(): ReactElement {
  const stacks = useStacks();
  return (
    <Page title="Stacks" filter="Filter">
      <Loaded query={useContainers()}>
        {() => (
          <List
            label="Stacks"
            rows={stacks}
            columns={columns}
            idOf={(row) => row.name}
            searchable={(row) => ({ text: row.name })}
            keys={{ l: (row) => setParameters({ open: row.name, tab: "logs" }) }}
            empty={
              <Empty
                text="There are no stacks or Compose projects yet."
                command="docker stack deploy -c compose.yaml shop"
              />
            }
          />
        )}
      </Loaded>
    </Page>
  );
}
