"""Lists of test cases in selections/: which are in the gate, and which need Engine 20.10.

A line is a pattern for `FILE::TEST[PARAMETERS]` in which only `*` is special. `#` starts a comment.
"""

import re
from collections.abc import Iterable
from pathlib import Path

FOLDER = Path(__file__).resolve().parents[1] / "selections"


class Selection:
    def __init__(self, name: str) -> None:
        self.path = FOLDER / f"{name}.txt"
        lines = (re.sub(r"(^|\s)#.*", "", line).strip() for line in self.path.read_text().splitlines())
        self._patterns = {line: re.compile(re.escape(line).replace(r"\*", ".*")) for line in lines if line}

    def __contains__(self, case: str) -> bool:
        return any(pattern.fullmatch(case) for pattern in self._patterns.values())

    def unused(self, cases: Iterable[str]) -> list[str]:
        """Returns the lines that match none of `cases`."""
        cases = list(cases)
        return [line for line, pattern in self._patterns.items() if not any(map(pattern.fullmatch, cases))]
