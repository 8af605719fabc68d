# SPDX-License-Identifier: Apache-2.0
"""Runs plain Python functions on the mesh."""

from __future__ import annotations

import asyncio
import functools
import os
import re
import weakref
from collections.abc import AsyncIterable, Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from types import CodeType, FunctionType
from typing import Any, Generic, ParamSpec, TypeVar

from .. import guest
from ..base.errors import log_once, logger, warn, warn_of_difference
from ..base.released_words import (
    reports_changed_type,
    reports_returned_path,
    reports_unreturnable_value,
)
from ..calls.runtime import arguments, preamble
from ..interpreter import DEFAULT_VERSION, checked_version
from ..many.copies import with_copy_group
from ..many.maps import Map, Plan, Prepare, accepts, take_return_exceptions
from ..packages.repairs import FAILED_IMPORT
from ..tasks.answers import ADVICE_ON_CAUSES, Answer, TaskInfo
from ..tasks.arguments import side_by_side, warn_of_replicates
from ..tasks.files import repeatable
from ..tasks.node_warnings import NodeWarnings
from ..tasks.result_folder import ResultFolder
from ..tasks.saving import save_files
from ..tasks.scratch import preferred
from ..tasks.submission import Prepared, refuse_repair, submission
from ..tasks.task_group import TaskGroup
from ..tasks.uploads.uploader import for_each
from ..tasks.waiting import AsyncTask
from .definition import Call, Definition
from .environment import Environment, Environments
from .habits.file_reports import FileReports
from .layer import Terms
from .printed import may_contain_text, show_text, split_output
from .result_riders import EXCEPTIONS, FRAMING, PATHS, with_rider
from .riders import refusals

# Matches the last log line if serialization changed the result. The log is untrusted.
CHANGES = re.compile(re.escape(guest.CHANGED) + r"([\w ,]{1,1000})\n\Z")
REFUSALS = re.compile(re.escape(refusals.REPORT) + r"([\w. ]{1,300})\n")

# For calls that need scratch space, unless `limits` gives its size or the coordinator allows less.
SCRATCH_BYTES = 256 << 20

