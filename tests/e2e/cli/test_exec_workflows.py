# SPDX-License-Identifier: Apache-2.0
"""vcp exec copes with what ordinary makefiles do, and its advice is true."""

import fcntl
import os
import re
import signal
from pathlib import Path
from typing import Any

import pytest
from test_exec import TOOL, WASI, forge, shell  # noqa: F401

from harness.tools.shell import NOT_DELIVERED, Shell, finish
from harness.wait import eventually

# ruff: noqa: F811


def write_tool(shell: Shell, steps: str, text: str = "") -> None:
    """Writes a module without a journal. $log writes the text, or else the 8 bytes at 16."""
    (shell.folder / "../tool.wat").write_text(f"""(module
      ({WASI} "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
      ({WASI} "random_get" (func $random (param i32 i32) (result i32)))
      (memory (export "memory") 1) (data (i32.const 16) "{text}")
      (func $log
        (i32.store (i32.const 0) (i32.const 16))
        (i32.store (i32.const 4) (i32.const {len(text) or 8}))
        (drop (call $write (i32.const 2) (i32.const 0) (i32.const 1) (i32.const 8))))
      (func (export "_start") {steps}))""")


def write_hungry_tool(shell: Shell, megabytes: int) -> None:
    """Writes a module that logs eight random letters, and then needs this much memory."""
    write_tool(shell, f"""
      (drop (call $random (i32.const 16) (i32.const 8)))
      (i64.store (i32.const 16) (i64.add (i64.const 0x6161616161616161)
        (i64.and (i64.load (i32.const 16)) (i64.const 0x0f0f0f0f0f0f0f0f))))
      (call $log)
      (if (i32.lt_s (memory.grow (i32.const {16 * megabytes})) (i32.const 0))
        (then unreachable))""")


def start_nodes(daemon: Any, start_node: Any, sizes: list[int]) -> None:
    """Starts a node with each amount of memory. Every one has an owner of its own."""
    for number, size in enumerate(sizes):
        start_node(daemon, node_id=f"node-{number}", threads=1, args=[f"--memory-mb={size}"],
                   token=daemon.token("join", f"owner-{number}"))


@pytest.mark.parametrize("has_fingerprint", [True, False])
def test_a_module_without_a_journal_is_not_accepted_after_a_change(
        shell: Shell, has_fingerprint: bool) -> None:
    forge(shell, "target", journal=None)
    shell.run("touch input")
    command = shell.refusal(f"{TOOL} input").splitlines()[-1]
    if not has_fingerprint:
        command = re.sub("@[0-9a-f]+", "", command)
    shell.run("echo edited > input")
    assert "has changed since" in shell.refusal(command)


@pytest.mark.parametrize(("journal", "is_missed"), [
    (None, True), ("R~/d/x|", True), ("L~/d|", True), ("T~/d|", True), ("R~/input|", False)])
def test_a_result_is_not_accepted_after_its_input_was_deleted(
        shell: Shell, journal: str | None, is_missed: bool) -> None:
    forge(shell, "target", journal=journal)
    shell.run("mkdir d; touch input d/x")
    command = shell.refusal("vcp exec --file d ../tool.wat $PWD/input").splitlines()[-1]
    command = re.sub("@[0-9a-f]+", "", command)
    shell.run("rm d/x")
    if is_missed:
        assert "d/x has been deleted since" in shell.refusal(command)
    else:
        shell.run(f"{command}; test -s target")


def test_a_borrowed_file_is_not_taken_for_a_deleted_one(shell: Shell) -> None:
    forge(shell, "a", journal=None)
    shell.run(f"{TOOL} a; rm a")
    source = shell.tasks()[0]["task_id"]
    forge(shell, "target", journal=None)
    command = shell.refusal(f"vcp exec --file-from {source}/a ../tool.wat").splitlines()[-1]
    shell.run(re.sub("@[0-9a-f]+", "", command) + "; test -s target")


def test_a_redirection_to_a_neighbour_is_no_change_of_an_input(shell: Shell) -> None:
    forge(shell, "target", journal=None)
    errors = shell.run(f"touch input; {TOOL} input > input.out", NOT_DELIVERED)[1]
    shell.run(f"{errors.splitlines()[-1]} > input.out; test -s target")


def test_many_replaced_bytes_get_a_warning_and_stay(shell: Shell, tmp_path: Path) -> None:
    forge(shell, "a")
    command = "vcp exec --writes a ../tool.wat"
    assert shell.run(f"touch a; {command}")[1] == "errors"
    assert "take 2048 MiB in" in shell.run(f"truncate -s 2G a; {command}")[1]
    assert len(list(tmp_path.glob("state/ambient-vcp/replaced/*/*/**/a"))) == 2


