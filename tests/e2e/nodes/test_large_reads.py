# SPDX-License-Identifier: Apache-2.0
"""A node maps large reads of input files, and no program can tell."""

import os
import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from harness import tasks
from harness.expect import ok, output_of
from harness.programs import Daemon, NodeAgent, Programs
from harness.rest import Client
from harness.tools.packages import succeed
from harness.wait import eventually

MIB = 1 << 20
DATA = (bytes(range(1, 252)) * 40_000)[: 8 * MIB + 100]
Task = Callable[..., dict[str, Any]]


@pytest.fixture(scope="module")
def program(tmp_path_factory: pytest.TempPathFactory) -> bytes:
    built = tmp_path_factory.mktemp("large_reads") / "program.wasm"
    succeed(
        "clang-19",
        "--target=wasm32-wasi",
        "-O1",
        "-Wall",
        "-Wextra",
        "-Werror",
        "-Wl,--strip-debug",
        Path(__file__).with_name("large_reads.c"),
        "-o",
        built,
    )
    return built.read_bytes()


@pytest.fixture(scope="module")
def node(
    programs: Programs, server: Daemon, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[NodeAgent]:
    agent = NodeAgent(programs, tmp_path_factory.mktemp("node"), server, slots=1, threads=1)
    yield agent.start()
    programs.end(agent)


@pytest.fixture
def task(client: Client, node: NodeAgent) -> Task:
    """Returns the members of a submission that runs the program in one of its modes."""
    blob = ok(client.send("POST", "blobs", "application/octet-stream", DATA), 200, 201)
    files = [{"path": "data", "blob_id": blob["blob_id"]}]
    return lambda mode, **more: {"argv": [mode], "files": files, **more}


def mapped_bytes(node: NodeAgent) -> int:
    """Returns how much of its cached files the node has mapped for writing."""
    maps = Path(f"/proc/{node.process.pid}/maps").read_text()
    ranges = re.findall(rf"^(\w+)-(\w+) rw-p .* {re.escape(str(node.data_dir))}/", maps, re.M)
    return sum(int(end, 16) - int(start, 16) for start, end in ranges)


def test_the_pages_are_mapped_until_the_task_ends(
    client: Client, node: NodeAgent, program: bytes, task: Task
) -> None:
    kernel = tuple(map(int, re.findall(r"\d+", os.uname().release)[:2]))
    expected = 8 * MIB if kernel >= (5, 13) else 0
    held = tasks.submit(client, tasks.upload(client, program), **task("hold"))
    eventually(lambda: mapped_bytes(node) == expected, "the file in the program's memory", 60)
    ok(client.post(f"tasks/{held['task_id']}/cancel"))
    eventually(lambda: mapped_bytes(node) == 0, "the end of the mapping")


@pytest.mark.parametrize(
    ("mode", "more"),
    [
        ("read", {}),
        ("read", {"checkpoint_gas": 200_000_000}),
        ("change", {"limits": {"scratch_bytes": MIB}}),
    ],
    ids=["plain", "checkpoints", "scratch"],
)
def test_a_recheck_that_copies_finds_the_same_bytes_and_gas(
    client: Client, program: bytes, task: Task, mode: str, more: dict[str, Any]
) -> None:
    info = tasks.completed(client, program, verification={"mode": "recheck"}, **task(mode, **more))
    assert output_of(info) == b"right\n"
    assert info["answers"][0]["judgement"] == "accepted"


def test_a_later_task_sees_nothing_of_the_file(client: Client, program: bytes, task: Task) -> None:
    for mode in ("look", "once", "look", "once", "once", "look"):
        assert output_of(tasks.completed(client, program, **task(mode))) == b"right\n"


def test_gas_can_run_out_within_a_read(client: Client, program: bytes, task: Task) -> None:
    gas = int(tasks.completed(client, program, **task("once"))["result"]["gas_used"])
    tasks.completed(client, program, **task("once", limits={"gas": gas}))
    tasks.failed(client, program, "out_of_gas", **task("once", limits={"gas": gas - 2 * MIB}))
    tasks.completed(client, program, **task("look"))
