"""The ways in which a non-admin's request reaches an object that it does not name, and what viewers can read."""

import hashlib
import json
import shutil
import sqlite3
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

from harness import access, plugin
from harness.cluster import await_agreement
from harness.engine import wait_until
from harness.services import ask, service
from test_cluster_allow_list import (  # noqa: F401
    SLEEP, cluster, created, image_id, leave_nothing, member, refused, run_on, viewer)

PROTECTED = "--label=io.drover.protected=true"
SECRET = "secret-marker"


def test_no_client_can_give_an_object_a_reserved_name(cluster, member):  # noqa: F811
    created(member, "plain")
    for client in (member, cluster[0].api):
        assert "reserved" in access.refusal(client, "rename", "plain", "drover.storage.mine")
        assert "drover's own" in access.refusal(client, "volume", "create", "drover.storage.mine")
        assert "drover's own" in access.refusal(client, "network", "create", "drover.storage.mine")
        assert "reserved" in access.refusal(client, "tag", "busybox", "docker.io/library/drover.storage.mine")
        assert "reserved" in access.refusal(client, "commit", "plain", "drover.storage.mine")
    assert member.get("/containers/plain/json").status == 200


def test_a_member_cannot_name_a_container_like_a_successor(cluster, member):  # noqa: F811
    created(member, "plain")
    name = f"vault.moving.{created(cluster[0].api, 'vault')[:12]}"
    assert "reserved" in access.refusal(member, "create", f"--name={name}", "busybox")
    assert "reserved" in access.refusal(member, "rename", "plain", name)
    refused(member.post(f"/containers/plain/clone?name={name}", {}), "reserved")


def test_a_sidekick_belongs_to_its_service_before_its_task_runs(cluster, member):  # noqa: F811
    one = cluster[0]
    sidekicks = json.dumps({"k": {"Image": image_id(one.api), "Env": [f"X={SECRET}"], "Cmd": ["sleep", "1d"]}})
    one.docker("service", "create", "--detach", "--no-resolve-image", "--name=agent", PROTECTED, "--init",
               "--restart-condition=none", f"--container-label=io.drover.task.sidekicks={sidekicks}",
               image_id(one.api), "sleep", "1d")
    wait_until(lambda: len(one.docker("ps", "--quiet").split()) == 2, 60)
    task, sidekick = sorted(one.docker("ps", "--format={{.Names}}").split())
    for node in cluster:
        node.direct.cli("rm", "--force", task)
    assert SECRET.encode() not in member.cli("inspect", sidekick).stdout
    assert "reserved" in access.refusal(member, "create", f"--name={task}.other", "busybox")
    like_id = f"--name={member.get('/services/agent').json()['ID']}"
    create = ("service", "create", "--detach", "--no-resolve-image")
    assert "ID of another" in access.refusal(member, *create, like_id, "busybox")


def test_a_member_cannot_name_a_protected_container_as_a_predecessor(cluster, member):  # noqa: F811
    vault = created(cluster[0].api, "web-1", Labels={"io.drover.protected": "true"})
    by_name = "--label=com.docker.compose.replace=web-1"
    for option in (by_name, f"--env=affinity:container=={vault}"):
        assert "is protected" in access.refusal(member, "create", option, "busybox")
    replica = [f"--label=com.docker.compose.{each}" for each in ("project=own", "service=web", "container-number=1")]
    own = member.docker("create", "--name=own-web-1", *replica, "busybox")
    member.docker("create", f"--name={own[:12]}_own-web-1", by_name, *replica, "busybox")


def test_a_link_that_copies_variables_passes_on_protection(cluster, member):  # noqa: F811
    one = cluster[0]
    run = ("run", "--detach", "--init", f"--label=io.drover.node={one.name}")
    idle = (image_id(one.api), "sleep", "1d")
    one.docker("network", "create", "--driver=overlay", "--attachable", "shared")
    one.docker(*run, "--name=db", PROTECTED, f"--env=PASSWORD={SECRET}", *idle)
    one.docker(*run, "--name=bridged", "--link=db:db", *idle)
    one.docker(*run, "--name=copied", "--network=shared", "--label=io.drover.link.env=true", "--link=db:db", *idle)
    one.docker(*run, "--name=aliased", "--network=shared", "--link=db:db", *idle)
    for name in ("bridged", "copied"):
        assert SECRET in one.docker("exec", name, "env")
        assert "protected" in access.refusal(member, "exec", name, "env")
        assert SECRET not in member.docker("inspect", name)
    assert SECRET not in member.docker("exec", "aliased", "env")


