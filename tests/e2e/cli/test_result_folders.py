# SPDX-License-Identifier: Apache-2.0
"""A second run into the same folder of `--out`."""

import fcntl
import hashlib
import json
import os
import re
import signal
import subprocess
from collections.abc import Callable
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any

import pytest

from harness import modules, tasks
from harness.expect import ok
from harness.programs import Daemon
from harness.wait import LATE_SIGNALS

Vcp = Callable[..., CompletedProcess[bytes]]
Write = Callable[..., str]
RECORD = ".vcp-results"

pytestmark = pytest.mark.usefixtures("real_node")


@pytest.fixture
def here(vcp: Vcp, tmp_path: Path) -> Write:
    """Runs vcp in the test's folder, checks its exit status and returns its messages."""
    def run(*arguments: str, status: int = 0) -> str:
        done = vcp(*arguments, cwd=tmp_path, env={"XDG_CACHE_HOME": str(tmp_path / "cache")})
        assert done.returncode == status, done
        return done.stderr.decode()
    return run


@pytest.fixture
def write(here: Write, tmp_path: Path) -> Write:
    """Submits a program that writes files with these names, and saves them in out/."""
    def run(*names: str, first: str = "a", command: tuple[str, ...] = ("submit",)) -> str:
        (tmp_path / "p.wat").write_text(modules.writing(*names, size=1, first=first))
        return here(*command, "p.wat", "--out", "out")
    return run


@pytest.fixture
def sweep(here: Write, tmp_path: Path) -> Write:
    """Runs a set of `count` tasks, each of which writes the file x if output files are enabled."""
    def run(count: int, files: bool = False) -> str:
        (tmp_path / "p.wat").write_text(modules.writing("x", size=1) if files else modules.echo())
        (tmp_path / "s.toml").write_text(
            f'program = "p.wat"\ninputs = "{{index}}"\ncount = {count}\n' + "out_mb = 1" * files)
        return here("sets", "submit", "s.toml", "--out", "out")
    return run


@pytest.fixture
def out(tmp_path: Path) -> Path:
    (tmp_path / "out").mkdir()
    return tmp_path / "out"


def names(folder: Path) -> set[str]:
    return {path.name for path in folder.iterdir()} - {RECORD}


def record_line(path: str, content: bytes) -> str:
    digest = "sha256:" + hashlib.sha256(content).hexdigest()
    return json.dumps({"path": path, "sha256": digest}) + "\n"


@pytest.mark.parametrize("command", ["submit", "run"])
def test_a_rerun_removes_earlier_results_only(write: Write, out: Path, command: str) -> None:
    assert write("x", "y", command=(command,)) == ""
    assert write("x", "y", first="c", command=(command,)) == ""
    (out / "notes").write_text("mine")
    told = write("x", first="e", command=(command,))
    assert names(out) == {"x", "notes"} and (out / "x").read_text() == "e"
    assert "removed results of an earlier run: 'y'" in told
    assert "not from this run: 'notes'" in told


def test_a_set_may_change_its_size_and_shape(sweep: Write, out: Path) -> None:
    sweep(11)
    assert "warning" not in sweep(3)
    assert names(out) == {"0", "1", "2", "index.csv"}
    assert "warning: out" not in sweep(2, files=True)
    assert names(out) == {"0", "1", "0.stdout", "1.stdout", "index.csv"}
    assert "warning" not in sweep(1)
    assert names(out) == {"0", "index.csv"} and (out / "0").read_text() == "0"


def test_a_set_without_results_removes_nothing(
        vcp: Vcp, sweep: Write, here: Write, out: Path, tmp_path: Path) -> None:
    sweep(2)
    of = vcp("sets", "submit", "s.toml", "--no-wait", "--label", "no=node",
             cwd=tmp_path).stdout.decode().strip()
    told = here("sets", "output", of, "--out", "out")
    assert "0 of 2 tasks completed, 0 failed, 0 cancelled, 2 unfinished" in told
    assert names(out) == {"0", "1", "index.csv"} and "not from this run: '0', '1'" in told
    here("sets", "cancel", of)
    assert "0 failed, 2 cancelled;" in here("sets", "output", of, "--out", "out")
    assert names(out) == {"0", "1", "index.csv"}


