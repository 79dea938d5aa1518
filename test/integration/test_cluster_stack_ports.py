"""No workload takes a port on which clients reach another one."""

import json
import subprocess

import pytest
from harness import plugin
from harness.cluster import clustered
from harness.engine import wait_until
from harness.services import ask
from harness.stacks import compose_option, deploy, remove_all, write

ROUTE = {"io.drover.lb.web.host": "site.example", "io.drover.lb.web.port": "80", "io.drover.update.deadline": "5s"}


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, compose_option()) as nodes:
        yield nodes


@pytest.fixture
def one(cluster):
    yield cluster[0]
    cluster[0].cli("rm", "--force", "plain")
    remove_all(cluster[0])


def serve(text):
    return ["sh", "-c", f"echo {text} >/home/index.html; exec httpd -f -h /home"]


def project(directory, text, labels=None, **keys):
    web = {"image": "busybox", "init": True, "command": serve(text), **keys,
           "deploy": {"update_config": {"monitor": "1ms"}, "labels": labels or {}}}
    return write(directory, {"compose.yaml": json.dumps({"services": {"web": web}})})


def alerts(node):
    return plugin.rows(node, "alert", "ls")


def run_plain(node, *options):
    return node.cli("run", "--detach", "--init", "--name=plain", *options, "busybox", *serve("plain"))


def test_a_deploy_fails_if_it_closes_a_published_port(one, tmp_path):
    def deploy_with(port, deadline="1m", status=0):
        labels = {"io.drover.update.deadline": deadline}
        return deploy(one, "site", cwd=project(tmp_path, "site", labels, ports=[port, "8081:81"]), status=status)[1]

    assert "nothing accepted connections on port 88" in deploy_with("8080:88")
    deploy_with("8080:80")
    wait_until(lambda: ask(one.host, "http://127.0.0.1:8080/") == ["site"], 30)
    for port in ("8080:88", "8082:8082"):
        assert "failed: service site_web: nothing accepts connections" in deploy_with(port, "5s", status=1)
    deploy_with("8082:80")
    wait_until(lambda: ask(one.host, "http://127.0.0.1:8082/") == ["site"], 30)


def test_a_site_does_not_move_to_the_port_of_another_program(cluster, one, tmp_path):
    response = "SYSTEM:echo HTTP/1.0 200 OK; echo; echo own"
    programs = [subprocess.Popen([*each.host.inside("net"), "socat", "TCP-LISTEN:8090,fork,reuseaddr", response])
                for each in cluster]
    try:
        for node in cluster:
            wait_until(lambda: ask(node.host, "http://127.0.0.1:8090/") == ["own"], 30)  # noqa: B023
        deploy(one, "site", cwd=project(tmp_path, "site", ports=["8080:80"]))
        wait_until(lambda: ask(one.host, "http://127.0.0.1:8080/") == ["site"], 30)
        project(tmp_path, "site", {"io.drover.update.deadline": "5s"}, ports=["8090:80"])
        assert "another program listens on it" in deploy(one, "site", cwd=tmp_path, status=1)[1]
    finally:
        for each in programs:
            each.kill()
            each.wait()


def test_a_restored_version_does_not_expose_a_loopback_port(one, tmp_path):
    def running_ports():
        return one.docker("ps", "--filter=name=site_web", "--format=[{{.Ports}}]").strip()

    deploy(one, "site", cwd=project(tmp_path, "site", volumes=["./data:/data"]))
    project(tmp_path, "site", volumes=["./data:/data"], ports=["127.0.0.1:8080:80"], devices=["/dev/none:/dev/none"])
    deploy(one, "site", cwd=tmp_path, status=1)
    assert "8080" not in wait_until(running_ports, 60)
    for verb in ("stop", "start"):
        plugin.run(one, "stack", verb, "site")
    assert "8080" not in wait_until(running_ports, 60)


