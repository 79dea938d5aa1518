// The fields of a new stack from Git. Its variables are found by a dry run, because the browser has no files.

import { useState, type ReactElement } from "react";
import { currentAction, type Field } from "../../actions/action";
import { gitFields } from "../../actions/catalogs";
import { planned } from "../../actions/deploy";
import { planMessages, type Deployment } from "../../api/deploy";
import type { Texts } from "../../api/types";
import { goTo, linkTo } from "../../app/location";
import { FormField } from "../../components/FormField";
import { Body } from "../../components/Page";
import { Warning } from "../../components/states";
import { Command } from "../../components/values";
import { docker, option, withoutCredentials } from "../../model/commands";
import { withVariables } from "../../model/deploy";
import { looksSecret, parseEnv, unsetVariables } from "../../model/env";

const fields: Record<string, Field> = {
  ...gitFields,
  file: { label: "Compose file", placeholder: "compose.yaml" },
  poll: { label: "Poll", placeholder: "1m", hint: "How often new commits are deployed, or “off”." },
  variables: {
    label: "Variables",
    kind: "lines",
    placeholder: "NAME=VALUE",
    hint: "They stay outside Git, and override the fields above.",
  },
};

function gitCommand(name: string, { url = "", secret, ca, file, poll }: Texts): string {
  return docker(
    "drover stack deploy",
    name || "NAME",
    "--git",
    withoutCredentials(url) || "URL",
    option("-c", file),
    option("--secret", secret),
    ca && ["--ca", "ca.pem"],
    option("--poll", poll),
  );
}

/** Compose reports nothing else while a required variable is missing, so the dry run is repeated with placeholders. */
async function findUnset(deployment: Deployment, given: Texts, found: string[] = []): Promise<string[]> {
  const Variables = { ...given, ...Object.fromEntries(found.map((each) => [each, "1"])) };
  const messages = await planMessages({ ...deployment, body: { ...deployment.body, Variables } });
  const all = [...new Set([...found, ...unsetVariables(messages)])];
  const isComplete =
    all.length === found.length || !messages.some((each) => each.includes("required variable"));
  return isComplete ? all : findUnset(deployment, given, all);
}

interface GitSource {
  form: ReactElement;
  isReading: boolean;
  /** Opens the review, unless there are new variables to ask for. Throws if a field is not valid. */
  review: () => Promise<void>;
}

export function useGitSource(name: string): GitSource {
  const [values, setValues] = useState<Texts>({});
  const [asked, setAsked] = useState<Texts>({});
  const [isReading, setIsReading] = useState(false);
  const review = async () => {
    const { url, secret, ca, file, poll, variables = "" } = values;
    const Git = {
      URL: url?.trim(),
      Secret: secret,
      CA: ca,
      Files: file ? [file] : undefined,
      Poll: poll || undefined,
    };
    const answered = Object.entries(asked).filter(([, value]) => value !== "");
    const Variables = { ...Object.fromEntries(answered), ...parseEnv(variables, () => true) };
    const deployment: Deployment = { stack: name, verb: "deploy", version: 0, body: { Git, Variables } };
    setIsReading(true);
    const unset = (await findUnset(deployment, Variables)).filter((each) => !Object.hasOwn(asked, each));
    setIsReading(false);
    if (unset.length > 0)
      return setAsked((earlier) => ({ ...earlier, ...Object.fromEntries(unset.map((each) => [each, ""])) }));
    currentAction.set(
      planned({
        label: "Deploy",
        title: `Deploy ${name}`,
        deployment,
        command: () => withVariables(gitCommand(name, values), Variables),
        onDone: () => goTo(linkTo("stacks", name)),
      }),
    );
  };
  const form = (
    <Body>
      <div className="fields">
        {Object.keys(asked).length > 0 && (
          <Warning>The Compose file uses these variables. Fill them in, and choose Review again.</Warning>
        )}
        {Object.entries(asked).map(([key, value]) => (
          <FormField
            key={key}
            field={{
              label: key,
              canReveal: looksSecret(key),
              kind: looksSecret(key) ? "password" : undefined,
            }}
            value={value}
            onChange={(typed) => setAsked({ ...asked, [key]: typed })}
          />
        ))}
        {Object.entries(fields).map(([key, field]) => (
          <FormField
            key={key}
            field={field}
            value={values[key] ?? ""}
            onChange={(value) => {
              setValues({ ...values, [key]: value });
              // Another repository must not get these values.
              if (key === "url") setAsked({});
            }}
          />
        ))}
        <Command text={gitCommand(name, values)} />
      </div>
    </Body>
  );
  return { form, isReading, review };
}
