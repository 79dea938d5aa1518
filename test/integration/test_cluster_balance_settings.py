"""Balancing as its settings ask: certificates that clients give the cluster, others that are ordered from an ACME
server, which is Let's Encrypt's own for tests (pebble), the log of requests, and their figures."""

import json
import subprocess
import tempfile
from pathlib import Path

import pytest

from harness.cluster import clustered, run_on
from harness.engine import wait_until
from harness.pebble import pebble
from harness.spanning import inside, tidy
from test_cluster_balance import ENTRIES, answering, ask, serve
from test_cluster_traefik import ECHO

RULES = "traefik.http.routers"


def make_certificate(folder, name, *names):
    """Signed by itself; certificate and key."""
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "9",
         "-subj", f"/CN={name}", "-addext", f"subjectAltName={','.join(names)}", "-keyout", folder / f"{name}.key",
         "-out", folder / f"{name}.crt"], check=True, capture_output=True)  # fmt: skip
    return folder / f"{name}.crt", folder / f"{name}.key"


@pytest.fixture(scope="module")
def authority(lab, workdir):
    """An ACME server on the first host, for which every name is the second one's."""
    host, folder = lab.hosts[0], Path(tempfile.mkdtemp(prefix="pebble-", dir=workdir))
    certificate, key = make_certificate(folder, "pebble", f"IP:{host.address}")
    config = {"httpPort": 80, "tlsPort": 443, "certificate": str(certificate), "privateKey": str(key)}
    names = ["pebble-challtestsrv", "-defaultIPv4", lab.hosts[1].address, "-defaultIPv6", "", "-http01", "",
             "-https01", "", "-tlsalpn01", "", "-dns01", ":8053", "-management", ":8055"]  # fmt: skip
    with host.server(8053, *names), pebble(host, folder, config) as url, pytest.MonkeyPatch.context() as patch:
        # What droverd starts trusts it.
        patch.setenv("CURL_CA_BUNDLE", str(certificate))
        yield url


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir, authority):
    with clustered(lab, workdir, config_dir, f"{ENTRIES},behind=8081/proxy", "--lb-trusted-proxies=127.0.0.0/8",
                   f"--acme-server={authority}", "--metrics-listen=127.0.0.1:9323", "--webhook-listen=0.0.0.0:8098",
                   "--balance-access-log=127.0.0.1:5514") as nodes:  # fmt: skip
        yield nodes


def shown(node, host):
    """Who signed the certificate for that host."""
    out = inside(node, "sh", "-c", f"openssl s_client -connect 127.0.0.1:443 -servername {host} </dev/null 2>/dev/null |"
                 "openssl x509 -noout -subject -issuer", check=False)  # fmt: skip
    return out.strip()


def test_certificates_are_ordered_and_shown_by_all(cluster, note):
    one, two, three = cluster
    serve(one, three, "shop", {f"{RULES}.shop.rule": "Host(`shop.example`)", f"{RULES}.shop.tls.certresolver": "le"})
    for node in cluster:
        wait_until(lambda: "Pebble Intermediate" in shown(node, "shop.example"), 60, what=lambda: one.log()[-3000:])
    assert "Pebble" not in shown(one, "other.example")
    known = two.api.get("/drover/certificates").json()
    assert [each["Hosts"] for each in known["Certificates"]] == [["shop.example"]]
    assert [(each["Host"], each["Challenge"], each["Reason"]) for each in known["Orders"]] == [("shop.example", "http-01", "")]
    wait_until(lambda: any('"certificate issued"' in each.log() for each in cluster))  # the log is buffered
    logs = "".join(each.log() for each in cluster)
    assert logs.count('"certificate issued"') == 1, "servers allow a few a week"
    assert "PRIVATE KEY" not in logs
    tidy(cluster)


