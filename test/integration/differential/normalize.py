"""Replaces what differs between two runs of the same command: IDs, times, addresses and progress. Pure."""

import json
import re
from collections.abc import Iterable
from typing import Any

# A flattened JSON document: {"Spec.Mode.Replicated.Replicas": 1}.
Fields = dict[str, Any]

# Values that stand for what happened to an object or a field.
CREATED, REMOVED = "(created)", "(removed)"

PLACEHOLDERS = [
    (re.compile(pattern), placeholder)
    for pattern, placeholder in (
        (r"(?s)-----BEGIN [A-Z ]+-----.*?-----END [A-Z ]+-----", "PEM"),
        (r"(?<=Issuer Public Key:)[ \t]+\S+", " KEY"),
        (r"SWMTKN-[\w-]+", "TOKEN"),
        (r"SWMKEY-1-[\w+/]{20,}", "KEY"),
        (r"\b([0-9a-f]{64}|[0-9a-z]{25})\b", "ID"),
        (r"\b20\d\d-\d\d-\d\d[T ][\d:.]+(Z| \+0000 (?i:utc))", "TIME"),
        (r"(?i)(less than a|about an?|\d+) (second|minute)s? ago", "AGO"),
        # commands.txt chooses addresses outside these ranges, so that those are compared.
        (r"\b(10|172)(\.\d+){3}\b", "IP"),
        (r"\b([0-9a-f]{2}:){5}[0-9a-f]{2}\b", "MAC"),
        (r"\x1b\[\d*[A-Z]", ""),
        # A recording must hold on every machine.
        (r"(CPUs|Memory):\s+[1-9][\d.]*(\wiB)?\n(?=\s+Memory:|Plugins:)", r"\1: ANY\n"),
        (r"\b(x86_64|aarch64)\b", "ARCHITECTURE"),
    )
]

# Lines of a progress display. Their number and order depend on timing.
PROGRESS = re.compile(
    r"(overall|job) progress:|active tasks:|\d+/\d+:|ID:( [a-z]+)?$|verify: Waiting|rollback: "
    r"|desired root digest:|rotated (TLS|CA) certificates:"
)

# Fields whose values are drawn at random, count changes, or depend on the machine.
ARBITRARY = re.compile(r"\.Index$|\.CertIssuer(Subject|PublicKey)$|vxlanid_list$|\.Description\.Resources\.")


class Normalizer:
    def __init__(self, names: dict[str, str]) -> None:
        """`names` maps texts, such as a host's name and address, to their placeholders."""
        self._names = dict(names)

    def learn(self, ids: Iterable[str]) -> None:
        """Registers IDs. No pattern can tell their 12-character form from a word."""
        self._names |= {each[:12]: "ID" for each in ids if len(each) > 12}

    def text(self, text: str) -> str:
        text = re.sub(r"[\w.-]*\w", lambda word: self._names.get(word[0], word[0]), text)
        for pattern, placeholder in PLACEHOLDERS:
            text = pattern.sub(placeholder, text)
        return re.sub(r"[0-9a-z-]+", lambda word: self._names.get(word[0], word[0]), text)

    def lines(self, output: str) -> list[str]:
        """Returns the lines without progress, and without padding, which depends on the replaced values."""
        lines = (" ".join(line.split()) for line in self.text(output).splitlines())
        return [line for line in lines if line and not PROGRESS.match(line)]

    def fields(self, value: Any, path: str) -> Fields:
        if isinstance(value, (dict, list)) and value:
            members = value.items() if isinstance(value, dict) else enumerate(value)
            found: Fields = {}
            for key, member in members:
                found |= self.fields(member, f"{path}.{self.text(str(key))}")
            return found
        if value and ARBITRARY.search(path):
            return {path: "ANY"}
        return {path: self.text(value) if isinstance(value, str) else value}

    def output(self, output: str, path: str) -> Fields:
        """Returns the fields of an inspected object, or else the lines as one field."""
        if output.startswith("[\n"):
            return self.fields(json.loads(output), path)
        return {path: self.lines(output)} if output else {}
