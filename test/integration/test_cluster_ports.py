"""Published ports answer on every host, whichever has the container."""

import collections
import contextlib
import subprocess
import time

import pytest

from harness import plugin
from harness.cluster import lose, run_on
from harness.compose import Project
from harness.engine import at_once, wait_until
from harness.spanning import inside, tidy

SERVE = "mkdir /w; hostname > /w/index.html; exec httpd -f -h /w"


@pytest.fixture(autouse=True)
def _tidy(cluster):
    yield
    tidy(cluster)


def published(*ports):
    bindings = {}
    for port in ports:
        host, _, inner = port.rpartition(":")
        address, _, number = host.rpartition(":")
        bindings.setdefault(inner, []).append({"HostIp": address, "HostPort": number})
    return {"HostConfig": {"PortBindings": bindings, "Init": True}, "ExposedPorts": {each: {} for each in bindings}}


def serve(via, node, name, *ports, **options):
    """A container that serves its own short id by HTTP at port 80."""
    return run_on(via, node, name, "sh", "-c", SERVE, **published(*ports), **options)[:12]


def page(node, url):
    """What a process of that host gets; nothing if nobody answers."""
    return inside(node, "curl", "--silent", "--max-time", "3", url, check=False).strip()


def ask_udp(node, address, port):
    """From one port, whoever answers."""
    ask = f"echo hello | socat -t 1 - UDP:{address}:{port},sourceport=4000,reuseaddr"
    return inside(node, "sh", "-c", ask, check=False).strip()


def test_a_port_answers_on_every_host_and_goes_with_its_container(cluster, note):
    one, two, three = cluster
    web = serve(one, three, "web", "8080:80/tcp")
    took = []
    for asker in cluster:
        for asked in cluster:
            began = time.monotonic()
            wait_until(lambda: page(asker, f"http://{asked.host.address}:8080") == web, 5, what=asked.name)
            took.append(time.monotonic() - began)
        assert page(asker, "http://127.0.0.1:8080") == page(asker, "http://[::1]:8080") == web
        assert asker.docker("port", "web") == three.docker("port", "web")
    run_on(one, two, "asks")
    gateway = two.api.get("/containers/asks/json").json()["NetworkSettings"]["Gateway"]
    for address in (gateway, two.host.address, one.host.address):
        assert two.docker("exec", "asks", "wget", "-qO-", f"http://{address}:8080") == web
    one.docker("stop", "-t", "0", "web")
    for asked in cluster:
        wait_until(lambda: not page(one, f"http://{asked.host.address}:8080"), 5, what="it is gone")
    one.docker("start", "web")
    began = time.monotonic()
    wait_until(lambda: page(one, "http://127.0.0.1:8080") == web, 5, what="it is there again")
    note(f"a port answers on another host {(time.monotonic() - began) * 1000:.0f} ms after the start returns")


@pytest.mark.parametrize("which", ["1.29", "v2"])
def test_containers_of_a_service_share_their_port(cluster, request, which, tmp_path):
    program = ["docker-compose"] if which == "1.29" else request.getfixturevalue("compose_v2")
    one = cluster[0]
    (tmp_path / "docker-compose.yml").write_text(
        'version: "2.4"\nservices:\n  web:\n    image: busybox\n    init: true\n'
        f'    command: sh -c "{SERVE}"\n    ports: ["8080:80"]\n')  # fmt: skip
    project = Project(program, one.api, "shop", tmp_path / "docker-compose.yml")
    try:
        project.run("up", "-d", "--scale", "web=3")
        ids = {each["Id"][:12] for each in one.api.get("/containers/json").json()}
        assert len(ids) == 3
        for asked in cluster:
            seen = set()
            wait_until(lambda: seen.add(page(one, f"http://{asked.host.address}:8080")) or seen >= ids, 20,
                       what=f"all answer on {asked.name}")  # fmt: skip
        gone = next(iter(ids))
        one.docker("kill", gone)
        for asked in cluster:
            wait_until(lambda: all(page(one, f"http://{asked.host.address}:8080") in ids - {gone} for _ in range(20)),
                       20, what="without the dead one")  # fmt: skip
    finally:
        project.run("down", "-t", "1", check=False)


