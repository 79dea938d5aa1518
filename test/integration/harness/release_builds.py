"""What the upgrade tests deploy from Git: a built stack with a preview, and a catalog. Also large stack files.

The built image has only one file, so that the fixture can include it. Its service therefore has no tasks.
"""

import hashlib
import io
import tarfile
import types

from harness import plugin
from harness.release_data import by, get
from harness.services import await_running, inspect
from harness.stacks import SLEEPER, git_server, run_in, stack, write

# It is too large for a revision, so only stack-files/ has it.
LARGE_FILE = b"0123456789abcdef" * 40_000
LIBRARY = f"services: {{app: {{{SLEEPER}, volumes: ['./books:/books:ro', './loans:/loans']}}}}"
PREVIEW_PREFIX = "built-"
TEMPLATE = f"x-drover: {{version: '1'}}\nservices: {{app: {{{SLEEPER}}}}}\n"


def _commit(git, version):
    service = "{build: ., command: /none, environment: {NAME: '${NAME:-}'}, deploy: {replicas: 0}}"
    git.commit("built", {"compose.yaml": f"services: {{app: {service}}}", "version": version,
                         "Dockerfile": "FROM scratch\nCOPY version /\n"})


def _source(git):
    return "--git", git.url("built") + "#main", "--ca", git.ca, "--poll=off", "--resolve-image=never"


def _serve(node, folder):
    """The stack stores the server's URL, so the server has the node's address, which is the same in every lab."""
    (folder / "git").mkdir(parents=True)
    return git_server(types.SimpleNamespace(address=node.swarm()["NodeAddr"], inside=node.host.inside), folder / "git")


def create(nodes, drover, folder):
    node = nodes[0]
    node.docker("node", "update", "--label-add=io.drover.builder=true", node.name)
    files = {"compose.yaml": LIBRARY, "books/large": LARGE_FILE, "loans/large": LARGE_FILE}
    drover("stack", "deploy", "library", "--resolve-image=never", cwd=write(folder / "library", files))
    with _serve(node, folder) as git:
        git.commit("catalog", {"templates/hello/config.yml": "name: Hello",
                               "templates/hello/1/compose.yaml": TEMPLATE})
        drover("catalog", "add", "ours", git.url("catalog"), "--ca", git.ca)
        _commit(git, "first")
        drover("stack", "deploy", "built", *_source(git))
        git.git("built", "checkout", "-b", "next")
        _commit(git, "preview")
        drover("stack", "preview", "enable", "built", "--ttl=1000d", "--set=NAME={name}")
        drover("stack", "preview", "add", "built", "--ref=next")


def view(node):
    builds, previews = by("ID", get(node, "stacks/built/builds")), get(node, "stacks/built/previews")
    catalog = by("Name", get(node, "catalogs")).get("ours", {})
    return {
        "builds": builds,
        "build_logs": {each: get(node, f"stacks/built/build-log?build={each}") for each in builds},
        "revisions": {each: by("Number", get(node, f"stacks/{each}/revisions")) for each in ("built", "library")},
        "preview_rules": {key: previews.get(key) for key in ("Enabled", "Branches", "Max", "TTL", "Variables")},
        "catalog": {key: catalog.get(key) for key in ("URL", "CA", "Commit")},
    }


def expiring_view(node):
    previews = by("Ref", get(node, "stacks/built/previews").get("Previews", []))
    services = [each for each in node.api.get("/services").json() if is_of_preview(each)]
    return {"previews": previews, "services": by("ID", services)}


def is_of_preview(found):
    """Returns whether a service or a network belongs to the preview, and expires with it."""
    return found.get("Spec", found).get("Name", "").startswith(PREVIEW_PREFIX)


def _built_version(node, service):
    """Returns the file `version` of the service's image."""
    container = node.docker("create", inspect(node, service)["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"], "/none")
    archive = node.api.get(f"/containers/{container}/archive?path=/version").body
    node.docker("rm", container)
    with tarfile.open(fileobj=io.BytesIO(archive)) as files:
        return files.extractfile("version").read().decode()


def check(nodes, folder):
    node = nodes[0]
    await_running(node, "library_app", 1, timeout=120)
    sums = run_in(node, "library_app", "sha256sum </books/large; sha256sum </loans/large")
    assert sums.split()[::2] == [hashlib.sha256(LARGE_FILE).hexdigest()] * 2
    assert [each["Name"] for each in get(node, "templates?catalog=ours")["Templates"]] == ["hello"]

    assert _built_version(node, "built_app") == "first"
    # This also succeeds if the preview has expired.
    plugin.run(node, "stack", "preview", "rm", "--force", "built", "--ref=next", timeout=180)
    assert not any(map(is_of_preview, get(node, "stacks")))
    with _serve(node, folder / "again") as git:
        _commit(git, "second")
        plugin.run(node, "stack", "deploy", "built", *_source(git), timeout=180)
    assert stack(node, "built")["Revision"] == 2 and _built_version(node, "built_app") == "second"
