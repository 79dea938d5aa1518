// The requests of a sign-in.

import { post } from "./client";
import type { OAuthRedirect, SignedIn } from "./drover";
import { keepSession } from "./session";

const flowKey = "drover.sign-in";

/** What the tab remembers while it is at a provider. Only this tab knows the verifier, so only it can finish. */
interface Flow {
  verifier: string;
  /** The path of the page to show afterwards. */
  next: string;
  invitation?: string;
}

function hexadecimal(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** The response also sets the cookie with the other half of the session. */
export async function signIn(verb: "password" | "invitation" | "finish", body: object): Promise<void> {
  keepSession((await post<SignedIn>(`/drover/login/${verb}`, { body })).Session ?? "");
}

export async function goToProvider(provider: string, rest: Omit<Flow, "verifier">): Promise<void> {
  const verifier = hexadecimal(crypto.getRandomValues(new Uint8Array(32)));
  const digest = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(verifier));
  const body = { Provider: provider, Challenge: hexadecimal(new Uint8Array(digest)), Return: "ui" };
  const { URL } = await post<OAuthRedirect>("/drover/login/start", { body });
  sessionStorage.setItem(flowKey, JSON.stringify({ verifier, ...rest }));
  location.assign(URL);
}

/** Returns the flow that this tab has started, once. */
export function takeFlow(): Flow | undefined {
  const text = sessionStorage.getItem(flowKey);
  sessionStorage.removeItem(flowKey);
  return text ? (JSON.parse(text) as Flow) : undefined;
}
