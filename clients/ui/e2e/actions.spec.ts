// Each dialog changes the cluster as its command would. The Docker CLI checks the results.

import { mkdir, readFile } from "node:fs/promises";
import { button, complete, confirming, dialogOf, expect, fromMenu, row, submit, test } from "./fixtures";
import { docker, drover, inspect, nodeName, sleeper } from "./lab";

test.use({ expectsFailedRequests: true });

test("a container is run, cloned, stopped and removed", async ({ page }) => {
  await page.goto("containers?filter=greeter");
  await button(page, "Run container").click();
  await button(page, "More options").click();
  const fields = {
    Image: "busybox",
    Name: "greeter",
    Command: "httpd -f -h '/etc'",
    "Published ports": "8081:80",
    Environment: "A=b c",
    Labels: `io.drover.node=${nodeName(2)}`,
  };
  for (const [label, value] of Object.entries(fields))
    await dialogOf(page).getByLabel(label, { exact: true }).fill(value);
  await expect(dialogOf(page).getByRole("listitem").first()).toContainText(
    new RegExp(`${nodeName(2)}Chosen`),
  );
  await expect(dialogOf(page)).toContainText("--name greeter --restart unless-stopped -p 8081:80 -e A");
  await complete(page, "Run container");
  await expect(row(page, "greeter")).toContainText("8081:80");
  expect(await docker("exec", "greeter", "sh", "-c", "echo $A")).toBe("b c");

  await button(page, "greeter").click();
  await fromMenu(page, "Clone");
  await complete(page, "Clone", { Name: "greeter-2" });
  await expect(row(page, "greeter-2")).toContainText("Running");
  await fromMenu(page, "Kill");
  await complete(page, "Kill");
  await expect(row(page, /greeter(?!-)/)).toContainText("Exited (137)");

  await page.keyboard.press("Escape");
  await page.getByLabel("Select all").check();
  await button(page, "Remove").click();
  await expect(button(dialogOf(page), "Remove")).toBeDisabled();
  await complete(page, "Remove", confirming("2 containers"));
  await expect(page.getByText("Nothing matches")).toBeVisible();
  expect(await docker("ps", "-aq", "--filter", "name=greeter")).toBe("");
});

test("a file is uploaded, listed and downloaded", async ({ page }) => {
  await sleeper("files");
  await page.goto("containers/files?tab=files");
  await button(page, "Directory tmp").click();
  await button(page, "Upload").click();
  await dialogOf(page)
    .getByLabel("File")
    .setInputFiles({ name: "é b.txt", mimeType: "text/plain", buffer: Buffer.from("content") });
  await complete(page, "Upload");
  expect(await docker("exec", "files", "cat", "/tmp/é b.txt")).toBe("content");
  await button(page, "é b.txt").click();
  const download = page.waitForEvent("download");
  await complete(page, "Download");
  expect(await readFile(await (await download).path(), "utf8")).toBe("content");
  await docker("rm", "-f", "files");
});

test("a service is created, edited, cloned and split", async ({ page }) => {
  await page.goto("services");
  await button(page, "Create service").click();
  await complete(page, "Create service", {
    Image: "busybox",
    Name: "blue",
    Command: "httpd -f",
    "Published ports": "8082:80",
  });
  await expect(row(page, "blue")).toContainText("1/1");

  await page.goto("services/blue");
  await fromMenu(page, "Edit as JSON, with passwords");
  await page.getByRole("textbox", { name: "Spec" }).getByText('"Name"').first().click();
  await page.keyboard.press("End");
  await docker("service", "update", "-d", "--label-add", "other=tab", "blue");
  await submit(page, "Update");
  await expect(dialogOf(page)).toContainText("has changed since you opened");
  await button(page, "Cancel").click();

  await fromMenu(page, "Edit as JSON, with passwords");
  await page.getByRole("textbox", { name: "Spec" }).getByText('"tab"').click();
  await page.keyboard.press("End");
  await page.keyboard.type(', "edited": "yes"');
  await complete(page, "Update");
  expect(await inspect("service", "blue", ".Spec.Labels.edited")).toBe("yes");

  await fromMenu(page, "Clone");
  await complete(page, "Clone", { Name: "green" });
  await fromMenu(page, "Split traffic");
  await dialogOf(page).getByRole("slider").fill("25");
  await complete(page, "Split traffic");
  await expect(page.getByText("25% goes to")).toBeVisible();
  expect(await inspect("service", "blue", 'index .Spec.Labels "io.drover.route-to"')).toBe("green=25%");

  await fromMenu(page, "Autoscale");
  await complete(page, "Autoscale", { Rule: "min=1,max=2,cpu=70" });
  await fromMenu(page, "Create webhook");
  await submit(page, "Create webhook");
  await expect(dialogOf(page)).toContainText("/drover/webhooks/");
  await button(page, "Close").click();
  await fromMenu(page, "Remove");
  await complete(page, "Remove", confirming("blue"));
  await expect(page.getByText("has been removed")).toBeVisible();
  await docker("service", "rm", "green");
});

