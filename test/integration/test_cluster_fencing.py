"""Containers of which there must never be two, though their host is cut off."""

import time

import pytest
from harness.cluster import form
from harness.engine import wait_until

FENCED = {"io.drover.fence": "strict", "io.drover.reschedule": "on-node-failure"}


def running(node, name):
    answer = node.direct.get(f"/containers/{name}/json")
    return answer.status == 200 and answer.json()["State"]["Running"]


@pytest.mark.alone
def test_a_host_that_is_cut_off_stops_them_before_others_run(start_node, note):
    one, two, lost = three = [start_node(number, "--fence-after=2s") for number in (1, 2, 3)]
    form(three)
    for node in (one, two):
        one.docker("node", "update", "--availability", "pause", node.name)
    # Without an init they ignore SIGTERM: one after the other they would be stopped too late.
    webs = [f"web{number}" for number in range(7)]
    for name, labels, mounts in (*((each, FENCED, []) for each in webs), ("data", FENCED, ["data:/d"]), ("plain", {}, [])):
        host = {"Binds": mounts}
        created = one.api.post(f"/containers/create?name={name}",
                               {"Image": "busybox", "Cmd": ["sleep", "1d"], "Labels": labels, "HostConfig": host})  # fmt: skip
        assert created.status == 201 and one.api.post(f"/containers/{name}/start").status == 204
        assert running(lost, name)
    # Its client does not hold the fence up.
    one.docker("run", "-d", "--init", "--name", "busy", "-p", "8080:80", "--label=io.drover.drain-timeout=1m",
               *(f"--label={key}={value}" for key, value in FENCED.items()), "busybox", "sh", "-c",
               "httpd; while true; do sleep 1d | nc localhost 80; done")  # fmt: skip
    webs.append("busy")
    time.sleep(1)  # by then the others have its spec
    for node in (one, two):
        one.docker("node", "update", "--availability", "active", node.name)
    lost.host.cut()
    began = time.monotonic()
    try:
        copies = []

        def moved():
            copies.extend(sum(running(each, name) for each in three) for name in webs)
            return all(running(one, name) or running(two, name) for name in webs)

        wait_until(moved, 60, every=0.05, what="it runs elsewhere")
        note(f"a fenced container of a host that was cut off ran elsewhere after {time.monotonic() - began:.0f} s")
        assert max(copies) == 1 and 0 in copies and not running(lost, "data") and running(lost, "plain")
    finally:
        lost.host.mend()
    wait_until(lambda: running(lost, "data"), 30, what="nobody has taken its place")
    wait_until(lambda: lost.direct.get("/containers/json?all=1").json() and not any(map(lost.has, webs)), 20, what="removed")
    assert [sum(running(each, name) for each in three) for name in webs] == [1] * len(webs)


def test_one_that_is_moved_is_stopped_first(three):
    one, two, leaves = three
    labels = FENCED | {"io.drover.constraint.soft": f"node.name == {leaves.name}"}
    old = one.docker("run", "-d", "--init", "--name", "web", *(f"--label={key}={value}" for key, value in labels.items()),
                     "busybox", "sleep", "1d")  # fmt: skip
    assert leaves.has("web")
    began = time.time()
    one.docker("node", "update", "--availability", "drain", leaves.name)
    wait_until(lambda: running(one, "web") or running(two, "web"), 30, what="moved")
    span = ("--since", str(began), "--until", str(time.time()), "--filter=event=start", "--filter=event=die")
    told = [line.split() for each in three
            for line in each.direct.docker("events", *span, "--format", "{{.TimeNano}} {{.Action}} {{.Actor.ID}}").splitlines()]  # fmt: skip
    assert [(action, id == old) for _, action, id in sorted(told)] == [("die", True), ("start", False)]


def test_the_label_is_read(cluster):
    answer = cluster[0].api.post("/containers/create", {"Image": "busybox", "Labels": {"io.drover.fence": "lax"}})
    assert answer.status == 400 and "strict" in answer.json()["message"]
    for policy, warnings in (("always", 1), ("no", 0)):
        body = {"Image": "busybox", "Labels": FENCED, "HostConfig": {"RestartPolicy": {"Name": policy}}}
        told = cluster[0].api.post("/containers/create", body).json()["Warnings"]
        assert sum("--restart no" in each for each in told) == warnings
