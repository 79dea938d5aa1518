"""`docker drover container recreate`: a changed container takes the name, node and volumes of the old one."""

import json

import pytest

from harness.access import ACCESS_ARGS, account
from harness.cluster import run_on
from harness.engine import wait_until
from harness.plugin import drover, error, run, started
from harness.services import await_running, service

NEVER_READY = {"Healthcheck": {"Test": ["CMD", "false"], "Interval": 10**9, "StartPeriod": 600 * 10**9}}
pytestmark = pytest.mark.usefixtures("tidy_cluster")


def inspect(node, name="web"):
    return node.api.get(f"/containers/{name}/json").json()


def names(node):
    return sorted(node.docker("ps", "-a", "--format", "{{.Names}} {{.State}}").splitlines())


def patch(tmp_path, changes):
    (tmp_path / "patch").write_text(json.dumps(changes))
    return "--patch", tmp_path / "patch"


def with_data(via, node):
    config = {"Init": True, "Binds": ["named:/named"], "RestartPolicy": {"Name": "always"}}
    made = run_on(via, node, "web", Env=["A=1", "B=2"], Volumes={"/anonymous": {}}, HostConfig=config)
    via.docker("exec", "web", "sh", "-c", "echo a >/anonymous/text; echo n >/named/text")
    return made


# These two start their own droverds, so they come before the first test that uses the module's cluster.
def test_the_old_container_starts_again_if_the_leader_is_lost(three, tmp_path):
    leader = next(each for each in three if each.name in each.docker(
        "node", "ls", "--format", "{{if eq .ManagerStatus \"Leader\"}}{{.Hostname}}{{end}}"))
    owner = next(each for each in three if each is not leader)
    old = with_data(owner, owner)
    with started(owner, "container", "recreate", "web", *patch(tmp_path, NEVER_READY)) as command:
        wait_until(lambda: f"web.moving.{old[:12]} running" in names(owner), 30)
        leader.kill_hard()
        wait_until(lambda: names(owner) == ["web running"], 150, 1, what=lambda: names(owner))
        assert command.wait(60) == 1
    assert (inspect(owner)["Id"], inspect(owner)["HostConfig"]["RestartPolicy"]["Name"]) == (old, "always")


def test_images_are_checked_as_for_a_new_container_if_there_are_members(start_node, tmp_path):
    node = start_node(3, *ACCESS_ARGS)
    node.docker("swarm", "init")
    account(node, "contractor", "member").docker("tag", "busybox", "moved")
    node.docker("run", "-d", "--init", "--name=web", "moved", "sleep", "1d")
    privileged = patch(tmp_path, {"HostConfig": {"CapAdd": ["NET_ADMIN"]}})
    assert "add --image moved" in error(node, "container", "recreate", "web", *privileged)
    assert "can move the tag" in error(node, "container", "recreate", "web", "--image=moved", *privileged)

    for version in "12":
        node.docker("commit", "-c", f"ENV V={version}", "web", f"app:{version}")
        node.docker("tag", f"app:{version}", f"app:{version}")
    for version, options in (("1", privileged), ("2", ())):
        drover(node, "container", "recreate", "web", f"--image=app:{version}", *options)
        assert node.docker("exec", "web", "sh", "-c", "echo $V") == version
    node.docker("rm", "-f", "web")


def test_an_edit_keeps_the_data_and_a_broken_one_is_undone(cluster, tmp_path):
    one, two, three = cluster
    with_data(one, two)
    for via in (one, three):
        made = drover(via, "container", "recreate", "web", "--env-add", f"A={via.name}", "--label-add", "team=x")
        shown = inspect(one)
        assert (shown["Id"], shown["Config"]["Labels"]["team"], two.has("web")) == (made, "x", True)
        assert one.docker("exec", "web", "sh", "-c", "echo $A $B; cat /*/text").split() == [via.name, "2", "a", "n"]

    why = error(three, "container", "recreate", "web", *patch(tmp_path, {"Cmd": ["sh", "-c", "echo oops; exit 3"]}))
    assert "exited" in why and "the previous container is kept" in why
    assert names(one) == ["web running"] and inspect(one)["Id"] == made
    assert inspect(one)["HostConfig"]["RestartPolicy"]["Name"] == "always"
    assert why.rstrip().endswith("\noops")
    wait_until(lambda: "The log of the new one" in three.log(), what="the request's log line")
    assert [line for each in cluster for line in each.log().splitlines() if "oops" in line] == []


