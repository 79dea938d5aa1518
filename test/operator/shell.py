"""Runs the commands of actions in bash, and records them as a script that repeats the run."""

import os
import shlex
import signal
import subprocess
from dataclasses import dataclass
from pathlib import Path

from harness import toolchain
from harness.droverd import BINARY
from verdicts import Violation

FUNCTIONS = Path(__file__).resolve().with_name("cluster.sh")


@dataclass(frozen=True)
class Result:
    status: int
    out: str
    err: str

    def __str__(self):
        return f"exit status {self.status}:\n" + "\n".join((self.out + self.err).splitlines()[-12:])


class Shell:
    """Each command runs in a new bash, in $WORK, with the functions of cluster.sh."""

    def __init__(self, lab, timeout, builds):
        """`builds` gives the lab what builds in stacks need."""
        self.timeout = timeout
        self.variables = {
            "LAB": lab,
            "DROVERD": str(BINARY),
            "DOCKERD": (toolchain.lab_options() or [toolchain.LEGACY_DOCKERD])[-1],
            "PLUGINS": toolchain.TOOLS / "cli-plugins" if toolchain.IS_CURRENT else "",
            "BUILDS": "yes" if builds and toolchain.IS_CURRENT else "",
            "PATH": toolchain.CLIENT_PATH,
        }
        self.lines = []
        self.transcript = []

    def query(self, command):
        """Runs a command that changes nothing, and so does not belong in the script."""
        script = f'source {shlex.quote(str(FUNCTIONS))}; cd "$WORK" 2>/dev/null\n{command}'
        with subprocess.Popen(["bash", "-c", script], env={"LANG": "C.UTF-8", **self.variables}, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              start_new_session=True) as process:
            try:
                out, err = process.communicate(timeout=self.timeout)
            except BaseException as error:
                os.killpg(process.pid, signal.SIGKILL)
                if not isinstance(error, subprocess.TimeoutExpired):
                    raise
                result = Result(-signal.SIGKILL, *process.communicate())
                raise Violation("command", f"`{command}` did not return in {self.timeout} s; {result}") from None
        return Result(process.returncode, out, err)

    def attempt(self, command):
        """Runs and records a command that may fail."""
        self.record(command)
        self.transcript.append(f"$ {command}\n")
        result = self.query(command)
        self.transcript.append(result.out + result.err + (f"[exit status {result.status}]\n" if result.status else ""))
        return result

    def run(self, command):
        """Runs and records a command that must succeed."""
        result = self.attempt(command)
        if result.status != 0:
            raise Violation("command", f"`{command}` failed with {result}")
        return result

    def record(self, line):
        self.lines.append(line)

    def script(self, comment):
        variables = " ".join(f"{name}={shlex.quote(str(value))}" for name, value in self.variables.items())
        return "\n".join([
            "#!/bin/bash",
            *(f"# {line}".rstrip() for line in comment.splitlines()),
            f"export {variables}",
            f"source {shlex.quote(str(FUNCTIONS))}",
            "trap stop_cluster EXIT",
            *self.lines,
            "",
        ])
