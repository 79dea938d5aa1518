"""Real database servers, started as their official images start them: from variables, and with a setup on first use.

The images themselves cannot be pulled here, so the scripts stand in for their entry points."""

import json
import struct
from dataclasses import dataclass
from typing import Callable

from harness import standins
from harness.storage import eventually

PASSWORD = "it's a \"hunter2\" $x"

_POSTGRES = r"""
mkdir -p /data /var/run/postgresql; chown postgres /data /var/run/postgresql
printf %s "${POSTGRES_PASSWORD:-$(cat "$POSTGRES_PASSWORD_FILE")}" >/tmp/password
export START='[ -e /data/PG_VERSION ] ||
  initdb -U "$POSTGRES_USER" --auth=scram-sha-256 --pwfile=/tmp/password --no-locale -E UTF8 --no-sync /data
exec postgres -D /data -c fsync=off -c shared_buffers=16MB'
exec su postgres -c "export PATH=$PATH; $START"
"""
_MYSQL_SETUP = r"""
echo "ALTER USER root@localhost IDENTIFIED BY '$(printf %s "$PASSWORD" | sed "s/'/''/g")';
CREATE DATABASE IF NOT EXISTS \`my shop\`;" >/tmp/setup.sql
"""
_MARIADB = (
    'PASSWORD=$MARIADB_ROOT_PASSWORD' + _MYSQL_SETUP + """mkdir -p /data /run/mysqld
[ -e /data/mysql ] || sh /usr/bin/mariadb-install-db --basedir=/usr --datadir=/data --skip-test-db --force \\
  --auth-root-authentication-method=normal --innodb-log-file-size=4M
exec mariadbd --user=root --datadir=/data --init-file=/tmp/setup.sql --innodb-log-file-size=4M"""
)
_MYSQL = (
    'PASSWORD=$MYSQL_ROOT_PASSWORD' + _MYSQL_SETUP + """
[ -e /data/mysql ] || mysqld --initialize-insecure --user=root --datadir=/data
exec mysqld --user=root --datadir=/data --init-file=/tmp/setup.sql --mysqlx=OFF --performance-schema=OFF"""
)


def _bson(document: dict | list) -> bytes:
    body = b""
    for key, value in document.items() if isinstance(document, dict) else enumerate(document):
        if isinstance(value, int):
            kind, data = 0x10, struct.pack("<i", value)
        elif isinstance(value, str):
            kind, data = 0x02, struct.pack("<i", len(value) + 1) + value.encode() + b"\0"
        else:
            kind, data = 0x03 if isinstance(value, dict) else 0x04, _bson(value)
        body += bytes([kind]) + f"{key}\0".encode() + data
    return struct.pack("<i", len(body) + 5) + body + b"\0"


def _mongo_commands(*commands: dict) -> str:
    """Returns them as OP_MSG messages for printf, because conda-forge's packages have no shell for MongoDB."""
    documents = [_bson(each) for each in commands]
    messages = b"".join(struct.pack("<iiiiIB", len(each) + 21, 1, 0, 2013, 0, 0) + each for each in documents)
    return "".join(f"\\{byte:03o}" for byte in messages)


_MONGO_SETUP = _mongo_commands(
    {"createIndexes": "items", "indexes": [{"key": {"name": 1}, "name": "name", "unique": 1}], "$db": "shop"},
    {"createUser": "root", "pwd": PASSWORD, "roles": ["root"], "$db": "admin"},
)
_MONGO_LOGIN = '--quiet -u root -p "$MONGO_INITDB_ROOT_PASSWORD" --authenticationDatabase=admin --db=shop -c items'
_MONGODB = f"""mkdir -p /data; server='mongod --dbpath /data --wiredTigerCacheSizeGB 0.25'
$server --bind_ip 127.0.0.1 &
until mongoexport {_MONGO_LOGIN}; do (printf '{_MONGO_SETUP}'; sleep 2) | nc 127.0.0.1 27017 >/dev/null; done
kill $!; wait
exec $server --bind_ip_all --auth"""


