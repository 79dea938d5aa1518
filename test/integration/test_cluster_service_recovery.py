"""Services whose tasks end, are rejected or cannot be placed, and what swarm mode offers beside overlay networks."""

import itertools
import json
import re
import subprocess
from datetime import datetime

import pytest

from harness.engine import wait_until
from harness.services import ask, await_running, await_update, cleaned, running, service, tasks
from harness.spanning import tidy

WEB = ("sh", "-c", "hostname >/tmp/index.html; exec httpd -f -p 8000 -h /tmp")

# Many short connections, so that the client reuses its ports. Prints the outcomes when its input ends.
LOAD = """
import collections, json, select, socket, sys, threading
outcomes = collections.Counter()
def load():
    while not select.select([sys.stdin], [], [], 0)[0]:
        try:
            with socket.create_connection(("127.0.0.1", 8090), timeout=5) as connection:
                connection.sendall(b"GET / HTTP/1.0\\r\\n\\r\\n")
                outcomes["ok" if connection.makefile("rb").read() else "empty"] += 1
        except OSError as error:
            outcomes[str(error)] += 1
threads = [threading.Thread(target=load) for _ in range(6)]
[each.start() for each in threads], [each.join() for each in threads]
print(json.dumps(outcomes))
"""


@pytest.fixture(autouse=True)
def _no_services_are_left(cluster):
    with cleaned(cluster):
        yield
    tidy(cluster)


def container_of(task):
    return task["Status"]["ContainerStatus"]["ContainerID"]


def states(node, name):
    return [each["Status"]["State"] for each in tasks(node, name)]


@pytest.mark.parametrize("change", [("--env-add", "A=1"), ("--force",)], ids=["update", "force"])
def test_an_update_replaces_a_task_that_has_ended_for_good(one, change):
    service(one, "once", "--restart-condition", "none", command=("false",))
    wait_until(lambda: states(one, "once") == ["failed"])
    one.docker("service", "update", "--detach", *change, "once")
    wait_until(lambda: states(one, "once") == ["failed", "failed"], what=lambda: states(one, "once"))


def test_a_rejected_task_is_retried_after_the_delay_on_another_node(one):
    service(one, "lost", "--restart-delay", "1s", "--no-resolve-image", image="localhost:1/missing")
    wait_until(lambda: states(one, "lost").count("rejected") >= 3, 30)
    first = sorted(tasks(one, "lost"), key=lambda each: each["CreatedAt"])[:3]
    assert len({each["NodeID"] for each in first}) == 3
    times = [datetime.fromisoformat(each["Status"]["Timestamp"]) for each in first]
    assert all((later - earlier).total_seconds() >= 1 for earlier, later in itertools.pairwise(times))


def test_a_service_uses_the_network_of_its_host(cluster, one):
    service(one, "agent", "--mode", "global", "--network", "host", command=WEB)
    await_running(one, "agent", 3)
    for node in cluster:
        wait_until(lambda: ask(node.host, "http://127.0.0.1:8000/") != [""], what=f"the port of {node.name}")


def test_start_first_finishes_with_one_task_per_node(one):
    options = ("--replicas-max-per-node", "1", "--update-order", "start-first", "--update-monitor", "100ms")
    service(one, "web", *options, replicas=3)
    before = {each["ID"] for each in await_running(one, "web", 3).values()}
    one.docker("service", "update", "--detach", "--force", "web")
    await_update(one, "web")
    after = await_running(one, "web", 3).values()
    assert len({each["NodeID"] for each in after}) == 3 and not before & {each["ID"] for each in after}


def test_a_config_template_reads_the_expanded_variable(one):
    one.docker("config", "create", "--template-driver", "golang", "slot", "-", input=b'{{ env "SLOT" }}')
    service(one, "web", "--env", "SLOT={{.Task.Slot}}", "--config", "slot")
    assert one.docker("exec", container_of(await_running(one, "web", 1)[1]), "cat", "/slot") == "1"


def test_changed_volume_options_draw_a_warning(one):
    def mount(size):
        return f"type=volume,source=disk,target=/d,volume-opt=type=tmpfs,volume-opt=device=tmpfs,volume-opt=o={size}"

    def update(size):
        return one.cli("service", "update", "--detach", "--mount-add", mount(size), "web").stderr

    service(one, "web", "--mount", mount("size=1m"))
    await_running(one, "web", 1)
    wait_until(lambda: "disk" in one.docker("volume", "ls", "--quiet"))
    assert b"disk" not in update("size=1m")
    assert b"disk" in update("size=8m")