def test_a_member_does_not_join_a_protected_default_network(cluster, member):  # noqa: F811
    cluster[0].docker("network", "create", "--driver=overlay", "--attachable", PROTECTED, "cluster")
    assert "network cluster is protected" in access.refusal(
        member, "create", "--label=io.drover.network=cluster", "busybox")
    cluster[0].docker("network", "rm", "cluster")
    member.docker("run", "--rm", "--label=io.drover.network=cluster", "busybox", "true")
    cluster[0].docker("network", "rm", "cluster")


def test_a_volume_is_protected_while_a_protected_container_mounts_it(cluster, member):  # noqa: F811
    one, two, _ = cluster
    run_on(one, two, "agent", Volumes={"/state": {}}, HostConfig={"Binds": ["/etc:/host:ro", "named:/named"]})
    names = [each["Name"] for each in member.get("/containers/agent/json").json()["Mounts"] if each["Type"] == "volume"]
    assert len(names) == 2

    def mount(name):
        return member.post("/containers/create", SLEEP | {"HostConfig": {"Binds": [f"{name}:/v"]}})

    for name in names:
        refused(mount(name), "container agent has")
    access.allow(one, "default", "volume=named")
    assert mount("named").status == 201
    one.docker("rm", "--force", "agent")
    wait_until(lambda: all(mount(each).status == 201 for each in names), 30)


def test_an_admins_backup_container_stops_no_service_and_locks_no_project(cluster, member):  # noqa: F811
    one = cluster[0]
    on_one = f"--constraint=node.hostname=={one.name}"
    for client, name in ((member, "theirs"), (one.api, "ours")):
        client.docker("service", "create", "--quiet", "--no-resolve-image", "--init", "--name", name, on_one,
                      "--mount", f"src={name},dst=/d", "busybox", "sleep", "1d")
    project = {"com.docker.compose.project": "shop"}
    member.docker("volume", "create", "--label=com.docker.compose.project=shop", "shop_data")
    run_on(one, one, "db", Labels=project, HostConfig={"Binds": ["shop_data:/d"]})
    run_on(one, one, "backup", HostConfig={"Binds": ["theirs:/a:ro", "ours:/b:ro", "shop_data:/c:ro", "/tmp:/out"]})
    service(one, "archive", "--no-resolve-image", "--mount=src=theirs,dst=/a,ro", "--mount=src=shop_data,dst=/c",
            "--mount=type=bind,src=/tmp,dst=/out", image=image_id(one.api), replicas=0)
    member.docker("exec", "db", "true")
    for client, name in ((member, "theirs"), (one.api, "ours")):
        client.docker("service", "update", "--quiet", "--no-resolve-image", "--force", name)


def test_only_a_protected_writer_takes_over_the_volume_of_a_project_that_is_down(cluster, member):  # noqa: F811
    one = cluster[0]
    for name in ("read", "written"):
        one.docker("volume", "create", "--label=com.docker.compose.project=former", f"{one.name}/{name}")
    run_on(one, one, "db", HostConfig={"Binds": ["read:/a:ro", "written:/b", "/tmp:/out"]})
    refused(member.post("/containers/create", SLEEP | {"HostConfig": {"Binds": ["written:/v"]}}), "container db has")
    member.docker("create", "--volume=read:/v", "busybox", "true")


def test_a_service_that_uses_a_protected_object_protects_its_other_data(cluster, member):  # noqa: F811
    one = cluster[0]
    for name, labels in (("top", {"io.drover.protected": "true"}), ("other", {}), ("common", {})):
        assert one.api.post("/secrets/create", {"Name": name, "Labels": labels, "Data": "eA=="}).status == 201
    one.docker("volume", "create", "--opt=type=tmpfs", "--opt=device=tmpfs", "nfs")
    local = ("--no-resolve-image", f"--constraint=node.hostname=={one.name}")
    access.allow(one, "default", "secret=common")
    service(member, "theirs", *local, "--secret=common", "--mount=src=site,dst=/d")
    service(one, "by-secret", *local, "--secret=top", "--secret=common", "--mount=src=payroll,dst=/d")
    service(one, "by-volume", *local, "--secret=other", "--mount=src=nfs,dst=/n", "--mount=src=site,dst=/d,ro",
            image=image_id(one.api))
    assert "top has Labels" in access.refusal(member, "create", "--volume=payroll:/d", "busybox", "true")
    service(member, "note", *local, "--label=id=" + member.get("/secrets/other").json()["ID"], replicas=0)
    assert "volume nfs" in access.refusal(member, "service", "create", "--detach", "--secret=other", "busybox")
    member.docker("service", "update", "--quiet", "--no-resolve-image", "--force", "theirs")
    wait_until(lambda: "can move the tag" in one.docker("service", "ps", "--no-trunc", "by-secret"), 60)
    one.docker("service", "update", "--detach", "--no-resolve-image", "--secret-rm=other", "by-volume")
    assert "service by-volume depends on that" in access.refusal(member, "secret", "rm", "other")
    one.docker("service", "rm", "theirs", "note", "by-secret", "by-volume")


