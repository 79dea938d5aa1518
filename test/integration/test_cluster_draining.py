"""docker node update --availability drain: what may leave a node does, and clients notice nothing."""

import subprocess
import threading
import time
from pathlib import Path

import pytest
from harness.engine import wait_until
from harness.spanning import inside

LEAVES = "io.drover.reschedule=on-node-failure"
SERVE = "echo here > /tmp/index.html; exec httpd -f -h /tmp"


def message(node, of):
    return node.api.get(f"/nodes/{of.id()}").json()["Status"].get("Message", "")


@pytest.mark.alone
def test_a_drained_node_is_emptied_without_a_gap(three, note):
    one, two, leaves = three
    one.docker("network", "create", "app")
    for node in (one, two):
        one.docker("node", "update", "--availability", "pause", node.name)
    web = ("--network", "app", "--label", LEAVES, "--label", "io.drover.health.http=80/")
    old = one.docker("run", "-d", "--init", "--name", "web", *web, "-p", "8080:80", "busybox", "sh", "-c", SERVE)
    one.docker("run", "-d", "--init", "--name", "other", "--label", LEAVES, "busybox", "sleep", "1d")
    one.docker("run", "-d", "--init", "--name", "data", "--label", LEAVES, "-v", "data:/d", "busybox", "sleep", "1d")
    one.docker("run", "-d", "--init", "--name", "plain", "busybox", "sleep", "1d")
    for node in (one, two):
        one.docker("node", "update", "--availability", "active", node.name)
    one.docker("run", "-d", "--init", "--name", "asks", "--network", "app", "--label", f"io.drover.node={one.name}",
               "busybox", "sleep", "1d")  # fmt: skip
    wait_until(lambda: one.containers()["web"][1].endswith("(healthy)"), what="healthy")
    by_name, by_port, over = [], [], threading.Event()

    def ask():
        while not over.is_set():
            by_name.append(one.cli("exec", "asks", "timeout", "5", "wget", "-qO-", "http://web").stdout.strip())
            by_port.append(inside(one, "curl", "-s", "-m", "5", "http://127.0.0.1:8080", check=False).strip())

    asking = threading.Thread(target=ask)
    asking.start()
    began = time.time()
    try:
        one.docker("node", "update", "--availability", "drain", leaves.name)
        wait_until(lambda: not leaves.has("web") and not leaves.has("other"), 40, what="left")
    finally:
        over.set()
        asking.join()
    lost = sum(not answer for answer in by_name + by_port)
    note(f"a container left a drained node while it was asked {2 * len(by_name)} times, {lost} of them in vain")
    assert len(by_name) > 5 and set(by_name) == {b"here"} and set(by_port) == {"here"}
    # The old one goes first, then the new one gets its name.
    expected = {"web", "other", "data", "plain", "asks"}
    wait_until(lambda: set(two.containers()) == expected, 5, what=lambda: f"all names: {set(two.containers())}")
    shown = two.containers()
    assert all(status.startswith("Up") for _, status in shown.values())
    assert leaves.has("data") and leaves.has("plain")
    for id in (old, old[:12]):
        assert two.docker("inspect", "--format", "{{.Name}}", id) == "/web"
    assert two.docker("exec", old, "cat", "/tmp/index.html") == "here"
    for node in three:
        told = message(node, leaves)
        assert "2 containers stay" in told and "data (it has a local volume on that node)" in told, told
    listed = two.docker("node", "ps", "--no-trunc", "--format", "{{.Name}} {{.Image}} {{.Error}}", leaves.name)
    assert sorted(listed.splitlines()) == ['data.1 busybox "it has a local volume on that node"',
                                           'plain.1 busybox "its labels do not allow moving it"']  # fmt: skip

    def progress():
        return two.docker("events", "--since", str(began), "--until", str(time.time()), "--filter", "type=node")

    wait_until(lambda: "drain=2 containers stay" in progress(), 5, what=progress)
    assert "containers to be moved" in progress()
    one.docker("node", "update", "--availability", "active", leaves.name)
    wait_until(lambda: message(one, leaves) == "", what="nothing to say")


# Ends at once, unless somebody makes a file in it during the first second.
ONCE = "i=0; while [ ! -e /stays ]; do i=$((i+1)); [ $i -gt 10 ] && exit 1; sleep 0.1; done; exec sleep 1d"


