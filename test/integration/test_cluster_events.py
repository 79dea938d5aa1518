"""Event streams and the doctor describe the cluster, and not one engine's part of it."""

import contextlib
import json

import pytest

from harness.cluster import form
from harness.engine import wait_until
from harness.http1 import Closed
from harness.plugin import run
from harness.spanning import networked, tidy


@contextlib.contextmanager
def subscribed(node, query=""):
    """Yields an iterator over the events of GET /events, once the headers have arrived."""

    def events(connection):
        while chunk := connection.read_chunk():
            yield from map(json.loads, chunk.splitlines())

    with node.api.connect() as connection:
        connection.request("GET", f"/events{query}")
        assert connection.read_head().status == 200
        yield events(connection)


def test_a_stream_ends_when_its_host_joins_or_leaves(start_node):
    one, two = start_node(1), start_node(2)
    with subscribed(one) as before_init, subscribed(two) as before_join:
        form([one, two])
        for stream in (before_init, before_join):
            with pytest.raises(Closed):
                list(stream)
    with subscribed(two) as before_leave, subscribed(one, '?filters={"type":["volume"]}') as other:
        two.docker("swarm", "leave", "--force")
        with pytest.raises(Closed):
            list(before_leave)
        two.direct.docker("volume", "create", "outside")
        one.direct.docker("volume", "create", "inside")
        assert next(other)["Actor"]["ID"] == "inside"
    two.direct.docker("volume", "rm", "outside")
    one.direct.docker("volume", "rm", "inside")


def test_a_network_is_created_and_destroyed_once(cluster, one, two):
    def history():
        events = one.api.get("/drover/history/events").json()["Events"]
        return [(each["Action"], each["Actor"]["ID"]) for each in reversed(events)
                if each["Type"] == "network" and each["Action"] in ("create", "destroy")]  # fmt: skip

    with subscribed(two, '?filters={"type":["network"],"event":["create","destroy"]}') as stream:
        network = one.docker("network", "create", "app")
        # The first node loses its unused part, as it does after ten minutes, and gets it again.
        one.direct.docker("network", "rm", "app")
        for node in (one, two):
            networked(one, node, node.name)
            one.docker("rm", "--force", node.name)
        one.direct.docker("network", "rm", "app")
        one.docker("network", "rm", "app")
        local = one.direct.docker("network", "create", "app")
        events = [next(stream) for _ in range(3)]
    expected = [("create", network), ("destroy", network), ("create", local)]
    assert [(each["Action"], each["Actor"]["ID"]) for each in events] == expected
    wait_until(lambda: history() == expected, what=history)
    tidy(cluster)


def test_the_routes_of_a_named_bridge_are_no_overlap(cluster, one):
    one.docker("network", "create", "--opt", "com.docker.network.bridge.name=named0", "app")
    networked(one, one, "web")
    assert "named0" in one.host.run("ip", "route")
    report = run(one, "doctor", "--format", "json", status=None)[0]
    assert "no network overlaps" in report and "overlaps the route" not in report
    tidy(cluster)
