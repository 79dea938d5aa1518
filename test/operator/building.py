"""What the actions on builds share: settings, the choice of the builder, and the state of builds."""

import contextlib
import math
import time

from reports import listed
from verdicts import Violation


def await_state(world, kind, look, is_reached, what, seconds=0):
    """Returns the first result of `look` that is wanted. `seconds` is how long the product may take by design."""
    began = time.monotonic()
    try:
        while not is_reached(state := look()):
            if time.monotonic() > began + seconds + world.patience:
                raise Violation(kind, f"{what}, but the state is {state}")
            time.sleep(0.3)
        return state
    finally:
        world.shell.record(f"sleep {math.ceil(time.monotonic() - began)}  # {what}")


@contextlib.contextmanager
def configured(world, hosts, flag):
    """droverd has the flag on these hosts. After a violation it keeps the flag, so that the report shows that state."""
    for host in hosts:
        world.shell.run(f"reconfigure {host} {flag}")
    yield
    for host in hosts:
        world.shell.run(f"reconfigure {host}")


@contextlib.contextmanager
def preferred_builder(world, host, via):
    world.shell.run(f'on {via} docker node update --label-add io.drover.builder=true "$LAB-{host}"')
    yield
    world.shell.run(f'on {via} docker node update --label-rm io.drover.builder "$LAB-{host}"')


def head(world, app):
    return world.shell.query(f"repository {app} rev-parse main").out.strip()


def builds(world, app, via):
    return listed(world, via, f"drover stack builds {app}")


def revisions(world, app, via):
    return listed(world, via, f"drover stack history {app}")


def await_build(world, app, via, commit, state, hosts, reason="", seconds=0):
    """Waits until the build of the commit has that state on one of `hosts`, or on no node if there are none."""
    nodes = [world.node_name(host) for host in hosts] or [""]
    await_state(world, "build", lambda: [each for each in builds(world, app, via) if each["Commit"] == commit],
                lambda found: any(each["State"] == state and each["Node"] in nodes and reason in each["Error"]
                                  for each in found),
                f"the build of {commit[:12]} must have the state {state} on one of {nodes}"
                + (f", with {reason!r}" if reason else ""), seconds)


@contextlib.contextmanager
def changing_nothing(world, deployment, via):
    """The stack gets no revision, and no build is left running."""
    app = deployment.app.name
    before = {each["Number"] for each in revisions(world, app, via)}
    yield
    if added := [each for each in revisions(world, app, via) if each["Number"] not in before]:
        raise Violation("build", f"a failed build has given {app} the revisions {added}")
    await_state(world, "build", lambda: builds(world, app, via),
                lambda found: all(each["State"] != "running" for each in found), f"no build of {app} may run")


def require_reason(result, reason):
    if result.status == 0 or reason not in result.out + result.err:
        raise Violation("build", f"the deploy must fail with {reason!r}, but it ended with {result}")
