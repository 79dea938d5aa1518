import type { ReactElement } from "react";
import { connectContainer, removeNetwork } from "../../actions/networks";
import { useContainers, useNetworks } from "../../api/queries";
import type { Container, Network } from "../../api/types";
import { goTo, linkTo } from "../../app/location";
import { DataTable } from "../../components/DataTable";
import { Body, Missing, Page, Section } from "../../components/Page";
import { Loaded } from "../../components/states";
import { Copyable, Facts, Lines, None } from "../../components/values";
import { compareText, shortId } from "../../model/format";
import { labelLines } from "../../model/input";
import { containerName, displayName, serviceLabel } from "../../model/states";
import { addressIn, subnetsOf } from "./Networks";

function Details({ network }: { network: Network }): ReactElement {
  const running = useContainers().data?.filter((each) => each.State === "running") ?? [];
  const isMember = (container: Container) => addressIn(network, container) !== undefined;
  // The networks of a task are part of its service's spec.
  const namesOf = (members: boolean) =>
    running
      .filter((each) => isMember(each) === members && !(serviceLabel in each.Labels))
      .map(containerName)
      .sort(compareText);
  return (
    <Page
      title={network.Name}
      primary={connectContainer("Connect", network, namesOf(false))}
      actions={[connectContainer("Disconnect", network, namesOf(true)), removeNetwork(network)]}
    >
      <Body>
        <Section title="Members">
          <DataTable
            label="Members"
            rows={running.filter(isMember)}
            idOf={(row) => row.Id}
            open={(row) => goTo(linkTo("containers", row.Id))}
            empty={<None>No running container is connected.</None>}
            columns={[
              { title: "Container", width: 160, grow: 2, value: displayName },
              {
                title: "Address",
                width: 130,
                grow: 1,
                value: (row) => addressIn(network, row),
                render: (row) => <code>{addressIn(network, row)}</code>,
              },
              { title: "Node", width: 100, grow: 1, value: (row) => row.Node?.Name },
            ]}
          />
        </Section>
        <Section title="Details">
          <Facts
            rows={[
              ["ID", <Copyable text={network.Id} shown={shortId(network.Id)} />],
              ["Driver", network.Driver],
              ["Subnet", subnetsOf(network) || undefined],
              ["Outside access", network.Internal ? "No" : "Yes"],
              ["Labels", <Lines lines={labelLines(network.Labels)} empty="None" />],
            ]}
          />
        </Section>
      </Body>
    </Page>
  );
}

export default function NetworkPage({ id }: { id: string }): ReactElement {
  return (
    <Loaded query={useNetworks()}>
      {(all) => {
        const network = all.find((each) => each.Id === id || each.Name === id);
        return network ? <Details network={network} /> : <Missing kind="network" />;
      }}
    </Loaded>
  );
}
