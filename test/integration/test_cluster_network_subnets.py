"""New networks avoid the subnets that hosts use, as those come and go."""

import pytest

from harness.cluster import await_agreement, form
from harness.engine import wait_until
from harness.spanning import inside, networked

SUBNET = "172.29.0.0/24"


@pytest.fixture
def nodes(start_node):
    pair = [start_node(1), start_node(2)]
    yield pair
    for node in pair:
        node.cli("swarm", "leave", "--force")


def subnet_of(node, network):
    return node.api.get(f"/networks/{network}").json()["IPAM"]["Config"][0]["Subnet"]


def leave_with_a_network(node):
    """Returns the subnet of the network `old`, which the node keeps for its container `kept`."""
    node.init()
    node.docker("network", "create", "old")
    networked(node, node, "kept", network="old")
    subnet = subnet_of(node, "old")
    node.docker("swarm", "leave", "--force")
    return subnet


def test_a_network_replaces_a_single_host_network_with_its_subnet(nodes):
    one, two = nodes
    two.direct.docker("network", "create", "--subnet", SUBNET, "proxy")
    form(nodes)
    networked(one, two, "probe", network="bridge")
    refused = one.cli("network", "create", "--subnet", SUBNET, "app")
    assert refused.returncode == 1 and f"of node {two.name}".encode() in refused.stderr
    one.docker("network", "rm", f"{two.name}/proxy")
    one.docker("network", "create", "--subnet", SUBNET, "app")
    networked(one, two, "first")


def test_a_route_that_a_host_gets_later_is_avoided(nodes):
    one, two = nodes
    form(nodes)

    def is_refused():
        done = one.cli("network", "create", "--subnet", SUBNET, "app")
        if done.returncode == 0:
            one.docker("network", "rm", "app")
        return f"on interface vpn0 of node {two.name}".encode() in done.stderr

    inside(two, "ip", "link", "add", "vpn0", "up", "type", "bridge")
    try:
        inside(two, "ip", "address", "add", "172.29.0.1/24", "dev", "vpn0")
        wait_until(is_refused, 45, what="the subnet is refused")
    finally:
        inside(two, "ip", "link", "delete", "vpn0")


def test_a_network_with_a_named_bridge_is_recreated_at_once(nodes):
    one, two = nodes
    form(nodes)
    for _ in range(3):
        one.docker("network", "create", "--subnet", SUBNET, "--opt", "com.docker.network.bridge.name=br-mail", "app")
        networked(one, two, "first")
        one.docker("rm", "--force", "first")
        one.docker("network", "rm", "app")


def test_a_new_cluster_avoids_a_network_of_the_previous_one(nodes):
    one, _ = nodes
    kept = leave_with_a_network(one)
    one.init()
    one.docker("network", "create", "app")
    assert subnet_of(one, "app") != kept
    networked(one, one, "first")


def test_the_error_names_a_network_of_the_previous_cluster(nodes):
    one, two = nodes
    kept = leave_with_a_network(two)
    one.init()
    one.docker("network", "create", "app")
    assert subnet_of(one, "app") == kept
    two.joined(one, one.token())
    await_agreement(nodes)
    wait_until(lambda: two.api.get("/networks/app").status == 200)
    refused = one.cli("run", "--rm", f"--label=io.drover.node={two.name}", "--network=app", "busybox", "true")
    assert refused.returncode != 0 and f'"docker network rm {two.name}/old"'.encode() in refused.stderr
    one.docker("rm", "--force", "kept")
    one.docker("network", "rm", f"{two.name}/old")
    networked(one, two, "first")


def test_the_default_routes_of_a_vpn_block_no_subnet(start_node, lab):
    host = lab.hosts[0]
    host.run("ip", "link", "add", "vpn0", "up", "type", "bridge")
    try:
        for half in ("0.0.0.0/1", "128.0.0.0/1"):
            host.run("ip", "route", "add", half, "dev", "vpn0")
        node = start_node(1)
        node.init()
        node.docker("network", "create", "app")
        node.docker("network", "create", "--subnet", SUBNET, "fixed")
    finally:
        host.run("ip", "link", "delete", "vpn0")
