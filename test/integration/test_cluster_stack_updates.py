"""The second deploy of a stack: a mistake stops nothing, and a task stays where its data is."""

import json

import pytest
from harness import plugin, toolchain
from harness.cluster import await_agreement, clustered, saved_now
from harness.engine import wait_until
from harness.services import ask, await_running, await_update, running, tasks
from harness.stacks import QUICK, SLEEPER, compose_option, deploy, on_host, remove_all, run_in, write

# Nothing listens on port 1, so a pull fails at once.
MISSING = "localhost:1/shop:misspelled"
SITE = """
services:
  web:
    image: ${IMAGE:-busybox}
    init: true
    command: sh -c 'echo ${VERSION:-1} >/home/index.html; exec httpd -f -h /home'
    user: ${SITE_USER:-root}
    ports: ["${PORT:-5140:80}"]
    labels: ["io.drover.lb.web.host=site.example", "${LABEL:-a=b}"]
    deploy: {update_config: {monitor: 1ms}, restart_policy: {delay: 1ms}}
"""
ROUTED_BY_SERVICE = """
services:
  web:
    image: busybox
    init: true
    command: sh -c 'echo $VERSION >/home/index.html; exec httpd -f -h /home'
    deploy:
      labels: ["io.drover.lb.${ROUTE:-web}.host=$HOST"]
      update_config: {monitor: 1ms}
"""


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, compose_option()) as nodes:
        yield nodes


@pytest.fixture(autouse=True)
def nothing_left(cluster):
    yield
    remove_all(cluster[2])


def await_page(node, text):
    wait_until(lambda: ask(node.host, "http://127.0.0.1:5140/") == [text], 30, what=f"page {text} on {node.name}")


def task_of(node, service):
    return await_running(node, service, 1)[1]


def test_a_mistake_leaves_the_running_task_alone(cluster, tmp_path):
    one = cluster[0]
    write(tmp_path, {"compose.yaml": SITE})
    deploy(one, "site", cwd=tmp_path)
    first = task_of(one, "site_web")

    _, error = deploy(one, "site", cwd=tmp_path, env={"LABEL": "io.drover.lb.web.stiky=true"}, status=1)
    assert "did you mean io.drover.lb.web.sticky" in error
    _, error = deploy(one, "site", cwd=tmp_path, env={"LABEL": "io.drover.lb.web.entry=wbe"}, status=1)
    assert "there is no entrypoint wbe" in error
    assert one.cli("service", "update", "--container-label-add=io.drover.lb.web.entry=wbe", "site_web").returncode == 1
    assert "route site/web of site_web already gets" in deploy(one, "site-staging", cwd=tmp_path, status=1)[1]
    error = plugin.error(one, "stack", "deploy", "site", cwd=tmp_path, env={"IMAGE": MISSING})
    assert f"no node has image {MISSING}" in error
    _, error = deploy(one, "site", cwd=tmp_path, env={"IMAGE": MISSING}, status=1)
    assert "its update has paused" in error
    for user, cause in (("nobdy", "/etc/passwd"), ("root:nogrop", "/etc/group")):
        assert cause in deploy(one, "site", cwd=tmp_path, env={"SITE_USER": user}, status=1)[1]
    assert task_of(one, "site_web")["ID"] == first["ID"]
    await_page(one, "1")

    one.docker("kill", first["Status"]["ContainerStatus"]["ContainerID"])
    wait_until(lambda: [each for each in running(one, "site_web").values() if each["ID"] != first["ID"]], 30)
    await_page(one, "1")
    plugin.run(one, "stack", "stop", "site")
    plugin.run(one, "stack", "start", "site")
    await_page(one, "1")
    deploy(one, "site", cwd=tmp_path, env={"VERSION": "2"})
    await_page(one, "2")


@pytest.mark.parametrize("restart", ["any", "none"])
def test_the_earlier_version_returns_if_the_engine_cannot_start_the_new_one(cluster, tmp_path, restart):
    one = cluster[0]
    file = SITE.replace("delay: 1ms", f"delay: 1ms, condition: {restart}")
    deploy(one, "site", cwd=write(tmp_path, {"compose.yaml": file}))
    write(tmp_path, {"compose.yaml": file.replace("init: true", "devices: [/dev/misspelled]")})
    assert "starting container failed" in deploy(one, "site", cwd=tmp_path, env={"VERSION": "2"}, status=1)[1]
    await_page(one, "1")


def test_a_stop_ends_a_deploy_that_hangs_as_failed(cluster, tmp_path):
    one = cluster[0]
    file = SITE.replace("monitor: 1ms", "monitor: 1ms, order: start-first")
    deploy(one, "site", cwd=write(tmp_path, {"compose.yaml": file}))
    never_healthy = "init: true\n    healthcheck: {test: 'false', start_period: 1h}"
    write(tmp_path, {"compose.yaml": file.replace("init: true", never_healthy)})
    deploy(one, "site", "--detach", "--on-failure=rollback", cwd=tmp_path, env={"VERSION": "2"})
    wait_until(lambda: any(each["Status"]["State"] == "starting" for each in tasks(one, "site_web")), 30)
    plugin.run(one, "stack", "stop", "site")
    plugin.run(one, "stack", "start", "site")
    await_page(one, "1")
    assert "the stack was stopped" in plugin.run(one, "stack", "ls")[0]


def test_a_route_to_the_wrong_port_fails_the_deploy(cluster, tmp_path):
    one = cluster[0]
    file = SITE.replace("deploy: {", "deploy: {labels: ['io.drover.update.deadline=${DEADLINE:-10m}'], ")
    deploy(one, "site", cwd=write(tmp_path, {"compose.yaml": file}))
    wrong = {"LABEL": "io.drover.lb.web.port=81", "DEADLINE": "10s"}
    _, error = deploy(one, "site", "--on-failure=rollback", cwd=tmp_path, env=wrong, status=1)
    assert "nothing accepts connections on port 81" in error
    wait_until(lambda: ask(one.host, "-H Host:site.example http://127.0.0.1/") == ["1"], 30)


def test_a_wrong_port_fails_a_deploy_that_replaces_no_task(cluster, tmp_path):
    one = cluster[0]
    file = ROUTED_BY_SERVICE.replace('$HOST"', '$HOST", "io.drover.lb.web.port=$PORT", io.drover.update.deadline=$WAIT')
    env = {"VERSION": "1", "HOST": "site.example", "PORT": "80", "WAIT": "10m"}
    deploy(one, "site", cwd=write(tmp_path, {"compose.yaml": file}), env=env)
    env |= {"PORT": "81", "WAIT": "10s"}
    _, error = deploy(one, "site", "--on-failure=rollback", cwd=tmp_path, env=env, status=1)
    assert "nothing accepts connections on port 81" in error
    wait_until(lambda: ask(one.host, "-H Host:site.example http://127.0.0.1/") == ["1"], 30)
    write(tmp_path, {"compose.yaml": file.replace("web.port=$PORT", "web.service=site_apii")})
    for version in "12":
        _, error = deploy(one, "site", cwd=tmp_path, env=env | {"VERSION": version}, status=1)
        assert "no container of its target" in error


