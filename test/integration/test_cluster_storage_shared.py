"""Shared volumes, whose containers run on any node."""

import signal
import time
from concurrent.futures import ThreadPoolExecutor, wait

import pytest

from harness.storage import Volume, bound_volume, directory, eventually, labels, run_on_volume, state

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


STOPS = {"shared": "true", "snapshot.consistency": "stop", "snapshot.schedule": "off"}
RESCHEDULED = {"reschedule": "on-node-failure"}
SLOW_PRE = {"snapshot.pre": "until [ -e /data/go ]; do sleep 0.1; done", "snapshot.hook-timeout": "5m"}
# The writer that is stopped last waits for the file `go`, which holds the operation with the others stopped.
LAST_WAITS = ("trap 'echo >>/data/stops; [ $(wc -l </data/stops) -lt $(ls /data/up-* | wc -l) ] && exit; "
              "touch /data/stopping; until [ -e /data/go ]; do sleep 0.1; done; exit' TERM")  # fmt: skip


def shared_volume(site, folder, policy=STOPS):
    app = bound_volume(site, folder, policy)
    app.awaits(bool, "it is listed")
    return app


def writer(app, folder, node, policy=None, trap=LAST_WAITS, restart="no"):
    """Runs a container that prefers the node, and returns its name."""
    name = app.site.name("writer")
    wanted = labels({"constraint.soft": f"node.name == {node.name}", **(policy or {})})
    script = f"{trap}; touch /data/up-{name}; while true; do sleep 0.1; done"
    app.site.docker("run", "-d", "--init", "--name", name, "--stop-timeout=120", *wanted, "-v", f"{app.name}:/data",
                    f"--restart={restart}", "busybox", "sh", "-c", script)  # fmt: skip
    eventually((folder / f"up-{name}").exists, "it handles SIGTERM")
    eventually(lambda: all(name in each.containers() for each in app.site.up), "all nodes list it")
    assert node.has(name)
    return name


def maintenance(node):
    """Returns hooks that leave a file in the volume between them."""
    return {"snapshot.pre": f"touch /data/locked-{node.name}", "snapshot.post": f"rm -f /data/locked-{node.name}"}


def held_operation(app, folder, operation):
    """Starts the operation, and returns its job when all writers but one have stopped."""
    job = app.do(operation, "--detach", *(["-f"] if operation == "restore" else [])).strip()
    eventually((folder / "stopping").exists, "the last writer is being stopped")
    return job


def runs(site, name):
    return any(state(node, name) == "running" for node in site.up)


def await_whole(site):
    eventually(lambda: all(set(each.states().values()) == {"ready"} for each in site.nodes), "all nodes see each other")


def reconnect(site, node):
    """Nodes can see each other through a third one while ARP between their hosts still fails."""
    site.mend(node)
    node.host.mend()
    await_whole(site)


def test_a_writer_whose_droverd_is_down_prevents_a_rollback_and_a_snapshot(site, tmp_path):
    app = shared_volume(site, tmp_path)
    (tmp_path / "file").write_text("old")
    snapshot = app.snapshot()
    (tmp_path / "file").write_text("new")
    away, idle = site.others(app.home)
    name = writer(app, tmp_path, away, trap="true")
    site.kill(away)
    site.await_down(away)
    for command in (("restore", "-f"), ("snapshot",)):
        error = app.refuses(*command)
        assert name in error and f"docker node rm --force {away.name}" in error
    assert (tmp_path / "file").read_text() == "new"
    assert app.ids() == [snapshot]

    away.start()
    site.await_ready(away)
    site.kill(idle)
    site.await_down(idle)
    eventually(lambda: app.home.states().get(away.name) == "ready", "the home sees the writer's node")
    app.do("restore", "-f")
    assert (tmp_path / "file").read_text() == "old"
    assert state(away, name) == "running"


