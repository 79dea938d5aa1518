"""A stack's data gets a snapshot before each deploy, and a rollback can restore it."""

import json

import pytest

from harness import plugin, stacks
from harness.storage import Volume, eventually

pytestmark = [pytest.mark.slow, pytest.mark.current_docker]


@pytest.fixture
def shop(site, tmp_path):
    """Deploys a version of an application that migrates a volume and a directory, on two nodes, when it starts."""
    site.form(stacks.compose_option())
    site.broken = True
    (tmp_path / "files").mkdir()

    def deploy(version, *options, starts=True, **more):
        def service(node, mount, **rest):
            script = f"echo {version} >>/data/schema; {'exec sleep 1d' if starts else 'exit 1'}"
            return {"image": "busybox", "init": True, "command": ["sh", "-c", script], "volumes": [mount],
                    "deploy": {"placement": {"constraints": [f"node.hostname == {node.name}"]},
                               "update_config": {"monitor": "2s"}}, **rest}  # fmt: skip

        selects = {"io.drover.snapshot.paths": "/data", "io.drover.snapshot.schedule": "off"}
        services = {"db": service(site.nodes[1], "data:/data"),
                    "web": service(site.nodes[2], f"{tmp_path}/files:/data", labels=selects)}  # fmt: skip
        stacks.write(tmp_path / "shop", {"compose.yml": json.dumps({"services": services, "volumes": {"data": {}}})})
        return stacks.deploy(site.via, "shop", "-c", tmp_path / "shop/compose.yml", *options, **more)

    deploy.directory = Volume(site, f"{site.nodes[2].name}:{tmp_path}/files")
    return deploy


def schemas(site):
    return [stacks.run_in(site.via, f"shop_{each}", "cat /data/schema").split() for each in ("db", "web")]


def test_a_failed_migration_is_undone_with_its_data(site, shop, tmp_path):
    shop("v1", "--snapshot")
    shop.directory.awaits(bool, "the directory is adopted")
    shop("v2", starts=False, status=1)
    # The deploy ends with the first service that fails.
    eventually(lambda: "v2" in Volume(site, "shop_data").read("schema"), "the volume is migrated")
    eventually(lambda: "v2" in (tmp_path / "files/schema").read_text(), "the directory is migrated")

    assert "--force" in plugin.error(site.via, "stack", "rollback", "shop", "--with-data")
    plan = site.drover("stack", "rollback", "shop", "--with-data", "--force")
    assert "shop_data" in plan and shop.directory.name in plan
    assert schemas(site) == [["v1", "v1"]] * 2
    names = [each["Name"] for each in shop.directory.snapshots()]
    assert names[0] == "before-deploy-2" and names[1].startswith("before-restore-")


def test_a_deploy_changes_nothing_if_its_snapshot_fails(site, shop, tmp_path):
    shop("v1")
    shop.directory.awaits(bool, "the directory is adopted")
    shop("v2")
    assert "no snapshot was taken" in plugin.error(site.via, "stack", "rollback", "shop", "--with-data", "--force")

    shop.directory.snapshot()
    (tmp_path / "files").rename(tmp_path / "moved")
    assert "nothing was changed" in shop("v3", "--snapshot", status=1)[1]
    assert schemas(site) == [["v1", "v2"]] * 2
    (tmp_path / "moved").rename(tmp_path / "files")
    eventually(lambda: shop.directory.status()["State"] == "ready", "the directory is back")

    shop("v3")
    site.drover("stack", "rollback", "shop", "--with-data", "--force")
    assert schemas(site) == [["v1", "v2", "v2"]] * 2


def test_one_volume_of_a_stack_is_restored_alone(site, shop):
    shop("v1", "--snapshot")
    shop.directory.awaits(bool, "the directory is adopted")
    shop("v2")
    assert shop.directory.name not in Volume(site, "shop_data").do("restore", "--force")
    eventually(lambda: Volume(site, "shop_data").read("schema").split() == ["v1", "v2"], "the task runs again")
    assert stacks.run_in(site.via, "shop_web", "cat /data/schema").split() == ["v1", "v2"]


def test_a_rollback_spares_the_volume_of_another_application(site, shop, tmp_path):
    site.docker("run", "-d", "--init", "--name=owner", "-vdocuments:/data", "busybox", "sleep", "1d")

    def deploy(version):
        service = {"image": "busybox", "init": True, "command": ["sleep", version],
                   "volumes": ["documents:/in", "state:/state"]}  # fmt: skip
        file = {"services": {"scan": service}, "volumes": {"documents": {"external": True}, "state": {}}}
        stacks.write(tmp_path / "scan", {"compose.yml": json.dumps(file)})
        return stacks.deploy(site.via, "scan", "-c", tmp_path / "scan/compose.yml", "--snapshot")

    deploy("1d")
    assert "container owner writes too" in "".join(deploy("2d"))
    site.docker("exec", "owner", "touch", "/data/contract")
    assert "restore scan_state as of" in site.drover("stack", "rollback", "scan", "--with-data", "--force")
    assert site.docker("exec", "owner", "ls", "/data") == "contract"


