"""A container with the label io.drover.scale, in a cluster that has never had a service."""

from harness.engine import wait_until
from harness.services import await_running


def test_a_template_creates_the_first_service_of_a_cluster(three):
    one, two, _ = three
    one.docker("run", "--detach", "--init", "--name", "web", "--label", "io.drover.scale=3", "busybox", "sleep", "1d")
    await_running(two, "web", 2)
    one.docker("rm", "--force", "web")
    wait_until(lambda: not two.api.get("/services").json() and not two.containers(), 30, what="nothing is left")