@pytest.mark.parametrize("operation, fault", [("snapshot", "crash"), ("snapshot", "kill"), ("restore", "crash")])
def test_the_writers_start_again_without_the_home(site, tmp_path, operation, fault):
    app = shared_volume(site, tmp_path)
    home = app.home
    app.snapshot()
    remote = {writer(app, tmp_path, node): node for node in site.others(home)}
    own = writer(app, tmp_path, home, RESCHEDULED)
    began = {name: started_at(node, name) for name, node in remote.items()}
    held_operation(app, tmp_path, operation)
    getattr(site, fault)(home)
    (tmp_path / "go").touch()
    eventually(lambda: all(started_at(remote[name], name) != at and runs(site, name) for name, at in began.items()),
               "the writers on the other nodes start again", 120)  # fmt: skip
    if fault == "crash":
        eventually(lambda: runs(site, own), "the home's writer runs on another node", 120)
        site.boot()

    # The home that returns must not start a container that a user has stopped since.
    stopped, running = remote
    site.docker("kill", stopped)
    before = started_at(remote[running], running)
    home.start()
    site.await_ready(home)
    markers = home.directory / "state/storage"
    eventually(lambda: not any(markers.glob("stopped-*")) and runs(site, own), "the home has caught up", 120)
    assert (state(remote[stopped], stopped), started_at(remote[running], running)) == ("exited", before)
    app.awaits(lambda status: "restore" not in status["LastError"], "no error of the rollback remains", 120)


@pytest.mark.parametrize("operation", ["snapshot", "restore"])
def test_the_successor_of_a_stopped_writer_is_started(site, tmp_path, operation):
    app = shared_volume(site, tmp_path)
    home = app.home
    app.snapshot()
    writers = {writer(app, tmp_path, node, RESCHEDULED): node for node in site.others(home)}
    job = held_operation(app, tmp_path, operation)
    (name,) = (name for name, node in writers.items() if state(node, name) == "exited")
    lost = writers[name]
    eventually(lambda: all(each.containers()[name][1].startswith("Exited") for each in site.nodes), "all nodes know")
    site.crash(lost)
    eventually(lambda: any(state(each, name) == "created" for each in site.others(lost)), "it is created elsewhere")
    site.docker("container", "prune", "--force")
    (tmp_path / "go").touch()
    assert site.job(job)["Error"] == ""
    assert all(runs(site, each) for each in writers)


def test_a_start_on_another_node_waits_for_the_snapshot(site, tmp_path):
    app = shared_volume(site, tmp_path)
    writers = {writer(app, tmp_path, node): node for node in site.others(app.home)}
    job = held_operation(app, tmp_path, "snapshot")
    (name,) = (name for name, node in writers.items() if state(node, name) == "exited")
    with ThreadPoolExecutor() as pool:
        start = pool.submit(writers[name].docker, "start", name, timeout=120)
        assert not wait([start], timeout=2).done
        (tmp_path / "go").touch()
        start.result()
    assert site.job(job)["Error"] == ""
    assert all(runs(site, each) for each in writers)


def test_a_writer_that_its_engine_starts_fails_the_snapshot(site, tmp_path):
    app = shared_volume(site, tmp_path)
    writers = {writer(app, tmp_path, node): node for node in site.others(app.home)}
    job = held_operation(app, tmp_path, "snapshot")
    (name,) = (name for name, node in writers.items() if state(node, name) == "exited")
    writers[name].direct.docker("start", name)
    (tmp_path / "go").touch()
    assert f"container {name} was started on node {writers[name].name}" in site.job(job)["Error"]
    assert app.ids() == []
    eventually(lambda: all(runs(site, each) for each in writers), "they run")


