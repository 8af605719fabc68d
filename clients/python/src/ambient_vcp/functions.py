# SPDX-License-Identifier: Apache-2.0
"""Runs plain Python functions on the mesh."""

from __future__ import annotations

import builtins
import dis
import functools
import inspect
import sys
import textwrap
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from types import CodeType, FunctionType, ModuleType
from typing import Any, Generic, ParamSpec, TypeVar

from . import guest
from .answers import Answer, TaskInfo
from .progress import length
from .submission import Prepared, submission
from .waiting import AsyncTask
from .work import Stream, Work

LOADS = {"LOAD_GLOBAL", "LOAD_NAME", "LOAD_FROM_DICT_OR_GLOBALS"}
STORES = {"STORE_GLOBAL", "STORE_NAME"}

# What the interpreter is started with.
ARGUMENTS = ("-c", Path(guest.__file__).read_text(encoding="utf-8"))

P = ParamSpec("P")
T = TypeVar("T")


class AsyncFunction(Generic[P, T]):
    """Like Function, with coroutines."""

    def __init__(
        self, work: Work, function: Callable[P, T], time_limit: int, options: dict[str, Any]
    ) -> None:
        self._work = work
        self._code = Code.of(function)
        self._time_limit = time_limit
        self._options = options
        functools.update_wrapper(self, function)

    async def __call__(self, *args: P.args, **options: P.kwargs) -> T:
        return await self._work.answer(await self.submit(*args, **options))

    async def submit(self, *args: P.args, **options: P.kwargs) -> AsyncTask[T]:
        """Calls the function without waiting for its result."""
        module, terms = await self._ready()
        [task] = await self._work.submit([self._task(module, terms, args, options)], _result)
        return task

    def map(self, *each: Iterable[Any], progress: bool | None = None, **same: Any) -> Stream[T]:
        """Calls the function for each item, like the built-in `map`. `same` are keyword
        arguments for all calls."""

        async def tasks() -> Iterator[Prepared]:
            module, terms = await self._ready()
            return (self._task(module, terms, args, same) for args in zip(*each, strict=False))

        return self._work.answers(tasks, _result, length(each), progress)

    async def _ready(self) -> tuple[str, dict[str, Any]]:
        """The interpreter, and the options of every call."""
        return await self._work.interpreter(), await self._work.with_files(self._options)

    def _task(
        self, module: str, terms: dict[str, Any], args: tuple[Any, ...], options: dict[str, Any]
    ) -> Prepared:
        body = submission(module, None, ARGUMENTS, self._time_limit, terms)
        return body, self._code.call(args, options)


def _result(task: TaskInfo) -> Any:
    return guest.unpack(Answer.read(task).bytes)


@dataclass(frozen=True)
class Code:
    """A function's source code, and its imports from the standard library."""

    source: str
    file: str
    line: int
    name: str
    imports: dict[str, tuple[str, str | None]]

    @staticmethod
    def of(function: Callable[..., Any]) -> Code:
        """Raises TypeError with the reason if the function cannot be sent."""
        name = getattr(function, "__name__", repr(function))
        if not isinstance(function, FunctionType) or name == "<lambda>":
            raise TypeError(f"{name} cannot travel: only functions made with def can")
        if inspect.iscoroutinefunction(function) or inspect.isgeneratorfunction(function):
            raise TypeError(f"{name} cannot travel: it does not simply return its result")
        if free := function.__code__.co_freevars:
            raise TypeError(
                f"{name} cannot travel: it uses {', '.join(free)} of the function around it; "
                "pass that as an argument"
            )
        try:
            written, first = inspect.getsourcelines(function)
        except OSError as error:
            raise TypeError(f"{name} cannot travel: its source cannot be read") from error
        lines = textwrap.dedent("".join(written)).splitlines(keepends=True)
        start = next(i for i, line in enumerate(lines) if line.startswith("def "))
        source = "".join(lines[start:])
        code = compile(source, name, "exec", guest.ANNOTATIONS, dont_inherit=True)
        used = set(_names(code)) - {name}
        imports = {each: _import_of(name, each, function) for each in sorted(used)}
        file = Path(function.__code__.co_filename).name  # where it is here is nobody's business
        return Code(source, file, max(first, 1) + start, name, imports)

    def call(self, args: tuple[Any, ...], options: dict[str, Any]) -> bytes:
        """The input of a task that calls the function."""
        try:
            return guest.pack({**vars(self), "args": args, "options": options})
        except TypeError as error:
            raise TypeError(f"an argument of {self.name} cannot travel: {error}") from None


def _names(code: CodeType) -> Iterator[str]:
    """The global names that the function uses, except built-in ones."""
    steps = list(dis.get_instructions(code))
    own = {step.argval for step in steps if step.opname in STORES} | vars(builtins).keys()
    yield from (
        step.argval
        for step in steps
        if step.opname in LOADS and step.argval not in own and not step.argval.startswith("__")
    )
    for part in code.co_consts:
        if isinstance(part, CodeType):
            yield from _names(part)


def _import_of(function: str, name: str, of: FunctionType) -> tuple[str, str | None]:
    """The import statement for a name in the module of the function."""
    value = of.__globals__.get(name)
    module, member = getattr(value, "__module__", None), getattr(value, "__name__", None)
    if isinstance(value, ModuleType):
        module, member = value.__name__, None
    elif member is None or getattr(sys.modules.get(str(module)), member, None) is not value:
        module = None
    if not isinstance(module, str) or module == of.__module__:
        raise TypeError(
            f"{function} cannot travel: it uses {name}, which is defined outside of it; "
            "pass that as an argument or define it inside"
        )
    if module.partition(".")[0] not in sys.stdlib_module_names:
        raise TypeError(
            f"{function} cannot travel: it uses {module}, and nodes have the standard library only"
        )
    return module, member
