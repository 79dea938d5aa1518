// Requests that create a revision of a stack, and their dry runs.

import { keepPreviousData, useQuery, type UseQueryResult } from "@tanstack/react-query";
import { changedNames, noFiles, pathsKept, type Consent } from "../model/deploy";
import type { ExportedStack, Plan, Stack as StackRecord, StackFiles } from "./drover";
import { listBuilds } from "./builds";
import { ApiError, get, messageOf, path, post, type Query } from "./client";
import { queryClient } from "./queries";

export interface Deployment {
  stack: string;
  verb: "deploy" | "rollback" | "sync";
  /** The request fails if the stack has another revision by now. */
  version?: number;
  query?: Query;
  body?: object;
  /** Added to the query of a dry run. */
  planQuery?: Query;
}

async function request(
  { stack, verb, version, query, body }: Deployment,
  mode: Query,
  signal?: AbortSignal,
): Promise<Plan> {
  const route = path`/drover/stacks/${stack}`;
  try {
    const options = { query: { version, ...query, ...mode }, body, signal, isPreview: "dry-run" in mode };
    return await post<Plan>(`${route}/${verb}`, options);
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 409 || version === undefined) throw error;
    const Revision = (await get<StackRecord>(route).catch(() => undefined))?.Revision ?? version;
    if (Revision === version) throw error;
    throw new Error(
      `Someone else has deployed revision ${Revision} of ${stack} in the meantime, so nothing was changed. Your input is kept.`,
      { cause: error },
    );
  }
}

export async function deploy(deployment: Deployment, consent: Consent): Promise<void> {
  const [KeepLive, UseLocal] = [pathsKept(consent, "live"), pathsKept(consent, "local")];
  const body =
    KeepLive.length + UseLocal.length > 0 ? { ...deployment.body, KeepLive, UseLocal } : deployment.body;
  await request({ ...deployment, body }, { force: consent.isForced ? 1 : undefined });
  await queryClient.invalidateQueries({ queryKey: ["stack"] });
}

/** A stack that was removed and created again can have the same revision, but other files. */
export async function requireUnchanged(stack: string, { Revision, Files }: StackFiles): Promise<void> {
  if (Revision === 0) return;
  const now = await get<StackFiles>(path`/drover/stacks/${stack}/files`, { query: { revision: Revision } });
  if (changedNames(Files, now.Files).length > 0)
    throw new Error(`Someone else has created ${stack} again, so nothing was changed. Reload the page.`);
}

export function usePlan(deployment: Deployment, enabled = true): UseQueryResult<Plan> {
  return useQuery({
    queryKey: ["plan", deployment],
    async queryFn({ signal }) {
      const plan = await request(deployment, { ...deployment.planQuery, "dry-run": 1 }, signal);
      // The builds of a plan for files are the client's, and only the CLI has the sources.
      if (!deployment.body || !("Files" in deployment.body)) return plan;
      if (plan.Version === 0 && plan.Builds?.length)
        throw new Error(
          "The browser cannot build images. Deploy this stack from Git, or with “docker drover stack deploy”.",
        );
      return { ...plan, Builds: [] };
    },
    placeholderData: keepPreviousData,
    refetchOnWindowFocus: false,
    gcTime: 0,
    enabled,
  });
}

export function dryRun(deployment: Deployment): Promise<Plan> {
  return request(deployment, { "dry-run": 1 });
}

/** Returns the warnings of a dry run, or its error. */
export function planMessages(deployment: Deployment): Promise<string[]> {
  return dryRun(deployment).then(
    (plan) => plan.Warnings ?? [],
    (error: unknown) => [messageOf(error)],
  );
}

/** Tells from the plan that is shown. */
export function needsForce(deployment: Deployment): boolean {
  return !!queryClient.getQueryData<Plan>(["plan", deployment])?.NeedsForce?.length;
}

/** Returns the IDs of the stack's builds so far, or undefined if the deployment's plan has no builds. */
export async function buildsBefore(deployment: Deployment): Promise<string[] | undefined> {
  if (!queryClient.getQueryData<Plan>(["plan", deployment])?.Builds?.length) return undefined;
  // A new stack is not found until its first build begins.
  return (await listBuilds(deployment.stack).catch(() => [])).map((each) => each.ID);
}

/** A stack without revisions gets a file that is generated from its services. */
export function useStackFiles({ Name, Revision }: StackRecord): UseQueryResult<StackFiles> {
  return useQuery({
    queryKey: ["stack", Name, Revision],
    async queryFn(): Promise<StackFiles> {
      const route = path`/drover/stacks/${Name}`;
      if (Revision > 0) return get(`${route}/files`, { query: { revision: Revision } });
      const { File } = await get<ExportedStack>(`${route}/export`);
      return { ...noFiles, Files: { "compose.yaml": File } };
    },
    placeholderData: keepPreviousData,
  });
}
