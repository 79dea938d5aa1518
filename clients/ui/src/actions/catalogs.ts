import { path, post } from "../api/client";
import { docker, option, withoutCredentials } from "../model/commands";
import { action, type Action, type Field } from "./action";
import { removal } from "./removal";

export const gitFields = {
  url: {
    label: "Repository",
    about: "has no branch or tag",
    placeholder: "https://git.example.com/apps.git#main",
    isRequired: true,
    hint: "HTTPS or SSH. Append #REF or #REF:DIR for a branch, a tag or a directory.",
  },
  secret: { label: "Secret", hint: "For a private repository: the name of the secret with its credentials." },
  ca: {
    label: "CA certificate",
    kind: "lines",
    hint: "In PEM format, if the nodes do not trust the server's.",
  },
} satisfies Record<string, Field>;

export const addCatalog = action({
  label: "Add catalog",
  permission: "manage",
  title: "Add a catalog",
  description: "A Git repository with templates in drover's, Rancher's, Dokploy's or Portainer's format.",
  needsQuorum: true,
  fields: { name: { label: "Name", isRequired: true }, ...gitFields },
  command: ({ name, url, secret, ca }) =>
    docker(
      "drover catalog add",
      name || "NAME",
      withoutCredentials(url) || "URL",
      option("--secret", secret),
      ca && ["--ca", "ca.pem"],
    ),
  run: ({ name, url, secret, ca }) =>
    post("/drover/catalogs", { body: { Name: name, URL: url.trim(), Secret: secret, CA: ca } }).then(
      () => undefined,
    ),
});

export const publicCatalogs = [
  ["Dokploy", "https://github.com/Dokploy/templates.git"],
  ["Portainer", "https://github.com/portainer/templates.git#v3"],
].map(([maker = "", URL]) =>
  action({
    label: `Add ${maker}'s catalog`,
    permission: "manage",
    title: `Add ${maker}'s catalog`,
    description: `Its templates come from ${URL}. The drover project does not review them.`,
    needsQuorum: true,
    command: () => docker("drover catalog add", maker.toLowerCase(), URL),
    run: () => post("/drover/catalogs", { body: { Name: maker.toLowerCase(), URL } }).then(() => undefined),
  }),
);

export function refreshCatalog(name: string): Action {
  return action({
    label: "Refresh",
    permission: "manage",
    title: `Refresh ${name}`,
    description: "The newest commit is fetched. Installed applications do not change.",
    needsQuorum: true,
    command: () => docker("drover catalog refresh", name),
    run: () => post(path`/drover/catalogs/${name}/refresh`).then(() => undefined),
  });
}

export function removeCatalog(name: string): Action {
  return removal({
    name,
    permission: "manage",
    route: path`/drover/catalogs/${name}`,
    command: docker("drover catalog rm", name),
    description: "Installed applications keep running, but get no upgrades.",
  });
}
