"""Clusters with overlay_networks off: each network is on the node that it was made on."""

import pytest

from harness.cluster import clustered, run_on
from harness.engine import wait_until


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, "--overlay-networks=off") as nodes:
        yield nodes


def test_a_container_goes_to_its_network(cluster, one, two):
    two.docker("network", "create", "backend")
    holder = next(each for each in cluster if each.direct.get("/networks/backend").status == 200)
    for number, via in enumerate(cluster):
        via.docker("create", "--net", "backend", "--name", f"web{number}", "busybox", "true")
        assert holder.has(f"web{number}")


def test_a_container_joins_networks_of_its_own_node(cluster, one, two, third):
    """Also one that every node has under the same name; of another node's it is told what to do."""
    far = "far"
    run_on(one, two, far)
    one.docker("network", "disconnect", "bridge", far)
    third.docker("network", "connect", "bridge", far)
    assert list(two.direct.get(f"/containers/{far}/json").json()["NetworkSettings"]["Networks"]) == [
        "bridge"
    ]
    one.docker("network", "create", "elsewhere")
    holder = next(each for each in cluster if each.direct.get("/networks/elsewhere").status == 200)
    assert holder is not two
    done = third.cli("network", "connect", "elsewhere", far)
    assert done.returncode == 1
    assert (
        f"network elsewhere is on node {holder.name} and container far on node {two.name}; create the "
        f"container with this network, or with the label io.drover.node={holder.name}"
    ) in done.stderr.decode()
    for name, container in (("nosuch", far), ("elsewhere", "nosuch"), ("nosuch", "nosuch")):
        answer = third.api.post(f"/networks/{name}/connect", {"Container": container})
        asked = {"Container": container}
        beside = two if container == far else holder
        engine = beside.direct.post(f"/networks/{name}/connect", asked)
        assert (answer.status, answer.message) == (engine.status, engine.message)


def test_published_ports_have_the_address_of_their_node(one, two):
    run_on(
        one, two, "server",
        ExposedPorts={"80/tcp": {}}, HostConfig={"PortBindings": {"80/tcp": [{"HostPort": "8080"}]}},
    )  # fmt: skip
    assert f"{two.host.address}:8080->80/tcp" in one.docker("ps", "--format", "{{.Ports}}")
    assert one.docker("port", "server", "80").startswith(f"{two.host.address}:8080")


def test_networks_of_swarm_mode_are_refused_with_what_to_do(cluster):
    for args in (["--driver", "overlay"], ["--scope", "swarm"], ["--driver", "overlay", "--attachable"]):
        done = cluster[0].cli("network", "create", *args, "wide")
        assert done.returncode == 1
        assert b"bridge driver" in done.stderr and b"swarm manager" not in done.stderr
    assert cluster[0].api.get("/networks/wide").status == 404


def test_other_nodes_check_a_container_at_its_published_port(cluster, one, two):
    for name, published in (("open", "8080:80"), ("private", "127.0.0.1:8081:80")):
        one.docker("run", "-d", "--init", "--name", name, f"--label=io.drover.node={two.name}", "-p", published,
                   "--label=io.drover.health.http=80/ready", "--label=io.drover.health.interval=500ms",
                   "busybox", "sh", "-c", "touch /tmp/ready; exec httpd -f -h /tmp")  # fmt: skip

    def health(name):
        return one.api.get(f"/containers/{name}/json").json()["State"]["Health"]

    def passed_by(name):
        return {each["Output"].split(":")[0] for each in health(name)["Log"] if each["ExitCode"] == 0}

    wait_until(lambda: len(passed_by("open")) == len(cluster), what=lambda: health("open"))
    wait_until(lambda: health("open")["Status"] == health("private")["Status"] == "healthy", what="healthy")
    assert len(passed_by("private")) == 1
    one.docker("exec", "open", "rm", "/tmp/ready")
    wait_until(lambda: health("open")["Status"] == "unhealthy", what="unhealthy")
