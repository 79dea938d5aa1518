"""Scheduled jobs: commands in containers and job services, their history, and what happens when nodes fail."""

import json
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import access, plugin, stacks
from harness.compose import Project
from harness.storage import eventually, labels

pytestmark = [pytest.mark.slow, pytest.mark.current_docker]

SERVICE = ("service", "create", "--init", "--no-resolve-image", "--quiet")
OFTEN = "*/2 * * * * *"


def history(site, job):
    found = site.via.api.get(f"/drover/cron/{job}/runs")
    return found.json()["Runs"][::-1] if found.status == 200 else []


def await_runs(site, job, state, count=1):
    """Returns the job's runs with this state, the oldest first, once there are so many."""
    def found():
        runs = [each for each in history(site, job) if each["State"] == state]
        return len(runs) >= count and runs

    return eventually(found, lambda: f"{count} runs {state}: {history(site, job)}")


def container(site, job, *options):
    """Runs a container with these options of io.drover.cron, and returns its name, which is also the job's."""
    name = site.name("app")
    site.docker("run", "-d", "--init", f"--name={name}", *labels({f"cron.{key}": job[key] for key in job}), *options,
                "busybox", "sleep", "1d")  # fmt: skip
    eventually(lambda: name in site.drover("cron", "ls", "--quiet"), "the job is listed")
    return name


def test_a_command_runs_once_for_each_time_in_one_replica(site):
    job = {"cron.schedule": OFTEN, "cron.command": "echo $DROVER_CRON_RUN | tee -a /runs; echo warning >&2"}
    site.docker(*SERVICE, "--detach", "--name=web", "--replicas=3", *labels(job), "busybox", "sleep", "1d")
    runs = await_runs(site, "web", "succeeded", 3)
    tasks = site.docker("ps", "--quiet").split()
    ran = [line for each in tasks for line in site.via.cli("exec", each, "cat", "/runs").stdout.decode().split()]
    assert len(ran) == len(set(ran)) and {each["ID"] for each in runs} <= set(ran)
    assert sorted(site.drover("cron", "logs", "web", runs[0]["ID"]).split()) == sorted([runs[0]["ID"], "warning"])


def test_a_failure_is_recorded_and_raises_an_alert_until_a_run_succeeds(site):
    name = container(site, {"schedule": "30 2 29 2 *", "timezone": "Europe/Berlin", "command": "cat /file"})
    (listed,) = plugin.rows(site.via, "cron", "ls")
    assert listed["NextRunAt"].endswith("-02-29T01:30:00Z") and listed.get("LastRun") is None
    output, error = plugin.run(site.via, "cron", "run", name, status=1)
    assert "No such file" in output and "exited with status 1" in error
    eventually(lambda: ("cron-failed", name) in site.alerts(), "the alert")
    site.docker("exec", name, "sh", "-c", "echo done >/file")
    assert site.drover("cron", "run", name) == "done"
    eventually(lambda: ("cron-failed", name) not in site.alerts(), "the end of the alert")
    assert [(each["State"], each["ExitCode"]) for each in history(site, name)] == [("failed", 1), ("succeeded", 0)]


def test_an_overlap_is_skipped_and_a_timeout_stops_the_command(site):
    name = container(site, {"schedule": OFTEN, "timeout": "5s", "command": "echo $DROVER_CRON_RUN; sleep 1d | cat"})
    first = await_runs(site, name, "timed-out")[0]
    assert await_runs(site, name, "skipped") and "could not be stopped" not in first["Error"]
    assert site.drover("cron", "logs", name, first["ID"]).split()[0] == first["ID"]
    assert first["ID"] not in site.docker("exec", name, "sh", "-c", "cat /proc/[0-9]*/environ 2>/dev/null; true")


def test_a_run_can_replace_the_one_before_it(site):
    name = container(site, {"schedule": "*/4 * * * * *", "overlap": "replace", "command": '["sleep", "999"]'})
    await_runs(site, name, "replaced", 2)
    assert site.docker("top", name).count("sleep 999") <= 1


def test_a_job_service_runs_on_request_and_not_when_it_is_deployed(site):
    site.docker(*SERVICE, "--name=report", "--mode=replicated-job", *labels({"cron.schedule": "0 0 29 2 *"}),
                "--env=STATUS=0", "busybox", "sh", "-c", "echo report; exit $STATUS", timeout=120)  # fmt: skip
    assert site.docker("ps", "--all", "--quiet") == "" and history(site, "report") == []
    assert site.drover("cron", "run", "report") == "report"
    site.docker("service", "update", "--quiet", "--env-add=STATUS=7", "report", timeout=120)
    assert len(history(site, "report")) == 1
    assert plugin.run(site.via, "cron", "run", "report", status=1)[0] == "report\n"
    assert [(each["State"], each["ExitCode"]) for each in history(site, "report")] == [("succeeded", 0), ("failed", 7)]


def test_an_update_leaves_an_active_run_alone_and_a_timeout_ends_it(site):
    job = {"cron.schedule": "off", "cron.timeout": "10s"}
    site.docker(*SERVICE, "--name=slow", "--mode=replicated-job", *labels(job), "busybox", "sleep", "1d", timeout=120)
    site.drover("cron", "run", "--detach", "slow")
    task = eventually(lambda: site.docker("ps", "--quiet"), "its task")
    assert "still active" in plugin.error(site.via, "cron", "run", "slow")
    site.docker("service", "update", "--detach", "--env-add=A=1", "slow")
    await_runs(site, "slow", "timed-out")
    eventually(lambda: site.docker("ps", "--quiet") == "", "the task is stopped")
    assert site.docker("ps", "--all", "--quiet") == task


def test_the_labels_of_swarm_cronjob_work_in_a_stack(site, tmp_path):
    site.form(stacks.compose_option())
    site.broken = True
    given = {"swarm.cronjob.enable": "true", "swarm.cronjob.schedule": "*/3 * * * * *"}
    services = {"date": {"image": "busybox", "command": "echo tick",
                         "deploy": {"replicas": 0, "labels": given,
                                    "restart_policy": {"condition": "none"}}}}  # fmt: skip
    stacks.write(tmp_path, {"compose.yml": json.dumps({"services": services})})
    stacks.deploy(site.via, "tools", "-c", tmp_path / "compose.yml")
    runs = await_runs(site, "tools_date", "succeeded", 2)
    assert site.drover("cron", "logs", "tools_date", runs[0]["ID"]) == "tick"
    assert "No changes" in stacks.deploy(site.via, "tools", "-c", tmp_path / "compose.yml")[0]
    site.drover("stack", "stop", "tools")
    assert plugin.rows(site.via, "cron", "ls")[0]["NextRunAt"] == ""


