"""Scripted engines whose containers can also be started, stopped and renamed, as services and failover require.
Every operation completes immediately."""

import itertools
import json
import urllib.parse

import node_clock
from scripted_engines import CREATED, ScriptedEngines
from simulated_container import IMAGES, Container, compose_request, digest, image_id

PROJECT_SIZE = 5
UPTIME_SECONDS = 10 * 3600
INFO = {"Architecture": "x86_64", "OperatingSystem": "Debian GNU/Linux 12 (bookworm)", "KernelVersion": "6.1.0",
        "Driver": "overlay2", "ServerVersion": "20.10.24", "Runtimes": {"runc": {}, "io.containerd.runc.v2": {}},
        "Plugins": {"Volume": ["local"], "Network": ["bridge", "host", "ipvlan", "macvlan", "null", "overlay"],
                    "Log": ["awslogs", "fluentd", "gcplogs", "gelf", "journald", "json-file", "local", "syslog"]}}
IMAGE_LIST = [{"Id": image_id(each), "RepoTags": [each], "RepoDigests": [], "Created": CREATED} for each in IMAGES]


def dump(value):
    return json.dumps(value, separators=(",", ":"))


def inspect_image(reference):
    for each in IMAGE_LIST:
        if each["Id"] == image_id(reference):
            return "200 OK", dump(each | {"Created": "2023-11-14T22:13:20Z", "Os": "linux", "Architecture": "amd64",
                                          "Config": {}, "RootFS": {"Layers": [f"sha256:{digest(each['Id'])}"]}})
    return "404 Not Found", dump({"message": f"No such image: {reference}"})


class LifecycleEngines(ScriptedEngines):
    def __init__(self, folder, count):
        super().__init__(folder, count, 0)
        self.serials = itertools.count()
        self.tables = [{} for _ in range(count)]  # the containers of each engine, by ID

    def fill(self, number, containers):
        """Adds running Compose containers to an engine. Any thread may call it."""
        self.loop.call_soon_threadsafe(self.add_projects, number, containers)

    def add_projects(self, number, containers):
        since = node_clock.unix_time() - UPTIME_SECONDS
        for each in range(containers):
            project, service = f"shop{number}x{each // PROJECT_SIZE}", f"part{each % PROJECT_SIZE}"
            request = compose_request(project, service, is_rescheduled=each % PROJECT_SIZE == 0)
            container = self.add(number, f"{project}-{service}-1", request, since)
            container.start(since)
            self.tell(number, "start", container.id)

    def running(self, numbers):
        """Returns the running containers of these engines. Any thread may call it."""
        return [each for number in numbers for each in self.tables[number].copy().values() if each.running]

    def add(self, number, name, request, now):
        container = Container(next(self.serials), name, request, now)
        self.tables[number][container.id] = container
        return container

    def find(self, number, reference):
        table = self.tables[number]
        return table.get(reference) or next((each for each in table.values() if each.name == reference), None)

    def answer(self, number, method, path, query, body):
        if "name" in query and self.find(number, query["name"]):
            return "409 Conflict", dump({"message": f"The container name {query['name']} is already in use"})
        match urllib.parse.unquote(path).split("/")[1:]:
            case ["info"]:
                status, text = super().answer(number, method, path, query, body)
                return status, dump(json.loads(text) | INFO)
            case ["images", "json"]:
                return "200 OK", dump(IMAGE_LIST)
            case ["images", *reference, "json"]:
                return inspect_image("/".join(reference))
            case ["containers", "json"]:
                return "200 OK", dump([each.entry() for each in self.select(number, query)]) + "\n"
            case ["containers", "create"]:
                container = self.add(number, query["name"], json.loads(body), node_clock.unix_time())
                self.tell(number, "create", container.id)
                return "201 Created", dump({"Id": container.id, "Warnings": []})
            case ["containers", reference, *action]:
                if container := self.find(number, reference):
                    return self.act(number, container, (method, *action), query)
                return "404 Not Found", dump({"message": f"No such container: {reference}"})
        return super().answer(number, method, path, query, body)

    def select(self, number, query):
        ids = json.loads(query.get("filters", "{}")).get("id")
        return [each for each in reversed(self.tables[number].values())
                if (each.running or "all" in query) and (not ids or each.id in ids)]

    def act(self, number, container, operation, query):
        match operation:
            case ("GET", "json"):
                return "200 OK", dump(container.inspection())
            case ("POST", "start") if not container.running:
                container.start(node_clock.unix_time())
                events = ["start"]
            case ("POST", "stop") if container.running:
                container.stop(node_clock.unix_time())
                events = ["kill", "die", "stop"]
            case ("POST", "start" | "stop"):
                return "304 Not Modified", ""
            case ("POST", "rename"):
                container.name = query["name"]
                events = ["rename"]
            case ("DELETE",):
                del self.tables[number][container.id]
                events = ["destroy"]
            case _:
                return "501 Not Implemented", dump({"message": f"{' '.join(operation)} is not simulated"})
        for event in events:
            self.tell(number, event, container.id)
        return "204 No Content", ""
