"""What drover reports about the volumes of a protected application, and the invariant `policy`."""

import time

from applications import POLICY
from reports import listed
from verdicts import Violation


def statuses(world, app, via):
    return {each["Name"]: each for each in listed(world, via, "drover volume ls") if each["Name"] in app.volumes}


def await_status(world, app, via, kind, expectation, holds, timeout=None):
    """Waits until `holds` is true for the status of both volumes, and returns these by name."""
    deadline = time.monotonic() + (timeout or world.patience)
    while True:
        is_last = time.monotonic() > deadline
        shown = statuses(world, app, via)
        if len(shown) == len(app.volumes) and all(map(holds, shown.values())):
            return shown
        if is_last:
            raise Violation(kind, f"the volumes of {app.name} must {expectation}, but `volume ls` shows {shown}")
        time.sleep(0.5)


def await_policy(world, deployment, via):
    app = deployment.app
    labels = POLICY | deployment.release.policy | deployment.protection.overrides
    policy = {f"io.drover.{key}": value for key, value in labels.items()}
    await_status(world, app, via, "policy", f"be a group that is ready and has the policy {policy}",
                 lambda each: (each["State"], each["Policy"], each["Group"]) == ("ready", policy, list(app.volumes)))


def await_first_backup(world, app, via):
    """Returns the statuses by name, once each volume has a backup and a synced replica.

    The first backup may take as long as one by hand.
    """
    return await_status(world, app, via, "policy", "have a backup and a synced replica",
                        lambda each: each["LastBackup"] and any(replica["SyncedAt"] for replica in each["Replicas"]),
                        world.shell.timeout)


def snapshots(world, volume, via):
    """Returns the snapshots and backups by ID, oldest first."""
    return {each["ID"]: each for each in listed(world, via, f"drover volume snapshots {volume} --backups")}


def update(world, app, via, options):
    for volume in app.volumes:
        world.shell.run(f"on {via} docker drover volume update {volume} {options}")
