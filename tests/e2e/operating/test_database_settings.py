# SPDX-License-Identifier: Apache-2.0
"""The database's URL and settings: its password stays secret, unreachable addresses are harmless,
and no setting lets a write be acknowledged without the standby. A failed backup is reported."""

import os
import shutil
import socket
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from harness import modules, tasks
from harness.expect import b64, ok
from harness.postgresql.shared import Database, Replicated, ready
from harness.programs import Daemon, Programs
from harness.wait import eventually

# Each password contains "Sesame". libpq mistakes some for a host, a port or a database name.
MISTYPED = [
    "postgresql://vcp:Sesame@127.0.0.1/vcp",
    "postgresql://vcp:k3/Sesame@127.0.0.1/vcp",
    "postgresql://vcp:Sesame/k3@127.0.0.1/vcp",
    "postgresql://vcp:k3@Sesame@127.0.0.1/vcp",
    "postgresql://vcp:k3@Sesame/x@127.0.0.1/vcp",
    "postgresql://vcp:k3@x?Sesame@127.0.0.1/vcp",
    "postgresql://vcp:Sesame%zz@127.0.0.1/vcp",
    "postgresql://vcp:Sesame@[::1/vcp",
    "postgresql://vcp:Sesame127.0.0.1/vcp",
    "postgresql://vcp@127.0.0.1/vcp?sslpassword=x&password=Sesame",
    "postgresql://vcp@127.0.0.1/vcp?password=k3&Sesame",
    "postgresql://vcp@127.0.0.1/vcp?password=k3&Sesame=x",
    "postgresql://vcp@127.0.0.1/vcp?pasword=Sesame",
    "postgresql://vcp@127.0.0.1/vcp?sslmode=disable;password%3DSesame",
    "postgresql+psycopg://vcp:Sesame@127.0.0.1/vcp",
    "postgresql:/vcp:Sesame@127.0.0.1/vcp",
    "vcp:Sesame@127.0.0.1/vcp",
    "host=127.0.0.1 password = 'open Sesame'",
]


@pytest.fixture(scope="module")
def database() -> Iterator[Database]:
    running = Database("client_min_messages=error", "synchronous_commit=local", "fsync=off")
    yield running
    running.end()


def said_by(programs: Programs, tmp_path: Path, *arguments: object, **variables: str) -> str:
    """Runs vcpd, which can only reach a closed local port and must fail. Returns its output."""
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        variables |= {"PGHOSTADDR": "127.0.0.1", "PGPORT": str(closed.getsockname()[1])}
        done = programs.run("vcpd", "--data-dir", tmp_path / "data", "--listen", "127.0.0.1:0",
                            *arguments, env=variables)
    assert done.returncode != 0
    return str((done.stdout + done.stderr).decode())


@pytest.mark.parametrize("url", MISTYPED)
def test_the_password_of_a_mistyped_url_is_not_printed(programs: Programs, tmp_path: Path,
                                                       url: str) -> None:
    assert "Sesame" not in said_by(programs, tmp_path, f"--store={url}")
    assert "Sesame" not in said_by(programs, tmp_path, VCP_STORE=url)


@pytest.mark.parametrize("line", ["store = postgresql://vcp:Sesame@db/vcp",
                                  "store = \u201cpostgresql://vcp:Sesame@db/vcp\u201d",
                                  'store = "postgresql://vcp:a"Sesame@db/vcp"',
                                  'store = "mysql://vcp:Sesame@db/vcp"'])
def test_the_password_in_a_wrong_line_of_the_settings_is_not_printed(
        programs: Programs, tmp_path: Path, line: str) -> None:
    (tmp_path / "vcpd.toml").write_text(line + "\n", encoding="utf-8")
    said = said_by(programs, tmp_path, "--config", tmp_path / "vcpd.toml", "--check-config")
    assert "vcpd.toml:1" in said
    assert "Sesame" not in said


@pytest.mark.parametrize(("rest", "cause"), [
    ("/vcp?pool_size=5", "does not know the parameter pool_size"),
    ("/vcp?currentSchema=vcp", "does not know one of its parameters"),
    ("/vcp?sslmode=required", "invalid sslmode value"),
    (":65536/vcp", "a port is not a number"),
])
def test_a_fault_elsewhere_in_the_url_is_not_blamed_on_the_password(
        programs: Programs, tmp_path: Path, rest: str, cause: str) -> None:
    store = f"--store=postgresql://vcp:Sesame@127.0.0.1{rest}"
    for check in ([], ["--check-config"]):
        said = said_by(programs, tmp_path, store, *check)
        assert cause in said
        assert "password" not in said


