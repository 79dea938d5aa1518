"""What serves the web UI: its files, streams over WebSocket, and the relay of `docker drover ui`."""

import contextlib
import gzip
import io
import json
import os
import re
import select
import signal
import subprocess
import tarfile
from urllib.parse import urlsplit

import pytest
import websocket

from harness.cluster import lose, run_on
from harness.containers import create_exec, run
from harness.droverd import free_port
from harness.endpoint import Endpoint
from harness.engine import wait_until
from harness.plugin import with_plugin
from harness.terminal import Terminal

WINDOW = 1 << 20
OK = {"Status": 200, "Message": "", "Unreachable": []}


class Stream:
    """A client of the subprotocol drover.v1. `status` is the first message."""

    def __init__(self, endpoint, path, session=None, **options):
        host = "docker" if isinstance(endpoint.address, str) else urlsplit(endpoint.host).netloc
        self.socket = websocket.create_connection(
            f"ws://{host}/drover/ws{path}",
            socket=endpoint.raw_socket(),
            subprotocols=["drover.v1"] + ([f"drover.session.{session}"] if session else []),
            suppress_origin=not session and "origin" not in options,
            **options,
        )
        self.close_code = None
        self.status = json.loads(self.socket.recv())

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.shutdown()

    def read(self, until=None):
        """Returns and acknowledges the data up to a message that completes `until`, or up to the close frame."""
        data = bytearray()
        while not (until and until in data):
            opcode, message = self.socket.recv_data()
            if opcode == websocket.ABNF.OPCODE_CLOSE:
                self.close_code = int.from_bytes(message[:2], "big")
                break
            data += message
            self.socket.send(json.dumps({"Ack": len(message)}))
        return bytes(data)


class Relay:
    def __init__(self, link):
        assert re.fullmatch(r"http://127\.0\.0\.1:\d+/drover/ui/#secret=[0-9a-f]{64}", link)
        self.host, self.secret = urlsplit(link).netloc, link.split("=")[1]
        self.endpoint = Endpoint(f"tcp://{self.host}", None)
        self.headers = {"Host": self.host}
        self.session = self.trade(self.secret).json()["Session"]
        self.headers["Drover-Session"] = self.session

    def trade(self, secret):
        return self.call("POST", "/drover/ui/session", {"Secret": secret})

    def call(self, method, path, body=None, **headers):
        return self.endpoint.call(method, path, body, self.headers | headers)

    def stream(self, path):
        return Stream(self.endpoint, path, self.session)


@contextlib.contextmanager
def relaying(endpoint):
    with with_plugin(endpoint).popen("drover", "ui", "--no-browser", stdout=subprocess.PIPE,
                                     start_new_session=True) as process:
        try:
            yield Relay(process.stdout.readline().decode().strip())
        finally:
            os.killpg(process.pid, signal.SIGTERM)  # Docker CLI 20.10 forwards no signal to a plugin
            assert process.stdout.read() == b""


@pytest.fixture(scope="module")
def relay(drover):
    with relaying(drover) as relay:
        yield relay


def shell(endpoint, container, *command):
    return f"/v1.41/exec/{create_exec(endpoint, container, *command, Tty=True)}/start?tty=1"


def was_logged(daemon, path, start=0):
    return any(each.get("path") == path for each in daemon.log_records(start))


# --- files --------------------------------------------------------------------------------------


def test_unknown_paths_get_the_page_but_missing_assets_do_not(client):
    pages = [client.get(path) for path in ("/drover/ui", "/drover/ui/", "/drover/ui/containers/a")]
    for page in pages:
        assert (page.status, page.body, page.header("Cache-Control")) == (200, pages[0].body, "no-cache")
        assert "frame-ancestors 'none'" in page.header("Content-Security-Policy")
    assert client.get("/drover/ui/assets/gone.js").status == 404


def test_the_assets_of_the_page_are_served(drover):
    page = drover.get("/drover/ui/")
    if not page.header("Content-Encoding"):
        pytest.skip("this droverd was built without the web UI")
    paths = re.findall(r'"(/drover/ui/assets/[^"]+)"', gzip.decompress(page.body).decode())
    assert paths
    for asset in map(drover.get, paths):
        assert asset.status == 200 and "immutable" in asset.header("Cache-Control")


