"""Runs a scenario against one side of the comparison: swarm mode or drover."""

import collections
import itertools
import string
import subprocess
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from differential.normalize import CREATED, REMOVED, Fields, Normalizer
from differential.script import FOLDER, Step
from harness import timing
from harness.cluster import Host
from harness.endpoint import Endpoint

AWAIT_SECONDS = 30
ALLOCATION_SECONDS = 3

# Members that change in the background. Scenarios compare them with commands that wait (~>).
UNSETTLED = {
    "service": ("Endpoint", "UpdateStatus", "JobStatus"),
    "node": ("Description", "Status", "ManagerStatus", "Drover"),
    "network": ("Containers", "Peers"),
    "swarm": ("RootRotationInProgress",),
}
# These commands print the objects of a stack in random order, or in the order of their random IDs.
UNORDERED = ("stack deploy", "stack rm", "stack ps --no-resolve")


def has_awaited_output(step: Step, done: subprocess.CompletedProcess[bytes]) -> bool:
    return not step.awaited or done.stdout.decode().split() == step.awaited.split()


class Side:
    def __init__(self, hosts: Sequence[Host], clients: Sequence[Endpoint], certs: Path) -> None:
        self._clients = clients
        self._variables = {"CA_CERT": f"{certs}/ca.pem", "CA_KEY": f"{certs}/ca-key.pem"}
        for number, host in enumerate(hosts, 1):
            self._variables |= {f"NODE{number}": host.name, f"ADDRESS{number}": host.address}
        self._normalizer = Normalizer({value: name for name, value in self._variables.items()})
        self._objects: dict[str, Fields] = {}
        self._specs: dict[str, list[Any]] = collections.defaultdict(list)  # by service ID, oldest first
        self._unallocated: set[str] = set()  # IDs of networks

    def run(self, steps: Sequence[Step]) -> list[Fields]:
        """Returns each step's exit status, its output, and the fields of objects that it changed."""
        results = []
        for step, following in itertools.zip_longest(steps, steps[1:]):
            done = self._poll(step)
            self._learn_ids()
            result: Fields = {"exit": done.returncode}
            for name, output in (("stdout", done.stdout), ("stderr", done.stderr)):
                result |= self._normalizer.output(output.decode(), name)
                if step.line.startswith(UNORDERED) and name in result:
                    result[name].sort()
            if not has_awaited_output(step, done):
                result["timeout"] = "the awaited output did not appear"
            # Changes are complete only after the steps that wait for them.
            if not (following and following.awaited):
                result |= self._changes()
            results.append(result)
        return results

    def _poll(self, step: Step) -> subprocess.CompletedProcess[bytes]:
        deadline = time.monotonic() + timing.limit(AWAIT_SECONDS)
        done = self._call(step)
        while not has_awaited_output(step, done) and time.monotonic() < deadline:
            time.sleep(0.1)
            done = self._call(step)
        return done

    def _call(self, step: Step) -> subprocess.CompletedProcess[bytes]:
        words = [string.Template(word).substitute(self._variables) for word in step.words]
        return self._clients[step.host - 1].cli(*words, input=step.input.encode(), cwd=FOLDER, timeout=120)

    def _get(self, path: str) -> Any:
        """Returns the response of the first host, or None if it is in no swarm."""
        response = self._clients[0].get(path)
        assert response.status in (200, 503), f"GET {path}: {response.body!r}"
        return response.json() if response.status == 200 else None

    def _learn_ids(self) -> None:
        for kind in ("services", "tasks", "secrets", "configs", "nodes", "networks", "containers/json"):
            self._normalizer.learn(each.get("ID") or each["Id"] for each in self._get(f"/{kind}") or ())
        if swarm := self._get("/swarm"):
            self._variables |= {f"{role.upper()}_TOKEN": token for role, token in swarm["JoinTokens"].items()}

    def _allocated_networks(self) -> Any:
        """Swarm mode sets a network's driver and subnet in the background, or never if they are invalid."""
        deadline = time.monotonic() + timing.limit(ALLOCATION_SECONDS)
        while True:
            networks = self._get("/networks")
            pending = {each["Id"] for each in networks if not each["Driver"]}
            if pending <= self._unallocated or time.monotonic() > deadline:
                self._unallocated = pending
                return networks
            time.sleep(0.1)

    def _with_revision(self, service: Any) -> Any:
        """Replaces PreviousSpec with its position among the service's specs, which were compared before."""
        specs = self._specs[service["ID"]]
        if service["Spec"] not in specs:
            specs.append(service["Spec"])
        if service.get("PreviousSpec") in specs:
            service["PreviousSpec"] = f"revision {specs.index(service['PreviousSpec']) + 1}"
        return service

    def _inspect_all(self) -> Iterator[tuple[str, str, Any]]:
        """Yields the kind, the name and the content of every object."""
        if swarm := self._get("/swarm"):
            yield "swarm", "", swarm
        for kind in ("service", "secret", "config"):
            for each in self._get(f"/{kind}s") or ():
                yield kind, each["Spec"]["Name"], self._with_revision(each) if kind == "service" else each
        for each in self._get("/nodes") or ():
            if name := each.get("Description", {}).get("Hostname"):
                yield "node", name, each
        for each in self._allocated_networks():
            # The engine creates docker_gwbridge in the background.
            if each["Name"] not in ("bridge", "host", "none", "docker_gwbridge"):
                yield "network", each["Name"], each
        for each in self._get("/containers/json"):
            if "com.docker.swarm.task.id" not in each["Labels"]:
                networks = self._get(f"/containers/{each['Id']}/json")["NetworkSettings"]["Networks"]
                for name, settings in networks.items():
                    yield "endpoint", f"{each['Names'][0][1:]}@{name}", settings

    def _changes(self) -> Fields:
        before, self._objects = self._objects, {}
        for kind, name, content in self._inspect_all():
            settled = {key: value for key, value in content.items() if key not in UNSETTLED.get(kind, ())}
            path = f"{kind}[{self._normalizer.text(name)}]"
            self._objects[path] = {path: CREATED} | self._normalizer.fields(settled, path)

        changes: Fields = {path: REMOVED for path in before if path not in self._objects}
        for path, fields in self._objects.items():
            old = before.get(path, {})
            changes |= {field: REMOVED for field in old if field not in fields}
            changes |= {field: value for field, value in fields.items() if old.get(field, REMOVED) != value}
        return changes
