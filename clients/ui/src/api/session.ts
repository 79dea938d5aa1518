// What every request carries: the session, and the environment of this tab. The session comes from a
// sign-in, or from the relay of `docker drover ui`, which trades the one-time secret of its link for it.

import { createStore } from "./store";

const storageKey = "drover.session";

/** The relay speaks HTTP, and web_listen only HTTPS. */
export const isRelayed = location.protocol === "http:";

/** True once the server has rejected this browser's session. */
export const isSignedOut = createStore(false);

/** It is set before the first page is shown, and another one takes a reload. Empty for the server's choice. */
export const environment = createStore("");

export function session(): string {
  return localStorage.getItem(storageKey) ?? "";
}

export function keepSession(value: string): void {
  if (value) localStorage.setItem(storageKey, value);
  else localStorage.removeItem(storageKey);
}

/** Calls the listener when another tab signs in or out. */
export function onSessionChange(listener: () => void): void {
  addEventListener("storage", ({ key }) => key === storageKey && listener());
}

/** Returns the parameters in the URL's fragment, and removes them from the address bar and the history. */
export function takeFragment(): URLSearchParams {
  const parameters = new URLSearchParams(location.hash.slice(1));
  if (location.hash) history.replaceState(null, "", location.pathname + location.search);
  return parameters;
}

export async function openRelaySession(secret: string): Promise<void> {
  const response = await fetch("/drover/ui/session", {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify({ Secret: secret }),
  });
  // After a used link, the session of its first use may still be valid.
  if (response.ok) keepSession(((await response.json()) as { Session: string }).Session);
}
