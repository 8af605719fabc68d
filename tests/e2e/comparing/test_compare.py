# SPDX-License-Identifier: Apache-2.0
"""The option `compare`, which also runs the first calls of each function locally."""

import asyncio
import dataclasses
import datetime
import functools
import itertools
import os
import random
import signal
import struct
import sys
import tempfile
import threading
import time
import uuid
import warnings
from concurrent.futures import CancelledError
from pathlib import Path

import pytest

import ambient_vcp
from ambient_vcp import MeshWarning, Pool, ResultsDiffer, TaskFailed, send
from ambient_vcp.functions.comparing import comparison, frozen_process
from harness.calls.scripts import run_script
from harness.tools.interpreters import python_interpreter
from harness.wait import eventually

# The warnings about habits are other tests' subject.
pytestmark = pytest.mark.filterwarnings("ignore::ambient_vcp.MeshWarning",
                                        "error:.*compared:ambient_vcp.MeshWarning")
OFFSET = 0


def connect(server, kind=ambient_vcp.Mesh, **options):
    return kind(server.url, server.token("submitter"), ca_file=server.ca_file,
                python=python_interpreter(), **options)


@pytest.fixture(scope="module")
def mesh(server, real_node):
    with connect(server) as mesh:
        yield mesh


@pytest.fixture(autouse=True)
def leaves_nothing(tmp_path, monkeypatch):
    (tmp_path / "temporary").mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path / "temporary"))
    monkeypatch.chdir(tmp_path)
    yield
    eventually(lambda: not frozen_process._ALIVE and not os.listdir(tmp_path / "temporary"),
               "the end of the local runs")


def is_here():
    return sys.platform != "wasi"


def either(there, here):
    value = here if is_here() else there
    if isinstance(value, type):
        raise value("a message that depends on " + sys.platform)
    return value


def counted(log, value):
    if is_here():
        with open(log, "a") as file:
            file.write("x")
    return value


@dataclasses.dataclass
class Point:
    x: object


WAYS = {
    "call": lambda mesh, f, rows, **it: [*itertools.starmap(mesh.function(**it)(f), rows)],
    "map": lambda mesh, f, rows, **it: [*mesh.function(**it)(f).map(*zip(*rows, strict=True))],
    "executor.submit": lambda mesh, f, rows, **it: [
        executor.submit(f, *row).result() for executor in [mesh.executor(**it)] for row in rows],
    "executor.map": lambda mesh, f, rows, **it: [
        *mesh.executor(**it).map(f, *zip(*rows, strict=True))],
    "pool.apply": lambda mesh, f, rows, **it: [
        pool.apply(f, row) for pool in [Pool(mesh=mesh, **it)] for row in rows],
    "pool.starmap": lambda mesh, f, rows, **it: Pool(mesh=mesh, **it).starmap(f, rows, 3),
}
each_way = pytest.mark.parametrize("run", WAYS.values(), ids=WAYS)


@each_way
def test_only_the_first_calls_run_here_and_only_once(mesh, run, tmp_path):
    log = tmp_path / "log"
    assert run(mesh, counted, [(str(log), n) for n in range(4)], compare=2) == [0, 1, 2, 3]
    assert log.read_text() == "xx"


@each_way
def test_a_difference_shows_its_first_value(mesh, run):
    rows = [(1, 1), ({"a": [1, Point(2), 5]}, {"a": [1, Point(3), 6]})]
    shown = r"result\['a'\]\[1\]\.x is 2 on a node and 3 here"
    with pytest.raises(ResultsDiffer, match=rf"either\(.*\) differs from a local run: {shown}"):
        run(mesh, either, rows, compare=2)


@pytest.mark.parametrize("way", ["map", "pool.starmap"])
def test_an_exception_is_compared_by_its_type(mesh, way):
    run = functools.partial(WAYS[way], mesh, either, compare=2)
    with pytest.raises(TaskFailed if way == "map" else KeyError):
        run([(1, 1), (KeyError, KeyError)])
    for there, here, shown in [(KeyError, IndexError, "KeyError on a node and the exception Index"),
                               (1, KeyError, "result 1 on a node and the exception KeyError"),
                               (KeyError, 1, "KeyError on a node and the result 1")]:
        with pytest.raises(ResultsDiffer, match=shown):
            run([(1, 1), (there, here)])


