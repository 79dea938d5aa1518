// What the lists of access control share.

import type { UseQueryResult } from "@tanstack/react-query";
import type { ReactElement, ReactNode } from "react";
import { useRead } from "../../api/queries";
import { ActionMenu, type Actions } from "../../components/buttons";
import type { Column } from "../../components/columns";
import { List } from "../../components/List";
import { Loaded } from "../../components/states";
import { Time } from "../../components/values";
import { seconds } from "../../model/format";

/** These objects have no events, so they are polled. */
export function useAccessList<Row>(kind: string, environment?: string): UseQueryResult<Row[]> {
  return useRead("access", `/drover/access/${kind}`, { query: { environment }, every: 10 });
}

export function timeColumn<Row>(
  title: string,
  of: (row: Row) => string | undefined,
  never?: string,
): Column<Row> {
  return {
    title,
    width: 130,
    value: (row) => seconds(of(row)),
    render: (row) => <Time value={of(row)} never={never} />,
  };
}

interface AccessListProps<Row> {
  label: string;
  query: UseQueryResult<Row[]>;
  isShown?: (row: Row) => boolean;
  /** The first one names the row. The filter searches all that are text. */
  columns: Column<Row>[];
  actionsOf: (row: Row) => Actions;
  hasPanel?: boolean;
  empty: ReactNode;
}

export function AccessList<Row extends { ID: string }>(props: AccessListProps<Row>): ReactElement {
  const { label, query, isShown = () => true, columns, actionsOf, hasPanel = false, empty } = props;
  const menu = (row: Row) => (
    <ActionMenu label={`Actions for ${columns[0]?.value?.(row)}`} actions={actionsOf(row)} />
  );
  const textOf = (row: Row) =>
    columns.flatMap((column) => [column.value?.(row)].filter((each) => typeof each === "string")).join(" ");
  return (
    <Loaded query={query}>
      {(rows) => (
        <List
          label={label}
          rows={rows.filter(isShown)}
          hasPanel={hasPanel}
          idOf={(row) => row.ID}
          searchable={(row) => ({ text: textOf(row) })}
          empty={empty}
          columns={[...columns, { title: "", width: 40, render: menu }]}
        />
      )}
    </Loaded>
  );
}
