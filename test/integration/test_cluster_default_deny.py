"""Hosts whose firewall denies by default, and admits only the ports of docs/install.md."""

import contextlib
import re
import shutil
import subprocess

import pytest

from harness import plugin
from harness.engine import at_once, wait_until
from harness.spanning import inside, networked, tidy

SERVE = ("sh", "-c", "echo here >/tmp/index.html; exec httpd -f -h /tmp")
TCP, UDP = (2377, 8080), (7946, 7949)


class Ufw:
    """The real ufw, with a configuration for each host."""

    def __init__(self, node, folder):
        self.node = node
        self.folder = shutil.copytree("/etc/ufw", folder)

    def run(self, script):
        inside(self.node, "unshare", "--mount", "sh", "-ec", f"mount --bind {self.folder} /etc/ufw; {script}")

    def enable(self):
        tcp, udp = (",".join(map(str, each)) for each in (TCP, UDP))
        self.run(f"ufw allow {tcp}/tcp; ufw allow {udp}/udp; ufw --force enable")

    def reload(self):
        self.run("ufw reload")

    def disable(self):
        self.run("ufw disable")
        for program in ("iptables", "ip6tables"):
            inside(self.node, "sh", "-c", f"{program}-save | grep -v ufw | {program}-restore")


class Iptables:
    """A final rule that rejects, as in the images of some clouds. A reload empties the chain."""

    def __init__(self, node, _):
        self.node = node

    def run(self, *rules):
        for program in ("iptables", "ip6tables"):
            inside(self.node, "sh", "-ec", "; ".join(f"{program} -w {each}" for each in rules))

    def enable(self):
        allowed = ["-i lo", "-m conntrack --ctstate ESTABLISHED,RELATED", *(f"-p tcp --dport {each}" for each in TCP),
                   *(f"-p udp --dport {each}" for each in UDP)]  # fmt: skip
        self.run("-F INPUT", *(f"-A INPUT {each} -j ACCEPT" for each in allowed), "-A INPUT -j REJECT")

    reload = enable

    def disable(self):
        self.run("-F INPUT")


class Nftables:
    """A table that denies incoming, forwarded and outgoing packets. A reload replaces it."""

    def __init__(self, node, _):
        self.node = node

    def enable(self):
        ports = f"tcp dport {set(TCP)} accept; udp dport {set(UDP)} accept; ct state established,related accept"
        inside(self.node, "nft", f"""table inet wall; delete table inet wall; table inet wall {{
            chain input {{ type filter hook input priority 0; policy drop; iif lo accept; {ports}; }}
            chain output {{ type filter hook output priority 0; policy drop; oif lo accept; {ports}; }}
            chain forward {{ type filter hook forward priority 0; counter reject; }}
        }}""")

    reload = enable

    def disable(self):
        inside(self.node, "nft", "delete table inet wall")


def exceptions(node):
    return [each for each in inside(node, "nft", "list", "chains").split() if each.lower().startswith(
        ("drover-input", "drover-output", "drover_input", "drover_forward", "drover_output"))]  # fmt: skip


def await_traffic(one, two):
    def fetches(*command):
        return one.cli("exec", "client", "timeout", "3", *command).returncode == 0

    ipv6 = one.docker("inspect", "--format={{.NetworkSettings.Networks.app.GlobalIPv6Address}}", "web")
    for url in ("web", f"[{ipv6}]", "169.254.169.250/latest/self/container/name"):
        wait_until(lambda: fetches("wget", "-qO-", f"http://{url}"), 30, what=url)  # noqa: B023
    # Each host is the other's client, so the first forwards the port to the second.
    for client, server in ((two, one), (one, two)):
        fetch = f"curl -sm2 http://{server.host.address}:8080/"
        wait_until(lambda: inside(client, "sh", "-c", fetch, check=False) == "here\n", 30, what=fetch)  # noqa: B023


