# SPDX-License-Identifier: Apache-2.0
"""The only module that recognises our own messages by their words.

Coordinators before 0.5.0 name no causes, and released programs report only through their logs.
"""

from __future__ import annotations

import re
from typing import Any

# How the detail of a problem, or of one of its fields, begins.
PROBLEMS = {
    "ambiguous_id": "several ids begin with ",
    "request_in_progress": "a request with this Idempotency-Key is ",
    "needs_checkpoints": r"more than [\w^ ]+ needs checkpoints",
    "scratch_over_limit": r"this server allows at most (?P<limit>\d{1,20}) bytes of scratch space",
    "circuit_mismatch": "the (manifest|witness generator) belongs to another circuit",
    "job_paused": "the job is paused",
    "different_update": "this client has (already sent a different|sent another) update",
}
FULL_QUOTA = "its files cannot be kept: owner "
# The clauses that the sandbox appends. A program's own text is followed by a position instead.
SHORTAGES = re.compile(
    r"(?P<memory_limit>; it had hit its memory limit of \d+ bytes \(limits\.memory_mb\))?"
    r"(?P<scratch_limit>; it had filled its scratch space of \d+ bytes \(limits\.scratch_bytes\))?"
    r"(; it had created as many files and directories as it may)?"
    r"(?P<no_dev_null>; it had found no /dev/null \(limits\.dev_null\))?\Z"
)


def with_cause(problem: dict[str, Any]) -> dict[str, Any]:
    """Returns a problem with the `cause` and `limit` that a current coordinator would send."""
    if "cause" in problem:
        return problem
    for part in (problem, *problem.get("errors", ())):
        for cause, words in PROBLEMS.items():
            if found := re.match(words, str(part.get("detail"))):
                numbers = {name: int(text) for name, text in found.groupdict().items()}
                return {**problem, "cause": cause, **numbers}
    return problem


def failure_causes(task: dict[str, Any]) -> list[str]:
    """Returns the causes of a task's failure. For an older coordinator, it finds only the limits
    that the program hit, since this package reacts to no others."""
    failure = task.get("failure") or {}
    if "causes" in failure:
        return list(failure["causes"])
    detail = failure.get("detail") or ""
    if failure.get("reason") == "output_too_large" and detail.startswith(FULL_QUOTA):
        return ["storage_quota"]
    has_run = failure.get("reason") in ("exit_code", "trap", "out_of_memory")
    ends_with_quote = detail.startswith("the circuit rejects ")
    found = SHORTAGES.search(detail) if has_run and not ends_with_quote else None
    return [cause for cause, clause in found.groupdict().items() if clause] if found else []


def predates_members(fields: dict[str, str], *members: str) -> bool:
    """Returns whether a coordinator refused these fields because it is too old for a member."""
    return any(fields.get(f"/{member}") == "unknown member" for member in members)


def reports_unreadable_batch(log: str) -> bool:
    """Returns whether the inference program says that it could not read its input as a batch."""
    return log.rstrip().rpartition("\n")[2].startswith("infer: the input is not a batch")


def discarded_result_warning(log: str) -> str | None:
    """Returns the warning that a result outside /out was discarded, if the log ends with one."""
    line = log.rstrip().rpartition("\n")[2]
    found = re.fullmatch("warning: (.* discarded; write results under.*)", line)
    return found[1] if found else None


def reports_returned_path(log: str) -> bool:
    """Returns whether an interpreter says that a function failed because it returned a path."""
    return re.search(r"^TypeError: a [\w.]*Path cannot be returned", log, re.MULTILINE) is not None


def reports_unreturnable_value(log: str) -> bool:
    """Returns whether an interpreter says that a function failed for the type of its result."""
    return re.search(r"^TypeError: a \S+ cannot be returned", log, re.MULTILINE) is not None


def reports_set_global(warning: str, function: str) -> bool:
    """Returns whether a warning about sent code says that this function sets a global variable."""
    return warning.startswith(f"{function} sets the ")


def reports_changed_type(changes: str) -> bool:
    """Returns whether an interpreter says that part of a function's result changed its type."""
    return "arrives as" in changes
