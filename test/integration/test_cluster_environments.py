"""Two environments with the same names on one cluster: dev on hosts 1 and 2, and prod on hosts 3 and 4.

The tests share the cluster. The last one moves a node, so their order matters.
"""

import json
import os
import tempfile
import time
from pathlib import Path
from types import SimpleNamespace

import pytest

from harness import access
from harness.cluster import Lab, Node, await_agreement, await_voters, run_on
from harness.compose import Project
from harness.engine import wait_until
from harness.services import await_running, running, service
from harness.spanning import address, inside, networked, reaches

pytestmark = pytest.mark.slow

LABEL = "io.drover.environment"
MARKER = "onlyprod"
ARGS = (*access.ACCESS_ARGS, "--lb-entrypoints=web=80")
COMPOSE = """
services:
  web:
    image: shop:1
    init: true
    command: [httpd, -f, -h, /www]
    ports: ["8080:80"]
    volumes: ["data:/data"]
    labels:
      traefik.http.routers.shop.rule: Host(`shop.example`)
      traefik.http.services.shop.loadbalancer.server.port: "80"
volumes:
  data:
"""
LISTS = ("/containers/json?all=1", "/images/json", "/volumes", "/networks", "/services", "/tasks", "/secrets",
         "/configs", "/nodes", "/info", "/version", "/system/df", "/swarm", "/drover/balance")  # fmt: skip


@pytest.fixture(scope="module")
def lab():
    own = Lab(os.environ.get("DROVER_TEST_LAB", "itest") + "v", 4)
    own.up()
    yield own
    own.down()


@pytest.fixture(autouse=True)
def _clean_engine():
    """Replaces the cleanup after each test, because the lab goes with the module."""


def warnings(node):
    return " ".join(node.api.get("/info").json()["Warnings"] or [])


def environment_nodes(node, name):
    return node.api.get(f"/drover/access/environments/{name}").json()["Nodes"]


def await_environments(nodes, **wanted):
    def agrees(node):
        return all(environment_nodes(node, name) == [each.name for each in own] for name, own in wanted.items())

    wait_until(lambda: all(map(agrees, nodes)), 30, what="all nodes know the environments")


def fetch(node, url, *args):
    return inside(node, "curl", "--silent", "--max-time", "3", *args, url, check=False).strip()


@pytest.fixture(scope="module")
def two(lab, workdir, config_dir, compose_v2):
    """Hosts 1 to 3 have their environment in node_labels, and host 4 gets it from a join token."""
    directory = Path(tempfile.mkdtemp(prefix="v", dir=workdir))
    labels = [(f"--node-labels={LABEL}={name}",) for name in ("dev", "dev", "prod")] + [()]
    nodes = [Node(host, directory / str(host.number), config_dir, (*ARGS, *own))
             for host, own in zip(lab.hosts, labels)]  # fmt: skip
    try:
        first = nodes[0]
        for each in nodes:
            each.start()
        first.init()
        unknown = warnings(first)
        for name in ("dev", "prod"):
            access.create(first.api, "environments", Name=name)
        for each in nodes[1:3]:
            each.joined(first)
        token = first.api.post("/drover/join-tokens", {"Labels": {LABEL: "prod"}})
        assert token.status == 201, token.body
        nodes[3].joined(first, token.json()["Token"])
        await_agreement(nodes, 30)
        await_voters(nodes)
        await_environments(nodes, dev=nodes[:2], prod=nodes[2:])

        started = int(time.time())
        (directory / "compose.yml").write_text(COMPOSE)
        for node, name in ((first, "dev"), (nodes[2], "prod")):
            node.docker("run", "--name", "maker", "busybox", "sh", "-c", f"mkdir /www; echo {name} >/www/index.html")
            node.docker("commit", "maker", "shop:1")
            node.docker("rm", "maker")
            Project(compose_v2, node.api, "shop", directory / "compose.yml").run("up", "--detach")
        prod = nodes[2]
        prod.docker("network", "create", MARKER)
        prod.docker("volume", "create", MARKER)
        prod.docker("tag", "busybox", MARKER)
        prod.docker("secret", "create", MARKER, "-", input=b"text")
        prod.docker("config", "create", MARKER, "-", input=b"text")
        prod.docker("run", "--detach", "--init", "--name", MARKER, "--network", "shop_default",
                    "busybox", "sleep", "1d")  # fmt: skip
        service(prod, f"{MARKER}-service")
        await_running(prod, f"{MARKER}-service", 1, 60)
        member = access.account(first, "ci", "member", "dev")
        yield SimpleNamespace(nodes=nodes, dev=nodes[:2], prod=nodes[2:], member=member, unknown=unknown,
                              started=started)  # fmt: skip
    finally:
        for each in nodes:
            if each.process:
                each.stop()
    for each in nodes:
        each.check_log_has_no_error()


