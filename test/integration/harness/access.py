"""Users, credentials and environments on a lab cluster, and clients that use them.

    nodes = ...                                    # started with ACCESS_ARGS; see clustered()
    member = account(nodes[0], "ci", "member")     # an Endpoint with a user's certificate
    member.docker("run", ...); member.through(nodes[1]).get("/info")
"""

import contextlib
import ctypes
import dataclasses
import os
import socket
import ssl
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from harness.cluster import LIBC
from harness.endpoint import Endpoint
from harness.engine import wait_until
from harness.http1 import Connection

TLS_PORT = 2376
WEB_PORT = 8443
ACCESS_ARGS = ("--listen", f"tcp://0.0.0.0:{TLS_PORT}", "--web-listen", f"0.0.0.0:{WEB_PORT}")


def network_of(host):
    """Sockets that this thread creates meanwhile belong to the lab host's network."""
    return network_at(f"/proc/{host.holder()}/ns/net")


@contextlib.contextmanager
def network_at(path):
    with open("/proc/thread-self/ns/net") as own, open(path) as other:
        assert LIBC.setns(other.fileno(), 0) == 0, os.strerror(ctypes.get_errno())
        try:
            yield
        finally:
            assert LIBC.setns(own.fileno(), 0) == 0


@dataclasses.dataclass(frozen=True)
class RemoteEndpoint(Endpoint):
    """A node's tcp:// listener, used from inside the network of the lab host `client`."""

    client: Any = None
    credential: str = ""  # its ID

    def through(self, node):
        return dataclasses.replace(self, host=f"tcp://{node.host.address}:{TLS_PORT}", client=node.host)

    def popen(self, *args, **kwargs):
        with network_of(self.client):
            return super().popen(*args, **kwargs)

    def cli(self, *args, **kwargs):
        with network_of(self.client):
            return super().cli(*args, **kwargs)

    def run(self, *command, **kwargs):
        """Runs another client, such as ansible-playbook, with this endpoint in its environment."""
        with network_of(self.client):
            return subprocess.run(command, env=self.env(**kwargs.pop("env", {})), capture_output=True, **kwargs)

    def raw_socket(self, timeout=30):
        with network_of(self.client):
            return super().raw_socket(timeout)


class Web:
    """A node's web_listen. `headers` go with every request. It does not verify the server."""

    def __init__(self, node, headers=None):
        self.node = node
        self.headers = headers or {}
        self.origin = f"https://{node.host.address}:{WEB_PORT}"

    def connect(self, timeout=30):
        with network_of(self.node.host):
            sock = socket.create_connection((self.node.host.address, WEB_PORT), timeout)
        return Connection(ssl._create_unverified_context().wrap_socket(sock))

    def call(self, method, path, body=None, headers=None):
        own = {"Connection": "close", "Host": self.origin.removeprefix("https://")}
        with self.connect() as connection:
            return connection.call(method, path, body, own | self.headers | (headers or {}))

    def get(self, path, **kwargs):
        return self.call("GET", path, **kwargs)

    def post(self, path, body=None, **kwargs):
        return self.call("POST", path, body, **kwargs)

    def session(self, response):
        """Returns a client with the browser session that `response` to a sign-in has started."""
        assert response.status == 200, response.body
        cookie = response.header("Set-Cookie").split(";")[0]
        return Web(self.node, {"Cookie": cookie, "Drover-Session": response.json()["Session"]})


def create(api, kind, **body):
    """POST /drover/access/KIND, which must succeed."""
    response = api.post(f"/drover/access/{kind}", body)
    assert response.status == 201, response.body
    return response.json()


def refusal(endpoint, *args):
    """Returns the error of a docker command that must fail."""
    done = endpoint.cli(*args)
    assert done.returncode != 0, done.stdout
    return done.stderr.decode()


def remove(node, kind, name):
    """Revokes an object, and returns the nodes that have not confirmed that."""
    response = node.api.call("DELETE", f"/drover/access/{kind}/{name}")
    assert response.status == 200, response.body
    return response.json()["Unreachable"]


def key_and_request():
    """Returns a new private key and a certificate request for it, in PEM."""
    key = ec.generate_private_key(ec.SECP256R1())
    request = x509.CertificateSigningRequestBuilder().subject_name(x509.Name([])).sign(key, hashes.SHA256())
    pem = serialization.Encoding.PEM
    private = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    return private.decode(), request.public_bytes(pem).decode()


def with_certificate(node, key, issued):
    """Returns an endpoint for a certificate from a sign-in or from POST credentials."""
    directory = Path(tempfile.mkdtemp(prefix="certs", dir=node.directory))
    for name, text in {"ca.pem": issued["CA"], "cert.pem": issued["Certificate"], "key.pem": key}.items():
        (directory / name).write_text(text)
    return RemoteEndpoint("", node.api.config_dir, directory, credential=issued["ID"]).through(node)


def certificate(node, **body):
    """Issues a certificate as the node's admin; `body` has User or Account, and may have more."""
    key, request = key_and_request()
    return with_certificate(node, key, create(node.api, "credentials", CSR=request, **body))


def account(node, name, role, environment="default"):
    """Creates a service account, which can be a member at most, and returns its endpoint."""
    create(node.api, "accounts", Name=name, Role=role, Environment=environment)
    return certificate(node, Account=name)


def user(node, name, role, environment="default"):
    """Creates a local user with any role, and returns its endpoint."""
    create(node.api, "users", Name=name, Admin=role == "admin")
    if role != "admin":
        create(node.api, "members", Subject=f"user:{name}", Role=role, Environment=environment)
    return certificate(node, User=name, Environment=environment)


def token(node, name):
    """Returns a client of web_listen with a new token of a service account."""
    return Web(node, {"Authorization": "Bearer " + create(node.api, "credentials", Account=name, Token=True)["Token"]})


def allow(node, environment, *exceptions):
    response = node.api.post(f"/drover/access/environments/{environment}/update", {"Allow": exceptions})
    assert response.status == 200, response.body


def move(nodes, node, environment):
    """Moves a node into an existing environment, and waits until all nodes know that.

    The node's engine must be empty, so this removes its images. Load them again afterwards.
    """
    node.direct.docker("system", "prune", "--all", "--force", "--volumes")

    def is_moved():
        return nodes[0].cli("node", "update", "--label-add", f"io.drover.environment={environment}", node.name)

    wait_until(lambda: is_moved().returncode == 0, 30, what=f"the move of {node.name}")
    path = f"/drover/access/environments/{environment}"
    wait_until(lambda: all(node.name in each.api.get(path).json()["Nodes"] for each in nodes), 30, what="the move")
