"""What the tests of `docker drover stack` and of catalogs share."""

import contextlib
import subprocess

from harness import plugin, toolchain
from harness.engine import REPOSITORY, wait_until

# Its tasks are stable at once and stop at once.
QUICK = "{update_config: {monitor: 1ms}}"
SLEEPER = f"image: busybox, init: true, command: sleep 1d, deploy: {QUICK}"


def compose_option():
    """Returns the flag that gives droverd the toolchain's Compose."""
    if toolchain.IS_CURRENT:
        return f"--compose-program={toolchain.TOOLS}/cli-plugins/docker-compose"
    folder = toolchain.CACHE / "trixie"
    subprocess.run([REPOSITORY / "contrib/fetch-debian", "trixie", "docker-compose", folder], check=True)
    return f"--compose-program={folder}/usr/libexec/docker/cli-plugins/docker-compose"


def buildx_option():
    """Returns the flag that gives droverd the toolchain's Buildx."""
    return f"--buildx-program={toolchain.TOOLS}/cli-plugins/docker-buildx"


def write(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content if isinstance(content, bytes) else content.encode())
    return folder


def deploy(node, name, *options, **more):
    """Returns stdout and stderr. The lab's busybox is in no registry."""
    return plugin.run(node, "stack", "deploy", name, "--resolve-image=never", *options, timeout=180, **more)


def plan(node, name, body):
    return node.api.post(f"/drover/stacks/{name}/deploy?dry-run=1&resolve-image=never", body)


def stack(node, name):
    return node.api.get(f"/drover/stacks/{name}").json()


def await_revision(node, name, number, state="deployed"):
    def is_there():
        return [stack(node, name).get(each) for each in ("Revision", "State")] == [number, state]

    wait_until(is_there, 90, what=lambda: stack(node, name))


def run_in(node, service, command):
    """Runs a shell command in a running task of the service."""
    wanted = f"label=com.docker.swarm.service.name={service}"
    found = wait_until(lambda: node.docker("ps", "--quiet", "--filter", wanted).split(), 60, what=service)
    return node.docker("exec", found[0], "sh", "-c", command)


def on_host(node, *command):
    """Runs the command with the host's own /run."""
    node.host.run(*node.host.inside("mount"), *command)


def remove_all(node):
    for each in node.api.get("/drover/stacks").json():
        response = node.api.call("DELETE", f"/drover/stacks/{each['Name']}", headers={"Drover-System": "true"},
                                 timeout=120)
        assert response.status == 204, response.body


class GitServer:
    def __init__(self, root, address):
        self.root, self.address, self.ca = root, address, root / "ca.pem"

    def url(self, name):
        return f"https://{self.address}/{name}"

    def git(self, name, *args):
        command = ["git", "-C", self.root / name, "-c", "user.name=test", "-c", "user.email=test@example.com", *args]
        return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()

    def commit(self, name, files):
        """Returns the commit's ID."""
        write(self.root / name, files)
        self.git(name, "init", "--initial-branch=main")
        self.git(name, "add", "--all")
        self.git(name, "commit", "--message=change")
        return self.git(name, "rev-parse", "HEAD")


@contextlib.contextmanager
def git_server(host, root, port=9443):
    """Serves the repositories below `root` over HTTPS, on a host of the lab."""
    address = f"{host.address}:{port}"
    command = [*host.inside("net"), REPOSITORY / "test/git-server", root, address]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as server:
        try:
            assert server.stdout.readline() == "ready\n"
            yield GitServer(root, address)
        finally:
            server.kill()
