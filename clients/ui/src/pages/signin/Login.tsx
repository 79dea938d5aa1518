// /drover/ui/login, to which a provider's callback leads with a code or an error.

import { useEffect, useState, type ReactElement } from "react";
import { signIn, takeFlow } from "../../api/signin";
import { Skeleton } from "../../components/states";
import { uiRoot } from "../../model/access";
import { Frame } from "./Frame";
import { Welcome } from "./Invitation";
import SignIn from "./SignIn";

const flow = takeFlow();

export default function Login({ fragment }: { fragment: URLSearchParams }): ReactElement {
  const code = fragment.get("code");
  // Anybody can write a link with an error text, so it counts only if this tab has started a sign-in.
  const [error, setError] = useState<unknown>(
    flow
      ? fragment.get("error")
      : fragment.size > 0 && "This sign-in was not started in this tab. Try again.",
  );
  const [isAccepted, setAccepted] = useState(false);
  useEffect(() => {
    if (!flow || !code) return;
    signIn("finish", { Code: code, Verifier: flow.verifier, Invitation: flow.invitation }).then(
      () => (flow.invitation ? setAccepted(true) : location.replace(flow.next)),
      setError,
    );
  }, [code]);
  if (flow && isAccepted) return <Welcome next={flow.next} />;
  if (error || !code) return <SignIn next={flow?.next ?? `${uiRoot}/`} error={error} />;
  return (
    <Frame title="Signing in">
      <Skeleton />
    </Frame>
  );
}
