# SPDX-License-Identifier: Apache-2.0
"""The sums from which a column's statistics follow, and their form as a tensor.

A round averages floats, and the variance of 1e9 ± 1 would drown in their rounding. So sums travel
as the digits of long fixed-point numbers: small integers, which the mean over the sites gives back
exactly.
"""

from __future__ import annotations

import secrets
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum
from fractions import Fraction
from itertools import pairwise
from typing import Any

import numpy

# The edges of a histogram, its categories, or None for no histogram.
Bins = Sequence[float] | Sequence[str] | None
Columns = Mapping[str, Bins] | Iterable[str]

LARGEST_VALUE = 1e38
FRACTION_BITS = 160  # of a sum; a sum of squares has twice as many
DIGIT_BITS = 8
BASE = 1 << DIGIT_BITS
SUM_DIGITS, SQUARES_DIGITS = 41, 77  # enough for 2⁴⁰ of the largest values
LARGEST_NUMBER = 2**36  # A hundred times this is still far below 2⁵³.


class Obstacle(Enum):
    """Why a site does not answer for a column."""

    FORBIDDEN = "the policy does not allow it"
    ABSENT = "the table lacks it"
    OTHER_BINS = "the policy has other bins"
    TOO_LARGE = "it has infinities or magnitudes from 1e38; replace them with NaN"
    TEXT = "it has text; convert that to numbers, or give the column categories"
    DATES = "it has dates or durations; convert them to numbers, such as days"
    NOT_NUMBERS = "it has values that are not numbers"
    UNBOUNDED = "privacy for records needs bins in the policy, as bounds"


def read_columns(columns: Columns) -> dict[str, Bins]:
    """Checks the columns of a question or a policy, and returns their bins as lists."""
    if isinstance(columns, str):
        raise TypeError("columns must be a list of names, or a dict of bins by name")
    given = columns if isinstance(columns, Mapping) else dict.fromkeys(columns)
    if not given or not all(isinstance(name, str) for name in given):
        raise ValueError("there must be at least one column, and names must be strings")
    return {name: None if bins is None else _read_bins(name, bins) for name, bins in given.items()}


def _read_bins(name: str, bins: Any) -> Bins:
    items = list(bins) if isinstance(bins, Iterable) and not isinstance(bins, str) else []
    if items and all(isinstance(each, str | bool | numpy.bool_) for each in items):
        categories = [str(each) for each in items]
        if len(set(categories)) == len(categories):
            return categories
    elif len(items) > 1 and all(hasattr(each, "__float__") for each in items):
        edges = [float(each) for each in items]
        if all(-LARGEST_VALUE < low < high < LARGEST_VALUE for low, high in pairwise(edges)):
            return edges
    raise ValueError(
        f"the bins of {name!r} must be at least two finite, rising edges, or distinct strings"
    )


def are_categories(bins: Bins) -> bool:
    return bins is not None and isinstance(bins[0], str)


def count_cells(bins: Bins) -> int:
    """Counts the bins, and the two cells for values below and above them."""
    return 1 if bins is None else len(bins) + 1 + are_categories(bins)


def tensor_size(bins: Bins) -> int:
    return len(Obstacle) + 2 + count_cells(bins) + SUM_DIGITS + SQUARES_DIGITS


@dataclass(frozen=True)
class Tally:
    """The sums over one column, of one site or of all."""

    withheld: int
    missing: int
    cells: list[int]
    total: Fraction
    squares: Fraction

    def encode(self, is_secure: bool) -> list[int]:
        return [
            *[0] * len(Obstacle),
            *(self.withheld, self.missing, *self.cells),
            *_to_digits(round(self.total * 2**FRACTION_BITS), SUM_DIGITS, is_secure),
            *_to_digits(round(self.squares * 4**FRACTION_BITS), SQUARES_DIGITS, is_secure),
        ]

    @staticmethod
    def decode(sums: Sequence[int]) -> Tally:
        withheld, missing, *cells = sums[len(Obstacle) : -SUM_DIGITS - SQUARES_DIGITS]
        total = _from_digits(sums[-SUM_DIGITS - SQUARES_DIGITS : -SQUARES_DIGITS])
        squares = _from_digits(sums[-SQUARES_DIGITS:])
        return Tally(
            withheld,
            missing,
            cells,
            Fraction(total, 2**FRACTION_BITS),
            Fraction(squares, 4**FRACTION_BITS),
        )


def encode_obstacle(obstacle: Obstacle, bins: Bins) -> list[int]:
    """Fills the tensor with random numbers. With zeros, a secure sum would show the tally of the
    only site that has the column."""
    rest = (secrets.randbelow(LARGEST_NUMBER) for _ in range(tensor_size(bins) - len(Obstacle)))
    return [*(int(each is obstacle) for each in Obstacle), *rest]


def decode_obstacles(sums: Sequence[int]) -> dict[Obstacle, int]:
    """Returns how many sites met each obstacle."""
    return {each: sites for each, sites in zip(Obstacle, sums, strict=False) if sites}


def _to_digits(number: int, count: int, is_secure: bool) -> list[int]:
    digits = [(number >> DIGIT_BITS * place) % BASE for place in range(count - 1)]
    digits.append(number >> DIGIT_BITS * (count - 1))  # This one has the sign.
    if is_secure:
        # Random borrowing hides the carries, which would tell more about the sites than their sum.
        for place in range(count - 1):
            borrowed = secrets.randbelow(LARGEST_NUMBER // BASE)
            digits[place] += borrowed * BASE
            digits[place + 1] -= borrowed
    return digits


def _from_digits(digits: Sequence[int]) -> int:
    return sum(digit << DIGIT_BITS * place for place, digit in enumerate(digits))
