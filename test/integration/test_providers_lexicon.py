"""The provider `lexicon` with Debian's lexicon: its service `ddns` against Knot, and `cloudflare` against a mock."""

import json

import pytest

from harness import providers
from harness.knot import Knot
from harness.provider_mocks import Caller, Namespace, serving

NAME, OWNER = "www.example.test", "_drover.www.example.test"


def sets(kind, *values, ttl=60):
    return [{"Name": NAME, "Type": kind, "TTL": ttl, "Values": list(values)},
            {"Name": OWNER, "Type": "TXT", "TTL": ttl, "Values": ["cluster=1; by drover"]}]


def listed(lexicon):
    found = [each for each in lexicon("list")["Records"] if each["Name"] in (NAME, OWNER)]
    return sorted(({**each, "Values": sorted(each["Values"])} for each in found), key=lambda each: each["Type"])


@pytest.fixture
def _clean_engine():
    """Replaces the cleanup after each test, because these tests need no engine."""


@pytest.fixture(scope="module")
def network():
    providers.install()
    with Namespace() as namespace:
        yield namespace


@pytest.fixture
def knot(network, tmp_path):
    with Knot(network, tmp_path, port=53) as server:
        yield server


@pytest.fixture
def ddns(network, knot):
    return Caller(network, "lexicon", Options={"service": "ddns", "ddns-server": network.address},
                  Secret=knot.key + "\n", Zone="example.test", Names=[])


def test_lexicon_changes_a_name_step_by_step(ddns, knot):
    steps = [[], sets("A", "192.0.2.1", "192.0.2.2"), sets("A", "192.0.2.2", "192.0.2.3", ttl=300),
             sets("CNAME", "a.test"), sets("CNAME", "b.test"), sets("AAAA", "2001:db8::1"), []]
    for before, after in zip(steps, steps[1:]):
        ddns("apply", Changes=[{"Before": before, "After": after}])
        assert listed(ddns) == after
        for each in after:
            assert knot.values(each["Name"], each["Type"]) == each["Values"]


def test_lexicon_lists_a_long_transfer_and_keeps_a_taken_name(ddns, knot):
    knot.update(f"add {NAME}. 60 A 192.0.2.9", *(f"add t{n}.example.test. 60 TXT {'x' * 200}" for n in range(200)))
    knot.update("add sub.example.test. 60 NS ns.test.")
    records = ddns("list")["Records"]
    assert len(records) == 203
    assert {"Name": "sub.example.test", "Type": "NS", "TTL": 60, "Values": ["(foreign)"]} in records
    change = {"Before": [], "After": sets("A", "192.0.2.1")}
    assert "changed after the zone was listed" in ddns.error("apply", Changes=[change])
    assert (knot.values(NAME), knot.values(OWNER, "TXT")) == (["192.0.2.9"], [])


def test_lexicon_names_the_cause_of_a_failure(ddns, knot):
    assert ddns("list", Secret=f'export LEXICON_DDNS_AUTH_TOKEN="{knot.key}"\r\n')["Records"]
    assert "signature" in ddns.error("list", Secret="hmac-sha256:drover:d3Jvbmc=")
    assert "no service auto" in ddns.error("list", options={"service": "auto"})
    assert "no option server; it has auth-token, ddns-server" in ddns.error("list", options={"server": "x"})
    assert "is a credential" in ddns.error("list", options={"auth-token": "x"})
    assert "use AUTH_TOKEN" in ddns.error("list", Secret="PASSWORD=x")


class Cloudflare:
    """A mock of the routes that lexicon uses, with one record on each page."""

    def __init__(self):
        self.records, self.writes, self.status, self.stores = {}, [], 200, True

    def __call__(self, request):
        assert request.headers["Authorization"] == "Bearer the-token"
        if self.status != 200 or request.route == "/zones":
            return self.status, {"result": [{"id": "zone1"}]}
        if request.command == "POST":
            record = {**json.loads(request.body), "id": str(len(self.writes))}
            self.writes.append(("create", record["type"]))
            self.records.update({record["id"]: record} if self.stores else {})
        elif request.command == "DELETE":
            self.writes.append(("delete", self.records.pop(request.route.rpartition("/")[2])["type"]))
        found = [each for each in self.records.values()
                 if all(request.query.get(key, each[key]) == each[key] for key in ("name", "type", "content"))]
        page = int(request.query.get("page", 1))
        return 200, {"success": True, "result": found[page - 1:page],
                     "result_info": {"page": page, "total_pages": len(found)}}


def test_lexicon_keeps_the_ownership_record_around_a_change(network, tmp_path):
    mock = Cloudflare()
    with serving(network, mock) as url:
        (tmp_path / "sitecustomize.py").write_text(
            "import requests\nsend = requests.request\nrequests.request = lambda method, url, **more: "
            f"send(method, url.replace('https://api.cloudflare.com/client/v4', '{url}'), **more)\n")
        lexicon = Caller(network, "lexicon", {"PYTHONPATH": str(tmp_path)}, Options={"service": "cloudflare"},
                         Secret="the-token\n", Zone="example.test", Names=[])
        wanted = sets("A", "192.0.2.1")
        lexicon("apply", Changes=[{"Before": [], "After": wanted}])
        assert listed(lexicon) == wanted
        lexicon("apply", Changes=[{"Before": wanted, "After": []}])
        assert mock.writes == [("create", "TXT"), ("create", "A"), ("delete", "A"), ("delete", "TXT")]
        mock.stores = False
        assert "did not store the TXT records" in lexicon.error("apply", Changes=[{"Before": [], "After": wanted}])
        assert mock.writes[4:] == [("create", "TXT")]
        mock.status = 429
        assert "HTTP 429" in lexicon.error("list", status=75)
