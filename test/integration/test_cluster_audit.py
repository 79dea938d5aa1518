"""The audit log on real engines: what it records, what it never records, tampering, faults and the export."""

import base64
import contextlib
import hashlib
import itertools
import json
import secrets
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from harness import access, plugin, rsyslog
from harness.cluster import Node, await_agreement, form
from harness.engine import wait_until
from harness.http1 import Closed
from harness.spanning import inside

WEBHOOKS, METRICS = 8098, 9323


@pytest.fixture(scope="module")
def syslog(lab, workdir):
    return rsyslog.Rsyslog(lab.hosts[0], Path(tempfile.mkdtemp(prefix="s", dir=workdir)))


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir, syslog):
    """The nodes export to a name that the certificate lacks, over TLS, and to a socket."""
    directory = Path(tempfile.mkdtemp(prefix="a", dir=workdir))
    servers = f"tls://127.0.0.1:{rsyslog.PORT}", f"tls://{syslog.host.address}", f"unix://{syslog.socket}"
    nodes = [Node(host, directory / str(host.number), config_dir, (
        *access.ACCESS_ARGS, f"--webhook-listen=127.0.0.1:{WEBHOOKS}", f"--metrics-listen=127.0.0.1:{METRICS}",
        "--log-level=debug", f"--audit-syslog={server}", f"--audit-syslog-ca={syslog.certs}/ca.pem",
    )) for host, server in zip(lab.hosts, servers)]
    try:
        form([each.start() for each in nodes])
        assert not any(log_directory(each).exists() for each in nodes), "the log is off without access control"
        plugin.drover(nodes[0], "env", "create", "dev")
        wait_until(lambda: all(map(stored, nodes)), what="the log on every node")
        yield nodes
    finally:
        for each in nodes:
            if each.process:
                each.stop()


@pytest.fixture(scope="module")
def anna(cluster):
    """A member of default, who connects to the first node."""
    return access.account(cluster[0], "anna", "member")


def log_directory(node):
    return node.directory / "state/audit"


def stored_lines(node):
    return [line for file in sorted(log_directory(node).glob("*.jsonl")) for line in file.read_text().split("\n")[:-1]]


def stored(node, **members):
    return [each for each in map(json.loads, stored_lines(node)) if members.items() <= each.items()]


def query(endpoint, parameters=""):
    response = endpoint.get(f"/drover/audit?{parameters}")
    assert response.status == 200, response.body
    return [json.loads(line) for line in response.body.splitlines()], response


def change(endpoint, name):
    """Makes a request that is audited and changes nothing."""
    assert endpoint.post(f"/containers/{name}/start").status == 404


def metric(node, name):
    lines = inside(node, "curl", "--silent", f"http://127.0.0.1:{METRICS}/metrics").splitlines()
    return next(float(each.split()[1]) for each in lines if each.startswith(f"drover_audit_{name} "))


def warnings(node):
    return "\n".join(node.api.get("/info").json()["Warnings"] or [])


def call_webhook(node, token, body=""):
    out = inside(node, "curl", "--silent", "--data-binary", body, "--write-out", "\n%{http_code}",
                 f"http://127.0.0.1:{WEBHOOKS}/drover/webhooks/{token}?key={body}")
    return int(out.rpartition("\n")[2])


def witnesses(cluster, node, sequence):
    """Returns the nodes that have recorded this entry of the node, or a later one."""
    return [other for other in cluster if any(
        int(each["Details"]["Head"]) >= sequence for each in stored(other, Action="audit.witness", Target=node.name))]


def problems(via, node):
    report = json.loads(plugin.drover(via, "audit", "verify", "--format", "json", status=None))
    assert not report["Unreachable"]
    assert not any(each["Problems"] for each in report["Nodes"] if each["Node"] != node.name)
    return "\n".join(next(each["Problems"] for each in report["Nodes"] if each["Node"] == node.name))


def restart(cluster, node):
    node.start()
    await_agreement(cluster, 30)


