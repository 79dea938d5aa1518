"""Commands that name no application, and so must disturb none."""

from choices import host_of_whole_cluster, installed, live_host, one_of
from client import Entry
from deploying import deployment_of
from observer import QUIET_INTERVAL
from planning import action

PRUNES = {
    "containers": "container prune",
    "images": "image prune --all",
    "networks": "network prune",
    "volumes": "volume prune --all",
    "system": "system prune --all --volumes",
}


@action(weight=3, what=one_of(*PRUNES), via=host_of_whole_cluster)
def prune(world, what, via):
    world.shell.run(f"on {via} docker {PRUNES[what]} --force")


@action(weight=2, via=host_of_whole_cluster)
def rebalance(world, via):
    world.named |= {name for name, each in world.deployments.items() if each.app.is_movable}
    world.shell.run(f"on {via} docker drover rebalance </dev/null")


@action(app=installed(), via=live_host)
def open_quiet_connection(world, app, via):
    """A user opens an event stream on which nothing happens. Later actions must not cut it."""
    deployment_of(world, app)
    world.observer.traffic[app, Entry(via)].hold(QUIET_INTERVAL)
