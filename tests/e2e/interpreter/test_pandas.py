# SPDX-License-Identifier: Apache-2.0
"""Functions on a node get the same results from pandas as on a desktop.

This belongs to the step `science` of `scripts/test`, because the build takes long.
"""

import hashlib
import importlib
import io
import pickle
import sys
import warnings
from pathlib import Path

import pytest

import ambient_vcp
from ambient_vcp import interpreter
from harness.calls.frames import assert_same, example_frames, native_packages
from harness.programs import Daemon
from harness.tools.interpreters import pandas_interpreter
from harness.tools.wheels import make_wheel, use_only_wheels_in

LINES = Path(__file__).with_name("pandas_cases.txt").read_text().splitlines()
CASES = [line for line in LINES if line and not line.startswith("#")]
TOLERANCE = {"rtol": 1e-10, "atol": 1e-12}


@pytest.fixture(scope="module")
def site():
    with native_packages() as folder:
        yield folder


@pytest.fixture(scope="module")
def np(site):
    return importlib.import_module("numpy")


@pytest.fixture(scope="module")
def pd(site):
    return importlib.import_module("pandas")


@pytest.fixture(scope="module")
def server(programs, tmp_path_factory):
    daemon = Daemon(programs, tmp_path_factory.mktemp("vcpd"), args=["--max-module-mb", 100])
    yield daemon.start()
    programs.end(daemon)


@pytest.fixture(scope="module")
def mesh(server, real_node, site):
    """Returns a client that chooses the interpreter by itself, whichever tools have built it."""
    built = hashlib.sha256(pandas_interpreter().read_bytes()).hexdigest()
    with pytest.MonkeyPatch.context() as patch:
        patch.setitem(vars(interpreter.PANDAS), "sha256", built)
        with ambient_vcp.Mesh(server.url, server.token("submitter"),
                              ca_file=server.ca_file) as mesh:
            yield mesh


@pytest.fixture(scope="module")
def frame(np, pd):
    rng, rows = np.random.default_rng(1), 200
    return pd.DataFrame({
        "key": rng.choice(list("abcd"), rows),
        "x": np.where(rng.random(rows) < 0.1, np.nan, rng.normal(size=rows)),
        "y": rng.random(rows),
        "big": rng.integers(2**40, size=rows),
        "small": rng.integers(-9, 9, rows, dtype="int8"),
        "maybe": pd.array(rng.choice([1, 2**35, None], rows), "Int64"),
        "kind": pd.Categorical(rng.choice(["low", "high"], rows), ["low", "mid", "high"], True),
        "text": pd.array(rng.choice(["café 12", "straße 7", "", None], rows), "str"),
        "when": pd.date_range("2026-03-01", periods=rows, freq="7h", tz="UTC")})


def evaluate(expression, df):
    """Returns the expression's values or error, and its warnings."""
    import numpy as np
    import pandas as pd

    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        try:
            names = {"df": df, "io": io, "np": np, "pd": pd, "pickle": pickle}
            values = eval(f"[{expression}]", names)
        except (ArithmeticError, LookupError, TypeError, ValueError) as error:
            values = [type(error).__name__, str(error)]
    # A warning is attributed to the expression, unless it comes from inside a package.
    return [values, [[str(each.message), each.filename == "<string>"] for each in caught]]


@pytest.mark.filterwarnings("ignore:evaluate uses eval")
@pytest.mark.parametrize("expression", CASES, ids=range(len(CASES)))
def test_values_warnings_and_errors_are_those_of_native_pandas(mesh, pd, frame, expression):
    found = mesh.function(evaluate, exact=True)(expression, frame)
    assert_same(pd, found, evaluate(expression, frame), **TOLERANCE)


@pytest.mark.filterwarnings("ignore:evaluate uses eval", "error:.*compared:ambient_vcp.MeshWarning")
def test_a_comparison_raises_no_false_alarm(mesh, np, pd, frame):
    compared = mesh.function(evaluate, exact=True, compare=len(CASES))
    assert len(list(compared.map(CASES, [frame] * len(CASES)))) == len(CASES)
    frames = example_frames(np, pd)
    assert len(mesh.function(lambda value: value, compare=1)(frames)) == len(frames)


