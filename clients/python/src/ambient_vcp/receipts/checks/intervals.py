# SPDX-License-Identifier: Apache-2.0
"""Reads what the receipt of a task with checkpoints says about the intervals of its run."""

from __future__ import annotations

from .basics import Json, as_count, integer, require, same

VERSION_WITH_CHECKPOINTS = 6
VERSION_WITH_RESUMED = 8
INTERVAL_GAS_PER_MB = 1024 << 20
COUNTS = ("audits", "count", "disputes", "nodes", "outvoted", "owners", "plans", "rerun_omitted")


def check_intervals(receipt: Json) -> None:
    """Checks that `checkpoints` is in the receipts that need it and in no others, and is
    well-formed."""
    _check_resumption(receipt)
    is_expected = receipt["version"] == VERSION_WITH_CHECKPOINTS
    if receipt["version"] > VERSION_WITH_CHECKPOINTS:
        is_expected = "checkpoints" in receipt
    has_interval = "checkpoint_interval" in receipt.get("limits", ())
    require(
        ("checkpoints" in receipt) == has_interval == is_expected,
        "the receipt's version does not fit its checkpoints",
    )
    if not is_expected:
        return
    is_single = same(receipt["size"], 1) and "clock_ns" not in receipt
    require(is_single, "gangs and segments have no checkpoints")
    checks = receipt["checkpoints"]
    counts = {name: integer(checks[name]) for name in COUNTS}
    votes = checks["fewest_votes"]
    require(votes is None or integer(votes) <= counts["nodes"], "it has more votes than nodes")
    require(receipt["verification"]["mode"] != "proof", "a task with checkpoints has no proof")
    require(isinstance(checks["rerun"], list), "the rerun intervals are not a list")
    reached = 0
    for each in checks["rerun"]:
        in_order = reached < integer(each["first"]) <= integer(each["last"]) <= counts["count"] + 1
        require(in_order, "the rerun intervals are out of order, or not in the run")
        reached = each["last"]


def _check_resumption(receipt: Json) -> None:
    """Checks that `resumed` is in exactly the receipts of its version, and is well-formed."""
    is_expected = receipt["version"] == VERSION_WITH_RESUMED
    require(("resumed" in receipt) == is_expected, "the receipt's version does not fit `resumed`")
    if not is_expected:
        return
    resumed = receipt["resumed"]
    has_run = "checkpoints" in receipt and "reused" not in receipt
    require(has_run, "only a task that ran with checkpoints can have been resumed")
    require(isinstance(resumed["task_id"], str), "it does not name the task that it resumed")
    require(isinstance(resumed["intervals"], list), "the earlier intervals are not a list")
    reached = 0
    for each in resumed["intervals"]:
        in_order = reached < integer(each["last"]) <= integer(receipt["checkpoints"]["count"])
        require(in_order and integer(each["gas"]) > 0, "the earlier intervals do not fit the run")
        reached = each["last"]


def count_rerun(checks: Json) -> int:
    """Returns how many intervals are listed as run by the coordinator."""
    return sum(each["last"] - each["first"] + 1 for each in checks["rerun"])


def has_several_plans(receipt: Json) -> bool:
    """Returns whether `auto` planned anew when other nodes took over. The receipt has the last
    plan."""
    is_planned = receipt["verification"]["mode"] == "auto" and "checkpoints" in receipt
    return bool(is_planned and receipt["checkpoints"]["plans"] > 1)


def is_ending_rerun(checks: Json) -> bool:
    return any(each["last"] == checks["count"] + 1 for each in checks["rerun"])


def has_interval_for(checkpoint_gas: object, receipt: Json) -> bool:
    """Returns whether the receipt's interval follows from a submission's `checkpoint_gas`."""
    if "checkpoints" not in receipt:
        return checkpoint_gas is None
    longest = integer(receipt["limits"]["memory_mb"]) * INTERVAL_GAS_PER_MB
    stretch = longest if checkpoint_gas is None else integer(as_count(checkpoint_gas))
    if not stretch or not longest:
        return False
    intervals = (stretch - 1) // longest + 1
    return same(receipt["limits"]["checkpoint_interval"], stretch // intervals)


def describe_intervals(checks: Json) -> str:
    """Returns one line about the checks of a run, in the words that `vcp` and the page use too."""
    votes = checks["fewest_votes"]
    return (
        f"intervals {checks['count'] + 1}, "
        f"run by the coordinator {count_rerun(checks) + checks['rerun_omitted']}, "
        f"nodes {checks['nodes']}, owners {checks['owners']}, "
        + ("" if votes is None else f"fewest votes {votes}, ")
        + f"disputes {checks['disputes']}, audits {checks['audits']}"
    )
