# SPDX-License-Identifier: Apache-2.0
"""A task repeats work if the coordinator cannot load its state, but never on a node's word."""

from pathlib import Path
from typing import Any

import pytest

from harness.expect import ok
from harness.stretches.played import Mesh, Recording
from harness.stretches.program import Json, shown
from harness.wait import eventually


@pytest.fixture
def own(start_daemon: Any, recording: Recording) -> Mesh:
    """A mesh with a server of its own, whose files a test may damage."""
    return Mesh(start_daemon(), recording, "ann")


def starting_state(mesh: Mesh, lease: Json) -> Path:
    name = lease["stretch"]["from"]["blob_id"].removeprefix("sha256:")
    return next(Path(mesh.daemon.data_dir).glob(f"content/??/{name}"))


def flip_a_bit(path: Path) -> None:
    state = bytearray(path.read_bytes())
    state[len(state) // 2] ^= 1
    path.unlink()
    path.write_bytes(state)


def has_repeated_work(mesh: Mesh, task_id: str) -> bool:
    return "was damaged" in ok(mesh.client.get(f"tasks/{task_id}/explain"))["explanation"]


def test_only_real_damage_costs_the_saved_work(own: Mesh) -> None:
    node, task_id = own.add(), own.submit(max_retries=0)
    for damage in (flip_a_bit, Path.unlink):
        node.run_stretch()
        ok(node.result(node.take(), status="node_error", detail="the state is damaged"))
        assert shown(own.client, task_id)["checkpoints"]["count"] == 4
        lease = node.take()
        damage(starting_state(own, lease))
        ok(node.result(lease, status="node_error"))
        assert shown(own.client, task_id)["checkpoints"]["count"] == 0
    assert has_repeated_work(own, task_id)
    own.complete(task_id)


def test_a_recheck_that_finds_the_damage_blames_nobody(own: Mesh) -> None:
    node = own.add()
    task_id = own.submit(max_retries=0, verification={"mode": "recheck", "probability": 1})
    node.run_stretch()
    lease = node.take(wait=30)
    flip_a_bit(starting_state(own, lease))
    ok(node.send(lease, own.recording.answer(lease)))
    eventually(lambda: has_repeated_work(own, task_id), "the return to the start", timeout=30)
    own.complete(task_id)
    assert own.disputed() == [0]
