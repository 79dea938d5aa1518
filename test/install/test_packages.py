"""On each Debian release, the package is built from a clone, and then works on another bare server."""

import shutil

import pytest

from servers import ROOT, Servers, build_package_on


@pytest.mark.parametrize("release", ["bookworm", "trixie"])
def test_the_package_runs_a_container_under_systemd(release, tmp_path):
    with Servers("packages", 2, tmp_path, release, "--compiler-cache") as servers:
        built = build_package_on(servers, 1)
        for suffix in ("", ".sha256"):
            shutil.copy(f"{built}{suffix}", servers.root(2) / f"root/drover.deb{suffix}")
        shutil.copy(ROOT / "contrib/install.sh", servers.root(2) / "root")

        own_settings = '{"log-driver": "local"}'
        servers.shell(2, f"mkdir -p /etc/docker; echo '{own_settings}' >/etc/docker/daemon.json")

        servers.shell(2, "cd /root; sh install.sh --package drover.deb --init --advertise eth0")
        assert servers.shell(2, "cat /etc/docker/daemon.json") == own_settings
        servers.load_busybox(2)
        assert servers.shell(2, "docker run --rm busybox echo hi") == "hi"
        assert "failure" not in servers.shell(2, "docker drover doctor && drover doctor && droverd doctor")
        assert "usage" in servers.shell(2, "rancher-compose --help")
        assert "unknown operation" in servers.shell(2, "/usr/libexec/drover/drover-signin </dev/null")
        assert "Compose" in servers.shell(2, "docker compose version")
        assert "buildx" in servers.shell(2, "docker buildx version")
        assert (servers.root(2) / "usr/share/doc/drover/docs/install.md").exists()

        # A mounted socket keeps working while systemd restarts droverd.
        servers.shell(2, "docker run -d --name client -v /var/run/docker.sock:/docker.sock busybox sleep 1d")
        servers.shell(2, "systemctl restart droverd")
        pid = servers.shell(2, "docker inspect -f '{{.State.Pid}}' client")
        assert "server-2" in servers.shell(2, f"curl -fsm9 --unix-socket /proc/{pid}/root/docker.sock http://d/nodes")
