# SPDX-License-Identifier: Apache-2.0
"""Real programs, built unchanged, give their native output. The step `programs` runs this file."""

import pytest

from harness.tools.packages import succeed
from toolchain.real_programs import FURTHER, NAMED, VCP_BUILD, Program, inputs, module, native

pytestmark = pytest.mark.usefixtures("terminal")


@pytest.mark.parametrize("program", NAMED + FURTHER, ids=lambda one: one.package)
def test_compare_finds_no_difference(program: Program) -> None:
    both = [native(program), module(program)]
    report = succeed(
        VCP_BUILD,
        "compare",
        "--ignore",
        program.times,
        *both,
        "--",
        *program.arguments,
        cwd=inputs(),
    )
    assert f"exit code: same ({program.code})" in report
