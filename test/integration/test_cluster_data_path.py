"""--data-path-addr moves the traffic between containers to another address."""

import contextlib

import pytest

from harness.cluster import await_agreement
from harness.engine import wait_until
from harness.spanning import reaches, tidy, two_containers


def data_address(node):
    return f"10.97.0.{node.host.number}"


@pytest.mark.parametrize("options", [(), ("--opt", "encrypted=false")], ids=["encrypted", "plain"])
def test_containers_talk_over_the_data_path(start_node, options):
    one, two = nodes = [start_node(number) for number in (1, 2)]
    with contextlib.ExitStack() as stack:
        for node, other in (nodes, nodes[::-1]):
            address = (f"{data_address(node)}/24", "dev", "eth0")
            node.host.run("ip", "address", "add", *address)
            stack.callback(node.host.run, "ip", "address", "del", *address)
            # Between the advertised addresses, only gossip and TCP pass.
            rule = f"ip daddr {other.host.address} udp dport != 7946 drop"
            chain = f"chain out {{ type filter hook postrouting priority 0; {rule}; }}"
            node.host.run("nft", f"table ip only {{ {chain}; }}")
            stack.callback(node.host.run, "nft", "delete table ip only")
        one.init("--data-path-addr", data_address(one))
        two.joined(one, None, "--data-path-addr", data_address(two))
        await_agreement(nodes)
        one.docker("network", "create", *options, "app")
        _, second = two_containers([one, two, None])
        wait_until(lambda: reaches(one, "first", second))
        two.stop()
        two.start()
        await_agreement(nodes)
        wait_until(lambda: "second" in one.containers() and reaches(one, "first", second))
        tidy(nodes)
