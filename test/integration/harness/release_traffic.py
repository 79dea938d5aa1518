"""Clients that use a cluster without a pause while it is upgraded."""

import collections
import contextlib
import functools
import http.client
import socket
import threading
import time

from harness.access import network_at, network_of
from harness.ask_names import SERVER, addresses, question
from harness.engine import wait_until
from harness.release_archives import on_host

# The default of glibc's resolver. No client repeats a request that has failed.
TIMEOUT = 5


def fetch(address, port, host, path):
    with contextlib.closing(http.client.HTTPConnection(address, port, timeout=TIMEOUT)) as connection:
        connection.request("GET", path, headers={"Host": host})
        response = connection.getresponse()
        return response.status, response.read().decode()


def resolve(name):
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as resolver:
        resolver.settimeout(TIMEOUT)
        resolver.sendto(question(1, name), SERVER)
        return addresses(resolver.recv(4096))


class Traffic:
    """A context in which each client sends about ten requests a second."""

    def __init__(self):
        self.answered = collections.Counter()
        self.failures = []
        self._ended = threading.Event()
        self._threads = []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._ended.set()
        for each in self._threads:
            each.join()

    def from_host(self, name, host, request, expected):
        self._start(name, functools.partial(network_of, host), request, expected)

    def from_container(self, name, node, container, request, expected):
        pid = node.direct.get(f"/containers/{container}/json").json()["State"]["Pid"]
        self._start(name, functools.partial(network_at, on_host(node.host, f"/proc/{pid}/ns/net")), request, expected)

    def check(self, when):
        """Waits for ten more responses to each client, and asserts that no request has failed."""
        before = self.answered.copy()
        wait_until(lambda: self.failures or all(self.answered[each] >= before[each] + 10 for each in before), 60)
        self.assert_no_failure(when)

    def assert_no_failure(self, when):
        assert not self.failures, f"{len(self.failures)} requests failed {when}: {self.failures[:20]}"

    def _start(self, name, network, request, expected):
        """Waits for the first correct response. Failures count from then on."""
        def outcome():
            try:
                with network():
                    return request()
            except (OSError, http.client.HTTPException) as error:
                return error

        def run():
            while not self._ended.wait(0.1):
                if (found := outcome()) == expected:
                    self.answered[name] += 1
                else:
                    self.failures.append(f"{time.strftime('%T')} {name}: {found!r}")

        wait_until(lambda: outcome() == expected, 60, 0.2, lambda: f"{name}: {outcome()!r}")
        self.answered[name] = 0
        self._threads.append(threading.Thread(target=run))
        self._threads[-1].start()