def test_a_port_range_does_not_displace_a_higher_port(cluster, one, tmp_path):
    def with_range(ports):
        return project(tmp_path, "", ports=["8080:8080", f"{ports}:{ports}/udp"], command=command)

    command = ["sh", "-c", "echo site >/home/index.html; exec httpd -f -p 8080 -h /home"]
    deploy(one, "site", cwd=with_range("5000-5100"))
    for node in cluster:
        wait_until(lambda: ask(node.host, "http://127.0.0.1:8080/") == ["site"], 30)  # noqa: B023
    assert "at most 1024 ports" in deploy(one, "site", cwd=with_range("5000-6100"), status=1)[1]


def test_a_port_does_not_pass_to_a_service_that_cannot_start(one, tmp_path):
    deploy(one, "site", cwd=project(tmp_path, "site", ports=["8080:80"]))
    services = json.loads((project(tmp_path, "site") / "compose.yaml").read_text())["services"]
    services["proxy"] = {"image": "busybox", "ports": ["8080:80"],
                         "deploy": {"placement": {"constraints": ["node.labels.edge==true"]}}}
    write(tmp_path, {"compose.yaml": json.dumps({"services": services})})
    assert "after taking a port from service site_web" in deploy(one, "site", cwd=tmp_path, status=1)[1]


def test_port_80_is_taken_from_a_route_only_by_force(one, tmp_path):
    deploy(one, "site", cwd=project(tmp_path, "site", ROUTE))
    refusal = "load balancer serves route web on it"
    assert refusal in run_plain(one, "--publish=127.0.0.1:80:80").stderr.decode()
    assert refusal in one.cli("service", "create", "--detach", "--publish=80:80", "busybox").stderr.decode()
    assert refusal in deploy(one, "nginx", cwd=project(tmp_path, "nginx", ports=["80:80"]), status=1)[1]
    wait_until(lambda: ask(one.host, "-H Host:site.example http://127.0.0.1/") == ["site"], 30)

    deploy(one, "nginx", "--force", cwd=tmp_path)
    assert "port 80 is published" in deploy(one, "site", cwd=project(tmp_path, "new", ROUTE), status=1)[1]
    plugin.run(one, "alert", "rule", "set", "route-down", "--for", "1s")
    wait_until(lambda: ("route-down", "firing") in [(each["Rule"], each["State"]) for each in alerts(one)], 60)


@pytest.mark.parametrize("address", ["127.0.0.1", "127.0.0.2"])
def test_a_loopback_port_closes_the_entrypoint_of_its_own_node_only(cluster, one, tmp_path, address):
    labels = {"traefik.http.routers.web.rule": "Host(`site.example`)", "traefik.enable": "true",
              "traefik.http.services.web.loadbalancer.server.port": "80"}
    assert run_plain(cluster[2], f"--publish={address}:80:80").returncode == 0
    deploy(one, "site", cwd=project(tmp_path, "site", labels))
    for node, page in zip(cluster, ["site", "site", "plain"]):
        wait_until(lambda: ask(node.host, f"-H Host:site.example http://{address}/") == [page], 30)  # noqa: B023


def test_a_container_and_a_stack_do_not_share_a_port(cluster, one, tmp_path):
    deploy(one, "shop", cwd=project(tmp_path, "stack", ports=["7021:80"]))
    assert b"already allocated: service shop_web" in run_plain(one, "--publish=7021:80").stderr

    # The engine starts it, as on a host that returns.
    assert run_plain(one.direct, "--publish=7021:80").returncode == 0
    wait_until(lambda: "already allocated: container plain" in one.api.get("/drover/stacks/shop").body.decode(), 30)
    for node in cluster:
        wait_until(lambda: ask(cluster[1].host, f"http://{node.host.address}:7021/") == ["plain"], 30)  # noqa: B023
    _, error = deploy(one, "shop", cwd=project(tmp_path, "new", ports=["7021:80"]), status=1)
    assert "already allocated: container plain" in error
    plugin.run(one, "stack", "stop", "shop")
    assert "already allocated: container plain" in plugin.error(one, "stack", "start", "shop")


