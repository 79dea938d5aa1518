"""Sign-in with local passwords and providers, and invitations.

OpenLDAP, Samba and oidc-provider are real servers. GitHub and the issuer of faulty tokens are mocks.
"""

import hashlib
import itertools
import json
import secrets
import signal
import socket
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

import pytest

from harness import access, identity_mocks, identity_servers, plugin
from harness.access import Web, create
from harness.cluster import await_agreement, await_voters, clustered
from harness.engine import wait_until
from harness.identity_servers import BIND_PASSWORD, CLIENT_SECRET, PASSWORD
from harness.stacks import plan

ACCESS = "/drover/access"
WRONG = "the user name or the password is wrong"
numbers = itertools.count()


@pytest.fixture(scope="module")
def nodes(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, *access.ACCESS_ARGS) as nodes:
        await_voters(nodes)
        yield nodes
        for node in nodes:
            files = (each for each in (node.directory / "state/audit").rglob("*") if each.is_file())
            written = node.log() + "".join(each.read_text(errors="replace") for each in files)
            assert not any(each in written for each in (PASSWORD, BIND_PASSWORD, CLIENT_SECRET))


@pytest.fixture(scope="module")
def admin(nodes):
    return nodes[0].api


@pytest.fixture(scope="module")
def lan(lab, workdir):
    (workdir / "signin").mkdir()
    return identity_servers.Lan(lab, workdir / "signin")


@pytest.fixture(scope="module")
def slapd(lan):
    with identity_servers.open_ldap(lan) as server:
        yield server


@pytest.fixture(scope="module")
def samba(lan):
    with identity_servers.active_directory(lan) as server:
        yield server


@pytest.fixture(scope="module")
def oidc(lan, nodes):
    with identity_servers.oidc_provider(lan, [f"{Web(each).origin}/drover/login/callback" for each in nodes]) as server:
        yield server


@pytest.fixture(scope="module")
def github(lan):
    with identity_mocks.GitHub(lan) as mock:
        yield mock


@pytest.fixture(scope="module")
def faulty(lan):
    with identity_mocks.FaultyIssuer(lan) as mock:
        yield mock


@pytest.fixture
def provider(admin):
    """Adds a provider for this test, and returns its name."""
    names = []

    def add(kind, server, **changes):
        names.append(unique(kind))
        create(admin, "providers", Name=names[-1], Type=kind, Settings=server.settings | changes)
        return names[-1]

    yield add
    for name in names:
        admin.call("DELETE", f"{ACCESS}/providers/{name}")


def unique(prefix):
    return f"{prefix}{next(numbers)}"


def refused(response, status, words):
    assert (response.status, words in response.json()["message"]) == (status, True), response.body
    assert not response.header("Set-Cookie")


def bind(admin, subject, role="member"):
    return create(admin, "members", Subject=subject, Role=role, Environment="default")


def local_user(admin, role="member"):
    name = create(admin, "users", Name=unique("anna"), Password=PASSWORD)["Name"]
    return name, bind(admin, f"user:{name}", role)


def with_password(node, user, password=PASSWORD, **more):
    return Web(node).post("/drover/login/password", {"User": user, "Password": password, **more})


def session(node, user, password=PASSWORD, **more):
    return Web(node).session(with_password(node, user, password, **more))


def whoami(client):
    """Returns the name and the role, or the status of a refusal."""
    response = client.get(f"{ACCESS}/whoami")
    return (response.json()["Name"], response.json()["Role"]) if response.status == 200 else response.status


def token_of(link):
    return dict(parse_qsl(urlsplit(link).fragment))["token"]


def invite(client, role="member", **more):
    invitation = create(client, "invitations", Environment="default", Role=role, **more)
    return invitation["ID"], token_of(invitation["Link"])


def accept(node, token, **more):
    return Web(node).post("/drover/login/invitation", {"Invitation": token, **more})


def audit(admin):
    return [json.loads(line) for line in admin.get("/drover/audit?limit=1000").body.splitlines()]


def start(node, name, verifier="verifier", target="ui"):
    challenge = hashlib.sha256(verifier.encode()).hexdigest()
    return Web(node).post("/drover/login/start", {"Provider": name, "Challenge": challenge, "Return": target})


def callback_path(node, server, name, account, verifier="verifier", target="ui"):
    started = start(node, name, verifier, target)
    assert started.status == 200, started.body
    url = server.authorize(started.json()["URL"], account)
    assert url.startswith(f"{Web(node).origin}/drover/login/callback?")
    return url.removeprefix(Web(node).origin)


def finish(node, code, verifier="verifier", **more):
    return Web(node).post("/drover/login/finish", {"Code": code, "Verifier": verifier, **more})


