"""Applications that follow a tag in the registry."""

from dataclasses import replace

import invariants
from choices import host_of_whole_cluster, installed
from deploying import deploy, deployment_of, next_release
from planning import action


@action(weight=2, app=installed(where=lambda app: not app.is_built and not app.builds_from), via=host_of_whole_cluster)
def follow_registry(world, app, via):
    """The tag moves, and the application follows without a command. A last deploy ends the watch."""
    deployment = deployment_of(world, app)
    history, old = list(deployment.history), deployment.release.image
    tag, new = f"{app}-{len(world.shell.lines)}", "2" if old == "1" else "1"
    world.shell.run(f"point_tag {tag} {old}")
    deploy(world, deployment, next_release(deployment, watched_tag=tag), via)
    invariants.check(world, via)

    (world.replaced if deployment.app.overlaps else world.named).add(app)
    world.shell.run(f"point_tag {tag} {new} && sleep 10  # the watch, and the time until a container is ready")
    deployment.release = replace(deployment.release, image=new)
    invariants.check(world, via)

    # A rollback to a revision with the watch would not keep its image.
    deployment.history, deployment.has_failed_since_history = history, True
    deploy(world, deployment, next_release(deployment, watched_tag=None), via)
