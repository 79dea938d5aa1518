"""Snapshots of volumes: taking, restoring and forgetting them, and what applications and clients notice."""

import io
import json
import tarfile
import time
from datetime import datetime

import pytest

from harness import plugin
from harness.compose import Project
from harness.engine import wait_until
from harness.services import await_running
from harness.storage import (
    HIDDEN, REPLICATED, App, Volume, directory, events, eventually, fill, labels, state, tree,
)  # fmt: skip

pytestmark = pytest.mark.slow

# A sync skips the pause if nothing has changed.
WRITER = "while true; do echo line >>/data/log; sleep 0.05; done"


def actions(endpoint, app, since):
    return [each["Action"] for each in events(endpoint, since, f"container={app.container}")]


def test_a_snapshot_is_restored_to_a_new_volume(site):
    app = site.app()
    fill(app.path)
    before = tree(app.path)
    id = app.snapshot("--name", "first")
    app.write("later")

    (listed,) = app.snapshots()
    assert (listed["ID"], listed["Name"], listed["Diverged"]) == (id, "first", False)
    assert listed["Nodes"] == [app.replica.name] != [app.home.name]
    assert id in app.do("snapshots")
    copy = app.restored("--node", site.nodes[0].name, at="first")
    assert copy.home is site.nodes[0]
    assert tree(copy.path) == before
    assert app.read() == "later"


def test_a_rollback_repairs_corrupted_data_and_can_be_undone(site):
    app = site.app()
    fill(app.path)
    good = tree(app.path)
    id = app.snapshot()
    app.exec("sh", "-c", "cd /data; rm -r private; ln -s /etc private; echo garbage >sparse; chmod 777 . setuid; >new")
    corrupted = tree(app.path)
    app.snapshot()
    assert tree(directory(app.replica, app.worker) / "volume") == corrupted

    plugin.run(site.via, "volume", "restore", f"{app.name}@{id}", input=b"n\n", status=None)
    assert tree(app.path) == corrupted
    began = time.time()
    app.do("restore", "-f", at=id[:6])
    assert tree(app.path) == good
    assert [each for each in actions(app.home.direct, app, began) if each in ("die", "start")] == ["die", "start"]
    (safety,) = (each["Name"] for each in app.snapshots() if each["Name"].startswith("before-restore-"))
    assert tree(app.restored(at=safety).path) == corrupted


def test_a_restore_by_time_takes_the_newest_snapshot_until_then(site):
    app = site.app()
    app.write("first")
    app.snapshot()
    between = int(datetime.fromisoformat(app.snapshots()[0]["Time"]).timestamp()) + 1
    eventually(lambda: time.time() > between + 1, "a later second")
    app.write("second")
    app.snapshot()
    assert app.restored("--at", time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(between))).read() == "first"
    assert app.restored().read() == "second"
    assert "snapshot" in app.refuses("restore", "--at", "2001-01-01T00:00:00Z", "--to", site.name("copy"))


def test_a_restore_never_overwrites_another_volume(site):
    app, other = site.app(), site.app({})
    other.write("precious")
    app.snapshot()
    assert other.name in app.refuses("restore", "--to", other.name)
    assert "missing" in app.refuses("restore", "-f", at="missing")
    assert other.read() == "precious" and app.runs_on()


def test_a_container_starts_on_a_volume_that_is_created_from_a_snapshot(site):
    app = site.app()
    app.write("first")
    app.snapshot("--name", "seed")
    app.write("second")
    app.snapshot()
    for source, text in ((f"{app.name}@seed", "first"), (app.name, "second")):
        clone = site.docker("volume", "create", *labels({"restore.from": source}), site.name("clone"))
        assert site.docker("run", "--rm", "-v", f"{clone}:/data", "busybox", "cat", "/data/file") == text


