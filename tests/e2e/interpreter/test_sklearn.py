# SPDX-License-Identifier: Apache-2.0
"""The interpreter with scikit-learn fits the models that a desktop does.

This belongs to the step `scipy` of `scripts/test`, because the build takes long.
"""

import hashlib
import json
import re
from pathlib import Path

import pytest
from test_numpy import same

import ambient_vcp
from ambient_vcp import interpreter as interpreters
from harness.tools.interpreters import native_science, sklearn_interpreter
from harness.tools.packages import succeed
from harness.tools.wheels import make_wheel, use_only_wheels_in

CASES = Path(__file__).with_name("sklearn_cases.py")
TOLERANCE = 1e-5  # Iterative solvers amplify the differences in rounding.

IMPORT_EVERYTHING = """
import importlib, os, sys, threadpoolctl
print(dict(os.environ), threadpoolctl.threadpool_info())
names = [name for name in sys.builtin_module_names if name.startswith(("sklearn.", "pandas."))]
print(len(list(map(importlib.import_module, names))) > 100)
from sklearn import *
"""

DRAW_NUMBERS = """
import pandas
from sklearn import datasets, ensemble, model_selection
X, y = datasets.load_diabetes(return_X_y=True)
print(ensemble.ExtraTreesRegressor(2).fit(X, y).feature_importances_[0],
      y[next(model_selection.ShuffleSplit().split(X))[1]].std(), pandas.Series(y).sample(99).std())
"""

SAVE_AND_LOAD = """
import joblib
from sklearn import datasets, svm
X, y = datasets.load_iris(return_X_y=True)
joblib.dump(svm.SVC().fit(X, y), "/out/model", compress=3)
joblib.dump(X, "/out/data")
print(joblib.load("/out/model").score(joblib.load("/out/data", mmap_mode="r"), y))
try:
    joblib.load("/out/data", mmap_mode="r+")
except OSError as error:
    print(error)
"""


@pytest.fixture(scope="session")
def interpreter():
    return sklearn_interpreter()


@pytest.fixture
def output_of(run_python, interpreter):
    """Runs code, which must succeed without a warning, and returns what it has printed."""

    def run(code, *options):
        ran = run_python(interpreter, "-c", code, options=["--memory-mb", 512, *options])
        said = re.sub(r"\Avcp: compiling a program .*\n", "", ran.stderr.decode())
        assert (ran.returncode, said) == (0, "")
        return ran.stdout.decode()

    return run


@pytest.fixture
def mesh(server, interpreter, monkeypatch):
    """Returns a client that chooses the interpreter by itself, whichever tools have built it."""
    built = hashlib.sha256(interpreter.read_bytes()).hexdigest()
    monkeypatch.setitem(vars(interpreters.SKLEARN), "sha256", built)
    with ambient_vcp.Mesh(server.url, server.token("submitter"), ca_file=server.ca_file) as mesh:
        yield mesh


def test_values_warnings_and_errors_are_those_of_native_sklearn(output_of):
    expected = json.loads(succeed(native_science(), CASES))
    found = json.loads(output_of(CASES.read_text()))
    assert found.keys() == expected.keys()
    differences = [f"{case}\n  here:   {found[case]!s:.1500}\n  native: {expected[case]!s:.1500}"
                   for case in expected if not same(found[case], expected[case], TOLERANCE)]
    assert not differences, "\n".join(differences)


def test_everything_can_be_imported_and_the_environment_is_the_tasks(output_of):
    assert output_of(IMPORT_EVERYTHING, "--env", "A=b") == "{'A': 'b'} []\nTrue\n"


def test_random_numbers_follow_the_seed_of_the_task(output_of):
    first, again, other = (output_of(DRAW_NUMBERS, "--seed", seed).split() for seed in (1, 1, 2))
    assert first == again and len({*first, *other}) == 6


def test_a_model_is_saved_and_data_is_mapped_only_for_reading(output_of):
    score, error = output_of(SAVE_AND_LOAD, "--out", "out").splitlines()
    assert float(score) == pytest.approx(146 / 150) and "only for reading" in error


def score_forest(depth):
    from sklearn import datasets, ensemble, model_selection

    forest = ensemble.RandomForestClassifier(10, max_depth=depth, random_state=0, n_jobs=-1)
    iris = datasets.load_iris(return_X_y=True, as_frame=True)
    return float(model_selection.cross_val_score(forest, *iris, n_jobs=2).mean())


@pytest.mark.usefixtures("real_node")
def test_a_function_that_imports_sklearn_runs_on_a_node(mesh):
    stump, deep = mesh.function(score_forest).map([1, 5])
    assert 0.6 < stump < deep <= 1


def test_another_joblib_than_the_interpreters_is_refused(mesh, tmp_path, monkeypatch):
    use_only_wheels_in(tmp_path, tmp_path / "cache", monkeypatch)
    make_wheel(tmp_path, "joblib", "1.4")
    with pytest.raises(ambient_vcp.MeshError, match=r"contains joblib 1\.6\.0"):
        mesh.function(score_forest, packages="joblib==1.4")(1)
