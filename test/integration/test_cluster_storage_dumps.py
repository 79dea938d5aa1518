"""Dumps of real database servers load into new ones, and a dump that is not whole is never a snapshot."""

import os
import shlex
import stat
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import databases, plugin
from harness.backup_targets import Directory
from harness.storage import Volume, eventually, labels

pytestmark = [pytest.mark.slow, pytest.mark.current_docker]

BY_HAND = {"snapshot.schedule": "off"}


def dumped(site, command, policy=BY_HAND, *options):
    """Runs a container whose dump is this command, and returns the dump."""
    name = site.name("db")
    site.docker("run", "-d", "--init", f"--name={name}", *labels({"snapshot.dump": command, **policy}), *options,
                "busybox", "sleep", "1d")  # fmt: skip
    return dump_of(site, name)


def dump_of(site, container):
    dump = Volume(site, f"containers/{container}.dump")
    dump.container = container
    dump.awaits(bool, "the dump's object")
    return dump


def load_of(site, dump):
    """Returns the command that the plugin suggests for loading the dump, and the dump."""
    hint = plugin.run(site.via, "volume", "snapshots", dump.name)[1]
    exported = plugin.with_plugin(site.via.api).cli("drover", "volume", "export", dump.name).stdout
    return shlex.split(hint.partition("CONTAINER ")[2].strip().removesuffix(")")), exported


@pytest.mark.parametrize("server", [databases.POSTGRES, databases.MARIADB, databases.MYSQL, databases.MONGODB],
                         ids=lambda server: server.preset)  # fmt: skip
def test_a_dump_loads_into_a_new_server_and_passes_a_drill(site, lab, tmp_path, server):
    site.drover("backup", "target", "add", "offsite", Directory(lab, tmp_path).url)
    old, new = site.name("old"), site.name("new")
    policy = {"snapshot.dump": server.preset, "backup.target": "offsite", "backup.schedule": "off",
              "backup.drill-command": f'[ -n "$({server.rows})" ]'}  # fmt: skip
    # An env_file that the application shares can name another server.
    server.run(site, old, "--env=PGHOST=other.invalid", *labels(policy))
    site.docker("exec", old, "sh", "-c", server.fill)
    rows, dump = site.docker("exec", old, "sh", "-c", server.rows), dump_of(site, old)
    dump.snapshot("--backup")
    assert "works on backup" in dump.do("verify", "--drill") and dump.status()["LastVerifiedRestore"]

    server.run(site, new)
    load, exported = load_of(site, dump)
    # The official image of PostgreSQL needs no password on its socket.
    site.docker("exec", "-i", f"--env=PGPASSWORD={databases.PASSWORD}", new, *load, input=exported)
    assert rows and site.docker("exec", new, "sh", "-c", server.rows) == rows
    assert not any("hunter2" in each.log() for each in site.nodes)


def test_a_load_fails_rather_than_append_to_a_database_in_use(site):
    name, server = site.name("db"), databases.POSTGRES
    server.run(site, name, *labels({"snapshot.dump": "postgres", **BY_HAND}))
    site.docker("exec", name, "sh", "-c", server.fill)
    rows, dump = site.docker("exec", name, "sh", "-c", server.rows), dump_of(site, name)
    dump.snapshot()
    login = ("exec", f"--env=PGPASSWORD={databases.PASSWORD}")
    site.docker(*login, "-d", name, "psql", "-U", "shop", "shop", "-c", "SELECT pg_sleep(600)")
    sleepers = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
    eventually(lambda: site.docker(*login, name, "psql", "-U", "shop", "-Atc", sleepers) == "1", "the session")
    load, exported = load_of(site, dump)
    assert site.via.cli(*login, "-i", name, *load, input=exported).stderr.endswith(b"databases first: shop\n")
    assert site.docker("exec", name, "sh", "-c", server.rows) == rows


