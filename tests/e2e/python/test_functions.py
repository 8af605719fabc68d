# SPDX-License-Identifier: Apache-2.0
"""Python functions that run on nodes."""

import dataclasses
import datetime
import decimal
import enum
import functools
import hashlib
import importlib.util
import io
import math
import random
import re
import sys
import threading
from collections import Counter, defaultdict
from pathlib import Path
from typing import NamedTuple

import pytest

import ambient_vcp
from ambient_vcp.calls.runtime import arguments
from ambient_vcp.interpreter import FILE, SHA256
from harness.calls.scripts import run_script
from harness.calls.sources import OTHER_MEANING, SAME_MEANING
from harness.node import FakeNode
from harness.tools.interpreters import python_interpreter

LOCK = threading.Lock()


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
    def areas(radii: "list[float]", *, digits=2) -> "list[float]":  # noqa: UP037
        """Uses a standard library module that is imported at the top of this file."""
        return [round(math.pi * r * r, digits) for r in radii]

    assert areas([1, 2]) == [3.14, 12.57] == areas.__wrapped__([1, 2])
    assert areas.submit([1], digits=0).result() == [3.0]


def test_a_call_without_files_runs_on_nodes(server, real_node, interpreter, names):
    def pick(at, *, text):
        return text[at], math.floor(2.5), datetime.date(2026, 1, 2)

    text = "abc" * 2000  # large enough to be shared
    old = FakeNode(server, names("old"))  # It never asks for work, so the real node runs the calls.
    try:
        with ambient_vcp.Mesh(server.url, server.token("submitter"), ca_file=server.ca_file,
                              python=interpreter) as mixed:
            function = mixed.function(exact=True)(pick)
            assert list(function.map([0, 1], text=text)) == [pick(at, text=text) for at in (0, 1)]
            task = function.submit(0, text="")
            with pytest.raises(ambient_vcp.TaskFailed, match="IndexError"):
                task.result()
            assert task.info().data["argv"] == arguments([], [], has_preamble=True)
    finally:
        server.admin.delete(f"nodes/{old.node_id}")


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
        class Inside:
            pass

        return Inside() if what == "instance" else iter([])

    with pytest.raises(ambient_vcp.TaskFailed, match="builtins.list_iterator cannot be returned"):
        gives("iterator")
    with pytest.raises(ambient_vcp.TaskFailed, match="Inside cannot be .*outside the function"):
        gives("instance")
    with pytest.raises(TypeError, match="argument of gives cannot be sent: a _thread.lock"):
        gives([LOCK])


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
        sys.modules[file.stem] = module
        spec.loader.exec_module(module)
        return module

    yield load
    for name, module in list(sys.modules.items()):
        if str(tmp_path) in str(vars(module).get("__spec__")):
            del sys.modules[name]


@pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
@pytest.mark.parametrize("case", SAME_MEANING)
def test_a_function_means_the_same_on_a_node(mesh, load, case):
    function = load(SAME_MEANING[case]).f
    assert mesh.function(function)() == function()


@pytest.mark.parametrize("why", OTHER_MEANING)
def test_a_function_that_would_mean_something_else_is_refused(mesh, load, why):
    with pytest.raises(TypeError, match=why):
        load(OTHER_MEANING[why], mesh).f()


@pytest.mark.parametrize("use", ["import compression", "frozendict()", "functools.Placeholder"])
def test_what_is_newer_than_any_interpreter_is_explained(mesh, load, use):
    with pytest.raises(ambient_vcp.TaskFailed, match="newer than Python 3.13") as failure:
        load(f"@mesh.function\ndef f():\n    import functools\n    {use}", mesh).f()
    assert "packages=" not in str(failure.value)


def test_a_function_may_be_typed_at_the_prompt(server, real_node, tmp_path):
    typed = "import ambient_vcp\nprint(ambient_vcp.Mesh().function(lambda x: x + 1)(6))\n"
    script = f"""import subprocess, sys
subprocess.run([sys.executable, "-iq"], input={typed!r}, text=True)"""
    assert run_script(server, tmp_path, script).stdout == "7\n"


