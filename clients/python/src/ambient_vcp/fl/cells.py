# SPDX-License-Identifier: Apache-2.0
"""Reads a table's cell in the same way whatever the type of its column is.

pandas and numpy choose one type for a whole column. A single age written ">89" turns all others
into text, and a single gap turns integers into floats. If that changed how the other cells count,
no noise would hide that record.
"""

from __future__ import annotations

from datetime import date, time, timedelta
from decimal import Decimal
from numbers import Real
from typing import Any

import numpy

DATES = (date, time, timedelta, numpy.datetime64, numpy.timedelta64)
TRUTH_VALUES = {"false": 0.0, "true": 1.0}


def number_in(cell: Any) -> float | None:
    """Returns the number that a cell holds or spells, or None."""
    if isinstance(cell, str | bytes):
        text = cell.decode(errors="replace") if isinstance(cell, bytes) else cell
        cell = TRUTH_VALUES.get(text.strip().lower(), text)
    elif isinstance(cell, complex) and not cell.imag:
        cell = cell.real
    elif not is_number(cell):
        return None
    try:
        return float(cell)
    except (ValueError, OverflowError):
        return None


def meaning_of(cell: Any) -> float | str:
    """Returns one key for all spellings of a value, such as 1, "01", "1.0" and True."""
    number = number_in(cell)
    return str(cell).removesuffix(" 00:00:00") if number is None else number


def is_number(cell: Any) -> bool:
    return isinstance(cell, Real | Decimal | numpy.bool_) and not isinstance(cell, DATES)


def is_missing(cell: Any) -> bool:
    try:
        return cell is None or bool(cell != cell)
    except TypeError:  # pandas.NA is neither true nor false.
        return True
