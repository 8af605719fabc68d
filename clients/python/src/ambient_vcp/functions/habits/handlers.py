# SPDX-License-Identifier: Apache-2.0
"""Makes the handlers that could swallow a MemoryError show their exceptions to a rider.

Python 3.11 can otherwise observe exceptions only by tracing, which slows all code down.
"""

from __future__ import annotations

import ast
import functools
import re
from types import FunctionType

from ..function_names import usage_of
from ..function_source import Source
from ..riders.memory import HOOK
from .scopes import Scope

KEYWORD = re.compile(rb"except(\s*\*)?")


def with_watched_handlers(function: FunctionType, source: Source) -> str:
    """Returns the text of a function, in which every statement keeps its line."""
    if not (handlers := _swallowing_handlers(source)):
        return source.text
    scope, lines = Scope(function, source), source.text.encode().split(b"\n")
    for handler in handlers:
        if handler.type is None or _may_match(scope, handler.type):
            at = handler.lineno - source.node.lineno
            start = rf"\g<0> {HOOK}() or" + ("" if handler.type else " BaseException")
            lines[at] = KEYWORD.sub(start.encode() + b" ", lines[at], count=1)
    return b"\n".join(lines).decode()


@functools.lru_cache(maxsize=4096)
def _swallowing_handlers(source: Source) -> list[ast.ExceptHandler]:
    handlers = (it for it in ast.walk(source.node) if isinstance(it, ast.ExceptHandler))
    return [it for it in handlers if not _always_reraises(it)]


def _always_reraises(handler: ast.ExceptHandler) -> bool:
    match handler.body[-1]:
        case ast.Raise(None):
            return {ast.Return, ast.Break, ast.Continue}.isdisjoint(map(type, ast.walk(handler)))
    return False


def _may_match(scope: Scope, classes: ast.expr) -> bool:
    if isinstance(classes, ast.Tuple):
        return any(_may_match(scope, it) for it in classes.elts)
    # A task must not depend on whether this process happens to have imported the module too.
    imports = usage_of(scope.source).imports
    imported = {it.alias or it.member or it.module.partition(".")[0] for it in imports}
    if ast.unparse(classes).partition(".")[0] in imported:
        return False
    try:
        return issubclass(MemoryError, scope.value(classes))
    except TypeError:  # Only the call knows the classes.
        return True
