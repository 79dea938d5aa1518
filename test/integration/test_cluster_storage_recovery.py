"""Protection that must outlast edits and restarts, and recovery when something is already wrong."""

import io
import json
import os
import tarfile
import time

import pytest

from harness import plugin
from harness.backup_targets import Directory
from harness.compose import Project
from harness.storage import FAILS_OVER, REPLICATED, Volume, events, eventually, fill, labels, state, tree

pytestmark = pytest.mark.slow

TWINS = """
x-app: &app
  image: busybox
  init: true
  command: sleep 1d
  volumes: ["data:/data"]
  labels: {io.drover.failover.max-loss: "${LOSS}"}
services: {web: *app, cron: *app}
volumes: {data: {}}
"""


def test_compose_changes_a_shared_policy_and_cannot_break_it(site, compose_v2, tmp_path):
    file, volume = tmp_path / "compose.yml", Volume(site, "twins_data")
    file.write_text(TWINS)

    def up(loss):
        return Project(compose_v2, site.via.api, "twins", file, LOSS=loss).compose("up", "-d")

    assert up("5m").returncode == up("10m").returncode == 0
    volume.awaits(lambda status: status["Policy"] == {"io.drover.failover.max-loss": "10m"}, "the new policy")
    assert "at least twice" in up("1m").stderr
    assert volume.status()["LastError"] == "" and len(site.docker("ps", "-q").split()) == 2


def test_a_label_stays_in_force_while_one_container_has_it(site, compose_v2, tmp_path):
    file, volume = tmp_path / "compose.yml", Volume(site, "twins_data")
    both = {"io.drover.replica.count": "1", "io.drover.snapshot.keep": "last=5"}

    def up(second):
        services = {name: {"image": "busybox", "init": True, "command": "sleep 1d", "volumes": ["data:/data"],
                           "labels": given} for name, given in (("a", both), ("b", second))}  # fmt: skip
        file.write_text(json.dumps({"services": services, "volumes": {"data": {}}}))
        Project(compose_v2, site.via.api, "twins", file).run("up", "-d")

    up(both)
    volume.awaits(lambda status: status["Policy"] == both, "the policy")
    volume.snapshot()
    up({"io.drover.replica.count": "1"})
    volume.awaits(lambda status: "differ" in str(status["Warnings"]), "the warning")
    volume.snapshot()
    assert volume.status()["Policy"] == both


def test_a_repeated_rollback_has_the_same_result(site):
    app = site.app()
    app.write("good")
    app.snapshot()
    app.write("bad")
    for _ in range(2):
        app.do("restore", "-f")
        assert app.read() == "good"


def test_the_last_valid_policy_stays_in_force(site):
    app = site.app(FAILS_OVER)
    app.snapshot()
    policy = app.status()["Policy"]
    site.docker("rm", "--force", app.container)
    # The engine's own socket checks nothing.
    conflicting = labels({"failover.max-loss": "1m", "replica.interval": "1m"})
    site.nodes[-1].direct.docker("create", "-v", f"{app.name}:/data", *conflicting, "busybox")
    assert "last valid policy" in site.hears("volume-policy-invalid", app)
    assert app.status()["Policy"] == policy and "at least twice" in app.status()["LastError"]
    app.snapshot()


def test_a_manual_snapshot_outlives_the_retention(site):
    site.form(keep_manual="24h")
    site.broken = True
    app = site.app({"snapshot.keep": "last=1", "snapshot.schedule": "1d"})
    (scheduled,) = eventually(app.ids, "the scheduled snapshot")
    manual = [app.snapshot(), app.snapshot()]
    eventually(lambda: app.ids() == manual, f"only {scheduled} expires")


def test_post_runs_after_a_restart_of_droverd(site):
    hooks = {"snapshot.pre": "touch /data/began; until [ -e /data/go ]; do sleep 0.1; done; touch /data/locked",
             "snapshot.post": "mv /data/locked /data/unlocked"}  # fmt: skip
    app = site.app(REPLICATED | hooks)
    home, path = app.home, app.path
    app.snapshot("--detach")
    eventually((path / "began").exists, "pre runs")
    site.kill(home)
    home.start()
    site.await_ready(home)
    (path / "go").touch()
    eventually((path / "unlocked").exists, "post runs after pre has ended")


