"""How a stack selects its files where Compose offers no comparison: from Git, with kept variables, and in errors."""

import subprocess

import pytest
from harness import plugin
from harness.cluster import clustered
from harness.services import inspect
from harness.stacks import SLEEPER, compose_option, deploy, git_server, plan, remove_all, stack, write

TOKEN = "bot:t0ken-For-Git"
APP = f"services: {{app: {{{SLEEPER}}}}}"


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, compose_option()) as nodes:
        yield nodes


@pytest.fixture(scope="module")
def git(lab, tmp_path_factory):
    with git_server(lab.hosts[0], tmp_path_factory.mktemp("git")) as server:
        yield server


@pytest.fixture(autouse=True)
def nothing_left(cluster):
    yield
    remove_all(cluster[2])


def variables(node, service="site_app"):
    return sorted(inspect(node, service)["Spec"]["TaskTemplate"]["ContainerSpec"].get("Env", []))


def source(git, name, directory=""):
    return ["--git", git.url(name) + directory, "--ca", git.ca, "--poll=off"]


STAGED = {"compose.yaml": f"services: {{app: {{{SLEEPER}, env_file: '$STAGE.vars'}}, "
                          f"debug: {{{SLEEPER}, profiles: [debug]}}}}",
          "compose.override.yaml": "services: {app: {environment: [FILE=override]}}",
          "prod.yaml": "services: {app: {environment: [FILE=prod]}}",
          ".env": "COMPOSE_FILE=compose.yaml:prod.yaml\nSTAGE=a\n", "other.env": "STAGE=b\n",
          "a.vars": "VARS=a", "b.vars": "VARS=b", "c.vars": "VARS=c"}


def test_a_repository_selects_its_files_as_a_directory_does(one, git):
    git.commit("staged", {f"site/{path}": text for path, text in STAGED.items()})
    link = source(git, "staged", "#:site")
    deploy(one, "site", *link)
    assert variables(one) == ["FILE=prod", "VARS=a"]
    deploy(one, "site", "--set=STAGE=c")
    assert variables(one) == ["FILE=prod", "VARS=c"]

    deploy(one, "site", *link, "--unset=STAGE", "--include=c.vars",
           env={"COMPOSE_ENV_FILES": "other.env", "COMPOSE_PROFILES": "debug"})
    assert variables(one) == ["FILE=override", "VARS=b"]
    git.commit("staged", {"site/other.env": "STAGE=a\n"})
    plugin.run(one, "stack", "sync", "site", "--resolve-image=never", timeout=180)
    assert variables(one) == ["FILE=override", "VARS=a"]
    assert {each["Name"] for each in stack(one, "site")["Services"]} == {"site_app", "site_debug"}
    assert "site/c.vars" in one.api.get("/drover/stacks/site/files").json()["Files"]

    for flag in ("--include", "--env-file", "-f"):
        assert "does not exist in" in deploy(one, "site", *link, flag, "missing", status=1)[1]
    assert "needs the project's files" in deploy(one, "site", "--env-file=other.env", status=None)[1]


def test_a_kept_variable_selects_local_files(one, tmp_path):
    folder = write(tmp_path / "site", STAGED)
    deploy(one, "site", "--set=STAGE=b", cwd=folder)
    write(folder, {"b.vars": "VARS=changed"})
    deploy(one, "site", cwd=folder)
    assert variables(one) == ["FILE=prod", "VARS=changed"]
    deploy(one, "site", "--unset=STAGE", "--env-file=/dev/stdin", input=b"STAGE=c", cwd=folder)
    assert variables(one) == ["FILE=override", "VARS=c"]


def test_what_compose_would_skip_causes_a_warning(one, tmp_path):
    optional = f"services: {{app: {{{SLEEPER}, env_file: [{{path: '$STAGE.vars', required: false}}]}}}}"
    folder = write(tmp_path / "site", STAGED | {"compose.yaml": optional})
    assert "skipped" not in deploy(one, "site", cwd=folder)[1]
    warnings = deploy(one, "site", "--set=STAGE=b", "--dry-run", cwd=tmp_path)[1]
    assert "has only those of revision 1" in warnings and "the stack has no file b.vars" in warnings


def test_the_api_selects_files_that_are_sent_without_names(one):
    response = plan(one, "site", {"Files": STAGED | {".env": "COMPOSE_FILE=missing.yaml"}})
    assert response.status == 400 and "missing.yaml does not exist" in response.json()["message"]
    response = one.api.post("/drover/stacks/site/deploy?resolve-image=never", {"Files": STAGED})
    assert response.status == 200, response.body
    assert one.api.get("/drover/stacks/site/files").json()["ComposeFiles"] == ["compose.yaml", "prod.yaml"]


