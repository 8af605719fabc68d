# SPDX-License-Identifier: Apache-2.0
"""Runs one call of a function. This is the main program on a node."""

from __future__ import annotations

import _json  # Importing json, and with it re, would cost more than a small call.
import sys

from .calls.encoding import Encoder, expand
from .calls.rebuilding import Rebuilder

TYPE_CHECKING = False  # Importing typing would slow down every call.
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

DEFINITION = ".ambient_vcp/function"
KEYWORDS = ".ambient_vcp/keywords"
CHANGED = "ambient_vcp: the result contains "


class _Syntax:
    strict = True
    object_hook = object_pairs_hook = None
    parse_int = int
    parse_float = parse_constant = float


def pack(document: Any) -> bytes:
    """Writes an encoder's document as JSON."""
    quote = _json.encode_basestring_ascii
    write = _json.make_encoder(None, expand, quote, None, ":", ",", False, False, True)
    return "".join(write(document, 0)).encode()


def unpack(content: bytes) -> Any:
    """Parses JSON that the caller wrote."""
    syntax: Any = _Syntax
    return _json.make_scanner(syntax)(content.decode(), 0)[0]


def _install_packages() -> None:
    """Follows the command line, which has entries for sys.path, "--", and modules to run."""
    words, sys.argv[1:] = sys.argv[1:], []
    end = words.index("--")
    sys.path += words[:end]
    for installer in words[end + 1 :]:
        __import__(installer).install()


def _run(rebuilder: Rebuilder, read: Callable[[str], bytes]) -> tuple[bytes, list[str]]:
    """Returns the encoded result, and how it will differ when it is decoded."""
    call = unpack(sys.stdin.buffer.read())
    shared = [unpack(read(KEYWORDS))] if call.get("keywords") else []
    shared += call.get("captured", ())
    values = rebuilder.load([unpack(read(DEFINITION)), *shared, call])
    (function, exact), (args, keywords) = values[0], values[-1]
    for more in values[1:-1]:
        keywords.update(more)
    result = function(*args, **keywords)
    encoder = Encoder(rebuilder.returnable())
    tree = encoder.encode(result) if exact else encoder.encode_like_json(result)
    return pack(encoder.result(tree)), encoder.changes


def _print_traceback(error: BaseException, sources: dict[str, dict[int, str]]) -> None:
    import linecache
    import traceback

    for file, texts in sources.items():
        lines: dict[int, str] = {}
        for first, text in sorted(texts.items(), reverse=True):  # Enclosing functions win.
            lines.update(enumerate(text.split("\n"), first))
        numbered = [lines.get(number + 1, "") + "\n" for number in range(max(lines))]
        linecache.cache[file] = (0, None, numbered, file)
    trace = error.__traceback__
    while trace and trace.tb_frame.f_code.co_filename.startswith("ambient_vcp."):
        trace = trace.tb_next
    traceback.print_exception(type(error), error, trace, file=sys.__stderr__)


def main(read: Callable[[str], bytes]) -> None:
    """Runs the call. `read` returns one of the files that calls share."""
    answer, sys.stdout = sys.stdout.buffer, sys.stderr  # Printed text goes to the log.
    rebuilder = Rebuilder()
    try:
        _install_packages()
        content, changes = _run(rebuilder, read)
    except BaseException as error:  # After sys.exit(0), too, there is no result.
        _print_traceback(error, rebuilder.sources)
        sys.exit(1)
    answer.write(content)
    answer.flush()
    if changes:
        print(CHANGED + ", and ".join(changes), file=sys.__stderr__)
