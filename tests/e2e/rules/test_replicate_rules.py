# SPDX-License-Identifier: Apache-2.0
"""The warning about replicates that all return the same result."""

from pathlib import Path
from typing import Any

import pytest
from both_clients import Client, write

from ambient_vcp import Mesh, MeshWarning
from ambient_vcp.tasks import replicates
from harness import modules

EQUAL = "returned the same result"
SEEDED_FROM_TIME = modules.solver(1)

# each row's combination and result, where "-" fails; a message
ROWS = [
    ("a1 a1 a1", "all 3 replicates of task "),
    ("a1 a1 a2", ""),
    ("a1 b1 c1", ""),
    ("a1 a1 b2 b2", "equal in 2 of 2 combinations"),
    ("a1 b2 a3 b2", "equal in 1 of 2 combinations"),
    ("a1 a2 b1 b2", ""),
    ("a1 a- a1", "all 2 replicates of task "),
]


@pytest.mark.parametrize("place", [None, "out/x"])
@pytest.mark.parametrize(("rows", "message"), ROWS)
def test_results_that_are_fetched_later(
    either: Client, rows: str, message: str, place: str | None
) -> None:
    mesh = either.mesh
    made = mesh.request("POST", "/sets", json={"tasks": len(rows.split())}).json()["set_id"]
    for run, row in enumerate(rows.split()):
        mesh.submit(
            modules.reading("in", to=place and f"{place}{run}").encode(),
            files={"misnamed" if row[1] == "-" else "in": row[1]},
            limits={"files_bytes": 100},
            parameters={"p": row[0], "run": str(run)},
            set_id=made,
        )
    mesh.sets.wait(made)
    either.run(["sets", "output", made], lambda: list(mesh.sets.tasks(made)))
    either.check(either.has_failed, False, message)


@pytest.mark.parametrize("running_clock", [False, True])
@pytest.mark.parametrize(
    ("name", "setting"), [("run", "count = 3"), ("rep", "[parameters]\nrep = [0, 1, 2]")]
)
def test_a_running_clock_is_the_remedy(
    either: Client, name: str, setting: str, running_clock: bool
) -> None:
    write({"p.wat": SEEDED_FROM_TIME, "s.toml": f'program = "p.wat"\n{setting}'})
    sets = either.mesh.sets
    if either.name == "vcp":
        flags = ["--success-codes=10", "--out=out", *["--running-clock"] * running_clock]
        either.said = either.vcp("sets", "submit", "s.toml", *flags, cwd=Path.cwd()).stderr.decode()
        assert Path("out/2").exists()
    else:
        with pytest.warns(MeshWarning, match="unused parameters"):
            made = sets.sweep(
                "p.wat",
                parameters={name: range(3)},
                success_codes=[10],
                running_clock=running_clock,
            )
        either.run([], lambda: list(sets.tasks(sets.wait(made.id).id)))
    assert not either.has_failed
    assert either.said.count(EQUAL) == int(not running_clock)
    assert ("--running-clock" in either.said) != running_clock


@pytest.mark.parametrize("count", [1, 2])
def test_two_targets_do_not_count_a_result_twice(
    vcp: Any, real_node: object, tmp_path: Path, count: int
) -> None:
    settings = f'program = "p.wat"\nargv = ["{{run}}"]\ncount = {count}\nout = "out"'
    write({"p.wat": modules.printing("1"), "s.toml": settings}, str(tmp_path))
    ran = vcp("sets", "submit", "s.toml", "--csv=r.csv", cwd=tmp_path)
    assert (ran.returncode, ran.stderr.decode().count(EQUAL)) == (0, count - 1)


@pytest.mark.parametrize("form", ["map", "submit_all", "set"])
@pytest.mark.parametrize(
    ("inputs", "warns"), [("aaa", True), ("abab", True), ("abc", False), ("abca", False)]
)
def test_python_knows_replicates_by_their_input(
    mesh: Mesh, recwarn: pytest.WarningsRecorder, form: str, inputs: str, warns: bool
) -> None:
    program = modules.printing("1").encode()
    if form == "map":
        list(mesh.map(program, inputs=list(inputs)))
    elif form == "submit_all":
        for task in mesh.submit_all(program, inputs=list(inputs)):
            task.result()
    else:
        mesh.sets.table(mesh.sets.submit(program, inputs=list(inputs)).id)
    assert sum(EQUAL in str(it.message) for it in recwarn) == int(warns)


def test_forgotten_combinations_still_count(mesh: Mesh, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(replicates, "MAX_OPEN_COMBINATIONS", 2)
    with pytest.warns(MeshWarning, match="equal in 3 of 3 combinations"):
        mesh.sets.table(mesh.sets.submit(modules.echo().encode(), inputs=list("aabbcc")).id)
