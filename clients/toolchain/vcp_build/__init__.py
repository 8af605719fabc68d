# SPDX-License-Identifier: Apache-2.0
"""Builds existing C and C++ programs for the sandbox. See docs/internals/toolchain.md."""

import sys
from pathlib import Path

HOME = Path(__file__).resolve().parent.parent


class BuildError(Exception):
    """A failure whose message is all that the user needs."""


def say(text: str) -> None:
    print(f"vcp-build: {text}", file=sys.stderr, flush=True)