def test_a_compose_service_keeps_its_jobs_when_it_is_recreated(site, compose_v2, tmp_path):
    def up(word):
        jobs = {f"io.drover.cron.{name}.{key}": value for name in ("a", "b")
                for key, value in (("schedule", "0 0 29 2 *"), ("command", f"echo {name} {word}"))}  # fmt: skip
        service = {"image": "busybox", "init": True, "command": "sleep 1d", "labels": jobs}
        (tmp_path / "compose.yml").write_text(json.dumps({"services": {"web": service}}))
        assert Project(compose_v2, site.via.api, "shop", tmp_path / "compose.yml").compose("up", "-d").returncode == 0

    up("one")
    assert site.drover("cron", "run", "shop_web.b") == "b one"
    up("two")
    assert site.drover("cron", "run", "shop_web.b") == "b two"
    assert len(history(site, "shop_web.b")) == 2 and history(site, "shop_web.a") == []


def test_a_container_that_has_failed_beside_its_predecessor_sets_no_jobs(site):
    def run(word, *command):
        compose = {"project": "shop", "service": "web", "container-number": "1"}
        return site.docker("run", "-d", "--init", *labels({"cron.schedule": "off", "cron.command": f"echo {word}"}),
                           *(f"--label=com.docker.compose.{key}={compose[key]}" for key in compose),
                           "busybox", *command)  # fmt: skip

    run("old", "sleep", "1d")
    time.sleep(1)  # the time of creation has whole seconds
    site.docker("wait", run("new", "false"))
    eventually(lambda: site.drover("cron", "run", "shop_web") == "old", "the running container's command")


@pytest.mark.parametrize("job, error", [
    ({"schedule": "61 * * * *", "command": "true"}, "not a valid minute"),
    ({"schedule": "@daily", "timezone": "Europe/Berln", "command": "true"}, "is not a time zone"),
    ({"shedule": "@daily", "command": "true"}, "did you mean io.drover.cron.schedule"),
    ({"schedule": "@daily"}, "io.drover.cron.command"),
])  # fmt: skip
def test_bad_labels_are_rejected(site, job, error):
    given = labels({f"cron.{key}": value for key, value in job.items()})
    for command in (("create",), (*SERVICE, "--detach")):
        assert error in site.via.cli(*command, *given, "busybox", "true").stderr.decode()


def test_a_missed_run_is_made_up_within_its_window(site):
    soon = time.gmtime(time.time() + 12)
    schedule = f"{soon.tm_sec} {soon.tm_min} {soon.tm_hour} * * *"
    names = [container(site, {"schedule": schedule, "command": "true", "catch-up": each}) for each in ("1h", "off")]
    site.docker("stop", *names)
    assert "no container was running" in await_runs(site, names[1], "missed")[0]["Error"]
    site.docker("start", *names)
    await_runs(site, names[0], "succeeded")
    assert [len(history(site, each)) for each in names] == [1, 1]


def test_no_time_runs_twice_while_each_node_in_turn_is_killed(site):
    job = {"schedule": "* * * * * *", "command": "echo $DROVER_CRON_RUN >>/runs"}
    name = container(site, job, f"--label=io.drover.node={site.nodes[-1].name}")
    for node in site.nodes:
        site.kill(node)
        site.await_down(node)
        node.start()
        site.await_ready(node)
        last = await_runs(site, name, "succeeded")[-1]["ID"]
        eventually(lambda: await_runs(site, name, "succeeded")[-1]["ID"] != last, "a later run")
    ran = site.docker("exec", name, "cat", "/runs").split()
    assert len(ran) == len(set(ran))


def test_a_command_survives_a_restart_of_droverd(site):
    node = site.nodes[-1]
    job = {"schedule": "off", "command": "echo >>/starts; until [ -e /go ]; do sleep 0.1; done; exit 5"}
    name = container(site, job, f"--label=io.drover.node={node.name}")
    site.drover("cron", "run", "--detach", name)
    eventually(lambda: site.via.cli("exec", name, "ls", "/starts").returncode == 0, "the command runs")
    site.kill(node)
    node.start()
    site.await_ready(node)
    site.docker("exec", name, "touch", "/go")
    assert await_runs(site, name, "failed")[0]["ExitCode"] == 5
    assert site.docker("exec", name, "wc", "-l", "/starts").split()[0] == "1"


def test_members_cannot_use_the_job_of_a_protected_container(site):
    site.form(*access.ACCESS_ARGS)
    site.broken = True
    job = {"schedule": "off", "command": "echo secret"}
    own, protected = container(site, job), container(site, job, "--volume=/etc:/host:ro")
    member = plugin.with_plugin(access.account(site.via, "ci", "member"))
    site.drover("cron", "run", protected)
    assert member.docker("drover", "cron", "run", own) == "secret"
    assert "secret" not in member.docker("drover", "cron", "ls", "--format=json")
    for command in ("run", "logs"):
        assert "is protected" in member.cli("drover", "cron", command, protected).stderr.decode()


def test_a_timeout_stops_the_processes_of_another_user(site):
    command = "env -i sleep 778 & su nobody -s /bin/sh -c 'sleep 777; true'; true"
    name = container(site, {"schedule": "off", "timeout": "2s", "command": command})
    assert "did not finish" in plugin.run(site.via, "cron", "run", name, status=1)[1]
    eventually(lambda: "sleep 77" not in site.docker("exec", name, "ps"), "the end of the processes")


def test_a_job_service_with_no_replicas_is_rejected(site):
    done = site.via.cli(*SERVICE, "--mode=replicated-job", "--replicas=0", "--label=io.drover.cron.schedule=1h",
                        "busybox", "true")  # fmt: skip
    assert done.returncode != 0 and b"would run nothing" in done.stderr


