# SPDX-License-Identifier: Apache-2.0
"""The mesh for programs without asyncio: the same calls, run in a background thread."""

from __future__ import annotations

import atexit
import functools
from collections.abc import Callable, Coroutine, Iterator
from types import TracebackType
from typing import Any, Concatenate, overload

from ..base.tables import Table
from ..functions.seeds import Seeds
from ..mesh import AsyncMesh
from ..models import AsyncModels
from ..receipts import Keys
from ..sets import AsyncSets, SetInfo
from ..storage import AsyncBlobs, BlobInfo
from ..tasks.answers import TaskInfo
from ..tasks.files import repeatable
from ..tasks.submission import TIME_LIMIT, Program, refuse_repair
from .executor import Executor
from .futures import Function, Task, submit_many, submit_one
from .loop import Loop

__all__ = ["Blobs", "Function", "Mesh", "Models", "Sets", "Task"]


class _Blocking[A]:
    """The blocking form of an AsyncMesh, or of a part of it such as its sets."""

    def __init__(self, loop: Loop, wrapped: A) -> None:
        self._loop = loop
        self._async = wrapped


def _blocking[A, **P, T](
    method: Callable[Concatenate[A, P], Coroutine[Any, Any, T]],
) -> Callable[Concatenate[_Blocking[A], P], T]:
    @functools.wraps(method)
    def call(self: _Blocking[A], /, *args: P.args, **options: P.kwargs) -> T:
        return self._loop.run(method(self._async, *args, **options))

    return call


def _submitting[**P, A, T](
    method: Callable[Concatenate[AsyncMesh, P], A], submit: Callable[[Loop, Callable[[], A]], T]
) -> Callable[Concatenate[Mesh, P], T]:
    @functools.wraps(method)
    def call(self: Mesh, /, *args: P.args, **options: P.kwargs) -> T:
        return submit(self._loop, lambda: method(self._async, *args, **options))

    return call


def _streaming[**P, A, T](
    method: Callable[Concatenate[AsyncMesh, P], A], iterate: Callable[[Loop, A], T]
) -> Callable[Concatenate[Mesh, P], T]:
    @functools.wraps(method)
    def call(self: Mesh, /, *args: P.args, **options: P.kwargs) -> T:
        return iterate(self._loop, method(self._async, *args, **options))

    return call


class Sets(_Blocking[AsyncSets]):
    __doc__ = AsyncSets.__doc__

    submit = _blocking(AsyncSets.submit)
    sweep = _blocking(AsyncSets.sweep)
    list: Callable[..., Table[SetInfo]] = _blocking(AsyncSets.list)
    get = _blocking(AsyncSets.get)
    summary = _blocking(AsyncSets.summary)
    wait = _blocking(AsyncSets.wait)
    cancel = _blocking(AsyncSets.cancel)
    retry = _blocking(AsyncSets.retry)
    retry_with_dependents = _blocking(AsyncSets.retry_with_dependents)
    check = _blocking(AsyncSets.check)
    cancel_check = _blocking(AsyncSets.cancel_check)
    table = _blocking(AsyncSets.table)
    delete = _blocking(AsyncSets.delete)
    delete_many = _blocking(AsyncSets.delete_many)

    def tasks(
        self, /, id: str, status: str | None = None, *, repair: bool = False
    ) -> Iterator[TaskInfo]:
        """Yields a set's tasks and their results in order, optionally filtered by status. With
        `repair`, it first waits as `wait` does, and raises RepairFailed if new doubt arises."""
        return self._loop.iterate(self._async.tasks(id, status, repair=repair))


class Blobs(_Blocking[AsyncBlobs]):
    __doc__ = AsyncBlobs.__doc__

    list: Callable[..., Table[BlobInfo]] = _blocking(AsyncBlobs.list)
    delete = _blocking(AsyncBlobs.delete)
    delete_orphaned = _blocking(AsyncBlobs.delete_orphaned)
    delete_unused = _blocking(AsyncBlobs.delete_unused)


class Models(_Blocking[AsyncModels]):
    __doc__ = AsyncModels.__doc__

    embed = _blocking(AsyncModels.embed)
    rerank = _blocking(AsyncModels.rerank)
    classify = _blocking(AsyncModels.classify)
    entities = _blocking(AsyncModels.entities)
    transcribe = _blocking(AsyncModels.transcribe)
    generate = _blocking(AsyncModels.generate)
    generate_many = _blocking(AsyncModels.generate_many)
    run = _blocking(AsyncModels.run)
    run_many = _blocking(AsyncModels.run_many)
    batch = _blocking(AsyncModels.batch)


