// The relay of `docker drover ui` trades the one-time secret of its link for a session.

import { createStore } from "./store";

const storageKey = "drover.session";

/** True once the relay has rejected this browser's session. */
export const isSignedOut = createStore(false);

export function session(): string {
  return localStorage.getItem(storageKey) ?? "";
}

export async function openSession(): Promise<void> {
  const secret = new URLSearchParams(location.hash.slice(1)).get("secret");
  if (!secret) return;
  history.replaceState(null, "", location.pathname + location.search);
  const response = await fetch("/drover/ui/session", {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify({ Secret: secret }),
  });
  // After a used link, the session of its first use may still be valid.
  if (response.ok) localStorage.setItem(storageKey, ((await response.json()) as { Session: string }).Session);
}
