"""External DNS on real engines, with Knot as the zone's server and Pebble as the ACME server."""

import shutil
import signal

import pytest

from harness.cluster import await_agreement, await_voters, clustered, lose, run_on
from harness.engine import wait_until
from harness.knot import Knot
from harness.pebble import pebble
from harness.plugin import drover, error, rows, run
from harness.providers import provider_dir
from test_cluster_balance import ENTRIES, answering, serve
from test_cluster_balance_settings import RULES, make_certificate, shown

ZONE = "example.test"
# A scripted provider. Its option `list` is the response to that verb, and `apply` fails or hangs.
SCRIPTED = """#!/usr/bin/python3
import json, sys, time
request = json.load(sys.stdin)
if sys.argv[1] == "options":
    print('{"Kind": "zone", "OtherOptions": true}')
elif sys.argv[1] == "list":
    print(request["Options"]["list"])
elif "hang" in request["Options"]:
    time.sleep(600)
else:
    sys.exit("denied for " + request["Secret"])
"""
HELD_HAPROXY = """#!/bin/sh
[ "$1" = -v ] || until [ -e {gate} ]; do sleep 0.1; done
exec {haproxy} "$@"
"""


@pytest.fixture(scope="module")
def knot(lab, workdir):
    with Knot(lab.hosts[0], workdir, zones=(ZONE, "acme.test"), port=53) as server:
        yield server


@pytest.fixture(scope="module")
def authority(knot):
    """Pebble, which looks up challenges at Knot."""
    certificate, key = make_certificate(knot.directory, "pebble", f"IP:{knot.host.address}")
    config = {"certificate": str(certificate), "privateKey": str(key)}
    with pebble(knot.host, knot.directory, config, dns=knot.server) as url, pytest.MonkeyPatch.context() as patch:
        patch.setenv("CURL_CA_BUNDLE", str(certificate))
        yield url


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir, knot, authority):
    with provider_dir(scripted=SCRIPTED) as providers:
        flags = ENTRIES, f"--acme-server={authority}", f"--provider-dir={providers}"
        with clustered(lab, workdir, config_dir, *flags) as nodes:
            await_voters(nodes)
            create_secret(nodes[0], "tsig", knot.key)
            yield nodes
            assert not any(knot.secret in each.log() for each in nodes)


@pytest.fixture
def zone(one, knot):
    drover(one, *adding(knot), "--private")
    yield
    drover(one, "zone", "rm", ZONE, "--purge", "--force")


def create_secret(node, name, content):
    assert node.cli("secret", "create", name, "-", input=content.encode()).returncode == 0


def adding(knot, name=ZONE, secret="tsig"):
    return "zone", "add", name, "--provider", "rfc2136", "--opt", f"server={knot.server}", "--secret", secret


def labeled(via, node, name, hosts):
    run_on(via, node, name, Labels={"io.drover.external-dns": hosts})


def await_values(knot, name, values, kind="A"):
    wait_until(lambda: knot.values(name, kind) == sorted(values), 60, every=0.2, what=f"{name} is {values}")


def await_state(node, name, state):
    def entry():
        entries = node.api.get(f"/drover/zones/{ZONE}/records").json()
        return next((each for each in entries if (each["Name"], each["State"]) == (name, state)), None)

    return wait_until(entry, 60, every=0.2, what=lambda: drover(node, "zone", "records", ZONE))


def addresses(nodes):
    return [each.host.address for each in nodes]


