"""`docker drover stack`: plans, revisions, rollbacks, and the sandbox in which Compose reads the files."""

import json

import pytest
import yaml
from harness import plugin
from harness.cluster import await_agreement, await_voters, clustered
from harness.engine import REPOSITORY, wait_until
from harness.services import ask, await_running, inspect, tasks
from harness.stacks import (QUICK, SLEEPER, await_revision, compose_option, deploy, plan, remove_all, run_in, stack,
                            write)
from test_cluster_leaving import STACK
from test_cluster_stacks import registry  # noqa: F401

HERE = REPOSITORY / "test/integration"
PASSWORD = "hunter2-Zx9"
SHOP = """
services:
  web:
    image: busybox
    init: true
    command: httpd -f -h /www
    ports: ["5120:80"]
    environment: {VERSION: "${VERSION:-1}", DB_PASSWORD: "${DB_PASSWORD}"}
    volumes: ["./www:/www:ro"]
    depends_on: {migrate: {condition: service_completed_successfully}}
    deploy: {replicas: 2, update_config: {monitor: 1ms, parallelism: 0}}
  migrate: {image: busybox, command: "true", restart: "no"}
"""


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, compose_option()) as nodes:
        yield nodes


@pytest.fixture(autouse=True)
def nothing_left(cluster):
    yield
    remove_all(cluster[2])


def test_a_deploy_of_an_older_file_does_not_undo_an_edit_in_the_web_ui(cluster, tmp_path):
    node = cluster[0]
    own = f"""services:
  web:
    image: busybox
    init: true
    command: sleep 1d
    deploy: {QUICK}
    environment: [TAG=$TAG]
"""
    edited = own + "    labels:\n      team: shop\n"
    body = {"Files": {"compose.yaml": edited}, "Unedited": {"compose.yaml": own}, "Variables": {"TAG": "1"}}
    assert node.api.post("/drover/stacks/shop/deploy?resolve-image=never", body).status == 200
    await_revision(node, "shop", 1)
    deploy(node, "shop", "--set", "TAG=2", cwd=tmp_path)

    write(tmp_path, {"compose.yaml": own})
    node.docker("service", "update", "--quiet", "--env-add=DEBUG=1", "shop_web")
    refusal = deploy(node, "shop", cwd=tmp_path, status=1)[1]
    assert "undo manual changes" in refusal and "undo an edit in the web UI" in refusal
    assert "it has compose.yaml" in plugin.run(node, "stack", "export", "shop", "--file=typo", status=1)[1]
    stored = plugin.run(node, "stack", "export", "shop", "--file=compose.yaml")[0]
    assert stored == edited

    write(tmp_path, {"compose.yaml": stored.replace("$TAG]", "$TAG, DEBUG=1]")})
    deploy(node, "shop", cwd=tmp_path)
    write(tmp_path, {"compose.yaml": own, ".env": "TAG=3\n"})
    assert "TAG in .env has no effect" in deploy(node, "shop", cwd=tmp_path)[1]
    await_revision(node, "shop", 4)


def differences(one, other, path=""):
    if isinstance(one, dict) and isinstance(other, dict):
        return [each for key in sorted(one | other)
                for each in differences(one.get(key, "absent"), other.get(key, "absent"), f"{path}.{key}")]
    return [] if one == other else [f"{path}: {one} and {other}"]


def submit(node, name, file):
    return node.api.post(f"/drover/stacks/{name}/deploy?resolve-image=never", {"Files": {"compose.yaml": file}})


def page_is(node, text):
    wait_until(lambda: ask(node.host, "http://127.0.0.1:5120/", 4) == [text] * 4, 30, what=text)


def test_a_new_leader_resumes_a_deploy(cluster):
    await_voters(cluster)
    leader, other, _ = sorted(cluster, key=lambda each: each.id())
    file = "services:\n" + "".join(f"  s{i}: {{image: busybox, deploy: {{replicas: 0}}}}\n" for i in range(100))
    assert submit(other, "big", file).status == 200
    wait_until(lambda: other.api.get("/services").json(), every=0.001)
    leader.kill()
    try:
        assert len(other.api.get("/services").json()) < 100
        await_revision(other, "big", 1)
        assert sorted(each["Spec"]["Name"] for each in other.api.get("/services").json()) == sorted(
            f"big_s{i}" for i in range(100))
    finally:
        leader.start()
    await_agreement(cluster)


