"""The users of the applications: they send requests, write rows, and hold long connections.

The observer only records what happens. It knows nothing about actions, and asks drover nothing.
"""

import contextlib
import itertools
import socket
import threading
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from client import ERRORS, Entry

REQUEST_INTERVAL = 1  # seconds, for each application and entry
TICK_INTERVAL = 3  # seconds between the lines of a long connection
QUIET_INTERVAL = 86400
PROBE_TIMEOUT = 3  # a probe that fails is repeated, and is not a loss


@dataclass(frozen=True)
class Loss:
    name: str
    entry: Entry
    what: str
    time: float
    was_open: bool  # a long connection has ended

    def __str__(self):
        return f"{time.strftime('%T', time.localtime(self.time))} {self.name} through {self.entry}: {self.what}"


class Traffic:
    """The requests and connections to one application through one entry."""

    def __init__(self, observer, name, entry):
        self.observer = observer
        self.name = name
        self.entry = entry
        self.losses = []
        self.sockets = []
        self.stopped = threading.Event()
        threading.Thread(target=self._send_requests, daemon=True).start()
        self.hold(TICK_INTERVAL)

    def hold(self, interval):
        """Opens a long connection, on which the application sends a line every `interval` seconds."""
        timeout = self.observer.timeout
        try:
            sock, response = self.observer.client.open(self.name, self.entry, f"stream?{interval}", timeout)
        except ERRORS as error:
            self._lose(f"a connection could not be opened: {error!r}")
            return
        sock.settimeout(interval + timeout)
        self.sockets.append(sock)
        threading.Thread(target=self._read, args=(sock, response, interval), daemon=True).start()

    def stop(self):
        self.stopped.set()
        for sock in self.sockets:
            with contextlib.suppress(OSError):
                sock.shutdown(socket.SHUT_RDWR)

    def _lose(self, what, was_open=False):
        self.losses.append(Loss(self.name, self.entry, what, time.time(), was_open))

    def _send_requests(self):
        # The entries of an application take turns, so that its requests are spread evenly.
        pause = REQUEST_INTERVAL * self.entry.host / 3
        while not self.stopped.wait(pause):
            pause = REQUEST_INTERVAL
            try:
                self.observer.write_row(self.name, self.entry, self.observer.timeout)
            except ERRORS as error:
                self._lose(f"a request failed: {error!r}")

    def _read(self, sock, response, interval):
        opened, cause = time.monotonic(), "closed"
        with sock, response:
            try:
                while response.read1():
                    pass
            except ERRORS as error:
                cause = repr(error)
        kind = "quiet" if interval == QUIET_INTERVAL else "busy"
        self._lose(f"a {kind} connection ended after {time.monotonic() - opened:.0f} s: {cause}", was_open=True)


class Observer:
    def __init__(self, client, timeout):
        """A request counts as lost after `timeout` seconds."""
        self.client = client
        self.timeout = timeout
        self.traffic = {}  # by name and entry
        self.rows = defaultdict(set)  # the acknowledged rows of each application
        self.acknowledged_at = {}  # by row, as Unix time
        self.numbers = itertools.count(1)
        self.pool = ThreadPoolExecutor(64)

    def write_row(self, name, entry, timeout):
        """Returns the response, which names the version."""
        row = str(next(self.numbers))
        response = self.client.get(name, entry, f"row?{row}", timeout)
        if not response.startswith(f"{name} "):
            raise OSError(f"unexpected response {response[:80]!r}")
        self.acknowledged_at[row] = time.time()
        self.rows[name].add(row)
        return response

    def probe(self, entries):
        """Sends one request through each of {name: entries}. Returns {name: {entry: response or error}}."""
        def ask(name, entry):
            try:
                return self.write_row(name, entry, PROBE_TIMEOUT)
            except ERRORS as error:
                return error

        asked = {name: {each: self.pool.submit(ask, name, each) for each in entries[name]} for name in entries}
        return {name: {entry: future.result() for entry, future in asked[name].items()} for name in asked}

    def read_file(self, name, entry, file):
        """Returns the lines of a file that image/www/cgi-bin/file knows."""
        lines = self.client.get(name, entry, f"file?{file}", self.timeout).splitlines()
        if lines[-1:] != ["end"]:
            raise OSError("incomplete response")
        return lines[:-1]

    def watch(self, wanted):
        """Makes the traffic go to exactly these pairs of name and entry. Traffic that stops forgets its losses."""
        for key in self.traffic.keys() - wanted:
            self.traffic.pop(key).stop()
        added = list(wanted - self.traffic.keys())
        self.traffic.update(zip(added, self.pool.map(lambda key: Traffic(self, *key), added)))

    def losses(self):
        return sorted((loss for each in self.traffic.values() for loss in each.losses), key=lambda loss: loss.time)

    def close(self):
        self.watch(set())
        self.pool.shutdown()