def test_plain_tcp_serves_neither_files_nor_streams(start_droverd, config_dir):
    port = free_port()
    start_droverd("--listen", f"plain-tcp://127.0.0.1:{port}")
    for path in ("/drover/ui/", "/drover/ws/events"):
        response = Endpoint(f"tcp://127.0.0.1:{port}", config_dir).get(path)
        assert response.status == 403 and "plain-tcp://" in response.message


# --- streams ------------------------------------------------------------------------------------


@pytest.mark.asan
def test_events_arrive_and_leaving_ends_the_request(drover, droverd):
    start = droverd.log_path.stat().st_size
    with Stream(drover, "/v1.41/events?since=1") as events:
        assert events.status == OK
        run(drover, "announced", "true")
        events.read(until=b"announced")
    wait_until(lambda: was_logged(droverd, "/v1.41/events", start))


@pytest.mark.asan
def test_a_shell_takes_input_and_ends_normally(drover, sleeper):
    with Stream(drover, shell(drover, sleeper, "sh")) as stream:
        assert stream.status == OK
        stream.socket.send_binary(b"echo $((40+2)); exit\r")
        assert b"42\r\n" in stream.read()
        assert stream.close_code == 1000


@pytest.mark.asan
def test_output_waits_for_acknowledgements(drover, sleeper):
    with Stream(drover, shell(drover, sleeper, "head", "-c", str(3 * WINDOW), "/dev/zero")) as stream:
        received = 0
        while received < WINDOW:
            received += len(stream.socket.recv())
        stream.socket.ping()
        assert (received, stream.socket.recv_frame().opcode) == (WINDOW, websocket.ABNF.OPCODE_PONG)
        stream.socket.send(json.dumps({"Ack": received}))
        assert len(stream.read()) == 2 * WINDOW


@pytest.mark.asan
@pytest.mark.parametrize(
    "path, message",
    [("/containers/nope/logs?stdout=1", "No such container"), ("/info", "no stream"), ("/exec/%ff/start", "exec")],
)
def test_an_error_is_the_first_message(drover, path, message):
    with Stream(drover, path) as stream:
        assert stream.status["Status"] == 404 and message in stream.status["Message"]
        assert stream.read() == b""


@pytest.mark.asan
def test_bad_handshakes_and_messages_are_rejected(drover):
    assert drover.get("/drover/ws/events").status == 400
    with pytest.raises(websocket.WebSocketBadStatusException, match="403"):
        Stream(drover, "/events", origin="http://example.test")
    with Stream(drover, "/events?filters=%7B%22type%22:[%22plugin%22]%7D") as events:
        events.socket.send("nonsense")
        events.read()
        assert events.close_code == 1008


# --- the relay ----------------------------------------------------------------------------------


def test_a_secret_works_once(relay):
    assert relay.call("GET", "/info").status == 200
    for secret in (relay.secret, relay.session, "", 7):
        assert relay.trade(secret).status == 401
    assert relay.trade("x" * 2000).status == 413


def test_only_files_need_no_session(relay):
    nobody = {"Drover-Session": "wrong"}
    assert relay.call("GET", "/", **nobody).header("Location") == "/drover/ui/"
    assert relay.call("GET", "/drover/ui/", **nobody).status == 200
    for path in ("/info", "/drover/ui/../../info"):
        response = relay.call("GET", path, **nobody)
        assert response.status == 401 and "docker drover ui" in response.message
    with pytest.raises(websocket.WebSocketBadStatusException, match="401"):
        Stream(relay.endpoint, "/events", "wrong")


def test_a_wrong_host_or_origin_and_malformed_requests_are_rejected(relay):
    assert relay.call("GET", "/info", Host="example.test").status == 403
    assert relay.call("GET", "/info", Origin="http://example.test").status == 403
    assert relay.call("GET", "/info", Origin=f"http://{relay.host}").status == 200
    assert relay.call("GET", "/%zz").status == 400
    assert relay.call("GET", "/info", Padding="x" * 100_000).status == 431