def test_a_members_service_protects_its_own_data_once_its_stack_is_protected(cluster, member):  # noqa: F811
    one, stack = cluster[0], "--label=com.docker.stack.namespace=bank"
    one.docker("secret", "create", "pin", "-", input=b"1")
    one.docker("network", "create", "--driver=overlay", PROTECTED, "edge")
    member.docker("volume", "create", "--label=com.docker.compose.project=former", "ledger")
    service(member, "db", "--no-resolve-image", stack, "--secret=pin", "--mount=src=ledger,dst=/d",
            image=image_id(member), replicas=0)
    service(one, "web", "--no-resolve-image", stack, "--network=edge", replicas=0)
    assert "network edge" in access.refusal(member, "create", "--volume=ledger:/d", "busybox", "true")
    assert "network edge" in access.refusal(member, "service", "create", "--detach", "--secret=pin", "busybox")
    one.docker("service", "scale", "db=1")


def warnings_of(node, *args):
    result = node.api.cli("service", *args)
    assert result.returncode == 0, result.stderr
    return (result.stdout + result.stderr).decode()


def test_an_exception_shares_a_password_with_an_admins_backup_service(cluster, member):  # noqa: F811
    one = cluster[0]
    member.docker("secret", "create", "password", "-", input=b"1")
    service(member, "db", "--no-resolve-image", "--secret=password", "--mount=src=rows,dst=/d")
    warnings = warnings_of(
        one, "create", "--detach", "--no-resolve-image", "--name=dump", "--replicas=0", "--secret=password",
        "--mount=src=rows,dst=/d,ro", "--mount=type=bind,src=/tmp,dst=/out", image_id(one.api))
    assert "secret password becomes protected, and so does service db" in warnings
    assert "--allow secret=password" in warnings and "members keep their access to volume rows" in warnings
    assert "service dump uses it" in access.refusal(member, "service", "logs", "db")
    access.allow(one, "default", "secret=password")
    one.docker("service", "update", "--quiet", "--no-resolve-image", "--limit-memory=64M", "db")
    member.docker("service", "update", "--quiet", "--no-resolve-image", "--force", "db")
    secret = member.get("/secrets/password").json()
    rotated = {"Name": "password", "Labels": {"io.drover.rotate": "true"}, "Data": "Mg=="}
    refused(member.post(f"/secrets/password/update?version={secret['Version']['Index']}", rotated), "service dump")


def test_every_version_of_a_rotated_secret_is_protected(cluster, member):  # noqa: F811
    one, labels = cluster[0], {"io.drover.rotate": "true"}
    first = one.docker("secret", "create", "--label=io.drover.rotate=true", "key", "-", input=b"1")
    service(one, "signer", "--no-resolve-image", PROTECTED, "--secret=key", image=image_id(one.api), replicas=0)
    version = one.api.get("/secrets/key").json()["Version"]["Index"]
    rotated = {"Name": "key", "Labels": labels, "Data": "Mg=="}
    assert one.api.post(f"/secrets/key/update?version={version}", rotated).status == 200
    one.docker("service", "rollback", "--detach", "signer")
    one.docker("service", "update", "--detach", "--no-resolve-image", "--label-add=a=b", "signer")
    for each in (first, one.api.get("/secrets/key").json()["ID"]):
        mount = {"SecretID": each, "SecretName": "key", "File": {"Name": "key", "UID": "0", "GID": "0", "Mode": 256}}
        spec = {"Name": "thief", "TaskTemplate": {"ContainerSpec": {"Image": "busybox", "Secrets": [mount]}}}
        refused(member.post("/services/create", spec), "service signer uses it")


def test_a_service_that_only_reads_or_once_read_a_volume_does_not_open_it(cluster, member):  # noqa: F811
    one = cluster[0]
    local = ("--no-resolve-image", f"--constraint=node.hostname=={one.name}")
    run_on(one, one, "db", HostConfig={"CapAdd": ["NET_ADMIN"], "Binds": ["rows:/d"]})
    service(one, "backup", *local, "--mount=src=rows,dst=/d,ro", image=image_id(one.api))
    wait_until(lambda: one.docker("ps", "--quiet", "--filter=name=backup"), 60)
    assert "container db has" in access.refusal(member, "create", "--volume=rows:/d", "busybox", "true")
    one.docker("service", "update", "--quiet", "--no-resolve-image", "--mount-rm=/d", "backup")
    assert "container db has" in access.refusal(member, "create", "--volume=rows:/d", "busybox", "true")


