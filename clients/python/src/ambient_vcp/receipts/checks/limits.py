# SPDX-License-Identifier: Apache-2.0
"""Compares the limits of a request with those of a receipt."""

from __future__ import annotations

from .basics import Json, same_count

# The values that a coordinator gives to the limits that a submission leaves out.
DEFAULTS = {
    "gas": 10**15,
    "memory_mb": 256,
    "output_bytes": 64 << 20,
    "files_bytes": 0,
    "scratch_bytes": 0,
}
DEFAULTS_OF_SEGMENT = {**DEFAULTS, "files_bytes": 1 << 30}
DEFAULTS_WITH_CHECKPOINTS = {**DEFAULTS, "gas": 1 << 62}
DEFAULTS_OF_FIRST_RELEASE = {**DEFAULTS, "gas": 10**10, "output_bytes": 1 << 20}


def compare_limits(given: Json, receipt: Json) -> bool | None:
    """Returns whether the limits match, or None if that cannot be told. A limit that is None was
    left out of the submission, and must have its default. One that is missing is not known."""
    own = receipt["limits"]
    stated = {name: limit for name, limit in given.items() if limit is not None}

    def expected(defaults: Json) -> Json:
        return {name: defaults[name] for name in given if name in defaults} | stated

    def has(limits: Json) -> bool:
        return all(same_count(limit, own.get(name, 0)) for name, limit in limits.items())

    usual = DEFAULTS_OF_SEGMENT if "clock_ns" in receipt else DEFAULTS
    limits = expected(DEFAULTS_WITH_CHECKPOINTS if "checkpoints" in receipt else usual)
    if has(limits):
        # The interval of checkpoints has a rule of its own.
        return True if {*limits, "checkpoint_interval"} >= {*DEFAULTS, *own} else None
    # A receipt does not name its release, so these limits may be right or may have been lowered.
    may_be_old = receipt["version"] == 1 and has(expected(DEFAULTS_OF_FIRST_RELEASE))
    return None if may_be_old else False


def advice_on_limits(given: Json, receipt: Json) -> str:
    """Returns the end of the message for limits that differ."""
    advice = f"; it has {receipt['limits']}"
    stated = {name: limit for name, limit in given.items() if limit is not None}
    if compare_limits(stated, receipt) is False:
        return advice
    return (
        f"{advice}, but a limit that was left out must have its default. If this coordinator has "
        "other defaults, submit with limits={...}, or check mesh.receipt(task_id), which does not "
        "compare the request"
    )