def test_leaving_the_cluster_gives_the_restart_policy_back(site):
    app = site.app(FAILS_OVER, "--restart=on-failure:7")
    home = app.home

    def policy():
        return home.direct.get(f"/containers/{app.container}/json").json()["HostConfig"]["RestartPolicy"]

    eventually(lambda: policy()["Name"] == "no", "droverd applies the policy")
    site.broken = True
    home.docker("swarm", "leave", "--force")
    eventually(lambda: policy() == {"Name": "on-failure", "MaximumRetryCount": 7}, "the engine has it again")


def test_a_container_with_rm_is_never_stopped(site):
    app = site.app({"snapshot.consistency": "stop"}, "--rm", script="while true; do date >/data/file; sleep 0.1; done")
    assert "--rm" in app.refuses("snapshot")
    app.update({"snapshot.consistency": "pause"})
    app.snapshot()
    assert "--rm" in app.refuses("restore", "-f")
    assert state(app.home, app.container) == "running"


def test_an_unreachable_target_does_not_stop_the_application(site, tmp_path):
    target = Directory(site.lab, tmp_path)
    name, began = target.add(site), time.time()
    target.files.rename(tmp_path / "disk")
    target.files.mkdir()
    app = site.app({"backup.target": name, "snapshot.consistency": "stop"})
    assert "mounted" in site.hears("backup-failed", app)
    assert events(app.home.direct, began, "event=die", f"container={app.container}") == app.snapshots() == []


def test_members_are_read_without_regard_to_case_and_unknown_ones_are_refused(site):
    app = site.app()
    app.write("old")
    app.snapshot()
    app.write("new")
    route = f"/drover/volumes/{app.name}/restore"
    for body in ({"Too": "copy"}, {"To": 1}, {"To": "copy", "Only": "yes"}):
        assert site.via.api.post(route, body).status == 400
    assert site.job(site.via.api.post(route, {"to": "lower"}).json()["ID"])["State"] == "done"
    assert (app.read(), Volume(site, "lower").read()) == ("new", "old")
    assert site.via.api.post("/volumes/create", {"name": "x1", "labels": {"io.drover.backup.keep": "?"}}).status == 400
    assert site.via.api.post("/drover/join-tokens", {"validfor": "never"}).status == 400


def test_the_newest_snapshot_is_never_guessed(site):
    app = site.app({"replica.count": "0", "snapshot.consistency": "none"})
    app.write("older")
    older = app.snapshot()
    app.update({"replica.count": "1", "replica.constraint": f"node.name == {site.nodes[1].name}"})
    app.write("newer")
    app.snapshot()
    site.kill(site.nodes[1])
    site.await_down(site.nodes[1])
    assert f"{app.name}@{older}" in app.refuses("restore", "--to=guess")
    assert app.restored(at=older).read() == "older"


def test_an_incomplete_snapshot_is_not_kept(site):
    app = site.app()
    whole = app.snapshot()
    app.exec("sh", "-c", "cd /data; mkdir deep; touch deep/file; for i in $(seq 17); do "
             "mkdir outer; mv deep outer/$(printf %0250d 0); mv outer deep; done")  # fmt: skip
    assert "no snapshot was saved" in app.refuses("snapshot")
    assert app.ids() == [whole]


def test_an_export_keeps_what_a_snapshot_keeps(site, tmp_path):
    app = site.app()
    fill(app.path)
    app.snapshot()
    archive = plugin.with_plugin(site.via.api).cli("drover", "volume", "export", app.name).stdout
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        members = {each.name: each for each in tar}
    assert members.keys() == tree(app.path).keys()
    assert (members["."].uid, members["."].mode) == (999, 0o750) and members["fifo"].isfifo()
    assert members["hard"].islnk() != members["private/file"].islnk()
    assert members["relative"].linkname == "private/file"


def test_snapshots_reach_the_replica_after_a_move_away_and_back(site):
    app = site.app()
    home, replica = app.home, app.replica
    app.snapshot()
    app.do("move", replica.name)
    between = app.snapshot()
    app.do("move", home.name)
    eventually(lambda: [each for each in app.snapshots() if each["ID"] == between and replica.name in each["Nodes"]],
               lambda: f"{between} is on the replica: {app.snapshots()}")  # fmt: skip


def test_a_target_takes_options(site, tmp_path):
    url = Directory(site.lab, tmp_path).url
    for option in ("sftp.command=id", "limit-upload=fast", "s3.region=a b"):
        assert "option" in plugin.error(site.via, "backup", "target", "add", "slow", url, f"--option={option}")
    site.drover("backup", "target", "add", "slow", url, "--option=limit-upload=500")
    app = site.app({"backup.target": "slow", "backup.schedule": "off"})
    (app.path / "large").write_bytes(os.urandom(8 << 20))
    began = time.time()
    app.snapshot("--backup")
    assert time.time() - began > 15


