# SPDX-License-Identifier: Apache-2.0
"""A site's own account of the privacy that its records have spent."""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from dataclasses import astuple, dataclass, replace
from datetime import UTC, datetime
from pathlib import Path

from ...base.errors import MeshError, logger, warn
from ..secure.primitives import sha256
from ..secure.site import Journal
from .accounting import Budget, Cost, epsilon_of

PATIENCE_SECONDS = 60  # Another process holds the account only while it reads or writes it.


class BudgetExceeded(MeshError):
    """A release was refused, because it would spend more privacy than is left."""


@dataclass(frozen=True)
class Charge:
    """What one client has spent on one job, in `steps` noisy sums.

    `epsilon` is at the ledger's δ, and `joined` is when the site joined the job. Release 0.4.0 did
    not record the `client`, and releases up to 0.5.0 neither `purpose` nor `joined`.
    """

    job: str
    client: str | None
    epsilon: float
    steps: int
    purpose: str | None
    joined: datetime | None


@dataclass
class _Account:
    budget: Budget
    charges: list[tuple[str, Cost]]  # with the key of the `Payer` that made each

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

    def fingerprint(self, job: str) -> bytes:
        return sha256(json.dumps([astuple(cost) for cost in self.costs(job)]).encode())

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
        charges = self._read().charges
        costs = [cost for key, cost in charges if job in (None, key, key.partition("/")[0])]
        return epsilon_of(costs, delta or self.delta)

    def charges(self) -> list[Charge]:
        """Lists what the ledger has paid for, oldest first. `spent` is less than the sum of their
        epsilons."""
        account = self._read()
        return [self._describe(key, account.costs(key)) for key in dict(account.charges)]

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
        asked = sha256(question)
        path = self._existing_file().with_name(f"{sha256(job.encode()).hex()}.db")
        with closing(Journal(path)) as last:
            answer, account = last.entries.get("answer", b""), self._read()
            checksum = sha256(asked + answer)
            if last.entries.get("checksum") in (checksum, checksum + account.fingerprint(job)):
                logger.info("job %s gets the answer that it was already charged for", job)
                return answer
            account.charge(job, cost, limit)  # This is not saved yet.
            answer = compute()
            checksum = sha256(asked + answer)
            # This copy becomes valid with the charge, so a crash cannot lose a paid answer.
            last.replace(answer=answer, checksum=checksum + account.fingerprint(job))
            with self._open() as (journal, account):
                account.charge(job, cost, limit)
                account.save(journal)
            last.replace(answer=answer, checksum=checksum)  # Earlier releases know only this form.
        return answer

    def _describe(self, key: str, costs: list[Cost]) -> Charge:
        job, _, client = key.partition("/")
        with closing(self._notes_on(job)) as journal:
            notes = {name: text.decode() for name, text in journal.entries.items()}
        return Charge(
            job,
            client or json.loads(notes.get("names", "[null]"))[0],
            epsilon_of(costs, self.delta),
            sum(cost.steps for cost in costs),
            notes.get("purpose"),
            datetime.fromisoformat(notes["joined"]) if "joined" in notes else None,
        )

    def _notes_on(self, job: str) -> Journal:
        # Notes have their own file, because release 0.4.0 would drop them from the account.
        return Journal(self.folder / f"{sha256(job.encode()).hex()}.clients.db", PATIENCE_SECONDS)

    def _existing_file(self) -> Path:
        path = self.folder / "ledger.db"
        if not path.is_file():
            raise MeshError(
                f"there is no ledger in {self.folder}; if these records have never been used, make "
                "one with privacy.Ledger.create(FOLDER, epsilon=..., delta=...)"
            )
        return path

    def _read(self) -> _Account:
        with self._open() as (_, account):
            return account

    @contextmanager
    def _open(self) -> Iterator[tuple[Journal, _Account]]:
        """Reads the account, and keeps other processes out until the block ends."""
        path = self._existing_file()
        with closing(Journal(path, PATIENCE_SECONDS)) as journal:
            text = journal.entries.get("account")
            if not isinstance(text, bytes) or journal.entries.get("checksum") != sha256(text):
                raise MeshError(f"{path} is damaged, so nothing more can be released")
            stored = json.loads(text)
            if stored["version"] != 1:
                raise MeshError(f"{path} is from a later release; upgrade this package")
            charges = [(job, Cost(*cost)) for job, *cost in stored["charges"]]
            yield journal, _Account(Budget(*stored["budget"]), charges)


class Payer:
    """One client of one job. It has its own last answer, and is held to the job's `limit` by
    itself, while the ledger's budget covers all clients together.

    The first client's key is the job's id, under which release 0.4.0 kept charges and answers.
    """

    def __init__(
        self, ledger: object, job: str, client: str, limit: Budget, purpose: str = "training"
    ) -> None:
        if not isinstance(ledger, Ledger):
            raise TypeError(f"ledger must be privacy.Ledger(FOLDER), not {type(ledger).__name__}")
        self._ledger, self._limit = ledger, limit
        has_paid = bool(ledger._read().costs(job))
        with closing(ledger._notes_on(job)) as journal:
            names = json.loads(journal.entries.get("names", b"[]"))
            if has_paid and not names:
                logger.warning(
                    "an earlier release saved an answer to job %s without a name. It now counts "
                    "as that of %r; if it was another client's, create a new job",
                    job,
                    client,
                )
            elif not names:
                now = datetime.now(UTC).isoformat(timespec="seconds")
                journal.add(purpose=purpose.encode(), joined=now.encode())
            if client not in names:
                names.append(client)
                journal.add(names=json.dumps(names).encode())
        self._keys = [job, *(f"{job}/{name}" for name in names[1:])]
        self._key: str = self._keys[names.index(client)]

    def release(self, question: bytes, cost: Cost, compute: Callable[[], bytes]) -> bytes:
        """Calls `Ledger.release` for this client."""
        return self._ledger.release(self._key, question, cost, compute, self._limit)

    def has_paid(self) -> bool:
        return bool(self._ledger._read().costs(self._key))

    def claim(self) -> dict[str, float]:
        """Returns the query that tells the job what this client has spent on it."""
        costs = self._ledger._read().costs(self._key)
        return {"record_epsilon": epsilon_of(costs, self._limit.delta)}

    def check_fit(self, cost: Cost, rounds: int, rounds_done: int = 0) -> None:
        """Warns if the ledger cannot pay for the rest of a job whose rounds each have this cost."""
        account, steps = self._ledger._read(), rounds * cost.steps
        paid = (sum(each.steps for each in account.costs(key)) for key in self._keys)
        due = sum(max(0, steps - max(each, rounds_done * cost.steps)) for each in paid)
        if not due or account.budget.covers([*account.costs(), replace(cost, steps=due)]):
            return
        largest = account.budget.largest_epsilon(
            account.costs(), self._limit.delta, cost.sampling_rate, steps, len(self._keys)
        )
        warn(
            f"job {self._keys[0]} has epsilon {self._limit.epsilon:g}, which does not fit this "
            "site's ledger, so the site will stop before the job ends; "
            + (
                f"the largest epsilon that fits now is {largest:g}"
                if largest
                else "no epsilon fits"
            )
        )