def test_a_signal_ends_the_wait_for_another_delivery(shell: Shell, tmp_path: Path) -> None:
    forge(shell, "d/a")
    kept = tmp_path / "state/ambient-vcp/replaced"
    kept.mkdir(parents=True)
    lock = os.open(kept, os.O_RDONLY)
    fcntl.flock(lock, fcntl.LOCK_EX)
    call = shell.start(f"exec env --default-signal {TOOL} d/a")
    eventually(shell.files, "the staged file", 120)
    call.send_signal(signal.SIGINT)
    call.wait(60)
    os.close(lock)
    finish(call, -signal.SIGINT)
    assert not shell.files()


@pytest.mark.parametrize(("nodes", "needed", "sizes"), [
    ([4096], 300, [1024]), ([4096, 4096], 1100, [1024, 4096]), ([4096, 700], 300, [700]),
    ([4096] * 5 + [300], 400, [1024])])
def test_a_task_runs_again_with_more_memory(
        start_daemon: Any, start_node: Any, tmp_path: Path,
        nodes: list[int], needed: int, sizes: list[int]) -> None:
    daemon = start_daemon()
    start_nodes(daemon, start_node, nodes)
    shell = Shell(daemon, tmp_path)
    write_hungry_tool(shell, needed)
    *notices, letters = shell.run(f"VCP_TAG=w {TOOL}")[1].splitlines()
    assert [int(line.split("--memory-mb ")[1]) for line in notices] == sizes
    tasks = shell.tasks()
    assert len(tasks) == len(sizes) + 1
    for task in tasks:
        assert task["verification"] == tasks[0]["verification"]
        assert shell.client.get(f"tasks/{task['task_id']}").json()["result"]["log"] == letters
    shell.run("vcp receipts export --tag workflow=w -o ../all")


@pytest.mark.parametrize(("nodes", "flags", "complaint", "runs"), [
    ([4096], "--memory-mb 256", "use --memory-mb", 1),
    ([4096], "--verify none", "not verified", 1),
    ([4096], """--verify '{"mode": "recheck", "probability": 0.5}'""", "not verified", 1),
    ([2000], "", "use --memory-mb", 3),
    ([4096, 256], "", "too few nodes have more", 1),
    ([4096] * 4 + [256], "", "for a drawn quorum", 1)])
def test_memory_is_not_raised_at_any_cost(
        start_daemon: Any, start_node: Any, tmp_path: Path,
        nodes: list[int], flags: str, complaint: str, runs: int) -> None:
    daemon = start_daemon()
    start_nodes(daemon, start_node, nodes)
    shell = Shell(daemon, tmp_path)
    write_hungry_tool(shell, 3000)
    assert complaint in shell.refusal(f"vcp exec {flags} ../tool.wat")
    assert len(shell.tasks()) == runs


# Each node has an owner, an amount of memory, and either the task's label or another. The list of
# nodes makes vcp count on large ones that do not suit the task.
@pytest.mark.parametrize(("nodes", "complaint", "tasks"), [
    ("a:256:yes b:256:yes c:4096:no d:4096:no", "too few nodes suit the larger task", 1),
    ("a:4096:yes " * 5 + "b:256:yes c:4096:no", "was not drawn, so nothing was delivered", 2)])
def test_a_larger_task_that_the_mesh_cannot_verify_as_before_delivers_nothing(
        start_daemon: Any, start_node: Any, tmp_path: Path,
        nodes: str, complaint: str, tasks: int) -> None:
    daemon = start_daemon()
    for number, node in enumerate(nodes.split()):
        owner, size, label = node.split(":")
        start_node(daemon, node_id=f"node-{number}", threads=1, token=daemon.token("join", owner),
                   args=[f"--memory-mb={size}", f"--label=suits={label}"])
    shell = Shell(daemon, tmp_path)
    write_hungry_tool(shell, 300)
    message = shell.refusal("vcp exec --label suits=yes ../tool.wat")
    assert complaint in message
    assert message.endswith("use --memory-mb 1024\n")
    assert len(shell.tasks()) == tasks


@pytest.mark.parametrize(("before", "meanwhile", "journal", "code"), [
    ("true", "printf new > a.idx", "R~/a.idx|W~/a.idx|", 0),
    ("true", "printf old > a.idx", "W~/a.idx|", NOT_DELIVERED),
    ("true", "printf new > a.idx", "R~/a.idx|", NOT_DELIVERED),
    ("touch a.idx", "printf new > a.idx", "W~/a.idx|", NOT_DELIVERED)])
