"""Stacks that are deployed for the branches of a repository."""

import json
import re

import pytest
from harness import plugin
from harness.cluster import clustered
from harness.engine import wait_until
from harness.spanning import inside
from harness.stacks import QUICK, buildx_option, compose_option, deploy, git_server, remove_all, run_in
from test_cluster_balance import ENTRIES, answering

pytestmark = pytest.mark.current_docker
SITE = f"""
services:
  app:
    build: .
    init: true
    command: httpd -f -h /site
    ports: ["8070:80"]
    volumes: [data:/data]
    environment: ["PASSWORD=${{PASSWORD:-none}}"]
    labels: ["io.drover.lb.web.host=${{HOST:-shop.example}}", io.drover.lb.web.port=80]
    deploy: {QUICK}
volumes: {{data: VOLUME}}
"""


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, compose_option(), buildx_option(), ENTRIES) as nodes:
        yield nodes


@pytest.fixture
def git(lab, cluster, tmp_path):
    with git_server(lab.hosts[0], tmp_path, port=9444) as server:
        server.commit("shop", site("production"))
        deploy(cluster[0], "shop", "--git", server.url("shop") + "#main", "--ca", server.ca, "--poll=5s",
               "--set=PASSWORD=of-production")
        yield server
        plugin.run(cluster[0], "stack", "preview", "disable", "--force", "shop", timeout=180)
        remove_all(cluster[0])


def site(text, volume="{}"):
    return {"compose.yaml": SITE.replace("VOLUME", volume), "index.html": text,
            "Dockerfile": "FROM busybox\nCOPY index.html /site/\n"
                          f"RUN --mount=type=cache,target=/cache touch /cache/{text}; ls /cache >/cached\n"}


def await_preview(node, state):
    def listed():
        return node.api.get("/drover/stacks/shop/previews").json()["Previews"]

    return wait_until(lambda: [each for each in listed() if each["State"] == state], 90, what=listed)[0]


def test_a_preview_follows_its_branch_and_goes_with_it(cluster, git):
    one, two, _ = cluster
    run_in(one, "shop_app", "touch /data/orders")
    git.git("shop", "checkout", "-b", "preview/Blue_Button")
    git.commit("shop", site("blue"))
    # A listing before that commit would build production's files into the preview's cache.
    plugin.run(two, "stack", "preview", "enable", "shop", "--branches=preview/*", "--set=HOST={name}.example")
    preview = await_preview(two, "deployed")
    host, name = preview["Name"] + ".example", preview["Stack"]
    wait_until(lambda: answering(two, host) == "blue", 30, what="the preview's host name")
    assert answering(two, "shop.example") == "production"
    assert run_in(two, name + "_app", "ls /data; echo $PASSWORD $(cat /cached)") == "none blue"

    error = plugin.error(two, "stack", "preview", "enable", "shop", "--max=5")
    assert "remove the previews of preview/Blue_Button" in error and "--branches 'preview/*' --set HOST=" in error

    git.commit("mirror", site("production"))
    relink = "--git", git.url("mirror"), "--ca", git.ca
    assert "would be removed with its volumes" in plugin.error(two, "stack", "deploy", "shop", *relink, timeout=180)

    git.commit("shop", site("bluer"))
    wait_until(lambda: answering(two, host) == "bluer", 90, what="the next commit")
    git.git("shop", "checkout", "main")
    git.git("shop", "branch", "-D", "preview/Blue_Button")
    wait_until(lambda: name not in one.docker("service", "ls") + one.docker("volume", "ls"), 90, what="the removal")
    assert run_in(one, "shop_app", "ls /data") == "orders"
    plugin.run(two, "stack", "preview", "rm", "--force", "shop", "--ref=preview/never")
    plugin.error(two, "stack", "preview", "rm", "--force", "shops", "--ref=preview/never")


def test_a_preview_is_removed_after_its_own_revisions_were_dropped(one, git):
    plugin.run(one, "stack", "preview", "enable", "shop", "--set=HOST={name}.example")
    git.git("shop", "checkout", "-b", "old")
    for text in ("first", "second"):
        git.commit("shop", site(text))
        name = plugin.run(one, "stack", "preview", "add", "shop", "--ref=old", timeout=180)[0].split()[-1]
    for _ in range(10):  # as many as a stack keeps
        plugin.run(one, "stack", "rollback", name, timeout=180)
    plugin.run(one, "stack", "preview", "rm", "--force", "shop", "--ref=old", timeout=180)
    assert name not in one.docker("service", "ls") + one.docker("volume", "ls")


