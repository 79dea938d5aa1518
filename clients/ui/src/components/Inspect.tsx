import { lazy, type ReactElement } from "react";
import { areHidden } from "../api/identity";

const Editor = lazy(() => import("./Editor"));

export function Inspect({ value, variables }: { value: unknown; variables?: string[] | null }): ReactElement {
  return (
    <>
      {areHidden(variables) && (
        <p className="toolbar muted">The values of environment variables are hidden from your role.</p>
      )}
      <Editor label="JSON" text={JSON.stringify(value, null, 2)} />
    </>
  );
}
