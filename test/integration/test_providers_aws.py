"""The providers `aws` and `route53` against moto, behind a proxy that adds the behavior of AWS that moto lacks."""

import base64
import gzip
import random
import re
import uuid
from urllib.parse import parse_qsl

import pytest

from harness.provider_mocks import Caller, Namespace, forward, serving
from harness.providers import AWS_SECRET, Moto

NOTHING = b"<DescribeInstancesResponse><reservationSet/></DescribeInstancesResponse>"


def ec2_error(code):
    return f"<Response><Errors><Error><Code>{code}</Code><Message>m</Message></Error></Errors></Response>".encode()


@pytest.fixture
def _clean_engine():
    """Replaces the cleanup after each test, because these tests need no engine."""


@pytest.fixture(scope="module")
def network():
    with Namespace() as namespace:
        yield namespace


@pytest.fixture(scope="module")
def moto(network, tmp_path_factory):
    with Moto(network.inside(), network.address, tmp_path_factory.mktemp("moto")) as server:
        server.image = server.call("ec2", "describe_images", Owners=["amazon"])["Images"][0]["ImageId"]
        yield server


class Proxy:
    """Records requests. `before(request)` can change one, or return a response instead of moto."""

    def __init__(self, moto):
        self.moto, self.requests, self.before = moto, [], lambda request: None

    def __call__(self, request):
        request.form = dict(parse_qsl(request.body.decode()))
        request.action = request.form.get("Action")
        self.requests.append(request)
        return self.before(request) or forward(request, self.moto.endpoint)

    def forms(self, action):
        return [each.form for each in self.requests if each.action == action]


@pytest.fixture
def proxy(network, moto):
    proxy = Proxy(moto)
    with serving(network, proxy) as proxy.url:
        yield proxy


@pytest.fixture
def aws(network, moto, proxy):
    return Caller(network, "aws", Options={"region": "us-east-1", "image": moto.image, "endpoint": proxy.url},
                  Secret=AWS_SECRET, Pool="web", PoolID=uuid.uuid4().hex, Name="web-1", ID="", State="",
                  UserData="#cloud-config\n", Instances=[])


def statuses(aws, **members):
    return {each["Name"]: each["Status"] for each in aws("list", **members)["Instances"]}


def test_aws_launches_once_and_terminates(aws, moto, proxy):
    group = moto.call("ec2", "create_security_group", GroupName="nodes", Description="d")["GroupId"]
    text = "#cloud-config\n" + "# filler\n" * 3000
    created = aws("create", UserData=text, options={"type": "m5.large", "disk": "40GB", "security-groups": group})
    assert aws("create") == created
    (form,) = proxy.forms("RunInstances")
    assert gzip.decompress(base64.b64decode(form["UserData"])).decode() == text
    assert len(form["ClientToken"]) <= 64
    assert form.items() >= {"InstanceType": "m5.large", "SecurityGroupId.1": group,
                            "BlockDeviceMapping.1.Ebs.VolumeSize": "40",
                            "MetadataOptions.HttpTokens": "required"}.items()
    assert statuses(aws) == {"web-1": "running"}

    moved = {"region": "eu-west-1"}
    assert statuses(aws, options=moved, Instances=[{"Name": "web-1", **created}]) == {"web-1": "running"}
    for _ in range(2):
        aws("delete", options=moved, **created)
    assert statuses(aws) == {"web-1": "terminated"}


def test_aws_lists_all_pages_and_touches_only_its_own_instances(aws, moto, proxy):
    own = [aws("create", Name=name)["ID"] for name in ("web-1", "web-2")]
    aws("create", Name="web-3", PoolID="another")
    tags = moto.call("ec2", "describe_instances", InstanceIds=own[:1])["Reservations"][0]["Instances"][0]["Tags"]
    copy = moto.call("ec2", "run_instances", ImageId=moto.image, MinCount=1, MaxCount=1,
                     TagSpecifications=[{"ResourceType": "instance", "Tags": tags}])["Instances"][0]["InstanceId"]
    proxy.before = lambda each: setattr(each, "body", each.body.replace(b"MaxResults=1000", b"MaxResults=0001"))
    assert [each["ID"] for each in aws("list")["Instances"]] == own
    assert "NextToken" in proxy.requests[-1].form
    assert "lacks the tags" in aws.error("delete", ID=copy)
    assert not proxy.forms("TerminateInstances")


def test_aws_waits_for_an_instance_that_ec2_does_not_list_yet(aws, proxy):
    created = aws("create")
    hidden = [NOTHING] * 2

    def lag(request):
        if request.action == "RunInstances":
            return 400, ec2_error("IdempotentParameterMismatch")
        return (200, hidden.pop()) if hidden else None

    proxy.before = lag
    assert aws("create", UserData="#cloud-config\n# another token\n") == created
    assert len({each["ClientToken"] for each in proxy.forms("RunInstances")}) == 1
    hidden.append(NOTHING)
    aws("delete")
    assert statuses(aws) == {"web-1": "terminated"}


def test_aws_names_the_cause_of_a_failure(aws, proxy):
    assert "give a number of GiB" in aws.error("create", options={"disk": "big"})
    assert "EC2 allows 16384" in aws.error("create", UserData=random.Random(1).randbytes(20000).hex())
    assert "no instance role" in aws.error("list", Secret="")
    proxy.before = lambda _: (403, ec2_error("UnauthorizedOperation"))
    assert aws.error("list") == "DescribeInstances: UnauthorizedOperation: m"
    proxy.before = lambda _: (503, ec2_error("RequestLimitExceeded"))
    assert "RequestLimitExceeded" in aws.error("list", status=75)


