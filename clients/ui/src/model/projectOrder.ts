import type { Container } from "../api/types";

/** Whether `docker compose run` has created it. Starting it again would repeat its command. */
export function isOneOff({ Labels }: Container): boolean {
  return Labels["com.docker.compose.oneoff"] === "True";
}

/** Groups a project's containers so that each group depends only on earlier ones. A cycle is the last group. */
export function startOrder(containers: Container[]): Container[][] {
  if (containers.length === 0) return [];
  const waiting = new Set(containers.map(({ Labels }) => Labels["com.docker.compose.service"]));
  // Each entry is SERVICE:CONDITION:RESTART.
  const isReady = ({ Labels }: Container) =>
    !Labels["com.docker.compose.depends_on"]?.split(",").some((each) => waiting.has(each.split(":")[0]));
  const first = containers.filter(isReady);
  if (first.length === 0) return [containers];
  return [first, ...startOrder(containers.filter((each) => !first.includes(each)))];
}
