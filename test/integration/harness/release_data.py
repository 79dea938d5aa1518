"""The users' data in the upgrade tests: a stack, a volume with snapshots, users, alert rules and history.

A release creates the data with the create functions, and today's droverd uses it with the check functions.
"""

import dataclasses
import json
import tempfile
import time
from pathlib import Path

from harness import access, plugin
from harness.engine import wait_until
from harness.release_archives import BACKUP_PATH
from harness.services import ask, await_running
from harness.stacks import await_revision, buildx_option, compose_option, deploy, run_in, stack, write
from harness.storage import directory, eventually

PASSWORD = "only-for-the-recording"
PRIVATE_KEY = "-----BEGIN PRIVATE KEY-----\nnot a key\n-----END PRIVATE KEY-----"
COMPOSE_FILE = """\
services:
  pages:
    image: busybox
    init: true
    command: httpd -f -h /www
    ports: ["8081:80"]
    volumes: ["./www:/www:ro", "./tls/site.key:/site.key:ro"]
    deploy: {update_config: {monitor: 1ms}}
  app:
    image: busybox
    init: true
    command: sleep 1d
    environment: {COLOR: "${COLOR}", TOKEN: "${TOKEN}"}
    volumes: ["./app.conf:/etc/app.conf", "./data:/data", "./var/themes:/themes", "named:/named"]
    deploy: {update_config: {monitor: 1ms}}
volumes:
  named:
"""
APPLICATION_FILES = ("/data/app.db", "/data/uploads/photo", "/themes/generated.css", "/named/file")


def droverd_args():
    """The cleanup is off, because the age of a fixture's images would decide what it removes."""
    return (*access.ACCESS_ARGS, compose_option(), buildx_option(), "--storage-min-free=1", "--build-min-free=0",
            "--cleanup=off")


def with_plugin_of(node, binary):
    """Returns the node's endpoint for a client whose `docker drover` is this build."""
    config = Path(tempfile.mkdtemp(prefix="config", dir=node.directory))
    (config / "cli-plugins").mkdir()
    (config / "cli-plugins/docker-drover").symlink_to(binary)
    return dataclasses.replace(node.api, config_dir=config)


def project(folder, version):
    """Writes the stack's files. The local directory `data` is empty, and `var/themes` is not."""
    (folder / "data").mkdir(parents=True, exist_ok=True)
    write(folder, {
        "compose.yaml": COMPOSE_FILE,
        ".env": f"COLOR={version}\n",
        "app.conf": f"{version}\n",
        "tls/site.key": PRIVATE_KEY,
        "var/themes/default.css": f"{version}\n",
        "www/index.html": f"{version}\n",
        "www/cgi-bin/hello": "#!/bin/sh\nprintf 'Content-Type: text/plain\\n\\nhello\\n'\n",
    })
    (folder / "www/cgi-bin/hello").chmod(0o755)
    return folder


def create_stack(node, drover, folder):
    """The application writes its files under revision 1. Revision 2 changes each file that has a version."""
    command = ("stack", "deploy", "site", "--resolve-image=never")
    drover(*command, "--set", "TOKEN=kept", "-m", "first", cwd=project(folder, "first"))
    writes = "; ".join(f"echo row in {each} >{each}" for each in APPLICATION_FILES)
    run_in(node, "site_app", f"set -e; mkdir /data/uploads; {writes}; chown -R 70:71 /data/uploads")
    drover(*command, "-m", "second", cwd=project(folder, "second"))
    check_stack_serves(node, "second")


def check_stack_serves(node, version):
    """Checks that the tasks have this version of the local files, and everything that the application wrote."""
    for service in ("site_app", "site_pages"):
        await_running(node, service, 1, timeout=120)
    script = f"echo $COLOR $TOKEN; cat /etc/app.conf /themes/default.css {' '.join(APPLICATION_FILES)}"
    seen = run_in(node, "site_app", f"set -e; {script}; stat -c %u:%g /data/uploads/photo; touch /data/a /themes/a")
    rows = [f"row in {each}" for each in APPLICATION_FILES]
    assert seen.splitlines() == [f"{version} kept", version, version, *rows, "70:71"]
    assert run_in(node, "site_pages", "cat /site.key") == PRIVATE_KEY
    for path, body in (("", version), ("cgi-bin/hello", "hello")):
        url = f"http://{node.host.address}:8081/{path}"
        eventually(lambda: ask(node.host, url) == [body], f"{url} serves {body}")


