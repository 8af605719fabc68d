# SPDX-License-Identifier: Apache-2.0
"""The steps that all jobs of a model share."""

from __future__ import annotations

import json
from collections.abc import Awaitable, Callable
from copy import copy
from dataclasses import dataclass, replace
from itertools import islice
from typing import Any

from ..base.errors import MeshError, logger, warn
from ..sets.reading import Reading, require_repairs
from ..tasks.answers import Answer, TaskInfo
from ..tasks.doubt import Doubt
from ..tasks.files import LocalPath
from ..tasks.submission import Program, _Default
from ..tasks.work import Work
from .inputs import Item, Items, as_content, convert, read_items
from .openai import ApiRequest
from .preparation import Call, PreparedModel, Preparer
from .running import Computed, ItemSet, cancelled_if_interrupted

# The texts in a task of `embed`, unless a plan chooses their number.
TEXTS_PER_TASK: int = _Default(32)


class _DefaultText(str):
    """Equals the default that releases have, but differs from a text that the caller gives."""


# The prefix of `embed` that leaves the model's own in place, which an empty one replaces.
MODELS_PREFIX: str = _DefaultText()


@dataclass(frozen=True)
class Job:
    """A call, with the options that are about its items."""

    call: Call
    column: str | None
    encoding: str | None
    per_task: int | None
    return_exceptions: bool
    repair: bool

    @staticmethod
    def of(argv: list[str], model: LocalPath, program: Program, given: dict[str, Any]) -> Job:
        options = {**given}
        column, per_task = options.pop("column", None), options.pop("per_task", None)
        encoding = options.pop("encoding", None)
        if isinstance(per_task, _Default):
            per_task = None
        if per_task is not None and per_task < 1:
            raise ValueError("per_task must be at least 1")
        return_exceptions = bool(options.pop("return_exceptions", False))
        repair = bool(options.pop("repair", False))
        weights, ignored = options.pop("weights", None), options.pop("ignore_settings", ())
        if argv[0] != "generate":  # Nothing else is random. A fixed seed gives equal tasks.
            options.setdefault("seed", 0)
        names = [ignored] if isinstance(ignored, str) else list(ignored)
        call = Call(argv, model, program, options, weights, names, options.pop("labels", None))
        return Job(call, column, encoding, per_task, return_exceptions, repair)

    def items(self, given: Items) -> list[Item]:
        return read_items(given, self.column, self.encoding, self.call.argv[0] == "run")

    @property
    def has_terms_per_task(self) -> bool:
        """Whether the caller relies on what a task is, by limiting or reusing it."""
        options = self.call.options
        has_time = "max_execution_time_sec" in (options.get("requirements") or {})
        return has_time or any(options.get(name) for name in ("limits", "time_limit", "reuse"))


class Jobs:
    """Runs jobs for one client."""

    def __init__(
        self, work: Work, run: Callable[..., Awaitable[Answer]], read: Callable[[TaskInfo], Answer]
    ) -> None:
        self.preparer = Preparer(work, run)
        self._work = work
        self._read = read

    async def outcomes(self, job: Job, items: list[Item]) -> list[Computed | Exception]:
        if job.repair:
            await require_repairs(self._work.api)
        model = await self.preparer.prepare(job.call)
        command, per_task = job.call.argv[0], job.per_task
        takes_files = model.plan.takes_files
        convert(items, lambda item: as_content(item, takes_files), job.return_exceptions)
        if command == "generate" and model.can_batch and job.call.options.get("seed") is None:
            # Otherwise the prompts of a batch would all draw the same numbers.
            model = replace(model, argv=[*model.argv, "--own-seeds"])
        if command == "embed" and not model.can_batch:
            return await self._embed_lines(job, model, items)
        # Programs from before batches rely on what a task of these two calls is.
        is_old_call = command == "embed" or (command == "classify" and takes_files)
        if is_old_call and per_task is None and job.has_terms_per_task:
            per_task = TEXTS_PER_TASK if command == "embed" else 1
            logger.info("with limits or reuse, per_task is %d; more can be faster", per_task)
        runner = ItemSet(self._work, self._read, model, items, job.return_exceptions)
        if not model.can_batch or (is_old_call and 1 in (per_task, len(items))):
            await runner.singly()
        else:
            await runner.in_batches(per_task)
        return await self._collect([runner], job.repair)

    async def answer_requests(
        self, groups: list[tuple[Job, list[ApiRequest]]], is_chosen: bool
    ) -> None:
        """Runs each group of requests with its job's model and command. An error becomes theirs,
        unless a repair fails. `is_chosen` says that the caller named the model."""
        if repair := any(job.repair for job, _ in groups):
            await require_repairs(self._work.api)
        runners, started = [], []
        for job, requests in groups:
            advice = "" if is_chosen else "; model= replaces the model of all requests"
            try:
                model = await self.preparer.prepare(job.call)
                advice = ""
                items = [item for request in requests for item in request.items]
                runner = ItemSet(self._work, self._read, model, items, keeps_errors=True)
                await runner.in_batches(job.per_task)
            except (MeshError, OSError, ValueError) as error:
                _fail(requests, error, advice)
            else:
                runners.append(runner)
                started += requests
        try:
            rest = iter(await self._collect(runners, repair))
        except (MeshError, OSError, ValueError) as error:
            if repair:
                raise
            return _fail(started, error, "")
        for request in started:
            request.complete(list(islice(rest, len(request.items))))

    async def _collect(self, runners: list[ItemSet], repair: bool) -> list[Computed | Exception]:
        """Returns the outcomes of all items of these runs, which count as one job."""

        async def read(seen: Doubt) -> list[Computed | Exception]:
            return [outcome for runner in runners for outcome in await runner.collect(seen)]

        ids = [id for runner in runners for id in runner.ids]
        async with cancelled_if_interrupted(runners if repair else []):
            return await Reading(self._work.api, ids, repair).collect(read)

    async def _embed_lines(
        self, job: Job, model: PreparedModel, items: list[Item]
    ) -> list[Computed | Exception]:
        lines = [json.dumps(item.source.decode()) + "\n" for item in items if not item.error]
        size = job.per_task or TEXTS_PER_TASK
        groups = [lines[start : start + size] for start in range(0, len(lines), size)]
        after = model.argv.index("embed") + 1
        model = replace(model, argv=[*model.argv[:after], "--lines", *model.argv[after:]])
        tasks = [Item("".join(group).encode()) for group in groups]
        runner = ItemSet(self._work, self._read, model, tasks, job.return_exceptions)
        await runner.singly()
        ended = await self._collect([runner], job.repair)
        found: list[Computed | Exception] = []
        for group, outcome in zip(groups, ended, strict=True):
            if isinstance(outcome, Exception):
                found += [copy(outcome) for _ in group]
                continue
            printed = zip(group, outcome.answer.text.splitlines(), strict=True)
            found += [Computed(outcome.answer, {"line": line}) for _, line in printed]
        rest = iter(found)
        return [item.error or next(rest) for item in items]


def _fail(requests: list[ApiRequest], error: Exception, advice: str) -> None:
    warn(f"{error}{advice}")
    for request in requests:
        request.fail(error)
