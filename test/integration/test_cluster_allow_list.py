"""What a member cannot do through the Docker API: the allow-list, and the protection of an admin's objects."""

import json

import pytest

from harness import access, toolchain
from harness import cluster as lab_cluster
from harness.cluster import clustered
from harness.engine import wait_until
from harness.services import await_running, cleaned, service
from harness.spanning import tidy

JSON = {"Content-Type": "application/json"}
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
SLEEP = {"Image": "busybox", "Cmd": ["sleep", "1d"]}
BOUND_VOLUME = {"type": "none", "o": "bind", "device": "/etc"}
REFUSED = [
    {"Privileged": True},
    {"Binds": ["/etc:/host"]},
    {"Binds": ["/var/run/docker.sock:/var/run/docker.sock"]},
    {"Mounts": [{"Type": "bind", "Source": "/etc", "Target": "/host"}]},
    {"Mounts": [{"Type": "volume", "Target": "/host", "VolumeOptions": {"DriverConfig": {"Options": BOUND_VOLUME}}}]},
    {"Tmpfs": {"/t": "bind"}},
    {"VolumeDriver": "other"},
    {"CapAdd": ["SYS_ADMIN"]},
    {"SecurityOpt": ["seccomp=unconfined"]},
    {"MaskedPaths": []},
    {"ReadonlyPaths": []},
    {"Sysctls": {"net.ipv4.ip_forward": "1"}},
    {"Ulimits": [{"Name": "rtprio", "Soft": 1, "Hard": 1}]},
    {"OomScoreAdj": -1},
    {"Runtime": "other"},
    {"NetworkMode": "host"},
    {"PidMode": "host"},
    {"IpcMode": "host"},
    {"UTSMode": "host"},
    {"UsernsMode": "host"},
    {"CgroupnsMode": "host"},
    {"CgroupParent": "/"},
    {"Devices": [{"PathOnHost": "/dev/null", "PathInContainer": "/d", "CgroupPermissions": "r"}]},
    {"DeviceCgroupRules": ["a *:* rwm"]},
    {"DeviceRequests": [{"Count": -1, "Capabilities": [["gpu"]]}]},
    {"LogConfig": {"Type": "syslog"}},
    {"PortBindings": {"80/tcp": [{"HostPort": "22"}]}},
    {"PortBindings": {"80/tcp": [{"HostPort": str(access.TLS_PORT)}]}},
]

starts_privileged_containers = pytest.mark.skipif(
    not toolchain.can_start_privileged(), reason="Engine 20.10 needs every capability for a privileged container")


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, *access.ACCESS_ARGS) as nodes:
        yield nodes


@pytest.fixture(scope="module")
def member(cluster):
    return access.account(cluster[0], "member", "member")


@pytest.fixture(scope="module")
def viewer(cluster):
    return access.account(cluster[0], "viewer", "viewer")


@pytest.fixture(autouse=True)
def leave_nothing(cluster):
    with cleaned(cluster):
        yield
    tidy(cluster)
    exceptions = cluster[0].api.get("/drover/access/environments/default").json()["Allow"]
    if exceptions:
        assert cluster[0].api.post("/drover/access/environments/default/update", {"Disallow": exceptions}).status == 200


def refused(response, *words):
    assert response.status == 403, response.body
    for each in words:
        assert each.lower() in response.message.lower(), response.message


def image_id(client):
    """droverd would pull the image of a protected container that names a tag, and the lab has no registry."""
    return client.get("/images/busybox/json").json()["Id"]


def run_on(via, node, name, **options):
    return lab_cluster.run_on(via, node, name, image=image_id(node.direct), **options)


def containers_of(cluster):
    return [each["Names"] for node in cluster for each in node.direct.get("/containers/json?all=1").json()]


def created(client, name, **body):
    usual = {"Image": image_id(client), "HostConfig": {"Init": True}}
    response = client.post(f"/containers/create?name={name}", SLEEP | usual | body)
    assert response.status == 201, response.body
    return response.json()["Id"]


def started(client, name, **body):
    container = created(client, name, **body)
    response = client.post(f"/containers/{name}/start")
    assert response.status == 204, response.body
    return container


