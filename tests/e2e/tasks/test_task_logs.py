# SPDX-License-Identifier: Apache-2.0
"""Following a program's standard error as it is written."""

import contextlib

import pytest

from harness import modules, tasks
from harness.events import Stream
from harness.expect import invalid_parameter, ok, problem, status
from harness.wait import eventually


def share(node, *parts, wait=0):
    """Sends parts of logs as a node does, and returns the leases whose logs are being followed."""
    answer = node.client.post(f"nodes/{node.node_id}/logs?wait={wait}",
                              json={"parts": list(parts)}, timeout=wait + 30)
    return ok(answer)["followed"]


def part(lease, text, start=0):
    return {"task_id": lease["task_id"], "epoch": lease["epoch"], "from": start,
            "size": len(text.encode()), "text": text}


def follow(client, task_id, **options):
    return Stream(client, f"tasks/{task_id}/events", **options)


def written(events):
    """Returns the text that a client assembles from these events."""
    text = ""
    for event in events:
        if event.name == "log":
            text = (text if event.data["from"] else "") + event.data["text"]
    return text


def test_who_follows_an_ended_task_gets_its_log_and_the_end(client, node):
    lease = node.leased(client)
    status(node.result(lease, status="trap", log="why\n"), 200)
    with follow(client, lease["task_id"]) as stream:
        log, end = stream.take(2)
        assert stream.next() is None
    assert (log.name, log.data, log.id) == ("log", {"from": 0, "text": "why\n"}, 4)
    assert (end.name, end.data) == ("end", {"status": "failed"})


# --- while it runs ------------------------------------------------------------------------------

def test_the_log_comes_as_it_is_written(client, node):
    lease = node.leased(client)
    assert share(node, part(lease, "nobody asked for this")) == []
    with follow(client, lease["task_id"]) as stream:
        wanted = share(node, wait=20)
        assert wanted == [{"task_id": lease["task_id"], "epoch": lease["epoch"], "from": 0}]
        assert share(node, part(lease, "one\n"))[0]["from"] == 4
        assert stream.next().data == {"from": 0, "text": "one\n"}
        assert share(node, part(lease, "one\n"))[0]["from"] == 4  # sent twice, shown once
        share(node, part(lease, "two\n", 4))
        assert stream.next().data == {"from": 4, "text": "two\n"}
        status(node.result(lease, b"", log="one\ntwo\nthree\n"), 200)
        last, end = stream.take(2)
    assert last.data == {"from": 8, "text": "three\n"}
    assert end.data["status"] == "completed"


def test_a_stream_goes_on_where_another_one_broke_off(client, node):
    lease = node.leased(client)
    with follow(client, lease["task_id"]) as stream:
        share(node, wait=20)
        share(node, part(lease, "äb\n"))
        stream.next()
    with follow(client, lease["task_id"], after=stream.last_id) as again:
        share(node, part(lease, "c\n", 4))
        assert again.next().data == {"from": 4, "text": "c\n"}


def test_the_same_program_on_another_node_goes_on_in_the_stream(client, node):
    lease = node.leased(client)
    with follow(client, lease["task_id"]) as stream:
        share(node, wait=20)
        share(node, part(lease, "one\n"))
        stream.next()
        status(node.register(), 200)  # The node had been lost.
        second = node.lease_one()
        eventually(lambda: share(node) == [
            {"task_id": second["task_id"], "epoch": second["epoch"], "from": 0}], "the new lease")
        share(node, part(second, "one\ntwo\n"))
        assert stream.next().data == {"from": 4, "text": "two\n"}


def test_a_log_that_does_not_count_is_replaced(client, node):
    lease = node.leased(client)
    with follow(client, lease["task_id"]) as stream:
        share(node, wait=20)
        share(node, part(lease, "a lie\n"))
        stream.next()
        status(node.result(lease, b"", log="the truth\n"), 200)
        assert stream.next().data == {"from": 0, "text": "the truth\n"}


def test_a_node_need_not_send_logs(client, node):
    lease = node.leased(client)
    with follow(client, lease["task_id"]) as stream:
        status(node.result(lease, b"", log="at last\n"), 200)
        assert written(stream.take(2)) == "at last\n"


def test_a_stream_may_end_before_the_task(client):
    task = tasks.park(client)
    with follow(client, task["task_id"]) as stream:
        ok(client.post(f"tasks/{task['task_id']}/cancel"))
        assert stream.next().data["status"] == "cancelled"
    with Stream(client, f"tasks/{tasks.park(client)['task_id']}/events?for=0") as stream:
        assert stream.next() is None


# --- permissions and limits ---------------------------------------------------------------------

def test_nobody_else_follows(server, client, node, names):
    task = node.leased(client)["task_id"]
    problem(server.submitter(names("owner")).get(f"tasks/{task}/events"), 404)
    with follow(server.admin, task):
        assert share(node, wait=20)


def test_a_node_writes_into_no_other_nodes_log(client, node, make_node):
    lease = node.leased(client)
    stranger = make_node()
    with follow(client, lease["task_id"]) as stream:
        share(node, wait=20)
        assert share(stranger, part(lease, "not mine")) == []
        share(node, part(lease, "mine"))
        assert stream.next().data["text"] == "mine"


def test_no_more_is_kept_than_in_the_result(client, node):
    lease = node.leased(client)
    with follow(client, lease["task_id"]) as stream:
        share(node, wait=20)
        text = "x" * 40_000
        assert share(node, part(lease, text))
        assert share(node, part(lease, text, 40_000)) == []
        assert len(stream.next().data["text"]) == 40_000


def test_an_owner_follows_a_hundred_at_most(client):
    task = tasks.park(client)["task_id"]
    with contextlib.ExitStack() as streams:
        for _ in range(100):
            streams.enter_context(follow(client, task))
        problem(client.get(f"tasks/{task}/events"), 429)


@pytest.mark.parametrize("given", ["-1", "x", "2592001"])
def test_a_time_that_is_none_is_refused(client, given):
    task = tasks.park(client)["task_id"]
    invalid_parameter(client.get(f"tasks/{task}/events?for={given}"), "for")


# --- real programs ------------------------------------------------------------------------------

@pytest.mark.clock
def test_a_real_node_sends_the_log_of_a_program_that_runs(client, real_node):
    del real_node
    task = tasks.submit(client, tasks.upload(client, modules.slow_log("begun", "done")))
    with follow(client, task["task_id"], timeout=100) as stream:
        assert stream.next().data == {"from": 0, "text": "begun"}
        assert ok(client.get(f"tasks/{task['task_id']}"))["status"] == "running"
        assert written(stream.take(2)) == "done"


@pytest.mark.clock
def test_the_command_line_follows(vcp, server, real_node):
    del real_node
    module = tasks.upload(server.admin, modules.slow_log("one", "two"))
    task = tasks.submit(server.admin, module)["task_id"]
    early = vcp("tasks", "log", task)
    assert early.returncode == 1 and b"--follow" in early.stderr
    run = vcp("tasks", "log", task, "--follow")
    assert (run.returncode, run.stdout) == (0, b"onetwo"), run
    assert vcp("tasks", "log", task).stdout == b"onetwo"
