"""Deploys that must succeed."""

from dataclasses import replace

from applications import APPLICATIONS, TARGET, Data, Release
from choices import active_host, host_of_whole_cluster, installed, live_host, not_installed
from deploying import apply, deploy, deployment_of, is_on_drained_host, next_release, remove
from harness import toolchain
from planning import action
from verdicts import Skipped
from world import HOSTS, Deployment


@action(weight=12, app=not_installed, via=active_host,
        effect=lambda model, app, via: model.tools.update({app: APPLICATIONS[app].tool}))
def install(world, app, via):
    if (APPLICATIONS[app].builds_from or APPLICATIONS[app].overlaps) and not toolchain.IS_CURRENT:
        raise Skipped(f"{app} needs the current Compose and Buildx")
    deployment = world.deployments[app] = Deployment(APPLICATIONS[app], APPLICATIONS[app].tool, Release())
    if deployment.app.data is Data.ABSOLUTE:
        for host in HOSTS:
            world.shell.run(f'mkdir -p "$WORK/../{host}/etc/srv/{app}"')
    if deployment.app.is_protected:
        world.shell.run(f'on {via} docker drover backup target add {TARGET} "$TARGET_DIRECTORY" >recovery.key')
    deploy(world, deployment, deployment.release, via)


@action(weight=5, app=installed(), via=live_host)
def change_variable(world, app, via):
    deployment = deployment_of(world, app)
    deploy(world, deployment, next_release(deployment), via)


@action(weight=2, app=installed(where=lambda app: not app.is_built), via=live_host)
def change_tag(world, app, via):
    deployment = deployment_of(world, app)
    deploy(world, deployment, replace(deployment.release, image="2" if deployment.release.image == "1" else "1"), via)


@action(weight=2, app=installed(where=lambda app: app.is_built), via=live_host)
def rebuild_image(world, app, via):
    """Only the image changes, and it keeps its tag."""
    deployment = deployment_of(world, app)
    deploy(world, deployment, replace(deployment.release, image=str(int(deployment.build) + 1)), via)


@action(weight=2, app=installed(), via=live_host)
def deploy_again(world, app, via):
    """The same command with the same files disturbs nothing."""
    deployment = deployment_of(world, app)
    is_unchanged = deployment.matches_files
    deploy(world, deployment, deployment.release, via)
    if is_unchanged:
        world.named.discard(app)


@action(weight=2, app=installed("stack"), via=live_host)
def migrate(world, app, via):
    """From now on, the stack has a step that exits with 0, and that changes with the variable."""
    deployment = deployment_of(world, app)
    deploy(world, deployment, next_release(deployment, has_step=True), via)


@action(weight=3, app=installed("stack"), via=live_host)
def roll_back(world, app, via):
    deployment = deployment_of(world, app)
    if is_on_drained_host(world, deployment):
        raise Skipped(f"{app} has no node to run an earlier revision")
    if len(deployment.history) < 2 or deployment.build not in (None, deployment.history[-2][1].image):
        # There is nothing to return to yet: a rollback cannot restore an image that was rebuilt under its tag.
        deploy(world, deployment, next_release(deployment), via)
    (revision, release), (latest, _) = deployment.history[-2:]
    is_default = revision + 1 == latest and not deployment.has_failed_since_history
    command = f"on {via} docker drover stack rollback {app}" + ("" if is_default else f" --to {revision}")
    apply(world, deployment, release, command, may_fail=not is_default)  # Only ten revisions are kept.
    deployment.matches_files = False


@action(weight=2, app=installed("stack"), via=host_of_whole_cluster)
def stop_and_start(world, app, via):
    deployment_of(world, app)
    world.named.add(app)
    world.shell.run(f"on {via} docker drover stack stop {app} && on {via} docker drover stack start {app}")


@action(app=installed(where=lambda app: app.data is not Data.ABSOLUTE), via=host_of_whole_cluster)
def reinstall(world, app, via):
    """Removes an application without its volumes, and deploys it again."""
    deployment = deployment_of(world, app)
    remove(world, deployment, via)
    deploy(world, deployment, next_release(deployment), via)


@action(app=installed("compose", lambda app: app.data is Data.VOLUME), via=host_of_whole_cluster,
        effect=lambda model, app, via: model.tools.update({app: "stack"}))
def convert_to_stack(world, app, via):
    deployment = deployment_of(world, app)
    remove(world, deployment, via)
    deployment.tool = "stack"
    deploy(world, deployment, next_release(deployment), via)