def test_a_node_says_why_it_serves_no_environment(two):
    assert "its label names the environment dev, which it does not know" in two.unknown
    assert "serves no environment" not in warnings(two.dev[0])
    refused = two.dev[0].api.post("/drover/join-tokens", {"Labels": {LABEL: "nowhere"}})
    assert refused.status == 400 and "there is no environment nowhere" in refused.json()["message"]


def test_both_run_the_same_project_tag_host_rule_and_port(two):
    for name, nodes in (("dev", two.dev), ("prod", two.prod)):
        for node in nodes:
            wait_until(lambda: fetch(node, "http://127.0.0.1:8080/") == name, 30, what=f"the port on {node.name}")
            wait_until(lambda: fetch(node, "http://127.0.0.1/", "--header", "Host: shop.example") == name, 30,
                       what=f"the host rule on {node.name}")  # fmt: skip
            assert node.docker("run", "--rm", "--label", f"io.drover.node={node.name}", "shop:1", "cat",
                               "/www/index.html") == name  # fmt: skip
            assert node.api.post("/containers/create?name=shop-web-1", {"Image": "busybox"}).status == 409
    assert fetch(two.dev[0], f"http://{two.prod[0].host.address}:8080/") == "prod"


def test_nothing_of_prod_shows_in_dev_through_any_node(two):
    hidden = [MARKER, *(each.name for each in two.prod), *(each.id() for each in two.prod)]
    events = f"/events?since={two.started}&until={int(time.time())}"
    for path in ("/containers/json?all=1", "/images/json", "/volumes", "/networks", "/services", "/secrets", "/configs",
                 "/system/df", events):  # fmt: skip
        assert MARKER in two.prod[1].api.get(path).body.decode(), path
    for node in two.nodes:
        member = two.member.through(node)
        for path in (*LISTS, events):
            response = member.get(path)
            assert response.status == 200, (path, response.body)
            assert [each for each in hidden if each in response.body.decode()] == [], (node.name, path)
        assert "shop-web-1" in member.get(events).body.decode()
        for kind in ("containers/{}/json", "images/{}/json", "volumes/{}", "networks/{}", "secrets/{}"):
            assert member.get("/" + kind.format(MARKER)).status == 404, kind
        assert member.get(f"/nodes/{two.prod[0].name}").status == 404
        error = access.refusal(member, "create", "--label", "io.drover.node=absent", "busybox")
        assert not any(each in error for each in hidden), error
        assert set(member.get("/swarm").json()["JoinTokens"].values()) == {"HIDDEN-ASK-AN-ADMIN"}
        assert member.get("/info").json()["Swarm"]["Nodes"] == 2


def test_names_and_metadata_stay_inside(two):
    dev, prod = two.dev[0], two.prod[0]
    assert reaches(prod, "shop-web-1", MARKER)
    assert dev.cli("exec", "shop-web-1", "nslookup", f"{MARKER}.").returncode != 0
    for path in ("containers", "hosts", "services"):
        seen = dev.docker("exec", "shop-web-1", "wget", "-qO-", f"http://drover/latest/{path}")
        assert MARKER not in seen and two.prod[0].name not in seen
    assert MARKER in prod.docker("exec", "shop-web-1", "wget", "-qO-", "http://drover/latest/containers")
    assert dev.docker("exec", "shop-web-1", "wget", "-qO-", "http://drover/latest/self/container/name") == "shop-web-1"


@pytest.mark.current_docker
def test_admins_see_all_nodes_and_the_quorum_of_all(two):
    node = two.dev[1]
    assert sorted(node.nodes()) == [each.name for each in two.nodes]
    leaders = [each["Spec"]["Labels"][LABEL] for each in node.api.get("/nodes").json()
               if each["ManagerStatus"].get("Leader")]  # fmt: skip
    assert sorted(leaders) == ["dev", "prod"]
    assert "environment prod has 2 of the 4 nodes" in warnings(node)
    tasks = node.docker("service", "ps", f"{MARKER}-service", env={"DOCKER_CUSTOM_HEADERS": "Drover-Environment=prod"})
    assert any(each.name in tasks for each in two.prod)
    report = node.api.get("/drover/doctor").json()
    assert sorted(each["Name"] for each in report["Nodes"]) == [each.name for each in two.dev]
    assert "4 of 4 nodes are up" in json.dumps(report)


