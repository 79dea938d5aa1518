"""A cluster for tests of storage, applications with a volume, and the faults that befall them."""

import contextlib
import hashlib
import itertools
import json
import os
import shutil
import signal
import stat
import subprocess
import tempfile
import time
from pathlib import Path

from harness import plugin
from harness.cluster import Node, await_voters, form
from harness.endpoint import Endpoint
from harness.engine import clean, wait_until
from harness.services import cleaned
from harness.spanning import tidy

HIDDEN = "drover.storage."
REPLICATED = {"replica.count": "1"}
FAILS_OVER = {"failover.max-loss": "5m", "replica.interval": "15s"}
METRICS = "127.0.0.1:9323"
# Like a database, it writes each row to its log before its data.
COMMITTER = "while true; do echo row >>/log/rows; echo row >>/data/rows; usleep 10000; done"


def eventually(condition, what, timeout=60):
    """wait_until() for outcomes that take seconds. It polls slowly, to leave the processors to the workers."""
    return wait_until(condition, timeout, every=0.2, what=what)


def labels(policy, flag="--label"):
    """Returns the CLI's flags for a policy, whose keys lack the prefix `io.drover.`."""
    return [f"{flag}=io.drover.{key}={value}" for key, value in policy.items()]


def state(node, container):
    """Returns the container's status on the node's engine, or None if the engine does not have it."""
    found = node.direct.get(f"/containers/{container}/json")
    return found.json()["State"]["Status"] if found.status == 200 else None


def directory(node, volume):
    """Returns the directory of a volume on the node's engine."""
    found = node.direct.get(f"/volumes/{volume}")
    assert found.status == 200, f"{node.name} has no volume {volume}"
    return Path(f"/proc/{node.host.holder()}/root{found.json()['Mountpoint']}")


def events(endpoint, since, *filters):
    """Returns the events from the Unix time `since` until now."""
    span = ("--since", str(since), "--until", str(time.time()))
    lines = endpoint.docker("events", *span, *(f"--filter={each}" for each in filters), "--format", "{{json .}}")
    return [json.loads(line) for line in lines.splitlines()]


def assert_one_instant(data, log):
    """Asserts that two volumes hold what COMMITTER had written at one moment, and returns the number of rows."""
    rows = data.read("rows").count("\n")
    assert rows > 0 and log.read("rows").count("\n") in (rows, rows + 1)
    return rows


def fill(root):
    """Creates the kinds of files that a copy can get wrong."""
    (root / "private/empty").mkdir(parents=True)
    for name in ("private/file", "setuid", "line\nbreak", os.fsdecode(b"latin-\xe9")):
        (root / name).write_bytes(os.fsencode(name) * 5000)
    (root / "nothing").touch()
    with open(root / "sparse", "wb") as file:
        file.seek(8 << 20)
        file.write(b"island")
        file.truncate(16 << 20)
    os.link(root / "private/file", root / "hard")
    os.symlink("private/file", root / "relative")
    os.symlink(b"/missing/\xff", os.fsencode(root / "dangling"))
    os.mkfifo(root / "fifo")
    os.setxattr(root / "hard", "user.color", b"green")
    for name, owner, mode in (("private", 70, 0o700), ("hard", 71, 0o400), ("setuid", 72, 0o4755), (".", 999, 0o750)):
        os.chown(root / name, owner, owner + 1)
        os.chmod(root / name, mode)
    os.utime(root / "setuid", ns=(0, 1_234_567_890_123_456_789))


def tree(root):
    """Returns everything about the files under `root` that a copy must preserve, by relative path."""
    found = {}
    for path in (root, *root.rglob("*")):
        info = path.lstat()
        entry = {"mode": stat.filemode(info.st_mode), "owner": (info.st_uid, info.st_gid)}
        if stat.S_ISLNK(info.st_mode):
            entry["target"] = os.readlink(path)
        elif stat.S_ISREG(info.st_mode):
            entry |= {
                "sha256": hashlib.sha256(path.read_bytes()).hexdigest(),
                "mtime": info.st_mtime_ns,
                "links": info.st_nlink,
                "sparse": info.st_blocks * 512 < info.st_size // 2,
                "xattrs": {name: os.getxattr(path, name) for name in os.listxattr(path)},
            }
        found[str(path.relative_to(root))] = entry
    return found


def _cgroups(host, pattern):
    """Returns the matching files of the host's containers, with either version of cgroups."""
    root, below = Path("/sys/fs/cgroup"), f"drover-lab/{host.lab.name}/{host.number}/{pattern}"
    return [*root.glob(below), *root.glob(f"freezer/{below}")]


