"""contrib/rancher-compose: pairs of files as people wrote them for Rancher 1.x, run as services."""

import json
import os
import subprocess
from pathlib import Path

import pytest
import yaml
from harness.engine import wait_until
from harness.services import ask, await_running, cleaned, inspect, running, update_state

TOP = Path(__file__).parents[2]
PAIR = Path(__file__).parent / "compose/rancher/pair/docker-compose.yml"


def rancher_compose(*args, file=PAIR, node=None, version="1", project="shop"):
    env = {**os.environ, "VERSION": version} | ({"DOCKER_HOST": node.api.host} if node else {})
    words = [TOP / "contrib/rancher-compose", "-f", file, "-p", project, *args]
    return subprocess.run(words, capture_output=True, text=True, env=env, timeout=90, check=False)


def done(*args, **kwargs):
    made = rancher_compose(*args, **kwargs)
    assert made.returncode == 0, made
    return made.stdout


def test_a_pair_of_files_runs_as_services(cluster):
    one, two, _ = cluster
    with cleaned(cluster):
        done("up", "-d", node=one)
        first = await_running(two, "shop_web", 2)
        await_running(two, "shop_store", 1)
        wait_until(lambda: len(set(ask(two.host, "http://127.0.0.1:8079/", 20)) - {""}) == 2, what="the balancer")
        container = first[1]["Status"]["ContainerStatus"]["ContainerID"]
        assert one.docker("exec", container, "nslookup", "any").count("Address") == 3
        assert "192.0.2.7" in one.docker("exec", container, "cat", "/etc/hosts")

        # How many there are is for `scale` alone, and only an upgrade changes what is there.
        done("scale", "web=3", node=two)
        assert "all services already exist" in done("up", "-d", node=one, version="2")
        before = await_running(one, "shop_web", 3)
        assert before[1]["ID"] == first[1]["ID"]
        done("up", "-d", "--upgrade", node=two, version="2")
        wait_until(lambda: update_state(one, "shop_web") == "completed", 60, what="the upgrade")
        after = running(one, "shop_web")
        assert len(after) == 3 and not {each["ID"] for each in before.values()} & {each["ID"] for each in after.values()}
        done("rollback", "web", node=one)
        assert "VERSION=1" in inspect(two, "shop_web")["Spec"]["TaskTemplate"]["ContainerSpec"]["Env"]
        assert "shop_store" in done("ps", node=two) and "shop_web.1" in done("ps", "web", node=two)
        done("rm", "--force", node=two)
        assert one.docker("service", "ls", "--quiet") == ""


def test_an_external_link_and_the_host_network_work(cluster, tmp_path):
    one, two, _ = cluster
    data, shop = tmp_path / "data.yml", tmp_path / "shop.yml"
    data.write_text("store: {image: busybox, init: true, command: httpd -f -h /etc, hostname: linked}")
    shop.write_text("""
web: {image: busybox, init: true, command: sleep 600, external_links: ['data/store:db']}
agent: {image: busybox, init: true, command: httpd -f -p 8078 -h /etc, net: host, labels: {io.rancher.scheduler.global: true}}
""")
    with cleaned(cluster):
        done("up", "-d", node=one, file=data, project="data")
        done("up", "-d", node=one, file=shop)
        await_running(two, "data_store", 1)
        await_running(two, "shop_link-db", 1)
        container = await_running(two, "shop_web", 1)[1]["Status"]["ContainerStatus"]["ContainerID"]
        fetch = ("exec", container, "sh", "-c", "timeout 2 wget -qO- http://db/hostname || true")
        wait_until(lambda: one.docker(*fetch) == "linked", what="the link")
        wait_until(lambda: set(ask(two.host, "http://127.0.0.1:8078/hostname", 1)) - {""}, what="the host network")


def test_an_old_balancer_becomes_labels(tmp_path):
    (tmp_path / "docker-compose.yml").write_text("""
lb:
  image: rancher/load-balancer-service
  ports: ["80:8080", "443:8080"]
  links: [web, api]
  labels:
    io.rancher.loadbalancer.ssl.ports: '443'
    io.rancher.loadbalancer.target.api: api.example.com:443/v1=9000
web: {image: nginx}
api: {image: nginx}
""")
    services = yaml.safe_load(done("convert", file=tmp_path / "docker-compose.yml"))["services"]
    assert services["api"]["labels"] == {
        "io.drover.lb.lb3.port": "9000",
        "io.drover.lb.lb3.tls": "true",
        "io.drover.lb.lb3.host": "api.example.com",
        "io.drover.lb.lb3.path": "/v1",
        "io.drover.lb.lb3.priority": "60003",
    }
    assert services["web"]["ports"] == ["80:8080"]
    assert services["web"]["labels"] == {"io.drover.lb.lb2.port": "8080", "io.drover.lb.lb2.tls": "true", "io.drover.lb.lb2.priority": "10000"}


