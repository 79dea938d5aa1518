"""Real sign-in providers on the lab's bridge: OpenLDAP, a Samba domain controller and npm's oidc-provider."""

import base64
import contextlib
import ctypes
import http.client
import json
import os
import shutil
import signal
import socket
import ssl
import subprocess
from pathlib import Path
from urllib.parse import urljoin, urlsplit

from harness import toolchain
from harness.engine import REPOSITORY, wait_until

OIDC_PROVIDER_VERSION = "8.8.1"
OIDC_PREFIX = toolchain.CACHE / f"oidc-provider-{OIDC_PROVIDER_VERSION}"
CLIENT_SECRET = "client secret:of/the+lab-5e81c7"
BIND_PASSWORD = "Bind-password-of-the-lab-91d2"
PASSWORD = "Password-of-the-lab-4b7e"


def _install():
    """Downloads the providers, which is not possible once a test has entered a host's network namespace."""
    OIDC_PREFIX.mkdir(parents=True, exist_ok=True)
    locked = ["flock", OIDC_PREFIX]  # against other workers
    subprocess.run([*locked, REPOSITORY / "contrib/install-deps", "signin"], check=True)
    if not (OIDC_PREFIX / "node_modules/.package-lock.json").exists():
        subprocess.run([*locked, "npm", "install", "--ignore-scripts", "--no-audit", "--prefix", OIDC_PREFIX,
                        f"oidc-provider@{OIDC_PROVIDER_VERSION}"], check=True)


class Lan:
    """An address on the lab's bridge with a certificate, for servers and for a client of the nodes."""

    def __init__(self, lab, folder):
        _install()
        self.folder = folder
        self.address = lab.hosts[0].address.rpartition(".")[0] + ".214"
        self._holder = (lab.hosts[0].directory.parent / "bridge/holder.pid").read_text().strip()
        self.inside = ["nsenter", "--target", self._holder, "--net"]
        self.run("ip", "address", "replace", f"{self.address}/24", "dev", "lan")
        self.run("ip", "link", "set", "lo", "up")
        self.run(REPOSITORY / "contrib/make-certs", folder / "tls", self.address)
        self.certificate, self.key = folder / "tls/server-cert.pem", folder / "tls/server-key.pem"
        self.ca = (folder / "tls/ca.pem").read_text()
        self.trust = ssl.create_default_context(cadata=self.ca)

    def run(self, *command, input=None):
        env = {"PATH": toolchain.SYSTEM_PATH, "LDAPTLS_CACERT": str(self.folder / "tls/ca.pem")}
        done = subprocess.run([*self.inside, *command], input=input, env=env, capture_output=True, text=True)
        assert done.returncode == 0, f"{command[0]}: {done.stdout[-2000:]} {done.stderr[-2000:]}"
        return done.stdout

    def socket(self):
        def enter(namespace):
            assert ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0

        with open("/proc/thread-self/ns/net") as own, open(f"/proc/{self._holder}/ns/net") as bridge:
            enter(bridge)
            try:
                return socket.socket()
            finally:
                enter(own)

    def request(self, method, url, body=None, headers=None):
        """Returns the response, with `text`."""
        parts = urlsplit(url)
        plain = self.socket()
        plain.settimeout(60)
        plain.connect((parts.hostname, parts.port))
        with contextlib.closing(http.client.HTTPConnection(parts.netloc)) as connection:
            connection.sock = self.trust.wrap_socket(plain, server_hostname=parts.hostname)
            connection.request(method, url.removeprefix(f"https://{parts.netloc}"),
                               None if body is None else json.dumps(body), headers or {})
            response = connection.getresponse()
            response.text = response.read().decode()
            return response

    @contextlib.contextmanager
    def server(self, port, *command):
        log = self.folder / f"{port}.log"
        with open(log, "w") as output:
            process = subprocess.Popen([*self.inside, *command], stdin=subprocess.PIPE, stdout=output, stderr=output,
                                       start_new_session=True)

        def listens():
            assert process.poll() is None, log.read_text()
            return f":{port} " in self.run("ss", "-ltn")

        try:
            wait_until(listens, 120, every=0.1, what=log.read_text)
            yield process
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.communicate()


