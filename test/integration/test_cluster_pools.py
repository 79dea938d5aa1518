"""Node pools on real engines. The provider "lab" adds and deletes hosts of contrib/lab."""

import json
import os
import signal

import pytest

from conftest import LAB_NAME
from harness import access
from harness.engine import wait_until
from harness.knot import Knot
from harness.plugin import drover, error, rows
from harness.pools import DnsClient, PoolLab, add_zone, leader, pool
from harness.services import ask, await_running, service

pytestmark = pytest.mark.slow

WEBHOOKS = 8098
SHOP = "shop.example.test"
DEFAULT_TTL = 60

# /node is the name of the task's node, and /cgi-bin/work uses some CPU time.
SERVER = """
mkdir -p /www/cgi-bin && cd /www && hostname >node
printf '#!/bin/sh\\ni=0; while [ $i -lt 10000 ]; do i=$((i+1)); done; echo; echo done\\n' >cgi-bin/work
chmod +x cgi-bin/work && exec httpd -f
"""


@pytest.fixture(autouse=True)
def _clean_engine():
    """Replaces the fixture of conftest.py, because each test has a lab of its own."""


@pytest.fixture
def hosts(request, workdir, config_dir):
    """A cluster of one host, or of as many as the test's parameter says."""
    flags = (f"--webhook-listen=127.0.0.1:{WEBHOOKS}", *access.ACCESS_ARGS)
    with PoolLab(f"{LAB_NAME}p", getattr(request, "param", 1), workdir, config_dir, *flags) as lab:
        yield lab


def create(node, *flags):
    drover(node, "pool", "create", "workers", "--provider", "lab", *flags)


def shop(node, *flags):
    service(node, "shop", "--hostname", "{{.Node.Hostname}}", "--container-label", f"io.drover.lb.shop.host={SHOP}",
            *flags, command=("sh", "-c", SERVER))


def await_route(via, server):
    wait_until(lambda: ask(via.host, f"-H Host:{SHOP} http://127.0.0.1/node") == [server.name], 60, what="the route")


def test_scale_by_hand(hosts):
    one = hosts.nodes[0]
    create(one, "--label", "tier=batch")
    drover(one, "pool", "scale", "workers=2", timeout=180)
    added = hosts.await_size(one, "workers", 2)
    assert {each["NodeID"] for each in pool(one, "workers")["Instances"]} == {each.id() for each in added}
    service(one, "batch", "--constraint", "node.labels.tier==batch", "--mode", "global")
    assert set(await_running(one, "batch", 2, 60)) == {each.id() for each in added}

    drover(one, "pool", "scale", "workers=1", timeout=240)
    hosts.await_size(one, "workers", 1)
    drover(one, "pool", "rm", "--force", "workers", timeout=240)
    wait_until(lambda: not one.api.get("/drover/pools").json(), 240, every=0.5, what="the pool is removed")
    assert not hosts.added()
    assert one.states() == {one.name: "ready"}


def test_scale_by_webhook(hosts):
    one = hosts.nodes[0]
    assert "no such pool" in error(one, "webhook", "create", "scale-pool", "workers", "--by", "1")
    create(one, "--max", "1")

    def call(token, body=""):
        url = f"http://127.0.0.1:{WEBHOOKS}/drover/webhooks/{token}"
        return json.loads(one.host.run("curl", "--silent", "--data", body, url))

    more = drover(one, "webhook", "create", "scale-pool", "workers", "--by", "1")
    assert call(more) == {"Pool": "workers", "Size": 1}
    assert call(more) == {"Pool": "workers", "Size": 1}, "the pool's maximum applies"
    hosts.await_size(one, "workers", 1)

    exact = drover(one, "webhook", "create", "scale-pool", "workers")
    assert "number of hosts is required" in call(exact)["message"]
    [listed] = [each for each in rows(one, "webhook", "ls") if "By" not in each]
    owner, path = access.user(one, "olga", "owner"), f"/drover/webhooks/{listed['ID']}"
    for response in (owner.post("/drover/webhooks", {"Action": "scale-pool", "Pool": "workers"}),
                     owner.post(path, {"Size": 0}), owner.call("DELETE", path)):
        assert response.status == 403 and "requires an admin" in response.message
    assert drover(one, "webhook", "run", listed["ID"], "--size", "0") == "workers scaled to 0"
    assert call(exact, '{"Size": 0}') == {"Pool": "workers", "Size": 0}


