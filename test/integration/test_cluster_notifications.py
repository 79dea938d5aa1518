"""Notifications to a real mail server (aiosmtpd), a real Alertmanager, and a mock of a rate limit."""

import email
import email.policy
import json
import subprocess
import sys

import pytest
from harness import plugin
from harness.cluster import await_voters, form, lose, run_on
from harness.engine import wait_until
from harness.plugin import drover

# Port 587 requires STARTTLS and a password, and 465 TLS and a password. Port 25 offers neither.
MAIL_SERVER = """
import asyncio, json, ssl, sys
from aiosmtpd.smtp import SMTP, AuthResult
file, certificate, key = sys.argv[1:]
tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
tls.load_cert_chain(certificate, key)
class Mailbox:
    async def handle_DATA(self, server, session, envelope):
        with open(file, "a") as out:
            print(json.dumps([envelope.mail_from, envelope.rcpt_tos, envelope.content.decode()]), file=out)
        return "250 OK"
def check(server, session, envelope, mechanism, given):
    return AuthResult(success=(given.login, given.password) == (b"ops@example.com", b's3cret/"'), handled=False)
async def serve():
    login = dict(hostname="mail", authenticator=check, auth_required=True)
    listen = asyncio.get_running_loop().create_server
    await listen(lambda: SMTP(Mailbox(), tls_context=tls, require_starttls=True, **login), "127.0.0.1", 587)
    await listen(lambda: SMTP(Mailbox(), auth_require_tls=False, **login), "127.0.0.1", 465, ssl=tls)
    await listen(lambda: SMTP(Mailbox(), hostname="mail"), "127.0.0.1", 25)
    await asyncio.Event().wait()
asyncio.run(serve())
"""
LIMITED_RECEIVER = """
import http.server, sys, time
class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        with open(sys.argv[1], "a") as file:
            self.send_response(200 if file.tell() else 429)
            print(time.monotonic(), file=file)
        self.send_header("Retry-After", "6")
        self.end_headers()
http.server.HTTPServer(("127.0.0.1", 9000), Receiver).serve_forever()
"""
LOGIN = "ops%40example.com:s3cret%2F%22"


def add_target(node, name, url, *options):
    drover(node, "notify", "add", name, "--url-file", "-", *options, input=url.encode())


def lines_of(file):
    return file.read_text().split("\n")[:-1] if file.exists() else []


def test_mail_is_sent_with_encryption_and_a_password(lab, start_node, tmp_path, monkeypatch):
    mailbox, certificate, key = tmp_path / "mailbox", tmp_path / "cert.pem", tmp_path / "key.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", "/CN=mail", "-addext", "subjectAltName=IP:127.0.0.1", "-out", certificate,
                    "-keyout", key], check=True, stderr=subprocess.DEVNULL)  # fmt: skip
    monkeypatch.setenv("CURL_CA_BUNDLE", str(certificate))
    node = start_node(1)
    node.init()

    def add(name, url, event="none"):
        add_target(node, name, url, "--from", "drover@example.com", "--to", f"{name}@example.com",
                   "--to", "all@example.com", "--event", event)  # fmt: skip

    with node.host.server(25, sys.executable, "-c", MAIL_SERVER, mailbox, certificate, key):
        add("starttls", f"smtp://{LOGIN}@127.0.0.1:587", "container-died")
        add("tls", f"smtps://{LOGIN}@127.0.0.1")
        add("relay", "plain-smtp://127.0.0.1")
        add("unencrypted", f"smtp://{LOGIN}@127.0.0.1")
        add("denied", "smtp://ops:wrong-s3cret@127.0.0.1:587")
        add("untrusted", f"smtps://{LOGIN}@localhost")
        failures = plugin.error(node, "notify", "test")
        for name, status in {"unencrypted": 64, "denied": 67, "untrusted": 60}.items():
            assert f"hook {name} failed: exit status {status}" in failures
        assert [json.loads(line)[:2] for line in lines_of(mailbox)] == [
            ["drover@example.com", [f"{name}@example.com", "all@example.com"]] for name in ("relay", "starttls", "tls")
        ]

        action = 'café";type=a\r\n.\r\nBcc: other@example.com\r\n' + "x" * 2000
        run_on(node, node, "dies", "sh", "-c", "exit 3", Labels={"io.drover.on.died": action})
        wait_until(lambda: len(lines_of(mailbox)) == 4, 30, what="the mail")

    _, recipients, content = json.loads(lines_of(mailbox)[3])
    message = email.message_from_string(content, policy=email.policy.strict)
    assert recipients == [each.addr_spec for each in message["To"].addresses]
    assert message["Subject"] == f"[drover] container dies on node {node.name} died with exit status 3"
    assert message["Date"].datetime and message["Message-ID"] and "Bcc" not in message
    assert f"Action: {action}" in message.get_body().get_content()
    assert "s3cret" not in failures + node.log() + drover(node, "notify", "ls", "--format", "json")