def test_names_are_looked_up_when_the_function_is_called(mesh, load):
    module = load("@mesh.function\ndef f(): return repr(pow(2, 3))\nfrom math import pow", mesh)
    assert module.f() == "8.0"


@pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
def test_a_decorated_function_can_call_itself(mesh, load):
    assert load("@mesh.function\ndef f(n): return n and n + f(n - 1)", mesh).f(3) == 6


def test_each_call_sees_the_current_constants_and_other_functions_of_the_mesh(mesh, load):
    module = load("""
SCALE = [2]
@mesh.function
def scaled(x): return SCALE[0] * x
@mesh.function
def f(x): return scaled(x) + 1""", mesh)
    assert module.f(1) == 3
    module.SCALE[0] = 5
    assert module.f(1) == 6


def test_any_callable_can_be_sent(mesh):
    assert mesh.function(functools.partial(pow, 2))(5) == 32
    assert mesh.function(math.sqrt)(4) == 2
    assert list(mesh.function(lambda step: step(3)).map([abs, lambda x: -x])) == [3, -3]


LOCAL_MODULES = {
    "settings.py": "RATE = 1\nNAME = 'a'",
    "lab/__init__.py": "import threading\nLOCK = threading.Lock()",
    "lab/units.py": "print('importing')\nSCALE = 10\ndef scaled(x): return SCALE * x",
    "lab/model.py": """
import pytest, settings
SCALE = 1000
def unused(): return pytest
def predict(x):
    from .units import scaled
    return scaled(x) * settings.RATE + SCALE""",
}


@pytest.mark.parametrize("source", [
    "import lab.model\ndef f(): return lab.model.predict(2)",
    "from lab.model import predict\ndef f(): return predict(2)",
    "def f():\n import lab.model\n return lab.model.predict(2)",
    "def f():\n from lab import model as m\n return m.predict(2)",
    "def f(): return getattr(settings, 'RATE', 0) * 20 + 1000",
])
def test_the_used_parts_of_local_modules_travel_as_they_are_now(mesh, load, tmp_path, source):
    (tmp_path / "lab").mkdir()
    for name, text in LOCAL_MODULES.items():
        (tmp_path / name).write_text(text)
    call = mesh.function(load(f"import settings\nsettings.RATE = 3\n{source}").f).submit()
    assert (call.result(), call.info().log) == (1060, "")


def test_a_module_among_the_files_is_imported_on_the_node(mesh, load, tmp_path):
    (tmp_path / "given.py").write_text("PLACE = 'caller'")
    function = load("def f():\n import given\n return given.PLACE").f
    assert mesh.function(files={"given.py": b"PLACE = 'node'"})(function)() == "node"


def test_an_optional_import_that_nodes_lack_gets_a_warning(mesh, load):
    function = load("def f():\n try: import httpx\n except ImportError: return 'without'").f
    with pytest.warns(ambient_vcp.MeshWarning, match="f runs without httpx on nodes"):
        assert mesh.function(function)() == "without"


def test_a_traceback_shows_the_lines_of_helpers(mesh, load):
    module = load("class A:\n\n    def g(self):\n        return 1 / 0\ndef f(): A().g()")
    with pytest.raises(ambient_vcp.TaskFailed) as failure:
        mesh.function(module.f)()
    assert re.search(r'line 5, in f\n    def f.*"users_module.py", line 4, in g\n    return 1 / 0',
                     failure.value.log, re.DOTALL)


def test_large_constants_and_keywords_are_stored_once(mesh, load):
    function = load("TEXT = 'c' * 70_001\ndef f(i, **more): return [len(TEXT) + i, *more]").f
    known = {blob.id for blob in mesh.blobs.list()}
    remote = mesh.function(function)
    keywords = {"first": 1, "table": "k" * 90_001, "last": 2}
    assert list(remote.map(range(3), **keywords)) == [[70_001 + i, *keywords] for i in range(3)]
    assert remote(3, **keywords) == [70_004, *keywords]
    sizes = [blob.size for blob in mesh.blobs.list() if blob.id not in known]
    for least in (70_000, 90_000):
        assert sum(least < size < least + 2000 for size in sizes) == 1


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
    ("import threading\ndef f(lock=threading.Lock()): pass", "evaluates threading.Lock"),
    ("import random\nRNG = random.Random()\ndef f(): RNG.random()", "RNG, and draws the same"),
    ("def f():\n global total\n total = 1", "sets the global total on the node only"),
    ("def f(): return eval('round(2.5)')", "uses eval"),
    ("import decimal\ndecimal.getcontext().prec = 50\ndef f(): decimal.Decimal", "decimal context"),
], ids=["default", "random", "global", "eval", "decimal"])
def test_what_may_differ_on_a_node_gets_a_warning(mesh, load, source, why):
    with decimal.localcontext(), pytest.warns(ambient_vcp.MeshWarning, match=why):
        mesh.function(load(source).f)