def test_a_balancer_reads_tls_without_ending_it_and_serves_the_stack_alone(tmp_path):
    (tmp_path / "docker-compose.yml").write_text("""
lb: {image: 'rancher/lb-service-haproxy:v0.9.1', ports: [8443], expose: [5432]}
web: {image: nginx}
db: {image: postgres}
""")
    rules = [{"protocol": "sni", "hostname": "a.example", "service": "web", "source_port": 8443, "target_port": 443},
             {"protocol": "tcp", "service": "db", "source_port": 5432, "target_port": 5432}]  # fmt: skip
    second = tmp_path / "rancher-compose.yml"
    second.write_text(yaml.safe_dump({"lb": {"lb_config": {"port_rules": rules}}}))
    services = yaml.safe_load(done("convert", file=tmp_path / "docker-compose.yml"))["services"]
    assert services["web"]["labels"] == {
        "traefik.tcp.routers.lb1.rule": "HostSNI(`a.example`)",
        "traefik.tcp.routers.lb1.tls.passthrough": "true",
        "traefik.tcp.routers.lb1.entrypoints": "8443/tcp",
        "traefik.tcp.routers.lb1.service": "lb1",
        "traefik.tcp.services.lb1.loadbalancer.server.port": "443",
    }
    assert services["db"]["networks"]["default"]["aliases"] == ["lb"] and services["db"]["ports"] == []
    for change, words in (({"target_port": 1}, "port 5432 is internal to the stack"), ({"protocol": "udp", "source_port": 8443}, "udp")):
        second.write_text(yaml.safe_dump({"lb": {"lb_config": {"port_rules": [rules[0], rules[1] | change]}}}))
        refused = rancher_compose("convert", file=tmp_path / "docker-compose.yml")
        assert refused.returncode == 1 and words in refused.stderr, refused


def test_what_cannot_be_had_is_refused_with_the_reason(tmp_path):
    file = tmp_path / "docker-compose.yml"
    cases = {
        "web: {build: .}": "no image",
        "web: {image: a, volumes_from: [data]}": "sidekicks",
        "web: {image: a, net: 'container:other'}": "network mode container:other",
        "{web: {image: a, net: host, links: [db]}, db: {image: b}}": "on the host network, so it cannot have a link to db",
        "web: {image: a, labels: {io.rancher.container.create_agent: true}}": "needs Rancher's API",
        "web: {image: a, environment: [CATTLE_URL=x]}": "needs Rancher's API",
        "web: {image: a, external_links: ['one/db:store', 'two/db:store']}": "two targets",
        "lb: {image: rancher/load-balancer-service, ports: [80], links: [gone]}": "gone",
        "web: {image: a, shm_size: big}": "not a size",
        "web: 5": "not a mapping of settings",
        "[web]": "must define services",
        "[": "expected",
    }
    for given, words in cases.items():
        file.write_text(given)
        refused = rancher_compose("--catalog", "convert", file=file)
        assert refused.returncode == 1 and words in refused.stderr, refused
        assert "Traceback" not in refused.stderr


def convert(tmp_path, service, rancher):
    (tmp_path / "docker-compose.yml").write_text(f"version: '2'\nservices:\n  web: {service}\n")
    (tmp_path / "rancher-compose.yml").write_text(rancher)
    return rancher_compose("convert", file=tmp_path / "docker-compose.yml", version="3")


def test_variables_are_expanded_before_numbers_are_read(tmp_path):
    catalog = ".catalog: {questions: [{variable: MEMORY, default: 64m}, {variable: SECRET, default: a$b}]}\n"
    service = "{image: busybox, shm_size: $MEMORY, privileged: '${ROOT:-false}', environment: [A=$SECRET, B=$$HOME]}"
    made = convert(tmp_path, service, catalog + "version: '2'\nservices:\n  web:\n    scale: ${VERSION}\n")
    web = yaml.safe_load(made.stdout)["services"]["web"]
    assert web["deploy"]["replicas"] == 3 and web["environment"] == {"A": "a$$b", "B": "$$HOME"}
    assert yaml.safe_load(web["labels"]["io.drover.host-config"]) == {"Privileged": False, "ShmSize": 64 << 20}


@pytest.mark.parametrize(("service", "rancher", "cause"), [
    ("{image: busybox}", "web: {scale: $UNSET}", "variable that is not set"),
    ("{image: busybox}", "web: {scale: many}", "is not a number"),
    ("{image: busybox}", "web: {upgrade_strategy: true}", "service web"),
    ("{image: busybox, ports: 80}", "", "service web"),
    ("{image: busybox, links: 7}", "", "docker-compose.yml"),
    ("{image: busybox}", ".catalog: [1]", "docker-compose.yml"),
])  # fmt: skip
def test_a_value_of_the_wrong_form_is_named(tmp_path, service, rancher, cause):
    made = convert(tmp_path, service, rancher)
    assert made.returncode == 1 and cause in made.stderr and "Traceback" not in made.stderr


