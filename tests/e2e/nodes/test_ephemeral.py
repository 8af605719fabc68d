# SPDX-License-Identifier: Apache-2.0
"""The coordinator's side of nodes that come and go: tokens, removal, time left and standing."""

import subprocess
from collections.abc import Callable
from typing import Any

import pytest

from harness import tasks
from harness.expect import b64, invalid, ok, problem
from harness.node import FakeNode, registration
from harness.programs import HEARTBEAT_INTERVAL, LEASE_TTL, Daemon
from harness.rest import Client
from harness.wait import eventually

Json = dict[str, Any]
Names = Callable[[str], str]
Start = Callable[..., Daemon]
Vcp = Callable[..., subprocess.CompletedProcess[bytes]]

QUORUM = {"mode": "quorum", "agree": 2, "adaptive": False}


def join_token(daemon: Daemon, **changes: Any) -> str:
    body = {"role": "join", "ephemeral": True, **changes}
    return str(ok(daemon.admin.post("tokens", json=body), 201)["token"])


def job(daemon: Daemon, name: str, token: str, **changes: Any) -> FakeNode:
    return FakeNode(daemon, name, token, ephemeral=True, **changes)


def leave(node: FakeNode) -> None:
    assert ok(node.register(leaving=True))["status"] == "offline"


def listed(daemon: Daemon) -> list[str]:
    return [node["node_id"] for node in ok(daemon.admin.get("nodes"))["items"]]


def explained(client: Client, task: Json) -> Any:
    return ok(client.get(f"tasks/{task['task_id']}/explain"))


def test_only_a_token_made_for_it_admits_an_ephemeral_node(
    server: Daemon, vcp: Vcp, names: Names
) -> None:
    body = registration(names("node"), ephemeral=True)
    for refused in (server.role("join"), server.admin):
        assert "--ephemeral" in problem(refused.post("nodes", json=body), 403)["detail"]
    invalid(server.admin.post("tokens", json={"role": "reader", "ephemeral": True}), "/ephemeral")
    made = vcp("tokens", "create", "--role", "join", "--ephemeral")
    token = made.stdout.decode().strip()
    assert ok(server.client(token).post("nodes", json=body), 201)["ephemeral"]


def test_neither_an_invitation_nor_a_lasting_node_becomes_ephemeral(
    server: Daemon, names: Names
) -> None:
    secret = ok(server.admin.post("invitations", json={}), 201)["secret"]
    body = registration(names("node"), ephemeral=True, secret=secret)
    problem(server.anonymous.post("invitations/redeem", json=body), 403)
    lasting = FakeNode(server, names("node"), join_token(server))
    assert "lasting" in problem(lasting.register(ephemeral=True), 403)["detail"]


@pytest.mark.parametrize("change", [{"host": "a\nb"}, {"host": "x" * 256}, {"time_left_sec": -1}])
def test_a_bad_host_or_time_is_named(server: Daemon, names: Names, change: Json) -> None:
    body = registration(names("node"), **change)
    invalid(server.role("join").post("nodes", json=body), f"/{next(iter(change))}")


def test_a_node_that_leaves_frees_its_name_and_its_place(server: Daemon, names: Names) -> None:
    token, name = join_token(server, max_nodes=1), names("node")
    first = job(server, name, token)
    problem(server.client(token).post("nodes", json=registration("more", ephemeral=True)), 403)
    leave(first)
    problem(first.heartbeat(), 401)
    assert ok(job(server, name, token).client.post(f"nodes/{name}/leave")) == {}
    assert name not in listed(server)


@pytest.mark.clock
def test_a_killed_node_is_removed_across_a_restart_and_uses_no_retry(start_daemon: Start) -> None:
    daemon = start_daemon(env={LEASE_TTL: "1000", HEARTBEAT_INTERVAL: "300"})
    token = join_token(daemon, max_nodes=1)
    task = tasks.submit(daemon.admin, max_retries=0)
    killed = job(daemon, "killed", token)
    assert ok(killed.heartbeat())["interval_ms"] == 300
    killed.lease_one()
    daemon.crash()
    eventually(lambda: listed(daemon) == [], "the node is removed")
    assert ok(daemon.admin.get("tokens?role=node"))["items"] == []
    assert job(daemon, "next", token).lease_one()["task_id"] == task["task_id"]


def test_a_task_that_was_cut_short_says_what_it_needs_also_after_a_restart(
    start_daemon: Start,
) -> None:
    daemon = start_daemon()
    token = join_token(daemon)
    task = tasks.submit(daemon.admin)
    first = job(daemon, "first", token, time_left_sec=5)
    lease = first.lease_one()
    assert "first ends at" in explained(daemon.admin, task)["explanation"]
    ok(first.result(lease, status="handed_back"))
    leave(first)
    daemon.restart()
    assert job(daemon, "short", token, time_left_sec=20).lease(wait=1) == []
    why = explained(daemon.admin, task)
    assert (why["waiting_for"], why["nodes_eligible"]) == ("eligible_nodes", 0)
    assert "1 of 1 has too little time left" in why["explanation"]
    assert "at least 30 s left" in why["explanation"]
    assert job(daemon, "long", token, time_left_sec=600).lease_one()["task_id"] == task["task_id"]


def test_a_departed_node_still_counts_for_its_owner_and_against_its_token(
    start_daemon: Start,
) -> None:
    daemon = start_daemon()
    token = join_token(daemon, owner="lab")
    task = tasks.submit(daemon.admin, verification={**QUORUM, "distinct_owners": True})
    liar = job(daemon, "liar", token)
    ok(liar.result(liar.lease_one(), b"lie"))
    leave(liar)
    daemon.restart()
    assert job(daemon, "sibling", token).lease() == []
    why = explained(daemon.admin, task)
    assert why["waiting_for"] == "eligible_nodes"
    assert "same owner" in why["explanation"]
    for owner in ("ann", "bob"):
        honest = FakeNode(daemon, owner, daemon.new_token("join", owner))
        ok(honest.result(honest.lease_one(), b"truth"))
    assert ok(daemon.admin.get("nodes/sibling"))["offences"] == 1
    assert daemon.admin.delete("nodes/sibling").status == 204
    daemon.restart()
    job(daemon, "later", token)
    assert ok(daemon.admin.get("nodes/later"))["probation_left"] == 20


def test_the_result_of_a_departed_node_is_reused(
    server: Daemon, client: Client, names: Names
) -> None:
    node = job(server, names("node"), join_token(server), features=["seed"])
    first = node.submit(client, reuse=True)
    ok(node.result(node.lease_one(), b"42"))
    leave(node)
    assert node.submit(client, reuse=True)["reused_from"] == first["task_id"]


def test_it_is_not_reused_once_a_sibling_is_caught(start_daemon: Start) -> None:
    daemon = start_daemon()
    token = join_token(daemon)
    gone = job(daemon, "gone", token, features=["seed"])
    gone.submit(daemon.admin, reuse=True)
    ok(gone.result(gone.lease_one(), b"42"))
    leave(gone)
    liar = job(daemon, "liar", token)
    lease = liar.leased(daemon.admin, input=b64(b"another"),
                        verification={"mode": "recheck", "probability": 1})
    ok(liar.result(lease, b"lie"))
    eventually(lambda: ok(daemon.admin.get("nodes/liar"))["offences"] == 1, "the liar is caught")
    assert not gone.submit(daemon.admin, reuse=True).get("reused_from")
