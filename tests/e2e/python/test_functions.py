# SPDX-License-Identifier: Apache-2.0
"""Python functions that run on nodes."""

import decimal
import hashlib
import importlib.util
import io
import math
from collections import Counter
from pathlib import Path

import pytest

import ambient_vcp
from ambient_vcp.interpreter import FILE, SHA256
from harness.tools.interpreters import python_interpreter

OUTSIDE = 3


@pytest.fixture(scope="session")
def interpreter():
    """None for the bundled interpreter, or a path if the local build differs from it."""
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
        """Uses a standard library module that is imported at the top of this file."""
        return [round(math.pi * r * r, digits) for r in radii]

    assert areas([1, 2]) == [3.14, 12.57] == areas.__wrapped__([1, 2])
    assert areas.submit([1], digits=0).result() == [3.0]


def test_recursion_through_c_code_reaches_the_usual_limit(mesh):
    @mesh.function
    def depth(levels):
        def descend(n):
            return n and 1 + sum(map(descend, [n - 1]))

        try:
            return descend(levels)
        except RecursionError:
            return "too deep"

    assert list(depth.map([950, 100_000])) == [950, "too deep"]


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
    with pytest.warns(ambient_vcp.MeshWarning, match="a tuple that arrives as list"):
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
    with pytest.raises(TypeError, match="argument of gives cannot be sent: builtins.set"):
        gives({1})


def test_equal_calls_give_equal_answers_on_all_nodes(mesh):
    @mesh.function(verification={"mode": "recheck"})
    def order():
        import random
        return [list({"some", "words", "in", "a", "set"}), random.random()]

    words, chance = order()
    assert sorted(words) == ["a", "in", "set", "some", "words"] and 0 <= chance < 1


@pytest.fixture
def load(tmp_path, monkeypatch):
    """Imports source code as a user's module, with `mesh` as one of its global names."""
    monkeypatch.syspath_prepend(tmp_path)

    def load(source, mesh=None):
        file = tmp_path / "users_module.py"
        file.write_text(source)
        spec = importlib.util.spec_from_file_location(file.stem, file)
        module = importlib.util.module_from_spec(spec)
        module.mesh = mesh
        spec.loader.exec_module(module)
        return module

    return load


SAME_MEANING = {
    "an import hides a built-in": "from math import pow\ndef f(): return repr(pow(2, 3))",
    "an import with another name": "from cmath import sqrt as abs\ndef f(): return repr(abs(4))",
    "a submodule": "import urllib.parse\ndef f(): return urllib.parse.quote('a b')",
    "a built-in with two names": "def f(): return [IOError.__name__, repr(Ellipsis)]",
    "lines of text": """
def make():
    def f():
        return '''a
        b
   \x20
c\x0c\u2028'''
# a comment at the margin
    return f
f = make()""",
    "a decorator with def in its text": """
def note(text): return lambda function: function
@note('''
def f(): return 1
''')
def f(): return 2""",
    "defaults": """
import itertools, math
ticket = itertools.count(5)
def make(max):
    def f(a=next(ticket), b=max, /, c=(1, {2: 3}), *, d=math.sqrt, e=frozenset, g={7}):
        return repr([a, b, c, d(4), e(g)])
    return f
f = make(3)""",
    "recursion": "def f(n=5): return n and n + f(n - 1)",
    "a method named like a built-in": """
class Tools:
    @staticmethod
    def max(items=[1, 2]): return max(items)
f = Tools.max""",
    "the module's name": "def f(): return __name__",
    "a dataclass": """
import dataclasses
from typing import ClassVar
import pytest
def f(unused: pytest.Item = None):
    @dataclasses.dataclass
    class Point:
        count: ClassVar[int] = 0
        x: float = 1.0
    return repr([(field.name, field.type) for field in dataclasses.fields(Point)])""",
    "a class that reads a global": """
from math import pow
def f():
    class Tools:
        pow = pow
    return repr(Tools.pow(2, 3))""",
}


@pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
@pytest.mark.parametrize("case", SAME_MEANING)
def test_a_function_means_the_same_on_a_node(mesh, load, case):
    function = load(SAME_MEANING[case]).f
    assert mesh.function(function)() == function()


OTHER_MEANING = {
    "round, which is defined outside of it and hides the built-in": """
def round(x): return int(x + 0.5)
@mesh.function
def f(): return round(2.5)""",
    "max, which is defined outside": """
@mesh.function
def f(): return max == 5
max = 5""",
    "abs of _pytest": """
from pytest import approx as abs
@mesh.function
def f(): return abs(1)""",
    "min, which is defined outside": """
min = 0
@mesh.function
def f():
    global min
    min = str(min)
    return min""",
    "__doc__, which is defined outside": "'Text.'\n@mesh.function\ndef f(): return __doc__",
    "another decorator has replaced it": """
import functools
def g(): return 1
@mesh.function
@functools.wraps(g)
def f(): return 2""",
    "it uses g, which is defined outside": """
def g(n=1): return n and g(0)
f = mesh.function(g)
def g(n): return 7""",
    "is a generator or a coroutine": "@mesh.function\nasync def f(): yield 1",
}


@pytest.mark.parametrize("why", OTHER_MEANING)
def test_a_function_that_would_mean_something_else_is_refused(mesh, load, why):
    with pytest.raises(TypeError, match=why):
        load(OTHER_MEANING[why], mesh).f()


def test_names_are_looked_up_when_the_function_is_called(mesh, load):
    module = load("@mesh.function\ndef f(): return repr(pow(2, 3))\nfrom math import pow", mesh)
    assert module.f() == "8.0"


@pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
def test_a_decorated_function_can_call_itself(mesh, load):
    assert load("@mesh.function\ndef f(n): return n and n + f(n - 1)", mesh).f(3) == 6


def test_an_edited_file_is_refused(mesh, load):
    module = load("def f(): return 1\n")
    Path(module.__file__).write_text("def f(): return 22\n")
    with pytest.raises(TypeError, match="users_module.py has changed since it was loaded"):
        mesh.function(module.f)


def test_a_file_with_the_name_of_a_standard_module_is_refused(mesh, load, tmp_path):
    (tmp_path / "tabnanny.py").write_text("RATE = 1")
    with pytest.raises(TypeError, match="tabnanny.py, where nodes have tabnanny of the standard"):
        load("@mesh.function\ndef f():\n import tabnanny\n return tabnanny.RATE", mesh)


def test_the_open_of_a_notebook_counts_as_the_built_in(mesh, load):
    module = load("def f(): return open('a').read()")
    module.open = eval("lambda file: None", {"__name__": "IPython.core.interactiveshell"})
    assert mesh.function(files={"a": b"read"})(module.f)() == "read"


@pytest.mark.parametrize("source, why", [
    ("import datetime\ndef f(day=datetime.date.today()): pass", "evaluates datetime.date.today"),
    ("def f():\n global total\n total = 1", "sets the global total on the node only"),
    ("def f(): return eval('round(2.5)')", "uses eval"),
    ("import decimal\ndecimal.getcontext().prec = 50\ndef f(): decimal.Decimal", "decimal context"),
], ids=["default", "global", "eval", "decimal"])
def test_what_may_differ_on_a_node_gets_a_warning(mesh, load, source, why):
    with decimal.localcontext(), pytest.warns(ambient_vcp.MeshWarning, match=why):
        mesh.function(load(source).f)


@pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
def test_arguments_arrive_as_they_are(mesh):
    @mesh.function
    def shows(value, rows, large):
        rows[0].append(1)
        return [repr(value), rows, large + 1]

    value = [{1: "a", "1": "b", None: (1, [2]), (3, b"4"): -0.0, 2.5: math.inf, False: 0},
             {"__bytes__": "YQ=="}, {"__tuple__": [1]}, bytearray(b"a"), math.nan, 2**64, "\ud800"]
    assert shows(value, [[]] * 2, 10**5000) == [repr(value), [[1], [1]], 10**5000 + 1]


