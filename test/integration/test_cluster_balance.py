"""Requests by HTTP that find containers by labels, on every host, through a real HAProxy."""

import collections
import os
import signal
import subprocess
import time

import pytest

from harness import timing
from harness.cluster import clustered, run_on
from harness.engine import wait_until
from harness.services import await_running, cleaned, running, service
from harness.spanning import inside, tidy

# Its name, and what was asked for.
SERVE = r"""mkdir -p /w/cgi-bin; printf '#!/bin/sh\nprintf "Content-Type: text/plain\\n\\n$(hostname) $PATH_INFO"\n' >/w/cgi-bin/at
chmod +x /w/cgi-bin/at; hostname >/w/index.html; exec httpd -f -h /w"""


ENTRIES = "--lb-entrypoints=web=80,websecure=443/tls"


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, ENTRIES) as nodes:
        yield nodes


@pytest.fixture(autouse=True)
def _tidy(cluster):
    yield
    tidy(cluster)


def serve(via, node, name, labels, env=()):
    return run_on(via, node, name, "sh", "-c", SERVE, Labels=labels, Env=list(env),
                  ExposedPorts={"80/tcp": {}}, HostConfig={"Init": True})[:12]  # fmt: skip


def ask(node, host, path="/", *args, port=80):
    """The status, and what came."""
    scheme = "https" if port == 443 else "http"
    out = inside(node, "curl", "--silent", "--insecure", "--max-time", "5", "--write-out", "\n%{http_code}",
                 "--header", f"Host: {host}", *args, f"{scheme}://127.0.0.1:{port}{path}", check=False)  # fmt: skip
    body, _, status = out.rpartition("\n")
    return int(status or 0), body.strip()


def answering(node, host):
    """Who answers; nobody before a container does."""
    status, body = ask(node, host)
    return body if status == 200 else ""


def shop(service="shop", rule="Host(`shop.example`)", **more):
    labels = {f"traefik.http.routers.{service}.rule": rule, f"traefik.http.services.{service}.loadbalancer.server.port": "80"}
    return labels | {f"traefik.http.{key}": value for key, value in more.items()}


def test_every_host_sends_requests_where_labels_say(cluster, note):
    one, two, three = cluster
    shops = {serve(one, node, f"shop{node.host.number}", shop()) for node in (two, three)}
    api = serve(one, one, "api", shop("api", "Host(`shop.example`) && PathPrefix(`/api`)") | {
        "traefik.http.routers.api.middlewares": "strip", "traefik.http.middlewares.strip.stripprefix.prefixes": "/api"})
    for node in cluster:
        seen = set()
        wait_until(lambda: seen.add(answering(node, "Shop.Example:80")) or seen >= shops, 10, what=f"both on {node.name}")
        assert seen - {""} == shops
        wait_until(lambda: ask(node, "shop.example", "/api/") == (200, api), 5, what="the api")
        assert ask(node, "other.example")[0] == 404
    report = one.api.get("/drover/balance").json()
    assert [(each["Name"], len(each["Servers"])) for each in report["Routes"]] == [("api", 1), ("shop", 2)]
    assert not report["Problems"]


def test_what_is_done_to_requests(cluster):
    one, two, _ = cluster
    web = serve(one, two, "web", {
        "traefik.http.routers.plain.rule": "Host(`a.example`)",
        "traefik.http.routers.plain.middlewares": "to-https",
        "traefik.http.middlewares.to-https.redirectscheme.scheme": "https",
        "traefik.http.routers.safe.rule": "Host(`a.example`)",
        "traefik.http.routers.safe.tls": "true",
        "traefik.http.routers.inner.rule": "Host(`a.example`) && PathPrefix(`/inner`)",
        "traefik.http.routers.inner.entrypoints": "websecure",
        "traefik.http.routers.inner.middlewares": "people",
        # "secret"
        "traefik.http.middlewares.people.basicauth.users": "ann:$5$abc$qsg6EHbUzHQzF1POlD7zUwBINSELQxypPaeDcZe6vH0",
        "traefik.http.routers.far.rule": "Host(`far.example`)",
        "traefik.http.routers.far.middlewares": "far",
        "traefik.http.middlewares.far.forwardauth.address": "http://auth",
        "traefik.http.services.web.loadbalancer.server.port": "80",
    })  # fmt: skip
    wait_until(lambda: ask(one, "a.example", port=443) == (200, web), 10, what="https")
    headers = inside(one, "curl", "--silent", "--head", "--header", "Host: a.example", "http://127.0.0.1/x?y")
    assert "301" not in headers and "302" in headers and "location: https://a.example/x?y" in headers.lower()
    assert ask(one, "a.example", "/inner/", port=443)[0] == 401
    # What guards access and cannot be had lets nobody in.
    assert ask(one, "far.example")[0] == 503
    problems = one.api.get("/drover/balance").json()["Problems"]
    assert any("forwardauth" in each for each in problems), problems
    # It is in nobody's way when containers come and go.
    two.docker("restart", "--time", "0", "web")
    wait_until(lambda: ask(one, "a.example", port=443) == (200, web), 10, what="https again")
    assert one.api.get("/drover/balance").json()["Problems"] == problems
    serve(one, one, "virtual", {}, ["VIRTUAL_HOST=v.example"])
    wait_until(lambda: ask(two, "v.example")[0] == 200, 5, what="as nginx-proxy has it")


