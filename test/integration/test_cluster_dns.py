"""Names of containers on networks that span hosts: the same wherever one asks."""

import json
import re
import subprocess
import threading
import time
from pathlib import Path

import pytest

from harness.cluster import clustered, run_on
from harness.compose import Project
from harness.engine import at_once, wait_until
from harness.service_manager import ServiceManager
from harness.spanning import address, inside, networked, tidy

OUTSIDE = Path(__file__).parent / "harness/outside_names.py"
ASKER = Path(__file__).parent / "harness/ask_names.py"


@pytest.fixture(scope="module")
def outside(lab):
    """What a name server on the first host was asked for, a line each."""
    host = lab.hosts[0]
    server = subprocess.Popen(
        [*host.inside("net"), "/usr/bin/python3", OUTSIDE, host.address, "53"], stdout=subprocess.PIPE, text=True)  # fmt: skip
    asked = []
    reader = threading.Thread(target=lambda: asked.extend(iter(server.stdout.readline, "")))
    reader.start()
    yield asked
    server.kill()
    server.wait()
    reader.join()


@pytest.fixture(scope="module")
def cluster(lab, outside, workdir, config_dir):
    with clustered(lab, workdir, config_dir, "--dns-servers", lab.hosts[0].address) as nodes:
        yield nodes


@pytest.fixture(autouse=True)
def _tidy(cluster):
    yield
    tidy(cluster)


def look_up(node, container, name):
    """The addresses that a container on that node finds for a name."""
    done = node.direct.cli("exec", container, "nslookup", name)
    answers = done.stdout.decode().partition("Name:")[2]
    return sorted(re.findall(r"^Address(?: \d+)?: ([0-9.]+)", answers, re.MULTILINE))


def aliased(*names, network="app"):
    return {"NetworkingConfig": {"EndpointsConfig": {network: {"Aliases": list(names)}}}}


def test_every_name_of_a_container_is_known_on_every_host(cluster):
    one, two, three = cluster
    one.docker("network", "create", "app")
    for node in cluster:
        number = node.host.number
        networked(one, node, f"web{number}", Hostname=f"front{number}", **aliased("web", f"w{number}"))
    addresses = {each.host.number: address(one, f"web{each.host.number}") for each in cluster}
    ids = {each.host.number: one.containers()[f"web{each.host.number}"][0][:12] for each in cluster}
    for asker in cluster:
        container = f"web{asker.host.number}"
        for number, where in addresses.items():
            for name in (f"web{number}", f"front{number}", f"w{number}", ids[number], f"web{number}.app",
                         f"web{number}.drover.internal", f"w{number}.app.drover.internal"):  # fmt: skip
                assert look_up(asker, container, name) == [where], (asker.name, name)
        assert look_up(asker, container, "web") == sorted(addresses.values())
        assert look_up(asker, container, "nobody") == []
        explained = asker.api.get(f"/drover/dns?as={container}&name=web").json()
        assert len(explained["Containers"]) == 3 and all(each["Answered"] for each in explained["Containers"])


def test_who_is_not_on_a_network_knows_nothing_of_it(cluster):
    one, two, three = cluster
    for network in ("app", "back"):
        one.docker("network", "create", network)
        networked(one, two, f"db-{network}", network, **aliased("db", network=network))
        networked(one, three, f"asks-{network}", network)
    for network, other in (("app", "back"), ("back", "app")):
        at_once(lambda: look_up(three, f"asks-{network}", "db") == [address(one, f"db-{network}", network)])
        assert look_up(three, f"asks-{network}", f"db-{other}") == []
    one.docker("network", "connect", "--alias", "late", "app", "asks-back")
    at_once(lambda: look_up(three, "asks-back", "db-app") == [address(one, "db-app")])
    wait_until(lambda: look_up(two, "db-app", "late") == [address(one, "asks-back")], 2, what="a later alias")


def test_a_network_without_a_way_out_has_names(cluster):
    one, two, _ = cluster
    one.docker("network", "create", "--internal", "app")
    networked(one, one, "db")
    networked(one, two, "asks")
    wait_until(lambda: look_up(two, "asks", "db") == [address(one, "db")])
    time.sleep(3)  # longer than the lease of the fast path, on which older engines depend here
    assert look_up(two, "asks", "db") == [address(one, "db")]


