"""Resource usage and its history on real engines, and contrib/monitoring with a real Prometheus."""

import contextlib
import json
import os
import re
import signal
import subprocess
import tempfile
from pathlib import Path
from urllib.parse import quote

import pytest

from harness import plugin
from harness.cluster import Node, await_agreement, clustered, run_on
from harness.engine import REPOSITORY, wait_until
from harness.services import await_running, service
from harness.spanning import inside, tidy
from test_cluster_balance import ENTRIES, answering, serve, shop

CONTRIB = REPOSITORY / "contrib/monitoring"
PORT = 9323
MIB = 1 << 20
SAMPLES = 45  # seconds in which a few samples are taken
KEPT = {"itest.keep": "1"}  # containers with this label are not removed after each test
EXPORTER = "mkdir /w; echo 'shop_orders 42' >/w/figures; echo private >/w/other; exec httpd -f -p 9100 -h /w"


@pytest.fixture(scope="module")
def with_prometheus():
    subprocess.run([REPOSITORY / "contrib/install-deps", "monitoring"], check=True)


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    """A cluster with a two-task service in a stack, a route, an exporter, and a container that holds memory."""
    with clustered(lab, workdir, config_dir, ENTRIES, f"--metrics-listen=0.0.0.0:{PORT}") as nodes:
        one, two, third = nodes
        stack = "com.docker.stack.namespace=store"
        service(one, "store_db", "--label", stack, "--container-label", stack, "--container-label", "itest.keep=1",
                "--replicas-max-per-node", "1", replicas=2)
        serve(one, two, "front", shop() | KEPT)
        run_on(one, third, "exporter", "sh", "-c", EXPORTER, Labels={"io.drover.metrics": "9100/figures"} | KEPT)
        for node in nodes:
            run_on(one, node, f"holder{node.host.number}", "sh", "-c",
                   f"head -c {32 * MIB} /dev/zero >/dev/shm/held; exec sleep 1d",
                   HostConfig={"Init": True, "Memory": 128 * MIB}, Labels=KEPT)
        await_running(one, "store_db", 2)
        for node in nodes:
            wait_until(lambda: answering(node, "shop.example"), 30, what="the route")
        yield nodes
        one.docker("service", "rm", "store_db")
        tidy(nodes)


def get(node, path):
    response = node.api.get(path)
    assert response.status == 200, response.body
    return response.json()


def usage(node, name, kind="Containers"):
    return next((each for each in get(node, "/drover/stats")[kind] if each["Name"] == name), {})


def averages(node, query):
    """Returns the points of the first series that are not gaps."""
    return [each for each in get(node, f"/drover/history?{query}")["Series"][0]["Average"] if each is not None]


def events(node, name):
    listed = get(node, "/drover/history/events?limit=1000")["Events"]
    return [each for each in listed if each["Actor"]["Attributes"].get("name") == name]


def sampled(condition, what):
    return wait_until(condition, SAMPLES, every=0.5, what=what)


def fetch(node, url):
    """Returns the status and the body of a request from inside the node's host."""
    options = ("--silent", "--path-as-is", "--max-time", "20", "--write-out", "\n%{http_code}")
    out = inside(node, "curl", *options, url, check=False)
    body, _, status = out.rpartition("\n")
    return int(status), body


def working_set(node, name):
    """Returns the memory that `docker stats` shows."""
    memory = node.direct.get(f"/containers/{name}/stats?stream=false&one-shot=true").json()["memory_stats"]
    return memory["usage"] - memory["stats"].get("total_inactive_file", memory["stats"].get("inactive_file"))


# The next two tests run before the cluster exists.
def test_a_host_in_no_cluster_samples_without_history(start_node):
    node = start_node(1, "--history=off", f"--metrics-listen=127.0.0.1:{PORT}")
    node.docker("run", "--detach", "--name", "before", "--label", "io.drover.metrics=9100", "busybox", "sleep", "1d")
    sampled(lambda: usage(node, "before").get("Memory"), "the container")
    node.docker("rename", "before", "after")
    sampled(lambda: usage(node, "after"), "the new name")
    targets = json.loads(fetch(node, f"http://127.0.0.1:{PORT}/targets")[1])
    assert [(each["targets"], each["labels"].get("instance")) for each in targets] == [
        ([f"127.0.0.1:{PORT}"], name) for name in (None, "after")]
    assert not averages(node, "metric=memory") and not events(node, "after")
    assert not (node.directory / "state/history.db").exists()


