import type { ReactElement } from "react";
import { Link } from "wouter";
import type { State } from "../model/states";

export interface Square {
  key: string;
  name: string;
  state: State;
  link?: string;
  /** Of an earlier revision of its service. */
  isOutdated?: boolean;
}

/** One square for each container or task, up to `limit`. */
export function Squares({ squares, limit = 200 }: { squares: Square[]; limit?: number }): ReactElement {
  return (
    <span className="squares">
      {squares.slice(0, limit).map(({ key, name, state, link, isOutdated }) => {
        const title = `${name}: ${state.text}${isOutdated ? ", previous revision" : ""}`;
        const common = {
          className: `square ${state.tone}${isOutdated ? " outdated" : ""}`,
          title,
          "aria-label": title,
        };
        return link ? <Link key={key} href={link} {...common} /> : <span key={key} role="img" {...common} />;
      })}
      {squares.length > limit && <span className="muted">+{squares.length - limit}</span>}
    </span>
  );
}
