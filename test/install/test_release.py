"""The files of a release on bare servers. Debian stands in for the other distributions, and says where."""

import json
import re
import shutil

import pytest

from release import URL, build_release, served
from servers import ROOT, Servers, build_package, output_of, repack, wait_until

ONE_LINE = re.search(r"^curl .*install\.sh.*$", (ROOT / "README.md").read_text(), re.M)[0]
DEB, RPM, ARCHIVE = "drover_0.1.0-1_amd64.deb", "drover-0.1.0-1.x86_64.rpm", "drover_0.1.0_linux_amd64.tar.gz"
PLUGINS = "/usr/local/lib/docker/cli-plugins"
STACK = """services: {web: {image: busybox, init: true, command: httpd -f -h /etc,
                       labels: {io.drover.lb.web.host: web.test, io.drover.lb.web.port: 80}}}"""
# A stand-in for dnf, which records its arguments. The programs come from Debian's packages.
DNF = '#!/bin/sh\necho "$@" >>/root/dnf-calls\n'


@pytest.fixture(scope="module")
def release():
    return build_release("amd64")


def one_line(servers, number, more=""):
    return servers.attempt("ssh", f"admin@server-{number}", f"umask 077; RELEASES={URL}; {ONE_LINE} {more}")


def installer(servers, number, options):
    return servers.attempt("ssh", f"root@server-{number}", f"curl -fsS {URL}/v0.1.0/install.sh | sh -s -- {options}")


def succeeds(done):
    assert done.returncode == 0, done.stderr
    return done


def use_the_cluster(servers, number):
    """Runs what needs each of the programs that the release carries."""
    servers.load_busybox(number)
    assert servers.shell(number, "docker run --rm busybox echo hi") == "hi"
    servers.shell(number, "docker volume create --label io.drover.snapshot.schedule=1h data; "
                          "docker run --rm -v data:/data busybox touch /data/file")
    servers.shell(number, "docker drover volume snapshot data --name first")
    assert "first" in servers.shell(number, "docker drover volume snapshots data")
    servers.shell(number, f"mkdir /root/site; cd /root/site; echo '{STACK}' >compose.yaml; "
                          "docker drover stack deploy --resolve-image never site; docker compose config")
    assert servers.shell(number, "docker service ls --format {{.Replicas}}") == "1/1"
    assert "root" in servers.shell(number, "curl -fsS --retry 9 --retry-all-errors -HHost:web.test 127.0.0.1/passwd")


@pytest.mark.parametrize("debian", ["bookworm", "trixie"])
def test_one_line_leads_to_a_working_cluster_and_ui(release, debian, tmp_path):
    with Servers("release", 1, tmp_path, debian) as servers, served(servers, release.parent):
        assert "settings are invalid" in one_line(servers, 1, "--set acme_servr=letsencrypt").stderr
        link = succeeds(one_line(servers, 1)).stdout.strip()
        origin = re.fullmatch(r"(https://[\d.]+:8443)/drover/ui/invitation#token=\w+&ca=\w+", link)[1]
        curl = "docker swarm ca >/root/ca.pem; curl -sS --compressed --cacert /root/ca.pem"
        assert "<script" in servers.shell(1, f"{curl} {origin}/drover/ui/")
        body = json.dumps({"Invitation": re.search(r"token=(\w+)", link)[1], "Password": "a long enough password"})
        accept = f"{curl} -o /dev/null -w '%{{http_code}}' -H 'Origin: {origin}' --json '{body}' " \
                 f"{origin}/drover/login/invitation"
        assert servers.shell(1, accept) == "200" and servers.shell(1, accept).startswith("4")
        assert re.search(r"^admin .*admin", servers.shell(1, "docker drover user ls"), re.M)
        use_the_cluster(servers, 1)
        assert "failure" not in servers.shell(1, "docker drover doctor")
        succeeds(servers.attempt("ssh", "admin@server-1", "docker compose version"))
        succeeds(servers.attempt("ssh", "admin@server-1", "docker buildx version"))
        assert servers.shell(1, f"readlink {PLUGINS}/docker-buildx") == "/usr/libexec/drover/docker-buildx"
        assert (servers.root(1) / "usr/share/doc/drover/licenses/docker-buildx").exists()
        logging = servers.shell(1, "docker inspect -f '{{json .HostConfig.LogConfig}}' $(docker create busybox true)")
        assert json.loads(logging) == {"Type": "json-file", "Config": {"max-size": "20m", "max-file": "5"}}

        again = succeeds(one_line(servers, 1))
        assert "ready (unchanged)" in again.stderr and again.stdout == ""

        repack(release / DEB, servers.root(1) / "root/broken.deb", droverd="/bin/false", Version="0.1.1-1")
        assert "0.1.0-1 was reinstalled" in installer(servers, 1, "--package /root/broken.deb").stderr
        assert servers.shell(1, "docker service ls --format {{.Replicas}}") == "1/1"

        # The host forbids restarts by packages, has a dead apt source, and has the marker of an interrupted run.
        servers.shell(1, "install /dev/stdin /usr/sbin/policy-rc.d", input="#!/bin/sh\nexit 101\n")
        servers.shell(1, f"echo deb {URL}/gone {debian} main >/etc/apt/sources.list.d/gone.list; "
                         "touch /var/cache/drover/installing /var/lib/drover/before-upgrade/stale")
        failed = installer(servers, 1, "--package /root/broken.deb").stderr
        assert "0.1.0-1 was reinstalled" in failed and "not part of a signed release" in failed
        assert not (servers.root(1) / "var/lib/drover/before-upgrade/stale").exists()