def test_names_are_published_and_purged_and_foreign_records_stay(cluster, knot):
    one, two, three = cluster
    # The transfer of this zone takes several messages.
    knot.update(f"add mail.{ZONE}. 60 A 192.0.2.25",
                *(f"add t{each}.{ZONE}. 60 TXT {'x' * 200}" for each in range(200)))
    labeled(one, two, "db", f"DB.{ZONE}., mail.{ZONE}")
    serve(one, three, "shop", {"io.drover.lb.shop.host": f"shop.{ZONE},*.apps.{ZONE}"})
    wait_until(lambda: len(rows(one, *adding(knot), "--dry-run")) == 4, 30, every=0.5)
    assert rows(one, "zone", "ls") == []

    drover(two, *adding(knot))
    assert "--private" in await_state(three, f"db.{ZONE}", "withheld")["Message"]
    drover(one, "zone", "update", ZONE, "--private")
    await_values(knot, f"db.{ZONE}", addresses([two]))
    await_values(knot, f"shop.{ZONE}", addresses(cluster))
    await_values(knot, f"any.apps.{ZONE}", addresses(cluster))
    assert knot.values(f"_drover.db.{ZONE}", "TXT")[0].startswith("drover/")
    await_state(one, f"mail.{ZONE}", "conflict")
    assert any(f"mail.{ZONE}" in each for each in one.api.get("/info").json()["Warnings"])
    assert "zone example.test" in one.cli("secret", "rm", "tsig").stderr.decode()

    knot.update(f"delete db.{ZONE}. A")
    drover(three, "zone", "sync", ZONE)
    assert knot.values(f"db.{ZONE}") == addresses([two])
    drover(one, "zone", "update", ZONE, "--target", "lb.example.net")
    await_values(knot, f"shop.{ZONE}", ["lb.example.net"], "CNAME")
    one.docker("rm", "--force", "db", "shop")
    await_state(one, f"db.{ZONE}", "expiring")
    assert knot.secret not in drover(one, "zone", "inspect", ZONE) + drover(one, "zone", "records", ZONE)

    drover(two, "zone", "rm", ZONE, "--purge", "--force")
    assert knot.values(f"shop.{ZONE}", "CNAME") == knot.values(f"_drover.shop.{ZONE}", "TXT") == []
    assert knot.values(f"mail.{ZONE}") == ["192.0.2.25"]
    assert "AXFR, outgoing" in knot.log() and " 1 messages" not in knot.log()
    events = one.docker("events", "--since", "1", "--until", "0s", "--filter", "type=zone", "--format", "{{.Action}}")
    assert {"create", "publish", "conflict"} <= set(events.split())


def test_errors_name_their_cause(one, knot):
    create_secret(one, "wrong", "drover:c2VjcmV0c2VjcmV0")
    create_secret(one, "prose", "hunter2")
    assert "rejected the TSIG key" in error(one, *adding(knot, secret="wrong"))
    assert "not a TSIG key" in error(one, *adding(knot, secret="prose"))
    assert "NOTAUTH" in error(one, *adding(knot, "other.test"))
    assert "invalid zone name" in error(one, *adding(knot, "a b"))
    assert "TTL" in error(one, *adding(knot), "--ttl", "0")
    body = {"Image": "busybox", "Labels": {"io.drover.external-dns": f"_acme-challenge.{ZONE}"}}
    assert one.api.post("/containers/create", body).status == 400


def test_bad_providers_change_nothing(one, knot):
    scripted = "zone", "add", ZONE, "--provider", "scripted", "--secret", "tsig", "--private", "--opt"
    assert "not a JSON object" in error(one, *scripted, "list=garbage")
    assert "no list Records" in error(one, *scripted, "list={}")
    labeled(one, one, "api", f"api.{ZONE}")
    drover(one, *scripted, 'list={"Records": []}')
    await_state(one, f"api.{ZONE}", "pending")
    message = error(one, "zone", "sync", ZONE)
    assert "denied" in message and knot.secret not in message
    assert any("denied" in each for each in one.api.get("/info").json()["Warnings"])

    drover(one, "zone", "update", ZONE, "--opt", "hang=1")
    drover(one, *adding(knot, "acme.test"), "--private")
    labeled(one, one, "other", "other.acme.test")
    await_values(knot, "other.acme.test", addresses([one]))
    drover(one, "zone", "rm", "acme.test", "--purge", "--force")
    drover(one, "zone", "rm", ZONE, "--force")


def test_a_refused_name_holds_up_no_other(one, two, workdir):
    with Knot(two.host, workdir, only=f"apps.{ZONE}") as knot:
        create_secret(one, "limited", knot.key)
        labeled(one, two, "mixed", f"a.{ZONE},b.apps.{ZONE}")
        drover(one, *adding(knot, secret="limited"), "--private")
        await_values(knot, f"b.apps.{ZONE}", addresses([two]))
        assert f"cannot change a.{ZONE}" in error(one, "zone", "sync", ZONE)
        labeled(one, one, "more", f"b.apps.{ZONE}")
        await_values(knot, f"b.apps.{ZONE}", addresses([one, two]))
        wait_until(lambda: "keeps failing" in run(one, "doctor", status=None)[0], 120, every=1)
        drover(one, "zone", "rm", ZONE, "--purge", "--force")
        assert knot.values(f"b.apps.{ZONE}") == []


def test_a_server_without_transfers_and_its_outage(one, two, workdir):
    with Knot(two.host, workdir, transfers=False) as knot:
        create_secret(one, "plain", knot.key)
        knot.update(f"add *.{ZONE}. 60 A 192.0.2.1", f"add taken.{ZONE}. 60 A 192.0.2.2")
        drover(one, *adding(knot, secret="plain"), "--private")
        knot.stop()
        labeled(one, two, "late", f"late.{ZONE},taken.{ZONE}")
        assert knot.server in error(one, "zone", "sync", ZONE)
        knot.start()
        await_values(knot, f"late.{ZONE}", addresses([two]))
        await_state(one, f"taken.{ZONE}", "conflict")
        drover(one, "zone", "rm", ZONE, "--purge", "--force")
        assert knot.values(f"late.{ZONE}") == ["192.0.2.1"]
    one.docker("rm", "--force", "late")


