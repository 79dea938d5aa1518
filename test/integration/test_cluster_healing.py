"""Containers that ask for it outlive their host."""

import contextlib
import os
import time

from harness.cluster import await_agreement
from harness.compose import Project
from harness.engine import at_once, wait_until

HEALS = "io.drover.reschedule=on-node-failure"
SERVE = "echo here > /tmp/index.html; exec httpd -f -h /tmp"


@contextlib.contextmanager
def only(node, nodes):
    """New containers go to that node, without a label that would hold them there."""
    others = [each for each in nodes if each is not node]
    for each in others:
        node.docker("node", "update", "--availability", "pause", each.name)
    try:
        yield
    finally:
        for each in others:
            node.docker("node", "update", "--availability", "active", each.name)


def where(nodes, name):
    """The nodes that have it by the word of their engines, and whether it runs there."""
    found = {}
    for node in nodes:
        answer = node.direct.get(f"/containers/{name}/json")
        if answer.status == 200 and answer.json()["Name"] == f"/{name}":
            found[node.name] = answer.json()["State"]["Running"]
    return found


def runs(node, *names):
    shown = node.containers()
    return all(name in shown and shown[name][1].startswith("Up") for name in names)


def test_what_a_lost_host_ran_goes_on_elsewhere_and_once(three, note):
    one, two, lost = three
    one.docker("network", "create", "app")
    one.docker("network", "create", "--subnet", "10.77.0.0/24", "fixed")
    with only(lost, three):
        lost.docker("run", "-d", "--init", "--name", "pinned", "--label", HEALS, "--network", "fixed",
                    "--ip", "10.77.0.50", "busybox", "sh", "-c", SERVE)  # fmt: skip
        lost.docker("run", "-d", "--init", "--name", "web", "--label", HEALS, "--network", "app",
                    "-p", "8080:80", "busybox", "sh", "-c", SERVE)  # fmt: skip
        lost.docker("run", "-d", "--init", "--name", "beside", "--label", HEALS, "--network", "container:web",
                    "busybox", "sleep", "1d")  # fmt: skip
        lost.docker("create", "--name", "stopped", "--label", HEALS, "busybox", "true")
        lost.docker("run", "-d", "--init", "--name", "data", "--label", HEALS, "-v", "data:/d", "busybox",
                    "sh", "-c", "echo kept >>/d/file; exec sleep 1d")  # fmt: skip
        lost.docker("run", "-d", "--init", "--name", "cache", "--label", HEALS, "--label", "io.drover.volumes=empty",
                    "-v", "cache:/d", "-v", "/nameless", "busybox", "sh", "-c",
                    "ls /d > /seen; touch /d/old; exec sleep 1d")  # fmt: skip
        lost.docker("run", "-d", "--init", "--name", "plain", "busybox", "sleep", "1d")
    with only(one, three):
        one.docker("run", "-d", "--init", "--name", "other", "--label", HEALS, "busybox", "sleep", "1d")
    names = set(one.containers())
    told = one.api.post(f"/drover/heal?dry-run&node={lost.name}").json()["Containers"]
    reasons = {each["Name"]: each["Reason"] for each in told}
    assert reasons == {"web": "", "beside": "", "stopped": "", "cache": "", "pinned": "", "data": "it has a local volume on that node",
                       "plain": "rescheduling is not enabled for it (label io.drover.reschedule)"}  # fmt: skip
    assert all(bool(each["To"]) == (not each["Reason"]) and each["To"] != lost.name for each in told), told
    began = time.monotonic()
    lost.host.cut()
    try:
        wait_until(lambda: runs(one, "web", "beside", "cache", "pinned"), 20, what="running elsewhere")
        note(f"what a lost host ran goes on elsewhere after {time.monotonic() - began:.1f} s")
        wait_until(lambda: "stopped" in {**where([one], "stopped"), **where([two], "stopped")} or
                   where((one, two), "stopped"), what="made again")  # fmt: skip
        wait_until(lambda: two.containers()["data"][1] == "Host Down (it has a local volume on that node)", what="the reason")
        wait_until(lambda: set(two.containers()) == names, what="all have their names")
        shown = two.containers()
        assert shown["plain"][1] == "Host Down" and shown["stopped"][1] == "Created"
        assert len(where((one, two), "web")) == 1 and where((one, two), "web") == where((one, two), "beside")
        assert one.docker("exec", "cache", "cat", "/seen") == ""
        for node in (one, two):
            page = node.docker("run", "--rm", "--network", "fixed", "busybox", "wget", "-qO-", "http://10.77.0.50")
            assert page == "here"
        assert one.docker("run", "--rm", "--network", "app", "busybox", "wget", "-qO-", "http://web") == "here"
        # The one that is cut off sees the others as lost, and is too few to act on it.
        assert where([lost], "other") == {}
    finally:
        lost.host.mend()
    await_agreement(three)
    for name in ("web", "beside", "stopped", "cache", "pinned"):
        wait_until(lambda: list(where(three, name)) != [] and lost.name not in where(three, name), 30,
                   what=f"one {name}")  # fmt: skip
        assert len(where(three, name)) == 1
    assert where(three, "data") == where(three, "plain") == {lost.name: True}
    assert where(three, "other") == {one.name: True}
    for node in three:
        wait_until(lambda: set(node.containers()) == names and runs(node, "web", "beside", "data"), what="known")
    assert one.docker("exec", "data", "cat", "/d/file") == "kept"
    assert lost.direct.docker("run", "--rm", "-v", "cache:/d", "busybox", "ls", "/d") == "old"


