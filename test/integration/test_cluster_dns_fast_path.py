"""A container that sends many DNS queries gets its responses from droverd, without the engine's forwarder."""

import contextlib
import os
import re
import select
import signal
import socket
import subprocess

import pytest

from harness import ask_names, outside_names
from harness.ask_names import addresses, question
from harness.cluster import await_agreement, clustered
from harness.container_sockets import namespace_of, socket_in
from harness.engine import wait_until
from harness.spanning import address, networked, tidy

METRICS = "127.0.0.1:9399"


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    host = lab.hosts[0]
    command = [*host.inside("net"), "/usr/bin/python3", outside_names.__file__, host.address, "53"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as upstream:
        try:
            flags = f"--dns-servers={host.address}", f"--metrics-listen={METRICS}"
            with clustered(lab, workdir, config_dir, *flags) as nodes:
                yield nodes
        finally:
            upstream.kill()


class Client:
    """Queries from the container "client", with one socket for all of them."""

    def __init__(self, node):
        self.node = node
        self.socket = socket_in(node, "client", kind=socket.SOCK_DGRAM)
        self.socket.connect(ask_names.SERVER)

    def resolve(self, name):
        self.socket.send(question(1, name))
        return sorted(addresses(self.socket.recv(4096)))

    def fast_responses(self):
        text = self.node.host.run("curl", "--silent", f"http://{METRICS}/metrics")
        return float(re.search(r"^drover_dns_fast_path_responses_total (.+)", text, re.M)[1])

    def is_fast(self, name="far"):
        before = self.fast_responses()
        for _ in range(110):
            self.resolve(name)
        return self.fast_responses() > before

    def await_fast(self, name="far"):
        wait_until(lambda: self.is_fast(name), 20, what=f"the fast path for {name}")


@pytest.fixture(params=[0, 2], ids=["first", "third"])
def client(request, cluster):
    """In the mixed lab, the third host has Engine 20.10."""
    node = cluster[request.param]
    node.docker("network", "create", "app")
    networked(node, cluster[1], "far", Hostname="twin")
    networked(node, node, "client", Hostname="twin")
    client = Client(node)
    with client.socket:
        wait_until(lambda: client.resolve("far"), what="the name of the other container")
        yield client
    tidy(cluster)


def test_responses_equal_those_through_the_engine(client):
    node = client.node
    expected = {"far": [address(node, "far")], "client.app": [address(node, "client")],
                "twin": [address(node, "client")], "www.example": ["192.0.2.7"], "unknown": []}
    assert {name: client.resolve(name) for name in expected} == expected
    client.await_fast()
    client.await_fast("www.example")
    assert {name: client.resolve(name) for name in expected} == expected
    assert client.resolve("uncached.example") == ["192.0.2.7"]


def test_other_networks_stay_hidden_and_bad_queries_do_no_harm(client, cluster):
    client.node.docker("network", "create", "other")
    networked(client.node, cluster[1], "hidden", "other")
    client.await_fast()
    with socket_in(client.node, "client", kind=socket.SOCK_DGRAM) as bad:
        for message in (b"", b"x", b"\1" * 12, b"\xff" * 40, question(1, "far")[:-3], bytes(9000)):
            bad.sendto(message, ask_names.SERVER)
    assert client.resolve("hidden") == []
    client.await_fast()


def test_the_container_can_still_listen_on_port_53(client):
    client.await_fast()
    with socket_in(client.node, "client", kind=socket.SOCK_DGRAM) as server:
        server.bind(("", 53))
        server.sendto(question(1, "far"), ("127.0.0.1", 53))
        assert server.recv(512) == question(1, "far")
        client.await_fast()


def test_it_follows_a_restart_and_ends_on_a_network_of_the_engine(client):
    node = client.node
    client.await_fast()
    node.docker("restart", "client")
    restarted = Client(node)
    with restarted.socket:
        restarted.await_fast()
        node.direct.docker("network", "create", "local")
        node.direct.docker("network", "connect", "local", "client")
        wait_until(lambda: not restarted.is_fast(), what="the end of the fast path")


def test_the_helper_accepts_only_a_network_namespace(client):
    def call(*paths):
        with contextlib.ExitStack() as stack:
            ours, theirs = map(stack.enter_context, socket.socketpair())
            socket.send_fds(ours, [b"\0"], [stack.enter_context(open(each)).fileno() for each in paths])
            program = os.readlink(f"/proc/{client.node.process.pid}/exe")
            done = subprocess.run([program, "dns-helper"], stdin=theirs, capture_output=True, text=True)
            if done.returncode:
                return done.stderr
            with socket.socket(fileno=socket.recv_fds(ours, 1, 1)[1][0]) as opened:
                return opened.getsockname()[0]

    assert call(namespace_of(client.node, "client")) == "127.0.0.11"
    assert "expects one network namespace" in call()
    assert "cannot enter" in call("/dev/null")
    assert "cannot enter" in call(f"/proc/{client.node.host.holder()}/ns/mnt")


# Last, because a droverd that is killed just after a create keeps its claim on the name for a while.
@pytest.mark.parametrize("client", [0], indirect=True)
def test_the_engine_takes_over_when_droverd_is_killed_or_hangs(client, cluster):
    node, own = client.node, [address(client.node, "client")]
    client.await_fast()
    node.kill_hard()
    assert client.resolve("client") == own
    assert client.resolve("www.example") == ["192.0.2.7"]
    node.start()
    await_agreement(cluster)
    client.await_fast()

    def is_answered():
        client.socket.send(question(1, "client"))
        return select.select([client.socket], [], [], 0.2)[0]

    node.process.send_signal(signal.SIGSTOP)
    try:
        wait_until(is_answered, 4, what="a response of the engine")
        assert addresses(client.socket.recv(4096)) == own
    finally:
        node.process.send_signal(signal.SIGCONT)
    await_agreement(cluster)
