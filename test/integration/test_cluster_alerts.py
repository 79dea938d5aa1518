"""Alerts, from their conditions on real engines to a notification target."""

import json
import subprocess
import sys

import pytest
from harness import plugin
from harness.cluster import await_agreement, await_voters, form, lose, run_on
from harness.engine import wait_until
from harness.plugin import drover

pytestmark = pytest.mark.slow

RECEIVER = """
import http.server, sys
class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        with open(sys.argv[1], "ab") as file: file.write(body + b"\\n")
        self.send_response(200)
        self.end_headers()
http.server.HTTPServer(("", 9000), Receiver).serve_forever()
"""
PATIENCE = 90  # seconds; an alert waits for the settling time, a sample and the recovery time


class Target:
    """A web server on the first host that keeps what is posted to it."""

    def __init__(self, host, file):
        self.url, self.file = f"http://{host.address}:9000/s3cret", file

    def events(self):
        return [json.loads(line) for line in self.file.read_text().split("\n")[:-1]]

    def states(self, rule, name):
        """Returns "firing" or "resolved" for each notification about an object."""
        return [each["Event"].removeprefix("alert-") for each in self.events()
                if (each.get("Rule"), each.get("Object")) == (rule, name)]  # fmt: skip

    def expect(self, rule, name, *states):
        wait_until(lambda: len(self.states(rule, name)) >= len(states), PATIENCE, 0.2, what=self.events)
        assert self.states(rule, name) == list(states)


@pytest.fixture
def target(lab, tmp_path):
    host, file = lab.hosts[0], tmp_path / "posted"
    file.touch()
    with host.server(9000, sys.executable, "-c", RECEIVER, file):
        yield Target(host, file)


@pytest.fixture
def nodes(start_node, target):
    """A cluster that notifies the target. The leader is first."""
    nodes = [start_node(number) for number in (1, 2, 3)]
    form(nodes)
    await_voters(nodes)
    drover(nodes[0], "notify", "add", "ops", "--url-file", "-", input=f"{target.url}\n".encode())
    # The machine that runs the tests may be full or busy.
    drover(nodes[0], "alert", "rule", "disable", "cpu", "disk", "memory")
    return sorted(nodes, key=lambda node: node.id())


def alerts(node, rule):
    return [each for each in node.api.get("/drover/alerts").json()["Alerts"] if each["Rule"] == rule]


def firing(node, rule):
    return {each["Object"] for each in alerts(node, rule) if each["State"] == "firing"}


def await_alerts(node, rule, *states):
    wait_until(lambda: [each["State"] for each in alerts(node, rule)] == list(states), PATIENCE, 0.2,
               what=lambda: f"{states} in {alerts(node, rule)}")  # fmt: skip


def test_targets_are_shared_and_their_urls_stay_secret(nodes, target):
    one, two, three = nodes
    shown = {"Name": "ops", "URL": target.url.split(":9000")[0], "Format": "json",
             "Events": ["alert-firing", "alert-resolved"]}  # fmt: skip
    assert plugin.rows(two, "notify", "ls") == [shown]
    assert "accepted" in drover(three, "notify", "test")
    assert [(each["Event"], each["Node"]) for each in target.events()] == [("test", three.name)]
    assert two.api.post("/drover/notifications", {"Name": "ops", "URL": target.url}).status == 409
    assert two.api.post("/drover/notifications", {"Name": "ftp", "URL": "ftp://s3cret"}).status == 400
    assert "--url-file is required" in plugin.error(two, "notify", "add", "other", status=2)

    more = {"Name": "more", "URL": target.url, "Events": ["container-died", "heartbeat"]}
    assert two.api.post("/drover/notifications", more).status == 201
    run_on(one, three, "dies", "sh", "-c", "exit 3")
    wait_until(lambda: {each["Event"] for each in target.events()} == {"test", "container-died", "heartbeat"},
               PATIENCE, 0.2, what=target.events)  # fmt: skip

    drover(three, "notify", "rm", "--force", "ops", "more")
    assert "no such notification target" in plugin.error(one, "notify", "rm", "--force", "ops")
    assert "has no hooks" in plugin.error(one, "notify", "test")
    assert not any("s3cret" in node.log() for node in nodes)