def test_a_stack_is_deployed_changed_and_rolled_back(cluster, tmp_path):
    one, two, three = cluster
    write(tmp_path, {"compose.yaml": SHOP, "www/index.html": "first\n", "unrelated.txt": "stays here"})
    out, _ = deploy(one, "shop", "--set", f"DB_PASSWORD={PASSWORD}", cwd=tmp_path)
    assert "create service shop_web" in out
    page_is(two, "first")
    assert "ReplicatedJob" in inspect(two, "shop_migrate")["Spec"]["Mode"]
    assert set(two.api.get("/drover/stacks/shop/files").json()["Files"]) == {"compose.yaml", "www/index.html"}
    assert deploy(two, "shop", cwd=tmp_path)[0] == "No changes.\n"

    one.docker("service", "scale", "--detach", "shop_web=3")
    write(tmp_path, {"www/index.html": "second\n"})
    out, _ = deploy(three, "shop", "-m", "new page", cwd=tmp_path, env={"VERSION": "2"})
    assert "update service shop_web (replaces its tasks)" in out and "~ Env.VERSION" in out
    assert "shop_migrate" not in out
    page_is(one, "second")

    plugin.run(two, "stack", "rollback", "shop", timeout=180)
    page_is(three, "first")
    assert run_in(one, "shop_web", "echo $VERSION $DB_PASSWORD") == f"1 {PASSWORD}"
    assert inspect(one, "shop_web")["Spec"]["Mode"]["Replicated"]["Replicas"] == 3
    history = plugin.rows(one, "stack", "history", "shop")
    assert [(each["Number"], each["RollbackTo"], each["Message"]) for each in history] == [
        (3, 1, ""), (2, 0, "new page"), (1, 0, "")]

    out, _ = deploy(one, "shop", "--dry-run", "--format=json", "--set", "DB_PASSWORD=another-Pw7", cwd=tmp_path)
    events = one.docker("events", "--since", "10m", "--until", "0s", "--format", "{{json .}}")
    assert "Env.DB_PASSWORD" in out and '"Type":"stack"' in events
    for text in (out, events, *(each.log() for each in cluster)):
        assert PASSWORD not in text and "another-Pw7" not in text


@pytest.mark.current_docker
@pytest.mark.parametrize("file", [
    *(f"compose/stacks/{each}.yml" for each in ("voting", "monitoring", "blog", "keys")),
    "compose/applications/shop.yml", "differential/stack.yml", "differential/small-stack.yml", "-"])
def test_specs_equal_those_of_docker_stack_deploy(cluster, registry, file):  # noqa: F811
    one, two, _ = cluster
    source = ["--compose-file", file if file == "-" else str(HERE / file)]
    if file == "-" or "REGISTRY" not in (HERE / file).read_text():
        source.append("--resolve-image=never")
    options = {"env": {"REGISTRY": registry}, "input": STACK}

    def specs():
        found = {each["Spec"]["Name"]: each["Spec"] for each in two.api.get("/services").json()}
        for each in found.values():
            each["Labels"].pop("io.drover.depends-on", None)  # `docker stack deploy` ignores depends_on
        return found

    def running():
        return {each["ID"] for name in ours for each in tasks(two, name) if each["Status"]["State"] == "running"
                and "Job" not in json.dumps(ours[name]["Mode"])}

    plugin.run(one, "stack", "deploy", "--detach", "same", *source, **options)
    names = yaml.safe_load(STACK if file == "-" else (HERE / file).read_text())["services"]
    wait_until(lambda: set(specs()) == {f"same_{each}" for each in names}, 60)
    wait_until(lambda: all(each["Message"] != "waiting for the leader" for each in stack(two, "same")["Services"]), 60)
    if "stacks/" in file:
        await_revision(two, "same", 1)
    ours = specs()
    before = running()
    one.docker("stack", "deploy", *source, "same", **options)
    assert not differences(specs(), ours), differences(specs(), ours)
    out = plugin.drover(one, "stack", "deploy", "--detach", "same", *source, **options)
    assert "replaces its tasks" not in out
    assert specs() == ours and before <= running()

    exported = plugin.drover(one, "stack", "export", "same")
    changes = plan(one, "same", {"Files": {"compose.yaml": exported}}).json()
    changed = [each for each in changes.get("Changes", []) if each["Kind"] == "service" and each["Action"] != "none"]
    assert "Changes" in changes and not changed, changed or changes


