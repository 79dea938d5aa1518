"""Only the layers that a node lacks are sent to it, between every pair of image stores."""

import os
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import toolchain
from harness.cluster import Lab, await_agreement, clustered
from harness.engine import wait_until
from harness.images import build, layers, run_printing, stalled_transfer

BASE_BYTES = 3_000_000
STORES = ["classic", "containerd", "20.10"]


def received(node, image):
    """Returns the size of the last transfer of the image to this node."""
    return [int(each["bytes"]) for each in node.log_records() if each.get("image") == image and "bytes" in each][-1]


def build_base(node, name, directory):
    (directory / "random").write_bytes(os.urandom(BASE_BYTES))
    # Engine 28's containerd store does not pull a layer that it has unpacked before, and then cannot inspect the image.
    (directory / "Dockerfile").write_text("FROM scratch\nCOPY random /\nCOPY --from=busybox /bin /bin\n")
    node.docker("build", "--tag", name, directory, env={"DOCKER_BUILDKIT": "0"})


def layers_through(node, image):
    return node.api.get(f"/images/{image}/json").json()["RootFS"]["Layers"]


def check_is_complete(node, image, word):
    """The image must not depend on the one whose layers it shares."""
    archive = node.direct.cli("save", image).stdout
    assert len(archive) > BASE_BYTES
    node.direct.docker("rmi", image)
    node.direct.docker("image", "prune", "--force")
    node.direct.docker("load", input=archive)
    assert node.direct.docker("run", "--rm", image) == word


@pytest.mark.parametrize("base", ["scratch", "busybox"], ids=["whole", "layers"])
def test_a_full_disk_is_named(cluster, tmp_path, base):
    target, source, third = cluster
    (tmp_path / "random").write_bytes(os.urandom(BASE_BYTES))
    (tmp_path / "Dockerfile").write_text(f"FROM {base}\nCOPY random /\n")
    source.docker("build", "--tag=large:1", tmp_path, env={"DOCKER_BUILDKIT": "0"})
    # The classic store unpacks an archive there.
    directory = target.direct.docker("info", "--format={{.DockerRootDir}}") + "/tmp"
    subprocess.run([*target.front, "mount", "-t", "tmpfs", "-o", "size=64k", "tmpfs", directory], check=True)
    try:
        refused = source.cli("create", f"--label=io.drover.node={target.name}", "large:1", "true")
    finally:
        subprocess.run([*target.front, "umount", directory], check=True)
    assert refused.returncode != 0 and "no space left on device" in refused.stderr.decode()
    assert not any(each.get("image") == "large:1" and "whole image" in str(each) for each in target.log_records())

    # The failed transfer must not make a user's load of that image count as a copy.
    archive, old = source.cli("save", "large:1").stdout, layers(source, "large:1")
    build(source, "large:1", "new")
    assert run_printing(source, third, "large:1") == "new"
    target.docker("load", input=archive)
    wait_until(lambda: layers_through(source, "large:1") == old)
    target.docker("rmi", "large:1")


@pytest.mark.parametrize("store", STORES)
def test_a_change_sends_only_its_layer(cluster, store, tmp_path):
    source = cluster[STORES.index(store)]
    build_base(source, f"base:{store}", tmp_path)
    first, second = f"first:{store}", f"second:{store}"
    build(source, first, "one", f"base:{store}")
    build(source, second, "two", f"base:{store}")
    for target in set(cluster) - {source}:
        assert run_printing(source, target, first) == "one" and received(target, first) > BASE_BYTES
        assert run_printing(source, target, second) == "two" and received(target, second) < 50_000
        assert layers(target, second) == layers(source, second)
        target.direct.docker("rmi", first)
        check_is_complete(target, second, "two")


def test_layers_that_were_pulled_count(cluster, tmp_path):
    """A registry compresses them, so the containerd store has them under other digests than the sender."""
    source, target = cluster[:2]
    name = f"{source.host.address}:5000/pulled:1"
    build_base(source, name, tmp_path)
    source.direct.docker("push", name)
    target.direct.docker("pull", name)
    build(source, "on-pulled:1", "three", name)
    assert run_printing(source, target, "on-pulled:1") == "three" and received(target, "on-pulled:1") < 50_000
    target.direct.docker("rmi", name)
    check_is_complete(target, "on-pulled:1", "three")


