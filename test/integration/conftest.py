"""Fixtures: a lab host with a real engine, a droverd in front of it, and clean-up after each test.

Environment: DROVERD names the binary (build/release/droverd); DROVER_TEST_LAB the lab (itest), so that
two runs can go on at once; DROVER_TEST_KEEP=1 leaves the lab up and the logs in place for a look.
With pytest -n each worker has labs of its own (itesta, itestb, ...).
"""

import os
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

import pytest

from harness import certs as certificates
from harness import openapi, timing, toolchain
from harness.cluster import Lab, Node, clustered, form
from harness.containers import sleeping
from harness.droverd import Droverd, stop_all
from harness.endpoint import Endpoint
from harness.engine import REPOSITORY, Engine, clean
from harness.selection import Selection
from harness.services import cleaned
from harness.setting import Setting
from harness.setting import names as setting_names
from harness.spanning import tidy
from harness.storage import Site

KEEP = os.environ.get("DROVER_TEST_KEEP") == "1"
WORKER = os.environ.get("PYTEST_XDIST_WORKER", "").removeprefix("gw")
LAB_NAME = os.environ.get("DROVER_TEST_LAB", "itest") + (chr(ord("a") + int(WORKER)) if WORKER else "")


def pytest_addoption(parser):
    parser.addoption("--gate", action="store_true", help="run selections/gate.txt, without time limits")
    parser.addoption("--all-cases", action="store_true", help="run selections/legacy_only.txt on current Docker too")


def pytest_configure(config):
    config.notes = []
    timing.enforced = not config.getoption("gate")
    # A shell that starts us in the background has SIGINT ignored, and the clients would inherit that
    # and never hear their Ctrl-C. A handler is not inherited. Workers are started after this, and may
    # be in a thread that cannot have handlers.
    if not WORKER:
        toolchain.install()
        signal.signal(signal.SIGINT, signal.default_int_handler)


def pytest_generate_tests(metafunc):
    """A module whose tests use `setting` names the node of a cluster that it runs through: NODE.

    A module that defines the fixture itself lists its parameters instead: SETTINGS.
    """
    if "setting" in metafunc.fixturenames:
        wanted = getattr(metafunc.module, "SETTINGS", None) or setting_names(metafunc.module.NODE)
        metafunc.parametrize("setting", wanted, indirect=True, scope="module")


# What takes minutes. Workers take one file after the other, so these come first, or one of them would
# still be at it when the others have nothing left.
LONGEST = ("test_streams.py", "test_cluster_releases.py", "test_cluster_settings.py", "test_cluster_alerts.py",
           "test_cluster_zones.py", "test_cluster_networks.py")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    """Adds the marks `cluster`, `gate` and `legacy_docker`, and drops the cases that this run excludes."""
    items.sort(key=lambda item: item.path.name not in LONGEST)
    selections = {"gate": Selection("gate"), "legacy_docker": Selection("legacy_only")}
    for item in items:
        for mark, selection in selections.items():
            if f"{item.path.name}::{item.name}" in selection:
                item.add_marker(mark)
        setting = item.callspec.params.get("setting", "") if hasattr(item, "callspec") else ""
        if {"lab", "lab_of_five", "hosts"} & set(item.fixturenames) or setting.startswith("node"):
            item.add_marker(pytest.mark.cluster)
    config.hook.pytest_deselected(items=[item for item in items if is_excluded(item)])
    items[:] = [item for item in items if not is_excluded(item)]


def is_excluded(item):
    if item.config.getoption("gate") and not item.get_closest_marker("gate"):
        return True
    if toolchain.IS_CURRENT:
        return item.get_closest_marker("legacy_docker") and not item.config.getoption("all_cases")
    return item.get_closest_marker("current_docker")


def pytest_sessionfinish(session):
    if WORKER:
        session.config.workeroutput["notes"] = session.config.notes


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node):
    node.config.notes.extend(getattr(node, "workeroutput", {}).get("notes", ()))


