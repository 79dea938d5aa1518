"""What `docker swarm leave` removes from a node. Swarm mode removes its tasks and the swarm's networks."""

from harness.cluster import run_on
from harness.engine import wait_until
from harness.services import ask, await_running
from harness.spanning import address, networked, reaches

STACK = b"""
version: "3.8"
services:
  web:
    image: busybox
    init: true
    command: httpd -f -h /etc
    hostname: page
    ports: ["8080:80"]
    volumes: ["data:/data"]
volumes:
  data:
"""


def test_a_stack_deploys_again_after_the_last_node_has_left(start_node):
    node = start_node(1)
    run_on(node, node, "plain")
    for _ in range(2):
        node.init()
        node.docker("stack", "deploy", "--compose-file", "-", "site", input=STACK)
        await_running(node, "site_web", 1)
        wait_until(lambda: ask(node.host, f"http://{node.host.address}:8080/hostname") == ["page"])
        node.docker("swarm", "leave", "--force")
        assert node.direct.docker("ps", "--all", "--format", "{{.Names}}") == "plain"
        assert node.direct.docker("network", "ls", "--quiet", "--filter", "type=custom") == ""
        assert node.direct.docker("volume", "ls", "--quiet") == "site_data"


def test_new_nodes_get_the_addresses_of_removed_nodes(start_node):
    one, two = start_node(1), start_node(2)
    one.init()
    one.docker("network", "create", "--subnet", "10.77.0.0/29", "app")
    networked(one, one, "first")
    # The subnet has five addresses for containers, and each join is a new node.
    for _ in range(6):
        two.joined(one)
        networked(two, two, "second")
        wait_until(lambda: reaches(two, "second", address(one, "first")))
        removed = two.id()
        two.docker("rm", "--force", "second")
        two.docker("swarm", "leave", "--force")
        one.docker("node", "rm", "--force", removed)
