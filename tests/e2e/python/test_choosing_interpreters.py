# SPDX-License-Identifier: Apache-2.0
"""Which interpreter a call gets, and with what limits. The mesh has stand-ins under their names,
and no node, so nothing is built or run."""

import dataclasses
import functools
import re
import sys
from pathlib import Path

import httpx
import pytest

from ambient_vcp import ApiError, Mesh, MeshError, MeshWarning, interpreter
from ambient_vcp.functions import function_source, origins
from ambient_vcp.packages import command
from ambient_vcp.packages.resolver import LINKED
from harness import modules
from harness.calls.modules import users_folder
from harness.tools.wheels import make_wheel, use_only_wheels_in

pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")

STAND_INS = {it.name: f"{modules.echo().rstrip()[:-1]} (func (export \"{it.name}\")))"
             for it in interpreter.ALL}
EMPTY_COMMAND = bytes.fromhex("0061736d01000000 010401600000 03020100 0503010001"
                              "071302065f73746172740000066d656d6f72790200 0a040102000b")
HELPER = "def helper():\n import scipy\n return 1\n"


@pytest.fixture(scope="module")
def published(vcp, tmp_path_factory):
    """The names of the published modules, by id."""
    file, names = tmp_path_factory.mktemp("modules") / "module.wat", {}
    for name, text in STAND_INS.items():
        file.write_text(text)
        ran = vcp("modules", "publish", file, "--name", name)
        assert ran.returncode == 0, ran.stderr
        names[ran.stdout.decode().strip()] = name
    return names


@pytest.fixture(autouse=True)
def load(tmp_path, monkeypatch):
    """Makes a user without interpreters, SciPy or an index, and loads their function `f`."""
    monkeypatch.setattr(interpreter, "PACKAGE", tmp_path / "site/ambient_vcp")
    monkeypatch.setattr(origins, "location", functools.partial(location, origins.location))
    monkeypatch.delenv("VCP_PYTHON", raising=False)
    monkeypatch.delenv("VCP_PYTHON_VERSION", raising=False)
    (tmp_path / "site-packages").mkdir()
    monkeypatch.syspath_prepend(tmp_path / "site-packages")
    use_only_wheels_in(tmp_path, tmp_path / "cache", monkeypatch)
    # Without a Python of the right version, a task would have to compile the packages.
    monkeypatch.setattr("ambient_vcp.packages.bundle._compile",
                        lambda _, folder: (folder / "bytecode").touch())
    with users_folder(tmp_path) as load:
        yield lambda source: load(source).f


def location(real, name):
    place = real(name)
    is_hidden = name in ("scipy", "sklearn") and not (place and place.is_relative_to(Path.cwd()))
    return None if is_hidden else place


@pytest.fixture
def connect(server, names):
    meshes = []

    def connect(daemon=server, **options):
        token = daemon.token("submitter", names("owner"))
        meshes.append(Mesh(daemon.url, token, ca_file=daemon.ca_file, **options))
        return meshes[-1]

    yield connect
    for mesh in meshes:
        mesh.close()


@pytest.fixture
def chosen(connect, published, load):
    """Returns the name of the interpreter that a function gets."""

    def chosen(source, *args, mesh=None, **options):
        task = (mesh or connect()).function(**options)(load(source)).submit(*args)
        return published[task.info().data["module_id"]]

    return chosen


def settings(mesh, task_id):
    return mesh.request("GET", f"/tasks/{task_id}/settings").json()


@pytest.mark.parametrize("source, name", [
    ("def f(): import scipy.stats", "python-scipy"),
    ("def f():\n import numpy\n from scipy import optimize", "python-scipy"),
    ("def f(): from sklearn.svm import SVC", "python-sklearn"),
    ("def f(): import scipy, pandas", "python-sklearn"),
    (HELPER + "def f(): return 1 + int(helper())", "python-scipy"),
    ("def make():\n def helper(): import scipy\n return lambda: helper()\nf = make()",
     "python-scipy"),
    ("import functools\ndef g(x): import scipy\nf = functools.partial(g, 1)", "python-scipy"),
])
def test_an_import_selects_its_interpreter(chosen, source, name):
    assert chosen(source) == name


