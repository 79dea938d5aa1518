"""`docker compose up` with io.drover.update.order=start-first, and Compose containers that watch their image."""

import concurrent.futures
import contextlib
import json
import time

import pytest
from harness import plugin
from harness.cluster import await_agreement, await_engine_versions, await_voters, clustered
from harness.engine import wait_until
from harness.spanning import inside
from harness.stacks import QUICK, compose_option, git_server, remove_all, run_in, stack, write
from test_cluster_balance import ENTRIES, Clients, answering
from test_cluster_healing import only
from test_cluster_ports import ask_udp

pytestmark = pytest.mark.current_docker
SHOP = """
services:
  web:
    image: ${IMAGE:-busybox}
    init: true
    container_name: shop
    command: sh -c 'sleep 1; mkdir /w; echo $$VERSION $$(cat /built) >/w/index.html; exec ${SERVER:-httpd} -f -h /w'
    environment: [VERSION]
    ports: ["8080:80"]
    healthcheck: {test: "wget -qO- 127.0.0.1", interval: 200ms, retries: "${RETRIES:-100}"}
    labels:
      io.drover.update.order: start-first
      io.drover.lb.web.host: shop.example
      io.drover.lb.web.port: 80
"""


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, ENTRIES, compose_option(), "--webhook-listen=0.0.0.0:8099") as nodes:
        yield nodes


@pytest.fixture
def compose(cluster, tmp_path):
    def run(node, *args, **variables):
        done = plugin.with_plugin(node.api).cli("compose", "--project-name=shop", *args, env=variables, cwd=tmp_path,
                                                timeout=120)
        print(done.stderr.decode())
        return done

    write(tmp_path, {"compose.yaml": SHOP})
    yield run
    assert run(cluster[0], "down").returncode == 0
    assert containers(cluster[0]) == []


def containers(node):
    """Returns those that Compose sees, and the successors that the image watch has created."""
    def listed(condition):
        return node.docker("ps", "--all", "--format={{.Names}}", f"--filter={condition}").split()

    return sorted({*listed("name=shop.moving"), *listed("label=com.docker.compose.project=shop")})


def published(node):
    return inside(node, "curl", "--silent", "--max-time", "5", f"http://{node.host.address}:8080", check=False).strip()


def push(node, image, text):
    """Leaves the image only in the registry, as a CI server would."""
    node.direct.docker("build", "--quiet", "--tag=staged", "-", input=f"FROM busybox\nRUN echo {text} >/built".encode())
    node.direct.docker("tag", "staged", image)
    node.direct.docker("push", "--quiet", image)
    node.direct.docker("rmi", "staged", image)


def test_no_request_fails_and_a_broken_version_leaves_the_old_one(cluster, compose, tmp_path):
    one, two, third = cluster
    assert compose(one, "up", "--wait", VERSION="1").returncode == 0
    for node in cluster:
        wait_until(lambda: answering(node, "shop.example") == "1", 30, what="the first version")
    clients = [Clients(one, "shop.example", tmp_path)]
    try:
        assert compose(two, "up", "--detach", VERSION="2").returncode == 0
        assert [published(each) for each in cluster] == ["2"] * 3 and containers(third) == ["shop"]

        for _ in range(2):
            failed = compose(third, "up", "--detach", VERSION="3", SERVER="httpd -p 81", RETRIES="1")
            assert failed.returncode == 1 and b"is unhealthy, so the previous one keeps serving" in failed.stderr
        assert [published(each) for each in cluster] == ["2"] * 3

        assert compose(one, "up", "--detach", VERSION="4").returncode == 0
        assert [published(each) for each in cluster] == ["4"] * 3 and containers(third) == ["shop"]
    finally:
        answers = clients[0].end()
    assert set(answers) == {"200"}


def test_the_old_container_outlives_a_stop_and_the_removal_of_a_failed_one(one, compose):
    broken = {"VERSION": "2", "SERVER": "httpd -p 81", "RETRIES": "1"}
    assert compose(one, "up", "--wait", VERSION="1").returncode == 0
    assert compose(one, "up", "--detach", **broken).returncode == 1
    assert compose(one, "stop", **broken).returncode == 0
    assert one.docker("ps", "--quiet", "--filter=name=shop") == ""
    failed = compose(one, "start", **broken)
    assert failed.returncode == 1 and b"the previous one keeps serving" in failed.stderr
    wait_until(lambda: published(one) == "1", 30)
    assert compose(one, "rm", "--force", **broken).returncode == 0
    wait_until(lambda: containers(one) == ["shop"] and published(one) == "1", 30, what=lambda: containers(one))


def test_up_fails_if_its_new_container_is_removed(one, compose):
    assert compose(one, "up", "--wait", VERSION="1").returncode == 0
    with concurrent.futures.ThreadPoolExecutor() as pool:
        update = pool.submit(compose, one, "up", "--detach", VERSION="2", SERVER="httpd -p 81", RETRIES="1000")
        wait_until(lambda: len(one.docker("ps", "--quiet", "--filter=name=shop").split()) == 2, 30)
        one.docker("rm", "--force", "shop")
        assert update.result().returncode == 1
    wait_until(lambda: containers(one) == ["shop"] and published(one) == "1", 30, what=lambda: containers(one))


def test_the_name_means_the_old_container_until_the_new_one_is_ready(cluster, compose, tmp_path):
    one, two, _ = cluster
    held = SHOP.replace("sleep 1;", "[ $$VERSION = 1 ] || until [ -e /go ]; do sleep 0.1; done;")
    client = f"  client: {{image: busybox, init: true, command: sleep 1d, labels: [io.drover.node={two.name}]}}\n"
    write(tmp_path, {"compose.yaml": held + f"      io.drover.node: {two.name}\n" + client})

    def fetched():
        return {one.cli("exec", "shop-client-1", "wget", "-qO-", "shop").stdout.strip() for _ in range(4)}

    assert compose(one, "up", "--wait", VERSION="1", RETRIES="1000").returncode == 0
    with concurrent.futures.ThreadPoolExecutor() as pool:
        update = pool.submit(compose, one, "up", "--detach", VERSION="2", RETRIES="1000")
        wait_until(lambda: len(one.docker("ps", "--quiet", "--filter=name=shop").split()) == 3, 30)
        during = fetched()
        is_taken = one.cli("create", "--name=shop", "busybox").returncode == 1
        one.docker("exec", "shop", "touch", "/go")
        assert update.result().returncode == 0
    assert (during, is_taken, fetched()) == ({b"1"}, True, {b"2"})
    assert containers(one) == ["shop", "shop-client-1"]


@pytest.mark.parametrize("right, wrong", [("middlewares: local", "middlewares: locl"), ("shop.rule", "shop.rul"),
                                          ("shop.middlewares", "shop.middleware"), ("local.ipallow", "locl.ipallow")])