def with_oauth(nodes, server, name, account, **more):
    """Each of the three steps goes to another node; the last one to the first node."""
    verifier = secrets.token_hex(32)
    location = Web(nodes[2]).get(callback_path(nodes[1], server, name, account, verifier)).header("Location")
    assert location.startswith("/drover/ui/login#code="), location
    return finish(nodes[0], location.partition("=")[2], verifier, **more)


def oauth_user(nodes, *args, **more):
    return whoami(Web(nodes[0]).session(with_oauth(nodes, *args, **more)))


def timed(call):
    began = time.monotonic()
    return call(), time.monotonic() - began


# ---- Local passwords


def test_a_password_gives_a_session_or_certificates_on_any_node(nodes, admin):
    assert Web(nodes[1]).get("/drover/login").json()["Providers"] == [{"Name": "local", "Type": "local"}]
    name, _ = local_user(admin)
    assert whoami(session(nodes[1], name.upper())) == (name, "member")
    key, request = access.key_and_request()
    (issued,) = with_password(nodes[2], name, CSR=request).json()["Certificates"]
    assert whoami(access.with_certificate(nodes[0], key, issued)) == (name, "member")
    refused(with_password(nodes[2], name, CSR=request, Environment="prod"), 403, "no role")
    refused(with_password(nodes[2], name, CSR="nonsense"), 400, "CSR")
    assert any(each.get("User") == name and each.get("Credential") == issued["ID"] and each.get("Status") == 200
               and each["Action"] == "login.finish" for each in audit(admin))


def test_an_unknown_name_is_refused_like_a_wrong_password_and_is_not_logged(nodes, admin):
    name, _ = local_user(admin)
    times = {name: [], "typed-by-mistake": []}
    for password, user in itertools.product(("", "wrong", PASSWORD + " "), times):
        response, seconds = timed(lambda: with_password(nodes[0], user, password))
        refused(response, 403, WRONG)
        times[user].append(seconds)
    assert min(times["typed-by-mistake"]) > min(times[name]) / 4
    entries = audit(admin)
    assert any(each.get("User") == name and each["Decision"] == "denied" for each in entries)
    assert "typed-by-mistake" not in json.dumps(entries) + nodes[0].log()


def test_wrong_passwords_delay_one_name_at_one_address(nodes, admin):
    (name, _), (other, _) = local_user(admin), local_user(admin)
    responses = []
    while not responses or responses[-1].status == 403:
        responses.append(with_password(nodes[1], name, "wrong"))
    assert len(responses) > 5
    refused(responses[-1], 429, "try again in")
    assert int(responses[-1].header("Retry-After")) >= 1
    assert with_password(nodes[1], other).status == 200
    wait_until(lambda: with_password(nodes[1], name).status == 200, 30, every=0.3)


def test_bad_requests_are_refused(nodes, admin):
    for body, status, words in [
        ({"Name": "short", "Password": "eleven char"}, 400, "12 to"),
        ({"Name": "short", "Password": "ü" * 11}, 400, "12 to"),
        ({"Name": "empty", "Password": ""}, 400, "12 to"),
        ({"Name": "Not/Valid"}, 400, "lower case"),
        ({"Name": "typo", "Admn": True}, 400, "Admn"),
        ({"Name": local_user(admin)[0]}, 409, "exists"),
    ]:
        refused(admin.post(f"{ACCESS}/users", body), status, words)
    refused(with_password(nodes[0], "a", Provider="nowhere"), 400, "Provider")
    refused(with_password(nodes[0], ["a"]), 400, "User")
    assert with_password(nodes[0], "a", "x" * 40_000).status in (400, 413)
    without = create(admin, "users", Name=unique("unset"))["Name"]
    refused(with_password(nodes[0], without, ""), 403, WRONG)


def test_a_new_password_ends_all_credentials(nodes, admin):
    name, _ = local_user(admin)
    first, second = session(nodes[0], name), session(nodes[1], name)
    refused(first.post(f"{ACCESS}/password", {"Current": "wrong", "New": "a" * 12}), 403, "wrong")
    assert first.post(f"{ACCESS}/password", {"Current": PASSWORD, "New": "a" * 12}).json() == {"Unreachable": []}
    assert (whoami(first), whoami(second)) == (401, 401)
    refused(with_password(nodes[2], name), 403, WRONG)
    third = session(nodes[2], name, "a" * 12)

    stale, fresh = (token_of(admin.post(f"{ACCESS}/users/{name}/reset", {}).json()["Link"]) for _ in range(2))
    assert whoami(third) == 401
    refused(with_password(nodes[2], name, "a" * 12), 403, WRONG)
    refused(accept(nodes[1], stale, Password=PASSWORD), 403, "not valid")
    assert accept(nodes[1], fresh).json()["User"] == name
    assert whoami(Web(nodes[1]).session(accept(nodes[1], fresh, Password=PASSWORD))) == (name, "member")
    refused(accept(nodes[1], fresh, Password="b" * 12), 403, "not valid")


