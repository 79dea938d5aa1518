// What happens to a container when its node is drained or fails, by the rules of the manual.

import type { FailoverPlan, VolumeStatus } from "../api/drover";
import type { Container, Service } from "../api/types";
import { serviceLabel, type State } from "./states";

/** Returns the container's named volumes that stay on their node. `policies` lets one leave. */
function boundVolumes(container: Container, volumes: VolumeStatus[], policies: string[]): string[] {
  if (container.Labels["io.drover.volumes"] === "empty") return [];
  return (container.Mounts ?? [])
    .flatMap(({ Name }) => (Name && !/^[0-9a-f]{64}$/.test(Name) ? Name : []))
    .filter((name) => {
      const policy = volumes.find((each) => each.Name === name)?.Policy ?? {};
      return !policies.some((key) => key in policy && !["off", "keep", "false"].includes(policy[key] ?? ""));
    });
}

const failoverPolicies = ["io.drover.failover.max-loss", "io.drover.shared"];

export function failureOutcome(
  container: Container,
  planned: FailoverPlan["Containers"][number],
  volumes: VolumeStatus[],
): State {
  if (planned.To) return { tone: "ok", text: `Moves to ${planned.To}` };
  if (!(serviceLabel in container.Labels)) return { tone: "bad", text: `Stays down: ${planned.Reason}` };
  const [volume] = boundVolumes(container, volumes, failoverPolicies);
  return volume
    ? { tone: "warn", text: `Its volume ${volume} does not fail over, so the task may wait for the node` }
    : { tone: "ok", text: "Its service replaces it on an eligible node" };
}

export function drainOutcome(container: Container, services: Service[], volumes: VolumeStatus[]): State {
  const labels = container.Labels;
  const service = services.find((each) => each.Spec.Name === labels[serviceLabel]);
  if (service?.Spec.Mode.Global) return { tone: "off", text: "Stops, because its service is global" };
  if (labels["io.drover.global"] === "true") return { tone: "warn", text: "Stays, because it is global" };
  const [volume] = boundVolumes(container, volumes, [...failoverPolicies, "io.drover.volumes"]);
  if (volume)
    return {
      tone: "warn",
      text: `Stays with its volume ${volume}; set io.drover.volumes=move to take it along`,
    };
  const mayMove =
    service ??
    (labels["io.drover.reschedule"] === "on-node-failure" ||
      labels["io.drover.rebalance"] === "true" ||
      labels["io.drover.volumes"] === "move" ||
      "io.drover.failover.max-loss" in labels);
  return mayMove
    ? { tone: "ok", text: "Moves" }
    : { tone: "warn", text: "Stays; the label io.drover.reschedule=on-node-failure would let it move" };
}
