import type { Texts } from "../api/types";
import { readValue } from "./composeValues";

function namesWithoutValue(environment: unknown): string[] {
  if (Array.isArray(environment)) return environment.map(String).filter((each) => /^\w+$/.test(each));
  if (typeof environment !== "object" || environment === null) return [];
  return Object.entries(environment).flatMap(([name, value]) => (value === null ? name : []));
}

/** Returns the variables that a service lists only by name, for which Compose would ask the shell. */
export function passedVariables(files: Texts): string[] {
  return Object.entries(files).flatMap(([name, text]) => {
    if (!/\.ya?ml$/.test(name)) return [];
    try {
      const services = Object.values(readValue(text, ["services"]) ?? {}) as ({
        environment?: unknown;
      } | null)[];
      return services.flatMap((each) => namesWithoutValue(each?.environment));
    } catch {
      return []; // The file is still being typed, and the review reports its errors.
    }
  });
}
