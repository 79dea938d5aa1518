"""Tombstones of erased objects are collected, and a node with old state does not bring the objects back."""

import shutil
import subprocess

import pytest

from harness.cluster import await_agreement, form
from harness.engine import wait_until

COLLECT_AT = 1000  # ObjectOptions::collectAt
STORED, COLLECTED = "drover_object_tombstones", "drover_object_tombstones_collected_total"


def metric(node, name):
    script = "import urllib.request as u; print(u.urlopen('http://127.0.0.1:9323/metrics').read().decode())"
    lines = subprocess.check_output([*node.host.inside("net"), "/usr/bin/python3", "-c", script], text=True)
    return next(float(line.split()[1]) for line in lines.splitlines() if line.startswith(name + " "))


def erase_configs(node):
    """Leaves enough tombstones for a collection. Configs are faster than networks, as no engine takes part."""
    for number in range(COLLECT_AT):
        created = node.api.post("/configs/create", {"Name": f"c{number}", "Data": "eA=="})
        assert created.status == 201, created.body
        assert node.api.call("DELETE", f"/configs/{created.json()['ID']}").status == 204


def await_collection(nodes):
    wait_until(lambda: all(metric(each, STORED) < COLLECT_AT for each in nodes), 60, what="a collection")


def networks(node):
    found = node.api.get('/networks?filters={"type":["custom"]}').json()
    return sorted(each["Name"] for each in found if each["Name"] != "ingress")


@pytest.mark.slow
def test_a_removed_network_does_not_come_back(start_node, tmp_path):
    nodes = one, _, third = [start_node(number, "--metrics-listen=127.0.0.1:9323") for number in (1, 2, 3)]
    form(nodes)
    for name in ("kept", "removed"):
        third.docker("network", "create", name)
    third.stop()
    state, old_state = third.directory / "state", tmp_path / "state"
    shutil.copytree(state, old_state)

    # A node that is down blocks the collection.
    wait_until(lambda: one.states()[third.name] == "down", 60, what="down")
    one.docker("network", "rm", "removed")
    erase_configs(one)
    assert (metric(one, STORED), metric(one, COLLECTED)) == (COLLECT_AT + 1, 0)
    third.start()
    await_agreement(nodes, 60)
    await_collection(nodes)
    erase_configs(one)
    await_collection(nodes)
    assert metric(one, COLLECTED) == 2 * COLLECT_AT + 1

    # With its old state, the node has missed two collections, as if the cluster had forgotten it.
    third.stop()
    shutil.rmtree(state)
    shutil.copytree(old_state, state)
    third.start()
    await_agreement(nodes, 60)
    wait_until(lambda: networks(third) == ["kept"], 60, what=lambda: networks(third))
    third.docker("network", "create", "new")
    wait_until(lambda: all(networks(each) == ["kept", "new"] for each in nodes), 60, what="the same networks")
    for name in ("kept", "new"):
        one.docker("network", "rm", name)
