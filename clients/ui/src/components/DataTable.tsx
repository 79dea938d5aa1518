// The one table of the UI. Only the visible rows are in the document.

import { useVirtualizer } from "@tanstack/react-virtual";
import { ChevronDown, ChevronUp } from "lucide-react";
import { useEffect, useMemo, useState, type MouseEvent, type ReactElement, type ReactNode } from "react";
import { useKeys } from "../app/keys";
import { fittingColumns, inOrder, sortedRows, type Column } from "./columns";
import { None } from "./values";
import { useWidth } from "./useWidth";

export interface TableProps<Row> {
  label: string;
  /** The first one names the row, and sorts the table at first. */
  columns: Column<Row>[];
  rows: Row[];
  idOf: (row: Row) => string;
  empty: ReactNode;
  isShown?: (row: Row) => boolean;
  open?: (row: Row) => void;
  /** The ID of the row that is open. */
  current?: string;
  isMuted?: (row: Row) => boolean;
  /** The table of a list page fills it, and responds to single keys. Others grow with their rows. */
  isMain?: boolean;
  keys?: Record<string, (row: Row) => void>;
  selection?: { ids: Set<string>; set: (ids: Set<string>) => void };
}

const headHeight = 32;
const checkWidth = 28;
const phoneWidth = 500;

function contentOf<Row>(column: Column<Row>, row: Row): ReactNode {
  const content = column.render ? column.render(row) : column.value?.(row);
  return content === undefined || content === "" ? <None /> : content;
}