def test_the_leader_runs_the_post_hook_of_a_home_that_is_cut_off(site, tmp_path):
    app = shared_volume(site, tmp_path, STOPS | {"snapshot.consistency": "none"})
    home = app.home
    hooks = {"snapshot.pre": "touch /data/locked", "snapshot.post": "rm -f /data/locked"}
    writer(app, tmp_path, site.others(home)[0], hooks, trap="true")
    writer(app, tmp_path, home, SLOW_PRE, trap="true")
    job = app.do("snapshot", "--detach").strip()
    eventually((tmp_path / "locked").exists, "the application is locked")
    eventually(lambda: not any(each.direct.get(f"/containers/{name}/json").json()["ExecIDs"]
                               for each in site.others(home) for name in each.direct.docker("ps", "-q").split()),
               "the hook has ended")  # fmt: skip
    site.cut(home)
    eventually(lambda: not (tmp_path / "locked").exists(), "the application is unlocked")
    reconnect(site, home)
    (tmp_path / "go").touch()
    assert site.job(job)["Error"].startswith("the snapshot was discarded")
    assert app.ids() == []


@pytest.mark.parametrize("operation", ["snapshot", "restore"])
def test_a_home_that_was_cut_off_leaves_no_writer_stopped(site, tmp_path, operation):
    app = shared_volume(site, tmp_path)
    app.snapshot()
    # Writers are stopped in the reverse order of their nodes' IDs.
    ids = {each: site.docker("node", "inspect", "--format", "{{.ID}}", each.name) for each in site.nodes}
    home, other = app.home, min(site.nodes, key=ids.get)
    if home is other:
        site.cut(home)
        site.await_down(home)
        app.awaits(lambda status: status["Home"] != home.name, "another node is the home", 120)
        reconnect(site, home)
        shown = ("volume", "inspect", "--format", "{{.Status.Home}}", app.name)
        eventually(lambda: home.name not in {each.docker(*shown) for each in site.nodes}, "all nodes know the new home")
        home = app.home
        app.snapshot()
    later = writer(app, tmp_path, other, trap="trap exit TERM")
    held = "trap 'touch /data/stopping; until [ -e /data/go ]; do sleep 0.1; done; exit' TERM"
    first = writer(app, tmp_path, home, trap=held)
    began = started_at(other, later)
    job = held_operation(app, tmp_path, operation)
    assert started_at(other, later) == began and runs(site, later)
    site.cut(home)
    eventually(lambda: started_at(other, later) != began and runs(site, later), "the leader has taken over", 120)
    reconnect(site, home)
    (tmp_path / "go").touch()
    assert "unreachable" in site.job(job)["Error"]
    eventually(lambda: runs(site, later) and runs(site, first), "both run", 120)


@pytest.mark.parametrize("fault", ["kill", "cancel"])
def test_post_runs_in_a_writer_that_an_interrupted_snapshot_has_stopped(site, tmp_path, fault):
    app = shared_volume(site, tmp_path)
    home = app.home
    for node in site.nodes:
        writer(app, tmp_path, node, maintenance(node))
    job = held_operation(app, tmp_path, "snapshot")
    assert len(list(tmp_path.glob("locked-*"))) == 3
    if fault == "kill":
        site.kill(home)
        site.await_down(home)
        home.start()
    else:
        site.drover("job", "cancel", job)
    (tmp_path / "go").touch()
    eventually(lambda: not any(tmp_path.glob("locked-*")), "all are unlocked", 120)


@pytest.mark.parametrize("is_home, kind", [(True, "container"), (False, "container"), (False, "task")])
def test_post_runs_in_the_replacement_of_a_writer(site, tmp_path, is_home, kind):
    app = shared_volume(site, tmp_path, STOPS | {"snapshot.consistency": "none"})
    home = app.home
    lost = home if is_home else site.others(home)[0]
    if kind == "task":
        for node in site.others(lost):
            site.docker("node", "update", "--availability", "pause", node.name)
        site.docker("service", "create", "--name", site.name("web"), f"--mount=source={app.name},target=/data",
                    *labels(maintenance(lost), "--container-label"), "busybox", "sleep", "1d")  # fmt: skip
        for node in site.others(lost):
            site.docker("node", "update", "--availability", "active", node.name)
    else:
        writer(app, tmp_path, lost, RESCHEDULED | maintenance(lost), trap="true")
    writer(app, tmp_path, site.others(lost)[0], SLOW_PRE, trap="true")
    app.do("snapshot", "--detach")
    eventually((tmp_path / f"locked-{lost.name}").exists, "the application is locked")
    site.crash(lost)
    (tmp_path / "go").touch()
    eventually(lambda: not any(tmp_path.glob("locked-*")), "the application is unlocked", 120)


