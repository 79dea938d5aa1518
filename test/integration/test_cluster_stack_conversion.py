"""A dry run with `without-project` says whether a stack can replace a running Compose project."""

from harness.access import ACCESS_ARGS, account
from harness.cluster import run_on
from harness.services import await_running

FILE = """services:
  web:
    image: app
    init: true
    command: sleep 1d
    ports: ["${BIND:-0.0.0.0}:8101:80"]
    cap_add: [NET_ADMIN]
    environment:
      TEXT: "{{ .Message }}"
"""


def test_a_project_that_a_stack_would_change_is_refused(start_node, tmp_path):
    node = start_node(1, *ACCESS_ARGS)
    (tmp_path / "compose.yaml").write_text(FILE)
    (tmp_path / ".env").write_text("BIND=127.0.0.1\n")
    node.docker("tag", "busybox", "app")
    node.docker("compose", "--project-directory", tmp_path, "-p", "shop", "up", "--detach")
    node.init()

    def plan(**variables):
        route = "/drover/stacks/shop/deploy?dry-run=1&without-project=1&resolve-image=never"
        return node.api.post(route, {"Files": {"compose.yaml": FILE}, "Variables": variables})

    assert "no loopback port 8101" in plan().message
    assert plan(BIND="127.0.0.1").status == 200, plan(BIND="127.0.0.1").message

    run_on(node, node, "proxy", HostConfig={"NetworkMode": "shop_default", "Init": True})
    assert "container proxy uses it too" in plan(BIND="127.0.0.1").message
    node.docker("commit", "proxy", "newer")
    node.docker("rm", "-f", "proxy")

    run_on(node, node, "guest", HostConfig={"NetworkMode": "container:shop-web-1", "Init": True})
    assert "container guest uses the namespaces" in plan(BIND="127.0.0.1").message
    node.docker("rm", "-f", "guest")

    account(node, "contractor", "member")
    assert '"docker tag app app"' in plan(BIND="127.0.0.1").message
    node.docker("tag", "app", "app")
    assert plan(BIND="127.0.0.1").status == 200
    node.docker("tag", "newer", "app")
    assert "app is no longer the image" in plan(BIND="127.0.0.1").message
    node.docker("compose", "--project-directory", tmp_path, "-p", "shop", "down")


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