def freeze(node, container_id):
    """Stops the processes of a container with a signal, which is faster than a request to the engine."""
    for file in _cgroups(node.host, f"{container_id}/cgroup.procs"):
        for pid in file.read_text().split():
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(pid), signal.SIGSTOP)


def _power_off(host):
    """Kills every process of the host at once, and returns the pid of its init."""
    holder = int(host.holder())
    bridge = (host.directory.parent / "bridge/holder.pid").read_text().strip()
    subprocess.run(["nsenter", "--target", bridge, "--net", "ip", "link", "delete", f"host{host.number}"], check=True)
    os.kill(holder, signal.SIGKILL)
    # With cgroups v1 a paused container cannot die.
    for file in _cgroups(host, "*/freezer.state"):
        with contextlib.suppress(OSError):
            file.write_text("THAWED")
    return holder


def _has_ended(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] == "Z"
    except (FileNotFoundError, ProcessLookupError):
        return True


class Volume:
    """A volume, as the CLI shows it through a node that is up."""

    def __init__(self, site, name):
        self.site = site
        self.name = name

    def do(self, command, *args, at="", **options):
        """Runs `docker drover volume COMMAND NAME[@AT] ARGS`, and returns its output."""
        return self.site.drover("volume", command, self.name + (f"@{at}" if at else ""), *args, **options)

    def refuses(self, command, *args, at=""):
        """The same for a command that must fail; returns its error."""
        name = self.name + (f"@{at}" if at else "")
        return plugin.error(self.site.via, "volume", command, name, *args, timeout=120)

    def status(self):
        """Returns the VolumeStatus, which is empty until the volume has a policy."""
        return next((each for each in self.site.volumes() if each["Name"] == self.name), {})

    def awaits(self, condition, what, timeout=60):
        """Waits until the status meets the condition, and returns the status."""
        def met():
            status = self.status()
            return status if status and condition(status) else None

        return eventually(met, lambda: f"{what}: {self.status()}", timeout)

    def snapshots(self, backups=False):
        reference = self.status()["ID"] if "/" in self.name else self.name
        listed = self.site.via.api.get(f"/drover/volumes/{reference}/snapshots" + ("?backups=1" if backups else ""))
        assert listed.status == 200, listed.body
        return listed.json()["Snapshots"]

    def ids(self):
        return [each["ID"] for each in self.snapshots()]

    def snapshot(self, *args):
        """Takes a snapshot, which also brings the replicas up to date. Returns its ID."""
        return self.do("snapshot", *args)

    def update(self, policy):
        self.do("update", *labels(policy, "--label-add"))

    def restored(self, *args, at=""):
        """Restores into a new volume, and returns that."""
        copy = Volume(self.site, self.site.name("copy"))
        self.do("restore", "--to", copy.name, *args, at=at)
        return copy

    @property
    def home(self):
        if status := self.status():
            return self.site.node(status["Home"])
        (node,) = (each for each in self.site.up if each.direct.get(f"/volumes/{self.name}").status == 200)
        return node

    @property
    def replica(self):
        """The node of the first replica."""
        return self.site.node(self.awaits(lambda status: status["Replicas"], "a replica")["Replicas"][0]["Node"])

    @property
    def path(self):
        return directory(self.home, self.name)

    @property
    def worker(self):
        """The name of its worker containers, and of their hidden volumes."""
        return HIDDEN + self.awaits(bool, "a policy")["ID"]

    def write(self, text, file="file"):
        (self.path / file).write_text(text)

    def read(self, file="file"):
        return (self.path / file).read_text()


class App(Volume):
    """A volume, and the container that mounts it at /data."""

    def __init__(self, site, name):
        super().__init__(site, name)
        self.container = f"{name}-user"

    def runs_on(self):
        return [node for node in self.site.up if state(node, self.container) in ("running", "paused")]

    def await_running(self, *nodes):
        """Waits until it runs on one of these nodes, and returns that node. Two copies at any time are a failure."""
        def found():
            running = self.runs_on()
            # The engines are asked one after the other, so a move can fall between two of the questions.
            assert len(running) < 2 or len(self.runs_on()) < 2, f"{self.container} runs twice"
            return running[0] if len(running) == 1 and running[0] in nodes else None

        return eventually(found, lambda: f"{self.container} runs on {[each.name for each in nodes]}: {self.status()}")

    def exec(self, *command):
        return self.site.docker("exec", self.container, *command)

    def listed(self):
        """Returns its status in `docker ps`."""
        return self.site.via.containers().get(self.container, ("", ""))[1]


