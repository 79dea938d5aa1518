"""Time limits of the tests. The gate does not enforce them; `test/run full` does."""

import contextlib
import time
from collections.abc import Iterator

# The gate's only limit, in seconds. It detects a hang, not a slow machine.
PATIENCE = 60

# conftest.py clears this for `pytest --gate`.
enforced = True


def limit(seconds: float) -> float:
    """Returns how long to wait for an outcome that is promised within `seconds`."""
    return seconds if enforced else max(seconds, PATIENCE)


@contextlib.contextmanager
def within(seconds: float) -> Iterator[None]:
    """Fails if the block takes `seconds` or longer, where limits are enforced."""
    start = time.monotonic()
    yield
    took = time.monotonic() - start
    assert not enforced or took < seconds, f"took {took:.3f} s, the limit is {seconds} s"
