"""A container that mounts the Docker socket sees the cluster."""

import json
import os
import signal
from pathlib import Path

from harness.cluster import await_agreement, run_on
from harness.engine import wait_until
from harness.services import await_running, cleaned, service

SOCKET = "/var/run/docker.sock"
SLEEP = ("--init", "busybox", "sleep", "1d")


def through_socket(node, container, path):
    """Requests the path at the socket that the container has at /docker.sock. Returns None on a failure."""
    pid = node.direct.get(f"/containers/{container}/json").json()["State"]["Pid"]
    curl = f"curl -sfm5 --unix-socket /proc/{pid}/root/docker.sock http://docker{path} || echo null"
    return json.loads(node.host.run("nsenter", "--target", node.host.holder(), "--mount", "sh", "-c", curl))


def names(node, container):
    return {each["Names"][0][1:].split(".")[0] for each in through_socket(node, container, "/containers/json") or []}


def end_holder(node):
    for file in Path("/proc").glob("[0-9]*/cmdline"):
        try:
            is_ours = f"hold-sockets\0{node.directory}/" in file.read_text()
        except OSError:
            continue
        if is_ours:
            os.kill(int(file.parent.name), signal.SIGKILL)


def test_each_kind_of_container_gets_its_view(three):
    one, two, _ = three
    run_on(one, two, "far")
    with cleaned(three):
        one.docker("run", "--detach", "--name", "proxy", "--volume", f"{SOCKET}:/docker.sock:ro", *SLEEP)
        one.docker("run", "--detach", "--name", "bare", "--volume", f"{one.host.socket}:/docker.sock",
                   "--label", "io.drover.socket=engine", *SLEEP)  # fmt: skip
        service(one, "agent", "--mount", f"type=bind,source={SOCKET},target=/docker.sock",
                "--constraint", f"node.id=={two.id()}")  # fmt: skip
        agent = await_running(one, "agent", 1)[1]["Status"]["ContainerStatus"]["ContainerID"]

        assert names(one, "proxy") == {"far", "proxy", "bare", "agent"}
        assert names(one, "bare") == {"proxy", "bare"}
        assert names(two, agent) == {"far", "agent"}
        assert through_socket(one, "bare", "/services") is None
        assert [each["Spec"]["Name"] for each in through_socket(two, agent, "/services")] == ["agent"]
        assert len(through_socket(two, agent, "/nodes")) == 3

        inspected = two.api.get("/containers/proxy/json").json()
        assert inspected["HostConfig"]["Binds"] == [f"{SOCKET}:/docker.sock:ro"]
        assert [each["Source"] for each in inspected["Mounts"]] == [SOCKET]
        for path in (f"/containers/{agent}/json", "/containers/json", "/containers/json?size=1"):
            assert SOCKET.encode() in one.api.get(path).body and b"drover-socket" not in one.api.get(path).body


def test_the_copies_of_a_global_container_see_their_own_nodes(three):
    three[0].docker("run", "--detach", "--name", "agent", "--label", "io.drover.global=true",
                    "--volume", f"{SOCKET}:/docker.sock", *SLEEP)  # fmt: skip
    for node in three:
        (own,) = wait_until(lambda: node.direct.get("/containers/json").json(), 20)
        assert [each["Id"] for each in through_socket(node, own["Id"], "/containers/json")] == [own["Id"]]
    three[0].docker("rm", "--force", "agent")


def test_the_socket_works_after_a_restart_and_after_a_reboot(three):
    one, two, _ = three
    run_on(one, two, "far")
    one.docker("run", "--detach", "--name", "proxy", "--restart", "always", "--read-only",
               "--volume", f"{SOCKET}:/docker.sock", *SLEEP)  # fmt: skip

    def started():
        return one.direct.get("/containers/proxy/json").json()["State"]["StartedAt"]

    first = started()
    for end in (one.stop, one.kill_hard):
        end()
        one.start()
        wait_until(lambda: names(one, "proxy") == {"far", "proxy"}, 20)
    assert started() == first

    one.kill_hard()
    end_holder(one)
    one.host.stop()
    one.host.up()
    one.start()
    await_agreement(three, 30)
    wait_until(lambda: names(one, "proxy") == {"far", "proxy"}, 30)
