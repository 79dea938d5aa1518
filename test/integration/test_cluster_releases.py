"""Upgrades from released commits: their state directories open, and their clusters upgrade node by node.

To add a release, add its commit to DATA_RELEASES and run this file with DROVER_TEST_RECORD=1. That writes
test/golden/releases/COMMIT, where expected.json holds the responses of the released droverd itself.
The fixtures of DATA_RELEASES also have the data of harness/release_data.py, with its volumes and backups.
"""

import base64
import contextlib
import json
import os
import shutil
import sqlite3
import subprocess
import tempfile
import time
from datetime import datetime, timedelta
from pathlib import Path

import pytest

from harness import release_archives, release_data
from harness.cluster import Node, await_agreement, lose, run_on, works_together
from harness.droverd import BINARY
from harness.engine import REPOSITORY, wait_until
from harness.services import ask, await_running, await_update, inspect, running
from harness.storage import HIDDEN
from test_cluster_balance_settings import make_certificate
from test_cluster_hostile import set_clock

DATA_RELEASES = ["5ad94f35"]
RELEASES = ["7b83109", *DATA_RELEASES]
FIXTURES = REPOSITORY / "test/golden/releases"
OBJECT_KINDS = {
    "acme", "balance-weights", "certificate", "config", "healed", "network", "order",
    "replaced", "restarts", "secret", "service", "service-driver", "voters", "webhook",
}  # fmt: skip
DATA_KINDS = {"access", "backup-target", "notification", "recovery-key", "stack", "stack-revision", "storage"}
# Nothing listens there, so every certificate order fails and stays on record.
ARGS = ("--acme-server=https://127.0.0.1:1/directory", "--webhook-listen=127.0.0.1:8098")


@pytest.fixture(scope="module")
def lab(uniform_lab):
    """Commit 7b83109 does not support mixed engines."""
    return uniform_lab


def address(node):
    """A state directory holds its node's address, so this one is the same in every lab."""
    return f"10.98.0.{node.host.number}"


@pytest.fixture
def nodes(lab, workdir, config_dir):
    """Three droverds that are not started yet."""
    directory = Path(tempfile.mkdtemp(prefix="r", dir=workdir))
    nodes = [Node(host, directory / str(host.number), config_dir, ARGS, f"node-{host.number}") for host in lab.hosts]
    with contextlib.ExitStack() as stack:
        for node in nodes:
            node.host.run("ip", "address", "add", f"{address(node)}/24", "dev", "eth0")
            stack.callback(node.host.run, "ip", "address", "del", f"{address(node)}/24", "dev", "eth0")
            stack.callback(stop, node)
        yield nodes


@pytest.fixture
def backups(nodes, tmp_path, commit):
    """Prepares the nodes for the data of a release that has any, and returns the backup target's directory."""
    for node in nodes if commit in DATA_RELEASES else ():
        node.command += release_data.droverd_args()
    with release_archives.backup_directory([each.host for each in nodes], tmp_path / "backups") as folder:
        yield folder


def stop(node):
    if node.process and node.process.poll() is None:
        node.stop()
    node.end_haproxy()


def create(node, path, body):
    response = node.api.post(path, body)
    assert response.status in (200, 201), response.body
    return response.json()


def join(node, via, token):
    node.docker("swarm", "join", "--token", token, "--advertise-addr", address(node), f"{address(via)}:2377")


def released_binary(commit):
    return subprocess.check_output([REPOSITORY / "test/build-commit", commit], text=True).strip()


def start_released_cluster(nodes, commit):
    for node in nodes:
        node.use(released_binary(commit))
        node.start()
    # Node certificates last as long as the CA, 20 years, so that the fixture does not expire before.
    nodes[0].docker("swarm", "init", "--advertise-addr", address(nodes[0]), "--cert-expiry", "175200h")
    for node in nodes[1:]:
        join(node, nodes[0], nodes[0].token())
    await_agreement(nodes)


