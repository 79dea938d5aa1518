import type { ReactElement } from "react";
import { Link } from "wouter";
import * as actions from "../../actions/nodes";
import { may } from "../../api/identity";
import { useContainers, useNodes, useRead } from "../../api/queries";
import type { DoctorReport, Mesh } from "../../api/drover";
import type { ClusterNode } from "../../api/types";
import { linkTo } from "../../app/location";
import { Inspect } from "../../components/Inspect";
import { Logs } from "../../components/Logs";
import { Metrics } from "../../components/Metrics";
import { Body, Missing, Page, PageTabs, Section } from "../../components/Page";
import { Loaded, Warning } from "../../components/states";
import { Copyable, Facts, Lines } from "../../components/values";
import { stepOf, Steps } from "../../components/Why";
import { bytes, count, latency, sentence } from "../../model/format";
import { labelLines } from "../../model/input";
import { isUp, nodeState } from "../../model/states";
import { ContainerTable } from "../containers/columns";
import { usePoolOf } from "./usePoolOf";

function Doctor({ name }: { name: string }): ReactElement {
  const doctor = useRead<DoctorReport>("doctor", "/drover/doctor", { query: { node: name } });
  return (
    <Body>
      <Loaded query={doctor}>{({ Checks }) => <Steps steps={Checks.map(stepOf)} />}</Loaded>
    </Body>
  );
}

function Summary({ node }: { node: ClusterNode }): ReactElement {
  const { Hostname, Resources, Engine, Platform } = node.Description;
  const peer = useRead<Mesh>("node", "/drover/network", { every: 10 }).data?.Peers.find(
    (each) => each.ID === node.ID,
  );
  const containers = useContainers().data?.filter((each) => each.Node?.ID === node.ID) ?? [];
  const pool = usePoolOf(node);
  const cores = Resources.NanoCPUs / 1e9;
  return (
    <Body>
      {node.Status.Message && <Warning>{sentence(node.Status.Message)}</Warning>}
      {isUp(node) && (
        <Metrics
          selector={{ node: Hostname }}
          shown={["Node CPU", "Memory", "Network", "Disk space"]}
          limits={{ "Node CPU": cores, Memory: Resources.MemoryBytes }}
        />
      )}
      <Section title="Containers">
        <ContainerTable containers={containers} empty="This node has no containers." />
      </Section>
      <Section title="Details">
        <Facts
          rows={[
            ["Address", <Copyable text={node.Status.Addr} />],
            ["Pool", pool && <Link href={linkTo("pools", pool)}>{pool}</Link>],
            [
              "Latency",
              peer?.RoundTripMicroseconds
                ? `${latency(peer.RoundTripMicroseconds / 1e6)} from the node that serves this page`
                : undefined,
            ],
            [
              "Hardware",
              `${count(cores, "core")}, ${bytes(Resources.MemoryBytes)}, ${Platform.Architecture}`,
            ],
            ["System", node.Drover && `${node.Drover.OperatingSystem}, Linux ${node.Drover.Kernel}`],
            ["Engine", Engine.EngineVersion],
            ["drover", node.Drover?.DroverVersion],
            ["Labels", <Lines lines={labelLines(node.Spec.Labels)} empty="None" />],
          ]}
        />
      </Section>
    </Body>
  );
}

function Details({ node }: { node: ClusterNode }): ReactElement {
  const name = node.Description.Hostname;
  return (
    <Page
      title={name}
      state={nodeState(node)}
      primary={isUp(node) && actions.whatIfNodeFails(node)}
      actions={[
        ...(["active", "pause", "drain"] as const).map(
          (availability) => isUp(node) && actions.setAvailability(node, availability),
        ),
        isUp(node) && actions.editNodeLabels(node),
        actions.removeNode(node),
      ]}
    >
      <PageTabs
        tabs={{
          Summary: <Summary node={node} />,
          Doctor: may("admin") && isUp(node) && <Doctor name={name} />,
          Logs: may("operate") && isUp(node) && <Logs name={name} source={{ node: [name] }} />,
          Inspect: <Inspect value={node} />,
        }}
      />
    </Page>
  );
}

export function NodePage({ id }: { id: string }): ReactElement {
  return (
    <Loaded query={useNodes()}>
      {(all) => {
        const node = all.find((each) => each.ID === id || each.Description.Hostname === id);
        return node ? <Details node={node} /> : <Missing kind="node" />;
      }}
    </Loaded>
  );
}
