// Catalogs, applications and the stack editor.

import type { Locator, Page } from "@playwright/test";
import {
  button,
  checkLooks,
  complete,
  confirming,
  dialogOf,
  expect,
  fromMenu,
  row,
  submit,
  test,
  violationsOf,
} from "./fixtures";
import { serveRepository, type Repository } from "./git";
import { docker, drover } from "./lab";

// A plan for incomplete answers is refused, and so is an outdated edit.
test.use({ expectsFailedRequests: true });

function sleeper(word: string): string {
  return `services: { main: { image: busybox, init: true, command: [sleep, 1d], environment: { WORD: "${word}" } } }\n`;
}

const agent = `x-drover: { version: 1.0.0 }
services:
  agent: { image: busybox, init: true, command: [sleep, 1d], deploy: { mode: global } }
`;

function blog(version: string, question = ""): string {
  return `x-drover:
  version: ${version}
  questions:
    - { variable: HOST, label: Host name, type: hostname, required: true }
    - { variable: PASSWORD, label: Password, type: password, generate: 32 }
    ${question}
services:
  web:
    image: busybox
    init: true
    command: [sh, -c, "echo ${version} >/tmp/index.html; exec httpd -f -h /tmp"]
    environment: { PASSWORD: "\${PASSWORD}" }
    healthcheck: { test: [CMD, wget, -qO-, "http://127.0.0.1"], interval: 1s }
    labels: { io.drover.lb.blog.host: "\${HOST}", io.drover.lb.blog.port: "80" }
    deploy: { replicas: 2, update_config: { order: start-first } }
`;
}

const readme = `# Blog

<script>document.title = "markup"</script> <img src="https://remote.example/a.png">

![A picture](https://remote.example/b.png) [A script](javascript:alert(1)) [The manual](https://docs.example/blog)
`;

let repository: Repository;

test.beforeAll(async () => {
  repository = await serveRepository();
  repository.commit({
    "templates/agent/config.yml": "name: Agent\ndescription: Runs on every node\ncategory: System\n",
    "templates/agent/0/compose.yaml": agent,
    "templates/blog/config.yml": "name: Blog\ndescription: Serves one page\ncategory: Web\n",
    "templates/blog/icon.svg":
      '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 2 2"><circle cx="1" cy="1" r="1"/></svg>',
    "templates/blog/README.md": readme,
    "templates/blog/0/compose.yaml": blog("1.0.0"),
    "templates/broken/config.yml": "name: Broken\n",
    "templates/broken/0/compose.yaml": "x-drover: [",
    "site/compose.yaml": sleeper("first"),
  });
});

test.afterAll(() => repository.close());

function card(page: Page, title: string): Locator {
  return page.getByRole("list", { name: "Templates" }).getByRole("link").filter({ hasText: title });
}

function editor(page: Page): Locator {
  return page.getByLabel(/^Content of .*compose\.yaml$/);
}

async function write(page: Page, text: string): Promise<void> {
  await editor(page).press("Control+a");
  await page.keyboard.insertText(text);
}

async function expectDeployed(page: Page, revision: number): Promise<void> {
  await page.getByRole("tab", { name: "Revisions" }).click();
  await expect(page.getByRole("listitem", { name: `Revision ${revision}` })).toContainText("Deployed");
}

async function removeStack(page: Page, name: string): Promise<void> {
  await page.goto(`stacks/${name}`);
  await (await fromMenu(page, "Remove")).getByLabel("Also remove its volumes").check();
  await complete(page, "Remove", confirming(name));
}

function environmentOf(service: string): Promise<string> {
  return docker("service", "inspect", "--format", "{{.Spec.TaskTemplate.ContainerSpec.Env}}", service);
}

