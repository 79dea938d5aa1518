"""Three bare servers become a cluster, and are upgraded and removed again. Each test builds on those before."""

import json
import os
import time

import pytest
import yaml

import traffic
from servers import ROOT, Servers, build_package, output_of, repack, toolchain, wait_until

READY = {f"server-{number}": "Ready" for number in (1, 2, 3)}


@pytest.fixture(scope="module")
def package():
    return build_package()


@pytest.fixture(scope="module")
def servers(package, tmp_path_factory):
    with Servers("install", 3, tmp_path_factory.mktemp("servers")) as servers:
        servers.use_plugin(package)
        yield servers


def node(servers, *words, input=""):
    return servers.attempt("docker", "drover", "node", *map(str, words), input=input)


def succeeds(done):
    assert done.returncode == 0, done.stderr
    return done


def fails(done, text, status=1):
    assert done.returncode == status and text in done.stderr, done.stderr


def droverd_pid(servers, number):
    return servers.shell(number, "systemctl show -p MainPID --value droverd")


def test_bad_input_changes_nothing(servers, package, tmp_path):
    damaged = tmp_path / "damaged.deb"
    damaged.write_bytes(package.read_bytes()[:-5000])
    foreign = repack(package, tmp_path / "foreign.deb", Architecture="s390x")
    unfit = repack(package, tmp_path / "unfit.deb", Depends="libc6 (>= 99)")
    for words, text in [
        (["root@10.98.0.99", "--package", package], "cannot connect to root@10.98.0.99"),
        (["nobody@server-1", "--package", package], "Permission denied"),
        (["guest@server-1", "--package", package], "cannot become root"),
        (["root@server-1"], "--package"),
        (["root@server-1", "--package", tmp_path / "missing.deb"], "cannot read"),
        (["root@server-1", "--package", damaged], "damaged"),
        (["root@server-1", "--package", package, "--sha256", "0" * 64], "checksum"),
        (["root@server-1", "--package", foreign], "the package is for s390x"),
        (["root@server-1", "--package", unfit], "does not fit"),
        (["root@server-1", "--package", package, "--label", "nothing"], "KEY=VALUE"),
        (["root@server-1", "--package", package, "--advertise", "$(id)"], "invalid address"),
    ]:
        fails(node(servers, "init", *words), text)
    for host in ("-oProxyCommand=id", "root@a;id", "root@$(id)"):
        fails(node(servers, "init", "--", host), "invalid host", status=2)
    assert not servers.has_package(1, "docker.io") and not servers.has_package(1, "drover")
    assert servers.shell(1, "ls /tmp | grep drover || true") == ""


def test_three_servers_become_a_cluster(servers, package):
    succeeds(node(servers, "init", "root@server-1", "--package", package))
    servers.docker("context", "use", "drover")
    note = "it's \"$(touch /injected)\" `id`; *"
    hosts = ["root@server-2", "admin@server-3"]
    added = succeeds(node(servers, "add", *hosts, "--package", package, "--label", f"note={note}"))
    assert added.stdout.split() == ["server-2", "server-3"]
    assert servers.states() == READY
    assert json.loads(servers.docker("node", "inspect", "server-3"))[0]["Spec"]["Labels"]["note"] == note
    assert not (servers.root(3) / "injected").exists()
    assert "failure" not in servers.docker("drover", "doctor")
    assert servers.docker("drover", "node", "token", "ls", "--quiet") == ""
    assert "server-1" in servers.control("client", "ssh", "admin@server-3", "docker node ls && docker compose version")
    assert "SWMTKN" not in added.stderr + servers.shell(3, "journalctl --no-pager")


def test_the_dns_helper_opens_a_socket_for_the_sandboxed_droverd(servers):
    servers.load_busybox(1)
    servers.shell(1, "docker network create dns && docker run -d --init --name busy --network dns "
                     "--network-alias web --label io.drover.node=server-1 busybox sleep 1d")
    pid = servers.shell(1, "docker inspect -f '{{.State.Pid}}' busy")

    def has_lease():
        servers.shell(1, "docker exec busy sh -ec 'for i in $(seq 110); do nslookup -type=a web.; done'")
        return "127.0.0.11 expires" in servers.shell(1, f"nsenter -t {pid} -n nft list ruleset")

    wait_until(has_lease, 30, what="the fast path")
    assert "droverd" in servers.shell(1, f"nsenter -t {pid} -n ss -ulnp")
    servers.shell(1, "docker rm -f busy && docker network rm dns")


