# SPDX-License-Identifier: Apache-2.0
"""Packages in the sandbox, and the interpreter that a mesh publishes. The wheels are made here."""

import json
import os
import warnings

import pytest

import ambient_vcp
from harness.tools.interpreters import python_interpreter
from harness.tools.wheels import make_wheel, use_only_wheels_in

ATLAS = {
    "atlas/__init__.py": """
import importlib.metadata, importlib.resources, os, pathlib, pkgutil
from maps.north import POLE

def report():
    here = pathlib.Path(__file__).parent
    with importlib.resources.as_file(importlib.resources.files(__name__) / "data/a.txt") as path:
        resource = open(path).read()
    return {"dependency": POLE, "version": importlib.metadata.version("atlas"),
            "data": [resource, (here / "data/b.txt").read_text()],
            "modules": [module.name for module in pkgutil.iter_modules(__path__)],
            "compiled": os.path.exists(__cached__)}

def fail():
    raise ValueError("off the map")
""",
    "atlas/__main__.py": "import sys; print(__name__, sys.argv[1:])",
    "atlas/data/a.txt": "A",
    "atlas/data/b.txt": "B",
}
REPORT = {"dependency": 90, "version": "2.1", "data": ["A", "B"], "modules": ["__main__"],
          "compiled": True}


@pytest.fixture(scope="module", autouse=True)
def index(tmp_path_factory):
    folder = tmp_path_factory.mktemp("wheels")
    make_wheel(folder, "atlas", "2.1", ATLAS, ["Requires-Dist: maps"])
    make_wheel(folder, "maps", files={"maps/north.py": "POLE = 90"})  # a namespace package
    with pytest.MonkeyPatch.context() as monkeypatch:
        use_only_wheels_in(folder, tmp_path_factory.mktemp("cache"), monkeypatch)
        yield folder


@pytest.fixture(scope="module", autouse=True)
def published(vcp, real_node):
    ran = vcp("modules", "publish", python_interpreter(), "--name", "python")
    assert ran.returncode == 0, ran.stderr
    return ran.stdout.decode().strip()


@pytest.fixture
def mesh(server):
    with ambient_vcp.Mesh(server.url, server.token("submitter", "ann"), ca_file=server.ca_file,
                          python="python") as mesh:
        yield mesh


def test_a_function_imports_a_package_that_reads_its_own_files(mesh):
    @mesh.function(packages=["atlas"])
    def report():
        import atlas
        return atlas.report()

    assert report() == REPORT


def test_a_traceback_shows_the_source_of_a_package(mesh):
    @mesh.function(packages="atlas")
    def fail():
        import atlas
        atlas.fail()

    with pytest.raises(ambient_vcp.TaskFailed, match=r'raise ValueError\("off the map"\)'):
        fail()


def test_a_client_notices_a_rebuilt_wheel(mesh, tmp_path):
    def value():
        import mine
        return mine.VALUE

    for number in (1, 2):
        wheel = make_wheel(tmp_path, "mine", files={"mine.py": f"VALUE = {number}"})
        os.utime(wheel, (number, number))
        assert mesh.function(packages=[wheel])(value)() == number


def test_a_script_imports_packages_and_the_modules_beside_it(vcp, tmp_path):
    (tmp_path / "json.py").write_text("raise SystemExit('this file is not imported')")
    (tmp_path / "beside.py").write_text("NAME = 'beside'")
    (tmp_path / "main.py").write_text(
        "import atlas, beside, json, sys\n"
        "print(json.dumps([__name__, sys.argv, input(), beside.NAME, atlas.report()]))")
    ran = vcp("submit", "python", "main.py", "one", "--file", "beside.py", "--package", "atlas",
              stdin=b"typed", cwd=tmp_path)
    assert ran.returncode == 0, ran.stderr
    assert json.loads(ran.stdout) == ["__main__", ["main.py", "one"], "typed", "beside", REPORT]


def test_the_script_of_a_sweep_imports_packages(vcp, tmp_path):
    (tmp_path / "main.py").write_text("import atlas, sys; print(atlas.POLE + int(sys.argv[1]))")
    (tmp_path / "sweep.toml").write_text(
        'program = "python"\nargv = ["main.py", "{n}"]\npackage = ["atlas"]\n'
        "[parameters]\nn = [1, 2]")
    ran = vcp("sets", "submit", "sweep.toml", cwd=tmp_path)
    assert ran.stdout == b"91\n92\n", ran.stderr


