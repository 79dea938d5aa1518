"""A volume group, a protected directory and a database dump in the upgrade tests.

Only the backup target has the snapshot `offsite` of each, so a restore has to read the release's backups.
"""

from concurrent.futures import ThreadPoolExecutor

from harness import plugin
from harness.release_archives import DIRECTORY_PATH, on_host
from harness.release_data import by, get
from harness.storage import directory, eventually, labels

GROUP = ("ledger", "journal")
DUMP = "containers/orders.dump"
ROWS = "".join(f"INSERT INTO orders VALUES ({number});\n" for number in range(200))


def _directory_name(node):
    return f"{node.name}:{DIRECTORY_PATH}"


def _files(node):
    """Returns one file of each member of the group, and one of the directory."""
    roots = {name: directory(node, name) for name in GROUP} | {"notes": on_host(node.host, DIRECTORY_PATH)}
    return {name: root / "file" for name, root in roots.items()}


def _write(node, version):
    for name, file in _files(node).items():
        file.write_text(f"{version} {name}")


def _check_files(node, version):
    files = _files(node)
    assert {name: file.read_text() for name, file in files.items()} == {name: f"{version} {name}" for name in files}


def _volume(node, *args):
    return plugin.drover(node, "volume", *args, timeout=180)


def create(nodes, drover, _folder):
    node, replica, _ = nodes
    policy = {"node": node.name, "backup.target": "offsite", "backup.schedule": "off", "snapshot.schedule": "off",
              "replica.constraint": f"node.name=={replica.name}"}

    def run(name, more, *options):
        node.docker("run", "--detach", "--init", f"--name={name}", *labels(policy | more), *options,
                    "busybox", "sleep", "1d")

    run("books", {"snapshot.group": "books"}, *(f"--volume={name}:/{name}" for name in GROUP))
    run("notes", {"snapshot.paths": "/notes", "snapshot.exclude": "*.tmp"}, f"--volume={DIRECTORY_PATH}:/notes")
    run("orders", {"snapshot.dump": "cat /rows", "snapshot.dump-load": "cat >/rows"})
    node.docker("exec", "-i", "orders", "sh", "-c", "cat >/rows", input=ROWS.encode())

    def is_adopted():
        volumes = view(node)["volumes"]
        return len(volumes) == 4 and set(volumes[GROUP[0]]["Group"]) == set(GROUP)

    eventually(is_adopted, lambda: view(node))
    _write(node, "offsite")
    (on_host(node.host, DIRECTORY_PATH) / "draft.tmp").write_text("excluded")
    for name in (GROUP[0], _directory_name(node), DUMP):
        drover("volume", "snapshot", name, "--name=offsite", "--backup")
    _write(node, "live")
    for name in (GROUP[0], _directory_name(node), DUMP):
        drover("volume", "snapshot", name, "--name=live")
    for name in (*GROUP, _directory_name(node), DUMP):
        drover("volume", "forget", "--force", f"{name}@offsite")


def view(node):
    members = ("ID", "Kind", "Home", "Policy", "Group", "BackupPath", "LastBackup")
    volumes = {name: {key: each[key] for key in members} for name, each in by("Name", get(node, "volumes")).items()
               if name in (*GROUP, DUMP) or name.endswith(DIRECTORY_PATH)}
    return {"volumes": volumes}


def check(nodes, _folder):
    node = nodes[0]
    _check_files(node, "live")
    with ThreadPoolExecutor() as pool:
        restores = [pool.submit(_volume, node, "restore", "--force", f"{name}@offsite")
                    for name in (GROUP[0], _directory_name(node))]
        assert _volume(node, "export", f"{DUMP}@offsite") == ROWS.rstrip()
        for each in restores:
            each.result()
    _check_files(node, "offsite")
    assert (on_host(node.host, DIRECTORY_PATH) / "draft.tmp").read_text() == "excluded"


def check_restored_cluster(node):
    """`node` has the name of the release's first node, in a cluster that was restored from the backup target."""
    for name in GROUP:
        assert node.docker("run", "--rm", f"--volume={name}:/data", "busybox", "cat", "/data/file") == f"offsite {name}"
    restored = on_host(node.host, DIRECTORY_PATH).iterdir()
    assert {each.name: each.read_text() for each in restored} == {"file": "offsite notes"}
    assert _volume(node, "export", f"{DUMP}@offsite") == ROWS.rstrip()
