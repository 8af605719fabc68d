# SPDX-License-Identifier: Apache-2.0
"""The attempts of a task with their logs, and how lists name tasks."""

import json
from typing import Any

import pytest

from harness import modules, tasks
from harness.events import Stream
from harness.expect import invalid_parameter, ok, problem, status
from harness.node import FakeNode
from harness.stretches.program import stored_bytes
from harness.wait import eventually

Json = dict[str, Any]


def attempts(client: Any, task: str, query: str = "") -> list[Json]:
    return list(ok(client.get(f"tasks/{task}/timeline{query}"))["attempts"])


def watch(client: Any, node: FakeNode, lease: Json, text: str) -> None:
    """Follows a task until its node has sent this log."""
    path = f"nodes/{node.node_id}/logs"
    part = {"task_id": lease["task_id"], "epoch": lease["epoch"], "from": 0, "size": len(text)}
    with Stream(client, f"tasks/{lease['task_id']}/events") as stream:
        assert ok(node.client.post(f"{path}?wait=20", json={"parts": []}))["followed"]
        ok(node.client.post(path, json={"parts": [{**part, "text": text}]}))
        assert stream.next().data["text"] == text


def test_a_cancelled_task_keeps_the_log_that_was_watched(client: Any, node: Any, vcp: Any) -> None:
    lease = node.leased(client)
    task = lease["task_id"]
    watch(client, node, lease, "stuck in row 7\n")
    assert ok(client.post(f"tasks/{task}/cancel"))["result"] is None

    [only] = attempts(client, task)
    assert (only["node_id"], only["outcome"]) == (node.node_id, "cancelled")
    assert only["started_at"] <= only["ended_at"] and only["log_partial"]
    assert vcp("tasks", "log", task[:18]).stdout == b"stuck in row 7\n"
    assert vcp("tasks", "log", task, "--attempt", "1").stdout == b"stuck in row 7\n"
    assert b"there is no attempt 2" in vcp("tasks", "log", task, "--attempt", "2").stderr
    shown = vcp("tasks", "show", task).stdout.decode()
    assert shown.startswith("MEMBER") and node.node_id in shown and "  stuck in row 7\n" in shown
    problem(node.client.get(f"tasks/{task}/timeline"), 403)


def test_a_cancelled_task_takes_its_log_once_from_its_own_node(start_daemon: Any) -> None:
    daemon = start_daemon()
    node, other = FakeNode(daemon, "own"), FakeNode(daemon, "other")
    lease = node.leased(daemon.admin)
    task = lease["task_id"]
    ok(daemon.admin.post(f"tasks/{task}/cancel"))
    before = stored_bytes(daemon.admin)
    for sender, log in [(other, "forged"), (node, "row 7"), (node, "a second log")]:
        problem(sender.result(lease, status="handed_back", log=log), 409)
    assert stored_bytes(daemon.admin) == before + len("row 7")
    assert [each["log"] for each in attempts(daemon.admin, task)] == ["row 7"]
    daemon.kill()
    daemon.start()
    assert [each["log"] for each in attempts(daemon.admin, task)] == ["row 7"]
    status(daemon.admin.delete(f"tasks/{task}"), 204)
    assert stored_bytes(daemon.admin) == before


@pytest.mark.parametrize("checkpoints", [False, True])
def test_a_node_sends_the_whole_log_of_a_cancelled_task(
    start_daemon: Any, start_node: Any, checkpoints: bool
) -> None:
    daemon = start_daemon()
    start_node(daemon, args=["--heartbeat-sec", 1])
    # Followers get only the first 32 KiB, but they show that the program has written its log.
    text = "x" * 40_000
    module = tasks.upload(daemon.admin, modules.printing(text, 2, "(loop (br 0))"))
    limits = {"gas": 10**13}
    task = tasks.submit(daemon.admin, module, checkpoints=checkpoints, limits=limits)["task_id"]

    def log() -> str:
        with Stream(daemon.admin, f"tasks/{task}/events") as stream:
            return str(stream.next().data["text"])

    assert len(log()) < len(text)
    ok(daemon.admin.post(f"tasks/{task}/cancel"))
    eventually(lambda: log() == text, "the whole log")


