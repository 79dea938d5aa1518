"""A host on a link with an MTU of 1280, as that of Tailscale."""

import pytest

from harness import plugin
from harness.cluster import form, pair
from harness.engine import wait_until
from harness.spanning import inside

SERVE = "head -c 3000000 /dev/urandom >/tmp/data; sha256sum </tmp/data >/tmp/sum; exec httpd -f -h /tmp"
FETCH = """sum=$(timeout 2 wget -qO- http://$0/sum)
[ "$(timeout 10 wget -qO- http://$0/data | sha256sum)" = "$sum" ]
[ "$0" = "$1" ] && headers=28 || headers=48
ping -c 1 -W 2 -s $(($(cat /sys/class/net/eth0/mtu) - headers)) $1"""


def exchange(nodes, network, address_of):
    one, _ = nodes
    for node in nodes:
        one.docker("run", "-d", "--init", "--name", f"{network}-{node.name}", f"--network={network}",
                   f"--label=io.drover.node={node.name}", "busybox", "sh", "-c", SERVE)  # fmt: skip
    for client, server in (nodes, nodes[::-1]):
        target = address_of(f"{network}-{server.name}")
        host = f"[{target}]" if ":" in target else target
        command = ("exec", f"{network}-{client.name}", "sh", "-ec", FETCH, host, target)
        wait_until(lambda: one.cli(*command).returncode == 0, 40, what=lambda: one.cli(*command))  # noqa: B023


@pytest.fixture(scope="module")
def narrow(lab, workdir, config_dir):
    """Two nodes, with a network `older` from before their link became narrow."""
    with pair(lab, workdir, config_dir) as nodes:
        one, two = nodes
        form([each.start() for each in nodes])
        one.docker("network", "create", "older")
        for each in nodes:
            inside(each, "ip", "link", "set", "eth0", "mtu", "1280")
        wait_until(lambda: {each.get("MTU") for each in one.api.get("/drover/network").json()["Peers"]} == {1280})
        yield one, two


@pytest.mark.parametrize("name, options", [("plain", ["--opt=encrypted=false"]), ("encrypted", [])])
def test_containers_exchange_large_files_and_full_packets(narrow, name, options):
    narrow[0].docker("network", "create", *options, name)
    exchange(narrow, name, lambda container: container)


@pytest.mark.parametrize("name, encrypted", [("plain6", "false"), ("encrypted6", "true")])
def test_ipv6_is_fragmented_with_a_warning(narrow, name, encrypted):
    one, _ = narrow
    created = one.api.post("/networks/create", {"Name": name, "EnableIPv6": True, "Options": {"encrypted": encrypted}})
    assert "fragmented" in created.json()["Warning"]
    template = f"--format={{{{.NetworkSettings.Networks.{name}.GlobalIPv6Address}}}}"
    exchange(narrow, name, lambda container: one.docker("inspect", template, container))


def test_an_older_network_carries_tcp_and_is_listed(narrow):
    one, two = narrow
    one.docker("run", "-d", "--init", "--name=old", "--network=older", f"--label=io.drover.node={two.name}", "busybox",
               "sh", "-c", SERVE)  # fmt: skip
    fetch = ("run", "--rm", "--network=older", f"--label=io.drover.node={one.name}", "busybox", "sh", "-c",
             "timeout 10 wget -qO- http://old/data | wc -c")  # fmt: skip
    wait_until(lambda: one.docker(*fetch) == "3000000", 40, what="the file")
    assert "network older was created for larger packets" in plugin.run(one, "doctor", status=None)[0]


def test_a_published_port_carries_large_files_through_the_other_node(narrow):
    one, two = narrow
    one.docker("run", "-d", "--init", "--name=web", "-p", "8080:80", f"--label=io.drover.node={two.name}", "busybox",
               "sh", "-c", SERVE)  # fmt: skip
    fetch = f"curl -sm10 http://{one.host.address}:8080/data | wc -c"
    wait_until(lambda: inside(one, "sh", "-c", fetch).strip() == "3000000", 40, what=fetch)
    assert "failure" not in plugin.run(one, "doctor", status=None)[0]
