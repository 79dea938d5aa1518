"""Reads what the droverds of a private network namespace use: CPU time, memory, connections and traffic."""

import json
import pathlib
import re
import subprocess

import node_clock
from access_cluster import CLUSTER_PORT, GOSSIP_PORT


def cpu_seconds(node):
    threads = pathlib.Path(f"/proc/{node.process.pid}").glob("task/*/schedstat")
    return sum(int(each.read_text().split()[0]) for each in threads) / 1e9


def megabytes(path, field):
    return int(re.search(rf"{field}:\s+(\d+)", pathlib.Path(path).read_text())[1]) * 1024 / 1e6


def connections():
    """Returns the number of TCP connections between all nodes."""
    return subprocess.run(["ss", "--no-header", "--numeric", "--tcp", "state", "established",
                           f"dport = {CLUSTER_PORT}"], check=True, capture_output=True).stdout.count(b"\n")


def count_traffic():
    """Installs the counters of `traffic` in this thread's network namespace."""
    rules = f"""table ip usage {{
        counter gossip {{}}
        counter streams {{}}
        chain output {{
            type filter hook output priority 0
            udp dport {GOSSIP_PORT} counter name gossip
            meta l4proto tcp counter name streams
        }}
    }}"""
    subprocess.run(["nft", "--file", "-"], input=rules, text=True, check=True)


def traffic():
    """Returns the bytes that all nodes have sent over UDP and over TCP, including the IP headers."""
    listed = json.loads(subprocess.run(["nft", "--json", "list", "counters"], check=True, capture_output=True).stdout)
    counters = {each["counter"]["name"]: each["counter"]["bytes"] for each in listed["nftables"] if "counter" in each}
    return counters["gossip"], counters["streams"]


class Usage:
    """Measures a `with` block: its `seconds`, the `cpu` seconds of each node, and `udp` and `tcp` bytes per node."""

    def __init__(self, nodes):
        self.nodes = nodes

    def __enter__(self):
        self.traffic_before = traffic()
        self.cpu_before = [cpu_seconds(each) for each in self.nodes]
        self.began = node_clock.now()
        return self

    def elapsed(self):
        return node_clock.now() - self.began

    def __exit__(self, *_):
        self.seconds = self.elapsed()
        self.cpu = [cpu_seconds(each) - before for each, before in zip(self.nodes, self.cpu_before)]
        self.udp, self.tcp = ((now - before) / len(self.nodes) for now, before in zip(traffic(), self.traffic_before))
