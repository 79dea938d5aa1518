"""The Docker CLI plugin `docker drover`, apart from doctor and why."""

import contextlib
import dataclasses
import json
import os
import signal
import socket
import subprocess
from types import SimpleNamespace

import pytest

from harness import toolchain
from harness.cluster import lose, run_on
from harness.droverd import BINARY
from harness.engine import wait_until
from harness.plugin import drover, error, rows, run, with_plugin
from harness.services import ask, await_running, inspect, service

SERVE = ("sh", "-c", "echo $WHO > /tmp/index.html; exec httpd -f -h /tmp")
ROUTED = {"io.drover.lb.shop.host": "shop.example", "io.drover.lb.shop.port": "80"}
pytestmark = pytest.mark.usefixtures("tidy_cluster")


# These start their own droverds, so they come before the first test that uses the module's cluster.


def test_a_node_that_is_down_gives_exit_status_3(three):
    one, _, third = three
    for node in (one, third):
        run_on(one, node, f"on{node.host.number}", "echo", "hello")
        one.docker("wait", f"on{node.host.number}")
    lose(third, [one])
    out, err = run(one, "logs", status=3)
    assert out == f"on1@{one.name} | hello\n" and f"node {third.name} is down" in err


def test_a_host_outside_a_cluster_is_told_how_to_form_one(start_node):
    node = start_node(1)
    for command in (("lb", "ls"), ("why", "x"), ("logs",)):
        assert "docker swarm init" in error(node, *command)


def test_notify_test_runs_the_hooks(start_node):
    node = start_node(1, "--hooks=exec=/bin/true")
    node.init()
    assert "accepted" in drover(node, "notify", "test")


# --- connecting and usage -------------------------------------------------------------------------


@pytest.mark.parametrize("path", [toolchain.CLIENT_PATH, toolchain.SYSTEM_PATH], ids=["selected", "debian"])
def test_docker_chooses_the_endpoint(one, path):
    def docker(*args, env={}):
        base = with_plugin(one.api).env(PATH=path, **env)
        del base["DOCKER_HOST"]
        return subprocess.run(["docker", *args], env=base, stdout=subprocess.PIPE, text=True, check=True).stdout

    info = ("drover", "api", "/info")
    docker("context", "create", "drover", "--docker", f"host={one.api.host}")
    try:
        for flags, env in (
            (("-H", one.api.host), {}),
            ((f"--host={one.api.host}",), {}),
            (("--context", "drover"), {}),
            (("-c", "drover", "--log-level", "error"), {}),
            ((), {"DOCKER_CONTEXT": "drover"}),
        ):
            assert json.loads(docker(*flags, *info, env=env))["Swarm"]["NodeID"] == one.id()
            assert one.name in docker(*flags, "drover", "system", "node", "ls", env=env)
    finally:
        docker("context", "rm", "drover")


def test_tls_is_left_to_docker(drover_tls):
    node = SimpleNamespace(api=drover_tls)
    assert drover(node, "api", "/_ping") == "OK"
    assert drover(node, "system", "run", "--rm", "-i", "busybox", "cat", input=b"piped") == "piped"


def test_it_runs_without_the_docker_cli(one, tmp_path):
    (tmp_path / "drover").symlink_to(BINARY)
    done = subprocess.run([tmp_path / "drover", "api", "_ping"], env={"DOCKER_HOST": one.api.host}, capture_output=True)
    assert (done.returncode, done.stdout) == (0, b"OK")


def test_a_wrong_endpoint_is_explained(one, tmp_path):
    engine = SimpleNamespace(api=one.direct)
    for command in (("doctor",), ("logs",), ("lb", "ls"), ("explain", "busybox"), ("container", "clone", "a", "b")):
        assert "docker context create" in error(engine, *command)
    nowhere = SimpleNamespace(api=dataclasses.replace(one.api, host=f"unix://{tmp_path}/none.sock"))
    for command in (("doctor",), ("system", "ps"), ("explain", "busybox")):
        assert "none.sock" in error(nowhere, *command)


