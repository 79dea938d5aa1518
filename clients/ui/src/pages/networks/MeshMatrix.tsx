import type { ReactElement } from "react";
import { useNodes, useRead } from "../../api/queries";
import type { Mesh } from "../../api/drover";
import type { ClusterNode } from "../../api/types";
import { useParameter } from "../../app/location";
import { Body, Section } from "../../components/Page";
import { Loaded } from "../../components/states";
import { Status } from "../../components/Status";
import { None } from "../../components/values";
import { compareText, latency, sentence } from "../../model/format";
import { isUp, type State } from "../../model/states";

// Each row is a request, which probes all of that node's peers.
const maxRows = 20;

function peerState({ Reachability, RoundTripMicroseconds: time }: Mesh["Peers"][number]): State {
  if (Reachability !== "open") return { tone: "warn", text: sentence(Reachability) };
  return { tone: "ok", text: time ? latency(time / 1e6) : "Reachable" };
}

function MeshRow({ from, nodes }: { from: ClusterNode; nodes: ClusterNode[] }): ReactElement {
  const mesh = useRead<Mesh>("mesh", "/drover/network", {
    query: { node: from.ID },
    every: 10,
    enabled: isUp(from),
  });
  const error = isUp(from) ? (mesh.error?.message ?? mesh.data?.Error) : "Down";
  return (
    <tr>
      <th scope="row">{from.Description.Hostname}</th>
      {error ? (
        <td colSpan={nodes.length}>
          <Status state={{ tone: isUp(from) ? "bad" : "down", text: sentence(error) }} />
        </td>
      ) : (
        nodes.map(({ ID }) => {
          const peer = mesh.data?.Peers.find((each) => each.ID === ID);
          return <td key={ID}>{peer ? <Status state={peerState(peer)} /> : <None />}</td>;
        })
      )}
    </tr>
  );
}

export function MeshMatrix(): ReactElement {
  const [filter] = useParameter("filter");
  return (
    <Loaded query={useNodes()}>
      {(all) => {
        const nodes = all.toSorted((a, b) => compareText(a.Description.Hostname, b.Description.Hostname));
        const rows = nodes.filter((node) => node.Description.Hostname.includes(filter));
        return (
          <Body>
            <Section title="Round trips through the overlay network">
              <div className="matrix" tabIndex={0}>
                <table>
                  <thead>
                    <tr>
                      <th scope="col">From, to</th>
                      {nodes.map((node) => (
                        <th key={node.ID} scope="col">
                          {node.Description.Hostname}
                        </th>
                      ))}
                    </tr>
                  </thead>
                  <tbody>
                    {rows.slice(0, maxRows).map((node) => (
                      <MeshRow key={node.ID} from={node} nodes={nodes} />
                    ))}
                  </tbody>
                </table>
              </div>
              {rows.length > maxRows && <None>Use the filter to see the rows of other nodes.</None>}
            </Section>
          </Body>
        );
      }}
    </Loaded>
  );
}
