# SPDX-License-Identifier: Apache-2.0
"""Later checks and disagreements, where several nodes share the work of a task with checkpoints."""

from typing import Any

import pytest

from harness.expect import b64, ok, status
from harness.stretches.played import Liar, Mesh, Recording
from harness.stretches.program import Json, program, shown
from harness.wait import eventually


@pytest.fixture
def mesh(start_daemon: Any, start_node: Any) -> Mesh:
    daemon = start_daemon()
    recording = Recording.of(daemon, lambda url: start_node(daemon, url=url), program(10))
    return Mesh(daemon, recording, "ann")


def checked(mesh: Mesh, task_id: str) -> Json:
    route = f"tasks/{task_id}/check"
    ok(mesh.client.post(route))
    eventually(lambda: ok(mesh.client.get(route))["verdict"], "the end of the check", 60)
    return dict(ok(mesh.client.get(route)))


@pytest.mark.parametrize("has_false_state", [False, True])
def test_the_last_node_is_blamed_only_if_it_began_at_a_true_state(
    mesh: Mesh, has_false_state: bool
) -> None:
    first = mesh.add(Liar) if has_false_state else mesh.add()
    task = mesh.submit()
    eventually(lambda: first.step() or len(first.leases) == 2, "two stretches")
    last = mesh.add()
    ok(mesh.daemon.admin.post(f"nodes/{first.node_id}/drain"))
    lease = last.take()
    ending = mesh.recording.answer(lease)
    ending.report["output"] = b64(b"false")
    status(last.send(lease, ending), 200)
    assert checked(mesh, task)["verdict"] == "wrong"
    assert mesh.disputed() == [0, 0 if has_false_state else 1]
    mesh.daemon.restart()
    assert [each["task_id"] for each in mesh.client.items("tasks?suspect=true")] == [task]
    assert shown(mesh.client, task)["suspect"]


def test_the_coordinator_settles_a_stretch_of_two_nodes(mesh: Mesh) -> None:
    mesh.add()
    mesh.add(Liar)
    mesh.complete(mesh.submit(verification={"mode": "quorum"}))
    assert mesh.disputed() == [0, 1]
