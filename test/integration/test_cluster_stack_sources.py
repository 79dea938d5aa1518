"""Stacks from Git repositories and from catalogs, with a Git server in the lab."""

import json

import pytest
from harness import plugin
from harness.cluster import clustered
from harness.engine import wait_until
from harness.services import inspect
from harness.stacks import SLEEPER, await_revision, compose_option, deploy, git_server, plan, remove_all, run_in, stack

TOKEN = "bot:t0ken-For-Git"


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, compose_option(), "--webhook-listen=0.0.0.0:8099") as nodes:
        yield nodes


@pytest.fixture(scope="module")
def git(lab, tmp_path_factory):
    with git_server(lab.hosts[0], tmp_path_factory.mktemp("git")) as server:
        yield server


@pytest.fixture(autouse=True)
def nothing_left(cluster):
    yield
    remove_all(cluster[2])


def site(version):
    return {"site/compose.yaml": f"services: {{app: {{{SLEEPER}, env_file: ../shared.env, environment: [WHO=$WHO]}}}}",
            "shared.env": f"VERSION={version}\n"}


def test_a_stack_follows_its_repository(cluster, git):
    one, two, _ = cluster
    git.commit("site", site(1))
    (git.root / "site.auth").write_text(TOKEN)
    source = ["--git", git.url("site") + "#main:site", "--ca", git.ca, "--poll=5s", "--set=WHO=me"]
    assert "requires credentials" in deploy(one, "site", *source, status=1)[1]
    one.docker("secret", "create", "git-token", "-", input=TOKEN.encode() + b"\n")
    deploy(one, "site", *source, "--secret=git-token")

    git.commit("site", site(2))
    await_revision(two, "site", 2)
    assert run_in(two, "site_app", "echo $VERSION $WHO") == "2 me"

    def await_commit(commit):
        wait_until(lambda: stack(two, "site")["Git"]["Commit"] == commit, 60, what=lambda: stack(two, "site"))
        return stack(two, "site")

    assert await_commit(git.commit("site", {"README.md": "changes nothing"}))["Revision"] == 2
    broken = await_commit(git.commit("site", {"site/compose.yaml": "services: {app: {build: .}}"}))
    assert broken["Revision"] == 2 and "has no file site/Dockerfile" in broken["Git"]["Error"]
    assert "has no file site/Dockerfile" in plugin.error(one, "stack", "sync", "site")
    assert await_commit(git.commit("site", site(3)))["Git"]["Error"] == ""
    await_revision(two, "site", 3)
    assert all(TOKEN.partition(":")[2] not in each.log() for each in cluster)


def test_a_commit_that_was_rolled_back_keeps_its_error(one, git):
    git.commit("undone", site(1))
    deploy(one, "site", "--git", git.url("undone") + "#:site", "--ca", git.ca, "--poll=off", "--on-failure=rollback")
    git.commit("undone", {"site/compose.yaml": "services: {app: {image: busybox, command: 'false', restart: 'no'}}"})
    plugin.error(one, "stack", "sync", "site", timeout=180)
    await_revision(one, "site", 3)
    assert "non-zero exit" in stack(one, "site")["Git"]["Error"]


def test_the_logged_warnings_of_a_commit_have_no_part_of_a_password(cluster, git):
    one = cluster[0]
    git.commit("warned", site(1))
    deploy(one, "site", "--git", git.url("warned") + "#:site", "--ca", git.ca, "--poll=5s")
    git.commit("warned", {"shared.env": "DB_PASSWORD=first$SecondHalf\n"})
    await_revision(one, "site", 2)
    logs = "".join(each.log() for each in cluster)
    assert "variable is not set" in logs and "SecondHalf" not in logs


def test_a_webhook_syncs_a_stack(one, two, git):
    git.commit("hooked", site(1))
    deploy(one, "site", "--git", git.url("hooked") + "#:site", "--ca", git.ca, "--poll=off")
    token = plugin.drover(one, "webhook", "create", "sync", "site")
    git.commit("hooked", site(2))
    one.host.run("curl", "-sf", "-XPOST", f"http://{two.host.address}:8099/drover/webhooks/{token}")
    await_revision(one, "site", 2)


def test_links_within_a_repository_are_followed(one, git):
    git.commit("linked", {"deploy/compose.yaml": f"services: {{app: {{{SLEEPER}, environment: ['A=${{A:-dev}}']}}}}",
                          "stages/v1/prod.env": "A=prod\n"})
    (git.root / "linked/current").symlink_to("stages/v1")
    (git.root / "linked/deploy/.env").symlink_to("../current/prod.env")
    (git.root / "linked/deploy/compose.override.yaml").symlink_to("/etc/os-release")
    git.commit("linked", {})
    _, warnings = deploy(one, "linked", "--git", git.url("linked") + "#:deploy", "--ca", git.ca, "--poll=off")
    assert run_in(one, "linked_app", "echo $A") == "prod"
    assert "a link that leaves the repository" in warnings


def test_a_repository_cannot_reach_the_host(one, git):
    git.commit("links", {"compose.yaml": "services: {a: {image: x, env_file: host.env}}"})
    (git.root / "links/host.env").symlink_to("/etc/os-release")
    git.commit("links", {})
    for url, message in [(git.url("links"), "only the files that were sent"), (git.url("links") + "#none", "no branch"),
                         (f"file://{git.root}/links", "must be https"), ("ext::sh -c id", "must be https"),
                         (f"https://{TOKEN}@{git.address}/links", "must not contain credentials")]:
        response = plan(one, "bad", {"Git": {"URL": url, "CA": git.ca.read_text()}})
        error = response.json()["message"]
        assert response.status == 400 and message in error and TOKEN not in error
    assert "certificate" in plan(one, "bad", {"Git": {"URL": git.url("links")}}).json()["message"]