def test_a_renamed_route_is_not_shadowed_by_the_history_of_its_service(cluster, tmp_path):
    one = cluster[0]
    deploy(one, "site", cwd=write(tmp_path, {"compose.yaml": SITE.replace("lb.web.", "lb.app.")}))
    deploy(one, "site", cwd=write(tmp_path, {"compose.yaml": SITE}), env={"VERSION": "2"})
    wait_until(lambda: ask(one.host, "-H Host:site.example http://127.0.0.1/") == ["2"], 30)
    assert [each["Name"] for each in one.api.get("/drover/balance").json()["Routes"]] == ["site/web"]


def test_a_traefik_route_to_the_wrong_port_fails_each_deploy(cluster, tmp_path):
    labels = {"traefik.enable": "true", "traefik.http.routers.site.rule": "Host(`site.example`)",
              "traefik.http.services.site.loadbalancer.server.port": "81", "io.drover.update.deadline": "10s"}
    web = {"image": "busybox", "init": True, "command": "httpd -f", "deploy": {"labels": labels}}
    write(tmp_path, {"compose.yaml": json.dumps({"services": {"web": web}})})
    for _ in ("first", "again"):
        assert "nothing accepts connections on port 81" in deploy(cluster[0], "site", cwd=tmp_path, status=1)[1]


def test_a_route_that_its_task_leaves_for_the_hosts_network_fails_the_deploy(cluster, tmp_path):
    labels = {"traefik.enable": "true", "traefik.http.routers.site.rule": "Host(`site.example`)",
              "traefik.http.services.site.loadbalancer.server.port": "5141"}
    web = {"image": "busybox", "init": True, "command": "httpd -f -p 5141", "deploy": {"labels": labels}}
    deploy(cluster[0], "site", cwd=write(tmp_path, {"compose.yaml": json.dumps({"services": {"web": web}})}))
    web["network_mode"] = "host"
    labels["io.drover.update.deadline"] = "40s"
    write(tmp_path, {"compose.yaml": json.dumps({"services": {"web": web}})})
    assert "service site_web" in deploy(cluster[0], "site", cwd=tmp_path, status=1)[1]


def test_a_copied_service_or_a_traefik_typo_does_not_take_the_site(cluster, tmp_path):
    one = cluster[0]

    def attempt(status, *flags, rule="Host(`site.example`)", middleware="gzip", defined="gzip", copies=()):
        labels = {"traefik.enable": "true", "traefik.http.routers.site.rule": rule,
                  "traefik.http.routers.site.middlewares": middleware,
                  f"traefik.http.middlewares.{defined}.compress": "true",
                  "traefik.http.services.site.loadbalancer.server.port": "80"}
        web = {"image": "busybox", "init": True, "command": "httpd -f", "deploy": {"update_config": {"monitor": "1ms"}}}
        services = {name: web | {"labels": {"io.drover.lb.copy.host": "site.example"}} for name in copies}
        write(tmp_path, {"compose.yaml": json.dumps({"services": services | {"web": web | {"labels": labels}}})})
        return deploy(one, "site", *flags, cwd=tmp_path, status=status)[1]

    attempt(0)
    assert "would lose route site" in attempt(1, middleware="gzp")
    assert "there is no middleware gzip" in attempt(1, defined="zip")
    assert "would lose route site" in attempt(1, rule="Host(`site.example)")
    assert "route site/copy of site_adminer already gets" in attempt(1, copies=["adminer"])
    attempt(0, rule="Host(`other.example`)", copies=["adminer"])
    assert "there is no middleware other@file" in attempt(0, "--force", "--detach", middleware="other@file")


def test_a_traefik_typo_does_not_open_a_site_or_break_another(cluster, tmp_path):
    one = cluster[0]
    guard = "traefik.http.middlewares.inside.ipallowlist.sourcerange"

    def attempt(name, status, labels):
        labels = {"traefik.enable": "true", f"traefik.http.routers.{name}.rule": f"Host(`{name}.example`)",
                  f"traefik.http.services.{name}.loadbalancer.server.port": "80"} | labels
        web = {"image": "busybox", "init": True, "command": "httpd -f",
               "deploy": {"labels": labels, "update_config": {"monitor": "1ms"}}}
        write(tmp_path, {"compose.yaml": json.dumps({"services": {"web": web}})})
        return deploy(one, name, cwd=tmp_path, status=status)[1]

    attempt("a", 0, {"traefik.http.routers.a.middlewares": "inside", guard: "10.0.0.0/8"})
    for typo in ({"traefik.http.routers.a.middleware": "inside", guard: "10.0.0.0/8"},
                 {"traefik.http.routers.aa.middlewares": "inside", guard: "10.0.0.0/8",
                  "traefik.http.routers.api.rule": "Host(`api.example`)",
                  "traefik.http.routers.api.middlewares": "inside"}):
        assert "would lose the access control of route a" in attempt("a", 1, typo)
    typo = {"traefik.http.routers.a.middlewares": "inside", guard.replace("ipallow", "ip-allow"): "10.0.0.0/8"}
    assert "did you mean ipallowlist" in attempt("a", 1, typo)
    attempt("b", 0, {"traefik.http.routers.b.middlewares": "inside"})
    assert "the access control of route b" in attempt("b", 1, {"traefik.http.routers.bb.middlewares": "inside"})
    assert "does not serve router b: there is no middleware inside" in attempt("a", 1, {})
    unchecked = {"traefik.http.middlewares.inside.basicauth.users": "user:$$apr1$$salt$$hash"}
    assert "another application uses a definition of this stack" in attempt("a", 1, unchecked)
    assert "b_web uses middleware inside of a_web" in attempt("demo", 1, {guard: "0.0.0.0/0"})
    shared = {"traefik.http.routers.demo.service": "b", "traefik.http.services.b.loadbalancer.server.port": "80"}
    assert "has a Traefik service b too" in attempt("demo", 1, shared)
    unknown = {"traefik.http.routers.b.middlewares": "sso", "io.drover.update.deadline": "10s",
               "traefik.http.middlewares.sso.forwardauth.address": "http://auht:80/"}
    assert "no container auht is available" in attempt("b", 1, unknown)
    unknown = {"traefik.http.services.b.loadbalancer.healthcheck.path": "/helth", "io.drover.update.deadline": "10s"}
    assert "fails the health check /helth" in attempt("b", 1, unknown)
    unknown = {"traefik.http.routers.b.service": "bb", "io.drover.update.deadline": "10s"}
    assert "there is no service bb" in attempt("b", 1, unknown)
    attempt("b", 0, {})
    attempt("a", 0, {"traefik.http.routers.admin.rule": "Host(`a.example`) && PathPrefix(`/admin`)",
                     "traefik.http.routers.admin.middlewares": "inside", guard: "10.0.0.0/8"})
    attempt("a", 0, {"traefik.http.routers.a.rule": "Host(`c.example`)",
                     "traefik.http.routers.a.tls.options": "x@file"})


