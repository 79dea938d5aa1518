"""A task stays with its data, and the volumes of replicas are one per node."""

import pytest

from harness.cluster import await_agreement, await_voters, lose
from harness.engine import wait_until
from harness.services import await_running, await_update, cleaned, running, service, tasks
from harness.stacks import on_host

QUICK = ("--update-monitor", "100ms", "--restart-delay", "100ms")


def mount(source="data"):
    return ("--mount", f"type=volume,source={source},target=/data", *QUICK)


def in_task(node, task, *command):
    return node.docker("exec", task["Status"]["ContainerStatus"]["ContainerID"], *command)


def node_of(nodes, task):
    return next(each for each in nodes if each.id() == task["NodeID"])


def database(nodes, *options):
    """Starts the service db with a file in its volume. Returns its node and the other nodes."""
    service(nodes[0], "db", *mount(), *options)
    task = await_running(nodes[0], "db", 1)[1]
    in_task(nodes[0], task, "touch", "/data/rows")
    home = node_of(nodes, task)
    return home, [each for each in nodes if each is not home]


def errors(node, name):
    return " ".join(each["Status"].get("Err", "") for each in tasks(node, name) if each["Status"]["State"] == "pending")


def force_update(node, name, count):
    before = {each["ID"] for each in running(node, name).values()}
    node.docker("service", "update", "--detach", "--force", name)
    wait_until(lambda: not before & {each["ID"] for each in running(node, name).values()}, 30)
    await_update(node, name)
    return await_running(node, name, count)


def warnings(node):
    return [each for each in node.api.get("/info").json()["Warnings"] or [] if "volume" in each]


def test_a_drain_leaves_the_task_with_its_data_and_says_so(three):
    with cleaned(three):
        home, (other, _) = database(three)
        first = await_running(other, "db", 1)[1]
        service(other, "free", "--placement-pref", "spread=node.labels.none", replicas=3)
        await_running(other, "free", 3)
        other.docker("node", "update", "--availability", "drain", home.name)
        wait_until(lambda: home.id() not in {each["NodeID"] for each in running(other, "free").values()})
        assert running(other, "db")[1]["ID"] == first["ID"]
        report = ("node", "inspect", "--format", "{{.Status.Message}}", home.name)
        wait_until(lambda: "its volume data is on this node" in other.docker(*report))
        assert "its volume data is on this node" in other.docker("node", "ps", "--no-trunc", home.name)

        other.docker("service", "update", "--detach", "--force", "db")
        wait_until(lambda: f"volume data is on node {home.name}, which is drained" in errors(other, "db"))
        assert "io.drover.volumes=empty" in other.docker("service", "ps", "--no-trunc", "db")
        other.docker("node", "update", "--availability", "active", home.name)
        await_update(other, "db")
        assert in_task(other, await_running(other, "db", 1)[1], "ls", "/data") == "rows"


def test_the_label_lets_a_task_leave_and_the_stale_copy_is_reported(three):
    with cleaned(three):
        home, (other, _) = database(three, "--label", "io.drover.volumes=empty")
        other.docker("node", "update", "--availability", "drain", home.name)
        wait_until(lambda: [each["NodeID"] != home.id() for each in running(other, "db").values()] == [True], 20)
        moved = running(other, "db")[1]
        in_task(other, moved, "touch", "/data/newer")
        other.docker("node", "update", "--availability", "active", home.name)
        other.docker("service", "update", "--detach", "--label-rm", "io.drover.volumes", "db")
        for _ in range(2):
            assert in_task(other, force_update(other, "db", 1)[1], "ls", "/data") == "newer"
        wait_until(lambda: any(f"in use on {node_of(three, moved).name}" in each for each in warnings(other)))


def test_slots_and_services_that_share_a_volume_find_their_data(three):
    one = three[0]
    with cleaned(three):
        service(one, "shards", *mount("shard{{.Task.Slot}}"), replicas=3)
        for name in ("writer", "reader"):
            service(one, name, *mount())
        for slot, task in await_running(one, "shards", 3).items():
            in_task(one, task, "touch", f"/data/{slot}")
        in_task(one, await_running(one, "writer", 1)[1], "touch", "/data/shared")
        assert in_task(one, await_running(one, "reader", 1)[1], "ls", "/data") == "shared"
        one.docker("service", "rm", "shards")
        service(one, "again", *mount("shard{{.Task.Slot}}"), replicas=3)
        for slot, task in await_running(one, "again", 3).items():
            assert in_task(one, task, "ls", "/data") == str(slot)
        assert not warnings(one)