@pytest.mark.parametrize("source, name", [
    ("def f():\n try: import scipy\n except ImportError: pass", "python"),
    ("def f(fancy=False):\n import numpy\n if fancy: import sklearn", "python-numpy"),
    ("def f(simple=True):\n if simple: return 1\n import scipy", "python"),
    ("def f():\n def unused(): import scipy", "python"),
    ("from contextlib import suppress\ndef f():\n with suppress(ImportError): import scipy",
     "python"),
    (HELPER + "def f(simple=True): return simple or helper()", "python"),
    ("class Model:\n def fit(self): import scipy\ndef f(): Model()", "python"),
])
def test_a_function_that_can_run_without_scipy_stays_where_it_is(chosen, source, name):
    assert chosen(source) == name


@pytest.fixture
def scipy(tmp_path):
    source = f"__version__ = {LINKED['scipy']!r}\nclass Spline: pass\ndef fit(): pass"
    (tmp_path / "site-packages/scipy.py").write_text(source)
    yield __import__("scipy")
    del sys.modules["scipy"]


def test_globals_and_arguments_of_an_installed_scipy_select_it(chosen, scipy):
    assert chosen("from scipy import fit\ndef f(x): return x and fit()", 0) == "python-scipy"


def test_each_call_of_a_map_gets_what_its_argument_needs(connect, published, scipy):
    mesh = connect()
    with mesh.executor() as executor:
        executor.map(lambda value: None, [1, scipy.Spline()])
        tasks = mesh.tasks()
        executor.shutdown(cancel_futures=True)
    assert sorted(published[task.data["module_id"]] for task in tasks) == ["python", "python-scipy"]


def test_an_optional_import_of_an_installed_scipy_gets_a_warning(chosen, scipy):
    with pytest.warns(MeshWarning, match=r"without scipy .*packages="):
        assert chosen("def f():\n try: import scipy\n except ImportError: pass") == "python"


@pytest.mark.parametrize("metadata, name", [
    (["Requires-Dist: scipy>=1.10"], "python-scipy"),
    (["Requires-Dist: scipy", "Requires-Python: >=3.12"], "python-scipy"),
    (["Requires-Dist: scikit-learn", "Requires-Dist: joblib"], "python-sklearn"),
    (["Requires-Dist: scipy; python_version >= '3.12'"], "python"),
    (["Provides-Extra: fast", "Requires-Dist: scipy; extra == 'fast'"], "python"),
])
def test_a_package_selects_what_it_requires(chosen, tmp_path, metadata, name):
    make_wheel(tmp_path, "lab", metadata=metadata)
    make_wheel(tmp_path, "joblib")
    assert chosen("def f(): import lab", packages=["lab"]) == name


def test_the_extras_of_pandas_do_not_change_the_version_of_python(chosen, tmp_path):
    make_wheel(tmp_path, "pandas", "3.1.2",
               metadata=["Provides-Extra: all", "Requires-Dist: scipy; extra == 'all'"])
    assert chosen("def f(): pass", packages=["pandas[all]"]) == "python-pandas"


@pytest.mark.parametrize("source, requirement, error", [
    ("def f(): pass", "scipy<1.15", r"contains scipy 1\.18\.1"),
    ("def f(): import sklearn", "joblib==1.0", r"contains joblib 1\.6\.0"),
    ("def f(): pass", "modern", r'can run with python_version="3\.13"'),
])
def test_a_clash_of_versions_is_named(chosen, tmp_path, source, requirement, error):
    make_wheel(tmp_path, "joblib")
    make_wheel(tmp_path, "modern", metadata=["Requires-Python: >=3.12"])
    with pytest.raises(MeshError, match=error):
        chosen(source, packages=[requirement])


@pytest.mark.parametrize("imported, name", [
    ("os", "python313"), ("numpy", "python313-numpy"), ("pandas", "python-sklearn")])
