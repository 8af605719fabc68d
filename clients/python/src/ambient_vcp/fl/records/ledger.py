# SPDX-License-Identifier: Apache-2.0
"""A site's own account of the privacy that its records have spent."""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from dataclasses import astuple, dataclass, replace
from pathlib import Path

from ...base.errors import MeshError, logger
from ..secure.primitives import sha256
from ..secure.site import Journal
from .accounting import Budget, Cost, epsilon_of

PATIENCE_SECONDS = 60  # Another process holds the account only while it reads or writes it.


class BudgetExceeded(MeshError):
    """A release was refused, because it would spend more privacy than is left."""


@dataclass
class _Account:
    budget: Budget
    charges: list[tuple[str, Cost]]  # with the job that made each

    def costs(self, job: str | None = None) -> list[Cost]:
        return [cost for payer, cost in self.charges if job in (None, payer)]

    def charge(self, job: str, cost: Cost, limit: Budget | None) -> None:
        for position, (payer, earlier) in enumerate(self.charges):
            if payer == job and replace(earlier, steps=cost.steps) == cost:
                self.charges[position] = job, replace(cost, steps=earlier.steps + cost.steps)
                break
        else:
            self.charges.append((job, cost))
        for whose, budget, costs in (
            ("this site's", self.budget, self.costs()),
            ("the job's", limit, self.costs(job)),
        ):
            if budget and not budget.covers(costs):
                raise BudgetExceeded(
                    f"this site sends nothing more to job {job}, because that would exceed {whose} "
                    f"budget of epsilon {budget.epsilon:g} at delta {budget.delta:g}"
                )

    def save(self, journal: Journal) -> None:
        charges = [[job, *astuple(cost)] for job, cost in self.charges]
        text = json.dumps({"version": 1, "budget": astuple(self.budget), "charges": charges})
        journal.replace(account=text.encode(), checksum=sha256(text.encode()))


class Ledger:
    """The ledger in `folder`, which `Ledger.create` has made.

    Use one ledger for all jobs on the same records; several processes may share it. Never use a
    second copy of it or restore it from a backup. A missing or damaged ledger is an error, and
    never a fresh budget.
    """

    def __init__(self, folder: str | os.PathLike[str]) -> None:
        self.folder = Path(folder).expanduser().resolve()
        self.epsilon, self.delta = astuple(self._read().budget)

    @classmethod
    def create(cls, folder: str | os.PathLike[str], *, epsilon: float, delta: float) -> Ledger:
        """Makes a ledger with a budget for each record's whole life. `folder` must not exist."""
        account = _Account(Budget(float(epsilon), float(delta)), [])
        path = Path(folder).expanduser()
        try:
            path.mkdir(mode=0o700, parents=True)
        except FileExistsError:
            raise MeshError(f"{path} exists; open a ledger with privacy.Ledger(FOLDER)") from None
        with closing(Journal(path / "ledger.db", PATIENCE_SECONDS)) as journal:
            account.save(journal)
        return cls(path)

    def __repr__(self) -> str:
        return f"<Ledger of epsilon {self.epsilon:g} at delta {self.delta:g} in {self.folder}>"

    def spent(self, job: str | None = None, delta: float | None = None) -> float:
        """Returns the ε of all releases so far, or of one job's, by default at the ledger's δ."""
        return epsilon_of(self._read().costs(job), delta or self.delta)

    def release(
        self,
        job: str,
        question: bytes,
        cost: Cost,
        compute: Callable[[], bytes],
        limit: Budget | None = None,
    ) -> bytes:
        """Returns the noisy answer of `compute` once its cost is on disk. Raises BudgetExceeded if
        it does not fit the ledger's budget, or the job's own `limit`.

        A job that repeats its last `question` gets the same answer for free, also after a restart.
        The question must not depend on the records.
        """
        asked, account = sha256(question), self._read()
        with closing(Journal(self.folder / f"{sha256(job.encode()).hex()}.db")) as last:
            answer = last.entries.get("answer", b"")
            if last.entries.get("checksum") == sha256(asked + answer):
                logger.info("job %s gets the answer that it was already charged for", job)
                return answer
            account.charge(job, cost, limit)  # This is not saved, and only spares vain work.
            answer = compute()
            with self._open() as (journal, account):
                account.charge(job, cost, limit)
                account.save(journal)
            last.replace(answer=answer, checksum=sha256(asked + answer))
        return answer

    def _read(self) -> _Account:
        with self._open() as (_, account):
            return account

    @contextmanager
    def _open(self) -> Iterator[tuple[Journal, _Account]]:
        """Reads the account, and keeps other processes out until the block ends."""
        path = self.folder / "ledger.db"
        if not path.is_file():
            raise MeshError(
                f"there is no ledger in {self.folder}; if these records have never been used, make "
                "one with privacy.Ledger.create(FOLDER, epsilon=..., delta=...)"
            )
        with closing(Journal(path, PATIENCE_SECONDS)) as journal:
            text = journal.entries.get("account")
            if not isinstance(text, bytes) or journal.entries.get("checksum") != sha256(text):
                raise MeshError(f"{path} is damaged, so nothing more can be released")
            stored = json.loads(text)
            if stored["version"] != 1:
                raise MeshError(f"{path} is from a later release; upgrade this package")
            charges = [(job, Cost(*cost)) for job, *cost in stored["charges"]]
            yield journal, _Account(Budget(*stored["budget"]), charges)
