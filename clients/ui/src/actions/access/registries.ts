import type { Registry } from "../../api/drover";
import { path, post } from "../../api/client";
import { environment } from "../../api/session";
import { docker, option } from "../../model/commands";
import { action, type Action } from "../action";
import { revocation } from "./outcomes";

/** With a registry, it replaces that one's credentials. */
export function storeRegistry(old?: Registry): Action {
  return action({
    label: old ? "Replace" : "Add registry",
    permission: "manage",
    title: old ? `Replace the credentials for ${old.Host}` : "Add a registry",
    description: "Every member can pull with these credentials. They are never shown, or used for a push.",
    needsQuorum: true,
    fields: {
      host: { label: "Host", initial: old?.Host, placeholder: "registry.example.com", isRequired: true },
      user: { label: "User name", initial: old?.Username, isRequired: true },
      password: {
        label: "Password or token",
        kind: "password",
        isRequired: true,
        autoComplete: "new-password",
      },
    },
    command: ({ host, user }) =>
      docker(
        "drover registry add",
        host.trim() || "HOST",
        option("--env", environment.get()),
        option("--username", user || "USER"),
        "--password-stdin",
      ),
    async run({ host, user, password }) {
      const body = { Environment: environment.get(), Host: host.trim(), Username: user, Password: password };
      await post("/drover/access/registries", { body });
      return undefined;
    },
  });
}

export function removeRegistry({ ID, Host }: Registry): Action {
  return revocation({
    name: Host,
    permission: "manage",
    description:
      "Private images from this registry can no longer be pulled for new tasks or after a failure.",
    route: path`/drover/access/registries/${ID}`,
    command: docker("drover registry rm", Host, option("--env", environment.get())),
  });
}
