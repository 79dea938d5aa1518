"""Clones of services, which take the place of their originals and give it back."""

import threading
import time

import pytest

from harness.cluster import clustered
from harness.engine import wait_until
from harness.services import ask, await_running, cleaned, inspect, running, service
from harness.spanning import networked, tidy
from test_cluster_balance import ENTRIES
from test_cluster_balance import ask as ask_balancer

WEB = ("sh", "-c", "mkdir -p /w && echo $VERSION >/w/index.html && exec httpd -f -p 8000 -h /w")


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, ENTRIES) as nodes:
        yield nodes


@pytest.fixture(autouse=True)
def nothing_left(cluster):
    with cleaned(cluster):
        yield
    tidy(cluster)


class Load:
    """Asks all the while, at the published port and by the balancer; what was answered, and what failed."""

    def __init__(self, node):
        self.answers = []
        self.ends = threading.Event()
        ways = (lambda: ask(node.host, "http://127.0.0.1:8094/")[0], lambda: ask_balancer(node, "web.example")[1])
        self.threads = [threading.Thread(target=self.run, args=(each,)) for each in ways]

    def run(self, way):
        while not self.ends.is_set():
            self.answers.append(way())

    def __enter__(self):
        for each in self.threads:
            each.start()
        return self

    def __exit__(self, *_):
        self.ends.set()
        for each in self.threads:
            each.join()


def test_a_clone_takes_over_and_gives_back(cluster, note):
    one, two, three = cluster
    one.docker("network", "create", "app")
    service(one, "web", "--network", "name=app,alias=www", "--publish", "8094:8000", "--env", "VERSION=1",
            "--label", "traefik.http.routers.web.rule=Host(`web.example`)",
            "--label", "traefik.http.services.web.loadbalancer.server.port=8000", replicas=2, command=WEB)  # fmt: skip
    before = await_running(two, "web", 2)
    networked(one, three, "client")

    def by_name(name):
        return one.cli("exec", "client", "timeout", "2", "wget", "-qO-", f"http://{name}:8000/").stdout.decode().strip()

    def answers(node):
        """Who answers by each of the ways that clients have."""
        return {by_name("web"), by_name("www"), ask_balancer(node, "web.example")[1],
                *ask(node.host, "http://127.0.0.1:8094/", 4)}  # fmt: skip

    wait_until(lambda: answers(two) == {"1"}, 15, what="the original answers")
    made = two.api.post("/services/web/clone", {"Name": "web-2", "TaskTemplate": {"ContainerSpec": {"Env": ["VERSION=2"]}}})
    assert made.status == 201, made.body
    await_running(three, "web-2", 2)
    wait_until(lambda: by_name("web-2") == "2", 10, what="the clone's own name")
    assert all(answers(node) == {"1"} for node in cluster)
    assert inspect(one, "web-2")["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"].startswith("busybox")

    with Load(three) as load:
        for label, version in (("--label-add=io.drover.route-to=web-2", "2"), ("--label-rm=io.drover.route-to", "1")):
            began = time.monotonic()
            two.docker("service", "update", "--detach", label, "web")
            wait_until(lambda: all(answers(node) == {version} for node in cluster), 10, what=f"version {version}")
            note(f"version {version} answers everywhere after {time.monotonic() - began:.1f} s")
    assert set(load.answers) == {"1", "2"} and len(load.answers) > 50, load.answers.count("")
    assert {each["ID"] for each in running(one, "web").values()} == {each["ID"] for each in before.values()}


def test_a_clone_gets_a_part_of_what_comes(cluster, note):
    one, two, three = cluster
    service(one, "web", "--publish", "8094:8000", "--env", "VERSION=1",
            "--label", "traefik.http.routers.web.rule=Host(`web.example`)",
            "--label", "traefik.http.services.web.loadbalancer.server.port=8000", replicas=3, command=WEB)  # fmt: skip
    assert two.api.post("/services/web/clone", {"TaskTemplate": {"ContainerSpec": {"Env": ["VERSION=2"]}},
                                                "Mode": {"Replicated": {"Replicas": 1}}}).status == 201  # fmt: skip
    await_running(one, "web", 3)
    await_running(one, "web-clone", 1)
    two.docker("service", "update", "--detach", "--label-add=io.drover.route-to=web-clone=20%", "web")
    ways = {"port": lambda: ask(three.host, "http://127.0.0.1:8094/", 200),
            "balancer": lambda: [ask_balancer(three, "web.example")[1] for _ in range(200)]}  # fmt: skip
    for name, way in ways.items():
        wait_until(lambda: set(way()) == {"1", "2"}, 15, what=f"both answer by the {name}")
        share = way().count("2") / 200
        note(f"a clone with a fifth of the requests got {share:.0%} by the {name}")
        assert 0.08 < share < 0.35


def test_who_cannot_answer_is_refused(cluster):
    one, two, _ = cluster
    service(one, "web")
    service(two, "other")
    label = "--label-add=io.drover.route-to="
    refused = one.cli("service", "update", "--detach", f"{label}other", "web")
    assert refused.returncode != 0 and b"has no label io.drover.clone-of=web" in refused.stderr
    assert one.api.post("/services/web/clone", {}).status == 201
    assert one.api.post("/services/web/clone", {}).status == 409
    assert one.api.post("/services/web/clone", {"TaskTemplate": 3}).status == 400
    assert one.api.post("/services/nobody/clone", {}).status == 404
    two.docker("service", "update", "--detach", f"{label}web-clone", "web")
    refused = one.cli("service", "scale", "--detach", "web=0")
    assert b"must keep at least one task while its traffic is routed to web-clone" in refused.stderr + refused.stdout
