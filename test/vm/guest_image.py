"""The disk of a virtual machine: Debian with Docker Engine, systemd-networkd, systemd-resolved, AppArmor and ufw.

A guest has no route to a mirror, so the disk also has the packages that the installer would add.
"""

import hashlib
import shutil
from pathlib import Path

from servers import output_of, toolchain

PACKAGES = ["linux-image-cloud-amd64", "tiny-initramfs", "systemd-sysv", "systemd-resolved", "udev", "dbus", "kmod",
            "apparmor", "ufw", "openssh-server", "iproute2", "procps", "ca-certificates", "docker.io", "haproxy",
            "dehydrated", "curl", "wireguard-go", "python3-yaml", "git"]  # fmt: skip
BY_RELEASE = {"bookworm": [], "trixie": ["docker-cli", "docker-compose", "restic"]}

# Emulation is slow, so systemd must be patient, and nothing may run in the background.
FILES = {
    "etc/apt/sources.list": "",
    "etc/fstab": "/dev/nvme0n1 / ext4 defaults 0 0\n",
    "etc/machine-id": "",
    "etc/systemd/system.conf.d/slow.conf": "[Manager]\nDefaultTimeoutStartSec=900\nDefaultDeviceTimeoutSec=900\n",
}
MASKED = ["apt-daily.timer", "apt-daily-upgrade.timer", "e2scrub_reap.service", "getty.target", "haproxy.service",
          "systemd-networkd-wait-online.service"]  # fmt: skip


def write(root, files):
    for name, text in files.items():
        path = root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.unlink(missing_ok=True)
        path.write_text(text)


def base_root(release, package):
    """Returns the root file system, which is cached for as long as its packages stay the same."""
    depends = [each.split()[0] for each in output_of(["dpkg-deb", "--field", package, "Depends"]).split(",")]
    wanted = ",".join(sorted({*PACKAGES, *BY_RELEASE[release], *depends}))
    root = toolchain.CACHE / f"vm/{release}-{hashlib.sha256(wanted.encode()).hexdigest()[:12]}"
    if not root.exists():
        mirrors = output_of(["apt-get", "indextargets", "--format", "$(REPO_URI)", "Created-By: Packages"]).split()
        partial = root.with_suffix(".partial")
        shutil.rmtree(partial, ignore_errors=True)
        partial.parent.mkdir(parents=True, exist_ok=True)
        output_of(["mmdebstrap", "--variant=minbase", f"--include={wanted}", "--dpkgopt=path-exclude=/usr/share/man/*",
                   release, partial, next(each for each in mirrors if "security" not in each)])  # fmt: skip
        partial.rename(root)
    return root


def write_disk(base, disk, files):
    """Writes the disk of one guest, with these further files."""
    root = disk.with_suffix(".root")
    output_of(["cp", "--archive", "--reflink=auto", base, root])
    write(root, FILES | files)
    (root / "etc/resolv.conf").unlink(missing_ok=True)
    (root / "etc/resolv.conf").symlink_to("/run/systemd/resolve/stub-resolv.conf")
    compose = Path("/usr/local/lib/docker/cli-plugins")
    if not (root / "usr/libexec/docker/cli-plugins/docker-compose").exists():
        shutil.copytree(compose, root / compose.relative_to("/"))
    output_of(["systemctl", "--root", root, "enable", "systemd-networkd", "systemd-resolved"])
    output_of(["systemctl", "--root", root, "mask", *MASKED])
    output_of(["mke2fs", "-q", "-t", "ext4", "-d", root, disk, "6G"])
    shutil.rmtree(root)
