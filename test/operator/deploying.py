"""Writes an application's files, deploys them, and records what the exit status promises."""

import re
from dataclasses import replace

from applications import Data, compose_file, dockerfile
from verdicts import Skipped, Violation


def deployment_of(world, name):
    if name not in world.deployments or name in world.down:
        raise Skipped(f"{name} does not run")
    return world.deployments[name]


def next_release(deployment, **changes):
    return replace(deployment.release, variable=deployment.release.variable + 1, **changes)


def next_source(deployment, **changes):
    """Returns a release that differs only in what is built, and has a page that no earlier build has had."""
    deployment.last_page = max(deployment.last_page, deployment.release.page) + 1
    return replace(deployment.release, **{"page": deployment.last_page, "build_step": "true", **changes})


def write_files(world, app, release, branch="main"):
    world.shell.run(f"mkdir -p {app.name} && cat >{app.name}/compose.yaml <<'END'\n{compose_file(app, release)}END")
    if app.has_pages or app.builds_from:
        world.shell.run(f"mkdir -p {app.name}/site && echo {release.page} >{app.name}/site/page")
    if app.builds_from:
        world.shell.run(f"cat >{app.name}/Dockerfile <<END\n{dockerfile(release)}END")
    if app.builds_from == "git":
        world.shell.run(f"commit {app.name} {branch}")


def build(world, deployment, number, via):
    # The label makes the image unique. The engine's prune untags an image with two names, even one that is in use.
    lines = f"FROM $REGISTRY/app:1\\nENV IMAGE={number}\\nLABEL test.built={deployment.app.name}\\n"
    world.shell.run(f'printf "{lines}" | on {via} docker build --quiet --tag {deployment.app.built_image} -')
    deployment.build = number


def deploy_command(name, tool, via, options=""):
    command = f"docker drover stack deploy {name}" if tool == "stack" else "docker compose up --detach"
    return f"(cd {name} && on {via} {command} {options}".rstrip() + ")"


def command_for(deployment, via, options=""):
    name = deployment.app.name
    if deployment.app.builds_from == "git":
        # Without polling, a commit is deployed only when an action asks for it.
        link = f'deploy {name} --git "$GIT_SERVER/{name}#main" --ca ca.pem --poll off'
        return f"on {via} docker drover stack {f'sync {name}' if deployment.history else link} {options}".rstrip()
    command = deploy_command(name, deployment.tool, via, options)
    return f"(export DOCKER_BUILDKIT=1; {command[1:]}" if deployment.app.builds_from else command


def is_on_drained_host(world, deployment):
    """The next container of such an application may have no node, because its data does not move."""
    return deployment.app.data is not Data.NONE and world.drained in world.running()[deployment.app.name]


def deploy(world, deployment, release, via, may_fail=False, options=""):
    if deployment.app.is_built and deployment.build != release.image:
        build(world, deployment, release.image, via)
    is_blocked = is_on_drained_host(world, deployment)
    # A stack would wait ten minutes for a node.
    has_deadline = is_blocked and deployment.tool == "stack"
    write_files(world, deployment.app, replace(release, deadline="10s") if has_deadline else release)
    result = apply(world, deployment, release, command_for(deployment, via, options), may_fail or is_blocked)
    # Once a prune has taken the cache, or another node builds, the same files give another image.
    deployment.matches_files = not deployment.has_failed and not deployment.app.builds_from
    return result


def apply(world, deployment, release, command, may_fail):
    """Runs a command that puts `release` in place. If it fails, the application must not notice anything."""
    result = world.shell.attempt(command)
    deployment.has_failed = result.status != 0
    deployment.has_failed_since_history |= deployment.has_failed
    if deployment.has_failed and not may_fail:
        raise Violation("deploy", f"a correct deploy of {deployment.app.name} failed with {result}")
    if not deployment.has_failed:
        world.named.add(deployment.app.name)
        deployment.release = release
        if revision := re.search(r"Deployed revision (\d+)", result.out + result.err):
            deployment.history.append((int(revision[1]), release))
            deployment.has_failed_since_history = False
    return result


def deploy_broken(world, deployment, release, via, defect, options=""):
    result = deploy(world, deployment, release, via, may_fail=True, options=options)
    if not deployment.has_failed:
        raise Violation("deploy", f"the deploy of {deployment.app.name} exited with 0, although {defect}")
    return result


def remove(world, deployment, via):
    name = deployment.app.name
    world.shell.run(f"on {via} docker drover stack rm --force {name}" if deployment.tool == "stack"
                    else f"(cd {name} && on {via} docker compose down)")
    deployment.history.clear()
