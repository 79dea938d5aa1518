"""Lab hosts with a real engine each, and droverds of the tests' own on them that form a cluster."""

import contextlib
import ctypes
import json
import os
import shutil
import signal
import sqlite3
import subprocess
import tempfile
from pathlib import Path

from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from harness import toolchain
from harness.droverd import Droverd
from harness.endpoint import Endpoint
from harness.engine import LAB, Engine, wait_until

LIBC = ctypes.CDLL(None, use_errno=True)


class Host(Engine):
    """One host of the lab: its engine, its namespaces and its plug."""

    def __init__(self, lab, number, address):
        super().__init__(lab.name)
        self.lab = lab
        self.number = number
        self.address = address
        self.name = f"{lab.name}-{number}"
        self.directory = Path(f"/run/drover-lab/{lab.name}/{number}")
        self.socket = f"{self.directory}/docker.sock"

    def up(self):
        self.lab.up()

    def holder(self):
        """The pid of the process that holds its namespaces."""
        return (self.directory / "holder.pid").read_text().strip()

    def inside(self, *namespaces):
        """The start of a command line that runs in the host."""
        return ["nsenter", "--target", self.holder(), *(f"--{each}" for each in namespaces)]

    @contextlib.contextmanager
    def processes(self):
        """What this thread starts meanwhile is a process of the host, and has a pid of ours as well."""
        def follow(path):
            with open(path) as namespace:
                assert LIBC.setns(namespace.fileno(), 0) == 0, os.strerror(ctypes.get_errno())

        follow(f"/proc/{self.holder()}/ns/pid")
        try:
            yield
        finally:
            follow("/proc/self/ns/pid")

    def run(self, *command, input=None):
        """A command in the host's network, to its end; its standard output."""
        done = subprocess.run(
            [*self.inside("net"), *command], input=input, capture_output=True, timeout=60
        )
        assert done.returncode == 0, f"{command}: {done.stderr.decode()}"
        return done.stdout.decode()

    @contextlib.contextmanager
    def server(self, port, *command):
        """Runs a server in the host's network. The block starts when it listens on the TCP port."""
        with (tempfile.NamedTemporaryFile() as log,
              subprocess.Popen([*self.inside("net"), *command], stdout=log, stderr=log) as process):  # fmt: skip

            def output():
                return f"the server on port {port}: {Path(log.name).read_text()}"

            def listens():
                assert process.poll() is None, output()
                return self.run("ss", "-Hltn", f"sport = :{port}")

            try:
                wait_until(listens, 120, every=0.1, what=output)
                yield
            finally:
                process.kill()

    @contextlib.contextmanager
    def client_of(self, address, port):
        """While it lasts the host has a TCP connection there, on which it says nothing."""
        script = f"exec 3<>/dev/tcp/{address}/{port} && echo connected && read"
        with subprocess.Popen([*self.inside("net"), "bash", "-c", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as client:
            assert client.stdout.readline() == b"connected\n"
            yield

    @contextlib.contextmanager
    def engine_labels(self, *labels):
        """While it lasts its engine has these labels, "key=value"."""
        self._reload(list(labels))
        try:
            yield
        finally:
            self._reload([])

    def _reload(self, labels):
        file = Path(f"/var/lib/drover-lab/{self.lab.name}/{self.number}/etc/daemon.json")
        file.write_text(json.dumps(json.loads(file.read_text()) | {"labels": labels}))
        os.kill(self.pid, signal.SIGHUP)

    def cut(self):
        self.lab.call("cut", str(self.number))

    def mend(self):
        """Returns when all hosts reach it again."""
        self.lab.call("mend", str(self.number))
        for other in self.lab.hosts:
            wait_until(lambda: self._is_reached_from(other), what=f"{self.name} is reached again")

    def _is_reached_from(self, other):
        connect = f": </dev/tcp/{self.address}/5000"
        return (
            subprocess.run(
                [*other.inside("net"), "timeout", "1", "bash", "-c", connect], capture_output=True
            ).returncode
            == 0
        )


class Lab:
    """`count` hosts, each with a registry at port 5000 of its address."""

    def __init__(self, name, count, engine_args=(), mixed=False):
        self.name = name
        self.engines = toolchain.mixed_lab_options(count) if mixed else toolchain.lab_options()
        self.count = count
        self.engine_args = [f"--engine-arg={each}" for each in engine_args]
        self.hosts = []

    def call(self, *args):
        done = subprocess.run([LAB, *args, "--name", self.name], capture_output=True, text=True)
        assert done.returncode == 0, f"contrib/lab {args[0]}: {done.stderr}"
        return done.stdout

    def up(self):
        """Starts what is missing of the hosts; returns when their engines answer."""
        options = [*self.engines, *self.engine_args]
        status = self.call("up", str(self.count), "--no-drover", "--registry", *options)
        if not self.hosts:
            for number, line in enumerate(status.splitlines(), 1):
                self.hosts.append(Host(self, number, line.split()[1]))

    def down(self):
        self.call("down")


class Node(Droverd):
    """A droverd on a host of the lab."""

    def __init__(self, host, directory, config_dir, args=(), name=None):
        self.front = host.inside("net", "uts", "mount")
        super().__init__(
            directory,
            host.socket,
            # All hosts of a lab share the processors of one machine.
            args=("--measure-load", "off", *args),
            name=name or host.name,
            inside=self.front,
        )
        self.host = host
        self.state = self.directory / "state"
        self.name = name or host.name
        self.api = self.endpoint(config_dir)
        self.direct = Endpoint(f"unix://{host.socket}", config_dir)
        self.docker = self.api.docker
        self.cli = self.api.cli

    def spawn(self, command, **options):
        with self.host.processes():
            return super().spawn(command, **options)

    def id(self):
        return self.swarm()["NodeID"]

    def swarm(self):
        """The Swarm section of `docker info`."""
        return self.api.get("/info").json()["Swarm"]

    def nodes(self):
        """What it knows of all nodes: {name: (state, availability)}."""
        lines = self.docker("node", "ls", "--format", "{{json .}}").splitlines()
        rows = [json.loads(line) for line in lines]
        return {row["Hostname"]: (row["Status"], row["Availability"]) for row in rows}

    def states(self):
        answer = self.api.get("/nodes")
        if answer.status != 200:
            return {}
        return {each["Description"]["Hostname"]: each["Status"]["State"] for each in answer.json()}

    def containers(self):
        """All containers that it lists: {name: (id, status)}."""
        entries = self.api.get("/containers/json?all=1").json()
        return {each["Names"][0][1:]: (each["Id"], each["Status"]) for each in entries}

    def token(self, kind="worker"):
        return self.docker("swarm", "join-token", "--quiet", kind)

    def init(self, *args):
        return self.docker("swarm", "init", "--advertise-addr", self.host.address, *args)

    def join(self, other, token=None, *args):
        """The CLI's outcome; see joined() for one that must succeed."""
        return self.cli(
            "swarm", "join", "--token", token or other.token(), *args, f"{other.host.address}:2377"
        )

    def joined(self, other, token=None, *args):
        done = self.join(other, token, *args)
        assert done.returncode == 0, done.stderr.decode()

    def copy_identity(self, directory):
        """Its certificate and key, as files: what somebody has who copied its disk."""
        directory.mkdir()
        shutil.copytree(self.directory / "state", directory / "state")
        (directory / "cert.pem").write_bytes(saved(directory / "state", "certificate"))
        (directory / "key.pem").write_bytes(saved(directory / "state", "key"))

    def kill_hard(self):
        # Not by its number, which may be another process's by now if it has ended before.
        self.process.kill()
        self.process.wait()

    def stop(self):
        try:
            super().stop()
        finally:
            self.end_haproxy()

    def end_haproxy(self):
        """The one that droverd has started here, which goes on without it, as wireguard-go does."""
        for file in Path("/proc").glob("[0-9]*/cmdline"):
            with contextlib.suppress(OSError):
                if f"{self.directory}/state/balance/" in file.read_text():
                    os.kill(int(file.parent.name), signal.SIGKILL)

    def has(self, name):
        """Whether the container is on this host, by the word of its engine; `name` is a name or a whole id."""
        found = self.direct.get(f"/containers/{name}/json")
        # An engine also takes "b1" for the beginning of an id.
        return found.status == 200 and name in (found.json()["Name"][1:], found.json()["Id"])

    def has_image(self, name):
        return self.direct.get(f"/images/{name}/json").status == 200


def saved(state, name):
    """What a state directory has under this name, as one reads it who has a copy of the directory."""
    with sqlite3.connect(state / "drover.db") as store:
        settings = dict(store.execute("SELECT name, value FROM setting"))
        objects = dict(store.execute("SELECT key, slot FROM object"))
    value = (objects | settings)[name]
    if name in ("key", "config", *objects):
        value = AESGCM(settings["value_key"]).decrypt(value[:12], value[12:], name.encode())
    return value


def saved_now(node, name):
    """The same of a running node. Returns b"" if it is not stored yet, or was written during the copy."""
    with tempfile.TemporaryDirectory() as directory:
        try:
            for file in node.state.glob("drover.db*"):
                shutil.copy(file, directory)
            return saved(Path(directory), name)
        except (KeyError, OSError, sqlite3.DatabaseError):
            return b""


def form(nodes):
    """Makes one cluster of droverds that are in none; returns when each sees all as ready."""
    nodes[0].init()
    token = nodes[0].token()
    for each in nodes[1:]:
        each.joined(nodes[0], token)
    await_agreement(nodes)
    await_engine_versions(nodes)


def await_engine_versions(nodes):
    """Until then a client may negotiate an API version that the oldest engine rejects."""
    def knows_all_engines(node):
        return all(each["Description"]["Engine"]["EngineVersion"] for each in node.api.get("/nodes").json())

    wait_until(lambda: all(map(knows_all_engines, nodes)), what="the engine versions of all nodes")


@contextlib.contextmanager
def clustered(lab, workdir, config_dir, *args):
    """Droverds with these flags on all hosts of the lab, which are one cluster as long as it lasts."""
    directory = Path(tempfile.mkdtemp(prefix="c", dir=workdir))
    nodes = [Node(host, directory / str(host.number), config_dir, args) for host in lab.hosts]
    try:
        form([each.start() for each in nodes])
        yield nodes
    finally:
        with contextlib.ExitStack() as stack:  # see stop_all()
            for each in reversed(nodes):
                if each.process:
                    stack.callback(each.stop)
    for each in nodes:
        each.check_log_has_no_error()


@contextlib.contextmanager
def pair(lab, workdir, config_dir, *engine_args):
    """Two hosts beside those of the lab, whose engines have these arguments; their droverds are not started."""
    own = Lab(f"{lab.name}f", 2, engine_args)
    own.up()
    directory = Path(tempfile.mkdtemp(prefix="f", dir=workdir))
    nodes = [Node(host, directory / str(host.number), config_dir) for host in own.hosts]
    try:
        yield nodes
    finally:
        for each in nodes:
            if each.process:
                each.stop()
        own.down()


def await_agreement(nodes, timeout=10):
    """Until every one of the nodes sees exactly these, all ready."""
    wanted = {each.name: "ready" for each in nodes}
    wait_until(
        lambda: all(each.states() == wanted for each in nodes), timeout, what="all ready for all"
    )


def await_voters(nodes):
    """Until every node counts all nodes as voters. Before that, the first node cannot be lost without the quorum."""
    ids = [each.id().encode() for each in nodes]

    def counts_all(node):
        voters = saved_now(node, "voters")
        return all(each in voters for each in ids)

    wait_until(lambda: all(map(counts_all, nodes)), every=0.1, what="all nodes are voters")


def lose(node, rest):
    """The node dies with its droverd, and the first of the rest sees that."""
    node.kill_hard()
    wait_until(lambda: rest[0].states()[node.name] == "down", 15, what="down")


def run_on(via, node, name, *command, image="busybox", start=True, **options):
    """A container on `node`, made by way of `via`; its id."""
    labels = {"io.drover.node": node.name, **options.pop("Labels", {})}
    body = {"Image": image, "Cmd": command or ["sleep", "1d"], "Labels": labels, **options}
    if not command:
        body.setdefault("HostConfig", {})["Init"] = True
    answer = via.api.post(f"/containers/create?name={name}", body)
    assert answer.status == 201, answer.body
    if start:
        started = via.api.post(f"/containers/{name}/start")
        assert started.status == 204, started.body
    return answer.json()["Id"]


def works_together(nodes):
    """Names are given out, and what is made on one host is seen and reached by way of the others."""
    for via, on in zip(nodes, nodes[1:] + nodes[:1]):
        name = f"on-{on.host.number}"
        run_on(via, on, name)
        for each in nodes:
            wait_until(lambda: name in each.containers(), timeout=2)
        taken = on.api.post(f"/containers/create?name={name}", {"Image": "busybox"})
        assert taken.status == 409, taken.body
        assert via.docker("exec", name, "echo", "hi") == "hi"
        via.docker("rm", "--force", name)
        for each in nodes:
            wait_until(lambda: name not in each.containers(), timeout=2)