def test_a_container_that_would_lose_its_route_or_its_guard_does_not_take_over(one, compose, tmp_path, right, wrong):
    scaled = SHOP.replace("container_name: shop", "scale: 2")
    file = scaled.partition("      io.drover.lb")[0] + """      traefik.enable: "true"
      traefik.http.routers.shop.rule: Host(`shop.example`)
      traefik.http.routers.shop.middlewares: local
      traefik.http.middlewares.local.ipallowlist.sourcerange: 0.0.0.0/0
      traefik.http.services.shop.loadbalancer.server.port: 80
      io.drover.update.deadline: 8s
"""
    write(tmp_path, {"compose.yaml": file})
    assert compose(one, "up", "--wait", VERSION="1").returncode == 0
    wait_until(lambda: answering(one, "shop.example") == "1", 30)
    write(tmp_path, {"compose.yaml": file.replace(right, wrong)})
    failed = compose(one, "up", "--detach", VERSION="2")
    assert failed.returncode == 1 and b"would lose" in failed.stderr
    assert answering(one, "shop.example") == "1"
    write(tmp_path, {"compose.yaml": file.replace("routers.shop", "routers.renamed")})
    assert compose(one, "up", "--detach", VERSION="3").returncode == 0
    wait_until(lambda: answering(one, "shop.example") == "3", 30)


def test_a_container_that_would_lose_a_shared_middleware_does_not_take_over(one, compose, tmp_path):
    file = SHOP + """      traefik.enable: "true"
      traefik.http.routers.own.rule: Host(`own.example`)
      traefik.http.middlewares.office.ipallowlist.sourcerange: 0.0.0.0/0
      io.drover.update.deadline: 8s
  admin:
    image: busybox
    init: true
    command: sh -c 'echo admin >/tmp/index.html; exec httpd -f -h /tmp'
    labels:
      traefik.enable: "true"
      traefik.http.routers.admin.rule: Host(`admin.example`)
      traefik.http.routers.admin.middlewares: office
      traefik.http.services.admin.loadbalancer.server.port: 80
"""
    write(tmp_path, {"compose.yaml": file})
    assert compose(one, "up", "--wait", VERSION="1").returncode == 0
    wait_until(lambda: answering(one, "admin.example") == "admin", 30)
    write(tmp_path, {"compose.yaml": file.replace("office.ipallow", "ofice.ipallow")})
    failed = compose(one, "up", "--detach", VERSION="2")
    assert failed.returncode == 1 and b"another container uses" in failed.stderr
    assert answering(one, "admin.example") == "admin"


@pytest.mark.parametrize("right, wrong", [("web.port: 80", "web.port: 800"), ("8080:80", "8080:800")])
def test_a_container_with_one_wrong_port_does_not_take_over(one, compose, tmp_path, right, wrong):
    assert compose(one, "up", "--wait", VERSION="1").returncode == 0
    write(tmp_path, {"compose.yaml": SHOP.replace(right, wrong) + "      io.drover.update.deadline: 8s\n"})
    failed = compose(one, "up", "--detach", VERSION="2")
    assert failed.returncode == 1 and b"accepts no connections on port 800" in failed.stderr
    assert [published(one), answering(one, "shop.example")] == ["1", "1"]


def test_a_route_to_an_idle_port_can_be_added_but_cannot_replace_one_that_serves(one, compose, tmp_path):
    file = SHOP.replace('"8080:80"', '"8080:80", "9229:9229"') + "      io.drover.update.deadline: 8s\n"
    write(tmp_path, {"compose.yaml": file})
    assert compose(one, "up", "--wait", VERSION="1").returncode == 0
    file += "      io.drover.lb.debug.host: debug.example\n      io.drover.lb.debug.port: 9230\n"
    write(tmp_path, {"compose.yaml": file})
    assert compose(one, "up", "--detach", VERSION="2").returncode == 0
    write(tmp_path, {"compose.yaml": file.replace("web.port: 80", "web.port: 9229")})
    failed = compose(one, "up", "--detach", VERSION="3")
    assert failed.returncode == 1 and b"accepts no connections on port 9229" in failed.stderr
    assert answering(one, "shop.example") == "2"


def test_a_program_on_the_hosts_network_does_not_turn_off_the_check_of_routes(cluster, compose, tmp_path):
    one = cluster[0]
    file = SHOP.split("      io.drover.lb")[0] + f"""      io.drover.node: {one.name}
      io.drover.update.deadline: 8s
      traefik.enable: "true"
      traefik.http.routers.own.rule: Host(`own.example`)
"""
    one.stop()  # HAProxy keeps its ports for a while after its last route
    one.direct.docker("run", "--detach", "--init", "--name=proxy", "--network=host", "busybox", "httpd", "-f")
    try:
        one.start()
        await_agreement(cluster, 30)
        await_engine_versions(cluster)
        write(tmp_path, {"compose.yaml": file})
        assert compose(one, "up", "--wait", VERSION="1").returncode == 0
        wait_until(lambda: "another program listens" in plugin.drover(one, "lb", "ls"), 30)
        write(tmp_path, {"compose.yaml": file + "      traefik.http.routers.own.middlewares: auth@file\n"})
        failed = compose(one, "up", "--detach", VERSION="2")
        assert failed.returncode == 1 and b"lb_entrypoints empty" in failed.stderr
    finally:
        one.direct.docker("rm", "--force", "proxy")


def test_an_update_can_add_a_port_beside_an_existing_one(one, compose, tmp_path):
    assert compose(one, "up", "--wait", VERSION="1").returncode == 0
    write(tmp_path, {"compose.yaml": SHOP.replace('"8080:80"', '"8079:81", "8080:80"')})
    assert compose(one, "up", "--detach", VERSION="2").returncode == 0
    assert published(one) == "2"


def test_an_update_cannot_add_the_port_of_a_program_on_the_host(one, compose, tmp_path):
    assert compose(one, "up", "--wait", VERSION="1").returncode == 0
    write(tmp_path, {"compose.yaml": SHOP.replace('"8080:80"', '"8080:80", "5000:80"')})
    failed = compose(one, "up", "--detach", VERSION="2")
    assert failed.returncode == 1 and b"5000/tcp, which a program of the host uses" in failed.stderr
    assert published(one) == "1"


def test_a_udp_client_with_a_fixed_port_follows_each_update(cluster, compose, tmp_path):
    one, two, third = cluster
    write(tmp_path, {"compose.yaml": f"""services:
  web:
    image: busybox
    init: true
    volumes: ["/:/host:ro"]
    command: chroot /host socat UDP-RECVFROM:53,fork 'SYSTEM:read -r line; echo ${{VERSION:-}}'
    ports: ["5353:53/udp"]
    labels: {{io.drover.update.order: start-first, io.drover.node: {one.name}}}"""})
    for version in "123":
        assert compose(one, "up", "--detach", VERSION=version).returncode == 0
        wait_until(lambda: ask_udp(third, two.host.address, 5353) == version, 20)  # noqa: B023


def test_a_healthy_container_that_listens_only_on_loopback_does_not_take_over(one, compose, tmp_path):
    write(tmp_path, {"compose.yaml": SHOP + "      io.drover.update.deadline: 8s\n"})
    assert compose(one, "up", "--wait", VERSION="1").returncode == 0
    failed = compose(one, "up", "--detach", VERSION="2", SERVER="httpd -p 127.0.0.1:80")
    assert failed.returncode == 1 and b"accepts no connections on port 80" in failed.stderr
    assert published(one) == "1"


