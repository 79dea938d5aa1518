"""The provider `lexicon` with Debian's lexicon: its service `ddns` against Knot, and two others against mocks."""

import contextlib
import itertools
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
        elif request.command == "PUT":
            key = request.route.rpartition("/")[2]
            self.records[key] = {**json.loads(request.body), "id": key}
        elif request.command == "DELETE":
            self.writes.append(("delete", self.records.pop(request.route.rpartition("/")[2])["type"]))
        found = [each for each in self.records.values()
                 if all(request.query.get(key, each[key]) == each[key] for key in ("name", "type", "content"))]
        page = int(request.query.get("page", 1))
        return 200, {"success": True, "result": found[page - 1:page],
                     "result_info": {"page": page, "total_pages": len(found)}}


class DigitalOcean:
    """A mock of the routes that lexicon uses. Like the API, it calls the zone's own name "@"."""

    def __init__(self):
        self.records, self.ids = {}, itertools.count(1)

    def __call__(self, request):
        last = request.route.rpartition("/")[2]
        if request.command in ("POST", "PUT"):
            record = {**json.loads(request.body), "id": int(last) if request.command == "PUT" else next(self.ids)}
            if not record["name"]:
                return 422, {"id": "unprocessable_entity", "message": "the name is empty"}
            self.records[record["id"]] = record | ({"data": "@"} if record["data"] == "example.test." else {})
        elif request.command == "DELETE":
            del self.records[int(last)]
        return 200, {"domain_records": list(self.records.values())}


@contextlib.contextmanager
def mocked(network, folder, service, mock):
    """Yields a caller of the provider, whose requests to the service's API go to the mock."""
    api = {"cloudflare": "https://api.cloudflare.com/client/v4", "digitalocean": "https://api.digitalocean.com/v2"}
    with serving(network, mock) as url:
        (folder / "sitecustomize.py").write_text(
            "import requests\nsend = requests.request\nrequests.request = lambda method, url, **more: "
            f"send(method, url.replace('{api[service]}', '{url}'), **more)\n")
        yield Caller(network, "lexicon", {"PYTHONPATH": str(folder)}, Options={"service": service},
                     Secret="the-token\n", Zone="example.test", Names=[])


def publish(lexicon, after, **options):
    lexicon("apply", options=options, Changes=[{"Before": listed(lexicon), "After": after}])


def proxy_statuses(mock):
    """Returns (type, proxied, TTL) for each record but the ownership record, which must not be proxied."""
    assert not any("proxied" in each for each in mock.records.values() if each["type"] == "TXT")
    return [(each["type"], each["proxied"], each["ttl"]) for each in mock.records.values() if each["type"] != "TXT"]


def test_a_name_stays_behind_the_proxy_of_cloudflare(network, tmp_path):
    mock = Cloudflare()
    with mocked(network, tmp_path, "cloudflare", mock) as lexicon:
        publish(lexicon, sets("A", "192.0.2.1"))
        assert proxy_statuses(mock) == [("A", False, 60)]
        mock.records["1"] |= {"proxied": True, "ttl": 1, "comment": "set by hand"}
        assert listed(lexicon)[0] == sets("A", "192.0.2.1", ttl=0)[0]
        publish(lexicon, sets("A", "192.0.2.2"))
        assert (mock.records["1"]["content"], mock.records["1"]["comment"]) == ("192.0.2.2", "set by hand")
        assert proxy_statuses(mock) == [("A", True, 1)]
        for kind, *values in (("A", "192.0.2.3", "192.0.2.4"), ("CNAME", "lb.test"), ("AAAA", "2001:db8::1")):
            publish(lexicon, sets(kind, *values))
            assert proxy_statuses(mock) == [(kind, True, 1)] * len(values)


@pytest.mark.parametrize("values", [["192.0.2.1"], ["192.0.2.1", "192.0.2.2"]], ids=["one", "two"])
def test_the_option_proxied_changes_existing_names(network, tmp_path, values):
    def outdated(proxied):
        records = lexicon("list", options={"proxied": proxied})["Records"]
        return [each["Type"] for each in records if each.get("Outdated")]

    mock = Cloudflare()
    with mocked(network, tmp_path, "cloudflare", mock) as lexicon:
        publish(lexicon, sets("A", *values))
        for proxied, status in (("True", ("A", True, 1)), ("false", ("A", False, 60))):
            assert outdated(proxied) == ["A"]
            publish(lexicon, sets("A", *values), proxied=proxied)
            assert (proxy_statuses(mock), outdated(proxied)) == ([status] * len(values), [])
        assert "must be true or false" in lexicon.error("list", options={"proxied": "maybe"})
        assert "only to the service cloudflare" in lexicon.error("list", options={"service": "ddns", "proxied": "true"})


def test_digitalocean_publishes_the_apex_and_a_cname_that_points_to_it(network, tmp_path):
    def apex(*values):
        return [{"Name": "example.test", "Type": "A", "TTL": 60, "Values": list(values)}]

    mock = DigitalOcean()
    with mocked(network, tmp_path, "digitalocean", mock) as lexicon:
        steps = [[], apex("192.0.2.1"), apex("192.0.2.2"), apex("192.0.2.3", "192.0.2.4"), []]
        for before, after in zip(steps, steps[1:]):
            lexicon("apply", Changes=[{"Before": before, "After": after}])
            assert lexicon("list")["Records"] == after
            assert all(each["name"] == "@" for each in mock.records.values())
        publish(lexicon, sets("CNAME", "example.test"))
        assert listed(lexicon) == sets("CNAME", "example.test")


def test_lexicon_keeps_the_ownership_record_around_a_change(network, tmp_path):
    mock = Cloudflare()
    with mocked(network, tmp_path, "cloudflare", mock) as lexicon:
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
