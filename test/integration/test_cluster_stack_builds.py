"""Stacks whose images are built, from a directory and from Git, by the real Compose and Buildx."""

import os
import signal
import subprocess

import pytest
from harness import plugin
from harness.cluster import await_agreement, clustered
from harness.engine import wait_until
from harness.images import build, image_id, run_printing, stalled_transfer
from harness.stacks import (QUICK, await_revision, buildx_option, compose_option, deploy, git_server, remove_all,
                            run_in, stack, write)
from test_cluster_rollouts import push

pytestmark = pytest.mark.current_docker
SECRET = "s3cret-Of-The-Build"


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, compose_option(), buildx_option(), "--build-timeout=20s") as nodes:
        yield nodes


@pytest.fixture(scope="module")
def git(lab, tmp_path_factory):
    with git_server(lab.hosts[0], tmp_path_factory.mktemp("git")) as server:
        yield server


@pytest.fixture(autouse=True)
def nothing_left(cluster):
    yield
    remove_all(cluster[2])


@pytest.fixture
def build_on(cluster):
    def label(builder):
        for node in cluster:
            value = "true" if node is builder else "false"
            cluster[0].docker("node", "update", f"--label-add=io.drover.builder={value}", node.name)

    yield label
    label(None)


def project(version, steps="", build="app", more=""):
    service = f"build: {build}, init: true, command: sleep 1d, deploy: {QUICK}"
    return {"compose.yaml": f"services: {{app: {{{service}}}}}\n{more}", "app/version": f"{version}\n",
            "app/Dockerfile": f"FROM busybox\nCOPY version /\n{steps}\n"}


def from_git(git, name):
    return "--git", git.url(name), "--ca", git.ca, "--poll=off"


def running(node):
    """Returns the service's containers and its image."""
    return (node.docker("ps", "--quiet", "--filter=label=com.docker.swarm.service.name=shop_app"),
            node.docker("service", "inspect", "--format={{.Spec.TaskTemplate.ContainerSpec.Image}}", "shop_app"))


def builds(node):
    return node.api.get("/drover/stacks/shop/builds").json()


def await_build(node):
    return wait_until(lambda: [each for each in builds(node) if each["State"] == "running" and each["Node"]], 30)[0]


def test_a_directory_is_built_changed_and_rolled_back(cluster, tmp_path):
    one, two, _ = cluster
    deploy(one, "shop", cwd=write(tmp_path, project(1)))
    first = running(one)
    assert sum(each.has_image(first[1]) for each in cluster) >= 2
    deploy(one, "shop", cwd=tmp_path)
    assert running(one) == first and stack(one, "shop")["Revision"] == 1

    err = deploy(one, "shop", cwd=write(tmp_path, project(2, "RUN echo no-such-$((6 * 7)); false")), status=1)[1]
    assert "no-such-42" in err and running(one) == first

    deploy(one, "shop", cwd=write(tmp_path, project(2)))
    assert run_in(two, "shop_app", "cat /version") == "2"
    plugin.run(two, "stack", "rollback", "shop", timeout=180)
    assert run_in(two, "shop_app", "cat /version") == "1"


@pytest.mark.parametrize("number", range(3), ids=["classic", "containerd", "oldest"])
def test_a_commit_is_built_on_any_engine(cluster, git, build_on, number):
    node, name = cluster[number], f"any{number}"
    build_on(node)
    git.commit(name, project(name, "RUN echo step-$((6 * 7))"))
    assert "step-42" in deploy(node, "shop", *from_git(git, name))[1]
    assert run_in(node, "shop_app", "cat /version") == name and builds(node)[0]["Node"] == node.name
    first = running(node)

    other = cluster[number - 1]
    assert "step-42" in "".join(plugin.run(other, "stack", "builds", "shop", builds(node)[0]["ID"]))
    git.commit(name, {"README.md": "changes no image"})
    plugin.run(other, "stack", "sync", "shop", timeout=180)
    assert running(node) == first

    git.commit(name, project("broken", "RUN exit 3"))
    assert "exit code: 3" in plugin.error(other, "stack", "sync", "shop", timeout=180)
    assert running(node) == first and builds(node)[0]["State"] == "failed"


