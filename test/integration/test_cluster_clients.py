"""The simplest commands of the newest and the oldest supported Docker CLI, against the same cluster."""

import dataclasses
import json

import pytest

from harness import toolchain
from harness.compose import Project
from harness.engine import wait_until
from harness.services import await_running, cleaned, inspect
from harness.spanning import address, reaches, tidy

pytestmark = pytest.mark.current_docker

PATHS = {"current": toolchain.CLIENT_PATH, "20.10": toolchain.SYSTEM_PATH}
SLEEP = ("--init", "busybox", "sleep", "1d")
PROJECT = """
services:
  web:
    image: busybox
    command: httpd -f -h /etc
    init: true
    hostname: page
    labels: {{io.drover.node: {node}}}
  shell:
    image: busybox
    command: sleep 1d
    init: true
"""


def client_of(node, version):
    return dataclasses.replace(node.api, path=PATHS[version])


@pytest.fixture(params=PATHS)
def cli(request, cluster):
    with cleaned(cluster):
        yield client_of(cluster[0], request.param)
    tidy(cluster)


@pytest.mark.skipif(bool(toolchain.OTHER_DOCKERD), reason="all hosts run DROVER_TEST_DOCKERD")
def test_the_tests_use_the_intended_versions(cluster):
    def major(client, part):
        return int(client.docker("version", "--format", f"{{{{.{part}.Version}}}}").split(".")[0])

    assert [min(major(node.direct, "Server"), 28) for node in cluster] == [28, 28, 20]
    stores = [str(node.direct.get("/info").json()["DriverStatus"]) for node in cluster]
    assert ["containerd" in each for each in stores] == [False, True, False]
    assert major(client_of(cluster[0], "current"), "Client") >= 28
    assert major(client_of(cluster[0], "20.10"), "Client") == 20


def test_a_container_on_another_node(cli, two):
    cli.docker("run", "--detach", "--name", "far", "--label", f"io.drover.node={two.name}", *SLEEP)
    assert two.has("far")
    assert cli.docker("ps", "--format", "{{.Names}}") == "far"
    assert cli.docker("exec", "--interactive", "far", "cat", input=b"hello") == "hello"
    cli.docker("rm", "--force", "far")
    assert not two.has("far")


def test_a_service_without_optional_flags(cli, one):
    cli.docker("service", "create", "--detach", "--name", "web", *SLEEP)
    await_running(one, "web", 1)
    assert cli.docker("service", "ls", "--format", "{{.Mode}} {{.Replicas}}") == "replicated 1/1"
    cli.docker("service", "update", "--detach", "--label-add", "a=b", "web")
    assert inspect(one, "web")["Spec"]["Labels"] == {"a": "b"}
    cli.docker("service", "rollback", "--detach", "web")
    assert inspect(one, "web")["Spec"]["Labels"] == {}


def test_a_job_without_optional_flags(cli):
    cli.docker("service", "create", "--detach", "--name", "job", "--mode", "replicated-job", "busybox", "true")
    wait_until(lambda: cli.docker("service", "ls", "--format", "{{.Replicas}}") == "0/1 (1/1 completed)")


@pytest.mark.parametrize("label", ["io.drover.network=cluster", "io.rancher.container.network=true"])
def test_a_label_puts_a_container_on_the_cluster_network(cli, one, two, label):
    for node in (one, two):
        cli.docker("run", "--detach", "--name", node.name, "--label", label, "--label", f"io.drover.node={node.name}",
                   "--mac-address", f"02:00:00:00:00:0{node.host.number}", *SLEEP)  # fmt: skip
    networks = json.loads(cli.docker("inspect", "--format", "{{json .NetworkSettings.Networks}}", two.name))
    assert list(networks) == ["cluster"]
    assert cli.docker("exec", two.name, "cat", "/sys/class/net/eth0/address") == "02:00:00:00:00:02"
    wait_until(lambda: reaches(one, one.name, address(one, two.name, "cluster")))


@pytest.mark.parametrize("program", [["docker", "compose"], ["docker-compose"]], ids=["current", "1.29"])
def test_a_compose_project_on_two_nodes(cluster, program, tmp_path):
    one, two, _ = cluster
    (tmp_path / "compose.yml").write_text(PROJECT.format(node=two.name))
    project = Project(program, one.api, "site", tmp_path / "compose.yml")
    project.run("up", "--detach")
    containers = sorted(project.run("ps", "--quiet").split())
    assert len(containers) == 2
    fetch = ("exec", "-T", "shell", "wget", "-qO-", "http://web/hostname")
    wait_until(lambda: project.compose(*fetch).stdout == "page\n")
    project.run("up", "--detach")
    assert sorted(project.run("ps", "--quiet").split()) == containers
    project.run("down")
    assert not one.containers()
