import type { ReactElement } from "react";
import { action, type Action } from "../actions/action";
import { newData, removeData, rotateData, type DataKind } from "../actions/secrets";
import { useRead, useServices } from "../api/queries";
import type { DataObject } from "../api/types";
import { useParameter } from "../app/location";
import { ActionMenu } from "../components/buttons";
import { List } from "../components/List";
import { Page, PageTabs } from "../components/Page";
import { Empty, Loaded } from "../components/states";
import { Time } from "../components/values";
import { docker } from "../model/commands";
import { seconds } from "../model/format";
import { fromBase64 } from "../model/input";

function showConfig({ Spec }: DataObject): Action {
  return action({
    label: "Show",
    permission: "deploy",
    title: Spec.Name,
    // A config cannot be empty, so the server has blanked one that is.
    preview: () =>
      Spec.Data ? (
        <pre className="excerpt">{fromBase64(Spec.Data)}</pre>
      ) : (
        <p>The config is protected, so its content is hidden from your role.</p>
      ),
    command: () => docker("config inspect --pretty", Spec.Name),
  });
}

function DataList({ kind }: { kind: DataKind }): ReactElement {
  const services = useServices().data ?? [];
  const usersOf = ({ ID }: DataObject) =>
    services
      .filter(({ Spec }) => {
        const { Secrets = [], Configs = [] } = Spec.TaskTemplate.ContainerSpec;
        return Secrets.some((each) => each.SecretID === ID) || Configs.some((each) => each.ConfigID === ID);
      })
      .map((service) => service.Spec.Name);
  return (
    <Loaded query={useRead<DataObject[]>(kind, `/${kind}s`)}>
      {(rows) => (
        <List
          label={`${kind}s`}
          rows={rows}
          hasPanel={false}
          idOf={(row) => row.ID}
          searchable={(row) => ({ text: row.Spec.Name })}
          empty={
            <Empty
              text={`There are no ${kind}s yet.`}
              action={newData(kind)}
              command={`docker ${kind} create NAME FILE`}
            />
          }
          columns={[
            { title: "Name", width: 160, grow: 1, value: (row) => row.Spec.Name },
            { title: "Used by", width: 160, grow: 2, value: (row) => usersOf(row).join(", ") },
            {
              title: "Changed",
              width: 130,
              value: (row) => seconds(row.UpdatedAt),
              render: (row) => <Time value={row.UpdatedAt} />,
            },
            {
              title: "",
              width: 40,
              render: (row) => (
                <ActionMenu
                  label={`Actions for ${row.Spec.Name}`}
                  actions={[
                    kind === "config" && showConfig(row),
                    rotateData(kind, row),
                    removeData(kind, row),
                  ]}
                />
              ),
            },
          ]}
        />
      )}
    </Loaded>
  );
}

export default function Secrets(): ReactElement {
  const [view] = useParameter("view");
  return (
    <Page title="Secrets" filter="Filter" primary={newData(view === "configs" ? "config" : "secret")}>
      <PageTabs
        parameter="view"
        tabs={{ Secrets: <DataList kind="secret" />, Configs: <DataList kind="config" /> }}
      />
    </Page>
  );
}
