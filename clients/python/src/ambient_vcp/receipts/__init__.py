# SPDX-License-Identifier: Apache-2.0
"""Receipts, with everything needed to check them offline."""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from ..base.errors import warn
from ..base.tables import Row
from . import claims
from .checks.basics import Json, described, require, step, summary
from .checks.check import EXPECTED, Claims, ReceiptCheck, check_receipt
from .checks.evidence import LOG, Witnesses, read_keys
from .checks.methods import NEXT_SEGMENT

# Verifier keys, one per line, or a file with them, or a list of either.
type Keys = str | os.PathLike[str] | Iterable[str | os.PathLike[str]]

ADVICE_ON_PROGRAM = (
    "; the server chose the program's id, so give the program as a .wasm file or by an id that you "
    "trust"
)


def key_text(keys: Keys) -> str:
    """Returns the keys as text, and reads the files among them."""
    if not isinstance(keys, (str, os.PathLike)):
        return "\n".join(map(key_text, keys))
    if isinstance(keys, os.PathLike) or os.path.isfile(keys):
        return Path(keys).read_text(encoding="utf-8-sig")
    return keys.removeprefix("\ufeff")


@dataclass(frozen=True)
class Context:
    """The client's knowledge of a task, apart from its receipt."""

    asked: Json = field(default_factory=dict)
    task: Json | None = None  # the response that the answer was read from
    files_read: Mapping[str, Json] = field(default_factory=dict)  # grows as the user reads
    linked: Mapping[str, Json] = field(default_factory=dict)  # evidence by task id
    witnesses: Witnesses = Witnesses()
    key_from_server: bool = False
    module_from_server: str | None = None  # the submitted id, if only the server vouches for it


@dataclass(frozen=True)
class Receipt(Row):
    """A completed task's receipt. `data` has the API's complete response."""

    data: dict[str, Any] = field(repr=False)
    task_id: str
    output: bytes = field(repr=False)
    keys: str = field(repr=False)
    _context: Context = field(default_factory=Context, repr=False, compare=False)

    @property
    def record(self) -> dict[str, Any]:
        """The receipt itself: the request, what each node returned, and what was accepted."""
        record = self.data["receipt"]
        assert isinstance(record, dict)
        return record

    def verify(self, key: Keys | None = None) -> None:
        """Like `check`, but returns nothing. Instead, it warns if a part of the request was not
        compared, or if the result depends on a result with weaker verification."""
        found = self.check(key)
        # A file that has not been read yet is compared with the checked list when it is read.
        missing = {*EXPECTED, "commitment"}.intersection(found.not_compared) - {"file_contents"}
        if missing:
            names = ", ".join(sorted(missing))
            advice = ADVICE_ON_PROGRAM if self._context.module_from_server else ""
            warn(f"a receipt is valid, but was not compared on: {names}{advice}")
        if self.record["verification"].get("unsafe_development_key"):
            warn(f"task {self.task_id} has an unsafe development key: anyone can forge its proof")
        if found.weakest != found.level:
            warn(
                f"the result of task {self.task_id} is {found.level}, but its weakest link is "
                f"{found.weakest} (task {found.weakest_task})"
            )

    def check(self, key: Keys | None = None) -> ReceiptCheck:
        """Verifies that this receipt is in the log and matches the request and the result. Returns
        the weakest link and the fields that could not be compared. Raises ReceiptError on failure.

        `key` is the log's verifier key, or several, one per line, or a file with them. By default,
        uses the key of the Mesh, or the one that the coordinator names.
        """
        context = self._context
        with step("task_id"):
            require(self.record["task_id"] == self.task_id, "the receipt is for a different task")
        with step("output"):
            is_own = self.record["output"] == described(self.output)
            require(is_own, "the receipt is for a different answer")
        text = self.keys if key is None else key_text(key)
        with step("evidence"):
            require(bool(text.strip()), "the log's key is empty: see log_key and VCP_LOG_KEY")
            keys = read_keys(text, LOG)
            known = self._claims()
        found = check_receipt(self.data, keys, context.witnesses, context.linked, known)
        with step("module_id"):
            is_submitted = context.module_from_server in (None, self.record.get("module_id"))
            require(is_submitted, "the receipt differs in module_id from what was submitted")
        if context.task is not None:
            self._check_response(context.task)
        return replace(found, key_from_server=context.key_from_server and key is None)

    def _claims(self) -> Claims:
        task, asked = self._context.task, {"task_id": self.task_id, **self._context.asked}
        if task is None:
            return Claims(asked, {}, {"output": described(self.output)})
        received = {**claims.received(task), "file_contents": [*self._context.files_read.values()]}
        return Claims(asked, claims.reported(task, self.record), received)

    def _check_response(self, task: Json) -> None:
        """Checks the user-visible response fields that the shared rules do not cover."""
        record, result = self.record, task["result"]
        with step("output"):
            is_equal = result["output_sha256"] == record["output"]["sha256"]
            require(is_equal, "the receipt differs in output_sha256 from what was received")
        with step("output_files"):
            listed = summary(result.get("files", ()))["sha256"]
            is_equal = result.get("files_sha256", listed) == listed
            require(is_equal, "the receipt differs in files_sha256 from what was received")
        with step("exit_code"):
            goes_on = "clock_ns" in record and record["exit_code"] == NEXT_SEGMENT
            require(not goes_on, "the answer is from a segment that did not end its run")
        with step("answers"):
            nodes = {answer["node_id"] for answer in record["answers"]}
            require(nodes.issuperset(task["assigned_nodes"]), "the receipt names other nodes")

    def cells(self) -> dict[str, object]:
        return {
            "task": self.task_id,
            "leaf": self.data["leaf_index"],
            "nodes": ", ".join(answer["node_id"] for answer in self.record["answers"]),
            "verification": self.record["verification"]["mode"],
        }
