"""Nodes whose addresses change, and nodes that the others cannot reach."""

import contextlib
import shutil
import time

import pytest

from harness import plugin, timing
from harness.cluster import await_agreement, await_voters, form, run_on
from harness.engine import wait_until
from harness.spanning import address, inside, networked, reaches, tidy, ways

pytestmark = pytest.mark.usefixtures("original_addresses")


@pytest.fixture
def original_addresses(lab):
    yield
    for host in lab.hosts:
        lab.call("renumber", str(host.number), str(host.number))
        host.run("ip", "neigh", "flush", "all")


def numbered(node, number):
    return f"{node.host.address.rpartition('.')[0]}.{number}"


def renumber(node, number):
    node.host.lab.call("renumber", str(node.host.number), str(number))
    return numbered(node, number)


def status(via, node):
    return via.api.get(f"/nodes/{node.name}").json()["Status"]


def await_address(nodes, node, wanted):
    def is_known():
        return all((status(each, node)["Addr"], status(each, node)["State"]) == (wanted, "ready") for each in nodes)

    wait_until(is_known, timing.limit(15), what=lambda: [status(each, node) for each in nodes])


@contextlib.contextmanager
def closed_port(node):
    node.host.run("nft", "table inet closed { chain in { type filter hook input priority 0; tcp dport 2377 drop; }; }")
    try:
        yield
    finally:
        node.host.run("nft", "delete table inet closed")


def test_a_node_follows_its_interface_with_its_containers(three):
    one, _, moves = three
    identity = moves.id()
    one.docker("network", "create", "app")
    one.docker("network", "create", "--opt=encrypted=false", "plain")
    try:
        for network in ("app", "plain"):
            networked(one, one, f"{network}-client", network)
            networked(one, moves, f"{network}-server", network)
        before = {name: each[0] for name, each in one.containers().items()}
        with timing.within(15):
            await_address(three, moves, renumber(moves, 53))
            for network in ("app", "plain"):
                server = address(one, f"{network}-server", network)
                wait_until(lambda: reaches(one, f"{network}-client", server), 30, what=network)  # noqa: B023
        assert one.docker("exec", "app-server", "echo", "here") == "here"
        assert (moves.id(), {name: each[0] for name, each in one.containers().items()}) == (identity, before)

        moves.stop()
        new = renumber(moves, 54)
        await_address([one, moves.start()], moves, new)
        await_agreement(three, timing.limit(10))
    finally:
        tidy(three)


def test_a_clone_does_not_take_the_address_of_its_original(start_node):
    one, original, clone = (start_node(number) for number in (1, 2, 3))
    form([one, original])
    for each in (original, clone):
        each.stop()
    shutil.copytree(original.state, clone.state, dirs_exist_ok=True, ignore=shutil.ignore_patterns("*.sock"))
    original.start()
    clone.start()
    wait_until(lambda: any("a copy of another node" in each.get("reason", "") for each in clone.log_records()),
               30, what="the clone's error")  # fmt: skip
    assert "node address changed" not in clone.log_path.read_text()
    assert one.api.get(f"/nodes/{original.id()}").json()["Status"]["Addr"] == original.host.address

    # The clone stays one while the original is down.
    original.stop()
    clone.stop()
    clone.start()
    assert "copy of another node" in plugin.error(clone, "node", "set-address", "eth0")
    clone.docker("swarm", "leave", "--force")
    assert "node address changed" not in clone.log_path.read_text()
    original.start()
    clone.joined(one)
    for each in (one, original, clone):
        wait_until(lambda: ways(each) == {"open"}, 30, what="the mesh")  # noqa: B023
    assert len({inside(each, "wg", "show", "drv-wg", "public-key") for each in (original, clone)}) == 2