def test_a_stopped_stack_of_only_jobs_runs_none(site, tmp_path):
    site.form(stacks.compose_option())
    site.broken = True
    job = {"image": "busybox", "command": "true",
           "deploy": {"mode": "replicated-job", "labels": {"io.drover.cron.schedule": "@daily"}}}  # fmt: skip
    stacks.write(tmp_path / "night", {"compose.yml": json.dumps({"services": {"job": job}})})
    stacks.deploy(site.via, "night", "-c", tmp_path / "night/compose.yml")
    site.drover("stack", "stop", "night")
    assert plugin.rows(site.via, "cron", "ls")[0]["NextRunAt"] == ""
    assert "is stopped" in plugin.error(site.via, "cron", "run", "night_job")
    site.drover("stack", "start", "night")
    site.drover("cron", "run", "night_job")


def test_a_run_whose_node_is_lost_is_not_repeated(site):
    site.broken = True
    site.docker(*SERVICE, "--mode=replicated-job", "--name=long", "--label=io.drover.cron.schedule=off",
                f"--constraint=node.hostname!={site.via.name}", "busybox", "sleep", "1d")  # fmt: skip
    site.drover("cron", "run", "--detach", "long")
    name = eventually(lambda: site.docker("ps", "--quiet") and history(site, "long")[0]["Node"], "the task")
    site.cut(site.node(name))
    await_runs(site, "long", "failed")
    assert site.via.api.get("/tasks").json()[0]["DesiredState"] != "running"


def test_a_time_between_two_containers_of_a_service_is_made_up(site, compose_v2, tmp_path):
    container(site, {"schedule": OFTEN, "command": "true"})

    def compose(version, *args):
        service = {"image": "busybox", "init": True, "command": "sleep 1d", "environment": {"VERSION": version},
                   "labels": {"io.drover.cron.schedule": schedule, "io.drover.cron.command": "true"}}  # fmt: skip
        (tmp_path / "compose.yml").write_text(json.dumps({"services": {"web": service}}))
        assert Project(compose_v2, site.via.api, "gap", tmp_path / "compose.yml").compose(*args).returncode == 0

    due = time.time() + 20
    schedule = time.strftime("%S %M %H * * *", time.gmtime(due))
    compose("1", "up", "-d")
    compose("2", "up", "--no-start")
    time.sleep(max(due + 5 - time.time(), 0))
    compose("2", "start")
    await_runs(site, "gap_web", "succeeded")


def test_a_members_command_does_not_run_in_an_earlier_protected_task(site, tmp_path):
    site.form(*access.ACCESS_ARGS)
    site.broken = True
    site.docker(*SERVICE, "--name=old", f"--mount=type=bind,src={tmp_path},dst=/out", "--update-order=start-first",
                "busybox", "sleep", "1d")  # fmt: skip
    site.docker("service", "update", "--detach", "--mount-rm=/out", "--constraint-add=node.hostname==none", "old")
    member = plugin.with_plugin(access.account(site.via, "ci", "member"))
    member.docker("service", "update", "--detach", "--label-add=io.drover.cron.schedule=2s",
                  "--label-add=io.drover.cron.command=touch /out/member", "old")  # fmt: skip
    assert "is protected" in await_runs(site, "old", "failed")[0]["Error"]
    assert not (tmp_path / "member").exists()


def test_the_job_of_a_node_that_starts_late_is_made_up(site):
    """That node becomes the leader when it returns."""
    site.broken = True
    leader = site.docker("node", "ls", "--format={{.ManagerStatus}} {{.Hostname}}").partition("Leader ")[2].split()[0]
    last, *others = sorted(site.nodes, key=lambda node: node.name != leader)
    container(site, {"schedule": OFTEN, "command": "true"}, f"--label=io.drover.node={others[0].name}")
    due = time.time() + 25
    job = {"schedule": time.strftime("%S %M %H * * *", time.gmtime(due)), "command": "true"}
    late = container(site, job, f"--label=io.drover.node={last.name}")
    for node in site.nodes:
        site.kill(node)
    for node in others:
        node.start()
    time.sleep(max(due + 5 - time.time(), 0))
    last.start()
    assert len(await_runs(site, late, "succeeded")) == 1


@pytest.mark.parametrize("mode, tasks", [("replicated-job", 1), ("global-job", 2)])
def test_an_active_run_survives_a_restart_of_the_cluster(site, tmp_path, mode, tasks):
    """The node that returns last has the task that fails."""
    site.broken = True
    site.docker("node", "update", "--availability=pause", site.nodes[0].name)
    script = "echo $NODE >>/out/runs; until [ -s /out/late ]; do sleep 0.1; done; [ $NODE != $(cat /out/late) ]"
    site.docker(*SERVICE, f"--mode={mode}", "--name=long", f"--mount=type=bind,src={tmp_path},dst=/out",
                "--env=NODE={{.Node.Hostname}}", *labels({"cron.schedule": "off"}),
                "busybox", "sh", "-c", script)  # fmt: skip
    site.drover("cron", "run", "--detach", "long")
    (runs := tmp_path / "runs").touch()
    eventually(lambda: len(runs.read_text().split()) == tasks, "the run has started")
    late = site.node(runs.read_text().split()[0])
    time.sleep(2)
    for node in site.nodes:
        site.kill(node)
    (tmp_path / "late").write_text(late.name)
    for node in site.nodes:
        if node != late:
            node.start()
    time.sleep(40)  # The leader waits 30 seconds for absent nodes.
    late.start()
    assert await_runs(site, "long", "failed")[0]["ExitCode"] == 1
    assert len(runs.read_text().split()) == tasks


def test_a_restart_of_droverd_does_not_stop_the_task_of_a_run(site, tmp_path):
    site.broken = True
    site.docker(*SERVICE, "--mode=replicated-job", "--name=long", f"--mount=type=bind,src={tmp_path},dst=/out",
                *labels({"cron.schedule": "off"}),
                "busybox", "sh", "-c", "touch /out/started; until [ -e /out/go ]; do sleep 0.1; done")  # fmt: skip
    site.drover("cron", "run", "--detach", "long")
    eventually((tmp_path / "started").exists, "the run has started")
    time.sleep(2)
    for node in site.nodes:
        site.kill(node)
    for node in site.nodes:
        node.start()
    time.sleep(10)
    (tmp_path / "go").touch()
    await_runs(site, "long", "succeeded")