def test_a_typo_in_a_middleware_fails_the_deploy_of_the_service_that_defines_it(cluster, tmp_path):
    def attempt(host, status):
        def service(labels):
            return {"image": "busybox", "init": True, "command": "httpd -f",
                    "deploy": {"labels": {"traefik.enable": "true"} | labels, "update_config": {"monitor": "1ms"}}}

        services = {
            "auth": service({"traefik.http.middlewares.sso.forwardauth.address": f"http://{host}:80/",
                             "traefik.http.services.auth.loadbalancer.server.port": "80"}),
            "web": service({"traefik.http.routers.web.rule": "Host(`site.example`)", "io.drover.update.deadline": "20s",
                            "traefik.http.routers.web.middlewares": "sso",
                            "traefik.http.services.web.loadbalancer.server.port": "80"})}
        write(tmp_path, {"compose.yaml": json.dumps({"services": services})})
        return deploy(cluster[0], "site", cwd=tmp_path, status=status)[1]

    attempt("auth", 0)
    assert "no container auht is available" in attempt("auht", 1)


def test_stacks_that_use_one_route_name_keep_their_own_requests(cluster, tmp_path):
    one = cluster[0]
    write(tmp_path, {"compose.yaml": ROUTED_BY_SERVICE})
    for name in ("a", "b"):
        deploy(one, name, cwd=tmp_path, env={"VERSION": name, "HOST": f"{name}.example"})
    for name in ("a", "b"):
        wait_until(lambda: ask(one.host, f"-H Host:{name}.example http://127.0.0.1/") == [name], 30)
    write(tmp_path, {"tls.yaml": ROUTED_BY_SERVICE.replace('$HOST"', '$HOST", io.drover.lb.web.tls=redirect')})
    deploy(one, "tls", "-f", "tls.yaml", cwd=tmp_path, env={"VERSION": "t", "HOST": "t.example"})
    twin = {"VERSION": "c", "HOST": "a.example"}
    assert "both would share its requests" in deploy(one, "c", cwd=tmp_path, env=twin, status=1)[1]
    assert b"already gets" in one.cli("create", "--label=io.drover.lb.copy.host=a.example", "busybox").stderr
    plugin.run(one, "stack", "stop", "b")
    assert "both would share" in deploy(one, "b", cwd=tmp_path, env=twin, status=1)[1]
    deploy(one, "d", cwd=tmp_path, env={"VERSION": "d", "HOST": "b.example"})
    assert "both would share" in plugin.error(one, "stack", "start", "b")
    assert "both would share" in deploy(one, "b", cwd=tmp_path, env={"VERSION": "b", "HOST": "b.example"}, status=1)[1]
    deploy(one, "e_prod", cwd=tmp_path, env={"VERSION": "e", "HOST": "e.example"})
    assert "both would share" in deploy(one, "e", cwd=tmp_path, env={"VERSION": "e", "HOST": "e.example"}, status=1)[1]
    twin["ROUTE"] = "copy"
    assert "route web of a_web already gets" in deploy(one, "c", cwd=tmp_path, env=twin, status=1)[1]


def test_a_constraint_that_no_node_meets_stops_nothing(cluster, tmp_path):
    one = cluster[0]
    deploy(one, "site", cwd=write(tmp_path, {"compose.yaml": SITE}))
    first = task_of(one, "site_web")
    one.docker("service", "update", "--detach", "--constraint-add", "node.labels.disk==sdd", "site_web")
    wait_until(lambda: any("no suitable node" in each["Status"].get("Err", "") for each in tasks(one, "site_web")))
    one.docker("service", "update", "--detach", "--constraint-rm", "node.labels.disk==sdd", "site_web")
    wait_until(lambda: all(each["Status"]["State"] != "pending" for each in tasks(one, "site_web")))
    assert task_of(one, "site_web")["ID"] == first["ID"]


@pytest.mark.parametrize("rule, cause", [("placement: {constraints: [node.labels.disk==sdd]}", "constraints"),
                                         ("resources: {reservations: {memory: 900000g}}", "insufficient resources")])
def test_a_rule_that_no_node_meets_is_refused_for_a_running_service(cluster, tmp_path, rule, cause):
    one = cluster[0]
    deploy(one, "site", cwd=write(tmp_path, {"compose.yaml": SITE}))
    first = task_of(one, "site_web")
    broken = SITE.replace("deploy: {", f"deploy: {{labels: [io.drover.update.deadline=1s], {rule}, ")
    _, error = deploy(one, "site", cwd=write(tmp_path, {"compose.yaml": broken}), env={"VERSION": "2"}, status=1)
    assert "no new task could start" in error and cause in error
    one.docker("kill", first["Status"]["ContainerStatus"]["ContainerID"])
    wait_until(lambda: task_of(one, "site_web")["ID"] != first["ID"], 60)
    await_page(one, "1")
    assert "revision 2 failed" in deploy(one, "site", "--force", cwd=tmp_path, status=1)[1]


def test_a_failed_update_keeps_its_last_healthy_replica(cluster, tmp_path):
    one = cluster[0]
    file = SITE.replace("sh -c '", "sh -c '$${CRASH:+exit 1}; ").replace("deploy: {", "deploy: {replicas: 2, ")
    write(tmp_path, {"compose.yaml": file.replace("monitor: 1ms", "monitor: 5s") + "    environment: [CRASH]\n"})
    deploy(one, "site", cwd=tmp_path)
    healthy = await_running(one, "site_web", 2)[2]["ID"]
    for _ in range(2):
        assert "its update has paused" in deploy(one, "site", cwd=tmp_path, env={"CRASH": "1"}, status=1)[1]
    for count in (3, 1):
        assert b"update paused" in one.cli("service", "scale", f"site_web={count}").stderr
    one.docker("service", "rollback", "--detach", "site_web")
    await_update(one, "site_web", "rollback_completed")
    assert await_running(one, "site_web", 1)[2]["ID"] == healthy


def test_a_server_with_a_health_check_does_not_succeed_by_exiting(cluster, tmp_path):
    api = {"image": "busybox", "init": True, "command": "$COMMAND", "restart": "on-failure",
           "healthcheck": {"test": "true", "interval": "1s"}, "deploy": {"replicas": 2}}
    write(tmp_path, {"compose.yaml": json.dumps({"services": {"api": api}})})
    deploy(cluster[0], "shop", cwd=tmp_path, env={"COMMAND": "sleep 1d"})
    assert "exits with status 0" in deploy(cluster[0], "shop", cwd=tmp_path, env={"COMMAND": "true"}, status=1)[1]
    await_running(cluster[0], "shop_api", 1)


def test_a_worker_that_starts_first_and_exits_fails_its_update(cluster, tmp_path):
    worker = {"image": "busybox", "init": True, "command": "$COMMAND", "restart": "on-failure",
              "deploy": {"update_config": {"order": "start-first"}}}
    write(tmp_path, {"compose.yaml": json.dumps({"services": {"worker": worker}})})
    deploy(cluster[0], "shop", cwd=tmp_path, env={"COMMAND": "sleep 1d"})
    first = task_of(cluster[0], "shop_worker")
    assert "its update has paused" in deploy(cluster[0], "shop", cwd=tmp_path, env={"COMMAND": "true"}, status=1)[1]
    assert first["ID"] in [each["ID"] for each in tasks(cluster[0], "shop_worker") if each["DesiredState"] == "running"]


