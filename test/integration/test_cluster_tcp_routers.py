"""TCP routers beside HTTPS routes, and in front of PostgreSQL."""

import pytest

from harness.cluster import clustered
from harness.engine import wait_until
from harness.plugin import drover
from harness.spanning import tidy
from test_cluster_balance import serve
from test_cluster_balance_protocols import by_tls


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, "--lb-entrypoints=web=80,websecure=443/tls,db=5432/tcp") as nodes:
        yield nodes


@pytest.fixture(autouse=True)
def _tidy(cluster):
    yield
    tidy(cluster)


def tls_router(name, host, port, entries="websecure"):
    router = f"traefik.tcp.routers.{name}"
    return {f"{router}.rule": f"HostSNI(`{host}`)", f"{router}.tls": "true", f"{router}.entrypoints": entries,
            f"traefik.tcp.services.{name}.loadbalancer.server.port": str(port)}  # fmt: skip


@pytest.mark.parametrize(("host", "server_name"), [("a.example", "a.example"), ("*.example", "*")])
def test_an_https_route_keeps_its_host(cluster, host, server_name):
    one = cluster[0]
    labels = {"io.drover.lb.site.host": host, "io.drover.lb.site.tls": "true", "io.drover.lb.site.port": "80"}
    site = serve(one, one, "site", labels | tls_router("closed", server_name, 81))
    wait_until(lambda: by_tls(one, "a.example") == f"{site}\n", 30)
    assert ("has the same host" in drover(one, "lb", "ls")) == (host == server_name)
