// Forms in place of labels, and the cluster's settings.

import { button, checkLooks, complete, dialogOf, expect, submit, test } from "./fixtures";
import { docker, drover } from "./lab";

test.use({ expectsFailedRequests: true });

const file = `# The blog
services:
    web:
        image: busybox   # small
        init: true
        command: httpd -f -h /etc
        environment:
        - MODE=test
`;

function deploy(Files: Record<string, string>, stack = "blog", query = ""): void {
  drover(
    "api",
    `/drover/stacks/${stack}/deploy?resolve-image=never${query}`,
    "--data",
    JSON.stringify({ Files }),
  );
}

function storedFile(): string {
  const { Files } = JSON.parse(drover("api", "/drover/stacks/blog/files")) as {
    Files: Record<string, string>;
  };
  return Files["compose.yaml"] ?? "";
}

test("HTTPS for a domain waits for the service that serves one of its paths", async ({ page }) => {
  const service = (name: string) => `  ${name}:
    image: busybox
    init: true
    command: httpd -f -h /etc
    labels:
      io.drover.lb.${name}.host: \${DOMAIN:-two.example}
`;
  deploy(
    { "compose.yaml": `services:\n${service("web")}${service("api")}      io.drover.lb.api.path: /api\n` },
    "two",
  );
  await page.goto("stacks/two?tab=configure");
  const turnOn = async (name: string, url: string) => {
    await expect(page.getByRole("link", { name: url, exact: true })).toBeVisible();
    await button(page.getByRole("list", { name: `Configuration of two-${name}` }), "Edit domain").click();
    await dialogOf(page).getByLabel("HTTPS").selectOption("On, and redirect HTTP");
  };
  await turnOn("web", "http://two.example/api");
  await expect(dialogOf(page)).toContainText("but not https://two.example/api");
  await checkLooks(page, "domain-paths");
  await button(dialogOf(page), "Cancel").click();
  await turnOn("api", "http://two.example/api");
  await complete(page, "Deploy");
  await turnOn("web", "https://two.example/api");
  await complete(page, "Deploy");
  await expect(page.getByRole("link", { name: "https://two.example", exact: true })).toBeVisible();
  drover("stack", "rm", "--force", "two");
});

test("forms edit a stack's file", async ({ page }) => {
  deploy({ "compose.yaml": file });
  await page.goto("stacks/blog?tab=configure");
  await button(page, "Edit domain").click();
  await dialogOf(page).getByLabel("Domain", { exact: true }).fill("blog.example/path");
  await expect(dialogOf(page)).toContainText("is not a host name");
  await expect(button(dialogOf(page), "Deploy")).toBeDisabled();
  await dialogOf(page).getByLabel("Domain", { exact: true }).fill("https://Blog.example/");
  await dialogOf(page).getByRole("group", { name: "Plan" }).waitFor();
  await checkLooks(page, "domain-form");
  await complete(page, "Deploy");
  await expect(page.getByRole("link", { name: "https://blog.example" })).toBeVisible();
  await expect(page.getByRole("list", { name: "Configuration of blog-web" })).toContainText("blog.example");
  await checkLooks(page, "configure");

  await button(page, "Edit variables").click();
  await complete(page, "Deploy", { Variables: "# from .env\nMODE=test\nexport KEY='a$b: c'" });
  expect(storedFile()).toBe(
    `${file}        - "KEY=a$$b: c"
        labels:
          io.drover.lb.blog-web.host: blog.example
          io.drover.lb.blog-web.tls: redirect
`,
  );
  const variables = () =>
    docker("service", "inspect", "-f", "{{.Spec.TaskTemplate.ContainerSpec.Env}}", "blog_web");
  await expect.poll(variables).toContain("KEY=a$b: c");

  expect(() => deploy({ "compose.yaml": file })).toThrow("would undo an edit in the web UI");
  expect(drover("stack", "export", "blog", "--file", "compose.yaml").trim()).toBe(storedFile().trim());

  // Someone else deploys while the form is open.
  await expect(page.getByText("KEY", { exact: false }).first()).toBeVisible();
  await button(page, "Edit scheduled job").click();
  deploy({ "compose.yaml": file }, "blog", "&force=1");
  await dialogOf(page).getByLabel("Command", { exact: true }).fill("true");
  await dialogOf(page).getByLabel("Schedule", { exact: true }).fill("@daily");
  await complete(page, "Deploy");
  expect(storedFile()).toContain("io.drover.cron.schedule");
  expect(storedFile()).not.toContain("KEY=");
  drover("stack", "rm", "--force", "blog");
});

