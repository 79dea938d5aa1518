// The settings of a DNS zone in a form, and the states of its names.

import type { Field } from "../actions/action";
import type { Zone, ZoneName } from "../api/drover";
import type { ZoneSettings } from "../api/types";
import { changedMembers, type Change } from "./changes";
import { count, sentence } from "./format";
import type { State } from "./states";

/** The server's defaults. */
export const defaultZone: ZoneSettings = { TTL: 60, Private: false, Target: "" };

export function zoneFields({ TTL, Private, Target }: ZoneSettings): Record<string, Field> {
  return {
    ttl: {
      label: "TTL, in seconds",
      kind: "number",
      min: 1,
      max: 86400,
      initial: TTL,
      isRequired: true,
      isHalf: true,
    },
    target: {
      label: "CNAME target",
      initial: Target,
      hint: "A load balancer, instead of the nodes.",
      isHalf: true,
    },
    isPrivate: { label: "Publish private addresses", kind: "check", initial: Private ? "true" : "" },
  };
}

/** Reads the values of `zoneFields`. */
export function zoneChange({ ttl, isPrivate, target }: Record<string, string>, before: ZoneSettings): Change {
  const after = { TTL: Number(ttl), Private: !!isPrivate, Target: target?.trim() ?? "" };
  return changedMembers(before, after, {
    TTL: "--ttl",
    Private: (isOn) => (isOn ? "--private" : "--no-private"),
    Target: "--target",
  });
}

export function nameState({ State }: ZoneName): State {
  const tones = {
    published: "ok",
    pending: "off",
    expiring: "off",
    withheld: "warn",
    conflict: "bad",
  } as const;
  return { tone: tones[State], text: sentence(State) };
}

export function recordsText({ Records }: ZoneName): string {
  return Records.map(({ Type, Values }) => `${Type} ${Values.join(", ")}`).join("; ");
}

export function zoneState({ State, Conflicts }: Zone): State {
  if (State === "synced" && Conflicts > 0) return { tone: "warn", text: count(Conflicts, "conflict") };
  const tone = ({ synced: "ok", failing: "bad", pending: "off", removing: "off" } as const)[State];
  return { tone, text: sentence(State) };
}