def test_one_with_an_address_of_its_own_keeps_it(three, note):
    """It is stopped before the next one starts, and starts again if that one does no good."""
    one, two, leaves = three
    one.docker("network", "create", "--subnet", "10.30.0.0/24", "app")
    here = f"io.drover.constraint.soft=node.name == {leaves.name}"
    on = ("--init", "--network", "app", "--label", LEAVES, "--label", here)
    one.docker("run", "-d", "--name", "web", "--ip", "10.30.0.77", *on, "busybox", "sleep", "1d")
    one.docker("run", "-d", "--name", "wishes", "--label", "io.rancher.container.requested_ip=10.30.0.77,10.30.0.79", *on,
               "busybox", "sleep", "1d")  # fmt: skip
    one.docker("run", "-d", "--name", "once", "--ip", "10.30.0.78", *on, "busybox", "sh", "-c", ONCE)
    one.docker("exec", "once", "touch", "/stays")
    one.docker("run", "-d", "--init", "--name", "asks", "--network", "app", "--label", f"io.drover.node={one.name}",
               "busybox", "sleep", "1d")  # fmt: skip
    assert leaves.has("web") and leaves.has("once")

    def answers(address):
        return one.cli("exec", "asks", "ping", "-c1", "-W1", address).returncode == 0

    one.docker("node", "update", "--availability", "drain", leaves.name)
    wait_until(lambda: not leaves.has("web"), 30, what="left")
    began = time.monotonic()
    wait_until(lambda: answers("10.30.0.77"), 5, what="the address")
    note(f"a container with an address of its own answered {time.monotonic() - began:.1f} s after it had left")
    wait_until(lambda: any("exited or restarted" in node.log() for node in three), 30, what="tried in vain")
    assert leaves.has("once")
    for node in three:
        wait_until(lambda: "once (its replacement" in message(node, leaves), what=lambda: message(node, leaves))
    wait_until(lambda: answers("10.30.0.78"), 5, what="it runs again")
    for name, address in {"web": "10.30.0.77", "wishes": "10.30.0.79"}.items():
        wait_until(lambda: not leaves.has(name), 30, what="left")
        assert two.docker("inspect", "--format", "{{.NetworkSettings.Networks.app.IPAddress}}", name) == address


def unit_on(node, name, *args):
    """A container of the Compose project unit, on that node as long as it takes any."""
    return node.docker("run", "-d", "--init", "--name", name, f"--label=io.drover.constraint.soft=node.name == {node.name}",
                       "--label=com.docker.compose.project=unit", f"--label=com.docker.compose.service={name}",
                       "--label=com.docker.compose.container-number=1", *args)  # fmt: skip


def test_containers_that_belong_together_leave_together(three):
    one, two, leaves = three
    may, empty, sleep = f"--label={LEAVES}", "--label=io.drover.volumes=empty", ("busybox", "sleep", "1d")
    # The one that has the port and the check is not the one that answers.
    unit_on(leaves, "net", may, "-p", "8080:80", "--label=io.drover.health.http=80/", *sleep)
    unit_on(leaves, "server", may, "--network=container:net", "busybox", "sh", "-c", SERVE)
    unit_on(leaves, "files", empty, "-v", "cache:/d", *sleep)
    unit_on(leaves, "logs", *sleep)
    unit_on(leaves, "main", may, empty, "--label=io.rancher.sidekicks=files,logs", "--volumes-from=files", *sleep)
    unit_on(leaves, "db", may, *sleep)
    unit_on(leaves, "linker", may, "--link=db", *sleep)
    unit_on(leaves, "held", may, "--label=io.rancher.sidekicks=disk", *sleep)
    unit_on(leaves, "disk", "-v", "disk:/d", *sleep)
    units = [("net", "server"), ("files", "main", "logs"), ("db", "linker")]
    everybody = {name for unit in units for name in unit} | {"held", "disk"}
    assert all(map(leaves.has, everybody))
    wait_until(lambda: one.containers()["net"][1].endswith("(healthy)"), what="healthy")
    answers, over = [], threading.Event()

    def ask():
        while not over.wait(0.05):
            answers.append(inside(one, "curl", "-s", "-m", "5", "http://127.0.0.1:8080", check=False).strip())

    wait_until(lambda: "here" in inside(one, "curl", "-s", "http://127.0.0.1:8080", check=False), what="serves")
    asking = threading.Thread(target=ask)
    asking.start()
    try:
        one.docker("node", "update", "--availability", "drain", leaves.name)
        wait_until(lambda: message(one, leaves).startswith("2 containers stay") and set(one.containers()) == everybody,
                   60, what=lambda: message(one, leaves))  # fmt: skip
    finally:
        over.set()
        asking.join()
    assert set(answers) == {"here"}
    for unit in units:
        assert any(all(map(node.has, unit)) for node in (one, two)), unit
    assert all(status.startswith("Up") for _, status in one.containers().values())
    one.docker("exec", "files", "touch", "/d/shared")
    assert one.docker("exec", "main", "ls", "/d") == "shared"
    one.docker("exec", "linker", "ping", "-c1", "db")
    assert "held (it must run with container disk: it has a local volume on that node)" in message(one, leaves)
    assert leaves.direct.docker("volume", "ls", "--quiet").split() == ["cache", "disk"]


