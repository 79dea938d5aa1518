"""Stacks, Compose projects and plain containers start no second writer on each other's data."""

import json

import pytest
from harness import plugin
from harness.cluster import await_agreement, await_voters, clustered, lose
from harness.engine import wait_until
from harness.stacks import compose_option, deploy, on_host, remove_all, run_in, write

DATABASE = "/var/lib/mysql"


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, compose_option()) as nodes:
        for node in nodes:
            on_host(node, "mkdir", "-p", "/run/habit")
        yield nodes


@pytest.fixture
def one(cluster):
    yield cluster[0]
    for container in cluster[0].docker("ps", "--all", "--quiet", "--filter=label=com.docker.compose.project").split():
        cluster[0].docker("rm", "--force", container)
    remove_all(cluster[0])


def project(directory, mount, **keys):
    db = {"image": "busybox", "init": True, "command": "sleep 1d", "volumes": [mount],
          "deploy": {"update_config": {"monitor": "1ms"}}, **keys}
    content = {"services": {"db": db}, "volumes": {"data": {"name": f"data-{directory.name}"}}}
    return write(directory, {"compose.yaml": json.dumps(content)})


def compose(node, directory, name, *words):
    """Returns Compose's error, or nothing if it has succeeded."""
    done = node.cli("compose", "--project-name", name, *words, cwd=directory)
    return done.stderr.decode() if done.returncode else ""


# Under the stack's own name, Compose 2.26 stops earlier, at the labels of the stack's network.
@pytest.mark.parametrize("mount, name, shared", [
    pytest.param("/run/habit:/data", "habit", "directory /run/habit", marks=pytest.mark.current_docker),
    (f"/run/habit/:{DATABASE}", "other", "directory /run/habit"),
    ("/run/habit:/data", "other", "directory /run/habit"),
    (f"data:{DATABASE}", "other", "volume data-"),
    pytest.param("./data:/data", "habit", "volume habit_dir-data", marks=pytest.mark.current_docker),
])
def test_compose_is_refused_beside_a_stack(one, tmp_path, mount, name, shared):
    deploy(one, "habit", cwd=project(tmp_path, mount))
    error = compose(one, tmp_path, name, "up", "--detach")
    assert shared in error and "is in use by stack habit" in error


@pytest.mark.parametrize("target", [DATABASE, "/data"])
def test_a_stack_is_refused_beside_a_project_of_another_name(one, tmp_path, target):
    assert not compose(one, project(tmp_path, f"/run/./habit/:{target}"), "other", "up", "--detach")
    assert "other uses directory /run/habit" in deploy(one, "habit", cwd=tmp_path, status=1)[1]
    assert not compose(one, tmp_path, "other", "stop")
    deploy(one, "habit", cwd=tmp_path)
    assert "is in use by stack habit" in compose(one, tmp_path, "other", "start")


def test_a_stopped_container_that_returns_at_a_reboot_counts(one, tmp_path):
    assert not compose(one, project(tmp_path, f"data:{DATABASE}", restart="always"), "other", "up", "--detach")
    assert not compose(one, tmp_path, "other", "stop")
    assert "other uses volume data-" in deploy(one, "habit", cwd=tmp_path, status=1)[1]


@pytest.mark.current_docker  # Compose 2.26 does not use the stack's network
def test_compose_may_take_over_only_after_a_failed_stack_is_stopped(one, tmp_path):
    typo = {"placement": {"constraints": ["node.labels.tpyo==1"]}, "labels": {"io.drover.update.deadline": "2s"}}
    deploy(one, "again", cwd=project(tmp_path, "data:/data", deploy=typo), status=1)
    assert "is in use by stack again" in compose(one, project(tmp_path, "data:/data"), "again", "up", "--detach")
    plugin.run(one, "stack", "stop", "again")
    assert not compose(one, tmp_path, "again", "up", "--detach")
    assert "again uses volume data-" in deploy(one, "again", cwd=tmp_path, status=1)[1]
    assert "again uses volume data-" in plugin.error(one, "stack", "start", "again")


