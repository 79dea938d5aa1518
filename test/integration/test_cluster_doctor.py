"""`docker drover doctor` and `droverd doctor`. Each check is tested by breaking what it checks."""

import contextlib
import glob
import json
import os
import signal
import subprocess
from pathlib import Path

import pytest

from harness.cluster import await_agreement, form, lose
from harness.droverd import BINARY
from harness.engine import wait_until
from harness.plugin import drover, error, rows
from harness.services import await_running, service
from harness.spanning import tidy

PATHS = {"peer-api", "gossip", "mesh", "mtu"}


def problems(node, *checks):
    return [each for each in rows(node, "doctor", "--no-containers", status=None)
            if each["Status"] != "ok" and each["Check"] in checks]


def finding(node, check, status, about=None, text=""):
    """Waits until `node` reports this problem about a node, or about the cluster. Returns the finding."""
    def matching():
        return [each for each in problems(node, check)
                if (each["Status"], each["Node"]) == (status, about.name if about else "") and text in each["Message"]]

    found = wait_until(matching, 40, every=0.5, what=f"{check}: {status}")[0]
    assert found["Remedy"]
    drover(node, "doctor", "--no-containers", status=1 if status == "failure" else None)
    return found


def await_paths(node):
    wait_until(lambda: not problems(node, *PATHS), 40, every=0.5, what="all paths pass")


@contextlib.contextmanager
def dropping(node, match):
    node.host.run("nft", f"table inet broken {{ chain in {{ type filter hook input priority -9; {match} drop; }}; }}")
    try:
        yield
    finally:
        node.host.run("nft", "delete table inet broken")


def restart_with(node, *environment):
    node.stop()
    node.command[len(node.front):len(node.front)] = ["env", *environment]
    node.start()


def local_doctor(node, *args):
    done = subprocess.run([*node.host.inside("net"), BINARY, "doctor", "--engine", node.direct.host,
                           "--state-dir", node.directory / "unused/state", *args], capture_output=True, text=True)
    print(done.stdout, done.stderr)
    return done.returncode, [line.split()[1] for line in done.stdout.splitlines() if line.startswith("failure")]


# --- clusters of a test's own, which come before the first use of the module's cluster ------------


def test_the_quorum_margin(start_node):
    one, two, third = nodes = [start_node(number) for number in (1, 2, 3)]
    finding(one, "cluster", "warning")
    form([one, two])
    finding(one, "quorum", "warning", text="two nodes never fail over")
    third.joined(one)
    await_agreement(nodes)
    assert not problems(one, "quorum")
    lose(third, [one])
    finding(one, "node", "failure", third)
    finding(one, "quorum", "warning", text="2 of 3")
    lose(two, [one])
    finding(one, "quorum", "failure", text="1 of 3")


def test_settings_that_differ(start_node):
    one, two = start_node(1), start_node(2, "--lb-entrypoints", "web=8000")
    form([one, two])
    assert two.name in finding(one, "settings", "warning", text="lb_entrypoints")["Message"]


def test_the_bundle_has_no_hook_url(start_node, tmp_path):
    node = start_node(1, "--hooks=url=http://127.0.0.1:9/hunter2,event=none")
    node.init()
    drover(node, "doctor", "--bundle", tmp_path / "bundle.json", status=None)
    assert "hunter2" not in (tmp_path / "bundle.json").read_text()


def test_a_missing_program(three, tmp_path):
    one, two, _ = three
    for program in (*Path("/usr/sbin").iterdir(), *Path("/usr/bin").iterdir()):
        if program.name != "haproxy" and not os.path.lexists(tmp_path / program.name):
            (tmp_path / program.name).symlink_to(program)
    restart_with(two, f"PATH={tmp_path}")
    finding(one, "programs", "warning", two, "haproxy")
    (tmp_path / "nft").unlink()
    finding(one, "programs", "failure", two, "nft")


def test_a_missing_restic(start_node):
    node = start_node(1, "--storage-restic", "/bin/false")
    finding(node, "programs", "warning", node, "restic")


def test_a_wrong_clock_is_attributed_to_its_node(three):
    one, two, _ = three
    library = glob.glob("/usr/lib/*/faketime/libfaketime.so.1")[0]
    restart_with(two, f"LD_PRELOAD={library}", "FAKETIME=-10m", "FAKETIME_DONT_FAKE_MONOTONIC=1")
    for node in (one, two):
        finding(node, "clock", "failure", two, "behind")
        assert len(problems(node, "clock")) == 1


def test_a_full_and_a_read_only_state_directory(start_node):
    node = start_node(1)
    node.stop()
    state, inside = node.directory / "state", node.host.inside("mount", "pid")
    subprocess.run([*inside, "mount", "-t", "tmpfs", "-o", "size=2m,nr_inodes=500", "tmpfs", state], check=True)
    try:
        node.start()
        finding(node, "disk", "failure", node, "MiB free")
        finding(node, "disk", "failure", node, "inodes")
        assert not problems(node, "state")
        subprocess.run([*inside, "cp", "/dev/zero", state / "ballast"], capture_output=True)
        finding(node, "state", "failure", node, "No space left")
        node.stop()
        subprocess.run([*inside, "mount", "-o", "remount,ro", state], check=True)
        finding(node.start(), "state", "failure", node, "Read-only")
    finally:
        subprocess.run([*inside, "umount", "--lazy", state], check=True)


