"""A program is run when something happens: here the one that posts to a URL."""

import json
import subprocess
import sys

from harness.cluster import form, run_on
from harness.engine import REPOSITORY, wait_until

LISTENER = """
import http.server, sys
class Heard(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        with open(sys.argv[1], "ab") as file: file.write(body + b"\\n")
        self.send_response(200)
        self.end_headers()
http.server.HTTPServer(("", 9000), Heard).serve_forever()
"""


def test_a_listener_hears_what_happens(lab, start_node, tmp_path):
    heard = tmp_path / "heard"
    heard.touch()
    config, hook = tmp_path / "webhook", tmp_path / "hook"
    config.write_text(f"URL=http://{lab.hosts[0].address}:9000/\n")
    hook.write_text(f'#!/bin/sh\nDROVER_WEBHOOK={config} exec {REPOSITORY}/contrib/hooks/webhook "$@"\n')
    hook.chmod(0o755)
    listener = subprocess.Popen([*lab.hosts[0].inside("net"), sys.executable, "-c", LISTENER, heard],
                                stderr=subprocess.DEVNULL)  # fmt: skip
    try:
        one, two, three = nodes = [start_node(number, "--hook", str(hook)) for number in (1, 2, 3)]
        form(nodes)

        def events():
            return [json.loads(line) for line in heard.read_text().splitlines()]

        def names():
            return sorted((event["Event"], event.get("Container", event["Node"])) for event in events())

        wait_until(lambda: one.api.post("/drover/hook").status == 200, what="a test that came")
        assert names() == [("test", one.name)] and "nothing has happened" in events()[0]["Text"]
        run_on(one, two, "dies", "sh", "-c", "exit 3")
        # Labels say that nobody is to hear of it, or where it is to be told.
        run_on(one, two, "quiet", "sh", "-c", "exit 3", Labels={"io.drover.on.died": "none"})
        aside = f"http://{lab.hosts[0].address}:9000/aside"
        run_on(one, two, "aside", "sh", "-c", "exit 3", Labels={"io.drover.on.died": aside})
        run_on(one, two, "ends", "true")
        run_on(one, two, "stopped")
        two.docker("stop", "stopped")
        run_on(one, two, "sick", Healthcheck={"Test": ["CMD", "false"], "Interval": 10**8, "Retries": 1})
        wanted = [("container-died", "aside"), ("container-died", "dies"), ("container-unhealthy", "sick"), ("test", one.name)]
        wait_until(lambda: names() == wanted, what=f"{wanted}")
        assert [event.get("Action") for event in events() if event.get("Container") == "aside"] == [aside]
        three.kill_hard()
        wait_until(lambda: ("node-down", three.name) in names(), what="that a node is down")
        three.start()
        wait_until(lambda: ("node-up", three.name) in names(), what="that it is back")
        assert len(events()) == 6, names()
        url, text = config.read_text(), events()[0]["Text"]
        for line, body in {
            "FORMAT=slack": {"text": text},
            "FORMAT=alertmanager": [{"labels": {"alertname": "test", "instance": one.name}, "annotations": {"summary": text}}],
            'TEMPLATE=[{{node}},"&",{{event}},{{node}}]': [one.name, "&", "test", one.name],
        }.items():
            config.write_text(url + line)
            assert one.api.post("/drover/hook").status == 200 and events()[-1] == body
    finally:
        listener.kill()
        listener.wait()
