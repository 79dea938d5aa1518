"""Maintenance and failures of hosts. At most one host is away at a time, so the cluster keeps its quorum."""

from applications import Data
from choices import host_of_whole_cluster, live_host, one_of
from harness.engine import wait_until
from planning import action
from verdicts import Violation


def set_availability(world, host, availability):
    world.shell.run(f'on {host} docker node update --availability {availability} "$LAB-{host}"')


@action(weight=2, host=host_of_whole_cluster, effect=lambda model, host: setattr(model, "drained", host))
def drain(world, host):
    """Applications without data leave the host if they are stacks or are labeled. Those with volumes stay."""
    present = [world.deployments[name] for name in world.applications_on(host)]
    leaving = {each.app.name for each in present
               if each.app.data is Data.NONE and (each.tool == "stack" or each.app.is_movable)}
    world.drained = host
    world.named |= leaving
    world.displaced |= {each.app.name for each in present if each.tool == "stack" and each.app.data is Data.ABSOLUTE}
    set_availability(world, host, "drain")
    try:
        wait_until(lambda: not leaving & world.applications_on(host), 2 * world.patience, every=0.3)
    except AssertionError:
        raise Violation("drain", f"{sorted(leaving & world.applications_on(host))} did not leave host {host}") from None


@action(weight=6, host=lambda model: [model.drained] if model.drained else [],
        effect=lambda model, host: setattr(model, "drained", None))
def activate(world, host):
    set_availability(world, host, "active")
    world.drained = None


@action(host=host_of_whole_cluster, how=one_of("cut", "halt"),
        effect=lambda model, host, how: setattr(model, "lost", host))
def lose_host(world, host, how):
    """A host that is cut off keeps running its containers, and one that halts does not."""
    world.displaced |= world.applications_on(host)
    world.lost = host
    world.shell.run(f"lab {how} {host}")


@action(weight=8, host=lambda model: [model.lost] if model.lost else [],
        effect=lambda model, host: setattr(model, "lost", None))
def recover_host(world, host):
    world.shell.run(f"boot {host} && lab mend {host}")
    world.lost = None


@action(host=host_of_whole_cluster)
def reboot(world, host):
    world.displaced |= world.applications_on(host)
    world.rebooted = host
    world.shell.run(f"lab halt {host} && boot {host}")


@action(weight=3, host=lambda model: [] if model.lost else live_host(model), signal=one_of("TERM", "KILL"))
def restart_droverd(world, host, signal):
    world.shell.run(f"stop_droverd {host} {signal} && boot {host}")


@action(host=host_of_whole_cluster)
def change_address(world, host):
    """The host gets another lease, and then its old one, at which the observer expects it."""
    world.displaced |= world.applications_on(host)
    world.rebooted = host
    for number in (host + 50, host):
        world.shell.run(f"lab renumber {host} {number} && await_address {host} {number}")


@action(weight=2, host=live_host)
def reload_firewall(world, host):
    """The firewall denies by default, and stays until the host boots again."""
    world.shell.run(f"load_firewall {host}")