def pytest_terminal_summary(terminalreporter, config):
    for note in config.notes:
        terminalreporter.write_line(note)


@pytest.fixture(scope="module", autouse=True)
def validated_responses():
    yield
    openapi.other_builds.clear()


@pytest.fixture(scope="session")
def note(pytestconfig):
    """Adds a line, such as a measured figure, to the end of pytest's report."""
    return pytestconfig.notes.append


@pytest.fixture(scope="session")
def workdir():
    """A short path (unix sockets allow 107 bytes), removed at the end."""
    directory = Path(tempfile.mkdtemp(prefix="drover-it-"))
    yield directory
    if not KEEP:
        shutil.rmtree(directory)


@pytest.fixture(scope="session")
def config_dir(workdir):
    """A DOCKER_CONFIG with nothing but plugins, so that the caller's own docker settings play no part."""
    directory = workdir / "docker-config"
    directory.mkdir()
    toolchain.link_plugins(directory)
    return directory


@pytest.fixture(scope="session")
def compose_v2(config_dir):
    """Compose 2 or later as a plugin of the docker CLI: `docker compose`."""
    if toolchain.IS_CURRENT:
        return ["docker", "compose"]
    folder = toolchain.CACHE / "trixie"
    done = subprocess.run(
        [REPOSITORY / "contrib/fetch-debian", "trixie", "docker-compose", folder],
        capture_output=True,
        text=True,
    )
    assert done.returncode == 0, done.stderr
    plugins = config_dir / "cli-plugins"
    plugins.mkdir()
    (plugins / "docker-compose").symlink_to(
        folder / "usr/libexec/docker/cli-plugins/docker-compose"
    )
    return ["docker", "compose"]


@pytest.fixture(scope="session")
def certs(workdir):
    return certificates.make(workdir / "certs")


@pytest.fixture(scope="session")
def engine(config_dir):
    engine = Engine(LAB_NAME)
    engine.up()
    clean(Endpoint(f"unix://{engine.socket}", config_dir), keep_label=None)
    yield engine
    if not KEEP:
        engine.down()


@pytest.fixture(scope="session")
def direct(engine, config_dir):
    """The engine itself."""
    return Endpoint(f"unix://{engine.socket}", config_dir)


@pytest.fixture(scope="session")
def droverd(engine, workdir, certs):
    """The session's daemon; at the end it must stop gracefully, with nothing amiss in its log."""
    daemon = Droverd(workdir / "session", engine.socket, certs).start()
    yield daemon
    daemon.stop()
    daemon.check_log_has_no_error()


@pytest.fixture(scope="session")
def drover(droverd, config_dir):
    """droverd on its unix socket."""
    return droverd.endpoint(config_dir)


@pytest.fixture(scope="session")
def drover_tls(droverd, config_dir):
    """droverd on TCP with TLS and a client certificate."""
    return droverd.tls_endpoint(config_dir)


@pytest.fixture(params=["unix", "tls"])
def client(request, drover, drover_tls):
    """droverd once by each transport."""
    return drover if request.param == "unix" else drover_tls


@pytest.fixture(scope="module")
def setting(request, config_dir):
    """Where a suite of another client runs: "unix", "tls", or "node2" of a cluster of three."""
    if not request.param.startswith("node"):
        client = request.getfixturevalue("drover" if request.param == "unix" else "drover_tls")
        return Setting(client, (request.getfixturevalue("direct"),))
    nodes = request.getfixturevalue("cluster")
    first = int(request.param.removeprefix("node")) - 1
    nodes = nodes[first:] + nodes[:first]
    return Setting(nodes[0].api, tuple(each.direct for each in nodes))


@pytest.fixture
def start_droverd(engine, workdir, certs, request):
    """Starts daemons of a test's own: start_droverd("--header-timeout", "1s", tls=True)."""
    started = []

    def start(*args, tls=False, engine_socket=engine.socket, log_format="json"):
        directory = Path(tempfile.mkdtemp(prefix="d", dir=workdir))
        daemon = Droverd(directory, engine_socket, certs if tls else None, args, log_format)
        started.append(daemon)
        return daemon.start()

    yield start
    stop_all(started)