@pytest.mark.slow
def test_a_retry_waits_as_long_as_the_receiver_asks(start_node, tmp_path):
    node, file = start_node(1), tmp_path / "times"
    node.init()
    with node.host.server(9000, sys.executable, "-c", LIMITED_RECEIVER, file):
        add_target(node, "limited", "http://127.0.0.1:9000", "--event", "container-died")
        run_on(node, node, "dies", "sh", "-c", "exit 3")
        wait_until(lambda: len(lines_of(file)) == 2, 60, what="the retry")
    first, second = map(float, lines_of(file))
    assert second - first > 5.5


@pytest.mark.slow
def test_every_node_warns_of_a_target_that_has_missed_an_event(start_node, tmp_path):
    one, two = nodes = [start_node(number) for number in (1, 2)]
    form(nodes)
    add_target(one, "ops", "http://127.0.0.1:9000/alerts", "--type", "ntfy", "--event", "container-died")

    def warnings():
        return [each for each in one.api.get("/info").json()["Warnings"] or [] if "notifications" in each]

    run_on(two, two, "dies", "sh", "-c", "exit 3")
    wait_until(warnings, 90, what="the warning")
    assert warnings() == [
        f"WARNING: on {two.name}, notifications to ops are failing, and the event container-died was not delivered; "
        '"docker drover notify test ops" shows the cause'
    ]
    assert one.api.get("/drover/notifications").json()[0]["FailingOn"] == [two.name]

    receiver = (sys.executable, "-c", CHAT_SERVICES, tmp_path / "received")
    with one.host.server(9000, *receiver), two.host.server(9000, *receiver):
        drover(one, "notify", "test", "ops")
    wait_until(lambda: not warnings(), 30, what="the end of the warning")


@pytest.mark.slow
def test_alertmanager_gets_the_alerts_back_after_its_restart(start_node, tmp_path):
    nodes = [start_node(number) for number in (1, 2, 3)]
    form(nodes)
    await_voters(nodes)
    one, two, three = nodes
    config, address = tmp_path / "alertmanager.yml", f"{one.host.address}:9093"
    config.write_text("route: {receiver: nobody}\nreceivers: [{name: nobody}]\n")
    alertmanager = ("prometheus-alertmanager", f"--config.file={config}", f"--storage.path={tmp_path}",
                    f"--web.listen-address={address}", "--cluster.listen-address=")  # fmt: skip
    url = f"http://{address}/api/v2/alerts"

    def active():
        """Returns the alerts about the third node, by whether they come from a rule or an event."""
        listed = json.loads(one.host.run("curl", "-s", "--noproxy", "*", url))
        return {"rule" if "object" in each["labels"] else "event": each
                for each in listed if each["labels"]["alertname"] == "node-down"}  # fmt: skip

    drover(one, "alert", "rule", "set", "node-down", "--for", "1s")
    add_target(one, "alerts", url, "--type", "alertmanager")
    add_target(one, "events", url, "--type", "alertmanager", "--event", "node-down")
    with one.host.server(9093, *alertmanager):
        lose(three, [one, two])
        wait_until(lambda: len(active()) == 2, 90, 0.5, what=active)
        before = active()["rule"]
        assert before["labels"]["instance"] == three.name and before["startsAt"] <= before["updatedAt"]
    with one.host.server(9093, *alertmanager):
        wait_until(lambda: len(active()) == 2, 120, 0.5, what=active)
        assert active()["rule"]["startsAt"] == before["startsAt"]
        three.start()
        wait_until(lambda: "rule" not in active(), 90, 0.5, what=active)


