# SPDX-License-Identifier: Apache-2.0
"""Asks the sites for statistics, answers at a site, and reads the result."""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any

from ...base.errors import MeshError, warn
from ...blocking import Mesh
from ..advice import some_of
from ..cells import meaning_of
from ..client import QUICK, SLOW
from ..job import Job
from ..progress import Progress
from .csv_files import Format
from .evaluation import Evaluation
from .policy import Policy
from .question import Question
from .respondent import Respondent
from .summary import Errors, Summary
from .tables import MANY_MISSING, Table
from .tally import (
    LARGEST_NUMBER,
    Columns,
    Tally,
    are_categories,
    decode_obstacles,
    read_columns,
    tensor_size,
)

if TYPE_CHECKING:  # These need sqlite3 and an accountant, which a plain site may lack.
    from ..records.ledger import Ledger
    from ..secure.site import Site

OPTIONS = ("name", "secure", "round_timeout_sec", "keep_updates")
# 64 bits multiply the range by 2¹⁶, which leaves room for sixteen times the largest number.
ENCODING = {"bits": 64, "range": LARGEST_NUMBER // 2**12, "metrics": []}
MARGIN = 5  # Noise alone hardly ever gives a count this many standard errors.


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
        by: Columns | None = None,
        **options: Any,
    ) -> Statistics:
        """Creates a job that asks `clients` sites about `columns`: a list of names, or a dict whose
        values are the edges of a histogram (numbers), categories (strings or Booleans) or None.

        With `epsilon`, each site adds noise for that budget per record, and charges its ledger.
        Only then can `by` divide the records into groups, by one column and its categories.
        `options` are the job's `name`, `secure`, `round_timeout_sec` and `keep_updates`.
        """
        if unknown := options.keys() - OPTIONS:
            raise TypeError(f"statistics have no option {min(unknown)!r}")
        if isinstance(by, str):
            raise TypeError(f"by needs the column's categories too, as {{{by!r}: [...]}}")
        privacy = None if epsilon is None else {"epsilon": float(epsilon), "delta": float(delta)}
        question = Question(read_columns(columns), {} if by is None else read_columns(by), privacy)
        if privacy:
            options["record_privacy"] = {**vars(question.budget), "batch_size": 1}
            if unbounded := [repr(name) for name, bins in question.columns.items() if not bins]:
                warn(
                    f"the errors of the mean and variance of {some_of(unbounded)} will be unknown; "
                    "ask with bins, of which the policy's two outer edges suffice"
                )
        if secure := options.get("secure"):
            if fixed := secure.keys() & ENCODING:
                raise TypeError(f"statistics choose secure.{min(fixed)} themselves")
            options["secure"] = {**secure, **ENCODING}
        model = {
            tensor: [0.0] * tensor_size(bins)
            for name, bins in question.columns.items()
            for tensor in question.tensors(name)
        }
        config = question.config()
        terms = {"name": "statistics", "max_samples_per_client": 1, "config": config, **options}
        return cls(mesh, Job.create(mesh, model, rounds=1, clients=clients, **terms).id)

    def expected_errors(self, records: int) -> dict[str, Errors]:
        """Returns the errors that each column will have at most, before any site has spent on it.
        `records` is a guess at the number of values at all sites together, or in one group."""
        if not records > 0:
            raise ValueError(f"records must be a positive number, not {records!r}")
        job = self.info()
        question = Question.of(job)
        error = question.cell_error(job["min_clients"])
        return {name: Errors.of(error, bins, records) for name, bins in question.columns.items()}

    def answer(
        self,
        table: Table,
        policy: Policy,
        client: str | None = None,
        *,
        ledger: Ledger | None = None,
        site: Site | None = None,
        charter: str | None = None,
        separator: str = ",",
        decimal: str = ".",
        thousands: str | None = None,
        encoding: str = "utf-8",
    ) -> None:
        """Sends what `policy` allows of a table, and returns when the job has ended. A site with a
        `ledger` answers only with noise. Only its first answer counts, so call `policy.check`
        beforehand. `client`, `site` and `charter` are those of `join`.

        `table` is a pandas DataFrame, a dict of columns, or the path of a CSV file with this
        `separator`, `decimal` mark, `thousands` mark and `encoding`. Each line below the header is
        one record. A bad line counts as missing with noise, and raises ValueError without it.
        """
        if not isinstance(policy, Policy):
            raise TypeError(f"policy must be an fl.Policy, not {type(policy).__name__}")
        format = Format(separator, decimal, encoding, thousands)
        respondent = Respondent(table, format, policy, ledger)
        self._join(respondent.learner_for, client, site, charter)
        if not respondent.is_settled:
            warn(
                f"job {self.id} has ended without this table; if this site has already answered, "
                "that earlier answer stands"
            )

    def result(self) -> dict[str, Summary]:
        """Waits for the sites, and returns each column's statistics. Warns of the columns that are
        left out because some site could not answer, of withheld records, of values that match no
        category or lie outside the bins, of many missing values, and of figures that noise swamps.
        Raises MeshError if the job pauses or stops."""
        totals = self._totals()
        summaries = {name: totals.summary(name, totals.question.groups) for name in totals.sums}
        _warn_of_flaws({repr(name): summary for name, summary in summaries.items()})
        return summaries

    def groups(self) -> dict[str | None, dict[str, Summary]]:
        """Returns a `result` for each category of `by`, and under None for all other records."""
        totals = self._grouped_totals()
        groups = {
            group: {name: totals.summary(name, [group]) for name in totals.sums}
            for group in totals.question.groups
        }
        _warn_of_flaws(
            {
                f"{name!r} in the group {group!r}": summary
                for group in totals.question.groups[:-1]
                for name, summary in groups[group].items()
            }
        )
        return groups

    def evaluation(self, positive: str | bool = True) -> Evaluation:
        """Evaluates a classifier from a question for one column of scores `by` the true label.
        High scores predict the label `positive`; all other labels are negative."""
        totals = self._grouped_totals()
        (name, bins), *others = totals.question.columns.items()
        labels = totals.question.groups[:-1]
        if others or bins is None or are_categories(bins) or len(labels) < 2:
            raise ValueError(
                "an evaluation needs one column with numeric bins, by two or more labels"
            )
        alike = (each for each in labels if meaning_of(each) == meaning_of(positive))
        if (label := str(positive) if positive in labels else next(alike, None)) is None:
            raise ValueError(f"positive must be one of the labels {labels}, not {positive!r}")
        if name not in totals.sums:
            raise MeshError(f"there is no evaluation, because a site did not answer for {name!r}")
        sides = [label], [each for each in labels if each != label]
        positives, negatives = (totals.summary(name, side) for side in sides)
        for kind, side in ("positive", positives), ("negative", negatives):
            if side.count < MARGIN * side.count_error:
                warn(
                    f"noise swamps the evaluation: {side.count} ± {side.count_error:.0f} are {kind}"
                )
            if side.missing > MARGIN * side.cell_error:
                warn(f"the evaluation lacks about {side.missing} {kind} records that have no score")
            if max(side.below, side.above) > MARGIN * side.cell_error:
                warn("some scores lie outside the bins, where the AUC cannot tell them apart")
        return Evaluation(
            [float(edge) for edge in bins],
            totals.tally(name, sides[0]).cells,
            totals.tally(name, sides[1]).cells,
            (positives.cell_error, negatives.cell_error),
        )

    def _grouped_totals(self) -> _Totals:
        if not (by := Question.of(self.info()).by):
            raise MeshError("these statistics have no groups; pass by= to Statistics.ask")
        totals = self._totals()
        for name in list(totals.sums)[:1]:  # Every column counts the same records.
            rest = totals.summary(name, [None])
            if rest.count > MARGIN * rest.count_error or rest.missing > MARGIN * rest.cell_error:
                warn(f"about {rest.count + rest.missing} records are in none of the groups {by}")
        return totals

    def _totals(self) -> _Totals:
        pause, progress = QUICK, Progress(self.info)
        while (job := self.info())["state"] == "running":
            progress.waiting(job["state"], job["round"])
            time.sleep(pause)
            pause = min(pause * 1.3, SLOW)
        question = Question.of(job)
        if job["round"] < 2:
            raise MeshError(f"the job is {job['state']} without statistics: {job['reason']}")
        sites, means = self.round_info(1)["client_count"], self.model(2)
        totals = _Totals(question, sites, {})
        for name in question.columns:
            sums = {
                group: [round(mean * sites) for mean in means[tensor].tolist()]
                for group, tensor in zip(question.groups, question.tensors(name), strict=True)
            }
            if obstacles := decode_obstacles(sums[None]):
                reasons = (f"at {n} of {sites} sites, {why.value}" for why, n in obstacles.items())
                asked = " by ".join(map(repr, [name, *question.by]))
                warn(f"the column {asked} is left out: {'; '.join(reasons)}")
            else:
                totals.sums[name] = sums
        return totals