test("a canary is promoted, and a failed update names its cause", async ({ page }) => {
  const flags = ["--detach", "--no-resolve-image", "--update-monitor=2s", "--update-failure-action=rollback"];
  await docker(
    "service",
    "create",
    ...flags,
    "--init",
    "--replicas=2",
    "--name=bird",
    "busybox",
    "sleep",
    "1d",
  );
  await page.goto("services/bird");
  await expect(page.getByRole("row").filter({ hasText: "Running" })).toHaveCount(2);
  await docker("service", "update", ...flags, "--container-label-add=io.drover.update.canary=1", "bird");
  await expect(page.getByText("its canary tasks are running")).toBeVisible();
  await button(page, "Resume update").click();
  await complete(page, "Resume update");
  await expect(page.getByText("Update completed", { exact: true })).toBeVisible();
  await docker("service", "update", ...flags, "--args=sh -c 'exit 7'", "bird");
  await expect(page.getByText(/the last task that failed: .*7/)).toBeVisible();
  await docker("service", "rm", "bird");
});

test("the manual's links lead to its pages and sections", async ({ page }) => {
  await page.goto("");
  await page.getByRole("link", { name: "Manual" }).click();
  await page.getByRole("link", { name: "Compose", exact: true }).click();
  await page.getByRole("link", { name: "two writers" }).click();
  await expect(page.getByRole("heading", { name: "Two writers" })).toBeInViewport();
});

test("the keyboard filters, moves, opens logs and scales", async ({ page }) => {
  await page.goto("containers");
  await row(page, "shop_db.1").waitFor();
  await page.keyboard.press("/");
  await page.keyboard.type("stack:shop state:running shop_db\njl");
  await expect(page.getByRole("log")).toContainText("accept connections");
  await page.keyboard.press("Control+k");
  await page.keyboard.type("scale shop_web 4");
  await page.getByRole("option", { name: "Scale shop_web to 4" }).waitFor();
  await page.keyboard.press("Enter");
  await expect(dialogOf(page)).toContainText("docker service scale shop_web=4");
  await page.keyboard.press("Enter");
  await expect.poll(() => inspect("service", "shop_web", ".Spec.Mode.Replicated.Replicas")).toBe("4");
  await docker("service", "scale", "-d", "shop_web=3");
});

test("a node is labeled, drained and activated, and a token is created", async ({ page }) => {
  const name = nodeName(3);
  await sleeper("pinned", "--label", `io.drover.node=${name}`);
  await page.goto(`nodes/${name}`);
  await button(page, "What if it fails?").click();
  await expect(dialogOf(page)).toContainText("It holds: 2 of 3 nodes");
  await expect(dialogOf(page)).toContainText("pinnedStays down");
  await button(page, "Close").click();
  await fromMenu(page, "Edit labels");
  await complete(page, "Edit labels", { Labels: "disk = ssd\n" });
  expect(await inspect("node", name, ".Spec.Labels.disk")).toBe("ssd");
  await expect(await fromMenu(page, "Drain")).toContainText("pinnedStays");
  await complete(page, "Drain");
  expect(await inspect("node", name, ".Spec.Availability")).toBe("drain");
  await fromMenu(page, "Activate");
  await complete(page, "Activate");
  await page.goto("nodes");
  await expect(await fromMenu(page, "Rebalance")).toContainText("No container would move");
  await expect(button(dialogOf(page), "Rebalance")).toBeDisabled();
  await button(page, "Cancel").click();
  await button(page, "Add node").click();
  await submit(page, "Show the line");
  await expect(dialogOf(page)).toContainText("--token-file /dev/stdin");
  await docker("rm", "-f", "pinned");
});

