// Editing what exists: containers, Compose projects, registries and nodes.

import type { Page } from "@playwright/test";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { button, checkLooks, complete, confirming, dialogOf, expect, row, submit, test } from "./fixtures";
import { docker, dockerAt, drover, lab, labUp, nodeName } from "./lab";

test.use({ expectsFailedRequests: true });

function field(page: Page, label: string) {
  return dialogOf(page).getByLabel(label, { exact: true });
}

async function addMount(page: Page, number: number, source: string, target: string): Promise<void> {
  await button(dialogOf(page), "Add a volume").click();
  await field(page, `Volume or directory ${number}`).fill(source);
  await field(page, `Path in the container ${number}`).fill(target);
}

test("a container is edited with its data, and restored after a mistake", async ({ page }) => {
  const inspect = (template: string) => docker("inspect", "--format", template, "memo");
  await docker("network", "create", "office");
  await docker(..."run -d --init --name memo -p 8071:80 -v /memo busybox httpd -f -h /memo".split(" "));
  await docker("exec", "memo", "sh", "-c", "echo kept >/memo/index.html");
  await page.goto(`containers/${await inspect("{{.Id}}")}?tab=configure`);
  await expect(page.getByRole("list", { name: "Configuration of memo" })).toContainText(
    /[0-9a-f]{64}:\/memo/,
  );
  await button(page, "Edit variables").click();
  await complete(page, "Recreate", { Variables: "A='b $c'" });
  expect(await docker("exec", "memo", "sh", "-c", "echo $A; cat /memo/*")).toBe("b $c\nkept");
  await expect(page.getByRole("list", { name: "Configuration of memo" })).toContainText("A");
  await checkLooks(page, "container-configure");

  await button(page, "Edit container").click();
  await field(page, "Published ports").fill("80");
  await expect(field(page, "Published ports")).toHaveAccessibleDescription(/not a port mapping/);
  await checkLooks(page, "container-edit");
  await submit(page, "Recreate", { "Published ports": "8072:80", Command: "false" });
  await expect(dialogOf(page).getByRole("alert")).toContainText("the previous container is kept");
  expect(await inspect("{{.State.Status}} {{.Config.Cmd}}")).toBe("running [httpd -f -h /memo]");
  await complete(page, "Recreate", { Command: "httpd -f -h /memo" });
  expect(await docker("port", "memo")).toMatch(/^80\/tcp -> 0.0.0.0:8072/);

  await button(page, "Edit networks").click();
  await field(page, "office").check();
  await complete(page, "Recreate");
  await button(page, "Edit limits").click();
  await complete(page, "Recreate", { Memory: "64M" });
  await button(page, "Edit volumes").click();
  await addMount(page, 2, "extra", "/extra");
  await checkLooks(page, "mounts-form");
  await complete(page, "Recreate");
  expect(await inspect("{{.HostConfig.Memory}} {{len .Mounts}} {{len .NetworkSettings.Networks}}")).toBe(
    `${64 << 20} 2 2`,
  );
  expect(await docker("exec", "memo", "cat", "/memo/index.html")).toBe("kept");
  await docker("rm", "-f", "memo");
  await docker("volume", "rm", "extra");
  await docker("network", "rm", "office");
});

test("volumes, networks, secrets and limits are forms of services and stacks", async ({ page }) => {
  await docker("network", "create", "shared");
  await docker("secret", "create", "key", "e2e/wiki.yml");
  const spec = (name: string) =>
    docker(
      "service",
      "inspect",
      name,
      "--format",
      "{{with .Spec.TaskTemplate}}{{len .Networks}} {{len .ContainerSpec.Mounts}} {{len .ContainerSpec.Secrets}} {{.Resources.Limits.MemoryBytes}}{{end}}",
    );
  const fillForms = async (verb: string, volume: string, settled: () => Promise<unknown>) => {
    await button(page, "Edit volumes").click();
    await addMount(page, 1, volume, "/data");
    await complete(page, verb);
    for (const [form, name] of [
      ["networks", "shared"],
      ["secrets", "key"],
    ] as const) {
      await settled();
      await button(page, `Edit ${form}`).click();
      await field(page, name).check();
      await complete(page, verb);
    }
    await settled();
    await button(page, "Edit limits").click();
    await field(page, "Memory").fill("64");
    await expect(field(page, "Memory")).toHaveAccessibleDescription(/with a unit/);
    await complete(page, verb, { Memory: "64M" });
  };

  await page.goto("services");
  await button(page, "Create service").click();
  await field(page, "shared").waitFor();
  await checkLooks(page, "new-service");
  await complete(page, "Create service", {
    Image: "busybox",
    Name: "solo",
    Command: "httpd -f",
    Domain: "solo.example",
  });
  await page.goto("services/solo?tab=configure");
  await expect(page.getByRole("link", { name: "https://solo.example" })).toBeVisible();
  await fillForms("Update", "solo-data", async () => undefined);
  expect(await spec("solo")).toBe(`1 1 1 ${64 << 20}`);

  const labels = { "io.drover.cron.schedule": "@daily", "io.drover.cron.command": "true" };
  const file = `services:\n  web:\n    image: busybox\n    init: true\n    command: httpd -f\n    labels: ${JSON.stringify(labels)}\n`;
  drover(
    "api",
    "/drover/stacks/duo/deploy?resolve-image=never",
    "--data",
    JSON.stringify({ Files: { "compose.yaml": file } }),
  );
  await page.goto("stacks/duo?tab=configure");
  const isDeployed = () => expect(page.locator(".page-head .status")).toHaveText("Running");
  await fillForms("Deploy", "data", isDeployed);
  await expect.poll(() => spec("duo_web")).toBe(`2 1 1 ${64 << 20}`);

  await page.getByRole("tab", { name: "Services" }).click();
  await isDeployed();
  await expect(page.getByRole("list", { name: "Data" })).toContainText("duo_dataUnprotected");
  await button(page, "Run now").click();
  await complete(page, "Run now");
  await expect(page.getByRole("list", { name: "Scheduled jobs" })).toContainText("Last run: succeeded");
  await checkLooks(page, "application");
  drover("stack", "rm", "--force", "--volumes", "duo");
  await docker("service", "rm", "solo");
  await docker("secret", "rm", "key");
});

