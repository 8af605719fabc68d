# SPDX-License-Identifier: Apache-2.0
"""Asks the sites for statistics, answers at a site, and reads the result."""

from __future__ import annotations

import json
import math
import time
from collections.abc import Mapping
from dataclasses import dataclass, replace
from functools import partial
from typing import TYPE_CHECKING, Any

from ...base.errors import MeshError, warn
from ...blocking import Mesh
from ..client import QUICK, SLOW
from ..job import Job
from ..learner import Learner, Terms, Weights
from ..progress import Progress
from ..tensors import Array
from .policy import Noise, Policy, Table
from .summary import Summary
from .tally import (
    LARGEST_NUMBER,
    Bins,
    Columns,
    Obstacle,
    Tally,
    are_categories,
    decode_obstacles,
    encode_obstacle,
    read_columns,
    tensor_size,
)

if TYPE_CHECKING:  # These need sqlite3 and an accountant, which a plain site may lack.
    from ..records.ledger import Ledger
    from ..secure.site import Site

FORMAT = 1  # of the question, and of the tensors that answer it
OPTIONS = ("name", "secure", "round_timeout_sec", "keep_updates")
# 64 bits multiply the range by 2¹⁶, which leaves room for sixteen times the largest number.
ENCODING = {"bits": 64, "range": LARGEST_NUMBER // 2**12, "metrics": []}


@dataclass(frozen=True)
class _Respondent(Learner):
    """Tells the job what the answer has cost, so that the round's receipt shows it."""

    ledger: Ledger | None

    def claim(self, terms: Terms) -> dict[str, float]:
        if self.ledger is None or (budget := _budget_of(terms)) is None:
            return {}
        return {"record_epsilon": self.ledger.spent(terms["job_id"], budget["delta"])}


class Statistics(Job):
    """A job of one round that adds up counts and sums over the sites' tables."""

    @classmethod
    def ask(
        cls,
        mesh: Mesh,
        columns: Columns,
        *,
        clients: int,
        epsilon: float | None = None,
        delta: float = 1e-5,
        **options: Any,
    ) -> Statistics:
        """Creates a job that asks `clients` sites about `columns`: a list of names, or a dict whose
        values are the edges of a histogram (numbers), categories (strings or Booleans) or None.

        With `epsilon`, each site adds noise for that budget per record, and charges its ledger.
        `options` are the job's `name`, `secure`, `round_timeout_sec` and `keep_updates`.
        """
        if unknown := options.keys() - OPTIONS:
            raise TypeError(f"statistics have no option {min(unknown)!r}")
        asked = read_columns(columns)
        question: dict[str, Any] = {"statistics": FORMAT, "columns": asked}
        if epsilon is not None:
            from ..records.accounting import Budget

            budget = Budget(float(epsilon), float(delta))
            options["record_privacy"] = {**vars(budget), "batch_size": 1}
        if secure := options.get("secure"):
            if fixed := secure.keys() & ENCODING:
                raise TypeError(f"statistics choose secure.{min(fixed)} themselves")
            options["secure"] = {**secure, **ENCODING}
        model = {_tensor(name): [0.0] * tensor_size(bins) for name, bins in asked.items()}
        terms = {"name": "statistics", "max_samples_per_client": 1, "config": question, **options}
        return cls(mesh, Job.create(mesh, model, rounds=1, clients=clients, **terms).id)

    def answer(
        self,
        table: Table,
        policy: Policy,
        client: str | None = None,
        *,
        ledger: Ledger | None = None,
        site: Site | None = None,
        charter: str | None = None,
    ) -> None:
        """Sends what `policy` allows of a pandas DataFrame or a dict of columns, and returns when
        the job has ended. A site with a `ledger` answers only with noise. The other arguments are
        those of `join`."""
        if not hasattr(table, "keys") or not isinstance(policy, Policy):
            raise TypeError("answer needs a DataFrame or a dict of columns, and an fl.Policy")

        def train(terms: Terms, weights: Weights) -> tuple[dict[str, Array], int]:
            columns, budget = _read_question(weights.config), _budget_of(terms)

            def compute(noise: Noise | None = None) -> dict[str, list[int]]:
                return _tensors(table, policy, columns, noise, is_secure=site is not None)

            if ledger is None and budget is None:
                sums = compute()
            elif ledger is None:
                raise MeshError("these statistics ask for noise; pass this site's ledger=")
            elif budget is None:
                raise MeshError("a site with a ledger answers only statistics with an epsilon")
            else:
                from ..records.accounting import Budget, Cost

                limit = Budget(**budget)
                noise = Noise(limit.noise_for(1, 1), len(columns))
                question = json.dumps([columns, budget, policy.columns, site is None]).encode()
                released = ledger.release(
                    self.id,
                    question,
                    Cost(noise.multiplier),
                    lambda: json.dumps(compute(noise)).encode(),
                    limit,
                )
                sums = json.loads(released)
            # Each site has the weight 1, so the mean times their number is the sum.
            return {name: list(map(float, numbers)) for name, numbers in sums.items()}, 1

        def respondent_for(terms: Terms) -> Learner:
            return _Respondent(partial(train, terms), None, ledger)

        self._join(respondent_for, client, site, charter)

    def result(self) -> dict[str, Summary]:
        """Waits for the sites, and returns each column's statistics. Warns of the columns that are
        left out because some site could not answer, of withheld records, and of values that match
        no category. Raises MeshError if the job pauses or stops."""
        pause, progress = QUICK, Progress(self.info)
        while (job := self.info())["state"] == "running":
            progress.waiting(job["state"], job["round"])
            time.sleep(pause)
            pause = min(pause * 1.3, SLOW)
        columns, budget = _read_question(job["config"]), _budget_of(job)
        if job["round"] < 2:
            raise MeshError(f"the job is {job['state']} without statistics: {job['reason']}")
        sites, means = self.round_info(1)["client_count"], self.model(2)
        summaries = {}
        for name, bins in columns.items():
            sums = [round(mean * sites) for mean in means[_tensor(name)].tolist()]
            if obstacles := decode_obstacles(sums):
                reasons = (f"at {n} of {sites} sites, {why.value}" for why, n in obstacles.items())
                warn(f"the column {name!r} is left out: {'; '.join(reasons)}")
                continue
            summary = Summary.of(Tally.decode(sums), bins, sites)
            if budget:
                summary = replace(summary, epsilon=budget["epsilon"], delta=budget["delta"])
            summaries[name] = summary
            if summary.withheld:
                warn(
                    f"the statistics of {name!r} lack up to {summary.withheld} records, which "
                    "sites withheld to hide small cells or outliers"
                )
            if are_categories(bins) and summary.above > _noise_margin(budget, len(columns), sites):
                warn(
                    f"{summary.above} values of {name!r} match none of the categories {bins}, "
                    "and are counted in `above`"
                )
        return summaries


def _noise_margin(budget: dict[str, float] | None, columns: int, sites: int) -> float:
    """Returns a count that noise alone hardly ever gives an empty cell: five deviations."""
    if budget is None:
        return 0
    from ..records.accounting import Budget

    return 5 * Noise(Budget(**budget).noise_for(1, 1), columns).deviation * math.sqrt(sites)


def _tensor(column: str) -> str:
    # Spelled out, a column such as "moving_var" would be taken for one of batch normalisation.
    return f"{column.encode().hex()}.sums"


def _budget_of(terms: Terms) -> dict[str, float] | None:
    asked = terms.get("record_privacy")
    return {"epsilon": asked["epsilon"], "delta": asked["delta"]} if asked else None


def _read_question(config: Mapping[str, Any]) -> dict[str, Bins]:
    if "statistics" not in config:
        raise MeshError("this job asks for no statistics; Statistics.ask creates one that does")
    if config["statistics"] != FORMAT or config.keys() - {"statistics", "columns"}:
        raise MeshError("these statistics have a later format; upgrade this package")
    return read_columns(config.get("columns", []))


def _tensors(
    table: Table, policy: Policy, columns: Mapping[str, Bins], noise: Noise | None, is_secure: bool
) -> dict[str, list[int]]:
    tensors = {}
    for name, bins in columns.items():
        tally = policy.tally(table, name, bins, noise)
        if isinstance(tally, Obstacle):
            warn(f"this site does not answer for the column {name!r}: {tally.value}")
            tensors[_tensor(name)] = encode_obstacle(tally, bins)
        else:
            tensors[_tensor(name)] = tally.encode(is_secure)
    return tensors
