"""The API of current engines, in a cluster of the two hosts that have Engine 28."""

import json
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness.cluster import form, run_on
from harness.engine import wait_until
from harness.images import build, image_id, run_printing
from harness.spanning import tidy

pytestmark = pytest.mark.current_docker


def on(node):
    return ("--label", f"io.drover.node={node.name}")


@pytest.fixture
def modern(start_node):
    """A cluster of the two hosts with Engine 28: the classic store, and the containerd store."""
    nodes = [start_node(number) for number in (1, 2)]
    form(nodes)
    yield nodes
    tidy(nodes)


@pytest.mark.parametrize("version", ["1.41", "1.45", "1.47", "1.48", None])
def test_a_list_has_the_members_of_its_api_version(modern, version):
    path = f"/v{version or modern[0].direct.get('/version').json()['ApiVersion']}/containers/json?all=1"
    for node in modern:
        run_on(node, node, node.name, start=False, HostConfig={"Annotations": {"a": "b"}})
    listed = {each["Id"]: each for each in modern[0].api.get(path).json()}
    for node in modern:
        (expected,) = node.direct.get(path).json()
        del expected["Labels"]["drover.requested"]  # drover hides its own mark
        assert listed[expected["Id"]] == expected | {name: listed[expected["Id"]][name] for name in ("Node", "ImageID")}


def test_a_mounted_image_is_fetched_from_another_node(modern):
    one, two = modern
    build(one, "content:1", "mounted")
    mount = ("--mount", "type=image,source=content:1,target=/m")
    assert one.docker("run", "--rm", *on(two), *mount, "busybox", "cat", "/m/v") == "mounted"


def test_a_variant_of_another_platform_is_not_the_source(modern, lab):
    one, two = modern
    image = f"{lab.hosts[0].address}:5000/variants:1"
    native = build(one, image, "native")
    one.docker("push", "--quiet", image)
    one.direct.docker("rmi", image)
    two.direct.docker("import", "--platform", "linux/s390x", "-", image, input=bytes(1024))
    wait_until(lambda: one.api.get(f"/images/{image}/json").json().get("Architecture") == "s390x")
    assert run_printing(one, one, image) == "native"
    assert image_id(one.direct, image) == native


def test_networks_have_the_members_of_current_engines(modern):
    one, _ = modern
    one.direct.docker("network", "create", "own")
    one.docker("network", "create", "app")
    expected, actual = one.direct.get("/networks/own").json(), one.api.get("/networks/app").json()
    assert set(expected) <= set(actual) and actual["EnableIPv4"] is expected["EnableIPv4"]
    one.docker("network", "create", "--ipv4=false", "--ipv6", "six")
    shown = one.docker("run", "--rm", "--network", "six", "busybox", "ip", "-o", "address", "show", "eth0")
    assert "inet6 " in shown and "inet " not in shown


def test_events_come_as_a_json_sequence_on_request(modern):
    """API 1.52 introduced the media type, which RFC 7464 defines."""
    one, two = modern
    since = time.time()
    run_on(one, two, "far", start=False)
    path = f"/events?since={since:.3f}&until={time.time():.3f}"
    response = one.api.get(path, headers={"Accept": "application/json-seq"})
    assert response.header("Content-Type") == "application/json-seq"
    empty, *records = response.body.split(b"\x1e")
    assert empty == b"" and "create" in [json.loads(each)["Action"] for each in records]


def test_inspect_waits_for_a_container_that_starts_slowly(modern):
    """The engine holds the container's lock while it publishes these ports."""
    one, two = modern
    one.docker("create", "--init", "--name", "slow", *on(two), "--label", "io.drover.publish=host",
               "--publish", "18400-18649:18400-18649", "busybox", "sleep", "1d")  # fmt: skip
    with ThreadPoolExecutor() as pool:
        start = pool.submit(one.api.post, "/containers/slow/start", timeout=240)
        statuses = set()
        while not start.done():
            statuses.add(one.api.get("/containers/slow/json", timeout=240).status)
    assert start.result().status == 204 and statuses == {200}
