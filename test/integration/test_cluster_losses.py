"""Hosts are lost and come back, one after the other, while others make and remove containers."""

import contextlib
import os
import random
import statistics
import threading
import time

from harness.cluster import await_agreement, run_on
from harness.engine import wait_until
from harness.http1 import Closed

HEALS = "io.drover.reschedule=on-node-failure"
NAMES = [f"keeper{number}" for number in range(6)]


def copies(nodes):
    """How many of each run, by the word of these nodes' engines."""
    found = dict.fromkeys(NAMES, 0)
    for node in nodes:
        for each in node.direct.get("/containers/json").json():
            for name in each["Names"]:
                if name[1:] in found:
                    found[name[1:]] += 1
    return found


def load(via, over):
    """Containers come and go; what fails since a host is lost is tried no more."""
    for number in range(10_000):
        if over.is_set():
            return
        with contextlib.suppress(OSError, Closed):
            name = f"load{number}"
            via.api.post(f"/containers/create?name={name}", {"Image": "busybox", "Cmd": ["sleep", "1d"]})
            via.api.post(f"/containers/{name}/start")
            via.api.call("DELETE", f"/containers/{name}?force=1")


def test_each_container_is_there_once_however_often_hosts_are_lost(five, note):
    """DROVER_TEST_LOSSES says how often (2), DROVER_TEST_SEED which hosts. Each is cut off; every
    other one loses its droverd as well."""
    losses, draw = int(os.environ.get("DROVER_TEST_LOSSES", "2")), random.Random(int(os.environ.get("DROVER_TEST_SEED", "1")))
    for name in NAMES:
        five[0].docker("run", "--detach", "--init", "--name", name, "--label", HEALS, "busybox", "sleep", "1d")
    for node in five:
        run_on(node, node, f"data{node.host.number}", "sh", "-c", f"echo {node.name} >>/d/file; exec sleep 1d",
               Labels=dict([HEALS.split("=")]), HostConfig={"Binds": [f"data{node.host.number}:/d"]})  # fmt: skip
    took, twice = [], []
    for loss in range(losses):
        lost = draw.choice([each for each in five if any(copies([each]).values())])
        rest = [each for each in five if each is not lost]
        over = threading.Event()
        busy = threading.Thread(target=load, args=(draw.choice(rest), over))
        busy.start()
        began = time.monotonic()
        lost.host.cut()
        try:
            if loss % 2:
                lost.kill_hard()
            most = dict.fromkeys(NAMES, 0)

            def all_run(rest=rest, most=most):
                now = copies(rest)
                most |= {name: max(count, most[name]) for name, count in now.items()}
                return set(now.values()) == {1}

            wait_until(all_run, 40, what="all run on those that are left")
            took.append(time.monotonic() - began)
            assert set(most.values()) == {1}, f"more than one at a time: {most}"
        finally:
            over.set()
            lost.host.mend()
            began = time.monotonic()
            if loss % 2:
                lost.start()
            busy.join()
        wait_until(lambda: set(copies(five).values()) == {1}, 40, what=lambda: f"one each: {copies(five)}")
        twice.append(time.monotonic() - began)
        await_agreement(five, 20)
    for node in five:
        name = f"data{node.host.number}"
        assert five[0].docker("exec", name, "cat", "/d/file") == node.name
        assert node.direct.docker("volume", "ls", "--quiet") == name
    note(f"{losses} hosts lost under load: all ran elsewhere after {statistics.median(took):.1f} s, at most {max(took):.1f} s; "
         f"old copies ended {statistics.median(twice):.1f} s after their host was back, at most {max(twice):.1f} s")  # fmt: skip