def create_services(node):
    """Uses the API, with the empty Mode that CLI 29 sends: the CLI itself fails against 7b83109."""
    node.docker("network", "create", "--driver", "overlay", "--attachable", "--label", "a=b", "app")
    container = {"Image": "busybox", "Init": True, "Args": ["httpd", "-f", "-h", "/run/secrets"]}
    for kind, target in (("Secret", "key"), ("Config", "/page")):
        data = base64.b64encode(f"stored {kind.lower()}\n".encode()).decode()
        made = create(node, f"/{kind.lower()}s/create", {"Name": kind.lower(), "Data": data})
        file = {"Name": target, "UID": "0", "GID": "0", "Mode": 0o444}
        container[f"{kind}s"] = [{f"{kind}ID": made["ID"], f"{kind}Name": kind.lower(), "File": file}]
    create(node, "/services/create", {
        "Name": "web",
        "Mode": {"Replicated": {}},
        "TaskTemplate": {"ContainerSpec": container, "Networks": [{"Target": "app"}]},
        "UpdateConfig": {"Monitor": 100_000_000},
        "EndpointSpec": {"Ports": [{"Protocol": "tcp", "TargetPort": 80, "PublishedPort": 8080}]},
    })  # fmt: skip
    job = {"ContainerSpec": {"Image": "busybox", "Args": ["true"]}, "RestartPolicy": {"Condition": "none"}}
    create(node, "/services/create", {"Name": "job", "Mode": {"ReplicatedJob": {}}, "TaskTemplate": job})
    await_running(node, "web", 1)


def fill(nodes, tmp_path):
    """Creates one object of each kind and returns the webhook's token. The third node is down afterwards."""
    one, two, lost = nodes
    one.docker("node", "update", "--label-add", "zone=a", two.name)
    for node in (one, two):
        one.docker("node", "update", "--availability", "pause", node.name)
    wait_until(lambda: [lost.nodes()[each.name][1] for each in nodes] == ["Pause", "Pause", "Active"])
    lost.docker("run", "--detach", "--init", "--name", "healed", "--restart", "on-failure",
                "--label", "io.drover.reschedule=on-node-failure",
                "busybox", "sh", "-c", "test -e /ran && exec sleep 1d; touch /ran; false")  # fmt: skip
    wait_until(lambda: lost.direct.get("/containers/healed/json").json()["RestartCount"] == 1, what="a restart")
    for node in (one, two):
        one.docker("node", "update", "--availability", "active", node.name)
    one.docker("node", "update", "--availability", "pause", lost.name)

    create_services(one)
    certificate, key = make_certificate(tmp_path, "own", "DNS:own.example")
    create(one, "/drover/certificates", {"Name": "own", "Certificate": certificate.read_text(), "Key": key.read_text()})
    create(one, "/drover/balance/weights", {"blue": 3})
    labels = {"io.drover.lb.shop.host": "shop.example", "io.drover.lb.shop.tls": "true"}
    run_on(one, one, "shop", Labels=labels, ExposedPorts={"80/tcp": {}})
    wait_until(lambda: [each for each in view(one)["orders"].values() if each["State"] == "invalid"], 60)

    lost.host.cut()
    lose(lost, [one])
    wait_until(lambda: (one.has("healed") or two.has("healed")) and "Up" in one.containers()["healed"][1], 60)
    return create(one, "/drover/hooks", {"Action": "scale", "Service": "web", "By": 1, "Max": 5})["Token"]


def view(node):
    """Returns what the API shows of the stored state."""

    def by(key, path, member=None, without=()):
        found = node.api.get(path).json()
        entries = found[member] if member else found
        return {each[key]: {name: each[name] for name in each if name not in without} for each in entries}

    swarm = node.api.get("/swarm").json()
    return {
        "swarm": {name: swarm[name] for name in ("ID", "CreatedAt", "Spec", "JoinTokens", "TLSInfo")},
        "node": {name: node.api.get(f"/nodes/{node.id()}").json()[name] for name in ("ID", "Spec")},
        "networks": by("Name", '/networks?filters={"type":["custom"]}', without=("Containers",)),
        "services": by("ID", "/services", without=("Version",)),
        "secrets": by("ID", "/secrets"),
        "configs": by("ID", "/configs"),
        "webhooks": by("ID", "/drover/hooks"),
        "certificates": by("Name", "/drover/certificates", "Certificates"),
        "orders": by("Host", "/drover/certificates", "Orders"),
        "weights": node.api.get("/drover/balance/weights").json(),
    }


def lost_fields(expected, actual, path=""):
    """Returns the fields that have changed or are gone. A later version may add fields."""
    if isinstance(expected, dict) and isinstance(actual, dict):
        return [each for key in expected for each in lost_fields(expected[key], actual.get(key), f"{path}/{key}")]
    was_never_filled = expected == "" and "/TLSInfo/CertIssuer" in path
    # The leader marks an environment that has members.
    is_marked = path.startswith("/environments/") and path.endswith("/Version") and actual == expected + 1
    # A release stored the end of the upload. The first check of the target replaces it with the snapshot's time.
    is_checked = path.endswith("/LastBackup") and expected and actual and (
        timedelta() <= datetime.fromisoformat(expected) - datetime.fromisoformat(actual) <= timedelta(minutes=2))
    is_kept = expected == actual or was_never_filled or is_marked or is_checked
    return [] if is_kept else [f"{path}: {expected} became {actual}"]