# The options that only some ways of calling have, with the remedy for the others.
OPTIONS_OF_POOLS = {
    "initializer": "use ambient_vcp.Pool, or call the initializer at the start of the function",
    "initargs": "use ambient_vcp.Pool with an initializer",
    "seed_per_call": "give it to mesh.executor or ambient_vcp.Pool, or pass each call a seed",
}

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
        if options.get("success_codes"):
            raise TypeError("success_codes= is for programs; a function returns its result")
        refuse_repair(options)
        for name, remedy in OPTIONS_OF_POOLS.items():
            if options.get(name) is not None:
                raise TypeError(f"{name}= is not supported here; {remedy}")
        functools.update_wrapper(self, function)
        self._function = function
        self._time_limit = time_limit
        self._options = {**options}
        self._exact = bool(self._options.pop("exact", False))
        self._returns_paths = bool(self._options.pop("returns_paths", False))
        self._stdout = self._options.pop("stdout", None)
        if self._stdout not in (True, False, None):
            raise TypeError(f"stdout must be True or False, not {self._stdout!r}")
        self._has_mixed_output = False  # whether a call has had to run again for that reason
        self._packages = self._options.pop("packages", None) or ()
        self._version = checked_version(self._options.pop("python_version", None))
        files = options.get("files")
        self._options["files"] = [] if files is None else repeatable(files)
        out = self._options.pop("out", None)
        if not isinstance(out, (str, os.PathLike, type(None))):
            raise TypeError(f"out is the folder for the files that calls write, not {out!r}")
        self._out = None if out is None else Path(out).absolute()
        if out is not None and os.path.isfile(out):
            warn(f"out must be a folder, but {out} is a file, so no written file can be saved")
        limits = options.get("limits") or {}
        if out is not None:
            size = limits.get("scratch_bytes") or limits.get("files_bytes")
            limits = self._options["limits"] = {
                "scratch_bytes": size or preferred(SCRATCH_BYTES, least=1),
                "files_bytes": size or SCRATCH_BYTES,
                **limits,
            }
        has_scratch = bool(self._packages or limits.get("scratch_bytes"))
        env, clock = tuple(options.get("env") or ()), bool(options.get("running_clock"))
        self._terms = Terms(
            has_scratch,
            out is not None,
            env,
            running_clock=clock,
            returns_printed=bool(self._stdout),
            is_reusable=is_reusable(options),
        )
        self._envs = envs
        self._work = envs.work
        if isinstance(function, FunctionType) and function not in _CHECKED:
            self._define()  # Refuses the function early, if possible.
            _CHECKED.add(function)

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
        calls = Calls(self, keywords, is_shared=False)
        calls.group = group
        await calls.start()
        [task] = await calls.submit([calls.prepare(args, seed=seed)])
        return task

    async def task(self, task_id: str, /, *args: Any, **options: Any) -> AsyncTask[T]:
        """Returns an earlier call of this function by its task's id, also in another process.
        If its result has classes that only its arguments brought, pass such arguments too."""
        calls = Calls(self, options, is_shared=False)
        calls._definition.call(args)  # This finds the classes that the result may have.
        return await self._work.waiting.find(task_id.strip(), calls.result)

    def map(
        self, *each: Iterable[Any] | AsyncIterable[Any], progress: bool | None = None, **same: Any
    ) -> Map[T]:
        """Calls the function for each item, like the built-in `map`. `same` are keyword
        arguments for all calls. `progress` and `return_exceptions` are as for `Mesh.map`."""
        if not each:
            raise TypeError("map needs at least one iterable")
        if progress is not None and isinstance(self._function, FunctionType):
            _warn_of_progress(self._function.__code__, len(each))
        if "repair" in same and not accepts(self._function, len(each), "repair"):
            refuse_repair(same)
        return_exceptions = take_return_exceptions(self._function, len(each), same)
        calls = Calls(self, same, is_shared=True)

        def rows(*columns: Iterable[Any]) -> Iterator[tuple[Any, ...]]:
            named = {f"iterable {i + 1}": one for i, one in enumerate(columns)}
            return warn_of_replicates(side_by_side(named), self._options)

        async def preparer() -> Prepare:
            await calls.start()
            return calls.prepare

        hooks = calls.finish, calls.repair
        plan = Plan(each, rows, preparer, calls.result, progress, return_exceptions, *hooks)
        return Map(self._work, plan)

    def _define(self) -> Definition:
        paths = (it["path"] if isinstance(it, dict) else it[0] for it in self._options["files"])
        modules = {str(path).partition("/")[0].removesuffix(".py") for path in paths}
        return Definition(
            self._function, self._exact, self._packages, modules, self._envs.generators, self._terms
        )


