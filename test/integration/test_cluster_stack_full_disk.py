"""Deploys while a node cannot write its state, or has no droverd."""

import contextlib
import subprocess

import pytest
from harness.cluster import Node, form
from harness.engine import wait_until
from harness.pools import leader
from harness.services import ask
from harness.stacks import SLEEPER, compose_option, deploy, on_host, run_in, write

SITE = """
services:
  web:
    image: busybox
    init: true
    command: sh -c 'echo open >/home/index.html; exec httpd -f -h /home'
    deploy:
      labels: [io.drover.lb.web.host=site.example, io.drover.lb.web.port=80, io.drover.update.deadline=5s,
               "${MORE:-a=b}"]
      placement: {constraints: [node.id==$NODE]}
      update_config: {monitor: 2s}
"""
PASSWORD = "io.drover.lb.web.users=ann:$2y$05$kOo9fJMCvCaYgXAEAd8i1.oUBdpMHZzTPhfM8i1EkJHs0PVqrqwCy"


@pytest.fixture
def nodes(lab, workdir, config_dir, request):
    """Three nodes whose state directories are on small file systems."""
    with contextlib.ExitStack() as stack:
        nodes = [Node(host, workdir / f"{request.node.name[5:12]}{host.number}", config_dir, (compose_option(),))
                 for host in lab.hosts]
        for node in nodes:
            state = node.directory / "state"
            state.mkdir()
            on_host(node, "mount", "-t", "tmpfs", "-o", "size=64m,mode=700", "tmpfs", state)
            stack.callback(subprocess.run, [*node.host.inside("mount", "pid"), "umount", "--lazy", state], check=True)
            stack.callback(lambda each: each.process and each.stop(), node.start())
        form(nodes)
        yield nodes


def fill_disk(node, other):
    """Also uses up the room that the node's database has reserved."""
    command = [*node.host.inside("mount"), "sh", "-c", f"cat /dev/zero >>{node.directory}/state/ballast"]
    subprocess.run(command, capture_output=True, check=False)
    for number, size in enumerate([400_000] * 12 + [1] * 40):
        body = {"Name": f"ballast{number}", "Data": "AAAA" * (size // 3 + 1)}
        assert other.api.post("/configs/create", body).status == 201
    subprocess.run(command, capture_output=True, check=False)


def status_at(node):
    return ask(node.host, "-o /dev/null -w '%{http_code}' -H Host:site.example http://127.0.0.1/")[0]


def test_a_leader_with_a_full_disk_deploys_and_reports_its_load_balancer(nodes, tmp_path):
    full = leader(nodes)
    other = next(each for each in nodes if each is not full)
    write(tmp_path, {"compose.yaml": SITE, "worker.yaml": f"services: {{worker: {{{SLEEPER}}}}}"})
    deploy(other, "site", cwd=tmp_path, env={"NODE": other.id()})
    wait_until(lambda: status_at(full) == "200", 30)
    fill_disk(full, other)

    deploy(other, "jobs", "-f", "worker.yaml", cwd=tmp_path)
    assert run_in(other, "jobs_worker", "echo runs") == "runs"
    _, error = deploy(other, "site", cwd=tmp_path, env={"NODE": other.id(), "MORE": PASSWORD}, status=1)
    assert "No space left" in error
    _, error = deploy(other, "site", cwd=tmp_path, env={"NODE": other.id()}, status=1)
    assert "cannot apply its configuration" in error

    on_host(full, "rm", full.directory / "state/ballast")
    wait_until(lambda: status_at(full) == "401", 60)


def test_the_plan_of_a_routed_service_names_a_node_that_is_down(nodes, tmp_path):
    one, _, three = nodes
    three.stop()
    wait_until(lambda: "Down" in one.docker("node", "ls"), 60)
    _, warnings = deploy(one, "site", "--dry-run", cwd=write(tmp_path, {"compose.yaml": SITE}), env={"NODE": one.id()})
    assert f"node {three.name} is down" in warnings
