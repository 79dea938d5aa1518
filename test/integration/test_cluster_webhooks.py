"""Webhooks: what programs outside of the cluster can do with services, and what they cannot."""

import contextlib
import json
import subprocess

import pytest

from harness.cluster import clustered
from harness.engine import wait_until
from harness.images import build
from harness.services import await_running, cleaned, inspect, service, update_state
from harness.spanning import inside
from test_cluster_balance import ENTRIES, ask

PORT = 8098


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, ENTRIES, f"--webhook-listen=0.0.0.0:{PORT}") as nodes:
        yield nodes


@pytest.fixture(autouse=True)
def nothing_left(cluster):
    with cleaned(cluster):
        yield
    for each in cluster[0].api.get("/drover/webhooks").json():
        assert cluster[0].api.call("DELETE", f"/drover/webhooks/{each['ID']}").status == 204


def create(node, **what):
    made = node.api.post("/drover/webhooks", what)
    assert made.status == 201, made.body
    return made.json()


def call(node, path, body="", method="POST"):
    """As whoever has the token does; the status, and the answer."""
    out = inside(node, "curl", "--silent", "--max-time", "5", "--request", method, "--data-binary", body,
                 "--write-out", "\n%{http_code}", f"http://127.0.0.1:{PORT}{path}")  # fmt: skip
    answer, _, status = out.rpartition("\n")
    return int(status), json.loads(answer)


@contextlib.contextmanager
def telling_registry(node, directory, token):
    """A registry on this host that tells the webhook what is pushed to it; its address."""
    address = f"{node.host.address}:5001"
    settings = {
        "version": 0.1,
        "storage": {"filesystem": {"rootdirectory": str(directory / "data")}},
        "http": {"addr": address},
        "notifications": {"endpoints": [{"name": "drover", "url": f"http://127.0.0.1:{PORT}/drover/webhooks/{token}",
                                         "timeout": "1s", "threshold": 5, "backoff": "1s"}]},
    }  # fmt: skip
    (directory / "registry.yml").write_text(json.dumps(settings))
    with (directory / "registry.log").open("w") as log:
        command = [*node.host.inside("net"), "docker-registry", "serve", str(directory / "registry.yml")]
        registry = subprocess.Popen(command, stdout=log, stderr=log)
    try:
        wait_until(lambda: inside(node, "curl", "--silent", f"http://{address}/v2/", check=False) == "{}", what="the registry")
        yield address
    finally:
        registry.kill()
        registry.wait()


def test_scaling_within_bounds(cluster):
    one, two, three = cluster
    service(one, "web", replicas=2)
    up = create(one, Action="scale", Service="web", By=2, Max=5)
    down = create(two, Action="scale", Service="web", By=-4, Min=1)
    shown = {each["ID"]: each for each in three.api.get("/drover/webhooks").json()}
    assert shown[up["ID"]]["Service"] == "web" and shown[up["ID"]]["Max"] == 5 and up["Token"] not in json.dumps(shown)
    for node, hook, replicas in ((two, up, 4), (three, up, 5), (one, up, 5), (two, down, 1), (three, down, 1)):
        assert call(node, f"/drover/webhooks/{hook['Token']}") == (200, {"Services": ["web"], "Replicas": replicas})
        assert inspect(one, "web")["Spec"]["Mode"]["Replicated"]["Replicas"] == replicas
    await_running(one, "web", 1)
    any_number = f"/drover/hooks/{create(one, Action='scale', Service='web', Max=3)['Token']}"
    for asked, replicas in ((2, 2), (9, 3), (0, 1)):
        assert call(two, any_number, f'{{"Replicas": {asked}}}')[1]["Replicas"] == replicas
    assert call(two, any_number)[0] == 400
    assert one.api.post(f"/drover/webhooks/{up['ID']}", None).json()["Replicas"] == 3
    assert two.api.call("DELETE", f"/drover/webhooks/{up['ID']}").status == 204
    assert call(three, f"/drover/webhooks/{up['Token']}")[0] == 404


def test_nothing_else_is_to_be_had(cluster):
    one, two, _ = cluster
    hook = create(one, Action="update")
    for path, method in (("/info", "GET"), ("/containers/json", "GET"), ("/drover/webhooks", "POST"), ("/drover/webhooks/", "POST"),
                         (f"/drover/webhooks/{hook['ID']}", "POST"), (f"/drover/webhooks/{hook['Token']}", "GET"),
                         (f"/drover/webhooks/{hook['Token']}x", "POST"), ("/../drover/webhooks", "GET")):  # fmt: skip
        assert call(two, path, method=method)[0] == 404, path
    # What says of no image that it was pushed updates nothing.
    assert call(two, f"/drover/webhooks/{hook['Token']}", '{"zen": "Design for failure."}') == (200, {"Services": []})
    for wrong in ({}, {"Action": "remove"}, {"Action": "scale", "Service": "web"}):
        assert one.api.post("/drover/webhooks", wrong).status == 400
    assert one.api.post("/drover/webhooks", {"Action": "update", "Service": "nobody"}).status == 404
    assert one.api.call("DELETE", "/drover/webhooks/nobody").status == 404


def test_callers_may_come_by_the_balancer(cluster):
    # It has nothing else to do here.
    token = create(cluster[0], Action="update")["Token"]
    for port in (80, 443):
        wait_until(lambda: ask(cluster[1], "any.example", f"/drover/webhooks/{token}", "--request", "POST", port=port)[0] == 200,
                   15, what=f"an answer at port {port}")  # fmt: skip


def test_a_push_updates_the_services_of_its_image(cluster, tmp_path):
    one, two, three = cluster
    hook = create(two, Action="update")
    with telling_registry(one, tmp_path, hook["Token"]) as registry:

        def push(name, text):
            build(one, f"{registry}/{name}", text)
            one.docker("push", "--quiet", f"{registry}/{name}")
            digest = one.docker("image", "inspect", "--format", "{{index .RepoDigests 0}}", f"{registry}/{name}")
            return digest.strip().split("@")[1]

        def asked(name):
            return inspect(three, name)["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"]

        push("web:1", "first")
        push("web:2", "other")
        for number in (1, 2):
            service(one, f"web{number}", image=f"{registry}/web:{number}")
            await_running(two, f"web{number}", 1)
        other = asked("web2")
        second = push("web:1", "second")
        wait_until(lambda: asked("web1").endswith(second), 10, what="the new image")
        wait_until(lambda: update_state(one, "web1") == "completed", 40, what="the update")
        assert asked("web2") == other
        # Who names a service needs no registry's message.
        hook = create(three, Action="update", Service="web1")
        assert call(three, f"/drover/webhooks/{hook['Token']}") == (200, {"Services": ["web1"]})
