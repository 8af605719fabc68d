# SPDX-License-Identifier: Apache-2.0
"""The faults that a database can suffer.

Every fault except slowness strikes in the middle of one operation. The operation's statements call
the SQL function fault(), which either raises an error or sends a notice that the Wire reacts to.
The tests therefore do not depend on the text of any statement.
"""

import contextlib
import threading
from collections.abc import Iterator

from harness.postgresql.shared import Database, Replicated
from harness.postgresql.wire import Link

from .mesh import Mesh

# No test here cuts the power, so nothing needs to reach the disk.
SETTINGS = ("fsync=off", "max_connections=400", "shared_buffers=32MB", "autovacuum=off")
MARKER = "the fault strikes"


def define_fault(mesh: Mesh, body: str = "") -> None:
    mesh.sql(f"""
        create or replace function fault() returns boolean language plpgsql
          as $$ begin {body} return true; end $$;
        create or replace function fault_trigger() returns trigger language plpgsql
          as $$ begin perform fault(); return null; end $$""")


class Fault:
    # The status of a refused request.
    status = 503
    # The database's error message, which the log and the response must include.
    reason = ""
    # Whether the fault makes every write fail, regardless of the operation that it struck.
    stops_all_writes = False
    # SQL that fault() runs after its notice. If empty, the statement takes effect unacknowledged.
    after_notice = ""

    @contextlib.contextmanager
    def server(self, shared: Database) -> Iterator[Database]:
        """Provides the PostgreSQL server. Faults that affect a whole server start their own."""
        yield shared

    def begin(self, mesh: Mesh) -> None:
        self._links: list[Link] = []
        self._struck = threading.Event()
        mesh.wire.watch(MARKER.encode(), lambda link: self._react(mesh, link))
        define_fault(mesh, f"raise info '{MARKER}'; {self.after_notice}")

    def has_struck(self, mesh: Mesh) -> bool:
        return self._struck.is_set()

    def end(self, mesh: Mesh) -> None:
        define_fault(mesh)
        for link in self._links:
            link.drop()  # The server eventually notices, through TCP keepalive.

    def strike(self, mesh: Mesh, link: Link) -> None:
        """Applies the fault to the operation's connection."""

    def _react(self, mesh: Mesh, link: Link) -> None:
        self._links.append(link)
        self.strike(mesh, link)
        self._struck.set()


class Error(Fault):
    """The statement fails with this SQLSTATE."""

    def __init__(self, sqlstate: str, reason: str, status: int = 503) -> None:
        self._sqlstate = sqlstate
        self.reason = reason
        self.status = status

    def begin(self, mesh: Mesh) -> None:
        self._struck = threading.Event()
        mesh.wire.watch(self.reason.encode(), lambda _: self._struck.set())
        define_fault(mesh, f"raise '{self.reason}' using errcode = '{self._sqlstate}';")

    def end(self, mesh: Mesh) -> None:
        define_fault(mesh)


class TooManyConnections(Fault):
    """The operation's connection breaks, and the database refuses new ones (SQLSTATE 53300)."""

    reason = "too many connections"
    after_notice = "raise 'the statement has no effect';"

    def begin(self, mesh: Mesh) -> None:
        mesh.sql(f"alter database {mesh.name} connection limit 0")
        super().begin(mesh)

    def strike(self, mesh: Mesh, link: Link) -> None:
        link.close()

    def has_struck(self, mesh: Mesh) -> bool:
        """Also checks the log: without a connection, the statement never runs."""
        return super().has_struck(mesh) or self.reason in mesh.daemon.log()

    def end(self, mesh: Mesh) -> None:
        super().end(mesh)
        mesh.sql(f"alter database {mesh.name} connection limit -1")


class Silence(Fault):
    """The statement never finishes, and every connection that runs it goes silent permanently."""

    after_notice = "perform pg_sleep(3600);"

    def strike(self, mesh: Mesh, link: Link) -> None:
        link.silence()

    def end(self, mesh: Mesh) -> None:
        super().end(mesh)
        mesh.sql("select pg_terminate_backend(pid) from pg_stat_activity"
                 " where datname = current_database() and wait_event = 'PgSleep'")


class DroppedConnection(Fault):
    """A firewall drops one connection without telling the client, which cannot know whether its
    statement took effect. New connections work."""

    def strike(self, mesh: Mesh, link: Link) -> None:
        if link is self._links[0]:
            link.drop()

    def end(self, mesh: Mesh) -> None:
        define_fault(mesh)


class Restart(Fault):
    """The server crashes during the statement, and is restarted when the fault ends."""

    stops_all_writes = True

    @contextlib.contextmanager
    def server(self, shared: Database) -> Iterator[Database]:
        own = Database(*SETTINGS)
        try:
            yield own
        finally:
            own.end()

    def strike(self, mesh: Mesh, link: Link) -> None:
        if not self._struck.is_set():
            mesh.server.crash()
        link.close()

    def end(self, mesh: Mesh) -> None:
        mesh.wire.watch(MARKER.encode(), lambda _: None)
        mesh.server.start()
        define_fault(mesh)


class SlowLink(Fault):
    """The link between the coordinator and the database carries 8 Mbit/s."""

    BYTES_PER_SECOND = 1_000_000

    def begin(self, mesh: Mesh) -> None:
        mesh.wire.throttle(self.BYTES_PER_SECOND)

    def end(self, mesh: Mesh) -> None:
        mesh.wire.throttle(None)


class SlowStandby(SlowLink):
    """The slow link leads to a synchronous standby, so a commit waits for all writes before it."""

    @contextlib.contextmanager
    def server(self, shared: Database) -> Iterator[Database]:
        self._servers = Replicated(*SETTINGS, throttled=True)
        try:
            yield self._servers.primary
        finally:
            self._servers.end()

    def begin(self, mesh: Mesh) -> None:
        self._servers.throttle(self.BYTES_PER_SECOND)

    def end(self, mesh: Mesh) -> None:
        self._servers.throttle(None)
