# SPDX-License-Identifier: Apache-2.0
"""A pytest plugin that decides what counts as passing.

A skip or an xfail is a failure unless tests/allowed_skips.txt has its message. Only tests with the
marker `clock` are retried, once. The summary names allowed skips and retries in lines that
scripts/test collects.
"""

from pathlib import Path

import pytest

ALLOWED_SKIPS = Path(__file__).resolve().parents[2] / "allowed_skips.txt"


def pytest_configure(config):
    config.addinivalue_line("markers", "clock: can fail when the machine stalls; retried once")
    if config.getoption("reruns", None):
        raise pytest.UsageError("--reruns is not allowed; only the marker `clock` retries a test")
    config.pluginmanager.register(Verdicts())


class Verdicts:
    def __init__(self):
        lines = ALLOWED_SKIPS.read_text().splitlines()
        self.allowed = {line.partition(":")[0] for line in lines if line and line[0] != "#"}
        self.skipped = []
        self.retried = []

    def pytest_collection_modifyitems(self, config, items):
        for item in items:
            if item.get_closest_marker("flaky"):
                raise pytest.UsageError(f"{item.nodeid}: use the marker `clock`, not `flaky`")
            if item.get_closest_marker("clock"):
                if not config.pluginmanager.hasplugin("rerunfailures"):
                    raise pytest.UsageError("the marker `clock` needs pytest-rerunfailures")
                item.add_marker(pytest.mark.flaky(reruns=1))

    # With tryfirst, these see a report after pytest's own wrappers have applied xfail to it.
    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_runtest_makereport(self):
        self.judge((yield).get_result())

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_make_collect_report(self):
        self.judge((yield).get_result())

    def judge(self, report):
        if hasattr(report, "wasxfail"):
            kind, message = "xfail", report.wasxfail.removeprefix("reason: ")
        elif report.skipped:
            kind, message = "skip", report.longrepr[2].removeprefix("Skipped: ")
        else:
            return
        if message not in self.allowed:
            vars(report).pop("wasxfail", None)
            report.outcome = "failed"
            report.longrepr = f"this {kind} is not in tests/allowed_skips.txt: {message}"
        elif report.skipped:
            self.skipped.append(f"{report.nodeid}: {message}")

    def pytest_runtest_logreport(self, report):
        if report.outcome == "rerun":
            self.retried.append(report)

    def pytest_sessionfinish(self, session):
        if session.exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and self.skipped:
            session.exitstatus = pytest.ExitCode.OK

    def pytest_terminal_summary(self, terminalreporter):
        for skip in self.skipped:
            terminalreporter.write_line(f"Skipped: {skip}")
        for report in self.retried:
            terminalreporter.write_line(f"Retried: {report.nodeid}")
            terminalreporter.write_line(report.longreprtext)
