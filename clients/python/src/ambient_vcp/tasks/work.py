# SPDX-License-Identifier: Apache-2.0
"""Uploads programs, submits tasks and collects their answers."""

from __future__ import annotations

import asyncio
import json
import re
from base64 import b64encode
from collections.abc import (
    AsyncGenerator,
    AsyncIterator,
    Callable,
    Coroutine,
    Iterable,
    Iterator,
    Sequence,
)
from copy import deepcopy
from functools import partial
from typing import Any

from ..base.errors import ApiError, MeshError, warn
from ..net.transport import BUSY, LATER, SOON, Api, once
from ..receipts.checks.basics import Json
from ..receipts.claims import Request
from . import scratch, waiting
from .answers import TaskFailed, TaskInfo
from .arguments import names_a_file
from .files import listed
from .submission import INLINE_BYTES, Input, batches, encoded, with_input
from .task_group import TaskGroup
from .uploads.content import Content
from .uploads.modules import IdFromServer, Modules
from .uploads.shared_files import SharedFiles
from .uploads.uploader import Uploader, for_each
from .waiting import AsyncTask, Check, Waiting

BATCH = 1000  # tasks that are submitted together
REPEATS = 8  # failed tasks that are being submitted again at the same time
INLINE_FILE_BYTES = 4096  # per file; a submission may contain thousands
INLINE_FILES_BYTES = 8 << 20  # of all files of a submission, whose size the server limits
FILE_BLOB = re.compile(r"/files/\d+/blob_id")  # a JSON pointer

Submitted = tuple[dict[str, Any], Input | Content]  # like Prepared; the input may have been read
Ready = tuple[dict[str, Any], Request]  # the body to send, and the client's record of it
# Gets an ended task and its submission, and may return a submission to run in its place.
Repair = Callable[[TaskInfo, Json], Json | None]


class Stream[T](AsyncIterator[T]):
    """An iterator over items as they arrive. `groups` yields those that arrived together."""

    def __init__(self, groups: AsyncGenerator[Sequence[T]]) -> None:
        self.groups = groups
        self._items: Iterator[T] = iter(())

    async def __anext__(self) -> T:
        while True:
            for item in self._items:
                return item
            self._items = iter(await self.groups.__anext__())

    async def aclose(self) -> None:
        """Closes the stream and cancels its unfinished tasks."""
        await self.groups.aclose()