def test_containers_may_serve_names_themselves(cluster):
    """At the same port: ours goes on answering, on their host and where their port is shared."""
    one, two, three = cluster
    one.docker("network", "create", "app")
    networked(one, one, "db")
    bindings = {f"53/{each}": [{"HostPort": "53"}] for each in ("udp", "tcp")}
    exposed = {each: {} for each in bindings}
    run_on(one, two, "names", ExposedPorts=exposed, HostConfig={"PortBindings": bindings, "Init": True})
    for node in cluster:
        networked(one, node, f"asks{node.host.number}")
    wait_until(lambda: "udp_53" in inside(three, "nft", "list", "table", "ip", "drover", check=False), 5, what="shared")
    for node in cluster:
        for _ in range(5):
            assert look_up(node, f"asks{node.host.number}", "db") == [address(one, "db")], node.name


def test_containers_learn_of_themselves(cluster):
    """As they did from Rancher's metadata service; port 80 stays free for containers."""
    one, two, _ = cluster
    one.docker("network", "create", "app")
    one.docker("network", "create", "--internal", "back")
    networked(one, one, "api")
    networked(one, two, "db", "back", ExposedPorts={"80/tcp": {}},
              HostConfig={"PortBindings": {"80/tcp": [{"HostPort": "80"}]}})  # fmt: skip
    wait_until(lambda: look_up(two, "db", "drover"))  # older engines need the fast path here
    for node, container, service in ((one, "api", "rancher-metadata"), (two, "db", "drover")):
        get = ("exec", container, "wget", "-qO-", f"http://{service}/latest/self")
        assert node.docker(*get[:-1], f"{get[-1]}/container/name") == container
        assert node.docker(*get[:-1], f"{get[-1]}/host/name") == node.name
    assert "db" not in one.docker("exec", "api", "wget", "-qO-", "http://drover/latest/containers")


def test_clients_see_what_they_asked_for(cluster):
    """As an engine shows it that was asked directly."""
    one, two, _ = cluster
    one.docker("network", "create", "app")
    assert two.direct.post("/networks/create", {"Name": "plain"}).status == 201

    def made(client, network, dns):
        body = {"Image": "busybox", "HostConfig": {"NetworkMode": network, **dns},
                "Labels": {"io.drover.node": two.name}, **aliased("db", network=network)}  # fmt: skip
        created = client.post("/containers/create", body)
        assert created.status == 201, created.body
        seen = client.get(f"/containers/{created.json()['Id']}/json").json()
        endpoint = seen["NetworkSettings"]["Networks"][network]
        aliases = [each for each in endpoint["Aliases"] if each != seen["Id"][:12]]
        return seen["HostConfig"]["Dns"], seen["HostConfig"]["DnsOptions"], aliases, endpoint["DriverOpts"]

    for dns in ({}, {"Dns": [], "DnsOptions": []}, {"Dns": ["192.0.2.1"], "DnsOptions": ["ndots:2", "rotate"]}):
        assert made(one.api, "app", dns) == made(two.direct, "plain", dns)
    # It keeps them, and may keep its address, when it leaves its network and comes back.
    one.docker("create", "--name", "back", "--network", "app", "--dns", "192.0.2.1", "busybox", "true")
    before = one.api.get("/containers/back/json").json()["HostConfig"]["Dns"]
    one.docker("network", "disconnect", "app", "back")
    one.docker("network", "connect", "app", "back")
    assert one.api.get("/containers/back/json").json()["HostConfig"]["Dns"] == before == ["192.0.2.1"]


def test_only_what_serves_is_found(cluster):
    one, two, three = cluster
    one.docker("network", "create", "app")
    networked(one, three, "asks")
    check = {"Test": ["CMD", "test", "-e", "/well"], "Interval": 10**8, "Timeout": 10**10, "Retries": 1}
    for node in (one, two):
        networked(one, node, f"db{node.host.number}", Healthcheck=check, **aliased("db"))
    both = sorted(address(one, f"db{number}") for number in (1, 2))
    assert look_up(three, "asks", "db") == both, "while nobody is healthy, all"
    one.docker("exec", "db1", "touch", "/well")
    wait_until(lambda: look_up(three, "asks", "db") == [address(one, "db1")], 10, what="the healthy one alone")
    two.docker("exec", "db2", "touch", "/well")
    wait_until(lambda: look_up(three, "asks", "db") == both, 10, what="both")
    one.docker("pause", "db1")
    wait_until(lambda: look_up(three, "asks", "db") == [address(one, "db2")], 2, what="without the paused one")
    one.docker("unpause", "db1")
    one.docker("kill", "db2")
    wait_until(lambda: look_up(three, "asks", "db") == [address(one, "db1")], 2, what="without the dead one")


