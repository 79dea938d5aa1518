// Access control, on web_listen of host 1. It stays on in the cluster, so this project runs last.
// The tests build on each other: anna is an admin, and vera is invited.

import type { Page } from "@playwright/test";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo, Server } from "node:net";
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
import { docker, dockerAt, drover, killDroverd, lab, labUp, nodeName } from "./lab";
import { beOlga, client, startProvider } from "./oidc";
import setUp from "./setup";
import {
  choosePassword,
  forwardPort,
  newVisitor,
  passwordOf,
  signIn,
  writeCertificate,
  type Visitor,
} from "./web";

test.describe.configure({ mode: "serial" });
test.use({ expectsFailedRequests: true });

let origin: string;
let forwarder: Server;
let anna: Visitor;
let vera: Visitor;

function heading(page: Page, name: string) {
  return page.getByRole("heading", { level: 1, name, exact: true });
}

/** Returns the link or token that the open dialog shows once, and closes the dialog. */
async function takeSecret(page: Page): Promise<string> {
  await expect(dialogOf(page)).toContainText("shown only once");
  const secret = await dialogOf(page).locator(".command pre").innerText();
  await button(dialogOf(page), "Close").click();
  return secret;
}

function setRole(role: string, environment = "default"): void {
  drover("member", "add", "user:vera", "--env", environment, "--role", role);
}

test.beforeAll(async ({ browser }, { workerIndex }) => {
  // Earlier projects leave objects and a fourth host behind.
  if (workerIndex > 0) await setUp();
  const { port, server } = await forwardPort();
  [origin, forwarder] = [`https://127.0.0.1:${port}`, server];
  killDroverd(1);
  await labUp(3, `--web-listen=127.0.0.1:${port}`, `--web-url=${origin}`);
  await expect.poll(() => docker("node", "ls", "--format={{.Status}}")).toBe("Ready\nReady\nReady");
  const near = [`--label=io.drover.node=${nodeName(1)}`, "--env=KEY=marker-value", "--volume=crate:/crate"];
  await docker("run", "--detach", "--init", "--name=crate", ...near, "busybox", "sleep", "1d");
  await docker("config", "create", "motd", "e2e/wiki.yml");
  drover("pool", "create", "workers", "--provider=mock-hosts", "--opt=region=north", "--max=0");
  drover("zone", "add", "shop.example", "--provider=mock-dns", "--opt=account=main");
  anna = await newVisitor(browser, `${origin}/drover/ui/`);
  vera = await newVisitor(browser, `${origin}/drover/ui/`);
});

test.afterEach(() => expect([...anna.errors, ...vera.errors]).toEqual([]));
test.afterAll(() => void forwarder.close());

test("the first admin is created through the relay, and chooses a password", async ({ page: relayed }) => {
  await relayed.goto("settings");
  await expect(relayed.getByText("create the first user")).toBeVisible();
  await expect(relayed.getByRole("link", { name: "Users" })).toHaveCount(0);
  await checkLooks(relayed, "access-hint");
  await button(relayed, "Create user").click();
  await submit(relayed, "Create user", { Name: "anna" });
  const link = await takeSecret(relayed);
  await expect(relayed.getByRole("link", { name: "Users" })).toBeVisible();

  const { page } = anna;
  await page.goto(link);
  await expect(heading(page, "Choose a password")).toBeVisible();
  expect(page.url()).toBe(`${origin}/drover/ui/invitation`);
  await checkLooks(page, "access-password");
  await choosePassword(page, "anna");
  await expect(page.getByText(`docker drover login ${origin} --ca-hash`)).toBeVisible();
  await checkLooks(page, "access-welcome");
  await page.getByRole("link", { name: "Continue" }).click();
  await expect(page.getByRole("group", { name: "User" })).toContainText("anna");
  await expect(page.getByLabel("Environment", { exact: true })).toHaveCount(0);
  await page.goBack();
  expect(page.url()).not.toContain("token");

  await vera.page.goto(link);
  await expect(heading(vera.page, "This link does not work")).toBeVisible();
});

test("signing in returns to the page that was asked for", async () => {
  const { page } = anna;
  await page.goto("containers?filter=crate");
  await button(page, "Sign out").click();
  await expect(page.getByText("You have signed out.")).toBeVisible();
  await page.reload();
  await signIn(page, "anna", "not her password");
  await expect(page.getByRole("alert")).toBeVisible();
  await checkLooks(page, "access-refused");
  await signIn(page, "anna");
  await expect(row(page, "crate")).toBeVisible();
  await expect(page.getByLabel("Filter")).toHaveValue("crate");
});