def test_replicas_have_a_volume_on_each_node(three):
    one = three[0]
    with cleaned(three):
        service(one, "cache", *mount(), "--update-parallelism", "0", replicas=3)
        before = {slot: task["NodeID"] for slot, task in await_running(one, "cache", 3).items()}
        assert len(set(before.values())) == 3
        assert {slot: task["NodeID"] for slot, task in force_update(one, "cache", 3).items()} == before
        assert b"volume is in use" in one.cli("volume", "rm", "data").stderr
        assert all(node.direct.get("/volumes/data").status == 200 for node in three)
    wait_until(lambda: not one.containers())
    assert not warnings(one)
    wait_until(lambda: one.cli("volume", "rm", "data").returncode == 0)
    assert all(node.direct.get("/volumes/data").status == 404 for node in three)


def test_a_scale_down_keeps_the_replica_with_the_original_volume(three):
    with cleaned(three):
        home, (other, _) = database(three, "--restart-delay", "3s")
        other.docker("service", "scale", "--detach", "db=3")
        other.docker("kill", await_running(other, "db", 3)[1]["Status"]["ContainerStatus"]["ContainerID"])
        wait_until(lambda: 1 not in running(other, "db"))
        other.docker("service", "scale", "--detach", "db=1")
        wait_until(lambda: list(running(other, "db")) == [1], 30)
        assert in_task(other, running(other, "db")[1], "ls", "/data") == "rows"


def test_the_last_replica_returns_to_the_volume_that_it_wrote(three):
    with cleaned(three):
        home, (other, _) = database(three)
        other.docker("service", "scale", "--detach", "db=2")
        other.docker("node", "update", "--availability", "drain", home.name)
        wait_until(lambda: [each["NodeID"] != home.id() for each in running(other, "db").values()] == [True] * 2, 30)
        other.docker("node", "update", "--availability", "active", home.name)
        other.docker("service", "scale", "db=1")
        (last,) = await_running(other, "db", 1).values()
        in_task(other, last, "touch", "/data/newer")
        wait_until(lambda: any(f"data on node {home.name} is not in use" in each for each in warnings(other)))
        other.docker("service", "scale", "db=0")
        wait_until(lambda: not tasks(other, "db"), 30)
        other.docker("service", "scale", "db=1")
        assert in_task(other, await_running(other, "db", 1)[1], "ls", "/data") == "newer"


def test_replicas_that_start_again_find_their_volumes_on_busy_nodes(three):
    one = three[0]
    with cleaned(three):
        service(one, "web", *mount(), replicas=2)
        homes = {each["NodeID"] for each in await_running(one, "web", 2).values()}
        service(one, "load", "--constraint", f"node.id=={min(homes)}", replicas=3)
        await_running(one, "load", 3)
        one.docker("service", "scale", "--detach", "web=0")
        wait_until(lambda: not tasks(one, "web"), 30)
        one.docker("service", "scale", "--detach", "web=2")
        assert {each["NodeID"] for each in await_running(one, "web", 2).values()} == homes


def test_replicas_that_shared_a_volume_share_it_after_a_stop(three):
    one = three[0]
    with cleaned(three):
        service(one, "web", *mount(), "--constraint", f"node.id=={one.id()}", replicas=2)
        await_running(one, "web", 2)
        one.docker("service", "update", "--detach", "--replicas=0", f"--constraint-rm=node.id=={one.id()}", "web")
        wait_until(lambda: not tasks(one, "web"), 30)
        one.docker("service", "scale", "--detach", "web=2")
        assert {each["NodeID"] for each in await_running(one, "web", 2).values()} == {one.id()}


