# SPDX-License-Identifier: Apache-2.0
"""Runs a batch of joblib's calls."""

import errno
import traceback
from typing import Any

from ambient_vcp.calls.encoding import Encoder


def run(calls: list[Any]) -> tuple[list[Any], dict[str, Any] | None]:
    """Returns the results, or a description of the first exception."""
    results = []
    try:
        for function, args, keywords in calls:
            results.append(function(*args, **keywords))
    except Exception as error:
        return [], _described(error)
    return results, None


def _described(error: Exception) -> dict[str, Any]:
    trace = error.__traceback__ and error.__traceback__.tb_next
    described = {
        "classes": [[kind.__module__, kind.__qualname__] for kind in type(error).__mro__],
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