class Work:
    """One client's programs and tasks."""

    def __init__(self, api: Api) -> None:
        self.waiting = Waiting(api)
        self.api = api
        self.uploader = Uploader(api)
        self._shared_files = SharedFiles(self.uploader)
        self.modules = Modules(api, self.uploader)
        self.upload = self.modules.upload
        self._repeating: set[asyncio.Future[None]] = set()
        self._repeat_slots = asyncio.Semaphore(REPEATS)

    async def with_files(self, options: dict[str, Any]) -> dict[str, Any]:
        """Returns the submission options with `files` in the API's form. Large files are uploaded
        once for all tasks that read them."""
        # Copy the options: receipts are compared with them later, and the caller may change them.
        options = {
            name: deepcopy(value) if name != "files" and isinstance(value, (dict, list)) else value
            for name, value in options.items()
            if value is not None or name == "inputs"  # None means "not set", but null is an input.
        }
        if options.get("files") is None:
            return options
        room = INLINE_FILES_BYTES

        async def ready(file: tuple[str, Input] | dict[str, Any]) -> dict[str, Any]:
            nonlocal room
            if isinstance(file, dict):
                return {**file}
            content = await Content.load(file[1])
            if content.size > min(INLINE_FILE_BYTES, room):
                return {"path": file[0], "blob_id": await self.uploader.file(content)}
            room -= content.size
            return {"path": file[0], "base64": b64encode(content.read()).decode()}

        return {**options, "files": await for_each(list(listed(options["files"])), ready)}

    async def submit[T](
        self,
        batch: Sequence[Submitted],
        read: Callable[[TaskInfo], T],
        repair: Repair | None = None,
        group: TaskGroup | None = None,
        checks: Sequence[Check | None] = (),
    ) -> list[AsyncTask[T]]:
        """Submits tasks in a batch. If one is refused, cancels the others and raises an ApiError
        whose `index` is its position in the batch. `checks` is empty, or has one for each task."""
        ready = await self.with_inputs(batch)
        return await self._finish(self._create(ready, read, repair, group, checks)) if ready else []

    def _repeat(self, repair: Repair, task: AsyncTask[Any], failed: TaskInfo) -> bool:
        """Starts to submit a task again, if it gave no usable result and can be repaired."""
        if task._request is None or (body := repair(failed, task._request.body)) is None:
            return False
        repeating = asyncio.ensure_future(self._submit_again(task, failed, body))
        self._repeating.add(repeating)  # The event loop holds it only weakly.
        repeating.add_done_callback(self._repeating.discard)
        return True

    async def _submit_again(self, task: AsyncTask[Any], failed: TaskInfo, body: Json) -> None:
        try:
            async with self._repeat_slots:
                if task.done():
                    return
                # Keeping the inputs of all pending tasks would take too much memory.
                input = (await self.api.request("GET", f"/tasks/{failed.id}/input")).content
                [(ready, request)] = await self.with_inputs([(body, input)])
                if task._request is None or request.input != task._request.input:
                    raise MeshError(f"the coordinator has another input for task {failed.id}")
                outcomes = await self.post([ready])
            _raise_if_refused(outcomes, 0)
            self.waiting.redirect(task, outcomes[0]["task_id"], request)
        except Exception as cause:  # Only the future can report it.
            unusable = MeshError(f"task {failed.id} must run again, but cannot: {cause}")
            error = TaskFailed(failed) if failed.status == "failed" else unusable
            error.__cause__ = cause
            task.fail(error)

    async def with_inputs(self, batch: Sequence[Submitted]) -> list[Ready]:
        """Adds inputs to submissions. Large inputs are uploaded, equal ones only once."""
        batch = [(self.modules.with_memory(body), input) for body, input in batch]
        if all(input is None for _, input in batch):
            return [(body, self._request(body, None)) for body, _ in batch]
        if name := next((input for _, input in batch if names_a_file(input)), None):
            warn(f"the input is the text {name!r}; use Path({name!r}) for that file")
        blobs: set[str] = set()

        async def ready(index: int) -> Ready:
            body, content = batch[index][0], await Content.load(batch[index][1])
            if content.size and body.keys() & {"input", "inputs", "input_blob"}:
                raise TypeError("a task has one standard input, but two were given")
            if content.size <= INLINE_BYTES:
                return with_input(body, content.read()), self._request(body, content)
            if content.id not in blobs:
                try:
                    blobs.add(await self.uploader.blob(content))
                except ApiError as error:
                    error.index = index
                    raise
            return {**body, "input_blob": content.id}, self._request(body, content)

        return await for_each(range(len(batch)), ready)

    def _request(self, body: dict[str, Any], input: Content | None) -> Request:
        knows_module = not isinstance(body["module_id"], IdFromServer)
        return Request(body, input.described() if input and input.size else None, knows_module)

    async def _create[T](
        self,
        ready: list[Ready],
        read: Callable[[TaskInfo], T],
        repair: Repair | None,
        group: TaskGroup | None,
        checks: Sequence[Check | None],
    ) -> list[AsyncTask[T]]:
        tasks: list[AsyncTask[T]] = []
        repeat = partial(self._repeat, repair) if repair else None
        try:
            with self.waiting.making() as connection:
                async for outcomes in self._post([body for body, _ in ready]):
                    first = len(tasks)
                    for index, outcome in enumerate(outcomes, first):
                        if "task_id" in outcome:
                            tasks.append(self.waiting.add(outcome["task_id"], read, connection))
                            tasks[-1]._request, tasks[-1]._repeat = ready[index][1], repeat
                            tasks[-1]._group = group
                            if checks and (check := checks[index]):
                                tasks[-1].hold_for(check)
                            if group is not None:
                                group.expect(tasks[-1])
                    _raise_if_refused(outcomes, first)
        except Exception:
            await self.cancel(tasks)
            raise
        return tasks

    async def post(self, bodies: list[dict[str, Any]]) -> list[dict[str, Any]]:
        """Posts submissions and returns their outcomes. Outcomes after an error may be missing."""
        return [outcome async for outcomes in self._post(bodies) for outcome in outcomes]

    async def _post(self, bodies: list[dict[str, Any]]) -> AsyncIterator[list[dict[str, Any]]]:
        """Yields the outcomes of each request, up to the first that has a refused submission."""
        bodies = await self._shared_files.shorten(bodies)
        first = 0
        for lines in batches(bodies):
            outcomes = await self._post_lines(lines)
            sent = bodies[first : first + len(lines)]
            for mend in (self._restore_blobs, self._shrink_scratch):
                if mended := await mend(sent, outcomes):
                    again = await self._post_lines([encoded(sent[place]) for place in mended])
                    for place, outcome in zip(mended, again, strict=False):
                        outcomes[place] = outcome
            yield outcomes
            if any("problem" in outcome for outcome in outcomes):
                return
            first += len(lines)

    async def _restore_blobs(self, sent: list[Json], outcomes: list[Json]) -> list[int]:
        """Uploads deleted files again, and returns the places of the submissions to repeat."""
        refused = [place for place, outcome in enumerate(outcomes) if _lacks_blob(outcome)]
        ids = {file.get("blob_id") for place in refused for file in sent[place]["files"]}
        return refused if await self.uploader.restore(ids) else []

    async def _shrink_scratch(self, sent: list[Json], outcomes: list[Json]) -> list[int]:
        return [place for place, it in enumerate(outcomes) if scratch.shrink(sent[place], it)]

    async def _post_lines(self, lines: list[bytes]) -> list[dict[str, Any]]:
        headers = {"Content-Type": "application/x-ndjson", **once()}
        content = b"".join(lines)
        for pause in (*SOON, *LATER, None):
            answer = await self.api.request(
                "POST", "/tasks/batch", content=content, headers=headers, timeout=300
            )
            outcomes = [json.loads(line) for line in answer.text.splitlines()]
            if len(outcomes) != len(lines) and not any("problem" in each for each in outcomes):
                raise MeshError(f"{len(lines)} tasks were sent, but {len(outcomes)} confirmed")
            busy = [each for each in outcomes if each.get("problem", {}).get("status") in BUSY]
            if pause is None or not busy:
                break
            await asyncio.sleep(pause)  # The idempotency key prevents duplicate tasks.
        return outcomes

    async def _finish[T](
        self, making: Coroutine[Any, Any, list[AsyncTask[T]]]
    ) -> list[AsyncTask[T]]:
        """Creates tasks. If this is interrupted, cancels them as soon as they exist."""
        made = asyncio.ensure_future(making)
        try:
            return await asyncio.shield(made)
        except asyncio.CancelledError:
            made.add_done_callback(_cancel_created)
            await asyncio.wait({made}, timeout=waiting.CANCEL_SECONDS)
            await self.waiting.cancelled()
            raise

    async def answer[T](self, task: AsyncTask[T]) -> T:
        """Waits for a task. If this is interrupted, cancels the task and waits until the
        coordinator has confirmed it."""
        try:
            return await task
        finally:
            await self.waiting.cancelled()

    async def cancel(self, tasks: Iterable[AsyncTask[Any]]) -> None:
        for task in tasks:
            task.cancel()
        await self.waiting.cancelled()


def _lacks_blob(outcome: dict[str, Any]) -> bool:
    """Returns whether a submission was refused because of a file's blob."""
    errors = outcome["problem"].get("errors", ()) if "problem" in outcome else ()
    return any(FILE_BLOB.fullmatch(error.get("pointer", "")) for error in errors)


def _raise_if_refused(outcomes: list[dict[str, Any]], first: int) -> None:
    for index, outcome in enumerate(outcomes, first):
        if "problem" in outcome:
            error = ApiError(outcome["problem"])
            error.index = index
            raise error


def _cancel_created[T](made: asyncio.Future[list[AsyncTask[T]]]) -> None:
    if not made.cancelled() and made.exception() is None:
        for task in made.result():
            task.cancel()
