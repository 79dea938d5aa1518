"""Certificates for https: ordered by TLS-ALPN-01, chosen by name, stapled, and told of before they end."""

import subprocess
import time

import pytest

from harness.cluster import await_agreement, clustered
from harness.engine import wait_until
from harness.plugin import drover, error
from harness.spanning import inside, tidy
from test_cluster_balance import ask, serve
from test_cluster_balance_settings import authority, make_certificate, shown  # noqa: F401  (authority is a fixture)


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir, authority):  # noqa: F811
    with clustered(lab, workdir, config_dir, f"--acme-server={authority}", "--acme-tls-alpn=on",
                   "--metrics-listen=127.0.0.1:9323") as nodes:  # fmt: skip
        yield nodes


def orders(node):
    return {each["Host"]: each for each in node.api.get("/drover/certificates").json()["Orders"]}


def test_a_route_without_a_certificate_raises_an_alert_when_its_order_fails(cluster):
    one = cluster[0]
    drover(one, "alert", "rule", "set", "route-down", "--for", "1s")
    # The ACME server refuses a name with an underscore.
    serve(one, one, "lost", {"io.drover.lb.lost.host": "lo_st.example", "io.drover.lb.lost.tls": "true"})
    wait_until(lambda: "no certificate for lo_st.example" in drover(one, "alert", "ls", "--format=json"), 90, 0.5,
               what=lambda: str(orders(one)))
    assert orders(one)["lo_st.example"]["Reason"].startswith("the server refused the order: Order included DNS")
    tidy(cluster)
    wait_until(lambda: orders(one)["lo_st.example"]["Obsolete"])
    assert "no route needs a certificate" in error(one, "cert", "retry", "lo_st.example")


def test_a_failed_challenge_reports_the_reason_of_the_ca(cluster):
    one = cluster[0]
    # The ACME server is to look for this name where nothing listens.
    one.host.run("curl", "-sf", "-d", '{"host":"astray.example","addresses":["127.0.0.9"]}', "http://127.0.0.1:8055/add-a")
    one.host.run("ip", "route", "add", "unreachable", "127.0.0.9", "table", "local")
    serve(one, one, "astray", {"io.drover.lb.astray.host": "astray.example", "io.drover.lb.astray.tls": "true"})
    wait_until(lambda: orders(one).get("astray.example", {}).get("State") == "invalid", 90, 0.5)
    one.host.run("ip", "route", "delete", "unreachable", "127.0.0.9", "table", "local")
    assert orders(one)["astray.example"]["Reason"].startswith("the challenge failed: Failed to connect")
    one.host.run("curl", "-sf", "-d", '{"host":"astray.example"}', "http://127.0.0.1:8055/clear-a")
    assert "no ACME order" in error(one, "cert", "retry", "other.example")
    drover(cluster[1], "cert", "retry", "ASTRAY.example")
    wait_until(lambda: orders(one)["astray.example"]["State"] == "valid", 90, 0.5, what=lambda: orders(one))
    assert "has not failed" in error(one, "cert", "retry", "astray.example")
    tidy(cluster)


def test_an_expired_certificate_does_not_replace_a_stored_one(cluster, tmp_path):
    one = cluster[0]
    certificate, key = make_certificate(tmp_path, "kept", "DNS:kept.example")
    body = {"Name": "kept", "Certificate": certificate.read_text(), "Key": key.read_text()}
    assert one.api.post("/drover/certificates", body).status == 201
    expired = subprocess.run(["openssl", "x509", "-in", certificate, "-signkey", key, "-days", "-1"],
                             check=True, capture_output=True, text=True).stdout
    response = one.api.post("/drover/certificates", body | {"Certificate": expired})
    assert response.status == 400 and "has expired" in response.json()["message"]
    one.api.call("DELETE", "/drover/certificates/kept")


def test_a_certificate_that_is_not_valid_yet_is_refused(cluster, tmp_path):
    certificate, key = make_certificate(tmp_path, "early", "DNS:early.example")
    clock = {"LD_PRELOAD": "/usr/$LIB/faketime/libfaketime.so.1", "FAKETIME": "+2d"}
    early = subprocess.run(["/usr/bin/openssl", "x509", "-in", certificate, "-signkey", key],
                           check=True, capture_output=True, text=True, env=clock).stdout
    response = cluster[0].api.post("/drover/certificates", {"Name": "early", "Certificate": early, "Key": key.read_text()})
    assert response.status == 400 and "not valid yet" in response.json()["message"]