def start_endless_command(site):
    """Returns the node of the run. Two nodes have a replica, and neither is the client's."""
    job = {"cron.schedule": OFTEN, "cron.command": "sleep 777"}
    site.docker(*SERVICE, "--mode=global", "--name=web", f"--constraint=node.hostname!={site.via.name}", *labels(job),
                "busybox", "sleep", "1d")  # fmt: skip
    node = site.node(await_runs(site, "web", "running")[0]["Node"])
    await_runs(site, "web", "skipped")
    return node


def test_no_other_replica_runs_a_command_while_the_droverd_of_its_run_is_down(site):
    site.broken = True
    node = start_endless_command(site)
    site.kill(node)
    site.await_down(node)
    time.sleep(8)
    node.start()
    site.await_ready(node)
    eventually(lambda: len(site.docker("ps", "--quiet").split()) == 2, "both replicas")
    assert sum("sleep 777" in site.docker("top", each) for each in site.docker("ps", "--quiet").split()) == 1


def test_the_output_of_a_job_service_may_have_very_long_lines(site):
    script = "for i in $(seq 1000); do head -c 100000 /dev/zero | tr '\\0' x; echo; done; echo done"
    site.docker(*SERVICE, "--mode=replicated-job", "--name=wide", *labels({"cron.schedule": "off"}),
                "busybox", "sh", "-c", script)  # fmt: skip
    assert site.drover("cron", "run", "wide").endswith("xxx\ndone")


def test_a_global_job_goes_on_after_a_drain(site):
    site.broken = True
    site.docker(*SERVICE, "--mode=global-job", "--name=each", *labels({"cron.schedule": "off"}), "busybox", "true")
    site.drover("cron", "run", "each")
    site.docker("node", "update", "--availability=drain", site.nodes[2].name)
    site.drover("cron", "run", "each")


def test_a_job_service_without_a_node_is_missed(site):
    site.docker(*SERVICE, "--detach", "--mode=replicated-job", "--name=pinned", "--constraint=node.hostname==gone",
                *labels({"cron.schedule": OFTEN, "cron.catch-up": "off"}), "busybox", "true")  # fmt: skip
    assert "no suitable node" in await_runs(site, "pinned", "missed")[0]["Error"]


def test_a_replaced_task_ends_before_the_next_one_starts(site, tmp_path):
    script = "trap 'sleep 2; echo end >>/out/runs; exit' TERM; echo start >>/out/runs; sleep 1d & wait"
    site.docker(*SERVICE, "--mode=replicated-job", "--name=slow", f"--mount=type=bind,src={tmp_path},dst=/out",
                *labels({"cron.schedule": "off", "cron.overlap": "replace"}),
                "busybox", "sh", "-c", script)  # fmt: skip
    (runs := tmp_path / "runs").touch()
    for expected in (["start"], ["start", "end", "start"]):
        site.drover("cron", "run", "--detach", "slow")
        eventually(lambda: runs.read_text().split() == expected, runs.read_text)


def test_a_scaled_container_has_one_job(site):
    name = container(site, {"schedule": OFTEN, "command": "true"}, "--label=io.drover.scale=2")
    eventually(lambda: len(site.docker("ps", "--quiet").split()) == 2, "the second replica")
    assert site.drover("cron", "ls", "--quiet") == name
    site.docker("rm", "--force", name)


def test_containers_of_an_image_that_compose_built_have_their_own_jobs(site):
    inherited = ("--label=com.docker.compose.project=shop", "--label=com.docker.compose.service=app")
    for name in [container(site, {"schedule": OFTEN, "command": "true"}, *inherited) for _ in range(2)]:
        await_runs(site, name, "succeeded")


def test_a_rename_repeats_no_time(site):
    other = container(site, {"schedule": OFTEN, "command": "true"})
    await_runs(site, other, "succeeded")
    due = time.gmtime(time.time() + 10)
    name = container(site, {"schedule": f"{due.tm_sec} {due.tm_min} {due.tm_hour} * * *", "command": "echo >>/runs"})
    await_runs(site, name, "succeeded")
    site.docker("rename", name, "renamed")
    renamed = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 3))
    eventually(lambda: history(site, other)[-1]["ScheduledAt"] > renamed, "the clock has moved on")
    assert history(site, "renamed") == [] and site.docker("exec", "renamed", "wc", "-l", "/runs") == "1 /runs"


def test_a_command_runs_in_another_replica_while_an_engine_is_down(site):
    site.broken = True
    job = {"cron.schedule": OFTEN, "cron.command": "true"}
    site.docker(*SERVICE, "--mode=global", "--name=web", f"--constraint=node.hostname!={site.via.name}", *labels(job),
                "busybox", "sleep", "1d")  # fmt: skip
    count = len(history(site, "web"))
    used = await_runs(site, "web", "succeeded", count + 1)[-1]["Node"]
    (host,) = (node.host for node in site.nodes if node.name == used)
    host.stop()
    try:
        eventually(lambda: history(site, "web")[-1]["Node"] not in ("", used), lambda: history(site, "web"))
    finally:
        host.up()


def test_a_job_with_retries_does_not_repeat_the_task_of_a_node_that_returns_late(site, tmp_path):
    site.broken = True
    site.docker("node", "update", "--availability=pause", site.nodes[0].name)
    script = "echo $NODE >>/out/runs; until [ -e /out/go ]; do sleep 0.1; done"
    site.docker(*SERVICE, "--mode=replicated-job", "--name=long", f"--mount=type=bind,src={tmp_path},dst=/out",
                "--restart-max-attempts=2", "--env=NODE={{.Node.Hostname}}", *labels({"cron.schedule": "off"}),
                "busybox", "sh", "-c", script)  # fmt: skip
    site.drover("cron", "run", "--detach", "long")
    (runs := tmp_path / "runs").touch()
    late = site.node(eventually(lambda: runs.read_text().strip(), "the run has started"))
    time.sleep(2)
    site.kill(*site.nodes)
    (tmp_path / "go").touch()
    for node in site.nodes:
        if node != late:
            node.start()
    time.sleep(40)  # The leader waits 30 seconds for absent nodes.
    late.start()
    await_runs(site, "long", "succeeded")
    assert runs.read_text().split() == [late.name]