def test_a_load_keeps_the_password_of_its_own_account(site):
    old, new, server = site.name("old"), site.name("new"), databases.POSTGRES
    server.run(site, old, *labels({"snapshot.dump": "postgres", **BY_HAND}))
    site.docker("exec", old, "sh", "-c", server.fill)
    dump = dump_of(site, old)
    dump.snapshot()
    server.run(site, new, "--env=POSTGRES_PASSWORD=rotated")
    load, exported = load_of(site, dump)
    site.docker("exec", "-i", new, *load, input=exported)
    assert site.docker("exec", new, "sh", "-c", server.rows) == site.docker("exec", old, "sh", "-c", server.rows)


def test_a_load_replaces_a_template_database(site):
    name, server = site.name("db"), databases.POSTGRES
    server.run(site, name, *labels({"snapshot.dump": "postgres", **BY_HAND}))
    login = ("exec", f"--env=PGPASSWORD={databases.PASSWORD}")
    psql = (*login, name, "psql", "-U", "shop", "postgres", "-Atc")
    site.docker(*psql, 'CREATE DATABASE "Maps" IS_TEMPLATE true')
    site.docker(*psql, 'ALTER DATABASE "Maps" SET default_transaction_read_only = on')
    dump = dump_of(site, name)
    dump.snapshot()
    load, exported = load_of(site, dump)
    site.docker(*login, "-i", name, *load, input=exported)
    assert site.docker(*psql, "SELECT datistemplate FROM pg_database WHERE datname = 'Maps'") == "t"


def test_a_preset_reads_a_password_file_and_reports_a_wrong_one_to_admins(site, tmp_path):
    name, password = site.name("db"), tmp_path / "password"
    password.write_text("from a file\n")
    databases.POSTGRES.run(site, name, *labels({"snapshot.dump": "postgres", **BY_HAND}), f"-v{password}:/password:ro",
                           "--env=POSTGRES_PASSWORD=", "--env=POSTGRES_PASSWORD_FILE=/password")  # fmt: skip
    dump = dump_of(site, name)
    good = dump.snapshot()
    password.write_text("wrong")
    refusal = dump.refuses("snapshot")
    assert "exited with status 1" in refusal and "authentication" not in refusal + str(dump.status())
    assert "password authentication failed" in plugin.run(site.via, "volume", "snapshots", dump.name)[1]
    assert dump.ids() == [good]


def test_a_dump_that_is_not_whole_is_never_stored(site):
    dump = dumped(site, ". /script", BY_HAND | {"snapshot.dump-timeout": "10s"})

    def write(script):
        site.docker("exec", "-i", dump.container, "sh", "-c", "cat >/script", input=script.encode())

    write("seq 500000")
    good = dump.snapshot()
    for script, cause in (("seq 500000; exit 3", "status 3"), ("(seq 9; exit 4) | gzip", "status 4"),
                          ("true", "wrote nothing"), ("seq 9; kill -9 $$", "status 137"),
                          ("seq 9; sleep 60", "did not finish within 10s")):  # fmt: skip
        write(script)
        assert cause in dump.refuses("snapshot")
    site.docker("stop", dump.container)
    assert "no running container" in dump.refuses("snapshot")
    assert dump.ids() == [good] and dump.do("export").split() == [str(each + 1) for each in range(500000)]
    assert "does not load a dump" in dump.refuses("restore", "--force")


def test_a_database_that_crashes_at_each_start_keeps_its_policy(site):
    policy = {"snapshot.dump": "echo rows", "snapshot.keep": "last=100"} | BY_HAND
    site.docker("run", "-d", "--restart=always", "--name=crashing", *labels(policy),
                "busybox", "sh", "-c", "until [ -e /broken ]; do sleep 0.1; done")  # fmt: skip
    dump = dump_of(site, "crashing")
    before = dump.status()["Policy"]
    site.via.cli("exec", "crashing", "touch", "/broken")
    eventually(lambda: int(site.docker("inspect", "--format={{.RestartCount}}", "crashing")) > 5, "long pauses")
    site.docker("rm", "--force", "crashing")
    assert dump.status()["Policy"] == before and before["io.drover.snapshot.keep"] == "last=100"