def test_a_stack_needs_force_beside_its_compose_container(one, tmp_path):
    labels = [f"--label=com.docker.compose.{each}" for each in ("project=shop", "service=web", "config-hash=0")]
    assert run_plain(one, *labels, "--label=com.docker.compose.oneoff=True").returncode == 0
    deploy(one, "shop", "--dry-run", cwd=project(tmp_path, "stack"))
    one.docker("rm", "--force", "plain")

    assert run_plain(one, *labels, "--label=com.docker.compose.oneoff=True",
                     "--label=io.drover.lb.web.host=site.example").returncode == 0
    assert "would still reach its version" in deploy(one, "shop", cwd=tmp_path, status=1)[1]
    one.docker("rm", "--force", "plain")

    assert run_plain(one, *labels).returncode == 0
    assert "would still reach its version" in deploy(one, "shop", cwd=project(tmp_path, "stack"), status=1)[1]
    deploy(one, "shop", "--force", cwd=tmp_path)


def test_a_route_takes_port_80_from_the_proxy_that_its_stack_drops(one, tmp_path):
    deploy(one, "site", cwd=project(tmp_path, "proxy", ports=["80:80"]))
    project(tmp_path, "app", {**ROUTE, "io.drover.update.deadline": "1m"})
    write(tmp_path, {"compose.yaml": (tmp_path / "compose.yaml").read_text().replace('{"web":', '{"app":')})
    deploy(one, "site", cwd=tmp_path)
    wait_until(lambda: ask(one.host, "-H Host:site.example http://127.0.0.1/") == ["app"], 30)


def test_a_renamed_service_does_not_lose_its_guard_by_a_typo(one, tmp_path):
    labels = {"traefik.enable": "true", "traefik.http.routers.web.rule": "Host(`site.example`)",
              "traefik.http.services.web.loadbalancer.server.port": "80",
              "traefik.http.routers.web.middlewares": "lan",
              "traefik.http.middlewares.lan.ipallowlist.sourcerange": "192.0.2.0/24"}
    deploy(one, "site", cwd=project(tmp_path, "secret", labels))
    text = (tmp_path / "compose.yaml").read_text().replace('{"web":', '{"app":')
    write(tmp_path, {"compose.yaml": text.replace("web.middlewares", "web.middleware")})
    assert "site_app would lose the access control" in deploy(one, "site", cwd=tmp_path, status=1)[1]


def test_a_long_address_list_is_applied(one, tmp_path):
    others = [f"192.0.2.{number}" for number in range(1, 200)]
    labels = {**ROUTE, "io.drover.update.deadline": "1m", "io.drover.lb.web.allow": ",".join([*others, "127.0.0.7"])}
    deploy(one, "site", cwd=project(tmp_path, "site", labels))
    status = "-o /dev/null -w '%{http_code}\\n' -H Host:site.example http://127.0.0.1/"
    wait_until(lambda: ask(one.host, f"--interface 127.0.0.7 {status}") == ["200"], 30)
    assert ask(one.host, status) == ["403"]


def test_an_older_backend_does_not_open_a_protected_one(one):
    labels = ["--label=io.drover.lb.web.host=site.example", "--label=io.drover.lb.web.port=80"]
    assert run_plain(one, *labels).returncode == 0
    wait_until(lambda: ask(one.host, "-H Host:site.example http://127.0.0.1/") == ["plain"], 30)
    one.docker("run", "--detach", "--init", "--name=guarded", *labels, "--label=io.drover.lb.web.allow=192.0.2.0/24",
               "busybox", *serve("secret"))
    status = "-o /dev/null -w '%{http_code}\\n' -H Host:site.example http://127.0.0.1/"
    try:
        wait_until(lambda: ask(one.host, status, 4) == ["403"] * 4, 30)
    finally:
        one.docker("rm", "--force", "guarded")


