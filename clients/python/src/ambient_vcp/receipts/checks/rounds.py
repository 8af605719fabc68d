# SPDX-License-Identifier: Apache-2.0
"""Checks the receipts of a learning job against what one client received and sent."""

from __future__ import annotations

import json
import math
from collections.abc import Callable
from dataclasses import astuple, dataclass

from ...base.errors import logger
from .basics import Json, canonical, digest, require, step


@dataclass(frozen=True)
class SentUpdate:
    """An update that the coordinator accepted. All fields but the last are in its commitment."""

    client: str
    round: int
    model: str  # the hash of the model that it was trained from
    file: str  # the hash of the upload
    samples: int
    kind: str = "weights"
    record_epsilon: float = 0  # what the client claimed with it

    def commitment(self, salt: str) -> str:
        lines = ("ambient-vcp update", salt, *astuple(self)[:-1])
        return digest("".join(f"{line}\n" for line in lines).encode())


class RoundChecker:
    """Follows a job's receipts from the first round in which this client takes part.

    `job` is in the API's format. `fetch` returns a round's evidence after proving that it is in the
    log. Failed checks raise ReceiptError.
    """

    def __init__(self, job: Json, fetch: Callable[[int], Json]) -> None:
        self._job_id = job["job_id"]
        self._first_round = job.get("first_receipt_round", math.inf)
        self._fetch = fetch
        self._strategy = job["strategy"]
        self._record_privacy = job.get("record_privacy") or {}
        self._next: int | None = None  # the first round whose receipt is not checked yet
        self._model = ""  # the model that this round starts from
        self._due: dict[SentUpdate, int | None] = {}  # the last round in which each may count
        self.receipt_id: str | None = None

    def received(self, round: int, model: str) -> None:
        """Checks that the logged rounds lead to this model. Call it before training."""
        if self._next is None:
            if round < self._first_round:
                logger.warning("round %d gets no receipt to check", round)
                return
            self._next, self._model = round, model
        # An update that arrived while a buffer was closing goes into the buffer after it.
        self._due = {update: due or round + 1 for update, due in self._due.items()}
        self.closed(round - 1)
        with step("model"):
            require(
                round == self._next,
                f"the job went back from round {self._next} to round {round}; if its coordinator "
                "was restored from a backup, join again",
            )
            require(model == self._model, f"the model of round {round} is not the one in the log")

    def sent(self, update: SentUpdate) -> None:
        if self._next is not None:
            self._due[update] = None if "buffer_size" in self._strategy else update.round

    def closed(self, last: int) -> None:
        """Checks the receipts up to that of round `last`."""
        while self._next is not None and self._next <= last:
            self._check(self._next, self._fetch(self._next))
            self._next += 1

    def finished(self, last: int) -> None:
        """Does the same at the job's end. A client that has come too late to follow any round, as
        after a restart, still checks the last receipt, so that it has one to compare."""
        self.closed(last)
        if self.receipt_id is not None or last < max(self._first_round, 1):
            return
        evidence, seen = self._fetch(last), self._model if self._next == last + 1 else None
        with step("model"):
            receipt = evidence["receipt"]
            is_same = seen in (None, receipt["after"]["model"])
            require(is_same, f"the model of round {last + 1} is not the one in the log")
            self._model = receipt["before"]["model"]
        self._check(last, evidence)

    def _check(self, round: int, evidence: Json) -> None:
        with step("round"):
            receipt = evidence["receipt"]
            is_own = (receipt["job_id"], receipt["round"]) == (self._job_id, round)
            require(is_own, f"the receipt of round {round} is for a different job or round")
            continues = self.receipt_id in (None, receipt.get("previous"))
            require(continues, f"the receipt of round {round} does not name the one before")
        with step("model"):
            is_same = receipt["before"]["model"] == self._model
            require(is_same, f"round {round} started from another model than this client saw")
            self._model = receipt["after"]["model"]
        with step("rule"):
            is_agreed = json.loads(receipt["rule"])["strategy"] == self._strategy
            require(is_agreed, f"round {round} was not combined by the job's rule")
        with step("record_privacy"):
            shown = json.loads(receipt.get("record_privacy", "{}"))
            claimed = shown.pop("epsilon_claimed", 0)
            require(shown == self._record_privacy, f"round {round} has another record_privacy")
        with step("update"):
            for update, due in list(self._due.items()):
                if update.commitment(evidence["update_salt"]) in receipt["updates"]:
                    is_shown = claimed >= update.record_epsilon
                    require(is_shown, f"round {round} shows less epsilon than this client claimed")
                    del self._due[update]
                else:
                    require(
                        due is None or round < due,
                        f"the update for round {update.round} was accepted, but not counted",
                    )
        self.receipt_id = digest(canonical(receipt))