def test_a_reservation_can_grow_on_a_node_without_room_for_two(cluster, tmp_path):
    one = cluster[0]
    for share in (0.6, 0.7):
        service = {"image": "busybox", "init": True, "command": "sleep 1d",
                   "mem_reservation": int(one.direct.get("/info").json()["MemTotal"] * share),
                   "deploy": {"update_config": {"monitor": "1ms"},
                              "placement": {"constraints": [f"node.id=={one.id()}"]}}}
        deploy(one, "full", cwd=write(tmp_path, {"compose.yaml": json.dumps({"services": {"big": service}})}))


def test_a_loopback_port_stays_on_the_node_that_was_asked(cluster, tmp_path):
    write(tmp_path, {"compose.yaml": SITE})
    for node, version in ((cluster[1], "1"), (cluster[2], "2")):
        out, _ = deploy(node, "site", cwd=tmp_path, env={"PORT": "127.0.0.1:5140:80", "VERSION": version})
        assert "no suitable node" not in out
        await_page(cluster[1], version)


def test_a_port_that_is_restricted_to_loopback_moves_to_the_node_that_was_asked(cluster, tmp_path):
    write(tmp_path, {"compose.yaml": SITE})
    deploy(cluster[0], "site", cwd=tmp_path, env={"PORT": "5140:80", "VERSION": "1"})
    other = next(each for each in cluster if each.id() != task_of(cluster[0], "site_web")["NodeID"])
    deploy(other, "site", cwd=tmp_path, env={"PORT": "127.0.0.1:5140:80", "VERSION": "2"})
    await_page(other, "2")


def test_a_port_is_not_restricted_to_the_loopback_of_a_drained_node(cluster, tmp_path):
    one = cluster[0]
    deploy(one, "site", cwd=write(tmp_path, {"compose.yaml": SITE}), env={"PORT": "5140:80", "VERSION": "1"})
    one.docker("node", "update", "--availability=drain", one.name)
    try:
        _, error = deploy(one, "site", cwd=tmp_path, env={"PORT": "127.0.0.1:5140:80", "VERSION": "2"}, status=1)
        assert f"would run on node {one.name}" in error
        await_page(cluster[1], "1")
    finally:
        one.docker("node", "update", "--availability=active", one.name)


def test_a_port_on_the_address_of_a_host_is_published_there(cluster, tmp_path):
    write(tmp_path, {"compose.yaml": SITE})
    for node in cluster:
        deploy(cluster[0], "site", cwd=tmp_path, env={"PORT": f"{node.host.address}:5140:80", "VERSION": "1"})
        assert task_of(node, "site_web")["NodeID"] == node.id()


@pytest.mark.parametrize("mount, refusal", [("./data:/data", "would close its port 5140"),
                                            ("/run/addressed:/data", "would leave /run/addressed")])
def test_a_port_is_not_restricted_to_a_node_without_its_data(cluster, tmp_path, mount, refusal):
    for node in cluster:
        on_host(node, "mkdir", "-p", "/run/addressed")
    deploy(cluster[0], "site", cwd=write(tmp_path, {"compose.yaml": f"{SITE}    volumes: ['{mount}']\n"}))
    other = next(each for each in cluster if each.id() != task_of(cluster[0], "site_web")["NodeID"])
    assert refusal in deploy(other, "site", cwd=tmp_path, env={"PORT": f"{other.host.address}:5140:80"}, status=1)[1]
    await_page(other, "1")


def test_a_loopback_port_returns_to_its_bind_mount(cluster, tmp_path):
    keys = "ports: ['127.0.0.1:5141:80'], volumes: ['/run/pinned:/data']"
    write(tmp_path, {"compose.yaml": f"services: {{db: {{{SLEEPER}, {keys}}}}}"})
    for node in cluster:
        on_host(node, "mkdir", "-p", "/run/pinned")
    for node in cluster[1:]:
        deploy(node, "pinned", cwd=tmp_path)
        assert task_of(node, "pinned_db")["NodeID"] == cluster[1].id()
        remove_all(node)


def test_a_volume_does_not_pull_a_task_from_its_bind_mount(cluster, tmp_path):
    one, two, _ = cluster
    on_host(one, "mkdir", "-p", "/run/rooted")
    backup = {"image": "busybox", "init": True, "command": "sleep 1d", "volumes": ["dumps:/dumps"],
              "deploy": {"placement": {"constraints": [f"node.id=={two.id()}"]}, "update_config": {"monitor": "1ms"}}}
    db = {**backup, "volumes": ["/run/rooted:/data"], "deploy": {"update_config": {"monitor": "1ms"}}}
    project = {"services": {"db": db, "backup": backup}, "volumes": {"dumps": {}}}
    deploy(one, "rooted", cwd=write(tmp_path, {"compose.yaml": json.dumps(project)}))
    db["volumes"].append("dumps:/dumps")
    _, error = deploy(one, "rooted", cwd=write(tmp_path, {"compose.yaml": json.dumps(project)}), status=1)
    assert f"would leave /run/rooted on node {one.name}" in error


def test_a_task_finds_its_bind_mount_and_stays_with_it(cluster, tmp_path):
    one, _, home = cluster
    on_host(home, "mkdir", "-p", "/run/bound")
    file = f"services: {{db: {{{SLEEPER}, environment: [VERSION], volumes: ['/run/bound:/data']}}}}"
    assert "on any node that has /run/bound" in deploy(one, "bound", cwd=write(tmp_path, {"compose.yaml": file}))[1]
    run_in(one, "bound_db", "echo row >/data/table")
    for node in cluster:
        on_host(node, "mkdir", "-p", "/run/bound")
    try:
        deploy(one, "bound", cwd=tmp_path, env={"VERSION": "2"})
        assert run_in(one, "bound_db", "cat /data/table") == "row"
        one.docker("run", "--detach", "--init", "--name=load", f"--label=io.drover.node={home.name}", "busybox",
                   "sleep", "1d")
        plugin.run(one, "stack", "stop", "bound")
        wait_until(lambda: not tasks(one, "bound_db"), 30)
        on_host(home, "mv", "/run/bound", "/run/unmounted")
        plugin.run(one, "stack", "start", "--detach", "bound")
        wait_until(lambda: len(tasks(one, "bound_db")) > 1, 30)
        on_host(home, "mv", "/run/unmounted", "/run/bound")
        assert run_in(one, "bound_db", "cat /data/table") == "row"
        plugin.run(one, "stack", "stop", "bound")
        deploy(one, "bound", cwd=write(tmp_path, {"compose.yaml": file.replace("['/run", "['/run:/added', '/run")}))
        assert run_in(one, "bound_db", "cat /data/table") == "row"
        deploy(one, "bound", cwd=write(tmp_path, {"compose.yaml": file.replace("db:", "renamed:")}))
        assert run_in(one, "bound_renamed", "cat /data/table") == "row"
        deploy(one, "bound", cwd=write(tmp_path, {"compose.yaml": file}))
        one.docker("rm", "--force", "load")
        one.docker("node", "update", "--availability", "pause", home.name)
        one.docker("service", "update", "--detach", "--force", "bound_db")
        wait_until(lambda: "and is paused" in one.docker("service", "ps", "--no-trunc", "bound_db"), 30)
        one.docker("node", "update", "--availability", "active", home.name)
        await_update(one, "bound_db")
        assert run_in(one, "bound_db", "cat /data/table") == "row"
        old = task_of(one, "bound_db")
        one.docker("service", "update", "--quiet", "--force", "--update-order=start-first", "--replicas-max-per-node=1",
                   "bound_db")
        assert task_of(one, "bound_db")["ID"] != old["ID"] and task_of(one, "bound_db")["NodeID"] == home.id()
        one.docker("node", "update", "--availability", "drain", home.name)
        warning = f"the data in /run/bound stayed on node {home.name}"
        wait_until(lambda: warning in one.docker("service", "ps", "--no-trunc", "bound_db"), 30)
    finally:
        one.docker("node", "update", "--availability", "active", home.name)
        for node in cluster:
            on_host(node, "rm", "-r", "/run/bound")


