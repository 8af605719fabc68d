# SPDX-License-Identifier: Apache-2.0
"""Submits the preview 1 programs of WebAssembly/wasi-testsuite, each with scratch space.

The step `suites` runs this file, with a checkout of the suite in VCP_WASI_SUITE.
"""

import json
import os
from pathlib import Path
from typing import Any

import pytest

PROGRAMS = sorted(Path(os.environ["VCP_WASI_SUITE"]).glob("tests/*/testsuite/wasm32-wasip1/*.wasm"))


def test_the_checkout_has_all_programs() -> None:
    assert len(PROGRAMS) >= 72


@pytest.mark.usefixtures("real_node")
@pytest.mark.parametrize("program", PROGRAMS, ids=lambda program: program.stem)
def test_the_program_passes(vcp: Any, program: Path) -> None:
    description = program.with_suffix(".json")
    expected = json.loads(description.read_text()) if description.exists() else {}
    flags = [f"--env={name}={value}" for name, value in expected.get("env", {}).items()]
    if "root" in expected:
        flags += [f"--file={entry}" for entry in (program.parent / expected["root"]).iterdir()]
    arguments = expected.get("args", [])
    run = vcp("submit", program, "--scratch-mb", "1", "--json", *flags, "--", *arguments)
    assert run.stdout, run
    task = json.loads(run.stdout)
    exit_code = expected.get("exit_code", 0)
    assert task["status"] == ("failed" if exit_code else "completed"), task
    assert task["result"]["exit_code"] == exit_code, task
    if "stdout" in expected:
        assert task["result"]["output_text"] == expected["stdout"]
