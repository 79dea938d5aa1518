"""Settings that are stored once for the whole cluster."""

import contextlib
import signal
import socket

from harness import plugin
from harness.access import network_of
from harness.cluster import await_agreement, form
from harness.connections import Box, Echo, must_reach, reaches
from harness.engine import wait_until
from harness.outside import ADDRESSES, Outsider
from harness.spanning import inside, tidy
from test_cluster_balance import serve
from test_cluster_balance_settings import authority, shown  # noqa: F401  (authority is a fixture)


def config(node, *words, status=0):
    return plugin.run(node, "config", *words, status=status)[1]


def setting(node, name):
    return next(each for each in node.api.get("/drover/settings").json()["Settings"] if each["Name"] == name)


def listens(node, port):
    return f":{port} " in inside(node, "ss", "-ltn")


def test_lets_encrypt_and_the_web_ui_need_no_restart(start_node, authority):  # noqa: F811
    nodes = [start_node(number) for number in (1, 2)]
    form(nodes)
    config(nodes[0], "set", f"acme_server={authority}", "web_listen=:8443", "web_url=https://UI.example:8443/")

    def web_issuer(node, name):
        client = f"openssl s_client -connect 127.0.0.1:8443 -servername {name} </dev/null 2>/dev/null"
        return inside(node, "sh", "-c", f"{client} | openssl x509 -noout -issuer", check=False)

    for node in nodes:
        wait_until(lambda: "Pebble" in web_issuer(node, "ui.example"), 90,  # noqa: B023
                   what=lambda: nodes[0].api.get("/drover/certificates").json())  # fmt: skip
    assert "issuer=" in web_issuer(nodes[0], "other.example") and "Pebble" not in web_issuer(nodes[0], "other.example")
    assert nodes[1].api.get("/drover/access/whoami").json()["WebURL"] == "https://ui.example:8443"
    serve(nodes[0], nodes[0], "shop", {"io.drover.lb.shop.host": "shop.example", "io.drover.lb.shop.tls": "true"})
    wait_until(lambda: "Pebble Intermediate" in shown(nodes[1], "shop.example"), 60)
    assert "uses the entrypoint websecure" in config(nodes[0], "set", "lb_entrypoints=web=80", status=1)
    assert "no node has this label" in config(nodes[0], "set", "balance_nodes=edge", status=1)
    config(nodes[0], "set", "--force", "lb_entrypoints=web=80,websecure=444/tls")
    wait_until(lambda: listens(nodes[1], 444) and not listens(nodes[1], 443))
    tidy(nodes)


def test_a_bad_change_is_refused_as_a_whole(start_node):
    one, two = nodes = [start_node(number) for number in (1, 2)]
    form(nodes)
    with network_of(two.host), socket.create_server(("", 8098)):
        assert two.name in config(one, "set", "reschedule=on", "webhook_listen=:8098", status=1)
        assert "another program" in config(one, "set", "lb_entrypoints=web=80,websecure=443/tls,x=8098", status=1)
    one.docker("service", "create", "-d", "--no-resolve-image", "--replicas=0", "--name=shop", "-p8443:80", "busybox")
    one.docker("create", "--name=idle", "-p8444:80", "busybox")
    for wrong, why in [("acme_sever=x", "did you mean acme_server"), ("gossip_port=1", "on each node"),
                       ("overcommit_percent=lots", "overcommit_percent"), ("acme_server=lets-encrypt", "must be"),
                       ("publish_allow=10.0.0.0/8,nonsense", "nonsense"), ("web_listen=:443", "entrypoint"),
                       ("web_url=http://x", "https://HOST"), ("lb_entrypoints=", "own file"),
                       ("acme_dns_hook=/nosuch", "cannot run"), ("acme_email=a\nb", "acme_email"),
                       ("web_listen=:8443", "service shop publishes"), ("webhook_listen=:8444", "container idle"),
                       ("web_url=https://x:99999", "port"), ("acme_eab_kid=x", "set both")]:  # fmt: skip
        assert why in config(one, "set", "reschedule=on", wrong, status=1)
    assert "Value" not in setting(two, "reschedule")


