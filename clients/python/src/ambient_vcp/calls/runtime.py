# SPDX-License-Identifier: Apache-2.0
"""Bundles the modules that run on nodes into one input file, which all functions share."""

from __future__ import annotations

import functools
import marshal
import sys
import zlib
from collections.abc import Mapping, Sequence
from pathlib import Path

from .loader import FILE, IN_INPUT

PACKAGE = Path(__file__).parent.parent
MODULES = [
    "guest",
    "calls.arrays",
    "calls.decoding",
    "calls.encoding",
    "calls.frames",
    "calls.instances",
    "calls.rebuilding",
    "calls.rebuilding_classes",
    "calls.standard",
]
NODES_PYTHON = "cpython-311"
MARSHAL_VERSION = 2  # The output of later versions depends on reference counts.
LOADER = (PACKAGE / "calls" / "loader.py").read_text(encoding="utf-8")


def arguments(
    path: Sequence[str], installers: Sequence[str], *, has_preamble: bool = False
) -> list[str]:
    """Returns the interpreter's command line, for the members of an Environment."""
    return ["-c", LOADER, *([IN_INPUT] if has_preamble else []), *path, "--", *installers]


def preamble(files: Mapping[str, bytes]) -> bytes:
    """Returns a definition's files as the start of standard input, for nodes that take no files."""
    return marshal.dumps({**files, FILE: _small_runtime()}, MARSHAL_VERSION)


@functools.cache
def runtime() -> bytes:
    """Returns the file that the loader reads. It has the source of each module, and its bytecode
    if this Python is the nodes' version."""
    return _bundle(with_bytecode=sys.implementation.cache_tag == NODES_PYTHON)


@functools.cache
def _small_runtime() -> bytes:
    """Returns a runtime that fits into a submission, so that a call needs no upload."""
    return zlib.compress(_bundle(with_bytecode=False))


def _bundle(*, with_bytecode: bool) -> bytes:
    modules: dict[str, tuple[str, dict[str, bytes]]] = {
        "ambient_vcp": ("", {}),
        "ambient_vcp.calls": ("", {}),
    }
    for module in MODULES:
        name = f"ambient_vcp.{module}"
        source = (PACKAGE / f"{module.replace('.', '/')}.py").read_text(encoding="utf-8")
        compiled = {}
        if with_bytecode:
            code = compile(source, name, "exec", dont_inherit=True, optimize=2)
            compiled[NODES_PYTHON] = marshal.dumps(code, MARSHAL_VERSION)
        modules[name] = source, compiled
    return marshal.dumps(modules, MARSHAL_VERSION)
