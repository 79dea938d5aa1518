import { lazy, useMemo, type ReactElement } from "react";
import { useRead } from "../api/queries";
import type { History } from "../api/drover";
import { useParameter } from "../app/location";
import * as format from "../model/format";
import { Choice } from "./buttons";
import { Section } from "./Page";
import { Boundary, Loaded, Partial } from "./states";

const Chart = lazy(() => import("./Chart"));

const throughput = (value: number) => `${format.bytes(value)}/s`;
const charts = {
  CPU: { series: { cpu: "CPU" }, format: format.cpu, least: 0.02 },
  "Node CPU": { title: "CPU", series: { cpu: "CPU" }, format: format.cores, least: 0.5 },
  Memory: { series: { memory: "Memory" }, format: format.bytes, least: 2 ** 20 },
  Network: { series: { "network-in": "In", "network-out": "Out" }, format: throughput, least: 1024 },
  "Disk I/O": { series: { "disk-write": "Write", "disk-read": "Read" }, format: throughput, least: 1024 },
  "Disk space": { series: { disk: "Used" }, format: format.bytes, least: 2 ** 20 },
  Requests: { series: { requests: "All", errors: "Errors" }, format: format.rate, least: 1 },
  Latency: { series: { latency: "Latency" }, format: format.latency, least: 0.01 },
};
type ChartName = keyof typeof charts;

const spans: Record<string, string> = { "10m": "10m", "1h": "1h", "24h": "24h", "7d": "168h", "30d": "720h" };
const workloadCharts: ChartName[] = ["CPU", "Memory", "Network", "Disk I/O"];

export interface MetricsProps {
  title?: string;
  /** Such as { service: "web" }. An empty one selects all nodes. */
  selector: Record<string, string>;
  shown?: ChartName[];
  limits?: { [Name in ChartName]?: number };
  markers?: (string | undefined)[];
}

function Charts({
  history,
  shown = workloadCharts,
  limits,
  markers = [],
}: MetricsProps & { history: History }): ReactElement {
  const times = useMemo(
    () => history.Series[0]?.Average.map((_, index) => history.Start + index * history.Step) ?? [],
    [history],
  );
  return (
    <div className="charts">
      {shown.map((name) => (
        <Chart
          key={name}
          title={name}
          {...charts[name]}
          times={times}
          limit={limits?.[name]}
          markers={markers.map(format.seconds)}
          series={Object.entries(charts[name].series).map(([metric, label]) => ({
            label,
            values: history.Series.find((each) => each.Metric === metric)?.Average ?? [],
          }))}
        />
      ))}
    </div>
  );
}

export function Metrics(props: MetricsProps): ReactElement {
  const [span, setSpan] = useParameter("span", "1h");
  const metric = (props.shown ?? workloadCharts).flatMap((name) => Object.keys(charts[name].series)).join();
  const history = useRead<History>("history", "/drover/history", {
    query: { ...props.selector, metric, since: spans[span] ?? "1h" },
    every: span.endsWith("d") ? 300 : 10,
  });
  return (
    <Section
      title={props.title ?? "History"}
      controls={<Choice label="Time range" options={Object.keys(spans)} value={span} onChange={setSpan} />}
    >
      <Partial nodes={history.data?.Unreachable} what="history" />
      <Boundary>
        <Loaded query={history}>{(data) => <Charts {...props} history={data} />}</Loaded>
      </Boundary>
    </Section>
  );
}
