import { useState } from "react";
import type { StackFiles } from "../../api/drover";
import type { Texts } from "../../api/types";
import { identity } from "../../api/identity";

export interface Draft {
  /** The revision from which the edit started. */
  base: number;
  /** Its files and variables. A stack that is created again starts at revision 1 again. */
  original?: Pick<StackFiles, "Files" | "Variables">;
  /** Of a conversion whose project has been removed. */
  selection?: Pick<StackFiles, "ComposeFiles" | "Profiles">;
  /** Of a new stack, the files as they were uploaded. */
  uploaded?: Texts;
  files: Texts;
  variables: Texts;
}

/** Keeps an edit until it is deployed or discarded, or until the browser's tab is closed. */
export function useDraft(stack: string): [Draft | undefined, (draft?: Draft) => void] {
  const key = `drover-draft:${identity.get()?.ID}:${identity.get()?.Environment}:${stack}`;
  const [draft, setDraft] = useState(
    () => (JSON.parse(sessionStorage.getItem(key) ?? "null") as Draft | null) ?? undefined,
  );
  const save = (next?: Draft) => {
    setDraft(next);
    if (next) sessionStorage.setItem(key, JSON.stringify(next));
    else sessionStorage.removeItem(key);
  };
  return [draft, save];
}
