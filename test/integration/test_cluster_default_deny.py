"""Hosts whose firewall denies by default, and admits only the ports of docs/install.md."""

import contextlib
import shutil

import pytest

from harness import plugin
from harness.engine import wait_until
from harness.spanning import inside, tidy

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
        assert "failure" not in plugin.run(one, "doctor", status=None)[0]

        # The host's other ports stay closed, also for containers.
        gateway = one.docker("inspect", "--format={{.NetworkSettings.Networks.app.Gateway}}", "client")
        listen = "timeout 20 busybox httpd -f -p 9099 -h /etc >/dev/null 2>&1 </dev/null & echo $!"
        stack.callback(inside, one, "sh", "-c", f"kill {inside(one, 'sh', '-c', listen)}", check=False)
        wait_until(lambda: ":9099" in inside(one, "ss", "-ltn"), what="the host listens")
        assert one.cli("exec", "client", "nc", "-z", "-w", "1", gateway, "9099").returncode != 0
    wait_until(lambda: not exceptions(one), 30, what="the exceptions go with the firewall")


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