@pytest.mark.parametrize("store", STORES)
def test_a_layer_that_occurs_twice_arrives(cluster, store, tmp_path):
    source = cluster[STORES.index(store)]
    (tmp_path / "v").write_text(store)
    for name, lines in [("once", "COPY v /\n"), ("twice", "COPY v /\nRUN echo other >/v\nCOPY v /\n")]:
        (tmp_path / "Dockerfile").write_text(f"FROM busybox\n{lines}CMD cat /v\n")
        source.docker("build", "--tag", f"{name}:{store}", tmp_path, env={"DOCKER_BUILDKIT": "0"})
        for target in cluster:
            assert run_printing(source, target, f"{name}:{store}") == store


@pytest.mark.current_docker
def test_two_containerd_stores_keep_the_id(lab, workdir, config_dir, tmp_path):
    own = Lab(f"{lab.name}c", 2)
    own.engines = toolchain.lab_options(containerd_store=True)
    own.up()
    try:
        with clustered(own, workdir, config_dir) as (source, target):
            (tmp_path / "random").write_bytes(os.urandom(BASE_BYTES))
            (tmp_path / "Dockerfile").write_text("FROM busybox\nCOPY random /\nCOPY v /\nCMD cat /v\n")
            for word in ("one", "two"):
                (tmp_path / "v").write_text(word)
                source.docker("build", "--tag", "app:1", tmp_path)
                assert run_printing(source, target, "app:1") == word
            assert received(target, "app:1") < 50_000
            assert len({each.direct.get("/images/app:1/json").json()["Id"] for each in (source, target)}) == 1
            check_is_complete(target, "app:1", "two")
    finally:
        own.down()


def test_an_image_arrives_whole_just_after_its_removal(cluster, tmp_path):
    source, target, _ = cluster
    build_base(source, "again:0", tmp_path)
    build(source, "again:1", "whole", "again:0")
    for number in range(1, 5):
        assert run_printing(source, target, f"again:{number}") == "whole"
        source.direct.docker("tag", f"again:{number}", f"again:{number + 1}")
        target.direct.docker("rmi", f"again:{number}")


@pytest.mark.parametrize("store", STORES[:2])
@pytest.mark.parametrize("way", ["build", "pull", "load"])
def test_a_revert_through_a_node_with_the_earlier_image_takes_effect(cluster, store, way):
    first, second = cluster[STORES.index(store)], cluster[2]
    name = f"{first.host.address}:5000/reverted-by-{way}"

    def build_old():
        first.docker("build", "--tag", name, "-", input=b"FROM busybox\nRUN echo old >/v\nCMD cat /v",
                     env={"DOCKER_BUILDKIT": "1"})

    build_old()
    first.docker("push", name)
    old, archive = layers(first, name), first.cli("save", name).stdout
    build(second, name, "new")
    wait_until(lambda: layers_through(first, name) == layers(second, name))
    {"build": build_old, "pull": lambda: first.docker("pull", name),
     "load": lambda: first.docker("load", input=archive)}[way]()
    assert layers_through(first, name) == old
    assert run_printing(first, second, name) == "old"


@pytest.mark.current_docker
@pytest.mark.parametrize("store", STORES[:2])
@pytest.mark.parametrize("start, option", [("ARG TAG=dev\nFROM moved:${TAG}", "--build-arg=TAG=stable"),
                                           ("FROM base", "--build-context=base=docker-image://moved:stable"),
                                           ("# ARG TAG=dev\nARG TAG=stable\nFROM moved:$TAG", "--quiet")],
                         ids=["argument", "context", "comment"])
