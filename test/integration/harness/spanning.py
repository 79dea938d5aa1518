"""Containers on networks that span hosts."""

import json
import re
import subprocess

from harness.cluster import run_on


def tidy(cluster):
    """Removes what a test leaves as a client does: what is merely gone from an engine is made again."""
    one = cluster[0]
    for container in one.api.get("/containers/json?all=1").json():
        one.api.call("DELETE", f"/containers/{container['Id']}?force=1")
    for network in one.api.get('/networks?filters={"type":["custom"]}').json():
        if network["Ingress"]:
            continue
        removed = one.api.call("DELETE", f"/networks/{network['Id']}")
        assert removed.status == 204, removed.body


def inside(node, *command, check=True):
    """Runs it in the host's network; what it printed."""
    done = subprocess.run([*node.host.inside("net", "mount"), *command], capture_output=True, text=True, timeout=60)
    assert not check or done.returncode == 0, f"{command}: {done.stderr}"
    return done.stdout


def devices(node):
    """What droverd has made for networks in the host's network namespace, but for what all of them share."""
    names = re.findall(r"^\d+: ([^:@]+)", inside(node, "ip", "-o", "link"), re.MULTILINE)
    return sorted(each for each in names if re.match("drv-(?!wg$|host$|clients$)", each))


def networked(via, node, name, network="app", *command, **options):
    """Runs a container on that node and network."""
    host = options.pop("HostConfig", {})
    host["NetworkMode"] = network
    if not command:
        host["Init"] = True
    return run_on(via, node, name, *command, HostConfig=host, **options)


def address(node, container, network="app"):
    return node.api.get(f"/containers/{container}/json").json()["NetworkSettings"]["Networks"][network]["IPAddress"]


def reaches(node, container, target, *options):
    return node.cli("exec", container, "ping", "-c", "2", "-A", "-W", "2", *options, target).returncode == 0


def two_containers(cluster, network="app", **options):
    """On different hosts; their addresses."""
    one, two, _ = cluster
    networked(one, one, "first", network, **options)
    networked(one, two, "second", network, **options)
    return address(one, "first", network), address(two, "second", network)


def ways(node):
    return {each["Way"] for each in json.loads(node.api.get("/drover/network").body)["Peers"]}
