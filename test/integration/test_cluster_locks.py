"""Objects with the labels io.drover.lock and io.drover.system."""

import json
import time

import pytest

from harness.cluster import run_on
from harness.engine import wait_until
from harness.plugin import drover, with_plugin
from harness.services import await_running, service
from harness.spanning import tidy

LOCK, SYSTEM = "io.drover.lock", "io.drover.system"
LIFT = {"Drover-System": "true"}


@pytest.fixture(autouse=True)
def _tidy(cluster):
    yield
    api = cluster[0].api
    for each in api.get("/services", headers=LIFT).json():
        api.call("DELETE", f"/services/{each['ID']}", headers=LIFT)
    for node in cluster:
        for each in node.direct.get("/containers/json?all=1").json():
            node.direct.call("DELETE", f"/containers/{each['Id']}?force=1")
    wait_until(lambda: not api.get("/containers/json?all=1", headers=LIFT).json(), 30)
    tidy(cluster)


def names(node, *args):
    return set(node.docker("ps", "-a", "--format", "{{.Names}}", *args).split())


def is_refused(node, *args):
    done = node.cli(*args)
    return done.returncode == 1 and b"docker drover system" in done.stderr


def test_removing_all_containers_leaves_the_protected(one, two, third):
    run_on(one, two, "plain", Labels={LOCK: "false"})
    run_on(one, two, "locked", Labels={LOCK: "true"})
    run_on(one, third, "agent", Labels={SYSTEM: "true"})
    run_on(one, one, "rancher", Labels={"io.rancher.container.system": "true"})
    assert is_refused(one, "rm", "-f", *one.docker("ps", "-aq").split())
    assert two.has("locked") and third.has("agent") and one.has("rancher") and not two.has("plain")
    assert names(one) == names(one, "-n", "1") == {"locked"}
    assert names(one, "-f", "name=agent") == names(one, "-f", f"label={SYSTEM}") == {"agent"}
    wait_until(lambda: one.api.get("/info").json()["Containers"] == 3)
    drover(one, "system", "rm", "-f", "locked", "agent", "rancher")


def test_a_system_container_cannot_be_changed(cluster, one, two):
    agent = run_on(one, two, "agent", Labels={SYSTEM: "true"})
    run_on(one, two, "locked", Labels={LOCK: "true"})
    for node in cluster:
        wait_until(lambda: names(node, "-f", "name=agent"))
        for name in ("agent", "/agent", agent[:12], f"{two.name}/agent"):
            assert is_refused(node, "rm", "-f", name), name
    for command in (("stop",), ("kill",), ("pause",), ("update", "--cpu-shares", "5")):
        assert is_refused(one, *command, "agent"), command
    assert is_refused(one, "rename", "agent", "other")
    assert one.docker("exec", "agent", "echo", "hi") == "hi"
    one.docker("restart", "agent")
    one.docker("stop", "locked")
    one.docker("rename", "locked", "renamed")
    assert is_refused(one, "rm", "renamed")


def test_a_label_that_is_no_boolean_is_rejected(one):
    for command in (("create", "-l", f"{LOCK}=ture", "busybox"), ("volume", "create", "--label", f"{LOCK}=ture"),
                    ("service", "create", "-d", "-l", f"{SYSTEM}=ture", "busybox")):
        done = one.cli(*command)
        assert done.returncode != 0 and b"io.drover." in done.stderr, command


@pytest.mark.parametrize("filters", ["", "label=a", "label=a=1 label=b", "label!=a", "label!=a=1 label!=b",
                                     "until=1h", "until=2999-01-01", "until=soon", "size=1"])
def test_prune_removes_what_the_engine_does_except_the_locked(one, two, filters):
    def pruned(client):
        for name, labels in {"none": {}, "has-a": {"a": "1"}, "has-both": {"a": "1", "b": "2"}}.items():
            if not two.has(name):
                run_on(one, two, name, start=False, Labels=labels)
        done = client.cli("container", "prune", "-f", *(f"--filter={each}" for each in filters.split()))
        left = {each["Names"][0][1:] for each in two.direct.get("/containers/json?all=1").json()}
        wait_until(lambda: names(one) == left)
        return done.returncode, left

    status, left = pruned(two.direct)
    run_on(one, two, "locked", start=False, Labels={LOCK: "true", "a": "1", "b": "2"})
    assert pruned(one.api) == (status, left | {"locked"})


def test_volumes(cluster, one, two):
    for name, label in (("kept", f"{LOCK}=true"), ("loose", "a=1"), ("used", "a=1")):
        one.docker("volume", "create", "--label", label, name)
    one.docker("run", "--rm", "-v", "kept:/k", "-v", "loose:/l", "busybox", "true")
    one.docker("create", "-v", "used:/u", "busybox")
    assert is_refused(one, "volume", "rm", "kept") and is_refused(two, "volume", "rm", "-f", "kept")
    assert one.api.post("/v1.41/volumes/prune").json()["VolumesDeleted"] == ["loose"]
    one.docker("system", "prune", "-f", "--volumes")
    assert "kept" in one.docker("volume", "ls", "-q").split()
    drover(one, "system", "volume", "rm", "kept")


