# SPDX-License-Identifier: Apache-2.0
"""Under vcp exec, a program can seek in a redirected output, or else the user gets a warning."""

import pytest

from harness.tools.shell import NOT_DELIVERED
from toolchain.exec_suite import Comparison, built, shell  # noqa: F401

# ruff: noqa: F811

WARNING = "could not seek in standard output"


@pytest.mark.parametrize("script", [
    "steps read a seek 2 > b",
    "steps read a tell output patch 1 seek 100 tell > b",
    "steps read a read a cut 3 > b",
    "steps read a warn one seek 1 warn two seek-errors -3 warn 3 > b 2>&1",
    "{ steps read a read a seek 0; echo next; } > b",
    "steps read a seek 0 tell patch 0 cut 1 output | cat > b",
    "{ echo first; steps read a; steps read a; } > b; steps read a >> b",
    "seq 3 | steps input seek 0 > b",
])
def test_the_file_is_as_after_a_local_run(shell: Comparison, script: str) -> None:
    shell.compare(script)


@pytest.mark.parametrize(("script", "delivered"), [
    ("steps seek 0 >> b", "seek: -29\n"),
    ("{ echo first; steps patch 0; } > b", "first\npatch: -29\n"),
    ("echo first > b; steps tell >> b", "first\ntell: -29\n"),
    ("echo older and longer > b; steps cut 0 1<> b", "cut: -22\n longer\n"),
])
def test_a_failed_seek_gets_a_warning(shell: Comparison, script: str, delivered: str) -> None:
    assert WARNING in shell.run(script)[1]
    assert shell.files()["b"] == delivered.encode()


def test_an_accepted_result_has_its_header(shell: Comparison) -> None:
    errors = shell.run("steps write @new read a seek 0 > ../b", NOT_DELIVERED)[1]
    assert shell.run(f"{errors.splitlines()[-1]} > ../b; head -n 1 ../b") == ("seek: 0\n", "")


def test_a_result_is_reused_only_for_the_same_kind_of_output(shell: Comparison) -> None:
    shell.compare("steps seek 3 | cat > b; steps seek 3 > c; steps seek 3 > e", "--reuse")
    assert sum("reused_from" in task for task in shell.tasks()) == 1


def test_an_older_vcp_gets_no_entry_that_it_would_refuse(shell: Comparison) -> None:
    (shell.folder / "setup").write_bytes(b"F/work/\0C/work/\0")
    shell.run(f"vcp run {shell.built}/steps.wasm --file .vcp/setup=setup --out result "
              "--scratch-mb 1 --env VCP_EXEC_SETUP=/.vcp/setup -- seek 0 symbol x load ./absent.so")
    assert shell.files()["result/.vcp/journal"] == b"R/work/./absent.so\0"
