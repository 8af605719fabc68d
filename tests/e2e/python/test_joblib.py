# SPDX-License-Identifier: Apache-2.0
"""The mesh as a backend of joblib."""

import errno
import importlib
import json
import os
import sys
import time
import warnings
from pathlib import Path

import pytest

import ambient_vcp
from ambient_vcp import interpreter
from ambient_vcp.parallel.exceptions import recreate
from harness.tools.interpreters import python_interpreter
from harness.tools.packages import CACHE, installed, succeed
from harness.wait import eventually

pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")

JOBLIB = ["joblib==1.6.0", "cloudpickle==3.1.3"]


@pytest.fixture(scope="module")
def site():
    install = [sys.executable, "-m", "pip", "install", "--quiet", "--target", "site-packages"]
    return installed(CACHE / "joblib", JOBLIB, [*install, *JOBLIB]) / "site-packages"


@pytest.fixture(scope="module")
def joblib(site):
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(site)
        yield importlib.import_module("joblib")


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


def where(n):
    return n, {n: sys.platform}


@pytest.mark.parametrize("parallel", [
    {}, {"n_jobs": 1}, {"return_as": "generator", "batch_size": 7}])
def test_results_come_from_nodes_in_order_and_unchanged(run, parallel):
    assert list(run(where, range(40), parallel)) == [(n, {n: "wasi"}) for n in range(40)]


@pytest.mark.parametrize("imports", ["joblib, ambient_vcp", "ambient_vcp, joblib"])
def test_importing_the_package_is_enough(server, real_node, site, tmp_path, imports):
    (tmp_path / "main.py").write_text(f"""import sys, {imports}
with joblib.parallel_config(backend="vcp"):
    print(joblib.Parallel()([joblib.delayed(lambda: sys.platform)()]))""")
    env = {"PYTHONPATH": os.pathsep.join([str(site), str(Path(ambient_vcp.__file__).parents[1])]),
           "VCP_SERVER": server.url, "VCP_TOKEN": server.token("submitter"),
           "VCP_PYTHON": str(python_interpreter())}
    assert succeed(sys.executable, "-B", "main.py", cwd=tmp_path, env=env) == "['wasi']\n"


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
          pytest.raises(ambient_vcp.MeshError, match="build --scipy")):
        joblib.Parallel()([joblib.delayed(fit)(1)])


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
