# SPDX-License-Identifier: Apache-2.0
"""Selecting tasks, sets and events."""

import subprocess
from collections.abc import Callable
from typing import Any

import pytest

from ambient_vcp import Mesh
from harness import modules, tasks
from harness.events import Stream
from harness.expect import invalid_parameter, ok, problem, status
from harness.node import FakeNode
from harness.programs import Daemon
from harness.rest import Client

Json = dict[str, Any]
StartDaemon = Callable[..., Daemon]
Vcp = Callable[..., subprocess.CompletedProcess[bytes]]


def park(client: Client, **members: Any) -> str:
    return tasks.park(client, **members)["task_id"]


def cancel(client: Client, task: str) -> Json:
    return ok(client.post(f"tasks/{task}/cancel"))


def new_set(client: Client, size: int) -> str:
    return ok(client.post("sets", json={"tasks": size}), 201)["set_id"]


def first_page(client: Client, path: str, member: str = "task_id") -> list[str]:
    return [item[member] for item in ok(client.get(path))["items"]]


def test_tasks_by_several_statuses_and_by_node(client: Client, node: FakeNode, vcp: Vcp) -> None:
    pending, cancelled, lease = park(client), park(client), node.leased(client)
    cancel(client, cancelled)
    status(node.result(lease), 200)
    running = node.leased(client)["task_id"]
    assert first_page(client, "tasks?status=pending,cancelled") == [cancelled, pending]
    assert first_page(client, f"tasks?node_id={node.node_id}") == [running, lease["task_id"]]
    table = vcp("tasks", "list", "--status", "running,pending", "--node", node.node_id).stdout
    assert [line.split()[0] for line in table.decode().splitlines()[1:]] == [running]


def test_tasks_by_time_of_change(client: Client) -> None:
    old, untouched = park(client), tasks.park(client)
    while tasks.park(client, name="tick")["created_at"] == untouched["created_at"]:
        pass
    changed_at = cancel(client, old)["updated_at"]
    after = first_page(client, f"tasks?updated_after={untouched['updated_at']}")
    before = first_page(client, f"tasks?updated_before={changed_at}")
    assert (old in after, untouched["task_id"] in after) == (True, False)
    assert (old in before, untouched["task_id"] in before) == (False, True)


def test_tasks_by_owner_name_and_place_in_a_set(server: Daemon, client: Client) -> None:
    group, alone = new_set(client, 2), tasks.park(client, name="Best Fit")
    first, second = park(client, set_id=group), park(client, set_id=group)
    park(server.admin)
    assert first_page(client, "tasks?first_of_sets=true") == [first, alone["task_id"]]
    assert first_page(client, "tasks?name_contains=fit") == [alone["task_id"]]
    owned = first_page(server.admin, f"tasks?owner={alone['owner']}")
    assert owned == [second, first, alone["task_id"]]
    problem(client.get("tasks?owner=default"), 403)


def test_deletion_takes_the_same_filters(client: Client) -> None:
    kept = cancel(client, park(client, name="final"))["task_id"]
    cancel(client, park(client, name="First draft"))
    assert ok(client.post("tasks/delete?node_id=garage"))["deleted"] == 0
    assert ok(client.post("tasks/delete?name_contains=draft"))["deleted"] == 1
    assert first_page(client, "tasks") == [kept]


def test_sets_by_status_and_time_of_change(client: Client) -> None:
    cancelled, *running = (new_set(client, 1) for _ in range(4))
    changed_at = ok(client.post(f"sets/{cancelled}/cancel"))["updated_at"]
    assert first_page(client, "sets?status=failed,cancelled&limit=1", "set_id") == [cancelled]
    assert [each["set_id"] for each in client.items("sets?status=running", 1)] == running[::-1]
    assert first_page(client, f"sets?updated_after={changed_at}", "set_id") == []


@pytest.mark.parametrize(
    "path",
    [
        "tasks?status=failed,",
        "tasks?status=failed,lost",
        "tasks?updated_after=yesterday",
        "sets?status=pending",
        "events?task_id=7",
        "events?task_id=00000000-0000-7000-8000-000000000000",
        "events?tag=team",
        "events?set_id=00000000-0000-7000-8000-000000000000",
        "events?types=node&tag=a=b",
    ],
)
def test_a_bad_filter_is_named(client: Client, path: str) -> None:
    invalid_parameter(client.get(path), path.partition("?")[2].partition("=")[0])


