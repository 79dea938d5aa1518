import type { ReactElement } from "react";
import { farewell, identity } from "../../api/identity";
import { useStore } from "../../api/store";
import { Failure, Loaded } from "../../components/states";
import { Unreachable } from "../../components/Unreachable";
import { PasswordForm, ProviderButtons, useSignInOptions } from "./forms";
import { Frame } from "./Frame";

/** Without `next`, it stands in for the page at the current address, and loads that afterwards. */
export default function SignIn({ next, error }: { next?: string; error?: unknown }): ReactElement {
  const ended = useStore(farewell);
  const notice = ended?.text ?? (identity.get() && "Your session has expired or was revoked.");
  const target = next ?? location.pathname + location.search;
  return (
    <Frame title="Sign in">
      {notice && <p className="muted">{notice}</p>}
      <Unreachable nodes={ended?.unreachable ?? []} />
      {!!error && <Failure error={error} />}
      <Loaded query={useSignInOptions()}>
        {(options) => (
          <>
            <PasswordForm options={options} onDone={() => location.replace(target)} />
            <ProviderButtons options={options} next={target} />
          </>
        )}
      </Loaded>
    </Frame>
  );
}
