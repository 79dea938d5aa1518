"""Networks that span hosts, while links are cut and droverds killed."""

import contextlib
import os
import random
import re
import tempfile
import threading
from pathlib import Path

from harness.cluster import Node, await_agreement, form
from harness.engine import wait_until
from harness.http1 import Closed
from harness.spanning import devices, inside


def test_addresses_and_entries_are_right_after_a_storm(lab_of_five, workdir, config_dir, note):
    """Containers come and go on five hosts while links are cut and droverds killed.

    DROVER_TEST_CONTAINERS says how many there are (60), DROVER_TEST_SEED which storm it is.
    """
    seed, count = int(os.environ.get("DROVER_TEST_SEED", "1")), int(os.environ.get("DROVER_TEST_CONTAINERS", "60"))
    draw = random.Random(seed)
    directory = Path(tempfile.mkdtemp(prefix="z", dir=workdir))
    nodes = [Node(host, directory / str(host.number), config_dir) for host in lab_of_five.hosts]
    try:
        form([each.start() for each in nodes])
        nodes[0].docker("network", "create", "app")
        stop = threading.Event()
        weather = threading.Thread(target=storm, args=(nodes, random.Random(seed), stop))
        weather.start()
        alive, refused = [], []
        try:
            # A droverd or a link is away most of the time: it goes on until enough was done.
            for number in range(3 * count):
                if number >= count and len(alive) > count / 4:
                    break
                if alive and draw.random() < 0.3:
                    gone = alive.pop(draw.randrange(len(alive)))
                    with contextlib.suppress(OSError, Closed):
                        draw.choice(nodes).api.call("DELETE", f"/containers/{gone}?force=1")
                via, on = draw.choice(nodes), draw.choice(nodes)
                refusal = try_to_run(via, on, f"c{number}")
                if refusal:
                    refused.append(refusal)
                else:
                    alive.append(f"c{number}")
        finally:
            stop.set()
            weather.join()
        for each in nodes:
            if each.process.poll() is not None:
                each.start()
        await_agreement(nodes, 30)
        note(f"storm over networks: {len(alive)} containers left, {len(refused)} refused")
        assert len(alive) > count / 4, f"seed {seed}: too little was done: {refused}"
        # An engine may still be removing a container for a droverd that was killed, so one look is not enough.
        wait_until(lambda: not any(wrong_entries(nodes) for _ in range(3)), 20,
                   what=lambda: f"entries as the engines have containers, seed {seed}: {wrong_entries(nodes)}")  # fmt: skip
    finally:
        for each in nodes:
            if each.process and each.process.poll() is None:
                each.stop()


def storm(nodes, draw, stop):
    """One thing at a time fails, and is mended."""
    while not stop.is_set():
        node = draw.choice(nodes)
        if draw.random() < 0.5:
            node.kill_hard()
            stop.wait(draw.random())
            node.start()
        else:
            node.host.cut()
            stop.wait(2 * draw.random())
            node.host.mend()
        stop.wait(draw.random())


def try_to_run(via, on, name):
    """Why it does not run, if so: what fails meanwhile may fail it."""
    body = {"Image": "busybox", "Cmd": ["sleep", "1d"], "Labels": {"io.drover.node": on.name},
            "HostConfig": {"NetworkMode": "app", "Init": True}}  # fmt: skip
    try:
        made = via.api.post(f"/containers/create?name={name}", body)
        started = via.api.post(f"/containers/{name}/start") if made.status == 201 else made
        return None if started.status == 204 else started.body.decode()
    except (OSError, Closed) as fault:
        return repr(fault)


def wrong_entries(nodes):
    """By host the addresses of others that it does not know, and those it knows though nobody has them. None may be
    there twice."""
    addresses = []  # by host
    for node in nodes:
        part = node.direct.get("/networks/app")
        found = part.json()["Containers"].values() if part.status == 200 else []
        addresses.append({each["IPv4Address"].split("/")[0] for each in found})
        for new in node.direct.get('/containers/json?all=1&filters={"status":["created"]}').json():
            addresses[-1].add(new["NetworkSettings"]["Networks"]["app"]["IPAMConfig"]["IPv4Address"])
    everyone = set().union(*addresses)
    assert sum(map(len, addresses)) == len(everyone), f"an address is there twice: {addresses}"
    wrong = {}
    for node, own in zip(nodes, addresses, strict=True):
        tunnels = [each for each in devices(node) if each.startswith("drv-v")]
        told = "".join(inside(node, "ip", "neigh", "show", "nud", "permanent", "dev", each) for each in tunnels)
        known = set(re.findall(r"^([\d.]+) lladdr 02:42:", told, re.MULTILINE))  # hosts have other MACs
        if tunnels and known != everyone - own:
            wrong[node.name] = {"missing": everyone - own - known, "too many": known - (everyone - own)}
    return wrong
