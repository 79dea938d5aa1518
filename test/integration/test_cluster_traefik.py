"""Traefik's labels mean here what they mean there. The expectations are those of Traefik 3.7: with
DROVER_TEST_TRAEFIK=PROGRAM the same requests are sent through that, too, beside droverd."""

import contextlib
import os
import subprocess
from pathlib import Path

import pytest

from harness.cluster import clustered, run_on
from harness.engine import wait_until
from harness.spanning import inside, tidy
from test_cluster_balance import ENTRIES

TRAEFIK = os.environ.get("DROVER_TEST_TRAEFIK")

# Answers each request with the container's name and the request as it came.
ECHO = r"""cat >/answer <<'END'
#!/bin/busybox sh
read -r first
text="$NAME ${first% *}
"
while read -r line && [ "$line" != "$(printf '\r')" ]; do text="$text$line
"; done
text=$(echo "$text" | tr -d '\r')
printf 'HTTP/1.1 200 OK\r\nContent-Length: %s\r\nConnection: close\r\n\r\n%s' "${#text}" "$text"
END
chmod +x /answer; exec nc -ll -p 80 -e /answer"""


def labels(text, **more):
    """One a line, without the prefix that all have."""
    return dict(f"traefik.http.{line.strip()}".split("=", 1) for line in text.strip().splitlines())


SITES = {
    "whoami": "routers.whoami.rule=Host(`whoami.example`)",
    "blog": """routers.blog.rule=Host(`blog.example`) || Host(`www.blog.example`)
               services.blog.loadbalancer.server.port=80""",
    "api": """routers.api.rule=Host(`whoami.example`) && PathPrefix(`/api`)
              routers.api.middlewares=api-strip
              middlewares.api-strip.stripprefix.prefixes=/api""",
    "admin": """routers.admin.rule=Host(`whoami.example`) && (Path(`/admin`) || PathPrefix(`/admin/`))
                routers.admin.middlewares=people
                middlewares.people.basicauth.users=ann:$2y$05$kOo9fJMCvCaYgXAEAd8i1.oUBdpMHZzTPhfM8i1EkJHs0PVqrqwCy""",
    "office": """routers.office.rule=Host(`whoami.example`) && PathPrefix(`/büro`)
                 routers.office.middlewares=people,office-strip
                 middlewares.office-strip.stripprefix.prefixes=/büro""",
    "public": "routers.public.rule=Host(`public.example`) && !PathPrefix(`/metrics`)",
    "project": "routers.project.rule=Host(`whoami.example`) && PathRegexp(`^/projects/[^/]+$`)",
    "others": """routers.others.rule=Host(`others.example`)
                 routers.others.middlewares=bob
                 middlewares.bob.basicauth.users=bob:$2y$05$kOo9fJMCvCaYgXAEAd8i1.oUBdpMHZzTPhfM8i1EkJHs0PVqrqwCy""",
    "twice": """routers.twice.rule=Host(`twice.example`)
                routers.twice.middlewares=ann,bob
                middlewares.ann.basicauth.removeheader=true
                middlewares.ann.basicauth.users=ann:$2y$05$kOo9fJMCvCaYgXAEAd8i1.oUBdpMHZzTPhfM8i1EkJHs0PVqrqwCy""",
    "beta": """routers.beta.rule=Host(`whoami.example`) && Header(`X-Beta`, `yes`)
               routers.beta.priority=1000""",
    "post": "routers.post.rule=Host(`post.example`) && Method(`POST`)",
    "tenant": "routers.tenant.rule=HostRegexp(`^[a-z]+\\.tenants\\.example$`)",
    "query": "routers.query.rule=Host(`query.example`) && Query(`page`, `1`)",
    "moved": """routers.moved.rule=Host(`old.example`)
                routers.moved.middlewares=new
                middlewares.new.redirectregex.regex=^http://old\\.example/(.*)
                middlewares.new.redirectregex.replacement=http://new.example/$1
                middlewares.new.redirectregex.permanent=true""",
    "secure": """routers.secure.rule=Host(`secure.example`)
                 routers.secure.middlewares=https
                 middlewares.https.redirectscheme.scheme=https""",
    "prefix": """routers.prefix.rule=Host(`prefix.example`)
                 routers.prefix.middlewares=add
                 middlewares.add.addprefix.prefix=/inner""",
    "replaced": """routers.replaced.rule=Host(`replaced.example`)
                   routers.replaced.middlewares=other
                   middlewares.other.replacepathregex.regex=^/v1/(.*)
                   middlewares.other.replacepathregex.replacement=/v2/$1""",
    "partly": """routers.partly.rule=Host(`partly.example`)
                 routers.partly.middlewares=cut,dashes,whole
                 middlewares.cut.replacepathregex.regex=^/api(?P<rest>.*)
                 middlewares.cut.replacepathregex.replacement=${rest}
                 middlewares.dashes.replacepathregex.regex=_
                 middlewares.dashes.replacepathregex.replacement=-
                 middlewares.whole.replacepathregex.regex=(.*)
                 middlewares.whole.replacepathregex.replacement=/v1$1""",
    "headed": """routers.headed.rule=Host(`headed.example`)
                 routers.headed.middlewares=heads
                 middlewares.heads.headers.customrequestheaders.X-Script=test
                 middlewares.heads.headers.customrequestheaders.X-Gone=
                 middlewares.heads.headers.customresponseheaders.X-Answer=100%""",
    "inner": """routers.inner.rule=Host(`inner.example`)
                routers.inner.middlewares=near
                middlewares.near.ipallowlist.sourcerange=10.9.9.9/32""",
    "chained": """routers.chained.rule=Host(`chained.example`)
                  routers.chained.middlewares=all
                  middlewares.all.chain.middlewares=api-strip,add""",
}  # fmt: skip

