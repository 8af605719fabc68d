# SPDX-License-Identifier: Apache-2.0
"""The receipt of a repair is verified and replayed with the first task's random numbers."""

import json
from pathlib import Path
from typing import Any

import pytest

from harness import modules, tasks
from harness.expect import ok
from harness.node import FakeNode
from harness.offences import catch
from harness.stretches.program import INTERVAL, LIMITS, completed, program

KINDS: dict[str, tuple[str, dict[str, Any]]] = {
    "plain": (modules.clock_and_random(), {}),
    "clock": (modules.solver(), {"success_codes": [10], "running_clock": True}),
    "gang": (modules.clock_and_random(), {"requirements": {"min_nodes": 2}}),
    "checkpoints": (program(3), {"limits": LIMITS, "checkpoint_gas": INTERVAL}),
}


@pytest.mark.parametrize("kind", KINDS)
def test_a_repair_is_verified_and_replayed(
    kind: str, start_daemon: Any, start_node: Any, programs: Any, tmp_path: Path
) -> None:
    daemon, (source, members) = start_daemon(), KINDS[kind]
    admin = daemon.admin
    # One identity first belongs to a real node, and then to a played one that lies.
    faulty = FakeNode(daemon, "first")
    first = start_node(daemon, node_id="first", token=faulty.token)
    if kind == "gang":
        start_node(daemon, node_id="partner")
    set_id = ok(admin.post("sets", json={"tasks": 1}), 201)["set_id"]
    submitted = tasks.submit(admin, tasks.upload(admin, source), set_id=set_id, **members)
    old = completed(admin, submitted["task_id"])
    programs.end(first)
    ok(faulty.register(), 200, 201)
    catch(faulty)
    ok(faulty.client.post("nodes/first/leave"))
    start_node(daemon, node_id="second")
    ok(admin.post(f"sets/{set_id}/retry", json={"suspect": True}))
    ok(admin.get(f"sets/{set_id}?wait=60", timeout=90))
    (new,) = ok(admin.get(f"sets/{set_id}/tasks"))["items"]
    assert new["repair_of"] == old["task_id"]
    assert new["result"]["output"] == old["result"]["output"]

    def receipts(*arguments: Any) -> Any:
        connection = ["--server", daemon.url, "--token-file", daemon.token_file()]
        run = programs.run("vcp", *connection, "receipts", *arguments)
        assert run.returncode == 0, run
        return run

    saved = tmp_path / "receipt.json"
    key = ["--key", daemon.anonymous.get("/log/key").body.decode().strip()]
    for task in (old, new):
        saved.write_bytes(receipts("get", task["task_id"]).stdout)
        verified = receipts("verify", saved, *key, "--task", task["task_id"], "--verify", "none")
        assert f"weakest link: {task['verification_level']}".encode() in verified.stderr
        assert b"the same" in receipts("replay", task["task_id"], *key).stdout
    receipt = json.loads(saved.read_bytes())["receipt"]
    assert (receipt["version"], receipt["random_from"]) == (9, old["task_id"])
    if kind == "checkpoints":
        assert new["verification_level"] == "rechecked"
        replay, state = ["replay", new["task_id"], *key, "--interval"], tmp_path / "state"
        receipts(*replay, "1", "--save-state", state)
        assert b"interval 2 of 4 is the same" in receipts(*replay, "2", "--state", state).stdout