def test_storage_works_on_a_host_with_libraries_of_its_own(release, tmp_path):
    with Servers("libraries", 1, tmp_path) as servers, served(servers, release.parent):
        servers.shell(1, "cp /usr/lib/*-linux-gnu/libacl.so.1 /usr/local/lib; ldconfig")
        assert "/usr/local/lib/libacl.so.1" in servers.shell(1, "ldd /usr/bin/tar")
        succeeds(one_line(servers, 1))
        servers.load_busybox(1)
        servers.shell(1, "docker volume create --label io.drover.snapshot.schedule=1h data; "
                         "docker run --rm -v data:/data busybox touch /data/file")
        servers.shell(1, "docker drover volume snapshot data --name first")
        servers.shell(1, "docker drover volume export data@first >/root/data.tar")
        assert "file" in servers.shell(1, "tar -tf /root/data.tar").split()


def test_the_line_of_the_web_ui_joins_a_bare_server(release, tmp_path):
    """The line has the form that Nodes > Add node shows."""
    with Servers("joining", 2, tmp_path) as servers, served(servers, release.parent):
        succeeds(one_line(servers, 1, "--advertise eth0"))  # the default route leads to a NAT
        issued = json.loads(servers.shell(1, """docker drover api /drover/join-tokens --data '{"ValidFor": "1h"}'"""))
        line = (f"curl -fsSLo drover-install.sh {issued['Installer']} && echo {issued['Token']} | "
                f"sudo sh drover-install.sh --join {issued['Addresses'][0]} --token-file /dev/stdin")
        succeeds(servers.attempt("ssh", "-tt", "admin@server-2", line))
        assert servers.shell(1, "docker node ls --format {{.Status}}").split() == ["Ready", "Ready"]


def test_the_package_works_on_the_next_debian(release, tmp_path):
    """Its systemd does not start on a machine with cgroup v1, so the test starts the daemons."""
    with Servers("release", 1, tmp_path, "forky", "--minimal") as servers:
        shutil.copy(release / DEB, servers.root(1) / "root")
        servers.shell(1, "apt-get -qq update; apt-get -qq -y --no-install-recommends install "
                         f"docker.io docker-cli haproxy curl /root/{DEB}")
        servers.shell(1, "mkdir -p /run/drover /root/.docker/cli-plugins; "
                         "ln -s /usr/libexec/drover/docker-compose /root/.docker/cli-plugins; "
                         "for each in dockerd droverd; do setsid $each >/root/$each.log 2>&1 </dev/null & done; "
                         "docker context create drover --docker host=unix:///run/drover/docker.sock; "
                         "docker context use drover")
        wait_until(lambda: servers.shell(1, "docker ps >/dev/null && echo up || true"), 60, every=0.5)
        servers.shell(1, "docker swarm init --advertise-addr eth0")
        use_the_cluster(servers, 1)


@pytest.fixture(scope="module")
def servers(release, tmp_path_factory):
    directory = tmp_path_factory.mktemp("servers")
    shutil.copytree(release, directory / "www/v0.1.0")
    with Servers("kinds", 3, directory) as servers, served(servers, directory / "www"):
        servers.use_plugin(release / DEB)
        yield servers


