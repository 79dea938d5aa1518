"""Relative bind mounts in stacks: content that is stored by hash, and data that is merged into volumes."""

import hashlib
import json
import os
import random
import shutil
from types import SimpleNamespace

import pytest
from harness import access, plugin
from harness.cluster import await_agreement, await_voters, clustered, lose
from harness.engine import wait_until
from harness.services import inspect
from harness.stacks import SLEEPER, await_revision, compose_option, deploy, git_server, plan, run_in, write

KEY = "-----BEGIN PRIVATE KEY-----\nnot-for-viewers\n"
PHOTO = random.Random(1).randbytes(9 << 20)  # several chunks, and more than one pack


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, *access.ACCESS_ARGS, compose_option()) as nodes:
        yield nodes


@pytest.fixture(autouse=True)
def nothing_left(cluster):
    yield
    for each in cluster[0].api.get("/drover/stacks").json():
        plugin.run(cluster[0], "stack", "rm", "--force", "--volumes", each["Name"], timeout=180)


def has_subpaths(node):
    return int(node.direct.get("/version").json()["Version"].split(".")[0]) >= 26


@pytest.fixture(scope="module")
def recent(cluster):
    """A node whose engine can mount a part of a volume."""
    return next(filter(has_subpaths, cluster), None) or pytest.skip("needs Docker Engine 26")


def sleeper(*volumes, on=None, **more):
    placement = {"constraints": [f"node.id=={on.id()}"] if on else []}
    return {"image": "busybox", "init": True, "command": "sleep 1d", "volumes": list(volumes),
            "deploy": {"update_config": {"monitor": "1ms"}, "placement": placement}, **more}


def project(**services):
    return {"compose.yaml": json.dumps({"services": services})}


def refused(node, name, *options, **more):
    return deploy(node, name, *options, status=1, **more)[1]


def holders(nodes, stack, content):
    name = hashlib.sha256(content[:1 << 20]).hexdigest()
    return [each for each in nodes if (each.state / "stack-files" / stack / "objects" / name).exists()]


def test_content_keeps_modes_and_links_and_rolls_back(cluster, tmp_path):
    one, two, three = cluster
    web = sleeper("./www:/www:ro", "./www/photo.jpg:/photo.jpg:ro", "./empty:/www/new/empty", user="1000")
    write(tmp_path, {**project(web=web), "www/index.html": "first", "www/photo.jpg": PHOTO, "www/run": "echo ran",
                     "www/key.pem": KEY, "empty": ""})
    (tmp_path / "www/run").chmod(0o755)
    (tmp_path / "www/key.pem").chmod(0o600)
    (tmp_path / "www/home.html").symlink_to("index.html")
    (tmp_path / "www/host").symlink_to("/etc/os-release")
    deploy(one, "site", cwd=tmp_path)
    digest = hashlib.sha256(PHOTO).hexdigest()
    seen = run_in(two, "site_web", "cd /www; ./run; cat home.html; echo; readlink host; cat host 2>/dev/null; "
                                   "stat -c '%a %u' key.pem; wc -c <new/empty; "
                                   "sha256sum <photo.jpg; sha256sum </photo.jpg")
    assert seen.splitlines() == ["ran", "first", "/etc/os-release", "600 1000", "0", f"{digest}  -", f"{digest}  -"]
    assert run_in(one, "site_web", "(echo >>/www/key.pem) 2>&1 | grep -c Read-only") == "1"
    assert len(holders(cluster, "site", PHOTO)) >= 2 and one.docker("config", "ls", "--quiet") == ""
    assert deploy(three, "site", cwd=tmp_path)[0] == "No changes.\n"

    # The UI sends only the files that it shows.
    shown = one.api.get("/drover/stacks/site/files").json()
    body = {"Files": shown["Files"], "ComposeFiles": shown["ComposeFiles"]}
    assert {each["Action"] for each in plan(two, "site", body).json()["Changes"]} == {"none"}

    write(tmp_path, {"www/index.html": "second"})
    deploy(two, "site", cwd=tmp_path)
    assert run_in(one, "site_web", "cat /www/home.html") == "second"
    plugin.run(three, "stack", "rollback", "site", timeout=180)
    assert run_in(one, "site_web", "cat /www/home.html") == "first"

    with open(tmp_path / "www/video", "wb") as video:
        video.truncate(257 << 20)
    assert "cannot mount ./www: it exceeds the limit of 256 MiB" in refused(one, "site", cwd=tmp_path)
    (tmp_path / "www").rename(tmp_path / "moved")
    assert "./www does not exist or was not sent" in refused(one, "site", cwd=tmp_path)
    write(tmp_path, project(web=sleeper("./misspelled:/www:ro")))
    assert "./misspelled does not exist" in refused(one, "site", cwd=tmp_path)

    plugin.run(one, "stack", "rm", "--force", "site", timeout=180)
    wait_until(lambda: not any((each.state / "stack-files/site").exists() for each in cluster), 60, what="collected")