# Host, path and more for curl; then the status, who answered, and what else is to be in the answer.
REQUESTS = [
    ("whoami.example", "/", (), 200, "whoami GET /", ()),
    ("WhoAmI.Example", "/x?y=1", (), 200, "whoami GET /x?y=1", ("Host: WhoAmI.Example",)),
    ("www.blog.example", "/", (), 200, "blog GET /", ()),
    ("none.example", "/", (), 404, "", ()),
    ("whoami.example", "/api/users?a=b", (), 200, "api GET /users?a=b", ("X-Forwarded-Prefix: /api",)),
    ("whoami.example", "/api", (), 200, "api GET /", ()),
    ("whoami.example", "/apis", (), 200, "api GET /s", ()),
    ("whoami.example", "/admin", (), 401, "", ()),
    ("whoami.example", "/admin/", ("--user", "ann:wrong"), 401, "", ()),
    ("whoami.example", "/admin/x", ("--user", "ann:secret"), 200, "admin GET /admin/x", ("Authorization: Basic",)),
    ("whoami.example", "/admin/x", ("--user", "ann:secret"), 200, "admin GET /admin/x", ()),
    *(("whoami.example", "/admin", ("--user", each), 401, "", ()) for each in ("ann:wrong", "ann:", "bob:secret")),
    ("twice.example", "/", ("--user", "ann:secret"), 401, "", ()),
    ("others.example", "/", ("--user", "ann:secret"), 401, "", ()),
    ("whoami.example", "/administrator", (), 200, "whoami GET /administrator", ()),
    ("whoami.example", "/api", ("--header", "X-Beta: yes"), 200, "beta GET /api", ()),
    ("post.example", "/", ("--data", "x"), 200, "post POST /", ()),
    ("post.example", "/", (), 404, "", ()),
    ("a.tenants.example", "/", (), 200, "tenant GET /", ()),
    ("a.b.tenants.example", "/", (), 404, "", ()),
    ("query.example", "/?x=2&page=1", (), 200, "query GET /?x=2&page=1", ()),
    ("query.example", "/?page=2", (), 404, "", ()),
    ("old.example", "/a/b?c=d", (), 301, "", ("Location: http://new.example/a/b?c=d",)),
    ("old.example", "/a", ("--data", "x"), 308, "", ()),
    ("secure.example", "/x?y", (), 302, "", ("Location: https://secure.example/x?y",)),
    ("secure.example:80", "/x?y", (), 302, "", ("Location: https://secure.example/x?y",)),
    ("prefix.example", "/x?y", (), 200, "prefix GET /inner/x?y", ()),
    ("replaced.example", "/v1/x", (), 200, "replaced GET /v2/x", ("X-Replaced-Path: /v1/x",)),
    ("replaced.example", "/v3/x", (), 200, "replaced GET /v3/x", ()),
    ("headed.example", "/", ("--header", "X-Gone: x"), 200, "headed GET /", ("X-Script: test", "X-Answer: 100%")),
    ("partly.example", "/api/a_b_c/7?d_e", (), 200, "partly GET /v1/a-b-c/7?d_e", ()),
    ("inner.example", "/", (), 403, "", ()),
    ("chained.example", "/api/x", (), 200, "chained GET /inner/x", ()),
    *(("whoami.example", path, (), 401, "", ()) for path in (
        "//admin", "/%61dmin/x", "/./admin", "/%2e/admin", "/api/../admin", "/../admin", "/x//../admin", "/b%C3%BCro")),
    ("whoami.example", "/b%c3%bcro/x", ("--user", "ann:secret"), 200, "office GET /x", ()),
    ("whoami.example", "/b%C3%BCro/a%2Fb", ("--user", "ann:secret"), 200, "office GET /a%2Fb", ()),
    ("whoami.example", "//%61pi/a%20b?c=%26", (), 200, "api GET /a%20b?c=%26", ()),
    ("whoami.example", "/api/a%2Fb;c=%25?d=../%", (), 200, "api GET /a%2Fb;c=%25?d=../%", ()),
    ("whoami.example", "/projects/a%2Fb", (), 200, "project GET /projects/a%2Fb", ()),
    ("whoami.example", "/.well-known/a..b/...", (), 200, "whoami GET /.well-known/a..b/...", ()),
    ("whoami.example", "//api/%%36%31", (), 400, "", ()),
    ("public.example", "/a%20b", (), 200, "public GET /a%20b", ()),
    ("public.example", "//%6detrics", (), 404, "", ()),
    ("prefix.example", "/../x", (), 200, "prefix GET /inner/x", ()),
]