def check_deploy(node, folder, version):
    deploy(node, "site", cwd=project(folder, version))
    check_stack_serves(node, version)


def check_rollback(node):
    number = stack(node, "site")["Revision"]
    response = node.api.post("/drover/stacks/site/rollback?to=1", {})
    assert response.status in (200, 201, 202), response.body
    await_revision(node, "site", number + 1)
    check_stack_serves(node, "first")


def create_snapshots(node, replica, drover):
    """The volume `db` gets two snapshots on its replica's node, and one that only the backup target has."""
    drover("backup", "target", "add", "offsite", BACKUP_PATH)
    node.docker("run", "--rm", "--label", f"io.drover.node={node.name}", "--volume", "db:/db", "busybox", "true")
    drover("volume", "update", "db", "--label-add=backup.target=offsite", "--label-add=backup.schedule=off",
           f"--label-add=replica.constraint=node.name=={replica.name}")
    for name, options in (("early", ()), ("offsite", ("--backup",)), ("late", ())):
        (directory(node, "db") / "file").write_text(name)
        drover("volume", "snapshot", "db", "--name", name, *options)
    drover("volume", "forget", "--force", "db@offsite")


def _volume(node, *args):
    return plugin.drover(node, "volume", *args, timeout=180)


def check_snapshots(node):
    """`node` is the volume's home. The command `verify` compares the volume with its replica."""
    assert (directory(node, "db") / "file").read_text() == "late"
    _volume(node, "verify", "db")
    for name in ("early", "offsite"):
        _volume(node, "restore", f"db@{name}", "--to", name, "--node", node.name)
        assert (directory(node, name) / "file").read_text() == name


def check_new_backup(node):
    """Adds a snapshot to the repositories that the release created, and reads it from the backup target."""
    (directory(node, "db") / "file").write_text("upgraded")
    _volume(node, "snapshot", "db", "--name", "upgraded", "--backup")
    _volume(node, "forget", "--force", "db@upgraded")
    assert _volume(node, "export", "db@upgraded", "file") == "upgraded"


def sign_in(node, user):
    return access.Web(node).post("/drover/login/password", {"User": user, "Password": PASSWORD})


def create_access(node, drover):
    """Returns what the clients hold. All of it expires within 90 days."""
    access.create(node.api, "environments", Name="staging")
    for name, role in (("anna", "member"), ("gone", "viewer")):
        access.create(node.api, "users", Name=name, Password=PASSWORD)
        access.create(node.api, "members", Subject=f"user:{name}", Role=role, Environment="default")
    assert node.api.post("/drover/access/users/gone/update", {"Disabled": True}).status == 200
    access.create(node.api, "accounts", Name="ci", Role="operator", Environment="default")
    access.create(node.api, "invitations", Environment="default", Role="viewer")
    access.create(node.api, "registries", Environment="default", Host="registry.example", Username="ci",
                  Password=PASSWORD)
    drover("alert", "silence", "cpu", "--for", "24h")
    token, revoked = (access.create(node.api, "credentials", Account="ci", Token=True) for _ in range(2))
    access.remove(node, "credentials", revoked["ID"])
    key, request = access.key_and_request()
    issued = access.create(node.api, "credentials", User="anna", Environment="default", CSR=request)
    session = access.Web(node).session(sign_in(node, "anna"))
    assert session.post("/containers/audited/start").status == 404
    return {"token": token["Token"], "revoked_token": revoked["Token"], "session": session.headers, "key": key,
            "certificate": issued}


def _identity(client):
    response = client.get("/drover/access/whoami")
    return (response.json()["Name"], response.json()["Role"]) if response.status == 200 else response.status


def check_credentials(node, held):
    """`held` is the result of create_access()."""
    token, revoked = (access.Web(node, {"Authorization": f"Bearer {held[each]}"})
                      for each in ("token", "revoked_token"))
    wait_until(lambda: _identity(token) == ("ci", "operator"), 30, what=lambda: _identity(token))
    assert _identity(revoked) == 403
    assert _identity(access.Web(node, held["session"])) == ("anna", "member")
    client = access.with_certificate(node, held["key"], held["certificate"])
    advertised = f"tcp://{node.swarm()['NodeAddr']}:{access.TLS_PORT}"
    assert _identity(dataclasses.replace(client, host=advertised)) == ("anna", "member")


