// The UI drops no warning, and shows nothing as working that a client could not use.

import { button, checkLooks, complete, dialogOf, expect, row, test, violationsOf } from "./fixtures";
import { docker, drover, lab, nodeName } from "./lab";

test.use({ expectsFailedRequests: true });

/** Returns a Compose file of 30 lines. */
function longFile(source: string): string {
  const variables = Array.from({ length: 23 }, (_, index) => `      NAME_${index}: value\n`).join("");
  return `services:
  web:
    ${source}
    init: true
    command: [sleep, 1d]
    environment:
      PASSWORD: "\${DB_PASSWORD}"
${variables}`;
}

test("a review starts with its errors and warnings, and those of a change stay", async ({ page }) => {
  const dialog = dialogOf(page);
  const review = async (source: string) => {
    await page.getByLabel(/^Content of .*compose\.yaml$/).press("Control+a");
    await page.keyboard.insertText(longFile(source));
    await button(page, "Review").click();
    await expect(dialog.getByLabel("Changes of compose.yaml")).toBeVisible();
  };
  await page.goto("stacks?new=Editor");
  await page.getByLabel("Name", { exact: true }).fill("long");
  await review("build: .");
  await expect(dialog.getByRole("alert")).toContainText("build");
  await expect(dialog.getByRole("alert")).toBeInViewport({ ratio: 1 });
  await expect(button(dialog, "Deploy")).toBeDisabled();
  await page.screenshot({ path: "test-results/screens/review-error.png" });
  await page.keyboard.press("Escape");

  await review("image: busybox");
  await expect(dialog.locator(".notice.warn", { hasText: "DB_PASSWORD" })).toBeInViewport({ ratio: 1 });
  await page.screenshot({ path: "test-results/screens/review-warnings.png" });
  await complete(page, "Deploy");

  // An invalid label of Traefik is accepted with a warning.
  const warnings = page.getByRole("status", { name: "Warnings" });
  await page.getByRole("link", { name: "Services", exact: true }).first().click();
  await button(page, "Create service").first().click();
  await button(page, "More options").click();
  await complete(page, "Create service", {
    Image: "busybox",
    Name: "warned",
    Replicas: "0",
    "Container labels": "traefik.enable=true\ntraefik.http.routers.warned.rule=Nonsense(",
  });
  await expect(warnings).toContainText(/Create a service: .*warned/);
  await expect(warnings).toContainText(/Deploy long: .*DB_PASSWORD/);
  expect(await violationsOf(page)).toEqual([]);
  await page.screenshot({ path: "test-results/screens/warnings.png" });
  await button(warnings, /^Dismiss/).click();
  await expect(warnings).toBeEmpty();
  await docker("service", "rm", "warned");
  await docker("stack", "rm", "long");
});

test("a route with the wrong port is a problem, and its page says why", async ({ page }) => {
  const labels = ["-l", "io.drover.lb.wrong.host=wrong.example", "-l", "io.drover.lb.wrong.port=81"];
  await docker("run", "-d", "--init", "--name=wrong-port", ...labels, "busybox", "httpd", "-f");
  await page.goto("");
  await page.getByRole("link", { name: /wrong.*Unavailable.*81/ }).click();
  await expect(row(page, "wrong-port")).toContainText("Unreachable");
  await expect(page.locator(".steps")).toContainText("81");
  expect(await violationsOf(page)).toEqual([]);
  await page.screenshot({ path: "test-results/screens/route-unavailable.png" });
  await docker("rm", "-f", "wrong-port");
});

test("what ran on a lost node is a problem", async ({ page }) => {
  const [options, command] = [
    ["--init", "--quiet", "--no-resolve-image"],
    ["busybox", "sleep", "1d"],
  ];
  const inStack = ["--label=com.docker.stack.namespace=lost", `--constraint=node.hostname==${nodeName(3)}`];
  await docker("service", "create", "--name=lost_db", ...options, ...inStack, ...command);
  await docker("run", "-d", "--init", "--name=lost-plain", "-l", `io.drover.node=${nodeName(3)}`, ...command);
  await page.goto("");
  try {
    await lab("cut", "3");
    await expect(page.getByRole("link", { name: /lost-plain.*Host down/ })).toBeVisible();
    await page.getByRole("link", { name: /lost_db.*0 of 1 running/ }).click();
    await expect(row(page, nodeName(3))).toContainText("Host down");
    await page.screenshot({ path: "test-results/screens/service-lost.png" });
    await page.getByRole("link", { name: "Stacks" }).click();
    await expect(row(page, "lost")).toContainText("0 of 1 running");
  } finally {
    await lab("mend", "3");
  }
  await expect(page.getByRole("status", { name: "Connection" })).toBeEmpty();
  await docker("service", "rm", "lost_db");
  await docker("rm", "-f", "lost-plain");
});

test("a notification target that misses an event is a problem", async ({ page }) => {
  const target = { Name: "pager", URL: "http://127.0.0.1:9/closed", Events: ["container-died"] };
  drover("api", "/drover/notifications", "--data", JSON.stringify(target));
  await docker("run", "-d", "--name=fails", "-l", `io.drover.node=${nodeName(2)}`, "busybox", "false");
  await page.goto("");
  const problem = page.getByRole("link", { name: /^pager/ });
  await expect(problem).toContainText(`Deliveries fail on ${nodeName(2)}`, { timeout: 120_000 });
  await problem.click();
  await expect(row(page, "pager")).toContainText("Deliveries fail");
  await row(page, "pager").scrollIntoViewIfNeeded();
  await checkLooks(page, "failing-target");
  drover("notify", "rm", "--force", "pager");
  await docker("rm", "fails");
  await expect.poll(() => docker("info", "--format", "{{.Warnings}}")).not.toContain("pager");
});