def test_a_wildcard_certificate_needs_no_hook(one, two, knot):
    drover(one, *adding(knot, "acme.test"))
    serve(one, two, "tenants", {f"{RULES}.tenants.rule": "HostRegexp(`[a-z]+[.]acme[.]test`)",
                                f"{RULES}.tenants.tls.domains[0].main": "*.acme.test"})
    wait_until(lambda: "Pebble Intermediate" in shown(two, "a.acme.test"), 90, every=0.5,
               what=lambda: drover(one, "cert", "ls", "--no-trunc"))
    assert knot.values("_acme-challenge.acme.test", "TXT") == []
    one.docker("rm", "--force", "tenants")
    drover(one, "zone", "rm", "acme.test", "--force")


def test_a_leader_that_returns_is_published_again(cluster, knot, zone):
    absent = min(cluster, key=lambda each: each.id())
    name = f"back.{ZONE}"
    absent.docker("service", "create", "--detach", "--no-resolve-image", "--name", "back", "--replicas", "0",
                  "--publish", "8098:80", "--label", f"io.drover.external-dns={name}", "busybox")
    await_values(knot, name, addresses(cluster))
    absent.process.send_signal(signal.SIGSTOP)
    try:
        await_values(knot, name, addresses([each for each in cluster if each is not absent]))
    finally:
        absent.process.send_signal(signal.SIGCONT)
    await_values(knot, name, addresses(cluster))
    await_agreement(cluster, 60)
    absent.docker("service", "rm", "back")


def test_a_node_is_published_only_when_its_load_balancer_listens(cluster, knot, zone, workdir, monkeypatch):
    leader, second, late = sorted(cluster, key=lambda each: each.id())
    name = f"late.{ZONE}"
    serve(leader, leader, "late", {"traefik.http.routers.late.rule": f"Host(`{name}`)"})
    await_values(knot, name, addresses(cluster))
    lose(late, [leader])
    late.end_haproxy()
    await_values(knot, name, addresses([leader, second]))

    programs, gate = workdir / "held-programs", workdir / "haproxy-may-start"
    programs.mkdir()
    (programs / "haproxy").write_text(HELD_HAPROXY.format(gate=gate, haproxy=shutil.which("haproxy")))
    (programs / "haproxy").chmod(0o755)
    monkeypatch.setenv("PATH", str(programs), prepend=":")
    late.start()
    try:
        await_agreement(cluster, 60)
        # This name shows that the leader has updated the zone since the node's return.
        labeled(leader, late, "witness", f"witness.{ZONE}")
        await_values(knot, f"witness.{ZONE}", addresses([late]))
        assert knot.values(name) == sorted(addresses([leader, second]))
    finally:
        gate.touch()
    await_values(knot, name, addresses(cluster))
    assert answering(late, name)
    leader.docker("rm", "--force", "late", "witness")


def test_drained_and_dead_nodes_are_withdrawn(cluster, knot, zone):
    leader, second, third = sorted(cluster, key=lambda each: each.id())
    name = f"web.{ZONE}"
    second.docker("service", "create", "--detach", "--no-resolve-image", "--name", "web", "--replicas", "0",
                  "--publish", "8099:80", "--label", f"io.drover.external-dns={name}", "busybox")
    await_values(knot, name, addresses(cluster))
    second.docker("node", "update", "--label-add", "io.drover.public-ip=192.0.2.7,2001:db8::7", second.name)
    second.docker("node", "update", "--availability", "drain", third.name)
    await_values(knot, name, [leader.host.address, "192.0.2.7"])
    assert knot.values(name, "AAAA") == ["2001:db8::7"]
    labeled(second, leader, "alone", f"alone.{ZONE}")
    await_values(knot, f"alone.{ZONE}", addresses([leader]))
    lose(leader, [second])
    await_values(knot, name, ["192.0.2.7"])
    wait_until(lambda: "last records are kept" in await_state(second, f"alone.{ZONE}", "published")["Message"], 60)
    second.docker("node", "update", "--availability", "drain", second.name)
    wait_until(lambda: "last records are kept" in await_state(second, name, "published")["Message"], 60)
    assert knot.values(name) == ["192.0.2.7"]
    leader.start()
    await_agreement(cluster, 60)
    await_values(knot, name, addresses([leader]))
