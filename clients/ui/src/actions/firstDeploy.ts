// The fields with which the review of a new stack adds a domain and backups to its file.

import type { BackupTarget } from "../api/drover";
import type { Texts } from "../api/types";
import { requirePathsServedByNew } from "../model/domainPaths";
import { domainLabels } from "../model/input";
import { isCoveredVolume, isHostDirectory, writableMounts } from "../model/mounts";
import { anyRoute } from "../model/routeLabels";
import {
  defaultComposeFiles,
  editSettings,
  inheritedFrom,
  keysOf,
  readSettings,
} from "../model/stackSettings";
import type { Field } from "./action";

export interface Additions {
  fields: Record<string, Field>;
  /** Throws if a field is not valid. */
  files(values: Texts): Texts;
}

const targetLabel = "io.drover.backup.target";

function additionsOf(stack: string, Files: Texts, targets: string[], urls: string[]): Additions {
  const ComposeFiles = defaultComposeFiles(Files);
  const services = keysOf({ Files, ComposeFiles }, "services");
  const settings = services.map((name) => ({ name, ...readSettings({ Files, ComposeFiles }, name) }));
  const canEdit = (name: string) => {
    try {
      return !!editSettings({ Files, ComposeFiles }, name, "labels", { [targetLabel]: "any" });
    } catch {
      return false;
    }
  };
  const unprotected = settings.filter(
    ({ name, labels, mounts }) =>
      !labels[targetLabel] && writableMounts(mounts).some(isCoveredVolume) && canEdit(name),
  );
  const directories = settings.flatMap(({ mounts }) => writableMounts(mounts).filter(isHostDirectory));
  const isRouted = settings.some(
    ({ name, labels, environment }) =>
      anyRoute(labels, environment) ?? inheritedFrom({ Files, ComposeFiles }, name),
  );
  const hasDomain = ({ domain }: Texts) => !!domain?.trim();
  const fields: Record<string, Field> = {
    ...(!isRouted && {
      domain: { label: "Domain", placeholder: "www.example.com", hint: "Optional. It is served with HTTPS." },
      service: {
        label: "Service for this domain",
        options: services.length > 1 ? ["", ...services] : services,
        isRequired: true,
        isHalf: true,
        when: hasDomain,
      },
      port: {
        label: "Container port",
        placeholder: "The lowest exposed port, or 80",
        isHalf: true,
        when: hasDomain,
      },
    }),
    ...(unprotected.length > 0 &&
      targets.length > 0 && {
        target: {
          label: "Back up its volumes daily to",
          options: [...targets, ""],
          hint:
            directories.length > 0
              ? "Host directories are not included. Add them afterwards, under Configure."
              : undefined,
        },
      }),
  };
  return {
    fields,
    files({ domain = "", service = "", port = "", target }) {
      const route = domainLabels(`${stack}-${service}`, domain, port);
      requirePathsServedByNew(route, urls);
      const edits: [string, Texts][] = [
        [service, route],
        ...unprotected.map(({ name }): [string, Texts] => [name, target ? { [targetLabel]: target } : {}]),
      ];
      return edits.reduce(
        (files, [name, labels]) => editSettings({ Files: files, ComposeFiles }, name, "labels", labels),
        Files,
      );
    },
  };
}

/** `urls` has those of all routes. Only admins can list the `targets`. */
export function firstAdditions(
  stack: string,
  files: Texts,
  urls: string[],
  targets: BackupTarget[] = [],
): Additions | undefined {
  try {
    return additionsOf(
      stack,
      files,
      targets.filter((each) => !each.ReadOnly).map((each) => each.Name),
      urls,
    );
  } catch {
    return undefined; // the plan names the mistake in the file
  }
}
