# SPDX-License-Identifier: Apache-2.0
"""Lists the parameters of a sweep's tasks, and puts them in place of placeholders."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Mapping, Set
from decimal import Decimal
from itertools import product
from pathlib import Path
from typing import Any

from ..base.errors import warn
from ..tasks.arguments import TEXTS

Parameters = Mapping[str, Any] | Iterable[Mapping[str, Any]]

# A format ends with its type or is padded with zeros, because `{n:3}` is a JavaScript object.
PLACEHOLDER = re.compile(r"\{(\w[\w .-]*)(?::(\d*(?:\.\d+)?[defg]|0\d+))?\}")
NUMBER = re.compile(r"[+-]?(\d+(\.\d*)?|\.\d+)([eE][+-]?\d+)?", re.ASCII)


def rows_of(parameters: Parameters) -> list[dict[str, Any]]:
    """Returns the parameters of each task: every combination of a mapping's lists, with the last
    one changing fastest, or the rows of a data frame or of a list of mappings."""
    if hasattr(parameters, "columns") and hasattr(parameters, "to_dict"):
        parameters = parameters.to_dict("records")
    if isinstance(parameters, Mapping):
        lists = [_values_of(name, values) for name, values in parameters.items()]
        parameters = [dict(zip(parameters, row, strict=True)) for row in product(*lists)]
    rows = []
    for row in parameters:
        if not isinstance(row, Mapping):
            raise TypeError("parameters is a mapping of lists, a list of mappings or a data frame")
        if "index" in row:
            raise ValueError("a parameter cannot be called 'index', which is the task's number")
        rows.append({str(name): value for name, value in row.items()})
    if not rows:
        raise ValueError("there are no parameters to run the program with")
    return rows


def _values_of(name: str, values: Any) -> list[Any]:
    if isinstance(values, Set) and len(values) > 1:
        warn(f"the values of {name} are a set, whose order is arbitrary; use a list")
    is_one = isinstance(values, TEXTS) or not isinstance(values, Iterable)
    return [values] if is_one else list(values)


def formatted(value: Any, form: str) -> str:
    """Formats a number. Tables often hold one as a text, and a whole one as a float."""
    try:
        return format(value, form)
    except ValueError:
        if not NUMBER.fullmatch(str(value)):
            raise
    number = Decimal(str(value))
    is_whole = form.endswith("d") and abs(number) < 2**64 and number == int(number)
    return format(int(number) if is_whole else float(number), form)


class Filler:
    """Replaces the placeholders of one task, and adds the names that it meets to `used`."""

    def __init__(self, row: Mapping[str, Any], index: int, used: set[str]) -> None:
        self._values = {**row, "index": index}
        self._used = used

    def varies(self, given: object) -> bool:
        """Returns whether `given` is a text or a path that names a parameter."""
        text = os.fspath(given) if isinstance(given, os.PathLike) else given
        return isinstance(text, str) and any(
            found[1] in self._values for found in PLACEHOLDER.finditer(text)
        )

    def fill(self, given: Any) -> Any:
        """Fills in a text or a path, and returns anything else unchanged."""
        if isinstance(given, os.PathLike):
            return Path(self.fill(os.fspath(given)))
        return PLACEHOLDER.sub(self._replace, given) if isinstance(given, str) else given

    def argument(self, given: Any) -> Any:
        """Like `fill`, but a lone placeholder yields the value itself, so numbers stay numbers."""
        if isinstance(given, str) and given == f"{{{given[1:-1]}}}" and given[1:-1] in self._values:
            self._used.add(given[1:-1])
            return self._values[given[1:-1]]
        return self.fill(given)

    def _replace(self, found: re.Match[str]) -> str:
        name, form = found.groups()
        if name not in self._values:
            if not name[0].isalpha():
                return found[0]
            raise ValueError(f"there is no parameter {name!r}; there are {', '.join(self._values)}")
        self._used.add(name)
        value = self._values[name]
        try:
            return formatted(value, form) if form else str(value)
        except (ArithmeticError, TypeError, ValueError):
            raise ValueError(f"{found[0]}: {value!r} does not fit this format") from None
