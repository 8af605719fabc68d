# SPDX-License-Identifier: Apache-2.0
"""Calls are tagged with their function and their job, and scripts see no change."""

from collections.abc import Iterator
from functools import partial
from typing import Any

import pytest

from ambient_vcp import Mesh, Pool
from ambient_vcp.tasks.titles import title_of
from harness.calls.joblib_package import import_joblib
from harness.tools.interpreters import python_interpreter


@pytest.fixture(scope="module")
def mesh(server: Any, real_node: Any) -> Iterator[Mesh]:
    with Mesh(server.url, server.token("submitter"), ca_file=server.ca_file,
              python=python_interpreter()) as mesh:
        yield mesh


def scale(x: int, factor: int = 2) -> int:
    return x * factor


def shift(x: int) -> int:
    return x + 1


def titles(mesh: Mesh, name: str) -> list[tuple[str, str]]:
    """Returns the function and the job of the tasks with a name, oldest first."""
    tags = [task.data.get("tags", {}) for task in mesh.tasks(name=name)][::-1]
    return [(it.get("vcp.function", ""), it.get("vcp.job", "")) for it in tags]


def test_each_map_is_a_job_and_a_single_call_is_none(mesh: Mesh) -> None:
    function = mesh.function(name="maps", tags={"run": "7"})(scale)
    assert [function(1), *function.map([1, 2]), *function.map([3])] == [2, 2, 4, 6]
    single, first, second, other = titles(mesh, "maps")
    assert single == ("scale", "") and first == second != other
    assert first[0] == "scale" and first[1].startswith("map ")
    found = mesh.tasks(tags={"vcp.job": first[1]})
    assert [(task.name, task.tags) for task in found] == [("maps", {"run": "7"})] * 2


@pytest.mark.parametrize("kind", ["pool", "executor", "loop"])
def test_workers_are_one_job_with_several_functions(
    mesh: Mesh, kind: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    functions = partial(scale, factor=3), partial(shift)
    if kind == "loop":
        joblib = import_joblib(monkeypatch)
        loop = joblib.Parallel(2, backend="vcp", batch_size=1, mesh=mesh, name=kind)
        results = loop(joblib.delayed(it)(1) for it in functions)
    elif kind == "pool":
        with Pool(mesh=mesh, name=kind) as pool:
            results = [pool.apply(functions[0], [1]), *pool.map(functions[1], [1])]
    else:
        with mesh.executor(name=kind) as executor:
            results = [executor.submit(it, 1).result() for it in functions]
    (first, job), second = sorted(titles(mesh, kind))
    assert (results, first, second) == ([3, 2], "scale", ("shift", job))
    assert job.startswith(f"{kind} ")


@pytest.mark.parametrize("count, title", [(15, "scale"), (16, "")])
def test_the_tags_of_the_user_come_first(mesh: Mesh, count: int, title: str) -> None:
    tags = {f"k{i}": "v" for i in range(count)}
    assert list(mesh.function(name=f"full {count}", tags=tags)(scale).map([1])) == [2]
    assert titles(mesh, f"full {count}") == [(title, "")]
    assert len(tags) == count


def test_a_reusable_call_has_no_tags(mesh: Mesh) -> None:
    assert list(mesh.function(name="reusable", reuse=True, seed=1)(scale).map([1])) == [2]
    assert titles(mesh, "reusable") == [("", "")]


def test_any_name_gives_a_valid_tag(mesh: Mesh) -> None:
    function = partial(scale)
    vars(function)["__name__"] = "a\n" + "é" * 100
    assert mesh.function(function)(1) == 2
    assert title_of(function) == "a" + "é" * 63
