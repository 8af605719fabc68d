# SPDX-License-Identifier: Apache-2.0
"""What counts as passing: the rules of harness.verdicts for skips and retries."""

from pathlib import Path

import pytest

pytest_plugins = ["pytester"]

FAILS_AT_FIRST = """
tries = []
{marker}
def test_it():
    tries.append(1)
    assert len(tries) > {failures}, "too early"
"""


@pytest.fixture
def run(pytester, monkeypatch):
    """Runs a test file in another process that has the plugin."""
    monkeypatch.setenv("PYTHONPATH", str(Path(__file__).parents[1]))

    def run_file(source, *options):
        pytester.makepyfile(test_inner="import os, pytest\n" + source)
        return pytester.runpytest_subprocess("-q", "-p", "harness.verdicts", *options)

    return run_file


def test_other_skips_and_xfails_are_failures(run):
    result = run("""
def test_call(): pytest.skip("no time")
def test_longer_message(): pytest.skip("no root here")
def test_import(): pytest.importorskip("not_a_module")
def test_xfail_call(): pytest.xfail("known")
@pytest.mark.xfail
def test_xfail(): assert False
@pytest.mark.xfail
def test_xpass(): pass
@pytest.mark.skip
def test_marker(): pass
@pytest.mark.parametrize("case", [])
def test_no_cases(case): pass
""")
    result.assert_outcomes(failed=6, errors=2)
    assert result.ret == 1
    result.stdout.fnmatch_lines(["this skip is not in tests/allowed_skips.txt: no time"])


def test_a_skipped_file_is_a_failure(run):
    result = run("pytest.importorskip('not_a_module')")
    assert result.ret != 0
    result.stdout.fnmatch_lines(["this skip is not in tests/allowed_skips.txt: *not_a_module*"])


@pytest.mark.parametrize("source, name", [
    ("def test_it(): pytest.skip('no root')", "test_inner.py::test_it"),
    ("@pytest.mark.skipif(True, reason='no root')\ndef test_it(): pass", "test_inner.py::test_it"),
    ("pytest.skip('no root', allow_module_level=True)", "test_inner.py"),
], ids=["call", "marker", "file"])
def test_an_allowed_skip_passes_and_is_named(run, source, name):
    result = run(source)
    assert result.ret == 0
    assert result.outlines.count(f"Skipped: {name}: no root") == 1


@pytest.mark.parametrize("marker, failures, retries, passes", [
    ("", 1, 0, False),
    ("@pytest.mark.clock", 0, 0, True),
    ("@pytest.mark.clock", 1, 1, True),
    ("@pytest.mark.clock", 2, 1, False),
])
def test_only_a_clock_test_is_retried_and_only_once(run, marker, failures, retries, passes):
    result = run(FAILS_AT_FIRST.format(marker=marker, failures=failures))
    assert result.ret == (0 if passes else 1)
    assert result.outlines.count("Retried: test_inner.py::test_it") == retries
    if retries:
        result.stdout.fnmatch_lines(["Retried: *", "E *"])


def test_a_retry_leaves_no_shared_fixture_running(run, pytester):
    result = run("""
@pytest.fixture(scope="module")
def server():
    os.mkdir("running")
    yield
    os.rmdir("running")
def test_before(server): pass
""" + FAILS_AT_FIRST.format(marker="@pytest.mark.clock", failures=1) + "def test_after(): pass")
    assert result.ret == 0 and not (pytester.path / "running").exists()


@pytest.mark.parametrize("marker, options", [("@pytest.mark.flaky", []), ("", ["--reruns", "1"])])
def test_other_ways_to_retry_are_refused(run, marker, options):
    result = run(FAILS_AT_FIRST.format(marker=marker, failures=1), *options)
    assert result.ret == pytest.ExitCode.USAGE_ERROR
