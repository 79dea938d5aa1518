// Bad input and failures leave the page usable, and it says what has happened.

import {
  button,
  checkLooks,
  complete,
  confirming,
  dialogOf,
  expect,
  fromMenu,
  row,
  startRelay,
  submit,
  test,
  violationsOf,
} from "./fixtures";
import { docker, dockerAt, drover, killDroverd, lab, labUp, nodeName } from "./lab";

test.use({ expectsFailedRequests: true });

const markup = `<img src=x onerror=alert(1)><b id=injected>`;

test("markup in labels, logs and file names stays text", async ({ page }) => {
  const script = `touch "/tmp/$1" "/tmp/two\nlines"; echo "$1"; printf '\\033]8;;javascript:1\\007link\\n'; exec sleep 1d`;
  await docker(
    "run",
    "-d",
    "--init",
    "--name=markup",
    "-l",
    `com.docker.compose.project=${markup}`,
    "busybox",
    "sh",
    "-c",
    script,
    "sh",
    markup,
  );
  for (const link of [
    "containers/markup",
    "containers/markup?tab=logs",
    "containers/markup?tab=files&path=/tmp",
    "stacks",
    "nodes",
  ]) {
    await page.goto(link);
    await expect(page.getByText(markup).first()).toBeVisible();
    await expect(page.locator("#injected, img[src=x], a[href^=javascript]")).toHaveCount(0);
  }
  await page.goto("stacks");
  await button(page, markup).click();
  await page.getByRole("link", { name: "Open as a page" }).click();
  await expect(page.getByRole("heading", { level: 1 })).toHaveText(markup);
  await docker("rm", "-f", "markup");
});

test("a flooding log keeps the newest lines, and the page responds", async ({ page }) => {
  await docker(
    "run",
    "-d",
    "--init",
    "--name=flood",
    "busybox",
    "sh",
    "-c",
    "until [ -e /go ]; do sleep 0.1; done; seq 300000; exec sleep 1d",
  );
  await page.goto("containers/flood?tab=logs");
  await expect(page.getByText("no output")).toBeVisible();
  await docker("exec", "flood", "touch", "/go");
  await expect(page.getByRole("log")).toContainText("300000");
  await expect(page.getByText("Newest 50,000 lines")).toBeVisible();
  expect(await page.locator(".line").count()).toBeLessThan(100);
  await page.getByRole("log").hover();
  await page.mouse.wheel(0, -2000);
  await button(page, "Follow").click();
  await expect(page.getByRole("log")).toContainText("300000");
  await docker("kill", "flood");
  await expect(page.getByRole("log")).toContainText("Exited with status 137");
  await docker("rm", "flood");
});

test("a lack of memory and a failed start are problems, and a kill is none", async ({ page }) => {
  const hog = ["--memory=8m", "--memory-swap=8m", "busybox", "sh", "-c", "x=a; while :; do x=$x$x; done"];
  await page.goto("containers?filter=ended-");
  await docker("run", "-d", "--name=ended-hog", ...hog);
  await expect(docker("run", "-d", "--name=ended-typo", "busybox", "nosuchcommand")).rejects.toThrow();
  await docker("run", "-d", "--name=ended-killed", "busybox", "sleep", "1d");
  await docker("kill", "ended-killed");
  await expect(row(page, "ended-hog")).toContainText("Out of memory");
  await expect(row(page, "ended-typo")).toContainText("Failed to start");
  await expect(row(page, "ended-killed")).toContainText("Exited (137)");
  await page.getByRole("link", { name: "Overview" }).click();
  await expect(page.getByRole("link", { name: "ended-hog" })).toBeVisible();
  await expect(page.getByRole("link", { name: "ended-killed" })).toBeHidden();
  await docker("rm", "ended-hog", "ended-typo", "ended-killed");
});

test("an image without a shell says so", async ({ page }) => {
  await docker("run", "-d", "--init", "--name=bare", "busybox", "sh", "-c", "rm /bin/sh; exec sleep 1d");
  await page.goto("containers/bare?tab=files");
  await expect(page.getByRole("alert")).toContainText("lacks sh");
  await button(page, "Shell").click();
  await expect(page.getByText("neither bash nor sh")).toBeVisible();
  await docker("rm", "-f", "bare");
});

