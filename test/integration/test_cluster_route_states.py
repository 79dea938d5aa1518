"""The state of a route is what a client would get, also while no client sends requests."""

import subprocess

import pytest

from harness import plugin
from harness.cluster import clustered
from harness.engine import at_once, wait_until
from harness.plugin import drover
from harness.spanning import tidy
from test_cluster_balance import ENTRIES, ask, serve, shop

LB = "io.drover.lb."


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, ENTRIES) as nodes:
        yield nodes


@pytest.fixture(autouse=True)
def _tidy(cluster):
    yield
    tidy(cluster)


def await_route(node, name, state, reason=""):
    def route():
        return next((each for each in node.api.get("/drover/balance").json()["Routes"] if each["Name"] == name), {})

    wait_until(lambda: (found := route()).get("State") == state and reason in found["Reason"], 30, what=route)
    return route()


def test_a_wrong_port_makes_a_route_unavailable(cluster):
    one, two, _ = cluster
    serve(one, two, "wrong", {LB + "shop.host": "shop.example", LB + "shop.port": "8080"})
    for node in (one, two):
        route = await_route(node, "shop", "unavailable", "port 8080 of container wrong")
        assert route["Wanted"] and [each["State"] for each in route["Servers"]] == ["unreachable"]
    at_once(lambda: ask(one, "shop.example")[0] == 503, "status 503")
    listed = drover(one, "lb", "ls")
    assert "unavailable" in listed and "wrong (unreachable)" in listed and "port 8080" in listed
    serve(one, one, "right", {LB + "shop.host": "shop.example"})
    await_route(one, "shop", "degraded", "container wrong")
    at_once(lambda: ask(one, "shop.example")[0] == 200, "status 200")
    one.docker("exec", "--detach", "wrong", "httpd", "-f", "-p", "8080")
    assert await_route(one, "shop", "active")["Reason"] == ""
    one.docker("stop", "wrong", "right")
    assert not await_route(one, "shop", "unavailable", "none of its containers is running")["Wanted"]


def test_failed_health_checks_and_invalid_labels_are_shown(cluster):
    one, two, _ = cluster
    check = "services.shop.loadbalancer.healthcheck."
    serve(one, two, "shop", shop(**{check + "path": "/missing", check + "interval": "1s"}))
    two.direct.post("/containers/create?name=typo", {"Image": "busybox", "Labels": {LB + "typo.stiky": "true"}})
    await_route(one, "shop", "unavailable", "health check /missing: status 404")
    assert ask(one, "shop.example")[0] == 503
    await_route(one, "typo", "invalid", "did you mean io.drover.lb.typo.sticky")


def test_a_port_that_an_outgoing_connection_holds_affects_only_its_route(cluster):
    one, two, _ = cluster
    serve(one, two, "shop", shop())
    await_route(one, "shop", "active")
    script = ("import socket; held = socket.create_connection(('127.0.0.1', 80), source_address=('', 50051)); "
              "print('connected', flush=True); input()")
    command = [*one.host.inside("net"), "python3", "-c", script]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as client:
        assert client.stdout.readline() == b"connected\n"
        serve(one, two, "grpc", {LB + "grpc.host": "grpc.example", LB + "grpc.entry": "50051"})
        await_route(one, "grpc", "unavailable", "port 50051")
        assert ask(one, "shop.example")[0] == 200
        await_route(two, "grpc", "active")


def test_each_prefix_of_a_chain_is_stripped(cluster):
    one, two, _ = cluster
    page = serve(one, two, "shop", shop(**{"routers.shop.middlewares": "first,second",
                                           "middlewares.first.stripprefix.prefixes": "/a",
                                           "middlewares.second.stripprefix.prefixes": "/b"}))
    await_route(one, "shop", "active")
    assert ask(one, "shop.example", "/a/b/") == (200, page)


def test_a_request_that_has_the_url_of_its_redirect_is_served(cluster):
    one, two, _ = cluster
    page = serve(one, two, "shop", shop(rule="Host(`shop.example`) || Host(`www.shop.example`)", **{
        "routers.shop.middlewares": "www", "middlewares.www.redirectregex.regex": r"^http://(?:www\.)?(.+)",
        "middlewares.www.redirectregex.replacement": "http://www.${1}"}))
    await_route(one, "shop", "active")
    assert ask(one, "shop.example")[0] == 302 and ask(one, "www.shop.example") == (200, page)


def test_only_a_container_of_the_same_route_may_ask_for_its_host(cluster):
    one, two, _ = cluster
    serve(one, two, "shop", {LB + "shop.host": "shop.example"})
    await_route(one, "shop", "active")
    assert b"already gets" in one.cli("create", f"--label={LB}copy.host=shop.example", "busybox", "true").stderr
    assert one.docker("ps", "--all", "--format={{.Names}}") == "shop"
    one.docker("create", f"--label={LB}shop.host=shop.example,www.shop.example", "busybox", "true")


def test_a_recreated_container_does_not_take_the_host_of_another_project(cluster, tmp_path):
    one, two, _ = cluster
    serve(one, two, "shop", shop())
    await_route(one, "shop", "active")
    (tmp_path / "compose.yaml").write_text(
        "services: {web: {image: busybox, init: true, command: sleep 1d, labels: ['io.drover.lb.web.host=$HOST']}}")
    client = plugin.with_plugin(one.api)
    try:
        for host, status in (("dev.example", 0), ("dev.example,www.dev.example", 0), ("shop.example", 1)):
            done = client.cli("compose", "-p", "dev", "up", "-d", cwd=tmp_path, env={"HOST": host})
            assert (done.returncode, b"already gets" in done.stderr) == (status, status == 1), done.stderr
    finally:
        client.docker("compose", "-p", "dev", "down", cwd=tmp_path)


def test_a_route_is_unavailable_while_its_host_is_lost(cluster):
    one, _, three = cluster
    serve(one, three, "shop", shop())
    await_route(one, "shop", "active")
    three.host.cut()
    try:
        assert await_route(one, "shop", "unavailable", f"node {three.name}, which is down")["Wanted"]
        assert ask(one, "shop.example", "/", "--max-time", "20")[0] == 503
    finally:
        three.host.mend()
    await_route(one, "shop", "active")


def test_each_route_asks_only_its_own_server_for_forward_authentication(cluster):
    one = cluster[0]
    one.docker("network", "create", "--driver=overlay", "--attachable", "guarded")
    for name in ("left", "right"):
        labels = shop(name, f"Host(`{name}.example`)", **{
            f"routers.{name}.middlewares": name, f"middlewares.{name}.forwardauth.address": f"http://{name}:81/"})
        script = f"cd /home; echo page >index.html; echo /:{name}:secret >/users; httpd -p 81 -c /users; httpd -f"
        one.docker("run", "--detach", "--init", f"--name={name}", "--network=guarded", "--expose=81",
                   *(f"--label={key}={value}" for key, value in labels.items()), "busybox", "sh", "-c", script)
    for name in ("left", "right"):
        wait_until(lambda: ask(one, f"{name}.example", "/", "--user", f"{name}:secret")[0] == 200, 30, what=name)
    for _ in range(10):
        assert ask(one, "right.example", "/", "--user", "right:secret")[0] == 200
        assert ask(one, "left.example", "/", "--user", "right:secret")[0] == 401
    for lines in range(1005, 1025):
        headers = [f"-Hx{number}:1" for number in range(lines)]
        assert ask(one, "left.example", "/", "--user", "left:secret", *headers)[0] in (400, 431)
    assert ask(one, "left.example", "/", "--user", "left:secret")[0] == 200
