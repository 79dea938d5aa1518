"""A container that floods its log, and is then replaced."""

import time

import yaml

from building import await_state
from choices import host_of_whole_cluster
from planning import action
from verdicts import Violation


def start_logger(world, via, script):
    service = {"image": "${REGISTRY}/app:1", "init": True, "command": ["sh", "-c", f"{script}; exec sleep 1d"]}
    text = yaml.safe_dump({"services": {"logger": service}})
    world.shell.run(f"mkdir -p noisy && cat >noisy/compose.yaml <<'END'\n{text}END")
    world.shell.run(f"(cd noisy && on {via} docker compose up --detach)")


@action(via=host_of_whole_cluster)
def flood_log(world, via):
    mark = f"panic-{len(world.shell.lines)}"

    def await_mark(command, what):
        await_state(world, "logs", lambda: world.shell.query(f"on {via} docker {command}").out,
                    lambda text: mark in text, what)

    start_logger(world, via, f"head -c 30000000 /dev/urandom | base64 -w 1000; echo {mark}")
    await_mark("logs --tail 1 noisy-logger-1", "the flood must end")
    began = time.monotonic()
    start_logger(world, via, "true")
    if (took := time.monotonic() - began) > world.patience:
        raise Violation("logs", f"the deploy took {took:.0f} s")
    await_mark("drover logs --previous --stack noisy --grep ^panic", "the last line must be kept")
    world.shell.run(f"(cd noisy && on {via} docker compose down)")
