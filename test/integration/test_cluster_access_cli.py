"""The commands of `docker drover` for users, environments and credentials, as people type them.

The first node is in the environment default, and the second one in prod. The providers are real servers. The browser
and ssh are stand-ins.
"""

import html
import itertools
import json
import re
import subprocess
import time
import urllib.request
from pathlib import Path
from types import SimpleNamespace

import docker
import pytest
from conftest import KEEP, LAB_NAME

from harness import access, identity_servers, plugin
from harness.access import Web
from harness.cluster import Lab, await_agreement, await_voters, clustered, lose
from harness.droverd import BINARY
from harness.engine import REPOSITORY, wait_until
from harness.laptop import Laptop

PASSWORD, NEW_PASSWORD = "the first password", "a second pässword"
numbers = itertools.count()


@pytest.fixture(scope="module")
def lab():
    """A lab of its own, because a node loses its images when it moves to another environment."""
    lab = Lab(f"{LAB_NAME}u", 2)
    lab.up()
    yield lab
    if not KEEP:
        lab.down()


@pytest.fixture(scope="module")
def nodes(lab, workdir, config_dir):
    accounts = ("--listen", "unix:///run/drover-user.sock?mode=0666&auth=peer")
    with clustered(lab, workdir, config_dir, *access.ACCESS_ARGS, *accounts) as nodes:
        await_voters(nodes)
        assert plugin.drover(nodes[0], "env", "create", "prod") == "prod"
        access.move(nodes, nodes[1], "prod")
        yield nodes


@pytest.fixture(autouse=True)
def _in_the_lab(nodes):
    with access.network_of(nodes[0].host):
        yield


@pytest.fixture
def root(nodes):
    """Runs commands on the first node's admin socket."""
    return SimpleNamespace(**{name: lambda *args, _name=name, **options: getattr(plugin, _name)(
        nodes[0], *map(str, args), **options) for name in ("drover", "error", "rows", "run")})


@pytest.fixture
def laptop(workdir):
    return Laptop(workdir)


@pytest.fixture
def server(root):
    """The arguments of `login` that name the cluster."""
    me = root.rows("whoami")[0]
    return me["WebURL"], "--ca-hash", me["CAHash"]


@pytest.fixture(scope="module")
def lan(lab, workdir):
    (workdir / "login").mkdir()
    return identity_servers.Lan(lab, workdir / "login")


@pytest.fixture
def provider(root):
    """Adds the provider corp for this test."""
    yield lambda kind, settings: root.run("provider", "create", "corp", "--file", "-",
                                          input=json.dumps({"type": kind, **settings}).encode())
    root.drover("provider", "rm", "--force", "corp")


def unique(prefix):
    return f"{prefix}{next(numbers)}"


def new_user(root, **roles):
    name = root.drover("user", "create", unique("user"), "--password-stdin", input=PASSWORD.encode())
    for environment, role in roles.items():
        root.drover("member", "add", f"user:{name}", "--env", environment, "--role", role)
    return name


def exported(text):
    """Returns the variables that the printed shell command sets."""
    command = re.search("export .*", text)[0]
    lines = subprocess.run(["/bin/sh", "-c", f"{command}; /usr/bin/env"], env={}, capture_output=True, text=True).stdout
    return dict(line.split("=", 1) for line in lines.splitlines() if line.startswith("DOCKER_"))


def converse(terminal, *steps, end):
    """Types each reply after its prompt, and returns what was on the screen."""
    screen = b""
    for prompt, reply in steps:
        screen += terminal.expect(prompt.encode(), 60)
        terminal.type(reply.encode() + b"\n")
    screen += terminal.expect(end.encode(), 60)
    assert terminal.wait(60) == 0
    return screen.decode()