test("an invitation gives a new user its role", async () => {
  await anna.page.goto("members?view=invitations");
  await button(anna.page, "Invite").first().click();
  await checkLooks(anna.page, "access-invite");
  await submit(anna.page, "Create link");
  await expect(dialogOf(anna.page)).toContainText("#token=");
  await checkLooks(anna.page, "access-link");
  const link = await takeSecret(anna.page);
  await expect(row(anna.page, "Viewer")).toContainText("anna");
  await checkLooks(anna.page, "access-invitations");

  const { page } = vera;
  await page.goto(link);
  await expect(page.getByText("You are invited to default as viewer.")).toBeVisible();
  await page.getByText("Use the command line instead").click();
  await expect(page.getByText(`docker drover login '${link}'`)).toBeVisible();
  await checkLooks(page, "access-invitation");
  await page.getByLabel("User name").fill("vera");
  await choosePassword(page, "vera");
  await page.getByRole("link", { name: "Continue" }).click();
  await expect(page.getByRole("group", { name: "User" })).toContainText(/vera\s*viewer/);
});

/** Opens each page of the sidebar, and each tab of it and of these objects. Returns the titles of the pages. */
async function tour(page: Page, inspect: () => Promise<void>): Promise<string[]> {
  const objects = [
    "containers/crate",
    "services/shop_web",
    "stacks/shop",
    `nodes/${nodeName(2)}`,
    "volumes/crate",
  ];
  objects.push(
    "networks/shop_front",
    "routes/shop%2Fshop",
    "pools/workers",
    "zones/shop.example",
    "catalog/drover%2Fpostgres",
    "environments/default",
  );
  const settle = async () => {
    await expect(page.getByRole("heading", { level: 1 })).not.toHaveText("Not found");
    await expect(page.getByLabel("Loading")).toHaveCount(0);
    await expect.soft(page.getByRole("alert"), page.url()).toHaveCount(0, { timeout: 1 });
    await inspect();
  };
  const visitTabs = async () => {
    await settle();
    for (const tab of (await page.getByRole("tab").all()).slice(1)) {
      await tab.click();
      await expect(tab).toHaveAttribute("aria-selected", "true");
      await settle();
    }
  };
  for (const object of objects) {
    await page.goto(object);
    await visitTabs();
  }
  const links = page.getByRole("navigation", { name: "Pages" }).getByRole("link");
  for (const link of await links.all()) {
    await link.click();
    await expect(link).toHaveAttribute("aria-current", "page");
    await visitTabs();
  }
  return (await links.allInnerTexts()).map((text) => text.trim().split("\n")[0] ?? "");
}

test("a viewer is offered nothing that would be refused", async () => {
  const { page, refused } = vera;
  refused.length = 0;
  const offered = new Set<string>();
  const titles = await tour(page, async () => {
    for (const text of await page.locator("main .button, [role=tab]").allInnerTexts())
      offered.add(text.trim());
    for (const menu of await page.getByRole("button", { name: /^(More actions|Actions for)/ }).all()) {
      await menu.click();
      for (const text of await page.getByRole("menuitem").allInnerTexts()) offered.add(text.trim());
      await page.keyboard.press("Escape");
    }
  });
  expect(titles.join()).toBe(
    "Overview,Stacks,Services,Containers,Catalog,Nodes,Pools,Networks,Routes,DNS zones,Volumes,Images,Secrets,Alerts,Events,Environments,Settings,Manual",
  );
  expect([...offered].sort().join()).toBe(
    "Alerts,Certificates,Change password,Configs,Inspect,Look up a name,Mesh,Metrics,Networks,Revisions,Routes,Rules," +
      "Secrets,Services,Silences,Snapshots,Sources,Spec,Summary,Templates,Topology,Trace URL",
  );

  await page.goto("containers");
  await row(page, "crate").waitFor();
  for (const key of "jsl") await page.keyboard.press(key);
  await page.keyboard.press("Control+k");
  for (const search of [
    "shell crate",
    "logs crate",
    "stop crate",
    "scale shop_api 2",
    "run container",
    "users",
  ]) {
    await page.getByRole("combobox", { name: "Search" }).fill(search);
    await expect(page.getByText("Nothing matches.")).toBeVisible();
  }
  await page.keyboard.press("Escape");
  await expect(page.getByRole("region", { name: /Shells|Details/ })).toHaveCount(0);

  for (const link of ["users", "audit", "logs", "stacks?new=Editor"]) {
    await page.goto(link);
    await expect(page.getByText("Your role, viewer, does not include this page.")).toBeVisible();
  }
  await page.goto("containers/crate");
  await expect(page.getByText("The values are hidden from your role.")).toBeVisible();
  await checkLooks(page, "access-viewer");
  await page.getByRole("tab", { name: "Inspect" }).click();
  await expect(page.getByText("The values of environment variables are hidden")).toBeVisible();
  expect(refused).toEqual([]);
  expect(drover("audit", "--user", "vera", "--denied", "--format", "json")).toBe("");
});

