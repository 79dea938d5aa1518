"""Compose replaces a container that holds something exclusive: a port with a volume, or a fixed address."""

import pytest

from harness.compose import Project
from harness.spanning import tidy

pytestmark = pytest.mark.current_docker

PROJECT = """
version: "2.4"
services:
  web:
    image: busybox
    command: sleep 1d
    init: true
    environment: [VERSION]
    ports: ["8080:80"]
    volumes: ["{volume}:/data"]
  fixed:
    image: busybox
    command: sleep 1d
    init: true
    networks:
      default: {{ipv4_address: 10.7.0.9}}
networks:
  default:
    ipam:
      config: [subnet: 10.7.0.0/24]
volumes:
  data:
"""


@pytest.mark.parametrize("volume", ["data", "./data"], ids=["volume", "bind"])
@pytest.mark.parametrize("program", [["docker", "compose"], ["docker-compose"]], ids=["current", "1.29"])
def test_containers_are_recreated_with_their_data_and_address(cluster, program, volume, tmp_path):
    def project(version):
        return Project(program, cluster[0].api, "site", tmp_path / "compose.yml", VERSION=version)

    (tmp_path / "compose.yml").write_text(PROJECT.format(volume=volume))
    project("1").run("up", "--detach")
    project("1").run("exec", "-T", "web", "touch", "/data/kept")
    project("2").run("up", "--detach")
    assert project("2").run("exec", "-T", "web", "sh", "-c", "echo $VERSION; ls /data").split() == ["2", "kept"]
    before = set(project("2").run("ps", "--quiet").split())
    project("2").run("up", "--detach", "--force-recreate")
    after = set(project("2").run("ps", "--quiet").split())
    assert len(after) == 2 and not before & after
    assert "10.7.0.9/24" in project("2").run("exec", "-T", "fixed", "ip", "address")
    project("2").run("down", "--volumes")
    tidy(cluster)
