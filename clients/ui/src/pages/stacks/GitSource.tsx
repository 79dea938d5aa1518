// The fields of a new stack from Git. Its variables are found by a dry run, because the browser has no files.

import { useState, type ReactElement } from "react";
import { currentAction, type Field } from "../../actions/action";
import { planned } from "../../actions/deploy";
import { linkCommand, linkFields, linkOf } from "../../actions/gitLink";
import { planMessages, type Deployment } from "../../api/deploy";
import type { Texts } from "../../api/types";
import { goTo, linkTo } from "../../app/location";
import { FormField } from "../../components/FormField";
import { Body } from "../../components/Page";
import { Warning } from "../../components/states";
import { Command } from "../../components/values";
import { withVariables } from "../../model/deploy";
import { looksSecret, parseEnv, unsetVariables } from "../../model/env";

const fields: Record<string, Field> = {
  ...linkFields,
  variables: {
    label: "Variables",
    kind: "lines",
    placeholder: "NAME=VALUE",
    hint: "They stay outside Git, and override the fields above.",
  },
};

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
    const { variables = "" } = values;
    const Git = linkOf(values);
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
        command: () => withVariables(linkCommand(name, Git), Variables),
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
        <Command text={linkCommand(name, linkOf(values))} />
      </div>
    </Body>
  );
  return { form, isReading, review };
}
