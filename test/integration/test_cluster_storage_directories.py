"""Snapshots, backups and restores of bind-mounted directories, and the list of data that has none."""

import shutil
import subprocess
import time

import pytest

from harness import access, plugin
from harness.backup_targets import Directory
from harness.stacks import on_host
from harness.storage import COMMITTER, Volume, eventually, fill, labels, state, tree

pytestmark = pytest.mark.slow

SELECTS = {"snapshot.paths": "/data", "snapshot.schedule": "off"}


class Bound(Volume):
    """A directory of the last node, and the container that mounts it at /data."""

    def __init__(self, site, folder, policy=SELECTS, *options, script="exec sleep 1d"):
        self.node, self.folder, self.container = site.nodes[-1], folder, site.name("app")
        super().__init__(site, f"{self.node.name}:{folder}")
        site.docker("run", "-d", "--init", f"--name={self.container}", "-v", f"{folder}:/data",
                    *labels({"node": self.node.name, **policy}), *options, "busybox", "sh", "-c", script,
                    timeout=120)  # fmt: skip
        if policy:
            self.awaits(lambda status: status["State"] == "ready", "the directory is adopted")

    def sh(self, script):
        return self.site.docker("exec", self.container, "sh", "-c", script)


@pytest.fixture
def folder(tmp_path):
    (tmp_path / "shop@1/data").mkdir(parents=True)
    return tmp_path / "shop@1/data"


def inventory(site):
    return {each["Name"]: each for each in plugin.rows(site.via, "volume", "ls", "--all")}


def test_a_directory_is_rolled_back_in_place_and_its_exclusions_stay(site, folder):
    fill(folder)
    (folder / "cache").mkdir()
    app = Bound(site, folder, SELECTS | {"snapshot.exclude": "/data/cache, *.log"})
    before, inode = tree(folder), folder.stat().st_ino
    app.sh("echo old >/data/cache/page")
    app.snapshot("--name=good")

    app.sh("rm -r /data/private; echo new >/data/cache/page; mkdir /data/new; touch /data/new/a /data/new/a.log")
    app.do("restore", "--force", at="good")

    after = tree(folder)
    assert set(after) - set(before) == {"cache/page", "new", "new/a.log"}
    assert {name: after[name] for name in before} == before and folder.stat().st_ino == inode
    assert (folder / "cache/page").read_text() == "new\n" and state(app.node, app.container) == "running"
    assert not (app.restored(at="good").path / "cache").exists()


@pytest.mark.parametrize("policy", [{}, {"replica.count": "0"}], ids=["replica", "direct"])
def test_a_changed_exclusion_applies_to_the_next_snapshot(site, folder, policy):
    (folder / "volume").mkdir()
    for name in ("file", "volume/a", "a.tmp"):
        (folder / name).write_text(name)
    app = Bound(site, folder, SELECTS | policy | {"snapshot.exclude": "data,volume"})
    app.snapshot()
    assert set(tree(app.restored().path)) == {".", "file", "a.tmp"}
    app.update({"snapshot.exclude": "/*.tmp"})
    app.snapshot()
    assert set(tree(app.restored().path)) == {".", "file", "volume", "volume/a"}


def test_a_directory_and_a_volume_are_captured_at_one_instant(site, folder):
    log = Volume(site, site.name("log"))
    app = Bound(site, folder, SELECTS, "-v", f"{log.name}:/log", script=COMMITTER)
    app.awaits(lambda status: log.name in status["Group"], "the group")
    taken = app.snapshot()
    rows = app.restored(at=taken).read("rows").count("\n")
    assert rows > 0 and log.restored(at=taken).read("rows").count("\n") in (rows, rows + 1)


def test_the_snapshots_continue_when_the_container_is_recreated_or_removed(site, folder):
    (folder / "file").write_text("one")
    first = Bound(site, folder)
    taken = first.snapshot()
    assert "remove that label first" in first.refuses("rm", "--force")
    site.docker("rm", "--force", first.container)
    second = Bound(site, folder, {"snapshot.paths": "all", "snapshot.keep": "last=9", "snapshot.schedule": "off"},
                   "-v", "/etc/passwd:/etc/other")  # fmt: skip
    second.awaits(lambda status: "io.drover.snapshot.keep" in status["Policy"], "the new labels")
    site.docker("rm", "--force", second.container)
    assert second.ids() == [taken] and [each["Name"] for each in site.volumes()] == [second.name]
    eventually(lambda: plugin.run(site.via, "volume", "rm", "-f", second.name, status=None)[0], "the removal")
    second.do("restore", "--to-path", folder.with_name("again"))
    assert (folder.with_name("again") / "file").read_text() == (folder / "file").read_text() == "one"


def test_a_disk_that_did_not_mount_expires_nothing(site, folder):
    node, disk, image = site.nodes[-1], folder.parent, folder.parent.with_name("disk.img")
    folder.rmdir()
    subprocess.run(["mkfs.ext4", "-q", image, "64M"], check=True, capture_output=True)
    on_host(node, "mount", "-o", "loop", image, disk)
    try:
        app = Bound(site, folder, SELECTS | {"snapshot.keep": "last=1"}, script="touch /data/setup; exec sleep 1d")
        app.sh("echo orders >/data/file")
        good = app.snapshot()
        site.docker("stop", app.container)
    finally:
        on_host(node, "busybox", "umount", "-l", disk)
    site.docker("start", app.container)

    assert f"was on the file system at {disk}" in app.refuses("snapshot")
    assert "mount its disk" in app.refuses("restore", "--force")
    assert app.status()["State"] == "lost" and state(node, app.container) == "running"
    eventually(lambda: ("volume-lost", app.name) in site.alerts(), "the alert")
    assert app.ids() == [good] and app.restored().read() == "orders\n"

    app.do("accept", "--force")
    app.do("restore", "--force", at=good)
    assert (folder / "file").read_text() == "orders\n"


