"""The removal of unused images, by drover and by a client's prune."""

import pytest
from harness import plugin
from harness.cluster import await_agreement, clustered
from harness.engine import wait_until
from harness.stacks import run_in


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, "--cleanup-unused-for=2s", "--cleanup-keep=*/listed/*") as nodes:
        yield nodes


def build(node, image):
    node.docker("build", "--quiet", "--tag", image, "-", input=f"FROM busybox\nRUN echo {image} >/version".encode())


def test_copies_go_and_a_users_image_stays(cluster):
    one, two, third = cluster
    for image in ("copied:1", "used:1"):
        build(one, image)
    for node in (two, third):
        one.docker("run", "--rm", f"--label=io.drover.node={node.name}", "copied:1", "true")
    one.docker("run", "--name=stopped", f"--label=io.drover.node={two.name}", "used:1", "true")

    # A node relies only on the copies of the nodes before it in a fixed order, so one copy may stay.
    def is_clean():
        plugin.run(one, "cleanup")
        return not (two.has_image("copied:1") and third.has_image("copied:1"))

    wait_until(is_clean, 30, every=0.5)
    assert one.has_image("copied:1")
    assert one.has_image("used:1") and two.has_image("used:1") and two.has("stopped")


def test_a_prune_spares_the_image_of_a_rollback(cluster):
    one, two, _ = cluster
    for image in ("shop:1", "shop:2", "unneeded:1"):
        build(one, image)
    # Other tests use the lab's busybox.
    for node in cluster:
        node.direct.docker("create", "--name=keeps-busybox" + node.name, "busybox")
    common = "--quiet", "--no-resolve-image", "--update-monitor=1ms"
    one.docker("service", "create", *common, "--rollback-monitor=1ms", "--name=shop", "--init", "shop:1", "sleep", "1d")
    try:
        one.docker("service", "update", *common, "--image=shop:2", "shop")
        for each in one.docker("ps", "--quiet", "--filter=status=exited", "--filter=name=shop").split():
            one.docker("rm", each)
        two.docker("image", "prune", "--all", "--force")
        assert not one.has_image("unneeded:1")
        # A process that has just started has no records yet.
        for node in (one, two):
            node.stop()
            node.start()
            assert node.api.post('/images/prune?filters={"dangling":["false"]}').status == 200
        assert one.has_image("shop:1")
        one.docker("service", "rollback", "--quiet", "shop")
        assert run_in(one, "shop", "cat /version") == "shop:1"
    finally:
        one.docker("service", "rm", "shop")
        one.docker("rm", *("keeps-busybox" + each.name for each in cluster))


def test_a_shared_image_loses_the_names_that_no_service_has(one):
    kept, unused, listed = (f"drover.invalid/{each}/web:1" for each in ("shop", "shop-preview", "listed"))
    build(one, kept)
    for each in (listed, unused):
        one.docker("tag", kept, each)
    one.docker("service", "create", "--detach", "--no-resolve-image", "--replicas=0", "--name=shared", kept)
    try:
        wait_until(lambda: plugin.run(one, "cleanup") and not one.has_image(unused), 30, every=0.5)
        assert one.has_image(kept) and one.has_image(listed)
    finally:
        one.docker("service", "rm", "shared")


def test_a_needed_name_gets_a_second_copy_although_another_name_has_two(cluster):
    one, two, _ = cluster
    needed, other = (f"drover.invalid/{each}/web:1" for each in ("live", "stage"))
    build(one, other)
    one.docker("create", "--name=of-stage", f"--label=io.drover.node={two.name}", other)
    one.direct.docker("tag", other, needed)
    one.docker("service", "create", "--detach", "--no-resolve-image", "--replicas=0", "--name=live", needed)
    try:
        wait_until(lambda: sum(each.has_image(needed) for each in cluster) == 2, 90, every=1)
        one.docker("service", "update", "--detach", "--no-resolve-image", "--image=drover.invalid/live/web:lost",
                   "--replicas=1", "live")
        wait_until(lambda: "has the built image" in one.docker("service", "ps", "--no-trunc", "live"), 30)
    finally:
        one.docker("service", "rm", "live")
        one.docker("rm", "of-stage")


def test_a_copy_by_digest_is_removed_when_no_service_needs_it(cluster):
    one = cluster[0]
    image = f"{one.host.address}:5000/pinned:1"
    build(one, image)
    one.direct.docker("push", image)
    one.docker("service", "create", "--quiet", "--mode=global", "--name=pinned", "--init", image, "sleep", "1d")
    ids = {each: each.direct.docker("ps", "--format={{.ID}}", "--filter=name=pinned") for each in cluster[1:]}
    ids = {node: node.direct.docker("inspect", "--format={{.Image}}", each) for node, each in ids.items()}
    assert all("image fetched" in each.log() for each in ids)
    one.docker("service", "rm", "pinned")
    wait_until(lambda: plugin.run(one, "cleanup") and not any(node.has_image(each) for node, each in ids.items()),
               30, every=0.5, what=lambda: plugin.run(one, "cleanup", "--dry-run"))
    assert one.has_image(image)


def test_doctor_names_the_large_log_of_another_node(cluster):
    one, two, _ = cluster
    own = two.direct.docker("create", "--name=verbose", "--log-driver=json-file", "busybox")
    try:
        root = two.direct.docker("info", "--format={{.DockerRootDir}}")
        two.host.run("truncate", "--size=120M", f"{root}/containers/{own}/{own}-json.log")
        # A node measures the logs soon after its start, and then every five minutes.
        two.stop()
        two.start()
        wait_until(lambda: any(two.name in line and "log of container verbose" in line
                               for line in plugin.run(one, "doctor", status=None)[0].splitlines()), 60, every=1)
    finally:
        two.direct.docker("rm", "verbose")


def test_a_node_with_a_full_disk_hands_its_copy_to_the_others(cluster):
    one, two, third = cluster
    image = "drover.invalid/large/web:1"
    usual = [each.command for each in cluster]

    def restart(commands):
        for node, command in zip(cluster, commands):
            node.stop()
            node.command = command
            node.start()
        await_agreement(cluster, 30)

    # The nodes share one disk, so each gets its own limit.
    restart([*command, f"--cleanup-above={limit}"] for command, limit in zip(usual, (1, 100, 100)))
    try:
        one.docker("service", "create", "--detach", "--no-resolve-image", "--replicas=0", "--name=large", image)
        build(one.direct, image)
        wait_until(lambda: [each.has_image(image) for each in cluster] == [False, True, True], 180, every=1,
                   what=lambda: plugin.run(one, "cleanup", "--dry-run"))
    finally:
        one.docker("service", "rm", "large")
        restart(usual)
