"""Stores the state and the data of a released cluster in archives, and restores them in another lab."""

import contextlib
import gzip
import json
import shutil
import subprocess
from pathlib import Path

# The cluster stores the paths of a backup target and of a protected directory, so they must be the same in every lab.
BACKUP_PATH = "/run/backups"
DIRECTORY_PATH = "/media/notes"
# droverd generates these at its start, with local paths.
GENERATED = ("balance", "acme/config")


def _tar(*args):
    subprocess.run(["tar", "--gzip", "--numeric-owner", "--xattrs", "--sparse", *args], check=True)


def pack(archive, root, names=(".",)):
    _tar("--create", "--file", archive, "--directory", root, *names)


def unpack(archive, root):
    _tar("--extract", "--file", archive, "--directory", root)


def on_host(host, path):
    return Path(f"/proc/{host.holder()}/root{path}")


def state_files(node):
    """Returns the names in the node's state directory that belong in a fixture."""
    return {each.name for each in node.state.iterdir() if each.name not in GENERATED and not each.is_socket()}


def save_state(node, folder):
    pack(folder / f"{node.name}.tar.gz", node.state,
         [*(f"--exclude={each}" for each in GENERATED), *sorted(state_files(node))])


def restore_state(node, folder):
    """The files get the current time, by which the audit log expires. Older fixtures have them unpacked."""
    if (folder / node.name).exists():
        shutil.copytree(folder / node.name, node.state, copy_function=shutil.copy)
    else:
        node.state.mkdir()
        _tar("--extract", "--touch", "--file", folder / f"{node.name}.tar.gz", "--directory", node.state)


def save_images(node, folder, repositories):
    """Archives the engine's images of these repositories, which can have wildcards."""
    filters = (f"--filter=reference={each}" for each in repositories)
    if names := node.direct.docker("images", *filters, "--format={{.Repository}}:{{.Tag}}").split():
        (folder / f"{node.name}-images.tar.gz").write_bytes(gzip.compress(node.direct.cli("save", *names).stdout))


def restore_images(node, folder):
    if (archive := folder / f"{node.name}-images.tar.gz").exists():
        node.direct.docker("load", "--input", str(archive))


def _volumes_root(node):
    return on_host(node.host, node.direct.get("/info").json()["DockerRootDir"]) / "volumes"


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
            link = on_host(host, BACKUP_PATH)
            link.unlink(missing_ok=True)
            link.symlink_to(folder)
            stack.callback(link.unlink)
        yield folder


@contextlib.contextmanager
def protected_directory(host, folder):
    """Creates `folder`, and mounts it as the parent of DIRECTORY_PATH on this host only. Yields the directory."""
    parent, name = DIRECTORY_PATH.rsplit("/", 1)
    (folder / name).mkdir(parents=True)
    subprocess.run([*host.inside("mount"), "mount", "--no-mtab", "--bind", folder, parent], check=True)
    try:
        yield folder / name
    finally:
        subprocess.run([*host.inside("mount"), "busybox", "umount", "-l", parent], check=True)
