import type { ReactElement } from "react";
import { editEnvironment, newEnvironment, removeEnvironment } from "../../actions/access/environments";
import type { Environment } from "../../api/drover";
import { Page } from "../../components/Page";
import { AccessList, useAccessList } from "./lists";

export default function Environments(): ReactElement {
  return (
    <Page title="Environments" filter="Filter" primary={newEnvironment}>
      <AccessList<Environment>
        label="Environments"
        query={useAccessList("environments")}
        hasPanel
        columns={[
          { title: "Name", width: 130, grow: 1, value: (row) => row.Name },
          { title: "Nodes", width: 160, grow: 2, value: (row) => row.Nodes.toSorted().join(", ") },
          { title: "Exceptions", width: 160, grow: 2, value: (row) => row.Allow.join(", ") },
          {
            title: "Majority",
            width: 120,
            value: (row) => (row.RequireMajority ? "Required" : "Not required"),
          },
        ]}
        actionsOf={(row) => [editEnvironment(row), removeEnvironment(row)]}
        empty={null}
      />
    </Page>
  );
}
