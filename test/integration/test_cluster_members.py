"""Real clients as a member: the suites of the docker CLI, Compose, docker-py, dockerode and Ansible.

The member is this process's unix account on a socket with auth=peer, so that every client reaches it
without entering a host's network. test_cluster_allow_list.py uses certificates.
"""

import dataclasses
import statistics
import time

import pytest

import test_ansible
import test_cli
import test_compose
import test_docker_py
import test_dockerode
from harness import access
from harness.cluster import Node, form
from harness.compose import Project
from harness.containers import run, sleeping
from harness.engine import wait_until
from harness.services import await_running, cleaned
from harness.setting import Setting
from test_compose import project  # noqa: F401
from test_docker_py import py  # noqa: F401
from test_dockerode import modules  # noqa: F401

pytestmark = pytest.mark.cluster

# What the suites use beyond the allow-list: builds, subnets, and Ansible's bind mount and capability.
EXCEPTIONS = ("build", "subnet=172.31.0.0/16", "bind=/tmp:ro", "cap=NET_ADMIN")
# These compare with one engine, or need a registry or an owner.
LEFT_OUT = {
    "test_events_between_since_and_until_are_the_engines",
    "test_reading_commands_print_what_the_engine_prints",
    "test_rename_update_and_inspect",
    "test_push_and_pull_through_a_registry",
    "test_run_pulls_what_is_missing",
    "test_prune_removes_what_is_unused",
}
globals().update({
    f"{suite.__name__}_{name.removeprefix('test_')}": test
    for suite in (test_compose, test_cli, test_docker_py, test_dockerode, test_ansible)
    for name, test in vars(suite).items()
    if name.startswith("test_") and name not in LEFT_OUT
})  # fmt: skip

SETTINGS = ("node1",)


@pytest.fixture(scope="module")
def node(lab, workdir, config_dir):
    """A cluster of one node, so that the suites find every container on the engine that they compare with."""
    directory = workdir / "members"
    listener = f"unix://{directory}/user.sock?auth=peer"
    node = Node(lab.hosts[0], directory, config_dir, ("--listen", listener))
    form([node.start()])
    access.create(node.api, "members", Subject="unix:root", Role="member", Environment="default")
    access.allow(node, "default", *EXCEPTIONS)
    yield node
    node.stop()
    node.check_log_has_no_error()


@pytest.fixture(scope="module")
def client(node):
    member = dataclasses.replace(node.api, host=f"unix://{node.directory}/user.sock")
    assert member.get("/drover/access/whoami").json()["Role"] == "member"
    return member


@pytest.fixture(scope="module")
def direct(node):
    return node.direct


@pytest.fixture(scope="module")
def setting(client, direct):
    return Setting(client, (direct,))


@pytest.fixture(scope="module")
def sleeper(client):
    with sleeping(client) as name:
        yield name


@pytest.fixture(autouse=True)
def remove_networks(node):
    """The clean-up of the engines leaves the cluster's networks, whose names the suites reuse."""
    yield
    for name in ("net", "itest-net"):
        for container in node.api.get(f'/containers/json?all=1&filters={{"network":["{name}"]}}').json():
            node.api.call("DELETE", f"/containers/{container['Id']}?force=1")
        node.api.call("DELETE", f"/networks/{name}")


STACK = """
version: "3.8"
services:
  web:
    image: busybox
    command: sleep 1d
    init: true
    environment: {WORD: visible}
    secrets: [key]
    configs: [page]
    volumes: ["data:/data"]
    ports: ["18090:80"]
    labels:
      io.drover.task.sidekicks: '{"side": {"Image": "busybox", "Cmd": ["sleep", "1d"],
        "HostConfig": {"Init": true, "VolumesFrom": ["main"]}}}'
volumes: {data: {}}
secrets: {key: {file: ./text}}
configs: {page: {file: ./text}}
"""


def test_the_tasks_of_a_members_stack_are_not_protected(node, client, tmp_path):
    (tmp_path / "text").write_text("words")
    (tmp_path / "stack.yml").write_text(STACK)
    with cleaned([node]):
        client.docker("stack", "deploy", "--compose-file", tmp_path / "stack.yml", "shop")
        await_running(node, "shop_web", 1, timeout=60)
        listing = "ps", "--quiet", "--filter", "name=shop_web"
        wait_until(lambda: len(client.docker(*listing).split()) == 2, what="the task and its sidekick run")
        for each in client.docker(*listing).split():
            assert client.docker("exec", each, "cat", "/run/secrets/key", "/page") == "wordswords"
        assert "WORD=visible" in client.docker("service", "inspect", "shop_web")
        client.docker("service", "logs", "shop_web")
        # The image must not inherit the labels of the task.
        main = client.docker("ps", "--quiet", "--filter", "label=com.docker.swarm.service.name=shop_web")
        client.docker("commit", main, "committed")
        assert client.docker("run", "--rm", "committed", "echo", "runs") == "runs"
        client.docker("stack", "rm", "shop")


SCALED = """
services:
  web:
    image: busybox
    command: sleep 1d
    init: true
    labels: {io.drover.scale: "2"}
  each:
    image: busybox
    command: sleep 1d
    init: true
    labels: {io.drover.global: "true", io.drover.lock: "false", io.drover.health.tcp: "80"}
"""


def test_scaled_and_global_containers_of_a_member_are_not_protected(node, client, compose_v2, tmp_path):
    (tmp_path / "compose.yml").write_text(SCALED)
    scaled = Project(compose_v2, client, "scaled", tmp_path / "compose.yml")
    with cleaned([node]):
        scaled.run("up", "-d")
        wait_until(lambda: len(client.docker("ps", "--quiet", "--filter", "name=scaled").split()) == 3, 60)
        for each in client.docker("ps", "--quiet", "--filter", "name=scaled").split():
            client.docker("exec", each, "true")
        scaled.run("down")


def test_a_members_call_on_a_container_is_measured_against_an_admins(node, client, note):
    container = run(client, "measured", "sleep", "1d", HostConfig={"Init": True})
    for name, label in ((container, "ID"), ("measured", "name")):
        times = {node.api: [], client: []}
        with node.api.connect() as admin, client.connect() as member:
            for _ in range(300):
                for endpoint, connection in ((node.api, admin), (client, member)):
                    began = time.perf_counter()
                    assert connection.call("POST", f"/containers/{name}/start").status == 304
                    times[endpoint].append(time.perf_counter() - began)
        admins, members = (statistics.median(each) * 1000 for each in times.values())
        note(f"start of a running container by {label}: admin {admins:.2f} ms, member {members:.2f} ms")
