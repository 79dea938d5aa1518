"""What the shipped providers share: the protocol of docs/reference/providers.md, secrets and record sets."""

from __future__ import annotations  # RHEL 9 has Python 3.9

import contextlib
import importlib
import json
import re
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Callable

Json = dict[str, Any]

RECORD_TYPES = ("A", "AAAA", "CNAME", "TXT")
FOREIGN = "(foreign)"


class Failure(Exception):
    """An error whose message is meant for the user."""

    status = 1


class Throttled(Failure):
    status = 75


@dataclass
class Option:
    name: str
    description: str
    default: str = ""
    required: bool = False


@dataclass
class Provider:
    kind: str
    description: str
    options: list[Option]
    secret: str
    verbs: dict[str, Callable[[Json], Json]]
    other_options: bool = False
    secret_required: bool = False
    # Turns an exception of a library into a message for the user.
    explain: Callable[[Exception], Failure] = lambda error: Failure(f"{type(error).__name__}: {error}")

    def main(self) -> None:
        try:
            # Some libraries print to standard output.
            with contextlib.redirect_stdout(sys.stderr):
                response = self._respond(sys.argv[1:])
        except Exception as error:
            failure = error if isinstance(error, Failure) else self.explain(error)
            print(*str(failure).split(), file=sys.stderr)
            sys.exit(failure.status)
        print(json.dumps(response))

    def _respond(self, arguments: list[str]) -> Json:
        if arguments == ["options"]:
            options = [{key.title(): value for key, value in vars(each).items()} for each in self.options]
            return {"Kind": self.kind, "Description": self.description, "Options": options,
                    "OtherOptions": self.other_options, "Secret": self.secret, "SecretRequired": self.secret_required}
        if len(arguments) != 1 or arguments[0] not in self.verbs:
            raise Failure(f"usage: {Path(sys.argv[0]).name} options|{'|'.join(self.verbs)} <REQUEST")
        return self.verbs[arguments[0]](self._request())

    def _request(self) -> Json:
        try:
            request = json.loads(sys.stdin.buffer.read().decode(errors="replace"))
        except ValueError:
            request = None
        if not isinstance(request, dict) or request.get("Version") != 1:
            raise Failure("standard input must be a JSON object with Version 1")
        options = {name: value.strip() for name, value in request["Options"].items()}
        for each in self.options:
            options[each.name] = options.get(each.name) or each.default
            if each.required and not options[each.name]:
                raise Failure(f"option {each.name} is missing; add --opt {each.name}=VALUE")
        return {**request, "Options": options}


def load(module: str, package: str) -> Any:
    """Imports a library late, so that the verb `options` works without it."""
    try:
        return importlib.import_module(module)
    except ImportError as error:
        raise Failure(f"{error}; install the package {package} on every node") from None


def save_state(state: str) -> None:
    Path("state.new").write_text(state)
    Path("state.new").rename("state")


def secret_lines(secret: str) -> list[str]:
    if "\0" in secret:
        raise Failure("the secret is binary or UTF-16; save the file as UTF-8, and create the secret again")
    return [line.strip() for line in secret.replace("\ufeff", "").splitlines()]


_ASSIGNMENT = re.compile(r"""(?:export\s+|set\s+|\$env:)? (?P<key>[a-z_][\w-]*) \s*=\s*
                             (?: "(?P<double>[^"]*)";? | '(?P<single>[^']*)';? | (?P<bare>(?!["'“”‘’\s]).*?) )
                             (?:\s+\#.*)?""", re.IGNORECASE | re.VERBOSE)


def parse_secret(secret: str) -> dict[str, str]:
    """Reads KEY=VALUE lines of a shell script, an env file or an INI file. Keys are returned in upper case."""
    sections: dict[str, dict[str, str]] = {}
    section = "default"
    for number, line in enumerate(secret_lines(secret), 1):
        if not line or line.startswith(("#", ";")):
            continue
        if header := re.fullmatch(r"\[\s*(.+?)\s*\](\s*[#;].*)?", line):
            section = header[1]
            continue
        match = _ASSIGNMENT.fullmatch(line)
        if not match:
            raise Failure(f"line {number} of the secret must have the form KEY=VALUE, with plain, matching quotes")
        value = match["double"] or match["single"] or match["bare"] or ""
        if sections.setdefault(section, {}).setdefault(match["key"].upper().replace("-", "_"), value) != value:
            raise Failure(f"line {number} of the secret repeats a key with another value; remove one of the lines")
    if len(sections) > 1 and "default" not in sections:
        raise Failure("the secret has several [sections]; keep only the one to use")
    return next(iter(sections.values())) if len(sections) == 1 else sections.get("default", {})


def is_listed(name: str, kind: str, zone: str) -> bool:
    """Other types below the apex tell droverd of delegations, and of names that cannot become a CNAME."""
    return kind in RECORD_TYPES or (name != zone and kind not in ("RRSIG", "NSEC"))


def plain_name(name: str) -> str:
    return name.lower().rstrip(".")


def unescape(text: str, base: int) -> str:
    """Resolves the escapes of a zone file. Their three digits are decimal in RFC 1035, and octal at Route 53."""
    def resolve(match: re.Match[bytes]) -> bytes:
        return bytes([int(match[1], base) % 256]) if len(match[1]) == 3 else match[1]

    return re.sub(rb"\\([0-%d]{3}|.)" % (base - 1), resolve, text.encode()).decode(errors="replace")


def unquote_txt(value: str, base: int) -> str:
    """Joins the quoted strings of a TXT record. Any other text is returned as it is."""
    string = r'"((?:[^"\\]|\\.)*)"'
    if not re.fullmatch(rf"(?:{string}\s*)+", value):
        return value
    return unescape("".join(re.findall(string, value)), base)


def quote_txt(value: str, base: int) -> str:
    """Splits the text into quoted strings of at most 255 bytes."""
    def escape(byte: int) -> str:
        if not 32 <= byte < 127:
            return "\\" + format(byte, "03o" if base == 8 else "03d")
        return "\\" + chr(byte) if byte in b'"\\' else chr(byte)

    data = value.encode()
    return " ".join('"' + "".join(map(escape, data[at:at + 255])) + '"' for at in range(0, len(data) or 1, 255))


def by_key(sets: list[Json]) -> dict[tuple[str, str], Json]:
    return {(each["Name"], each["Type"]): each for each in sets}


def check_before(change: Json, current: dict[tuple[str, str], Json]) -> None:
    """Fails unless the record sets that the change covers have the values of its `Before`."""
    before = by_key(change["Before"])
    for key in before | by_key(change["After"]):
        if values_of(current, key) != values_of(before, key):
            raise Failure(f"the {key[1]} records of {key[0]} changed after the zone was listed")


def values_of(sets: dict[tuple[str, str], Json], key: tuple[str, str]) -> set[str]:
    return set(sets[key]["Values"]) if key in sets else set()
