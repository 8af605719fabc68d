# SPDX-License-Identifier: Apache-2.0
"""The mesh for programs without asyncio: the same calls, run in a background thread."""

from __future__ import annotations

import asyncio
import atexit
import concurrent.futures
import functools
import threading
from collections.abc import Callable, Coroutine, Iterable, Iterator
from types import TracebackType
from typing import Any, Concatenate, Generic, ParamSpec, TypeVar, overload

from .answers import Answer, TaskInfo
from .calls.definition import Call
from .files import repeatable
from .functions import Calls
from .loop import Loop, pass_on
from .many.executor import Executor
from .many.maps import Map
from .mesh import AsyncMesh
from .models import AsyncModels
from .receipts import Keys, Receipt
from .sets import AsyncSets, SetInfo
from .storage import AsyncBlobs, BlobInfo
from .submission import Program
from .tables import Table
from .waiting import AsyncTask
from .work import Stream

A = TypeVar("A")
P = ParamSpec("P")
T = TypeVar("T")


class Task(concurrent.futures.Future[T]):
    """A submitted task, as a future that works with `concurrent.futures.wait` and `as_completed`.

    `result()` raises TaskFailed if the task fails. Callbacks run one after another in a thread of
    the mesh, and may use the mesh.
    """

    def __init__(self, loop: Loop, task: AsyncTask[T]) -> None:
        super().__init__()
        self.id = task.id
        self._loop = loop
        self._task = task
        self._has_callbacks = False
        self._cancellers: list[None] = []  # an entry for each call of `cancel` in progress
        self._settling = threading.Lock()  # The thread that settles this future never releases it.
        task.add_done_callback(self._ended)

    def _ended(self, task: asyncio.Future[T]) -> None:
        """Chooses the thread that settles this future, and thereby runs its callbacks."""
        if task.cancelled() and self._cancellers:
            return  # As with any future, the callbacks have run when `cancel` returns.
        if self._has_callbacks:
            self._loop.callbacks.add(self._settle)
        else:
            self._settle()

    def _settle(self) -> None:
        if self._task.cancelled():
            super().cancel()
        if self._settling.acquire(blocking=False):
            pass_on(self._task, self)

    def add_done_callback(self, fn: Callable[[concurrent.futures.Future[T]], object]) -> None:
        def call(task: concurrent.futures.Future[T]) -> None:
            if self._loop.is_current:  # The task ended while this callback was being added.
                self._loop.callbacks.add(lambda: fn(task))
            else:
                fn(task)

        if not self.done():
            self._loop.callbacks.start()
            self._has_callbacks = True
        super().add_done_callback(call)

    def result(self, timeout: float | None = None) -> T:
        return super().result(self._prepare_to_wait(timeout))

    def exception(self, timeout: float | None = None) -> BaseException | None:
        return super().exception(self._prepare_to_wait(timeout))

    def _prepare_to_wait(self, timeout: float | None) -> float | None:
        """Makes sure that a wait can end, and returns how much of the timeout is left."""
        if self.done():
            return timeout
        self._loop.check_can_wait()
        if not self._loop.callbacks.is_current:
            return timeout
        # This is the thread that may have to settle the future.
        if not self._loop.call(lambda: asyncio.wait({self._task}, timeout=timeout))[0]:
            return 0
        self._settle()
        return None

    def info(self) -> TaskInfo:
        """Returns the task's current state."""
        return self._loop.run(self._task.info())

    def cancel(self) -> bool:
        """Cancels the task, even if it is running. Returns whether it is cancelled now, which is
        False if it had already completed or failed."""
        if self.done():
            return self.cancelled()
        self._cancellers.append(None)
        try:
            self._loop.call(self._task.stop)
        finally:
            self._cancellers.pop()
            if self._task.cancelled():
                self._settle()
        return self.cancelled()

    def __repr__(self) -> str:
        return f"<task {self.id}>"

    def _repr_html_(self) -> str:
        return self.info()._repr_html_()


def _submit(loop: Loop, submit: Callable[[], Coroutine[Any, Any, AsyncTask[T]]]) -> Task[T]:
    """Submits a task and returns a future for it."""

    async def made() -> Task[T]:
        return Task(loop, await submit())

    return loop.run(made())


def _submit_all(
    loop: Loop, submit: Callable[[], Coroutine[Any, Any, list[AsyncTask[T]]]]
) -> list[Task[T]]:
    async def made() -> list[Task[T]]:
        return [Task(loop, task) for task in await submit()]

    return loop.run(made())


def _blocking(
    method: Callable[Concatenate[AsyncMesh, P], Coroutine[Any, Any, T]],
) -> Callable[Concatenate[Mesh, P], T]:
    @functools.wraps(method)
    def call(self: Mesh, /, *args: P.args, **options: P.kwargs) -> T:
        return self._loop.run(method(self._mesh, *args, **options))

    return call