def test_a_file_that_a_script_leaves_open_is_written(vcp, tmp_path):
    (tmp_path / "main.py").write_text(
        "def cycle(): pass\nfile = open('/out/result', 'w')\nfile.write('kept')")
    vcp("submit", "python", "main.py", "--package", "atlas", "--out", "results", cwd=tmp_path)
    assert (tmp_path / "results/result").read_text() == "kept"


@pytest.mark.parametrize("arguments, printed", [
    (["-m", "atlas", "x"], b"__main__ ['x']\n"),
    (["-c", "import atlas, sys; print(atlas.POLE, sys.argv)", "x"], b"90 ['-c', 'x']\n")])
def test_a_module_or_a_command_runs_with_packages(vcp, arguments, printed):
    assert vcp("submit", "python", "--package", "atlas", "--", *arguments).stdout == printed


def test_vcp_says_why_it_cannot_bring_a_package(vcp, tmp_path):
    wheel = make_wheel(tmp_path, "fast", files={"fast.so": ""})
    ran = vcp("submit", "python", "--package", wheel, "--", "-c", "pass")
    assert ran.returncode != 0 and b"fast 1.0 has native code" in ran.stderr
    ran = vcp("submit", "python", "--package", "atlas", "--", "-u", "main.py")
    assert ran.returncode == 2 and b"must begin with a script" in ran.stderr


def test_vcp_names_the_interpreter_that_has_numpy(vcp, tmp_path):
    (tmp_path / "sweep.toml").write_text(
        'program = "python"\nargv = ["-c", "import numpy"]\ncount = 1')
    for command in (["submit", "python", "--package", "atlas", "--", "-c", "import numpy"],
                    ["sets", "submit", "sweep.toml"]):
        ran = vcp(*command, cwd=tmp_path)
        assert ran.returncode == 1 and b"use the interpreter python-numpy" in ran.stderr


def test_an_installation_without_an_interpreter_uses_the_published_one(server, start_daemon,
                                                                       published, monkeypatch,
                                                                       tmp_path):
    monkeypatch.setattr("ambient_vcp.interpreter.PACKAGE", tmp_path / "site/ambient_vcp")
    monkeypatch.setitem(vars(ambient_vcp.interpreter.PLAIN), "sha256", "0" * 64)

    def answer():
        return 42

    with ambient_vcp.Mesh(server.url, server.token("submitter", "bob")) as mesh:
        task = mesh.function(answer).submit()
        assert (task.result(), task.info().data["module_id"]) == (42, published)
    empty = start_daemon()
    with (ambient_vcp.Mesh(empty.url, empty.token("submitter")) as mesh,
          pytest.raises(ambient_vcp.MeshError, match=r"ambient_vcp\.publish python ")):
        mesh.function(answer)()


@pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
def test_a_native_dependency_fails_only_when_it_is_imported(mesh, index):
    make_wheel(index, "plots", files={"space/plots/__init__.py": "", "space/plots/c.abi3.so": ""})
    make_wheel(index, "study", metadata=["Requires-Dist: plots"], files={"space/study.py": """
def plain(): return 1
def plot(): import space.plots.c
def either():
    print("before" * 50_000)
    try: plot()
    except ImportError: print("after" * 50_000)
"""})

    @mesh.function(packages=["study"])
    def call(name):
        import space.study
        return getattr(space.study, name)()

    assert call("plain") == 1
    with pytest.raises(ambient_vcp.TaskFailed, match=r"plots 1\.0 \(needed by study\) has native"):
        call("plot")
    with pytest.warns(ambient_vcp.MeshWarning, match=r"went on without plots 1\.0"):
        call("either")
    with ambient_vcp.Pool(mesh=mesh, packages=["study"]) as pool:
        with warnings.catch_warnings(), pytest.raises(ModuleNotFoundError):
            warnings.simplefilter("error", ambient_vcp.MeshWarning)
            pool.apply(call.__wrapped__, ["plot"])
        with pytest.warns(ambient_vcp.MeshWarning, match="went on without plots"):
            pool.apply(call.__wrapped__, ["either"])