def test_a_step_succeeds_each_time_and_a_rebuilt_image_is_deployed(cluster, tmp_path):
    one = cluster[0]
    write(tmp_path, {"compose.yaml": f"""
services:
  web: {{image: rebuilt, init: true, command: sleep 1d, deploy: {QUICK}}}
  seed: {{image: rebuilt, command: "true", restart: "no"}}
"""})
    for version in "12":
        dockerfile = f"FROM busybox\nENV VERSION={version}\n".encode()
        one.docker("build", "--tag", "rebuilt", "-", input=dockerfile, env={"DOCKER_BUILDKIT": "0"})
        deploy(one, "built", cwd=tmp_path)
        assert run_in(one, "built_web", "echo $VERSION") == version
    assert [each["Status"]["State"] for each in tasks(one, "built_seed")] == ["complete"] * 2
    assert "No changes" in deploy(cluster[1], "built", cwd=tmp_path)[0]
    assert "has been rebuilt" in plugin.run(one, "stack", "rollback", "built", timeout=180)[1]


def test_a_dropped_service_serves_until_the_rest_of_the_stack_is_ready(cluster, tmp_path):
    one = cluster[0]

    def server(text, port, **keys):
        return {"image": "busybox", "init": True, "deploy": {"update_config": {"monitor": "1ms"}}, **keys,
                "command": ["sh", "-c", f"echo {text} >/home/index.html; exec httpd -f -p {port} -h /home"]}

    def route(port):
        return {"io.drover.lb.web.host": "drop.example", "io.drover.lb.web.port": str(port)}

    def attempt(status, **services):
        deploy(one, "drop", cwd=write(tmp_path, {"compose.yaml": json.dumps({"services": services})}), status=status)
        wait_until(lambda: ask(one.host, "-H Host:drop.example http://127.0.0.1/") == [expected], 30)
        return sorted(one.docker("service", "ls", "--format={{.Name}}").split())

    expected = "front"
    attempt(0, front=server("front", 80, labels=route(80)), app=server("app", 81))
    mistake = server("app", 81, labels=route(81), volumes=["/srv/tpyo:/data:ro"])
    assert attempt(1, app=mistake) == ["drop_app", "drop_front"]
    wrong_port = server("app", 81, labels={**route(82), "io.drover.update.deadline": "5s"})
    assert attempt(1, app=wrong_port) == ["drop_app", "drop_front"]
    expected = "app"
    assert attempt(0, app=server("app", 81, labels=route(81))) == ["drop_app"]


def test_a_global_service_is_updated_beside_a_paused_node_only_by_force(cluster, tmp_path):
    one, _, paused = cluster
    agent = {"image": "busybox", "init": True, "command": "sleep 1d", "environment": ["VERSION"],
             "deploy": {"mode": "global", "update_config": {"monitor": "1ms"}}}
    deploy(one, "all", cwd=write(tmp_path, {"compose.yaml": json.dumps({"services": {"agent": agent}})}))
    before = {each["ID"] for each in running(one, "all_agent").values()}
    one.docker("node", "update", "--availability=pause", paused.name)
    try:
        assert f"node {paused.name} is paused" in deploy(one, "all", cwd=tmp_path, env={"VERSION": "2"}, status=1)[1]
        deploy(one, "all", "--force", cwd=tmp_path, env={"VERSION": "2"})
        assert [each["NodeID"] for each in running(one, "all_agent").values() if each["ID"] in before] == [paused.id()]
    finally:
        one.docker("node", "update", "--availability=active", paused.name)
    wait_until(lambda: before.isdisjoint(each["ID"] for each in running(one, "all_agent").values()), 60)


def test_a_stopped_worker_is_not_a_finished_step(cluster, tmp_path):
    one = cluster[0]
    worker = {"image": "busybox", "restart": "on-failure",
              "command": ["sh", "-c", "trap 'exit 0' TERM; sleep 1d & wait"],
              "deploy": {"mode": "global", "update_config": {"monitor": "1ms"}}}
    seed = {**worker, "command": "true"}
    write(tmp_path, {"compose.yaml": json.dumps({"services": {"worker": worker, "seed": seed}})})
    deploy(one, "queue", cwd=tmp_path)
    wait_until(lambda: [each["Status"]["State"] for each in tasks(one, "queue_seed")] == ["complete"] * 3)
    assert not any(each["Status"].get("Err") for each in tasks(one, "queue_seed"))

    for each in running(one, "queue_worker").values():
        one.docker("stop", each["Status"]["ContainerStatus"]["ContainerID"])
    wait_until(lambda: [each["Status"].get("Err") for each in tasks(one, "queue_worker")]
               == ["it was stopped before it finished"] * 3)
    assert one.docker("service", "ls", "--filter=name=queue_worker", "--format={{.Replicas}}").strip() == "0/3"
    deploy(one, "queue", cwd=tmp_path)
    assert len(running(one, "queue_worker")) == 3
    assert len(tasks(one, "queue_seed")) == 3


