import type { ReactElement } from "react";
import { addZone } from "../../actions/zones";
import type { Zone } from "../../api/drover";
import { useZones } from "../../api/queries";
import type { Column } from "../../components/columns";
import { List, stateColumn } from "../../components/List";
import { Page } from "../../components/Page";
import { ProviderProblems, useChoices } from "../../components/providers";
import { Empty, Loaded } from "../../components/states";
import { Time } from "../../components/values";
import { count, sentence } from "../../model/format";
import { zoneState } from "../../model/zones";

const columns: Column<Zone>[] = [
  { title: "Zone", width: 160, grow: 1, value: (zone) => zone.Name },
  stateColumn(zoneState),
  { title: "Names", width: 100, value: (zone) => zone.Names, render: (zone) => count(zone.Names, "name") },
  { title: "Provider", width: 110, value: (zone) => zone.Provider },
  {
    title: "Synced",
    width: 120,
    value: (zone) => zone.SyncedAt,
    render: (zone) => <Time value={zone.SyncedAt} never="Never" />,
  },
  { title: "Message", width: 200, grow: 3, value: (zone) => sentence(zone.Message) },
];

export default function Zones(): ReactElement {
  const choices = useChoices("zone");
  return (
    <Page title="DNS zones" filter="Filter" primary={choices && addZone(choices)}>
      <ProviderProblems kind="zone" />
      <Loaded query={useZones(3)}>
        {(rows) => (
          <List
            label="DNS zones"
            rows={rows}
            columns={columns}
            idOf={(zone) => zone.Name}
            searchable={(zone) => ({ text: `${zone.Name} ${zone.Provider} ${zone.State}` })}
            empty={
              <Empty
                text="There are no DNS zones. In a zone, drover keeps the host names of routes pointed at the nodes that serve them. An admin can add one."
                command="docker drover zone providers"
                action={choices && addZone(choices)}
              />
            }
          />
        )}
      </Loaded>
    </Page>
  );
}
