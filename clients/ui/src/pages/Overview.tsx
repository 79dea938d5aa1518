import { lazy, Suspense, useState, type ReactElement } from "react";
import { Link } from "wouter";
import { createCluster, joinCluster } from "../actions/nodes";
import { may } from "../api/identity";
import * as queries from "../api/queries";
import { useStore } from "../api/store";
import type { ClusterNode, Service } from "../api/types";
import { goTo, linkTo } from "../app/location";
import { checklist } from "../app/preferences";
import { ActionButton } from "../components/buttons";
import { DataTable } from "../components/DataTable";
import { Metrics } from "../components/Metrics";
import { Body, Page, Section } from "../components/Page";
import { Loaded, Warning } from "../components/states";
import { Shape, Status } from "../components/Status";
import { Meter, Middle, None, Time } from "../components/values";
import { useExplanation } from "../components/Why";
import * as format from "../model/format";
import { problemsOf, type Problem } from "../model/problems";
import { isUp, serviceState, spareNodes } from "../model/states";
import { imageOf } from "../actions/services";

const Checklist = lazy(() => import("./Checklist"));

const maxProblems = 8;

function ProblemRow({ problem }: { problem: Problem }): ReactElement {
  const explanation = useExplanation(problem.state.tone === "down" ? undefined : problem.target).data;
  const reason =
    problem.reason ??
    explanation?.Logs.findLast((line) => /\b(fatal|error|panic|exception)\b/i.test(line)) ??
    explanation?.Logs.at(-1) ??
    explanation?.Steps.findLast((step) => step.Status !== "ok")?.Message;
  return (
    <li>
      <Link href={problem.link}>
        <strong>{problem.name}</strong>
        <span className="muted">{problem.kind}</span>
        <span className="reason">
          <Status state={problem.state} />
          {reason && <span className="muted">{format.sentence(reason.slice(0, 300))}</span>}
        </span>
      </Link>
    </li>
  );
}

function quorumText(nodes: ClusterNode[] | undefined): string {
  if (!nodes) return "";
  const spare = spareNodes(nodes);
  if (spare < 0) return "The cluster has no quorum.";
  if (spare > 0) return `${format.count(spare, "node")} may fail before the quorum is lost.`;
  return nodes.length < 3 ? "Failover needs three nodes." : "The quorum is lost if another node fails.";
}

function Capacity({ nodes }: { nodes: ClusterNode[] }): ReactElement {
  const samples = [...queries.useUsage().nodes.values()];
  const sum = (key: Exclude<keyof (typeof samples)[number], "ID" | "Name">) =>
    samples.reduce((total, each) => total + each[key], 0);
  const reserved = (key: "ReservedNanoCPUs" | "ReservedMemory") =>
    nodes.filter(isUp).reduce((total, each) => total + (each.Drover?.[key] ?? 0), 0);
  const meters = [
    {
      label: "CPU",
      used: sum("CPU"),
      total: sum("CPUs"),
      reserved: reserved("ReservedNanoCPUs") / 1e9,
      format: format.cores,
    },
    {
      label: "Memory",
      used: sum("Memory"),
      total: sum("MemoryTotal"),
      reserved: reserved("ReservedMemory"),
      format: format.bytes,
    },
    { label: "Disk", used: sum("Disk"), total: sum("DiskTotal"), format: format.bytes },
  ];
  return (
    <div className="capacity">
      {meters.map((meter) => (
        <div key={meter.label}>
          <strong>{meter.label}</strong>{" "}
          <span className="muted">
            {meter.total > 0 && `${meter.format(meter.used)} of ${meter.format(meter.total)}`}
          </span>
          <Meter {...meter} />
        </div>
      ))}
    </div>
  );
}

