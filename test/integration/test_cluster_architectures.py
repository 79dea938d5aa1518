"""A cluster with two architectures. One engine runs under `setarch i686`, and so reports a 32-bit host."""

import pytest

from harness import toolchain
from harness.cluster import Lab, clustered
from harness.engine import wait_until

pytestmark = pytest.mark.current_docker


@pytest.fixture(scope="module")
def mixed(lab, workdir, config_dir):
    own = Lab(f"{lab.name}a", 2)
    dockerd = workdir / "dockerd-i686"
    dockerd.write_text(f'#!/bin/sh\nexec setarch i686 {toolchain.lab_options()[1]} "$@"\n')
    dockerd.chmod(0o755)
    own.engines += ["--dockerd", f"2={dockerd}"]
    own.up()
    try:
        with clustered(own, workdir, config_dir) as nodes:
            yield nodes
    finally:
        own.down()


def test_a_built_image_runs_only_on_its_architecture(mixed, tmp_path):
    amd64, i686 = mixed
    assert i686.direct.get("/info").json()["Architecture"] == "i686"
    (tmp_path / "Dockerfile").write_text("FROM busybox\nENV BUILT=1\n")
    amd64.docker("build", "-q", "-t", "app", tmp_path)
    for number in range(4):
        i686.docker("run", "-d", "--init", "--name", f"app-{number}", "app", "sleep", "1d")
    i686.docker("service", "create", "-q", "--no-resolve-image", "--init", "--name", "app", "--replicas", "3",
                "app", "sleep", "1d")
    wait_until(lambda: len(amd64.direct.docker("ps", "-q").split()) == 7)
    assert not i686.has_image("app") and i686.direct.docker("ps", "-aq") == ""
