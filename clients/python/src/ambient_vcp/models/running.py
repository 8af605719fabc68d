# SPDX-License-Identifier: Apache-2.0
"""Runs a prepared model on items, as a set."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, replace
from itertools import pairwise
from typing import Any

from ..base.errors import ApiError, MeshError, logger, warn
from ..receipts.claims import Request
from ..sets import AsyncSets
from ..sets.batches import (
    SPLIT_TAG,
    UNREAD,
    SetItem,
    batch_parameters,
    frame,
    items_in,
    items_of_set,
    needs_splitting,
    split_tag,
)
from ..sets.reading import wait_for_end
from ..tasks import waiting
from ..tasks.answers import Answer, TaskFailed, TaskInfo
from ..tasks.doubt import Doubt
from ..tasks.retry_advice import ask_for_retries
from ..tasks.submission import TIME_LIMIT, Prepared, read_input, submission
from ..tasks.work import Work
from .inputs import Item
from .layout import LAYOUT
from .preparation import PreparedModel, too_large

MAX_COUNTED_NODES = 100
MAX_UNREAD = 800  # in one batch, so that a parameter can list them

# The errors from reading an output that does not have the expected form.
UNREADABLE = (ValueError, TypeError, LookupError, AttributeError, OverflowError, RecursionError)


@dataclass(frozen=True)
class Computed:
    """The result of an item. `details` are further facts from a batch, such as a `warning`."""

    answer: Answer
    details: dict[str, Any]

    def refusal(self, error: Exception) -> TaskFailed:
        """Returns the item's failure, for an output that could not be read."""
        task = self.answer.task
        failure = {"reason": "invalid_output", "detail": f"its output is no result: {error!r}"}
        return TaskFailed(replace(task, status="failed", data={**task.data, "failure": failure}))


@dataclass(frozen=True)
class _Frames:
    """The input of a batch. It is read only when it is sent, since all together can be huge."""

    items: Sequence[Item]

    def read(self) -> bytes:
        return b"".join(frame(read_input(item.source), item.options) for item in self.items)


def _frame_size(item: Item) -> int:
    return len(frame(b"", {"bytes": item.size, **item.options})) + item.size


