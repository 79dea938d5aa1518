"""Storage under faults: daemons, workers and hosts die, networks split, disks fill up, and replicas are altered."""

import os
import random
import signal
import subprocess
import time

import pytest

from harness import plugin
from harness.backup_targets import Directory
from harness.engine import wait_until
from harness.services import await_running, running, service
from harness.storage import (
    FAILS_OVER, REPLICATED, Volume, directory, events, eventually, fill, freeze, labels, state, tree,
)  # fmt: skip

pytestmark = pytest.mark.slow

MEGABYTE = 1 << 20
# Without reflinks, each sync must read the whole of the large file during its pause.
LONG_PAUSE = """
tr "\\0" x </dev/zero | head -c 1000000 >/tmp/part
for i in $(seq {}); do cat /tmp/part; done >/data/large; touch /data/up
while true; do echo line >>/data/large; sleep 0.05; done
"""


def noise(megabytes):
    """Returns bytes that do not compress."""
    return random.Random(1).randbytes(megabytes * MEGABYTE)


def synced(site, policy=FAILS_OVER, *options, **arguments):
    """Returns an application whose replica has `file` with the text `synced`."""
    app = site.app(policy, *options, **arguments)
    app.write("synced")
    app.snapshot()
    return app


def with_long_pauses(site, policy=REPLICATED, megabytes=300):
    app = site.app(policy, script=LONG_PAUSE.format(megabytes))
    eventually((app.path / "up").exists, "the large file")
    return app


def await_pause(app, home):
    """Starts a snapshot, and returns its job as soon as the engine has paused the container."""
    since = f"--since={time.time()}"
    follow = ("events", since, f"--until={time.time() + 60}", "--filter=event=pause",
              f"--filter=container={app.container}")  # fmt: skip
    with home.direct.popen(*follow, stdout=subprocess.PIPE) as follower:
        try:
            job = start_snapshot(app)
            assert follower.stdout.readline(), "no pause"
        finally:
            follower.kill()
    return job


def start_snapshot(app):
    """Returns the job's ID. The CLI would return too late for a fault that must hit a short phase."""
    started = app.site.via.api.post(f"/drover/volumes/{app.name}/snapshots", {})
    assert started.status == 202, started.body
    return started.json()["ID"]


def await_resumed(app, home):
    # max-pause is 5 s.
    wait_until(lambda: state(home, app.container) == "running", 7, what="the container resumes")


def test_the_container_resumes_when_droverd_dies_during_a_pause(site):
    app = with_long_pauses(site)
    home = app.home
    await_pause(app, home)
    site.kill(home)
    await_resumed(app, home)
    home.start()
    site.await_ready(home)
    assert app.snapshots() == []
    app.snapshot()


@pytest.mark.parametrize("fault", ["dies", "hangs"])
def test_the_container_resumes_when_the_worker_fails_during_a_pause(site, fault):
    site.broken = True
    app = with_long_pauses(site)
    home, first = app.home, app.snapshot()
    worker = home.direct.get(f"/containers/{app.worker}/json").json()["Id"]
    job = await_pause(app, home)
    freeze(home, worker)
    if fault == "dies":
        home.direct.post(f"/containers/{worker}/kill")
    await_resumed(app, home)
    home.direct.post(f"/containers/{worker}/kill")
    # A retry with a new worker may save the job.
    ended = site.job(job)
    assert app.ids() == ([first, ended["Result"]] if ended["State"] == "done" else [first])
    site.docker("stop", app.container)
    app.snapshot()
    assert tree(directory(app.replica, app.worker) / "volume") == tree(app.path)


def test_a_rollback_that_is_killed_restarts_the_container_and_leaves_no_copy(site):
    script = "trap 'touch /data/stopping' TERM; echo start >>/data/starts; while true; do sleep 1; done"
    app = site.app(REPLICATED, "--stop-timeout=15", script=script)
    app.write("first")
    app.snapshot()
    home, staging = app.home, directory(app.replica, app.worker) / "staging"
    app.do("restore", "-f", "--detach")
    eventually((app.path / "stopping").exists, "the container is being stopped")
    site.kill(home)
    assert list(staging.rglob("file"))
    home.start()
    eventually(lambda: app.read("starts") == "start\n" * 2, "the container starts again")
    eventually(lambda: not list(staging.rglob("file")), "the copy is removed")


