// Dialogs that show a plan before they change a stack.

import type { ReactElement, ReactNode } from "react";
import type { Stack as StackRecord, StackFiles } from "../api/drover";
import { useBuilds } from "../api/builds";
import { messageOf } from "../api/client";
import { buildsBefore, deploy, needsForce, usePlan, type Deployment } from "../api/deploy";
import { may } from "../api/identity";
import { createStore, useStore, type Store } from "../api/store";
import type { Texts } from "../api/types";
import { BuildLog } from "../components/BuildLog";
import { Obstacle } from "../components/Obstacle";
import { PlanView, type ConsentProps } from "../components/PlanView";
import { Status } from "../components/Status";
import { useDebounced } from "../components/useDebounced";
import { progressState } from "../model/builds";
import { docker } from "../model/commands";
import { noConsent, planObstacle, withConsent, type Consent } from "../model/deploy";
import { sentence, shortId } from "../model/format";
import { action, type Action, type Context } from "./action";

/** A submitted deployment whose plan has builds. */
interface Attempt {
  earlierBuilds: string[];
  isWaiting: boolean;
}

function reveal(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: "nearest" });
}

/** It stays after a failure, because a new stack has no page that could show the log. */
function AttemptedBuild({ stack, earlierBuilds, isWaiting }: Attempt & { stack: string }): ReactNode {
  const build = useBuilds(stack, isWaiting).data?.find((each) => !earlierBuilds.includes(each.ID));
  if (!build) return null;
  return (
    <div ref={reveal} className="section">
      <p className="buttons">
        <strong>Build of commit {shortId(build.Commit)}</strong>
        <Status state={progressState(build)} />
      </p>
      {may("operate") && <BuildLog stack={stack} build={build} />}
    </div>
  );
}

interface PreviewProps extends ConsentProps {
  deployment: Deployment;
  lastAttempt: Store<Attempt | undefined>;
}

function Preview({ deployment, lastAttempt, ...choice }: PreviewProps): ReactElement {
  const plan = usePlan(deployment);
  const attempt = useStore(lastAttempt);
  return (
    <>
      {attempt && <AttemptedBuild stack={deployment.stack} {...attempt} />}
      <PlanView query={plan} {...choice} />
      <Obstacle reason={planObstacle(plan)} />
    </>
  );
}

/** Plans a deployment that changes while the user types. */
function TypedPreview({ deployment, ...rest }: PreviewProps): ReactElement {
  const typed = JSON.stringify(deployment);
  const settled = useDebounced(typed, 500);
  return typed === settled ? (
    <Preview deployment={deployment} {...rest} />
  ) : (
    <Obstacle reason="Waiting for the plan" />
  );
}

function Following({ store, render }: { store: Store<StackFiles>; render: () => ReactNode }): ReactNode {
  useStore(store);
  return render();
}

function consentOf({ consent }: Record<string, string>): Consent {
  return consent ? (JSON.parse(consent) as Consent) : noConsent;
}

interface Planned extends Pick<
  Action,
  "label" | "submitLabel" | "title" | "description" | "fields" | "confirmation"
> {
  /** A function returns undefined while the fields change nothing, and throws if they are not valid. */
  deployment: Deployment | ((values: Texts) => Deployment | undefined);
  /** What the fields add to the body. They do not change the plan. */
  bodyOf?: (values: Record<string, string>) => object;
  command: Action["command"];
  /** Shown below the plan. */
  diff?: (values: Texts) => ReactNode;
  /** The plan is recomputed when this changes. */
  source?: Store<StackFiles>;
  /** Runs after the user has confirmed the plan. */
  prepare?: (context: Context, values: Texts) => Promise<unknown>;
  /** What `prepare` has left behind if the deployment fails. */
  afterFailure?: string;
  onDone?: () => void;
}

export function planned({
  deployment: given,
  bodyOf,
  command,
  diff,
  source,
  prepare,
  afterFailure,
  onDone,
  fields,
  ...rest
}: Planned): Action {
  const lastAttempt = createStore<Attempt | undefined>(undefined);
  const deploymentOf = (values: Texts) => (typeof given === "function" ? given(values) : given);
  const planOf = (values: Texts, choice: ConsentProps) => {
    try {
      const deployment = deploymentOf(values);
      if (!deployment) return <Obstacle reason="Nothing is changed yet" />;
      const Shown = typeof given === "function" ? TypedPreview : Preview;
      return <Shown deployment={deployment} lastAttempt={lastAttempt} {...choice} />;
    } catch {
      return <Obstacle reason="Correct the fields" />;
    }
  };
  return action<string>({
    ...rest,
    permission: "deploy",
    needsQuorum: true,
    isWide: diff !== undefined,
    fields: { ...fields, consent: { label: "", kind: "hidden" } },
    preview(values, set) {
      const render = () => (
        <>
          {planOf(values, {
            consent: consentOf(values),
            setConsent: (consent) => set("consent", JSON.stringify(consent)),
          })}
          {diff?.(values)}
        </>
      );
      return source ? <Following store={source} render={render} /> : render();
    },
    command: (values) => withConsent(command(values), consentOf(values)),
    async run(values, context) {
      const deployment = deploymentOf(values);
      if (!deployment) return undefined;
      const consent = consentOf(values);
      // A refusal would come too late. What the plan has not shown can only result from the preparation.
      if (afterFailure && !consent.isForced && needsForce(deployment))
        throw new Error("Confirm the risks that the plan lists first.");
      await prepare?.(context, values);
      const earlierBuilds = await buildsBefore(deployment);
      lastAttempt.set(earlierBuilds && { earlierBuilds, isWaiting: true });
      try {
        const body = { ...deployment.body, ...bodyOf?.(values) };
        await deploy({ ...deployment, body }, afterFailure ? { ...consent, isForced: true } : consent);
      } catch (error) {
        throw afterFailure ? new Error(`${sentence(messageOf(error))} ${afterFailure}`) : error;
      } finally {
        lastAttempt.set(earlierBuilds && { earlierBuilds, isWaiting: false });
      }
      onDone?.();
      return undefined;
    },
  });
}

export function rollBack({ Name, Revision }: StackRecord, to: number): Action {
  return planned({
    label: "Roll back",
    title: `Roll back ${Name} to revision ${to}`,
    description:
      "Its services are deployed as a new revision, with today's replica counts. Data in volumes is not restored.",
    deployment: { stack: Name, verb: "rollback", version: Revision, query: { to } },
    command: () => docker("drover stack rollback", Name, "--to", to),
  });
}

export function updateImages({ Name, Revision }: StackRecord): Action {
  return planned({
    label: "Update images",
    title: `Update the images of ${Name}`,
    description: "Each tag is looked up in its registry. Services whose image has changed are updated.",
    deployment: { stack: Name, verb: "deploy", version: Revision, query: { "resolve-image": "always" } },
    command: () => docker("drover stack deploy", Name, "--resolve-image", "always"),
  });
}

export function sync({ Name }: StackRecord): Action {
  return planned({
    label: "Sync",
    title: `Sync ${Name}`,
    description: "The newest commit is fetched and deployed.",
    deployment: { stack: Name, verb: "sync" },
    command: () => docker("drover stack sync", Name),
  });
}