def test_manual_changes_need_force(one, tmp_path):
    write(tmp_path, {"compose.yaml": f"services: {{app: {{{SLEEPER}}}}}"})
    deploy(one, "app", cwd=tmp_path)
    one.docker("service", "update", "--detach", "--env-add", "DEBUG=1", "app_app")
    assert "+ Env.DEBUG" in plugin.drover(one, "stack", "diff", "app")
    assert "app_app (Env.DEBUG)" in deploy(one, "app", cwd=tmp_path, status=1)[1]
    assert "needs --force" in deploy(one, "app", "--dry-run", cwd=tmp_path)[0]
    deploy(one, "app", "--force", cwd=tmp_path)
    assert "Env" not in inspect(one, "app_app")["Spec"]["TaskTemplate"]["ContainerSpec"]
    assert one.api.post("/drover/stacks/app/deploy?version=1", {}).status == 409


def test_a_failed_revision_rolls_the_whole_stack_back(one, tmp_path):
    file = f"services: {{a: {{{SLEEPER}, environment: [V=$V]}}, b: {{image: busybox, init: true, command: $COMMAND}}}}"
    write(tmp_path, {"compose.yaml": file, ".env": "V=1\nCOMMAND=sleep 1d\n"})
    deploy(one, "app", "--on-failure=rollback", cwd=tmp_path)
    _, err = deploy(one, "app", "--set=V=2", "--set=COMMAND=no-such-program", cwd=tmp_path, status=1)
    assert "service app_b" in err and "rolled back to revision 1" in err
    assert run_in(one, "app_a", "echo $V") == "1"


def test_an_update_waits_for_its_migration(one, tmp_path):
    write(tmp_path, {"compose.yaml": f"""
services:
  app: {{{SLEEPER}, environment: [V=$V], depends_on: {{migrate: {{condition: service_completed_successfully}}}}}}
  migrate: {{image: busybox, command: "sh -c 'sleep 1; test $V != 2'", restart: "no"}}
"""})
    deploy(one, "app", "--set=V=1", cwd=tmp_path)
    assert "service app_migrate: its tasks fail" in deploy(one, "app", "--set=V=2", cwd=tmp_path, status=1)[1]
    assert inspect(one, "app_app")["Spec"]["TaskTemplate"]["ContainerSpec"]["Env"] == ["V=1"]
    deploy(one, "app", "--set=V=3", cwd=tmp_path)
    assert run_in(one, "app_app", "echo $V") == "3"


def test_a_repeated_deploy_waits_for_a_migration_that_is_being_retried(one, tmp_path):
    write(tmp_path, {"compose.yaml": f"""
services:
  app: {{{SLEEPER}, environment: [V=$V], depends_on: {{migrate: {{condition: service_completed_successfully}}}}}}
  migrate: {{image: busybox, command: "test $V != 2", deploy: {{restart_policy: {{delay: 1s}}}}}}
"""})
    deploy(one, "app", "--set=V=1", cwd=tmp_path)
    for _ in range(2):
        assert "service app_migrate: its tasks fail" in deploy(one, "app", "--set=V=2", cwd=tmp_path, status=1)[1]
        assert inspect(one, "app_app")["Spec"]["TaskTemplate"]["ContainerSpec"]["Env"] == ["V=1"]


