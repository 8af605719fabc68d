# SPDX-License-Identifier: Apache-2.0
"""Prepares the calls that scikit-learn gives to joblib for another machine."""

from __future__ import annotations

import copy
from typing import Any

from ..calls.encoding import type_name
from ..functions.habits.references import SKLEARN_CALL
from ..functions.origins import THIS_PACKAGE, Origins, top_level
from ..functions.reducing import Result
from ..functions.riders import batch
from ..tasks.answers import advice_on_traceback

# A search's last fit and its predictions happen in the caller, and reach joblib through these. They
# move more data than they compute, and may involve transformers that cannot be returned.
LOCAL_MODULES = ("sklearn.neighbors.", "sklearn.pipeline")


def stays_here(function: Any) -> bool:
    is_sklearns = type_name(type(function)) == SKLEARN_CALL
    return is_sklearns and str(function.__module__).startswith(LOCAL_MODULES)


def portable(call: Any, origins: Origins) -> tuple[Any, Any, Any]:
    """Returns a call without the parts that only the caller's process can have."""
    function, args, keywords = call
    if type_name(type(function)) != SKLEARN_CALL:
        return function, args, keywords
    wrapper = copy.copy(function)
    # The rest imitates the function, in a way that depends on the version of Python.
    kept = ("__name__", "config", "function", "warning_filters")
    wrapper.__dict__ = {name: it for name, it in vars(function).items() if name in kept}
    if filters := getattr(wrapper, "warning_filters", None):
        wrapper.warning_filters = Result((batch.known_filters, (_named(filters, origins),)))
    if getattr(keywords.get("callback_ctx"), "_callbacks", None) == [] and "caller" in keywords:
        # These have the time and a random id, so no two runs would submit the same task.
        keywords = {**keywords, "callback_ctx": None, "caller": None}
    return wrapper, args, keywords


def add_advice(result: Any) -> Any:
    """Adds our advice to the traceback of a failed fit. scikit-learn catches that error on the
    node, and quotes the text in an error or a warning of its own."""
    match result:
        case {"fit_error": str(text), "fit_time": _, "test_scores": _}:
            result["fit_error"] += "".join(f"{line}\n" for line in advice_on_traceback(text))
    return result


def _named(filters: Any, origins: Origins) -> list[tuple[Any, ...]]:
    """Replaces the categories of packages by their names, so that a call does not need them."""
    named = []
    for action, message, categories, *place in filters:
        for kind in categories if isinstance(categories, tuple) else [categories]:
            if top_level(kind.__module__) != THIS_PACKAGE:
                is_imported = origins.is_imported(kind.__module__)
                category = (kind.__module__, kind.__qualname__) if is_imported else kind
                named.append((action, message, category, *place))
    return named
