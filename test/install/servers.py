"""Bare servers (contrib/servers), a workstation that reaches them, and variants of the package."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "test/integration"))

from harness import toolchain  # noqa: E402
from harness.engine import wait_until  # noqa: E402, F401

SERVERS = ROOT / "contrib/servers"


def output_of(command, **options):
    done = subprocess.run(command, capture_output=True, text=True, **options)
    assert done.returncode == 0, f"{command}: {done.stdout[-2000:]}{done.stderr[-4000:]}"
    return done.stdout.strip()


def build_package():
    """DROVER_TEST_PACKAGE names a package that is built already."""
    return Path(os.environ.get("DROVER_TEST_PACKAGE") or output_of([ROOT / "contrib/package"]))


def build_package_on(servers, number):
    """Builds the package from a clone on that server. Returns its path on this machine."""
    output_of(["git", "-c", f"safe.directory={ROOT}", "clone", f"file://{ROOT}", servers.root(number) / "root/drover"])
    micromamba = shutil.which("micromamba")
    assert micromamba, "micromamba is not on the PATH, and the server needs it to get the toolchain"
    shutil.copy(micromamba, servers.root(number) / "usr/local/bin")
    built = servers.shell(number, "cd /root/drover; contrib/install-deps build >&2; contrib/package")
    return Path(f"{servers.root(number)}{built}")


def repack(package, target, droverd=None, **fields):
    """Returns a copy of the package with other control fields, and perhaps another program."""
    tree = target.with_suffix(".tree")
    output_of(["dpkg-deb", "--raw-extract", package, tree])
    control = tree / "DEBIAN/control"
    lines = [line for line in control.read_text().splitlines() if line and line.split(":")[0] not in fields]
    control.write_text("\n".join([*lines, *(f"{key}: {value}" for key, value in fields.items())]) + "\n")
    if droverd:
        shutil.copy(droverd, tree / "usr/sbin/droverd")
    output_of(["dpkg-deb", "-Zgzip", "-z1", "--build", tree, target])
    return target


class Servers:
    """A context: entering starts them, and leaving removes them."""

    def __init__(self, name, count, directory, release="bookworm", *options):
        self.count, self.release, self.directory, self.options = count, release, directory, options
        toolchain.install()
        self.env = {"PATH": toolchain.CLIENT_PATH, "HOME": str(Path.home()), "LANG": "C.UTF-8",
                    "DROVER_SERVERS": name, "DOCKER_CONFIG": str(directory / "docker"),
                    "MAMBA_EXE": shutil.which("micromamba") or ""}

    def __enter__(self):
        self.control("down")
        self.control("up", str(self.count), "--release", self.release, *self.options)
        return self

    def __exit__(self, *_):
        if os.environ.get("DROVER_TEST_KEEP") != "1":
            self.control("down")

    def use_plugin(self, package):
        """Gives the workstation the plugin of this package."""
        output_of(["dpkg", "--extract", package, self.directory / "package"])
        plugins = self.directory / "docker/cli-plugins"
        plugins.mkdir(parents=True)
        (plugins / "docker-drover").symlink_to(self.directory / "package/usr/libexec/docker/cli-plugins/docker-drover")

    def control(self, *words, **options):
        return output_of([SERVERS, *words], env=self.env, **options)

    def root(self, number):
        return Path(self.control("root", str(number)))

    def shell(self, number, script, **options):
        return self.control("exec", str(number), "sh", "-ec", script, **options)

    def attempt(self, *command, input=""):
        """Runs a command on the workstation; the caller looks at the result."""
        return subprocess.run([SERVERS, "client", *command], env=self.env, input=input, capture_output=True, text=True)

    def docker(self, *words):
        return self.control("client", "docker", *words, input="")

    def start(self, *command):
        return subprocess.Popen([SERVERS, "client", *command], env=self.env, stdout=subprocess.PIPE, text=True)

    def has_package(self, number, name):
        return self.shell(number, f"dpkg-query -Wf '${{db:Status-Status}}' {name} 2>/dev/null || true") == "installed"

    def load_busybox(self, number):
        image = subprocess.run([ROOT / "contrib/busybox-image"], capture_output=True, check=True).stdout
        (self.root(number) / "root/busybox.tar").write_bytes(image)
        self.shell(number, "docker load --input /root/busybox.tar")

    def join(self, number, user_data):
        """Does what cloud-init would do with this user data."""
        assert len(user_data.encode()) <= 16 * 1024  # EC2's limit
        data = yaml.safe_load(user_data)
        for file in data["write_files"]:
            decode = {None: "cat", "gz+b64": "base64 -d | gunzip"}[file.get("encoding")]
            self.shell(number, f"{decode} >{file['path']}", input=file["content"])
        for command in data["runcmd"]:
            self.control("exec", str(number), *command)

    def states(self, *flags):
        lines = self.attempt("docker", *flags, "node", "ls", "--format", "{{.Hostname}} {{.Status}}").stdout
        return dict(line.split() for line in lines.splitlines())