def test_the_first_run(nodes, root, workdir):
    anna, ben = Laptop(workdir), Laptop(workdir)
    link = root.drover("user", "create", "anna", "--admin")
    out, err = anna.login(link, password=PASSWORD)
    assert out.split() == anna.contexts() == ["drover-default", "drover-prod"]
    assert "Logged in as anna" in err and "docker context use drover-default" in err
    anna.login(link, password=NEW_PASSWORD, status=1)
    anna.use("drover-prod")
    assert anna.whoami().items() >= {"Name": "anna", "Environment": "prod", "Role": "admin"}.items()

    invitation = anna.docker("drover", "invite", "create", "--role", "member")
    assert re.search(r"prod +member +anna", anna.docker("drover", "invite", "ls"))
    with ben.terminal("drover", "login", invitation) as terminal:
        screen = converse(terminal, ("existing one): ", "ben"), ("Password for ben: ", PASSWORD),
                          ("Repeat the password: ", PASSWORD), end="docker context use drover-prod")
    assert "invited to prod with the role member" in screen and PASSWORD not in screen
    assert anna.docker("drover", "invite", "ls", "-q") == ""

    nodes[0].direct.docker("save", "--output", str(ben.home / "image.tar"), "busybox")
    ben.docker("--context", "drover-prod", "load", "--input", "image.tar")
    assert ben.docker("--context", "drover-prod", "run", "--name", "hello", "busybox", "echo", "hi") == "hi"
    assert nodes[1].has("hello")
    ben.use("drover-prod")
    assert re.search(r"User: +ben\nEnvironment: +prod\nRole: +member\n", ben.docker("drover", "whoami"))
    assert ben.docker("drover", "logs").endswith("| hi")
    assert ben.docker("drover", "env", "ls", "-q") == "prod"
    assert "admin" in ben.error("drover", "user", "ls")
    assert "owner" in ben.error("drover", "invite", "create", "--role", "owner")

    # An admin's header applies to the plugin, as does the one in config.json.
    header = {"DOCKER_CUSTOM_HEADERS": "X-Other=1,Drover-Environment=prod"}
    assert root.drover("logs", env=header).endswith("| hi") and "no container matches" in root.error("logs")
    assert root.rows("whoami", "--env", "default", env=header)[0]["Environment"] == "default"
    assert "NAME=VALUE" in root.error("whoami", env={"DOCKER_CUSTOM_HEADERS": "prod"})
    config = anna.home / "config.json"
    config.write_text(json.dumps(json.loads(config.read_text()) | {"HttpHeaders": {"Drover-Environment": "default"}}))
    assert anna.whoami()["Environment"] == "default"

    anna.docker("drover", "member", "rm", "user:ben", "--env", "prod")
    assert "no role" in ben.error("ps")
    nodes[1].docker("rm", "hello")


def test_passwd_ends_the_login_and_login_renews_it(root, laptop, server):
    name = new_user(root, default="viewer")
    assert "wrong" in laptop.login(*server, "--user", name, password=NEW_PASSWORD, status=1)[1]
    laptop.login(*server, "--user", name, password=PASSWORD)
    laptop.use("drover-default")
    with laptop.terminal("drover", "passwd") as terminal:
        screen = converse(terminal, ("Current password: ", PASSWORD), ("New password: ", NEW_PASSWORD),
                          ("Repeat the password: ", NEW_PASSWORD), end="docker drover login")
    assert PASSWORD not in screen and NEW_PASSWORD not in screen
    assert "revoked" in laptop.error("ps")
    with laptop.terminal("drover", "login") as terminal:
        converse(terminal, (f"Password for {name}: ", NEW_PASSWORD), end="drover-default")
    laptop.docker("ps")
    laptop.docker("drover", "passwd", "--password-stdin", input=f"{NEW_PASSWORD}\n{PASSWORD}\n")
    assert "context use" not in laptop.login(password=PASSWORD)[1]
    assert laptop.contexts() == ["drover-default"] and laptop.whoami()["Name"] == name

    with laptop.terminal("drover", "passwd") as terminal:
        for prompt, reply in ((b"Current password: ", PASSWORD), (b"New password: ", "a"), (b"Repeat the ", "b")):
            terminal.expect(prompt)
            terminal.type(reply.encode() + b"\n")
        terminal.expect(b"do not match")
    assert "no password" in root.error("passwd")


