import type { ReactElement } from "react";
import { ApiError, get, path, post, remove } from "../api/client";
import { secretIds, updateSpec } from "../api/operations";
import { may } from "../api/identity";
import type { ClusterSettings, WebhookToken } from "../api/drover";
import type { Service, ServiceSpec, Texts } from "../api/types";
import { Warning } from "../components/states";
import { Command } from "../components/values";
import { docker, option, splitWords } from "../model/commands";
import { envItems, parseEnv } from "../model/env";
import { imageName } from "../model/format";
import { domainLabels, items, labelLines, lines, parseLabels, parsePorts } from "../model/input";
import { parseCpus, parseMemory } from "../model/limits";
import { mountLines, mountOfLine, mountOption } from "../model/mounts";
import { secretReference } from "../model/settings";
import { stackLabel } from "../model/states";
import { action, type Action } from "./action";
import { domainFields, environmentField, limitFields, volumesField } from "./workloadFields";

const routeLabel = "io.drover.route-to";
const autoscaleLabel = "io.drover.autoscale";

function update(
  service: Service,
  change: (spec: ServiceSpec) => void,
  rollback?: string,
): Promise<undefined> {
  return updateSpec(path`/services/${service.ID}`, change, rollback);
}

export function imageOf(spec: ServiceSpec): string {
  return imageName(spec.TaskTemplate.ContainerSpec.Image);
}

/** Returns the clone that receives traffic and its share, if there is one. */
export function trafficSplit({ Spec }: Service): { clone: string; percent: number } | undefined {
  const [clone, share = "100"] =
    (Spec.Labels?.[routeLabel] ?? Spec.Labels?.["io.drover.answered-by"])?.split("=") ?? [];
  return clone ? { clone, percent: parseInt(share) } : undefined;
}

export function autoscalingOf({ Spec }: Service): string | undefined {
  return Spec.TaskTemplate.ContainerSpec.Labels?.[autoscaleLabel];
}

export function scaleService(
  service: Service,
  initial = service.Spec.Mode.Replicated?.Replicas,
): Action | undefined {
  const { Name, Mode } = service.Spec;
  if (!Mode.Replicated) return undefined;
  return action({
    label: "Scale",
    permission: "deploy",
    title: `Scale ${Name}`,
    needsQuorum: true,
    fields: { replicas: { label: "Replicas", kind: "number", min: 0, initial, isRequired: true } },
    command: ({ replicas }) => docker("service scale", `${Name}=${replicas}`),
    run: ({ replicas }) => update(service, (spec) => (spec.Mode.Replicated = { Replicas: Number(replicas) })),
  });
}

function driftWarning({ Spec }: Service): string {
  return Spec.Labels?.[stackLabel]
    ? "This service belongs to a stack. The stack's next deploy is refused until its file has this change too."
    : "";
}

export function changeImage(service: Service): Action {
  const { Name } = service.Spec;
  return action({
    label: "Change image",
    permission: "deploy",
    title: `Change the image of ${Name}`,
    description: `The tasks are replaced as the service's update settings say. You can roll back afterwards. ${driftWarning(service)}`,
    needsQuorum: true,
    fields: { image: { label: "Image", initial: imageOf(service.Spec), isRequired: true } },
    command: ({ image }) => docker("service update", option("--image", image.trim()), Name),
    run: ({ image }) => update(service, (spec) => (spec.TaskTemplate.ContainerSpec.Image = image.trim())),
  });
}

export function editService(service: Service): Action {
  const route = path`/services/${service.ID}/update`;
  return action({
    label: "Edit as JSON, with passwords",
    submitLabel: "Update",
    permission: "deploy",
    title: `Update ${service.Spec.Name}`,
    description: driftWarning(service),
    needsQuorum: true,
    fields: { spec: { label: "Spec", kind: "diff", initial: JSON.stringify(service.Spec, null, 2) } },
    command: () => docker("drover api --data @spec.json", `${route}?version=${service.Version.Index}`),
    // The version is the one that the user has seen, so that another's change is not overwritten.
    run: async ({ spec }) =>
      post(route, { query: { version: service.Version.Index }, body: JSON.parse(spec) }).then(
        () => undefined,
        (error: unknown) => {
          if (!(error instanceof ApiError) || !error.message.includes("out of sequence")) throw error;
          throw new Error(
            "The service has changed since you opened this dialog. Copy your edit, and open it again.",
          );
        },
      ),
  });
}

