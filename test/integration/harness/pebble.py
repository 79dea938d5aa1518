"""Pebble, the ACME server that Let's Encrypt provides for tests."""

import contextlib
import json
import os
from pathlib import Path


def running_config():
    """Returns the configuration of the server whose certificate droverd trusts."""
    return json.loads(Path(os.environ["CURL_CA_BUNDLE"]).with_name("pebble.json").read_text())["pebble"]


@contextlib.contextmanager
def pebble(host, folder, config, port=14000, dns="127.0.0.1:8053", rejected_nonces=0):
    """Yields the URL of its directory once it listens. It generates RSA keys first, which can take many seconds."""
    listeners = {"listenAddress": f"0.0.0.0:{port}", "managementListenAddress": f"0.0.0.0:{port + 1000}"}
    (folder / "pebble.json").write_text(json.dumps({"pebble": config | listeners}))
    with host.server(port, "env", "PEBBLE_VA_NOSLEEP=1", f"PEBBLE_WFE_NONCEREJECT={rejected_nonces}",
                     "pebble", "-config", folder / "pebble.json", "-dnsserver", dns):  # fmt: skip
        yield f"https://{host.address}:{port}/dir"