def test_a_node_without_a_quorum_does_not_restart_the_task_of_a_failed_run(site, tmp_path):
    site.broken = True
    site.docker(*SERVICE, "--mode=replicated-job", "--name=old", f"--mount=type=bind,src={tmp_path},dst=/out",
                f"--constraint=node.hostname=={site.nodes[0].name}", "--restart-max-attempts=1", "--restart-delay=1s",
                *labels({"cron.schedule": "off"}), "busybox", "sh", "-c", "echo start >>/out/runs; false")  # fmt: skip
    plugin.run(site.via, "cron", "run", "old", status=1)
    site.kill(*site.nodes)
    site.nodes[0].start()
    time.sleep(25)
    assert (tmp_path / "runs").read_text().split() == ["start"] * 2


def test_a_command_that_ended_while_droverd_was_down_has_not_timed_out(site):
    node = site.nodes[-1]
    job = {"schedule": "off", "timeout": "10s", "command": "touch /started; sleep 5"}
    name = container(site, job, f"--label=io.drover.node={node.name}")
    site.drover("cron", "run", "--detach", name)
    eventually(lambda: site.via.cli("exec", name, "ls", "/started").returncode == 0, "the command runs")
    site.kill(node)
    time.sleep(11)
    node.start()
    await_runs(site, name, "succeeded")


def test_a_command_stays_active_through_an_outage_that_its_node_may_have(site):
    site.broken = True
    for node in site.nodes:
        site.docker("node", "update", "--label-add=io.drover.lost-after=10m", node.name)
    node = start_endless_command(site)
    site.cut(node)
    site.await_down(node)
    time.sleep(10)
    (other,) = (each for each in site.nodes if each not in (node, site.via))
    assert "sleep 777" not in other.direct.docker("top", other.direct.docker("ps", "--quiet"))


@pytest.mark.parametrize("option", ["", ",readonly"])
def test_a_job_service_waits_for_the_node_of_its_bind_mount(site, tmp_path, option):
    site.broken = True
    mount, home = f"--mount=type=bind,src={tmp_path},dst=/data", site.nodes[2]
    create = (*SERVICE, "--label=com.docker.stack.namespace=shop")
    site.docker(*create, "--name=shop_app", mount, f"--constraint=node.hostname=={home.name}", "busybox", "sleep", "1d")
    site.docker(*create, "--mode=replicated-job", "--name=shop_job", mount + option, *labels({"cron.schedule": "off"}),
                "--env=NODE={{.Node.Hostname}}", "busybox", "sh", "-c", "echo $NODE")  # fmt: skip
    assert site.drover("cron", "run", "shop_job") == home.name
    site.kill(home)
    site.await_down(home)
    site.drover("cron", "run", "--detach", "shop_job")
    eventually(lambda: "waiting for node" in history(site, "shop_job")[-1]["Error"], "the task waits")
    home.start()
    assert await_runs(site, "shop_job", "succeeded", 2)[-1]["Node"] == home.name
    site.docker("node", "update", "--availability=pause", home.name)
    site.drover("cron", "run", "--detach", "shop_job")
    eventually(lambda: "waiting for node" in history(site, "shop_job")[-1]["Error"], "the task waits")
    site.docker("node", "update", "--availability=active", home.name)
    assert await_runs(site, "shop_job", "succeeded", 3)[-1]["Node"] == home.name

    site.kill(home)
    site.await_down(home)
    site.docker("service", "update", "--detach", f"--constraint-add=node.hostname=={site.nodes[1].name}", "shop_job")
    assert site.drover("cron", "run", "shop_job") == site.nodes[1].name


def test_a_task_that_ended_while_all_droverds_were_down_has_not_timed_out(site, tmp_path):
    site.docker(*SERVICE, "--mode=replicated-job", "--name=short", f"--mount=type=bind,src={tmp_path},dst=/out",
                *labels({"cron.schedule": "off", "cron.timeout": "15s"}),
                "busybox", "sh", "-c", "touch /out/started; sleep 6")  # fmt: skip
    site.drover("cron", "run", "--detach", "short")
    eventually((tmp_path / "started").exists, "the run has started")
    time.sleep(2)
    site.kill(*site.nodes)
    time.sleep(15)
    for node in site.nodes:
        node.start()
    await_runs(site, "short", "succeeded")


def test_the_wait_for_a_node_does_not_count_towards_the_timeout(site):
    site.broken = True
    due = time.gmtime(time.time() + 10)
    job = {"cron.schedule": f"{due.tm_sec} {due.tm_min} {due.tm_hour} * * *", "cron.timeout": "10s"}
    site.docker(*SERVICE, "--detach", "--mode=replicated-job", "--name=late", "--constraint=node.labels.disk==big",
                *labels(job), "busybox", "sleep", "2")  # fmt: skip
    await_runs(site, "late", "running")
    time.sleep(13)
    site.docker("node", "update", "--label-add=disk=big", site.nodes[1].name)
    await_runs(site, "late", "succeeded")


def test_a_run_without_a_node_gives_way_to_the_next_time(site):
    site.docker(*SERVICE, "--detach", "--mode=replicated-job", "--name=pinned", "--constraint=node.hostname==gone",
                *labels({"cron.schedule": "*/15 * * * * *"}), "busybox", "true")  # fmt: skip
    assert "no suitable node" in await_runs(site, "pinned", "missed")[0]["Error"]


def test_a_command_waits_until_its_container_is_healthy(site):
    due = time.gmtime(time.time() + 8)
    job = {"schedule": f"{due.tm_sec} {due.tm_min} {due.tm_hour} * * *", "command": "test -e /up"}
    name = container(site, job, "--health-cmd=test -e /up", "--health-interval=1s", "--health-start-period=1h")
    time.sleep(12)
    site.docker("exec", name, "touch", "/up")
    await_runs(site, name, "succeeded")


