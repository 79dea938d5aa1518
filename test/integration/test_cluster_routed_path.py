"""With wireguard-go, TCP between containers crosses the mesh without VXLAN."""

import contextlib
import socket

import pytest

from harness.access import network_of
from harness.cluster import await_agreement, lose
from harness.container_sockets import socket_in
from harness.engine import wait_until
from harness.spanning import address, inside, networked, tidy

IPV6_MINHOPCOUNT, IP_MINTTL = 73, 21
PAYLOAD = bytes(range(256)) * 100


@pytest.fixture
def ends(cluster):
    one, _, three = cluster
    one.docker("network", "create", "--ipv6", "--subnet=10.77.0.0/24", "--subnet=fd77::/64", "app")
    networked(one, one, "client")
    one.docker("run", "--detach", "--init", "--name=server", f"--label=io.drover.node={three.name}",
               "--network=app", "--ip=10.77.0.9", "--ip6=fd77::9", "busybox", "sleep", "1d")
    try:
        if "tun type" not in inside(one, "ip", "-details", "link", "show", "drv-wg"):
            pytest.skip("the kernel has WireGuard")
        yield one, three
    finally:
        tidy(cluster)


@contextlib.contextmanager
def connection(near, far, target="10.77.0.9"):
    """Yields both ends. The server accepts only packets that have passed no router."""
    is_v6 = ":" in target
    family = socket.AF_INET6 if is_v6 else socket.AF_INET
    with socket_in(far, "server", family) as listener, socket_in(near, "client", family) as client:
        listener.setsockopt(*((socket.IPPROTO_IPV6, IPV6_MINHOPCOUNT) if is_v6 else (socket.IPPROTO_IP, IP_MINTTL)), 64)
        listener.listen()
        client.connect((target, listener.getsockname()[1]))
        server, peer = listener.accept()
        with server:
            assert peer == client.getsockname()
            server.settimeout(60)
            yield client, server


def tunneled_bytes(node):
    return sum(map(int, inside(node, "sh", "-c", "cat /sys/class/net/drv-v*/statistics/[rt]x_bytes").split()))


def exchange(pair):
    for sender, receiver in (pair, reversed(pair)):
        sender.sendall(PAYLOAD)
        with receiver.makefile("rb") as stream:
            assert stream.read(len(PAYLOAD)) == PAYLOAD


def await_routed(node, pair):
    def is_routed():
        before = tunneled_bytes(node)
        exchange(pair)
        return tunneled_bytes(node) - before < len(PAYLOAD)

    wait_until(is_routed, 20, every=0.2, what="the routed path in both directions")


def test_tcp_skips_the_tunnel_with_its_addresses_and_ttl(ends):
    for target in ("10.77.0.9", "fd77::9"):
        with connection(*ends, target) as pair:
            await_routed(ends[0], pair)


def test_a_connection_outlives_droverd_and_its_rules(ends, cluster):
    one, three = ends
    with connection(*ends) as pair:
        await_routed(one, pair)
        lose(three, [one])
        exchange(pair)
        inside(three, "nft", "delete table netdev drover_routed")
        exchange(pair)
        three.start()
        await_agreement(cluster)
        await_routed(one, pair)


def test_a_connection_outlives_the_mesh_device(ends):
    with connection(*ends) as pair:
        await_routed(ends[0], pair)
        inside(ends[0], "ip", "link", "delete", "drv-wg")
        await_routed(ends[0], pair)


def test_a_mac_address_moves_to_the_host_of_its_client(ends, cluster):
    one, two, three = cluster
    with connection(*ends) as pair:
        await_routed(one, pair)
    one.docker("rm", "--force", "server")
    for node in (two, one, three):
        one.docker("run", "--detach", "--init", "--name=server", f"--label=io.drover.node={node.name}",
                   "--network=app", "--mac-address=02:00:00:00:00:09", "busybox", "sleep", "1d")
        with connection(one, node, address(one, "server")) as pair:
            await_routed(one, pair)
        one.docker("rm", "--force", "server")


def test_a_packet_enters_only_the_network_and_block_of_its_sender(ends, cluster):
    one, two, three = cluster
    with connection(*ends) as pair:
        await_routed(one, pair)
    one.docker("network", "create", "other")
    networked(one, one, "stranger", "other")
    networked(one, three, "neighbor", "other")
    networked(one, two, "bystander")
    genuine, forged = address(one, "client"), [address(one, "stranger", "other"), address(one, "bystander")]

    def packet(source):
        """A reset, which conntrack ignores, so that the host does not masquerade it."""
        header = bytes.fromhex("45000028 00000000 40060000") + socket.inet_aton(source) + socket.inet_aton("10.77.0.9")
        return header + bytes.fromhex("00070007 00000000 00000000 50040000 00000000")

    with network_of(one.host):
        from_host = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW)
    from_host.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"drv-wg")
    with (from_host, socket_in(one, "client", kind=socket.SOCK_RAW, protocol=socket.IPPROTO_RAW) as from_container,
          socket_in(three, "server", kind=socket.SOCK_RAW, protocol=socket.IPPROTO_TCP) as capture):
        for sender in (from_host, from_container):
            for source in (*forged, genuine):
                sender.sendto(packet(source), ("10.77.0.9", 0))
        sources = []
        capture.settimeout(2)
        with contextlib.suppress(TimeoutError):
            while True:
                sources.append(capture.recvfrom(100)[1][0])
    assert sources == [genuine, genuine]