def test_local_files_are_merged_into_data(cluster, tmp_path):
    one, two, _ = cluster
    services = {"app": sleeper("./data:/data", user="www-data"), "web": sleeper("./data:/www:ro")}
    write(tmp_path, {**project(**services), "data/kept": "1", "data/updated": "1", "data/old/removed": "1",
                     "data/edited": "1", "data/both": "1"})
    deploy(one, "app", cwd=tmp_path)
    run_in(one, "app_app", "cd /data; echo live >app.db; echo app >edited; echo app >both; ln -s /etc outside")

    def files():
        return run_in(one, "app_web", "cd /www; find . -type f | sort | xargs grep .").replace("./", "").split()

    write(tmp_path, {"data/updated": "2", "data/added": "2", "data/both": "2", "data/app.db": "test",
                     "data/app.db-wal": "test",
                     "data/outside/passwd": "x"})
    shutil.rmtree(tmp_path / "data/old")
    before = files()
    message = refused(two, "app", "--force", cwd=tmp_path)
    assert "--keep-live ./data/app.db" in message and "--use-local ./data/both" in message
    found = json.loads(deploy(two, "app", "--dry-run", "--format=json", cwd=tmp_path, status=1)[0])
    assert [each["Path"] for each in found["Conflicts"]] == ["./data/app.db", "./data/both", "./data/outside"]
    assert files() == before

    deploy(two, "app", "--keep-live", "data/app.db", "--keep-live", "data/outside", "--use-local", "./data/both",
           cwd=tmp_path)
    assert files() == ["added:2", "app.db:live", "both:2", "edited:app", "kept:1", "updated:2"]
    assert run_in(one, "app_app", "echo row >>/data/added && readlink /data/outside") == "/etc"
    assert deploy(one, "app", cwd=tmp_path)[0] == "No changes.\n"


def test_a_restored_snapshot_undoes_use_local(one, tmp_path):
    deploy(one, "app", cwd=write(tmp_path, {**project(app=sleeper("./data:/data")), "data/app.db": "first"}))
    run_in(one, "app_app", "echo live >/data/app.db")
    plugin.run(one, "volume", "snapshot", "--name=before", "app_dir-data", timeout=240)
    deploy(one, "app", "--use-local", "data/app.db", cwd=write(tmp_path, {"data/app.db": "test"}))
    assert run_in(one, "app_app", "cat /data/app.db") == "test"
    plugin.run(one, "volume", "restore", "--force", "app_dir-data@before", timeout=240)
    assert run_in(one, "app_app", "cat /data/app.db") == "live"


def test_a_checkout_without_the_data_removes_nothing_by_itself(one, tmp_path):
    files = project(app=sleeper("./data:/data"))
    first = write(tmp_path / "first", {**files, "data/uploads/a": "1", "data/uploads/b": "1"})
    fresh = write(tmp_path / "fresh", {**files, "data/.gitkeep": ""})
    for option, left in (("--use-local", []), ("--keep-live", ["/data/uploads/a", "/data/uploads/b"])):
        deploy(one, "app", cwd=first)
        assert "keep them with --keep-live ./data," in refused(one, "app", "--force", cwd=fresh)
        deploy(one, "app", option, "./data", cwd=fresh)
        assert run_in(one, "app_app", "find /data -type f | sort").split() == left
        assert deploy(one, "app", cwd=fresh)[0] == "No changes.\n"


def test_a_rollback_removes_an_added_directory_unless_it_has_data(one, tmp_path):
    deploy(one, "app", cwd=write(tmp_path, {**project(app=sleeper("./www:/www")), **{f"www/{n}": "1" for n in "abcd"}}))
    deploy(one, "app", cwd=write(tmp_path, {"www/new/a": "a", "www/new/b": "b", "www/data/a": "a", "www/data/b": "b"}))
    run_in(one, "app_app", "echo live >/www/data/c")
    assert "--keep-live ./www/data" in plugin.error(one, "stack", "rollback", "app")
    plugin.run(one, "stack", "rollback", "--keep-live=./www/data", "app", timeout=180)
    assert run_in(one, "app_app", "ls /www/data; test ! -e /www/new").split() == ["a", "b", "c"]