def test_node_down_is_sent_once_across_changes_of_the_leader(nodes, target):
    first, second, third = nodes
    drover(first, "alert", "rule", "set", "node-down", "--for", "2s")
    drover(first, "alert", "rule", "set", "quorum-lost", "--for", "1h")
    lose(first, [second])
    target.expect("node-down", first.name, "firing")
    out, err = plugin.run(third, "alert", "ls", status=3)
    assert f"Node {first.name} is down." in out and first.name in err

    # The new leader restarts. A later alert shows that it has evaluated the rules since.
    second.kill_hard()
    second.start()
    wait_until(lambda: third.states()[second.name] == "ready" == second.states().get(third.name), 30, what="a quorum")
    drover(third, "alert", "rule", "set", "service-degraded", "--for", "5s")
    third.docker("service", "create", "--detach", "--name", "stuck", "--constraint", "node.hostname==none", "busybox")
    target.expect("service-degraded", "stuck", "firing")
    assert target.states("node-down", first.name) == ["firing"]

    first.start()
    target.expect("node-down", first.name, "firing", "resolved")
    third.docker("service", "rm", "stuck")
    target.expect("service-degraded", "stuck", "firing", "resolved")
    assert target.states("node-down", first.name) == ["firing", "resolved"]


def test_a_node_without_a_quorum_reports_that_once(nodes, target):
    first, second, last = nodes
    drover(first, "alert", "rule", "set", "quorum-lost", "--for", "1s")
    first.kill_hard()
    second.kill_hard()
    target.expect("quorum-lost", "cluster", "firing")
    last.kill_hard()
    last.start()
    await_alerts(last, "quorum-lost", "firing")
    assert "no quorum" in plugin.error(last, "alert", "silence", "all")
    first.start()
    second.start()
    await_agreement(nodes, 30)
    target.expect("quorum-lost", "cluster", "firing", "resolved")
    await_alerts(second, "quorum-lost", "resolved")


def test_a_custom_threshold_and_a_silence(nodes, target):
    one, two, three = nodes
    for name in ("loud", "quiet"):
        run_on(one, two, name, "sh", "-c", "head -c 40m /dev/zero >/dev/shm/fill; exec sleep 1d",
               Labels={"tier": "cache"}, HostConfig={"Memory": 64 << 20, "Init": True})  # fmt: skip
    silence = drover(three, "alert", "silence", "all", "quiet", "--for", "2h")
    assert [each["ID"] for each in plugin.rows(one, "alert", "silences")] == [silence]
    rule = ("alert", "rule", "set", "cache", "--metric", "memory")
    assert "Above must be" in plugin.error(one, *rule, "--above", "200")
    drover(one, *rule, "--above", "50", "--for", "1s", "--filter", "label=tier=cache")
    assert "memory > 50%" in drover(three, "alert", "rule", "ls", "--filter", "name=cache")
    await_alerts(three, "cache", "firing", "firing")
    silenced = {each["Object"]: each["Silenced"] for each in plugin.rows(three, "alert", "ls")}
    assert silenced == {"loud": False, "quiet": True}
    target.expect("cache", "loud", "firing")

    two.kill_hard()
    two.start()
    two.docker("exec", "loud", "rm", "/dev/shm/fill")
    target.expect("cache", "loud", "firing", "resolved")
    assert target.states("cache", "quiet") == []
    drover(one, "alert", "unsilence", silence)
    target.expect("cache", "quiet", "firing")
    drover(one, "alert", "rule", "rm", "cache")
    target.expect("cache", "quiet", "firing", "resolved")


def test_crashes_failed_updates_and_failed_backups_fire(nodes, target):
    one, two, three = nodes
    drover(one, "alert", "rule", "set", "sync-failed", "--for", "0s")
    one.docker("run", "-d", "--init", "-v", "data:/data", "-l", "io.drover.backup.target=missing",
               "busybox", "sleep", "1d")  # fmt: skip
    run_on(one, three, "flaky", "sh", "-c", "sleep 0.5; exit 3", HostConfig={"RestartPolicy": {"Name": "always"}})
    one.docker("service", "create", "--detach", "--name", "broken", "--restart-delay", "100ms", "busybox", "false")
    one.docker("service", "create", "--name", "web", "--init", "--update-failure-action", "rollback",
               "busybox", "sleep", "1d")  # fmt: skip
    one.docker("service", "update", "--detach", "--args", "false", "web")
    target.expect("crash-loop", "flaky", "firing")
    target.expect("crash-loop", "broken", "firing")
    target.expect("deploy-failed", "web", "firing")
    target.expect("sync-failed", "data", "firing")
    drover(two, "alert", "ls")
    one.docker("service", "rm", "broken", "web")
    target.expect("deploy-failed", "web", "firing", "resolved")


