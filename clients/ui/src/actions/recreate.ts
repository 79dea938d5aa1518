// Dialogs that replace a container with a changed one.

import { path, post } from "../api/client";
import type { RecreatedContainer } from "../api/drover";
import { containersKey, queryClient } from "../api/queries";
import type { ContainerDetails, Texts } from "../api/types";
import { replaceInLocation } from "../app/location";
import { basicsPatch, readBasics, recreateCommand, type Patch } from "../model/containerSettings";
import { variableChanges } from "../model/deploy";
import { labelLines, parseLabels } from "../model/input";
import { action, type Action } from "./action";

interface Edit extends Pick<Action, "label" | "title" | "description" | "fields" | "preview"> {
  /** Throws if a field is not valid. */
  patch(values: Texts): Patch;
}

export function recreation(name: string, { Id }: ContainerDetails, edit: Edit): Action {
  const { label, title, description = "", fields, preview } = edit;
  return action<string>({
    label,
    title,
    fields,
    preview,
    submitLabel: "Recreate",
    description: `${description} A new container replaces this one, and keeps its volumes. Files outside of volumes are lost. If the new one fails, this one is restored.`,
    permission: "admin",
    needsQuorum: true,
    command: (values) => recreateCommand(name, edit.patch(values), !!values.pull),
    async run(values, { progress }) {
      const { Variables, ...Changes } = edit.patch(values);
      progress("Waiting for the new container");
      const created = await post<RecreatedContainer>(path`/drover/containers/${Id}/recreate`, {
        body: { Changes, Variables, Pull: !!values.pull },
      });
      await queryClient.invalidateQueries({ queryKey: containersKey });
      replaceInLocation(Id, created.Id);
      return undefined;
    },
  });
}

export function editContainer(name: string, details: ContainerDetails): Action {
  const basics = readBasics(details);
  const shown = labelLines(details.Config.Labels)
    .filter((line) => !line.includes("\n"))
    .join("\n");
  return recreation(name, details, {
    label: "Container",
    title: `Edit ${name}`,
    fields: {
      image: { label: "Image", initial: basics.image, isRequired: true },
      pull: { label: "Pull the newest image of this tag", kind: "check" },
      command: {
        label: "Command",
        about: "The command has",
        // A field of one line would drop the line breaks of a script.
        kind: basics.command?.includes("\n") ? "lines" : undefined,
        initial: basics.command,
        placeholder: "The image's command",
      },
      ports: { label: "Published ports", initial: basics.ports, placeholder: "8080:80", isHalf: true },
      restart: {
        label: "Restart policy",
        options: ["unless-stopped", "always", "on-failure", "no"],
        initial: basics.restart,
        isHalf: true,
      },
      labels: { label: "Labels", kind: "lines", initial: shown, isAdvanced: true },
    },
    patch(values) {
      const Labels = variableChanges(parseLabels(shown), parseLabels(values.labels ?? ""));
      return { ...basicsPatch(details, values), ...(Object.keys(Labels).length > 0 && { Labels }) };
    },
  });
}
