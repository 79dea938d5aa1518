"""The same project under `docker compose up` on a plain engine and under `docker drover stack deploy`, over a first
deploy and a changed one. What the containers see under Compose is the expected value, except where a test
names a difference that docs/guides/stacks.md describes."""

import dataclasses
import os
import random
import types

import pytest
from harness import plugin
from harness.cluster import clustered
from harness.endpoint import Endpoint
from harness.engine import wait_until
from harness.stacks import SLEEPER, compose_option, deploy, remove_all, write

pytestmark = pytest.mark.current_docker

NAME = "same"


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    """The last host of the lab stays a plain engine."""
    with clustered(types.SimpleNamespace(hosts=lab.hosts[:2]), workdir, config_dir, compose_option()) as nodes:
        yield nodes


class Side:
    """One way to run the project, with its own copy of the directory."""

    def __init__(self, endpoint, folder, project_label, service_label):
        self.endpoint, self.folder = endpoint, folder
        self.project_label, self.service_label = project_label, service_label
        folder.mkdir()

    def containers(self):
        """Returns the ID of the running container of each service."""
        lines = self.endpoint.docker("ps", f"--filter=label={self.project_label}={NAME}", "--format",
                                     '{{.Label "%s"}} {{.ID}}' % self.service_label).splitlines()
        found = dict(each.removeprefix(f"{NAME}_").split() for each in lines)
        assert len(found) == len(lines), lines
        return found

    def run(self, service, command):
        done = self.endpoint.cli("exec", self.containers()[service], "sh", "-c", command)
        return done.returncode, done.stdout.decode()


class Both:
    def __init__(self, node, engine, folder):
        self.node = node
        self.compose = Side(engine, folder / "compose", "com.docker.compose.project", "com.docker.compose.service")
        self.stack = Side(node.api, folder / "stack", "com.docker.stack.namespace", "com.docker.swarm.service.name")

    def write(self, files):
        for side in (self.compose, self.stack):
            write(side.folder, files)

    def paths(self, path):
        """Returns the path in each side's directory."""
        return [side.folder / path for side in (self.compose, self.stack)]

    def chmod(self, modes):
        for path, bits in modes.items():
            for each in self.paths(path):
                each.chmod(bits)

    def chown(self, user, *paths):
        for path in paths:
            for each in self.paths(path):
                os.chown(each, user, user)

    def link(self, path, target):
        for each in self.paths(path):
            each.unlink(missing_ok=True)
            each.symlink_to(target)

    def remove(self, path):
        for each in self.paths(path):
            each.unlink()

    def up(self, flags=(), shell=None):
        # A stack removes the services of a profile that is no longer enabled, and Compose leaves them running.
        self.compose.endpoint.cli("compose", "--project-name", NAME, "down")
        self.compose.endpoint.docker("compose", "--project-name", NAME, *flags, "up", "--detach",
                                     cwd=self.compose.folder, env=shell)
        deploy(self.node, NAME, *flags, cwd=self.stack.folder, env=shell)
        # As in swarm mode, the tasks of a removed service end after the command has returned.
        wait_until(lambda: self.stack.containers().keys() == self.compose.containers().keys(), 30,
                   what=self.stack.containers)

    def same(self, service, command):
        """Returns the output of a command that has the same result on both sides."""
        expected = self.compose.run(service, command)
        assert self.stack.run(service, command) == expected, f"{service}: {command}"
        return expected[1]

    def can(self, service, command):
        """Returns whether a command succeeds, which must be so on both sides or on neither."""
        return self.same(service, f"if ({command}) >/dev/null; then echo yes; fi") == "yes\n"

    def tree(self, service, directory):
        """Returns the names, types, modes, link targets and checksums below a directory."""
        return self.same(service, f"cd {directory} && find . -mindepth 1 -exec stat -c '%N %F %a' {{}} + | sort && "
                                  "find . -type f -exec md5sum {} + | sort")


@pytest.fixture
def both(one, lab, config_dir, tmp_path):
    yield Both(one, plugin.with_plugin(Endpoint(f"unix://{lab.hosts[2].socket}", config_dir)), tmp_path)
    remove_all(one)