export function rollBackService(service: Service): Action | undefined {
  const { Spec, PreviousSpec } = service;
  if (!PreviousSpec) return undefined;
  const image = imageOf(PreviousSpec) === imageOf(Spec) ? "" : ` Its image is ${imageOf(PreviousSpec)}.`;
  return action({
    label: "Roll back",
    permission: "deploy",
    title: `Roll back ${Spec.Name}`,
    description: `The service returns to its previous spec.${image} Data is not restored.`,
    needsQuorum: true,
    command: () => docker("service rollback", Spec.Name),
    run: () => update(service, () => undefined, "previous"),
  });
}

export function resumeUpdate(service: Service): Action | undefined {
  if (service.UpdateStatus?.State !== "paused") return undefined;
  return action({
    label: "Resume update",
    permission: "deploy",
    title: `Resume the update of ${service.Spec.Name}`,
    description: "The remaining tasks are updated. This also promotes a canary.",
    needsQuorum: true,
    command: () => docker("service update", service.Spec.Name),
    run: () => update(service, () => undefined),
  });
}

export function restartService(service: Service): Action {
  return action({
    label: "Restart",
    permission: "deploy",
    title: `Restart ${service.Spec.Name}`,
    description: "The tasks are replaced as in an update.",
    needsQuorum: true,
    command: () => docker("service update --force", service.Spec.Name),
    run: () =>
      update(service, ({ TaskTemplate }) => (TaskTemplate.ForceUpdate = (TaskTemplate.ForceUpdate ?? 0) + 1)),
  });
}

export function cloneService(service: Service): Action {
  const { Name } = service.Spec;
  return action({
    label: "Clone",
    permission: "deploy",
    title: `Clone ${Name}`,
    description: "The clone receives no traffic until you split it.",
    needsQuorum: true,
    fields: {
      name: { label: "Name", initial: `${Name}-next`, isRequired: true },
      image: { label: "Image", initial: imageOf(service.Spec), isRequired: true },
    },
    command: ({ name, image }) => docker("drover service clone", option("--image", image), Name, name),
    async run({ name, image }) {
      await post(path`/services/${service.ID}/clone`, {
        body: { Name: name, TaskTemplate: { ContainerSpec: { Image: image } } },
      });
      return undefined;
    },
  });
}

export function splitTraffic(service: Service, all: Service[]): Action | undefined {
  const { Name } = service.Spec;
  const clones = all
    .filter((each) => each.Spec.Labels?.["io.drover.clone-of"] === Name)
    .map((each) => each.Spec.Name);
  const split = trafficSplit(service);
  if (clones.length === 0) return undefined;
  return action({
    label: "Split traffic",
    permission: "deploy",
    title: `Split the traffic of ${Name}`,
    needsQuorum: true,
    fields: {
      clone: { label: "Clone", options: clones, initial: split?.clone },
      percent: { label: "Share of new connections", kind: "percent", initial: split?.percent ?? 10 },
    },
    command: ({ clone, percent }) =>
      docker("drover service route", Name, percent === "0" ? "--reset" : `${clone}=${percent}%`),
    run: ({ clone, percent }) =>
      update(service, (spec) => {
        const others = Object.entries(spec.Labels ?? {}).filter(
          ([key]) => key !== routeLabel && key !== "io.drover.answered-by",
        );
        spec.Labels = {
          ...Object.fromEntries(others),
          ...(percent !== "0" && { [routeLabel]: `${clone}=${percent}%` }),
        };
      }),
  });
}

export function autoscaleService(service: Service): Action | undefined {
  const { Name, Mode } = service.Spec;
  if (!Mode.Replicated) return undefined;
  return action({
    label: "Autoscale",
    permission: "deploy",
    title: `Autoscale ${Name}`,
    needsQuorum: true,
    fields: {
      rule: {
        label: "Rule",
        initial: autoscalingOf(service) ?? "min=2,max=10,cpu=70",
        hint: "cpu and memory are the average use to keep, in percent. An empty rule turns autoscaling off.",
      },
    },
    command: ({ rule }) =>
      docker(
        "service update",
        rule
          ? ["--container-label-add", `${autoscaleLabel}=${rule}`]
          : ["--container-label-rm", autoscaleLabel],
        Name,
      ),
    run: ({ rule }) =>
      update(service, ({ TaskTemplate: { ContainerSpec } }) => {
        const others = Object.entries(ContainerSpec.Labels ?? {}).filter(([key]) => key !== autoscaleLabel);
        ContainerSpec.Labels = { ...Object.fromEntries(others), ...(rule && { [autoscaleLabel]: rule }) };
      }),
  });
}

export async function addWebhook(body: object): Promise<ReactElement> {
  const { Token } = await post<WebhookToken>("/drover/webhooks", { body });
  const settings = may("admin")
    ? await get<ClusterSettings>("/drover/settings").catch(() => undefined)
    : undefined;
  const listener = settings?.Settings.find((each) => each.Name === "webhook_listen");
  const isOff = listener && !listener.Value && !Object.values(listener.Overrides).some(Boolean);
  return (
    <>
      {isOff && <Warning>No node accepts webhooks yet. Set webhook_listen under Settings.</Warning>}
      <p>Call this path with POST. It is shown only once.</p>
      <Command text={`/drover/webhooks/${Token}`} label="path" />
    </>
  );
}

