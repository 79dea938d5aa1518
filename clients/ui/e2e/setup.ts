import { cpSync } from "node:fs";
import { docker, dockerAt, lab, labUp, labName } from "./lab";

/** Forms the cluster and deploys shop.yml, unless DROVER_UI_LAB names a lab that has both. */
export default async function setUp(): Promise<() => Promise<unknown>> {
  if (process.env.DROVER_UI_LAB) return async () => undefined;
  await lab("down");
  await labUp();
  // The mocks go beside the provider "lab".
  cpSync("e2e/providers", `/var/lib/drover-lab/${labName}/providers`, { recursive: true });
  await docker("swarm", "init");
  const token = await docker("swarm", "join-token", "--quiet", "worker");
  const address = await docker("info", "--format", "{{.Swarm.NodeAddr}}");
  for (const host of [2, 3]) await dockerAt(host, "swarm", "join", "--token", token, address);
  await docker("stack", "deploy", "--detach", "--resolve-image=never", "-c", "e2e/shop.yml", "shop");
  return () => lab("down");
}
