# SPDX-License-Identifier: Apache-2.0
"""Compiles a file with its directives, or else without them: clang accepts less than GCC."""

import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from typing import IO

from .. import BuildError, clang, say
from . import OPTIONS, VERSION, regions, unsupported

Compiler = Callable[[Sequence[str], Path, Sequence[clang.Rule]], None]


def with_directives(plain: Compiler) -> Compiler:
    """Returns a compiler like `plain` for -fopenmp. Its last argument must be the source."""
    return partial(_compile, plain)


def _compile(
    plain: Compiler, arguments: Sequence[str], output: Path, rules: Sequence[clang.Rule]
) -> None:
    source, failures = arguments[-1], []
    text = sys.stdin.buffer.read() if source == "-" else b""
    attempts: list[tuple[list[str], list[clang.Rule]]] = [
        (OPTIONS, [partial(unsupported.check, [*OPTIONS, *arguments]), regions.adapt]),
        (VERSION, [_mark_ignored]),  # The layout of a structure may depend on _OPENMP.
        ([], [_mark_ignored]),
    ]
    for options, first in attempts:
        all_arguments = ["-fno-crash-diagnostics", *options, *arguments]
        messages, succeeded = _attempt(
            partial(plain, all_arguments, output, [*first, *rules]), text
        )
        if succeeded:
            break
        failures.append(messages)
    sys.stderr.buffer.write(messages if succeeded else failures[0])
    sys.stderr.flush()
    if not succeeded:
        raise subprocess.CalledProcessError(1, clang.CLANG)
    if failures:
        error = re.search(r"error: (.*)", failures[0].decode(errors="replace"))
        say(
            f"warning: ignoring the OpenMP directives of {source} "
            f"({error[1] if error else 'clang failed'}). The program has one thread, and that "
            "file has no private variables. Check its results with `vcp-build compare`."
        )


def _attempt(compile_file: Callable[[], None], text: bytes) -> tuple[bytes, bool]:
    """Compiles with `text` as standard input. Returns the messages, and whether it succeeded."""
    with _redirected(0, text), _redirected(2, b"") as log:
        succeeded = False
        try:
            compile_file()
            succeeded = True
        except BuildError as error:
            say(f"error: {error}")
        except subprocess.CalledProcessError:
            pass  # The log has the reason.
        log.seek(0)
        return log.read(), succeeded


@contextmanager
def _redirected(descriptor: int, content: bytes) -> Iterator[IO[bytes]]:
    with tempfile.TemporaryFile(buffering=0) as file, ExitStack() as undo:
        file.write(content)
        file.seek(0)
        original = os.dup(descriptor)
        undo.callback(os.close, original)
        undo.callback(os.dup2, original, descriptor)
        os.dup2(file.fileno(), descriptor)
        yield file


def _mark_ignored(module: str) -> str:
    """Tells the runtime to form no teams, since each member would do all of this file's work."""
    return module + "@__vcp_omp_ignores_directives = weak hidden constant i8 1\n"