@pytest.mark.parametrize("address", ["", "0.0.0.0:"])
def test_an_update_keeps_the_address_families_of_a_published_port(cluster, compose, tmp_path, address):
    one, two, third = cluster
    file = SHOP.replace('"8080:80"', f'"{address}8080:80"') + f"      io.drover.node: {two.name}\n"
    write(tmp_path, {"compose.yaml": file})

    def over_ipv6(client, node):
        return inside(client, "curl", "-sgm5", f"http://[fd00:97::{node.host.number}]:8080", check=False).strip()

    with contextlib.ExitStack() as undo:
        for node in cluster:
            own = f"fd00:97::{node.host.number}/64", "dev", "eth0"
            node.host.run("ip", "address", "add", *own, "nodad")
            undo.callback(node.host.run, "ip", "address", "del", *own)
        forwarding = one.host.run("sysctl", "net.ipv6.conf.all.forwarding").replace(" ", "").strip()
        one.host.run("sysctl", "net.ipv6.conf.all.forwarding=1")
        undo.callback(one.host.run, "sysctl", forwarding)
        # The engine has the port for the first and the third container, and droverd for the second.
        for version in "123":
            assert compose(one, "up", "--wait", VERSION=version).returncode == 0
            wait_until(lambda: published(one) == version, 30)
            for client, node in (third, two), (two, two), (third, one):
                wait_until(lambda: over_ipv6(client, node) == ("" if address else version), 10, what=node.name)


@pytest.mark.parametrize(("more", "message"), [
    ("    volumes: [/srv/db:/db]\n", "io.drover.update.shared-data"),
    ("      io.drover.update.deadline: soon\n", "io.drover.update.deadline")])
def test_what_cannot_overlap_is_refused_before_anything_stops(one, compose, tmp_path, more, message):
    assert compose(one, "up", "--wait", VERSION="1").returncode == 0
    write(tmp_path, {"compose.yaml": SHOP + more})
    refused = compose(one, "up", "--detach", VERSION="2")
    assert refused.returncode == 1 and message in refused.stderr.decode() and published(one) == "1"


def test_a_container_follows_its_image(cluster, compose, tmp_path):
    one, two, third = cluster
    image = f"{one.host.address}:5000/followed:1"
    push(one, image, "old")
    write(tmp_path, {"compose.yaml": SHOP + f"      io.drover.image.watch: 1s\n      io.drover.node: {two.name}\n"})
    assert compose(one, "up", "--wait", VERSION="1", IMAGE=image).returncode == 0
    push(one, image, "new")
    wait_until(lambda: published(third) == "1 new" and containers(one) == ["shop"], 60, what=lambda: containers(one))
    updated = one.docker("inspect", "--format={{.Id}}", "shop")
    assert compose(one, "up", "--wait", VERSION="1", IMAGE=image).returncode == 0
    assert one.docker("inspect", "--format={{.Id}}", "shop") == updated


def push_for_two_platforms(node, repository, text):
    """Pushes an index whose images have /built with the text and their architecture. Both have the same programs."""
    registry = f"{node.host.address}:5000"
    staged = node.direct.docker("create", "busybox", "true")
    files = node.direct.cli("export", staged).stdout
    node.direct.docker("rm", staged)
    manifests = []
    for architecture in ("amd64", "386"):
        name = f"{registry}/{repository}:{architecture}"
        node.direct.docker("import", f"--platform=linux/{architecture}", "-", "imported", input=files)
        node.direct.docker("build", "--quiet", f"--platform=linux/{architecture}", "--tag", name, "-",
                           input=f"FROM imported\nRUN echo {text} {architecture} >/built".encode())
        node.direct.docker("push", "--quiet", name)
        node.direct.docker("rmi", name, "imported")
        descriptor = node.direct.get(f"/distribution/{name}/json").json()["Descriptor"]
        manifests.append(descriptor | {"platform": {"os": "linux", "architecture": architecture}})
    kind = "application/vnd.docker.distribution.manifest.list.v2+json"
    index = json.dumps({"schemaVersion": 2, "mediaType": kind, "manifests": manifests})
    node.host.run("curl", "-sf", "-XPUT", f"-HContent-Type: {kind}", "--data-binary", index,
                  f"http://{registry}/v2/{repository}/manifests/1")


@pytest.mark.parametrize("number", [0, 1], ids=["classic", "containerd"])
def test_the_watch_keeps_a_containers_platform(cluster, compose, tmp_path, number):
    one, repository = cluster[0], f"foreign{number}"
    push_for_two_platforms(one, repository, "old")
    more = f"      io.drover.image.watch: 1s\n      io.drover.node: {cluster[number].name}\n    platform: linux/386\n"
    write(tmp_path, {"compose.yaml": SHOP + more})
    assert compose(one, "up", "--wait", VERSION="1", IMAGE=f"{one.host.address}:5000/{repository}:1").returncode == 0
    assert published(one) == "1 old 386"
    push_for_two_platforms(one, repository, "new")
    assert wait_until(lambda: (text := published(one)).startswith("1 new") and text, 60) == "1 new 386"
    wait_until(lambda: containers(one) == ["shop"], 60)


def test_compose_recreates_nothing_after_an_update_on_both_image_stores(cluster, compose, tmp_path):
    one, two, third = cluster
    image = f"{one.host.address}:5000/both-stores:1"

    def push_own(text):
        """The containerd store would pull an image incompletely that begins with a layer of its busybox."""
        dockerfile = f"FROM scratch\nWORKDIR /both\nCOPY --from=busybox /bin /bin\nRUN echo {text} >/built"
        one.direct.docker("build", "--tag", image, "-", input=dockerfile.encode())
        one.direct.docker("push", image)
        one.direct.docker("rmi", image)

    def await_update(name):
        wait_until(lambda: one.cli("exec", name, "cat", "/built").stdout == b"new\n", 60)

    push_own("old")
    write(tmp_path, {"compose.yaml": "services:\n" + "".join(
        f"  {name}: {{image: '{image}', init: true, command: sleep 1d, "
        f"labels: [io.drover.image.watch=1s, io.drover.node={node.name}]}}\n"
        for name, node in (("classic", third), ("containerd", two)))})
    assert compose(one, "up", "--wait").returncode == 0
    one.docker("pause", "shop-containerd-1")  # The watch leaves it alone.
    push_own("new")
    await_update("shop-classic-1")
    one.docker("unpause", "shop-containerd-1")
    await_update("shop-containerd-1")
    assert b"Recreate" not in compose(one, "up", "--wait").stderr


def test_a_failed_update_does_not_make_compose_downgrade_another_service(cluster, compose, tmp_path):
    one = cluster[0]
    variables = {"VERSION": "1", "IMAGE": f"{one.host.address}:5000/two-users:1"}
    push(one, variables["IMAGE"], "old")
    picky = """  picky:
    image: ${IMAGE}
    init: true
    command: sh -c 'grep old /built && sleep 1d'
    profiles: [later]
    labels: [io.drover.image.watch=1s]
"""
    write(tmp_path, {"compose.yaml": SHOP + "      io.drover.image.watch: 1s\n" + picky})
    assert compose(one, "--profile=later", "up", "--wait", **variables).returncode == 0
    try:
        one.docker("pause", "shop-picky-1")  # The watch leaves it alone.
        push(one, variables["IMAGE"], "new")
        wait_until(lambda: published(one) == "1 new" and containers(one) == ["shop", "shop-picky-1"], 60)
        one.docker("unpause", "shop-picky-1")
        wait_until(lambda: any("the tag keeps the new image" in each.log() for each in cluster), 60)
        assert compose(one, "up", "--wait", **variables).returncode == 0 and published(one) == "1 new"
    finally:
        compose(one, "--profile=later", "down")


