# SPDX-License-Identifier: Apache-2.0
"""Sets of tasks, dependencies between tasks, and reuse of results."""

import pytest

from harness import modules, tasks
from harness.expect import ok, pointers, problem, status, unb64
from harness.node import FakeNode
from harness.wait import eventually

HUGE = "01900000-0000-7000-8000-000000000000"


def make_set(client, count, **members):
    return ok(client.post("sets", json={"tasks": count, **members}), 201)["set_id"]


def fill(client, node, of, count, module=None, **changes):
    """Submits `count` tasks of a set, all for one node, and returns their ids."""
    module = module or tasks.upload(client, modules.echo())
    lines = tasks.lines(*(tasks.body(module, set_id=of, parameters={"n": str(i)},
                                     requirements=node.requirements(), **changes)
                          for i in range(count)))
    return [answer["task_id"] for answer in tasks.batch(client, lines)]


def counts(client, of):
    info = ok(client.get(f"sets/{of}"))
    return {name: info[name] for name in ("pending", "running", "completed", "failed", "cancelled")
            if info[name]}


def test_a_set_counts_its_tasks_and_ends_with_the_last(client, node):
    of = make_set(client, 3, name="three")
    fill(client, node, of, 3)
    assert counts(client, of) == {"pending": 3}
    status(node.result(node.lease_one(), b"0"), 200)
    lease = node.lease_one()
    assert counts(client, of) == {"pending": 1, "running": 1, "completed": 1}
    assert ok(client.get(f"sets/{of}"))["seconds_left"] >= 0
    status(node.result(lease, b"1"), 200)
    status(node.result(node.lease_one(), b"2"), 200)
    info = ok(client.get(f"sets/{of}?wait=10"))
    assert (info["status"], info["name"], info["completed"]) == ("completed", "three", 3)
    outputs = [unb64(task["result"]["output"]) for task in client.items(f"sets/{of}/tasks")]
    assert outputs == [b"0", b"1", b"2"]


def test_a_wait_ends_with_the_set(client, node):
    of = make_set(client, 1)
    fill(client, node, of, 1)
    assert ok(client.get(f"sets/{of}?wait=0.1"))["status"] == "running"


def test_a_task_shows_where_it_belongs_and_what_it_was_made_from(client):
    of = make_set(client, 2)
    task = tasks.park(client, set_id=of, set_index=0, parameters={"alpha": "0.1"})
    assert (task["set_id"], task["set_index"]) == (of, 0)
    assert task["parameters"] == {"alpha": "0.1"}
    module = task["module_id"]
    problem(client.post("tasks", json=tasks.parked(module, set_id=of, set_index=0)), 409)
    assert pointers(client.post("tasks", json=tasks.parked(module, set_id=HUGE))) == ["/set_id"]
    assert pointers(client.post("tasks", json=tasks.parked(module, set_index=1))) == ["/set_index"]


def test_sets_belong_to_their_owner(client, server, names):
    of = make_set(client, 1)
    other = server.submitter(names("owner"))
    problem(other.get(f"sets/{of}"), 404)
    assert other.items("sets") == []
    assert [info["set_id"] for info in client.items("sets")] == [of]
    task = tasks.parked(tasks.upload(other, modules.echo()), set_id=of)
    assert pointers(other.post("tasks", json=task)) == ["/set_id"]


@pytest.mark.parametrize("body, pointer", [
    ({}, "/tasks"), ({"tasks": 0}, "/tasks"), ({"tasks": 1_000_001}, "/tasks"),
    ({"tasks": 1, "on_failure": "panic"}, "/on_failure"), ({"tasks": 1, "zebra": 1}, "/zebra"),
])
def test_a_bad_set_is_refused_with_its_field(client, body, pointer):
    assert pointers(client.post("sets", json=body)) == [pointer]


def test_a_cancelled_set_ends_all_of_its_tasks(client, node):
    of = make_set(client, 10)
    ids = fill(client, node, of, 5)
    assert ok(client.post(f"sets/{of}/cancel"))["status"] == "cancelled"
    assert counts(client, of) == {"cancelled": 5}
    assert {ok(client.get(f"tasks/{task}"))["status"] for task in ids} == {"cancelled"}
    problem(client.post(f"sets/{of}/cancel"), 409)


def test_a_retry_runs_only_what_did_not_complete(client, node):
    of = make_set(client, 3)
    fill(client, node, of, 3)
    for outcome in ("ok", "trap", "ok"):
        status(node.result(node.lease_one(), b"first", outcome), 200)
    assert ok(client.get(f"sets/{of}?wait=10"))["status"] == "failed"
    failed, = client.items(f"sets/{of}/tasks?status=failed")
    assert failed["parameters"] == {"n": "1"}
    assert ok(client.post(f"sets/{of}/retry"))["failed"] == 0
    status(node.result(node.lease_one(), b"second"), 200)
    assert ok(client.get(f"sets/{of}?wait=10"))["status"] == "completed"
    outputs = [unb64(task["result"]["output"]) for task in client.items(f"sets/{of}/tasks")]
    assert outputs == [b"first", b"second", b"first"]
    assert node.lease() == []


