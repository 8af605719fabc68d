# SPDX-License-Identifier: Apache-2.0
"""The programs as a service manager sees them: signals, notifications and journal priorities.

These tests simulate systemd; test_systemd.py boots the real one.
"""

import json
import os
import re
import shutil
import signal
import socket
import ssl
import subprocess
import threading
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from harness.identity import Identity
from harness.postgresql.shared import Database, ready, stands_by_for
from harness.postgresql.wire import Wire
from harness.programs import Daemon, Process, Programs
from harness.tlog.witness import Witness
from harness.wait import eventually

MakeDaemon = Callable[..., Daemon]
TIMEOUT_SEC = 60
WATCHDOG_USEC = 600_000


class Manager:
    """A NOTIFY_SOCKET. `told` lists the assignments received, in order."""

    def __init__(self) -> None:
        name = f"vcp-notify-{os.urandom(8).hex()}"
        self.env = {"NOTIFY_SOCKET": f"@{name}", "WATCHDOG_USEC": str(WATCHDOG_USEC)}
        self.told: list[str] = []
        self._socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self._socket.bind(f"\0{name}")
        self._thread = threading.Thread(target=self._receive)
        self._thread.start()

    def wait_for(self, start: str, after: int = -1) -> int:
        """Returns the index of the first assignment after `after` that begins with `start`."""
        def found() -> list[int]:
            return [index for index, line in enumerate(self.told)
                    if index > after and line.startswith(start)]

        return int(eventually(found, f"systemd is told {start}", TIMEOUT_SEC)[0])

    def watchdog_at(self, index: int) -> int:
        """Returns the watchdog's timeout that was in force at that assignment."""
        changes = [line for line in self.told[:index] if line.startswith("WATCHDOG_USEC=")]
        return int(changes[-1].partition("=")[2]) if changes else WATCHDOG_USEC

    def end(self) -> None:
        self._socket.shutdown(socket.SHUT_RD)
        self._thread.join()
        self._socket.close()

    def _receive(self) -> None:
        while message := self._socket.recv(1 << 16):
            self.told += message.decode().split("\n")


@pytest.fixture
def manager() -> Iterator[Manager]:
    made = Manager()
    yield made
    made.end()


@pytest.fixture(scope="module")
def database() -> Iterator[Database]:
    made = Database()
    yield made
    made.end()


@pytest.fixture
def wire(database: Database) -> Iterator[Wire]:
    """Yields a link that can be cut, to a database without tables."""
    database.query("drop schema if exists public cascade; create schema public")
    made = Wire(lambda: database.directory)
    yield made
    made.end()


def depose(database: Database) -> None:
    """Makes the database reject the leader's renewals, as if its successor had died."""
    assert database.query("update vcp_mesh set term = 2, leader = ''") == "UPDATE 1"


def request_for_a_token(daemon: Daemon) -> bytes:
    """Returns a request that needs a commit."""
    body = '{"role": "reader"}'
    return (f"POST /api/v1/tokens HTTP/1.1\r\nHost: here\r\nContent-Type: application/json\r\n"
            f"Content-Length: {len(body)}\r\nAuthorization: Bearer {daemon.admin_token}\r\n"
            f"\r\n{body}").encode()


def certificate_of(daemon: Daemon) -> str:
    return ssl.get_server_certificate((daemon.host, daemon.port))


def start_standby(make_daemon: MakeDaemon, leader: Daemon, **options: object) -> Daemon:
    standby = make_daemon(**options)
    standby.data_dir.mkdir(mode=0o700)
    shutil.copy(leader.data_dir / "log.key", standby.data_dir)
    standby.start()
    eventually(lambda: stands_by_for(standby, leader), "it stands by", TIMEOUT_SEC)
    return standby


# --- Certificates -------------------------------------------------------------------------------

@pytest.fixture
def witness(tmp_path: Path) -> Iterator[Witness]:
    """Yields a witness whose certificate is in the folder `witness`."""
    made = Witness("witness", identity=Identity(tmp_path / "witness"))
    yield made
    made.end()


