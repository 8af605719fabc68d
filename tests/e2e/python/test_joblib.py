# SPDX-License-Identifier: Apache-2.0
"""The mesh as a backend of joblib."""

import errno
import json
import os
import shutil
import sys
import time
import warnings
from hashlib import sha256
from pathlib import Path

import httpx
import pytest

import ambient_vcp
from ambient_vcp import interpreter
from ambient_vcp.parallel.exceptions import recreate
from harness.calls.joblib_package import import_joblib, joblib_folder
from harness.tools.interpreters import python_interpreter
from harness.tools.packages import succeed
from harness.wait import eventually

pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")

TOGETHER = {"batch_size": 6, "n_jobs": 2, "pre_dispatch": "all"}


@pytest.fixture(scope="module")
def site():
    return joblib_folder()


@pytest.fixture(scope="module")
def joblib():
    with pytest.MonkeyPatch.context() as patch:
        yield import_joblib(patch)


@pytest.fixture(scope="module")
def mesh(server, real_node):
    with ambient_vcp.Mesh(server.url, server.token("submitter"), ca_file=server.ca_file,
                          python=python_interpreter()) as mesh:
        yield mesh


@pytest.fixture
def run(joblib, mesh):
    def run(function, items, parallel=None, **options):
        with joblib.parallel_config(backend="vcp", mesh=mesh, **options):
            return joblib.Parallel(**parallel or {})(map(joblib.delayed(function), items))
    return run


@pytest.fixture
def environment(server, real_node, site):
    return {"PYTHONPATH": os.pathsep.join([str(site), str(Path(ambient_vcp.__file__).parents[1])]),
            "VCP_SERVER": server.url, "VCP_TOKEN": server.token("submitter"),
            "VCP_PYTHON": str(python_interpreter())}


def where(n):
    return n, {n: sys.platform}


@pytest.mark.parametrize("parallel", [
    {}, {"n_jobs": 1}, {"return_as": "generator", "batch_size": 7}])
def test_results_come_from_nodes_in_order_and_unchanged(run, parallel):
    assert list(run(where, range(40), parallel)) == [(n, {n: "wasi"}) for n in range(40)]


@pytest.mark.parametrize("imports", ["joblib, ambient_vcp", "ambient_vcp, joblib"])
def test_importing_the_package_is_enough(environment, tmp_path, imports):
    (tmp_path / "main.py").write_text(f"""import sys, {imports}
with joblib.parallel_config(backend="vcp"):
    print(joblib.Parallel()([joblib.delayed(lambda: sys.platform)()]))""")
    assert succeed(sys.executable, "-B", "main.py", cwd=tmp_path, env=environment) == "['wasi']\n"


def test_short_calls_share_tasks(run, mesh):
    assert run(abs, range(300), name="short", n_jobs=2) == list(range(300))
    assert len(mesh.tasks(None, name="short")) < 150


def test_options_reach_the_tasks(run, mesh):
    assert run(abs, [-1], name="checked", verify="recheck") == [1]
    assert run(abs, [-1], {"verify": "recheck"}, name="checked") == [1]
    assert [it.data["verification"]["mode"] for it in mesh.tasks(name="checked")] == ["recheck"] * 2
    with pytest.raises(ambient_vcp.ApiError, match="verfy"):
        run(abs, [-1], verfy="recheck")


def test_a_large_value_is_stored_once(joblib, mesh):
    table, text = list(range(20_000)), b"x" * 50_000
    known = {blob.id for blob in mesh.blobs.list()}
    with joblib.parallel_config(backend="vcp", mesh=mesh):
        calls = (joblib.delayed(lambda at, rows: rows[at] + len(text))(n, table) for n in range(4))
        assert joblib.Parallel(batch_size=1)(calls) == [50_000 + n for n in range(4)]
    sizes = [blob.size for blob in mesh.blobs.list() if blob.id not in known]
    assert sum(size > 60_000 for size in sizes) == 2


class Diverged(ArithmeticError):
    def __init__(self, step):
        super().__init__(f"at {step}")
        self.step = step


def diverge(step):
    raise Diverged(step)


def test_an_exception_keeps_its_class(run):
    with pytest.raises(Diverged, match="^at 3$") as raised:
        run(diverge, [3])
    assert raised.value.step == 3 and "in diverge" in str(raised.value.__cause__)
    with pytest.raises(json.JSONDecodeError, match="Expecting value"):
        run(json.loads, ["1", "x"])
    with pytest.raises(FileNotFoundError, match="absent") as raised:
        run(lambda name: open(name), ["absent"], files={"other": b""})
    assert raised.value.errno == errno.ENOENT


def test_a_failure_cancels_the_other_calls(run, mesh):
    def spin(n):
        while 1 / n:
            pass

    with pytest.raises(ZeroDivisionError):
        run(spin, [0, 1], name="spinning")
    eventually(lambda: all(task.ended for task in mesh.tasks(name="spinning")), "the end")


