"""The same project under `docker compose up` on a plain engine and under `docker drover stack deploy`, over a first
deploy and a changed one. What the containers see under Compose is the expected value."""

import dataclasses
import types

import pytest
from harness import plugin
from harness.cluster import clustered
from harness.endpoint import Endpoint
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

    def up(self, flags=(), shell=None):
        # A stack removes the services of a profile that is no longer enabled, and Compose leaves them running.
        self.compose.endpoint.cli("compose", "--project-name", NAME, "down")
        self.compose.endpoint.docker("compose", "--project-name", NAME, *flags, "up", "--detach",
                                     cwd=self.compose.folder, env=shell)
        deploy(self.node, NAME, *flags, cwd=self.stack.folder, env=shell)
        assert self.stack.containers().keys() == self.compose.containers().keys()

    def same(self, service, command):
        """Returns the output of a command that has the same result on both sides."""
        expected = self.compose.run(service, command)
        assert self.stack.run(service, command) == expected, f"{service}: {command}"
        return expected[1]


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