@pytest.mark.parametrize("kind", [Ufw, Iptables, Nftables])
def test_the_documented_ports_are_enough(cluster, kind, tmp_path):
    one, two, _ = cluster
    walls = [kind(node, tmp_path / node.name) for node in (one, two)]
    with contextlib.ExitStack() as stack:
        for each in walls:
            each.enable()
            stack.callback(each.disable)
        stack.callback(tidy, [one, two])
        one.docker("network", "create", "--ipv6", "app")
        for name, node, options in (("web", two, ["-p", "8080:80"]), ("client", one, [])):
            one.docker("run", "-d", "--init", "--name", name, "--network=app", f"--label=io.drover.node={node.name}",
                       *options, "busybox", *SERVE)  # fmt: skip
        await_traffic(one, two)
        for each in walls:
            each.reload()
        await_traffic(one, two)
        reports = []
        at_once(lambda: reports.append(plugin.run(one, "doctor", status=None)[0]) or "failure" not in reports[-1],
                lambda: reports[-1])  # fmt: skip

        # The host's other ports stay closed, also for containers.
        gateway = one.docker("inspect", "--format={{.NetworkSettings.Networks.app.Gateway}}", "client")
        listen = "timeout 20 busybox httpd -f -p 9099 -h /etc >/dev/null 2>&1 </dev/null & echo $!"
        stack.callback(inside, one, "sh", "-c", f"kill {inside(one, 'sh', '-c', listen)}", check=False)
        wait_until(lambda: ":9099" in inside(one, "ss", "-ltn"), what="the host listens")
        assert one.cli("exec", "client", "nc", "-z", "-w", "1", gateway, "9099").returncode != 0
    wait_until(lambda: not exceptions(one), 30, what="the exceptions go with the firewall")


def serves(client, server, port):
    return inside(client, "curl", "-sm2", f"http://{server.host.address}:{port}/", check=False) == "here\n"


@contextlib.contextmanager
def published_ports(cluster):
    """The second node has a container with port 8080, and a task on the default bridge with port 8081."""
    one, two, third = cluster
    one.docker("network", "create", "app")
    one.docker("run", "-d", "--init", "--network=app", f"--label=io.drover.node={two.name}", "-p", "8080:80", "busybox",
               *SERVE)  # fmt: skip
    one.docker("service", "create", "--detach", "--no-resolve-image", "--init", "--name=web", "-p", "8081:80",
               f"--constraint=node.hostname=={two.name}", "busybox", *SERVE)  # fmt: skip
    try:
        await_ports(third, one, two)
        yield
    finally:
        one.docker("service", "rm", "web")
        wait_until(lambda: len(one.containers()) == 1, 30, what="the task is removed")
        tidy(cluster)


def await_ports(client, *servers):
    wait_until(lambda: all(serves(client, each, port) for each in servers for port in (8080, 8081)), 30,
               what="the ports are served")  # fmt: skip


def test_a_rule_that_returns_from_dockers_user_chain_stops_no_port(cluster):
    one, two, third = cluster
    with published_ports(cluster), contextlib.ExitStack() as stack:
        for node in (one, two):
            policy = inside(node, "iptables", "-S", "FORWARD").split()[2]
            stack.callback(inside, node, "iptables", "-P", "FORWARD", policy)
            stack.callback(inside, node, "iptables", "-D", "DOCKER-USER", "-s", "10.0.0.0/8", "-j", "RETURN")
            inside(node, "sh", "-ec", "iptables -P FORWARD DROP; iptables -I DOCKER-USER -s 10.0.0.0/8 -j RETURN")
        await_ports(third, one, two)


def test_a_forwarded_port_passes_a_reverse_path_filter(cluster):
    """firewalld has this rule for IPv6 by default."""
    one, two, third = cluster
    with published_ports(cluster):
        inside(two, "nft", """table inet wall { chain prerouting { type filter hook prerouting priority 10;
            fib saddr . mark . iif oif missing drop; }; }""")
        try:
            await_ports(third, one, two)
        finally:
            inside(two, "nft", "delete table inet wall")


