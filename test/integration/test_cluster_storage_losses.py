"""Volumes that are missing, emptied or replaced on their home, and the ways out."""

import shutil
import subprocess
import time

import pytest

from harness.compose import Project
from harness.services import await_running, running, service
from harness.storage import (
    FAILS_OVER, REPLICATED, Volume, assert_one_instant, directory, events, eventually, labels, state,
)  # fmt: skip

pytestmark = pytest.mark.slow


def synced(site, policy=REPLICATED, *options):
    app = site.app(policy, *options)
    app.write("precious")
    app.snapshot()
    return app


def await_lost(volume):
    return volume.awaits(lambda status: status["State"] == "lost", "the loss")


def emptied(site, policy=REPLICATED):
    """Returns an application whose files were removed on the host while it was stopped."""
    app = synced(site, policy)
    site.docker("stop", app.container)
    stopped = int(time.time())
    eventually(lambda: int(time.time()) > stopped + 1, "a later second")
    (app.path / "file").unlink()
    return app


def test_an_emptied_volume_keeps_its_replica_and_is_promoted(site):
    app = emptied(site)
    home, replica = app.home, app.replica
    assert "is lost" in site.via.cli("start", app.container).stderr.decode()
    assert "were removed" in await_lost(app)["LastError"]
    assert "promote" in site.hears("volume-lost", app)
    assert "is lost" in app.refuses("snapshot") and "is lost" in app.refuses("move", replica.name)
    assert "lost" in site.via.cli("run", "-v", f"{app.name}:/data", "busybox").stderr.decode()
    assert state(home, app.container) == "exited"
    assert (directory(replica, app.worker) / "volume/file").read_text() == "precious"

    app.do("promote", "--accept-loss")
    site.docker("start", app.container)
    assert (app.await_running(replica), app.read(), app.status()["State"]) == (replica, "precious", "ready")


def test_accepting_a_loss_saves_the_replica_first(site):
    app = emptied(site)
    assert "is not lost" in site.app().refuses("accept", "-f")
    assert site.via.cli("start", app.container).returncode != 0
    eventually(lambda: ("volume-lost", app.name) in site.alerts(), "the alert")
    saved = app.do("accept", "-f").split()[-1].rstrip(".")
    site.docker("start", app.container)
    app.snapshot()
    assert list(app.restored().path.iterdir()) == []
    assert app.restored(at=saved).read() == "precious"
    eventually(lambda: ("volume-lost", app.name) not in site.alerts(), "the alert ends")


def test_a_lost_volume_is_rolled_back(site):
    app = emptied(site)
    assert "before-restore" in app.do("restore", "-f")
    site.docker("start", app.container)
    assert (app.read(), app.status()["State"]) == ("precious", "ready")
    app.snapshot()


def test_an_application_may_empty_its_own_volume(site):
    app = synced(site)
    app.exec("rm", "/data/file")
    site.docker("stop", app.container)
    site.docker("start", app.container)
    app.write("again")
    app.snapshot()
    site.docker("rm", "--force", app.container)
    site.docker("run", "--rm", "-v", f"{app.name}:/data", "busybox", "rm", "/data/file")
    site.docker("run", "--rm", "-v", f"{app.name}:/data", "busybox", "true")
    assert app.status()["State"] == "ready"


def test_a_directory_that_is_swapped_under_the_worker_is_noticed(site):
    app = synced(site)
    path = app.path
    site.docker("stop", app.container)
    path.rename(path.with_name("aside"))
    path.mkdir()
    (path / "file").write_text("from an old archive")
    assert "was replaced" in site.via.cli("start", app.container).stderr.decode()
    app.do("accept", "-f")
    site.docker("start", app.container)
    app.snapshot()
    assert app.restored().read() == "from an old archive"


def test_the_volumes_of_a_dead_disk_are_promoted_together(site):
    app, log = site.pair()
    app.snapshot()
    home, replica = app.home, app.replica
    site.reboot(home, shutil.rmtree)
    await_lost(app)
    await_lost(log)
    assert site.docker("volume", "inspect", "--format={{.Status.State}}", app.name) == "lost"
    assert "is lost" in site.via.cli("volume", "create", app.name).stderr.decode()
    assert home.direct.get(f"/volumes/{app.name}").status == 404
    app.do("promote", "--accept-loss")
    assert app.home == log.home == replica
    assert_one_instant(app, log)


def test_a_task_fails_over_from_a_dead_disk(site):
    volume = Volume(site, site.name("data"))
    service(site.via, "db", f"--mount=src={volume.name},dst=/data", *labels(FAILS_OVER, "--container-label"))
    await_running(site.via, "db", 1)
    volume.awaits(bool, "the policy is adopted")
    volume.write("precious")
    volume.snapshot()
    old, new = volume.home, volume.replica
    site.reboot(old, lambda root: shutil.rmtree(root / "volumes"))
    eventually(lambda: [each["NodeID"] for each in running(site.via, "db").values()] == [new.id()],
               lambda: site.docker("service", "ps", "--no-trunc", "db"))  # fmt: skip
    assert volume.read() == "precious"


