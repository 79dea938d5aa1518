"""Volumes that have their snapshots, backups and rollbacks together."""

import contextlib
import json

import pytest

from harness import plugin
from harness.backup_targets import Directory
from harness.compose import Project
from harness.storage import REPLICATED, Volume, assert_one_instant, eventually, state

pytestmark = pytest.mark.slow

# The client counts a row only after the server has stored it.
SERVER = "nc -ll -p 7000 -e sh -c 'echo row >>/data/rows; echo stored'"
CLIENT = "while true; do [ \"$(nc server 7000 </dev/null)\" = stored ] && echo row >>/data/rows; done"


def across_nodes(site, policy):
    """Returns a client and its server on two nodes, whose volumes are a group."""
    policy = {"snapshot.group": site.name("shop"), **policy}
    site.docker("network", "create", "shop")
    server = site.app(policy, "--network=shop", "--network-alias=server", script=SERVER, on=site.nodes[1])
    client = site.app(policy, "--network=shop", script=CLIENT, on=site.nodes[2])
    client.awaits(lambda status: server.name in status["Group"], "the group")
    eventually((client.path / "rows").exists, "the first row")
    return client, server


def test_the_volumes_of_a_container_are_backed_up_and_rolled_back_together(site, tmp_path):
    app, log = site.pair({"backup.target": Directory(site.lab, tmp_path).add(site), "backup.schedule": "off"})
    id = log.snapshot("--backup", "--name=early")
    for each in (app, log):
        assert [bool(one["Targets"]) for one in each.snapshots(backups=True) if one["ID"] == id] == [True]
    rows = assert_one_instant(app.restored(at=id), log.restored(at=id))

    site.docker("stop", app.container)
    assert f"volumes {app.name} and {log.name}" in app.do("restore", "-f", at="early")
    assert assert_one_instant(app, log) == rows
    (safety,) = (each["Name"] for each in log.snapshots() if each["Name"].startswith("before-restore"))
    log.do("restore", "-f", at=safety)
    assert assert_one_instant(app, log) > rows


def test_a_scheduled_backup_covers_the_group(site, tmp_path):
    app, log = site.pair({"backup.target": Directory(site.lab, tmp_path).add(site)})
    eventually(lambda: app.status()["LastBackup"] == log.status()["LastBackup"] != "", "one backup of both", 120)
    assert_one_instant(app.restored(), log.restored())


def test_a_member_with_a_bad_target_does_not_end_the_backups_of_the_others(site, tmp_path):
    good, bad = (Directory(site.lab, tmp_path / each) for each in ("good", "bad"))
    names = [good.add(site), bad.add(site)]
    group = {"snapshot.group": site.name("shop"), "backup.schedule": "* * * * *"}
    bad.files.rename(tmp_path / "disk")
    bad.files.mkdir()
    healthy, failing = (site.app(group | {"backup.target": each}) for each in names)
    site.hears("backup-failed", failing, 120)
    before = set(healthy.ids())

    def new_backups():
        return {each["ID"] for each in healthy.snapshots(backups=True) if each["Targets"]} - before

    assert eventually(new_backups, "a new backup", 400) <= set(failing.ids())


def test_a_snapshot_that_one_volume_lacks_is_not_restored_by_accident(site):
    app, log = site.pair()
    whole, partial = app.snapshot(), app.snapshot()
    log.do("forget", "-f", at=partial)
    assert [each["LackedBy"] for each in app.snapshots()] == ["", log.name]
    assert f"incomplete: {log.name} lacks it" in site.drover("volume", "snapshots", app.name)
    assert "--only" in app.refuses("restore", "-f", at=partial)
    assert whole in app.do("restore", "-f")
    assert f"into volume {app.name}." in app.do("restore", "-f", "--only", at=partial)


def test_a_rollback_does_not_choose_a_snapshot_of_one_volume(site):
    app, log = site.pair()
    app.snapshot()
    app.snapshot("--only")
    assert f"lacks volume {log.name}" in app.refuses("restore", "-f")


def test_a_failed_backup_is_reported_for_the_member_that_has_the_target(site, tmp_path):
    target = Directory(site.lab, tmp_path)
    name = target.add(site)
    first, last = sorted(site.pair(), key=lambda each: each.status()["ID"])
    target.files.rename(tmp_path / "disk")
    target.files.mkdir()
    last.update({"backup.target": name})
    site.hears("backup-failed", last, 120)
    last.awaits(lambda status: "backup" in status["LastError"], "the cause")
    assert first.status()["LastError"] == ""


def test_an_anonymous_volume_inside_a_protected_one_draws_a_warning(site):
    app = site.app(REPLICATED, "-v", "/data/tables")
    app.snapshot()
    app.awaits(lambda status: "/data/tables in an anonymous volume" in " ".join(status["Warnings"]), "the warning")


