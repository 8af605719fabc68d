# SPDX-License-Identifier: Apache-2.0
"""Pipelines of sets: files by index, runs in a set, short ids, and retries with dependents."""

from collections.abc import Callable
from typing import Any

import pytest

from harness import modules, tasks
from harness.expect import invalid, ok, output_of, problem

Json = dict[str, Any]

KEPT = {"files_bytes": 1 << 20}


@pytest.fixture
def node(make_node: Callable[..., Any]) -> Any:
    return make_node(features=["files", "output_files", "seed", "segments"])


@pytest.fixture
def module(client: Any) -> str:
    return str(tasks.upload(client, modules.writing("x")))


def new_set(client: Any, size: int) -> str:
    return str(ok(client.post("sets", json={"tasks": size}), 201)["set_id"])


def set_of(client: Any, programs: list[str], **changes: Any) -> str:
    """Submits a set with a task for each program."""
    of = new_set(client, len(programs))
    for index, program in enumerate(programs):
        tasks.submit(client, tasks.upload(client, program), set_id=of, set_index=index, **changes)
    return of


def ended(client: Any, task: str) -> Json:
    info: Json = ok(client.get(f"tasks/{task}?wait=30"))
    return info


def members(client: Any, of: str) -> list[Json]:
    """Waits for a set, and returns its tasks."""
    assert ok(client.get(f"sets/{of}?wait=30"))["status"] != "running"
    return list(client.items(f"sets/{of}/tasks"))


def retried(client: Any, path: str, **options: Any) -> list[Json]:
    return list(ok(client.post(f"{path}/retry/dependents", **options))["stages"])


def by_index(of: str, path: str = "x") -> list[Json]:
    return [{"path": "in", "from": of, "from_path": "{index}/" + path}]


# --- Files by index


@pytest.mark.usefixtures("real_node")
def test_a_failure_cancels_only_the_task_with_its_index(client: Any) -> None:
    writers = [modules.writing("x"), modules.exiting(3), modules.writing("x", first="c")]
    first = set_of(client, [*writers, modules.writing("y")], limits=KEPT)
    second = members(client, set_of(client, [modules.reading("in")] * 4, files=by_index(first)))
    assert [output_of(second[i]) for i in (0, 2)] == [b"aaaaa", b"ccccc"]
    assert second[1]["failure"]["detail"].startswith(f"task 1 of set {first} failed")
    assert second[3]["failure"]["detail"] == (
        f'a file that it needs is missing: task 3 of set {first} left no file "x"'
    )


@pytest.mark.usefixtures("real_node")
def test_an_index_alone_gives_all_files_of_that_task(client: Any) -> None:
    first = set_of(client, [modules.writing("z"), modules.writing("x", "y")], limits=KEPT)
    files = [{"path": "in", "from": first, "from_path": "1"}]
    info = tasks.completed(client, modules.reading("in/y", "in/x"), files=files)
    assert output_of(info) == b"bbbbbaaaaa"
    sources = ok(client.get(f"tasks/{info['task_id']}/receipt"))["receipt"]["sources"]
    assert [source["task_id"] for source in sources] == [members(client, first)[1]["task_id"]]


@pytest.mark.parametrize(
    ("path", "pointer"),
    [("x", "/files/0/from_path"), ("2/x", "/files/0/from_path"), ("{index}/x", "/set_index")],
)
def test_a_path_in_a_set_needs_an_index_of_it(
    client: Any, module: str, path: str, pointer: str
) -> None:
    files = [{"path": "in", "from": new_set(client, 2), "from_path": path}]
    invalid(client.post("tasks", json=tasks.body(module, files=files)), pointer)


# --- Runs in a set


