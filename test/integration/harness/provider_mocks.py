"""A network namespace in which tests call providers directly, and mocks of the services behind providers."""

import contextlib
import http.client
import http.server
import json
import os
import subprocess
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

from harness import toolchain
from harness.cluster import LIBC
from harness.engine import REPOSITORY

FAKE_MACHINE = Path(__file__).with_name("fake_rancher_machine.py")
MACHINE_TOKEN = "token-of-the-mock-5d21e7"


class Namespace:
    """A network with nothing but loopback. It can stand in for a lab host."""

    address = "127.0.0.1"

    def __enter__(self):
        self._process = subprocess.Popen(["unshare", "--net", "sh", "-c", "ip link set lo up && echo && read line"],
                                         stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self._process.stdout.readline() == b"\n"
        return self

    def __exit__(self, *_):
        self._process.communicate()

    def holder(self):
        return str(self._process.pid)

    def inside(self, *_):
        return ["nsenter", "--target", self.holder(), "--net"]


class Caller:
    """Calls a shipped provider as droverd does, with `common` in each request."""

    def __init__(self, network, provider, env=None, **common):
        self.command = [*network.inside("net"), REPOSITORY / "contrib/providers" / provider]
        self.env = {"PATH": toolchain.SYSTEM_PATH, "AWS_EC2_METADATA_DISABLED": "true", "PYTHONDONTWRITEBYTECODE": "1",
                    **(env or {})}
        self.common = {"Version": 1, "Cluster": "cluster1", "Options": {}, "Secret": "", **common}
        self.state = None  # the file `state` after the last call

    def run(self, verb, status, options=None, **members):
        request = {**self.common, "Options": {**self.common["Options"], **(options or {})}, **members}
        with tempfile.TemporaryDirectory() as home:
            done = subprocess.run([*self.command, verb], input=json.dumps(request), cwd=home, text=True,
                                  env={**self.env, "HOME": home, "TMPDIR": home}, capture_output=True)
            self.state = Path(home, "state").read_text() if Path(home, "state").exists() else None
        assert done.returncode == status, done.stderr
        return done

    def __call__(self, verb, **members):
        return json.loads(self.run(verb, 0, **members).stdout)

    def error(self, verb, status=1, **members):
        return self.run(verb, status, **members).stderr.splitlines()[-1]


@contextlib.contextmanager
def serving(host, answer):
    """Serves HTTP in the host's network, and yields the URL. `answer(request)` returns a status and a body."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def respond(self):
            self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            self.route, self.query = urlsplit(self.path).path, dict(parse_qsl(urlsplit(self.path).query))
            status, body = answer(self)
            body = body if isinstance(body, bytes) else json.dumps(body).encode()
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_POST = do_PUT = do_DELETE = respond

        def log_message(self, *_):
            pass

    def start():
        with open(f"/proc/{host.holder()}/ns/net") as namespace:
            assert LIBC.setns(namespace.fileno(), 0) == 0
        server = http.server.HTTPServer((host.address, 0), Handler)
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()  # it inherits the namespace
        return server

    with ThreadPoolExecutor(1) as thread, thread.submit(start).result() as server:
        try:
            yield f"http://{host.address}:{server.server_port}"
        finally:
            server.shutdown()


def forward(request, url):
    """Passes a request that `serving` received to another server of that network."""
    with contextlib.closing(http.client.HTTPConnection(urlsplit(url).netloc)) as connection:
        connection.request(request.command, request.path, request.body, dict(request.headers))
        response = connection.getresponse()
        return response.status, response.read()


def install_fake_machine(directory):
    """Installs the fake as `rancher-machine`, and returns a PATH that finds it."""
    (directory / "bin").mkdir()
    os.chmod(directory / "bin", 0o755)
    (directory / "bin/rancher-machine").write_text("#!/usr/bin/python3\n" + FAKE_MACHINE.read_text())
    os.chmod(directory / "bin/rancher-machine", 0o755)
    return f"{directory}/bin:{toolchain.SYSTEM_PATH}"


class MachineCloud:
    """The mock service behind the fake rancher-machine. Pass it to `serving`."""

    def __init__(self):
        self.machines, self.created, self.token = {}, 0, MACHINE_TOKEN

    def __call__(self, request):
        key = request.route.strip("/")
        if request.headers["Token"] != self.token:
            return 401, "401 Unable to authenticate you"
        if request.command == "POST":
            self.created += 1
            self.machines[str(self.created)] = {**json.loads(request.body), "status": "Running"}
            return 200, str(self.created)
        if key == "account":
            return 200, ""
        if key not in self.machines:
            return 404, "machine not found"
        return 200, (self.machines.pop(key) if request.command == "DELETE" else self.machines[key])["status"]
