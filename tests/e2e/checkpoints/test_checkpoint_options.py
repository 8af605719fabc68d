# SPDX-License-Identifier: Apache-2.0
"""Submitting tasks with checkpoints: defaults, limits, and what is refused."""

import json
from typing import Any

import pytest

from ambient_vcp.tasks import submission
from harness import modules, tasks
from harness.expect import invalid, ok, problem
from harness.node import FakeNode
from harness.stretches.program import INTERVAL

MONTH = 30 * 24 * 3600
TIME = "/requirements/max_execution_time_sec"


def post(client: Any, source: str | None = None, **changes: Any) -> Any:
    body = tasks.body(tasks.upload(client, source or modules.echo()), requirements={})
    return client.post("tasks", json={**body, **changes})


def settings(client: Any, task: Any) -> Any:
    return ok(client.get(f"tasks/{task['task_id']}/settings"))


def test_the_option_raises_the_defaults_for_time_and_gas(client: Any) -> None:
    task = ok(post(client, checkpoints=True), 201)
    assert task["checkpoints"] == {"interval_gas": 1024 * (256 << 20), "count": 0, "stretches": 0,
                                   "gas_used": 0, "time_used_sec": 0, "state": None,
                                   "verified_at": None}
    assert settings(client, task)["requirements"]["max_execution_time_sec"] == MONTH
    assert settings(client, task)["limits"]["gas"] == 1 << 62
    assert client.items(f"tasks/{task['task_id']}/checkpoints") == []
    problem(client.get(f"tasks/{task['task_id']}/state"), 409)


def test_limits_that_are_given_stay_even_if_they_are_the_usual_defaults(client: Any) -> None:
    task = ok(post(client, checkpoints=True, requirements={"max_execution_time_sec": 60},
                   limits={"gas": 10**15}), 201)
    assert settings(client, task)["requirements"]["max_execution_time_sec"] == 60
    assert settings(client, task)["limits"]["gas"] == 10**15


def test_a_task_without_the_option_shows_no_checkpoints(client: Any) -> None:
    task = ok(post(client), 201)
    assert "checkpoints" not in task and "checkpoint_gas" not in task
    problem(client.get(f"tasks/{task['task_id']}/checkpoints"), 409)


@pytest.mark.parametrize(("gas", "interval"), [(1000, 1000), (4 * INTERVAL, INTERVAL),
                                               (3 * INTERVAL // 2, 3 * INTERVAL // 4)])
def test_a_stretch_is_a_whole_number_of_intervals(client: Any, gas: int, interval: int) -> None:
    task = ok(post(client, checkpoint_gas=gas, limits={"memory_mb": 1}), 201)
    assert (task["checkpoint_gas"], task["checkpoints"]["interval_gas"]) == (gas, interval)


@pytest.mark.parametrize(("changes", "pointer"), [
    ({"requirements": {"max_execution_time_sec": 3601}}, TIME),
    ({"limits": {"gas": 10**15 + 1}}, "/limits/gas"),
    ({"checkpoints": False, "checkpoint_gas": 5}, "/checkpoint_gas"),
])
def test_what_needs_the_option_names_it(client: Any, changes: Any, pointer: str) -> None:
    answer = post(client, **changes)
    invalid(answer, pointer)
    assert "checkpoints" in answer.json()["errors"][0]["detail"]


@pytest.mark.parametrize(("changes", "pointer"), [
    ({"requirements": {"max_execution_time_sec": MONTH + 1}}, TIME),
    ({"limits": {"gas": (1 << 62) + 1}}, "/limits/gas"),
    ({"checkpoint_gas": 0}, "/checkpoint_gas"),
])
def test_the_option_has_limits_too(client: Any, changes: Any, pointer: str) -> None:
    invalid(post(client, checkpoints=True, **changes), pointer)


@pytest.mark.parametrize(("source", "changes", "word"), [
    (None, {"requirements": {"min_nodes": 2}}, "gang"),
    (None, {"verification": {"mode": "proof", "circuit_id": "sha256:" + "0" * 64}}, "proof"),
    (None, {"segments": 3}, "segments"),
    (None, {"copy_group": "slow"}, "copies"),
    (modules.calculator(), {"function": "add", "args": [1, 2]}, "exported function"),
    (modules.reactor(), {}, "WASI command"),
])
def test_what_cannot_be_paused_is_refused_by_name(
        client: Any, source: str | None, changes: Any, word: str) -> None:
    answer = post(client, source, checkpoints=True, **changes)
    invalid(answer, "/checkpoints")
    assert word in answer.json()["errors"][0]["detail"]


def test_a_module_that_would_grow_too_much_is_refused_only_with_the_option(client: Any) -> None:
    tall = modules.command("(i32.const 1)" * 1100 + "(loop (br 0))" + " drop" * 1100)
    ok(post(client, tall), 201)
    for _ in range(2):  # The second answer comes from a cache.
        invalid(post(client, tall, checkpoints=True), "/checkpoints")


def test_a_set_with_copies_takes_no_such_task(client: Any) -> None:
    set_id = ok(client.post("sets", json={"tasks": 2, "copies": True}), 201)["set_id"]
    invalid(post(client, checkpoints=True, set_id=set_id), "/checkpoints")


def test_batches_and_sets_take_the_option_line_by_line(client: Any) -> None:
    set_id = ok(client.post("sets", json={"name": "long", "tasks": 2}), 201)["set_id"]
    good = tasks.parked(tasks.upload(client, modules.echo()), checkpoints=True, set_id=set_id)
    bad = {**good, "module_id": tasks.upload(client, modules.reactor())}
    first, second = tasks.batch(client, tasks.lines(good, bad))
    assert ok(client.get(f"tasks/{first['task_id']}"))["checkpoints"]["count"] == 0
    assert second["problem"]["errors"][0]["pointer"] == "/checkpoints"


def test_an_old_node_never_gets_the_task_which_says_so(start_daemon: Any) -> None:
    daemon = start_daemon()
    client = daemon.submitter()
    old = FakeNode(daemon, "old", features=["files", "output_files", "seed", "segments"])
    task = old.submit(client, checkpoints=True)
    assert old.lease() == []
    told = ok(client.get(f"tasks/{task['task_id']}/explain"))
    assert "too old for tasks with checkpoints" in told["explanation"]


@pytest.mark.parametrize(("verification", "checkpoints", "warns"), [
    ({"mode": "auto"}, True, True),
    ({"mode": "auto"}, False, False),
    ({"mode": "auto", "max_wrong": 0.1}, True, False),
    ({"mode": "recheck"}, True, False),
])
def test_both_clients_warn_that_auto_repeats_a_long_task(
        vcp: Any, wat: Any, monkeypatch: pytest.MonkeyPatch, verification: dict[str, Any],
        checkpoints: bool, warns: bool) -> None:
    flags = ["--verify", json.dumps(verification), *(["--checkpoints"] if checkpoints else [])]
    done = vcp("submit", wat(modules.echo()), "--no-wait", *flags)
    assert vcp("tasks", "cancel", done.stdout.decode().strip()).returncode == 0
    assert (b"the coordinator repeats" in done.stderr) == warns
    said: list[str] = []
    monkeypatch.setattr(submission, "warn", said.append)
    options = {"verification": verification, "checkpoints": checkpoints}
    submission.submission("module", None, [], 60, options)
    assert ("the coordinator repeats" in "".join(said)) == warns
