# SPDX-License-Identifier: Apache-2.0
"""Compares a receipt with the request and with the result.

A comparison returns whether the two match, or None if it cannot tell.
"""

from __future__ import annotations

import re

from .basics import Json, canonical, digest, entry, same, same_count, summary
from .chains import Chain
from .intervals import has_interval_for
from .limits import compare_limits
from .methods import accepted, is_verified_as, success_codes

# The fields, in comparison order.
REQUEST = (
    "task_id task_type owner module_id argv env size function args input files limits seed "
    "verification commitment reuse segments checkpoints checkpoint_gas success_codes "
    "running_clock sources"
).split()
RESULT = (
    "receipt_id output output_text exit_code gas_used output_files file_contents parts proof_id "
    "answers"
).split()

PRIVATE = ("args", "input", "gas_used")  # A commitment stands in for these.
SPACE_OR_STRING = re.compile(r'[ \t\r\n]+|("(?:[^"\\]|\\.)*")', re.DOTALL)


def compare_request(name: str, request: Json, chain: Chain) -> bool | None:
    receipt, value = chain.segments[0], request[name]
    if name in PRIVATE and "commitment" in receipt:
        return None
    if request.get("segments") is True and "clock_ns" in receipt:
        if name == "task_id" and any(value == each["task_id"] for each in chain.segments):
            return True
        if name in ("task_id", "files", "seed", "sources"):
            if chain.first_segment is None:
                return None
            receipt = chain.first_segment
    match name:
        case "function":
            return same(value or None, receipt.get("function") or None)
        case "args":
            return _compact(value) == _compact(receipt["args"])
        case "files":
            return _are_files(value, receipt.get("files"))
        case "limits":
            return compare_limits(value, receipt)
        case "seed" if value is None and request.get("segments") is True:
            return None  # It is derived from the id of the run's set, which no receipt has.
        case "seed" if value is None:
            by_default = same(receipt.get("seed"), 0) and request.get("reuse") is True
            return "seed" not in receipt or by_default
        case "verification":
            return is_verified_as(value, receipt)
        case "reuse":
            return value is True or "reused" not in receipt
        case "segments":
            return same(value, "clock_ns" in receipt)
        case "checkpoints":
            return same(value, "checkpoints" in receipt)
        case "checkpoint_gas":
            return has_interval_for(value, receipt)
        case "success_codes":
            return success_codes(value) == success_codes(receipt.get(name))
        case "running_clock":
            return (value is True) == (name in receipt)
        case "sources":
            return _compare_sources(value, receipt, chain)
    return same(value, receipt.get(name))


def _compact(text: str) -> str:
    return SPACE_OR_STRING.sub(r"\1", text) or "[]"


def _are_files(files: list[Json], recorded: Json | None) -> bool:
    return summary(files) == (summary([]) if recorded is None else recorded)


def _compare_sources(tasks: list[str] | None, receipt: Json, chain: Chain) -> bool | None:
    if tasks is None:
        return "sources" not in receipt
    if not receipt.get("sources"):
        chain.lower_to("unknown", receipt["task_id"])
        return None
    if set(tasks) <= {source["task_id"] for source in receipt["sources"]}:
        return True
    return None if receipt.get("sources_omitted") else False


def compare_result(name: str, received: Json, chain: Chain) -> bool | None:
    receipt, value = chain.segments[0], received[name]
    if name in PRIVATE and "commitment" in receipt:
        return None
    match name:
        case "receipt_id":
            return same(value, digest(canonical(receipt)))
        case "output_text":
            return same(value, receipt["output"])
        case "gas_used":
            return same_count(value, receipt.get("gas_used"))
        case "output_files":
            return _are_files(value, receipt.get("output_files"))
        case "file_contents":
            return _compare_contents(value, received.get("output_files"))
        case "parts":
            return _are_parts(value, receipt)
        case "proof_id":
            return same(value, receipt["verification"].get("proof_id"))
        case "answers":
            return len(value) == len(receipt["answers"]) and all(
                same_count(shown[member], recorded[member])
                for shown, recorded in zip(value, receipt["answers"], strict=True)
                for member in shown.keys() & recorded.keys()
            )
    return same(value, receipt.get(name))


def _compare_contents(read: list[Json], listed: list[Json] | None) -> bool | None:
    if listed is None:
        return None
    seen, known = ({tuple(entry(file).values()) for file in each} for each in (read, listed))
    return None if seen < known else seen == known


def _are_parts(parts: list[Json], receipt: Json) -> bool:
    if receipt["size"] == 1:
        return not parts
    ranks = accepted(receipt)
    return len(parts) == receipt["size"] and all(
        part[name]["sha256"] == ranks[rank][0]["output_sha256"]
        for rank, part in enumerate(parts)
        for name in (("output", "output_text") if "output_text" in part else ("output",))
    )
