"""Real programs from unchanged files: an application with PostgreSQL under writes, and a user's own Traefik."""

import contextlib
import itertools
import threading
from pathlib import Path

import pytest

from harness import standins
from harness.cluster import await_agreement, lose
from harness.compose import Project
from harness.engine import wait_until
from harness.services import await_update, cleaned
from harness.spanning import inside, tidy
from test_cluster_balance import ask

pytestmark = [pytest.mark.slow, pytest.mark.current_docker]

FILES = Path(__file__).parent / "compose/applications"


class Customer(threading.Thread):
    """Adds rows through one host, and remembers those that the database has confirmed."""

    def __init__(self, host):
        super().__init__()
        self.host, self.committed, self.done = host, set(), threading.Event()

    def get(self, script):
        url = f"http://{self.host.address}:8080/cgi-bin/{script}"
        return self.host.run("sh", "-c", f"curl -sfm3 '{url}' || true").split()

    def run(self):
        for number in map(str, itertools.count()):
            if self.done.wait(0.05):
                return
            if self.get(f"add?{number}") == [number]:
                self.committed.add(number)

    def check(self):
        """Waits until writes succeed again, and then finds every row."""
        count = len(self.committed)
        wait_until(lambda: len(self.committed) >= count + 5, 120, what="new rows")
        committed = set(self.committed)
        assert committed <= set(wait_until(lambda: self.get("list"), 60))

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.done.set()
        self.join()


def deploy(kind, node, compose, file, *options, **variables):
    if kind == "compose":
        Project(compose, node.api, "shop", file, **variables).run("up", "--detach", *options)
    else:
        node.docker("stack", "deploy", "--resolve-image", "never", "--compose-file", str(file), "shop", env=variables)


def holders(nodes, volume):
    return [node for node in nodes if node.direct.get(f"/volumes/{volume}").status == 200]


@contextlib.contextmanager
def removed_afterwards(nodes):
    with cleaned(nodes):
        yield
    tidy(nodes)


@pytest.mark.parametrize("kind", ["compose", "stack"])
def test_no_committed_row_disappears(three, kind, compose_v2):
    one, two, _ = three
    for program in (standins.nginx, standins.postgres, standins.redis):
        program(one, f"standin/{program.__name__}")
    with removed_afterwards(three):
        deploy(kind, one, compose_v2, FILES / "shop.yml", VERSION="1")
        (home,) = wait_until(lambda: holders(three, "shop_rows"), 60)
        others = [node for node in three if node is not home]
        with Customer(others[0].host) as customer:
            customer.check()
            wait_until(lambda: customer.get("visit"), 60, what="Redis")

            deploy(kind, two, compose_v2, FILES / "shop.yml", VERSION="2")
            if kind == "stack":
                await_update(one, "shop_db")
            customer.check()

            if kind == "stack":
                one.docker("service", "update", "--quiet", "--force", "shop_db")
            else:
                deploy(kind, two, compose_v2, FILES / "shop.yml", "--force-recreate", VERSION="2")
            customer.check()

            others[0].docker("node", "update", "--availability", "drain", home.name)
            report = ("node", "inspect", "--format", "{{.Status.Message}}", home.name)
            wait_until(lambda: "stay" in one.docker(*report) and "to be moved" not in one.docker(*report), 60)
            customer.check()
            others[0].docker("node", "update", "--availability", "active", home.name)

            home.host.cut()
            try:
                lose(home, others)
                if kind == "stack":
                    listed = ("service", "ps", "--no-trunc", "shop_db")
                    wait_until(lambda: "volume shop_rows is on node" in others[0].docker(*listed), 90)
            finally:
                home.host.mend()
                home.start()
            await_agreement(three, 30)
            customer.check()
            # A database that had started empty would have left a volume on another node.
            assert holders(three, "shop_rows") == [home] and len(holders(three, "shop_visits")) == 1


@pytest.mark.parametrize(("kind", "provider"), [("compose", "docker"), ("stack", "swarm")])
def test_traefik_finds_the_containers_of_all_hosts(three, kind, provider, compose_v2):
    one = three[0]
    standins.traefik(one, "traefik:v3")
    with removed_afterwards(three):
        deploy(kind, one, compose_v2, FILES / "traefik.yml", PROVIDER=provider)
        certificate = "openssl s_client -connect {}:443 -servername shop.example </dev/null 2>&1"
        for node in three:
            wait_until(lambda: "TRAEFIK DEFAULT CERT" in inside(node, "sh", "-c", certificate.format(node.host.address),
                                                                check=False), 120)  # fmt: skip
        for node, port in itertools.product(three, (80, 443)):

            def servers():
                responses = [ask(node, "shop.example", "/hostname", port=port) for _ in range(6)]
                return {body for status, body in responses if status == 200}

            wait_until(lambda: len(servers()) == 3, 60, what=f"three servers through {node.name}:{port}")
        assert all(any("shop" in each["Labels"].get("traefik.http.routers.shop.rule", "")
                       for each in node.direct.get("/containers/json").json()) for node in three)  # fmt: skip