def test_a_new_leader_tells_a_finished_step_from_a_worker_without_the_engines_events(cluster, tmp_path):
    one = cluster[0]
    seed = {"image": "busybox", "restart": "no", "command": "sleep 5",
            "deploy": {"placement": {"constraints": [f"node.id=={one.id()}"]}, "update_config": {"monitor": "1ms"}}}
    worker = {**seed, "command": ["sh", "-c", "trap 'exit 0' TERM; sleep 1d & wait"]}
    write(tmp_path, {"compose.yaml": json.dumps({"services": {"worker": worker, "seed": seed}})})
    deploy(one, "old", cwd=tmp_path)

    def ends(service):
        return [(each["Status"]["State"], each["Status"].get("Err")) for each in tasks(one, service)]

    def has_stored_the_end(node):
        stored = saved_now(node, f"service/{tasks(one, 'old_seed')[0]['ServiceID']}")
        return b"TasksCompleted" in stored and b"UnfinishedStep" not in stored

    wait_until(lambda: ends("old_seed") == [("complete", None)], 60)
    wait_until(lambda: all(map(has_stored_the_end, cluster)), 30, every=0.2)
    container = task_of(one, "old_worker")["Status"]["ContainerStatus"]["ContainerID"]
    for node in cluster:
        node.stop()
    one.direct.post(f"/containers/{container}/stop")
    # The engine keeps 256 events, and none through a reboot.
    for _ in range(130):
        one.direct.post("/volumes/create", {"Name": "noise"})
        one.direct.call("DELETE", "/volumes/noise")
    for node in cluster:
        node.start()
    await_agreement(cluster, 30)
    wait_until(lambda: ends("old_worker") == [("complete", "it was stopped before it finished")], 60)
    wait_until(lambda: ends("old_seed") == [("complete", None)], 30, what=lambda: ends("old_seed"))


@pytest.mark.parametrize("depends_on", [{}, {"migrate": {"condition": "service_completed_successfully"}}])
def test_the_same_deploy_runs_a_failed_step_again(cluster, tmp_path, depends_on):
    one = cluster[0]
    step = {"image": "busybox", "restart": "no", "volumes": ["data:/data"],
            "command": ["sh", "-c", "echo run >>/data/log; test $$(wc -l </data/log) -gt 1"]}
    web = {"image": "busybox", "init": True, "command": "sleep 1d", "volumes": ["data:/data"],
           "depends_on": depends_on, "deploy": {"update_config": {"monitor": "1ms"}}}
    write(tmp_path, {"compose.yaml": json.dumps({"services": {"migrate": step, "web": web}, "volumes": {"data": {}}})})
    name = f"retry{len(depends_on)}"
    assert "non-zero exit (1)" in deploy(one, name, cwd=tmp_path, status=1)[1]
    deploy(one, name, cwd=tmp_path)
    assert "No changes" in deploy(one, name, cwd=tmp_path)[0]
    assert run_in(one, f"{name}_web", "cat /data/log").split() == ["run", "run"]


def test_a_reservation_that_fills_the_node_passes_to_the_next_task(cluster):
    one = cluster[0]
    memory = one.direct.get("/info").json()["MemTotal"] * 3 // 4
    one.docker("service", "create", "--quiet", "--init", "--no-resolve-image", "--name", "full_big",
               "--label", "com.docker.stack.namespace=full", "--constraint", f"node.id=={one.id()}",
               "--reserve-memory", str(memory), "--update-monitor", "1ms", "busybox", "sleep", "1d")
    first = task_of(one, "full_big")
    one.docker("service", "update", "--detach", "--force", "full_big")
    await_update(one, "full_big")
    assert task_of(one, "full_big")["ID"] != first["ID"]


def test_a_dropped_service_frees_its_reservation_only_by_force(cluster, tmp_path):
    one = cluster[0]
    memory = one.direct.get("/info").json()["MemTotal"] * 3 // 4
    service = {"image": "busybox", "init": True, "command": "sleep 1d", "mem_reservation": memory,
               "deploy": {"update_config": {"monitor": "1ms"}, "placement": {"constraints": [f"node.id=={one.id()}"]}}}
    deploy(one, "full", cwd=write(tmp_path, {"compose.yaml": json.dumps({"services": {"old": service}})}))
    write(tmp_path, {"compose.yaml": json.dumps({"services": {"new": service}})})
    assert "has no room beside service full_old" in deploy(one, "full", cwd=tmp_path, status=1)[1]
    task_of(one, "full_old")
    deploy(one, "full", "--force", cwd=tmp_path)
    assert one.docker("service", "ls", "--format={{.Name}} {{.Replicas}}").split() == ["full_new", "1/1"]


def test_a_task_restarts_with_its_own_version_after_many_failed_updates(cluster, tmp_path):
    one = cluster[0]
    deploy(one, "site", cwd=write(tmp_path, {"compose.yaml": SITE}))
    for number in range(12):
        one.docker("service", "update", "--detach", "--no-resolve-image", f"--image={MISSING}{number}", "site_web")
    one.docker("kill", *one.docker("ps", "--quiet", "--filter=label=com.docker.swarm.service.name=site_web").split())
    await_page(one, "1")


def test_a_volume_passes_between_services_that_stay_in_two_deploys(cluster, tmp_path):
    one = cluster[0]
    script = "trap 'sleep 3; echo stop >>/data/log; exit' TERM; echo start >>/data/log; sleep 1d & wait"

    def attempt(status, **volumes):
        services = {name: {"image": "busybox", "command": ["sh", "-c", script], "volumes": [f"{volume}:/data"],
                           "deploy": {"update_config": {"monitor": "1ms"}}} for name, volume in volumes.items()}
        file = json.dumps({"services": services, "volumes": {"old": {}, "new": {}}})
        return deploy(one, "pass", cwd=write(tmp_path, {"compose.yaml": file}), status=status)[1]

    attempt(0, db="old")
    assert "pass_dump would start on volume pass_old" in attempt(1, db="new", dump="old")
    attempt(0, db="new")
    attempt(0, db="new", dump="old")
    attempt(0, db="old")
    assert run_in(one, "pass_db", "cat /data/log").split() == ["start", "stop", "start", "stop", "start"]
    plugin.run(one, "stack", "rollback", "--force", "pass")
    assert run_in(one, "pass_dump", "cat /data/log").split() == ["start", "stop"] * 3 + ["start"]


def test_a_task_starts_after_a_removed_one_has_released_their_volume(cluster, tmp_path):
    one = cluster[0]
    script = "trap 'sleep 3; echo stop >>/data/log; exit' TERM; echo start >>/data/log; sleep 1d & wait"
    for name in ("db", "database"):
        service = {"image": "busybox", "command": ["sh", "-c", script], "volumes": ["data:/data"],
                   "deploy": {"update_config": {"monitor": "1ms"}}}
        file = json.dumps({"services": {name: service}, "volumes": {"data": {}}})
        deploy(one, "store", cwd=write(tmp_path, {"compose.yaml": file}))
    assert run_in(one, "store_database", "cat /data/log").split() == ["start", "stop", "start"]
    old = task_of(one, "store_database")
    one.docker("service", "scale", "--detach", "store_database=0")
    wait_until(lambda: not running(one, "store_database"))
    one.docker("service", "scale", "--detach", "store_database=1")
    wait_until(lambda: [each for each in running(one, "store_database").values() if each["ID"] != old["ID"]], 30)
    plugin.run(one, "stack", "stop", "store")
    log = one.docker("run", "--rm", "--volume=store_data:/data", "busybox", "cat", "/data/log")
    assert log.split() == ["start", "stop"] * 3


