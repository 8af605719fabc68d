# SPDX-License-Identifier: Apache-2.0
"""A failure names what the program lacked, and a trap does not spoil the totals of a node."""

import json
from pathlib import Path
from typing import Any

import pytest

import ambient_vcp
from ambient_vcp.base.released_words import failure_causes
from harness import modules, tasks
from harness.wait import eventually

pytestmark = pytest.mark.usefixtures("real_node")

GROWING = modules.command("(drop (memory.grow (i32.const 32)))")
STRAY_ACCESS = "(drop (i32.load (i32.const -4)))"
TABLE = Path(__file__).parents[2] / "lib/base/text/failure_causes.json"


@pytest.mark.parametrize("command", ["submit", "run"])
def test_an_exit_after_refused_memory_names_the_limit(vcp: Any, wat: Any, command: str) -> None:
    run = vcp(command, wat(modules.exiting_without_memory()), "--memory-mb", "1")
    assert run.stderr.endswith(
        b"exit_code: the program exited with code 2; it had hit its memory limit of 1048576 bytes "
        b"(limits.memory_mb); to allow more, use --memory-mb\n"
    ), run


@pytest.mark.parametrize("command", [["submit"], ["run"], ["submit", "--checkpoints"]])
def test_a_success_after_refused_memory_warns(vcp: Any, wat: Any, command: list[str]) -> None:
    refused, granted = (vcp(*command, wat(GROWING), "--memory-mb", mb) for mb in (1, 8))
    assert refused.returncode == granted.returncode == 0
    assert b"refused memory" in refused.stderr and b"refused memory" not in granted.stderr


def test_a_reused_result_still_tells_of_refused_memory(server: Any) -> None:
    first, again, granted = (
        tasks.completed(server.admin, GROWING, limits={"memory_mb": mb}, reuse=True)
        for mb in (1, 1, 8)
    )
    assert "reused_from" in again
    assert first["result"]["memory_refused"] is again["result"]["memory_refused"] is True
    assert "memory_refused" not in granted["result"]


def test_python_names_the_limit_too(server: Any) -> None:
    with ambient_vcp.Mesh(server.url, server.token("submitter"), ca_file=server.ca_file) as mesh:
        with pytest.raises(ambient_vcp.TaskFailed, match='memory limit.*\n.*"memory_mb"') as failed:
            mesh.run(modules.exiting_without_memory().encode())
    assert failed.value.reason == "exit_code"
    task = failed.value.task
    assert task.data["failure"].pop("causes") == ["memory_limit"]
    assert str(ambient_vcp.TaskFailed(task)) == str(failed.value), "as from an older coordinator"


@pytest.mark.parametrize("case", json.loads(TABLE.read_bytes()))
def test_python_reads_a_detail_only_if_no_causes_are_named(case: dict[str, Any]) -> None:
    older = {"reason": case["reason"], "detail": case["detail"]}
    assert failure_causes({"failure": older}) == case["causes"]
    assert failure_causes({"failure": {**older, "causes": []}}) == []


def test_the_name_of_a_function_is_no_cause(vcp: Any, wat: Any) -> None:
    name = "timeout; it had found no /dev/null (limits.dev_null"
    function = f'(func (@name "{name}") (export "_start") unreachable)'
    run = vcp("submit", wat(f'(module (memory (export "memory") 1) {function})'), "--json")
    task = json.loads(run.stdout)
    assert name in task["failure"]["detail"] and task["failure"]["causes"] == []
    assert b"--dev-null" not in run.stderr
    assert "\n" not in str(ambient_vcp.TaskFailed(ambient_vcp.TaskInfo.read(task))), "no advice"


@pytest.mark.parametrize("command", ["submit", "run"])
def test_an_overflow_of_the_stack_in_memory_is_named(vcp: Any, wat: Any, command: str) -> None:
    overflow = vcp(command, wat(modules.with_stack("(call $recurse)"))).stderr
    assert b"trap: memory access out of bounds" in overflow
    assert b"; stack overflow: " in overflow and b"link-arg=-zstack-size=" in overflow
    stray = vcp(command, wat(modules.with_stack(STRAY_ACCESS))).stderr
    assert b"out of bounds" in stray and b"stack overflow" not in stray


def test_a_trap_adds_no_gas_to_the_totals_of_a_node(
    vcp: Any, wat: Any, programs: Any, real_node: Any
) -> None:
    task = json.loads(vcp("submit", wat(modules.command(STRAY_ACCESS)), "--json").stdout)
    assert task["result"]["gas_used"] == 10**15

    def status() -> Any:
        shown = programs.run("vcp-node", "status", "--json", "--data-dir", real_node.data_dir)
        return json.loads(shown.stdout) if task["task_id"].encode() in shown.stdout else None

    eventually(lambda: (shown := status()) and not shown["running"], "the record of the run")
    record = status()
    assert (record["latest"][0]["status"], record["latest"][0]["gas"]) == ("trap", 0)
    assert all(owner["gas"] < 10**6 for owner in record["owners"])