def test_a_database_does_not_pass_to_another_service_by_force(one, tmp_path):
    deploy(one, "pass", cwd=project(tmp_path, f"data:{DATABASE}"))
    file = json.loads((tmp_path / "compose.yaml").read_text())
    file["services"] = {"next": file["services"]["db"], "db": {**file["services"]["db"], "volumes": []}}
    _, error = deploy(one, "pass", "--force", cwd=write(tmp_path, {"compose.yaml": json.dumps(file)}), status=1)
    assert "deploy the change to pass_db by itself first" in error


def test_a_copied_service_does_not_share_its_database(one, tmp_path):
    deploy(one, "copy", cwd=project(tmp_path, f"data:{DATABASE}"))
    file = json.loads((tmp_path / "compose.yaml").read_text())
    file["services"]["test"] = file["services"]["db"]
    write(tmp_path, {"compose.yaml": json.dumps(file)})
    assert "copy_db and copy_test would run two databases" in deploy(one, "copy", cwd=tmp_path, status=1)[1]
    deploy(one, "copy", "--force", cwd=tmp_path)
    deploy(one, "copy", cwd=tmp_path)


def test_a_database_does_not_start_on_a_misspelled_external_volume(cluster, one, tmp_path):
    file = json.loads((project(tmp_path, f"data:{DATABASE}") / "compose.yaml").read_text())
    file["volumes"]["data"] = {"external": True, "name": "$NAME"}
    write(tmp_path, {"compose.yaml": json.dumps(file)})
    cluster[1].docker("volume", "create", "orders")
    wait_until(lambda: "orders" in one.docker("volume", "ls"))
    deploy(one, "outer", cwd=tmp_path, env={"NAME": "orders"})
    _, error = deploy(one, "outer", cwd=tmp_path, env={"NAME": "ordres"}, status=1)
    assert "the external volume ordres does not exist" in error
    assert "ordres" not in one.docker("volume", "ls")


def test_a_database_does_not_start_on_a_renamed_volume(one, tmp_path):
    deploy(one, "orders", cwd=project(tmp_path / "rows", f"data:{DATABASE}"))
    renamed = project(tmp_path / "rwos", f"data:{DATABASE}")
    assert "would leave its database in volume data-rows" in deploy(one, "orders", cwd=renamed, status=1)[1]
    deploy(one, "orders", "--force", cwd=renamed)
    plugin.run(one, "stack", "rollback", "orders", timeout=180)


def test_a_database_does_not_leave_its_directory_for_an_empty_volume(one, tmp_path):
    deploy(one, "orders", cwd=project(tmp_path, f"/run/habit:{DATABASE}"))
    project(tmp_path, f"data:{DATABASE}")
    assert "would leave its database in directory /run/habit" in deploy(one, "orders", cwd=tmp_path, status=1)[1]


def test_a_second_replica_of_a_database_needs_force(one, tmp_path):
    project(tmp_path, f"./data:{DATABASE}", deploy={"replicas": 2})
    assert "could run two databases" in deploy(one, "twice", cwd=tmp_path, status=1)[1]


def test_removing_a_stack_keeps_a_volume_that_is_external_or_shared(one, tmp_path):
    own = (project(tmp_path, "data:/data") / "compose.yaml").read_text()
    file = json.loads(own)
    volume = file["volumes"]["data"]["name"]
    file["volumes"]["data"]["external"] = True
    for second in ("owner", "user"):
        deploy(one, "owner", cwd=write(tmp_path, {"compose.yaml": own}))
        plugin.run(one, "stack", "stop", "owner")
        deploy(one, second, "--force", cwd=write(tmp_path, {"compose.yaml": json.dumps(file)}))
        plugin.run(one, "stack", "stop", second)
        assert f"Kept volume {volume}" in plugin.run(one, "stack", "rm", "--force", "--volumes", "owner")[1]
        assert volume in one.docker("volume", "ls")


