"""Who gets the balancer's requests: by weights, clones, locality, outside of the cluster, and by Rancher's balancers;
and which nodes and ports take them."""

import collections
import json
import subprocess

import pytest

from harness.cluster import clustered, run_on
from harness.compose import Project
from harness.engine import wait_until
from harness.spanning import inside, tidy
from test_cluster_balance import SERVE, answering, ask, serve, shop
from test_cluster_ports import page, published


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, "--balance-nodes=edge=yes") as nodes:
        for each in nodes[:2]:
            each.docker("node", "update", "--label-add", "edge=yes", each.name)
        yield nodes


@pytest.fixture(autouse=True)
def _tidy(cluster):
    yield
    tidy(cluster)


def shares(node, host, count=40, *args):
    """How often each container answers."""
    return collections.Counter(inside(node, "curl", "-sfm5", f"-HHost: {host}", *args, f"http://127.0.0.1/?[1-{count}]", check=False).split())


def await_shares(node, host, expected):
    def fits():
        seen = shares(node, host)
        return seen.keys() == expected.keys() and all(abs(seen[each] - expected[each]) <= 2 for each in seen)

    wait_until(fits, 10, what=lambda: f"{expected}, not {shares(node, host)}: {node.api.get('/drover/balance').json()}")


def test_a_clone_gets_requests_when_it_is_given_weight(cluster):
    one, two, three = cluster
    blue = run_on(one, two, "blue", "sh", "-c", SERVE, Labels={"traefik.http.routers.shop.rule": "Host(`shop.example`)"},
                  **published("8080:80/tcp"))[:12]  # fmt: skip
    made = three.api.post("/containers/blue/clone?name=green", {"Env": ["COLOR=green"]})
    assert made.status == 201, made.body
    green = made.json()["Id"][:12]
    three.docker("start", "green")
    assert one.docker("exec", "green", "sh", "-c", "echo $COLOR") == "green"
    wait_until(lambda: all(green in str(each.api.get("/drover/balance").json()) for each in (one, two)), 10, what="known")
    await_shares(one, "shop.example", {blue: 40})
    assert three.api.post("/drover/balance/weights", {"blue": 3, "green": 1}).json() == {"blue": 3, "green": 1}
    await_shares(one, "shop.example", {blue: 30, green: 10})
    for weights, answers in (({"blue": 0}, green), ({"blue": None, "green": None}, blue)):
        assert three.api.post("/drover/balance/weights", weights).status == 200
        assert shares(one, "shop.example") == shares(two, "shop.example") == {answers: 40}, "so when the call returns"
    assert two.api.get("/drover/balance/weights").json() == {} and not one.api.get("/drover/balance").json()["Problems"]
    for target, body, status in (("/drover/balance/weights", {"blue": 257}, 400), ("/drover/balance/weights", [1], 400),
                                 ("/containers/nobody/clone", {}, 404), ("/containers/blue/clone", [1], 400),
                                 ("/containers/blue/clone?name=green", {}, 409)):  # fmt: skip
        assert one.api.post(target, body).status == status, target


def test_weighted_services_and_cookies_hold_on_every_node(cluster, tmp_path):
    one, two, three = cluster
    both = "traefik.http.services.both.weighted."
    labels = {"traefik.http.routers.shop.rule": "Host(`shop.example`)", "traefik.http.routers.shop.service": "both",
              both + "services[0].name": "old", both + "services[0].weight": "3", both + "services[1].name": "new",
              both + "sticky.cookie.maxage": "60"}  # fmt: skip
    old, new = (serve(one, node, name, labels | {f"traefik.http.services.{name}.loadbalancer.server.port": "80"})
                for node, name in ((two, "old"), (three, "new")))  # fmt: skip
    await_shares(one, "shop.example", {old: 30, new: 10})
    _, first = ask(one, "shop.example", "/", "--cookie-jar", tmp_path / "jar")
    serve(one, one, "other", shop("other", "Host(`other.example`)"))
    for node in (one, two):
        wait_until(lambda: answering(node, "other.example"), 10, what="a reload")  # noqa: B023
        assert shares(node, "shop.example", 20, "--cookie", tmp_path / "jar") == {first: 20}


def test_only_local_and_slow_start(cluster):
    one, two, _ = cluster
    labels = {"io.drover.lb.web.host": "web.example", "io.drover.lb.web.prefer": "only-local", "io.drover.lb.web.slow-start": "4s"}
    first = serve(one, one, "first", labels)
    await_shares(one, "web.example", {first: 40})
    wait_until(lambda: ask(two, "web.example")[0] == 503, 10, what="nobody there")
    second = serve(one, one, "second", labels)
    await_shares(one, "web.example", {first: 20, second: 20})
    one.docker("restart", "--time", "0", "second")
    wait_until(lambda: 0 < shares(one, "web.example")[second] < 14, 5, what="a small share at first")
    await_shares(one, "web.example", {first: 20, second: 20})


