"""Makes an installed tree of drover portable.

It adds the libraries and programs that drover needs, their licenses, and a software bill of materials in the format of
CycloneDX. It fails if any file needs a newer glibc than the oldest supported distributions have.
"""

import argparse
import json
import re
import shutil
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import quote

OLDEST_GLIBC = (2, 34)
# glibc, and libcrypt, which only HAProxy needs and which in Debian 12 requires a later glibc.
HOST_LIBRARY = re.compile(r"(ld-linux.*|lib(c|crypt|dl|m|pthread|resolv|rt|util))\.so\.\d")
# The programs that use the carried libraries, with the way to them.
DYNAMIC_PROGRAMS = {"usr/sbin/droverd": "$ORIGIN/../libexec/drover/lib",
                    "usr/libexec/drover/drover-signin": "$ORIGIN/lib", "usr/libexec/drover/haproxy": "$ORIGIN/lib"}
CARRIED_PROGRAMS = {"restic": "usr/bin/restic", "wireguard-go": "usr/bin/wireguard-go",
                    "docker-compose": "usr/libexec/docker/cli-plugins/docker-compose",
                    "docker-buildx": "usr/libexec/docker/cli-plugins/docker-buildx"}
# These are compiled into droverd's helpers and the plugin.
STATIC_PACKAGES = ("libc6", "libcli11-dev", "rapidjson-dev", "libxxhash0")

Component = dict[str, Any]