def test_a_disabled_user_cannot_sign_in_even_after_a_reset(nodes, admin):
    name, _ = local_user(admin)
    assert admin.post(f"{ACCESS}/users/{name}/update", {"Disabled": True}).status == 200
    refused(with_password(nodes[1], name), 403, "disabled")
    assert admin.post(f"{ACCESS}/users/{name}/reset", {"Password": "c" * 12}).status == 200
    refused(with_password(nodes[1], name, "c" * 12), 403, "disabled")
    assert admin.post(f"{ACCESS}/users/{name}/update", {"Disabled": False}).status == 200
    assert whoami(session(nodes[1], name, "c" * 12)) == (name, "member")


# ---- Invitations


def test_local_passwords_can_be_turned_off(nodes, admin):
    (name, _), node = local_user(admin), nodes[2]
    usual = node.command
    node.stop()
    node.command = [*usual, "--local-passwords=off"]
    try:
        node.start()
        await_agreement(nodes)
        assert Web(node).get("/drover/login").json()["Providers"] == []
        refused(with_password(node, name), 403, "local_passwords")
        refused(accept(node, invite(admin)[1], User=unique("twin"), Password=PASSWORD), 403, "local_passwords")
        assert "local_passwords differs" in plugin.drover(nodes[0], "doctor", "--no-containers", status=None)
    finally:
        node.stop()
        node.command = usual
        node.start()
        await_agreement(nodes)
    assert with_password(node, name).status == 200


def test_an_invitation_raced_through_two_nodes_works_once(nodes, admin):
    identifier, token = invite(admin, "operator")
    assert accept(nodes[1], token).json()["Role"] == "operator"
    assert token not in admin.get(f"{ACCESS}/invitations").body.decode()
    refused(accept(nodes[1], token, User=local_user(admin)[0], Password=PASSWORD), 409, "exists")
    refused(accept(nodes[1], token, User=unique("typo"), Password=PASSWORD, Environment="prdo"), 404, "prdo")
    names = [unique("racer") for _ in range(4)]
    with ThreadPoolExecutor(4) as pool:
        responses = pool.map(lambda node, name: accept(node, token, User=name, Password=PASSWORD), nodes[1:] * 2, names)
    statuses = dict(zip(names, (each.status for each in responses)))
    assert sorted(statuses.values()) == [200, 403, 403, 403]
    winner = min(statuses, key=statuses.get)
    assert [each["Name"] for each in admin.get(f"{ACCESS}/users").json() if each["Name"] in names] == [winner]
    assert whoami(session(nodes[0], winner)) == (winner, "operator")
    assert any(each["Action"] == "invitation.use" and (each["User"], each["Target"]) == (winner, identifier)
               for each in audit(admin))
    assert token not in json.dumps(audit(admin))


def test_an_invitation_ends_with_its_revocation_its_time_and_the_role_of_its_sender(nodes, admin):
    name, binding = local_user(admin, "owner")
    owner = session(nodes[1], name)
    refused(owner.post(f"{ACCESS}/invitations", {"Role": "admin"}), 403, "own role")
    refused(owner.post(f"{ACCESS}/invitations", {"Role": "viewer", "ValidFor": "1y"}), 400, "ValidFor")
    assert session(nodes[1], local_user(admin)[0]).post(f"{ACCESS}/invitations", {"Role": "viewer"}).status == 403
    foreign = create(admin, "invitations", Role="admin")["ID"]
    revoked, orphaned = invite(owner), invite(owner, "owner")
    listed = {each["ID"] for each in owner.get(f"{ACCESS}/invitations").json()}
    assert {revoked[0], orphaned[0]} <= listed and foreign not in listed
    refused(owner.call("DELETE", f"{ACCESS}/invitations/{foreign}"), 404, "no such")

    assert owner.call("DELETE", f"{ACCESS}/invitations/{revoked[0]}").json() == {"Unreachable": []}
    refused(accept(nodes[2], revoked[1]), 403, "revoked")
    assert accept(nodes[2], orphaned[1]).status == 200
    assert admin.call("DELETE", f"{ACCESS}/members/{binding['ID']}").status == 200
    refused(accept(nodes[2], orphaned[1], User="late", Password=PASSWORD), 403, "not valid")
    expired = invite(admin, ValidFor="1s")
    wait_until(lambda: admin.get(f"{ACCESS}/invitations/{expired[0]}").status == 404, 30, what="the collection")
    refused(accept(nodes[2], expired[1]), 403, "expired")


