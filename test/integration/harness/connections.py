"""Connections between containers, made by the test process inside their network namespaces."""

import contextlib
import select
import socket
import threading

from harness.access import network_of
from harness.container_sockets import socket_in
from harness.engine import wait_until
from harness.outside import ADDRESSES
from harness.spanning import networked

KINDS = {"tcp": socket.SOCK_STREAM, "udp": socket.SOCK_DGRAM}
# A denial can only be seen as silence. Each test also has a control, which waits much longer.
SILENCE = 0.25


def family_of(address):
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def responds(client, address, patience=SILENCE):
    """Returns whether a message from this socket to the address comes back."""
    with client:
        client.settimeout(patience)
        try:
            client.connect(address)
            client.send(b"hello")
            return client.recv(16) == b"hello"
        except OSError:
            return False


class Echo:
    """Returns each message that arrives at its sockets, and keeps the datagrams."""

    def __init__(self):
        self.sockets, self.datagrams, self.is_open = [], [], True
        self.thread = threading.Thread(target=self._serve)
        self.thread.start()

    def close(self):
        self.is_open = False
        self.thread.join()
        for each in self.sockets:
            each.close()

    def _serve(self):
        while self.is_open:
            for each in select.select(self.sockets, [], [], 0.02)[0]:
                with contextlib.suppress(OSError):
                    self._respond(each)

    def _respond(self, ready):
        if ready.type == socket.SOCK_DGRAM:
            message, sender = ready.recvfrom(64)
            self.datagrams.append(message)
            ready.sendto(message, sender)
        elif ready.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN):
            self.sockets.append(ready.accept()[0])
        elif message := ready.recv(64):
            ready.send(message)
        else:
            self.sockets.remove(ready)
            ready.close()


class Box:
    """A running container."""

    def __init__(self, node, name, network="app"):
        self.node, self.name, self.network = node, name, network

    @classmethod
    def run(cls, node, name, labels=(), network="app", ports=(), identity=None):
        """`labels` lack the prefix io.drover. `identity` is SERVICE.PROJECT."""
        given = {key if key.startswith("x.") else f"io.drover.{key}": value for key, value in dict(labels).items()}
        if identity:
            given |= dict(zip(("com.docker.compose.service", "com.docker.compose.project"), identity.split(".")))
        bindings = {f"80/{each}": [{"HostPort": str(port)}] for port in ports for each in KINDS}
        networked(node, node, name, network, Labels=given, HostConfig={"PortBindings": bindings},
                  ExposedPorts=dict.fromkeys(bindings, {}))  # fmt: skip
        return cls(node, name, network)

    def endpoint(self):
        return self.node.direct.get(f"/containers/{self.name}/json").json()["NetworkSettings"]["Networks"][self.network]

    def address(self, version=4):
        return self.endpoint()["IPAddress" if version == 4 else "GlobalIPv6Address"]

    def socket(self, *arguments):
        return socket_in(self.node, self.name, *arguments)

    def listen(self, echo, *ports):
        for port in ports:
            for kind in KINDS.values():
                server = self.socket(socket.AF_INET6, kind)
                server.bind(("::", port))
                if kind == socket.SOCK_STREAM:
                    server.listen()
                echo.sockets.append(server)
        return self

    def connects(self, address, port, protocol="tcp", patience=SILENCE):
        return responds(self.socket(family_of(address), KINDS[protocol]), (address, port), patience)

    def must_connect(self, address, port, protocol="tcp"):
        wait_until(lambda: self.connects(address, port, protocol, 1), 20,
                   what=f"{self.name} connects to {address} {port}/{protocol}")  # fmt: skip


def reaches(outsider, node, port, version=4, protocol="tcp", source=None, patience=SILENCE):
    with network_of(outsider):
        client = socket.socket(socket.AF_INET if version == 4 else socket.AF_INET6, KINDS[protocol])
    client.bind((source or ADDRESSES[version], 0))
    return responds(client, (outsider.entry(node.host, version), port), patience)


def must_reach(*arguments, **options):
    wait_until(lambda: reaches(*arguments, **options, patience=1), 20, what=f"the outsider reaches {arguments[2:]}")