# The differences from Traefik that the guide lists under "Spellings of a path".
UNLIKE_TRAEFIK = [
    *(("whoami.example", path, (), 401, "", ()) for path in ("/%2Fadmin", "/admin%2fx", "/admin;x", "/admin\\x")),
    *(("whoami.example", path, (), 400, "", ()) for path in (
        "/x/%2e%2e/admin", "/x%2F..%2Fadmin", "/x/..;/admin", "//admin/" + "%" * 40000)),
    ("chained.example", "/api../x", (), 400, "", ()),
    ("whoami.example", "/fit/https://a.example/%7e/5%", (), 200, "whoami GET /fit/https://a.example/%7e/5%", ()),
    ("whoami.example", "/" * 30000 + "admin", (), 401, "", ()),
    ("whoami.example", "/." * 30000 + "/admin", (), 401, "", ()),
    ("whoami.example", "//admin/" + "%00" * 20000, (), 401, "", ()),
]


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, ENTRIES) as nodes:
        yield nodes


@pytest.fixture
def sites(cluster):
    one = cluster[0]
    for name, text in SITES.items():
        run_on(one, one, name, "sh", "-c", ECHO, Env=[f"NAME={name}"], ExposedPorts={"80/tcp": {}},
               Labels=labels(text) | {"traefik.enable": "true"}, HostConfig={"Init": True})  # fmt: skip
    yield one
    tidy(cluster)


# Lets in who has the token, and tells his name.
GUARD = r"""cat >/answer <<'END'
#!/bin/busybox sh
text='302 Found\r\nLocation: https://login.example/'
while read -r line && [ "$line" != "$(printf '\r')" ]; do
  case $line in [Xx]-[Tt]oken:\ yes*) text='200 OK\r\nRemote-User: ann' ;; esac
done
printf "HTTP/1.1 $text\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
END
chmod +x /answer; exec nc -ll -p 9091 -e /answer"""


@contextlib.contextmanager
def traefik(node):
    """Beside droverd, for the containers of its host."""
    log = Path(node.directory) / "traefik.log"
    process = subprocess.Popen(
        [*node.host.inside("net", "mount"), TRAEFIK, "--entrypoints.web.address=:8181",
         f"--providers.docker.endpoint=unix://{node.host.socket}", "--providers.docker.exposedbydefault=false"],
        stdout=log.open("w"), stderr=subprocess.STDOUT)  # fmt: skip
    try:
        wait_until(lambda: ask(node, 8181, "chained.example", "/")[0] == 200, 20, what="Traefik")
        yield 8181
    finally:
        process.terminate()
        process.wait()