def start_operation(site, app, operation):
    """Returns the operation's job as soon as the container has created the file `stopping`."""
    if operation == "snapshot":
        app.update({"snapshot.consistency": "stop"})
        app.awaits(lambda status: status["Policy"].get("io.drover.snapshot.consistency") == "stop", "the update")
        app.write("changed")
    commands = {"rollback": ("restore", "-f"), "move": ("move", site.nodes[0].name), "snapshot": ("snapshot",)}
    job = app.do(*commands[operation], "--detach").strip()
    eventually((app.path / "stopping").exists, "the container is being stopped")
    return job


def slow_to_stop(site, operation, seconds):
    """Starts an operation on a container that ignores SIGTERM. Returns the application and the job during the stop."""
    script = "trap 'touch /data/stopping' TERM; echo start >>/data/starts; while true; do sleep 1; done"
    app = site.app(REPLICATED, f"--stop-timeout={seconds}", script=script)
    app.snapshot()
    return app, start_operation(site, app, operation)


@pytest.mark.parametrize("operation", ["rollback", "move"])
def test_the_container_runs_again_if_the_engine_dies_during_its_stop(site, operation):
    app, job = slow_to_stop(site, operation, 60)
    home = app.home
    site.broken = True
    home.host.stop(signal.SIGKILL)
    try:
        assert "when the engine responds" in site.job(job)["Error"]
    finally:
        home.host.up()
    eventually(lambda: state(home, app.container) == "running", "the container runs again", 120)


@pytest.mark.parametrize("operation, fault", [("move", "killed"), ("snapshot", "killed"), ("snapshot", "cancelled")])
def test_the_container_runs_again_if_an_operation_ends_during_its_stop(site, operation, fault):
    app, job = slow_to_stop(site, operation, 15)
    home = app.home
    starts = app.path / "starts"
    before = starts.read_text()
    if fault == "cancelled":
        site.drover("job", "cancel", job)
    else:
        site.kill(home)
        home.start()
    eventually(lambda: starts.read_text() == before + "start\n", "the container starts again")
    app.await_running(home)


def half_stopped(site, operation, *options):
    """Starts an operation on two containers, of which one has stopped and the other waits for the file `go`.

    Returns the application, the name of the stopped container, which gets the options, and the job."""
    held = "trap 'touch /data/stopping; until [ -e /data/go ]; do sleep 0.1; done; exit' TERM"
    app = site.app(REPLICATED, "--stop-timeout=60", script=f"{held}; touch /data/up; while true; do sleep 0.1; done")
    eventually((app.path / "up").exists, "it handles SIGTERM")
    app.snapshot()
    # The newer container stops first, and its age is known in whole seconds.
    time.sleep(1)
    stopped = site.name("stopped")
    site.docker("run", "-d", "--init", "--name", stopped, "-v", f"{app.name}:/data", *options, "busybox", "sleep", "1d")
    job = start_operation(site, app, operation)
    assert state(app.home, stopped) == "exited"
    return app, stopped, job


@pytest.mark.parametrize("operation", ["snapshot", "rollback", "move"])
def test_a_prune_spares_a_container_that_an_operation_has_stopped(site, operation):
    home, unused, network, own = site.nodes[-1], site.name("unused"), site.name("net"), site.name("own")
    site.docker("create", "--name", unused, "busybox")
    for name in (network, unused):
        site.docker("network", "create", name)
    home.direct.docker("network", "create", own)
    home.direct.docker("network", "create", f"{unused}-own")
    home.direct.docker("network", "create", "--config-only", f"{unused}-config")
    networks = [network] if operation == "move" else [network, own]
    app, stopped, job = half_stopped(site, operation, *(f"--network={each}" for each in networks))
    site.docker("system", "prune", "--force")
    app.write("", "go")
    assert site.job(job)["State"] == "done"
    assert [state(app.home, each) for each in (app.container, stopped)] == ["running"] * 2
    assert not any(each.has(unused) for each in site.nodes)
    # An engine's prune also keeps a network that only holds a configuration.
    left = site.docker("network", "ls", "--format={{.Name}}", f"--filter=name={unused}").split()
    assert [each.rpartition("/")[2] for each in left] == [f"{unused}-config"]
    home.direct.docker("network", "rm", f"{unused}-config")


