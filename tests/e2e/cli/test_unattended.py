# SPDX-License-Identifier: Apache-2.0
"""What scripts and services need from vcp: --timeout, --keep-trying, and cancelling by tag."""

import json
import signal
import socket
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any

import pytest

from ambient_vcp import Mesh, TaskFailed
from ambient_vcp.net import transport
from harness import modules, tasks
from harness.expect import ok
from harness.fakes.listener import Listener, connect, shut_down, start
from harness.programs import Daemon, Process
from harness.wait import eventually

Vcp = Callable[..., CompletedProcess[bytes]]
Start = Callable[..., Daemon]
TIMED_OUT = 124


def access(daemon: Daemon, url: str = "") -> list[object]:
    return ["--server", url or daemon.url, "--token-file", daemon.token_file()]


@pytest.fixture
def background(programs: Any, tmp_path: Path) -> Iterator[Process]:
    process = Process(programs, "vcp", tmp_path / "logs")
    yield process
    programs.end(process)


@pytest.fixture
def sweep(tmp_path: Path, wat: Callable[[str], Path]) -> Path:
    (tmp_path / "s.toml").write_text(f'program = "{wat(modules.echo())}"\ncount = 3\n')
    return tmp_path / "s.toml"


@pytest.mark.parametrize("command", ["tasks wait", "tasks log --follow", "sets wait"])
def test_a_timeout_ends_the_wait_but_not_the_work(vcp: Vcp, server: Daemon, command: str) -> None:
    group = ok(server.admin.post("sets", json={"tasks": 1}), 201)["set_id"]
    task = tasks.park(server.admin, set_id=group)["task_id"]
    ran = vcp(*command.split(), group if command == "sets wait" else task, "--timeout", "1s")
    assert (ran.returncode, ran.stdout) == (TIMED_OUT, b"") and b"timed out" in ran.stderr
    assert ok(server.admin.get(f"tasks/{task}"))["status"] == "pending"


def test_a_timeout_needs_no_response(vcp: Vcp, server: Daemon, sweep: Path) -> None:
    server.signal(signal.SIGSTOP)
    try:
        assert vcp("sets", "submit", sweep, "--timeout", 1).returncode == TIMED_OUT
    finally:
        server.signal(signal.SIGCONT)


@pytest.mark.parametrize(("setting", "flags"), [("1", []), ('"1h"', ["--timeout=1"])])
def test_a_sweep_file_sets_the_timeout_unless_a_flag_does(
        vcp: Vcp, sweep: Path, setting: str, flags: list[str]) -> None:
    sweep.write_text(sweep.read_text() + f"timeout = {setting}\n")
    assert vcp("sets", "submit", sweep, *flags).returncode == TIMED_OUT


def test_a_sweep_file_can_keep_trying(server: Daemon, background: Process, sweep: Path) -> None:
    sweep.write_text(sweep.read_text() + 'keep_trying = "5m"\n')
    with Listener(socket.socket.close) as absent:
        background.launch([*access(server, absent.url), "sets", "submit", sweep])
        eventually(lambda: "keeps trying for 300 s" in background.log(), "the notice", 60)


def test_a_timeout_names_the_task(server: Daemon, background: Process, wat: Any) -> None:
    background.launch([*access(server), "submit", wat(modules.echo()), "--timeout", "1h"])
    eventually(lambda: "no node" in background.log(), "vcp waits", 60)
    background.signal(signal.SIGALRM)  # The hour is over.
    assert background.wait() == TIMED_OUT
    assert f"task {server.admin.items('tasks')[0]['task_id']} continues" in background.log()


def test_a_timeout_leaves_no_half_submitted_set(
        start_daemon: Start, background: Process, sweep: Path) -> None:
    daemon = start_daemon(args=["--max-pending-per-owner", "1"])
    background.launch([*access(daemon), "sets", "submit", sweep, "--timeout", "1h"])
    eventually(lambda: daemon.admin.items("tasks"), "the first task", 60)
    background.signal(signal.SIGALRM)
    assert background.wait() == TIMED_OUT
    eventually(lambda: daemon.admin.items("sets")[0]["status"] == "cancelled", "the set's end")


def test_unsafe_or_misleading_values_are_refused(vcp: Vcp, sweep: Path) -> None:
    for flag in ("--timeout=0", "--timeout=-1", "--timeout=", "--keep-trying=1d"):
        assert vcp("sets", "submit", sweep, "--no-wait", flag).returncode == 2, flag
    sweep.write_text(sweep.read_text() + "timeout = 0\n")
    assert vcp("sets", "submit", sweep, "--no-wait").returncode == 2


