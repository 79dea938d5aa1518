"""A web service behind a published port, while one container after the other fails in another way."""

import subprocess
import time

import pytest
from harness.engine import wait_until
from harness.spanning import inside

CHECK = ("--label", "io.drover.health.http=80/", "--label", "io.drover.health.interval=500ms",
         "--label", "io.drover.health.timeout=500ms", "--label", "com.docker.compose.project=shop",
         "--label", "com.docker.compose.service=web")  # fmt: skip
SERVE = "echo here > /tmp/index.html; exec httpd -f -h /tmp"

# Two hundred requests a second, each on a connection of its own; prints when each one began that failed.
CLIENT = """
import os, socket, threading, time
def ask(at):
    try:
        with socket.create_connection(("127.0.0.1", 8080), 5) as server:
            server.settimeout(5)
            server.sendall(b"GET / HTTP/1.0\\r\\n\\r\\n")
            answer = b""
            while more := server.recv(4096): answer += more
        why = "" if b"here" in answer else "empty"
    except OSError as failed:
        why = str(failed) or type(failed).__name__
    # One write for each line, because threads fail at the same time.
    if why: os.write(1, ("%s %s\\n" % (at, why.replace("\\n", " "))).encode())
began = time.time()
for number in range(10**6):
    at = began + number / 200
    time.sleep(max(0, at - time.time()))
    threading.Thread(target=ask, args=(time.time(),), daemon=True).start()
"""


@pytest.mark.alone
def test_requests_go_to_those_that_serve(three, note, tmp_path):
    asking, two, lost = three
    for node in three:
        # As its first process it can be stopped by a signal, and takes ten seconds to end.
        init = [] if node is two else ["--init"]
        asking.docker("run", "-d", *init, "--name", f"web{node.host.number}", "--label", f"io.drover.node={node.name}",
                      "-p", "8080:80", *CHECK, "busybox", "sh", "-c", SERVE)  # fmt: skip
    healthy = lambda node: {name for name, (_, status) in node.containers().items() if status.endswith("(healthy)")}
    for node in three:
        wait_until(lambda: len(healthy(node)) == 3, what="all healthy")
    wait_until(lambda: "here" in inside(asking, "curl", "-s", "http://127.0.0.1:8080", check=False), what="serves")
    failures = tmp_path / "failures"
    client = subprocess.Popen([*asking.host.inside("net"), "python3", "-c", CLIENT], stdout=failures.open("w"))

    def failed_since(moment):
        return [line for line in failures.read_text().splitlines() if float(line.split()[0]) > moment]

    try:
        time.sleep(2)
        assert failed_since(0) == []
        # What happens, and after how many seconds nobody may be sent there any more.
        steps = {
            "stopped": (0, lambda: asking.docker("stop", "web1")),
            "killed": (1, lambda: asking.docker("kill", "web3")),
            "hung": (4, lambda: asking.docker("kill", "--signal", "STOP", "web2")),
            "cut off": (6, lost.host.cut),
        }
        for what, (limit, act) in steps.items():
            began = time.time()
            act()
            time.sleep(limit + 2)
            over = time.time()
            time.sleep(5 if limit > 1 else 0)  # by then all requests have ended
            failed = [line for line in failed_since(began) if float(line.split()[0]) < over]
            late = [line for line in failed if float(line.split()[0]) > began + limit]
            note(f"one of three containers behind a port was {what}: {len(failed)} of {200 * (limit + 2)} requests failed"
                 + (f", the last one sent after {max(float(line.split()[0]) for line in failed) - began:.2f} s" if failed else ""))  # fmt: skip
            assert late == [], late[:3]
            asking.cli("kill", "--signal", "CONT", "web2")
            asking.cli("start", "web1", "web3")
            wait_until(lambda: len(healthy(asking)) >= 2, what="back")
            time.sleep(0.5)
    finally:
        client.kill()
        client.wait()
        lost.host.mend()
