"""Compose files that people wrote for other proxies, as they are: each request gets where their documents say."""

import json
import subprocess
from pathlib import Path
from urllib.parse import urlsplit

import pytest
import yaml

from harness.cluster import clustered
from harness.engine import wait_until
from harness.spanning import inside, tidy

ENTRIES = "--lb-entrypoints=web=80,websecure=443/tls,ssh=2222/tcp"

# At each of its ports: the service, the port, and what was asked.
SERVE = r"""cat >/answer <<'END'
#!/bin/busybox sh
read -r first
while read -r line && [ "$line" != "$(printf '\r')" ]; do :; done
text="$NAME:PORT ${first% *}"
printf 'HTTP/1.1 200 OK\r\nContent-Length: %s\r\nConnection: close\r\n\r\n%s' "${#text}" "$text"
END
for port in $PORTS; do
  sed "s/PORT/$port/" /answer >/answer-$port; chmod +x /answer-$port; nc -ll -p $port -e /answer-$port &
done
wait"""


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, ENTRIES) as nodes:
        yield nodes


FILES = Path(__file__).parent / "compose/balancing"


def prepared(name):
    """The file with our servers in its containers, and its requests."""
    project = yaml.safe_load((FILES / f"{name}.yml").read_text())
    for service, given in project["services"].items():
        if "image" in given:
            continue
        own = {"NAME": service, "PORTS": " ".join(given["expose"])}
        asked = given.get("environment", {})
        if isinstance(asked, list):
            asked = dict(each.split("=", 1) for each in asked)
        given |= {"image": "busybox", "init": True, "environment": own | asked, "command": ["sh", "-c", SERVE.replace("$", "$$")]}
    return project, [each.split(" ", 2) for each in project.pop("x-requests")]


def ask(node, url):
    parts = urlsplit(url)
    port = parts.port or (443 if parts.scheme == "https" else 80)
    user = ("--user", f"{parts.username}:{parts.password}") if parts.username else ()
    target = f"{parts.scheme}://127.0.0.1:{port}{parts.path}" + (f"?{parts.query}" if parts.query else "")
    return inside(node, "curl", "--silent", "--insecure", "--include", "--http1.1", "--max-time", "5", *user,
                  "--header", f"Host: {parts.hostname}", target, check=False)  # fmt: skip


def await_answers(node, requests):
    """Until each is answered as it should be."""

    def wrong():
        found = []
        for url, status, *part in requests:
            answer = ask(node, url)
            if f" {status} " not in answer[:14] or not all(each.lower() in answer.lower() for each in part):
                found.append((url, status, part, answer))
        return found

    wait_until(lambda: not wrong(), 30, every=0.5, what=lambda: f"all answers: {wrong()}")
    problems = [(each["Name"], each["Problem"]) for each in node.api.get("/drover/balance").json()["Routes"] if each["Problem"]]
    assert not problems


@pytest.mark.parametrize("name", ["traefik", "nginx-proxy"])
def test_files_for_other_proxies_work(cluster, compose_v2, tmp_path, name):
    one, two, _ = cluster
    project, requests = prepared(name)
    (tmp_path / "compose.yml").write_text(json.dumps(project))
    up = one.cli("compose", "--project-name", "public", "up", "--detach", cwd=tmp_path)
    assert up.returncode == 0, up.stderr.decode()
    # By way of a host that was not asked for the containers.
    await_answers(two, requests)
    tidy(cluster)


def test_files_for_ranchers_balancers_work(cluster, tmp_path):
    one, two, _ = cluster
    project, requests = prepared("rancher/docker-compose")
    (tmp_path / "docker-compose.yml").write_text(json.dumps(project))
    (tmp_path / "rancher-compose.yml").write_text((FILES / "rancher/rancher-compose.yml").read_text())
    tool = [Path(__file__).parents[2] / "contrib/rancher-compose", "-p", "public"]
    subprocess.run([*tool, "up", "-d"], cwd=tmp_path, env=one.api.env(), check=True, timeout=90)
    await_answers(two, requests)
    subprocess.run([*tool, "rm", "--force"], cwd=tmp_path, env=one.api.env(), check=True, timeout=90)
    tidy(cluster)