@pytest.mark.usefixtures("real_node")
def test_each_task_of_a_set_runs_in_its_own_segments(client: Any) -> None:
    of = set_of(client, [modules.counting_in_state(last) for last in (3, 1, 9)], segments=4)
    last = members(client, of)
    assert [(task["status"], task["segment_index"]) for task in last] == [
        ("completed", 2),
        ("completed", 0),
        ("failed", 3),
    ]
    assert [output_of(task) for task in last[:2]] == [b"\3", b"\1"]
    counts = ok(client.get(f"sets/{of}"))
    assert (counts["tasks"], counts["completed"], counts["failed"]) == (3, 2, 1)

    state = [{"path": "in", "from": of, "from_path": "0/n"}]
    assert output_of(tasks.completed(client, modules.reading("in"), files=state)) == b"\2"
    earlier = ok(client.get(f"tasks/{last[0]['task_id']}/receipt"))["receipt"]["previous"]
    assert ended(client, earlier["task_id"])["next_segment"] == last[0]["task_id"]
    assert client.delete(f"sets/{of}").status == 204
    problem(client.get(f"tasks/{earlier['task_id']}"), 404)


def test_a_retry_continues_a_task_of_a_set_from_its_state(client: Any, node: Any) -> None:
    of = new_set(client, 1)
    node.submit(client, set_id=of, segments=5)
    lease = node.lease_one()
    ok(node.result(lease, b"", "exit_code", exit_code=75, clock_ns=500))
    ok(node.result(node.lease_one(), status="trap"))
    assert ok(client.post(f"sets/{of}/retry"))["tasks"] == 1
    again = node.lease_one()
    assert again["clock_ns"] == 500
    ok(node.result(again, clock_ns=900))
    assert [(task["status"], task["segment_index"]) for task in members(client, of)] == [
        ("completed", 1)
    ]


# --- Short ids


def test_a_submission_takes_short_ids(client: Any, module: str) -> None:
    first = tasks.park(client, module, limits=KEPT)["task_id"]
    before, of = new_set(client, 1), new_set(client, 1)
    files = [{"path": "in", "from": first[:18]}]
    task = tasks.submit(client, module, set_id=of[:35], after=[before[:18]], files=files)
    assert (task["set_id"], task["after"]) == (of, [before, first])


def test_a_short_id_must_match_one_id_of_the_owner(client: Any, server: Any, names: Any) -> None:
    # Ids begin with the time, so of three that are made together, two share eight characters.
    starts = [tasks.park(client)["task_id"] for _ in range(3)]
    shared = max((id[:8] for id in starts), key=[id[:8] for id in starts].count)
    assert "several ids" in problem(client.post(f"tasks/{shared}/cancel"), 404)["detail"]
    body = tasks.body(tasks.upload(client, modules.echo()), after=[shared])
    invalid(client.post("tasks", json=body), "/after/0")
    stranger = server.client(server.token("submitter", names("stranger")))
    problem(stranger.get(f"tasks/{starts[0][:18]}"), 404)


# --- Retries with dependents


def test_a_retry_with_dependents_resumes_a_pipeline(client: Any, node: Any, module: str) -> None:
    split = node.submit(client, module, limits=KEPT)["task_id"]
    fits = new_set(client, 2)
    for _ in range(2):
        node.submit(client, module, set_id=fits, files=[{"path": "in", "from": split}])
    compare = node.submit(client, module, after=[fits])["task_id"]
    unwanted = node.submit(client, module, after=[split])["task_id"]
    ok(client.post(f"tasks/{unwanted}/cancel"))
    ok(node.result(node.lease_one(), status="trap"))

    key = {"Idempotency-Key": split}
    stages = retried(client, f"tasks/{split}", headers=key)
    assert [(stage["id"], stage["refusal"]) for stage in stages] == [
        (split, None),
        (fits, None),
        (compare, None),
    ]
    assert retried(client, f"tasks/{split}", headers=key) == stages
    assert retried(client, f"tasks/{split}") == stages  # Nothing runs twice.
    assert ok(client.get(f"tasks/{compare}"))["retried_as"] == stages[2]["retry_id"]
    for _ in range(4):
        ok(node.result(node.lease_one()))
    assert ended(client, stages[2]["retry_id"])["status"] == "completed"
    assert [task["after"] for task in members(client, fits)] == [[stages[0]["retry_id"]]] * 2


