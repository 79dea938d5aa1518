"""The route labels of a member send no request to a protected container, in whichever order both are created."""

import json
import shutil

import pytest

from harness import access
from harness.engine import wait_until
from harness.services import ask, await_running, inspect, service
from test_cluster_allow_list import cluster, image_id, leave_nothing, member  # noqa: F401

PROTECTED = "--label=io.drover.protected=true"


def serve(client, name, *options, **labels):
    """Runs a web server that responds with its name."""
    script = f"mkdir /w; echo {name} > /w/index.html; exec httpd -f -p 8080 -h /w"
    client.docker("run", "--detach", "--init", "--name", name, *options,
                  *(f"--label={key}={value}" for key, value in labels.items()), image_id(client), "sh", "-c", script)


def own_route(name, **options):
    options = {"host": f"{name}.test", "port": 8080, **options}
    return {f"io.drover.lb.{name}.{key}": value for key, value in options.items()}


def responses(node, host, count=1):
    first_word = "head -c 12 | tr -d '\\n' | grep ."
    return set(ask(node.host, f"-H Host:{host} http://{node.host.address}/ | {first_word}", count))


def await_refusal(node, route):
    def reason():
        found = [each["Reason"] for each in node.api.get("/drover/balance").json()["Routes"] if each["Name"] == route]
        return found and "is protected" in found[0]

    wait_until(reason, 30, what=lambda: node.api.get("/drover/balance").body)


@pytest.mark.parametrize("cause", [PROTECTED, "--network=back"])
def test_a_route_that_names_a_protected_container_is_refused_or_not_served(cluster, member, cause):  # noqa: F811
    one, two, _ = cluster
    one.docker("network", "create", "--internal", PROTECTED, "back")
    serve(member, "early", **own_route("early", service="inner"))
    serve(one.api, "inner", cause, f"--env=constraint:node=={two.name}")
    late = [f"--label={key}={value}" for key, value in own_route("late", service="inner").items()]
    assert "container inner is protected" in access.refusal(member, "create", *late, "busybox")
    serve(one.api, "door", **own_route("door", service="inner"))
    for node in cluster:
        wait_until(lambda: responses(node, "door.test") == {"inner"}, 30)  # noqa: B023
        await_refusal(node, "early")
        assert "inner" not in responses(node, "early.test")


def test_a_member_can_neither_use_nor_join_nor_redefine_a_protected_traefik_service(cluster, member):  # noqa: F811
    one = cluster[0]
    theirs = {"traefik.http.routers.admin.rule": "Host(`admin.test`)",
              "traefik.http.services.admin.loadbalancer.server.port": 8080}
    serve(member, "twin", **theirs)
    serve(member, "side", **{"traefik.http.routers.mine.rule": "Host(`mine.test`)",
                             "traefik.http.routers.mine.service": "admin"})
    wait_until(lambda: responses(one, "mine.test") == {"twin"}, 30)
    serve(one.api, "panel", PROTECTED, **theirs)
    await_refusal(one, "mine")
    wait_until(lambda: responses(one, "admin.test", 6) == {"panel"}, 30)
    assert not {"panel", "twin"} & responses(one, "mine.test", 4)
    assert "only an admin can publish port 80" in access.refusal(member, "create", "--publish=80:8080", "busybox")
    nested = '--container-label=io.drover.host-config={"PortBindings":{"80/tcp":[{"HostPort":"80"}]}}'
    assert "only an admin can publish port 80" in access.refusal(
        member, "service", "create", "--detach", "--no-resolve-image", nested, "busybox")
    assert "drover.author" not in member.docker("inspect", "twin") + member.docker("ps", "--format={{.Labels}}")
    assert b"drover.author" not in member.get("/drover/history/events").body