def ask(node, port, host, path, *more):
    out = inside(node, "curl", "--silent", "--include", "--max-time", "5", "--header", f"Host: {host}", *more,
                 "--path-as-is", f"http://127.0.0.1:{port}{path}", check=False)  # fmt: skip
    head, _, body = out.replace("\r", "").partition("\n\n")
    return int((head.split() + ["0", "0"])[1]), head, body


def differences(node, port, requests=REQUESTS):
    """From what is expected."""
    for host, path, more, status, answer, parts in requests:
        got, head, body = ask(node, port, host, path, *more)
        if (got, body.splitlines()[:1] if got == 200 else []) != (status, [answer] if answer else []):
            yield f"{host}{path[:80]} {more}: {got} {body[:80]!r}, not {status} {answer}"
        for part in parts:
            if part.lower() not in (head + "\n" + body).lower():
                yield f"{host}{path} {more}: no {part} in {head} {body}"
        if "x-gone" in body.lower():
            yield f"{host}{path} {more}: X-Gone is there"


def test_requests_go_where_traefik_sends_them(sites):
    def served():
        return sum(bool(each["Servers"]) for each in sites.api.get("/drover/balance").json()["Routes"])

    wait_until(lambda: served() == len(SITES), 20, what="all served")
    wait_until(lambda: ask(sites, 80, "chained.example", "/")[0] == 200, 20, what="the last one")
    if TRAEFIK:
        with traefik(sites) as port:
            assert not list(differences(sites, port)), "Traefik itself"
    assert not list(differences(sites, 80, REQUESTS + UNLIKE_TRAEFIK))


def test_a_slow_hash_is_not_computed_for_each_request(cluster):
    one = cluster[0]
    route = {"io.drover.lb.slow.host": "slow.example",
             "io.drover.lb.slow.users": "ann:$2b$10$B44559ptdZwlM33rgBycKeRbs6Mi1QaBugPbWNhX9s4Bv/laF9PUy"}  # fmt: skip
    run_on(one, one, "slow", "httpd", "-f", "-h", "/etc", Labels=route, HostConfig={"Init": True})

    def statuses(user):
        return inside(one, "curl", "--silent", "--output", "/dev/null", "--write-out", "%{http_code} ", "--user", user,
                      "--header", "Host: slow.example", "http://127.0.0.1/hosts?[1-30]", check=False).split()

    try:
        wait_until(lambda: statuses("ann:secret") == ["200"] * 30, 60)
        assert set(statuses("ann:wrong")) == {"401", "429"}
        assert statuses("bob:wrong")[0] == "401"
        assert statuses("ann:secret") == ["200"] * 30
        assert ask(one, 80, "slow.example", "/hosts")[0] == 401
    finally:
        tidy(cluster)


def test_another_container_says_who_may_pass(cluster):
    """As Authelia, Authentik and oauth2-proxy are asked."""
    one, two, three = cluster
    one.docker("network", "create", "app")

    def run(node, name, script, text):
        options = {"HostConfig": {"Init": True, "NetworkMode": "app"}, "Env": [f"NAME={name}"]}
        run_on(one, node, name, "sh", "-c", script, Labels=labels(text), **options)

    run(two, "auth", GUARD, """routers.auth.rule=Host(`login.example`)
                               services.auth.loadbalancer.server.port=9091
                               middlewares.login.forwardauth.address=http://auth:9091/verify
                               middlewares.login.forwardauth.authResponseHeaders=Remote-User""")
    run(three, "site", ECHO, """routers.site.rule=Host(`site.example`)
                                routers.site.middlewares=login
                                services.site.loadbalancer.server.port=80""")
    allowed = ("--header", "X-Token: yes", "--header", "Remote-User: eve")
    for node in cluster:
        wait_until(lambda: ask(node, 80, "site.example", "/", *allowed)[0] == 200, 20, what="served")  # noqa: B023
        status, _, body = ask(node, 80, "site.example", "/x?y", *allowed)
        assert status == 200 and "site GET /x?y" in body and "remote-user: ann" in body.lower() and "eve" not in body
        status, head, _ = ask(node, 80, "site.example", "/", "--header", "Remote-User: eve")
        assert status == 302 and "https://login.example/" in head
    one.docker("stop", "auth")
    for node in cluster:
        wait_until(lambda: ask(node, 80, "site.example", "/", *allowed)[0] == 503, 5, what="nobody gets in")  # noqa: B023
    tidy(cluster)
