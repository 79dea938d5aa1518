// The repository that a stack follows: its fields, and the dialog that changes it.

import { get, path } from "../api/client";
import { dryRun, type Deployment } from "../api/deploy";
import type { GitLink, GitSource, Stack as StackRecord } from "../api/drover";
import type { Texts } from "../api/types";
import { docker, option, withoutCredentials } from "../model/commands";
import { changedNames } from "../model/deploy";
import { action, type Action, type Field } from "./action";
import { gitFields } from "./catalogs";
import { planned } from "./deploy";

type Link = Partial<GitSource>;

export const linkFields: Record<string, Field> = {
  ...gitFields,
  file: { label: "Compose file", placeholder: "compose.yaml", hint: "Separate several files with commas." },
  poll: { label: "Poll", placeholder: "1m", hint: "How often new commits are deployed, or “off”." },
};

function fileNames(text = ""): string[] {
  return text.split(",").flatMap((each) => each.trim() || []);
}

export function linkOf({ url = "", secret, ca, file, envFiles, include, poll }: Texts): Link {
  return {
    URL: url.trim(),
    Secret: secret?.trim(),
    CA: ca,
    Files: fileNames(file),
    EnvFiles: fileNames(envFiles),
    Include: fileNames(include),
    Poll: poll?.trim() || undefined,
  };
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

function valuesOf({ URL, Ref, Dir, Secret, CA, Files, EnvFiles = [], Include = [], Poll }: GitLink): Texts {
  const url = Ref || Dir ? `${URL}#${Ref}${Dir && `:${Dir}`}` : URL;
  const [file = "", envFiles = "", include = ""] = [Files, EnvFiles, Include].map((each) => each.join(", "));
  return { url, secret: Secret, ca: CA, file, poll: Poll, envFiles, include };
}

/** Returns the stack. Throws if its link has changed, which need not have created a revision. */
async function requireLink(stack: string, expected: Texts): Promise<StackRecord> {
  const now = await get<StackRecord>(path`/drover/stacks/${stack}`);
  if (now.Git && changedNames(expected, valuesOf(now.Git)).length === 0) return now;
  throw new Error("Someone else has changed the repository meanwhile. Open this dialog again to see it.");
}

export function changeRepository({ Name, State }: StackRecord, current: GitLink): Action {
  const initial = valuesOf(current);
  const fields: Record<string, Field> = {
    ...linkFields,
    envFiles: { label: "Files with variables", placeholder: ".env", isAdvanced: !initial.envFiles },
    include: { label: "Additional files", isAdvanced: !initial.include },
  };
  const changedLink = (values: Texts): Link => {
    const link = linkOf(values);
    // The pinned SSH key is valid only for the same server.
    return { ...link, HostKey: link.URL?.split("#")[0] === current.URL ? current.HostKey : undefined };
  };
  const command = (values: Texts) => linkCommand(Name, changedLink(values));
  // A plan that followed each keystroke would send the secret to hosts whose names are half typed.
  return action<string>({
    label: "Change repository",
    submitLabel: "Review",
    permission: "deploy",
    needsQuorum: true,
    title: `Change the repository of ${Name}`,
    description: `Its newest commit is deployed${State === "stopped" ? ", which starts the stack" : ""}. The stack keeps its variables, volumes and revisions.`,
    fields: Object.fromEntries(
      Object.entries(fields).map(([key, field]) => [key, { ...field, initial: initial[key] }]),
    ),
    command,
    async next(values) {
      const { Revision } = await requireLink(Name, initial);
      const body = { Git: changedLink(values) };
      const deployment: Deployment = { stack: Name, verb: "deploy", version: Revision, body };
      await dryRun(deployment);
      return planned({
        label: "Deploy",
        title: `Deploy ${Name}`,
        description: `The stack will follow ${withoutCredentials(body.Git.URL ?? "")}.`,
        deployment,
        prepare: () => requireLink(Name, initial),
        command: () => command(values),
      });
    },
  });
}