def output_of(*command: str | Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def component(kind: str, name: str, version: str, qualifiers: str = "") -> Component:
    return {"type": "library", "name": name, "version": version,
            "purl": f"pkg:{kind}/{quote(name)}@{quote(version)}{qualifiers}"}


@dataclass(frozen=True)
class Root:
    """This machine's root directory, or one of contrib/fetch-debian."""

    path: Path

    def query(self, *words: str) -> str:
        database = "var/lib/dpkg" if self.path == Path("/") else ".dpkg"
        return output_of("dpkg-query", "--admindir", self.path / database, *words)

    def owner_of(self, library: Path) -> str:
        return self.query("--search", f"*/{library.parent.name}/{library.name}").split(":")[0]

    def components_of(self, package: str) -> list[Component]:
        """Returns the package, and the source packages that were compiled into it."""
        fields = "${Version}\t${source:Package}\t${Built-Using}, ${Static-Built-Using}\n"
        version, source, built_using = self.query("--show", "--showformat", fields, package).splitlines()[0].split("\t")
        return [component("deb/debian", package, version, f"?upstream={quote(source)}"),
                *(component("deb/debian", name, its_version, "?arch=source")
                  for name, its_version in re.findall(r"([^ ,]+) \(= ([^)]+)\)", built_using))]


class Bundle:
    def __init__(self, tree: Path) -> None:
        self.tree = tree
        self.private = tree / "usr/libexec/drover"
        self.documents = tree / "usr/share/doc/drover"
        self.components: list[Component] = []
        # The build may have installed its own C++ runtime, whose version and origin are unknown.
        shutil.rmtree(self.private / "lib", ignore_errors=True)
        (self.private / "lib").mkdir()
        # Debian's copyright files refer to these texts.
        shutil.copytree("/usr/share/common-licenses", self.documents / "licenses/common-licenses")

    def credit(self, root: Root, package: str) -> None:
        self.components += root.components_of(package)
        shutil.copyfile(root.path / "usr/share/doc" / package / "copyright", self.documents / "licenses" / package)

    def credit_runtime(self, runtime: Path) -> None:
        for record in runtime.glob("conda-meta/*.json"):
            package = json.loads(record.read_text())
            self.components.append(component("conda", package["name"], package["version"], "?channel=conda-forge"))
        shutil.copyfile(next(runtime.glob("share/licenses/*/RUNTIME.LIBRARY.EXCEPTION")),
                        self.documents / "licenses/gcc-runtime-exception")

    def credit_ui(self, lock_file: Path) -> None:
        for path, package in json.loads(lock_file.read_text())["packages"].items():
            if path and not package.get("dev") and not package.get("devOptional"):
                self.components.append(component("npm", path.rpartition("node_modules/")[2], package["version"]))

    def add_libraries(self, file: Path, sysroot: Root, runtime: Path, machine: str) -> None:
        """Copies what the file needs. `runtime` has a C++ runtime that, unlike Debian's, accepts an old glibc."""
        directories = [runtime / "lib", *(sysroot.path / each / f"{machine}-linux-gnu" for each in ("usr/lib", "lib"))]
        for name in output_of("patchelf", "--print-needed", file).split():
            copy = self.private / "lib" / name
            if HOST_LIBRARY.fullmatch(name) or copy.exists():
                continue
            source = next((each / name for each in directories if (each / name).exists()), None)
            if source is None:
                sys.exit(f"{file.name} needs {name}, which is not in {sysroot.path}")
            shutil.copyfile(source, copy)
            if source.is_relative_to(runtime):
                output_of(f"{machine}-linux-gnu-strip", copy)
            else:
                self.credit(sysroot, sysroot.owner_of(source))
            self.add_libraries(copy, sysroot, runtime, machine)

    def add_programs(self, root: Root) -> None:
        for package, path in CARRIED_PROGRAMS.items():
            shutil.copy(root.path / path, self.private / package)
            (self.documents / f"{package}.copyright").unlink(missing_ok=True)
            self.credit(root, package)

    def add_lexicon(self, root: Root) -> None:
        shutil.copytree(root.path / "usr/lib/python3/dist-packages", self.private / "python", dirs_exist_ok=True)
        self.credit(root, "python3-lexicon")

    def check_glibc(self) -> None:
        for file in self.tree.rglob("*"):
            if file.is_symlink() or not file.is_file() or not file.read_bytes().startswith(b"\x7fELF"):
                continue
            needs = output_of("readelf", "--wide", "--version-info", file)
            for major, minor in re.findall(r"Name: GLIBC_(\d+)\.(\d+)", needs):
                if (int(major), int(minor)) > OLDEST_GLIBC:
                    sys.exit(f"{file.relative_to(self.tree)} needs glibc {major}.{minor}")

    def write_bill(self, version: str) -> None:
        unique = {each["purl"]: each for each in self.components}
        bill = {"bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1,
                "metadata": {"component": {"type": "application", "name": "drover", "version": version,
                                           "licenses": [{"license": {"id": "Apache-2.0"}}]}},
                "components": [unique[each] for each in sorted(unique)]}
        (self.documents / "sbom.cdx.json").write_text(json.dumps(bill, indent=1) + "\n")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("tree", "sysroot", "runtime", "programs", "lexicon", "ui-lock"):
        parser.add_argument(f"--{name}", type=Path, required=True)
    for name in ("machine", "version"):
        parser.add_argument(f"--{name}", required=True)
    given = parser.parse_args()

    bundle, sysroot = Bundle(given.tree), Root(given.sysroot)
    shutil.copy(given.sysroot / "usr/sbin/haproxy", bundle.private)
    bundle.credit(sysroot, "haproxy")
    for program, way in DYNAMIC_PROGRAMS.items():
        bundle.add_libraries(given.tree / program, sysroot, given.runtime, given.machine)
        # Unlike RUNPATH, RPATH also applies to the libraries that other libraries need.
        output_of("patchelf", "--force-rpath", "--set-rpath", way, given.tree / program)
    bundle.add_programs(Root(given.programs))
    bundle.add_lexicon(Root(given.lexicon))
    for package in STATIC_PACKAGES:
        bundle.credit(sysroot, package)
    bundle.credit(Root(Path("/")), "node-llhttp")
    bundle.credit_runtime(given.runtime)
    bundle.credit_ui(given.ui_lock)
    bundle.check_glibc()
    bundle.write_bill(given.version)


if __name__ == "__main__":
    main()
