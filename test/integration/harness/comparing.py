"""The same CLI command on the engine itself and through droverd."""

import re

from harness import timing

# "51 seconds ago" and "Up Less than a second", with the padding that their length changes.
AGE_OR_PADDING = rb"(\d+|About an?|Less than a) (second|minute|hour)s?|(?<= ) +"


def same(direct, client, *args, blur=None, **kwargs):
    """Runs a command that changes nothing on both endpoints and wants the same outcome.

    `blur` is a pattern for what differs between two runs on the engine itself.
    """

    def outcome(done):
        texts = (done.stdout, done.stderr)
        if not timing.enforced:
            texts = [re.sub(AGE_OR_PADDING, b"", text) for text in texts]
        return done.returncode, *(re.sub(blur, b"", text) if blur else text for text in texts)

    # Between the two calls, "51 seconds ago" may become 52. The gate ignores ages instead of retrying.
    for attempt in range(3 if timing.enforced else 1):
        wanted = direct.cli(*args, **kwargs)
        got = client.cli(*args, **kwargs)
        if outcome(got) == outcome(wanted):
            return wanted
    assert outcome(got) == outcome(wanted)
