// Browsers on web_listen. The lab's hosts have a network of their own, so their ports are forwarded to loopback.

import type { Browser, Page } from "@playwright/test";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Server } from "node:net";
import { button, watchForErrors } from "./fixtures";
import { labName, labScript } from "./lab";

const insideHost = `
  const net = require("node:net");
  const [path, port] = process.argv.slice(1);
  net.createServer((outer) => {
    const inner = net.connect(port, "127.0.0.1");
    outer.on("error", () => inner.destroy()).pipe(inner).on("error", () => outer.destroy()).pipe(outer);
  }).listen(path, () => console.log("ready"));`;

/** Runs a program inside host 1, until the lab is taken down. Resolves with its first output. */
export async function startInHost(...command: string[]): Promise<string> {
  const child = spawn(labScript, ["exec", "--name", labName, "1", ...command], {
    stdio: ["ignore", "pipe", "ignore"],
  });
  const [output] = (await once(child.stdout, "data")) as [Buffer];
  return output.toString();
}

/** Takes a free port of 127.0.0.1, and forwards it to the same address inside host 1. */
export async function forwardPort(): Promise<{ port: number; server: Server }> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const path = `/run/drover-lab/${labName}/1/port-${port}.sock`;
  await startInHost(process.execPath, "-e", insideHost, path, String(port));
  server.on("connection", (outer) => {
    const inner = connect(path);
    outer.on("error", () => inner.destroy()).pipe(inner);
    inner.on("error", () => outer.destroy()).pipe(outer);
  });
  return { port, server };
}

/** Creates a self-signed certificate for 127.0.0.1, and returns the paths. */
export function writeCertificate(name: string): { certificate: string; key: string } {
  const [certificate, key] = [
    `/run/drover-lab/${labName}/${name}.pem`,
    `/run/drover-lab/${labName}/${name}.key`,
  ];
  const request = `req -x509 -newkey rsa:2048 -nodes -subj /CN=${name} -addext subjectAltName=IP:127.0.0.1`;
  execFileSync("openssl", [...request.split(" "), "-out", certificate, "-keyout", key], { stdio: "pipe" });
  return { certificate, key };
}

export interface Visitor {
  page: Page;
  errors: string[];
  /** The requests and streams that got status 403. */
  refused: string[];
}

/** Opens a browser without cookies or storage. */
export async function newVisitor(browser: Browser, baseURL: string): Promise<Visitor> {
  const storageState = { cookies: [], origins: [] };
  const context = await browser.newContext({ baseURL, storageState, ignoreHTTPSErrors: true });
  const page = await context.newPage();
  const refused: string[] = [];
  page.on("response", (response) => response.status() === 403 && refused.push(response.url()));
  page.on("websocket", (socket) =>
    socket.on(
      "framereceived",
      ({ payload }) => /^{"Status":403/.test(String(payload)) && refused.push(socket.url()),
    ),
  );
  return { page, refused, errors: watchForErrors(page, true) };
}

export function passwordOf(user: string): string {
  return `${user} herds sheep`;
}

export async function signIn(page: Page, user: string, password = passwordOf(user)): Promise<void> {
  await page.getByLabel("User name").fill(user);
  await page.getByLabel("Password").fill(password);
  await button(page, "Sign in").click();
}

export async function choosePassword(page: Page, user: string): Promise<void> {
  await page.getByLabel("Password", { exact: true }).fill(passwordOf(user));
  await page.getByLabel("Repeat the password").fill(passwordOf(user));
  await page.keyboard.press("Enter");
}