def test_a_build_argument_keeps_the_value_of_an_earlier_deploy(one, tmp_path):
    write(tmp_path, project(1, "ARG URL=default\nRUN echo $URL >/url", "{context: app, args: [URL]}"))
    deploy(one, "shop", "--set=URL=given", cwd=tmp_path)
    deploy(one, "shop", cwd=tmp_path)
    assert run_in(one, "shop_app", "cat /url") == "given" and stack(one, "shop")["Revision"] == 1


def test_a_dockerfile_starts_from_the_image_of_another_service(one, git, build_on):
    build_on(one)
    for version in ("base1", "base2"):
        git.commit("based", {
            "compose.yaml": f"""services:
  base: {{build: base, image: own/base, deploy: {{replicas: 0}}}}
  app: {{build: app, init: true, command: sleep 1d, deploy: {QUICK}}}
  worker: {{image: shop-app, init: true, command: sleep 1d, deploy: {QUICK}}}""",
            "base/Dockerfile": f"FROM busybox\nRUN echo {version} >/version", "app/Dockerfile": "FROM own/base"})
        assert "privileges" not in deploy(one, "shop", "--build", *from_git(git, "based"))[1]
        assert run_in(one, "shop_app", "cat /version") == run_in(one, "shop_worker", "cat /version") == version


def test_a_directory_warns_of_a_stale_base_and_names_the_remedy(one, tmp_path):
    def files(version, build):
        return write(tmp_path, {"compose.yaml": f"""services:
  base: {{build: base, deploy: {{replicas: 0}}}}
  app: {{build: {build}, init: true, command: sleep 1d, deploy: {QUICK}}}""",
                                "base/Dockerfile": f"FROM busybox\nRUN echo {version} >/version",
                                "app/Dockerfile": "FROM shop-base"})

    one.docker("tag", "busybox", "shop-base")  # as an earlier `docker compose build` leaves it
    try:
        warning = deploy(one, "shop", cwd=files(1, "app"))[1]
    finally:
        one.docker("rmi", "shop-base")
    assert "does not update the image shop-base" in warning and "additional context service:base" in warning
    err = deploy(one, "shop", cwd=files(2, "{context: app, additional_contexts: {shop-base: 'service:base'}}"))[1]
    assert "does not update" not in err and run_in(one, "shop_app", "cat /version") == "2"


def test_a_build_secret_reaches_no_log_layer_or_plan(cluster, git):
    one = cluster[0]
    one.docker("secret", "create", "token", "-", input=SECRET.encode())
    step = "RUN --mount=type=secret,id=token cat /run/secrets/token; wc -c </run/secrets/token >/size"
    git.commit("secret", project(1, step, "{context: app, secrets: [token]}", "secrets: {token: {external: true}}"))
    shown = [*deploy(one, "shop", *from_git(git, "secret"), "--dry-run")]
    shown += deploy(one, "shop", *from_git(git, "secret"))
    assert "has a line of a build secret" in "".join(shown)
    assert run_in(one, "shop_app", "cat /size") == str(len(SECRET))
    shown += [*plugin.run(one, "stack", "builds", "shop", "--follow"), *(each.log() for each in cluster)]
    assert all(SECRET not in each for each in shown)
    assert SECRET.encode() not in one.direct.cli("save", running(one)[1]).stdout


@pytest.mark.parametrize("number", range(3), ids=["classic", "containerd", "oldest"])
def test_two_stacks_do_not_share_a_step_that_has_read_a_secret(cluster, git, build_on, number):
    build_on(cluster[number])
    files = project(1, "RUN --mount=type=secret,id=db cp /run/secrets/db /rendered", "{context: app, secrets: [db]}",
                    "secrets: {db: {environment: DB}}")
    git.commit(f"shared{number}", files)
    for name in ("staging", "shop"):
        deploy(cluster[0], name, *from_git(git, f"shared{number}"), f"--set=DB={name}")
        assert run_in(cluster[0], name + "_app", "cat /rendered") == name


