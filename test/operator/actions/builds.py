"""Builds in stacks. Until a build has succeeded, the running revision must not notice it."""

import invariants
from building import (await_build, await_state, changing_nothing, configured, head, preferred_builder, require_reason,
                      revisions)
from choices import built_from, host_of_whole_cluster, live_host, one_of
from deploying import apply, command_for, deploy, deploy_broken, deployment_of, next_source, write_files
from planning import action
from verdicts import Violation
from world import HOSTS

NO_SPACE = f"--build-min-free={1 << 50}"
ENDLESS = "sleep 3600"
SLOW_SECONDS = 20  # long enough to lose the builder, or to look at the application, before the build ends


@action(weight=3, app=built_from("directory", "git"), via=live_host)
def change_source(world, app, via):
    deployment = deployment_of(world, app)
    deploy(world, deployment, next_source(deployment), via)


@action(app=built_from("directory", "git"), via=host_of_whole_cluster)
def build_twice(world, app, via):
    """The second build has the first one's cache, so it restarts nothing."""
    deployment = deployment_of(world, app)
    deploy(world, deployment, next_source(deployment), via)
    invariants.check(world, via)
    deploy(world, deployment, deployment.release, via)
    world.named.discard(app)


@action(weight=2, app=built_from("directory", "git"), via=host_of_whole_cluster)
def break_build(world, app, via):
    deployment = deployment_of(world, app)
    with changing_nothing(world, deployment, via):
        result = deploy_broken(world, deployment, next_source(deployment, build_step="exit 7"), via, "its build fails")
        require_reason(result, "exit code: 7")
        if deployment.app.builds_from == "git":
            await_build(world, app, via, head(world, app), "failed", HOSTS, "exit code: 7")


@action(app=built_from("git"), builder=host_of_whole_cluster, via=host_of_whole_cluster)
def hang_build(world, app, builder, via):
    deployment = deployment_of(world, app)
    with configured(world, [builder], "--build-timeout=5s"), preferred_builder(world, builder, via):
        with changing_nothing(world, deployment, via):
            release = next_source(deployment, build_step=ENDLESS)
            require_reason(deploy_broken(world, deployment, release, via, "its build hangs"), "build_timeout")
            await_build(world, app, via, head(world, app), "failed", [builder], "build_timeout")
        await_no_endless_step(world, builder)


def await_no_endless_step(world, host):
    await_state(world, "build", lambda: world.shell.query(f"lab exec {host} pgrep -afx '{ENDLESS}'").out,
                lambda found: not found, f"the build's process on host {host} must end")


@action(app=built_from("git"), via=host_of_whole_cluster)
def exceed_context_limit(world, app, via):
    deployment = deployment_of(world, app)
    release = next_source(deployment)
    with changing_nothing(world, deployment, via):
        write_files(world, deployment.app, release)
        world.shell.run(f"commit_ballast {app}")
        require_reason(apply(world, deployment, release, command_for(deployment, via), may_fail=True), "limit of 1 GiB")


@action(app=built_from("git"), which=one_of("preferred", "all"), via=host_of_whole_cluster)
def fill_builder(world, app, which, via):
    """Another node builds, if one has space. The hosts share one disk, so the required space is raised instead."""
    deployment = deployment_of(world, app)
    release = next_source(deployment)
    if which == "all":
        with configured(world, HOSTS, NO_SPACE), changing_nothing(world, deployment, via):
            require_reason(deploy_broken(world, deployment, release, via, "no node has space"), "build_min_free")
            await_build(world, app, via, head(world, app), "failed", [], "build_min_free")
        return
    with configured(world, [via], NO_SPACE), preferred_builder(world, via, via):
        invariants.check_untouched(world, app)
        deploy(world, deployment, release, via)
        await_build(world, app, via, head(world, app), "succeeded", set(HOSTS) - {via})


@action(app=built_from("git"), via=host_of_whole_cluster)
def lose_builder(world, app, via):
    """The builder halts, and another node repeats the build. Then the builder returns."""
    deployment = deployment_of(world, app)
    builder = min(set(HOSTS) - {via, *world.running()[app]})
    release = next_source(deployment, build_step=f"sleep {SLOW_SECONDS}")
    with preferred_builder(world, builder, via):
        write_files(world, deployment.app, release)
        commit = head(world, app)
        world.shell.run(f"begin {command_for(deployment, via)}")
        await_build(world, app, via, commit, "running", [builder])
        world.displaced |= world.applications_on(builder)
        world.lost = builder
        world.shell.run(f"lab halt {builder}")
        await_build(world, app, via, commit, "running", world.live_hosts())
        invariants.check_untouched(world, app)
        apply(world, deployment, release, "finish", may_fail=False)
        await_build(world, app, via, commit, "succeeded", world.live_hosts())
        world.shell.run(f"boot {builder} && await_nodes")
        world.lost, world.rebooted = None, builder


@action(app=built_from("git"), via=host_of_whole_cluster)
def push_twice(world, app, via):
    """Each commit calls a webhook. The second one cancels the build of the first, which is never deployed."""
    deployment = deployment_of(world, app)
    world.shell.run(f"on {via} docker drover webhook create sync {app}")
    hook = f"$(on {via} docker drover webhook ls --quiet)"
    write_files(world, deployment.app, next_source(deployment, build_step=ENDLESS))
    first = head(world, app)
    world.shell.run(f"on {via} docker drover webhook run {hook}")
    await_build(world, app, via, first, "running", HOSTS)
    invariants.check_untouched(world, app)

    release = next_source(deployment)
    write_files(world, deployment.app, release)
    second = head(world, app)
    world.shell.run(f"on {via} docker drover webhook run {hook}")
    await_build(world, app, via, first, "canceled", HOSTS)
    await_build(world, app, via, second, "succeeded", HOSTS)
    world.named.add(app)
    [revision] = await_state(
        world, "deploy", lambda: [each for each in revisions(world, app, via) if each["Origin"].endswith(second)],
        lambda found: [each["State"] for each in found] == ["deployed"], f"{second[:12]} must be deployed once")
    if any(each["Origin"].endswith(first) for each in revisions(world, app, via)):
        raise Violation("build", f"the canceled commit {first[:12]} has become a revision of {app}")
    deployment.release = release
    deployment.history.append((revision["Number"], release))
    deployment.has_failed = deployment.has_failed_since_history = False
    for host in HOSTS:
        await_no_endless_step(world, host)
    world.shell.run(f"on {via} docker drover webhook rm --force {hook}")