def spellings(field, value):
    """Bodies that an engine reads as the same request. The last applies to engines before 28."""
    text = json.dumps(value)
    odd = field.replace("s", "\u017f").replace("k", "\u212a")
    escaped = f"\\u{ord(field[0]):04x}{field[1:]}"
    for members in (
        f'"HostConfig":{{"{field}":{text}}}',
        f'"HOSTCONFIG":{{"{field.lower()}":{text}}}',
        f'"Ho\u017ftConfig":{{"{odd}":{text}}}',
        f'"HostConfig":{{"{escaped}":{text}}}',
        f'"HostConfig":{{"{field}":{text}}},"HostConfig":{{"Init":true}}',
        f'"{field}":{text}',
    ):
        if not (value == [] and "onfig" not in members.lower()):  # an empty unlisted field is dropped
            yield f'{{"Image":"busybox","Cmd":["true"],{members}}}'.encode()


def test_each_refused_value_is_refused_in_each_spelling_and_label(cluster, member):
    with member.connect() as connection:
        for host_config in REFUSED:
            [(field, value)] = host_config.items()
            refused(connection.call("POST", "/containers/create", SLEEP | {"HostConfig": host_config}), field)
            for body in spellings(field, value):
                refused(connection.call("POST", "/v1.41/containers/create", body, JSON), "members of default may not")
            sidekicks = {"side": SLEEP | {"HostConfig": host_config}}
            for label, nested in (("io.drover.host-config", host_config), ("io.drover.task.sidekicks", sidekicks)):
                labels = {"Labels": {label: json.dumps(nested)}}
                for path in ("/containers/create", "/commit?container=any", "/volumes/create"):
                    refused(connection.call("POST", path, labels), label, field)
    assert containers_of(cluster) == []


def test_start_and_update_take_no_host_config(cluster, member):
    created(member, "web")
    with member.connect() as connection:
        for host_config in REFUSED:
            [(field, value)] = host_config.items()
            if value != []:
                refused(connection.call("POST", "/containers/web/update", host_config), field)
                refused(connection.call("POST", "/v1.24/containers/web/start", host_config))
    assert cluster[0].docker("inspect", "--format", "{{.State.Status}}", "web") == "created"
    member.docker("update", "--cpu-shares", "256", "--restart", "always", "web")
    assert cluster[0].docker("inspect", "--format", "{{.HostConfig.CpuShares}}", "web") == "256"


def test_other_bodies_and_queries_are_checked(cluster, member):
    started(member, "web")
    outside = {"Config": [{"Subnet": "192.168.77.0/24"}]}
    for path, body, words in (
        ("/containers/web/exec", {"Cmd": ["true"], "privileged": True}, "privileged"),
        ("/volumes/create", {"Name": "v", "DriverOpts": BOUND_VOLUME}, "DriverOpts"),
        ("/networks/create", {"Name": "n", "Driver": "macvlan"}, "Driver"),
        ("/networks/create", {"Name": "n", "IPAM": outside}, "--allow subnet=192.168.77.0/24"),
        ("/networks/bridge/connect", {"Container": "web", "EndpointConfig": {"DriverOpts": {"a": "b"}}}, "DriverOpts"),
        ("/secrets/create", {"Name": "s", "Driver": {"Name": "other"}}, "Driver"),
        ("/configs/create", {"Name": "c", "Labels": {"io.drover.protected": "true"}}, "io.drover.protected"),
        ("/containers/create", SLEEP | {"Labels": {"io.drover.lb.a.url": "http://a"}}, "--allow external"),
        ("/containers/web/start?checkpoint-dir=/etc", None, "checkpoint-dir"),
        ("/images/create?fromSrc=http://127.0.0.1:9/a.tar", None, "fromSrc"),
        ("/build", None, "docker load"),
        ("/session", None, "docker load"),
        ("/containers/create?name=buildx_buildkit_a", {"HostConfig": {"Privileged": True}}, "docker load"),
    ):
        refused(member.post(path, body), words)
    refused(member.get("/containers/web/top?ps_args=axe"), "ps_args")
    for body in (b'{"Image":"busybox"} {"Privileged":true}', b'{"Image":', b'{"HostConfig":{"Binds":"/:/h"}}'):
        refused(member.post("/containers/create", body, headers=JSON))
    access.allow(cluster[0], "default", "build")
    for query in ("networkmode=host", "remote=http://127.0.0.1:9/", "cgroupparent=/"):
        refused(member.post(f"/build?{query}"), query.split("=")[0])


def test_a_form_cannot_carry_parameters_past_the_check(cluster, member):
    created(member, "web")
    refused(member.post("/containers/web/start", b"checkpoint=a", headers=FORM), "checkpoint")
    refused(member.post("/images/create?fromSrc=-", b"fromSrc=http://127.0.0.1:9/", headers=FORM), "fromSrc")
    refused(member.post("/commit?container=web", b"container=other", headers=FORM), "invalid JSON")
    multipart = {"Content-Type": "multipart/form-data; boundary=x"}
    refused(member.post("/images/create?fromSrc=-", b"--x--", headers=multipart), "multipart")


