"""Hooks: URLs that are posted to, and programs that are run, when something happens."""

import json
import subprocess
import sys

from harness.cluster import Node, form, run_on
from harness.engine import wait_until

LISTENER = """
import http.server, sys
class Heard(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        with open(sys.argv[1] + self.path, "ab") as file: file.write(body + b"\\n")
        self.send_response(302 if "secret" in self.path else 200)
        self.end_headers()
http.server.HTTPServer(("", 9000), Heard).serve_forever()
"""


def test_a_listener_hears_what_happens(lab, start_node, tmp_path):
    url = f"url=http://{lab.hosts[0].address}:9000"
    hooks = [f"--hooks={url}/{each}" for each in (
        "all", "slack,format=slack,event=node-up", "alerts,format=alertmanager,event=node-down",
        'pager,name=pager,event=none,template=[{{container}},"\\"&",{{event}}]', "secret,name=moved")]  # fmt: skip
    listener = subprocess.Popen([*lab.hosts[0].inside("net"), sys.executable, "-c", LISTENER, tmp_path],
                                stderr=subprocess.DEVNULL)  # fmt: skip
    try:
        one, two, three = nodes = [start_node(number, *hooks) for number in (1, 2, 3)]
        form(nodes)

        def events(path="all"):
            return [json.loads(line) for line in (tmp_path / path).read_text().splitlines()]

        def names():
            return sorted((event["Event"], event.get("Container", event["Node"])) for event in events())

        wait_until(lambda: ":9000" in one.host.run("ss", "-ltn"), what="the listener")
        tested = one.api.post("/drover/notifications/test")
        assert (tested.status, tested.json()["message"]) == (502, "hook moved failed: HTTP status 302")
        assert names() == [("test", one.name)] and "no action is needed" in events()[0]["Text"]
        run_on(one, two, "dies", "sh", "-c", "exit 3")
        # Labels say that nobody is to hear of it, or where it is to be told.
        run_on(one, two, "quiet", "sh", "-c", "exit 3", Labels={"io.drover.on.died": "none"})
        run_on(one, two, "aside", "sh", "-c", "exit 3", Labels={"io.drover.on.died": "pager"})
        run_on(one, two, "ends", "true")
        run_on(one, two, "stopped")
        two.docker("stop", "stopped")
        run_on(one, two, "sick", Healthcheck={"Test": ["CMD", "false"], "Interval": 10**8, "Retries": 1})
        wanted = [("container-died", "dies"), ("container-unhealthy", "sick"), ("test", one.name)]
        wait_until(lambda: names() == wanted, what=f"{wanted}")
        wait_until(lambda: events("pager")[1:] == [["aside", '"&', "container-died"]], what=lambda: events("pager"))
        three.kill_hard()
        wait_until(lambda: ("node-down", three.name) in names(), what="that a node is down")
        three.start()
        wait_until(lambda: ("node-up", three.name) in names(), what="that it is back")
        assert len(events()) == 5, names()
        wait_until(lambda: events("slack")[1:] == [{"text": f"node {three.name} is up again"}], what=lambda: events("slack"))
        alert = {"labels": {"alertname": "node-down", "instance": three.name, "container": ""},
                 "annotations": {"summary": f"node {three.name} is down"}}  # fmt: skip
        assert events("alerts")[1:] == [[alert]]
        wait_until(lambda: [each.get("Container") for each in events("secret")].count("dies") > 1, what="tried again")
    finally:
        listener.kill()
        listener.wait()


def test_memory_disks_certificates_and_lost_hosts_are_told_of(lab, start_node, workdir, config_dir, tmp_path, request):
    heard, hook = tmp_path / "heard", tmp_path / "hook"
    heard.touch()
    hook.write_text(f'#!/bin/sh\necho "$1 $2" >>{heard}\n')
    hook.chmod(0o755)
    (tmp_path / "old.pem").write_bytes(subprocess.check_output(
        ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "9", "-subj", "/CN=old.example",
         "-addext", "subjectAltName=DNS:old.example", "-keyout", "-"], stderr=subprocess.DEVNULL))  # fmt: skip
    one = Node(lab.hosts[0], workdir / "hooks", config_dir, (f"--hooks=exec={hook}", "--balance-certificates", tmp_path))
    state, mounts = one.directory / "state", one.host.inside("mount", "pid")
    subprocess.run([*mounts, "sh", "-c", f"mkdir {state}; mount -t tmpfs -o size=200m,mode=700 tmpfs {state}"], check=True)
    request.addfinalizer(lambda: subprocess.run([*mounts, "umount", "--lazy", state], check=True))
    subprocess.run([*mounts, "fallocate", "--length", "182M", state / "filler"], check=True)
    request.addfinalizer(one.start().stop)
    two, lost = (start_node(number, f"--hooks=exec={hook}") for number in (2, 3))
    form([one, two, lost])

    assert two.api.post("/drover/notifications/test").status == 200

    def hears(text):
        wait_until(lambda: text in heard.read_text(), 30, what=lambda: f"{text} in {heard.read_text()}")

    one.docker("run", "-d", "--init", "--name", "web", "--label", "io.drover.reschedule=on-node-failure",
               "--label", f"io.drover.constraint.soft=node.name == {lost.name}", "--label", "io.drover.lb.web.host=old.example",
               "--label", "io.drover.lb.web.port=80", "busybox", "httpd", "-f")  # fmt: skip
    run_on(one, two, "greedy", "sh", "-c", "sleep 1; dd if=/dev/zero of=/dev/null bs=64M; exec sleep 1d",
           HostConfig={"Memory": 16 << 20, "MemorySwap": 16 << 20})  # fmt: skip
    # Neither a stop that went well nor a signal to reload excuses a later death.
    run_on(one, two, "frail", "sh", "-c", "trap 'exit 0' TERM; until [ -e /end ]; do sleep 0.1; done; exit 3")
    two.docker("restart", "frail")
    two.docker("kill", "--signal", "HUP", "frail")
    two.cli("exec", "frail", "touch", "/end")
    hears("container-died container frail")
    hears("container-oom container greedy")
    hears(f"disk-full the disk of {state}")
    hears("certificate-ends certificate old")
    request.addfinalizer(lost.host.mend)
    lost.host.cut()
    hears("container-healed container web")
