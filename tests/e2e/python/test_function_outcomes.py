# SPDX-License-Identifier: Apache-2.0
"""Results that contain paths or are collected later, and what a failure tells."""

import subprocess
import sys
from pathlib import Path, PureWindowsPath

import pytest

import ambient_vcp
from ambient_vcp import Mesh, MeshWarning, TaskFailed
from ambient_vcp.functions.results import decode_result
from ambient_vcp.parallel.sklearn_calls import add_advice
from harness.calls.modules import users_folder
from harness.tools.interpreters import python_interpreter

pytestmark = pytest.mark.filterwarnings("error::ambient_vcp.MeshWarning")


@pytest.fixture(scope="module")
def mesh(server, real_node):
    with Mesh(server.url, server.admin_token, python=python_interpreter()) as mesh:
        yield mesh


def test_only_the_first_call_that_returns_a_path_runs_twice(mesh, caplog):
    same = mesh.function(tags={"test": "twice"})(lambda it: it)
    value = {Path("a/b"): [PureWindowsPath("c:/d"), Path("/home/e"), "large" * 20_000]}
    task = same.submit(value)
    assert task.result() == value == same.task(task.id).result() == same(value)
    assert "returns_paths=True" in caplog.text
    statuses = [it.status for it in mesh.tasks(tags={"test": "twice"})]
    assert statuses == ["completed", "completed", "failed"]


@pytest.mark.parametrize("is_declared", [False, True])
def test_a_map_returns_the_paths_of_its_files(mesh, tmp_path, caplog, is_declared):
    @mesh.function(out=tmp_path, returns_paths=is_declared)
    def write(name):
        Path(name).write_text(name)
        return Path(name)

    assert [(tmp_path / it).read_text() for it in write.map("abc")] == [*"abc"]
    assert ("run again" in caplog.text) != is_declared


def test_a_path_of_the_sandbox_gets_a_warning(mesh):
    with pytest.warns(MeshWarning, match="valid only on the node"):
        mesh.function(files={"a": b""}, returns_paths=True)(lambda: Path("a").absolute())()


def test_a_log_can_cause_only_one_more_run(mesh):
    @mesh.function(tags={"test": "once"})
    def pretend():
        raise TypeError("a pathlib.PosixPath cannot be returned")

    with pytest.raises(TaskFailed):
        pretend()
    assert len(mesh.tasks(tags={"test": "once"})) == 2


@pytest.mark.parametrize("content", [b'["os", "a"]', b'["Path", 1]', b'"a"'])
def test_a_malformed_path_is_refused(content):
    with pytest.raises(ValueError, match="cannot be decoded"):
        decode_result(b'{"__path__": %s}' % content, {})


def test_another_process_decodes_a_result(mesh, server, tmp_path):
    with users_folder(tmp_path) as load:
        study = load("from dataclasses import dataclass\n@dataclass\nclass Fit: x: object\n"
                     "class Given: pass\ndef fit(x): return Fit(x)")
        fit = mesh.function(study.fit)
        script = (f"import ambient_vcp, {study.__name__} as study\n"
                  "print(ambient_vcp.Mesh().function(study.fit).task(input()).result())")
        env = {"VCP_SERVER": server.url, "VCP_TOKEN": server.admin_token,
               "PYTHONPATH": Path(ambient_vcp.__file__).parent.parent}
        printed = subprocess.check_output([sys.executable, "-c", script], env=env, text=True,
                                          input=fit.submit(b"a").id, timeout=300)
        assert printed == "Fit(x=b'a')\n"
        id = fit.submit(study.Given()).id
        with pytest.raises(ValueError, match="nor its arguments have the class Given"):
            fit.task(id).result()
        assert type(fit.task(id, study.Given()).result().x) is study.Given


def test_a_failure_lists_its_causes(mesh):
    with pytest.raises(TaskFailed) as failed:
        mesh.function(lambda: len(bytearray(1 << 30)))()
    assert failed.value.causes == ("memory_limit",)


def test_a_fit_that_could_not_write_its_cache_names_the_option(mesh):
    @mesh.function
    def fit_and_score():
        import traceback
        try:
            Path("/tmp/no-such-cache/joblib").mkdir(parents=True)
        except OSError:
            return {"fit_error": traceback.format_exc(), "fit_time": 0, "test_scores": 0}

    assert "scratch_bytes" in add_advice(fit_and_score())["fit_error"]