@pytest.mark.parametrize("availability", ["drain", "pause"])
def test_the_watch_waits_while_a_task_has_no_node(cluster, tmp_path, availability):
    one, two, _ = cluster
    image = f"{one.host.address}:5000/unplaced:{availability}"
    push(one, image, "old")
    write(tmp_path, {"compose.yaml": f"""services:
  web: {{image: '{image}', init: true, command: sleep 1d, labels: [io.drover.image.watch=1s],
         deploy: {{update_config: {{monitor: 1ms}}, placement: {{constraints: [node.hostname=={two.name}]}}}}}}"""})
    try:
        plugin.run(one, "stack", "deploy", "app", cwd=tmp_path, timeout=180)
        one.docker("node", "update", f"--availability={availability}", two.name)
        push(one, image, "new")
        wait_until(lambda: any(each.get("image") == image and "app_web has no node" in each.get("reason", "")
                               for node in cluster for each in node.log_records()), 60)
        assert stack(one, "app")["Revision"] == 1
        one.docker("node", "update", "--availability=active", two.name)
        wait_until(lambda: [stack(one, "app")[each] for each in ("Revision", "State")] == [2, "deployed"], 90)
        assert run_in(one, "app_web", "cat /built") == "new"
    finally:
        one.docker("node", "update", "--availability=active", two.name)
        remove_all(one)


def test_a_container_that_stops_first_keeps_its_address_and_outlives_a_broken_image(cluster, compose, tmp_path):
    one = cluster[0]
    image = f"{one.host.address}:5000/stopping:1"
    push(one, image, "old")
    # The containerd store of the second node would pull these images incompletely.
    more = f"      io.drover.node: {one.name}\n"
    write(tmp_path, {"compose.yaml": SHOP.replace("update.order: start-first", "image.watch: 1s") + more})
    assert compose(one, "up", "--wait", VERSION="1", IMAGE=image).returncode == 0
    address = "inspect", "--format={{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}", "shop"
    first = one.docker(*address)
    push(one, image, "new")
    wait_until(lambda: published(one) == "1 new" and containers(one) == ["shop"], 60, what=lambda: containers(one))
    assert one.docker(*address) == first

    def failures():
        return sum(each.log().count("the new container exited") for each in cluster)

    earlier = failures()
    push(one, image, "broken >/w; echo")
    wait_until(lambda: failures() > earlier, 60)
    wait_until(lambda: published(one) == "1 new" and containers(one) == ["shop"], 30, what=lambda: containers(one))
    assert compose(one, "up", "--wait", VERSION="1", IMAGE=image).returncode == 0 and published(one) == "1 new"


def test_an_image_that_never_listens_replaces_no_container_even_after_a_restart(cluster, compose, tmp_path):
    one = cluster[0]
    image = f"{one.host.address}:5000/interrupted:1"
    push(one, image, "old")
    lines = SHOP.replace("update.order: start-first", "image.watch: 1s").splitlines()
    lines.append("      io.drover.update.deadline: 15s")
    write(tmp_path, {"compose.yaml": "\n".join(each for each in lines if "healthcheck" not in each)})
    assert compose(one, "up", "--wait", VERSION="1", IMAGE=image).returncode == 0
    old = one.docker("inspect", "--format={{.Id}}", "shop")
    push(one, image, "; mkfifo /built #")  # The container waits for that file, and never starts its server.
    wait_until(lambda: one.docker("ps", "--quiet", "--filter=name=shop.moving"), 60)
    for node in cluster:
        node.stop()
    for node in cluster:
        node.start()
    wait_until(lambda: any("cleaned up after an interrupted move" in each.log() for each in cluster), 120)
    wait_until(lambda: any("accepts no connections on port 80" in each.log() for each in cluster), 120)
    wait_until(lambda: published(one) == "1 old" and containers(one) == ["shop"], 30, what=lambda: containers(one))
    assert one.docker("inspect", "--format={{.Id}}", "shop") == old


def test_a_build_that_was_not_pushed_is_not_undone(cluster, compose, tmp_path):
    one = cluster[0]
    variables = {"VERSION": "1", "IMAGE": f"{one.host.address}:5000/fixed:1"}
    push(one, variables["IMAGE"], "old")
    write(tmp_path, {"compose.yaml": SHOP + "      io.drover.image.watch: 1s\n    build: .\n",
                     "Dockerfile": "FROM busybox\nRUN echo hotfix >/built"})
    assert compose(one, "up", "--wait", "--build", **variables).returncode == 0
    wait_until(lambda: any("keeps the image that Compose has built" in each.log() for each in cluster), 60)
    assert compose(one, "up", "--wait", **variables).returncode == 0 and published(one) == "1 hotfix"
    push(one, variables["IMAGE"], "after-the-hotfix")
    wait_until(lambda: published(one) == "1 after-the-hotfix" and containers(one) == ["shop"], 60)


@pytest.mark.parametrize("number", range(2), ids=["classic", "containerd"])
def test_a_tag_that_moves_back_is_followed(cluster, compose, tmp_path, number):
    one = cluster[0]
    image = f"{one.host.address}:5000/reverted:{number}"
    for text in ("first", "second"):  # as Compose labels the images that it builds in CI
        push(one, image + text, f"{text} >/built\nLABEL com.docker.compose.service=web\nRUN echo {text}")

    def point_at(text):
        one.direct.docker("pull", image + text)
        one.direct.docker("tag", image + text, image)
        one.direct.docker("push", image)
        one.direct.docker("rmi", image + text, image)

    point_at("second")
    more = f"      io.drover.image.watch: 1s\n      io.drover.node: {cluster[number].name}\n"
    write(tmp_path, {"compose.yaml": SHOP + more})
    assert compose(one, "up", "--wait", VERSION="1", IMAGE=image).returncode == 0
    point_at("first")
    wait_until(lambda: published(one) == "1 first" and containers(one) == ["shop"], 60, what=lambda: containers(one))


def test_a_report_does_not_block_the_update_and_a_failure_blocks_every_service(cluster, compose, tmp_path):
    one = cluster[0]
    variables = {"VERSION": "1", "IMAGE": f"{one.host.address}:5000/shared:1"}
    push(one, variables["IMAGE"], "old")
    watch = f"io.drover.image.watch: 1s, io.drover.node: {one.name}"
    watched = SHOP + "".join(f"      {each}\n" for each in watch.split(", "))
    write(tmp_path, {"compose.yaml": watched + "      io.drover.image.action: notify\n"})
    assert compose(one, "up", "--wait", **variables).returncode == 0
    push(one, variables["IMAGE"], "reported")
    wait_until(lambda: any("can be updated to " + variables["IMAGE"] in each.log() for each in cluster), 60)
    write(tmp_path, {"compose.yaml": watched})
    assert compose(one, "up", "--wait", **variables).returncode == 0
    wait_until(lambda: published(one) == "1 reported" and containers(one) == ["shop"], 60)

    worker = f"  worker: {{image: '${{IMAGE}}', init: true, command: sleep 1d, labels: {{{watch}}}}}\n"
    write(tmp_path, {"compose.yaml": watched + worker})
    assert compose(one, "up", "--wait", **variables).returncode == 0

    def failures():
        return sum(each.log().count("failed to update a container") for each in cluster)

    earlier = failures()
    one.docker("pause", "shop-worker-1")  # The watch could otherwise update the worker first.
    push(one, variables["IMAGE"], "broken >/w; echo")
    wait_until(lambda: failures() > earlier, 60)
    one.docker("unpause", "shop-worker-1")
    time.sleep(8)  # for an update of the worker, which must not come
    assert compose(one, "up", "--wait", **variables).returncode == 0 and published(one) == "1 reported"