class Directory:
    """What both directories have: changes in LDIF, as their administrator."""

    def __init__(self, lan, process, admin, settings):
        self.lan, self.process, self.admin = lan, process, admin
        self.settings = {"ca": lan.ca, "bind_password": BIND_PASSWORD, **settings}

    def change(self, *entries):
        self.lan.run("ldapmodify", "-a", "-x", "-H", self.settings["url"], "-D", self.admin, "-w", BIND_PASSWORD,
                     input="\n\n".join(entries) + "\n")

    def modify(self, dn, verb, attribute, value):
        self.change(f"dn: {dn}\nchangetype: modify\n{verb}: {attribute}\n{attribute}: {value}")

    def delete(self, dn):
        self.change(f"dn: {dn}\nchangetype: delete")

    def rename(self, dn, rdn):
        self.change(f"dn: {dn}\nchangetype: modrdn\nnewrdn: {rdn}\ndeleteoldrdn: 1")


class OpenLdap(Directory):
    def add_user(self, name, unit="ou=people"):
        dn = f"uid={name},{unit},dc=lab"
        self.change(f"dn: {dn}\nobjectClass: inetOrgPerson\ncn: {name}\nsn: {name}\nuserPassword: {PASSWORD}")
        return dn

    def add_groups(self, names, *members):
        lines = "".join(f"\nmember: {each}" for each in ("cn=admin,dc=lab", *members))
        self.change(*(f"dn: cn={name},ou=groups,dc=lab\nobjectClass: groupOfNames{lines}" for name in names))
        return f"cn={names[0]},ou=groups,dc=lab"


class ActiveDirectory(Directory):
    USERS = "CN=Users,DC=lab,DC=test"

    def add_user(self, name, password=PASSWORD):
        secret = base64.b64encode(f'"{password}"'.encode("utf-16-le")).decode()
        dn = f"CN={name} Example,{self.USERS}"
        self.change(f"dn: {dn}\nobjectClass: user\nsAMAccountName: {name}\nunicodePwd:: {secret}\n"
                    "userAccountControl: 512")
        return dn

    def add_groups(self, names, *members):
        lines = "".join(f"\nmember: {each}" for each in members)
        self.change(*(f"dn: CN={name},{self.USERS}\nobjectClass: group\nsAMAccountName: {name}{lines}"
                      for name in names))
        return f"CN={names[0]},{self.USERS}"


@contextlib.contextmanager
def open_ldap(lan):
    """It accepts a name with an empty password as an anonymous bind, and returns at most 500 entries in a page."""
    folder = lan.folder / "slapd"
    folder.mkdir()
    schemas = "".join(f"include /etc/ldap/schema/{each}.schema\n"
                      for each in "core cosine nis inetorgperson".split())
    (folder / "slapd.conf").write_text(f"""{schemas}modulepath /usr/lib/ldap
moduleload back_mdb
TLSCertificateFile {lan.certificate}
TLSCertificateKeyFile {lan.key}
allow bind_anon_dn
security tls=1
sizelimit size=500 size.prtotal=unlimited
database mdb
dbnosync
maxsize 200000000
suffix dc=lab
rootdn cn=admin,dc=lab
rootpw {BIND_PASSWORD}
directory {folder}
index objectClass,uid,entryUUID,member,uniqueMember,memberUid eq
""")
    urls = f"ldaps://{lan.address}:1636", f"ldap://{lan.address}:1389"
    with lan.server(1636, "/usr/sbin/slapd", "-d", "0", "-f", folder / "slapd.conf", "-h", " ".join(urls)) as process:
        server = OpenLdap(lan, process, "cn=admin,dc=lab", {
            "url": urls[0], "bind_dn": "cn=reader,dc=lab", "user_base": "ou=people,dc=lab",
            "group_base": "ou=groups,dc=lab"})
        server.start_tls_url = urls[1]
        units = "ou=people", "ou=groups", "ou=guests,ou=people"
        server.change("dn: dc=lab\nobjectClass: domain",
                      f"dn: cn=reader,dc=lab\nobjectClass: person\nsn: reader\nuserPassword: {BIND_PASSWORD}",
                      *(f"dn: {each},dc=lab\nobjectClass: organizationalUnit" for each in units))
        yield server


