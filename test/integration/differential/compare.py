"""Finds the differences between the results of two sides, and looks them up in differences.yml."""

import difflib
import fnmatch
import json
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

import yaml

from differential.normalize import CREATED, Fields
from differential.script import FOLDER, Step


@dataclass(frozen=True)
class Difference:
    command: str
    text: str  # "FIELD: SWARM MODE'S VALUE -> DROVER'S VALUE"


@dataclass(frozen=True)
class Known:
    """One pattern of an entry in differences.yml."""

    commands: tuple[str, ...]
    text: str

    def covers(self, difference: Difference) -> bool:
        return matches(difference.text, self.text) and any(matches(difference.command, each) for each in self.commands)


def matches(text: str, pattern: str) -> bool:
    """Only `*` is special in a pattern."""
    return fnmatch.fnmatchcase(text, pattern.replace("[", "[[]").replace("?", "[?]"))


def known_differences(engine_version: str) -> list[Known]:
    sections = yaml.safe_load((FOLDER / "differences.yml").read_text())
    entries = [*sections["intended"], *sections["defects"]]
    assert all(entry["reason"] for entry in entries)
    major = int(engine_version.split(".")[0])
    entries = [entry for entry in entries if entry.get("since_engine", 0) <= major]
    return [Known(tuple(entry["commands"]), text) for entry in entries for text in entry["differences"]]


def differing_lines(field: str, swarm: list[str], drover: list[str]) -> Iterator[str]:
    for line in difflib.ndiff(swarm, drover):
        if line.startswith("- "):
            yield f"{field}: {line[2:]} -> (none)"
        elif line.startswith("+ "):
            yield f"{field}: (none) -> {line[2:]}"


def differing_fields(swarm: Fields, drover: Fields) -> Iterator[str]:
    both = swarm | drover
    # An object that only one side created is one difference, not one for each of its fields.
    one_sided = tuple(f"{field}." for field in swarm.keys() ^ drover.keys() if both[field] == CREATED)
    for field in sorted(each for each in both if not each.startswith(one_sided)):
        if field in ("stdout", "stderr"):
            yield from differing_lines(field, swarm.get(field, []), drover.get(field, []))
            continue
        theirs, ours = (json.dumps(each[field]) if field in each else "(none)" for each in (swarm, drover))
        if theirs != ours:
            yield f"{field}: {theirs} -> {ours}"


def compare(steps: Sequence[Step], swarm: Sequence[Fields], drover: Sequence[Fields]) -> list[Difference]:
    return [
        Difference(step.line, text)
        for step, theirs, ours in zip(steps, swarm, drover, strict=True)
        for text in differing_fields(theirs, ours)
    ]
