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
    Awaitable,
    Callable,
    Coroutine,
    Iterable,
    Iterator,
    Sequence,
)
from copy import deepcopy
from hashlib import sha256
from pathlib import Path
from typing import Any, Generic, TypeVar
from urllib.parse import quote

from .. import interpreter
from ..base.errors import ApiError, MeshError, warn
from ..net.transport import BUSY, LATER, SOON, Api, once
from ..receipts.claims import Request
from . import waiting
from .answers import TaskInfo
from .arguments import names_a_file
from .files import listed
from .submission import INLINE_BYTES, Input, Program, batches, read_program, with_input
from .uploads.content import Content
from .uploads.shared_files import SharedFiles
from .uploads.uploader import Uploader, for_each
from .waiting import AsyncTask, Waiting

BATCH = 1000  # tasks that are submitted together
INLINE_FILE_BYTES = 4096  # per file; a submission may contain thousands
INLINE_FILES_BYTES = 8 << 20  # of all files of a submission, whose size the server limits
NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{0,63}")  # a module name
FILE_BLOB = re.compile(r"/files/\d+/blob_id")  # a JSON pointer

T = TypeVar("T")

Submitted = tuple[dict[str, Any], Input | Content]  # like Prepared; the input may have been read
Ready = tuple[dict[str, Any], Request]  # the body to send, and the client's record of it


class _IdFromServer(str):
    """The id of a module that was given by name or as text, so that only the server vouches for it.
    Another call may give the same id as the user's own, so the id's value cannot tell."""


class Stream(AsyncIterator[T], Generic[T]):
    """An iterator over items as they arrive. `groups` yields those that arrived together."""

    def __init__(self, groups: AsyncGenerator[Sequence[T], None]) -> None:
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
        self._modules: dict[bytes, asyncio.Future[str]] = {}
        self._passed_on: set[str] = set()  # ids that the user got from the server through `upload`

    async def upload_for_user(self, program: Program) -> str:
        """Like `upload`, but returns a plain string, and remembers if only the server vouches for
        it."""
        id = await self.upload(program)
        if isinstance(id, _IdFromServer):
            self._passed_on.add(id)
        return str(id)

    async def upload(self, program: Program) -> str:
        """Returns the id of a module given by id, name or content. Uploads it once per client."""
        if isinstance(program, str) and program.startswith("sha256:"):
            return _IdFromServer(program) if program in self._passed_on else program
        if isinstance(program, str) and NAME.fullmatch(program) and not Path(program).is_file():
            try:
                return await self.find(program)
            except FileNotFoundError:
                # Functions upload the package's interpreters without their names.
                if (file := interpreter.installed(program)) is None:
                    raise
                program = file
        media_type, content = read_program(program)
        name = b"" if isinstance(program, bytes) else Path(program).name.encode(errors="replace")

        async def upload() -> str:
            module = Content.of(content)
            id = str((await self._post_module(module, media_type, name))["module_id"])
            if media_type != "application/wasm":
                return _IdFromServer(id)
            if id != module.id:
                raise module.mismatch(id)
            return id

        return await self.upload_once(sha256(content).digest() + name, upload)

    async def _post_module(self, module: Content, media_type: str, file_name: bytes) -> Any:
        if file_name:
            try:
                path = f"/modules?file_name={quote(file_name)}"
                return await self.uploader.post(path, module, media_type)
            except ApiError as error:
                # The name is only for display, and servers up to release 0.3.0 refuse it.
                if "?file_name" not in error.fields:
                    raise
        return await self.uploader.post("/modules", module, media_type)

    async def find(self, name: str) -> str:
        try:
            module = await self.api.request("GET", f"/modules/{name}")
        except ApiError as error:
            if error.status != 404:
                raise
            missing = f"there is neither a file nor a module called {name!r}"
            raise FileNotFoundError(missing) from error
        return _IdFromServer(module.json()["module_id"])

    async def upload_once(self, key: bytes, upload: Callable[[], Awaitable[str]]) -> str:
        """Runs an upload once. Concurrent and later callers get the same id."""
        known = self._modules.get(key)
        if known is None or (known.done() and (known.cancelled() or known.exception())):
            known = self._modules[key] = asyncio.ensure_future(upload())
        return await asyncio.shield(known)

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

    async def submit(
        self, batch: Sequence[Submitted], read: Callable[[TaskInfo], T]
    ) -> list[AsyncTask[T]]:
        """Submits tasks in a batch. If one is refused, cancels the others and raises an ApiError
        whose `index` is its position in the batch."""
        ready = await self.with_inputs(batch)
        return await self._finish(self._create(ready, read)) if ready else []

    async def with_inputs(self, batch: Sequence[Submitted]) -> list[Ready]:
        """Adds inputs to submissions. Large inputs are uploaded, equal ones only once."""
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
        knows_module = not isinstance(body["module_id"], _IdFromServer)
        return Request(body, input.described() if input and input.size else None, knows_module)

    async def _create(
        self, ready: list[Ready], read: Callable[[TaskInfo], T]
    ) -> list[AsyncTask[T]]:
        tasks: list[AsyncTask[T]] = []
        try:
            with self.waiting.making() as connection:
                async for outcomes in self._post([body for body, _ in ready]):
                    first = len(tasks)
                    for index, outcome in enumerate(outcomes, first):
                        if "task_id" in outcome:
                            tasks.append(self.waiting.add(outcome["task_id"], read, connection))
                            tasks[-1]._request = ready[index][1]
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
            refused = [place for place, outcome in enumerate(outcomes) if _lacks_blob(outcome)]
            files = (file for place in refused for file in bodies[first + place]["files"])
            if await self.uploader.restore({file.get("blob_id") for file in files}):
                again = await self._post_lines([lines[place] for place in refused])
                for place, outcome in zip(refused, again, strict=False):
                    outcomes[place] = outcome
            yield outcomes
            if any("problem" in outcome for outcome in outcomes):
                return
            first += len(lines)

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

    async def _finish(self, making: Coroutine[Any, Any, list[AsyncTask[T]]]) -> list[AsyncTask[T]]:
        """Creates tasks. If this is interrupted, cancels them as soon as they exist."""
        made = asyncio.ensure_future(making)
        try:
            return await asyncio.shield(made)
        except asyncio.CancelledError:
            made.add_done_callback(_cancel_created)
            await asyncio.wait({made}, timeout=waiting.CANCEL_SECONDS)
            await self.waiting.cancelled()
            raise

    async def answer(self, task: AsyncTask[T]) -> T:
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


def _cancel_created(made: asyncio.Future[list[AsyncTask[T]]]) -> None:
    if not made.cancelled() and made.exception() is None:
        for task in made.result():
            task.cancel()
