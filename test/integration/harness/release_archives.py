"""Stores the volumes and the backups of a released cluster in archives, and restores them in another lab."""

import contextlib
import json
import subprocess
from pathlib import Path

# The cluster stores the path of a backup target, so the path must be the same in every lab.
BACKUP_PATH = "/run/backups"


def _tar(*args):
    subprocess.run(["tar", "--gzip", "--numeric-owner", "--xattrs", "--sparse", *args], check=True)


def pack(archive, root, names=(".",)):
    _tar("--create", "--file", archive, "--directory", root, *names)


def unpack(archive, root):
    _tar("--extract", "--file", archive, "--directory", root)


def _on_host(host, path):
    return Path(f"/proc/{host.holder()}/root{path}")


def _volumes_root(node):
    return _on_host(node.host, node.direct.get("/info").json()["DockerRootDir"]) / "volumes"


def save_volumes(node, folder):
    """Archives all volumes of the node's engine, and returns their labels by name."""
    volumes = {each["Name"]: each["Labels"] for each in node.direct.get("/volumes").json()["Volumes"] or []}
    if volumes:
        pack(folder / f"{node.name}-volumes.tar.gz", _volumes_root(node), [f"{name}/_data" for name in volumes])
    return volumes


def restore_volumes(node, folder, volumes):
    """`volumes` is the result of save_volumes(). The node's state directory must be in place."""
    for name, labels in volumes.items():
        response = node.direct.post("/volumes/create", {"Name": name, "Labels": labels})
        assert response.status == 201, response.body
    if volumes:
        unpack(folder / f"{node.name}-volumes.tar.gz", _volumes_root(node))
    # droverd recognizes a volume by its directory's inode, which no archive preserves. With 0, it looks that up again.
    for file in node.state.glob("storage/status/*"):
        file.write_text(json.dumps(json.loads(file.read_text()) | {"identity": 0}))


@contextlib.contextmanager
def backup_directory(hosts, folder):
    """Creates `folder`, and makes it BACKUP_PATH on each host."""
    folder.mkdir()
    with contextlib.ExitStack() as stack:
        for host in hosts:
            link = _on_host(host, BACKUP_PATH)
            link.unlink(missing_ok=True)
            link.symlink_to(folder)
            stack.callback(link.unlink)
        yield folder
