import { X } from "lucide-react";
import { lazy, useState, type ReactElement } from "react";
import type { Texts } from "../../api/types";
import { FormField } from "../../components/FormField";
import { Boundary } from "../../components/states";
import { None } from "../../components/values";
import { without } from "../../model/deploy";
import { looksSecret } from "../../model/env";

const Editor = lazy(() => import("../../components/Editor"));

function Adder({ label, add }: { label: string; add: (name: string) => void }): ReactElement {
  const [name, setName] = useState("");
  return (
    <form
      className="field adder"
      onSubmit={(event) => {
        event.preventDefault();
        add(name.trim());
        setName("");
      }}
    >
      <input
        aria-label={label}
        placeholder={label}
        required
        pattern=".*\S.*"
        spellCheck={false}
        value={name}
        onChange={(event) => setName(event.target.value)}
      />
      <button className="button" aria-label={`Add the ${label.toLowerCase()}`}>
        Add
      </button>
    </form>
  );
}

function Remover({ name, remove }: { name: string; remove: () => void }): ReactElement {
  return (
    <button type="button" className="icon" aria-label={`Remove ${name}`} onClick={remove}>
      <X />
    </button>
  );
}

interface FileSetProps {
  files: Texts;
  variables: Texts;
  /** The changes against these files are marked. */
  original?: Texts;
  /** The files that stay. The first is shown at first. */
  composeFiles?: string[];
  secrets?: string[];
  /** Without it, the files are read-only. */
  setFiles?: (files: Texts) => void;
  setVariables: (variables: Texts) => void;
}

/** The files and variables of a stack, beside an editor. */
export function FileSet({
  files,
  variables,
  original,
  composeFiles,
  secrets,
  setFiles,
  setVariables,
}: FileSetProps): ReactElement {
  const names = Object.keys(files);
  const fixed = composeFiles?.length ? composeFiles : names.slice(0, 1);
  const [wanted, setWanted] = useState("");
  const shown = [wanted, ...fixed, ...names].find((name) => names.includes(name)) ?? "";
  const isMasked = (name: string) => secrets?.includes(name) || looksSecret(name);
  return (
    <div className="file-set">
      <div className="file-list">
        <strong>Files</strong>
        <ul>
          {names.map((name) => (
            <li key={name}>
              <button
                type="button"
                className="file mono"
                title={name}
                aria-pressed={name === shown}
                onClick={() => setWanted(name)}
              >
                {name}
              </button>
              {setFiles && !fixed.includes(name) && (
                <Remover name={name} remove={() => setFiles(without(files, name))} />
              )}
            </li>
          ))}
        </ul>
        {setFiles && (
          <Adder
            label="New file"
            add={(name) => {
              setFiles({ ...files, [name]: files[name] ?? "" });
              setWanted(name);
            }}
          />
        )}
        <strong>Variables</strong>
        {Object.keys(variables).length === 0 && <None>{"They fill in ${NAME} in the files."}</None>}
        {Object.entries(variables).map(([name, value]) => (
          <div key={name} className="variable">
            <FormField
              field={{
                label: name,
                canReveal: isMasked(name),
                kind: isMasked(name) ? "password" : value.includes("\n") ? "lines" : undefined,
              }}
              value={value}
              onChange={(next) => setVariables({ ...variables, [name]: next })}
            />
            <Remover name={name} remove={() => setVariables(without(variables, name))} />
          </div>
        ))}
        <Adder
          label="New variable"
          add={(typed) => {
            const [name = "", ...value] = typed.replace(/^export\s+/, "").split("=");
            setVariables({ ...variables, [name.trim()]: value.join("=") || (variables[name.trim()] ?? "") });
          }}
        />
      </div>
      <Boundary>
        <Editor
          key={`${shown}\n${original?.[shown]}`}
          label={`Content of ${shown}`}
          file={shown}
          text={files[shown] ?? ""}
          original={original?.[shown]}
          onChange={setFiles && ((text) => setFiles({ ...files, [shown]: text }))}
        />
      </Boundary>
    </div>
  );
}
