// What a user has given to others, in the dialogs that disable and remove the user.

import { useQuery } from "@tanstack/react-query";
import type { ReactNode } from "react";
import type { Grant, Revocation, User } from "../../api/drover";
import { get, send } from "../../api/client";
import { Loaded, Warning } from "../../components/states";
import { docker } from "../../model/commands";
import type { Field } from "../action";

const grantsRoute = "/drover/access/grants";

export const grantsField: Field = { label: "Also revoke what the user has granted", kind: "check" };

function describe({ Kind, ID, Subject, Environment, Role }: Grant): string {
  const what = Kind === "role" ? `The role ${Role}` : `The ${Kind} ${ID.slice(0, 12)}`;
  return [what, Subject && `of ${Subject}`, Environment && `in ${Environment}`].filter(Boolean).join(" ");
}

export function GrantList({ user }: { user: User }): ReactNode {
  const query = useQuery({
    queryKey: ["grants", user.ID],
    queryFn: () => get<Grant[]>(grantsRoute, { query: { user: user.Name } }),
    gcTime: 0,
  });
  return (
    <Loaded query={query}>
      {(grants) =>
        grants.length === 0 ? (
          <p className="muted">{user.Name} has given nobody else access.</p>
        ) : (
          <>
            <Warning>{`The access that ${user.Name} has given to others stays, unless you revoke it.`}</Warning>
            <ul>
              {grants.map((each) => (
                <li key={each.ID}>{describe(each)}</li>
              ))}
            </ul>
          </>
        )
      }
    </Loaded>
  );
}

export function withGrantsCommand(command: string, user: User, revokes: string): string {
  return revokes ? `${docker("drover user grants --revoke", user.Name)} && ${command}` : command;
}

/** Revokes the grants if the box is checked, and then makes the change to the user. */
export async function withGrants(
  user: User,
  revokes: string,
  change: () => Promise<Revocation>,
): Promise<Revocation> {
  if (!revokes) return change();
  const first = (await (
    await send("DELETE", grantsRoute, { query: { user: user.Name } })
  ).json()) as Revocation;
  return { Unreachable: [...new Set([...first.Unreachable, ...(await change()).Unreachable])] };
}
