"""What users of swarm mode and Rancher have reported, as far as no other file tests it; the list is in
test/service_reports.md."""

import base64
import collections
import json
import os
import signal
import subprocess
from pathlib import Path

import pytest

from harness.engine import REPOSITORY, at_once, wait_until
from harness.services import ask, await_running, await_update, cleaned, running, service, tasks
from harness.spanning import address, networked, tidy

SERVE = ("sh", "-c", "echo v$VERSION >/tmp/index.html; exec httpd -f -h /tmp")
START_FIRST = ("--update-order", "start-first", "--update-monitor", "1s")
# user:secret
HTPASSWD = "user:$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW"


@pytest.fixture(autouse=True)
def _tidy(cluster):
    with cleaned(cluster):
        yield
    tidy(cluster)


def ids(node, name="web"):
    return {each["ID"] for each in running(node, name).values()}


def container_of(task):
    return task["Status"]["ContainerStatus"]["ContainerID"]


def test_start_first_with_a_port_of_the_only_host_and_one_more_port(one, two):
    service(one, "web", *START_FIRST, "--constraint", f"node.id=={two.id()}", "--publish", "mode=host,published=8080,target=80",
            command=SERVE)  # fmt: skip
    await_running(one, "web", 1)
    done = two.cli("service", "update", "--detach", "--env-add", "VERSION=2", "--publish-add", "8081:80", "web")
    assert done.returncode == 0 and b"stop-first" in done.stderr
    await_update(one, "web")
    for url in (f"http://{two.host.address}:8080", "http://127.0.0.1:8081"):
        wait_until(lambda: ask(one.host, url) == ["v2"], what=url)


@pytest.mark.parametrize("change", [
    ("--args", "false"),
    ("--reserve-memory", "900TB", "--force"),
    ("--health-cmd", "false", "--health-interval", "1h"),
    ("--image", "127.0.0.1:5000/missing", "--no-resolve-image"),
], ids=["ends", "fits nowhere", "never healthy", "no image"])  # fmt: skip
def test_an_update_that_fails_in_any_way_goes_back_to_the_same_tasks(one, two, change):
    service(one, "web", "--update-order", "start-first", "--update-failure-action", "rollback", "--restart-delay", "0s",
            "--rollback-delay", "1s", "--label", "io.drover.update.deadline=2s", replicas=2)  # fmt: skip
    await_running(one, "web", 2)
    before = ids(one)
    two.docker("service", "update", "--detach", *change, "web")
    await_update(one, "web", "rollback_completed")
    wait_until(lambda: {each["ID"] for each in tasks(one, "web") if each["DesiredState"] != "shutdown"} == before,
               what=lambda: tasks(one, "web"))  # fmt: skip
    assert ids(one) == before


def test_an_update_still_rolls_back_after_the_service_was_scaled(one):
    service(one, "web", "--update-failure-action", "rollback", "--restart-delay", "0s", "--rollback-monitor", "1ms")
    await_running(one, "web", 1)
    one.docker("service", "update", "--detach", "--health-cmd", "false", "--health-interval", "1h", "web")
    starting = wait_until(lambda: one.docker("ps", "--quiet", "--filter=health=starting").split(), 60)
    one.docker("service", "scale", "--detach", "web=2")
    one.docker("kill", *starting)
    await_update(one, "web", "rollback_completed")
    await_running(one, "web", 2)


def test_an_update_that_hangs_says_why_and_can_be_cancelled(one, two):
    service(one, "web", *START_FIRST, "--restart-delay", "0s", "--rollback-monitor", "1s", "--label", "io.drover.update.deadline=1s", replicas=2)
    before = await_running(one, "web", 2)
    two.docker("service", "update", "--detach", "--reserve-memory", "900TB", "--force", "web")
    await_update(one, "web", "paused")
    at_once(lambda: "insufficient resources on 3 nodes" in one.docker("service", "ps", "--no-trunc", "web"), "the reason")
    two.docker("service", "rollback", "--detach", "web")
    await_update(one, "web", "rollback_completed")
    assert ids(one) == {each["ID"] for each in before.values()}


def test_a_rollback_takes_back_a_scale_only_if_that_was_all(one, two):
    service(one, "web", "--constraint", "node.labels.nowhere==true")
    for change, after in (((), "0/1"), (("--env-add", "VERSION=2"), "0/3")):
        one.docker("service", "update", "--detach", "--replicas", "3", *change, "web")
        two.docker("service", "rollback", "--detach", "web")
        assert two.docker("service", "ls", "--format", "{{.Replicas}}") == after


