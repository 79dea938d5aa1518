// A Git repository that host 1 of the lab serves over HTTPS.

import { execFileSync, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { docker, lab, labName, labScript } from "./lab";

export interface Repository {
  url: string;
  ca: string;
  commit: (files: Record<string, string>) => void;
  close: () => Promise<void>;
}

export async function serveRepository(): Promise<Repository> {
  const root = mkdtempSync(join(tmpdir(), "drover-ui-git-"));
  const tree = join(root, "apps");
  const git = (...args: string[]) =>
    execFileSync("git", ["-C", tree, "-c", "user.name=Test", "-c", "user.email=test@example.com", ...args]);
  mkdirSync(tree);
  git("init", "--quiet", "--initial-branch=main");

  const address = `${await docker("info", "--format", "{{.Swarm.NodeAddr}}")}:8443`;
  // The host has its own process table, so the server is ended by the ID that it has there.
  const command = [
    "sh",
    "-c",
    'echo $$; exec "$@"',
    "sh",
    join(dirname(labScript), "../test/git-server"),
    root,
    address,
  ];
  const server = spawn(labScript, ["exec", "--name", labName, "1", ...command], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  let pid = "";
  for await (const line of createInterface(server.stdout)) {
    if (line === "ready") break;
    pid ||= line;
  }
  return {
    url: `https://${address}/apps`,
    ca: readFileSync(join(root, "ca.pem"), "utf8"),
    commit(files) {
      for (const [name, text] of Object.entries(files)) {
        mkdirSync(dirname(join(tree, name)), { recursive: true });
        writeFileSync(join(tree, name), text);
      }
      git("add", "--all");
      git("commit", "--quiet", "--message=Change");
    },
    async close() {
      await lab("exec", "1", "sh", "-c", `kill ${pid}`);
      rmSync(root, { recursive: true });
    },
  };
}
