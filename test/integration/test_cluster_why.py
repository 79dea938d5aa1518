"""`docker drover why` for containers, services and URLs."""

import pytest

from harness.cluster import lose, run_on
from harness.engine import wait_until
from harness.plugin import drover, error, rows
from harness.services import await_running, service

SERVE = ("sh", "-c", "echo here > /tmp/index.html; exec httpd -f -h /tmp")
SICK = ("--health-cmd", "echo no database; false", "--health-interval", "200ms", "--health-retries", "1")
pytestmark = pytest.mark.usefixtures("tidy_cluster")


def why(node, target, step, status="failure", text=""):
    """Waits until the explanation ends with this step, and returns it as the user sees it."""
    def is_reached():
        found = rows(node, "why", target, status=None)
        last = found[0]["Steps"][-1] if found else {}
        return (last.get("Check"), last.get("Status")) == (step, status) and text in last["Message"]

    wait_until(is_reached, 30, every=0.3, what=f"{step}: {status}")
    shown = drover(node, "why", target, status=int(status == "failure"))
    assert status == "ok" or "Remedy: " in shown
    return shown


# It starts its own droverds, so it comes before the first test that uses the module's cluster.
def test_a_host_that_is_down(three):
    one, two, third = three
    run_on(one, third, "far")
    service(one, "pinned", "--constraint", f"node.hostname=={third.name}")
    await_running(one, "pinned", 1)
    lose(third, [one])
    why(one, "far", "node", text=f"{third.name} is down")
    why(one, "pinned", "node", text=third.name)
    lose(two, [one])
    why(one, "pinned", "quorum")


def test_a_running_container_tells_its_placement(cluster, one, two):
    run_on(one, two, "web")
    for node in cluster:
        shown = why(node, "web", "running", "ok")
        assert f"on {two.name}" in shown and "no placement decision" not in shown
        assert {each["Node"]: each["Eligible"] for each in rows(node, "why", "web")[0]["Nodes"]} == {
            each.name: each is two for each in cluster}
    assert "No such container or service" in error(one, "why", "nothing")


def test_a_moved_container_tells_where_it_came_from(cluster, one):
    one.docker("run", "-d", "--init", "--name", "web", "-l", "io.drover.reschedule=on-node-failure", "busybox",
               "sleep", "1d")
    old = next(each for each in cluster if each.has("web"))
    one.docker("node", "update", "--availability", "drain", old.name)
    try:
        wait_until(lambda: [each is old for each in cluster if each.has("web")] == [False], 60)
        why(one, "web", "running", "ok")
        assert f"from node {old.name}" in rows(one, "why", "web")[0]["Steps"][0]["Message"]
    finally:
        one.docker("node", "update", "--availability", "active", old.name)


def test_containers_that_fail(one, two):
    run_on(one, two, "idle", start=False)
    why(one, "idle", "start", text="never")
    one.cli("run", "--name", "typo", "busybox", "nosuchcommand")
    why(one, "typo", "start", text="nosuchcommand")
    run_on(one, two, "crashes", "sh", "-c", "echo no config >&2; exit 3")
    assert "  no config" in why(one, "crashes", "exit", text="status 3")
    one.docker("run", "-d", "--init", "--name", "sick", *SICK, "busybox", "sleep", "1d")
    why(one, "sick", "health", text="no database")


def test_a_container_in_a_restart_loop(one):
    one.docker("run", "-d", "--name", "loops", "--restart", "always", "busybox", "sh", "-c", "echo no config; exit 3")
    wait_until(lambda: int(one.docker("inspect", "-f", "{{.RestartCount}}", "loops")) > 5, 30, every=0.5)
    assert "no config" in why(one, "loops", "exit", text="restarts so far")


def test_a_container_that_runs_out_of_memory(one):
    if not one.direct.get("/info").json()["MemoryLimit"]:
        pytest.skip("the lab's engines cannot limit memory on this machine")
    run_on(one, one, "greedy", "tail", "/dev/zero", HostConfig={"Memory": 8 << 20, "MemorySwap": 8 << 20})
    why(one, "greedy", "exit", text="out of memory")


def test_a_service_that_runs(one):
    service(one, "web", replicas=2)
    task = await_running(one, "web", 2)[1]
    why(one, "web", "running", "ok")
    assert "service web" in why(one, task["Status"]["ContainerStatus"]["ContainerID"], "running", "ok")
    one.docker("service", "scale", "-d", "web=0")
    why(one, "web", "running", "warning", "zero")


def test_a_constraint_lists_the_reason_of_each_node(cluster, one):
    service(one, "web", "--constraint", "node.labels.disk==ssd")
    lines = why(one, "web", "placement").splitlines()
    for node in cluster:
        assert any(line.split()[:2] == [node.name, "no"] and "disk" in line for line in lines)
    service(one, "app", "--container-label", "io.drover.depends-on=web")
    why(one, "app", "dependency", text="web")


def test_services_that_fail(one):
    service(one, "lost", image=f"{one.host.address}:5000/missing:1")
    one.docker("service", "create", "-d", "--name", "typo", "busybox", "nosuchcommand")
    service(one, "crashes", command=("sh", "-c", "echo no config; exit 3"))
    service(one, "sick", *SICK)
    why(one, "lost", "image", text="missing:1")
    why(one, "typo", "start", text="nosuchcommand")
    assert "  no config" in why(one, "crashes", "exit", text="status 3")
    why(one, "sick", "health", text="no database")


def test_a_url_is_traced_to_its_backends(one, two):
    host = two.host.address
    why(one, f"http://{host}/", "rule")
    labels = {"traefik.http.routers.shop.rule": f"Host(`{host}`) && PathPrefix(`/shop`)",
              "traefik.http.routers.shop.entrypoints": "web",
              "traefik.http.routers.safe.rule": f"Host(`{host}`) && Path(`/safe`)",
              "traefik.http.routers.safe.tls": "true",
              "traefik.http.services.shop.loadbalancer.server.port": "80"}
    run_on(one, two, "shop", *SERVE, Labels=labels, HostConfig={"Init": True})
    why(one, f"http://{host}/shop/cart?x=1", "backends", "ok", "shop")
    assert "no current certificate" in why(one, f"https://{host}/safe", "backends", "ok")
    why(one, f"http://{host}/other", "rule")
    why(one, f"http://{host}:81/shop", "entry point", text="port 80")
    one.docker("stop", "shop")
    why(one, f"http://{host}/shop", "backends", text="shop")
    assert "invalid URL" in error(one, "why", "ftp://x")


def test_a_wrong_port_label_is_found(one, two):
    labels = {"io.drover.lb.wrong.host": two.host.address, "io.drover.lb.wrong.port": "8080"}
    run_on(one, two, "wrong", *SERVE, Labels=labels, HostConfig={"Init": True})
    why(one, f"http://{two.host.address}/", "backends", text="port 8080 of wrong")


def test_a_url_with_a_published_port(one):
    service(one, "web", "-p", "8080:80", command=SERVE)
    assert "service web publishes port 8080" in why(one, f"http://{one.host.address}:8080", "running", "ok")
    one.docker("run", "-d", "--init", "--name", "single", "-p", "8081:80", "busybox", *SERVE)
    assert "container single publishes" in why(one, f"http://{one.host.address}:8081", "running", "ok")
