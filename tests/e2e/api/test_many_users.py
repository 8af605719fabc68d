# SPDX-License-Identifier: Apache-2.0
"""What a service with many customers needs: cancelling by filters, paging, and event streams."""

import contextlib
import resource

import pytest

from harness import modules, tasks
from harness.events import Stream
from harness.expect import invalid_parameter, ok, problem, status
from harness.node import FakeNode

PATIENT = ["--heartbeat-interval-ms", "1200000", "--lease-ttl-ms", "3600000"]


def submit_all(client, *bodies):
    return [line["task_id"] for line in tasks.batch(client, tasks.lines(*bodies))]


def state(client, task):
    return ok(client.get(f"tasks/{task['task_id']}"))["status"]


# --- Cancelling by filters

def test_a_filter_cancels_the_unfinished_tasks_of_one_owner(client, node, server, names):
    tags = {"customer": names("customer")}
    target = f"tasks/cancel?tag=customer={tags['customer']}"
    done = node.leased(client, tags=tags)
    status(node.result(done), 200)
    running, pending = node.leased(client, tags=tags), tasks.park(client, tags=tags)
    untagged = tasks.park(client)
    other = names("other")
    foreign = tasks.park(server.submitter(other), tags=tags)

    assert ok(server.admin.post(target))["count"] == 0
    assert ok(client.post(f"{target}&ended_before=2100-01-01T00:00:00Z"))["count"] == 0
    assert ok(client.post(f"{target}&status=running")) == {"cancelled": [], "count": 1}
    assert ok(client.post(target))["count"] == 1
    assert [state(server.admin, task) for task in (done, running, pending, untagged, foreign)] == [
        "completed", "cancelled", "cancelled", "pending", "pending"]
    problem(client.post(f"{target}&owner={other}"), 403)
    assert ok(server.admin.post(f"{target}&owner={other}"))["count"] == 1
    assert ok(client.post("tasks/cancel?all=true"))["count"] == 1


def test_a_doubtful_request_cancels_nothing(client):
    task = tasks.park(client, name="kept")
    for query in ("", "all=false", *(f"ids={task['task_id']}&{more}" for more in (
            "name=kept", "all=true", "owner=default"))):
        invalid_parameter(client.post(f"tasks/cancel?{query}"), "ids")
    problem(client.post("tasks/cancel?all=true&nmae=other"), 422)
    problem(client.post("tasks/cancel?all=true", json={"name": "other"}), 422)
    assert state(client, task) == "pending"


def test_no_successor_starts_while_its_predecessors_are_cancelled(start_daemon):
    daemon = start_daemon(args=PATIENT)
    client, node = daemon.admin, FakeNode(daemon, "idle")
    module = tasks.upload(client, modules.echo())
    first = tasks.park(client, module)["task_id"]
    of = ok(client.post("sets", json={"tasks": 2_500}), 201)["set_id"]
    # One successor is older than the tasks that it waits for, and one is newer.
    tasks.submit(client, module, after=[of], after_failure="run")
    submit_all(client, *[tasks.parked(module, set_id=of)] * 2_500)
    submit_all(client, *[tasks.body(module, after=[first], after_failure="run")] * 1_500)

    with daemon.raw(timeout=90) as poll:
        poll.send(f"POST /api/v1/nodes/idle/leases?wait=60 HTTP/1.1\r\nHost: localhost\r\n"
                  f"Authorization: Bearer {node.token}\r\nContent-Length: 0\r\n\r\n".encode())
        assert ok(client.post("tasks/cancel?all=true"))["count"] == 4_002
        tasks.submit(client, module, name="afterwards")
        leases = poll.response().json()["leases"]
    assert [ok(client.get(f"tasks/{it['task_id']}")).get("name") for it in leases] == ["afterwards"]
    assert ok(client.get("tasks/count"))["unfinished"] == 1


# --- Paging

def test_pages_by_health_keep_their_order_while_health_changes(start_daemon):
    daemon = start_daemon(args=PATIENT)
    nodes = [FakeNode(daemon, f"node-{number}") for number in range(6)]

    def set_latencies(in_order):
        for place, node in enumerate(in_order):
            status(node.heartbeat(avg_latency_ms=90 - 15 * place), 200)

    set_latencies(nodes)
    listed, dashboard = [], daemon.client(daemon.new_token("reader"))
    for page in daemon.admin.pages("nodes?sort=health", 2):
        listed += [node["node_id"] for node in page["items"]]
        set_latencies(nodes[::-1])
        for _ in range(20):
            newest = ok(dashboard.get("nodes?sort=health&limit=1"))
        assert newest["items"][0]["node_id"] == "node-5"
    assert listed == [node.node_id for node in nodes]

    daemon.restart()
    status(daemon.admin.get(f"nodes?sort=health&cursor={newest['next_cursor']}"), 200)
    older_cursor = b"-1 node-0".hex()
    assert len(ok(daemon.admin.get(f"nodes?sort=health&cursor={older_cursor}"))["items"]) == 6


@pytest.mark.parametrize("path", ["usage", "usage?all=true", "tokens", "tokens?role=reader",
                                  "tasks", "tasks?status=pending"])
def test_small_pages_hold_what_one_large_page_does(start_daemon, path):
    daemon = start_daemon(args=["--owners", "owner-3b:weight=2"])
    for number in range(9):
        owner = f"owner-{number}"
        if number % 3 == 0:
            daemon.new_token("reader", owner)
        else:
            tasks.park(daemon.submitter(owner))
    whole = daemon.admin.items(path)
    assert len(whole) >= 3
    assert daemon.admin.items(path, limit=1) == daemon.admin.items(path, limit=2) == whole
    if path == "usage?all=true":
        assert [(it["owner"], it["active_tasks"]) for it in whole[3:7]] == [
            ("owner-2", 1), ("owner-3", 0), ("owner-3b", 0), ("owner-4", 1)]


# --- Event streams

def test_an_owner_gets_as_many_streams_as_the_manual_says_also_after_a_restart(start_daemon):
    count = 5_000
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    daemon = start_daemon()
    client = daemon.submitter("service")
    module = tasks.upload(client, modules.echo())

    def open_all(stack, after=None):
        return [stack.enter_context(Stream(client, f"events?tag=customer={number % 1_000}", after))
                for number in range(count)]

    with contextlib.ExitStack() as stack:
        streams = open_all(stack)
        # A batch is a transfer, for which the owner has no room left.
        ids = [tasks.park(client, module, tags={"customer": str(number)})["task_id"]
               for number in range(1_000)]
        assert [stream.next().data.get("task_id") for stream in streams] == ids * 5
        last_id = max(stream.last_id for stream in streams)
    ok(client.post(f"tasks/{ids[7]}/cancel"))

    daemon.restart()  # The cancelled task is now only on disk, where each stream has to look.
    with contextlib.ExitStack() as stack:
        streams = open_all(stack, last_id)
        assert ok(client.post("tasks/cancel?all=true"))["count"] == 999
        assert [stream.next().data.get("task_id") for stream in streams] == ids * 5
