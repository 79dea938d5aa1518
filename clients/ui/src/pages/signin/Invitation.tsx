// /drover/ui/invitation, which an invitation or a link for choosing a password opens.

import { useQuery } from "@tanstack/react-query";
import { useState, type ReactElement } from "react";
import type { Field } from "../../actions/action";
import type { SignInOptions, SignedIn } from "../../api/drover";
import { post } from "../../api/client";
import { signIn } from "../../api/signin";
import { Choice } from "../../components/buttons";
import { Failure, Loaded } from "../../components/states";
import { Command, Time } from "../../components/values";
import { rootOf, uiRoot } from "../../model/access";
import { docker, option } from "../../model/commands";
import { checkNewPassword, passwordHint } from "../../model/roles";
import { Form, hasLocalPasswords, PasswordForm, ProviderButtons, userField, useSignInOptions } from "./forms";
import { Frame } from "./Frame";

export function Welcome({ next }: { next: string }): ReactElement {
  const hash = useSignInOptions().data?.CAHash;
  return (
    <Frame title="You are signed in">
      <p className="muted">To use the Docker CLI too, run this on your workstation.</p>
      <Command text={docker("drover login", location.origin, option("--ca-hash", hash))} />
      <a className="button primary" href={next}>
        Continue
      </a>
    </Frame>
  );
}

const newPassword: Field = { label: "", kind: "password", isRequired: true, autoComplete: "new-password" };

interface ChoicesProps {
  token: string;
  offer: SignedIn;
  options: SignInOptions;
  next: string;
  onDone: () => void;
}

function Choices({ token, offer, options, next, onDone }: ChoicesProps): ReactElement {
  const [kind, setKind] = useState("New user");
  const form = (
    <Form
      label={offer.User ? "Set password" : "Create user"}
      fields={{
        ...(!offer.User && { user: userField }),
        password: { ...newPassword, label: "Password", hint: passwordHint },
        repeated: { ...newPassword, label: "Repeat the password" },
      }}
      submit={async ({ user, password = "", repeated = "" }) => {
        checkNewPassword(password, repeated);
        await signIn("invitation", { Invitation: token, User: user, Password: password });
        onDone();
      }}
    />
  );
  if (offer.User) return form;
  const canCreate = hasLocalPasswords(options);
  return (
    <>
      {canCreate && (
        <Choice label="Accept as" options={["New user", "Existing user"]} value={kind} onChange={setKind} />
      )}
      {canCreate && kind === "New user" ? (
        form
      ) : (
        <PasswordForm options={options} invitation={token} onDone={onDone} />
      )}
      <ProviderButtons options={options} next={next} invitation={token} />
    </>
  );
}

export default function Invitation({ fragment }: { fragment: URLSearchParams }): ReactElement {
  const token = fragment.get("token") ?? "";
  const [isAccepted, setAccepted] = useState(false);
  const options = useSignInOptions();
  const query = useQuery({
    queryKey: ["login", "invitation"],
    queryFn: () => post<SignedIn>("/drover/login/invitation", { body: { Invitation: token } }),
    enabled: token !== "",
    staleTime: Infinity,
  });
  const environment = query.data?.Environment;
  const next = `${environment ? rootOf(environment) : uiRoot}/`;
  if (isAccepted) return <Welcome next={next} />;
  if (!token || query.error)
    return (
      <Frame title="This link does not work">
        <Failure error={query.error ?? "The address has no token. Open the link that you were sent again."} />
        <a className="button" href={next}>
          Go to the sign-in page
        </a>
      </Frame>
    );
  const link = `${location.origin}${location.pathname}#${decodeURIComponent(fragment.toString())}`;
  return (
    <Frame title={query.data?.User ? "Choose a password" : "Accept the invitation"}>
      <Loaded query={query}>
        {(offer) => (
          <>
            <p className="muted">
              {offer.User ? (
                <>
                  It is for the user <strong>{offer.User}</strong>.
                </>
              ) : (
                <>
                  You are invited to <strong>{offer.Environment}</strong> as <strong>{offer.Role}</strong>.
                </>
              )}{" "}
              The link works once, and expires <Time value={offer.Expires} />.
            </p>
            <Loaded query={options}>
              {(options) => <Choices {...{ token, offer, options, next }} onDone={() => setAccepted(true)} />}
            </Loaded>
            <details>
              <summary>Use the command line instead</summary>
              <Command text={docker("drover login", link)} />
            </details>
          </>
        )}
      </Loaded>
    </Frame>
  );
}
