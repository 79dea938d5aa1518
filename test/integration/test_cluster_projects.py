"""A Compose project runs as on one engine: together, and with its own names and addresses."""

import ipaddress

import pytest

from harness.cluster import run_on
from harness.compose import Project
from harness.engine import wait_until
from harness.services import await_running, cleaned, service
from harness.spanning import networked, reaches, tidy

SLEEP = "image: busybox, command: sleep 1d, init: true"
PROJECT = f"""
services:
  gate: {{{SLEEP}}}
  db: {{{SLEEP}, ports: ["127.0.0.1:5432:5432"]}}
  app: {{{SLEEP}, network_mode: "service:gate", volumes: ["./config:/config"], environment: [VERSION]}}
  worker: {{{SLEEP}, deploy: {{replicas: 3}}}}
  pinned: {{{SLEEP}, labels: {{io.drover.node: $OTHER}}}}
  free: {{{SLEEP}, labels: {{io.drover.placement: spread}}, depends_on: [gate, db, app]}}
"""
WHO = """mkdir -p /w/cgi-bin; printf '#!/bin/sh\\necho; echo $REMOTE_ADDR\\n' >/w/cgi-bin/who; chmod +x /w/cgi-bin/who
exec httpd -f -p 0.0.0.0:80 -h /w"""


@pytest.fixture(autouse=True)
def _nothing_is_left(cluster):
    with cleaned(cluster):
        yield
    tidy(cluster)


def homes(node):
    return {each["Names"][0][1:]: each["Node"]["Name"] for each in node.api.get("/containers/json").json()}


def test_a_project_stays_on_the_node_that_received_it(cluster, compose_v2, tmp_path):
    one, two, third = cluster

    def project(via, version):
        return Project(compose_v2, via.api, "site", tmp_path / "compose.yml", OTHER=third.name, VERSION=version)

    for number in range(3):
        run_on(one, one, f"filler{number}")
    (tmp_path / "compose.yml").write_text(PROJECT)
    project(one, "1").run("up", "--detach")
    first = homes(one)
    assert {first[f"site-{name}-1"] for name in ("gate", "db", "app", "worker")} == {one.name}
    assert first["site-pinned-1"] == third.name and first["site-free-1"] != one.name
    assert {first[f"site-worker-{number}"] for number in (2, 3)} - {one.name}

    (tmp_path / "compose.yml").write_text(PROJECT + f"  late: {{{SLEEP}, volumes: ['./config:/config']}}\n")
    project(two, "2").run("up", "--detach", "--force-recreate")
    assert homes(two) == first | {"site-late-1": one.name}


def test_a_short_name_means_the_service_of_the_own_stack(one):
    one.docker("network", "create", "--driver", "overlay", "shared")
    for stack in ("a", "b"):
        for name in ("db", "app"):
            service(one, f"{stack}_{name}", "--network", f"name=shared,alias={name}", "--hostname", stack,
                    "--container-label", f"com.docker.stack.namespace={stack}",
                    command=("httpd", "-f", "-h", "/etc"))  # fmt: skip
    for stack in ("a", "b"):
        await_running(one, f"{stack}_db", 1)
    for stack in ("a", "b"):
        app = await_running(one, f"{stack}_app", 1)[1]["Status"]["ContainerStatus"]["ContainerID"]
        for name in ("a_db", "b_db"):
            wait_until(lambda: one.cli("exec", app, "timeout", "2", "wget", "-qO-", f"http://{name}/hostname").stdout)
        script = "for i in $(seq 20); do wget -qO- http://db/hostname; done"
        assert set(one.docker("exec", app, "sh", "-c", script).split()) == {stack}


def test_a_fixed_ipv4_address_comes_with_a_working_ipv6_address(cluster):
    one = cluster[0]
    one.docker("network", "create", "--ipv6", "--subnet", "10.9.0.0/24", "--subnet", "fd00:9::/64", "app")
    networked(one, one, "free")
    found = set()
    for node, address in zip(cluster, ("10.9.0.200", "10.9.0.9", "10.9.0.201")):
        asked = {"IPv4Address": address}
        networked(one, node, node.name, NetworkingConfig={"EndpointsConfig": {"app": {"IPAMConfig": asked}}})
        endpoint = one.api.get(f"/containers/{node.name}/json").json()["NetworkSettings"]["Networks"]["app"]
        assert endpoint["IPAMConfig"] == asked
        wait_until(lambda: reaches(one, "free", endpoint["GlobalIPv6Address"]))
        found.add(endpoint["GlobalIPv6Address"])
    assert len(found) == 3


def test_an_outside_client_is_never_in_the_subnet_of_a_container(cluster):
    one, two, outside = cluster
    for name in ("app", "extra"):
        one.docker("network", "create", "--driver", "overlay", "--attachable", name)
    one.docker("network", "create", "--driver", "overlay", "--internal", "closed")
    subnets = [ipaddress.ip_network(each["Subnet"]) for network in one.api.get("/networks").json()
               if network["Name"] in ("app", "extra") for each in network["IPAM"]["Config"]]  # fmt: skip
    networked(one, one, "mail", "app", "sh", "-c", WHO, ExposedPorts={"80/tcp": {}},
              HostConfig={"PortBindings": {"80/tcp": [{"HostPort": "8025"}]}},
              Labels={"io.drover.lb.mail.host": "mail.example"})  # fmt: skip
    here = ("--constraint", f"node.id=={one.id()}")
    service(one, "web", "--network=extra", "--network=app", "--publish=8026:80", *here, command=("sh", "-c", WHO))
    service(one, "inner", "--network", "closed", "--publish", "8027:80", *here, command=("sh", "-c", WHO))

    def client(node, port):
        curl = f"curl -sfm2 -H 'Host: mail.example' http://{node.host.address}:{port}/cgi-bin/who || true"
        return ipaddress.ip_address(wait_until(lambda: outside.host.run("sh", "-c", curl).strip(), 20, what=curl))

    for node in (one, two):
        for port in (80, 8025, 8026):
            assert not any(client(node, port) in subnet for subnet in subnets), (node.name, port)
        # A container without a default route can only answer its own subnet.
        assert client(node, 8027)
