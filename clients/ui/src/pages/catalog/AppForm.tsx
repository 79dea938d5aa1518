// One form installs an application, upgrades it and changes its answers.

import { keepPreviousData, useMutation, useQuery, type UseQueryResult } from "@tanstack/react-query";
import { lazy, useState, type ReactElement } from "react";
import { useObstacle, type Field } from "../../actions/action";
import type { Certificates, Question, Stack as StackRecord, StackFiles, Template } from "../../api/drover";
import type { Texts } from "../../api/types";
import { get, path } from "../../api/client";
import { deploy, usePlan, type Deployment } from "../../api/deploy";
import { useRead, useServices } from "../../api/queries";
import { runTitled } from "../../api/warnings";
import { goTo, linkTo, useParameter } from "../../app/location";
import { FormField } from "../../components/FormField";
import { Body, Section } from "../../components/Page";
import { PlanView } from "../../components/PlanView";
import { Boundary, Failure, Loaded } from "../../components/states";
import { useDebounced } from "../../components/useDebounced";
import { Command, None } from "../../components/values";
import { templateId } from "../../model/catalog";
import { docker } from "../../model/commands";
import {
  answerChanges,
  answerOf,
  isPassword,
  noConsent,
  planObstacle,
  withConsent,
  unanswered,
  withVariables,
} from "../../model/deploy";
import { useStacks } from "../stacks/useStacks";

const Readme = lazy(() => import("./Readme"));
const planDelay = 400;

/** Reads the version that the URL names, or else the latest. */
export function useTemplate({ Catalog, Name }: { Catalog: string; Name: string }): UseQueryResult<Template> {
  const [version] = useParameter("version");
  return useQuery({
    queryKey: ["catalog", Catalog, Name, version],
    queryFn: () => get<Template>(path`/drover/templates/${Catalog}/${Name}`, { query: { version } }),
    placeholderData: keepPreviousData,
  });
}

const httpsNames = { "": "Default", redirect: "On, and redirect HTTP", true: "HTTPS only", false: "Off" };

function labelOf({ Label, Variable }: Question): string {
  return Label || Variable;
}

function Answer({
  question,
  value,
  isNew,
  onChange,
}: {
  question: Question;
  value: string;
  isNew: boolean;
  onChange: (value: string) => void;
}): ReactElement {
  const { Type, Description, Required, Generated, Options, Min, Max } = question;
  const services = useServices().data;
  const certificates = useRead<Certificates>("certificate", "/drover/certificates", {
    enabled: Type === "certificate",
  }).data;
  const field: Field = { label: labelOf(question), hint: Description, badge: isNew ? "New" : undefined };
  if (Type === "boolean")
    return (
      <FormField
        field={{ ...field, kind: "check" }}
        value={value === "true" ? value : ""}
        onChange={(next) => onChange(next || "false")}
      />
    );
  const choices = {
    enum: Options,
    service: services?.map((each) => each.Spec.Name).sort(),
    certificate: certificates?.Certificates.map((each) => each.Name).sort(),
  }[Type as string];
  return (
    <FormField
      field={{
        ...field,
        kind: isPassword(question)
          ? "password"
          : Type === "int"
            ? "number"
            : Type === "multiline"
              ? "lines"
              : undefined,
        options: choices && [...new Set([...(Required ? [] : [""]), ...choices, value])],
        placeholder: Generated
          ? "Generated if left empty"
          : Type === "hostname"
            ? "app.example.com"
            : undefined,
        optionNames: Options?.includes("redirect") ? httpsNames : undefined,
        canReveal: isPassword(question),
        isRequired: Required && !Generated,
        min: Min,
        max: Max,
      }}
      value={value}
      onChange={onChange}
    />
  );
}

/** `names` has the words for the placeholders of the README, such as STACK. */
export function About({ template, names = {} }: { template: Template; names?: Texts }): ReactElement | null {
  if (!template.Readme) return null;
  return (
    <Section title="About">
      <Boundary>
        <Readme
          text={template.Readme.replace(
            /(?<![\w$=-])(STACK|HOST)(?![A-Za-z=])/g,
            (word) => names[word] || word,
          )}
        />
      </Boundary>
    </Section>
  );
}

interface App {
  stack: string;
  installed: NonNullable<StackRecord["Template"]>;
  saved: StackFiles;
}