@pytest.mark.parametrize("build", ["/etc", "../..", "link", "{context: app, dockerfile: /etc/passwd}",
                                   "{context: app, additional_contexts: {host: /etc}}"])
def test_a_context_cannot_leave_the_repository(one, git, build):
    folder = write(git.root / "escape", project(1, build=build))
    if not (folder / "link").is_symlink():
        os.symlink("/etc", folder / "link")
    git.commit("escape", {})
    assert "repository" in deploy(one, "shop", *from_git(git, "escape"), status=1)[1]
    assert one.docker("service", "ls", "--quiet") == ""


def test_a_hung_build_ends_and_a_newer_commit_cancels_it(cluster, git):
    one, two, _ = cluster
    git.commit("hung", project(1))
    deploy(one, "shop", *from_git(git, "hung"))
    first = running(one)
    git.commit("hung", project(2, "RUN sleep 1d"))
    assert "build_timeout" in plugin.error(two, "stack", "sync", "shop", timeout=180) and running(one) == first

    git.commit("hung", project(3, "RUN sleep 1d"))
    with plugin.started(two, "stack", "sync", "shop") as slow:
        await_build(one)
        git.commit("hung", project(4))
        plugin.run(one, "stack", "sync", "shop", timeout=180)
        assert slow.wait(60) == 1
    assert [each["State"] for each in builds(one)[:3]] == ["succeeded", "canceled", "failed"]
    assert run_in(one, "shop_app", "cat /version") == "4"


def test_a_commit_whose_step_found_no_space_is_tried_again(one, git):
    git.commit("full", project(1))
    deploy(one, "shop", "--git", git.url("full"), "--ca", git.ca, "--poll=5s")
    git.commit("full", project(2, "RUN cp /version /dev/full"))
    wait_until(lambda: [each["State"] for each in builds(one)].count("failed") >= 2, 90, what=lambda: builds(one))


def test_a_failed_poll_is_reported_while_the_last_commit_has_an_error(cluster, git):
    one = cluster[0]

    def reports():
        return sum(each.log().count("failed to deploy a stack") for each in cluster)

    git.commit("gone", project(1))
    deploy(one, "shop", "--git", git.url("gone"), "--ca", git.ca, "--poll=5s")
    before = reports()
    git.commit("gone", project(2, "RUN false"))
    wait_until(lambda: reports() == before + 1, 90)
    (git.root / "gone").rename(git.root / "moved")
    wait_until(lambda: reports() == before + 2, 30)


def test_a_node_that_has_just_restarted_takes_no_other_for_lost(cluster, git, build_on):
    for number, node in enumerate(cluster):
        other = cluster[number - 1]
        build_on(other)
        node.stop()
        node.start()
        git.commit("restarted", project(number, "RUN sleep 2"))
        deploy(other, "shop", *from_git(git, "restarted"))
    assert [each["State"] for each in builds(cluster[0])[:3]] == ["succeeded"] * 3


def test_a_lost_builder_loses_no_image_and_no_commit(cluster, git, build_on):
    one, two, _ = cluster
    build_on(two)
    git.commit("lost", project("lost1"))
    deploy(two, "shop", *from_git(git, "lost"))
    git.commit("lost", project("lost2", "RUN sleep 5"))
    try:
        with plugin.started(one, "stack", "sync", "shop") as sync:
            assert await_build(one)["Node"] == two.name
            two.host.cut()
            assert sync.wait(180) == 0
        await_revision(one, "shop", 2)
        plugin.run(one, "stack", "rollback", "shop", timeout=180)
        assert run_in(one, "shop_app", "cat /version") == "lost1"
    finally:
        two.host.mend()
        wait_until(lambda: set(one.states().values()) == set(two.states().values()) == {"ready"}, 60)