def test_a_container_with_an_inline_config_is_left_to_compose(cluster, compose, tmp_path):
    one = cluster[0]
    image = f"{one.host.address}:5000/configured:1"
    push(one, image, "old")
    more = "      io.drover.image.watch: 1s\n    configs: [own]\nconfigs: {own: {content: inline}}\n"
    write(tmp_path, {"compose.yaml": SHOP + more})
    assert compose(one, "up", "--wait", VERSION="1", IMAGE=image).returncode == 0
    assert compose(one, "run", "--rm", "web", "true", VERSION="1", IMAGE=image).returncode == 0
    push(one, image, "new")
    wait_until(lambda: any("has copied configs or secrets" in each.log() for each in cluster), 60)
    assert published(one) == "1 old"
    assert compose(one, "up", "--wait", VERSION="1", IMAGE=image).returncode == 0
    assert published(one) == "1 new" and one.docker("exec", "shop", "cat", "/own") == "inline"


def test_a_stack_follows_its_image_or_only_tells_of_it(cluster, tmp_path):
    one, two, _ = cluster
    image = f"{one.host.address}:5000/stacked:1"
    push(one, image, "old")
    common = f"image: '{image}', init: true, command: sleep 1d, deploy: {QUICK}"
    write(tmp_path, {"compose.yaml": f"""services:
  follows: {{{common}, labels: [io.drover.image.watch=1s]}}
  tells: {{{common}, labels: [io.drover.image.watch=1s, io.drover.image.action=notify]}}"""})
    try:
        plugin.run(one, "stack", "deploy", "site", cwd=tmp_path, timeout=180)
        push(one, image, "new")
        wait_until(lambda: [stack(two, "site")[each] for each in ("Revision", "State")] == [2, "deployed"], 60)
        wait_until(lambda: any("service site_tells" in each.log() for each in cluster), 30, what="the notification")
        assert [run_in(two, "site_" + each, "cat /built") for each in ("follows", "tells")] == ["new", "old"]

        # A new process knows only the revisions.
        plugin.run(two, "stack", "rollback", "site", timeout=180)
        for node in cluster:
            node.stop()
        told = sum(each.log().count("service site_tells") for each in cluster)
        for node in cluster:
            node.start()
        wait_until(lambda: sum(each.log().count("service site_tells") for each in cluster) > told, 60)
        push(one, image, "newer")
        wait_until(lambda: [stack(two, "site").get(each) for each in ("Revision", "State")] == [4, "deployed"], 60)
        assert run_in(two, "site_follows", "cat /built") == "newer"
    finally:
        remove_all(one)


def test_a_new_service_does_not_update_another_one_with_its_image(cluster, tmp_path):
    one = cluster[0]
    image = f"{one.host.address}:5000/added:1"
    service = f"{{image: '{image}', init: true, command: sleep 1d, deploy: {QUICK}}}"
    try:
        for text, services in ("old", f"db: {service}"), ("new", f"db: {service}, dump: {service}"):
            push(one, image, text)
            write(tmp_path, {"compose.yaml": f"services: {{{services}}}"})
            plugin.run(one, "stack", "deploy", "--resolve-image=changed", "app", cwd=tmp_path, timeout=180)
        assert [run_in(one, "app_" + each, "cat /built") for each in ("db", "dump")] == ["old", "new"]
    finally:
        remove_all(one)


def test_a_stack_is_rolled_back_from_an_image_that_fails(cluster, tmp_path):
    one = cluster[0]
    images = {each: f"{one.host.address}:5000/trio-{each}:1" for each in ("web", "api", "mail")}
    for image in images.values():
        push(one, image, "old")
    common = "init: true, command: sh -c 'grep -v broken /built && sleep 1d', labels: [io.drover.image.watch=1s]"
    rolls_back = "{update_config: {monitor: 4s, failure_action: rollback}, rollback_config: {monitor: 1ms}}"
    write(tmp_path, {"compose.yaml": f"""services:
  web: {{image: '{images["web"]}', {common}, deploy: {rolls_back}}}
  api: {{image: '{images["api"]}', {common}, deploy: {QUICK}}}
  worker: {{image: '{images["mail"]}', {common}, restart: on-failure}}
  mail: {{image: '{images["mail"]}', {common}, deploy: {{update_config: {{monitor: 4s}}}}}}"""})

    def pushed(service, text, *revision):
        push(one, images[service], text)
        wait_until(lambda: tuple(stack(one, "trio")[each] for each in ("Revision", "State")) == revision, 90)

    try:
        plugin.run(one, "stack", "deploy", "trio", cwd=tmp_path, timeout=180)
        pushed("web", "broken", 3, "deployed")
        pushed("api", "new", 4, "deployed")
        assert [run_in(one, "trio_" + each, "cat /built") for each in images] == ["old", "new", "old"]

        pushed("mail", "broken", 6, "deployed")
        assert run_in(one, "trio_mail", "cat /built") == "old"
        pushed("api", "newer", 7, "deployed")
        pushed("mail", "new", 8, "deployed")
        assert [run_in(one, "trio_" + each, "cat /built") for each in images] == ["old", "newer", "new"]
    finally:
        remove_all(one)


def test_the_watch_keeps_a_good_image_beside_a_failing_service_and_can_leave_a_bare_tag(cluster, tmp_path):
    one = cluster[0]
    image = f"{one.host.address}:5000/bare:1"
    push(one, image, "old")
    write(tmp_path, {"ok/file": "", "compose.yaml": f"""services:
  web: {{image: '{image}', init: true, command: sh -c 'grep -v broken /built && sleep 1d',
        labels: [io.drover.image.watch=20s],
        deploy: {{update_config: {{monitor: 4s}}, placement: {{constraints: [node.hostname=={one.name}]}}}}}}
  worker: {{image: busybox, init: true, command: sh -c 'while test -e /ok/file; do sleep 1; done; exit 1',
           volumes: ["{tmp_path}/ok:/ok:ro"], deploy: {QUICK}}}"""})

    def await_revision(*revision):
        wait_until(lambda: tuple(stack(one, "bare")[each] for each in ("Revision", "State")) == revision, 150,
                   what=lambda: plugin.drover(one, "stack", "history", "bare"))
        return run_in(one, "bare_web", "cat /built")

    try:
        plugin.run(one, "stack", "deploy", "bare", "--resolve-image=never", cwd=tmp_path, timeout=180)
        push(one, image, "broken")
        # The running image is pinned, the new one fails, and the stack is rolled back.
        assert await_revision(4, "deployed") == "old"
        (tmp_path / "ok/file").unlink()
        push(one, image, "new")
        wait_until(lambda: len(plugin.drover(one, "stack", "history", "bare").split("deployed")) == 5, 150,
                   what=lambda: plugin.drover(one, "stack", "history", "bare"))
        assert stack(one, "bare")["Revision"] == 5 and run_in(one, "bare_web", "cat /built") == "new"
    finally:
        remove_all(one)