def test_the_exception_of_a_built_in_function_is_compared(mesh):
    with pytest.raises(TaskFailed, match="ValueError"):
        mesh.function(compare=1)(int)("x")


def test_a_map_raises_a_difference_even_if_it_returns_exceptions(mesh):
    results = mesh.function(compare=2)(either).map([1, 2], [1, 3], return_exceptions=True)
    assert next(results) == 1
    with pytest.raises(ResultsDiffer) as raised:
        next(results)
    assert raised.value.index == 1


def test_a_mesh_counts_each_function_and_may_be_overridden(server, real_node):
    def other(there, here):
        return either(there, here)

    with connect(server, compare=1) as mesh:
        assert mesh.function(compare=0)(either)(1, 2) == 1
        with pytest.raises(ResultsDiffer):
            mesh.function(either)(1, 2)
        assert mesh.function(either)(1, 2) == 1
        with pytest.raises(ResultsDiffer):
            Pool(mesh=mesh).apply(other, (1, 2))


def test_asyncio_goes_on_during_a_local_run(server, real_node, tmp_path):
    def wait_for(path):
        if not is_here():
            return "there"
        Path(path).touch()
        while os.path.exists(path):
            time.sleep(0.01)
        return "here"

    async def main():
        async with connect(server, ambient_vcp.AsyncMesh, compare=1) as mesh:
            task = await mesh.function(wait_for).submit(str(tmp_path / "running"))
            while not task.done():
                (tmp_path / "running").unlink(missing_ok=True)
                await asyncio.sleep(0.01)
            await task

    with pytest.raises(ResultsDiffer, match="'there' on a node and 'here' here"):
        asyncio.run(main())


def test_results_are_compared_after_their_conversions(mesh):
    def values():
        point = Point({1.5, 2})
        return {1: (point, point), 2: bytearray(b"a"), 3: [float("nan"), Path("a"), range(3)],
                4: datetime.datetime(2024, 1, 1, tzinfo=datetime.UTC)}

    for exact in (False, True):
        assert len(mesh.function(compare=1, exact=exact)(values)()) == 4
    assert mesh.function(compare=1)(either)((1,), [1]) == [1]
    with pytest.raises(ResultsDiffer, match="tuple"):
        mesh.function(compare=1, exact=True)(either)((1,), [1])


def test_the_tolerance_can_be_set(mesh):
    assert mesh.function(compare=1)(either)(1.0, 1 + 1e-12) == 1
    with pytest.raises(ResultsDiffer, match="compare_tolerance"):
        mesh.function(compare=1)(either)(1.0, 1.001)
    assert mesh.function(compare=1, compare_tolerance=0.01)(either)(1.0, 1.001) == 1
    assert Pool(mesh=mesh, compare=1, compare_tolerance=(0, 1e-9)).apply(either, (0.0, 1e-12)) == 0


@pytest.mark.parametrize("options", [
    {"compare": True}, {"compare": -1}, {"compare": 1.5}, {"compare_tolerance": "1e-6"},
    {"compare_tolerance": -1}, {"compare_tolerance": (1, float("nan"))}])
def test_a_bad_option_is_refused_at_once(server, mesh, options):
    for create in (functools.partial(connect, server), mesh.executor,
                   functools.partial(Pool, mesh=mesh), functools.partial(mesh.function, abs)):
        with pytest.raises((TypeError, ValueError), match="compare"):
            create(**options)


def test_a_function_keeps_its_own_keyword_named_compare(mesh):
    def own(value, compare):
        return [value, compare]

    function = mesh.function(compare=2)(own)
    assert [function(1, compare=5), *function.map([2], compare=6)] == [[1, 5], [2, 6]]
    assert mesh.executor().submit(own, 3, compare=7).result() == [3, 7]
    assert Pool(mesh=mesh).apply(own, [4], {"compare": 8}) == [4, 8]