# A mock of the three services, with the checks and limits that their API documentation states.
CHAT_SERVICES = """
import http.server, json, sys
def text_of(path, headers, body):
    if path == "/alerts":
        assert len(body) <= 4096
        return body.decode()
    assert headers["Content-Type"] == "application/json"
    message = json.loads(body)
    if path.startswith("/api/webhooks/"):
        assert 0 < len(message["content"]) <= 2000 and message["allowed_mentions"] == {"parse": []}
        return message["content"]
    assert path.startswith("/bot1:key/sendMessage") and message["chat_id"] == "@ops"
    assert 0 < len(message["text"]) <= 4096 and "parse_mode" not in message
    return message["text"]
class Service(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        try:
            text = text_of(self.path, self.headers, self.rfile.read(int(self.headers["Content-Length"])))
            with open(sys.argv[1], "a") as file:
                print(json.dumps([self.path[:4], text]), file=file)
            self.send_response(204 if self.path.startswith("/api") else 200)
            self.end_headers()
        except Exception:
            self.send_response(400)
            self.end_headers()
            self.wfile.write(b"chat not found: " + self.path.encode())
http.server.HTTPServer(("127.0.0.1", 9000), Service).serve_forever()
"""


def test_discord_telegram_and_ntfy_get_their_own_formats(start_node, tmp_path):
    node, received = start_node(1), tmp_path / "received"
    node.init()
    paths = {"discord": "/api/webhooks/1/key", "telegram": "/bot1:key/sendMessage?chat_id=%40ops", "ntfy": "/alerts"}
    for kind, path in paths.items():
        add_target(node, kind, f"http://127.0.0.1:9000{path}", "--type", kind, "--event", "container-died")
    for kind, why in [("telegram", "chat_id=CHAT"), ("ntfy", "topic")]:
        add = ("notify", "add", "wrong", "--type", kind, "--url-file", "-")
        assert why in plugin.error(node, *add, input=b"https://example.com/")
    with node.host.server(9000, sys.executable, "-c", CHAT_SERVICES, received):
        drover(node, "notify", "test", "ntfy")
        assert [json.loads(each)[0] for each in lines_of(received)] == ["/ale"]
        assert "no such" in plugin.error(node, "notify", "test", "nosuch")
        node.cli("run", "--name=job", "busybox", "false")
        wait_until(lambda: len(lines_of(received)) == 4, 30)
    texts = dict(json.loads(each) for each in lines_of(received)[1:])
    assert set(texts) == {"/api", "/bot", "/ale"} and all("job" in each for each in texts.values())


def test_a_test_says_which_node_cannot_send_and_why(start_node, tmp_path):
    one, two = nodes = [start_node(number) for number in (1, 2)]
    form(nodes)
    add_target(one, "local", "http://127.0.0.1:9000/alerts", "--type", "ntfy")
    add_target(one, "wrong", "http://127.0.0.1:9000/bot1:key/sendMessage?chat_id=123456", "--type", "telegram")
    with one.host.server(9000, sys.executable, "-c", CHAT_SERVICES, tmp_path / "received"):
        assert f"node {two.name} cannot send" in plugin.error(one, "notify", "test", "local")
        why = plugin.error(one, "notify", "test", "wrong")
        assert "HTTP status 400: chat not found" in why and "bot1:key" not in why and "123456" not in why
