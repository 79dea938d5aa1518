"""Services in Rancher's forms: sidekicks, kept containers, scale policies, templates. And what decides where tasks run
and how they are reached."""

import json

import pytest

from harness.compose import Project
from harness.engine import wait_until
from harness.services import ask, await_running, await_update, cleaned, running, service, tasks
from harness.spanning import networked, tidy
from test_cluster_rancher_compose import done

SERVE = ("sh", "-c", "echo $(hostname)$VERSION >/tmp/index.html; exec httpd -f -h /tmp")


@pytest.fixture(autouse=True)
def _tidy(cluster):
    with cleaned(cluster):
        yield
    tidy(cluster)


def containers(node, name):
    return {each["Status"]["ContainerStatus"]["ContainerID"] for each in running(node, name).values()}


UNIT = """
web:
  image: busybox
  init: true
  command: httpd -f -h /data
  volumes_from: [data]
  labels: {io.rancher.sidekicks: 'data, inner, beside'}
data:
  image: busybox
  command: sh -c 'echo ${VERSION} >/data/index.html'
  volumes: [/data]
  labels: {io.rancher.container.start_once: 'true'}
inner: {image: busybox, init: true, command: httpd -f -p 81 -h /data, net: 'container:web', volumes_from: [web]}
beside: {image: busybox, init: true, command: httpd -f -h /etc}
"""


def test_units_are_upgraded_whole_and_a_rollback_starts_the_old_ones(cluster, tmp_path):
    one, two, _ = cluster
    file = tmp_path / "docker-compose.yml"
    file.write_text(UNIT)

    def counted(total, up):
        def count():
            all_ = one.containers().items()
            return len(all_), sum(status.startswith("Up") for name, (_, status) in all_ if not name.endswith(".data"))

        wait_until(lambda: count() == (total, up), 30, what=lambda: f"{one.containers()} {tasks(one, 'shop_web')}")

    def fetched(url):
        return {one.docker("exec", each, "wget", "-qO-", url) for each in containers(one, "shop_web")}

    done("up", "-d", node=one, file=file)
    done("scale", "web=3", node=two, file=file)  # so one is on the node that drives
    await_running(one, "shop_web", 3)
    counted(12, 9)
    assert fetched("http://127.0.0.1:81") == {"1"}
    besides = {id[:12] for name, (id, _) in one.containers().items() if name.endswith(".beside")}
    assert fetched("http://beside/hostname") == besides, "each has its own"
    assert fetched("http://beside.web.shop/hostname") <= besides
    old = containers(one, "shop_web")
    done("up", "-d", "--upgrade", node=two, file=file, version="2")
    await_update(one, "shop_web")
    counted(24, 9)
    assert fetched("http://127.0.0.1:81") == {"2"}
    one.docker("service", "rollback", "--detach", "shop_web")
    await_update(one, "shop_web", "rollback_completed")
    assert containers(one, "shop_web") == old and fetched("http://127.0.0.1:81") == {"1"}
    counted(24, 9)
    done("up", "--confirm-upgrade", node=one, file=file)
    counted(12, 9)
    done("rm", node=one, file=file)
    counted(0, 0)


def test_labels_place_tasks_and_a_scale_policy_takes_the_room_that_there_is(cluster):
    one = cluster[0]
    service(one, "web", "--container-label", "io.drover.max-per-node=1", "--container-label", f"io.drover.constraint=node.name != {one.name}",
            "--label", "io.drover.scale.min=1", "--update-monitor", "1s", replicas=4)  # fmt: skip
    before = await_running(one, "web", 2)
    assert one.id() not in {each["NodeID"] for each in before.values()}
    one.docker("service", "update", "--detach", "--force", "web")
    await_update(one, "web")
    assert not {each["ID"] for each in before.values()} & {each["ID"] for each in await_running(one, "web", 2).values()}