def test_more_replicas_than_hosts_share_a_port(cluster, compose_v2, tmp_path):
    one, _, three = cluster
    (tmp_path / "compose.yml").write_text(
        "services:\n  web:\n    image: busybox\n    init: true\n    environment: ['ROUND=${ROUND:-1}']\n"
        f'    command: sh -c "{SERVE}"\n    ports: ["8080:80"]\n')
    project = Project(compose_v2, one.api, "shop", tmp_path / "compose.yml")

    def await_all(count):
        listed = one.api.get("/containers/json").json()
        ids = {each["Id"][:12] for each in listed}
        assert len(ids) == count
        for url in (*(f"http://{each.host.address}:8080" for each in cluster), "http://localhost:8080"):
            seen = set()
            wait_until(lambda: seen.add(page(one, url)) or seen >= ids, 40, what=lambda: f"{ids - seen} at {url}")
        assert {(port["PublicPort"], port["PrivatePort"]) for each in listed for port in each["Ports"]} == {(8080, 80)}
        for each in ids:
            assert one.docker("port", each).startswith("80/tcp -> 0.0.0.0:8080")
            bindings = one.api.get(f"/containers/{each}/json").json()["HostConfig"]["PortBindings"]
            assert bindings == {"80/tcp": [{"HostIp": "", "HostPort": "8080"}]}
        return ids

    try:
        project.run("up", "-d", "--scale", "web=7")
        first = await_all(7)
        assert sorted(len(each.direct.get("/containers/json").json()) for each in cluster) == [2, 2, 3]
        assert "in use" in project.compose("run", "--rm", "--service-ports", "web", "true").stderr
        project.run("up", "-d", "--scale", "web=7")
        assert await_all(7) == first
        project.run("stop")
        project.run("up", "-d", "--scale", "web=8")
        assert await_all(8) > first
        Project(compose_v2, one.api, "shop", tmp_path / "compose.yml", ROUND="2").run("up", "-d", "--scale", "web=5")
        left = await_all(5)
        assert not left & first

        # Only replicas whose engine does not have the port are left.
        for node in cluster:
            for each in node.direct.docker("ps", "--quiet", "--filter", "publish=8080").split():
                left.remove(one.docker("rm", "--force", each))
        assert len(left) >= 2 and await_all(len(left)) == left
        assert {page(three, "http://127.0.0.1:8080") for _ in range(30)} <= left
    finally:
        project.run("down", "-t", "1", check=False)


def test_the_addresses_of_joined_ports_are_reserved(cluster):
    assert b"reserved" in cluster[0].cli("create", "-p", "127.66.0.22::22", "busybox", "true").stderr


def test_a_container_that_stops_is_asked_for_no_more(cluster, tmp_path):
    """So whoever asks is answered by those that are left, without a connection that is refused."""
    one, two, three = cluster
    service = {"com.docker.compose.project": "shop", "com.docker.compose.service": "web"}
    # One that starts is not asked before it listens.
    check = {"Test": ["CMD", "wget", "-qO-", "http://127.0.0.1"], "Interval": 5 * 10**8, "Timeout": 10**10}
    webs = [serve(one, node, f"web{node.host.number}", "8080:80/tcp", Labels=service, Healthcheck=check)
            for node in cluster]  # fmt: skip
    seen = set()
    wait_until(lambda: seen.add(page(two, "http://127.0.0.1:8080")) or seen >= set(webs), 20, what="all answer")
    for _ in range(3):
        with (tmp_path / "answers").open("w+") as told:
            asking = subprocess.Popen(  # a connection for each, one after the other
                [*two.host.inside("net"), "curl", "--silent", "--show-error", "http://127.0.0.1:8080/?[1-1000000]"],
                stdout=told, stderr=told)  # fmt: skip
            one.docker("stop", "web1")
            three.docker("restart", "web3")
            asking.terminate()
            asking.wait()
            told.seek(0)
            answers = collections.Counter(told.read().splitlines()[:-1])
        # What is being answered may be cut off, as by any stop, before its beginning or within; but nobody finds
        # nobody. Who asks one after the other loses one answer at most to each container that ends.
        cut = {each for each in answers if each.startswith(("curl: (18)", "curl: (52)", "curl: (56)"))}
        assert set(answers) - cut <= set(webs) and answers.total() > 20, answers
        assert sum(answers[each] for each in cut) <= 2, answers
        one.docker("start", "web1")


def test_ports_answer_while_droverds_restart(cluster):
    one, two, three = cluster
    # Its name is its own, since that stays claimed for a while if who made it dies at once.
    web = serve(one, three, "lasting", "8080:80/tcp")
    wait_until(lambda: page(one, "http://127.0.0.1:8080") == web, 5, what="served")
    for node in (one, three):
        lose(node, [two])
        for _ in range(10):
            assert page(one, "http://127.0.0.1:8080") == web, f"without the droverd of {node.name}"
        node.start()
        for _ in range(40):
            assert page(one, "http://127.0.0.1:8080") == web, f"while that of {node.name} starts"


