import type { ReactElement } from "react";
import type { Action } from "../../actions/action";
import { planned, sync } from "../../actions/deploy";
import type { Additions } from "../../actions/firstDeploy";
import type { Stack as StackRecord, StackFiles } from "../../api/drover";
import { requireUnchanged, useStackFiles, type Deployment } from "../../api/deploy";
import type { Texts } from "../../api/types";
import { ActionButton } from "../../components/buttons";
import { Changed } from "../../components/PlanView";
import { Failure, Loaded, Warning } from "../../components/states";
import { docker, option } from "../../model/commands";
import { changedNames, editedSource, variableChanges, withVariables } from "../../model/deploy";
import { applied } from "../../model/settings";
import { AppSettings } from "../catalog/AppForm";
import { FileSet } from "./FileSet";
import { useDraft, type Draft } from "./useDraft";

const keptChoice = "as in the last deployment";

function chosen(onFailure?: string): string | undefined {
  return onFailure === keptChoice ? undefined : onFailure;
}

/** A stack from Git sends only its variables, because files would unlink it. */
export function review(
  name: string,
  saved: StackFiles,
  draft: Draft,
  isFromGit: boolean,
  onDone: () => void,
  additions?: Additions,
): Action {
  const Variables = variableChanges(saved.Variables, draft.variables);
  const exists = Object.keys(saved.Files).length > 0;
  // A conversion that is completed here must not update the images either.
  const resolution = ({ images }: Texts) =>
    draft.selection ? "local" : exists && !images ? "changed" : undefined;
  // The files of a new stack are the user's own, unless a conversion has adapted them already.
  const unedited = exists || draft.selection ? saved.Files : { ...draft.files, ...draft.uploaded };
  const deploymentOf = (values: Texts): Deployment => ({
    stack: name,
    verb: "deploy",
    version: draft.base,
    query: { "resolve-image": resolution(values) },
    body: {
      ...(isFromGit ? {} : editedSource(saved, additions?.files(values) ?? draft.files, unedited)),
      Variables,
    },
  });
  const variables = Object.keys(Variables).join(", ");
  return planned({
    label: "Review",
    submitLabel: "Deploy",
    title: `Deploy ${name}`,
    fields: {
      ...additions?.fields,
      message: { label: "Message", placeholder: "What changes, and why", isHalf: true },
      onFailure: {
        label: "If a service fails",
        options: [...(saved.Revision > 0 ? [keptChoice] : []), "pause", "rollback"],
        isHalf: true,
      },
      ...(exists && {
        images: { label: "Also update the other images to the newest of their tags", kind: "check" },
      }),
    },
    deployment: deploymentOf,
    bodyOf: ({ message, onFailure }) => ({ Message: message, OnFailure: chosen(onFailure) }),
    diff: (values) => (
      <>
        <Changed before={saved.Files} after={() => additions?.files(values) ?? draft.files} />
        {variables && <p>Changed variables: {variables}</p>}
      </>
    ),
    command: ({ message, onFailure, ...values }) =>
      withVariables(
        docker(
          "drover stack deploy",
          name,
          !isFromGit && option("-c", saved.ComposeFiles ?? "compose.yaml"),
          !isFromGit && option("--env-file", saved.EnvFiles),
          option("--resolve-image", resolution(values)),
          option("-m", message),
          option("--on-failure", chosen(onFailure)),
        ),
        Variables,
      ),
    prepare: () => requireUnchanged(name, saved),
    onDone,
  });
}

function originOf({ Git, Revision }: StackRecord): string {
  if (Git) return `Revision ${Revision}, read-only. The stack follows ${Git.URL}${Git.Ref && `#${Git.Ref}`}`;
  return Revision > 0
    ? `Revision ${Revision}`
    : "Generated from the services. Deploy it to create the first revision.";
}

function Editing({ record, saved }: { record: StackRecord; saved: StackFiles }): ReactElement {
  const { Name, Git } = record;
  const [stored, save] = useDraft(Name);
  const draft = {
    base: saved.Revision,
    original: { Files: saved.Files, Variables: saved.Variables },
    files: saved.Files,
    variables: saved.Variables,
    ...stored,
    ...(Git && { files: saved.Files }),
  };
  const edit = (next: Draft) => {
    const changed = [
      ...changedNames(saved.Files, next.files),
      ...changedNames(saved.Variables, next.variables),
    ];
    save(changed.length > 0 ? next : undefined);
  };
  const isOutdated =
    draft.base !== saved.Revision || changedNames(draft.original.Files, saved.Files).length > 0;
  // The files and variables that this edit has not touched become those of the new revision.
  const rebase = () =>
    edit({
      base: saved.Revision,
      original: { Files: saved.Files, Variables: saved.Variables },
      files: Git ? saved.Files : applied(saved.Files, variableChanges(draft.original.Files, draft.files)),
      variables: applied(saved.Variables, variableChanges(draft.original.Variables, draft.variables)),
    });
  return (
    <>
      <div className="toolbar">
        <span className="muted origin">{stored ? "Your edit is not deployed yet." : originOf(record)}</span>
        {stored && (
          <button type="button" className="button" onClick={() => save()}>
            Discard
          </button>
        )}
        {Git && <ActionButton action={sync(record)} isPrimary={!stored} />}
        {isOutdated ? (
          <button type="button" className="button" onClick={rebase}>
            Keep my edit
          </button>
        ) : (
          (stored || !Git) && (
            <ActionButton action={review(Name, saved, draft, !!Git, () => save())} isPrimary />
          )
        )}
      </div>
      {isOutdated && (
        <Warning>
          Revision {saved.Revision} was deployed while you were editing. The editor now marks how your text
          differs from it. Copy what should stay, and choose “Keep my edit”.
        </Warning>
      )}
      {Git?.Error && <Failure error={`The last sync failed: ${Git.Error}`} />}
      <FileSet
        files={draft.files}
        variables={draft.variables}
        original={Git ? undefined : saved.Files}
        composeFiles={saved.ComposeFiles}
        secrets={saved.Secrets}
        setFiles={Git ? undefined : (files) => edit({ ...draft, files })}
        setVariables={(variables) => edit({ ...draft, variables })}
      />
    </>
  );
}

export function Files({ record }: { record: StackRecord }): ReactElement {
  return (
    <Loaded query={useStackFiles(record)}>
      {(saved) =>
        record.Template ? (
          <AppSettings stack={record.Name} installed={record.Template} saved={saved} />
        ) : (
          <Editing record={record} saved={saved} />
        )
      }
    </Loaded>
  );
}
