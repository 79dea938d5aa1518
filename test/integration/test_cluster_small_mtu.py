"""A host on a link with an MTU of 1280, as that of Tailscale."""

import pytest

from harness import plugin
from harness.cluster import form, pair
from harness.engine import wait_until
from harness.spanning import inside

SERVE = "head -c 3000000 /dev/urandom >/tmp/data; sha256sum </tmp/data >/tmp/sum; exec httpd -f -h /tmp"
FETCH = """sum=$(timeout 2 wget -qO- http://$0/sum)
[ "$(timeout 10 wget -qO- http://$0/data | sha256sum)" = "$sum" ]
ping -c 1 -W 2 -s $(($(cat /sys/class/net/eth0/mtu) - 28)) $0"""


@pytest.fixture(scope="module")
def narrow(lab, workdir, config_dir):
    """Two nodes."""
    with pair(lab, workdir, config_dir) as nodes:
        one, two = nodes
        inside(two, "ip", "link", "set", "eth0", "mtu", "1280")
        try:
            form([each.start() for each in nodes])
            yield one, two
        finally:
            inside(two, "ip", "link", "set", "eth0", "mtu", "1500")


@pytest.mark.parametrize("name, options", [("plain", ["--opt=encrypted=false"]), ("encrypted", [])])
def test_containers_exchange_large_files_and_full_packets(narrow, name, options):
    one, _ = narrow
    wait_until(lambda: {each.get("MTU") for each in one.api.get("/drover/network").json()["Peers"]} == {1280})
    one.docker("network", "create", *options, name)
    for node in narrow:
        one.docker("run", "-d", "--init", "--name", f"{name}-{node.name}", f"--network={name}",
                   f"--label=io.drover.node={node.name}", "busybox", "sh", "-c", SERVE)  # fmt: skip
    for client, server in (narrow, narrow[::-1]):
        command = ("exec", f"{name}-{client.name}", "sh", "-ec", FETCH, f"{name}-{server.name}")
        wait_until(lambda: one.cli(*command).returncode == 0, 40, what=server.name)  # noqa: B023


def test_a_published_port_carries_large_files_through_the_other_node(narrow):
    one, two = narrow
    one.docker("run", "-d", "--init", "--name=web", "-p", "8080:80", f"--label=io.drover.node={two.name}", "busybox",
               "sh", "-c", SERVE)  # fmt: skip
    fetch = f"curl -sm10 http://{one.host.address}:8080/data | wc -c"
    wait_until(lambda: inside(one, "sh", "-c", fetch).strip() == "3000000", 40, what=fetch)
    assert "failure" not in plugin.run(one, "doctor", status=None)[0]
