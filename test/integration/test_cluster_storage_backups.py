"""Backups to each kind of target, targets that fail, and the restore of a whole cluster."""

import json
import re
import subprocess
import time
from types import SimpleNamespace

import pytest

from harness import access, plugin
from harness.backup_targets import PASSWORD, S3, Directory, Rest, Sftp, ssh_key
from harness.services import await_running, service
from harness.storage import directory, events, eventually, fill, labels, tree

pytestmark = pytest.mark.slow


def backed_up(site, target, policy=None):
    """Returns an application whose first scheduled backup is complete."""
    app = site.app({"backup.target": target.add(site), **(policy or {})})
    app.awaits(lambda status: status["LastBackup"], "the first backup")
    return app


def repository(volume):
    return volume.status()["BackupPath"]


def assert_nowhere(site, secrets):
    """Asserts that no log, listing or container definition has one of the secrets."""
    texts = [site.drover("backup", "target", "ls"), json.dumps(site.volumes())]
    for node in site.nodes:
        texts += [node.log(), (node.host.directory / "engine.log").read_text(errors="replace")]
        # An exec event has the whole command line.
        texts.append(json.dumps(events(node.direct, 1)))
        for each in node.direct.get("/containers/json?all=1").json():
            texts.append(node.direct.get(f"/containers/{each['Id']}/json").body.decode())
    assert [secret for secret in secrets for text in texts if secret in text] == []


@pytest.mark.parametrize("kind", [Directory, S3, Sftp, Rest])
def test_a_backup_is_restored_by_drover_and_by_plain_restic(site, kind, tmp_path):
    with kind(site.lab, tmp_path) as target:
        began = time.time()
        app = backed_up(site, target)
        fill(app.path)
        app.write("confidential " * 100)
        before = tree(app.path)
        id = app.snapshot("--backup")
        (listed,) = (each for each in app.snapshots(backups=True) if each["ID"] == id)
        assert listed["Targets"] == [app.status()["Policy"]["io.drover.backup.target"]]
        assert not any(b"confidential" in (target.files / each).read_bytes() for each in target.contents())
        assert "backup" in [each["Action"] for each in events(site.via.api, began, "type=volume")]
        assert site.metrics(app.home)[f'drover_volume_last_backup_timestamp_seconds{{volume="{app.name}"}}'] > 0

        key = site.drover("backup", "key")
        target.restic(key, repository(app), "restore", "latest", "--sparse", "--target", tmp_path / "plain")
        assert tree(tmp_path / "plain/volume") == before
        app.do("forget", "-f", at=id)
        assert id not in app.ids()
        assert tree(app.restored(at=id).path) == before
        assert_nowhere(site, [key, *target.secrets])


@pytest.mark.parametrize("kind", [S3, Sftp, Rest])
def test_wrong_credentials_are_refused(site, kind, tmp_path):
    with kind(site.lab, tmp_path) as target:
        other_key, other_host_key = ssh_key(tmp_path / "other")
        attempts = [(target.flags(), target.credentials.replace(PASSWORD, "not-the-password"))]
        if kind is Sftp:
            attempts = [(target.flags(), other_key),
                        (["--credentials-stdin", "--host-key", other_host_key], target.credentials)]  # fmt: skip
        for flags, credentials in attempts:
            told = plugin.error(site.via, "backup", "target", "add", "wrong", target.url, *flags,
                                input=credentials.encode(), timeout=120)  # fmt: skip
            assert told and "not-the-password" not in told
        assert site.via.api.get("/drover/backup/targets").json() == []
        assert target.contents() == {}
        assert_nowhere(site, ["not-the-password", *target.secrets])


