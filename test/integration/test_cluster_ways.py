"""What goes wrong between hosts: ways that are closed or narrow, rules that are gone, and networks of one
name, made on both sides of a split."""

import json
import time
from urllib.parse import quote

import pytest

from harness.cluster import await_agreement
from harness.engine import wait_until
from harness.spanning import address, inside, networked, reaches, tidy, two_containers, ways


@pytest.fixture(autouse=True)
def _tidy(cluster):
    yield
    tidy(cluster)


def test_a_way_that_is_closed_is_named(cluster):
    one, two, _ = cluster
    wait_until(lambda: ways(one) == {"open"}, 15, what="all ways known")
    rules = "table inet closed { chain input { type filter hook input priority 0; udp dport 7949 drop; }; }"
    before, since = len(one.log()), int(time.time())
    inside(two, "nft", rules)
    try:
        wanted = f"containers cannot reach containers on node {two.name} ({two.host.address}): is UDP port 7949 open"
        wait_until(lambda: wanted in one.log()[before:], 12, what="logged")
        assert any(wanted in each for each in one.api.get("/info").json()["Warnings"])
        assert "closed" in ways(one)
        about = json.dumps({"type": ["node"], "event": ["update"]})
        told = one.api.get(f"/events?since={since}&until={int(time.time()) + 1}&filters={quote(about)}").body.decode()
        changes = [json.loads(line)["Actor"]["Attributes"] for line in told.splitlines()]
        wanted = {"name": two.name, "from": one.name, "network.old": "open", "network.new": "closed"}
        assert any(wanted.items() <= each.items() for each in changes), changes
    finally:
        inside(two, "nft", "delete", "table", "inet", "closed")
    wait_until(lambda: ways(one) == {"open"}, 15, what="open again")


def test_large_packets_are_made_smaller_where_they_are_lost(cluster):
    """Also those of containers that are there already."""
    one, two, _ = cluster
    one.docker("network", "create", "app")
    _, second = two_containers(cluster)
    wait_until(lambda: ways(one) == {"open"}, 15, what="all ways known")
    served = "mkdir /w && head -c 3000000 /dev/urandom >/w/data && httpd -p 8000 -h /w && sha256sum </w/data"
    wanted = two.docker("exec", "second", "sh", "-c", served)

    def fetched():
        fetch = f"timeout 5 wget -qO- http://{second}:8000/data | sha256sum"
        return one.docker("exec", "first", "sh", "-c", fetch)

    assert fetched() == wanted
    # A tunnel on the way that says nothing of its size.
    rules = "table inet narrow { chain input { type filter hook input priority 0; udp dport 7949 meta length > 1400 drop; }; }"
    for node in (one, two):
        inside(node, "nft", rules)
    try:
        assert fetched() != wanted, "else this could not fail"
        wait_until(lambda: fetched() == wanted, 30, what="all comes through")
        # By whoever saw it first, the third host included: the others hear of it and need not look.
        assert any("lowering the MTU" in node.log() for node in cluster)
        wait_until(lambda: ways(one) == {"open"}, 15, what="open again")
    finally:
        for node in (one, two):
            inside(node, "nft", "delete", "table", "inet", "narrow")


def test_networks_stay_apart_though_somebody_flushes_all_rules(cluster):
    """Among them the engine's, which it makes anew when it starts."""
    one, two, _ = cluster
    for name in ("app", "other"):
        one.docker("network", "create", name)
    networked(one, one, "first")
    networked(one, one, "stranger", "other")
    networked(one, two, "second")
    stranger, second = address(one, "stranger", "other"), address(two, "second")
    for program in ("iptables", "iptables-legacy"):
        inside(one, program, "-P", "FORWARD", "ACCEPT")
        inside(one, program, "-F", "FORWARD")
    inside(one, "nft", "flush", "ruleset")
    try:
        wait_until(lambda: "table inet drover" in inside(one, "nft", "list", "tables"), 5, what="ours are back")
        wait_until(lambda: reaches(one, "first", second), 5, what="what belongs together goes on")
        assert not reaches(one, "first", stranger)
    finally:
        one.host.stop()
        one.host.up()


def test_a_bridge_that_the_engine_left_behind_does_not_take_the_subnet_of_a_new_network(cluster):
    one, two, _ = cluster
    leftover = "drv-b0123456789"
    inside(one, "ip", "link", "add", leftover, "up", "type", "bridge")
    inside(one, "ip", "address", "add", "10.77.0.1/24", "dev", leftover)
    one.docker("network", "create", "--subnet", "10.77.0.0/24", "app")
    networked(one, one, "first")
    networked(one, two, "second")
    wait_until(lambda: leftover not in inside(one, "ip", "link"), what="the bridge is removed")
    assert "dev drv-b" in inside(one, "ip", "route", "get", address(one, "first"))
    wait_until(lambda: reaches(two, "second", address(one, "first")))


def test_networks_of_one_name_from_both_sides_of_a_split(cluster):
    one, two, three = cluster
    three.host.cut()
    try:
        wait_until(lambda: list(three.states().values()).count("down") == 2, 20, what="it is alone")
        ids = [node.docker("network", "create", "app") for node in (one, three)]
        networked(one, one, "first")
        networked(one, two, "second")
        networked(three, three, "third")
    finally:
        three.host.mend()
    await_agreement(cluster, 30)
    second, third = address(two, "second"), address(three, "third")
    for node in cluster:
        wait_until(lambda: ids == sorted(  # noqa: B023
            (each["Id"] for each in node.api.get("/networks").json() if each["Name"] == "app"),  # noqa: B023
            key=ids.index), 10, what="both are known")  # fmt: skip
        assert node.api.get("/networks/app").json()["Id"] == ids[0], "the first one is meant on all nodes"
    wait_until(lambda: reaches(one, "first", second), 5, what="its containers reach each other")
    assert second == third or not reaches(one, "first", third)
    warning = f"docker network rm {ids[1][:12]}"
    assert any(warning in each for each in two.api.get("/info").json()["Warnings"])
    refused = two.cli("network", "rm", "app")
    assert b"network app is ambiguous (2 matches found based on name)" in refused.stderr
    one.docker("rm", "--force", "third")
    one.docker("network", "rm", ids[1][:12])
    assert not any(warning in each for each in two.api.get("/info").json().get("Warnings") or [])
    assert reaches(one, "first", second)
