"""PostgreSQL under pgbench, with its WAL on a second volume, survives a drain, a rollback and each kind of loss."""

import re
import shutil
import time

import pytest

from harness import standins
from harness.backup_targets import S3, Rest, Sftp
from harness.storage import FAILS_OVER, REPLICATED, eventually

pytestmark = [pytest.mark.slow, pytest.mark.current_docker]

IMAGE = "standin/postgres"
SERVER = """
if [ ! -e /data/PG_VERSION ]; then
  initdb --auth=trust --no-locale --data-checksums --wal-segsize=1 --waldir=/log /data
  echo "host all all all trust" >>/data/pg_hba.conf
fi
exec postgres -D /data -h '*' -k /tmp -c shared_buffers=16MB -c min_wal_size=2MB -c max_wal_size=2MB
"""
SCRIPT = 'chown postgres /data /log; exec su postgres -c "export PATH=$PATH; $SERVER"'
OPTIONS = ("--network=shop", "--network-alias=db", "--stop-signal=SIGINT", f"--env=SERVER={SERVER}")
# Each transaction of pgbench adds the same amount to all four tables.
TOTALS = """SELECT sum(abalance) FROM pgbench_accounts UNION ALL SELECT sum(tbalance) FROM pgbench_tellers
UNION ALL SELECT sum(bbalance) FROM pgbench_branches UNION ALL SELECT sum(delta) FROM pgbench_history"""
CLIENT = ("--host=127.0.0.1", "--username=postgres")


class Database:
    """PostgreSQL on the last node, and pgbench on the first. The data directory is the root of the volume."""

    def __init__(self, site, policy):
        self.site = site
        if not site.nodes[-1].has_image(IMAGE):
            standins.postgres(site.nodes[-1], IMAGE)
        site.docker("network", "create", "shop")
        self.app, self.log = site.pair(policy, *OPTIONS, script=SCRIPT, image=IMAGE)
        self.await_ready()
        self.app.exec("pgbench", *CLIENT, "--initialize", "--quiet", "postgres")
        site.docker("run", "-d", "--name=load", "--network=shop", f"--label=io.drover.node={site.nodes[0].name}", IMAGE,
                    "pgbench", "--host=db", "--username=postgres", "--no-vacuum", "--client=2", "--rate=100",
                    "--time=600", "postgres", timeout=120)  # fmt: skip
        self.await_progress()

    def query(self, sql):
        return self.app.exec("psql", *CLIENT, "-qAtc", sql)

    def await_ready(self):
        def accepts():
            return self.site.via.cli("exec", self.app.container, "psql", *CLIENT, "-c", "SELECT").returncode == 0

        eventually(accepts, lambda: f"PostgreSQL starts: {self.site.via.cli('logs', self.app.container)}")

    def transactions(self):
        return int(self.query("SELECT count(*) FROM pgbench_history"))

    def await_progress(self):
        """Waits for a hundred more transactions, and returns how many there are."""
        wanted = self.transactions() + 100
        eventually(lambda: self.transactions() >= wanted, lambda: f"pgbench works: {self.site.via.cli('logs', 'load')}")
        return wanted

    def confirmed(self):
        """Waits until pgbench has lost its connections, and returns the number of commits that it saw."""
        self.site.docker("wait", "load")
        return int(re.search(r"actually processed: (\d+)", self.site.docker("logs", "load"))[1])

    def check(self, transactions):
        self.await_ready()
        assert self.transactions() >= transactions
        assert len(set(self.query(TOTALS).split())) == 1
        assert self.app.exec("pg_amcheck", *CLIENT, "--install-missing", "--heapallindexed", "postgres") == ""


def test_a_drain_keeps_every_committed_transaction(site):
    database = Database(site, {"volumes": "move"})
    home = database.app.home
    site.docker("node", "update", "--availability", "drain", home.name)
    database.app.await_running(*site.others(home))
    database.check(database.confirmed())


def test_it_recovers_from_a_lost_host_within_the_maximum_loss(site, note):
    database = Database(site, FAILS_OVER | {"failover.max-loss": "1m"})
    app, home = database.app, database.app.home
    committed = database.await_progress()
    app.snapshot()
    synced = app.status()["Replicas"][0]["SyncedAt"]
    app.awaits(lambda status: status["Replicas"][0]["SyncedAt"] != synced, "a sync at the interval")
    database.await_progress()
    lost = time.time()
    site.crash(home)
    app.await_running(*site.others(home))
    took = time.time() - lost
    site.docker("rm", "--force", "load")
    database.check(committed)
    loss = lost - float(database.query("SELECT extract(epoch FROM max(mtime)::timestamptz) FROM pgbench_history"))
    note(f"PostgreSQL ran again {took:.0f} s after its host was lost, without the last {loss:.0f} s of its writes")
    assert loss < 60


def test_it_recovers_from_a_lost_disk(site):
    database = Database(site, REPLICATED)
    app, committed = database.app, database.await_progress()
    app.snapshot()
    standins.postgres(app.replica, IMAGE)
    site.reboot(app.home, shutil.rmtree)
    app.awaits(lambda status: status["State"] == "lost", "the loss")
    app.do("promote", "--accept-loss")
    site.docker("run", "-d", "--init", f"--name={app.container}",
                f"-v={app.name}:/data", f"-v={database.log.name}:/log",
                *OPTIONS, IMAGE, "sh", "-c", SCRIPT)  # fmt: skip
    site.docker("rm", "--force", "load")
    database.check(committed)


def test_it_recovers_from_a_rollback(site):
    database = Database(site, REPLICATED)
    committed = database.await_progress()
    database.app.snapshot()
    database.await_progress()
    database.query("DROP TABLE pgbench_tellers; CHECKPOINT")
    database.log.do("restore", "-f")
    database.check(committed)


def test_a_drill_runs_pg_amcheck_on_its_backup(site, tmp_path):
    command = f"pg_amcheck {' '.join(CLIENT)} --install-missing --heapallindexed postgres"
    with Rest(site.lab, tmp_path) as target:
        database = Database(site, {"backup.target": target.add(site), "backup.drill-command": command})
        id = database.app.snapshot("--backup")
        site.docker("rm", "--force", "load")
        assert f"works on backup {id}" in database.app.do("verify", "--drill")
        assert database.log.status()["LastVerifiedRestore"]


@pytest.mark.parametrize("kind", [S3, Sftp, Rest])
def test_a_new_cluster_restores_it(site, kind, tmp_path):
    with kind(site.lab, tmp_path) as target:
        database = Database(site, {"backup.target": target.add(site)})
        key = site.drover("backup", "key")
        committed = database.await_progress()
        database.app.snapshot("--backup")
        site.destroy()
        standins.postgres(site.via, IMAGE)
        target.restore_cluster(site, key, "--take-over")
        database.app.await_running(*site.nodes)
        site.via.cli("rm", "--force", "load")
        database.check(committed)