def test_an_automatic_rollback_removes_the_files_that_broke_the_service(one, tmp_path):
    script = "test -e /plugins/new/main || exec sleep 1d; touch /plugins/new/cache; exit 1"
    app = sleeper("./plugins:/plugins", command=["sh", "-c", script])
    app["deploy"] = {"update_config": {"monitor": "2s"}, "restart_policy": {"delay": "1ms"}}
    deploy(one, "app", cwd=write(tmp_path, {**project(app=app), "plugins/README": "1"}))
    write(tmp_path, {"plugins/new/main": "bad", "plugins/new/meta": "1"})
    assert "rolled back" in refused(one, "app", "--on-failure=rollback", cwd=tmp_path)
    assert run_in(one, "app_app", "ls /plugins/new") == "cache"


def test_an_empty_or_misspelled_directory_replaces_no_files(one, tmp_path):
    write(tmp_path, {**project(app=sleeper("./www:/www:ro", "./conf:/conf")), "www/page": "1", "conf/app.ini": "1"})
    deploy(one, "app", cwd=tmp_path)
    write(tmp_path, project(app=sleeper("./www:/www:ro", "./cnof:/conf")))
    (tmp_path / "www/page").unlink()
    message = refused(one, "app", cwd=tmp_path)
    assert "./www is empty" in message and "./cnof does not exist" in message
    (tmp_path / "build").mkdir()
    missing = "./hots.conf:/etc/passwd", "./keys:/keys:ro"
    write(tmp_path, project(app=sleeper("./build:/www:ro", "./conf:/conf", *missing)))
    message = refused(one, "app", cwd=tmp_path)
    assert all(each in message for each in ("./build is empty", "./hots.conf does not", "./keys does not"))
    assert run_in(one, "app_app", "cat /www/page /conf/app.ini") == "11"


def test_an_edit_that_detaches_or_hides_data_needs_force(one, tmp_path):
    def edit(*volumes):
        return write(tmp_path, project(app=sleeper(*volumes)))

    write(tmp_path, {"db": "local"})
    deploy(one, "app", cwd=edit("./data:/data", "./unused:/unused"))
    run_in(one, "app_app", "echo live >/data/db")
    assert "would no longer have volume app_dir-data at /data" in refused(one, "app", cwd=edit("./renamed:/data"))
    assert "would mount /data/db over db in volume" in refused(one, "app", cwd=edit("./data:/data", "./db:/data/db"))
    deploy(one, "app", cwd=edit("./data:/moved"))
    deploy(one, "app", "--force", cwd=edit())
    deploy(one, "app", cwd=edit("./data:/data"))
    assert run_in(one, "app_app", "cat /data/db") == "live"


def test_a_new_volume_replaces_no_data_that_is_in_use_or_elsewhere(one, tmp_path):
    def edit(source):
        file = {"services": {"app": sleeper(f"{source}:/data")}, "volumes": {"data": {}}}
        return write(tmp_path, {"compose.yaml": json.dumps(file), "data/db": "local"})

    deploy(one, "app", cwd=edit("data"))
    assert "without the data in app_data" in refused(one, "app", cwd=edit("./data"))
    deploy(one, "app", cwd=edit(tmp_path / "data"))
    assert "stop it first" in refused(one, "app", cwd=edit("./data"))
    plugin.run(one, "stack", "stop", "app")
    deploy(one, "app", cwd=tmp_path)
    assert run_in(one, "app_app", "cat /data/db") == "local"


def test_a_failed_deploy_leaves_the_files_of_the_running_task(one, tmp_path):
    deploy(one, "app", cwd=write(tmp_path, {**project(app=sleeper("./conf:/conf")), "conf/app.ini": "good"}))
    write(tmp_path, {**project(app=sleeper("./conf:/conf", image="busybox:misspelled")), "conf/app.ini": "new"})
    refused(one, "app", cwd=tmp_path)
    assert run_in(one, "app_app", "cat /conf/app.ini") == "good"

    crashing = sleeper("./conf:/conf", command="false")
    crashing["deploy"]["update_config"] = {"order": "start-first"}
    assert "rolled back" in refused(one, "app", "--on-failure=rollback", cwd=write(tmp_path, project(app=crashing)))
    assert run_in(one, "app_app", "cat /conf/app.ini") == "good"


