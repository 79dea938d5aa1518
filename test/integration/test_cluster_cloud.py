"""The shipped providers in the sandbox of a real droverd. EC2, Route 53 and rancher-machine are mocks; Knot is real."""

import tempfile
from pathlib import Path

import pytest

from conftest import LAB_NAME
from harness import plugin
from harness.cluster import Lab, Node
from harness.engine import wait_until
from harness.knot import Knot
from harness.provider_mocks import MACHINE_TOKEN, MachineCloud, install_fake_machine, serving
from harness.providers import AWS_SECRET, AWS_SECRET_KEY, Moto, provider_dir

NAME = "www.example.test"


@pytest.fixture
def _clean_engine():
    """Replaces the cleanup after each test, because the lab goes with the module."""


@pytest.fixture(scope="module")
def lab():
    lab = Lab(f"{LAB_NAME}c", 1)
    lab.up()
    yield lab
    lab.down()


@pytest.fixture(scope="module")
def node(lab, workdir, config_dir):
    wrapper = '#!/bin/sh\nPATH=${0%/*}/bin:$PATH exec "${0%/*}/machine" "$@"\n'
    with provider_dir(fake_machine=wrapper) as directory, pytest.MonkeyPatch.context() as patch:
        patch.setenv("AWS_EC2_METADATA_DISABLED", "true")
        install_fake_machine(directory)
        node = Node(lab.hosts[0], Path(tempfile.mkdtemp(dir=workdir)), config_dir, ("--provider-dir", str(directory)))
        node.start()
        try:
            node.init()
            node.docker("secret", "create", "aws", "-", input=AWS_SECRET.encode())
            yield node
        finally:
            node.stop()


@pytest.fixture(scope="module")
def moto(lab, workdir):
    with Moto(lab.hosts[0].inside("net"), lab.hosts[0].address, workdir) as server:
        yield server


def eventually(condition, what):
    return wait_until(condition, 180, every=1, what=what)


def account(provider, secret, **options):
    return ["--provider", provider, "--secret", secret, *(f"--opt={key}={options[key]}" for key in options)]


def creates_and_deletes(node, flags, running):
    """`running()` returns the number of instances that the service runs."""
    def pool():
        return plugin.drover(node, "pool", "inspect", "web")

    def states():
        return [each["State"] for each in node.api.get("/drover/pools/web").json()["Instances"]]

    plugin.drover(node, "pool", "create", "web", *flags, "--min", "1", "--package", "http://packages.test/drover.deb")
    eventually(lambda: states() == ["joining"], pool)
    assert running() == 1
    assert AWS_SECRET_KEY not in pool() and MACHINE_TOKEN not in pool()
    plugin.drover(node, "pool", "rm", "web")
    eventually(lambda: not plugin.rows(node, "pool", "ls"), pool)
    assert running() == 0


def test_a_pool_on_aws(node, moto):
    def running():
        only = [{"Name": "instance-state-name", "Values": ["running"]}]
        return len(moto.call("ec2", "describe_instances", Filters=only)["Reservations"])

    image = moto.call("ec2", "describe_images", Owners=["amazon"])["Images"][0]["ImageId"]
    creates_and_deletes(node, account("aws", "aws", region="us-east-1", image=image, endpoint=moto.endpoint), running)


def test_a_pool_on_machine(node):
    cloud = MachineCloud()
    node.docker("secret", "create", "machine", "-", input=f"FAKE_TOKEN={MACHINE_TOKEN}\n".encode())
    with serving(node.host, cloud) as url:
        flags = account("fake_machine", "machine", driver="fake", url=url)
        creates_and_deletes(node, flags, lambda: len(cloud.machines))
    assert cloud.created == 1


@pytest.fixture(scope="module")
def service(node):
    node.docker("service", "create", "--detach", "--name", "web", "--label", f"io.drover.external-dns={NAME}",
                "--publish", "8080:80", "busybox", "sleep", "3600")


def publishes_and_purges(node, flags, values):
    """`values(name, type)` returns what the service has stored."""
    plugin.drover(node, "zone", "add", "example.test", *flags, "--private")
    eventually(lambda: values(NAME, "A") == [node.host.address],
               lambda: plugin.drover(node, "zone", "inspect", "example.test"))
    plugin.drover(node, "zone", "sync", "example.test")
    assert [each["State"] for each in plugin.rows(node, "zone", "records", "example.test")] == ["published"]
    assert values(f"_drover.{NAME}", "TXT")
    plugin.drover(node, "zone", "rm", "example.test", "--purge", "--force")
    eventually(lambda: not values(NAME, "A") and not values(f"_drover.{NAME}", "TXT"), "the name is purged")


def test_a_zone_on_route53(node, service, moto):
    zone = moto.call("route53", "create_hosted_zone", Name="example.test", CallerReference="1")["HostedZone"]["Id"]

    def values(name, kind):
        sets = moto.call("route53", "list_resource_record_sets", HostedZoneId=zone)["ResourceRecordSets"]
        return [record["Value"] for each in sets if (each["Name"], each["Type"]) == (f"{name}.", kind)
                for record in each["ResourceRecords"]]

    publishes_and_purges(node, account("route53", "aws", endpoint=moto.endpoint), values)


def test_a_zone_on_lexicon(node, service, workdir):
    with Knot(node.host, workdir, port=53) as knot:
        node.docker("secret", "create", "tsig", "-", input=knot.key.encode())
        flags = account("lexicon", "tsig", service="ddns", ddns_server=node.host.address)
        publishes_and_purges(node, flags, knot.values)
