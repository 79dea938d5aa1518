import { remove } from "../api/client";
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

export function removeImages(label: string, images: Image[]): Action {
  const names = images.flatMap(namesOf);
  return action({
    label,
    permission: label === "Prune" ? "manage" : "deploy",
    title: label === "Prune" ? "Remove unused images" : `Remove ${names[0]}`,
    description: "These images are removed from all nodes. One that no registry has cannot be pulled again.",
    affected: names,
    isDangerous: true,
    command: () => docker("image rm", names),
    run: () => forEach(names, String, (name) => remove(`/images/${encodeURI(name)}`)),
  });
}
