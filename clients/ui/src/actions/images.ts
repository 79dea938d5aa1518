import { post, remove } from "../api/client";
import { pullImage } from "../api/operations";
import type { Image } from "../api/types";
import { docker } from "../model/commands";
import { shortId } from "../model/format";
import { action, forEach, type Action } from "./action";

export function namesOf(image: Image): string[] {
  const tags = (image.RepoTags ?? []).filter((tag) => tag !== "<none>:<none>");
  return tags.length > 0 ? tags : [shortId(image.Id)];
}

export const pull = action({
  label: "Pull image",
  permission: "deploy",
  title: "Pull an image",
  description:
    "For an image that needs credentials, add its registry or run the command after “docker login”.",
  fields: { image: { label: "Image", placeholder: "nginx:1.27", isRequired: true } },
  command: ({ image }) => docker("pull", image.trim() || "IMAGE"),
  run: ({ image }, { progress }) => pullImage(image.trim(), progress),
});

// Only droverd knows which images the services and the stored revisions need.
export function pruneImages(withoutContainer: string[]): Action {
  return action({
    label: "Prune",
    permission: "manage",
    title: "Remove unused images",
    description:
      "No container uses these images on the nodes that store them. They are removed, except for two copies of each that a service or a stack's revision needs. One that no registry has cannot be pulled again.",
    affected: withoutContainer,
    isDangerous: true,
    command: () => docker("image prune --all"),
    run: () => post("/images/prune", { query: { filters: { dangling: ["false"] } } }).then(() => undefined),
  });
}

export function removeImage(image: Image): Action {
  const names = namesOf(image);
  return action({
    label: "Remove",
    permission: "deploy",
    title: `Remove ${names[0]}`,
    description: "These images are removed from all nodes. One that no registry has cannot be pulled again.",
    affected: names,
    isDangerous: true,
    command: () => docker("image rm", names),
    run: () => forEach(names, String, (name) => remove(`/images/${encodeURI(name)}`)),
  });
}