def test_a_comparison_shows_the_cell_that_differs(mesh, np, pd):
    def systems():
        return pd.DataFrame({"n": [1, 2], "system": ["any", sys.platform]})

    with pytest.raises(ambient_vcp.ResultsDiffer, match=r"\['system'\]\.iloc\[1\] is 'wasi'"):
        mesh.function(systems, compare=1)()
    with pytest.raises(ambient_vcp.ResultsDiffer, match=r"result\[1, 0\] is 4 on a node and 5"):
        mesh.function(lambda: np.array([[1], [len(sys.platform)]]), compare=1)()


def test_a_frame_as_an_argument_chooses_the_interpreter(mesh, np, pd):
    frames = example_frames(np, pd)
    assert_same(pd, mesh.function(lambda value: value)(frames), frames, check_exact=True)


def test_files_are_read_and_written(mesh, pd, frame, tmp_path):
    frame.to_csv(tmp_path / "in.csv.gz")

    @mesh.function(files={"in.csv.gz": tmp_path / "in.csv.gz"}, limits={"scratch_bytes": 1 << 24})
    def convert():
        import sqlite3

        pd.read_csv("in.csv.gz").to_csv("/tmp/copy.csv", index=False)
        with sqlite3.connect(":memory:") as database:
            pd.read_csv("/tmp/copy.csv").to_sql("rows", database, index=False)
            return pd.read_sql("select * from rows", database)

    assert_same(pd, convert(), pd.read_csv(tmp_path / "in.csv.gz"), check_exact=True)


def test_mapping_a_file_is_an_error(mesh, pd):
    read = mesh.function(lambda: pd.read_csv("a.csv", memory_map=True), files={"a.csv": b"a\n1"})
    with pytest.raises(ambient_vcp.MeshError, match="cannot be mapped into memory"):
        read()


def test_samples_differ_between_tasks(mesh, pd):
    draw = mesh.function(lambda _: pd.Series(range(10**4)).sample(5).tolist())
    first, second = draw.map(range(2))
    assert first != second


def test_time_zones_of_pytz_work(mesh, pd):
    def convert():
        import pytz

        days = pd.date_range("2026-03-28", periods=3, tz=pytz.timezone("Europe/Berlin"))
        universal = [days.tz_convert(zone).to_series() for zone in (pytz.UTC, "UTC")]
        return [str(days.tz_localize(None)), str(days.dtype), str(pd.concat(universal).dtype)]

    assert mesh.function(convert, packages=["pytz==2026.6"])() == convert()


def test_a_package_can_depend_on_pandas(mesh, tmp_path, monkeypatch):
    use_only_wheels_in(tmp_path, tmp_path / "cache", monkeypatch)
    source = "import pandas\ndef total(values): return int(pandas.Series(values).sum())"
    make_wheel(tmp_path, "totals", files={"totals.py": source},
               metadata=["Requires-Dist: pandas>=2", "Requires-Dist: numpy"])

    def use_totals():
        import totals
        return totals.total([2**40, 1])

    def version():
        from importlib import metadata
        return metadata.version("pandas")

    assert mesh.function(use_totals, packages=["totals"])() == 2**40 + 1
    assert mesh.function(version, packages="pandas")() == "3.1.2"


def test_another_dateutil_than_the_interpreters_is_refused(mesh, pd, tmp_path, monkeypatch):
    use_only_wheels_in(tmp_path, tmp_path / "cache", monkeypatch)
    make_wheel(tmp_path, "python_dateutil", "2.9")
    with pytest.raises(ambient_vcp.MeshError, match=r"contains python-dateutil 4\.0\.0"):
        mesh.function(lambda: pd.NA, packages="python-dateutil==2.9")()


def test_without_the_interpreter_the_error_says_what_to_run(start_daemon, pd, tmp_path,
                                                            monkeypatch):
    monkeypatch.setattr(interpreter, "PACKAGE", tmp_path / "site/ambient_vcp")
    daemon = start_daemon()
    with ambient_vcp.Mesh(daemon.url, daemon.token("submitter"), ca_file=daemon.ca_file) as mesh:
        with pytest.raises(ambient_vcp.MeshError, match="publish python-pandas"):
            mesh.function(lambda rows: len(rows))(pd.Series([1]))


@pytest.mark.usefixtures("mesh")
def test_a_limit_on_modules_that_is_too_low_is_named(start_daemon, pd):
    daemon = start_daemon(args=["--max-module-mb", 64])
    with ambient_vcp.Mesh(daemon.url, daemon.token("submitter"), ca_file=daemon.ca_file) as mesh:
        with pytest.raises(ambient_vcp.ApiError, match=r"max_module_mb of at least \d\d$"):
            mesh.function(lambda: pd.NA)()