def test_new_volumes_go_to_the_node_that_all_their_services_can_use(cluster, tmp_path):
    one, _, three = cluster
    write(tmp_path, project(app=sleeper("./uploads:/uploads"), db=sleeper("./db:/db"),
                            save=sleeper("./uploads:/uploads:ro", "./db:/db:ro", depends_on=["app", "db"]),
                            web=sleeper("./uploads:/www:ro", on=three, depends_on=["app"])))
    deploy(one, "app", cwd=tmp_path)
    assert set(one.docker("stack", "ps", "--format={{.Node}}", "app").split()) == {three.name}


def test_a_directory_that_two_services_begin_to_share_goes_to_the_node_with_data(cluster, tmp_path):
    one, _, three = cluster
    deploy(one, "app", cwd=write(tmp_path, project(nginx=sleeper(on=one), php=sleeper("./data:/data", on=three))))
    write(tmp_path, project(nginx=sleeper("./up:/up"), php=sleeper("./data:/data", "./up:/up")))
    deploy(one, "app", cwd=tmp_path)
    nodes = one.docker("stack", "ps", "--filter=desired-state=running", "--format={{.Node}}", "app")
    assert nodes.split() == [three.name] * 2


def test_all_replicas_see_the_files_of_a_data_directory(one, tmp_path):
    web = sleeper("./static:/static:ro")
    web["deploy"]["replicas"] = 3
    deploy(one, "app", cwd=write(tmp_path, project(app=sleeper("./static:/static"), web=web)))
    run_in(one, "app_app", "echo built >/static/page")
    readers = one.docker("ps", "--quiet", "--filter=name=app_web").split()
    assert [one.docker("exec", each, "cat", "/static/page") for each in readers] == ["built"] * 3
    web["deploy"]["placement"]["max_replicas_per_node"] = 1
    write(tmp_path, project(app=sleeper("./static:/static"), web=web))
    assert "its replicas need several nodes" in refused(one, "app", cwd=tmp_path)


def test_volumes_on_two_nodes_are_refused_until_one_has_moved(cluster, tmp_path):
    one, two, _ = cluster
    write(tmp_path, project(app=sleeper("./static:/static", on=one), web=sleeper("./certs:/certs", on=two)))
    deploy(one, "app", cwd=tmp_path)
    run_in(one, "app_web", "echo key >/certs/key")
    write(tmp_path, project(app=sleeper("./static:/static"), web=sleeper("./certs:/certs")))
    deploy(one, "app", cwd=tmp_path)
    write(tmp_path, project(app=sleeper("./static:/static"), web=sleeper("./static:/static", "./certs:/certs")))
    plugin.run(one, *refused(one, "app", cwd=tmp_path).split('"')[1].split()[2:], timeout=180)
    deploy(one, "app", cwd=tmp_path)
    assert run_in(one, "app_web", "cat /certs/key") == "key"


def test_a_rollback_undoes_the_mounts_of_a_failed_deploy(one, tmp_path):
    app = sleeper("./data:/data", on=one)
    deploy(one, "app", cwd=write(tmp_path, project(app=app, web=sleeper("./www:/www", on=one))))
    run_in(one, "app_app", "echo live >/data/db")
    broken = sleeper("./data:/www", on=one, image="busybox:misspelled")
    refused(one, "app", cwd=write(tmp_path, project(app=app, web=broken)))
    plugin.run(one, "stack", "rollback", "app", timeout=180)
    assert run_in(one, "app_web", "ls /www") == ""


def test_nested_paths_show_the_same_files(one, tmp_path):
    write(tmp_path, {"certs/live/README": "local", "site/index.html": "page", **project(
        writer=sleeper("./certs:/certs", "./site/uploads:/uploads", user="1000"),
        reader=sleeper("./certs/live:/live:ro", "./site:/site:ro"))})
    deploy(one, "app", cwd=tmp_path)
    run_in(one, "app_writer", "echo renewed >/certs/live/cert; echo photo >/uploads/new")
    assert run_in(one, "app_reader", "cat /live/cert /site/uploads/new /live/README").split() == [
        "renewed", "photo", "local"]
    assert deploy(one, "app", cwd=tmp_path)[0] == "No changes.\n"


