"""A cluster of commit 4bd07b6, which stored membership only, comes back when all its droverds are replaced.

With DROVER_TEST_RECORD=1 and no fixture, the test writes test/golden/releases/4bd07b6 from that commit's droverd.
"""

import json
import os
import shutil

import pytest

from harness.cluster import await_agreement, works_together
from harness.engine import wait_until
from harness.services import await_running, cleaned, service
from harness.spanning import tidy
from test_cluster_releases import FIXTURES, join, lost_fields, nodes, start_released_cluster  # noqa: F401

COMMIT = "4bd07b6"
FIXTURE = FIXTURES / COMMIT


def view(node):
    swarm, members = node.api.get("/swarm").json(), node.api.get("/nodes").json()
    return {
        "swarm": {name: swarm[name] for name in ("ID", "CreatedAt", "Spec", "JoinTokens", "TLSInfo")},
        "nodes": {each["ID"]: {name: each[name] for name in ("CreatedAt", "Spec")} for each in members},
    }


def record(nodes):  # noqa: F811
    """The third node is removed, so that the state has a removed member."""
    one, two, removed = nodes
    for node in nodes:
        node.command = [word for word in node.command if not str(word).startswith(("--acme", "--webhook"))]
    start_released_cluster(nodes, COMMIT)
    one.docker("node", "update", "--label-add", "zone=a", "--availability", "pause", two.name)
    one.docker("swarm", "join-token", "--rotate", "worker")
    removed.stop()
    wait_until(lambda: one.states()[removed.name] == "down", 30)
    one.docker("node", "rm", removed.name)
    await_agreement([one, two])
    wait_until(lambda: view(one) == view(two), what=lambda: lost_fields(view(one), view(two)))
    expected = json.dumps(view(one), indent=1, sort_keys=True)
    for node in (one, two):
        node.stop()
        shutil.copytree(node.directory / "state", FIXTURE / node.name)
    (FIXTURE / "expected.json").write_text(expected + "\n")


def test_the_cluster_comes_back_whole(nodes):  # noqa: F811
    if os.environ.get("DROVER_TEST_RECORD") == "1" and not FIXTURE.exists():
        record(nodes)
        pytest.skip(f"recorded {FIXTURE}; run the test again")
    expected = json.loads((FIXTURE / "expected.json").read_text())
    one, two, new = nodes
    for node in (one, two):
        shutil.copytree(FIXTURE / node.name, node.directory / "state")
        node.start()
    await_agreement([one, two])
    for node in (one, two):
        wait_until(lambda: not lost_fields(expected, view(node)), what=lambda: lost_fields(expected, view(node)))

    join(new.start(), one, expected["swarm"]["JoinTokens"]["Worker"])
    await_agreement(nodes)
    one.docker("node", "update", "--availability", "active", two.name)
    works_together(nodes)
    with cleaned(nodes):
        one.docker("network", "create", "--driver", "overlay", "app")
        service(one, "web", "--network", "app", "--constraint", "node.labels.zone==a")
        assert await_running(new, "web", 1)[1]["NodeID"] == two.id()
    tidy(nodes)
    for node in nodes:
        node.stop()
        node.check_log_has_no_error()
