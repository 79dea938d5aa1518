"""Scaling with the Docker CLI is no new version of a service that another client has created."""

import pytest

from harness.services import await_running, await_update, cleaned, inspect


@pytest.mark.parametrize("image", ["busybox", "docker.io/library/busybox:latest"])
def test_a_rollback_after_scaling_returns_to_the_working_version(cluster, image):
    one = cluster[0]

    def spec(script):
        container = {"Image": image, "Init": True, "Command": ["sh", "-c", script]}
        return {"Name": "web", "Mode": {"Replicated": {"Replicas": 2}}, "UpdateConfig": {"Parallelism": 1},
                "TaskTemplate": {"ContainerSpec": container, "RestartPolicy": {"Delay": 1_000_000}}}

    with cleaned(cluster):
        assert one.api.post("/services/create", spec("sleep 1d")).status == 201
        await_running(one, "web", 2)
        version = inspect(one, "web")["Version"]["Index"]
        assert one.api.post(f"/services/web/update?version={version}", spec("exit 1")).status == 200
        await_update(one, "web", "paused")
        one.docker("service", "scale", "--detach", "web=3")
        one.docker("service", "rollback", "--detach", "web")
        assert inspect(one, "web")["Spec"]["TaskTemplate"]["ContainerSpec"]["Command"][2] == "sleep 1d"
        await_update(one, "web", "rollback_completed")
        await_running(one, "web", 3)
