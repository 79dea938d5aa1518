// The builds and the previews of stacks from Git.

import type { Build, Preview } from "../api/drover";
import { sentence } from "./format";
import type { State, Tone } from "./states";

const tones: Record<Build["State"] | Preview["State"], Tone> = {
  running: "warn",
  succeeded: "ok",
  failed: "bad",
  canceled: "off",
  interrupted: "warn",
  waiting: "warn",
  deploying: "warn",
  deployed: "ok",
  removing: "warn",
  removed: "off",
};

export function progressState({ State }: Pick<Build | Preview, "State">): State {
  return { tone: tones[State], text: sentence(State) };
}

export function isRunning({ State }: Pick<Build, "State">): boolean {
  return State === "running";
}

// eslint-disable-next-line no-control-regex
const escapeSequence = /\x1b\[[0-?]*[ -/]*[@-~]/g;

/** Appends output without its terminal escape sequences, and drops the oldest lines beyond `limit` characters. */
export function withOutput(log: string, output: string, limit = 2 ** 20): string {
  const text = log + output.replace(escapeSequence, "");
  if (text.length <= limit) return text;
  const start = text.indexOf("\n", text.length - limit - 1) + 1;
  return start > 0 && start < text.length ? text.slice(start) : text.slice(-limit);
}
