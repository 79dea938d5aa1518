"""Snapshots of a bind mount and of a dump, whose faults must cost no good snapshot."""

from building import await_state
from choices import host_of_whole_cluster, one_of
from planning import action
from reports import listed
from verdicts import Violation

# Each is a command that breaks the directory `bound`, whose files are then in `moved`.
FAULTS = {"link": "mv bound moved && mkdir elsewhere && ln -s elsewhere bound", "missing": "mv bound moved"}
BY_HAND = "--label io.drover.snapshot.schedule=off"


def start_protected(world, via, options, is_its_data):
    """Runs the container `keeper`, and returns the name of its directory or its dump."""
    world.shell.run(f'on {via} docker run -d --init --name keeper {BY_HAND} {options} "$REGISTRY/app:1" sleep 1d')

    def names():
        return [each["Name"] for each in listed(world, via, "drover volume ls") if is_its_data(each["Name"])]

    return await_state(world, "policy", names, bool, "the data of keeper must be listed")[0]


def check_snapshot_fails(world, via, name, fault):
    if world.shell.attempt(f"on {via} docker drover volume snapshot {name}").status == 0:
        raise Violation("backup", f"the snapshot of {name} exited with 0, although {fault}")


def remove_protected(world, via, name):
    world.shell.run(f"on {via} docker rm --force keeper")
    world.shell.run(f"on {via} docker drover volume rm --force {name}")


@action(fault=one_of(*FAULTS), via=host_of_whole_cluster)
def lose_directory(world, fault, via):
    world.shell.run("mkdir bound && seq 1000 >bound/rows")
    name = start_protected(world, via, '--label io.drover.snapshot.paths=/data --volume "$WORK/bound:/data"',
                           lambda each: each.endswith("/bound"))
    world.shell.run(f"on {via} docker drover volume snapshot {name}")
    world.shell.run(FAULTS[fault])
    check_snapshot_fails(world, via, name, f"the directory is now {fault}")
    world.shell.run(f"rm -rf bound elsewhere moved && on {via} docker drover volume restore --force {name}")
    if world.shell.query("seq 1000 | cmp - bound/rows").status != 0:
        raise Violation("backup", f"the restore of {name} did not bring its rows back")
    remove_protected(world, via, name)
    world.shell.run("rm -r bound")


@action(via=host_of_whole_cluster)
def truncate_dump(world, via):
    dump = "seq 100000; [ ! -e /tmp/broken ] || exit 1; echo end"
    name = start_protected(world, via, f"--label 'io.drover.snapshot.dump={dump}'",
                           lambda each: each == "containers/keeper.dump")
    world.shell.run(f"on {via} docker drover volume snapshot {name}")
    world.shell.run(f"on {via} docker exec keeper touch /tmp/broken")
    check_snapshot_fails(world, via, name, "its command failed")
    if world.shell.run(f"on {via} docker drover volume export {name} | tail -n 2").out.split() != ["100000", "end"]:
        raise Violation("backup", f"the newest dump of {name} is not whole")
    remove_protected(world, via, name)
