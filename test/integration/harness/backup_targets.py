"""Backup targets: a directory, and rclone's S3, SFTP and REST servers.

The servers listen on the lab's bridge, which belongs to no host, so they outlive the loss of all hosts.
"""

import base64
import hashlib
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from harness import plugin, toolchain
from harness.engine import REPOSITORY, wait_until

RESTIC = Path("/usr/local/libexec/drover/restic")
# Debian's rclone 1.60 has no S3 server.
RCLONE_VERSION = "1.73.3"
USER = "backup"
PASSWORD = "only-for-the-lab-7f3a9c"


def _rclone():
    if not shutil.which("rclone"):
        subprocess.run([REPOSITORY / "contrib/install-deps", "storage"], check=True)
    return "rclone"


def _rclone_with_s3():
    prefix = toolchain.CACHE / f"rclone-{RCLONE_VERSION}"
    if not (prefix / "bin/rclone").exists():
        if not shutil.which("micromamba"):
            pytest.skip("the S3 server comes from conda-forge, which needs micromamba on the PATH")
        subprocess.run(["micromamba", "create", "--yes", "--quiet", "--no-deps", "--override-channels", "--channel",
                        "conda-forge", "--prefix", prefix, f"rclone={RCLONE_VERSION}"], check=True)  # fmt: skip
    return prefix / "bin/rclone"


def ssh_key(path):
    """Creates a key pair. Returns the private key, and the public key as `TYPE BASE64`."""
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", path], check=True)
    return path.read_text(), " ".join(path.with_suffix(".pub").read_text().split()[:2])


class Directory:
    """A target that needs no server: all hosts of a lab see the machine's files. Also the base of the others."""

    def __init__(self, lab, folder):
        self.folder = folder
        self.files = folder / "served/backups"
        self.files.mkdir(parents=True)
        self.url = str(self.files)
        self.credentials = ""
        self.options = []
        self.secrets = []
        bridge = (lab.hosts[0].directory.parent / "bridge/holder.pid").read_text().strip()
        self._inside = ["nsenter", "--target", bridge, "--net"]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        pass

    def flags(self):
        return [*self.options, *(["--credentials-stdin"] if self.credentials else [])]

    def add(self, site):
        """Adds it to the cluster, and returns its name."""
        name = site.name("target")
        site.drover("backup", "target", "add", name, self.url, *self.flags(), input=self.credentials.encode())
        return name

    def restore_cluster(self, site, key, *args, status=0):
        """Returns stdout and stderr."""
        file = self.folder / "recovery.key"
        file.write_text(key + "\n")
        return plugin.run(site.via, "backup", "restore-cluster", self.url, "--key-file", file, *self.flags(), *args,
                          input=self.credentials.encode(), status=status, timeout=240)  # fmt: skip

    def restic(self, key, repository, *args):
        """Runs plain restic on a repository of the target, and returns its output."""
        url, env = self._for_restic()
        done = subprocess.run([*self._inside, RESTIC, "--no-cache", "--repo", f"{url}/{repository}", *args],
                              env={"PATH": toolchain.SYSTEM_PATH, "RESTIC_PASSWORD": key, **env},
                              capture_output=True, text=True, timeout=120)  # fmt: skip
        assert done.returncode == 0, done.stderr
        return done.stdout

    def _for_restic(self):
        return self.files, {}

    def contents(self):
        """Returns the hash of each stored file, except for locks."""
        files = (each for each in self.files.rglob("*") if each.is_file() and each.parent.name != "locks")
        return {str(each.relative_to(self.files)): hashlib.sha256(each.read_bytes()).hexdigest() for each in files}


class _Server(Directory):
    def __init__(self, lab, folder, port):
        super().__init__(lab, folder)
        address = lab.hosts[0].address.rpartition(".")[0] + ".213"
        subprocess.run([*self._inside, "ip", "address", "replace", f"{address}/24", "dev", "lan"], check=True)
        self.address = f"{address}:{port}"
        self.command = []
        self._process = None

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stop()

    def start(self):
        log = self.folder / "rclone.log"
        with open(log, "ab") as output:
            self._process = subprocess.Popen(
                [*self._inside, *self.command, "--addr", self.address, self.files.parent],
                env={"PATH": os.environ["PATH"], "HOME": str(self.folder)},
                stdin=subprocess.DEVNULL, stdout=output, stderr=output)  # fmt: skip

        def listens():
            assert self._process.poll() is None, log.read_text()
            return self.address in subprocess.check_output([*self._inside, "ss", "-ltn"], text=True)

        wait_until(listens, 30, every=0.1, what="rclone listens")

    def stop(self):
        self._process.kill()
        self._process.wait()

    def _for_restic(self):
        return self.url, dict(line.split("=", 1) for line in self.credentials.splitlines())


class S3(_Server):
    def __init__(self, lab, folder):
        super().__init__(lab, folder, 9000)
        self.command = [_rclone_with_s3(), "serve", "s3", "--auth-key", f"{USER},{PASSWORD}"]
        self.url = f"s3:http://{self.address}/backups"
        self.credentials = f"AWS_ACCESS_KEY_ID={USER}\nAWS_SECRET_ACCESS_KEY={PASSWORD}\n"
        self.secrets = [PASSWORD]


class Rest(_Server):
    def __init__(self, lab, folder):
        super().__init__(lab, folder, 8000)
        self.command = [_rclone(), "serve", "restic", "--cache-objects=false", "--user", USER, "--pass", PASSWORD]
        self.url = f"rest:http://{self.address}/backups"
        self.credentials = f"RESTIC_REST_USERNAME={USER}\nRESTIC_REST_PASSWORD={PASSWORD}\n"
        self.secrets = [PASSWORD, base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()]


class Sftp(_Server):
    def __init__(self, lab, folder):
        super().__init__(lab, folder, 2022)
        self.credentials, _ = ssh_key(folder / "client")
        _, host_key = ssh_key(folder / "server")
        self.command = [_rclone(), "serve", "sftp", "--key", folder / "server",
                        "--authorized-keys", folder / "client.pub"]  # fmt: skip
        self.url = f"sftp://{USER}@{self.address}//backups"
        self.options = ["--host-key", host_key]
        self.secrets = self.credentials.splitlines()[2:-2]

    def _for_restic(self):
        return self.files, {}