def test_a_list_of_clients_in_nftables_stays_in_force(cluster):
    one, two, third = cluster

    def forward_only(rules):
        inside(two, "nft", f"""table inet wall; delete table inet wall; table inet wall {{
            set nets {{ type ipv4_addr; flags interval; elements = {{ 0.0.0.0/1 }}; }};
            chain admins {{ ip saddr 192.0.2.1 accept; }}; chain banned {{ ip saddr 192.0.2.7 drop; }};
            chain unused {{ ct status dnat accept; }}; chain forward {{
            type filter hook forward priority 0; policy drop; ct state established,related accept; {rules} }}; }}""")
        wait_until(lambda: "drover_forward" in exceptions(two), what="the exceptions")

    with published_ports(cluster):
        try:
            forward_only("ip daddr 192.168.122.5 ct status dnat accept;")  # for some other machine
            await_ports(third, one, two)
            # A rule that droverd writes again gets a new handle.
            settled = inside(two, "nft", "--handle", "list", "table", "inet", "wall")
            assert firewall_findings(one) == []
            assert inside(two, "nft", "--handle", "list", "table", "inet", "wall") == settled
            forward_only("ct state vmap { related : accept, invalid : drop }; ct status dnat jump banned;")
            await_ports(third, one, two)
            forward_only(f"ip saddr {one.host.address} ct status dnat accept;")
            await_ports(one, two)
            await_ports(third, one)
            assert not serves(third, two, 8080) and not serves(third, two, 8081)
            for rule in ('iifname "tailscale0" ct status dnat accept', "ct status dnat jump admins",
                         "ct status dnat ip saddr vmap { 192.0.2.1 : accept }",
                         "ct status vmap { dnat : jump admins }",
                         "meta l4proto tcp ip saddr . ct original proto-dst { 192.0.2.1 . 8080 } accept",
                         "ip saddr 192.0.2.1 ip daddr @nets ct status dnat accept",
                         'ip saddr 192.0.2.1 oifname != "eth0" ct status dnat accept'):  # fmt: skip
                forward_only(f"{rule};")
                assert not serves(third, two, 8080), rule
            assert "inet wall lists the clients" in firewall_findings(one)[0]["Message"]
        finally:
            inside(two, "nft", "delete table inet wall")


def firewall_findings(node):
    return [each for each in plugin.rows(node, "doctor", "--no-containers", status=None) if each["Check"] == "firewall"]


def test_doctor_notices_that_restored_rules_lack_a_network(cluster):
    one, two, _ = cluster
    clean = inside(two, "iptables-save")
    with published_ports(cluster):
        saved = inside(two, "iptables-save")  # the next network has the same subnet
    if "MASQUERADE" not in saved:
        pytest.skip("the engine does not use iptables")
    try:
        with published_ports(cluster):
            assert firewall_findings(one) == []
            inside(two, "sh", "-c", 'printf %s "$0" | iptables-restore', saved)
            (found,) = firewall_findings(one)
            assert (found["Status"], found["Node"]) == ("failure", two.name) and found["Message"].endswith(": app")
    finally:
        # The rule for the first network's bridge would masquerade the containers of later tests.
        inside(two, "sh", "-c", 'printf %s "$0" | iptables-restore', clean)


def test_doctor_notices_a_saved_ruleset_that_cannot_load_at_boot(cluster, tmp_path):
    one, two, _ = cluster
    with published_ports(cluster):
        wait_until(lambda: "table netdev drover" in inside(two, "nft", "list", "tables"), what="the fast path")
        (tmp_path / "saved").write_text(inside(two, "nft", "list", "ruleset"))
    inside(two, "mount", "--bind", tmp_path / "saved", "/etc/nftables.conf")
    try:
        (found,) = firewall_findings(one)
        assert found["Node"] == two.name and found["Message"].startswith("/etc/nftables.conf has a copy")
    finally:
        subprocess.run([*two.host.inside("mount", "pid"), "umount", "/etc/nftables.conf"], check=True)


def test_doctor_notices_that_the_rules_of_the_engine_are_gone(cluster):
    one, two, _ = cluster
    saved = {each: inside(two, f"{each}-save") for each in ("iptables", "ip6tables")}

    def is_reported():
        return "deleted Docker Engine's firewall rules" in plugin.run(one, "doctor", "--no-containers", status=None)[0]

    assert not is_reported()
    inside(two, "nft", "flush", "ruleset")
    try:
        wait_until(is_reported, 30, what="the finding")
    finally:
        for program, rules in saved.items():
            inside(two, "sh", "-c", f'printf %s "$0" | {program}-restore', rules)
    wait_until(lambda: not is_reported(), 30, what="the finding ends")


def test_a_container_that_the_engine_restarts_keeps_its_fast_path(cluster):
    one, two, _ = cluster

    def fast_path():
        return inside(two, "nft", "list", "table", "netdev", "drover", check=False)

    def is_current():
        devices = re.findall(r"veth\w+", inside(two, "ip", "-brief", "link"))
        return devices and all(each in fast_path() for each in devices)

    one.docker("network", "create", "app")
    for node in (one, two):
        networked(one, node, node.name, HostConfig={"RestartPolicy": {"Name": "always"}})
    wait_until(is_current, 30, what=fast_path)
    two.host.stop()
    two.host.up()
    wait_until(is_current, 30, what=fast_path)
    tidy(cluster)
