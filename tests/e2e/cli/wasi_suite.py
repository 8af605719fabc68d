# SPDX-License-Identifier: Apache-2.0
"""Submits and pauses the preview 1 programs of WebAssembly/wasi-testsuite, with scratch space.

The step `suites` runs this file, with a checkout of the suite in VCP_WASI_SUITE.
"""

import json
import os
from pathlib import Path
from typing import Any

import pytest

from harness.tools.pauses import LocalRun

PROGRAMS = sorted(Path(os.environ["VCP_WASI_SUITE"]).glob("tests/*/testsuite/wasm32-wasip1/*.wasm"))


def test_the_checkout_has_all_programs() -> None:
    assert len(PROGRAMS) >= 72


def described(program: Path) -> tuple[dict[str, Any], list[str]]:
    """Returns what the suite expects of a program, and the arguments of vcp that follow it."""
    description = program.with_suffix(".json")
    expected = json.loads(description.read_text()) if description.exists() else {}
    flags = [f"--env={name}={value}" for name, value in expected.get("env", {}).items()]
    if "root" in expected:
        flags += [f"--file={entry}" for entry in (program.parent / expected["root"]).iterdir()]
    return expected, ["--scratch-mb", "1", *flags, "--", *expected.get("args", [])]


@pytest.mark.parametrize("program", PROGRAMS, ids=lambda program: program.stem)
def test_the_program_passes_with_pauses(programs: Any, tmp_path: Path, program: Path) -> None:
    expected, arguments = described(program)
    run = LocalRun(programs, tmp_path, [program, *arguments])
    ending, states = run.check_pauses(8)
    if states == 0:  # A short program has few pause sites, which eight points can miss.
        ending, states = run.check_pauses(100)
    assert bool(ending.code) == bool(expected.get("exit_code"))
    # The programs in C and AssemblyScript may be too short to pass a pause site.
    assert states > 0 or program.parents[2].name != "rust"


@pytest.mark.usefixtures("real_node")
@pytest.mark.parametrize("program", PROGRAMS, ids=lambda program: program.stem)
def test_the_program_passes(vcp: Any, program: Path) -> None:
    expected, arguments = described(program)
    run = vcp("submit", program, "--json", *arguments)
    assert run.stdout, run
    task = json.loads(run.stdout)
    exit_code = expected.get("exit_code", 0)
    assert task["status"] == ("failed" if exit_code else "completed"), task
    assert task["result"]["exit_code"] == exit_code, task
    if "stdout" in expected:
        assert task["result"]["output_text"] == expected["stdout"]
