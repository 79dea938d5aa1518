import { useState, type ReactElement } from "react";
import { currentAction } from "../../actions/action";
import { convertProject } from "../../actions/convert";
import { firstAdditions } from "../../actions/firstDeploy";
import { path as route } from "../../api/client";
import type { StackFiles } from "../../api/drover";
import { useBackupTargets, useRead } from "../../api/queries";
import type { Texts } from "../../api/types";
import { useClusterUrls } from "../../api/urls";
import { goTo, linkTo, useParameter } from "../../app/location";
import { FormField } from "../../components/FormField";
import { Choice } from "../../components/buttons";
import { Page } from "../../components/Page";
import { Failure, Warning } from "../../components/states";
import { noFiles } from "../../model/deploy";
import { neededVariables } from "../../model/env";
import { passedVariables } from "../../model/passedVariables";
import { projectFiles } from "../../model/project";
import { unusedFiles } from "../../model/stackSettings";
import { isProject } from "../../model/stacks";
import { example, locateUploads, misplacedFiles, type Upload } from "../../model/uploads";
import { review } from "./Files";
import { FileSet } from "./FileSet";
import { useGitSource } from "./GitSource";
import { useDraft, type Draft } from "./useDraft";
import { useStacks } from "./useStacks";

const maxUpload = 512 * 1024;

/** Returns the texts by name. */
async function readUploads(chosen: File[]): Promise<Texts> {
  if (chosen.reduce((total, file) => total + file.size, 0) > maxUpload)
    throw new Error("The files have more than 512 KiB. Deploy them with “docker drover stack deploy”.");
  const entries = chosen.map(async (file) => {
    const text = await file.text();
    if (text.includes("\uFFFD")) throw new Error(`${file.name} is not text in UTF-8.`);
    return [file.name, text] as const;
  });
  return Object.fromEntries(await Promise.all(entries));
}