def test_a_route_for_all_hosts_cannot_bypass_a_traefik_router(one, tmp_path):
    labels = {"traefik.http.routers.web.rule": "Host(`site.example`)", "io.drover.lb.web.sticky": "true"}
    refused = run_plain(one, *(f"--label={key}={value}" for key, value in labels.items()))
    assert refused.returncode != 0 and b"under the name of a Traefik router" in refused.stderr
    directory = project(tmp_path, "secret", labels=labels)
    assert "under the name of a Traefik router" in "".join(deploy(one, "site", cwd=directory, status=1))


def test_the_removal_of_a_proxy_with_passwords_opens_no_site(cluster, one, tmp_path):
    mounts = ["--volume=/var/run/docker.sock:/tmp/docker.sock:ro", "--volume=passwords:/etc/nginx/htpasswd"]
    assert run_plain(one, "--publish=80:80", *mounts).returncode == 0
    environment = {"VIRTUAL_HOST": "site.example", "VIRTUAL_PORT": "80"}
    deploy(one, "site", cwd=project(tmp_path, "secret", environment=environment))
    one.docker("rm", "--force", "plain")
    status = "-o /dev/null -w '%{http_code}\\n' -H Host:site.example http://127.0.0.1/"
    for node in cluster:
        wait_until(lambda: ask(node.host, status) == ["503"], 30)  # noqa: B023
    assert "lb take-over" in one.api.get("/drover/stacks/site").body.decode()

    assert "without the passwords in /etc/nginx/htpasswd" in plugin.drover(one, "lb", "take-over")
    assert ask(cluster[2].host, "-H Host:site.example http://127.0.0.1/") == ["secret"]

    # The consent outlasts a short return of the proxy.
    assert run_plain(one, "--publish=80:80", *mounts).returncode == 0
    wait_until(lambda: ask(one.host, "-H Host:site.example http://127.0.0.1/") == ["plain"], 30)
    one.docker("rm", "--force", "plain")
    wait_until(lambda: ask(one.host, "-H Host:site.example http://127.0.0.1/") == ["secret"], 30)


def test_a_stack_keeps_its_proxy_while_a_route_depends_on_it(one, tmp_path):
    def attempt(status, middleware, **others):
        labels = {"traefik.enable": "true", "traefik.http.routers.web.rule": "Host(`site.example`)",
                  "traefik.http.services.web.loadbalancer.server.port": "80",
                  "traefik.http.routers.web.middlewares": middleware, "traefik.http.middlewares.gz.compress": "true"}
        file = json.loads((project(tmp_path, "site", labels) / "compose.yaml").read_text())
        file["services"].update(others)
        return deploy(one, "site", cwd=write(tmp_path, {"compose.yaml": json.dumps(file)}), status=status)[1]

    attempt(0, "headers@file", proxy={"image": "busybox", "init": True, "command": serve("proxy"), "ports": ["80:80"]})
    assert "there is no middleware headers@file" in attempt(1, "headers@file")
    assert ask(one.host, "-H Host:site.example http://127.0.0.1/") == ["proxy"]
    attempt(0, "gz")
    wait_until(lambda: ask(one.host, "-H Host:site.example http://127.0.0.1/") == ["site"], 30)


def test_a_guard_in_our_labels_also_protects_a_virtual_host(one, tmp_path):
    labels = {"io.drover.lb.web.host": "site.example", "io.drover.lb.web.allow": "192.0.2.0/24",
              "io.drover.update.deadline": "1m"}
    environment = {"VIRTUAL_HOST": "site.example", "VIRTUAL_PORT": "3000"}
    deploy(one, "site", cwd=project(tmp_path, "", labels, environment=environment, command="httpd -f -p 3000"))
    for url in ("http://127.0.0.1/", "-k https://127.0.0.1/"):
        assert ask(one.host, f"-o /dev/null -w '%{{http_code}}\\n' -H Host:site.example {url}") == ["403"]