def test_a_snapshot_fails_if_the_network_of_a_stopped_container_is_removed(site):
    home, network = site.nodes[-1], site.name("net")
    home.direct.docker("network", "create", network)
    app, stopped, job = half_stopped(site, "snapshot", f"--network={network}")
    home.direct.docker("network", "rm", network)
    app.write("", "go")
    assert "not found" in site.job(job)["Error"]
    assert [state(home, each) for each in (app.container, stopped)] == ["running", "exited"]


def test_a_container_that_cannot_start_after_a_snapshot_does_not_affect_the_others(site, tmp_path):
    app, source = site.app(REPLICATED | {"snapshot.consistency": "stop"}), tmp_path / "source"
    source.mkdir()
    other, home = site.name("other"), app.home
    site.docker("run", "-d", "--init", "--name", other, "-v", f"{app.name}:/data", "--label=io.drover.bind=any",
                f"--mount=type=bind,source={source},target=/source", "busybox", "sleep", "1d")  # fmt: skip
    source.rmdir()
    app.write("changed")
    assert "cannot start container" in app.refuses("snapshot")
    site.docker("stop", app.container)
    source.mkdir()
    eventually(lambda: state(home, other) == "running", "the start is repeated")
    assert state(home, app.container) == "exited"


def test_retention_keeps_the_snapshot_of_an_unfinished_restore(site):
    app, copy = site.app(REPLICATED | {"snapshot.keep": "last=1"}), Volume(site, site.name("copy"))
    (app.path / "large").write_bytes(noise(200))
    app.write("first")
    first = app.snapshot()
    (node,) = site.others(app.home, app.replica)
    app.do("restore", "--to", copy.name, "--node", node.name, "--detach")
    copy.awaits(lambda status: status["State"] == "restoring", "the restore begins")
    site.kill(node)
    app.write("later")
    app.snapshot()
    last = app.snapshot()
    eventually(lambda: app.ids() == [first, last], lambda: f"only the second snapshot expires: {app.ids()}")
    node.start()
    restored = directory(node, copy.name) / "file"
    eventually(lambda: restored.exists() and restored.read_text() == "first", "the restore ends")


def test_a_pause_that_runs_over_commits_nothing(site):
    # With a policy from the start, the first copy could succeed while the volume is still small.
    app = with_long_pauses(site, {}, megabytes=1000)
    began = time.time()
    app.update(REPLICATED | {"snapshot.max-pause": "100ms", "snapshot.schedule": "1h"})
    assert "max-pause" in site.hears("snapshot-failed", app, timeout=90)
    told = app.awaits(lambda status: status["LastError"], "the cause")["LastError"]
    assert "XFS" in told or "reflink" in told
    assert state(app.home, app.container) == "running" and app.snapshots() == []
    assert len(events(app.home.direct, began, "event=pause", f"container={app.container}")) > 1
    assert app.status()["Replicas"][0]["AgeSeconds"] == -1
    # The first copy is written directly, so its files exist. It must not become the volume.
    home = app.home
    site.crash(home)
    site.await_down(home)
    assert app.refuses("promote", "--accept-loss")


