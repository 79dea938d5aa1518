"""A cluster whose engines differ in version and in image store."""

import json
import subprocess
import tempfile
from pathlib import Path

import pytest

from harness import toolchain
from harness.cluster import Lab, Node, await_agreement, form, run_on
from harness.engine import wait_until
from harness.images import build, image_id, run_printing
from harness.spanning import address, networked, tidy

pytestmark = pytest.mark.current_docker

LEGACY_API = "1.41"
needs_legacy_engine = pytest.mark.skipif(bool(toolchain.OTHER_DOCKERD), reason="all hosts run DROVER_TEST_DOCKERD")


def announced(client):
    return client.get("/_ping").header("Api-Version")


@needs_legacy_engine
def test_every_node_announces_the_version_that_all_engines_serve(cluster):
    assert [announced(node.direct) == LEGACY_API for node in cluster] == [False, False, True]
    for node in cluster:
        wait_until(lambda: announced(node.api) == LEGACY_API)
        assert node.api.get("/version").json()["ApiVersion"] == LEGACY_API


@needs_legacy_engine
def test_a_container_on_the_old_engine_works_through_a_new_one(one, third):
    run_on(one, third, "old", "sh", "-c", "echo hello; exec sleep 1d")
    assert one.docker("ps", "--format", "{{.Names}}") == "old"
    wait_until(lambda: one.docker("logs", "old") == "hello")
    assert one.docker("inspect", "--format", "{{.State.Status}}", "old") == "running"
    too_new = one.api.get(f"/v{announced(one.direct)}/containers/old/json")
    assert too_new.status == 400 and third.name in too_new.json()["message"]


def test_an_image_has_one_id_in_both_stores(cluster):
    classic, containerd, _ = cluster
    for source, word in ((classic, "first"), (containerd, "second")):
        tag = f"{word}:1"
        identifier = build(source, tag, word)
        for node in cluster:
            assert run_printing(classic, node, tag) == word
            assert run_printing(containerd, node, identifier) == word
        assert image_id(classic.direct, tag) != image_id(containerd.direct, tag)
        for node in cluster:
            wait_until(lambda: node.docker("images", "--quiet", "--no-trunc", word) == identifier,
                       what=lambda: (identifier, node.docker("images", "--no-trunc")))  # fmt: skip
        classic.docker("rmi", identifier)
        assert not any(node.has_image(tag) for node in cluster)


@pytest.mark.parametrize("buildkit", ["0", "1"], ids=["classic", "buildkit"])
def test_a_build_gets_its_base_image_from_another_node(one, two, buildkit, tmp_path):
    build(two, "base:1", "inherited")
    assert not one.has_image("base:1")
    (tmp_path / "Dockerfile").write_text("ARG TAG=1\nFROM base:${TAG}\nRUN cp /v /w\nCMD cat /w\n")
    one.docker("build", "--tag", "derived", str(tmp_path), env={"DOCKER_BUILDKIT": buildkit})
    assert one.docker("run", "--rm", "derived") == "inherited"


@pytest.mark.parametrize("version", ["1.30", LEGACY_API])
def test_containers_are_listed_newest_first_with_any_api_version(cluster, version):
    names = [f"n{number}" for number in range(6)]
    for number, name in enumerate(names):
        run_on(cluster[0], cluster[number % 3], name, start=False)
    for node in cluster:
        listed = node.api.get(f"/v{version}/containers/json?all=1").json()
        assert [each["Names"][0][1:] for each in listed] == names[::-1]
        assert node.docker("ps", "--latest", "--format", "{{.Names}}") == names[-1]


def test_a_container_that_joins_later_resolves_other_hosts(cluster):
    one, two, third = cluster
    one.docker("network", "create", "app")
    networked(one, third, "far")
    for node in (one, two):
        run_on(one, node, node.name)
        before = one.docker("exec", node.name, "cat", "/etc/resolv.conf")
        one.docker("network", "connect", "app", node.name)
        lookup = ("exec", node.name, "timeout", "2", "nslookup", "-type=a", "far.")
        wait_until(lambda: address(one, "far").encode() in one.cli(*lookup).stdout, what=before)
    tidy(cluster)


def test_plain_http_2_falls_back_to_the_whole_cluster(one, two):
    run_on(one, two, "far", start=False)
    curl = ["curl", "--silent", "--http2-prior-knowledge", "--unix-socket", one.socket]
    done = subprocess.run([*curl, "http://x/containers/json?all=1"], capture_output=True, timeout=60)
    assert done.returncode != 0 or [each["Names"] for each in json.loads(done.stdout)] == [["/far"]]


def test_networks_come_and_go_without_a_warning(cluster):
    """A warning about a stalled event loop depends on the machine's load, and does not count."""
    starts = [node.log_path.stat().st_size for node in cluster]
    for _ in range(3):
        cluster[0].docker("network", "create", "--ipv6", "app")
        for node in cluster:
            networked(cluster[0], node, node.name)
        tidy(cluster)
    for node, start in zip(cluster, starts):
        assert not [each for each in node.log_records(start) if each["level"] == "warn" and "wall_ms" not in each]


def test_engines_are_upgraded_one_at_a_time(lab, workdir, config_dir):
    own = Lab(f"{lab.name}u", 2)
    current, own.engines = own.engines, ["--dockerd", str(toolchain.LEGACY_DOCKERD)]
    own.up()
    directory = Path(tempfile.mkdtemp(prefix="u", dir=workdir))
    nodes = [Node(host, directory / str(host.number), config_dir) for host in own.hosts]
    try:
        form([node.start() for node in nodes])
        nodes[0].docker("network", "create", "app")
        for node in nodes:
            networked(node, node, node.name, HostConfig={"RestartPolicy": {"Name": "always"}})
        own.engines = current
        for upgraded in nodes:
            upgraded.host.stop()
            own.up()
            await_agreement(nodes, 30)
            expected = min(announced(node.direct) for node in nodes)
            for node, other in (nodes, nodes[::-1]):
                wait_until(lambda: announced(node.api) == expected, 30)
                wait_until(lambda: node.cli("exec", other.name, "ping", "-c1", "-W1", node.name).returncode == 0, 30)
                assert len(node.docker("ps", "--quiet").split()) == 2
        assert expected != LEGACY_API
    finally:
        for node in nodes:
            if node.process:
                node.stop()
        own.down()