def _submitting(
    method: Callable[Concatenate[AsyncMesh, P], Coroutine[Any, Any, AsyncTask[T]]],
) -> Callable[Concatenate[Mesh, P], Task[T]]:
    @functools.wraps(method)
    def call(self: Mesh, /, *args: P.args, **options: P.kwargs) -> Task[T]:
        return _submit(self._loop, lambda: method(self._mesh, *args, **options))

    return call


def _submitting_all(
    method: Callable[Concatenate[AsyncMesh, P], Coroutine[Any, Any, list[AsyncTask[T]]]],
) -> Callable[Concatenate[Mesh, P], list[Task[T]]]:
    @functools.wraps(method)
    def call(self: Mesh, /, *args: P.args, **options: P.kwargs) -> list[Task[T]]:
        return _submit_all(self._loop, lambda: method(self._mesh, *args, **options))

    return call


def _mapping(
    method: Callable[Concatenate[AsyncMesh, P], Map[T]],
) -> Callable[Concatenate[Mesh, P], Iterator[T]]:
    @functools.wraps(method)
    def call(self: Mesh, /, *args: P.args, **options: P.kwargs) -> Iterator[T]:
        return method(self._mesh, *args, **options).blocking(self._loop)

    return call


def _streaming(
    method: Callable[Concatenate[AsyncMesh, P], Stream[T]],
) -> Callable[Concatenate[Mesh, P], Iterator[T]]:
    @functools.wraps(method)
    def call(self: Mesh, /, *args: P.args, **options: P.kwargs) -> Iterator[T]:
        return self._loop.iterate(method(self._mesh, *args, **options))

    return call


class _Part(Generic[A]):
    """The blocking form of a part of AsyncMesh, such as its sets."""

    _loop: Loop
    _part: A


def _of_part(
    method: Callable[Concatenate[A, P], Coroutine[Any, Any, T]],
) -> Callable[Concatenate[_Part[A], P], T]:
    @functools.wraps(method)
    def call(self: _Part[A], /, *args: P.args, **options: P.kwargs) -> T:
        return self._loop.run(method(self._part, *args, **options))

    return call


class Sets(_Part[AsyncSets]):
    __doc__ = AsyncSets.__doc__

    def __init__(self, loop: Loop, sets: AsyncSets) -> None:
        self._loop = loop
        self._part = sets

    submit = _of_part(AsyncSets.submit)
    sweep = _of_part(AsyncSets.sweep)
    list: Callable[..., Table[SetInfo]] = _of_part(AsyncSets.list)
    get = _of_part(AsyncSets.get)
    wait = _of_part(AsyncSets.wait)
    cancel = _of_part(AsyncSets.cancel)
    retry = _of_part(AsyncSets.retry)
    retry_with_dependents = _of_part(AsyncSets.retry_with_dependents)
    table = _of_part(AsyncSets.table)
    delete = _of_part(AsyncSets.delete)
    delete_many = _of_part(AsyncSets.delete_many)

    def tasks(self, /, id: str, status: str | None = None) -> Iterator[TaskInfo]:
        """Yields a set's tasks and their results in order, optionally filtered by status."""
        return self._loop.iterate(self._part.tasks(id, status))


class Blobs(_Part[AsyncBlobs]):
    __doc__ = AsyncBlobs.__doc__

    def __init__(self, loop: Loop, blobs: AsyncBlobs) -> None:
        self._loop = loop
        self._part = blobs

    list: Callable[..., Table[BlobInfo]] = _of_part(AsyncBlobs.list)
    delete = _of_part(AsyncBlobs.delete)
    delete_orphaned = _of_part(AsyncBlobs.delete_orphaned)
    delete_unused = _of_part(AsyncBlobs.delete_unused)


class Models(_Part[AsyncModels]):
    __doc__ = AsyncModels.__doc__

    def __init__(self, loop: Loop, models: AsyncModels) -> None:
        self._loop = loop
        self._part = models

    embed = _of_part(AsyncModels.embed)
    classify = _of_part(AsyncModels.classify)
    generate = _of_part(AsyncModels.generate)