def test_route_errors_and_an_expiring_certificate_fire(nodes, target):
    one, two, _ = nodes
    pem = subprocess.check_output(
        ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "9", "-subj", "/CN=shop.example",
         "-addext", "subjectAltName=DNS:shop.example", "-keyout", "-"], stderr=subprocess.DEVNULL)  # fmt: skip
    drover(one, "cert", "add", "shop", "--cert", "-", input=pem)
    respond = r"read request; printf 'HTTP/1.0 500 Broken\r\n\r\n'; sleep 0.01"
    run_on(one, two, "shop", "nc", "-ll", "-p", "80", "-e", "sh", "-c", respond, HostConfig={"Init": True},
           Labels={"io.drover.lb.shop.host": "shop.example", "io.drover.lb.shop.port": "80"})  # fmt: skip

    def fires_after_requests():
        two.host.run("sh", "-c", "curl -s -m 2 -H 'Host: shop.example' 'http://127.0.0.1/[1-30]' || true")
        return alerts(one, "route-errors")

    wait_until(fires_after_requests, PATIENCE, 0.5, what="route-errors")
    target.expect("route-errors", alerts(one, "route-errors")[0]["Object"], "firing")
    target.expect("certificate", "shop", "firing")
    drover(one, "alert", "ls")
    drover(one, "cert", "rm", "--force", "shop")
    target.expect("certificate", "shop", "firing", "resolved")


def test_a_stopped_engine_and_a_blocked_mesh_fire(nodes, target):
    one, two, three = nodes
    for rule in ("engine-down", "mesh-down"):
        drover(one, "alert", "rule", "set", rule, "--for", "1s")
    two.host.stop()
    try:
        target.expect("engine-down", two.name, "firing")
    finally:
        two.host.up()
    target.expect("engine-down", two.name, "firing", "resolved")

    chain = "chain in { type filter hook input priority -9; udp dport != 7946 drop; }"
    three.host.run("nft", f"table inet broken {{ {chain}; }}")
    try:
        target.expect("mesh-down", three.name, "firing")
    finally:
        three.host.run("nft", "delete table inet broken")
    target.expect("mesh-down", three.name, "firing", "resolved")


def test_an_unhealthy_container_and_a_service_on_a_lost_node_fire(nodes, target):
    one, two, three = nodes
    for rule in ("container-unhealthy", "service-degraded"):
        drover(one, "alert", "rule", "set", rule, "--for", "1s")
    check = {"Test": ["CMD", "test", "-e", "/ok"], "Interval": 5 * 10**8, "Retries": 1}
    run_on(one, two, "exempt", Healthcheck=check, Labels={"io.drover.on.unhealthy": "none"})
    run_on(one, two, "sick", Healthcheck=check)
    for name, mode in {"db": "replicated", "agent": "global"}.items():
        one.docker("service", "create", "--name", name, "--mode", mode, "--init", "--no-resolve-image",
                   "--constraint", f"node.hostname=={three.name}", "busybox", "sleep", "1d")  # fmt: skip
    target.expect("container-unhealthy", "sick", "firing")
    wait_until(lambda: not firing(one, "service-degraded"), PATIENCE, 0.2, what="running services")
    two.docker("exec", "sick", "touch", "/ok")
    target.expect("container-unhealthy", "sick", "firing", "resolved")
    assert target.states("container-unhealthy", "exempt") == []
    three.host.cut()
    try:
        wait_until(lambda: firing(one, "service-degraded") == {"db", "agent"}, PATIENCE, 0.2,
                   what=lambda: alerts(one, "service-degraded"))  # fmt: skip
    finally:
        three.host.mend()


def test_a_route_with_the_wrong_port_fires_without_requests(nodes, target):
    one, two, _ = nodes
    drover(one, "alert", "rule", "set", "route-down", "--for", "1s")
    run_on(one, two, "shop", Labels={"io.drover.lb.shop.host": "shop.example", "io.drover.lb.shop.port": "81"})
    [route] = wait_until(lambda: firing(one, "route-down"), PATIENCE, 0.2, what="route-down")
    two.docker("exec", "shop", "httpd", "-p", "81")
    target.expect("route-down", route, "firing", "resolved")
