# SPDX-License-Identifier: Apache-2.0
"""vcp exec sends little and distrusts results. Small modules leave whatever a node might forge.

toolchain/exec_suite.py has the tests with real journals.
"""

import hashlib
import os
import signal
from pathlib import Path
from typing import Any

import pytest

from harness.tools.shell import NOT_DELIVERED, Shell, finish
from harness.wait import eventually

WASI = 'import "wasi_snapshot_preview1"'
CAT = f"""(module
  ({WASI} "fd_read" (func $read (param i32 i32 i32 i32) (result i32)))
  ({WASI} "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
  (memory (export "memory") 1) (data (i32.const 0) "\\10\\00\\00\\00\\ff")
  (func (export "_start")
    (drop (call $read (i32.const 0) (i32.const 0) (i32.const 1) (i32.const 4)))
    (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8)))))"""
TOOL = "vcp exec ../tool.wat"


def forge(shell: Shell, *paths: str, journal: str | None = "", code: int = 0) -> None:
    """Writes ../tool.wat. In its journal, | ends a record, and ~ is the working folder."""
    files = dict.fromkeys(paths, "new")
    if journal is not None:
        records = journal.replace("|", "\0").replace("~", str(shell.folder))
        files |= {".vcp/journal": records, ".vcp/stdout": "output", ".vcp/stderr": "errors"}
    data = bytearray(16)

    def text(value: object) -> str:
        start = len(data)
        data.extend(str(value).encode())
        return f"(i32.const {start}) (i32.const {len(data) - start})"

    steps = []
    for path, content in files.items():
        steps += [f"(drop (call $mkdir (i32.const 3) {text(folder)}))"
                  for folder in reversed(Path("out", path).parents)]
        steps.append(f"(call $leave {text(Path('out', path))} {text(content)})")
    escaped = "".join(f"\\{byte:02x}" for byte in data)
    (shell.folder / "../tool.wat").write_text(f"""(module
      ({WASI} "path_create_directory" (func $mkdir (param i32 i32 i32) (result i32)))
      ({WASI} "path_open" (func $open (param i32 i32 i32 i32 i32 i64 i64 i32 i32) (result i32)))
      ({WASI} "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
      ({WASI} "proc_exit" (func $exit (param i32)))
      (memory (export "memory") 1) (data (i32.const 0) "{escaped}")
      (func (export "{'other' if journal is None else 'vcp_journal_1'}"))
      (func $leave (param i32 i32 i32 i32)
        (drop (call $open (i32.const 3) (i32.const 0) (local.get 0) (local.get 1) (i32.const 1)
                          (i64.const 64) (i64.const 0) (i32.const 0) (i32.const 8)))
        (i32.store (i32.const 0) (local.get 2))
        (i32.store (i32.const 4) (local.get 3))
        (drop (call $write (i32.load (i32.const 8)) (i32.const 0) (i32.const 1) (i32.const 12))))
      (func (export "_start") {' '.join(steps)} (call $exit (i32.const {code}))))""")


@pytest.fixture
def shell(server: Any, real_node: Any, names: Any, tmp_path: Path) -> Shell:
    return Shell(server, tmp_path, names("owner"))


def test_files_streams_and_the_exit_code_arrive_with_a_receipt(shell: Shell) -> None:
    forge(shell, "a", "b.1", "sub/c", "d", code=3)
    streams = shell.run(f"VCP_TAG=w {TOOL} a --help --out=b -osub/c of=d", 3)
    assert streams == ("output", "errors")
    assert shell.files() == dict.fromkeys(["a", "b.1", "sub/c", "d"], b"new") | {"sub": None}
    [task] = shell.tasks()
    assert task["verification"]["mode"] == "recheck"
    shell.run(f"vcp receipts export --tag workflow=w -o ../all; grep -rq {task['task_id']} ../all")


@pytest.mark.parametrize(("words", "sent"), [
    ("m a", "a a.1"), ("m --in=a", "a a.1"), ("m -ia", "a a.1"), ("m $PWD/d/../a", "a a.1"),
    ("m . d .. .env ../far to-far to-env d/.git/token", ""), ("m to-a", "to-a"),
    ("--file d m", "d/b"), ("--file .env --file to-far m", ".env to-far"),
    ("--reads .. m to-far to-env", "to-far"), ("--writes d --writes '*' m", "")])
