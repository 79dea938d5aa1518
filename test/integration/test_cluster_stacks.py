"""Stack files of the kinds that people have, and what other programs read of services.

The files in compose/stacks are ours, with the shape of well-known ones; one small server stands in for all images.
"""

import json
import time
from pathlib import Path
from urllib.parse import quote

import pytest
from harness.engine import wait_until
from harness.services import ask, await_running, cleaned, inspect, service, tasks

FILES = Path(__file__).parent / "compose/stacks"
IMAGES = ("vote", "result", "queue", "worker", "db", "proxy", "exporter", "figures", "pages")
SERVER = b"FROM busybox\nRUN mkdir /w && echo here >/w/index.html\nSTOPSIGNAL KILL\nCMD exec httpd -f -p 80 -h /w\n"


@pytest.fixture(autouse=True)
def nothing_left(cluster):
    with cleaned(cluster):
        yield


@pytest.fixture(scope="module")
def registry(lab, cluster):
    """Its address; it has an image by each name."""
    address = f"{lab.hosts[0].address}:5000"
    one = cluster[0]
    one.docker("build", "--tag", "stand-in", "-", input=SERVER, env={"DOCKER_BUILDKIT": "0"})
    for each in IMAGES:
        one.docker("tag", "stand-in", f"{address}/{each}")
        one.docker("push", "--quiet", f"{address}/{each}")
    return address


def networks(nodes):
    return {each["Name"] for node in nodes for each in node.direct.get("/networks").json()}


@pytest.mark.parametrize(
    ("name", "sizes", "port"),
    [
        ("voting", {"vote": 2, "result": 1, "queue": 1, "worker": 1, "db": 1}, 5101),
        ("monitoring", {"proxy": 3, "exporter": 3, "figures": 1}, 5103),
        ("blog", {"pages": 2, "db": 1}, 5104),
    ],
)
def test_a_stack_comes_changes_and_goes(cluster, registry, name, sizes, port):
    one, two, three = cluster
    before = networks(cluster)

    def deploy(node):
        node.docker("stack", "deploy", "--prune", "--compose-file", FILES / f"{name}.yml", name, env={"REGISTRY": registry})

    def all_tasks():
        return {task["ID"] for each in sizes for task in tasks(two, f"{name}_{each}")}

    deploy(one)
    for each, size in sizes.items():
        wait_until(lambda: len([task for task in tasks(two, f"{name}_{each}") if task["Status"]["State"] == "running"])
                   == size, 40, what=f"{each} runs")  # fmt: skip
    for node in cluster:
        wait_until(lambda: ask(node.host, f"http://127.0.0.1:{port}/") == ["here"], what=f"{port} on {node.name}")
    known = all_tasks()
    one.docker("service", "create", "--detach", "--replicas", "0", "--name", f"{name}_old", "--label",
               f"com.docker.stack.namespace={name}", "busybox")  # fmt: skip
    deploy(three)
    assert two.api.get(f"/services/{name}_old").status == 404
    time.sleep(1)
    assert all_tasks() == known, "nothing has changed"
    scaled = next(iter(sizes)) if name != "monitoring" else "figures"
    two.docker("service", "scale", "--detach", f"{name}_{scaled}=3")
    await_running(one, f"{name}_{scaled}", 3)
    three.docker("stack", "rm", name)
    assert one.docker("stack", "ls", "--format", "{{.Name}}") == ""
    wait_until(lambda: networks(cluster) == before, 30, what="its networks are gone")
    assert one.docker("secret", "ls", "--quiet") == one.docker("config", "ls", "--quiet") == ""


ROTATED = """
version: "3.8"
services:
  web:
    image: busybox
    command: sh -c "grep -q bad /site && exit 1; exec sleep 1d"
    init: true
    configs: [{source: site, target: /site}]
    deploy: {replicas: 2, update_config: {failure_action: rollback, monitor: 2s}}
configs:
  site: {file: ./site, labels: {io.drover.rotate: "true"}}
"""


def test_a_file_that_has_changed_is_deployed_by_its_name(cluster, tmp_path):
    """And a bad one is rolled back, with what was in it before."""
    one, two, three = cluster
    file, site = tmp_path / "stack.yml", tmp_path / "site"
    file.write_text(ROTATED)

    def deploy(node, content):
        site.write_text(content)
        node.docker("stack", "deploy", "--compose-file", file, "rotates")

    def contents():
        running = [each for each in tasks(one, "rotates_web") if each["Status"]["State"] == "running"]
        containers = [each["Status"]["ContainerStatus"]["ContainerID"] for each in running]
        return sorted(one.cli("exec", each, "cat", "/site").stdout.decode() for each in containers)

    for node, content in ((one, "first"), (two, "second")):
        deploy(node, content)
        wait_until(lambda: contents() == [content, content], 40, what=lambda: f"{content}: {contents()}")
        assert three.docker("config", "ls", "--format", "{{.Name}}") == "rotates_site"
    (state,) = [each["ID"] for each in read(one, "/services")]
    deploy(three, "bad")
    wait_until(lambda: inspect(two, state).get("UpdateStatus", {}).get("State") == "rollback_completed", 60, what="rolled back")
    wait_until(lambda: contents() == ["second", "second"], 40, what=lambda: f"second: {contents()}")
    one.docker("stack", "rm", "rotates")
    assert one.docker("config", "ls", "--quiet") == ""


