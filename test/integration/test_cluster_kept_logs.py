"""The logs of tasks and Compose containers outlive them."""

import json
import subprocess

import pytest

from harness import access, plugin
from harness.compose import Project
from harness.storage import eventually

pytestmark = [pytest.mark.slow, pytest.mark.current_docker]


def previous(site, *args):
    """Returns the stream and the text of each line."""
    return [(each["Stream"], each["Text"]) for each in plugin.rows(site.via, "logs", "--previous", *args)]


@pytest.fixture
def up(site, compose_v2, tmp_path):
    """Recreates the one service of a new project with this script, waits until that has run, and returns the name."""
    name = site.name("shop")

    def run(script, **more):
        service = {"image": "busybox", "init": True, "command": ["sh", "-c", f"{script}; touch /done; exec sleep 1d"],
                   "labels": {"io.drover.node": site.nodes[-1].name}, **more}  # fmt: skip
        (tmp_path / "compose.yml").write_text(json.dumps({"services": {"web": service}}))
        assert Project(compose_v2, site.via.api, name, tmp_path / "compose.yml").compose("up", "-d").returncode == 0
        eventually(lambda: site.via.cli("exec", f"{name}-web-1", "ls", "/done").returncode == 0, "the script")
        return name

    return run


def test_the_log_of_a_recreated_container_is_searched_on_its_node(site, up):
    project = up("echo starting; sleep 0.1; echo 'panic: no table' >&2")
    up("echo second", tty=True)
    up("yes x | head -40000 | xargs printf %s; echo")
    up("echo third")
    lines = eventually(lambda: len(found := previous(site, "--stack", project)) == 4 and found, "three logs")
    assert lines[3] == ("stdout", "x" * 40000)
    assert lines[:2] == [("stdout", "starting"), ("stderr", "panic: no table")] and lines[2][1].strip() == "second"
    assert previous(site, "--stack", project, "--grep", "(?i)^PANIC") == [("stderr", "panic: no table")]
    assert previous(site, "--stack", project, "--grep", "T[0-9]{2}:") == []
    assert site.drover("logs", "--stack", project, "--grep", "i.d").endswith("| third")
    assert "not a regular expression" in plugin.error(site.via, "logs", "--previous", "--grep", "(")

    site.kill(site.nodes[-1])
    site.await_down(site.nodes[-1])
    assert "logs are missing" in plugin.run(site.via, "logs", "--previous", status=None)[1]
    site.nodes[-1].start()
    site.await_ready(site.nodes[-1])
    assert previous(site, "--stack", project) == lines
    files = list((site.nodes[-1].directory / "state/logs").iterdir())
    assert "panic: no table" in subprocess.check_output(["zstdcat", *files], text=True)


def test_service_logs_include_the_tasks_that_were_removed(site):
    site.docker("service", "create", "--detach", "--init", "--no-resolve-image", "--name=web", "--replicas=2",
                "--env=SLOT={{.Task.Slot}}", "busybox", "sh", "-c", "echo slot $SLOT; exec sleep 1d")  # fmt: skip

    def shown():
        return sorted(line.partition("| ")[2] for line in site.docker("service", "logs", "web").splitlines())

    eventually(lambda: shown() == ["slot 1", "slot 2"], shown)
    site.docker("service", "scale", "--detach", "web=0")
    eventually(lambda: site.docker("ps", "--all", "--quiet") == "" and site.docker("service", "ps", "-q", "web") == "",
               "the tasks are removed")  # fmt: skip
    eventually(lambda: shown() == ["slot 1", "slot 2"], shown)
    site.docker("service", "rm", "web")
    assert len(previous(site, "--filter", "label=com.docker.swarm.service.name=web")) == 2


