# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL servers that the tests start, and pairs of coordinators that share one."""

import os
import shutil
import signal
import subprocess
import tempfile
import time
from pathlib import Path

from harness.programs import Daemon
from harness.wait import eventually

from .wire import Wire

SCRIPT = Path(__file__).resolve().parents[3] / "postgresql"
# Debian's psql in the PATH is a Perl script that takes longer to start than a query takes.
PSQL = max(Path("/usr/lib/postgresql").glob("*/bin/psql"), default="psql")


class Database:
    """A PostgreSQL server on a private socket. With `standby_of`, it is a standby of that Database,
    or of the server behind that Wire."""

    def __init__(self, *settings, standby_of=None):
        self.directory = Path(tempfile.mkdtemp(prefix="vcp-pg-"))  # socket paths must be short
        self.directory.chmod(0o755)
        self.url = f"postgresql:///postgres?user=vcp&host={self.directory}"
        self.settings = settings
        self.process = None
        self.stores = {}
        self.start(standby_of)

    def start(self, standby_of=None):
        environment = {**os.environ, "STANDBY_OF": str(standby_of.directory) if standby_of else ""}
        with (self.directory / "log").open("ab") as log:
            self.process = subprocess.Popen([SCRIPT, self.directory, *self.settings],
                                            env=environment, stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log)
        eventually(lambda: self.query("select 1"), "PostgreSQL answers", 60, interval=0.1)

    def query(self, statement: str) -> str:
        """Returns the statement's result as text, which is empty if there is none."""
        return self._psql(statement, "postgres").stdout.strip()

    def execute(self, statement: str, database: str = "postgres") -> str:
        """Like `query`, for a statement that must succeed."""
        done = self._psql(statement, database)
        assert done.returncode == 0, f"{statement}: {done.stderr}"
        return done.stdout.strip()

    def _psql(self, statement: str, database: str) -> subprocess.CompletedProcess[str]:
        url = self.url.replace("/postgres?", f"/{database}?")
        return subprocess.run([PSQL, "--no-psqlrc", "-At", "-c", statement, url],
                              capture_output=True, check=False, text=True)

    def store_of(self, data_dir):
        """Returns the URL of the database for this data directory, creating it on first use."""
        if data_dir not in self.stores:
            name = f"store{len(self.stores)}"
            self.query(f"create database {name}")
            self.stores[data_dir] = self.url.replace("/postgres?", f"/{name}?")
        return self.stores[data_dir]

    def crash(self):
        """Stops the server immediately, without a checkpoint."""
        self.process.send_signal(signal.SIGQUIT)
        self.process.wait()

    def end(self):
        self.crash()
        shutil.rmtree(self.directory, ignore_errors=True)


class Replicated:
    """A PostgreSQL server with a synchronous standby. With `throttled`, the standby connects
    through a Wire, and `throttle` sets its rate."""

    def __init__(self, *settings: str, throttled: bool = False):
        self.primary = Database(*settings)
        self._wire = Wire(lambda: self.primary.directory) if throttled else None
        self._bytes_per_second: float | None = None
        self.add_standby()

    def throttle(self, bytes_per_second: float | None) -> None:
        self._bytes_per_second = bytes_per_second
        self._wire.throttle(bytes_per_second)

    def add_standby(self):
        if self._wire:
            self._wire.throttle(None)  # The base backup would take half a minute.
        self.standby = Database(*self.primary.settings, standby_of=self._wire or self.primary)
        self._wait_for_standby("'*'")
        eventually(lambda: self.primary.query("select 1 from pg_stat_replication"
                                              " where sync_state = 'sync'"), "they replicate", 60)
        if self._wire:
            self._wire.throttle(self._bytes_per_second)

    def promote(self):
        """Stops the primary permanently, and promotes the standby."""
        self.primary.end()
        self.primary = self.standby
        self.primary.query("select pg_promote()")
        self._wait_for_standby("''")

    @property
    def url(self):
        return self.primary.url

    def query(self, statement: str) -> str:
        return self.primary.query(statement)

    def crash(self):
        self.primary.crash()

    def start(self):
        self.primary.start()

    def end(self):
        self.primary.end()
        self.standby.end()
        if self._wire:
            self._wire.end()

    def _wait_for_standby(self, names):
        """Sets the standbys whose confirmation a commit waits for."""
        self.primary.query(f"alter system set synchronous_standby_names = {names}")
        self.primary.query("select pg_reload_conf()")


def ready(daemon, timeout=30):
    """Waits until the daemon leads."""
    eventually(daemon.is_ready, f"{daemon} leads", timeout)
    return daemon


def status_of(daemon, path):
    try:
        return daemon.anonymous.get(path).status
    except OSError:
        return None


def stands_by(daemon):
    """Returns whether the daemon listens as a standby."""
    try:
        return b"vcp_leads 0" in daemon.anonymous.get("/metrics").body
    except OSError:
        return False


def stands_by_for(daemon, leader):
    """Returns whether the daemon reports that it is standing by for `leader`."""
    try:
        return leader.url in str(daemon.anonymous.get("/readyz").body)
    except OSError:
        return False


class Pair:
    """Two coordinators that act as one Daemon. Attribute lookups go to the current leader."""

    def __init__(self, programs, work_dir, *databases, **options):
        """The two share a database, but each may connect to it by a different route."""
        args = options.pop("args", [])
        first, second = (Daemon(programs, Path(work_dir) / name,
                                args=[*args, "--store", database.url], **options)
                         for name, database in zip("ab", databases * 2, strict=False))
        self.leader = ready(first.start())
        second.data_dir.mkdir(mode=0o700)
        shutil.copy(first.data_dir / "log.key", second.data_dir)
        self.other = second
        self._start_other()
        self.without_service = []  # seconds per takeover

    def __getattr__(self, name):
        return getattr(self.leader, name)

    def crash(self):
        """Kills the leader, waits until the standby leads, and restarts the killed coordinator."""
        self.leader.kill()
        self.taken_over()
        self._start_other()
        return self

    def _start_other(self):
        """Starts the standby, and waits until it has found the leader."""
        self.other.start()
        eventually(lambda: stands_by_for(self.other, self.leader), "the other one follows")

    def taken_over(self):
        """Waits until the standby leads, and swaps the two roles."""
        begun = time.monotonic()
        ready(self.other)
        self.without_service.append(time.monotonic() - begun)
        self.leader, self.other = self.other, self.leader

    def kill(self):
        self.leader.kill()
        self.other.kill()