def test_the_tasks_of_a_removed_service_are_not_found(one):
    identifier = service(one, "web", "--stop-signal", "CONT", "--stop-grace-period", "1s")
    await_running(one, "web", 1)
    one.docker("service", "rm", "web")
    response = one.api.get("/tasks?filters=" + json.dumps({"service": [identifier]}, separators=(",", ":")))
    assert (response.status, response.json()["message"]) == (404, f"service {identifier} not found")


def test_top_level_networks_stay_where_the_client_put_them(one):
    network = one.docker("network", "create", "--driver", "overlay", "app")
    container = {"Image": "busybox", "Args": ["sleep", "1d"], "Init": True}
    spec = {"Name": "web", "TaskTemplate": {"ContainerSpec": container}, "Networks": [{"Target": "app"}]}
    assert one.api.post("/v1.41/services/create", spec).status == 201
    assert one.api.get("/v1.41/services/web").json()["Spec"]["Networks"] == [{"Target": network}]
    task = await_running(one, "web", 1)[1]
    assert [each["Network"]["ID"] for each in task["NetworksAttachments"]] == [network]


def test_connect_adds_an_alias_before_the_container_starts(one, two):
    one.docker("network", "create", "--driver", "overlay", "--attachable", "app")
    one.docker("create", "--init", "--name", "box", "--network", "app", "--label", f"io.drover.node={two.name}",
               "busybox", "sleep", "1d")  # fmt: skip
    one.docker("network", "connect", "--alias", "other", "app", "box")
    one.docker("start", "box")
    assert "other" in one.api.get("/containers/box/json").json()["NetworkSettings"]["Networks"]["app"]["Aliases"]
    one.docker("run", "--rm", "--network", "app", "--label", f"io.drover.node={one.name}",
               "busybox", "sh", "-c", "until ping -c1 -W1 other; do sleep 0.1; done")  # fmt: skip


@pytest.mark.alone
def test_no_connection_is_reset_while_clients_reuse_their_ports(one, two, note):
    service(one, "web", "--publish", "8090:8000", "--update-order", "start-first", "--update-parallelism", "2",
            "--update-monitor", "100ms", "--health-cmd", "wget -qO- 127.0.0.1:8000", "--health-interval", "200ms",
            replicas=6, command=WEB)  # fmt: skip
    await_running(one, "web", 6)
    wait_until(lambda: ask(two.host, "http://127.0.0.1:8090/") != [""], what="the port")

    command = [*two.host.inside("net"), "/usr/bin/python3", "-c", LOAD]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as load:
        try:
            for _ in range(3):
                before = {each["ID"] for each in running(one, "web").values()}
                one.docker("service", "update", "--detach", "--force", "web")
                wait_until(lambda: not before & {each["ID"] for each in running(one, "web").values()}, 90, every=0.2)
                await_update(one, "web")
        finally:
            outcomes = json.loads(load.communicate()[0])
    note(f"three start-first updates of 6 tasks: {outcomes}")
    assert list(outcomes) == ["ok"]


def test_services_share_one_head_request_for_a_watched_image(lab, one):
    registry = lab.hosts[0]
    image = f"{registry.address}:5000/watched:1"
    one.docker("tag", "busybox", image)
    one.docker("push", "--quiet", image)
    for name in ("first", "second", "third"):
        service(one, name, "--container-label", "io.drover.image.watch=1s", image=image, replicas=0)
    log = registry.directory / "registry.log"
    start = log.stat().st_size

    def requests():
        return re.findall(r'\[(\S+) \S+\] "(\w+) /v2/watched/manifests/', log.read_bytes()[start:].decode())

    wait_until(lambda: len(requests()) >= 4)
    seconds, methods = zip(*requests())
    assert set(methods) == {"HEAD"} and len(set(seconds)) == len(seconds)


def test_a_task_that_cannot_start_does_not_keep_its_host_port(cluster):
    one = cluster[0]
    options = ["--publish", "mode=host,published=5130,target=80", "--constraint", f"node.hostname=={one.name}"]
    service(one, "broken", *options, "--restart-delay", "1ms", "--user", "no-such-user")
    wait_until(lambda: sum(each["Status"]["State"] == "failed" for each in tasks(one, "broken")) >= 2, 30,
               what=lambda: one.docker("service", "ps", "--no-trunc", "broken"))
    one.docker("service", "update", "--detach", "--user", "root", "broken")
    await_running(one, "broken", 1)