@contextlib.contextmanager
def active_directory(lan):
    folder = lan.folder / "samba"
    folder.mkdir()
    (folder / "empty.conf").touch()
    options = {
        "server services": "ldap", "interfaces": f"{lan.address}/24", "bind interfaces only": "yes",
        "tls certfile": lan.certificate, "tls keyfile": lan.key, "tls cafile": lan.folder / "tls/ca.pem",
        "pid directory": folder, "ncalrpc dir": folder / "ncalrpc", "log file": folder / "log",
        "posix:eadb": folder / "eadb.tdb", "ldb:nosync": "true",
    }
    lan.run("samba-tool", "domain", "provision", "--configfile", folder / "empty.conf", "--targetdir", folder,
            "--realm=LAB.TEST", "--domain=LAB", "--server-role=dc", "--dns-backend=NONE", "--host-name=dc",
            f"--host-ip={lan.address}", f"--adminpass={BIND_PASSWORD}",
            *(f"--option={key}={value}" for key, value in options.items()))
    command = "/usr/sbin/samba", "--interactive", "--model=single", "--configfile", folder / "etc/smb.conf"
    with lan.server(636, *command) as process:
        server = ActiveDirectory(lan, process, "Administrator@lab.test", {
            "url": f"ldaps://{lan.address}", "flavor": "ad", "bind_dn": "reader@lab.test",
            "user_base": "DC=lab,DC=test"})
        server.add_user("reader", BIND_PASSWORD)
        yield server


class OidcProvider:
    """Each client is named after the algorithm of its ID tokens."""

    def __init__(self, lan):
        self.lan = lan
        self.accounts = lan.folder / "accounts.json"
        self.accounts.write_text("{}")
        self.settings = {"issuer": f"https://{lan.address}:9443", "client_id": "RS256", "client_secret": CLIENT_SECRET,
                         "scopes": ["profile", "email", "groups"], "ca": lan.ca}

    def set_account(self, subject, **claims):
        self.accounts.write_text(json.dumps(json.loads(self.accounts.read_text()) | {subject: claims}))

    def authorize(self, url, account):
        """Acts as the browser, and returns the URL at which it leaves the provider. An empty account declines."""
        cookies = {}
        while url.startswith(self.settings["issuer"]):
            query = f"?account={account}" if "/interaction/" in url else ""
            response = self.lan.request("GET", url + query, headers={"Cookie": "; ".join(cookies.values())})
            assert response.status == 303, response.text
            for line in response.headers.get_all("Set-Cookie", []):
                cookies[line.partition("=")[0]] = line.partition(";")[0]
            url = urljoin(url, response.headers["Location"])
        return url


@contextlib.contextmanager
def oidc_provider(lan, callbacks):
    server = OidcProvider(lan)
    clients = [{"client_id": each, "client_secret": CLIENT_SECRET, "redirect_uris": callbacks,
                "id_token_signed_response_alg": each} for each in ("RS256", "ES256", "PS256")]
    file = lan.folder / "oidc.json"
    file.write_text(json.dumps({"issuer": server.settings["issuer"], "clients": clients, "accounts": server.accounts,
                                "certificate": lan.certificate, "key": lan.key}, default=str))
    with lan.server(9443, shutil.which("node"), Path(__file__).with_name("oidc_server.mjs"), OIDC_PREFIX, file):
        yield server