class ItemSet:
    """One run of a model. Items with an error keep their places. Interrupting cancels the tasks."""

    def __init__(
        self,
        work: Work,
        read: Callable[[TaskInfo], Answer],
        model: PreparedModel,
        items: list[Item],
        keeps_errors: bool,
    ) -> None:
        self._work = work
        self._sets = AsyncSets(work)
        self._read = read
        self._model = model
        self._items = items
        self._keeps_errors = keeps_errors
        self._requests: dict[str, list[Request]] = {}  # of each set

    @property
    def ids(self) -> list[str]:
        """The run's set, followed by those of the items of failed batches."""
        return list(self._requests)

    async def singly(self) -> None:
        """Runs an ordinary task for each item."""
        self._refuse_oversized(lambda item: item.size)
        stops_at_failure = not self._model.can_batch and not self._keeps_errors
        spans = [range(index, index + 1) for index in range(len(self._items))]
        await self._run(spans, False, "cancel" if stops_at_failure else "continue")

    async def in_batches(self, per_task: int | None) -> None:
        """Runs batches of up to `per_task` items, or as many as suit the model and the mesh."""
        self._refuse_oversized(_frame_size)
        most = min(per_task or await self._default_per_task(), LAYOUT.max_batch_items)
        # A batch is limited in its items, their bytes, its upload and its list of unread items.
        limits = (most, LAYOUT.max_batch_bytes, self._model.max_blob_bytes, MAX_UNREAD)
        starts: list[int] = []
        room = [0, 0, 0, 0]
        for index, item in enumerate(self._items):
            size = item.size + len(str(item.options))
            needs = (0, 0, 0, 1) if item.error else (1, size, _frame_size(item), 0)
            if any(need > max(left, 0) for need, left in zip(needs, room, strict=True)):
                starts.append(index)
                room = list(limits)
            room = [left - need for need, left in zip(needs, room, strict=True)]
        spans = [range(*ends) for ends in pairwise([*starts, len(self._items)])]
        await self._run(spans, True, "continue")

    def _refuse_oversized(self, size_of: Callable[[Item], int]) -> None:
        for index, item in enumerate(self._items):
            if size_of(item) > self._model.max_blob_bytes:
                item.error = error = too_large(item.label(index), self._model.max_blob_bytes)
                error.index = index
                if not self._keeps_errors:
                    raise error

    async def _default_per_task(self) -> int:
        """Follows the plan, unless that would leave nodes idle."""
        nodes = 0
        with suppress(ApiError):
            listed = self._work.api.items("/nodes", {"status": "online"}, MAX_COUNTED_NODES)
            nodes = len([node async for node in listed])
        readable = sum(not item.error for item in self._items)
        return min(self._model.plan.per_task, -(-readable // max(nodes, 1)))

    async def _run(self, spans: list[range], as_batches: bool, on_failure: str) -> None:
        if all(item.error for item in self._items):
            return
        options = await self._work.with_files(self._model.options)
        async with cancelled_if_interrupted([self]):
            id = await self._submit(spans, as_batches, options, on_failure)
            if (await wait_for_end(self._work.api, id))["failed"] and as_batches:
                await self._split_failed(id, options)

    async def _submit(
        self, spans: list[range], as_batches: bool, options: dict[str, Any], on_failure: str
    ) -> str:
        model, options = self._model, {**options}
        time_limit = options.pop("time_limit", TIME_LIMIT)
        body = submission(model.module, None, model.argv, time_limit, options)

        def task_of(span: range) -> Prepared:
            items = self._items[span.start : span.stop]
            own = {**body, "limits": self._limits_for(max(it.size for it in items), body["limits"])}
            unread = [str(offset) for offset, item in enumerate(items) if item.error]
            # Only a batch can hold the place of an item that cannot be read.
            if not as_batches and not unread:
                return own, items[0].source
            own["argv"] = ["--batch", *body["argv"]]
            own["parameters"] = batch_parameters(span, len(self._items))
            if unread:
                own["parameters"][UNREAD] = "/".join(unread)
            frames: Any = _Frames([item for item in items if not item.error])
            return own, frames

        terms = {"name": options.get("name", ""), "tasks": len(spans), "on_failure": on_failure}
        requests: list[Request] = []
        id = await self._sets._create(terms, map(task_of, spans), requests.append)
        self._requests[id] = requests
        return id

    def _limits_for(self, size: int, limits: dict[str, Any]) -> dict[str, Any]:
        """Adds to the plan's memory, which allows for a full batch but not for a larger item."""
        model = self._model
        if not model.can_batch or model.has_given_memory or size <= LAYOUT.max_batch_bytes:
            return limits
        memory_mb = model.plan.memory_mb + ((size * LAYOUT.large_item_memory_factor) >> 20)
        return {**limits, "memory_mb": min(memory_mb, LAYOUT.max_memory_mb)}

    async def _split_failed(self, id: str, options: dict[str, Any]) -> None:
        """Runs the items of failed batches again singly, in further sets."""
        tags = dict(options.get("tags", {}))
        further = []
        failed = self._work.api.items(f"/sets/{id}/tasks", {"status": "failed"}, None)
        for task in [TaskInfo.read(it) async for it in failed]:
            if needs_splitting(task):
                logger.warning("task %s failed: %s; its items run singly", task.id, task.reason)
                if len(tags) == LAYOUT.max_tags:
                    warn(
                        f"the items of failed batches run without the tag {tags.popitem()[0]}, "
                        f"because they need their own and a task has at most {LAYOUT.max_tags}"
                    )
                spans = [range(index, index + 1) for index in items_in(task) or ()]
                tagged = {**options, "tags": {**tags, SPLIT_TAG: split_tag(task)}}
                further.append(await self._submit(spans, True, tagged, "continue"))
        for singles in further:
            await wait_for_end(self._work.api, singles)

    async def collect(self, seen: Doubt) -> list[Computed | Exception]:
        """Returns the outcome of each item after a run, and adds the tasks to `seen`."""
        if not self.ids:
            return [item.error for item in self._items if item.error]
        found: dict[int, Computed | Exception] = {}
        whole, advice = None, {}
        async for item in items_of_set(self._work.api, self.ids[0], seen):
            if not item.is_completed:
                task, id = item.as_task(), item.task.data["set_id"]
                # Only saved work makes a retry of the set better than another call of the model.
                if task.checkpoints and not item.reason:
                    if id not in advice:
                        advice[id] = await ask_for_retries(self._work.api, f"/sets/{id}")
                    task = replace(task, _retries=advice[id])
                found[item.index] = TaskFailed(task)
                continue
            if whole is None or whole.task.id != item.task.id:
                whole = self._answer_of(item)
            answer = whole._part(item.place) if item.place else whole
            found[item.index] = Computed(answer, item.details)
        if found.keys() != set(range(len(self._items))):
            raise MeshError("the set does not have a task for each item")
        return [item.error or found[index] for index, item in enumerate(self._items)]

    def _answer_of(self, item: SetItem) -> Answer:
        """Attaches a task's request, so that its receipt is compared with the input and model."""
        task = item.task
        if (requests := self._requests.get(task.data["set_id"])) is None:
            raise MeshError(f"task {task.id} claims to have run items of this call")
        return self._read(replace(task, _request=requests[task.data["set_index"]]))


@asynccontextmanager
async def cancelled_if_interrupted(runs: Sequence[ItemSet]) -> AsyncIterator[None]:
    try:
        yield
    except asyncio.CancelledError:
        with suppress(asyncio.TimeoutError, MeshError):
            cancelling = asyncio.gather(*(run._sets.cancel(id) for run in runs for id in run.ids))
            await asyncio.wait_for(cancelling, waiting.CANCEL_SECONDS)
        raise