def test_a_second_run_changes_nothing(servers, package):
    pids = [droverd_pid(servers, number) for number in (1, 2)]
    assert "ready (unchanged)" in succeeds(node(servers, "init", "root@server-1", "--package", package)).stderr
    assert "ready (unchanged)" in succeeds(node(servers, "add", "root@server-2", "--package", package)).stderr
    assert [droverd_pid(servers, number) for number in (1, 2)] == pids


def test_settings_are_checked_before_they_are_written(servers):
    config = servers.root(2) / "etc/drover/droverd.yml"
    before = config.read_text()
    fails(node(servers, "add", "root@server-2", "--set", "log_level=loud"), "settings are invalid")
    assert config.read_text() == before
    for value in ("[10.0.0.0/8]", "[192.168.0.0/16]"):
        succeeds(node(servers, "add", "root@server-2", "--set", f"lb_trusted_proxies={value}"))
    assert yaml.safe_load(config.read_text()) == {"lb_trusted_proxies": ["192.168.0.0/16"]}


def test_an_application_behind_https_survives_the_loss_of_a_host(servers):
    servers.load_busybox(1)
    labels = [f"--label=io.drover.lb.web.{each}" for each in ("host=www.example.com", "port=80", "tls=true")]
    servers.docker("service", "create", "--quiet", "--name", "web", "--replicas", "3", "--init", *labels,
                   "--no-resolve-image", "busybox", "httpd", "-f", "-h", "/etc")
    ca = servers.directory / "ca.pem"
    ca.write_text(servers.docker("swarm", "ca"))

    def responders(server):
        done = servers.attempt("curl", "-fsm2", "--cacert", ca, "--connect-to", f"::{server}:",
                               "-H", "Connection: close", "https://www.example.com/hostname?[1-12]")
        lines = done.stdout.split()
        return len(set(lines)) if len(lines) == 12 else 0

    wait_until(lambda: all(responders(each) == 3 for each in READY), 60)
    servers.control("cut", "1")
    try:
        wait_until(lambda: responders("server-2") == responders("server-3") == 3, 120)
        assert servers.states("-H", "ssh://root@server-2")["server-1"] == "Down"
    finally:
        servers.control("mend", "1")
    wait_until(lambda: servers.states() == READY, 60, every=0.5)
    servers.docker("service", "rm", "web")
    wait_until(lambda: not servers.docker("ps", "--all", "--quiet"), 60, every=0.5)


def test_an_upgrade_restarts_no_container_and_fails_no_request(servers, package, tmp_path):
    servers.docker(*traffic.SERVICE)
    servers.docker("swarm", "update", "--autolock=true")
    newer = repack(package, tmp_path / "newer.deb", Version="0.1.1-1")
    with traffic.watched(servers) as seen:
        upgraded = succeeds(node(servers, "upgrade", "--package", newer))
    assert sorted(upgraded.stdout.split()) == sorted(READY)
    assert seen["requests"] > 100 and (seen["failed"], seen["restarted"]) == (0, 0), seen
    assert (servers.root(2) / "var/lib/drover/before-upgrade/drover.db").exists()
    assert "installing" not in succeeds(node(servers, "upgrade", "--package", newer)).stderr
    servers.docker("swarm", "update", "--autolock=false")


def test_an_upgrade_changes_no_node_if_one_has_an_invalid_setting(servers, package, tmp_path):
    newer = repack(package, tmp_path / "newer.deb", Version="0.1.2-1")
    config = servers.root(3) / "etc/drover/droverd.yml"
    before, pids = config.read_text(), [droverd_pid(servers, number) for number in (1, 2, 3)]
    config.write_text(before + "grace_time: 5s\n")
    try:
        done = node(servers, "upgrade", "--package", newer)
    finally:
        config.write_text(before)
    fails(done, "server-3: error: drover 0.1.2-1 rejects the settings")
    fails(done, 'unknown key "grace_time"')
    assert [droverd_pid(servers, number) for number in (1, 2, 3)] == pids


