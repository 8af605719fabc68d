# SPDX-License-Identifier: Apache-2.0
"""Verifying stretches: every mode, and played nodes that lie, forge or withhold states."""

from typing import Any

import pytest

from harness.expect import ok, status
from harness.offences import catch
from harness.stretches.played import FALSE_HASH, Answer, Liar, Mesh, Player, Recording
from harness.stretches.program import INTERVAL, Json, referee_gas, shown, stored_bytes

QUORUM = {"mode": "quorum", "agree": 2, "adaptive": False}
REFEREED = {"mode": "quorum", "agree": 2, "referee": True}
RECHECK = {"mode": "recheck", "probability": 1}


class LyingAtTheEnd(Player):
    def change(self, lease: Json, answer: Answer) -> Answer | None:
        if answer.report["status"] == "ok":
            answer.report["output"] = "d3Jvbmc="
        return answer


class Forger(Player):
    """Passes off a well-formed state of the run as the second stretch's only checkpoint."""

    def change(self, lease: Json, answer: Answer) -> Answer | None:
        if lease["stretch"]["until_gas"] != 8 * INTERVAL:
            return answer
        answer.report["checkpoints"] = answer.report["checkpoints"][-1:]
        return answer


class Withholder(Player):
    """Hands back every lease that asks for a state in the middle of a stretch."""

    def change(self, lease: Json, answer: Answer) -> Answer | None:
        is_inside = lease["stretch"]["until_gas"] // INTERVAL in (5, 6, 7)
        return None if is_inside else answer


class WithholdingLiar(Liar, Withholder):
    def change(self, lease: Json, answer: Answer) -> Answer | None:
        kept = Withholder.change(self, lease, answer)
        return kept and Liar.change(self, lease, kept)


def begin_with_two(mesh: Mesh, kinds: tuple[type[Player], ...], verification: Json) -> str:
    """Gives the first stretch to two nodes of these kinds, and then adds two honest nodes."""
    nodes = [mesh.add(kind) for kind in kinds]
    task_id = mesh.submit(verification=verification)
    leases = [node.take() for node in nodes]
    for node, lease in zip(nodes, leases, strict=True):
        status(node.send(lease, mesh.recording.answer(lease)), 200)
    mesh.add()
    mesh.add()
    return task_id


@pytest.mark.parametrize("verification", [{"mode": "none"}, QUORUM, REFEREED, RECHECK,
                                          {"mode": "auto"}], ids=str)
def test_honest_nodes_complete_the_task_in_every_mode(mesh: Mesh, verification: Json) -> None:
    for _ in range(4):
        mesh.add()
    task = mesh.complete(mesh.submit(verification=verification))
    assert mesh.disputed() == [0] * 4
    key = mesh.daemon.anonymous.get("/log/key").body.decode().strip()
    done = mesh.daemon.programs.run(
        "vcp", "--server", mesh.daemon.url, "--token-file", mesh.daemon.token_file(),
        "receipts", "get", task["task_id"], "--key", key)
    assert done.returncode == 0, done


def test_work_continues_only_from_a_state_that_both_replicas_confirmed(mesh: Mesh) -> None:
    first, second = mesh.add(), mesh.add()
    task_id = mesh.submit(verification=REFEREED)
    slow = second.take()
    first.run_stretch()
    assert shown(mesh.client, task_id)["checkpoints"]["count"] == 0
    assert first.lease() == []
    status(second.send(slow, mesh.recording.answer(slow)), 200)
    assert shown(mesh.client, task_id)["checkpoints"]["count"] == 4


def test_the_replicas_keep_the_task(mesh: Mesh) -> None:
    before = referee_gas(mesh.daemon)
    mesh.complete(begin_with_two(mesh, (Player, Player), REFEREED))
    assert [len(node.leases) for node in mesh.players] == [3, 3, 0, 0]
    assert referee_gas(mesh.daemon) == before


@pytest.mark.parametrize("kind", [Liar, Forger, LyingAtTheEnd])
def test_the_referee_runs_one_interval_for_a_lie(mesh: Mesh, kind: type[Player]) -> None:
    before = referee_gas(mesh.daemon)
    mesh.complete(begin_with_two(mesh, (kind, Player), REFEREED))
    assert mesh.disputed() == [1, 0, 0, 0]
    assert 0 < referee_gas(mesh.daemon) - before < 1.1 * INTERVAL
    assert mesh.players[2].leases or mesh.players[3].leases or kind is LyingAtTheEnd
    assert stored_bytes(mesh.client) < 20_000


def test_the_referee_runs_from_the_last_state_if_nobody_supplies_one(mesh: Mesh) -> None:
    before = referee_gas(mesh.daemon)
    mesh.complete(begin_with_two(mesh, (WithholdingLiar, Withholder), REFEREED))
    assert mesh.disputed() == [1, 0, 0, 0]
    assert referee_gas(mesh.daemon) - before < 2.1 * INTERVAL


def test_a_quorum_without_a_referee_outvotes_a_liar(mesh: Mesh) -> None:
    before = referee_gas(mesh.daemon)
    mesh.complete(begin_with_two(mesh, (Liar, Player), QUORUM))
    assert mesh.disputed() == [1, 0, 0, 0]
    assert referee_gas(mesh.daemon) == before