def test_a_clone_that_gets_its_address_while_it_runs_gives_way(start_node):
    one, original, clone = (start_node(number) for number in (1, 2, 3))
    form([one, original])
    identity = original.id()
    for each in (original, clone):
        each.stop()
    shutil.copytree(original.state, clone.state, dirs_exist_ok=True, ignore=shutil.ignore_patterns("*.sock"))
    original.start()
    clone.host.cut()
    renumber(clone, original.host.number)
    clone.start()
    renumber(clone, clone.host.number)
    wait_until(lambda: "node address changed" in clone.log_path.read_text(), what="it follows")
    clone.host.mend()
    wait_until(lambda: "a copy of another node" in clone.log_path.read_text(), 40, what="the clone's error")
    wait_until(lambda: one.api.get(f"/nodes/{identity}").json()["Status"]["Addr"] == original.host.address, 20,
               what="the original's address")  # fmt: skip
    wait_until(lambda: not inside(clone, "wg", "show", "drv-wg", "peers").strip(), what="the clone stops using the key")


def test_a_node_leaves_a_deprecated_ipv6_address_for_good(start_node):
    one, two = start_node(1), start_node(2)
    listen = ("--listen-addr", "[::]:2377")

    def set_address(node, action, text, *options):
        inside(node, "ip", "address", action, f"2001:db8::{text}/64", "dev", "eth0", "nodad", *options)

    try:
        set_address(one, "add", 1)
        set_address(two, "add", 2)
        one.docker("swarm", "init", *listen, "--advertise-addr", "2001:db8::1")
        two.docker("swarm", "join", *listen, "--advertise-addr", "2001:db8::2", "--token", one.token(), "[2001:db8::1]")
        set_address(two, "add", 22)
        set_address(two, "change", 2, "preferred_lft", "0")
        await_address([one, two], two, "2001:db8::22")
        time.sleep(8)  # the test for a clone follows after five seconds
        assert status(one, two)["Addr"] == "2001:db8::22" and "Message" not in status(two, two)
    finally:
        for each in (one, two):
            inside(each, "ip", "address", "flush", "dev", "eth0", "to", "2001:db8::/64")


@pytest.mark.alone
def test_a_node_that_listens_on_one_address_stays_up_when_it_changes(start_node):
    one, two = start_node(1), start_node(2)
    one.init()
    two.joined(one, None, "--listen-addr", "eth0")
    await_agreement([one, two])
    await_address([one, two], two, renumber(two, 55))
    assert not [each for each in one.log_records() if each.get("status") == "failed"]


def test_containers_fail_over_from_a_node_whose_address_another_one_has_taken(three):
    one, two, dead = three
    await_voters(three)
    one.docker("run", "-d", "--init", "--name=web", "--label=io.drover.reschedule=on-node-failure",
               f"--label=io.drover.constraint.soft=node.name=={dead.name}", "busybox", "sleep", "1d")  # fmt: skip
    for each in (one, two):
        wait_until(lambda: plugin.rows(each, "what-if")[0]["To"], what="it can fail over")  # noqa: B023
    dead.stop()  # its host still responds, so nothing fails over yet
    wait_until(lambda: status(one, dead)["State"] == "down", 30, what="it is down")
    renumber(dead, 59)
    await_address([one], two, renumber(two, dead.host.number))
    wait_until(lambda: one.has("web") or two.has("web"), 30, what="it runs elsewhere")


def test_nodes_move_to_another_network_one_by_one(three):
    one, two, third = three
    for each in (one, two):
        inside(each, "ip", "address", "add", f"10.97.0.{each.host.number}/24", "dev", "eth0")
    for option in ([], ["--data-path-addr"]):
        assert f"node {third.name} cannot reach" in plugin.error(two, "node", "set-address", *option, "10.97.0.2")
    inside(third, "ip", "address", "add", "10.97.0.3/24", "dev", "eth0")
    plugin.drover(two, "node", "set-address", "10.97.0.2")
    await_address(three, two, "10.97.0.2")
    time.sleep(12)  # a node that sends from two addresses was taken for two hosts after this time
    assert not [status(one, each) for each in three if "Message" in status(one, each)]


