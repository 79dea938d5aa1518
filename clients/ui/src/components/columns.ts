import type { ReactNode } from "react";
import { compareText } from "../model/format";

export interface Column<Row> {
  title: string;
  /** The least width in pixels. */
  width: number;
  /** Its share of the remaining width. */
  grow?: number;
  /** Sorts the column, and is its content unless there is `render`. */
  value?: (row: Row) => string | number | undefined;
  render?: (row: Row) => ReactNode;
  isNumeric?: boolean;
}

/** Drops columns from the right until the rest fit. A last column without a title holds actions, and stays. */
export function fittingColumns<Row>(columns: Column<Row>[], width: number): Column<Row>[] {
  const actions = columns.filter((column) => !column.title);
  let left = width - actions.reduce((sum, column) => sum + column.width, 0);
  const fitting = columns.filter(
    (column, index) => column.title && ((left -= column.width) >= 0 || index < 2),
  );
  return [...fitting, ...actions];
}

export function sortedRows<Row>(rows: Row[], column: Column<Row> | undefined, isReversed: boolean): Row[] {
  const value = column?.value;
  if (!value) return rows;
  // Numbers start with the largest.
  const compare = (a: string | number, b: string | number) =>
    typeof a === "number" && typeof b === "number" ? b - a : compareText(String(a), String(b));
  return rows
    .map((row) => ({ row, key: value(row) ?? (column.isNumeric ? -1 : "") }))
    .sort((a, b) => (isReversed ? -1 : 1) * compare(a.key, b.key))
    .map(({ row }) => row);
}

/** Keeps the rows that are in `order` in their places, and appends new ones. */
export function inOrder<Row>(rows: Row[], order: string[], idOf: (row: Row) => string): Row[] {
  const places = new Map(order.map((id, index) => [id, index]));
  return rows.toSorted(
    (a, b) => (places.get(idOf(a)) ?? order.length) - (places.get(idOf(b)) ?? order.length),
  );
}
