"""The applications that the operator runs, and their Compose files."""

import enum
from dataclasses import dataclass, field

import yaml

TARGET = "vault"
# The storage labels of a protected application, without the prefix io.drover.
POLICY = {
    "backup.target": TARGET,
    "snapshot.consistency": "pause",
    "snapshot.max-pause": "1m",  # On a busy machine, the default makes snapshots fail.
}


class Data(enum.Enum):
    """Where an application keeps its rows. The value is the source of the mount."""

    NONE = None
    VOLUME = "data"
    RELATIVE = "./data"
    # /etc/docker is the only path that differs between lab hosts and also survives their reboot.
    ABSOLUTE = "/etc/docker/srv/{name}"


@dataclass(frozen=True)
class Application:
    name: str
    tool: str  # what deploys it at first: "stack" or "compose"
    data: Data = Data.NONE
    replicas: int = 1
    port: int | None = None  # a published port, beside the route that every application has
    has_pages: bool = False  # mounts ./site read-only
    is_built: bool = False  # its image is built in the cluster, and is in no registry
    is_movable: bool = False  # has the label io.drover.rebalance=true
    is_protected: bool = False  # commits each row to the volumes "log" and "data", which have backups
    builds_from: str | None = None  # "directory" or "git": the deploy builds its image, with ./site in it
    overlaps: bool = False  # has the label io.drover.update.order=start-first

    @property
    def volumes(self):
        """The names of a protected application's volumes."""
        return f"{self.name}_data", f"{self.name}_log"

    @property
    def source(self):
        return self.data.value.format(name=self.name)

    @property
    def built_image(self):
        # Nothing listens there, so a lookup fails without leaving the host.
        return f"localhost:1/{self.name}:latest"


APPLICATIONS = {each.name: each for each in (
    Application("shop", "stack", Data.VOLUME, port=8001),
    Application("wiki", "stack", Data.ABSOLUTE),
    Application("notes", "stack", Data.RELATIVE),
    Application("site", "stack", replicas=2, port=8002, has_pages=True),
    Application("api", "stack", is_built=True),
    Application("ledger", "compose", Data.VOLUME),
    Application("files", "compose", Data.RELATIVE, is_built=True),
    Application("forum", "compose", Data.ABSOLUTE),
    Application("blog", "compose", port=8003),
    Application("cache", "compose", is_movable=True),
    Application("bank", "compose", Data.VOLUME, is_protected=True),
    Application("docs", "stack", replicas=2, builds_from="directory"),
    Application("tracker", "stack", Data.VOLUME, builds_from="git"),
    Application("front", "compose", port=8004, overlaps=True),
)}


@dataclass(frozen=True)
class Release:
    """What the operator has written in an application's files."""

    variable: int = 1
    image: str = "1"  # the tag, or the number of the build
    watched_tag: str | None = None  # a tag that drover follows, and that points to `image`
    page: int = 1
    has_step: bool = False  # a second service that runs once and exits with 0
    label: str | None = None  # a further label, as KEY=VALUE
    crashes: bool = False
    starts_first: bool = False
    target_port: int = 80  # of the published port
    deadline: str | None = None
    policy: dict = field(default_factory=dict)  # changes to POLICY
    build_step: str = "true"  # a command that the Dockerfile runs


def response_of(app, release):
    """Returns what image/www/cgi-bin/row responds in this release."""
    page = release.page if app.has_pages or app.builds_from else "none"
    return f"{app.name} variable={release.variable} image={release.image} page={page}"


def dockerfile(release):
    """The shell replaces $REGISTRY. The step follows the page, so the cache of another page does not skip it."""
    return f"FROM $REGISTRY/app:{release.image}\nCOPY site /site\nRUN {release.build_step}\n"


def compose_file(app, release):
    image = app.built_image if app.is_built else f"${{REGISTRY}}/app:{release.watched_tag or release.image}"
    origin = {"build": "."} if app.builds_from else {"image": image}
    name = f"${{APP:-{app.name}}}" if app.builds_from == "git" else app.name  # A preview sets APP and HOST.
    host = f"${{HOST:-{app.name}.test}}" if app.builds_from == "git" else f"{app.name}.test"
    environment = [f"NAME={name}", f"VERSION={release.variable}", *["CRASH=1"] * release.crashes]
    labels = [
        f"test.application={name}",
        f"io.drover.lb.{app.name}.host={host}",
        # The observer's connections never end, so every update would wait for the whole timeout.
        "io.drover.drain-timeout=1s",
        *["io.drover.rebalance=true"] * app.is_movable,
        *["io.drover.update.order=start-first"] * app.overlaps,
        *["io.drover.image.watch=1s"] * bool(release.watched_tag),
        *filter(None, [release.label]),
    ]
    # A short monitor period makes a deploy cheap, but a crash needs the default to be noticed reliably.
    deploy = {"replicas": app.replicas, "update_config": {"monitor": "5s" if release.crashes else "1s"}}
    if release.starts_first:
        deploy["update_config"]["order"] = "start-first"
    if release.deadline:
        deploy["labels"] = [f"io.drover.update.deadline={release.deadline}"]
    web = {**origin, "init": True, "restart": "always", "environment": environment, "labels": labels, "deploy": deploy}
    project = {"services": {"web": web}}

    if app.port:
        web["ports"] = [f"{app.port}:{release.target_port}"]
    if app.data is not Data.NONE:
        web.setdefault("volumes", []).append(f"{app.source}:/data")
    if app.data is Data.VOLUME:
        project["volumes"] = {app.source: {}}
    if app.is_protected:
        web["volumes"].append("log:/log")
        project["volumes"]["log"] = {}
        labels += [f"io.drover.{key}={value}" for key, value in (POLICY | release.policy).items()]
    if app.has_pages:
        web.setdefault("volumes", []).append("./site:/site:ro")
    if release.has_step:
        project["services"]["migrate"] = {
            **origin, "command": "true", "restart": "no", "environment": [f"VERSION={release.variable}"],
            "deploy": {"update_config": {"monitor": "1s"}},
        }
    return yaml.safe_dump(project, default_flow_style=None, sort_keys=False, width=110)
