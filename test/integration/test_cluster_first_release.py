"""A cluster of commit 4bd07b6, which stored membership only, comes back when all its droverds are replaced."""

import json
import shutil

from harness.cluster import await_agreement, works_together
from harness.engine import wait_until
from harness.services import await_running, cleaned, service
from harness.spanning import tidy
from test_cluster_releases import FIXTURES, join, lost_fields, nodes  # noqa: F401

FIXTURE = FIXTURES / "4bd07b6"


def view(node):
    swarm, members = node.api.get("/swarm").json(), node.api.get("/nodes").json()
    return {
        "swarm": {name: swarm[name] for name in ("ID", "CreatedAt", "Spec", "JoinTokens", "TLSInfo")},
        "nodes": {each["ID"]: {name: each[name] for name in ("CreatedAt", "Spec")} for each in members},
    }


def test_the_cluster_comes_back_whole(nodes):  # noqa: F811
    """The state also has a third node, which was removed."""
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
