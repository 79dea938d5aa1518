import { useMemo, type ReactElement } from "react";
import { may } from "../api/identity";
import { openPanel, setParameters, useParameter } from "../app/location";
import { matcher, type Searchable } from "../model/filter";
import { tones, type State } from "../model/states";
import type { Column } from "./columns";
import { DataTable, type TableProps } from "./DataTable";
import { Empty } from "./states";
import { Status } from "./Status";

export interface ListProps<Row> extends TableProps<Row> {
  searchable: (row: Row) => Searchable;
  /** False if the rows have no details for the side panel. */
  hasPanel?: boolean;
}

/** The table of a list page, with the page's filter applied. */
export function List<Row>({ searchable, hasPanel = true, rows, ...table }: ListProps<Row>): ReactElement {
  const [filter] = useParameter("filter");
  const [current] = useParameter("open");
  const isShown = useMemo(() => {
    const matches = matcher(filter);
    return filter ? (row: Row) => matches(searchable(row)) : undefined;
  }, [filter, searchable]);
  return (
    <DataTable
      {...table}
      isMain
      rows={rows}
      isShown={isShown}
      current={current}
      open={hasPanel ? (row) => openPanel(table.idOf(row)) : table.open}
      empty={rows.length > 0 ? <Empty text={`Nothing matches “${filter}”.`} /> : table.empty}
    />
  );
}

/** The key that opens the logs of a row in the side panel. */
export function logsKey<Row>(idOf: (row: Row) => string): TableProps<Row>["keys"] {
  return may("operate") ? { l: (row) => setParameters({ open: idOf(row), tab: "logs" }) } : {};
}

/** Sorts problems first. */
export function stateColumn<Row>(stateOf: (row: Row) => State, grow = 1): Column<Row> {
  return {
    title: "State",
    width: 150,
    grow,
    value: (row) => `${tones.indexOf(stateOf(row).tone)} ${stateOf(row).text}`,
    render: (row) => <Status state={stateOf(row)} />,
  };
}