def test_a_change_has_two_entries_and_a_refusal_one(cluster, anna):
    one, two, _ = cluster
    anna.docker("create", "--name", "logged", "busybox", "true")
    anna.docker("rm", "logged")
    assert anna.get("/drover/audit/verify").status == 403
    anna.docker("ps")
    entries, response = query(two.api, "user=anna")
    assert response.header("Content-Type") == "application/x-ndjson"
    assert [(each["Action"], each["Decision"], each.get("Status")) for each in entries] == [
        ("container.create", "allowed", None), ("container.create", "finished", 201),
        ("container.remove", "allowed", None), ("container.remove", "finished", 204), ("audit.verify", "denied", 403)]
    assert all(each["Node"] == one.name and each["Environment"] == "default" and each["Credential"] and each["Client"]
               for each in entries)
    rows = [each.split()[4:7] for each in plugin.drover(two, "audit", "--user", "anna", "--since", "1h").splitlines()]
    assert len(rows) == 4 and rows[2] == ["container.remove", "logged", "204"]
    assert plugin.rows(two, "audit", "--user", "anna", "--denied") == entries[-1:]
    assert plugin.rows(two, "audit", "--user", "anna", "--until", "1h") == []
    assert "since must be a time" in plugin.error(two, "audit", "--since", "soon")


def test_pages_and_follow_have_each_entry_of_each_node_once(cluster):
    names = [f"paged{number}" for number in range(600)]
    for name, node in zip(names, itertools.cycle(cluster)):
        change(node.api, name)
    seen, cursor = [], ""
    while True:
        page, response = query(cluster[1].api, f"limit=97{cursor}")
        if not page:
            break
        seen, cursor = page + seen, f"&before={response.header('Drover-Before')}"
    for entries in seen, *(plugin.rows(cluster[2], "audit", *each) for each in (("--since", "1h"), ("-n", "5000"))):
        for decision, order in ("allowed", list), ("finished", sorted):
            assert order(each["Target"] for each in entries
                         if each.get("Target") in names and each["Decision"] == decision) == order(names)

    command = "drover", "audit", "--follow", "--tail", "0"
    with plugin.with_plugin(cluster[0].api).popen(*command, stdout=subprocess.PIPE) as follower:
        try:
            assert follower.stdout.readline().startswith(b"TIME")
            change(cluster[2].api, "followed")
            assert cluster[2].name.encode() in next(line for line in follower.stdout if b"followed" in line)
        finally:
            follower.terminate()