def test_a_node_with_a_volume_stays(hosts):
    one = hosts.nodes[0]
    create(one, "--cooldown", "10s", "--min", "2")
    keeper, _ = hosts.await_size(one, "workers", 2)
    keeper.docker("run", "--rm", "--label", f"io.drover.node={keeper.name}", "--volume", "data:/data",
                  "busybox", "touch", "/data/only-copy")
    drover(one, "pool", "update", "workers", "--min", "0")
    drover(one, "pool", "scale", "--detach", "workers=0")

    # The deletion of the other host shows that the pool has been scaling in.
    assert [each.name for each in hosts.await_size(one, "workers", 1, 240)] == [keeper.name]
    wait_until(lambda: "volume" in json.dumps(pool(one, "workers")), 60, every=0.5, what="the pool names the cause")
    assert "volume" in error(one, "pool", "rm", "workers", input=b"y\n")
    assert one.docker("run", "--rm", "--volume", "data:/data", "busybox", "ls", "/data") == "only-copy"

    one.docker("volume", "rm", "data")
    hosts.await_size(one, "workers", 0, 240)


@pytest.mark.parametrize("hosts", [3], indirect=True)
def test_the_leader_dies_during_a_create(hosts):
    first = wait_until(lambda: leader(hosts.nodes), 60, what="a leader")
    other = next(each for each in hosts.nodes if each is not first)
    hosts.await_voters()
    create(other, "--opt", "delay=10")
    drover(other, "pool", "scale", "--detach", "workers=1")
    wait_until(hosts.created, 60, what="the provider is creating a host")
    os.kill(first.pid, signal.SIGKILL)

    [added] = hosts.await_size(other, "workers", 1, 180)
    [instance] = pool(other, "workers")["Instances"]
    assert (instance["ProviderID"], instance["NodeID"]) == (added.name, added.id())
    hosts.up()
    wait_until(lambda: set(first.states().values()) == {"ready"}, 60, what="the former leader is back")
    hosts.await_size(first, "workers", 1)
    assert hosts.created() == [instance["Name"]]


def test_a_terminated_instance_leaves_without_a_quorum(hosts):
    one = hosts.nodes[0]
    create(one, "--min", "2")
    lost = hosts.await_size(one, "workers", 2)
    hosts.await_voters()
    for each in lost:
        hosts.call("cut", str(each.host.number))
    wait_until(lambda: all(one.states()[each.name] == "down" for each in lost), 60, what="both nodes are down")
    assert b"quorum" in one.cli("config", "create", "refused", "-", input=b"x").stderr
    for each in lost:
        hosts.call("remove", str(each.host.number))

    wait_until(lambda: not {each.name for each in lost} & set(one.states()), 180, every=0.5, what="their removal")
    hosts.await_size(one, "workers", 2, 180)
    # For a few seconds, a name claim also needs a majority of the earlier members.
    wait_until(lambda: one.cli("config", "create", "accepted", "-", input=b"x").returncode == 0, 60, what="a quorum")
    assert len(hosts.created()) == 4