@dataclass(frozen=True)
class Server:
    """`fill` and `rows` are shell commands that run in its container."""

    preset: str
    build: Callable
    script: str
    environment: dict[str, str]
    fill: str
    rows: str

    @property
    def image(self) -> str:
        return f"standin/{self.preset}"

    def run(self, site, name: str, *options: str) -> None:
        """Starts it on the last node, and waits until it accepts clients."""
        node = site.nodes[-1]
        if not node.has_image(self.image):
            self.build(node, self.image)
        variables = [f"--env={key}={value}" for key, value in self.environment.items()]
        site.docker("run", "-d", "--init", f"--name={name}", f"--label=io.drover.node={node.name}", *variables,
                    *options, self.image, "sh", "-c", self.script, timeout=120)  # fmt: skip
        self.await_ready(site, name)

    def await_ready(self, site, name: str) -> None:
        def accepts():
            return site.via.cli("exec", name, "sh", "-c", _READY[self.preset]).returncode == 0

        eventually(accepts, lambda: f"{self.preset} starts: {site.via.cli('logs', name)}", 120)


_PSQL = 'PGPASSWORD=$(cat /tmp/password) psql -h /var/run/postgresql -U "$POSTGRES_USER" -qAt -v ON_ERROR_STOP=1'
_MARIADB_CLIENT = 'MYSQL_PWD=$MARIADB_ROOT_PASSWORD mariadb -u root "my shop"'
_MYSQL_CLIENT = 'MYSQL_PWD=$MYSQL_ROOT_PASSWORD mysql -u root "my shop"'
_MYSQL_FILL = """ -e "CREATE TABLE items (id INT PRIMARY KEY, name TEXT, photo BLOB);
INSERT INTO items VALUES (1, 'tea', x'00ff0a27'), (2, 'it''s', NULL); CREATE VIEW names AS SELECT name FROM items;
SET GLOBAL log_bin_trust_function_creators=1;
CREATE FUNCTION total() RETURNS INT RETURN (SELECT COUNT(*) FROM items)" """
_MYSQL_ROWS = " -Ne 'SELECT id, name, HEX(photo) FROM items; SELECT *, total() FROM names'"
_DOCUMENTS = "\n".join(json.dumps({"_id": number, "name": name}) for number, name in enumerate(("tea", "café")))
_READY = {
    "postgres": f"{_PSQL} postgres -c SELECT",
    "mariadb": f"{_MARIADB_CLIENT} -e 'SELECT 1'",
    "mysql": f"{_MYSQL_CLIENT} -e 'SELECT 1'",
    "mongodb": f"timeout 5 mongoexport --host=127.0.0.2 {_MONGO_LOGIN}",
}

POSTGRES = Server(
    "postgres", standins.postgres, _POSTGRES, {"POSTGRES_USER": "shop", "POSTGRES_PASSWORD": PASSWORD},
    f"""{_PSQL} postgres -c 'CREATE DATABASE shop' -c 'CREATE ROLE clerk' &&
    {_PSQL} shop -c "CREATE TABLE items AS SELECT n AS id, md5(n::text) AS name FROM generate_series(1, 1000) n" \\
      -c 'GRANT SELECT ON items TO clerk'""",
    f"{_PSQL} shop -c 'SET ROLE clerk' -c 'SELECT * FROM items ORDER BY id'",
)  # fmt: skip
MARIADB = Server("mariadb", standins.mariadb, _MARIADB, {"MARIADB_ROOT_PASSWORD": PASSWORD},
                 _MARIADB_CLIENT + _MYSQL_FILL, _MARIADB_CLIENT + _MYSQL_ROWS)  # fmt: skip
MYSQL = Server("mysql", standins.mysql, _MYSQL, {"MYSQL_ROOT_PASSWORD": PASSWORD},
               _MYSQL_CLIENT + _MYSQL_FILL, _MYSQL_CLIENT + _MYSQL_ROWS)  # fmt: skip
MONGODB = Server("mongodb", standins.mongodb, _MONGODB, {"MONGO_INITDB_ROOT_USERNAME": "root",
                                                         "MONGO_INITDB_ROOT_PASSWORD": PASSWORD},
                 f"echo '{_DOCUMENTS}' | mongoimport {_MONGO_LOGIN}",
                 f"mongoexport {_MONGO_LOGIN}")  # fmt: skip
