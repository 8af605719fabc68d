# SPDX-License-Identifier: Apache-2.0
"""Runs a batch of joblib's calls."""

import errno
import functools
import importlib
import traceback
import warnings
from typing import Any

from ambient_vcp.calls.encoding import Encoder

WARNINGS = 20  # for each batch


def run(calls: list[Any]) -> tuple[list[Any], dict[str, Any] | None, list[Any]]:
    """Returns the results or a description of the first exception, and the warnings shown."""
    results = []
    shown: list[Any] = []
    show = warnings.showwarning

    def record(message: Any, category: Any, *place: Any, **more: Any) -> None:
        show(message, category, *place, **more)
        if len(shown) < WARNINGS and (entry := (_classes(category), str(message))) not in shown:
            shown.append(entry)

    warnings.showwarning = record
    try:
        for function, args, keywords in calls:
            results.append(function(*args, **keywords))
    except Exception as error:
        return [], _described(error), shown
    return results, None, shown


def known_filters(filters: list[Any]) -> list[Any]:
    """Returns the filters for warnings whose categories exist here. Those of packages are names."""
    known = []
    for action, message, category, *place in filters:
        try:
            if type(category) is tuple:
                module = importlib.import_module(category[0])
                category = functools.reduce(getattr, category[1].split("."), module)
        except (ImportError, AttributeError):
            continue
        known.append((action, message, category, *place))
    return known


def _classes(kind: type) -> list[list[str]]:
    return [[each.__module__, each.__qualname__] for each in kind.__mro__]


def _described(error: Exception) -> dict[str, Any]:
    trace = error.__traceback__ and error.__traceback__.tb_next
    described = {
        "classes": _classes(type(error)),
        "args": error.args if _can_return(error.args) else (str(error),),
        "attributes": {name: it for name, it in vars(error).items() if _can_return(it)},
        "traceback": "".join(traceback.format_exception(type(error), error, trace)),
    }
    if isinstance(error, OSError) and (name := errno.errorcode.get(error.errno or 0)):
        # The sandbox has other numbers for errors than the caller's system.
        described["errno"] = name
        described["filename"] = error.filename and str(error.filename)
    return described


def _can_return(value: Any) -> bool:
    encoder = Encoder({})
    try:
        encoder.encode(value)
    except TypeError:
        return False
    return not encoder.changes
