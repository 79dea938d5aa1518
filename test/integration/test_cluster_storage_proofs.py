"""Checks and repairs of backup targets, and restore drills."""

import os

import pytest

from harness import plugin
from harness.backup_targets import Directory
from harness.storage import HIDDEN, eventually

pytestmark = pytest.mark.slow

BY_HAND = {"backup.schedule": "off", "backup.keep": "last=10"}


def backed_up(site, target, policy=None, *options):
    """Returns an application with one backup, and that backup's ID."""
    app = site.app({"backup.target": target.add(site), **BY_HAND, **(policy or {})}, *options)
    (app.path / "table").write_bytes(os.urandom(3 << 20))
    app.write("good")
    return app, app.snapshot("--backup")


def data_pack(target, app):
    return max((target.files / app.status()["BackupPath"] / "data").glob("*/*"), key=lambda each: each.stat().st_size)


def assert_readable(site, target, app):
    target.restic(site.drover("backup", "key"), app.status()["BackupPath"], "check", "--read-data")


def test_a_backup_repairs_what_the_target_has_lost(site, tmp_path):
    target = Directory(site.lab, tmp_path)
    app, first = backed_up(site, target)
    data_pack(target, app).unlink()
    second = app.snapshot("--backup")
    assert "Repaired" in site.hears("backup-failed", app)
    assert_readable(site, target, app)
    assert [each["ID"] for each in app.snapshots(backups=True) if each["Targets"]] == [first, second]


def test_verify_repairs_corrupt_data(site, tmp_path):
    target = Directory(site.lab, tmp_path)
    app, _ = backed_up(site, target)
    assert "are intact" in app.do("verify").partition("backups")[2]
    with open(data_pack(target, app), "r+b") as pack:
        pack.write(b"rot")
    assert "Repaired" in app.do("verify")
    assert_readable(site, target, app)
    assert app.status()["LastBackupCheck"]


def test_a_backup_that_cannot_be_repaired_is_marked_until_its_file_returns(site, tmp_path):
    target = Directory(site.lab, tmp_path)
    app, id = backed_up(site, target)
    app.do("forget", "-f", at=id)
    pack = data_pack(target, app)
    pack.rename(tmp_path / "pack")
    assert id in app.refuses("verify")
    assert app.status()["LastBackup"] == ""
    assert "damaged on" in site.drover("volume", "snapshots", "--backups", app.name)
    assert "is damaged" in app.refuses("restore", "--to=copy", at=id)
    (tmp_path / "pack").rename(pack)
    app.do("verify")
    assert app.status()["LastError"] == "" and app.restored(at=id).read() == "good"


def test_a_damaged_backup_is_deleted_only_on_request(site, tmp_path):
    target = Directory(site.lab, tmp_path)
    app, id = backed_up(site, target, {"backup.keep": "last=1"})
    app.do("forget", "-f", at=id)
    data_pack(target, app).unlink()
    (app.path / "table").unlink()
    newer, warnings = plugin.run(site.via, "volume", "snapshot", "--backup", app.name, timeout=120)
    assert f"forget --backups {app.name}@{id}" in warnings
    app.do("forget", "-f", "--backups", at=id)
    app.do("verify")
    assert [each["ID"] for each in app.snapshots(backups=True)] == [newer.strip()]


def assert_no_scratch(site):
    def left():
        return [each.direct.docker(*listing, f"--filter=name={HIDDEN}scratch")
                for each in site.nodes for listing in (("ps", "-aq"), ("volume", "ls", "-q"))]  # fmt: skip

    eventually(lambda: not any(left()), lambda: f"scratch volumes and containers are removed: {left()}")


def test_a_drill_tests_the_backup_without_a_network(site, tmp_path):
    command = "touch /data/drilled; [ $(cat /data/file) = good ] && [ $COLOR = green ] && ! ip link show eth0"
    app, id = backed_up(site, Directory(site.lab, tmp_path),
                        {"backup.drill": "7d", "backup.drill-command": command, "backup.drill-timeout": "2s"},
                        "--env=COLOR=green")  # fmt: skip
    app.awaits(lambda status: status["LastVerifiedRestore"], "the first drill")
    assert not (app.path / "drilled").exists()
    app.write("bad")
    assert id in app.do("verify", "--drill")
    verified = app.status()["LastVerifiedRestore"]
    app.snapshot("--backup")
    assert "exited with status 1" in app.refuses("verify", "--drill")
    assert "restore drill" in site.hears("backup-failed", app)
    assert app.status()["LastVerifiedRestore"] == verified
    assert_no_scratch(site)


def test_a_drill_repeats_a_backup_that_was_taken_during_the_setup(site, tmp_path):
    app = site.app({"backup.target": Directory(site.lab, tmp_path).add(site), "backup.drill": "off",
                    "backup.drill-command": "test -s /data/file", "backup.drill-timeout": "2s"})  # fmt: skip
    app.awaits(lambda status: status["LastBackup"], "the first backup")
    app.write("initialized")
    app.update({"backup.drill": "7d"})
    assert app.awaits(lambda status: status["LastVerifiedRestore"], "the drill", 120)["LastError"] == ""


def test_a_drill_uses_the_health_check(site, tmp_path):
    app, _ = backed_up(site, Directory(site.lab, tmp_path), {}, "--health-cmd=grep good /data/file")
    assert "works on backup" in app.do("verify", "--drill")


def test_a_drill_needs_a_test(site, tmp_path):
    app, _ = backed_up(site, Directory(site.lab, tmp_path))
    assert "neither a health check nor" in app.refuses("verify", "--drill")


def test_a_new_target_is_filled_at_once(site, tmp_path):
    old, new = (Directory(site.lab, tmp_path / each) for each in ("old", "new"))
    app = site.app({"backup.target": old.add(site)})
    app.awaits(lambda status: status["LastBackup"], "the first backup")
    (first,) = app.snapshots(backups=True)
    name = new.add(site)
    app.update({"backup.target": name})
    app.awaits(lambda status: status["LastBackup"], "a backup on the new target")
    assert [each["Targets"] for each in app.snapshots(backups=True)] == [first["Targets"], [name]]