export function AppForm({ template, app }: { template: Template; app?: App }): ReactElement {
  const { Catalog, Name, Version, Versions, Questions } = template;
  const [wantedVersion, setVersion] = useParameter("version");
  const [newName, setNewName] = useState(Name);
  const [typed, setTyped] = useState<Texts>({});
  const [consent, setConsent] = useState(noConsent);
  const stack = app?.stack ?? newName;
  const kept = app?.saved.Variables ?? {};
  const isTaken = useStacks().some((each) => each.name === stack) && !app;
  const isOtherVersion = app && app.installed.Version !== Version;
  // The stack may have no answer to an old question either, so the installed version is asked.
  const asked = useRead<Template>("catalog", path`/drover/templates/${Catalog}/${Name}`, {
    query: { version: app?.installed.Version },
    enabled: !!isOtherVersion,
  }).data?.Questions;
  const isNew = ({ Variable }: Question) =>
    !!isOtherVersion && !(Variable in kept) && !asked?.some((each) => each.Variable === Variable);

  const Variables = answerChanges(Questions, kept, typed);
  // A changed answer must not also upgrade a database whose tag has moved.
  const resolution = isOtherVersion ? "always" : "changed";
  const deployment: Deployment = {
    stack,
    verb: "deploy",
    version: app?.saved.Revision ?? 0,
    query: app && { "resolve-image": resolution },
    body: { Template: { Catalog, Name, Version }, Variables },
  };
  const submission = useMutation({
    mutationFn: () => runTitled(`Deploy ${stack}`, () => deploy(deployment, consent)),
    networkMode: "always",
    onSuccess: () => goTo(linkTo("stacks", stack)),
  });
  const missing = [...(stack ? [] : ["Stack name"]), ...unanswered(Questions, kept, typed).map(labelOf)];
  const isComplete = missing.length === 0 && !isTaken && !template.Error;
  const wanted = JSON.stringify({ ...deployment, query: deployment.query ?? { "resolve-image": "never" } });
  const settled = useDebounced(wanted, planDelay);
  const plan = usePlan(
    JSON.parse(settled) as Deployment,
    isComplete && settled === wanted && !submission.isPending,
  );
  const isPlaceholderData = plan.isPlaceholderData || settled !== wanted;
  const obstacle =
    useObstacle()({ needsQuorum: true }) ??
    (isComplete ? planObstacle({ ...plan, isPlaceholderData }) : undefined);

  const verb = !app
    ? "Install"
    : !isOtherVersion
      ? "Apply"
      : Versions.indexOf(Version) > Versions.indexOf(app.installed.Version) &&
          Versions.includes(app.installed.Version)
        ? "Downgrade"
        : "Upgrade";
  const command = app
    ? withConsent(
        docker("drover app upgrade", stack, "--resolve-image", resolution, "--version", Version),
        consent,
      )
    : docker("drover app install", `${templateId(template)}@${Version}`, stack || "STACK");
  return (
    <>
      <form
        className="app-form"
        onSubmit={(event) => {
          event.preventDefault();
          submission.mutate();
        }}
      >
        <Section title="Settings">
          <div className="fields">
            {!app && (
              <FormField
                field={{ label: "Stack name", isRequired: true }}
                value={newName}
                onChange={setNewName}
              />
            )}
            <FormField
              field={{
                label: "Version",
                options: Versions,
                hint: app && `${app.installed.Version} is installed.`,
              }}
              value={wantedVersion || Version}
              onChange={setVersion}
            />
            {Questions.map((each) => (
              <Answer
                key={each.Variable}
                question={each}
                isNew={isNew(each)}
                value={answerOf(each, kept, typed)}
                onChange={(value) => setTyped({ ...typed, [each.Variable]: value })}
              />
            ))}
          </div>
        </Section>
        <Section title="Plan">
          {template.Error ? (
            <Failure error={template.Error} />
          ) : isTaken && !submission.isPending ? (
            <None>The stack {stack} exists already. Choose another name.</None>
          ) : missing.length > 0 ? (
            <None>The plan appears when these are filled in: {missing.join(", ")}.</None>
          ) : (
            <PlanView query={plan} consent={consent} setConsent={setConsent} />
          )}
          {!template.Error && (
            <Command
              text={withVariables(command, Variables, (name) =>
                Questions.some((each) => each.Variable === name && isPassword(each)),
              )}
            />
          )}
          {submission.error && submission.error.message !== plan.error?.message && (
            <Failure error={submission.error} />
          )}
          <div className="buttons">
            <button
              className="button primary"
              disabled={!!obstacle || !!template.Error || isTaken || submission.isPending}
            >
              {verb}
            </button>
            <span className="muted" role="status">
              {submission.isPending ? "Working…" : obstacle}
            </span>
          </div>
        </Section>
      </form>
      <About template={template} names={{ STACK: stack, HOST: typed.HOST ?? kept.HOST ?? "" }} />
    </>
  );
}

export function AppSettings(app: App): ReactElement {
  return (
    <Loaded query={useTemplate(app.installed)}>
      {(template) => (
        <Body>
          <AppForm template={template} app={app} />
        </Body>
      )}
    </Loaded>
  );
}
