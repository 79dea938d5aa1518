"""Shared volumes, whose containers run on any node."""

import time

import pytest

from harness.storage import bound_volume, eventually, labels, run_on_volume, state

pytestmark = pytest.mark.slow


def drain(site, node):
    site.docker("node", "update", "--availability", "drain", node.name)


def test_a_shared_volume_is_available_on_every_node(site, tmp_path):
    app = bound_volume(site, tmp_path, {"shared": "true"})
    for node in site.nodes:
        site.docker("run", "--rm", *labels({"node": node.name}), "-v", f"{app.name}:/data", "busybox", "sh", "-c",
                    f"echo {node.name} >>/data/file")  # fmt: skip
    assert (tmp_path / "file").read_text().split() == [each.name for each in site.nodes]
    assert site.docker("volume", "ls", "--quiet") == app.name
    status = app.awaits(bool, "it is listed")
    assert (status["State"], status["Replicas"]) == ("shared", [])

    site.docker("volume", "rm", app.name)
    eventually(lambda: all(each.direct.get(f"/volumes/{app.name}").status == 404 for each in site.nodes), "removed")
    assert (tmp_path / "file").exists()


def test_the_container_of_a_shared_volume_is_drained_and_fails_over(site, tmp_path):
    (tmp_path / "file").write_text("shared")
    app = bound_volume(site, tmp_path, {"shared": "true"})
    first = run_on_volume(app, {"reschedule": "on-node-failure"})
    drain(site, first)
    eventually(lambda: not first.has(app.container), "it leaves the drained node")
    second = app.await_running(*site.others(first))
    eventually(lambda: all(app.container in each.containers() for each in site.nodes), "all nodes list it")
    site.crash(second)
    app.await_running(*site.others(first, second))
    assert app.exec("cat", "/data/file") == "shared"


def started_at(node, container):
    return node.direct.get(f"/containers/{container}/json").json()["State"]["StartedAt"]


@pytest.mark.parametrize("operation, event", [
    ("snapshot", "prune"), ("snapshot", "restart"), ("snapshot", "late node"), ("snapshot", "lost stop"),
    ("restore", "lost stop"), ("restore", "lost start"),
])  # fmt: skip
def test_a_shared_volume_starts_the_containers_of_other_nodes_again(site, tmp_path, operation, event):
    # The first one to be stopped exits at once.
    held = ("trap 'mkdir /data/first && exit; touch /data/stopping; "
            "until [ -e /data/go ]; do sleep 0.1; done; exit' TERM")  # fmt: skip
    policy = {"shared": "true", "snapshot.consistency": "stop", "snapshot.schedule": "off"}
    app, other = bound_volume(site, tmp_path, policy), site.name("other")
    app.awaits(bool, "it is listed")
    home = app.home
    if operation == "restore":
        app.snapshot()
    writers = dict(zip((app.container, other), site.others(home)))
    for name, node in writers.items():
        site.docker("run", "-d", "--init", "--name", name, "--stop-timeout=60", *labels({"node": node.name}),
                    "-v", f"{app.name}:/data", "busybox", "sh", "-c",
                    f"{held}; echo {name} >>/data/starts; while true; do sleep 0.1; done")  # fmt: skip
    starts = tmp_path / "starts"
    eventually(lambda: starts.exists() and len(starts.read_text().split()) == 2, "both handle SIGTERM")
    assert app.home is home
    job = app.do(operation, "--detach", *(["-f"] if operation == "restore" else [])).strip()
    eventually((tmp_path / "stopping").exists, "one has stopped, and the other is being stopped")
    nodes = {state(node, name): node for name, node in writers.items()}
    if event == "prune":
        site.docker("container", "prune", "--force")
    elif event == "restart":
        site.kill(home)
        home.start()
    elif event == "late node":
        site.kill(*site.nodes)
        home.start()
        nodes["running"].start()
    elif event == "lost stop":
        site.kill(nodes["running"])
        time.sleep(5)  # longer than the immediate retries
        nodes["running"].start()
        time.sleep(5)  # a start would find the container still running
    else:
        site.kill(nodes["exited"])
    began = {name: started_at(node, name) for name, node in writers.items()}
    (tmp_path / "go").touch()
    if event in ("late node", "lost start"):
        (name,) = (name for name, node in writers.items() if node is nodes["running"])
        eventually(lambda: started_at(nodes["running"], name) != began[name], "the other container starts", 90)
        if event == "lost start":
            ended = site.job(job)
            assert "drover repeats the start" in " ".join([ended["Error"], *ended["Warnings"]])
        nodes["exited"].start()
    elif event == "lost stop":
        began = {name: at for name, at in began.items() if writers[name] is nodes["running"]}
    eventually(lambda: all(started_at(writers[name], name) != at for name, at in began.items()), "they start again", 90)
    assert [state(node, name) for name, node in writers.items()] == ["running"] * 2