test("a rebalance shows its moves, and needs a confirmation for containers without the label", async ({
  page,
}) => {
  const names = Array.from({ length: 6 }, (_, index) => `crowded-${index}`);
  const others = [nodeName(2), nodeName(3)];
  const containers = () => docker("ps", "--quiet", "--filter", "name=crowded-");
  for (const node of others) await docker("node", "update", "--availability=pause", node);
  // With reservations, the first node is the fullest wherever the tasks of the shop run.
  for (const name of names) await sleeper(name, "--label", "io.drover.reserve=cpus=0.1");
  for (const node of others) await docker("node", "update", "--availability=active", node);
  const before = await containers();
  await page.goto("nodes");
  const dialog = await fromMenu(page, "Rebalance");
  await expect(dialog).toContainText("No container would move");
  await dialog.getByLabel("Also move containers without the label").check();
  await expect(dialog).toContainText(new RegExp(`crowded-\\dMoves from ${nodeName(1)}`));
  await page.screenshot({ path: "test-results/screens/rebalance.png" });
  await submit(page, "Rebalance");
  await expect(dialog.getByLabel(/^Recreate/)).toBeFocused();
  expect(await containers()).toBe(before);
  await dialog.getByLabel(/^Recreate/).check();
  await submit(page, "Rebalance");
  await expect(dialog).toContainText(/crowded-\dMoved to/);
  await docker("rm", "-f", ...names);
});

test("a network is created, joined, queried and removed", async ({ page }) => {
  await sleeper("member");
  await page.goto("networks");
  await button(page, "Create network").click();
  await complete(page, "Create network", { Name: "private", Subnet: "10.44.0.0/24" });
  await button(page, "private").click();
  await button(page, "Connect").click();
  await dialogOf(page).getByLabel("Container").selectOption("member");
  await complete(page, "Connect");
  await expect(row(page, "member")).toContainText("10.44.0.");
  await button(page, "More actions").first().click();
  await page.getByRole("menuitem", { name: "Look up a name" }).click();
  await dialogOf(page).getByLabel("As container").selectOption("member");
  await submit(page, "Look up a name", { Name: "member" });
  await expect(dialogOf(page)).toContainText(/10\.44\.0\.\d+ member/);
  await button(page, "Close").click();
  await fromMenu(page, "Disconnect");
  await complete(page, "Disconnect");
  await fromMenu(page, "Remove");
  await complete(page, "Remove");
  await expect(row(page, "private")).toHaveCount(0);
  await docker("rm", "-f", "member");
});

test("a weight is set, and an invalid certificate is refused", async ({ page }) => {
  await page.goto("routes/shop%2Fshop");
  await fromMenu(page, "Set weight", "Actions for shop_web.1");
  await complete(page, "Set weight", { Weight: "7" });
  await expect(row(page, "shop_web.1")).toContainText("Serving7");
  await page.goto("routes?view=certificates");
  await fromMenu(page, "Upload certificate");
  await submit(page, "Upload certificate", { Name: "bad", "Certificate and its chain": "text" });
  await expect(dialogOf(page).getByRole("alert")).toContainText(/certificate/i);
});

