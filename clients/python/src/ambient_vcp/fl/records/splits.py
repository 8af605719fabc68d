# SPDX-License-Identifier: Apache-2.0
"""Splits records into parts, so that no patient affects which part another is in."""

from __future__ import annotations

import hashlib
import math
import re
from bisect import bisect_right
from collections.abc import Iterable, Mapping, Sequence
from itertools import accumulate
from numbers import Real
from typing import Any

from ...base.errors import warn

MISSING_IDS = {"", "nan", "none", "na", "<na>", "nat"}
WHOLE_NUMBER = re.compile(r"\+?(-?)0*(\d+)(?:\.0*)?")


class Positions(list[int]):
    """The positions of one part's records. The type shows that `split` has chosen them."""

    chosen = records = 0  # how many records it chose, and of how many

    @staticmethod
    def of(positions: list[int], records: int) -> Positions:
        part = Positions(positions)
        part.chosen, part.records = len(positions), records
        return part

    def fits(self, records: int) -> bool:
        """Says whether this part is whole, and was chosen from as many records."""
        return (self.chosen, self.records) == (len(self), records)

    def __add__(self, other: list[Any]) -> list[Any]:
        """Joins parts, as cross-validation does."""
        are_whole = all(type(it) is Positions and it.fits(self.records) for it in (self, other))
        return Positions.of([*self, *other], self.records) if are_whole else [*self, *other]


def split(
    ids: Iterable[Any], shares: Sequence[float] = (0.8, 0.2), *, salt: str = ""
) -> tuple[Positions, ...]:
    """Returns a list of the records' positions for each of the `shares`, which add up to 1.

    `ids` has the patient's id for each record. Row numbers and whole rows void the privacy
    guarantee. A hash of the id and the `salt` chooses the part, so the parts have their shares only
    roughly. The lists can index arrays, tensors and `DataFrame.iloc`, or make a
    `torch.utils.data.Subset`.
    """
    if not (
        isinstance(shares, Iterable)
        and all(isinstance(share, Real) and share > 0 for share in shares)
        and math.isclose(sum(shares), 1, abs_tol=1e-6)
    ):
        raise ValueError(f"shares must be positive and add up to 1, as (0.8, 0.2), not {shares!r}")
    if isinstance(ids, str | bytes | set | frozenset | Mapping) or not isinstance(ids, Iterable):
        raise TypeError(f"ids must hold one id for each record, but is a {type(ids).__name__}")
    # Iterating over a DataFrame would give the names of its columns.
    values = list(ids.to_numpy() if hasattr(ids, "to_numpy") else ids)
    if any(map(_has_lost_digits, values)):
        warn("the ids are too long for floating-point numbers and lost digits; read them as text")
    keys = list(map(_key_of, values))
    if any(map(_has_columns, values)):
        warn(
            "the ids have several columns. Whole rows void the privacy guarantee: a row number or "
            "a scaled value in them lets one patient move others between the parts, and a "
            "patient's records can land in different parts. Pass only the column of ids, and join "
            "a compound id into one text"
        )
    _warn_of_poor_ids(keys)
    limits = list(accumulate(shares))[:-1]
    parts: list[list[int]] = [[] for _ in shares]
    for position, key in enumerate(keys):
        digest = hashlib.sha256(f"{salt}\0{key}".encode(errors="surrogatepass")).digest()
        parts[bisect_right(limits, int.from_bytes(digest[:8], "big") / 2**64)].append(position)
    _warn_of_sizes([len({keys[at] for at in part}) for part in parts], shares)
    return tuple(Positions.of(part, len(keys)) for part in parts)


def _has_columns(value: Any) -> bool:
    plain = value.tolist() if hasattr(value, "tolist") else value
    return isinstance(plain, list | tuple | Mapping) and len(plain) > 1


def _has_lost_digits(value: Any) -> bool:
    limit = 2**24 if "float32" in str(getattr(value, "dtype", "")) else 2**53
    plain = value.tolist() if hasattr(value, "tolist") else value
    if isinstance(plain, list | tuple):
        return any(map(_has_lost_digits, value))
    return isinstance(plain, float) and abs(plain) >= limit


def _key_of(value: Any) -> str:
    """Returns the same text for 17, 17.0 and "017", because one odd id changes the type of its
    whole column. Changing this function would move patients between the parts of old studies."""
    if hasattr(value, "tolist"):
        value = value.tolist()
    if isinstance(value, list | tuple):
        return "\0".join(map(_key_of, value))
    text = (value.decode(errors="replace") if isinstance(value, bytes) else str(value)).strip()
    if number := WHOLE_NUMBER.fullmatch(text):
        return number[1] + number[2]
    return "" if text.lower() in MISSING_IDS else text


def _warn_of_poor_ids(keys: list[str]) -> None:
    if missing := keys.count(""):
        warn(f"{missing} of {len(keys)} records have no id, and are all put into the same part")
    patients = set(keys) - {""}
    if repeats := len(keys) - missing - len(patients):
        warn(
            f"{repeats} of {len(keys)} records repeat an id. The noise hides one record, so a "
            "patient with several has a multiple of the epsilon; merge them into one record"
        )
    if any(" object at 0x" in key for key in patients):
        warn("the ids are objects, whose parts change from run to run; pass texts or numbers")
    # Rows may have been shuffled or filtered since they were numbered.
    if len(patients) > 1 and patients <= set(map(str, range(3 * len(patients)))):
        warn(
            "the ids look like row numbers, which void the privacy guarantee. The split is private "
            "only if every patient keeps their id when another patient is removed"
        )


def _warn_of_sizes(sizes: list[int], shares: Sequence[float]) -> None:
    for size, share in zip(sizes, shares, strict=True):
        expected = share * sum(sizes)
        if abs(size - expected) > 1 + 4 * math.sqrt(expected * abs(1 - share)):
            warn(
                f"the parts have {sizes} patients, which is far from their shares. To split a part "
                "again, pass another salt, or give all shares to the first split"
            )
            return
