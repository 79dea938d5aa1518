// From an installed server to production, with a count of the user's clicks and fields.

import { mkdirSync, writeFileSync } from "node:fs";
import { test } from "@playwright/test";
import { button, dialogOf, expect } from "./fixtures";
import { docker, drover, lab, labName, labUp } from "./lab";
import { choosePassword, forwardPort, newVisitor, passwordOf, startInHost, writeCertificate } from "./web";

const maxSteps = 30;
const file = `services:
  web:
    image: busybox
    init: true
    command: httpd -f -h /srv
    volumes: ["data:/srv"]
volumes:
  data:
`;

/** Starts Pebble, for which every name has the address of host 1. Returns its directory. */
async function startAuthority(certificate: string, privateKey: string): Promise<string> {
  const config = `/run/drover-lab/${labName}/pebble.json`;
  const listeners = { listenAddress: "127.0.0.1:14000", managementListenAddress: "127.0.0.1:15000" };
  writeFileSync(
    config,
    JSON.stringify({ pebble: { ...listeners, httpPort: 80, tlsPort: 443, certificate, privateKey } }),
  );
  const off = ["-defaultIPv6", "-http01", "-https01", "-tlsalpn01"].flatMap((option) => [option, ""]);
  await startInHost("pebble-challtestsrv", "-defaultIPv4", "127.0.0.1", "-dns01", "127.0.0.1:8053", ...off);
  const quick = ["PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0"];
  await startInHost("env", ...quick, "pebble", "-config", config, "-dnsserver", "127.0.0.1:8053");
  // It generates RSA keys before it listens, which can take many seconds.
  await expect.poll(() => lab("exec", "1", "ss", "-ltn"), { timeout: 120_000 }).toContain(":14000 ");
  return "https://127.0.0.1:14000/dir";
}

/** Does what the installer does with --init, and returns the link that it prints. */
async function install(certificate: string): Promise<{ link: string; close: () => void }> {
  const { port, server } = await forwardPort();
  process.env.CURL_CA_BUNDLE = certificate;
  await labUp(1, `--web-listen=127.0.0.1:${port}`, `--web-url=https://127.0.0.1:${port}`);
  delete process.env.CURL_CA_BUNDLE;
  await docker("swarm", "init");
  return { link: drover("user", "create", "admin", "--admin"), close: () => server.close() };
}

test("a new user reaches production in the browser", async ({ browser }, testInfo) => {
  await lab("down");
  await lab("up", "1", "--no-drover", "--dockerd", `${process.env.DROVER_TEST_TOOLS}/engine/dockerd`);
  const { certificate, key } = writeCertificate("pebble");
  const directoryUrl = await startAuthority(certificate, key);
  const { link, close } = await install(certificate);
  const backups = testInfo.outputPath("backups");
  mkdirSync(backups, { recursive: true });

  const { page, errors } = await newVisitor(browser, link);
  let steps = 0;
  const step = async (done: Promise<unknown>) => {
    await done;
    steps++;
  };
  const dialog = dialogOf(page);
  const press = (name: string) => step(button(page, name).last().click());
  const follow = (name: string) => step(page.getByRole("link", { name, exact: true }).last().click());
  const fill = (label: string, text: string) => step(page.getByLabel(label, { exact: true }).fill(text));

  await page.goto(link);
  await fill("Password", passwordOf("admin"));
  await fill("Repeat the password", passwordOf("admin"));
  await press("Set password");
  await follow("Continue");

  await press("Set up certificates");
  await step(dialog.getByLabel("Certificate authority").selectOption("Another ACME server"));
  await fill("Directory URL", directoryUrl);
  await press("Save");

  await press("Add backup target");
  await step(dialog.getByLabel("Kind").selectOption("Directory"));
  await fill("Directory", backups);
  await press("Add target");
  await expect(dialog).toContainText("recovery key");
  await press("Close");

  await press("Invite");
  await press("Create link");
  await expect(dialog).toContainText("shown only once");
  const invitation = await dialog.locator(".command pre").innerText();
  await press("Close");

  await follow("New stack");
  await fill("Name", "shop");
  const buffer = Buffer.from(file);
  await step(
    page.getByLabel("Upload files").setInputFiles({ name: "compose.yaml", mimeType: "text/yaml", buffer }),
  );
  await expect(page.getByLabel("Content of compose.yaml")).toContainText("busybox");
  await press("Review");
  await fill("Domain", "shop.example");
  await press("Deploy");
  await expect(page.getByRole("link", { name: "https://shop.example" })).toBeVisible();
  await expect(page.locator(".page-head .status")).toHaveText("Running");

  // The application writes its data, and a visitor verifies its certificate with Pebble's root.
  const write = async (text: string) =>
    docker("exec", await docker("ps", "-q"), "sh", "-c", `echo ${text} >/srv/index.html`);
  const root = testInfo.outputPath("root.pem");
  await lab(
    "exec",
    "1",
    "curl",
    "-sS",
    "--cacert",
    certificate,
    "-o",
    root,
    "https://127.0.0.1:15000/roots/0",
  );
  const visit = () =>
    lab(
      "exec",
      "1",
      "curl",
      "-fsS",
      "--cacert",
      root,
      "--resolve",
      "shop.example:443:127.0.0.1",
      "https://shop.example",
    ).catch(String);
  await write("orders");
  await expect.poll(visit).toBe("orders");

  await follow("shop_data");
  await press("Take snapshot");
  await press("Take snapshot");
  await expect(dialog).toBeHidden();
  await write("damaged");
  await step(page.getByRole("tab", { name: "Backups" }).click());
  await step(
    button(page, /^Actions for/)
      .first()
      .click(),
  );
  await step(page.getByRole("menuitem", { name: "Restore", exact: true }).click());
  await fill("Type “shop_data” to confirm", "shop_data");
  await press("Restore");
  await expect(dialog).toContainText("Restored snapshot");
  await expect.poll(visit).toBe("orders");
  expect(steps).toBeLessThanOrEqual(maxSteps);
  console.log(`${steps} clicks and fields`);
  await page.keyboard.press("Escape");
  await expect(dialog).toBeHidden();

  const colleague = await newVisitor(browser, link);
  await colleague.page.goto(invitation);
  await colleague.page.getByLabel("User name").fill("bo");
  await choosePassword(colleague.page, "bo");
  await colleague.page.getByRole("link", { name: "Continue" }).click();
  await expect(colleague.page.getByRole("row").filter({ hasText: "shop_web" })).toBeVisible();
  expect([...errors, ...colleague.errors]).toEqual([]);
  close();
});
