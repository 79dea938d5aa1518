"""server-1 runs droverd as a container and has neither apt nor dpkg; the others have the package.
Each test builds on those before."""

import runpy
import shlex
import subprocess

import pytest

from servers import ROOT, Servers, build_package, output_of, repack, toolchain, wait_until

NAME = "drover.storage.droverd"
ENGINE = "docker -H unix:///var/run/docker.sock"
INSTALLER = "sh /usr/local/lib/drover/install.sh"
READY = {f"lab-{number}": "Ready" for number in (1, 2, 3)}


@pytest.fixture(scope="module")
def package():
    return build_package()


def build_image(package, target):
    output_of([ROOT / "contrib/image", "--cache", toolchain.CACHE / "image", package, target])
    return target


@pytest.fixture(scope="module")
def image(package, tmp_path_factory):
    return build_image(package, tmp_path_factory.mktemp("image") / "drover.tar")


@pytest.fixture(scope="module")
def servers(package, tmp_path_factory):
    with Servers("container", 3, tmp_path_factory.mktemp("servers")) as servers:
        servers.use_plugin(package)
        servers.shell(1, "apt-get -qq update; apt-get -qq -y install --no-install-recommends docker.io")
        servers.shell(1, "rm /usr/bin/apt* /usr/bin/dpkg*")
        yield servers


def node(servers, *words, error=None):
    done = servers.attempt("docker", "drover", "node", *map(str, words))
    assert done.returncode == bool(error) and (error or "") in done.stderr, done.stderr
    return done


def container_id(servers):
    return servers.shell(1, f"{ENGINE} ps --quiet --filter name={NAME} || true")


def test_bad_input_changes_nothing(servers, package, image, tmp_path):
    damaged = tmp_path / "damaged.tar"
    damaged.write_bytes(image.read_bytes()[:1_000_000])
    node(servers, "init", "root@server-1", "--package", package, error="use --container")
    for each in (package, damaged):
        node(servers, "init", "root@server-1", "--container", "--package", each, error="is not its image")
    assert servers.shell(1, f"{ENGINE} images --quiet; ls /usr/local/lib") == ""


def test_a_cluster_has_both_kinds_of_node(servers, package, image):
    init = ["init", "root@server-1", "--container", "--package", image, "--set", "name=lab-1"]
    node(servers, *init)
    before = container_id(servers)
    assert "ready (unchanged)" in node(servers, *init).stderr and container_id(servers) == before
    servers.docker("context", "use", "drover")
    for number in (2, 3):
        node(servers, "add", f"root@server-{number}", "--package", package, "--set", f"name=lab-{number}")
    assert servers.states() == READY
    assert servers.shell(2, "docker ps --all --quiet; docker images --quiet") == ""
    assert servers.shell(1, "docker ps --all --quiet; docker images --quiet") == ""


def test_a_user_of_the_host_has_the_plugin(servers):
    servers.load_busybox(1)
    servers.shell(1, f"SUDO_USER=admin {INSTALLER}")
    stack = "services: {idle: {image: busybox, command: sleep 1d, init: true}}"
    script = f"echo '{stack}' >compose.yaml && docker drover stack deploy mine && docker service ls"
    assert "mine_idle" in servers.control("client", "ssh", "admin@server-1", script)
    servers.shell(1, "docker drover stack rm --force mine")


def test_the_providers_run_in_the_container(servers):
    listed = servers.shell(1, "docker drover api /drover/pool-providers; docker drover api /drover/zone-providers")
    assert all(f'"{name}"' in listed for name in ("aws", "machine", "route53", "lexicon")) and '"Error"' not in listed
    python = f"{ENGINE} exec --user 65531 --env PYTHONPATH=/usr/libexec/drover/python {NAME} python3"
    servers.shell(1, f"{python} -c 'import boto3, dns.update, lexicon.client'")


def test_a_drain_leaves_the_container_alone(servers):
    before = container_id(servers)
    servers.shell(1, "/usr/local/lib/drover/drain")
    assert servers.docker("node", "inspect", "--format", "{{.Spec.Availability}}", "lab-1") == "drain"
    assert "to be moved" not in servers.docker("node", "inspect", "--format", "{{.Status.Message}}", "lab-1")
    servers.shell(1, "/usr/local/lib/drover/drain --end")
    assert container_id(servers) == before


def test_a_volume_is_restored_from_a_snapshot(servers):
    run = "docker run --rm --label io.drover.node=lab-1 --volume"
    servers.shell(1, f"{run} data:/data busybox cp /etc/group /data; docker drover volume snapshot data --name one")
    servers.shell(1, "docker drover volume restore data@one --to copy")
    servers.shell(1, f"{run} copy:/data busybox cmp /etc/group /data/group")


