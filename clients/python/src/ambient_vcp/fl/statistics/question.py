# SPDX-License-Identifier: Apache-2.0
"""What a job of statistics asks, and the tensors that answer it."""

from __future__ import annotations

import math
from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING, Any

from ...base.errors import MeshError
from ..learner import Terms
from .policy import Noise
from .tally import Bins, are_categories, read_columns

if TYPE_CHECKING:  # This needs an accountant, which a plain site may lack.
    from ..records.accounting import Budget

FORMAT = 1  # of the question, and of the tensors that answer it


@dataclass(frozen=True)
class Question:
    """`by` has the column that divides the records into groups, or is empty. `privacy` has the
    `epsilon` and `delta` of the noise, or is None."""

    columns: dict[str, Bins]
    by: dict[str, Bins]
    privacy: dict[str, float] | None

    def __post_init__(self) -> None:
        if len(self.by) > 1 or not all(map(are_categories, self.by.values())):
            raise ValueError(
                "by must have one column with its categories as strings or Booleans, such as "
                '{"arm": ["drug", "placebo"]}'
            )
        if self.by and not self.privacy:
            raise ValueError("statistics by group exist only with noise; pass epsilon=")

    @staticmethod
    def of(terms: Terms) -> Question:
        config, asked = terms.get("config") or {}, terms.get("record_privacy")
        if "statistics" not in config:
            raise MeshError("this job asks for no statistics; Statistics.ask creates one that does")
        if config["statistics"] != FORMAT or config.keys() - {"statistics", "columns", "by"}:
            raise MeshError("these statistics have a later format; upgrade this package")
        return Question(
            read_columns(config.get("columns", [])),
            read_columns(config["by"]) if "by" in config else {},
            {"epsilon": asked["epsilon"], "delta": asked["delta"]} if asked else None,
        )

    def config(self) -> dict[str, Any]:
        # Release 0.4.0 refuses a question that has `by`, and answers all others.
        return {"statistics": FORMAT, "columns": self.columns} | (
            {"by": self.by} if self.by else {}
        )

    def describe(self) -> str:
        return " by ".join([f"statistics of {', '.join(self.columns)}", *self.by])

    @property
    def groups(self) -> list[str | None]:
        """The categories of `by`, and then None for all other records."""
        return [*(str(each) for bins in self.by.values() for each in bins or []), None]

    def tensors(self, column: str) -> list[str]:
        """Returns the name of a column's tensor for each group."""
        # Spelled out, a column such as "moving_var" would be taken for one of batch normalisation.
        stem = column.encode().hex()
        return [*(f"{stem}.{place}.sums" for place in range(len(self.groups) - 1)), f"{stem}.sums"]

    @property
    def budget(self) -> Budget:
        from ..records.accounting import Budget

        if self.privacy is None:
            raise MeshError("a site with a ledger answers only statistics with an epsilon")
        return Budget(**self.privacy)

    @cached_property
    def noise(self) -> Noise:
        """Groups need no more noise, because each record is in exactly one."""
        return Noise(self.budget.noise_for(1, 1), len(self.columns))

    def cell_error(self, tallies: int) -> float:
        """Returns the standard error of a cell in the sum of this many tallies."""
        # Rounding a count to a whole number adds a variance of about 1/12.
        return math.sqrt(tallies * (self.noise.deviation**2 + 1 / 12)) if self.privacy else 0.0