def test_classic_swarms_cases_and_a_host_that_boots_again(three):
    """Its engine starts the old container before its droverd knows better."""
    one, two, lost = three
    heals = ("--env", "reschedule:on-node-failure")
    lost.docker("node", "update", "--label-add", "disk=ssd", lost.name)
    with only(lost, three):
        for name, options in (("web", (*heals, "--restart", "always", "-p", "8080:80")), ("off", ("--env", "reschedule:off")),
                              ("picky", (*heals, "--env", "constraint:disk==ssd")),
                              ("held", (*heals, "--env", f"constraint:node=={lost.name}"))):  # fmt: skip
            lost.docker("run", "-d", "--init", "--name", name, *options, "busybox", "sh", "-c", SERVE)
    old = lost.containers()["web"][0]
    wait_until(lambda: len(one.api.post(f"/drover/heal?dry-run&node={lost.name}").json()["Containers"]) == 4, what="known")
    lost.host.cut()
    try:
        lost.kill_hard()
        wait_until(lambda: any(where((one, two), "web").values()), 30, what="running elsewhere")
        wait_until(lambda: one.host.run("sh", "-c", "curl -sm1 http://127.0.0.1:8080 || true") == "here\n", what="its port")
        assert two.docker("inspect", "--format", "{{.Name}}", old) == "/web"
        assert one.containers()["off"][1] == "Host Down"
        for node in (one, two):
            wait_until(lambda: "constraint" in node.containers()["held"][1], what=node.containers)
        one.docker("node", "update", "--label-add", "disk=ssd", two.name)
        wait_until(lambda: where([two], "picky") == {two.name: True}, 20, what="it runs when a node fits")
        lost.host.stop()
    finally:
        lost.host.mend()
        lost.host.up()
    wait_until(lambda: where([lost], "web") == {lost.name: True}, 20, what="its engine has started it")
    lost.start()
    wait_until(lambda: not lost.has("web"), 30, what="the old one is gone")
    assert list(where(three, "web").values()) == [True] and lost.has("off") and lost.has("held")


