# SPDX-License-Identifier: Apache-2.0
"""A kept state is not lost to a large set, and is found even if a repair has left it."""

from typing import Any

from harness import tasks
from harness.expect import ok
from harness.offences import catch
from harness.stretches.played import Mesh, Recording
from harness.stretches.program import reached, shown
from harness.wait import eventually


def test_a_set_beyond_the_limit_displaces_no_state(start_daemon: Any, recording: Recording) -> None:
    mesh = Mesh(start_daemon(args=["--retain-ended-tasks", 3]), recording, "ann")
    node, saved = mesh.add(), mesh.submit()
    node.run_stretch()
    ok(mesh.client.post(f"tasks/{saved}/cancel"))
    large = ok(mesh.client.post("sets", json={"tasks": 8}), 201)["set_id"]
    for row in range(8):
        if row == 6:
            mesh.daemon.restart()
        ok(mesh.client.post(f"tasks/{tasks.park(mesh.client, set_id=large)['task_id']}/cancel"))
    eventually(lambda: len(mesh.client.items("tasks")) == 1, "the deletion of the set")
    assert shown(mesh.client, saved)["checkpoints"]["resumable"]
    assert f"set {large} has up to 8 tasks, but retain_ended_tasks is 3" in mesh.daemon.log()


def test_a_row_resumes_from_the_state_of_its_cancelled_repair(mesh: Mesh) -> None:
    liar, client = mesh.add(), mesh.client
    set_id = ok(client.post("sets", json={"tasks": 1}), 201)["set_id"]
    mesh.submit(set_id=set_id)
    ok(liar.result(liar.take(), status="trap"))
    catch(liar)
    sound = mesh.add()
    mesh.players.remove(liar)
    ok(client.post(f"sets/{set_id}/retry", json={"suspect": True}))
    repair = sound.run_stretch()["task_id"]
    reached(client, repair, 4)
    ok(client.post(f"tasks/{repair}/cancel"))
    assert ok(client.post(f"sets/{set_id}/retry", json={"resume": True}))["retry"]["resumed"] == 1
    [row] = client.items(f"sets/{set_id}/tasks")
    mesh.complete(row["task_id"])
