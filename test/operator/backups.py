"""Takes snapshots and reads them back, and checks the invariant `backup`."""

import time

import timelines
import volumes
from applications import TARGET
from verdicts import Violation


def is_good(snapshot):
    return TARGET in snapshot["Targets"] and not snapshot["DamagedOn"] and not snapshot["LackedBy"]


def take(world, deployment, via, is_backup, may_fail=False):
    """Takes a snapshot by hand, and returns its ID, or None if that has failed."""
    requested_at = time.time()
    command = f"on {via} docker drover volume snapshot {deployment.app.volumes[0]}" + " --backup" * is_backup
    result = world.shell.attempt(command) if may_fail else world.shell.run(command)
    if result.status != 0:
        return None
    snapshot = result.out.strip()
    deployment.protection.requested_at[snapshot] = requested_at
    if is_backup:
        deployment.protection.backups.add(snapshot)
        deployment.protection.target_files = None
    return snapshot


def forget_on_nodes(world, app, snapshot, via):
    """Leaves the target with the only copy."""
    for volume in app.volumes:
        if volumes.snapshots(world, volume, via)[snapshot]["Nodes"]:
            world.shell.run(f"on {via} docker drover volume forget --force {volume}@{snapshot}")


def rows_from(world, command):
    result = world.shell.query(f"rows_from {command}")
    if result.status != 0:
        raise Violation("backup", f"`{command}` failed with {result}")
    return result.out.split()


def exported_rows(world, volume, snapshot, via):
    return rows_from(world, f"export_snapshot {via} {volume}@{snapshot}")


def require_committed(world, deployment, snapshot, data, log):
    """A snapshot by hand must also have every row that was acknowledged before the command."""
    since = deployment.protection.requested_at.get(snapshot, 0)
    timelines.require_committed(world, deployment, "backup", f"snapshot {snapshot}", data, log, since)


def resume_from(world, deployment, snapshot, via):
    """Requires that the application continues with exactly the rows of a snapshot, and returns them."""
    kept = timelines.resume(world, deployment)
    data, log = (exported_rows(world, volume, snapshot, via) for volume in deployment.app.volumes)
    require_committed(world, deployment, snapshot, data, log)
    if kept != log:
        raise Violation("data", f"{deployment.app.name} continues with {timelines.describe(kept)}, "
                                f"but snapshot {snapshot} has {timelines.describe(log)}")
    return kept


def check(world, deployment, via):
    """Restores the good backups that are new. Listing them takes seconds, so that waits until the target changes."""
    protection = deployment.protection
    files = set(world.shell.query('find "$TARGET_DIRECTORY" -path "*/volumes/*/snapshots/*"').out.split())
    if files == protection.target_files:
        return
    good = {volume: {key for key, each in volumes.snapshots(world, volume, via).items() if is_good(each)}
            for volume in deployment.app.volumes}
    for volume, listed in good.items():
        if missing := protection.backups - listed:
            raise Violation("backup", f"the backups {sorted(missing)} of {volume} are not listed as good")
    for snapshot in sorted(set.union(*good.values()) - protection.restored):
        check_backup(world, deployment, snapshot, good, via)
    protection.target_files = files


def check_backup(world, deployment, snapshot, good, via):
    """Plain restic restores each volume that lists the backup as good. drover must supply the other, from a node."""
    shown = volumes.statuses(world, deployment.app, via)
    data, log = (rows_from(world, f"restore_with_restic {shown[volume]['BackupPath']} {snapshot}")
                 if snapshot in good[volume] else exported_rows(world, volume, snapshot, via)
                 for volume in deployment.app.volumes)
    require_committed(world, deployment, snapshot, data, log)
    if all(snapshot in each for each in good.values()):
        deployment.protection.restored.add(snapshot)


def check_again(deployment):
    """Makes the next check restore every good backup."""
    deployment.protection.restored.clear()
    deployment.protection.target_files = None