def test_the_volume_of_each_slot_is_judged_by_how_it_is_mounted(cluster, member):  # noqa: F811
    one = cluster[0]
    service(member, "pg", "--no-resolve-image", "--mount=src=rows{{.Task.Slot}},dst=/d", replicas=2)
    wait_until(lambda: len(one.docker("ps", "--quiet", "--filter=name=pg").split()) == 2, 60)
    create = ("create", "--detach", "--no-resolve-image", "--replicas=0", PROTECTED)
    warnings = warnings_of(one, *create, "--mount=src=rows{{.Task.Slot}},dst=/d,ro", image_id(one.api))
    assert "members keep their access to volume rows2" in warnings and "becomes protected" not in warnings
    member.docker("service", "update", "--quiet", "--no-resolve-image", "--force", "pg")
    assert "volume rows2 becomes protected, and so does service pg" in warnings_of(
        one, *create, "--mount=src=rows2,dst=/d", image_id(one.api))


def test_a_task_stays_protected_after_its_service_has_changed_or_is_removed(cluster, member):  # noqa: F811
    one = cluster[0]

    def running():
        return one.docker("ps", "--quiet", "--filter=name=api")

    one.docker("secret", "create", PROTECTED, "root", "-", input=b"1")
    one.docker("service", "create", "--quiet", "--no-resolve-image", "--name=api", "--secret=root", "--init",
               image_id(one.api), "sleep", "1d")
    first = wait_until(running, 60)
    one.docker("service", "update", "--quiet", "--no-resolve-image", "--secret-rm=root", "--init=false",
               "--stop-grace-period=60s", "api")
    second = wait_until(lambda: running() != first and running(), 60)
    assert "was protected" in access.refusal(member, "cp", f"{first}:/run/secrets/root", "-")
    member.docker("exec", second, "true")
    one.docker("service", "rm", "api")  # without an init process, the task ignores SIGTERM
    assert "has been removed" in access.refusal(member, "exec", second, "true")
    one.api.cli("kill", second)


def test_an_admins_earlier_spec_stays_hidden_after_its_protection_has_ended(cluster, member):  # noqa: F811
    one = cluster[0]
    update = ("service", "update", "--quiet", "--no-resolve-image")
    service(one, "api", PROTECTED, f"--env=A={SECRET}", "--no-resolve-image", image=image_id(one.api))
    wait_until(lambda: one.docker("ps", "--quiet", "--filter=name=api"), 60)
    one.docker(*update, "--label-rm=io.drover.protected", "--env-add=A=second", "api")
    for path in ("/services/api", "/services", "/tasks"):
        assert SECRET.encode() in one.api.get(path).body, path
        shown = member.get(path).body
        assert SECRET.encode() not in shown and b"A=second" in shown, path
    for value in ("third", "fourth"):
        member.docker(*update, f"--env-add=A={value}", "api")
    assert member.get("/services/api").json()["PreviousSpec"]["TaskTemplate"]["ContainerSpec"]["Env"] == ["A=third"]


def test_the_volumes_of_all_slots_and_nodes_of_a_protected_service_are_protected(cluster, member):  # noqa: F811
    one, two, _ = cluster
    service(one, "pg", "--no-resolve-image", PROTECTED, "--mount=src=pg-{{.Task.Slot}},dst=/d",
            "--mount=src=log-{{.Node.Hostname}},dst=/l", image=image_id(one.api), replicas=0)
    for name in ("pg-1", "pg-270", f"log-{two.name}"):
        assert "service pg mounts it" in access.refusal(member, "create", f"--volume={name}:/d", "busybox", "true")
    for name in ("pg-mine", "log-mine"):
        member.docker("create", f"--volume={name}:/d", "busybox", "true")


def test_a_members_service_gets_new_tasks_after_an_admin_has_protected_it(cluster, member):  # noqa: F811
    one = cluster[0]
    service(member, "site", "--no-resolve-image", "--mount=src=pages,dst=/d", image=image_id(member))
    first = wait_until(lambda: one.docker("ps", "--quiet", "--filter=name=site"), 60)
    one.docker("service", "update", "--quiet", "--no-resolve-image", "--label-add=io.drover.protected=true", "site")
    assert "service site mounts it" in access.refusal(member, "create", "--volume=pages:/d", "busybox", "true")
    one.docker("kill", first)
    wait_until(lambda: one.docker("ps", "--quiet", "--filter=name=site") not in ("", first), 60)


def stored_entries(node, subject):
    """Returns how many nodes' entries for a protected project or volume the node has on its disk."""
    prefix = f"protected/{hashlib.sha256(subject.encode()).hexdigest()[:32]}-"
    with tempfile.TemporaryDirectory() as directory:
        for file in node.state.glob("drover.db*"):
            shutil.copy(file, directory)
        try:
            keys = sqlite3.connect(f"{directory}/drover.db").execute("SELECT key FROM object").fetchall()
        except sqlite3.DatabaseError:  # written during the copy
            return 0
    return sum(key.startswith(prefix) for key, in keys)


