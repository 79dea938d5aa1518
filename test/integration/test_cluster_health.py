"""Containers that nodes check from outside: what clients and other containers see of it, and what follows."""

import json
import subprocess
import time

from harness.compose import Project
from harness.engine import at_once, wait_until

# Answers 200 as long as the file is there, then 404.
SERVE = "echo here > /tmp/ready; exec httpd -f -h /tmp"
CHECK = ("--label", "io.drover.health.http=80/ready", "--label", "io.drover.health.interval=500ms",
         "--label", "io.drover.health.timeout=500ms")  # fmt: skip


def serve(node, on, name, *args, command=SERVE):
    return node.docker("run", "-d", "--init", "--name", name, "--label", f"io.drover.node={on.name}", *args,
                       "busybox", "sh", "-c", command)  # fmt: skip


def status(node, name):
    return node.containers().get(name, ("", ""))[1]


def is_shown(nodes, name, health):
    return all(status(node, name).endswith(f"({health})") for node in nodes)


def test_a_verdict_is_what_clients_and_names_go_by(three, note, tmp_path):
    one, two, far = three
    heard = tmp_path / "events"
    one.docker("network", "create", "app")
    events = subprocess.Popen(
        ["docker", "events", "--filter", "event=health_status", "--format", "{{.Action}} {{.Actor.Attributes.name}}"],
        env=one.api.env(), stdout=heard.open("w"))  # fmt: skip
    try:
        app = ("--network", "app", "--network-alias", "web", *CHECK)
        serve(one, two, "ill", "-p", "8080:80", *app)
        serve(one, far, "well", *app)
        for name in ("ill", "well"):
            wait_until(lambda: is_shown(three, name, "healthy"), what=f"{name} healthy")
        one.docker("run", "-d", "--init", "--name", "asks", "--network", "app", "busybox", "sleep", "1d")
        wait_until(lambda: len(answers(one)) == 2, what="both named")
        began = time.monotonic()
        one.docker("exec", "ill", "rm", "/tmp/ready")
        wait_until(lambda: status(two, "ill").endswith("(unhealthy)"), what="unhealthy")
        known = time.monotonic()
        wait_until(lambda: is_shown(three, "ill", "unhealthy"), 1, what="unhealthy everywhere")
        note(f"a container that failed its check was unhealthy after {known - began:.1f} s, "
             f"and known so by all nodes {(time.monotonic() - known) * 1000:.0f} ms later")  # fmt: skip
        wait_until(lambda: len(answers(one)) == 1, 3, what="left out of names")
        for node in three:
            health = health_of(node, "ill")
            assert health["Status"] == "unhealthy" and health["FailingStreak"] >= 3
            assert "404 Not Found" in health["Log"][-1]["Output"] and health["Log"][-1]["ExitCode"] == 1
            listed = node.docker("ps", "--filter", "health=unhealthy", "--format", "{{.Names}}")
            assert listed == "ill"
            assert node.docker("ps", "--filter", "health=healthy", "--format", "{{.Names}}") == "well"
            older = node.api.get("/v1.30/containers/json").json()
            assert [each["Status"].endswith("(unhealthy)") for each in older if each["Names"] == ["/ill"]] == [True]
            # Lists that only an engine can make.
            for health, name in (("unhealthy", "ill"), ("healthy", "well"), ("none", "asks")):
                for more in (["--filter=network=app"], ["--size", "--last=1"]):
                    assert node.docker("ps", f"--filter=health={health}", *more, "--format", "{{.Names}}") == name
        # The log goes on while nobody changes his mind.
        now = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() + 1))
        for node in three:
            wait_until(lambda: [each["Start"] > now for each in health_of(node, "well")["Log"]] == [True] * 5, what="new probes")
        # It is asked by three nodes, and so is one that publishes no port.
        for name in ("ill", "well"):
            wait_until(lambda: len(observers(one, name)) > 1, what="others ask, too")
        one.docker("exec", "ill", "touch", "/tmp/ready")
        wait_until(lambda: is_shown(three, "ill", "healthy"), what="healthy again")
        wait_until(lambda: heard.read_text().count("\n") == 4, what="events")
    finally:
        events.terminate()
    told = heard.read_text().splitlines()
    assert sorted(told[:2]) == ["health_status: healthy ill", "health_status: healthy well"]
    assert told[2:] == ["health_status: unhealthy ill", "health_status: healthy ill"]
    past = one.docker("events", "--since", "10m", "--until", "0s", "--filter", "event=health_status",
                      "--filter", "container=well", "--format", "{{.Action}}")  # fmt: skip
    assert past == "health_status: healthy"