def test_a_set_removes_earlier_results_only_once_it_has_ended(
        sweep: Write, here: Write, client: Any, out: Path) -> None:
    sweep(2)
    of = ok(client.post("sets", json={"tasks": 2}), 201)["set_id"]
    first = tasks.submit(client, tasks.upload(client, modules.echo()), set_id=of, set_index=0)
    here("tasks", "wait", first["task_id"])
    assert "1 of 2 tasks completed" in here("sets", "output", of, "--out", "out")
    assert names(out) == {"0", "1", "index.csv"}
    here("sets", "cancel", of)
    assert "status is cancelled, so outputs are missing" in here("sets", "output", of)
    here("sets", "output", of, "--out", "out")
    assert names(out) == {"0", "index.csv"}


def test_changed_results_are_kept(write: Write, out: Path) -> None:
    write("x", "y")
    (out / "x").write_text("X")
    (out / "y").write_text("Y")
    told = write("x", first="c")
    assert "was changed" in told and "'x.kept', 'y'" in told
    write("x", "y", first="e")
    assert {name: (out / name).read_text() for name in names(out)} == {
        "x": "e", "y": "f", "x.kept": "X", "y.kept": "Y"}


def test_nothing_is_written_through_links(sweep: Write, out: Path, tmp_path: Path) -> None:
    outside = tmp_path / "outside"
    outside.mkdir()
    (outside / "x").write_text("mine")
    (out / "0").symlink_to(outside)
    (out / "0.stdout").symlink_to(outside / "missing")
    (out / "1.stdout").hardlink_to(outside / "x")
    (out / "1").mkdir()
    for name in ("1/x", "index.csv", RECORD):
        (out / name).symlink_to(outside / "x")
    assert "out/0 is a link" in sweep(2, files=True)
    assert names(outside) == {"x"} and (outside / "x").read_text() == "mine"
    assert [(out / name).read_text() for name in ("0/x", "1/x", "0.stdout")] == ["a", "a", "done"]


def test_the_folder_itself_may_be_a_link(write: Write, tmp_path: Path) -> None:
    (tmp_path / "scratch").mkdir()
    (tmp_path / "out").symlink_to("scratch")
    assert write("x") == ""
    assert names(tmp_path / "scratch") == {"x"}


def test_a_forged_record_removes_nothing_outside(write: Write, out: Path, tmp_path: Path) -> None:
    mine = tmp_path / "mine"
    mine.write_text("mine")
    (out / "up").symlink_to(tmp_path)
    (out / "link").symlink_to(mine)
    os.mkfifo(out / "pipe")
    paths = ("../mine", str(mine), "up/mine", "link", "pipe", "a/../../mine", "", ".")
    (out / RECORD).write_text("".join(record_line(path, b"mine") for path in paths) + "[\n")
    assert "not a valid record" in write("x")
    assert mine.read_text() == "mine" and names(out) == {"x", "up", "link", "pipe"}


@pytest.mark.parametrize("command", ["submit", "run"])
def test_inputs_of_the_run_stay(write: Write, out: Path, command: str) -> None:
    write("x")
    assert "not from this run: 'x'" in write("y", command=(command, "--file", "old=out"))
    assert names(out) == {"x", "y"}


def test_only_what_a_killed_run_left_is_removed(write: Write, out: Path, tmp_path: Path) -> None:
    left = [".vcp-part-1", "7/a/.vcp-part-2", "7/b/.vcp-part-3"]
    others = [".vcp-part-notes", "busy/.vcp-part-4", "../outside/.vcp-part-5"]
    for path in left + others:
        (out / path).parent.mkdir(parents=True, exist_ok=True)
        (out / path).touch()
    (out / "empty").mkdir()
    (out / "link").symlink_to(tmp_path / "outside")
    busy = os.open(out / "busy", os.O_RDONLY)
    try:
        fcntl.flock(busy, fcntl.LOCK_EX)
        assert "'7'" not in write("x")
    finally:
        os.close(busy)
    assert set(os.listdir(out)) == {RECORD, "x", ".vcp-part-notes", "busy", "empty", "link"}
    assert all((out / path).exists() for path in others)


