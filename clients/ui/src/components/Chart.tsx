import { useEffect, useRef, useState, type ReactElement } from "react";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { useStore } from "../api/store";
import { color, isDark } from "../app/preferences";
import { useWidth } from "./useWidth";

export interface ChartProps {
  title: string;
  times: number[];
  series: { label: string; values: (number | null)[] }[];
  format: (value: number) => string;
  /** The top of the scale while all values are smaller. */
  least: number;
  limit?: number;
  /** The times of deployments and restarts. */
  markers: number[];
}

const height = 132;
const binarySteps = Array.from({ length: 50 }, (_, power) => 2 ** power);

function drawLine(plot: uPlot, from: [number, number], to: [number, number], dash: number[]): void {
  const { ctx } = plot;
  ctx.save();
  ctx.strokeStyle = color("muted");
  ctx.lineWidth = devicePixelRatio;
  ctx.setLineDash(dash.map((each) => each * devicePixelRatio));
  ctx.beginPath();
  ctx.moveTo(...from);
  ctx.lineTo(...to);
  ctx.stroke();
  ctx.restore();
}

function drawAnnotations(plot: uPlot, { limit, markers, times }: ChartProps): void {
  const { left, top, width, height } = plot.bbox;
  const y = limit ? plot.valToPos(limit, "y", true) : -1;
  if (y >= top) drawLine(plot, [left, y], [left + width, y], [5, 4]);
  for (const time of markers.filter((each) => each >= (times[0] ?? Infinity))) {
    const x = plot.valToPos(time, "x", true);
    drawLine(plot, [x, top], [x, top + height], [1, 3]);
  }
}

function timeLabel(time: number, step: number): string {
  const date = new Date(time * 1000);
  if (step >= 86_400) return date.toLocaleDateString([], { month: "short", day: "numeric" });
  return date.toLocaleTimeString([], { hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
}

function optionsOf(
  latest: { current: ChartProps },
  width: number,
  onCursor: (index?: number) => void,
): uPlot.Options {
  const { series, format, least } = latest.current;
  const axis = { stroke: color("muted"), font: `11px ${color("sans")}`, ticks: { show: false }, gap: 4 };
  const colors = [color("accent"), color("muted")];
  return {
    width,
    height,
    padding: [8, 16, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, sync: { key: "charts" } },
    scales: { y: { range: (_plot, _min, max) => [0, Math.max((max ?? 0) * 1.15, least)] } },
    axes: [
      {
        ...axis,
        size: 24,
        space: 72,
        grid: { show: false },
        values: (_plot, ticks, _axis, _space, step) => ticks.map((time) => timeLabel(time, step)),
      },
      {
        ...axis,
        size: 64,
        space: 26,
        incrs: least >= 1024 ? binarySteps : undefined,
        grid: { stroke: color("line"), width: 1 },
        values: (_plot, ticks) => ticks.map(format),
      },
    ],
    series: [
      {},
      ...series.map((_, index) => ({
        stroke: colors[index],
        fill: `${colors[index]}1a`,
        width: 1.5,
        points: { show: false },
      })),
    ],
    hooks: {
      draw: [(plot) => drawAnnotations(plot, latest.current)],
      setCursor: [(plot) => onCursor(plot.cursor.idx ?? undefined)],
    },
  };
}

export default function Chart(props: ChartProps): ReactElement {
  const { title, times, series, format, limit } = props;
  const [parent, setParent] = useState<HTMLDivElement | null>(null);
  const [cursor, setCursor] = useState<number>();
  const latest = useRef(props);
  const plot = useRef<uPlot>(null);
  const width = useWidth(parent);
  const dark = useStore(isDark);
  useEffect(() => void (latest.current = props));
  useEffect(() => {
    if (!parent || width === 0) return;
    plot.current = new uPlot(optionsOf(latest, width, setCursor), undefined, parent);
    return () => plot.current?.destroy();
  }, [parent, width, dark]);
  useEffect(
    () => plot.current?.setData([times, ...series.map((each) => each.values)]),
    [times, series, parent, width, dark],
  );

  const time = cursor === undefined ? undefined : times[cursor];
  return (
    <figure className="chart">
      <figcaption>
        <strong>{title}</strong>
        {time !== undefined && <span className="muted">{new Date(time * 1000).toLocaleString()}</span>}
        <span className="spacer" />
        {series.map(({ label, values }, index) => {
          const value = cursor === undefined ? values.findLast((each) => each !== null) : values[cursor];
          return (
            <span key={label} className={series.length > 1 ? `legend series-${index}` : undefined}>
              {series.length > 1 && <span className="muted">{label} </span>}
              {typeof value === "number" ? format(value) : "No samples"}
              {!!limit && typeof value === "number" && <span className="muted"> of {format(limit)}</span>}
            </span>
          );
        })}
      </figcaption>
      <div ref={setParent} style={{ height }} />
    </figure>
  );
}
