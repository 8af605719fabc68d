# SPDX-License-Identifier: Apache-2.0
"""The host's matrix product: its C header, and the nodes that get the tasks that import it."""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from harness import modules, tasks
from harness.expect import ok
from harness.models import Job, model
from harness.node import FakeNode
from harness.programs import Daemon, NodeAgent, Programs
from harness.rest import Client
from harness.tools.packages import succeed

HERE = Path(__file__).resolve().parent
OLD_FEATURES = ["files", "output_files", "seed", "segments", "proved_calls"]
IMPORTER = modules.echo().replace("(module", """(module (import "vcp" "matrix_product"
  (func (param i32 i32 i32 i32 f64 i32 i32 i32 i32 i32 i32 f64 i32 i32 i32)))""")


@pytest.fixture(scope="module")
def blas(tmp_path_factory: pytest.TempPathFactory) -> Path:
    program = tmp_path_factory.mktemp("blas") / "blas.wasm"
    succeed("clang-19", "--target=wasm32-wasi", "-O1", "-Wall", "-Wextra", "-Werror",
            "-Wl,--strip-debug", "-I", HERE.parents[2] / "clients/c", HERE / "blas.c",
            "-o", program)
    return program


def test_the_wrappers_follow_blas_on_a_node_and_in_a_recheck(
        start_daemon: Callable[..., Daemon], start_node: Callable[..., NodeAgent],
        blas: Path) -> None:
    daemon = start_daemon()
    start_node(daemon)
    info = tasks.completed(daemon.submitter(), blas.read_bytes(), verification={"mode": "recheck"})
    assert info["result"]["output_text"] == "48 products agree\n"
    assert info["answers"][0]["judgement"] == "accepted"


@pytest.mark.parametrize("mistake, cause", [
    ("leading", "vcp_blas_lda_too_small"),
    ("transpose", "vcp_blas_unknown_layout_or_transpose"),
    ("null", "vcp_blas_null_pointer"),
    ("in-place", "overlaps A (2 x 2 at address"),
])
def test_a_wrong_call_traps_with_its_cause(programs: Programs, blas: Path, mistake: str,
                                           cause: str) -> None:
    run = programs.run("vcp", "run", blas, mistake)
    assert run.returncode != 0
    assert cause.encode() in run.stderr


class Team:
    """Two nodes without the feature, and the label that keeps other tests' tasks from them."""

    def __init__(self, make_node: Callable[..., FakeNode], name: str) -> None:
        self.make_node = make_node
        self.labels = {"team": name}
        self.old = [make_node(labels=self.labels, features=OLD_FEATURES) for _ in range(2)]

    def body(self, client: Client, size: int = 1, **changes: Any) -> Any:
        wanted = tasks.requirements(labels=self.labels, min_nodes=size)
        return tasks.body(tasks.upload(client, IMPORTER), requirements=wanted, **changes)

    def expect_only_new_nodes_get_work(self, count: int = 1) -> None:
        # A gang is placed only on nodes that are waiting for work at the same time.
        with ThreadPoolExecutor() as pool:
            assert not any(pool.map(lambda node: node.lease(wait=count - 1), self.old))
            new = [self.make_node(labels=self.labels, features=[*OLD_FEATURES, "matrix_product"])
                   for _ in range(count)]
            assert all(pool.map(FakeNode.lease_one, new))


@pytest.fixture
def team(make_node: Callable[..., FakeNode], names: Callable[[str], str]) -> Team:
    return Team(make_node, names("team"))


@pytest.mark.parametrize("changes, nodes", [
    ({}, 1), ({"seed": 7}, 1), ({"segments": 2}, 1), ({"size": 2}, 2),
    ({"verification": {"mode": "recheck"}}, 1),
])
def test_a_task_waits_for_nodes_with_the_feature_and_says_so(
        client: Client, team: Team, changes: dict[str, Any], nodes: int) -> None:
    task = ok(client.post("tasks", json=team.body(client, **changes)), 201)
    explanation = ok(client.get(f"tasks/{task['task_id']}/explain"))["explanation"]
    assert explanation.endswith("2 of 2 are too old for tasks with matrix_product")
    team.expect_only_new_nodes_get_work(nodes)


def test_a_task_of_a_set_needs_the_feature(client: Client, team: Team) -> None:
    set_id = ok(client.post("sets", json={"tasks": 1}), 201)["set_id"]
    tasks.batch(client, tasks.lines(team.body(client, set_id=set_id)))
    team.expect_only_new_nodes_get_work()


def test_a_retried_task_needs_the_feature(client: Client, team: Team) -> None:
    path = "tasks/" + ok(client.post("tasks", json=team.body(client)), 201)["task_id"]
    ok(client.post(f"{path}/cancel"))
    ok(client.post(f"{path}/retry"), 201)
    team.expect_only_new_nodes_get_work()


def test_tasks_and_trainings_still_need_the_feature_after_a_restart(
        start_daemon: Callable[..., Daemon]) -> None:
    daemon = start_daemon()
    old = FakeNode(daemon, "old", features=OLD_FEATURES)
    module = tasks.upload(daemon.submitter(), IMPORTER)
    tasks.submit(daemon.submitter(), module)
    job = Job(daemon.submitter(), client={"module_id": module}, min_clients=1)
    daemon.crash()
    tasks.submit(daemon.submitter(), module)
    ok(job.seen_by(daemon.submitter()).put(model(w=[0, 0])), 201)
    assert old.lease() == []
    new = FakeNode(daemon, "new", features=["matrix_product"])
    assert sorted(bool(new.lease_one().get("fl")) for _ in range(3)) == [False, False, True]
