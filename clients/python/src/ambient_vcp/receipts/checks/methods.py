# SPDX-License-Identifier: Apache-2.0
"""Checks the answers in a receipt and determines its verification level."""

from __future__ import annotations

from .basics import MALFORMED, Json, integer, require, same
from .intervals import check_intervals, count_rerun, has_several_plans, is_ending_rerun

LEVELS = ("unknown", "unchecked", "quorum", "refereed", "rechecked", "proof")  # weakest first
PROOF_SETTINGS = ("circuit_id", "bind", "constraints_sha256", "proving_key_sha256")
NEXT_SEGMENT = 75  # the exit code
VERSION_WITH_OPTIONS = 7
VERSION_WITH_RANDOM_FROM = 9


def check_consistent(receipt: Json) -> None:
    """Checks that a receipt's result matches its accepted answers."""
    version = integer(receipt["version"])
    require(1 <= version <= 9, f"the receipt has version {version}, which this package cannot read")
    if "commitment" in receipt:
        require(receipt["verification"]["mode"] == "proof", "the commitment has no proof")
    check_intervals(receipt)
    _check_options(receipt)
    _check_randomness(receipt)
    if (checks := receipt.get("checkpoints")) and _has(_method(receipt), "rechecked"):
        require(count_rerun(checks) == checks["count"] + 1, "only a part of the run was rechecked")
    if receipt.get("task_type") == "federated_learning":
        return
    ranks, size = accepted(receipt), integer(receipt["size"])
    require(
        len(ranks) == size and max(ranks) < size,
        "the receipt lacks an accepted answer for each of its ranks",
    )
    for answers in ranks.values():
        result = _result_of(answers[0])
        if size == 1:
            files = receipt.get("output_files", {}).get("sha256")
            result = ("ok", receipt["output"]["sha256"], receipt["exit_code"], files)
        require(
            result[0] == "ok"
            and all(all(map(same, _result_of(a), result, strict=True)) for a in answers),
            "an accepted answer differs from the result in the receipt",
        )


def success_codes(listed: list[int] | None) -> set[int]:
    """Returns 0 and the listed exit codes."""
    require(listed is None or isinstance(listed, list), "success_codes is not a list")
    return {0, *map(integer, listed or ())}


def _check_options(receipt: Json) -> None:
    """Checks that the options of version 7 occur in that version and in no earlier one, and only
    where they may."""
    has_codes, has_clock = "success_codes" in receipt, "running_clock" in receipt
    is_segment = "clock_ns" in receipt
    require(
        receipt["version"] > VERSION_WITH_OPTIONS
        or (has_codes or has_clock) == (receipt["version"] == VERSION_WITH_OPTIONS),
        "the receipt's version does not fit its success_codes and running_clock",
    )
    if has_clock:
        require(receipt["running_clock"] is True and not is_segment, "its running_clock is invalid")
    if has_codes:
        codes = success_codes(receipt["success_codes"])
        require(same(receipt["size"], 1), "a gang has no success_codes")
        if is_segment:
            require(NEXT_SEGMENT not in codes, "a segment has 75 among its success_codes")
            codes.add(NEXT_SEGMENT)
        require(integer(receipt["exit_code"]) in codes, "its exit code is not a successful one")


def _check_randomness(receipt: Json) -> None:
    """Checks that `random_from` is in exactly the receipts of its version, and is their only source
    of randomness. The version already excludes `resumed`."""
    is_expected = receipt["version"] == VERSION_WITH_RANDOM_FROM
    require(("random_from" in receipt) == is_expected, "its version does not fit `random_from`")
    if is_expected:
        require(isinstance(receipt["random_from"], str), "its `random_from` names no task")
        require(not {"seed", "reused"} & receipt.keys(), "it has two sources of randomness")