def test_a_takeover_keeps_the_last_good_certificates(
        make_daemon: MakeDaemon, wire: Wire, database: Database, manager: Manager,
        witness: Witness, tmp_path: Path) -> None:
    files, renewed, half = (Identity(tmp_path / name) for name in ("files", "renewed", "half"))
    ca_file = tmp_path / "witness/certificate.pem"
    leader = ready(make_daemon(args=["--store", wire.url]).start())
    standby = start_standby(
        make_daemon, leader, ca_file=files.certificate, env=manager.env,
        args=["--store", wire.url, "--tls-certificate", files.certificate, "--tls-key", files.key,
              "--ca-file", ca_file, "--witnesses", witness.setting])
    files.replace_with(renewed)
    standby.signal(signal.SIGHUP)
    manager.wait_for("READY=1", manager.wait_for("RELOADING=1"))
    files.key.write_bytes(half.key.read_bytes())
    ca_file.write_text("")

    assert leader.terminate() == 0
    assert certificate_of(ready(standby, TIMEOUT_SEC)) == renewed.certificate.read_text()
    eventually(lambda: "is cosigning the log" in standby.log(), "the witness cosigns", TIMEOUT_SEC)

    depose(database)
    eventually(lambda: standby.log().count("is cosigning the log") == 2, "a second term",
               TIMEOUT_SEC)
    assert certificate_of(ready(standby, TIMEOUT_SEC)) == renewed.certificate.read_text()


# --- Signals and notifications ------------------------------------------------------------------

def test_a_lost_lead_is_no_stop_for_systemd(
        make_daemon: MakeDaemon, wire: Wire, database: Database, manager: Manager) -> None:
    daemon = ready(make_daemon(args=["--store", wire.url], env=manager.env).start())

    depose(database)

    steps_down = manager.wait_for("STATUS=this coordinator has lost the lead")
    stands_by = manager.wait_for("STATUS=this coordinator stands by", steps_down)
    loads = manager.wait_for("STATUS=this coordinator leads and is loading", stands_by)
    serves = manager.wait_for("STATUS=0 tasks pending", loads)
    assert manager.watchdog_at(steps_down) > WATCHDOG_USEC
    assert manager.watchdog_at(loads) > WATCHDOG_USEC
    assert manager.watchdog_at(manager.wait_for("WATCHDOG=1", serves)) == WATCHDOG_USEC
    assert "STOPPING=1" not in manager.told
    assert daemon.terminate() == 0
    manager.wait_for("STATUS=stopping", manager.wait_for("STOPPING=1"))


def test_the_status_says_why_it_cannot_write(
        make_daemon: MakeDaemon, wire: Wire, database: Database, manager: Manager) -> None:
    daemon = ready(make_daemon(args=["--store", wire.url], env=manager.env).start())
    database.query("create function refuse() returns trigger language plpgsql"
                   " as $$ begin raise 'no room' using errcode = 'disk_full'; end $$;"
                   "create trigger refuse before insert on vcp_log execute function refuse()")

    with daemon.raw() as request:
        request.send(request_for_a_token(daemon))
        outage = manager.wait_for("STATUS=cannot write: ")
        database.query("drop trigger refuse on vcp_log")

        assert "no room" in manager.told[outage]
        manager.wait_for("STATUS=0 tasks pending", outage)


@pytest.mark.parametrize("transition", ["has lost the lead", "stands by", "leads and is loading"])
def test_sigterm_ends_it_in_each_transition(
        make_daemon: MakeDaemon, wire: Wire, database: Database, manager: Manager,
        transition: str) -> None:
    daemon = ready(make_daemon(args=["--store", wire.url], env=manager.env).start())
    serves = manager.wait_for("STATUS=0 tasks pending")
    with daemon.raw() as slow:  # An unfinished request makes the drain last.
        slow.send(b"GET /healthz HTTP/1.1\r\n")
        depose(database)
        manager.wait_for(f"STATUS=this coordinator {transition}", serves)

        assert daemon.terminate(TIMEOUT_SEC) == 0


def test_sighup_never_ends_it(
        make_daemon: MakeDaemon, wire: Wire, database: Database, manager: Manager) -> None:
    daemon = make_daemon(args=["--store", wire.url], env=manager.env)
    daemon.launch_only()
    manager.wait_for("STATUS=opening the store")

    def serves_despite_sighup(times: int) -> bool:
        assert daemon.running()
        daemon.signal(signal.SIGHUP)
        return daemon.log().count(" serves ") >= times

    eventually(lambda: serves_despite_sighup(1), "it leads", TIMEOUT_SEC, 0.002)
    depose(database)
    eventually(lambda: serves_despite_sighup(2), "it leads again", TIMEOUT_SEC, 0.002)
    assert daemon.terminate() == 0


