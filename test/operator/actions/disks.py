"""A home whose disk is full or loses a protected application's data, and the remedies that drover offers."""

import re
from contextlib import contextmanager
from datetime import datetime

import backups
import invariants
import timelines
import volumes
from applications import Data
from choices import host_of_whole_cluster, one_of, protected
from deploying import build, deploy, deploy_command, deployment_of, remove, write_files
from planning import action
from verdicts import Violation

REMEDIES = ("promote", "restore", "accept")


def files_of(world, host, volume):
    return world.directory(host) / "docker/volumes" / volume / "_data"


def end_timeline(world, deployment, home):
    """Reads the log from the disk of the stopped application."""
    timelines.end(deployment, (files_of(world, home, deployment.app.volumes[1]) / "rows").read_text().split())


def last_sync(world, app, via):
    """Returns the Unix time of the newest replica that has both volumes."""
    shown = volumes.await_first_backup(world, app, via).values()
    return min(max(datetime.fromisoformat(replica["SyncedAt"]).timestamp()
                   for replica in each["Replicas"] if replica["SyncedAt"]) for each in shown)


def require_no_start(world, deployment, via):
    name = deployment.app.name
    if deployment.tool == "compose":
        write_files(world, deployment.app, deployment.release)
        result = world.shell.attempt(deploy_command(name, "compose", via))
        if result.status == 0 or "is lost" not in result.err:
            raise Violation("data", f"a volume of {name} is lost, but its start ended with {result}")
    if hosts := world.running()[name]:
        raise Violation("data", f"{name} runs on hosts {hosts}, although its volume is lost")


def apply_remedy(world, deployment, volume, remedy, via):
    """Runs the command that the volume's error offers. Returns the snapshot that was restored, if any."""
    shown = volumes.await_status(world, deployment.app, via, "status", f"show that {volume} is lost",
                                 lambda each: each["Name"] != volume or each["State"] == "lost")
    require_no_start(world, deployment, via)
    error = shown[volume]["LastError"]
    offer = re.search(f'"(docker drover volume {remedy} [^"]*)"', error)
    if not offer:
        raise Violation("status", f"the error of {volume} does not offer `volume {remedy}`: {error}")
    if remedy == "promote":
        world.shell.run(f"on {via} {offer[1]}")
        return None
    result = world.shell.run(f"on {via} {offer[1]} --force")
    if remedy == "accept":
        # The application cannot use what is left, so the operator returns to the replica that was saved.
        saved = snapshot_in(result, r"The data of the last sync is in snapshot (\S+)\.")
        result = world.shell.run(f"on {via} docker drover volume restore --force {volume}@{saved}")
    return snapshot_in(result, r"Restored snapshot (\S+)")


def snapshot_in(result, pattern):
    if found := re.search(pattern, result.out + result.err):
        return found[1]
    raise Violation("command", f"the output does not match {pattern!r}; {result}")


def resume(world, deployment, remedy, snapshot, synced_at, via):
    """Starts the application, checks how much it has lost, and requires that backups continue."""
    deploy(world, deployment, deployment.release, via)
    kept = backups.resume_from(world, deployment, snapshot, via) if snapshot else timelines.resume(world, deployment)
    # A restore takes the newest snapshot, and the other remedies take the replica.
    since = deployment.protection.last_backup_at() if remedy == "restore" else synced_at
    timelines.require_committed(world, deployment, "data", f"{deployment.app.name} after `{remedy}`", kept, kept, since)
    backups.take(world, deployment, via, is_backup=True)


@action(weight=3, app=protected("compose"), volume=one_of("data", "log"), remedy=one_of(*REMEDIES),
        via=host_of_whole_cluster)
