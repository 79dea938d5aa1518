"""The arm64 files of a release, under qemu-user, in clusters whose other nodes and all engines are amd64."""

import os
import shutil
import signal
import subprocess
from pathlib import Path

import pytest

from release import build_release
from servers import ROOT, Servers, output_of, toolchain, wait_until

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


def test_one_command_gives_each_architecture_its_package(tmp_path):
    """server-2 claims to be Rocky Linux on arm64, with stand-ins for uname and dnf, and the glibc of arm64."""
    release = build_release("amd64", "arm64")
    output_of([ROOT / "contrib/emulate-arm64"])
    with Servers("mixed", 2, tmp_path) as servers:
        servers.use_plugin(release / "drover_0.1.0-1_amd64.deb")
        servers.shell(2, "apt-get -qq update; apt-get -qq -y --no-install-recommends install docker.io rpm nftables "
                         "wireguard-tools haproxy")
        shutil.copytree("/usr/aarch64-linux-gnu/lib", servers.root(2) / "usr/lib/aarch64-linux-gnu", symlinks=True,
                        ignore=shutil.ignore_patterns("*.a", "libstdc++*", "libgcc*"))
        servers.shell(2, "ln -s aarch64-linux-gnu/ld-linux-aarch64.so.1 /usr/lib")
        (servers.root(2) / "usr/lib/os-release").write_text("ID=rocky\nID_LIKE=rhel\n")
        for name, script in [
            ("dnf", ":"),
            ("uname", '[ "$1" != -m ] || exec echo aarch64\nexec /usr/bin/uname "$@"'),
            ("rpm", '[ "$1" != --upgrade ] || set -- --nodeps --ignorearch "$@"\nexec /usr/bin/rpm "$@"'),
        ]:
            servers.shell(2, f"install /dev/stdin /usr/local/bin/{name}", input=f"#!/bin/sh\n{script}\n")

        # Under qemu-user, droverd cannot configure the kernel's network.
        options = ["--package", release, "--set", "overlay_networks=off"]
        servers.docker("drover", "node", "init", "root@server-1", "--no-web", *options)
        servers.docker("context", "use", "drover")
        servers.docker("drover", "node", "add", "root@server-2", *options)
        assert servers.states() == {"server-1": "Ready", "server-2": "Ready"}
        assert servers.shell(1, "dpkg-query -Wf '${Architecture}' drover") == "amd64"
        assert servers.shell(2, "rpm -q drover") == "drover-0.1.0-1.aarch64"
        assert "qemu" in servers.shell(2, "readlink /proc/$(systemctl show -p MainPID --value droverd)/exe")
        upgrade = servers.attempt("docker", "drover", "node", "upgrade", "--package", release)
        assert upgrade.returncode == 0 and "installing" not in upgrade.stderr, upgrade.stderr