def test_little_is_sent(shell: Shell, words: str, sent: str) -> None:
    shell.run("mkdir -p d/.git; touch a a.1 ab .env d/b d/.git/token ../far ../work.tar;"
              "mkfifo a.pipe; ln -s ../far to-far; ln -s ../../far d; ln -s .env to-env;"
              "ln -s a to-a")
    assert shell.run(f"vcp exec --dry-run {words}")[0].split() == sent.split()
    assert not shell.tasks()


@pytest.mark.parametrize("path", ["GNUmakefile", "ab", "d/x", "a.d/x", "it's $(false) [1]*"])
def test_an_unexpected_file_can_be_accepted_without_another_run(shell: Shell, path: str) -> None:
    forge(shell, "a", path, code=7)
    shell.run("mkdir d")
    command = shell.refusal(f"{TOOL} . d a").splitlines()[-1]
    assert shell.run(command, 7) == ("output", "errors")
    assert shell.files()[path] == b"new"
    assert len(shell.tasks()) == 1


@pytest.mark.parametrize("changed", ["input", "target"])
def test_a_result_is_not_accepted_after_a_change(shell: Shell, changed: str) -> None:
    forge(shell, "target", journal="R~/input|")
    shell.run("touch input")
    command = shell.refusal(f"{TOOL} input").splitlines()[-1]
    shell.run(f"echo edited > {changed}")
    assert "has changed since the run" in shell.refusal(command)


@pytest.mark.parametrize(("before", "path", "reason"), [
    ("true", ".bashrc", "hidden"), ("mkdir .git", ".git/config", "hidden"),
    ("touch x; chmod +x x", "x", "executable"), ("touch y; ln -s y x", "x", "a link"),
    ("ln -s nowhere x", "x", "a link"), ("mkdir d; ln -s d x", "x/y", "behind a link"),
    ("mkdir x", "x", "not a regular file"), ("mkfifo x", "x", "not a regular file")])
def test_some_files_are_never_written(shell: Shell, before: str, path: str, reason: str) -> None:
    forge(shell, "a", path)
    shell.run(before)
    message = shell.refusal(f"vcp exec --writes {path} ../tool.wat a {path}")
    assert f"{path}, because it is {reason}" in message
    shell.run(f"{message.splitlines()[-1]}; test -f result-*/a")


def test_a_named_path_outside_the_folder_needs_a_flag(shell: Shell, tmp_path: Path) -> None:
    forge(shell, f".vcp/root{tmp_path}/far")
    command = shell.refusal(f"{TOOL} ../far").splitlines()[-1]
    shell.run(f"test ! -e ../far; {command}; test -s ../far")


@pytest.mark.parametrize(("journal", "complaint"), [
    ("R~/private|", "--file private"), ("D~/private|", "not sent"), ("D~|", "working folder"),
    ("D~/d|", "not empty"), ("M~/.git|", "hidden"), ("M~/\x1b[2J|", "--writes"), ("S~/b|", "link"),
    ("D~/d/../private|", "invalid"), ("R~/a", "invalid"), ("?|", "invalid"), ("I|", "input")])
def test_a_forged_journal_gains_nothing(shell: Shell, journal: str, complaint: str) -> None:
    forge(shell, "a", journal=journal)
    shell.run("mkdir d; touch private d/x")
    message = shell.refusal(f"{TOOL} a d")
    assert complaint in message
    assert "\x1b" not in message
    assert len(shell.tasks()) == 1


def test_replaced_and_deleted_files_are_kept_for_a_while(shell: Shell, tmp_path: Path) -> None:
    kept = tmp_path / "state/ambient-vcp/replaced"
    forge(shell, "a", journal="D~/b|")
    shell.run(f"mkdir -p {kept}/2001-01-01; echo 1 > a; echo 2 > b; {TOOL} a b")
    assert shell.files() == {"a": b"new"}
    assert shell.run(f"cat {kept}/*/*$PWD/[ab]; test ! -e {kept}/2001-01-01")[0] == "1\n2\n"


