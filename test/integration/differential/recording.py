"""Results of swarm mode, stored in recorded/ for the gate."""

import json
from collections.abc import Sequence
from typing import Optional

from differential.normalize import Fields
from differential.script import FOLDER, Step

RECORDED = FOLDER / "recorded"


def save(scenario: str, versions: dict[str, str], steps: Sequence[Step], results: Sequence[Fields]) -> None:
    content = {
        "versions": versions,
        "steps": [{"command": step.line, "result": result} for step, result in zip(steps, results, strict=True)],
    }
    (RECORDED / f"{scenario}.json").write_text(json.dumps(content, indent=1, sort_keys=True) + "\n")


def load(scenario: str, versions: dict[str, str], steps: Sequence[Step]) -> Optional[list[Fields]]:
    """Returns None if the scenario was recorded with other versions of the CLI or the engine."""
    content = json.loads((RECORDED / f"{scenario}.json").read_text())
    commands = [each["command"] for each in content["steps"]]
    assert commands == [step.line for step in steps], f"{scenario} has changed; record it with DROVER_TEST_RECORD=1"
    return [each["result"] for each in content["steps"]] if content["versions"] == versions else None
