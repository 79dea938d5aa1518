"""A cluster in a lab that has the pool provider "lab", and HTTP clients that follow DNS."""

import collections
import contextlib
import http.client
import json
import os
import subprocess
import threading
import time
from pathlib import Path

from harness import plugin, toolchain
from harness.access import network_of
from harness.cluster import Host, Lab, Node, await_voters, form
from harness.droverd import BINARY
from harness.endpoint import Endpoint
from harness.engine import LAB, wait_until


class LabNode:
    """A droverd that contrib/lab has started, with the methods of Node that only use its API."""

    id, swarm, states, token = Node.id, Node.swarm, Node.states, Node.token
    init, join, joined = Node.init, Node.join, Node.joined

    def __init__(self, host, config_dir):
        self.host, self.name, self.directory = host, host.name, host.directory
        self.api = Endpoint(f"unix://{host.directory}/drover.sock", config_dir)
        self.state = Path(f"/var/lib/drover-lab/{host.lab.name}/{host.number}/drover")
        self.docker, self.cli = self.api.docker, self.api.cli

    @property
    def pid(self):
        return int((self.host.directory / "drover.pid").read_text())

    def log(self):
        """Returns the lines of its log, without those of API requests."""
        lines = (self.host.directory / "drover.log").read_text().splitlines()
        return [each for each in lines if '"message":"request"' not in each]


class PoolLab(Lab):
    """A context in which `count` hosts, the list `nodes`, form a cluster."""

    def __init__(self, name, count, workdir, config_dir, *flags):
        super().__init__(name, count)
        self.config_dir = config_dir
        self.flags = [f"--drover-arg={each}" for each in ("--log-format=json", *flags)]
        self.reports = workdir / f"{name}-sanitizer"
        self.nodes = []

    def __enter__(self):
        self.down()  # what a killed run may have left
        try:
            self.up()
            self.nodes = list(self.all_nodes().values())
            form(self.nodes)
        except BaseException:
            self.down()
            raise
        return self

    def __exit__(self, *_):
        try:
            logs = {name: each.log() for name, each in self.all_nodes().items()}
        finally:
            self.down()
        for name, lines in logs.items():
            print(f"--- {name}", *lines[-60:], sep="\n")
        faults = [each for lines in logs.values() for each in lines if '"level":"error"' in each]
        faults += [each.read_text() for each in self.reports.parent.glob(f"{self.reports.name}.*")]
        assert not faults, "\n".join(faults)[:20000]

    def up(self):
        sanitizers = {f"{each}_OPTIONS": f"log_path={self.reports}" for each in ("ASAN", "UBSAN")}
        command = [LAB, "up", str(self.count), "--name", self.name, "--provider", *toolchain.lab_options()]
        env = os.environ | sanitizers | {"DROVERD": str(BINARY)}
        done = subprocess.run(command + self.flags, env=env, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr

    def all_nodes(self):
        """Returns the hosts that the lab has now, by name, whether or not they have joined."""
        rows = [line.split() for line in self.call("status").splitlines()]
        return {name: LabNode(Host(self, int(name.rpartition("-")[2]), address), self.config_dir)
                for name, address, *_ in rows}

    def added(self):
        """Returns the hosts that the provider has added."""
        return [each for each in self.all_nodes().values() if each.host.number > self.count]

    def created(self):
        """Returns the names of all instances that the provider was ever asked to create."""
        file = Path(f"/var/lib/drover-lab/{self.name}/instances.json")
        return [name for (_, _, name), _ in json.loads(file.read_text())] if file.exists() else []

    def await_voters(self):
        await_voters(list(self.all_nodes().values()))

    def await_size(self, via, name, size, timeout=120):
        """Waits until the pool, the cluster and the lab agree on `size` ready hosts, and returns these."""
        def is_settled():
            if [each["State"] for each in pool(via, name)["Instances"]] != ["ready"] * size:
                return False
            added = {each.name for each in self.added()}
            return len(added) == size and set(via.states()) == added | {each.name for each in self.nodes}

        wait_until(is_settled, timeout, every=0.5, what=lambda: f"{size} hosts in {json.dumps(pool(via, name))}")
        return self.added()


def pool(node, name):
    response = node.api.get(f"/drover/pools/{name}")
    assert response.status == 200, response.body
    return response.json()


def leader(nodes):
    """Returns the one of `nodes` that the first of them considers the leader, if any."""
    names = [each["Description"]["Hostname"] for each in nodes[0].api.get("/nodes").json()
             if each.get("ManagerStatus", {}).get("Leader")]
    return next((each for each in nodes if each.name in names), None)


def add_zone(node, knot, *flags):
    node.docker("secret", "create", "tsig", "-", input=knot.key.encode())
    plugin.drover(node, "zone", "add", knot.zones[0], "--provider", "rfc2136",
                  "--opt", f"server={knot.server}", "--secret", "tsig", "--private", *flags)


def fetch(address, name, path):
    """Returns the body of a response with status 200. Raises OSError or HTTPException otherwise."""
    with contextlib.closing(http.client.HTTPConnection(address, 80, timeout=20)) as connection:
        connection.request("GET", path, headers={"Host": name})
        response = connection.getresponse()
        body = response.read().decode().strip()
    if response.status != 200:
        raise http.client.HTTPException(f"status {response.status}")
    return body


class DnsClient:
    """A context in which a thread on `host` requests http://NAME/PATH from every address that DNS has for it.

    It uses each address until `ttl` seconds after the last answer that had it, the longest that a resolver may.
    It never retries. `served` counts the responses by (address, body), and `failed` lists the other requests.
    """

    def __init__(self, host, knot, name, path, ttl):
        self.host, self.knot, self.name, self.path, self.ttl = host, knot, name, path, ttl
        self.served, self.failed = collections.Counter(), []
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self._run)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        was_running = self.thread.is_alive()
        self.ended.set()
        self.thread.join()
        assert was_running, "the client ended early"

    def await_more(self):
        """Waits until 20 more requests have succeeded, or any has failed."""
        before = self.served.total()
        wait_until(lambda: self.failed or self.served.total() >= before + 20, 60, what="more requests")

    def _run(self):
        expiry, next_lookup = {}, 0
        while not self.ended.wait(0.1):
            now = time.monotonic()
            if now >= next_lookup:
                addresses, next_lookup = self.knot.values(self.name), now + 1
                expiry |= dict.fromkeys(addresses, now + self.ttl)
                if not addresses:
                    self.failed.append((time.strftime("%T"), "no address in DNS"))
            for address in [each for each, until in expiry.items() if until > now]:
                try:
                    with network_of(self.host):
                        self.served[address, fetch(address, self.name, self.path)] += 1
                except (OSError, http.client.HTTPException) as error:
                    self.failed.append((time.strftime("%T"), address, repr(error)))