@pytest.mark.parametrize("more", [(), ("--label=io.drover.fence=strict",)], ids=["start-first", "stop-first"])
def test_a_unit_stays_whole_if_one_of_it_fails_elsewhere(three, more):
    one, two, leaves = three
    ids = [unit_on(leaves, "net", f"--label={LEAVES}", *more, "busybox", "sh", "-c", SERVE),
           unit_on(leaves, "once", f"--label={LEAVES}", "--network=container:net", "busybox", "sh", "-c", ONCE)]  # fmt: skip
    leaves.direct.docker("exec", "once", "touch", "/stays")
    one.docker("node", "update", "--availability", "drain", leaves.name)
    wait_until(lambda: message(one, leaves).count("exited or restarted") == 2, 30, what=lambda: message(one, leaves))
    assert sorted(leaves.direct.docker("ps", "--quiet", "--no-trunc").split()) == sorted(ids)
    assert one.docker("exec", "once", "wget", "-qO-", "http://127.0.0.1") == "here"
    assert [node.direct.get("/containers/json?all=1").json() for node in (one, two)] == [[], []]


def test_a_drain_tells_what_fits_nowhere_and_ends_when_it_is_called_off(three):
    one, two, leaves = three
    run = ("run", "-d", "--init", "--label", LEAVES)
    one.docker(*run, "--name", "picky", "--label", f"io.drover.constraint=node.name == {leaves.name}", "busybox", "sleep", "1d")
    one.docker("node", "update", "--availability", "drain", leaves.name)
    for node in three:
        wait_until(lambda: "stay: picky (no node can run" in message(node, leaves), what=lambda: message(node, leaves))
    one.docker("node", "update", "--availability", "active", leaves.name)
    names = [f"web{number}" for number in range(4)]
    for name in names:
        one.docker(*run, "--name", name, "--label", f"io.drover.constraint.soft=node.name == {leaves.name}", "busybox", "sleep", "1d")

    def begun():
        return sum(len(each.direct.get("/containers/json?all=1").json()) for each in (one, two))

    one.docker("node", "update", "--availability", "drain", leaves.name)
    wait_until(begun, what="a move has begun")
    one.docker("node", "update", "--availability", "active", leaves.name)
    moving = begun()
    wait_until(lambda: sum(map(leaves.has, names)) == len(names) - moving, 20, what="what was begun is done")
    time.sleep(2)
    assert begun() == moving < len(names)


@pytest.mark.alone
def test_a_host_is_emptied_before_it_goes_down(three, tmp_path):
    """By the program that its service manager runs then, and again when it is back."""
    one, _, leaves = three
    one.docker("run", "-d", "--init", "--name", "web", "--label", LEAVES, "--label", f"io.drover.constraint.soft=node.name == {leaves.name}",
               "busybox", "sleep", "1d")  # fmt: skip
    assert leaves.has("web")
    drain = Path(__file__).parents[2] / "contrib/drain"
    env = leaves.api.env(DROVER_STATE=str(tmp_path))

    def availability():
        return one.docker("node", "inspect", "--format", "{{.Spec.Availability}}", leaves.name)

    subprocess.run([drain, "30"], env=env, check=True)
    assert not leaves.has("web") and one.docker("inspect", "--format", "{{.State.Running}}", "web") == "true"
    assert availability() == "drain"
    subprocess.run([drain, "--end"], env=env, check=True)
    assert availability() == "active"
    # Whoever drained it by hand keeps it so.
    one.docker("node", "update", "--availability", "drain", leaves.name)
    subprocess.run([drain], env=env, check=True)
    subprocess.run([drain, "--end"], env=env, check=True)
    assert availability() == "drain"


def test_a_stop_waits_for_the_clients_that_there_are(three):
    one, two, _ = three

    def runs():
        return one.direct.get("/containers/json").json() != []

    def connect(*labels):
        one.cli("rm", "web")
        one.docker("run", "-d", "--init", "--name", "web", *labels, "--label", f"io.drover.node={one.name}",
                   "-p", "8080:80", "busybox", "sh", "-c", SERVE)  # fmt: skip
        wait_until(lambda: "here" in inside(two, "curl", "-s", f"http://{one.host.address}:8080", check=False), what="serves")
        return two.host.client_of(one.host.address, 8080)

    for command in (["stop"], ["kill", "--signal=TERM"], ["rm", "--force"]):
        with connect():
            began = time.monotonic()
            two.docker("kill", "--signal=CONT", "web")
            assert two.api.call("DELETE", "/containers/web").status == 409
            assert time.monotonic() - began < 5, "what stops nothing waits for nobody"
            stopping = threading.Thread(target=two.docker, args=(*command, "web"))
            stopping.start()
            time.sleep(2)
            assert runs(), command
        wait_until(lambda: not stopping.is_alive() and not runs(), 5, what=f"{command} after the last client")
    with connect("--label=io.drover.drain-timeout=1s"):
        began = time.monotonic()
        two.docker("stop", "web")
        assert 1 <= time.monotonic() - began < 9