def test_a_cluster_is_restored_as_of_an_earlier_time(site, tmp_path):
    target, photos = Directory(site.lab, tmp_path), tmp_path / "photos"
    site.form()
    key = site.drover("backup", "target", "add", "offsite", target.url)
    photos.mkdir()
    (photos / "file").write_text("picture")
    site.docker("volume", "create", "--opt=type=none", "--opt=o=bind", f"--opt=device={photos}", "photos")
    site.docker("run", "-d", "--init", "--name=album", "-v", "photos:/data", *labels({"backup.target": "offsite"}),
                "busybox", "sleep", "1d")  # fmt: skip
    Volume(site, "photos").awaits(lambda status: status["LastBackup"], "the first backup")
    app = site.app({"backup.target": "offsite"})
    app.write("before the mistake")
    app.snapshot("--backup")
    before = target.restore_cluster(site, key, "--list")[0].split()[-1]
    site.docker("rm", "--force", "album")
    app.write("after the mistake")
    app.snapshot("--backup")
    saved = json.loads(target.restic(key, "cluster", "dump", "latest", "/cluster.json"))
    assert "album" not in json.dumps(saved["containers"])

    site.form()
    site.broken = True
    photos.rename(tmp_path / "gone")
    assert "another cluster" in plugin.error(site.via, "backup", "target", "add", "offsite", target.url, timeout=120)
    _, told = target.restore_cluster(site, key, "--take-over", f"--at={before}", status=1)
    assert "provide its directory" in told and "photos" not in site.docker("volume", "ls")
    photos.mkdir()
    target.restore_cluster(site, key, "--take-over", f"--at={before}")
    assert (site.docker("exec", "album", "cat", "/data/file"), app.read()) == ("picture", "before the mistake")


def test_a_restored_cluster_keeps_the_group_of_a_removed_container(site, tmp_path):
    target = Directory(site.lab, tmp_path)
    site.form()
    key = site.drover("backup", "target", "add", "offsite", target.url)
    app, log = site.pair({"backup.target": "offsite", "backup.schedule": "off"})
    site.docker("rm", "--force", app.container)
    app.snapshot("--backup")

    site.form()
    site.broken = True
    target.restore_cluster(site, key, "--take-over")
    assert sorted(app.status()["Group"]) == sorted([app.name, log.name])


def test_a_group_on_two_targets_is_restored_from_one_time(site, tmp_path):
    late, early = (Directory(site.lab, tmp_path / each) for each in ("late", "early"))
    site.form()
    key = site.drover("backup", "target", "add", "late", late.url)
    site.drover("backup", "target", "add", "early", early.url)
    one, other = (site.app({"backup.target": each, "backup.schedule": "off", "snapshot.group": "shop"})
                  for each in ("late", "early"))  # fmt: skip
    one.awaits(lambda status: other.name in status["Group"], "the group")
    one.write("common")
    one.snapshot("--backup")
    early.files.rename(tmp_path / "disk")
    one.write("newer")
    one.refuses("snapshot", "--backup")
    (tmp_path / "disk").rename(early.files)

    site.form()
    site.broken = True
    early.restore_cluster(site, key)
    late.restore_cluster(site, key)
    assert one.read() == "common"


def test_a_second_cluster_restore_neither_ignores_nor_expires_a_newer_backup(site, tmp_path):
    target = Directory(site.lab, tmp_path)
    site.form()
    key = site.drover("backup", "target", "add", "offsite", target.url)
    app = site.app({"backup.target": "offsite", "backup.schedule": "off", "backup.keep": "last=2"})
    app.write("early")
    app.snapshot("--backup")
    early = target.restore_cluster(site, key, "--list")[0].split()[-1]
    app.write("late")
    late = app.snapshot("--backup")

    site.form()
    site.broken = True
    target.restore_cluster(site, key, f"--at={early}")
    assert f"{app.name}@{late}" in target.restore_cluster(site, key, "--take-over", status=1)[1]
    assert "is kept as" in "".join(target.restore_cluster(site, key, "--take-over", f"--at={early}"))
    for _ in range(2):
        app.snapshot("--backup")
    assert (app.read(), app.restored(at=late).read()) == ("early", "late")