def test_what_a_dying_home_has_half_sent_is_dropped(site):
    app = synced(site, REPLICATED)
    home, replica, before = app.home, app.replica, tree(app.path)
    spool = directory(replica, app.worker) / "spool"
    app.write("unsent")
    (app.path / "large").write_bytes(noise(30))
    home.host.run("tc", "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "8mbit", "burst", "64k", "limit", "64k")
    try:
        app.snapshot("--detach")
        eventually(lambda: any(each.stat().st_size > MEGABYTE for each in spool.rglob("*")), "a part has arrived")
    finally:
        # This also ends the rate limit.
        site.crash(home)
    site.await_down(home)
    app.do("promote", "--accept-loss")
    app.awaits(lambda status: status["Home"] == replica.name, "the new home")
    assert tree(app.path) == before


def test_what_a_dying_replica_has_half_applied_is_replayed_before_use(site):
    app = synced(site, REPLICATED)
    home, replica = app.home, app.replica
    path, copy = app.path, directory(replica, app.worker) / "volume"
    for number in range(10_000):
        (path / str(number)).write_text(str(number))
    committed = tree(path)
    start_snapshot(app)
    wait_until(lambda: len(os.listdir(copy)) > 10, 60, every=0.002, what="the replica applies the changes")
    site.crash(replica)
    # The home must not repair it.
    site.cut(home)
    site.boot()
    replica.start()
    site.await_ready(replica)
    site.await_down(home)
    app.do("promote", "--accept-loss")
    assert tree(directory(replica, app.name)) == committed


def test_the_replica_of_a_drained_node_is_replaced_with_its_snapshots(site):
    app = synced(site, REPLICATED)
    old = app.replica
    (new,) = site.others(app.home, old)
    site.docker("node", "update", "--availability", "drain", old.name)
    app.awaits(lambda status: [each["Node"] for each in status["Replicas"]] == [new.name], "a new replica")
    eventually(lambda: new.name in app.snapshots()[0]["Nodes"], lambda: f"copied: {app.snapshots()}")
    site.crash(old)
    site.await_down(old)
    assert app.restored().read() == "synced"


def test_removing_a_node_names_the_snapshots_that_only_it_has(site):
    app = synced(site, REPLICATED)
    old = app.replica
    (new,) = site.others(app.home, old)
    site.crash(old)
    site.await_down(old)
    assert app.name in site.via.cli("node", "rm", old.name).stderr.decode()
    site.docker("node", "rm", "--force", old.name)
    app.awaits(lambda status: [each["Node"] for each in status["Replicas"]] == [new.name], "a new replica")
    app.snapshot()


def test_a_home_that_is_cut_off_is_fenced_and_its_newer_data_is_kept(site):
    began = time.time()
    app = synced(site)
    old, new, path, epoch = app.home, app.replica, app.path, app.status()["Epoch"]
    site.cut(old)
    (path / "file").write_text("diverged")
    app.await_running(new)
    assert state(old, app.container) == "exited"
    assert app.exec("cat", "/data/file") == "synced" and app.status()["Epoch"] == epoch + 1
    eventually(lambda: "failover" in [each["Action"] for each in events(new.api, began, "type=volume")], "the event")
    app.write("new home")

    site.mend(old)
    site.hears("volume-diverged", app)
    (diverged,) = eventually(lambda: [each["ID"] for each in app.snapshots() if each["Diverged"]], "its snapshot")
    assert app.runs_on() == [new] and app.read() == "new home"
    app.update({"snapshot.keep": "last=1"})
    newest = app.snapshot()
    eventually(lambda: set(app.ids()) == {diverged, newest}, lambda: f"all others expire: {app.snapshots()}")
    assert app.restored(at=diverged).read() == "diverged"
    app.do("forget", "-f", at=diverged)
    assert app.ids() == [newest]


def test_a_task_fails_over_with_its_volume(site):
    volume = Volume(site, site.name("data"))
    service(site.via, "db", f"--mount=src={volume.name},dst=/data", *labels(FAILS_OVER, "--container-label"))
    await_running(site.via, "db", 1)
    volume.awaits(bool, "the policy is adopted")
    fill(volume.path)
    before = tree(volume.path)
    volume.snapshot()
    old, new = volume.home, volume.replica
    site.crash(old)
    eventually(lambda: [each["NodeID"] for each in running(site.via, "db").values()] == [new.id()],
               lambda: site.docker("service", "ps", "--no-trunc", "db"))  # fmt: skip
    assert tree(volume.path) == before


def test_a_replica_beyond_max_loss_is_promoted_only_on_request(site):
    app = synced(site, FAILS_OVER | {"failover.max-loss": "30s"})
    home, replica = app.home, app.replica
    assert app.refuses("promote", "--accept-loss")
    site.kill(replica)
    site.hears("replica-behind", app, timeout=120)
    app.awaits(lambda status: status["Replicas"][0]["AgeSeconds"] > 30, "the replica is too old")
    site.crash(home)
    replica.start()
    eventually(lambda: "Host Down" in app.listed() and "max-loss is 30s" in app.listed(), app.listed)
    assert app.runs_on() == []
    assert "--accept-loss" in plugin.run(site.via, "volume", "promote", app.name, status=None)[1]
    assert app.status()["Home"] == home.name
    app.do("promote", "--node", replica.name, "--accept-loss")
    app.await_running(replica)
    assert app.exec("cat", "/data/file") == "synced"


def test_droverd_applies_the_restart_policy(site):
    script = "echo start >>/data/starts; until rm /data/end 2>/dev/null; do sleep 0.1; done; exit 1"
    app = site.app(FAILS_OVER, "--restart=unless-stopped", script=script)
    home, policy = app.home, ("inspect", "--format", "{{.HostConfig.RestartPolicy.Name}}", app.container)
    assert (site.docker(*policy), home.direct.docker(*policy)) == ("unless-stopped", "no")
    app.write("", "end")
    eventually(lambda: app.read("starts") == "start\n" * 2, "it restarts")
    site.docker("stop", app.container)
    app.snapshot()
    assert state(home, app.container) == "exited" and app.read("starts") == "start\n" * 2


def test_on_failure_restarts_a_container_until_it_succeeds(site):
    script = "echo start >>/data/starts; until code=$(cat /data/end); do sleep 0.1; done; rm /data/end; exit $code"
    app = site.app(FAILS_OVER, "--restart=on-failure", script=script)
    app.write("1", "end")
    eventually(lambda: app.read("starts") == "start\n" * 2, "it restarts")
    app.write("0", "end")
    eventually(lambda: state(app.home, app.container) == "exited", "it ends")
    app.snapshot()
    assert state(app.home, app.container) == "exited" and app.read("starts") == "start\n" * 2


def test_a_rebooted_home_starts_its_containers_once_it_has_a_quorum(site):
    app = synced(site, FAILS_OVER, "--restart=always")
    home = app.home
    others = site.others(home)
    site.kill(*others)
    site.crash(home)
    site.boot()
    home.start()
    eventually(lambda: list(home.states().values()).count("down") == 2, "it finds itself alone")
    assert state(home, app.container) == "exited"
    for node in others:
        node.start()
    app.await_running(home)


def test_a_rebooted_old_home_starts_nothing(site):
    app = synced(site, FAILS_OVER, "--restart=always")
    old, new = app.home, app.replica
    site.crash(old)
    app.await_running(new)
    began = time.time()
    site.boot()
    (directory(old, app.name) / "file").write_text("diverged")
    old.start()
    site.hears("volume-diverged", app)
    eventually(lambda: not old.has(app.container), "the old container is removed")
    started = [each["Actor"]["Attributes"]["name"] for each in events(old.direct, began, "event=start")]
    assert app.container not in started and app.runs_on() == [new]
    assert site.docker("inspect", "--format", "{{.HostConfig.RestartPolicy.Name}}", app.container) == "always"


def test_without_a_majority_only_snapshots_go_on(site, tmp_path):
    # Two of three nodes would be a majority, so the home keeps the snapshots itself.
    home = site.nodes[-1]
    target = Directory(site.lab, tmp_path)
    app = site.app({"backup.target": target.add(site), "replica.count": "0", "snapshot.consistency": "none"})
    app.awaits(lambda status: status["LastBackup"], "the first backup")
    others = site.others(home)
    site.kill(*others)
    for node in others:
        site.await_down(node)
    app.write("alone")
    assert app.snapshot() in app.ids()

    def says_why(route, body):
        answer = home.api.post(f"/drover/volumes/{app.name}/{route}", body)

        def told():
            return answer.body if answer.status != 202 else home.api.get(f"/drover/jobs/{answer.json()['ID']}").body

        eventually(lambda: b"quorum" in told() or b"majority" in told(), lambda: f"{route}: {told()}")

    says_why("move", {"Node": others[0].name})
    says_why("snapshots", {"Backup": True})
    assert app.runs_on() == [home]


@pytest.fixture
def small_disk(site):
    """A new cluster that keeps 10% free, and whose first node has 100 MB for volumes."""
    site.close()
    host = site.lab.hosts[0]
    volumes = f"/var/lib/drover-lab/{site.lab.name}/{host.number}/docker/volumes"
    subprocess.run([*host.inside("mount", "pid"), "mount", "-t", "tmpfs", "-o", "size=100m", "tmpfs", volumes],
                   check=True)  # fmt: skip
    try:
        site.form(min_free=10)
        site.broken = True
        yield f"/proc/{host.holder()}/root{volumes}"
    finally:
        site.close()
        subprocess.run([*host.inside("mount", "pid"), "umount", "--lazy", volumes], check=True)


def test_a_job_stops_before_a_disk_is_full_and_cleans_up(site, small_disk):
    def free_megabytes():
        disk = os.statvfs(small_disk)
        return disk.f_bavail * disk.f_frsize / MEGABYTE

    app = synced(site, REPLICATED | {"replica.constraint": f"node.name == {site.nodes[0].name}"})
    (app.path / "large").write_bytes(noise(120))
    job, free = app.snapshot("--detach"), []

    def has_ended():
        free.append(free_megabytes())
        return site.via.api.get(f"/drover/jobs/{job}").json()["State"] != "running"

    wait_until(has_ended, 90, what="the job ends")
    ended = site.job(job)
    assert ended["State"] == "failed" and "free" in ended["Error"]
    assert min(free) > 0
    eventually(lambda: free_megabytes() > 90, "the spool is removed")
    assert state(app.home, app.container) == "running"
    assert app.restored("--node", app.home.name).read() == "synced"
    (app.path / "large").unlink()
    app.snapshot()


@pytest.mark.parametrize("fault", ["changed", "removed"])
def test_a_replica_that_is_altered_on_its_engine_is_synced_again(site, fault):
    app = synced(site, REPLICATED)
    replica, worker = app.replica, app.worker
    if fault == "changed":
        file = directory(replica, worker) / "volume/file"
        before = file.stat()
        file.write_text("SYNCED")
        os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))
        file.with_name("stray").touch()
    else:
        def removes():
            replica.direct.cli("rm", "--force", worker)
            return replica.direct.cli("volume", "rm", worker).returncode == 0

        eventually(removes, "the hidden volume is removed")
    app.write("more", "other")
    app.snapshot()
    assert tree(directory(replica, worker) / "volume") == tree(app.restored().path) == tree(app.path)