def health_of(node, name):
    return node.api.get(f"/containers/{name}/json").json()["State"].get("Health")


def observers(node, name):
    return {entry["Output"].split(":")[0] for entry in health_of(node, name)["Log"]}


def answers(node):
    found = node.cli("exec", "asks", "nslookup", "web").stdout.decode()
    return [line for line in found.splitlines() if line.startswith("Address") and "127.0.0.11" not in line]


def test_compose_waits_for_it(three, compose_v2, tmp_path):
    file = tmp_path / "compose.yml"
    file.write_text(COMPOSE)
    project = Project(compose_v2, three[0].api, "shop", file)
    project.run("up", "--detach", "--wait")
    rows = [json.loads(line) for line in project.run("ps", "--format", "json").splitlines()]
    assert {row["Service"]: row["Health"] for row in rows} == {"db": "healthy", "web": ""}
    events = three[0].docker("events", "--since=10m", f"--until={time.time():.6f}", "--filter=label=com.docker.compose.project=shop",
                             "--format", "{{.Action}} {{.Actor.Attributes.name}}").splitlines()[::-1]  # fmt: skip
    assert events.index("start shop-web-1") < events.index("health_status: healthy shop-db-1"), "the latest first"
    project.run("down")


COMPOSE = """
services:
  web:
    image: busybox
    init: true
    command: sleep 1d
    depends_on: {db: {condition: service_healthy}}
  db:
    image: busybox
    init: true
    command: sh -c "sleep 1; exec httpd -f -p 5432"
    labels:
      io.drover.health.tcp: 5432
      io.drover.health.interval: 500ms
"""


def test_bad_checks_are_refused(three):
    node = three[0]
    for labels, wrong in (
        ({"io.drover.health.http": "99999/"}, "99999"),
        ({"io.drover.health.http": "80/", "io.drover.health.tcp": "80"}, "together"),
        ({"io.drover.health.tcp": "80", "io.drover.health.interval": "2"}, "duration"),
        ({"io.drover.health.tcp": "80", "io.drover.health.intervall": "2s"}, "io.drover.health.interval"),
    ):
        answer = node.api.post("/containers/create", {"Image": "busybox", "Labels": labels})
        assert answer.status == 400 and wrong in answer.json()["message"], answer.body
    both = {"Image": "busybox", "Labels": {"io.drover.health.tcp": "80"}, "Healthcheck": {"Test": ["CMD", "true"]}}
    assert node.api.post("/containers/create", both).status == 400


def test_servers_that_misbehave(three):
    one, two, _ = three

    def answering(script):
        return f"exec nc -ll -p 80 -e sh -c 'while read -r line && [ ${{#line}} -gt 1 ]; do :; done; {script}'"

    cases = {
        "closed": ("exec sleep 1d", "unhealthy", "refused"),
        "silent": (answering("cat >/dev/null"), "unhealthy", "no response within"),
        "huge": (answering(r'printf "HTTP/1.1 200 OK\r\nContent-Length: 1073741824\r\n\r\n"; head -c 1073741824 /dev/zero'), "healthy", "200 OK"),
        "endless": (answering(r'printf "HTTP/1.1 200 OK\r\nA: "; yes | tr -d "\n"'), "unhealthy", "large"),
        "ring": (answering(r'printf "HTTP/1.1 302 Found\r\nLocation: /ready\r\n\r\n"'), "healthy", "302 Found"),
    }
    for name, (command, _, _) in cases.items():
        serve(one, two, name, "--label=io.drover.health.http=80/ready", "--label=io.drover.health.start-period=1s",
              "--label=io.drover.health.timeout=1s", command=command)  # fmt: skip
    for name, (_, verdict, said) in cases.items():
        wait_until(lambda: is_shown(three, name, verdict) and said in str(health_of(one, name)["Log"]), 20,
                   what=lambda: f"{name}: {health_of(one, name)}")  # fmt: skip
    sent = int(one.docker("exec", "huge", "cat", "/sys/class/net/eth0/statistics/tx_bytes"))
    assert sent < 1 << 28, "the body is not read"