def test_a_map_captures_variables_and_keywords_when_it_is_called(mesh):
    @mesh.function
    def report(item, **keywords):
        return [item, scale, [[name, value[0]] for name, value in keywords.items()]]

    maps, small, large = [], [0], [0] * 5000
    for scale in (1, 2):
        small[0] = large[0] = scale
        maps.append(report.map([7], small=small, large=large, text="t"))
    small.append(LOCK)
    assert [list(each) for each in maps] == [
        [[7, n, [["small", n], ["large", n], ["text", "t"]]]] for n in (1, 2)]


def test_an_item_of_a_map_can_be_part_of_a_keyword_argument(mesh):
    trees = [Tree(), Tree()]
    assert list(mesh.function(lambda tree, among: among.index(tree)).map(trees, among=trees)) == [
        0, 1]


def test_an_executor_encodes_each_item_when_it_reads_it(mesh):
    def reused():
        item = {}
        for item["n"] in (1, 2):
            yield item

    with mesh.executor() as executor:
        assert list(executor.map(lambda item: item["n"], reused())) == [1, 2]


def test_each_map_with_copies_is_a_group_of_its_own(mesh):
    negate = mesh.function(copies=True, name="copied")(lambda x: -x)
    assert [list(negate.map([1, 2])) for _ in range(2)] == [[-1, -2]] * 2
    groups = [task.data["copy_group"] for task in mesh.tasks(name="copied")]
    assert groups[0] == groups[1] != groups[2] == groups[3]


def draw(generator):
    return generator.random()


@pytest.mark.parametrize("call_twice", [
    lambda mesh, it: list(mesh.function(draw).map([it, it])),
    lambda mesh, it: [mesh.function(draw).submit(generator=it).cancel() for _ in range(2)],
    lambda mesh, it: [mesh.executor().submit(draw, it).cancel() for _ in range(2)],
], ids=["map", "keyword", "executor"])
def test_a_random_generator_in_two_calls_gets_a_warning(mesh, call_twice):
    with pytest.warns(ambient_vcp.MeshWarning, match="same random generator as an earlier call"):
        call_twice(mesh, random.Random(1))


@pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
def test_separate_or_reseeded_random_generators_get_no_warning(mesh):
    reseeded = random.Random()
    for seed in range(2):
        reseeded.seed(seed)
        mesh.function(draw).submit(generator=reseeded).cancel()
        mesh.function(draw).submit(random.Random(0)).cancel()


def test_a_memory_error_names_the_limit(mesh):
    with pytest.raises(ambient_vcp.TaskFailed, match=r'MemoryError\n.*limits={"memory_mb": '):
        mesh.function(lambda: len(bytearray(1 << 30)))()
    with pytest.raises(ambient_vcp.TaskFailed, match='limits={"memory_mb": ') as failed:
        mesh.function(limits={"memory_mb": 1})(lambda: 0)()
    assert failed.value.reason == "out_of_memory"


@pytest.mark.filterwarnings("ignore:.*uses exec")
@pytest.mark.parametrize("code, advice", [
    ("open('my.csv')", r"files=\["),
    ("open('out.csv', 'w')", "files_bytes.*scratch_bytes"),
    ("import openpyxl", r"packages=\[")])
def test_a_common_mistake_gets_advice(mesh, code, advice):
    with pytest.raises(ambient_vcp.TaskFailed, match=advice):
        mesh.function(lambda text: exec(text))(code)