@pytest.fixture(scope="module")
def sleeper(direct):
    """The name of a container that runs as long as the module's tests; they must not change it."""
    with sleeping(direct) as name:
        yield name


@pytest.fixture(scope="session")
def lab():
    """Three hosts for the tests of clusters. Their engines differ in version and in image store."""
    lab = Lab(f"{LAB_NAME}3", 3, mixed=True)
    lab.up()
    yield lab
    if not KEEP:
        lab.down()


@pytest.fixture(scope="session")
def uniform_lab():
    """Three hosts with equal engines. A module that needs them overrides the fixture `lab` with it."""
    lab = Lab(f"{LAB_NAME}e", 3)
    lab.up()
    yield lab
    if not KEEP:
        lab.down()


@pytest.fixture(scope="session")
def lab_of_five():
    """One more lab, of five hosts."""
    lab = Lab(f"{LAB_NAME}5", 5)
    lab.up()
    yield lab
    if not KEEP:
        lab.down()


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    """Three droverds that are a cluster as long as the module's tests; they must not change that."""
    with clustered(lab, workdir, config_dir) as nodes:
        yield nodes


@pytest.fixture
def one(cluster):
    return cluster[0]


@pytest.fixture
def two(cluster):
    return cluster[1]


@pytest.fixture
def third(cluster):
    return cluster[2]


@pytest.fixture
def start_node(lab, workdir, config_dir):
    """Starts droverds of a test's own on hosts: start_node(1, "--swarm-api", "off")."""
    started = []

    def start(number, *args, name=None):
        directory = Path(tempfile.mkdtemp(prefix="n", dir=workdir))
        node = Node(lab.hosts[number - 1], directory, config_dir, args, name)
        started.append(node)
        return node.start()

    yield start
    stop_all(started)


@pytest.fixture
def three(start_node):
    """A cluster of a test's own, to break."""
    nodes = [start_node(number) for number in (1, 2, 3)]
    form(nodes)
    return nodes


@pytest.fixture
def five(lab_of_five, workdir, config_dir):
    """The same of five hosts."""
    directory = Path(tempfile.mkdtemp(prefix="f", dir=workdir))
    nodes = [Node(host, directory / str(host.number), config_dir) for host in lab_of_five.hosts]
    form([each.start() for each in nodes])
    yield nodes
    stop_all(nodes)


@pytest.fixture(scope="module")
def _module_site(lab, workdir, config_dir):
    site = Site(lab, workdir, config_dir)
    yield site
    site.close(images=True)


@pytest.fixture
def site(_module_site):
    """A cluster for tests of storage. The module's tests share it until one of them breaks it."""
    if _module_site.broken or not _module_site.nodes:
        _module_site.form()
    yield _module_site
    _module_site.tidy()


@pytest.fixture
def tidy_cluster(request):
    """Removes the services, containers and networks of a test that uses the module's cluster."""
    if "cluster" not in request.fixturenames:
        yield
        return
    nodes = request.getfixturevalue("cluster")
    with cleaned(nodes):
        yield
    tidy(nodes)


@pytest.fixture(autouse=True)
def _clean_engine(request, config_dir):
    yield
    # A site cleans up through droverd, whose workers must not be removed behind its back.
    if "site" in request.fixturenames:
        return
    # By the mark: a fixture that a test has from an earlier one does not tell what it is made of.
    if not request.node.get_closest_marker("cluster"):
        clean(request.getfixturevalue("direct"))
        return
    for name in ("lab", "lab_of_five"):
        if name == "lab_of_five" and name not in request.fixturenames:
            continue
        for host in request.getfixturevalue(name).hosts:
            clean(Endpoint(f"unix://{host.socket}", config_dir))