def test_a_directory_that_was_deleted_is_lost_until_it_is_restored(site, folder):
    app = Bound(site, folder, script="touch /data/setup; exec sleep 1d")
    app.sh("echo orders >/data/file")
    app.snapshot()
    site.docker("stop", app.container)
    shutil.rmtree(folder)
    assert "it is missing" in app.refuses("snapshot")
    site.docker("start", app.container)
    assert "is lost" in app.refuses("snapshot")
    app.do("restore", "--force")
    assert app.sh("cat /data/file") == "orders" and app.status()["State"] == "ready"


def test_a_path_that_becomes_a_link_is_neither_read_nor_written(site, folder):
    (folder / "file").write_text("mine")
    app = Bound(site, folder)
    app.snapshot()
    other = folder.with_name("other")
    other.mkdir()
    (other / "file").write_text("secret")
    folder.rename(folder.with_name("old"))
    folder.symlink_to(other)
    assert f"now leads to {other}" in app.refuses("snapshot")
    assert "cannot write to" in app.refuses("restore", "--force")
    assert (other / "file").read_text() == "secret" and len(app.ids()) == 1


def test_nested_paths_collapse_unless_a_link_leads_out(site, folder):
    outside = folder.with_name("media")
    outside.mkdir()
    (folder / "inner").mkdir()
    (folder / "media").symlink_to(outside)
    (folder.with_name("app.ini")).touch()
    mounts = (f"-v{folder}/inner:/inner", f"-v{folder}/media:/media", f"-v{folder.with_name('app.ini')}:/app.ini")
    app = Bound(site, folder, SELECTS | {"snapshot.paths": "all"}, *mounts)
    Volume(site, f"{app.name}/media").awaits(bool, "the link's target is adopted")
    eventually(lambda: "is a file" in inventory(site)[app.name.replace("/data", "/app.ini")]["LastError"], "the file")
    assert {each["Name"] for each in site.volumes()} == {app.name, f"{app.name}/media"}


def test_paths_that_can_have_no_snapshots_are_refused(site, folder):
    node = site.nodes[-1]
    engine = node.direct.get("/info").json()["DockerRootDir"]
    (folder / "file").touch()

    def refusal(source, policy=SELECTS):
        options = labels({"node": node.name, **policy})
        done = site.via.cli("create", "-v", f"{source}:/data", *options, "busybox", "true")
        assert done.returncode != 0
        return done.stderr.decode()

    assert "the engine's data" in refusal(f"{engine}/volumes") and "the engine's data" in refusal("/")
    assert f"volume add {node.name}:{folder}" in refusal(folder / "file")
    assert "not the mount point" in refusal(folder, {"snapshot.paths": "/dta"})
    assert "use the path in the container" in refusal(folder, SELECTS | {"snapshot.exclude": f"{folder}/cache"})
    assert "droverd's data" in plugin.error(site.via, "volume", "add", f"{node.name}:{node.directory}")
    assert "no such directory" in plugin.error(site.via, "volume", "add", f"{node.name}:{folder}/missing")
    assert site.volumes() == []


def test_the_list_shows_all_data_and_the_command_that_protects_it(site, folder):
    named = site.name("named")
    app = Bound(site, folder, {}, f"-v{named}:/named", "-v/anonymous", "-v/etc/passwd:/passwd", "-v/usr/share:/s:ro")
    app.sh("for each in data named anonymous; do echo $each >/$each/file; done")
    found = eventually(lambda: len(inventory(site)) == 3 and inventory(site), "three kinds of data")
    assert {each["Kind"] for each in found.values()} == {"directory", "volume", "anonymous"}
    assert site.drover("volume", "ls", "--quiet") == "" and found[named]["Protect"] in site.drover("volume", "ls")

    for name, each in found.items():
        assert (each["State"], each["Containers"]) == ("unprotected", [app.container])
        site.drover(*[word.strip("'") for word in each["Protect"].split()[2:]])
    for name in found:
        Volume(site, name).awaits(lambda status: status["LastSnapshot"] and not status["Protect"], "a snapshot", 120)
    assert set(inventory(site)) == set(found)


def test_a_member_reaches_only_the_paths_of_an_exception(site, folder):
    site.form(*access.ACCESS_ARGS)
    site.broken = True
    node, other = site.nodes[-1], folder.with_name("other")
    other.mkdir()
    (folder / "file").touch()
    hidden = Bound(site, other)
    hidden.snapshot()
    access.allow(site.via, "default", f"bind={folder}:ro")
    member = plugin.with_plugin(access.account(site.via, "ci", "member"))

    def run(*args):
        done = member.cli("drover", "volume", *args, timeout=120)
        return done.returncode, done.stderr.decode()

    assert "may not read" in run("add", hidden.name)[1] and "is protected" in run("export", hidden.name)[1]
    assert "may not write to" in run("add", f"{node.name}:{folder}", "--label=snapshot.keep=last=1")[1]
    assert run("add", f"{node.name}:{folder}")[0] == run("snapshot", f"{node.name}:{folder}")[0] == 0
    assert "may not write to" in run("restore", "--force", f"{node.name}:{folder}")[1]
    assert "only an admin" in run("restore", f"{node.name}:{folder}", "--to-path", f"{folder}2")[1]
    for change in (("rm", "--force"), ("update", "--label-add=snapshot.schedule=off"), ("add",)):
        assert "may not write to" in run(*change, f"{node.name}:{folder}")[1]
    assert "may not write to" in run("forget", "--force", f"{node.name}:{folder}@latest")[1]
    member.docker("run", "-d", "--init", f"-v{folder}:/data:ro",
                  *labels({"node": node.name, "snapshot.keep": "last=1", **SELECTS}), "busybox", "sleep", "1d")
    directory = Volume(site, f"{node.name}:{folder}")
    status = directory.awaits(lambda status: "may not write to" in status["LastError"], "the labels are refused")
    assert "io.drover.snapshot.keep" not in status["Policy"]
    site.docker("rm", "--force", *member.docker("ps", "--quiet", "--filter=label=io.drover.snapshot.keep").split())
    site.docker("tag", "busybox", "trusted")
    site.docker("run", "-d", "--init", f"-v{folder}:/data:ro", "--label=io.drover.protected=true",
                *labels({"node": node.name, "snapshot.keep": "last=2", **SELECTS}), "trusted", "sleep", "1d")
    directory.awaits(lambda status: "io.drover.snapshot.keep" in status["Policy"] and not status["LastError"],
                     "the labels of a protected container apply")
    copy = member.cli("volume", "create", f"--label=io.drover.restore.from={hidden.name}", "copy")
    assert copy.returncode == 1 and b"Error response from daemon" in copy.stderr
    assert all(each.process.poll() is None for each in site.nodes)