def test_a_commit_does_not_install_an_image_that_is_only_reported(lab, one, tmp_path):
    image = f"{one.host.address}:5000/reported:1"
    push(one, image, "old")

    def files(version):
        return {"compose.yaml": f"""services:
  db: {{image: '{image}', init: true, command: sleep 1d, deploy: {QUICK},
       labels: [io.drover.image.watch=1h, io.drover.image.action=notify]}}
  web: {{image: '{image}', init: true, command: sleep {version}d, deploy: {QUICK}}}"""}

    with git_server(lab.hosts[0], tmp_path, port=9445) as git:
        git.commit("held", files(1))
        try:
            plugin.run(one, "stack", "deploy", "held", "--git", git.url("held") + "#main", "--ca", git.ca, "--poll=5s",
                       timeout=180)
            push(one, image, "new")
            git.commit("held", files(2))
            wait_until(lambda: [stack(one, "held")[each] for each in ("Revision", "State")] == [2, "deployed"], 90)
            assert [run_in(one, "held_" + each, "cat /built") for each in ("db", "web")] == ["old", "new"]
            plugin.run(one, "stack", "sync", "held", timeout=180)
            assert run_in(one, "held_db", "cat /built") == "new"
        finally:
            remove_all(one)


def test_an_incomplete_image_is_neither_copied_nor_taken_for_the_new_one(cluster, compose, tmp_path):
    one, two, third = cluster
    image = f"{one.host.address}:5000/incomplete:1"
    # The containerd store gets the base layer uncompressed, and then skips it in a pull.
    base = "uncompressed >/base\nRUN echo"
    one.direct.docker("build", "--quiet", "--tag=base", "-", input=b"FROM busybox\nRUN echo uncompressed >/base")
    one.docker("run", "--rm", f"--label=io.drover.node={two.name}", "base", "true")
    push(one, image, base + " old")
    two.direct.docker("pull", image)
    if json.loads(two.direct.docker("image", "inspect", image))[0]["RootFS"].get("Layers"):
        pytest.skip("this engine pulls every layer")
    run = "run", "--rm", f"--label=io.drover.node={third.name}", image, "true"
    assert "has pulled it incompletely" in two.cli(*run).stderr.decode()
    two.docker("pull", image)
    two.docker(*run)

    more = f"      io.drover.image.watch: 1s\n      io.drover.node: {two.name}\n"
    write(tmp_path, {"compose.yaml": SHOP + more})
    assert compose(one, "up", "--wait", VERSION="1", IMAGE=image).returncode == 0
    push(one, image, base + " new")
    wait_until(lambda: any("pulled its image incompletely" in each.log() for each in cluster), 60)
    assert published(one) == "1 old"
    assert compose(one, "up", "--wait", VERSION="1", IMAGE=image).returncode == 0
    assert published(one) == "1 new"


def test_a_failed_migration_holds_back_the_stack_and_does_not_run_again(cluster, tmp_path):
    one = cluster[0]
    image, other = (f"{one.host.address}:5000/{each}:1" for each in ("migrated", "beside"))
    for each in (image, other):
        push(one, each, "old")
    common = "init: true, labels: [io.drover.image.watch=1s]"
    write(tmp_path, {"compose.yaml": f"""services:
  api: {{image: '{other}', {common}, command: sleep 1d, deploy: {QUICK}}}
  migrate: {{image: '{image}', {common}, command: grep -v broken /built, restart: 'no'}}
  web: {{image: '{image}', {common}, command: sleep 1d, deploy: {QUICK},
        depends_on: {{migrate: {{condition: service_completed_successfully}}}}}}"""})

    def await_revision(*revision):
        wait_until(lambda: tuple(stack(one, "app")[each] for each in ("Revision", "State")) == revision, 90)
        return [run_in(one, "app_" + each, "cat /built") for each in ("api", "web")]

    try:
        plugin.run(one, "stack", "deploy", "app", cwd=tmp_path, timeout=180)
        push(one, image, "broken")
        assert await_revision(2, "failed") == ["old", "old"]
        push(one, other, "new")
        wait_until(lambda: any("job app_migrate has not completed" in each.log() for each in cluster), 30)
        push(one, image, "new")
        assert await_revision(4, "deployed") == ["new", "new"]
    finally:
        remove_all(one)


def test_the_watch_does_not_roll_back_after_a_step(one, tmp_path):
    image = f"{one.host.address}:5000/stepped:1"
    push(one, image, "old")
    common = f"image: '{image}', init: true, labels: [io.drover.image.watch=1s]"
    write(tmp_path, {"compose.yaml": f"""services:
  migrate: {{{common}, command: 'true', restart: 'no'}}
  web: {{{common}, command: sh -c 'grep -v broken /built && sleep 1d', deploy: {{update_config: {{monitor: 4s}}}}}}"""})
    try:
        plugin.run(one, "stack", "deploy", "app", cwd=tmp_path, timeout=180)
        push(one, image, "broken")
        wait_until(lambda: [stack(one, "app")[each] for each in ("Revision", "State")] == [2, "failed"], 90)
    finally:
        remove_all(one)


def test_a_service_whose_file_names_a_digest_is_not_watched(one, tmp_path):
    name = f"{one.host.address}:5000/by-digest"
    push(one, name + ":latest", "old")
    digest = one.api.get(f"/distribution/{name}:latest/json").json()["Descriptor"]["digest"]
    common = f"init: true, command: sleep 1d, labels: [io.drover.image.watch=1s], deploy: {QUICK}"
    images = {"bare": f"{name}@{digest}", "tagged": f"{name}:latest@{digest}", "follows": name}
    write(tmp_path, {"compose.yaml": "services:\n" + "".join(
        f"  {service}: {{image: '{image}', {common}}}\n" for service, image in images.items())})

    def is_old(service):
        return digest in one.api.get("/services/" + service).json()["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"]

    try:
        one.docker("stack", "deploy", "--detach", "-c", tmp_path / "compose.yaml", "pinned")
        push(one, name + ":latest", "new")
        wait_until(lambda: not is_old("pinned_follows"), 60)
        push(one, name + ":latest", "newer")  # the check before it has then reached every service
        newer = one.api.get(f"/distribution/{name}:latest/json").json()["Descriptor"]["digest"]
        wait_until(lambda: newer in one.docker("service", "inspect", "pinned_follows"), 90)
        assert is_old("pinned_bare") and is_old("pinned_tagged")
    finally:
        one.docker("stack", "rm", "pinned")