def test_a_container_that_cannot_move_is_no_obstacle_once_its_node_is_removed(site, tmp_path):
    app = synced(site, REPLICATED, "-v", f"{tmp_path}:/conf:ro", on=site.nodes[0])
    home, content = app.home, app.read()
    site.crash(home)
    site.await_down(home)
    assert f"docker node rm --force {home.name}" in app.refuses("promote", "--accept-loss")
    site.docker("node", "rm", "--force", home.name)
    app.do("promote", "--accept-loss")
    assert app.read() == content


def test_the_former_home_is_promoted_if_it_is_newer_than_the_replica(site):
    app = synced(site, REPLICATED)
    former, replica = app.home, app.replica
    (new,) = site.others(former, replica)
    site.kill(replica)
    app.write("moved")
    app.do("move", new.name)
    site.broken = True
    site.crash(new)
    replica.start()
    site.await_down(new)
    app.do("promote", "--accept-loss")
    assert app.read() == "moved"


def test_an_altered_replica_is_not_promoted(site):
    app = synced(site)
    home, file = app.home, directory(app.replica, app.worker) / "volume/file"
    site.crash(home)
    file.write_text("SYNCED")
    eventually(lambda: "Host Down (" in app.listed() and "replica" in app.listed(), app.listed)
    assert app.refuses("promote", "--accept-loss")
    assert app.runs_on() == [] and app.status()["Home"] == home.name