def test_export_writes_a_tar_archive(site):
    app = site.app()
    app.write("outside")
    app.exec("sh", "-c", "mkdir /data/part; echo inside >/data/part/kept; chown 70:71 /data/part/kept")
    id = app.snapshot()

    def exported(*args):
        done = plugin.with_plugin(site.via.api).cli("drover", "volume", "export", *args)
        assert done.returncode == 0, done.stderr
        with tarfile.open(fileobj=io.BytesIO(done.stdout)) as tar:
            return {each.name.rpartition("/")[2]: (tar.extractfile(each).read(), each.uid, each.gid)
                    for each in tar if each.isfile()}  # fmt: skip

    part = {"kept": (b"inside\n", 70, 71)}
    assert exported(app.name) == part | {"file": (b"outside", 0, 0)}
    assert exported(f"{app.name}@{id}", "part") == part
    assert app.refuses("export", "missing")


def test_forget_removes_one_snapshot(site):
    app = site.app()
    app.write("first")
    app.snapshot("--name", "old")
    app.write("second")
    kept = app.snapshot()
    app.do("forget", "-f", at="old")
    assert app.ids() == [kept]
    assert "old" in app.refuses("forget", "-f", at="old")
    app.do("verify")
    app.awaits(lambda status: status["LastVerify"], "the time of the verification")
    assert app.restored().read() == "second"


def test_retention_spares_named_snapshots(site):
    app = site.app(REPLICATED | {"snapshot.keep": "last=2"})
    taken = [app.snapshot("--name", "release"), *(app.snapshot() for _ in range(3))]
    eventually(lambda: app.ids() == [taken[0], *taken[-2:]], lambda: f"of {taken} one expires: {app.ids()}")


def test_hooks_run_around_a_snapshot(site):
    app = site.app(REPLICATED | {"snapshot.pre": "echo dumped >/data/dump",
                                 "snapshot.post": '["mv", "/data/dump", "/data/done"]'})  # fmt: skip
    app.snapshot()
    assert app.exec("ls", "/data") == "done"
    assert [each.name for each in app.restored().path.iterdir()] == ["dump"]


@pytest.mark.parametrize("pre", ["exit 3", "sleep 600"], ids=["fails", "hangs"])
def test_a_failed_pre_hook_fails_the_snapshot_and_post_still_runs(site, pre):
    hooks = {"snapshot.pre": pre, "snapshot.post": "touch /data/post", "snapshot.hook-timeout": "2s"}
    app = site.app(REPLICATED | hooks)
    assert "pre" in app.refuses("snapshot")
    assert app.exec("ls", "/data") == "post"
    assert app.snapshots() == []


@pytest.mark.parametrize("consistency, replicas, expected", [
    ("pause", 1, ["pause", "unpause"]),
    ("stop", 1, ["die", "start"]),
    ("none", 1, []),
    ("stop", 0, ["die", "start"]),
    ("none", 0, []),
])  # fmt: skip
def test_consistency_decides_what_happens_to_the_writer(site, consistency, replicas, expected):
    app = site.app({"snapshot.consistency": consistency, "replica.count": replicas}, script=WRITER)
    eventually((app.path / "log").exists, "the first write")
    began = time.time()
    app.snapshot()
    seen = [each for each in actions(app.home.direct, app, began) if each in ("pause", "unpause", "die", "start")]
    assert list(dict.fromkeys(seen)) == expected
    assert state(app.home, app.container) == "running"
    assert len(app.status()["Replicas"]) == replicas
    assert (app.snapshots()[0]["Nodes"] == [app.home.name]) == (replicas == 0)
    assert app.restored().read("log").startswith("line\n")


