# SPDX-License-Identifier: Apache-2.0
"""Shows the text that calls have printed. It comes from untrusted nodes."""

from __future__ import annotations

import io
import json
import os
import re
import stat
import sys
import threading

from ..base.errors import log_once
from ..packages.repairs import FAILED_IMPORT
from .riders.framing import MARK

OUR_LINES = re.compile(rf"(ambient_vcp: |{FAILED_IMPORT.pattern}).*\n")

_writing = threading.Lock()


def split_output(output: bytes) -> tuple[bytes, bytes]:
    """Returns the result and the text around it, which only the rider `framing` sets apart."""
    match output.split(MARK, 2):
        case [before, result, after]:
            return result, before + after
    return output, b""


def may_contain_text(output: bytes, can_write: bool) -> bool:
    """Returns whether an output without marks may be more than the result. A result has no line
    break, and other text leaves valid JSON only if it extends a number."""
    try:
        return b"\n" in output or (can_write and type(json.loads(output)) in (int, float))
    except (ValueError, RecursionError):
        return True


def show_text(content: bytes, stdout: bool | None) -> None:
    """Shows the text in a call's output, according to the option `stdout`."""
    if stdout:
        write_to_stdout(content)
    elif content:
        print(escaped(content.decode(errors="replace")), end="", file=sys.stderr, flush=True)
        if stdout is None:
            suggest_stdout()


def escaped(text: str) -> str:
    return "".join(it if it.isprintable() or it in "\n\t" else ascii(it)[1:-1] for it in text)


def write_to_stdout(content: bytes) -> None:
    """Writes printed text unchanged, except that a terminal gets no control characters."""
    stream = sys.stdout
    if not content or stream is None:
        return
    text = content.decode(errors="backslashreplace")
    with _writing:
        if hasattr(stream, "isatty") and stream.isatty():
            stream.write(escaped(text.replace("\r\n", "\n")))
        elif text.encode() == content or not hasattr(stream, "buffer"):
            stream.write(text)
        else:
            stream.flush()
            stream.buffer.write(content)
        stream.flush()


def suggest_stdout() -> None:
    """Points to the option `stdout` if a file or a pipe is missing what calls have printed."""
    if _is_redirected():
        log_once(
            "calls printed or logged text on nodes, which reaches neither your redirected standard "
            "output nor your logging handlers. The option stdout=True brings back what they print "
            "to standard output, and stdout=False silences this message. To keep log records, "
            "return them and log them in the caller"
        )


def _is_redirected() -> bool:
    if not isinstance(sys.stdout, io.TextIOWrapper):  # A notebook has a stream of its own.
        return False
    try:
        return not stat.S_ISCHR(os.fstat(sys.stdout.fileno()).st_mode)
    except (OSError, ValueError):
        return False