class Mesh(_Blocking[AsyncMesh]):
    __doc__ = AsyncMesh.__doc__

    def __init__(
        self,
        server: str | None = None,
        token: str | None = None,
        *,
        ca_file: str | None = None,
        ca_fingerprint: str | None = None,
        log_key: Keys | None = None,
        python: Program | None = None,
        python_version: str | None = None,
        witnesses: Keys | None = None,
        required_witnesses: int | None = None,
        keep_trying: float = 0,
        compare: int = 0,
        compare_tolerance: float | tuple[float, float] | None = None,
    ) -> None:
        mesh = AsyncMesh(
            server,
            token,
            ca_file=ca_file,
            ca_fingerprint=ca_fingerprint,
            log_key=log_key,
            python=python,
            python_version=python_version,
            witnesses=witnesses,
            required_witnesses=required_witnesses,
            keep_trying=keep_trying,
            compare=compare,
            compare_tolerance=compare_tolerance,
        )
        super().__init__(Loop(), mesh)
        mesh.receipt_of = self.receipt
        mesh.file_of = self.file
        self.sets = Sets(self._loop, mesh.sets)
        self.blobs = Blobs(self._loop, mesh.blobs)
        self.models = Models(self._loop, mesh.models)
        atexit.register(self._cancel_maps)

    def _logged(self, path: str, query: dict[str, str]) -> dict[str, Any]:
        return self._loop.call(lambda: self._async._receipts.logged(path, query))

    @property
    def _ca_fingerprint(self) -> str:
        return self._async._api.ca_fingerprint

    def _cancel_maps(self) -> None:
        """Runs at exit. The mesh stays open, because other exit handlers may still use it."""
        waiting = self._async._work.waiting
        if waiting.needs_cleanup:
            self._loop.clean_up(waiting.cancel_maps)

    @property
    def server(self) -> str:
        """The coordinator's address."""
        return self._async.server

    def __enter__(self) -> Mesh:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self._loop.stop_after(lambda: self._async.__aexit__(kind, error, trace))
        atexit.unregister(self._cancel_maps)

    def close(self) -> None:
        """Closes the connections. Tasks keep running, except those of an unfinished `map`."""
        self.__exit__(None, None, None)

    run = _blocking(AsyncMesh.run)
    submit = _submitting(AsyncMesh.submit, submit_one)
    submit_all = _submitting(AsyncMesh.submit_all, submit_many)
    map = _streaming(AsyncMesh.map, Loop.iterate_map)
    upload = _blocking(AsyncMesh.upload)
    task = _submitting(AsyncMesh.task, submit_one)
    retry = _submitting(AsyncMesh.retry, submit_one)
    timeline = _blocking(AsyncMesh.timeline)
    retry_with_dependents = _blocking(AsyncMesh.retry_with_dependents)
    retry_suspect = _blocking(AsyncMesh.retry_suspect)
    check = _blocking(AsyncMesh.check)
    cancel_check = _blocking(AsyncMesh.cancel_check)
    tasks = _blocking(AsyncMesh.tasks)
    delete_task = _blocking(AsyncMesh.delete_task)
    delete_tasks = _blocking(AsyncMesh.delete_tasks)
    nodes = _blocking(AsyncMesh.nodes)
    receipt = _blocking(AsyncMesh.receipt)
    file = _blocking(AsyncMesh.file)
    save = _blocking(AsyncMesh.save)
    link = _blocking(AsyncMesh.link)
    events = _streaming(AsyncMesh.events, Loop.iterate)
    log = _streaming(AsyncMesh.log, Loop.iterate)
    request = _blocking(AsyncMesh.request)

    @overload
    def function[**P, T](self, function: Callable[P, T], /) -> Function[P, T]: ...

    @overload
    def function[**P, T](
        self, /, *, time_limit: int = ..., **options: Any
    ) -> Callable[[Callable[P, T]], Function[P, T]]: ...

    def function(
        self, function: Any = None, /, *, time_limit: int = TIME_LIMIT, **options: Any
    ) -> Any:
        """A decorator that runs a function on nodes: see Function. `time_limit` and `options`
        are as for `run`. With `exact=True`, results keep their tuples and dictionary keys.
        `python_version` and `compare` are as for the mesh, and `packages` names pure Python
        packages that the function imports. `returns_paths=True` spares a call that returns a
        `Path` a second run. With `stdout=True`, what a call prints is part of its verified result,
        and is written to standard output here.

        An argument that is marked with `ambient_vcp.send(path)` brings its file or folder along.
        With `out=FOLDER`, the files that a call writes are in that folder when it returns."""
        decorate = self._async.function(time_limit=time_limit, **options)
        if function is None:
            return lambda function: Function(self._loop, decorate(function))
        return Function(self._loop, decorate(function))

    def executor(
        self, /, max_workers: int | None = None, *, time_limit: int = TIME_LIMIT, **options: Any
    ) -> Executor:
        """Returns a `concurrent.futures.Executor` that runs functions on nodes. It uses the whole
        mesh, whatever `max_workers` is. The options are `seed_per_call` and those of `function`.
        A function that is already decorated keeps its own options."""
        if max_workers is not None and max_workers <= 0:
            raise ValueError("max_workers must be greater than 0")
        refuse_repair(options)
        for name in ("mp_context", "max_tasks_per_child"):  # Every call has a new worker.
            options.pop(name, None)
        if options.get("initializer") is None:  # Wrappers pass on the defaults of both options.
            options.pop("initargs", None)
        seeds = Seeds(options)
        options["compare"] = self._async._environments.comparer.overridden_by(options)
        if options.get("files") is not None:
            options["files"] = repeatable(options["files"])

        def remote(function: Any) -> Function[Any, Any]:
            if not isinstance(function, Function):
                return self.function(time_limit=time_limit, **options)(function)
            if function._loop is not self._loop:
                raise ValueError("the function belongs to another mesh; pass its __wrapped__")
            return function

        return Executor(self._loop, self._async._work, remote, seeds)