def test_the_volume_of_an_active_run_is_neither_moved_nor_restored(site):
    mount = "--mount=type=volume,src=shop,dst=/data"
    site.docker(*SERVICE, "--name=app", mount, "busybox", "sleep", "1d")
    site.docker(*SERVICE, "--mode=replicated-job", "--name=report", mount, *labels({"cron.schedule": "off"}),
                "busybox", "sleep", "1d")  # fmt: skip
    site.drover("volume", "snapshot", "shop")
    site.drover("cron", "run", "--detach", "report")
    eventually(lambda: len(site.docker("ps", "--quiet").split()) == 2, "the run's task")
    tasks = site.docker("ps", "--quiet")
    other = next(node.name for node in site.nodes if node.name != history(site, "report")[-1]["Node"])
    for command in (("move", "shop", other), ("restore", "--force", "shop")):
        assert "job report is running" in plugin.run(site.via, "volume", *command, status=1)[1]
    assert site.docker("ps", "--quiet") == tasks


@pytest.mark.parametrize("replicas", [1, 2])
def test_a_job_service_follows_only_the_writer_of_its_directory(site, tmp_path, replicas):
    site.broken = True
    mount, home = f"--mount=type=bind,src={tmp_path},dst=/data", site.nodes[2]
    create = (*SERVICE, "--label=com.docker.stack.namespace=shop")
    for name, node, options in (("app", home, (mount, f"--replicas={replicas}")),
                                ("web", site.nodes[1], (mount + ",readonly",))):  # fmt: skip
        site.docker(*create, f"--name=shop_{name}", *options, f"--constraint=node.hostname=={node.name}",
                    "busybox", "sleep", "1d")  # fmt: skip
    site.docker(*create, "--mode=replicated-job", "--name=shop_job", mount + ("" if replicas == 1 else ",readonly"),
                "--constraint=node.platform.os==linux", "--env=NODE={{.Node.Hostname}}",
                *labels({"cron.schedule": "off"}), "busybox", "sh", "-c", "echo $NODE")  # fmt: skip
    assert site.drover("cron", "run", "shop_job") == home.name
    site.kill(*site.nodes)
    for node in site.nodes[:2]:
        node.start()
    eventually(lambda: plugin.run(site.via, "cron", "run", "--detach", "shop_job", status=None)[0], "a quorum")
    eventually(lambda: "waiting for node" in history(site, "shop_job")[-1]["Error"], "the task waits", 90)
    home.start()
    assert await_runs(site, "shop_job", "succeeded", 2)[-1]["Node"] == home.name


def test_a_command_that_is_being_replaced_is_shown_as_running(site):
    command = "trap 'touch /stopping; sleep 5; exit 1' TERM; touch /begun; sleep 1d & wait"
    name = container(site, {"schedule": "off", "overlap": "replace", "command": command})
    for file in ("/begun", "/stopping"):
        site.drover("cron", "run", "--detach", name)
        eventually(lambda: site.via.cli("exec", name, "ls", file).returncode == 0, file)
    assert history(site, name)[0]["State"] in ("running", "replaced")


def test_a_snapshot_that_stops_the_container_waits_for_its_command(site):
    name = container(site, {"schedule": "off", "command": "touch /begun; sleep 15"}, "--volume=notes:/data",
                     *labels({"snapshot.consistency": "stop", "snapshot.schedule": "off"}))  # fmt: skip
    site.drover("cron", "run", "--detach", name)
    eventually(lambda: site.via.cli("exec", name, "ls", "/begun").returncode == 0, "the command runs")
    site.drover("volume", "snapshot", "notes")
    assert [each["State"] for each in history(site, name)] == ["succeeded"]


def test_a_run_waits_if_its_volume_and_its_directory_are_apart_and_ends_with_its_stack(site, tmp_path):
    site.form(stacks.compose_option())
    site.broken = True

    def deploy(node):
        app = {"image": "busybox", "init": True, "command": "sleep 1d", "volumes": [f"{tmp_path}:/data"],
               "deploy": {"placement": {"constraints": [f"node.hostname == {node.name}"]}}}  # fmt: skip
        job = {"image": "busybox", "command": "true", "volumes": [f"{tmp_path}:/data:ro", "cache:/cache"],
               "deploy": {"mode": "replicated-job", "labels": {"io.drover.cron.schedule": "off"}}}  # fmt: skip
        file = {"services": {"app": app, "job": job}, "volumes": {"cache": {}}}
        stacks.write(tmp_path / "shop", {"compose.yml": json.dumps(file)})
        stacks.deploy(site.via, "shop", "-c", tmp_path / "shop/compose.yml", "--force")

    deploy(site.nodes[1])
    site.drover("cron", "run", "shop_job")
    deploy(site.nodes[2])
    site.drover("cron", "run", "--detach", "shop_job")
    eventually(lambda: "its bind mount is on node" in history(site, "shop_job")[-1]["Error"], "the task waits")
    site.drover("stack", "stop", "shop")
    await_runs(site, "shop_job", "skipped")


def stack_service(site, name, root, mounts, node=None, scheduled=True):
    """Creates a service of the stack shop that mounts directories below root. A job prints the name of its node."""
    options = [f"--constraint=node.hostname=={node.name}"] if node else []
    for each in mounts.split():
        directory, _, mode = each.partition(":")
        (root / directory).mkdir(exist_ok=True)
        options.append(f"--mount=type=bind,src={root / directory},dst=/{directory},readonly={int(mode == 'ro')}")
    if scheduled:
        options += ["--mode=replicated-job", "--env=NODE={{.Node.Hostname}}", *labels({"cron.schedule": "off"})]
    site.docker(*SERVICE, "--label=com.docker.stack.namespace=shop", f"--name=shop_{name}", *options,
                "busybox", "sh", "-c", "echo $NODE" if scheduled else "sleep 1d")  # fmt: skip


def await_wait(site, job, reason):
    site.drover("cron", "run", "--detach", job)
    eventually(lambda: reason in history(site, job)[-1]["Error"], lambda: history(site, job))


@pytest.mark.parametrize("mount", ["dumps:ro", "dumps"])
def test_a_job_service_follows_the_job_that_writes_its_directory(site, tmp_path, mount):
    site.broken = True
    stack_service(site, "offsite", tmp_path, mount)
    first = site.drover("cron", "run", "shop_offsite")
    home = next(node for node in site.nodes if node.name != first)
    stack_service(site, "dump", tmp_path, "dumps", home)
    assert site.drover("cron", "run", "shop_dump") == site.drover("cron", "run", "shop_offsite") == home.name
    site.docker("node", "update", "--availability=pause", home.name)
    await_wait(site, "shop_offsite", f"waiting for node {home.name}")