def test_chunked_pipelined_and_expecting_requests_are_checked(cluster, member):
    def chunked(name, host_config):
        body = json.dumps(SLEEP | {"Image": image_id(member), "HostConfig": host_config}).encode()
        head = f"POST /containers/create?name={name} HTTP/1.1\r\nHost: docker\r\nTransfer-Encoding: chunked\r\n"
        chunks = b"".join(b"%x\r\n%b\r\n" % (len(each), each) for each in (body[:9], body[9:], b""))
        return head.encode() + b"Content-Type: application/json\r\n\r\n" + chunks

    for client, statuses in ((member, [201, 403, 201]), (cluster[0].api, [201, 201, 201])):
        with client.connect() as connection:
            connection.send(chunked("aa", {}) + chunked("bb", {"Privileged": True}) + chunked("cc", {}))
            assert [connection.read_response("POST").status for _ in range(3)] == statuses
            body = json.dumps(SLEEP).encode()
            headers = JSON | {"Expect": "100-continue", "Content-Length": len(body)}
            connection.request("POST", "/containers/create?name=dd", None, headers)
            assert connection.read_head().status == 100
            connection.send(body)
            assert connection.read_response("POST").status == 201
        assert (["/bb"] in containers_of(cluster)) == (client is not member)
        tidy(cluster)


def test_an_exception_allows_exactly_what_it_names(cluster, member):
    cluster[0].docker("volume", "create", *(f"--opt={key}={value}" for key, value in BOUND_VOLUME.items()), "etc")
    refused(member.post("/containers/create", SLEEP | {"HostConfig": {"Binds": ["etc:/e"]}}), "volume etc is protected")
    access.allow(cluster[0], "default", "bind=/tmp:ro", "volume=etc")
    started(member, "web", HostConfig={"Init": True, "Binds": ["/tmp:/t:ro", "etc:/e:ro"]})
    member.docker("exec", "web", "test", "-e", "/e/passwd")
    refused(member.post("/containers/create", SLEEP | {"HostConfig": {"Binds": ["/tmp:/t"]}}), "for writing")
    refused(member.call("DELETE", "/volumes/etc"), "protected")
    assert member.get("/volumes/etc").json()["Options"]["device"] == ""
    for exception in ("volume=etc", "bind=/tmp:ro"):
        update = {"Allow": ["volume=etc", "bind=/tmp:ro"]}, {"Disallow": [exception]}
        for each in update:
            assert cluster[0].api.post("/drover/access/environments/default/update", each).status == 200
        refused(member.post("/containers/web/exec", {"Cmd": ["true"]}), "protected")


def test_the_hosts_network_is_refused_by_id_on_every_node(cluster, member):
    created(member, "web")
    for node in cluster:
        host = node.direct.get("/networks/host").json()["Id"]
        for name in (host, host[:12], host[:3], f"{node.name}/{host}"):
            refused(member.post("/containers/create", SLEEP | {"HostConfig": {"NetworkMode": name}}), "host's network")
            endpoints = {"NetworkingConfig": {"EndpointsConfig": {name: {}}}}
            refused(member.post("/containers/create", SLEEP | endpoints), "host's network")
            refused(member.post(f"/networks/{name}/connect", {"Container": "web"}), "host's network")
    # An engine prefers an endpoint's NetworkID to its name.
    one = cluster[0]
    endpoints = {"bridge": {"NetworkID": one.direct.get("/networks/host").json()["Id"]}}
    started(member, "echo", Labels={"io.drover.node": one.name}, NetworkingConfig={"EndpointsConfig": endpoints})
    assert "docker0" not in member.docker("exec", "echo", "ls", "/sys/class/net")


CALLS = [
    ("POST", "/exec", {"Cmd": ["true"]}),
    ("POST", "/attach?stream=1&stdin=1", None),
    ("GET", "/archive?path=/etc", None),
    ("PUT", "/archive?path=/tmp", None),
    ("GET", "/export", None),
    ("GET", "/changes", None),
    ("GET", "/logs?stdout=1", None),
    ("GET", "/top", None),
    ("POST", "/update", {"CpuShares": 2}),
    ("POST", "/rename?name=mine", None),
    ("POST", "/clone", None),
    *(("POST", f"/{verb}", None) for verb in ("start", "stop", "restart", "kill", "pause", "unpause")),
    ("DELETE", "?force=1", None),
]


