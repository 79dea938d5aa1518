// A benchmark, which prints rows of a table. It needs an idle machine.

import type { Browser, Page } from "@playwright/test";
import { readdirSync, readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { button, expect, row, test } from "./fixtures";
import { docker } from "./lab";

const rounds = 5;

function report(name: string, value: string, goal: string): void {
  console.log(`| ${name} | ${value} | ${goal} |`);
}

function median(values: number[]): number {
  return Math.round(values.toSorted((a, b) => a - b)[values.length >> 1] ?? NaN);
}

/** Resolves with the page's time at the frame after which the selector matches. */
function timeOf(page: Page, selector: string, text = ""): Promise<{ sinceLoad: number; epoch: number }> {
  return page.evaluate(
    ([selector = "", text = ""]) =>
      new Promise<{ sinceLoad: number; epoch: number }>((resolve) => {
        const look = () =>
          [...document.querySelectorAll(selector)].some((each) => each.textContent.includes(text))
            ? resolve({ sinceLoad: performance.now(), epoch: Date.now() })
            : requestAnimationFrame(look);
        look();
      }),
    [selector, text],
  );
}

// A mock: this machine cannot hold 5,000 containers, so the list repeats a real entry under new names.
async function withLongList(page: Page, template: object): Promise<void> {
  const entries = Array.from({ length: 5000 }, (_, index) => ({
    ...template,
    Id: index.toString(16).padEnd(64, "x"),
    Names: [`/app-${(index * 7919) % 5000}`],
  }));
  const body = JSON.stringify(entries);
  await page.route("**/containers/json?all=1", (route) =>
    route.fulfill({ contentType: "application/json", body }),
  );
}

test("size", () => {
  const sizeOf = (name: string) => gzipSync(readFileSync(`dist/assets/${name}`), { level: 9 }).length / 1000;
  const names = readdirSync("dist/assets");
  const sum = (names: string[]) => `${Math.round(names.reduce((total, name) => total + sizeOf(name), 0))} kB`;
  report("Entry JavaScript, gzipped", sum(names.filter((name) => /^index.*js$/.test(name))), "200 kB");
  report("All files, gzipped", sum(names), "900 kB");
});

test("lists", async ({ page, browser, session }) => {
  const firstRows = async (browser: Browser, prepare?: (page: Page) => Promise<void>) => {
    const times = [];
    for (let round = 0; round < rounds; round++) {
      const cold = await browser.newPage({ storageState: session.storage });
      await prepare?.(cold);
      await cold.goto(`${session.url}containers`, { waitUntil: "commit" });
      times.push((await timeOf(cold, ".rows .row")).sinceLoad);
      await cold.close();
    }
    return `${median(times)} ms`;
  };
  const existing = (await docker("ps", "-aq")).split("\n").length;
  for (let index = existing; index < 100; index++) await docker("create", `--name=idle-${index}`, "busybox");
  report("First rows of 100 containers, empty cache", await firstRows(browser), "500 ms");

  const list = page.waitForResponse("**/containers/json?all=1");
  await page.goto("containers?filter=visible");
  const template =
    ((await (await list).json()) as { Names: string[] }[]).find((each) =>
      each.Names[0]?.includes("shop_web"),
    ) ?? {};
  const delays = [];
  for (let round = 0; round < rounds; round++) {
    const seen = timeOf(page, ".rows .row", `visible-${round}`);
    await docker("create", `--name=visible-${round}`, "busybox");
    const returned = Date.now();
    delays.push((await seen).epoch - returned);
  }
  report("From the end of `docker create` until its row is shown", `${median(delays)} ms`, "500 ms");
  report(
    "First rows of 5,000 containers (mocked list)",
    await firstRows(browser, (cold) => withLongList(cold, template)),
    "1,500 ms",
  );

  await withLongList(page, template);
  await page.goto("containers");
  await button(page, "app-1").waitFor();
  await page.waitForLoadState("networkidle");
  report("Rows in the document", String(await page.getByRole("row").count()), "100");
  const keystrokes = await page.getByLabel("Filter").evaluate(async (input: HTMLInputElement) => {
    const times = [];
    input.focus();
    for (const key of "app-1234") {
      await new Promise((resolve) => setTimeout(resolve, 200));
      const start = performance.now();
      document.execCommand("insertText", false, key);
      await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
      times.push(performance.now() - start);
    }
    return times;
  });
  await expect(row(page, "app-")).toHaveCount(1);
  report(
    "A keystroke in the filter, until the next frame",
    `${median(keystrokes)} ms; at most ${Math.round(Math.max(...keystrokes))} ms`,
    "50 ms",
  );
  const devtools = await page.context().newCDPSession(page);
  report(
    "JavaScript heap",
    `${Math.round((await devtools.send("Runtime.getHeapUsage")).usedSize / 1e6)} MB`,
    "150 MB",
  );
});

test("logs", async ({ page }) => {
  const script = "while :; do seq -w 1000000 1000999; sleep 0.09; done";
  await docker("run", "-d", "--init", "--name=chatty", "busybox", "sh", "-c", script);
  await page.goto("containers/chatty?tab=logs");
  await page.getByText("Newest 50,000 lines").waitFor();
  const devtools = await page.context().newCDPSession(page);
  const heap = async () => {
    await devtools.send("HeapProfiler.collectGarbage");
    return Math.round((await devtools.send("Runtime.getHeapUsage")).usedSize / 1e6);
  };
  const before = await heap();
  const longest = await page.evaluate(async () => {
    let longest = 0;
    new PerformanceObserver((list) =>
      list.getEntries().forEach((task) => (longest = Math.max(longest, task.duration))),
    ).observe({ type: "longtask" });
    await new Promise((resolve) => setTimeout(resolve, 20_000));
    return longest;
  });
  report(
    "Longest task in 20 s of about 10,000 log lines a second",
    longest ? `${longest} ms` : "under 50 ms",
    "100 ms",
  );
  report("Heap before and after", `${before} MB and ${await heap()} MB`, "flat");
  await docker("rm", "-f", "chatty");
});