def test_a_project_stays_protected_after_a_restart_without_its_privileged_node(cluster, member):  # noqa: F811
    one, two, three = cluster
    run_on(one, one, "early")
    for project, privileges in (("shop", {"CapAdd": ["NET_ADMIN"]}), ("blog", {})):
        labels = {"com.docker.compose.project": project}
        run_on(one, two, f"{project}-db", Labels=labels, HostConfig=privileges)
        run_on(one, one, f"{project}-web", Labels=labels)
    run_on(one, two, "vault", HostConfig={"CapAdd": ["NET_ADMIN"], "Binds": ["keys:/keys"]})
    wait_until(lambda: (stored_entries(one, "project shop"), stored_entries(one, "volume keys")) == (2, 1), 30)
    for node in (two, three, one):  # the third would pass on the records of the second
        node.kill_hard()
    try:
        one.start()
        wait_until(lambda: member.cli("exec", "blog-web", "true").returncode == 0, 60)
        assert "has not reported its containers" in access.refusal(member, "exec", "shop-web", "true")
        refused(member.get("/drover/volumes/keys/snapshots/latest/archive"), "has not reported its containers")
        member.docker("rename", "early", "vault")
    finally:
        two.start()
        three.start()
        await_agreement(cluster, 60)
    wait_until(lambda: one.direct.docker("ps", "--quiet", "--filter=name=vault_"), 60)
    assert two.direct.get("/containers/vault/json").json()["Name"] == "/vault"


def test_ranchers_balancer_can_be_protected_and_serves_on_its_own_node(cluster, member):  # noqa: F811
    one = cluster[0]
    one.docker("run", "--detach", "--init", "--label=tier=back", "--expose=8080", "busybox", "sh", "-c",
               "mkdir /w; echo back > /w/index.html; exec httpd -f -p 8080 -h /w")
    rules = {"port_rules": [{"source_port": 8091, "target_port": 8080, "selector": "tier=back"}]}
    for name in ("first", "second"):
        one.docker("run", "--detach", f"--name={name}", PROTECTED, f"--env=constraint:node=={one.name}",
                   "--publish=8091:8091", f"--label=io.rancher.lb_config={json.dumps(rules)}",
                   "rancher/lb-service-haproxy:v0.9.14")
        wait_until(lambda: ask(one.host, f"http://{one.host.address}:8091/") == ["back"], 30)
        one.docker("rm", "--force", name)


def test_a_member_cannot_publish_the_port_of_a_protected_service_or_container(cluster, member):  # noqa: F811
    one, two, _ = cluster
    image = image_id(one.api)
    member.docker("create", "--name=first", "--publish=6003:80", "busybox")
    service(one, "registry", PROTECTED, "--no-resolve-image", "--publish=6001:80", image=image)
    one.docker("create", PROTECTED, f"--label=io.drover.node={two.name}", "--publish=127.0.0.1:6002:80",
               "--publish=6004:80", image)
    one.docker("service", "create", "--detach", "--no-resolve-image", "--replicas=0", PROTECTED, "--publish=6003:80",
               image)
    for ports in ("6000-6001:80", "127.0.0.1:6001:80", "6002:80", "6004:80"):
        assert "only an admin can publish port" in access.refusal(member, "create", "--publish", ports, "busybox")
    assert "only an admin can publish port 6002" in access.refusal(
        member, "service", "create", "--detach", "--publish=published=6002,target=80,mode=host", "busybox")
    for host in ({"PortBindings": {"80/TCP": [{"HostPort": "6001"}]}},
                 {"PortBindings": {"80/tcp": [{"HostPort": "6001"}]}, "NetworkMode": "none"},
                 {"PortBindings": {"80/tcp": [{"HostPort": "7000-7001"}] * 256 + [{"HostPort": "6000-6001"}]}}):
        refused(member.post("/containers/create", SLEEP | {"HostConfig": host}), "publish port 6001")
    member.docker("create", "--publish=6003:80", "--publish=6001:80/udp", "--publish=80", "busybox")
    assert "service registry publishes it" in access.refusal(one.api, "create", "--publish=6000-6001:80", image)