def test_each_attempt_keeps_its_own_log(client: Any, node: Any) -> None:
    lease = node.leased(client)
    task = lease["task_id"]
    watch(client, node, lease, "lost\n")
    ok(node.register())
    ok(node.result(node.lease_one(), status="timeout", log="slow\n"))
    ok(node.result(node.lease_one(), log="done\n"))

    assert [
        (each["outcome"], each["judgement"], each["log"]) for each in attempts(client, task)
    ] == [
        ("node_lost", None, "lost\n"),
        ("timeout", None, "slow\n"),
        ("ok", "accepted", "done\n"),
    ]
    only_second = attempts(client, task, "?attempt=2")
    assert [each.get("log") for each in only_second] == [None, "slow\n", None]
    assert all("log" not in each for each in attempts(client, task, "?logs=false"))


def test_an_outvoted_attempt_keeps_its_log(client: Any, make_node: Any, names: Any) -> None:
    labels = {"team": names("team")}
    nodes = [make_node(labels=labels) for _ in range(3)]
    quorum = {"mode": "quorum", "adaptive": False}
    wanted = tasks.requirements(labels=labels)
    task = tasks.submit(client, requirements=wanted, verification=quorum)["task_id"]
    for text in ("lie", "truth", "truth"):
        node, lease = eventually(
            lambda: next(((each, got) for each in nodes for got in each.lease()), None), "a lease"
        )
        ok(node.result(lease, text.encode(), log=text))
    judged = sorted((each["judgement"], each["log"]) for each in attempts(client, task))
    assert judged == [("accepted", "truth")] * 2 + [("disputed", "lie")]


@pytest.mark.parametrize("crashes", [False, True])
def test_a_watched_log_outlasts_the_coordinator(start_daemon: Any, crashes: bool) -> None:
    daemon = start_daemon()
    node = FakeNode(daemon, "only")
    lease = node.leased(daemon.submitter())
    watch(daemon.submitter(), node, lease, "so far\n")
    if crashes:
        ok(node.heartbeat([lease]))
        daemon.crash()
    else:
        daemon.restart()
    [only] = attempts(daemon.submitter(), lease["task_id"])
    assert (only["outcome"], only["log"]) == (None, "so far\n")


def test_logs_keep_to_their_limit_and_the_quota(start_daemon: Any) -> None:
    daemon = start_daemon(args=["--max-stored-mb-per-owner", "1"])
    client, node = daemon.submitter(), FakeNode(daemon, "only")
    module = tasks.upload(client, modules.echo())

    def stored() -> int:
        return int(ok(client.get("usage"))["items"][0]["stored_bytes"])

    def lose(times: int) -> str:
        task = str(node.submit(client, module)["task_id"])
        for _ in range(times):
            watch(client, node, node.lease_one(), "x" * 60_000)
            ok(node.register())
        ok(client.post(f"tasks/{task}/cancel"))
        return task

    before = stored()
    first = lose(5)
    kept = attempts(client, first)[:5]
    assert [each["log_bytes"] for each in kept] == [(256 << 10) - 240_000] + [60_000] * 4
    assert kept[0]["log_shortened_by"] == "limit"
    assert stored() == before + (256 << 10)

    filler = bytes((1 << 20) - stored() - 100)
    ok(client.send("POST", "blobs", "application/octet-stream", filler), 201)
    short = attempts(client, lose(1))[0]
    assert (short["log_bytes"], short["log_shortened_by"]) == (100, "quota")
    status(client.delete(f"tasks/{first}"), 204)
    assert stored() == (1 << 20) - (256 << 10)


def test_lists_name_the_program_and_its_arguments(vcp: Any, tmp_path: Any, names: Any) -> None:
    name = names("listed")
    for file in ("first.wat", "größe 2.wat"):
        (tmp_path / file).write_text(modules.echo())
        vcp("submit", tmp_path / file, "--gpu", "--no-wait", "--name", name, "--", "-n", "a b")
    listed = json.loads(vcp("tasks", "--name", name, "--json").stdout)["items"]
    assert [task["program"] for task in listed] == ["größe 2.wat", "first.wat"]
    assert vcp("tasks", "--name", name).stdout.decode().endswith("first.wat -n 'a b'\n")


@pytest.mark.parametrize("name", ["", "a%2Fb", "a%0Ab", "x" * 256])
def test_a_file_name_is_one_short_line(client: Any, name: str) -> None:
    answer = client.send("POST", f"modules?file_name={name}", "text/wat", modules.echo().encode())
    invalid_parameter(answer, "file_name")


def test_unfinished_tasks_are_counted(client: Any) -> None:
    parked = [tasks.park(client, name=name)["task_id"] for name in ("a", "a", "a", "b")]
    ok(client.post(f"tasks/{parked[0]}/cancel"))
    for query, count in {"": 3, "name=a": 2, "status=running": 0, "status=cancelled": 0}.items():
        assert ok(client.get(f"tasks/count?{query}")) == {"unfinished": count}