test("a lost node is named, and a lost quorum disables changes", async ({ page }) => {
  await docker(
    "run",
    "-d",
    "--init",
    "--name=stranded",
    "-l",
    `io.drover.node=${nodeName(3)}`,
    "busybox",
    "sleep",
    "1d",
  );
  await page.goto("containers");
  const banner = page.getByRole("status", { name: "Connection" });
  try {
    await lab("cut", "3");
    await expect(banner).toContainText(`${nodeName(3)} is unreachable`);
    await expect(row(page, "stranded")).toContainText("Host down");
    expect(await violationsOf(page)).toEqual([]);
    await page.screenshot({ path: "test-results/screens/node-lost.png" });
    await lab("cut", "2");
    await expect(banner).toContainText("Without a quorum");
    await page.getByRole("link", { name: "Overview" }).click();
    await expect(page.getByText("The cluster has no quorum")).toBeVisible();
    await page.screenshot({ path: "test-results/screens/quorum-lost.png" });
    await page.getByRole("link", { name: "Services" }).click();
    await expect(button(page, "Create service")).toBeDisabled();
    await expect(button(page, "Create service")).toHaveAttribute("title", "Needs a quorum");
  } finally {
    await lab("mend", "2");
    await lab("mend", "3");
  }
  await expect(banner).toBeEmpty();
  await docker("rm", "-f", "stranded");
});

test("a dead node is removed, and its volume continues from a replica", async ({ page }) => {
  await labUp(4);
  const token = await docker("swarm", "join-token", "--quiet", "worker");
  await dockerAt(
    4,
    "swarm",
    "join",
    "--token",
    token,
    await docker("info", "--format", "{{.Swarm.NodeAddr}}"),
  );
  const labels = ["-l", `io.drover.node=${nodeName(4)}`];
  await docker(
    "run",
    "--rm",
    ...labels,
    "-v",
    "orphan:/data",
    "busybox",
    "sh",
    "-c",
    "echo kept > /data/file",
  );
  await docker("run", "--rm", ...labels, "-v", "unprotected:/data", "busybox", "true");
  const options = ["--init", "--no-resolve-image", "--mount=source=unprotected,target=/data"];
  await docker("service", "create", "--quiet", "--name=waiting", ...options, "busybox", "sleep", "1d");
  drover("volume", "update", "orphan", "--label-add", "io.drover.snapshot.schedule=24h");
  drover("volume", "snapshot", "orphan");
  await page.goto("volumes/orphan");
  await expect(page.getByText(/, synced (?!never)/)).toBeVisible();
  await lab("remove", "4");

  await page.goto(`nodes/${nodeName(4)}`);
  await expect(page.getByRole("status", { name: "Connection" })).toContainText("is unreachable");
  const dialog = await fromMenu(page, "Remove");
  await submit(page, "Remove", confirming(nodeName(4)));
  await expect(dialog.getByRole("alert")).toContainText("orphan");
  await checkLooks(page, "remove-dead-node");
  await dialog.getByLabel("Remove it even if").check();
  await complete(page, "Remove");

  await page.goto("volumes/orphan");
  await expect(page.getByText("Unknown, because its node has left").first()).toBeVisible();
  await button(page, "Promote a replica").click();
  await submit(page, "Promote a replica", confirming("orphan"));
  await expect(button(page, "Take snapshot")).toBeAttached();
  expect(await docker("run", "--rm", "-v", "orphan:/data", "busybox", "cat", "/data/file")).toBe("kept");
  await docker("volume", "rm", "orphan");

  await page.goto("services/waiting");
  await expect(page.getByText("docker volume create unprotected").first()).toBeVisible();
  await docker("volume", "create", "unprotected");
  await expect(row(page, "waiting.1").first()).toContainText("Running");
  await docker("service", "rm", "waiting");
});

