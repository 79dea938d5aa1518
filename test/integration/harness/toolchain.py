"""The Docker Engine and the Docker clients that the tests run against.

DROVER_TEST_DOCKER selects them:
- `current` (the default): Engine 28, CLI 29 and Compose 5, as contrib/fetch-docker installs them.
- `legacy`: Engine and CLI 20.10 of Debian 12, and Compose 2 of Debian 13.

`docker-compose` is Debian 12's version 1.29 in both.

DROVER_TEST_DOCKERD names another dockerd, such as Engine 29's, which then runs on every host with the current clients.
"""

import os
import subprocess
from pathlib import Path

FETCH_DOCKER = Path(__file__).resolve().parents[3] / "contrib/fetch-docker"
CACHE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "drover-test"
TOOLS = Path(os.environ.get("DROVER_TEST_TOOLS", CACHE / "docker"))

NAME = os.environ.get("DROVER_TEST_DOCKER", "current")
if NAME not in ("current", "legacy"):
    raise ValueError(f"DROVER_TEST_DOCKER={NAME}: use current or legacy")
IS_CURRENT = NAME == "current"
OTHER_DOCKERD = os.environ.get("DROVER_TEST_DOCKERD")

# Debian's own programs, whatever else the machine has on its PATH.
SYSTEM_PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
LEGACY_DOCKERD = Path("/usr/sbin/dockerd")
CLIENT_PATH = f"{TOOLS}/bin:{SYSTEM_PATH}" if IS_CURRENT else SYSTEM_PATH


def install() -> None:
    """Installs the current engine and clients, unless they are installed or not selected."""
    if IS_CURRENT and not (TOOLS / "bin/docker").exists():
        subprocess.run([FETCH_DOCKER, TOOLS], check=True)


def can_start_privileged() -> bool:
    """Engine 20.10 requests all capabilities for a privileged container, and fails on a machine that withholds one."""
    bounding_set = int(Path("/proc/self/status").read_text().partition("CapBnd:")[2].split()[0], 16)
    return IS_CURRENT or bounding_set.bit_count() > int(Path("/proc/sys/kernel/cap_last_cap").read_text())


def link_plugins(config_dir: Path) -> None:
    """Makes Compose and Buildx available to a CLI whose DOCKER_CONFIG is `config_dir`."""
    if IS_CURRENT:
        (config_dir / "cli-plugins").symlink_to(TOOLS / "cli-plugins")


def lab_options(containerd_store: bool = False) -> list[str]:
    """Returns the options of `contrib/lab up` that select the engines."""
    if not IS_CURRENT:
        return []
    if OTHER_DOCKERD:
        return ["--dockerd", OTHER_DOCKERD]
    return ["--dockerd", str(TOOLS / "engine" / ("dockerd-containerd" if containerd_store else "dockerd"))]


def mixed_lab_options(hosts: int) -> list[str]:
    """Returns the options for hosts that differ: the classic store, the containerd store, and Engine 20.10."""
    if not IS_CURRENT or OTHER_DOCKERD:
        return lab_options()
    programs = [TOOLS / "engine/dockerd", TOOLS / "engine/dockerd-containerd", LEGACY_DOCKERD]
    return [word for host in range(hosts) for word in ("--dockerd", f"{host + 1}={programs[host % len(programs)]}")]