def test_a_port_that_is_chosen_at_random_takes_none_that_is_in_use(cluster, member):  # noqa: F811
    one, two, _ = cluster
    image = image_id(one.api)

    def serving(word):
        return "sh", "-c", f"echo {word} >/tmp/index.html; httpd -f -h /tmp"

    member.docker("run", "--detach", "--init", "--name=random", f"--label=io.drover.node={two.name}", "--publish=80",
                  "busybox", *serving("member"))
    port = int(member.docker("port", "random", "80").split()[0].rpartition(":")[2])
    member.docker("stop", "random")
    # Engines count upward, so the next start gets one of these.
    options = [f"--publish={each}:80" for each in range(port, port + 8)]
    service(one, "site", PROTECTED, "--no-resolve-image", f"--constraint=node.hostname=={one.name}", *options,
            image=image, command=serving("admin"))
    member.docker("start", "random")
    chosen = int(member.docker("port", "random", "80").split()[0].rpartition(":")[2])
    assert chosen in range(port, port + 8)
    wait_until(lambda: all(ask(one.host, f"http://{each.host.address}:{chosen}/") == ["admin"] for each in cluster), 60)

    one.docker("create", PROTECTED, "--publish=30000:80", image)
    one.docker("run", "--detach", "--init", PROTECTED, "--publish=30001-30010:80", image, "sleep", "1d")
    create = ("service", "create", "--detach", "--no-resolve-image", "--publish=80")
    member.docker(*create, "--name=auto", "busybox")
    assert member.get("/services/auto").json()["Endpoint"]["Ports"][0]["PublishedPort"] == 30002
    one.docker("run", "--detach", "--init", PROTECTED, "--label=io.drover.lb.site.host=site.test",
               "--label=io.drover.lb.site.port=80", "--label=io.drover.lb.site.entry=30003", image, "sleep", "1d")
    wait_until(lambda: member.cli("create", "--publish=30003:80", "missing").stderr.count(b"protected route"), 30)
    member.docker(*create, "--name=next", "busybox")
    assert member.get("/services/next").json()["Endpoint"]["Ports"][0]["PublishedPort"] == 30004


def test_an_admin_is_warned_who_shares_a_protected_containers_namespace_with_members(cluster, member):  # noqa: F811
    one = cluster[0]
    image = image_id(one.api)
    run = ("run", "--detach", "--init", f"--label=io.drover.node={one.name}")
    member.docker(*run, "--ipc=shareable", "--name=open", "busybox", "sleep", "1d")
    one.docker(*run, "--name=closed", PROTECTED, image, "sleep", "1d")
    project = "--label=com.docker.compose.project=joined"
    one.docker(*run, "--name=sibling", project, image, "sleep", "1d")

    def is_warned(*options):
        result = one.api.cli("create", *options, image)
        assert result.returncode == 0, result.stderr
        return b"is not protected" in result.stderr

    for namespace in ("pid", "ipc", "network"):
        assert is_warned(PROTECTED, f"--{namespace}=container:open"), namespace
    assert is_warned("--volumes-from=closed", "--pid=container:open")
    assert not is_warned("--pid=container:open")
    assert not is_warned(PROTECTED, "--pid=container:closed")
    assert not is_warned(PROTECTED, project, "--pid=container:sibling")


def test_an_owners_prune_leaves_protected_objects(cluster):  # noqa: F811
    one, two, _ = cluster
    owner = access.user(one, "olga", "owner")
    for name, labels in (("kept", [PROTECTED]), ("unused", [])):
        one.docker("volume", "create", *labels, name)
        one.docker("network", "create", *labels, name)
        two.direct.docker("network", "create", *labels, f"local-{name}")
        one.docker("create", "--name", name, *labels, image_id(one.api), "true")
    assert "local-unused" not in owner.docker("network", "prune", "--force", "--filter", "until=1h")
    assert "local-unused" in owner.docker("network", "prune", "--force", "--filter", "until=2099-01-01T00:00:00Z")
    owner.docker("container", "prune", "--force")
    owner.docker("network", "prune", "--force")
    assert owner.post("/v1.41/volumes/prune").json()["VolumesDeleted"] == ["unused"]
    for path in ("/containers/{}/json", "/volumes/{}", "/networks/{}", "/networks/local-{}"):
        assert [two.api.get(path.format(each)).status for each in ("kept", "unused")] == [200, 404], path


def test_a_cleanup_strategy_removes_no_volume_that_was_lent(cluster, member):  # noqa: F811
    one = cluster[0]
    one.docker("volume", "create", PROTECTED, "lent")
    access.allow(one, "default", "volume=lent")
    created(member, "user", Labels={"io.rancher.container.volume_cleanup_strategy": "all"},
            HostConfig={"Binds": ["lent:/lent", "own:/own"]})
    wait_until(lambda: "user" in one.containers())
    member.docker("rm", "user")
    assert [one.api.get(f"/volumes/{each}").status for each in ("lent", "own")] == [200, 404]


def strings_of(value, path=""):
    if isinstance(value, str):
        yield path, value
    elif isinstance(value, (dict, list)):
        for key, each in value.items() if isinstance(value, dict) else enumerate(value):
            yield from strings_of(each, f"{path}.{key}")