def services(**keys):
    """Returns a Compose file whose services sleep, and have these further keys."""
    return "services:\n" + "".join(f"  {name}: {{{SLEEPER}, {more}}}\n" for name, more in keys.items())


def mode(name):
    return f"services: {{app: {{environment: {{MODE: {name}}}}}}}"


@dataclasses.dataclass
class Step:
    files: dict
    flags: tuple = ()
    shell: dict = None


SHOWN = 'environment: {A: "${A-unset}", B: "${B-unset}", C: "${C-unset}"}'
SELECTABLE = {"compose.yaml": services(app=SHOWN), "compose.override.yaml": mode("development"),
              "prod.yaml": mode("production"), "test.yaml": mode("test")}
PROFILES = {"compose.yaml": services(app=SHOWN, debug="profiles: [debug]", tools="profiles: [tools]")}

VARIABLES = {
    "compose_file": [
        Step(SELECTABLE | {".env": "COMPOSE_FILE=compose.yaml:prod.yaml\n"}),
        Step({}, shell={"COMPOSE_FILE": "compose.yaml,test.yaml", "COMPOSE_PATH_SEPARATOR": ","}),
        Step({}, flags=("-f", "compose.yaml"), shell={"COMPOSE_FILE": "compose.yaml:test.yaml"}),
        Step({".env": ""})],
    "compose_file_in_another_directory": [
        Step({".env": "COMPOSE_FILE=deploy/compose.yaml\nA=outer\n", "deploy/.env": "A=inner\nB=$A-inner\n",
              "deploy/compose.yaml": services(app=SHOWN)}),
        Step({}, flags=("--file", "deploy/compose.yaml"))],
    "profiles": [
        Step(PROFILES | {".env": "COMPOSE_PROFILES=debug\n"}),
        Step({}, flags=("--profile", "tools"), shell={"COMPOSE_PROFILES": "debug"}),
        Step({}, shell={"COMPOSE_PROFILES": "debug, tools"}),
        Step({}, shell={"COMPOSE_PROFILES": ""})],
    "env_files": [
        Step(SELECTABLE | {".env": "A=default\nC=default\nCOMPOSE_ENV_FILES=b.env\n", "b.env": "B=$A-b\n",
                           "a.env": "A=a\nB=a\nCOMPOSE_FILE=compose.yaml:prod.yaml\n"}),
        Step({}, flags=("--env-file", "a.env", "--env-file", "b.env"), shell={"COMPOSE_ENV_FILES": ".env"}),
        Step({}, shell={"COMPOSE_ENV_FILES": ".env,b.env"}),
        Step({}, flags=("--env-file", "/dev/null")),
        Step({}, shell={"COMPOSE_DISABLE_ENV_FILE": "true"})],
    "shell_variables": [
        Step({"compose.yaml": services(app=f"{SHOWN}, env_file: [app.env, .env]"),
              ".env": "\ufeffA=file\r\nexport B=\"build-${NUMBER:-dev}-$A\" # comment\r\nC='$NUMBER'\r\n",
              "app.env": "URL=postgres://app:${PASSWORD}@db\nINHERITED\n"},
             shell={"NUMBER": "42", "PASSWORD": "p$w \"'\\", "INHERITED": "two\nlines", "UNUSED": "1"}),
        Step({}, shell={"A": "shell", "PASSWORD": ""})],
    "variables_in_paths": [
        Step({"compose.yaml": "include: ['${STAGE}/more.yaml']\n"
                              "secrets: {key: {file: '${STAGE}/key'}}\nconfigs: {conf: {file: '${CONF}'}}\n"
                              + services(app="extends: {file: '${STAGE}/base.yaml', service: base}, secrets: [key], "
                                             "configs: [{source: conf, target: /run/secrets/conf}], "
                                             "volumes: ['${CONF}:/run/secrets/bound:ro'], "
                                             "env_file: [{path: '${STAGE}.env', required: false}]"),
              ".env": "STAGE=dev\nCONF=./${STAGE}/conf\n"}
             | {path: text for stage in ("dev", "prod") for path, text in {
                 f"{stage}.env": f"OPTIONAL={stage}\n", f"{stage}/key": f"key of {stage}\n",
                 f"{stage}/conf": f"conf of {stage}\n", f"{stage}/.env": "OWN=own\nSTAGE=ignored\n",
                 f"{stage}/base.yaml": "services: {base: {env_file: base.env}}",
                 f"{stage}/base.env": f"BASE={stage}\n", f"{stage}/own-{stage}.env": f"MORE={stage}\n",
                 f"{stage}/more.yaml": services(more="env_file: '${OWN}-${STAGE}.env'")}.items()}),
        Step({}, shell={"STAGE": "prod"})],
}


