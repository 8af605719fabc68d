# SPDX-License-Identifier: Apache-2.0
"""Tasks with many items. Their input and output are frames: a line with a JSON object, followed by
as many bytes as its member `bytes` says. Their parameters say which items they have, as in `vcp`.
"""

from __future__ import annotations

import json
import re
from base64 import b64decode, b64encode
from collections.abc import AsyncIterator, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ..base.released_words import failure_causes, reports_unreadable_batch
from ..net.transport import Api
from ..tasks.answers import TaskInfo
from ..tasks.doubt import Doubt

BATCH = "vcp.batch"  # FIRST/COUNT/TOTAL
UNREAD = "vcp.unread"  # the items without a frame, counted from FIRST
NAMES = "vcp.names."  # followed by a number, a dot and the parameter that names an item
SPLIT_TAG = "vcp.items_of"  # of the tasks that run the items of a failed batch singly
MAX_ITEMS = 100_000

Frame = tuple[dict[str, Any], slice]  # a header, and the place of its content


@dataclass(frozen=True)
class SetItem:
    """An ordinary task, or one item of a batch. If the item has failed on its own, `reason` and
    `error` say why."""

    task: TaskInfo
    index: int
    parameters: dict[str, str]
    output: bytes = b""  # of the whole task
    place: slice | None = None  # the item's part of that, unless it is an ordinary task
    details: dict[str, Any] = field(default_factory=dict)
    reason: str = ""
    error: str = ""

    @property
    def is_completed(self) -> bool:
        return self.task.status == "completed" and not self.reason

    def as_task(self) -> TaskInfo:
        """Returns the task that the item would have been on its own."""
        data = {**self.task.data, "set_index": self.index, "parameters": self.parameters}
        if self.reason:
            data["status"] = "failed"
            data["failure"] = {"reason": self.reason, "detail": "one of its items has no result"}
            data["result"] = {"log": f"infer: {self.error}\n"}
        elif self.place:
            data["result"] = {"output": b64encode(self.output[self.place]).decode()}
        return replace(self.task, status=data["status"], data=data)


def frame(content: bytes, options: Mapping[str, Any]) -> bytes:
    header = json.dumps({"bytes": len(content), **options}, separators=(",", ":"))
    return header.encode() + b"\n" + content


def batch_parameters(items: range, total: int) -> dict[str, str]:
    return {BATCH: f"{items.start}/{len(items)}/{total}"}


def items_in(task: TaskInfo) -> range | None:
    """Returns the indexes of a batch's items, or None for any other task."""
    text = task.data.get("parameters", {}).get(BATCH, "")
    if not (found := re.fullmatch(r"([0-9]{1,18})/([0-9]{1,18})/([0-9]{1,18})", text)):
        return None
    first, count, total = map(int, found.groups())
    return range(first, first + count) if 0 < count <= min(MAX_ITEMS, total - first) else None


def needs_splitting(task: TaskInfo) -> bool:
    """Returns whether a batch has failed in a way that one item, or their number, may have caused.
    The program reports a bad item in its frame, so its own exit code usually blames the model."""
    lacks_memory = "memory_limit" in failure_causes(task.data)
    blames_items = lacks_memory or reports_unreadable_batch(task.shown_log)
    blames_model = task.reason == "exit_code" and not blames_items
    return task.status == "failed" and len(items_in(task) or ()) > 1 and not blames_model


def split_tag(task: TaskInfo) -> str:
    return f"{task.data['set_id']}/{task.data['set_index']}"


async def items_of_set(
    api: Api, id: str, seen: Doubt, may_be_split: bool = True
) -> AsyncIterator[SetItem]:
    """Yields the items of a set in order, and adds its tasks to `seen`. The items of a failed batch
    may have run again singly."""
    async for data in api.items(f"/sets/{id}/tasks", {}, None):
        task = TaskInfo.read(data)
        seen.add_task(data)
        singles = []
        if may_be_split and needs_splitting(task):
            tagged = api.items("/tasks", {"tag": f"{SPLIT_TAG}={split_tag(task)}"}, 1)
            singles = [each["set_id"] async for each in tagged if each.get("set_id")]
        if singles:
            async for item in items_of_set(api, singles[0], seen, may_be_split=False):
                yield item
        else:
            for item in _expanded(task):
                yield item


def _expanded(task: TaskInfo) -> Iterator[SetItem]:
    parameters = task.data.get("parameters", {})
    is_completed = task.status == "completed"
    output = b64decode(task.data["result"]["output"]) if is_completed else b""
    if (indexes := items_in(task)) is None:
        yield SetItem(task, task.data["set_index"], parameters, output)
        return
    keys = sorted(key for key in parameters if key.startswith(NAMES))
    names = [{key.split(".")[-1]: name} for key in keys for name in parameters[key].split("/")]
    listed = set(parameters.get(UNREAD, "").split("/"))
    unread = {index for index in indexes if str(index - indexes.start) in listed}
    frames = iter(_read_frames(output, len(indexes) - len(unread)))
    for offset, index in enumerate(indexes):
        item = SetItem(task, index, names[offset] if offset < len(names) else {}, output)
        if index in unread:
            yield replace(item, reason="invalid_input", error="it could not be read")
        elif not is_completed:
            yield item
        elif (found := next(frames, None)) is None:
            error = "its output is not a result for each of its items"
            yield replace(item, reason="invalid_output", error=error)
        elif "error" in found[0]:
            yield replace(item, reason="exit_code", error=str(found[0]["error"]))
        else:
            yield replace(item, details=found[0], place=found[1])


def _read_frames(output: bytes, count: int) -> list[Frame]:
    """Splits an untrusted output. Returns no frames unless it is exactly `count` of them."""
    frames: list[Frame] = []
    start = 0
    while len(frames) < count:
        try:
            end = output.index(b"\n", start)
            header = json.loads(output[start:end])
            size = header["bytes"]
        except (ValueError, TypeError, KeyError, RecursionError):
            return []
        if type(size) is not int or size < 0:
            return []
        start = end + 1 + size
        frames.append((header, slice(end + 1, start)))
        if start > len(output):
            return []
    return frames if start == len(output) else []
