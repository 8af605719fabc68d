# SPDX-License-Identifier: Apache-2.0
"""Retries with options: kept states, higher limits, resumed runs and their receipts."""

import json
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

import ambient_vcp
from harness import tasks
from harness.expect import invalid, ok, problem, status
from harness.fakes.relay import Relay
from harness.stretches.played import Liar, Mesh, Recording
from harness.stretches.program import INTERVAL, LIMITS, Json, completed, program, shown
from harness.wait import eventually

SHORT_OF_GAS = {**LIMITS, "gas": 7 * INTERVAL // 2}
RESUMED = {"tasks": 1, "resumed": 1, "started_over": []}


@pytest.fixture
def python(server: Any) -> Iterator[ambient_vcp.Mesh]:
    with ambient_vcp.Mesh(server.url, server.token("submitter"), ca_file=server.ca_file) as client:
        yield client


def cancelled(mesh: Mesh, **changes: Any) -> str:
    """Returns a task that was cancelled after its first stretch."""
    node = mesh.players[0] if mesh.players else mesh.add()
    task_id = mesh.submit(**changes)
    node.run_stretch()
    ok(mesh.client.post(f"tasks/{task_id}/cancel"))
    return task_id


def retry(mesh: Mesh, task_id: str, **body: Any) -> Json:
    return dict(ok(mesh.client.post(f"tasks/{task_id}/retry", json=body), 201))


def reasons(task: Json) -> list[str]:
    assert task["checkpoints"]["count"] == 0 and "resumed_from" not in task["checkpoints"]
    return [each["reason"] for each in task["retry"]["started_over"]]


def is_kept(mesh: Mesh, task_id: str) -> bool:
    return "resumable" in shown(mesh.client, task_id)["checkpoints"]


def failing(server: Any, **changes: Any) -> str:
    """Submits a task without a seed, which runs out of gas one checkpoint after its last state."""
    members = {"limits": SHORT_OF_GAS, "checkpoint_gas": 2 * INTERVAL, **changes}
    client = server.submitter()
    return str(tasks.submit(client, tasks.upload(client, program(6)), **members)["task_id"])


# --- Kept states


def test_a_resumed_run_outlives_a_restore_a_crash_and_its_first_task(
    start_daemon: Any, make_daemon: Any, recording: Recording, tmp_path: Path
) -> None:
    mesh = Mesh(start_daemon(), recording, "ann")
    first = cancelled(mesh)
    restored = tmp_path / "restored"
    restored.mkdir(mode=0o700)
    with mesh.daemon.admin.download("backup") as archive:
        subprocess.run(["tar", "-x", "-C", restored], input=archive.read(), check=True)
    mesh.daemon.kill()
    mesh.daemon = mesh.players[0].daemon = make_daemon(data_dir=restored).start()
    assert is_kept(mesh, first)
    again = retry(mesh, first, resume=True)
    assert (again["retry"], again["checkpoints"]["count"]) == (RESUMED, 4)
    status(mesh.client.delete(f"tasks/{first}"), 204)
    mesh.daemon.crash()
    assert mesh.client.get(f"tasks/{again['task_id']}/state").body == recording.answers[3].content
    assert mesh.complete(again["task_id"])["checkpoints"]["resumed_from"] == first


def test_the_oldest_state_goes_at_the_cap(start_daemon: Any, recording: Recording) -> None:
    mesh = Mesh(start_daemon(args=["--retain-states-mb", 1]), recording, "ann")
    ended = [cancelled(mesh) for _ in range(4)]
    assert [is_kept(mesh, each) for each in ended] == [False, True, True, True]
    assert reasons(retry(mesh, ended[0], resume=True)) == ["no_state"]


def test_a_state_above_the_cap_is_logged(start_daemon: Any) -> None:
    daemon = start_daemon(args=["--retain-states-mb", 1, "--local-slots", 1])
    module = tasks.upload(daemon.admin, """(module (memory (export "memory") 32)
        (func (export "_start")
          (memory.fill (i32.const 0) (i32.const 1) (i32.const 2097152)) (loop (br 0))))""")
    task = tasks.submit(daemon.admin, module, checkpoint_gas=10**7, limits={"gas": 15 * 10**6})
    eventually(lambda: f"task {task['task_id']} cannot be resumed" in daemon.log(), "the warning")


# --- The body


@pytest.mark.parametrize(("body", "reason"), [
    ({"limits": {"gas": 1 << 50}}, "not_requested"),
    ({"resume": True, "limits": {"memory_mb": 2}}, "other_limits"),
    ({"resume": True, "limits": {"scratch_bytes": 100}}, "other_limits"),
])
def test_starting_over_is_explained(mesh: Mesh, body: Json, reason: str) -> None:
    again = retry(mesh, cancelled(mesh), **body)
    assert reasons(again) == [reason]
    limits = ok(mesh.client.get(f"tasks/{again['task_id']}/settings"))["limits"]
    assert (LIMITS | body["limits"]).items() <= limits.items()


def test_the_state_of_a_node_that_was_caught_later_is_not_used(mesh: Mesh) -> None:
    mesh.add(Liar)
    first = cancelled(mesh)
    mesh.finish(mesh.submit(verification={"mode": "recheck"}, max_retries=0))
    assert reasons(retry(mesh, first, resume=True)) == ["suspect_state"]
    with ambient_vcp.Mesh(mesh.daemon.url, mesh.daemon.admin_token) as python:
        with pytest.warns(ambient_vcp.MeshWarning, match="saved state .* is suspect"):
            assert python.task(first).partial_output()


def test_bad_options_are_refused_and_other_bodies_ignored(
    mesh: Mesh, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = f"tasks/{cancelled(mesh)}/retry"
    for pointer, body in {
        "/resume": {"resume": "yes"},
        "/seed": {"resume": True, "seed": 1},
        "/limits/gas": {"resume": True, "limits": {"gas": 5}},
        "/limits/output_bytes": {"resume": True, "limits": {"output_bytes": 5}},
        "/limits/files_bytes": {"limits": {"files_bytes": 0}},
    }.items():
        invalid(mesh.client.post(path, json=body), pointer)
    # These requests are meant to differ from the OpenAPI document.
    monkeypatch.setattr(mesh.client.document, "check_request", lambda *_: None)
    submission = b'{"module": "any", "limits": {"gas": 5}, "requirements": {"min_nodes": 1}}'
    for text in (b"{}", b'{"seed": 1}', b"[1]", b"again", submission):
        again = ok(mesh.client.send("POST", path, "text/plain", text), 201)
        assert [each["reason"] for each in again["retry"]["started_over"]] == ["not_requested"]
        assert again["checkpoints"]["count"] == 0


def test_a_task_without_checkpoints_can_get_them(mesh: Mesh) -> None:
    first = mesh.submit(intervals=None)
    ok(mesh.client.post(f"tasks/{first}/cancel"))
    longer = {"requirements": {"max_execution_time_sec": 7200}}
    problem(mesh.client.post(f"tasks/{first}/retry", json=longer), 422)
    again = retry(mesh, first, resume=True, checkpoints=True, **longer)
    assert reasons(again) == ["no_checkpoints"]


def test_options_apply_to_the_first_stage_only(mesh: Mesh) -> None:
    node, first = mesh.add(), mesh.submit()
    mesh.submit(after=[first])
    node.run_stretch()
    ok(mesh.client.post(f"tasks/{first}/cancel"))
    path = f"tasks/{first}/retry/dependents"
    retried = ok(mesh.client.post(path, json={"resume": True}))
    assert retried["retry"] == RESUMED
    problem(mesh.client.post(path, json={"resume": True}), 409)
    mesh.complete(retried["stages"][1]["retry_id"])


def test_an_older_node_gets_no_run_whose_randomness_it_cannot_know(mesh: Mesh) -> None:
    node = mesh.add()
    first = failing(mesh.daemon, requirements={"labels": {"group": mesh.name}})
    node.run_stretch()
    client = mesh.daemon.submitter()
    ok(client.post(f"tasks/{first}/cancel"))
    second = ok(client.post(f"tasks/{first}/retry", json={"resume": True}), 201)["task_id"]
    assert not node.lease()
    ok(client.post(f"tasks/{second}/cancel"))
    third = ok(client.post(f"tasks/{second}/retry"), 201)["task_id"]
    assert node.take()["task_id"] == third


# --- Real runs, through the clients


@pytest.mark.usefixtures("real_node")
def test_a_run_that_was_resumed_twice_replays(
    server: Any, vcp: Any, python: ambient_vcp.Mesh
) -> None:
    limits = {**SHORT_OF_GAS, "output_bytes": 36}
    first = failing(server, limits=limits, verification={"mode": "recheck"})
    said = vcp("tasks", "wait", first).stderr.decode()
    assert f"`vcp tasks retry {first} --resume --gas N`" in said
    run = vcp("tasks", "retry", first, "--resume", "--gas", "1e12", "--checkpoint-gas", "7e8")
    assert b"1 task resumes" in run.stderr, run
    second = run.stdout.decode().strip()
    with pytest.raises(ambient_vcp.TaskFailed, match=f'retry."{second}", resume=True, limits='):
        python.task(second).result()
    third = python.retry(second, resume=True, limits={"output_bytes": 48}, time_limit=900)
    assert len(third.result().bytes) == 48

    key = ("--key", server.anonymous.get("/log/key").body.decode().strip())
    receipt = json.loads(vcp("receipts", "get", *key, third.id).stdout)["receipt"]
    assert (receipt["version"], receipt["verification"]["rechecked"]) == (8, True)
    assert receipt["resumed"] == {"task_id": first, "intervals": [{"gas": INTERVAL, "last": 2}]}
    for flags in ((), ("--interval", "1"), ("--interval", "3")):
        replayed = vcp("receipts", "replay", *key, third.id, *flags)
        assert replayed.returncode == 0 and b"the same" in replayed.stdout, replayed


@pytest.mark.usefixtures("real_node")
def test_a_set_resumes(server: Any, vcp: Any, python: ambient_vcp.Mesh) -> None:
    client = server.submitter()
    set_id = ok(client.post("sets", json={"tasks": 2}), 201)["set_id"]
    failing(server, set_id=set_id)
    failing(server, set_id=set_id, limits={**LIMITS, "gas": 1000})
    said = vcp("sets", "wait", set_id).stderr.decode()
    assert f"`vcp sets retry {set_id} --resume --gas N`" in said
    assert "runs the others again" not in said
    with pytest.warns(Warning, match="1 task starts over, because no verified state"):
        python.sets.retry(set_id, resume=True, limits={"gas": 5 * INTERVAL})
    assert python.sets.wait(set_id).failed == 2
    assert b"2 tasks resume" in vcp("sets", "retry", set_id, "--resume", "--gas", "1e12").stderr
    for task in client.items(f"sets/{set_id}/tasks"):
        assert "resumed_from" in completed(client, task["task_id"])["checkpoints"]
    # Their randomness is that of other tasks, which the receipt of a reused result cannot say.
    equal = failing(server, limits={**LIMITS, "gas": 10**12}, reuse=True)
    assert "reused_from" not in completed(client, equal)


def test_a_refused_retry_of_a_set_says_how_far_it_came(
    server: Any, vcp: Any, python: ambient_vcp.Mesh
) -> None:
    client = server.submitter()
    set_id = ok(client.post("sets", json={"tasks": 17}), 201)["set_id"]
    early = [failing(server, set_id=set_id, limits={**LIMITS, "gas": 1000}) for _ in range(16)]
    last = failing(server, set_id=set_id)
    assert python.sets.wait(set_id).failed == 17
    with pytest.raises(ambient_vcp.MeshError, match="no task of the set was retried"):
        python.sets.retry(set_id, limits={"files_bytes": 0})
    refused = vcp("sets", "retry", set_id, "--resume", "--gas", "2000")
    assert refused.returncode == 1 and last in refused.stderr.decode()
    assert b"from index 16 on still need a retry" in refused.stderr
    python.sets.wait(set_id)
    current = {task["task_id"] for task in client.items(f"sets/{set_id}/tasks")}
    assert current & {*early, last} == {last}


def test_clients_send_no_options_to_a_coordinator_that_would_ignore_them(mesh: Mesh) -> None:
    server, first = mesh.daemon, cancelled(mesh)
    with Relay(server.port) as relay:
        head = b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 19\r\n\r\n"
        relay.answer_some(b"/health", head + b'{"version":"0.4.0"}')
        url = f"http://127.0.0.1:{relay.port}"
        connection = ("--server", url, "--token-file", server.token_file())
        run = server.programs.run("vcp", *connection, "tasks", "retry", first, "--resume")
        assert run.returncode == 1 and b"release 0.5.0" in run.stderr, run
        with ambient_vcp.Mesh(url, server.admin_token) as client:
            with pytest.raises(ambient_vcp.MeshError, match="nothing was retried"):
                client.retry(first, resume=True)
    assert "retried_as" not in shown(mesh.client, first)
