# SPDX-License-Identifier: Apache-2.0
"""Stretches on played nodes: what the coordinator accepts, stores, shows and removes."""

import hashlib
import subprocess
from pathlib import Path
from typing import Any

import pytest

from harness import events
from harness.expect import invalid, ok, problem, status
from harness.fakes.receiver import Hook, Receiver
from harness.stretches.played import FALSE_HASH, Answer, Mesh, Recording
from harness.stretches.program import INTERVAL, outcome, shown, stored_bytes
from harness.wait import eventually


def files_of(daemon: Any) -> set[str]:
    return {path.name for path in (daemon.data_dir / "content").glob("??/*")}


def state_files(mesh: Mesh) -> set[str]:
    """Returns the recorded states that are on the coordinator's disk."""
    states = {hashlib.sha256(each.content).hexdigest() for each in mesh.recording.answers[:-1]}
    return states & files_of(mesh.daemon)


@pytest.fixture
def own(start_daemon: Any, recording: Recording) -> Mesh:
    """A mesh with a server of its own, on which an owner may store 1 MiB."""
    return Mesh(start_daemon(args=["--max-stored-mb-per-owner", 1]), recording, "ann")


def test_each_stretch_continues_from_the_last_verified_state(mesh: Mesh) -> None:
    node, task_id = mesh.add(), mesh.submit()
    first = node.run_stretch()
    assert first["stretch"] == {"until_gas": 4 * INTERVAL}
    assert first["max_execution_time_sec"] <= 24 * 3600
    fourth, state = mesh.recording.checkpoints[3], mesh.recording.answers[3].content
    progress = shown(mesh.client, task_id)["checkpoints"]
    assert (progress["count"], progress["stretches"], progress["gas_used"]) == (4, 1, fourth["gas"])
    assert progress["state"] == {"hash": fourth["hash"], "size": len(state)}
    assert mesh.client.get(f"tasks/{task_id}/state").body == state

    second = node.take()
    blob = "sha256:" + hashlib.sha256(state).hexdigest()
    assert second["stretch"] == {"until_gas": 8 * INTERVAL,
                                 "from": {**fourth, "blob_id": blob, "size": len(state)}}
    assert node.client.get(f"blobs/{blob}/content").body == state
    problem(mesh.add().client.get(f"blobs/{blob}/content"), 404)
    status(node.send(second, mesh.recording.answer(second)), 200)
    assert mesh.complete(task_id)["checkpoints"]["state"] is None


def test_the_list_is_paged_and_private(mesh: Mesh) -> None:
    mesh.add()
    task_id = mesh.complete(mesh.submit())["task_id"]
    path = f"tasks/{task_id}/checkpoints"
    assert mesh.client.items(path, limit=3) == mesh.recording.checkpoints
    assert mesh.client.items(path + "?from=6", limit=3) == mesh.recording.checkpoints[6:]
    assert mesh.client.items(path + "?from=99") == []
    for private in (path, f"tasks/{task_id}/state"):
        problem(mesh.daemon.submitter("stranger").get(private), 404)


def test_a_repeated_report_counts_once(mesh: Mesh) -> None:
    node, task_id = mesh.add(), mesh.submit()
    lease = node.run_stretch()
    before = stored_bytes(mesh.client)
    status(node.send(lease, mesh.recording.answer(lease)), 200, 409)
    assert stored_bytes(mesh.client) == before
    mesh.complete(task_id)


def test_bad_reports_are_refused_and_leave_nothing_behind(own: Mesh) -> None:
    node, task_id = own.add(), own.submit()
    lease = node.take()
    true = own.recording.answer(lease)
    state, passed = true.content, true.report["checkpoints"]
    other = own.recording.answers[1].content

    def refused(pointer: str, content: bytes = state, **changes: Any) -> None:
        report = {**true.report, "state_size": len(content), **changes}
        report = {name: value for name, value in report.items() if value is not None}
        invalid(node.send(lease, Answer(report, content)), pointer)

    refused("/state_size", state[:-1] + bytes([state[-1] ^ 1]))
    refused("/state_size", b"not a state")
    refused("/state_size", state + b"more", state_size=len(state))
    refused("/state_size", state[:-1], state_size=len(state))
    refused("/state_size", b"x", state_size=1 << 40)
    refused("/state_size", b"", state_size=None)
    refused("/state_size", status="trap")
    refused("/checkpoints", other)
    refused("/checkpoints", checkpoints=[*passed[:3], {**passed[3], "hash": FALSE_HASH}])
    refused("/checkpoints", checkpoints=[])
    refused("/checkpoints", checkpoints=passed[:1] * 16_385)
    invalid(node.result(lease, status="paused", checkpoints=passed, state_size=len(state)),
            "/state_size")

    assert shown(own.client, task_id)["checkpoints"]["count"] == 0
    eventually(lambda: len(files_of(own.daemon)) == 1, "only the module is left")
    status(node.send(lease, true), 200)
    own.complete(task_id)