@dataclass(frozen=True)
class _Totals:
    """The sums over all sites, by column and group."""

    question: Question
    sites: int
    sums: dict[str, dict[str | None, list[int]]]

    def tally(self, name: str, groups: Sequence[str | None]) -> Tally:
        parts = (self.sums[name][group] for group in groups)
        return Tally.decode([sum(numbers) for numbers in zip(*parts, strict=True)])

    def summary(self, name: str, groups: Sequence[str | None]) -> Summary:
        question = self.question
        error = question.cell_error(self.sites * len(groups))
        summary = Summary.of(self.tally(name, groups), question.columns[name], self.sites, error)
        privacy = question.privacy or {}
        return replace(summary, epsilon=privacy.get("epsilon"), delta=privacy.get("delta"))


def _warn_of_lost_values(summaries: dict[str, Summary]) -> None:
    """Points out the faults of tables that show only in the totals."""
    has_noise = any(each.cell_error for each in summaries.values())
    about = "about " if has_noise else ""
    missing, outside = [], []
    for title, each in summaries.items():
        records, margin = each.count + each.missing, MARGIN * each.cell_error
        share = min(MANY_MISSING, 0.5 / each.sites)  # One faulty site among many must show too.
        if each.missing > max(margin, share * records):
            missing.append(f"{title} ({about}{each.missing} of {records})")
        if not are_categories(each.bins) and max(each.below, each.above) > margin:
            outside.append(f"{title} ({about}{each.below + each.above} of {each.count})")
    if missing:
        advice = (
            "a site may have another name for the column or another file format, which "
            "Policy.check shows there at no cost"
            if has_noise
            else "the figures describe only the other records, which may lack a whole site"
        )
        warn(f"many values are missing in {some_of(missing)}; {advice}")
    if outside:
        effect = (
            "as the outer edges in the mean and the variance"
            if has_noise
            else "in full in the mean and the variance; if they are codes such as 999 for "
            "unknown, the sites must make them missing"
        )
        warn(f"values of {some_of(outside)} lie outside the bins, and count {effect}")


def _warn_of_flaws(summaries: dict[str, Summary]) -> None:
    _warn_of_lost_values(summaries)
    swamped = []
    for title, each in summaries.items():
        if each.withheld:
            warn(
                f"the statistics of {title} lack up to {each.withheld} records, which sites "
                "withheld to hide small cells or outliers"
            )
        if are_categories(each.bins) and each.above > MARGIN * each.cell_error:
            warn(
                f"{each.above} values of {title} match none of the categories {each.bins}, "
                "and are counted in `above`"
            )
        if each.count < MARGIN * each.count_error:
            swamped.append(f"the count of {title} ({each.count} ± {each.count_error:.0f})")
        elif each.variance < each.variance_error:
            swamped.append(
                f"the variance of {title} ({each.variance:.3g} ± {each.variance_error:.3g})"
            )
    if swamped:
        warn(
            f"noise swamps {some_of(swamped)}; fewer columns, fewer bins, closer outer edges or a "
            "larger epsilon give smaller errors"
        )
