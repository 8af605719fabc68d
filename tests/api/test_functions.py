# SPDX-License-Identifier: Apache-2.0
"""Python functions that run on nodes."""

import hashlib
import math
from collections import Counter

import pytest

import ambient_vcp
from ambient_vcp.interpreter import FILE, SHA256
from harness.interpreters import python_interpreter

OUTSIDE = 3


@pytest.fixture(scope="session")
def interpreter():
    """None for the package's own; a file if other tools have built another one here."""
    built = python_interpreter()
    return None if hashlib.sha256(built.read_bytes()).hexdigest() == SHA256 else built


@pytest.fixture(scope="module")
def mesh(server, real_node, interpreter):
    with ambient_vcp.Mesh(server.url, server.token("submitter"), ca_file=server.ca_file,
                          python=interpreter) as mesh:
        yield mesh


def test_a_function_runs_on_nodes(mesh):
    @mesh.function
    def areas(radii: "list[float]", *, digits=2) -> "list[float]":
        """What it uses of the standard library is imported in this file."""
        return [round(math.pi * r * r, digits) for r in radii]

    assert areas([1, 2]) == [3.14, 12.57] == areas.__wrapped__([1, 2])
    assert areas.submit([1], digits=0).result() == [3.0]


def test_a_function_is_mapped(mesh):
    @mesh.function
    def most(text, number, least=0):
        return [[word, n] for word, n in Counter(text.split()).most_common(number) if n > least]

    assert list(most.map(["a b a", "c"], [1, 2], least=1)) == [[["a", 2]], []]


def test_values_are_json_and_bytes(mesh):
    @mesh.function
    def same(value):
        return value

    value = {"bytes": b"\0\xff", "list": [1, 2.5, None, True, "\u00e9"], "nested": {"x": [b""]}}
    assert same(value) == value
    assert math.isnan(same(math.nan))
    assert same((1, 2)) == [1, 2]
    assert same(b"x" * 200_000) == b"x" * 200_000


def test_what_is_printed_is_in_the_log(mesh):
    @mesh.function
    def speaks():
        print("aside")
        return "answer"

    task = speaks.submit()
    assert task.result() == "answer"
    assert task.info().log == "aside\n"


def test_an_exception_shows_its_line(mesh):
    @mesh.function
    def fails(n):
        return 1 / n  # here

    with pytest.raises(ambient_vcp.TaskFailed, match="ZeroDivisionError") as failure:
        fails(0)
    line = fails.__wrapped__.__code__.co_firstlineno + 2
    assert f'File "test_functions.py", line {line}, in fails\n    return 1 / n  # here' in (
        failure.value.log)
    assert "guest" not in failure.value.log


def test_a_result_that_cannot_travel_is_an_error(mesh):
    @mesh.function
    def gives(what):
        return {1} if what == "set" else object()

    with pytest.raises(ambient_vcp.TaskFailed, match="builtins.set is neither JSON nor bytes"):
        gives("set")
    with pytest.raises(TypeError, match="argument of gives cannot travel: builtins.set"):
        gives({1})


def test_equal_calls_give_equal_answers_on_all_nodes(mesh):
    @mesh.function(verification={"mode": "recheck"})
    def order():
        import random
        return [list({"some", "words", "in", "a", "set"}), random.random()]

    words, chance = order()
    assert sorted(words) == ["a", "in", "set", "some", "words"] and 0 <= chance < 1


def closure(mesh):
    inside = 1

    def uses_a_closure():
        return inside

    return uses_a_closure


def uses_a_global():
    return OUTSIDE


def uses_a_neighbour():
    return uses_a_global()


def uses_a_package():
    return pytest.approx(1)


def yields():
    yield 1


async def waits():
    pass


@pytest.mark.parametrize("function, why", [
    (closure(None), "it uses inside of the function around it; pass that as an argument"),
    (uses_a_global, "it uses OUTSIDE, which is defined outside of it"),
    (uses_a_neighbour, "it uses uses_a_global, which is defined outside of it"),
    (uses_a_package, "it uses pytest, and nodes have the standard library only"),
    (yields, "does not simply return"),
    (waits, "does not simply return"),
    (lambda: 1, "only functions made with def"),
    (len, "only functions made with def"),
], ids=lambda value: getattr(value, "__name__", ""))
def test_what_cannot_travel_is_refused_at_once(function, why):
    mesh = ambient_vcp.Mesh("http://127.0.0.1:1")
    with pytest.raises(TypeError, match=f"cannot travel: .*{why}"):
        mesh.function(function)
    mesh.close()


def test_a_script_runs_here_with_its_files(programs, interpreter, tmp_path):
    (tmp_path / "data").mkdir()
    for year in (2025, 2026):
        (tmp_path / "data" / f"{year}.csv").write_text(f"month,sales\n1,{year}\n2,10\n")
    (tmp_path / "sum.py").write_text("""
import csv, pathlib, sys
for file in sorted(pathlib.Path("data").iterdir()):
    total = sum(int(row["sales"]) for row in csv.DictReader(file.open()))
    pathlib.Path("/out", file.stem + sys.argv[1]).write_text(str(total))
    print(file.name)
""")
    done = programs.run("vcp", "run", interpreter or FILE, "sum.py", ".txt", "--file", "sum.py",
                        "--file", "data", "--out", "results", cwd=tmp_path, timeout=600)
    assert (done.returncode, done.stdout) == (0, b"2025.csv\n2026.csv\n"), done
    written = {file.name: file.read_text() for file in (tmp_path / "results").iterdir()}
    assert written == {"2025.txt": "2035", "2026.txt": "2036"}
