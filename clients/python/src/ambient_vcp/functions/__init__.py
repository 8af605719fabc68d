# SPDX-License-Identifier: Apache-2.0
"""Runs plain Python functions on the mesh."""

from __future__ import annotations

import functools
import re
import weakref
from collections.abc import AsyncIterable, Callable, Iterable, Iterator, Mapping
from types import CodeType, FunctionType
from typing import Any, Generic, ParamSpec, TypeVar

from .. import guest
from ..base.errors import warn
from ..calls.runtime import arguments, preamble
from ..many.copies import with_copy_group
from ..many.maps import Map, Plan, Prepare, take_return_exceptions
from ..tasks.answers import Answer, TaskInfo
from ..tasks.arguments import side_by_side, warn_of_replicates
from ..tasks.files import repeatable
from ..tasks.submission import Prepared, submission
from ..tasks.waiting import AsyncTask
from .definition import Call, Definition
from .environment import Environment, Environments

# Matches the last log line if serialization changed the result. The log is untrusted.
CHANGES = re.compile(re.escape(guest.CHANGED) + r"([\w ,]{1,1000})\n\Z")

# An executor decorates its function again for every call.
_CHECKED: weakref.WeakSet[FunctionType] = weakref.WeakSet()

P = ParamSpec("P")
T = TypeVar("T")


class AsyncFunction(Generic[P, T]):
    """The asyncio version of Function."""

    def __init__(
        self, envs: Environments, function: Callable[P, T], time_limit: int, options: dict[str, Any]
    ) -> None:
        if not callable(function):
            raise TypeError(f"mesh.function needs a function, not a {type(function).__name__}")
        functools.update_wrapper(self, function)
        self._function = function
        self._time_limit = time_limit
        self._options = {**options}
        self._exact = bool(self._options.pop("exact", False))
        self._packages = self._options.pop("packages", None) or ()
        files = options.get("files")
        self._options["files"] = [] if files is None else repeatable(files)
        self._envs = envs
        self._work = envs.work
        if isinstance(function, FunctionType) and function not in _CHECKED:
            self._define()  # Refuses the function early, if possible.
            _CHECKED.add(function)

    async def __call__(self, *args: P.args, **options: P.kwargs) -> T:
        return await self._work.answer(await self.submit(*args, **options))

    async def submit(self, *args: P.args, **options: P.kwargs) -> AsyncTask[T]:
        """Calls the function without waiting for its result."""
        calls = Calls(self, options, is_shared=False)
        await calls.start()
        [task] = await calls.submit([calls.prepare(args)])
        return task

    def map(
        self, *each: Iterable[Any] | AsyncIterable[Any], progress: bool | None = None, **same: Any
    ) -> Map[T]:
        """Calls the function for each item, like the built-in `map`. `same` are keyword
        arguments for all calls. `progress` and `return_exceptions` are as for `Mesh.map`."""
        if not each:
            raise TypeError("map needs at least one iterable")
        if progress is not None and isinstance(self._function, FunctionType):
            _warn_of_progress(self._function.__code__, len(each))
        return_exceptions = take_return_exceptions(self._function, len(each), same)
        calls = Calls(self, same, is_shared=True)

        def rows(*columns: Iterable[Any]) -> Iterator[tuple[Any, ...]]:
            named = {f"iterable {i + 1}": one for i, one in enumerate(columns)}
            return warn_of_replicates(side_by_side(named), self._options)

        async def preparer() -> Prepare:
            await calls.start()
            return calls.prepare

        plan = Plan(each, rows, preparer, calls.result, progress, return_exceptions, calls.finish)
        return Map(self._work, plan)

    def _define(self) -> Definition:
        paths = (it["path"] if isinstance(it, dict) else it[0] for it in self._options["files"])
        modules = {str(path).partition("/")[0].removesuffix(".py") for path in paths}
        return Definition(
            self._function, self._exact, self._packages, modules, self._envs.generators
        )


def _warn_of_progress(code: CodeType, positional: int) -> None:
    if "progress" in code.co_varnames[positional : code.co_argcount + code.co_kwonlyargcount]:
        warn(f"map takes `progress` for its progress bar, so {code.co_name} does not get it")


class Calls:
    """The calls of one `submit` or `map`. They share the function's variables and the keyword
    arguments as these are when this object is created."""

    def __init__(
        self, function: AsyncFunction[Any, Any], keywords: Mapping[str, Any], *, is_shared: bool
    ) -> None:
        self._function = function
        self._options = with_copy_group(function._options)
        self._definition = function._define()
        self._definition.bind(keywords, is_shared=is_shared)
        self._submissions: dict[frozenset[str], tuple[Environment, dict[str, Any]]] = {}

    async def start(self) -> None:
        """Decides how the shared parts travel. This must precede `prepare`."""
        function = self._function
        files = self._definition.files
        uses_files = (
            function._options["files"]
            or function._packages
            or await function._envs.delivery.uses_files(len(files[guest.DEFINITION]))
        )
        self._files, self._preamble = (files, b"") if uses_files else ({}, preamble(files))

    def prepare(self, args: tuple[Any, ...]) -> tuple[Call, bytes]:
        call = self._definition.call(args)
        return call, self._preamble + call.input

    async def finish(self, batch: Iterable[tuple[Call, Any]]) -> list[Prepared]:
        """Turns calls into submissions. An argument can need another interpreter than the rest."""
        prepared = []
        for call, content in list(batch):
            if call.imports not in self._submissions:
                self._submissions[call.imports] = await self._submission(call)
            found, body = self._submissions[call.imports]
            self._definition.check(call, found.provides)
            prepared.append((body, content))
        return prepared

    async def submit(self, batch: Iterable[tuple[Call, bytes]]) -> list[AsyncTask[Any]]:
        """Submits prepared calls together."""
        return await self._function._work.submit(await self.finish(batch), self.result)

    async def _submission(self, call: Call) -> tuple[Environment, dict[str, Any]]:
        function = self._function
        work, options = function._work, self._options
        needs = options.get("requirements") or {}
        found = await function._envs.prepare(function._packages, call.imports, needs)
        self._definition.check(call, found.provides)
        files = [*options["files"], *self._files.items()]
        terms = await work.with_files(found.added_to({**options, "files": files}))
        argv = arguments(found.path, found.installers, has_preamble=bool(self._preamble))
        return found, submission(found.module, None, argv, function._time_limit, terms)

    def result(self, task: TaskInfo) -> Any:
        if changes := CHANGES.search(task.shown_log):
            would_help = not self._function._exact and "arrives as" in changes[1]
            hint = "; @mesh.function(exact=True) keeps tuples and keys" if would_help else ""
            warn(f"the result of {self._definition.name} contains {changes[1]}{hint}")
        return self._definition.result(Answer.read(task).bytes)