def test_a_snapshot_that_a_hung_home_could_not_confirm_is_discarded(site, tmp_path):
    app = shared_volume(site, tmp_path)
    home = app.home
    first = app.snapshot()
    name = writer(app, tmp_path, site.others(home)[0], trap="trap exit TERM")
    # restic reads this for several seconds.
    with open(tmp_path / "large", "wb") as file:
        file.truncate(4 << 30)
    saved = directory(home, app.worker) / "repository/snapshots"
    app.do("snapshot", "--detach")
    eventually(lambda: not runs(site, name) and "backup" in home.direct.docker("top", app.worker), "restic runs")
    site.broken = True
    home.signal(signal.SIGSTOP)
    eventually(lambda: runs(site, name), "the leader starts the writer")
    eventually(lambda: len(list(saved.iterdir())) == 2, "restic saves the snapshot", 120)
    site.kill(home)
    home.start()
    eventually(lambda: len(list(saved.iterdir())) == 1, "it is discarded")
    await_whole(site)
    assert app.ids() == [first]


def test_a_writer_that_a_boot_without_droverd_starts_fails_the_snapshot(site, tmp_path):
    app = shared_volume(site, tmp_path)
    writers = {writer(app, tmp_path, node, restart="always"): node for node in site.others(app.home)}
    job = held_operation(app, tmp_path, "snapshot")
    (name,) = (name for name, node in writers.items() if state(node, name) == "exited")
    eventually(lambda: app.home.containers()[name][1].startswith("Exited"), "the home knows of the stop")
    site.crash(writers[name])
    site.await_down(writers[name])
    site.boot()
    eventually(lambda: runs(site, name), "its engine starts it")
    (tmp_path / "go").touch()
    assert f"container {name} may still be using" in site.job(job)["Error"]
    assert app.ids() == []


LOGGED_HOOKS = {"snapshot.pre": "echo pre >>/data/hooks; until [ -e /data/go ]; do sleep 0.1; done",
                "snapshot.post": "echo post >>/data/hooks"}  # fmt: skip


def await_turn_wait(site, job):
    eventually(lambda: "Waiting for the hooks" in site.via.api.get(f"/drover/jobs/{job}").json()["Progress"],
               "the second snapshot waits")  # fmt: skip


@pytest.mark.parametrize("fault", ["kill", "cancel"])
def test_a_snapshot_waits_for_the_post_hook_of_an_interrupted_one(site, tmp_path, fault):
    app = shared_volume(site, tmp_path, STOPS | {"snapshot.consistency": "none"})
    home = app.home
    writer(app, tmp_path, site.others(home)[0], LOGGED_HOOKS, trap="true")
    first = app.do("snapshot", "--detach").strip()
    eventually((tmp_path / "hooks").exists, "pre runs")
    if fault == "kill":
        site.kill(home)
        site.await_down(home)
        home.start()
        await_whole(site)
    else:
        site.drover("job", "cancel", first)
    second = app.do("snapshot", "--detach").strip()
    await_turn_wait(site, second)
    (tmp_path / "go").touch()
    assert site.job(second)["Error"] == ""
    assert (tmp_path / "hooks").read_text().split() == ["pre", "post"] * 2


