import type { ReactElement } from "react";
import type { AuditEntry, AuditVerification } from "../../api/drover";
import { get } from "../../api/client";
import { Status } from "../../components/Status";
import { Facts, Lines } from "../../components/values";
import { Steps, type Step } from "../../components/Why";
import { outcomeOf } from "../../model/audit";
import { docker, option } from "../../model/commands";
import { action, type Action } from "../action";

function Entry({ entry }: { entry: AuditEntry }): ReactElement {
  const code = (text?: string) => (text ? <code>{text}</code> : undefined);
  const details = Object.entries(entry.Details ?? {}).map(
    ([key, value]) => `${key}: ${typeof value === "string" ? value : JSON.stringify(value)}`,
  );
  return (
    <Facts
      rows={[
        ["Outcome", <Status state={outcomeOf(entry)} />],
        ["Reason", entry.Reason || undefined],
        ["Time", new Date(entry.Time).toLocaleString()],
        ["User", entry.User || undefined],
        ["Credential", code(entry.Credential)],
        ["Client", code(entry.Client)],
        ["Environment", entry.Environment || undefined],
        ["Route", code(entry.Route)],
        ["Target", entry.Target || undefined],
        ["Status", entry.Status ? `${entry.Status}, after ${entry.DurationMs ?? 0} ms` : undefined],
        ["Details", details.length > 0 && <Lines lines={details} empty="" />],
        ["Entry", `${entry.Sequence} of ${entry.Node}`],
      ]}
    />
  );
}

export function showEntry(entry: AuditEntry): Action {
  return action({
    label: "Show",
    permission: "manage",
    isClusterWide: true,
    title: entry.Action || "Audit entry",
    preview: () => <Entry entry={entry} />,
    command: () => docker("drover audit --format json", option("--user", entry.User), "--since", entry.Time),
  });
}

export const verifyAudit = action({
  label: "Verify",
  permission: "admin",
  title: "Verify the audit log",
  description:
    "Each node checks its chain of hashes, which is compared with what other nodes have recorded of it.",
  command: () => docker("drover audit verify"),
  async run() {
    const { OK, Nodes, Unreachable } = await get<AuditVerification>("/drover/audit/verify");
    const steps = [
      ...Nodes.flatMap(({ Node, Entries, Problems }): Step[] =>
        Problems.length > 0
          ? Problems.map((text) => ({ tone: "bad", name: Node, text }))
          : [{ tone: "ok", name: Node, text: `Intact. Entries: ${Entries.toLocaleString("en")}` }],
      ),
      ...Unreachable.map((name): Step => ({ tone: "warn", name, text: "Unreachable, so not verified" })),
    ];
    return (
      <>
        <p>{OK ? "No entry was changed or removed." : "The log could not be verified."}</p>
        <Steps steps={steps} />
      </>
    );
  },
});
