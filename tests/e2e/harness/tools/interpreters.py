# SPDX-License-Identifier: Apache-2.0
"""The interpreters for Python and JavaScript, built from Debian's sources.

Each is cached under a hash of its build files, so a test never gets a stale build. The first build
takes a few minutes, and hours with SciPy.
"""

import filecmp
import hashlib
import shutil
from pathlib import Path

from harness.tools.packages import (
    CACHE,
    FOR_THE_PACKAGE,
    from_conda_forge,
    installed,
    locked,
    python314,
    succeed,
)

ROOT = Path(__file__).resolve().parents[4]
PACKAGE = ROOT / "clients" / "python" / "src" / "ambient_vcp"
NOT_THE_PINNED_BYTES = 3  # The exit status of a successful build with tools other than Debian 12's.
DEBIAN_PYTHON = "/usr/bin/python3"  # On Debian 12, it has the version of the plain interpreter.
BUILD_SECONDS = 6 * 3600
# These versions are the interpreters' own.
NUMPY = "numpy==2.4.6"
SCIENCE = [NUMPY, "scipy==1.18.1", "scikit-learn==1.10.0", "pandas==3.1.2", "joblib==1.6.0"]
PLAIN_INPUTS = ["*", "library/**/*", "../src/*/guest.py", "../src/*/calls/*.py"]
NUMPY_INPUTS = [*PLAIN_INPUTS, "with_numpy/**/*", "../../c/*"]
PYTHON313_INPUTS = [*PLAIN_INPUTS, "python313/**/*", "with_numpy/memory.c"]
NUMPY313_INPUTS = [*NUMPY_INPUTS, "python313/**/*", "lapack/**/*", "../../c/runtime/*"]
SCIPY_INPUTS = [*NUMPY313_INPUTS, "with_scipy/**/*"]
SKLEARN_INPUTS = [*SCIPY_INPUTS, "with_pandas/**/*", "with_sklearn/**/*"]


def python_interpreter():
    """Returns the path of CPython for WASI, and copies it into the package, as its build does.

    The package accepts its bundled copy only if it has the pinned SHA-256. To avoid depending on
    the tools that built it, pass the path as `Mesh(python=...)` or in VCP_PYTHON.
    """
    return _build_python("python.wasm", PLAIN_INPUTS)


def numpy_interpreter():
    """Does the same as python_interpreter for the interpreter with numpy."""
    return _build_python("python-numpy.wasm", NUMPY_INPUTS, "--numpy")


def pandas_interpreter():
    """Does the same for the interpreter with pandas."""
    return _build_python("python-pandas.wasm", [*NUMPY_INPUTS, "with_pandas/**/*"], "--pandas")


def python313_interpreter():
    """Does the same for CPython 3.13."""
    return _build_python("python313.wasm", PYTHON313_INPUTS, "--3.13")


def numpy313_interpreter():
    """Does the same for CPython 3.13 with numpy."""
    return _build_python("python313-numpy.wasm", NUMPY313_INPUTS, "--3.13-numpy")


def scipy_interpreter():
    """Does the same for CPython 3.13 with numpy and SciPy."""
    return _build_python("python-scipy.wasm", SCIPY_INPUTS, "--scipy")


def sklearn_interpreter():
    """Does the same for CPython 3.13 with numpy, SciPy, pandas and scikit-learn."""
    return _build_python("python-sklearn.wasm", SKLEARN_INPUTS, "--sklearn")


def package_sources(name, version="3.11"):
    """Returns the folder with the Python files and tests of a package for this Python."""
    work = CACHE / "interpreter" / ("" if version == "3.11" else version)
    return work / "wasm64" / name / "site" / name


def native_numpy():
    """Returns a Python for this machine with the same version of numpy."""
    return _environment("native-numpy", DEBIAN_PYTHON, [NUMPY])


def native_science():
    """Returns a Python 3.13 for this machine with the packages of sklearn_interpreter."""
    python = from_conda_forge("python3.13", "python=3.13.5") / "python"
    return _environment("native-science", python, SCIENCE)


def science_client():
    """Returns a Python with the same packages, in which our own package and the tests run too."""
    others = [package for package in FOR_THE_PACKAGE if not package.startswith("numpy==")]
    wanted = [*SCIENCE, *others, "pytest==9.2.0", "jsonschema==4.26.0"]
    return _environment("science-client", python314(), wanted)


def javascript_interpreter():
    """Returns the path of QuickJS for WASI."""
    work = CACHE / "javascript"
    with locked(work):
        return _build(ROOT / "examples" / "javascript", ["*"], work, "js.wasm")


def _environment(name, python, wanted):
    place = CACHE / name
    installed(place, wanted, [python, "-m", "venv", "."],
              [place / "bin" / "pip", "install", "--quiet", *wanted])
    return place / "bin" / "python"


def _build_python(name, inputs, *options):
    work = CACHE / "interpreter"
    with locked(work / "built" / name):  # The build takes the lock of `work / name` itself.
        built = _build(ROOT / "clients" / "python" / "interpreter", inputs, work, name, *options,
                       statuses=(0, NOT_THE_PINNED_BYTES))
        packaged = PACKAGE / name
        if not packaged.exists() or not filecmp.cmp(built, packaged, shallow=False):
            _copy_atomically(built, packaged)
    return built


def _build(sources, inputs, work, name, *options, statuses=(0,)):
    compiler = "clang-22" if "python313/**/*" in inputs else "clang-19"
    built = work / "built" / _hash_of(sources, inputs, compiler) / name
    if not built.exists():
        (work / name).unlink(missing_ok=True)
        succeed(sources / "build", *options, work, statuses=statuses, timeout=BUILD_SECONDS)
        built.parent.mkdir(parents=True, exist_ok=True)
        _copy_atomically(work / name, built)
    return built


def _hash_of(sources, inputs, compiler):
    """Hashes the inputs of a build: the files that match these patterns, and the compiler."""
    matches = sorted(file for pattern in inputs for file in sources.glob(pattern))
    files = [file for file in matches if file.is_file() and file.suffix not in (".md", ".pyc")]
    digest = hashlib.sha256(succeed(compiler, "--version").encode())
    for file in [*files, ROOT / "scripts" / "wasi.sh"]:
        digest.update(file.name.encode() + hashlib.sha256(file.read_bytes()).digest())
    return digest.hexdigest()[:16]


def _copy_atomically(source, target):
    partial = target.with_name(target.name + ".part")
    shutil.copyfile(source, partial)
    partial.replace(target)