def test_a_drill_and_a_cluster_restore_bring_a_directory_back(site, lab, folder, tmp_path):
    target = Directory(lab, tmp_path)
    key = site.drover("backup", "target", "add", "offsite", target.url)
    fill(folder)
    policy = {"snapshot.paths": "/data", "backup.target": "offsite", "backup.drill-command": "test -s /data/setuid"}
    app, before = Bound(site, folder, policy), tree(folder)
    app.snapshot("--backup")
    assert "works on backup" in app.do("verify", "--drill")

    site.destroy()
    shutil.rmtree(folder.parent)
    site.drover("backup", "restore-cluster", target.url, "--key-file=-", input=key.encode())
    assert tree(folder) == before and state(site.nodes[-1], app.container) == "running"
    assert app.status()["Policy"] == {"io.drover.backup.target": "offsite"}


def test_a_cluster_restore_brings_back_a_directory_and_those_inside_it(site, lab, folder, tmp_path):
    target = Directory(lab, tmp_path)
    key = site.drover("backup", "target", "add", "offsite", target.url)
    folders = [folder, folder / "uploads", folder / "uploads/2026", folder / "db"]
    excluded = {"db": ["--label=snapshot.exclude=/media"]}
    (folder / "db/media").mkdir(parents=True)
    (folder / "db/media/film").touch()
    for each in folders:
        each.mkdir(exist_ok=True)
        (each / "file").write_text("old")
        (each / "deleted").touch()
    for each in folders:
        name = f"{site.nodes[-1].name}:{each}"
        (each / "file").write_text(each.name)
        (each / "deleted").unlink()
        site.drover("volume", "add", name, "--label=backup.target=offsite", *excluded.get(each.name, ()))
        Volume(site, name).snapshot("--backup")
    before = tree(folder)

    site.destroy()
    shutil.rmtree(folder.parent)
    site.drover("backup", "restore-cluster", target.url, "--key-file=-", input=key.encode())
    assert tree(folder) == before


def test_an_application_may_empty_its_directory(site, folder):
    (folder / "job").touch()
    app = Bound(site, folder)
    first = app.snapshot()
    app.sh("rm /data/job")
    assert app.ids() == [first] and app.snapshot() != first


def test_adding_a_directory_again_keeps_its_schedule(site, folder):
    app = Bound(site, folder, {"snapshot.paths": "/data", "snapshot.schedule": "1h"})
    app.awaits(bool, "the directory's object")
    site.drover("volume", "add", f"{app.name}/")
    site.drover("volume", "add", app.name, "--label=snapshot.keep=last=3")
    assert app.status()["Policy"]["io.drover.snapshot.schedule"] == "1h"


def test_a_restore_keeps_excluded_files_where_the_snapshot_has_a_link(site, folder):
    (folder / "media").symlink_to("elsewhere")
    app = Bound(site, folder, {"snapshot.paths": "/data", "snapshot.exclude": "*.mkv", "snapshot.schedule": "off"})
    app.snapshot()
    app.sh("rm /data/media; mkdir /data/media; echo film >/data/media/a.mkv")
    app.do("restore", "--force")
    assert (folder / "media").is_symlink() and (folder / "media.excluded-1/a.mkv").read_text() == "film\n"


def test_a_directory_and_a_backup_target_do_not_overlap(site, folder):
    node = site.nodes[-1].name
    for each in ("one/backups", "two/backups"):
        (folder / each).mkdir(parents=True)
    site.drover("backup", "target", "add", "offsite", f"{folder}/one/backups")
    assert "overlaps backup target" in plugin.error(site.via, "volume", "add", f"{node}:{folder}/one")
    site.drover("volume", "add", f"{node}:{folder}/two")
    assert "overlaps" in plugin.error(site.via, "backup", "target", "add", "other", f"{folder}/two/backups")


def test_a_second_container_does_not_replace_the_policy(site, folder):
    site.form(*access.ACCESS_ARGS)
    site.broken = True
    app = Bound(site, folder, {"snapshot.paths": "/data", "snapshot.schedule": "1h"}, "-v/usr/share:/share:ro")
    access.allow(site.via, "default", f"bind={folder}")
    member = plugin.with_plugin(access.account(site.via, "ci", "member"))
    policy = app.awaits(bool, "the directory's object")["Policy"]
    other = {"node": site.nodes[-1].name, "snapshot.paths": "/data", "snapshot.keep": "last=1"}
    member.docker("run", "-d", "--init", f"-v{folder}:/data", *labels(other), "busybox", "sleep", "1d")
    status = app.awaits(lambda status: "do not apply" in str(status["Warnings"]), "the warning")
    assert status["Policy"] == policy