def test_logout_revokes_and_removes_only_what_login_made(root, laptop, server):
    name = new_user(root, default="viewer", prod="viewer")
    laptop.docker("context", "create", "drover-prod", "--docker", f"host={laptop.variables['DOCKER_HOST']}")
    before = laptop.docker("context", "inspect", "drover-prod")
    laptop.login(*server, "--user", name, password=PASSWORD)
    assert laptop.contexts() == ["drover-default", "drover-prod", "drover-prod-2"]
    laptop.docker("context", "export", "drover-prod-2", "copy")
    laptop.docker("--context", "drover-default", "drover", "api", "-X", "POST", "/drover/access/logout")

    out, err = laptop.run("--context", "drover-prod-2", "drover", "logout")
    assert out.split() == ["drover-default", "drover-prod-2"] and "already refuses drover-default" in err
    assert laptop.contexts() == ["drover-prod"] and laptop.docker("context", "inspect", "drover-prod") == before
    laptop.docker("context", "import", "copy", "copy")
    assert "revoked" in laptop.error("--context", "copy", "ps")
    assert "not from a login" in root.error("logout")


def test_login_writes_files_with_safe_modes(root, laptop, server):
    login = (*server, "--user", new_user(root, default="viewer", prod="operator"), "--out")
    laptop.login(*login, "all", password=PASSWORD)
    assert sorted(each.parent.name for each in laptop.home.glob("all/*/key.pem")) == ["default", "prod"]
    for _ in range(2):
        files = exported(laptop.login(*login, "it's prod", "--env", "prod", password=PASSWORD)[1])
    directory = Path(files["DOCKER_CERT_PATH"])
    modes = {each.name: each.stat().st_mode & 0o777 for each in (directory, *directory.iterdir())}
    assert modes == {"it's prod": 0o700, "ca.pem": 0o600, "cert.pem": 0o600, "key.pem": 0o600}
    assert laptop.whoami(env=files)["Role"] == "operator" and laptop.contexts() == []
    laptop.docker("drover", "logout", env=files)
    assert "revoked" in laptop.error("ps", env=files)

    (laptop.home / "key.pem").write_text("another key")
    assert "choose another directory" in laptop.login(*login, ".", password=PASSWORD, status=1)[1]
    assert (laptop.home / "key.pem").read_text() == "another key"


def test_login_reports_mistakes(nodes, root, laptop, server):
    url, name = server[0], new_user(root, default="viewer")
    for args, status, message in (
        ((url, "--ca-hash", "0" * 64), 1, "not a node of the cluster"),
        ((url,), 1, server[2]),
        ((url, "--ca-hash", "abc"), 2, "64 hexadecimal digits"),
        ((url.replace("https", "http"),), 2, "https://"),
        ((f"{url}/drover/ui/invitation#token=abc",), 2, "incomplete"),
        ((f"{nodes[0].host.address}:9",), 1, "Connection refused"),
        ((f"{nodes[0].host.address}:{access.TLS_PORT}", *server[1:]), 1, "web_listen"),
        ((*server, "--provider", "nothing"), 1, "no such provider"),
        ((*server, "--env", "prod"), 1, "has no role"),
        ((), 2, "give a URL"),
    ):
        assert message in laptop.login(*args, "--user", name, password=PASSWORD, status=status)[1]
    assert "--password-stdin" in laptop.error("drover", "login", *server, "--user", name, status=2)
    assert laptop.contexts() == []


def test_an_existing_user_accepts_an_invitation(root, laptop):
    name = new_user(root, default="viewer")
    revoked = root.rows("invite", "create", "--env", "prod", "--role", "owner")[0]
    root.drover("invite", "rm", revoked["ID"][:12])
    laptop.login(revoked["Link"], "--user", name, password=PASSWORD, status=1)
    link = root.drover("invite", "create", "--env", "prod", "--role", "operator", "--valid-for", "1h")
    laptop.login(link, "--user", name, password=NEW_PASSWORD, status=1)
    assert "another environment" in laptop.login(link, "--user", unique("eve"), "--env", "default", password=PASSWORD,
                                                 status=1)[1]
    laptop.login(link, "--user", name, password=PASSWORD)
    assert laptop.whoami("drover-prod")["Role"] == "operator"


def test_users_are_disabled_reset_and_removed(root, laptop, server):
    name = new_user(root, prod="member")
    laptop.login(*server, "--user", name, password=PASSWORD)
    laptop.use("drover-prod")
    root.drover("user", "disable", name)
    assert re.search(f"{name} +disabled +prod=member", root.drover("user", "ls"))
    laptop.error("ps")
    laptop.login(password=PASSWORD, status=1)
    root.drover("user", "enable", name)
    assert re.search("Status: +enabled", root.drover("user", "inspect", name))
    laptop.login(password=PASSWORD)
    laptop.login(root.drover("user", "reset", name), password=NEW_PASSWORD)
    laptop.docker("ps")
    assert "canceled" in root.error("user", "rm", name)
    out, err = root.run("user", "rm", "--force", "nobody", name, status=1)
    assert out.split() == [name] and "nobody" in err
    assert name not in root.drover("user", "ls", "-q").split()


