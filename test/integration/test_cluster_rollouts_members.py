"""The image watch of an admin's Compose containers, in an environment whose members can move tags."""

import pytest
from harness import access
from harness.cluster import await_agreement, clustered
from harness.engine import wait_until
from harness.stacks import write
from test_cluster_rollouts import SHOP, compose, containers, published, push  # noqa: F401

pytestmark = pytest.mark.current_docker
WATCHED = SHOP.replace("update.order: start-first", "image.watch: 1s")


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, *access.ACCESS_ARGS) as nodes:
        access.account(nodes[0], "member", "member")
        yield nodes


@pytest.mark.parametrize("number", [0, 1], ids=["classic", "containerd"])
def test_a_protected_container_is_not_recreated_from_a_failed_image(cluster, compose, tmp_path, number):  # noqa: F811
    one = cluster[0]
    image = f"{one.host.address}:5000/protected:{number}"
    # Engine 28's containerd store would pull an image incompletely that begins with a layer of its busybox.
    one.direct.docker("build", "--tag", image, "-", input=b"""FROM scratch
WORKDIR /own
COPY --from=busybox /bin /bin
RUN echo good >/built""")
    one.direct.docker("push", image)
    one.direct.docker("rmi", image)
    more = f"      io.drover.protected: 'true'\n      io.drover.node: {cluster[number].name}\n"
    write(tmp_path, {"compose.yaml": WATCHED + more})
    assert compose(one, "up", "--wait", VERSION="1", IMAGE=image).returncode == 0
    failures = sum(each.log().count("failed to update a container") for each in cluster)
    push(one, image, "broken >/w; echo")
    wait_until(lambda: sum(each.log().count("failed to update a container") for each in cluster) > failures, 60)
    assert compose(one, "up", "--wait", VERSION="2", IMAGE=image).returncode == 0
    assert published(one) == "2 good"
    push(one, image, "fixed")
    wait_until(lambda: published(one) == "2 fixed" and containers(one) == ["shop"], 60, what=lambda: containers(one))


def test_an_interrupted_update_to_an_image_with_a_route_is_undone(cluster, compose, tmp_path):  # noqa: F811
    one = cluster[0]
    name = one.docker("node", "ls", "--format={{.ManagerStatus}} {{.Hostname}}").partition("Leader ")[2].split()[0]
    leader = next(each for each in cluster if each.name == name)
    other = next(each for each in cluster if each is not leader)
    variables = {"VERSION": "1", "IMAGE": f"{one.host.address}:5000/routed:1", "RETRIES": "1000"}
    push(one, variables["IMAGE"], "old")
    write(tmp_path, {"compose.yaml": WATCHED + f"      io.drover.node: {other.name}\n"})
    assert compose(one, "up", "--wait", **variables).returncode == 0

    # The container waits for that file.
    push(one, variables["IMAGE"], "; mkfifo /built\nENV VIRTUAL_HOST=routed.example\n#")
    [first] = wait_until(lambda: other.direct.docker("ps", "--quiet", "--filter=name=moving").split(), 60)
    leader.kill_hard()
    push(one, variables["IMAGE"], "new")
    leader.start()
    await_agreement(cluster, 60)
    wait_until(lambda: published(one) == "1 new" and containers(one) == ["shop"], 120, what=lambda: containers(one))
    assert first not in other.direct.docker("ps", "--all", "--quiet")