function Deployments({ services }: { services: Service[] }): ReactElement {
  const age = (service: Service) => format.seconds(service.UpdatedAt);
  return (
    <DataTable
      label="Recent deployments"
      rows={services.toSorted((a, b) => age(b) - age(a)).slice(0, 5)}
      idOf={(service) => service.ID}
      open={(service) => goTo(linkTo("services", service.Spec.Name))}
      empty={<None>There are no services yet.</None>}
      columns={[
        { title: "Service", width: 140, grow: 1, render: (service) => service.Spec.Name },
        {
          title: "State",
          width: 150,
          grow: 1,
          render: (service) => <Status state={serviceState(service)} />,
        },
        { title: "Changed", width: 120, render: (service) => <Time value={service.UpdatedAt} /> },
        { title: "Image", width: 160, grow: 1, render: (service) => <Middle text={imageOf(service.Spec)} /> },
      ]}
    />
  );
}

function Cluster({ nodes, services }: { nodes: ClusterNode[]; services: Service[] }): ReactElement {
  const problems = problemsOf({
    nodes,
    services,
    containers: queries.useContainers().data ?? [],
    routes: queries.useRoutes().data?.Routes ?? [],
    volumes: queries.useVolumeStatuses().data ?? [],
    pools: queries.usePools().data ?? [],
    zones: queries.useZones().data ?? [],
    alerts: queries.useAlerts().data?.Alerts ?? [],
    targets: queries.useNotificationTargets(),
  });
  const all = queries.useClusterNodes();
  const [showsAll, setShowsAll] = useState(false);
  const hasChecklist = useStore(checklist) !== "hidden" && may("admin");
  const healthy =
    services.length > 0
      ? `${format.count(nodes.length, "node")} and ${format.count(services.length, "service")} are healthy`
      : `${format.count(nodes.length, "node")} ${nodes.length === 1 ? "is" : "are"} healthy`;
  return (
    <>
      <section className="summary">
        <h2>
          <Shape tone={problems[0]?.state.tone ?? "ok"} />
          {problems.length === 0
            ? healthy
            : `${format.count(problems.length, "problem")} ${problems.length === 1 ? "needs" : "need"} attention`}
        </h2>
        <p className="muted">
          {nodes.filter(isUp).length} of {format.count(nodes.length, "node")} up. {quorumText(all)}
        </p>
        <ul className="problems">
          {problems.slice(0, showsAll ? undefined : maxProblems).map((problem, index) => (
            <ProblemRow key={`${problem.link} ${index}`} problem={problem} />
          ))}
        </ul>
        {problems.length > maxProblems && !showsAll && (
          <button type="button" className="button" onClick={() => setShowsAll(true)}>
            Show {problems.length - maxProblems} more
          </button>
        )}
      </section>
      <Suspense>{hasChecklist && <Checklist />}</Suspense>
      <Capacity nodes={nodes} />
      <Metrics selector={{}} shown={["Node CPU", "Memory"]} />
      <Section title="Recent deployments">
        <Deployments services={services} />
      </Section>
    </>
  );
}

function SingleHost({ name }: { name: string }): ReactElement {
  return (
    <>
      <section className="summary">
        <h2>{name} is not in a cluster</h2>
        <p className="muted">
          Its containers, images, networks and volumes are listed. Services, routes and alerts need a cluster,
          which can have one node.
        </p>
        <div className="buttons">
          <ActionButton action={createCluster} isPrimary />
          <ActionButton action={joinCluster} />
        </div>
      </section>
      <Metrics selector={{}} shown={["Node CPU", "Memory"]} />
    </>
  );
}

export function Overview(): ReactElement {
  const [info, nodes, services] = [queries.useInfo(), queries.useNodes(), queries.useServices()];
  const isClustered = queries.useIsClustered();
  return (
    <Page title="Overview">
      <Body>
        <Loaded query={info}>
          {({ Name, Warnings }) => (
            <>
              {isClustered ? (
                <Loaded query={nodes}>
                  {(nodes) => (
                    <Loaded query={services}>
                      {(services) => <Cluster nodes={nodes} services={services} />}
                    </Loaded>
                  )}
                </Loaded>
              ) : (
                <SingleHost name={Name} />
              )}
              {Warnings?.[0] && (
                <details>
                  <summary>{format.count(Warnings.length, "warning")} from docker info</summary>
                  {Warnings.map((warning, index) => (
                    <Warning key={index}>{format.sentence(warning.replace(/^WARNING: /, ""))}</Warning>
                  ))}
                </details>
              )}
            </>
          )}
        </Loaded>
      </Body>
    </Page>
  );
}
