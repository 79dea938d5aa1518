"""Who can reach a container's unpublished ports. A drover network must be as closed as the engine's own."""

import contextlib
import ipaddress

import pytest

from harness.cluster import form
from harness.engine import wait_until
from harness.spanning import inside, networked, tidy

SERVE = ("sh", "-c", "echo here >/tmp/index.html; httpd -p 81 -h /tmp; exec httpd -f -p 80 -h /tmp")
ENGINES = {"28-classic": 1, "28-containerd": 2, "20.10": 3}
UNPROTECTED = [f"--opt=com.docker.network.bridge.gateway_mode_ipv{each}=nat-unprotected" for each in (4, 6)]


def lan_address(host, version):
    return host.address if version == 4 else f"fd00:98::{host.number}"


def addresses(node, container, network):
    endpoint = node.direct.get(f"/containers/{container}/json").json()["NetworkSettings"]["Networks"][network]
    return [ipaddress.ip_address(endpoint[key]) for key in ("IPAddress", "GlobalIPv6Address")]


def url(address, port):
    return f"http://[{address}]:{port}/" if ":" in str(address) else f"http://{address}:{port}/"


def fetch(host, address, port):
    return host.run("sh", "-c", f"curl -sgm1 '{url(address, port)}' || true").strip()


@contextlib.contextmanager
def routed(outsider, target, via):
    """The outsider has a route to the container through its host."""
    route = (str(target), "via", lan_address(via, target.version))
    outsider.run("ip", "route", "add", *route)
    try:
        yield
    finally:
        outsider.run("ip", "route", "del", *route)


@pytest.fixture(params=ENGINES)
def lan(request, lab, start_node):
    """Returns the node under test, a second node, and a machine that is no node. The LAN has IPv6."""
    first = ENGINES[request.param]
    numbers = [(first + step - 1) % 3 + 1 for step in range(3)]
    with contextlib.ExitStack() as stack:
        for host in lab.hosts:
            own = (f"{lan_address(host, 6)}/64", "dev", "eth0")
            host.run("ip", "address", "add", *own, "nodad")
            stack.callback(host.run, "ip", "address", "del", *own)
        nodes = [start_node(number) for number in numbers[:2]]
        form(nodes)
        yield (*nodes, lab.hosts[numbers[2] - 1])
        tidy(nodes)


def test_unpublished_ports_are_closed_to_the_lan_and_to_other_networks(lan):
    node, peer, outsider = lan
    node.docker("network", "create", "--ipv6", "app")
    networked(node, node, "web", "app", *SERVE, ExposedPorts={"80/tcp": {}},
              HostConfig={"PortBindings": {"80/tcp": [{"HostPort": "8080"}]}})  # fmt: skip
    networked(node, peer, "member")
    node.direct.docker("run", "--detach", "--init", "--name", "stranger", "busybox", "sleep", "1d")
    targets = addresses(node, "web", "app")

    def fetch_from(host, container, address):
        return host.direct.cli("exec", container, "timeout", "1", "wget", "-qO-", url(address, 81)).stdout.strip()

    def check():
        wait_until(lambda: fetch(outsider, node.host.address, 8080) == "here", what="the published port")
        assert fetch_from(node, "stranger", targets[0]) == b""
        for target in targets:
            wait_until(lambda: fetch_from(peer, "member", target) == b"here", what=f"{target} from its network")
            with routed(outsider, target, node.host):
                assert fetch(outsider, target, 81) == "", f"{target} is open"

    check()
    node.stop()
    check()
    node.start()
    wait_until(lambda: "web" in node.containers() and "member" in node.containers())


@pytest.mark.current_docker
@pytest.mark.parametrize("lan", ["28-classic"], indirect=True)
def test_a_network_that_asks_to_be_unprotected_is_open(lan):
    """This also proves that the outsider's route works."""
    node, _, outsider = lan
    node.docker("network", "create", "--ipv6", *UNPROTECTED, "app")
    networked(node, node, "web", "app", *SERVE)
    for target in addresses(node, "web", "app"):
        with routed(outsider, target, node.host):
            wait_until(lambda: fetch(outsider, target, 81) == "here", what=f"{target} is open")


@pytest.mark.current_docker
@pytest.mark.parametrize("lan", ["28-classic"], indirect=True)
def test_an_isolated_network_gives_its_host_no_address(lan):
    node, _, _ = lan
    options = ("--internal", "--opt", "com.docker.network.bridge.gateway_mode_ipv4=isolated", "--subnet", "10.9.0.0/24")
    created = node.cli("network", "create", *options, "closed")
    assert created.returncode == 0, created.stderr
    node.docker("run", "--detach", "--init", "--network", "closed", "busybox", "sleep", "1d")
    assert "10.9.0." not in inside(node, "ip", "-o", "address")
    assert b"isolated" in node.cli("network", "create", "--driver", "overlay", *options, "spanning").stderr
