# SPDX-License-Identifier: Apache-2.0
"""Turns the calls of a function into tasks, and the tasks' outputs into results."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace
from typing import Any

from .. import guest
from ..base.errors import log_once, logger, warn, warn_of_difference
from ..base.released_words import (
    reports_changed_type,
    reports_returned_path,
    reports_unreturnable_value,
)
from ..calls.runtime import arguments, preamble
from ..interpreter import DEFAULT_VERSION
from ..many.copies import with_copy_group
from ..packages.repairs import FAILED_IMPORT
from ..tasks.answers import ADVICE_ON_CAUSES, Answer, TaskInfo
from ..tasks.node_warnings import NodeWarnings
from ..tasks.result_folder import ResultFolder
from ..tasks.saving import save_files
from ..tasks.scratch import preferred
from ..tasks.submission import Prepared, submission
from ..tasks.task_group import TaskGroup, new_label
from ..tasks.titles import title_of, with_title
from ..tasks.uploads.uploader import for_each
from ..tasks.waiting import AsyncTask
from .comparing.compared_calls import ComparedCalls, TaskComparison
from .definition import Call
from .environment import Environment
from .habits.file_reports import FileReports
from .habits.lacks import lacks_in
from .printed import may_contain_text, show_text, split_output
from .remote import SCRATCH_BYTES, Remote
from .result_riders import EXCEPTIONS, FRAMING, PATHS, with_rider
from .riders import refusals

# Matches the last log line if serialization changed the result. The log is untrusted.
CHANGES = re.compile(re.escape(guest.CHANGED) + r"([\w ,]{1,1000})\n\Z")
REFUSALS = re.compile(re.escape(refusals.REPORT) + r"([\w. ]{1,300})\n")


class Calls:
    """The calls of one `submit` or `map`. They share the function's variables and the keyword
    arguments as these are when this object is created."""

    def __init__(self, remote: Remote, keywords: Mapping[str, Any], *, is_shared: bool) -> None:
        self.remote = remote
        self._options = with_copy_group(remote.options)
        self.definition = remote.define()
        self.definition.bind(keywords, is_shared=is_shared)
        self._keywords = keywords
        self._compared: ComparedCalls | None = None
        if remote.comparer.wants(remote.function):
            shared = (remote.function, {**keywords}) if is_shared else None
            self._compared = ComparedCalls(remote.comparer, remote, self.definition, shared)
        else:
            remote.comparer.selects(remote.function)  # This warns if an earlier call has differed.
        self._submissions: dict[object, tuple[Environment, dict[str, Any]]] = {}
        self._reports = FileReports(self.definition.name, self.definition.hidden_folders)
        self._warnings = NodeWarnings(self.definition.name)
        self._has_warned_of_memory = False
        self.are_batches = False  # A batch returns its warnings and its exception in its result.
        self.group: TaskGroup | None = None  # the job to which `submit` adds its tasks
        self.title = title_of(remote.function)
        self._label = new_label("map") if is_shared else None  # of the job, unless it has a group

    @property
    def sent_classes(self) -> list[Any]:
        return self.definition.sent_classes

    @property
    def source_files(self) -> list[str]:
        return self.definition.source_files

    @property
    def _is_framed(self) -> bool:
        """Whether the first task of a call has the rider `framing`."""
        remote = self.remote
        if remote.stdout or remote.terms.is_reusable:
            return bool(remote.stdout)
        return self.are_batches or remote.has_mixed_output or self.definition.names_real_stdout

    async def start(self) -> None:
        """Decides how the shared parts travel. This must precede `prepare`."""
        remote = self.remote
        files = self.definition.files
        size = len(files[guest.DEFINITION])
        if self.are_batches:  # The user's function is in the snapshot, if there is one.
            size += len(files.get(guest.KEYWORDS, b""))
        uses_files = (
            self._options["files"]
            or self.definition.sent_files
            or remote.packages
            or await remote.envs.delivery.uses_files(size)
        )
        self._files, self._preamble = (files, b"") if uses_files else ({}, preamble(files))

    def prepare(
        self, args: tuple[Any, ...], called: Collection[Any] = (), seed: int | None = None
    ) -> tuple[Call, bytes]:
        """Encodes a call. `called` are those of its arguments that the function always calls."""
        call = self.definition.call(args, called)
        item = self.remote.function, args, self._keywords
        if self._compared and (comparison := self._compared.start(call, item)):
            call = replace(call, check=TaskComparison(comparison, self.definition))
        return call if seed is None else replace(call, seed=seed), self._preamble + call.input

    async def finish(self, batch: Iterable[tuple[Call, Any]]) -> list[Prepared]:
        """Turns calls into submissions. An argument can need another interpreter than the rest."""
        prepared: list[Prepared] = []
        with_files: list[tuple[int, Call]] = []
        for call, content in list(batch):
            needs = call.imports, call.needs_scratch, self.remote.returns_paths, self._is_framed
            if needs not in self._submissions:
                self._submissions[needs] = await self._submission(call)
            found, body = self._submissions[needs]
            self.definition.check(call, found.provides, found.version)
            if call.files:
                with_files.append((len(prepared), call))
            prepared.append((body if call.seed is None else {**body, "seed": call.seed}, content))

        async def add_files(item: tuple[int, Call]) -> None:
            body, content = prepared[item[0]]
            own = await self.remote.work.with_files({"files": item[1].files})
            files = _distinct([*body.get("files", ()), *own["files"]])
            prepared[item[0]] = {**body, "files": files}, content

        if with_files:
            await for_each(with_files, add_files)
        return prepared

    async def submit(self, batch: Iterable[tuple[Call, bytes]]) -> list[AsyncTask[Any]]:
        """Submits prepared calls together."""
        batch = list(batch)
        work, checks = self.remote.work, [call.check for call, _ in batch]
        try:
            prepared = await self.finish(batch)
            return await work.submit(prepared, self.result, self.repair, self.group, checks)
        except Exception:
            for check in filter(None, checks):
                check.close()
            raise

    def repair(self, ended: TaskInfo, body: dict[str, Any]) -> dict[str, Any] | None:
        """Returns the submission that replaces a call which could not return its result."""
        if ended.status == "completed":
            return None if FRAMING in body["argv"] else self._separate_text(ended, body)
        log = ended.shown_log
        if PATHS in body["argv"] or not reports_returned_path(log):
            may_help = self.are_batches and EXCEPTIONS not in body["argv"]
            is_needed = may_help and reports_unreturnable_value(log)
            return with_rider(body, EXCEPTIONS) if is_needed else None
        if not self.remote.returns_paths:
            self.remote.returns_paths = True
            logger.warning(
                "calls of %s that returned a Path run again, and unseeded random numbers will "
                "differ; returns_paths=True avoids the second run",
                self.definition.name,
            )
        return with_rider(body, PATHS)

    def _separate_text(self, task: TaskInfo, body: dict[str, Any]) -> dict[str, Any] | None:
        try:
            output = Answer.read(task).bytes
        except Exception:  # Reading the result reports that.
            return None
        can_write = self.definition.names_real_stdout or refusals.OPENED_STDOUT in task.shown_log
        if not may_contain_text(output, can_write):
            return None
        self.remote.has_mixed_output = True
        log_once(
            f"calls of {self.definition.name} run again, because text on the real standard output "
            "may be mixed with their results; stdout=True avoids the second run"
        )
        # The first task has taken the call's place in its set.
        own = {name: it for name, it in body.items() if name not in ("set_id", "set_index")}
        return with_rider(own, FRAMING)

    async def _submission(self, call: Call) -> tuple[Environment, dict[str, Any]]:
        remote = self.remote
        work, options = remote.work, self._options
        if not remote.terms.is_reusable:
            job = self.group.label if self.group else self._label
            options = with_title(options, self.title, job)
        needs, version = options.get("requirements") or {}, remote.version
        found = await remote.envs.prepare(remote.packages, call.imports, needs, version)
        self.definition.check(call, found.provides, found.version)
        limits = options.get("limits") or {}
        if call.needs_scratch and "scratch_bytes" not in limits:
            # No old node could take the task, even if the call never makes a temporary file.
            if await remote.envs.delivery.has_only_old_nodes():
                warn(
                    f"{self.definition.name} runs without /tmp until a node is upgraded from 0.2.0"
                )
            else:
                size = preferred(SCRATCH_BYTES, least=0)
                options = {**options, "limits": {**limits, "scratch_bytes": size}}
        files = [*options["files"], *self.definition.sent_files.items(), *self._files.items()]
        terms = await work.with_files(found.added_to({**options, "files": files}))
        if self.definition.sent_files:
            terms["files"] = _distinct(terms["files"])
        argv = arguments(found.path, found.installers, has_preamble=bool(self._preamble))
        body = submission(found.module, None, argv, remote.time_limit, terms)
        if self.are_batches and not remote.terms.is_reusable:
            # A second run would draw other numbers, and so hide exceptions that occur by chance.
            body = with_rider(body, EXCEPTIONS)
        if self._is_framed:
            body = with_rider(body, FRAMING)
        return found, with_rider(body, PATHS) if remote.returns_paths else body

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
        # On nodes, sys.argv has a subclass of list with the same name.
        if (changes := CHANGES.search(log)) and changes[1] != "a list that arrives as list":
            would_help = not self.remote.exact and reports_changed_type(changes[1])
            hint = "; the option exact=True keeps tuples and keys" if would_help else ""
            warn(f"the result of {self.definition.name} contains {changes[1]}{hint}")
        output, text = split_output(answer.bytes)
        result = self.definition.result(output)
        if not self.are_batches:  # A batch may yet be discarded.
            show_text(text, self.remote.stdout)
        if (out := self.remote.out) is None or not answer.listed_files:
            return result

        async def save() -> Any:
            async with self.remote.envs.downloads:
                api = self.remote.work.api
                folder = ResultFolder.at(out)
                await save_files(api, answer, folder, keeps_others=True, continued=continued)
            return result

        return asyncio.create_task(save())

    def warn_of_caught_errors(self, task: TaskInfo) -> None:
        """Warns if a call has returned a result although the sandbox refused it something."""
        if refused := REFUSALS.search(task.shown_log):
            warn_of_difference(
                f"{self.definition.name} went on without {', '.join(refused[1].split())}, because "
                "nodes have no subprocesses, threads, signals or system modules, so its result may "
                "differ from a local one; do that work in the caller, and use time_limit= in place "
                "of an alarm or a timer"
            )
        if refusals.MISSED_ARGUMENTS in task.shown_log:
            warn_of_difference(
                f"{self.definition.name} read sys.argv, which has none of this script's arguments "
                "on nodes; parse them in the caller, and pass the values"
            )
        for lack in lacks_in(task.shown_log):
            warn_of_difference(f"{self.definition.name} {lack}")
        self._warnings.compare_filters(task.shown_log)
        log = task.shown_log if self.remote.packages else ""
        if native := sorted(set(FAILED_IMPORT.findall(log))):
            warn_of_difference(
                f"{self.definition.name} went on without {', '.join(native[:10])}, whose native "
                "code cannot be imported on nodes, so its results may differ"
            )
        if task.data["result"].get("memory_refused") and not self._has_warned_of_memory:
            self._has_warned_of_memory = True
            warn_of_difference(
                f"{self.definition.name} was refused memory on a node and went on, so its result "
                f"may differ from a local one. {ADVICE_ON_CAUSES['memory_limit']}"
            )


def _distinct(files: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Drops repetitions of a file. The coordinator refuses two different files with one path."""
    return list({tuple(file.items()): file for file in files}.values())