def test_a_dump_is_not_stored_when_droverd_dies_in_the_middle(site):
    dump = dumped(site, "seq 500000; touch /halfway; until [ -e /go ]; do sleep 0.1; done; echo end")
    home = dump.home
    dump.do("snapshot", "--detach")
    eventually(lambda: site.via.cli("exec", dump.container, "ls", "/halfway").returncode == 0, "the dump runs")
    site.kill(home)
    home.start()
    site.await_ready(home)
    site.docker("exec", dump.container, "touch", "/go")
    whole = dump.snapshot()
    assert dump.ids() == [whole] and dump.do("export").endswith("500000\nend")


def test_the_dumps_of_an_empty_database_displace_no_good_one(site):
    dump = dumped(site, "cat /rows", BY_HAND | {"snapshot.keep": "last=1"})
    site.docker("exec", dump.container, "sh", "-c", "seq 10000 >/rows")
    good = dump.snapshot()
    site.docker("exec", dump.container, "sh", "-c", "echo header >/rows")
    dump.snapshot()
    last = dump.snapshot()
    eventually(lambda: dump.ids() == [good, last], dump.ids)
    dump.awaits(lambda status: "less than half" in "".join(status["Warnings"]), "the warning")


def test_the_dumps_follow_a_service_to_another_node(site):
    first, second = site.nodes[1:]
    site.docker("service", "create", "--detach", "--init", "--no-resolve-image", "--name=db",
                f"--constraint=node.hostname=={first.name}", "--env=NODE={{.Node.Hostname}}",
                *labels({"snapshot.dump": "echo $NODE", **BY_HAND}, "--container-label"),
                "busybox", "sleep", "1d")  # fmt: skip
    dump = Volume(site, "services/db.dump")
    dump.awaits(bool, "the dump's object")
    earlier = dump.snapshot()
    site.docker("service", "update", "--detach", f"--constraint-rm=node.hostname=={first.name}",
                f"--constraint-add=node.hostname=={second.name}", "db")  # fmt: skip
    dump.awaits(lambda status: status["Home"] == second.name, "the new home")
    dump.snapshot()
    assert (dump.do("export", at=earlier), dump.do("export")) == (first.name, second.name)


def test_a_cluster_restore_names_the_dump_to_load(site, lab, tmp_path):
    target = Directory(lab, tmp_path)
    key = site.drover("backup", "target", "add", "offsite", target.url)
    dump = dumped(site, "cat /rows", {"backup.target": "offsite", "backup.schedule": "off"})
    site.docker("exec", dump.container, "sh", "-c", "echo orders >/rows")
    taken = dump.snapshot("--backup")
    site.destroy()
    warnings = plugin.run(site.via, "backup", "restore-cluster", target.url, "--key-file=-", input=key.encode(),
                          timeout=120)[1]  # fmt: skip
    assert f"volume export {dump.name}@{taken}" in warnings and dump.do("export", at=taken) == "orders"
    for is_first in (True, False):
        warnings = plugin.run(site.via, "backup", "restore-cluster", target.url, "--key-file=-", "--take-over",
                              input=key.encode(), timeout=120)[1]  # fmt: skip
        assert (f"volume export {dump.name}@{taken}" in warnings) if is_first else "volume export" not in warnings
    assert dump.do("export") == "orders"


def test_a_load_replaces_a_database_with_all_of_its_characters(site):
    name, server = site.name("db"), databases.MARIADB
    server.run(site, name, *labels({"snapshot.dump": "mariadb", **BY_HAND}))

    def sql(statements):
        client = "MYSQL_PWD=$MARIADB_ROOT_PASSWORD mariadb -N --default-character-set=utf8mb4"
        return site.docker("exec", "-i", name, "sh", "-c", client, input=statements.encode())

    sql("CREATE DATABASE café CHARSET utf8mb4; USE café; CREATE TABLE posts AS SELECT 'hi 😀' AS text")
    sql("USE café; CREATE SEQUENCE ids; CREATE TABLE a (id INT DEFAULT NEXTVAL(ids)); INSERT INTO a VALUES ()")
    site.docker("exec", name, "sh", "-c", r"printf '[client]\ndefault-character-set=utf8\n' >/etc/my.cnf")
    dump = dump_of(site, name)
    dump.snapshot()
    sql("CREATE TABLE café.migrated (id INT)")
    load, exported = load_of(site, dump)
    site.docker("exec", "-i", name, *load, input=exported)
    assert sql("SHOW TABLES FROM café; SELECT * FROM café.posts") == "a\nids\nposts\nhi 😀"


