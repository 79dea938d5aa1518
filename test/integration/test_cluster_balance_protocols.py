"""What the balancer carries beside plain HTTP, how it speaks TLS, and what it does not let through."""

import re
import subprocess
import time
from pathlib import Path

import pytest

from harness.cluster import clustered, run_on
from harness.engine import wait_until
from harness.spanning import inside, tidy
from test_cluster_balance import answering, ask, serve, shop
from test_cluster_balance_settings import make_certificate, shown
from test_cluster_ports import ask_udp
from test_cluster_traefik import ECHO

PROTOCOLS = ["/usr/bin/python3", str(Path(__file__).parent / "harness/protocols.py")]
TRUSTED_PROXY = "127.0.0.9"


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, "--lb-entrypoints=web=80,websecure=443/tls,dns=5353/udp",
                   f"--lb-trusted-proxies={TRUSTED_PROXY}/32") as nodes:
        yield nodes


@pytest.fixture(autouse=True)
def _tidy(cluster):
    yield
    tidy(cluster)


def host_program(node, name, labels, *command):
    """A container that runs a program of this machine."""
    run_on(node, node, name, "chroot", "/host", *command, Labels=labels, HostConfig={"Binds": ["/:/host:ro"], "Init": True})


def echo(node, name, labels):
    run_on(node, node, name, "sh", "-c", ECHO, Labels=labels, Env=[f"NAME={name}"], HostConfig={"Init": True})


def raw(node, request, to="TCP:127.0.0.1:80", wait=3):
    """All that comes back."""
    done = subprocess.run([*node.host.inside("net"), "socat", "-t", str(wait), "-", f"{to},shut-none"],
                          input=request.encode(), capture_output=True, timeout=30)  # fmt: skip
    return done.stdout.decode(errors="replace")


def by_tls(node, host, *args):
    return inside(node, "curl", "-skm5", "--resolve", f"{host}:443:127.0.0.1", *args, f"https://{host}/", check=False)


