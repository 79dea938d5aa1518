import type { ReactElement } from "react";
import type { Identity } from "../../api/drover";
import { otherEnvironments } from "../../api/identity";
import { environment } from "../../api/session";
import { SignOutButton } from "../../app/Account";
import { rootOf } from "../../model/access";
import { Frame } from "./Frame";

export default function NoRole({ user }: { user: Identity }): ReactElement {
  const isAnywhere = user.Environments.length > 0;
  return (
    <Frame title={isAnywhere ? `No access to ${environment.get()}` : "No access"}>
      <p className="muted">
        You are signed in as <strong>{user.Name}</strong>.{" "}
        {isAnywhere
          ? "This environment does not exist, or your role or credential does not cover it."
          : "You have no role in any environment. Ask an owner for an invitation."}
      </p>
      {otherEnvironments().map((name) => (
        <a key={name} className="button" href={`${rootOf(name)}/`}>
          Open {name}
        </a>
      ))}
      <SignOutButton hasText />
    </Frame>
  );
}
