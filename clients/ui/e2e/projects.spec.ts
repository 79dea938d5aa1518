// Compose projects and stacks are restarted, stopped and removed as Docker's commands would do it.

import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { checkLooks, complete, confirming, dialogOf, expect, fromMenu, row, submit, test } from "./fixtures";
import { docker, inspect, nodeName, sleeper, socketOf, tools } from "./lab";

test.use({ expectsFailedRequests: true });

test("a project restarts in the order of its dependencies, without its one-off containers", async ({
  page,
}, testInfo) => {
  const file = testInfo.outputPath("compose.yaml");
  const vpn = { image: "busybox", command: ["sh", "-c", "trap 'sleep 2; exit' TERM; sleep 1d & wait"] };
  const app = { image: "busybox", init: true, command: "sleep 1d", network_mode: "service:vpn" };
  const db = {
    image: "busybox",
    init: true,
    command: ["sh", "-c", "sleep 3; httpd -f -h /etc"],
    healthcheck: { test: "wget -qO- 127.0.0.1/hostname", interval: "1s", retries: 60 },
  };
  const web = {
    image: "busybox",
    init: true,
    command: ["sh", "-c", "wget -qO- db/hostname && echo connected; sleep 1d"],
    depends_on: { db: { condition: "service_healthy" } },
  };
  writeFileSync(file, JSON.stringify({ services: { vpn, app, db, web } }));
  const compose = (...args: string[]) =>
    execFileSync(`${tools}/cli-plugins/docker-compose`, ["-p", "tunnel", "-f", file, ...args], {
      env: { ...process.env, DOCKER_HOST: socketOf(1) },
      stdio: "pipe",
    });
  compose("up", "--detach");
  compose("run", "--no-tty", "--name", "once", "vpn", "true");
  const started = await inspect("container", "once", ".State.StartedAt");

  await page.goto("stacks/tunnel");
  await expect(await fromMenu(page, "Restart")).not.toContainText("once");
  await complete(page, "Restart");
  expect(await docker("exec", "tunnel-app-1", "ip", "address")).toContain("eth0");
  expect(await inspect("container", "once", ".State.StartedAt")).toBe(started);
  await expect.poll(async () => (await docker("logs", "tunnel-web-1")).match(/connected/g)?.length).toBe(2);
  compose("down", "--remove-orphans");
});

test("the removal of a stack spares another node's volume of the same name", async ({ page }, testInfo) => {
  const file = testInfo.outputPath("compose.yaml");
  const web = { image: "busybox", volumes: ["data:/data"], deploy: { replicas: 0 } };
  writeFileSync(file, JSON.stringify({ version: "3.9", services: { web }, volumes: { data: {} } }));
  await docker("stack", "deploy", "--detach", "--resolve-image=never", "-c", file, "moved");
  const create = (host: number, ...options: string[]) => {
    const engine = socketOf(host).replace("drover.sock", "docker.sock");
    execFileSync(`${tools}/bin/docker`, ["--host", engine, "volume", "create", ...options, "moved_data"]);
  };
  create(1);
  create(3, "--label=com.docker.compose.project=moved");
  const copies = async () => (await docker("volume", "ls", "-q")).match(/moved_data/g)?.length;
  await expect.poll(copies).toBe(2);

  await page.goto("stacks/moved");
  await (await fromMenu(page, "Remove")).getByLabel("Also remove its volumes").check();
  await expect(dialogOf(page)).toContainText("The stack has no volumes of its own");
  await submit(page, "Remove", confirming("moved"));
  await expect(dialogOf(page).getByRole("alert")).toContainText(`${nodeName(3)}/moved_data`);
  await docker("volume", "rm", `${nodeName(1)}/moved_data`);
  await docker("volume", "rm", `${nodeName(3)}/moved_data`);
});

test("a removal that is repeated after a failure keeps an external volume", async ({ page }, testInfo) => {
  const file = testInfo.outputPath("compose.yaml");
  const web = { image: "busybox", volumes: ["own:/own", "lent:/lent"], deploy: { replicas: 0 } };
  const volumes = { own: {}, lent: { external: true, name: "twice_lent" } };
  writeFileSync(file, JSON.stringify({ version: "3.9", services: { web }, volumes }));
  for (const name of ["twice_own", "twice_lent"])
    await docker("volume", "create", "--label=com.docker.stack.namespace=twice", name);
  await docker("stack", "deploy", "--detach", "--resolve-image=never", "-c", file, "twice");
  const options = ["--detach", "--no-resolve-image", "--replicas=0", "--network=twice_default"];
  await docker("service", "create", "--name=guest", ...options, "busybox");

  await page.goto("stacks/twice");
  const dialog = await fromMenu(page, "Remove");
  await dialog.getByLabel("Also remove its volumes").check();
  await expect(dialog).toContainText("/twice_own");
  await checkLooks(page, "remove-stack");
  await submit(page, "Remove", confirming("twice"));
  await expect(dialog.getByRole("alert")).toContainText("in use");
  await docker("service", "rm", "guest");
  await complete(page, "Remove");
  expect(await docker("volume", "ls", "-q", "--filter=name=twice")).toBe("twice_lent");
  await docker("volume", "rm", "twice_lent");
});

test("a Compose project is stopped and removed, and so is a stack", async ({ page }) => {
  await sleeper(
    "blog-web-1",
    "-l",
    "com.docker.compose.project=blog",
    "-l",
    "com.docker.compose.service=web",
  );
  await page.goto("stacks/blog");
  await expect(await fromMenu(page, "Stop")).toContainText("docker compose -p blog stop");
  await complete(page, "Stop");
  await expect(row(page, "blog-web-1")).toContainText("Exited");
  await fromMenu(page, "Remove");
  await complete(page, "Remove", confirming("blog"));
  expect(await docker("ps", "-aq", "--filter", "name=blog")).toBe("");

  // Two stacks cannot have the same host.
  const copy = test.info().outputPath("copy.yml");
  writeFileSync(copy, readFileSync("e2e/shop.yml", "utf8").replaceAll("shop.example", "copy.example"));
  await docker("stack", "deploy", "--detach", "--resolve-image=never", "-c", copy, "copy");
  await page.goto("stacks/copy");
  await expect(row(page, "copy_web.3")).toContainText("Running");
  await fromMenu(page, "Remove");
  await complete(page, "Remove", confirming("copy"));
  expect(await docker("service", "ls", "-q", "--filter", "name=copy")).toBe("");
  await expect.poll(() => docker("network", "ls", "-q", "--filter", "name=copy")).toBe("");
});
