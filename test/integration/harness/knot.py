"""Debian's Knot as the authoritative DNS server of a test's zones. It accepts updates that are signed with its key."""

import base64
import os
import subprocess
import tempfile
from pathlib import Path

from harness.engine import REPOSITORY, wait_until

KEY_NAME, ALGORITHM = "drover", "hmac-sha256"
CONFIG = """
server:
    listen: {address}@{port}
    rundir: {directory}
    udp-workers: 1
    tcp-workers: 1
    background-workers: 1
database:
    storage: {directory}
log:
  - target: stderr
    any: info
key:
  - id: {key_name}
    algorithm: {algorithm}
    secret: {secret}
acl:
  - id: signed
    key: {key_name}
    action: [{actions}]
{restriction}
template:
  - id: default
    storage: {directory}
    acl: signed
    zonefile-sync: -1
zone:
"""
RESTRICTION = """    update-owner: name
    update-owner-name: {}."""
ZONE = """$TTL 60
@ SOA ns hostmaster 1 3600 600 86400 1
@ NS ns
ns A {address}
"""


class Knot:
    """Serves `zones` at the address of a lab host. Use it as a context manager, or call start() and stop().

    `host` needs only `address` and `inside("net")`. The records survive a restart.
    With `transfers=False`, Knot refuses AXFR. With `only`, it refuses updates outside that subdomain.
    """

    def __init__(self, host, workdir: Path, zones=("example.test",), port: int = 5353, transfers: bool = True,
                 only: str = "") -> None:
        if not Path("/usr/sbin/knotd").exists():
            subprocess.run([REPOSITORY / "contrib/install-deps", "cloud"], check=True)
        self.host, self.zones, self.port = host, zones, port
        self.directory = Path(tempfile.mkdtemp(prefix="knot-", dir=workdir))
        self.secret = base64.b64encode(os.urandom(32)).decode()
        self.key = f"{ALGORITHM}:{KEY_NAME}:{self.secret}"  # the content of a Docker secret for the provider rfc2136
        self.server = f"{host.address}:{port}"  # for --opt server=
        self.process = None
        config = CONFIG.format(address=host.address, port=port, directory=self.directory, key_name=KEY_NAME,
                               algorithm=ALGORITHM, secret=self.secret,
                               actions="update, transfer" if transfers else "update",
                               restriction=only and RESTRICTION.format(only))
        (self.directory / "knot.conf").write_text(config + "".join(f"  - domain: {each}\n" for each in zones))
        for each in zones:
            (self.directory / f"{each}.zone").write_text(ZONE.format(address=host.address))

    def start(self) -> "Knot":
        with (self.directory / "log").open("a") as log:
            command = [*self.host.inside("net"), "/usr/sbin/knotd", "--config", self.directory / "knot.conf"]
            self.process = subprocess.Popen(command, stdout=log, stderr=log)
        wait_until(lambda: all(self._ask(each, "SOA").stdout for each in self.zones), 30, every=0.1, what=self.log)
        return self

    def stop(self) -> None:
        if self.process:
            self.process.terminate()
            self.process.wait()
            self.process = None

    def __enter__(self) -> "Knot":
        return self.start()

    def __exit__(self, *_) -> None:
        self.stop()

    def log(self) -> str:
        return (self.directory / "log").read_text()

    def _ask(self, name: str, kind: str) -> subprocess.CompletedProcess:
        command = ["kdig", f"@{self.host.address}", "-p", str(self.port), "+tcp", "+noall", "+answer", "+noidn",
                   "-q", name, "-t", kind]
        return subprocess.run([*self.host.inside("net"), *command], capture_output=True, text=True, timeout=60)

    def values(self, name: str, kind: str = "A") -> list[str]:
        """Returns the sorted values with which Knot answers, without the quotes of TXT and the final dot of CNAME."""
        done = self._ask(name, kind)
        assert done.returncode == 0, done.stderr
        rows = [line.split(None, 4) for line in done.stdout.splitlines() if line.strip()]
        return sorted(row[4].strip('"').rstrip(".") for row in rows if row[3] == kind)

    def update(self, *commands: str, zone: str | None = None) -> None:
        """Changes the zone with commands of nsupdate, such as "add www.example.test. 60 A 192.0.2.1"."""
        lines = [f"server {self.host.address} {self.port}", f"zone {zone or self.zones[0]}.",
                 f"key {ALGORITHM}:{KEY_NAME} {self.secret}", *commands, "send", ""]
        done = subprocess.run([*self.host.inside("net"), "knsupdate", "-v"], input="\n".join(lines),
                              capture_output=True, text=True, timeout=60)
        assert done.returncode == 0, done.stdout + done.stderr