def test_names_of_a_dead_host_go_with_it(cluster):
    one, two, three = cluster
    one.docker("network", "create", "app")
    for node in cluster:
        networked(one, node, f"web{node.host.number}", **aliased("web"))
    left = sorted(address(one, f"web{number}") for number in (1, 3))
    two.kill_hard()
    wait_until(lambda: look_up(three, "web3", "web") == left, 10, what="without the dead host's")
    two.start()
    wait_until(lambda: len(look_up(three, "web3", "web")) == 3, 10, what="with it again")
    wait_until(lambda: len(look_up(two, "web2", "web")) == 3, 10, what="there, too")


def test_other_names_are_asked_of_other_servers(cluster, outside, lab):
    one, two, three = cluster
    one.docker("network", "create", "app")
    networked(one, two, "asks")
    networked(one, three, "chose", HostConfig={"Dns": ["192.0.2.1"]})
    for _ in range(3):
        assert look_up(two, "asks", "www.example") == ["192.0.2.7"]
    assert outside.count("www.example 1\n") == 1, "it is remembered"
    assert look_up(two, "asks", "www.nowhere") == []
    assert look_up(three, "chose", "asks") == [address(one, "asks")], "the cluster's names it knows all the same"
    assert look_up(three, "chose", "www2.example") == [], "and for others it asks the server that it was given"
    assert "www2.example 1\n" not in outside
    assert "asks 1\n" not in outside, "nobody hears of the cluster's names"


def test_who_joins_a_network_later_finds_the_others(cluster, outside):
    one, two, three = cluster
    one.docker("network", "create", "app")
    networked(one, three, "web", **aliased("shop"))
    run_on(one, two, "late")
    assert look_up(two, "late", "web") == []
    one.docker("network", "connect", "--alias", "guest", "app", "late")
    for name in ("web", "shop"):
        wait_until(lambda: look_up(two, "late", name) == [address(one, "web")], 5, what=name)
    assert look_up(three, "web", "guest") == [address(one, "late")]
    assert look_up(two, "late", "late.example") == ["192.0.2.7"], "and all other names"
    one.docker("network", "disconnect", "app", "late")
    wait_until(lambda: "drover_names" not in inside(two, "nft", "list", "tables"), 5, what="the rule is gone")


def test_other_names_are_known_while_droverd_is_away(cluster):
    one, two, _ = cluster
    one.docker("network", "create", "app")
    networked(one, two, "asks")
    two.kill_hard()
    assert look_up(two, "asks", "away.example") == ["192.0.2.7"]
    two.start()
    wait_until(lambda: look_up(two, "asks", "asks.app") == [address(one, "asks")], 10, what="the cluster's names again")