def test_a_flood_keeps_its_last_lines_and_displaces_no_other_service(site, up):
    site.form("--kept-logs-size=3MiB")
    site.broken = True
    node = site.nodes[-1]
    site.docker("run", "--name=quiet", "--label=com.docker.compose.project=quiet",
                f"--label=io.drover.node={node.name}", "busybox", "echo", "rare")  # fmt: skip
    site.docker("rm", "quiet")
    for number in range(4):
        project = up(f"head -c 30000000 /dev/urandom | base64 -w 4000; echo last {number}")
    site.docker("rm", "--force", f"{project}-web-1")
    eventually(lambda: ("stdout", "last 3") in previous(site, "--grep=^last"), "the end of the log")
    assert previous(site, "--stack=quiet") == [("stdout", "rare")]
    eventually(lambda: sum(each.stat().st_size for each in (node.directory / "state/logs").iterdir()) <= 3 << 20,
               "the budget")  # fmt: skip


def test_members_read_only_the_logs_that_they_could_read_live(site):
    site.form(*access.ACCESS_ARGS)
    site.broken = True
    for name, options in (("open", ()), ("closed", ("--volume=/etc:/host:ro",))):
        site.docker("run", f"--name={name}", f"--label=com.docker.compose.project={name}", *options, "busybox", "echo",
                    f"{name} text")  # fmt: skip
    member = plugin.with_plugin(access.account(site.via, "ci", "member"))
    site.docker("rm", "open", "closed")
    eventually(lambda: len(previous(site, "--grep=text")) == 2, "both logs")
    shown = member.docker("drover", "logs", "--previous")
    assert "open text" in shown and "closed" not in shown


def test_a_project_stays_protected_while_compose_removes_it(site):
    site.form(*access.ACCESS_ARGS)
    site.broken = True
    project = "--label=com.docker.compose.project=bank"
    site.docker("run", "--name=db", project, "busybox", "echo", "password")
    site.docker("run", "--name=web", project, "--volume=/etc:/host:ro", "busybox", "echo", "ready")
    member = plugin.with_plugin(access.account(site.via, "ci", "member"))
    for name in ("web", "db"):
        site.docker("rm", name)
    eventually(lambda: sorted(text for _, text in previous(site, "--stack=bank")) == ["password", "ready"], "both logs")
    assert b"password" not in member.cli("drover", "logs", "--previous").stdout


def test_a_project_that_a_volume_protects_stays_protected_on_other_nodes(site):
    site.form(*access.ACCESS_ARGS)
    site.broken = True
    first, second = (f"--label=io.drover.node={node.name}" for node in site.nodes[1:])
    project = "--label=com.docker.compose.project=vault"
    site.docker("volume", "create", "--label=io.drover.protected=true", first, "keys")
    site.docker("run", "--name=db", project, second, "busybox", "echo", "password")
    site.docker("run", "--name=web", project, first, "--volume=keys:/keys", "busybox", "echo", "ready")
    member = plugin.with_plugin(access.account(site.via, "ci", "member"))
    assert b"protected" in member.cli("logs", "db").stderr
    for name in ("web", "db"):
        site.docker("rm", name)
    eventually(lambda: len(previous(site, "--stack=vault")) == 2, "both logs")
    assert b"password" not in member.cli("drover", "logs", "--previous").stdout


def test_the_log_of_a_container_that_moves_with_its_volume_is_kept(site):
    compose = [f"--label=com.docker.compose.{each}" for each in ("project=wiki", "service=app", "container-number=1")]
    site.docker("run", "-d", "--init", f"--label=io.drover.node={site.nodes[1].name}", "--volume=pages:/data", *compose,
                "busybox", "sh", "-c", "ls /data; touch /data/second; echo started; sleep 1d")  # fmt: skip
    site.drover("volume", "move", "pages", site.nodes[2].name)
    eventually(lambda: plugin.run(site.via, "logs", "--previous", "--stack=wiki", status=None)[0], "a kept log")
    assert previous(site, "--stack=wiki") == [("stdout", "started")]


def test_service_logs_names_a_node_that_does_not_respond(site):
    site.broken = True
    site.docker("service", "create", "--quiet", "--init", "--no-resolve-image", "--name=web", "--mode=global",
                "busybox", "sh", "-c", "echo ready; sleep 1d")  # fmt: skip
    site.kill(site.nodes[2])
    done = site.via.cli("service", "logs", "web")
    assert done.stdout.count(b"ready") == 2 and f"logs of node {site.nodes[2].name}".encode() in done.stderr
