"""A container behind a published port sees the address of its client, through every node."""

import contextlib
import ipaddress
import itertools
import socket

import pytest

from harness.access import network_of
from harness.cluster import clustered, lose
from harness.engine import wait_until
from harness.outside import ADDRESSES, Outsider
from harness.services import await_running, cleaned, service
from harness.spanning import inside, tidy

MESH = ipaddress.ip_network("169.254.192.0/18")
# Responds to each line with the client's address and the line, by TCP and UDP at port 80.
SERVER = """
import socket, socketserver, threading
class Stream(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            self.wfile.write(self.client_address[0].removeprefix("::ffff:").encode() + b" " + line)
class Datagram(socketserver.DatagramRequestHandler):
    handle = Stream.handle
socketserver.TCPServer.address_family = socket.AF_INET6
threading.Thread(target=socketserver.ThreadingUDPServer(("::", 80), Datagram).serve_forever).start()
socketserver.ThreadingTCPServer(("::", 80), Stream).serve_forever()
"""
COMMAND = ("chroot", "/host", "/usr/bin/python3", "-c", SERVER)
OPTIONS = ("--mount", "type=bind,source=/,target=/host,readonly", "-p", "8080:80", "-p", "8080:80/udp")


@pytest.fixture(scope="module")
def lab(uniform_lab):
    return uniform_lab


@pytest.fixture(scope="module", params=["on", "off"], ids=["encrypted", "unencrypted"])
def cluster(request, lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, f"--network-encryption={request.param}") as nodes:
        for node in nodes:
            node.host.run("sysctl", "net.ipv4.conf.all.rp_filter=1", "net.ipv6.conf.all.forwarding=1")
        yield nodes
        for node in nodes:
            node.host.run("sysctl", "net.ipv4.conf.all.rp_filter=0")


@pytest.fixture
def client(cluster):
    """Plugged into the first two hosts. The third has no route to it."""
    with Outsider(cluster[0].host, cluster[1].host) as outsider, cleaned(cluster):
        yield outsider
    tidy(cluster)


def container_on(node, *options):
    node.docker("run", "--detach", "--init", "--name=server", f"--label=io.drover.node={node.name}",
                "--label=io.drover.drain-timeout=0s", *OPTIONS, *options, "busybox", *COMMAND)


def task_on(node, *options):
    service(node, "server", "--constraint", f"node.hostname=={node.name}", *OPTIONS, *options, command=COMMAND)
    await_running(node, "server", 1, 60)


def peer_of(connection, padding=0):
    """Returns the address that the server sees."""
    connection.sendall(b"x" * padding + b"\n")
    with connection.makefile("rb") as stream:
        response = stream.readline()
    if not response:  # the engine's userland proxy accepts connections before the server listens
        raise ConnectionError("closed without a response")
    address, line = response.split(b" ")
    assert len(line) == padding + 1
    return address.decode()


def seen(connect, *args, **options):
    """Returns the address that the server sees, once it responds."""
    def attempt():
        with contextlib.suppress(OSError), connect(*args, **options) as connection:
            return peer_of(connection)

    return wait_until(attempt, 30, every=0.2, what=f"a response for {args} {options}")


def from_host(host, address):
    with network_of(host):
        return socket.create_connection((address, 8080), timeout=3)


@pytest.mark.parametrize("start", [container_on, task_on])
def test_the_server_sees_an_outside_client(cluster, client, start):
    one, two, three = cluster
    one.docker("network", "create", "--driver=overlay", "--attachable", "--ipv6", "dual")
    start(three, "--network=dual")
    for node, version, protocol in itertools.product((one, two), (4, 6), ("tcp", "udp")):
        address = seen(client.connect, node.host, 8080, version, protocol)
        with client.connect(node.host, 8080, version, protocol) as connection:
            with_large_request = peer_of(connection, 1_000_000 if protocol == "tcp" else 1200)
        # Without ip6tables, the engine's userland proxy serves a container's IPv6 port, from any address of its host.
        if version == 4 or start is task_on or "-N DOCKER" in inside(three, "ip6tables", "-S"):
            assert address == with_large_request == ADDRESSES[version], (node.name, version, protocol)
    assert seen(from_host, two.host, one.host.address) == two.host.address


def test_replicas_on_one_host_see_an_outside_client(cluster, client):
    one, _, three = cluster
    one.docker("network", "create", "--ipv6", "dual")
    for name in ("first", "second"):
        three.docker("run", "--detach", "--init", f"--name={name}", f"--label=io.drover.node={three.name}", *OPTIONS,
                     "--label=com.docker.compose.project=shop", "--label=com.docker.compose.service=web",
                     "--network=dual", "busybox", *COMMAND)
    one.docker("rm", "--force", "first")
    for version, protocol in itertools.product((4, 6), ("tcp", "udp")):
        assert seen(client.connect, one.host, 8080, version, protocol) == ADDRESSES[version]