def check_sign_in(node):
    """Also verifies the audit log, which continues the release's chain with these sign-ins."""
    assert _identity(access.Web(node).session(sign_in(node, "anna"))) == ("anna", "member")
    assert "disabled" in sign_in(node, "gone").json()["message"]
    plugin.drover(node, "audit", "verify")


def create_alert_rules(drover):
    drover("alert", "rule", "set", "hungry", "--metric=memory", "--above=80", "--for=7m", "--filter=stack=site")
    drover("alert", "rule", "set", "disk", "--above=99")
    drover("alert", "rule", "disable", "memory")
    drover("notify", "add", "--url-file=-", "--event=deploy-failed", "ops", input=b"http://127.0.0.1:1/hook")


def create(nodes, drover, folder):
    """Creates all data with `drover`, which runs the release's plugin. Returns the result of create_access().

    The first node gets the stack and the volumes, and the second one the replica.
    """
    node, *others = nodes
    held = create_access(node, drover)
    create_alert_rules(drover)
    for each in others:
        node.docker("node", "update", "--availability", "pause", each.name)
    create_stack(node, drover, folder)
    for each in others:
        node.docker("node", "update", "--availability", "active", each.name)
    create_snapshots(node, others[0], drover)
    return held


def get(node, path):
    response = node.api.get(f"/drover/{path}")
    return response.json() if response.status == 200 else {}


def by(key, entries):
    return {str(each[key]): each for each in entries}


def view(node):
    """Returns what the API shows of the data that does not expire."""
    kinds = ("users", "accounts", "members", "registries", "environments")
    # The descriptions and defaults of built-in rules are not stored, and may change.
    rules = {name: {key: rule.get(key) for key in ("Enabled", "Metric", "Above", "For", "Filter")}
             for name, rule in by("Name", get(node, "alerts/rules")).items() if name in ("hungry", "disk", "memory")}
    return {
        "revisions": by("Number", get(node, "stacks/site/revisions")),
        "files": {each: get(node, f"stacks/site/files?revision={each}") for each in ("1", "2")},
        "volumes": {each["Name"]: {key: each[key] for key in ("ID", "Home", "Policy", "BackupPath", "LastBackup")}
                    for each in get(node, "volumes")},
        "snapshots": by("Name", get(node, "volumes/db/snapshots?backups=1").get("Snapshots", [])),
        "targets": by("Name", get(node, "backup/targets")),
        "recovery_key": get(node, "backup/key"),
        "rules": rules,
        "notifications": by("Name", get(node, "notifications")),
        **{kind: by("ID", get(node, f"access/{kind}")) for kind in kinds},
    }


def _history(node, until):
    """Returns the history of the node and of the stack in the quarter of an hour before `until`."""
    span = f"since={until - 900}&until={until - 1}&step=60&metric=memory"
    return {each: get(node, f"history?{each}&{span}").get("Series") for each in (f"node={node.name}", "stack=site")}


def has_history(node, until):
    return all(each and any(each[0]["Average"]) for each in _history(node, until).values())


def await_history(node):
    """Returns a whole minute, as a Unix time, before which the node has sampled itself and the stack."""
    def minute():
        until = int(time.time()) // 60 * 60
        return has_history(node, until) and until

    return eventually(minute, "a minute of history", 120)


def expiring_view(node, until):
    """Returns what the API shows of the data that expires. `until` is the result of await_history()."""
    audit = node.api.get("/drover/audit?user=anna").body.splitlines()
    events = get(node, f"history/events?since={until - 900}&until={until - 1}&limit=10")["Events"]
    return {
        "history": _history(node, until),
        "events": {str(number): each for number, each in enumerate(events)},
        "audit": by("Sequence", map(json.loads, audit)),
        "silences": by("ID", get(node, "alerts/silences")),
        **{kind: by("ID", get(node, f"access/{kind}")) for kind in ("credentials", "invitations")},
    }
