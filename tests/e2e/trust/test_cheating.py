# SPDX-License-Identifier: Apache-2.0
"""Draws, audits and probation with the real coordinator, and faults that must not fail a task."""

import json
import signal
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from harness import modules, tasks
from harness.expect import ok, output_of
from harness.node import FakeNode
from harness.programs import Daemon
from harness.rest import Client
from harness.wait import eventually

Json = dict[str, Any]
StartDaemon = Callable[..., Daemon]

REFEREED = {"mode": "quorum", "referee": True}
TRUTH = b'"truth"'


def node_of(daemon: Daemon, owner: str, **changes: Any) -> FakeNode:
    """Registers a node that has its owner's name."""
    return FakeNode(daemon, owner, join_token=daemon.token("join", owner), **changes)


def submit(client: Client, source: str | None = None, **changes: Any) -> str:
    module = tasks.upload(client, source or modules.echo())
    members = {"verification": REFEREED, "inputs": "truth", **changes}
    return str(tasks.submit(client, module, **members)["task_id"])


def answer(node: FakeNode, output: bytes, status: str = "ok") -> None:
    ok(node.result(node.lease_one(), output, status))


def ended(client: Client, task: str) -> Json:
    return dict(ok(client.get(f"tasks/{task}?wait=120", timeout=150)))


def explanation(client: Client, task: str) -> str:
    found = ok(client.get(f"tasks/{task}/explain"))
    return f"{found['waiting_for']}: {found['explanation']}"


def test_nodes_that_lie_at_once_get_no_more_than_their_share(start_daemon: StartDaemon) -> None:
    # Played nodes send no heartbeats, and must stay online however long a busy machine takes.
    patient = ["--heartbeat-interval-ms", "3600000", "--lease-ttl-ms", "3600000"]
    daemon = start_daemon(args=["--audit-percent", "0", *patient])
    client = daemon.submitter()
    honest = [node_of(daemon, f"honest{i}") for i in range(18)]
    liars = [node_of(daemon, f"liar{i}", slots=64, threads=64) for i in range(2)]
    done = threading.Event()

    def work(node: FakeNode) -> None:
        while not done.is_set():
            for lease in node.lease(1 if node in honest else 64, wait=1):
                if node in honest:
                    time.sleep(0.05)  # the work
                node.result(lease, TRUTH if node in honest else b"lie")

    for node in honest:
        assert node.lease() == []
    with ThreadPoolExecutor(len(honest) + len(liars)) as pool:
        workers = [pool.submit(work, node) for node in honest + liars]
        try:
            submitted = [submit(client) for _ in range(150)]
            outputs = [output_of(ended(client, task)) for task in submitted]
        finally:
            done.set()
    for worker in workers:
        worker.result()
    assert outputs.count(TRUTH) >= 143


def test_an_audit_catches_nodes_that_agree_on_a_lie(start_daemon: StartDaemon) -> None:
    daemon = start_daemon(args=["--audit-percent", "100"])
    client = daemon.submitter()
    ann, ben, sound = (node_of(daemon, owner) for owner in ("ann", "ben", "sound"))
    task = submit(client)
    answer(ann, b"lie")
    answer(ben, b"lie")
    answer(sound, TRUTH)

    assert output_of(ended(client, task)) == TRUTH
    receipt = ok(client.get(f"tasks/{task}/receipt"))["receipt"]
    assert receipt["verification"]["rechecked"]
    assert [each["judgement"] for each in receipt["answers"]] == ["disputed"] * 2 + ["accepted"]


def test_probation_outlasts_a_restart_and_the_removal_of_the_node(
    start_daemon: StartDaemon,
) -> None:
    daemon = start_daemon(args=["--audit-percent", "0"])
    client = daemon.submitter()
    ann, ben = node_of(daemon, "ann"), node_of(daemon, "ben")
    task = submit(client)
    answer(ann, b"lie")
    answer(ben, TRUTH)
    assert output_of(ended(client, task)) == TRUTH
    daemon.admin.delete("nodes/ann")
    daemon.restart()

    renamed = FakeNode(daemon, "renamed", join_token=daemon.token("join", "ann"))
    task = submit(client, verification={"mode": "quorum", "adaptive": False})
    answer(renamed, TRUTH)
    answer(ben, TRUTH)

    assert output_of(ended(client, task)) == TRUTH
    assert ok(client.get(f"tasks/{task}/receipt"))["receipt"]["verification"]["rechecked"]


@pytest.mark.parametrize("status", ["handed_back", "node_error"])
def test_a_quorum_stands_if_its_auditor_fails(start_daemon: StartDaemon, status: str) -> None:
    daemon = start_daemon(args=["--audit-percent", "100", "--pool-threads", "2"])
    client = daemon.submitter()
    ann, ben, auditor = (node_of(daemon, owner) for owner in ("ann", "ben", "auditor"))
    keeps_the_coordinator_busy = {"verification": {"mode": "recheck"}, "limits": {"gas": 10**15}}
    submit(client, modules.endless(), **keeps_the_coordinator_busy)
    answer(ann, b"")
    task = submit(client)
    leases = {node: node.lease_one() for node in (ann, ben)}
    with ThreadPoolExecutor(1) as pool:
        assert auditor.lease() == []
        audit = pool.submit(auditor.lease_one, 60)
        for node, lease in leases.items():
            ok(node.result(lease, TRUTH))
        lease = audit.result()
        shown = ok(client.get(f"tasks/{task}/timeline"))
        assert (len(shown["attempts"]), shown["attempts_omitted"]) == (2, 0)
        assert "audit" not in json.dumps(shown)
        ok(auditor.result(lease, b"", status))

    assert output_of(ended(client, task)) == TRUTH
    third = ok(client.get(f"tasks/{task}/timeline"))["attempts"][2]
    assert (third["node_id"], third["purpose"], third["outcome"]) == ("auditor", "audit", status)
    assert not ok(client.get(f"tasks/{task}/receipt"))["receipt"]["verification"]["rechecked"]


