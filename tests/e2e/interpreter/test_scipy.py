# SPDX-License-Identifier: Apache-2.0
"""The interpreter with SciPy computes what a desktop does.

This belongs to the step `scipy` of `scripts/test`, because the build takes long.
"""

import hashlib
import json
import shutil
from pathlib import Path

import pytest
from test_numpy import same

import ambient_vcp
from ambient_vcp.interpreter import SCIPY
from harness.tools.interpreters import native_science, scipy_interpreter
from harness.tools.packages import succeed

CASES = Path(__file__).with_name("scipy_cases.py")
MEMORY = ["--memory-mb", 512]

IMPORT_EVERYTHING = """
import importlib, sys, scipy.linalg._matfuncs_sqrtm  # It must come before its extension module.
for name in [*scipy.submodules, *sys.builtin_module_names]:
    importlib.import_module(f"scipy.{name}" if name in scipy.submodules else name)
print(sum(name.startswith("scipy.") for name in sys.builtin_module_names))
from scipy import odr
"""

DRAW_NUMBERS = """
from scipy import optimize, sparse, stats
print(stats.norm.rvs(), stats.multivariate_normal.rvs(), stats.Normal().sample(),
      stats.qmc.Sobol(1).random()[0, 0], sparse.random_array((1, 1), density=1).sum(),
      optimize.differential_evolution(sum, [(0, 1)], maxiter=1, polish=False).fun)
"""

# Natively, a second value of `threads` is an error, so scipy_cases.py cannot compare this.
SOLVE_WITH_THREADS = """
from scipy.optimize import linprog
print([linprog([-1, -2], [[1, 1]], [3], options={"threads": n}).fun for n in (4, 2)])
"""


@pytest.fixture(scope="session")
def interpreter():
    return scipy_interpreter()


def test_values_warnings_and_errors_are_those_of_native_scipy(run_python, interpreter, tmp_path):
    expected = json.loads(succeed(native_science(), "-B", CASES))
    files = [CASES.name, "numpy_cases.py"]
    for name in files:
        shutil.copy(CASES.with_name(name), tmp_path)
    options = [*MEMORY, *(f"--file={name}" for name in files)]
    ran = run_python(interpreter, CASES.name, options=options)
    assert ran.returncode == 0, ran.stderr.decode()
    found = json.loads(ran.stdout)
    assert found.keys() == expected.keys()
    differences = [f"{case}\n  here:   {found[case]!s:.1500}\n  native: {expected[case]!s:.1500}"
                   for case in expected if not same(found[case], expected[case])]
    assert not differences, "\n".join(differences)


def test_lapack_works(run_python, interpreter):
    code = CASES.with_name("lapack_cases.py").read_text()
    ran = run_python(interpreter, "-c", code, options=MEMORY)
    assert (ran.returncode, ran.stdout) == (0, b"ok\n"), ran.stderr.decode()


def test_everything_can_be_imported_except_odr(run_python, interpreter):
    ran = run_python(interpreter, "-c", IMPORT_EVERYTHING, options=MEMORY)
    assert b"ImportError: scipy.odr is written in Fortran" in ran.stderr, ran.stderr.decode()
    assert int(ran.stdout) > 100


def test_highs_solves_on_one_thread_when_asked_for_several(run_python, interpreter):
    ran = run_python(interpreter, "-c", SOLVE_WITH_THREADS, options=MEMORY)
    assert ran.stdout == b"[-6.0, -6.0]\n", ran.stderr.decode()


def test_errstate_raises_and_warns_that_it_misses_some_errors(run_python, interpreter):
    code = "from scipy import special\nwith special.errstate(all='raise'): special.gammaln(0)"
    log = run_python(interpreter, "-c", code, options=MEMORY).stderr.decode()
    assert "<string>:2: RuntimeWarning: the sandbox has no floating-point flags" in log
    assert "SpecialFunctionError: scipy.special/lgam: singularity" in log


def test_random_numbers_follow_the_seed_of_the_task(run_python, interpreter):
    runs = [run_python(interpreter, "-c", DRAW_NUMBERS, options=[*MEMORY, "--seed", seed])
            for seed in (1, 1, 2)]
    first, again, other = (ran.stdout.split() for ran in runs)
    assert first == again and len({*first, *other}) == 12, runs[0].stderr.decode()


@pytest.mark.usefixtures("real_node")
def test_a_function_that_imports_scipy_runs_on_a_node(server, interpreter):
    is_pinned = hashlib.sha256(interpreter.read_bytes()).hexdigest() == SCIPY.sha256
    with ambient_vcp.Mesh(server.url, server.token("submitter"), ca_file=server.ca_file,
                          python=None if is_pinned else interpreter) as mesh:

        @mesh.function
        def probability_and_sample(limit):
            from scipy import integrate, stats

            return [integrate.quad(stats.norm.pdf, -limit, limit)[0], float(stats.norm.rvs())]

        probabilities, samples = zip(*probability_and_sample.map([1, 2]), strict=True)
    assert probabilities == pytest.approx([0.682689492, 0.954499736])
    assert samples[0] != samples[1]
