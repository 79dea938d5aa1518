import { get, path, post, remove } from "../api/client";
import type { Backend, Resolution } from "../api/drover";
import type { Network } from "../api/types";
import { Lines } from "../components/values";
import { Explained } from "../components/Why";
import { docker, option } from "../model/commands";
import { shortName } from "../model/format";
import { action, type Action } from "./action";

export const newNetwork = action({
  label: "Create network",
  permission: "deploy",
  title: "Create a network",
  description: "In a cluster, the network spans all nodes.",
  fields: {
    name: { label: "Name", isRequired: true },
    subnet: { label: "Subnet", placeholder: "Chosen automatically" },
    isInternal: { label: "Internal: no access to the outside", kind: "check" },
  },
  command: ({ name, subnet, isInternal }) =>
    docker("network create", option("--subnet", subnet), isInternal && "--internal", name),
  async run({ name, subnet, isInternal }) {
    const body = {
      Name: name,
      CheckDuplicate: true,
      Internal: !!isInternal,
      IPAM: { Driver: "default", Config: subnet ? [{ Subnet: subnet }] : [] },
    };
    await post("/networks/create", { body });
    return undefined;
  },
});

export function connectContainer(
  verb: "Connect" | "Disconnect",
  network: Network,
  containers: string[],
): Action | undefined {
  if (containers.length === 0) return undefined;
  return action({
    label: verb,
    permission: "deploy",
    title: `${verb} a container ${verb === "Connect" ? "to" : "from"} ${network.Name}`,
    fields: { container: { label: "Container", options: containers } },
    command: ({ container }) => docker(`network ${verb.toLowerCase()}`, network.Name, container),
    run: ({ container }) =>
      post(path`/networks/${network.Id}/${verb.toLowerCase()}`, { body: { Container: container } }),
  });
}

export function removeNetwork(network: Network): Action {
  return action({
    label: "Remove",
    permission: "deploy",
    title: `Remove ${network.Name}`,
    isDangerous: true,
    command: () => docker("network rm", network.Name),
    run: () => remove(path`/networks/${network.Id}`),
  });
}

export function lookUpName(containers: string[]): Action {
  return action({
    label: "Look up a name",
    permission: "view",
    title: "Look up a name",
    fields: {
      name: { label: "Name", isRequired: true },
      from: { label: "As container", options: containers },
    },
    command: ({ name, from }) => docker("drover dns lookup", option("--from", from), name || "NAME"),
    async run({ name, from }) {
      const { Containers } = await get<Resolution>("/drover/dns", {
        query: { name, as: from },
      });
      const found = Containers.map(
        (each) =>
          `${each.VirtualIP ?? each.IPv4Address} ${shortName(each.Name)}${each.Answered ? "" : ` (excluded: ${each.Reason})`}`,
      );
      return <Lines lines={found} empty={`“${name}” resolves to no container for ${shortName(from)}.`} />;
    },
  });
}

export const traceUrl = action({
  label: "Trace URL",
  permission: "view",
  title: "Trace a URL",
  description: "Shows how the cluster would handle a request, from DNS to the backends.",
  fields: { url: { label: "URL", placeholder: "https://www.example.com/", isRequired: true } },
  command: ({ url }) => docker("drover why", withScheme(url || "URL")),
  run: async ({ url }) => <Explained target={withScheme(url)} />,
});

function withScheme(url: string): string {
  return url.includes("://") || url === "URL" ? url.trim() : `http://${url.trim()}`;
}

export function setWeight({ Id, Name = Id, Weight }: Backend): Action {
  return action({
    label: "Set weight",
    permission: "deploy",
    title: `Set the weight of ${shortName(Name)}`,
    needsQuorum: true,
    fields: {
      weight: {
        label: "Weight",
        kind: "number",
        min: 0,
        initial: Weight,
        hint: "From 0 to 256. An empty field restores the default.",
      },
    },
    command: ({ weight }) => docker("drover lb weight", `${Name}=${weight || "default"}`),
    run: ({ weight }) =>
      post("/drover/balance/weights", { body: { [Name]: weight ? Number(weight) : null } }).then(
        () => undefined,
      ),
  });
}

export const addCertificate = action({
  label: "Upload certificate",
  permission: "manage",
  title: "Upload a certificate",
  needsQuorum: true,
  fields: {
    name: { label: "Name", isRequired: true },
    certificate: {
      label: "Certificate and its chain",
      kind: "lines",
      placeholder: "-----BEGIN CERTIFICATE-----",
      isRequired: true,
    },
    key: { label: "Private key", kind: "lines", hint: "In PEM format, unless the text above contains it." },
  },
  command: ({ name }) => docker("drover cert add --cert cert.pem --key key.pem", name || "NAME"),
  run: ({ name, certificate, key }) =>
    post("/drover/certificates", { body: { Name: name, Certificate: certificate, Key: key } }).then(
      () => undefined,
    ),
});

export function retryCertificate(host: string): Action {
  return action({
    label: "Retry",
    permission: "manage",
    title: `Order a certificate for ${host} again`,
    description: "Correct the cause first, because the server limits the failures per hour.",
    needsQuorum: true,
    command: () => docker("drover cert retry", host),
    run: () => post(path`/drover/certificates/${host}/retry`),
  });
}