def test_removing_a_stack_keeps_another_nodes_volume_of_the_same_name(cluster, one, tmp_path):
    volume, stranger = f"data-{tmp_path.name}", cluster[2]
    placement = {"constraints": [f"node.hostname != {stranger.name}"], "max_replicas_per_node": 1}
    project(tmp_path, "data:/data", deploy={"replicas": 2, "placement": placement, "update_config": {"monitor": "1ms"}})
    deploy(one, "spread", cwd=tmp_path)
    assert stranger.direct.post("/volumes/create", {"Name": volume}).status == 201
    wait_until(lambda: one.docker("volume", "ls", "--quiet").count(volume) == 3)
    assert f"its volumes ({volume})?" in plugin.run(one, "stack", "rm", "--volumes", "spread", status=1)[1]
    plugin.run(one, "stack", "rm", "--force", "--volumes", "spread")
    assert [node.direct.get(f"/volumes/{volume}").status for node in cluster] == [404, 404, 200]


def test_a_rollback_that_ends_the_backups_says_so(one, tmp_path):
    plugin.run(one, "backup", "target", "add", "ended", "/run/habit")
    deploy(one, "backed", cwd=project(tmp_path, "data:/data"))
    labeled = project(tmp_path, "data:/data", labels={"io.drover.backup.target": "ended"})
    assert "loses its backup target" not in deploy(one, "backed", cwd=labeled)[1]
    assert "backed_db loses its backup target" in plugin.run(one, "stack", "rollback", "--dry-run", "backed")[1]


def test_a_database_is_neither_scaled_nor_cloned_onto_its_files(one, tmp_path):
    deploy(one, "once", cwd=project(tmp_path, f"./data:{DATABASE}"))
    scaled = one.cli("service", "scale", "once_db=2")
    assert scaled.returncode == 1 and b"could run two databases" in scaled.stderr
    assert "would run two databases" in plugin.run(one, "service", "clone", "once_db", "twin", status=1)[1]
    assert one.docker("service", "ls", "--format={{.Name}} {{.Replicas}}").split() == ["once_db", "1/1"]


def test_a_second_stack_needs_force(one, tmp_path):
    deploy(one, "first", cwd=project(tmp_path, "/run/habit:/var/lib/postgresql/data"))
    assert "first_db writes to /run/habit too" in deploy(one, "second", cwd=tmp_path, status=1)[1]


def test_a_database_on_shared_storage_never_overlaps_its_predecessor(cluster, one, tmp_path):
    """All hosts of a lab see the test's directory, as they would see an NFS export."""
    (tmp_path / "shared").mkdir()
    script = "echo start >>/d/log; trap 'sleep 3; echo stop >>/d/log; exit' TERM; sleep 1d & wait"
    steps = [("db", 0, "replicated"), ("db", 1, "replicated"), ("renamed", 2, "replicated"), ("renamed", 2, "global")]
    for name, number, mode in steps:
        db = {"image": "busybox", "command": ["sh", "-c", script], "volumes": [f"{tmp_path}/shared:/d"],
              "deploy": {"mode": mode, "update_config": {"monitor": "1ms"},
                         "placement": {"constraints": [f"node.id=={cluster[number].id()}"]}}}
        deploy(one, "nfs", cwd=write(tmp_path, {"compose.yaml": json.dumps({"services": {name: db}})}))
    wait_until(lambda: (tmp_path / "shared/log").read_text().split() == ["start", "stop"] * 3 + ["start"], 30)


