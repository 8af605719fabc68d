# SPDX-License-Identifier: Apache-2.0
"""Modules of the size of the interpreters with SciPy, under the default limits."""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path

from harness import modules, tasks
from harness.expect import ok, problem
from harness.node import FakeNode
from harness.programs import Daemon, NodeAgent, Programs
from harness.rest import Response, authorized

MIB = 1 << 20
LARGE = 65 * MIB
ADD = {"function": "add", "args": [1, 2]}


def with_functions(count: int, padding: int) -> bytes:
    kind = b"\x60\x02" + 2 * modules.I32 + b"\x01" + modules.I32
    return (modules.HEADER + modules.section(1, kind) + modules.section(3, *count * [b"\0"])
            + modules.section(7, modules.function_export(b"add", 0))
            + modules.section(10, *count * [modules.code(b"\x20\0")])
            + modules.custom_section(b"pad", bytes(padding)))


def test_a_large_module_runs_on_a_node_in_a_recheck_and_in_a_replay(
        start_daemon: Callable[..., Daemon], start_node: Callable[..., NodeAgent],
        programs: Programs, tmp_path: Path) -> None:
    daemon = start_daemon()
    start_node(daemon)
    task = tasks.completed(daemon.submitter(), modules.padded(LARGE), wait=120, **ADD,
                           verification={"mode": "recheck"})
    replay = ["vcp", "--server", daemon.url, "--token-file", daemon.token_file(), "receipts",
              "replay", task["task_id"]]
    replays = [programs.run(*replay, env={"XDG_CACHE_HOME": str(tmp_path)}) for _ in range(2)]
    assert [(each.returncode, b"compiling a program of 65 MiB" in each.stderr)
            for each in replays] == [(0, True), (0, False)]


def test_an_unfinished_upload_waits_on_disk_and_not_in_memory(
        start_daemon: Callable[..., Daemon]) -> None:
    daemon = start_daemon()

    def resident_bytes() -> int:
        found = re.search(r"VmRSS:\s*(\d+)", Path(f"/proc/{daemon.process.pid}/status").read_text())
        assert found
        return int(found[1]) << 10

    before = resident_bytes()
    with daemon.raw() as connection:
        connection.send(authorized(daemon, "Content-Type: application/wasm",
                                   f"Content-Length: {512 * MIB}", method="POST",
                                   target="/api/v1/modules"))
        for _ in range(200):
            connection.send(bytes(MIB))
        assert resident_bytes() - before < 100 * MIB


def test_a_large_upload_is_validated_and_can_be_repeated(
        start_daemon: Callable[..., Daemon]) -> None:
    client = start_daemon().submitter()

    def send(body: bytes, key: str) -> Response:
        headers = {"Content-Type": "application/wasm", "Idempotency-Key": key}
        return client.post("modules", body=body, headers=headers)

    binary = modules.padded(17 * MIB)
    problem(send(binary[:-1], "damaged"), 422)
    assert client.items("modules") == []
    created = ok(send(binary, "whole"), 201)
    assert created["size"] == len(binary) and ok(send(binary, "whole"), 201) == created
    assert client.get(f"modules/{created['module_id']}/content").body == binary


def test_only_a_large_module_may_have_more_functions_and_only_new_nodes_get_it(
        start_daemon: Callable[..., Daemon]) -> None:
    daemon = start_daemon()
    client = daemon.submitter()
    refused = client.send("POST", "modules", "application/wasm", with_functions(100_001, 0))
    assert "100000" in problem(refused, 422)["detail"]

    old = FakeNode(daemon, "old", features=["seed"])
    task = tasks.submit(client, tasks.upload(client, with_functions(100_001, LARGE)), **ADD, seed=1)
    explanation = ok(client.get(f"tasks/{task['task_id']}/explain"))["explanation"]
    assert old.lease() == [] and "unable to run so large a module" in explanation
    new = FakeNode(daemon, "new", features=["seed", "large_modules"])
    assert new.lease_one()["task_id"] == task["task_id"]

    # Nodes of earlier releases could run such a module, if the coordinator accepted it.
    old.submit(client, tasks.upload(client, modules.padded(LARGE)), **ADD)
    old.lease_one()
