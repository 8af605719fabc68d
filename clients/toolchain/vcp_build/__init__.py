# SPDX-License-Identifier: Apache-2.0
"""Builds existing C and C++ programs for the sandbox. See docs/internals/toolchain.md."""

import os
import sys
from pathlib import Path

HOME = Path(__file__).resolve().parent.parent
# Autoconf, CMake and Meson have these in the paths of the programs with which they test a compiler.
PROBES = ["/conftest", "/cmTC_", "/CMakeScratch/", "/CMakeTmp/", "/meson-private/"]
PROBES += ["/CompilerId", "/CMakeDetermine", "/Modules/CMake", "/FortranCInterface/"]


class BuildError(Exception):
    """A failure whose message is all that the user needs."""


def say(text: str) -> None:
    """Prints a message. The closing summary repeats those that begin with "warning: "."""
    print(f"vcp-build: {text}", file=sys.stderr, flush=True)
    if text.startswith("warning: "):
        record("warnings", text.removeprefix("warning: "))


def record(kind: str, text: str = "") -> None:
    """Leaves a note for summary.py. It is a single append, since a build's tools run at once."""
    folder = os.environ.get("VCP_BUILD_NOTES", "")
    if os.path.isdir(folder):
        with Path(folder, kind).open("ab", buffering=0) as notes:
            notes.write(os.fsencode(text) + b"\0")


def is_probe(path: str) -> bool:
    return any(name in os.path.abspath(path) for name in PROBES)
