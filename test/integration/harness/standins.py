"""Images that are built without a registry: Debian's nginx, PostgreSQL and Redis, and conda-forge's Traefik."""

import io
import re
import shutil
import subprocess
import tarfile
import tempfile
from pathlib import Path

import pytest

from harness import toolchain
from harness.engine import REPOSITORY

PACKAGES = "postgresql-15 postgresql-client-15 libpq5 libicu72 redis-tools libjemalloc2 liblzf1 libatomic1".split()
MARIADB = """mariadb-server mariadb-server-core mariadb-client mariadb-client-core libmariadb3 liburing2 libpmem1
libndctl6 libdaxctl1 libnuma1 libaio1""".split()
DEBIAN = toolchain.CACHE / "standins"
POSTGRES = "usr/lib/postgresql/15"
TRAEFIK_VERSION = "3.7.1"
USERS = "root:x:0:0::/:/bin/sh\nnobody:x:65534:65534::/:/bin/sh\npostgres:x:999:999::/:/bin/sh\n"
GROUPS = "root:x:0:\nnogroup:x:65534:\npostgres:x:999:\n"


def _debian() -> Path:
    subprocess.run([REPOSITORY / "contrib/fetch-debian", "bookworm", *PACKAGES, DEBIAN], check=True)
    return DEBIAN


def _conda(name: str, *packages: str) -> Path:
    prefix = toolchain.CACHE / name
    if not (prefix / "conda-meta/complete").exists():
        if not shutil.which("micromamba"):
            pytest.skip(f"{name} comes from conda-forge, which needs micromamba on the PATH")
        subprocess.run(["micromamba", "create", "--yes", "--quiet", "--override-channels", "--channel", "conda-forge",
                        "--prefix", prefix, *packages], check=True)  # fmt: skip
        (prefix / "conda-meta/complete").touch()
    return prefix


def _libraries(program: Path) -> dict[str, Path]:
    search = ":".join(str(each) for each in DEBIAN.glob("usr/lib/*-linux-gnu"))
    listed = subprocess.run(["ldd", program], env={"LD_LIBRARY_PATH": search}, capture_output=True, text=True).stdout
    assert "not found" not in listed, listed
    return {each.removeprefix(str(DEBIAN)): Path(each) for each in re.findall(r"(/\S+) \(0x", listed)}


def _import(node, tag: str, programs: dict[str, Path], folders: tuple[str, ...] = (), entrypoint: str = "") -> None:
    """Imports busybox with these programs and their libraries, and with these folders of the Debian packages."""
    busybox = Path("/bin/busybox")
    # The loader needs its cache for libraries outside its default directories, such as those of another GCC.
    files = {"/bin/busybox": busybox, "/etc/ld.so.cache": Path("/etc/ld.so.cache")} | programs
    for program in programs.values():
        files |= _libraries(program)
    with tempfile.NamedTemporaryFile() as archive:
        with tarfile.open(archive.name, "w", dereference=True) as tar:
            for folder in folders:
                tar.add(DEBIAN / folder, folder.lstrip("/"),
                        filter=lambda each: None if "bitcode" in each.name else each)
            for path, source in files.items():
                tar.add(source, path.lstrip("/"))
            for applet in subprocess.check_output([busybox, "--list"], text=True).split():
                link = tarfile.TarInfo(f"bin/{applet}")
                link.type, link.linkname = tarfile.SYMTYPE, "busybox"
                if applet != "busybox":
                    tar.addfile(link)
            for path, text in (("etc/passwd", USERS), ("etc/group", GROUPS)):
                entry = tarfile.TarInfo(path)
                entry.size = len(text)
                tar.addfile(entry, io.BytesIO(text.encode()))
            temporary = tarfile.TarInfo("tmp")
            temporary.type, temporary.mode = tarfile.DIRTYPE, 0o1777
            tar.addfile(temporary)
        folders = sorted({str(Path(each).parent) for each in programs} - {"/usr/bin"})
        changes = ["--change", "ENV PATH=" + ":".join([*folders, "/usr/bin", "/bin"])]
        changes += ["--change", f'ENTRYPOINT ["{entrypoint}"]'] if entrypoint else []
        node.docker("import", *changes, archive.name, tag, timeout=180)


def nginx(node, tag: str) -> None:
    _import(node, tag, {"/usr/bin/nginx": Path("/usr/sbin/nginx")})


def postgres(node, tag: str) -> None:
    """The image also has the clients."""
    folder = _debian() / POSTGRES / "bin"
    names = ("postgres", "initdb", "psql", "pgbench", "pg_amcheck", "pg_dump", "pg_dumpall", "pg_isready")
    programs = {f"/{POSTGRES}/bin/{each}": folder / each for each in names}
    _import(node, tag, programs, (f"{POSTGRES}/lib", "usr/share/postgresql/15"))


def mariadb(node, tag: str) -> None:
    subprocess.run([REPOSITORY / "contrib/fetch-debian", "bookworm", *MARIADB, DEBIAN], check=True)
    names = ("mariadb", "mariadb-admin", "mariadb-dump", "mariadb-install-db", "my_print_defaults", "resolveip")
    programs = {f"/usr/bin/{each}": DEBIAN / "usr/bin" / each for each in names}
    _import(node, tag, programs | {"/usr/sbin/mariadbd": DEBIAN / "usr/sbin/mariadbd"}, ("usr/share/mysql",))


def _conda_programs(prefix: Path, *names: str) -> dict[str, Path]:
    """They find their libraries relative to their own path."""
    return {str(prefix / "bin" / each): prefix / "bin" / each for each in names}


def mysql(node, tag: str) -> None:
    prefix = _conda("mysql", "mysql-server=9", "mysql-client=9")
    _import(node, tag, _conda_programs(prefix, "mysqld", "mysql", "mysqladmin", "mysqldump"))


def mongodb(node, tag: str) -> None:
    prefix = _conda("mongodb", "mongodb=8", "mongo-tools=100")
    names = ("mongod", "mongodump", "mongorestore", "mongoimport", "mongoexport")
    _import(node, tag, _conda_programs(prefix, *names))


def redis(node, tag: str) -> None:
    """Debian's redis-server is a link to redis-check-rdb."""
    _import(node, tag, {"/usr/bin/redis-server": _debian() / "usr/bin/redis-check-rdb"})


def traefik(node, tag: str) -> None:
    prefix = toolchain.CACHE / f"traefik-{TRAEFIK_VERSION}"
    if not (prefix / "bin/traefik").exists():
        if not shutil.which("micromamba"):
            pytest.skip("Traefik comes from conda-forge, which needs micromamba on the PATH")
        subprocess.run(["micromamba", "create", "--yes", "--quiet", "--no-deps", "--override-channels", "--channel",
                        "conda-forge", "--prefix", prefix, f"traefik={TRAEFIK_VERSION}"], check=True)  # fmt: skip
    # Traefik needs the dynamic loader, which ldd lists only for a program with libraries.
    programs = {"/usr/bin/traefik": prefix / "bin/traefik", "/usr/bin/true": Path("/usr/bin/true")}
    _import(node, tag, programs, entrypoint="traefik")