def test_a_job_service_waits_while_the_writers_of_its_directories_are_apart(site, tmp_path):
    first, second = site.nodes[1:]
    stack_service(site, "db", tmp_path, "backups:ro db", first, scheduled=False)
    stack_service(site, "backup", tmp_path, "backups db:ro uploads:ro")
    assert site.drover("cron", "run", "shop_backup") == first.name
    stack_service(site, "web", tmp_path, "uploads", second, scheduled=False)
    await_wait(site, "shop_backup", "directories are on different nodes")
    site.docker("service", "update", "--quiet", f"--constraint-rm=node.hostname=={first.name}",
                f"--constraint-add=node.hostname=={second.name}", "shop_db", timeout=120)  # fmt: skip
    assert await_runs(site, "shop_backup", "succeeded", 2)[-1]["Node"] == second.name


@pytest.mark.parametrize("owner", ["shop", "other"])
def test_jobs_that_save_different_volumes_to_one_path_stay_with_their_volumes(site, tmp_path, owner):
    create = (*SERVICE, "--label=com.docker.stack.namespace=shop")
    for number, node in enumerate(site.nodes[1:]):
        volume = f"--mount=type=volume,src={owner}_db{number},dst=/db"
        site.docker(*SERVICE, f"--name={owner}_db{number}", volume, f"--constraint=node.hostname=={node.name}",
                    "busybox", "sleep", "1d")  # fmt: skip
        site.docker(*create, f"--name=shop_dump{number}", "--mode=replicated-job", *labels({"cron.schedule": "off"}),
                    volume, f"--mount=type=bind,src={tmp_path},dst=/out", "busybox", "true")  # fmt: skip
        site.drover("cron", "run", f"shop_dump{number}")
    site.drover("cron", "run", "shop_dump0")


@pytest.mark.parametrize("mode", [["--mode=global"], ["--mode=global-job", "--label=io.drover.cron.schedule=off"]])
def test_a_job_service_follows_a_global_writer(site, tmp_path, mode):
    stack_service(site, "backup", tmp_path, "data:ro")
    first = site.drover("cron", "run", "shop_backup")
    home = next(node for node in site.nodes if node.name != first)
    site.docker(*SERVICE, "--label=com.docker.stack.namespace=shop", "--name=shop_app", *mode,
                f"--mount=type=bind,src={tmp_path}/data,dst=/data", f"--constraint=node.hostname=={home.name}",
                "busybox", "sleep", "1d")  # fmt: skip
    assert site.drover("cron", "run", "shop_backup") == home.name


def test_no_command_starts_in_a_container_that_a_snapshot_is_about_to_stop(site):
    """The snapshot stops the worker first, which takes until the test lets it end."""
    policy = ("--volume=notes:/data", *labels({"snapshot.consistency": "stop", "snapshot.schedule": "off"}))
    name = container(site, {"schedule": "off", "command": "true"}, *policy)
    script = "trap 'touch /data/stopping; until [ -e /data/go ]; do sleep 0.1; done; exit' TERM; sleep 1d & wait"
    site.docker("run", "-d", "--stop-timeout=120", *policy, "busybox", "sh", "-c", script)
    with ThreadPoolExecutor() as pool:
        snapshot = pool.submit(site.drover, "volume", "snapshot", "notes")
        eventually(lambda: site.via.cli("exec", name, "ls", "/data/stopping").returncode == 0, "the worker stops")
        refusal = plugin.run(site.via, "cron", "run", name, status=None)[1]
        site.docker("exec", name, "touch", "/data/go")
        snapshot.result()
    assert "as during a snapshot that stops it" in refusal
    site.drover("cron", "run", name)


def test_a_node_without_room_does_not_stop_a_global_job_on_the_others(site):
    half = f"--reserve-memory={site.via.direct.get('/info').json()['MemTotal'] * 6 // 10}"
    site.docker(*SERVICE, "--name=hog", half, f"--constraint=node.hostname=={site.nodes[2].name}",
                "busybox", "sleep", "1d")  # fmt: skip
    site.docker(*SERVICE, "--detach", "--mode=global-job", "--name=each", half, *labels({"cron.schedule": "15s"}),
                "busybox", "true")  # fmt: skip
    assert "insufficient" in await_runs(site, "each", "failed", 2)[-1]["Error"]


def test_a_container_that_moves_has_one_job(site):
    site.broken = True
    name = container(site, {"schedule": OFTEN, "command": "true"}, "--label=io.drover.reschedule=on-node-failure",
                     "--health-cmd=test -e /up", "--health-interval=1s", "--health-start-period=1h")  # fmt: skip
    site.docker("exec", name, "touch", "/up")
    old = await_runs(site, name, "succeeded")[-1]["Node"]
    site.docker("node", "update", "--availability=drain", old)
    successor = eventually(lambda: site.docker("ps", "--quiet", "--filter=name=.moving."), "the move")
    assert site.drover("cron", "ls", "--quiet") == name
    site.docker("exec", successor, "touch", "/up")
    eventually(lambda: history(site, name)[-1]["Node"] not in ("", old), lambda: history(site, name))


def test_a_job_with_a_volume_of_its_own_waits_for_the_job_that_writes_its_directory(site, tmp_path):
    site.docker(*SERVICE, "--label=com.docker.stack.namespace=shop", "--name=shop_upload", "--mode=replicated-job",
                "--mount=type=volume,src=cache,dst=/cache", f"--mount=type=bind,src={tmp_path},dst=/dumps",
                *labels({"cron.schedule": "off"}), "busybox", "true")  # fmt: skip
    site.drover("cron", "run", "shop_upload")
    home = next(node for node in site.nodes if node.name != history(site, "shop_upload")[0]["Node"])
    stack_service(site, "dump", tmp_path, "dumps", home)
    site.drover("cron", "run", "shop_dump")
    await_wait(site, "shop_upload", f"its bind mount is on node {home.name}")