test("a volume gets a policy and moves, and prune spares it", async ({ page }, testInfo) => {
  await page.goto("settings");
  await button(page, "Add target").last().click();
  await docker("volume", "create", "unused");
  await mkdir(testInfo.outputPath("backups"), { recursive: true });
  await dialogOf(page).getByLabel("Kind").selectOption("Directory");
  await submit(page, "Add target", { Name: "offsite", Directory: testInfo.outputPath("backups") });
  await expect(dialogOf(page)).toContainText(/[0-9a-f]{64}/);

  await page.goto("volumes");
  await button(page, "Create volume").click();
  await complete(page, "Create volume", { Name: "kept", Labels: `io.drover.node=${nodeName(1)}` });
  await page.goto("volumes/kept");
  await fromMenu(page, "Edit policy");
  await button(page, "More options").click();
  await submit(page, "Save", { "Other labels": "io.drover.backup.target=nowhere" });
  await expect(dialogOf(page).getByRole("alert")).toContainText("no backup target nowhere");
  await dialogOf(page).getByLabel("Backup target").selectOption("offsite");
  await complete(page, "Save", { "Other labels": "" });
  await button(page, "Take snapshot").click();
  await dialogOf(page).getByLabel("Also copy it").check();
  await complete(page, "Take snapshot", { Name: "both" });
  await page.getByRole("tab", { name: "Backups" }).click();
  await expect(row(page, "both")).toContainText("offsite");
  await fromMenu(page, "Move");
  await dialogOf(page).getByLabel("Node").selectOption(nodeName(2));
  await submit(page, "Move");
  await expect.poll(() => inspect("volume", "kept", ".Status.Home")).toBe(nodeName(2));

  await page.goto("volumes");
  await expect(row(page, "kept")).toContainText(nodeName(2));
  await expect((await fromMenu(page, "Prune")).locator(".affected")).not.toContainText(/kept|shop_data/);
  await complete(page, "Prune", confirming("prune"));
  expect((await docker("volume", "ls", "-q")).split("\n")).toEqual(expect.not.arrayContaining(["unused"]));
});

test("a removed volume is restored while a new one has its name", async ({ page }) => {
  const inVolume = (name: string, script: string) =>
    docker("run", "--rm", "-v", `${name}:/data`, "busybox", "sh", "-c", script);
  await docker("volume", "create", "--label", "io.drover.snapshot.schedule=1h", "gone");
  await inVolume("gone", "echo orders >/data/file");
  drover("volume", "snapshot", "--name", "last", "gone");
  await docker("volume", "rm", "gone");
  await docker("volume", "create", "gone");

  await page.goto("volumes?filter=state:removed gone");
  await page.getByText("Removed", { exact: true }).click();
  await button(row(page, "gone"), "gone").click();
  await page.getByRole("tab", { name: "Backups" }).click();
  await expect(page.getByText("no backups left")).toBeVisible();
  await page.getByRole("tab", { name: "Snapshots" }).click();
  await button(page, "Actions for last").click();
  await expect(page.getByRole("menuitem")).toHaveText([/Restore to a new volume/, /Download/, /Forget/]);
  await page.getByRole("menuitem", { name: "Restore to a new volume" }).click();
  await submit(page, "Restore to a new volume");
  await expect(dialogOf(page).getByRole("alert")).toContainText("gone");
  await submit(page, "Restore to a new volume", { "Name of the new volume": "back" });
  await expect(dialogOf(page)).toContainText("Restored snapshot");
  expect(await inVolume("back", "cat /data/file")).toBe("orders");
  await docker("volume", "rm", "gone", "back");
});

test("a directory is listed as unprotected, and then gets a snapshot", async ({ page }, testInfo) => {
  const directory = testInfo.outputPath("notes");
  await mkdir(directory, { recursive: true });
  await sleeper("notes", "-v", `${directory}:/notes`, "-l", `io.drover.node=${nodeName(2)}`);
  await page.goto("volumes?filter=notes");
  await expect(row(page, "/notes")).toContainText("Unprotected");
  await button(row(page, "/notes"), /\/notes$/).click();
  await expect(page.getByText("docker drover volume add")).toContainText(`${nodeName(2)}:${directory}`);

  drover("volume", "add", `${nodeName(2)}:${directory}`);
  await button(page, "Take snapshot").click();
  await complete(page, "Take snapshot", { Name: "monday" });
  await page.getByRole("tab", { name: "Snapshots" }).click();
  await expect(row(page, "monday")).toBeVisible();
  await docker("rm", "-f", "notes");
  drover("volume", "rm", "--force", `${nodeName(2)}:${directory}`);
});