def test_a_bad_download_changes_nothing(servers):
    offered = servers.directory / "www/v0.1.0"
    for name, change, text in [
        ("SHA256SUMS", lambda data: data.replace(b"amd64.deb", b"amd64.dex"), "signature of the release is invalid"),
        ("SHA256SUMS.sig", lambda data: data[:-1], "signature of the release is invalid"),
        ("SHA256SUMS.sig", None, "cannot download SHA256SUMS.sig"),
        (DEB, lambda data: data[:1_000_000], "does not match its SHA-256 checksum"),
    ]:
        original = (offered / name).read_bytes()
        (offered / name).write_bytes(change(original)) if change else (offered / name).unlink()
        done = one_line(servers, 1)
        (offered / name).write_bytes(original)
        assert done.returncode == 1 and text in done.stderr, done.stderr
    shutil.copy(offered / DEB, offered / "unlisted.deb")
    assert "does not list unlisted.deb" in one_line(servers, 1, f"--package {URL}/v0.1.0/unlisted.deb").stderr
    offered.with_name("v0.1.1").symlink_to(offered)
    assert "is version 0.1.0-1, not 0.1.1" in one_line(servers, 1, "--version 0.1.1").stderr
    assert "cannot download SHA256SUMS" in one_line(servers, 1, "--version 9.9.9").stderr
    truncated = f"curl -fsS {URL}/v0.1.0/install.sh | head -c -10 | sh -s -- --init"
    servers.attempt("ssh", "root@server-1", truncated)
    assert not servers.has_package(1, "docker.io") and not servers.has_package(1, "drover")


def test_an_unsuitable_host_is_not_changed(servers):
    """Stand-ins for getconf, uname and /etc/os-release describe other hosts."""
    for path, content, text in [
        ("usr/local/bin/getconf", "#!/bin/sh\necho glibc 2.31", "needs glibc 2.34 or later"),
        ("usr/local/bin/getconf", "#!/bin/sh\nexit 1", "needs glibc 2.34 or later"),
        ("usr/local/bin/dpkg", "#!/bin/sh\necho riscv64", "the release has no deb for"),
        ("usr/local/bin/dpkg-query", '#!/bin/sh\n[ "$3" != podman-docker ] || echo installed 4',
         "podman-docker conflicts"),
        ("usr/lib/os-release", "ID=arch", "no package for this distribution (arch)"),
    ]:
        file = servers.root(1) / path
        original = file.read_text() if file.exists() else None
        file.write_text(content)
        file.chmod(0o755)
        done = one_line(servers, 1)
        file.write_text(original) if original else file.unlink()
        assert done.returncode == 1 and text in done.stderr, done.stderr
    assert not servers.has_package(1, "docker.io") and not servers.has_package(1, "drover")


def test_a_package_from_source_upgrades_in_place(servers, release):
    servers.docker("drover", "node", "init", "root@server-1", "--no-web", "--package", build_package())
    servers.docker("context", "use", "drover")
    servers.load_busybox(1)
    servers.docker("run", "-d", "--init", "--name", "kept", "busybox", "sleep", "1d")
    state = "cat /etc/drover/droverd.yml; docker inspect -f {{.State.Pid}} kept; docker drover user ls"
    before = servers.shell(1, state)
    assert succeeds(one_line(servers, 1, "--version 0.1.0")).stdout == ""
    assert servers.shell(1, state) == before
    maps = servers.shell(1, "cat /proc/$(systemctl show -p MainPID --value droverd)/maps")
    assert "/usr/libexec/drover/lib/libssl" in maps


def test_each_host_gets_its_own_file_of_the_release(servers, release):
    """server-2 claims to be Rocky Linux. It has the real rpm, a stand-in for dnf, and Debian's programs."""
    servers.shell(2, "apt-get -qq update; apt-get -qq -y --no-install-recommends install docker.io rpm nftables "
                     "wireguard-tools haproxy; systemctl disable --now haproxy")
    (servers.root(2) / "usr/lib/os-release").write_text('ID="rocky"\nID_LIKE="rhel centos fedora"\n')
    servers.shell(2, "install /dev/stdin /usr/bin/dnf", input=DNF)
    # rpm does not know what dpkg has installed.
    servers.shell(2, "install /dev/stdin /usr/local/bin/rpm",
                  input='#!/bin/sh\n[ "$1" != --upgrade ] || set -- --nodeps "$@"\nexec /usr/bin/rpm "$@"\n')
    servers.docker("drover", "node", "add", "root@server-2", "root@server-3", "--package", release)
    assert servers.states() == {f"server-{number}": "Ready" for number in (1, 2, 3)}
    assert servers.shell(2, "rpm -q drover") == RPM.removesuffix(".rpm") and servers.has_package(3, "drover")
    calls = servers.shell(2, "cat /root/dnf-calls")
    assert "python3-pyyaml git-core openssh-clients" in calls and "docker" not in calls
    assert servers.shell(2, "systemctl is-enabled droverd") == "enabled"
    assert "installing" not in servers.attempt("docker", "drover", "node", "upgrade", "--version", "0.1.0").stderr

    servers.docker("drover", "node", "remove", "server-2", "--force")
    succeeds(installer(servers, 2, "--uninstall"))
    assert servers.shell(2, "find /usr/sbin /usr/libexec -name '*drover*'; pgrep -x droverd || true") == ""
    assert servers.shell(2, f"ls {PLUGINS}") == ""
    assert not (servers.root(2) / "etc/docker/daemon.json").exists()  # the installer did not install this engine


