import type { ReactElement, ReactNode } from "react";
import * as actions from "../../actions/access/providers";
import type { SignInProvider } from "../../api/drover";
import { Body, Missing, Page, Section } from "../../components/Page";
import { Loaded } from "../../components/states";
import { Command, Facts, None } from "../../components/values";
import { useAccessList } from "./lists";

function Details({ provider }: { provider: SignInProvider }): ReactElement {
  const { Name, Type, Settings, CallbackURL } = provider;
  const settings = Object.entries(actions.providerFields[Type]).map(([key, field]): [string, ReactNode] => {
    const text = Settings[key];
    if (field.kind === "password") return [field.label, <None>Hidden</None>];
    return [field.label, text ? key === "ca" ? "Custom" : <code>{text}</code> : undefined];
  });
  return (
    <Page
      title={Name}
      primary={actions.testProvider(provider)}
      actions={[actions.editProvider(provider), actions.removeProvider(provider)]}
    >
      <Body>
        <Section title={actions.providerTitles[Type]}>
          <Facts rows={settings} />
        </Section>
        {Type !== "ldap" && (
          <Section title="Callback URL">
            <None>Register it with the provider as the redirect URI.</None>
            <Command text={CallbackURL} label="callback URL" />
          </Section>
        )}
        <Section title="Who can sign in">
          <p className="muted">
            Those with an invitation, and those whom a member entry such as <code>user:{Name}/NAME</code> or{" "}
            <code>group:{Name}/NAME</code> matches.
          </p>
        </Section>
      </Body>
    </Page>
  );
}

export default function ProviderPage({ id }: { id: string }): ReactElement {
  return (
    <Loaded query={useAccessList<SignInProvider>("providers")}>
      {(all) => {
        const provider = all.find((each) => each.ID === id || each.Name === id);
        return provider ? <Details provider={provider} /> : <Missing kind="provider" />;
      }}
    </Loaded>
  );
}