test("the log of a removed task is searched", async ({ page }) => {
  const script = "echo starting; echo out of memory; sleep 1d";
  await docker(
    "service",
    "create",
    "-q",
    "--init",
    "--no-resolve-image",
    "--name",
    "crashy",
    "busybox",
    "sh",
    "-c",
    script,
  );
  await docker("service", "scale", "crashy=0");
  await expect.poll(() => docker("ps", "-aq", "--filter", "name=crashy")).toBe("");
  await page.goto("services/crashy");
  await page.getByRole("tab", { name: "Logs" }).click();
  await page.getByLabel("Previous").check();
  await expect(page.getByRole("log")).toContainText("starting");
  await page.getByLabel("Search the logs").fill("MEMORY");
  await expect(page.getByRole("log")).not.toContainText("starting");
  await expect(page.getByRole("log")).toContainText("out of memory");
  await docker("service", "rm", "crashy");
});

test("an image is removed, and a failed pull says why", async ({ page }) => {
  await docker("create", "--name=source", "busybox");
  await docker("commit", "source", "team/tool:1");
  await docker("commit", "--change", "LABEL kept=1", "source", "team/stopped:1");
  await docker("rm", "source");
  await docker(
    "service",
    "create",
    "-d",
    "--no-resolve-image",
    "--replicas=0",
    "--name=idle",
    "team/stopped:1",
  );
  await page.goto("images");
  await expect((await fromMenu(page, "Prune")).locator(".affected")).toContainText("team/tool:1 on ");
  await complete(page, "Prune");
  await expect(row(page, "team/tool")).toHaveCount(0);
  await expect(row(page, "team/stopped")).toBeVisible();
  await docker("service", "rm", "idle");
  await button(page, "Pull image").click();
  await submit(page, "Pull image", { Image: "127.0.0.1:9/none" });
  await expect(dialogOf(page).getByRole("alert")).toContainText("127.0.0.1:9");
});

test("a config is created, rotated and removed", async ({ page }) => {
  await page.goto("secrets?view=configs");
  await button(page, "Create config").first().click();
  await complete(page, "Create config", { Name: "motd", Content: "grüß dich" });
  await expect((await fromMenu(page, "Rotate", "Actions for motd")).getByLabel("New content")).toHaveValue(
    "grüß dich",
  );
  await complete(page, "Rotate", { "New content": "hello" });
  expect(await docker("config", "inspect", "--pretty", "motd")).toContain("hello");
  await fromMenu(page, "Remove", "Actions for motd");
  await complete(page, "Remove", confirming("motd"));
  await expect(row(page, "motd")).toHaveCount(0);
});

test("a rule fires, is silenced and is removed", async ({ page }) => {
  await page.goto("settings");
  await button(page, "Add target").first().click();
  await complete(page, "Add target", { Name: "ops", URL: "http://127.0.0.1:9/secret-path" });
  await expect(row(page, "ops")).not.toContainText("secret-path");
  await fromMenu(page, "Remove", "Actions for ops");
  await complete(page, "Remove");

  await page.goto("alerts");
  await button(page, "Create rule").click();
  await dialogOf(page).getByLabel("Metric").selectOption("disk");
  await complete(page, "Create rule", {
    Name: "any-disk",
    "Above, in percent": "1",
    For: "1s",
    Filter: `node=${nodeName(2)}`,
  });
  await expect(row(page, "any-disk")).toContainText("Firing");
  await fromMenu(page, "Silence", /Actions for any-disk/);
  await complete(page, "Silence");
  await expect(row(page, "any-disk")).toContainText("Silenced");
  await page.getByRole("tab", { name: "Rules" }).click();
  await fromMenu(page, "Edit", "Actions for any-disk");
  await complete(page, "Edit", { "Above, in percent": "2" });
  await fromMenu(page, "Disable", "Actions for any-disk");
  await complete(page, "Disable");
  await expect(row(page, "any-disk")).toContainText(/Disabled.*2%/);
  await fromMenu(page, "Remove", "Actions for any-disk");
  await complete(page, "Remove");
});
