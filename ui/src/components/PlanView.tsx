import type { UseQueryResult } from "@tanstack/react-query";
import { lazy, type ReactElement, type ReactNode } from "react";
import type { Change, Plan, Texts } from "../api/apps";
import { changedNames, fieldText, planSummary, planWarnings } from "../model/deploy";
import { sentence } from "../model/format";
import { Check } from "./buttons";
import { Boundary, Failure, Skeleton, Warning } from "./states";
import "../styles/apps.css";

const Editor = lazy(() => import("./Editor"));

export function Changes({ changes }: { changes: Change[] }): ReactElement {
  return (
    <ul className="changes">
      {changes
        .filter((each) => each.Action !== "none")
        .map(({ Kind, Name, Action, Fields }) => (
          <li key={`${Kind} ${Name}`}>
            <span className={`verb ${Action}`}>{sentence(Action)}</span>
            <div>
              <strong>{Name}</strong> <span className="muted">{Kind}</span>
              {Fields.map((field) => (
                <p key={field.Name} className="mono">
                  <span className="muted">{field.Name}:</span> {fieldText(field)}
                </p>
              ))}
            </div>
          </li>
        ))}
    </ul>
  );
}

export function FileChanges({ before, after }: { before: Texts; after: Texts }): ReactNode {
  return changedNames(before, after).map((name) => (
    <div key={name} className="file-change">
      <p className="mono">
        {name} {!(name in before) && "(new)"} {!(name in after) && "(removed)"}
      </p>
      <Boundary>
        <Editor
          label={`Changes of ${name}`}
          file={name}
          original={before[name] ?? ""}
          text={after[name] ?? ""}
        />
      </Boundary>
    </div>
  ));
}

interface PlanProps {
  query: UseQueryResult<Plan>;
  isForced: boolean;
  setForced: (isForced: boolean) => void;
}

/**
 * Errors and warnings come first, where they are seen without scrolling. If the plan has drift, the form around it
 * cannot be submitted until the user chooses to overwrite it.
 */
export function PlanView({ query, isForced, setForced }: PlanProps): ReactElement {
  if (query.error) return <Failure error={query.error} retry={() => query.refetch()} />;
  if (!query.data) return <Skeleton />;
  const { Changes: changes, Drift, Refusals } = query.data;
  return (
    <div className="plan" role="group" aria-label="Plan" aria-busy={query.isFetching}>
      {Refusals?.map((text) => (
        <Failure key={text} error={text} />
      ))}
      {planWarnings(query.data).map((text) => (
        <Warning key={text}>{sentence(text)}</Warning>
      ))}
      {Drift.length > 0 && (
        <div className="drift">
          <Warning>
            The stack was changed by hand after its last revision. These changes would be lost:
          </Warning>
          <Changes changes={Drift} />
          <Check label="Overwrite the manual changes" isRequired isOn={isForced} onChange={setForced} />
        </div>
      )}
      <p role="status">{planSummary(changes)}</p>
      <Changes changes={changes} />
    </div>
  );
}
