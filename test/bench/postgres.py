"""PostgreSQL on the first host of a lab, for test/bench/storage and test/bench/routine."""

import re
import subprocess
import sys
import time
from pathlib import Path

from hosts import Hosts

sys.path.append(str(Path(__file__).resolve().parents[1] / "integration"))
from harness import standins  # noqa: E402

IMAGE = "standin/postgres"
# The image lacks LLVM, which a large query would load.
SERVER = "initdb --auth=trust --no-locale /data && exec postgres -D /data -k /tmp -c jit=off"
CLIENT = ("--host=127.0.0.1", "--username=postgres")
MIB_PER_SCALE = 15


class Postgres:
    """A server with default settings, apart from JIT. Its container and its volume are both named `name`."""

    def __init__(self, lab: Hosts, name: str, *options: str) -> None:
        self.name = name
        self.command = ["/usr/bin/docker", "-H", f"unix://{lab.socket(1)}"]
        standins.postgres(self, IMAGE)
        self.docker("run", "-d", "--init", f"--name={name}", f"-v={name}:/data", f"--env=SERVER={SERVER}", *options,
                    IMAGE, "sh", "-c", 'chown postgres /data; exec su postgres -c "export PATH=$PATH; $SERVER"')
        ready = [*self.command, "exec", name, "psql", *CLIENT, "-c", "SELECT"]
        for _ in range(120):
            if subprocess.run(ready, capture_output=True).returncode == 0:
                return
            time.sleep(0.5)
        raise SystemExit("PostgreSQL does not start")

    def docker(self, *args: str, timeout: float | None = None) -> str:
        result = subprocess.run([*self.command, *args], capture_output=True, text=True, timeout=timeout)
        if result.returncode != 0:
            raise SystemExit(f"docker {' '.join(args)}: {result.stderr}")
        return result.stdout

    def fill(self, mib: int) -> None:
        self.docker("exec", self.name, "pgbench", *CLIENT, "--initialize", "--init-steps=dtGp",
                    f"--scale={max(mib // MIB_PER_SCALE, 1)}", "postgres")

    def start_load(self) -> None:
        """pgbench writes as fast as it can, until the container ends."""
        load = ("--no-vacuum", "--client=4", "--time=86400")
        self.docker("exec", "-d", self.name, "pgbench", *CLIENT, *load, "postgres")

    def transactions(self) -> int:
        return int(self.docker("exec", self.name, "psql", *CLIENT, "-qAtc", "SELECT count(*) FROM pgbench_history"))

    def size(self) -> int:
        """Returns the bytes of its volume."""
        return int(re.split(r"\s", self.docker("exec", self.name, "du", "-sk", "/data"))[0]) * 1024
