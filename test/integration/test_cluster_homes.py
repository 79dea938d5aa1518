"""Containers stay with their loopback ports, bind mounts, addresses and single-host networks."""

import socket

import pytest

from harness import toolchain
from harness.cluster import run_on
from harness.compose import Project
from harness.engine import wait_until
from harness.plugin import error, rows, run
from harness.services import await_running, cleaned, service
from harness.spanning import address, networked, reaches, tidy

SLEEP = "image: busybox, command: sleep 1d, init: true, environment: [VERSION]"
ON_PROXY = f"services: {{web: {{{SLEEP}, networks: [proxy]}}}}\nnetworks: {{proxy: {{external: true}}}}"


@pytest.fixture(autouse=True)
def _nothing_is_left(cluster):
    with cleaned(cluster):
        yield
    for node in cluster:
        cluster[0].docker("node", "update", "--availability", "active", node.name)
    tidy(cluster)
    tidy(cluster)  # only one network of each name is listed


@pytest.fixture
def project(compose_v2, tmp_path):
    """Returns a function that writes a Compose file and returns its project at an endpoint."""

    def write(endpoint, text, version="1", name="app"):
        (tmp_path / "compose.yml").write_text(text)
        return Project(compose_v2, endpoint, name, tmp_path / "compose.yml", VERSION=version)

    return write


def home(cluster, name):
    """Returns the node whose engine has the container."""
    [node] = [each for each in cluster if each.has(name)]
    return node


def start(via, name, *options):
    return via.cli("run", "--detach", "--init", "--name", name, *options, "busybox", "httpd", "-f", "-h", "/etc")


def test_rebalance_moves_unlabeled_containers_only_after_a_confirmation(cluster, one, two):
    for name, options in (("web1", ()), ("web2", ()), ("web3", ()), ("bound", ("-v", "/tmp:/host"))):
        one.direct.docker("run", "--detach", "--init", "--name", name, *options, "busybox", "sleep", "1d")

    def planned():
        return {each["Name"]: each["To"] for each in rows(two, "rebalance", "--all", "--dry-run")}

    wait_until(lambda: "bound stays" in run(two, "rebalance", "--all", "--dry-run")[1], what="the last record")
    plan = planned()
    assert len(plan) == 2 and "bound" not in plan
    assert rows(two, "rebalance") == []
    assert "canceled" in error(two, "rebalance", "--all")
    assert all(one.has(name) for name in ("web1", "web2", "web3", "bound"))
    assert {each["Name"]: each["To"] for each in rows(two, "rebalance", "--all", input=b"y\n")} == plan
    assert {name: home(cluster, name).name for name in plan} == plan


def test_a_loopback_port_is_on_the_node_that_received_the_request(cluster, one, two):
    for number in range(2):
        run_on(two, two, f"filler{number}")
    for name, port in (("four", "127.0.0.1:8080:80"), ("six", "[::1]:8081:80")):
        done = start(two, name, "-p", port)
        assert (done.returncode, done.stderr) == (0, b"")
        assert home(cluster, name) is two
    wait_until(lambda: "root" in two.host.run("sh", "-c", "curl -s http://127.0.0.1:8080/passwd || true"))

    refused = start(two, "again", "-p", "127.0.0.1:8080:80")
    assert refused.returncode != 0 and b"in use by container" in refused.stderr and b"io.drover.node" in refused.stderr
    assert rows(one, "rebalance", "--all", "--force") == []

    run_on(one, one, "writer", HostConfig={"Binds": ["data:/data"]})
    warned = start(two, "reader", "-p", "127.0.0.1:8082:80", "-v", "data:/data")
    assert f"reachable only on node {one.name}" in warned.stderr.decode()
    assert home(cluster, "reader") is one


def test_a_container_that_is_created_from_an_inspection_gets_its_own_mac_address(one):
    """Failover, Watchtower and Portainer create containers in this way."""
    one.docker("network", "create", "app")
    networked(one, one, "first")
    mac = one.api.get("/containers/first/json").json()["NetworkSettings"]["Networks"]["app"]["MacAddress"]
    for name, given, is_kept in (("copy", mac, False), ("chosen", "02:42:ac:11:00:09", True)):
        endpoints = {"EndpointsConfig": {"app": {"MacAddress": given}}}
        networked(one, one, name, MacAddress=given, NetworkingConfig=endpoints)
        assert (one.docker("exec", name, "cat", "/sys/class/net/eth0/address") == given) == is_kept


def test_a_recreated_container_keeps_its_node_and_its_addresses(cluster, one, two, third, project):
    text = f"""
services:
  api: {{{SLEEP}, networks: [default, back]}}
  local: {{{SLEEP}, ports: ["127.0.0.1:5432:5432"]}}
  bound: {{{SLEEP}, volumes: ["/tmp:/data"], labels: {{io.drover.placement: spread}}}}
networks: {{back: {{enable_ipv6: true}}}}
"""

    def places():
        listed = one.api.get('/containers/json?filters={"label":["com.docker.compose.project"]}').json()
        return {
            (each["Names"][0], each["Node"]["Name"], name, endpoint["IPAddress"], endpoint["GlobalIPv6Address"])
            for each in listed
            for name, endpoint in each["NetworkSettings"]["Networks"].items()
        }

    project(two.api, text).run("up", "--detach")
    networked(one, third, "client", "app_default")
    before, first = places(), address(one, "app-api-1", "app_default")
    old = one.containers()["app-api-1"][0]
    assert len(before) == 4
    project(one.api, text, "2").run("up", "--detach")
    assert one.containers()["app-api-1"][0] != old
    assert places() == before
    wait_until(lambda: reaches(one, "client", first) and reaches(one, "app-api-1", "client"))

    one.docker("node", "update", "--availability", "pause", two.name)
    assert "is paused" in project(one.api, text, "3").compose("up", "--detach", "bound").stderr
    assert places() == before
    one.docker("node", "update", "--availability", "drain", two.name)
    assert "is drained" in project(one.api, text, "3").compose("up", "--detach", "bound").stderr
    assert places() == before


