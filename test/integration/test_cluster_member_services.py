"""Members reach no host through services, stacks, Git, clones, webhooks, images or snapshots."""

import base64
import json
import subprocess
import time
from types import SimpleNamespace

import pytest
from harness import access, plugin
from harness.cluster import clustered
from harness.engine import wait_until
from harness.images import build, image_id
from harness.services import ask, await_running, inspect, service
from harness.stacks import (QUICK, SLEEPER, await_revision, compose_option, deploy, git_server, plan, remove_all,
                            run_in, stack, write)

HOST_CONFIG = "io.drover.host-config"
SIDEKICKS = "io.drover.task.sidekicks"
PRIVILEGED = json.dumps({"Privileged": True})
HOST_SIDEKICK = json.dumps({"s": {"Image": "busybox", "HostConfig": {"PidMode": "host"}}})
# Not every engine can start a container with all capabilities where the lab itself lacks some.
PRIVILEGE = "--cap-add=NET_ADMIN"
# user:secret
HTPASSWD = "user:$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW"
LOGIN = {"X-Registry-Auth": base64.urlsafe_b64encode(b'{"username":"user","password":"secret"}').decode()}


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, *access.ACCESS_ARGS, compose_option()) as nodes:
        yield nodes


def as_node(endpoint):
    """The harness's functions take a node, and use only its client."""
    return SimpleNamespace(api=endpoint, docker=endpoint.docker)


@pytest.fixture(scope="module")
def member(cluster):
    return as_node(access.account(cluster[0], "ci", "member").through(cluster[1]))


@pytest.fixture(scope="module")
def viewer(cluster):
    return access.account(cluster[0], "dashboard", "viewer")


@pytest.fixture(scope="module")
def owner(cluster):
    return access.user(cluster[0], "olga", "owner")


@pytest.fixture(scope="module")
def busybox(cluster):
    """The ID, because the lab's busybox is in no registry."""
    return image_id(cluster[0].direct, "busybox")


