import type { ReactElement } from "react";
import { editRule, newRule, silence, toggleRule } from "../actions/alerts";
import { removal } from "../actions/removal";
import { path } from "../api/client";
import { useAlerts, useRead } from "../api/queries";
import type { Alert, AlertRule, Silence } from "../api/drover";
import { ActionMenu } from "../components/buttons";
import { List, stateColumn } from "../components/List";
import { Page, PageTabs } from "../components/Page";
import { Empty, Loaded } from "../components/states";
import { Time } from "../components/values";
import { docker } from "../model/commands";
import { sentence } from "../model/format";
import type { State } from "../model/states";

function alertState(alert: Alert): State {
  if (alert.State === "resolved") return { tone: "off", text: "Resolved" };
  return alert.Silenced ? { tone: "warn", text: "Silenced" } : { tone: "bad", text: "Firing" };
}

function AlertList(): ReactElement {
  return (
    <Loaded query={useAlerts()}>
      {({ Alerts }) => (
        <List
          label="Alerts"
          rows={Alerts}
          hasPanel={false}
          idOf={(row) => `${row.ID} ${row.Since}`}
          searchable={(row) => ({ text: `${row.Rule} ${row.Message}` })}
          isMuted={(row) => row.State === "resolved"}
          empty={
            <Empty text="No alert is firing, and none has fired recently." command="docker drover alert ls" />
          }
          columns={[
            {
              title: "Alert",
              width: 240,
              grow: 1,
              render: (row) => <span title={row.Message}>{sentence(row.Message)}</span>,
            },
            { ...stateColumn(alertState, 0), width: 110 },
            {
              title: "Since",
              width: 124,
              value: (row) => row.Since,
              render: (row) => <Time value={row.Since} />,
            },
            { title: "Rule", width: 140, value: (row) => row.Rule },
            {
              title: "Resolved",
              width: 124,
              value: (row) => row.Resolved,
              render: (row) => <Time value={row.Resolved} />,
            },
            {
              title: "",
              width: 40,
              render: (row) => (
                <ActionMenu
                  label={`Actions for ${row.Rule} ${row.Object}`}
                  actions={[silence(row.Rule, row.Object)]}
                />
              ),
            },
          ]}
        />
      )}
    </Loaded>
  );
}

function RuleList(): ReactElement {
  const removeRule = ({ Name, BuiltIn }: AlertRule) => ({
    ...removal({
      name: Name,
      permission: "manage",
      route: path`/drover/alerts/rules/${Name}`,
      command: docker("drover alert rule rm", Name),
    }),
    ...(BuiltIn && { label: "Reset", title: `Reset ${Name} to its defaults`, isDangerous: false }),
  });
  return (
    <Loaded query={useRead<AlertRule[]>("alert", "/drover/alerts/rules")}>
      {(rows) => (
        <List
          label="Rules"
          rows={rows}
          hasPanel={false}
          idOf={(row) => row.Name}
          searchable={(row) => ({ text: `${row.Name} ${row.Description}` })}
          empty={null}
          columns={[
            { title: "Name", width: 160, value: (row) => row.Name },
            {
              ...stateColumn(
                (row: AlertRule) =>
                  row.Enabled ? { tone: "ok", text: "Enabled" } : { tone: "off", text: "Disabled" },
                0,
              ),
              width: 110,
            },
            {
              title: "Fires when",
              width: 220,
              grow: 1,
              render: (row) => <span title={row.Description}>{row.Description}</span>,
            },
            {
              title: "Above",
              width: 76,
              isNumeric: true,
              render: (row) => (row.Above > 0 ? `${row.Above}%` : undefined),
            },
            { title: "For", width: 64, isNumeric: true, render: (row) => row.For },
            {
              title: "",
              width: 40,
              render: (row) => (
                <ActionMenu
                  label={`Actions for ${row.Name}`}
                  actions={[editRule(row), toggleRule(row), silence(row.Name), removeRule(row)]}
                />
              ),
            },
          ]}
        />
      )}
    </Loaded>
  );
}

function SilenceList(): ReactElement {
  const end = ({ ID, Rule }: Silence) =>
    removal({
      name: `the silence of ${Rule}`,
      permission: "operate",
      route: path`/drover/alerts/silences/${ID}`,
      command: docker("drover alert unsilence", ID),
    });
  return (
    <Loaded query={useRead<Silence[]>("alert", "/drover/alerts/silences", { every: 30 })}>
      {(rows) => (
        <List
          label="Silences"
          rows={rows}
          hasPanel={false}
          idOf={(row) => row.ID}
          searchable={(row) => ({ text: `${row.Rule} ${row.Object}` })}
          empty={
            <Empty
              text="Nothing is silenced."
              action={silence("all")}
              command="docker drover alert silence --for 2h node-down"
            />
          }
          columns={[
            { title: "Rule", width: 160, grow: 1, value: (row) => row.Rule },
            { title: "Object", width: 160, grow: 1, value: (row) => row.Object || "All" },
            {
              title: "Ends",
              width: 130,
              value: (row) => row.Until,
              render: (row) => <Time value={row.Until} />,
            },
            {
              title: "",
              width: 40,
              render: (row) => <ActionMenu label={`Actions for ${row.Rule}`} actions={[end(row)]} />,
            },
          ]}
        />
      )}
    </Loaded>
  );
}

export default function Alerts(): ReactElement {
  return (
    <Page title="Alerts" filter="Filter" primary={newRule}>
      <PageTabs
        parameter="view"
        tabs={{ Alerts: <AlertList />, Rules: <RuleList />, Silences: <SilenceList /> }}
      />
    </Page>
  );
}