def test_a_subclass_arrives_as_its_base_with_a_warning(mesh):
    @mesh.function
    def kind(value):
        return type(value).__name__

    with pytest.warns(ambient_vcp.MeshWarning, match="contains a Counter that arrives as dict"):
        assert kind(Counter("aa")) == "dict"
    endless = []
    endless.append(endless)
    with pytest.raises(TypeError, match="a list contains itself"):
        kind(endless)


@pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
def test_results_keep_their_keys_if_exact_and_lose_no_entry_otherwise(mesh):
    def same(value):
        return value

    with pytest.warns(ambient_vcp.MeshWarning, match="key of type int that arrives as str.*exact"):
        assert mesh.function(same)({1: 2, None: 3}) == {"1": 2, "null": 3}
    with pytest.raises(ambient_vcp.TaskFailed, match="the key '1' needs .*exact=True"):
        mesh.function(same)({1: "a", "1": "b"})
    value = {1: (2, 3), "1": {(4, 5): bytearray(b"6")}}
    assert repr(mesh.function(exact=True)(same)(value)) == repr(value)
    assert mesh.function(same)({"__bytes__": "YQ=="}) == {"__bytes__": "YQ=="}


def test_an_exit_without_a_result_is_a_failure(mesh):
    @mesh.function
    def leaves():
        raise SystemExit(0)

    with pytest.raises(ambient_vcp.TaskFailed, match="SystemExit: 0"):
        leaves()


def test_the_traceback_survives_a_long_log(mesh):
    @mesh.function
    def chatters():
        print("one more step\n" * 10_000)
        raise ValueError("the matrix is singular")

    with pytest.raises(ambient_vcp.TaskFailed) as failure:
        chatters()
    assert str(failure.value).endswith("ValueError: the matrix is singular")
    assert " bytes omitted ...]\n" in str(failure.value)
    assert " bytes omitted ...]\n" in "".join(mesh.log(failure.value.task.id))


def test_every_call_gets_files_that_can_be_read_only_once(mesh):
    @mesh.function(files=(pair for pair in [("a", io.BytesIO(b"content"))]))
    def reads():
        return open("a").read()

    assert [reads(), reads()] == ["content", "content"]


def test_a_map_warns_of_what_it_does_not_pass_on(mesh):
    @mesh.function
    def add(a, b, progress=0):
        return a + b

    with pytest.warns(ambient_vcp.MeshWarning, match="the rest of iterable 2 is not run"):
        assert list(add.map([1], [2, 3])) == [3]
    with pytest.warns(ambient_vcp.MeshWarning, match="progress bar"):
        add.map([], [], progress=False)


def test_a_call_has_a_receipt(mesh):
    @mesh.function
    def double(n):
        return 2 * n

    call = double.submit(21)
    assert (mesh.receipt(call).check().not_compared, call.result()) == (("owner",), 42)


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
    (closure(None), "it uses inside from the enclosing function; pass that as an argument"),
    (uses_a_global, "it uses OUTSIDE, which is defined outside of it"),
    (uses_a_neighbour, "it uses uses_a_global, which is defined outside of it"),
    (uses_a_package, "it uses pytest, and nodes have the standard library only"),
    (yields, "is a generator or a coroutine"),
    (waits, "is a generator or a coroutine"),
    (lambda: 1, "only functions defined with def"),
    (len, "only functions defined with def"),
], ids=lambda value: getattr(value, "__name__", ""))
def test_what_cannot_travel_is_refused_at_once(function, why):
    mesh = ambient_vcp.Mesh("http://127.0.0.1:1")
    with pytest.raises(TypeError, match=f"cannot be sent: .*{why}"):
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
    written = {file.name: file.read_text() for file in (tmp_path / "results").glob("[!.]*")}
    assert written == {"2025.txt": "2035", "2026.txt": "2036"}