def test_nothing_stops_for_a_mistake(cluster, tmp_path):
    one, two, _ = cluster
    with_data(one, two)
    before = inspect(one)["State"]["StartedAt"]
    for options, text in [(("--image", "no-such-image"), "no-such-image"),
                          (("--label-add", "io.drover.reschedule=maybe"), "io.drover.reschedule"),
                          (("--env-rm", "C"), "no variable C"),
                          (("--label-add", "io.drover.lock=true"), "locked"),
                          (("--label-rm", "nosuch"), "no label nosuch"),
                          (("--label-add", f"io.drover.node={one.name}"), "keeps a container on its node"),
                          (patch(tmp_path, {"HostConfig": {"Memory": 1}}), "Minimum memory limit")]:
        assert text in error(one, "container", "recreate", "web", *options)
    for changes in ([], "x", {"Env": 1}, {"Memory": 2**26}, {"HostConfig": {"Memmory": 1}},
                    {"HostConfig": {"RestartPolicy": {"Nmae": "no"}}},
                    {"HostConfig": {"PortBindings": {"1/tcp": None}}},
                    {"HostConfig": {"AutoRemove": True}}):
        assert one.api.post("/drover/containers/web/recreate", {"Changes": changes}).status in (400, 409), changes
    assert one.api.post("/drover/containers/nothing/recreate", {}).status == 404
    assert (names(one), inspect(one)["State"]["StartedAt"]) == (["web running"], before)

    service(one, "app")
    await_running(one, "app", 1)
    assert "update the service" in error(one, "container", "recreate", one.docker("ps", "-q", "-f", "name=app"))


def test_an_unknown_network_is_named_and_the_old_container_runs_again(cluster, tmp_path):
    one, two, _ = cluster
    with_data(one, two)
    mistyped = patch(tmp_path, {"HostConfig": {"NetworkMode": "nosuch"}})
    assert "network nosuch not found" in error(one, "container", "recreate", "web", *mistyped)
    assert names(one) == ["web running"]


def test_a_stopped_container_is_corrected_and_keeps_its_image(cluster, tmp_path):
    one, two, _ = cluster
    two.docker("tag", "busybox", "moving:1")
    run_on(one, two, "web", "false", image="moving:1")
    one.docker("wait", "web")
    image = inspect(one)["Image"]
    one.docker("commit", "--change", "ENV NEW=1", "web", "moving:1")
    error(one, "container", "recreate", "web")
    assert names(one) == ["web exited"]
    drover(one, "container", "recreate", "web", *patch(tmp_path, {"Cmd": ["httpd", "-f"]}))
    assert (names(one), inspect(one)["Image"], inspect(one)["Config"]["Image"]) == (["web running"], image, "moving:1")
    drover(one, "container", "recreate", "web", "--image=moving:1")
    assert one.docker("exec", "web", "sh", "-c", "echo $NEW") == "1"


def test_the_old_container_cannot_start_beside_the_new_one(cluster, tmp_path):
    one, two, _ = cluster
    successor = f"web.moving.{with_data(one, two)[:12]}"
    with started(one, "container", "recreate", "web", *patch(tmp_path, NEVER_READY)) as command:
        wait_until(lambda: f"{successor} running" in names(one), 30)
        assert f"docker rm -f {successor}" in one.cli("start", "web").stderr.decode()
        assert "already" in error(two, "container", "recreate", "web")
        one.docker("rm", "-f", successor)
        assert command.wait(60) == 1
    assert names(one) == ["web running"]