def test_a_part_of_a_volume_with_data_is_mounted_later(one, recent, tmp_path):
    writer = sleeper("./data:/data", on=recent)
    deploy(one, "app", cwd=write(tmp_path, project(writer=writer)))
    run_in(one, "app_writer", "mkdir /data/uploads; echo photo >/data/uploads/new; echo row >/data/app.db")
    reader = sleeper("./data/uploads:/uploads:ro", "./data/app.db:/app.db:ro")
    deploy(one, "app", cwd=write(tmp_path, project(writer=writer, reader=reader)))
    assert run_in(one, "app_reader", "cat /uploads/new /app.db").split() == ["photo", "row"]


def test_a_part_keeps_its_data_without_the_mount_above_it(one, recent, tmp_path):
    database = sleeper("./data/db:/db", on=recent)
    deploy(one, "app", cwd=write(tmp_path, project(db=database, save=sleeper("./data:/source:ro"))))
    run_in(one, "app_db", "echo live >/db/table")
    deploy(one, "app", cwd=write(tmp_path, {"data/README": "text"}))
    deploy(one, "app", cwd=write(tmp_path, project(db=database)))
    deploy(one, "app", cwd=write(tmp_path, {"data/db/seed": "local"}))
    assert run_in(one, "app_db", "cat /db/table /db/seed").split() == ["live", "local"]
    plugin.run(one, "stack", "rm", "--force", "app", timeout=180)
    for text in ("again", "changed"):
        deploy(one, "app", cwd=write(tmp_path, {f"data/db/{text}": text}))
        assert run_in(one, "app_db", f"cat /db/table /db/{text}").split() == ["live", text]


def test_a_label_makes_a_single_file_data(one, recent, tmp_path):
    app = sleeper("./state.json:/state.json", on=recent, user="1000")
    _, warnings = deploy(one, "app", cwd=write(tmp_path, {**project(app=app), "state.json": "local\n"}))
    assert "set the label io.drover.data-files=/state.json" in warnings
    app["labels"] = {"io.drover.data-files": "/state.json"}
    assert "./state.json is data" in deploy(one, "app", cwd=write(tmp_path, project(app=app)))[1]
    run_in(one, "app_app", "echo live >>/state.json")
    deploy(one, "app", cwd=write(tmp_path, project(app={**app, "environment": ["A=1"]})))
    assert run_in(one, "app_app", "cat /state.json").split() == ["local", "live"]
    assert "--keep-live ./state.json" in refused(one, "app", cwd=write(tmp_path, {"state.json": "changed"}))


def test_git_has_modes_and_links_and_no_lfs_pointer(cluster, tmp_path):
    one = cluster[0]
    root = write(tmp_path / "site", {"v1/run": "echo ran", "v1/photo.jpg": PHOTO})
    (root / "v1/run").chmod(0o755)
    (root / "v1/start").symlink_to("run")
    (root / "current").symlink_to("v1")
    with git_server(one.host, tmp_path) as server:
        server.commit("site", {**project(web=sleeper("${DIR}:/www:ro")), ".env": "DIR=./current"})
        deploy(one, "site", "--git", server.url("site"), "--ca", server.ca, "--poll=off")
        assert run_in(one, "site_web", "/www/start; wc -c </www/photo.jpg").split() == ["ran", str(len(PHOTO))]
        pointer = f"version https://git-lfs.github.com/spec/v1\noid sha256:{7:064}\nsize 9\n"
        server.commit("site", {"v1/logo.png": pointer})
        assert "v1/logo.png is stored in Git LFS" in plugin.error(one, "stack", "sync", "site")
    assert deploy(cluster[1], "site", cwd=tmp_path)[0] == "No changes.\n"


def test_a_template_mounts_its_files_in_the_same_way(one, tmp_path):
    services = {"app": sleeper("./www:/www:ro", "./data:/data", user="1000")}
    file = json.dumps({"x-drover": {"version": "1"}, "services": services})
    with git_server(one.host, tmp_path) as server:
        server.commit("apps", {"templates/site/config.yml": "name: Site", "templates/site/1/compose.yaml": file,
                               "templates/site/1/www/page": "page\n", "templates/site/1/data/seed": "seed\n"})
        plugin.run(one, "catalog", "add", "own", server.url("apps"), "--ca", server.ca)
        plugin.run(one, "app", "install", "own/site", "site", "--resolve-image=never", timeout=180)
        plugin.run(one, "catalog", "rm", "own")
    assert run_in(one, "site_app", "echo row >>/data/seed; cat /www/page /data/seed").split() == ["page", "seed", "row"]