def test_a_file_overrides_and_later_nodes_follow(start_node, tmp_path):
    file = tmp_path / "droverd.yml"
    file.write_text("webhook_listen: 127.0.0.1:8097\n")
    one, two = start_node(1), start_node(2, "--config", str(file))
    two.init()
    assert "every node sets it" in config(two, "set", "webhook_listen=127.0.0.1:8098", status=1)
    one.joined(two)
    await_agreement([one, two])
    assert f"node {two.name} keeps webhook_listen" in config(one, "set", "webhook-listen=127.0.0.1:8098")
    assert listens(one, 8098) and listens(two, 8097) and not listens(two, 8098)
    assert setting(one, "webhook_listen")["Overrides"] == {two.name: "127.0.0.1:8097"}
    assert "override the cluster's value of webhook_listen" in str(one.api.get("/drover/doctor").json()["Checks"])
    file.write_text("")
    two.process.send_signal(signal.SIGHUP)
    wait_until(lambda: listens(two, 8098) and not listens(two, 8097))
    three = start_node(3)
    three.joined(one)
    wait_until(lambda: listens(three, 8098))
    three.stop()
    with network_of(three.host), socket.create_server(("127.0.0.1", 8098)):
        three.start()
        await_agreement([one, two, three])
        assert f"node {three.name}: webhook_listen" in str(one.api.get("/drover/settings").json()["Errors"])
    wait_until(lambda: not one.api.get("/drover/settings").json()["Errors"], 20)
    three.docker("swarm", "leave", "--force")
    wait_until(lambda: not listens(three, 8098))
    config(one, "unset", "webhook_listen")
    assert not listens(one, 8098)


def test_a_change_that_could_lock_out_reverts_unless_confirmed(start_node):
    one, two = nodes = [start_node(number, "--audit=on") for number in (1, 2)]
    form(nodes)
    assert "reverts" not in config(one, "set", "web_listen=:8443")
    assert "config confirm" in config(one, "set", "web_listen=:9443")
    assert listens(two, 9443) and not listens(two, 8443)
    assert "still pending" in config(two, "set", "reschedule=on", status=1)
    config(two, "confirm")
    config(one, "set", "local_passwords=no")
    config(two, "revert")
    assert "Value" not in setting(one, "local_passwords")
    audited = plugin.drover(one, "audit", "--format=json")
    assert "web_listen=0.0.0.0:9443" in audited and "RevertsUnlessConfirmedWithin" in audited
    # The other node reverts without a quorum.
    config(one, "unset", "--confirm-within=3s", "web_listen")
    one.kill_hard()
    wait_until(lambda: "has been reverted" in str(two.api.get("/drover/settings").json()["Warnings"]), 20)
    wait_until(lambda: listens(two, 9443))
    assert "has been reverted" in config(two, "confirm", status=1)
    assert "cannot check" in config(two, "set", "fence_after=5s", status=1)


def test_placement_and_published_ports_follow_at_once(start_node):
    one, two = nodes = [start_node(number) for number in (1, 2)]
    form(nodes)
    with contextlib.closing(Echo()) as echo, Outsider(one.host) as outsider:
        other = f"203.0.113.{4 * one.host.number + 2}"
        Box.run(two, "db", network="bridge", ports=[8080]).listen(echo, 80)
        must_reach(outsider, one, 8080, source=other)
        config(two, "set", f"publish_allow={ADDRESSES[4]}, {ADDRESSES[6]}", "placement_strategy=binpack")
        wait_until(lambda: not reaches(outsider, one, 8080, source=other))
        must_reach(outsider, one, 8080)
        assert "binpack" in str(one.api.post("/drover/placement", {"Image": "busybox"}).json()["Candidates"])
        config(two, "unset", "publish_allow")
        must_reach(outsider, one, 8080, source=other)
    tidy(nodes)
