# SPDX-License-Identifier: Apache-2.0
"""Packages from PyPI in the sandbox, uv in place of pip, and compiling on the mesh."""

import json
import os
import sys

import pytest

import ambient_vcp
from ambient_vcp.packages.bundle import prepare
from ambient_vcp.packages.resolver import LINKED
from harness.tools.interpreters import python_interpreter
from harness.tools.packages import CACHE, installed
from harness.tools.wheels import make_wheel, use_only_wheels_in
from manual.reader import Reader

# sympy accepts no later mpmath, and later releases of networkx do not run on Python 3.11.
WHEELS = ["sympy==1.14.0", "mpmath==1.3.0", "networkx==3.6.1", "pytz==2026.6", "dill==0.4.1",
          "markupsafe==3.0.4"]
UV = "uv==0.14.1"


@pytest.fixture(scope="module")
def downloads():
    place, pip = CACHE / "real-packages", [sys.executable, "-m", "pip", "--quiet"]
    linux = ["--only-binary=:all:", "--python-version=3.11", "--platform=manylinux2014_x86_64"]
    return installed(place, [*WHEELS, UV], [*pip, "download", "--dest=wheels", *linux, *WHEELS],
                     [*pip, "install", "--target=uv", UV])


@pytest.fixture(autouse=True)
def index(downloads, tmp_path, monkeypatch):
    use_only_wheels_in(downloads / "wheels", tmp_path / "cache", monkeypatch)


@pytest.fixture(scope="module")
def mesh(server, real_node, vcp):
    assert vcp("modules", "publish", python_interpreter(), "--name", "python").returncode == 0
    with ambient_vcp.Mesh(server.url, server.admin_token, python="python") as mesh:
        yield mesh


def test_the_examples_of_the_manual(programs, server, mesh, tmp_path):
    reader = Reader(programs, server, lambda *_, **__: None, tmp_path)  # The mesh has a node.
    reader.has_python_package()
    reader.env |= {name: value for name, value in os.environ.items() if name.startswith("PIP_")}
    reader.has("clients/python/src/ambient_vcp/python.wasm", python_interpreter())
    # From a checkout, `publish` would rebuild an interpreter that lacks the pinned hash.
    reader.replacements["publish python"] = "publish python --from clients/python/src/ambient_vcp"
    reader.env["VCP_PYTHON"] = "python"
    reader.follow("docs/guides/python-packages.md")


def test_uv_and_pip_give_the_same_bytes(downloads, monkeypatch, tmp_path):
    with_pip = (prepare(["pytz", "mpmath"]).folder / "lock.json").read_text()
    monkeypatch.setattr("ambient_vcp.packages.resolver.find_spec", lambda _: None)
    monkeypatch.setenv("PATH", str(downloads / "uv/bin"), prepend=os.pathsep)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "other"))
    assert (prepare(["pytz", "mpmath"]).folder / "lock.json").read_text() == with_pip


def test_without_python_3_11_one_rechecked_task_compiles_for_both_clients(mesh, vcp, monkeypatch):
    monkeypatch.setenv("VCP_COMPILE_PACKAGES", "mesh")

    @mesh.function(packages=["pytz"])
    def offset():
        import datetime
        import os

        import pytz
        ahead = pytz.timezone("Asia/Kolkata").utcoffset(datetime.datetime(2020, 1, 1))
        return [ahead.seconds / 3600, os.path.exists(pytz.__cached__)]

    assert offset() == [5.5, True]
    script = "import os, pytz; print(os.path.exists(pytz.__cached__))"
    ran = vcp("submit", "python", "--package", "pytz", "--", "-c", script, timeout=600,
              env={"VCP_COMPILE_PACKAGES": "mesh"})
    assert ran.stdout == b"True\n", ran.stderr

    _, second, _, first = (task.data for task in mesh.tasks(limit=4))
    assert first["verification"]["mode"] == "recheck"
    assert first["task_id"] in json.dumps(second["reused_from"])


def test_the_extras_of_pandas_bring_their_pure_packages(tmp_path, monkeypatch):
    added = [f"Requires-Dist: {name}; extra == '{extra}'"
             for name, extra in (("pytz", "zones"), ("markupsafe", "zones"), ("mpmath", "other"))]
    make_wheel(tmp_path, "pandas", LINKED["pandas"], metadata=["Provides-Extra: zones", *added])
    monkeypatch.setenv("PIP_FIND_LINKS", f"{os.environ['PIP_FIND_LINKS']} {tmp_path}")
    assert prepare(["pandas[zones]"]).versions.keys() == {"pandas", "pytz"}


@pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")
def test_dill_copies_a_closure(mesh):
    @mesh.function(packages=["dill"])
    def copied(n):
        import dill
        return dill.loads(dill.dumps(lambda x: x + n))(1)

    assert copied(2) == 3
