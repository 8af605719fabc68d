# SPDX-License-Identifier: Apache-2.0
"""Sweeps and pipelines in the Python package."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

import ambient_vcp
from ambient_vcp import Mesh
from harness import modules

ECHO = modules.echo().encode()
KEPT = {"files_bytes": 1 << 20}


@pytest.fixture
def mesh(server: Any, real_node: Any, names: Any) -> Iterator[Mesh]:
    token = server.token("submitter", names("sweeps"))
    with Mesh(server.url, token, ca_file=server.ca_file) as mesh:
        yield mesh


def outputs(mesh: Mesh, id: str) -> list[Any]:
    return [row["output"] for row in mesh.sets.table(id)]


def test_every_combination_becomes_a_row_with_its_json_members(mesh: Mesh) -> None:
    text = '{"a": {a:.1f}, "fit": {"label": "{label}", "error": NaN}}'
    sweep = mesh.sets.sweep(ECHO, input=text, parameters={"a": [1, 2], "label": "007"})
    first, second = mesh.sets.table(sweep.id[:18])
    assert " ".join(first) == "index a label status failure output output.a fit.label fit.error"
    assert (second["a"], second["output.a"], second["fit.label"]) == ("2", 2.0, "007")


def test_a_sweep_sends_its_script_and_the_files_of_each_task(
    mesh: Mesh, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    for name in ("fit.py", "north.csv", "south.csv"):
        Path(name).write_text(name[0])
    source, kind = modules.reading("fit.py", "in"), {"Content-Type": "text/wat"}
    mesh.request("POST", "/modules", params={"name": "reader"}, content=source, headers=kind)
    files = {"in": Path("{site}.csv")}
    rows = [{"site": "north"}, {"site": "south"}]
    sweep = mesh.sets.sweep("reader", "fit.py", files=files, parameters=rows)
    assert outputs(mesh, sweep.id) == ["fn", "fs"]
    with pytest.raises(FileNotFoundError, match=r"west\.csv"):
        mesh.sets.sweep("reader", "fit.py", files=files, parameters={"site": ["north", "west"]})
    assert len(mesh.sets.list()) == 1


@pytest.mark.parametrize("missing", [float("nan"), None])
def test_a_missing_value_gets_a_warning(mesh: Mesh, missing: object) -> None:
    with pytest.warns(ambient_vcp.MeshWarning, match="alpha is missing in task 1"):
        mesh.sets.sweep(ECHO, "{alpha}", parameters={"alpha": [1, missing]})


def test_a_set_reads_the_states_of_a_set_in_segments(mesh: Mesh) -> None:
    first = mesh.sets.submit(modules.counting_in_state(3).encode(), ["a", "b"], segments=4)
    files = [{"path": "in", "from": first.id, "from_path": "{index}/n"}]
    second = mesh.sets.submit(modules.reading("in").encode(), ["a", "b"], files=files)
    assert (outputs(mesh, second.id), outputs(mesh, first.id)) == (["\2"] * 2, ["\3"] * 2)
    for task in (*mesh.sets.tasks(first.id), *mesh.sets.tasks(second.id)):
        mesh.receipt(task).check()


def test_a_receipt_is_checked_against_a_short_id(mesh: Mesh) -> None:
    first = mesh.submit(modules.writing("x").encode(), limits=KEPT)
    assert mesh.task(first.id[:18]).result().text == "done"
    files = [{"path": "in", "from": first.id[:18], "from_path": "x"}]
    mesh.run(modules.reading("in").encode(), files=files).receipt.check()


def test_a_task_is_retried_alone_or_with_its_dependents(mesh: Mesh) -> None:
    first = mesh.submit(ECHO, requirements={"labels": {"placed": "never"}})
    second = mesh.submit(ECHO, after=[first.id])
    first.cancel()
    again = mesh.retry(first.id)
    stages = mesh.retry_with_dependents(first.id)
    assert list(stages) == [first.id, second.id] and stages[first.id] == again.id
    assert mesh.task(stages[second.id]).info().data["after"] == [again.id]
    again.cancel()
