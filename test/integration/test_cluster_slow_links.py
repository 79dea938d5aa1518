"""A cluster whose hosts are far apart: 150 ms of delay each way, 30 ms of jitter, and 2% loss."""

import os
import tempfile
import time
from pathlib import Path

import pytest

from harness import plugin
from harness.cluster import Lab, Node, await_agreement
from harness.engine import wait_until
from harness.services import await_running

SECONDS = int(os.environ.get("DROVER_TEST_SLOW_SECONDS", 600))
STACK = b"""
services:
  web:
    image: busybox
    init: true
    command: [httpd, -f, -h, /etc]
    ports: ["8080:80"]
    environment: {RELEASE: "%d"}
    deploy: {replicas: 3}
"""


@pytest.fixture
def distant(lab, workdir, config_dir):
    """Three hosts. A packet between two of them passes both of their links, so each link has half."""
    own = Lab(f"{lab.name}s", 3)
    own.up()
    directory = Path(tempfile.mkdtemp(prefix="s", dir=workdir))
    nodes = [Node(host, directory / str(host.number), config_dir) for host in own.hosts]
    try:
        for host in own.hosts:
            own.call("slow", str(host.number), "75", "15", "1")
        yield [each.start() for each in nodes]
    finally:
        for each in nodes:
            if each.process:
                each.stop()
        own.down()


@pytest.mark.timeout(SECONDS + 600)
def test_no_node_is_declared_down_and_a_stack_deploys(distant, note):
    one, two, three = distant
    one.init()
    for each in (two, three):
        each.joined(one)
    await_agreement(distant, 30)
    began = time.monotonic()
    for release, via in enumerate((two, three)):
        plugin.drover(via, "stack", "deploy", "-f", "-", "shop", input=STACK % release, timeout=180)
        await_running(one, "shop_web", 3)
    fetch = f"curl -fsm10 http://{three.host.address}:8080/hostname || true"
    wait_until(lambda: one.host.run("sh", "-c", fetch), 30, what="the published port")
    assert "failure" not in plugin.drover(one, "doctor", status=None, timeout=120)
    round_trip = one.api.get(f"/nodes/{two.name}").json()["Drover"]["RoundTripMicroseconds"] / 1000
    assert round_trip > 250
    lists = 0
    while time.monotonic() < began + SECONDS:
        listed = distant[lists % 3].cli("ps", "--format={{.Status}}")
        assert listed.stdout.count(b"Up ") == 3 and not listed.stderr, listed
        lists += 1
        time.sleep(2)
    statuses = [each.get("status") for node in distant for each in node.log_records() if each["message"] == "member"]
    note(f"with a round trip of {round_trip:.0f} ms, {statuses.count('suspect')} suspicions in {SECONDS} s")
    assert "alive" in statuses and "failed" not in statuses
    assert not [each for node in distant for each in node.log_records() if "accepts no connections" in each["message"]]