def read(node, path, **filters):
    """As programs do that give no version."""
    asked = quote(json.dumps({name.replace("_", "-"): {value: True} for name, value in filters.items()}))
    answer = node.api.get(f"{path}?filters={asked}" if filters else path)
    assert answer.status == 200, answer.body
    return answer.json()


def test_traefik_finds_the_servers_of_services(cluster):
    """The calls of its provider for swarm mode, and what it makes of them."""
    one, two, _ = cluster
    one.docker("network", "create", "--driver", "overlay", "routed")
    web = ("sh", "-c", "mkdir -p /w && hostname >/w/index.html && exec httpd -f -p 80 -h /w")
    service(one, "web", "--network", "routed", "--label", "traefik.enable=true", replicas=2, command=web)
    service(one, "proxy", "--network", "routed")
    await_running(one, "web", 2)
    proxy = await_running(one, "proxy", 1)[1]["Status"]["ContainerStatus"]["ContainerID"]
    assert "ApiVersion" in read(two, "/version")
    known = {each["Id"]: each["Name"] for each in read(two, "/networks", scope="swarm")}
    (found,) = [each for each in read(two, "/services") if each["Spec"]["Labels"].get("traefik.enable") == "true"]
    assert found["Spec"]["EndpointSpec"]["Mode"] == "vip"
    (virtual,) = [each["Addr"] for each in found["Endpoint"]["VirtualIPs"] if known.get(each["NetworkID"]) == "routed"]
    nodes = {each["ID"]: each["Status"]["Addr"] for each in read(two, "/nodes")}
    servers = [virtual]
    for task in read(two, "/tasks", service=found["ID"], desired_state="running"):
        assert task["Status"]["State"] == "running" and nodes[task["NodeID"]]
        servers += [each["Addresses"][0] for each in task["NetworksAttachments"] if each["Network"]["ID"] in known]
    assert len(servers) == 3
    for each in servers:
        address, _, prefix = each.partition("/")
        assert 8 <= int(prefix) <= 30 and two.docker("exec", proxy, "wget", "-qO-", f"http://{address}/")


def test_portainer_changes_services(cluster):
    """It sends back what it has read, with the registry's credentials of the spec before."""
    one, two, _ = cluster
    service(one, "web")
    await_running(one, "web", 1)
    (found,) = read(two, "/services")
    spec = found["Spec"]
    spec["Mode"]["Replicated"]["Replicas"] = 2

    def update(version, **more):
        query = "&".join(f"{key}={value}" for key, value in {"version": version, **more}.items())
        return two.api.call("POST", f"/services/{found['ID']}/update?{query}", spec)

    assert update(found["Version"]["Index"], registryAuthFrom="previous-spec").status == 200
    assert len(await_running(one, "web", 2)) == 2
    late = update(found["Version"]["Index"])
    assert late.status == 500 and "out of sequence" in late.json()["message"]
    assert update(inspect(one, "web")["Version"]["Index"], rollback="previous").status == 200
    await_running(one, "web", 1)
    assert {each["NodeID"] for each in read(one, "/tasks")} <= {each["ID"] for each in read(one, "/nodes")}


def test_nodes_tell_what_becomes_of_them(cluster, tmp_path):
    one, two, three = cluster
    heard = tmp_path / "events"

    def told():
        lines = [json.loads(line) for line in heard.read_text().splitlines()]
        return [(each["ID"], each["Attributes"]["name"], each["Attributes"]["availability.new"])
                for each in lines if "availability.new" in each["Attributes"]]  # fmt: skip

    with heard.open("w") as file:
        asked = two.api.popen("events", "--filter", "type=node", "--format", "{{json .Actor}}", stdout=file)
        try:
            time.sleep(4)  # for the first three seconds a node gets to know the others
            for availability in ("pause", "active"):
                one.docker("node", "update", "--availability", availability, three.name)
                wait_until(lambda: told() and told()[-1][2] == availability, what=availability)
        finally:
            asked.kill()
            asked.wait()
    assert told() == [(three.id(), three.name, "pause"), (three.id(), three.name, "active")]