def test_a_build_starts_from_the_base_that_another_node_has_rebuilt(cluster, store, start, option, tmp_path):
    builder, other = cluster[STORES.index(store)], cluster[2]
    (tmp_path / "Dockerfile").write_text(f"{start}\nRUN touch /built\nCMD echo $V $(cat /v)\n")
    for node, word in ((builder, "old"), (other, "new")):
        dockerfile = f"FROM busybox\nENV V={word}\nRUN echo {word} >/v\n".encode()
        node.docker("build", "--tag=moved:stable", "-", input=dockerfile, env={"DOCKER_BUILDKIT": "0"})
        wait_until(lambda: layers_through(builder, "moved:stable") == layers(node, "moved:stable"))
        builder.docker("build", "--tag=on-moved", option, tmp_path, env={"DOCKER_BUILDKIT": "1"})
        assert run_printing(builder, builder, "on-moved") == f"{word} {word}"


@pytest.mark.current_docker
@pytest.mark.parametrize("store", STORES[:2])
def test_an_outdated_base_that_droverd_did_not_foresee_fails_one_build(cluster, store, tmp_path):
    builder, other = cluster[STORES.index(store)], cluster[2]
    (tmp_path / "Dockerfile").write_text("FROM unforeseen:${TARGETOS}\nRUN touch /built\n")
    build(builder, "unforeseen:linux", "old")
    build(other, "unforeseen:linux", f"new-{store}")
    wait_until(lambda: layers_through(builder, "unforeseen:linux") == layers(other, "unforeseen:linux"))
    refused = builder.cli("build", "--tag=on-unforeseen", tmp_path, env={"DOCKER_BUILDKIT": "1"})
    assert refused.returncode == 1 and b"start the build again" in refused.stderr
    builder.docker("build", "--tag=on-unforeseen", tmp_path, env={"DOCKER_BUILDKIT": "1"})
    assert run_printing(builder, builder, "on-unforeseen") == f"new-{store}"


@pytest.mark.parametrize("store", STORES[:2])
@pytest.mark.parametrize("rebuilds", ["receiver", "sender"])
def test_a_tag_that_is_rebuilt_during_its_transfer_keeps_the_new_image(cluster, store, rebuilds, tmp_path):
    target, source = cluster[STORES.index(store)], cluster[2]
    name, builder = f"overtaken:{store}-{rebuilds}", target if rebuilds == "receiver" else source
    build_base(source, name, tmp_path)
    with ThreadPoolExecutor() as pool:
        with stalled_transfer(target) as has_stalled:
            waiting = pool.submit(run_printing, target, target, name)
            wait_until(has_stalled, 30)
            build(builder, name, "rebuilt")
            wait_until(lambda: all(layers_through(each, name) == layers(builder, name) for each in cluster))
        assert waiting.result() == "rebuilt"
    assert [run_printing(source, each, name) for each in cluster] == ["rebuilt"] * 3


def test_a_tag_that_moved_while_a_node_was_down_survives_a_restart_of_its_builder(cluster):
    builder, other, absent = cluster
    build(builder, "earlier:1", "new")
    build(absent, "restarted:1", "old")
    wait_until(lambda: builder.api.get("/images/restarted:1/json").status == 200)
    absent.kill_hard()
    try:
        # The image is the older one, so its date cannot decide.
        builder.direct.docker("tag", "earlier:1", "restarted:1")
        wait_until(lambda: layers_through(other, "restarted:1") == layers(builder, "earlier:1"), 60)
        saved = builder.state / "tags.json"
        wait_until(lambda: saved.exists() and "restarted:1" in saved.read_text())
        builder.kill_hard()
        builder.start()
    finally:
        absent.start()
        await_agreement(cluster, 60)
    wait_until(lambda: layers_through(absent, "restarted:1") == layers(builder, "earlier:1"), 30)
    assert [run_printing(other, each, "restarted:1") for each in cluster] == ["new"] * 3


def test_a_tag_that_moves_while_its_droverd_is_down_counts(cluster):
    first, other, builder = cluster
    build(first, "unseen:1", "old")
    assert run_printing(first, builder, "unseen:1") == "old"
    saved = builder.state / "tags.json"
    wait_until(lambda: saved.exists() and "unseen:1" in saved.read_text())
    builder.kill_hard()
    try:
        build(builder.direct, "unseen:1", "new")
    finally:
        builder.start()
        await_agreement(cluster, 60)
    wait_until(lambda: layers_through(first, "unseen:1") == layers(builder, "unseen:1"), 30)
    assert [run_printing(other, each, "unseen:1") for each in cluster] == ["new"] * 3