def test_a_target_gets_new_credentials_and_keeps_its_backups(site, tmp_path):
    with Rest(site.lab, tmp_path) as target:
        app = backed_up(site, target)
        (first,) = app.snapshots(backups=True)
        (name,) = first["Targets"]
        target.stop()
        target.command[-1] = "rotated"
        target.start()
        add = ("backup", "target", "add", name)
        credentials = target.credentials.replace(PASSWORD, "rotated").encode()
        assert "already exists" in plugin.error(site.via, *add, f"{target.url}2", *target.flags(), input=credentials)
        site.drover(*add, target.url, *target.flags(), input=credentials)
        assert app.status()["LastBackup"]
        second = app.snapshot("--backup")
        assert second in {each["ID"] for each in app.snapshots(backups=True) if each["Targets"]}


def test_a_target_that_refuses_deletions_is_reported(site, tmp_path):
    target = Rest(site.lab, tmp_path)
    target.command.append("--append-only")
    with target:
        app = backed_up(site, target, {"backup.keep": "last=1"})
        id = app.snapshot("--backup")
        app.awaits(lambda status: "refuses deletions" in " ".join(status["Warnings"]), "the warning")
        assert "refuses to delete" in app.refuses("forget", "-f", "--backups", at=id)


def test_a_missing_target_is_reported_until_it_is_added(site, tmp_path):
    app, missing = site.app({}), "there is no backup target later"
    created = site.via.cli("create", "-v", f"{app.name}:/data", *labels({"backup.target": "later"}), "busybox")
    assert created.returncode == 0 and missing in created.stderr.decode()
    assert missing in site.hears("backup-failed", app)
    assert missing in plugin.run(site.via, "doctor", status=None)[0]
    site.drover("backup", "target", "add", "later", Directory(site.lab, tmp_path).url)
    status = app.awaits(lambda status: status["LastBackup"], "the first backup")
    assert (status["LastError"], status["Warnings"]) == ("", [])


def test_a_server_with_a_private_ca_needs_its_certificate(site, tmp_path):
    target, certificate, key = Rest(site.lab, tmp_path), tmp_path / "server.pem", tmp_path / "server.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=backups",
                    "-addext", f"subjectAltName=IP:{target.address.partition(':')[0]}",
                    "-out", certificate, "-keyout", key], check=True, capture_output=True)  # fmt: skip
    target.command += ["--cert", certificate, "--key", key]
    target.url = target.url.replace("http:", "https:")
    with target:
        assert "certificate" in plugin.error(site.via, "backup", "target", "add", "untrusted", target.url,
                                             *target.flags(), input=target.credentials.encode(), timeout=120)
        target.options = ["--ca-cert", certificate]
        backed_up(site, target)
        assert any(each.startswith("volumes/") and "/snapshots/" in each for each in target.contents())


def test_a_target_that_is_down_is_reported_and_nothing_expires(site, tmp_path):
    with Rest(site.lab, tmp_path) as target:
        app = backed_up(site, target, {"backup.keep": "last=1"})
        stored = target.contents()
        target.stop()
        app.write("later")
        job = app.snapshot("--backup", "--detach")
        site.hears("backup-failed", app, timeout=120)
        assert site.job(job)["State"] == "failed"
        app.awaits(lambda status: status["LastError"], "the cause")
        assert stored.items() <= target.contents().items()

        target.start()
        id = app.snapshot("--backup")
        app.awaits(lambda status: not status["LastError"], "the error is cleared")
        eventually(lambda: [each["ID"] for each in app.snapshots(backups=True) if each["Targets"]] == [id],
                   "the older backup expires")  # fmt: skip


def test_an_unmounted_target_is_never_initialized_again(site, tmp_path):
    target = Directory(site.lab, tmp_path)
    app = backed_up(site, target)
    # What remains of an unmounted file system is its empty mount point.
    target.files.rename(tmp_path / "disk")
    target.files.mkdir()
    assert "repository" in app.refuses("snapshot", "--backup")
    site.hears("backup-failed", app)
    assert target.contents() == {}
    (tmp_path / "disk").rename(target.files)
    app.snapshot("--backup")