def test_a_late_call_that_cannot_be_sent_ends_the_loop(run):
    with pytest.raises(TypeError, match="an argument of str cannot be sent"):
        run(str, [*range(20), (n for n in ())], {"n_jobs": 2, "batch_size": 1})


def test_warnings_name_the_function(run):
    def stamp(_):
        return time.time()

    with pytest.warns(ambient_vcp.MeshWarning, match="stamp reads the clock"):
        run(stamp, [1])


def test_the_warnings_of_calls_are_shown_once(run):
    def complain(_):
        warnings.warn("slow\x1b", RuntimeWarning, stacklevel=1)

    with pytest.warns(RuntimeWarning) as shown:
        run(complain, range(3), {"batch_size": 1})
    assert [str(it.message) for it in shown] == ["slow?"]


def test_a_function_that_imports_scipy_selects_its_interpreter(joblib, server, monkeypatch):
    def fit(_):
        import scipy  # noqa: F401

    def unbuilt(self):
        raise interpreter.Unavailable(f"{self.name} has not been built")

    monkeypatch.setattr(interpreter.Interpreter, "copies", lambda self: [])
    monkeypatch.setattr(interpreter.Interpreter, "read", unbuilt)
    with (ambient_vcp.Mesh(server.url, server.token("submitter"), ca_file=server.ca_file) as mesh,
          joblib.parallel_config(backend="vcp", mesh=mesh),
          pytest.raises(ambient_vcp.MeshError, match="publish python-scipy")):
        joblib.Parallel()([joblib.delayed(fit)(1)])


def double(values):
    values[0] *= 2
    return values[0]


@pytest.mark.parametrize("length", [1, 40_000])
def test_calls_do_not_see_each_others_changes(run, length):
    values = [1.0] * length
    assert run(double, [values] * 12, TOGETHER) == [2] * 12
    found = run(lambda n: double(values) if n == 2 else values[0], range(12), TOGETHER)
    assert found == [1, 1, 2] + [1] * 9
    assert run(lambda n: values.clear() if n == 2 else values[0], range(12), TOGETHER)[3] == 1


def test_calls_do_not_see_a_change_that_a_later_one_undoes(run):
    values = [1.0] * 40_000

    def flip(n):
        seen = values[0]
        values[0] *= -1 if n in (2, 3) else 1
        return seen

    assert run(flip, range(12), TOGETHER) == [1] * 12


def test_calls_that_only_read_a_value_share_a_task(run, mesh):
    value = [Diverged(1), double, lambda: 0, sys.stderr, Path("a"), {1}]
    assert run(len, [value] * 12, TOGETHER, name="reading") == [6] * 12
    assert len(mesh.tasks(name="reading")) == 2


def test_one_job_warns_of_a_lost_change(run):
    values = [1]
    assert run(sum, [values] * 2, n_jobs=1) == [1, 1]
    for function in (double, values.append, lambda _: double(values)):
        with pytest.warns(ambient_vcp.MeshWarning, match="changed its argument"):
            run(function, [[1]], n_jobs=1)


def test_loops_keep_their_own_options_and_failures(joblib, mesh):
    def start(value):
        loop = joblib.Parallel(2, return_as="generator", env={"TRIAL": value})
        return loop(joblib.delayed(lambda: int(os.environ["TRIAL"]))() for _ in range(12))

    with joblib.parallel_config(backend="vcp", mesh=mesh):
        first, second = start("1"), start("2")
        with pytest.raises(ValueError, match="invalid literal"):
            list(start("x"))
        assert list(zip(first, second, strict=True)) == [(1, 2)] * 12


def test_limits_apply_to_each_call(run):
    def hoard(megabytes):
        sys.argv.append(bytearray(megabytes << 20))

    sizes = [0] * 60 + [3000] * 20
    limits = {"output_bytes": 5000, "memory_mb": 128}
    assert run(bytes, sizes, n_jobs=2, limits=limits) == list(map(bytes, sizes))
    assert run(hoard, [50] * 8, TOGETHER, limits=limits) == [None] * 8
    with pytest.raises(ambient_vcp.TaskFailed, match="output_bytes"):
        run(bytes, [1] * 7 + [6000], TOGETHER, limits=limits)


def test_caught_memory_errors_count_only_for_a_call_on_its_own(run):
    def hoard(megabytes):
        try:
            sys.argv.append(bytearray(megabytes << 20))
        except MemoryError:
            return None
        return megabytes

    limits = {"memory_mb": 128}
    assert run(hoard, [50] * 8, TOGETHER, limits=limits) == [50] * 8
    with pytest.warns(ambient_vcp.MeshWarning, match="hoard was refused memory"):
        assert run(hoard, [500], limits=limits) == [None]
    with pytest.raises(MemoryError):
        run(bytearray, [500 << 20], limits=limits)


