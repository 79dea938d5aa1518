"""Pools whose provider is a scripted mock that fails, hangs or prints garbage, on two real nodes."""

import contextlib
import json
import tempfile
from pathlib import Path

import pytest

from harness import access, plugin
from harness.cluster import Node, await_voters, form, run_on
from harness.engine import wait_until
from harness.providers import provider_dir
from harness.services import await_running, service

pytestmark = pytest.mark.cluster

PASSWORD = "only-for-the-mock-91be04"
# The option `mode` chooses its behavior. It reports the join token as the instance's address, for the test's use.
MOCK = """#!/usr/bin/python3
import json, sys, time
verb = sys.argv[1]
if verb == "options":
    sys.exit(print(json.dumps({"Kind": "pool", "OtherOptions": True, "Secret": "any"})))
request = json.load(sys.stdin)
mode = request["Options"]["mode"]
if verb == "create" and mode == "fail":
    sys.exit(f"denied for {request['Secret']} with {request['Join']['Token']}")
if verb != "delete" and mode == "garbage":
    sys.exit(print("<html>"))
if verb == "create" and mode == "throttle":
    print("slow down", file=sys.stderr)
    sys.exit(75)
if verb == "create" and mode == "hang":
    time.sleep(600)
if verb == "create":
    print(json.dumps({"ID": "i-1", "Address": request["Join"]["Token"], "State": "kept"}))
elif verb == "list":
    ended = [{**each, "Status": "terminated"} for each in request["Instances"] if each["State"] == "kept"]
    answers = {"terminated": ended, "malformed": [*ended, 7]}
    print(json.dumps({"Instances": answers.get(mode, [])}))
else:
    print("{}")
"""


@pytest.fixture
def nodes(lab, workdir, config_dir):
    """A cluster of one node, and a host that can join it."""
    directory = Path(tempfile.mkdtemp(prefix="p", dir=workdir))
    with provider_dir(mock=MOCK) as providers:
        arguments = (f"--provider-dir={providers}", *access.ACCESS_ARGS)
        both = [Node(host, directory / str(host.number), config_dir, arguments) for host in lab.hosts[:2]]
        both[0].mock = providers / "mock"
        try:
            form([each.start() for each in both][:1])
            yield both
        finally:
            for each in both:
                if each.process and each.process.poll() is None:
                    each.stop()
                for container in each.direct.docker("ps", "--all", "--quiet").split():
                    each.direct.cli("rm", "--force", container)
                each.direct.cli("volume", "rm", "--force", "local", "device", "nfs")


def create(node, name, mode, *args):
    plugin.drover(node, "pool", "create", name, "--provider", "mock", "--opt", f"mode={mode}", *args)


def await_pool(node, name, holds):
    def current():
        pool = node.api.get(f"/drover/pools/{name}").json()
        return pool if holds(pool) else None

    return wait_until(current, timeout=150, every=0.3, what=f"the state of pool {name}")


def states(pool):
    return [each["State"] for each in pool["Instances"]]


def join_as_instance(node, host):
    instance = await_pool(node, "web", lambda pool: states(pool) == ["joining"])["Instances"][0]
    host.joined(node, instance["Address"])
    await_pool(node, "web", lambda pool: pool["State"] == "ready")


def running_mocks(node):
    """Returns the arguments and the environment of each running call of the mock."""
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if str(node.mock) in (arguments := (process / "cmdline").read_text(errors="replace")):
                found.append(arguments + (process / "environ").read_text(errors="replace"))
    return found


def test_invalid_pools_are_refused(nodes):
    node = nodes[0]
    create(node, "web", "work")
    for arguments, cause in (
        (("create", "web", "--provider", "mock"), "already exists"),
        (("create", "db", "--provider", "missing"), "there is no provider missing"),
        (("create", "db", "--provider", "route53"), "is for zones"),
        (("create", "db", "--provider", "mock", "--secret", "missing"), "secret missing does not exist"),
        (("create", "db", "--provider", "mock", "--opt", "api-token=1"), "--secret"),
        (("update", "web", "--min", "11"), "greater than --max"),
        (("scale", "web=11"), "from 0 to 10"),
        (("rm", "db"), "no such pool"),
    ):
        assert cause in plugin.error(node, "pool", *arguments)
    assert [(each["Name"], each["Size"]) for each in plugin.rows(node, "pool", "ls")] == [("web", 0)]