@pytest.mark.parametrize("which", ["1.29", "v2"])
def test_a_compose_project_over_several_hosts_works_as_on_one(cluster, request, which, tmp_path):
    program = ["docker-compose"] if which == "1.29" else request.getfixturevalue("compose_v2")
    one, two, three = cluster
    node = "      io.drover.node: {}\n"
    (tmp_path / "docker-compose.yml").write_text(
        'version: "2.4"\nservices:\n'
        "  web:\n    image: busybox\n    init: true\n    scale: 3\n"
        """    command: sh -c 'mkdir /w; hostname > /w/index.html; exec httpd -f -h /w'\n"""
        "    labels:\n      io.drover.affinity: service != web\n"
        "  api:\n    image: busybox\n    init: true\n    depends_on: [web]\n    command: sleep 1d\n"
        "    labels:\n" + node.format(three.name) + "    networks:\n      default:\n        aliases: [gate]\n"
        "  worker:\n    image: busybox\n    init: true\n    depends_on: [api]\n"
        "    command: sh -c 'ping -c 1 web && ping -c 1 gate && exec sleep 1d'\n"
        "    labels:\n" + node.format(two.name))  # fmt: skip
    projects = [Project(program, one.api, name, tmp_path / "docker-compose.yml") for name in ("shop", "shop2")]
    try:
        for project in projects:
            project.run("up", "-d")
        for project in projects:
            wait_until(lambda: project.run("logs", "worker").count("1 packets received") == 2, 20,
                       what="what a container depends on has names when it starts")  # fmt: skip
            entries = [each for each in one.api.get("/containers/json").json()
                       if each["Labels"].get("com.docker.compose.project") == project.name]  # fmt: skip
            webs = [each for each in entries if each["Labels"]["com.docker.compose.service"] == "web"]
            [api] = [each["Id"] for each in entries if each["Labels"]["com.docker.compose.service"] == "api"]
            network = f"{project.name}_default"
            wanted = sorted(each["NetworkSettings"]["Networks"][network]["IPAddress"] for each in webs)
            assert len(wanted) == 3
            assert look_up(three, api, "web") == wanted
            assert look_up(three, api, f"web.{project.name}") == wanted
            pages = set()
            wait_until(lambda: pages.add(three.cli("exec", api, "wget", "-qO-", "http://web").stdout.decode().strip())
                       or pages >= {each["Id"][:12] for each in webs}, 30, what="each serves")  # fmt: skip
        ids = {each["Id"] for each in one.api.get("/containers/json").json()}
        projects[0].run("up", "-d")
        assert {each["Id"] for each in one.api.get("/containers/json").json()} == ids, "a second up changes nothing"
    finally:
        for project in projects:
            project.run("down", "-t", "1", check=False)


def test_links_reach_containers_of_other_hosts(cluster):
    """And are shown as an engine shows them, which would refuse them."""
    one, two, three = cluster
    one.docker("network", "create", "app")
    networked(one, two, "db", ExposedPorts={"5432/tcp": {}}, Env=["PGDATA=/data"])
    wanted = address(one, "db")
    on = ("--label", f"io.drover.node={three.name}", "--network", "app", "--label", "io.drover.link.env=true")
    one.docker("run", "--detach", "--init", "--name", "web", *on, "--link", "db:store", "busybox", "sleep", "1d")
    variables = one.docker("exec", "web", "env").splitlines()
    assert {f"STORE_PORT_5432_TCP=tcp://{wanted}:5432", "STORE_NAME=/web/store", "STORE_ENV_PGDATA=/data"} <= {*variables}
    assert three.has("web")
    assert look_up(three, "web", "store") == [wanted]
    networked(one, three, "other")
    assert look_up(three, "other", "store") == []
    seen = one.api.get("/containers/web/json").json()
    assert seen["HostConfig"]["Links"] == ["/db:/web/store"]
    assert seen["NetworkSettings"]["Networks"]["app"]["DriverOpts"] is None
    # Of one that nobody has the engine says what it says without us.
    two.direct.docker("network", "create", "plain")
    for network, client in (("app", one), ("plain", two.direct)):
        made = client.cli("create", "--name", f"on-{network}", "--network", network, "--link", "nobody:store", "busybox")
        assert (made.returncode, made.stderr) == (0, b""), network


def test_services_stand_for_others_and_have_sidekicks(cluster, tmp_path):
    """What Rancher's dns-service and external-service did, by labels on containers that need not run."""
    one, two, three = cluster
    stands = '  {}:\n    image: busybox\n    command: "true"\n    labels:\n      io.drover.{}\n'
    runs = "  {}:\n    image: busybox\n    init: true\n    command: sleep 1d\n    scale: {}\n    labels:\n      io.drover.{}\n"
    (tmp_path / "docker-compose.yml").write_text(
        'version: "2.4"\nservices:\n' + stands.format("store", "alias-of: db, log")
        + stands.format("mail", "external: mail.example") + stands.format("nas", "external: 192.0.2.9")
        + runs.format("db", 1, f"node: {one.name}") + runs.format("asks", 1, f"node: {three.name}")
        + runs.format("web", 2, "sidekicks: log") + runs.format("log", 2, "spread-by: none"))  # fmt: skip
    project = Project(["docker-compose"], one.api, "shop", tmp_path / "docker-compose.yml")
    try:
        project.run("up", "-d")
        where = {each["Names"][0][1:]: each["NetworkSettings"]["Networks"]["shop_default"]["IPAddress"]
                 for each in one.api.get("/containers/json").json()}  # fmt: skip
        logs = sorted(where[f"shop_log_{number}"] for number in (1, 2))
        for name, wanted in {"store": sorted([where["shop_db_1"], *logs]), "mail": ["192.0.2.7"], "nas": ["192.0.2.9"],
                             "log.web": logs, "log.web.shop": logs, "log.db": [],
                             "tasks.log": logs}.items():  # fmt: skip
            wait_until(lambda: look_up(three, "shop_asks_1", name) == wanted, 2, what=f"{name} is {wanted}")
        for number in (1, 2):
            home = next(each for each in cluster if each.has(f"shop_web_{number}"))
            assert look_up(home, f"shop_web_{number}", "log") == [where[f"shop_log_{number}"]], "its own"
    finally:
        project.run("down", "-t", "1", check=False)