def test_a_service_is_not_removed_for_a_successor_that_cannot_start(cluster, tmp_path):
    one = cluster[0]
    deploy(one, "site", cwd=write(tmp_path, {"compose.yaml": SITE}))
    first = task_of(one, "site_web")
    renamed = SITE.replace("  web:", "  www:")
    write(tmp_path, {"compose.yaml": renamed})
    assert f"cannot pull image {MISSING}" in deploy(one, "site", cwd=tmp_path, env={"IMAGE": MISSING}, status=1)[1]
    nowhere = renamed.replace("deploy: {", "deploy: {placement: {constraints: [node.labels.disk==sdd]}, ")
    write(tmp_path, {"compose.yaml": nowhere})
    assert "could not start after service site_web is removed" in deploy(one, "site", cwd=tmp_path, status=1)[1]
    assert task_of(one, "site_web")["ID"] == first["ID"]
    deploy(one, "site", cwd=write(tmp_path, {"compose.yaml": renamed}), env={"VERSION": "2"})
    await_page(one, "2")


def test_the_plan_names_an_anonymous_volume_that_the_next_task_lacks(cluster, tmp_path):
    one = cluster[0]
    write(tmp_path, {"compose.yaml": f"services: {{db: {{{SLEEPER}, environment: [VERSION], volumes: [/data]}}}}"})
    assert "each task gets an empty volume at /data" in deploy(one, "loose", cwd=tmp_path)[1]
    run_in(one, "loose_db", "echo row >/data/table")
    volume = deploy(one, "loose", cwd=tmp_path, env={"VERSION": "2"})[1].split("anonymous volume ")[1][:64]
    assert one.docker("run", "--rm", f"--volume={volume}:/data", "busybox", "cat", "/data/table") == "row"
    run_in(one, "loose_db", "echo 17 >/data/PG_VERSION")
    assert "the database at /data is in" in deploy(one, "loose", cwd=tmp_path, env={"VERSION": "3"}, status=1)[1]
    assert "which a stop deletes" in plugin.error(one, "stack", "stop", "loose")
    write(tmp_path, {"renamed.yaml": (tmp_path / "compose.yaml").read_text().replace("db:", "postgres:")})
    assert "is deleted with its task" in deploy(one, "loose", "-f", "renamed.yaml", cwd=tmp_path, status=1)[1]
    deploy(one, "loose", "--force", cwd=tmp_path, env={"VERSION": "3"})


def test_a_start_keeps_the_order_and_fails_if_a_service_does(cluster, tmp_path):
    one = cluster[0]
    text = """
services:
  app: {image: busybox, init: true, command: sleep 1d, depends_on: {db: {condition: service_healthy}}}
  db:
    image: busybox
    init: true
    restart: "no"
    command: sh -c 'test ! -e /data/broken && sleep 2 && touch /ready && sleep 1d'
    healthcheck: {test: test -e /ready, interval: 1s, retries: 30}
    volumes: [data:/data]
volumes: {data: {}}
"""
    deploy(one, "order", cwd=write(tmp_path, {"compose.yaml": text}))
    plugin.run(one, "stack", "stop", "order")
    plugin.run(one, "stack", "start", "order")
    app, db = (running(one, "order_" + each)[1]["Status"]["Timestamp"] for each in ("app", "db"))
    assert db < app
    run_in(one, "order_db", "touch /data/broken")
    plugin.run(one, "stack", "stop", "order")
    assert "service order_db: its tasks fail" in plugin.error(one, "stack", "start", "order")


def test_a_secret_stays_while_a_paused_update_still_needs_it(cluster):
    one = cluster[0]
    one.docker("secret", "create", "old-key", "-", input=b"1")
    one.docker("service", "create", "--detach", "--no-resolve-image", "--name=keyed", "--init", "--secret=old-key",
               "busybox", "sleep", "1d")
    await_running(one, "keyed", 1)
    one.docker("service", "update", "--detach", "--no-resolve-image", "--secret-rm=old-key", "--image", MISSING,
               "keyed")
    await_update(one, "keyed", "paused")
    assert b"is in use by the following service: keyed" in one.cli("secret", "rm", "old-key").stderr
    one.docker("service", "rm", "keyed")
    one.docker("secret", "rm", "old-key")


def test_a_prune_spares_the_container_of_a_completed_step(cluster, tmp_path):
    one = cluster[0]
    text = "services: {seed: {image: busybox, restart: 'no', command: 'true'}}"
    deploy(one, "done", cwd=write(tmp_path, {"compose.yaml": text}))
    one.docker("create", "--name", "unused", "busybox")
    one.docker("container", "prune", "--force")
    names = one.docker("ps", "--all", "--format={{.Names}}")
    assert "done_seed" in names and "unused" not in names


def test_a_prune_spares_the_container_that_an_update_has_prepared(cluster, tmp_path):
    one = cluster[0]
    slow = SITE.replace("init: true", "stop_grace_period: 10m")
    deploy(one, "site", cwd=write(tmp_path, {"compose.yaml": slow}))
    old = task_of(one, "site_web")["Status"]["ContainerStatus"]["ContainerID"]
    deploy(one, "site", "--detach", cwd=write(tmp_path, {"compose.yaml": SITE}), env={"VERSION": "2"})
    prepared = wait_until(lambda: one.docker("ps", "--all", "--quiet", "--filter=status=created"), 60)
    assert prepared not in one.docker("container", "prune", "--force")
    one.docker("network", "prune", "--force")
    one.docker("kill", old)
    await_update(one, "site_web")
    await_page(one, "2")


def test_a_prune_spares_the_volumes_of_a_stopped_stack(cluster, tmp_path):
    one = cluster[0]
    file = f"services: {{db: {{{SLEEPER}, volumes: ['./data:/data', 'named:/named']}}}}\nvolumes: {{named: {{}}}}"
    deploy(one, "idle", cwd=write(tmp_path, {"compose.yaml": file}))
    run_in(one, "idle_db", "echo row | tee /data/table /named/table")
    plugin.run(one, "stack", "stop", "idle")
    one.docker("volume", "create", "unused")
    pruned = one.api.post("/v1.41/volumes/prune").json()["VolumesDeleted"]
    assert "unused" in pruned and not [each for each in pruned if each.startswith("idle_")]
    plugin.run(one, "stack", "start", "idle")
    assert run_in(one, "idle_db", "cat /data/table /named/table").split() == ["row", "row"]


def test_one_file_under_two_names_starts_no_second_writer(cluster, tmp_path):
    file = f"services: {{db: {{{SLEEPER}, volumes: ['data:/data']}}}}\nvolumes: {{data: {{name: fixed}}}}"
    deploy(cluster[0], "prod", cwd=write(tmp_path, {"compose.yaml": file}))
    assert "service prod_db writes to fixed too" in deploy(cluster[0], "staging", cwd=tmp_path, status=1)[1]
    plugin.run(cluster[0], "stack", "stop", "prod")
    deploy(cluster[0], "staging", cwd=tmp_path)
    assert "service staging_db writes to fixed too" in plugin.error(cluster[0], "stack", "start", "prod")
    deploy(cluster[0], "backup", cwd=write(tmp_path, {"compose.yaml": file.replace("db:", "copy:")}))


