"""Requests in flight to a host that is cut off end when its node is down. They go on if only its droverd is."""

import concurrent.futures
import contextlib
import socket
import time

import pytest

from harness.access import network_of
from harness.cluster import await_agreement, lose
from harness.engine import wait_until
from harness.outside import Outsider
from harness.services import await_running, cleaned, service
from harness.spanning import tidy

# /cgi-bin/slow responds once /www/release exists, and each call leaves a file in /www/calls.
SERVER = """
mkdir -p /www/cgi-bin /www/calls && cd /www && echo here >index.html
printf '#!/bin/sh\\ntouch /www/calls/$$; until [ -e /www/release ]; do sleep 0.1; done\\n' >cgi-bin/slow
echo 'echo; echo done' >>cgi-bin/slow
chmod +x cgi-bin/slow && exec httpd -f
"""
HTTPD = ("sh", "-c", SERVER)


def exchange(connect, path):
    """Returns the response, or the error that ended the request."""
    try:
        with connect() as connection, connection.makefile("rb") as stream:
            connection.settimeout(25)
            connection.sendall(f"GET {path} HTTP/1.0\r\nHost: shop.example\r\n\r\n".encode())
            return stream.read().decode()
    except OSError as error:
        return type(error).__name__


@contextlib.contextmanager
def requests_in_flight(cluster):
    """Yields, by their path to the third host, the futures of requests that its containers have received."""
    one, _, three = cluster
    one.host.run("sysctl", "net.ipv6.conf.all.forwarding=1")
    one.docker("network", "create", "--driver=overlay", "--attachable", "app")
    one.docker("run", "-d", "--init", "--name=web", f"--label=io.drover.node={three.name}", "-p", "8080:80",
               "--label=io.drover.lb.shop.host=shop.example", "busybox", *HTTPD)
    service(one, "shop", "--constraint", f"node.hostname=={three.name}", "--network=app", "-p", "8081:80",
            command=HTTPD)
    one.docker("run", "-d", "--init", "--name=client", f"--label=io.drover.node={one.name}", "--network=app",
               "busybox", "sleep", "1d")
    await_running(one, "shop", 1, 60)
    servers = "web", three.direct.docker("ps", "--quiet", "--filter=name=shop")

    def from_host():
        with network_of(one.host):
            return socket.create_connection(("127.0.0.1", 8080), timeout=3)

    def by_virtual_ip(path):
        done = one.direct.cli("exec", "client", "timeout", "25", "wget", "-qO-", f"http://shop{path}")
        return (done.stdout + done.stderr).decode()

    with Outsider(one.host) as client, concurrent.futures.ThreadPoolExecutor(6) as pool:
        ways = {"container": lambda path: exchange(lambda: client.connect(one.host, 8080), path),
                "IPv6": lambda path: exchange(lambda: client.connect(one.host, 8080, 6), path),
                "task": lambda path: exchange(lambda: client.connect(one.host, 8081), path),
                "load balancer": lambda path: exchange(lambda: client.connect(one.host, 80), path),
                "localhost": lambda path: exchange(from_host, path),
                "virtual IP": by_virtual_ip}
        wait_until(lambda: all(way("/").endswith("here\n") for way in ways.values()), 20,
                   what=lambda: {name: way("/") for name, way in ways.items()})
        futures = {name: pool.submit(way, "/cgi-bin/slow") for name, way in ways.items()}
        wait_until(lambda: sum(len(three.direct.docker("exec", each, "ls", "/www/calls").split())
                               for each in servers) == len(ways), 20, what="all requests have arrived")
        yield futures, servers, ways


@pytest.fixture(autouse=True)
def _tidy(cluster):
    with cleaned(cluster):
        yield
    tidy(cluster)


def test_requests_to_a_host_that_is_cut_off_end(cluster, note):
    one, _, three = cluster
    with requests_in_flight(cluster) as (futures, _, ways):
        began = time.monotonic()
        three.host.cut()
        try:
            results = {name: each.result() for name, each in futures.items()}
            note(f"requests in flight ended {time.monotonic() - began:.1f} s after their host was cut off")
            assert ways["container"]("/") == "ConnectionRefusedError"
        finally:
            three.host.mend()
        await_agreement(cluster)
        wait_until(lambda: ways["container"]("/").endswith("here\n"), 60, what="the port is served again")
    assert results.pop("load balancer").startswith("HTTP/1.1 502")
    assert "reset" in results.pop("virtual IP")
    assert results == {"container": "ConnectionResetError", "IPv6": "ConnectionResetError",
                       "task": "ConnectionResetError", "localhost": "ConnectionAbortedError"}


def test_requests_go_on_while_only_droverd_is_down(cluster):
    one, _, three = cluster
    with requests_in_flight(cluster) as (futures, servers, _):
        lose(three, [one])
        ended, _ = concurrent.futures.wait(futures.values(), 4, concurrent.futures.FIRST_COMPLETED)
        for each in servers:
            three.direct.docker("exec", each, "touch", "/www/release")
        results = {name: each.result() for name, each in futures.items()}
        three.start()
        await_agreement(cluster)
    assert not ended and all(each.endswith("done\n") for each in results.values()), results