def test_enabling_a_user_revives_no_invitation(nodes, admin):
    name, _ = local_user(admin, "owner")
    invitation, token = invite(access.certificate(nodes[0], User=name, Environment="default"))
    assert [each["ID"] for each in admin.get(f"{ACCESS}/grants?user={name}").json()] == [invitation]
    for is_disabled in (True, False):
        assert admin.post(f"{ACCESS}/users/{name}/update", {"Disabled": is_disabled}).status == 200
    refused(accept(nodes[0], token), 403, "not valid")


def test_an_invitation_raises_the_role_of_a_user_and_never_lowers_it(nodes, admin):
    name, _ = local_user(admin, "operator")
    for role in ("member", "viewer"):
        assert whoami(session(nodes[1], name, Invitation=invite(admin, role)[1])) == (name, "member")
    assert [each["Role"] for each in admin.get(f"{ACCESS}/members").json()
            if each["Subject"] == f"user:{name}"] == ["member"]


# ---- Providers


def test_a_provider_keeps_its_secret(nodes, admin, slapd):
    settings = {"type": "ldap", **slapd.settings}
    created = create(admin, "providers", Name="kept", File=json.dumps(settings))
    assert BIND_PASSWORD not in json.dumps(created) + admin.get(f"{ACCESS}/providers").body.decode()
    assert {"Name": "kept", "Type": "ldap"} in Web(nodes[2]).get("/drover/login").json()["Providers"]
    refused(admin.post(f"{ACCESS}/providers", {"Name": "kept", "File": json.dumps(settings)}), 409, "exists")
    refused(admin.post(f"{ACCESS}/providers", {"Name": "x", "File": "type: ldap\nurll: a"}), 400, "did you mean url?")
    path = f"{ACCESS}/providers/kept"
    change = {"Settings": created["Settings"] | {"url": slapd.start_tls_url}}
    assert admin.post(f"{path}/update?version={created['Version']}", change).status == 200
    refused(admin.post(f"{path}/update?version={created['Version']}", change), 409, "has changed")
    slapd.add_groups(["kept"], slapd.add_user("kim"))
    bind(admin, "group:kept/kept", "viewer")
    report = admin.post(f"{path}/test", {"User": "kim"}).json()
    assert (report["Groups"], report["Roles"]) == (["kept"], [{"Environment": "default", "Role": "viewer"}])

    kim = session(nodes[1], "kim", Provider="kept")
    assert admin.call("DELETE", path).json() == {"Unreachable": []}
    assert whoami(kim) == 401
    refused(with_password(nodes[1], "kim", Provider="kept"), 400, "Provider")


def test_a_certificate_of_another_authority_is_refused(nodes, admin, provider, slapd, oidc):
    foreign = access.certificate(nodes[0], User=local_user(admin)[0], Environment="default").certs / "ca.pem"
    start_tls = {"url": slapd.start_tls_url}
    for kind, server, changes in (("ldap", slapd, {}), ("ldap", slapd, start_tls), ("oidc", oidc, {})):
        for ca in (foreign.read_text(), ""):
            name = provider(kind, server, ca=ca, **changes)
            refused(admin.post(f"{ACCESS}/providers/{name}/test", {}), 502, "certificate")


def test_ldap_refuses_empty_passwords_filter_characters_and_ambiguous_names(nodes, admin, provider, slapd):
    name = provider("ldap", slapd)
    members = slapd.add_user("lena"), slapd.add_user("twin"), slapd.add_user("twin", "ou=guests,ou=people")
    slapd.add_groups(["staff"], *members, slapd.add_user("odd(*)"))
    slapd.add_user("stranger")
    bind(admin, f"group:{name}/staff")
    assert slapd.lan.run("ldapwhoami", "-x", "-H", slapd.settings["url"], "-D", members[0], "-w", "") == "anonymous\n"
    attempts = [("lena", ""), ("lena", "wrong"),
                *((each, PASSWORD) for each in ("", "*", "len*", "lena)(uid=*", "len\\61", "lena\0", "twin", "nobody"))]
    for user, password in attempts:
        refused(with_password(nodes[2], user, password, Provider=name), 403, WRONG)
    refused(with_password(nodes[2], "stranger", Provider=name), 403, "no role")
    assert admin.get(f"{ACCESS}/users/{name}/stranger").status == 404
    assert whoami(session(nodes[2], "LENA", Provider=name)) == (f"{name}/lena", "member")
    assert whoami(session(nodes[2], "odd(*)", Provider=name)) == (f"{name}/odd(*)", "member")