def test_an_option_chooses_python_3_13(chosen, connect, monkeypatch, imported, name):
    source = f"def f(): import {imported}"
    assert chosen(source, python_version="3.13") == name
    assert chosen(source, mesh=connect(python_version="3.13")) == name
    monkeypatch.setenv("VCP_PYTHON_VERSION", "3.13")
    assert chosen(source) == name != chosen(source, python_version="3.11")


def test_options_that_cannot_be_followed_are_refused(chosen, connect):
    with pytest.raises(ValueError, match=r"python_version is 3\.11 or 3\.13, not '3\.12'"):
        connect(python_version="3.12")
    for options, error in (({"python_version": "3.11"}, "scipy cannot run with python_version"),
                           ({"python": "python"}, "names python, which does not have scipy")):
        with pytest.raises(MeshError, match=error):
            chosen("def f(): import scipy", mesh=connect(**options))
    with pytest.raises(MeshError, match=r"names python, which does not have Python 3\.13"):
        connect(python="python").function(python_version="3.13")(lambda: None)()


def test_a_named_interpreter_runs_every_function(chosen, connect):
    source = "def f(x=0):\n if x: import scipy, numpy"
    for name in ("python", "python-sklearn"):
        assert chosen(source, mesh=connect(python=name)) == name


def test_newer_syntax_needs_the_option(chosen, monkeypatch):
    # The Python of these tests cannot compile syntax that is newer than the nodes' default.
    monkeypatch.setattr(function_source, "DEFAULT_PYTHON", (3, 9))
    source = "def f(newer=0):\n match newer:\n  case _: pass"
    with pytest.raises(TypeError, match=r'Pattern matching .*python_version="3\.13"'):
        chosen(source)
    assert chosen(source, python_version="3.13") == "python313"


def test_tasks_with_scipy_get_more_memory(connect, published, load):
    mesh, function = connect(), load("def f(): import scipy")
    sweep = mesh.sets.sweep("python-sklearn", "{n}", parameters={"n": [1]})
    tasks = [mesh.function(function).submit(), mesh.submit("python-scipy"),
             *mesh.sets.tasks(sweep.id), mesh.submit("python313"),
             mesh.function(limits={"memory_mb": 300})(function).submit()]
    assert [settings(mesh, task.id)["limits"]["memory_mb"] for task in tasks] == [
        512, 512, 512, 256, 300]


def test_an_interpreter_that_is_nowhere_is_not_built(connect, start_daemon, load, tmp_path,
                                                     monkeypatch):
    monkeypatch.setattr(interpreter, "_checkouts", lambda: iter([tmp_path]))
    monkeypatch.delattr(interpreter.Interpreter, "_build")
    mesh, advice = connect(start_daemon()), r"ambient_vcp\.publish python-scipy"
    with pytest.raises(MeshError, match=advice):
        mesh.function(load("def f(): import scipy"))()
    with pytest.raises(FileNotFoundError, match=advice):
        mesh.submit("python-scipy")


def test_a_larger_interpreter_serves_when_the_usual_one_is_nowhere(connect, start_daemon, load,
                                                                   tmp_path):
    mesh = connect(start_daemon())
    id = mesh.request("POST", "/modules?name=python-sklearn", content=modules.echo(),
                      headers={"Content-Type": "text/wat"}).json()["module_id"]
    make_wheel(tmp_path, "lab", metadata=["Requires-Dist: pandas"])
    fit, table = load("def fit(): import scipy\ndef table(): import pandas\nf = fit, table")
    for function, packages in ((fit, []), (table, []), (lambda: None, ["lab"])):
        task = mesh.function(packages=packages)(function).submit()
        assert task.info().data["module_id"] == id
        assert settings(mesh, task.id)["limits"]["memory_mb"] == 512
    with pytest.raises(MeshError, match="publish python-pandas"):
        mesh.function(python_version="3.11")(table).submit()


