# SPDX-License-Identifier: Apache-2.0
"""Names and tags of tasks: in responses, as list filters, and on the command line."""

import json
from urllib.parse import quote

import pytest

from harness import tasks
from harness.expect import invalid, invalid_parameter, ok, status
from harness.node import FakeNode


def found(client, *filters, limit=1000):
    """Returns the names of the tasks that match the filters, newest first."""
    query = "&".join(f"{name}={quote(value)}" for name, value in filters)
    return [task.get("name") for task in client.items(f"tasks?{query}", limit)]


def test_an_answer_has_the_name_and_the_tags(client):
    tags = {"team": "vision", "empty": "", "größe": "a=b&c"}
    task = tasks.park(client, name="über 9000", tags=tags)
    assert (task["name"], task["tags"]) == ("über 9000", tags)
    assert ok(client.get(f"tasks/{task['task_id']}")) == task


def test_an_answer_about_a_task_without_them_has_neither(client):
    assert not {"name", "tags"} & set(tasks.park(client))


@pytest.mark.parametrize("members, pointer", [
    ({"name": ""}, "/name"), ({"name": "n" * 129}, "/name"), ({"name": "two\nlines"}, "/name"),
    ({"name": 1}, "/name"), ({"tags": ["a"]}, "/tags"), ({"tags": {"a": 1}}, "/tags/a"),
    ({"tags": {"": "a"}}, "/tags/"), ({"tags": {"a=b": "c"}}, "/tags/a=b"),
    ({"tags": {"a": "\x1b[1m"}}, "/tags/a"), ({"tags": {"k" * 65: "a"}}, "/tags/" + "k" * 65),
    ({"tags": {str(i): "" for i in range(17)}}, "/tags"),
])
def test_what_a_terminal_cannot_show_or_is_too_long_is_refused(client, members, pointer):
    module = tasks.park(client)["module_id"]
    invalid(client.post("tasks", json=tasks.parked(module, **members)), pointer)


def test_lists_are_filtered_by_them_before_and_after_the_end(start_daemon):
    daemon = start_daemon()
    client, other = daemon.submitter("one"), daemon.submitter("two")
    node = FakeNode(daemon, "n", slots=8)
    for i in range(6):
        lease = node.leased(client, name=f"n{i}", tags={"odd": str(i % 2), "run": "7"})
        status(node.result(lease), 200)
    tasks.park(client, name="n6", tags={"odd": "0", "run": "7"})
    tasks.park(client)
    status(node.result(node.leased(other, name="n1", tags={"run": "7"})), 200)

    for _ in range(2):
        assert found(client, ("name", "n1")) == ["n1"]
        assert found(client, ("tag", "odd=0")) == ["n6", "n4", "n2", "n0"]
        assert found(client, ("tag", "run=7"), limit=2) == [f"n{i}" for i in range(6, -1, -1)]
        assert found(client, ("tag", "run=7"), ("tag", "odd=1")) == ["n5", "n3", "n1"]
        assert found(client, ("tag", "run=7"), ("status", "completed"), ("name", "n2")) == ["n2"]
        assert found(client, ("tag", "run=")) == []
        assert found(daemon.admin, ("name", "n1")) == ["n1", "n1"]
        daemon.restart()  # From now on, ended tasks are only in the store.


@pytest.mark.parametrize("query, name", [("name=", "name"), ("tag=a", "tag"), ("tag=%3Db", "tag")])
def test_a_filter_that_can_match_nothing_is_refused(client, query, name):
    invalid_parameter(client.get(f"tasks?{query}"), name)


def test_tags_go_with_their_tasks(start_daemon):
    daemon = start_daemon(args=["--retain-ended-tasks", 1])
    client, node = daemon.submitter(), FakeNode(daemon, "n")
    for i in range(12):
        status(node.result(node.leased(client, name=str(i), tags={"a": "b"})), 200)
    daemon.restart()
    assert found(client, ("tag", "a=b"))[-1] == found(client)[-1] != "0"


def test_the_command_line_gives_names_and_finds_by_them(vcp, server):
    module = tasks.park(server.admin)["module_id"]
    run = vcp("submit", module, "--no-wait", "--region", "nowhere", "--name", "from a shell",
              "--tag", "made-by=vcp", "--tag", "n=1")
    assert run.returncode == 0, run.stderr
    task = run.stdout.decode().strip()
    for filters in (["--name", "from a shell"], ["--tag", "made-by=vcp", "--tag", "n=1"]):
        [listed] = json.loads(vcp("tasks", *filters, "--json").stdout)["items"]
        assert (listed["task_id"], listed["tags"]) == (task, {"made-by": "vcp", "n": "1"})
    assert b"from a shell" in vcp("tasks").stdout
    assert vcp("submit", module, "--tag", "n").returncode == 2