def test_scale_on_cpu(hosts):
    """Takes over five minutes, which is how long the use must stay above the threshold."""
    one = hosts.nodes[0]
    create(one, "--min", "1", "--max", "2", "--cpu", "2")
    [first] = hosts.await_size(one, "workers", 1)
    cpus = one.api.get(f"/nodes/{first.id()}").json()["Description"]["Resources"]["NanoCPUs"] / 1e9
    service(one, "busy", "--constraint", f"node.id=={first.id()}", "--limit-cpu", f"{cpus * 0.05:.2f}",
            replicas=1, command=("sh", "-c", f"for i in $(seq {int(cpus * 0.05) + 1}); do yes >/dev/null & done; wait"))
    hosts.await_size(one, "workers", 2, 480)
    assert any("CPU" in each["Reason"] for each in pool(one, "workers")["Decisions"])


def test_the_only_task_leaves_an_idle_host_without_a_failed_request(hosts, workdir):
    one = hosts.nodes[0]
    create(one, "--min", "1", "--cooldown", "10s")
    [added] = hosts.await_size(one, "workers", 1)
    one.docker("node", "update", "--availability", "pause", one.name)
    shop(one)
    await_route(one, added)
    one.docker("node", "update", "--availability", "active", one.name)

    with Knot(one.host, workdir) as knot:
        add_zone(one, knot, "--ttl", "20")
        wait_until(lambda: len(knot.values(SHOP)) == 2, 60, every=0.2, what="both addresses")
        with DnsClient(one.host, knot, SHOP, "/node", 20) as client:
            drover(one, "pool", "update", "workers", "--min", "0")
            hosts.await_size(one, "workers", 0, 240)
            client.await_more()
    assert client.failed == []
    assert {body for _, body in client.served} == {added.name, one.name}


def test_a_host_stays_while_its_zone_fails(hosts, workdir):
    one = hosts.nodes[0]
    create(one, "--min", "1", "--cooldown", "10s")
    [added] = hosts.await_size(one, "workers", 1)
    shop(one, "--constraint", f"node.id=={one.id()}")
    await_route(one, one)
    with Knot(one.host, workdir) as knot:
        add_zone(one, knot, "--ttl", "1")
        assert added.host.address in knot.values(SHOP)
    drover(one, "pool", "update", "workers", "--min", "0")
    wait_until(lambda: "which is not in sync" in json.dumps(pool(one, "workers")), 120, every=0.5, what="the cause")
    assert [each.name for each in hosts.added()] == [added.name]

    drover(one, "zone", "rm", "--force", knot.zones[0])
    hosts.await_size(one, "workers", 0, 240)


def test_load_adds_a_host_that_serves_and_leaves_without_a_failed_request(hosts, workdir, note):
    one = hosts.nodes[0]
    create(one, "--max", "1", "--cooldown", "15s")
    # Two tasks fit on a host, so the third is pending.
    reserved = one.api.get(f"/nodes/{one.id()}").json()["Description"]["Resources"]["NanoCPUs"] * 0.4 / 1e9
    shop(one, "--reserve-cpu", f"{reserved:.1f}",
         "--container-label", "io.drover.autoscale=min=1,max=3,cpu=4,interval=5s,cooldown=10s")
    await_route(one, one)

    with Knot(one.host, workdir) as knot:
        add_zone(one, knot)
        wait_until(lambda: knot.values(SHOP) == [one.host.address], 60, every=0.2, what="the first record")
        with DnsClient(one.host, knot, SHOP, "/node", DEFAULT_TTL) as client:
            with DnsClient(one.host, knot, SHOP, "/cgi-bin/work", DEFAULT_TTL) as load:
                [added] = hosts.await_size(one, "workers", 1, 180)
                assert any("pending" in each["Reason"] for each in pool(one, "workers")["Decisions"])
                wait_until(lambda: client.served[added.host.address, added.name], 60, what="the new host serves")
                assert knot.values(SHOP) == sorted([one.host.address, added.host.address])
                await_running(one, "shop", 3, 60)
            hosts.await_size(one, "workers", 0, 300)
            assert knot.values(SHOP) == [one.host.address]
            await_running(one, "shop", 1, 60)
            client.await_more()
    assert (client.failed, load.failed) == ([], [])
    note(f"pools: {client.served.total() + load.served.total()} requests, none failed")
