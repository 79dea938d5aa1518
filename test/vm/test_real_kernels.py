"""A cluster of Debian 12 and Debian 13 on their own kernels. The tests run in order, on the same guests.

DROVER_TEST_RELEASES names the releases of the two guests.
"""

import os
import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest

import guest_image
from guests import SUBNET, running_guests
from servers import ROOT, Servers, build_package, build_package_on, output_of, toolchain, wait_until

RELEASES = os.environ.get("DROVER_TEST_RELEASES", "bookworm trixie").split()
PATIENCE = 600
WRITE_ROWS = "n=$(wc -l </data/rows); while :; do n=$((n + 1)); echo $n >>/data/rows; sync /data/rows; echo $n; done"


def package_for(release, own_package):
    """That of another release than this machine's is built once for each commit."""
    if f"VERSION_CODENAME={release}\n" in Path("/etc/os-release").read_text():
        return own_package
    commit = output_of(["git", "-c", f"safe.directory={ROOT}", "-C", ROOT, "rev-parse", "HEAD"])
    kept = toolchain.CACHE / f"vm/drover-{release}-{commit}.deb"
    if not kept.exists():
        kept.parent.mkdir(parents=True, exist_ok=True)
        with (tempfile.TemporaryDirectory() as directory,
              Servers("vmbuild", 1, Path(directory), release, "--compiler-cache") as servers):
            shutil.copy(build_package_on(servers, 1), kept)
    return kept


@pytest.fixture(scope="module")
def packages():
    own = build_package()
    return own, [package_for(each, own) for each in RELEASES]


@pytest.fixture(scope="module")
def guests(packages, tmp_path_factory):
    own, by_guest = packages
    roots = [guest_image.base_root(release, package) for release, package in zip(RELEASES, by_guest)]
    with running_guests(tmp_path_factory.mktemp("vm"), own, roots) as both:
        for each in both:
            each.shell("ufw allow proto tcp to any port 22,80 && ufw --force enable")
        yield both


def await_success(attempt, expected=""):
    last = []

    def succeeds():
        last[:] = [attempt()]
        return last[0].returncode == 0 and expected in last[0].stdout

    wait_until(succeeds, PATIENCE, every=3, what=lambda: last[0])
    return last[0].stdout


def check_data_paths(guests):
    first, second = guests
    report = await_success(lambda: first.attempt("drover", "doctor"), "outbound")
    for check in ("containers", "dns", "metadata", "ports", "outbound"):
        assert ["ok", check, "all"] in [line.split()[:3] for line in report.splitlines()], report
    assert "programs" not in "".join(line for line in report.splitlines() if not line.startswith("ok"))
    for guest in guests:
        for url in (f"{guest.address}:53", f"{guest.address}:80"):
            fetch = ("curl", "-fsm20", "-H", "Host: web.example", f"http://{url}/passwd")
            await_success(lambda: first.network.attempt(*fetch), "root")  # noqa: B023
        assert "wireguard" in guest.shell("ip -details link show drv-wg")
        assert guest.name in guest.shell(f"ufw status | grep -q 'Status: active' && resolvectl query {guest.name}")
    ipv6 = first.docker("inspect", "--format={{.NetworkSettings.Networks.app.GlobalIPv6Address}}", "server")
    for host in ("server", f"[{ipv6}]"):
        command = ("exec", "client", "wget", "-qO-", f"http://{host}/passwd")
        await_success(lambda: first.attempt(*command), "root")  # noqa: B023


def test_the_guests_have_what_the_lab_lacks(guests):
    for guest in guests:
        facts = guest.shell("stat -fc %T /sys/fs/cgroup; cat /sys/module/apparmor/parameters/enabled;"
                            "systemctl is-active systemd-networkd systemd-resolved")  # fmt: skip
        assert facts.split() == ["cgroup2fs", "Y", "active", "active"]


