"""A rented server and two at home, over WireGuard, with the configuration files of docs/guides/sites.md.

A firewall that admits no new connection stands in for the routers at home.
"""

import re
import subprocess
import tempfile
from pathlib import Path

import pytest

from harness import plugin
from harness.cluster import Lab, Node, await_agreement
from harness.engine import REPOSITORY, wait_until
from harness.spanning import ways

ROUTER = "table inet router { chain in { type filter hook input priority 0; iifname eth0 ct state new drop; }; }"


def wg(*words, text=""):
    return subprocess.run(["wg", *words], input=text, capture_output=True, text=True, check=True).stdout.strip()


def write_configurations(nodes):
    hub, home = re.findall(r"```ini\n(.*?)```", (REPOSITORY / "docs/guides/sites.md").read_text(), re.DOTALL)
    private = [wg("genkey") for _ in nodes]
    public = [wg("pubkey", text=each) for each in private]
    interface, _, peer = hub.partition("[Peer]")
    texts = [interface.replace("VPS-PRIVATE-KEY", private[0])]
    for index in (1, 2):
        address = f"10.200.0.{index + 1}"
        texts[0] += "[Peer]" + peer.replace("HOME-PUBLIC-KEY", public[index]).replace("10.200.0.2", address)
        texts.append(home.replace("HOME-PRIVATE-KEY", private[index]).replace("VPS-PUBLIC-KEY", public[0])
                     .replace("vps.example", nodes[0].host.address).replace("10.200.0.2", address))  # fmt: skip
    for node, text in zip(nodes, texts):
        (node.directory / "wg0.conf").write_text(text)


def vpn(node, verb):
    command = [*node.host.inside("net", "mount", "pid"), "wg-quick", verb, node.directory / "wg0.conf"]
    # wireguard-go would keep a pipe open.
    subprocess.run(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=True, timeout=60)


@pytest.fixture
def sites(lab, workdir, config_dir):
    own = Lab(f"{lab.name}v", 3)
    own.up()
    directory = Path(tempfile.mkdtemp(prefix="v", dir=workdir))
    nodes = [Node(host, directory / str(host.number), config_dir) for host in own.hosts]
    try:
        write_configurations([each.start() for each in nodes])
        yield nodes
    finally:
        for each in nodes:
            if each.process:
                each.stop()
        own.down()


def await_healthy(nodes):
    await_agreement(nodes, 60)
    for node in nodes:
        wait_until(lambda: ways(node) == {"open"}, 60, what="the mesh")  # noqa: B023
    found = plugin.rows(nodes[0], "doctor", status=None)
    assert [each for each in found if each["Status"] != "ok" and each["Check"] != "disk"] == []
    assert len([each for each in found if each["Check"] == "containers"]) == len(nodes)


def test_homes_join_through_the_vpn(sites):
    vps, home, office = sites
    for each in (home, office):
        each.host.run("nft", ROUTER)
    for each in sites:
        vpn(each, "up")
    vps.docker("swarm", "init", "--advertise-addr", "wg0")
    refused = home.join(vps)
    assert refused.returncode == 1 and b"such as that of a VPN" in refused.stderr
    for each in (home, office):
        each.docker("swarm", "join", "--advertise-addr", "wg0", "--token", vps.token(), "10.200.0.1")
    await_healthy(sites)

    # At boot, droverd can start before the VPN.
    home.stop()
    vpn(home, "down")
    home.start()
    wait_until(lambda: vps.states()[home.name] == "down", 30, what="down")
    vpn(home, "up")
    await_healthy(sites)


def test_an_existing_cluster_moves_to_the_vpn(sites):
    vps, *homes = sites
    vps.init()
    for each in homes:
        each.joined(vps)
    for each in sites:
        vpn(each, "up")
    for each in sites:
        assert plugin.drover(each, "node", "set-address", "wg0") == f"10.200.0.{each.host.number}:2377"
    for each in sites:
        each.host.run("nft", "table inet lan { chain in { type filter hook input priority 0; "
                      "iifname eth0 th dport { 2377, 7946-7949 } drop; }; }")  # fmt: skip
    await_healthy(sites)