def test_a_recheck_refutes_a_lie_and_keeps_the_work_before_it(mesh: Mesh) -> None:
    liar = mesh.add(Liar)
    task_id = mesh.submit(verification=RECHECK)
    liar.run_stretch()
    lease = liar.take()
    answer = mesh.recording.answer(lease)
    answer.report["checkpoints"][0]["hash"] = FALSE_HASH
    status(liar.send(lease, answer), 200)
    honest = mesh.add()
    mesh.complete(task_id)
    assert mesh.disputed() == [1, 0]
    assert honest.leases[0]["stretch"]["from"]["gas"] >= 4 * INTERVAL


def test_a_hand_over_counts_once_the_other_replica_confirms_it(mesh: Mesh) -> None:
    leaving, staying = mesh.add(), mesh.add()
    task_id = mesh.submit(verification=REFEREED)
    short, whole = leaving.take(), staying.take()
    status(leaving.send(short, mesh.recording.answer(short, most=2)), 200)
    status(leaving.register(leaving=True), 200, 201)
    mesh.players.remove(leaving)
    status(staying.send(whole, mesh.recording.answer(whole)), 200)
    replacement = Player(mesh.daemon, f"{mesh.name}-new", mesh.recording, mesh.name)
    mesh.players.append(replacement)
    mesh.complete(task_id)
    assert replacement.leases[0]["stretch"]["from"]["gas"] == mesh.recording.checkpoints[1]["gas"]


def test_a_result_is_suspect_if_the_node_of_an_early_stretch_is_caught(mesh: Mesh) -> None:
    early, task_id = mesh.add(), mesh.submit()
    early.run_stretch()
    ok(mesh.daemon.admin.post(f"nodes/{early.node_id}/drain"))
    mesh.add()
    assert "suspect" not in mesh.complete(task_id)
    ok(mesh.daemon.admin.post(f"nodes/{early.node_id}/undrain"))
    catch(early)
    assert [task["task_id"] for task in mesh.client.items("tasks?suspect=true")] == [task_id]


def test_a_dispute_survives_a_crash_of_the_coordinator(
        start_daemon: Any, recording: Recording) -> None:
    mesh = Mesh(start_daemon(args=["--audit-percent", 0]), recording, "ann")
    task_id = begin_with_two(mesh, (Liar, Player), REFEREED)
    for node in mesh.players[:2]:
        lease = node.take()
        status(node.send(lease, node.change(lease, recording.answer(lease))), 200)
    mesh.daemon.crash()
    mesh.complete(task_id)
    assert mesh.disputed() == [1, 0, 0, 0]


def test_audits_sample_intervals(start_daemon: Any, recording: Recording) -> None:
    mesh = Mesh(start_daemon(args=["--audit-percent", 100]), recording, "ann")
    mesh.complete(begin_with_two(mesh, (Player, Player), REFEREED))
    assert mesh.disputed() == [0, 0, 0, 0]
    assert 0 < referee_gas(mesh.daemon) < 4 * INTERVAL


def test_an_early_stretch_of_a_node_on_probation_makes_the_result_suspect(mesh: Mesh) -> None:
    caught = mesh.add()
    catch(caught)
    task_id = mesh.submit()
    caught.run_stretch()
    status(mesh.daemon.admin.delete(f"nodes/{mesh.players.pop().node_id}"), 204)
    mesh.players.append(Player(mesh.daemon, f"{mesh.name}-sound", mesh.recording, mesh.name))
    assert mesh.complete(task_id)["suspect"]
    assert "suspect" not in mesh.complete(mesh.submit())


def test_the_token_of_a_departed_node_answers_for_its_stretches(mesh: Mesh) -> None:
    admin = mesh.daemon.admin
    token = ok(admin.post("tokens", json={"role": "join", "ephemeral": True}), 201)["token"]

    def start_job(name: str) -> Player:
        node_id = f"{mesh.name}-{name}"
        return Player(mesh.daemon, node_id, mesh.recording, mesh.name, token, ephemeral=True)

    job, first = start_job("gone"), mesh.submit(reuse=True)
    job.run_stretch()
    ok(job.register(leaving=True))
    mesh.add()
    mesh.complete(first)
    assert mesh.complete(mesh.submit(reuse=True))["reused_from"] == first
    sibling = start_job("liar")
    catch(sibling)
    ok(sibling.register(leaving=True))
    assert "reused_from" not in mesh.complete(mesh.submit(reuse=True))


def test_a_task_shows_that_its_quorum_was_not_drawn(mesh: Mesh, vcp: Any) -> None:
    mesh.add()
    mesh.add()
    for _ in range(2):  # The second task reuses the result.
        task = mesh.complete(mesh.submit(verification=REFEREED, reuse=True))
        assert task["quorum_not_drawn"]
    assert b"quorum_not_drawn" in vcp("tasks", "show", task["task_id"]).stdout
    assert "quorum_not_drawn" not in mesh.complete(mesh.submit(verification=RECHECK))