def test_a_stack_does_not_start_beside_the_compose_project_with_its_volume(cluster, tmp_path):
    one = cluster[0]
    file = f"services: {{db: {{{SLEEPER}, volumes: ['data:/data']}}}}\nvolumes: {{data: {{}}}}"
    write(tmp_path, {"compose.yaml": file})
    client = plugin.with_plugin(one.api)
    client.docker("compose", "-p", "twin", "up", "-d", cwd=tmp_path)
    client.docker("compose", "-p", "twin", "exec", "db", "sh", "-c", "echo row >/data/table", cwd=tmp_path)
    _, error = deploy(cluster[1], "twin", cwd=tmp_path, status=1)
    assert 'run "docker compose -p twin down"' in error
    # With the default network's name, the docker CLI would stop before it creates a service.
    write(tmp_path, {"swarm.yaml": file + "\nnetworks: {default: {name: twin_swarm}}\nversion: '3.8'"})
    refused = one.cli("stack", "deploy", "--resolve-image=never", "-c", tmp_path / "swarm.yaml", "twin")
    assert refused.returncode != 0 and b"docker compose -p twin down" in refused.stderr
    assert one.docker("service", "ls", "--quiet") == ""
    client.docker("compose", "-p", "twin", "down", cwd=tmp_path)
    deploy(one, "twin", cwd=tmp_path)
    assert run_in(one, "twin_db", "cat /data/table") == "row"

    if not toolchain.IS_CURRENT:
        pytest.skip("Compose 2.26 refuses the stack's network, so the project cannot run beside the stopped stack")
    plugin.run(one, "stack", "stop", "twin")
    client.docker("compose", "-p", "twin", "up", "-d", cwd=tmp_path)
    assert "docker compose -p twin down" in plugin.error(one, "stack", "start", "twin")
    assert "docker compose -p twin down" in deploy(one, "twin", cwd=tmp_path, status=1)[1]
    assert one.cli("service", "scale", "--detach", "twin_db=1").returncode == 1
    client.docker("compose", "-p", "twin", "down", cwd=tmp_path)


def test_a_stack_is_not_ready_while_its_engine_is_down(cluster, tmp_path):
    one, _, home = cluster
    file = SITE.replace("deploy: {", f"deploy: {{placement: {{constraints: [node.id=={home.id()}]}}, ")
    deploy(one, "site", cwd=write(tmp_path, {"compose.yaml": file}))
    home.host.stop()
    try:
        wait_until(lambda: one.docker("service", "ls", "--format={{.Replicas}}") == "0/1", 30)
        assert "site_web is not ready" in deploy(one, "site", cwd=tmp_path, status=1)[1]
    finally:
        home.host.up()
    await_page(one, "1")


def restart_all_nodes(cluster):
    for node in cluster:
        node.stop()
    for node in cluster:
        for container in node.direct.docker("ps", "--quiet", "--filter=name=site_").split():
            node.direct.docker("kill", container)
    for node in cluster:
        node.start()
    await_agreement(cluster)


@pytest.mark.parametrize("status", [0, 1, 143])
def test_replaced_tasks_have_not_failed_after_a_restart_of_every_droverd(cluster, tmp_path, status):
    one = cluster[0]
    web = {"image": "busybox", "command": ["sh", "-c", f"trap 'exit {status}' TERM; sleep 1d & wait"],
           "environment": {"VERSION": "$VERSION"},
           "deploy": {"update_config": {"monitor": "1s"}, "placement": {"constraints": [f"node.id=={one.id()}"]}}}
    write(tmp_path, {"compose.yaml": json.dumps({"services": {"web": web}})})
    for version in "123":
        deploy(one, "site", cwd=tmp_path, env={"VERSION": version})
    for node in cluster:
        node.stop()
    for node in cluster:
        node.start()
    await_agreement(cluster, 30)
    wait_until(lambda: sorted(each["Status"]["State"] for each in tasks(one, "site_web"))
               == ["running", "shutdown", "shutdown"], 60, what=lambda: one.docker("service", "ps", "site_web"))


def test_the_earlier_version_returns_after_a_failed_update_and_a_restart_of_all_nodes(cluster, tmp_path):
    one = cluster[0]
    job = "  migrate: {image: busybox, restart: 'no', command: '${JOB:-true}'}\n"
    awaits = "    depends_on: {migrate: {condition: service_completed_successfully}}\n"
    deploy(one, "site", cwd=write(tmp_path, {"compose.yaml": SITE + awaits + job}))
    deploy(one, "site", cwd=tmp_path, env={"IMAGE": MISSING, "VERSION": "2"}, status=1)
    deploy(one, "site", cwd=tmp_path, env={"JOB": "false", "VERSION": "3"}, status=1)
    restart_all_nodes(cluster)
    await_page(one, "1")
    plugin.run(one, "stack", "stop", "site")
    assert "would wait for site_migrate, which has failed" in plugin.error(one, "stack", "start", "site")
    deploy(one, "site", cwd=tmp_path, env={"VERSION": "4"})
    await_page(one, "4")


@pytest.mark.parametrize("keeps_containers", [True, False])
def test_completed_jobs_do_not_run_again_after_a_restart_of_all_nodes(cluster, tmp_path, keeps_containers):
    one = cluster[0]
    text = """
services:
  app: {image: busybox, init: true, command: sleep 1d, volumes: [data:/data]}
  step: {image: busybox, restart: "no", command: sh -c 'echo step$VERSION >>/data/log', volumes: [data:/data]}
  job:
    image: busybox
    command: sh -c 'echo job$VERSION >>/data/log'
    volumes: [data:/data]
    deploy: {mode: replicated-job}
volumes: {data: {}}
"""
    stack = f"once{int(keeps_containers)}"
    write(tmp_path, {"compose.yaml": text})
    for version in "12":
        deploy(one, stack, cwd=tmp_path, env={"VERSION": version})
    if not keeps_containers:
        one.docker("rm", *one.docker("ps", "--all", "--quiet", "--filter=status=exited").split())
    restart_all_nodes(cluster)
    deploy(one, stack, cwd=tmp_path, env={"VERSION": "2"})
    assert sorted(run_in(one, stack + "_app", "cat /data/log").split()) == ["job1", "job2", "step1", "step2"]
    deploy(one, stack, cwd=tmp_path, env={"VERSION": "3"})
    assert len(run_in(one, stack + "_app", "cat /data/log").split()) == 6


def test_a_site_returns_after_a_restart_of_all_nodes_although_its_dependency_does_not(cluster, tmp_path):
    cache = "    depends_on: [cache]\n  cache: {image: busybox, init: true, command: sleep 1d, restart: 'no'}\n"
    deploy(cluster[0], "site", cwd=write(tmp_path, {"compose.yaml": SITE + cache}))
    restart_all_nodes(cluster)
    wait_until(lambda: running(cluster[0], "site_web"), 120, what="the end of the wait for site_cache")
    await_page(cluster[0], "1")