def test_a_disk_that_is_back_counts_only_after_its_writers_have_restarted(site, folder):
    node, disk, image = site.nodes[-1], folder.parent, folder.parent.with_name("disk.img")
    folder.rmdir()
    subprocess.run(["mkfs.ext4", "-q", image, "64M"], check=True, capture_output=True)
    on_host(node, "mount", "-o", "loop", image, disk)
    try:
        app = Bound(site, folder, script="touch /data/setup; exec sleep 1d")
        app.snapshot()
        site.docker("stop", app.container)
        on_host(node, "busybox", "umount", "-l", disk)
        site.docker("start", app.container)
        assert "was on the file system" in app.refuses("snapshot")
        on_host(node, "mount", "-o", "loop", image, disk)
        assert "restart its containers" in app.refuses("snapshot")

        def restarts():
            site.docker("restart", app.container)
            return plugin.run(site.via, "volume", "snapshot", app.name, status=None)[0]

        eventually(restarts, "a snapshot")
        site.docker("rm", "--force", app.container)
    finally:
        on_host(node, "busybox", "umount", "-l", disk)


def test_a_disk_that_is_mounted_below_a_directory_later_gets_its_own_snapshots(site, folder):
    node, media = site.nodes[-1], folder / "media"
    media.mkdir()
    arguments = (site, folder, SELECTS | {"snapshot.paths": "all"}, f"-v{media}:/media")
    app = Bound(*arguments)
    app.snapshot()
    site.docker("rm", "--force", app.container)
    on_host(node, "mount", "-t", "tmpfs", "-o", "size=8m", "tmpfs", media)
    try:
        app.snapshot()
        assert "lack the file system" in str(app.status()["Warnings"])
        Bound(*arguments)
        Volume(site, f"{node.name}:{media}").awaits(lambda status: status["State"] == "ready", "the disk is adopted")
    finally:
        on_host(node, "busybox", "umount", "-l", media)


def test_a_bind_mount_counts_where_its_link_leads(site, folder, tmp_path):
    (tmp_path / "photos").mkdir()
    (folder / "photos").symlink_to(tmp_path / "photos")
    (tmp_path / "alias").symlink_to(folder)
    app = Bound(site, folder, SELECTS, f"-v{folder}/photos:/photos")
    eventually(lambda: f"{app.name}/photos" in inventory(site), "the link's target is listed as unprotected")

    other = Bound(site, tmp_path / "alias", {}, f"--label=io.drover.node={app.node.name}")
    started = ("inspect", "--format={{.State.StartedAt}}", other.container)
    before = site.docker(*started)
    app.snapshot()
    app.do("restore", "--force")
    assert site.docker(*started) != before and other.name not in inventory(site)


def test_a_restore_is_refused_while_a_service_can_write_above_the_directory(site, folder):
    app = Bound(site, folder)
    app.snapshot()
    site.docker("service", "create", "--quiet", "--init", "--no-resolve-image", "--name=files",
                f"--constraint=node.hostname=={app.node.name}", f"--mount=type=bind,src={folder.parent},dst=/srv",
                "busybox", "sleep", "1d")  # fmt: skip
    assert "service files mounts a directory above" in app.refuses("restore", "--force")
    assert state(app.node, app.container) == "running"


def test_a_cluster_restore_gives_no_container_the_directory_of_another_node(site, lab, folder, tmp_path):
    """The lab's hosts share their files, so two old nodes can have the same path."""
    target = Directory(lab, tmp_path)
    key = site.drover("backup", "target", "add", "offsite", target.url)
    (folder / "file").touch()
    for node in site.nodes[:2]:
        policy = {"node": node.name, "snapshot.paths": "/data", "backup.target": "offsite"}
        site.docker("run", "-d", "--init", f"--name=on-{node.name}", f"-v{folder}:/data", *labels(policy),
                    "busybox", "sleep", "1d")  # fmt: skip
        directory = Volume(site, f"{node.name}:{folder}")
        directory.awaits(lambda status: status["State"] == "ready", "the directory is adopted")
        directory.snapshot("--backup")

    site.destroy()
    shutil.rmtree(folder)
    for node in site.nodes[1:]:
        site.docker("node", "update", "--availability=drain", node.name)
    warnings = plugin.run(site.via, "backup", "restore-cluster", target.url, "--key-file=-", input=key.encode(),
                          status=1, timeout=120)[1]  # fmt: skip
    assert "add a node" in warnings and len(site.docker("ps", "--all", "--quiet").split()) == 1


def test_a_protected_parent_does_not_tie_applications_together(site, folder):
    (neighbor := folder.with_name("wiki")).mkdir()
    app, other = Bound(site, folder), Bound(site, neighbor)
    site.drover("volume", "add", f"{app.node.name}:{folder.parent}", "--label=snapshot.schedule=off")
    app.snapshot()
    other.sh("touch /data/page")
    app.do("restore", "--force")
    assert (neighbor / "page").exists()


def test_a_container_keeps_the_network_that_it_shares_with_a_restored_one(site, folder):
    vpn = Bound(site, folder, SELECTS | {"snapshot.consistency": "stop"})
    site.docker("run", "-d", "--rm", "--init", "--name=client", f"--network=container:{vpn.container}",
                "busybox", "sleep", "1d")  # fmt: skip
    for action in (vpn.snapshot, lambda: vpn.do("restore", "--force")):
        action()
        namespace = vpn.sh("readlink /proc/self/ns/net")
        assert site.docker("exec", "client", "readlink", "/proc/self/ns/net") == namespace


def test_a_group_is_restored_through_a_container_that_uses_the_network_of_another(site, tmp_path):
    policy = SELECTS | {"snapshot.group": "media"}
    for name in ("vpn", "client"):
        (tmp_path / name).mkdir()
    vpn = Bound(site, tmp_path / "vpn", policy)
    client = Bound(site, tmp_path / "client", policy, f"--network=container:{vpn.container}")
    client.snapshot()
    assert vpn.name in client.do("restore", "--force")
    assert client.sh("readlink /proc/self/ns/net") == vpn.sh("readlink /proc/self/ns/net")


