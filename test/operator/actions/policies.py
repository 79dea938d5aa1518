"""Edits of the storage policy, in the Compose file or with `docker drover volume update`."""

from dataclasses import replace

import backups
import volumes
from applications import TARGET
from choices import host_of_whole_cluster, one_of, protected
from deploying import deploy, deployment_of
from planning import action

# Each label takes the first value, or the second if it has the first already.
VALID_VALUES = {
    "backup.keep": ("last=2", "daily=3"),
    "snapshot.schedule": ("5m", "off"),
    "replica.interval": ("15s", "1m"),
    "replica.count": ("2", "1"),
}
# The first value is malformed. The others contradict the replica's interval and the consistency.
INVALID_VALUES = {"backup.schedule": "nightly", "failover.max-loss": "20s", "replica.count": "0"}

ways = one_of("file", "update")


def deploy_label(world, deployment, label, value, via, may_fail=False):
    release = replace(deployment.release, policy=deployment.release.policy | {label: value})
    deploy(world, deployment, release, via, may_fail)


@action(weight=3, app=protected(), label=one_of(*VALID_VALUES), how=ways, via=host_of_whole_cluster)
def edit_policy(world, app, label, how, via):
    deployment = deployment_of(world, app)
    overrides = deployment.protection.overrides
    first, second = VALID_VALUES[label]
    value = second if (deployment.release.policy | overrides).get(label) == first else first
    if how == "file":
        deploy_label(world, deployment, label, value, via)
    else:
        volumes.update(world, deployment.app, via, f"--label-add {label}={value}")
        overrides[label] = value


def make_mistake(world, deployment, label, value, how, via, check_accepted):
    """If drover accepts the edit, calls `check_accepted`, and then takes the edit back."""
    release = deployment.release
    if how == "file":
        deploy_label(world, deployment, label, value, via, may_fail=True)
        if deployment.has_failed:
            return
        deployment.release = release
        del deployment.history[-1:]  # No rollback is to return to the mistake.
        check_accepted()
        deploy(world, deployment, release, via)
        return
    update = f"on {via} docker drover volume update {deployment.app.volumes[0]}"
    if world.shell.attempt(f"{update} --label-add {label}={value}").status == 0:
        check_accepted()
        earlier = deployment.protection.overrides.get(label)
        world.shell.run(f"{update} --label-add {label}={earlier}" if earlier else f"{update} --label-rm {label}")


@action(weight=3, app=protected(), label=one_of(*INVALID_VALUES), how=ways, via=host_of_whole_cluster)
def break_policy(world, app, label, how, via):
    """The edit is refused, or the last valid policy stays in force."""
    deployment = deployment_of(world, app)

    def check_accepted():
        backups.take(world, deployment, via, is_backup=True)
        volumes.await_policy(world, deployment, via)

    make_mistake(world, deployment, label, INVALID_VALUES[label], how, via, check_accepted)


@action(app=protected(), how=ways, via=host_of_whole_cluster)
def misspell_target(world, app, how, via):
    """A target may be added later, so drover may accept the name. It must then warn that backups have ended."""
    deployment = deployment_of(world, app)
    name = TARGET[::-1]

    def check_accepted():
        volumes.await_status(
            world, deployment.app, via, "policy", f"warn of the target {name}",
            lambda each: each["Name"] != deployment.app.volumes[0] or any(name in text for text in each["Warnings"]))

    make_mistake(world, deployment, "backup.target", name, how, via, check_accepted)
