"""What the shipped providers share, and the provider `machine` against a fake rancher-machine."""

import sys

import pytest

from harness.engine import REPOSITORY
from harness.provider_mocks import MACHINE_TOKEN, Caller, MachineCloud, Namespace, install_fake_machine, serving

sys.path.append(str(REPOSITORY / "contrib/providers"))
import drover_aws  # noqa: E402
import drover_provider  # noqa: E402

PLAIN = "AWS_ACCESS_KEY_ID=AKIA1\nAWS_SECRET_ACCESS_KEY=s/e+c=\n"
INI = "aws_access_key_id = AKIA1\naws_secret_access_key = s/e+c=\n"


@pytest.fixture
def _clean_engine():
    """Replaces the cleanup after each test, because these tests need no engine."""


@pytest.fixture(scope="module")
def network():
    with Namespace() as namespace:
        yield namespace


def test_secrets_are_read_as_people_have_them():
    for secret in [
        PLAIN,
        "\ufeff" + PLAIN.replace("\n", " \r\n\r\n"),
        PLAIN.replace("\n", "\r"),
        "# keys\nexport AWS_ACCESS_KEY_ID='AKIA1' # ours\nexport AWS_SECRET_ACCESS_KEY=\"s/e+c=\";",
        '$Env:AWS_ACCESS_KEY_ID="AKIA1"\nSET AWS_SECRET_ACCESS_KEY=s/e+c=  # new',
        f"[other]\naws_access_key_id = AKIA2\n[default]\n{INI}region = eu-west-1",
        f"[123456789012_Admin]\n{INI}",
        "\ufeffAccess key ID,Secret access key\r\nAKIA1,s/e+c=\r\n",
    ]:
        assert drover_aws.credentials(secret) == {"aws_access_key_id": "AKIA1", "aws_secret_access_key": "s/e+c="}
    for secret, cause in [
        ("AKIA1", "line 1 of the secret must have the form KEY=VALUE"),
        (PLAIN.replace("=s", '="s'), "line 2 .* matching quotes"),
        (PLAIN.replace("=AKIA1", "= “AKIA1”"), "line 1 .* plain"),
        (PLAIN + "AWS_ACCESS_KEY_ID=AKIA2", "line 3 .* repeats a key"),
        (f"[a]\n{INI}[b]\n{INI}", "several"),
        ("AWS_ACCESS_KEY_ID=AKIA1", "no line AWS_SECRET_ACCESS_KEY"),
        ("\n", "no line AWS_ACCESS_KEY_ID"),
        (PLAIN.encode("utf-16").decode(errors="replace"), "UTF-16"),
    ]:
        with pytest.raises(drover_provider.Failure, match=cause) as failure:
            drover_aws.credentials(secret)
        assert "AKIA" not in str(failure.value)


@pytest.mark.parametrize("provider, kind, options, remedy", [
    ("aws", "pool", {"region": "us-east-1", "image": "ami-1"}, "install the package python3-boto3"),
    ("route53", "zone", {}, "install the package python3-boto3"),
    ("lexicon", "zone", {"service": "cloudflare"}, "install the package lexicon"),
    ("machine", "pool", {"driver": "fake"}, "rancher-machine is not installed"),
])
def test_a_provider_describes_itself_without_its_dependencies(network, tmp_path, provider, kind, options, remedy):
    for module in ("boto3", "lexicon"):
        (tmp_path / f"{module}.py").write_text("raise ImportError('missing')")
    call = Caller(network, provider, {"PYTHONPATH": str(tmp_path)}, Options=options, Zone="example.test", PoolID="p")
    description = call("options")
    assert description["Kind"] == kind
    assert {each["Name"] for each in description["Options"] if each["Required"]} == set(options)
    assert remedy in call.error("create" if kind == "pool" else "list", Name="web-1", Script="")
    assert "usage:" in call.error("destroy")
    assert "Version 1" in call.error("list", Version=2)


@pytest.fixture
def cloud():
    return MachineCloud()


@pytest.fixture
def machine(network, cloud, tmp_path):
    with serving(network, cloud) as url:
        yield Caller(network, "machine", {"PATH": install_fake_machine(tmp_path)}, Pool="web", PoolID="pool1",
                     Options={"driver": "fake", "fake-url": url}, Secret=f"export FAKE_TOKEN={MACHINE_TOKEN}\n",
                     Name="web-1", ID="", State="", Script="#!/bin/sh\necho join\n")


def statuses(machine, *states):
    instances = [{"Name": f"web-{number}", "ID": "", "State": each} for number, each in enumerate(states, 1)]
    return [each["Status"] for each in machine("list", Instances=instances)["Instances"]]


def test_machine_creates_lists_and_deletes(machine, cloud):
    first = machine("create", options={"size": "large"})
    assert (first["ID"], first["Address"]) == ("web-1", "192.0.2.7")
    assert machine("create", State=first["State"])["ID"] == "web-1"
    assert cloud.machines == {"1": dict(name="web-1", size="large", script="#!/bin/sh\necho join\n", status="Running")}
    second = machine("create", Name="web-2")
    cloud.machines["2"]["status"] = "Stopped"
    assert statuses(machine, first["State"], second["State"]) == ["running", "stopped"]
    assert "does not belong" in machine.error("delete", PoolID="pool2", **first)
    for _ in range(2):
        machine("delete", **first)
    assert statuses(machine, first["State"], second["State"]) == ["terminated", "stopped"]


@pytest.mark.parametrize("fault, cause", [("token", "401"), ("driver", 'Driver "fake" not found')])
def test_machine_never_takes_an_error_for_a_deleted_machine(machine, cloud, fault, cause):
    created = machine("create")
    if fault == "token":
        cloud.token = "rotated"
    else:
        machine.env["FAKE_DRIVER_MISSING"] = "1"
    assert cause in machine.error("list", Instances=[{"Name": "web-1", **created}])
    assert cause in machine.error("delete", **created)
    assert cause in machine.error("create", Name="web-2")
    assert machine.state == "" and list(cloud.machines) == ["1"]


def test_machine_resumes_a_creation_that_has_an_id(machine, cloud):
    machine.run("create", -9, options={"stop": "after-id"})
    machine("delete", **machine("create", State=machine.state))
    assert (cloud.created, cloud.machines) == (1, {})


def test_machine_names_what_a_creation_without_an_id_can_leave(machine, cloud):
    machine.run("create", -9, options={"stop": "before-id"})
    state = machine.state
    assert "interrupted; if the service lists a machine web-1, delete it there" in machine.error("create", State=state)
    assert statuses(machine, state) == ["unknown"]
    assert cloud.created == 1


def test_machine_repeats_the_error_of_the_driver(machine):
    error = machine.error("create", options={"size": "invalid"})
    state = machine.state
    assert "422 invalid size" in error and machine.error("create", State=state) == error
    assert machine("delete", State=state) == {}