def test_ldap_roles_follow_ids_and_not_names(nodes, admin, provider, slapd):
    name = provider("ldap", slapd)
    rita, gus = slapd.add_user("rita"), slapd.add_user("gus")
    inner = slapd.add_groups(["inner"], gus)
    outer = slapd.add_groups(["outer"], inner)
    slapd.modify(inner, "add", "member", outer)  # a cycle
    assert bind(admin, f"user:{name}/rita", "owner")["Pending"]
    bind(admin, f"group:{name}/outer")
    assert whoami(session(nodes[0], "rita", Provider=name)) == (f"{name}/rita", "owner")
    assert whoami(session(nodes[0], "gus", Provider=name)) == (f"{name}/gus", "member")

    slapd.modify(inner, "delete", "member", outer)
    slapd.rename(rita, "uid=margarita")
    slapd.rename(outer, "cn=former")
    slapd.add_groups(["outer"], slapd.add_user("rita"))
    refused(with_password(nodes[1], "rita", Provider=name), 403, "no role")
    assert whoami(session(nodes[1], "margarita", Provider=name)) == (f"{name}/margarita", "owner")
    assert whoami(session(nodes[1], "gus", Provider=name)) == (f"{name}/gus", "member")
    invited = session(nodes[1], "rita", Provider=name, Invitation=invite(admin, "viewer")[1])
    assert whoami(invited) == (f"{name}/rita", "viewer")


def test_the_recheck_updates_groups_and_revokes_users_who_are_gone(nodes, admin, provider, slapd):
    name = provider("ldap", slapd, recheck_interval="1s")
    stays, leaves = slapd.add_user("stays"), slapd.add_user("leaves")
    group = slapd.add_groups(["crew"], stays, leaves)
    bind(admin, f"group:{name}/crew")
    first, second = (session(nodes[1], each, Provider=name) for each in ("stays", "leaves"))
    slapd.delete(leaves)
    wait_until(lambda: whoami(second) == 401, 30, every=0.2)
    assert whoami(first) == (f"{name}/stays", "member")
    slapd.modify(group, "delete", "member", stays)
    wait_until(lambda: whoami(first) == (f"{name}/stays", "none"), 30, every=0.2)
    assert [each["Target"] for each in audit(admin) if each["Action"] == "user.revoke"].count(f"{name}/leaves") == 1


@pytest.mark.slow
def test_a_groups_role_is_lowered_after_its_last_user_is_gone(nodes, admin, provider, slapd):
    name = provider("ldap", slapd)
    slapd.add_groups(["leads"], slapd.add_user("first"), slapd.add_user("second"))
    bind(admin, f"group:{name}/leads", "owner")
    assert whoami(session(nodes[0], "first", Provider=name)) == (f"{name}/first", "owner")
    access.remove(nodes[0], "users", f"{name}/first")
    bind(admin, f"group:{name}/Leads", "viewer")
    assert whoami(session(nodes[0], "second", Provider=name)) == (f"{name}/second", "viewer")


def test_an_expired_shadow_account_is_refused(nodes, admin, provider, slapd):
    name = provider("ldap", slapd)
    user = slapd.add_user("shadow")
    bind(admin, f"user:{name}/shadow")
    slapd.modify(user, "add", "objectClass", "shadowAccount")
    slapd.modify(user, "add", "shadowExpire", "-1")
    assert with_password(nodes[0], "shadow", Provider=name).status == 200
    slapd.modify(user, "replace", "shadowExpire", "10000")
    refused(with_password(nodes[0], "shadow", Provider=name), 403, WRONG)


def test_a_hung_git_server_blocks_no_sign_in(nodes, admin):
    name, _ = local_user(admin)
    host = nodes[0].host
    with access.network_of(host):
        server = socket.create_server((host.address, 0))
    source = {"Git": {"URL": f"https://{host.address}:{server.getsockname()[1]}/site"}}
    with ThreadPoolExecutor(16) as pool, server:
        server.settimeout(30)
        plans = [pool.submit(plan, nodes[0], f"hung{number}", source) for number in range(16)]
        held = [server.accept()[0] for _ in range(4)]
        assert with_password(nodes[0], name).status == 200
        assert not any(each.done() for each in plans)
        for each in held:
            each.close()


def test_a_user_with_too_many_groups_does_not_stop_the_recheck(nodes, admin, provider, slapd):
    name = provider("ldap", slapd, recheck_interval="2s")
    entries, sessions = {}, {}
    for user in ("one", "two"):
        entries[user] = slapd.add_user(user)
        bind(admin, f"user:{name}/{user}")
        sessions[user] = session(nodes[0], user, Provider=name)
    # Users are checked in the order of their IDs.
    first, second = sorted(entries, key=lambda user: admin.get(f"{ACCESS}/users/{name}/{user}").json()["ID"])
    slapd.add_groups([f"surplus-{each}" for each in range(5001)], entries[first])
    slapd.delete(entries[second])
    wait_until(lambda: whoami(sessions[second]) == 401, 60, every=0.2)
    assert whoami(sessions[first]) == (f"{name}/{first}", "member")
    refused(admin.post(f"{ACCESS}/providers/{name}/test", {"User": first}), 502, "more than 5000 groups")