def test_a_repeated_deploy_fails_if_the_update_of_the_first_rolls_back(one, tmp_path):
    write(tmp_path, {"compose.yaml": """
services:
  app:
    image: busybox
    init: true
    command: sleep 1d
    healthcheck: {test: "test $V = 1", interval: 1s, retries: 1000}
    deploy: {update_config: {order: start-first, failure_action: rollback, monitor: 1ms}}
"""})
    deploy(one, "app", "--set=V=1", cwd=tmp_path)
    for _ in range(2):
        deploy(one, "app", "--set=V=2", "--detach", cwd=tmp_path)
        starting = wait_until(lambda: one.docker("ps", "--quiet", "--filter=health=starting").split(), 60)
    one.docker("kill", *starting)
    await_revision(one, "app", 3, "failed")


def test_ten_revisions_are_kept(one):
    for number in range(1, 13):
        file = f"services: {{app: {{image: busybox, deploy: {{replicas: 0, labels: [n={number}]}}}}}}"
        assert submit(one, "app", file).status == 200
        await_revision(one, "app", number)
    assert [each["Number"] for each in one.api.get("/drover/stacks/app/revisions").json()] == list(range(12, 2, -1))
    assert "no revision 2" in plugin.error(one, "stack", "rollback", "app", "--to=2")


def test_compose_keys_that_services_lack(one, tmp_path):
    write(tmp_path, {".env": "TOKEN=from-env\n", "run.sh": "#!/bin/sh\nexec httpd -f -h /etc\n", "compose.yaml": f"""
services:
  app:
    image: busybox
    init: true
    container_name: old-name
    entrypoint: /run.sh
    pid: host
    shm_size: 32m
    mem_limit: 64m
    tmpfs: /fast
    environment: {{FORMAT: "{{{{ name }}}}", ANSWER: $ANSWER}}
    ports: ["127.0.0.1:5121:80"]
    secrets: [token]
    volumes: ["./run.sh:/run.sh", "./.env:/app/.env", "./data:/data"]
    deploy: {QUICK}
  everywhere: {{image: busybox, init: true, command: sleep 1d, deploy: {{mode: global}}}}
secrets: {{token: {{environment: TOKEN}}}}
"""})
    (tmp_path / "run.sh").chmod(0o755)
    answer = "a\"b'c $HOME \\n\nprivileged: false # {{.Task.ID}}"
    _, err = deploy(one, "app", "--set", f"ANSWER={answer}", cwd=tmp_path)
    assert "volume app_dir-data" in err
    assert run_in(one, "app_app", 'echo "$FORMAT"; printf %s "$ANSWER"') == "{{ name }}\n" + answer
    assert run_in(one, "app_app", "cat /run/secrets/token; grep -c ' /fast tmpfs' /proc/mounts") == "from-env1"
    assert run_in(one, "app_app", "cat /app/.env") == "TOKEN=from-env" and "-env-" in one.docker("secret", "ls")
    assert run_in(one, "app_everywhere", "wget -qO- old-name/hostname")
    container = json.loads(one.docker("inspect", one.docker("ps", "--quiet", "--filter", "name=app_app")))[0]
    assert container["HostConfig"]["PidMode"] == "host" and container["HostConfig"]["ShmSize"] == 32 << 20
    assert container["HostConfig"]["PortBindings"] == {"80/tcp": [{"HostIp": "127.0.0.1", "HostPort": "5121"}]}
    assert ask(one.host, f"http://{container['Node']['IP']}:5121/hostname") == [""]

    run_in(one, "app_app", "echo kept >/data/file")
    plugin.run(one, "stack", "stop", "app")
    wait_until(lambda: not one.docker("ps", "--quiet", "--filter", "name=app_"), 30)
    assert stack(one, "app")["State"] == "stopped" and stack(one, "app")["Drift"] == []
    plugin.run(one, "stack", "start", "app")
    await_running(one, "app_everywhere", 3)
    assert run_in(one, "app_app", "cat /data/file") == "kept"
    plugin.run(one, "stack", "rm", "--force", "--volumes", "app", timeout=180)
    assert "app_dir-data" not in one.docker("volume", "ls") and "app_default" not in one.docker("network", "ls")


BOMB = "a0: &a0 [x, x]\n" + "".join(f"a{i}: &a{i} [{', '.join([f'*a{i - 1}'] * 9)}]\n" for i in range(1, 12))