def test_secrets_reach_no_audit_file_and_no_daemon_log(cluster, anna):
    one = cluster[0]
    marker = f"marker{secrets.token_hex(8)}"
    encoded = base64.b64encode(marker.encode()).decode()
    login = {"username": marker, "password": marker, "serveraddress": "127.0.0.1:1"}
    auth = base64.urlsafe_b64encode(json.dumps(login).encode()).decode()
    headers = {"X-Registry-Auth": auth, "X-Registry-Config": auth, "Cookie": f"a={marker}", "User-Agent": marker,
               "Authorization": f"Basic {marker}", "X-Forwarded-For": marker, "Drover-Session": marker}
    container = {"Image": "busybox", "Env": [f"KEY={marker}"], "Cmd": ["sh", "-c", f"sleep 60 #{marker}"],
                 "Labels": {"key": marker}, "Hostname": marker, "WorkingDir": f"/{marker}",
                 "Healthcheck": {"Test": ["CMD", "echo", marker]}}
    for number, caller in enumerate((anna, one.api)):
        name = f"secretive{number}"

        def post(path, body=None):
            return caller.post(path, body, headers=headers).status

        assert post(f"/containers/create?name={name}", container) == 201
        assert post(f"/containers/{name}/start") == 204
        assert post(f"/containers/{name}/exec", {"Cmd": ["echo", marker], "Env": [f"KEY={marker}"]}) == 201
        assert post("/secrets/create", {"Name": name, "Data": encoded, "Labels": {"key": marker}}) == 201
        assert post("/configs/create", {"Name": name, "Data": encoded}) == 201
        assert post("/services/create", {"Name": name, "Mode": {"Replicated": {"Replicas": 0}}, "TaskTemplate": {
            "ContainerSpec": {"Image": "busybox", "Args": [marker], "Env": [f"KEY={marker}"]}}}) == 201
        # These fail or are refused, and an error is the likeliest place to repeat a value.
        post("/auth", login)
        post(f"/containers/{name}/restart?t=0&token={marker}")
        post(f"/containers/{name}/kill?signal={marker}")
        post(f"/unknown?token={marker}", {"Key": marker})
        post("/containers/create", {"Image": "busybox", "Env": marker})
        post("/containers/create", container | {"HostConfig": {"Privileged": True, "LogConfig": {
            "Type": "splunk", "Config": {"splunk-token": marker}}}})
        post("/volumes/create", {"Name": name, "DriverOpts": {"type": "cifs", "o": f"password={marker}"}})
        post("/drover/access/registries", {"Environment": "default", "Host": f"{name}.example", "Username": "ci",
                                           "Password": marker})
        post("/drover/access/password", {"Current": marker, "New": marker})
        caller.get(f"/containers/{name}/archive?path=/{marker}/missing", headers=headers)
        one.docker("rm", "--force", name)

    hook = one.api.post("/drover/webhooks", {"Action": "scale", "Service": "secretive0", "By": -1, "Min": 0,
                                             "Max": 1}).json()
    assert (call_webhook(one, hook["Token"], marker), call_webhook(one, marker)) == (200, 404)
    calls = stored(one, Action="webhook.run")
    assert [(each.get("Target"), each["Decision"], each.get("Status")) for each in calls] == [
        (hook["ID"], "allowed", None), (hook["ID"], "finished", 200), (None, "denied", 404)]
    assert stored(one, User="anna", Action="secret.create")
    for node in cluster:
        for line in stored_lines(node) + node.log().splitlines():
            assert not any(each in line for each in (marker, encoded, auth, hook["Token"])), line


def test_heads_go_to_two_nodes_and_an_idle_cluster_writes_nothing(cluster):
    def is_witnessed(node):
        last = [each for each in stored(node) if each["Action"] != "audit.witness"][-1]
        return len(witnesses(cluster, node, last["Sequence"])) == 2

    def is_idle():
        before = [stored_lines(each) for each in cluster]
        time.sleep(12)
        return before == [stored_lines(each) for each in cluster]

    wait_until(lambda: all(map(is_witnessed, cluster)), 60, every=1, what="two witnesses for each node")
    wait_until(is_idle, 120, what="an interval without entries")


def test_the_export_resumes_after_an_outage_and_a_restart(cluster, syslog):
    wrong_name, over_tls, over_socket = cluster

    def await_export():
        for node in over_tls, over_socket:
            written = dict(enumerate(stored_lines(node), 1))
            wait_until(lambda: written.items() <= syslog.received(node.name).items() and
                       metric(node, "export_lag_entries") == 0, 60, every=0.5, what=f"the entries of {node.name}")
            assert "not exported" not in warnings(node)

    with syslog.running():
        await_export()
        wait_until(lambda: "TLS handshake" in warnings(wrong_name), 60, what="the refusal of the certificate")
        assert not syslog.received(wrong_name.name)
    for node in over_tls, over_socket:
        change(node.api, "during-the-outage")
        wait_until(lambda: "not exported" in warnings(node), 30, what="the warning")
        assert metric(node, "export_lag_entries") >= 2
    over_tls.stop()
    restart(cluster, over_tls)
    with syslog.running():
        await_export()
    assert syslog.output.read_text().count('{"Sequence":1,') == 2, "the export did not start over"