@each_way
def test_the_same_is_submitted(mesh, run, monkeypatch):
    work, posted = mesh._async._work, []
    post = work._post_lines
    monkeypatch.setattr(work, "_post_lines", lambda lines: posted.extend(lines) or post(lines))
    for compare in (0, 2):
        run(mesh, either, [(Point(1), Point(1))], compare=compare, seed=7, reuse=True)
    assert len(posted) == 2
    assert posted[0] == posted[1]


@pytest.mark.parametrize("draw", [lambda: random.random(), lambda: uuid.uuid4()])  # noqa: PLW0108
def test_a_random_function_is_not_repeatable(mesh, draw):
    random.seed(1)
    with pytest.warns(MeshWarning, match="is not repeatable"):
        assert mesh.function(compare=1)(draw)()


def test_two_equal_draws_are_not_taken_for_a_difference(mesh):
    def toss():
        return random.randrange(2) if is_here() else 2

    with pytest.warns(MeshWarning, match="is not repeatable"):
        assert [*mesh.function(compare=8)(lambda _: toss()).map(range(8))] == [2] * 8


def crash(number):
    if is_here():
        os.kill(os.getpid(), number)
    return 1


def test_a_crash_a_timeout_or_no_fork_gives_a_warning(mesh, monkeypatch):
    function = mesh.function(compare=9)(crash)
    with pytest.warns(MeshWarning, match="nothing was compared.*crashed with signal 9"):
        assert function(int(signal.SIGKILL)) == 1
    monkeypatch.setattr(comparison, "BASE_SECONDS", 0.2)
    with pytest.warns(MeshWarning, match="nothing was compared.*took more than"):
        assert function(int(signal.SIGSTOP)) == 1
    monkeypatch.delattr(os, "fork")
    with pytest.warns(MeshWarning, match="nothing was compared.*no fork"):
        assert Pool(mesh=mesh, compare=1).map(abs, [-1]) == [1]


def test_a_task_that_exceeds_a_limit_is_not_compared(mesh):
    with pytest.warns(MeshWarning, match="nothing was compared.*failed with output_too_large"):
        with pytest.raises(TaskFailed):
            mesh.function(compare=1, limits={"output_bytes": 5})(lambda: "x" * 100)()


@pytest.mark.parametrize("is_optional", [False, True])
def test_a_module_that_only_nodes_have_is_no_difference(mesh, is_optional):
    def imports():
        try:
            return __import__("absent_here").value if is_here() else 1
        except ImportError as error:
            if is_optional:
                raise ImportError("an optional dependency is missing") from error
            raise

    with pytest.warns(MeshWarning, match="nothing was compared.*lacks the module absent_here"):
        assert mesh.function(compare=1)(imports)() == 1


def test_a_local_run_has_copies_of_the_files_and_prints_nothing(mesh, tmp_path, capfd):
    (tmp_path / "work").mkdir()
    os.chdir(tmp_path / "work")
    for name in ("../outside.txt", "inside.txt"):
        Path(name).write_text("a")
    held = (Point(send("../outside.txt")), (send("inside.txt"),))

    def append(path):
        print("printed", flush=True)
        os.write(2, b"written")
        paths = [path, held[0].x, held[1][0], Path("given.txt")]
        for each in paths:
            each.write_text(each.read_text() + "b")
        Path("new.txt").write_text("new")
        seen = [[isinstance(it, Path), str(it), it.read_text()] for it in paths]
        return seen, os.environ["GIVEN"]

    function = mesh.function(compare=1, out="out", files={"given.txt": b"c"}, env={"GIVEN": "1"})
    task = function(append).submit(send("inside.txt"))
    Path("inside.txt").write_text("later")
    assert [text for _, _, text in task.result()[0]] == ["abb", "ab", "abb", "cb"]
    assert sorted(os.listdir()) == ["inside.txt", "out"]
    assert (Path("inside.txt").read_text(), Path("../outside.txt").read_text()) == ("later", "a")
    assert capfd.readouterr() == ("", "")