def test_one_command_repairs_a_cluster_whose_addresses_all_changed(three):
    one, two, third = three
    for each in three:
        each.stop()
    new = [renumber(each, 60 + each.host.number) for each in three]
    for each in three:
        each.start()
    wait_until(lambda: list(one.states().values()).count("down") == 2, 30, what="the others are down")
    assert "no node of this cluster responds" in plugin.error(one, "node", "set-address", "--peer", numbered(one, 99))
    assert plugin.run(one, "node", "set-address", "--peer", new[1], "--peer", new[2]) == (f"{new[0]}:2377\n", "")
    for node, wanted in zip(three, new):
        await_address(three, node, wanted)
    two.docker("network", "create", "app")
    third.docker("network", "rm", "app")


@pytest.mark.parametrize("listens_on_one_address", [False, True])
def test_an_address_is_tested_before_it_is_set(start_node, listens_on_one_address):
    one, two = start_node(1), start_node(2)
    one.init()
    two.joined(one, None, *(["--listen-addr", two.host.address] if listens_on_one_address else []))
    await_agreement([one, two])
    inside(two, "ip", "address", "add", "10.98.0.2/24", "dev", "eth0")  # the other host has no route to it
    for wrong, cause in [("10.98.0.2", "cannot reach this node"), (one.host.address, "another node has that address"),
                         ("nowhere0", "neither an IP address nor"), ("0.0.0.0", "must not be"),
                         (f"{two.host.address}:2378", "to change the port")]:  # fmt: skip
        assert cause in plugin.error(two, "node", "set-address", wrong)
    assert "name an address" in plugin.error(two, "node", "set-address")
    assert not [each for each in plugin.rows(one, "doctor", "--no-containers", status=None)
                if each["Check"] in ("peer-api", "gossip") and each["Status"] != "ok"]  # fmt: skip

    new = numbered(two, 52)
    inside(two, "ip", "address", "add", f"{new}/24", "dev", "eth0")
    assert plugin.drover(two, "node", "set-address", new) == f"{new}:2377"
    await_address([one, two], two, new)
    one.docker("rm", "-f", run_on(one, two, "web"))


def test_doctor_names_an_address_that_is_gone(start_node):
    one = start_node(1)
    inside(one, "ip", "address", "add", "10.98.0.1/24", "dev", "eth0")
    form([one])
    plugin.drover(one, "node", "set-address", one.host.address)
    inside(one, "ip", "address", "del", f"{one.host.address}/24", "dev", "eth0")
    gone = f"{one.host.address} is no longer on interface eth0, which has 10.98.0.1"
    wait_until(lambda: gone in plugin.drover(one, "doctor", "--no-containers", status=None), 20, what="the finding")
    assert "--force" in plugin.error(one, "node", "set-address", "10.97.0.1")
    assert plugin.drover(one, "node", "set-address", "eth0") == "10.98.0.1:2377"
    wait_until(lambda: "Message" not in status(one, one), what="the error ends")


def test_a_host_that_cannot_be_reached_does_not_join(start_node):
    one, two = start_node(1), start_node(2)
    one.init()
    refused = two.join(one, None, "--advertise-addr", one.host.address)
    assert refused.returncode == 1 and b"another host has that address" in refused.stderr
    with closed_port(two):
        refused = two.join(one)
    assert refused.returncode == 1 and b"allow TCP port 2377" in refused.stderr
    assert list(one.states()) == [one.name] and two.swarm()["LocalNodeState"] == "inactive"
    two.joined(one)


def test_a_node_that_accepts_no_connections_is_not_ready(three):
    one, two, closed = three
    closed.stop()
    with closed_port(closed):
        closed.start()
        wait_until(lambda: status(one, closed)["State"] == "disconnected", 60, what=lambda: status(one, closed))
        assert "set-address" in status(one, closed)["Message"] and one.nodes()[closed.name][0] == "Disconnected"
        refused = one.cli("create", f"--label=io.drover.constraint=node.name=={closed.name}", "busybox")
        assert refused.returncode != 0 and b"accepts no connections" in refused.stderr
    await_agreement([one, two, closed], timing.limit(15))
