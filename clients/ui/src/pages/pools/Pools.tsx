import type { ReactElement } from "react";
import { createPool } from "../../actions/pools";
import type { Pool } from "../../api/drover";
import { usePools } from "../../api/queries";
import type { Column } from "../../components/columns";
import { List, stateColumn } from "../../components/List";
import { Page } from "../../components/Page";
import { ProviderProblems, useChoices } from "../../components/providers";
import { Empty, Loaded } from "../../components/states";
import { sentence } from "../../model/format";
import { poolState } from "../../model/pools";

const columns: Column<Pool>[] = [
  { title: "Name", width: 120, grow: 1, value: (pool) => pool.Name },
  stateColumn(poolState),
  {
    title: "Nodes",
    width: 80,
    value: (pool) => pool.Ready,
    render: (pool) => `${pool.Ready} of ${pool.Size}`,
  },
  { title: "Range", width: 90, value: (pool) => `${pool.Min} to ${pool.Max}` },
  { title: "Provider", width: 110, value: (pool) => pool.Provider },
  { title: "Message", width: 200, grow: 3, value: (pool) => sentence(pool.Message) },
];

export default function Pools(): ReactElement {
  const choices = useChoices("pool");
  return (
    <Page title="Pools" filter="Filter" primary={choices && createPool(choices)}>
      <ProviderProblems kind="pool" />
      <Loaded query={usePools(3)}>
        {(rows) => (
          <List
            label="Pools"
            rows={rows}
            columns={columns}
            idOf={(pool) => pool.Name}
            searchable={(pool) => ({ text: `${pool.Name} ${pool.Provider} ${pool.State}` })}
            empty={
              <Empty
                text="There are no pools. A pool creates hosts at a provider when tasks need them, and deletes them when they are idle. An admin can create one."
                command="docker drover pool providers"
                action={choices && createPool(choices)}
              />
            }
          />
        )}
      </Loaded>
    </Page>
  );
}