def test_kill_9_leaves_no_change_unlogged(cluster, anna):
    one = cluster[0]

    def create_volumes(worker):
        with contextlib.suppress(OSError, Closed):
            for number in itertools.count():
                anna.post("/volumes/create", {"Name": f"crash-{worker}-{number}"})

    def created():
        return [each["Name"] for node in cluster for each in node.direct.get("/volumes").json()["Volumes"] or []
                if each["Name"].startswith("crash-")]

    before = len(stored(one, User="anna", Action="volume.create", Decision="allowed"))
    with ThreadPoolExecutor(4) as pool:
        workers = [pool.submit(create_volumes, each) for each in range(4)]
        try:
            wait_until(lambda: len(created()) >= 20, 60, what="some volumes")
        finally:
            one.kill_hard()
    for each in workers:
        each.result()
    out, err = plugin.run(cluster[1], "audit", status=3)
    assert f"node {one.name} are missing" in err and cluster[1].name in out
    assert "did not respond" in plugin.run(cluster[1], "audit", "verify", status=1)[0]
    restart(cluster, one)
    assert len(stored(one, User="anna", Action="volume.create", Decision="allowed")) - before >= len(set(created()))
    plugin.drover(one, "audit", "verify")


def test_verify_finds_edits_removals_truncation_and_a_rewritten_chain(cluster):
    one, two, _ = cluster
    change(two.api, "evidence")
    sequence = stored(two, Target="evidence")[0]["Sequence"]
    wait_until(lambda: witnesses(cluster, two, sequence + 1), 60, what="a witness")
    two.stop()
    file = sorted(log_directory(two).glob("*.jsonl"))[-1]
    original = file.read_text().splitlines()
    at = sequence - int(file.stem)
    edited = [*original[:at], original[at].replace("evidence", "harmless"), *original[at + 1:]]
    rewritten = edited[:at + 1]
    for line in edited[at + 1:]:
        rewritten.append(line[:-66] + hashlib.sha256(rewritten[-1].encode()).hexdigest() + line[-2:])

    # Without its log, the node adds no entries to the changed file and gives no heads of it.
    two.command.append("--audit=off")
    restart(cluster, two)
    for lines, expected in [(edited, f"entry {sequence} was changed"),
                            (original[:at] + original[at + 1:], f"entry {sequence} is missing"),
                            (original[:at], "the log was truncated"),
                            (rewritten, "the log was rewritten")]:
        file.write_text("".join(each + "\n" for each in lines))
        assert expected in problems(one, two)
        assert expected in plugin.run(one, "audit", "verify", status=1)[0]
    file.write_text("".join(each + "\n" for each in original))
    two.stop()
    two.command.pop()
    restart(cluster, two)
    plugin.drover(one, "audit", "verify")

    # The same edit while the log is enabled.
    file.write_text("".join(each + "\n" for each in edited))
    assert f"entry {sequence} was changed" in problems(one, two)
    file.write_text("".join(each + "\n" for each in original))


