"""Scheduled jobs, kept logs, network policy, images, environments and cluster settings in the upgrade tests."""

import io
import json
import tarfile

from harness import access, plugin
from harness.cluster import await_agreement, saved_now
from harness.release_data import by, get
from harness.services import await_running, service
from harness.stacks import run_in
from harness.storage import eventually, labels

COLLECT_AT = 1000  # ObjectOptions::collectAt
JOBS = ("vault", "report")
# The load balancer does not apply this option of a proxy, so it waits for the user's consent.
PROXY_OPTION = "--entrypoints.web.http.middlewares=auth"
COMPOSE_FILE = """\
services:
  app:
    image: busybox
    command: sh -c 'cat /greeting; echo warning >&2'
    configs: [greeting]
    labels: {io.drover.node: node-1, io.drover.image.watch: 24h, io.drover.image.action: notify,
             io.drover.protected: "true"}
configs:
  greeting: {content: "hello\\n"}
"""


def prepare(node):
    """Collects tombstones before an audit log records each of them, and replaces the unused ingress network."""
    for number in range(COLLECT_AT):
        created = node.api.post("/configs/create", {"Name": f"c{number}", "Data": "eA=="})
        assert node.api.call("DELETE", f"/configs/{created.json()['ID']}").status == 204
    node.docker("network", "rm", "ingress", input=b"y\n")
    node.docker("network", "create", "--driver=overlay", "--ingress", "--label=own=true", "ingress")


def _create_staged_config(nodes):
    """The last node, which has no workload, joins the environment `staging` for long enough to store an object."""
    one, _, last = nodes
    busybox = last.direct.cli("save", "busybox").stdout
    try:
        access.move(nodes, last, "staging")
        config = {"Name": "staged", "Data": "eA=="}
        eventually(lambda: one.api.post("/configs/create", config, headers={"Drover-Environment": "staging"}).status
                   == 201, "a config in staging")
        access.move(nodes, last, "default")
    finally:
        last.direct.docker("load", input=busybox)
    await_agreement(nodes)


def _create_services(node, drover):
    """The service `vault` has a command job and a policy, and `report` is a job service."""
    options = ("--no-resolve-image", f"--constraint=node.hostname=={node.name}")
    node.docker("network", "create", "--driver=overlay", "inner")
    job = {"cron.schedule": "* * * * * *", "cron.command": "echo $DROVER_CRON_RUN"}
    service(node, "vault", *options, "--network=inner", *labels(job),
            *labels({"policy.from": "service=clerk.clerk 80"}, "--container-label"),
            command=("sh", "-c", "httpd -p 81 -h /etc; exec httpd -f -h /etc"))
    service(node, "clerk", *options, "--network=inner")
    service(node, "report", *options, "--mode=replicated-job", *labels({"cron.schedule": "off"}),
            command=("echo", "reported"))
    eventually(lambda: "succeeded" in drover("cron", "history", "vault"), "a scheduled run")
    node.docker("service", "update", "--detach", *labels({"cron.schedule": "off"}, "--label-add"), "vault")
    drover("cron", "run", "report")
    _check_policy(node)


def _check_policy(node):
    for name in ("vault", "clerk"):
        await_running(node, name, 1, timeout=120)
    script = "for port in 80 81; do nc -w 1 vault $port -e true 2>/dev/null && echo $port; done; true"
    eventually(lambda: run_in(node, "clerk", script) == "80", "only port 80 is open")


def _create_project(node):
    """The first container is removed, which keeps its log. The second one keeps the project protected."""
    for verb in ("up", "create"):
        node.docker("compose", "--project-name=greeter", "--file=-", verb, "--force-recreate",
                    input=COMPOSE_FILE.encode(), cwd="/")


def _import(node, text):
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w") as files:
        files.addfile(tarfile.TarInfo(text))
    return node.direct.docker("import", "-", f"tool:{text}", input=archive.getvalue())


def _create_images(nodes):
    """The tag `tool` ends at the older of two images. droverd copies `tool:copied` to the second node."""
    one, two, _ = nodes
    for node, name in ((one, "older"), (two, "newer"), (one, "copied")):
        _import(node, name)
    for node, name in ((two, "newer"), (one, "older")):
        eventually(lambda: node.cli("tag", f"tool:{name}", "tool").returncode == 0, f"the image tool:{name}")
    one.docker("rm", one.docker("create", f"--label=io.drover.node={two.name}", "tool:copied", "/none"))


def create(nodes, drover, _folder):
    node = nodes[0]
    _create_staged_config(nodes)
    drover("config", "set", "overcommit_percent=150", "lb_trusted_proxies=192.0.2.0/24,198.51.100.0/24")
    node.docker("node", "update", "--label-add=io.drover.lost-after=90s", nodes[1].name)
    # Where members can move tags, protected containers need an admin's confirmation of their image.
    node.docker("tag", node.direct.docker("images", "--quiet", "busybox"), "busybox")
    node.docker("run", "--detach", "--init", "--name=proxy", "--publish=80:80", "busybox", "sh", "-c", "sleep 1d",
                PROXY_OPTION)
    eventually(lambda: saved_now(node, "balance-proxy-guards"), "the proxy's option is stored")
    node.docker("rm", "--force", "proxy")
    _create_services(node, drover)
    _create_project(node)
    _create_images(nodes)


def view(node):
    runs = {job: by("ID", get(node, f"cron/{job}/runs").get("Runs", [])) for job in JOBS}
    settings = by("Name", get(node, "settings").get("Settings", []))
    return {
        "jobs": by("Name", get(node, "cron")),
        "runs": runs,
        "settings": {name: each["Value"] for name, each in settings.items() if "Value" in each},
        "tag": node.api.get("/images/tool/json").json().get("Id"),
    }


def recreate_container(node):
    """Gives an empty engine the protected project again, with a policy, without which droverd lists no flows."""
    node.direct.docker("create", "--label=com.docker.compose.project=greeter",
                       *labels({"protected": "true", "policy.from": "none"}), "busybox", "true")


def expiring_view(node):
    # The exit status reports the nodes that are down.
    logs = plugin.run(node, "logs", "--previous", "--stack=greeter", "--format=json", status=None)[0].splitlines()
    flows = get(node, "policy").get("Flows", [])
    return {
        "logs": by("Text", map(json.loads, logs)),
        "flows": by("Port", flows),
    }


def check(nodes, _folder):
    node = nodes[0]
    _check_policy(node)
    first = next(each for each, run in view(node)["runs"]["vault"].items() if run["State"] == "succeeded")
    assert plugin.drover(node, "cron", "logs", "vault", first) == first
    assert plugin.drover(node, "cron", "run", "report") == "reported"
    assert [each["State"] for each in view(node)["runs"]["report"].values()] == ["succeeded"] * 2
    assert PROXY_OPTION in plugin.drover(node, "lb", "take-over")
    assert "configs" in plugin.error(node, "env", "rm", "--force", "staging")
    images = node.api.post("/drover/cleanup?dry-run=1").json()["Images"]
    is_users = {each["Node"]: "a user" in each["Reason"] for each in images if each["Name"] == "tool:copied"}
    assert is_users == {nodes[0].name: True, nodes[1].name: False}
