"""A host that has lost its disk joins the cluster again, at its old address."""

import shutil

from harness.cluster import await_voters, clustered
from harness.engine import wait_until
from harness.services import await_running, service


def test_the_tasks_of_a_reinstalled_host_do_not_count(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir) as nodes:
        one, _, third = nodes
        await_voters(nodes)
        service(one, "web", "--constraint", f"node.id=={third.id()}")
        task = await_running(one, "web", 1)[1]
        third.stop()
        third.direct.docker("rm", "--force", task["Status"]["ContainerStatus"]["ContainerID"])
        shutil.rmtree(third.directory / "state")
        wait_until(lambda: one.states()[third.name] == "down", 30)
        assert one.docker("service", "ls", "--format={{.Replicas}}") == "1/1"
        third.start().joined(one)
        wait_until(lambda: one.docker("service", "ls", "--format={{.Replicas}}") == "0/1", 30)
