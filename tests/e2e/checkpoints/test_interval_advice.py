# SPDX-License-Identifier: Apache-2.0
"""A task whose nodes end before its next checkpoint is told which checkpoint_gas fits."""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from ambient_vcp import Mesh
from harness import tasks
from harness.expect import ok
from harness.node import FakeNode
from harness.programs import Daemon, Process
from harness.stretches.played import FEATURES
from harness.wait import eventually

CAN_PAUSE = {"features": FEATURES, "engine": "played/rules-1"}
FOR_TEN_MINUTES = 100_000_000_000


@pytest.fixture
def daemon(start_daemon: Callable[..., Daemon]) -> Daemon:
    return start_daemon()


def job(daemon: Daemon, name: str, **changes: Any) -> FakeNode:
    token = ok(daemon.admin.post("tokens", json={"role": "join", "ephemeral": True}), 201)["token"]
    return FakeNode(daemon, name, token, ephemeral=True, **CAN_PAUSE, **changes)


def submit(daemon: Daemon, memory_mb: int = 4096, seconds: int = 86400, **changes: Any) -> str:
    wanted = tasks.requirements(max_execution_time_sec=seconds)
    return str(tasks.submit(daemon.admin, checkpoints=True, limits={"memory_mb": memory_mb},
                            requirements=wanted, **changes)["task_id"])


def advice(daemon: Daemon, task: str) -> int | None:
    explained = ok(daemon.admin.get(f"tasks/{task}/explain"))
    gas: int | None = explained.get("advised_checkpoint_gas")
    assert (f"--checkpoint-gas {gas or ''}" in explained["explanation"]) == (gas is not None)
    return gas


def test_advice_is_given_only_if_no_node_lasts_long_enough(daemon: Daemon) -> None:
    task = submit(daemon)
    assert advice(daemon, task) is None
    job(daemon, "short", time_left_sec=600)
    assert advice(daemon, task) == FOR_TEN_MINUTES
    assert advice(daemon, submit(daemon, checkpoint_gas=FOR_TEN_MINUTES)) is None
    assert advice(daemon, submit(daemon, memory_mb=256)) is None
    assert advice(daemon, submit(daemon, seconds=60)) is None
    FakeNode(daemon, "too-old")
    assert advice(daemon, task) == FOR_TEN_MINUTES
    FakeNode(daemon, "lasting", **CAN_PAUSE)
    assert advice(daemon, task) is None


@pytest.mark.parametrize("jobs, declared", [(1, {"time_left_sec": 5}), (2, {})])
def test_nodes_that_have_left_count(daemon: Daemon, jobs: int, declared: dict[str, int]) -> None:
    task = submit(daemon)
    for number in range(jobs):
        assert advice(daemon, task) is None
        node = job(daemon, f"job-{number}", **declared)
        ok(node.result(node.lease_one(), status="handed_back"))
        ok(node.register(leaving=True))
    assert 0 < (advice(daemon, task) or 0) < FOR_TEN_MINUTES


def test_both_clients_name_it_while_the_task_runs(
        daemon: Daemon, programs: Any, tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    task = submit(daemon)
    node = job(daemon, "short", time_left_sec=600)
    lease = node.lease_one()
    vcp = Process(programs, "vcp", tmp_path / "logs")

    def have_warned() -> bool:
        ok(node.heartbeat([lease]))
        return (f"`vcp tasks retry {task} --checkpoint-gas {FOR_TEN_MINUTES}`" in vcp.log()
                and f"resume=True, checkpoint_gas={FOR_TEN_MINUTES}" in caplog.text)

    with Mesh(daemon.url, daemon.admin_token) as mesh, ThreadPoolExecutor() as pool:
        try:
            vcp.launch(["--server", daemon.url, "--token-file", daemon.token_file(),
                        "tasks", "wait", task])
            pool.submit(mesh.task(task).result)
            eventually(have_warned, "both warnings", 60)
        finally:
            daemon.admin.post(f"tasks/{task}/cancel")
            programs.end(vcp)