def await_view(node, expected, view=view):
    # The load balancer waits 10 seconds for a node that is down before it loads the certificates.
    wait_until(lambda: not lost_fields(expected, view(node)), 30, 0.2, lambda: lost_fields(expected, view(node)))


def object_kinds(state):
    with contextlib.closing(sqlite3.connect(state / "drover.db")) as store:
        return {key.split("/")[0] for key, in store.execute("SELECT key FROM object")}


def check_objects_work(node, webhook_token):
    # After a restart of the whole cluster, the leader waits 30 seconds for a node that is down.
    await_running(node, "web", 1, timeout=120)
    assert node.docker("service", "ls", "--filter", "name=web", "--format", "{{.Replicas}}") == "1/1"
    wait_until(lambda: "(1/1 completed)" in node.docker("service", "ls"), what="the job is complete")
    wait_until(lambda: ask(node.host, f"http://{address(node)}:8080/key") == ["stored secret"], what="the secret")
    node.host.run("curl", "--fail", "--data", "", f"http://127.0.0.1:8098/drover/hooks/{webhook_token}")
    await_running(node, "web", 2)
    node.docker("service", "update", "--detach", "--env-add", "A=1", "web")
    await_update(node, "web")
    for task in running(node, "web").values():
        assert node.docker("exec", task["Status"]["ContainerStatus"]["ContainerID"], "cat", "/page") == "stored config"
    assert inspect(node, "web")["Spec"]["Mode"] == {"Replicated": {"Replicas": 2}}


def copy_state(source, target):
    """Omits generated files with local paths. The copies get the current time, by which the audit log expires."""
    shutil.copytree(source, target, copy_function=shutil.copy, ignore=shutil.ignore_patterns("balance", "config"))


def record_data(nodes, folder, backups, until):
    """Stores what the stopped nodes have beside their state, and returns the expectations for it."""
    object_kinds(nodes[2].state)  # merges the killed node's write-ahead log, which has megabytes
    copy_state(nodes[2].state, folder / nodes[2].name)
    release_archives.pack(folder / "backups.tar.gz", backups)
    volumes = [release_archives.save_volumes(node, folder) for node in nodes]
    stopped_at = int(time.time())
    # After a restart, the release reads its history from the file, as the test will.
    expiring = release_data.expiring_view(nodes[0].start(), until)
    return {"volumes": volumes, "stopped_at": stopped_at, "history_until": until, "expiring_view": expiring}


def record(nodes, commit, backups, tmp_path):
    folder, has_data, expected = FIXTURES / commit, commit in DATA_RELEASES, {}
    start_released_cluster(nodes, commit)
    if has_data:
        expected["credentials"] = release_data.create(nodes, released_binary(commit), tmp_path / "site")
    try:
        expected["webhook_token"] = fill(nodes, tmp_path)
        if has_data:
            until = release_data.await_history(nodes[0])
            expected["data_view"] = release_data.view(nodes[0])
        expected["views"] = [view(node) for node in nodes[:2]]
        for node in nodes[:2]:
            node.stop()
            copy_state(node.state, folder / node.name)
        if has_data:
            expected |= record_data(nodes, folder, backups, until)
    finally:
        nodes[2].host.mend()
    (folder / "expected.json").write_text(json.dumps(expected, indent=1, sort_keys=True) + "\n")


@pytest.fixture
def expected(nodes, commit, backups, tmp_path):
    """The content of the release's expected.json."""
    if os.environ.get("DROVER_TEST_RECORD") == "1" and not (FIXTURES / commit).exists():
        record(nodes, commit, backups, tmp_path)
        pytest.skip(f"recorded {FIXTURES / commit}; run the test again")
    return json.loads((FIXTURES / commit / "expected.json").read_text())


@pytest.mark.parametrize("commit", [each for each in RELEASES if each not in DATA_RELEASES])
def test_state_directories_of_a_release_open(nodes, commit, expected):
    survivors = nodes[:2]
    for node in survivors:
        shutil.copytree(FIXTURES / commit / node.name, node.directory / "state")
        assert object_kinds(node.directory / "state") == OBJECT_KINDS
        node.start()
    for node, stored in zip(survivors, expected["views"], strict=True):
        wait_until(lambda: node.states() == {"node-1": "ready", "node-2": "ready", "node-3": "down"}, what=node.states)
        await_view(node, stored)
    check_objects_work(survivors[0], expected["webhook_token"])
    for node in survivors:
        node.stop()
        node.check_log_has_no_error()
        # The third node is down, for which an alert may have been stored by now.
        assert object_kinds(node.directory / "state") - {"alert"} == OBJECT_KINDS


