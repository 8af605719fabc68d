# SPDX-License-Identifier: Apache-2.0
"""The coordinator runs completed tasks again on request, and blames only the nodes that lied."""

import json
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from harness import modules, tasks
from harness.expect import b64, invalid, ok, problem
from harness.fakes.desk import Desk, advised, only_warning
from harness.node import FakeNode
from harness.stretches import program as stretches
from harness.stretches.relay import ReportRelay
from harness.wait import eventually

Json = dict[str, Any]
FEATURES = ["files", "output_files", "seed", "segments"]
TRUE = modules.printing("true")
WRONG, UNFINISHED = 4, 3


class Mesh(Desk):
    def played(self, name: str = "liar", **options: Any) -> FakeNode:
        return FakeNode(self.daemon, name, features=FEATURES, **options)

    def get(self, path: str) -> Json:
        return dict(ok(self.daemon.admin.get(path)))

    def answered(self, node: FakeNode, *outputs: str, source: str = TRUE) -> str:
        """Returns a sweep whose rows the node has answered like this."""
        sweep = self.sweep(source, f"count = {len(outputs)}")
        for output in outputs:
            ok(node.result(node.lease_one(), output.encode()))
        return sweep

    def check(self, *arguments: object, status: int = 0) -> Json:
        kind, *rest = arguments
        return dict(json.loads(self.run(kind, "check", *rest, "--json", status=status)[0]))

    def suspect(self, sweep: str) -> int:
        return int(self.get(f"sets/{sweep}").get("suspect", 0))

    def disputed(self, name: str = "liar") -> int:
        return int(self.get(f"nodes/{name}")["disputed"])


@pytest.fixture
def mesh(start_daemon: Any, tmp_path: Path) -> Mesh:
    return Mesh(start_daemon(), tmp_path)


def test_a_difference_catches_the_node_once_and_names_the_repair(
    mesh: Mesh, start_node: Any
) -> None:
    sweep = mesh.answered(mesh.played(), "false", "true", "false", "true")
    first = mesh.get(f"sets/{sweep}/tasks")["items"][0]
    receipt = mesh.get(f"tasks/{first['task_id']}/receipt")["receipt"]
    report, said = mesh.run("sets", "check", sweep, "--index", "0-2", status=WRONG)
    assert "2 of 3 checked rows are wrong" in report and "Caught: liar" in report
    assert mesh.disputed() == 1
    assert mesh.suspect(sweep) == 3, "the confirmed row is not suspect"
    assert "the result is wrong" in mesh.run("tasks", "timeline", first["task_id"])[0]
    assert mesh.get(f"tasks/{first['task_id']}/receipt")["receipt"] == receipt
    assert mesh.get(f"tasks/{first['task_id']}")["verification_level"] == "unchecked"

    mesh.daemon.crash()
    again = mesh.check("sets", sweep, status=WRONG)
    assert (again["known_wrong"], again["known_right"], again["drawn"]) == (2, 1, 1)
    mesh.run("nodes", "drain", "liar")
    start_node(mesh.daemon)
    [repair] = advised(only_warning(said))
    assert "--dependents" in repair
    mesh.run(*repair)
    assert mesh.run("sets", "output", sweep)[0] == "true\n" * 4
    assert mesh.suspect(sweep) == 0
    assert mesh.check("sets", sweep)["drawn"] == 0
    said = mesh.run("tasks", "check", first["task_id"], "--repair", status=WRONG)[1]
    assert mesh.get(f"sets/{sweep}/tasks")["items"][0]["task_id"] in only_warning(said)


def test_samples_are_random_and_never_repeat_a_row(mesh: Mesh) -> None:
    sweep = mesh.answered(mesh.played(), *["true"] * 60)
    report = mesh.run("sets", "check", sweep, "--sample", 20)[0]
    assert "20 of 60 rows are right, so with 95 % confidence fewer than 12 % are wrong" in report
    rows = list(mesh.daemon.admin.items(f"sets/{sweep}/tasks"))
    checked = ["later_check" in mesh.get(f"tasks/{row['task_id']}/timeline") for row in rows]
    assert checked.count(True) == 20 and not all(checked[:20])
    assert mesh.check("sets", sweep, "--sample", 50)["drawn"] == 40