test("forms edit a service", async ({ page }) => {
  const create =
    "service create --detach --no-resolve-image --init --name lone -p 8099:80 --mount src=lone-data,dst=/data busybox httpd -f -h /etc";
  await docker(...create.split(" "));
  await page.goto("services/lone?tab=configure");
  await button(page, "Edit scheduled job").click();
  await submit(page, "Update", { Command: "true", Schedule: "sometimes" });
  await expect(dialogOf(page).getByRole("alert")).toContainText("sometimes");
  await complete(page, "Update", { Schedule: "30 2 * * *" });
  await expect.poll(() => drover("cron", "ls")).toContain("lone");
  await button(page, "Edit backups").click();
  await complete(page, "Update", { "Snapshot schedule": "1h" });
  await expect.poll(() => drover("volume", "ls")).toContain("lone-data");
  await button(page, "Edit allowed clients").click();
  await complete(page, "Update", { "Clients of published ports": "203.0.113.0/24" });
  await expect.poll(() => drover("policy", "ls")).toContain("203.0.113.0/24");
  await docker("service", "rm", "lone");
});

test("the checklist leads to the cluster's settings", async ({ page }) => {
  await page.goto("");
  await page.getByRole("list", { name: "First steps" }).waitFor();
  await checkLooks(page, "checklist");
  await button(page, "Set up certificates").click();
  await dialogOf(page).getByLabel("Certificate authority").selectOption("Another ACME server");
  await submit(page, "Save", { "Directory URL": "https://127.0.0.1:9/dir", Email: "nobody" });
  await expect(dialogOf(page).getByRole("alert")).toContainText("must be one address");
  await complete(page, "Save", { Email: "ops@example.com" });
  await expect(button(page, "Set up certificates")).toBeHidden();
  expect(drover("config", "ls", "--filter", "source=cluster", "--quiet")).toBe("acme_server\nacme_email");
  drover("config", "unset", "acme_server", "acme_email");

  await page.goto("settings");
  await button(page, "Edit local_passwords").click();
  await submit(page, "Save", { Value: "off" });
  await button(dialogOf(page), "Close").click();
  await button(page, "Revert now").waitFor();
  await checkLooks(page, "pending-settings");
  await button(page, "Revert now").click();
  await complete(page, "Revert now");
  expect(drover("config", "ls", "--filter", "source=cluster", "--quiet")).toBe("");
});

test("a new stack takes an upload, and asks for its variables", async ({ page }) => {
  await page.goto("stacks?new=Editor");
  await page.getByLabel("Name", { exact: true }).fill("uploaded");
  const buffer = Buffer.from(file.replace("test", "${MODE:?}"));
  await page
    .getByLabel("Upload files")
    .setInputFiles({ name: "docker-compose.yml", mimeType: "text/yaml", buffer });
  await page.getByLabel("MODE", { exact: true }).fill("live");
  await checkLooks(page, "upload");
  await button(page, "Review").click();
  await complete(page, "Deploy");
  const environment = "{{.Spec.TaskTemplate.ContainerSpec.Env}}";
  await expect
    .poll(() => docker("service", "inspect", "-f", environment, "uploaded_web").catch(String))
    .toBe("[MODE=live]");
  drover("stack", "rm", "--force", "uploaded");
});
