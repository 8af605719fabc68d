# SPDX-License-Identifier: Apache-2.0
"""The asyncio client. `Mesh` is its blocking counterpart."""

from __future__ import annotations

import asyncio
import concurrent.futures
import os
from collections.abc import (
    AsyncGenerator,
    AsyncIterable,
    Callable,
    Iterable,
    Iterator,
    Mapping,
    Sequence,
)
from contextlib import aclosing
from datetime import timedelta
from itertools import islice
from pathlib import Path
from types import TracebackType
from typing import Any, overload
from urllib.parse import quote

import httpx

from .base.errors import ApiError, warn
from .base.tables import Table
from .functions import AsyncFunction
from .functions.comparing.comparer import Comparer
from .functions.environment import Environments
from .many.copies import with_copy_group
from .many.maps import Map, Plan, Prepare
from .models import AsyncModels
from .net.transport import Api
from .receipts import Keys, Receipt
from .receipts.checks.basics import described
from .sets import AsyncSets
from .sets.check_report import CheckReport
from .sets.checks import Checking
from .sets.stages import find_successor, ids_to_follow, retry_stage
from .storage import AsyncBlobs, before, delete_many, delete_one
from .tasks.answers import Answer, Event, NodeInfo, TaskInfo
from .tasks.arguments import rows, warn_of_replicates
from .tasks.doubt import warn_of_task
from .tasks.events import POSITION, events_of
from .tasks.logs import LiveLog
from .tasks.receipt_source import ReceiptSource, read_log_key, read_witnesses
from .tasks.replicates import EqualReplicates
from .tasks.result_folder import ResultFolder
from .tasks.retries import RepairReport
from .tasks.saving import save_files, url_of, warn_of_failed_rows, warn_of_lost_files
from .tasks.submission import TIME_LIMIT, Input, Prepared, Program, submission
from .tasks.waiting import AsyncTask
from .tasks.work import BATCH, Stream, Work

Future = AsyncTask[Any] | concurrent.futures.Future[Any]  # a task of either kind of mesh


def _task_filters(
    tags: Mapping[str, str] | None, filters: Mapping[str, str]
) -> dict[str, str | list[str]]:
    query: dict[str, str | list[str]] = {**filters}
    if tags:
        query["tag"] = [f"{key}={value}" for key, value in tags.items()]
    return query


def _id_of(task: Answer | Future | TaskInfo | str) -> str:
    """Returns a task's id. For a future of a run in segments, it is that of the latest segment."""
    if isinstance(task, concurrent.futures.Future):
        task = vars(task)["_task"]  # It is a task of the blocking mesh.
    if isinstance(task, Answer):
        return task.task.id
    if isinstance(task, (AsyncTask, TaskInfo)):
        return task.id
    if not isinstance(task, str):
        raise TypeError(
            f"expected an answer, a task or its id, not a {type(task).__name__}; a function's "
            "submit returns its task, and mesh.sets.check takes the id of a set"
        )
    return task