def test_a_delivery_that_fails_leaves_nothing(shell: Shell) -> None:
    forge(shell, "a", "d/b")
    shell.run("touch a ../state")
    assert "state" in shell.refusal(f"{TOOL} a d/b")


@pytest.mark.parametrize(("meanwhile", "code"), [
    ("echo edited > a", NOT_DELIVERED), ("touch b", NOT_DELIVERED), ("rm a", NOT_DELIVERED),
    ("touch side", NOT_DELIVERED), ("touch a.log other; mkdir d", 0)])
def test_only_changes_that_matter_stop_a_delivery(
        start_daemon: Any, start_node: Any, tmp_path: Path, meanwhile: str, code: int) -> None:
    daemon = start_daemon()
    shell = Shell(daemon, tmp_path)
    forge(shell, "a", "b", "d/c", journal="R~/a.log|R~/side|R~/d|M~/d|")
    call = shell.start("touch a; vcp exec --writes b ../tool.wat a d/c")
    eventually(shell.tasks, "the submission", 120)
    shell.run(meanwhile)
    start_node(daemon)
    finish(call, code)
    assert (b"new" in shell.files().values()) == (code == 0)


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_cancels_the_task(shell: Shell, number: int) -> None:
    forge(shell)
    call = shell.start("exec env --default-signal vcp exec --region nowhere ../tool.wat")
    eventually(shell.tasks, "the submission", 120)
    call.send_signal(number)
    finish(call, -number)
    assert [task["status"] for task in shell.tasks()] == ["cancelled"]


def test_only_the_same_call_accepts_a_task_after_a_timeout(
        start_daemon: Any, start_node: Any, tmp_path: Path) -> None:
    daemon = start_daemon()
    shell = Shell(daemon, tmp_path)
    forge(shell, "b", journal="R~/a|")
    call = shell.start("touch a; exec vcp exec --timeout 900 ../tool.wat a b")
    assert call.stderr and "vcp: task" in call.stderr.readline()  # It waits for a node.
    call.send_signal(signal.SIGALRM)
    accept = f"--accept {shell.tasks()[0]['task_id']}"
    assert accept in finish(call, 124)[1]
    start_node(daemon)
    assert "other arguments" in shell.refusal(f"vcp exec {accept} ../tool.wat b")
    shell.run(f"vcp exec {accept} ../tool.wat a b; rm b; echo edited > a")
    assert "a has changed" in shell.refusal(f"vcp exec {accept} ../tool.wat a b")


@pytest.mark.parametrize(("path", "journal", "mode"), [
    ("a.gz", "", "640"), ("b", "D~/a|", "640"), ("b", "", "644")])
def test_a_private_file_stays_private(shell: Shell, path: str, journal: str, mode: str) -> None:
    forge(shell, path, journal=journal)
    shell.run(f"umask 022; touch a; chmod 640 a; {TOOL} a b; test $(stat -c %a {path}) = {mode}")


def test_a_hard_link_that_is_left_behind_gets_a_warning(shell: Shell) -> None:
    forge(shell, "a")
    assert "hard links of a" in shell.run(f"touch a; ln a b; {TOOL} a")[1]


def test_failures_of_the_mesh_have_their_own_code(shell: Shell) -> None:
    forge(shell, "a")
    assert "--gas" in shell.refusal("vcp exec --gas 1 ../tool.wat a")
    assert "token" in shell.refusal(f"VCP_TOKEN=wrong {TOOL} a")
    assert "missing" in shell.refusal(f"VCP_TOKEN_FILE=missing {TOOL} a")


