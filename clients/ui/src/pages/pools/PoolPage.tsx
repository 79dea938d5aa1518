import type { ReactElement } from "react";
import { Link } from "wouter";
import * as actions from "../../actions/pools";
import type { Pool, PoolInstance } from "../../api/drover";
import { usePools } from "../../api/queries";
import { linkTo } from "../../app/location";
import type { Column } from "../../components/columns";
import { DataTable } from "../../components/DataTable";
import { Inspect } from "../../components/Inspect";
import { stateColumn } from "../../components/List";
import { Body, Missing, Page, PageTabs, Section } from "../../components/Page";
import { accountFacts, useChoices } from "../../components/providers";
import { Failure, Loaded, Warning } from "../../components/states";
import { Facts, Lines, Middle, None, Time } from "../../components/values";
import { Steps } from "../../components/Why";
import { bytes, cores, sentence } from "../../model/format";
import { labelLines } from "../../model/input";
import { instanceState, poolState } from "../../model/pools";

const columns: Column<PoolInstance>[] = [
  { title: "Name", width: 130, grow: 1, value: (each) => each.Name },
  { ...stateColumn(instanceState), width: 100 },
  {
    title: "Node",
    width: 130,
    grow: 1,
    render: ({ NodeID, NodeName }) =>
      NodeID && <Link href={linkTo("nodes", NodeID)}>{NodeName || NodeID}</Link>,
  },
  { title: "Since", width: 120, value: (each) => each.Since, render: (each) => <Time value={each.Since} /> },
  { title: "Address", width: 120, grow: 1, value: (each) => each.Address },
  {
    title: "Provider's ID",
    width: 140,
    grow: 1,
    render: ({ ProviderID }) => ProviderID && <Middle text={ProviderID} />,
  },
];

function Decisions({ pool }: { pool: Pool }): ReactElement {
  if (pool.Decisions.length === 0) return <None>The pool has made no decisions yet.</None>;
  return (
    <Facts
      rows={pool.Decisions.map(({ Time: time, Action, Instance, Reason }) => [
        <Time value={time} />,
        <>
          <strong>{sentence(`${Action.replaceAll("-", " ")} ${Instance}`.trim())}</strong>
          {Reason && `: ${Reason}`}
        </>,
      ])}
    />
  );
}

function Summary({ pool }: { pool: Pool }): ReactElement {
  const { Message, Instances, NodeNanoCPUs, NodeMemory } = pool;
  const notes = Instances.filter((each) => each.Message);
  const size = [NodeNanoCPUs && cores(NodeNanoCPUs / 1e9), NodeMemory && bytes(NodeMemory)].filter(Boolean);
  return (
    <Body>
      {Message &&
        (pool.State === "failing" ? <Failure error={Message} /> : <Warning>{sentence(Message)}</Warning>)}
      <Section title="Instances">
        <DataTable
          label="Instances"
          rows={Instances}
          columns={columns}
          idOf={(each) => each.Name}
          empty={<None>The pool has no instances.</None>}
        />
        {notes.length > 0 && (
          <Steps
            steps={notes.map((each) => ({
              tone: instanceState(each).tone,
              name: each.Name,
              text: each.Message,
            }))}
          />
        )}
      </Section>
      <Section title="Details">
        <Facts
          rows={[
            ["Nodes", `${pool.Ready} of ${pool.Size} ready; the range is ${pool.Min} to ${pool.Max}`],
            ["Scales out", `When tasks are pending${pool.CPU ? `, or CPU use is above ${pool.CPU}%` : ""}`],
            ["Cooldown", pool.Cooldown],
            ["Node size", size.join(", ") || undefined],
            ["Node labels", <Lines lines={labelLines(pool.Labels)} empty="None" />],
            ...accountFacts(pool),
            ["Created", <Time value={pool.CreatedAt} />],
          ]}
        />
      </Section>
      <Section title="Recent decisions">
        <Decisions pool={pool} />
      </Section>
    </Body>
  );
}

function Details({ pool }: { pool: Pool }): ReactElement {
  const choices = useChoices("pool");
  const isKept = pool.State !== "removing";
  return (
    <Page
      title={pool.Name}
      state={poolState(pool)}
      primary={isKept && (pool.Paused ? actions.togglePool(pool) : actions.scalePool(pool))}
      actions={[
        choices && actions.updatePool(pool, choices),
        isKept && !pool.Paused && actions.togglePool(pool),
        isKept && actions.createPoolWebhook([pool.Name]),
        actions.removePool(pool),
      ]}
    >
      <PageTabs tabs={{ Summary: <Summary pool={pool} />, Inspect: <Inspect value={pool} /> }} />
    </Page>
  );
}

export default function PoolPage({ id }: { id: string }): ReactElement {
  return (
    <Loaded query={usePools(3)}>
      {(all) => {
        const pool = all.find((each) => each.Name === id);
        return pool ? <Details pool={pool} /> : <Missing kind="pool" />;
      }}
    </Loaded>
  );
}