def test_signals_are_handled_while_it_waits_for_the_database_at_the_start(
        make_daemon: MakeDaemon, wire: Wire, manager: Manager) -> None:
    wire.cut()
    daemon = make_daemon(args=["--store", wire.url], env=manager.env)
    daemon.launch_only()
    manager.wait_for("STATUS=opening the store")

    daemon.signal(signal.SIGHUP)
    eventually(lambda: "certificate" in daemon.log(), "the reload")

    assert daemon.terminate() == 0
    manager.wait_for("STOPPING=1")
    assert "READY=1" not in manager.told


def test_a_stop_does_not_wait_for_a_commit_that_hangs_while_the_lead_holds(
        make_daemon: MakeDaemon, wire: Wire, database: Database) -> None:
    daemon = ready(make_daemon(args=["--store", wire.url, "--local-slots", 1,
                                     "--drain-timeout-ms", 600_000]).start())
    locks = "select 1 from pg_locks where relation = 'vcp_log'::regclass and "
    with subprocess.Popen(["psql", "--no-psqlrc", "--quiet", database.url], text=True, bufsize=1,
                          stdin=subprocess.PIPE) as psql, daemon.raw() as request:
        print("begin; lock table vcp_log;", file=psql.stdin)
        eventually(lambda: database.query(locks + "granted and mode = 'AccessExclusiveLock'"),
                   "the log is locked", TIMEOUT_SEC)
        request.send(request_for_a_token(daemon))
        eventually(lambda: database.query(locks + "not granted"), "a commit waits", TIMEOUT_SEC)

        assert daemon.terminate(30) == 0


# --- The journal --------------------------------------------------------------------------------

def journal_of(programs: Programs, path: Path, name: str, *arguments: object,
               stream: Path | None = None) -> list[str]:
    """Runs a program that fails, with JOURNAL_STREAM naming `stream` or its standard error."""
    with path.open("wb") as journal:
        named = (stream or path).stat()
        env = programs.environment({"JOURNAL_STREAM": f"{named.st_dev}:{named.st_ino}"})
        done = subprocess.run([programs.path(name), *map(str, arguments)], stderr=journal, env=env,
                              timeout=TIMEOUT_SEC, check=False)
    assert done.returncode != 0
    return path.read_text().splitlines()


def start_with_journal(process: Process) -> None:
    """Makes the standard error of the process's first run its journal."""
    journal = process.work_dir / "run-001.err"
    journal.touch()
    process.env["JOURNAL_STREAM"] = f"{journal.stat().st_dev}:{journal.stat().st_ino}"


@pytest.mark.parametrize("log_format", ["text", "json"])
def test_each_line_of_vcpd_has_its_priority(make_daemon: MakeDaemon, log_format: str) -> None:
    daemon = make_daemon(args=["--log-format", log_format, "--log-level", "debug"])
    start_with_journal(daemon)
    daemon.data_dir.mkdir(mode=0o700)
    (daemon.data_dir / "admin.token").write_text("stale\n")
    daemon.start().anonymous.get("/%0A%3C0%3Eforged")
    assert daemon.terminate() == 0

    lines = daemon.stderr().decode().splitlines()

    priorities = {"debug": "<7>", "info": "<6>", "warning": "<4>"}
    for line in lines:
        level = json.loads(line[3:])["level"] if log_format == "json" else line.split()[1]
        assert line.startswith(priorities[level]), line
    assert {line[:3] for line in lines} == set(priorities.values())


def test_a_warning_of_the_node_has_its_priority(programs: Programs, tmp_path: Path) -> None:
    lines = journal_of(programs, tmp_path / "journal", "vcp-node", "--sensor", "none-such",
                       "--coordinator", "http://127.0.0.1:1", "--token-file", tmp_path / "missing")
    assert re.match(r"<4>.*--sensor", lines[0])
    assert lines[-1].startswith("<3>vcp-node: ")


@pytest.mark.parametrize("name", ["vcpd", "vcp-node"])
def test_no_part_of_the_last_error_can_forge_a_priority(
        programs: Programs, tmp_path: Path, name: str) -> None:
    lines = journal_of(programs, tmp_path / "journal", name, "--no\n<0>" + "é" * 30_000)
    assert lines[0].startswith(f"<3>{name}: ")
    assert "".join(lines).count("é") == 30_000
    for line in lines:
        assert line.startswith("<3>")
        assert len(line.encode()) < 48 << 10  # The journal would split a longer one.


def test_a_log_that_goes_elsewhere_has_no_priorities(programs: Programs, tmp_path: Path) -> None:
    lines = journal_of(programs, tmp_path / "log", "vcpd", "--no", stream=tmp_path)
    assert lines[0].startswith("vcpd: ")