def test_what_a_removed_user_has_granted_is_shown_and_revoked(nodes, root):
    one, name, twin, robot = nodes[0], unique("leaver"), unique("twin"), unique("robot")
    owner, colleague = access.user(one, name, "owner"), access.user(one, unique("stayer"), "owner")
    link = access.create(owner, "invitations", Environment="default", Role="owner")["Link"]
    invited = Web(one).session(Web(one).post("/drover/login/invitation", {
        "Invitation": re.search("token=([0-9a-f]+)", link)[1], "User": twin, "Password": PASSWORD}))
    # The new binding replaces the one that names the inviter.
    assert Web(one, invited.headers | {"Origin": invited.origin}).post(
        "/drover/access/members", {"Subject": f"user:{twin}", "Role": "owner"}).status == 201
    access.create(colleague, "accounts", Name=robot, Role="member", Environment="default")
    token = access.create(owner, "credentials", Account=robot, Token=True)["Token"]
    program, other = Web(one, {"Authorization": f"Bearer {token}"}), access.token(one, robot)
    hook = owner.post("/drover/webhooks", {"Action": "update"}).json()["ID"]

    _, warning = root.run("user", "rm", "--force", name)
    assert all(each in warning for each in (f"user:{twin}", f"user:{robot}", hook, f"user grants --revoke {name}"))
    assert [each["Kind"] for each in root.rows("user", "grants", name)] == ["role", "credential", "webhook"]
    assert "canceled" in root.error("user", "grants", "--revoke", name)
    assert [each.get("/info").status for each in (invited, program)] == [200, 200]
    root.drover("user", "grants", "--revoke", "--force", name)
    assert [each.get("/info").status for each in (invited, program, other, colleague)] == [403, 403, 200, 200]
    assert one.api.get("/drover/webhooks").json() == []
    assert "No such user" in root.error("user", "grants", name)


