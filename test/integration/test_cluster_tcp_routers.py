"""TCP routers beside HTTPS routes, and in front of PostgreSQL."""

import pytest

from harness import standins
from harness.cluster import clustered
from harness.engine import wait_until
from harness.plugin import drover
from harness.spanning import tidy
from test_cluster_balance import serve
from test_cluster_balance_protocols import by_tls
from test_cluster_storage_postgres import IMAGE, SERVER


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


@pytest.mark.current_docker
def test_psql_reaches_its_database_by_name(cluster):
    one = cluster[0]
    standins.postgres(one, IMAGE)
    here = f"--label=io.drover.node={one.name}"
    for name in ("shop", "blog"):
        router = tls_router(name, f"{name}.example", 5432, "db,websecure")
        labels = [f"--label={key}={value}" for key, value in router.items()]
        one.docker("run", "-d", here, *labels, "--tmpfs=/data", "--tmpfs=/log",
                   f"--env=SERVER={SERVER.strip()} -c cluster_name={name}", IMAGE,
                   "sh", "-c", 'chown postgres /data /log; exec su postgres -c "export PATH=$PATH; $SERVER"')

    def reached(name, port):
        target = f"host={name}.example hostaddr=127.0.0.1 port={port} user=postgres sslmode=require connect_timeout=10"
        done = one.cli("run", "--rm", here, "--network=host", IMAGE, "psql", target, "-Atc", "SHOW cluster_name")
        return done.stdout.decode().strip()

    wait_until(lambda: all(reached(name, port) == name for port in (5432, 443) for name in ("shop", "blog")), 90)
    assert reached("other", 5432) == ""