def test_an_update_does_not_wait_for_another_service_that_shares_its_volume(one, tmp_path):
    def apply(version, workers):
        web = {"image": "busybox", "init": True, "command": "sleep 1d", "environment": {"VERSION": version},
               "volumes": ["/run/habit:/uploads"], "deploy": {"update_config": {"monitor": "1ms"}}}
        worker = {**web, "init": False, "environment": {}, "stop_grace_period": "5m",
                  "deploy": {**web["deploy"], "replicas": workers}}
        write(tmp_path, {"compose.yaml": json.dumps({"services": {"web": web, "worker": worker}})})
        deploy(one, "shared", cwd=tmp_path)
        return one.docker("ps", "--quiet", "--filter=name=shared_worker").split()

    apply("1", 2)
    workers = apply("2", 1)
    one.docker("service", "scale", "--detach", "shared_worker=0")
    one.docker("kill", *workers)
    assert len(workers) == 2


def test_a_database_that_starts_first_needs_force(one, tmp_path):
    project(tmp_path, f"data:{DATABASE}", deploy={"update_config": {"order": "start-first"}})
    assert "would run two databases" in deploy(one, "eager", cwd=tmp_path, status=1)[1]


def test_a_stack_is_refused_beside_the_database_of_a_plain_container(one, tmp_path):
    one.docker("run", "--detach", "--init", "--name=plain", f"--volume=/run/habit:{DATABASE}", "busybox", "sleep", "1d")
    try:
        _, error = deploy(one, "habit", cwd=project(tmp_path, f"/run/habit:{DATABASE}"), status=1)
        assert "container plain uses directory /run/habit" in error
    finally:
        one.docker("rm", "--force", "plain")


def test_replicas_do_not_start_on_empty_volumes_beside_their_data(cluster, one, tmp_path):
    home, volume = cluster[1].name, f"data-{tmp_path.name}"
    one.docker("run", "--rm", f"--label=io.drover.node={home}", f"-v={volume}:/data", "busybox", "touch", "/data/a")
    project(tmp_path, "data:/data", deploy={"replicas": 2})
    assert f"add the constraint node.hostname=={home}" in deploy(one, "media", cwd=tmp_path, status=1)[1]
    project(tmp_path, "data:/data", deploy={"replicas": 2, "placement": {"constraints": [f"node.hostname=={home}"]}})
    deploy(one, "media", cwd=tmp_path)
    replicas = one.docker("ps", "--quiet", "--filter=name=media_db").split()
    assert [one.docker("exec", each, "ls", "/data") for each in replicas] == ["a", "a"]

    project(tmp_path, "data:/data", deploy={"replicas": 2, "placement": {"constraints": [f"node.hostname!={home}"]}})
    assert "would get an empty volume" in deploy(one, "media", cwd=tmp_path, status=1)[1]
    deploy(one, "media", "--force", cwd=tmp_path)
    project(tmp_path, "data:/data", deploy={"replicas": 1})
    assert "would not have the original data" in deploy(one, "media", cwd=tmp_path, status=1)[1]
    plugin.run(one, "stack", "stop", "media")
    deploy(one, "media", cwd=tmp_path)
    assert run_in(one, "media_db", "ls /data") == "a"


@pytest.mark.parametrize("number", [0, 1])
def test_a_service_joins_the_pinned_replicas_whose_volume_it_shares(cluster, one, tmp_path, number):
    worker = {"image": "busybox", "init": True, "command": "sleep 1d", "volumes": ["files:/files"]}
    pin = {"replicas": 2, "placement": {"constraints": [f"node.hostname=={cluster[number].name}"]}}
    content = {"services": {"assets": worker, "web": {**worker, "deploy": pin}}, "volumes": {"files": {}}}
    deploy(one, f"joined{number}", cwd=write(tmp_path, {"compose.yaml": json.dumps(content)}))
    run_in(one, f"joined{number}_assets", "touch /files/a")
    assert run_in(one, f"joined{number}_web", "ls /files") == "a"