def test_units_restart_counts_and_an_image_that_is_gone(three):
    one, two, lost = three
    run = ("run", "-d", "--init", "--label", HEALS)
    empty = "--label=io.drover.volumes=empty"
    fails_twice = "echo >>/runs; [ $(wc -l </runs) -gt 2 ] && exec sleep 1d"
    lost.direct.docker("tag", "busybox", "localhost:5000/rare")
    with only(lost, three):
        lost.docker(*run, "--name", "shaky", "--restart", "on-failure", "busybox", "sh", "-c", fails_twice)
        lost.docker(*run, "--name", "rare", "localhost:5000/rare", "sleep", "1d")
        lost.docker(*run, "--name", "store", empty, "-v", "/d", "busybox", "sleep", "1d")
        lost.docker(*run, "--name", "reader", empty, "--volumes-from", "store", "busybox", "sleep", "1d")
        for service, *options in (("side",), ("logs",), ("main", "-l", HEALS, "-l", "io.rancher.sidekicks=side,logs"),
                                  ("files", empty, "-v", "/d"),
                                  ("user", empty, "-l", HEALS, "-l", "io.rancher.sidekicks=files", "--volumes-from", "files"),
                                  ("disk", "-v", "disk:/d"), ("held", "-l", HEALS, "-l", "io.rancher.sidekicks=disk")):  # fmt: skip
            lost.docker("run", "-d", "--init", "--name", service, "--label=com.docker.compose.project=unit", *options,
                        f"--label=com.docker.compose.service={service}", "--label=com.docker.compose.container-number=1",
                        "busybox", "sleep", "1d")  # fmt: skip
    units = [("shaky",), ("store", "reader"), ("main", "side", "logs"), ("files", "user")]

    def restarts(node):
        return node.api.get("/containers/shaky/json").json().get("RestartCount")

    wait_until(lambda: restarts(one) == 2 and runs(one, "shaky"), what="restarted twice")
    time.sleep(1.5)  # by then its record says so
    told = {each["Name"]: each for each in one.api.post(f"/drover/heal?dry-run&node={lost.name}").json()["Containers"]}
    assert all({told[name]["To"] for name in unit} in ({one.name}, {two.name}) for unit in units), told
    assert told["held"]["Reason"] == "it must run with container disk, which is not rescheduled"
    lost.host.cut()
    try:
        wait_until(lambda: all(any(where((one, two), name).values()) for unit in units for name in unit),
                   30, what=one.containers)  # fmt: skip
        assert all(where((one, two), name) == where((one, two), unit[0]) for unit in units for name in unit)
        assert where((one, two), "held") == {}
        one.docker("exec", "store", "touch", "/d/shared")
        assert one.docker("exec", "reader", "ls", "/d") == "shared"
        wait_until(lambda: restarts(one) == restarts(two) == 4, what=lambda: f"twice more: {restarts(one)}")
        wait_until(lambda: "localhost:5000/rare" in two.containers()["rare"][1], 20, what=two.containers)
        two.direct.docker("tag", "busybox", "localhost:5000/rare")
        wait_until(lambda: any(where((one, two), "rare").values()), 20, what="it runs when somebody has its image")
    finally:
        lost.host.mend()


def test_a_host_that_comes_and_goes_leaves_units_whole(three):
    """Only that host has the image of the followers, so it is back before they have left."""
    one, two, flaps = three
    rare, sleep = "localhost:5000/follower", ("sleep", "1d")
    flaps.direct.docker("tag", "busybox", rare)

    def run(name, *args):
        return flaps.docker("run", "-d", "--init", "--name", name, "--label", HEALS, "--label=com.docker.compose.project=unit",
                            f"--label=com.docker.compose.service={name}", "--label=com.docker.compose.container-number=1",
                            *args, *sleep)  # fmt: skip

    with only(flaps, three):
        run("joins", f"--network=container:{run('net', 'busybox')}", rare)
        run("main", "--label=io.rancher.sidekicks=side,logs", "busybox")
        run("side", rare)
        run("logs", rare)
        run("data", "-v", "data:/d", "busybox")
    flaps.docker("exec", "data", "touch", "/d/kept")
    time.sleep(1)  # by then the others have all specs

    def away(wait):
        flaps.host.cut()
        try:
            wait()
        finally:
            flaps.host.mend()
        await_agreement(three, 30)

    def ids():
        return [{each["Id"] for each in node.direct.get("/containers/json?all=1").json()} for node in three]

    away(lambda: wait_until(lambda: all(any(where((one, two), name).values()) for name in ("net", "main")), 30, what=one.containers))
    leaders = {"joins": "net", "side": "main", "logs": "main"}
    wait_until(lambda: len(ids()[2]) == 1 and all(where(three, name) == where((one, two), first) for name, first in leaders.items()),
               60, what=one.containers)  # fmt: skip
    before = ids()
    for _ in range(int(os.environ.get("DROVER_TEST_FLAPS", "1"))):
        away(lambda: time.sleep(5))
        time.sleep(5)
    assert ids() == before and sum(map(len, before)) == 6
    assert one.docker("exec", "data", "ls", "/d") == "kept"


