# SPDX-License-Identifier: Apache-2.0
"""Bundles the modules that run on nodes into one script, and starts it.

Our interpreters have already run the script in their snapshots. Any other interpreter, and one
that has another version of the script, reads it from an input file.
"""

from __future__ import annotations

import functools
import marshal
import zlib
from collections.abc import Mapping, Sequence
from hashlib import sha256
from pathlib import Path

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
FILE = ".ambient_vcp/runtime"
MARSHAL_VERSION = 2  # The output of later versions depends on reference counts.

# Every call compiles one of these, so they are as short as possible.
WITH_FILES = """\
try: from _ambient_vcp import {entry} as main
except ImportError: exec(open({file!r}, "rb").read())
main()"""
WITH_PREAMBLE = """\
import marshal, sys, zlib
files = marshal.load(sys.stdin.buffer)
try: from _ambient_vcp import {entry} as main
except ImportError: exec(zlib.decompress(files[{file!r}]))
main(files.pop)"""


def arguments(
    path: Sequence[str], installers: Sequence[str], *, has_preamble: bool = False
) -> list[str]:
    """Returns the interpreter's command line, for the members of an Environment."""
    command = WITH_PREAMBLE if has_preamble else WITH_FILES
    return ["-c", command.format(entry=f"main_{version()}", file=FILE), *path, "--", *installers]


def preamble(files: Mapping[str, bytes]) -> bytes:
    """Returns a definition's files as the start of standard input, for nodes that take no files."""
    return marshal.dumps({**files, FILE: _compressed_runtime()}, MARSHAL_VERSION)


@functools.cache
def runtime() -> bytes:
    """Returns the script. Its entry point has a second name, which contains its version."""
    return _script() + f"main_{version()} = main\n".encode()


@functools.cache
def version() -> str:
    return sha256(_script()).hexdigest()[:16]


@functools.cache
def _compressed_runtime() -> bytes:
    """Returns a runtime that fits into a submission, so that a call needs no upload."""
    return zlib.compress(runtime())


@functools.cache
def _script() -> bytes:
    def read(module: str) -> str:
        return (PACKAGE / f"{module.replace('.', '/')}.py").read_text(encoding="utf-8")

    sources = {"ambient_vcp": "", "ambient_vcp.calls": ""}
    sources.update((f"ambient_vcp.{module}", read(module)) for module in MODULES)
    return f"{read('calls.loader')}SOURCES.update({sources!a})\n".encode()
