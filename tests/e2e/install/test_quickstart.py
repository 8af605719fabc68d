# SPDX-License-Identifier: Apache-2.0
"""What a new user runs first: the quickstart, with stand-ins for its build tools, and the liar."""

import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from harness.programs import Programs
from harness.tools.packages import run, succeed

ROOT = Path(__file__).resolve().parents[3]
Quickstart = Callable[..., subprocess.CompletedProcess[str]]

# A system like Ubuntu, which has everything but Debian's packages of Rust.
WITHOUT_RUST = {
    "cargo": "echo cargo 1.75.0",
    "dpkg-query": "true",
    "apt-cache": r"""shift; for name; do
                       case $name in *-web) ;; *) printf '%s:\n  Candidate: 1\n' $name; esac
                     done""",
    "apt-get": 'echo "$@" >>~/apt.log',
}


@pytest.fixture
def quickstart(programs: Programs, tmp_path: Path) -> Quickstart:
    """Runs the script in a checkout that is built already. Each argument replaces a tool."""
    checkout, tools = tmp_path / "a checkout", tmp_path / "tools"
    shutil.copytree(ROOT / "scripts", checkout / "scripts")
    shutil.copy(ROOT / "LICENSE", checkout)
    (checkout / "build/release").mkdir(parents=True)
    for name in ("bin", "examples"):
        (checkout / "build/release" / name).symlink_to(programs.bin_dir.parent / name)
    tools.mkdir()
    usual = {"cmake": "echo cmake version 3.25", "ninja": "echo a compiler speaks", "id": "echo 0"}
    variables = {"PATH": f"{tools}:{os.environ['PATH']}", "HOME": str(tmp_path),
                 "VCP_TOKEN": "of-another-mesh", "http_proxy": "http://127.0.0.1:1"}

    def start(**scripts: str) -> subprocess.CompletedProcess[str]:
        for name, script in (usual | WITHOUT_RUST | scripts).items():
            (tools / name).write_text(f"#!/bin/sh\n{script}\n")
            (tools / name).chmod(0o755)
        return run(checkout / "scripts/quickstart", "--once", env=programs.environment(variables))

    return start


def test_it_ends_with_a_verified_result_on_one_screen(quickstart: Quickstart) -> None:
    done = quickstart()
    assert done.returncode == 0, done.stdout + done.stderr
    lines = [line.strip() for line in done.stdout.splitlines()]
    assert len(lines) <= 24 and "100 the" in lines and "a compiler speaks" not in lines
    matches = done.stdout.partition("matches: ")[2].partition("not compared")[0]
    assert {"module_id,", "argv,", "input,", "output,"} <= set(matches.split())
    assert "weakest link: rechecked" in done.stdout


def test_it_installs_what_another_system_offers(quickstart: Quickstart, tmp_path: Path) -> None:
    assert "lack these packages of Debian: cargo-web rustc-web\n" in quickstart().stdout
    asked = (tmp_path / "apt.log").read_text().split()
    assert "librocksdb-dev" in asked and "rustc-web" not in asked


def test_it_names_a_tool_that_is_too_old(quickstart: Quickstart) -> None:
    done = quickstart(cmake="echo cmake version 3.22.1")
    assert done.returncode == 1 and done.stderr.endswith(":\n  cmake (3.25 or newer)\n")


def test_a_failed_build_shows_the_error_and_names_its_log(quickstart: Quickstart) -> None:
    done = quickstart(ninja="echo 'a.cpp: error: no space left'; exit 1")
    assert done.returncode == 1
    assert "error: no space left" in done.stderr and "build/quickstart.log" in done.stderr


def test_the_liar_is_caught_and_leaves_nothing(programs: Programs, tmp_path: Path) -> None:
    printed = succeed(sys.executable, ROOT / "examples/liar/liar.py", "--bin-dir", programs.bin_dir,
                      env=programs.environment({"TMPDIR": str(tmp_path)}))
    caught = [line.split()[:4] for line in printed.splitlines() if "disputed" in line]
    assert caught == [["7!", "accepted", "disputed", "5040"],
                      ["9!", "accepted", "disputed", "362880"]]
    assert "All 6 results are right" in printed
    assert not list(tmp_path.iterdir())
