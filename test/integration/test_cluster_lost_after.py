"""The node label io.drover.lost-after, for a host whose line drops now and then."""

import time

import pytest

from harness.cluster import await_agreement, await_voters, form
from harness.engine import wait_until
from harness.spanning import tidy

DELAY = 25


def runs(node):
    found = node.direct.get("/containers/db/json")
    return found.status == 200 and found.json()["State"]["Running"]


def set_delay(via, node, value):
    return via.cli("node", "update", "--label-add", f"io.drover.lost-after={value}", node.name)


@pytest.mark.alone
def test_both_sides_wait_and_never_run_two_copies(start_node):
    one, two, home = three = [start_node(number, "--fence-after=2s") for number in (1, 2, 3)]
    form(three)
    await_voters(three)
    assert b"not a duration" in set_delay(one, home, "5").stderr
    assert set_delay(one, home, f"{DELAY}s").returncode == 0
    one.docker("run", "-d", "--init", "--name=db", "--label=io.drover.fence=strict",
               "--label=io.drover.reschedule=on-node-failure",
               f"--label=io.drover.constraint.soft=node.name=={home.name}", "busybox", "sleep", "1d")  # fmt: skip
    started = home.direct.get("/containers/db/json").json()["State"]["StartedAt"]
    try:
        # Without the label, it would run elsewhere after 14 s.
        home.host.cut()
        time.sleep(DELAY - 5)
        assert [runs(each) for each in three] == [False, False, True]
        home.host.mend()
        await_agreement(three, 20)
        assert home.direct.get("/containers/db/json").json()["State"]["StartedAt"] == started

        home.host.cut()
        began = time.monotonic()
        # The others cannot learn of this, so it must not delay the fencing.
        assert set_delay(home, home, "1h").returncode == 0
        # Nor must a restart begin the delay again.
        time.sleep(DELAY - 5)
        home.stop()
        home.start()
        copies = []
        wait_until(lambda: copies.append(sum(map(runs, three))) or runs(one) or runs(two), 90, every=0.1,
                   what="it runs elsewhere")  # fmt: skip
        assert time.monotonic() - began > DELAY and max(copies) == 1 and 0 in copies
    finally:
        home.host.mend()
    wait_until(lambda: not home.has("db"), 30, what="the old copy is removed")
    tidy(three)