@pytest.mark.parametrize("case", VARIABLES)
def test_a_stack_has_the_variables_of_compose(both, case):
    for step in VARIABLES[case]:
        both.write(step.files)
        both.up(step.flags, step.shell)
        for service in both.compose.containers():
            assert "PATH=" in both.same(service, "env | grep -v ^HOSTNAME= | sort; grep -rs . /run/secrets | sort")


def test_pwd_is_the_directory_of_the_project(both):
    keys = "environment: {HERE: '${PWD}/www'}, env_file: '${PWD}/app.env', volumes: ['${PWD}/www:/www:ro']"
    both.write({"compose.yaml": services(app=keys), "app.env": "A=1\n", "www/index.html": "page"})
    both.up(shell={"PWD": str(both.compose.folder)})
    assert both.same("app", "echo $A; cat /www/index.html") == "1\npage"
    for side in (both.compose, both.stack):
        assert side.run("app", "echo $HERE")[1] == f"{side.folder}/www\n"


def test_read_only_content_has_the_same_files_modes_and_links(both):
    both.write({"compose.yaml": services(web="volumes: ['./www:/www:ro', './www/css:/etc/css:ro']"),
                "www/index.html": "first", "www/old.html": "old", "www/empty": "", "www/.gitkeep": "",
                "www/a name with spaces é": "1", "www/css/site.css": "css", "www/program": "echo ran",
                "www/disabled.sh": "#!/bin/sh", "www/private/key": "key",
                "www/photo": random.Random(1).randbytes(700_000)} | {f"www/many/{i}": str(i) for i in range(300)})
    for each in both.paths("www/nothing"):
        each.mkdir()
    both.chmod({"www/program": 0o755, "www/private": 0o750, "www/private/key": 0o600})
    both.link("www/current", "index.html")
    both.link("www/styles", "css")
    both.link("www/dangling", "missing")
    both.up()
    assert "./many/299" in both.tree("web", "/www") and "site.css" in both.tree("web", "/etc/css")
    assert both.can("web", "/www/program") and not both.can("web", "/www/disabled.sh")
    for command in ("touch /www/new", "echo >>/www/index.html", "rm /www/old.html", "touch /etc/css/new"):
        assert not both.can("web", command)

    both.write({"www/index.html": "second", "www/css/new.css": "new"})
    both.remove("www/old.html")
    both.link("www/current", "css/new.css")
    both.chmod({"www/program": 0o644, "www/disabled.sh": 0o755})
    both.up()
    assert "old.html" not in both.tree("web", "/www") and "new.css" in both.tree("web", "/etc/css")
    assert both.same("web", "cat /www/index.html /www/current") == "secondnew"
    assert both.can("web", "/www/disabled.sh") and not both.can("web", "/www/program")


def test_a_reader_sees_what_a_writer_writes(both):
    both.write({"compose.yaml": services(app="volumes: ['./static:/static']", web="volumes: ['./static:/www:ro']",
                                         nested="volumes: ['./static/live:/live:ro']"),
                "static/.gitignore": "*", "static/logo": "first", "static/old": "old", "static/edited": "shipped",
                "static/live/tool": "echo ran"})
    both.chmod({"static/live/tool": 0o750})
    both.link("static/current", "logo")
    both.up()
    assert both.can("app", "cd /static && echo upload >new && echo app >>edited && echo certificate >live/pem")
    assert both.same("web", "cat /www/new") == "upload\n" and both.same("nested", "cat /live/pem") == "certificate\n"
    assert both.tree("app", "/static") == both.tree("web", "/www")
    assert not both.can("web", "touch /www/x") and not both.can("nested", "touch /live/x")

    both.write({"static/logo": "second", "static/live/added": "added"})
    both.remove("static/old")
    both.up()
    assert both.tree("app", "/static") == both.tree("web", "/www")
    assert "added" in both.tree("nested", "/live")
    assert both.same("web", "cd /www && cat current edited new") == "secondshippedapp\nupload\n"


