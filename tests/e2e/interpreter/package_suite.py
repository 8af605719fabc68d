#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs a package's own tests in the sandbox, except the slow ones, and reports how many pass.

  tests/e2e/interpreter/package_suite.py --bin-dir build/release/bin PACKAGE [PATTERN...]

A pattern selects test files, such as 'linalg/*'; SUITES has the defaults. Exits with 1 if a test
fails that neither sandbox_failures.txt nor PACKAGE_failures.txt lists.
"""

import argparse
import json
import subprocess
import sys
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))

from harness.tools import interpreters  # noqa: E402
from harness.tools.packages import CACHE, installed  # noqa: E402

# These run in the sandbox. The latest hypothesis has native code, and the lists of known failures
# were recorded with this pytest, so raise it together with the interpreters.
TOOLS = ["pytest==8.4.2", "hypothesis==6.142.2"]
# These test tools for compilers and type checkers, ctypes, and wrappers for vector instructions.
LEFT_OUT = ("f2py/*", "typing/*", "tests/test_ctypeslib.py", "*/test_cython_abi.py",
            "*/test_simd*")
# All of pandas' tests would take hours. These files use its larger extension modules.
PANDAS_SAMPLE = [f"tests/{name}.py" for name in """
    arrays/sparse/test_libsparse frame/test_query_eval groupby/test_groupby groupby/test_libgroupby
    indexes/test_engines io/json/test_ujson io/parser/test_c_parser_only libs/test_*
    reshape/merge/test_merge scalar/period/test_period scalar/timestamp/test_timestamp test_algos
    test_nanops tslibs/test_* window/test_rolling""".split()]
FILES_PER_RUN = 8


@dataclass
class Suite:
    interpreter: Callable[[], Path]
    patterns: list[str]
    version: str = "3.11"


def folders(names):
    return [f"{name}/*" for name in names.split()]


SUITES = {
    "numpy": Suite(interpreters.numpy_interpreter, ["*"]),
    "pandas": Suite(interpreters.pandas_interpreter, PANDAS_SAMPLE),
    "scipy": Suite(interpreters.scipy_interpreter, folders("""
        cluster fft integrate interpolate linalg ndimage optimize signal sparse spatial special
        stats"""), "3.13"),
    "sklearn": Suite(interpreters.sklearn_interpreter, folders("""
        cluster ensemble linear_model model_selection svm tree"""), "3.13"),
}


def install_tools(version):
    """Returns a folder with pytest and its bytecode for this version of Python."""
    place = CACHE / f"suite-tools-{version}"
    python = interpreters.DEBIAN_PYTHON if version == "3.11" else interpreters.native_science()
    installed(place, TOOLS, [python, "-m", "venv", "venv"],
              [place / "venv/bin/pip", "install", "-q", "--no-compile", "--target=tools", *TOOLS],
              [python, "-m", "compileall", "--invalidation-mode=unchecked-hash", "tools"])
    return place / "tools"


def run_files(command, files):
    """Returns the outcome and message of each test. Starts again after a test that traps."""
    outcomes = {}
    while True:
        ran = subprocess.run([*command, *files], input=json.dumps(list(outcomes)), text=True,
                             capture_output=True, check=False)
        reports = [json.loads(line[5:]) for line in ran.stdout.splitlines() if line[:5] == "test "]
        outcomes |= {name: (outcome, message) for name, outcome, message in reports}
        if ran.returncode == 0:
            return outcomes
        trapped = [name for name, (outcome, _) in outcomes.items() if outcome == "started"]
        log = " ".join(ran.stderr.split())[-300:]
        if not trapped:
            sys.exit(f"FAILED: pytest on {' '.join(files)}: {ran.stdout[-2000:]} {log}")
        outcomes |= dict.fromkeys(trapped, ("failed", log))
        files = files[files.index(trapped[0].partition("::")[0]):]


def selected_files(sources, patterns):
    files = (str(path.relative_to(sources)) for path in sources.rglob("test_*.py"))
    return sorted(file for file in files if matches(file, patterns) and not matches(file, LEFT_OUT))


def matches(name, patterns):
    return any(fnmatchcase(name, pattern) for pattern in patterns)


def is_listed(owner, name, message):
    if "::" not in name:  # A file that cannot be imported would hide all its tests.
        return False
    file = HERE / f"{owner}_failures.txt"
    lines = file.read_text().splitlines() if file.exists() else []
    return matches(f"{name}: {message}", (line for line in lines if line[:1] != "#"))


def judged(package, name, outcome, message):
    """Returns a test's outcome, and tells the kinds of failures apart."""
    if outcome != "failed":
        return outcome
    if is_listed("sandbox", name, message):
        return "unable"
    if is_listed(package, name, message):
        return "known"
    print(f"FAILED: {name}: {message}", flush=True)
    return "unknown"


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin-dir", type=Path, required=True)
    parser.add_argument("--interpreter", type=Path, help="use this file, and build nothing")
    parser.add_argument("--part", nargs=2, type=int, default=[1, 1], metavar=("K", "N"),
                        help="run the K-th of N disjoint samples")
    parser.add_argument("package", choices=SUITES)
    parser.add_argument("patterns", nargs="*")
    options = parser.parse_args()
    if not 1 <= options.part[0] <= options.part[1]:
        parser.error("--part needs 1 <= K <= N")
    package, suite = options.package, SUITES[options.package]
    interpreter = options.interpreter or suite.interpreter()
    sources = interpreters.package_sources(package, suite.version)
    command = [options.bin_dir / "vcp", "run", interpreter, "--input", "-", "--dev-null",
               "--file", f"tools={install_tools(suite.version)}",
               "--file", f"site/{package}={sources}", "--scratch-mb", "1024", "--memory-mb", "4000",
               "--partial", "--", "-c", (HERE / "package_suite_guest.py").read_text(),
               package, *map(str, options.part)]
    total = Counter()
    files = selected_files(sources, options.patterns or suite.patterns)
    for batch in (files[i:i + FILES_PER_RUN] for i in range(0, len(files), FILES_PER_RUN)):
        outcomes = run_files(command, batch).items()
        counts = Counter(judged(package, name, *report) for name, report in outcomes)
        total += counts
        print(f"{batch[0]} to {batch[-1]}: {dict(counts)}", flush=True)
    ran = total["passed"] + total["known"] + total["unknown"]
    if ran == 0:
        sys.exit("no test ran")
    print(f"{total['passed']} of {ran} passed ({total['passed'] / ran:.2%}), and "
          f"{total['unknown']} failures are not listed. {total['unable']} more need threads, "
          f"processes or sockets, and {total['skipped']} were skipped")
    sys.exit(1 if total["unknown"] else 0)


if __name__ == "__main__":
    main()