test("a Compose project becomes a stack with its volumes and directories", async ({ page }, testInfo) => {
  const directory = testInfo.outputPath("diary");
  await mkdir(`${directory}/uploads`, { recursive: true });
  const file = `services:
  web:
    image: busybox
    init: true
    command: httpd -f -h /named
    ports: ["8073:80"]
    volumes:
      - named:/named
      - ./uploads:/uploads # photos
      - /anonymous
volumes:
  named:
`;
  await writeFile(`${directory}/compose.yaml`, file);
  await docker("compose", "--project-directory", directory, "up", "--detach");
  await docker(
    "exec",
    "diary-web-1",
    "sh",
    "-c",
    "for d in named uploads anonymous; do echo $d >/$d/text; done",
  );
  await page.goto("stacks/diary?tab=configure");
  await page.getByRole("link", { name: "Convert to a stack" }).click();
  const upload = (text: string) =>
    page
      .getByLabel("Upload files")
      .setInputFiles({ name: "compose.yaml", mimeType: "text/yaml", buffer: Buffer.from(text) });

  await upload(file.replace("init: true", "innit: true"));
  await expect(page.getByLabel("Content of compose.yaml")).toContainText("innit");
  await button(page, "Review").click();
  await expect(dialogOf(page).getByRole("alert")).toContainText("innit");
  await button(page, "Cancel").click();
  await upload(file.replace("image: busybox", "image: busybox:other"));
  await expect(page.getByLabel("Content of compose.yaml")).toContainText("other");
  await button(page, "Review").click();
  await expect(dialogOf(page).getByRole("alert")).toContainText("busybox:other instead of busybox");
  await button(page, "Cancel").click();
  await upload(file);
  await expect(page.getByLabel("Content of compose.yaml")).not.toContainText("other");
  await button(page, "Review").click();
  await dialogOf(page).getByRole("group", { name: "Plan" }).waitFor();
  await checkLooks(page, "convert");
  await complete(page, "Convert", confirming("diary"));
  await expect(page.locator(".page-head .status")).toHaveText("Running");
  const task = await docker("ps", "-aq", "--filter", "name=diary");
  expect(await docker("exec", task, "sh", "-c", "cat /*/text; echo new >/uploads/text")).toBe(
    "anonymous\nnamed\nuploads",
  );
  expect(await readFile(`${directory}/uploads/text`, "utf8")).toBe("new\n");
  drover("stack", "rm", "--force", "--volumes", "diary");
  expect(await docker("volume", "ls", "-q")).not.toContain("diary_named");
});