def test_volumes_move_together_while_their_container_is_removed(site):
    app, log = site.pair()
    app.snapshot()
    site.docker("rm", "--force", app.container)
    site.docker("run", "--rm", "-v", f"{log.name}:/log", "busybox", "sleep", "2")
    log.do("move", site.nodes[0].name)
    assert app.home == log.home == site.nodes[0]


def test_a_volume_can_leave_its_group(site):
    app, log = site.pair()
    both = app.snapshot()
    log.update({"snapshot.group": "off"})
    app.snapshot()
    assert (app.status()["Group"], log.ids()) == ([app.name], [both])
    assert f"into volume {app.name}." in app.do("restore", "-f", at=both)


def test_a_member_that_is_stopped_does_not_stop_the_others(site):
    group = {"snapshot.group": site.name("shop")}
    stopped = site.app(group | {"replica.count": "0", "snapshot.consistency": "stop"})
    others = [site.app(group | REPLICATED), site.app(group | {"replica.count": "0", "snapshot.consistency": "none"})]
    stopped.awaits(lambda status: len(status["Group"]) == 3, "the group")

    def starts(*apps):
        return site.docker("inspect", "--format={{.State.StartedAt}}", *(each.container for each in apps))

    before = starts(stopped), starts(*others)
    id = stopped.snapshot()
    assert starts(stopped) != before[0] and starts(*others) == before[1]
    assert all(id in each.ids() for each in others)


def test_a_snapshot_names_the_volume_that_it_leaves_out(site):
    app = site.app({}, "-v", "unprotected-log:/log")
    assert "unprotected-log, which has no storage policy" in plugin.run(site.via, "volume", "snapshot", app.name)[1]


@pytest.mark.parametrize("policy", [REPLICATED, {"replica.count": "0", "snapshot.consistency": "stop"}],
                         ids=["pause", "stop"])  # fmt: skip
def test_one_stop_or_pause_covers_all_volumes(site, policy):
    app, log = site.pair(policy)
    id = app.snapshot()
    assert_one_instant(app.restored(at=id), log.restored(at=id))


def test_a_label_joins_volumes_on_different_nodes(site):
    client, server = across_nodes(site, {})
    for each in (client, server, client):
        id = each.snapshot()
        rows = assert_one_instant(client.restored(at=id), server.restored(at=id))
    assert [each["Time"] for each in client.snapshots()] == [each["Time"] for each in server.snapshots()]
    site.docker("stop", client.container)
    server.do("restore", "-f")
    assert assert_one_instant(client, server) == rows
    assert state(server.home, server.container) == "running"


@contextlib.contextmanager
def read_only_file(volume):
    """Makes the writes of a rollback fail, as a bad disk does."""
    home = volume.home
    file = home.direct.get(f"/volumes/{volume.name}").json()["Mountpoint"] + "/file"
    inside = home.host.inside("pid", "mount")
    home.host.run(*inside, "mount", "--bind", "--read-only", file, file)
    try:
        yield
    finally:
        home.host.run(*inside, "umount", "--lazy", file)


def group_with_snapshots(site):
    """Returns two applications on two nodes. Each snapshot of their group has its own name in the file."""
    policy = {"snapshot.group": site.name("shop"), **REPLICATED}
    apps = [site.app(policy, on=each) for each in site.nodes[1:]]
    apps[0].awaits(lambda status: apps[1].name in status["Group"], "the group")
    for name in ("first", "second", "current"):
        for each in apps:
            each.write(name)
        apps[0].snapshot(f"--name={name}")
    return apps


@pytest.mark.parametrize("snapshots", [["first"], ["first", "second"]], ids=["repeated", "replaced"])
def test_a_group_stays_stopped_until_a_failed_rollback_is_written(site, snapshots):
    apps = healthy, broken = group_with_snapshots(site)
    with read_only_file(broken):
        for name in snapshots:
            assert "the containers stay stopped" in healthy.refuses("restore", "-f", at=name)
            eventually(lambda: healthy.read() == name, "the healthy volume is written")  # noqa: B023
            assert (broken.read(), healthy.runs_on(), broken.runs_on()) == ("current", [], [])
        # An engine that restarts does the same.
        assert healthy.home.direct.call("POST", f"/containers/{healthy.container}/start").status == 204
        eventually(lambda: not healthy.runs_on(), "the container is stopped again")
        broken.awaits(lambda status: status["LastError"], "the cause")
        refused = site.via.api.call("POST", f"/containers/{healthy.container}/start")
        assert refused.status == 409 and f"waits for volume {broken.name}" in refused.json()["message"]
        assert "unfinished restore" in broken.refuses("forget", "-f", at=snapshots[-1])

    for each in apps:
        each.await_running(each.home)
    assert [each.exec("cat", "/data/file") for each in apps] == [snapshots[-1]] * 2