def empty_volume(world, app, volume, remedy, via):
    deployment = deployment_of(world, app)
    name = f"{app}_{volume}"
    synced_at = last_sync(world, deployment.app, via)
    [home] = world.running()[app]
    world.named.add(app)
    world.shell.run(f"(cd {app} && on {via} docker compose stop)")
    end_timeline(world, deployment, home)
    # drover attributes a change in the second of the stop to the application.
    world.shell.run(f"sleep 2 && find {files_of(world, home, name)} -mindepth 1 -delete")
    require_no_start(world, deployment, via)  # This is when drover looks at the volume.
    resume(world, deployment, remedy, apply_remedy(world, deployment, name, remedy, via), synced_at, via)


@contextmanager
def empty_engine(world, deployment, home):
    """Boots a host with an empty data directory. At the end, deploys the unprotected applications that it had."""
    present = world.applications_on(home)
    others = [world.deployments[name] for name in sorted(present - {deployment.app.name})]
    plain_containers = world.container_names(home)
    world.dead_routes -= plain_containers
    world.unhealthy -= plain_containers
    world.displaced |= present
    world.rebooted = home
    world.shell.run(f"lab halt {home}")
    end_timeline(world, deployment, home)
    for each in filter(has_engine_volume, others):
        world.observer.rows[each.app.name].clear()
    world.shell.run(f'rm -rf "$WORK/../{home}/docker" && boot {home}')
    yield
    for each in others:
        if each.app.is_built:
            build(world, each, each.release.image, home)
        if each.tool == "stack" and (each.app.is_built or has_engine_volume(each)):
            remove(world, each, home)
        deploy(world, each, each.release, home)


def has_engine_volume(deployment):
    """A stack keeps a relative bind mount in a volume."""
    return deployment.app.data is Data.VOLUME or (deployment.app.data is Data.RELATIVE and deployment.tool == "stack")


@action(weight=2, app=protected(), remedy=one_of(*REMEDIES), via=host_of_whole_cluster)
def lose_disk(world, app, remedy, via):
    deployment = deployment_of(world, app)
    synced_at = last_sync(world, deployment.app, via)
    [home] = world.running()[app]
    with empty_engine(world, deployment, home):
        snapshot = apply_remedy(world, deployment, deployment.app.volumes[0], remedy, via)
        resume(world, deployment, remedy, snapshot, synced_at, via)


@action(app=protected(), via=host_of_whole_cluster)
def lose_disk_with_failover(world, app, via):
    """The policy has failover only during this action, so that a lost host excuses no loss."""
    deployment = deployment_of(world, app)
    volumes.update(world, deployment.app, via, "--label-add failover.max-loss=24h")
    synced_at = last_sync(world, deployment.app, via)
    [home] = world.running()[app]
    with empty_engine(world, deployment, home):
        volumes.await_status(world, deployment.app, via, "data", "fail over",
                             lambda each: each["State"] == "ready" and each["Home"] != world.node_name(home))
        resume(world, deployment, "failover", None, synced_at, via)
    volumes.update(world, deployment.app, via, "--label-rm failover.max-loss")


@action(weight=2, app=protected(), via=host_of_whole_cluster)
def fill_disk(world, app, via):
    """The hosts share the machine's disk, so a reserve of 100% stands in for a disk that is nearly full."""
    deployment = deployment_of(world, app)
    volumes.await_first_backup(world, deployment.app, via)
    backups.take(world, deployment, via, is_backup=False)
    [home] = world.running()[app]
    world.shell.run(f"stop_droverd {home} TERM && boot {home} --drover-arg --storage-min-free=100")
    invariants.settle(world, via)
    result = world.shell.attempt(f"on {via} docker drover volume snapshot {deployment.app.volumes[0]} --backup")
    if result.status == 0 or "nearly full" not in result.err:
        raise Violation("status", f"a backup on a full disk ended with {result}")
    world.shell.run(f"stop_droverd {home} TERM && boot {home}")
    invariants.settle(world, via)
    backups.take(world, deployment, via, is_backup=True)
    volumes.await_status(world, deployment.app, via, "status", "show no full disk",
                         lambda each: "nearly full" not in each["LastError"])