@pytest.mark.parametrize("source, is_pinned", [("/run/habit", False), ("/run/habit", True), ("bound", True)])
def test_a_reader_starts_beside_the_writer_of_its_directory(cluster, one, tmp_path, source, is_pinned):
    name = f"{source[-5:]}{is_pinned:d}"
    reader = {"image": "busybox", "init": True, "command": "sleep 1d", "volumes": [f"{source}:/files:ro"]}
    pin = {"placement": {"constraints": [f"node.hostname=={cluster[1].name}"] * is_pinned}}
    content = {"services": {"reader": reader, "writer": {**reader, "volumes": [f"{source}:/files"], "deploy": pin}},
               "volumes": {"bound": {"driver_opts": {"type": "none", "o": "bind", "device": "/run/habit"}}}}
    assert "shares /run/habit" in deploy(one, name, cwd=write(tmp_path, {"compose.yaml": json.dumps(content)}))[1]
    run_in(one, f"{name}_writer", f"touch /files/{name}")
    assert name in run_in(one, f"{name}_reader", "ls /files")


@pytest.mark.parametrize("port", ["127.0.0.1:8481:80", "8481:80"])
def test_a_renamed_compose_service_takes_over_its_port(one, tmp_path, port):
    file = project(tmp_path, "data:/data", ports=[port], command="httpd -f -h /etc") / "compose.yaml"
    assert not compose(one, tmp_path, "renamed", "up", "--detach")
    file.write_text(file.read_text().replace('"db"', '"www"'))
    assert not compose(one, tmp_path, "renamed", "up", "--detach", "--remove-orphans")
    served = one.host.run("curl", "-sf", "--retry", "9", "--retry-all-errors", "http://127.0.0.1:8481/hostname")
    assert served.strip() == one.docker("exec", "renamed-www-1", "hostname")


def test_a_service_that_a_loopback_port_pins_gets_one_replica(one, tmp_path):
    for keys in ({"deploy": {"replicas": 2}}, {}):
        deploy(one, "local", cwd=project(tmp_path, "/etc/hosts:/hosts:ro", ports=["127.0.0.1:8480:80"], **keys))
    assert one.docker("service", "ls", "--format={{.Replicas}}") == "1/1"
    deploy(one, "local", cwd=project(tmp_path, "/etc/hosts:/hosts:ro", deploy={"replicas": 2}))
    plugin.run(one, "stack", "rollback", "local", timeout=120)
    assert one.docker("service", "ls", "--format={{.Replicas}}") == "1/1"


def test_a_stack_and_its_volumes_are_removed_while_a_node_is_down(cluster, one, tmp_path):
    worker = {"image": "busybox", "init": True, "command": "sleep 1d"}
    db = {**worker, "volumes": ["rows:/rows"], "deploy": {"placement": {"constraints": [f"node.id=={one.id()}"]}}}
    content = {"services": {"db": db, "web": {**worker, "deploy": {"mode": "global"}}}, "volumes": {"rows": {}}}
    deploy(one, "gone", cwd=write(tmp_path, {"compose.yaml": json.dumps(content)}))
    await_voters(cluster)
    lose(cluster[2], cluster[:2])
    try:
        plugin.run(one, "stack", "rm", "--force", "--volumes", "gone", timeout=90)
        assert one.direct.get("/volumes/gone_rows").status == 404
    finally:
        cluster[2].start()
        await_agreement(cluster, 30)


def test_a_new_shared_volume_does_not_take_a_database_from_its_bind_mount(one, tmp_path):
    deploy(one, "dumps", cwd=project(tmp_path, f"/run/habit:{DATABASE}"))
    run_in(one, "dumps_db", f"echo rows >{DATABASE}/dumped")
    content = json.loads((tmp_path / "compose.yaml").read_text())
    services = content["services"]
    services["db"]["volumes"].append("data:/dumps")
    services["backup"] = {**services["db"], "volumes": ["data:/dumps:ro"]}
    _, error = deploy(one, "dumps", cwd=write(tmp_path, {"compose.yaml": json.dumps(content)}), status=1)
    assert "service dumps_db could leave /run/habit" in error
    services["backup"]["depends_on"] = ["db"]
    deploy(one, "dumps", cwd=write(tmp_path, {"compose.yaml": json.dumps(content)}))
    assert run_in(one, "dumps_db", f"cat {DATABASE}/dumped") == "rows"