def test_the_rows_of_one_node_can_be_checked_and_repaired(mesh: Mesh, start_node: Any) -> None:
    liar, other = mesh.played(), mesh.played("other")
    sweep = mesh.sweep(TRUE, "count = 3")
    for node, output in (liar, b"false"), (other, b"true"), (other, b"true"):
        ok(node.result(node.lease_one(), output))
    assert mesh.check("sets", sweep, "--node", "other")["right"] == 2
    invalid(mesh.daemon.admin.post(f"sets/{sweep}/check", json={"node_id": "nobody"}), "/node_id")
    invalid(mesh.daemon.admin.post(f"sets/{sweep}/check", json={"indexes": [3]}), "/indexes")
    problem(mesh.daemon.submitter("bob").post(f"sets/{sweep}/check"), 404)
    start_node(mesh.daemon)
    assert mesh.check("sets", sweep, "--repair")["wrong"] == 1
    assert mesh.run("sets", "output", sweep)[0] == "true\n" * 3


def test_a_run_that_cannot_finish_blames_nobody_and_survives_a_crash(mesh: Mesh) -> None:
    sweep = mesh.answered(mesh.played(), "x", "x", source=modules.counting())
    route = f"sets/{sweep}/check"
    begun = ok(mesh.daemon.admin.post(route, json={"sample": 1}))
    mesh.daemon.crash()
    assert ok(mesh.daemon.admin.post(route, json={"sample": 1})) == begun
    problem(mesh.daemon.admin.post(route), 409)
    assert mesh.check("sets", sweep, "--cancel", status=UNFINISHED)["verdict"] == "unfinished"

    module = mesh.get(f"sets/{sweep}/tasks")["items"][0]["module_id"]
    task = mesh.get(f"sets/{sweep}/tasks")["items"][0]["task_id"]
    waiting = mesh.start("tasks", "check", task)
    eventually(lambda: mesh.daemon.admin.get(f"tasks/{task}/check").status == 200, "it has begun")
    mesh.run("tasks", "check", task, "--cancel", status=UNFINISHED)
    assert waiting.wait() == UNFINISHED
    mesh.run("modules", "rm", module)
    mesh.daemon.restart()
    assert mesh.check("sets", sweep, status=UNFINISHED)["not_compared"] == 2
    assert mesh.disputed() == 0


def test_a_node_that_has_left_is_caught_but_not_a_later_one_of_its_name(mesh: Mesh) -> None:
    sweeps = []
    for output in "true", "false", "true", "true":
        mesh.daemon.admin.delete("nodes/liar")
        sweeps.append(mesh.answered(mesh.played(), output, output))
    mesh.check("sets", sweeps[1], "--index", 0, status=WRONG)
    for _ in range(2):
        assert [mesh.suspect(sweep) for sweep in sweeps] == [0, 2, 0, 0]
        assert mesh.get("nodes/liar")["probation_left"] == 0
        mesh.daemon.restart()


def test_an_administrator_distrusts_a_node_also_after_it_has_left(mesh: Mesh) -> None:
    gone = mesh.answered(mesh.played("gpu1"), "true")
    here = mesh.answered(mesh.played("gpu10"), "true")
    mesh.run("nodes", "rm", "gpu1")
    problem(mesh.daemon.submitter().post("nodes/gpu10/distrust"), 403)
    assert "--yes" in mesh.run("nodes", "distrust", "gpu1", status=1)[1]
    assert "which has left" in mesh.run("nodes", "distrust", "gpu1", "--yes")[0]
    assert (mesh.suspect(gone), mesh.suspect(here)) == (1, 0)
    for _ in range(2):
        mesh.run("nodes", "distrust", "gpu10", "--yes")
    assert (mesh.suspect(here), mesh.disputed("gpu10")) == (1, 1)