def test_a_container_fails_over_from_a_replaced_directory(site):
    app = synced(site, FAILS_OVER, "--restart=always")
    old, new = app.home, app.replica

    def replace(root):
        shutil.rmtree(root / "volumes" / app.name / "_data")
        (root / "volumes" / app.name / "_data").mkdir()

    site.reboot(old, replace)
    app.await_running(new)
    assert app.exec("cat", "/data/file") == "precious"


def test_a_disk_that_comes_back_ends_the_loss(site):
    app = synced(site, REPLICATED, "--restart=always")
    home, id = app.home, app.status()["ID"]

    def mount_again(root):
        shutil.rmtree(root)
        root.with_name("unmounted").rename(root)

    site.reboot(home, lambda root: root.rename(root.with_name("unmounted")))
    await_lost(app)
    site.reboot(home, mount_again)
    assert app.awaits(lambda status: status["State"] == "ready", "the end of the loss")["ID"] == id
    app.await_running(home)
    app.snapshot()
    assert app.restored().read() == "precious"


def test_a_disk_that_comes_back_after_a_promotion_is_saved_and_not_used(site):
    app = synced(site, REPLICATED, "--restart=always")
    old, new = app.home, app.replica

    def unmount(root):
        (root / "volumes" / app.name / "_data/file").write_text("not synced")
        root.rename(root.with_name("unmounted"))

    def mount_again(root):
        shutil.rmtree(root)
        root.with_name("unmounted").rename(root)

    site.reboot(old, unmount)
    await_lost(app)
    app.do("promote", "--accept-loss")
    app.awaits(lambda status: [each for each in status["Replicas"] if each["SyncedAt"]], "a new replica")
    eventually(lambda: old.direct.get(f"/volumes/{app.name}").status == 404, "the old home has no volume")
    site.reboot(old, mount_again)
    site.hears("volume-diverged", app)
    assert state(old, app.container) == "exited"
    assert "earlier copy" in site.via.cli("start", app.container).stderr.decode()
    (saved,) = (each["ID"] for each in app.snapshots() if each["Diverged"])
    assert (app.restored(at=saved).read(), app.read(), app.home) == ("not synced", "precious", new)


def test_a_host_directory_is_copied_while_docker_is_stopped(site, tmp_path):
    photos, volume = tmp_path / "photos", Volume(site, site.name("photos"))
    photos.mkdir()
    (photos / "file").write_text("precious")
    site.docker("volume", "create", "--opt=type=none", "--opt=o=bind", f"--opt=device={photos}", volume.name)
    site.docker("run", "-d", "--init", "--restart=always", "--name=album", "-v", f"{volume.name}:/data", "busybox",
                "sleep", "1d")  # fmt: skip
    volume.snapshot()

    def copy(root):
        shutil.copytree(photos.rename(tmp_path / "old"), photos)
        copied = time.time()
        eventually(lambda: time.time() > copied + 2, "a later second")

    site.reboot(volume.home, copy)
    volume.snapshot()
    assert site.docker("exec", "album", "cat", "/data/file") == "precious"


def test_a_copy_of_dockers_directory_is_the_same_volume_unless_it_is_old(site):
    app = synced(site)
    home, id = app.home, app.status()["ID"]

    def copy_to_new_disk(root):
        (root / "volumes").rename(root / "old")
        subprocess.run(["cp", "-a", root / "old", root / "volumes"], check=True)

    def new_disk_is_missing(root):
        shutil.rmtree(root / "volumes")
        (root / "old").rename(root / "volumes")

    site.reboot(home, copy_to_new_disk)
    site.docker("start", app.container)
    app.write("on the new disk")
    app.snapshot()
    assert (app.status()["ID"], len(app.ids())) == (id, 2)
    site.reboot(home, new_disk_is_missing)
    await_lost(app)
    assert (directory(app.replica, app.worker) / "volume/file").read_text() == "on the new disk"


def test_removing_a_lost_volume_keeps_its_replica_as_a_snapshot(site):
    app = site.app(REPLICATED | {"replica.interval": "15s"})
    app.write("precious")
    copy = directory(app.replica, app.worker) / "volume/file"
    eventually(lambda: copy.exists() and app.status()["Replicas"][0]["SyncedAt"], "a sync")
    site.reboot(app.home, shutil.rmtree)
    await_lost(app)
    site.docker("volume", "rm", app.name)
    eventually(app.snapshots, "the replica is saved")
    assert app.restored().read() == "precious"