def test_the_routes_of_a_service_are_those_of_whoever_changed_them_last(cluster, member):  # noqa: F811
    one = cluster[0]
    serve(one.api, "panel", PROTECTED, **{"traefik.http.routers.admin.rule": "Host(`admin.test`)",
                                          "traefik.http.services.admin.loadbalancer.server.port": 8080})
    service(one, "side", "--label=traefik.http.routers.side.rule=Host(`side.test`)",
            "--label=traefik.http.routers.side.service=admin")
    update = ("service", "update", "--detach", "--no-resolve-image", "side")
    member.docker(*update, "--replicas=2")
    wait_until(lambda: responses(one, "side.test") == {"panel"}, 30)
    change = (*update, "--label-add=traefik.http.routers.side.priority=5")
    assert "leads to a protected container" in access.refusal(member, *change)
    one.docker("stop", "--time=0", "panel")
    wait_until(lambda: member.cli(*change).returncode == 0, 30)
    one.docker("start", "panel")
    await_refusal(one, "side")
    member.docker("service", "rollback", "--detach", "side")
    wait_until(lambda: responses(one, "side.test") == {"panel"}, 30)
    one.docker("stop", "--time=0", "panel")
    assert "only an admin can publish port 80" in access.refusal(member, "create", "--publish=80:8080", "busybox")
    wait_until(lambda: member.cli(*change).returncode == 0, 30)
    one.docker("start", "panel")
    await_refusal(one, "side")
    one.docker(*update, "--env-add=A=1", "--label-add=traefik.http.routers.side.priority=6")
    assert one.api.get("/services/side").json()["Spec"]["TaskTemplate"]["ContainerSpec"]["Env"] == ["A=1"]
    await_refusal(one, "side")
    one.docker(*update, "--label-rm=traefik.http.routers.side.priority")
    wait_until(lambda: responses(one, "side.test") == {"panel"}, 30)


def test_tasks_and_sidekicks_keep_the_author_of_their_labels(cluster, member):  # noqa: F811
    one = cluster[0]
    serve(one.api, "panel", PROTECTED, **{"traefik.http.routers.admin.rule": "Host(`admin.test`)",
                                          "traefik.http.services.admin.loadbalancer.server.port": 8080})

    def router(name):
        prefix = f"traefik.http.routers.{name}"
        return {f"{prefix}.rule": f"Host(`{name}.test`)", f"{prefix}.service": "admin"}

    sidekicks = {"s": {"Image": "busybox", "Cmd": ["sleep", "1d"], "HostConfig": {"Init": True},
                       "Labels": router("kick")}}
    given = router("main") | {"io.drover.task.sidekicks": json.dumps(sidekicks)}
    service(member, "side", "--no-resolve-image", "--update-delay=1h", "--update-order=start-first",
            *(f"--container-label={key}={value}" for key, value in given.items()), replicas=2)
    await_running(one, "side", 2)
    member.docker("service", "update", "--detach", "side", *(f"--container-label-rm={key}" for key in given))
    for name in ("main", "kick"):
        await_refusal(one, name)
    assert "reserved" in access.refusal(member, "create", "--label=drover.protected-task=true", "busybox")


def test_a_selector_gives_a_member_no_share_of_a_protected_container(cluster, member):  # noqa: F811
    one = cluster[0]
    serve(member, "theirs", tier="back")
    rules = {"port_rules": [{"source_port": 80, "hostname": "api.test", "target_port": 8080, "selector": "tier=back"}]}
    one.docker("run", "--detach", "--publish=80:80", f"--label=io.rancher.lb_config={json.dumps(rules)}",
               "rancher/lb-service-haproxy:v0.9.14")
    wait_until(lambda: responses(one, "api.test") == {"theirs"}, 30)
    serve(one.api, "ours", PROTECTED, tier="back")
    wait_until(lambda: responses(one, "api.test", 6) == {"ours"}, 30)


def test_removing_the_former_identity_of_a_host_leaves_its_routes(cluster):  # noqa: F811
    one, two, _ = cluster
    serve(one.api, "site", f"--env=constraint:node=={two.name}", **own_route("site"))
    wait_until(lambda: responses(two, "site.test") == {"site"}, 30)  # its HAProxy outlives the state
    former = two.id()
    two.kill_hard()
    shutil.rmtree(two.state)
    two.start()
    two.joined(one)
    wait_until(lambda: [each for each in one.api.get("/containers/json").json() if each["State"] == "running"], 30)
    wait_until(lambda: responses(one, "site.test") == {"site"}, 30)
    one.docker("node", "rm", "--force", former)
    serve(one.api, "later", **own_route("later"))
    for node in cluster:
        wait_until(lambda: responses(node, "later.test") == {"later"}, 30)  # noqa: B023
        assert "site" in [each["Name"] for each in node.api.get("/drover/balance").json()["Routes"]]
        wait_until(lambda: responses(node, "site.test", 3) == {"site"}, 30)  # noqa: B023