def test_a_restore_does_not_write_through_a_hard_link_that_leads_outside(site, folder):
    for name in ("changed", "same", "private"):
        (folder / name).write_text("old")
    (folder / "twin").hardlink_to(folder / "changed")
    app = Bound(site, folder)
    app.snapshot()
    for name in ("changed", "same", "private"):
        (folder.parent / name).hardlink_to(folder / name)
    (folder / "changed").write_text("new")
    (folder / "private").chmod(0o600)
    app.do("restore", "--force")
    assert (folder / "changed").read_text() == "old" and (folder / "twin").samefile(folder / "changed")
    assert (folder.parent / "changed").read_text() == "new" and (folder.parent / "private").stat().st_mode & 0o77 == 0
    assert (folder.parent / "same").samefile(folder / "same")


def test_hidden_files_can_be_excluded_but_not_a_whole_selected_mount(site, folder):
    for pattern in ("/data/*", "/data/?*"):
        everything = labels(SELECTS | {"snapshot.exclude": pattern})
        assert b"exclude everything" in site.via.cli("create", f"-v{folder}:/data", *everything, "busybox").stderr
    app = Bound(site, folder, SELECTS | {"snapshot.exclude": "/data/.*,*.tmp"})
    app.snapshot()
    app.sh("touch /data/.hidden /data/a.tmp /data/other")
    app.do("restore", "--force")
    assert sorted(each.name for each in folder.iterdir()) == [".hidden", "a.tmp"]


def test_a_schedule_that_volume_add_hides_is_reported(site, folder):
    name = f"{site.nodes[-1].name}:{folder}"
    site.drover("volume", "add", name)
    app = Bound(site, folder, SELECTS | {"snapshot.schedule": "1h"})
    app.awaits(lambda status: "--label-rm io.drover.snapshot.schedule" in str(status["Warnings"]), "the warning")
    site.drover("volume", "update", name, "--label-rm", "io.drover.snapshot.schedule")
    assert app.status()["Policy"]["io.drover.snapshot.schedule"] == "1h" and "overridden" not in str(app.status())


def test_a_restore_spares_what_its_snapshot_has_left_out(site, folder):
    (folder / "media").mkdir()
    (folder / "media/photo").write_text("photo")
    app = Bound(site, folder, SELECTS | {"snapshot.exclude": "/data/media,*.a b"})
    app.snapshot()
    app.update({"snapshot.exclude": "*.tmp"})
    app.sh("touch /data/new '/data/x.a b'")
    app.do("restore", "--force")
    assert set(tree(folder)) == {".", "media", "media/photo", "x.a b"}


def test_overruled_labels_do_not_take_over_while_an_application_stops(site, folder):
    app = Bound(site, folder, SELECTS | {"snapshot.exclude": "*.tmp"})
    policy = app.awaits(bool, "the directory's object")["Policy"]
    site.docker("run", "-d", "--init", f"-v{folder}:/data", *labels({"node": site.nodes[-1].name, **SELECTS}),
                "busybox", "sleep", "1d")  # fmt: skip
    app.awaits(lambda status: "do not apply" in str(status["Warnings"]), "the warning")
    site.docker("rm", "--force", app.container)
    assert app.awaits(lambda status: "ten minutes" in str(status["Warnings"]), "the wait")["Policy"] == policy


def test_the_container_of_a_member_who_may_only_read_sets_no_exclusion(site, folder):
    site.form(*access.ACCESS_ARGS)
    site.broken = True
    access.allow(site.via, "default", f"bind={folder}:ro")
    member = plugin.with_plugin(access.account(site.via, "ci", "member"))
    given = {"node": site.nodes[-1].name, "snapshot.paths": "/data", "snapshot.exclude": "*.db"}
    member.docker("run", "-d", "--init", f"-v{folder}:/data:ro", *labels(given), "busybox", "sleep", "1d")
    eventually(lambda: "may not write to" in site.drover("volume", "ls", "--all", "--format=json"),
               lambda: site.drover("volume", "ls"))  # fmt: skip

    name = f"{site.nodes[-1].name}:{folder}"
    member.docker("drover", "volume", "add", name, "--label=snapshot.schedule=0 0 29 2 *")
    site.docker("tag", "busybox", "trusted")
    site.docker("run", "-d", "--init", f"-v{folder}:/data", *labels(given | {"snapshot.schedule": "1h"}),
                "trusted", "sleep", "1d")  # fmt: skip
    Volume(site, name).awaits(lambda status: status["Policy"]["io.drover.snapshot.schedule"] == "1h", "its schedule")


def test_a_cluster_restore_starts_a_service_whose_job_has_completed(site, lab, folder, tmp_path):
    target = Directory(lab, tmp_path)
    key = site.drover("backup", "target", "add", "offsite", target.url)
    create = ("service", "create", "--quiet", "--init", "--no-resolve-image")
    site.docker(*create, "--name=migrate", "--mode=replicated-job", f"--mount=type=bind,src={folder},dst=/out",
                "busybox", "sh", "-c", "echo run >>/out/runs")  # fmt: skip
    site.docker(*create, "--name=app", "--label=io.drover.depends-on=migrate", "busybox", "sleep", "1d")
    site.app({"backup.target": "offsite"}).snapshot("--backup")

    site.destroy()
    site.drover("backup", "restore-cluster", target.url, "--key-file=-", input=key.encode())
    eventually(lambda: site.docker("ps", "--quiet", "--filter=name=app.1"), "the service runs")
    assert (folder / "runs").read_text() == "run\n"