def test_help_and_usage_errors(one):
    assert "drover*" in with_plugin(one.api).docker("--help")
    assert "doctor" in drover(one) and "weight" in drover(one, "lb", "--help")
    assert "--bundle" in with_plugin(one.api).docker("help", "drover", "doctor")
    assert "did you mean doctor" in error(one, "docter", status=2)
    for command in (("why",), ("doctor", "--nonsense"), ("lb", "ls", "--format", "{{if .Name}}"),
                    ("lb", "ls", "--filter", "size=1"), ("lb", "weight", "a=b"), ("cert", "add", "a"),
                    ("service", "route", "a"), ("api", "-X", "G T", "/"), ("api", "/a b")):
        assert "--help" in error(one, *command, status=2)


@pytest.mark.current_docker
def test_completion(one):
    def completed(*words):
        lines = with_plugin(one.api).docker("__completeNoDesc", "drover", *words).splitlines()
        return [line.split("\t")[0] for line in lines if not line.startswith(":")]

    run_on(one, one, "shop", start=False)
    assert completed("do") == ["doctor"]
    assert completed("cert", "") == ["add", "ls", "retry", "rm"]
    assert completed("doctor", "--b") == ["--bundle"]
    assert completed("doctor", "--format", "") == ["json", "table"]
    assert completed("why", "sh") == ["shop"]
    assert one.name in completed("doctor", "--node", "")


def test_api_sends_any_request(one):
    made = drover(one, "api", "/volumes/create", "-d", "@-", input=b'{"Name":"data"}')
    assert json.loads(made)["Name"] == "data"
    assert drover(one, "api", "-X", "delete", "/volumes/data") == ""
    assert "data" in error(one, "api", "/volumes/data")
    assert "cannot read" in error(one, "api", "/x", "-d", "@/nonexistent")
    assert "page not found" in error(one, "api", "/drover/nonsense")


# --- networks and routes --------------------------------------------------------------------------


def test_network_status_and_list_options(one, two, third):
    status = ("network", "status")
    assert drover(one, *status).split()[:3] == ["NODE", "ADDRESS", "STATUS"]
    assert sorted(drover(one, *status, "-q").split()) == [two.name, third.name]
    assert [each["Name"] for each in rows(one, *status, "--filter", f"address={two.host.address}")] == [two.name]


def test_dns_lookup(one, two):
    one.docker("network", "create", "app")
    run_on(one, two, "db", HostConfig={"NetworkMode": "app"})
    address = one.docker("inspect", "-f", "{{.NetworkSettings.Networks.app.IPAddress}}", "db")
    wait_until(lambda: drover(one, "dns", "lookup", "db", "-q", status=None) == address)
    assert "returned" in drover(one, "dns", "lookup", "db", "--from", "db")
    assert "no container has the name" in error(one, "dns", "lookup", "nothing")


def test_routes_weights_and_container_clones(one, two):
    run_on(one, two, "old", *SERVE, Labels=ROUTED, Env=["WHO=old"], HostConfig={"Init": True})
    new = drover(one, "container", "clone", "old", "new", "--patch", "-", input=b'{"Env":["WHO=new"]}')
    assert one.containers()["new"][0] == new
    assert rows(one, "lb", "weight", "old=0", "new=5") == [{"old": 0, "new": 5}]
    wait_until(lambda: "new=5" in drover(one, "lb", "ls"))
    assert drover(one, "lb", "ls", "-q") == "shop"
    wait_until(lambda: ask(one.host, "-HHost:shop.example http://127.0.0.1", 3) == ["new"] * 3)
    assert drover(one, "lb", "weight", "old=default", "new=default").split() == ["NAME", "WEIGHT"]
    drover(one, "container", "clone", "old", "idle", "--no-start", "--image", "busybox:latest")
    assert one.containers()["idle"][1] == "Created"
    assert "JSON object" in error(one, "container", "clone", "old", "x", "--patch", "-", input=b"[")


