import { createTar, parseTar } from "nanotar";
import { path, send } from "../api/client";
import { saveFile } from "../api/operations";
import type { Container } from "../api/types";
import { docker } from "../model/commands";
import { containerName } from "../model/states";
import { action, type Action } from "./action";

export function downloadFile(container: Container, initial: string): Action {
  return action({
    label: "Download",
    permission: "deploy",
    title: "Download a file or a directory",
    description:
      "A directory is saved as a tar archive. The browser holds it in memory, so use the command for a large one.",
    fields: { file: { label: "Path", initial, isRequired: true } },
    command: ({ file }) => docker("cp", `${containerName(container)}:${file}`, "."),
    async run({ file }) {
      const archive = await (
        await send("GET", path`/containers/${container.Id}/archive`, { query: { path: file } })
      ).arrayBuffer();
      const name = file.split("/").findLast(Boolean) ?? "root";
      const [first, ...others] = parseTar(archive);
      if (first?.type === "file" && others.length === 0)
        saveFile(name, new Blob([first.data?.slice() ?? ""]));
      else saveFile(`${name}.tar`, new Blob([archive]));
      return undefined;
    },
  });
}

export function uploadFile(container: Container, directory: string): Action {
  return action({
    label: "Upload",
    permission: "deploy",
    title: `Upload a file to ${directory}`,
    description: "A file of the same name is replaced. The new file belongs to root.",
    fields: { name: { label: "File", kind: "file" } },
    command: ({ name }) => docker("cp", name || "FILE", `${containerName(container)}:${directory}`),
    async run(_, { file }) {
      if (!file) throw new Error("Choose a file.");
      if (new TextEncoder().encode(file.name).length > 100)
        throw new Error("The name is longer than 100 bytes. Use the command.");
      const attrs = { mode: "644", uid: 0, gid: 0, mtime: file.lastModified };
      const body = new Blob([
        createTar([{ name: file.name, data: await file.arrayBuffer(), attrs }]).slice(),
      ]);
      await send("PUT", path`/containers/${container.Id}/archive`, {
        query: { path: directory, noOverwriteDirNonDir: 1 },
        body,
      });
      return undefined;
    },
  });
}
