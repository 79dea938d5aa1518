"""The arm64 droverd of a release, under qemu-user, in a lab whose other nodes and all engines are amd64."""

import os
import signal
import subprocess
from pathlib import Path

import pytest

from release import build_release
from servers import ROOT, output_of, toolchain, wait_until

LAB = [ROOT / "contrib/lab", "--name", "arm"]
RUN = Path("/run/drover-lab/arm")


@pytest.fixture
def start(tmp_path):
    """Returns a function that starts or restarts a host's droverd for an architecture."""
    release = build_release("amd64", "arm64")
    toolchain.install()
    output_of([ROOT / "contrib/emulate-arm64"])
    for architecture in ("amd64", "arm64"):
        output_of(["tar", "-xf", release / f"drover_0.1.0_linux_{architecture}.tar.gz", "-C", tmp_path])

    def start(number, architecture):
        if (pid_file := RUN / f"{number}/drover.pid").exists():
            pid = int(pid_file.read_text())
            os.kill(pid, signal.SIGTERM)
            wait_until(lambda: not Path(f"/proc/{pid}").exists(), 30)
        env = {"DROVERD": tmp_path / f"drover_0.1.0_linux_{architecture}/sbin/droverd",
               "QEMU_LD_PREFIX": "/usr/aarch64-linux-gnu"}
        return output_of([*LAB, "add", str(number), *toolchain.lab_options()], env=os.environ | env)

    yield start
    subprocess.run([*LAB, "down"], check=False)


def docker(number, *words, input=None):
    command = ["docker", "-H", f"unix://{RUN}/{number}/drover.sock", *words]
    return output_of(command, input=input, env={"PATH": toolchain.CLIENT_PATH})


def test_both_architectures_share_a_cluster_and_their_state(start):
    start(1, "amd64")
    start(2, "arm64")
    assert "qemu" in os.readlink(f"/proc/{(RUN / '2/drover.pid').read_text().strip()}/exe")
    address = output_of([*LAB, "status"]).split()[1]
    docker(1, "swarm", "init", "--advertise-addr", address)
    docker(2, "swarm", "join", "--token", docker(1, "swarm", "join-token", "-q", "worker"), address)
    output_of(["sh", "-c", f"{ROOT}/contrib/busybox-image | docker -H unix://{RUN}/1/drover.sock load"])
    docker(2, "secret", "create", "word", "-", input="grüße")
    docker(2, "service", "create", "--quiet", "--no-resolve-image", "--name", "each", "--mode", "global", "--init",
           "--secret", "word", "busybox", "sleep", "1d")

    def check():
        for number in (1, 2):
            assert docker(number, "node", "ls", "--format", "{{.Status}}").split() == ["Ready", "Ready"]
            tasks = docker(number, "ps", "--quiet").split()
            assert [docker(number, "exec", each, "cat", "/run/secrets/word") for each in tasks] == ["grüße"] * 2
        return sorted(tasks)

    before = check()
    start(1, "arm64")
    start(2, "amd64")
    wait_until(lambda: all(len(docker(number, "ps", "--quiet").split()) == 2 for number in (1, 2)), 60, every=0.5)
    assert check() == before
    assert docker(1, "secret", "ls", "--format", "{{.Name}}") == "word"