def test_a_host_that_does_not_forward_ipv6_refuses_it(cluster, client):
    one, _, three = cluster
    one.host.run("sysctl", "net.ipv6.conf.all.forwarding=0")
    try:
        container_on(three)
        seen(client.connect, one.host, 8080)
        with pytest.raises(ConnectionRefusedError):
            client.connect(one.host, 8080, 6)
    finally:
        one.host.run("sysctl", "net.ipv6.conf.all.forwarding=1")


def test_a_task_sees_a_client_of_its_own_host(cluster, client):
    task_on(cluster[0])
    assert seen(client.connect, cluster[0].host, 8080) == ADDRESSES[4]


def test_a_container_without_ipv6_serves_ipv6_clients(cluster, client):
    container_on(cluster[2])
    for protocol in ("tcp", "udp"):
        assert ipaddress.ip_address(seen(client.connect, cluster[0].host, 8080, 6, protocol)).version == 4


def test_one_source_port_reaches_a_container_through_two_nodes(cluster, client):
    one, two, three = cluster
    container_on(three)
    for node in (one, two):
        seen(client.connect, node.host, 8080)
    for protocol in ("tcp", "udp"):
        with (client.connect(one.host, 8080, 4, protocol, source_port=4000) as first,
              client.connect(two.host, 8080, 4, protocol, source_port=4000) as second):
            assert [peer_of(each) for each in (first, second, first)] == [ADDRESSES[4]] * 3


@pytest.mark.parametrize("start, node", [(container_on, 2), (task_on, 2), (task_on, 0)])
def test_a_label_restores_source_nat(cluster, client, start, node):
    start(cluster[node], f"--{'container-' * (start is task_on)}label=io.drover.publish.source=nat")
    assert ipaddress.ip_address(seen(client.connect, cluster[0].host, 8080)) in MESH


@pytest.mark.parametrize("flags", [["label"], ["container-label"], ["label", "container-label"]], ids="+".join)
def test_the_label_on_a_service_alone_causes_a_warning(cluster, flags):
    with cleaned(cluster):
        done = cluster[0].cli("service", "create", "--detach", "--no-resolve-image", "--replicas=0",
                              *(f"--{each}=io.drover.publish.source=nat" for each in flags), "busybox")
    assert done.returncode == 0, done.stderr
    assert (b"use --container-label" in done.stderr) == (flags == ["label"])


@pytest.mark.parametrize("start", [container_on, task_on])
def test_clients_inside_the_cluster_get_a_mesh_address(cluster, client, start):
    one, _, three = cluster
    start(three)
    for host, address in ((one.host, "127.0.0.1"), (one.host, one.host.address), (three.host, one.host.address)):
        assert ipaddress.ip_address(seen(from_host, host, address)) in MESH
    one.docker("network", "create", "app")
    for network in ("bridge", "app"):
        output = one.docker("run", "--rm", f"--label=io.drover.node={one.name}", f"--network={network}", "busybox",
                            "sh", "-c", f"echo | nc {one.host.address} 8080")
        assert ipaddress.ip_address(output.strip()) in MESH


def test_a_forged_source_is_no_neighbor_and_the_tunnel_leads_nowhere_else(cluster, client):
    one, _, three = cluster
    one.docker("network", "create", "--subnet=10.77.0.0/24", "app")
    container_on(three, "--network=app")
    seen(client.connect, one.host, 8080)
    # The first host has no part of the network, so it can route replies to such a client.
    for forged in ("10.77.0.99", "169.254.127.254"):
        client.ip(f"address add {forged} dev lo")
        one.host.run("ip", "route", "add", forged, "via", "203.0.113.6")
        address = seen(client.connect, one.host, 8080, source=forged)
        assert address != forged and ipaddress.ip_address(address) in MESH

    tunnel = inside(three, "ip", "-4", "-brief", "address", "show", "drv-clients").split()[2].partition("/")[0]
    client.ip(f"route add {tunnel} via {client.entry(one.host, 4)} src {ADDRESSES[4]}")
    with network_of(client), pytest.raises(TimeoutError):
        socket.create_connection((tunnel, 8080), timeout=2)


def test_addresses_stay_while_droverd_is_stopped_and_starts(cluster, client):
    one, two, three = cluster
    container_on(three)
    seen(client.connect, one.host, 8080)
    with client.connect(one.host, 8080) as lasting:
        def check(times):
            for _ in range(times):
                with client.connect(one.host, 8080) as connection:
                    assert peer_of(connection) == peer_of(lasting) == ADDRESSES[4]

        for node in (one, three):
            lose(node, [two])
            check(10)
            node.start()
            check(500)
            wait_until(lambda: set(two.states().values()) == {"ready"}, 30, what="the node is back")


def test_removed_routing_rules_come_back(cluster, client):
    one, _, three = cluster
    container_on(three)
    seen(client.connect, one.host, 8080)
    three.host.run("ip", "rule", "flush", "priority", "21")
    assert seen(client.connect, one.host, 8080) == ADDRESSES[4]
    three.host.run("ip", "link", "delete", "drv-clients")
    assert seen(client.connect, one.host, 8080) == ADDRESSES[4]
