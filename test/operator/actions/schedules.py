"""Scheduled jobs, which must run once for each time."""

from building import await_state
from choices import host_of_whole_cluster, one_of
from planning import action
from verdicts import Violation
from world import HOSTS

RUN = 'docker run -d --init --name clerk --label "io.drover.cron.command=echo \\$DROVER_CRON_RUN >>/tmp/runs"'


@action(label=one_of("schedule=hourly-ish", "timezone=Berlin"), via=host_of_whole_cluster)
def misspell_schedule(world, label, via):
    labels = f"--label io.drover.cron.schedule=1h --label 'io.drover.cron.{label}'"
    if world.shell.attempt(f'on {via} {RUN} {labels} "$REGISTRY/app:1" sleep 1d').status == 0:
        raise Violation("deploy", f"a container with io.drover.cron.{label} was created")


@action(via=host_of_whole_cluster)
def restart_under_schedule(world, via):
    """Each droverd in turn is killed, and so the leader is at least once."""
    def runs():
        return world.shell.query(f"on {via} docker exec clerk cat /tmp/runs").out.split()

    def await_further_runs():
        before = len(runs())
        await_state(world, "cron", runs, lambda now: len(now) >= before + 2, "the job must continue", seconds=15)

    world.shell.run(f'on {via} {RUN} --label io.drover.cron.schedule=2s "$REGISTRY/app:1" sleep 1d')
    await_further_runs()
    for host in HOSTS:
        world.shell.run(f"stop_droverd {host} KILL && boot {host} && await_nodes")
        await_further_runs()
    if len(ids := runs()) != len(set(ids)):
        raise Violation("cron", f"a scheduled time ran twice: {ids}")
    world.shell.run(f"on {via} docker rm --force clerk")
