import type { ReactElement } from "react";
import { setWeight } from "../../actions/networks";
import { useRoutes } from "../../api/queries";
import type { Route } from "../../api/drover";
import { goTo, linkTo } from "../../app/location";
import { ActionMenu } from "../../components/buttons";
import { DataTable } from "../../components/DataTable";
import { stateColumn } from "../../components/List";
import { Metrics } from "../../components/Metrics";
import { Body, Missing, Page, Section } from "../../components/Page";
import { Loaded } from "../../components/states";
import { Facts, None } from "../../components/values";
import { Steps, type Step } from "../../components/Why";
import { shortName } from "../../model/format";
import { backendState, routeId, routeState } from "../../model/states";

function reasonsOf(route: Route): Step[] {
  const { tone, text } = routeState(route);
  return [
    { tone, name: "Route", text: route.Reason || (tone === "ok" ? "It serves requests." : text) },
    ...route.Servers.filter((each) => each.Reason && each.Reason !== route.Reason).map((each): Step => ({
      tone: backendState(each).tone,
      name: "Backend",
      text: `${shortName(each.Name ?? each.Id)}: ${each.Reason}`,
    })),
  ];
}

function Details({ route }: { route: Route }): ReactElement {
  return (
    <Page title={route.Name} state={routeState(route)}>
      <Body>
        <Section title="Why">
          <Steps steps={reasonsOf(route)} />
        </Section>
        <Facts
          rows={[
            ["Rule", route.Rule ? <code>{route.Rule}</code> : undefined],
            ["Entry points", route.Entries.join(", ") || undefined],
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
              { title: "Container", width: 160, grow: 2, value: (row) => shortName(row.Name ?? row.Id) },
              stateColumn(backendState),
              { title: "Weight", width: 80, isNumeric: true, value: (row) => row.Weight },
              {
                title: "",
                width: 40,
                render: (row) => (
                  <ActionMenu
                    label={`Actions for ${shortName(row.Name ?? row.Id)}`}
                    actions={[setWeight(row)]}
                  />
                ),
              },
            ]}
          />
        </Section>
      </Body>
    </Page>
  );
}

export default function RoutePage({ id }: { id: string }): ReactElement {
  return (
    <Loaded query={useRoutes()}>
      {({ Routes }) => {
        const route = Routes.find((each) => routeId(each) === id);
        return route ? <Details route={route} /> : <Missing kind="route" />;
      }}
    </Loaded>
  );
}
