"""Previews of a stack from Git, which must stay apart from it."""

from dataclasses import replace

import invariants
from applications import response_of
from building import await_state
from choices import built_from, host_of_whole_cluster, one_of
from client import ERRORS
from deploying import deployment_of, next_source, write_files
from planning import action
from reports import listed
from verdicts import Violation

BRANCH = "preview/next"
LISTING_SECONDS = 60  # between the leader's listings of the branches


@action(weight=2, app=built_from("git"), end=one_of("rm", "delete-branch"), via=host_of_whole_cluster)
def try_preview(world, app, end, via):
    """A branch gets a preview with its own host name and rows, which is then removed with its volume."""
    deployment = deployment_of(world, app)
    name, release, entries = f"{app}-preview", next_source(deployment), world.entries(app)
    command = f"on {via} docker drover stack preview"
    write_files(world, deployment.app, release, BRANCH)
    world.shell.run(f"{command} enable {app} --set APP={name} --set HOST={name}.test")
    stack = world.shell.run(f"{command} add {app} --ref {BRANCH}").out.split()[-1]
    expected = response_of(replace(deployment.app, name=name), release)
    await_state(world, "version", lambda: world.observer.probe({name: entries})[name],
                lambda responses: set(responses.values()) == {expected}, f"the preview must serve {expected!r}")
    check_apart(world, app, name, entries[0])
    invariants.check_untouched(world, app)

    if end == "rm":
        world.shell.run(f"{command} rm --force {app} --ref {BRANCH}")
    world.shell.run(f"repository {app} branch --delete --force {BRANCH}")
    await_state(world, "preview", lambda: remains(world, stack, via), lambda found: not found,
                f"nothing of {stack} may remain", seconds=0 if end == "rm" else LISTING_SECONDS)
    world.shell.run(f"{command} disable --force {app}")


def check_apart(world, app, name, entry):
    for reader, writer in ((name, app), (app, name)):
        try:
            rows = set(world.observer.read_file(reader, entry, "rows"))
        except ERRORS as error:
            raise Violation("data", f"the rows of {reader} cannot be read through {entry}: {error!r}") from None
        if shared := rows & world.observer.rows[writer].copy():
            raise Violation("preview", f"{reader} has {len(shared)} rows of {writer}")


def remains(world, stack, via):
    names = [each["Name"] for each in listed(world, via, "drover stack ls")]
    for host in world.live_hosts():
        for command in ("ps --all --format '{{.Names}}'", "volume ls --quiet"):
            names += world.shell.query(f"on_engine {host} docker {command}").out.split()
    return [each for each in names if each.startswith(stack)]
