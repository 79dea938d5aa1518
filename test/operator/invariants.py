"""What must hold after every action. README.md lists the invariants."""

import time
from dataclasses import dataclass

import backups
import reports
import timelines
import volumes
from applications import Data, response_of
from client import ERRORS
from verdicts import Violation
from world import HOSTS


@dataclass(frozen=True)
class Sight:
    """The applications at one moment, as seen without drover."""

    responses: dict  # by name and entry: the response, or the error
    running: dict  # by name: the host of each running container

    def serves(self, name):
        return all(isinstance(each, str) for each in self.responses[name].values())

    def is_down(self, name):
        return not any(isinstance(each, str) for each in self.responses[name].values())

    def serving_replicas(self, name):
        return len(self.running[name]) if self.serves(name) else 0


def check(world, via):
    """Waits until the cluster has settled, and raises a Violation if it does not. Reports come from host `via`."""
    sight = settle(world, via)
    world.down = {name for name in world.deployments if not sight.serves(name)}
    for name, deployment in world.deployments.items():
        if deployment.app.data is not Data.NONE and name not in world.down:
            check_data(world, deployment, via)
        if deployment.app.is_protected and name not in world.down:
            volumes.await_policy(world, deployment, via)
            backups.check(world, deployment, via)
    check_losses(world)

    # The traffic of a disturbed application restarts, so that the next action is not blamed for this one.
    world.observer.watch({key for key in world.observer.traffic
                          if not is_excused(world, *key) and key[0] not in world.replaced})
    world.named, world.replaced, world.rebooted = set(), set(), None
    if not world.lost and not world.drained:
        world.displaced = set()
    world.observer.watch({(name, entry) for name in world.deployments.keys() - world.down
                          for entry in world.entries(name)})


def check_untouched(world, name):
    """In the middle of an action: the application serves its release, and has lost nothing."""
    expected = response_of(world.deployments[name].app, world.deployments[name].release)
    for entry in world.entries(name):
        try:
            response = world.observer.write_row(name, entry, world.patience)
        except ERRORS as error:
            response = error
        if response != expected:
            raise Violation("version", f"{name} must still serve {expected!r}, but {entry} gives {response!r}")
    check_losses(world)


def settle(world, via):
    deadline = time.monotonic() + world.patience
    while True:
        is_last = time.monotonic() > deadline
        sight = Sight(world.observer.probe({name: world.entries(name) for name in world.deployments}), world.running())
        try:
            require("data", second_writers(world, sight))
            require("version", wrong_versions(world, sight))
            require("status", reports.differences(world, sight, via))
            return sight
        except Violation:
            if is_last:
                raise
        time.sleep(0.5)


def require(kind, problems):
    if problem := next(problems, None):
        raise Violation(kind, problem)


def second_writers(world, sight):
    for name, deployment in world.deployments.items():
        if deployment.app.data is not Data.NONE and len(sight.running[name]) > 1:
            yield f"{name} has {len(sight.running[name])} writers, on hosts {sight.running[name]}"


def wrong_versions(world, sight):
    for name, deployment in world.deployments.items():
        may_be_down = name in world.displaced and (world.lost or world.drained)
        if may_be_down and sight.is_down(name) and not sight.running[name]:
            continue
        expected = response_of(deployment.app, deployment.release)
        cause = "its last deploy failed" if deployment.has_failed else "its last deploy succeeded"
        for entry, response in sight.responses[name].items():
            if response != expected:
                yield f"{name} must serve {expected!r}, because {cause}, but {entry} gives {response!r}"
        count = len(sight.running[name])
        if count > deployment.app.replicas or (count < deployment.app.replicas and not may_be_down):
            yield f"{name} has {count} running containers instead of {deployment.app.replicas}"


def check_data(world, deployment, via):
    app = deployment.app
    acknowledged = world.observer.rows[app.name].copy() - deployment.protection.discarded
    entry = world.entries(app.name)[0]
    try:
        stored = set(world.observer.read_file(app.name, entry, "rows"))
        conflicts = world.observer.read_file(app.name, entry, "conflicts")
        if app.is_protected:
            timelines.check_live_volumes(world, app, entry)
    except ERRORS as error:
        if app.name in world.displaced and (world.lost or world.drained):
            return  # It is moving just now, and is checked again after the next action.
        raise Violation("data", f"the rows of {app.name} cannot be read through {entry}: {error!r}") from None
    if conflicts:
        raise Violation("data", f"{app.name} had two writers: {conflicts[0]}")
    missing = acknowledged - stored
    if missing and is_left_behind(world, app, missing, via):
        world.observer.rows[app.name] -= missing
    elif missing:
        raise Violation("data", f"{app.name} has lost {len(missing)} of {len(acknowledged)} acknowledged rows")


def is_left_behind(world, app, rows, via):
    """A task may leave its absolute bind mount if its node is lost or drained, and `service ps` says so."""
    if app.data is not Data.ABSOLUTE or app.name not in world.displaced:
        return False
    files = [world.directory(host) / "etc/srv" / app.name / "rows" for host in HOSTS]
    on_disk = {row for file in files if file.exists() for row in file.read_text().split()}
    tasks = world.shell.query(f"on {via} docker service ps --no-trunc {app.name}_web").out
    return rows <= on_disk and app.source in tasks


def is_excused(world, name, entry):
    return name in world.named or name in world.displaced or entry.host in (world.lost, world.rebooted)


def check_losses(world):
    losses = [each for each in world.observer.losses()
              if not is_excused(world, each.name, each.entry) and not (each.was_open and each.name in world.replaced)]
    if losses:
        names = ", ".join(sorted({each.name for each in losses}))
        raise Violation("traffic", "\n".join([f"{names} lost {len(losses)} requests and connections",
                                              *map(str, losses[:8])]))