def test_a_directory_that_a_cluster_restore_left_alone_can_be_restored_with_its_group(site, lab, folder, tmp_path):
    target = Directory(lab, tmp_path)
    key = site.drover("backup", "target", "add", "offsite", target.url)
    (folder / "page").write_text("saved")
    app = Bound(site, folder, {"snapshot.paths": "/data", "backup.target": "offsite"}, "--volume=blog:/blog")
    site.docker("service", "create", "--quiet", "--init", "--no-resolve-image", "--name=web", "--mode=global",
                f"--mount=type=bind,src={folder},dst=/data", f"--constraint=node.hostname=={site.nodes[-1].name}",
                "busybox", "sleep", "1d")  # fmt: skip
    Volume(site, "blog").awaits(bool, "the volume's object")
    app.do("snapshot", "--backup")

    site.destroy()
    (folder / "page").write_text("other")
    warnings = plugin.run(site.via, "backup", "restore-cluster", target.url, "--key-file=-", "--take-over",
                          input=key.encode(), timeout=300)[1]  # fmt: skip
    assert "the newest backup of volume blog is kept" in warnings and "service web runs on no node" in warnings
    assert site.docker("service", "ps", "--quiet", "web") == ""
    site.docker("service", "update", "--quiet", "--constraint-rm=node.id==awaiting-restore", "web", timeout=120)
    assert site.docker("service", "ps", "--quiet", "web")


def wiki_container(site, folder, service, given, verb=("run", "-d")):
    """Runs a container of the Compose project `wiki` on the last node."""
    compose = {"project": "wiki", "service": service, "container-number": "1"}
    return site.docker(*verb, "--init", f"-v{folder}:/data", *labels({"node": site.nodes[-1].name} | SELECTS | given),
                       *(f"--label=com.docker.compose.{key}={compose[key]}" for key in compose),
                       "busybox", "sleep", "1d")  # fmt: skip


def test_a_new_service_does_not_take_over_while_the_first_one_is_recreated(site, folder):
    directory, own = Volume(site, f"{site.nodes[-1].name}:{folder}"), {"snapshot.exclude": "*.tmp"}
    old = wiki_container(site, folder, "app", own)
    policy = directory.awaits(bool, "the directory's object")["Policy"]
    new = wiki_container(site, folder, "app", own, ["create"])
    site.docker("rm", "--force", old)
    wiki_container(site, folder, "sync", {})
    assert directory.awaits(lambda status: "ten minutes" in str(status["Warnings"]), "the wait")["Policy"] == policy
    site.docker("start", new)
    assert directory.awaits(lambda status: "do not apply" in str(status["Warnings"]), "the end")["Policy"] == policy


def test_a_container_of_an_image_that_compose_built_does_not_end_a_volumes_policy(site, folder):
    app = wiki_container(site, folder, "app", {"snapshot.keep": "last=7"}, ["run", "-d", "-vpages:/db"])
    pages = Volume(site, "pages")
    policy = pages.awaits(bool, "the volume's object")["Policy"]
    site.docker("stop", app)
    site.docker("run", "-d", "--init", "-vpages:/db", "--label=com.docker.compose.project=wiki",
                "--label=com.docker.compose.service=app", "busybox", "sleep", "1d")  # fmt: skip
    pages.snapshot()
    assert pages.status()["Policy"] == policy and policy["io.drover.snapshot.keep"] == "last=7"


@pytest.mark.parametrize("one_off", ["True", "False"])
def test_a_leftover_container_does_not_bring_its_labels_back(site, folder, one_off):
    options = ["run", "-d", "-vpages:/db"]
    old = wiki_container(site, folder, "app", {}, [*options, f"--label=com.docker.compose.oneoff={one_off}"])
    site.docker("stop", old)
    time.sleep(1)  # the time of creation has whole seconds
    app = wiki_container(site, folder, "app", {"snapshot.keep": "last=7"}, options)
    volumes = [Volume(site, "pages"), Volume(site, f"{site.nodes[-1].name}:{folder}")]
    for each in volumes:
        each.awaits(lambda status: "io.drover.snapshot.keep" in status["Policy"], "the policy")
    site.docker("rm", "--force", app)
    for each in volumes:
        each.snapshot()
        assert each.status()["Policy"]["io.drover.snapshot.keep"] == "last=7"


def test_a_stopped_writer_keeps_adding_its_labels_to_those_of_a_running_one(site, folder):
    options, pages = ["run", "-d", "-vpages:/db"], Volume(site, "pages")
    wiki_container(site, folder, "worker", {}, options)
    pages.awaits(bool, "the volume's object")
    time.sleep(1)  # the time of creation has whole seconds
    # The engine's own socket admits labels that differ, as the tasks of one stack may have.
    node = site.nodes[-1]
    app = node.direct.docker("run", "-d", "--init", "-vpages:/db", *labels({"snapshot.keep": "last=7"}),
                             "busybox", "sleep", "1d")  # fmt: skip
    pages.awaits(lambda status: "io.drover.snapshot.keep" in status["Policy"], "the merged policy")
    time.sleep(1)
    pages.snapshot()
    site.docker("stop", app)
    pages.snapshot()
    assert all("io.drover.snapshot.keep" in pages.status()["Policy"] for _ in range(30))


def test_a_container_that_only_moves_does_not_end_the_policy_of_a_removed_one(site):
    def run(policy):
        return site.docker("run", "-d", "--init", "-vpages:/db", *labels(policy), "busybox", "sleep", "1d")

    app, pages = run({"snapshot.keep": "last=7"}), Volume(site, "pages")
    run({"volumes": "move"})
    policy = pages.awaits(lambda status: "io.drover.volumes" in status["Policy"], "the merged policy")["Policy"]
    site.docker("rm", "--force", app)
    pages.snapshot()
    assert pages.status()["Policy"] == policy and policy["io.drover.snapshot.keep"] == "last=7"