class LossyRelay(Listener):
    """Delivers submissions, but loses their responses until `is_mended` is set."""

    def __init__(self, port: int) -> None:
        self.is_mended = False
        self.lost = 0
        self._to = port
        super().__init__(self._serve)

    def _serve(self, client: socket.socket) -> None:
        loses = threading.Event()

        def respond() -> None:
            try:
                while (data := behind.recv(65536)) and not loses.is_set():
                    client.sendall(data)
            finally:
                shut_down(client)

        with client, connect(self._to) as behind:
            start(respond)
            while data := client.recv(65536):
                if data.startswith(b"POST /api/v1/tasks") and not self.is_mended:
                    loses.set()
                    self.lost += 1
                behind.sendall(data)


@pytest.mark.parametrize("count", [1, 3])
def test_a_submission_outlasts_a_restart_and_runs_once(
        start_daemon: Start, background: Process, sweep: Path, count: int) -> None:
    daemon = start_daemon()
    command = ["submit", sweep.with_name("module.wat")] if count == 1 else ["sets", "submit", sweep]
    with LossyRelay(daemon.port) as relay:
        background.launch([*access(daemon, relay.url), *command, "--no-wait", "--keep-trying=5m"])
        eventually(lambda: "keeps trying" in background.log(), "the usual attempts are over", 60)
        assert daemon.admin.items("tasks")
        daemon.crash()
        relay.is_mended = True
        assert background.wait(60) == 0
    made = daemon.admin.items("tasks")
    assert [task["status"] for task in made] == ["pending"] * count
    assert background.stdout().decode().strip() == made[0]["task_id" if count == 1 else "set_id"]


def test_python_keeps_trying_too(start_daemon: Start, monkeypatch: pytest.MonkeyPatch,
                                 wat: Any) -> None:
    monkeypatch.setattr(transport, "SOON", (0.01,))
    monkeypatch.setattr(transport, "LATER", ())
    daemon = start_daemon()
    with (LossyRelay(daemon.port) as relay, ThreadPoolExecutor() as pool,
          Mesh(relay.url, daemon.admin_token, keep_trying=120) as mesh):
        submitted = pool.submit(mesh.submit, wat(modules.echo()))
        eventually(lambda: relay.lost > 3, "more than the usual attempts", 60)
        relay.is_mended = True
        assert [submitted.result().id] == [it["task_id"] for it in daemon.admin.items("tasks")]


def test_trying_ends(server: Daemon, programs: Any, sweep: Path) -> None:
    with Listener(socket.socket.close) as dead:
        ran = programs.run("vcp", *access(server, dead.url), "sets", "submit", sweep,
                           "--keep-trying", 1)
    assert ran.returncode == 1 and b"is back" not in ran.stderr


def test_cancelling_by_tag_takes_every_match_and_nothing_else(vcp: Vcp, server: Daemon) -> None:
    module = tasks.upload(server.admin, modules.echo())
    both = tasks.parked(module, tags={"job": "a&b", "day": "1"})
    ids = {it["task_id"] for it in tasks.batch(server.admin, tasks.lines(*[both] * 201))}
    tasks.park(server.admin, tags={"job": "a&b"})
    for wrong in ([], ["--tag", ""], ["--name", ""], ["--status", "pending"],
                  ["--tag", "day=1", "--name", ""], ["--tag", "day=1", "--limit", 1]):
        assert vcp("tasks", "cancel", *wrong).returncode == 2, wrong
    assert vcp("tasks", "cancel", "", "--tag", "day=1").returncode != 0
    running = vcp("tasks", "cancel", "--tag", "day=1", "--status", "running")
    assert running.stdout == b"Cancelled 0 tasks.\n"

    ran = vcp("tasks", "cancel", "--tag", "job=a&b", "--tag", "day=1", "--json")
    assert set(json.loads(ran.stdout)["cancelled"]) == ids
    assert vcp("tasks", "cancel", "--tag", "job=a&b").stdout == b"Cancelled 1 task.\n"


def test_a_full_quota_is_not_blamed_on_the_limits_of_the_task(
        start_daemon: Start, programs: Any, wat: Any) -> None:
    daemon = start_daemon(args=["--max-stored-mb-per-owner", "1", "--local-slots", "1"])
    program = wat(modules.writing("large", size=2 << 20))
    said = programs.run("vcp", *access(daemon), "submit", program, "--out-mb", 8).stderr
    assert b"storage quota" in said and b"--out-mb" not in said
    assert b"--out-mb" in programs.run("vcp", *access(daemon), "submit", program,
                                       "--out-mb", 1).stderr
    with Mesh(daemon.url, daemon.admin_token) as mesh, pytest.raises(TaskFailed) as failed:
        mesh.run(program, limits={"files_bytes": 8 << 20})
    assert failed.value.causes == ("storage_quota",) and "files_bytes" not in str(failed.value)