def test_bodies_pass_in_both_directions_on_one_connection(relay, sleeper):
    content, archive = bytes(range(256)) * 40_000, io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w") as tar:
        member = tarfile.TarInfo("large")
        member.size = len(content)
        tar.addfile(member, io.BytesIO(content))
    path = f"/containers/{sleeper}/archive?path=/tmp"
    with relay.endpoint.connect() as browser:
        assert browser.call("PUT", "/containers/nope/archive?path=/", archive.getvalue(), relay.headers).status == 404
        assert browser.call("PUT", path, archive.getvalue(), relay.headers).status == 200
        assert browser.call("HEAD", path, None, relay.headers).status == 200
        assert content in browser.call("GET", f"{path}/large", None, relay.headers).body
        assert browser.call("GET", "/info", None, {"Host": relay.host}).status == 401


def test_a_browser_that_leaves_ends_its_streams(relay, droverd):
    start = droverd.log_path.stat().st_size
    with relay.stream("/v1.41/events") as events, relay.endpoint.connect() as browser:
        browser.request("GET", "/v1.40/events", None, relay.headers)
        assert events.status == OK and browser.read_head().status == 200
    wait_until(lambda: was_logged(droverd, "/v1.41/events", start) and was_logged(droverd, "/v1.40/events", start))
    assert relay.session not in droverd.log()


def test_connections_are_limited_and_released(drover):
    with relaying(drover) as relay:
        with contextlib.ExitStack() as stack:
            browsers = [stack.enter_context(relay.endpoint.connect()) for _ in range(257)]
            # Which one is refused depends on when the connection that traded the secret was released.
            refused = select.select([each.sock for each in browsers], [], [], 30)[0]
            assert refused[0].recv(100).startswith(b"HTTP/1.1 503 ")
        wait_until(lambda: is_served(relay))


def is_served(relay):
    with contextlib.suppress(OSError):
        return relay.call("GET", "/_ping").status == 200


def test_the_relay_survives_a_restart_of_droverd(start_droverd, config_dir):
    daemon = start_droverd()
    with relaying(daemon.endpoint(config_dir)) as relay, relay.endpoint.connect() as browser:
        assert browser.call("GET", "/_ping", None, relay.headers).status == 200
        daemon.stop()
        response = relay.call("GET", "/_ping")
        assert response.status == 502 and str(daemon.socket) in response.message
        daemon.start()
        assert browser.call("GET", "/_ping", None, relay.headers).status == 200


def test_streams_over_tls_keep_the_principal(drover_tls, droverd, sleeper):
    start = droverd.log_path.stat().st_size
    path = shell(drover_tls, sleeper, "echo", "hi")
    with relaying(drover_tls) as relay, relay.stream(path) as stream:
        assert stream.read() == b"hi\r\n"
    wait_until(lambda: was_logged(droverd, "/drover/ws" + path.split("?")[0], start))
    principals = {each["principal"] for each in droverd.log_records(start) if "/exec" in each.get("path", "")}
    assert len(principals) == 1 and not principals.pop().startswith("uid:")


def test_enter_prints_a_new_link(drover):
    with Terminal(with_plugin(drover), "drover", "ui", "--no-browser") as terminal:
        first = terminal.expect(b"\r\n").decode()
        terminal.expect(b"Ctrl-C to stop.\r\n")
        terminal.type(b"\r")
        terminal.expect(b"\r\n")
        second = terminal.expect(b"\r\n").decode()
        assert Relay(first).session != Relay(second).session
        terminal.type(b"\x03")
        assert terminal.wait() == 0


def test_the_command_checks_its_context_and_port(drover, direct, relay):
    for endpoint, port, status, text in (
        (direct, "0", 1, b"plain Docker Engine"),
        (drover, "65536", 2, b"--port"),
        (drover, str(relay.endpoint.address[1]), 1, b"in use"),
    ):
        done = with_plugin(endpoint).cli("drover", "ui", "--port", port)
        assert (done.returncode, done.stdout) == (status, b"") and text in done.stderr


def test_a_shell_and_logs_reach_other_nodes(three):
    one, two, third = three
    run_on(one, two, "far", "sh", "-c", "echo hello; exec sleep 1d")
    run_on(one, third, "lost", "true")
    with relaying(one.api) as relay:
        with relay.stream(shell(one.api, "far", "sh")) as stream:
            stream.socket.send_binary(b"echo $((40+2))\r")
            stream.read(until=b"42\r\n")
        lose(third, [one])
        with relay.stream("/drover/logs?follow=1&stdout=1") as logs:
            assert logs.status == OK | {"Unreachable": [third.name]}
            assert b"hello" in logs.read(until=b"hello")