def test_a_server_that_is_too_old_is_named(programs: Programs, tmp_path: Path) -> None:
    def greet(server: socket.socket) -> None:
        with server.accept()[0] as client:
            client.recv(4096)
            # Without the last two, libpq would ask whether the server accepts writes.
            told = ["server_version 13.9", "in_hot_standby off",
                    "default_transaction_read_only off"]
            statuses = [(b"S", f"{each} ".replace(" ", "\0").encode()) for each in told]
            for kind, body in ((b"R", bytes(4)), *statuses, (b"Z", b"I")):
                client.sendall(kind + (len(body) + 4).to_bytes(4, "big") + body)
            client.recv(4096)

    with socket.create_server(("127.0.0.1", 0)) as server, ThreadPoolExecutor() as pool:
        server.settimeout(20)
        pool.submit(greet, server)
        url = f"postgresql://vcp@127.0.0.1:{server.getsockname()[1]}/vcp"
        said = said_by(programs, tmp_path, f"--store={url}?sslmode=disable&gssencmode=disable")
    assert "PostgreSQL 13, which is too old" in said
    assert "search_path" not in said


def test_a_password_that_the_shell_has_split_is_not_printed(programs: Programs,
                                                            tmp_path: Path) -> None:
    words = ["postgresql://vcp:open", "Sesame", "now@db/vcp"]
    assert "Sesame" not in said_by(programs, tmp_path, "--store", *words)


def test_the_server_does_not_get_to_repeat_a_misplaced_password(
        programs: Programs, tmp_path: Path, database: Database) -> None:
    url = database.url.replace("/postgres?", "/Sesame@db/vcp?")
    done = programs.run("vcpd", "--data-dir", tmp_path / "data", "--store", url)
    assert b"does not exist" in done.stderr
    assert b"Sesame" not in done.stderr


def test_dead_addresses_before_the_primary_do_not_keep_it_from_serving(
        programs: Programs, tmp_path: Path, database: Database) -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        port = silent.getsockname()[1]
        url = database.store_of(tmp_path).replace("host=", "host=" + "127.0.0.1," * 3)
        daemon = Daemon(programs, tmp_path, args=["--store", f"{url}&port={f'{port},' * 3}5432"])
        ready(daemon.start())
        uploaded = daemon.admin.send("POST", "blobs", "application/octet-stream", b"hello")
        assert uploaded.status == 201
        assert daemon.terminate() == 0
    assert "does not lead any more" not in daemon.log()


def test_no_setting_lets_a_write_be_acknowledged_without_the_standby(
        programs: Programs, tmp_path: Path, database: Database) -> None:
    daemon = ready(Daemon(programs, tmp_path, args=["--store", database.store_of(tmp_path)],
                          env={"PGOPTIONS": "-c statement_timeout=1000"}).start())
    admin = daemon.admin
    database.query("alter system set synchronous_standby_names = 'absent'")
    database.query("select pg_reload_conf()")
    try:
        eventually(lambda: database.query("select 1 from pg_stat_activity"
                                          " where wait_event = 'SyncRep'"), "a renewal waits")
        assert admin.post("tokens", json={"role": "reader", "owner": "ann"}).status == 503
    finally:
        database.query("alter system reset synchronous_standby_names")
        database.query("select pg_reload_conf()")
        programs.end(daemon)


def test_a_backup_fails_if_the_database_cannot_deliver_content(
        programs: Programs, tmp_path: Path, database: Database) -> None:
    store = database.store_of(tmp_path)
    daemon = ready(Daemon(programs, tmp_path, args=["--store", store]).start())
    assert daemon.admin.send("POST", "blobs", "application/octet-stream", b"hello").status == 201
    for folder in (daemon.data_dir / "content").glob("??"):
        shutil.rmtree(folder)
    subprocess.run(["psql", "-X", "-c", "alter table vcp_content rename piece to gone", store],
                   check=True)
    daemon.admin.get("backup")
    assert "a backup was aborted: the database: " in daemon.log()
    assert "damaged" not in daemon.log()
    programs.end(daemon)


@pytest.mark.clock
def test_a_mesh_moves_in_over_a_slow_synchronous_standby(programs: Programs,
                                                         tmp_path: Path) -> None:
    daemon = Daemon(programs, tmp_path).start()
    blob = os.urandom(16_000_000)
    ok(daemon.admin.send("POST", "blobs", "application/octet-stream", blob), 201)
    module_id = tasks.upload(daemon.admin, modules.echo())
    batch = (tasks.parked(module_id, input=b64(os.urandom(3900))) for _ in range(1000))
    submitted = daemon.admin.send("POST", "tasks/batch", "application/x-ndjson",
                                  tasks.lines(*batch))
    assert all("task_id" in line for line in submitted.ndjson())
    assert daemon.terminate() == 0
    servers = Replicated("fsync=off", "autovacuum=off", throttled=True)
    try:
        servers.throttle(3_000_000)  # The blob alone takes longer than a lease lasts.
        done = programs.run("vcpd", "--data-dir", daemon.data_dir, "--store", servers.url,
                            "--move-in", timeout=240)
        assert done.returncode == 0, done.stderr
        assert int(servers.query("select sum(length(piece)) from vcp_content")) > len(blob)
    finally:
        servers.end()