def test_labels_that_cannot_be_read_are_refused(cluster):
    for labels, wrong in (
        ({"traefik.http.routers.a.rule": "Hots(`x`)"}, "did you mean Host"),
        ({"io.drover.lb.web.prot": "80"}, "did you mean io.drover.lb.web.port"),
    ):
        answer = cluster[0].api.post("/containers/create", {"Image": "busybox", "Labels": labels})
        assert answer.status == 400 and wrong in answer.json()["message"], answer.body
    unknown = {"Image": "busybox", "Labels": shop() | {"traefik.http.routers.shop.tls.certresolver": "le"}}
    answer = cluster[0].api.post("/containers/create", unknown)
    assert "tls.certresolver" in answer.json()["Warnings"][0]


class Clients:
    """Ask without a pause, and count what came."""

    def __init__(self, node, host, tmp_path):
        self.told = tmp_path / f"answers{node.host.number}"
        self.asking = subprocess.Popen(
            [*node.host.inside("net"), "sh", "-c",
             f"while :; do curl --silent --max-time {timing.limit(5)} --output /dev/null --write-out '%{{stderr}}%{{http_code}}\\n' "
             f"--header 'Host: {host}' 'http://127.0.0.1/?[1-200]'; done"],
            stderr=self.told.open("w"), start_new_session=True)  # fmt: skip

    def answers(self):
        # curl writes digit by digit, and is killed at any time.
        return collections.Counter(self.told.read_text().split("\n")[:-1])

    def end(self):
        """The answers, of which there are at least 200, however slow the machine is."""
        try:
            wait_until(lambda: self.answers().total() > 200, 30, what="200 answers")
        finally:
            os.killpg(self.asking.pid, signal.SIGKILL)
            self.asking.wait()
        return self.answers()


def test_no_request_is_lost_while_containers_are_replaced(cluster, tmp_path, note):
    one, two, three = cluster
    check = {"io.drover.health.http": "80/", "io.drover.health.interval": "200ms"}
    for node in cluster:
        serve(one, node, f"old{node.host.number}", shop() | check)
    for node in cluster:
        wait_until(lambda: ask(node, "shop.example")[0] == 200, 10, what="served")
    clients = [Clients(node, "shop.example", tmp_path) for node in cluster]
    try:
        for node in cluster:
            new = serve(one, node, f"new{node.host.number}", shop() | check)
            wait_until(lambda: new in str(one.api.get("/drover/balance").json()), 10, what="a new one")
            one.docker("stop", f"old{node.host.number}")
        new_option = {"services.other.loadbalancer.sticky.cookie.name": "needs-a-reload"}
        reloads = serve(one, one, "other", shop("other", "Host(`other.example`)", **new_option))
        wait_until(lambda: ask(one, "other.example") == (200, reloads), 10, what="after a reload")
    finally:
        answers = [each.end() for each in clients]
    note(f"while three containers were replaced: {answers}")
    assert all(set(each) == {"200"} for each in answers), answers


def test_requests_go_on_without_droverd_and_without_a_host(cluster, tmp_path, note):
    one, two, three = cluster
    webs = {serve(one, node, f"web{node.host.number}", shop()) for node in (one, two)}
    for node in cluster:
        seen = set()
        wait_until(lambda: seen.add(answering(node, "shop.example")) or seen >= webs, 10, what="both")
    clients = Clients(three, "shop.example", tmp_path)
    three.kill()
    before = clients.answers().total()
    time.sleep(1)
    without = clients.answers().total() - before
    three.start()
    wait_until(lambda: three.api.get("/drover/balance").json()["Routes"], 20, what="it is back")
    time.sleep(1)
    answers = clients.end()
    note(f"while droverd was killed and came back: {answers}")
    assert set(answers) == {"200"} and without > 0, (answers, without)
    began = time.monotonic()
    one.docker("kill", "web1")
    wait_until(lambda: len(three.api.get("/drover/balance").json()["Routes"][0]["Servers"]) == 1, 5, what="one is left")
    note(f"a dead container was left out after {time.monotonic() - began:.2f} s")
    assert all(ask(three, "shop.example")[0] == 200 for _ in range(20))


def test_a_services_own_labels_count_for_its_tasks(cluster):
    """Files for swarm mode have Traefik's labels below deploy."""
    one, two, three = cluster
    with cleaned(cluster):
        labels = [arg for key, value in shop("swarm", "Host(`swarm.example`)").items() for arg in ("--label", f"{key}={value}")]
        service(two, "swarm", *labels, replicas=4, command=("sh", "-c", SERVE))
        await_running(one, "swarm", 4)
        for node in cluster:
            wait_until(lambda: len({answering(node, "swarm.example") for _ in range(12)} - {""}) == 4, what=node.name)
        two.docker("service", "update", "--detach", "--label-add", "traefik.http.routers.swarm.rule=Host(`other.example`)", "swarm")
        wait_until(lambda: answering(three, "other.example") and not answering(three, "swarm.example"), what="another name")
        assert len(running(one, "swarm")) == 4