def test_a_container_that_was_stopped_before_a_rollback_does_not_run_while_it_waits(site):
    apps = healthy, broken = group_with_snapshots(site)
    for each in apps:
        site.docker("stop", each.container)
    with read_only_file(broken):
        healthy.refuses("restore", "-f", at="first")
        eventually(lambda: healthy.read() == "first", "the healthy volume is written")
        # An engine that restarts does the same if the restart policy is `always`.
        for each in apps:
            assert each.home.direct.call("POST", f"/containers/{each.container}/start").status == 204
        eventually(lambda: not any(each.runs_on() for each in apps), "the containers are stopped again", 120)

    for each in apps:
        each.awaits(lambda status: status["State"] == "ready", "the end of the rollback", 120)
    assert [(each.read(), each.runs_on()) for each in apps] == [("first", [])] * 2


def test_a_backup_that_a_failed_rollback_needs_is_not_forgotten(site, tmp_path):
    app = site.app({"backup.target": Directory(site.lab, tmp_path).add(site), "backup.schedule": "off"})
    app.write("first")
    app.snapshot("--backup", "--name=first")
    app.do("forget", "-f", at="first")
    app.write("current")
    with read_only_file(app):
        assert "the containers stay stopped" in app.refuses("restore", "-f", at="first")
        assert "unfinished restore" in app.refuses("forget", "-f", "--backups", at="first")
    app.await_running(app.home)
    assert app.read() == "first"


@pytest.mark.parametrize("slow_index", [0, 1], ids=["first", "second"])
def test_a_container_runs_again_after_a_rollback_is_cancelled_during_its_stop(site, slow_index):
    script = ("trap '[ -e /slow ] || exit; touch /data/stopping' TERM; echo start >>/data/starts; "
              "while true; do sleep 1; done")  # fmt: skip
    policy = {"snapshot.group": site.name("shop"), **REPLICATED}
    apps = [site.app(policy, "--stop-timeout=15", script=script, on=each) for each in site.nodes[1:]]
    apps[0].awaits(lambda status: apps[1].name in status["Group"], "the group")
    apps[0].snapshot()
    slow = sorted(apps, key=lambda each: each.status()["ID"])[slow_index]
    slow.exec("touch", "/slow")
    job = slow.do("restore", "-f", "--detach").strip()
    eventually((slow.path / "stopping").exists, "the container is being stopped")
    site.drover("job", "cancel", job)
    eventually(lambda: slow.read("starts") == "start\n" * 2, "the container starts again")
    for each in apps:
        each.await_running(each.home)


def test_a_group_with_a_node_that_is_down_is_not_touched(site):
    client, server = across_nodes(site, {})
    id, home = client.snapshot(), server.home
    started = site.docker("inspect", "--format={{.State.StartedAt}}", client.container)
    site.kill(home)
    site.await_down(home)
    assert home.name in client.refuses("snapshot") and home.name in client.refuses("restore", "-f", at=id)
    assert site.docker("inspect", "--format={{.State.StartedAt}}", client.container) == started


def test_a_removed_group_returns_with_its_labels(site, compose_v2, tmp_path):
    file, data, log = tmp_path / "compose.yml", Volume(site, "books_data"), Volume(site, "books_log")
    file.write_text(json.dumps({
        "services": {"db": {"image": "busybox", "init": True, "command": "sleep 1d",
                            "volumes": ["data:/data", "log:/log"]}},
        "volumes": {name: {"labels": {"io.drover.snapshot.keep": "last=5"}} for name in ("data", "log")}}))  # fmt: skip
    project = Project(compose_v2, site.via.api, "books", file)
    project.run("up", "-d")
    data.awaits(lambda status: log.name in status["Group"], "the group")
    data.update({"snapshot.max-pause": "9s"})
    log.write("precious")
    data.snapshot()
    policy = data.status()["Policy"]
    project.run("down", "-v")
    assert f"--to {data.name}" in data.refuses("restore", "-f")
    data.do("restore", "--to", data.name)
    assert (data.status()["Policy"], log.read()) == (policy, "precious")
    assert sorted(data.status()["Group"]) == [data.name, log.name]
    started = project.compose("up", "-d")
    assert started.returncode == 0 and "not created by Docker Compose" not in started.stderr


def test_projects_do_not_share_a_group_by_its_name(site):
    one, two = (site.app({"snapshot.group": "app"}, f"--label=com.docker.compose.project={each}") for each in "ab")
    assert (one.status()["Group"], two.status()["Group"]) == ([one.name], [two.name])
