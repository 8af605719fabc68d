# SPDX-License-Identifier: Apache-2.0
"""vcp-node runs the stretches that a scripted coordinator gives it, and hands their states over."""

import hashlib
import json
import signal
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from harness import modules, tasks
from harness.fakes.coordinator import FakeCoordinator
from harness.programs import Daemon, NodeAgent, Programs
from harness.wait import eventually

Message = dict[str, Any]

INTERVAL = 10**8
FAR = 10**12
MIB = 1 << 20


def filling(mib: int) -> str:
    """Returns a program that fills this much memory with unequal pages and then counts for ever."""
    return modules.command(
        f"""(memory.fill (i32.const 0) (i32.const 7) (i32.const {mib * MIB}))
        (loop $pages
          (i32.store (local.get $at) (local.get $at))
          (local.set $at (i32.add (local.get $at) (i32.const 65536)))
          (br_if $pages (i32.lt_u (local.get $at) (i32.const {mib * MIB}))))
        (loop $again
          (i32.store (i32.const 0) (i32.add (i32.load (i32.const 0)) (i32.const 1)))
          (br $again))""",
        memory=str(mib * 16),
        locals_="(local $at i32)",
    )


class Mesh(NodeAgent):
    """A vcp-node together with its scripted coordinator."""

    module = ""

    def online(self) -> bool:
        return self.running() and bool(self.daemon.asked)

    def give(self, until_gas: int, start: Message | None = None, interval: int = INTERVAL) -> None:
        limits = {"gas": 10**14, "memory_mb": 128, "output_bytes": 9}
        self.daemon.give(
            self.daemon.lease(
                self.module,
                task_id="00000000-0000-7000-8000-000000000001",
                limits={**limits, "checkpoint_interval": interval},
                stretch={"until_gas": until_gas, **({"from": start} if start else {})},
            )
        )

    def run(self, until_gas: int, start: Message | None = None) -> Message:
        self.give(until_gas, start)
        return self.result()

    def result(self) -> Message:
        return dict(self.daemon.result())

    def status(self, *flags: str) -> bytes:
        done = self.programs.run("vcp-node", "status", "--data-dir", self.data_dir, *flags)
        return bytes(done.stdout)

    def await_gas(self, least: int) -> None:
        def has_it() -> bool:
            running = json.loads(self.status("--json"))["running"]
            return any(run["stretch"]["gas"] >= least for run in running)

        eventually(has_it, "the stretch has come that far", 60, 0.2)

    def open_states(self) -> int:
        files = Path(f"/proc/{self.process.pid}/fd").iterdir()
        return sum(f"{self.data_dir}/content" in str(file.resolve()) for file in files)


Start = Callable[..., Mesh]


@pytest.fixture
def start(programs: Programs, server: Daemon, tmp_path: Path) -> Iterator[Start]:
    made: list[Mesh] = []

    def launch(*args: object, mib: int = 1) -> Mesh:
        folder = tmp_path / str(len(made))
        folder.mkdir()
        flags = ["--heartbeat-sec", 1, "--memory-mb", 256, *args]
        mesh = Mesh(programs, folder, FakeCoordinator(folder), threads=1, args=flags)
        made.append(mesh)
        module = tasks.upload(server.admin, filling(mib))
        mesh.module = mesh.daemon.serve(server.admin.get(f"modules/{module}/content").body)
        mesh.start()
        return mesh

    yield launch
    for mesh in made:
        programs.end(mesh)
        mesh.daemon.stop()


def state_of(report: Message) -> Message:
    """Returns how a lease names the state in this report."""
    assert report["status"] == "paused", report["detail"]
    assert report["state_size"] == len(report["bytes"])
    blob_id = "sha256:" + hashlib.sha256(report["bytes"]).hexdigest()
    return {**report["checkpoints"][-1], "blob_id": blob_id, "size": report["state_size"]}


def test_a_node_continues_from_its_own_state_and_another_from_a_download(start: Start) -> None:
    keeper, other = start(mib=32), start(mib=32)
    idle_mib = other.peak_mb()
    first = keeper.run(2 * INTERVAL)
    assert [each["gas"] // INTERVAL for each in first["checkpoints"]] == [1, 2]
    # Its coordinator has no state to serve.
    second = keeper.run(3 * INTERVAL, state_of(first))
    eventually(lambda: keeper.open_states() == 1, "only the newest state is kept")

    other.daemon.serve(first["bytes"])
    assert state_of(other.run(3 * INTERVAL, state_of(first))) == state_of(second)
    for node in (keeper, other):
        node.assert_peak_below(idle_mib + 48)  # A state is not held in memory.
    assert len(list((other.data_dir / "content").iterdir())) == 1  # the module


def test_a_bad_state_is_not_the_fault_of_the_task(start: Start) -> None:
    mesh = start()
    report = mesh.run(INTERVAL)
    good, size = state_of(report), report["state_size"]
    mesh.run(2 * INTERVAL, good)  # The node now has to download the first state.
    mesh.daemon.serve(report["bytes"])
    for bad in [
        {"blob_id": mesh.daemon.serve(bytes(size))},
        {"blob_id": mesh.daemon.serve(report["bytes"][:-1] + b"x")},
        {"hash": "sha256:" + "0" * 64},
    ]:
        result = mesh.run(2 * INTERVAL, {**good, **bad})
        assert result["status"] == "node_error", bad
        assert "state" in result["detail"]
    assert mesh.run(2 * INTERVAL, good)["status"] == "paused"


def test_states_stay_within_the_disk_limit(start: Start) -> None:
    mesh = start("--disk-mb", 16, mib=6)
    state = state_of(mesh.run(INTERVAL))
    state = state_of(mesh.run(2 * INTERVAL, state))  # Both would not fit at once.
    huge = {**state, "hash": "sha256:" + "0" * 64, "size": 9 * MIB}
    for result in [mesh.run(FAR, huge), start("--disk-mb", 16, mib=9).run(INTERVAL)]:
        assert (result["status"], result["unfit"]) == ("handed_back", True)
        assert "this node's cache of 8 MB, which grows with its --disk-mb" in result["detail"]


@pytest.mark.parametrize("cause", ["SIGTERM", "SIGUSR1", "drained"])
def test_a_node_that_must_stop_hands_over_its_newest_state(start: Start, cause: str) -> None:
    mesh = start("--grace-sec", 600)
    mesh.give(FAR)
    mesh.await_gas(INTERVAL)
    assert b"% of a stretch" in mesh.status()
    if cause == "drained":
        mesh.daemon.answers["heartbeat"] = 200, {"node_status": "draining"}
    else:
        mesh.signal(signal.Signals[cause])
    assert INTERVAL <= state_of(mesh.result())["gas"] < FAR
    assert mesh.running() if cause == "drained" else mesh.wait() == 0


def test_a_stretch_without_a_checkpoint_is_handed_back(start: Start) -> None:
    mesh = start("--grace-sec", 1)
    mesh.give(FAR, interval=FAR)
    mesh.await_gas(0)
    assert mesh.terminate() == 0
    assert mesh.result()["status"] == "handed_back"