def test_a_preview_cannot_take_the_data_or_the_host_name_of_production(one, git):
    plugin.run(one, "stack", "preview", "enable", "shop")
    git.git("shop", "checkout", "-b", "greedy")
    git.commit("shop", site("greedy"))
    assert "shop.example" in plugin.error(one, "stack", "preview", "add", "shop", "--ref=greedy", timeout=180)
    plugin.run(one, "stack", "preview", "enable", "shop", "--set=HOST={name}.example")
    for volume in ("{name: shop_data}", "{name: shop_data, external: true}"):
        git.commit("shop", site("greedy", volume))
        assert "shop_data" in plugin.error(one, "stack", "preview", "add", "shop", "--ref=greedy", timeout=180)
    git.commit("shop", site("greedy") | {"compose.yaml": SITE.replace("VOLUME", "{}").replace("HOST:-", "NO:-x")})
    assert "must contain" in plugin.error(one, "stack", "preview", "add", "shop", "--ref=greedy", timeout=180)
    git.commit("shop", site("greedy") | {"Dockerfile": "# syntax=own/frontend\nFROM busybox"})
    assert "no other syntax" in plugin.error(one, "stack", "preview", "add", "shop", "--ref=greedy", timeout=180)
    assert answering(one, "shop.example") == "production"


def test_a_preview_neither_reaches_nor_joins_a_traefik_service_of_production(one, git):
    def routed(text, router, *more):
        labels = [f"traefik.http.routers.{router}.rule=Host(`${{HOST:-shop.example}}`)",
                  f"traefik.http.routers.{router}.service=shop", *more]
        files = site(text)
        return files | {"compose.yaml": re.sub(r"labels: .*", f"labels: {json.dumps(labels)}", files["compose.yaml"])}

    port = "traefik.http.services.shop.loadbalancer.server.port=80"
    git.commit("shop", routed("production", "shop", port))
    plugin.run(one, "stack", "sync", "shop", timeout=180)
    plugin.run(one, "stack", "preview", "enable", "shop", "--set=HOST={name}.example")
    git.git("shop", "checkout", "-b", "next")
    add = "stack", "preview", "add", "shop", "--ref=next"
    git.commit("shop", routed("next", "other", port.replace("services.shop", "services.other")))
    assert "do not define" in plugin.error(one, *add, timeout=180)
    git.commit("shop", routed("next", "shop", port, "traefik.http.routers.shop.entrypoints=5432"))
    assert "open the port 5432" in plugin.error(one, *add, timeout=180)

    header = "traefik.http.middlewares.mark.headers.customresponseheaders.X-From=preview"
    git.commit("shop", routed("next", "other", port, header, "traefik.http.routers.other.middlewares=mark",
                              "io.drover.external-dns=shop.example"))
    plugin.run(one, *add, timeout=180)
    assert "external-dns" not in one.docker("service", "inspect", await_preview(one, "deployed")["Stack"] + "_app")
    host = await_preview(one, "deployed")["Name"] + ".example"
    wait_until(lambda: answering(one, host) == "next", 30, what="the preview's host name")
    assert {(answering(one, host), answering(one, "shop.example")) for _ in range(6)} == {("next", "production")}


@pytest.mark.parametrize("line", ["ENV VIRTUAL_HOST=shop.example", "LABEL io.drover.lb.other.host=shop.example",
                                  "LABEL com.docker.compose.config-hash=x"])
def test_a_preview_takes_no_route_from_its_image(one, git, line):
    plugin.run(one, "stack", "preview", "enable", "shop", "--set=HOST={name}.example")
    git.git("shop", "checkout", "-b", "routed")
    files = site("routed")
    git.commit("shop", files | {"Dockerfile": files["Dockerfile"] + line})
    error = plugin.error(one, "stack", "preview", "add", "shop", "--ref=routed", timeout=180)
    assert line.split()[1].partition("=")[0] + " from its image" in error
    assert {answering(one, "shop.example") for _ in range(6)} == {"production"}