def test_an_edit_changes_exactly_what_it_names(cluster, tmp_path):
    one, two, _ = cluster
    base = run_on(one, two, "base")
    for tag, mode in (("app:1", "dev"), ("app:2", "prod")):
        one.docker("commit", "-c", f"ENV MODE={mode} KEPT=1", "-c", 'ENTRYPOINT ["false"]', base, tag)
    one.docker("run", "-d", "--init", "--name=web", "--entrypoint=", "--uts=host", "-v/data", "-lteam=x",
               f"-lio.drover.node={two.name}", "app:1", "sleep", "1d")
    broken = {"Cmd": ["false"], "HostConfig": {"RestartPolicy": {"Name": "always"}}}
    assert "is kept" in error(one, "container", "recreate", "web", *patch(tmp_path, broken))
    before = inspect(one)
    assert before["HostConfig"]["RestartPolicy"]["Name"] == "no"

    options = "--image=app:2", "--env-add=MODE=dev", "--env-rm=KEPT", "--label-rm=team"
    assert "the image's value of KEPT" in run(one, "container", "recreate", "web", *options)[1]
    assert one.docker("exec", "web", "sh", "-c", "echo $MODE $KEPT") == "dev 1"
    assert inspect(one)["Path"] == "sleep" and "team" not in inspect(one)["Config"]["Labels"]

    hiding = {"Changes": {"HostConfig": {"Binds": ["other:/data"], "Mounts": []}}}
    [warning] = one.api.post("/drover/containers/web/recreate", hiding).json()["Warnings"]
    assert before["Mounts"][0]["Name"] in warning
    dropping = patch(tmp_path, {"HostConfig": {"Binds": ["extra:/x"]}})
    assert "an empty volume at /data" in error(one, "container", "recreate", "web", *dropping)
    for memory in (2**26, 2**28):
        drover(one, "container", "recreate", "web", *patch(tmp_path, {"HostConfig": {"Memory": memory}}))


def test_an_edit_keeps_a_route_on_a_port_that_responds(one, tmp_path):
    one.docker("run", "-d", "--init", "--name=web", "--publish=8140:3000", "--label=io.drover.lb.web.host=web.test",
               "--label=io.drover.update.deadline=6s", "busybox", "httpd", "-f", "-p", "3000")
    old = inspect(one)["Id"]
    ssh = patch(tmp_path, {"HostConfig": {"PortBindings": {"22/tcp": [{"HostPort": "2222"}]}}})
    for image in ([], ["--image=busybox"]):
        assert "from port 3000 to port 22" in error(one, "container", "recreate", "web", *ssh, *image)
    typo = "--label-add", "io.drover.lb.web.port=3001"
    assert "no connections on port 3001" in error(one, "container", "recreate", "web", *typo)
    assert inspect(one)["Id"] == old
    drover(one, "container", "recreate", "web", "--label-add", "io.drover.lb.web.port=3000", *ssh)
    assert "22/tcp" in inspect(one)["HostConfig"]["PortBindings"]


@pytest.mark.parametrize("number", [0, 1])  # at least one of them is not the leader
def test_an_edit_keeps_every_port_that_was_open(cluster, number):
    node = cluster[number]
    node.docker("run", "-d", "--init", "--name=web", f"--label=io.drover.node={node.name}", "--env=PORT=3000",
                "--publish=8141:3000", "--publish=8142:9100", "--publish=8143:9229",
                "--label=io.drover.update.deadline=6s", "busybox", "sh", "-c", "httpd -p $PORT; httpd -f -p 9100")
    wait_until(lambda: ":9100" in node.docker("exec", "web", "netstat", "-ltn"))
    drover(node, "container", "recreate", "web", "--env-add=A=1")
    assert "no connections on port 3000" in error(node, "container", "recreate", "web", "--env-add=PORT=3001")
    assert "PORT=3000" in inspect(node)["Config"]["Env"]


def test_an_edit_keeps_a_route_on_the_port_of_the_image(one):
    one.docker("build", "--tag=exposing", "-", input=b"FROM busybox\nEXPOSE 3000\n", env={"DOCKER_BUILDKIT": "0"})
    one.docker("run", "-d", "--init", "--name=web", "--label=io.drover.lb.web.host=web.example", "exposing",
               "httpd", "-f", "-p", "3000")
    drover(one, "container", "recreate", "web", "--env-add=A=1")
    assert "A=1" in inspect(one)["Config"]["Env"]