@starts_privileged_containers
def test_a_privileged_container_can_only_be_viewed_by_any_of_its_names(cluster, member):
    one, two, _ = cluster
    host_config = {"Privileged": True, "IpcMode": "shareable"}
    container = run_on(one, two, "root", Env=["TOKEN=marker"], HostConfig=host_config)
    two.direct.docker("create", "--name", "parent", "--link", "root:alias", "busybox", "true")
    member.docker("network", "create", "mine")
    wait_until(lambda: one.api.get("/containers/parent/alias/json").status == 200, 30)
    with member.connect() as connection:
        for name in ("root", container, container[:5], f"{two.name}/root", "parent/alias"):
            for method, path, body in CALLS:
                refused(connection.call(method, f"/containers/{name}{path}", body), "HostConfig.Privileged")
            refused(connection.call("POST", f"/commit?container={name}"), "protected")
            refused(connection.call("POST", "/networks/mine/connect", {"Container": name}), "protected")
            uses = [{mode: f"container:{name}"} for mode in ("NetworkMode", "PidMode", "IpcMode")]
            for each in (*uses, {"VolumesFrom": [f"{name}:ro"]}, {"Links": [f"{name}:a"]}):
                refused(connection.call("POST", "/containers/create", SLEEP | {"HostConfig": each}), *each, "protected")
            assert connection.call("GET", f"/containers/{name}/json").json()["Config"]["Env"][0] == "TOKEN="
    assert two.direct.get("/containers/root/json").json()["State"]["Status"] == "running"


@starts_privileged_containers
def test_an_admins_exec_cannot_be_started_if_it_or_its_container_is_privileged(cluster, member):
    one, two, _ = cluster
    run_on(one, two, "root", HostConfig={"Privileged": True})
    run_on(one, two, "plain")
    for container, privileged, status in (("root", False, 403), ("plain", True, 403), ("plain", False, 200)):
        body = {"Cmd": ["true"], "Privileged": privileged}
        exec_id = one.api.post(f"/containers/{container}/exec", body).json()["Id"]
        assert member.post(f"/exec/{exec_id}/start", {"Detach": True}).status == status


def test_protection_extends_to_what_depends_on_a_protected_object(cluster, member):
    one = cluster[0]
    run_on(one, one, "root", HostConfig={"Binds": ["/etc:/host:ro"]})
    run_on(one, one, "joined", HostConfig={"PidMode": "container:root"})
    run_on(one, one, "heir", HostConfig={"VolumesFrom": ["root"]})
    run_on(one, one, "labeled", Labels={"io.drover.protected": "true"})
    run_on(one, one, "unmasked", HostConfig={"MaskedPaths": []})
    one.docker("network", "create", "--label", "io.drover.protected=true", "inner")
    run_on(one, one, "attached", HostConfig={"NetworkMode": "inner"})
    refused(member.post("/containers/joined/exec", {"Cmd": ["true"]}), "container root has")
    one.docker("rm", "--force", "joined", "root")
    for name in ("heir", "labeled", "unmasked", "attached"):
        refused(member.post(f"/containers/{name}/exec", {"Cmd": ["true"]}), "protected")
    refused(member.call("DELETE", "/networks/inner"), "io.drover.protected")


def test_a_whole_project_is_protected_until_its_privileged_container_is_gone(cluster, member):
    one, two, third = cluster
    project = {"com.docker.compose.project": "infra"}
    one.docker("network", "create", "--label", "com.docker.compose.project=infra", "infra_default")
    one.docker("volume", "create", "--label", "com.docker.compose.project=infra", "infra_data")
    run_on(one, two, "db", Labels=project)
    member.docker("exec", "db", "true")
    run_on(one, third, "agent", Labels=project, HostConfig={"PidMode": "host"})
    wait_until(lambda: member.post("/containers/db/exec", {"Cmd": ["true"]}).status == 403, 30)
    for response in (
        member.post("/containers/db/stop"),
        member.call("DELETE", "/networks/infra_default"),
        member.call("DELETE", "/volumes/infra_data"),
        member.post("/containers/create", SLEEP | {"Labels": project}),
        member.post("/containers/create", SLEEP | {"HostConfig": {"Binds": ["infra_data:/d"]}}),
        member.post("/containers/create", SLEEP | {"HostConfig": {"NetworkMode": "infra_default"}}),
        member.post("/volumes/create", {"Name": "infra_other", "Labels": project}),
    ):
        refused(response, "container agent has HostConfig.PidMode")
    one.docker("rm", "--force", "agent")
    wait_until(lambda: member.post("/containers/db/exec", {"Cmd": ["true"]}).status == 201, 30)


