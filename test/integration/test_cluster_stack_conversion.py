"""A dry run with `without-project` says whether a stack can replace a running Compose project."""

import pytest

from harness.access import ACCESS_ARGS, account
from harness.cluster import run_on
from harness.engine import wait_until
from harness.images import build
from harness.services import await_running

FILE = """volumes: {data: }
services:
  web:
    image: app
    init: true
    command: sleep 1d
    ports: ["${BIND:-0.0.0.0}:8101:80"]
    cap_add: [NET_ADMIN]
    labels: [io.drover.lb.web.host=shop.example, team=shop]
    volumes: [data:/data]
    environment:
      TEXT: "{{ .Message }}"
"""


def test_a_project_that_a_stack_would_change_is_refused(start_node, tmp_path):
    node = start_node(1, *ACCESS_ARGS)
    (tmp_path / "compose.yaml").write_text(FILE)
    (tmp_path / ".env").write_text("BIND=127.0.0.1\n")
    defaults = ["LABEL vendor=example", "USER 0", 'ENTRYPOINT ["env"]', "ENV MODE=live", "EXPOSE 81"]
    plain = node.docker("create", "busybox").strip()
    node.docker("commit", *(f"--change={each}" for each in defaults), plain, "app")
    node.docker("compose", "--project-directory", tmp_path, "-p", "shop", "up", "--detach")
    node.init()

    def plan(more="", **variables):
        route = "/drover/stacks/shop/deploy?dry-run=1&without-project=1&resolve-image=local"
        return node.api.post(route, {"Files": {"compose.yaml": FILE + more}, "Variables": variables})

    assert "no loopback port 8101" in plan().message
    assert "must be a string" in plan(BIND=["127.0.0.1"]).message
    assert plan(BIND="127.0.0.1").status == 200, plan(BIND="127.0.0.1").message

    route = "    deploy: {labels: [io.drover.lb.old.host=old.example]}"
    assert "Compose ignores io.drover.lb.old.host" in plan(route, BIND="127.0.0.1").message
    assert "tasks on empty volumes" in plan("    deploy: {mode: global}", BIND="127.0.0.1").message

    run_on(node, node, "proxy", HostConfig={"NetworkMode": "shop_default", "Init": True})
    assert "container proxy uses it too" in plan(BIND="127.0.0.1").message
    node.docker("commit", "proxy", "newer")
    node.docker("rm", "-f", "proxy")

    run_on(node, node, "guest", HostConfig={"NetworkMode": "container:shop-web-1", "Init": True})
    assert "container guest uses the namespaces" in plan(BIND="127.0.0.1").message
    node.docker("rm", "-f", "guest")

    node.docker("network", "create", "backend")
    node.docker("network", "connect", "backend", "shop-web-1")
    assert "not be on the network backend" in plan(BIND="127.0.0.1").message
    node.docker("network", "disconnect", "backend", "shop-web-1")
    node.docker("network", "rm", "backend")

    node.docker("create", "--name=near", "--label=io.drover.affinity=container == shop-web-*", "busybox")
    assert "of container near names the container shop-web-1" in plan(BIND="127.0.0.1").message
    node.docker("rm", "near")

    account(node, "contractor", "member")
    assert '"docker tag app app"' in plan(BIND="127.0.0.1").message
    node.docker("tag", "app", "app")
    assert plan(BIND="127.0.0.1").status == 200
    node.docker("tag", "newer", "app")
    assert "app is no longer the image" in plan(BIND="127.0.0.1").message
    node.docker("compose", "--project-directory", tmp_path, "-p", "shop", "down", "--volumes")


def test_a_plan_warns_if_the_tag_of_an_unpinned_image_has_moved(start_node):
    node = start_node(1)
    node.init()
    node.docker("tag", "busybox", "app")

    def deploy(query, value):
        file = f"services: {{db: {{image: app, init: true, command: sleep 1d, environment: [A={value}]}}}}"
        return node.api.post(f"/drover/stacks/shop/deploy?{query}", {"Files": {"compose.yaml": file}})

    def warns():
        return "has been pulled or built" in str(deploy("dry-run=1&resolve-image=changed", 2).json()["Warnings"])

    deploy("resolve-image=never", 1)
    await_running(node, "shop_db", 1)
    assert not warns()
    node.docker("commit", node.docker("create", "busybox"), "app")
    assert warns()
    node.docker("stack", "rm", "shop")


