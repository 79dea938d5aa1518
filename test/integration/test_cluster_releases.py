"""Upgrades from released commits: their state directories open, and a cluster of the latest one upgrades node by node.

To add a release, append its commit to FEATURES, OBJECT_KINDS and STATE_FILES, and run this file with
DROVER_TEST_RECORD=1. That writes test/golden/releases/COMMIT, where expected.json holds the responses of the released
droverd itself.
"""

import base64
import contextlib
import functools
import itertools
import json
import os
import re
import shutil
import sqlite3
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta
from pathlib import Path

import pytest

from harness import (plugin, release_archives, release_builds, release_data, release_operations, release_providers,
                     release_storage)
from harness.cluster import Node, await_agreement, await_voters, lose, run_on, works_together
from harness.droverd import BINARY, Droverd
from harness.engine import REPOSITORY, wait_until
from harness.providers import provider_dir
from harness.release_traffic import Traffic, fetch, resolve
from harness.service_manager import ServiceManager
from harness.services import ask, await_running, await_update, inspect, running, service
from harness.spanning import address as container_address
from harness.spanning import networked
from harness.storage import HIDDEN
from test_cluster_balance_settings import make_certificate
from test_cluster_hostile import set_clock

# The releases that have the data of harness/release_data.py, with the modules for what else they store. A module has
# create(), view() and check(), and expiring_view() if some of its data expires. Storage comes last, because its
# backups also save the cluster's objects.
FEATURES = {
    "5ad94f35": {},
    "1df83052": {"operations": release_operations, "builds": release_builds, "providers": release_providers,
                 "storage": release_storage},
}
DATA_RELEASES = list(FEATURES)
LATEST = DATA_RELEASES[-1]
# Builds need Buildx, which only the current clients have.
DATA_CASES = [pytest.param(each, marks=[pytest.mark.current_docker] if FEATURES[each] else []) for each in FEATURES]
FIXTURES = REPOSITORY / "test/golden/releases"

OBJECT_KINDS = {"7b83109": {
    "acme", "balance-weights", "certificate", "config", "healed", "network", "order",
    "replaced", "restarts", "secret", "service", "service-driver", "voters", "webhook",
}}  # fmt: skip
OBJECT_KINDS["5ad94f35"] = OBJECT_KINDS["7b83109"] | {
    "access/binding", "access/credential", "access/environment", "access/invitation", "access/registry",
    "access/revoked", "access/user", "alert/ledger", "alert/rules", "alert/silences", "backup-target", "notification",
    "recovery-key", "stack", "stack-revision", "storage", "volume-homes",
}  # fmt: skip
# Only storage-marker is missing, which exists while a snapshot or a restore is under way.
OBJECT_KINDS["1df83052"] = OBJECT_KINDS["5ad94f35"] | {
    "access/provider", "access/signed-out", "admin-image", "balance-proxy-guards", "catalog", "cluster-settings",
    "collected", "compose-files", "cron-clock", "env", "ingress-network", "join-token", "lost-after", "pool",
    "pool-secrets", "protected", "stack-build", "stack-previews", "zone", "zone-status",
}  # fmt: skip
STATE_FILES = {"5ad94f35": {
    "acme", "audit", "drover.db", "environments", "grants", "history.db", "placements", "storage", "wireguard.key",
}}  # fmt: skip
STATE_FILES["1df83052"] = STATE_FILES["5ad94f35"] | {
    "builds", "catalogs", "cron.db", "images.json", "logs", "policy-flows.json", "policy.nft", "stack-files",
    "tags.json", "wireguard.key.owner",
}  # fmt: skip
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
def places(nodes, tmp_path):
    """Prepares the nodes for the data of a release. Returns the directories of the hosts that hold data, by name."""
    hosts = [each.host for each in nodes]
    with (provider_dir(**release_providers.SCRIPTS) as providers,
          release_archives.backup_directory(hosts, tmp_path / "backups") as backups,
          release_archives.protected_directory(hosts[0], tmp_path / "host") as directory):  # fmt: skip
        for node in nodes:
            node.command += (*release_data.droverd_args(), f"--provider-dir={providers}")
        yield {"backups": backups, "directory": directory}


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


def start_cluster(nodes, binary):
    for node in nodes:
        node.use(binary)
        node.start()
    # Node certificates last as long as the CA, 20 years, so that the fixture does not expire before.
    nodes[0].docker("swarm", "init", "--advertise-addr", address(nodes[0]), "--cert-expiry", "175200h")
    for node in nodes[1:]:
        join(node, nodes[0], nodes[0].token())
    await_agreement(nodes)