def test_a_name_that_comes_to_mean_a_privileged_container_is_judged_anew(cluster, member):
    one = cluster[0]
    run_on(one, one, "web")
    member.docker("exec", "web", "true")
    one.direct.docker("rename", "web", "old")
    one.direct.docker("create", "--name", "web", "--privileged", "busybox", "true")
    refused(member.post("/containers/web/start"), "Privileged")


def test_the_copies_of_a_global_container_share_its_verdict(cluster, member):
    started(member, "each", Labels={"io.drover.global": "true"})
    started(cluster[0].api, "agent", Labels={"io.drover.global": "true"}, HostConfig={"Init": True, "PidMode": "host"})
    wait_until(lambda: len(member.get("/containers/json").json()) == 6, 60)
    for each in member.get("/containers/json").json():
        status = member.post(f"/containers/{each['Id']}/exec", {"Cmd": ["true"]}).status
        assert status == (403 if "agent" in each["Names"][0] else 201), each["Names"]
    member.docker("rm", "--force", "each")


@starts_privileged_containers
def test_secrets_are_blanked_for_viewers_and_on_protected_objects(cluster, member, viewer):
    one, two, _ = cluster
    privileged = ("--container-label", 'io.drover.host-config={"Privileged":true}')
    marker = {"open": "b3Blbg==", "closed": "Y2xvc2Vk"}
    for name, options in (("open", ()), ("closed", privileged)):
        one.docker("config", "create", name, "-", input=name.encode())
        service(one, name, "--env", f"A={marker[name]}", "--config", name, *options, image=image_id(one.api))
        await_running(one, name, 1, timeout=60)
    run_on(one, two, "plain", Env=[f"A={marker['open']}"])
    one.docker("commit", "plain", "with-env")
    tasks = [each for each in one.api.get("/tasks").json() if each["Status"]["State"] == "running"]
    paths = ["/services", "/tasks", "/configs", "/containers/plain/json", "/images/with-env/json"]
    paths += [f"/{kind}/{name}" for kind in ("services", "configs") for name in marker]
    paths += [f"/tasks/{each['ID']}" for each in tasks]
    paths += [f"/containers/{each['Status']['ContainerStatus']['ContainerID']}/json" for each in tasks]
    for path in paths:
        responses = [each.get(path) for each in (one.api, member, viewer)]
        assert [each.status for each in responses] == [200, 200, 200], path
        shown = [{name for name, text in marker.items() if text.encode() in each.body} for each in responses]
        assert shown[0] and shown[1:] == [shown[0] - {"closed"}, set()], path
    task = next(each for each in tasks if marker["closed"] in json.dumps(each))
    for path in (f"/tasks/{task['ID']}/logs?stdout=1", "/services/closed/logs?stdout=1"):
        refused(member.get(path), "protected")


def test_limits_bind_members_only(cluster, member):
    def limit(**limits):
        assert cluster[0].api.post("/drover/access/environments/default/update", {"Limits": limits}).status == 200

    limit(containers=2, networks=1)
    try:
        wait_until(lambda: member.post("/networks/create", {"Name": "first"}).status == 201, 30)
        refused(member.post("/networks/create", {"Name": "second"}), "--limit networks=")
        wait_until(lambda: member.post("/containers/create", SLEEP).status == 201, 30)
        refused(member.post("/containers/create", SLEEP | {"Labels": {"io.drover.scale": "2"}}), "--limit containers=")
        created(member, "second")
        refused(member.post("/containers/create", SLEEP), "--limit containers=")
        created(cluster[0].api, "third")
    finally:
        limit(containers=5000, networks=200)


@starts_privileged_containers
def test_the_audit_log_names_fields_and_programs_but_no_values(cluster, member):
    one = cluster[0]
    host_config = {"Init": True, "Privileged": True, "Binds": ["/tmp:/marker"]}
    started(one.api, "root", Env=["A=marker"], HostConfig=host_config)
    container = started(member, "web")
    member.docker("exec", "web", "echo", "marker")
    log = one.api.get("/drover/audit?limit=20").body
    details = [json.loads(line).get("Details", {}) for line in log.splitlines()]
    beyond = {"Image": image_id(one.api), "BeyondAllowList": "HostConfig.Privileged, HostConfig.Binds[0]"}
    for wanted in (beyond, {"Program": "echo", "TargetID": container}):
        assert any(wanted.items() <= each.items() for each in details), details
    assert b"marker" not in log
