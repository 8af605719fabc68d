# SPDX-License-Identifier: Apache-2.0
"""Modules that take long to compile: what their users see, and what idle nodes do in advance."""

from __future__ import annotations

import contextlib
import os
import signal
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from harness import modules, tasks
from harness.expect import ok, problem, status
from harness.node import FakeNode
from harness.programs import Daemon, NodeAgent, Process, Programs
from harness.wait import eventually

MIB = 1 << 20
ADD = {"function": "add", "args": [1, 2]}
COMPILING_S = 240  # The compiler yields to everything else that the machine runs.

StartNode = Callable[..., NodeAgent]


@pytest.fixture
def daemon(start_daemon: Callable[..., Daemon]) -> Daemon:
    return start_daemon(args=["--heartbeat-interval-ms", 1000])


def slow_module() -> bytes:
    """Returns a module of over 1 MiB with the function `add`, which is slow to compile."""
    count = 6_000
    kind = b"\x60\x02" + 2 * modules.I32 + b"\x01" + modules.I32
    return (modules.HEADER + modules.section(1, kind) + modules.section(3, *count * [b"\0"])
            + modules.section(7, modules.function_export(b"add", 0))
            + modules.section(10, *count * [modules.code(b"\x20\0\x20\1\x6a")])
            + modules.custom_section(b"pad", bytes(MIB)))


def publish(daemon: Daemon, name: str, binary: bytes) -> str:
    path = f"modules?published=true&replace=true&name={name}"
    return str(ok(daemon.admin.send("POST", path, "application/wasm", binary), 201)["module_id"])


def compilers_of(node: NodeAgent) -> list[int]:
    found = []
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            parent = int(stat.read_text().rpartition(")")[2].split()[1])
            # Until the child has started its program, stopping it would stop its parent's thread.
            if parent == node.process.pid and b"vcp-compiler" in (
                    stat.with_name("cmdline").read_bytes()):
                found.append(int(stat.parent.name))
    return found


@contextlib.contextmanager
def compiler_held(node: NodeAgent) -> Iterator[int]:
    """Waits until the node compiles, and keeps it from finishing."""
    compiler = eventually(lambda: compilers_of(node), "a compiler", timeout=30)[0]
    os.kill(compiler, signal.SIGSTOP)
    try:
        yield compiler
    finally:
        if compiler in compilers_of(node):
            os.kill(compiler, signal.SIGCONT)


def wait_until_prepared(node: NodeAgent, module: str) -> None:
    eventually(lambda: f"prepared the published module {module}" in node.log(),
               "the module is prepared", timeout=COMPILING_S)


def is_preparing(daemon: Daemon, task: str) -> bool:
    return "preparing" in ok(daemon.admin.get(f"tasks/{task}/explain"))


@pytest.mark.clock
@pytest.mark.parametrize("command", ["submit", "sets"])
def test_vcp_says_within_seconds_that_the_node_is_compiling(
        start_daemon: Callable[..., Daemon], start_node: StartNode, programs: Programs,
        tmp_path: Path, command: str) -> None:
    daemon = start_daemon(args=["--heartbeat-interval-ms", 60_000, "--lease-ttl-ms", 180_000])
    node = start_node(daemon, slots=1, threads=1, args=["--heartbeat-sec", 60])
    (tmp_path / "slow.wasm").write_bytes(slow_module())
    (tmp_path / "sweep.toml").write_text(
        'program = "slow.wasm"\nfunction = "add"\nargs = "[1, {index}]"\ncount = 3')
    words = {"submit": ["submit", tmp_path / "slow.wasm", "--function", "add", "--args", "[1, 2]"],
             "sets": ["sets", "submit", tmp_path / "sweep.toml"]}[command]
    vcp = Process(programs, "vcp", tmp_path / "vcp")
    vcp.launch(["--server", daemon.url, "--token-file", daemon.token_file(), *words])
    with compiler_held(node):
        eventually(lambda: "agent-1 is still downloading and compiling" in vcp.log(),
                   "vcp names the compilation", timeout=9)
    assert vcp.wait(COMPILING_S) == 0


def test_an_idle_node_compiles_a_published_module_once(
        daemon: Daemon, start_node: StartNode) -> None:
    node = start_node(daemon)
    module = publish(daemon, "tool", modules.padded(MIB))
    wait_until_prepared(node, module)
    (compiled,) = (node.data_dir / "compiled").glob("?" * 64)
    written = compiled.stat().st_ino

    assert node.terminate() == 0
    node.start()
    later = publish(daemon, "later", modules.padded(2 * MIB))
    wait_until_prepared(node, later)
    task = ok(daemon.submitter().post("tasks?wait=20", json=tasks.body(module, **ADD)), 201)
    assert task["status"] == "completed"
    assert module not in node.log() and compiled.stat().st_ino == written


