"""A client outside the cluster. Only the hosts that it is plugged into have a route to it."""

import contextlib
import socket
import subprocess

from harness.access import network_of

ADDRESSES = {4: "198.51.100.7", 6: "2001:db8::7"}


class Outsider:
    """A context with a network namespace that has ADDRESSES, and a link to each of `hosts`."""

    def __init__(self, *hosts):
        self.hosts = hosts

    def holder(self):
        return str(self.process.pid)

    def __enter__(self):
        self.process = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; read _"],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.process.stdout.readline()
        self.ip("link set lo up", *(f"address add {each} dev lo" for each in ADDRESSES.values()))
        for host in self.hosts:
            number = host.number
            link, near4, near6 = f"to{number}", f"203.0.113.{4 * number + 2}", f"2001:db8:{number}::2"
            host.run("ip", "-batch", "-", input="\n".join([
                f"link add outside type veth peer name {link} netns {self.holder()}",
                "link set outside up",
                f"address add {self.entry(host, 4)}/30 dev outside",
                f"address add {self.entry(host, 6)}/64 dev outside nodad",
                f"route add {ADDRESSES[4]} via {near4}",
                f"route add {ADDRESSES[6]} via {near6}"]).encode())
            self.ip(f"link set {link} up", f"address add {near4}/30 dev {link}",
                    f"address add {near6}/64 dev {link} nodad")
        return self

    def __exit__(self, *_):
        for host in self.hosts:
            host.run("ip", "link", "delete", "outside")
        self.process.communicate()

    def ip(self, *commands):
        subprocess.run(["nsenter", "--target", self.holder(), "--net", "ip", "-batch", "-"],
                       input="\n".join(commands).encode(), check=True)

    @staticmethod
    def entry(host, version):
        """Returns the address at which this client reaches `host`."""
        return f"203.0.113.{4 * host.number + 1}" if version == 4 else f"2001:db8:{host.number}::1"

    def connect(self, host, port, version=4, protocol="tcp", source=None, source_port=0):
        with network_of(self):
            made = socket.socket(socket.AF_INET if version == 4 else socket.AF_INET6,
                                 socket.SOCK_STREAM if protocol == "tcp" else socket.SOCK_DGRAM)
        with contextlib.ExitStack() as on_error:
            on_error.callback(made.close)
            made.settimeout(3)
            made.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            made.bind((source or ADDRESSES[version], source_port))
            made.connect((self.entry(host, version), port))
            on_error.pop_all()
        return made