def test_a_bad_upgrade_stops(servers, package, tmp_path):
    distant = repack(package, tmp_path / "distant.deb", Version="0.3.0-1")
    fails(node(servers, "upgrade", "--package", distant), "more than one release away")
    broken = repack(package, tmp_path / "broken.deb", droverd="/bin/false", Version="0.1.2-1")
    fails(node(servers, "upgrade", "--package", broken, "server-2", "server-3"), "0.1.1-1 was reinstalled")
    wait_until(lambda: servers.states() == READY, 30, every=0.5)
    servers.shell(3, "systemctl stop droverd")
    wait_until(lambda: servers.states()["server-3"] == "Down", 30, every=0.5)
    fails(node(servers, "upgrade", "--package", package, "server-2"), "lose its quorum")
    servers.shell(3, "systemctl start droverd")
    wait_until(lambda: servers.states() == READY, 30, every=0.5)


def test_a_node_is_drained_and_removed(servers):
    servers.docker("volume", "create", "server-3/precious")
    fails(node(servers, "remove", "server-1", "--force"), "context leads to this node")
    fails(node(servers, "remove", "server-3", input="n\n"), "precious")
    assert servers.states() == READY
    succeeds(node(servers, "remove", "server-3", input="y\n"))
    assert sorted(servers.states()) == ["server-1", "server-2"]
    assert servers.docker("service", "ls", "--format", "{{.Replicas}}") == "3/3"
    assert "precious" in servers.shell(3, "docker volume ls")


def test_a_closed_port_is_named_and_the_command_can_be_repeated(servers):
    def block(number, rule):
        chain = f"chain input {{ type filter hook input priority 0; {rule}; }}"
        servers.shell(number, f"nft 'table inet closed {{ {chain}; }}'")

    for number in (1, 2):
        block(number, "ip saddr 10.98.0.3 tcp dport 2377 drop")
    fails(node(servers, "add", "root@server-3"), "allow TCP 2377")
    for number in (1, 2):
        servers.shell(number, "nft delete table inet closed")
    block(3, "udp dport 7949 drop")
    fails(node(servers, "add", "root@server-3"), "allow UDP port 7949")
    servers.shell(3, "nft delete table inet closed")
    succeeds(node(servers, "add", "root@server-3"))
    succeeds(node(servers, "remove", "server-3", "--force"))


def test_the_ports_are_opened_in_the_zone_of_firewalld_that_has_the_nodes(servers):
    servers.shell(3, "apt-get -qq -y --no-install-recommends install firewalld dbus; systemctl start dbus firewalld; "
                     "firewall-cmd --permanent --zone work --add-source 10.98.0.0/24; firewall-cmd --reload; "
                     "systemctl restart docker")
    try:
        fails(node(servers, "add", "root@server-3"), "--open-ports")
        succeeds(node(servers, "add", "root@server-3", "--open-ports", "10.98.0.0/24"))
        servers.shell(3, "firewall-cmd --reload")
        wait_until(lambda: servers.attempt("docker", "drover", "doctor").returncode == 0, 60, what="doctor")
        assert servers.states() == READY
        succeeds(node(servers, "remove", "server-3", "--force"))
    finally:
        servers.shell(3, "systemctl disable --now firewalld; systemctl restart docker")


def test_a_join_script_works_once_and_expires(servers):
    def run(script):
        return servers.attempt("ssh", "admin@server-3", "sudo sh", input=script)

    expiring = succeeds(node(servers, "join-command", "--valid-for", "1s")).stdout
    script = succeeds(node(servers, "join-command", "--label", "zone=c")).stdout
    succeeds(run(script))
    assert servers.docker("node", "inspect", "--format", "{{.Spec.Labels.zone}}", "server-3") == "c"
    succeeds(node(servers, "remove", "server-3", "--force", "--user", "root"))
    fails(run(script), "already been used")
    time.sleep(1)
    fails(run(expiring), "expired")