@pytest.mark.parametrize("is_grouped", [False, True])
def test_the_snapshots_of_a_shared_and_a_local_volume_take_turns_with_the_hooks(site, tmp_path, is_grouped):
    policy = {"snapshot.consistency": "none", "snapshot.schedule": "off"}
    policy |= {"snapshot.group": "both"} if is_grouped else {}
    app, local = shared_volume(site, tmp_path, STOPS | policy), Volume(site, site.name("local"))
    node = site.others(app.home)[0]
    site.docker("run", "-d", "--init", *labels({"node": node.name, **LOGGED_HOOKS, **policy}),
                "-v", f"{app.name}:/data", "-v", f"{local.name}:/local", "busybox", "sleep", "1d")  # fmt: skip
    local.awaits(lambda status: status["State"] == "ready", "the local volume is adopted")
    jobs = [app.do("snapshot", "--detach").strip()]
    eventually((tmp_path / "hooks").exists, "pre runs")
    if not is_grouped:
        jobs.append(local.do("snapshot", "--detach").strip())
        await_turn_wait(site, jobs[1])
    (tmp_path / "go").touch()
    assert [site.job(each)["Error"] for each in jobs] == [""] * len(jobs)
    assert len(app.ids()) == len(local.ids()) == 1
    assert (tmp_path / "hooks").read_text().split() == ["pre", "post"] * len(jobs)


def test_a_pre_hook_on_a_node_that_is_down_prevents_a_snapshot(site, tmp_path):
    app = shared_volume(site, tmp_path, STOPS | {"snapshot.consistency": "none"})
    away = site.others(app.home)[0]
    name = writer(app, tmp_path, away, maintenance(away), trap="true")
    site.kill(away)
    eventually(lambda: app.home.states().get(away.name) == "down", "the home knows")
    assert f"cannot run io.drover.snapshot.pre of container {name}" in app.refuses("snapshot")


def test_a_writer_that_is_recreated_during_a_snapshot_does_not_run_beside_its_replacement(site, tmp_path):
    app = shared_volume(site, tmp_path)
    writers = {writer(app, tmp_path, node, trap=f"hostname >>/data/starts; {LAST_WAITS}"): node
               for node in site.others(app.home)}  # fmt: skip
    job = held_operation(app, tmp_path, "snapshot")
    (name,) = (name for name, node in writers.items() if state(node, name) == "exited")
    old = writers[name].direct.get(f"/containers/{name}/json").json()["Config"]["Hostname"]
    with ThreadPoolExecutor() as pool:
        recreate = pool.submit(site.drover, "container", "recreate", name, "--env-add", "A=1")
        eventually(lambda: ".moving." in writers[name].direct.docker("ps", "--all"), "the replacement is created")
        eventually(lambda: any(".moving." in each for each in app.home.containers()), "the home knows of it")
        (tmp_path / "go").touch()
        recreate.result()
    assert site.job(job)["Error"] == ""
    assert all(runs(site, each) for each in writers)
    assert (tmp_path / "starts").read_text().split().count(old) == 1


@pytest.mark.parametrize("consistency", ["none", "stop"])
def test_a_group_on_two_homes_is_captured_between_the_hooks(site, tmp_path, consistency):
    policy = {"snapshot.schedule": "off", "snapshot.group": "both"}
    app = shared_volume(site, tmp_path, STOPS | policy | {"snapshot.consistency": consistency})
    local, node = Volume(site, site.name("local")), site.others(app.home)[0]
    hooks = {"snapshot.pre": "echo dump >>/data/dump; echo dump >>/local/dump",
             "snapshot.post": "rm /data/dump /local/dump"}  # fmt: skip
    site.docker("run", "-d", "--init", *labels({"node": node.name, **hooks, **policy}),
                "-v", f"{app.name}:/data", "-v", f"{local.name}:/local", "busybox", "sleep", "1d")  # fmt: skip
    app.awaits(lambda status: local.name in status["Group"], "the group")
    local.awaits(lambda status: status["State"] == "ready" and status["Replicas"], "the local volume has a replica")
    for _ in range(3):
        app.snapshot()
        assert [each.do("export", "dump") for each in (app, local)] == ["dump"] * 2
    assert not (tmp_path / "dump").exists()


