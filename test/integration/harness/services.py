"""What tests of services have in common."""

import contextlib
import json
import time
from urllib.parse import quote

from harness.engine import wait_until


def tasks(node, service, **filters):
    """All tasks of the service, as `node` tells of them."""
    wanted = json.dumps({"service": [service], **{key: [value] for key, value in filters.items()}})
    answer = node.api.get(f"/tasks?filters={quote(wanted)}")
    return answer.json() if answer.status == 200 else []


def running(node, service):
    """Those that run, by their places: slots, or nodes' ids."""
    # Those of a lost host are shown as they were when it was last heard of.
    found = [each for each in tasks(node, service)
             if each["Status"]["State"] == "running" and each["DesiredState"] != "shutdown"]  # fmt: skip
    return {each.get("Slot", each["NodeID"]): each for each in found}


def await_running(node, service, count, timeout=20):
    def found():
        now = running(node, service)
        return [now] if len(now) == count else None

    return wait_until(found, timeout, what=f"{count} tasks of {service} run")[0]


def service(node, name, *options, image="busybox", command=("sleep", "1d"), replicas=1):
    """Made by the CLI, which returns before its tasks run; its id."""
    how = () if "--mode" in options else ("--replicas", str(replicas))
    args = ("--detach", "--quiet", "--init", "--name", name, *how, *options)
    return node.docker("service", "create", *args, image, *command)


def inspect(node, name):
    return node.api.get(f"/services/{name}").json()


def update_state(node, name):
    return inspect(node, name).get("UpdateStatus", {}).get("State")


def await_update(node, name, state="completed"):
    wait_until(lambda: update_state(node, name) == state, 60, what=lambda: node.docker("service", "ps", "--no-trunc", name))


@contextlib.contextmanager
def cleaned(nodes):
    """Afterwards there are no services, secrets and configs, and no container of a task anywhere."""
    yield
    api = nodes[0].api
    for kind in ("services", "secrets", "configs"):
        for each in api.get(f"/{kind}").json():
            assert api.call("DELETE", f"/{kind}/{each['ID']}").status in (200, 204)

    def left():
        return [(each["Names"], each["State"]) for node in nodes
                for each in node.direct.get("/containers/json?all=1").json()
                if "com.docker.swarm.service.id" in each["Labels"]]  # fmt: skip

    wait_until(lambda: not left(), 30, what=lambda: f"no container of a task is left, but {left()}")


def ask(host, url, count=1, timeout=2):
    """The answers to requests by curl from within a host; "" for one that failed."""
    script = f"for i in $(seq {count}); do curl -sm{timeout} {url} || echo; done"
    return host.run("bash", "-c", script).split("\n")[:count]


def timed(action):
    began = time.monotonic()
    action()
    return time.monotonic() - began
