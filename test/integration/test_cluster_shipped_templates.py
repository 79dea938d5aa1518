"""The built-in templates: upgrades from those of a release, and their behavior with stand-ins for their images."""

import json
import subprocess

import pytest

from harness import plugin
from harness.droverd import BINARY
from harness.engine import wait_until
from harness.services import await_running, await_update, inspect
from harness.stacks import compose_option, run_in
from test_cluster_releases import LATEST, released_binary

METRICS_PORT = 9323
EXAMPLES = {"METRICS_ADDRESS": "127.0.0.1:9323", "USERS": "me:$2y$05$" + "a" * 53}


@pytest.fixture
def node(start_node):
    return start_node(1, compose_option(), f"--metrics-listen=0.0.0.0:{METRICS_PORT}")


@pytest.fixture
def shared_root(node):
    """Makes the lab host's root a shared mount, as systemd does on a real host."""
    subprocess.run([*node.host.inside("mount"), "mount", "--make-shared", "/"], check=True)
    yield
    subprocess.run([*node.host.inside("mount"), "mount", "--make-slave", "/"], check=True)


def restart_with(node, binary):
    node.stop()
    node.use(binary)
    node.start()


def stand_in(node, image, script):
    """Creates an image of this name from busybox. Its entrypoint /run.sh runs the script."""
    node.docker("run", "--name", "stand-in", "busybox", "sh", "-c", 'echo "$0" >/run.sh && chmod +x /run.sh',
                f"#!/bin/sh\nmkdir -p /dev/shm/www/api && cd /dev/shm/www && {script}")
    node.docker("commit", "--change", 'ENTRYPOINT ["/run.sh"]', "stand-in", image)
    node.docker("rm", "stand-in")


def deploy_template(node, name, answers, query=""):
    """Deploys the latest version as a stack of the same name, without waiting. Returns the plan."""
    body = {"Template": {"Catalog": "drover", "Name": name}, "Variables": answers}
    response = node.api.post(f"/drover/stacks/{name}/deploy?resolve-image=never{query}", body, timeout=120)
    assert response.status == 200, response.body
    return response.json()


def image_of(node, name, answers, word):
    return next(each for each in deploy_template(node, name, answers, "&dry-run=1")["Images"] if word in each)


def required_answers(node, name):
    questions = node.api.get(f"/drover/templates/drover/{name}").json()["Questions"]
    return {each["Variable"]: EXAMPLES.get(each["Variable"], f"{name}.example.com")
            for each in questions if each["Required"] and not each["Default"] and not each["Generated"]}


@pytest.mark.slow
def test_applications_of_the_latest_release_upgrade_without_new_answers_and_keep_their_volumes(node):
    """Only the plans are checked, because the lab has none of the images."""
    restart_with(node, released_binary(LATEST))
    node.init()
    names = [each["Name"] for each in node.api.get("/drover/templates?catalog=drover").json()["Templates"]]
    assert "gitea" in names
    for name in names:
        changes = deploy_template(node, name, required_answers(node, name))["Changes"]
        services = [each["Name"] for each in changes if each["Kind"] == "service"]
        wait_until(lambda: all("ID" in inspect(node, each) for each in services), 60, 0.2, f"the services of {name}")
        assert node.api.post(f"/drover/stacks/{name}/stop", timeout=120).status in (200, 204)

    restart_with(node, BINARY)
    wait_until(lambda: node.api.get("/drover/stacks").status == 200, what="the node is a member again")
    changed = set()
    for name in names:
        plan = deploy_template(node, name, {}, "&dry-run=1")
        assert not plan.get("Refusals"), name
        for change in (each for each in plan["Changes"] if each["Kind"] == "service"):
            assert change["Action"] in ("none", "update"), change
            changed |= {f"{change['Name']} {each['Name']}" for each in change["Fields"]}
    assert [each for each in changed if any(word in each for word in ("Mount", "PASSWORD", "SECRET", "TOKEN"))] == []


def test_the_node_exporter_keeps_its_names_when_its_task_is_replaced(node, shared_root):
    def names():
        await_running(node, service, 1, timeout=60)
        (target,) = wait_until(lambda: [each["labels"] for each in targets() if "instance" in each["labels"]])
        return run_in(node, service, "uname -n"), target["instance"], target["__meta_drover_container_name"]

    def targets():
        return json.loads(node.host.run("curl", "--silent", f"http://127.0.0.1:{METRICS_PORT}/targets"))

    service = "node-exporter_node-exporter"
    node.init()
    stand_in(node, image_of(node, "node-exporter", {}, "exporter"), "touch index.html && exec httpd -f -p 9100")
    deploy_template(node, "node-exporter", {})
    before = names()
    assert before[:2] == (node.name, f"{service}.{node.name}")
    node.docker("service", "update", "--detach", "--force", "--stop-grace-period=1s", "--update-monitor=1ms", service)
    await_update(node, service)
    after = names()
    assert after[:2] == before[:2] and after[2] != before[2]


@pytest.mark.parametrize("tls, scheme", [("redirect", "https"), ("false", "http")])
def test_grafana_gets_its_public_url(node, tls, scheme):
    node.init()
    answers = required_answers(node, "prometheus") | {"TLS": tls, "SNAPSHOTS": "off"}
    stand_in(node, image_of(node, "prometheus", answers, "prom/"), "exec sleep 1d")
    stand_in(node, image_of(node, "prometheus", answers, "grafana"),
             'echo "$GF_SERVER_ROOT_URL" >api/health && exec httpd -f -p 3000')
    plugin.run(node, "app", "install", "drover/prometheus", "prometheus", "--detach", "--resolve-image=never",
               *(f"--set={key}={value}" for key, value in answers.items()))
    await_running(node, "prometheus_grafana", 1, timeout=60)
    assert run_in(node, "prometheus_grafana", "cat /dev/shm/www/api/health") == f"{scheme}://prometheus.example.com/"
    assert run_in(node, "prometheus_prometheus", "cat /etc/prometheus/drover.yml").count("//127.0.0.1:9323/") == 2