def test_mistaken_options_are_explained(mesh):
    with pytest.raises(ambient_vcp.ApiError, match="use time_limit="):
        mesh.function(timeout=5)(lambda: 0)()
    with pytest.raises(TypeError, match="copies must be True or False, not 'no'"):
        list(mesh.function(copies="no")(lambda x: x).map([1]))
    with pytest.raises(TypeError, match=r"to run a Python function, use mesh\.function"):
        list(mesh.map(lambda x: x, [1]))


@pytest.mark.parametrize("option, member", [
    ("memory_mb", "memory_mb"), ("gas", "gas"), ("scratch_mb", "scratch_bytes")])
def test_a_limit_that_is_given_as_an_option_is_pointed_to_limits(mesh, option, member):
    with pytest.raises(ambient_vcp.ApiError, match=f'{option}: .*; use limits={{"{member}": '):
        mesh.function(**{option: 512})(lambda: 0)()


@pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
def test_arguments_arrive_as_they_are(mesh):
    @mesh.function
    def shows(value, rows, large):
        rows[0].append(1)
        return [repr(value), rows, large + 1]

    value = [{1: "a", "1": "b", None: (1, [2]), (3, b"4"): -0.0, 2.5: math.inf, False: 0},
             {"__bytes__": "YQ=="}, {"__tuple__": [1]}, bytearray(b"a"), math.nan, 2**64, "\ud800"]
    assert shows(value, [[]] * 2, 10**5000) == [repr(value), [[1], [1]], 10**5000 + 1]


def test_a_subclass_keeps_its_type_as_an_argument_and_becomes_its_base_as_a_result(mesh):
    @mesh.function
    def kind(value):
        return [type(value).__name__, value]

    with pytest.warns(ambient_vcp.MeshWarning, match="contains a Counter that arrives as dict"):
        assert kind(Counter("aa")) == ["Counter", {"a": 2}]
    with pytest.warns(ambient_vcp.MeshWarning, match="a defaultdict that arrives as dict"):
        assert kind(defaultdict(list)) == ["defaultdict", {}]
    endless = []
    endless.append(endless)
    with pytest.raises(ambient_vcp.TaskFailed, match="a list contains itself"):
        kind(endless)


class Colour(enum.Enum):
    RED = 1


class Span(NamedTuple):
    start: int
    end: int


@dataclasses.dataclass(frozen=True)
class Sample:
    day: datetime.date
    size: tuple = (1, 2)


class Tree:
    def __init__(self, parent=None):
        self.parent, self.children = parent, []


@pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
def test_sets_dates_and_instances_of_sent_classes_travel_both_ways(mesh):
    @mesh.function
    def same(value):
        return value

    day = datetime.date(2026, 2, 28)
    values = [{1, (2, "3")}, frozenset("ab"), day, datetime.timedelta(-1, 2), 1 - 2j,
              datetime.datetime(2026, 1, 2, 3, tzinfo=datetime.UTC), decimal.Decimal("1.10"),
              Colour.RED, Span(1, 2), Sample(day), {Sample(day): 1, 2: 3}]
    results = list(same.map(values))
    assert (results, [*map(type, results)]) == (values, [*map(type, values)])
    root = Tree()
    root.children.append(Tree(root))
    copy = same(root)
    assert type(copy) is Tree and copy.children[0].parent is copy


def test_equal_calls_are_reused_whatever_the_order_of_their_sets(mesh):
    @mesh.function(reuse=True)
    def total(numbers):
        return sum(numbers)

    assert list({0, 8}) != list({8, 0})
    first = total.submit({0, 8})
    assert first.result() == 8
    second = total.submit({8, 0})
    assert second.result() == 8 and second.info().data["reused_from"] == first.id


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


def uses_a_lock():
    return LOCK


def uses_a_neighbour():
    return uses_a_lock()


def yields():
    yield 1


async def waits():
    pass


@pytest.mark.parametrize("function, why", [
    (uses_a_lock, "it uses LOCK: a _thread.lock cannot be copied"),
    (uses_a_neighbour, "it uses uses_a_lock, which uses LOCK: a _thread.lock"),
    (yields, "is a generator or a coroutine"),
    (waits, "is a generator or a coroutine"),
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