def test_a_parallel_job_may_create_the_same_bytes(
        start_daemon: Any, start_node: Any, tmp_path: Path,
        before: str, meanwhile: str, journal: str, code: int) -> None:
    daemon = start_daemon()
    shell = Shell(daemon, tmp_path)
    forge(shell, "a.idx", "b", journal=journal)
    call = shell.start(f"touch a; {before}; {TOOL} a b")
    eventually(shell.tasks, "the submission", 120)
    shell.run(meanwhile)
    other = (shell.folder / "a.idx").stat()
    start_node(daemon)
    finish(call, code)
    assert (shell.folder / "a.idx").stat().st_ino == other.st_ino
    assert set(shell.files()) == {"a", "a.idx"} | ({"b"} if code == 0 else set())


def test_the_pipes_of_arguments_are_read_side_by_side(shell: Shell) -> None:
    forge(shell, journal="R/proc/self/fd/63|R/proc/self/fd/62|")
    command = f"mkfifo ../both; {TOOL} <(cat ../both) --in=<(seq 200000 | tee ../both)"
    assert shell.run(command) == ("output", "errors")
    assert shell.tasks()[0]["argv"] == ["/proc/self/fd/63", "--in=/proc/self/fd/62"]


def test_what_cannot_be_done_with_a_pipe_is_refused(shell: Shell) -> None:
    forge(shell, "unnamed")
    assert "more than 1 GiB" in shell.refusal(f"{TOOL} <(head -c 1025M /dev/zero)")
    assert "descriptors" in shell.refusal(f"{TOOL} >(cat)")
    assert "--accept" not in shell.refusal(f"{TOOL} <(echo)")
    accept = f"--accept {shell.tasks()[0]['task_id']} --writes unnamed"
    assert "whether a pipe" in shell.refusal(f"vcp exec {accept} ../tool.wat <(echo other)")


def test_a_failed_lookup_of_the_user_only_warns(shell: Shell) -> None:
    forge(shell, journal="R/etc/passwd|")
    assert "warning: the program looked up a user" in shell.run(TOOL)[1]
    assert "--file /etc/passwd" in shell.refusal(f"{TOOL} /etc/passwd")


def test_writing_behind_a_link_needs_both_places(shell: Shell, tmp_path: Path) -> None:
    forge(shell, "d/x", "d/sub/y", journal="W~/d/x|M~/d/sub|W~/d/sub/y|")
    shell.run("mkdir ../far; echo old > ../far/x; ln -s ../far d")
    for flags in ("", "--writes d", "--writes ../far", "--writes d --writes ../far/x"):
        assert f"--writes {tmp_path}/far/" in shell.refusal(f"vcp exec {flags} ../tool.wat d/x")
    shell.run("vcp exec --writes d --writes ../far ../tool.wat; test -L d")
    assert shell.run("cat ../far/x ../far/sub/y")[0] == "newnew"


def test_a_link_does_not_open_a_hidden_folder(shell: Shell) -> None:
    forge(shell, "d/config")
    shell.run("mkdir .git; ln -s .git d")
    assert "hidden" in shell.refusal("vcp exec --writes d --writes .git ../tool.wat")


def test_a_link_that_changes_during_the_run_is_not_followed(
        start_daemon: Any, start_node: Any, tmp_path: Path) -> None:
    daemon = start_daemon()
    shell = Shell(daemon, tmp_path)
    forge(shell, "d/x")
    call = shell.start("mkdir a b; ln -s a d; vcp exec --writes '*/x' ../tool.wat")
    eventually(shell.tasks, "the submission", 120)
    shell.run("ln -sfn b d")
    start_node(daemon)
    assert "link that changed" in finish(call, NOT_DELIVERED)[1]
    assert b"new" not in shell.files().values()


def test_a_file_above_the_servers_limit_names_it(
        start_daemon: Any, start_node: Any, tmp_path: Path) -> None:
    daemon = start_daemon(args=["--max-blob-mb=5"])
    start_node(daemon)
    shell = Shell(daemon, tmp_path)
    shell.run("truncate -s 6M big")
    forge(shell, journal="R~/big|")
    messages = [shell.refusal(f"vcp exec {words}")
                for words in ("../tool.wat", "../tool.wat big", "--file big ../tool.wat")]
    forge(shell, journal="L~|")
    messages.append(shell.refusal(TOOL))
    write_tool(shell, "")
    for message in [*messages, shell.run(f"{TOOL} big")[1]]:
        assert "max_blob_mb, 5 MiB" in message
        assert "--file" not in message


@pytest.mark.parametrize(("log", "guesses"), [("oh", True), ("vcp-build: it called fork", False)])
def test_only_a_trap_without_a_cause_gets_a_guess(shell: Shell, log: str, guesses: bool) -> None:
    write_tool(shell, "(call $log) unreachable", log)
    assert ("lacked a file" in shell.refusal(TOOL)) == guesses