def test_a_local_run_has_the_values_that_were_sent(mesh, monkeypatch):
    def shifted(values):
        values.append(0)
        return sum(values) + OFFSET

    function, values = mesh.function(compare=2)(shifted), [1]
    task, later = function.submit(values), function.map([[2]])
    values[0] = 5
    monkeypatch.setitem(globals(), "OFFSET", 10)
    assert (task.result(), values) == (1, [5])
    with pytest.warns(MeshWarning, match="nothing was compared.*variables have changed"):
        assert list(later) == [2]


def test_decorated_functions_call_each_other_locally(mesh):
    @mesh.function(compare=1)
    def factorial(n):
        return n * factorial(n - 1) if n else 1

    assert factorial(4) == 24


def test_a_pool_runs_its_initializer_and_compares_calls_that_are_sent_again(mesh):
    seen = []

    def start(seed):
        random.seed(seed)

    def changing(there, here):
        seen.append(1)  # The rest of the batch must run again.
        return either(there, here), len(seen), random.random()

    pool = Pool(1, start, [3], mesh=mesh, compare=6)
    assert len(pool.starmap(changing, [(1, 1)] * 3, 3)) == 3
    with pytest.raises(ResultsDiffer, match=r"result\[0\] is 1 on a node and 2 here"):
        pool.starmap(changing, [(1, 1), (1, 1), (1, 2)], 3)


def test_a_call_may_depend_on_the_earlier_ones_of_its_batch(mesh):
    def draw(there, here):
        return random.random(), either(there, here)

    def count(limit):
        global OFFSET  # noqa: PLW0603
        OFFSET += 1
        return 1 // (limit - OFFSET)

    pool, expected = Pool(1, random.seed, [5], mesh=mesh, compare=6), random.Random(5)
    assert pool.starmap(draw, [(1, 1)] * 3, 3) == [(expected.random(), 1) for _ in range(3)]
    with pytest.raises(ResultsDiffer, match=r"result\[1\] is 1 on a node and 2 here"):
        pool.starmap(draw, [(1, 1), (1, 1), (1, 2)], 3)
    assert pool.map(count, [0, 3, 2], 3) == [-1, 1, -1]
    with pytest.raises(ZeroDivisionError):
        pool.map(count, [3] * 3, 3)


@pytest.mark.parametrize("way", ["call", "pool.apply"])
def test_a_local_run_has_the_whole_recursion_limit(mesh, way):
    def descend(n):
        return descend(n - 1) if n else sys.getrecursionlimit()

    assert WAYS[way](mesh, descend, [(980,)], compare=1) == [1000]


@pytest.mark.parametrize("kind", ["executor", "pool"])
def test_calls_after_a_difference_get_a_warning(mesh, kind):
    executor, pool = mesh.executor(compare=1), Pool(mesh=mesh, compare=1)
    call = pool.apply if kind == "pool" else lambda f, row: executor.submit(f, *row).result()
    with pytest.raises(ResultsDiffer):
        call(either, (1, 2))
    with pytest.warns(MeshWarning, match="either has differed from a local run"):
        assert call(either, (1, 2)) == 1


def test_calls_that_were_sent_before_the_verdict_get_a_warning(mesh):
    with pytest.warns(MeshWarning, match="has differed"), pytest.raises(ResultsDiffer):
        Pool(mesh=mesh, compare=1).starmap(either, [(1, 2)] * 2, 2)


@pytest.mark.parametrize("way", ["call", "map", "executor.map"])
def test_a_refused_submission_leaves_no_fork(mesh, way):
    with pytest.raises(ambient_vcp.ApiError) as raised:  # This keeps the call from being collected.
        WAYS[way](mesh, either, [(1, 1)] * 2, compare=2, unknown_option=1)
    assert "unknown_option" in str(raised.value)
    assert not frozen_process._ALIVE


def test_ending_a_pool_ends_its_local_runs_and_delivers_nothing(mesh, tmp_path):
    def endless(path):
        if is_here():
            Path(path).touch()
            time.sleep(1000)

    with Pool(mesh=mesh, compare=1) as pool:
        result = pool.apply_async(endless, [str(tmp_path / "running")])
        eventually((tmp_path / "running").exists, "the local run")
    with pytest.raises(CancelledError):
        result.get(20)


