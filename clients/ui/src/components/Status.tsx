import type { ReactElement } from "react";
import type { State, Tone } from "../model/states";

const shapes: Record<Tone, ReactElement> = {
  ok: <circle cx="5" cy="5" r="4" />,
  warn: <path d="M5 .5 10 9.3H0z" />,
  bad: <rect x="1" y="1" width="8" height="8" rx="1" />,
  off: <circle cx="5" cy="5" r="3.5" className="hollow" />,
  down: <circle cx="5" cy="5" r="3.8" className="hollow" strokeDasharray="2 2" />,
};

export function Shape({ tone }: { tone: Tone }): ReactElement {
  return (
    <svg className={`shape ${tone}`} viewBox="0 0 10 10" aria-hidden>
      {shapes[tone]}
    </svg>
  );
}

/** A state is a shape, a color and words, so that no one of them has to be seen. */
export function Status({ state }: { state: State }): ReactElement {
  return (
    <span className={`status ${state.tone}`} title={state.text}>
      <Shape tone={state.tone} />
      <span>{state.text}</span>
    </span>
  );
}