def test_a_container_is_known_elsewhere_when_its_start_returns(cluster, note):
    one, two, three = cluster
    one.docker("network", "create", "app")
    networked(one, three, "asks")
    took = []
    for number in range(20):
        networked(one, two, f"new{number}")
        began = time.monotonic()
        wait_until(lambda: look_up(three, "asks", f"new{number}"), 5, what="found")
        took.append(time.monotonic() - began)
    took.sort()
    note(f"a new container's name is found on another host {took[10] * 1000:.0f} ms after its start, "
         f"at most {took[-1] * 1000:.0f} ms, the look-up's own time included")  # fmt: skip


def asking(node, container, *arguments):
    """harness/ask_names.py in that container's network."""
    state = node.direct.get(f"/containers/{container}/json").json()["State"]
    host = [*node.host.inside("pid", "mount"), "nsenter", "--target", str(state["Pid"]), "--net"]
    return subprocess.Popen([*host, "/usr/bin/python3", ASKER, *map(str, arguments)], stdout=subprocess.PIPE, text=True)


def test_names_hold_while_droverds_are_replaced(cluster, note):
    """A thousand questions a second, while each droverd is killed and started again and containers come and go."""
    one = cluster[0]
    one.docker("network", "create", "app")
    for node in cluster:
        networked(one, node, f"web{node.host.number}", **aliased("web"))
    wanted = {f"web{node.host.number}": [address(one, f"web{node.host.number}")] for node in cluster}
    wanted["web"] = sorted(each for [each] in wanted.values())
    askers = {node: asking(node, f"web{node.host.number}", 15, 350, *wanted) for node in cluster}
    for node in cluster:
        via = cluster[node.host.number % 3]
        for number in range(3):
            networked(via, via, f"passing{number}", **aliased("passing"))
        node.kill_hard()
        node.start()
        for number in range(3):
            via.docker("rm", "--force", f"passing{number}")
    longest = 0
    for node, asker in askers.items():
        told = json.loads(asker.communicate(timeout=60)[0])
        for name, each in told.items():
            assert each["addresses"] == wanted[name], (node.name, name, told)
            longest = max(longest, each["silence"])
    note(f"names while each droverd was killed and started again: {longest * 1000:.0f} ms without an answer at most")
    assert longest < 5


def test_who_asks_while_droverd_starts_again_waits(cluster, tmp_path, note):
    one, two, three = cluster
    one.docker("network", "create", "app")
    networked(one, two, "web")
    networked(one, three, "asks")
    with ServiceManager(tmp_path / "notify") as three.manager:
        three.stop()
        three.start()
        wait_until(lambda: len(three.manager.sockets) == 2, what="the sockets are kept")
        for end in (three.kill_hard, three.stop):
            wait_until(lambda: look_up(three, "asks", "web"), 10, what="the name")
            asker = asking(three, "asks", 6, 30, "web")
            time.sleep(2)
            end()
            three.start()
            told = json.loads(asker.communicate(timeout=30)[0])["web"]
            assert told["addresses"] == [address(one, "web")]
            note(f"names while droverd started again under systemd: answered after {told['took'] * 1000:.0f} ms at most")
            # The last may be on its way.
            assert told["answered"] >= told["asked"] - 1 and told["asked"] > 100
    three.manager = None
