"""The lab, and what the operator is entitled to expect of it."""

from dataclasses import dataclass, field
from pathlib import Path
from types import SimpleNamespace

from applications import Application, Release
from client import Client, Entry
from harness.cluster import await_voters
from harness.endpoint import Endpoint
from observer import Observer

HOSTS = (1, 2, 3)


@dataclass
class Protection:
    """What the operator has done to the volumes of a protected application."""

    overrides: dict = field(default_factory=dict)  # the labels that `volume update` has set
    requested_at: dict = field(default_factory=dict)  # the Unix time of each snapshot by hand, by ID
    backups: set = field(default_factory=set)  # the IDs of the backups by hand that must be listed as good
    timelines: list = field(default_factory=list)  # those that a rollback or the loss of a volume has ended
    discarded: set = field(default_factory=set)  # the rows whose loss the operator has accepted
    # These two keep the invariant `backup` from repeating its work.
    restored: set = field(default_factory=set)  # the IDs of the backups that were checked
    target_files: set | None = None  # the target's snapshot files at the last check

    def last_backup_at(self):
        return max((self.requested_at[each] for each in self.backups), default=0)


@dataclass
class Deployment:
    """An application that is installed."""

    app: Application
    tool: str
    release: Release  # the one that must be served
    history: list = field(default_factory=list)  # the revision and release of each successful stack deploy
    build: str | None = None  # the number of the build that has the tag, if the image is built
    last_page: int = 1  # the highest page that a build was given, whether or not it was deployed
    has_failed_since_history: bool = False  # the stack may have later revisions than the history
    has_failed: bool = False  # the last deploy failed
    matches_files: bool = False  # a deploy of `release` would change nothing
    protection: Protection = field(default_factory=Protection)


class World:
    def __init__(self, shell, lab, patience):
        """Starts a cluster. `patience` is the number of seconds within which an invariant must hold."""
        self.shell = shell
        self.lab = lab
        self.patience = patience
        self.deployments = {}
        self.lost = None  # a host that is unplugged or halted
        self.drained = None
        self.displaced = set()  # applications that may move or be down until that host is back
        self.dead_routes = set()  # routes that lead to no server
        self.unhealthy = set()  # plain containers whose health check fails
        self.down = set()  # displaced applications that did not respond after the last action
        # These three are reset after every action.
        self.named = set()  # applications that may lose requests and connections
        self.replaced = set()  # applications that may lose connections, but no request
        self.rebooted = None

        shell.run("start_cluster")
        shell.record('cd "$WORK" || exit')
        subnet = shell.query('echo "${OUTSIDE%.*}"').out.strip()
        bridge = Path(f"/run/drover-lab/{lab}/bridge/holder.pid").read_text().strip()
        self.observer = Observer(Client(f"/proc/{bridge}/ns/net", subnet), patience)
        await_voters([self._node(host) for host in HOSTS])

    def directory(self, host):
        return Path(f"/var/lib/drover-lab/{self.lab}/{host}")

    def node_name(self, host):
        return f"{self.lab}-{host}"

    def live_hosts(self):
        return [host for host in HOSTS if host != self.lost]

    def entries(self, name):
        ports = filter(None, [80, self.deployments[name].app.port])
        return [Entry(host, port) for port in ports for host in self.live_hosts()]

    def running(self):
        """Returns the host of each running container, by application. It asks the engines of the live hosts."""
        hosts = {name: [] for name in self.deployments}
        for host in self.live_hosts():
            for container in self._endpoint(host, "docker").get("/containers/json").json():
                if (name := container["Labels"].get("test.application")) in hosts:
                    hosts[name].append(host)
        return hosts

    def container_names(self, host):
        return {each["Names"][0].lstrip("/") for each in self._endpoint(host, "docker").get("/containers/json").json()}

    def applications_on(self, host):
        return {name for name, hosts in self.running().items() if host in hosts}

    def _endpoint(self, host, daemon):
        return Endpoint(f"unix:///run/drover-lab/{self.lab}/{host}/{daemon}.sock", config_dir=None)

    def _node(self, host):
        node_id = self._endpoint(host, "drover").get("/info").json()["Swarm"]["NodeID"]
        return SimpleNamespace(id=lambda: node_id, state=self.directory(host) / "drover")
