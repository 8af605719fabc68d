# SPDX-License-Identifier: Apache-2.0
"""Results that rest on the word of a node that was caught later, and running them again."""

import json
from typing import Any

import pytest

from ambient_vcp import Mesh
from harness import tasks
from harness.expect import ok
from harness.node import FakeNode
from harness.offences import QUORUM, believe, catch
from harness.wait import eventually


@pytest.fixture
def daemon(start_daemon: Any) -> Any:
    return start_daemon(args=["--audit-percent", "0"])


@pytest.fixture
def ann(daemon: Any) -> Any:
    return daemon.submitter("ann")


@pytest.fixture
def liar(daemon: Any) -> FakeNode:
    return FakeNode(daemon, "liar", labels={"node": "liar", "team": "a"}, features=["seed"])


@pytest.fixture
def vcp_tasks(daemon: Any, programs: Any) -> Any:
    def run(*arguments: str) -> Any:
        token = daemon.token_file(daemon.token("submitter", "ann"))
        return programs.run(
            "vcp", "--server", daemon.url, "--token-file", token, "tasks", *arguments
        )

    return run


def suspects(client: Any) -> set[str]:
    return {task["task_id"] for task in client.items("tasks?suspect=true")}


def shown(client: Any, task: str) -> dict[str, Any]:
    return dict(ok(client.get(f"tasks/{task}")))


def test_unchecked_results_become_suspect_when_their_node_is_caught(
    daemon: Any, ann: Any, liar: FakeNode
) -> None:
    completed, failed = believe(liar, ann), believe(liar, ann, "trap")
    of_another_node = believe(FakeNode(daemon, "honest"), ann)
    believe(liar, daemon.submitter("bob"))
    receipt = shown(ann, completed)["receipt_id"]
    assert suspects(ann) == set()
    catch(liar)
    assert suspects(ann) == {completed, failed}
    assert shown(ann, completed)["suspect"] is True
    assert shown(ann, completed)["receipt_id"] == receipt
    assert "suspect" not in shown(ann, of_another_node)


def test_an_unchecked_result_of_a_node_on_probation_is_suspect(ann: Any, liar: FakeNode) -> None:
    catch(liar)
    task = believe(liar, ann)
    assert suspects(ann) == {task}


def test_a_cancelled_retry_does_not_count(ann: Any, liar: FakeNode) -> None:
    task = believe(liar, ann)
    catch(liar)
    retry = ok(ann.post(f"tasks/{task}/retry"), 201)["task_id"]
    assert shown(ann, task)["retry_id"] == retry
    ok(ann.post(f"tasks/{retry}/cancel"))
    assert "retry_id" not in shown(ann, task)


@pytest.mark.parametrize("verb", ["wait", "output"])
def test_vcp_warns_when_it_prints_a_suspect_result(
    ann: Any, liar: FakeNode, vcp_tasks: Any, verb: str
) -> None:
    task = believe(liar, ann)
    catch(liar)
    run = vcp_tasks(verb, task)
    assert (run.returncode, run.stdout) == (0, b"unchecked")
    assert b"is suspect" in run.stderr


def test_a_result_that_the_coordinator_repeated_is_not_suspect(ann: Any, liar: FakeNode) -> None:
    lease = liar.leased(ann, verification={"mode": "recheck", "probability": 1})
    ok(liar.result(lease, b""))
    assert ok(ann.get(f"tasks/{lease['task_id']}?wait=20"))["status"] == "completed"
    catch(liar)
    assert suspects(ann) == set()


def test_a_quorum_that_needed_the_node_is_suspect(daemon: Any, ann: Any, liar: FakeNode) -> None:
    other = FakeNode(daemon, "other", labels={"team": "a"})
    wanted = tasks.requirements(labels={"team": "a"})
    task = tasks.submit(ann, requirements=wanted, verification=QUORUM)["task_id"]

    def answer_all() -> bool:
        for node in (liar, other):
            for lease in node.lease():
                ok(node.result(lease, b"same"))
        return shown(ann, task)["status"] == "completed"

    eventually(answer_all, "the quorum")
    catch(liar)
    assert suspects(ann) == {task}


def test_a_reused_result_is_suspect_too_and_its_retry_really_runs(ann: Any, liar: FakeNode) -> None:
    original = believe(liar, ann, reuse=True)
    reused = liar.submit(ann, reuse=True)
    assert reused["reused_from"] == original
    catch(liar)
    assert suspects(ann) == {original, reused["task_id"]}
    retry = ok(ann.post(f"tasks/{reused['task_id']}/retry"), 201)
    lease = liar.lease_one(wait=60)
    assert (lease["task_id"], lease["seed"]) == (retry["task_id"], 0)


