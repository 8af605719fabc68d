# SPDX-License-Identifier: Apache-2.0
"""Recreates the exception of a call, from a description by a node that the caller does not trust.

Nothing is imported, and the only constructors that run are those of built-in exceptions.
"""

from __future__ import annotations

import errno
import sys
from collections.abc import Iterable
from typing import Any

from ..calls.decoding import expect
from ..tasks.answers import advice_on_traceback


class NodeTraceback(Exception):
    """The cause of a recreated exception, which shows where a node raised it."""


def recreate(described: Any, sent: Iterable[Any], task_id: str) -> Exception:
    """Returns an exception of the nearest class that the caller has. `sent` are the classes that
    travelled with the call. Raises ValueError if the description is malformed."""
    try:
        own = {(it.__module__, it.__qualname__): it for it in sent if isinstance(it, type)}
        kinds = (
            own.get((home, name)) or _loaded(home, name) for home, name in described["classes"]
        )
        error = _create(next(filter(_is_safe, kinds)), expect(tuple, described["args"]))
        if isinstance(error, OSError) and expect(str, described.get("errno", "")).startswith("E"):
            error.errno = getattr(errno, described["errno"], None)
            error.args = (error.errno, *error.args[1:])
            if described["filename"] is not None:
                error.filename = expect(str, described["filename"])
        for name, value in expect(dict, described["attributes"]).items():
            if not hasattr(type(error), name):  # It must not hide a method.
                vars(error)[name] = value
        text = expect(str, described["traceback"]).rstrip()
    except (AttributeError, LookupError, StopIteration, TypeError, ValueError) as cause:
        raise ValueError(f"the exception of task {task_id} cannot be decoded") from cause
    shown = "".join(it if it.isprintable() or it == "\n" else "?" for it in text)
    advice = "".join(f"\n{line}" for line in advice_on_traceback(text))
    error.__cause__ = NodeTraceback(f"in task {task_id}\n{shown}{advice}")
    return error


def _loaded(module: str, name: str) -> object:
    found = sys.modules.get(module)
    for part in name.split("."):
        found = getattr(found, "__dict__", {}).get(part)  # getattr would run lazy imports.
    return found


def _is_safe(kind: Any) -> bool:
    """A finaliser would run with attributes that the node chose. StopIteration would be taken for
    the end of the results."""
    if not isinstance(kind, type) or not issubclass(kind, Exception):
        return False
    return not hasattr(kind, "__del__") and not issubclass(kind, StopIteration)


def _create(kind: Any, args: tuple[Any, ...]) -> Exception:
    base: Any = next(it for it in kind.__mro__ if it.__module__ == "builtins")
    try:
        error: Exception = base.__new__(kind, *args)
        base.__init__(error, *args)
    except TypeError:  # The arguments could not travel, and were replaced by the message.
        error = RuntimeError(*args)
    error.args = args
    return error
