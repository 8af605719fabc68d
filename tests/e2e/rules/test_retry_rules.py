# SPDX-License-Identifier: Apache-2.0
"""Retries: each advised command or call is taken from its message, and does what was promised."""

import json
import re
from base64 import b64decode
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from functools import partial
from typing import Any

import pytest
from advised import User
from both_clients import Client

from ambient_vcp import ApiError, Mesh
from harness import modules, tasks
from harness.expect import ok
from harness.fakes.meter import Meter
from harness.stretches.program import INTERVAL, LIMITS, Json, completed, program, shown, submit

GROWS = """(if (i32.lt_s (memory.grow (i32.const 32)) (i32.const 0))
  (then (call $proc_exit (i32.const 2))))"""

# how a run of four intervals ends, and its limits
RUNS = {
    "fine": ("", {}),
    "gas": ("", {"gas": 3 * INTERVAL // 2}),
    "gas at once": ("", {"gas": 1000}),
    "output": ("", {"output_bytes": 20}),
    "memory": (GROWS, {}),
    "trap": ("unreachable", {}),
    "exit": ("(call $proc_exit (i32.const 3))", {}),
}
# a failure, and the options of its advice
FAILURES = [
    ("gas", {"resume", "gas"}),
    ("gas at once", {"gas"}),
    ("output", {"resume", "output"}),
    ("memory", {"memory"}),
]
# flags, the same as keywords, and the rows of MIXED that run again, or None for a refusal
MIXED = ["gas at once", "memory", "fine", "trap", "gas at once"]
CHOICES = [
    ("", {}, {0, 1, 3, 4}),
    ("--index 0", {"indexes": [0]}, {0}),
    ("--index 1-3", {"indexes": range(1, 4)}, {1, 3}),
    ("--cause out_of_gas", {"causes": ["out_of_gas"]}, {0, 4}),
    ("--cause memory_limit --cause trap", {"causes": ["memory_limit", "trap"]}, {1, 3}),
    ("--index 3,4 --cause out_of_gas", {"indexes": [3, 4], "causes": ["out_of_gas"]}, {4}),
    ("--cause bad_luck", {"causes": ["bad_luck"]}, None),
    ("--index ''", {"indexes": []}, None),
    ("--suspect --resume", {"suspect": True, "resume": True}, None),
]
# a coordinator's version, flags, the same as keywords, and the release that they need instead
RELEASES = [
    ("0.4.0", "--resume", {"resume": True}, "0.5.0"),
    ("0.5.0", "--resume", {"resume": True}, None),
    ("0.5.0", "--index 0", {"indexes": [0]}, "0.6.0"),
    ("0.5.12", "--cause out_of_gas", {"causes": ["out_of_gas"]}, "0.6.0"),
    ("0.5.0", "--suspect", {"suspect": True}, "0.6.0"),
    ("0.10.0", "--index 0", {"indexes": [0]}, None),
    ("1.0.0", "--index 0", {"indexes": [0]}, None),
]


@pytest.fixture
def user(either: Client, caplog: pytest.LogCaptureFixture) -> User:
    return User(either, caplog)


@pytest.fixture
def api(server: Any) -> Any:
    return server.admin


def start(api: Any, run: str, **changes: Any) -> str:
    ending, limits = RUNS[run]
    return submit(api, program(4, ending=ending), 1, limits=LIMITS | limits, **changes)


def start_set(api: Any, *runs: str, **changes: Any) -> str:
    id = str(ok(api.post("sets", json={"tasks": len(runs)}), 201)["set_id"])
    for run in runs:
        start(api, run, set_id=id, **changes)
    return id


def rows(api: Any, id: str) -> list[Json]:
    assert ok(api.get(f"sets/{id}?wait=60", timeout=90))["status"] != "running"
    return list(api.items(f"sets/{id}/tasks"))


def successor(api: Any, id: str) -> Json:
    return shown(api, shown(api, id)["retried_as"], wait=60)


def origin(task: Json) -> str | None:
    return task["checkpoints"].get("resumed_from")


# --- Advice


@pytest.mark.parametrize("kind", ["tasks", "sets"])
@pytest.mark.parametrize("run, options", FAILURES)
def test_the_advice_completes_a_failed_run(
    user: User, api: Any, kind: str, run: str, options: set[str]
) -> None:
    id = start_set(api, run) if kind == "sets" else start(api, run)
    [advice] = user.wait(kind, id)
    assert advice.options == options
    user.follow(advice)
    again = rows(api, id)[0] if kind == "sets" else successor(api, id)
    assert again["status"] == "completed"
    assert advice.continues == bool(origin(again)) == ("resume" in options)
    assert not re.search("--resume|resume=True", user.said), "the advice is not contradicted"


def test_the_advice_continues_after_a_time_limit_and_after_a_cancellation(
    user: User, api: Any
) -> None:
    id = submit(api, program(10**6), 4, requirements={"max_execution_time_sec": 2})
    for options in ({"resume", "time"}, {"resume"}):
        [advice] = user.wait("tasks", id)
        assert advice.options == options and advice.continues
        user.follow(advice)
        before = shown(api, id)
        id = before["retried_as"]
        again = ok(api.post(f"tasks/{id}/cancel"))
        assert again["checkpoints"]["count"] >= before["checkpoints"]["count"] > 0


def test_the_advice_gives_more_scratch_space(user: User, api: Any) -> None:
    check = "(if (i32.ne (i32.load (i32.const 8)) (i32.const 100000)) (then unreachable))"
    source = modules.writing("../tmp/x", size=100000).replace(modules.write(1, 16, 4), check)
    id = submit(api, source, limits=LIMITS | {"scratch_bytes": 50000})
    [advice] = user.wait("tasks", id)
    assert advice.options == {"scratch"} and not advice.continues
    user.follow(advice)
    assert successor(api, id)["status"] == "completed"


@pytest.mark.parametrize("run", ["trap", "exit"])
def test_a_failure_that_would_repeat_names_only_the_partial_output(
    user: User, api: Any, run: str
) -> None:
    whole = b64decode(completed(api, start(api, "fine"))["result"]["output"])
    assert user.wait("tasks", start(api, run)) == []
    # After an exit, vcp takes the output of the result, which goes beyond the last checkpoint.
    assert user.partial_output() == whole[:32 if (user.client.name, run) == ("vcp", "exit") else 24]


def test_python_reads_partial_files(mesh: Mesh, api: Any) -> None:
    task, unsaved = (mesh.task(start(api, run)) for run in ("trap", "gas at once"))
    assert unsaved.exception() and task.exception()
    assert task.partial_files() == task.partial_files("trace") == {"trace": task.partial_output()}
    with pytest.raises(ApiError):
        unsaved.partial_output()


def test_one_row_without_memory_does_not_restart_the_others(user: User, api: Any) -> None:
    id = start_set(api, "gas", "memory", "fine", "trap", "gas at once")
    before, advised = rows(api, id), user.wait("sets", id)
    assert sorted(sorted(it.options) for it in advised) == [
        ["cause", "gas", "resume"], ["cause", "memory"]]
    for advice in advised:
        user.follow(advice)
    after = rows(api, id)
    assert [it["status"] == "completed" for it in after] == [True, True, True, False, True]
    assert [origin(it) for it in after] == [before[0]["task_id"], None, None, None, None]
    assert [it["task_id"] for it in after[2:4]] == [it["task_id"] for it in before[2:4]]


def test_the_advice_for_a_row_retries_only_that_row_in_its_set(user: User, api: Any) -> None:
    id = start_set(api, "gas", "gas")
    [advice] = user.wait("tasks", rows(api, id)[0]["task_id"])
    assert advice.options == {"index", "resume", "gas"}
    user.follow(advice)
    assert [it["status"] for it in rows(api, id)] == ["completed", "failed"]


@pytest.mark.parametrize("runs", [[], ["gas"], ["gas", "memory"]], ids=str)
def test_the_advice_brings_back_a_cancelled_stage(
    user: User, api: Any, node: Any, runs: list[str]
) -> None:
    gate = node.leased(api)  # The first stage must not fail before the second exists.
    kind, after = "sets" if runs else "tasks", [gate["task_id"]]
    id = start_set(api, *runs, after=after) if runs else start(api, "gas", after=after)
    later = tasks.submit(api, after=[id])["task_id"]
    ok(node.result(gate))
    assert shown(api, later, wait=60)["status"] == "cancelled"
    advised = user.wait(kind, id)
    assert "dependents" in advised[-1].options
    for advice in advised:
        user.follow(advice)
    assert successor(api, later)["status"] == "completed"


def test_a_task_that_was_retried_gets_no_advice(user: User, api: Any) -> None:
    id = start(api, "gas")
    user.follow(*user.wait("tasks", id))
    assert user.wait("tasks", id) == []
    assert shown(api, id)["retried_as"] in user.said


# --- The chain of attempts


@pytest.mark.parametrize("kind", ["tasks", "sets"])
def test_a_plain_retry_warns_of_the_state_that_it_passes_over(
    user: User, api: Any, kind: str
) -> None:
    id = start_set(api, "gas") if kind == "sets" else start(api, "gas")
    user.wait(kind, id)
    user.retry(kind, id)
    assert "1 task starts over" in user.said and re.search("--resume|resume=True", user.said)
    assert not origin(rows(api, id)[0] if kind == "sets" else successor(api, id))


def test_the_advice_finds_the_state_of_an_earlier_attempt(user: User, api: Any) -> None:
    id = start_set(api, "gas")
    [first] = rows(api, id)
    user.retry("sets", id, "--gas 1000", limits={"gas": 1000})
    [advice] = user.wait("sets", id)
    assert advice.continues
    user.follow(advice)
    assert [(it["status"], origin(it)) for it in rows(api, id)] == [("completed", first["task_id"])]


def test_resuming_an_earlier_attempt_warns_of_the_further_state(user: User, api: Any) -> None:
    first, gas = start(api, "gas"), 7 * INTERVAL // 2
    user.wait("tasks", first)
    user.retry("tasks", first, f"--resume --gas {gas}", resume=True, limits={"gas": gas})
    assert "further" not in user.said
    second = successor(api, first)
    user.retry("tasks", first, f"--resume --gas {gas}", resume=True, limits={"gas": gas})
    assert "further state" in user.said and second["task_id"] in user.said


# --- Choosing rows


@pytest.mark.parametrize("flags, options, expected", CHOICES, ids=[it[0] for it in CHOICES])
def test_choices(
    user: User, api: Any, flags: str, options: Json, expected: set[int] | None
) -> None:
    id = start_set(api, *MIXED)
    before = {it["task_id"] for it in rows(api, id)}
    user.retry("sets", id, flags, **options)
    assert user.client.has_failed == (expected is None), user.said
    retried = {it["set_index"] for it in rows(api, id) if it["task_id"] not in before}
    assert retried == (expected or set())


# --- Other releases


def response(status: int, media_type: str, body: Json) -> bytes:
    text = json.dumps(body)
    return (f"HTTP/1.1 {status} X\r\nContent-Type: application/{media_type}\r\n"
            f"Content-Length: {len(text)}\r\n\r\n{text}").encode()


@pytest.fixture
def pretend(user: User, server: Any) -> Iterator[Callable[[str], Meter]]:
    """Connects the user to a coordinator that names another version, and gives no advice."""
    def answer(version: str, head: bytes) -> bytes | None:
        if re.match(rb"GET \S+/retry ", head):
            problem = {"status": 405, "error": "method_not_allowed", "detail": "use POST",
                       "message": "use POST", "type": "about:blank", "title": "Method Not Allowed"}
            return response(405, "problem+json", problem)
        return response(200, "json", {"version": version}) if b"/health " in head else None

    def connect(version: str) -> Meter:
        meter = stack.enter_context(Meter(server.port))
        meter.answer, url = partial(answer, version), f"http://127.0.0.1:{meter.port}"
        user.client.mesh = stack.enter_context(Mesh(url, server.admin_token))
        user.client.vcp = partial(server.programs.run, "vcp", "--server", url, "--token-file",
                                  server.token_file())
        return meter

    with ExitStack() as stack:
        yield connect


@pytest.mark.parametrize("version, flags, options, needed", RELEASES)
def test_nothing_is_sent_that_a_coordinator_would_ignore(
    user: User, api: Any, pretend: Any, version: str, flags: str, options: Json, needed: str | None
) -> None:
    id, meter = start_set(api, "gas at once"), pretend(version)
    rows(api, id)
    user.retry("sets", id, flags, **options)
    assert user.client.has_failed == bool(needed) != bool(meter.asked(b"POST ")), user.said
    assert not needed or f"release {needed}" in user.said


@pytest.mark.parametrize("version, knows", [("0.6.0", False), ("0.7.0", True)])
def test_a_repair_asks_for_a_warning_only_where_that_is_not_refused(
    user: User, api: Any, pretend: Any, version: str, knows: bool
) -> None:
    id, meter = start_set(api, "fine"), pretend(version)
    user.retry("sets", id, "--suspect", suspect=True)
    assert meter.asked(b"POST ") and bool(meter.asked(b"warn_first")) == knows


@pytest.mark.parametrize("kind", ["tasks", "sets"])
def test_nothing_is_promised_for_an_old_coordinator(
    user: User, api: Any, pretend: Any, kind: str
) -> None:
    meter = pretend("0.5.0")
    id = start_set(api, "gas", "gas") if kind == "sets" else start(api, "gas")
    assert user.wait(kind, id) == []
    assert "partial" not in user.said and "use POST" not in user.said
    assert len(meter.asked(b"GET ", b"/retry ")) == 1