def test_a_commit_is_built_again_after_the_builders_engine_has_died(cluster, git, build_on):
    one, two, _ = cluster
    build_on(two)
    git.commit("engine", project("engine1"))
    deploy(one, "shop", "--git", git.url("engine"), "--ca", git.ca, "--poll=5s")
    git.commit("engine", project("engine2", "RUN sleep 8"))
    assert await_build(one)["Node"] == two.name
    wait_until(lambda: "RUN sleep 8" in plugin.run(one, "stack", "builds", "shop", await_build(one)["ID"])[0], 30)
    two.host.stop(signal.SIGKILL)
    try:
        wait_until(lambda: stack(one, "shop")["Revision"] == 2, 90, what=lambda: builds(one))
    finally:
        two.host.up()
    await_revision(one, "shop", 2)


def test_a_new_image_during_a_build_loses_neither_the_commit_nor_the_image(cluster, git):
    one = cluster[0]
    image = f"{one.host.address}:5000/beside-build:1"

    def files(*args):
        own = project(*args)
        watched = f"db: {{image: '{image}', init: true, command: sleep 1d, labels: [io.drover.image.watch=1s]}}, "
        return own | {"compose.yaml": own["compose.yaml"].replace("services: {", "services: {" + watched)}

    push(one, image, "old")
    git.commit("both", files("both1"))
    plugin.run(one, "stack", "deploy", "shop", *from_git(git, "both"), timeout=180)
    git.commit("both", files("both2", "RUN sleep 12"))
    with plugin.started(one, "stack", "sync", "shop") as sync:
        await_build(one)
        push(one, image, "new")
        assert sync.wait(180) == 0
    assert [run_in(one, "shop_app", "cat /version"), run_in(one, "shop_db", "cat /built")] == ["both2", "new"]


def test_a_revision_from_a_directory_stores_no_build_secret(one, tmp_path):
    step = "RUN --mount=type=secret,id=file --mount=type=secret,id=shell cat /run/secrets/* | wc -c >/size"
    files = project(1, step, "{context: app, secrets: [file, shell]}",
                    "secrets: {file: {file: token}, shell: {environment: TOKEN}}")
    for number in (1, 2):
        token = f"{SECRET}{number}"
        deploy(one, "shop", cwd=write(tmp_path, files | {"token": token}), env={"TOKEN": token})
    assert run_in(one, "shop_app", "cat /size") == str(2 * len(token))
    assert one.api.get("/drover/stacks/shop").json()["Revision"] == 1
    assert SECRET not in one.api.get("/drover/stacks/shop/files").body.decode()
    (tmp_path / "elsewhere").mkdir()
    deploy(one, "shop", "--set=OTHER=1", cwd=tmp_path / "elsewhere")


def test_no_build_starts_from_an_outdated_base_while_the_current_one_is_away(cluster, git, build_on, tmp_path):
    one, two, _ = cluster
    files = project(1) | {"app/Dockerfile": "FROM moved:1\nCOPY version /\n"}
    git.commit("outdated", files)
    write(tmp_path, files)
    build_on(one)
    build(one, "moved:1", "old")
    current = build(two, "moved:1", "new")
    wait_until(lambda: image_id(one.api, "moved:1") == current)
    two.stop()
    try:
        wait_until(lambda: "Down" in one.docker("node", "ls"), 60)
        assert two.name in deploy(one, "shop", *from_git(git, "outdated"), status=1)[1]
        assert two.name in deploy(one, "shop", cwd=tmp_path, status=1)[1]
        classic = one.cli("build", tmp_path / "app", env={"DOCKER_BUILDKIT": "0"})
        assert classic.returncode == 1 and two.name in classic.stderr.decode()
    finally:
        two.start()
        await_agreement(cluster, 60)
    deploy(one, "shop", cwd=tmp_path)
    assert run_in(one, "shop_app", "cat /v") == "new"


