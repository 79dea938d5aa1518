"""The removal of images, which must spare those that a stored revision needs."""

from building import configured
from choices import built_from, host_of_whole_cluster, one_of
from deploying import apply, deploy, deployment_of, next_source
from planning import action
from world import HOSTS


@action(weight=2, app=built_from("directory", "git"), how=one_of("cleanup", "prune"), via=host_of_whole_cluster)
def clean_up_and_roll_back(world, app, how, via):
    """No registry has the image of the earlier revision, and no container uses it."""
    deployment = deployment_of(world, app)
    for _ in range(2):
        deploy(world, deployment, next_source(deployment), via)
    revision, release = deployment.history[-2]
    # The containers of ended tasks would protect the image on their engines.
    for host in HOSTS:
        world.shell.run(f"on_engine {host} docker container prune --force --filter label=test.application={app}")
    if how == "prune":
        world.shell.run(f"on {via} docker image prune -af")
    else:
        # By default, the cleanup keeps every image that was used in the last hour.
        with configured(world, HOSTS, "--cleanup-unused-for=1s"):
            world.shell.run(f"on {via} docker drover cleanup --all")
    apply(world, deployment, release, f"on {via} docker drover stack rollback {app} --to {revision}", may_fail=False)
