# SPDX-License-Identifier: Apache-2.0
"""A program goes on without a plug-in only if a local run would not have found it either."""

import pytest

from harness.tools.packages import succeed
from toolchain.building import HERE, VCP_BUILD
from toolchain.exec_suite import Comparison, built, shell  # noqa: F401

# ruff: noqa: F811


def test_an_absent_library_gives_the_same_error(shell: Comparison) -> None:
    # Linux does not look for a bare name in the working folder.
    shell.compare("steps load ./absent.so load libabsent.so load side load /absent/x.so")


@pytest.mark.parametrize(("steps", "path"), [
    ("load ./side", "./side"), ("write b load ./b", "./b"), ("load @d/x", "d/x"),
    ("load libm.so.6", "/usr/lib/x86_64-linux-gnu/libm.so.6")])
def test_a_library_that_exists_stops_the_program(shell: Comparison, steps: str, path: str) -> None:
    message = shell.refusal(f"steps {steps}")
    assert f"called dlopen for {path}," in message
    assert "--file" not in message


def test_the_variable_with_folders_is_searched_or_named(shell: Comparison) -> None:
    assert "--env LD_LIBRARY_PATH" in shell.run("LD_LIBRARY_PATH=d steps load x")[1]
    shell.install("--env LD_LIBRARY_PATH=absent:d")
    assert "dlopen for d/x," in shell.refusal("steps load x")


def test_the_run_path_is_searched(shell: Comparison) -> None:
    folders = f"-Wl,-rpath,$ORIGIN/work/d:{shell.folder}"
    succeed(VCP_BUILD, "cc", "-w", HERE / "probes/steps.c", folders, "-o", shell.folder / "../tool")
    assert "dlopen for d/x," in shell.refusal("vcp exec ../tool load x")
    assert "dlopen for side," in shell.refusal("vcp exec ../tool load @side")


def test_a_search_among_the_programs_symbols_gets_a_warning(shell: Comparison) -> None:
    output, errors = shell.run("steps symbol cos")
    assert output == "symbol: 0\n"
    assert "asked dlsym for cos" in errors