def test_a_preview_whose_route_is_on_its_service_has_its_own_backends(one, git):
    def routed(text):
        files = site(text)
        labels = re.search(r"labels: .*", files["compose.yaml"])[0]
        compose = files["compose.yaml"].replace(f"    {labels}\n", "").replace("deploy: {", f"deploy: {{{labels}, ")
        return files | {"compose.yaml": compose}

    git.commit("shop", routed("production"))
    plugin.run(one, "stack", "sync", "shop", timeout=180)
    plugin.run(one, "stack", "preview", "enable", "shop", "--set=HOST={name}.example")
    git.git("shop", "checkout", "-b", "next")
    git.commit("shop", routed("next"))
    plugin.run(one, "stack", "preview", "add", "shop", "--ref=next", timeout=180)
    preview = await_preview(one, "deployed")
    host = preview["Name"] + ".example"
    wait_until(lambda: answering(one, host) == "next", 30, what="the preview's host name")
    assert {(answering(one, host), answering(one, "shop.example")) for _ in range(6)} == {("next", "production")}
    assert "@" + preview["Stack"] in plugin.run(one, "lb", "ls")[0]


def test_a_preview_gets_no_exception_of_its_environment(one, git):
    plugin.run(one, "stack", "preview", "enable", "shop", "--set=HOST={name}.example")
    git.git("shop", "checkout", "-b", "asking")
    plugin.run(one, "env", "update", "default", "--force", "--allow=external", "--allow=cap=SYS_ADMIN")
    asks = "labels: [traefik.http.middlewares.o.forwardauth.address=http://shop.example/, "
    try:
        for old, new in (("labels: [", asks), ("init: true", "cap_add: [SYS_ADMIN]")):
            files = site("asking")
            git.commit("shop", files | {"compose.yaml": files["compose.yaml"].replace(old, new)})
            error = plugin.error(one, "stack", "preview", "add", "shop", "--ref=asking", timeout=180)
            assert "without exceptions" in error and "--allow" not in error
    finally:
        plugin.run(one, "env", "update", "default", "--disallow=external", "--disallow=cap=SYS_ADMIN")


def test_a_preview_has_the_limits_of_its_environment(one, git):
    plugin.run(one, "stack", "preview", "enable", "shop", "--set=HOST={name}.example")
    git.git("shop", "checkout", "-b", "many")
    files = site("many")
    git.commit("shop", files | {"compose.yaml": files["compose.yaml"].replace("deploy: {", "deploy: {replicas: 7, ")})
    plugin.run(one, "env", "update", "default", "--limit=containers=6")
    try:
        assert "containers=6" in plugin.error(one, "stack", "preview", "add", "shop", "--ref=many", timeout=180)
    finally:
        plugin.run(one, "env", "update", "default", "--limit=containers=5000")


def test_a_preview_and_its_build_are_kept_from_the_cloud_metadata_service(cluster, git):
    """Reads the rules, and sends nothing to that service."""
    one = cluster[0]

    def rules(node):
        return inside(node, "nft", "list", "chain", "inet", "drover", "metadata", check=False)

    def start_on_default_bridge(name):
        one.docker("run", "--detach", "--init", "--network=bridge", f"--name={name}",
                   f"--env=constraint:node=={builder.name}", "busybox", "sleep", "1d")
        return one.docker("inspect", "--format={{.NetworkSettings.Networks.bridge.IPAddress}}", name).strip()

    def spared():
        return set(re.findall(r"ip saddr (\S+) return", rules(builder)))

    plugin.run(one, "stack", "preview", "enable", "shop", "--branches=cloud", "--set=HOST={name}.example")
    assert not any(map(rules, cluster))
    git.git("shop", "checkout", "-b", "cloud")
    git.commit("shop", site("cloud") | {"Dockerfile": "FROM busybox\nRUN ip address; sleep 1d\n"})
    [builder] = wait_until(lambda: [each for each in cluster if '"docker0" counter' in rules(each)], 90)
    name = await_preview(one, "deploying")["Stack"]
    [step] = wait_until(lambda: re.findall(r"inet (\S+)/.* eth0", plugin.run(
        one, "stack", "builds", name, one.api.get(f"/drover/stacks/{name}/builds").json()[0]["ID"])[0]), 90)
    try:
        address = start_on_default_bridge("beside-a-build")
        wait_until(lambda: address in spared(), what=spared)
        assert step not in spared()
    finally:
        one.docker("rm", "--force", "beside-a-build")

    git.commit("shop", site("cloud"))
    await_preview(one, "deployed")
    wait_until(lambda: "docker0" not in rules(builder), what=lambda: rules(builder))
    run_in(one, name + "_app", "true")
    network = one.docker("network", "inspect", "--format={{.Id}}", name + "_default")
    for node in cluster:
        [bridge] = re.findall(r'iifname "drv-b(\w+)" counter .* drop', rules(node))
        assert network.startswith(bridge)
