"""Runs `docker drover` through the real Docker CLI."""

import contextlib
import dataclasses
import json
import subprocess

from harness import toolchain
from harness.droverd import PLUGIN


def with_plugin(endpoint):
    """Returns the endpoint with a DOCKER_CONFIG that has the plugin, and Compose and Buildx if available."""
    directory = endpoint.config_dir.with_name("plugin-config")
    plugins = directory / "cli-plugins"
    if not plugins.exists():
        plugins.mkdir(parents=True)
        (plugins / "docker-drover").symlink_to(PLUGIN)
        if toolchain.IS_CURRENT:
            for name in ("docker-compose", "docker-buildx"):
                (plugins / name).symlink_to(toolchain.TOOLS / "cli-plugins" / name)
    return dataclasses.replace(endpoint, config_dir=directory)


def run(node, *args, status=0, **options):
    """Runs `docker drover ARGS`, and returns stdout and stderr as text. A `status` of None accepts any."""
    done = with_plugin(node.api).cli("drover", *args, **options)
    out, err = done.stdout.decode(), done.stderr.decode()
    print(f"$ docker drover {' '.join(map(str, args))}\n{out}{err}", end="")
    assert status in (None, done.returncode), f"exit status {done.returncode}: {out}{err}"
    return out, err


@contextlib.contextmanager
def started(node, *args):
    """Runs `docker drover ARGS` in the background, and yields its process."""
    with subprocess.Popen(["docker", "drover", *args], env=with_plugin(node.api).env()) as process:
        try:
            yield process
        finally:
            process.kill()


def drover(node, *args, **options):
    """Returns the stdout of run() without the last newline."""
    return run(node, *args, **options)[0].rstrip("\n")


def error(node, *args, status=1, **options):
    """Returns the stderr of a command that must fail."""
    return run(node, *args, status=status, **options)[1]


def rows(node, *args, **options):
    """Returns the objects that the command prints with --format json."""
    return [json.loads(line) for line in drover(node, *args, "--format", "json", **options).splitlines()]