def test_certificates(one, certs):
    pem, key = certs / "ours/server-cert.pem", certs / "ours/server-key.pem"
    error(one, "cert", "add", "shop", "--cert", pem, "--key", certs / "stranger/server-key.pem")
    assert drover(one, "cert", "add", "shop", "--cert", pem, "--key", "-", input=key.read_bytes()) == "shop"
    wait_until(lambda: "localhost" in drover(one, "cert", "ls"))
    assert "--force" in error(one, "cert", "rm", "shop")
    assert drover(one, "cert", "rm", "shop", input=b"y\n") == "shop"
    wait_until(lambda: not rows(one, "cert", "ls"))
    error(one, "cert", "rm", "-f", "shop")


# --- services -------------------------------------------------------------------------------------


def test_a_service_is_cloned_and_routed(one):
    service(one, "web", "-p", "8080:80", "-e", "WHO=old", command=SERVE)
    patch = b'{"TaskTemplate":{"ContainerSpec":{"Env":["WHO=new"]}}}'
    assert drover(one, "service", "clone", "web", "web2", "--patch", "-", input=patch) == inspect(one, "web2")["ID"]
    assert one.docker("service", "ls", "-f", "name=web2", "--format", "{{.Replicas}}") == "1/1"
    for argument, who in (("web2", "new"), ("--reset", "old")):
        drover(one, "service", "route", "web", argument)
        wait_until(lambda: ask(one.host, f"http://{one.host.address}:8080", 3) == [who] * 3, 30)
    drover(one, "service", "route", "web", "web2=10%")
    error(one, "service", "route", "web", "web2=110%", status=2)


def test_webhooks(one):
    service(one, "web")
    token = drover(one, "webhook", "create", "scale", "web", "--by", "1", "--max", "2")
    table = drover(one, "webhook", "ls")
    assert token not in table
    short = table.splitlines()[1].split()[0]
    assert drover(one, "webhook", "run", short) == "web scaled to 2"
    await_running(one, "web", 2)
    exact = rows(one, "webhook", "create", "scale", "web", "--max", "5")[0]["ID"]
    assert drover(one, "webhook", "run", exact, "--replicas", "1") == "web scaled to 1"
    drover(one, "webhook", "rm", "-f", *drover(one, "webhook", "ls", "-q").split())
    assert "no such webhook" in error(one, "webhook", "run", short)
    error(one, "webhook", "create", "nonsense")


# --- placement ------------------------------------------------------------------------------------


def test_explain_creates_nothing(one, two):
    table = drover(one, "explain", "--", "-d", "--rm", "-l", f"io.drover.node={two.name}", "busybox", "true")
    results = dict(line.split()[:2] for line in table.splitlines()[1:])
    assert results.pop(two.name) == "chosen" and set(results.values()) == {"rejected"}
    assert len(json.loads(drover(one, "explain", "--format", "json", "--", "-dit", "busybox"))["Candidates"]) == 3
    assert drover(one, "explain", "--", "-m", "9000g", "busybox", status=1).count("rejected") == 3
    assert "--nonsense" in error(one, "explain", "--", "--nonsense", "busybox")
    assert not one.containers()


def test_heal_and_rebalance(one, two, third):
    for node in (two, third):
        one.docker("node", "update", "--availability", "pause", node.name)
    for name in "abc":
        one.docker("run", "-d", "--init", "--name", f"web-{name}", "-l", "io.drover.rebalance=true",
                   "-l", "io.drover.reschedule=on-node-failure", "busybox", "sleep", "1d")
    for node in (two, third):
        one.docker("node", "update", "--availability", "active", node.name)
    assert drover(one, "what-if", one.name).count("web-") == 3
    assert not rows(one, "what-if", two.name)
    assert drover(one, "what-if", one.name, "--format", "{{.From}}").split() == [one.name] * 3
    assert drover(one, "rebalance").count("web-") == 2


# --- logs -----------------------------------------------------------------------------------------