def test_other_threads_may_print_and_submit_meanwhile(mesh):
    def noisy(n):
        print(n)
        warnings.warn(str(n), stacklevel=1)
        return struct.pack("<q", n)[0]

    function, results = mesh.function(compare=24)(noisy), []
    threads = [threading.Thread(target=lambda: results.extend(function.map(range(6))))
               for _ in range(4)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(120)
    assert sorted(results) == sorted([*range(6)] * 4)


def test_a_local_run_may_warn_while_another_thread_does(mesh, monkeypatch):
    def noisy(n):
        warnings.warn("here too", stacklevel=1)
        return n

    def show_slowly(*_):
        if threading.current_thread() is other:
            is_warning.set()
            time.sleep(2)

    function, is_warning = mesh.function(compare=1)(noisy), threading.Event()
    other = threading.Thread(target=warnings.warn, args=["in another thread"])
    monkeypatch.setattr(warnings, "showwarning", show_slowly)
    other.start()
    assert is_warning.wait(60)
    assert function(1) == 1
    other.join(60)


# Each has the top of a script and the body of a function, whose results differ without `compare`.
DIFFERENCES = {
    "weeks": ("calendar.setfirstweekday(6)", "len(calendar.monthcalendar(2024, 3))"),
    "fields": ("csv.field_size_limit(10**8)", "len(next(csv.reader(['x' * 200_000]))[0])"),
    "converters": ("sqlite3.register_converter('cents', lambda text: int(text) / 100)",
                   "sqlite3.connect(':memory:', detect_types=2)"
                   """.execute('select 1250 as "p [cents]"').fetchone()[0]"""),
    "longs": ("block = struct.pack('2l', 10, 20)", "[*array.array('l', block)]"),
    "dates": ("", "datetime.datetime(2024, 3, 5, 14, 7).strftime('%l:%M%P')"),
    "lookups": ("def from_km(value): return value * 1000",
                "getattr(sys.modules[__name__], 'from_' + 'km', abs)(3)"),
}
SCRIPT = """
import array, calendar, csv, datetime, sqlite3, struct, sys, warnings
import ambient_vcp
warnings.simplefilter("ignore", ambient_vcp.MeshWarning)
{}
def function():
    return {}
for call in (ambient_vcp.Mesh(compare=1).function(function),
             lambda: ambient_vcp.Pool(compare=1).apply(function)):
    try:
        print(call())
    except ambient_vcp.ResultsDiffer:
        print("caught")
"""


@pytest.mark.parametrize("name", DIFFERENCES)
def test_the_comparison_alone_catches(server, real_node, tmp_path, name):
    ran = run_script(server, tmp_path, SCRIPT.format(*DIFFERENCES[name]))
    assert ran.stdout.split() == ["caught", "caught"]


def test_stray_digits_are_caught(mesh):
    def count():
        return __import__("progress").show(7) or 5

    # With `reuse`, a call has no rider that would notice the module's output.
    source = "import os\ndef show(step): os.write(1, b'%d' % step)"
    function = mesh.function(compare=1, files={"progress.py": source}, reuse=True, seed=1)(count)
    with pytest.raises(ResultsDiffer, match="result is 75 on a node and 5 here"):
        function()


def test_joblib_compares_and_runs_nested_loops_locally(server, real_node, tmp_path):
    ran = run_script(server, tmp_path, """
import sys, ambient_vcp, joblib
def nested(n):
    return joblib.Parallel()(joblib.delayed(abs)(it) for it in range(n))
with joblib.parallel_config(backend="vcp", compare=2):
    print(joblib.Parallel()(joblib.delayed(nested)(n) for n in range(3)))
    try:
        joblib.Parallel()([joblib.delayed(lambda: sys.platform)()])
    except ambient_vcp.ResultsDiffer:
        print("caught")
""")
    assert (ran.stdout, ran.stderr) == ("[[], [0], [0, 1]]\ncaught\n", "")