class Mesh:
    __doc__ = AsyncMesh.__doc__

    _loop: Loop
    _mesh: AsyncMesh

    def __init__(
        self,
        server: str | None = None,
        token: str | None = None,
        *,
        ca_file: str | None = None,
        ca_fingerprint: str | None = None,
        log_key: Keys | None = None,
        python: Program | None = None,
        witnesses: Keys | None = None,
        required_witnesses: int | None = None,
    ) -> None:
        self._mesh = AsyncMesh(
            server,
            token,
            ca_file=ca_file,
            ca_fingerprint=ca_fingerprint,
            log_key=log_key,
            python=python,
            witnesses=witnesses,
            required_witnesses=required_witnesses,
        )
        self._loop = Loop()
        self._mesh.receipt_of = self.receipt
        self._mesh.file_of = self.file
        self.sets = Sets(self._loop, self._mesh.sets)
        self.blobs = Blobs(self._loop, self._mesh.blobs)
        self.models = Models(self._loop, self._mesh.models)
        atexit.register(self._cancel_maps)

    def _logged(self, path: str, query: dict[str, str]) -> dict[str, Any]:
        return self._loop.call(lambda: self._mesh._receipts.logged(path, query))

    def _cancel_maps(self) -> None:
        """Runs at exit. The mesh stays open, because other exit handlers may still use it."""
        waiting = self._mesh._work.waiting
        if waiting.needs_cleanup:
            self._loop.clean_up(waiting.cancel_maps)

    @property
    def server(self) -> str:
        """The coordinator's address."""
        return self._mesh.server

    def __enter__(self) -> Mesh:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self._loop.stop_after(lambda: self._mesh.__aexit__(kind, error, trace))
        atexit.unregister(self._cancel_maps)

    def close(self) -> None:
        """Closes the connections. Tasks keep running, except those of an unfinished `map`."""
        self.__exit__(None, None, None)

    run = _blocking(AsyncMesh.run)
    submit = _submitting(AsyncMesh.submit)
    submit_all = _submitting_all(AsyncMesh.submit_all)
    map = _mapping(AsyncMesh.map)
    upload = _blocking(AsyncMesh.upload)
    task = _submitting(AsyncMesh.task)
    retry = _submitting(AsyncMesh.retry)
    retry_with_dependents = _blocking(AsyncMesh.retry_with_dependents)
    retry_suspect = _blocking(AsyncMesh.retry_suspect)
    tasks = _blocking(AsyncMesh.tasks)
    delete_task = _blocking(AsyncMesh.delete_task)
    delete_tasks = _blocking(AsyncMesh.delete_tasks)
    nodes = _blocking(AsyncMesh.nodes)
    file = _blocking(AsyncMesh.file)
    save = _blocking(AsyncMesh.save)
    link = _blocking(AsyncMesh.link)
    events = _streaming(AsyncMesh.events)
    log = _streaming(AsyncMesh.log)
    request = _blocking(AsyncMesh.request)

    def receipt(self, /, answer: Answer | Task[Any] | TaskInfo | str) -> Receipt:
        """Returns the receipt of an answer or a task, such as a function call. Also fetches the
        receipts that it depends on, and waits a limited time for the required witnesses."""
        own = answer._task if isinstance(answer, Task) else answer
        return self._loop.run(self._mesh.receipt(own))

    @overload
    def function(self, function: Callable[P, T], /) -> Function[P, T]: ...

    @overload
    def function(
        self, /, *, time_limit: int = ..., **options: Any
    ) -> Callable[[Callable[P, T]], Function[P, T]]: ...

    def function(self, function: Any = None, /, *, time_limit: int = 3600, **options: Any) -> Any:
        """A decorator that runs a function on nodes: see Function. `time_limit` and `options`
        are as for `run`. With `exact=True`, results keep their tuples and dictionary keys."""
        if function is None:
            return lambda function: Function(self, function, time_limit, options)
        return Function(self, function, time_limit, options)

    def executor(self, /, *, time_limit: int = 3600, **options: Any) -> Executor:
        """Returns a `concurrent.futures.Executor` that runs functions on nodes. The options are as
        for `function`. A function that is already decorated keeps its own options."""
        if options.get("files") is not None:
            options["files"] = repeatable(options["files"])

        def remote(function: Any) -> Function[Any, Any]:
            if not isinstance(function, Function):
                return Function(self, function, time_limit, options)
            if function._loop is not self._loop:
                raise ValueError("the function belongs to another mesh; pass its __wrapped__")
            return function

        return Executor(self, remote)


class Function(Generic[P, T]):
    """A function whose calls run on nodes, in CPython for WASI.

    The function is sent as source code, with the helpers, classes and constants that it uses.
    Printed output goes to the log, and exceptions become TaskFailed. `__wrapped__` is the original
    function.
    """

    def __init__(
        self, mesh: Mesh, function: Callable[P, T], time_limit: int, options: dict[str, Any]
    ) -> None:
        functools.update_wrapper(self, function)  # This copies attributes, so it comes first.
        self._loop = mesh._loop
        self._function = mesh._mesh.function(time_limit=time_limit, **options)(function)

    def __call__(self, *args: P.args, **options: P.kwargs) -> T:
        return self._loop.run(self._function(*args, **options))

    def submit(self, *args: P.args, **options: P.kwargs) -> Task[T]:
        """Calls the function without waiting for its result."""
        return _submit(self._loop, lambda: self._function.submit(*args, **options))

    def _start_calls(self) -> Calls:
        calls = Calls(self._function, {}, is_shared=True)
        self._loop.call(calls.start)
        return calls

    def _submit_all(self, calls: Calls, batch: Iterable[tuple[Call, bytes]]) -> list[Task[T]]:
        return _submit_all(self._loop, lambda: calls.submit(batch))

    def map(self, *each: Iterable[Any], progress: bool | None = None, **same: Any) -> Iterator[T]:
        """Calls the function for each item, like the built-in `map`. `same` are keyword
        arguments for all calls. `progress` and `return_exceptions` are as for `Mesh.map`."""
        return self._function.map(*each, progress=progress, **same).blocking(self._loop)
