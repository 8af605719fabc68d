# SPDX-License-Identifier: Apache-2.0
"""Runs plain Python functions on the mesh."""

from __future__ import annotations

import ast
import functools
import re
import sys
from collections.abc import AsyncIterable, Callable, Iterable, Iterator
from pathlib import Path
from types import CodeType, FunctionType
from typing import Any, Generic, ParamSpec, TypeVar

from . import guest
from .answers import Answer, TaskInfo
from .arguments import side_by_side, warn_of_replicates
from .calls.environment import environment
from .errors import warn
from .files import repeatable
from .function_names import Globals, Usage
from .function_source import Source, refusal
from .many.maps import Map, Plan, Prepare, take_return_exceptions
from .submission import Prepared, submission
from .waiting import AsyncTask
from .work import Work

# The interpreter's command-line arguments.
ARGUMENTS = ("-c", Path(guest.__file__).read_text(encoding="utf-8"))

# Matches the last log line if serialization changed the result. The log is untrusted.
CHANGES = re.compile(re.escape(guest.CHANGED) + r"([\w ,]{1,1000})\n\Z")

P = ParamSpec("P")
T = TypeVar("T")


class AsyncFunction(Generic[P, T]):
    """The asyncio version of Function."""

    def __init__(
        self, work: Work, function: Callable[P, T], time_limit: int, options: dict[str, Any]
    ) -> None:
        self._source = Source.of(function)
        self._time_limit = time_limit
        self._options = {**options}
        self._exact = bool(self._options.pop("exact", False))
        self._packages = self._options.pop("packages", None) or ()
        if options.get("files") is not None:
            self._options["files"] = repeatable(options["files"])
        self._work = work
        self._stand_in: object = self
        _definition(self._source, None)  # Refuses the function early, if possible.
        functools.update_wrapper(self, function)

    async def __call__(self, *args: P.args, **options: P.kwargs) -> T:
        return await self._work.answer(await self.submit(*args, **options))

    async def submit(self, *args: P.args, **options: P.kwargs) -> AsyncTask[T]:
        """Calls the function without waiting for its result."""
        prepare = await self._preparer()
        [task] = await self._work.submit([prepare(args, options)], self._result)
        return task

    async def _submit_all(self, rows: list[tuple[Any, ...]]) -> list[AsyncTask[T]]:
        """Submits a call for each tuple of arguments, in one batch."""
        prepare = await self._preparer()
        return await self._work.submit([prepare(args, {}) for args in rows], self._result)

    def map(
        self, *each: Iterable[Any] | AsyncIterable[Any], progress: bool | None = None, **same: Any
    ) -> Map[T]:
        """Calls the function for each item, like the built-in `map`. `same` are keyword
        arguments for all calls. `progress` and `return_exceptions` are as for `Mesh.map`."""
        code = self._source.code
        if not each:
            raise TypeError("map needs at least one iterable")
        parameters = code.co_varnames[len(each) : code.co_argcount + code.co_kwonlyargcount]
        if progress is not None and "progress" in parameters:
            warn(f"map takes `progress` for its progress bar, so {code.co_name} does not get it")

        return_exceptions = take_return_exceptions(self._source.function, len(each), same)

        def rows(*columns: Iterable[Any]) -> Iterator[tuple[Any, ...]]:
            named = {f"iterable {i + 1}": one for i, one in enumerate(columns)}
            return warn_of_replicates(side_by_side(named), self._options)

        async def preparer() -> Prepare:
            prepare = await self._preparer()
            return lambda args: prepare(args, same)

        plan = Plan(each, rows, preparer, self._result, progress, return_exceptions)
        return Map(self._work, plan)

    async def _preparer(self) -> Callable[[tuple[Any, ...], dict[str, Any]], Prepared]:
        """Returns a function that turns arguments into a task. Global names are looked up again,
        because the rest of the file may have defined them since the decorator ran."""
        definition = {**_definition(self._source, self._stand_in), "exact": self._exact}
        name = self._source.function.__name__
        requirements = self._options.get("requirements")
        found = await environment(self._work, self._packages, frozenset(), requirements)
        module, definition["path"] = found.module, found.path
        definition["installers"] = found.installers
        terms = await self._work.with_files(found.added_to(self._options))

        def prepare(args: tuple[Any, ...], options: dict[str, Any]) -> Prepared:
            try:
                call, changes = guest.pack({**definition, "args": [*args], "options": options})
            except TypeError as error:
                raise TypeError(f"an argument of {name} cannot be sent: {error}") from None
            for change in changes:
                warn(f"an argument of {name} contains {change}")
            return submission(module, None, ARGUMENTS, self._time_limit, terms), call

        return prepare

    def _result(self, task: TaskInfo) -> Any:
        if changes := CHANGES.search(task.shown_log):
            hint = "" if self._exact else "; @mesh.function(exact=True) keeps tuples and keys"
            warn(f"the result of {self._source.function.__name__} contains {changes[1]}{hint}")
        return guest.unpack(Answer.read(task).bytes)


def _definition(source: Source, stand_in: object | None) -> dict[str, Any]:
    """Returns everything that `guest.define` needs."""
    function = source.function
    defaults, expressions = _defaults(source)
    usage = _usage(source.code, tuple(expressions.values()))
    return {
        "source": source.text,
        "file": Path(function.__code__.co_filename).name,  # Do not reveal the local folder.
        "line": source.line,
        "name": source.code.co_name,
        "module": function.__globals__.get("__name__", "__main__"),
        "flags": source.flags,
        "optimize": sys.flags.optimize,
        "defaults": defaults,
        "expressions": expressions,
        **vars(Globals.of(function, usage, stand_in)),
    }


@functools.lru_cache(maxsize=256)
def _usage(code: CodeType, expressions: tuple[str, ...]) -> Usage:
    return Usage.of([code, *(compile(text, "<default>", "eval") for text in expressions)])


def _defaults(source: Source) -> tuple[dict[str, Any], dict[str, str]]:
    """Splits the default values into those that are sent, and those that a node has to evaluate
    again, with their source code."""
    function, code = source.function, source.function.__code__
    positional = reversed(code.co_varnames[: code.co_argcount])
    values = dict(zip(positional, reversed(function.__defaults__ or ()), strict=False))
    sent, expressions = {}, {}
    for name, value in {**values, **(function.__kwdefaults__ or {})}.items():
        if _is_sent_unchanged(value):
            sent[name] = value
            continue
        if name not in source.defaults:
            raise refusal(function, f"the default of {name} is neither JSON nor bytes")
        expressions[name] = ast.unparse(source.defaults[name])
        if not _evaluates_to(value, source.defaults[name], function):
            warn(
                f"the default of {name} in {function.__name__} cannot be sent, so a node "
                f"evaluates {expressions[name]} again and may get another value"
            )
    return sent, expressions


def _is_sent_unchanged(value: object) -> bool:
    try:
        return not guest.pack(value)[1]
    except TypeError:
        return False


def _evaluates_to(value: object, expression: ast.expr, function: FunctionType) -> bool:
    """Returns whether an expression is known to evaluate to `value`. Calls are not evaluated,
    because they may have side effects."""
    if any(isinstance(part, ast.Call) for part in ast.walk(expression)):
        return False
    try:
        return bool(eval(ast.unparse(expression), function.__globals__) == value)
    except Exception:  # It may use local variables that no longer exist.
        return False
