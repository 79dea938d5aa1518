"""Sockets of the test process inside a container's network namespace."""

import socket

from harness.access import network_at


def namespace_of(node, container):
    key = node.direct.get(f"/containers/{container}/json").json()["NetworkSettings"]["SandboxKey"]
    return f"/proc/{node.host.holder()}/root{key.removeprefix('/var')}"


def socket_in(node, container, family=socket.AF_INET, kind=socket.SOCK_STREAM, protocol=0):
    with network_at(namespace_of(node, container)):
        created = socket.socket(family, kind, protocol)
    created.settimeout(60)
    return created
