// What the dialogs for access control show when they are done.

import type { ReactElement, ReactNode } from "react";
import type { Revocation } from "../../api/drover";
import { send } from "../../api/client";
import { Unreachable } from "../../components/Unreachable";
import { Command } from "../../components/values";
import { action, type Action } from "../action";
import type { Removal } from "../removal";

/** Keeps the dialog open if a node has missed the change. */
export function afterRevoking({ Unreachable: nodes = [] }: Partial<Revocation>): ReactNode {
  if (nodes.length === 0) return undefined;
  return (
    <>
      <p>The change applies on all other nodes.</p>
      <Unreachable nodes={nodes} />
    </>
  );
}

export function shownOnce(what: "link" | "token", text: string, use: string): ReactElement {
  return (
    <>
      <p>
        {use} The {what} is shown only once.
      </p>
      <Command text={text} label={what} />
    </>
  );
}

/** Takes access away with one request, which needs no quorum. */
export function revocation({
  label = "Remove",
  name,
  route,
  command,
  ...rest
}: Removal & Pick<Partial<Action>, "label" | "needsQuorum">): Action {
  return action({
    label,
    title: `${label} ${name}`,
    isDangerous: true,
    command: () => command,
    run: async () => afterRevoking((await (await send("DELETE", route)).json()) as Revocation),
    ...rest,
  });
}