class AsyncMesh:
    """An Ambient VCP mesh.

    By default, the address comes from VCP_SERVER and the token from VCP_TOKEN or VCP_TOKEN_FILE;
    without them, what `vcp login` remembered is used, or else a vcpd on this machine. If several
    coordinators share the mesh, separate their addresses with commas.

    `ca_fingerprint` or VCP_CA_FINGERPRINT makes the mesh's own certificate authority the only one
    that is trusted. A token may carry it.

    `ca_file` or VCP_CA_FILE is a PEM file of certificate authorities to trust in addition to the
    system's. `log_key` or VCP_LOG_KEY is the verifier key of the transparency log, or a file with
    it.

    Functions run in Python 3.11, or in 3.13 if they need SciPy or scikit-learn. `python_version` or
    VCP_PYTHON_VERSION is "3.13" to run all of them in that. `python` or VCP_PYTHON replaces the
    package's interpreters.

    `witnesses` are the keys of the log's witnesses, one per line, or a file with them. A receipt is
    then valid only if `required_witnesses` of them, by default all, have cosigned its checkpoint.

    While the coordinator is away, a request is repeated for at least `keep_trying` seconds, up to
    12 hours. Nothing is submitted twice.

    `compare=N` also runs the first N calls of each function on this machine, side effects included,
    and raises ResultsDiffer if a node's outcome is another. `compare_tolerance` is the relative
    tolerance for floats, or a pair of that and an absolute one. A function, a pool or an executor
    may have its own values of both.
    """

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
        trusted = read_witnesses(witnesses, required_witnesses)
        comparer = Comparer(compare, compare_tolerance)
        self._api = Api(server, token, ca_file, ca_fingerprint, keep_trying)
        self._work = Work(self._api)
        self._environments = Environments(
            self._work,
            python or os.environ.get("VCP_PYTHON"),
            python_version or os.environ.get("VCP_PYTHON_VERSION") or None,
            comparer,
        )
        self.sets = AsyncSets(self._work)
        self.blobs = AsyncBlobs(self._api)
        self.models = AsyncModels(self._work, self.run, self._answer)
        self._receipts = ReceiptSource(self._api, read_log_key(log_key), trusted)
        self.receipt_of: Callable[[Answer], Receipt] | None = None
        self.file_of: Callable[[Answer, str], bytes] | None = None

    @property
    def server(self) -> str:
        """The coordinator's address."""
        return self._api.server

    async def __aenter__(self) -> AsyncMesh:
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        if isinstance(error, (KeyboardInterrupt, asyncio.CancelledError)):
            self._work.waiting.cancel_all()
        await self.aclose()

    async def aclose(self) -> None:
        """Closes the connections. Tasks keep running, except those of an unfinished `map`."""
        if self._api.is_forked:  # The parent process still uses the connections and the tasks.
            return
        try:
            await self._work.waiting.close()
        finally:
            await self._api.close()

    # --- Running programs

    async def run(
        self,
        /,
        program: Program,
        *args: Any,
        input: Input = None,
        function: str | None = None,
        time_limit: int = TIME_LIMIT,
        **options: Any,
    ) -> Answer:
        """Runs a program on a node and returns its answer. Raises TaskFailed if it fails.

        `program` is a file, a module's bytes, or the name or id of an uploaded module. `args` are
        the program's arguments or, with `function`, those of the exported function. `input` is
        standard input: bytes, text, a path or an open file. `time_limit` is in seconds. `options`
        are other members of a submission in the REST API; `files` can also be paths of files and
        folders, or map names to contents, and `verify` names a mode of verification, such as
        "refereed". Interrupting this call cancels the task.

        With `checkpoints=True`, the program's state is saved about every ten minutes, so that it
        survives the loss of its node; `checkpoint_gas=N` saves it after every N gas instead.
        `time_limit` is then 30 days by default, and otherwise an hour.

        `success_codes=[10, 20]` names the exit codes besides 0 that count as success. With
        `running_clock=True`, the program's clock advances as it computes, and its start depends on
        the seed.
        """
        task = await self.submit(
            program, *args, input=input, function=function, time_limit=time_limit, **options
        )
        return await self._work.answer(task)

    async def submit(
        self,
        /,
        program: Program,
        *args: Any,
        input: Input = None,
        function: str | None = None,
        time_limit: int = TIME_LIMIT,
        **options: Any,
    ) -> AsyncTask[Answer]:
        """Like `run`, but returns without waiting for the result."""
        options = await self._work.with_files(options)
        body = submission(await self._work.upload(program), function, args, time_limit, options)
        [task] = await self._work.submit([(body, input)], self._answer)
        return task

    async def submit_all(
        self,
        /,
        program: Program,
        args: Iterable[Sequence[Any]] | None = None,
        *,
        inputs: Iterable[Input] | None = None,
        function: str | None = None,
        time_limit: int = TIME_LIMIT,
        **options: Any,
    ) -> list[AsyncTask[Answer]]:
        """Submits a task for each pair of `args` and `inputs`, in batches. An item of `args` is a
        list of arguments, or a single one. With `copies=True`, a task that takes much longer than
        the others is copied to idle nodes."""
        options = await self._work.with_files(with_copy_group(options))
        module = await self._work.upload(program)
        bodies = (
            (submission(module, function, each, time_limit, options), input)
            for each, input in warn_of_replicates(rows(args, inputs), options)
        )
        tasks: list[AsyncTask[Answer]] = []
        group = self._work.waiting.group("the job")
        group.has_futures = True
        group.replicates = EqualReplicates()
        try:
            while batch := list(islice(bodies, BATCH)):
                tasks += await self._work.submit(batch, self._answer, group=group)
        except BaseException as error:
            if isinstance(error, ApiError) and error.index is not None:
                error.index += len(tasks)
            await self._work.cancel(tasks)
            raise
        group.is_closed = True
        return tasks

    def map(
        self,
        /,
        program: Program,
        args: Iterable[Sequence[Any]] | AsyncIterable[Sequence[Any]] | None = None,
        *,
        inputs: Iterable[Input] | AsyncIterable[Input] | None = None,
        function: str | None = None,
        time_limit: int = TIME_LIMIT,
        progress: bool | None = None,
        return_exceptions: bool = False,
        **options: Any,
    ) -> Map[Answer]:
        """Like `submit_all`, but yields the answers, in the same order.

        Reads its input up to 10,000 tasks ahead. The first failed task raises TaskFailed; with
        `return_exceptions`, the error is yielded in the answer's place. Unfinished tasks are
        cancelled when the iterator is closed or dropped, as by leaving a loop over it, and at the
        latest when the mesh is closed or the program ends. Shows a progress bar on terminals and in
        notebooks; `progress` overrides this.
        """

        def pairs(args: Any, inputs: Any) -> Iterator[tuple[Any, ...]]:
            for each, input in warn_of_replicates(rows(args, inputs), options):
                yield (each,) if inputs is None else (each, input)

        async def preparer() -> Prepare:
            module = await self._work.upload(program)
            ready = await self._work.with_files(with_copy_group(options))

            def prepare(each: Sequence[Any], input: Input = None) -> Prepared:
                return submission(module, function, each, time_limit, ready), input

            return lambda row: prepare(*row)

        plan = Plan(
            (args, inputs),
            pairs,
            preparer,
            self._answer,
            progress,
            return_exceptions,
            compares_replicates=True,
        )
        return Map(self._work, plan)

    @overload
    def function[**P, T](self, function: Callable[P, T], /) -> AsyncFunction[P, T]: ...

    @overload
    def function[**P, T](
        self, /, *, time_limit: int = ..., **options: Any
    ) -> Callable[[Callable[P, T]], AsyncFunction[P, T]]: ...

    def function(
        self, function: Any = None, /, *, time_limit: int = TIME_LIMIT, **options: Any
    ) -> Any:
        """A decorator that runs a function on nodes. `time_limit` and `options` are as for
        `run`. With `exact=True`, results keep their tuples and dictionary keys.
        `python_version` and `compare` are as for the mesh, and `packages` names pure Python
        packages that the function imports. `returns_paths=True` spares a call that returns a
        `Path` a second run. With `stdout=True`, what a call prints is part of its verified result,
        and is written to standard output here.

        An argument that is marked with `ambient_vcp.send(path)` brings its file or folder along.
        With `out=FOLDER`, the files that a call writes are in that folder when it returns."""
        if function is None:
            return lambda function: AsyncFunction(self._environments, function, time_limit, options)
        return AsyncFunction(self._environments, function, time_limit, options)

    async def upload(self, /, program: Program) -> str:
        """Uploads a module, once per client, and returns its id."""
        return await self._work.modules.upload_for_user(program)

    # --- Inspecting the mesh

    async def task(self, /, task_id: str) -> AsyncTask[Answer]:
        """Returns an existing task by its id, or by a unique prefix of at least 8 characters."""
        return await self._work.waiting.find(task_id, self._answer)

    async def timeline(self, /, task_id: str) -> dict[str, Any]:
        """Returns a task's timeline. Each of its "attempts" has a node, times, an outcome, a
        judgement and a log."""
        return dict((await self.request("GET", f"/tasks/{task_id}/timeline")).json())

    async def retry(self, /, task_id: str, **options: Any) -> AsyncTask[Answer]:
        """Submits an ended task again, outside any set, and returns the new task.

        `time_limit`, `limits`, `checkpoints` and `checkpoint_gas` replace the task's values. With
        `resume=True`, it continues from its last verified checkpoint. If it must start over, as
        with more memory, a warning says why. `dependents=True` also retries the tasks and sets that
        were cancelled because of it.

        With `suspect=True, dependents=True`, it repairs a suspect task and the stages that read its
        files, and waits for them. The returned task's `repair` counts the results that changed.
        """
        response = await retry_stage(self._api, task_id, False, options)
        if not options.get("dependents"):
            return await self.task(response["task_id"])
        task = await self.task(await find_successor(self._api, task_id, response))
        if "repair" in response:
            task.repair = RepairReport.read(response["repair"])
        return task

    async def retry_with_dependents(self, /, task_id: str, **options: Any) -> dict[str, str]:
        """Retries a failed or cancelled task, and the tasks and sets that were cancelled because of
        it. Maps the id of each stage to the id to follow, which for a set is the same.
        `options` are as for `retry`, and apply only to this task."""
        options["dependents"] = True
        return ids_to_follow(await retry_stage(self._api, task_id, False, options))

    async def retry_suspect(self, /) -> dict[str, str]:
        """Runs the tasks again whose results rest on a node that was caught later, unless that has
        been done already. Maps the id of each to the id of its retry, and warns about refusals."""
        retried = {}
        for task in reversed(await self.tasks(None, suspect=True)):
            if "retry_id" in task.data:
                continue
            try:
                answer = await self.request("POST", f"/tasks/{task.id}/retry")
            except ApiError as refused:
                if refused.status not in (404, 409, 422):
                    raise
                warn(f"task {task.id} cannot be retried: {refused}")
            else:
                retried[task.id] = answer.json()["task_id"]
        return retried

    async def check(
        self,
        /,
        task: Answer | Future | TaskInfo | str,
        *,
        repair: bool = False,
        timeout: float | None = None,
    ) -> CheckReport:
        """Has the coordinator run a completed task again, and waits for its report. It takes an
        answer, a task or a task id. Warnings, `repair` and `timeout` are as for `sets.check`."""
        return await Checking(self._api, _id_of(task), is_set=False).run({}, repair, timeout)

    async def cancel_check(self, /, task: Answer | Future | TaskInfo | str) -> CheckReport:
        """Cancels the check of a task, and returns its report."""
        return await Checking(self._api, _id_of(task), is_set=False).cancel()

    def _answer(self, task: TaskInfo) -> Answer:
        return Answer.read(task, self.receipt_of, self.file_of)

    async def tasks(
        self,
        /,
        limit: int | None = 100,
        *,
        tags: Mapping[str, str] | None = None,
        suspect: bool = False,
        **filters: str,
    ) -> Table[TaskInfo]:
        """Returns this owner's tasks, newest first, such as `tasks(status="failed")` or
        `tasks(tags={"team": "vision"})`. With `limit=None`, returns all of them. With `suspect`,
        returns only those whose results rest on the word of a node that was caught later."""
        query = _task_filters(tags, {**filters, "suspect": "true"} if suspect else filters)
        return Table([TaskInfo.read(it) async for it in self._api.items("/tasks", query, limit)])

    async def delete_task(self, /, task_id: str) -> None:
        """Deletes an ended task with its result and receipt. Its input files occupy space until
        `blobs.delete_orphaned()` is called."""
        await delete_one(self._api, "tasks", task_id)

    async def delete_tasks(
        self,
        /,
        *,
        all: bool = False,
        older_than: timedelta | None = None,
        tags: Mapping[str, str] | None = None,
        **filters: str,
    ) -> dict[str, int]:
        """Like `delete_task` for all of this owner's tasks that match the filters of `tasks` and
        ended at least `older_than` ago. Without a filter, it needs `all=True`. Returns how many
        were `deleted`, and how many were kept as `unfinished`, `in_sets` or `needed` by others."""
        query = {"all": all, **before("ended_before", older_than), **_task_filters(tags, filters)}
        return await delete_many(self._api, "tasks", query)

    async def nodes(self, /, limit: int | None = None, **filters: str) -> Table[NodeInfo]:
        """Returns the mesh's nodes, such as `nodes(status="online")`."""
        return Table([NodeInfo.read(it) async for it in self._api.items("/nodes", filters, limit)])

    async def receipt(self, /, answer: Answer | Future | TaskInfo | str) -> Receipt:
        """Returns the receipt of an answer, a task (such as a function call) or a task id. Also
        fetches the receipts that it depends on, and waits a limited time for the required
        witnesses."""
        return await self._receipts.receipt(await self._answer_of(answer))

    async def _answer_of(self, answer: Answer | Future | TaskInfo | str) -> Answer:
        """Returns a task's answer, and waits for it if necessary. Raises TaskFailed."""
        if isinstance(answer, concurrent.futures.Future):
            answer = vars(answer)["_task"]  # It is a task of the blocking mesh.
        if isinstance(answer, TaskInfo):
            # A receipt must be compared with the result that the caller has read, if there is one.
            has_result = "output" in (answer.data.get("result") or {})
            if answer.status == "completed" and has_result:
                if "set_id" not in answer.data:  # `sets.tasks` warns once for all rows.
                    warn_of_task(answer.data)
                return self._answer(answer)
            answer = answer.id
        if isinstance(answer, str):
            answer = await self.task(answer)
        if isinstance(answer, AsyncTask):
            result = await asyncio.shield(answer)
            assert answer._completed is not None
            answer = result if isinstance(result, Answer) else Answer.read(answer._completed)
        if not isinstance(answer, Answer):
            raise TypeError(
                f"expected an answer or a task, not a {type(answer).__name__}; a function's "
                "submit returns its task"
            )
        return answer

    async def file(self, /, answer: Answer | Future | TaskInfo, path: str) -> bytes:
        """Fetches a file that the program wrote below `/out`. Raises ReceiptError if its hash
        differs from the hash listed in the answer."""
        answer = await self._answer_of(answer)
        content = (await self.request("GET", url_of(answer, path))).content
        listed = answer._listed_by_path.get(path)
        answer._check_file(listed, {"path": path, **described(content)})
        return content

    async def save(
        self,
        /,
        answer: Answer | Future | TaskInfo,
        folder: str | os.PathLike[str],
        *,
        remove_earlier: bool = False,
    ) -> list[Path]:
        """Saves all output files of an answer or a task in a folder, and returns their paths.

        Never writes through a link. Warns about other files in the folder. With `remove_earlier`,
        also removes unchanged files that an earlier process saved there.
        """
        answer = await self._answer_of(answer)
        request = answer.task._request
        results = ResultFolder.at(folder, request.digests() if request else ())
        paths = await save_files(self._api, answer, results)
        if results.finish(paths, remove_earlier):
            await warn_of_failed_rows(self._api, answer, folder)
        await warn_of_lost_files(self._api, answer)
        return [Path(folder, path) for path in paths]

    async def link(
        self,
        /,
        answer: Answer | TaskInfo | str,
        path: str | None = None,
        *,
        filename: str | None = None,
        valid_for: timedelta = timedelta(hours=1),
    ) -> str:
        """Returns a URL from which anyone can download the output of an ended task, or its file
        `path` below `/out`. It works for up to a week, but not without this token or the task."""
        task = answer.task if isinstance(answer, Answer) else answer
        id = quote(task if isinstance(task, str) else task.id, safe="")
        seconds = int(valid_for.total_seconds())
        asked = {"file": path, "filename": filename, "valid_for_sec": seconds}
        body = {name: value for name, value in asked.items() if value is not None}
        link = (await self.request("POST", f"/tasks/{id}/links", json=body)).json()
        return f"{self.server}{link['path']}"

    def events(
        self,
        /,
        *kinds: str,
        after: int | None = None,
        tags: Mapping[str, str] | None = None,
        **filters: str,
    ) -> Stream[Event]:
        """Yields events as they happen, indefinitely. `kinds` are "task", "node" and "round" by
        default, and may include "probation". `after` resumes after the event with that id. `tags`,
        `task_id` and `set_id` select tasks."""
        query = _task_filters(tags, filters)
        if kinds:
            query["types"] = ",".join(kinds)
        return Stream(self._follow("/events", query, after))

    def log(self, /, task_id: str) -> Stream[str]:
        """Yields a task's standard error live until the task ends. A line in brackets marks where a
        long log was cut or where it restarts."""

        async def groups() -> AsyncGenerator[Sequence[str]]:
            log = LiveLog()
            async with aclosing(self._follow(f"/tasks/{task_id}/events", {})) as stream:
                async for events in stream:
                    texts = (log.text_of(event.kind, event.data) for event in events)
                    yield [text for text in texts if text]
                    if any(event.kind == "end" for event in events):
                        return

        return Stream(groups())

    async def _follow(
        self, path: str, params: Mapping[str, str | list[str]], after: int | None = None
    ) -> AsyncGenerator[Sequence[Event]]:
        """Yields a stream's events in groups, and resumes the stream when the connection breaks."""
        while True:
            headers = {} if after is None else {"Last-Event-ID": str(after)}
            answer = await self._api.open("GET", path, endless=True, params=params, headers=headers)
            if after is None and "Last-Event-ID" in answer.headers:
                after = int(answer.headers["Last-Event-ID"])
            try:
                async for events in events_of(answer):
                    for event in events:
                        after = event.number or after
                    yield [event for event in events if event.kind != POSITION]
            except httpx.TransportError:
                pass
            finally:
                await answer.aclose()
            await asyncio.sleep(0.1)

    async def request(self, /, method: str, path: str, **options: Any) -> httpx.Response:
        """Sends a request to the API, relative to /api/v1. Options are those of httpx.

        The request is retried while the coordinator is unreachable. A POST gets an Idempotency-Key
        unless it has one, or uploads a blob, a module or a model update, which are already
        idempotent. Content from an iterator is sent only once.
        """
        return await self._api.request(method, path, **options)