def test_a_member_mounts_no_files_of_another_stack(cluster, tmp_path):
    one = cluster[0]
    endpoint = access.account(one, "ci", "member").through(cluster[1])
    member = SimpleNamespace(api=endpoint, docker=endpoint.docker)
    protected = sleeper("./keys:/keys:ro", cap_add=["NET_ADMIN"])
    protected["deploy"]["replicas"] = 0
    deploy(one, "vault", cwd=write(tmp_path / "vault", {**project(app=protected), "keys/key.pem": KEY}))
    theirs = inspect(member, "vault_app")["Spec"]["TaskTemplate"]["ContainerSpec"]["Mounts"][0]
    assert endpoint.post("/drover/stacks/vault/objects").status == 403

    files = {**project(app=sleeper("./www:/www:ro", "./data:/data")), "www/page": "mine", "data/seed": "!"}
    deploy(member, "own", cwd=write(tmp_path / "own", files))
    assert run_in(member, "own_app", "cat /www/page /data/seed") == "mine!"

    def create(stack):
        container = {"Image": "busybox", "Mounts": [theirs], "Labels": {"com.docker.stack.namespace": stack}}
        return endpoint.post("/services/create", {"Name": "other", "TaskTemplate": {"ContainerSpec": container}})

    assert create("vault").status == 403 and create("own").status == 201
    try:
        wait_until(lambda: "in no revision of its stack" in one.docker("service", "ps", "--no-trunc", "other"), 60)
    finally:
        one.docker("service", "rm", "other")
    tree = theirs["Source"].rpartition("@")[2]
    body = {"Files": files, "Mounts": {"Directory": "/x", "Listings": {"./www": tree, "./data": ""}}}
    assert plan(member, "own", body).status == 400


def test_bad_objects_are_refused(one):
    name = hashlib.sha256(b"text").hexdigest()

    def send(stack, query, pack):
        return one.api.call("POST", f"/drover/stacks/{stack}/objects?{query}", body=pack)

    assert send("app", f"listing={name}", b"").json() == {"Missing": [name]}
    assert send("app", "listing=short", b"").status == 400 and send(".hidden", "", b"").status == 400
    assert send("app", "", f"{name} 4\nTEXT".encode()).status == 400
    assert send("app", f"listing={name}", f"{name} 4\ntext".encode()).json() == {"Missing": []}
    body = {"Files": project(app=sleeper("./www:/www:ro")), "Mounts": {"Listings": {"./www": name}}}
    assert "the list of the files in ./www is invalid" in plan(one, "app", body).json()["message"]
    body["Mounts"]["Listings"] = {}
    assert "add it with --include ./www" in plan(one, "app", body).json()["message"]


def test_content_is_copied_again_when_a_holder_is_lost(cluster, tmp_path):
    await_voters(cluster)
    web = sleeper("./www:/www:ro")
    web["deploy"]["replicas"] = 0
    content = os.urandom(1 << 20)
    write(tmp_path, {**project(web=web), "www/file": content})
    # The stack's third node has no copy unless it receives the deploy.
    for node in cluster:
        name = f"site{cluster.index(node)}"
        deploy(node, name, cwd=tmp_path)
        await_revision(node, name, 1)
    name = min((f"site{each}" for each in range(3)), key=lambda each: len(holders(cluster, each, content)))
    lost = holders(cluster, name, content)[0]
    rest = [each for each in cluster if each is not lost]
    lose(lost, rest)
    try:
        wait_until(lambda: holders(rest, name, content) == rest, 60, what="two copies")
        rest[0].docker("service", "scale", "--detach", f"{name}_web=1")
        assert run_in(rest[0], f"{name}_web", "wc -c </www/file") == str(len(content))
    finally:
        lost.start()
    await_agreement(cluster)


def test_an_excluded_file_stays_on_the_client(cluster, tmp_path):
    one = cluster[0]
    write(tmp_path, {"compose.yaml": f"services: {{web: {{{SLEEPER}, volumes: ['./www:/www:ro']}}}}",
                     "www/index.html": "page", "www/id_rsa": "private"})
    deploy(one, "partial", "--exclude=www/id_rsa", cwd=tmp_path)
    stored = json.dumps(one.api.get("/drover/stacks/partial/files").json())
    assert "index.html" in stored and "id_rsa" not in stored
