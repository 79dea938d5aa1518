"""For test/bench/access and scale: clusters of droverds on the loopback addresses of a private network namespace,
splits between them, and clients with certificates."""

import contextlib
import ctypes
import http.client
import itertools
import os
import socket
import ssl
import subprocess
import time
import types

from hosts import call
from targets import Drover, Proxy

CLONE_NEWNET = 0x40000000
CLUSTER_PORT, GOSSIP_PORT, TLS_PORT = 2377, 7946, 2376
FIRST_GROUP = 61000
LIBC = ctypes.CDLL(None, use_errno=True)


def wait_until(condition, what, seconds=60):
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            raise SystemExit(f"{what}: not within {seconds} s")
        time.sleep(0.1)


@contextlib.contextmanager
def own_network():
    """Meanwhile this thread and the processes that it starts have only a loopback interface."""
    with open("/proc/thread-self/ns/net") as former:
        if LIBC.unshare(CLONE_NEWNET) != 0:
            raise SystemExit(f"cannot create a network namespace: {os.strerror(ctypes.get_errno())}; use sudo")
        try:
            subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
            yield
        finally:
            LIBC.setns(former.fileno(), CLONE_NEWNET)


def address_of(number):
    return f"127.79.{number // 250}.{number % 250 + 1}"


def use_own_source_addresses(count):
    """Makes the first `count` nodes connect from their own addresses: droverd limits the handshakes per address."""
    sources = ", ".join(f"{FIRST_GROUP + number} : {address_of(number)}" for number in range(1, count + 1))
    rules = f"""table ip sources {{
        chain output {{
            type filter hook output priority raw
            udp dport {GOSSIP_PORT} notrack
        }}
        chain postrouting {{
            type nat hook postrouting priority srcnat
            tcp dport {CLUSTER_PORT} snat to meta skgid map {{ {sources} }}
        }}
    }}"""
    subprocess.run(["nft", "--file", "-"], input=rules, text=True, check=True)


class Node(Proxy):
    default_program = Drover.program
    environment = ()  # further variables, as NAME=VALUE
    numbers = itertools.count(1)

    def __init__(self, folder, name, engine_socket, flags, program):
        self.name = name
        super().__init__(types.SimpleNamespace(socket=engine_socket), folder)
        number = next(self.numbers)
        self.address = address_of(number)
        # Connections on loopback all come from one address, so the firewall tells the nodes apart by their group.
        self.group = FIRST_GROUP + number
        self.flags = flags
        self.program = program or self.default_program

    def command(self):
        return ["setpriv", f"--regid={self.group}", "--keep-groups", "env", *self.environment, self.program,
                "--config", self.write("droverd.yml", ""), "--engine", f"unix://{self.engine.socket}",
                "--listen", f"unix://{self.socket}", "--listen", f"tcp://{self.address}:{TLS_PORT}",
                "--state-dir", self.folder / "state", "--name", self.name, "--overlay-networks=off", *self.flags]

    def place(self):
        return dict.fromkeys(["ListenAddr", "AdvertiseAddr"], f"{self.address}:{CLUSTER_PORT}")

    def ready_nodes(self):
        return sum(each["Status"]["State"] == "ready" for each in call(self.socket, "GET", "/nodes"))


@contextlib.contextmanager
def cluster(folder, name, engine_sockets, flags=(), program=None, after_join=lambda joined: None):
    """Yields a node for each engine, after all of them know each other. `after_join` gets the size so far."""
    with contextlib.ExitStack() as stack:
        nodes = [stack.enter_context(Node(folder, f"{name}{number}", each, flags, program))
                 for number, each in enumerate(engine_sockets)]
        # Stopped one by one, the remaining nodes would be busy with the failures of the others.
        for each in nodes:
            stack.callback(each.process.kill)
        first = nodes[0]
        call(first.socket, "POST", "/swarm/init", first.place())
        join = {"RemoteAddrs": [first.place()["AdvertiseAddr"]],
                "JoinToken": call(first.socket, "GET", "/swarm")["JoinTokens"]["Worker"]}
        for joined, each in enumerate(nodes[1:], 2):
            call(each.socket, "POST", "/swarm/join", each.place() | join)
            after_join(joined)
        wait_until(lambda: all(each.ready_nodes() == len(nodes) for each in nodes), "the cluster")
        yield nodes


@contextlib.contextmanager
def cut_off(node):
    """Meanwhile the packets between this node and the others are dropped. Clients still reach it."""
    ports = f"{{ {CLUSTER_PORT}, {GOSSIP_PORT} }}"
    rules = f"""table ip split {{
        chain output {{
            type filter hook output priority 0
            meta skgid {node.group} th dport {ports} meta mark set 1
        }}
        chain input {{
            type filter hook input priority 0
            meta mark 1 drop
            ip daddr {node.address} th dport {ports} drop
            ip saddr {node.address} th sport {ports} drop
        }}
    }}"""
    subprocess.run(["nft", "--file", "-"], input=rules, text=True, check=True)
    try:
        yield
    finally:
        subprocess.run(["nft", "delete", "table", "ip", "split"], check=True)


class Credential:
    """A user's certificate, issued at a node's admin socket."""

    def __init__(self, node, holder):
        key, certificate = node.folder / "client.key", node.folder / "client.pem"
        request = subprocess.run(["openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                                  "-noenc", "-keyout", key, "-subj", "/CN=bench"],
                                 check=True, capture_output=True, text=True).stdout
        issued = call(node.socket, "POST", "/drover/access/credentials", holder | {"CSR": request})
        certificate.write_text(issued["Certificate"])
        self.id = issued["ID"]
        self.tls = ssl.create_default_context(cadata=issued["CA"])
        self.tls.load_cert_chain(certificate, key)

    @classmethod
    def of_account(cls, node, name):
        return cls(node, {"Account": name})

    @classmethod
    def of_admin(cls, node):
        call(node.socket, "POST", "/drover/access/users", {"Name": "anna", "Admin": True})
        return cls(node, {"User": "anna", "Environment": "default"})

    def connect(self, node):
        return http.client.HTTPSConnection(node.address, TLS_PORT, timeout=60, context=self.tls)

    def status(self, node):
        with contextlib.closing(self.connect(node)) as connection:
            connection.request("GET", "/drover/access/whoami")
            return connection.getresponse().status

    def events(self, node):
        """Returns the socket of an open stream of events."""
        stream = self.tls.wrap_socket(socket.create_connection((node.address, TLS_PORT), 60),
                                      server_hostname=node.address)
        stream.sendall(b"GET /events HTTP/1.1\r\nHost: docker\r\n\r\n")
        head = stream.recv(65536)
        if not head.startswith(b"HTTP/1.1 200 "):
            raise SystemExit(f"{node.name}: GET /events: {head.decode()}")
        return stream
