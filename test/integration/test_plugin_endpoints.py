"""The plugin connects to a unix socket itself, and must choose the one that the Docker CLI chooses."""

import http.server
import os
import socketserver
import subprocess
import threading

import pytest

from harness import toolchain
from harness.droverd import PLUGIN


class Recorder(http.server.BaseHTTPRequestHandler):
    """A stand-in for droverd, which notes that it was reached."""

    def do_GET(self):  # noqa: N802
        self.server.reached.add(os.path.basename(self.server.server_address))
        self.wfile.write(b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\n[]")

    do_HEAD = do_GET  # noqa: N815


@pytest.fixture(scope="module")
def reach(workdir):
    """Returns a function that runs the Docker CLI, and returns the sockets that it reached and its errors."""
    directory = workdir / "endpoints"
    reached, servers = set(), []
    for config in ("home/.docker", "other"):
        (directory / config / "cli-plugins").mkdir(parents=True)
        (directory / config / "cli-plugins/docker-drover").symlink_to(PLUGIN)

    def run(line, variables=""):
        reached.clear()
        env = {"PATH": toolchain.CLIENT_PATH, "HOME": str(directory / "home")}
        env |= dict(each.split("=") for each in variables.format(directory).split())
        done = subprocess.run(["docker", *line.format(directory).split()], env=env, capture_output=True, text=True)
        return set(reached), done.stderr

    for name in ("current", "named", "host", "elsewhere"):
        servers.append(socketserver.ThreadingUnixStreamServer(str(directory / name), Recorder))
        servers[-1].reached = reached
        threading.Thread(target=servers[-1].serve_forever).start()
    for name in ("current", "named", "missing"):
        run(f"context create {name} --docker host=unix://{directory}/{name}")
    run("context use current")
    run("--config {0}/other context create named --docker host=unix://{0}/elsewhere")
    yield run
    for server in servers:
        server.shutdown()
        server.server_close()


@pytest.mark.parametrize("flags, variables", [
    ("", ""),
    ("", "DOCKER_CONTEXT=named"),
    ("", "DOCKER_HOST=unix://{0}/host"),
    ("", "DOCKER_HOST=unix://{0}/host DOCKER_CONTEXT=named"),
    ("", "DOCKER_CONFIG={0}/other DOCKER_CONTEXT=named"),
    ("-c named", "DOCKER_HOST=unix://{0}/host"),
    ("--context=named -D", ""),
    ("--context current --context named", ""),
    ("--context default", "DOCKER_HOST=unix://{0}/host"),
    ("-H unix://{0}/host", "DOCKER_CONTEXT=named"),
    ("--config {0}/other --context named", ""),
])
def test_the_plugin_reaches_the_same_socket_as_the_docker_cli(reach, flags, variables):
    expected, _ = reach(f"{flags} ps", variables)
    assert len(expected) == 1
    assert reach(f"{flags} drover api /containers/json", variables) == (expected, "")


def test_a_missing_socket_is_named(reach):
    reached, errors = reach("--context missing drover api /containers/json")
    assert not reached and "endpoints/missing" in errors