@pytest.mark.parametrize("name", ["watched", "pinned", "unpinned"])
def test_the_watch_does_not_undo_the_rollback_of_a_service(cluster, name):
    one = cluster[0]
    image, watched = f"{one.host.address}:5000/undone:{name}", name == "watched"
    push(one, image, "old")
    one.docker("service", "create", "--quiet", f"--name={name}", "--init", "--update-monitor=1ms",
               "--container-label=io.drover.image.watch=1s", "--rollback-monitor=1ms", image, "sleep", "1d")

    def update_state():
        return one.api.get(f"/services/{name}").json().get("UpdateStatus", {}).get("State")

    try:
        if watched:
            push(one, image, "bad")
            wait_until(lambda: update_state() == "completed", 60)
        else:  # The service has another tag while its own one moves, so no check comes before the rollback.
            push(one, image + "-next", "bad")
            digest = one.api.get(f"/distribution/{image}-next/json").json()["Descriptor"]["digest"]
            other = f"{image}-next@{digest}" if name == "pinned" else "busybox"
            one.docker("service", "update", "--quiet", "--no-resolve-image", f"--image={other}", name)
            for command in (("pull", image + "-next"), ("tag", image + "-next", image), ("push", image)):
                one.direct.docker(*command)
        one.docker("service", "rollback", "--quiet", name)
        if watched:
            for node in cluster:
                node.stop()
            for node in cluster:
                node.start()
        wait_until(lambda: any(f"service {name} was rolled back" in each.log() for each in cluster), 60,
                   what=lambda: one.api.get(f"/services/{name}").body)
        assert run_in(one, name, "cat /built") == "old"
        push(one, image, "new")
        wait_until(lambda: update_state() == "completed", 60)
        assert run_in(one, name, "cat /built") == "new"
    finally:
        one.docker("service", "rm", name)


def test_a_container_keeps_its_fixed_address_on_a_network_of_the_engine(one, compose, tmp_path):
    image = f"{one.host.address}:5000/fixed:1"
    push(one, image, "old")
    one.direct.docker("network", "create", "--subnet=192.168.78.0/24", "lan")
    write(tmp_path, {"compose.yaml": f"""services:
  web: {{image: '{image}', container_name: shop, init: true, command: sleep 1d, labels: [io.drover.image.watch=1s],
        networks: {{lan: {{ipv4_address: 192.168.78.26}}}}}}
networks: {{lan: {{external: true}}}}"""})
    assert compose(one, "up", "--wait").returncode == 0
    push(one, image, "new")
    wait_until(lambda: containers(one) == ["shop"] and one.cli("exec", "shop", "cat", "/built").stdout == b"new\n", 60)
    assert "192.168.78.26" in one.docker("exec", "shop", "ip", "address")


@pytest.mark.parametrize("order", ["start-first", "stop-first"])
@pytest.mark.parametrize("command, serves",
                         [("up --wait", "1 gated"), ("start", "1 gated"), ("stop", ""), ("down", "")])
def test_a_command_during_an_update_cancels_it(cluster, compose, tmp_path, order, command, serves):
    one, two, _ = cluster
    variables = {"VERSION": "1", "IMAGE": f"{one.host.address}:5000/canceled:{order}-{command.split()[0]}",
                 "RETRIES": "1000"}
    push(one, variables["IMAGE"], "old")
    # A container of the new image never serves if it starts while the gate is closed.
    gate = "sh -c 'grep -q gated /built && [ -e /gate/closed ] && touch /held && sleep 1d; "
    file = SHOP.replace("start-first", order).replace("sh -c '", gate) + f"""      io.drover.image.watch: 1s
      io.drover.node: {two.name}
    volumes: ["{tmp_path}/gate:/gate:ro"]
"""
    write(tmp_path, {"compose.yaml": file, "gate/closed": ""})
    assert compose(one, "up", "--wait", **variables).returncode == 0

    def logged(text):
        return sum(each.log().count(text) for each in cluster)

    failures, cancellations = logged("failed to update a container"), logged("a client has acted")
    push(one, variables["IMAGE"], "gated")
    [successor] = wait_until(lambda: one.docker("ps", "--quiet", "--filter=name=shop.moving").split(), 60)
    wait_until(lambda: one.cli("exec", successor, "ls", "/held").returncode == 0, 30)
    (tmp_path / "gate/closed").unlink()
    assert compose(one, *command.split(), **variables).returncode == 0
    if command == "start" and order == "start-first":  # Compose has nothing to start.
        assert published(one) == "1 old"
        return
    assert one.cli("inspect", successor).returncode == 1
    wait_until(lambda: logged("a client has acted") > cancellations, 30)
    wait_until(lambda: published(one) == serves, 60, what=lambda: published(one))
    running = ["shop"] if serves else []
    wait_until(lambda: one.docker("ps", "--format={{.Names}}", "--filter=name=shop").split() == running, 30)
    assert logged("failed to update a container") == failures


@pytest.mark.parametrize("command, serves", [("up --wait", "2 new"), ("down", "")])
def test_a_command_waits_for_an_update_that_is_taking_over(cluster, compose, tmp_path, command, serves):
    one, two, _ = cluster
    image = f"{one.host.address}:5000/waited:{command.split()[0]}"
    push(one, image, "old")
    # The old container notes its stop, and stays until the engine kills it.
    lingering = SHOP.replace("exec ${SERVER:-httpd} -f -h /w", 'trap "touch /stopping" TERM; httpd -h /w; '
                             "while true; do sleep 0.2; done")
    more = f"      io.drover.image.watch: 1s\n      io.drover.node: {two.name}\n    stop_grace_period: 8s\n"
    write(tmp_path, {"compose.yaml": lingering + more})
    assert compose(one, "up", "--wait", VERSION="1", IMAGE=image).returncode == 0
    push(one, image, "new")
    wait_until(lambda: two.direct.cli("exec", "shop", "ls", "/stopping").returncode == 0, 60)
    assert compose(one, *command.split(), VERSION="2", IMAGE=image).returncode == 0
    assert published(one) == serves and containers(one) == (["shop"] if serves else [])


def test_a_container_that_was_stopped_for_an_update_survives_a_prune_and_is_not_revived(cluster, compose, tmp_path):
    one, two, _ = cluster
    variables = {"VERSION": "1", "IMAGE": f"{one.host.address}:5000/pruned:1", "RETRIES": "1000"}
    push(one, variables["IMAGE"], "old")
    more = f"      io.drover.node: {two.name}\n    restart: always\n"
    write(tmp_path, {"compose.yaml": SHOP.replace("update.order: start-first", "image.watch: 1s") + more})
    assert compose(one, "up", "--wait", **variables).returncode == 0

    def policy():
        return two.direct.docker("inspect", "--format={{.HostConfig.RestartPolicy.Name}}", "shop")

    push(one, variables["IMAGE"], "; mkfifo /built #")  # The container waits for that file.
    [successor] = wait_until(lambda: one.docker("ps", "--quiet", "--filter=name=shop.moving").split(), 60)
    one.docker("container", "prune", "--force")
    assert policy() == "unless-stopped"
    one.docker("kill", successor)
    wait_until(lambda: published(one) == "1 old", 60, what=lambda: containers(one))
    assert policy() == "always"

    push(one, variables["IMAGE"], "again; mkfifo /built #")
    [successor] = wait_until(lambda: one.docker("ps", "--quiet", "--filter=name=shop.moving").split(), 60)
    one.docker("rm", "--force", successor)
    wait_until(lambda: published(one) == "1 old", 60, what=lambda: containers(one))
    assert policy() == "always"


