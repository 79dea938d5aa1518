"""An ACME server that is unreachable, and a change of the server, as from staging to production."""

import sys
import time

import pytest

from harness.cluster import form
from harness.engine import wait_until
from harness.pebble import pebble, running_config
from harness.spanning import tidy
from test_cluster_balance import serve
from test_cluster_balance_settings import authority, shown  # noqa: F401  (authority is a fixture)

# A mock of a server that has no directory. The path is its status and its body, or it never responds.
BROKEN_SERVER = """
import http.server, ssl, sys, time, urllib.parse
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        _, status, body = urllib.parse.unquote(self.path).split("/")
        self.send_response(int(status))
        self.end_headers()
        self.wfile.write(body.encode())
server = http.server.HTTPServer(("", 14001), Handler)
if sys.argv[3] == "silent":
    time.sleep(600)
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(*sys.argv[1:3])
server.socket = tls.wrap_socket(server.socket, server_side=True)
server.serve_forever()
"""


def test_certificates_are_replaced_when_the_server_changes(start_node, authority, tmp_path):  # noqa: F811
    nodes = [start_node(number, f"--acme-server={authority}") for number in (1, 2)]
    form(nodes)
    serve(nodes[0], nodes[0], "shop", {"io.drover.lb.shop.host": "shop.example", "io.drover.lb.shop.tls": "true"})
    wait_until(lambda: "Pebble Intermediate" in shown(nodes[0], "shop.example"), 60)
    staging = shown(nodes[0], "shop.example")

    def is_replaced(node):
        issuer = shown(node, "shop.example")
        return "Pebble Intermediate" in issuer and issuer != staging

    # The second server has a CA and accounts of its own, and rejects a tenth of all nonces.
    with pebble(nodes[0].host, tmp_path, running_config(), 14001, rejected_nonces=10) as production:
        for node in nodes:
            node.stop()
            node.command[-1] = f"--acme-server={production}"
        for node in nodes:
            node.start()
        for node in nodes:
            wait_until(lambda: is_replaced(node), 90, what=lambda: node.api.get("/drover/certificates").json())
    tidy(nodes)


def test_an_order_is_retried_soon_if_the_server_is_unreachable(start_node, lab, authority, tmp_path):  # noqa: F811
    url = f"https://{lab.hosts[0].address}:14001/dir"
    nodes = [start_node(number, f"--acme-server={url}") for number in (1, 2)]
    form(nodes)
    serve(nodes[0], nodes[0], "shop", {"io.drover.lb.shop.host": "shop.example", "io.drover.lb.shop.tls": "true"})

    def reasons():
        return [each["Reason"] for each in nodes[0].api.get("/drover/certificates").json()["Orders"]]

    wait_until(lambda: reasons() == ["cannot reach the ACME server: the connection failed"], 60, what=reasons)
    with pebble(lab.hosts[0], tmp_path, running_config(), 14001):
        wait_until(lambda: "Pebble Intermediate" in shown(nodes[0], "shop.example"), 90, what=reasons)
    wait_until(lambda: reasons() == [""], what=reasons)
    tidy(nodes)


@pytest.mark.parametrize("path, why", [
    ("503/maintenance", "it responded with status 503"),
    ("200/%3Chtml%3E", "acme_server is not the URL of an ACME directory"),
    ("200/%7B%7D", "acme_server is not the URL of an ACME directory"),
    ("silent", "the connection timed out"),
])  # fmt: skip
def test_a_server_without_a_directory_counts_as_unreachable(start_node, lab, authority, path, why):  # noqa: F811
    host, config = lab.hosts[0], running_config()
    node = start_node(1, f"--acme-server=https://{host.address}:14001/{path}")
    node.init()

    def failed():
        return [each for each in node.api.get("/drover/certificates").json()["Orders"] if each["State"] == "invalid"]

    with host.server(14001, sys.executable, "-c", BROKEN_SERVER, config["certificate"], config["privateKey"], path):
        serve(node, node, "shop", {"io.drover.lb.shop.host": "shop.example", "io.drover.lb.shop.tls": "true"})
        (order,) = wait_until(failed, 90)
    assert order["Reason"] == f"cannot reach the ACME server: {why}"
    assert order["NotBefore"] < time.time() + 60
    tidy([node])