def test_update_overrides_the_container_which_overrides_the_volume(site):
    app = App(site, site.name("data"))
    keep = "io.drover.snapshot.keep"
    site.docker("volume", "create", *labels({"snapshot.keep": "last=1", "snapshot.schedule": "1h"}), app.name)
    site.docker("run", "-d", "--init", "-v", f"{app.name}:/data", f"--label={keep}=last=2", "busybox", "sleep", "1d")
    status = app.awaits(lambda status: status["LastSnapshot"], "the first scheduled snapshot")
    assert (status["Policy"][keep], status["Policy"]["io.drover.snapshot.schedule"]) == ("last=2", "1h")

    app.update({"snapshot.keep": "last=3", "replica.count": "2"})
    app.awaits(lambda status: status["Policy"][keep] == "last=3" and len(status["Replicas"]) == 2, "the update")
    assert "snapshot.schedule" in app.refuses("update", *labels({"snapshot.schedule": "soon"}, "--label-add"))
    app.do("update", "--label-rm", keep)
    app.awaits(lambda status: status["Policy"].get(keep) == "last=2", "the container's value")


def test_status_events_and_metrics_report_a_snapshot(site):
    began = time.time()
    app = site.app(script=WRITER)
    app.snapshot()
    app.do("restore", "-f")
    app.awaits(lambda status: status["LastSnapshot"] and status["Replicas"][0]["AgeSeconds"] >= 0, "the snapshot")
    for node in site.nodes:
        status = json.loads(node.docker("volume", "inspect", "--format", "{{json .Status}}", app.name))
        assert (status["Home"], status["State"], status["LastError"]) == (site.nodes[-1].name, "ready", "")
        assert status["Policy"] == {"io.drover.replica.count": "1"}
        assert [each["Node"] for each in status["Replicas"]] == [app.replica.name]
    assert app.name in site.drover("volume", "ls")

    told = [each["Action"] for each in events(site.via.api, began, "type=volume") if each["Actor"]["ID"] == app.name]
    assert {"snapshot", "restore"} <= set(told)
    metrics, volume = site.metrics(app.home), f'volume="{app.name}"'
    assert metrics[f"drover_volume_last_snapshot_timestamp_seconds{{{volume}}}"] >= int(began)
    assert metrics[f"drover_volume_pause_seconds{{{volume}}}"] >= 0
    assert metrics["drover_volume_sent_bytes_total"] > 0
    (age,) = (name for name in metrics if name.startswith("drover_volume_replica_age_seconds") and volume in name)
    assert f'node="{app.replica.name}"' in age


def test_a_detached_job_is_seen_from_every_node_and_can_be_canceled(site):
    app = site.app(REPLICATED | {"snapshot.pre": "touch /data/began; until [ -e /data/go ]; do sleep 0.1; done"})
    id = app.snapshot("--detach")
    eventually((app.path / "began").exists, "the hook runs")
    for node in site.nodes:
        assert "running" in plugin.drover(node, "job", "inspect", id)
    site.drover("job", "cancel", id)
    app.write("", "go")
    assert site.job(id)["State"] == "canceled"
    job = site.job(app.snapshot("--detach"))
    assert (job["State"], app.ids()) == ("done", [job["Result"]])


def test_a_rollback_that_writes_cannot_be_canceled(site):
    app = site.app()
    app.write("old")
    app.snapshot()
    app.write("new")
    job = app.do("restore", "-f", "--detach")
    wait_until(lambda: site.via.api.get(f"/drover/jobs/{job}").json()["Progress"].startswith("Writing")
               or app.read() == "old", 60, every=0.02, what="the files are written")  # fmt: skip
    # The job may also have ended by now.
    assert site.via.api.call("DELETE", f"/drover/jobs/{job}").status in (204, 409)
    assert (site.job(job)["State"], app.read()) == ("done", "old")