export default function NewStack(): ReactElement {
  const [source, setSource] = useParameter("new");
  const [project] = useParameter("convert");
  const [name, setName] = useState(project);
  const git = useGitSource(name);
  const [error, setError] = useState<unknown>();
  const existing = useStacks().find((each) => each.name === name);
  const ComposeFiles = project ? projectFiles(existing?.containers ?? []) : [];
  const files = project
    ? Object.fromEntries(ComposeFiles.map((each) => [each, ""]))
    : { "compose.yaml": example };
  const [stored, save] = useDraft(project && `/${project}`);
  const draft: Draft = stored ?? { base: 0, files, variables: {} };
  const unused = unusedFiles({ Files: draft.files, ComposeFiles, ...draft.selection });
  const formerRevision = existing?.formerRevision ?? existing?.record?.Revision ?? 0;
  const formerVariables = useRead<StackFiles>("stack", route`/drover/stacks/${name}/files`, {
    enabled: !!project && formerRevision > 0,
  }).data?.Variables;
  const targets = useBackupTargets();
  const urls = useClusterUrls();
  const needed = neededVariables(draft.files, passedVariables(draft.files));
  const missing = needed.filter((each) => !(each in draft.variables));
  const onDone = () => {
    save();
    goTo(linkTo("stacks", name));
  };
  const [unplaced, setUnplaced] = useState<Upload[]>([]);
  const [chosenPaths, setChosenPaths] = useState<string[]>([]);
  const upload = async (chosen: File[]) => {
    const uploads = locateUploads(draft.files, await readUploads(chosen), !!project);
    const placed = uploads
      .filter(({ paths }) => paths.length === 1)
      .map(({ paths: [path = ""], text }) => [path, text] as const);
    const added = Object.fromEntries(placed);
    save({ ...draft, files: { ...draft.files, ...added }, uploaded: { ...draft.uploaded, ...added } });
    setUnplaced((earlier) => [...earlier, ...uploads.filter(({ paths }) => paths.length > 1)]);
  };
  const place = (chosen: Upload, path: string) => {
    const others = Object.entries(draft.files).filter(([each]) => !chosen.isStored || each !== chosen.name);
    const text = (chosen.isStored ? draft.files[chosen.name] : undefined) ?? chosen.text;
    const { [chosen.name]: stored, ...otherUploads } = draft.uploaded ?? {};
    const uploaded = chosen.isStored
      ? { ...otherUploads, [path]: stored ?? text }
      : { ...draft.uploaded, [path]: text };
    save({ ...draft, files: { ...Object.fromEntries(others), [path]: text }, uploaded });
    setChosenPaths([...chosenPaths, path]);
    setError(undefined);
    setUnplaced(unplaced.filter((each) => each !== chosen));
  };
  const discard = () => {
    save();
    setUnplaced([]);
    setChosenPaths([]);
    setError(undefined);
  };
  const open = () => {
    setError(undefined);
    try {
      if (unplaced[0] && source !== "Git") throw new Error(`Choose the path of ${unplaced[0].name} first.`);
      if (existing && isProject(existing) && source !== "Git") {
        if (name !== project)
          throw new Error(`${name} is a Compose project. Convert it on its own page, under Configure.`);
        const keep = (files: Texts, selection: Draft["selection"]) => save({ ...draft, files, selection });
        return currentAction.set(convertProject({ ...draft, ...existing, formerVariables, keep, onDone }));
      }
      // A second conversion that was interrupted finds the record of the removed stack.
      const isResumed = !!project && !!draft.selection && existing?.services.length === 0;
      if (existing && !isResumed)
        throw new Error(`The stack ${name} exists already. Edit it on its own page.`);
      if (source === "Git") return void git.review().catch(setError);
      // Only the containers tell where the data is, unless the files were adapted before their removal.
      if (project && !draft.selection)
        throw new Error(
          `${project} has no containers. Start it with “docker compose up -d”, and review it again.`,
        );
      const misplaced = project
        ? []
        : misplacedFiles(draft.files).filter((each) => !chosenPaths.includes(each.name));
      setUnplaced(misplaced);
      if (misplaced[0]) throw new Error(`Choose the path of ${misplaced[0].name} first.`);
      const additions = project ? undefined : firstAdditions(name, draft.files, urls, targets);
      const saved = { ...noFiles, ...draft.selection, Variables: formerVariables ?? {} };
      currentAction.set(review(name, saved, { ...draft, base: formerRevision }, false, onDone, additions));
    } catch (failure) {
      setError(failure);
    }
  };
  return (
    <Page title={project ? `Convert ${project} to a stack` : "New stack"}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          open();
        }}
      >
        <div className="toolbar new-stack">
          {!project && (
            <FormField field={{ label: "Name", isRequired: true }} isFirst value={name} onChange={setName} />
          )}
          {!project && (
            <Choice label="Source" options={["Editor", "Git"]} value={source} onChange={setSource} />
          )}
          {source !== "Git" && (
            <label className="button upload">
              Upload files
              <input
                type="file"
                multiple
                className="unseen"
                onChange={({ target }) => {
                  setError(undefined);
                  upload([...(target.files ?? [])]).catch(setError);
                  target.value = "";
                }}
              />
            </label>
          )}
          {stored && !project && source !== "Git" && (
            <button type="button" className="button" onClick={discard}>
              Discard
            </button>
          )}
          <button className="button primary" disabled={git.isReading}>
            {git.isReading ? "Reading the repository" : "Review"}
          </button>
        </div>
        {project && (
          <p className="toolbar muted">
            Upload or paste the files that the project was started from, including its .env. Nothing changes
            before you confirm the review.
          </p>
        )}
        {unplaced.map((each, index) => (
          <div key={index} className="toolbar" role="group" aria-label={`Path of ${each.name}`}>
            The uploaded {each.name} is:
            {each.paths.map((path) => (
              <button key={path} type="button" className="button mono" onClick={() => place(each, path)}>
                {path}
              </button>
            ))}
          </div>
        ))}
        {unused.length > 0 && (
          <Warning>
            The services in {unused.join(", ")} are not deployed.{" "}
            {project ? "The project was not started from them." : "Name a second file compose.override.yaml."}
          </Warning>
        )}
        {error !== undefined && <Failure error={error} />}
        {source === "Git" && git.form}
      </form>
      {source !== "Git" && (
        <FileSet
          files={draft.files}
          composeFiles={ComposeFiles}
          variables={{ ...Object.fromEntries(missing.map((each) => [each, ""])), ...draft.variables }}
          setFiles={(files) => save({ ...draft, files })}
          setVariables={(shown) => {
            // A field that only asks for a variable does not set it until it has a value.
            const typed = Object.entries(shown).filter(
              ([key, value]) => value !== "" || !missing.includes(key),
            );
            save({ ...draft, variables: Object.fromEntries(typed) });
          }}
        />
      )}
    </Page>
  );
}