def test_the_rest_of_a_set_may_end_with_a_failure(client, node):
    of = make_set(client, 3, on_failure="cancel")
    fill(client, node, of, 3)
    status(node.result(node.lease_one(), b"", "trap"), 200)
    eventually(lambda: counts(client, of) == {"failed": 1, "cancelled": 2}, "the rest is cancelled")


def test_a_set_survives_a_crash(start_daemon):
    daemon = start_daemon()
    client = daemon.submitter()
    node = FakeNode(daemon, "n")
    of = make_set(client, 4)
    fill(client, node, of, 4)
    status(node.result(node.lease_one(), b"0"), 200)
    daemon.kill()
    daemon.start()
    client = daemon.submitter()
    assert counts(client, of) == {"pending": 3, "completed": 1}
    for _ in range(3):
        status(node.result(node.lease_one(), b"x"), 200)
    assert ok(client.get(f"sets/{of}?wait=10"))["status"] == "completed"


def test_a_set_is_kept_or_deleted_as_a_whole(start_daemon):
    daemon = start_daemon(args=["--retain-ended-tasks", 3])
    client = daemon.submitter()
    node = FakeNode(daemon, "n")
    ended, running = make_set(client, 4), make_set(client, 6)
    module = tasks.upload(client, modules.echo())
    old = fill(client, node, ended, 4, module)
    new = fill(client, node, running, 6, module)
    for _ in range(4 + 5):
        status(node.result(node.lease_one(), b"x"), 200)
    eventually(lambda: [info["set_id"] for info in client.items("sets")] == [running],
               "one is kept")
    eventually(lambda: {task["task_id"] for task in client.items("tasks")} == set(new),
               "its tasks are kept")
    problem(client.get(f"tasks/{old[0]}"), 404)


# --- Dependencies

def test_a_job_of_three_stages_runs_in_its_order(client, node):
    module = tasks.upload(client, modules.echo())
    first = node.submit(client, module)["task_id"]
    middle = make_set(client, 2)
    fill(client, node, middle, 2, module, after=[first])
    last = node.submit(client, module, after=[middle])["task_id"]
    why = ok(client.get(f"tasks/{last}/explain"))
    assert (why["waiting_for"], why["after"]) == ("other_tasks", [middle])
    assert middle in why["explanation"]
    order = []
    for wanted in (1, 2, 1):
        leases = node.lease(4, 10)
        assert len(leases) == wanted
        order += [lease["task_id"] for lease in leases]
        for lease in leases:
            status(node.result(lease, b"x"), 200)
    assert (order[0], order[-1]) == (first, last)


@pytest.mark.parametrize("choice, then", [("cancel", "cancelled"), ("run", "pending")])
def test_after_a_failure_the_submitter_decides(client, node, choice, then):
    first = node.submit(client)
    later = tasks.park(client, after=[first["task_id"]], after_failure=choice)
    status(node.result(node.lease_one(), b"", "trap"), 200)
    task = ok(client.get(f"tasks/{later['task_id']}"))
    assert task["status"] == then
    if then == "cancelled":
        assert first["task_id"] in task["failure"]["detail"]


def test_what_cannot_come_before_is_named(client, server, names, node):
    module = tasks.upload(client, modules.echo())
    foreign = tasks.park(server.submitter(names("owner")))["task_id"]
    failed = node.leased(client)
    status(node.result(failed, b"", "trap"), 200)
    good = tasks.park(client)["task_id"]
    for bad in (foreign, HUGE, failed["task_id"], "x"):
        answer = client.post("tasks", json=tasks.parked(module, after=[good, bad]))
        assert pointers(answer) == ["/after/1"]
    of = make_set(client, 2)
    later = tasks.park(client, after=[of])["task_id"]
    for circle in (of, later):
        answer = client.post("tasks", json=tasks.parked(module, set_id=of, after=[circle]))
        assert pointers(answer) == ["/after/0"]


# --- Reuse

def test_an_equal_task_is_not_run_again(client, node):
    module = tasks.upload(client, modules.echo())
    of = make_set(client, 1)
    first, = fill(client, node, of, 1, module, inputs=[1])
    status(node.result(node.lease_one(), b"x" * 10_000), 200)
    wanted = tasks.body(module, parameters={"n": "0"}, reuse=True,
                        requirements=node.requirements())
    again = ok(client.post("tasks", json={**wanted, "inputs": [1]}), 201)
    assert (again["status"], again["reused_from"]) == ("completed", first)
    assert client.get(f"tasks/{again['task_id']}/output").body == b"x" * 10_000
    receipt = ok(client.get(f"tasks/{again['task_id']}/receipt"))["receipt"]
    earlier = ok(client.get(f"tasks/{first}"))["receipt_id"]
    assert (receipt["version"], receipt["reused"]) == (2, {"receipt_id": earlier, "task_id": first})
    for change in ({"inputs": [2]}, {"inputs": [1], "argv": ["a"]}, {"inputs": [1], "reuse": False},
                   {"inputs": [1], "verification": {"mode": "quorum"}}):
        assert ok(client.post("tasks", json={**wanted, **change}), 201)["status"] != "completed"
