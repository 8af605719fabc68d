# SPDX-License-Identifier: Apache-2.0
"""Answers a question at a site."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from ...base.errors import MeshError, warn
from ..learner import Learner, Terms, Weights
from .csv_files import Format, csv_file
from .policy import Policy
from .question import Question
from .tables import Table, check_repeated_rows, describe_obstacle
from .tally import Obstacle, encode_obstacle

Sums = dict[str, list[int]]  # by tensor


@dataclass(frozen=True)
class _PayingLearner(Learner):
    """Tells the job what the answer has cost, so that the round's receipt shows it."""

    spent: Callable[[], dict[str, float]]

    def claim(self, terms: Terms) -> dict[str, float]:
        return self.spent()


class Respondent:
    """One call of `Statistics.answer`. `is_settled` says that the table has been used, or that the
    site has been told why not."""

    def __init__(self, table: Table, format: Format, policy: Policy, ledger: object) -> None:
        self._policy, self._ledger = policy, ledger
        self.is_settled = False
        if file := csv_file(table, format):
            _report(file.faults(policy.columns), has_noise=ledger is not None)
            table = file.table(policy.columns)
        self._table = table

    def learner_for(self, terms: Terms, client: Callable[[], str]) -> Learner:
        question = Question.of(terms)
        if self._ledger is not None:
            return self._paying_learner(question, terms, client)
        if question.privacy:
            raise MeshError("these statistics ask for noise; pass this site's ledger=")
        return Learner(partial(_update, partial(self._compute, question, terms)), None)

    def _paying_learner(
        self, question: Question, terms: Terms, client: Callable[[], str]
    ) -> Learner:
        from ..records.accounting import Cost
        from ..records.ledger import Payer

        policy, compute = self._policy, partial(self._compute, question, terms)
        cost, job, name = Cost(question.noise.multiplier), terms["job_id"], client()
        payer = Payer(self._ledger, job, name, question.budget, question.describe())
        if payer.has_paid():
            self.is_settled = True
            warn(
                f"{name!r} has already answered job {job}. That earlier answer stands, and this "
                "table is not used; if it has changed, ask the owner for a new job"
            )
        if all(policy.obstacle_to_noise(*each, question.by) for each in question.columns.items()):
            # This answer follows from the policy alone, so it is free.
            return _PayingLearner(partial(_update, compute), None, payer.claim)
        payer.check_fit(cost, rounds=1)
        check_repeated_rows(self._table)
        # Without groups, these are the bytes by which release 0.4.0 saved its answers.
        asked = [question.columns, question.privacy, policy.columns, not terms.get("secure")]
        key = json.dumps([*asked, *question.by.items()]).encode()

        def release() -> Sums:
            answer = payer.release(key, cost, lambda: json.dumps(compute()).encode())
            return dict(json.loads(answer))

        return _PayingLearner(partial(_update, release), None, payer.claim)

    def _compute(self, question: Question, terms: Terms) -> Sums:
        self.is_settled = True
        return _sums(self._table, self._policy, question, bool(terms.get("secure")))


def _report(faults: list[str], has_noise: bool) -> None:
    """With noise, a file's faults are only warned of, because a refusal would reveal a record."""
    if not faults:
        return
    message = f"{'; '.join(faults)}. Policy.check suggests the file's separator and encoding"
    if not has_noise:
        raise ValueError(message)
    warn(f"{message}. Bad lines count as missing, and of equal headers the first counts")


def _update(compute: Callable[[], Sums], _: Weights) -> tuple[dict[str, list[float]], int]:
    # Each site has the weight 1, so the mean times their number is the sum.
    return {name: list(map(float, numbers)) for name, numbers in compute().items()}, 1


def _sums(table: Table, policy: Policy, question: Question, is_secure: bool) -> Sums:
    sums = {}
    for name, bins in question.columns.items():
        if question.privacy:
            tallies = policy.noisy_tallies(table, name, bins, question.by, question.noise)
        else:
            tally = policy.tally(table, name, bins)
            tallies = tally if isinstance(tally, Obstacle) else [tally]
        tensors = question.tensors(name)
        if isinstance(tallies, Obstacle):
            asked = " by ".join(map(repr, [name, *question.by]))
            reason = describe_obstacle(tallies, table, name)
            if tallies is Obstacle.OTHER_BINS:
                wanted = {name: bins, **question.by}
                offered = {each: policy.columns.get(each) for each in wanted}
                reason += f", namely {offered}, while the question has {wanted}"
            warn(f"this site does not answer for the column {asked}: {reason}")
            sums.update({tensor: encode_obstacle(tallies, bins) for tensor in tensors})
        else:
            sums.update(zip(tensors, (each.encode(is_secure) for each in tallies), strict=True))
    return sums