def test_a_small_path_mtu(three):
    one, two, _ = three
    await_paths(one)
    with dropping(two, "udp dport 7949 meta length > 1400"):
        wait_until(lambda: problems(one, "mtu"), 90, every=1)
        assert "large packets" in drover(one, "doctor", status=None)


def test_an_engine_that_hangs_or_is_stopped(three):
    one, two, _ = three
    os.kill(two.host.pid, signal.SIGSTOP)
    try:
        finding(one, "engine", "failure", two)
    finally:
        os.kill(two.host.pid, signal.SIGCONT)
    two.host.stop()
    try:
        for node in (one, two):
            finding(node, "engine", "failure", two)
        assert local_doctor(two) == (1, ["engine"])
    finally:
        two.host.up()


# --- the module's cluster -------------------------------------------------------------------------


def test_a_healthy_cluster_passes(cluster, one, two):
    await_paths(one)
    starts = [each.log_path.stat().st_size for each in cluster]
    found = rows(one, "doctor")
    # The machine that runs the lab may be short of disk space.
    assert {each["Check"] for each in found if each["Status"] != "ok"} <= {"disk"}
    for node in cluster:
        assert {each["Check"] for each in found if each["Node"] == node.name} == PATHS | {
            "engine", "programs", "kernel", "disk", "state", "certificates", "subnets",
            "containers", "dns", "metadata", "ports"}
    assert drover(two, "doctor").split()[:4] == ["STATUS", "CHECK", "NODE", "DETAILS"]
    assert {each["Node"] for each in rows(one, "doctor", "--node", two.name)} == {"", two.name}
    assert "not found" in error(one, "doctor", "--node", "nothing")
    assert local_doctor(one) == (0, []) and not (one.directory / "unused").exists()
    for node, start in zip(cluster, starts):
        assert [each for each in node.log_records(start) if each["level"] not in ("debug", "info")] == []


@pytest.mark.parametrize("check, protocol, port", [("peer-api", "tcp", 2377), ("gossip", "udp", 7946),
                                                   ("mesh", "udp", 7949)])
def test_a_port_that_is_closed_in_one_direction(one, two, third, check, protocol, port):
    await_paths(third)
    syn = "tcp flags == syn" if protocol == "tcp" else ""
    with dropping(two, f"ip saddr {one.host.address} {protocol} dport {port} {syn}"):
        remedy = finding(third, check, "failure", one, two.name)["Remedy"]
        assert f"{protocol.upper()} port {port}" in remedy and two.host.address in remedy
        assert not [each for each in problems(third, check) if third.name in each["Node"] + each["Message"]]
    await_paths(third)


def test_forwarding_that_is_off(one, two):
    two.host.run("sysctl", "-w", "net.ipv4.ip_forward=0")
    try:
        finding(one, "kernel", "failure", two, "forwarding")
        assert local_doctor(two) == (1, ["kernel"])
    finally:
        two.host.run("sysctl", "-w", "net.ipv4.ip_forward=1")


def test_a_route_that_overlaps_a_network(cluster, one, two):
    one.docker("network", "create", "--subnet", "10.222.1.0/24", "app")
    two.host.run("ip", "route", "add", "10.222.0.0/16", "via", one.host.address)
    try:
        finding(one, "subnets", "failure", two, "network app")
    finally:
        two.host.run("ip", "route", "del", "10.222.0.0/16")
        tidy(cluster)


def test_running_containers_are_no_overlap(cluster, one):
    one.docker("network", "create", "app")
    try:
        service(one, "web", "--network", "app", "-p", "8080:80", replicas=3)
        await_running(one, "web", 3)
        assert not problems(one, "subnets", "overlay", "load-balancer", "volumes")
    finally:
        one.docker("service", "rm", "web")
        wait_until(lambda: not one.containers(), 30)
        tidy(cluster)


def test_a_single_replica_with_a_local_volume(one):
    service(one, "db", "--mount", "type=volume,src=data,dst=/data")
    try:
        finding(one, "volumes", "warning", text="service db")
    finally:
        one.docker("service", "rm", "db")
        wait_until(lambda: not one.containers(), 30)


def test_an_expiring_certificate_and_a_bundle_without_secrets(one, tmp_path):
    pem, key, bundle = tmp_path / "cert.pem", tmp_path / "key.pem", tmp_path / "bundle.json"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-days", "3", "-subj", "/CN=shop.example", "-addext", "subjectAltName=DNS:shop.example",
                    "-keyout", key, "-out", pem], check=True, capture_output=True)
    drover(one, "cert", "add", "shop", "--cert", pem, "--key", key)
    one.docker("create", "-e", "PASSWORD=hunter2", "busybox")
    try:
        finding(one, "certificates", "warning", one, "shop expires")
        drover(one, "doctor", "--bundle", bundle, status=None)
    finally:
        drover(one, "cert", "rm", "-f", "shop")
    text = bundle.read_text()
    assert len(json.loads(text)["/nodes"]) == 3 and bundle.stat().st_mode & 0o077 == 0
    for secret in ("hunter2", "PRIVATE KEY", key.read_text().splitlines()[1], one.token().split("-")[-1]):
        assert secret not in text
