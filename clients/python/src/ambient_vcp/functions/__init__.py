# SPDX-License-Identifier: Apache-2.0
"""Runs plain Python functions on the mesh."""

from __future__ import annotations

import functools
from collections.abc import AsyncIterable, Callable, Iterable, Iterator, Mapping
from types import CodeType, FunctionType
from typing import Any

from ..base.errors import warn
from ..many.maps import Map, Plan, Prepare, accepts, take_return_exceptions
from ..tasks.arguments import side_by_side, warn_of_replicates
from ..tasks.submission import refuse_repair
from ..tasks.task_group import TaskGroup
from ..tasks.waiting import AsyncTask
from .calls import Calls
from .environment import Environments
from .remote import Remote


class AsyncFunction[**P, T]:
    """The asyncio version of Function."""

    def __init__(
        self, envs: Environments, function: Callable[P, T], time_limit: int, options: dict[str, Any]
    ) -> None:
        functools.update_wrapper(self, function)  # It copies attributes, so it is first.
        self._remote = Remote(envs, function, time_limit, options)
        self._work = envs.work

    async def __call__(self, *args: P.args, **options: P.kwargs) -> T:
        return await self._work.answer(await self.submit(*args, **options))

    async def submit(self, *args: P.args, **options: P.kwargs) -> AsyncTask[T]:
        """Calls the function without waiting for its result."""
        return await self._submit(args, options, None)

    async def _submit(
        self,
        args: tuple[Any, ...],
        keywords: Mapping[str, Any],
        group: TaskGroup | None,
        seed: int | None = None,
    ) -> AsyncTask[T]:
        calls = Calls(self._remote, keywords, is_shared=False)
        calls.group = group
        await calls.start()
        [task] = await calls.submit([calls.prepare(args, seed=seed)])
        return task

    async def task(self, task_id: str, /, *args: Any, **options: Any) -> AsyncTask[T]:
        """Returns an earlier call of this function by its task's id, also in another process.
        If its result has classes that only its arguments brought, pass such arguments too."""
        calls = Calls(self._remote, options, is_shared=False)
        calls.definition.call(args)  # This finds the classes that the result may have.
        return await self._work.waiting.find(task_id.strip(), calls.result)

    def map(
        self, *each: Iterable[Any] | AsyncIterable[Any], progress: bool | None = None, **same: Any
    ) -> Map[T]:
        """Calls the function for each item, like the built-in `map`. `same` are keyword
        arguments for all calls. `progress` and `return_exceptions` are as for `Mesh.map`."""
        if not each:
            raise TypeError("map needs at least one iterable")
        function = self._remote.function
        if progress is not None and isinstance(function, FunctionType):
            _warn_of_progress(function.__code__, len(each))
        if "repair" in same and not accepts(function, len(each), "repair"):
            refuse_repair(same)
        return_exceptions = take_return_exceptions(function, len(each), same)
        calls = Calls(self._remote, same, is_shared=True)

        def rows(*columns: Iterable[Any]) -> Iterator[tuple[Any, ...]]:
            named = {f"iterable {i + 1}": one for i, one in enumerate(columns)}
            return warn_of_replicates(side_by_side(named), self._remote.options)

        async def preparer() -> Prepare:
            await calls.start()
            return calls.prepare

        hooks = calls.finish, calls.repair
        plan = Plan(each, rows, preparer, calls.result, progress, return_exceptions, *hooks)
        return Map(self._work, plan)


def _warn_of_progress(code: CodeType, positional: int) -> None:
    if "progress" in code.co_varnames[positional : code.co_argcount + code.co_kwonlyargcount]:
        warn(f"map takes `progress` for its progress bar, so {code.co_name} does not get it")
