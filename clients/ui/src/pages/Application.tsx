// The data and the scheduled jobs of a stack, a Compose project or a service. It loads on demand.

import type { ReactElement, ReactNode } from "react";
import { Link } from "wouter";
import { action, type Action } from "../actions/action";
import { editPolicy } from "../actions/policy";
import { path, post } from "../api/client";
import type { CronJob } from "../api/drover";
import { useBackupTargets, useClusterRead, useIsClustered } from "../api/queries";
import type { Container } from "../api/types";
import { linkTo } from "../app/location";
import { ActionButton } from "../components/buttons";
import { Section } from "../components/Page";
import { Shape } from "../components/Status";
import { Time } from "../components/values";
import { docker } from "../model/commands";
import { seconds, sentence } from "../model/format";
import { containerName, type Tone } from "../model/states";
import { isVolume, rowState, type VolumeRow } from "../model/volumes";
import { useVolumeRows } from "./volumes/Volumes";

function Protection({ row }: { row: VolumeRow }): ReactNode {
  const { LastBackup, LastSnapshot, Policy } = row.status ?? {};
  const target = Policy?.["io.drover.backup.target"];
  if (!row.status || rowState(row).tone !== "ok") return rowState(row).text;
  if (!target)
    return (
      <>
        No backups. Last snapshot: <Time value={LastSnapshot} never="none yet" />.
      </>
    );
  return (
    <>
      Last backup on {target}: <Time value={LastBackup} never="none yet" />.
    </>
  );
}

interface Members {
  containers: Container[];
  services: string[];
}

function Data({ containers, services }: Members): ReactNode {
  const ids = new Set(containers.map((each) => each.Id));
  const rows = useVolumeRows().filter(
    (row) => row.users.some(({ Id }) => ids.has(Id)) || row.services?.some((name) => services.includes(name)),
  );
  const targets = useBackupTargets();
  const isClustered = useIsClustered();
  if (rows.length === 0) return null;
  return (
    <Section title="Data">
      <ul className="tasks" aria-label="Data">
        {rows.map((row) => (
          <li key={`${row.node}/${row.id}`}>
            <strong>
              <Shape tone={rowState(row).tone} />
              <Link href={linkTo("volumes", row.id)}>{row.name}</Link>
            </strong>
            <span className="muted">
              <Protection row={row} />
            </span>
            {isClustered && row.id === row.name && (row.status || isVolume(row.unprotected)) && (
              <ActionButton action={editPolicy(row.name, row.status, targets)} />
            )}
          </li>
        ))}
      </ul>
    </Section>
  );
}

function runNow({ ID, Name }: CronJob): Action {
  return action({
    label: "Run now",
    permission: "operate",
    title: `Run ${Name} now`,
    description: "The run starts, and the list shows its result.",
    needsQuorum: true,
    command: () => docker("drover cron run", Name),
    run: () => post(path`/drover/cron/${ID}/run`).then(() => undefined),
  });
}

const runTones: Record<string, Tone> = { succeeded: "ok", running: "ok", failed: "bad", "timed-out": "bad" };

function Jobs({ owners }: { owners: string[] }): ReactNode {
  const jobs = useClusterRead<CronJob[]>("service", "/drover/cron", { every: 5 }).data?.filter(({ Name }) =>
    owners.some((owner) => Name === owner || Name.startsWith(`${owner}.`)),
  );
  if (!jobs?.length) return null;
  return (
    <Section title="Scheduled jobs">
      <ul className="tasks" aria-label="Scheduled jobs">
        {jobs.map((job) => (
          <li key={job.ID}>
            <strong>
              <Shape tone={job.LastRun ? (runTones[job.LastRun.State] ?? "warn") : "off"} />
              {job.Name}
            </strong>
            <span className="muted">
              <code>{job.Schedule}</code>
              {seconds(job.NextRunAt) > 0 && (
                <>
                  , next <Time value={job.NextRunAt} />
                </>
              )}
              .{" "}
              {job.LastRun && (
                <>
                  Last run: {job.LastRun.State}, <Time value={job.LastRun.StartedAt} />.{" "}
                  {sentence(job.LastRun.Error)}
                </>
              )}
            </span>
            <ActionButton action={runNow(job)} />
          </li>
        ))}
      </ul>
    </Section>
  );
}

function ownerOf(container: Container): string {
  const { "com.docker.compose.project": project, "com.docker.compose.service": service } = container.Labels;
  return project && service ? `${project}_${service}` : containerName(container);
}

export default function Application({ containers, services }: Members): ReactElement {
  return (
    <>
      <Data containers={containers} services={services} />
      <Jobs owners={[...services, ...containers.flatMap((each) => [ownerOf(each), containerName(each)])]} />
    </>
  );
}