def test_a_locked_anonymous_volume_outlives_its_container(one):
    one.docker("create", "--name", "owner", "--mount", f"type=volume,dst=/d,volume-label={LOCK}=true", "busybox")
    volume = one.docker("inspect", "-f", "{{(index .Mounts 0).Name}}", "owner")
    wait_until(lambda: volume in one.docker("volume", "ls", "-q"))
    assert is_refused(one, "rm", "-v", "owner")
    one.docker("rm", "owner")
    one.docker("volume", "inspect", volume)


def test_services_and_their_tasks(one):
    service(one, "locked", "-l", f"{LOCK}=true")
    service(one, "agent", "-l", f"{SYSTEM}=true")
    tasks = {name: await_running(one, name, 1)[1]["Status"]["ContainerStatus"]["ContainerID"]
             for name in ("locked", "agent")}
    assert one.docker("service", "ls", "--format", "{{.Name}}") == "locked"
    assert one.docker("service", "ls", "--format", "{{.Name}}", "-f", "name=agent") == "agent"
    wait_until(lambda: one.docker("ps", "-q", "--no-trunc") == tasks["locked"])
    for name, container in tasks.items():
        assert is_refused(one, "service", "rm", name) and is_refused(one, "rm", "-f", container)
    assert is_refused(one, "service", "update", "-d", "--force", "agent")
    drover(one, "system", "service", "update", "--quiet", "--force", "--update-monitor", "1s", "agent")
    one.docker("service", "update", "-d", "--label-rm", LOCK, "locked")
    one.docker("service", "rm", "locked")
    drover(one, "system", "service", "rm", "agent")
    wait_until(lambda: drover(one, "system", "ps", "-aq") == "", 30)


def test_labels_from_an_image_do_not_count(one):
    run_on(one, one, "agent", start=False, Labels={SYSTEM: "true"})
    one.docker("commit", "agent", "committed")
    run_on(one, one, "child", image="committed", start=False)
    assert one.docker("inspect", "-f", f'{{{{index .Config.Labels "{SYSTEM}"}}}}', "child") == "true"
    assert names(one) == {"child"}
    one.docker("container", "prune", "-f")
    assert one.has("agent") and not one.has("child")
    run_on(one, one, "child", image="committed", start=False)
    one.docker("rm", "child")


def test_the_mark_is_hidden(one, two):
    since = int(time.time()) - 1
    run_on(one, two, "locked", Labels={LOCK: "true"})
    assert b"drover.protection" in two.direct.get("/containers/locked/json").body
    for node in (one, two):
        for path in ("/containers/locked/json", "/containers/json", "/system/df",
                     f"/events?since={since}&until={int(time.time()) + 1}"):
            body = node.api.get(path).body.decode()
            assert LOCK in body and "drover.protection" not in body, path


@pytest.mark.current_docker
def test_compose_finds_system_containers(one, tmp_path):
    agent = {"image": "busybox", "command": "sleep 1d", "init": True, "labels": {SYSTEM: "true"}}
    (tmp_path / "compose.yml").write_text(json.dumps({"services": {"agent": agent}}))
    compose = ("compose", "-p", "infra", "-f", tmp_path / "compose.yml")
    client = with_plugin(one.api)
    drover(one, "system", *compose, "up", "-d")
    made = client.docker(*compose, "ps", "-q")
    client.docker(*compose, "up", "-d")
    assert client.cli(*compose, "down").returncode == 1
    assert made and client.docker(*compose, "ps", "-q") == made and not names(one)
    drover(one, "system", *compose, "up", "-d", "--force-recreate")
    assert client.docker(*compose, "ps", "-q") != made and not names(one)
    drover(one, "system", *compose, "down")


def test_a_drain_keeps_the_protection(cluster, one):
    one.docker("run", "-d", "--init", "--name", "agent", "-l", f"{SYSTEM}=true",
               "-l", "io.drover.reschedule=on-node-failure", "busybox", "sleep", "1d")
    old = next(each for each in cluster if each.has("agent"))
    one.docker("node", "update", "--availability", "drain", old.name)
    try:
        wait_until(lambda: [each is old for each in cluster if each.has("agent")] == [False], 60)
        wait_until(lambda: names(one, "-f", "name=agent") == {"agent"})
        assert is_refused(one, "rm", "-f", "agent") and not names(one)
    finally:
        one.docker("node", "update", "--availability", "active", old.name)
