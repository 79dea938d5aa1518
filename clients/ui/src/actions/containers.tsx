import { useEffect, useState, type ReactElement } from "react";
import { messageOf, path, post, remove } from "../api/client";
import { runContainer } from "../api/operations";
import { useIsClustered } from "../api/queries";
import type { Placement } from "../api/drover";
import type { Container } from "../api/types";
import { openShell } from "../app/shells";
import { Steps, type Step } from "../components/Why";
import { docker, option, splitWords } from "../model/commands";
import { parseEnv } from "../model/env";
import { count, sentence } from "../model/format";
import { createRequest, items, labelLines, lines, runLabels } from "../model/input";
import { mountLines } from "../model/mounts";
import { containerName, displayName } from "../model/states";
import { action, forEach, type Action } from "./action";
import { domainFields, environmentField, limitFields, volumesField } from "./workloadFields";

function subjectOf(containers: Container[]): string {
  const [only] = containers;
  return only && containers.length === 1 ? displayName(only) : count(containers.length, "container");
}

export function changeContainers(
  verb: "start" | "stop" | "restart" | "pause" | "unpause" | "kill",
  containers: Container[],
): Action {
  return action({
    label: sentence(verb),
    permission: "operate",
    title: `${sentence(verb)} ${subjectOf(containers)}`,
    affected: containers.length > 1 ? containers.map(containerName) : undefined,
    isDangerous: verb === "kill",
    command: () => docker(verb, containers.map(containerName)),
    run: () => forEach(containers, displayName, ({ Id }) => post(path`/containers/${Id}/${verb}`)),
  });
}

export function removeContainers(containers: Container[]): Action {
  return action({
    label: "Remove",
    permission: "deploy",
    title: `Remove ${subjectOf(containers)}`,
    description: "Running containers are killed. Files outside of volumes are deleted; volumes stay.",
    affected: containers.map(containerName),
    confirmation: subjectOf(containers),
    isDangerous: true,
    command: () => docker("rm --force", containers.map(containerName)),
    run: () => forEach(containers, displayName, ({ Id }) => remove(path`/containers/${Id}`, { force: 1 })),
  });
}

export function cloneContainer(container: Container): Action {
  return action({
    label: "Clone",
    permission: "deploy",
    title: `Clone ${displayName(container)}`,
    description: "The clone has the same settings and routes. It receives requests once it has a weight.",
    fields: {
      name: { label: "Name", isRequired: true },
      image: { label: "Image", initial: container.Image, isRequired: true },
    },
    command: ({ name, image }) =>
      docker("drover container clone", option("--image", image), containerName(container), name),
    async run({ name, image }) {
      const { Id } = await post<{ Id: string }>(path`/containers/${container.Id}/clone`, {
        query: { name },
        body: { Image: image },
      });
      return post(path`/containers/${Id}/start`);
    },
  });
}

export function startShell(container: Container): void {
  openShell({ container: container.Id, name: displayName(container) });
}

export function runCommand(container: Container): Action {
  return action({
    label: "Run a command",
    permission: "deploy",
    title: `Run a command in ${displayName(container)}`,
    fields: {
      command: { label: "Command", initial: "sh", isRequired: true },
      user: { label: "User", placeholder: "The image's user" },
    },
    command: ({ command, user }) =>
      docker("exec -it", option("--user", user), containerName(container), splitWords(command)),
    async run({ command, user }) {
      openShell({
        container: container.Id,
        name: displayName(container),
        user,
        command: splitWords(command),
      });
      return undefined;
    },
  });
}

async function placementSteps(values: Parameters<typeof createRequest>[0]): Promise<Step[]> {
  const { Candidates, Rejected, Warnings } = await post<Placement>("/drover/placement", {
    body: createRequest(values),
    isPreview: true,
  });
  return [
    ...Warnings.map((text): Step => ({ tone: "warn", name: "Warning", text })),
    ...Candidates.map(({ Node }, index): Step => ({
      tone: index === 0 ? "ok" : "off",
      name: Node,
      text: index === 0 ? "Chosen" : "Eligible",
    })),
    ...Rejected.map(({ Node, Reason }): Step => ({ tone: "bad", name: Node, text: Reason })),
  ];
}

function PlacementPreview({ values }: { values: Parameters<typeof createRequest>[0] }): ReactElement | null {
  const [steps, setSteps] = useState<Step[]>([]);
  const isWanted = useIsClustered() && values.image.trim() !== "";
  useEffect(() => {
    if (!isWanted) return;
    let isCurrent = true;
    const timer = setTimeout(async () => {
      const found = await placementSteps(values).catch((error: unknown): Step[] => [
        { tone: "warn", name: "Placement", text: messageOf(error) },
      ]);
      if (isCurrent) setSteps(found);
    }, 400);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [isWanted, values]);
  return isWanted ? <Steps steps={steps} /> : null;
}

export const newContainer = action({
  label: "Run container",
  permission: "deploy",
  title: "Run a container",
  fields: {
    image: { label: "Image", placeholder: "nginx:1.27", isRequired: true, isHalf: true },
    name: { label: "Name", isHalf: true },
    command: { label: "Command", about: "The command has", placeholder: "The image's command" },
    ...domainFields,
    ports: { label: "Published ports", placeholder: "8080:80", isHalf: true },
    restart: {
      label: "Restart policy",
      options: ["unless-stopped", "always", "on-failure", "no"],
      isHalf: true,
    },
    environment: environmentField,
    volumes: volumesField,
    networks: { label: "Networks", kind: "networks", isAdvanced: true },
    ...limitFields,
    failsOver: { label: "Start it on another node if its node fails", kind: "check", isAdvanced: true },
    labels: {
      label: "Labels",
      kind: "lines",
      placeholder: "io.drover.constraint=node.zone == eu",
      isAdvanced: true,
    },
  },
  preview: (values) => <PlacementPreview values={values} />,
  command(values) {
    createRequest(values);
    return docker(
      "run --detach",
      option("--name", values.name),
      option("--restart", values.restart),
      option("-p", items(values.ports)),
      option("-v", mountLines(values.volumes)),
      option("-e", Object.keys(parseEnv(values.environment))),
      option("--network", lines(values.networks)),
      option("--cpus", values.cpus.trim()),
      option("--memory", values.memory.trim()),
      option("-l", labelLines(runLabels(values))),
      values.image.trim() || "IMAGE",
      splitWords(values.command),
    );
  },
  async run(values, { progress }) {
    if (values.domain) await (await import("../api/urls")).requireFreePaths(runLabels(values));
    return runContainer(values.name, createRequest(values), progress, lines(values.networks).slice(1));
  },
});