def test_servers_outside_of_the_cluster(cluster):
    """The registry of a lab host."""
    one, _, three = cluster
    lb = "io.drover.lb."
    run_on(one, one, "url", Labels={lb + "a.host": "a.example", lb + "a.url": f"http://{three.host.address}:5000",
                                    lb + "own.host": "own.example", lb + "own.url": "http://localhost:5000"})  # fmt: skip
    run_on(one, one, "stands", start=False, Labels={"io.drover.external": three.host.address, lb + "b.host": "b.example", lb + "b.port": "5000"})
    for host in ("a.example", "b.example"):
        wait_until(lambda: ask(one, host, "/v2/") == (200, "{}"), 10, what=host)  # noqa: B023
    assert ask(one, "own.example", "/v2/")[0] == 503
    assert "server localhost has no address" in str(one.api.get("/drover/balance").json()["Problems"])


def test_entries_are_opened_on_labelled_nodes_and_give_way(cluster):
    one, two, three = cluster
    wait_until(lambda: ask(one, "shop.example")[0] == 0, 10, what="nothing is open while nobody asks")
    taker = subprocess.Popen([*two.host.inside("net"), "socat", "TCP-LISTEN:80,reuseaddr,fork", "SYSTEM:true"])
    try:
        web = serve(one, three, "web", shop(**{"routers.shop.entrypoints": "web,8088"}))
        wait_until(lambda: ask(two, "shop.example", port=8088) == (200, web), 10, what="the port that a label names")
        wait_until(lambda: "port 80 cannot be opened" in two.log(), 5, what="it is said")
    finally:
        taker.kill()
        taker.wait()
    assert ask(three, "shop.example")[0] == 0
    one.docker("node", "update", "--label-add", "edge=yes", three.name)
    wait_until(lambda: answering(three, "shop.example"), 10, what="opened")
    one.docker("node", "update", "--label-rm", "edge", three.name)
    wait_until(lambda: ask(three, "shop.example")[0] == 0, 10, what="closed")
    # A proxy of one's own starts as on a plain engine, and again after a stop.
    own = run_on(two, one, "proxy", "sh", "-c", SERVE, **published("80:80/tcp"))[:12]
    one.docker("stop", "proxy")
    one.kill()
    one.start()
    wait_until(lambda: one.api.get("/drover/balance").json().get("Routes"), 20, what="droverd is back")
    one.docker("start", "proxy")
    wait_until(lambda: answering(one, "shop.example") == own, 10, what="its own")
    one.docker("rm", "--force", "proxy")
    wait_until(lambda: answering(one, "shop.example") == web, 15, what="the balancer again")


@pytest.mark.parametrize("which", ["1.29", "2"])
def test_ranchers_balancers_by_compose(cluster, request, which, tmp_path):
    program = ["docker-compose"] if which == "1.29" else request.getfixturevalue("compose_v2")
    one, two, three = cluster

    def server(name, **more):
        return {"image": "busybox", "init": True, "command": ["sh", "-c", f"echo {name} >/tmp/index.html; httpd -f -p 8000 -h /tmp"]} | more

    rules = [{"source_port": 8089, "target_port": 8000, "selector": "tier = back"},
             {"source_port": 8089, "target_port": 5000, "path": "/v2/", "service": "far"}]  # fmt: skip
    (tmp_path / "compose.yml").write_text(json.dumps({"version": "2.4", "services": {
        "web": server("web", scale=2),
        "api": server("api", labels={"tier": "back"}),
        "old": {"image": "rancher/load-balancer-service", "ports": ["80:8000", "443:8000"], "links": ["web", "api"],
                "labels": {"io.rancher.loadbalancer.ssl.ports": "443", "io.rancher.loadbalancer.target.api": "api.example:443"}},
        "new": {"image": "rancher/lb-service-haproxy:v0.9.14", "ports": ["8089:8089"],
                "labels": {"io.rancher.lb_config": json.dumps({"port_rules": rules})}},
        "far": {"image": "rancher/external-service", "labels": {"io.drover.external": three.host.address}},
        "any": {"image": "rancher/dns-service", "links": ["api"]}}}))  # fmt: skip
    project = Project(program, three.api, "ranch", tmp_path / "compose.yml")
    project.run("up", "-d")

    def answers(node):
        return [ask(node, "api.example")[1], ask(node, "api.example", port=443)[1], ask(node, "x.example", port=443)[1],
                page(node, "http://127.0.0.1:8089/"), page(node, "http://127.0.0.1:8089/v2/")]  # fmt: skip

    for node in (one, two):
        wait_until(lambda: answers(node) == ["web", "api", "web", "api", "{}"], 15,  # noqa: B023
                   what=lambda: f"{answers(node)}: {node.api.get('/drover/balance').json()}")  # noqa: B023
    assert project.run("exec", "-T", "web", "wget", "-qO-", "http://any:8000") == "api\n"
    before = {each for each, _ in three.containers().values()}
    project.run("up", "-d")
    assert {each for each, _ in three.containers().values()} == before
    project.run("down")
    wait_until(lambda: ask(one, "api.example")[0] == 0, 10, what="closed")
