import { lazy, type ReactElement } from "react";

const Editor = lazy(() => import("./Editor"));

export function Inspect({ value }: { value: unknown }): ReactElement {
  return <Editor label="JSON" text={JSON.stringify(value, null, 2)} />;
}