test("no page of an owner makes a request that is refused", async () => {
  setRole("owner");
  const titles = await tour(vera.page, async () => undefined);
  expect(titles).toEqual(expect.arrayContaining(["Logs", "Members", "Registries", "Audit log"]));
  expect(titles).not.toContain("Users");
  expect(vera.refused).toEqual([]);

  await vera.page.goto("containers/crate");
  await vera.page.getByLabel("Show values").check();
  await expect(vera.page.getByText("KEY=marker-value")).toBeVisible();
  const image = await docker("image", "inspect", "--format={{.Id}}", "busybox");
  await docker("create", "--name=vault", "--label=io.drover.protected=true", "--env=KEY=marker-value", image);
  await vera.page.goto("containers/vault");
  await expect(vera.page.getByText("The values are hidden from your role.")).toBeVisible();
});

test("an admin sets up an environment, and two tabs show two environments", async () => {
  const { page } = anna;
  await page.goto("environments");
  await button(page, "Create environment").click();
  await complete(page, "Create environment", { Name: "prod" });
  await expect(page).toHaveURL(/\/env\/default\/environments$/);
  await page.getByLabel("Environment", { exact: true }).selectOption("prod");
  await page.waitForURL(/\/env\/prod\//);
  await page.getByRole("link", { name: "Containers" }).click();
  await expect(page.getByText("This environment has no nodes yet.")).toBeVisible();
  await page.getByRole("link", { name: "Environments" }).click();
  await button(page, "prod").click();
  await button(page, "Add exception").click();
  await dialogOf(page).getByLabel("Allow").selectOption("bind");
  await dialogOf(page).getByLabel("Value").fill("/srv:ro");
  await checkLooks(page, "access-exception");
  await complete(page, "Add exception");
  await expect(page.getByRole("list", { name: "Exceptions" })).toContainText(/bind=\/srv:ro.*as root/);
  await button(page, "Edit").click();
  await complete(page, "Save", { Services: "7" });
  expect(JSON.parse(drover("api", "/drover/access/environments/prod"))).toMatchObject({
    Allow: ["bind=/srv:ro"],
    Limits: { services: 7, networks: 200 },
  });

  await labUp(4);
  await dockerAt(4, "image", "rm", "busybox");
  const token = await docker("swarm", "join-token", "--quiet", "worker");
  await dockerAt(4, "swarm", "join", "--token", token, await docker("info", "--format={{.Swarm.NodeAddr}}"));
  await expect.poll(() => docker("node", "ls")).toContain(nodeName(4));
  await page.reload();
  await button(page, "Move a node here").click();
  await dialogOf(page).getByLabel("Node").selectOption(nodeName(4));
  await complete(page, "Move");
  await expect(row(page, "prod")).toContainText(nodeName(4));
  await checkLooks(page, "access-environment");
  await expect.poll(() => dockerAt(4, "node", "ls").catch(String)).toContain(nodeName(4));
  await labUp(4);
  await expect
    .poll(() =>
      dockerAt(4, "run", "--detach", "--init", "--name=crate", "busybox", "sleep", "1d").catch(String),
    )
    .toMatch(/^[0-9a-f]{64}$/);

  await page.goto("containers");
  await expect(row(page, "shop_web.1")).toBeVisible();
  const other = await page.context().newPage();
  await other.goto("containers");
  await page.getByLabel("Environment", { exact: true }).selectOption("prod");
  await expect(row(page, "crate")).toContainText(nodeName(4));
  await expect(row(page, "shop_web")).toHaveCount(0);
  await expect(page).toHaveTitle("Containers · prod · drover");
  await page.getByRole("link", { name: "Nodes" }).click();
  await expect(page.getByRole("article")).toHaveCount(1);

  await page.goto("env/prod/containers/crate");
  await button(page, "Shell").click();
  await expect(page.getByRole("region", { name: "Shells" })).toContainText("/ #");
  await button(page, "Close the shell of crate").click();
  await fromMenu(page, "Remove");
  await expect(dialogOf(page).getByRole("heading")).toHaveText("Remove crate in prod");
  await checkLooks(page, "access-confirmation");
  await complete(page, "Remove", confirming("crate"));
  await expect(heading(page, "Not found")).toBeVisible();
  await other.reload();
  await expect(row(other, "crate")).toContainText(nodeName(1));
  await other.close();

  await vera.page.goto("env/prod/containers");
  await expect(heading(vera.page, "No access to prod")).toBeVisible();
  await checkLooks(vera.page, "access-no-role");
});

test("the relay passes the environment on, and the audit log's cursors back", async ({ page }) => {
  await page.goto("env/prod/volumes");
  await expect(page.getByText("There are no volumes yet.")).toBeVisible();
  // Only an event of prod can refresh this list.
  await dockerAt(4, "volume", "create", "of-prod");
  await expect(row(page, "of-prod")).toBeVisible();
  await expect(button(page, "Sign out")).toHaveCount(0);
  await page.goto("env/prod/audit?follow=1");
  await row(page, "volume.create").first().waitFor();
  await dockerAt(4, "volume", "rm", "of-prod");
  await expect(row(page, "volume.remove")).toContainText(/Done.*of-prod/);
  await expect(row(page, "volume.create").filter({ hasText: "prod" })).toHaveCount(1);
});

test("service accounts, tokens and registries", async () => {
  const { page } = anna;
  await page.goto("env/default/members?view=service-accounts");
  await button(page, "Create service account").first().click();
  await complete(page, "Create service account", { Name: "pipeline" });
  await fromMenu(page, "Create token", "Actions for pipeline");
  await submit(page, "Create token");
  const headers = { Authorization: `Bearer ${await takeSecret(page)}` };
  const statusOfToken = async () =>
    (await page.request.get(`${origin}/containers/json`, { headers })).status();
  expect(await statusOfToken()).toBe(200);
  await checkLooks(page, "access-accounts");
  await page.getByRole("tab", { name: "Credentials" }).click();
  await row(page, "pipeline").waitFor();
  await checkLooks(page, "access-credentials");
  await fromMenu(page, "Revoke", /^Actions for .*pipeline/);
  await complete(page, "Revoke");
  expect(await statusOfToken()).toBe(403);

  await page.getByRole("link", { name: "Registries" }).click();
  await button(page, "Add registry").first().click();
  await dialogOf(page).getByLabel("Password or token").fill("marker-password");
  await expect(dialogOf(page).locator(".command")).not.toContainText("marker-password");
  await complete(page, "Add registry", { Host: "registry.example", "User name": "puller" });
  await expect(row(page, "registry.example")).toContainText("puller");
  await checkLooks(page, "access-registries");
  await fromMenu(page, "Remove", "Actions for registry.example");
  await complete(page, "Remove");
  await expect(row(page, "registry.example")).toHaveCount(0);
});

test("a provider is added, and its user accepts an invitation and signs in", async ({ browser }) => {
  const { issuer, ca, server } = await startProvider(`${origin}/drover/login/callback`);
  const admin = anna.page;
  await expect
    .poll(() => admin.request.get(`${issuer}/jwks`).then((each) => each.status(), String))
    .toBe(200);
  await admin.goto("env/default/providers");
  await button(admin, "Add OpenID Connect").click();
  await expect(dialogOf(admin)).toContainText(`${origin}/drover/login/callback`);
  await checkLooks(admin, "access-add-provider");
  await complete(admin, "Add OpenID Connect", {
    Name: "corp",
    Issuer: issuer,
    "Client ID": client.client_id,
    "Client secret": client.client_secret,
    "CA certificate": ca,
  });
  // The sign-ins below show that an edit keeps the secret.
  await fromMenu(admin, "Edit", "Actions for corp");
  await complete(admin, "Save", { Scopes: "openid profile groups" });
  await button(admin, "corp").click();
  await expect(admin.getByRole("region", { name: "Details" })).toContainText("openid profile groups");
  await checkLooks(admin, "access-provider");
  await button(admin, "Test").click();
  await submit(admin, "Test");
  await expect(button(dialogOf(admin), "Test")).toHaveCount(0);
  await button(dialogOf(admin), "Close").click();

  const { page, errors } = await newVisitor(browser, `${origin}/drover/ui/`);
  await page.goto("login#code=from-someone-else");
  await expect(page.getByRole("alert")).toContainText("not started in this tab");
  await page.goto("services");
  await button(page, "Continue with corp").waitFor();
  await checkLooks(page, "access-sign-in");
  await button(page, "Continue with corp").click();
  await expect(page.getByRole("alert")).toContainText(/denied|declined/);

  await beOlga(page, issuer);
  await page.goto(drover("invite", "create", "--env", "prod", "--role", "operator"));
  await button(page, "Continue with corp").click();
  await page.getByRole("link", { name: "Continue" }).click();
  await expect(page.getByRole("group", { name: "User" })).toContainText(/corp\/olga\s*operator/);

  drover("member", "add", "group:corp/ops", "--env", "default", "--role", "viewer");
  await button(page, "Sign out").click();
  await heading(page, "Sign in").waitFor();
  await page.goto("env/default/services?filter=web");
  await button(page, "Continue with corp").click();
  await expect(row(page, "shop_web")).toBeVisible();
  expect(page.url()).toBe(`${origin}/drover/ui/env/default/services?filter=web`);
  await expect(page.getByRole("group", { name: "User" })).toContainText("viewer");
  expect(await page.evaluate(() => sessionStorage.length)).toBe(0);
  await page.getByLabel("Environment", { exact: true }).selectOption("prod");
  await expect(page.getByRole("group", { name: "User" })).toContainText("operator");
  expect(errors).toEqual([]);
  await page.context().close();
  server.close();
});

test("a page on another port of the same host can neither call the API nor open a WebSocket", async () => {
  const { certificate, key } = writeCertificate("other");
  let cookie = "";
  const server = createServer(
    { key: readFileSync(key), cert: readFileSync(certificate) },
    (request, response) => {
      cookie = request.headers.cookie ?? "";
      response.setHeader("Content-Type", "text/html").end("<!doctype html><title>other</title>");
    },
  ).listen(0, "127.0.0.1");
  await once(server, "listening");
  const session = (await anna.page.evaluate(() => localStorage.getItem("drover.session"))) ?? "";
  const attempt = (page: Page) =>
    page.evaluate(
      async ([origin, session = ""]) => {
        const read = (headers: Record<string, string>) =>
          fetch(`${origin}/containers/json`, { credentials: "include", headers }).then(
            (response) => response.status,
            () => "blocked",
          );
        const open = (...protocols: string[]) =>
          new Promise((resolve) => {
            const socket = new WebSocket(`${origin?.replace("http", "ws")}/drover/ws/events`, protocols);
            socket.onopen = () => resolve("open");
            socket.onerror = () => resolve("blocked");
          });
        await fetch(`${origin}/containers/crate/stop`, {
          method: "POST",
          mode: "no-cors",
          credentials: "include",
        }).catch(() => undefined);
        return [
          await read({}),
          await read({ "Drover-Session": session }),
          await open("drover.v1"),
          await open("drover.v1", `drover.session.${session}`),
        ];
      },
      [origin, session],
    );

  const other = await anna.page.context().newPage();
  await other.goto(`https://127.0.0.1:${(server.address() as AddressInfo).port}/`);
  // Cookies ignore ports, which is why the session has a second half.
  expect(cookie).toContain("__Host-drover=");
  expect(await other.evaluate(() => localStorage.length + document.cookie.length)).toBe(0);
  expect(await attempt(other)).toEqual(["blocked", "blocked", "blocked", "blocked"]);
  // From the UI's own origin, exactly the attempts with both halves work.
  expect(await attempt(anna.page)).toEqual([401, 200, "blocked", "open"]);
  expect(await docker("inspect", "--format={{.State.Status}}", "crate")).toBe("running");
  await other.close();
  server.close();
});

test("a lower role and a disabled user take effect on an open page with an open terminal", async () => {
  const { page } = vera;
  const shells = page.getByRole("region", { name: "Shells" });
  const openShell = async () => {
    setRole("member");
    await page.goto("containers/crate");
    const opened = page.waitForEvent("websocket", (socket) => socket.url().includes("/exec/"));
    await button(page, "Shell").click();
    await expect(shells).toContainText("/ #");
    return opened;
  };

  vera.refused.length = 0;
  const first = await openShell();
  await anna.page.goto("env/default/members");
  await row(anna.page, "user:vera").waitFor();
  await checkLooks(anna.page, "access-members");
  await fromMenu(anna.page, "Change role", "Actions for user:vera");
  await dialogOf(anna.page).getByLabel("Role").selectOption("viewer");
  await complete(anna.page, "Change role");
  await expect.poll(() => first.isClosed()).toBe(true);
  await expect(shells).toHaveCount(0);
  await expect(button(page, "Restart")).toHaveCount(0);
  expect(vera.refused).toEqual([]);

  const second = await openShell();
  await anna.page.getByRole("link", { name: "Users" }).click();
  await fromMenu(anna.page, "Disable", "Actions for vera");
  await complete(anna.page, "Disable");
  await expect(page.getByText("Your session has expired or was revoked.")).toBeVisible();
  await expect.poll(() => second.isClosed()).toBe(true);
  await expect(row(anna.page, "vera")).toContainText("Disabled");
  await checkLooks(anna.page, "access-users");
  await signIn(page, "vera");
  await expect(page.getByRole("alert")).toBeVisible();
  await fromMenu(anna.page, "Enable", "Actions for vera");
  await complete(anna.page, "Enable");
  await signIn(page, "vera");
  await expect(heading(page, "crate")).toBeVisible();
});

test("changing the password ends the session", async () => {
  const { page } = vera;
  await page.goto("settings");
  await expect(page.getByText("--ca-hash")).toBeVisible();
  await checkLooks(page, "access-account");
  await button(page, "Change password").click();
  const next = "another long password";
  const fields = { "Current password": passwordOf("vera"), "New password": next };
  await submit(page, "Change password", { ...fields, "Repeat the new password": "a typing mistake" });
  await expect(dialogOf(page).getByRole("alert")).toHaveText("The two passwords differ.");
  await submit(page, "Change password", { "Repeat the new password": next });
  await expect(page.getByText("Your password was changed.")).toBeVisible();
  await signIn(page, "vera", next);
  await expect(heading(page, "Settings")).toBeVisible();
});

test("the audit log is filtered, paged and verified", async () => {
  const { page } = anna;
  const headers = {
    "Drover-Session": (await page.evaluate(() => localStorage.getItem("drover.session"))) ?? "",
  };
  for (let index = 0; index < 110; index++)
    await page.request.delete(`${origin}/volumes/none-${index}`, { headers });
  await page.goto("env/default/audit?filter=none-");
  await expect(row(page, "none-109")).toContainText(/volume\.remove.*Failed \(404\).*anna/);
  await page.getByLabel("Filter", { exact: true }).fill("none-0");
  await expect(page.getByText("Nothing matches")).toBeVisible();
  await button(page, "Load older").click();
  await expect(row(page, "none-0")).toHaveCount(1);

  await page.goto("env/default/audit");
  await page.getByLabel("User", { exact: true }).and(page.getByRole("textbox")).fill("vera");
  await page.keyboard.press("Enter");
  await expect(row(page, "container.exec").first()).toContainText("vera");
  await expect(row(page, "anna")).toHaveCount(0);
  await checkLooks(page, "access-audit");
  await page.getByLabel("Only denied").check();
  await expect(row(page, "container.exec").filter({ hasText: "Done" })).toHaveCount(0);
  await row(page, "Denied").first().click();
  await expect(dialogOf(page)).toContainText("Reason");
  await checkLooks(page, "access-audit-entry");
  await button(dialogOf(page), "Close").click();
  await button(page, "Verify").click();
  await submit(page, "Verify");
  await expect(dialogOf(page).getByText("Intact")).toHaveCount(4);
});

test("a revocation names the node that it did not reach", async () => {
  const { page } = anna;
  await page.goto("env/default/members");
  await lab("cut", "3");
  await fromMenu(page, "Remove", "Actions for user:vera");
  await submit(page, "Remove");
  await expect(dialogOf(page)).toContainText(`${nodeName(3)} could not be reached`);
  await checkLooks(page, "access-unreachable");
  await expect(vera.page.getByText("You have no role in any environment.")).toBeVisible();
  await lab("mend", "3");
});