def test_a_job_service_follows_a_global_writer_away_from_a_drained_node(site, tmp_path):
    site.broken = True
    old, new = (f"node.hostname=={node.name}" for node in site.nodes[1:])
    site.docker(*SERVICE, "--label=com.docker.stack.namespace=shop", "--name=shop_app", "--mode=global",
                f"--mount=type=bind,src={tmp_path},dst=/data", f"--constraint={old}", "busybox", "sleep", "1d")
    for job in ("clean", "index"):
        stack_service(site, job, tmp_path, "data")
        assert site.drover("cron", "run", f"shop_{job}") == site.nodes[1].name
    site.docker("node", "update", "--availability=drain", site.nodes[1].name)
    site.docker("service", "update", "--detach", f"--constraint-rm={old}", f"--constraint-add={new}", "shop_app")
    assert site.drover("cron", "run", "shop_clean") == site.nodes[2].name


def test_a_slot_without_a_node_does_not_stop_the_other_slots(site):
    site.docker(*SERVICE, "--detach", "--mode=replicated-job", "--name=shards", "--replicas=2",
                "--mount=type=volume,src=shard{{.Task.Slot}},dst=/data", "--replicas-max-per-node=1",
                *labels({"cron.schedule": "15s"}), "busybox", "sleep", "2")  # fmt: skip
    site.broken = True
    site.docker("node", "update", "--availability=pause", await_runs(site, "shards", "succeeded")[0]["Node"])
    assert "found no node" in await_runs(site, "shards", "failed", 2)[-1]["Error"]


def test_the_output_of_a_run_stays_protected_if_its_service_changes_meanwhile(site, tmp_path):
    site.form(*access.ACCESS_ARGS)
    site.broken = True
    script = "echo secret; touch /out/started; until [ -e /out/go ]; do sleep 0.1; done"
    member = plugin.with_plugin(access.account(site.via, "ci", "member"))
    site.docker("tag", "busybox", "trusted")
    site.docker(*SERVICE, "--mode=replicated-job", "--name=report", f"--mount=type=bind,src={tmp_path},dst=/out",
                *labels({"cron.schedule": "off"}), "trusted", "sh", "-c", script)  # fmt: skip
    site.drover("cron", "run", "--detach", "report")
    eventually((tmp_path / "started").exists, "the run has started")
    site.docker("service", "update", "--detach", "--mount-rm=/out", "--args=true", "report")
    (tmp_path / "go").touch()
    await_runs(site, "report", "succeeded")
    assert b"secret" not in member.cli("drover", "cron", "logs", "report").stdout


def test_a_global_run_is_not_repeated_where_its_container_was_pruned(site, tmp_path):
    site.broken = True
    slow = site.nodes[2].name
    script = f"echo $NODE >>/out/runs; [ $NODE != {slow} ] || until [ -e /out/go ]; do sleep 0.1; done"
    site.docker(*SERVICE, "--mode=global-job", "--name=each", f"--mount=type=bind,src={tmp_path},dst=/out",
                "--env=NODE={{.Node.Hostname}}", *labels({"cron.schedule": "off"}), "busybox", "sh", "-c", script)
    site.drover("cron", "run", "--detach", "each")
    eventually(lambda: site.docker("service", "ps", "each", "--format={{.CurrentState}}").count("Complete") == 2,
               "two tasks have ended")  # fmt: skip
    time.sleep(2)  # The leader stores how many tasks have a node.
    site.kill(*site.nodes)
    for node in site.nodes:
        node.direct.docker("container", "prune", "--force")
        node.start()
    (tmp_path / "go").touch()
    await_runs(site, "each", "failed")
    assert len((tmp_path / "runs").read_text().split()) == 3


def test_a_job_with_an_applications_volume_meets_the_job_that_writes_its_directory(site, tmp_path):
    (tmp_path / "dumps").mkdir()
    home, volume = site.nodes[1], "--mount=type=volume,src=uploads,dst=/uploads"
    site.docker(*SERVICE, "--name=web", volume, f"--constraint=node.hostname=={home.name}", "busybox", "sleep", "1d")
    site.docker(*SERVICE, "--label=com.docker.stack.namespace=shop", "--name=shop_offsite", "--mode=replicated-job",
                volume, f"--mount=type=bind,src={tmp_path}/dumps,dst=/dumps", *labels({"cron.schedule": "off"}),
                "busybox", "true")  # fmt: skip
    stack_service(site, "dump", tmp_path, "dumps")
    assert site.drover("cron", "run", "shop_dump") == home.name
    site.drover("cron", "run", "shop_offsite")
    site.docker("service", "update", "--detach", f"--constraint-add=node.hostname=={site.nodes[2].name}", "shop_dump")
    site.drover("cron", "run", "shop_dump")
    await_wait(site, "shop_offsite", f"its bind mount is on node {site.nodes[2].name}")


def test_a_run_that_loses_replicas_fails(site, tmp_path):
    script = "echo >>/out/starts; until [ -e /out/go ]; do sleep 0.1; done"
    site.docker(*SERVICE, "--mode=replicated-job", "--name=parts", "--replicas=2", *labels({"cron.schedule": "off"}),
                f"--mount=type=bind,src={tmp_path},dst=/out", "busybox", "sh", "-c", script)  # fmt: skip
    site.drover("cron", "run", "--detach", "parts")
    (starts := tmp_path / "starts").touch()
    eventually(lambda: starts.read_text() == "\n\n", "both tasks run")
    time.sleep(2)  # The leader stores how many tasks have a node.
    site.docker("service", "scale", "--detach", "parts=1")
    (tmp_path / "go").touch()
    assert "removed some of its replicas" in await_runs(site, "parts", "failed")[0]["Error"]


def test_a_job_that_is_turned_off_does_not_make_up_its_old_time(site):
    other = container(site, {"schedule": OFTEN, "command": "true"})

    def run(schedule):
        site.docker("run", "-d", "--init", "--name=purge", *labels({"cron.schedule": schedule, "cron.command": "true"}),
                    "--label=com.docker.compose.project=shop", "--label=com.docker.compose.service=app",
                    "--label=com.docker.compose.container-number=1", "busybox", "sleep", "1d")  # fmt: skip

    def await_clock():
        later = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 3))
        eventually(lambda: history(site, other) and history(site, other)[-1]["ScheduledAt"] > later, "a later time")

    run(OFTEN)
    site.docker("stop", "purge")
    await_clock()
    site.docker("rename", "purge", "purge-old")
    began = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime())
    run("off")
    await_clock()
    succeeded = [each for each in history(site, "shop_app") if each["State"] == "succeeded"]
    assert not [each for each in succeeded if each["StartedAt"] >= began]
