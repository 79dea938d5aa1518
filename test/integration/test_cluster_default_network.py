"""The setting `cluster_network: on`, with the newest and the oldest supported Docker CLI."""

import pytest

from harness.cluster import clustered
from harness.spanning import tidy
from test_cluster_clients import PATHS, SLEEP, client_of

pytestmark = pytest.mark.current_docker


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, "--cluster-network=on") as nodes:
        yield nodes


@pytest.mark.parametrize("version", PATHS)
def test_only_containers_that_name_no_network_join_the_cluster_network(cluster, version):
    cli = client_of(cluster[0], version)

    def networks(*options):
        container = cli.docker("run", "--detach", *options, *SLEEP)
        return list(cli.get(f"/containers/{container}/json").json()["NetworkSettings"]["Networks"])

    assert networks() == ["cluster"]
    assert networks("--network", "host") == ["host"]
    assert networks("--label", "io.drover.network=host") == ["bridge"]
    tidy(cluster)