def test_a_full_disk_stops_history_until_there_is_space(lab, workdir, config_dir):
    directory = Path(tempfile.mkdtemp(prefix="m", dir=workdir))
    node = Node(lab.hosts[0], directory, config_dir, (f"--metrics-listen=127.0.0.1:{PORT}",))
    state = node.directory / "state"
    state.mkdir(parents=True)
    inside(node, "mount", "-t", "tmpfs", "-o", "size=20m", "tmpfs", state)

    def is_stopped():
        node.docker("volume", "rm", node.docker("volume", "create"))  # an event to save
        get(node, "/drover/history/events")
        return "\ndrover_history_write_failed 1" in fetch(node, f"http://127.0.0.1:{PORT}/metrics")[1]

    try:
        node.start()
        sampled(lambda: averages(node, "metric=memory"), "a sample")
        assert not is_stopped()
        inside(node, "sh", "-c", f"cat /dev/zero >{state}/ballast", check=False)
        sampled(is_stopped, "the failure")
        assert "history.db: the disk is full" in node.log()
        assert usage(node, node.name, "Nodes") and averages(node, "metric=memory")
        inside(node, "rm", state / "ballast")
        sampled(lambda: not is_stopped(), "the recovery")
        node.check_log_has_no_error()
    finally:
        node.stop()
        inside(node, "umount", state)


def test_the_usage_of_containers_matches_every_engine(cluster):
    for node in cluster:
        name = f"holder{node.host.number}"
        sampled(lambda: usage(cluster[0], name).get("Memory", 0) > 32 * MIB, f"the memory of {name}")
        sampled(lambda: usage(cluster[0], name)["Processes"] == 2, "init and sleep")
        sampled(lambda: usage(cluster[0], name).get("Memory") == pytest.approx(working_set(node, name), rel=0.02), name)
        shown = usage(cluster[0], name)
        assert (shown["Node"], shown["MemoryLimit"]) == (node.name, 128 * MIB)


def test_nodes_report_their_size(cluster):
    for node in cluster:
        shown, info = sampled(lambda: usage(cluster[1], node.name, "Nodes"), node.name), node.direct.get("/info").json()
        assert (shown["ID"], shown["MemoryTotal"], shown["CPUs"]) == (node.id(), info["MemTotal"], os.cpu_count())
        assert 0 < shown["Disk"] < shown["DiskTotal"] and 0 < shown["Memory"] < shown["MemoryTotal"]
        sampled(lambda: usage(node, node.name, "Nodes")["NetworkIn"] > 0, "traffic between the nodes")


def test_a_busy_container_uses_its_cpu_limit(one, two):
    run_on(one, two, "busy", "sh", "-c", "while :; do :; done", HostConfig={"NanoCpus": 50_000_000})
    try:
        sampled(lambda: usage(one, "busy").get("CPU") == pytest.approx(0.05, rel=0.1), "a twentieth of a core")
        assert plugin.rows(one, "top", "--filter", "name=busy")[0]["Node"] == two.name
    finally:
        one.docker("rm", "--force", "busy")
    sampled(lambda: not usage(one, "busy"), "the end of its samples")
    assert averages(one, "container=busy&metric=cpu&since=5m")


def test_a_service_and_its_stack_are_the_sum_of_the_tasks(one):
    def is_sum():
        tasks = [each for each in get(one, "/drover/stats")["Containers"] if each["Service"] == "store_db"]
        total = pytest.approx(sum(each["Memory"] for each in tasks), rel=0.001)
        return len(tasks) == 2 and all(averages(one, f"{each}&metric=memory&since=1m")[-1:] == [total]
                                       for each in ("service=store_db", "stack=store"))

    sampled(is_sum, "the sum")


def test_routes_are_summed_over_nodes(cluster):
    def has_requests():
        for node in cluster:
            answering(node, "shop.example")
        return usage(cluster[0], "shop", "Routes").get("Requests") and usage(cluster[0], "front").get("NetworkOut")

    sampled(has_requests, "requests")
    assert [each["Name"] for each in get(cluster[0], "/drover/stats")["Routes"]] == ["shop"]
    sampled(lambda: any(averages(cluster[2], "route=shop&metric=requests&since=5m")), "their history")


def test_failed_requests_are_errors(one, two):
    serve(one, two, "wrong", shop("wrong", "Host(`wrong.example`)") | {
        "traefik.http.services.wrong.loadbalancer.server.port": "81"})

    def has_errors():
        answering(one, "wrong.example")
        route = usage(one, "wrong", "Routes")
        return route.get("Errors") and route["Errors"] == route["Requests"]

    sampled(has_errors, "errors")


def test_events_are_kept_once_and_without_exec(cluster):
    one, two, third = cluster
    run_on(one, two, "brief")
    one.docker("exec", "brief", "echo", "hunter2")
    one.docker("rm", "--force", "brief")
    wait_until(lambda: events(third, "brief")[0]["Action"] == "destroy", what="the last event")
    assert [(each["Action"], each["Node"]) for each in events(third, "brief")] == [
        (action, two.name) for action in ("destroy", "die", "kill", "start", "create")]
    assert [each["Action"] for each in events(two, "store_db")].count("create") == 1
    assert b"hunter2" not in (two.directory / "state/history.db").read_bytes()


@pytest.mark.parametrize("path, status", [
    ("history?metric=heat", 400), ("history?node=a&stack=b", 400), ("history?since=soon", 400),
    ("history?node=nobody", 404), ("history/events?limit=-1", 400)])
def test_bad_queries_are_rejected(one, path, status):
    assert one.api.get(f"/drover/{path}").status == status