test("a proxy's project with anchors is converted, although a route waits for its port", async ({
  page,
}, testInfo) => {
  const directory = testInfo.outputPath("front");
  await mkdir(`${directory}/site`, { recursive: true });
  const file = `x-app: &app { build: ., init: true, volumes: ["./site:/site"] }
services:
  proxy: { <<: *app, command: httpd -f -h /site, ports: ["8074:80"] }
  worker: { <<: *app, command: sleep 1d }
`;
  await writeFile(`${directory}/compose.yaml`, file);
  await writeFile(`${directory}/Dockerfile`, "FROM busybox\n");
  await writeFile(`${directory}/site/index.html`, "front");
  await docker("compose", "--project-directory", directory, "up", "--detach");
  const route = ["host=behind.example", "entry=8074"].map((each) => `--label=io.drover.lb.behind.${each}`);
  await docker("run", "-d", "--init", "--name=behind", ...route, "busybox", "httpd", "-f");
  await page.goto("stacks/front?tab=configure");
  await page.getByRole("link", { name: "Convert to a stack" }).click();
  await page.getByLabel("Upload files").setInputFiles(`${directory}/compose.yaml`);
  await expect(page.getByLabel("Content of compose.yaml")).toContainText("x-app");
  await button(page, "Review").click();
  await expect(dialogOf(page)).toContainText("compose.converted.yaml");
  await complete(page, "Convert", confirming("front"));
  await expect(page.locator(".page-head .status")).toHaveText("Running");
  await expect
    .poll(() => lab("exec", "1", "curl", "-fsS", "http://localhost:8074").catch(String))
    .toBe("front");
  drover("stack", "rm", "--force", "front");
  await docker("rm", "-f", "behind");
});

test("a conversion asks about a stopped service, and notices a recreated container", async ({
  page,
}, testInfo) => {
  const directory = testInfo.outputPath("queue");
  await mkdir(directory, { recursive: true });
  const service = "{ image: busybox, init: true, command: sleep 1d, environment: ['MODE=${MODE:-a}'] }";
  await writeFile(`${directory}/compose.yaml`, `services:\n  worker: ${service}\n  db: ${service}\n`);
  const compose = (...args: string[]) => docker("compose", "--project-directory", directory, ...args);
  await compose("up", "--detach", "worker");
  await page.goto("stacks/queue?tab=configure");
  await page.getByRole("link", { name: "Convert to a stack" }).click();
  await page.getByLabel("Upload files").setInputFiles(`${directory}/compose.yaml`);
  await expect(page.getByLabel("Content of compose.yaml")).toContainText("worker");
  await button(page, "Review").click();
  await compose("up", "--detach", "--force-recreate", "worker");
  await page.getByLabel("db is not running").selectOption("start");
  await submit(page, "Convert", confirming("queue"));
  await expect(dialogOf(page)).toContainText("containers have changed since this review began");
  await button(dialogOf(page), "Cancel").click();
  await page.reload();
  await button(page, "Review").click();
  await page.getByLabel("db is not running").selectOption("start");
  await complete(page, "Convert", confirming("queue"));
  await expect
    .poll(async () =>
      (await docker("ps", "--filter=name=queue", "--format={{.Names}}")).match(/^[^.\n]+/gm)?.sort(),
    )
    .toEqual(["queue_db", "queue_worker"]);

  await test.step("go back to Compose, and convert again", async () => {
    drover("stack", "deploy", "queue", "--detach", "--resolve-image=never", "--set=MODE=b");
    await docker("stack", "rm", "queue");
    await expect.poll(() => docker("ps", "-aq", "--filter=name=queue")).toBe("");
    await expect.poll(() => docker("network", "ls", "-q", "--filter=name=queue")).toBe("");
    await compose("up", "--detach");
    await page.goto("stacks/queue?tab=configure");
    await page.getByRole("link", { name: "Convert to a stack" }).click();
    await page.getByLabel("Upload files").setInputFiles(`${directory}/compose.yaml`);
    await expect(page.getByLabel("Content of compose.yaml")).toContainText("worker");
    await button(page, "Review").click();
    await complete(page, "Convert", confirming("queue"));
    await expect(page.locator(".page-head .status")).toHaveText("Running");
  });
  drover("stack", "rm", "--force", "queue");
});

test("a registry needs no users", async ({ page }) => {
  await page.goto("registries");
  await button(page, "Add registry").first().click();
  await complete(page, "Add registry", {
    Host: "registry.example",
    "User name": "ci",
    "Password or token": "secret",
  });
  await expect(row(page, "registry.example")).toContainText("ci");
  drover("registry", "rm", "registry.example");
});

test("the page follows a server that joins", async ({ page }) => {
  await labUp(4);
  await page.goto("nodes");
  await button(page, "Add node").click();
  await submit(page, "Show the line");
  await expect(dialogOf(page)).toContainText("The server appears here");
  await checkLooks(page, "add-node");
  const line = await dialogOf(page).locator(".command pre").last().textContent();
  await dockerAt(4, ...(line ?? "").split(" ").slice(1));
  await expect(dialogOf(page)).toContainText(new RegExp(`${nodeName(4)}Has joined from`));
  await dockerAt(4, "swarm", "leave", "--force");
  await lab("remove", "4");
  await expect
    .poll(() => docker("node", "ls", "--format={{.Status}}"))
    .not.toBe("Ready\nReady\nReady\nReady");
  await docker("node", "rm", "--force", nodeName(4)).catch(() => "it has left by itself");
});
