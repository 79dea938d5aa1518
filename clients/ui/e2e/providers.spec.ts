// Pools and DNS zones against the real daemon. The providers mock-hosts and mock-dns in e2e/providers are mocks.

import type { Page } from "@playwright/test";
import { splitWords } from "../src/model/commands";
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
} from "./fixtures";
import { docker, drover } from "./lab";

test.use({ expectsFailedRequests: true });

function inspect(kind: string, name: string): Record<string, unknown> {
  return JSON.parse(drover(kind, "inspect", "--format=json", name)) as Record<string, unknown>;
}

/** Closes the open dialog, and runs the command that it showed. */
async function runShownCommand(page: Page): Promise<void> {
  const command = await dialogOf(page)
    .getByText(/^docker drover /)
    .innerText();
  await button(dialogOf(page), "Cancel").click();
  drover(...splitWords(command).slice(2));
}

test("a pool is created, updated, paused, scaled and removed", async ({ page }) => {
  const dialog = dialogOf(page);
  await docker("secret", "create", "cloud-token", "package.json");
  await page.goto("pools");
  await button(page, "Create pool").first().click();
  await dialog.getByLabel("Provider", { exact: true }).selectOption("mock-hosts");
  await dialog.getByLabel("Secret", { exact: true }).selectOption("cloud-token");
  await dialog.getByLabel("Show more settings").check();
  const fields = { Name: "batch", region: "north", "Node labels": "tier=batch", "Memory of a node": "4g" };
  await submit(page, "Create pool", { ...fields, "Minimum nodes": "11" });
  await expect(dialog.getByRole("alert")).toContainText(/min/i);
  await dialog.getByLabel("Minimum nodes").fill("0");
  await expect(dialog).toContainText(
    "docker drover pool create batch --provider mock-hosts --secret cloud-token --opt region=north --node-memory 4g --label tier=batch",
  );
  await complete(page, "Create pool");
  expect(inspect("pool", "batch")).toMatchObject({ Secret: "cloud-token", NodeMemory: 2 ** 32, Max: 10 });

  await button(page, "batch").click();
  await fromMenu(page, "Update");
  await complete(page, "Update", { type: "large", "Node labels": "", "Maximum nodes": "2" });
  const { Options, Labels, Max } = inspect("pool", "batch");
  expect([Options, Labels, Max]).toEqual([{ region: "north", type: "large" }, {}, 2]);

  // The command of a dialog has the same effect, also where a value is removed.
  for (const isOn of [true, false]) {
    await page.reload();
    await fromMenu(page, "Update");
    await dialog.getByLabel("Secret", { exact: true }).selectOption("");
    await dialog.getByLabel("Show more settings").check();
    await dialog.getByLabel("Run droverd as a container").setChecked(isOn);
    await runShownCommand(page);
    expect(inspect("pool", "batch")).toMatchObject({ Secret: "", Install: { Container: isOn } });
  }

  await fromMenu(page, "Pause");
  await complete(page, "Pause");
  await expect(row(page, "mock-hosts").filter({ hasText: "batch" })).toContainText("Paused");
  await button(page, "Resume").click();
  await complete(page, "Resume");
  await button(page, "Scale").click();
  await complete(page, "Scale", { Nodes: "1" });
  await expect(row(page, "Joining")).toHaveCount(1);

  await fromMenu(page, "Create pool webhook");
  await submit(page, "Create pool webhook", { "Maximum nodes": "2" });
  await expect(dialog).toContainText("/drover/webhooks/");
  await button(dialog, "Close").click();
  expect(drover("webhook", "ls")).toContain("scale-pool");

  await fromMenu(page, "Remove");
  await complete(page, "Remove", confirming("batch"));
  await expect(page.getByText("has been removed")).toBeVisible();
  expect(drover("pool", "ls")).not.toContain("batch");
});