def test_a_user_other_than_root_has_the_same_access(both):
    both.write({"compose.yaml": services(app="user: '1000:1000', volumes: ['./data:/data', './conf:/conf:ro', "
                                             "'./uploads:/uploads', './token:/token:ro']"),
                "data/state": "shipped\n", "data/cache/.gitignore": "", "conf/private": "private", "token": "token"})
    for each in both.paths("uploads"):
        each.mkdir()
    both.chown(1000, "data", "data/state", "data/cache", "data/cache/.gitignore", "uploads", "conf/private", "token")
    both.chmod({"conf/private": 0o600, "token": 0o600})
    both.up()
    assert both.same("app", "id -u; cat /conf/private /token") == "1000\nprivatetoken"
    assert both.can("app", "cd /data && echo app >>state && mkdir made && echo 1 >cache/entry && echo 1 >/uploads/a")
    assert not both.can("app", "touch /conf/new")

    both.write({"data/later/file": "later\n", "token": "changed"})
    both.chown(1000, "data/later", "data/later/file")
    both.up()
    assert both.can("app", "cd /data && echo app >>later/file && touch later/new made/new && rm cache/entry")
    assert "./later/new" in both.tree("app", "/data") and "./a" in both.tree("app", "/uploads")
    assert both.same("app", "cat /data/state /token") == "shipped\napp\nchanged"


def test_a_single_file_is_read_only_in_a_stack(both):
    both.write({"compose.yaml": services(app="volumes: ['./start:/start', './empty:/empty']"),
                "start": "echo first", "empty": ""})
    both.chmod({"start": 0o755})
    both.up()
    assert both.same("app", "/start; stat -c '%F %a %s' /start /empty").startswith("first\n")
    both.write({"start": "echo second"})
    both.up()
    assert both.same("app", "/start") == "second\n"
    assert both.compose.run("app", "echo >>/start")[0] == 0 and both.stack.run("app", "echo >>/start")[0] != 0


def test_a_single_file_that_is_labeled_as_data_can_be_written(both):
    def project(version):
        return {"compose.yaml": services(app=f"environment: [VERSION={version}], volumes: ['./state:/state'], "
                                             "labels: [io.drover.data-files=/state]")}

    both.write(project(1) | {"state": "shipped\n"})
    both.up()
    assert both.can("app", "echo app >>/state")
    both.write(project(2))
    both.up()
    assert both.same("app", "echo $VERSION; cat /state") == "2\nshipped\napp\n"


def test_a_missing_directory_starts_empty_and_keeps_its_data(both):
    def project(version):
        return {"compose.yaml": services(app=f"environment: [VERSION={version}], volumes: ['./data:/data']")}

    both.write(project(1))
    both.up()
    assert both.tree("app", "/data") == "" and both.can("app", "echo row >/data/db")
    both.write(project(2))
    both.up()
    assert both.same("app", "echo $VERSION; cat /data/db") == "2\nrow\n"


def test_a_local_file_overwrites_live_data_in_a_stack_only_on_request(both):
    both.write({"compose.yaml": services(app="volumes: ['./data:/data']"), "data/.gitkeep": ""})
    both.up()
    assert both.can("app", "echo live >/data/app.db")
    both.write({"data/app.db": "local"})
    assert "app.db" in deploy(both.node, NAME, cwd=both.stack.folder, status=1)[1]
    assert both.stack.run("app", "cat /data/app.db") == (0, "live\n")
    deploy(both.node, NAME, "--use-local", "./data/app.db", cwd=both.stack.folder)
    assert both.same("app", "cat /data/app.db") == "local"