def test_a_snapshot_that_stops_the_container_waits_for_its_dump(site):
    policy = BY_HAND | {"snapshot.consistency": "stop"}
    dump = dumped(site, "touch /begun; sleep 15; echo rows", policy, "--volume=rows:/data")
    with ThreadPoolExecutor() as pool:
        saved = pool.submit(dump.snapshot)
        eventually(lambda: site.via.cli("exec", dump.container, "ls", "/begun").returncode == 0, "the dump runs")
        Volume(site, "rows").snapshot()
        assert [saved.result()] == dump.ids()


def test_no_container_of_a_group_stops_while_a_dump_runs_on_another_node(site):
    policy = BY_HAND | {"snapshot.consistency": "stop", "snapshot.group": "shop"}
    dump = dumped(site, "touch /begun; until [ -e /go ]; do sleep 0.1; done; echo rows",
                  policy | {"node": site.nodes[1].name}, "--volume=rows:/data")  # fmt: skip
    site.docker("run", "-d", "--init", "--name=app", "--volume=files:/data",
                *labels(policy | {"node": site.nodes[2].name}), "busybox", "sleep", "1d")  # fmt: skip
    files = Volume(site, "files")
    for each in (files, Volume(site, "rows")):
        each.awaits(bool, "the volume's object")
    files.snapshot()
    with ThreadPoolExecutor() as pool:
        saved = pool.submit(dump.snapshot)
        eventually(lambda: site.via.cli("exec", dump.container, "ls", "/begun").returncode == 0, "the dump runs")
        taken = pool.submit(files.snapshot)
        time.sleep(10)
        state = site.docker("inspect", "--format={{.State.Status}}", "app")
        site.docker("exec", dump.container, "touch", "/go")
        assert state == "running" and saved.result() and taken.result()


def test_an_ordinary_user_loads_the_trigger_that_root_defined(site):
    name, server = site.name("db"), databases.MARIADB
    server.run(site, name, "--env=MARIADB_RANDOM_ROOT_PASSWORD=1", "--env=MARIADB_USER=app",
               "--env=MARIADB_PASSWORD=pw", *labels({"snapshot.dump": "mariadb", **BY_HAND}))  # fmt: skip

    def sql(statements):
        client = "MYSQL_PWD=$MARIADB_ROOT_PASSWORD mariadb -N"
        return site.docker("exec", "-i", name, "sh", "-c", client, input=statements.encode())

    text = "/*!50017 DEFINER=`root`@`localhost`*/"
    sql(f"""CREATE DATABASE app; USE app; CREATE USER app@localhost IDENTIFIED BY 'pw';
        GRANT ALL ON app.* TO app@localhost; CREATE TABLE a (id INT); CREATE TABLE orders AS SELECT '{text}' AS text;
        CREATE TRIGGER one BEFORE INSERT ON a FOR EACH ROW SET NEW.id = 1;
        CREATE VIEW texts AS SELECT text FROM orders""")
    dump = dump_of(site, name)
    dump.snapshot()
    load, exported = load_of(site, dump)
    site.docker("exec", "-i", name, *load, input=exported)
    assert sql("USE app; INSERT INTO a VALUES (7); SELECT * FROM a; SELECT * FROM texts") == f"1\n{text}"


def test_a_drill_loads_nothing_through_a_mounted_socket(site, lab, tmp_path):
    site.drover("backup", "target", "add", "offsite", Directory(lab, tmp_path).url)
    (tmp_path / "db").mkdir()
    os.mknod(tmp_path / "db/.server", stat.S_IFSOCK)
    policy = BY_HAND | {"backup.target": "offsite", "backup.schedule": "off", "snapshot.dump-load": "cat"}
    dump = dumped(site, "echo rows", policy, f"--volume={tmp_path}/db:/sockets:ro")
    dump.snapshot("--backup")
    assert "socket of the live database" in dump.refuses("verify", "--drill")
    (tmp_path / "db/.server").unlink()
    assert "works on backup" in dump.do("verify", "--drill")
