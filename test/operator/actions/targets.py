"""Failures of the backup target."""

import backups
import volumes
from choices import host_of_whole_cluster, one_of, protected
from deploying import deployment_of
from planning import action
from verdicts import Violation


@action(weight=2, app=protected(), via=host_of_whole_cluster)
def fill_target(world, app, via):
    """A backup fails visibly and harms no earlier one. The next one succeeds once there is space."""
    deployment = deployment_of(world, app)
    volumes.await_first_backup(world, deployment.app, via)
    world.shell.run("fill_target")
    if not backups.take(world, deployment, via, is_backup=True, may_fail=True):
        volumes.await_status(world, deployment.app, via, "status", "show the failed backup",
                             lambda each: each["Name"] != deployment.app.volumes[0] or "backup" in each["LastError"])
    backups.check_again(deployment)
    backups.check(world, deployment, via)
    world.shell.run('rm "$TARGET_DIRECTORY/filler"')
    backups.take(world, deployment, via, is_backup=True)
    volumes.await_status(world, deployment.app, via, "status", "show no failed backup",
                         lambda each: "backup" not in each["LastError"])


@action(weight=3, app=protected(), volume=one_of("data", "log"), pack=one_of("oldest", "newest"),
        how=one_of("rm", "overwrite"), nodes=one_of("keep", "forget"), via=host_of_whole_cluster)
def damage_target(world, app, volume, pack, how, nodes, via):
    """`volume verify` repairs the backups that a node has as snapshots, and fails for the others."""
    deployment = deployment_of(world, app)
    name = f"{app}_{volume}"
    repository = volumes.await_first_backup(world, deployment.app, via)[name]["BackupPath"]
    if nodes == "forget":
        for key, each in volumes.snapshots(world, name, via).items():
            if each["Nodes"] and each["Targets"]:
                world.shell.run(f"on {via} docker drover volume forget --force {name}@{key}")
    world.shell.run(f'{how} "$(pack_file {repository} {pack})"')
    backups.check_again(deployment)

    verify = f"on {via} docker drover volume verify {name}"
    result = world.shell.attempt(verify)
    damaged = {key: each for key, each in volumes.snapshots(world, name, via).items() if each["DamagedOn"]}
    if bool(damaged) != (result.status != 0):
        raise Violation("backup", f"{name} has the damaged backups {list(damaged)}, but `verify` ended with {result}")
    if repairable := [key for key, each in damaged.items() if each["Nodes"]]:
        raise Violation("backup", f"the backups {repairable} of {name} stay damaged, although a node has them")
    if damaged:
        deployment.protection.backups -= damaged.keys()
        backups.check(world, deployment, via)
        for key in damaged:
            world.shell.run(f"on {via} docker drover volume forget --force --backups {name}@{key}")
        world.shell.run(verify)
        backups.check_again(deployment)  # Deleting a backup repacks the others.
