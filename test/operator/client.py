"""An HTTP client outside the cluster."""

import http.client
import socket
from dataclasses import dataclass

from harness.access import network_at

ERRORS = (OSError, http.client.HTTPException)


@dataclass(frozen=True)
class Entry:
    """A way to an application: a host's load balancer at port 80, or a published port of that host."""

    host: int
    port: int = 80

    def __str__(self):
        return f"host {self.host} port {self.port}"


class Client:
    def __init__(self, network, subnet):
        """`network` is the path of the client's network namespace, and host I has the address `subnet`.I."""
        self.network = network
        self.subnet = subnet

    def open(self, name, entry, path, timeout):
        """Returns the socket and the response, which has status 200. Raises one of ERRORS otherwise."""
        with network_at(self.network):
            sock = socket.socket()
        try:
            sock.settimeout(timeout)
            sock.connect((f"{self.subnet}.{entry.host}", entry.port))
            sock.sendall(f"GET /cgi-bin/{path} HTTP/1.1\r\nHost: {name}.test\r\nConnection: close\r\n\r\n".encode())
            response = http.client.HTTPResponse(sock)
            response.begin()
            if response.status != 200:
                response.close()
                raise http.client.HTTPException(f"status {response.status}")
        except ERRORS:
            sock.close()
            raise
        return sock, response

    def get(self, name, entry, path, timeout):
        sock, response = self.open(name, entry, path, timeout)
        with sock, response:
            return response.read().decode(errors="replace").strip()