def test_upper_case_labels_and_a_rollback_keep_their_author(cluster, member):  # noqa: F811
    one = cluster[0]
    serve(one.api, "panel", PROTECTED, **{"traefik.http.routers.admin.rule": "Host(`admin.test`)",
                                          "traefik.http.services.admin.loadbalancer.server.port": 8080})
    target = "TRAEFIK.http.routers.side.service"
    service(member, "side", "--no-resolve-image", "--update-failure-action=rollback", "--update-monitor=1h",
            "--container-label=TRAEFIK.http.routers.side.rule=Host(`side.test`)",
            f"--container-label={target}=admin", "--container-label=a.health=1")
    await_refusal(one, "side")
    one.docker("service", "update", "--detach", "--no-resolve-image", f"--container-label-rm={target}",
               "--args=false", "side")
    wait_until(lambda: inspect(one, "side").get("UpdateStatus", {}).get("State", "").startswith("rollback"), 60)
    await_running(one, "side", 1)
    await_refusal(one, "side")


def test_a_network_alias_does_not_answer_an_admins_forward_authentication(cluster, member):  # noqa: F811
    one = cluster[0]
    one.docker("network", "create", "--driver=overlay", "--attachable", "proxy")
    check = {"traefik.http.middlewares.login.forwardauth.address": "http://sso:8080/verify"}
    serve(one.api, "sso", PROTECTED, "--network=proxy", **own_route("sso"), **check)  # responds with 404
    serve(one.api, "panel", PROTECTED, **{"traefik.http.routers.admin.rule": "Host(`admin.test`)",
                                          "traefik.http.routers.admin.middlewares": "login",
                                          "traefik.http.services.admin.loadbalancer.server.port": 8080})
    serve(one.api, "blog", **own_route("blog"))
    member.docker("exec", "blog", "sh", "-c", "mkdir -p /w; echo ok > /w/verify")
    member.docker("network", "connect", "--alias=sso", "proxy", "blog")
    serve(one.api, "later", **own_route("later"))
    for name in ("sso", "later"):
        wait_until(lambda: responses(one, f"{name}.test") == {name}, 30)  # noqa: B023
    assert "panel" not in responses(one, "admin.test", 6)
    one.docker("exec", "sso", "sh", "-c", "echo ok > /w/verify")
    assert responses(one, "admin.test", 6) == {"panel"}


def test_an_image_gives_no_admins_container_a_route_to_a_protected_one(cluster, member):  # noqa: F811
    one = cluster[0]
    member.docker("create", "--name=source", "busybox")
    changes = [f"--change=LABEL {key}={value}" for key, value in own_route("planted", service="inner").items()]
    member.docker("commit", *changes, "source", "planted")
    one.docker("run", "--detach", "--init", "planted", "sleep", "1d")
    serve(one.api, "inner", PROTECTED)
    await_refusal(one, "planted")


def test_an_admins_backup_container_changes_no_route(cluster, member):  # noqa: F811
    one = cluster[0]
    serve(member, "inner", "--volume=data:/data", f"--env=constraint:node=={one.name}")
    serve(member, "door", **own_route("door", service="inner"))
    one.docker("create", "--volume=data:/data:ro", "--volume=/tmp:/backup", image_id(one.api), "true")
    member.docker("create", "busybox")
    one.docker("restart", "--time=0", "inner")  # its node judges it again
    wait_until(lambda: responses(one, "door.test") == {"inner"}, 30)


def test_a_member_cannot_route_a_service_to_a_protected_clone(cluster, member):  # noqa: F811
    create = ("service", "create", "--detach", "--no-resolve-image", "--init")
    member.docker(*create, "--name=web", "busybox", "sleep", "1d")
    cluster[0].docker(*create, "--name=probe", "--replicas=0", PROTECTED, "--label=io.drover.clone-of=web", "busybox")
    route = ("service", "update", "--detach", "--label-add=io.drover.route-to=probe", "web")
    assert "service probe is protected" in access.refusal(member, *route)