def test_only_an_os_error_of_a_limit_makes_calls_run_again(run, mesh):
    def fill(n):
        return Path(f"/tmp/{n}").write_bytes(bytes(400_000))

    assert run(fill, range(8), TOGETHER, limits={"scratch_bytes": 1 << 20}) == [400_000] * 8
    with pytest.raises(FileNotFoundError):
        run(lambda n: n < 11 or Path("absent").read_text(), range(12), TOGETHER, name="missing")
    assert len(mesh.tasks(name="missing")) == 2


def test_loops_can_be_nested(run, joblib):
    def total(count):
        return sum(joblib.Parallel(n_jobs=2)(joblib.delayed(abs)(-n) for n in range(count)))

    assert run(total, [3, 4]) == [3, 6]
    with pytest.raises(TypeError, match="needs joblib"):
        run(lambda it: joblib.hash(it), [1])


def test_a_nested_loop_that_expects_copies_warns_of_a_change(run, joblib):
    def inner(choice):
        with joblib.parallel_config(backend=choice[0]):
            return joblib.Parallel(2)(map(joblib.delayed(choice[1]), [[1]] * 2))

    with warnings.catch_warnings(record=True) as shown:
        assert run(inner, [("loky", sum), (None, double)]) == [[1, 1], [2, 4]]
    assert not [it for it in shown if it.category is RuntimeWarning]
    with pytest.warns(RuntimeWarning, match="nested Parallel changed its argument"):
        run(inner, [("loky", double)])


def set_offset(value):
    global offset
    offset = value


def test_the_initializer_runs_before_the_calls(run):
    options = {"initializer": set_offset, "initargs": (5,)}
    assert run(lambda n: n + offset, [1, 2], options) == [6, 7]
    assert run(lambda n: n + offset, [1, 2], **options) == [6, 7]


def test_text_on_the_line_of_a_warning_is_kept(run, capsys):
    def chat(n):
        print("step", n, end="")
        warnings.warn("slow", RuntimeWarning, stacklevel=1)
        print(" done")

    with pytest.warns(RuntimeWarning):
        run(chat, [1])
    assert capsys.readouterr().err == "step 1 done\n"


def test_printed_text_reaches_standard_error_escaped(run, capsys):
    def chat(text):
        warnings.warn("once", RuntimeWarning, stacklevel=1)
        print(text, os.path.exists("absent"))
        raise KeyError

    run(print, ["a\tb"])
    with pytest.warns(RuntimeWarning), pytest.raises(KeyError):
        run(chat, ["  é\x1b[2J\r"])
    assert capsys.readouterr() == ("", "a\tb\n  é\\x1b[2J\\r False\n")


@pytest.mark.parametrize("parallel, items, digest", [
    ({}, [[0] * 3000], "a8726f297075"),
    ({"n_jobs": 1}, ["ab"], "f2d9e75f3fd4"),
    (TOGETHER, [[n] for n in range(12)], "423c6e610881"),
])
def test_plain_loops_submit_the_tasks_of_release_0_4_0(run, monkeypatch, parallel, items, digest):
    """The digests were recorded with that release. If one differs, `reuse` misses its results."""
    bodies, send = [], httpx.AsyncClient.send

    def recording(self, request, **options):
        if request.method == "POST" and "/tasks" in request.url.path and b"argv" in request.content:
            bodies.append(json.loads(request.content))
        return send(self, request, **options)

    run(len, items, parallel)  # This uploads the files.
    monkeypatch.setattr(httpx.AsyncClient, "send", recording)
    run(len, items, parallel, reuse=True, seed=1)
    module = sha256(python_interpreter().read_bytes()).hexdigest()
    submitted = json.dumps(bodies[-1], sort_keys=True).replace(module, "")
    assert sha256(submitted.encode()).hexdigest()[:12] == digest


def test_joblibs_own_tests_pass(environment, site, tmp_path):
    # Outside the package, the tests' functions travel as a user's do. Some tests write scripts.
    source = (site / "joblib/test/test_parallel.py").read_text()
    source = source.replace("\nfrom joblib import ", "\nimport ambient_vcp\nfrom joblib import ")
    (tmp_path / "test_parallel.py").write_text(source)
    shutil.copy(Path(__file__).with_name("joblib_plugin.py"), tmp_path / "conftest.py")
    report = succeed(sys.executable, "-B", "-m", "pytest", "-q", "--tb=short", "--disable-warnings",
                     cwd=tmp_path, env=environment)
    assert "\n81 passed" in report


def test_a_forged_exception_runs_no_code():
    def forged(*classes, **more):
        described = {"classes": classes, "args": ("a",), "attributes": {}, "traceback": "\x1b[2J"}
        return recreate(described | more, [], "id")

    error = forged(["os", "system"], ["builtins", "SystemExit"], ["this", "x"],
                   ["builtins", "KeyError"], attributes={"with_traceback": 1})
    assert type(error) is KeyError and not vars(error) and "this" not in sys.modules
    assert "\x1b" not in str(error.__cause__)
    with pytest.raises(ValueError, match="cannot be decoded"):
        forged(["subprocess", "Popen"])