def test_an_owner_gives_a_service_account_files_and_a_token(nodes, root, laptop, server, monkeypatch):
    laptop.login(*server, "--user", new_user(root, prod="owner"), password=PASSWORD)
    laptop.use("drover-prod")
    laptop.docker("drover", "account", "create", "ci", "--role", "member")
    assert re.search("ci +prod +member", laptop.docker("drover", "account", "ls"))
    files = exported(laptop.run("drover", "credential", "create", "--account", "ci", "--out", "ci")[1])
    for name in ("REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("no_proxy", "*")
    library = docker.from_env(environment=files, version="auto")
    library.volumes.create("by-ci")
    assert "by-ci" in laptop.docker("volume", "ls", "-q") and "by-ci" not in nodes[0].docker("volume", "ls", "-q")
    library.volumes.get("by-ci").remove()
    laptop.docker("drover", "credential", "revoke", "--file", "ci/cert.pem")
    assert "revoked" in laptop.error("ps", env=files)
    library.close()

    token = laptop.docker("drover", "credential", "create", "--account", "ci", "--token")
    script = Web(nodes[0], {"Authorization": f"Bearer {token}"})
    assert script.get("/containers/json").status == 200
    row = laptop.docker("drover", "credential", "ls").splitlines()[1].split()
    assert row[1:4] == ["token", "ci", "prod"]
    laptop.docker("drover", "credential", "revoke", row[0])
    assert script.get("/containers/json").status == 403
    assert "No such credential" in laptop.error("drover", "credential", "revoke", "abc")

    laptop.docker("drover", "registry", "add", "registry.test:5000", "-u", "ci", "--password-stdin", input=PASSWORD)
    listed = laptop.docker("drover", "registry", "ls", "--format", "json")
    assert json.loads(listed)["Environment"] == "prod" and PASSWORD not in listed
    assert "default has no credentials" in root.error("registry", "rm", "registry.test:5000")
    laptop.docker("drover", "registry", "rm", "registry.test:5000")
    laptop.docker("drover", "account", "rm", "--force", "ci")
    assert laptop.docker("drover", "registry", "ls", "-q") == laptop.docker("drover", "account", "ls", "-q") == ""


def test_an_expired_certificate_is_reported_as_such(root, laptop):
    name = new_user(root, default="viewer")
    _, hint = root.run("credential", "create", "--user", name, "--valid-for", "1s", "--out", laptop.home / "short")
    files = exported(hint)
    time.sleep(2)
    for command in (("ps",), ("run", "busybox"), ("drover", "whoami")):
        assert "expired" in laptop.error(*command, env=files, status=None)


def test_an_admin_certificate_is_revoked_by_its_file(nodes, root, laptop):
    directory = laptop.home / "admin"
    subprocess.run([BINARY, "client-cert", "--host", nodes[0].api.host, "--out", directory], check=True)
    files = {"DOCKER_HOST": f"tcp://{nodes[0].host.address}:{access.TLS_PORT}", "DOCKER_TLS_VERIFY": "1",
             "DOCKER_CERT_PATH": str(directory)}
    assert "not from a login" in laptop.error("drover", "logout", env=files)
    assert laptop.whoami(env=files)["Role"] == "admin"
    assert "CA's certificate" in root.error("credential", "revoke", "--file", directory / "ca.pem")
    assert "no certificate" in root.error("credential", "revoke", "--file", directory / "key.pem")
    root.drover("credential", "revoke", "--file", directory / "cert.pem")
    assert "revoked" in laptop.error("ps", env=files)


def test_environments_are_changed_and_removed(root):
    assert "can become root" in root.error("env", "create", "stage", "--allow", "build")
    root.drover("env", "create", "stage", "-f", "--allow", "build", "--limit", "data=8MiB", "--require-majority")
    root.drover("env", "update", "stage", "--allow", "bind=/srv:ro", "--disallow", "build", "--limit", "services=3")
    details = root.drover("env", "inspect", "stage")
    assert re.search("Allowed: +bind=/srv:ro\nLimits: .*services=3, .*data=8MiB\nRequires majority: +yes", details)
    assert not root.rows("env", "update", "stage", "--no-require-majority")[0]["RequireMajority"]
    assert "nonsense" in root.error("env", "update", "stage", "--allow", "nonsense")
    assert root.drover("member", "add", "unix-group:ops", "--env", "stage", "--role", "viewer").endswith("in stage")
    root.drover("member", "rm", root.drover("member", "ls", "--env", "stage").splitlines()[1].split()[0])
    assert root.drover("member", "ls", "--env", "stage", "-q") == ""
    root.error("env", "rm", "--force", "prod")
    root.drover("env", "rm", "--force", "stage")
    assert sorted(root.drover("env", "ls", "-q").split()) == ["default", "prod"]


@pytest.mark.current_docker
def test_completion_offers_environments_and_roles(nodes):
    def offered(*words):
        return plugin.with_plugin(nodes[0].api).docker("__completeNoDesc", "drover", *words).split()

    assert offered("member", "add", "--env", "p")[0] == "prod"
    assert offered("member", "add", "--role", "ow")[0] == "owner"


def test_a_unix_account_uses_the_plugin_locally_and_over_ssh(nodes, root, laptop):
    socket = f"/proc/{nodes[0].host.holder()}/root/run/drover-user.sock"
    root.drover("member", "add", "unix:root", "--env", "prod", "--role", "viewer")
    laptop.install("ssh", f"#!/bin/sh\nDOCKER_HOST=unix://{socket} exec docker system dial-stdio\n")
    for name, host in {"local": f"unix://{socket}", "remote": "ssh://root@node"}.items():
        laptop.docker("context", "create", name, "--docker", f"host={host}")
        assert laptop.whoami(name)["Role"] == "none"
        prod = {"DOCKER_CUSTOM_HEADERS": "Drover-Environment=prod"}
        assert laptop.whoami(name, env=prod)["Role"] == "viewer"
        laptop.docker("--context", name, "drover", "volume", "ls", env=prod)
        assert "owner" in laptop.error("--context", name, "drover", "member", "ls", "--env", "prod")


def test_login_with_ldap(root, laptop, server, lan, provider):
    with identity_servers.open_ldap(lan) as directory:
        directory.add_user("carl")
        provider("ldap", directory.settings)
        root.drover("member", "add", "user:corp/carl", "--role", "viewer")
        assert re.search("corp +ldap +ldaps?://", root.drover("provider", "ls"))
        root.drover("provider", "update", "corp", "--file", "-", input=json.dumps(
            {"type": "ldap"} | {k: v for k, v in directory.settings.items() if k != "bind_password"}).encode())
        assert re.search("Roles: +default=viewer", root.drover("provider", "test", "corp", "--user", "carl"))
        assert "--provider" in laptop.login(*server, password=PASSWORD, status=2)[1]
        with laptop.terminal("drover", "login", *server) as terminal:
            converse(terminal, ("Sign in with (", "corp"), ("User name: ", "carl"),
                     ("Password for carl: ", identity_servers.PASSWORD), end="drover-default")
        laptop.use("drover-default")
        laptop.login(password=identity_servers.PASSWORD)
        assert re.search("Name: +corp/carl", root.drover("user", "inspect", laptop.whoami()["Name"]))


def test_login_with_oidc(nodes, root, laptop, server, lan, provider):
    def callback(url, account):
        return Web(nodes[0]).get(oidc.authorize(url, account).removeprefix(server[0]))

    def browse(*args, account, end):
        opened = laptop.home / "opened.html"
        opened.unlink(missing_ok=True)
        with laptop.terminal("drover", "login", *args) as terminal:
            wait_until(opened.exists, 60, what="the browser")
            url = html.unescape(re.search('url=(.*)"', opened.read_text())[1])
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                    callback(url, account).header("Location")) as page:
                assert b"close this tab" in page.read()
            terminal.expect(end, 60)
            return terminal.wait(60)

    with identity_servers.oidc_provider(lan, [f"{server[0]}/drover/login/callback"]) as oidc:
        oidc.set_account("1", preferred_username="dora")
        assert f"{server[0]}/drover/login/callback" in provider("oidc", oidc.settings)[1]
        link = root.drover("invite", "create", "--env", "prod", "--role", "member")
        laptop.install("xdg-open", '#!/bin/sh\ncp "$1" ~/opening && mv ~/opening ~/opened.html\n')
        laptop.variables["DISPLAY"] = "stand-in"
        assert browse(link, "--provider", "corp", account="", end=b"the sign-in failed") == 1
        assert browse(link, "--provider", "corp", account="1", end=b"drover-prod") == 0
        laptop.use("drover-prod")
        first = laptop.whoami()
        assert (first["Name"], first["Role"]) == ("corp/dora", "member")

        with laptop.terminal("drover", "login", "--no-browser") as terminal:
            url = re.search(rb"https://\S+", terminal.expect(b"Paste the code", 60))[0].decode()
            code = max(callback(url, "1").body.decode().split(), key=len)
            converse(terminal, ("shows: ", code), end="Logged in as corp/dora")
        assert laptop.whoami()["Credential"]["ID"] != first["Credential"]["ID"]


def test_login_trusts_tls_cert_through_the_system(nodes, root, laptop):
    own, node = laptop.home / "own", nodes[0]
    subprocess.run([REPOSITORY / "contrib/make-certs", own, node.host.address], check=True, capture_output=True)
    link, before = root.drover("invite", "create", "--role", "viewer"), node.command

    def restart(command):
        node.stop()
        node.command = command
        node.start()
        await_agreement(nodes, 30)

    restart([*before, "--tls-cert", own / "server-cert.pem", "--tls-key", own / "server-key.pem"])
    try:
        assert "cannot verify" in laptop.login(link, "--user", "emil", password=PASSWORD, status=1)[1]
        laptop.login(link, "--user", "emil", password=PASSWORD, env={"SSL_CERT_FILE": str(own / "ca.pem")})
        assert laptop.whoami("drover-default")["Name"] == "emil"
    finally:
        restart(before)


def test_a_revocation_names_the_nodes_that_it_did_not_reach(nodes, root):
    name = new_user(root, default="viewer")
    lose(nodes[1], nodes)
    try:
        assert f"unreachable: {nodes[1].name}" in root.error("user", "disable", name)
    finally:
        nodes[1].start()
        await_agreement(nodes, 30)