def hosted_zone(moto, name, **more):
    return moto.call("route53", "create_hosted_zone", Name=name, CallerReference=uuid.uuid4().hex,
                     **more)["HostedZone"]["Id"].rpartition("/")[2]


@pytest.fixture
def route53(network, moto, proxy):
    caller = Caller(network, "route53", Options={"endpoint": proxy.url}, Secret=AWS_SECRET, Names=[],
                    Zone=f"z{uuid.uuid4().hex[:8]}.test")
    caller.zone = caller.common["Zone"]
    caller.zone_id = hosted_zone(moto, caller.zone)
    return caller


def records(name, kind, *values):
    return {"Name": name, "Type": kind, "TTL": 60, "Values": list(values)}


def batches(proxy):
    return [each.body.decode() for each in proxy.requests if each.command == "POST"]


def test_route53_creates_replaces_and_deletes(route53, proxy):
    name = f"www.{route53.zone}"
    owner = records(f"_drover.{name}", "TXT", 'a "b" \\ é' + "x" * 300)
    first, second = [owner, records(name, "A", "192.0.2.1", "192.0.2.2")], [owner, records(name, "CNAME", "lb.test")]
    for before, after in [([], first), (first, second), (second, [])]:
        if before:
            stale = {"Before": [{**owner, "Values": ["another"]}, before[1]], "After": after}
            assert "changed after the zone was listed" in route53.error("apply", Changes=[stale])
        route53("apply", Changes=[{"Before": before, "After": after}])
        assert sorted(route53("list")["Records"], key=lambda each: each["Name"]) == after
    assert r'"a \"b\" \\ \303\251' + "x" * 245 + '" "' + "x" * 55 + '"' in batches(proxy)[0]
    assert re.findall("<Action>(.*?)<", batches(proxy)[1]) == ["DELETE", "CREATE"]


def test_route53_reads_wildcards_aliases_and_routing_policies(route53, moto):
    plain = {"Type": "A", "TTL": 60, "ResourceRecords": [{"Value": "192.0.2.1"}]}
    alias = {"HostedZoneId": "Z1", "DNSName": "lb.test.", "EvaluateTargetHealth": False}
    sets = [{**plain, "Name": f"\\052.{route53.zone}"},  # Route 53 lists "*" like this
            {**plain, "Name": f"weighted.{route53.zone}", "SetIdentifier": "a", "Weight": 1},
            {"Name": f"sub.{route53.zone}", "Type": "NS", "TTL": 60, "ResourceRecords": [{"Value": "ns.test."}]},
            {"Name": f"alias.{route53.zone}", "Type": "A", "AliasTarget": alias}]
    moto.call("route53", "change_resource_record_sets", HostedZoneId=route53.zone_id,
              ChangeBatch={"Changes": [{"Action": "CREATE", "ResourceRecordSet": each} for each in sets]})
    listed = {each["Name"].partition(".")[0]: each for each in route53("list")["Records"]}
    assert {name: each["Values"] for name, each in listed.items()} == {
        "*": ["192.0.2.1"], "weighted": ["(foreign)"], "sub": ["(foreign)"], "alias": ["(foreign)"]}
    assert "routing policy" in route53.error("apply", Changes=[{"Before": [listed["weighted"]], "After": []}])


def test_route53_splits_batches_between_names_and_lists_all_pages(route53, proxy):
    def sets(name, addresses):
        return [records(f"_drover.{name}", "TXT", "ours"), records(name, "A", *(f"10.0.0.{n}" for n in addresses))]

    changes = [{"Before": [], "After": sets(f"n{n}.{route53.zone}", range(1 if n < 150 else 99))} for n in range(161)]
    route53("apply", Changes=changes)
    assert [(each.count("<Change>"), each.count("<Value>")) for each in batches(proxy)] == [
        (100, 100), (100, 100), (100, 100), (20, 1000), (2, 100)]
    assert len(route53("list")["Records"]) == 322
    assert "name" in proxy.requests[-1].query


def test_route53_asks_which_of_two_zones_is_meant(route53, moto):
    private = hosted_zone(moto, route53.zone, HostedZoneConfig={"PrivateZone": True, "Comment": "c"},
                          VPC={"VPCRegion": "us-east-1", "VPCId": "vpc-1"})
    error = route53.error("list")
    assert f"{private} (private)" in error and f"{route53.zone_id} (public)" in error
    assert route53("list", options={"zone-id": private}, Zone=f"apps.{route53.zone}") == {"Records": []}
    assert "does not contain" in route53.error("list", options={"zone-id": private}, Zone="other.test")
    assert "no hosted zone other.test" in route53.error("list", Zone="other.test")


@pytest.mark.parametrize("code", ["Throttling", "PriorRequestNotComplete"])
def test_route53_reports_throttling(route53, proxy, code):
    refusal = f"<ErrorResponse><Error><Code>{code}</Code><Message>m</Message></Error></ErrorResponse>".encode()
    proxy.before = lambda request: (400, refusal) if request.command == "POST" else None
    change = {"Before": [], "After": [records(f"www.{route53.zone}", "A", "192.0.2.1")]}
    assert code in route53.error("apply", status=75, Changes=[change])
    assert len(batches(proxy)) == 3
