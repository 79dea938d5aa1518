import type { ReactElement } from "react";
import { useStore } from "../api/store";
import { warnings } from "../api/warnings";
import { sentence } from "../model/format";
import { Shape } from "./Status";

/** Shows the warnings that changes have returned, the newest first. */
export function ReceivedWarnings(): ReactElement {
  const all = useStore(warnings);
  return (
    <div role="status" aria-label="Warnings" className="received">
      {all.length > 0 && (
        <div className="banner">
          <ul tabIndex={0}>
            {all.map(({ source, text }) => (
              <li key={`${source}\n${text}`}>
                <Shape tone="warn" />
                <p>
                  {source && <strong>{source}: </strong>}
                  {sentence(text)}
                </p>
              </li>
            ))}
          </ul>
          <button type="button" className="button" onClick={() => warnings.set([])}>
            {all.length > 1 ? `Dismiss ${all.length} warnings` : "Dismiss"}
          </button>
        </div>
      )}
    </div>
  );
}
