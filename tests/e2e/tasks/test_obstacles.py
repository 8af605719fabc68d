# SPDX-License-Identifier: Apache-2.0
"""Clients that wait for a task say why it cannot go on."""

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from ambient_vcp import Mesh
from harness import modules, tasks
from harness.expect import ok
from harness.node import TELEMETRY, FakeNode
from harness.offences import QUORUM
from harness.programs import Process
from harness.wait import eventually

LACKS_A_NODE = "its quorum needs another node"
ECHO = modules.echo().encode()


@pytest.fixture
def daemon(start_daemon: Any) -> Any:
    return start_daemon(args=["--audit-percent", "0"])


@pytest.fixture
def launch_vcp(daemon: Any, programs: Any, tmp_path: Any) -> Iterator[Any]:
    process = Process(programs, "vcp", tmp_path / "vcp")

    def launch(*arguments: Any) -> Process:
        process.launch(["--server", daemon.url, "--token-file", daemon.token_file(), *arguments])
        return process

    yield launch
    programs.end(process)


@pytest.fixture
def mesh(daemon: Any) -> Iterator[Mesh]:
    with Mesh(daemon.url, daemon.admin_token, ca_file=daemon.ca_file) as opened:
        yield opened


def said(process: Process, text: str) -> int:
    return process.stderr().decode().count(text)


def polls(daemon: Any, route: str) -> int:
    """Returns how often a route has been requested."""
    lines = daemon.admin.get("/metrics").body.decode().splitlines()
    counters = (line for line in lines if line.startswith("vcp_http_requests_total"))
    return sum(int(line.split()[-1]) for line in counters if route in line)


def await_two_more_questions(daemon: Any) -> None:
    before = polls(daemon, "/explain")
    eventually(lambda: polls(daemon, "/explain") >= before + 2, "two more questions", 30)


@pytest.mark.clock
def test_vcp_submit_names_each_reason_once_and_soon(daemon: Any, launch_vcp: Any, wat: Any) -> None:
    vcp = launch_vcp("submit", wat(modules.echo()), "--verify", "refereed")
    eventually(lambda: said(vcp, "no node has joined yet"), "the first reason", 8)
    first = FakeNode(daemon, "first")
    ok(first.result(first.lease_one(), b"out"))
    eventually(lambda: said(vcp, f"vcp: pending: {LACKS_A_NODE}"), "the second reason", 8)
    await_two_more_questions(daemon)
    second = FakeNode(daemon, "second")
    ok(second.result(second.lease_one(), b"out"))
    assert vcp.wait() == 0
    assert vcp.stdout() == b"out"
    assert said(vcp, "no node has joined yet") == said(vcp, f"pending: {LACKS_A_NODE}") == 1


@pytest.mark.parametrize("kind", ["tasks", "sets"])
def test_vcp_says_that_a_running_task_lacks_a_node(daemon: Any, launch_vcp: Any, kind: str) -> None:
    set_id = ok(daemon.admin.post("sets", json={"tasks": 1}), 201)["set_id"]
    lease = FakeNode(daemon, "only").leased(daemon.admin, verification=QUORUM, set_id=set_id)
    vcp = launch_vcp(kind, "wait", set_id if kind == "sets" else lease["task_id"])
    eventually(lambda: said(vcp, f"it runs on only; {LACKS_A_NODE}"), "the reason")
    assert vcp.stdout() == b""


def test_vcp_says_nothing_about_a_task_that_just_runs(daemon: Any, launch_vcp: Any) -> None:
    vcp = launch_vcp("tasks", "wait", FakeNode(daemon, "only").leased(daemon.admin)["task_id"])
    await_two_more_questions(daemon)
    assert vcp.stderr() == b""


def test_python_names_each_reason_once_for_many_tasks(daemon: Any, mesh: Mesh, caplog: Any) -> None:
    mesh.submit_all(ECHO, inputs=[b"a", b"b"], verification=QUORUM)
    eventually(lambda: "no node has joined yet" in caplog.text, "the first reason")
    await_two_more_questions(daemon)
    assert len(caplog.records) == 1
    only = FakeNode(daemon, "only")
    lease = only.lease_one()
    eventually(lambda: f"it runs on only; {LACKS_A_NODE}" in caplog.text, "the second reason")
    ok(only.result(lease, b"a"))
    eventually(lambda: f"is waiting: {LACKS_A_NODE}" in caplog.text, "the third reason")


def test_python_says_why_a_set_stands_still(daemon: Any, mesh: Mesh, caplog: Any) -> None:
    set_id = ok(daemon.admin.post("sets", json={"tasks": 1}), 201)["set_id"]
    task = tasks.submit(daemon.admin, set_id=set_id)["task_id"]
    with ThreadPoolExecutor() as pool:
        waited = pool.submit(mesh.sets.wait, set_id)
        try:
            eventually(lambda: caplog.messages, "the reason")
        finally:
            mesh.sets.cancel(set_id)
        assert waited.result().status == "cancelled"
    assert caplog.messages == [f"task {task} is waiting: no node has joined yet"]


@pytest.mark.parametrize("kind", ["task", "set"])
def test_python_says_once_that_a_node_compiles(
    daemon: Any, mesh: Mesh, caplog: Any, kind: str
) -> None:
    node = FakeNode(daemon, "slow")
    set_id = mesh.sets.submit(ECHO, inputs=[b"leased", b"pending"]).id
    lease = node.lease_one()
    named = {"task_id": lease["task_id"], "epoch": lease["epoch"], "preparing": True}

    def goes_on_compiling() -> bool:
        body = {"telemetry": TELEMETRY, "leases": [named]}
        ok(node.client.put("nodes/slow/heartbeat", json=body))
        return bool(caplog.messages)

    with ThreadPoolExecutor() as pool:
        if kind == "set":
            pool.submit(mesh.sets.wait, set_id)
        else:
            mesh.task(lease["task_id"])
        try:
            eventually(goes_on_compiling, "the notice", 30, 0.5)
            await_two_more_questions(daemon)
        finally:
            mesh.sets.cancel(set_id)
    [message] = caplog.messages
    assert "compiling" in message and "minutes" in message