def test_a_task_joins_the_compilation_of_its_module(daemon: Daemon, start_node: StartNode) -> None:
    node = start_node(daemon)
    module = publish(daemon, "tool", slow_module())
    with compiler_held(node) as compiler:
        task = tasks.submit(daemon.admin, module, **ADD)["task_id"]
        eventually(lambda: is_preparing(daemon, task), "the task waits")
        assert compilers_of(node) == [compiler]
    wait_until_prepared(node, module)
    assert ok(daemon.admin.get(f"tasks/{task}?wait=25"))["status"] == "completed"


def test_other_tasks_do_not_wait_for_it_and_draining_stops_it(
        daemon: Daemon, start_node: StartNode) -> None:
    node = start_node(daemon, threads=1)
    publish(daemon, "tool", slow_module())
    with compiler_held(node):
        tasks.completed(daemon.admin, modules.echo())
        ok(daemon.admin.post(f"nodes/{node.node_id}/drain"))
        eventually(lambda: "did not prepare" in node.log(), "the compilation is stopped")
        assert compilers_of(node) == []


def test_nodes_prepare_only_what_their_settings_allow(
        daemon: Daemon, start_node: StartNode) -> None:
    settings = [["--prepare-mb", 0], ["--prepare-mb", 2], ["--max-module-mb", 2], ["--disk-mb", 16],
                ["--idle-exit", "1h"], ["--time-limit", "1h"], ["--cpu-percent", 50]]
    module = publish(daemon, "tool", modules.padded(3 * MIB))
    restricted = [start_node(daemon, node_id=f"restricted-{number}", args=args)
                  for number, args in enumerate(settings)]
    wait_until_prepared(start_node(daemon), module)
    for node in restricted:
        assert list((node.data_dir / "content").iterdir()) == [], node.args


def test_without_a_lease_a_node_reads_only_what_it_is_asked_to_prepare(daemon: Daemon) -> None:
    node = FakeNode(daemon, "played")
    assert "to_prepare" not in ok(node.heartbeat())
    private = tasks.upload(daemon.submitter(), modules.padded(MIB + 1))
    small = publish(daemon, "small", modules.padded(MIB - 1))
    replaced = publish(daemon, "tool", modules.padded(MIB + 2))
    larger = publish(daemon, "tool", modules.padded(2 * MIB))
    smaller = publish(daemon, "other", modules.padded(MIB))
    assert ok(node.heartbeat())["to_prepare"] == [{"module_id": smaller, "size": MIB},
                                                  {"module_id": larger, "size": 2 * MIB}]
    assert status(node.client.get(f"blobs/{smaller}/content"), 200).body == modules.padded(MIB)
    for hidden in (private, small, replaced):
        problem(node.client.get(f"blobs/{hidden}/content"), 404)


def test_a_busy_node_is_not_said_to_compile(start_daemon: Callable[..., Daemon]) -> None:
    daemon = start_daemon()
    node = FakeNode(daemon, "narrow", slots=3, threads=1)
    first, second, third = (node.leased(daemon.admin) for _ in range(3))

    def report(*states: tuple[dict[str, object], dict[str, object]]) -> None:
        held = [{"task_id": it["task_id"], "epoch": it["epoch"], **state} for it, state in states]
        ok(node.client.put("nodes/narrow/heartbeat", json={"telemetry": {}, "leases": held}))

    def said_of(lease: dict[str, object]) -> str:
        return str(ok(daemon.admin.get(f"tasks/{lease['task_id']}/explain"))["explanation"])

    report((first, {}), (second, {"preparing": True}), (third, {"preparing": True}))
    assert said_of(second).startswith("narrow is busy with other tasks")
    assert not is_preparing(daemon, second["task_id"])

    ok(node.result(first))
    assert said_of(second) == "it runs on narrow"
    assert said_of(third).startswith("narrow is busy with other tasks")

    # The time limit also stands still while a node uploads a result, which takes no thread.
    report((second, {"preparing": True, "progress": 1}), (third, {"preparing": True}))
    assert said_of(second) == "it runs on narrow"
    assert is_preparing(daemon, third["task_id"])