test("an application is installed, scaled, upgraded and rolled back without a failed request", async ({
  page,
}) => {
  const plan = page.getByRole("group", { name: "Plan" });
  const responses = async () => (await docker("logs", "visitor")).split("\n");
  const expectVersion = (version: string) =>
    expect.poll(async () => [...new Set((await responses()).slice(-20))]).toEqual([version]);

  await test.step("add a catalog", async () => {
    await page.goto("catalog");
    await button(page, "Add catalog").first().click();
    await complete(page, "Add catalog", {
      Name: "lab",
      Repository: repository.url,
      "CA certificate": repository.ca,
    });
    await page.getByLabel("Filter").fill("lab/");
    await expect(card(page, "Blog")).toHaveCount(1);
    await expect(card(page, "Blog").locator("img")).toHaveAttribute("src", /^data:image\//);
    await expect(card(page, "Broken").locator(".status.bad")).toBeVisible();
    await page.getByLabel("Category").selectOption("System");
    await expect(card(page, "Blog")).toBeHidden();
  });

  await test.step("install a system service", async () => {
    await card(page, "Agent").click();
    await expect(plan).toContainText("agent_agent");
    await button(page, "Install").click();
    await expect(row(page, "3/3")).toContainText("agent_agent");
  });

  await test.step("markup in a README stays text", async () => {
    await page.goto("catalog/lab%2Fblog");
    const about = page.locator(".readme");
    await expect(about).toContainText('<script>document.title = "markup"</script>');
    await expect(about.locator("script, img")).toHaveCount(0);
    await expect(about.locator("a:not([href^=https])")).toHaveCount(0);
    await expect(about.getByRole("link", { name: "The manual" })).toBeVisible();
  });

  await test.step("install an application", async () => {
    await page.getByLabel("Host name").fill("not a host");
    await expect(page.getByRole("alert")).toContainText(/host/i);
    await page.getByLabel("Host name").fill("blog.example");
    await page.getByLabel("Password").fill("correct-horse");
    await expect(plan).toContainText("blog_web");
    await expect(
      page.getByText("docker drover app install lab/blog@1.0.0 blog --set HOST=blog.example"),
    ).toBeVisible();
    await expect(page.getByRole("main")).not.toContainText("correct-horse");
    await button(page, "Install").click();
    await expectDeployed(page, 1);
    const request = "timeout 5 wget -qO- --header 'Host: blog.example' http://127.0.0.1";
    const loop = `until ${request}; do sleep 1; done 2>/dev/null; while sleep 0.1; do ${request} 2>&1 || echo failed; done`;
    await docker(
      "run",
      "--detach",
      "--init",
      "--name=visitor",
      "--network=host",
      "busybox",
      "sh",
      "-c",
      loop,
    );
    await expectVersion("1.0.0");
  });

  await test.step("scale it", async () => {
    await page.getByRole("tab", { name: "Services" }).click();
    await button(page, "2/2: scale blog_web").click();
    await complete(page, "Scale", { Replicas: "3" });
    await expect(button(page, "3/3: scale blog_web")).toBeVisible();
  });

  await test.step("upgrade it", async () => {
    repository.commit({
      "templates/blog/1/compose.yaml": blog(
        "2.0.0",
        "- { variable: THEME, label: Theme, type: enum, options: [light, dark], default: light }",
      ),
    });
    await page.goto("catalog?view=sources");
    await fromMenu(page, "Refresh", "Actions for lab");
    await complete(page, "Refresh");
    await page.getByRole("link", { name: "Stacks" }).click();
    await expect(row(page, "lab/blog")).toContainText("Upgrade available");
    await button(page, "blog").click();
    await page.getByRole("link", { name: "Upgrade to 2.0.0" }).click();
    await expect(page.getByLabel("Host name")).toHaveValue("blog.example");
    await expect(page.getByLabel("Password")).toHaveAttribute("type", "password");
    await expect(
      page.locator(".field").filter({ has: page.getByText("New", { exact: true }) }),
    ).toContainText("Theme");
    await expect(plan).toContainText("1 to update");
    expect(await violationsOf(page)).toEqual([]);
    await button(page, "Upgrade").click();
    await expect(page.getByRole("region", { name: "Deployment" })).toContainText("blog_web");
    await expectDeployed(page, 2);
    await expectVersion("2.0.0");
    expect(await environmentOf("blog_web")).toContain("correct-horse");
  });

  await test.step("roll it back", async () => {
    await button(page, "Roll back").click();
    await expect(plan).toContainText("1 to update");
    await expect(dialogOf(page)).toContainText("not restored");
    await complete(page, "Roll back");
    await expectDeployed(page, 3);
    await expectVersion("1.0.0");
    expect(
      await docker("service", "inspect", "--format", "{{.Spec.Mode.Replicated.Replicas}}", "blog_web"),
    ).toBe("3");
  });

  expect([...new Set(await responses())]).toEqual(["1.0.0", "2.0.0"]);
  await docker("rm", "--force", "visitor");
  for (const name of ["blog", "agent"]) await removeStack(page, name);
  await page.goto("catalog?view=sources");
  await fromMenu(page, "Remove", "Actions for lab");
  await complete(page, "Remove");
});

test("an edit survives a reload and another tab's deployment, and drift needs a choice", async ({
  page,
  context,
}) => {
  await page.goto("stacks");
  await page.getByRole("link", { name: "New stack" }).click();
  await page.getByLabel("Name", { exact: true }).fill("notes");
  await write(
    page,
    sleeper("first").replace("init:", "volumes: [data:/data], init:") + "volumes: { data: {} }\n",
  );
  await button(page, "Review").click();
  await complete(page, "Deploy");
  await expectDeployed(page, 1);

  await page.getByRole("tab", { name: "Files" }).click();
  await write(page, sleeper("${WORD}"));
  await page.getByLabel("New variable", { exact: true }).fill("WORD");
  await page.keyboard.press("Enter");
  await page.getByLabel("WORD", { exact: true }).fill("mine");
  await page.reload();
  await button(page, "Review").click();
  await expect(dialogOf(page).getByRole("group", { name: "Plan" })).toContainText("Env.WORD");

  const other = await context.newPage();
  await other.goto("stacks/notes?tab=files");
  await write(other, sleeper("theirs"));
  await button(other, "Review").click();
  await complete(other, "Deploy");
  await expectDeployed(other, 2);
  await other.close();

  await submit(page, "Deploy");
  await expect(dialogOf(page).getByRole("alert").first()).toContainText(
    "Someone else has deployed revision 2",
  );
  await button(dialogOf(page), "Cancel").click();
  await expect(editor(page)).toContainText("${WORD}");
  await button(page, "Keep my edit").click();

  await docker("service", "update", "--detach", "--env-add=BY=hand", "notes_main");
  await button(page, "Review").click();
  await dialogOf(page).getByLabel("Overwrite the manual changes").check();
  await expect(dialogOf(page)).toContainText("--force");
  await complete(page, "Deploy", { Message: "Use a variable" });
  await expectDeployed(page, 3);
  expect(await environmentOf("notes_main")).toBe("[WORD=mine]");
  await button(page, "Changes").first().click();
  await expect(dialogOf(page).getByLabel("Changes of compose.yaml")).toContainText("theirs");
  await button(dialogOf(page), "Close").click();

  await fromMenu(page, "Stop");
  await complete(page, "Stop");
  await fromMenu(page, "Start");
  await complete(page, "Start");
  await removeStack(page, "notes");
  expect(await docker("volume", "ls", "--quiet", "--filter", "name=notes_data")).toBe("");
});

test("a stack from Git is read-only, syncs, and follows another directory", async ({ page }) => {
  await page.goto("stacks?new=Git");
  const fields = {
    Name: "site",
    Repository: `${repository.url}#main:site`,
    "CA certificate": repository.ca,
    Poll: "off",
  };
  for (const [label, value] of Object.entries(fields))
    await page.getByLabel(label, { exact: true }).fill(value);
  await button(page, "Review").click();
  await complete(page, "Deploy");
  await expectDeployed(page, 1);

  repository.commit({ "site/compose.yaml": sleeper("second") });
  await page.getByRole("tab", { name: "Files" }).click();
  await expect(editor(page)).toHaveAttribute("aria-readonly", "true");
  await button(page, "Sync").click();
  await complete(page, "Sync");
  await expect(editor(page)).toContainText("second");

  repository.commit({ "moved/app.yml": sleeper("moved") });
  const dialog = await fromMenu(page, "Change repository");
  const Git = { URL: fields.Repository, CA: repository.ca, Poll: "1h" };
  drover("api", "/drover/stacks/site/deploy", "--data", JSON.stringify({ Git }));
  await submit(page, "Review");
  await expect(dialog.getByRole("alert")).toContainText("Someone else has changed the repository");
  await page.reload();
  await fromMenu(page, "Change repository");
  await submit(page, "Review", { Repository: `${repository.url}#typo:moved`, "Compose file": "app.yml" });
  await expect(dialog.getByRole("alert")).toContainText("has no branch or tag typo");
  await checkLooks(page, "change-repository");
  await submit(page, "Review", { Repository: `${repository.url}#main:moved` });
  await complete(page, "Deploy");
  await expect(page.getByLabel("Content of moved/app.yml")).toContainText("moved");
  expect(JSON.parse(drover("api", "/drover/stacks/site"))).toMatchObject({
    Git: { Dir: "moved", Files: ["app.yml"], Poll: "60m" },
  });

  const rollback = drover("api", "--request=POST", "/drover/stacks/site/rollback?dry-run=1&to=1");
  expect(rollback).toContain(`the stack still follows ${repository.url}#main:moved`);

  await page.goto("settings");
  await button(page, "Create sync webhook").click();
  await submit(page, "Create sync webhook");
  await button(dialogOf(page).filter({ hasText: "shown only once" }), "Close").click();
  await row(page, /site.*Sync/)
    .getByRole("button")
    .click();
  await page.getByRole("menuitem", { name: "Remove" }).click();
  await complete(page, "Remove");
  await removeStack(page, "site");
});

test("a new stack from Git asks for its variables", async ({ page }) => {
  const labels = "labels: { a: '${GREETING}', b: '${DB_PASSWORD:?}', c: '${LEVEL:-info}' }";
  repository.commit({
    "asked/compose.yaml": `services:\n  web: { image: 'busybox:\${TAG}', init: true, command: sleep 1d, ${labels} }\n`,
  });
  await page.goto("stacks?new=Git");
  const fields = {
    Name: "asked",
    Repository: `${repository.url}#main:asked`,
    "CA certificate": repository.ca,
  };
  for (const [label, value] of Object.entries(fields))
    await page.getByLabel(label, { exact: true }).fill(value);
  await button(page, "Review").click();
  await page.getByLabel("DB_PASSWORD", { exact: true }).fill("a$b");
  await page.getByLabel("TAG", { exact: true }).fill("latest");
  await page.getByLabel("GREETING", { exact: true }).fill("hello");
  await expect(page.getByLabel("LEVEL")).toHaveCount(0);
  await button(page, "Review").click();
  await complete(page, "Deploy");
  await expectDeployed(page, 1);
  const format = "{{with .Spec.TaskTemplate.ContainerSpec.Labels}}{{.a}} {{.b}} {{.c}}{{end}}";
  expect(await docker("service", "inspect", "--format", format, "asked_web")).toBe("hello a$b info");
  await removeStack(page, "asked");
});

test("a build shows its output, also when it fails", async ({ page }) => {
  repository.commit({
    "built/compose.yaml": sleeper("built").replace("image: busybox", "build: ."),
    "built/Dockerfile": "FROM busybox\nRUN echo '<b>step</b>' $((6 * 7))\n",
  });
  await page.goto("stacks?new=Git");
  const fields = {
    Name: "built",
    Repository: `${repository.url}#main:built`,
    "CA certificate": repository.ca,
    Poll: "off",
  };
  for (const [label, value] of Object.entries(fields))
    await page.getByLabel(label, { exact: true }).fill(value);
  await button(page, "Review").click();
  await expect(dialogOf(page)).toContainText("1 to build");
  await complete(page, "Deploy");
  await expectDeployed(page, 1);
  await page.getByRole("tab", { name: "Builds" }).click();
  await expect(page.getByRole("group", { name: "Build log" })).toContainText("<b>step</b> 42");
  expect(await violationsOf(page)).toEqual([]);

  repository.commit({ "built/Dockerfile": "FROM busybox\nRUN echo broken $((6 * 7)); false\n" });
  await page.getByRole("tab", { name: "Files" }).click();
  await button(page, "Sync").click();
  await submit(page, "Sync");
  await expect(dialogOf(page).getByRole("group", { name: "Build log" })).toContainText("broken 42");
  await expect(dialogOf(page)).toContainText("exit code: 1");
  await page.keyboard.press("Escape");
  await page.getByRole("tab", { name: "Builds" }).click();
  await expect(row(page, "Failed")).toBeVisible();
  await page.getByRole("tab", { name: "Previews" }).click();
  await expect(page.getByText("Previews are not enabled.")).toBeVisible();
  await removeStack(page, "built");
});