def test_failures_pause_a_pool_without_revealing_credentials(nodes):
    node = nodes[0]
    member = access.user(node, "anna", "member")  # the first user starts the audit log
    node.docker("secret", "create", "key", "-", input=PASSWORD.encode())
    modes = "fail", "garbage", "throttle", "hang"
    for mode in modes:
        create(node, mode, mode, "--secret", "key", "--min", "1")
    for name, cause in ("fail", "denied for *** with ***"), ("garbage", "not a JSON object"):
        pool = await_pool(node, name, lambda pool: pool["State"] == "failing" and not pool["Instances"])
        assert pool["Paused"] and cause in pool["Message"]
    for name in "throttle", "hang":
        assert await_pool(node, name, lambda pool: states(pool) == ["creating"])["State"] == "scaling"

    # The CLI rounds --until down to a whole second, so 0s would miss the latest events.
    events = node.docker("events", "--since", "1", "--until=-2s", "--filter", "type=pool")
    audit = json.dumps(plugin.rows(node, "audit"))
    calls = running_mocks(node)
    assert "pool pause" in events
    assert "pool.create" in audit
    assert calls
    for shown in events, audit, node.log(), plugin.drover(node, "pool", "ls", "--format", "json"), *calls:
        assert PASSWORD not in shown and "SWMTKN" not in shown

    assert "is in use by pool" in access.refusal(node.api, "secret", "rm", "key")
    assert "uses it" in access.refusal(member, "service", "create", "--detach", "--secret", "key", "busybox")
    assert member.post("/drover/pools/hang/scale", {"Size": 2}).status == 403

    for name in modes:
        plugin.drover(node, "pool", "rm", "--force", name)
    assert not plugin.rows(node, "pool", "ls")
    wait_until(lambda: not running_mocks(node), timeout=60, what="the end of the hanging call")


def test_data_keeps_a_node_and_two_nodes_shrink_to_one(nodes):
    node, host = nodes
    create(node, "web", "work", "--min", "1")
    join_as_instance(node, host)

    def stays(cause):
        await_pool(node, "web", lambda pool: cause in pool["Message"] and states(pool) == ["ready"])
        assert cause in plugin.error(node, "pool", "rm", "web")

    # Each obstacle is created before the previous one goes, since the node would leave in between.
    host.direct.docker("volume", "create", "local")
    wait_until(lambda: "local" in node.docker("volume", "ls", "--quiet"), timeout=60, what="the volume")
    plugin.drover(node, "pool", "update", "web", "--min", "0")
    assert "has the volume local" in plugin.error(node, "pool", "scale", "web=0")

    host.direct.docker("volume", "create", "-o", "type=none", "-o", "o=bind", "-o", "device=/srv", "device")
    host.direct.docker("volume", "rm", "local")
    stays("has the volume device")

    run_on(node, host, "stopped", start=False)
    host.direct.docker("volume", "rm", "device")
    stays("has the container stopped")

    service(node, "writer", "--mount", "type=bind,src=/tmp,dst=/d", "--constraint", "node.labels.io.drover.pool==web")
    await_running(node, "writer", 1, timeout=90)
    node.docker("rm", "stopped")
    stays("may have data of service writer in /tmp")

    # The engine mounts a volume only for a container, so the server need not exist.
    host.direct.docker("volume", "create", "-o", "type=nfs", "-o", "o=addr=127.0.0.1", "-o", "device=:/data", "nfs")
    node.docker("service", "rm", "writer")
    await_pool(node, "web", lambda pool: not pool["Instances"])
    assert list(node.nodes()) == [node.name]
    plugin.drover(node, "pool", "rm", "web")


def test_only_a_confirmed_termination_removes_a_node_without_a_quorum(nodes):
    node, host = nodes
    create(node, "web", "work", "--min", "1")
    join_as_instance(node, host)
    plugin.drover(node, "pool", "pause", "web")
    await_voters(nodes)
    host.kill_hard()

    # Options cannot change without a quorum, so the mock itself changes.
    def respond_with(mode):
        node.mock.write_text(MOCK.replace('request["Options"]["mode"]', repr(mode)))

    wait_until(lambda: node.states()[host.name] == "down", timeout=60, what="the node is down")
    respond_with("malformed")
    wait_until(lambda: "its response to list is invalid" in node.log(), timeout=120, what="a malformed list")
    assert host.name in node.states()
    respond_with("terminated")
    pool = await_pool(node, "web", lambda pool: not pool["Instances"])
    assert any("as terminated" in each["Reason"] for each in pool["Decisions"])
    assert list(node.nodes()) == [node.name]