def accepted(receipt: Json) -> dict[int, list[Json]]:
    """Returns the accepted answers by rank."""
    ranks: dict[int, list[Json]] = {}
    for answer in receipt["answers"]:
        if answer["judgement"] == "accepted":
            ranks.setdefault(integer(answer["rank"]), []).append(answer)
    return ranks


def _result_of(answer: Json) -> tuple[object, ...]:
    files = answer.get("files_sha256")
    return answer["status"], answer["output_sha256"], answer["exit_code"], files


def is_verified_as(asked: Json, receipt: Json) -> bool:
    """Returns whether the receipt's verification is at least as strict as requested and was carried
    out."""
    return _is_as_strict(asked, receipt["verification"]) and _was_carried_out(receipt)


def _is_as_strict(asked: Json, held: Json) -> bool:
    mode = held["mode"]
    method = held["plan"] if mode == "auto" else held
    if asked["mode"] != mode:
        return False
    if any(asked.get(name) and not _has(method, name) for name in ("referee", "distinct_owners")):
        return False
    if mode == "quorum":
        may_adapt = asked.get("adaptive", True) and not asked.get("referee")
        return (
            integer(held["agree"]) >= asked.get("agree", 2)
            and (may_adapt or held["adaptive"] is False)
            and ("max_replicas" not in asked or same(asked["max_replicas"], held["max_replicas"]))
        )
    if mode == "recheck":
        return bool(float(held["probability"]) >= asked.get("probability", 1))
    if mode == "auto":
        return bool(float(held["max_wrong"]) <= asked.get("max_wrong", 0.0001))
    return all(asked[name] == held.get(name) for name in PROOF_SETTINGS if asked.get(name))


def _was_carried_out(receipt: Json) -> bool:
    method = _method(receipt)
    if _has(method, "rechecked") or has_several_plans(receipt):
        return True
    if method["mode"] == "recheck":
        return float(method["probability"]) < 1
    if method["mode"] != "quorum":
        return True
    if _has(method, "referee") and _has_dispute(receipt):
        return False
    adapted = _has(method, "adaptive") and _has(method, "accepted_adaptively")
    return adapted or _fewest_nodes(receipt) >= integer(method["agree"])


def level_of(receipt: Json) -> str:
    """Returns the verification level of the receipt's own result, one of LEVELS."""
    try:
        return _level_of(receipt)
    except MALFORMED:
        return "unchecked"


def _level_of(receipt: Json) -> str:
    method = _method(receipt)
    if _has(method, "unsafe_development_key"):
        return "unchecked"
    if receipt["verification"]["mode"] == "proof":
        return "proof"
    if _has(method, "rechecked"):
        return "rechecked"
    is_quorum = method["mode"] == "quorum"
    if not is_quorum or _has(method, "accepted_adaptively") or _fewest_nodes(receipt) < 2:
        return "unchecked"
    if has_several_plans(receipt):
        return "quorum"
    return "refereed" if _has(method, "referee") and not _has_dispute(receipt) else "quorum"


def _method(receipt: Json) -> Json:
    held = receipt["verification"]
    return dict(held["plan"] if held["mode"] == "auto" else held)


def _has(method: Json, flag: str) -> bool:
    return method.get(flag) is True


def _has_dispute(receipt: Json) -> bool:
    """Returns whether votes decided a dispute, in a task that was not rechecked."""
    if checks := receipt.get("checkpoints"):
        return bool(checks["outvoted"])
    return any(answer["judgement"] == "disputed" for answer in receipt["answers"])


def _fewest_nodes(receipt: Json) -> int:
    """Returns the fewest nodes that agreed on a rank or, with checkpoints, on a part of the run
    that the coordinator did not run. The answers of such a run cover only its ending."""
    ranks = accepted(receipt).values()
    fewest = min((len({answer["node_id"] for answer in answers}) for answers in ranks), default=0)
    if not (checks := receipt.get("checkpoints")):
        return fewest
    votes: int = checks["fewest_votes"] or 0
    return votes if is_ending_rerun(checks) else min(votes, fewest)