def test_an_owner_changes_own_nodes_but_not_their_environment(two):
    owner = access.user(two.dev[0], "olga", "owner", "dev").through(two.prod[0])
    own, other = two.dev[1].name, two.prod[1].name
    owner.docker("node", "update", "--label-add", "disk=fast", "--availability", "pause", own)
    wait_until(lambda: owner.get(f"/nodes/{own}").json()["Spec"]["Availability"] == "pause")
    assert owner.get(f"/nodes/{own}").json()["Spec"]["Labels"] == {"disk": "fast", LABEL: "dev"}
    owner.docker("node", "update", "--availability", "active", own)
    assert "only admins" in access.refusal(owner, "node", "update", "--label-add", f"{LABEL}=prod", own)
    assert "only admins" in access.refusal(owner, "node", "update", "--label-rm", LABEL, own)
    assert owner.post(f"/nodes/{other}/update?version=1", {"Labels": {LABEL: "prod"}}).status == 404
    wait_until(lambda: two.dev[0].nodes()[own] == ("Ready", "Active"))


@pytest.mark.parametrize("options", [(), ("--opt", "encrypted=false")], ids=["encrypted", "plain"])
def test_no_packet_crosses_between_private_networks(two, options):
    """Both networks have one subnet, and only prod has the address that dev asks for."""
    for node in (two.dev[0], two.prod[0]):
        node.docker("network", "create", "--subnet", "10.77.0.0/24", *options, "same")
    try:
        for nodes, first in ((two.dev, 10), (two.prod, 20)):
            for number, node in enumerate(nodes):
                endpoint = {"same": {"IPAMConfig": {"IPv4Address": f"10.77.0.{first + number}"}}}
                # An unencrypted network makes its containers protected, whose tags would be pulled.
                image = node.direct.get("/images/busybox/json").json()["Id"]
                networked(node, node, f"end{number}", "same", image=image,
                          NetworkingConfig={"EndpointsConfig": endpoint})
        for nodes in (two.dev, two.prod):
            wait_until(lambda: reaches(nodes[0], "end0", address(nodes[1], "end1", "same")), 30)

        def received():
            return two.prod[0].docker("exec", "end0", "awk", "/^Icmp: [0-9]/ {print $2}", "/proc/net/snmp")

        before = received()
        assert not reaches(two.dev[0], "end0", "10.77.0.20")
        assert not reaches(two.dev[0], "end0", "10.77.0.255", "-b")
        assert received() == before
        # Routes and tunnels lead only to the hosts of the environment, and so does the firewall.
        assert [each["Name"] for each in two.dev[0].api.get("/drover/network").json()["Peers"]] == [two.dev[1].name]
        assert two.prod[0].host.address not in inside(two.dev[0], "bridge", "fdb")
        connect = ("exec", "end0", "nc", "-w", "2", two.prod[0].host.address)
        assert two.dev[0].cli(*connect, "8080").returncode == 0
        assert two.dev[0].cli(*connect, "2377").returncode != 0
    finally:
        for node in (two.dev[0], two.prod[0]):
            node.cli("rm", "--force", "end0", "end1")
            node.docker("network", "rm", "same")


def test_cloud_metadata_is_blocked_only_where_non_admins_are(two):
    """Reads the rules, and sends nothing to these addresses."""

    def rules(node):
        return inside(node, "nft", "list", "table", "inet", "drover-cloud-metadata", check=False)

    for node in two.dev:
        text = wait_until(lambda: rules(node))
        assert "hook forward" in text
        assert "ip daddr 169.254.169.254 jump metadata" in text and "ip6 daddr fd00:ec2::254 jump metadata" in text
        assert text.index("udp dport 53 return") < text.index("tcp dport 53 return") < text.index("drop")
    assert [rules(node) for node in two.prod] == ["", ""]
    access.allow(two.prod[0], "dev", "cloud-metadata")
    wait_until(lambda: not any(map(rules, two.dev)))
    assert two.dev[0].api.post("/drover/access/environments/dev/update", {"Disallow": ["cloud-metadata"]}).status == 200
    wait_until(lambda: all(map(rules, two.dev)))


@pytest.mark.current_docker
def test_a_prune_in_dev_leaves_prod_alone(two):
    dev, prod = two.dev[0], two.prod[0]
    for node in (dev, prod):
        node.docker("create", "--name", "stopped", "busybox")
        node.docker("volume", "create", "unused")
    dev.docker("system", "prune", "--force")
    dev.docker("volume", "prune", "--all", "--force")
    assert dev.api.get("/containers/stopped/json").status == dev.api.get("/volumes/unused").status == 404
    for path in ("/containers/stopped/json", "/volumes/unused", f"/networks/{MARKER}", f"/images/{MARKER}/json"):
        assert prod.api.get(path).status == 200, path
    prod.docker("rm", "stopped")