def test_a_repository_that_rejects_the_key_is_left_alone(site, tmp_path):
    target = Directory(site.lab, tmp_path)
    app = backed_up(site, target)
    (tmp_path / "password").write_text("another key")
    key = site.drover("backup", "key")
    target.restic(key, repository(app), "key", "passwd", "--new-password-file", tmp_path / "password")

    def stored():
        return {name: hash for name, hash in target.contents().items() if name.startswith("volumes/")}

    before = stored()
    told = app.refuses("snapshot", "--backup")
    assert "key" in told or "password" in told
    site.hears("backup-failed", app)
    assert stored() == before


def test_a_damaged_backup_gives_an_error_and_is_not_replaced(site, tmp_path):
    target = Directory(site.lab, tmp_path)
    app = backed_up(site, target)
    app.write("precious")
    config = target.files / repository(app) / "config"
    config.write_bytes(b"damaged" * 30)
    assert app.refuses("snapshot", "--backup")
    site.hears("backup-failed", app)
    assert config.read_bytes() == b"damaged" * 30
    app.snapshot()
    assert app.restored().read() == "precious"


def test_damaged_snapshots_fail_verify_and_leave_the_volume_as_it_is(site):
    app = site.app()
    app.write("old")
    id = app.snapshot()
    app.write("precious")
    for pack in (directory(app.replica, app.worker) / "repository/data").glob("*/*"):
        pack.write_bytes(bytes(pack.stat().st_size))
    assert app.refuses("verify")
    assert app.refuses("restore", "-f", at=id)
    assert app.read() == "precious"
    app.await_running(app.home)


@pytest.mark.parametrize("take_over", [False, True], ids=["drill", "take-over"])
def test_a_new_cluster_restores_everything(site, tmp_path, take_over):
    target = Directory(site.lab, tmp_path)
    site.form()
    key = site.drover("backup", "target", "add", "offsite", target.url)
    assert key == site.drover("backup", "key")
    site.docker("network", "create", "--subnet=10.31.0.0/24", "shop")
    site.docker("secret", "create", "password", "-", input=b"the secret's text")
    site.docker("config", "create", "settings", "-", input=b"the config's text")
    service(site.via, "web", "--network=shop", "--secret=password", "--config=settings")
    await_running(site.via, "web", 1)
    site.drover("notify", "add", "--url-file=-", "ops", input=b"http://127.0.0.1:9/hook")
    site.drover("alert", "rule", "set", "busy", "--metric=cpu", "--above=99")
    site.drover("config", "set", "publish_allow=203.0.113.0/24", "acme_email=ops@example.com", "local_passwords=off")
    site.drover("config", "confirm")
    unprotected = site.app({})
    app = site.app({"backup.target": "offsite"}, "--network=shop", "--env=COLOR=green")
    fill(app.path)
    before = tree(app.path)
    app.snapshot("--backup")
    assert_nowhere(site, [key, "the secret's text"])

    site.form()
    stored = target.contents()
    wrong_key = key[:-1] + ("2" if key[-1] != "2" else "3")
    assert "key" in target.restore_cluster(site, wrong_key, status=1)[1]
    assert site.docker("service", "ls", "--quiet") == ""
    _, warnings = target.restore_cluster(site, key, *(["--take-over"] if take_over else []))

    app.await_running(*site.nodes)
    assert tree(app.path) == before and app.exec("sh", "-c", "echo $COLOR") == "green"
    assert site.docker("network", "inspect", "--format", "{{(index .IPAM.Config 0).Subnet}}", "shop") == "10.31.0.0/24"
    (task,) = await_running(site.via, "web", 1, timeout=60).values()
    files = site.docker("exec", task["Status"]["ContainerStatus"]["ContainerID"], "cat", "/run/secrets/password",
                        "/settings")  # fmt: skip
    assert files == "the secret's textthe config's text"
    assert "ops" in site.drover("notify", "ls") and "busy" in site.drover("alert", "rule", "ls")
    assert f"its volume {unprotected.name} was not restored" in warnings and unprotected.listed() == ""
    settings = site.drover("config", "ls")
    assert "203.0.113.0/24" in settings and ("ops@example.com" in settings) == take_over
    for each in ("acme_email=ops@example.com", "local_passwords=off"):
        assert (f"{each} was not restored" in warnings) != take_over
    assert unprotected.name not in site.docker("volume", "ls")

    (listed,) = site.via.api.get("/drover/backup/targets").json()
    assert (listed["Name"], listed["ReadOnly"]) == ("offsite", not take_over)
    app.write("after the restore")
    if take_over:
        app.snapshot("--backup")
        assert target.restic(key, repository(app), "dump", "latest", "/volume/file") == "after the restore"
    else:
        assert app.refuses("snapshot", "--backup")
        assert target.contents() == stored
        site.drover("config", "unset", "publish_allow")
        service(site.via, "own")
        assert "would also close the ports" in target.restore_cluster(site, key, status=1)[1]
        site.drover("config", "set", "publish_allow=0.0.0.0/0,::/0")
        assert "cluster's own workloads" in target.restore_cluster(site, key)[1]
        site.docker("service", "rm", "own")
        assert "differs" not in target.restore_cluster(site, key)[1]
        site.docker("service", "update", "--quiet", "--env-add=A=1", "web")
        _, warnings = target.restore_cluster(site, key, "--take-over")
        assert "service web exists, and keeps" in warnings
        assert "ops@example.com" in site.drover("config", "ls")
        at = re.search(r"new cluster with --at (\S+)", warnings)[1]
        site.docker("service", "rm", "web")
        _, warnings = target.restore_cluster(site, key, "--at", at, status=1)
        assert "service web was not restored: it was removed in this cluster" in warnings