def create_services(node):
    """Uses the API, with the empty Mode that CLI 29 sends."""
    node.docker("network", "create", "--driver", "overlay", "--attachable", "--label", "a=b", "app")
    container = {"Image": "busybox", "Init": True, "Args": ["httpd", "-f", "-h", "/run/secrets"],
                 "Labels": {"io.drover.lb.web.host": "web.example", "io.drover.lb.web.port": "80"}}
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
    # Without its route, the order is not retried, and so does not change any more.
    one.docker("rm", "--force", "shop")
    wait_until(lambda: all(view(each)["orders"]["shop.example"]["Obsolete"] for each in nodes), 60, 0.2)

    lost.host.cut()
    lose(lost, [one])
    wait_until(lambda: (one.has("healed") or two.has("healed")) and "Up" in one.containers()["healed"][1], 60)
    return create(one, "/drover/webhooks", {"Action": "scale", "Service": "web", "By": 1, "Max": 5})["Token"]


def view(node):
    """Returns what the API shows of the stored state that does not expire."""

    def by(key, path, member=None, without=()):
        found = node.api.get(path).json()
        entries = itertools.filterfalse(release_builds.is_of_preview, found[member] if member else found)
        return {each[key]: {name: each[name] for name in each if name not in without} for each in entries}

    swarm = node.api.get("/swarm").json()
    return {
        "swarm": {name: swarm[name] for name in ("ID", "CreatedAt", "Spec", "JoinTokens", "TLSInfo")},
        "node": {name: node.api.get(f"/nodes/{node.id()}").json()[name] for name in ("ID", "Spec")},
        "networks": by("Name", '/networks?filters={"type":["custom"]}', without=("Containers",)),
        "services": by("ID", "/services", without=("Version",)),
        "secrets": by("ID", "/secrets"),
        "configs": by("ID", "/configs"),
        "webhooks": by("ID", "/drover/webhooks"),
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


def feature_view(commit, node):
    return {name: each.view(node) for name, each in FEATURES[commit].items()}


def expiring_view(commit, until, node):
    features = {name: each for name, each in FEATURES[commit].items() if hasattr(each, "expiring_view")}
    return release_data.expiring_view(node, until) | {name: each.expiring_view(node) for name, each in features.items()}


def empty_parts(expiring):
    """Returns the names of the features' parts that have no entry in a result of expiring_view()."""
    return [name for feature in FEATURES[LATEST] for name, part in expiring.get(feature, {}).items() if not part]


def object_kinds(node):
    with contextlib.closing(sqlite3.connect(node.state / "drover.db")) as store:
        keys = [key.split("/") for key, in store.execute("SELECT key FROM object")]
    return {"/".join(key[:2]) if key[0] in ("access", "alert") else key[0] for key in keys}


def state_files(nodes):
    """Leaves out the journals of SQLite."""
    return {name for node in nodes for name in release_archives.state_files(node) if ".db-" not in name}


def check_objects_work(node, webhook_token):
    await_running(node, "web", 1, timeout=120)
    assert node.docker("service", "ls", "--filter", "name=web", "--format", "{{.Replicas}}") == "1/1"
    wait_until(lambda: "(1/1 completed)" in node.docker("service", "ls", "--filter=name=job"), what="the job's end")
    wait_until(lambda: ask(node.host, f"http://{address(node)}:8080/key") == ["stored secret"], what="the secret")
    node.host.run("curl", "--fail", "--data", "", f"http://127.0.0.1:8098/drover/webhooks/{webhook_token}")
    await_running(node, "web", 2)
    node.docker("service", "update", "--detach", "--env-add", "A=1", "web")
    await_update(node, "web")
    for task in running(node, "web").values():
        assert node.docker("exec", task["Status"]["ContainerStatus"]["ContainerID"], "cat", "/page") == "stored config"
    assert inspect(node, "web")["Spec"]["Mode"] == {"Replicated": {"Replicas": 2}}


def create_data(nodes, folder):
    """Forms a cluster of the latest release with all kinds of data. Returns the credentials of its users."""
    binary, (one, _, last) = released_binary(LATEST), nodes
    start_cluster(nodes, binary)
    drover = functools.partial(release_data.with_plugin_of(one, binary).docker, "drover", timeout=180)
    release_operations.prepare(one)
    credentials = release_data.create(nodes, drover, folder / "site")
    # fill() loses the last node.
    one.docker("node", "update", "--availability", "pause", last.name)
    for each in FEATURES[LATEST].values():
        each.create(nodes, drover, folder)
    one.docker("node", "update", "--availability", "active", last.name)
    return credentials


def record(nodes, places, tmp_path):
    one, folder = nodes[0], tmp_path / "fixture"
    folder.mkdir()
    expected = {"credentials": create_data(nodes, tmp_path)}
    expected["recovery_key"] = plugin.drover(one, "backup", "key")
    try:
        expected["webhook_token"] = fill(nodes, tmp_path)
        until = expected["history_until"] = release_data.await_history(one)
        wait_until(lambda: state_files(nodes) >= STATE_FILES[LATEST], 120, what=lambda: state_files(nodes))
        expected["data_view"], expected["feature_view"] = release_data.view(one), feature_view(LATEST, one)
        expected["views"] = [view(node) for node in nodes[:2]]
        for node in nodes[:2]:
            node.stop()
        for node in nodes:
            for file in node.state.glob("*.db"):
                with contextlib.closing(sqlite3.connect(file)) as store:
                    store.execute("VACUUM")  # drops the free pages, and merges the killed node's write-ahead log
            release_archives.save_state(node, folder)
            release_archives.save_images(node, folder, ("tool", "drover.invalid/*/*"))
        for name, place in places.items():
            release_archives.pack(folder / f"{name}.tar.gz", place)
        expected["volumes"] = [release_archives.save_volumes(node, folder) for node in nodes]
        expected["stopped_at"] = int(time.time())
        # After a restart, the release reads this data from its files, as the test will.
        expiring = functools.partial(expiring_view, LATEST, until, one.start())
        wait_until(lambda: not empty_parts(expiring()), 30, 0.2, lambda: empty_parts(expiring()))
        expected["expiring_view"] = expiring()
    finally:
        nodes[2].host.mend()
    (folder / "expected.json").write_text(json.dumps(expected, indent=1, sort_keys=True) + "\n")
    shutil.move(folder, FIXTURES / LATEST)


@pytest.fixture
def expected(nodes, commit, places, tmp_path):
    """The content of the release's expected.json."""
    if os.environ.get("DROVER_TEST_RECORD") == "1" and commit == LATEST and not (FIXTURES / commit).exists():
        record(nodes, places, tmp_path)
        pytest.skip(f"recorded {FIXTURES / commit}; run the test again")
    return json.loads((FIXTURES / commit / "expected.json").read_text())


@pytest.mark.parametrize("commit", [each for each in OBJECT_KINDS if each not in DATA_RELEASES])
def test_state_directories_of_a_release_open(nodes, commit):
    survivors, expected = nodes[:2], json.loads((FIXTURES / commit / "expected.json").read_text())
    for node in survivors:
        release_archives.restore_state(node, FIXTURES / commit)
        assert object_kinds(node) == OBJECT_KINDS[commit]
        node.start()
    for node, stored in zip(survivors, expected["views"], strict=True):
        wait_until(lambda: node.states() == {"node-1": "ready", "node-2": "ready", "node-3": "down"}, what=node.states)
        await_view(node, stored)
    # Otherwise the leader waits 30 seconds for that node before it starts any task.
    survivors[0].docker("node", "rm", "--force", "node-3")
    check_objects_work(survivors[0], expected["webhook_token"])
    for node in survivors:
        node.stop()
        node.check_log_has_no_error()
        # The third node was down, for which an alert may have been stored by now.
        assert {each for each in object_kinds(node) if not each.startswith("alert/")} == OBJECT_KINDS[commit]


@pytest.mark.parametrize("commit", DATA_CASES)
def test_the_data_of_a_release_opens_and_is_used(nodes, commit, places, expected, tmp_path):
    """The engines have the release's volumes but no containers, so every task starts again on the old data."""
    one, folder = nodes[0], FIXTURES / commit
    for name, place in places.items():
        if (archive := folder / f"{name}.tar.gz").exists():
            release_archives.unpack(archive, place)
    for node, volumes in zip(nodes, expected["volumes"], strict=True):
        release_archives.restore_state(node, folder)
        release_archives.restore_volumes(node, folder, volumes)
        release_archives.restore_images(node, folder)
    assert object_kinds(one) == OBJECT_KINDS[commit]
    assert state_files(nodes) == STATE_FILES[commit]
    for node in nodes:
        node.start()
    await_agreement(nodes, 30)
    for node, stored in zip(nodes, expected["views"]):
        await_view(node, stored)
    await_view(one, expected["data_view"], release_data.view)
    await_view(one, expected.get("feature_view", {}), functools.partial(feature_view, commit))

    plugin.with_plugin(one.api)  # links the plugins before several threads use them
    # These checks use different objects, and mostly wait.
    with ThreadPoolExecutor(len(FEATURES[commit]) + 2) as pool:
        checks = [pool.submit(each.check, nodes, tmp_path) for each in FEATURES[commit].values()]
        checks.append(pool.submit(release_data.check_snapshots, one))
        checks.append(pool.submit(check_objects_work, one, expected["webhook_token"]))
        release_data.check_stack_serves(one, "second")
        release_data.check_deploy(one, tmp_path / "site", "second")
        release_data.check_rollback(one)
        release_data.check_deploy(one, tmp_path / "site", "third")
        for each in checks:
            each.result()
    release_data.check_sign_in(one)
    for node in nodes:
        node.stop()
        node.check_log_has_no_error()


@pytest.mark.parametrize("commit", DATA_CASES)
def test_history_and_credentials_of_a_release_are_kept_until_they_expire(nodes, commit, expected):
    """The node's clock is set to the day of the recording. Its peers stay down, so that it starts no workload."""
    one = nodes[0]
    release_archives.restore_state(one, FIXTURES / commit)
    if "operations" in FEATURES[commit]:
        release_operations.recreate_container(one)
    set_clock(one, f"{expected['stopped_at'] + 600 - int(time.time()):+d}")
    one.start()
    release_data.check_credentials(one, expected["credentials"])
    assert release_data.has_history(one, expected["history_until"])
    await_view(one, expected["expiring_view"], functools.partial(expiring_view, commit, expected["history_until"]))
    one.stop()
    one.check_log_has_no_error()


@pytest.mark.slow
@pytest.mark.parametrize("commit", DATA_CASES[-1:])
def test_a_new_cluster_is_restored_from_the_backups_of_a_release(nodes, commit, places, expected):
    one = nodes[0]
    release_archives.unpack(FIXTURES / commit / "backups.tar.gz", places["backups"])
    start_cluster(nodes, BINARY)
    restore = functools.partial(plugin.run, one, "backup", "restore-cluster", release_archives.BACKUP_PATH,
                                "--key-file=-", input=expected["recovery_key"].encode(), timeout=300)
    # The command succeeds, because it restores every volume that has a backup. It warns of what it leaves out.
    result, warnings = restore(status=0)
    assert result.startswith("Restored 4 volumes, ")
    assert set(re.findall(r"service (\S+) is scaled to 0, because its volume", warnings)) == {"library_app", "site_app"}
    unconfirmed = {"greeter-app-1", "notes"}
    assert dict(re.findall(r"WARNING: (.*) was not restored: (.*?),", warnings)) == {
        f"container {name}": "members of default can move the tag busybox" for name in unconfirmed}
    one.docker("tag", one.direct.docker("images", "--quiet", "busybox"), "busybox")
    assert "was not restored:" not in restore(status=0)[1]
    assert set(one.containers()) >= unconfirmed | {"books", "orders"}
    release_storage.check_restored_cluster(one)
    assert one.docker("run", "--rm", "--volume=db:/db", "busybox", "cat", "/db/file") == "offsite"
    assert not lost_fields(expected["data_view"]["files"], release_data.view(one)["files"])
    release_data.check_sign_in(one)


def restart(node, binary):
    """As under systemd, HAProxy continues while droverd is replaced."""
    Droverd.stop(node)
    node.use(binary)
    node.start()


def start_clients(traffic, nodes):
    """Each node gets requests from another host, and lookups of a container on that host from one of its own."""
    for node in nodes:
        networked(node, node, f"client-{node.host.number}")
    for node, other in zip(nodes, nodes[1:] + nodes[:1]):
        for what, port in (("published port", 8080), ("route", 80)):
            request = functools.partial(fetch, address(node), port, "web.example", "/key")
            traffic.from_host(f"{what} of {node.name}", other.host, request, (200, "stored secret\n"))
        name = f"client-{other.host.number}"
        traffic.from_container(f"DNS of {node.name}", node, f"client-{node.host.number}",
                               functools.partial(resolve, name), [container_address(other, name)])  # fmt: skip


def start_times(nodes):
    """Returns when each running container started, according to the engines. Storage workers come and go."""
    return {
        each["Id"]: node.direct.get(f"/containers/{each['Id']}/json").json()["State"]["StartedAt"]
        for node in nodes
        for each in node.direct.get("/containers/json").json()
        if not each["Names"][0].startswith(f"/{HIDDEN}")
    }


@contextlib.contextmanager
def supervised(nodes):
    """Restarts the release under service managers, which keep the DNS sockets open between two starts, like systemd."""
    with contextlib.ExitStack() as stack:
        for node in nodes:
            node.manager = stack.enter_context(ServiceManager(node.directory / "notify"))
            restart(node, released_binary(LATEST))
            await_agreement(nodes)
        yield


@pytest.mark.slow
@pytest.mark.current_docker
def test_a_cluster_of_the_latest_release_upgrades_node_by_node(nodes, places, tmp_path, note):
    one, credentials = nodes[0], create_data(nodes, tmp_path)
    try:
        token = fill(nodes, tmp_path)
    finally:
        nodes[2].host.mend()
    nodes[2].start()
    await_agreement(nodes)
    wait_until(lambda: not nodes[2].has("healed"), 30, what="the old copy is removed")
    one.docker("node", "update", "--availability", "active", nodes[2].name)
    wait_until(lambda: all(each.nodes()[nodes[2].name] == ("Ready", "Active") for each in nodes))
    until = release_data.await_history(one)

    with supervised(nodes), Traffic() as traffic:
        start_clients(traffic, nodes)
        views, data, features = [view(each) for each in nodes], release_data.view(one), feature_view(LATEST, one)
        containers = start_times(nodes)
        for node in nodes:
            restart(node, BINARY)
            await_agreement(nodes)
            for each, before in zip(nodes, views, strict=True):
                await_view(each, before)
                await_view(each, data, release_data.view)
                await_view(each, features, functools.partial(feature_view, LATEST))
                release_data.check_credentials(each, credentials)
            assert release_data.has_history(one, until)
            release_data.check_stack_serves(node, "second")
            works_together(nodes)
            traffic.check(f"when {node.name} was upgraded")
            assert start_times(nodes) == containers, f"containers changed when {node.name} was upgraded"
    traffic.assert_no_failure("after the upgrade")
    note(f"rolling upgrade: {traffic.answered.total()} requests of {len(traffic.answered)} clients, none failed")

    check_objects_work(one, token)
    release_data.check_deploy(one, tmp_path / "site", "third")
    release_data.check_rollback(one)
    release_data.check_snapshots(one)
    release_data.check_new_backup(one)
    release_data.check_sign_in(one)
    for each in FEATURES[LATEST].values():
        each.check(nodes, tmp_path)


@pytest.mark.slow
@pytest.mark.parametrize("upgraded", [1, 2], ids=["older-node-lost", "newer-node-lost"])
def test_stateless_tasks_fail_over_while_versions_are_mixed(nodes, upgraded):
    """One task goes to each version, so the leader starts one on a node of the other version, whichever node leads."""
    new, lost, old = nodes
    start_cluster(nodes, released_binary(LATEST))
    await_voters(nodes)

    def set_availability(value):
        for each in (new, old):
            new.docker("node", "update", "--availability", value, each.name)
        wait_until(lambda: all(each.nodes()[node.name][1].lower() == value for each in nodes for node in (new, old)))

    set_availability("pause")
    service(old, "web", "--no-resolve-image", "--publish=8080:80", replicas=2,
            command=("sh", "-c", "mkdir /www; echo served >/www/index.html; exec httpd -f -h /www"))  # fmt: skip
    assert {each["NodeID"] for each in await_running(old, "web", 2).values()} == {lost.id()}
    set_availability("active")
    for node in nodes[:upgraded]:
        restart(node, BINARY)
        await_agreement(nodes)

    lost.host.cut()
    try:
        lose(lost, [new])
        for node in (new, old):
            wait_until(lambda: {each["NodeID"] for each in running(node, "web").values()} == {new.id(), old.id()}, 120,
                       0.2, lambda: node.docker("service", "ps", "web"))  # fmt: skip
            wait_until(lambda: ask(node.host, f"http://{address(node)}:8080/", 4) == ["served"] * 4, 30)
    finally:
        lost.host.mend()