def test_a_converted_stack_keeps_its_image_when_the_tag_is_pulled(lab, start_node, tmp_path):
    node = start_node(1)
    node.init()
    tag = f"{lab.hosts[0].address}:5000/converted:1"
    file = f"""services:
  db: {{image: "{tag}", init: true, command: sleep 1d, environment: ["A=${{A:-1}}"]}}
  built: {{image: "{tag}-built", init: true, command: sleep 1d}}
"""
    (tmp_path / "compose.yaml").write_text(file)
    build(node, f"{tag}-built", "pushed")
    node.docker("push", "--quiet", f"{tag}-built")
    build(node, f"{tag}-built", "local")
    build(node, tag, "16")
    node.docker("push", "--quiet", tag)
    old = node.docker("image", "inspect", "--format", "{{index .RepoDigests 0}}", tag).strip()
    node.docker("tag", tag, "old")
    build(node, tag, "17")
    node.docker("push", "--quiet", tag)
    node.docker("tag", "old", tag)
    compose = ("compose", "--project-directory", tmp_path, "-p", "shop")
    node.docker(*compose, "up", "--detach")

    def deploy(query, **variables):
        body = {"Files": {"compose.yaml": file}, "Variables": variables}
        response = node.api.post(f"/drover/stacks/shop/deploy?{query}", body)
        assert response.status == 200, response.message
        return response.json()

    def image(service):
        return node.docker("service", "inspect", "-f", "{{.Spec.TaskTemplate.ContainerSpec.Image}}", service).strip()

    def printed():
        task = node.docker("ps", "-lq", "-f", "name=shop_db").strip()
        return node.cli("exec", task, "sh", "-c", "echo $A $(cat /v)").stdout.decode().split()

    deploy("dry-run=1&without-project=1&resolve-image=local")
    node.docker(*compose, "down")
    deploy("resolve-image=local")
    await_running(node, "shop_db", 1)
    await_running(node, "shop_built", 1)
    assert image("shop_db") == f"{tag}@{old.split('@')[1]}"
    assert image("shop_built") == f"{tag}-built"
    assert "shop_built gets the registry's image" in str(deploy("dry-run=1")["Warnings"])

    node.docker("pull", "--quiet", tag)
    deploy("resolve-image=changed", A="2")
    wait_until(lambda: printed()[:1] == ["2"], what="the new task runs")
    assert printed() == ["2", "16"]
    deploy("resolve-image=local")
    assert image("shop_db") == f"{tag}@{old.split('@')[1]}"
    node.docker("stack", "rm", "shop")


def test_a_project_with_a_locked_container_is_refused(start_node, tmp_path):
    node = start_node(1)
    node.init()
    file = "services: {db: {image: busybox, init: true, command: sleep 1d, labels: [io.drover.lock=true]}}"
    (tmp_path / "compose.yaml").write_text(file)
    node.docker("compose", "--project-directory", tmp_path, "-p", "held", "up", "--detach")
    response = node.api.post("/drover/stacks/held/deploy?dry-run=1&without-project=1&resolve-image=local",
                             {"Files": {"compose.yaml": file}})
    node.direct.docker("rm", "--force", "held-db-1")
    assert "held-db-1" in response.message and "lock" in response.message


@pytest.mark.parametrize("ports, moved_to", [("expose: [3000]", 80), ("ports: ['8102:3000']", 80),
                                             ("ports: ['8102:3000', '127.0.0.1:9101:9100']", 9100)])
def test_a_route_keeps_the_port_that_compose_gave_it(start_node, tmp_path, ports, moved_to):
    node = start_node(1)
    text = f"""services:
  web:
    image: busybox
    init: true
    command: httpd -f -p 3000
    {ports}
    labels:
      - io.drover.lb.web.host=shop.example
"""
    (tmp_path / "compose.yaml").write_text(text)
    node.docker("compose", "--project-directory", tmp_path, "-p", "shop", "up", "--detach")
    node.init()

    def plan(more, stack="shop", query="&without-project=1"):
        route = f"/drover/stacks/{stack}/deploy?dry-run=1&resolve-image=never{query}"
        return node.api.post(route, {"Files": {"compose.yaml": text + more}})

    assert f"would move from port 3000 to port {moved_to}," in plan("").message
    assert "the additional label" in plan("      - io.drover.lb.web.port=3001").message
    assert "the additional label" in plan("      - io.drover.lb.other.port=3000").message
    assert plan("      - io.drover.lb.web.port=3000").status == 200
    node.docker("compose", "--project-directory", tmp_path, "-p", "shop", "down")
    warnings = str(plan("", "other", "").json()["Warnings"])
    assert ("uses port 9100 instead of 3000" in warnings) == (moved_to == 9100)


def test_a_stack_has_to_fit_the_node_of_the_projects_volume(cluster, tmp_path):
    one, two = cluster[:2]
    text = "volumes: {data: }\nservices:\n  db:\n    image: busybox\n    init: true\n    command: sleep 1d\n"
    text += "    volumes: [data:/data]\n"
    (tmp_path / "compose.yaml").write_text(text)
    compose = "compose", "--project-directory", tmp_path, "-p", "kept"
    one.docker(*compose, "up", "--detach")
    home = one.api.get("/containers/kept-db-1/json").json()["Node"]["Name"]

    def plan(more=""):
        route = "/drover/stacks/kept/deploy?dry-run=1&without-project=1&resolve-image=never"
        return one.api.post(route, {"Files": {"compose.yaml": text + more}})

    assert plan().status == 200, plan().message
    elsewhere = f"    deploy: {{placement: {{constraints: ['node.hostname != {home}']}}}}"
    assert f"volume kept_data is on node {home}" in plan(elsewhere).message
    assert "insufficient resources" in plan("    deploy: {resources: {reservations: {cpus: '4000'}}}").message
    other = next(each for each in cluster if each.name != home)
    other.direct.post("/volumes/create", {"Name": "kept_data"})
    wait_until(lambda: plan().status == 409)
    assert f"docker volume rm {other.name}/kept_data" in plan().message
    assert plan(elsewhere.replace("!=", "==")).status == 409
    other.docker("volume", "rm", f"{other.name}/kept_data")
    wait_until(lambda: plan().status == 200)
    two.docker("node", "update", "--availability=pause", home)
    wait_until(lambda: plan().status == 400)
    assert "could not start after the conversion" in plan().message
    two.docker("node", "update", "--availability=active", home)
    one.docker(*compose, "down", "--volumes")