def test_a_restarted_node_knows_the_environments_of_nodes_that_are_down(two):
    one, other = two.dev
    run_on(one, other, "away")
    for each in two.nodes:
        each.kill_hard()
    try:
        one.start()
        wait_until(lambda: one.states().get(other.name) == "down", 30)
        assert environment_nodes(one, "dev") == [one.name, other.name]
        assert environment_nodes(one, "prod") == [each.name for each in two.prod]
        info = one.api.get("/info").body.decode()
        assert other.name in info and two.prod[0].name not in info
    finally:
        for each in two.nodes[1:]:
            each.start()
        await_agreement(two.nodes, 60)
    wait_until(lambda: "away" in one.containers())
    assert MARKER in two.prod[1].containers() and MARKER not in one.containers()
    one.docker("rm", "--force", "away")


def test_failover_stays_inside_the_environment(two):
    """One of prod's two nodes is no majority of prod, but the quorum is the cluster's."""
    rest, lost = two.prod
    name = f"{MARKER}-service"
    rest.docker("node", "update", "--availability", "pause", rest.name)
    rest.docker("service", "update", "--force", "--detach", name)
    rest.docker("run", "--detach", "--init", "--name", "heals", "--label", "io.drover.reschedule=on-node-failure",
                "busybox", "sleep", "1d")  # fmt: skip

    def runs_on(node):
        return [each["NodeID"] for each in running(rest, name).values()] == [node]

    lost_id, rest_id = lost.id(), rest.id()
    wait_until(lambda: runs_on(lost_id), 60)
    assert lost.has("heals")
    rest.docker("node", "update", "--availability", "active", rest.name)
    lost.host.cut()
    try:
        wait_until(lambda: rest.has("heals") and runs_on(rest_id), 120, what="the failover")
        assert not any(each.has("heals") for each in two.dev)
    finally:
        lost.host.mend()
        await_agreement(two.nodes, 60)
    wait_until(lambda: not lost.has("heals"), 60)


@pytest.mark.current_docker
def test_a_node_moves_only_when_it_is_empty_and_takes_nothing_along(two):
    staying, node = two.prod
    via = two.dev[0]

    def move(environment="dev"):
        return via.cli("node", "update", "--label-add", f"{LABEL}={environment}", node.name)

    assert "it does not exist" in move("nowhere").stderr.decode()
    networked(staying, node, f"{MARKER}-left", MARKER, HostConfig={"Binds": [f"{MARKER}-data:/data"]})
    error = move().stderr.decode()
    assert all(each in error for each in (f"{MARKER}-left", f"{MARKER}-data", "busybox:latest")), error

    staying.docker("rm", "--force", f"{MARKER}-left")
    staying.docker("node", "update", "--availability", "pause", node.name)
    for each in node.direct.docker("ps", "--all", "--quiet").split():
        staying.docker("rm", "--force", each)
    node.direct.docker("volume", "prune", "--all", "--force")
    node.direct.docker("image", "prune", "--all", "--force")
    node.direct.docker("build", "-", input=b"FROM scratch\nCOPY <<END /file\ntext\nEND\n")
    node.direct.docker("image", "prune", "--all", "--force")
    assert "still has build cache" in move().stderr.decode()
    node.direct.docker("builder", "prune", "--all", "--force")
    assert MARKER in node.api.get("/drover/history/events").body.decode()
    wait_until(lambda: move().returncode == 0, 30, what=lambda: move().stderr.decode())
    via.docker("node", "update", "--availability", "active", node.name)

    await_environments(two.nodes, dev=[*two.dev, node], prod=[staying])
    for path in (*LISTS, "/drover/history/events"):
        assert MARKER not in two.member.through(node).get(path).body.decode(), path
    assert node.name not in staying.api.get("/info").body.decode()
    wait_until(lambda: fetch(node, "http://127.0.0.1:8080/") == "dev", 30, what="dev's port")
    wait_until(lambda: fetch(node, "http://127.0.0.1/", "--header", "Host: shop.example") == "dev", 30,
               what="dev's host rule")  # fmt: skip
    via.docker("run", "--detach", "--init", "--name", "moved", "--network", "shop_default", "--label",
               f"io.drover.node={node.name}", "shop:1", "sleep", "1d")  # fmt: skip
    assert node.has("moved")
    get = ("exec", "moved", "wget", "-qO-", "http://web/")
    wait_until(lambda: via.cli(*get).stdout == b"dev\n", 30, what=lambda: via.cli(*get).stderr.decode())
    assert not reaches(via, "moved", MARKER)
    assert staying.api.get("/drover/network").json()["Peers"] == []
    assert "169.254.169.254" in inside(node, "nft", "list", "table", "inet", "drover-cloud-metadata")