def test_clients_see_neither_workers_nor_pauses(site):
    began = time.time()
    app = site.app(REPLICATED, "--health-cmd=true", "--health-interval=4s", script=WRITER)
    eventually(lambda: app.listed().endswith("(healthy)"), "healthy")
    job = app.snapshot("--detach")
    seen = set()

    def has_ended():
        shown = site.via.api.get(f"/containers/{app.container}/json").json()["State"]
        seen.add((shown["Status"], shown["Paused"], shown["Health"]["Status"], app.listed().endswith("(healthy)")))
        return site.via.api.get(f"/drover/jobs/{job}").json()["State"] == "done"

    eventually(has_ended, "the snapshot")
    assert has_ended() and seen == {("running", False, "healthy", True)}
    assert "pause" in actions(app.home.direct, app, began)
    assert not {"pause", "unpause", "health_status: unhealthy"} & set(actions(site.via.api, app, began))

    assert app.worker in app.replica.direct.docker("volume", "ls")
    for node in site.nodes:
        for listing in (("ps", "--all"), ("volume", "ls"), ("images",)):
            assert HIDDEN not in node.docker(*listing)
        assert node.docker("volume", "ls", "--quiet") == app.name
    assert HIDDEN not in json.dumps(events(site.via.api, began))
    assert site.via.cli("create", "-v", f"{app.worker}:/data", "busybox").returncode != 0


def test_exec_works_during_syncs(site):
    app = site.app(script=WRITER)
    for _ in range(3):
        job = app.snapshot("--detach")
        while site.via.api.get(f"/drover/jobs/{job}").json()["State"] == "running":
            assert app.exec("echo", "here") == "here"
        assert site.job(job)["State"] == "done"


def test_a_container_that_a_user_paused_stays_paused(site):
    app = site.app(script=WRITER)
    site.docker("pause", app.container)
    app.snapshot()
    assert state(app.home, app.container) == "paused" and "(Paused)" in app.listed()
    site.docker("unpause", app.container)


def test_swapped_symlinks_lead_nowhere_outside_the_volume(site):
    swap = "cd /data; while true; do mkdir d; echo inside >d/hostname; rm -r d; ln -s /etc d; rm d; done"
    app = site.app(REPLICATED | {"snapshot.consistency": "none"}, "--cpus=0.3", script=swap)
    for _ in range(3):
        app.snapshot()
        replica = directory(app.replica, app.worker) / "volume"
        assert set(tree(replica)) <= {".", "d", "d/hostname"}
        if not (replica / "d").is_symlink() and (replica / "d/hostname").exists():
            assert (replica / "d/hostname").read_text() in ("", "inside\n")


def test_a_removed_volume_can_be_restored(site):
    app = site.app()
    app.write("precious")
    app.snapshot()
    id, replica = app.status()["ID"], directory(app.replica, app.worker) / "volume"
    site.docker("rm", "--force", app.container)
    site.docker("volume", "rm", app.name)
    eventually(lambda: not app.status() and not (replica / "file").exists(), "the replica is removed")
    assert app.name not in site.docker("volume", "ls")
    assert app.name in site.drover("volume", "ls", "--removed")
    (removed,) = (each for each in site.volumes(removed=True) if each["ID"] == id)
    assert removed["State"] == "removed" and removed["RemovedAt"]
    assert app.restored().read() == "precious"

    site.docker("create", "-v", f"{app.name}:/data", *labels(REPLICATED), "busybox")
    assert app.awaits(bool, "the new volume's policy")["ID"] != id
    assert app.snapshots() == []
    assert id in app.refuses("restore", "--to", "again")
    assert id[:12] in site.drover("volume", "ls", "--removed")
    site.drover("volume", "restore", id[:12], "--to", "again")
    assert Volume(site, "again").read() == "precious"


def test_prune_skips_volumes_with_a_policy(site):
    app, plain = site.app(), site.app({})
    app.write("precious")
    app.snapshot()
    site.docker("rm", "--force", app.container, plain.container)
    # With API 1.41 every engine also prunes named volumes.
    assert site.via.api.post("/v1.41/volumes/prune").json()["VolumesDeleted"] == [plain.name]
    site.docker("container", "prune", "--force")
    assert app.read() == app.restored().read() == "precious"


