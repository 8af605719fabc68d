# SPDX-License-Identifier: Apache-2.0
"""Sets: groups of tasks that keep running after this program has ended."""

from __future__ import annotations

import asyncio
from array import array
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from datetime import timedelta
from itertools import islice
from typing import Any

from ..base.errors import ApiError, MeshError, logger
from ..base.tables import Row, Table
from ..net.releases import request_since
from ..net.transport import once
from ..receipts.claims import Request
from ..storage import before, delete_many, delete_one
from ..tasks import waiting
from ..tasks.answers import TaskInfo
from ..tasks.arguments import rows, warn_of_replicates
from ..tasks.doubt import Doubt
from ..tasks.replicates import EqualReplicates, combination_of
from ..tasks.retries import RepairReport
from ..tasks.retry_advice import ask_for_retries, describe_retry
from ..tasks.saving import warn_of_discarded
from ..tasks.submission import TIME_LIMIT, Input, Prepared, Program, refuse_repair, submission
from ..tasks.uploads.uploader import for_each
from ..tasks.work import BATCH, Stream, Work
from .batches import SetItem, items_of_set
from .check_report import CheckReport
from .checks import Checking, check_options
from .kept_files import with_kept_files
from .parameters import Parameters
from .reading import Reading
from .results import result_rows, warn_of_items
from .stages import ids_to_follow, retry_stage, warn_if_incomplete
from .tasks import Sweep, SweepTask

Rows = list[dict[str, Any]]  # An alias, because AsyncSets has a method named `list`.

REMEMBERED_SETS = 16


@dataclass(frozen=True)
class SetInfo(Row):
    """A snapshot of a set. `data` has the API's complete response."""

    id: str
    status: str
    tasks: int
    completed: int
    failed: int
    data: dict[str, Any] = field(repr=False)

    @staticmethod
    def read(data: dict[str, Any]) -> SetInfo:
        return SetInfo(
            data["set_id"], data["status"], data["tasks"], data["completed"], data["failed"], data
        )

    @property
    def ended(self) -> bool:
        return self.status != "running"

    @property
    def never_submitted(self) -> int:
        """How many tasks were still missing when the set was stopped. `tasks` leaves them out."""
        return int(self.data.get("never_submitted", 0))

    @property
    def copies_started(self) -> int:
        """How many copies of slow tasks were started."""
        return int(self.data.get("copies_started", 0))

    @property
    def copies_won(self) -> int:
        """How many tasks got their result from their copies."""
        return int(self.data.get("copies_won", 0))

    @property
    def suspect(self) -> int:
        """How many rows of an ended set rest on a caught node. `list` does not count them."""
        return int(self.data.get("suspect", 0))

    @property
    def suspect_inputs(self) -> int:
        """Like `suspect`, for other rows that were computed from the files of a suspect task."""
        return int(self.data.get("suspect_inputs", 0))

    @property
    def repair(self) -> RepairReport | None:
        """The outcome of the `retry(suspect=True)` that returned this snapshot."""
        return RepairReport.read(self.data["repair"]) if "repair" in self.data else None

    def cells(self) -> dict[str, object]:
        return {
            "set": self.id,
            "name": self.data["name"],
            "status": self.status,
            "completed": f"{self.completed} of {self.tasks}",
            "failed": self.failed,
            "seconds left": self.data["seconds_left"],
        }


def _terms(name: str | None, tasks: int, on_failure: str, copies: bool) -> dict[str, Any]:
    """Returns the request for a set. Older coordinators do not know `copies`."""
    terms = {"name": name or "", "tasks": tasks, "on_failure": on_failure}
    return {**terms, "copies": True} if copies else terms