def test_logs_of_a_selection_are_merged(one, two, third):
    for node, name, project in ((two, "first", "p"), (third, "second", "p"), (one, "other", "q")):
        run_on(one, node, name, "sh", "-c", f"echo old; echo {name}", Labels={"com.docker.compose.project": project})
        one.docker("wait", name)

    def texts(*args):
        return [each["Text"] for each in rows(one, "logs", *args)]

    assert texts("--stack", "p") == ["old", "first", "old", "second"]
    assert texts("-n", "1", "--since", "1h") == ["first", "second", "other"]
    assert texts("--filter", f"node={third.name}", "--tail", "1") == ["second"]
    assert texts("--since", "2999-01-01") == []
    assert drover(one, "logs", "first", "-n1") == f"first@{two.name} | first"
    run_on(one, two, "loud", "sh", "-c", "echo bad >&2")
    one.docker("wait", "loud")
    out, err = run(one, "logs", "-t", "loud")
    assert out == "" and err.endswith("Z bad\n")
    run_on(one, two, "prompt", "printf", "no line end", Tty=True)
    one.docker("wait", "prompt")
    assert texts("prompt") == ["no line end"]
    for bad in (("nothing",), ("--since", "soon"), ("--tail", "x"), ("--filter", "size=1")):
        assert "Error response from daemon" in error(one, "logs", *bad)


@contextlib.contextmanager
def following(node, path, *args):
    """Yields a function that returns the lines that `logs -f` has printed so far."""
    with open(path, "wb") as file:
        process = with_plugin(node.api).popen("drover", "logs", "-f", *args, stdout=file, start_new_session=True)
    try:
        yield lambda: sorted(line.split(" | ")[1] for line in path.read_text().splitlines())
    finally:
        os.killpg(process.pid, signal.SIGINT)  # as Ctrl-C does
        process.wait(60)


def test_logs_follow_terminals_restarts_and_later_containers(one, two, third, tmp_path):
    options = {"Labels": {"app": "x"}, "HostConfig": {"Init": True}}
    run_on(one, two, "tty", "sh", "-c", "echo terminal; exec sleep 1d", Tty=True, **options)
    with following(one, tmp_path / "out", "--filter", "label=app=x") as lines:
        wait_until(lambda: lines() == ["terminal"], what=lines)
        run_on(one, third, "later", "sh", "-c", "echo later; exec sleep 1d", **options)
        wait_until(lambda: lines() == ["later", "terminal"], what=lines)
        one.docker("restart", "later")
        wait_until(lambda: lines() == ["later", "later", "terminal"], what=lines)


def test_logs_follow_containers_that_exit_at_once(one, two, tmp_path):
    run_on(one, two, "job", "echo", "ran")
    one.docker("wait", "job")
    with following(one, tmp_path / "out", "--filter", "name=job") as lines:
        wait_until(lambda: lines() == ["ran"], what=lines)
        one.docker("start", "job")
        wait_until(lambda: lines() == ["ran"] * 2, what=lines)
        run_on(one, two, "job2", "echo", "ran")
        wait_until(lambda: lines() == ["ran"] * 3, what=lines)


def test_logs_stop_following_when_the_client_half_closes(one):
    with one.api.raw_socket(60) as connection:
        connection.sendall(b"GET /drover/logs?follow=1 HTTP/1.1\r\nHost: docker\r\n\r\n")
        assert b" 200 " in connection.recv(4096)
        connection.shutdown(socket.SHUT_WR)
        assert connection.recv(4096) == b""


# --- system ---------------------------------------------------------------------------------------


def test_system_runs_docker_commands(one):
    data = b"0123456789" * 100_000
    assert drover(one, "system", "run", "--rm", "-i", "busybox", "wc", "-c", input=data) == str(len(data))
    drover(one, "system", "run", "--name", "agent", "-l", "io.drover.system=true", "busybox", "sh", "-c", "exit 7",
           status=7)
    assert one.docker("ps", "-aq") == ""
    assert drover(one, "system", "ps", "-a", "--format", "{{.Names}}") == "agent"
    drover(one, "system", "--", "rm", "agent")
    assert "agent" in error(one, "system", "inspect", "agent")


@pytest.mark.current_docker
def test_system_passes_a_signal_on(one):
    script = "trap 'exit 5' TERM; echo ready; sleep 1d & wait"
    with with_plugin(one.api).popen("drover", "system", "run", "--rm", "busybox", "sh", "-c", script,
                                    stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as process:
        assert process.stdout.readline() == b"ready\n"
        process.terminate()
        assert process.wait(60) == 5