def test_a_volume_keeps_the_labels_of_both_writers_while_they_are_removed_one_by_one(site):
    def run(policy):
        return site.nodes[-1].direct.docker("run", "-d", "--init", "-vpages:/db", *labels(policy),
                                            "busybox", "sleep", "1d")  # fmt: skip

    app, pages = run({"snapshot.keep": "last=7"}), Volume(site, "pages")
    worker = run({"snapshot.schedule": "7h"})
    policy = pages.awaits(lambda status: len(status["Policy"]) == 2, "the merged policy")["Policy"]
    for each in (app, worker):
        site.docker("rm", "--force", each)
        pages.snapshot()
        assert pages.status()["Policy"] == policy


def test_compose_run_updates_the_labels_of_a_volume_that_nothing_else_uses(site, folder):
    options = ["run", "-d", "-vpages:/db", "--label=com.docker.compose.oneoff=True"]
    for keep in ("last=3", "last=7"):
        tool = wiki_container(site, folder, "tool", {"snapshot.keep": keep}, options)
        Volume(site, "pages").awaits(lambda status: status["Policy"].get("io.drover.snapshot.keep") == keep, keep)
        site.docker("rm", "--force", tool)


def test_snapshots_do_not_expire_while_a_volume_has_no_labels(site, folder):
    app = Bound(site, folder, SELECTS | {"snapshot.keep": "last=100"})
    taken = {app.snapshot() for _ in range(15)}
    site.docker("rm", "--force", app.container)
    site.docker("run", "-d", "--init", f"--name={app.container}", f"-v{folder}:/data",
                *labels({"node": app.node.name}), "busybox", "sleep", "1d")  # fmt: skip
    app.awaits(lambda status: status["Policy"] == {}, "the labels are gone")
    # The retention of one snapshot has ended when the next one is taken.
    taken |= {app.snapshot(), app.snapshot()}
    assert set(app.ids()) == taken


def test_a_backup_target_that_is_overruled_is_an_error(site, lab, folder, tmp_path):
    site.drover("backup", "target", "add", "offsite", Directory(lab, tmp_path).url)
    directory = Volume(site, f"{site.nodes[-1].name}:{folder}")
    wiki_container(site, folder, "sync", {})
    directory.awaits(bool, "the directory's object")
    wiki_container(site, folder, "app", {"backup.target": "offsite"})
    eventually(lambda: "it gets no backups" in str(inventory(site)[directory.name]), "the error")


def test_a_renamed_directory_does_not_stop_the_snapshots_of_its_group(site, folder):
    group, folders = {"snapshot.group": "wiki"}, [folder / each for each in ("db", "up", "uploads")]
    db, old, new = (Volume(site, f"{site.nodes[-1].name}:{each}") for each in folders)
    wiki_container(site, folders[0], "db", group)
    app = wiki_container(site, folders[1], "app", group)
    for each in (db, old):
        each.awaits(bool, "the directory's object")
    site.docker("rm", "--force", app)
    folders[1].rename(folders[2])
    wiki_container(site, folders[2], "app", group)
    new.awaits(bool, "the new directory's object")
    plugin.run(site.via, "volume", "snapshot", db.name, status=None)  # notices the loss
    old.awaits(lambda status: "io.drover.snapshot.group" not in status["Policy"], "it leaves the group")
    assert db.snapshot() in new.ids()


def test_a_service_that_starts_first_after_a_restart_does_not_replace_the_policy(site, folder):
    node = site.nodes[-1]
    directory = Volume(site, f"{node.name}:{folder}")
    app = wiki_container(site, folder, "app", {"snapshot.exclude": "*.tmp"})
    policy = directory.awaits(bool, "the directory's object")["Policy"]
    site.docker("rm", "--force", app)
    site.kill(node)
    node.start()
    site.await_ready(node)
    wiki_container(site, folder, "sync", {})
    assert directory.awaits(lambda status: "ten minutes" in str(status["Warnings"]), "the wait")["Policy"] == policy


def test_each_slot_has_its_directory_protected_also_after_a_failed_update(site, folder):
    node = site.nodes[-1]
    for each in ("1", "2"):
        (folder / each).mkdir()
    site.docker("service", "create", "--quiet", "--init", "--no-resolve-image", "--name=shards", "--replicas=2",
                f"--constraint=node.hostname=={node.name}", "--update-order=start-first", "--restart-condition=none",
                f"--mount=type=bind,src={folder}/{{{{.Task.Slot}}}},dst=/data",
                "--container-label=io.drover.snapshot.paths=/data", "--container-label=io.drover.snapshot.schedule=7h",
                "busybox", "sleep", "1d")  # fmt: skip
    slots = [Volume(site, f"{node.name}:{folder}/{slot}") for slot in (1, 2)]

    def have_schedule(schedule):
        for each in slots:
            each.awaits(lambda status: status["Policy"].get("io.drover.snapshot.schedule") == schedule, schedule)

    have_schedule("7h")
    site.docker("service", "update", "--detach", "--update-failure-action=rollback", "--args=sh -c 'sleep 2; false'",
                "--container-label-add=io.drover.snapshot.schedule=9h", "shards")  # fmt: skip
    eventually(lambda: "rollback_completed" in site.docker("service", "inspect", "shards"), "the rollback")
    have_schedule("7h")


def test_a_restore_does_not_roll_back_a_directory_that_has_left_its_group(site, folder):
    media = Volume(site, f"{site.nodes[-1].name}:{folder.parent}/media")
    app = Bound(site, folder, SELECTS | {"snapshot.paths": "all"}, f"-v{folder.parent}/media:/media")
    media.awaits(bool, "the second directory's object")
    app.snapshot("--name=monday")
    site.docker("rm", "--force", app.container)
    app = Bound(site, folder)
    Bound(site, folder.parent / "media").sh("touch /data/photo")
    eventually(lambda: media.name not in app.status().get("Group", ()), "the group is dissolved")
    assert "has left the group" in app.refuses("restore", "--force", at="monday")
    assert "has left the group" in media.refuses("restore", "--force", at="monday")
    assert (folder.parent / "media/photo").exists()


