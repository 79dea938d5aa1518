import type { ReactElement } from "react";
import { lookUpName, newNetwork } from "../../actions/networks";
import { useContainers, useIsClustered, useNetworks } from "../../api/queries";
import type { Container, Network } from "../../api/types";
import { List } from "../../components/List";
import { Page, PageTabs } from "../../components/Page";
import { Empty, Loaded } from "../../components/states";
import { compareText } from "../../model/format";
import { containerName } from "../../model/states";
import { MeshMatrix } from "./MeshMatrix";

const predefined = ["bridge", "host", "none"];

export function subnetsOf(network: Network): string {
  return (network.IPAM.Config ?? []).map((each) => each.Subnet).join(", ");
}

export function addressIn(network: Network, container: Container): string | undefined {
  const endpoint = container.NetworkSettings?.Networks?.[network.Name];
  // Each engine has its own networks of the predefined names, and the list shows one of each.
  const isSame = endpoint?.NetworkID === network.Id || predefined.includes(network.Name);
  return isSame ? endpoint?.IPAddress : undefined;
}

export function Networks(): ReactElement {
  const running = useContainers().data?.filter((each) => each.State === "running") ?? [];
  const isClustered = useIsClustered();
  const list = (
    <Loaded query={useNetworks()}>
      {(rows) => (
        <List
          label="Networks"
          rows={rows}
          idOf={(row) => row.Id}
          searchable={(row) => ({ text: `${row.Name} ${row.Driver} ${subnetsOf(row)}` })}
          empty={
            <Empty
              text="There are no networks."
              action={newNetwork}
              command="docker network create backend"
            />
          }
          columns={[
            { title: "Name", width: 140, grow: 2, value: (row) => row.Name },
            {
              title: "Subnet",
              width: 150,
              grow: 1,
              value: subnetsOf,
              render: (row) => subnetsOf(row) && <code>{subnetsOf(row)}</code>,
            },
            {
              title: "Scope",
              width: 110,
              grow: 1,
              value: (row) =>
                row.Node?.Name ??
                (!isClustered ? "This host" : predefined.includes(row.Name) ? "Each node" : "Cluster"),
            },
            { title: "Driver", width: 100, grow: 1, value: (row) => row.Driver },
            {
              title: "Containers",
              width: 110,
              isNumeric: true,
              value: (row) => running.filter((each) => addressIn(row, each) !== undefined).length,
            },
          ]}
        />
      )}
    </Loaded>
  );
  const lookUp =
    isClustered && running.length > 0 && lookUpName(running.map(containerName).sort(compareText));
  return (
    <Page title="Networks" filter="Filter" primary={newNetwork} actions={[lookUp]}>
      <PageTabs parameter="view" tabs={{ Networks: list, Mesh: isClustered && <MeshMatrix /> }} />
    </Page>
  );
}