class AsyncSets:
    """A mesh's sets, as `mesh.sets`. Sets are identified by their ids."""

    def __init__(self, work: Work) -> None:
        self._api = work.api
        self._work = work
        self._advised: dict[str, Any] | None = None  # the set about which advice was last asked
        # The combination of each row in the latest sets, since tasks do not show their arguments.
        self._submitted: deque[tuple[str, Sequence[int]]] = deque(maxlen=REMEMBERED_SETS)

    async def submit(
        self,
        /,
        program: Program,
        args: Iterable[Sequence[Any]] | None = None,
        *,
        inputs: Iterable[Input] | None = None,
        name: str | None = "",
        on_failure: str = "continue",
        copies: bool = False,
        keep_files: bool = False,
        function: str | None = None,
        time_limit: int = TIME_LIMIT,
        **options: Any,
    ) -> SetInfo:
        """Submits a task for each pair of `args` and `inputs`, as one set. With
        `on_failure="cancel"`, the first failure cancels the other tasks. With `copies`, a task that
        takes much longer than the others is copied to idle nodes. With `keep_files`, what a program
        from vcp-build writes into its working folder becomes the files of its task."""
        refuse_repair(options)
        options = await with_kept_files(self._work, program, options, keep_files)
        module = await self._work.upload(program)
        options = await self._work.with_files(options)
        tasks = list(rows(args, inputs))
        bodies = (
            (submission(module, function, each, time_limit, options), input)
            for each, input in warn_of_replicates(tasks, options)
        )
        terms = _terms(name, len(tasks), on_failure, copies)
        combinations = array("q")
        id = await self._create(terms, bodies, lambda it: combinations.append(combination_of(it)))
        self._submitted.append((id, combinations))
        return await self.get(id)

    async def sweep(
        self,
        /,
        program: Program,
        *args: Any,
        parameters: Parameters,
        input: Input = None,
        name: str | None = "",
        on_failure: str = "continue",
        copies: bool = False,
        keep_files: bool = False,
        function: str | None = None,
        time_limit: int = TIME_LIMIT,
        **options: Any,
    ) -> SetInfo:
        """Submits a task for each combination of `parameters`, as one set.

        `parameters` maps names to lists of values, or is a data frame or a list of mappings with a
        row for each task. `{name}` and `{index}` are replaced in `args`, `input`, `env` and the
        paths in `files`. If `program` is a module's name and the first argument is a local file,
        that script is sent too, with the Python modules beside it that it imports. `on_failure`,
        `copies` and `keep_files` are as for `submit`.
        """
        refuse_repair(options)
        options = await with_kept_files(self._work, program, options, keep_files)
        settings = {**options, "name": name, "function": function}
        sweep = Sweep(program, parameters, args, input, settings)
        module = await self._work.upload(program)
        shared = await self._work.with_files({**options, "files": sweep.shared or None})

        async def prepare(task: SweepTask) -> Prepared:
            members = {**shared, **task.options}
            if task.files:
                own = await self._work.with_files({"files": task.files})
                members["files"] = [*shared.get("files", ()), *own["files"]]
            return submission(module, function, task.args, time_limit, members), task.input

        bodies = await for_each(sweep.tasks, prepare)
        terms = _terms(name, len(bodies), on_failure, copies)
        id = await self._create(terms, warn_of_replicates(bodies, options))
        self._submitted.append((id, array("q", map(SweepTask.combination, sweep.tasks))))
        return await self.get(id)

    def _replicates(self, id: str) -> EqualReplicates:
        return EqualReplicates(dict(self._submitted).get(id, ()))

    async def _create(
        self,
        terms: dict[str, Any],
        bodies: Iterator[Prepared],
        on_sent: Callable[[Request], None] = lambda request: None,
    ) -> str:
        """Creates a set with all of its tasks, and returns its id. Cancels it after an error."""
        answer = await self._api.request("POST", "/sets", json=terms, headers=once())
        id: str = answer.json()["set_id"]
        try:
            first = 0
            while batch := list(islice(bodies, BATCH)):
                places = ({"set_id": id, "set_index": first + i} for i in range(len(batch)))
                ready = await self._work.with_inputs(batch)
                outcomes = await self._work.post(
                    [{**body, **place} for (body, _), place in zip(ready, places, strict=True)]
                )
                for outcome in outcomes:
                    if "problem" in outcome:
                        raise ApiError(outcome["problem"])
                for _, request in ready:
                    on_sent(request)
                first += len(batch)
        except BaseException:
            try:
                await asyncio.wait_for(self.cancel(id), waiting.CANCEL_SECONDS)
            except (TimeoutError, MeshError):
                logger.warning("could not cancel the incomplete set %s", id)
            raise
        return id

    async def list(self, /, limit: int | None = 100) -> Table[SetInfo]:
        """Returns this owner's sets, newest first. With `limit=None`, returns all of them."""
        items = self._api.items("/sets", {}, limit)
        return Table([SetInfo.read(item) async for item in items])

    async def get(self, /, id: str) -> SetInfo:
        """Returns a set's current state."""
        return SetInfo.read((await self._api.request("GET", f"/sets/{id}")).json())

    async def summary(self, /, id: str) -> dict[str, Any]:
        """Counts a set's rows, also while it runs: by the `levels` at which they were really
        verified, the modes that were `requested`, the causes of `failures`, and more."""
        path = f"/sets/{id}/summary"
        response = await request_since(self._api, "0.6.0", "a summary", "GET", path)
        return {"suspect": 0, "suspect_inputs": 0, "suspect_sources": [], **response.json()}

    async def wait(self, /, id: str, *, repair: bool = False) -> SetInfo:
        """Waits until a set has ended. Logs a warning if it stands still for lack of nodes, or
        while they compile, and logs the calls that retry its failures.

        Warns of results that are suspect or have suspect inputs. With `repair`, it repairs them
        instead, in up to three rounds, and raises RepairFailed if any are left.
        """
        reading = Reading(self._api, [id], repair)
        await reading.wait()
        await self._log_advice(reading.sets[0])
        reading.warn()
        return SetInfo.read(reading.sets[0])

    async def _log_advice(self, info: dict[str, Any]) -> None:
        """Uses the log, because scripts that expect failed rows may turn warnings into errors."""
        if info["completed"] == info["tasks"] or info == self._advised:
            return
        self._advised = info
        for retry in await ask_for_retries(self._api, f"/sets/{info['set_id']}") or ():
            # A user who has cancelled a set needs advice only if more is at stake.
            if info["failed"] or retry["resumed"] or retry["dependents"]:
                logger.warning("%s: %s", retry["cause"], describe_retry(retry))

    async def cancel(self, /, id: str) -> SetInfo:
        """Cancels all tasks of a set."""
        return SetInfo.read((await self._api.request("POST", f"/sets/{id}/cancel")).json())

    async def retry(self, /, id: str, **options: Any) -> SetInfo:
        """Runs a set's failed and cancelled tasks again. The new tasks take their places. At
        the limit of pending tasks, waits until there is room for the rest. `options` are as for
        `Mesh.retry`. `indexes=[3, 7]` and `causes=["out_of_gas"]` choose among the tasks.

        With `suspect=True`, it runs the suspect rows again instead, and waits for them. The set
        then has the new results, and `repair` in the returned snapshot counts those that changed.
        `dependents=True` also repairs the later stages that read them.
        """
        response = await retry_stage(self._api, id, True, options)
        if options.get("dependents") or options.get("suspect"):
            reports = response.keys() & {"retry", "repair", "stages"}
            response = {**(await self.get(id)).data, **{it: response[it] for it in reports}}
        return SetInfo.read(response)

    async def retry_with_dependents(self, /, id: str, **options: Any) -> dict[str, str]:
        """Like `retry`, but also retries the tasks and sets that were cancelled because of this
        set. Maps the id of each stage to the id to follow, which for a set is the same."""
        return ids_to_follow(await retry_stage(self._api, id, True, options | {"dependents": True}))

    async def check(
        self,
        /,
        id: str,
        *,
        sample: int | None = None,
        indexes: Iterable[int] | None = None,
        node: str | None = None,
        repair: bool = False,
        timeout: float | None = None,
    ) -> CheckReport:
        """Has the coordinator run a set's completed rows again, and waits for its report. `indexes`
        and `node` select rows, and `sample` draws that many of them at random.

        Warns of a difference, of an unfinished check and of results in doubt. With `repair`, it
        repairs those and all later stages instead, and raises RepairFailed if any doubt is left.
        If the check takes over `timeout` seconds, it raises TimeoutError. The check then goes on,
        as it does after an interruption, and the same call waits for it again.
        """
        options = check_options(sample, indexes, node)
        return await Checking(self._api, id, is_set=True).run(options, repair, timeout)

    async def cancel_check(self, /, id: str) -> CheckReport:
        """Cancels the check of a set, and returns what it has found so far."""
        return await Checking(self._api, id, is_set=True).cancel()

    async def table(self, /, id: str, *, exit_codes: bool = False, repair: bool = False) -> Rows:
        """Waits for a set, and returns a row for each task, as `pandas.DataFrame` accepts them: the
        index, the parameters as text, the status, the failure, the output and, if that is a JSON
        object, its members. A model's batch has a row for each item. With `exit_codes`, each row
        also has the program's `exit_code`. `repair` is as for `wait`."""
        reading = Reading(self._api, [id], repair)

        async def read(seen: Doubt) -> Sequence[SetItem]:
            return [it async for it in items_of_set(self._api, reading.sets[0]["set_id"], seen)]

        items = await reading.collect(read)
        await self._log_advice(reading.sets[0])
        warn_if_incomplete(reading.sets[0])
        warn_of_items((f"item {item.index}", item.details) for item in items)
        warn_of_discarded(item.task for item in items)
        replicates = self._replicates(id)
        for item in items:
            replicates.add_row(item.task)
        replicates.warn()
        return result_rows([item.as_task() for item in items], exit_codes)

    async def delete(self, /, id: str) -> None:
        """Deletes an ended set with its tasks. Their input files occupy space until
        `mesh.blobs.delete_orphaned()` is called."""
        await delete_one(self._api, "sets", id)

    async def delete_many(
        self, /, *, all: bool = False, older_than: timedelta | None = None, **filters: str
    ) -> dict[str, int]:
        """Like `delete` for all of this owner's sets that have a `name` or ended at least
        `older_than` ago. Without a filter, it needs `all=True`. Returns how many were `deleted`,
        and how many were kept as `unfinished` or `needed` by other tasks."""
        query = {"all": all, **before("ended_before", older_than), **filters}
        return await delete_many(self._api, "sets", query)

    def tasks(
        self, /, id: str, status: str | None = None, *, repair: bool = False
    ) -> Stream[TaskInfo]:
        """Yields a set's tasks and their results in order, optionally filtered by status. With
        `repair`, it first waits as `wait` does, and raises RepairFailed if new doubt arises."""
        filters = {} if status is None else {"status": status}
        return Stream(Reading(self._api, [id], repair).stream(filters, self._replicates(id)))