def test_suspicion_outlasts_the_node_and_spares_others_of_its_name(daemon: Any, ann: Any) -> None:
    def under_the_same_name(is_caught: bool) -> str:
        node = FakeNode(daemon, "garage")
        task = believe(node, ann)
        if is_caught:
            catch(node)
        assert daemon.admin.delete("nodes/garage").status == 204
        return task

    _, guilty, _ = (under_the_same_name(is_caught) for is_caught in (False, True, False))
    assert suspects(ann) == {guilty}
    daemon.restart()
    assert suspects(daemon.submitter("ann")) == {guilty}


def test_the_caught_node_is_not_believed_again_in_the_retry(ann: Any, liar: FakeNode) -> None:
    task = believe(liar, ann)
    catch(liar)
    retry = ok(ann.post(f"tasks/{task}/retry"), 201)["task_id"]
    ok(liar.result(liar.lease_one(wait=60), b"unchecked"))
    eventually(
        lambda: [answer["judgement"] for answer in shown(ann, retry)["answers"]] == ["disputed"],
        "the coordinator's check",
    )


def test_vcp_runs_each_suspect_task_again_once(
    daemon: Any, ann: Any, liar: FakeNode, vcp_tasks: Any
) -> None:
    set_id = ok(ann.post("sets", json={"tasks": 1}), 201)["set_id"]
    alone, member = believe(liar, ann), believe(liar, ann, set_id=set_id, parameters={"a": "1"})
    catch(liar)
    done = vcp_tasks("retry", "--suspect")
    assert done.returncode == 0, done.stderr
    retries = dict(line.split() for line in done.stdout.decode().splitlines())
    assert list(retries) == [alone, member]
    assert shown(ann, retries[member])["parameters"] == {"a": "1"}

    daemon.restart()
    again = vcp_tasks("retry", "--suspect")
    assert (again.returncode, again.stdout) == (0, b"")
    table = vcp_tasks("list", "--suspect").stdout.decode()
    _, *rows = (line.split() for line in table.splitlines())
    assert {row[0]: row[-1] for row in rows} == retries


def test_vcp_goes_on_after_a_task_that_cannot_be_retried(
    ann: Any, liar: FakeNode, vcp_tasks: Any
) -> None:
    module = tasks.upload(ann, '(module (func (export "_start")) (memory (export "memory") 1))')
    lost, kept = believe(liar, ann, module_id=module), believe(liar, ann)
    catch(liar)
    assert ann.delete(f"modules/{module}").status == 204
    done = vcp_tasks("retry", "--suspect", "--json")
    assert done.returncode == 1
    assert f"task {lost} cannot be retried" in done.stderr.decode()
    assert json.loads(done.stdout) == {"task_id": kept, "retry_id": shown(ann, kept)["retry_id"]}


def test_a_failed_task_that_its_set_has_retried_is_not_run_a_third_time(
    ann: Any, liar: FakeNode
) -> None:
    set_id = ok(ann.post("sets", json={"tasks": 1}), 201)["set_id"]
    failed = believe(liar, ann, "trap", set_id=set_id)
    catch(liar)
    ok(ann.post(f"sets/{set_id}/retry"))
    [successor] = ann.items(f"sets/{set_id}/tasks")
    assert shown(ann, failed)["retry_id"] == successor["task_id"]


@pytest.mark.parametrize("arguments", [(), ("0123abcd", "--suspect")])
def test_vcp_retries_either_one_task_or_the_suspect_ones(
    vcp_tasks: Any, arguments: tuple[str, ...]
) -> None:
    assert vcp_tasks("retry", *arguments).returncode == 2


def test_python_lists_suspect_tasks_and_runs_each_again_once(
    daemon: Any, ann: Any, liar: FakeNode
) -> None:
    task = believe(liar, ann)
    tasks.park(ann)
    catch(liar)
    with Mesh(daemon.url, daemon.token("submitter", "ann"), ca_file=daemon.ca_file) as mesh:
        assert [(each.id, each.suspect) for each in mesh.tasks(suspect=True)] == [(task, True)]
        assert mesh.retry_suspect() == {task: shown(ann, task)["retry_id"]}
        assert mesh.retry_suspect() == {}
