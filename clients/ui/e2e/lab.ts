// A cluster of three hosts of contrib/lab, with real engines. test/ui sets the environment.

import { execFile, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { promisify } from "node:util";

function required(name: string): string {
  const value = process.env[name];
  if (!value) throw new Error(`${name} is not set; run these tests with test/ui`);
  return value;
}

export const labName = process.env.DROVER_UI_LAB ?? "itestui";
export const droverd = required("DROVERD");
export const labScript = required("DROVER_LAB_SCRIPT");
export const tools = required("DROVER_TEST_TOOLS");

async function run(program: string, args: string[]): Promise<string> {
  return (await promisify(execFile)(program, args, { encoding: "utf8" })).stdout.trim();
}

export function nodeName(host: number): string {
  return `${labName}-${host}`;
}

export function socketOf(host: number): string {
  return `unix:///run/drover-lab/${labName}/${host}/drover.sock`;
}

export function dockerAt(host: number, ...args: string[]): Promise<string> {
  return run(`${tools}/bin/docker`, ["--host", socketOf(host), ...args]);
}

/** Runs the Docker CLI against host 1, which also serves the UI. */
export function docker(...args: string[]): Promise<string> {
  return dockerAt(1, ...args);
}

export const inspect = (kind: string, name: string, field: string) =>
  docker(kind, "inspect", "--format", `{{${field}}}`, name);
export const sleeper = (name: string, ...options: string[]) =>
  docker("run", "-d", "--init", "--name", name, ...options, "busybox", "sleep", "1d");

/** Runs `docker drover` against host 1, and returns its output. */
export function drover(...args: string[]): string {
  const env = { ...process.env, DOCKER_HOST: socketOf(1) };
  const { status, stdout, stderr } = spawnSync(droverd, args, { argv0: "drover", env, encoding: "utf8" });
  if (status !== 0) throw new Error(stderr);
  return stdout.trim();
}

export function lab(command: string, ...args: string[]): Promise<string> {
  return run(labScript, [command, "--name", labName, ...args]);
}

/** Starts whatever is not running. */
export function labUp(hosts = 3, ...droverArguments: string[]): Promise<string> {
  return lab(
    "up",
    String(hosts),
    "--provider",
    "--dockerd",
    `${tools}/engine/dockerd`,
    "--drover-arg",
    "--storage-min-free=0",
    "--drover-arg",
    `--compose-program=${tools}/cli-plugins/docker-compose`,
    "--drover-arg",
    `--buildx-program=${tools}/cli-plugins/docker-buildx`,
    ...droverArguments.flatMap((argument) => ["--drover-arg", argument]),
  );
}

export function killDroverd(host: number): void {
  process.kill(Number(readFileSync(`/run/drover-lab/${labName}/${host}/drover.pid`, "utf8")), "SIGKILL");
}
