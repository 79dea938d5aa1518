// Every screen in both themes, on a desktop and on a phone. Look at the screenshots in test-results/screens.

import type { Page } from "@playwright/test";
import { button, checkLooks, expect, fromMenu, submit, test } from "./fixtures";
import { docker, drover, nodeName } from "./lab";

type Prepare = (page: Page) => Promise<unknown>;

const press =
  (name: string): Prepare =>
  (page) =>
    button(page, name).first().click();
const withProvider =
  (name: string, provider: string): Prepare =>
  (page) =>
    press(name)(page).then(() => page.getByLabel("Provider", { exact: true }).selectOption(provider));
const node = `nodes/${nodeName(2)}`;
const screens: [string, string, Prepare?][] = [
  ["overview", "?span=10m"],
  ["stacks", "stacks"],
  ["stack", "stacks/shop"],
  ["topology", "stacks/shop?tab=topology"],
  ["stack-logs", "stacks/shop?tab=logs"],
  ["stack-export", "stacks/shop?tab=files"],
  ["stack-files", "stacks/wiki?tab=files"],
  [
    "stack-review",
    "stacks/wiki?tab=files",
    async (page) => {
      await page.getByLabel(/^Content of/).press("Control+End");
      await page.keyboard.insertText("      LANGUAGE: en\n");
      await press("Review")(page);
      await page.getByRole("group", { name: "Plan" }).waitFor();
    },
  ],
  ["revisions", "stacks/wiki?tab=revisions"],
  ["rollback", "stacks/wiki?tab=revisions", press("Roll back")],
  ["new-stack", "stacks?new=Editor"],
  ["new-stack-git", "stacks?new=Git"],
  ["manual", "manual?page=guides/production"],
  ["catalog", "catalog"],
  ["catalog-sources", "catalog?view=sources"],
  ["template", "catalog/drover%2Fpostgres", (page) => page.getByRole("group", { name: "Plan" }).waitFor()],
  ["services", "services"],
  ["service-panel", "services?open=render"],
  ["service-metrics", "services/shop_web?tab=metrics&span=10m"],
  ["service-update", "services/shop_web", (page) => fromMenu(page, "Edit as JSON, with passwords")],
  ["containers", "containers"],
  ["container-panel", "containers?open=migrate"],
  ["container", "containers/cache", (page) => page.getByText("Health by observer").waitFor()],
  ["container-files", "containers/cache?tab=files&path=/etc"],
  ["container-inspect", "containers/cache?tab=inspect"],
  ["shell", "containers/cache", press("Shell")],
  [
    "run",
    "containers",
    (page) =>
      press("Run container")(page).then(() => page.getByLabel("Image", { exact: true }).fill("busybox")),
  ],
  ["no-match", "containers?filter=nothing"],
  ["nodes", "nodes"],
  ["nodes-table", "nodes?view=Table"],
  ["node", `${node}?span=10m`],
  ["doctor", `${node}?tab=doctor`],
  ["what-if", node, press("What if it fails?")],
  ["drain", node, (page) => fromMenu(page, "Drain")],
  ["pools", "pools"],
  ["pool", "pools/workers", (page) => page.getByText("Joining", { exact: true }).waitFor()],
  ["pool-create", "pools", withProvider("Create pool", "mock-hosts")],
  ["networks", "networks?open=shop_front"],
  ["mesh", "networks?view=mesh"],
  ["routes", "routes"],
  ["route", "routes/shop%2Fshop?span=10m"],
  [
    "trace",
    "routes",
    (page) => press("Trace URL")(page).then(() => submit(page, "Trace URL", { URL: "shop.example/api" })),
  ],
  ["certificates", "routes?view=certificates"],
  ["zones", "zones"],
  ["zone", "zones/shop.example", (page) => page.getByText("Published", { exact: true }).first().waitFor()],
  [
    "zone-add",
    "zones",
    async (page) => {
      await withProvider("Add zone", "mock-dns")(page);
      await submit(page, "Preview records", { Zone: "cache.example", account: "main" });
      await page.getByText("taken.cache.example", { exact: false }).first().waitFor();
    },
  ],
  ["volumes", "volumes"],
  ["volume", "volumes/shop_data"],
  ["snapshots", "volumes?open=shop_data&tab=snapshots"],
  ["images", "images"],
  ["secrets", "secrets"],
  ["alerts", "alerts"],
  ["rules", "alerts?view=rules"],
  ["events", "events"],
  ["settings", "settings"],
  [
    "palette",
    "services",
    (page) => page.keyboard.press("Control+k").then(() => page.keyboard.type("logs shop")),
  ],
  ["shortcuts", "services", (page) => page.keyboard.press("?")],
  ["not-found", "services/none"],
];

test.beforeAll(async () => {
  if (await docker("ps", "--all", "--quiet", "--filter", "name=^migrate$")) return;
  await docker(
    "run",
    "-d",
    "--init",
    "--name=cache",
    "--label=io.drover.health.tcp=80",
    "--label=io.drover.external-dns=taken.shop.example,cache.example,taken.cache.example",
    "-p",
    "6379:80",
    "-m",
    "128m",
    "-v",
    "cache:/data",
    "busybox",
    "httpd",
    "-f",
  );
  await docker(
    "run",
    "-d",
    "--name=migrate",
    "busybox",
    "sh",
    "-c",
    "echo 'cannot reach db: connection refused' >&2; exit 1",
  );
  await docker(
    "service",
    "create",
    "-d",
    "--name=render",
    "--constraint=node.labels.gpu==true",
    "busybox",
    "sleep",
    "1d",
  );
  await docker("secret", "create", "db-password", "package.json");
  for (const title of ["Notes", "Handbook"])
    drover(
      "stack",
      "deploy",
      "wiki",
      "-c",
      "e2e/wiki.yml",
      "--set",
      `TITLE=${title}`,
      "-m",
      `Call it ${title}`,
    );
  drover("pool", "create", "workers", "--provider=mock-hosts", "--opt=region=north", "--min=1", "--cpu=70");
  drover("zone", "add", "shop.example", "--provider=mock-dns", "--opt=account=main", "--private");
  const load =
    "while sleep 1; do wget -qO- --header 'Host: shop.example' http://127.0.0.1/hostname; done >/dev/null";
  await docker("run", "-d", "--init", "--name=load-test", "--network=host", "busybox", "sh", "-c", load);
});

for (const [name, link, prepare] of screens) {
  test(`${name} is accessible and fits`, async ({ page }) => {
    await page.emulateMedia({ reducedMotion: "reduce" });
    await page.goto(link);
    await page.getByRole("heading", { level: 1 }).waitFor();
    await prepare?.(page);
    await page.waitForLoadState("networkidle");
    await expect(page.getByLabel("Loading")).toHaveCount(0);
    await expect(page.getByRole("alert")).toHaveCount(0);
    await checkLooks(page, name);
  });
}
