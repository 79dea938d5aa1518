"""A user's own machine: a Docker configuration with the plugin, and at first no context and no daemon."""

import json
import subprocess
import tempfile
from pathlib import Path

from harness.droverd import PLUGIN
from harness.endpoint import Endpoint
from harness.terminal import Terminal
from harness.toolchain import CLIENT_PATH


class Laptop:
    def __init__(self, workdir):
        self.home = Path(tempfile.mkdtemp(prefix="u", dir=workdir))
        (self.home / "cli-plugins").mkdir()
        (self.home / "cli-plugins/docker-drover").symlink_to(PLUGIN)
        (self.home / "bin").mkdir()
        # Keeps the Docker CLI away from the default socket of the machine that runs the tests.
        no_daemon = Endpoint(f"unix://{self.home}/no-daemon.sock", self.home, path=f"{self.home}/bin:{CLIENT_PATH}")
        self.variables = no_daemon.env()

    def env(self):
        return self.variables

    def use(self, context):
        self.docker("context", "use", context)
        self.variables.pop("DOCKER_HOST", None)

    def install(self, name, script):
        """Puts a program first on the PATH."""
        (self.home / "bin" / name).write_text(script)
        (self.home / "bin" / name).chmod(0o755)

    def run(self, *args, status=0, input="", env=None):
        """Runs `docker ARGS`, and returns stdout and stderr. A `status` of None accepts any."""
        done = subprocess.run(["docker", *map(str, args)], input=input, env=self.variables | (env or {}),
                              cwd=self.home, capture_output=True, text=True, timeout=120)
        print(f"$ docker {' '.join(map(str, args))}\n{done.stdout}{done.stderr}", end="")
        assert status in (None, done.returncode), f"exit status {done.returncode}: {done.stdout}{done.stderr}"
        return done.stdout, done.stderr

    def docker(self, *args, **options):
        return self.run(*args, **options)[0].rstrip("\n")

    def error(self, *args, status=1, **options):
        return self.run(*args, status=status, **options)[1]

    def login(self, *args, password, **options):
        return self.run("drover", "login", *args, "--password-stdin", input=password + "\n", **options)

    def terminal(self, *args):
        return Terminal(self, *map(str, args), columns=200)

    def whoami(self, context=None, **options):
        flags = ("--context", context) if context else ()
        return json.loads(self.docker(*flags, "drover", "whoami", "--format", "json", **options))

    def contexts(self):
        """Returns the names of the stored contexts."""
        return sorted(json.loads(file.read_text())["Name"] for file in self.home.glob("contexts/meta/*/meta.json"))
