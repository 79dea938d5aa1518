import { useQueries } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { namesOf, pruneImages, pull, removeImage } from "../actions/images";
import { get } from "../api/client";
import { useContainers, useNodes, useRead } from "../api/queries";
import type { Image } from "../api/types";
import { ActionMenu } from "../components/buttons";
import { List } from "../components/List";
import { Page } from "../components/Page";
import { Empty, Loaded } from "../components/states";
import { Copyable, Middle, Time } from "../components/values";
import { bytes, compareText, shortId } from "../model/format";
import { groupBy } from "../model/stacks";
import { isUp } from "../model/states";

/** The merged list does not say where an image is, so each node's list is read too. */
function useImagesOfNodes(): [node: string, images: Image[] | undefined][] {
  const nodes = (useNodes().data ?? [])
    .filter(isUp)
    .map((node) => node.Description.Hostname)
    .sort(compareText);
  const lists = useQueries({
    queries: nodes.map((node) => ({
      queryKey: ["image", node],
      queryFn: () => get<Image[]>("/images/json", { query: { filters: { node: [node] } } }),
    })),
  });
  return nodes.map((node, index) => [node, lists[index]?.data]);
}

export default function Images(): ReactElement {
  const images = useRead<Image[]>("image", "/images/json");
  const containers = useContainers(true).data;
  const ofNodes = useImagesOfNodes();
  const names = ofNodes.map(([node, list]) => [node, new Set(list?.flatMap(namesOf))] as const);
  const nodesOf = (image: Image) =>
    names.flatMap(([node, known]) => (namesOf(image).some((name) => known.has(name)) ? node : []));
  // An image has different IDs in the engine's two image stores, so its names count too.
  const byId = groupBy(containers ?? [], (each) => each.ImageID);
  const byName = groupBy(containers ?? [], (each) =>
    each.Image.replace(/@sha256:.*/, "").replace(/^(.*\/)?[^:/]+$/, "$&:latest"),
  );
  const usersOf = (image: Image) =>
    new Set(
      [byId.get(image.Id), ...namesOf(image).map((name) => byName.get(name))].flatMap((each) => each ?? []),
    ).size;
  // Each node prunes by its own containers, and two nodes can have different images of one name.
  const unusedOn = (node: string | undefined, list: Image[] = []) =>
    list
      .filter(({ Id }) => !byId.get(Id)?.some((each) => !node || each.Node?.Name === node))
      .flatMap(namesOf)
      .map((name) => (node ? `${name} on ${node}` : name));
  const isComplete = containers && images.data && ofNodes.every(([, list]) => list);
  const prune =
    isComplete &&
    pruneImages(
      ofNodes.length > 0
        ? ofNodes.flatMap((each) => unusedOn(...each)).sort(compareText)
        : unusedOn(undefined, images.data),
    );
  return (
    <Page title="Images" filter="Filter, or node:" primary={pull} actions={[prune]}>
      <Loaded query={images}>
        {(rows) => (
          <List
            label="Images"
            rows={rows}
            hasPanel={false}
            idOf={(row) => row.Id}
            searchable={(row) => ({
              text: `${namesOf(row).join(" ")} ${shortId(row.Id)}`,
              fields: { node: () => nodesOf(row) },
            })}
            empty={<Empty text="There are no images yet." action={pull} command="docker pull nginx" />}
            columns={[
              {
                title: "Name",
                width: 200,
                grow: 3,
                value: (row) => namesOf(row)[0],
                render: (row) => <Middle text={namesOf(row).join(", ")} />,
              },
              {
                title: "Size",
                width: 90,
                isNumeric: true,
                value: (row) => row.Size,
                render: (row) => bytes(row.Size),
              },
              { title: "Nodes", width: 130, grow: 2, value: (row) => nodesOf(row).join(", ") },
              { title: "Containers", width: 104, isNumeric: true, value: usersOf },
              {
                title: "Created",
                width: 130,
                value: (row) => row.Created,
                render: (row) => <Time value={row.Created} />,
              },
              {
                title: "ID",
                width: 120,
                render: (row) => <Copyable text={row.Id} shown={shortId(row.Id)} />,
              },
              {
                title: "",
                width: 40,
                render: (row) => (
                  <ActionMenu label={`Actions for ${namesOf(row)[0]}`} actions={[removeImage(row)]} />
                ),
              },
            ]}
          />
        )}
      </Loaded>
    </Page>
  );
}
