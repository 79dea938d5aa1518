"""The checks of `docker drover doctor` that send traffic from a container. Each is tested by breaking it."""

import contextlib

import pytest

from harness import timing
from harness.engine import at_once, wait_until
from harness.plugin import rows
from harness.spanning import ways

TRAFFIC = ("containers", "dns", "metadata", "ports", "outbound")


def traffic(node, *options):
    """Returns the status of each check, by check and node."""
    found = rows(node, "doctor", *options, status=None)
    return {(each["Check"], each["Node"]): each["Status"] for each in found if each["Check"] in TRAFFIC}


def failed(node, *options):
    return {key for key, status in traffic(node, *options).items() if status != "ok"}


@pytest.fixture(autouse=True)
def nothing_is_left(cluster):
    for node in cluster:
        wait_until(lambda: ways(node) == {"open"}, 30, what="the mesh")  # noqa: B023
    yield
    for node in cluster:
        assert node.direct.get("/containers/json?all=1").json() == []
        assert "drover-doctor" not in node.docker("network", "ls") + node.direct.docker("network", "ls")
        assert "probe" not in node.docker("images")


@contextlib.contextmanager
def rule(node, hook, statement):
    node.host.run("nft", f"table inet broken {{ chain c {{ type {hook}; {statement}; }}; }}")
    try:
        yield
    finally:
        node.host.run("nft", "delete table inet broken")


@contextlib.contextmanager
def default_route(node, router):
    node.host.run("ip", "route", "add", "default", "via", router.host.address)
    try:
        yield
    finally:
        node.host.run("ip", "route", "del", "default")


def assert_traffic(expected, node, *options):
    """The probes have time limits, which a slow machine can miss."""
    found = []
    at_once(lambda: found.append(traffic(node, *options)) or found[-1] == expected, lambda: found[-1])


def test_containers_of_a_healthy_cluster_reach_everything(cluster, one, two):
    with default_route(one, two):
        expected = {(check, node.name): "ok" for check in TRAFFIC[:4] for node in cluster}
        assert_traffic(expected | {("outbound", one.name): "ok"}, two)
    with timing.within(15):
        assert_traffic(expected, one)
    assert_traffic({key: "ok" for key in expected if key[1] == two.name}, one, "--node", two.name)
    assert traffic(one, "--no-containers") == {}


@pytest.mark.parametrize("check, hook, match", [
    ("dns", "input", "udp dport 7950"),
    ("metadata", "input", "tcp dport 7951"),
    ("ports", "forward", 'oifname { "drv-wg", "drv-clients" } ct direction original'),
])  # fmt: skip
def test_a_firewall_that_drops_one_kind_of_traffic(one, two, check, hook, match):
    with rule(two, f"filter hook {hook} priority 0", f"{match} drop"):
        assert failed(one) == {(check, two.name)}


def test_vxlan_that_is_dropped_inside_the_mesh(cluster, one, two):
    with rule(two, "filter hook input priority 0", "udp dport 7947 drop"):
        assert {("containers", each.name) for each in cluster} <= failed(one)
        assert ways(one) == {"open"}


@pytest.mark.parametrize("hook, statement", [
    ("filter hook forward priority 0", "ip daddr 192.0.2.1 drop"),
    ("nat hook postrouting priority 50", "ip daddr 192.0.2.1 snat ip to ip saddr"),
])  # fmt: skip
def test_outbound_traffic_that_is_dropped_or_not_translated(one, two, hook, statement):
    with default_route(one, two), rule(one, hook, statement):
        assert failed(two, "--node", one.name) == {("outbound", one.name)}


def test_the_port_of_unencrypted_networks_counts_once_there_is_one(cluster, one, two):
    with rule(two, "filter hook input priority 0", "udp dport 7948 drop"):
        assert failed(one) == set()
        one.docker("network", "create", "--opt=encrypted=false", "plain")
        assert failed(one) == {("containers", each.name) for each in cluster}
    assert failed(one) == set()
    one.docker("network", "rm", "plain")


def test_an_engine_that_is_down_leaves_no_test_network(cluster, one, two):
    # As if the engine had died during an earlier check.
    two.direct.docker("network", "create", "--label=io.drover.network.id=gone", "drover-doctor-earlier")
    two.host.stop()
    try:
        assert failed(one) == {("containers", two.name)}
        assert "drover-doctor" not in one.docker("network", "ls")
    finally:
        two.host.up()
        # Until the nodes know that engine's version again, a client may negotiate a later one.
        wait_until(lambda: all(each.cli("network", "ls").returncode == 0 for each in cluster), 30, what="the engine")
    wait_until(lambda: "drover-doctor" not in two.direct.docker("network", "ls"), what="the bridge is removed")