def is_reusable(options: Mapping[str, Any]) -> bool:
    """Returns whether calls with these options may be compared with those of an earlier release."""
    return bool(options.get("reuse") or options.get("set_id"))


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
        self._submissions: dict[object, tuple[Environment, dict[str, Any]]] = {}
        self._reports = FileReports(self._definition.name, self._definition.hidden_folders)
        self._warnings = NodeWarnings(self._definition.name)
        self._has_warned_of_memory = False
        self.are_batches = False  # A batch returns its warnings and its exception in its result.
        self.group: TaskGroup | None = None  # the job to which `submit` adds its tasks

    @property
    def sent_classes(self) -> list[Any]:
        return self._definition.sent_classes

    @property
    def source_files(self) -> list[str]:
        return self._definition.source_files

    @property
    def _is_framed(self) -> bool:
        """Whether the first task of a call has the rider `framing`."""
        function = self._function
        if function._stdout or function._terms.is_reusable:
            return bool(function._stdout)
        return self.are_batches or function._has_mixed_output or self._definition.names_real_stdout

    async def start(self) -> None:
        """Decides how the shared parts travel. This must precede `prepare`."""
        function = self._function
        files = self._definition.files
        size = len(files[guest.DEFINITION])
        if self.are_batches:  # The user's function is in the snapshot, if there is one.
            size += len(files.get(guest.KEYWORDS, b""))
        uses_files = (
            self._options["files"]
            or self._definition.sent_files
            or function._packages
            or await function._envs.delivery.uses_files(size)
        )
        self._files, self._preamble = (files, b"") if uses_files else ({}, preamble(files))

    def prepare(
        self, args: tuple[Any, ...], called: Collection[Any] = (), seed: int | None = None
    ) -> tuple[Call, bytes]:
        """Encodes a call. `called` are those of its arguments that the function always calls."""
        call = self._definition.call(args, called)
        return call if seed is None else replace(call, seed=seed), self._preamble + call.input

    async def finish(self, batch: Iterable[tuple[Call, Any]]) -> list[Prepared]:
        """Turns calls into submissions. An argument can need another interpreter than the rest."""
        prepared: list[Prepared] = []
        with_files: list[tuple[int, Call]] = []
        for call, content in list(batch):
            needs = call.imports, call.needs_scratch, self._function._returns_paths, self._is_framed
            if needs not in self._submissions:
                self._submissions[needs] = await self._submission(call)
            found, body = self._submissions[needs]
            self._definition.check(call, found.provides, found.version)
            if call.files:
                with_files.append((len(prepared), call))
            prepared.append((body if call.seed is None else {**body, "seed": call.seed}, content))

        async def add_files(item: tuple[int, Call]) -> None:
            body, content = prepared[item[0]]
            own = await self._function._work.with_files({"files": item[1].files})
            files = _distinct([*body.get("files", ()), *own["files"]])
            prepared[item[0]] = {**body, "files": files}, content

        if with_files:
            await for_each(with_files, add_files)
        return prepared

    async def submit(self, batch: Iterable[tuple[Call, bytes]]) -> list[AsyncTask[Any]]:
        """Submits prepared calls together."""
        prepared = await self.finish(batch)
        return await self._function._work.submit(prepared, self.result, self.repair, self.group)

    def repair(self, ended: TaskInfo, body: dict[str, Any]) -> dict[str, Any] | None:
        """Returns the submission that replaces a call which could not return its result."""
        if ended.status == "completed":
            return None if FRAMING in body["argv"] else self._separate_text(ended, body)
        log = ended.shown_log
        if PATHS in body["argv"] or not reports_returned_path(log):
            may_help = self.are_batches and EXCEPTIONS not in body["argv"]
            is_needed = may_help and reports_unreturnable_value(log)
            return with_rider(body, EXCEPTIONS) if is_needed else None
        if not self._function._returns_paths:
            self._function._returns_paths = True
            logger.warning(
                "calls of %s that returned a Path run again, and unseeded random numbers will "
                "differ; returns_paths=True avoids the second run",
                self._definition.name,
            )
        return with_rider(body, PATHS)

    def _separate_text(self, task: TaskInfo, body: dict[str, Any]) -> dict[str, Any] | None:
        try:
            output = Answer.read(task).bytes
        except Exception:  # Reading the result reports that.
            return None
        if not may_contain_text(output, self._definition.names_real_stdout):
            return None
        self._function._has_mixed_output = True
        log_once(
            f"calls of {self._definition.name} run again, because text on the real standard output "
            "may be mixed with their results; stdout=True avoids the second run"
        )
        # The first task has taken the call's place in its set.
        own = {name: it for name, it in body.items() if name not in ("set_id", "set_index")}
        return with_rider(own, FRAMING)

    async def _submission(self, call: Call) -> tuple[Environment, dict[str, Any]]:
        function = self._function
        work, options = function._work, self._options
        needs, version = options.get("requirements") or {}, function._version
        found = await function._envs.prepare(function._packages, call.imports, needs, version)
        self._definition.check(call, found.provides, found.version)
        limits = options.get("limits") or {}
        if call.needs_scratch and "scratch_bytes" not in limits:
            # No old node could take the task, even if the call never makes a temporary file.
            if await function._envs.delivery.has_only_old_nodes():
                warn(
                    f"{self._definition.name} runs without /tmp until a node is upgraded from 0.2.0"
                )
            else:
                size = preferred(SCRATCH_BYTES, least=0)
                options = {**options, "limits": {**limits, "scratch_bytes": size}}
        files = [*options["files"], *self._definition.sent_files.items(), *self._files.items()]
        terms = await work.with_files(found.added_to({**options, "files": files}))
        if self._definition.sent_files:
            terms["files"] = _distinct(terms["files"])
        argv = arguments(found.path, found.installers, has_preamble=bool(self._preamble))
        body = submission(found.module, None, argv, function._time_limit, terms)
        if self.are_batches and not function._terms.is_reusable:
            # A second run would draw other numbers, and so hide exceptions that occur by chance.
            body = with_rider(body, EXCEPTIONS)
        if self._is_framed:
            body = with_rider(body, FRAMING)
        return found, with_rider(body, PATHS) if function._returns_paths else body

    def result(self, task: TaskInfo) -> Any:
        """Returns a call's result, or an asyncio task that saves its files and then returns it."""
        log = task.shown_log
        answer = Answer.read(task)
        continued = self._reports.read(log, answer.bytes)
        if not self.are_batches:
            self.warn_of_caught_errors(task)
        # Programs written for the default version may turn new warnings into errors.
        versions = {found.version for found, _ in self._submissions.values()}
        if not self.are_batches and versions != {DEFAULT_VERSION}:
            self._warnings.read(log)
        if changes := CHANGES.search(log):
            would_help = not self._function._exact and reports_changed_type(changes[1])
            hint = "; the option exact=True keeps tuples and keys" if would_help else ""
            warn(f"the result of {self._definition.name} contains {changes[1]}{hint}")
        output, text = split_output(answer.bytes)
        result = self._definition.result(output)
        if not self.are_batches:  # A batch may yet be discarded.
            show_text(text, self._function._stdout)
        if (out := self._function._out) is None or not answer.listed_files:
            return result

        async def save() -> Any:
            async with self._function._envs.downloads:
                api = self._function._work.api
                folder = ResultFolder.at(out)
                await save_files(api, answer, folder, keeps_others=True, continued=continued)
            return result

        return asyncio.create_task(save())

    def warn_of_caught_errors(self, task: TaskInfo) -> None:
        """Warns if a call has returned a result although the sandbox refused it something."""
        if refused := REFUSALS.search(task.shown_log):
            warn_of_difference(
                f"{self._definition.name} went on without {', '.join(refused[1].split())}, because "
                "nodes have no subprocesses, threads, signals or system modules, so its result may "
                "differ from a local one; do that work in the caller, and use time_limit= in place "
                "of an alarm or a timer"
            )
        self._warnings.compare_filters(task.shown_log)
        log = task.shown_log if self._function._packages else ""
        if native := sorted(set(FAILED_IMPORT.findall(log))):
            warn_of_difference(
                f"{self._definition.name} went on without {', '.join(native[:10])}, whose native "
                "code cannot be imported on nodes, so its results may differ"
            )
        if task.data["result"].get("memory_refused") and not self._has_warned_of_memory:
            self._has_warned_of_memory = True
            warn_of_difference(
                f"{self._definition.name} was refused memory on a node and went on, so its result "
                f"may differ from a local one. {ADVICE_ON_CAUSES['memory_limit']}"
            )


def _distinct(files: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Drops repetitions of a file. The coordinator refuses two different files with one path."""
    return list({tuple(file.items()): file for file in files}.values())
