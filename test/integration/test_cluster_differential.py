"""The same CLI commands against swarm mode and against drover; see differential/README.md."""

import contextlib
import functools
import itertools
import os
import re
import tempfile
from pathlib import Path

import pytest

from differential import recording
from differential.compare import compare, known_differences
from differential.script import scenarios
from differential.side import Side
from harness.cluster import Lab, Node
from harness.endpoint import Endpoint
from harness.engine import clean

pytestmark = pytest.mark.current_docker

GROUPS = ("service", "stack", "secret", "config", "node", "swarm", "network")
SCENARIOS = scenarios()


def run(name, hosts, clients, certs):
    return Side(hosts, clients, certs / "ours").run(SCENARIOS[name])


@pytest.fixture(scope="module")
def on_drover(lab, workdir, config_dir, certs):
    """Returns the results of a scenario on two new droverds."""

    @functools.cache
    def results(name):
        directory = Path(tempfile.mkdtemp(prefix="d", dir=workdir))
        nodes = [Node(host, directory / str(host.number), config_dir) for host in lab.hosts[:2]]
        with contextlib.ExitStack() as stack:
            for node in nodes:
                stack.callback(clean, node.direct)
                stack.callback(node.start().stop)
            return run(name, lab.hosts[:2], [node.api for node in nodes], certs)

    return results


@pytest.fixture(scope="module")
def on_swarm(lab, config_dir, certs):
    """Returns the results of a scenario on two new engines."""
    info = Endpoint(f"unix://{lab.hosts[0].socket}", config_dir).get("/info").json()
    if info.get("FirewallBackend", {}).get("Driver") == "nftables":
        pytest.skip("swarm mode does not run on Docker Engine's nftables backend")

    @functools.cache
    def results(name):
        own = Lab(f"{lab.name}d", 2)
        try:
            own.up()
            return run(name, own.hosts, [Endpoint(f"unix://{host.socket}", config_dir) for host in own.hosts], certs)
        finally:
            own.down()

    return results


@pytest.fixture(scope="module")
def engine_client(lab, config_dir):
    return Endpoint(f"unix://{lab.hosts[0].socket}", config_dir)


@pytest.fixture(scope="module")
def versions(engine_client):
    cli, engine = engine_client.docker("version", "--format", "{{.Client.Version}} {{.Server.Version}}").split()
    return {"cli": cli, "engine": engine.split("+")[0]}


def fail_on(differences, heading):
    lines = [heading]
    for command, group in itertools.groupby(differences, lambda each: each.command):
        lines += [f"docker {command}", *(f"    {each.text}" for each in group)]
    if differences:
        pytest.fail("\n".join(lines))


@pytest.mark.parametrize("name", SCENARIOS)
def test_drover_behaves_as_swarm_mode(name, on_swarm, on_drover, versions, request):
    steps = SCENARIOS[name]
    recorded = None
    if request.node.get_closest_marker("gate"):
        if os.environ.get("DROVER_TEST_RECORD") == "1":
            recording.save(name, versions, steps, on_swarm(name))
        recorded = recording.load(name, versions, steps)
    expected = recorded if recorded and request.config.getoption("gate") else on_swarm(name)
    assert not [step.line for step, result in zip(steps, expected) if "timeout" in result], "swarm mode timed out"
    if recorded:
        fail_on(compare(steps, expected, recorded), "the recording is outdated (swarm mode -> recording):")

    known = known_differences(versions["engine"])
    new = [each for each in compare(steps, expected, on_drover(name)) if not any(k.covers(each) for k in known)]
    source = "recorded swarm mode" if expected is recorded else "swarm mode"
    fail_on(new, f"not listed in differential/differences.yml ({source} -> drover):")


def test_every_known_difference_still_exists(on_swarm, on_drover, versions):
    found = [each for name, steps in SCENARIOS.items() for each in compare(steps, on_swarm(name), on_drover(name))]
    listed = known_differences(versions["engine"])
    gone = [known for known in listed if not any(known.covers(each) for each in found)]
    assert not gone, "remove from differences.yml:\n" + "\n".join(known.text for known in gone)


@pytest.mark.parametrize("group", GROUPS)
def test_the_commands_cover_every_subcommand_and_flag(group, engine_client):
    listing = engine_client.docker(group, "--help").split("\nCommands:\n")[1].split("\n\n")[0]
    subcommands = [line.split()[0] for line in listing.splitlines()]
    assert subcommands
    for subcommand in subcommands:
        uses = [step.words for steps in SCENARIOS.values() for step in steps if step.words[:2] == (group, subcommand)]
        assert uses, f"docker {group} {subcommand} is not used"
        flags = re.findall(r"(?m)^(?:  -\w, | {6})(--[\w-]+)", engine_client.docker(group, subcommand, "--help"))
        unused = set(flags) - {word.split("=")[0] for words in uses for word in words}
        assert not unused, f"docker {group} {subcommand} is never used with {sorted(unused)}"
