"""Reads commands.txt."""

import re
import shlex
from dataclasses import dataclass
from pathlib import Path
from typing import Optional

FOLDER = Path(__file__).parent
STEP = re.compile(r"(?:(?P<host>\d): )?(?P<command>.+?)(?: <<< (?P<input>.+?))?(?: ~> (?P<awaited>.+))?")


@dataclass(frozen=True)
class Step:
    line: str
    host: int  # counted from 1
    words: tuple[str, ...]  # the arguments of `docker`
    input: str
    awaited: Optional[str]  # the output to poll for


def parse_step(line: str) -> Step:
    found = STEP.fullmatch(line)
    assert found, line
    words = tuple(shlex.split(found["command"]))
    return Step(line, int(found["host"] or 1), words, found["input"] or "", found["awaited"])


def scenarios() -> dict[str, list[Step]]:
    found: dict[str, list[Step]] = {}
    for line in (FOLDER / "commands.txt").read_text().splitlines():
        if line.startswith("["):
            steps = found.setdefault(line.strip("[]"), [])
        elif line and not line.startswith("#"):
            steps.append(parse_step(line))
    return found