def test_node_init_and_node_add_form_a_cluster_behind_ufw(guests, packages):
    first, second = guests
    _, (first_package, second_package) = packages
    ports = ("--open-ports", f"{SUBNET}.0/24")
    first.network.run("docker", "drover", "node", "init", first.address, "--package", first_package, *ports)
    add = ("drover", "node", "add", second.address, "--package", second_package)
    refused = first.attempt(*add)
    assert refused.returncode != 0 and "--open-ports" in refused.stderr and "allow TCP port 2377" in refused.stderr
    first.docker(*add, *ports)
    assert first.docker("node", "ls", "--format={{.Status}}").split() == ["Ready", "Ready"]


def test_every_data_path_works(guests):
    first, second = guests
    image = first.network.directory / "busybox.tar"
    image.write_bytes(subprocess.run([ROOT / "contrib/busybox-image"], capture_output=True, check=True).stdout)
    first.docker("load", "--input", image)
    first.docker("network", "create", "--ipv6", "app")
    for name, guest in (("client", first), ("server", second)):
        first.docker("run", "-d", "--init", "--restart=always", f"--name={name}", "--network=app",
                     f"--label=io.drover.node={guest.name}", "busybox", "httpd", "-f", "-h", "/etc")  # fmt: skip
    # systemd-resolved listens on this port.
    first.docker("service", "create", "--detach", "--no-resolve-image", "--init", "--name=web", "--publish=53:80",
                 f"--constraint=node.hostname=={second.name}", "--container-label=io.drover.lb.web.host=web.example",
                 "--container-label=io.drover.lb.web.port=80", "busybox", "httpd", "-f", "-h", "/etc")  # fmt: skip
    check_data_paths(guests)


def test_they_work_after_a_reboot(guests):
    guests[1].reboot()
    check_data_paths(guests)


def test_network_policy_holds_after_a_boot_without_droverd(guests):
    first, second = guests
    for name, label in (("friend", "tier=front"), ("stranger", "tier=none"),
                        ("closed", "io.drover.policy.from=label.tier=front 80")):  # fmt: skip
        second.docker("run", "-d", "--init", "--restart=always", f"--name={name}", "--network=app", f"--label={label}",
                      f"--label=io.drover.node={second.name}", "busybox", "httpd", "-f", "-h", "/etc")  # fmt: skip
    address = second.docker("inspect", "--format={{.NetworkSettings.Networks.app.IPAddress}}", "closed")

    def fetch(guest, client):
        command = f"docker -H unix:///var/run/docker.sock exec {client} timeout 15 wget -qO- http://{address}/passwd"
        return guest.network.attempt("ssh", guest.address, command)

    def check():
        await_success(lambda: fetch(second, "friend"), "root")
        assert "root" not in fetch(second, "stranger").stdout

    check()
    assert "root" not in fetch(first, "client").stdout
    second.shell("mkdir -p /etc/systemd/system/droverd.service.d;"
                 "printf '[Unit]\\nConditionPathExists=!/hold\\n' >/etc/systemd/system/droverd.service.d/hold.conf;"
                 "touch /hold")  # fmt: skip
    second.reboot()
    assert second.shell("systemctl is-active drover-policy droverd; :").split() == ["active", "inactive"]
    check()
    second.shell("rm /hold; systemctl start droverd")
    check_data_paths(guests)
    check()


def test_a_power_cut_during_writes_loses_no_row_and_no_snapshot(guests):
    first, second = guests
    mount = (f"--label=io.drover.node={second.name}", "--volume=rows:/data", "busybox")
    first.docker("run", "-d", "--init", "--name=writer", "--label=io.drover.snapshot.schedule=1h", *mount, "sh", "-c",
                 f"touch /data/rows; sync; {WRITE_ROWS}")  # fmt: skip
    await_success(lambda: first.attempt("drover", "volume", "snapshot", "rows"))
    snapshots = first.docker("drover", "volume", "snapshots", "--quiet", "rows").split()
    written = int(first.docker("logs", "--tail=1", "writer"))
    second.cut_power()
    second.power_on()
    second.await_boot()
    check_data_paths(guests)
    rows = first.docker("run", "--rm", *mount, "cat", "/data/rows").split()
    assert rows[:written] == [str(each + 1) for each in range(written)]
    assert set(snapshots) <= set(first.docker("drover", "volume", "snapshots", "--quiet", "rows").split())
    first.docker("drover", "volume", "verify", "rows")
