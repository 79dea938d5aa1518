"""`docker compose up` with io.drover.update.order=start-first, which may lose no request."""

import invariants
from building import await_state
from choices import host_of_whole_cluster, installed
from deploying import deploy, deploy_broken, deployment_of, next_release
from planning import action

overlapping = installed("compose", lambda app: app.overlaps)


def replace_container(world, deployment, via):
    deploy(world, deployment, next_release(deployment), via)
    world.named.discard(deployment.app.name)
    world.replaced.add(deployment.app.name)  # The long connections end with the old container.


@action(weight=3, app=overlapping, via=host_of_whole_cluster)
def roll_out(world, app, via):
    replace_container(world, deployment_of(world, app), via)


@action(weight=2, app=overlapping, via=host_of_whole_cluster)
def roll_out_crashing_version(world, app, via):
    """The old container keeps its requests and connections, until a corrected version replaces the failed one."""
    deployment = deployment_of(world, app)
    deploy_broken(world, deployment, next_release(deployment, crashes=True), via, "its container exits")
    await_state(world, "status", lambda: world.shell.query(f"on {via} docker info --format '{{{{.Warnings}}}}'").out,
                lambda warnings: f"{app}-web-1.retiring." in warnings, "`docker info` must name the old container")
    world.shell.run("sleep 6")  # Without a health check, a container is ready after five seconds.
    invariants.check_untouched(world, app)
    replace_container(world, deployment, via)
