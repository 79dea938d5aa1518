// Who the user is and what they may do. The server enforces it; the UI only hides what would be refused.

import { areBlanked, switchableEnvironments } from "../model/access";
import type { Identity, Revocation } from "./drover";
import type { Permission } from "./types";
import { ApiError, get, onRefusal, post } from "./client";
import { environment, isSignedOut, keepSession, onSessionChange } from "./session";
import { createStore } from "./store";

const refreshTime = 30_000;

/** `App` follows it, so every component is rendered again when it changes. */
export const identity = createStore<Identity | undefined>(undefined);

/** What the sign-in page says about the session that has just ended. */
export const farewell = createStore<{ text: string; unreachable: string[] } | undefined>(undefined);

export function may(permission: Permission): boolean {
  const current = identity.get();
  // A certificate is bound to its environment, whichever one the URL names.
  const isElsewhere = environment.get() !== "" && current?.Environment !== environment.get();
  return !isElsewhere && current?.Permissions.includes(permission) === true;
}

export function areHidden(variables: string[] | null | undefined): boolean {
  return areBlanked(variables ?? [], identity.get()?.Permissions ?? []);
}

/** Returns this tab's environment if the user could mistake it for another one. */
export function shownEnvironment(): string | undefined {
  const current = identity.get();
  return current && current.Environments.length > 1 ? current.Environment : undefined;
}

/** An environment without nodes responds only to the routes of the whole cluster. */
export function hasNodes(): boolean {
  return identity.get()?.Environments.find((each) => each.Name === environment.get())?.Nodes !== 0;
}

export function otherEnvironments(): string[] {
  const current = identity.get();
  return current ? switchableEnvironments(current).filter((name) => name !== environment.get()) : [];
}

async function whoami(): Promise<Identity> {
  const route = "/drover/access/whoami";
  try {
    return await get<Identity>(route);
  } catch (error) {
    if (!(error instanceof ApiError) || ![400, 403, 404].includes(error.status) || !environment.get())
      throw error;
    // The environment does not exist, or is not open to this user.
    const elsewhere = await get<Identity>(route, { headers: { "Drover-Environment": "" } });
    return { ...elsewhere, Permissions: [] };
  }
}

async function readIdentity(): Promise<void> {
  const [old, fresh] = [identity.get(), await whoami()];
  // Nothing that was loaded for one user or session may be shown to the next.
  if (isSignedOut.get() || (old && old.ID !== fresh.ID)) return location.reload();
  if (fresh.AccessControl && !environment.get()) environment.set(fresh.Environment);
  if (JSON.stringify(old) !== JSON.stringify(fresh)) identity.set(fresh);
}

let reading: Promise<void> | undefined;

export function refreshIdentity(): Promise<void> {
  return (reading ??= readIdentity().finally(() => (reading = undefined)));
}

export function followIdentity(): void {
  // The banner reports a server that does not respond.
  const refresh = () => void refreshIdentity().catch(() => undefined);
  setInterval(() => !document.hidden && !isSignedOut.get() && refresh(), refreshTime);
  onRefusal.set(() => !isSignedOut.get() && refresh());
  onSessionChange(refresh);
}

/** Shows the sign-in page after the user has ended their own session. */
export function endSession(text: string, { Unreachable }: Revocation): void {
  keepSession("");
  sessionStorage.clear();
  farewell.set({ text, unreachable: Unreachable });
  isSignedOut.set(true);
}

export async function signOut(): Promise<void> {
  endSession("You have signed out.", await post<Revocation>("/drover/access/logout"));
}
