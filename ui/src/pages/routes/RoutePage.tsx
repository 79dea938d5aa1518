import type { ReactElement } from "react";
import { setWeight } from "../../actions/networks";
import { useRoutes } from "../../api/queries";
import type { Route } from "../../api/types";
import { goTo, linkTo } from "../../app/location";
import { ActionMenu } from "../../components/buttons";
import { DataTable } from "../../components/DataTable";
import { stateColumn } from "../../components/List";
import { Metrics } from "../../components/Metrics";
import { Body, Missing, Page, Section } from "../../components/Page";
import { Loaded } from "../../components/states";
import { Facts, None } from "../../components/values";
import { shortName } from "../../model/format";
import { routeState } from "../../model/states";

function Details({ route }: { route: Route }): ReactElement {
  return (
    <Page title={route.Name} state={routeState(route)}>
      <Body>
        <Facts
          rows={[
            ["Rule", <code>{route.Rule}</code>],
            ["Entry points", route.Entries.join(", ")],
            ["Error", route.Error || undefined],
          ]}
        />
        <Metrics selector={{ route: route.Name }} shown={["Requests", "Latency"]} />
        <Section title="Backends">
          <DataTable
            label="Backends"
            rows={route.Servers}
            idOf={(row) => row.Id + row.Name}
            open={(row) => goTo(linkTo("containers", row.Id))}
            empty={<None>No container is running and healthy.</None>}
            columns={[
              { title: "Container", width: 160, grow: 2, value: (row) => shortName(row.Name) },
              stateColumn<Route["Servers"][number]>((row) =>
                row.Stopping ? { tone: "off", text: "Stopping" } : { tone: "ok", text: "Serving" },
              ),
              { title: "Weight", width: 80, isNumeric: true, value: (row) => row.Weight },
              {
                title: "",
                width: 40,
                render: (row) => (
                  <ActionMenu label={`Actions for ${shortName(row.Name)}`} actions={[setWeight(row)]} />
                ),
              },
            ]}
          />
        </Section>
      </Body>
    </Page>
  );
}

export function RoutePage({ id }: { id: string }): ReactElement {
  return (
    <Loaded query={useRoutes()}>
      {({ Routes }) => {
        const route = Routes.find((each) => each.Name === id);
        return route ? <Details route={route} /> : <Missing kind="route" />;
      }}
    </Loaded>
  );
}
