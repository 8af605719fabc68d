# SPDX-License-Identifier: Apache-2.0
"""Uploads programs, submits tasks and collects their answers."""

from __future__ import annotations

import asyncio
import json
import re
from base64 import b64encode
from collections import deque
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
from itertools import islice
from pathlib import Path
from typing import Any, Generic, TypeVar

from . import interpreter, waiting
from .answers import TaskInfo
from .arguments import names_a_file
from .checks.basics import described, digest
from .claims import Request
from .errors import ApiError, MeshError, warn
from .files import listed
from .progress import Progress
from .submission import (
    INLINE_BYTES,
    Input,
    Prepared,
    Program,
    batches,
    read_input,
    read_program,
    with_input,
)
from .transport import BUSY, LATER, SOON, Api, once
from .waiting import AsyncTask, Waiting

BATCH = 1000  # tasks that are submitted together
AHEAD = 10_000  # maximum number of submitted tasks whose answers have not been consumed
UPLOADS = 8  # maximum number of concurrent uploads
INLINE_FILE_BYTES = 4096  # per file; a submission may contain thousands
LARGE_BYTES = 1 << 20  # Larger files are uploaded only if the coordinator lacks them.
BYTES = "application/octet-stream"
NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{0,63}")  # a module name

T = TypeVar("T")

