# SPDX-License-Identifier: Apache-2.0
"""Runs the steps of a receipt check in order and reports the outcome."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field

from ...base.tables import Row
from .basics import Json, require, step
from .chains import MAX_LINKS, Chain
from .comparisons import REQUEST, RESULT, compare_request, compare_result
from .evidence import Key, Witnesses, check_evidence
from .intervals import describe_intervals
from .limits import advice_on_limits
from .methods import check_consistent, level_of

# These fields are reported as not compared even if no claim mentions them.
EXPECTED = (
    "task_id module_id function args argv env input files limits seed size verification output "
    "exit_code output_files file_contents"
).split()

# A receipt that has one of these members makes another field expected.
EXPECTED_WITH = {
    "commitment": "commitment",
    "clock_ns": "segments",
    "reused": "reuse",
    "checkpoints": "checkpoints",
    "success_codes": "success_codes",
    "running_clock": "running_clock",
}


@dataclass(frozen=True)
class Claims:
    """The values to compare a receipt with, keyed by rule name."""

    asked: Json = field(default_factory=dict)  # the request, as the client recorded it
    reported: Json = field(default_factory=dict)  # the request, as the server describes it
    received: Json = field(default_factory=dict)


@dataclass(frozen=True)
class ReceiptCheck(Row):
    """The result of checking a valid receipt.

    `level` says how the task's own result was verified, and `weakest` is the lowest level among the
    `receipts` that it depends on, including its own. `bounded` is true if there were too many to
    follow. `key_from_server` is true if the log's key was not known in advance. For a task
    with checkpoints, `checkpoints` says how its intervals were checked.
    """

    level: str
    weakest: str
    weakest_task: str
    not_compared: tuple[str, ...]
    witnesses: tuple[str, ...]
    receipts: int
    bounded: bool
    key_from_server: bool = False
    checkpoints: str | None = None

    def cells(self) -> dict[str, object]:
        more = ", and more that were not followed" if self.bounded else ""
        return {
            "weakest link": f"{self.weakest} (task {self.weakest_task})",
            **({"checkpoints": self.checkpoints} if self.checkpoints else {}),
            "receipts": f"{self.receipts}{more}",
            "not compared": ", ".join(self.not_compared) or "nothing",
            "witnesses": ", ".join(self.witnesses) or "none",
            "log key": "from the server, so it proves nothing about the server"
            if self.key_from_server
            else "known in advance",
        }

    def __str__(self) -> str:
        return "\n".join(f"{name}: {value}" for name, value in self.cells().items())


def check_receipt(
    evidence: Json,
    keys: Sequence[Key],
    witnesses: Witnesses,
    linked: Mapping[str, Json],
    claims: Claims,
    max_links: int = MAX_LINKS,
) -> ReceiptCheck:
    """Raises ReceiptError for the first step that fails. `linked` maps the ids of other tasks to
    their evidence."""
    with step("evidence"):
        receipt = check_evidence(evidence, keys)
    with step("witnesses"):
        signers = witnesses.signers(evidence["checkpoint"], keys)
        require(
            len(signers) >= witnesses.required,
            f"{len(signers)} of the required {witnesses.required} witnesses have cosigned the log",
        )
    with step("receipt"):
        check_consistent(receipt)
    with step("chain"):
        chain = Chain(receipt, linked, keys, max_links)
    checks = receipt.get("checkpoints")
    return ReceiptCheck(
        not_compared=_compare(claims, chain),  # This can lower the weakest link, so it is first.
        level=level_of(receipt),
        weakest=chain.weakest,
        weakest_task=chain.weakest_task,
        witnesses=tuple(signers),
        receipts=chain.receipts,
        bounded=chain.bounded,
        checkpoints=describe_intervals(checks) if checks else None,
    )


def _compare(claims: Claims, chain: Chain) -> tuple[str, ...]:
    """Runs all comparisons and returns the names of the fields that were not compared."""
    receipt = chain.segments[0]

    def matches(
        name: str, side: Json, compare: Callable[[str, Json, Chain], bool | None], what: str
    ) -> bool:
        if name == "success_codes" and name in receipt and "module_id" in side:
            side = {name: None, **side}  # Unless others are given, only exit code 0 is expected.
        if name not in side:
            return False
        with step(name):
            outcome = compare(name, side, chain)
            if outcome is False and name == "limits":
                what += advice_on_limits(side[name], receipt)
            require(outcome is None or outcome, f"the receipt differs in {name} from {what}")
        return outcome is not None

    left = {*EXPECTED, *claims.asked, *claims.reported, *claims.received}
    left.update(name for member, name in EXPECTED_WITH.items() if member in receipt)
    for name in REQUEST:
        if matches(name, claims.asked, compare_request, "what was asked for"):
            left.remove(name)
        matches(name, claims.reported, compare_request, "the task that the server describes")
    for name in RESULT:
        if matches(name, claims.received, compare_result, "what was received"):
            left.remove(name)
    return tuple(sorted(left))