def test_the_tutorial(servers, tmp_path):
    """The tutorial's lab is replaced by the servers, which are a cluster already."""
    tour = runpy.run_path(str(ROOT / "test/tour"))
    for number in (2, 3):
        servers.load_busybox(number)
    text = tour["TUTORIAL"].read_text()
    text = text[text.index("## Run containers"):text.index("## Clean up")].replace("sudo contrib/lab", "lab")
    pid = f"$(<{shlex.quote(str(servers.root(1).parents[1]))}/$2/pid)"
    setup = f"""
        lab() {{
          if [[ $1 == exec ]]; then nsenter --target {pid} --net "${{@:3}}"; else {ROOT}/contrib/servers "$@"; fi
        }}
        export DOCKER_HOST=unix:///proc/$(<{servers.root(1).parent}/pid)/root/run/drover/docker.sock"""
    env = tour["client_environment"](tmp_path) | {"DROVER_SERVERS": "container"}
    plugin = tmp_path / "cli-plugins/docker-drover"
    plugin.unlink()
    plugin.symlink_to(servers.directory / "package/usr/sbin/droverd")
    script = tour["script"](text, tmp_path, setup)
    output_of(["timeout", "400", "bash", "-c", script], env=env, stdin=subprocess.DEVNULL)
    assert "haproxy" in servers.shell(1, "ps -o user= -C haproxy")


@pytest.mark.parametrize("command", [
    f"{ENGINE} rm --force {NAME}",
    f"docker rm --force {NAME} || true",  # droverd ends before it can respond
    f"systemctl stop droverd; {ENGINE} rm {NAME}; {ENGINE} rmi $({ENGINE} images -q {NAME}); systemctl start droverd",
    "systemctl restart docker",
], ids=["container removed", "removed through drover", "image removed", "engine restarted"])
def test_droverd_returns(servers, command):
    before = container_id(servers)
    servers.shell(1, command)
    wait_until(lambda: container_id(servers) not in ("", before), 120, every=0.5)
    wait_until(lambda: servers.states() == READY, 60, every=0.5)
    request = ("curl", "-fskm2", "--connect-to", "::server-1:", "https://shop.example/hostname")
    wait_until(lambda: servers.attempt(*request).returncode == 0, 90, every=0.5)
    assert len(servers.shell(1, "pgrep -x wireguard-go || true").split()) <= 1


def test_an_upgrade_is_rolled_back_if_it_fails(servers, package, tmp_path):
    def image_of(version, **changes):
        variant = repack(package, tmp_path / f"{version}.deb", Version=version, **changes)
        return build_image(variant, tmp_path / "new.tar")

    node(servers, "upgrade", "--package", package, "lab-1", error="runs as a container")
    node(servers, "upgrade", "--container", "--package", image_of("0.1.1-1"), "lab-2", error="installed as a package")
    node(servers, "upgrade", "--container", "--package", tmp_path / "new.tar", "lab-1")
    broken = image_of("0.1.2-1", droverd="/bin/false")
    node(servers, "upgrade", "--package", broken, "lab-1", error="0.1.1-1 was reinstalled")
    wait_until(lambda: servers.states() == READY, 60, every=0.5)
    tags = servers.shell(1, f"{ENGINE} images --format '{{{{.Tag}}}}' {NAME}").split()
    assert [tag[:7] for tag in tags] == ["0.1.1-1"]


def test_uninstall_and_join_with_user_data(servers, image):
    servers.shell(1, f"docker swarm leave --force; {INSTALLER} --uninstall")
    assert servers.shell(1, f"{ENGINE} images --quiet {NAME}; find /usr/local /etc/systemd -name '*drover*'") == ""
    cluster = ("-H", "ssh://root@server-2")
    servers.docker(*cluster, "node", "rm", "--force", "lab-1")
    (servers.root(1) / "root/drover.tar").write_bytes(image.read_bytes())
    servers.join(1, servers.docker(*cluster, "drover", "node", "join-command", "--format", "cloud-init", "--container",
                                   "--package", "/root/drover.tar"))
    assert servers.states() == READY


def test_a_host_changes_its_kind(servers, package, image):
    def uninstall(installer):
        servers.shell(3, f"docker swarm leave --force; {installer} --uninstall")
        servers.docker("node", "rm", "--force", "lab-3")

    def add(*words):
        node(servers, "add", "root@server-3", "--set", "name=lab-3", *words)
        assert servers.states() == READY and servers.shell(3, "systemctl is-enabled droverd") == "enabled"

    uninstall("sh /usr/share/drover/install.sh")
    node(servers, "add", "root@server-3", "--container", "--package", image, error="apt-get purge drover")
    servers.shell(3, "apt-get -qq -y purge drover")
    add("--container", "--package", image)
    uninstall(INSTALLER)
    add("--package", package)
