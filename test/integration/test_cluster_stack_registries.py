"""Stacks whose images are in a registry that requires a login, or that fails."""

import base64
import json
import subprocess
from datetime import datetime

import pytest
from harness import plugin
from harness.engine import wait_until
from harness.stacks import QUICK, git_server, remove_all, run_in, stack, write
from test_cluster_rollouts import cluster  # noqa: F401
from test_cluster_service_reports import HTPASSWD, ask

pytestmark = pytest.mark.current_docker


class Registry:
    def __init__(self, node, folder):
        self.node, self.folder, self.host = node, folder, f"{node.host.address}:5443"
        self.client = plugin.with_plugin(node.direct)

    def change_login(self, user):
        """Only this user is accepted from now on."""
        write(self.folder, {"users": HTPASSWD.replace("user", user)})
        self.log_in(user)

    def log_in(self, user):
        auth = base64.b64encode(f"{user}:secret".encode()).decode()
        write(self.client.config_dir, {"config.json": json.dumps({"auths": {self.host: {"auth": auth}}})})

    def push(self, name, text):
        """Leaves the image only in the registry, and returns its name."""
        image = f"{self.host}/{name}"
        self.client.docker("build", "--quiet", f"--tag={image}", "-",
                           input=f"FROM busybox\nRUN echo {text} >/built".encode())
        self.client.docker("push", "--quiet", image)
        self.client.docker("rmi", image)
        return image


@pytest.fixture
def registry(one, tmp_path_factory):
    folder = tmp_path_factory.mktemp("registry")
    settings = {"version": "0.1", "storage": {"filesystem": {"rootdirectory": str(folder)}}, "http": {"addr": ":5443"},
                "auth": {"htpasswd": {"realm": "test", "path": str(folder / "users")}}}
    write(folder, {"registry.yml": json.dumps(settings)})
    registry = Registry(one, folder)
    registry.change_login("first")
    command = [*one.host.inside("net"), "docker-registry", "serve", folder / "registry.yml"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as server:
        try:
            wait_until(lambda: "UNAUTHORIZED" in ask(one.host, "http://127.0.0.1:5443/v2/")[0], what="the registry")
            yield registry
        finally:
            server.kill()
            remove_all(one)
            (registry.client.config_dir / "config.json").unlink()


def watched(image, more=""):
    return {"compose.yaml": f"""services:
  web: {{image: '{image}', init: true, command: sleep 1d, labels: [io.drover.image.watch=1s],
        deploy: {QUICK}{more}}}"""}


def await_text(node, text):
    wait_until(lambda: [stack(node, "shop")[each] for each in ("Revision", "State")] == [2, "deployed"], 90)
    assert run_in(node, "shop_web", "cat /built") == text


def test_new_credentials_reach_the_services_without_a_restart(one, registry, tmp_path):
    write(tmp_path, watched(registry.push("web:1", "old")))
    command = ("stack", "deploy", "shop", "--with-registry-auth")
    plugin.run(one, *command, cwd=tmp_path, timeout=180)
    running = one.docker("ps", "--quiet", "--filter=name=shop_web")

    registry.change_login("second")
    out, err = plugin.run(one, *command, cwd=tmp_path)
    assert "No changes" in out and f"Stored the credentials for {registry.host}" in err
    assert one.docker("ps", "--quiet", "--filter=name=shop_web") == running

    registry.log_in("first")
    assert "but yours cannot" in plugin.error(one, *command, cwd=tmp_path)
    registry.log_in("second")
    registry.push("web:1", "new")
    await_text(one, "new")


def test_the_watch_repeats_a_failed_pull(one, registry, tmp_path):
    image = registry.push("web:1", "old")
    plugin.run(one, "stack", "deploy", "shop", "--with-registry-auth", cwd=write(tmp_path, watched(image)), timeout=180)
    repository = registry.folder / "docker/registry/v2/repositories/web"
    registry.push("web:next", "newer")
    layers = (repository / "_layers").rename(tmp_path / "layers")
    tags = repository / "_manifests/tags"
    (tags / "next/current/link").replace(tags / "1/current/link")
    wait_until(lambda: "cannot pull it" in plugin.run(one, "doctor", status=None)[0], 60)
    assert stack(one, "shop")["Revision"] == 1
    layers.rename(repository / "_layers")
    await_text(one, "newer")


def test_a_build_from_git_gets_the_credentials_for_its_base_image(lab, one, registry, tmp_path):
    base = registry.push("base:1", "private")
    with git_server(lab.hosts[0], tmp_path, port=9445) as git:
        git.commit("shop", {
            "Dockerfile": f"ARG BASE={base}\nFROM $BASE\nRUN touch /new",
            "compose.yaml": f"services: {{web: {{build: ., init: true, command: sleep 1d, deploy: {QUICK}}}}}"})
        plugin.run(one, "stack", "deploy", "shop", "--git", git.url("shop") + "#main", "--ca", git.ca,
                   "--with-registry-auth", timeout=180)
        assert run_in(one, "shop_web", "cat /built") == "private"

        registry.change_login("second")
        registry.push("base:2", "renewed")
        (tmp_path / "empty").mkdir()
        _, err = plugin.run(one, "stack", "deploy", "shop", "--with-registry-auth", cwd=tmp_path / "empty")
        assert f"Stored the credentials for {registry.host}" in err
        git.commit("shop", {"Dockerfile": f"FROM {registry.host}/base:2"})
        plugin.run(one, "stack", "sync", "shop", timeout=180)
    assert run_in(one, "shop_web", "cat /built") == "renewed"


def test_an_expired_login_does_not_override_the_environments_credentials(one, registry, tmp_path):
    write(tmp_path, watched(registry.push("web:1", "old")))
    plugin.run(one, "registry", "add", registry.host, "--username=first", "--password-stdin", input=b"secret")
    try:
        plugin.run(one, "stack", "deploy", "shop", cwd=tmp_path, timeout=180)
        registry.log_in("expired")
        assert "but yours cannot" in plugin.error(one, "stack", "deploy", "shop", "--with-registry-auth", cwd=tmp_path)
    finally:
        plugin.run(one, "registry", "rm", registry.host)


def test_the_watch_pulls_an_image_that_does_not_fit_less_often(cluster, registry, tmp_path):  # noqa: F811
    one, image = cluster[0], registry.push("web:1", "old")
    write(tmp_path, watched(image, f", environment: ['constraint:node=={one.name}']"))
    plugin.run(one, "stack", "deploy", "shop", "--with-registry-auth", cwd=tmp_path, timeout=180)
    registry.push("web:next", "large; head -c 1000000 /dev/urandom >/ballast; echo large")
    one.direct.docker("builder", "prune", "--all", "--force")
    tags = registry.folder / "docker/registry/v2/repositories/web/_manifests/tags"
    # The classic store downloads a layer there.
    directory = one.direct.docker("info", "--format={{.DockerRootDir}}") + "/tmp"

    def failures():
        return [datetime.fromisoformat(each["time"]) for node in cluster for each in node.log_records()
                if "no space left" in each.get("reason", "") and each.get("image") == image]

    subprocess.run([*one.front, "mount", "-t", "tmpfs", "-o", "size=64k", "tmpfs", directory], check=True)
    try:
        (tags / "next/current/link").replace(tags / "1/current/link")
        wait_until(lambda: len(failures()) >= 4, 60, every=0.5)
        assert "no space left" in plugin.run(one, "doctor", status=None)[0]
    finally:
        subprocess.run([*one.front, "umount", directory], check=True)
    assert (failures()[3] - failures()[2]).total_seconds() >= 7
    await_text(one, "large")
