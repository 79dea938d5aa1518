"""What labels make of services that Docker has no words for: their order, and new images."""

import pytest

from harness.engine import wait_until
from harness.images import build
from harness.services import await_running, cleaned, inspect, running, service, tasks, update_state


@pytest.fixture(autouse=True)
def nothing_left(cluster):
    with cleaned(cluster):
        yield


def whys(node, name):
    return {each["Status"].get("Err") for each in tasks(node, name)}


def test_a_service_waits_for_those_that_it_depends_on(cluster):
    one, two, _ = cluster
    needs = "io.drover.depends-on"
    service(one, "web", "--container-label", f"{needs}=db, migration")
    wait_until(lambda: whys(two, "web") == {"waiting for service db, which does not exist"}, what="the reason")
    service(two, "db", "--constraint", "node.labels.disk==ssd")
    wait_until(lambda: whys(two, "web") == {"waiting for service db"}, what="the next reason")
    service(two, "migration", "--mode", "replicated-job", command=("sh", "-c", "sleep 2"))
    two.docker("service", "update", "--detach", "--constraint-rm", "node.labels.disk==ssd", "db")
    web, db = await_running(one, "web", 1)[1], await_running(one, "db", 1)[1]
    job = tasks(one, "migration")[0]["Status"]
    assert job["State"] == "complete" and web["Status"]["Timestamp"] > job["Timestamp"]
    # Who has run once waits for nobody.
    two.docker("service", "rm", "db")
    two.docker("service", "update", "--detach", "--force", "web")
    wait_until(lambda: running(one, "web").get(1, web)["ID"] != web["ID"], what="another task")
    assert db["Status"]["Timestamp"] < web["Status"]["Timestamp"]
    service(one, "hen", "--container-label", f"{needs}=egg")
    service(one, "egg", "--container-label", f"{needs}=hen")
    wait_until(lambda: whys(two, "hen") == {f"{needs} has a dependency cycle that includes this service"}, what="the circle")


def test_a_service_follows_its_image(lab, cluster, request):
    one, two, three = cluster
    image = f"{lab.hosts[0].address}:5000/{request.node.name}:1"

    def push(text):
        build(one, image, text)
        one.docker("push", "--quiet", image)
        return one.docker("image", "inspect", "--format", "{{index .RepoDigests 0}}", image).strip()

    def asked():
        return inspect(two, "web")["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"]

    first = push("first")
    options = ("--container-label", "io.drover.image.watch=1s", "--update-failure-action", "rollback")
    two.docker("service", "create", "--detach", "--name", "web", "--replicas", "2", *options, image, "sleep", "1d")
    before = await_running(three, "web", 2)
    assert asked().endswith(first.split("@")[1])
    second = push("second")
    wait_until(lambda: asked().endswith(second.split("@")[1]), 20, what="the new image")
    wait_until(lambda: update_state(one, "web") == "completed", 40, what="the update")
    after = running(one, "web")
    assert len(after) == 2 and not {each["ID"] for each in before.values()} & {each["ID"] for each in after.values()}


def test_a_service_has_as_many_tasks_as_it_needs(cluster):
    one, two, _ = cluster
    # Each task is busy at first.
    work = "end=$(($(date +%s) + 12)); while [ $(date +%s) -lt $end ]; do :; done; exec sleep 1d"
    label = "io.drover.autoscale=min=1, max=3, cpu=10, every=1s, calm=4s"
    service(one, "busy", "--container-label", label, "--stop-signal", "KILL", command=("sh", "-c", work))
    await_running(two, "busy", 3, timeout=20)
    assert inspect(two, "busy")["Spec"]["Mode"]["Replicated"]["Replicas"] == 3
    wait_until(lambda: len(running(one, "busy")) == 1, 40, what="there is less to do")
    refused = two.cli("service", "create", "--container-label", "io.drover.autoscale=max=3", "busybox")
    assert refused.returncode != 0 and b"cpu or memory" in refused.stderr


def test_an_update_waits_after_its_canaries(cluster):
    one, two, _ = cluster
    options = ("--container-label", "io.drover.update.canary=1", "--update-monitor", "1s", "--stop-signal", "KILL")
    service(one, "web", *options, replicas=3)
    before = {each["ID"] for each in await_running(one, "web", 3).values()}

    def kept():
        return len(before & {each["ID"] for each in running(two, "web").values()})

    two.docker("service", "update", "--detach", "--env-add", "VERSION=2", "web")
    wait_until(lambda: update_state(one, "web") == "paused", 20, what="the first has done well")
    assert kept() == 2 and "1 of 3 tasks" in inspect(one, "web")["UpdateStatus"]["Message"]
    one.docker("service", "update", "--detach", "web")
    wait_until(lambda: update_state(two, "web") == "completed", 20, what="the others follow")
    assert kept() == 0