def test_a_compose_container_is_the_template_of_a_service(cluster, compose_v2, tmp_path):
    one, two, _ = cluster
    project = Project(compose_v2, one.api, "site", tmp_path / "compose.yml")
    for version in ("-1", "-2"):
        (tmp_path / "compose.yml").write_text(json.dumps({"services": {"web": {
            "image": "busybox", "init": True, "command": [each.replace("$", "$$") for each in SERVE], "ports": ["8083:80"],
            "environment": {"VERSION": version}, "labels": {"io.drover.scale": "3"}}}}))  # fmt: skip
        project.run("up", "-d")
        wait_until(lambda: [each[12:] for each in set(ask(two.host, "http://127.0.0.1:8083", 30))] == [version] * 3, 40,  # noqa: B023
                   what=lambda: f"three: {one.containers()} {tasks(one, 'site_web')}")  # fmt: skip
    assert project.run("exec", "-T", "web", "nslookup", "web").count("Address") == 4
    project.run("down")
    wait_until(lambda: not one.containers() and not one.api.get("/services").json(), 20, what="nothing is left")


def test_platforms_and_ports_of_hosts(cluster):
    one, two, _ = cluster
    for name, architectures in (("other", ["s390x"]), ("both", ["s390x", one.api.get("/version").json()["Arch"]])):
        placement = {"Platforms": [{"OS": "linux", "Architecture": each} for each in architectures], "Constraints": [f"node.hostname=={two.name}"]}
        spec = {"Name": name, "TaskTemplate": {"ContainerSpec": {"Image": "busybox", "Init": True, "Args": SERVE}, "Placement": placement},
                "EndpointSpec": {"Ports": [{"TargetPort": 80, "PublishedPort": 8084, "PublishMode": "host"}]}}  # fmt: skip
        assert one.api.post("/services/create", spec).status == 201
    await_running(one, "both", 1)
    assert "unsupported platform on" in tasks(one, "other")[0]["Status"]["Err"]
    wait_until(lambda: all(ask(one.host, f"http://{two.host.address}:8084", 20)), what="its own host")
    assert ask(two.host, f"http://{one.host.address}:8084") == [""]


def test_a_service_has_one_address_of_ipv6(cluster):
    one, two, _ = cluster
    one.docker("network", "create", "--driver", "overlay", "--attachable", "--ipv6", "--subnet", "fd00:5::/64", "dual")
    service(one, "web", "--network", "dual", command=SERVE, replicas=3)
    await_running(one, "web", 3)
    networked(one, two, "asks", "dual")
    [address] = [each for each in one.docker("exec", "asks", "nslookup", "web").split() if each.startswith("fd00:5:")]
    fetch = f"for i in $(seq 30); do timeout 1 wget -qO- http://[{address}]/ || exit; done"
    for asker in ("asks", min(containers(one, "web"))):
        wait_until(lambda: set(one.cli("exec", asker, "sh", "-c", fetch).stdout.decode().split())  # noqa: B023
                   == {each[:12] for each in containers(one, "web")}, 15, what=f"all tasks, for {asker}")  # fmt: skip
    one.docker("service", "rm", "web")
    wait_until(lambda: address not in two.host.run("ip", "-6", "address"), 15, what="the address is given up")


def test_a_running_task_keeps_its_reservation(cluster):
    one = cluster[0]
    most = one.direct.get("/info").json()["NCPU"] * 0.6
    flags = ("--reserve-cpu", f"{most:.1f}", "--constraint", f"node.hostname=={one.name}")
    service(one, "first", *flags)
    await_running(one, "first", 1)
    service(one, "second", *flags)
    wait_until(lambda: "insufficient resources" in one.docker("service", "ps", "--no-trunc", "second"), 60)


def test_tasks_that_have_ended_reserve_nothing(cluster):
    one = cluster[0]
    most = one.direct.get("/info").json()["NCPU"] * 0.6
    service(one, "big", "--reserve-cpu", f"{most:.1f}", "--constraint", f"node.hostname=={one.name}", "--update-monitor", "1s")
    await_running(one, "big", 1)
    one.docker("service", "update", "--detach", "--force", "big")
    await_update(one, "big")
