# SPDX-License-Identifier: Apache-2.0
"""Problems name their causes, and keep the words by which released clients recognise them."""

from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from ambient_vcp import ApiError
from ambient_vcp.base.released_words import with_cause
from harness import modules, tasks
from harness.expect import invalid, ok, problem
from harness.models import Job, model
from harness.wait import eventually


def assert_cause(answer: Any, status: int, cause: str) -> None:
    members = problem(answer, status)
    assert members["cause"] == cause
    assert ("errors" in members) == (status == 422)
    assert ApiError({**members, "detail": "other words", "errors": []}).cause == cause
    older = {name: value for name, value in members.items() if name not in ("cause", "limit")}
    assert with_cause(older) == members


def test_an_ambiguous_id(client: Any) -> None:
    # Ids begin with the time, so of three that are made together, two share eight characters.
    starts = [tasks.park(client)["task_id"][:8] for _ in range(3)]
    shared = max(starts, key=starts.count)
    assert_cause(client.get(f"tasks/{shared}"), 404, "ambiguous_id")
    body = tasks.body(tasks.upload(client, modules.echo()), after=[shared])
    assert_cause(client.post("tasks", json=body), 422, "ambiguous_id")
    assert "cause" not in problem(client.get("tasks/00000000"), 404)


def test_a_request_in_progress(client: Any) -> None:
    body = tasks.parked(tasks.upload(client, modules.echo()))

    def submit() -> Any:
        return client.post("tasks?wait=30", json=body, headers={"Idempotency-Key": "k"}, timeout=60)

    with ThreadPoolExecutor() as pool:
        first = pool.submit(submit)
        eventually(lambda: client.items("tasks"), "the first request's task")
        assert_cause(submit(), 409, "request_in_progress")
        ok(client.post(f"tasks/{client.items('tasks')[0]['task_id']}/cancel"))
        assert ok(first.result(), 201)["failure"]["causes"] == []


@pytest.mark.parametrize(
    ("limit", "value", "cause"),
    [("gas", 10**15 + 1, "needs_checkpoints"), ("scratch_bytes", 2**30 + 1, "scratch_over_limit")],
)
def test_a_limit_that_is_too_high(client: Any, limit: str, value: int, cause: str) -> None:
    module = tasks.upload(client, modules.command(""))
    answer = client.post("tasks", json=tasks.body(module, limits={limit: value}))
    invalid(answer, f"/limits/{limit}")
    assert_cause(answer, 422, cause)


def test_a_refused_update(client: Any) -> None:
    job = Job(client, model(w=[1.0]))
    ok(job.update(1, "a", model(w=[2.0])), 202)
    assert_cause(job.update(1, "a", model(w=[3.0])), 409, "different_update")
    ok(client.post(f"{job.path}/pause"))
    assert_cause(job.update(1, "b", model(w=[3.0])), 409, "job_paused")


@pytest.mark.parametrize("name", ["#job_paused", "the job is paused"])
def test_the_name_of_a_member_is_no_cause(client: Any, name: str) -> None:
    body = tasks.body(tasks.upload(client, modules.echo()), **{name: 1})
    assert ApiError(problem(client.post("tasks", json=body), 422)).cause is None
