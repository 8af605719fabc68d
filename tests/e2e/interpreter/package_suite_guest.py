# SPDX-License-Identifier: Apache-2.0
"""Runs some test files of a package inside the sandbox, for package_suite.py.

  python package_suite_guest.py PACKAGE PART PARTS FILE...

Standard input lists the tests to leave out. Each report is a line on standard output.
"""

import importlib
import json
import os
import sys
import zlib
from pathlib import Path

sys.path += ["/tools", "/site"]

import numpy.testing._private.utils  # noqa: E402
import pytest  # noqa: E402

DONE = set(json.load(sys.stdin))
PACKAGE, PART, PARTS = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
SITE = Path("/site", PACKAGE)
FILES = [str(SITE / file) for file in sys.argv[4:]]
STRICT = ["-Werror", "-Wignore::pytest.PytestWarning"]


def parents_of_tests():
    places = (folder.parent.relative_to(SITE).parts for folder in SITE.rglob("tests"))
    return sorted(".".join(parts) for parts in places if not {"tests", "odr"} & {*parts})


# The packages that have a folder of tests, and the options for pytest, which follow the package's.
PARENTS, OPTIONS = {
    "numpy": (["", *"_core fft lib linalg ma matrixlib polynomial random testing".split()],
              [*STRICT, "-Wignore:the matrix subclass is not",
               "-Wignore:Importing from numpy.matlib"]),
    "pandas": ([""], [*STRICT, "--no-strict-data-files"]),
    "scipy": (None, [*STRICT, "-Wignore:LAPACK bug 0038",
                     "-Wignore:the sandbox has no floating-point flags"]),
    "sklearn": (None, []),
}[PACKAGE]


def tell(name, outcome, message=""):
    os.write(1, f"\ntest {json.dumps([name, outcome, message])}\n".encode())


def obstacle(item):
    """Returns why a test must count as failed without being run, or None."""
    if "capfd" in item.fixturenames:  # Once capfd has failed, pytest fails all later tests too.
        return "capfd needs os.dup2"
    if item.name == "test_choose_conv_method[numpy]":  # It would run until the time limit.
        return "measuring needs a running clock"
    return None


class Reporter:
    def pytest_collection_modifyitems(self, items):
        items[:] = [item for item in items if zlib.crc32(item.nodeid.encode()) % PARTS == PART - 1]
        for item in filter(obstacle, items):
            tell(item.nodeid, "failed", obstacle(item))
        items[:] = [item for item in items if item.nodeid not in DONE and not obstacle(item)]

    def pytest_runtest_logstart(self, nodeid):
        tell(nodeid, "started")

    def pytest_runtest_logreport(self, report):
        if report.when == "call" or not report.passed:
            self.pytest_collectreport(report, always=True)

    def pytest_collectreport(self, report, always=False):
        if always or not report.passed:
            message = " ".join(report.longreprtext.split())[-300:] if report.failed else ""
            tell(report.nodeid, report.outcome, message)


os.getuid = lambda: 0  # pytest needs these for its temporary folders.
os.chmod = lambda *_, **__: None
sys.modules.setdefault("mmap", type(sys)("mmap"))  # Some files import it for a few of their tests.
# On WebAssembly numpy skips its tests of floating-point errors, which should pass here.
numpy.testing.IS_WASM = numpy.testing._private.utils.IS_WASM = False
# The interpreter has no tests, so its packages must find them among the files.
for parent in PARENTS or ["", *parents_of_tests()]:
    module = importlib.import_module(f"{PACKAGE}.{parent}".rstrip("."))
    module.__path__.append(str(SITE.joinpath(*parent.split("."))))
    module.__file__ = f"{module.__path__[-1]}/__init__.py"
sys.modules[f"{PACKAGE}.conftest"] = conftest = type(sys)(f"{PACKAGE}.conftest")
importlib.import_module("numpy.core").__file__ = "core.py"  # hypothesis asks every module for it.
conftest.__file__ = str(SITE / "conftest.py")
exec(compile(open(conftest.__file__).read(), conftest.__file__, "exec"), vars(conftest))

status = pytest.main(
    [*FILES, f"--rootdir={SITE}", "-m", "not slow", "-qq", "--capture=sys",
     "--assert=plain", "--tb=native", "--no-summary", *OPTIONS,
     "--continue-on-collection-errors", "--log-file=/tmp/log", "--basetemp=/tmp/pytest",
     "-p", "no:cacheprovider", "-p", "no:faulthandler", "--disable-plugin-autoload"], [Reporter()])
sys.exit(status if status in (pytest.ExitCode.INTERNAL_ERROR, pytest.ExitCode.USAGE_ERROR) else 0)