def test_top(cluster):
    one = cluster[0]
    sampled(lambda: all(usage(one, f"holder{n}").get("Memory", 0) > 32 * MIB for n in (1, 2, 3)), "the holders")
    largest = plugin.drover(one, "top", "--sort", "memory", "--quiet").split()[:3]
    assert set(largest) == {"holder1", "holder2", "holder3"}
    nodes = plugin.drover(one, "top", "--nodes", "--sort", "name", "--quiet").split()
    assert nodes == sorted(each.name for each in cluster)
    assert "/ 134MB" in plugin.drover(one, "top", "--filter", "name=holder1")
    sampled(lambda: "shop" in plugin.drover(one, "top", "--routes"), "the route")
    assert "cpu, memory, name" in plugin.run(one, "top", "--sort", "heat", status=None)[1]


def test_only_the_labeled_port_and_path_are_forwarded(one, two, third):
    url = f"http://127.0.0.1:{PORT}/metrics/containers"
    exporter, front = (get(one, f"/containers/{name}/json")["Id"] for name in ("exporter", "front"))
    wait_until(lambda: fetch(third, f"{url}/{exporter}?path=/other") == (200, "shop_orders 42\n"), what="the exporter")
    for node, path in ((third, f"{exporter}/../other"), (third, "exporter"), (two, exporter), (two, front)):
        assert fetch(node, f"{url}/{path}")[0] == 404
    silent = run_on(one, two, "silent", Labels={"io.drover.metrics": "9100"})
    assert fetch(two, f"{url}/{silent}")[0] == 502
    one.docker("rm", "--force", "silent")
    assert b"PORT/PATH" in one.cli("create", "--label", "io.drover.metrics=http", "busybox").stderr


def test_the_alert_rules_pass_their_tests(with_prometheus):
    for command in (("check", "config", "prometheus.yml"), ("test", "rules", "alerts_test.yml")):
        done = subprocess.run(["promtool", *command], cwd=CONTRIB, capture_output=True, text=True)
        assert done.returncode == 0, done.stdout + done.stderr


@contextlib.contextmanager
def prometheus(node, workdir):
    """Runs Prometheus with contrib's configuration on the node's host, and yields a function that queries it."""
    folder = Path(tempfile.mkdtemp(prefix="prometheus-", dir=workdir))
    config = (CONTRIB / "prometheus.yml").read_text().replace("10.0.0.1", node.host.address).replace("15s", "1s")
    (folder / "prometheus.yml").write_text(config.replace("alerts.yml", str(CONTRIB / "alerts.yml")))

    def query(expression):
        status, body = fetch(node, f"http://127.0.0.1:9090/api/v1/query?query={quote(expression)}")
        return json.loads(body)["data"]["result"] if status == 200 else []

    with (folder / "log").open("w") as log:
        server = subprocess.Popen(
            [*node.host.inside("net"), "prometheus", f"--config.file={folder}/prometheus.yml",
             f"--storage.tsdb.path={folder}/data", "--web.listen-address=127.0.0.1:9090"], stderr=log)
    try:
        yield query
    finally:
        server.kill()
        server.wait()


def test_prometheus_discovers_everything_and_every_panel_has_data(with_prometheus, cluster, workdir):
    panels = json.loads((CONTRIB / "dashboard.json").read_text())["panels"]
    with prometheus(cluster[0], workdir) as query:
        names, up = {each.name for each in cluster}, 'up{job="drover"} == 1'
        wait_until(lambda: {each["metric"]["node"] for each in query(up)} == names, 90, 0.5, "all nodes")
        orders = sampled(lambda: query("shop_orders"), "the exporter")[0]
        assert orders["value"][1] == "42"
        assert (orders["metric"]["instance"], orders["metric"]["node"]) == ("exporter", cluster[2].name)
        for expression in (target["expr"] for panel in panels for target in panel["targets"]):
            sampled(lambda: query(expression), expression)
        for metric in set(re.findall(r"drover_\w+", (CONTRIB / "alerts.yml").read_text())):
            assert "certificate" in metric or query(metric), metric  # this cluster need not have a certificate
        assert [each["value"][1] for each in query('drover_service_tasks_running{stack="store"}')] == ["2"]


def test_history_survives_a_restart_and_names_a_lost_node(cluster):
    one, _, third = cluster
    query = "container=holder3&metric=memory&step=60"
    sampled(lambda: averages(one, query), "a sample")
    until = get(third, "/drover/stats")["Time"]
    third.signal(signal.SIGTERM)
    assert third.wait(30) == 0
    wait_until(lambda: get(one, "/drover/stats")["Unreachable"] == [third.name], 30, what="the lost node")
    for path in (f"history?{query}", "history/events"):
        assert get(one, f"/drover/{path}")["Unreachable"] == [third.name]
    assert not averages(one, query)
    third.start()
    await_agreement(cluster, 30)
    assert averages(one, f"{query}&until={until}")
    assert averages(one, "container=holder3&metric=memory&since=30d")
    assert events(one, "holder3")