@pytest.mark.parametrize("program", ["docker-compose", "docker compose"])
def test_addresses_are_kept_if_compose_connects_after_the_create(one, compose_v2, tmp_path, program):
    file = tmp_path / "compose.yml"
    file.write_text(f"services: {{api: {{{SLEEP}, container_name: api, networks: [a, b]}}}}\nnetworks: {{a: , b: }}")
    seen = []
    for version in ("1", "2"):
        Project(program.split(), one.api, "app", file, VERSION=version, DOCKER_API_VERSION="1.41").run("up", "-d")
        seen.append((one.containers()["api"][0], address(one, "api", "app_a"), address(one, "api", "app_b")))
    assert seen[0][0] != seen[1][0] and seen[0][1:] == seen[1][1:]


@pytest.mark.parametrize("has_overlay", [False, True])
def test_projects_on_networks_of_the_same_name_keep_working(cluster, one, two, third, project, has_overlay):
    # The projects are on engines with the same image store; another image ID would make Compose recreate one.
    (one.api if has_overlay else one.direct).docker("network", "create", "proxy")
    third.direct.docker("network", "create", "proxy")
    project(one.api if has_overlay else one.direct, ON_PROXY, name="first").run("up", "--detach")
    project(third.direct, ON_PROXY, name="second").run("up", "--detach")

    def ids():
        return {name: shown[0] for name, shown in two.containers().items()}

    def network_ids():
        listed = two.api.get("/containers/json").json()
        return [each["NetworkSettings"]["Networks"]["proxy"]["NetworkID"] for each in listed]

    listed = two.docker("network", "ls", "--quiet", "--no-trunc", "--filter", "name=proxy")
    wait_until(lambda: network_ids() == [listed, listed], what=network_ids)
    before = ids()
    for name in ("first", "second"):
        project(two.api, ON_PROXY, name=name).run("up", "--detach")
    assert ids() == before

    project(two.api, ON_PROXY, "2", "second").run("up", "--detach")
    assert ids()["second-web-1"] != before["second-web-1"] and home(cluster, "second-web-1") is third
    assert b"several separate networks" in start(third, "new", "--network", "proxy").stderr
    assert reaches(third, "new", "second-web-1")
    assert start(one, "other", "--network", "proxy").returncode == 0
    assert reaches(one, "other", "first-web-1")


def test_a_project_keeps_its_network_beside_one_of_the_same_name(cluster, one, third, project):
    text = f"services: {{web: {{{SLEEP}, networks: [web], volumes: ['data:/data']}}}}\n"
    text += "networks: {web: {name: web}}\nvolumes: {data: }"
    project(one.direct, text, name="first").run("up", "--detach")
    project(third.direct, text, name="second").run("up", "--detach")
    wait_until(lambda: {"first-web-1", "second-web-1"} <= third.containers().keys())
    project(third.api, text, name="second").run("down")
    project(third.api, text, name="second").run("up", "--detach")
    assert home(cluster, "second-web-1") is third
    if toolchain.IS_CURRENT:  # Earlier versions of Compose do not recreate a network.
        project(third.api, text.replace("{name: web}", "{name: web, internal: true}"), name="second").run("up", "-d")
        assert third.direct.get("/networks/web").json()["Internal"] and home(cluster, "second-web-1") is third


def test_a_project_does_not_start_on_the_volume_of_its_running_stack(one, project):
    text = f"services: {{db: {{{SLEEP}, volumes: ['data:/data']}}}}\nvolumes: {{data: {{}}}}"
    project(one.api, text).run("create")
    service(one, "app_db", "--container-label", "com.docker.stack.namespace=app", "--mount", "src=app_data,dst=/data",
            "--constraint", f"node.id=={one.id()}")  # fmt: skip
    await_running(one, "app_db", 1)
    for version, command in (("1", ("up", "-d")), ("2", ("up", "-d")), ("1", ("run", "--rm", "-T", "db", "true"))):
        refused = project(one.api, text, version).compose(*command)
        assert refused.returncode != 0 and "docker drover stack stop app" in refused.stderr, refused.stderr
    assert len(one.direct.get("/containers/json").json()) == 1
    project(one.api, text.replace("/data'", "/data:ro'")).run("up", "--detach")


def test_a_stop_that_compose_cancels_after_a_failed_create_is_dropped(one):
    """The client is a stand-in for Compose 5, which sends this stop only by a race."""
    run_on(one, one, "web", "sleep", "1d", HostConfig={"Init": True})
    agent = "compose/v5.0.0"
    body = {"Image": "busybox", "Labels": {"io.drover.rebalanse": "true"}}
    assert one.api.call("POST", "/containers/create", body, headers={"User-Agent": agent}).status == 400
    with socket.socket(socket.AF_UNIX) as client:
        client.connect(one.api.host.removeprefix("unix://"))
        client.sendall(f"POST /containers/web/stop HTTP/1.1\r\nHost: a\r\nUser-Agent: {agent}\r\n\r\n".encode())
        client.shutdown(socket.SHUT_WR)
        assert b" 400 " in client.recv(4096)
    assert one.direct.get("/containers/web/json").json()["State"]["Running"]
    assert one.api.call("POST", "/containers/web/stop", headers={"User-Agent": agent}).status == 204