def test_the_archive_serves_other_distributions(servers):
    """server-2 now claims to be Arch Linux, and to have a HAProxy that is too old."""
    servers.shell(2, "install /dev/stdin /usr/sbin/haproxy", input="#!/bin/sh\necho HAProxy version 2.4.24\n")
    (servers.root(2) / "usr/lib/os-release").write_text("ID=arch\n")
    succeeds(installer(servers, 2, f"--init --no-web --package {URL}/v0.1.0/{ARCHIVE}"))
    use_the_cluster(servers, 2)
    assert "/usr/local/libexec/drover/haproxy" in servers.shell(2, "pgrep -ax haproxy")
    assert "installed as a package" in installer(servers, 3, f"--package {URL}/v0.1.0/{ARCHIVE}").stderr
    assert "ready (unchanged)" in succeeds(installer(servers, 2, "--version 0.1.0")).stderr
    # /usr/local has no room for a second copy, and the marker of an interrupted run asks for one.
    megabytes = int(servers.shell(2, "du -sm --apparent-size /usr/local").split()[0]) + 50
    servers.shell(2, f"mkdir /root/small; mount -t tmpfs -o size={megabytes}m tmpfs /root/small; "
                     "cp -a /usr/local/. /root/small; mount --bind /root/small /usr/local; "
                     "touch /var/cache/drover/installing")
    assert "No space left" in installer(servers, 2, "--version 0.1.0").stderr
    servers.shell(2, "systemctl restart droverd; docker service ls; umount -l /usr/local")
    assert "installing drover" in succeeds(installer(servers, 2, "--version 0.1.0")).stderr
    servers.shell(2, "docker swarm leave --force")
    succeeds(installer(servers, 2, "--uninstall"))
    assert servers.shell(2, "find /usr/local -ipath '*drover*' ! -type d; pgrep -x droverd || true") == ""
    assert servers.shell(2, f"ls {PLUGINS}") == ""


def test_a_root_with_nothing_but_the_oldest_glibc_runs_a_container(servers, release, tmp_path):
    output_of(["micromamba", "create", "--yes", "--no-deps", "--override-channels", "--channel", "conda-forge",
               "--prefix", tmp_path / "conda", "sysroot_linux-64=2.34"])
    root = servers.root(3) / "old"
    shutil.copytree(tmp_path / "conda/x86_64-conda-linux-gnu/sysroot/lib64", root / "lib64", symlinks=True)
    output_of(["tar", "-xf", release / ARCHIVE, "-C", root, "--strip-components", "1"])
    servers.shell(3, "mkdir /old/proc /old/dev /old/tmp /old/engine; mount -t proc proc /old/proc; "
                     "mount --bind /dev /old/dev; mount --bind /run /old/engine; "
                     "mkdir /old/etc; cp /etc/passwd /etc/group /old/etc")
    assert "2.34" in servers.shell(3, "chroot /old /lib64/libc.so.6")
    assert "unknown operation" in servers.shell(3, "chroot /old /libexec/drover/drover-signin </dev/null")
    assert "Compose" in servers.shell(3, "chroot /old /libexec/drover/docker-compose version")
    assert "--metadata-file" in servers.shell(3, "chroot /old /libexec/drover/docker-buildx bake --help")
    assert "restic" in servers.shell(3, "chroot /old /libexec/drover/restic version")
    servers.shell(3, "systemctl stop droverd; systemd-run --unit old chroot /old /sbin/droverd "
                     "--engine unix:///engine/docker.sock --listen unix:///drover.sock --state-dir /state")
    docker = "docker -H unix:///old/drover.sock"
    servers.shell(3, f"for i in $(seq 100); do {docker} version >/dev/null 2>&1 && exit; sleep 0.2; done; "
                     "journalctl -u old >&2; false")
    servers.load_busybox(1)
    shutil.copy(servers.root(1) / "root/busybox.tar", root)
    assert servers.shell(3, f"{docker} load -qi /old/busybox.tar >&2; {docker} run --rm busybox echo hi") == "hi"