def test_the_former_directory_of_a_service_leaves_its_group(site, folder):
    node, paths = site.nodes[-1], [folder / "old", folder / "new"]
    old, new = (Volume(site, f"{node.name}:{each}") for each in paths)
    for each in paths:
        each.mkdir()
        (each / "file").touch()
    site.docker("service", "create", "--quiet", "--init", "--no-resolve-image", "--name=wiki",
                f"--constraint=node.hostname=={node.name}", "--mount=type=volume,src=wiki,dst=/db",
                f"--mount=type=bind,src={paths[0]},dst=/data", "--container-label=io.drover.snapshot.paths=/data",
                "--container-label=io.drover.snapshot.schedule=7h", "busybox", "sleep", "1d")  # fmt: skip
    old.awaits(bool, "the directory's object")
    old.snapshot()
    site.docker("service", "update", "--quiet", "--no-resolve-image", f"--mount-add=type=bind,src={paths[1]},dst=/data",
                "wiki")  # fmt: skip
    new.awaits(bool, "the new directory's object")
    shutil.rmtree(paths[0])
    assert new.snapshot() in Volume(site, "wiki").ids()


def test_a_cluster_restore_brings_back_a_directory_that_has_left_its_group(site, lab, folder, tmp_path):
    target = Directory(lab, tmp_path)
    key = site.drover("backup", "target", "add", "offsite", target.url)
    (folder / "file").write_text("kept")
    policy = {"backup.target": "offsite", "backup.schedule": "0 0 29 2 *"}
    app, pages = Bound(site, folder, SELECTS | policy, "-vpages:/db"), Volume(site, "pages")
    app.awaits(lambda status: "pages" in status["Group"], "the group")
    app.snapshot("--backup")
    site.docker("rm", "--force", app.container)
    Bound(site, folder, SELECTS | policy)
    site.docker("run", "-d", "--init", "-vpages:/db", *labels(policy), "busybox", "sleep", "1d")
    for each in (app, pages):
        each.awaits(lambda status: len(status["Group"]) == 1, "the group is dissolved")
    shared = [each["ID"] for each in pages.snapshots(backups=True)]
    pages.snapshot("--backup")
    for each in shared:
        pages.do("forget", "--force", "--backups", at=each)

    site.destroy()
    shutil.rmtree(folder.parent)
    site.drover("backup", "restore-cluster", target.url, "--key-file=-", "--take-over", input=key.encode())
    assert (folder / "file").read_text() == "kept"


def test_the_restore_of_a_removed_volume_names_the_directory_that_keeps_its_data(site, folder):
    app, pages = Bound(site, folder, SELECTS, "-vpages:/db"), Volume(site, "pages")
    app.awaits(lambda status: "pages" in status["Group"], "the group")
    app.snapshot()
    site.docker("rm", "--force", app.container)
    site.docker("volume", "rm", pages.name)
    warnings = plugin.run(site.via, "volume", "restore", pages.name, "--to", pages.name, timeout=120)[1]
    assert f"restore --only {app.name}@" in warnings


def test_a_cluster_restore_takes_over_a_group_without_a_common_backup(site, lab, folder, tmp_path):
    target = Directory(lab, tmp_path)
    key = site.drover("backup", "target", "add", "offsite", target.url)
    policy = {"backup.target": "offsite", "backup.schedule": "0 0 29 2 *"}
    app, pages = Bound(site, folder, SELECTS | policy, "-vpages:/db"), Volume(site, "pages")
    app.awaits(lambda status: "pages" in status["Group"], "the group")
    (folder / "file").write_text("kept")
    app.snapshot("--backup")
    shared = [each["ID"] for each in pages.snapshots(backups=True)]
    pages.snapshot("--backup", "--only")
    for each in shared:
        pages.do("forget", "--force", "--backups", at=each)

    site.destroy()
    shutil.rmtree(folder.parent)
    warnings = plugin.run(site.via, "backup", "restore-cluster", target.url, "--key-file=-", "--take-over",
                          input=key.encode(), timeout=300)[1]  # fmt: skip
    assert "have no backup in common" in warnings
    assert (folder / "file").read_text() == "kept"


def test_a_cluster_restore_keeps_a_service_without_replicas_with_its_directory(site, lab, folder, tmp_path):
    target, home = Directory(lab, tmp_path), site.nodes[-1].name
    key = site.drover("backup", "target", "add", "offsite", target.url)
    (folder / "file").touch()
    create = ("service", "create", "--quiet", "--init", "--no-resolve-image")
    site.docker(*create, "--name=wiki", f"--constraint=node.hostname=={home}",
                f"--mount=type=bind,src={folder},dst=/data", "--container-label=io.drover.snapshot.paths=/data",
                "--container-label=io.drover.backup.target=offsite", "busybox", "sleep", "1d")  # fmt: skip
    directory = Volume(site, f"{home}:{folder}")
    directory.awaits(bool, "the directory's object")
    site.docker("service", "update", "--quiet", "--replicas=0", f"--constraint-rm=node.hostname=={home}", "wiki")
    directory.snapshot("--backup")

    site.destroy()
    shutil.rmtree(folder.parent)
    site.drover("backup", "restore-cluster", target.url, "--key-file=-", input=key.encode())
    assert site.docker("service", "inspect", "--format={{.Spec.Mode.Replicated.Replicas}}", "wiki") == "0"
    # Without a home, the task would go to an emptier node.
    site.docker(*create, "--name=load", "--replicas=2", f"--constraint=node.hostname=={home}", "busybox", "sleep", "1d")
    site.docker("service", "scale", "wiki=1")
    assert site.docker("service", "ps", "--format={{.Node}}", "--filter=desired-state=running", "wiki") == home
