// The log of a container's health check, as `docker inspect` shows it.

export interface Probe {
  End: string;
  ExitCode: number;
  Output: string;
}

/**
 * Returns the latest probe of each observer, by name. droverd starts the output of its probes with the node's
 * name. Any other probe is from Docker's own health check.
 */
export function latestProbes(log: Probe[]): [observer: string, probe: Probe][] {
  const latest = new Map<string, Probe>();
  for (const probe of log) {
    const [, node, output = probe.Output] = /^from node (\S+): (.*)$/s.exec(probe.Output) ?? [];
    latest.set(node ?? "Docker Engine", { ...probe, Output: output });
  }
  return [...latest].sort(([one], [other]) => one.localeCompare(other));
}