def test_a_full_disk_refuses_the_changes_of_users_but_not_of_admins(cluster, anna):
    one = cluster[0]
    directory, copy = log_directory(one), one.directory / "audit-copy"
    one.stop()
    inside(one, "sh", "-c", f"cp -a {directory} {copy} && mount -t tmpfs -o size=4m tmpfs {directory} && "
                            f"cp -a {copy}/. {directory}")
    try:
        restart(cluster, one)
        inside(one, "sh", "-c", f"cat /dev/zero >{directory}/ballast", check=False)
        # The last page of the file still has room for a few entries.
        statuses = [anna.post("/volumes/create", {"Name": f"full-{number}"}).status for number in range(20)]
        assert set(statuses) <= {201, 503} and statuses[-1] == 503
        assert "audit log" in anna.post("/volumes/create", {"Name": "full-refused"}).message
        assert len(anna.docker("volume", "ls", "--quiet", "--filter", "name=full-").split()) == statuses.count(201)
        one.docker("volume", "create", "by-an-admin")
        assert "No space left on device" in warnings(one) and metric(one, "write_failures_total") > 0

        inside(one, "rm", directory / "ballast")
        wait_until(lambda: "cannot be written" not in warnings(one), what="the recovery")
        anna.docker("volume", "create", "after-the-gap")
        entries = [each for each in query(one.api, "limit=1000")[0] if each["Node"] == one.name]
        entries = entries[max(at for at, each in enumerate(entries) if each["Action"] == "audit.start"):]
        assert sum(int(each["Details"]["Lost"]) for each in entries if each["Action"] == "audit.gap") >= (
            statuses.count(503) + 2)
        assert len([each for each in entries if (each.get("User"), each["Decision"]) == ("anna", "allowed")]) == (
            statuses.count(201) + 1)
        plugin.drover(one, "audit", "verify")
    finally:
        one.stop()
        inside(one, "sh", "-c", f"cp -a {directory}/*.jsonl {copy}; umount {directory}; cp -a {copy}/. {directory}")
        restart(cluster, one)


def test_an_owner_does_not_see_an_earlier_environment_of_the_same_name(cluster):
    one = cluster[0]
    plugin.drover(one, "env", "create", "reused")
    earlier = access.create(one.api, "accounts", Name="earlier", Role="viewer", Environment="reused")
    access.remove(one, "accounts", earlier["ID"])
    plugin.drover(one, "env", "rm", "--force", "reused")
    time.sleep(1)  # environments record their creation in seconds
    plugin.drover(one, "env", "create", "reused")
    owner = access.user(one, "rita", "owner", "reused")
    assert "user:earlier" in plugin.drover(one, "audit", "--env", "reused", "--no-trunc")
    seen = json.dumps(query(owner)[0])
    assert "user:rita" in seen and "user:earlier" not in seen


def test_an_owner_sees_only_the_own_environment(cluster, anna):
    owner = access.user(cluster[0], "olga", "owner", "dev")
    change(anna, "in-default")
    access.create(owner, "accounts", Name="in-dev", Role="viewer", Environment="dev")
    assert {each["Environment"] for each in query(owner, "limit=1000")[0]} == {"dev"}
    assert query(owner, "user=anna")[0] == []
    assert owner.get("/drover/audit?environment=default").status == 403
    assert anna.get("/drover/audit").status == 403
    assert "user:in-dev" in plugin.with_plugin(owner).docker("drover", "audit", "--env", "dev", "--no-trunc")


def test_an_owner_of_default_does_not_see_what_admins_do_to_the_cluster(cluster):
    one = cluster[0]
    owner = access.user(one, "dora", "owner")
    plugin.drover(one, "env", "create", "elsewhere")
    plugin.drover(one, "env", "update", "elsewhere", "--allow", "gpus")
    access.create(one.api, "users", Name="second-admin", Admin=True)
    invitation = access.create(one.api, "invitations", Role="owner", Environment="default")
    assert invitation["ID"] in json.dumps(query(owner, "limit=1000")[0])
    for client, expected in ((one.api, True), (owner, False)):
        seen = json.dumps(query(client, "limit=1000")[0])
        assert "user:dora" in seen and ("elsewhere" in seen, "second-admin" in seen) == (expected, expected)


def test_queries_and_witnesses_span_environments(cluster):
    """Runs last, because it moves a node."""
    one, _, third = cluster
    for name in third.direct.docker("volume", "ls", "--quiet").split():
        third.direct.docker("volume", "rm", name)
    access.move(cluster, third, "dev")
    change(access.account(one, "dana", "member", "dev"), "forwarded")
    entry = query(one.api, "user=dana")[0][0]
    assert (entry["Node"], entry["Environment"], entry["Target"]) == (third.name, "dev", "forwarded")
    wait_until(lambda: len(witnesses(cluster, third, entry["Sequence"])) == 2, 60, what="two witnesses")
    plugin.drover(third, "audit", "verify")
