"""A signed release (contrib/release), and a web server that offers it to the bare servers."""

import contextlib
import functools
import os
from pathlib import Path

from servers import ROOT, output_of, wait_until

URL = "http://10.98.0.254:8000"


@functools.cache
def build_release(*targets):
    """Returns its directory. DROVER_TEST_RELEASE names one that is built already, for the same URL."""
    if built := os.environ.get("DROVER_TEST_RELEASE"):
        return Path(built)
    key = ROOT / "build/test-release/key.pem"
    key.parent.mkdir(parents=True, exist_ok=True)
    if not key.exists():
        output_of(["openssl", "genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256", "-out", key])
    output = key.with_name("v0.1.0")
    return Path(output_of([ROOT / "contrib/release", "--key", key, "--url", URL, "--output", output, *targets]))


@contextlib.contextmanager
def served(servers, directory):
    """Serves the directory at URL, from the workstation."""
    web = servers.start("sh", "-c", 'echo $$; exec /usr/bin/python3 -m http.server -d "$0" 8000 2>/dev/null', directory)
    pid = int(web.stdout.readline())
    try:
        wait_until(lambda: servers.attempt("curl", "-fs", URL).returncode == 0, 30)
        yield
    finally:
        os.kill(pid, 15)
        web.wait()
