"""Snapshots and backups by hand, and restores of them."""

import re

import backups
import timelines
import volumes
from choices import host_of_whole_cluster, one_of, protected
from deploying import deployment_of
from planning import action
from verdicts import Violation

ages = one_of("oldest", "newest")
sources = one_of("any", "target")


@action(weight=2, app=protected(), via=host_of_whole_cluster)
def take_snapshot(world, app, via):
    backups.take(world, deployment_of(world, app), via, is_backup=False)


@action(weight=3, app=protected(), via=host_of_whole_cluster)
def back_up(world, app, via):
    backups.take(world, deployment_of(world, app), via, is_backup=True)


def choose_snapshot(world, deployment, which, source, via):
    """Returns the ID of a snapshot by hand, and takes one if none fits. With source=target, no node keeps it."""
    protection = deployment.protection
    fitting = [key for key, each in volumes.snapshots(world, deployment.app.volumes[0], via).items()
               if key in protection.backups
               or (source == "any" and key in protection.requested_at and each["Nodes"] and not each["LackedBy"])]
    fitting = fitting or [backups.take(world, deployment, via, is_backup=source == "target")]
    snapshot = fitting[0 if which == "oldest" else -1]
    if source == "target":
        backups.forget_on_nodes(world, deployment.app, snapshot, via)
    return snapshot


@action(weight=3, app=protected(), which=ages, source=sources, via=host_of_whole_cluster)
def roll_back_volumes(world, app, which, source, via):
    """Both volumes return to the snapshot. The rows that they lose must be in the snapshot that is saved first."""
    deployment = deployment_of(world, app)
    data_volume, log_volume = deployment.app.volumes
    snapshot = choose_snapshot(world, deployment, which, source, via)
    world.named.add(app)
    result = world.shell.run(f"on {via} docker drover volume restore --force {data_volume}@{snapshot}")
    saved = re.search(r"The previous data is in snapshot (\S+)\.", result.out + result.err)
    if not saved:
        raise Violation("data", f"the rollback of {app} has not saved the previous data; {result}")
    timelines.end(deployment, backups.exported_rows(world, log_volume, saved[1], via))
    backups.resume_from(world, deployment, snapshot, via)


@action(weight=2, app=protected(), which=ages, source=sources, via=host_of_whole_cluster)
def restore_copy(world, app, which, source, via):
    """Restores both volumes under new names, which must not disturb the application."""
    deployment = deployment_of(world, app)
    snapshot = choose_snapshot(world, deployment, which, source, via)

    def rows_of_copy(volume):
        copy = f"{volume}-{snapshot}"
        world.shell.run(f"on {via} docker drover volume restore {volume}@{snapshot} --to {copy}")
        rows = world.shell.run(f'on {via} docker run --rm --volume {copy}:/copy "$REGISTRY/app:1" cat /copy/rows')
        world.shell.run(f"on {via} docker volume rm {copy}")
        return rows.out.split()

    backups.require_committed(world, deployment, snapshot, *map(rows_of_copy, deployment.app.volumes))