def test_clients_give_certificates_to_all_nodes(cluster, tmp_path):
    one, two, three = cluster
    serve(one, two, "own", {f"{RULES}.own.rule": "Host(`own.example`)", f"{RULES}.own.tls": "true"})
    certificate, key = make_certificate(tmp_path, "mine", "DNS:own.example")
    body = {"Name": "own", "Certificate": certificate.read_text(), "Key": key.read_text()}
    wrong = body | {"Key": make_certificate(tmp_path, "other", "DNS:x")[1].read_text()}
    answer = one.api.post("/drover/certificates", wrong)
    assert answer.status == 400 and "the private key does not match" in answer.json()["message"]
    assert one.api.post("/drover/certificates", body).status == 201
    for node in cluster:
        wait_until(lambda: "CN = mine" in shown(node, "own.example"), 10, what=f"shown by {node.name}")
    assert three.api.call("DELETE", "/drover/certificates/own").status == 204
    assert three.api.call("DELETE", "/drover/certificates/own").status == 404
    wait_until(lambda: "CN = mine" not in shown(one, "own.example"), 10, what="no longer shown")
    tidy(cluster)


def test_proxies_in_front_say_who_asks(cluster):
    one, two, _ = cluster
    labels = {f"{RULES}.echo.rule": "Host(`echo.example`)", f"{RULES}.echo.entrypoints": "behind"}
    run_on(one, two, "echo", "sh", "-c", ECHO, Labels=labels, Env=["NAME=echo"], ExposedPorts={"80/tcp": {}}, HostConfig={"Init": True})
    told = "PROXY TCP4 203.0.113.7 192.0.2.1 1234 80\\r\\n"
    request = "GET / HTTP/1.0\\r\\nHost: echo.example\\r\\nX-Forwarded-For: 1.2.3.4\\r\\n\\r\\n"
    script = f"exec 3<>/dev/tcp/127.0.0.1/8081 && printf '{told}{request}' >&3 && timeout 2 cat <&3"

    def answer():
        return inside(one, "bash", "-c", script, check=False).lower()

    wait_until(lambda: "x-forwarded-for: 203.0.113.7" in answer(), 10, what=answer)
    assert "1.2.3.4" not in answer()
    tidy(cluster)


def test_requests_are_logged_and_counted(cluster, tmp_path):
    one, two, three = cluster
    # Each node that runs one of them asks no other's.
    near = {"io.drover.lb.near.host": "near.example", "io.drover.lb.near.prefer": "local"}
    webs = [serve(one, node, f"near{node.host.number}", near) for node in (one, two)]
    for node, answers in ((one, webs[:1]), (two, webs[1:]), (three, webs)):
        seen = set()
        wait_until(lambda: seen.add(answering(node, "near.example")) or seen >= set(answers), 10, what="served")
        seen = {ask(node, "near.example")[1] for _ in range(10)}
        assert seen == set(answers)
    token = one.api.post("/drover/webhooks", {"Action": "update"}).json()["Token"]
    lines = tmp_path / "log"
    log = subprocess.Popen([*one.host.inside("net"), "socat", "-u", "UDP-RECV:5514", f"OPEN:{lines},creat"])
    try:
        # Webhooks come by every entry, and into no log.
        for port in (80, 443):
            called = ask(one, "any.example", f"/drover/hooks/{token}", "--request", "POST", port=port)
            assert called == (200, '{"Services":[]}'), called
        wait_until(lambda: ask(one, "near.example", '/"x"?secret=1') and lines.exists() and lines.read_text(), 10, what="a line")
    finally:
        log.kill()
        log.wait()
    assert token not in lines.read_text() + one.log()
    line = json.loads("{" + lines.read_text().splitlines()[0].split("{", 1)[1])
    assert line["host"] == "near.example" and line["path"] == '/"x"' and line["route"].startswith("near_"), line
    assert line["status"] == 404 and line["client"] == "127.0.0.1"
    figures = inside(one, "curl", "--silent", "http://127.0.0.1:9323/metrics")
    assert 'drover_route_requests_total{route="near",service="near",status="2xx"} 1' in figures
    # What a browser makes of the page, with a rule that would be a script.
    serve(one, one, "evil", {f"{RULES}.evil.rule": "Path(`/<script>document.body.remove()</script>`)"})
    wait_until(lambda: "evil" in str(one.api.get("/drover/balance").json()), what="its route")
    page = one.host.run("chromium", "--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking",
                        "--disable-component-update", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                        f"--user-data-dir={tmp_path}/browser", "--dump-dom", "http://127.0.0.1:9323/drover/balance/ui")  # fmt: skip
    assert "<td>near</td>" in page and "<li>near1</li>" in page and "&lt;script&gt;" in page, page
    tidy(cluster)