@pytest.mark.parametrize("commit", DATA_RELEASES)
def test_the_data_of_a_release_opens_and_is_used(nodes, commit, backups, expected, tmp_path):
    """The engines have the release's volumes but no containers, so every task starts again on the old data."""
    one, folder = nodes[0], FIXTURES / commit
    release_archives.unpack(folder / "backups.tar.gz", backups)
    for node, volumes in zip(nodes, expected["volumes"], strict=True):
        copy_state(folder / node.name, node.state)
        release_archives.restore_volumes(node, folder, volumes)
    assert object_kinds(one.state) >= OBJECT_KINDS | DATA_KINDS
    for node in nodes:
        node.start()
    await_agreement(nodes, 30)
    for node, stored in zip(nodes, expected["views"]):
        await_view(node, stored)
    await_view(one, expected["data_view"], release_data.view)

    release_data.check_stack_serves(one, "second")
    release_data.check_deploy(one, tmp_path / "site", "second")
    release_data.check_rollback(one)
    release_data.check_deploy(one, tmp_path / "site", "third")
    release_data.check_snapshots(one)
    release_data.check_sign_in(one)
    check_objects_work(one, expected["webhook_token"])
    for node in nodes:
        node.stop()
        node.check_log_has_no_error()


@pytest.mark.parametrize("commit", DATA_RELEASES)
def test_history_and_credentials_of_a_release_are_kept_until_they_expire(nodes, commit, expected):
    """The node's clock is set to the day of the recording. Its peers stay down, so that it starts no workload."""
    one = nodes[0]
    copy_state(FIXTURES / commit / one.name, one.state)
    set_clock(one, f"{expected['stopped_at'] + 600 - int(time.time()):+d}")
    one.start()
    release_data.check_credentials(one, expected["credentials"])
    assert release_data.has_history(one, expected["history_until"])
    await_view(one, expected["expiring_view"], lambda node: release_data.expiring_view(node, expected["history_until"]))
    one.stop()
    one.check_log_has_no_error()


@pytest.mark.slow
@pytest.mark.parametrize("commit", RELEASES)
def test_a_cluster_of_a_release_upgrades_node_by_node(nodes, commit, backups, tmp_path):
    has_data = commit in DATA_RELEASES
    start_released_cluster(nodes, commit)
    credentials = release_data.create(nodes, released_binary(commit), tmp_path / "site") if has_data else None
    try:
        token = fill(nodes, tmp_path)
    finally:
        nodes[2].host.mend()
    nodes[2].start()
    await_agreement(nodes)
    wait_until(lambda: not nodes[2].has("healed"), 30, what="the old copy is removed")
    nodes[0].docker("node", "update", "--availability", "active", nodes[2].name)
    wait_until(lambda: all(each.nodes()[nodes[2].name] == ("Ready", "Active") for each in nodes))

    def started():
        """Returns when each running container started, according to the engines. Storage workers come and go."""
        return {
            each["Id"]: node.direct.get(f"/containers/{each['Id']}/json").json()["State"]["StartedAt"]
            for node in nodes
            for each in node.direct.get("/containers/json").json()
            if not each["Names"][0].startswith(f"/{HIDDEN}")
        }

    if has_data:
        until, data, served = release_data.await_history(nodes[0]), release_data.view(nodes[0]), "second"
    views, containers = [view(node) for node in nodes], started()
    for node in nodes:
        node.stop()
        node.use(BINARY)
        node.start()
        await_agreement(nodes)
        for each, before in zip(nodes, views, strict=True):
            await_view(each, before)
            wait_until(lambda: ask(each.host, f"http://{address(each)}:8080/key") == ["stored secret"])
            if has_data:
                await_view(each, data, release_data.view)
                release_data.check_credentials(each, credentials)
        if has_data:
            assert release_data.has_history(nodes[0], until)
            release_data.check_stack_serves(node, served)
        works_together(nodes)
        assert started() == containers, f"containers changed when {node.name} was upgraded"
        if has_data and node is not nodes[-1]:
            for via, binary in ((node, BINARY), (nodes[-1], released_binary(commit))):
                served = f"through-{via.name}-after-{node.name}"
                release_data.check_deploy(via, tmp_path / "site", served, binary)
            views, containers = [view(each) for each in nodes], started()
    check_objects_work(nodes[0], token)
    if has_data:
        release_data.check_deploy(nodes[0], tmp_path / "site", "third")
        release_data.check_rollback(nodes[0])
        release_data.check_snapshots(nodes[0])
        release_data.check_new_backup(nodes[0])
        release_data.check_sign_in(nodes[0])
