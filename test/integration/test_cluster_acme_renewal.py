"""ACME with Pebble: short lifetimes, long names, external account binding, and renewal information from a mock."""

import base64
import contextlib
import os
import re
from pathlib import Path

import pytest

from harness.cluster import form
from harness.engine import wait_until
from harness.pebble import pebble, running_config
from harness.spanning import inside, tidy
from test_cluster_balance import serve
from test_cluster_balance_settings import authority, shown  # noqa: F401  (authority is a fixture)

LONG_NAME = "preview-of-a-branch-with-a-rather-long-name.staging.apps.shop.example"


@contextlib.contextmanager
def serving(start_node, name, *args):
    nodes = [start_node(number, *args) for number in (1, 2)]
    form(nodes)
    serve(nodes[0], nodes[0], "shop", {"io.drover.lb.shop.host": name, "io.drover.lb.shop.tls": "true"})
    try:
        yield nodes
    finally:
        tidy(nodes)


def await_certificate(node, name):
    wait_until(lambda: "Pebble" in shown(node, name), 90, what=lambda: node.api.get("/drover/certificates").json())


def base64url(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def renewal_id(node, name):
    """Of the certificate that the node serves, by RFC 9773, section 4.1."""
    connect = f"openssl s_client -connect 127.0.0.1:443 -servername {name} </dev/null 2>/dev/null"
    text = inside(node, "sh", "-c", connect + " | openssl x509 -noout -serial -ext authorityKeyIdentifier")
    serial = int(re.search(r"serial=(\w+)", text)[1], 16)
    key = bytes.fromhex(re.search(r"(\w\w:){10,}\w\w", text)[0].replace(":", ""))
    return base64url(key) + "." + base64url(serial.to_bytes(serial.bit_length() // 8 + 1, "big"))


@pytest.mark.parametrize("by_tls", ["off", "on"])
def test_a_bound_account_and_a_long_name(start_node, lab, authority, tmp_path, by_tls):  # noqa: F811
    key = base64url(os.urandom(32))
    (tmp_path / "key").write_text(key + "\n")
    config = running_config() | {
        "certificateValidityPeriod": 6 * 86400,
        "externalAccountBindingRequired": True, "externalAccountMACKeys": {"team": key}}  # fmt: skip
    with (pebble(lab.hosts[0], tmp_path, config, 14001) as url,
          serving(start_node, LONG_NAME, f"--acme-server={url}", f"--acme-tls-alpn={by_tls}", "--acme-eab-kid=team",
                  f"--acme-eab-key-file={tmp_path}/key") as nodes):  # fmt: skip
        for node in nodes:
            await_certificate(node, LONG_NAME)
            wait_until(lambda: node.api.get("/drover/certificates").json()["Certificates"])  # noqa: B023
            assert "expires" not in str(node.api.get("/info").json()["Warnings"])
            assert key not in node.log()


def test_a_revoked_certificate_is_renewed(start_node, lab, authority, tmp_path):  # noqa: F811
    mock = ["/usr/bin/python3", Path(__file__).parent / "harness/renewal_server.py", authority, "14002",
            running_config()["certificate"], running_config()["privateKey"], tmp_path]  # fmt: skip
    asked = tmp_path / "asked"
    asked.touch()
    url = f"https://{lab.hosts[0].address}:14002/dir"
    with (lab.hosts[0].server(14002, *mock),
          serving(start_node, "shop.example", f"--acme-server={url}") as (one, two)):  # fmt: skip
        await_certificate(one, "shop.example")
        first = renewal_id(one, "shop.example")
        wait_until(lambda: first in asked.read_text(), 60, what=asked.read_text)
        assert renewal_id(one, "shop.example") == first
        (tmp_path / "revoked").write_text(first)
        wait_until(lambda: renewal_id(one, "shop.example") != first, 150, 1, what="a renewal")
        second = renewal_id(one, "shop.example")
        wait_until(lambda: second in asked.read_text(), 60, what=asked.read_text)
        assert (one.log() + two.log()).count('"certificate issued"') == 2
