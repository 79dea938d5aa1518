// Turns a form into a dialog that edits a service, a container, or a stack's Compose file.

import { path } from "../api/client";
import { requireUnchanged } from "../api/deploy";
import type { Stack as StackRecord, StackFiles } from "../api/drover";
import { secretIds, updateSpec } from "../api/operations";
import type { Store } from "../api/store";
import type { ContainerDetails, Service, ServiceSpec, Texts } from "../api/types";
import { AdoptedVolumes } from "../components/AdoptedVolumes";
import { Obstacle } from "../components/Obstacle";
import { Changed } from "../components/PlanView";
import { Warning } from "../components/states";
import { docker, option } from "../model/commands";
import { patchOf, readContainer } from "../model/containerSettings";
import { changedNames, editedSource } from "../model/deploy";
import { isAnonymous, splitMount } from "../model/mounts";
import { editSpec, readSpec, updateOptions } from "../model/serviceSettings";
import type { Changes, Settings } from "../model/settings";
import { composeFilesOf, editSettings, filesOfService, readSettings } from "../model/stackSettings";
import { action, type Action } from "./action";
import { planned } from "./deploy";
import type { Form } from "./forms";
import { recreation } from "./recreate";

/** What the forms of one workload read and change. */
export interface Configurable extends Settings {
  dialogOf(form: Form): Action;
}

/** Returns the changes that differ from the settings, so that an untouched field rewrites nothing. */
function effective(form: Form, values: Texts, settings: Settings): Changes {
  const before = settings[form.mapping];
  return Object.fromEntries(
    Object.entries(form.changes(values)).filter(([key, value]) => (before[key] ?? null) !== value),
  );
}

/** `networks` has the names by ID. `anonymous` is the path of a running task's anonymous volume. */
export function ofService({ ID, Spec }: Service, networks: Texts, anonymous?: string): Configurable {
  const current = readSpec(Spec, networks);
  return {
    ...current,
    dialogOf: (form) =>
      action<string>({
        label: form.label,
        submitLabel: "Update",
        title: `Change ${form.subject} of ${Spec.Name}`,
        description: form.description,
        permission: "deploy",
        needsQuorum: true,
        fields: form.fields,
        preview: (values) => (
          <>
            {form.preview?.(values)}
            {anonymous && (
              <Warning>
                The data in {anonymous} is in an anonymous volume. A new task starts with an empty one.
              </Warning>
            )}
          </>
        ),
        command: (values) =>
          docker(
            "service update",
            updateOptions(Spec, form.mapping, effective(form, values, current)),
            Spec.Name,
          ),
        async run(values) {
          const secrets = form.mapping === "secrets" ? await secretIds() : {};
          return updateSpec<ServiceSpec>(path`/services/${ID}`, (spec) =>
            editSpec(spec, form.mapping, effective(form, values, current), { networks, secrets }),
          );
        },
      }),
  };
}

export function ofContainer(name: string, details: ContainerDetails): Configurable {
  const current = readContainer(details);
  const hiddenPaths = (form: Form, { text = "" }: Texts) =>
    Object.keys(form.mapping === "mounts" ? current.mounts : {})
      .map(splitMount)
      .filter(({ source }) => isAnonymous({ Type: "volume", Name: source }) && !text.includes(source))
      .map(({ target }) => target);
  const isUnchanged = (form: Form, values: Texts) => {
    try {
      return Object.keys(effective(form, values, current)).length === 0;
    } catch {
      return false; // the dialog shows the mistake
    }
  };
  return {
    ...current,
    dialogOf: (form) =>
      recreation(name, details, {
        ...form,
        title: `Change ${form.subject} of ${name}`,
        preview: (values) => (
          <>
            {form.preview?.(values)}
            {hiddenPaths(form, values).map((target) => (
              <Warning key={target}>
                The data in {target} is not copied. It stays in its anonymous volume, and the container starts
                without it.
              </Warning>
            ))}
            <Obstacle reason={isUnchanged(form, values) ? "Nothing is changed yet" : undefined} />
          </>
        ),
        patch: (values) => patchOf(details, form.mapping, effective(form, values, current)),
      }),
  };
}

/** An open dialog applies its changes to the `latest` files, which someone else may have deployed since. */
export function ofStack(
  record: StackRecord,
  saved: StackFiles,
  key: string,
  latest: Store<StackFiles>,
  volumes: string[],
): Configurable {
  const current = readSettings(saved, key);
  const edited = (form: Form, values: Texts) => {
    const changes = effective(form, values, current);
    const now = readSettings(latest.get(), key)[form.mapping];
    const taken = Object.keys(changes).find((name) => now[name] !== current[form.mapping][name]);
    if (taken !== undefined || filesOfService(latest.get(), key).length === 0)
      throw new Error(`Someone else has changed ${taken ?? key} meanwhile. Open this form again to see it.`);
    return editSettings(latest.get(), key, form.mapping, changes, { stack: record.Name, names: volumes });
  };

  const dialogOf = (form: Form): Action => {
    const shared = { label: form.label, title: `Change ${form.subject} of ${key}`, fields: form.fields };
    const preview = (values: Texts) => (
      <>
        {form.preview?.(values)}
        {form.mapping === "mounts" && (
          <AdoptedVolumes before={latest.get()} after={() => edited(form, values)} />
        )}
        <Changed before={latest.get().Files} after={() => edited(form, values)} />
      </>
    );
    if (record.Git)
      return action<string>({
        ...shared,
        description: `${form.description} This stack follows Git, so commit the lines below. Passwords belong under Files › Variables instead.`,
        permission: "deploy",
        isWide: true,
        preview,
        command: () => docker("drover stack sync", record.Name),
      });
    return planned({
      ...shared,
      submitLabel: "Deploy",
      description: `${form.description}${record.State === "stopped" ? " Deploying starts the stack." : ""}`,
      deployment(values) {
        const files = edited(form, values);
        if (changedNames(latest.get().Files, files).length === 0) return undefined;
        return {
          stack: record.Name,
          verb: "deploy",
          version: latest.get().Revision,
          // A form must not also update the images.
          query: { "resolve-image": "changed" },
          body: editedSource(latest.get(), files),
        };
      },
      source: latest,
      prepare: () => requireUnchanged(record.Name, latest.get()),
      bodyOf: () => ({ Message: shared.title }),
      diff: preview,
      command: () =>
        docker(
          "drover stack deploy --resolve-image changed",
          record.Name,
          option("-f", composeFilesOf(saved)),
          option("--env-file", saved.EnvFiles),
        ),
    });
  };
  return { ...current, dialogOf };
}
