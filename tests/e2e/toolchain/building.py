# SPDX-License-Identifier: Apache-2.0
"""Builds a program with GCC and with vcp-build, and compares the two."""

import os
from pathlib import Path

from harness.tools.packages import run, succeed

HERE = Path(__file__).parent
ROOT = HERE.parents[2]
VCP_BUILD = ROOT / "clients/toolchain/vcp-build"
# Without this, the generated comparisons take a seeded sample.
EXHAUSTIVE = bool(os.environ.get("VCP_TEST_EXHAUSTIVE"))


def build_both(source: Path, *flags: str) -> str:
    """Builds ./native and ./module, and returns vcp-build's warnings."""
    command = ["gcc" if source.suffix == ".c" else "g++", "-w", *flags, source, "-lm", "-o"]
    succeed(*command, "native")
    built = run(VCP_BUILD, *command, "module")
    assert built.returncode == 0, built.stderr
    return built.stderr


def written(name: str, text: str) -> Path:
    Path(name).write_text(text)
    return Path(name)


def compare(*options: str, status: int = 0) -> str:
    return succeed(VCP_BUILD, "compare", "native", "module", *options, statuses=(status,))