def test_nothing_is_made_again_while_the_host_stands(three):
    """Its droverd is away alone, as for an upgrade."""
    one, two, away = three
    with only(away, three):
        made = away.docker("run", "-d", "--init", "--name", "web", "--label", HEALS, "busybox", "sleep", "1d")
    away.kill_hard()
    wait_until(lambda: one.states()[away.name] == "down", what="down")
    time.sleep(4)
    assert where((one, two), "web") == {}
    away.start()
    await_agreement(three)
    assert one.containers()["web"][0] == made


def test_who_heals_may_be_killed_at_any_time(three):
    one, two, lost = three
    names = [f"web{number}" for number in range(6)]
    with only(lost, three):
        for name in names:
            lost.docker("run", "-d", "--init", "--name", name, "--label", HEALS, "busybox", "sleep", "1d")
    healer = min((one, two), key=lambda node: node.id())
    lost.host.cut()
    try:
        wait_until(lambda: any(".moving." in name or where((one, two), name) for name in names), 20, what="begun")
        healer.kill_hard()
        healer.start()
        wait_until(lambda: runs(two, *names), 40, what="all running elsewhere")
    finally:
        lost.host.mend()
    await_agreement(three)
    wait_until(lambda: all(len(where(three, name)) == 1 and lost.name not in where(three, name) for name in names),
               40, what="one of each")  # fmt: skip
    wait_until(lambda: set(two.containers()) == set(names), what="nothing else")


def test_compose_goes_on_as_if_nothing_had_happened(three, compose_v2, tmp_path):
    one, two, lost = three
    file = tmp_path / "compose.yml"
    file.write_text(COMPOSE)
    project = Project(compose_v2, one.api, "shop", file)

    def recreated_by_up():
        before = one.containers()
        project.run("up", "--detach")
        return {name for name, (id, _) in one.containers().items() if id != before[name][0]}

    with only(lost, three):
        project.run("up", "--detach")
    assert recreated_by_up() == set()
    lost.host.cut()
    try:
        wait_until(lambda: runs(two, "shop-web-1", "shop-db-1", "shop-agent-1"), 30, what="running elsewhere")
        # Compose's hash of a container covers the id of the one whose network it uses, and that is new.
        assert recreated_by_up() == {"shop-agent-1"}
        assert recreated_by_up() == set()
        at_once(lambda: project.run("exec", "-T", "web", "ping", "-c", "1", "db", check=False) == 0)
        assert project.run("ps", "--services", "--status", "running").split() == ["agent", "db", "web"]
        assert "started" in project.run("logs", "agent")
    finally:
        lost.host.mend()
    await_agreement(three)
    wait_until(lambda: where([lost], "shop-web-1") == where([lost], "shop-db-1") == {}, 30, what="gone there")
    project.run("down")
    at_once(lambda: two.containers() == {})


COMPOSE = f"""
services:
  web:
    image: busybox
    command: sleep 1d
    init: true
    depends_on: [db]
    labels: ["{HEALS}"]
  agent:
    image: busybox
    command: sh -c 'echo started; exec sleep 1d'
    init: true
    network_mode: service:web
    labels: ["{HEALS}"]
  db:
    image: busybox
    command: sleep 1d
    init: true
    labels: ["{HEALS}"]
"""