def test_only_a_build_that_resolves_an_outdated_image_is_refused(cluster, git, build_on, tmp_path):
    one, two, _ = cluster
    name = f"{one.host.address}:5000/gone"
    build_on(one)
    for image in ("gone", name):
        build(one, image, "old")
        current = build(two, image, "new")
        wait_until(lambda: image_id(one.api, image) == current)
    two.direct.docker("push", name)
    two.direct.docker("rmi", "gone", name)

    def built(dockerfile, *options):
        write(tmp_path, {"Dockerfile": dockerfile, "app.js": "import { all } from 'gone'\n"})
        return one.cli("build", "--tag=result", *options, tmp_path, env={"DOCKER_BUILDKIT": "1"})

    refused = built("FROM gone\n")
    assert refused.returncode == 1 and b"pull, build or tag the image again" in refused.stderr
    git.commit("gone", project(1) | {"app/Dockerfile": "FROM gone\n"})
    assert "outdated image gone:latest" in deploy(one, "shop", *from_git(git, "gone"), status=1)[1]

    stages = "FROM busybox AS gone\nCOPY . /app\nFROM gone\n"
    assert built(stages).returncode == 0
    git.commit("gone", {"app/Dockerfile": stages})
    deploy(one, "shop", *from_git(git, "gone"))
    assert built(f"FROM {name}\n", "--pull").returncode == 0
    assert run_printing(one, one, "result") == "new"


def test_a_rollback_holds_against_the_commit_that_it_has_canceled(one, git):
    git.commit("held", project(1))
    deploy(one, "shop", "--git", git.url("held"), "--ca", git.ca, "--poll=5s")
    git.commit("held", project(2))
    await_revision(one, "shop", 2)
    git.commit("held", project(3, "RUN sleep 1d"))
    canceled = await_build(one)
    assert "will not be deployed" in plugin.run(one, "stack", "rollback", "shop", timeout=180)[1]
    assert stack(one, "shop")["Git"]["Commit"] == canceled["Commit"]
    git.commit("held", project(4))
    await_revision(one, "shop", 4)
    assert [each["State"] for each in builds(one) if each["Commit"] == canceled["Commit"]] == ["canceled"]


def test_a_build_does_not_undo_docker_stack_rm(cluster, git, build_on):
    one = cluster[0]
    build_on(one)
    git.commit("removed", project(1))
    deploy(one, "shop", *from_git(git, "removed"))
    git.commit("removed", project(2, "RUN sleep 987 || true"))
    with plugin.started(one, "stack", "sync", "shop") as sync:
        in_host = [*one.host.inside("pid", "mount"), "pgrep", "--full", "--exact", "sleep 987"]
        step = wait_until(lambda: subprocess.run(in_host, capture_output=True).stdout.strip(), 30)
        one.docker("stack", "rm", "shop")
        subprocess.run([*one.host.inside("pid", "mount"), "kill", "-KILL", step], check=True)
        assert sync.wait(60) == 1
    assert builds(one)[0]["State"] == "succeeded" and "shop_app" not in one.docker("service", "ls")


@pytest.mark.parametrize("command", ["stop", "rollback"])
def test_a_command_holds_against_a_build_whose_image_is_being_copied(cluster, git, build_on, command):
    one, two, third = cluster
    name = f"copied-{command}"
    build_on(one)
    for version in (1, 2):
        git.commit(name, project(version))
        deploy(one, "shop", *from_git(git, name))
    # No node has its first layer, so it travels on a connection of its own.
    large = f"WORKDIR /{name}\nCOPY --from=busybox /bin /bin\nRUN head -c 3000000 /dev/urandom >/random\n"
    git.commit(name, {"app/Dockerfile": "FROM scratch\n" + large})
    with stalled_transfer(two) as at_two, stalled_transfer(third) as at_third:
        with plugin.started(one, "stack", "sync", "shop") as sync:
            wait_until(lambda: at_two() or at_third(), 60)
            plugin.run(one, "stack", command, "shop", timeout=180)
            for node in (two, third):
                node.host.run("nft", "flush", "table", "ip", "stall")
            assert sync.wait(120) == 1
    after = stack(one, "shop")
    if command == "stop":
        assert after["Revision"] == 2 and running(one)[0] == ""
    else:
        assert after["Revision"] == 3 and after["Git"]["Commit"] == builds(one)[0]["Commit"]