@pytest.mark.parametrize("check, cause", [("retries: 1", b"is unhealthy"), ("start_period: 1h", b"has not passed")])
def test_an_unhealthy_project_is_not_converted(cluster, tmp_path, check, cause):
    text = "services:\n  web:\n    image: busybox\n    init: true\n    command: sleep 1d\n"
    text += f"    healthcheck: {{test: 'false', interval: 1s, {check}}}\n"
    (tmp_path / "compose.yaml").write_text(text)
    compose = "compose", "--project-directory", tmp_path, "-p", "sick"
    cluster[0].docker(*compose, "up", "--detach")
    route = "/drover/stacks/sick/deploy?dry-run=1&without-project=1&resolve-image=never"
    wait_until(lambda: cause in cluster[0].api.post(route, {"Files": {"compose.yaml": text}}).body)
    cluster[0].docker(*compose, "down")


def test_a_deploy_warns_if_a_new_loopback_port_moves_a_route(cluster):
    text = "services:\n  web:\n    image: busybox\n    init: true\n    command: httpd -f\n"
    text += "    labels: [io.drover.lb.web.host=moved.example]\n"
    route = "/drover/stacks/moved/deploy?resolve-image=never"
    assert cluster[0].api.post(route, {"Files": {"compose.yaml": text}}).status < 300
    await_running(cluster[0], "moved_web", 1)
    files = {"compose.yaml": text + "    ports: ['127.0.0.1:9102:9100']\n"}
    plan = cluster[0].api.post(route + "&dry-run=1", {"Files": files}).json()
    assert "uses port 9100 instead of 80" in str(plan["Warnings"])
    update = "service", "update", "--detach", "--publish-add", "mode=host,target=9100,published=9105", "moved_web"
    assert b"uses port 9100 instead of 80" in cluster[0].cli(*update).stderr
    update = "service", "update", "--detach", "--publish-add", "mode=host,target=9000,published=9106", "moved_web"
    cluster[0].docker("service", "update", "--detach", "--label-add", "io.drover.lb.web.port=80", "moved_web")
    done = cluster[0].cli(*update)
    assert done.returncode == 0 and b"instead of" not in done.stderr
    cluster[0].docker("stack", "rm", "moved")


def test_a_route_to_the_host_network_is_refused_or_draws_a_warning(cluster):
    def plan(label):
        text = f"services: {{web: {{image: busybox, network_mode: host, labels: ['{label}']}}}}"
        route = "/drover/stacks/hosted/deploy?dry-run=1&resolve-image=never"
        return cluster[0].api.post(route, {"Files": {"compose.yaml": text}})

    assert "cannot reach a service on the host network" in plan("io.drover.lb.web.host=hosted.example").message
    warnings = plan("traefik.http.routers.web.rule=Host(`hosted.example`)").json()["Warnings"]
    assert "cannot reach tasks on the host network" in str(warnings)


def test_the_reservations_of_a_converted_project_count_together(cluster, tmp_path):
    text = "volumes: {data: {}}\nservices:\n"
    for name in "ab":
        text += f"  {name}: {{image: busybox, init: true, command: sleep 1d, volumes: ['data:/data']%(more)s}}\n"
    (tmp_path / "compose.yaml").write_text(text % {"more": ""})
    compose = "compose", "--project-directory", tmp_path, "-p", "pair"
    cluster[0].docker(*compose, "up", "--detach")
    cpus = cluster[0].direct.get("/info").json()["NCPU"]

    def plan(share):
        more = f", deploy: {{resources: {{reservations: {{cpus: '{cpus * share:.2f}'}}}}}}"
        route = "/drover/stacks/pair/deploy?dry-run=1&without-project=1&resolve-image=never"
        return cluster[0].api.post(route, {"Files": {"compose.yaml": text % {"more": more}}})

    wait_until(lambda: plan(0.4).status == 200, what=lambda: plan(0.4).body)
    assert "insufficient resources" in plan(0.75).message
    cluster[0].docker(*compose, "down", "--volumes")


def test_a_network_that_two_hosts_have_prevents_a_conversion(cluster):
    for node in cluster[:2]:
        assert node.direct.post("/networks/create", {"Name": "twice_default"}).status == 201
    route = "/drover/stacks/twice/deploy?dry-run=1&without-project=1&resolve-image=never"
    files = {"compose.yaml": "services: {web: {image: busybox}}"}
    wait_until(lambda: b"their own network twice_default" in cluster[0].api.post(route, {"Files": files}).body)