def test_a_named_interpreter_is_reread_only_if_changed(start_daemon, load, tmp_path, monkeypatch):
    daemon, file, reads, read_bytes = start_daemon(), tmp_path / "own.wasm", [], Path.read_bytes
    monkeypatch.setattr(Path, "read_bytes", lambda path: reads.append(path) or read_bytes(path))
    padding = bytes.fromhex("00 808040") + bytes(1 << 20)  # a custom section of 1 MiB
    with Mesh(daemon.url, daemon.admin_token, ca_file=daemon.ca_file, python=file) as mesh:
        function, ids = mesh.function(load("def f(): pass")), []
        for size in (1, 2):
            file.write_bytes(EMPTY_COMMAND + padding * size)
            ids += [function.submit().info().data["module_id"] for _ in range(2)]
    assert ids[0] == ids[1] != ids[2] == ids[3]
    assert reads.count(file) == 2


def test_an_interpreter_is_uploaded_once(start_daemon, load, tmp_path, monkeypatch):
    daemon, posts, send = start_daemon(), [], httpx.AsyncClient.send

    def recording(self, request, **options):
        if request.method == "POST" and request.url.path.endswith("/modules"):
            posts.append(request)
        return send(self, request, **options)

    monkeypatch.setattr(httpx.AsyncClient, "send", recording)
    monkeypatch.setattr(interpreter, "_checkouts", lambda: iter([tmp_path]))
    built = tmp_path / "src/ambient_vcp/python-scipy.wasm"
    built.parent.mkdir(parents=True)
    built.write_bytes(EMPTY_COMMAND)
    function = load("def f(): import scipy")

    def module_of(submit):
        with Mesh(daemon.url, daemon.admin_token, ca_file=daemon.ca_file) as mesh:
            return submit(mesh).info().data["module_id"]

    with pytest.warns(MeshWarning, match="does not have the hash that this package pins"):
        [id] = {module_of(lambda mesh: mesh.function(function).submit()) for _ in range(2)}
    built.unlink()
    pinned = dataclasses.replace(interpreter.SCIPY, sha256=id.removeprefix("sha256:"))
    monkeypatch.setattr(interpreter, "ALL", (pinned,))
    assert module_of(lambda mesh: mesh.function(function).submit()) == id
    assert module_of(lambda mesh: mesh.submit("python-scipy")) == id
    assert len(posts) == 1


def test_an_earlier_pin_is_accepted_and_preferred(connect, published, load, monkeypatch):
    mesh = connect()
    old = mesh.upload(modules.printing("the earlier build").encode())
    new = next(id for id, name in published.items() if name == "python-scipy")
    pinned = dataclasses.replace(interpreter.SCIPY, sha256=new.removeprefix("sha256:"),
                                 earlier=(old.removeprefix("sha256:"),))
    monkeypatch.setattr(interpreter, "ALL", (pinned,))
    assert interpreter.named(old) == interpreter.named(new) == pinned
    task = mesh.function(load("def f(): import scipy")).submit()
    assert task.info().data["module_id"] == old


def test_vcp_knows_the_version_of_each_interpreter(tmp_path):
    make_wheel(tmp_path, "lab")
    for known in interpreter.ALL:
        assert command._prepare(str(known.file), ["lab"]).python == known.version


@pytest.mark.parametrize("limit_mb", [0, 64])
def test_temporary_files_get_the_scratch_space_that_a_mesh_allows(connect, start_daemon, load,
                                                                  tmp_path, limit_mb):
    mesh = connect(start_daemon(args=["--max-scratch-mb", limit_mb]),
                   python=modules.echo().encode())
    function = load("import tempfile\ndef f(x): return x or tempfile.gettempdir()")
    with mesh.executor() as executor:
        executor.map(function, range(3))
        sizes = [settings(mesh, task.id)["limits"].get("scratch_bytes", 0) for task in mesh.tasks()]
        executor.shutdown(cancel_futures=True)
    assert sizes == [limit_mb << 20] * 3
    refusal = re.escape("(max_scratch_mb)")
    with pytest.raises(ApiError, match=refusal):
        mesh.function(limits={"scratch_bytes": 256 << 20})(function).submit(1)
    for options in ({"out": "results"}, {"packages": [make_wheel(tmp_path, "lab")]}):
        if limit_mb:
            task = mesh.function(**options)(function).submit(1)
            assert settings(mesh, task.id)["limits"]["scratch_bytes"] == limit_mb << 20
        else:
            with pytest.raises(ApiError, match=refusal):
                mesh.function(**options)(function).submit(1)
