// The repository that a stack follows: its fields, and the dialog that changes it.

import { dryRun, type Deployment } from "../api/deploy";
import type { GitLink, GitSource, Stack as StackRecord } from "../api/drover";
import type { Texts } from "../api/types";
import { docker, option, withoutCredentials } from "../model/commands";
import { action, type Action, type Field } from "./action";
import { gitFields } from "./catalogs";
import { planned } from "./deploy";

type Link = Partial<GitSource>;

export const linkFields: Record<string, Field> = {
  ...gitFields,
  file: { label: "Compose file", placeholder: "compose.yaml", hint: "Separate several files with commas." },
  poll: { label: "Poll", placeholder: "1m", hint: "How often new commits are deployed, or “off”." },
};

export function linkOf({ url = "", secret, ca, file = "", poll }: Texts): Link {
  const Files = file.split(",").flatMap((each) => each.trim() || []);
  return { URL: url.trim(), Secret: secret?.trim(), CA: ca, Files, Poll: poll?.trim() || undefined };
}

export function linkCommand(stack: string, link: Link): string {
  return docker(
    "drover stack deploy",
    stack || "NAME",
    "--git",
    withoutCredentials(link.URL ?? "") || "URL",
    option("-c", link.Files),
    option("--env-file", link.EnvFiles),
    option("--include", link.Include),
    option("--secret", link.Secret),
    link.CA && ["--ca", "ca.pem"],
    option("--poll", link.Poll),
  );
}

function valuesOf({ URL, Ref, Dir, Secret, CA, Files, Poll }: GitLink): Texts {
  const url = Ref || Dir ? `${URL}#${Ref}${Dir && `:${Dir}`}` : URL;
  return { url, secret: Secret, ca: CA, file: Files.join(", "), poll: Poll };
}

export function changeRepository({ Name, Revision }: StackRecord, current: GitLink): Action {
  const initial = valuesOf(current);
  const changedLink = (values: Texts): Link => {
    const link = linkOf(values);
    // The pinned SSH key is valid only for the same server.
    const HostKey = link.URL?.split("#")[0] === current.URL ? current.HostKey : undefined;
    return { ...link, HostKey, EnvFiles: current.EnvFiles, Include: current.Include };
  };
  const command = (values: Texts) => linkCommand(Name, changedLink(values));
  // A plan that followed each keystroke would send the secret to hosts whose names are half typed.
  return action<string>({
    label: "Change repository",
    submitLabel: "Review",
    permission: "deploy",
    needsQuorum: true,
    title: `Change the repository of ${Name}`,
    description: "Its newest commit is deployed. The stack keeps its variables, volumes and revisions.",
    fields: Object.fromEntries(
      Object.entries(linkFields).map(([key, field]) => [key, { ...field, initial: initial[key] }]),
    ),
    command,
    async next(values) {
      const body = { Git: changedLink(values) };
      const deployment: Deployment = { stack: Name, verb: "deploy", version: Revision, body };
      await dryRun(deployment);
      return planned({
        label: "Deploy",
        title: `Deploy ${Name}`,
        deployment,
        command: () => command(values),
      });
    },
  });
}