test("a failing pool is a problem until it is corrected and resumed", async ({ page }) => {
  drover("pool", "create", "crowded", "--provider=mock-hosts", "--opt=region=full", "--min=1");
  const problem = page.getByRole("main").getByRole("link").filter({ hasText: "crowded" });
  await page.goto("");
  await expect(problem).toContainText("the region has no capacity", { timeout: 180_000 });
  await problem.click();
  await expect(page.getByRole("alert")).toContainText("the region has no capacity");
  await checkLooks(page, "pool-failing");
  await fromMenu(page, "Update");
  await complete(page, "Update", { region: "north" });
  await button(page, "Resume").click();
  await complete(page, "Resume");
  await expect(row(page, "Joining")).toHaveCount(1);
  await expect(page.getByRole("alert")).toHaveCount(0);

  await fromMenu(page, "Remove");
  await dialogOf(page).getByLabel("Keep the hosts").check();
  const request = page.waitForRequest((each) => each.method() === "DELETE");
  await complete(page, "Remove", confirming("crowded"));
  expect((await request).url()).toMatch(/crowded\?abandon=1$/);
  await expect(page.getByText("has been removed")).toBeVisible();
});

test("an instance and its node link to each other", async ({ page }) => {
  drover("pool", "create", "spare", "--provider=lab", "--min=1", "--max=1");
  await page.goto("pools/spare");
  await row(page, "Ready").getByRole("link").click({ timeout: 240_000 });
  await expect(page).toHaveURL(/\/nodes\//);
  // The link moves while the sections above it load, so a click could miss it.
  await page.getByRole("link", { name: "spare", exact: true }).press("Enter");
  await page.getByRole("heading", { name: "Recent decisions" }).waitFor();
  await fromMenu(page, "Remove");
  await complete(page, "Remove", confirming("spare"));
  await expect(page.getByText("has been removed")).toBeVisible({ timeout: 240_000 });
  expect((await docker("node", "ls", "--quiet")).split("\n")).toHaveLength(3);
});

test("a zone is previewed, added, updated, synced and purged", async ({ page }) => {
  const dialog = dialogOf(page);
  const names = "--label=io.drover.external-dns=www.ui.test,taken.ui.test";
  await docker("run", "-d", "--init", "--name=named", "-p", "8093:80", names, "busybox", "sleep", "1d");
  await page.goto("zones");
  await button(page, "Add zone").first().click();
  await dialog.getByLabel("Provider", { exact: true }).selectOption("mock-dns");
  await submit(page, "Preview records", { Zone: "ui.test", account: "closed" });
  await expect(dialog.getByRole("alert")).toContainText("the account is closed");
  await dialog.getByLabel("Publish private addresses").check();
  await submit(page, "Preview records", { account: "main" });
  await expect(dialog.getByRole("listitem").filter({ hasText: "www.ui.test" })).toContainText(/A \d+\./);
  expect(drover("zone", "ls")).not.toContain("ui.test");
  await expect(dialog).toContainText(
    "docker drover zone add ui.test --provider mock-dns --opt account=main --private",
  );
  await complete(page, "Add zone");

  await button(page, "ui.test").click();
  await expect(row(page, "www.ui.test")).toContainText("Published");
  await expect(row(page, "taken.ui.test")).toContainText("Conflict");
  await fromMenu(page, "Update");
  await complete(page, "Update", { "TTL, in seconds": "120" });
  expect(inspect("zone", "ui.test")).toMatchObject({ TTL: 120, Private: true, Options: { account: "main" } });
  await button(page, "Sync").click();
  await complete(page, "Sync");

  await fromMenu(page, "Remove");
  await dialog.getByLabel("Delete the records").check();
  const request = page.waitForRequest((each) => each.method() === "DELETE");
  await complete(page, "Remove", confirming("ui.test"));
  expect((await request).url()).toMatch(/ui\.test\?purge=1$/);
  await expect(page.getByText("has been removed")).toBeVisible();
  await docker("rm", "--force", "named");
});