def test_the_first_deploy_takes_a_snapshot_of_data_that_exists(site, shop):
    site.docker("run", "--rm", f"--label=io.drover.node={site.nodes[1].name}", "-vshop_data:/data", "busybox",
                "sh", "-c", "echo v0 >/data/schema")  # fmt: skip
    shop("v1", "--snapshot")
    assert Volume(site, "shop_data").restored(at="before-deploy-1").read("schema").split() == ["v0"]


def test_a_rollback_that_cannot_stop_another_container_leaves_the_stack_running(site, shop, tmp_path):
    shop("v1", "--snapshot")
    shop.directory.awaits(bool, "the directory is adopted")
    shop("v2")
    rollback = ("stack", "rollback", "shop", "--with-data", "--force")
    node = site.nodes[2].name
    site.docker("run", "-d", "--rm", "--init", "--name=shell", f"--label=io.drover.node={node}",
                f"-v{tmp_path}/files:/data", "busybox", "sleep", "1d")  # fmt: skip
    assert "--rm" in plugin.error(site.via, *rollback)
    site.docker("rm", "--force", "shell")
    site.docker("service", "create", "--init", "--no-resolve-image", "--quiet", "--name=reader", "--mode=global",
                f"--mount=type=bind,src={tmp_path}/files,dst=/data,readonly", "busybox", "sleep", "1d")  # fmt: skip
    assert "service reader" in plugin.error(site.via, *rollback)
    assert schemas(site) == [["v1", "v2"]] * 2


def test_a_rollback_past_a_failed_deploy_names_the_newer_snapshot(site, shop):
    shop("v1", "--snapshot")
    shop("v2", starts=False, status=1)
    shop("v3", starts=False, status=1)
    assert "pass --to 2" in "".join(plugin.run(site.via, "stack", "rollback", "shop", "--with-data", "--force"))


def test_a_rollback_without_room_for_the_data_stops_nothing(site, shop, tmp_path):
    stacks.on_host(site.nodes[2], "mount", "-t", "tmpfs", "-o", "size=12m", "tmpfs", tmp_path / "files")
    try:
        shop("v1", "--snapshot")
        shop.directory.awaits(bool, "the directory is adopted")
        stacks.run_in(site.via, "shop_web", "dd if=/dev/urandom of=/data/old bs=1M count=7")
        shop("v2")
        stacks.run_in(site.via, "shop_web", "rm /data/old; dd if=/dev/urandom of=/data/new bs=1M count=9")
        assert "nothing was changed" in plugin.run(site.via, "stack", "rollback", "shop", "--with-data", "--force",
                                                   status=1)[1]  # fmt: skip
        assert schemas(site) == [["v1", "v2"]] * 2
        site.drover("stack", "stop", "shop")
        plugin.run(site.via, "stack", "rollback", "shop", "--with-data", "--force", status=1)
        assert site.docker("service", "ls", "--format={{.Replicas}}").split() == ["0/0"] * 2
    finally:
        stacks.on_host(site.nodes[2], "busybox", "umount", "-l", tmp_path / "files")


def test_a_rollback_with_data_replaces_a_local_file_that_the_application_has_changed(site, shop, tmp_path):
    def deploy(text):
        service = {"image": "busybox", "init": True, "command": "sleep 1d", "volumes": ["./data:/data"]}
        stacks.write(tmp_path / "wiki", {"compose.yml": json.dumps({"services": {"app": service}}), "data/mode": text})
        stacks.deploy(site.via, "wiki", "-c", tmp_path / "wiki/compose.yml", "--snapshot")

    deploy("one")
    deploy("two")
    stacks.run_in(site.via, "wiki_app", "echo migrated >/data/mode")
    site.drover("stack", "rollback", "wiki", "--with-data", "--force")
    assert stacks.run_in(site.via, "wiki_app", "cat /data/mode") == "one"


def test_a_label_replaces_the_replica_count_that_a_snapshot_has_set(site):
    def run(*options):
        return site.docker("run", "-d", "--init", "-vnotes:/data", *options, "busybox", "sleep", "1d")

    first, notes = run(), Volume(site, "notes")
    notes.snapshot()
    site.docker("rm", "--force", first)
    run("--label=io.drover.replica.count=2")
    notes.awaits(lambda status: status["Policy"] == {"io.drover.replica.count": "2"}, "the container's count")