@pytest.mark.parametrize("indexes", [[1, 0, 2, 3], [0, 0, 1, 2, 3], [0, 1, 2, 3, 4]], ids=str)
def test_checkpoints_that_no_run_can_pass_are_an_error_of_the_node(
        mesh: Mesh, indexes: list[int]) -> None:
    node, task_id = mesh.add(), mesh.submit(max_retries=0)
    last = mesh.recording.answers[indexes[-1]]
    passed = [mesh.recording.checkpoints[index] for index in indexes]
    answer = Answer({**last.report, "checkpoints": passed}, last.content)
    status(node.send(node.take(), answer), 200)
    task = shown(mesh.client, task_id)
    assert (task["failure"]["reason"], task["checkpoints"]["count"]) == ("node_error", 0)


def test_an_ordinary_task_cannot_be_paused(mesh: Mesh) -> None:
    node = mesh.add()
    mesh.submit(intervals=None)
    lease = node.take()
    assert "stretch" not in lease
    invalid(node.result(lease, status="paused"), "/status")
    invalid(node.result(lease, checkpoints=mesh.recording.checkpoints), "/checkpoints")
    problem(node.send(lease, mesh.recording.answers[0]), 422)


@pytest.mark.parametrize("ending", ["completed", "cancelled", "failed"])
def test_states_count_towards_the_quota_until_they_are_not_needed(own: Mesh, ending: str) -> None:
    node, task_id = own.add(), own.submit()
    before = stored_bytes(own.client)
    size = len(own.recording.answers[3].content)
    for _ in range(2):
        node.run_stretch()
        assert size <= stored_bytes(own.client) - before < size + 2_000
        eventually(lambda: len(state_files(own)) == 1, "one state on the disk")
    if ending == "cancelled":
        ok(own.client.post(f"tasks/{task_id}/cancel"))
    elif ending == "failed":
        status(node.result(node.take(), status="trap", gas_used=1 << 62), 200)
    assert own.finish(task_id)["status"] == ending
    assert 0 < stored_bytes(own.client) - before < 2_000  # The list of checkpoints is left.
    kept = 0 if ending == "completed" else 1
    eventually(lambda: len(state_files(own)) == kept, "only a state to resume from on the disk")
    status(own.client.delete(f"tasks/{task_id}"), 204)
    eventually(lambda: not state_files(own), "no state on the disk")
    assert stored_bytes(own.client) == before


def fill_quota(mesh: Mesh) -> str:
    """Leaves far less room than a state needs, and returns the blob that takes the rest."""
    content = b"x" * ((1 << 20) - stored_bytes(mesh.client) - 10_000)
    answer = mesh.client.send("POST", "blobs", "application/octet-stream", content)
    return str(ok(answer, 201)["blob_id"])


def test_the_explanation_quotes_a_node_that_is_unfit(own: Mesh) -> None:
    node, task_id = own.add(), own.submit()
    status(node.result(node.lease_one(), status="handed_back", unfit=True, detail="no room"), 200)
    quote = f"{node.node_id} said: no room"
    eventually(lambda: quote in ok(own.client.get(f"tasks/{task_id}/explain"))["explanation"],
               "the node's reason")


def test_a_task_waits_for_room_for_its_state(own: Mesh) -> None:
    node, task_id = own.add(), own.submit(max_retries=0)
    blob = fill_quota(own)
    node.run_stretch()
    assert stored_bytes(own.client) <= 1 << 20
    told = ok(own.client.get(f"tasks/{task_id}/explain"))
    assert told["status"] == "pending" and "storage quota" in told["explanation"]
    status(own.client.delete(f"blobs/{blob}"), 204)
    own.complete(task_id)