def test_an_edit_checks_the_port_of_a_new_route_and_those_of_publish_all(one):
    one.docker("run", "-d", "--init", "--name=web", "--env=PORT=3000", "--expose=3000", "--publish-all",
               "--label=io.drover.update.deadline=6s", "busybox", "sh", "-c", "httpd -f -p $PORT")
    assert "no connections on port 3000" in error(one, "container", "recreate", "web", "--env-add=PORT=3001")
    route = "--label-add=io.drover.lb.web.host=web.example", "--label-add=io.drover.lb.web.port=8300"
    assert "no connections on port 8300" in error(one, "container", "recreate", "web", *route)


def test_an_edit_expects_no_connection_on_the_port_of_a_udp_route(one):
    one.docker("run", "-d", "--init", "--name=web", "--label=traefik.udp.routers.dns.entrypoints=8153/udp",
               "--label=traefik.udp.services.dns.loadbalancer.server.port=53", "--label=traefik.enable=true",
               "--label=io.drover.update.deadline=6s", "busybox", "sleep", "1d")
    drover(one, "container", "recreate", "web", "--env-add=A=1")
    assert "A=1" in inspect(one)["Config"]["Env"]


def test_an_edit_keeps_a_network_that_carries_the_ports_and_routes(cluster, tmp_path):
    one, two = cluster[:2]
    one.docker("network", "create", "--internal", "inner")
    one.docker("run", "-d", "--init", "--name=web", f"--label=io.drover.node={two.name}", "--publish=8144:80",
               "--label=io.drover.lb.web.host=web.example", "busybox", "httpd", "-f")
    for mode in ("inner", "host", "none"):
        change = patch(tmp_path, {"HostConfig": {"NetworkMode": mode}})
        assert "published ports need" in error(one, "container", "recreate", "web", *change)
    change = patch(tmp_path, {"HostConfig": {"NetworkMode": "host", "PortBindings": None}})
    assert "route needs" in error(one, "container", "recreate", "web", *change)
    change = patch(tmp_path, {"HostConfig": {"NetworkMode": "inner", "PortBindings": None}})
    drover(one, "container", "recreate", "web", *change)
    assert list(inspect(one)["NetworkSettings"]["Networks"]) == ["inner"]


def test_removing_a_published_port_does_not_move_a_route(one, tmp_path):
    one.docker("run", "-d", "--init", "--name=web", "--label=io.drover.lb.web.host=web.example", "--publish=8145:3000",
               "--publish=127.0.0.1:9100:9100", "busybox", "sh", "-c", "httpd -p 9100; httpd -f -p 3000")
    change = patch(tmp_path, {"ExposedPorts": {"3000/tcp": None}, "HostConfig": {"PortBindings": {"3000/tcp": None}}})
    assert "from port 3000 to port 9100" in error(one, "container", "recreate", "web", *change)


def test_a_container_on_the_network_of_the_host_gets_no_route(one):
    one.docker("run", "-d", "--init", "--name=web", "--network=host", "busybox", "sleep", "1d")
    route = "--label-add=io.drover.lb.web.host=web.example"
    assert "route needs" in error(one, "container", "recreate", "web", route)


def test_another_image_does_not_move_a_route_to_a_loopback_port(one):
    one.docker("build", "--tag=exposing", "-", input=b"FROM busybox\nEXPOSE 3000\n", env={"DOCKER_BUILDKIT": "0"})
    one.docker("run", "-d", "--init", "--name=web", "--label=io.drover.lb.web.host=web.example",
               "--publish=127.0.0.1:9200:9100", "exposing", "sh", "-c", "httpd -p 9100; httpd -f -p 3000")
    wait_until(lambda: ":3000" in one.docker("exec", "web", "netstat", "-ltn"))
    assert "from port 3000 to port 9100" in error(one, "container", "recreate", "web", "--image=busybox")
    assert inspect(one)["Config"]["Image"] == "exposing"
