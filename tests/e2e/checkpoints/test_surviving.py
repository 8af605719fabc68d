# SPDX-License-Identifier: Apache-2.0
"""Tasks with checkpoints on real nodes that are killed, stopped and drained."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from harness import events
from harness.expect import ok
from harness.postgresql.shared import Database, Pair
from harness.programs import HEARTBEAT_INTERVAL, LEASE_TTL
from harness.stretches.played import Mesh, Recording
from harness.stretches.program import (
    INTERVAL,
    LIMITS,
    Json,
    completed,
    outcome,
    program,
    reached,
    referee_gas,
    shown,
    submit,
)
from harness.stretches.relay import ReportRelay
from harness.wait import eventually

ENDLESS = program(100_000)


@pytest.mark.parametrize(("source", "limits"), [
    (program(6), {}),
    (program(6, logged=20_000), {}),
    (program(3, ending="(call $proc_exit (i32.const 3))"), {}),
    (program(3, ending="(unreachable)"), {"gas": 9 * INTERVAL}),
    (program(6), {"gas": 3 * INTERVAL + 5}),
    (program(6), {"output_bytes": 30}),
], ids=["ok", "long log", "exit code", "trap", "out of gas", "too much output"])
def test_a_run_in_stretches_ends_like_one_without(
        client: Any, real_node: Any, source: str, limits: Json) -> None:
    whole, parts = (shown(client, submit(client, source, each, limits=LIMITS | limits), wait=60)
                    for each in (None, 2))
    assert parts["checkpoints"]["stretches"] > 0
    assert parts["status"] == whole["status"]
    assert (parts["failure"] or {}).get("reason") == (whole["failure"] or {}).get("reason")
    assert outcome(parts) == outcome(whole)
    assert parts["result"].get("log_cut") == whole["result"].get("log_cut")


def test_the_coordinator_sizes_stretches_itself(
        client: Any, real_node: Any, recording: Recording) -> None:
    task = completed(client, submit(client, recording.source, None, checkpoints=True))
    assert outcome(task) == outcome(recording.task)
    assert client.items(f"tasks/{task['task_id']}/checkpoints") == recording.checkpoints


def test_hundreds_of_stretches_leave_a_small_record(client: Any, real_node: Any) -> None:
    task_id = submit(client, program(1), None, checkpoint_gas=INTERVAL // 150)
    task = completed(client, task_id)
    assert task["checkpoints"]["stretches"] >= 150
    assert len(task["answers"]) == 1
    assert len(ok(client.get(f"tasks/{task_id}/timeline"))["attempts"]) < 110


def test_the_local_node_runs_stretches(start_daemon: Any, recording: Recording) -> None:
    client = start_daemon(args=["--local-slots", 1]).admin
    task = completed(client, submit(client, recording.source, verification={"mode": "recheck"}))
    assert outcome(task) == outcome(recording.task)


def test_each_kill_costs_one_stretch_and_no_retry_of_later_ones(
        start_daemon: Any, start_node: Any, recording: Recording) -> None:
    daemon = start_daemon()
    reports: list[Json] = []

    def kill_at_every_second_report(report: Json, _: bytes) -> bool:
        reports.append(report)
        if len(reports) % 2 == 0:
            node.kill()
        return len(reports) % 2 == 1

    def ended() -> bool:
        if not node.running():
            node.launch(node.process.args[1:])
        return shown(daemon.admin, task_id)["status"] not in ("pending", "running")

    with ReportRelay(daemon, kill_at_every_second_report) as relay:
        node = start_node(daemon, url=relay.url)
        task_id = submit(daemon.admin, recording.source, 2, max_retries=1)
        eventually(ended, "the end of the task", timeout=90)
    assert outcome(completed(daemon.admin, task_id)) == outcome(recording.task)
    assert len(reports) == 11


@pytest.mark.clock
def test_another_node_continues_for_one_that_vanished(
        start_daemon: Any, start_node: Any, recording: Recording) -> None:
    daemon = start_daemon(env={LEASE_TTL: "1500", HEARTBEAT_INTERVAL: "300"})

    def vanish_in_second_stretch(report: Json, _: bytes) -> bool:
        if report["gas_used"] >= 8 * INTERVAL:
            node.kill()
        return bool(node.running())

    with ReportRelay(daemon, vanish_in_second_stretch) as relay:
        node = start_node(daemon, url=relay.url)
        task_id = submit(daemon.admin, recording.source)
        node.wait()
    assert reached(daemon.admin, task_id, 4)["count"] == 4
    start_node(daemon, node_id="other")
    assert outcome(completed(daemon.admin, task_id)) == outcome(recording.task)


def stop(node: Any) -> None:
    assert node.terminate() == 0


def drain(node: Any) -> None:
    ok(node.daemon.admin.post(f"nodes/{node.node_id}/drain"))


@pytest.mark.parametrize("leave", [stop, drain])
def test_a_node_that_leaves_hands_over_its_newest_state(
        start_daemon: Any, start_node: Any, leave: Callable[[Any], None]) -> None:
    daemon = start_daemon(env={HEARTBEAT_INTERVAL: "300"})
    node = start_node(daemon, args=["--grace-sec", 5])
    task_id = submit(daemon.admin, ENDLESS, 10_000, max_retries=0)
    with events.Stream(daemon.admin, f"tasks/{task_id}/events") as stream:
        stream.until(lambda event: (event.id or 0) >= 3)
        leave(node)
        count = reached(daemon.admin, task_id, 3)["count"]
        start_node(daemon, node_id="other")
        stream.until(lambda event: (event.id or 0) >= count + 100)
    assert shown(daemon.admin, task_id)["assigned_nodes"] == ["other"]


def test_a_real_liar_costs_the_referee_one_interval(
        start_daemon: Any, start_node: Any, recording: Recording) -> None:
    daemon = start_daemon(args=["--audit-percent", 0])

    def lie(report: Json, _: bytes) -> bool:
        for checkpoint in report["checkpoints"][:-1]:
            if checkpoint["gas"] // INTERVAL == 7:
                # Without a further node, the coordinator would have to be the second replica.
                start_node(daemon, node_id="replacement")
                checkpoint["hash"] = recording.checkpoints[0]["hash"]
        return True

    with ReportRelay(daemon, lie) as relay:
        start_node(daemon, node_id="liar", url=relay.url, token=daemon.new_token("join"))
        start_node(daemon, node_id="honest")
        task_id = submit(daemon.admin, recording.source,
                         verification={"mode": "quorum", "referee": True})
        assert outcome(completed(daemon.admin, task_id)) == outcome(recording.task)
    assert ok(daemon.admin.get("nodes/liar"))["disputed"] == 1
    assert 0.9 * INTERVAL < referee_gas(daemon) < 1.1 * INTERVAL


def test_a_standby_takes_over_with_the_state(
        programs: Any, recording: Recording, tmp_path: Path) -> None:
    database = Database()
    pair = Pair(programs, tmp_path, database)
    try:
        mesh = Mesh(pair, recording, "ann")
        node, task_id = mesh.add(), mesh.submit()
        node.run_stretch()
        pair.crash()
        assert mesh.client.get(f"tasks/{task_id}/state").body == recording.answers[3].content
        mesh.complete(task_id)
    finally:
        pair.kill()
        database.end()


def test_a_node_downloads_a_state_from_the_bucket(
        bucket: Any, start_daemon: Any, start_node: Any) -> None:
    daemon = start_daemon(args=["--content", bucket.url()], env=bucket.env())
    source = program(4, pages=32)
    limits = LIMITS | {"memory_mb": 2}

    def leave_after_first_stretch(report: Json, _: bytes) -> bool:
        if report["gas_used"] >= 2 * INTERVAL:
            first.kill()
        return bool(first.running())

    with ReportRelay(daemon, leave_after_first_stretch) as relay:
        first = start_node(daemon, url=relay.url)
        task_id = submit(daemon.admin, source, 1, limits=limits)
        first.wait()
    daemon.admin.delete(f"nodes/{first.node_id}")
    start_node(daemon, node_id="other")
    whole = completed(daemon.admin, submit(daemon.admin, source, None, limits=limits))
    assert outcome(completed(daemon.admin, task_id)) == outcome(whole)
    assert 'status="203"' in daemon.admin.get("/metrics").body.decode()


def test_the_code_for_resuming_is_bounded(programs: Any, wat: Any, tmp_path: Path) -> None:
    """The second copy of each active function imports every global of the module."""
    constants = "(global i32 (i32.const 0))" * 100_000
    calls = "".join(f"(func (call {callee}))" for callee in range(1, 61))
    module = wat(f"""(module (memory (export "memory") 1) (export "_start" (func 0))
        {constants} {calls} (func (local i32)
          (local.set 0 (i32.const 1000000))
          (loop (br_if 0 (local.tee 0 (i32.sub (local.get 0) (i32.const 1)))))))""")
    ran = programs.run("vcp", "run", module, "--state", tmp_path / "state",
                       "--checkpoint-gas", 1_000_000, timeout=300)
    assert ran.returncode == 1 and b"to be resumed have more than 67108864 bytes" in ran.stderr