def test_malformed_labels_are_refused(site):
    for key, value, *beside in (
        ("snapshot.schedule", "soon"),
        ("snapshot.schedule", "1m"),
        ("snapshot.schedule", "61 * * * *"),
        ("snapshot.schedule", "* * * *"),
        ("snapshot.shedule", "1h"),
        ("snapshot.keep", "hourly=-1"),
        ("snapshot.keep", "sometimes=3"),
        ("snapshot.consistency", "perfect"),
        ("snapshot.max-pause", "long"),
        ("replica.count", "4"),
        ("replica.interval", "1s"),
        ("replica.constraint", "node.name =="),
        ("failover.max-loss", "20s", "--label=io.drover.replica.interval=15s"),
        ("failover.max-loss", "30s"),
    ):
        flags = [*labels({key: value}), *beside]
        for command in (("volume", "create", *flags, "bad"), ("create", "-v", "bad:/data", *flags, "busybox")):
            done = site.via.cli(*command)
            assert done.returncode != 0 and key in done.stderr.decode(), (command, done.stderr)
    assert site.via.cli("volume", "create", *labels({"snapshot.pre": "true"}), "bad").returncode != 0
    assert site.docker("volume", "ls", "--quiet") == ""


def test_malformed_targets_are_refused(site):
    for url in ("", "relative/path", "ftp://127.0.0.1/x", "s3:", "rest:", "sftp:", "sftp:user@127.0.0.1:/no-host-key"):
        refused = site.via.api.post("/drover/backup/targets", {"Name": "bad", "URL": url})
        assert refused.status == 400, (url, refused.body)
    assert site.via.api.get("/drover/backup/targets").json() == []


def test_containers_that_disagree_are_refused(site):
    app = site.app({"snapshot.schedule": "1h"})

    def create(schedule):
        return site.via.api.post("/containers/create", {
            "Image": "busybox", "Labels": {"io.drover.snapshot.schedule": schedule},
            "HostConfig": {"Binds": [f"{app.name}:/data"]}})  # fmt: skip

    refused = create("2h")
    assert refused.status == 409 and "snapshot.schedule" in refused.message
    assert create("1h").status == 201


def test_a_service_of_several_tasks_needs_a_volume_for_each(site):
    name = site.name("data")
    create = ("service", "create", "--detach", "--init", "--name=db", "--replicas=2",
              *labels(REPLICATED, "--container-label"))  # fmt: skip
    assert site.via.cli(*create, f"--mount=src={name},dst=/data", "busybox", "sleep", "1d").returncode != 0
    site.docker(*create, f"--mount=src={name}-{{{{.Task.Slot}}}},dst=/data", "busybox", "sleep", "1d")
    await_running(site.via, "db", 2)
    for slot in (1, 2):
        Volume(site, f"{name}-{slot}").awaits(lambda status: status["Replicas"], "a replica")


COMPOSE = """
services:
  db:
    image: busybox
    init: true
    command: sleep 1d
    volumes: ["data:/data"]
    labels:
      io.drover.snapshot.schedule: ${SCHEDULE}
      io.drover.backup.target: offsite
      io.drover.failover.max-loss: 5m
volumes: {data: {}}
"""


def test_compose_sets_and_changes_a_policy(site, compose_v2, tmp_path):
    file, volume = tmp_path / "compose.yml", Volume(site, "shop_data")
    file.write_text(COMPOSE)
    (tmp_path / "offsite").mkdir()
    site.drover("backup", "target", "add", "offsite", tmp_path / "offsite")

    def compose(schedule, *args):
        Project(compose_v2, site.via.api, "shop", file, SCHEDULE=schedule).run(*args)

    compose("1h", "up", "-d")
    first = volume.awaits(lambda status: status["LastSnapshot"] and status["LastBackup"], "the first backup")
    volume.write("precious")
    compose("0 3 * * *", "up", "-d")
    changed = volume.awaits(lambda status: status["Policy"]["io.drover.snapshot.schedule"] == "0 3 * * *", "the label")
    assert changed["ID"] == first["ID"] and volume.read() == "precious"
    compose("0 3 * * *", "down", "-v")
    eventually(lambda: volume.name in site.drover("volume", "ls", "--removed"), "it is listed as removed")
    assert site.docker("volume", "ls", "--quiet") == ""
    assert (tmp_path / "offsite/volumes" / first["ID"] / "config").exists()