@pytest.mark.parametrize(("file", "message"), [
    ("services: {a: {image: x, env_file: /etc/os-release}}", "only the files that were sent"),
    ("services: {a: {image: x, env_file: ../../../../etc/os-release}}", "only the files that were sent"),
    ("services: {a: {image: x, env_file: /proc/self/environ}}", "only the files that were sent"),
    ("services: {a: {extends: {file: HOST_FILE, service: a}}}", "only the files that were sent"),
    ("include: [HOST_FILE]", "only the files that were sent"),
    ("services: {a: {image: x, secrets: [s]}}\nsecrets: {s: {file: /etc/passwd}}", "was not sent"),
    ("services: {a: {image: x, configs: [s]}}\nconfigs: {s: {file: ../../../../etc/passwd}}", "was not sent"),
    ("services: {a: {image: x, secrets: [s]}}\nsecrets: {s: {environment: PATH}}", "PATH is not set"),
    ("services: {a: {build: .}}", "service a has to be built"),
    ("services: {a: {image: x}, b: {image: x, volumes_from: [a]}}", "service b: volumes_from is not supported"),
    ("services: {a: {image: x, labels: [io.drover.helth.tcp=1]}}", "io.drover.helth.tcp"),
    ("services: {a: {image: x, ports: ['1:1']}, b: {image: x, ports: ['1:2']}}", "port 1/tcp is already published"),
    ("services: {a: {image: x, networks: [n]}}\nnetworks: {n: {external: true}}", "network n does not exist"),
    ("volumes: {v: {driver_opts: {o: bind, device: ./v}}}\nservices: {a: {image: x, volumes: ['v:/v']}}", "absolute"),
    (BOMB, "aliases expand to too much data"),
    ("[" * 100_000, "nested more than 64 levels"),
    ("#" * 600_000, "512 KiB"),
], ids=lambda value: value[:50])
def test_a_bad_file_is_refused_and_nothing_is_written(one, tmp_path_factory, file, message):
    outside = "/var/tmp/" + tmp_path_factory.mktemp("outside").name + ".yml"
    one.host.run("sh", "-c", 'umask 022; echo "services: {a: {image: x}}" >"$0"', outside)
    try:
        response = submit(one, "bad", file.replace("HOST_FILE", outside))
    finally:
        one.host.run("rm", outside)
    assert response.status in (400, 409, 413) and message in response.json()["message"]
    assert one.api.get("/drover/stacks").json() == [] and "bad_" not in one.docker("network", "ls")


def test_files_as_editors_save_them(one, tmp_path):
    def windows(text):
        return b"\xef\xbb\xbf" + text.replace("\n", "\r\n").encode()

    write(tmp_path, {"app/compose.yaml": windows("include: [../db/db.yml]\nservices:\n  a:\n    image: $IMAGE\n"),
                     "app/.env": windows("IMAGE=busybox:1\n"), "db/my.cnf": "x",
                     "db/db.yml": "services: {db: {image: busybox, volumes: ['./my.cnf:/etc/my.cnf'], "
                                  "deploy: {placement: {constraints: [node.labels.gpu==true]}}}}"})
    found = json.loads(deploy(one, "app", "--dry-run", "--format=json", cwd=tmp_path / "app")[0])
    assert found["Images"] == ["busybox:1", "busybox:latest"]
    assert [each["Kind"] for each in found["Changes"]] == ["network", "config", "service", "service"]
    assert "constraints not satisfied on 3 nodes" in found["Changes"][-1]["Unplaced"]


@pytest.mark.current_docker
def test_both_deploy_commands_warn_about_a_publish_label_on_the_service(one, tmp_path):
    write(tmp_path, {"compose.yaml": "services: {web: {image: busybox, deploy: "
                                     "{replicas: 0, labels: {io.drover.publish.source: nat}}}}"})
    warning = "io.drover.publish.source has no effect as a service label"
    assert warning in "".join(deploy(one, "ours", cwd=tmp_path))
    command = ("stack", "deploy", "--detach", "--resolve-image=never", "-c", "compose.yaml", "plain")
    one.docker(*command, cwd=tmp_path)  # the CLI discards the warnings for a service that it creates
    done = one.cli(*command, cwd=tmp_path)
    one.docker("stack", "rm", "plain")
    assert warning in done.stderr.decode()