def signin_programs():
    """Returns the status in /proc of each drover-signin on the machine."""
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        try:
            if (process / "cmdline").read_text().endswith("/drover-signin\0"):
                found.append((process / "status").read_text())
        except OSError:
            continue
    return found


@pytest.mark.slow
def test_a_hung_directory_blocks_no_other_sign_in_and_revokes_nobody(nodes, admin, provider, slapd):
    name = provider("ldap", slapd, recheck_interval="1s")
    slapd.add_user("hugo")
    bind(admin, f"user:{name}/hugo")
    local, _ = local_user(admin)
    hugo = session(nodes[0], "hugo", Provider=name)
    slapd.process.send_signal(signal.SIGSTOP)
    try:
        with ThreadPoolExecutor(2) as pool:
            hung = [pool.submit(with_password, nodes[0], "hugo", Provider=name) for _ in range(2)]
            assert all("Uid:\t65533\t65533" in each for each in wait_until(signin_programs, every=0.2))
            assert with_password(nodes[0], local).status == 200
            assert not all(each.done() for each in hung)
        assert {each.result().status for each in hung} <= {502, 429}
        wait_until(lambda: any("cannot recheck" in each.log() for each in nodes), 30, every=0.2)
    finally:
        slapd.process.send_signal(signal.SIGCONT)
    assert whoami(hugo) == (f"{name}/hugo", "member")
    assert with_password(nodes[0], "hugo", Provider=name).status == 200


def check_a_thousand_groups(admin, user, sign_in):
    """Prints the times, which pytest shows with -s. The goal on an idle machine is 2 s."""
    (first, first_seconds), *later = (timed(sign_in) for _ in range(4))
    assert first.status == 200, first.body
    assert len(admin.get(f"{ACCESS}/users/{user}").json()["Groups"]) >= 1000
    median = statistics.median(seconds for _, seconds in later)
    print(f"1,000 groups, {user}: first sign-in {first_seconds:.2f} s, later ones {median:.2f} s")
    assert [response.status for response, _ in later] == [200] * 3


def test_ldap_with_a_thousand_groups(nodes, admin, provider, slapd):
    name = provider("ldap", slapd)
    slapd.add_groups([f"many-{each}" for each in range(1000)], slapd.add_user("busy"))
    bind(admin, f"group:{name}/many-999")
    check_a_thousand_groups(admin, f"{name}/busy", lambda: with_password(nodes[0], "busy", Provider=name))


@pytest.mark.slow
def test_active_directory_has_nested_and_primary_groups_and_disabled_users(nodes, admin, provider, samba):
    name = provider("ldap", samba, recheck_interval="2s")
    nina = samba.add_user("nina")
    samba.add_user("paul")
    samba.add_groups(["Engineering"], samba.add_groups(["Backend"], nina))
    bind(admin, f"group:{name}/Engineering")
    bind(admin, f"group:{name}/Domain Users", "viewer")
    assert whoami(session(nodes[0], "paul", Provider=name)) == (f"{name}/paul", "viewer")
    for user, password in (("nina", ""), ("nina", "wrong"), ("nin*", PASSWORD)):
        refused(with_password(nodes[0], user, password, Provider=name), 403, WRONG)
    first = session(nodes[0], "Nina", Provider=name)
    assert whoami(first) == (f"{name}/nina", "member")

    samba.modify(nina, "replace", "sAMAccountName", "nina.new")
    wait_until(lambda: whoami(first) == (f"{name}/nina.new", "member"), 30, every=0.2)
    samba.modify(nina, "replace", "userAccountControl", "514")
    wait_until(lambda: whoami(first) == 401, 30, every=0.2)
    refused(with_password(nodes[0], "nina.new", Provider=name), 403, WRONG)
    samba.modify(nina, "replace", "userAccountControl", "512")
    second = session(nodes[0], "nina.new", Provider=name)
    assert (whoami(first), whoami(second)) == (401, (f"{name}/nina.new", "member"))
    samba.modify(nina, "replace", "accountExpires", "130000000000000000")  # in 2012
    wait_until(lambda: whoami(second) == 401, 30, every=0.2)


@pytest.mark.slow
def test_active_directory_with_a_thousand_groups(nodes, admin, provider, samba):
    name = provider("ldap", samba)
    samba.add_groups([f"many-{each}" for each in range(1000)], samba.add_user("busy"))
    bind(admin, f"group:{name}/many-999")
    check_a_thousand_groups(admin, f"{name}/busy", lambda: with_password(nodes[0], "busy", Provider=name))


