# SPDX-License-Identifier: Apache-2.0
"""Reads the options `compare` and `compare_tolerance`, and counts the calls that they select."""

from __future__ import annotations

import functools
import inspect
import operator
import threading
from collections import Counter
from collections.abc import Hashable
from contextlib import suppress
from typing import Any

from ...base.errors import MeshWarning, warn, warn_of_difference
from .differences import Tolerance

WRAPPERS = 4  # the depth to which functions inside a function tell it from others


class Comparer:
    """The options of a mesh, a function, a pool or an executor. Any thread may use it."""

    def __init__(self, count: Any = 0, tolerance: Any = None) -> None:
        if isinstance(count, bool) or not hasattr(count, "__index__"):
            raise TypeError(f"compare is a number of calls such as 3, not {count!r}")
        self.count = operator.index(count)
        if self.count < 0:
            raise ValueError(f"compare must be 0 or more, not {count}")
        self.tolerance = Tolerance.of(tolerance)
        self._selected: Counter[Hashable] = Counter()
        self._differed: dict[Hashable, str] = {}  # the warning for each function's other calls
        self._lock = threading.Lock()

    def overridden_by(self, options: dict[str, Any]) -> Comparer:
        """Removes both options, and returns the comparer for them, or this one if none is set. A
        pool or an executor passes its own as `compare`, so that its calls are counted together."""
        count, tolerance = options.pop("compare", None), options.pop("compare_tolerance", None)
        if isinstance(count, Comparer):
            return count
        comparer = self
        if count is not None or tolerance is not None:
            comparer = Comparer(
                self.count if count is None else count,
                self.tolerance if tolerance is None else tolerance,
            )
        if count is None and not comparer.count and comparer.tolerance != Tolerance():
            warn("compare_tolerance has no effect on calls without compare; add compare=3")
        return comparer

    def wants(self, function: Any) -> bool:
        """Returns whether the next call of a function would be selected."""
        return self.count > 0 and self._selected[_identity(function)] < self.count

    def selects(self, function: Any) -> bool:
        """Counts a call, and returns whether it is among the first ones of its function. Warns
        of a later one if one of those has differed."""
        if not self.count:
            return False
        key = _identity(function)
        with self._lock:
            self._selected[key] += 1
            is_selected, warning = self._selected[key] <= self.count, self._differed.get(key)
        if warning and not is_selected:
            warn_of_difference(warning)
        return is_selected

    def note_difference(self, function: Any, name: str, task_id: str) -> None:
        """Warns of the calls of a function that are not compared, now or when they are sent."""
        key = _identity(function)
        warning = (
            f"{name} has differed from a local run in task {task_id}, so the results of its later "
            "calls, which get no local run, may be wrong too"
        )
        with self._lock:
            warning = self._differed.setdefault(key, warning)
            has_later_calls = self._selected[key] > self.count
        if has_later_calls:
            with suppress(MeshWarning):  # As an error, it must not replace ResultsDiffer.
                warn_of_difference(warning)


def _identity(function: Any, depth: int = WRAPPERS) -> Hashable:
    """Identifies a function by its code, since a loop may create it again for each call. The
    functions that it wraps count too, or all uses of one decorator would look alike."""
    inner: list[Any] = []
    own: Any
    if inspect.ismethod(function):
        own, inner = type(function.__self__), [function.__func__]
    elif isinstance(function, functools.partial):
        own, inner = None, [function.func, *function.args, *function.keywords.values()]
    elif inspect.isfunction(function):
        own = function.__code__, function.__code__.co_filename
        for cell in function.__closure__ or ():
            with suppress(ValueError):  # The variable has no value yet.
                inner.append(cell.cell_contents)
    else:
        names = (getattr(function, it, "") for it in ("__module__", "__name__"))
        own, inner = (type(function), *map(str, names)), [getattr(function, "__wrapped__", None)]
    return own, *(_identity(it, depth - 1) for it in inner if depth and callable(it))