@pytest.fixture(scope="module")
def registry(cluster, tmp_path_factory):
    """A registry that requires a login, which the environment has."""
    one, folder = cluster[0], tmp_path_factory.mktemp("registry")
    settings = {"version": "0.1", "storage": {"inmemory": {}}, "http": {"addr": ":5443"},
                "auth": {"htpasswd": {"realm": "test", "path": str(folder / "users")}}}
    write(folder, {"users": HTPASSWD, "registry.yml": json.dumps(settings)})
    command = [*one.host.inside("net"), "docker-registry", "serve", folder / "registry.yml"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as server:
        try:
            wait_until(lambda: "UNAUTHORIZED" in ask(one.host, "http://127.0.0.1:5443/v2/")[0], what="the registry")
            host = f"{one.host.address}:5443"
            access.create(one.api, "registries", Environment="default", Host=host, Username="user", Password="secret")
            yield host
        finally:
            server.kill()


@pytest.fixture(autouse=True)
def nothing_left(cluster, member):
    yield
    api = cluster[0].api
    update_environment(cluster, Disallow=["external"], Limits={"containers": 5000, "services": 500, "objects": 10000})
    remove_all(cluster[0])
    for each in api.get("/drover/webhooks").json():
        api.call("DELETE", f"/drover/webhooks/{each['ID']}")
    for kind in ("services", "secrets", "configs"):
        for each in api.get(f"/{kind}").json():
            api.call("DELETE", f"/{kind}/{each['ID']}")

    def is_empty():
        left = api.get("/containers/json?all=1").json()
        for each in left:
            api.call("DELETE", f"/containers/{each['Id']}?force=1")
        return not left

    wait_until(is_empty, 60, what="no container is left")


def update_environment(cluster, **body):
    present, = cluster[0].api.get("/drover/access/environments").json()
    body["Disallow"] = [each for each in body.get("Disallow", []) if each in present["Allow"]]
    response = cluster[0].api.post("/drover/access/environments/default/update", body)
    assert response.status == 200, response.body


def refused(response, *words):
    assert response.status == 403 and all(each.encode() in response.body for each in words), response.body


def error_of(endpoint, *args, **options):
    done = endpoint.cli(*args, **options)
    assert done.returncode != 0, done.stdout
    return done.stderr.decode()


def spec(name, container=None, task=None, **more):
    container = {"Image": "busybox", "Args": ["sleep", "1d"], "Init": True} | (container or {})
    return {"Name": name, "TaskTemplate": {"ContainerSpec": container} | (task or {}),
            "Mode": {"Replicated": {"Replicas": 0}}} | more


def update(api, name, body, query=""):
    version = api.get(f"/services/{name}").json()["Version"]["Index"]
    return api.post(f"/services/{name}/update?version={version}{query}", body)


def push(node, image):
    pushed = node.api.call("POST", f"/images/{image}/push?tag=latest", headers=LOGIN, timeout=120)
    assert b"digest: " in pushed.body, pushed.body


def publish(node, image, word):
    """Pushes an image that prints the word, and leaves no copy of it."""
    build(node, image, word)
    push(node, image)
    node.docker("rmi", image)


ROOT_MOUNT = {"Type": "bind", "Source": "/", "Target": "/host"}
DEVICE_VOLUME = {"Type": "volume", "Target": "/host", "VolumeOptions": {"DriverConfig": {"Options": {"device": "/"}}}}
REFUSED_SPECS = {
    "Mounts[0]": {"container": {"Mounts": [ROOT_MOUNT]}},
    "DriverConfig": {"container": {"Mounts": [DEVICE_VOLUME]}},
    "docker.sock": {"container": {"Mounts": [ROOT_MOUNT | {"Source": "/var/run/docker.sock"}]}},
    "template": {"container": {"Mounts": [ROOT_MOUNT | {"Source": '{{index .Service.Labels "p"}}'}]},
                 "Labels": {"p": "/"}},
    "CapAdd": {"container": {"CapabilityAdd": ["CAP_SYS_ADMIN"]}},
    "Seccomp": {"container": {"Privileges": {"Seccomp": {"Mode": "unconfined"}}}},
    "Privileged": {"container": {"Labels": {HOST_CONFIG: PRIVILEGED}}},
    "PidMode": {"container": {"Labels": {SIDEKICKS: HOST_SIDEKICK}}},
    "NetworkMode": {"task": {"Networks": [{"Target": "host"}]}},
    "LogConfig": {"task": {"LogDriver": {"Name": "syslog"}}},
    "port 22": {"EndpointSpec": {"Ports": [{"TargetPort": 80, "PublishedPort": 22}]}},
    "io.drover.protected": {"Labels": {"io.drover.protected": "true"}},
}


def test_refused_specs_are_refused_by_create_update_clone_and_rollback(one, member):
    api = member.api
    assert api.post("/services/create", spec("web")).status == 201
    for field, parts in REFUSED_SPECS.items():
        refused(api.post("/services/create", spec("other", **parts)), field)
        refused(update(api, "web", spec("web", **parts)), field)
        refused(api.post("/services/web/clone", spec("other", **parts)), field)
        assert update(one.api, "web", spec("web", **parts)).status == 200
        refused(update(api, "web", spec("web")), "protected")
        assert update(one.api, "web", spec("web")).status == 200
        refused(update(api, "web", spec("web"), "&rollback=previous"), field)
    assert [each["Spec"]["Name"] for each in one.api.get("/services").json()] == ["web"]


def test_a_member_runs_a_service_with_a_secret_and_a_sidekick(member):
    member.docker("secret", "create", "key", "-", input=b"s3cret")
    sidekick = json.dumps({"s": {"Image": "busybox", "Cmd": ["sleep", "1d"], "HostConfig": {"Init": True}}})
    service(member, "web", "--no-resolve-image", "--secret=key", "--update-monitor=1ms", "--mount=source=own,target=/d",
            f"--container-label={SIDEKICKS}={sidekick}")
    assert run_in(member, "web", "cat /run/secrets/key") == "s3cret"
    member.docker("service", "update", "--detach", "--env-add=A=1", "web")
    member.docker("service", "rollback", "--detach", "web")
    member.docker("service", "scale", "--detach", "web=0")
    assert member.api.post("/services/web/clone", {}).status == 201
    member.docker("service", "rm", "web", "web-clone")
    member.docker("secret", "rm", "key")


def test_each_task_is_judged_with_the_values_of_its_templates(one, member):
    one.docker("volume", "create", "--opt=type=none", "--opt=o=bind", "--opt=device=/etc", "slot2")
    service(member, "web", "--no-resolve-image", "--mount=source=slot{{.Task.Slot}},target=/d", replicas=2)
    wait_until(lambda: "volume slot2 is protected" in member.docker("service", "ps", "--no-trunc", "web"), 60,
               what=lambda: one.docker("service", "ps", "--no-trunc", "web"))
    assert list(await_running(one, "web", 1, 60)) == [1]

    # An image watch and a webhook make the same update.
    one.docker("tag", "busybox", "busybox:next")
    one.docker("service", "update", "--detach", "--no-resolve-image", "--force", "--image=busybox:next",
               "--update-parallelism=0", "web")

    def errors():
        tasks = one.docker("service", "ps", "--no-trunc", "--format={{.Image}} {{.Error}}", "web").splitlines()
        return [each for each in tasks if each.startswith("busybox:next")]

    wait_until(lambda: any("volume slot2 is protected" in each for each in errors()), 60, what=errors)


@pytest.mark.parametrize("size", [1, 70_000])
def test_a_template_stays_a_members_through_an_admins_restart_and_rollback(one, member, busybox, size):
    one.docker("volume", "create", "--label=io.drover.protected=true", "slot2")
    variables = [f"--env={name}={'x' * size}" for name in "BA"]
    service(member.api, "web", "--no-resolve-image", *variables, "--mount=src=z,dst=/z",
            "--mount=src=slot{{.Task.Slot}},dst=/a", image=busybox, replicas=0)
    for change in ("--force", "--user=nobody", "--rollback"):
        one.docker("service", "update", "--detach", *(["--no-resolve-image"] * (change != "--rollback")), change, "web")
    one.docker("service", "scale", "--detach", "web=2")
    wait_until(lambda: "slot2 is protected" in one.docker("service", "ps", "--no-trunc", "web"), 60)


def test_an_admin_can_give_a_members_service_a_reserved_port(one, member, busybox):
    service(member, "git", "--no-resolve-image", image=busybox, replicas=0)
    one.docker("service", "update", "--detach", "--no-resolve-image", "--replicas=1",
               "--publish-add=mode=host,published=22,target=22", "git")
    assert list(await_running(one, "git", 1, 60)) == [1]


def test_a_slot_without_a_task_does_not_open_a_protected_containers_volume(one, member, busybox):
    one.docker("create", "--label=io.drover.protected=true", "--volume=pg2:/d", busybox, "true")
    service(member, "pg", "--no-resolve-image", "--env=PEER=pg2", "--mount=source=pg{{.Task.Slot}},target=/d")
    assert "volume pg2 is protected" in error_of(member.api, "create", "--volume=pg2:/d", "busybox", "true")


def test_limits_count_services_and_requested_replicas(cluster, member):
    update_environment(cluster, Limits={"containers": 3, "services": 1})
    many = {"Mode": {"Replicated": {"Replicas": 4}}}
    refused(member.api.post("/services/create", spec("web", **many)), "containers=3")
    refused(member.api.post("/services/create", spec("web", {"Labels": {"io.drover.autoscale": "max=9, cpu=50"}})),
            "containers=3")
    unit = {"Labels": {"io.drover.task.sidekicks": json.dumps({name: {"Image": "busybox"} for name in "abc"})}}
    refused(member.api.post("/services/create", spec("web", unit, Mode={"Replicated": {"Replicas": 1}})),
            "containers=3")
    assert member.api.post("/services/create", spec("web")).status == 201
    refused(update(member.api, "web", spec("web", **many)), "containers=3")
    refused(member.api.post("/services/create", spec("other")), "services=1")
    assert cluster[0].api.post("/services/create", spec("other")).status == 201


def test_a_clone_of_a_container_is_judged_as_a_create(one, member, busybox):
    member.docker("run", "--detach", "--init", "--name=web", "busybox", "sleep", "1d")
    one.docker("create", "--privileged", "--name=agent", busybox)
    for changes in ({"HostConfig": {"Privileged": True}}, {"hostconfig": {"binds": ["/:/host"]}},
                    {"HostConfig": {"MaskedPaths": []}}, {"HostConfig": {"VolumesFrom": ["agent"]}},
                    {"Labels": {HOST_CONFIG: PRIVILEGED, "io.drover.scale": "2"}}):
        refused(member.api.post("/containers/web/clone", changes))
    refused(member.api.post("/containers/agent/clone", {"HostConfig": {"Privileged": None}}), "protected")
    assert member.api.post("/containers/web/clone", {"Env": ["A=1"]}).status == 201
    member.docker("start", "web-clone")
    assert member.docker("exec", "web-clone", "sh", "-c", "echo $A") == "1"
    assert member.api.post("/drover/balance/weights", {"web-clone": 1}).status == 200
    refused(member.api.post("/drover/balance/weights", {"agent": 0}), "protected")


def test_a_scaled_container_stays_the_members_own(member):
    member.docker("run", "--detach", "--init", "--name=web", "--label=io.drover.scale=2", "busybox", "sleep", "1d")
    assert run_in(member, "web", "echo task") == "task"
    member.docker("service", "logs", "web")
    assert "create that container again" in error_of(
        member.api, "service", "update", "--detach", "--no-resolve-image", "--label-rm=io.drover.template", "web")
    member.docker("rm", "--force", "web")


def test_a_scaled_container_takes_no_service_from_a_protected_project(cluster, one, member, busybox):
    def run(client, name, *labels):
        options = [f"--label={each}" for each in ("io.drover.scale=2", *labels)]
        client.docker("run", "--detach", "--init", "--name", name, *options, busybox, "sleep", "1d")

    project = "com.docker.compose.project=ops"
    one.docker("create", "--name=agent", "--privileged", f"--label={project}", busybox, "true")
    run(one, "ops-web-1", project, "com.docker.compose.service=web", "com.docker.compose.container-number=1")
    before = wait_until(lambda: one.api.get("/services/ops_web").json().get("Spec"), 30)
    time.sleep(1)  # the newest template counts, and a container's creation time is in seconds
    run(member, "ops_web")
    wait_until(lambda: any("from its template container" in each.log() for each in cluster), 30)
    assert one.api.get("/services/ops_web").json()["Spec"] == before
    one.docker("rm", "--force", "ops_web", "ops-web-1")


def test_a_replica_needs_the_exceptions_of_its_container(cluster, one, member, busybox):
    update_environment(cluster, Allow=["cap=NET_ADMIN"])
    member.docker("run", "--detach", "--init", "--name=web", "--label=io.drover.scale=2", PRIVILEGE, busybox,
                  "sleep", "1d")
    replica = wait_until(lambda: one.docker("ps", "--quiet", "--filter=label=com.docker.swarm.service.name=web"), 30)
    update_environment(cluster, Disallow=["cap=NET_ADMIN"])
    one.docker("kill", replica)
    wait_until(lambda: "NET_ADMIN" in one.docker("service", "ps", "--no-trunc", "web"), 60)
    one.docker("rm", "--force", "web")


def test_a_task_is_marked_once_a_member_has_changed_its_template(cluster, one, member, busybox):
    service(one, "web", "--no-resolve-image", f"--constraint=node.hostname=={one.name}", image=busybox, replicas=0)
    member.docker("service", "update", "--quiet", "--no-resolve-image", "--replicas=1", "--env-add=A=1", "web")
    task = one.docker("ps", "--quiet", "--filter=name=web")
    assert one.direct.get(f"/containers/{task}/json").json()["Config"]["Labels"]["drover.author"] == "member-spec"
    assert "drover.author" not in one.api.get(f"/containers/{task}/json").json()["Config"]["Labels"]


def test_a_member_cannot_join_the_network_of_a_container_that_does_not_exist_yet(member):
    assert "does not exist" in error_of(member.api, "create", "--network=container:later", "busybox", "true")
    later = member.docker("run", "--detach", "--init", "--name=later", "busybox", "sleep", "1d")
    member.docker("run", "--name=guest", "--network=container:later", "busybox", "true")
    assert member.api.get("/containers/guest/json").json()["HostConfig"]["NetworkMode"] == f"container:{later}"


def test_a_replica_gets_no_mounts_of_a_protected_container_that_took_a_name(one, member, busybox):
    run = ("run", "--detach", "--init")
    member.docker(*run, "--name=base", busybox, "sleep", "1d")
    member.docker(*run, "--name=web", "--label=io.drover.scale=2", "--volumes-from=base", busybox, "sleep", "1d")
    replica = wait_until(lambda: one.docker("ps", "--quiet", "--filter=label=com.docker.swarm.service.name=web"), 30)
    member.docker("rm", "--force", "base")
    one.docker(*run, "--name=base", "--volume=/etc:/host:ro", busybox, "sleep", "1d")
    one.docker("kill", replica)
    wait_until(lambda: "container base is protected" in one.docker("service", "ps", "--no-trunc", "web"), 60)
    one.docker("rm", "--force", "web", "base")


def test_the_labels_of_an_image_are_judged(one, member):
    def load(tag, *labels):
        changes = [f"--change=LABEL {each}" for each in labels]
        member.docker("import", *changes, "-", tag, input=bytes(1024))

    load("planted", "io.drover.scale=2", f"{HOST_CONFIG}={json.dumps(PRIVILEGED)}")
    assert "the image's Labels" in error_of(member.api, "create", "planted", "true")
    service(member, "web", "--no-resolve-image", image="planted")
    wait_until(lambda: "the image's Labels" in member.docker("service", "ps", "--no-trunc", "web"), 60,
               what="a refusal")
    assert one.docker("ps", "--all", "--quiet") == ""
    member.docker("create", f"--label={HOST_CONFIG}={{}}", "planted", "true")


def test_a_members_service_inherits_no_refused_label_once_it_is_protected(one, member):
    image = member.docker("import", "--change=LABEL io.drover.socket=engine", "-", "labeled", input=bytes(1024))
    service(member.api, "web", "--no-resolve-image", image=image, replicas=0)
    one.docker("service", "update", "--detach", "--no-resolve-image", "--label-add=io.drover.protected=true",
               "--replicas=1", "web")
    wait_until(lambda: "the image's Labels" in one.docker("service", "ps", "--no-trunc", "web"), 60)


def test_a_container_that_is_created_by_id_keeps_its_health_action(one, member):
    member.docker("run", "--detach", "--init", "--name=sick", "--label=io.drover.health.action=restart",
                  "--health-cmd=false", "--health-interval=1s", "--health-retries=1", "busybox", "sleep", "1d")

    def started():
        return one.api.get("/containers/sick/json").json()["State"]["StartedAt"]

    first = started()
    wait_until(lambda: started() != first, 60, what="a restart")


def test_a_container_is_created_by_id_and_shows_the_name(cluster, member, compose_v2, tmp_path):
    for node in cluster:
        name = f"on-{node.name}"
        member.docker("create", "--name", name, "--env", f"constraint:node=={node.name}", "busybox")
        assert node.direct.get(f"/containers/{name}/json").json()["Config"]["Image"].startswith("sha256:")
        for client in (member.api, node.api):
            config = client.get(f"/containers/{name}/json").json()["Config"]
            assert config["Image"] == "busybox" and "io.drover.image" not in config["Labels"]
    assert member.docker("ps", "--all", "--format={{.Image}}").split() == ["busybox"] * 3
    assert member.api.post("/containers/create", {"Image": "missing"}).status == 404

    write(tmp_path, {"compose.yaml": "services: {app: {image: busybox, init: true, command: sleep 1d}}"})
    compose = (*compose_v2[1:], "--project-name=shop", "--file", tmp_path / "compose.yaml")
    member.docker(*compose, "up", "--detach")
    first = member.docker(*compose, "ps", "--quiet")
    member.docker(*compose, "up", "--detach")
    assert member.docker(*compose, "ps", "--quiet") == first != ""
    member.docker(*compose, "down")


def test_a_moved_tag_does_not_reach_a_protected_container(cluster, member, registry):
    one, image = cluster[0], f"{registry}/agent"
    publish(one, image, "genuine")
    build(one, "fake", "planted")
    member.docker("tag", "fake", image)
    assert one.docker("run", "--rm", image) == "planted"
    assert one.docker("run", "--rm", PRIVILEGE, image) == "genuine"
    publish(one, image, "newer")
    assert one.docker("run", "--rm", PRIVILEGE, image) == "newer"
    imported = member.docker("import", "-", image, input=bytes(1024))
    wait_until(lambda: image_id(one.api, image) == imported, 30)
    assert f'"docker pull {image}"' in error_of(one.api, "create", PRIVILEGE, image)

    member.docker("tag", "fake", "local-agent")
    assert "no admin built or tagged" in error_of(one.api, "create", PRIVILEGE, "local-agent")
    one.docker("tag", "local-agent", "local-agent")
    assert one.docker("run", "--rm", PRIVILEGE, "local-agent") == "planted"


@pytest.mark.parametrize("builder", [("0",), ("0", "--quiet"), ("1",)], ids=["classic", "quiet", "buildkit"])
def test_a_protected_container_runs_the_image_that_an_admin_built(cluster, member, registry, builder):
    one, image = cluster[0], f"{registry}/built"
    publish(one, image, "old")
    for number, node in enumerate(cluster):  # their image stores differ
        word, other = f"new{number}{''.join(builder)}", cluster[number - 1]
        node.docker("build", *builder[1:], "--tag", image, "-", env={"DOCKER_BUILDKIT": builder[0]},
                    input=f"FROM busybox\nRUN echo {word} > /v\nCMD cat /v\n".encode())
        assert other.docker("run", "--rm", PRIVILEGE, f"--env=constraint:node=={other.name}", image) == word

    assert one.api.cli("push", image).returncode != 0  # without a login
    member.docker("pull", image)
    assert "it has changed since" in error_of(one.api, "create", PRIVILEGE, image)
    member.docker("rmi", image)
    assert "build it again" in error_of(one.api, "create", PRIVILEGE, image)
    earlier = build(one, image, "earlier")
    assert "needs the full ID" in error_of(one.api, "create", PRIVILEGE, earlier[7:19])
    one.docker("tag", image, "kept")
    one.docker("pull", image)
    assert one.docker("run", "--rm", PRIVILEGE, image) == "old"
    member.docker("tag", "kept", image)
    assert one.docker("run", "--rm", PRIVILEGE, image) == "old"


def test_no_service_gets_the_registrys_image_in_the_place_of_an_admins_build(cluster, member, registry, tmp_path):
    one, image = cluster[0], f"{registry}/site"
    write(tmp_path, {"compose.yaml": f"""
services:
  web: {{image: "{image}", init: true, command: sh -c "cat /v; sleep 1d", cap_add: [NET_ADMIN]}}
"""})

    def await_output(name, word):
        def output():
            running = one.docker("ps", "--quiet", f"--filter=name={name}").split()
            return [one.docker("logs", each) for each in running]

        wait_until(lambda: output() == [word], 60, what=output)

    command = ("stack", "deploy", "shop")
    publish(one, image, "old")
    plugin.run(one, *command, cwd=tmp_path)
    await_output("shop_web", "old")
    build(one, image, "new")
    create = ("service", "create", "--detach", "--with-registry-auth", "--name=plain", image)
    assert "has not pushed it" in plugin.error(one, *command, cwd=tmp_path)
    assert all("has not pushed it" in error_of(client, *create) for client in (one.api, member.api))
    assert "has not pushed it" in plugin.run(one, *command, "--resolve-image=never", cwd=tmp_path)[1]
    built = image_id(one.api, image)
    member.docker("pull", image)
    assert "has changed since an admin built" in plugin.error(one, *command, cwd=tmp_path)
    for vouching in (("push", image), ("push", "--all-tags", image), ("tag", image, "site:prod")):
        assert f"docker tag {built}" in error_of(one.api, *vouching)
    one.docker("tag", built, image)
    push(one, image)
    plugin.run(one, *command, cwd=tmp_path)
    await_output("shop_web", "new")

    one.docker("tag", image, image)
    build(one, "next", "newer")
    member.docker("tag", "next", image)
    push(member, image)
    plugin.run(one, *command, cwd=tmp_path)
    await_output("shop_web", "newer")

    build(one, image, "local")
    update = one.api.cli("service", "update", "--detach", "--no-resolve-image", f"--image={image}", "shop_web")
    assert b"the registry has another one" in update.stderr, update
    await_output("shop_web", "local")


def test_a_stack_is_protected_by_what_a_service_without_tasks_uses(one, member, busybox, tmp_path):
    one.docker("network", "create", "--driver=overlay", "--label=io.drover.protected=true", "inner")
    build(one, "tool", "admin")
    build(one, "theirs", "planted")
    member.docker("tag", "theirs", "tool")
    write(tmp_path, {"compose.yaml": f"""
services:
  db: {{image: tool, init: true, command: sleep 1d, volumes: ["data:/d"]}}
  web: {{image: "{busybox}", command: sleep 1d, depends_on: [db], networks: [inner], deploy: {{replicas: 0}}}}
volumes: {{data: }}
networks: {{inner: {{external: true}}}}
"""})
    deploy(one, "books", "--detach", cwd=tmp_path)
    wait_until(lambda: b"has changed since" in one.api.cli("service", "ps", "--no-trunc", "books_db").stdout, 60)
    assert one.docker("ps", "--all", "--quiet", "--filter=name=books_db") == ""
    build(one, "tool", "admin")
    deploy(one, "books", cwd=tmp_path)
    assert "network inner" in error_of(member.api, "create", "--volume=books_data:/d", "busybox", "true")
    assert "network inner" in error_of(member.api, "service", "update", "--detach", "--args=id", "books_db")


def test_a_members_stack_keeps_its_files_after_an_admin_has_protected_it(one, member, busybox, tmp_path):
    def files(agent):
        write(tmp_path, {"page": "hello", "compose.yaml": f"""
services:
  web: {{image: "{busybox}", init: true, command: sleep 1d, volumes: ["./page:/page:ro"]}}
  agent: {{image: busybox, deploy: {{replicas: 0}}, {agent}}}
"""})

    files("command: id")
    deploy(member, "site", cwd=tmp_path)
    service(member.api, "guest", "--no-resolve-image", "--network=site_default", replicas=0)
    for number in range(11):  # a stack keeps ten revisions
        files(f"command: sleep {number}, cap_add: [NET_ADMIN]")
        output = "".join(plugin.run(one, "stack", "deploy", "site", cwd=tmp_path))
        assert ("network site_default becomes protected, and so does service guest" in output) == (number == 0)
        assert ("service site_agent becomes protected" in output) == (number == 0)
    one.docker("service", "update", "--quiet", "--no-resolve-image", "--force", "site_web")
    one.docker("service", "rm", "guest")


def test_an_earlier_revision_that_uses_a_protected_volume_stays_hidden(one, member, busybox, tmp_path):
    one.docker("volume", "create", "--label=io.drover.protected=true", "vault")
    for mounts in ('["vault:/v"]', "[]"):
        write(tmp_path, {"compose.yaml": f"""
services:
  web: {{image: "{busybox}", deploy: {{replicas: 0}}, volumes: {mounts}}}
volumes: {{vault: {{external: true}}}}
"""})
        plugin.run(one, "stack", "deploy", "--force", "site", cwd=tmp_path)
    assert member.api.get("/drover/stacks/site/files").status == 200
    refused(member.api.get("/drover/stacks/site/files?revision=1"), "volume vault is protected")


@pytest.mark.parametrize("exception, option", [("cap=NET_ADMIN", "cap_add: [NET_ADMIN]"),
                                               ("secret=key", "secrets: [key]")])
def test_an_admins_deploy_takes_over_a_stack_whose_exception_was_withdrawn(cluster, one, member, busybox, tmp_path,
                                                                           exception, option):
    one.docker("secret", "create", "--label=io.drover.protected=true", "key", "-", input=b"1")
    write(tmp_path, {"page": "hello", "compose.yaml": f"""
services:
  web: {{image: "{busybox}", init: true, command: sleep 1d, volumes: ["./page:/page:ro"], {option}}}
secrets: {{key: {{external: true}}}}
"""})
    update_environment(cluster, Allow=[exception])
    deploy(member, "site", cwd=tmp_path)
    update_environment(cluster, Disallow=[exception])
    one.docker("kill", one.docker("ps", "--quiet", "--filter=name=site_web"))
    wait_until(lambda: "Rejected" in one.docker("service", "ps", "site_web"), 60)
    deploy(one, "site", cwd=tmp_path)
    assert one.docker("exec", one.docker("ps", "--quiet", "--filter=name=site_web"), "cat", "/page") == "hello"


def test_an_admins_rollback_does_not_give_a_members_template_a_withdrawn_secret(cluster, one, member, busybox,
                                                                                tmp_path):
    def files(options):
        write(tmp_path, {"compose.yaml": f"""
services:
  web: {{image: "{busybox}", init: true, command: sleep 1d, {options}}}
  agent: {{image: "{busybox}", cap_add: [NET_ADMIN], deploy: {{replicas: 0}}}}
secrets: {{key: {{external: true}}}}
"""})

    one.docker("secret", "create", "--label=io.drover.protected=true", "key", "-", input=b"1")
    exceptions = ["secret=key", "cap=NET_ADMIN"]
    update_environment(cluster, Allow=exceptions)
    files("secrets: [key]")
    deploy(member, "site", cwd=tmp_path)
    update_environment(cluster, Disallow=exceptions)
    files("user: nobody")
    deploy(one, "site", cwd=tmp_path)
    assert "is protected" in plugin.error(one, "stack", "rollback", "site")


def test_a_moved_tag_reaches_no_task_of_a_protected_service_or_new_stack(one, member, busybox, tmp_path):
    build(one, "fake", "planted")
    member.docker("tag", "fake", "moved")
    service(one, "agent", "--no-resolve-image", "--label=io.drover.protected=true", image="moved")
    write(tmp_path, {"compose.yaml": f"""
services:
  a: {{image: moved, init: true, command: sleep 1d}}
  z: {{image: "{busybox}", init: true, command: sleep 1d, cap_add: [NET_ADMIN]}}
"""})
    deploy(one, "infra", "--detach", cwd=tmp_path)
    for name in ("agent", "infra_a"):
        wait_until(lambda name=name: b"can move the tag" in one.api.cli("service", "ps", "--no-trunc", name).stdout,
                   60, what=f"the refusal of {name}")
    assert one.docker("ps", "--all", "--quiet", "--filter=name=agent", "--filter=name=infra_a") == ""
    mount = {"Type": "image", "Source": "moved", "Target": "/tools"}
    body = {"Image": busybox, "HostConfig": {"Privileged": True, "Mounts": [mount]}}
    response = one.api.post("/containers/create", body)
    assert response.status == 409 and b"must mount that image" in response.body, response.body


def test_an_environment_has_a_quota_of_objects(cluster, member):
    update_environment(cluster, Limits={"objects": 0})
    for kind, body in (("secrets", {"Name": "key", "Data": "YQ=="}), ("configs", {"Name": "page", "Data": "YQ=="}),
                       ("services", spec("web")), ("volumes", {"Name": "data"}), ("networks", {"Name": "back"})):
        refused(member.api.post(f"/{kind}/create", body), "objects=0")
    snapshots = {"Image": "busybox", "Labels": {"io.drover.snapshot.schedule": "1h"}, "HostConfig": {"Binds": ["a:/a"]}}
    refused(member.api.post("/containers/create", snapshots), "objects=0")
    assert cluster[0].api.post("/secrets/create", {"Name": "key", "Data": "YQ=="}).status == 201
    update_environment(cluster, Limits={"objects": 10000})
    assert member.api.post("/configs/create", {"Name": "page", "Data": "YQ=="}).status == 201


@pytest.mark.parametrize("number", range(3))
def test_a_protected_container_moves_with_the_image_that_it_had(cluster, member, registry, number):
    """The registry has another image by then, and the engines differ in their image stores."""
    one, home, image = cluster[0], cluster[number], f"{registry}/moving{number}"
    publish(one, image, "genuine")
    build(one, "fake", "planted")
    one.docker("run", "--detach", "--init", PRIVILEGE, "--name=agent", f"--env=constraint:node==~{home.name}",
               "--label=io.drover.reschedule=on-node-failure", image, "sleep", "1d")
    image_id = home.direct.get("/containers/agent/json").json()["Image"]
    is_incomplete = not home.direct.get(f"/images/{image_id}/json").json()["RootFS"].get("Layers")
    publish(one, image, "newer")
    member.docker("tag", "fake", image)
    one.docker("node", "update", "--availability=drain", home.name)
    try:
        wait_until(lambda: any("agent" in each.direct.docker("ps", "--format={{.Names}}").split()
                               for each in cluster if each is not home), 60,
                   what=lambda: one.docker("node", "ps", "--no-trunc", home.name) + home.log()[-1500:])
    finally:
        one.docker("node", "update", "--availability=active", home.name)
    # The containerd image store can export a pulled image without some layers. The registry's is then pulled.
    is_lost = is_incomplete or any(f"from node {home.name}: " in each.log() for each in cluster)
    assert not is_lost or home.direct.get("/info").json()["Driver"] == "overlayfs"
    assert one.docker("exec", "agent", "cat", "/v") == ("newer" if is_lost else "genuine")
    assert one.docker("inspect", "--format={{.Config.Image}}", "agent") == image


def test_pulls_use_the_stored_credentials(one, member, registry, tmp_path):
    for name in ("pulled", "task", "stacked"):
        publish(one, f"{registry}/{name}", name)
    assert member.docker("run", "--rm", f"{registry}/pulled") == "pulled"
    assert "no basic auth" in error_of(member.api, "push", f"{registry}/pulled")

    service(member, "web", image=f"{registry}/task")
    assert "@sha256:" in inspect(one, "web")["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"]
    assert run_in(member, "web", "cat /v") == "task"
    write(tmp_path, {"compose.yaml": f"services: {{app: {{{SLEEPER.replace('busybox', registry + '/stacked')}}}}}"})
    assert "could not be looked up" not in plugin.run(member, "stack", "deploy", "shop", cwd=tmp_path, timeout=180)[1]
    assert run_in(member, "shop_app", "cat /v") == "stacked"


SHOP = f"""
services:
  app: {{{SLEEPER}, environment: {{COLOR: marker-red}}, secrets: [key], volumes: ["data:/data"]}}
secrets: {{key: {{file: key.txt}}}}
volumes: {{data: {{}}}}
"""


@pytest.mark.current_docker
def test_a_member_deploys_an_ordinary_stack_in_both_ways(member, viewer, tmp_path):
    write(tmp_path, {"compose.yaml": SHOP, "key.txt": "first"})
    member.docker("stack", "deploy", "--resolve-image=never", "-c", tmp_path / "compose.yaml", "plain")
    assert run_in(member, "plain_app", "cat /run/secrets/key") == "first"
    deploy(member, "shop", cwd=tmp_path)
    write(tmp_path, {"compose.yaml": SHOP.replace("marker-red", "marker-blue"), "key.txt": "second"})
    deploy(member, "shop", cwd=tmp_path)
    assert run_in(member, "shop_app", "cat /run/secrets/key") == "second"
    for path in ("", "/diff", "/revisions"):
        response = viewer.get(f"/drover/stacks/shop{path}")
        assert response.status == 200 and b"marker" not in response.body and b"second" not in response.body
    refused(viewer.get("/drover/stacks/shop/files"))
    assert b"marker-blue" in member.api.get("/drover/stacks/shop/files").body
    for command in ("rollback", "stop", "start"):
        plugin.run(member, "stack", command, "shop", timeout=180)
    await_running(member, "shop_app", 1, 60)
    for name in ("shop", "plain"):
        assert member.api.call("DELETE", f"/drover/stacks/{name}", timeout=120).status == 204


def test_a_plan_lists_each_refused_part(one, member, tmp_path):
    text = f"""
services:
  fine: {{{SLEEPER}}}
  host: {{{SLEEPER}, volumes: ["/etc:/host"]}}
  root: {{{SLEEPER}, privileged: true}}
networks: {{default: {{ipam: {{config: [{{subnet: 192.0.2.0/24}}]}}}}}}
"""
    refusals = plan(member, "bad", {"Files": {"compose.yaml": text}}).json()["Refusals"]
    assert [each.split()[1] for each in refusals] == ["bad_default:", "bad_host:", "bad_root:"]
    write(tmp_path, {"compose.yaml": text})
    for options in ((), ("--dry-run",)):
        assert "may not mount /etc" in deploy(member, "bad", *options, cwd=tmp_path, status=1)[1]
    assert one.api.get("/drover/stacks").json() == [] and one.api.get("/services").json() == []


def test_an_admins_privileged_stack_is_out_of_reach(one, member, owner, registry, tmp_path):
    image = f"{registry}/infra"
    publish(one, image, "genuine")
    one.docker("config", "create", "--label=io.drover.rotate=true", "script", "-", input=b"genuine")
    talker = f"image: {image}, init: true, command: sh -c 'echo marker-log; sleep 1d', deploy: {QUICK}"
    deploy(one, "infra", cwd=write(tmp_path, {"compose.yaml": f"""
services:
  agent: {{{talker}, cap_add: [NET_ADMIN], configs: [script], volumes: ["state:/state"]}}
  plain: {{{talker}}}
configs: {{script: {{external: true}}}}
volumes: {{state: {{}}}}
"""}))
    before = one.api.get("/services").json()
    api = member.api
    for name in ("infra_agent", "infra_plain"):
        refused(update(api, name, spec(name)), "protected")
        refused(api.call("DELETE", f"/services/{name}"), "protected")
        refused(api.post(f"/services/{name}/clone", {}), "protected")
        refused(api.get(f"/services/{name}/logs?stdout=1"), "protected")
        refused(owner.post("/drover/webhooks", {"Action": "update", "Service": name}), "protected")
    assert b"marker-log" in one.api.get("/drover/logs?tail=all").body
    assert b"marker-log" not in api.get("/drover/logs?tail=all").body

    config = api.get("/configs/script").json()
    rotated = {"Name": "script", "Labels": {"io.drover.rotate": "true"}, "Data": base64.b64encode(b"planted").decode()}
    refused(api.post(f"/configs/script/update?version={config['Version']['Index']}", rotated), "protected")
    refused(api.call("DELETE", "/configs/script"), "protected")
    for parts in ({"Labels": {"com.docker.stack.namespace": "infra"}},
                  {"container": {"Configs": [{"ConfigID": config["ID"], "File": {"Name": "f"}}]}},
                  {"container": {"Mounts": [{"Type": "volume", "Source": "infra_state", "Target": "/s"}]}}):
        refused(api.post("/services/create", spec("other", **parts)), "protected")

    for method, path in (("GET", "/files"), ("GET", "/export"), ("POST", "/deploy"), ("POST", "/rollback"),
                         ("POST", "/stop"), ("DELETE", "")):
        refused(api.call(method, f"/drover/stacks/infra{path}"), "protected")
    for path in ("update", "snapshots", "restore", "verify", "move"):
        refused(api.post(f"/drover/volumes/infra_state/{path}", {}), "protected")
    refused(api.get("/drover/volumes/infra_state/snapshots/latest/archive"), "protected")
    refused(api.post("/drover/volumes/own/restore", {"To": "infra_state"}), "protected")
    copy = {"Name": "copy", "Labels": {"io.drover.restore.from": "infra_state"}}
    refused(api.post("/volumes/create", copy), "protected")

    assert api.post("/services/create", spec("own", {"Image": image})).status == 201
    notice = {"events": [{"action": "push", "target": {"repository": "infra", "tag": "latest"},
                          "request": {"host": registry}}]}
    hook = owner.post("/drover/webhooks", {"Action": "update"}).json()["ID"]
    assert one.api.post(f"/drover/webhooks/{hook}", notice).json()["Services"] == ["own"]
    scale_down = {"Action": "scale", "Service": "infra_agent", "By": -1, "Min": 0}
    admins = one.api.post("/drover/webhooks", scale_down).json()["ID"]
    refused(api.post(f"/drover/webhooks/{admins}", {}), "protected")
    assert [each for each in one.api.get("/services").json() if each["Spec"]["Name"] != "own"] == before

    build(one, "fake", "planted")
    member.docker("tag", "fake", image)
    for name in ("infra_agent", "infra_plain"):
        one.docker("service", "update", "--force", "--quiet", "--no-resolve-image", name)
        assert run_in(one, name, "cat /v") == "genuine"


def test_a_members_git_stack_is_judged_at_each_commit(cluster, member, tmp_path):
    one = cluster[0]
    with git_server(one.host, tmp_path) as git:
        git.commit("site", {"compose.yaml": f"services: {{app: {{{SLEEPER}}}}}"})
        source = {"URL": git.url("site"), "CA": git.ca.read_text()}
        refused(plan(member, "site", {"Git": source}), "--allow external")
        update_environment(cluster, Allow=["external"])
        refused(plan(member, "site", {"Git": source | {"URL": "https://localhost:9443/site"}}), "loopback")
        one.docker("secret", "create", "--label=io.drover.protected=true", "token", "-", input=b"t")
        refused(plan(member, "site", {"Git": source | {"Secret": "token"}}), "protected")

        deploy(member, "site", "--git", git.url("site"), "--ca", git.ca, "--poll=5s")
        git.commit("site", {"compose.yaml": f"services: {{app: {{{SLEEPER}, privileged: true}}}}"})
        wait_until(lambda: "Privileged" in stack(one, "site")["Git"]["Error"], 60, what=lambda: stack(one, "site"))
        assert "Privileged" in plugin.error(one, "stack", "sync", "site")
        assert stack(one, "site")["Revision"] == 1
        git.commit("site", {"compose.yaml": f"services: {{app: {{{SLEEPER}, user: nobody}}}}"})
        await_revision(one, "site", 2)


def test_a_members_variable_selects_no_file_of_an_admins_repository(one, member, tmp_path):
    with git_server(one.host, tmp_path) as git:
        git.commit("site", {"compose.yaml": f"services: {{app: {{{SLEEPER}, env_file: '${{STAGE:-dev}}.env'}}}}",
                            "dev.env": "A=dev", "prod.env": "A=prod", "prod.yaml": "services: {}"})
        deploy(one, "site", "--git", git.url("site"), "--ca", git.ca, "--poll=off")
        for variables in ({"STAGE": "prod"}, {"COMPOSE_ENV_FILES": "prod.env"}, {"COMPOSE_FILE": "prod.yaml"}):
            for verb in ("deploy", "sync"):
                refused(member.api.post(f"/drover/stacks/site/{verb}", {"Variables": variables}), "selects files")
        assert plan(member, "site", {"Variables": {"OTHER": "1"}}).status == 200


def test_a_members_rollback_leaves_an_admins_git_link_its_rights(one, member, tmp_path):
    def files(more):
        return {"compose.yaml": f"services: {{app: {{{SLEEPER}, {more}}}}}"}

    with git_server(one.host, tmp_path) as git:
        git.commit("site", files("hostname: first"))
        deploy(one, "site", "--git", git.url("site"), "--ca", git.ca, "--poll=off")
        git.commit("site", files("hostname: second"))
        plugin.run(one, "stack", "sync", "site", timeout=120)
        plugin.run(member, "stack", "rollback", "site", timeout=120)
        git.commit("site", files("cap_add: [SYS_ADMIN]"))
        one.docker("tag", "busybox:latest", "busybox:latest")  # A protected service needs an admin's image.
        plugin.run(one, "stack", "sync", "site", timeout=120)
        assert "SYS_ADMIN" in one.docker("service", "inspect", "site_app")


def test_an_admins_git_link_keeps_its_token_and_its_rights(one, member, tmp_path):
    token = one.docker("secret", "create", "token", "-", input=b"t")
    with git_server(one.host, tmp_path) as git:
        git.commit("site", {"compose.yaml": f"services: {{app: {{{SLEEPER}}}}}"})
        write(tmp_path / "local", {"compose.yaml": f"services: {{app: {{{SLEEPER}}}}}"})
        deploy(member, "site", cwd=tmp_path / "local")
        deploy(one, "site", "--git", git.url("site"), "--ca", git.ca, f"--secret={token}", "--poll=off")
        assert "another source" in plugin.error(member, "stack", "rollback", "--to=1", "site")
        assert one.api.post("/drover/stacks/site/sync", {"Template": {"Catalog": "a", "Name": "b"}}).status == 400
        for command in (("secret", "rm", "token"), ("service", "create", "--detach", "--secret=token", "busybox")):
            assert "link of stack site uses it" in error_of(member.api, *command)
        for command in (("rm", "--force"), ("deploy", "-f", "compose.yaml")):
            assert "an admin's secret" in plugin.error(member, "stack", *command, "site", cwd=tmp_path / "local")
        assert "No changes" in plugin.drover(member, "stack", "sync", "site")
        for verb in ("deploy", "sync"):
            refused(member.api.post(f"/drover/stacks/site/{verb}", {"Variables": {"A": "1"}}), "commit the change")
        git.commit("site", {"compose.yaml": f"services: {{app: {{{SLEEPER}, cap_add: [NET_ADMIN]}}}}"})
        plugin.run(one, "stack", "sync", "--detach", "site")
    one.docker("secret", "rm", "token")


def test_no_exception_or_other_secret_opens_the_token_of_an_admins_link(cluster, one, member, tmp_path):
    short_id = member.docker("secret", "create", "shared", "-", input=b"t")[:12]
    update_environment(cluster, Allow=["external"])
    with git_server(one.host, tmp_path) as git:
        git.commit("site", {"compose.yaml": f"services: {{app: {{{SLEEPER}}}}}"})
        link = ("stack", "deploy", "--git", git.url("site"), "--ca", git.ca, f"--secret={short_id}", "--poll=off")
        plugin.run(member, *link, "theirs")
        assert "link of stack theirs can no longer use it" in "".join(plugin.run(one, *link, "ours"))
        update_environment(cluster, Allow=["secret=shared"])
        member.docker("secret", "create", short_id, "-", input=b"decoy")
        assert "link of stack ours uses it" in plugin.error(member, "stack", "sync", "theirs")
        update_environment(cluster, Disallow=["secret=shared"])


def test_a_member_restores_a_snapshot_although_the_workers_image_was_replaced(cluster, member):
    member.docker("run", "--rm", "--volume=notes:/d", "busybox", "sh", "-c", "echo kept >/d/f")
    plugin.run(member, "volume", "snapshot", "notes", timeout=240)
    joining = {"Add": {"io.drover.snapshot.group": "infra"}}
    refused(member.api.post("/drover/volumes/notes/update", joining), "only an admin")
    for node in cluster:
        for tag in node.direct.docker("images", "--format={{.Repository}}:{{.Tag}}", "drover.storage.worker").split():
            node.direct.docker("tag", "busybox", tag)  # as a member's `docker load` would
    plugin.run(member, "volume", "restore", "notes", "--to", "notes2", timeout=240)
    assert member.docker("run", "--rm", "--volume=notes2:/d", "busybox", "cat", "/d/f") == "kept"

    one = cluster[0]
    one.docker("create", "--label=io.drover.protected=true", "--volume=notes:/d", image_id(one.api, "busybox"), "true")
    decoy = next(each["ID"] for each in plugin.rows(one, "volume", "ls") if each["Name"] == "notes")
    member.docker("run", "--rm", f"--volume={decoy}:/d", "busybox", "true")
    member.docker("create", "--label=io.drover.snapshot.schedule=1h", f"--volume={decoy}:/d", "busybox", "true")
    wait_until(lambda: any(each["Name"] == decoy for each in plugin.rows(one, "volume", "ls")), 60)
    assert "io.drover.protected" in plugin.run(one, "volume", "restore", "notes", "--to", "notes3", timeout=240)[1]
    assert "volume notes3 is protected" in error_of(member.api, "create", "--volume=notes3:/d", "busybox", "true")


def test_a_member_cannot_move_a_protected_container_through_another_volume(one, member, busybox):
    project = "--label=com.docker.compose.project=shop"
    member.docker("volume", "create", project, "shop_data")
    member.docker("create", "--name=db", project, "--volume=shop_data:/d", "--volume=cache:/c", busybox, "true")
    one.docker("create", "--name=backup", PRIVILEGE, "--volume=shop_data:/d:ro", busybox, "true")
    refused(member.api.post("/drover/volumes/cache/move", {}), "container backup has")


def test_a_lost_volume_stays_protected_by_its_label(cluster, one, member, busybox):
    home = cluster[1]
    mount = ("src=vault,dst=/d,volume-label=io.drover.protected=true,"
             "volume-label=io.drover.snapshot.schedule=1h,volume-label=io.drover.replica.count=1")
    one.docker("run", "--rm", f"--env=constraint:node=={home.name}", "--mount", mount, busybox, "touch", "/d/f")
    plugin.run(one, "volume", "snapshot", "vault", timeout=240)
    home.stop()
    for each in home.direct.docker("ps", "--all", "--quiet").split():
        home.direct.docker("rm", "--force", each)
    home.direct.docker("volume", "rm", "vault")
    home.start()
    wait_until(lambda: any(each["Name"] == "vault" and each["State"] == "lost"
                           for each in plugin.rows(one, "volume", "ls")), 90)
    for command in (("volume", "create", "--label=io.drover.restore.from=vault", "copy"), ("volume", "rm", "vault"),
                    ("service", "create", "--detach", "--mount=src=vault,dst=/d", "busybox")):
        assert "volume vault is protected" in error_of(member.api, *command)