def test_an_empty_mount_point_does_not_replace_a_host_directory(site, tmp_path):
    photos, volume = tmp_path / "photos", Volume(site, site.name("photos"))
    photos.mkdir()
    (photos / "file").write_text("precious")
    site.docker("volume", "create", "--opt=type=none", "--opt=o=bind", f"--opt=device={photos}", volume.name)
    site.docker("run", "-d", "--init", "--name=album", "-v", f"{volume.name}:/data", "busybox", "sleep", "1d")
    volume.snapshot()
    site.docker("stop", "album")
    photos.rename(tmp_path / "unmounted")
    photos.mkdir()
    assert "is lost" in site.via.cli("start", "album").stderr.decode()
    photos.rmdir()
    (tmp_path / "unmounted").rename(photos)
    site.docker("start", "album")
    assert site.docker("exec", "album", "cat", "/data/file") == "precious"


def test_compose_creates_no_empty_successor(site, compose_v2, tmp_path):
    file, volume = tmp_path / "compose.yml", Volume(site, "till_data")
    file.write_text("services: {db: {image: busybox, init: true, command: sleep 1d, volumes: ['data:/data'],"
                    " labels: {io.drover.replica.count: '1'}}}\nvolumes: {data: {}}\n")  # fmt: skip
    Project(compose_v2, site.via.api, "till", file).run("up", "-d")
    volume.awaits(bool, "the policy is adopted")
    volume.write("precious")
    volume.snapshot()
    site.reboot(volume.home, lambda root: [shutil.rmtree(root / each) for each in ("volumes", "containers")])
    await_lost(volume)
    project = Project(compose_v2, site.via.api, "till", file)
    assert "lost" in project.compose("up", "-d").stderr
    volume.do("promote", "--accept-loss")
    project.run("up", "-d")
    assert site.docker("exec", "till-db-1", "cat", "/data/file") == "precious"


def test_a_short_partition_only_freezes_the_container(site):
    site.form(fence_after="10s")
    app, began = synced(site, FAILS_OVER), time.time()
    home = app.home
    others = site.others(home)
    site.kill(*others)
    eventually(lambda: state(home, app.container) == "paused", "it is frozen")
    assert "frozen" in home.cli("unpause", app.container).stderr.decode()
    for each in others:
        each.start()
    eventually(lambda: state(home, app.container) == "running", "it continues")
    assert events(home.direct, began, "event=die", f"container={app.container}") == []


def test_a_frozen_container_never_runs_after_a_failover(site):
    site.form(fence_after="10s")
    # The writer is the first process. The engine resumes a container to kill it, so others can run for a moment.
    script = "trap 'echo >/data/term' TERM; while true; do echo >/data/beat; sleep 0.1; done"
    app = site.app(FAILS_OVER, "--init=false", script=script)
    app.snapshot()
    old, new, path, began = app.home, app.replica, app.path, time.time()
    site.cut(old)
    eventually(lambda: state(new, app.container) == "running", "the failover")
    started = time.time()
    eventually(lambda: state(old, app.container) == "exited", "the old container ends")
    assert (path / "beat").stat().st_mtime < started and not (path / "term").exists()

    def first(node, action):
        found = events(node.direct, began, f"event={action}", f"container={app.container}")
        return found[0]["timeNano"] if found else float("inf")

    # The pause covers all processes, and lasts from before the failover until the kill.
    assert first(old, "pause") < first(new, "start")
    assert first(old, "kill") < first(old, "unpause")


def test_a_former_home_is_promoted_before_any_sync(site):
    # With this consistency, only a snapshot syncs.
    app = synced(site, REPLICATED | {"snapshot.consistency": "stop"})
    old, new = app.home, app.replica
    app.write("after the snapshot")
    app.do("move", new.name)
    site.crash(new)
    site.await_down(new)
    app.do("promote", "--accept-loss")
    assert (app.await_running(old), app.read()) == (old, "after the snapshot")


def test_a_replaced_replica_is_promoted_while_the_new_one_has_no_copy(site):
    app = synced(site, REPLICATED | {"snapshot.consistency": "stop"})
    home, old = app.home, app.replica
    site.docker("node", "update", "--availability=drain", old.name)
    eventually(lambda: app.replica != old, "another node is the replica")
    site.docker("node", "update", "--availability=active", old.name)
    site.crash(home)
    site.await_down(home)
    app.do("promote", "--accept-loss")
    assert (app.await_running(old), app.read()) == (old, "precious")


def test_containers_that_share_a_namespace_fail_over_with_a_volume_each(site):
    first = synced(site, FAILS_OVER)
    second = synced(site, FAILS_OVER, f"--network=container:{first.container}")
    eventually(lambda: first.replica == second.replica, "both replicas are on one node", 150)
    for each in (first, second):
        each.snapshot()
    new = first.replica
    site.crash(first.home)
    assert [(each.await_running(new), each.read()) for each in (first, second)] == [(new, "precious")] * 2
