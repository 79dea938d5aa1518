"""A restart of droverd costs the containers of its node no request."""

import collections
import concurrent.futures
import socket
import threading

import pytest

from harness.access import network_of
from harness.cluster import await_agreement, clustered, run_on
from harness.engine import wait_until
from harness.services import await_running, cleaned, service
from harness.spanning import tidy

SERVER = ("httpd", "-f", "-h", "/etc")
PUBLISHED = 18480


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir) as nodes:
        yield nodes
        tidy(nodes)


def status(node, port):
    """Returns the status of one request to a port of the node, or the name of the error."""
    with network_of(node.host):
        sock = socket.socket()
    with sock:
        try:
            sock.settimeout(30)
            sock.connect((node.host.address, port))
            sock.sendall(b"GET /passwd HTTP/1.0\r\nHost: shop.example\r\n\r\n")
            with sock.makefile("rb") as response:
                return response.read()[9:12].decode()
        except OSError as error:
            return type(error).__name__


def count_statuses(node, port, stop):
    counts = collections.Counter()
    while not stop.is_set():
        counts[status(node, port)] += 1
    return counts


def test_routes_and_published_ports_serve_while_droverd_restarts(cluster):
    one, two, _ = cluster
    ways = [(node, port) for node in (one, two) for port in (80, PUBLISHED)]
    with cleaned(cluster):
        run_on(one, two, "shop", *SERVER, Labels={"io.drover.lb.shop.host": "shop.example"}, HostConfig={"Init": True})
        service(one, "web", f"--publish={PUBLISHED}:80", f"--constraint=node.hostname=={two.name}",
                "--no-resolve-image", command=SERVER)
        await_running(one, "web", 1)
        wait_until(lambda: all(status(*way) == "200" for way in ways), what="all ways serve")

        stop = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(len(ways)) as pool:
            clients = {(node.name, port): pool.submit(count_statuses, node, port, stop) for node, port in ways}
            try:
                for _ in range(3):
                    two.kill()
                    two.start()
                    await_agreement(cluster)
                    wait_until(lambda: any(each["Servers"] for each in two.api.get("/drover/balance").json()["Routes"]),
                               what="the restarted node knows the route's backend")
            finally:
                stop.set()
        counts = {way: client.result() for way, client in clients.items()}
        assert all(set(each) == {"200"} for each in counts.values()), counts
