"""The same commands against real swarm mode and against a cluster of droverds: the same words, the same fields."""

import json
import re

import pytest

from harness.cluster import Lab
from harness.endpoint import Endpoint
from harness.services import cleaned
from harness.spanning import tidy

WEB = ("service create --name web --replicas 2 --no-resolve-image --init --network net --publish 8085:80 --secret key --config page "
       "--env A=1 --label a=b --limit-memory 64M --update-monitor 1s --rollback-monitor 1s busybox sleep 1d")  # fmt: skip
QUICK = "service create --detach --no-resolve-image"
COMMANDS = [
    "network create --driver overlay net",
    "secret create key -",
    "secret create key -",
    "config create page -",
    "secret inspect key",
    "config inspect page",
    WEB,
    "service inspect web",
    "service inspect --pretty web",
    "service ls",
    "service ps --format {{.Name}},{{.Image}},{{.DesiredState}},{{.Error}} web",
    f"{QUICK} --name web busybox",
    f"{QUICK} --name other --publish 8085:80 busybox",
    f"{QUICK} --name a.b busybox",
    f"{QUICK} --name other --endpoint-mode dnsrr --publish 1:1 busybox",
    f"{QUICK} --name other --network none-such busybox",
    "service rollback web",
    "secret rm key",
    "config rm page",
    "network rm net",
    "service update --env-add A=2 web",
    "service inspect web",
    "service rollback web",
    "service scale web=1",
    "service create --name job --no-resolve-image --mode replicated-job --replicas 2 busybox true",
    "service ls",
    "service inspect nobody",
    "secret inspect nobody",
    "service rm web job nobody",
]


@pytest.fixture
def swarm(lab, config_dir):
    own = Lab(f"{lab.name}s", 1)
    own.up()
    try:
        engine = Endpoint(f"unix://{own.hosts[0].socket}", config_dir)
        engine.docker("swarm", "init", "--advertise-addr", own.hosts[0].address)
        yield engine
    finally:
        own.down()


def outcome(client, command):
    """Without ids, times and addresses; of progress only how it ends."""
    done = client.cli(*command.split(), input=b"data")
    text = (done.stdout + done.stderr).decode()
    for form, by in ((r"\b([0-9a-z]{64}|[0-9a-z]{25})\b|(?m:^[0-9a-z]{12}\b)", "ID"), (r"\d{4}-[\d-]+T[\d:.]+Z", "TIME"),
                     (r"[\d.]{7,}/\d+", "ADDRESS"), (r'"Index": \d+', '"Index": 1')):  # fmt: skip
        text = re.sub(form, by, text)
    if text.startswith("[\n"):
        [found] = json.loads(text)
        # There is no ingress network, on which a service would have one more.
        del found.get("Endpoint", {}).get("VirtualIPs", [])[1:]
        # Whether the update's own watch has ended with the client's is a matter of milliseconds.
        return found | {"UpdateStatus": "UpdateStatus" in found}
    lines = text.splitlines()
    return done.returncode, [lines[0], lines[-1]] if re.search("progress:|active tasks:", text) else lines


def test_clients_see_the_same_as_of_swarm_mode(cluster, swarm):
    with cleaned(cluster):
        pairs = [(each, outcome(swarm, each), outcome(cluster[number % 3], each)) for number, each in enumerate(COMMANDS)]
    tidy(cluster)
    different = [f"{command}\n{json.dumps(theirs, sort_keys=True)}\n{json.dumps(ours, sort_keys=True)}"
                 for command, theirs, ours in pairs if theirs != ours]  # fmt: skip
    assert not different, "\n".join(different)