def stack_of(tmp_path, compose, rancher="", **variables):
    """Returns the stack file and the warnings."""
    files = {"docker-compose.yml": compose, "rancher-compose.yml": rancher, "variables.json": json.dumps(variables)}
    for name, content in files.items():
        (tmp_path / name).write_text(content)
    made = rancher_compose("--catalog", "--variables", tmp_path / "variables.json", "convert", file=tmp_path / "docker-compose.yml")
    assert made.returncode == 0, made
    return yaml.safe_load(made.stdout), made.stderr


def test_a_file_of_variables_replaces_the_environment_and_stays_text(tmp_path):
    stack, _ = stack_of(tmp_path, "web: {image: a, environment: [A=$A, V=$VERSION]}", A="x\nprivileged: true $B", B="b")
    assert stack["services"]["web"]["environment"] == {"A": "x\nprivileged: true $$B", "V": "$VERSION"}


def test_a_text_that_go_reads_as_a_number_is_quoted(tmp_path):
    assert "PIN: '12e3'" in convert(tmp_path, "{image: a, environment: [PIN=12e3]}", "").stdout


def test_a_service_uses_the_host_network(tmp_path):
    stack, warnings = stack_of(tmp_path, "web: {image: a, net: host, ports: [80]}")
    assert stack["networks"] == {"host": {"external": True}} and stack["services"]["web"]["networks"] == {"host": {}}
    assert "ports" not in stack["services"]["web"] and "ignoring ports" in warnings


def test_an_external_link_joins_the_other_stack(tmp_path):
    compose = "{web: {image: a, external_links: ['data/postgres:db', 'shop/cache:redis', '$NONE:mail']}, cache: {image: b}}"
    stack, warnings = stack_of(tmp_path, compose, NONE="")
    services = stack["services"]
    assert stack["networks"] == {"data_default": {"external": True}} and "data_default" in services["web"]["networks"]
    assert services["link-db"]["labels"] == {"io.drover.alias-of": "postgres.data"}
    assert services["link-db"]["networks"]["default"]["aliases"] == ["db"]
    assert services["cache"]["networks"]["default"]["aliases"] == ["redis"] and "mail, which has no target" in warnings


def test_sidekicks_share_the_stacks_volumes_and_publish_ports(tmp_path):
    stack, warnings = stack_of(tmp_path, """
version: '2'
services:
  web: {image: a, labels: {io.rancher.sidekicks: 'inner, beside'}, depends_on: [inner], volumes: ['old:/old'], volume_driver: nfs}
  inner: {image: b, network_mode: 'container:web', ports: ['81:80'], volumes: ['files:/f:ro', 'remote:/r', 'own:/o']}
  beside: {image: c, ports: ['53:53/udp'], mem_limit: 1m, ulimits: {nofile: 9}, log_driver: none, command: [sleep, 1]}
volumes:
  files:
  remote: {driver: nfs, driver_opts: $OPTION}
  own: {per_container: true}
""", OPTION="size: 1")  # fmt: skip
    web = stack["services"]["web"]
    inner, beside = json.loads(web["labels"]["io.drover.task.sidekicks"]).values()
    assert web["ports"] == ["81:80"] and "io.drover.depends-on" not in web["labels"] and "dependency on inner" in warnings
    assert stack["volumes"]["old"] == {"name": "old", "driver": "nfs"} and "{{.Task.Slot}}" in stack["volumes"]["own"]["name"]
    assert inner["HostConfig"]["Binds"] == ["shop_files:/f:ro"] and inner["Volumes"] == {"/o": {}} and "an empty /o" in warnings
    assert inner["HostConfig"]["Mounts"][0]["VolumeOptions"] == {"DriverConfig": {"Name": "nfs", "Options": {"size": "1"}}}
    host = beside["HostConfig"]
    assert host["PortBindings"] == {"53/udp": [{"HostIp": "", "HostPort": "53"}]} and host["Memory"] == 1 << 20
    assert host["Ulimits"] == [{"Name": "nofile", "Soft": 9, "Hard": 9}] and beside["Cmd"] == ["sleep", "1"]


def test_each_ignored_setting_causes_a_warning(tmp_path):
    compose = "web: {image: a, cpu_quota: 5, restart: 'no', labels: {io.rancher.unheard: x}}"
    _, warnings = stack_of(tmp_path, compose, "{.catalog: {}, web: {retain_ip: true}, absent: {scale: 1}}")
    assert all(each in warnings for each in ("cpu_quota", "restart", "io.rancher.unheard", "retain_ip", "absent")), warnings
    assert stack_of(tmp_path, "web: {image: a, restart: always}", "web: {scale: 2, start_on_create: true}")[1] == ""


@pytest.mark.parametrize("line", ['GET "/up" "HTTP/1.0"', "/up"])
def test_the_request_line_of_a_health_check_is_normalized(tmp_path, line):
    stack, _ = stack_of(tmp_path, "web: {image: a}", json.dumps({"web": {"health_check": {"port": 80, "request_line": line}}}))
    assert stack["services"]["web"]["labels"]["io.rancher.health_check.request_line"] == "GET /up HTTP/1.0"