Ready = tuple[dict[str, Any], Request]  # the body to send, and the client's record of it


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

    def __init__(self, api: Api, python: Program | None) -> None:
        self.waiting = Waiting(api)
        self._api = api
        self._python = python
        self._modules: dict[bytes, asyncio.Future[str]] = {}
        self._named_by_server: set[str] = set()  # ids of modules whose bytes were not hashed here

    async def upload(self, program: Program) -> str:
        """Returns the id of a module given by id, name or content. Uploads it once per client."""
        if isinstance(program, str) and program.startswith("sha256:"):
            return program
        if isinstance(program, str) and NAME.fullmatch(program) and not Path(program).is_file():
            return await self._find(program)
        media_type, content = read_program(program)

        async def upload() -> str:
            id = str((await self._upload("/modules", content, media_type))["module_id"])
            if media_type == "application/wasm":
                return _checked(id, content)
            self._named_by_server.add(id)
            return id

        return await self._once(sha256(content).digest(), upload)

    async def _find(self, name: str) -> str:
        try:
            module = await self._api.request("GET", f"/modules/{name}")
        except ApiError as error:
            if error.status != 404:
                raise
            missing = f"there is neither a file nor a module called {name!r}"
            raise FileNotFoundError(missing) from error
        id = str(module.json()["module_id"])
        self._named_by_server.add(id)
        return id

    async def interpreter(self) -> str:
        """Returns the module that runs functions. Uploads it if the coordinator does not have
        it."""
        if self._python is not None:
            return await self.upload(self._python)
        id = f"sha256:{interpreter.SHA256}"

        async def upload() -> str:
            # An administrator also sees the modules of other owners, but cannot run them.
            if await self._exists(f"/modules/{id}", own="true"):
                return id
            return await self.upload(interpreter.read())

        return await self._once(b"interpreter", upload)

    async def _once(self, key: bytes, upload: Callable[[], Coroutine[Any, Any, str]]) -> str:
        """Runs an upload once. Concurrent and later callers get the same id."""
        known = self._modules.get(key)
        if known is None or (known.done() and (known.cancelled() or known.exception())):
            known = self._modules[key] = asyncio.ensure_future(upload())
        return await asyncio.shield(known)

    async def _upload(self, path: str, content: bytes, media_type: str) -> Any:
        headers = {"Content-Type": media_type}
        answer = await self._api.request(
            "POST", path, content=content, headers=headers, timeout=300
        )
        return answer.json()

    async def _with_input(self, body: dict[str, Any], content: bytes) -> dict[str, Any]:
        if content and body.keys() & {"input", "inputs", "input_blob"}:
            raise TypeError("a task has one standard input, but two were given")
        if len(content) <= INLINE_BYTES:
            return with_input(body, content)
        blob = await self._upload("/blobs", content, BYTES)
        return {**body, "input_blob": _checked(blob["blob_id"], content)}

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
        free = asyncio.Semaphore(UPLOADS)

        async def ready(file: tuple[str, Input] | dict[str, Any]) -> dict[str, Any]:
            if isinstance(file, dict):
                return {**file}
            async with free:
                path, content = file[0], read_input(file[1])
                if len(content) <= INLINE_FILE_BYTES:
                    return {"path": path, "base64": b64encode(content).decode()}
                return {"path": path, "blob_id": await self._blob(content)}

        files = await asyncio.gather(*(ready(file) for file in listed(options["files"])))
        return {**options, "files": files}

    async def _blob(self, content: bytes) -> str:
        id = digest(content)
        path = f"/blobs/{id}"

        async def upload() -> str:
            if len(content) >= LARGE_BYTES and await self._exists(path, renew="true"):
                return id
            return _checked((await self._upload("/blobs", content, BYTES))["blob_id"], content)

        key = b"blob" + id.encode()
        known = self._modules.get(key)
        # The blob may have been deleted since this client uploaded it. If it still exists, renewing
        # it keeps it from being deleted as orphaned before the submission arrives.
        is_gone = known and known.done() and not await self._exists(path, renew="true")
        if is_gone and self._modules.get(key) is known:
            del self._modules[key]
        return await self._once(key, upload)

    async def _exists(self, path: str, **query: str) -> bool:
        try:
            await self._api.request("GET", path, params=query)
        except ApiError as error:
            if error.status != 404:
                raise
            return False
        return True

    async def submit(
        self, batch: list[Prepared], read: Callable[[TaskInfo], T]
    ) -> list[AsyncTask[T]]:
        """Submits tasks in a batch."""
        ready = await self.with_inputs(batch)
        return await self._finish(self._create(ready, read)) if ready else []

    async def with_inputs(self, batch: list[Prepared]) -> list[Ready]:
        """Adds inputs to submissions, uploading large ones."""
        free = asyncio.Semaphore(UPLOADS)

        def request(body: dict[str, Any], content: bytes) -> Request:
            knows_module = body["module_id"] not in self._named_by_server
            return Request(body, described(content) if content else None, knows_module)

        async def ready(body: dict[str, Any], input: Input) -> Ready:
            async with free:
                content = read_input(input)
                return await self._with_input(body, content), request(body, content)

        if all(input is None for _, input in batch):
            return [(body, request(body, b"")) for body, _ in batch]
        if name := next((input for _, input in batch if names_a_file(input)), None):
            warn(f"the input is the text {name!r}; use Path({name!r}) for that file")
        return list(await asyncio.gather(*(ready(*each) for each in batch)))

    async def _create(
        self, ready: list[Ready], read: Callable[[TaskInfo], T]
    ) -> list[AsyncTask[T]]:
        tasks = []
        requests = (request for _, request in ready)
        try:
            for lines in batches(body for body, _ in ready):
                with self.waiting.making() as connection:
                    outcomes = await self._post_lines(lines)
                    for outcome, request in zip(outcomes, requests, strict=False):
                        if "task_id" in outcome:
                            tasks.append(self.waiting.add(outcome["task_id"], read, connection))
                            tasks[-1]._request = request
                for outcome in outcomes:
                    if "problem" in outcome:
                        raise ApiError(outcome["problem"])
        except Exception:
            await self.cancel(tasks)
            raise
        return tasks

    async def post(self, bodies: list[dict[str, Any]]) -> list[dict[str, Any]]:
        """Posts submissions and returns their outcomes. Outcomes after an error may be missing."""
        outcomes: list[dict[str, Any]] = []
        for lines in batches(bodies):
            outcomes += await self._post_lines(lines)
            if any("problem" in outcome for outcome in outcomes):
                break
        return outcomes

    async def _post_lines(self, lines: list[bytes]) -> list[dict[str, Any]]:
        headers = {"Content-Type": "application/x-ndjson", **once()}
        content = b"".join(lines)
        for pause in (*SOON, *LATER, None):
            answer = await self._api.request(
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

    def answers(
        self,
        prepare: Callable[[], Awaitable[Iterator[Prepared]]],
        read: Callable[[TaskInfo], T],
        total: int | None,
        progress: bool | None,
    ) -> Stream[T]:
        """Submits tasks and yields their answers in order, in groups as they become available."""
        return Stream(self._answers(prepare, read, Progress(total, progress)))

    async def _answers(
        self,
        prepare: Callable[[], Awaitable[Iterator[Prepared]]],
        read: Callable[[TaskInfo], T],
        progress: Progress,
    ) -> AsyncGenerator[Sequence[T], None]:
        tasks: deque[AsyncTask[T]] = deque()
        more = True

        def cancel_rest() -> None:
            progress.close()
            for task in tasks:
                task.cancel()

        def raise_if_cancelled() -> None:
            if cancel_rest not in self.waiting.open_maps:
                raise MeshError("the map was cancelled: its mesh was closed or the program ended")

        self.waiting.open_maps.add(cancel_rest)
        try:
            bodies = await prepare()
            while more or tasks:
                while more and len(tasks) < AHEAD:
                    raise_if_cancelled()
                    batch = list(islice(bodies, BATCH))
                    more = len(batch) == BATCH
                    for task in await self.submit(batch, read):
                        task.add_done_callback(progress.count)
                        tasks.append(task)
                if tasks:
                    await asyncio.wait({tasks[0]})
                ready: list[T] = []
                while tasks and _succeeded(tasks[0]):
                    ready.append(tasks.popleft().result())
                if ready:
                    yield ready
                elif tasks:
                    raise_if_cancelled()
                    tasks.popleft().result()  # raises
        finally:
            self.waiting.open_maps.discard(cancel_rest)
            cancel_rest()
            await self.waiting.cancelled()


def _checked(id: str, content: bytes) -> str:
    """Returns the id that the server gave to an upload, which must be its hash."""
    if id != digest(content):
        raise MeshError(f"an upload was stored as {id}, which is not its hash")
    return id


def _succeeded(future: asyncio.Future[Any]) -> bool:
    return future.done() and not future.cancelled() and future.exception() is None


def _cancel_created(made: asyncio.Future[list[AsyncTask[T]]]) -> None:
    if _succeeded(made):
        for task in made.result():
            task.cancel()
