"""Stacks with relative bind mounts while a cluster, or its client, is of the release that made each file a config."""

import os
import subprocess

import pytest
from harness.cluster import await_agreement, form
from harness.droverd import BINARY
from harness.engine import REPOSITORY, wait_until
from harness.stacks import SLEEPER, compose_option, deploy, run_in, write

RELEASE = "5ad94f35"
FILE = f"services: {{app: {{{SLEEPER}, volumes: ['./www:/www:ro', './data:/data']}}}}"


@pytest.mark.slow
def test_no_task_lacks_files_during_an_upgrade(start_node, tmp_path):
    released = subprocess.check_output([REPOSITORY / "test/build-commit", RELEASE], text=True).strip()
    nodes = [start_node(number, compose_option()) for number in (1, 2, 3)]
    one, _, old = nodes

    def restart(node, binary):
        node.stop()
        node.use(binary)
        node.start()

    def deploy_with_old_plugin():
        (tmp_path / "docker-drover").unlink(missing_ok=True)
        (tmp_path / "docker-drover").symlink_to(released)
        command = [tmp_path / "docker-drover", "drover", "stack", "deploy", "--resolve-image=never", "site"]
        return subprocess.run(command, cwd=site, env=os.environ | {"DOCKER_HOST": one.api.host}, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=180).stdout

    restart(old, released)
    form(nodes)
    site = write(tmp_path / "site", {"compose.yaml": FILE, "www/page": "first\n", "data/seed": "seed\n"})
    deploy(old, "site", cwd=site)
    run_in(one, "site_app", "echo live >/data/db")
    out, err = deploy(one, "site", cwd=site)
    assert out == "No changes.\n" and f"node {old.name} runs an earlier release" in err
    write(site, {"www/photo": os.urandom(600_000)})
    assert "upgrade that node first" in deploy(one, "site", cwd=site, status=1)[1]
    assert "upgrade the cluster" in deploy(old, "site", cwd=site, status=1)[1]

    restart(old, BINARY)
    await_agreement(nodes)
    wait_until(lambda: "earlier release" not in deploy(one, "site", "--dry-run", cwd=site, status=None)[1], 30)
    assert "./www does not exist or was not sent" in deploy_with_old_plugin()
    (site / "www/page").chmod(0o600)
    assert "./www/page gets its local mode" in deploy(one, "site", cwd=site, status=1)[1]
    (site / "www/page").chmod(0o644)
    deploy(one, "site", cwd=site)
    assert run_in(one, "site_app", "cat /www/page /data/seed /data/db; wc -c </www/photo").split() == [
        "first", "seed", "live", "600000"]
    write(site, {"data/seed": "changed\n"})
    assert "./www was not sent, and keeps the files" in deploy_with_old_plugin()
    assert run_in(one, "site_app", "cat /www/page /data/seed").split() == ["first", "changed"]

    restart(old, released)
    await_agreement(nodes)
    wait_until(lambda: "upgrade that node" in deploy(one, "site", "--dry-run", cwd=site, status=None)[1], 30)
    one.docker("stack", "rm", "site")