def test_a_viewer_sees_every_string_of_an_inspection_but_the_secret_ones(cluster, viewer):  # noqa: F811
    one = cluster[0]
    image = image_id(one.api)
    mount = f"type=volume,src=share,dst=/share,volume-opt=type=tmpfs,volume-opt=device={SECRET}"
    options = ("--mount", mount, "--log-opt", f"tag={SECRET}", "--env", f"A={SECRET}", "--label", "tier=front",
               "--health-cmd", SECRET, "--health-interval", "1h")
    one.docker("run", "--detach", "--init", "--name", "app", "--publish", "18080:80", *options, image, "sleep", "1d")
    nested = json.dumps({"LogConfig": {"Config": {"tag": SECRET}}})
    service(one, "web", *options, "--container-label", f"io.drover.host-config={nested}", image=image)
    one.docker("config", "create", "page", "-", input=b"text")
    task, = wait_until(lambda: [each for each in one.api.get("/tasks").json() if each.get("NetworksAttachments")
                                or each["Status"].get("ContainerStatus", {}).get("ContainerID")], 60)
    for path in ("/containers/app/json", "/services/web", f"/tasks/{task['ID']}", "/volumes/share",
                 "/images/busybox/json", "/configs/page"):
        shown = dict(strings_of(viewer.get(path).json()))
        assert not [key for key, text in shown.items() if SECRET in text], path
        hidden = {key for key, text in strings_of(one.api.get(path).json())
                  if text and SECRET not in text and shown.get(key) == ""}
        assert not {each for each in hidden if not each.endswith((".Test.0", "Options.type", ".Data"))}, path
    for path in ("/containers/json", "/system/df", f"/events?since=1&until={int(time.time()) + 1}",
                 "/drover/history/events"):
        wait_until(lambda: SECRET.encode() in one.api.get(path).body, 30, what=path)  # noqa: B023
        body = viewer.get(path).body
        assert b"io.drover.host-config" in body and f'\\"{SECRET}'.encode() not in body, path


def test_lowering_a_role_warns_of_a_higher_one_that_remains(cluster):  # noqa: F811
    plugin.run(cluster[0], "user", "create", "anna", "--admin", "--password-stdin", input=b"a password for this case")
    assert "is still admin" in plugin.run(cluster[0], "member", "add", "user:anna", "--role=viewer")[1]


def test_a_member_cannot_crowd_out_the_labels_of_a_record(member):  # noqa: F811
    labels = {f"a{number}": "" for number in range(4096)}
    refused(member.post("/containers/create", {"Image": "busybox", "Labels": labels}), "1000 labels")


def test_inspect_tries_every_kind_of_object_for_a_member(member):  # noqa: F811
    assert "no such object" in access.refusal(member, "inspect", "missing").lower()


def test_a_refusal_names_the_safe_way_and_never_the_way_to_root(member):  # noqa: F811
    assert "docker drover stack deploy" in access.refusal(member, "create", "-v", "/srv/site:/site", "busybox")
    assert "--allow" not in access.refusal(member, "create", "-v", "/var/run/docker.sock:/s", "busybox")
    refused(member.post("/images/create?fromImage=moby/buildkit&tag=buildx-stable-1"), "docker load")


def test_protection_follows_a_network_that_is_connected_later(cluster, member):  # noqa: F811
    one = cluster[0]
    one.docker("network", "create", "--driver=overlay", "--attachable", PROTECTED, "closed")
    one.docker("network", "create", "--driver=overlay", "--attachable", "open")
    one.docker("run", "--detach", "--init", "--name=helper", "--network=open", "--volume=helper-data:/d",
               image_id(one.api), "sleep", "1d")

    def is_open():
        return member.cli("run", "--rm", "--volume=helper-data:/d", "busybox", "true").returncode == 0

    assert is_open()
    one.docker("network", "connect", "closed", "helper")
    wait_until(lambda: not is_open(), 30)
    one.docker("network", "disconnect", "closed", "helper")
    wait_until(is_open, 30)