def test_ctrl_c_leaves_no_empty_folders(server: Daemon, tmp_path: Path, out: Path) -> None:
    (tmp_path / "p.wat").write_text(modules.writing("x"))
    (tmp_path / "s.toml").write_text('program = "p.wat"')
    (out / "1").mkdir(parents=True)
    # The first sync is that of the record, and the second that of a result.
    ran = subprocess.run(
        ["env", "--default-signal=INT", "strace", "-o", "calls", "--inject=fsync:signal=INT:when=2",
         server.programs.path("vcp"), "--server", server.url, "--token-file", server.token_file(),
         "sets", "submit", "s.toml", "--count=3", "--out-mb=1", "--out", out],
        cwd=tmp_path, check=False, timeout=120, env=server.programs.environment({}),
    )  # fmt: skip
    assert ran.returncode == -signal.SIGINT
    assert re.search(r'mkdirat\(\d+, "2"', (tmp_path / "calls").read_text())
    # ThreadSanitizer holds the signal back until the first result is in place.
    placed = {"0"} if LATE_SIGNALS and (out / "0/x").exists() else set()
    assert set(os.listdir(out)) == {RECORD, "1"} | placed


def test_a_failed_run_removes_nothing(write: Write, here: Write, out: Path, tmp_path: Path) -> None:
    write("x")
    (tmp_path / "p.wat").write_text(modules.exiting(3))
    assert "not from this run: 'x'" in here("submit", "p.wat", "--out", "out", status=1)
    assert names(out) == {"x"}


def test_downloads_add_up_and_waiting_replaces(
        vcp: Vcp, write: Write, here: Write, out: Path, tmp_path: Path) -> None:
    (tmp_path / "q.wat").write_text(modules.writing("y"))
    task = json.loads(vcp("submit", tmp_path / "q.wat", "--out-mb", "1", "--json").stdout)
    write("x")
    here("tasks", "files", task["task_id"], "-o", "out")
    assert names(out) == {"x", "y"}
    here("tasks", "wait", task["task_id"], "--out", "out")
    assert names(out) == {"y"}


@pytest.mark.parametrize("descriptors", [64, 256])
def test_files_get_their_names_only_once_they_are_on_disk(
    server: Daemon, tmp_path: Path, out: Path, descriptors: int
) -> None:
    (tmp_path / "p.wat").write_text(modules.echo())
    (tmp_path / "s.toml").write_text('program = "p.wat"')
    sweep = ["s.toml", "--inputs", "{index}", "--count", "100", "--out", out]
    subprocess.run(
        ["prlimit", f"--nofile={descriptors}", "strace", "-y", "-o", "calls",
         server.programs.path("vcp"), "--server", server.url, "--token-file", server.token_file(),
         "sets", "submit", *sweep],
        cwd=tmp_path, check=True, timeout=120,
        env=server.programs.environment({"ASAN_OPTIONS": "detect_leaks=0"}),
    )  # fmt: skip
    unsynced, renamed = set(), 0
    calls = (tmp_path / "calls").read_text()
    for call, file in re.findall(r"^(\w+)\(.*?(\.vcp-part-\d+)", calls, re.MULTILINE):
        if call == "write":
            unsynced.add(file)
        elif call == "fsync":
            unsynced.discard(file)
        elif call == "syncfs":
            unsynced.clear()
        elif call.startswith("rename"):
            assert file not in unsynced
            renamed += 1
    assert renamed > 100
    assert [int((out / f"{index:02}").read_text()) for index in range(100)] == list(range(100))