def test_an_images_healthcheck_counts_unless_it_is_turned_off(three):
    one, two, _ = three
    made = two.direct.docker("create", "busybox")
    two.direct.docker("commit", "--change", "HEALTHCHECK --interval=1s --retries=1 CMD false", made, "failing")
    for name, *args in (("image",), ("off", "--no-healthcheck"), ("ours", *CHECK)):
        one.docker("run", "-d", "--init", "--name", name, f"--label=io.drover.node={two.name}", *args, "failing", "sh", "-c", SERVE)
    wait_until(lambda: is_shown(three, "image", "unhealthy") and is_shown(three, "ours", "healthy"), what=one.containers)
    for node in three:
        assert node.docker("ps", "--filter=health=none", "--format", "{{.Names}}") == "off" and not health_of(node, "off")


def restarts(node, name):
    return node.api.get(f"/containers/{name}/json").json()["State"]["StartedAt"]


def await_steps(nodes, name, *wanted):
    """Until every node has these events of recovery."""
    def steps(node):
        return node.docker("events", "--since=10m", "--until=0s", "--filter=event=recovery", f"--filter=container={name}",
                           "--format", "{{.Action}}: {{.Actor.Attributes.reason}}").splitlines()  # fmt: skip

    for node in nodes:
        wait_until(lambda: steps(node) == [f"recovery: {each}" for each in wanted], what=lambda: steps(node))


def test_an_unhealthy_container_is_started_anew(three):
    """By Docker's healthcheck here, and by that of nodes below."""
    one, two, _ = three
    serve(one, two, "sick", "--label", "io.drover.health.action=restart", "--health-cmd", "test -e /tmp/ready",
          "--health-interval", "500ms", "--health-retries", "1")  # fmt: skip
    wait_until(lambda: is_shown([one], "sick", "healthy"), what="healthy")
    before = restarts(one, "sick")
    one.docker("exec", "sick", "rm", "/tmp/ready")
    wait_until(lambda: restarts(one, "sick") != before, what="restarted")
    wait_until(lambda: is_shown(three, "sick", "healthy"), what="healthy again")
    await_steps(three, "sick", "restart: it is unhealthy")


def test_ranchers_quorum_holds_a_recreate_back(three):
    one = three[0]
    check = {"port": 80, "request_line": "GET /ready HTTP/1.0", "interval": 500, "strategy": "recreateOnQuorum", "quorum": 1}
    labels = [f"--label=io.rancher.health_check.{key}={value}" for key, value in check.items()]
    labels += ["--label=com.docker.compose.project=shop", "--label=com.docker.compose.service=web"]
    made = one.docker("run", "-d", "--init", "--name", "sick", *labels, "busybox", "sh", "-c", SERVE)
    wait_until(lambda: is_shown(three, "sick", "healthy"), what="healthy")
    one.docker("exec", "sick", "rm", "/tmp/ready")
    wait_until(lambda: is_shown(three, "sick", "unhealthy"), what="unhealthy")
    time.sleep(2)
    assert list(one.containers()) == ["sick"] and is_shown([one], "sick", "unhealthy")
    one.docker("run", "-d", "--init", "--name", "well", *labels, "busybox", "sh", "-c", SERVE)
    wait_until(lambda: one.containers().get("sick", (made,))[0] != made, 30, what="another one")
    await_steps(three, made, "wait: its service has 0 healthy containers and needs 1", "recreate: it is unhealthy")


def test_another_one_takes_the_place_of_an_unhealthy_one(three):
    one, two, far = three
    one.docker("node", "update", "--availability", "pause", far.name)
    one.docker("node", "update", "--availability", "pause", one.name)
    # A check that times out on a slow machine would replace it once more.
    made = one.docker("run", "-d", "--init", "--name", "sick", *CHECK, "--label", "io.drover.health.action=recreate",
                      "--label", "io.drover.health.timeout=30s", "busybox", "sh", "-c", SERVE)  # fmt: skip
    for node in (one, far):
        one.docker("node", "update", "--availability", "active", node.name)
    wait_until(lambda: is_shown([one], "sick", "healthy"), what="healthy")
    one.docker("exec", "sick", "rm", "/tmp/ready")
    # While one takes the other's name no list has it for a moment.
    wait_until(lambda: one.containers().get("sick", (made,))[0] != made, 30, what="another one")
    wait_until(lambda: is_shown(three, "sick", "healthy"), what="healthy")
    at_once(lambda: not two.has("sick") and len(one.containers()) == 1)