def test_earlier_nodes_of_a_name_are_distrusted_only_on_request(mesh: Mesh) -> None:
    sweeps = []
    for _ in range(3):
        mesh.daemon.admin.delete("nodes/liar")
        sweeps.append(mesh.answered(mesh.played(), "true"))
    [command] = advised(only_warning(mesh.run("nodes", "distrust", "liar", "--yes")[1]))
    assert [mesh.suspect(sweep) for sweep in sweeps] == [0, 0, 1]
    assert mesh.run(*command, "--yes")[1] == ""
    assert [mesh.suspect(sweep) for sweep in sweeps] == [1, 1, 1]


def test_a_retry_does_not_take_the_word_of_a_node_that_has_served_its_probation(mesh: Mesh) -> None:
    liar, admin = mesh.played(), mesh.daemon.admin
    module = tasks.upload(admin, TRUE)
    ok(liar.result(lease := liar.leased(admin, module_id=module), b"false"))
    mesh.run("nodes", "distrust", "liar", "--yes")
    gas = 1  # The first recheck tells the true amount, without which no result counts.
    for _ in range(mesh.get("nodes/liar")["probation_left"] + 1):
        served = liar.leased(admin, module_id=module, verification={"mode": "recheck"})
        ok(liar.result(served, b"true", gas_used=gas))
        gas = mesh.get(f"tasks/{served['task_id']}?wait=20")["result"]["gas_used"]
    assert mesh.get("nodes/liar")["probation_left"] == 0
    retry = ok(admin.post(f"tasks/{lease['task_id']}/retry"), 201)["task_id"]
    ok(liar.result(liar.lease_one(), b"false"))
    eventually(lambda: mesh.disputed() == 2, "the coordinator's own run")
    assert mesh.get(f"tasks/{retry}")["status"] != "completed"


def test_a_set_that_has_not_ended_does_not_pass(mesh: Mesh) -> None:
    node, sweep = mesh.played(), mesh.sweep(TRUE, "count = 2")
    ok(node.result(node.lease_one(), b"true"))
    assert "1 further row has not ended" in mesh.run("sets", "check", sweep, status=UNFINISHED)[0]


def test_random_numbers_without_a_seed_frame_nobody(mesh: Mesh, start_node: Any) -> None:
    start_node(mesh.daemon)
    source = modules.clock_and_random()
    file = mesh.sweep_file(source, 'argv = ["{n}"]\n[parameters]\nn = [1, 2]')
    sweeps = []
    for flags in (), ("--reuse",), ("--reuse",):
        sweeps.append(mesh.run("sets", "submit", file, "--no-wait", *flags)[0].strip())
        mesh.run("sets", "wait", sweeps[-1])
    assert mesh.get(f"sets/{sweeps[1]}/tasks")["items"][0]["reused_from"]
    assert [mesh.check("sets", sweep)["right"] for sweep in sweeps[:2]] == [2, 2]
    mesh.run("sets", "rm", sweeps[0])
    assert mesh.check("sets", sweeps[2], status=UNFINISHED)["not_compared"] == 2
    assert mesh.disputed("agent-1") == 0


def test_gangs_and_later_stages_are_checked(mesh: Mesh, start_node: Any) -> None:
    for name in "a", "b":
        start_node(mesh.daemon, node_id=name)
    gang = tasks.completed(mesh.daemon.admin, modules.clock_and_random(),
                           requirements=tasks.requirements(min_nodes=2))
    assert mesh.run("tasks", "check", gang["task_id"]) == ("The result is right.\n", "")
    first = mesh.sweep(modules.writing("x"), "count = 2\nout_mb = 1")
    last = mesh.sweep(modules.reading("in"), f'count = 2\nfile_from = ["in={first}/{{index}}/x"]')
    mesh.run("sets", "wait", last)
    [earlier] = advised(mesh.run("sets", "check", last)[0])
    assert mesh.run(*earlier)[0] == "All 2 rows are right.\n"
    mesh.run("sets", "rm", first)
    assert f"{first} has been deleted" in mesh.run("sets", "check", last)[0]


