"""Decides whether rows of a protected application were once committed together.

The application appends each row to its log, and then to its data. A timeline is the whole log up to a rollback or
the loss of a volume, or up to now. Every state that the volumes have had is therefore the start of a timeline.
"""

import math
import time
from dataclasses import dataclass

from client import ERRORS
from verdicts import Violation


@dataclass(frozen=True)
class Timeline:
    log: list
    ended_at: float


def starts_with(rows, start):
    return rows[:len(start)] == start


def describe(rows):
    return f"{len(rows)} rows that end with {rows[-3:]}"


def check_live_volumes(world, app, entry):
    """The application keeps writing, so the data is compared with the log before and after it."""
    before, data, after = (world.observer.read_file(app.name, entry, file) for file in ("log", "rows", "log"))
    if not starts_with(data, before[:-1]) or not starts_with(after, data):
        raise Violation("data", f"the volumes of {app.name} are from different times: its data has {describe(data)}, "
                                f"and its log has {describe(after)}")


def live_log(world, app):
    """Waits until the application responds."""
    deadline = time.monotonic() + world.patience
    while True:
        try:
            return world.observer.read_file(app.name, world.entries(app.name)[0], "log")
        except ERRORS as error:
            if time.monotonic() > deadline:
                raise Violation("data", f"the log of {app.name} cannot be read: {error!r}") from None
        time.sleep(0.5)


def require_committed(world, deployment, kind, subject, data, log, since):
    """Requires that `data` and `log` are a state that the volumes had at the Unix time `since` or later."""
    if data not in (log, log[:-1]):
        raise Violation(kind, f"{subject} is torn: its data has {describe(data)}, and its log has {describe(log)}")
    current = Timeline(live_log(world, deployment.app), math.inf)
    matching = [each for each in (*deployment.protection.timelines, current)
                if each.ended_at >= since and starts_with(each.log, log)]
    if not matching:
        raise Violation(kind, f"{subject} has {describe(log)}, which were not committed together at its time")
    times = world.observer.acknowledged_at
    missing = min(([row for row in each.log[len(log):] if times.get(row, math.inf) < since] for each in matching),
                  key=len)
    if missing:
        raise Violation(kind, f"{subject} lacks {describe(missing)}, which were acknowledged up to "
                              f"{since - times[missing[0]]:.1f} s before its time")


def end(deployment, log):
    deployment.protection.timelines.append(Timeline(log, time.time()))


def resume(world, deployment):
    """Returns the rows with which the current timeline began, and accepts the loss of all other earlier rows.

    The caller checks that they are the rows that its command has promised.
    """
    protection = deployment.protection
    earlier = {row for each in protection.timelines for row in each.log}
    kept = [row for row in live_log(world, deployment.app) if row in earlier]
    protection.discarded = earlier - set(kept)
    return kept