def test_tasks_move_to_nodes_that_come_back(cluster, one):
    for each in cluster[1:]:
        one.docker("node", "update", "--availability", "pause", each.name)
    try:
        for each in cluster:
            wait_until(lambda: [state for _, state in each.nodes().values()].count("Pause") == 2, what="known")
        service(one, "web", "--label", "io.drover.rebalance.after=1s", replicas=3)
        assert {each["NodeID"] for each in await_running(one, "web", 3).values()} == {one.id()}
    finally:
        for each in cluster[1:]:
            one.docker("node", "update", "--availability", "active", each.name)

    def spread():
        counts = collections.Counter(each["NodeID"] for each in tasks(one, "web") if each["Status"]["State"] == "running")
        assert counts.total() >= 3
        return list(counts.values()) == [1, 1, 1]

    wait_until(spread, 30, what=lambda: tasks(one, "web"))


def test_names_mean_neither_old_tasks_nor_those_that_are_starting(one, two):
    one.docker("network", "create", "app")
    networked(one, two, "asks")
    service(one, "web", *START_FIRST, "--network", "app", "--endpoint-mode", "dnsrr")
    await_running(one, "web", 1)
    one.docker("service", "update", "--detach", "--force", "web")
    await_update(one, "web")
    serving = address(one, container_of(running(one, "web")[1]))
    one.docker("service", "update", "--detach", "--health-cmd", "false", "--health-interval", "1h", "web")
    wait_until(lambda: "health: starting" in two.docker("ps"), what="the next one starts")
    answer = two.docker("exec", "asks", "nslookup", "-type=a", "web.")
    assert [line.split()[1] for line in answer.splitlines() if line.startswith("Address: ")] == [serving]


def test_credentials_outlast_updates_and_an_image_that_is_there_is_not_pulled(one, two, tmp_path):
    (tmp_path / "users").write_text(HTPASSWD)
    (tmp_path / "registry.yml").write_text(json.dumps({
        "version": "0.1", "storage": {"inmemory": {}}, "http": {"addr": ":5443"},
        "auth": {"htpasswd": {"realm": "test", "path": str(tmp_path / "users")}}}))  # fmt: skip
    image = f"{one.host.address}:5443/private"
    auth = {"X-Registry-Auth": base64.urlsafe_b64encode(b'{"username":"user","password":"secret"}').decode()}
    with subprocess.Popen([*one.host.inside("net"), "docker-registry", "serve", tmp_path / "registry.yml"]) as registry:
        try:
            wait_until(lambda: "UNAUTHORIZED" in ask(one.host, "http://127.0.0.1:5443/v2/")[0], what="the registry")
            one.direct.docker("tag", "busybox", image)
            assert b"digest: " in one.direct.call("POST", f"/images/{image}/push", headers=auth).body
            one.direct.docker("rmi", image)
            task = {"ContainerSpec": {"Image": "busybox", "Args": ["sleep", "1d"], "Init": True},
                    "Placement": {"Constraints": [f"node.id=={two.id()}"]}}  # fmt: skip
            assert one.api.call("POST", "/services/create", {"Name": "web", "TaskTemplate": task}, headers=auth).status == 201
            await_running(one, "web", 1)
            two.docker("service", "update", "--detach", "--update-monitor", "1s", "--no-resolve-image", "--image", image, "web")
            await_update(two, "web")
            assert two.has_image(image)
            registry.send_signal(signal.SIGSTOP)  # a pull would hang
            before = ids(two)
            two.docker("service", "update", "--detach", "--force", "web")
            wait_until(lambda: ids(two) - before, what="another task")
        finally:
            registry.kill()


def test_a_second_container_of_a_task_is_removed(one, two):
    """As one that a driver has made just before it was cut off."""
    service(one, "web", "--constraint", f"node.id=={one.id()}")
    task = await_running(one, "web", 1)[1]
    labels = one.direct.get(f"/containers/{container_of(task)}/json").json()["Config"]["Labels"]
    labels["com.docker.swarm.node.id"] = two.id()
    two.signal(signal.SIGSTOP)
    try:
        body = {"Image": "busybox", "Cmd": ["sleep", "1d"], "HostConfig": {"Init": True}, "Labels": labels}
        assert two.direct.post("/containers/create?name=second", body).status == 201
        assert two.direct.post("/containers/second/start").status == 204
    finally:
        two.signal(signal.SIGCONT)
    wait_until(lambda: not two.has("second"), 20, what="it is removed")
    assert container_of(await_running(one, "web", 1)[1]) == container_of(task)


def test_a_later_client_lists_replicas(one):
    cache = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "drover-test/trixie"
    subprocess.run([REPOSITORY / "contrib/fetch-debian", "trixie", "docker-cli", cache], check=True)
    service(one, "web")
    await_running(one, "web", 1)
    assert b" 1/1 " in subprocess.check_output([cache / "usr/bin/docker", "service", "ls"], env=one.api.env())
