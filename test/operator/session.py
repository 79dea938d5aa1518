"""Runs one sequence of steps on a new cluster."""

import math
import shutil
import time
from dataclasses import dataclass
from pathlib import Path

import invariants
from applications import APPLICATIONS
from shell import Shell
from verdicts import Skipped, Violation
from world import HOSTS, World

DIAGNOSES = ("docker node ls", "docker ps --all", "docker service ls", "docker drover stack ls",
             "docker drover lb ls", "docker drover volume ls", "docker drover alert ls --all",
             "docker service ls --quiet | on {via} xargs -r docker service ps --no-trunc")


@dataclass
class Outcome:
    performed: int = 0
    skipped: int = 0
    violation: str | None = None


def run(title, steps, lab, patience, results):
    """Prints each step. After a violation, prints a script, and saves it with the logs in the directory `results`."""
    builds = any(APPLICATIONS[each.arguments["app"]].builds_from for each in steps if "app" in each.arguments)
    shell = Shell(lab, timeout=max(180, 4 * patience), builds=builds)
    outcome, world = Outcome(), None
    try:
        world = World(shell, lab, patience)
        for number, step in enumerate(steps, 1):
            began = time.monotonic()
            try:
                outcome.performed += 1
                perform(world, step, number)
                note = f"{time.monotonic() - began:.1f} s"
            except Skipped as reason:
                outcome.performed -= 1
                outcome.skipped += 1
                note = f"skipped: {reason}"
            except Violation as violation:
                outcome.violation = f"{title}, step {number} ({step}): VIOLATION of {violation}"
                report(world, outcome.violation, results)
                break
            print(f"{title}, step {number}: {step} ({note})", flush=True)
    finally:
        if world:
            world.observer.close()
        shell.query("stop_cluster")
    return outcome


def perform(world, step, number):
    world.shell.record(f"\nstep {step}")
    world.shell.transcript.append(f"\n=== {time.strftime('%T')} step {number}: {step}\n")
    step.action.perform(world, **step.arguments)
    hosts = world.live_hosts()
    via = hosts[number % len(hosts)]
    began = time.monotonic()
    try:
        invariants.check(world, via)
    finally:
        world.shell.record(f"sleep {math.ceil(time.monotonic() - began)}; look {via} {' '.join(world.deployments)}")


def report(world, summary, results):
    shutil.rmtree(results, ignore_errors=True)
    results.mkdir(parents=True)
    file = results / "repeat.sh"
    script = world.shell.script(f"{summary}\n\nTo repeat this with the observer: test/operator/run --replay {file}")
    file.write_text(script)
    file.chmod(0o755)
    for host in HOSTS:
        for log in Path(f"/run/drover-lab/{world.lab}/{host}").glob("*.log"):
            shutil.copy(log, results / f"{log.stem}-{host}.log")
    via = world.live_hosts()[0]
    for command in DIAGNOSES:
        world.shell.attempt(f"on {via} timeout 30 {command.format(via=via)}")
    (results / "transcript.log").write_text("".join(world.shell.transcript))
    print(f"{summary}\n\n{script}\nThe script and the logs are in {results}.", flush=True)