def test_a_task_returns_to_the_directory_of_a_bind_volume(three, tmp_path):
    one = three[0]
    with cleaned(three):
        service(one, "db", *mount(f"bound,volume-opt=type=none,volume-opt=o=bind,volume-opt=device={tmp_path}"))
        home = await_running(one, "db", 1)[1]["NodeID"]
        one.docker("service", "scale", "--detach", "db=0")
        wait_until(lambda: not tasks(one, "db"), 30)
        wait_until(lambda: one.cli("volume", "rm", "bound").returncode == 0)
        service(one, "load", "--constraint", f"node.id=={home}", replicas=3)
        await_running(one, "load", 3)
        one.docker("service", "scale", "--detach", "db=1")
        assert await_running(one, "db", 1)[1]["NodeID"] == home


def test_a_task_finds_the_only_node_with_the_directory_of_its_volume(three):
    one, home = three[0], three[2]
    on_host(home, "mkdir", "-p", "/run/only")
    with cleaned(three):
        service(one, "load", "--constraint", f"node.id=={home.id()}", replicas=2)
        await_running(one, "load", 2)
        service(one, "db", *mount("only,volume-opt=type=none,volume-opt=o=bind,volume-opt=device=/run/only"))
        first = wait_until(lambda: running(one, "db"), 60)[1]
        one.docker("node", "update", "--availability", "drain", home.name)
        wait_until(lambda: first["ID"] not in [each["ID"] for each in tasks(one, "db")], 120, 0.5)
        one.docker("node", "update", "--availability", "active", home.name)
        assert wait_until(lambda: running(one, "db"), 90)[1]["NodeID"] == home.id()


@pytest.mark.parametrize("replicas", [1, 2])
def test_tasks_run_only_where_their_external_volume_has_its_device(three, tmp_path, replicas):
    one, home, name = three[0], three[2], f"outer{replicas}"
    with cleaned(three):
        one.docker("volume", "create", f"--label=io.drover.node={home.name}", "--opt=type=none", "--opt=o=bind",
                   f"--opt=device={tmp_path}", name)
        one.docker("node", "update", "--availability", "pause", home.name)
        service(one, "db", *mount(name), replicas=replicas)
        wait_until(lambda: "no suitable node" in errors(one, "db"), 30)
        one.docker("node", "update", "--availability", "active", home.name)
        assert {each["NodeID"] for each in await_running(one, "db", replicas).values()} == {home.id()}
        assert one.direct.get(f"/volumes/{name}").status == 404


def test_a_volume_that_mounts_a_device_holds_no_task(three):
    """A tmpfs stands in for an NFS export, which the test machines cannot serve."""
    one = three[0]
    with cleaned(three):
        service(one, "web", *mount("data,volume-opt=type=tmpfs,volume-opt=device=tmpfs"))
        first = await_running(one, "web", 1)[1]["NodeID"]
        one.docker("node", "update", "--availability", "drain", first)
        wait_until(lambda: [each["NodeID"] != first for each in running(one, "web").values()] == [True], 20)


@pytest.mark.parametrize("restart", [False, True], ids=["running", "restarted"])
def test_a_task_waits_for_its_lost_host(three, restart):
    """Nodes that have restarted have no records of the lost host's volumes."""
    await_voters(three)
    with cleaned(three):
        home, others = database(three)
        first = running(others[0], "db")[1]
        home.host.cut()
        try:
            lose(home, others)
            for node in others if restart else ():
                node.stop()
            for node in others if restart else ():
                node.start()
            wait_until(lambda: f"volume data is on node {home.name}" in errors(others[0], "db"), 90)
        finally:
            home.host.mend()
            home.start()
        await_agreement(three, 30)
        wait_until(lambda: len(running(home, "db")) == 1 and not errors(home, "db"), 30)
        task = running(home, "db")[1]
        assert in_task(home, task, "ls", "/data") == "rows"
        if task["ID"] == first["ID"]:
            assert restart, "a leader that never knew the old task keeps it"
            return
        old, new = (home.direct.get(f"/containers/{each['Status']['ContainerStatus']['ContainerID']}/json").json()
                    for each in (first, task))  # fmt: skip
        assert not old["State"]["Running"] and old["State"]["FinishedAt"] < new["State"]["StartedAt"]