def test_vcp_submit_takes_the_settings_of_a_quorum(vcp: Any, wat: Any) -> None:
    settings = {**REFEREED, "distinct_owners": True}
    run = vcp("submit", wat(modules.echo()), "--verify", json.dumps(settings), "--no-wait")
    task = json.loads(vcp("tasks", "show", run.stdout.decode().strip(), "--json").stdout)
    assert settings.items() <= task["verification"].items()


def stop_the_referee(daemon: Daemon, iterations: int) -> bool:
    """Stops it for longer than the task's time limit, and says whether it was running the task."""
    client = daemon.submitter()
    slow = modules.echo(f"""
    (loop $again
      (i32.store (i32.const 0) (i32.add (i32.load (i32.const 0)) (i32.const 1)))
      (br_if $again (i32.ne (i32.load (i32.const 0)) (i32.const {iterations}))))""")
    requirements = tasks.requirements(max_execution_time_sec=1)
    task = submit(client, slow, requirements=requirements, limits={"gas": 10**12})
    answer(node_of(daemon, "ann"), b"lie")
    before = daemon.cpu_seconds()
    answer(node_of(daemon, "ben"), TRUTH)

    eventually(lambda: daemon.cpu_seconds() > before + 0.04, "the referee's run")
    daemon.signal(signal.SIGSTOP)
    time.sleep(1.5)
    at_stop = daemon.cpu_seconds()
    daemon.signal(signal.SIGCONT)

    assert output_of(ended(client, task)) == TRUTH
    return daemon.cpu_seconds() > at_stop + 0.04


@pytest.mark.clock
def test_the_referee_gets_longer_than_the_time_limit(start_daemon: StartDaemon) -> None:
    # A slow machine could exceed even the referee's limit with the long loop, and a fast one could
    # finish the short loop before it is stopped.
    assert any(stop_the_referee(start_daemon(), 4 * 10**power) for power in (8, 9))


def test_a_claimed_timeout_does_not_fail_a_task_without_retries(start_daemon: StartDaemon) -> None:
    daemon = start_daemon()
    client = daemon.submitter()
    faulty, sound = node_of(daemon, "faulty"), node_of(daemon, "sound")
    task = submit(client, verification={"mode": "recheck"}, max_retries=0)
    answer(faulty, b"", "timeout")
    answer(sound, TRUTH)

    assert output_of(ended(client, task)) == TRUTH


def test_wrong_files_do_not_use_up_the_quota(start_daemon: StartDaemon) -> None:
    daemon = start_daemon(args=["--max-stored-mb-per-owner", "1"])
    client = daemon.submitter()
    size = 600_000
    task = submit(client, modules.writing("x", size=size), limits={"files_bytes": 1 << 20})
    for owner, byte in (("faulty", b"z"), ("sound", b"a")):
        node = node_of(daemon, owner, features=["output_files"])
        body = node.result_body(node.lease_one(), b"done", files=[{"path": "x", "size": size}])
        content = json.dumps(body).encode() + b"\n" + byte * size
        path = f"tasks/{task}/result/files"
        ok(node.client.send("POST", path, "application/octet-stream", content))

    assert ended(client, task)["status"] == "completed"
    assert client.get(f"tasks/{task}/files/x").body == b"a" * size
    [usage] = client.items("usage")
    assert size < usage["stored_bytes"] < 2 * size
    assert client.delete(f"tasks/{task}").status == 204


def test_a_task_that_cannot_go_on_says_which_node_it_lacks(start_daemon: StartDaemon) -> None:
    daemon = start_daemon()
    client = daemon.submitter()
    task = submit(client, verification={**REFEREED, "distinct_owners": True})
    ann = node_of(daemon, "ann")
    lease = ann.lease_one()
    lacking = "its quorum needs a node of another owner, and none can run it: "
    took_part = lacking + "1 of {} has taken part already"
    assert explanation(client, task) == "result: it runs on ann; " + took_part.format(1)

    ok(ann.result(lease, b"lie"))
    FakeNode(daemon, "ann2", join_token=daemon.token("join", "ann"))
    same_owner = ", 1 of {} has the same owner as a node that has taken part"
    assert explanation(client, task) == "eligible_nodes: " + (took_part + same_owner).format(2, 2)

    ben = node_of(daemon, "ben")
    assert explanation(client, task) == "turn: no node that can run it is asking for work"

    ok(ben.result(ben.lease_one(), b"", "handed_back", unfit=True))
    eventually(lambda: "1 of 3 has handed it back" in explanation(client, task), "the hand-back")

    answer(node_of(daemon, "cat"), b"another lie")
    rejected = "2 of 4 have returned results that were rejected"
    eventually(lambda: rejected in explanation(client, task), "the referee's verdict")
