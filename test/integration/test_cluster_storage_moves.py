"""Volumes that move to another node with their containers, on request and for a drain."""

import time

import pytest

from harness.engine import wait_until
from harness.services import await_running, running, service
from harness.storage import (REPLICATED, Volume, bound_volume, directory, events, eventually, fill, labels,
                             run_on_volume, state, tree)  # fmt: skip

pytestmark = pytest.mark.slow

MOVES = {"volumes": "move"}
# Only the last pass, after the stop, can copy the farewell.
POLITE = "trap 'echo bye >>/data/farewell; exit' TERM; touch /data/up; while true; do sleep 0.1; done"


def drain(site, node):
    site.docker("node", "update", "--availability", "drain", node.name)


def drain_report(site, node):
    return site.docker("node", "inspect", "--format", "{{.Status.Message}}", node.name)


def polite(site, policy=REPLICATED, script=POLITE):
    app = site.app(policy, script=script)
    eventually((app.path / "up").exists, "it handles SIGTERM")
    return app


def test_a_volume_moves_with_its_container(site):
    app, new = site.app(), site.nodes[0]
    old, epoch = app.home, app.status()["Epoch"]
    fill(app.path)
    before = tree(app.path)
    app.do("move", new.name)
    app.await_running(new)
    app.awaits(lambda status: (status["Home"], status["Epoch"]) == (new.name, epoch + 1), "the new home")
    assert tree(app.path) == before
    eventually(lambda: not old.has(app.container), "the old container is removed")
    for node in site.nodes:
        eventually(lambda: node.docker("volume", "ls", "--quiet") == app.name, "it is listed once")


def test_it_moves_back_with_its_last_writes_and_its_snapshots(site):
    began = time.time()
    app = polite(site)
    first, second = app.home, site.nodes[0]
    app.write("at first")
    id = app.snapshot()
    app.do("move", second.name)
    app.await_running(second)
    app.exec("sh", "-c", "rm /data/file; echo away >/data/other")
    app.do("move", first.name)
    app.await_running(first)
    assert app.exec("sh", "-c", "cd /data; ls; cat farewell").split() == ["farewell", "other", "up", "bye", "bye"]
    assert app.restored(at=id).read() == "at first"
    assert [each["Action"] for each in events(site.via.api, began, "type=volume")].count("move") == 2


def test_a_drain_moves_only_volumes_that_ask_for_it(site):
    app, stays = polite(site, MOVES), site.app()
    old = app.home
    drain(site, old)
    app.await_running(*site.others(old))
    assert app.exec("cat", "/data/farewell") == "bye"
    eventually(lambda: stays.container in drain_report(site, old), lambda: drain_report(site, old))
    assert stays.runs_on() == [old]


def test_volumes_and_containers_that_belong_together_move_together(site):
    second, new = Volume(site, site.name("data")), site.nodes[0]
    app = site.app(REPLICATED, "-v", f"{second.name}:/second")
    site.docker("run", "-d", "--init", "--name=reader", "-v", f"{second.name}:/second:ro", "busybox", "sleep", "1d")
    site.docker("create", "--name=idle", "-v", f"{second.name}:/second", "busybox", "true")
    app.exec("sh", "-c", "echo one >/data/file; echo two >/second/file")
    app.do("move", new.name)
    app.await_running(new)
    eventually(lambda: (state(new, "reader"), state(new, "idle")) == ("running", "created"), "the others follow")
    second.awaits(lambda status: status["Home"] == new.name, "the second volume follows")
    assert app.exec("cat", "/data/file") == "one"
    assert site.docker("exec", "reader", "cat", "/second/file") == "two"


def test_containers_that_share_a_namespace_move_with_a_volume_each(site):
    first, new = site.app(), site.nodes[0]
    second = site.app(REPLICATED, f"--network=container:{site.docker('inspect', '--format={{.Id}}', first.container)}")
    first.do("move", new.name)
    assert first.await_running(new) == second.await_running(new) == second.home