def test_the_defaults_follow_the_mesh(start_daemon: Any, start_node: Any, tmp_path: Path) -> None:
    daemon = start_daemon(args=["--max-blob-mb=5", "--max-scratch-mb=3",
                                "--max-pending-per-owner=1"])
    start_node(daemon, node_id="one", args=["--region=north"])
    start_node(daemon, node_id="two")
    shell = Shell(daemon, tmp_path)
    forge(shell)
    assert shell.run(f"truncate -s 6M 1.unused; seq 8 | xargs -P8 -n1 {TOOL}")[0] == 8 * "output"
    assert all(task["verification"]["referee"] for task in shell.tasks())
    shell.run("vcp exec --region north --tag nodes=1 ../tool.wat")
    assert [task["verification"]["mode"] for task in shell.tasks("&tag=nodes%3D1")] == ["recheck"]


def test_a_changed_file_is_not_taken_for_the_old_one(shell: Shell, tmp_path: Path) -> None:
    def digest() -> str:
        return hashlib.sha256((shell.folder / "big").read_bytes()).hexdigest()

    def is_cached() -> bool:
        shell.run(f"{TOOL} big")
        return any(digest() in one.read_text() for one in tmp_path.glob("cache/*/file-hashes/*"))

    forge(shell)
    shell.run("truncate -s 1M big; touch -d 2020-01-01 big")
    eventually(is_cached, "a cached hash", 120, 1)
    shell.run(f"echo edited 1<> big; touch -d 2020-01-01 big; {TOOL} big")
    assert shell.client.get(f"blobs/sha256:{digest()}").status == 200


def test_an_installed_tool_keeps_its_flags_and_server(shell: Shell, tmp_path: Path) -> None:
    forge(shell, "a b.log")
    install = "vcp exec --install ../bin --checkpoints --writes 'a *' --env VCP_NONE ../tool.wat"
    assert "nodes can read" in shell.run(f"{install}; {install}")[1]
    assert shell.env["VCP_TOKEN"] not in (tmp_path / "bin/tool").read_text()
    assert shell.run("mkdir d; cd d; VCP_SERVER=:: tool --version") == ("output", "errors")
    assert shell.files()["d/a b.log"] == b"new"
    assert "checkpoints" in shell.tasks()[0]
    assert "did not write it" in shell.refusal(f"echo native > ../bin/tool; {install}")


def test_misplaced_flags_are_named(shell: Shell) -> None:
    forge(shell, "a.log")
    assert "--writes went to the program" in shell.refusal(f"{TOOL} --writes '*.log'")
    assert "flags go before" in shell.run("vcp exec --install bin ../tool.wat --env A", 2)[1]
    assert "is for Python" in shell.refusal("vcp exec --package six ../tool.wat")


def test_another_module_delivers_what_it_writes_to_out(shell: Shell) -> None:
    forge(shell, "a", journal=None, code=2)
    assert "--writes a" in shell.refusal(TOOL)
    assert "tool has no journal" in shell.run(f"{TOOL} /out/a", 2)[1]
    assert shell.files() == {"a": b"new"}


def test_another_module_waits_for_a_pipe_only_if_it_reads(shell: Shell, tmp_path: Path) -> None:
    reader, writer = os.pipe()
    (tmp_path / "tool.wat").write_text(CAT.replace("$read (i32.const 0)", "$read (i32.const 9)"))
    shell.run(TOOL, stdin=reader)
    (tmp_path / "tool.wat").write_text(CAT)
    call = shell.start(f"VCP_TAG=w {TOOL}", reader)
    eventually(lambda: shell.tasks("&status=completed&tag=workflow%3Dw"), "the first run", 120)
    os.write(writer, b"late\n")
    os.close(writer)
    os.close(reader)
    assert finish(call) == ("late\n", "")
    assert len(shell.tasks()) == 2


def test_another_module_leaves_a_loops_lines_in_the_pipe(shell: Shell, tmp_path: Path) -> None:
    (tmp_path / "tool.wat").write_text(CAT)
    reader, writer = os.pipe()
    os.write(writer, b"line\n")
    os.close(writer)
    assert shell.run(f"{TOOL}; cat", stdin=reader) == ("line\nline\n", "")
    os.close(reader)


def test_completion_leaves_the_programs_arguments_to_the_shell(shell: Shell) -> None:
    assert shell.run("vcp complete -- exec --wri")[0].startswith("--writes\t")
    assert shell.run("vcp complete -- exec tool.wasm --wri")[0] == ""
