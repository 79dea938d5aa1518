// npm's oidc-provider inside host 1, as the integration tests run it.

import type { Page } from "@playwright/test";
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import type { Server } from "node:net";
import { dirname } from "node:path";
import { labName, labScript, tools } from "./lab";
import { forwardPort, startInHost, writeCertificate } from "./web";

const version = "8.8.1";
export const client = { client_id: "drover", client_secret: "marker-client-secret" };

/** Its one account is olga, who is in the group ops. */
export async function startProvider(
  callback: string,
): Promise<{ issuer: string; ca: string; server: Server }> {
  const prefix = `${dirname(tools)}/oidc-provider-${version}`;
  if (!existsSync(`${prefix}/node_modules/.package-lock.json`))
    execFileSync("npm", [
      "install",
      "--ignore-scripts",
      "--no-audit",
      "--prefix",
      prefix,
      `oidc-provider@${version}`,
    ]);
  const { port, server } = await forwardPort();
  const issuer = `https://127.0.0.1:${port}`;
  const [settings, accounts] = [
    `/run/drover-lab/${labName}/oidc.json`,
    `/run/drover-lab/${labName}/accounts.json`,
  ];
  const files = writeCertificate("oidc");
  writeFileSync(accounts, JSON.stringify({ olga: { preferred_username: "olga", groups: ["ops"] } }));
  const clients = [{ ...client, redirect_uris: [callback] }];
  writeFileSync(settings, JSON.stringify({ issuer, clients, accounts, ...files }));
  const script = `${dirname(labScript)}/../test/integration/harness/oidc_server.mjs`;
  await startInHost("sh", "-c", 'echo started; exec "$@"', "sh", process.execPath, script, prefix, settings);
  return { issuer, ca: readFileSync(files.certificate, "utf8"), server };
}

/** The provider has no login form. It takes the account from the query, and declines without one. */
export async function beOlga(page: Page, issuer: string): Promise<void> {
  await page.route(`${issuer}/auth?*`, async (route) => {
    const response = await route.fetch({ maxRedirects: 0 });
    const location = (response.headers().location ?? "").replace(/\/interaction\/.*/, "$&?account=olga");
    await route.fulfill({ status: response.status(), headers: { location } });
  });
}