def template(version, more=""):
    return f"""
x-drover:
  version: "{version}"
  upgrade_from: ">={version - 1}"
  questions:
    - {{variable: GREETING, required: true}}
    - {{variable: DB_PASSWORD, type: password, generate: 24}}
    {more}
services:
  app: {{{SLEEPER}, environment: {{VERSION: {version}, GREETING: $GREETING, DB_PASSWORD: $DB_PASSWORD}}}}
  extra: {{{SLEEPER}, profiles: [extra]}}
"""


def test_an_application_is_installed_and_upgraded(cluster, git):
    one, two, three = cluster
    git.commit("apps", {"templates/hello/config.yml": "name: Hello", "templates/hello/1/compose.yaml": template(1),
                        "templates/broken/config.yml": "name: [", "templates/broken/1/compose.yaml": "{"})
    plugin.run(one, "catalog", "add", "ours", git.url("apps"), "--ca", git.ca)
    listed = {each["Name"]: each["Error"] for each in two.api.get("/drover/templates?catalog=ours").json()["Templates"]}
    assert listed["hello"] == "" and "config.yml" in listed["broken"]

    install = ["app", "install", "ours/hello", "hello", "--resolve-image=never"]
    assert "GREETING" in plugin.error(two, *install, status=None)
    greeting = 'x"}, privileged: true, y: {"$DB_PASSWORD'
    plugin.run(two, *install, "--set", f"GREETING={greeting}", timeout=180)
    password = run_in(one, "hello_app", "echo $DB_PASSWORD")
    assert len(password) == 24 and run_in(one, "hello_app", 'echo "$GREETING"') == greeting
    assert "Privileged" not in json.dumps(inspect(one, "hello_app"))

    extra = "- {variable: EXTRA, type: boolean, default: true, profile: extra}\n    - {variable: SALT, generate: 16}"
    git.commit("apps", {"templates/hello/2/compose.yaml": template(2, extra),
                        "templates/hello/3/compose.yaml": template(3)})
    plugin.run(three, "catalog", "refresh", "ours")
    wait_until(lambda: stack(one, "hello")["Template"]["Upgrade"] == "3", 30)
    assert "upgrades only from >=2" in plugin.error(one, "app", "upgrade", "hello", "--resolve-image=never")
    out, err = plugin.run(three, "app", "upgrade", "hello", "--version=2", "--resolve-image=never", timeout=180)
    assert "create service hello_extra" in out and password not in out + err
    assert run_in(one, "hello_app", "echo $VERSION $DB_PASSWORD") == f"2 {password}"

    answers = plugin.drover(one, "app", "answers", "hello")
    plugin.run(one, "stack", "rollback", "hello", timeout=180)
    plugin.run(one, "app", "upgrade", "hello", "--version=2", "--resolve-image=never", timeout=180)
    assert "SALT=" in answers and plugin.drover(one, "app", "answers", "hello") == answers

    plugin.run(one, "catalog", "rm", "ours")
    deploy(one, "hello", "--set=GREETING=hi")
    assert run_in(one, "hello_app", "echo $GREETING $DB_PASSWORD") == f"hi {password}"
    assert all(password not in each.log() for each in cluster)


def test_every_shipped_template_has_a_valid_plan(one):
    shipped = one.api.get("/drover/templates?catalog=drover").json()["Templates"]
    assert len(shipped) >= 12
    examples = {"METRICS_ADDRESS": "192.0.2.1:9323", "USERS": "me:$2y$05$" + "a" * 53}
    for each in shipped:
        questions = one.api.get(f"/drover/templates/drover/{each['Name']}").json()["Questions"]
        answers = {asked["Variable"]: examples.get(asked["Variable"], "app.example.com")
                   for asked in questions if asked["Required"] and not asked["Default"] and not asked["Generated"]}
        response = plan(one, "app", {"Template": {"Catalog": "drover", "Name": each["Name"]}, "Variables": answers})
        assert response.status == 200, response.body
        assert not any(change["Unplaced"] for change in response.json()["Changes"]), response.body
        assert [warning for warning in response.json()["Warnings"] if "Landlock" not in warning] == []


def test_a_new_commit_deploys_the_current_image_of_a_tag(cluster, git):
    one = cluster[0]
    image = f"{one.host.address}:5000/moving"

    def release(number):
        dockerfile = f"FROM busybox\nENV BUILD={number}\n".encode()
        one.docker("build", "--tag", image, "-", input=dockerfile, env={"DOCKER_BUILDKIT": "0"})
        one.docker("push", "--quiet", image)
        file = f"services: {{app: {{{SLEEPER}}}}}".replace("busybox", f"'{image}'")
        git.commit("moving", {"compose.yaml": file, "main.c": str(number)})

    release(1)
    plugin.run(one, "stack", "deploy", "moving", "--git", git.url("moving"), "--ca", git.ca, "--poll=5s", timeout=180)
    release(2)
    await_revision(one, "moving", 2)
    assert run_in(one, "moving_app", "echo $BUILD") == "2"


def test_a_variable_that_a_commit_introduces_can_be_set(cluster, git):
    one = cluster[0]
    file = f"services: {{app: {{{SLEEPER}, environment: ['WHO=all']}}}}"
    git.commit("open", {"compose.yaml": file})
    deploy(one, "open", "--git", git.url("open"), "--ca", git.ca, "--poll=off")
    git.commit("open", {"compose.yaml": file.replace("all", "${WHO:-all}")})
    plugin.run(one, "stack", "sync", "open", timeout=180)
    deploy(one, "open", "--set=WHO=office")
    assert run_in(one, "open_app", "echo $WHO") == "office"