test("a restart of droverd keeps the data and an unsaved edit", async ({ page }) => {
  await page.goto("containers");
  await row(page, "shop_web.1").first().waitFor();
  await button(page, "Run container").click();
  await dialogOf(page).getByLabel("Name", { exact: true }).fill("unsaved");
  killDroverd(1);
  try {
    await expect(button(dialogOf(page), "Run container")).toBeDisabled();
    await expect(page.locator(".banner")).toContainText("Disconnected");
    await page.screenshot({ path: "test-results/screens/disconnected.png" });
    await dockerAt(2, "create", "--name=meanwhile", "-l", `io.drover.node=${nodeName(2)}`, "busybox");
  } finally {
    await labUp();
  }
  await expect(button(dialogOf(page), "Run container")).toBeEnabled();
  await expect(dialogOf(page).getByLabel("Name", { exact: true })).toHaveValue("unsaved");
  await button(page, "Cancel").click();
  await expect(row(page, "meanwhile")).toBeVisible();
  await docker("rm", "meanwhile");
});

test("lists are polled while WebSockets are blocked", async ({ page }) => {
  await page.routeWebSocket(/.*/, (socket) => socket.close({ code: 1011 }));
  await page.goto("containers");
  await expect(page.getByText("WebSockets are blocked")).toBeVisible();
  await docker("create", "--name=polled", "busybox");
  await expect(row(page, "polled")).toBeVisible();
  await docker("rm", "polled");
});

test("ten tabs all follow a change", async ({ page, context }) => {
  const tabs = [page, ...(await Promise.all(Array.from({ length: 9 }, () => context.newPage())))];
  for (const tab of tabs) await tab.goto("containers?filter=tabs");
  await docker("create", "--name=tabs", "busybox");
  for (const tab of tabs) await expect(row(tab, "tabs")).toBeVisible();
  await docker("rm", "tabs");
});

test("a wrong secret gets no session", async ({ browser, session }) => {
  const page = await browser.newPage({ storageState: { cookies: [], origins: [] } });
  await page.goto(`${session.url}#secret=wrong`);
  await expect(page.getByRole("heading")).toHaveText("This browser has no session");
  expect(await violationsOf(page)).toEqual([]);
  await page.close();
});

test("a host outside a cluster shows its containers, and creates a cluster", async ({ page }) => {
  await labUp(5);
  await dockerAt(
    4,
    "run",
    "-dt",
    "--init",
    "--name=alone",
    "busybox",
    "sh",
    "-c",
    "echo on a terminal; exec sleep 1d",
  );
  const { link, relay } = await startRelay(4);
  try {
    await page.goto(link);
    await expect(page.getByText("is not in a cluster")).toBeVisible();
    await page.screenshot({ path: "test-results/screens/no-cluster.png" });
    await page.getByRole("link", { name: "Containers" }).click();
    await button(page, "alone").click();
    await page.getByRole("tab", { name: "Logs" }).click();
    await expect(page.getByRole("log")).toContainText("on a terminal");
    await page.getByRole("link", { name: "Overview" }).click();
    await button(page, "Create cluster").click();
    await button(dialogOf(page), "Create cluster").click();
    await expect(page.getByText("1 node is healthy")).toBeVisible();
    await page.getByRole("link", { name: "Services" }).click();
    await expect(page.getByText("There are no services yet")).toBeVisible();
    await page.screenshot({ path: "test-results/screens/empty.png" });

    // The page's event stream was opened outside the cluster, and has to include the new node.
    await page.getByRole("link", { name: "Containers" }).click();
    const token = await dockerAt(4, "swarm", "join-token", "--quiet", "worker");
    const address = await dockerAt(4, "info", "--format", "{{.Swarm.NodeAddr}}");
    await dockerAt(5, "swarm", "join", "--token", token, address);
    await dockerAt(4, "create", "--name=elsewhere", "-l", `io.drover.node=${nodeName(5)}`, "busybox");
    await expect(row(page, "elsewhere")).toContainText(nodeName(5));
    await dockerAt(5, "rm", "elsewhere");
    await expect(row(page, "elsewhere")).toBeHidden();
  } finally {
    relay.kill();
  }
});