export function DataTable<Row>(props: TableProps<Row>): ReactElement {
  const { label, columns, rows, idOf, open, isMain, selection, isShown } = props;
  const [scroller, setScroller] = useState<HTMLDivElement | null>(null);
  const [sort, setSort] = useState({ title: columns[0]?.title, isReversed: false });
  const [cursor, setCursor] = useState<string>();
  const [heldOrder, setHeldOrder] = useState<string[]>();
  const width = useWidth(scroller);
  const isPhone = width > 0 && width < phoneWidth;
  const rowHeight = isPhone ? 52 : 32;
  const shown = isPhone
    ? columns.filter((column, index) => index < 3 || !column.title)
    : fittingColumns(columns, width - 16 - (selection ? checkWidth : 0));

  // Sorting comes first and is kept, because it takes longer than a keystroke in the filter may.
  const sorted = useMemo(() => {
    const all = sortedRows(
      rows,
      columns.find((column) => column.title === sort.title),
      sort.isReversed,
    );
    return heldOrder ? inOrder(all, heldOrder, idOf) : all;
  }, [rows, columns, sort, heldOrder, idOf]);
  const ordered = useMemo(() => (isShown ? sorted.filter(isShown) : sorted), [sorted, isShown]);
  const virtualizer = useVirtualizer({
    count: ordered.length,
    getScrollElement: () => scroller,
    estimateSize: () => rowHeight,
    overscan: 8,
    scrollPaddingEnd: headHeight,
  });
  useEffect(() => virtualizer.measure(), [virtualizer, rowHeight]);

  const toggle = (row: Row) => {
    const ids = new Set(selection?.ids);
    if (!ids.delete(idOf(row))) ids.add(idOf(row));
    selection?.set(ids);
  };
  const cursorIndex = () => ordered.findIndex((row) => idOf(row) === cursor);
  const move = (step: number) => () => {
    const index = Math.max(0, Math.min(cursorIndex() + step, ordered.length - 1));
    const row = ordered[index];
    if (row === undefined) return;
    setCursor(idOf(row));
    virtualizer.scrollToIndex(index);
    requestAnimationFrame(() => scroller?.querySelector<HTMLElement>(".cursor .name")?.focus());
  };
  const rowKeys = Object.entries({ x: toggle, ...props.keys }).map(([key, handler]) => {
    const onKey = () => {
      const row = ordered[cursorIndex()];
      if (row !== undefined) handler(row);
    };
    return [key, onKey] as const;
  });
  useKeys(isMain ? { j: move(1), k: move(-1), ...Object.fromEntries(rowKeys) } : {});

  if (ordered.length === 0) return <>{props.empty}</>;
  const tracks = shown.map(({ width, grow }) => (grow ? `minmax(${width}px, ${grow}fr)` : `${width}px`));
  const grid = isPhone
    ? {}
    : { gridTemplateColumns: [...(selection ? [`${checkWidth}px`] : []), ...tracks].join(" ") };
  const classOf = (column: Column<Row>) =>
    column.isNumeric ? "cell numeric" : column.title ? "cell" : "cell actions";
  const onRowClick = (row: Row) => (event: MouseEvent<HTMLElement>) => {
    const clicked = event.target as Element;
    // React also passes on the clicks in a row's menu, which is elsewhere in the document.
    if (event.currentTarget.contains(clicked) && !clicked.closest("a, button, input")) open?.(row);
  };
  return (
    <div
      ref={setScroller}
      role="table"
      aria-label={label}
      aria-rowcount={ordered.length + 1}
      tabIndex={0}
      className={`table ${isMain ? "main" : "inline"}${isPhone ? " phone" : ""}`}
    >
      <div role="row" className="row head" style={grid}>
        {selection && (
          <span role="columnheader" className="select">
            <input
              type="checkbox"
              aria-label="Select all"
              checked={selection.ids.size > 0 && ordered.every((row) => selection.ids.has(idOf(row)))}
              onChange={(event) => selection.set(new Set(event.target.checked ? ordered.map(idOf) : []))}
            />
          </span>
        )}
        {shown.map((column) => {
          const isSorted = column.title === sort.title;
          const isDescending = sort.isReversed !== (typeof (rows[0] && column.value?.(rows[0])) === "number");
          return (
            <span
              key={column.title}
              role="columnheader"
              className={classOf(column)}
              aria-sort={isSorted && column.value ? (isDescending ? "descending" : "ascending") : undefined}
            >
              {column.value ? (
                <button
                  type="button"
                  onClick={() => setSort({ title: column.title, isReversed: isSorted && !sort.isReversed })}
                >
                  {column.title}
                  {isSorted && (isDescending ? <ChevronDown /> : <ChevronUp />)}
                </button>
              ) : (
                column.title || <span className="unseen">Actions</span>
              )}
            </span>
          );
        })}
      </div>
      <div
        role="rowgroup"
        className="rows"
        style={{ height: ordered.length * rowHeight }}
        // Rows must not move away from under the pointer.
        onPointerEnter={() => setHeldOrder(sorted.map(idOf))}
        onPointerLeave={() => setHeldOrder(undefined)}
      >
        {virtualizer.getVirtualItems().map(({ index }) => {
          const row = ordered[index] as Row;
          const id = idOf(row);
          const classes = {
            openable: open,
            cursor: id === cursor,
            current: id === props.current,
            muted: props.isMuted?.(row),
          };
          return (
            <div
              key={id}
              role="row"
              aria-rowindex={index + 2}
              className={[
                "row",
                ...Object.entries(classes).flatMap(([name, isOn]) => (isOn ? name : [])),
              ].join(" ")}
              style={{ ...grid, top: index * rowHeight, height: rowHeight }}
              onClick={onRowClick(row)}
              onFocus={() => setCursor(id)}
            >
              {selection && (
                <span role="cell" className="select">
                  <input
                    type="checkbox"
                    aria-label={`Select ${columns[0]?.value?.(row)}`}
                    checked={selection.ids.has(id)}
                    onChange={() => toggle(row)}
                  />
                </span>
              )}
              {shown.map((column, position) => (
                <span
                  key={column.title}
                  role="cell"
                  className={position === 0 ? "cell first" : classOf(column)}
                >
                  {position === 0 && open ? (
                    <button type="button" className="name" onClick={() => open(row)}>
                      {contentOf(column, row)}
                    </button>
                  ) : (
                    contentOf(column, row)
                  )}
                </span>
              ))}
            </div>
          );
        })}
      </div>
    </div>
  );
}
