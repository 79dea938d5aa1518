"""A change of the ACME server, as from staging to production, with two instances of Pebble."""

import contextlib
import json
import os
import subprocess
from pathlib import Path

from harness.cluster import form
from harness.engine import wait_until
from harness.spanning import tidy
from test_cluster_balance import serve
from test_cluster_balance_settings import authority, shown  # noqa: F401  (authority is a fixture)


@contextlib.contextmanager
def second_server(host, folder):
    """Has a CA and accounts of its own, and rejects a tenth of all nonces."""
    first = json.loads(Path(os.environ["CURL_CA_BUNDLE"]).with_name("config").read_text())["pebble"]
    config = first | {"listenAddress": "0.0.0.0:14001", "managementListenAddress": "0.0.0.0:15001"}
    (folder / "config").write_text(json.dumps({"pebble": config}))
    command = [*host.inside("net"), "pebble", "-config", folder / "config", "-dnsserver", "127.0.0.1:8053"]
    environment = os.environ | {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "10"}
    with subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL) as server:
        try:
            wait_until(lambda: ":14001" in host.run("ss", "-ltn"))
            yield f"https://{host.address}:14001/dir"
        finally:
            server.kill()


def test_certificates_are_replaced_when_the_server_changes(start_node, authority, tmp_path):  # noqa: F811
    nodes = [start_node(number, f"--acme-server={authority}") for number in (1, 2)]
    form(nodes)
    serve(nodes[0], nodes[0], "shop", {"io.drover.lb.shop.host": "shop.example", "io.drover.lb.shop.tls": "true"})
    wait_until(lambda: "Pebble Intermediate" in shown(nodes[0], "shop.example"), 60)
    staging = shown(nodes[0], "shop.example")

    def is_replaced(node):
        issuer = shown(node, "shop.example")
        return "Pebble Intermediate" in issuer and issuer != staging

    with second_server(nodes[0].host, tmp_path) as production:
        for node in nodes:
            node.stop()
            node.command[-1] = f"--acme-server={production}"
        for node in nodes:
            node.start()
        for node in nodes:
            wait_until(lambda: is_replaced(node), 90, what=lambda: node.api.get("/drover/certificates").json())
    tidy(nodes)