export function createWebhook(services: string[]): Action {
  return action({
    label: "Create webhook",
    permission: "manage",
    title: "Create a webhook",
    description: "Its token permits one action, on the address of the setting webhook_listen.",
    needsQuorum: true,
    fields: {
      service: { label: "Service", options: services, isRequired: true },
      kind: { label: "Action", options: ["update", "scale"] },
      max: { label: "Maximum replicas", kind: "number", min: 1, hint: "Only for scale." },
    },
    command: ({ service, kind, max }) =>
      docker("drover webhook create", kind === "scale" && option("--max", max), kind, service),
    async run({ service, kind, max }) {
      const body = { Action: kind, Service: service, Max: kind === "scale" && max ? Number(max) : undefined };
      return addWebhook(body);
    },
  });
}

export function removeService(service: Service): Action {
  return action({
    label: "Remove",
    permission: "deploy",
    title: `Remove ${service.Spec.Name}`,
    description: "The service and its containers are removed. Volumes stay.",
    confirmation: service.Spec.Name,
    isDangerous: true,
    needsQuorum: true,
    command: () => docker("service rm", service.Spec.Name),
    run: () => remove(path`/services/${service.ID}`),
  });
}

function labelsOf({ name = "", domain = "", port = "", labels = "" }: Texts): Texts {
  return { ...domainLabels(name, domain, port), ...parseLabels(labels) };
}

function newSpec(values: Texts, secrets: Texts): object {
  const { image = "", name, replicas, command = "", ports = "", environment = "" } = values;
  const { volumes = "", networks = "", cpus = "", memory = "" } = values;
  if (parsePorts(ports).some((port) => port.address))
    throw new Error("A service publishes its ports on all addresses. Write 8080:80.");
  const ContainerSpec = {
    Image: image.trim(),
    Args: splitWords(command),
    Env: envItems(environment),
    Labels: labelsOf(values),
    Mounts: mountLines(volumes).map(mountOfLine),
    Secrets: lines(values.secrets ?? "").map((each) => secretReference(each, secrets)),
  };
  const Ports = parsePorts(ports).map((port) => ({
    PublishedPort: port.published,
    TargetPort: port.target,
    Protocol: port.protocol,
  }));
  return {
    Name: name,
    Mode: { Replicated: { Replicas: Number(replicas) } },
    TaskTemplate: {
      ContainerSpec,
      Networks: lines(networks).map((Target) => ({ Target })),
      Resources: { Limits: { NanoCPUs: parseCpus(cpus), MemoryBytes: parseMemory(memory) } },
    },
    EndpointSpec: { Ports },
  };
}

export const newService = action({
  label: "Create service",
  permission: "deploy",
  title: "Create a service",
  needsQuorum: true,
  fields: {
    image: { label: "Image", placeholder: "nginx:1.27", isRequired: true, isHalf: true },
    name: { label: "Name", isRequired: true, isHalf: true },
    command: { label: "Command", about: "The command has", placeholder: "The image's command" },
    ...domainFields,
    ports: { label: "Published ports", about: "publishes its ports", placeholder: "8080:80", isHalf: true },
    replicas: { label: "Replicas", kind: "number", min: 0, initial: 1, isRequired: true, isHalf: true },
    environment: environmentField,
    volumes: volumesField,
    networks: { label: "Networks", kind: "networks" },
    secrets: { label: "Secrets", kind: "secrets", isAdvanced: true },
    ...limitFields,
    labels: { label: "Container labels", kind: "lines", placeholder: "NAME=VALUE", isAdvanced: true },
  },
  command(values) {
    newSpec(values, {});
    return docker(
      "service create",
      option("--name", values.name),
      option("--replicas", values.replicas),
      option("-p", items(values.ports)),
      option("-e", Object.keys(parseEnv(values.environment))),
      option("--mount", mountLines(values.volumes).map(mountOption)),
      option("--network", lines(values.networks)),
      option("--secret", lines(values.secrets)),
      option("--limit-cpu", values.cpus.trim()),
      option("--limit-memory", values.memory.trim()),
      option("--container-label", labelLines(labelsOf(values))),
      values.image.trim() || "IMAGE",
      splitWords(values.command),
    );
  },
  async run(values) {
    if (values.domain) await (await import("../api/urls")).requireFreePaths(labelsOf(values));
    await post("/services/create", { body: newSpec(values, values.secrets ? await secretIds() : {}) });
    return undefined;
  },
});