def test_a_full_quota_does_not_stop_a_state_from_being_replaced(own: Mesh) -> None:
    node, task_id = own.add(), own.submit()
    node.run_stretch()
    fill_quota(own)
    own.complete(task_id)
    assert len(node.leases) == 3


def test_a_crash_of_the_coordinator_loses_no_verified_work(own: Mesh) -> None:
    node, task_id = own.add(), own.submit()
    node.run_stretch()
    lease, used = node.take(), stored_bytes(own.client)
    own.daemon.crash()
    assert stored_bytes(own.client) == used
    state = node.client.get(f"blobs/{lease['stretch']['from']['blob_id']}/content")
    assert state.body == own.recording.answers[3].content
    status(node.send(lease, own.recording.answer(lease)), 200)
    own.complete(task_id)
    eventually(lambda: not state_files(own), "no state on the disk")


def test_a_backup_has_the_verified_state(own: Mesh, make_daemon: Any, tmp_path: Path) -> None:
    node, task_id = own.add(), own.submit()
    node.run_stretch()
    restored = tmp_path / "restored"
    restored.mkdir(mode=0o700)
    with own.daemon.admin.download("backup") as archive:
        subprocess.run(["tar", "-x", "-C", restored], input=archive.read(), check=True)
    own.daemon.kill()
    own.daemon = node.daemon = make_daemon(data_dir=restored).start()
    assert own.client.get(f"tasks/{task_id}/state").body == own.recording.answers[3].content
    own.complete(task_id)
    assert len(node.leases) == 3


def test_the_live_log_goes_on_across_stretches(mesh: Mesh) -> None:
    node, task_id = mesh.add(), mesh.submit()
    node.run_stretch()
    with events.Stream(mesh.client, f"tasks/{task_id}/events") as stream:
        seen = [stream.take(1)[0].data]
        lease = node.take()
        path = f"nodes/{node.node_id}/logs?wait=10"
        wanted = ok(node.client.post(path, json={"parts": []}))["followed"]
        assert wanted == [{"task_id": task_id, "epoch": lease["epoch"], "from": 0}]
        letter = mesh.recording.answer(lease).report["log"][0]
        ok(node.client.post(path, json={"parts": [{**wanted[0], "text": letter, "size": 1}]}))
        seen.append(stream.take(1)[0].data)
        assert seen[1] == {"from": len(seen[0]["text"]), "text": letter}
        status(node.send(lease, mesh.recording.answer(lease)), 200)
        mesh.complete(task_id)
        seen += [event.data for event in stream.until(lambda event: event.name == "end")[:-1]]
    assert "".join(each["text"] for each in seen) == "abcdefghij"


def test_a_cancelled_task_keeps_its_log_and_its_retry_starts_again(mesh: Mesh) -> None:
    node, task_id = mesh.add(), mesh.submit()
    log = mesh.recording.answer(node.run_stretch()).report["log"]
    lease = node.take()
    ok(mesh.client.post(f"tasks/{task_id}/cancel"))
    problem(node.send(lease, mesh.recording.answer(lease)), 409)
    with events.Stream(mesh.client, f"tasks/{task_id}/events") as stream:
        assert stream.take(1)[0].data == {"from": 0, "text": log}
    retry = ok(mesh.client.post(f"tasks/{task_id}/retry"), 201)
    assert (retry["checkpoint_gas"], retry["checkpoints"]["count"]) == (4 * INTERVAL, 0)
    mesh.complete(retry["task_id"])


def test_successors_reuse_and_webhooks_see_only_the_end(
        start_daemon: Any, recording: Recording) -> None:
    with Receiver() as receiver:
        mesh = Mesh(start_daemon(args=["--webhook-hosts", "127.0.0.1"]), recording, "ann")
        hook = Hook(mesh.client, receiver)
        node, first = mesh.add(), mesh.submit(reuse=True)
        second = mesh.submit(reuse=True, after=[first])
        node.run_stretch()
        assert (shown(mesh.client, second)["status"], hook.deliveries()) == ("pending", [])
        mesh.complete(first)
        reused = mesh.complete(second)
        assert (reused["reused_from"], len(node.leases)) == (first, 3)
        assert hook.types() == ["task.completed"] * 2
        status(mesh.client.delete(f"tasks/{first}"), 204)
        assert outcome(shown(mesh.client, second)) == outcome(recording.task)
        mesh.daemon.kill()