def test_what_a_host_listens_on_itself_is_left_to_it(cluster):
    one, two, three = cluster
    with contextlib.ExitStack() as stack:
        own = subprocess.Popen(
            [*two.host.inside("net"), "socat", "TCP-LISTEN:8080,fork,reuseaddr", "SYSTEM:echo own"])  # fmt: skip
        stack.callback(own.wait)
        stack.callback(own.kill)
        wait_until(lambda: "own" in inside(two, "socat", "-", "TCP:127.0.0.1:8080", check=False), 5, what="it listens")
        web = serve(one, three, "web", "8080:80/tcp")
        wait_until(lambda: page(one, "http://127.0.0.1:8080") == web, 5, what="served elsewhere")
        assert inside(one, "socat", "-", f"TCP:{two.host.address}:8080").strip() == "own"
    wait_until(lambda: page(two, "http://127.0.0.1:8080") == web, 5, what="served where it is free again")


def test_a_listener_on_loopback_keeps_only_loopback(cluster):
    """As systemd-resolved does on port 53."""
    one, two, three = cluster
    with contextlib.ExitStack() as stack:
        own = subprocess.Popen(
            [*two.host.inside("net"), "socat", "TCP-LISTEN:53,bind=127.0.0.53,fork,reuseaddr", "SYSTEM:echo own"])
        stack.callback(own.wait)
        stack.callback(own.kill)
        wait_until(lambda: "own" in inside(two, "socat", "-", "TCP:127.0.0.53:53", check=False), 5, what="it listens")
        web = serve(one, three, "web", "53:80/tcp")
        wait_until(lambda: page(one, f"http://{two.host.address}:53") == web, 5, what="served at its address")
        assert inside(two, "socat", "-", "TCP:127.0.0.53:53").strip() == "own"


def test_doctor_reports_a_port_that_a_process_of_the_host_keeps(cluster):
    one, two, three = cluster
    with contextlib.ExitStack() as stack:
        own = subprocess.Popen([*two.host.inside("net"), "socat", "TCP-LISTEN:8080,fork,reuseaddr", "SYSTEM:echo own"])
        stack.callback(own.wait)
        stack.callback(own.kill)
        serve(one, three, "web", "8080:80/tcp")
        wait_until(lambda: "another program listens on 8080/tcp" in plugin.drover(one, "doctor", "--no-containers"), 20,
                   what="the warning")  # fmt: skip


def test_ports_of_one_address_stay_there(cluster):
    one, two, three = cluster
    web = serve(one, three, "web", f"{three.host.address}:8080:80/tcp", "8081:80/tcp")
    wait_until(lambda: page(one, "http://127.0.0.1:8081") == web, 5, what="the other port")
    assert page(one, f"http://{three.host.address}:8080") == web
    assert not page(one, "http://127.0.0.1:8080") and not page(one, f"http://{two.host.address}:8080")


def test_labels_keep_a_port_on_its_host(cluster):
    one, two, three = cluster
    web = serve(one, three, "web", "8080:80/tcp", Labels={"io.drover.publish": "host"})
    other = serve(one, three, "other", "8081:80/tcp")
    wait_until(lambda: page(two, "http://127.0.0.1:8081") == other, 5, what="the other port")
    at_once(lambda: page(two, f"http://{three.host.address}:8080") == web)
    assert not page(two, "http://127.0.0.1:8080")


def test_datagrams_reach_who_is_there(cluster):
    """Also from a client that goes on asking from one port, as many of UDP do."""
    one, two, three = cluster
    service = {"com.docker.compose.project": "shop", "com.docker.compose.service": "echo"}
    options = published("5353:53/udp")
    options["HostConfig"]["Binds"] = ["/:/host:ro"]  # busybox does not answer datagrams

    def echo(node, name):
        run_on(one, node, name, "chroot", "/host", "socat", "UDP-LISTEN:53,fork", f"SYSTEM:echo {name}",
               Labels=service, **options)  # fmt: skip

    echo(three, "third")
    wait_until(lambda: ask_udp(one, "127.0.0.1", 5353) == "third", 10, what="an answer")
    assert ask_udp(two, one.host.address, 5353) == "third"
    one.docker("kill", "third")
    echo(two, "second")
    wait_until(lambda: ask_udp(one, "127.0.0.1", 5353) == "second", 10, what="an answer by the other")


def test_sctp_is_refused_unless_it_stays_on_its_node(cluster):
    one = cluster[0]
    for command, advice in ((["create"], b"io.drover.publish=host"), (["service", "create", "--detach"], b"mode=host")):
        refused = one.cli(*command, "-p", "9999:9/sctp", "busybox", "true")
        assert refused.returncode and advice in refused.stderr
    one.docker("create", "-p", "9999:9/sctp", "--label", "io.drover.publish=host", "busybox", "true")
