# SPDX-License-Identifier: Apache-2.0
"""The options `seed` and `seed_per_call` of a pool, an executor or joblib's backend."""

from __future__ import annotations

import operator
from collections.abc import Iterator
from hashlib import sha256
from itertools import count
from typing import Any

from ..base.errors import warn_of_difference

SEED_LIMIT = 1 << 53  # The coordinator accepts only smaller seeds.

CallSeeds = Iterator[int | None]


class Seeds:
    """Gives each call a seed that depends only on `seed_per_call` and on the call's position."""

    def __init__(self, options: dict[str, Any], jobs: Iterator[int] | None = None) -> None:
        """Removes `seed_per_call` from the options. `jobs` numbers the maps and single calls."""
        base = options.pop("seed_per_call", None)
        if base is not None and (isinstance(base, bool) or not hasattr(base, "__index__")):
            raise TypeError(f"seed_per_call is an integer such as 42, not {base!r}")
        if base is not None and options.get("seed") is not None:
            raise TypeError("give either seed or seed_per_call")
        self._base = None if base is None else operator.index(base)
        self._shared_seed = None if options.get("reuse") else options.get("seed")
        self._jobs = jobs or count()
        self._calls = count()

    @property
    def are_per_call(self) -> bool:
        return self._base is not None

    def start_job(self) -> CallSeeds:
        """Returns the seeds of the next map or single call. They are None without the option."""
        job = next(self._jobs)
        return map(lambda position: self._seed(job, position), count())

    def _seed(self, job: int, position: int) -> int | None:
        if self._shared_seed is not None and next(self._calls) == 1:
            warn_of_difference(
                f"with seed={self._shared_seed}, all calls draw the same random numbers, so "
                f"replicates are equal; seed_per_call={self._shared_seed} gives each call its own "
                "repeatable numbers"
            )
        if self._base is None:
            return None
        # Users' results depend on this formula, so it must never change.
        digest = sha256(f"{self._base} {job} {position}".encode()).digest()
        return int.from_bytes(digest, "big") % SEED_LIMIT
