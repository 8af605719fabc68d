# SPDX-License-Identifier: Apache-2.0
"""Nodes name the rules of their sandbox, and work together with nodes that follow other rules."""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from harness import modules, tasks
from harness.expect import ok
from harness.node import FakeNode

OLD = "wasmtime-48.0.10/0123456789abcdef/x86_64+sse3+ssse3+sse4.1+avx+avx2+fma"
OLD_WITHOUT_FMA = "wasmtime-48.0.10/0123456789abcdef/x86_64+sse3+ssse3+sse4.1+avx"
ANOTHER_MACHINE = "wasmtime-48.0.99/fedcba9876543210/riscv64/rules-1"
QUORUM = {"mode": "quorum", "adaptive": False}
RECHECK = {"mode": "recheck"}
TRUTH = b'"truth"'

Json = dict[str, Any]
Outvote = Callable[..., tuple[Json, Json]]


@pytest.fixture
def outvote(start_daemon: Any, start_node: Any) -> Outvote:
    """Lets a scripted node answer first and real nodes finish. Returns the task and that node."""
    def run(engine: str, verification: Json, *result: Any, **changes: Any) -> tuple[Json, Json]:
        daemon = start_daemon()
        client = daemon.submitter("ann")
        scripted = FakeNode(daemon, "scripted", engine=engine)
        task = tasks.submit(client, tasks.upload(client, modules.echo()), inputs="truth",
                            verification=verification)["task_id"]
        ok(scripted.result(scripted.lease_one(), *result, **changes))
        for number in range(2 if verification == QUORUM else 1):
            start_node(daemon, node_id=f"real{number}")
        ended = ok(client.get(f"tasks/{task}?wait=60", timeout=90))
        assert ended["result"]["output_text"] == TRUTH.decode()
        receipt = ok(client.get(f"tasks/{task}/receipt"))["receipt"]
        assert receipt["engine"].endswith("/rules-1") and receipt["engine"] != engine
        assert receipt["gas_used"] == ended["answers"][-1]["gas_used"]
        return ended, ok(daemon.admin.get("nodes/scripted"))

    return run


@pytest.mark.parametrize(("engine", "verification", "output", "status", "judgement", "record"), [
    # The scripted node's count of gas is always false.
    (OLD, QUORUM, TRUTH, "ok", "accepted", (None, 0, 0)),
    (OLD, QUORUM, b"", "stack_overflow", "inconclusive", (None, 0, 0)),
    (OLD_WITHOUT_FMA, RECHECK, b"another NaN", "ok", "inconclusive", (None, 0, 1)),
    (ANOTHER_MACHINE, QUORUM, TRUTH, "ok", "disputed", (1, 1, 0)),
    (ANOTHER_MACHINE, RECHECK, b"", "stack_overflow", "disputed", (1, 1, 0)),
], ids=["old gas", "old overflow", "old NaN", "false gas", "false overflow"])
def test_a_difference_is_blamed_only_if_the_rules_cannot_explain_it(
        outvote: Outvote, engine: str, verification: Json, output: bytes, status: str,
        judgement: str, record: tuple[int | None, int, int]) -> None:
    task, node = outvote(engine, verification, output, status, gas_used=1)
    first, *others = (each["judgement"] for each in task["answers"])
    assert (first, set(others)) == (judgement, {"accepted"})
    assert (node["rules"], node["disputed"], node["doubted"]) == record


def test_a_true_overflow_under_the_same_rules_earns_trust(
        start_daemon: Any, start_node: Any) -> None:
    daemon = start_daemon()
    start_node(daemon)
    tasks.failed(daemon.submitter("ann"), modules.recursing(), "stack_overflow",
                 verification=RECHECK)
    [node] = ok(daemon.admin.get("nodes"))["items"]
    assert (node["rules"], node["confirmed_in_a_row"]) == (1, 1)


def test_a_program_that_fills_the_native_stack_does_not_pause_its_node(
        start_daemon: Any, start_node: Any) -> None:
    daemon = start_daemon()
    start_node(daemon, args=["--max-consecutive-errors", "1"])
    # Every value is loaded before the call and stored after it, so it needs room in the frame.
    places = range(0, 16 * 600, 16)
    loads = "".join(f"(i32.const {at}) (v128.load (i32.const {at + 16}))" for at in places)
    large_frames = modules.command("(call $deeper)", functions=f"""
        (func $deeper {loads} (call $deeper) {"(v128.store)" * len(places)})""")
    # An open breaker would delay the retry by 30 seconds.
    ended = tasks.failed(daemon.submitter("ann"), large_frames, "node_error", wait=25,
                         max_retries=1)
    assert "bytes is full" in str(ended["failure"])
    [node] = ok(daemon.admin.get("nodes"))["items"]
    assert (node["failed"], node["status"]) == (0, "online")


@pytest.mark.parametrize(("engine", "exit_code", "said"), [
    (ANOTHER_MACHINE, 1, b"the receipt has 1 gas"), (OLD, 0, b"gas is not compared")])
def test_a_replay_compares_gas_under_the_same_rules(
        client: Any, make_node: Any, vcp: Any, engine: str, exit_code: int, said: bytes) -> None:
    node = make_node(engine=engine)
    task = node.submit(client, tasks.upload(client, modules.echo()), inputs="truth")["task_id"]
    ok(node.result(node.lease_one(), TRUTH, gas_used=1))
    run = vcp("receipts", "replay", task)
    assert run.returncode == exit_code and said in run.stderr, run


def test_the_receipt_of_a_gang_names_the_engine_with_other_rules(
        client: Any, make_node: Any, names: Any) -> None:
    for engines in ((OLD, ANOTHER_MACHINE), (ANOTHER_MACHINE, OLD)):
        labels = {"team": names("team")}
        nodes = [make_node(labels=labels, engine=engine) for engine in engines]
        wanted = tasks.requirements(labels=labels, min_nodes=2)
        task = tasks.submit(client, requirements=wanted)["task_id"]
        with ThreadPoolExecutor() as pool:
            leases = list(pool.map(FakeNode.lease_one, nodes))
        for node, lease in zip(nodes, leases, strict=True):
            ok(node.result(lease, rank=lease["rank"]))
        assert ok(client.get(f"tasks/{task}?wait=30", timeout=60))["status"] == "completed"
        assert ok(client.get(f"tasks/{task}/receipt"))["receipt"]["engine"] == OLD