@pytest.mark.parametrize("algorithm", ["RS256", "ES256"])
def test_oidc_admits_by_group_or_invitation_and_links_no_accounts(nodes, admin, provider, oidc, algorithm):
    name = provider("oidc", oidc, client_id=algorithm)
    local, _ = local_user(admin, "owner")
    oidc.set_account("1", preferred_username="olga", groups=["ops"])
    oidc.set_account("2", preferred_username=local, groups=[])
    bind(admin, f"group:{name}/ops")
    first = Web(nodes[0]).session(with_oauth(nodes, oidc, name, "1"))
    assert whoami(first) == (f"{name}/olga", "member")
    refused(with_oauth(nodes, oidc, name, "2"), 403, "no role")
    assert oauth_user(nodes, oidc, name, "2", Invitation=invite(admin, "viewer")[1]) == (f"{name}/{local}", "viewer")

    oidc.set_account("2", preferred_username="olga", groups=[])
    newcomer, role = oauth_user(nodes, oidc, name, "2")
    assert newcomer.startswith(f"{name}/olga~") and role == "viewer"
    oidc.set_account("1", preferred_username="olga.new", groups=[])
    refused(with_oauth(nodes, oidc, name, "1"), 403, "no role")
    assert whoami(first) == (f"{name}/olga.new", "none")
    moved = {"Settings": oidc.settings | {"issuer": oidc.settings["issuer"] + "/other"}}
    refused(admin.post(f"{ACCESS}/providers/{name}/update", moved), 409, "cannot change")


def test_a_code_reaches_only_the_client_that_started_and_works_once(nodes, admin, provider, oidc):
    name, web = provider("oidc", oidc), Web(nodes[0])
    oidc.set_account("3", preferred_username="cody")
    bind(admin, f"user:{name}/cody")
    for target in ("https://elsewhere.test/", "8080@elsewhere.test", "//elsewhere.test", 0, 70000, ""):
        refused(start(nodes[0], name, target=target), 400, "Return")
    path = callback_path(nodes[0], oidc, name, "3", target=40123)
    refused(web.get(path.replace("state=", "state=00")), 403, "not from this cluster")
    assert "error=" in web.get(path.replace("iss=", "iss=x")).header("Location")
    prefix, _, code = web.get(path + "&redirect_uri=https://elsewhere.test/").header("Location").partition("=")
    assert prefix == "http://127.0.0.1:40123/?code"
    refused(finish(nodes[1], code, "another verifier"), 403, "another client")
    refused(finish(nodes[1], dict(parse_qsl(urlsplit(path).query))["state"]), 403, "not from this cluster")
    assert finish(nodes[1], code).status == 200
    refused(finish(nodes[1], code), 403, "was used")

    shown = web.get(callback_path(nodes[0], oidc, name, "3", target="show"))
    assert shown.header("Content-Type").startswith("text/plain") and "no-store" in shown.header("Cache-Control")
    assert finish(nodes[0], shown.body.decode()).status == 200
    declined = web.get(callback_path(nodes[0], oidc, name, "")).header("Location")
    assert declined.startswith("/drover/ui/login#error=") and declined.endswith("access_denied")


def test_oidc_settings_that_do_not_fit_the_provider(nodes, admin, provider, oidc):
    name = provider("oidc", oidc, issuer=oidc.settings["issuer"] + "/")
    refused(start(nodes[0], name), 502, "not available")
    refused(admin.post(f"{ACCESS}/providers/{name}/test", {}), 502, "the provider's issuer is")
    refused(with_oauth(nodes, oidc, provider("oidc", oidc, client_id="PS256"), "1"), 403, "algorithm")
    refused(with_oauth(nodes, oidc, provider("oidc", oidc, client_secret="wrong"), "1"), 502, "not available")
    wait_until(lambda: "invalid_client" in nodes[0].log())


def test_faulty_id_tokens_from_a_mock_are_refused(nodes, admin, provider, faulty):
    name = provider("oidc", faulty)
    bind(admin, f"user:{name}/mallory")
    assert oauth_user(nodes, faulty, name, {}) == (f"{name}/mallory", "member")
    for account, words in [
        ({"iss": "https://elsewhere.test"}, "issuer"),
        ({"aud": "another"}, "audience"),
        ({"aud": ["drover", "another"]}, "audience"),
        ({"nonce": "replayed"}, "nonce"),
        ({"exp": int(time.time()) - 120}, "expired"),
        ({"signature": "none"}, "algorithm"),
        ({"signature": "HS256"}, "algorithm"),
        ({"signature": "foreign"}, "signature"),
        ({"signature": "short"}, "signature"),
        ({"userinfo": {"sub": "another", "groups": ["admins"]}}, "another subject"),
        ({"preferred_username": "line\nbreak"}, "not printable"),
    ]:
        refused(with_oauth(nodes, faulty, name, account), 403, words)