def test_a_new_cluster_restores_users_before_the_workloads_of_their_environment(site, tmp_path):
    def listed(kind):
        return site.via.api.get(f"/drover/access/{kind}").json()

    def move_last_node():
        node = site.nodes[-1]
        busybox = node.direct.cli("save", "busybox").stdout
        access.move(site.nodes, node, "prod")
        node.direct.docker("load", input=busybox)
        return node

    target = Directory(site.lab, tmp_path)
    site.form()
    try:
        access.create(site.via.api, "environments", Name="prod")
        for name in ("kept", "revoked"):
            access.create(site.via.api, "accounts", Name=name, Role="member", Environment="prod")
        access.remove(site.via, "accounts", "revoked")
        prod = move_last_node()
        prod.docker("secret", "create", "password", "-", input=b"text")
        key = plugin.run(prod, "backup", "target", "add", "offsite", target.url)[0].strip()
        eventually(lambda: json.loads(target.restic(key, "cluster", "snapshots", "--json")), "the first backup")
        before = [each["ID"] for each in listed("environments")], listed("accounts?environment=prod")
        assert [each["Name"] for each in before[1]] == ["kept"]

        site.form()
        assert "belongs to the environment prod" in target.restore_cluster(site, key, status=1)[1]
        eventually(lambda: ([each["ID"] for each in listed("environments")],
                            listed("accounts?environment=prod")) == before, "the same users")  # fmt: skip
        prod = move_last_node()
        target.restore_cluster(SimpleNamespace(via=prod), key)
        assert "password" in prod.docker("secret", "ls") and "password" not in site.docker("secret", "ls")
    finally:
        site.form()


def test_a_cluster_with_two_targets_is_restored_from_both(site, tmp_path):
    site.form()
    targets, apps = {name: Directory(site.lab, tmp_path / name) for name in ("first", "second")}, {}
    for name, target in targets.items():
        site.drover("backup", "target", "add", name, target.url)
        apps[name] = site.app({"backup.target": name})
        apps[name].write(name)
    for app in [*apps.values(), apps["first"]]:
        app.snapshot("--backup")
    key = site.drover("backup", "key")

    site.form()
    _, warnings = targets["first"].restore_cluster(site, f'# production\nKEY="{key.upper()}"', "--take-over")
    assert f"waits for volume {apps['second'].name} from target second" in warnings
    result, warnings = targets["second"].restore_cluster(site, key, "--take-over")
    assert "was not restored" not in warnings and "1 volume, 0 services and 1 container" in result
    for name, app in apps.items():
        app.await_running(*site.nodes)
        assert app.read() == name