def test_user_data_joins_a_host(servers, package, tmp_path):
    servers.shell(3, "sh /usr/share/drover/install.sh --uninstall")
    assert not servers.has_package(3, "drover")
    web = servers.start("sh", "-c", 'echo $$; exec /usr/bin/python3 -m http.server -d "$0" 8000', package.parent)
    pid = int(web.stdout.readline())
    try:
        url = f"http://10.98.0.254:8000/{package.name}"
        text = succeeds(node(servers, "join-command", "--format", "cloud-init", "--package", url)).stdout
        (tmp_path / "user-data").write_text(text)
        # cloud-init is only unpacked, and has no network, so that it cannot look for a cloud.
        unpacked = toolchain.CACHE / "cloud-init"
        output_of([ROOT / "contrib/fetch-debian", "bookworm", "cloud-init", unpacked])
        output_of(["unshare", "--net", "/usr/bin/python3", "-m", "cloudinit.cmd.main", "schema", "--config-file",
                   tmp_path / "user-data"], env={"PYTHONPATH": unpacked / "usr/lib/python3/dist-packages"})
        servers.join(3, text)
    finally:
        os.kill(pid, 15)
        web.wait()
    assert servers.states() == READY


def purge(servers):
    for number in (1, 2, 3):
        servers.shell(number, "docker swarm leave --force; sh /usr/share/drover/install.sh --uninstall")
        servers.shell(number, "apt-get -qq -y purge drover")


def test_the_ansible_role_forms_and_upgrades_a_cluster(servers, package, tmp_path):
    output_of(["ansible-lint", "--offline", "."], cwd=ROOT / "contrib/ansible", stdin=0,
              env=servers.env | {"XDG_CACHE_HOME": str(tmp_path)})
    purge(servers)
    for number in (1, 2, 3):
        servers.shell(number, "apt-get -qq -y install --no-install-recommends python3")
    variables = {"ansible_user": "admin", "drover_package": str(package), "drover_advertise": "eth0",
                 "drover_labels": {"zone": "a b"}, "drover_settings": {"dns_servers": ["10.0.2.3"]}}
    inventory = tmp_path / "inventory.yml"
    inventory.write_text(yaml.dump({"drover": {"hosts": dict.fromkeys(READY), "vars": variables}}))

    def play(name, *words):
        return servers.control("client", "ansible-playbook", "-i", inventory, ROOT / "contrib/ansible" / name, *words,
                               input="")

    assert play("site.yml").count("changed=1") == 3
    assert servers.states() == READY
    assert servers.docker("node", "inspect", "--format", "{{.Spec.Labels.zone}}", "server-2") == "a b"
    assert play("site.yml").count("changed=0") == 3
    newer = repack(package, tmp_path / "newer.deb", Version="0.1.1-1")
    assert play("upgrade.yml", "-e", f"drover_package={newer}").count("changed=1") == 3


def test_an_upgrade_from_the_previous_release(servers, package, tmp_path):
    purge(servers)
    released = output_of([ROOT / "test/build-commit", "1df83052"]).splitlines()[-1]
    old = repack(package, tmp_path / "old.deb", droverd=released, Version="0.1.0-0")
    docker = "docker -H unix:///run/drover/docker.sock"
    for number in (1, 2, 3):
        (servers.root(number) / "root/old.deb").write_bytes(old.read_bytes())
        servers.shell(number, "dpkg --install /root/old.deb; systemctl start droverd")
    servers.shell(1, f"{docker} swarm init --advertise-addr eth0")
    token = servers.docker("swarm", "join-token", "--quiet", "worker")
    for number in (2, 3):
        servers.shell(number, f"{docker} swarm join --token {token} 10.98.0.1")
    wait_until(lambda: servers.states() == READY, 30, every=0.5)
    servers.docker(*traffic.SERVICE)
    for port in (80, 8080):
        for each in READY:
            request = ("curl", "-fsm2", "-HHost: plain.example", f"http://{each}:{port}/hostname?[1-6]")
            wait_until(lambda: len(servers.attempt(*request).stdout.split()) == 6, 30)
    with traffic.watched(servers) as seen:
        succeeds(node(servers, "upgrade", "--package", package, "--user", "root"))
    assert seen["requests"] > 100 and (seen["failed"], seen["restarted"]) == (0, 0), seen