def test_a_member_cannot_enter_a_step_of_a_classic_build(cluster, member):  # noqa: F811
    one = cluster[0]
    dockerfile = b"FROM busybox\nARG TOKEN\nRUN until [ -e /go ]; do sleep 0.1; done\n"
    with ThreadPoolExecutor(1) as pool:
        built = pool.submit(one.docker, "build", f"--build-arg=TOKEN={SECRET}", "--tag=agent", "-", input=dockerfile,
                            env={"DOCKER_BUILDKIT": "0"})
        wait_until(lambda: one.docker("ps", "--quiet"), 60)
        step = one.docker("ps", "--quiet")
        entered, shown = member.cli("exec", step, "true"), member.cli("inspect", step)
        one.api.cli("exec", step, "touch", "/go")
        built.result()
    assert b"a step of an image's build" in entered.stderr
    assert shown.returncode == 0 and SECRET.encode() not in shown.stdout
    member.docker("run", "--detach", "--init", "--name=quiet", "--log-driver=none", image_id(member), "sleep", "1d")
    member.docker("exec", "quiet", "true")

    short = one.docker("images", "--quiet", "agent")
    member.docker("tag", "busybox", short)
    wait_until(lambda: f"{short}:latest" in one.docker("images", "--format={{.Repository}}:{{.Tag}}"), 30)
    assert "both a tag" in access.refusal(one.api, "tag", short, "agent:prod")
    one.docker("tag", f"sha256:{short}", "agent:prod")
    one.docker("rmi", f"{short}:latest", "agent", "agent:prod")


def test_the_label_follows_a_volume_to_other_nodes_or_is_reported_missing(cluster, member, tmp_path):  # noqa: F811
    one = cluster[0]
    one.docker("volume", "create", PROTECTED, f"--label=io.drover.node={one.name}", "everywhere")
    one.docker("service", "create", "--no-resolve-image", "--name=agents", "--mode=global", "--init",
               "--mount=src=everywhere,dst=/d,volume-label=kept=yes", image_id(one.api), "sleep", "1d")
    for node in cluster[1:]:
        labels = node.direct.get("/volumes/everywhere").json()["Labels"]
        assert (labels["io.drover.protected"], labels["kept"]) == ("true", "yes")

    one.docker("volume", "create", "plain")
    assert "cannot get the label" in access.refusal(one.api, "volume", "create", PROTECTED, "plain")
    one.docker("volume", "create", PROTECTED, "everywhere")

    def deploy(definition):
        web = {"image": image_id(one.api), "init": True, "command": "sleep 1d", "volumes": ["data:/d"]}
        (tmp_path / "compose.yaml").write_text(json.dumps(
            {"services": {"web": web}, "networks": {"default": definition}, "volumes": {"data": definition}}))
        return plugin.run(one, "stack", "deploy", "--resolve-image=never", "late", cwd=tmp_path)[1]

    assert "does not get the label" not in deploy({})
    warnings = deploy({"labels": {"io.drover.protected": "true"}})
    assert "network late_default exists" in warnings and "volume late_data exists" in warnings
    plugin.run(one, "stack", "rm", "--force", "late")


def test_a_label_that_would_not_protect_is_refused(cluster, tmp_path):  # noqa: F811
    one = cluster[0]
    image, content = image_id(one.api), tmp_path / "content"
    content.write_text("x")
    for label, message in (("io.drover.protected", "true or false"),
                           ("io.drover.protect=true", "did you mean io.drover.protected")):
        mount = f"--mount=src=vague,dst=/d,volume-label={label}"
        for command in (("volume", "create", f"--label={label}", "vague"),
                        ("network", "create", f"--label={label}", "vague"),
                        ("secret", "create", f"--label={label}", "vague", str(content)),
                        ("create", mount, image, "true"),
                        ("service", "create", "--no-resolve-image", f"--label={label}", image),
                        ("service", "create", "--no-resolve-image", mount, image)):
            assert message in access.refusal(one.api, *command), command
        (tmp_path / "compose.yaml").write_text(json.dumps(
            {"services": {"web": {"image": image}}, "networks": {"default": {"labels": [label]}}}))
        assert message in plugin.run(one, "stack", "deploy", "--resolve-image=never", "vague", cwd=tmp_path,
                                     status=1)[1]


def test_a_container_stays_protected_when_a_drain_leaves_its_device_behind(cluster, member):  # noqa: F811
    one, two, _ = cluster
    one.docker("volume", "create", "--opt=type=tmpfs", "--opt=device=tmpfs", f"{two.name}/scratch")
    one.docker("run", "--detach", "--init", "--name=app", "--label=io.drover.reschedule=on-node-failure",
               "--label=io.drover.volumes=empty", "--volume=scratch:/d", image_id(one.api), "sleep", "1d")

    def holders():
        return [node for node in cluster if "app" in node.direct.docker("ps", "--format={{.Names}}").split()]

    # At least one of the two destinations is not the leader, and receives the request from it.
    drained = []
    try:
        for _ in range(2):
            drained += holders()
            one.docker("node", "update", "--availability=drain", drained[-1].name)
            wait_until(lambda: holders() and drained[-1] not in holders(), 30)
            wait_until(lambda: one.docker("ps", "--all", "--format={{.Names}}") == "app", 30)
            assert "is protected" in access.refusal(member, "exec", "app", "true")
    finally:
        for node in drained:
            one.docker("node", "update", "--availability=active", node.name)
