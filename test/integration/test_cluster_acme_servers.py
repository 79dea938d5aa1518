"""An ACME server that is unreachable, and a change of the server, as from staging to production."""

from harness.cluster import form
from harness.engine import wait_until
from harness.pebble import pebble, running_config
from harness.spanning import tidy
from test_cluster_balance import serve
from test_cluster_balance_settings import authority, shown  # noqa: F401  (authority is a fixture)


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

    wait_until(lambda: reasons() == [f"cannot reach the ACME server {url}: the connection failed"], 60, what=reasons)
    with pebble(lab.hosts[0], tmp_path, running_config(), 14001):
        wait_until(lambda: "Pebble Intermediate" in shown(nodes[0], "shop.example"), 90, what=reasons)
    wait_until(lambda: reasons() == [""], what=reasons)
    tidy(nodes)