def test_userinfo_may_fail_unless_a_binding_needs_groups(nodes, admin, provider, faulty):
    name = provider("oidc", faulty)
    bind(admin, f"user:{name}/mallory")
    account = {"preferred_username": "mallory", "userinfo": None}
    assert oauth_user(nodes, faulty, name, account) == (f"{name}/mallory", "member")
    bind(admin, f"group:{name}/ops", "owner")
    refused(with_oauth(nodes, faulty, name, account), 502, "not available")


def test_a_stored_credential_lasts_like_a_sign_in_if_its_role_is_a_groups(nodes, admin, provider, oidc):
    name = provider("oidc", oidc)
    oidc.set_account("4", preferred_username="gina", groups=["ops"])
    bind(admin, f"group:{name}/ops")
    assert oauth_user(nodes, oidc, name, "4") == (f"{name}/gina", "member")

    def hours():
        issued = create(admin, "credentials", User=f"{name}/gina", Environment="default", ValidFor="30d",
                        CSR=access.key_and_request()[1])
        return round((datetime.fromisoformat(issued["Expires"]).timestamp() - time.time()) / 3600)

    assert hours() == 12
    bind(admin, f"user:{name}/gina")
    assert hours() == 30 * 24


def test_a_mock_of_github_with_pages_and_errors(nodes, admin, provider, github):
    name = provider("github", github)
    acme = {"id": 7, "login": "Acme"}
    teams = [{"id": each, "slug": f"team-{each}", "organization": acme} for each in range(1, 1001)]
    octo = {"id": 1, "login": "octo", "orgs": [acme], "teams": teams}
    bind(admin, f"group:{name}/acme", "viewer")
    bind(admin, f"group:{name}/acme/team-1000")
    check_a_thousand_groups(admin, f"{name}/octo", lambda: with_oauth(nodes, github, name, octo))
    renamed = Web(nodes[0]).session(with_oauth(nodes, github, name, octo | {"login": "cat"}))
    assert whoami(renamed) == (f"{name}/cat", "member")
    other = {"id": 2, "login": "new", "orgs": [acme], "teams": teams[6:7]}
    assert oauth_user(nodes, github, name, other) == (f"{name}/new", "viewer")
    child = {"id": 2000, "slug": "child", "organization": acme, "parent": {"id": 1000, "slug": "team-1000"}}
    assert oauth_user(nodes, github, name, other | {"id": 4, "login": "kid", "teams": [child]})[1] == "member"
    refused(with_oauth(nodes, github, name, {"id": 3, "login": "x", "orgs": [acme | {"id": 8}]}), 403, "no role")

    for failure in [(403, {"message": "API rate limit exceeded"}, {"x-ratelimit-remaining": "0"}), (502, b"<html>", {}),
                    (200, {"message": "no list"}, {}), (302, b"", {"Location": f"{github.url}/api/v3/user/orgs"})]:
        failing = octo | {"failures": {("/api/v3/user/teams", 3): failure}}
        refused(with_oauth(nodes, github, name, failing), 502, "not available")
    assert whoami(renamed) == (f"{name}/cat", "member")
    refused(with_oauth(nodes, github, provider("github", github, client_secret="wrong"), octo), 502, "not available")
    assert not any(token in nodes[0].log() for token in github.tokens)


@pytest.mark.slow
def test_a_minority_signs_in_known_users_and_adds_no_rights(nodes, admin, provider, slapd):
    name = provider("ldap", slapd)
    slapd.add_groups(["split"], slapd.add_user("known"), slapd.add_user("unknown"))
    bind(admin, f"group:{name}/split")
    session(nodes[0], "known", Provider=name)
    (local, _), (_, token) = local_user(admin), invite(admin)
    for each in nodes[1:]:
        each.host.cut()
    try:
        wait_until(lambda: list(nodes[0].states().values()).count("down") == 2, 60)
        assert whoami(session(nodes[0], local)) == (local, "member")
        assert whoami(session(nodes[0], "known", Provider=name)) == (f"{name}/known", "member")
        refused(with_password(nodes[0], "unknown", Provider=name), 503, "quorum")
        refused(accept(nodes[0], token, User="early", Password=PASSWORD), 503, "quorum")
    finally:
        for each in nodes[1:]:
            each.host.lab.call("mend", str(each.host.number))
    await_agreement(nodes, 60)
    assert accept(nodes[0], token, User="early", Password=PASSWORD).status == 200