def test_dependents_follow_a_plain_retry_on_request(client: Any, node: Any) -> None:
    first = node.submit(client)["task_id"]
    second = node.submit(client, after=[first])["task_id"]
    ok(node.result(node.lease_one(), status="trap"))
    again = ok(client.post(f"tasks/{first}/retry"), 201)["task_id"]
    ok(node.result(node.lease_one()))
    assert node.lease(wait=0) == []
    stages = retried(client, f"tasks/{first}")
    assert [stage["id"] for stage in stages] == [first, second]
    assert stages[0]["retry_id"] == again
    assert node.lease_one()["task_id"] == stages[1]["retry_id"]


def test_a_retry_goes_on_behind_stages_that_were_retried(client: Any, node: Any) -> None:
    first = node.submit(client)["task_id"]
    middle = new_set(client, 1)
    node.submit(client, set_id=middle, after=[first])
    other = node.submit(client, after=[middle], requirements=tasks.requirements(labels={"a": "b"}))
    ok(node.result(node.lease_one(), status="trap"))
    stages = retried(client, f"tasks/{first}")
    ok(node.result(node.lease_one()))
    ok(node.result(node.lease_one(), status="trap"))
    assert ended(client, stages[2]["retry_id"])["status"] == "cancelled"
    ok(client.post(f"sets/{middle}/retry"))

    again = retried(client, f"tasks/{first}")
    assert again[:2] == stages[:2] and stages[2]["id"] == other["task_id"]
    assert again[2]["id"] == stages[2]["retry_id"] != again[2]["retry_id"]


def test_a_stage_waits_until_all_of_its_failures_are_retried(client: Any, node: Any) -> None:
    left, right = (node.submit(client)["task_id"] for _ in range(2))
    both = node.submit(client, after=[left, right])["task_id"]
    for _ in range(2):
        ok(node.result(node.lease_one(), status="trap"))
    first, refused = retried(client, f"tasks/{left}")
    assert refused["id"] == both and "without completing" in refused["refusal"]
    second, joined = retried(client, f"tasks/{right}")
    after = ok(client.get(f"tasks/{joined['retry_id']}"))["after"]
    assert after == [first["retry_id"], second["retry_id"]]


def test_a_set_that_fails_again_has_its_dependent_only_once(client: Any, node: Any) -> None:
    of = new_set(client, 1)
    member = node.submit(client, set_id=of)["task_id"]
    latest = node.submit(client, after=[of])["task_id"]
    for _ in range(2):
        ok(node.result(node.lease_one(), status="trap"))
        stages = retried(client, f"sets/{of}")
        assert [stage["id"] for stage in stages] == [of, latest]
        latest = stages[1]["retry_id"]
    assert of in problem(client.post(f"tasks/{member}/retry/dependents"), 409)["detail"]


def test_a_retry_with_dependents_follows_files_by_index(
    client: Any, node: Any, module: str
) -> None:
    first, second = new_set(client, 1), new_set(client, 1)
    node.submit(client, module, set_id=first, limits=KEPT)
    node.submit(client, module, set_id=second, set_index=0, files=by_index(first, ""))
    ok(node.result(node.lease_one(), status="trap"))
    assert members(client, second)[0]["status"] == "cancelled"
    assert [stage["id"] for stage in retried(client, f"sets/{first}")] == [first, second]
    for _ in range(2):
        ok(node.result(node.lease_one()))
    assert members(client, second)[0]["status"] == "completed"


def test_a_retried_task_reads_the_files_of_its_siblings_new_attempt(
    client: Any, node: Any, module: str
) -> None:
    of = new_set(client, 2)
    first = node.submit(client, module, set_id=of, limits=KEPT)["task_id"]
    node.submit(client, module, set_id=of, files=[{"path": "in", "from": first}])
    ok(node.result(node.lease_one(), status="trap"))
    assert [task["status"] for task in members(client, of)] == ["failed", "cancelled"]

    ok(client.post(f"sets/{of}/retry"))
    writer = node.lease_one()
    ok(node.result(writer))
    ok(node.result(node.lease_one()))
    reader = members(client, of)[1]
    receipt = ok(client.get(f"tasks/{reader['task_id']}/receipt"))["receipt"]
    assert [source["task_id"] for source in receipt["sources"]] == [writer["task_id"]]