def test_errors_name_the_file_and_the_version_of_compose(one):
    def error(override):
        return plan(one, "site", {"Files": {"compose.yaml": APP, "compose.override.yaml": override}}).json()["message"]

    for each in ("services: [", "services: {}\nservices: {}", "- services"):
        assert "compose.override.yaml" in error(each)
    version = subprocess.check_output([compose_option().partition("=")[2], "version", "--short"], text=True).strip()
    assert f"this node's Compose {version} is too old" in error("services: {app: {key_of_the_future: 1}}")


def test_a_repository_may_use_sha256(one, git):
    (git.root / "modern").mkdir()
    git.git("modern", "init", "--object-format=sha256", "--initial-branch=main")
    commit = git.commit("modern", {"compose.yaml": APP})
    assert len(commit) == 64
    for ref in ("", f"#{commit}"):
        deploy(one, "site", *source(git, "modern", ref))
        assert stack(one, "site")["Git"]["Commit"] == commit


def test_a_token_follows_a_redirect_only_on_its_own_server(one, lab, git, tmp_path):
    git.commit("private.git", {"compose.yaml": APP})
    one.docker("secret", "create", "git-token", "-", input=TOKEN.encode())
    with git_server(lab.hosts[0], tmp_path, port=9444) as other:
        other.commit("private.git", {"compose.yaml": APP})
        write(git.root, {"private.git.auth": TOKEN, "private.redirect": git.url("private.git"),
                         "moved.redirect": other.url("private.git"), "loop.redirect": "/loop",
                         "both.pem": git.ca.read_text() + other.ca.read_text()})

        def attempt(name, status):
            return deploy(one, "site", "--git", git.url(name), "--ca", git.root / "both.pem", "--secret=git-token",
                          "--dry-run", status=status)

        assert "create service site_app" in attempt("private", 0)[0]
        assert f"redirects to another server, {other.url('private.git')}" in attempt("moved", 1)[1]
        assert "redirects too often" in attempt("loop", 1)[1]
        assert not (other.root / "requests.log").exists()
    assert TOKEN.partition(":")[2] not in one.log()
    one.docker("secret", "rm", "git-token")


def test_a_deploy_does_not_blank_a_variable_that_had_a_value(one, tmp_path):
    file = f"services: {{app: {{{SLEEPER}, environment: ['URL=$PASSWORD@$DOMAIN$NEVER']}}}}"
    write(tmp_path, {"compose.yaml": file, ".env": "DOMAIN=example.com\n"})
    deploy(one, "site", cwd=tmp_path, env={"PASSWORD": "hunter2"})
    (tmp_path / ".env").unlink()
    assert "revision 1 has a value for DOMAIN, PASSWORD, but" in deploy(one, "site", cwd=tmp_path, status=1)[1]
    assert variables(one) == ["URL=hunter2@example.com"]
    deploy(one, "site", "--unset=DOMAIN", cwd=tmp_path, env={"PASSWORD": ""})
    assert variables(one) == ["URL=@"]


def test_a_checkout_without_dotenv_does_not_fall_back_to_defaults(one, tmp_path):
    file = f"services: {{app: {{{SLEEPER}, environment: [PASSWORD, 'HOST=${{DOMAIN:-localhost}}']}}}}"
    write(tmp_path, {"compose.yaml": file, ".env": "DOMAIN=example.com\nPASSWORD=hunter2\n"})
    deploy(one, "site", cwd=tmp_path)
    (tmp_path / ".env").unlink()
    assert "has a value for DOMAIN, PASSWORD, but" in deploy(one, "site", cwd=tmp_path, status=1)[1]
    deploy(one, "site", cwd=write(tmp_path, {".env": "PASSWORD=hunter2\n"}))
    assert variables(one) == ["HOST=localhost", "PASSWORD=hunter2"]


def test_a_variable_that_a_rollback_has_dropped_is_not_blanked(one, tmp_path):
    deploy(one, "site", cwd=write(tmp_path, {"compose.yaml": APP}))
    write(tmp_path, {"compose.yaml": f"services: {{app: {{{SLEEPER}, environment: [KEY=$KEY]}}}}"})
    deploy(one, "site", "--set=KEY=hunter2", cwd=tmp_path)
    plugin.run(one, "stack", "rollback", "site", timeout=180)
    assert "revision 2 has a value for KEY" in deploy(one, "site", cwd=tmp_path, status=1)[1]


def test_a_forgotten_env_file_is_noticed(one, tmp_path):
    write(tmp_path, {"compose.yaml": f"services: {{app: {{{SLEEPER}, environment: [KEY]}}}}", "prod.env": "KEY=1\n"})
    deploy(one, "site", "--env-file=prod.env", cwd=tmp_path)
    assert "has a value for KEY" in deploy(one, "site", cwd=tmp_path, status=1)[1]
