"""Access control where a test changes its nodes: their listeners, a partition, and forwarding."""

import os
import subprocess

from harness import plugin
from harness.access import ACCESS_ARGS, RemoteEndpoint, account, create, move, refusal, remove, token
from harness.cluster import await_agreement, await_voters, form
from harness.endpoint import Endpoint
from harness.engine import wait_until


def test_a_peer_socket_gives_each_unix_account_its_own_role(start_node, config_dir):
    path = f"/tmp/drover-peer-{os.getpid()}.sock"
    node = start_node(1, "--listen", f"unix://{path}?mode=0666&auth=peer")
    peer = Endpoint(f"unix://{path}", config_dir)
    assert "not in a cluster" in peer.get("/info").message
    form([node])

    def status_as_nobody():
        command = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", "curl", "-so/dev/null"]
        return subprocess.check_output([*command, "-w%{http_code}", "--unix-socket", path, "http://d/info"], text=True)

    assert status_as_nobody() == "403"
    create(node.api, "members", Subject="unix-group:nogroup", Role="viewer")
    assert status_as_nobody() == "200"
    assert '"Subject":"unix-group:nogroup"' in node.api.get("/drover/audit").body.decode()
    assert "unix:root has no role" in refusal(peer, "ps")


def test_plain_tcp_and_role_bindings_exclude_each_other(start_node):
    one = start_node(1)
    two = start_node(2, "--listen", "plain-tcp://127.0.0.1:2375")
    form([one, two])
    binding = {"Subject": "unix:anna", "Role": "viewer"}
    assert two.name in two.api.post("/drover/access/members", binding).message
    two.stop()
    del two.command[-2:]
    two.start()
    await_agreement([one, two])
    wait_until(lambda: one.api.post("/drover/access/members", binding).status == 201, 30)
    two.stop()
    two.command += ["--listen", "plain-tcp://127.0.0.1:2375"]
    two.start()
    plain = RemoteEndpoint("tcp://127.0.0.1:2375", two.api.config_dir, client=two.host)
    assert "plain-tcp:// identifies nobody" in refusal(plain, "ps")


def test_a_minority_revokes_but_adds_no_rights(start_node):
    one, two, third = nodes = [start_node(number, *ACCESS_ARGS, "--fence-after", "2s") for number in (1, 2, 3)]
    form(nodes)
    await_voters(nodes)
    first, second, strict = (account(one, name, "viewer") for name in ("first", "second", "strict"))
    third.host.cut()
    try:
        wait_until(lambda: set(third.states().values()) == {"down", "ready"} and one.states()[third.name] == "down", 60)
        assert remove(third, "credentials", first.credential) == sorted([one.name, two.name])
        assert remove(one, "credentials", second.credential) == [third.name]
        assert [each.through(third).get("/_ping").status for each in (first, second)] == [403, 200]
        assert [each.get("/_ping").status for each in (first, second)] == [200, 403]
        added = third.api.post("/drover/access/members", {"Subject": "unix:anna", "Role": "owner"})
        assert added.status == 503 and "no quorum" in added.message
    finally:
        third.host.mend()
    for node in nodes:
        wait_until(lambda: [each.through(node).get("/_ping").status for each in (first, second)] == [403, 403], 60)

    await_agreement(nodes, 60)
    assert one.api.post("/drover/access/environments/default/update", {"RequireMajority": True}).status == 200
    for node in (one, two):
        node.kill_hard()
    wait_until(lambda: "requires a majority" in strict.through(third).get("/info").body.decode(), 60)
    assert third.api.get("/_ping").status == 200
    third.stop()
    third.start()
    assert first.through(third).get("/_ping").status in (403, 503)


def test_any_node_serves_any_environment(start_node, tmp_path):
    one, two, third = nodes = [start_node(number, *ACCESS_ARGS) for number in (1, 2, 3)]
    form(nodes)
    image = tmp_path / "busybox.tar"
    one.docker("save", "-o", image, "busybox")
    create(one.api, "environments", Name="dev")
    try:
        for node in (two, third):
            move(nodes, node, "dev")
        member = account(one, "ci", "member", "dev")
        member.docker("load", "-i", image)
        echoed = member.docker("run", "-i", "--name", "web", "busybox", "cat", input=b"through two nodes")
        assert echoed == "through two nodes"
        assert "Privileged" in refusal(member, "run", "--privileged", "busybox", "true")
        assert "web" in token(one, "ci").get("/containers/json?all=1").body.decode()
        assert one.docker("ps", "-aq") == ""
        assert "web" in one.api.get("/containers/json?all=1", headers={"Drover-Environment": "dev"}).body.decode()

        with member.connect() as events:
            events.request("GET", "/events")
            assert events.read_head().status == 200
            remove(third, "credentials", member.credential)
            events.read_until_close()

        # The serving node makes the decision, and logs who asked.
        entries = one.api.get("/drover/audit?environment=dev&user=ci").body.decode()
        assert '"Action":"container.create"' in entries and f'"Node":"{one.name}"' not in entries

        script = token(one, "ci")
        for lost in (two, third):
            lost.kill_hard()
            wait_until(lambda: script.get("/_ping").status == 200 or lost is third, 30, what="the other node")
        assert "no node of the environment dev can be reached" in script.get("/_ping").message
    finally:
        for node in (two, third):
            node.direct.docker("load", "-i", image)


def test_a_moved_tag_stays_untrusted_after_the_last_member_is_removed(start_node):
    node = start_node(3, *ACCESS_ARGS)
    node.docker("swarm", "init")
    account(node, "contractor", "member").docker("tag", "busybox", "moved")
    forget = ("env", "update", "default", "--forget-members")
    assert "still has a member" in plugin.error(node, *forget)
    plugin.run(node, "account", "rm", "--force", "contractor")
    # The wrong version keeps this request from changing anything once the binding is collected.
    probe = "/drover/access/environments/default/update?version=99"
    wait_until(lambda: "still has a member" not in node.api.post(probe, {"ForgetMembers": True}).message, 60)
    create = ("create", "--cap-add=NET_ADMIN", "moved", "true")
    assert "can move the tag" in refusal(node.api, *create)
    assert plugin.rows(node, "env", "inspect", "default")[0]["HadMembers"]
    assert not plugin.rows(node, *forget)[0]["HadMembers"]
    node.docker(*create)
