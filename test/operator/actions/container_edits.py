"""Edits of a plain container, which must keep its data and its network policy."""

from building import await_state
from choices import host_of_whole_cluster
from planning import action
from verdicts import Violation

IMAGE = '"$REGISTRY/app:1"'
SERVE = "sh -c '[ -z \"$CRASH\" ] && echo $VERSION >/kept/version && exec httpd -f -h /kept'"


def fetch(world, via, client, name):
    return world.shell.query(f"on {via} docker exec {client} timeout 2 wget -qO- http://edited/{name}").out.strip()


def check_serves(world, via, version):
    await_state(world, "version", lambda: fetch(world, via, "friend", "version"), lambda text: text == version,
                f"the edited container must serve version {version}")
    if fetch(world, via, "friend", "row") != "kept":
        raise Violation("data", "the edited container has lost its anonymous volume")
    if fetch(world, via, "stranger", "row"):
        raise Violation("network-policy", "a container that the policy excludes has reached the edited one")


@action(via=host_of_whole_cluster)
def edit_container(world, via):
    run = f"on {via} docker run -d --init --network editing"
    world.shell.run(f"on {via} docker network create editing")
    for name in ("friend", "stranger"):
        world.shell.run(f"{run} --name {name} {IMAGE} sleep 1d")
    policy = "--label 'io.drover.policy.from=container=friend 80'"
    world.shell.run(f"{run} --name edited --env VERSION=1 --volume /kept {policy} {IMAGE} {SERVE}")
    world.shell.run(f"on {via} docker exec edited sh -c 'echo kept >/kept/row'")
    world.shell.run(f"on {via} docker drover container recreate edited --env-add VERSION=2")
    check_serves(world, via, "2")
    if world.shell.attempt(f"on {via} docker drover container recreate edited --env-add CRASH=1").status == 0:
        raise Violation("deploy", "an edit whose container exits has succeeded")
    check_serves(world, via, "2")
    world.shell.run(f"on {via} docker rm --force edited friend stranger && on {via} docker network rm editing")