def test_doctor_warns_until_the_watch_can_read_its_registry(cluster, compose, tmp_path):
    one = cluster[0]
    variables = {"VERSION": "1", "IMAGE": f"{one.host.address}:5000/unread:1"}
    one.docker("tag", "busybox", variables["IMAGE"])
    write(tmp_path, {"compose.yaml": SHOP + "      io.drover.image.watch: 1s\n      io.drover.image.action: notify\n"})
    assert compose(one, "up", "--wait", **variables).returncode == 0

    def warns(node):
        return f"cannot check for a new image {variables['IMAGE']}" in node.api.get("/drover/doctor").body.decode()

    wait_until(lambda: all(warns(each) for each in cluster), 60)
    push(one, variables["IMAGE"], "published")
    wait_until(lambda: not warns(one), 120)


def test_an_update_continues_after_a_restart_of_the_containers_node(cluster, compose, tmp_path):
    one = cluster[0]
    leader = one.docker("node", "ls", "--format={{.ManagerStatus}} {{.Hostname}}").partition("Leader ")[2].split()[0]
    other = next(each for each in cluster[1:] if each.name != leader)
    variables = {"VERSION": "1", "IMAGE": f"{one.host.address}:5000/continued:1", "RETRIES": "1000"}
    push(one, variables["IMAGE"], "old")
    more = f"      io.drover.node: {other.name}\n"
    write(tmp_path, {"compose.yaml": SHOP.replace("update.order: start-first", "image.watch: 1s") + more})
    assert compose(one, "up", "--wait", **variables).returncode == 0
    push(one, variables["IMAGE"], "; mkfifo /built #")  # The container waits for that file.
    [successor] = wait_until(lambda: one.docker("ps", "--quiet", "--filter=name=shop.moving").split(), 60)
    other.kill_hard()
    other.start()
    other.direct.docker("exec", successor, "sh", "-c", "echo new >/built")
    wait_until(lambda: one.docker("ps", "--quiet", "--filter=name=^shop$") == successor, 60)
    wait_until(lambda: published(one) == "1 new", 30)


def test_a_new_leader_undoes_an_interrupted_update_before_it_stops_another_replica(cluster, compose, tmp_path):
    one = cluster[0]
    name = one.docker("node", "ls", "--format={{.ManagerStatus}} {{.Hostname}}").partition("Leader ")[2].split()[0]
    leader = next(each for each in cluster if each.name == name)
    other = next(each for each in cluster if each is not leader)
    variables = {"VERSION": "1", "IMAGE": f"{one.host.address}:5000/interrupted:1", "RETRIES": "1000"}
    push(one, variables["IMAGE"], "old")
    file = SHOP.replace("update.order: start-first", "image.watch: 1s").replace("container_name: shop", "scale: 2")
    write(tmp_path, {"compose.yaml": file + f"      io.drover.node: {other.name}\n"})
    assert compose(one, "up", "--wait", **variables).returncode == 0

    def successors():
        return other.direct.docker("ps", "--all", "--quiet", "--filter=name=moving").split()

    push(one, variables["IMAGE"], "; mkfifo /built #")  # The container waits for that file.
    [first] = wait_until(lambda: other.direct.docker("ps", "--quiet", "--filter=name=moving").split(), 60)
    leader.kill_hard()
    leader.start()
    later = wait_until(lambda: set(successors()) - {first}, 120)
    assert successors() == list(later)
    await_agreement(cluster, 60)


def test_a_webhook_without_polling_deploys_a_later_image_of_the_same_commit(lab, one, tmp_path):
    image = f"{one.host.address}:5000/late:1"
    push(one, image, "first")
    with git_server(lab.hosts[0], tmp_path, port=9445) as git:
        git.commit("late", {"compose.yaml": f"services: {{web: {{image: '{image}', init: true, command: sleep 1d, "
                                            f"deploy: {QUICK}}}}}"})
        try:
            plugin.run(one, "stack", "deploy", "late", "--git", git.url("late"), "--ca", git.ca, "--poll=off",
                       timeout=180)
            token = plugin.drover(one, "webhook", "create", "sync", "late")
            push(one, image, "second")
            one.host.run("curl", "-sf", "-XPOST", f"http://{one.host.address}:8099/drover/webhooks/{token}")
            wait_until(lambda: [stack(one, "late")[each] for each in ("Revision", "State")] == [2, "deployed"], 90)
            assert run_in(one, "late_web", "cat /built") == "second"

            git.commit("late", {"compose.yaml": f"services: {{web: {{image: '{image}-next', init: true, "
                                                f"command: sleep 1d, deploy: {QUICK}}}}}"})
            one.host.run("curl", "-sf", "-XPOST", f"http://{one.host.address}:8099/drover/webhooks/{token}")
            wait_until(lambda: stack(one, "late")["Git"].get("Error"), 90)
            push(one, image + "-next", "third")
            one.host.run("curl", "-sf", "-XPOST", f"http://{one.host.address}:8099/drover/webhooks/{token}")
            wait_until(lambda: [stack(one, "late")[each] for each in ("Revision", "State")] == [3, "deployed"], 90)
            assert run_in(one, "late_web", "cat /built") == "third"
        finally:
            remove_all(one)


@pytest.mark.parametrize("number", [1, 2], ids=["containerd", "classic"])
def test_a_failover_keeps_the_image_that_the_watch_has_accepted(cluster, compose, tmp_path, number):
    one, lost = cluster[0], cluster[number]
    await_voters(cluster)
    variables = {"VERSION": "1", "IMAGE": f"{one.host.address}:5000/rescheduled:{number}"}
    push(one, variables["IMAGE"], f"old{number}")
    more = "      io.drover.image.watch: 1s\n      io.drover.reschedule: on-node-failure\n"
    write(tmp_path, {"compose.yaml": SHOP + more})
    with only(lost, cluster):
        assert compose(one, "up", "--wait", **variables).returncode == 0
    push(one, variables["IMAGE"], f"good{number}")
    wait_until(lambda: published(one) == f"1 good{number}" and containers(one) == ["shop"], 60)
    failures = sum(each.log().count("failed to update a container") for each in cluster)
    push(one, variables["IMAGE"], "broken >/w; echo")
    wait_until(lambda: sum(each.log().count("failed to update a container") for each in cluster) > failures, 60)
    first = one.docker("inspect", "--format={{.Id}}", "shop")
    with only(one, cluster):
        lost.host.cut()
        try:
            wait_until(lambda: one.docker("ps", "--quiet", "--no-trunc", "--filter=name=^shop$") not in ("", first),
                       120, what=lambda: one.docker("ps", "--all"))
            wait_until(lambda: published(one) == f"1 good{number}", 60, what=lambda: published(one))
            assert one.docker("inspect", "--format={{.Config.Image}}", "shop") == variables["IMAGE"]
            push(one, variables["IMAGE"], f"later{number}")
            wait_until(lambda: published(one) == f"1 later{number}", 60, what=lambda: published(one))
        finally:
            lost.host.mend()
            await_agreement(cluster, 60)
    wait_until(lambda: containers(one) == ["shop"], 60, what=lambda: containers(one))
    assert compose(one, "up", "--wait", **variables).returncode == 0 and published(one) == f"1 later{number}"