@pytest.mark.parametrize("lies", [False, True])
def test_a_task_with_checkpoints_runs_from_its_beginning(
    mesh: Mesh, start_node: Any, lies: bool
) -> None:
    def falsify_ending(report: Json, _: bytes) -> bool:
        if lies and report["status"] == "ok":
            report["output"] = b64(b"false")
        return True

    with ReportRelay(mesh.daemon, falsify_ending) as relay:
        start_node(mesh.daemon, url=relay.url)
        # That is more gas than the coordinator runs in one step.
        source = stretches.program(200)
        task = tasks.submit(mesh.daemon.admin, tasks.upload(mesh.daemon.admin, source),
                            limits=stretches.LIMITS, requirements={},
                            checkpoint_gas=40 * stretches.INTERVAL)["task_id"]
        stretches.completed(mesh.daemon.admin, task)
    mesh.check("tasks", task, status=WRONG if lies else 0)
    assert mesh.disputed("agent-1") == lies


def test_a_false_state_blames_its_segment_and_not_the_node_that_continued(
    mesh: Mesh, start_node: Any
) -> None:
    source = modules.counting_in_state(5)
    liar = mesh.played()
    spoilt = mesh.submit(source, "--segments", 9)
    report = liar.result_body(liar.lease_one(), status="exit_code", exit_code=75, clock_ns=0,
                              files=[{"path": "n", "size": 1}])
    ok(liar.client.send("POST", f"tasks/{spoilt}/result/files", "application/octet-stream",
                        json.dumps(report).encode() + b"\n\3"))
    start_node(mesh.daemon)
    sound = mesh.submit(source, "--segments", 9)
    for run in spoilt, sound:
        mesh.run("tasks", "wait", run)
    assert mesh.check("tasks", sound)["right"] == 1
    [finding] = mesh.check("tasks", spoilt, status=WRONG)["findings"]
    assert finding["nodes"] == ["liar"] and "segment" in finding["detail"]
    assert mesh.disputed("agent-1") == 0


@pytest.mark.parametrize(("seed", "owner", "is_refuted"),
                         [(7, "ann", True), (8, "ann", False), (7, "bob", False)])
def test_a_recheck_refutes_the_same_seeded_task_of_the_same_owner(
    mesh: Mesh, start_node: Any, seed: int, owner: str, is_refuted: bool
) -> None:
    liar, ann = mesh.played(), mesh.daemon.submitter("ann")
    earlier = tasks.submit(ann, tasks.upload(ann, TRUE), seed=7)["task_id"]
    ok(liar.result(liar.lease_one(), b"false"))
    start_node(mesh.daemon)
    tasks.completed(mesh.daemon.submitter(owner), TRUE, seed=seed, verification={"mode": "recheck"})
    assert mesh.get(f"tasks/{earlier}").get("suspect", False) == is_refuted
    assert mesh.disputed() == is_refuted


def test_the_coordinator_settles_a_quorum_of_two_nodes(mesh: Mesh) -> None:
    task = mesh.submit(TRUE, "--verify", "quorum")
    for name, output in ("sound", b"true"), ("liar", b"false"):
        node = mesh.played(name)
        ok(node.result(node.lease_one(), output))
    assert mesh.run("tasks", "wait", task)[0] == "true"
    assert (mesh.disputed("sound"), mesh.disputed("liar")) == (0, 1)


def test_a_quorum_that_waits_for_a_third_node_says_that_its_answers_differ(mesh: Mesh) -> None:
    mesh.played("third")
    task = mesh.submit(TRUE, "--verify", "quorum")
    for name, output in ("sound", b"true"), ("liar", b"false"):
        node = mesh.played(name)
        ok(node.result(node.lease_one(), output))
    assert "its answers differ" in mesh.run("tasks", "explain", task)[0]


def test_the_coordinator_settles_one_rank_of_a_gang(mesh: Mesh) -> None:
    nodes = [mesh.played(f"n{number}") for number in range(4)]
    task = mesh.submit(TRUE, "--verify", "quorum", "--nodes", 2)
    with ThreadPoolExecutor(len(nodes)) as pool:
        leases = list(pool.map(FakeNode.lease_one, nodes))
    for node, lease in zip(nodes, leases, strict=True):
        ok(node.result(lease, b"false" if node is nodes[0] else b"true", rank=lease["rank"]))
    assert mesh.run("tasks", "wait", task, "--timeout", 60)[0] == "truetrue"
    assert [mesh.disputed(node.node_id) for node in nodes] == [1, 0, 0, 0]
