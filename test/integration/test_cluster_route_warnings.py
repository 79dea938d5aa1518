"""A route is served, or the create says why not. A user's own proxy gets its ports."""

import pytest

from harness.engine import wait_until
from harness.services import ask as fetch
from harness.services import cleaned, service
from harness.spanning import tidy
from test_cluster_balance import ask

WEB = ("httpd", "-f", "-h", "/etc")
ROUTER = "traefik.http.routers.shop"
RULE = {f"{ROUTER}.rule": "Host(`shop.example`)"}


@pytest.fixture(autouse=True)
def _nothing_is_left(cluster):
    with cleaned(cluster):
        yield
    tidy(cluster)


def flags(labels):
    return [f"--label={key}={value}" for key, value in labels.items()]


def run(node, labels):
    """Returns the warnings."""
    done = node.cli("run", "--detach", "--init", "--hostname", "shop", *flags(labels), "busybox", *WEB)
    assert done.returncode == 0, done.stderr
    return done.stderr.decode()


def info_warnings(node):
    return " ".join(node.api.get("/info").json()["Warnings"] or [])


@pytest.mark.parametrize(("labels", "path", "ports"), [
    (RULE | {f"{ROUTER}.entrypoints": "http,https"}, "/hostname", (80, 443)),
    (RULE | {f"{ROUTER}.entrypoints": "web-secure,websecure"}, "/hostname", (443,)),
    ({"traefik.frontend.rule": "Host:a.example,shop.example;PathPrefixStrip:/x", "traefik.port": "80"},
     "/x/hostname", (80,)),
    ({"traefik.api.frontend.rule": "Host:shop.example", "traefik.api.port": "80"}, "/hostname", (80,)),
], ids=["http", "web-secure", "traefik-1", "segment"])  # fmt: skip
def test_the_usual_labels_are_served(one, two, labels, path, ports):
    assert run(one, labels) == ""
    for port in ports:
        wait_until(lambda: ask(two, "shop.example", path, port=port) == (200, "shop"), 20)


@pytest.mark.parametrize(("labels", "cause"), [
    (RULE | {f"{ROUTER}.middlewares": "auth@file"}, "auth@file"),
    ({"traefik.frontend.rule": "Host:shop.example", "traefik.frontend.auth.digest.users": "a:b:c"}, "auth.digest"),
], ids=["file", "traefik-1"])  # fmt: skip
def test_a_route_without_its_middleware_stays_closed(one, two, labels, cause):
    assert cause in run(one, labels)
    wait_until(lambda: ask(two, "shop.example", "/hostname")[0] == 503, 20)
    assert cause in info_warnings(two)


@pytest.mark.parametrize(("labels", "cause"), [
    (RULE | {f"{ROUTER}.entrypoints": "metrics"}, "no entrypoint metrics"),
    (RULE | {f"{ROUTER}.service": "api@internal"}, "api@internal"),
    ({"traefik.frontend.rule": "HostRegexp:{any:.+}"}, "HostRegexp"),
], ids=["entry", "service", "traefik-1"])  # fmt: skip
def test_containers_and_services_draw_the_same_warning(one, labels, cause):
    assert cause in run(one, labels)
    created = one.cli("service", "create", "--detach", "--replicas", "0", *flags(labels), "busybox")
    assert created.returncode == 0 and cause in created.stderr.decode()


def test_a_service_takes_port_80_from_the_load_balancer(cluster, one):
    run(one, RULE)
    wait_until(lambda: all(ask(node, "shop.example", "/hostname") == (200, "shop") for node in cluster), 20)
    service(one, "proxy", "--publish", "80:80", "--hostname", "own", command=WEB)
    for node in cluster:
        wait_until(lambda: fetch(node.host, f"http://{node.host.address}/hostname") == ["own"], 30)
    assert "publishes port 80" in info_warnings(one)
    one.docker("service", "rm", "proxy")
    wait_until(lambda: all(ask(node, "shop.example", "/hostname") == (200, "shop") for node in cluster), 30)
