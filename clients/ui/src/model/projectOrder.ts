import type { Container, ContainerDetails } from "../api/types";

/** Whether `docker compose run` has created it. Starting it again would repeat its command. */
export function isOneOff({ Labels }: Container): boolean {
  return Labels["com.docker.compose.oneoff"] === "True";
}

/** Returns the services that it depends on, each with its condition. */
export function dependenciesOf({ Labels }: Container): { service: string; condition: string }[] {
  // Each entry is SERVICE:CONDITION:RESTART.
  return (Labels["com.docker.compose.depends_on"]?.split(",") ?? []).map((entry) => {
    const [service = "", condition = ""] = entry.split(":");
    return { service, condition };
  });
}

/** Returns whether a dependency meets the condition, or has yet to. Throws if it never will. */
export function meets(condition: string, { Status, ExitCode, Health }: ContainerDetails["State"]): boolean {
  const hasExited = Status === "exited" || Status === "dead";
  if (condition === "service_completed_successfully") {
    if (hasExited && ExitCode !== 0) throw new Error(`it has exited with status ${ExitCode}`);
    return hasExited;
  }
  if (condition !== "service_healthy") return true;
  if (hasExited) throw new Error(`it has exited with status ${ExitCode}`);
  if (Health?.Status === "unhealthy") throw new Error("it is unhealthy");
  return Health?.Status !== "starting";
}

/** Groups a project's containers so that each group depends only on earlier ones. A cycle is the last group. */
export function startOrder(containers: Container[]): Container[][] {
  if (containers.length === 0) return [];
  const waiting = new Set(containers.map(({ Labels }) => Labels["com.docker.compose.service"]));
  const isReady = (each: Container) => !dependenciesOf(each).some(({ service }) => waiting.has(service));
  const first = containers.filter(isReady);
  if (first.length === 0) return [containers];
  return [first, ...startOrder(containers.filter((each) => !first.includes(each)))];
}