def bound_volume(site, folder, policy):
    """All hosts of a lab see the same directories, so a volume that binds one stands in for an NFS export."""
    app = App(site, site.name("data"))
    options = ("--opt=type=none", "--opt=o=bind", f"--opt=device={folder}")
    site.docker("volume", "create", *options, *labels(policy), app.name)
    return app


def run_on_volume(app, policy):
    app.site.docker("run", "-d", "--init", "--name", app.container, "-v", f"{app.name}:/data", *labels(policy),
                    "busybox", "sleep", "1d")  # fmt: skip
    return app.await_running(*app.site.nodes)


class Site:
    """Three nodes that the tests of a module share. After a test that breaks them, the next gets new ones."""

    def __init__(self, lab, workdir, config_dir):
        self.lab = lab
        self.nodes = []
        self.broken = False
        self._workdir = workdir
        self._config_dir = config_dir
        self._cut = []
        self._off = []
        self._numbers = itertools.count(1)

    def form(self, *more, min_free=1, keep_manual="0s", fence_after="2s"):
        """Replaces the cluster with a new one, on empty engines. By default, manual snapshots expire like others."""
        self.close()
        folder = Path(tempfile.mkdtemp(prefix="s", dir=self._workdir))
        self._heard, hook = folder / "heard", folder / "hook"
        self._heard.touch()
        hook.write_text(f'#!/bin/sh\necho "$1 $2" >>{self._heard}\n')
        hook.chmod(0o755)
        args = (f"--storage-min-free={min_free}", f"--storage-keep-manual={keep_manual}",
                f"--fence-after={fence_after}", f"--hooks=exec={hook}", f"--metrics-listen={METRICS}",
                *more)  # fmt: skip
        self.nodes = [Node(host, folder / str(host.number), self._config_dir, args) for host in self.lab.hosts]
        self.broken = True
        form([each.start() for each in self.nodes])
        await_voters(self.nodes)
        self.broken = False

    def close(self, images=False):
        """Stops the nodes, repairs the hosts and empties their engines."""
        nodes, self.nodes = self.nodes, []
        with contextlib.ExitStack() as stack:
            stack.callback(self._reset_hosts, images)
            for node in nodes:
                stack.callback(node.check_sanitizers)
                if node.process and node.process.poll() is None:
                    stack.callback(node.stop)

    def _power_on(self):
        self.lab.up()
        # A host that boots in the lab gets a new MAC address.
        for host in self.lab.hosts:
            host.run("ip", "neighbor", "flush", "dev", "eth0")

    def _reset_hosts(self, images):
        if self._off:
            self._power_on()
        for node in self._cut:
            self.lab.call("mend", str(node.host.number))
        self._cut, self._off = [], []
        for host in self.lab.hosts:
            clean(Endpoint(f"unix://{host.socket}", self._config_dir), images=images)

    def tidy(self):
        """Removes what a test has left, as a client does."""
        if self.broken:
            return self.close()
        self.broken = True
        with cleaned(self.nodes):
            for node in self.nodes:
                self.docker("node", "update", "--availability", "active", node.name)
        tidy(self.nodes)
        for volume in self.docker("volume", "ls", "--quiet").split():
            eventually(lambda: self.via.cli("volume", "rm", "--force", volume).returncode == 0, f"{volume} is removed")
        for each in self.volumes():
            eventually(lambda: self.via.api.call("DELETE", f"/drover/volumes/{each['ID']}").status in (204, 404),
                       each["Name"])  # fmt: skip
        for target in self.via.api.get("/drover/backup/targets").json():
            self.drover("backup", "target", "rm", "-f", target["Name"])
        self.broken = False

    @property
    def up(self):
        """The nodes whose hosts have power."""
        return [each for each in self.nodes if each not in self._off]

    @property
    def via(self):
        """The node that clients use: the first that runs and is connected."""
        return next(each for each in self.up if each not in self._cut and each.process.poll() is None)

    def node(self, name):
        return next(each for each in self.nodes if each.name == name)

    def others(self, *nodes):
        return [each for each in self.nodes if each not in nodes]

    def name(self, prefix):
        """Returns an unused name. Removed volumes keep their snapshots, so tests must not share names."""
        return f"{prefix}{next(self._numbers):03}"

    def docker(self, *args, **options):
        return self.via.docker(*args, **options)

    def drover(self, *args, **options):
        return plugin.drover(self.via, *args, timeout=120, **options)

    def volumes(self, removed=False):
        listed = self.via.api.get("/drover/volumes" + ("?removed=1" if removed else ""))
        assert listed.status == 200, listed.body
        return listed.json()

    def app(self, policy=REPLICATED, *options, script="exec sleep 1d", image="busybox", on=None):
        """Runs a container with these labels and a new volume, by default on the last node. It is free to move."""
        app, on = App(self, self.name("data")), on or self.nodes[-1]
        wanted = labels({"constraint.soft": f"node.name == {on.name}", **policy})
        self.docker("run", "-d", "--init", "--name", app.container, "-v", f"{app.name}:/data", *wanted, *options,
                    image, "sh", "-c", script, timeout=120)  # fmt: skip
        assert on.has(app.container)
        if policy:
            app.awaits(lambda status: status["State"] == "ready", "the policy is adopted")
        return app

    def pair(self, policy=REPLICATED, *options, script=COMMITTER, **arguments):
        """The same with a second volume at /log. Returns the application, and that volume."""
        log = Volume(self, self.name("log"))
        app = self.app(policy, "-v", f"{log.name}:/log", *options, script=script, **arguments)
        log.awaits(bool, "the second volume is adopted")
        # Volumes that only move have no snapshots, and so no group.
        if set(policy) != {"volumes"}:
            app.awaits(lambda status: log.name in status["Group"], "the group")
        return app, log

    def job(self, id):
        """Waits for the end of a job, and returns the job."""
        def ended():
            response = self.via.api.get(f"/drover/jobs/{id}")
            assert response.status == 200, (response.status, response.body)
            job = response.json()
            return job if job["State"] != "running" else None

        return eventually(ended, f"job {id} ends")

    def hears(self, event, volume, timeout=60):
        """Waits until a hook is told of the event, and returns its text."""
        def heard():
            lines = self._heard.read_text().splitlines()
            return next((line for line in lines if line.startswith(f"{event} ") and volume.name in line), None)

        return eventually(heard, lambda: f"{event} of {volume.name} in {self._heard.read_text()!r}", timeout)

    def alerts(self):
        """Returns the rule and the object of each alert that is firing."""
        listed = self.via.api.get("/drover/alerts").json()["Alerts"]
        return {(each["Rule"], each["Object"]) for each in listed if each["State"] == "firing"}

    def metrics(self, node):
        lines = node.host.run("curl", "--silent", f"http://{METRICS}/metrics").splitlines()
        return {name: float(value) for name, value in (line.rsplit(" ", 1) for line in lines if line[0] != "#")}

    def await_down(self, node):
        eventually(lambda: self.via.states().get(node.name) == "down", f"{node.name} is down")

    def await_ready(self, node):
        eventually(lambda: self.via.states().get(node.name) == "ready", f"{node.name} is ready")

    def kill(self, *nodes):
        """Kills droverd. The engines and their containers go on."""
        self.broken = True
        for node in nodes:
            node.signal(signal.SIGKILL)
        for node in nodes:
            node.process.wait()

    def cut(self, node):
        self.broken = True
        self._cut.append(node)
        node.host.cut()

    def mend(self, node):
        self.lab.call("mend", str(node.host.number))
        self._cut.remove(node)

    def crash(self, node):
        """The host loses power, except that its page cache survives."""
        self.broken = True
        self._off.append(node)
        holder = _power_off(node.host)
        # The host's init cannot end before droverd, our child, is reaped.
        node.kill_hard()
        eventually(lambda: _has_ended(holder), f"{node.name} is off")

    def boot(self):
        """Boots the hosts that crashed, up to their engines. Node.start() then starts droverd."""
        self._power_on()
        for node in self._off:
            node.front = node.host.inside("net", "uts", "mount")
            node.command[:len(node.front)] = node.front
        self._off = []

    def reboot(self, node, meanwhile):
        """Cuts the host's power, passes its engine's directory to `meanwhile`, and starts it again.

        The other nodes are stopped for that long, so that they do not fail its volumes over."""
        others = self.others(node)
        self.kill(*others)
        self.crash(node)
        meanwhile(Path(f"/var/lib/drover-lab/{self.lab.name}/{node.host.number}/docker"))
        self.boot()
        for each in (node, *others):
            each.start()
        for each in self.nodes:
            self.await_ready(each)

    def destroy(self):
        """Loses all hosts with their disks, and forms a new cluster on new ones."""
        for node in self.nodes:
            self.crash(node)
        for node in self.nodes:
            shutil.rmtree(f"/var/lib/drover-lab/{self.lab.name}/{node.host.number}")
            shutil.rmtree(node.directory / "state")
        self.form()
