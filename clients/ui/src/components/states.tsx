// What a view shows in place of its content.

import type { UseQueryResult } from "@tanstack/react-query";
import { Component, Suspense, type ReactElement, type ReactNode } from "react";
import type { Action } from "../actions/action";
import { messageOf } from "../api/client";
import { may } from "../api/identity";
import { sentence } from "../model/format";
import { ActionButton } from "./buttons";
import { Shape } from "./Status";
import { Command } from "./values";

export function Skeleton(): ReactElement {
  return (
    <div className="skeleton" role="status" aria-label="Loading">
      {[62, 48, 70, 40].map((width) => (
        <span key={width} style={{ width: `${width}%` }} />
      ))}
    </div>
  );
}

export function Empty({
  text,
  action,
  command,
}: {
  text: string;
  action?: Action;
  command?: string;
}): ReactElement {
  return (
    <div className="empty">
      <p>{text}</p>
      {action && <ActionButton action={action} />}
      {command && (!action || may(action.permission)) && <Command text={command} />}
    </div>
  );
}

export function Failure(props: { error: unknown; retry?: () => unknown; retryLabel?: string }): ReactElement {
  return (
    <div className="notice bad" role="alert">
      <Shape tone="bad" />
      <p>{sentence(messageOf(props.error))}</p>
      {props.retry && (
        <button type="button" className="button" onClick={props.retry}>
          {props.retryLabel ?? "Retry"}
        </button>
      )}
    </div>
  );
}

export function Warning({ children }: { children: ReactNode }): ReactElement {
  return (
    <div className="notice warn">
      <Shape tone="warn" />
      <p>{children}</p>
    </div>
  );
}

/** Says which nodes' part of a response is missing. */
export function Partial({ nodes, what }: { nodes: string[] | undefined; what: string }): ReactNode {
  return nodes?.[0] && <Warning>{`The ${what} of ${nodes.join(", ")} cannot be read now.`}</Warning>;
}

/** Shows the last response of a query, also after a refresh has failed. */
export function Loaded<T>({
  query,
  children,
}: {
  query: UseQueryResult<T>;
  children: (data: T) => ReactNode;
}): ReactNode {
  if (query.data !== undefined) return children(query.data);
  return query.error ? <Failure error={query.error} retry={() => query.refetch()} /> : <Skeleton />;
}

/** Contains a view's failure, such as a script that an upgrade of droverd has replaced. */
export class Boundary extends Component<{ children: ReactNode }, { error?: unknown }> {
  state: { error?: unknown } = {};

  static getDerivedStateFromError(error: unknown): { error: unknown } {
    return { error };
  }

  render(): ReactNode {
    if (this.state.error === undefined)
      return <Suspense fallback={<Skeleton />}>{this.props.children}</Suspense>;
    const error = `This view cannot be shown. drover may have been upgraded. (${messageOf(this.state.error)})`;
    return <Failure error={error} retry={() => location.reload()} retryLabel="Reload" />;
  }
}