def test_a_rollback_whose_image_is_gone_stops_nothing(site, shop, tmp_path):
    node = site.nodes[1]

    def deploy(version):
        node.direct.docker("tag", "busybox", f"app:{version}")
        service = {"image": f"app:{version}", "init": True, "command": "sleep 1d", "volumes": ["data:/data"],
                   "deploy": {"placement": {"constraints": [f"node.hostname == {node.name}"]}}}  # fmt: skip
        file = {"services": {"app": service}, "volumes": {"data": {}}}
        stacks.write(tmp_path / "wiki", {"compose.yml": json.dumps(file)})
        stacks.deploy(site.via, "wiki", "-c", tmp_path / "wiki/compose.yml", "--snapshot")

    deploy(1)
    deploy(2)
    task = site.docker("ps", "--quiet")
    node.direct.docker("rmi", "--force", "app:1")
    error = plugin.run(site.via, "stack", "rollback", "wiki", "--with-data", "--force", status=1)[1]
    assert "nothing was changed" in error and "app:1" in error and site.docker("ps", "--quiet") == task
    deploy(3)
    site.drover("stack", "rollback", "wiki", "--with-data", "--force")
    assert site.docker("ps", "--format={{.Image}}") == "app:2"


def test_a_deploy_warns_that_a_selection_of_all_paths_does_not_cover_a_relative_one(site, shop, tmp_path):
    service = {"image": "busybox", "init": True, "command": "sleep 1d", "volumes": ["./data:/data"],
               "labels": {"io.drover.snapshot.paths": "all"}}  # fmt: skip
    stacks.write(tmp_path / "wiki", {"compose.yml": json.dumps({"services": {"app": service}})})
    output = stacks.deploy(site.via, "wiki", "-c", tmp_path / "wiki/compose.yml")
    assert "does not cover volume wiki_dir-data" in "".join(output)


def test_a_rollback_with_data_does_not_delete_a_database_in_an_anonymous_volume(site, shop, tmp_path):
    def deploy(version, volume=""):
        common = {"image": "busybox", "init": True}
        services = {"app": common | {"command": ["sleep", version], "volumes": ["files:/files"]},
                    "db": common | {"command": "sleep 1d", "volumes": [volume + "/var/lib/postgresql/data"],
                                    "deploy": {"restart_policy": {"delay": "1h"}}}}  # fmt: skip
        stacks.write(tmp_path / "an", {"compose.yml": json.dumps({"services": services, "volumes": {"files": {}}})})
        stacks.deploy(site.via, "an", "-c", tmp_path / "an/compose.yml", "--snapshot")

    deploy("1d")
    deploy("2d")
    assert "which the stop deletes" in plugin.run(site.via, "stack", "rollback", "an", "--with-data", status=1)[1]
    stacks.run_in(site.via, "an_db", "echo 17 >/var/lib/postgresql/data/PG_VERSION")
    assert "anonymous volume" in plugin.error(site.via, "stack", "rollback", "an", "--with-data", "--force")
    assert stacks.run_in(site.via, "an_db", "cat /var/lib/postgresql/data/PG_VERSION") == "17"
    site.docker("kill", site.docker("ps", "--quiet", "--filter=name=an_db"))
    eventually(lambda: "Failed" in site.docker("service", "ps", "an_db"), "the task has ended")
    assert "anonymous volume" in plugin.error(site.via, "stack", "rollback", "an", "--with-data", "--force")
    deploy("2d", "files:")
    site.drover("stack", "stop", "an")


def test_a_deploy_warns_of_a_backup_target_that_does_not_exist(site, shop, tmp_path):
    app = {"image": "busybox", "volumes": ["files:/files"], "labels": {"io.drover.backup.target": "ofsite"}}
    stacks.write(tmp_path / "typo", {"compose.yml": json.dumps({"services": {"app": app}, "volumes": {"files": {}}})})
    output = stacks.deploy(site.via, "typo", "-c", tmp_path / "typo/compose.yml", "--dry-run")
    assert "there is no backup target ofsite" in "".join(output)


def test_a_rollback_names_the_files_that_only_the_newer_revision_excludes(site, shop, tmp_path):
    shop("v1", "--snapshot")
    shop.directory.awaits(bool, "the directory is adopted")
    shop("v2")
    shop.directory.update({"snapshot.exclude": "*.db"})
    assert "but not *.db in" in site.drover("stack", "rollback", "shop", "--with-data", "--dry-run")
