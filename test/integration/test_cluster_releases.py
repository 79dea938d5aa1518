"""Upgrades from released commits: their state directories open, and their clusters upgrade node by node.

To add a release, add its commit to RELEASES and run this file with DROVER_TEST_RECORD=1. That writes
test/golden/releases/COMMIT, where expected.json holds the responses of the released droverd itself.
"""

import base64
import contextlib
import json
import os
import shutil
import sqlite3
import subprocess
import tempfile
from pathlib import Path

import pytest

from harness.cluster import Node, await_agreement, lose, run_on, works_together
from harness.droverd import BINARY
from harness.engine import REPOSITORY, wait_until
from harness.services import ask, await_running, await_update, inspect, running
from test_cluster_balance_settings import make_certificate

RELEASES = ["7b83109"]
FIXTURES = REPOSITORY / "test/golden/releases"
OBJECT_KINDS = {
    "acme", "balance-weights", "certificate", "config", "healed", "network", "order",
    "replaced", "restarts", "secret", "service", "service-driver", "voters", "webhook",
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


def start_released_cluster(nodes, commit):
    built = subprocess.run([REPOSITORY / "test/build-commit", commit], stdout=subprocess.PIPE, text=True, check=True)
    for node in nodes:
        node.use(built.stdout.strip())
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
    return [] if expected == actual or was_never_filled else [f"{path}: {expected} became {actual}"]


def await_view(node, expected):
    # The load balancer waits 10 seconds for a node that is down before it loads the certificates.
    wait_until(lambda: not lost_fields(expected, view(node)), 30, what=lambda: lost_fields(expected, view(node)))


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


def record(nodes, commit, tmp_path):
    start_released_cluster(nodes, commit)
    try:
        token = fill(nodes, tmp_path)
        views = [view(node) for node in nodes[:2]]
        for node in nodes[:2]:
            node.stop()
            state = FIXTURES / commit / node.name
            shutil.copytree(node.directory / "state", state, ignore=shutil.ignore_patterns("balance"))
    finally:
        nodes[2].host.mend()
    expected = json.dumps({"views": views, "webhook_token": token}, indent=1, sort_keys=True)
    (FIXTURES / commit / "expected.json").write_text(expected + "\n")


@pytest.mark.parametrize("commit", RELEASES)
def test_state_directories_of_a_release_open(nodes, commit, tmp_path):
    if os.environ.get("DROVER_TEST_RECORD") == "1" and not (FIXTURES / commit).exists():
        record(nodes, commit, tmp_path)
        pytest.skip(f"recorded {FIXTURES / commit}; run the test again")
    expected = json.loads((FIXTURES / commit / "expected.json").read_text())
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


@pytest.mark.slow
@pytest.mark.parametrize("commit", RELEASES)
def test_a_cluster_of_a_release_upgrades_node_by_node(nodes, commit, tmp_path):
    start_released_cluster(nodes, commit)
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
        """Returns when each running container started, according to the engines."""
        return {
            each["Id"]: node.direct.get(f"/containers/{each['Id']}/json").json()["State"]["StartedAt"]
            for node in nodes
            for each in node.direct.get("/containers/json").json()
        }

    views, containers = [view(node) for node in nodes], started()
    for node in nodes:
        node.stop()
        node.use(BINARY)
        node.start()
        await_agreement(nodes)
        for each, before in zip(nodes, views, strict=True):
            await_view(each, before)
            wait_until(lambda: ask(each.host, f"http://{address(each)}:8080/key") == ["stored secret"])
        works_together(nodes)
        assert started() == containers, f"containers changed when {node.name} was upgraded"
    check_objects_work(nodes[0], token)
