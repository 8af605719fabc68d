# SPDX-License-Identifier: Apache-2.0
"""Checks the receipts of a secure job against its charter, which an audit does not see."""

from __future__ import annotations

import json
import math
from collections.abc import Callable

from ...base.errors import warn
from ...receipts.checks.basics import Json, require, step
from ...receipts.checks.rounds import RoundChecker, SentUpdate
from .charter import NARROW_BITS, Charter
from .encoding import unit_of


class SecureChecker(RoundChecker):
    """Takes all terms from the charter, so that the coordinator cannot turn a check off."""

    def __init__(self, charter: Charter, fetch: Callable[[int], Json]) -> None:
        super().__init__(charter.terms | {"first_receipt_round": 1}, fetch)
        self._charter = charter
        self._uploads: dict[int, dict[int, SentUpdate]] = {}  # by round and attempt

    def uploaded(self, attempt: int, update: SentUpdate) -> None:
        """Notes an accepted upload, which must count if its attempt is the one that succeeds."""
        self._uploads.setdefault(update.round, {})[attempt] = update

    def _check(self, round: int, evidence: Json) -> None:
        with step("charter"):
            receipt = evidence["receipt"]
            require(self._follows_charter(receipt), f"round {round} did not follow the charter")
            uploads = self._uploads.pop(round, {})
            if receipt["attempt"] in uploads:
                self.sent(uploads[receipt["attempt"]])
            elif uploads:
                warn(f"round {round} was repeated without this site, so its update did not count")
        super()._check(round, evidence)

    def _follows_charter(self, receipt: Json) -> bool:
        charter, rule, count = self._charter, json.loads(receipt["rule"]), len(receipt["updates"])
        noise = (
            charter.privacy["noise_multiplier"] * charter.privacy["clip"] if charter.privacy else 0
        )
        return (
            receipt["charter"] == charter.fingerprint
            and "unmasking" in receipt
            and ("privacy" in receipt) == bool(charter.privacy)
            and count >= charter.threshold
            and rule["tensors"] == charter.terms["tensors"]
            and math.isclose(rule["unit"], unit_of(charter))
            and rule.get("bits", NARROW_BITS) == charter.bits
            and math.isclose(rule["variance_floor"], noise / math.sqrt(charter.honest * count))
        )