def test_websockets_and_grpc_pass_and_outlast_a_reload(cluster):
    one, two, _ = cluster
    lb = "io.drover.lb."
    host_program(two, "server", {lb + "ws.path": "/socket", lb + "ws.port": "81", lb + "rpc.path": "/test/",
                                 lb + "rpc.port": "82", lb + "rpc.scheme": "h2c"}, *PROTOCOLS, "serve")  # fmt: skip
    wait_until(lambda: ask(one, "any", "/socket")[0] == 426, 20, what="the server")
    assert inside(one, *PROTOCOLS, "grpc") == "ONE TWO\n"
    with subprocess.Popen([*one.host.inside("net"), *PROTOCOLS, "websocket"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True, bufsize=1) as client:  # fmt: skip
        client.stdin.write("before\n")
        assert client.stdout.readline() == "before\n"
        serve(one, one, "shop", shop(**{"services.shop.loadbalancer.sticky.cookie.name": "needs-a-reload"}))
        wait_until(lambda: answering(one, "shop.example"), 10, what="a reload")
        assert client.communicate("after\n", timeout=10)[0] == "after\n"


def test_datagrams_find_containers_by_labels(cluster):
    one, two, three = cluster
    labels = {"traefik.udp.routers.dns.entrypoints": "dns", "traefik.udp.services.dns.loadbalancer.server.port": "53"}
    for node in (two, three):
        host_program(node, "dns", labels, "socat", "UDP-RECVFROM:53,fork", f"SYSTEM:read -r line; echo {node.name}")
        for asked in (one, node):
            wait_until(lambda: ask_udp(one, asked.host.address, 5353) == node.name, 10, what=asked.name)  # noqa: B023
        one.docker("rm", "--force", "dns")


def test_port_443_is_shared_by_https_and_tcp(cluster, tmp_path):
    one, two, three = cluster

    def tcp(name, option):
        return {f"traefik.tcp.routers.{name}.rule": f"HostSNI(`{name}.example`)", f"traefik.tcp.routers.{name}.{option}": "true"}

    certificate, key = make_certificate(tmp_path, "its-own", "DNS:through.example")
    host_program(two, "through", tcp("through", "tls.passthrough"),
                 "openssl", "s_server", "-accept", "80", "-www", "-cert", str(certificate), "-key", str(key))  # fmt: skip
    allow = {"traefik.tcp.routers.ended.middlewares": "near", "traefik.tcp.middlewares.near.ipallowlist.sourcerange": "127.0.0.7",
             "traefik.tcp.services.ended.loadbalancer.proxyprotocol.version": "1"}  # fmt: skip
    echo(three, "ended", tcp("ended", "tls") | allow)
    echo(three, "page", {"io.drover.lb.page.host": "page.example", "io.drover.lb.page.tls": "true"})
    near = ("--interface", "127.0.0.7")
    wait_until(lambda: "x-real-ip: 127.0.0.7" in by_tls(one, "page.example", *near), 10, what="https")
    wait_until(lambda: "CN = its-own" in shown(one, "through.example"), 5, what="the container's own certificate")
    assert by_tls(one, "ended.example", *near).startswith("ended PROXY TCP4 127.0.0.7 ")
    assert by_tls(one, "ended.example") == ""
    # A process of the host cannot claim another address at the second stage.
    forged = f"""import socket, ssl
inner = socket.socket(socket.AF_UNIX)
inner.connect(b"\\0drover-websecure".ljust(108, b"\\0"))
inner.send(b"PROXY TCP4 127.0.0.7 127.0.0.1 1 443\\r\\n")
try:
    tls = ssl._create_unverified_context().wrap_socket(inner)
    tls.send(b"GET / HTTP/1.0\\r\\nHost: page.example\\r\\n\\r\\n")
    print(tls.recv(12).decode())
except OSError:
    pass"""
    assert inside(one, "/usr/bin/python3", "-c", forged).strip() == ""


def test_https_works_at_once_and_with_nothing_weak(cluster, tmp_path):
    one, two, _ = cluster
    web = serve(one, two, "web", {"io.drover.lb.web.host": "web.example", "io.drover.lb.web.tls": "true"})
    (tmp_path / "ca.pem").write_text(one.docker("swarm", "ca") + "\n")
    checked = ("curl", "-sm5", "--cacert", tmp_path / "ca.pem", "-w", "%{http_version}", "https://web.example/", "--resolve")
    for node, address in zip(cluster, ("127.0.0.1", "[::1]", one.host.address)):
        wait_until(lambda: inside(node, *checked, f"web.example:443:{address}", check=False) == f"{web}\n2", 10, what=address)  # noqa: B023

    def handshake(options):
        return inside(one, "sh", "-c", f"openssl s_client -connect 127.0.0.1:443 {options} </dev/null 2>&1", check=False)

    for good in ("-tls1_3", "-tls1_2 -comp"):
        said = handshake(good)
        assert re.search("Cipher is .*(GCM|CHACHA)", said) and "Compression: NONE" in said, said
    weak = "-cipher 'ALL:eNULL:!AESGCM:!CHACHA20@SECLEVEL=0'"
    for version, alert in (("-tls1", "protocol version"), ("-tls1_1", "protocol version"), ("-tls1_2", "handshake failure")):
        assert f"alert {alert}" in handshake(f"{version} {weak}"), version


def test_hostile_requests_reach_no_container(cluster):
    one, two, _ = cluster
    echo(two, "echo", shop() | shop("small", "Host(`small.example`)", **{
        "routers.shop.service": "shop", "routers.small.service": "small", "routers.small.middlewares": "small",
        "middlewares.small.buffering.maxrequestbodybytes": "5"}))  # fmt: skip
    serve(one, two, "deaf", {"io.drover.lb.deaf.host": "deaf.example", "io.drover.lb.deaf.port": "81"})
    wait_until(lambda: ask(one, "deaf.example")[0] == 503 and answering(one, "shop.example"), 20, what="served")
    slow = subprocess.Popen([*one.host.inside("net"), "sh", "-c", "(echo 'GET / HTTP/1.1'; while echo 'X: y'; do sleep 1; done) | "
                             "timeout 25 socat - TCP:127.0.0.1:80"], stdout=subprocess.PIPE, text=True)  # fmt: skip
    began = time.monotonic()
    head = "POST / HTTP/1.1\r\nHost: shop.example\r\n"
    for lines in ("Content-Length: 1\r\nContent-Length: 2", "Transfer-Encoding : chunked", "Transfer-Encoding: chunked, identity",
                  "Content-Length: -1", "Host: other.example", "X: " + "y" * 82_000):  # fmt: skip
        answer = raw(one, f"{head}{lines}\r\n\r\n0\r\n\r\n")
        # What is not read to its end may be reset.
        assert re.match("HTTP/1.1 (4|501)", answer) or (not answer and len(lines) > 1_000), (lines[:50], answer)
    smuggled = raw(one, f"{head}Content-Length: 50\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\nGET /x HTTP/1.1\r\nHost: shop.example\r\n\r\n")
    assert smuggled.count("HTTP/1.1 ") == 1 and "content-length: 50\n" not in smuggled, smuggled
    forged = [f"-H{name}: forged" for name in ("Forwarded", "X-Real-IP", "X-Forwarded-For", "X-Forwarded-Prefix", "X-Forwarded-Proto")]
    status, seen = ask(one, "shop.example", "/", *forged)
    assert status == 200 and "forged" not in seen and "x-forwarded-proto: http\n" in seen, seen
    assert ask(one, "small.example")[0] == 200
    assert ask(one, "small.example", "/", "--data", "too long")[0] == 413
    assert ask(one, "small.example", "/", "--data", "too long", "-HTransfer-Encoding: chunked")[0] == 411
    slow.communicate()
    assert 9 < time.monotonic() - began < 20, "a head has ten seconds"


def test_a_request_that_a_trusted_proxy_got_over_tls_is_not_redirected(cluster):
    one = cluster[0]
    echo(one, "chat", {"io.drover.lb.chat.host": "chat.example", "io.drover.lb.chat.tls": "redirect",
                       "io.drover.lb.chat.entry": "8443/tls"})

    def status(scheme, source):
        return ask(one, "chat.example", "/", f"-HX-Forwarded-Proto: {scheme}", "--interface", source)[0]

    wait_until(lambda: status("https", TRUSTED_PROXY) == 200, 20, what="the route")
    assert [status(each, TRUSTED_PROXY) for each in ("wss", "ws", "http")] == [200, 301, 301]
    assert status("wss", "127.0.0.1") == 301
    assert "location: https://chat.example:8443/x?y" in ask(one, "chat.example:80", "/x?y", "--include")[1].lower()
