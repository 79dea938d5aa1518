import type { ReactElement } from "react";
import * as actions from "../../actions/zones";
import { path } from "../../api/client";
import type { Zone, ZoneName } from "../../api/drover";
import { useRead, useZones } from "../../api/queries";
import type { Column } from "../../components/columns";
import { DataTable } from "../../components/DataTable";
import { Inspect } from "../../components/Inspect";
import { stateColumn } from "../../components/List";
import { Body, Missing, Page, PageTabs, Section } from "../../components/Page";
import { accountFacts, useChoices } from "../../components/providers";
import { Failure, Loaded, Warning } from "../../components/states";
import { Facts, None, Time } from "../../components/values";
import { Steps } from "../../components/Why";
import { sentence } from "../../model/format";
import { nameState, recordsText, zoneState } from "../../model/zones";

const columns: Column<ZoneName>[] = [
  { title: "Name", width: 160, grow: 1, value: (each) => each.Name },
  { ...stateColumn(nameState, 0), width: 110 },
  {
    title: "Records",
    width: 160,
    grow: 2,
    render: (each) => each.Records[0] && <span title={recordsText(each)}>{recordsText(each)}</span>,
  },
  { title: "Sources", width: 130, grow: 1, value: (each) => each.Sources.join(", ") },
];

function Names({ names }: { names: ZoneName[] }): ReactElement {
  const notes = names.filter((each) => each.Message);
  return (
    <>
      <DataTable
        label="Records"
        rows={names}
        columns={columns}
        idOf={(each) => each.Name}
        empty={
          <None>
            No route has a host name in this zone. The label io.drover.external-dns adds other names.
          </None>
        }
      />
      {notes.length > 0 && (
        <Steps
          steps={notes.map((each) => ({ tone: nameState(each).tone, name: each.Name, text: each.Message }))}
        />
      )}
    </>
  );
}

function Summary({ zone }: { zone: Zone }): ReactElement {
  const names = useRead<ZoneName[]>("zone", path`/drover/zones/${zone.Name}/records`, { every: 5 });
  const { Message, Target } = zone;
  const addresses = zone.Private ? "Public and private addresses of nodes" : "Public addresses of nodes";
  return (
    <Body>
      {Message &&
        (zone.State === "failing" ? <Failure error={Message} /> : <Warning>{sentence(Message)}</Warning>)}
      <Section title="Records">
        <Loaded query={names}>{(names) => <Names names={names} />}</Loaded>
      </Section>
      <Section title="Details">
        <Facts
          rows={[
            ["Publishes", Target ? `CNAME records to ${Target}` : addresses],
            ["TTL", `${zone.TTL} s`],
            ...accountFacts(zone),
            ["Synced", <Time value={zone.SyncedAt} never="Never" />],
            ["Added", <Time value={zone.CreatedAt} />],
          ]}
        />
      </Section>
    </Body>
  );
}

function Details({ zone }: { zone: Zone }): ReactElement {
  const choices = useChoices("zone");
  return (
    <Page
      title={zone.Name}
      state={zoneState(zone)}
      primary={actions.syncZone(zone)}
      actions={[choices && actions.updateZone(zone, choices), actions.removeZone(zone)]}
    >
      <PageTabs tabs={{ Summary: <Summary zone={zone} />, Inspect: <Inspect value={zone} /> }} />
    </Page>
  );
}

export default function ZonePage({ id }: { id: string }): ReactElement {
  return (
    <Loaded query={useZones(3)}>
      {(all) => {
        const zone = all.find((each) => each.Name === id);
        return zone ? <Details zone={zone} /> : <Missing kind="zone" />;
      }}
    </Loaded>
  );
}