@pytest.mark.parametrize("endings", [1, 3, 6])
def test_a_post_hook_that_ends_with_its_container_runs_again(site, tmp_path, endings):
    app = shared_volume(site, tmp_path, STOPS | {"snapshot.consistency": "none"})
    post = f"echo >>/data/posts; [ $(wc -l </data/posts) -gt {endings} ] || sleep 1d; rm /data/locked"
    hooks = {"snapshot.pre": "touch /data/locked", "snapshot.post": post}
    name = writer(app, tmp_path, app.home, hooks, trap="trap exit TERM")
    job, posts = app.do("snapshot", "--detach").strip(), tmp_path / "posts"
    for attempt in range(1, endings + 1):
        eventually(lambda: posts.exists() and len(posts.read_text()) == attempt, "post runs")  # noqa: B023
        site.docker("restart", name)
    assert "the container ended during" in site.job(job)["Error"]
    if endings < 6:
        eventually(lambda: not (tmp_path / "locked").exists(), "post finishes")
    else:
        eventually(lambda: "cannot finish an interrupted snapshot" in app.home.log(), "drover gives up")
        eventually(lambda: not any(app.home.directory.glob("state/storage/hooks-*")), "post is no longer owed")
        assert len(posts.read_text()) == endings


def group_on_two_homes(site, folder, hooks):
    """Returns a shared volume whose home runs the hooks, and a local one whose replica is on that home."""
    policy = {"snapshot.schedule": "off", "snapshot.group": "both"}
    while True:
        app = shared_volume(site, folder, STOPS | policy | {"snapshot.consistency": "none"})
        local, name = Volume(site, site.name("local")), site.name("writer")
        nodes = {"node": site.others(app.home)[0].name, "replica.constraint": f"node.name == {app.home.name}"}
        site.docker("run", "-d", "--init", "--name", name, *labels(nodes | hooks | policy),
                    "-v", f"{app.name}:/data", "-v", f"{local.name}:/local", "busybox", "sleep", "1d")  # fmt: skip
        # The home of the volume with the lower ID runs the hooks, and IDs are random.
        if local.awaits(bool, "the local volume is adopted")["ID"] > app.status()["ID"]:
            break
        site.docker("rm", "--force", name)
        site.docker("volume", "rm", local.name, app.name)
    app.awaits(lambda status: local.name in status["Group"], "the group")
    local.awaits(lambda status: status["State"] == "ready" and status["Replicas"], "the local volume has a replica")
    return app, local


def test_the_error_of_a_groups_part_names_its_node(site, tmp_path):
    app, local = group_on_two_homes(site, tmp_path, {"snapshot.pre": "false"})
    assert f"node {app.home.name}: io.drover.snapshot.pre of container" in local.refuses("snapshot")


def test_an_unconfirmed_snapshot_is_discarded_on_a_replica_that_returns(site, tmp_path):
    app, local = group_on_two_homes(site, tmp_path, {"snapshot.pre": "true", "snapshot.post": "true"})
    home, first = app.home, local.snapshot()
    # The home of the shared volume reads this for several seconds, and confirms nothing meanwhile.
    with open(tmp_path / "large", "wb") as file:
        file.truncate(16 << 30)
    saved = directory(home, local.worker) / "repository/snapshots"
    job = local.do("snapshot", "--detach").strip()
    eventually(lambda: len(list(saved.iterdir())) == 2, "the replica has saved the snapshot")
    site.kill(home)
    assert site.job(job)["Error"]
    site.await_down(home)
    assert len(list(saved.iterdir())) == 2
    home.start()
    eventually(lambda: len(list(saved.iterdir())) == 1, "it is discarded")
    await_whole(site)
    assert local.ids() == [first]
    eventually(lambda: not any(local.home.directory.glob("state/storage/unconfirmed-*")), "the marker is removed")
