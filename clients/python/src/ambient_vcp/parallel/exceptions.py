# SPDX-License-Identifier: Apache-2.0
"""Recreates a call's exception and warnings, from descriptions by a node that is not trusted.

Nothing is imported, and the only constructors that run are those of built-in exceptions.
"""

from __future__ import annotations

import errno
import sys
from collections.abc import Iterable
from typing import Any, cast

from ..calls.decoding import expect
from ..functions.results import is_array_hook
from ..tasks.answers import advice_on_traceback


class NodeTraceback(Exception):
    """The cause of a recreated exception, which shows where a node raised it."""


def recreate(described: Any, sent: Iterable[Any], task_id: str) -> Exception:
    """Returns an exception of the nearest class that the caller has. `sent` are the classes that
    travelled with the call. Raises ValueError if the description is malformed."""
    try:
        error = recreate_value(described, sent)
        text = expect(str, described["traceback"]).rstrip()
    except (AttributeError, LookupError, StopIteration, TypeError, ValueError) as cause:
        raise ValueError(f"the exception of task {task_id} cannot be decoded") from cause
    advice = "".join(f"\n{line}" for line in advice_on_traceback(text))
    error.__cause__ = NodeTraceback(f"in task {task_id}\n{_printable(text)}{advice}")
    return error


def recreate_value(described: Any, sent: Iterable[Any]) -> Exception:
    """Returns an exception without its traceback, as when it is part of a result."""
    error = _create(_nearest(described["classes"], sent), expect(tuple, described["args"]))
    if isinstance(error, OSError) and expect(str, described.get("errno", "")).startswith("E"):
        error.errno = getattr(errno, described["errno"], None)
        error.args = (error.errno, *error.args[1:])
        if described["filename"] is not None:
            error.filename = expect(str, described["filename"])
    for name, value in expect(dict, described["attributes"]).items():
        if not hasattr(type(error), name) and not is_array_hook(name):  # It must hide nothing.
            vars(error)[name] = value
    return error


def recreate_warning(described: Any, sent: Iterable[Any], task_id: str) -> Warning:
    """Does the same as `recreate` for a warning."""
    try:
        classes, text = expect(tuple, described)
        warning = _create(_nearest(classes, sent), (_printable(expect(str, text)),))
    except (AttributeError, LookupError, StopIteration, TypeError, ValueError) as cause:
        raise ValueError(f"a warning of task {task_id} cannot be decoded") from cause
    # A warning that formats its own attributes would not find them.
    is_plain = isinstance(warning, Warning) and type(warning).__str__ is Warning.__str__
    return cast(Warning, warning) if is_plain else UserWarning(*warning.args)


def _printable(text: str) -> str:
    return "".join(it if it.isprintable() or it == "\n" else "?" for it in text)


def _nearest(classes: Any, sent: Iterable[Any]) -> Any:
    own = {(it.__module__, it.__qualname__): it for it in sent if isinstance(it, type)}
    kinds = (own.get((home, name)) or _loaded(home, name) for home, name in classes)
    return next(filter(_is_safe, kinds))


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
