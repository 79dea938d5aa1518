"""Plain containers that start well and do not work. The status must show that."""

from choices import host_of_whole_cluster
from planning import action


def start_or_remove(world, started, name, options, via):
    if name in started:
        world.shell.run(f"on {via} docker rm --force {name}")
        started.remove(name)
    else:
        world.shell.run(f'on {via} docker run -d --init --restart always --name {name} {options} "$REGISTRY/app:1"')
        started.add(name)


@action(via=host_of_whole_cluster)
def toggle_route_to_wrong_port(world, via):
    labels = "--label io.drover.lb.typo.host=typo.test --label io.drover.lb.typo.port=81"
    start_or_remove(world, world.dead_routes, "typo", labels, via)


@action(via=host_of_whole_cluster)
def toggle_unhealthy_container(world, via):
    start_or_remove(world, world.unhealthy, "sick", "--health-cmd false --health-interval 3s --health-retries 1", via)