def test_ids_are_all_returned_unless_there_is_a_limit(client: Client) -> None:
    body = tasks.parked(tasks.upload(client, modules.echo()))
    ids = [line["task_id"] for line in tasks.batch(client, tasks.lines(body) * 120)]
    path = f"tasks?ids={','.join(ids)}"
    assert first_page(client, path) == ids
    assert first_page(client, f"{path}&limit=50") == ids[:50]
    assert [each["task_id"] for each in client.items(path, 50)] == ids


def test_a_cursor_is_refused_if_changed_ids_would_make_it_skip_tasks(client: Client) -> None:
    ids = [park(client) for _ in range(5)]
    cursor = ok(client.get(f"tasks?ids={','.join(ids)}&limit=2"))["next_cursor"]
    for rest in (ids[2:], ids[4:]):
        invalid_parameter(client.get(f"tasks?ids={','.join(rest)}&cursor={cursor}"), "cursor")


def test_an_unescaped_plus_in_a_time_is_explained(client: Client) -> None:
    path = "tasks?updated_after=2026-01-31T09:30:00+00:00"
    assert "%2B" in problem(client.get(path), 422)["detail"]
    ok(client.get(path.replace("+", "%2B")))


def test_a_deleted_task_does_not_prevent_a_stream(client: Client) -> None:
    deleted, kept = park(client), park(client)
    cancel(client, deleted)
    status(client.delete(f"tasks/{deleted}"), 204)
    with Stream(client, f"events?task_id={deleted}", after=0) as stream:
        assert [event.data["status"] for event in stream.take(2)] == ["pending", "cancelled"]
    with Stream(client, f"events?task_id={deleted},{kept}") as stream:
        cancel(client, kept)
        assert stream.take(1)[0].data["task_id"] == kept


@pytest.mark.parametrize("path", ["/api/v1/tasks", "/api/v1/sets/{id}/tasks"])
def test_generated_clients_get_an_enum_for_the_status(server: Daemon, path: str) -> None:
    parameters = ok(server.anonymous.get("/openapi.json"))["paths"][path]["get"]["parameters"]
    [schema] = [each["schema"] for each in parameters if each["name"] == "status"]
    assert schema == {"$ref": "#/components/schemas/TaskStatus"}


def test_no_empty_page_comes_before_the_first_match(start_daemon: StartDaemon) -> None:
    client = start_daemon(args=["--keep-ended-in-memory", "10"]).admin
    oldest, group = park(client, name="needle"), new_set(client, 10_100)
    cancel(client, oldest)
    body = tasks.parked(tasks.upload(client, modules.echo()), set_id=group)
    last = tasks.batch(client, tasks.lines(body) * 10_100, timeout=120)[-1]["task_id"]
    cancel(client, last)
    assert first_page(client, f"sets/{group}/tasks?status=failed,cancelled") == [last]
    assert first_page(client, "tasks?name_contains=needle") == [oldest]

    status(client.post(f"sets/{group}/cancel"), 200)
    assert ok(client.get(f"sets/{group}?wait=120", timeout=150))["status"] == "cancelled"
    assert first_page(client, "tasks?name_contains=needle&partial=true") == []
    assert first_page(client, "tasks?name_contains=needle") == [oldest]
    assert ok(client.get("tasks/dead")) == {"items": [], "next_cursor": None}


@pytest.mark.parametrize("query", ["task_id={task}", "set_id={set}", "tag=a=1&tag=b=2"])
def test_events_of_chosen_tasks_both_stored_and_live(
    start_daemon: StartDaemon, query: str
) -> None:
    server = start_daemon()
    FakeNode(server, "garage")
    tags = {"a": "1", "b": "2"}
    park(server.admin, tags=tags)
    client = server.submitter("ann")
    other, group = park(client, tags={"a": "1"}, set_id=new_set(client, 1)), new_set(client, 1)
    task = park(client, tags=tags, set_id=group)
    server.restart()
    client = server.submitter("ann")
    with Stream(client, "events?" + query.format(task=task, set=group), after=0) as stream:
        cancel(client, other)
        cancel(client, task)
        seen = [(event.data["task_id"], event.data["status"]) for event in stream.take(2)]
    assert seen == [(task, "pending"), (task, "cancelled")]


def test_python_selects_events(server: Daemon, client: Client) -> None:
    park(client)
    task = park(client, tags={"team": "vision"})
    with Mesh(server.url, token=client.token) as mesh:
        assert next(mesh.events(after=0, tags={"team": "vision"})).data["task_id"] == task
        assert next(mesh.events(after=0, task_id=task)).data["task_id"] == task