def test_a_task_moves_with_its_volume(site):
    volume = Volume(site, site.name("data"))
    service(site.via, "db", f"--mount=src={volume.name},dst=/data", *labels(MOVES, "--container-label"),
            command=("sh", "-c", POLITE))  # fmt: skip
    await_running(site.via, "db", 1)
    volume.awaits(bool, "the policy is adopted")
    eventually((volume.path / "up").exists, "it handles SIGTERM")
    old = volume.home
    drain(site, old)
    (task,) = eventually(lambda: [each for each in running(site.via, "db").values() if each["NodeID"] != old.id()],
                         lambda: site.docker("service", "ps", "--no-trunc", "db"))  # fmt: skip
    assert volume.home.id() == task["NodeID"]
    assert volume.read("farewell") == "bye\n"


@pytest.mark.parametrize("blocker, reason", [("-v={}:/host", "bind"), ("-v=/scratch", "anonymous"), ("--rm", "--rm")])
def test_what_cannot_be_copied_blocks_a_move(site, tmp_path, blocker, reason):
    # A bind mount refers to the node that receives the request.
    app = site.app(MOVES, blocker.format(tmp_path), on=site.via)
    old, started = app.home, site.docker("inspect", "--format", "{{.State.StartedAt}}", app.container)
    assert reason in app.refuses("move", site.nodes[1].name)
    drain(site, old)
    eventually(lambda: reason in drain_report(site, old), lambda: drain_report(site, old))
    assert app.runs_on() == [old]
    assert site.docker("inspect", "--format", "{{.State.StartedAt}}", app.container) == started


def test_a_move_to_an_unknown_or_drained_node_is_refused(site):
    app, drained = site.app(), site.nodes[0]
    assert "nowhere" in app.refuses("move", "nowhere")
    drain(site, drained)
    assert drained.name in app.refuses("move", drained.name)
    assert app.runs_on() == [site.nodes[-1]]


def test_it_moves_back_if_the_new_container_fails(site):
    # The second container, which is the one on the new node, writes and fails. Both the new home and the leader may
    # start it.
    script = "hostname >>/data/starts; [ $(uniq /data/starts | wc -l) != 2 ] && exec sleep 1d"
    app = site.app(script=script)
    old = app.home
    assert app.refuses("move", site.nodes[0].name)
    app.await_running(old)
    eventually(lambda: app.home is old and len(set(app.read("starts").split())) == 3, "the new node's write comes back")


# The two tests below kill all three droverds, so that the one that drives the move is among them.


def restart_all(site):
    for node in site.nodes:
        node.start()


def test_a_move_that_is_interrupted_before_its_commit_is_undone(site):
    held = "trap 'touch /data/stopping; until [ -e /data/go ]; do sleep 0.1; done; exit' TERM"
    app = polite(site, script=f"echo start >>/data/starts; {held}; touch /data/up; while true; do sleep 0.1; done")
    old, path, epoch = app.home, app.path, app.status()["Epoch"]
    app.do("move", site.nodes[0].name, "--detach")
    eventually((path / "stopping").exists, "the move stops the container")
    site.kill(*site.nodes)
    (path / "go").touch()
    eventually(lambda: state(old, app.container) == "exited", "it has stopped")
    restart_all(site)
    app.await_running(old)
    status = app.awaits(lambda status: status["State"] == "ready", "the move is given up")
    assert (status["Home"], status["Epoch"]) == (old.name, epoch)
    eventually(lambda: app.read("starts") == "start\n" * 2, "it has started once more")


def test_a_move_that_is_interrupted_after_its_commit_is_completed(site):
    app, new = polite(site), site.nodes[0]
    old = app.home
    app.do("move", new.name, "--detach")
    wait_until(lambda: app.status()["Home"] == new.name, 60, every=0.005, what="the commit")
    site.kill(*site.nodes)
    restart_all(site)
    app.await_running(new)
    app.awaits(lambda status: (status["Home"], status["State"]) == (new.name, "ready"), "the move is complete")
    assert app.read("farewell") == "bye\n"
    eventually(lambda: not old.has(app.container), "the old container is removed")


def test_a_bound_directory_has_snapshots_but_never_moves(site, tmp_path):
    (tmp_path / "file").write_text("bound")
    app = bound_volume(site, tmp_path, {})
    home = run_on_volume(app, REPLICATED)
    app.snapshot()
    copy = app.restored("--node", home.name)
    assert (directory(home, copy.name) / "file").read_text() == "bound"
    assert app.refuses("move", site.others(home)[0].name)
    assert app.runs_on() == [home]
