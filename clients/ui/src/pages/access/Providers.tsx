import type { ReactElement } from "react";
import * as actions from "../../actions/access/providers";
import type { SignInProvider } from "../../api/drover";
import { Page } from "../../components/Page";
import { Empty } from "../../components/states";
import { AccessList, timeColumn, useAccessList } from "./lists";

export default function Providers(): ReactElement {
  return (
    <Page
      title="Providers"
      filter="Filter"
      primary={actions.addProvider("oidc")}
      actions={[actions.addProvider("github"), actions.addProvider("ldap")]}
    >
      <AccessList<SignInProvider>
        label="Providers"
        query={useAccessList("providers")}
        hasPanel
        columns={[
          { title: "Name", width: 130, grow: 1, value: (row) => row.Name },
          { title: "Type", width: 140, value: (row) => actions.providerTitles[row.Type] },
          {
            title: "Server",
            width: 200,
            grow: 2,
            value: ({ Settings }) => Settings.issuer ?? Settings.url,
          },
          timeColumn("Added", (row) => row.CreatedAt),
        ]}
        actionsOf={(row) => [
          actions.testProvider(row),
          actions.editProvider(row),
          actions.removeProvider(row),
        ]}
        empty={
          <Empty
            text="Users sign in with local passwords. Add OpenID Connect, GitHub or LDAP to use existing accounts."
            command="docker drover provider create corp --file provider.yaml"
          />
        }
      />
    </Page>
  );
}
