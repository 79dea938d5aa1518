import dagre from "@dagrejs/dagre";
import { Boxes, Database, Globe, Network, Plug, Signpost } from "lucide-react";
import { useMemo, type ReactElement } from "react";
import { Link } from "wouter";
import { usePolicy, useRoutes, useUsage } from "../../api/queries";
import { Shape } from "../../components/Status";
import { rate } from "../../model/format";
import { membersOf, type Stack } from "../../model/stacks";
import { edgeText, topologyOf, type Vertex } from "../../model/topology";
import "../../styles/topology.css";

const box = { width: 184, height: 52 };
const icons = {
  route: Signpost,
  port: Plug,
  service: Boxes,
  network: Network,
  volume: Database,
  peer: Globe,
};

interface Layout {
  width: number;
  height: number;
  places: Map<string, { x: number; y: number }>;
}

type Structure = [ids: string[], edges: [string, string][]];

function layOutOnce([ids, edges]: Structure): Layout {
  const graph = new dagre.graphlib.Graph();
  graph.setGraph({ rankdir: "LR", ranksep: 104, nodesep: 20, marginx: 24, marginy: 24 });
  for (const id of ids) graph.setNode(id, { ...box });
  for (const [from, to] of edges) graph.setEdge(from, to, {});
  dagre.layout(graph);
  // Dagre gives an empty graph a size of minus infinity.
  const { width = 0, height = 0 } = ids.length > 0 ? graph.graph() : {};
  return { width, height, places: new Map(ids.map((id) => [id, graph.node(id)])) };
}

function crossingsOf({ places }: Layout, edges: Structure[1]): number {
  const ends = edges.map((edge) => edge.map((id) => places.get(id) ?? { x: 0, y: 0 }));
  const crosses = ([a, b]: (typeof ends)[number], [c, d]: (typeof ends)[number]) =>
    a && b && c && d && a.x === c.x && a.y < c.y && b.y > d.y;
  return ends.flatMap((one) => ends.filter((other) => crosses(one, other))).length;
}

// Dagre's result depends on the order of its input, so a small graph is tried in several.
function layOut([ids, edges]: Structure): Layout {
  const rotated = <T,>(items: T[], by: number) => [...items.slice(by), ...items.slice(0, by)];
  const layouts = Array.from({ length: ids.length > 30 ? 1 : Math.min(ids.length + 1, 12) }, (_, by) =>
    layOutOnce([rotated(ids, by), rotated(edges, by)]),
  );
  return layouts.reduce((best, each) => (crossingsOf(each, edges) < crossingsOf(best, edges) ? each : best));
}

function Box({ vertex, x, y }: { vertex: Vertex; x: number; y: number }): ReactElement {
  const Icon = icons[vertex.kind];
  const props = {
    className: `vertex ${vertex.kind}`,
    style: { ...box, left: x - box.width / 2, top: y - box.height / 2 },
  };
  const content = (
    <>
      <Icon aria-hidden />
      <strong title={vertex.name}>{vertex.name}</strong>
      {vertex.state && <Shape tone={vertex.state.tone} />}
      <small title={vertex.detail}>{vertex.detail}</small>
    </>
  );
  return vertex.link ? (
    <Link href={vertex.link} {...props}>
      {content}
    </Link>
  ) : (
    <div {...props}>{content}</div>
  );
}

export default function Topology({ stack }: { stack: Stack }): ReactElement {
  const { vertices, edges } = topologyOf(
    membersOf(stack),
    useRoutes().data?.Routes ?? [],
    stack.name,
    usePolicy(stack.name).data,
  );
  const usage = useUsage().routes;
  // The layout changes only with the structure.
  const structure = JSON.stringify([
    vertices.map((each) => each.id),
    edges.map((each) => [each.from, each.to]),
  ]);
  const { width, height, places } = useMemo(() => layOut(JSON.parse(structure) as Structure), [structure]);
  const placeOf = (id: string) => places.get(id) ?? { x: 0, y: 0 };
  return (
    <div className="topology" tabIndex={0} role="group" aria-label={`Topology of ${stack.name}`}>
      <div style={{ width, height }}>
        <svg width={width} height={height} aria-hidden>
          <marker
            id="arrow"
            viewBox="0 0 8 8"
            refX="8"
            refY="4"
            markerWidth="6"
            markerHeight="6"
            orient="auto"
          >
            <path d="M1 1L7 4L1 7" />
          </marker>
          {edges.map((edge) => {
            const { from, to, route, allowed, denied } = edge;
            const side = placeOf(from).x <= placeOf(to).x ? box.width / 2 : -box.width / 2;
            const verdict = denied ? "denied" : allowed && "allowed";
            const [x1, y1, x2, y2] = [
              placeOf(from).x + side,
              placeOf(from).y,
              placeOf(to).x - side,
              placeOf(to).y,
            ];
            const [middle, requests] = [(x1 + x2) / 2, usage.get(route ?? "")?.Requests];
            return (
              <g key={`${from} ${to}`} className={verdict}>
                <path
                  className={requests ? "busy" : undefined}
                  d={`M${x1} ${y1}C${middle} ${y1} ${middle} ${y2} ${x2} ${y2}`}
                  markerEnd={verdict && "url(#arrow)"}
                />
                {verdict && (
                  <text x={middle} y={(y1 + y2) / 2 + (side > 0 ? -7 : 16)}>
                    {edgeText(edge)}
                  </text>
                )}
                {requests !== undefined && (
                  <text x={middle} y={(y1 + y2) / 2 - 7}>
                    {rate(requests)}
                  </text>
                )}
              </g>
            );
          })}
        </svg>
        {vertices.map((vertex) => (
          <Box key={vertex.id} vertex={vertex} x={placeOf(vertex.id).x} y={placeOf(vertex.id).y} />
        ))}
      </div>
    </div>
  );
}
