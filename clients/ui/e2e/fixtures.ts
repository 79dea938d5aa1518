import { test as base, expect, type BrowserContextOptions, type Locator, type Page } from "@playwright/test";
import axe from "axe-core";
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { droverd, socketOf } from "./lab";

export { expect };

/** Starts `docker drover ui`, and returns its link. */
export async function startRelay(host: number): Promise<{ link: string; relay: ChildProcess }> {
  const env = { ...process.env, DOCKER_HOST: socketOf(host) };
  const relay = spawn(droverd, ["ui", "--no-browser"], { argv0: "drover", env });
  const [link] = (await once(createInterface(relay.stdout), "line")) as [string];
  return { link, relay };
}

/** Collects console errors, which include violations of the CSP, and requests that leave this machine. */
export function watchForErrors(page: Page, expectsFailedRequests: boolean): string[] {
  const errors: string[] = [];
  page.on("pageerror", (error) => errors.push(error.stack ?? error.message));
  page.on(
    "request",
    (request) => /^(blob:)?https?:\/\/127\.0\.0\.1:/.test(request.url()) || errors.push(request.url()),
  );
  page.on("console", (message) => {
    const isExpected =
      expectsFailedRequests && /^(Failed to load resource|WebSocket connection to)/.test(message.text());
    if (message.type() === "error" && !isExpected) errors.push(`${message.text()} ${message.location().url}`);
  });
  return errors;
}

interface Session {
  url: string;
  storage: BrowserContextOptions["storageState"];
}

export const test = base.extend<{ expectsFailedRequests: boolean; guard: undefined }, { session: Session }>({
  session: [
    async ({ browser }, provide) => {
      const { link, relay } = await startRelay(1);
      const page = await browser.newPage();
      await page.goto(link);
      await page.getByRole("heading", { name: "Overview" }).waitFor();
      const storage = await page.context().storageState();
      await page.close();
      await provide({ url: link.split("#")[0] ?? "", storage });
      relay.kill();
    },
    { scope: "worker" },
  ],
  baseURL: ({ session }, provide) => provide(session.url),
  storageState: ({ session }, provide) => provide(session.storage),
  expectsFailedRequests: [false, { option: true }],
  guard: [
    async ({ page, expectsFailedRequests }, provide) => {
      const errors = watchForErrors(page, expectsFailedRequests);
      await provide(undefined);
      expect(errors).toEqual([]);
    },
    { auto: true },
  ],
});

export function row(page: Page | Locator, text: string | RegExp): Locator {
  return page.getByRole("row").filter({ hasText: text });
}

export function button(page: Page | Locator, name: string | RegExp): Locator {
  return page.getByRole("button", { name, exact: true });
}

/** Chooses an item of a menu, and returns the dialog that it opens. */
export async function fromMenu(
  page: Page,
  item: string,
  menu: string | RegExp = "More actions",
): Promise<Locator> {
  await button(page, menu).last().click();
  await page.getByRole("menuitem", { name: item, exact: true }).click();
  return dialogOf(page);
}

export function dialogOf(page: Page): Locator {
  return page.getByRole("dialog").filter({ has: page.locator("form") });
}

/** Fills the fields of the open dialog by their labels, and confirms it. */
export async function submit(page: Page, label: string, fields: Record<string, string> = {}): Promise<void> {
  const dialog = dialogOf(page);
  for (const [name, value] of Object.entries(fields))
    await dialog.getByLabel(name, { exact: true }).fill(value);
  await button(dialog, label).click();
}

/** The same, and waits until the action has succeeded. */
export async function complete(
  page: Page,
  label: string,
  fields: Record<string, string> = {},
): Promise<void> {
  await submit(page, label, fields);
  await expect(dialogOf(page).getByRole("alert")).toHaveCount(0);
  await expect(dialogOf(page)).toBeHidden();
}

export function confirming(name: string): Record<string, string> {
  return { [`Type “${name}” to confirm`]: name };
}

export async function violationsOf(page: Page): Promise<string[]> {
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate(() => (window as unknown as { axe: typeof axe }).axe.run());
  return violations.map(
    ({ id, nodes }) => `${id}: ${nodes[0]?.html.slice(0, 160)}: ${nodes[0]?.failureSummary}`,
  );
}

const looks = [
  { colorScheme: "light", width: 1440 },
  { colorScheme: "dark", width: 1440 },
  { colorScheme: "light", width: 390 },
  { colorScheme: "dark", width: 390 },
] as const;

/** Checks the page with axe in both themes and at two widths, and saves screenshots in test-results/screens. */
export async function checkLooks(page: Page, name: string): Promise<void> {
  await page.emulateMedia({ reducedMotion: "reduce" });
  for (const { colorScheme, width } of looks) {
    await page.setViewportSize({ width, height: width > 800 ? 900 : 800 });
    await page.emulateMedia({ colorScheme });
    await expect(page.locator("html")).toHaveAttribute("data-theme", colorScheme);
    expect.soft(await violationsOf(page), `${colorScheme} at ${width}`).toEqual([]);
    const overflows = await page
      .locator("html, .body, .page, .dialog-body")
      .evaluateAll((all) => all.some((each) => each.scrollWidth > each.clientWidth));
    expect.soft(overflows, `scrolls sideways at ${width}`).toBe(false);
    await page.screenshot({ path: `test-results/screens/${name}-${colorScheme}-${width}.png` });
  }
  await page.setViewportSize({ width: 1440, height: 900 });
}