def test_a_tcp_router_cannot_take_the_host_of_an_https_route(cluster):
    one = cluster[0]
    serve(one, one, "site", {"io.drover.lb.site.host": "both.example", "io.drover.lb.site.tls": "true"})
    wait_until(lambda: " active" in drover(one, "lb", "ls"), 30)
    labels = {"traefik.tcp.routers.mq.rule": "HostSNI(`both.example`)", "traefik.tcp.routers.mq.tls": "true"}
    response = one.api.post("/services/create", {"Name": "mq", "Labels": labels, "TaskTemplate": {"ContainerSpec": {"Image": "busybox"}}})
    assert "only one of them would get its connections" in response.json()["message"]
    tidy(cluster)


def test_certificates_are_ordered_at_port_443_and_failures_are_remembered(cluster):
    one, two, three = cluster
    serve(one, three, "shop", {"io.drover.lb.shop.host": "alpn.example,*.all.example", "io.drover.lb.shop.tls": "true"})
    for node in cluster:
        wait_until(lambda: "Pebble Intermediate" in shown(node, "alpn.example"), 60, what=lambda: str(orders(one)))  # noqa: B023
        wait_until(lambda: orders(node)["alpn.example"]["State"] == "valid", 5, what="told by all")  # noqa: B023
    assert ask(two, "alpn.example")[0] == 0, "nobody listens at port 80"
    before = orders(two)
    assert before["alpn.example"]["Challenge"] == "tls-alpn-01"
    assert before["*.all.example"]["State"] == "invalid" and "acme_dns_hook" in before["*.all.example"]["Reason"]
    orderer = min(cluster, key=lambda each: each.id())
    orderer.kill()
    orderer.start()
    await_agreement(cluster)
    time.sleep(3)
    assert orders(orderer) == before, "nothing is ordered again"
    tidy(cluster)


def test_a_certificate_is_chosen_by_name_stapled_and_told_of_before_it_ends(cluster, tmp_path):
    one, two, _ = cluster
    began = time.time()
    issuer, issuer_key = make_certificate(tmp_path, "issuer", "DNS:issuer")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "9",
                    "-subj", "/CN=stapled", "-set_serial", "7", "-CA", issuer, "-CAkey", issuer_key, "-keyout", "key", "-out", "own",
                    "-addext", f"authorityInfoAccess=OCSP;URI:http://{one.host.address}:8890"],
                   cwd=tmp_path, check=True, capture_output=True)  # fmt: skip
    (tmp_path / "index").write_text("V\t491231000000Z\t\t07\tunknown\t/CN=stapled\n")
    responder = subprocess.Popen([*one.host.inside("net"), "openssl", "ocsp", "-port", "8890", "-index", tmp_path / "index", "-CA", issuer,
                                  "-rsigner", issuer, "-rkey", issuer_key, "-ndays", "1"], stdout=subprocess.DEVNULL)  # fmt: skip
    try:
        wait_until(lambda: ":8890" in inside(one, "ss", "-ltn"), what="the responder")
        serve(one, two, "web", {}, ["VIRTUAL_HOST=named.example", "CERT_NAME=mine"])
        body = {"Name": "mine", "Certificate": (tmp_path / "own").read_text() + issuer.read_text(), "Key": (tmp_path / "key").read_text()}
        assert one.api.post("/drover/certificates", body).status == 201
        status = "openssl s_client -connect 127.0.0.1:443 -servername named.example -status </dev/null"
        for node in cluster:
            wait_until(lambda: "Cert Status: good" in inside(node, "sh", "-c", status, check=False), 15, what=lambda: node.log()[-2000:])  # noqa: B023
    finally:
        responder.kill()
        responder.wait()
    assert any("certificate mine expires at" in each for each in two.api.get("/info").json()["Warnings"])
    assert two.docker("events", "--since", str(began), "--until", str(time.time())).count("certificate=mine") == 1
    assert 'drover_certificate_expiry_timestamp_seconds{name="mine"' in inside(two, "curl", "-s", "http://127.0.0.1:9323/metrics")
    tidy(cluster)
