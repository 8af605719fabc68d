#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs numpy's own tests in the sandbox, except the slow ones, and reports the share that passes.

  tests/e2e/interpreter/numpy_suite.py --bin-dir build/release/bin [--pandas] [PATTERN...]

A pattern selects test files, such as 'linalg/*'. The default is all of numpy's, or with --pandas a
sample of pandas'. Exits with 1 if a test fails that PACKAGE_failures.txt does not list.
"""

import argparse
import json
import subprocess
import sys
from collections import Counter
from fnmatch import fnmatchcase
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))

from harness.tools import interpreters  # noqa: E402
from harness.tools.packages import CACHE, installed  # noqa: E402

TOOLS = ["pytest==8.4.2", "hypothesis==6.142.2"]
# These test tools for compilers and type checkers, ctypes, and wrappers for vector instructions.
LEFT_OUT = ("f2py/*", "typing/*", "tests/test_ctypeslib.py", "*/test_simd*")
# All of pandas' tests would take hours. These files use its larger extension modules.
PANDAS_SAMPLE = [f"tests/{name}.py" for name in """
    arrays/sparse/test_libsparse frame/test_query_eval groupby/test_groupby groupby/test_libgroupby
    indexes/test_engines io/json/test_ujson io/parser/test_c_parser_only libs/test_*
    reshape/merge/test_merge scalar/period/test_period scalar/timestamp/test_timestamp test_algos
    test_nanops tslibs/test_* window/test_rolling""".split()]
FILES_PER_RUN = 8


def install_tools():
    place = CACHE / "numpy-suite"
    installed(place, TOOLS, [sys.executable, "-m", "venv", "venv"],
              [place / "venv/bin/pip", "install", "-q", "--no-compile", "--target=tools", *TOOLS],
              [sys.executable, "-m", "compileall", "--invalidation-mode=unchecked-hash", "tools"])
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


def is_known(package, name, message):
    if "::" not in name:  # A file that cannot be imported would hide all its tests.
        return False
    lines = (HERE / f"{package}_failures.txt").read_text().splitlines()
    return matches(f"{name}: {message}", (line for line in lines if line[:1] != "#"))


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--bin-dir", type=Path, required=True)
    parser.add_argument("--pandas", action="store_true")
    parser.add_argument("patterns", nargs="*")
    options = parser.parse_args()
    package, interpreter, default = (
        ("pandas", interpreters.pandas_interpreter(), PANDAS_SAMPLE) if options.pandas
        else ("numpy", interpreters.numpy_interpreter(), ["*"]))
    sources = interpreters.package_sources(package)
    command = [options.bin_dir / "vcp", "run", interpreter, "--input", "-",
               "--file", f"tools={install_tools()}", "--file", f"site/{package}={sources}",
               "--scratch-mb", "1024", "--memory-mb", "4000",
               "--", "-c", (HERE / "numpy_suite_guest.py").read_text(), package]
    total, unknown = Counter(), 0
    files = selected_files(sources, options.patterns or default)
    for batch in (files[i:i + FILES_PER_RUN] for i in range(0, len(files), FILES_PER_RUN)):
        outcomes = run_files(command, batch)
        counts = Counter(outcome for outcome, _ in outcomes.values())
        total += counts
        print(f"{batch[0]} to {batch[-1]}: {dict(counts)}", flush=True)
        for name, (outcome, message) in outcomes.items():
            if outcome == "failed" and not is_known(package, name, message):
                unknown += 1
                print(f"FAILED: {name}: {message}", flush=True)
    ran = total["passed"] + total["failed"]
    if ran == 0:
        sys.exit("no test ran")
    print(f"{total['passed']} of {ran} passed ({total['passed'] / ran:.2%}), and "
          f"{total['skipped']} were skipped; {unknown} failures are not listed")
    sys.exit(1 if unknown else 0)


if __name__ == "__main__":
    main()
