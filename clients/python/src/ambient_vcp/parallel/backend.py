# SPDX-License-Identifier: Apache-2.0
"""The backend that runs joblib's calls on nodes."""

from __future__ import annotations

import concurrent.futures
import dataclasses
import functools
import os
import warnings
from collections.abc import Callable
from typing import Any

from joblib.parallel import ParallelBackendBase

from ..base.errors import ApiError, warn
from ..blocking import Function, Mesh, Task
from ..functions import Calls
from ..functions.origins import Origins
from ..functions.riders import batch
from ..tasks.arguments import SAME_NUMBERS
from ..tasks.files import repeatable
from .exceptions import recreate, recreate_warning
from .sklearn_calls import portable, stays_here

# What joblib passes to every backend. It concerns processes and their shared memory.
JOBLIBS_OPTIONS = {
    "context",
    "max_nbytes",
    "mmap_mode",
    "prefer",
    "require",
    "temp_folder",
    "verbose",
}
ASSUMED_THREADS = 8  # if no node is online yet, or the token may not list them
# A batch grows until it reaches one of these.
BATCH_MS, BATCH_BYTES, BATCH_CALLS = 500, 16 << 20, 1000

Future = concurrent.futures.Future[Any]


class MeshBackend(ParallelBackendBase):  # type: ignore[misc]
    """Runs each batch of calls as one task. `mesh` defaults to `Mesh()`, and the other options are
    those of `mesh.function`."""

    default_n_jobs = -1
    supports_retrieve_callback = True

    def __init__(
        self, nesting_level: int | None = None, mesh: Mesh | None = None, **options: Any
    ) -> None:
        super().__init__(nesting_level=nesting_level)
        if options.get("files") is not None:
            options["files"] = repeatable(options["files"])
        self._given = {"mesh": mesh, **options}
        self._options = self._given
        self._threads: int | None = None
        self._functions: dict[str, tuple[Function[Any, Any], Calls]] = {}
        self._running: dict[Future, tuple[Calls, int, int]] = {}  # with their calls and bytes
        self._origins = Origins({})
        self._shown: set[tuple[type, str]] = set()  # the warnings from nodes
        self._batch_size = 1

    @property
    def _mesh(self) -> Mesh:
        settings = frozenset(it for it in os.environ.items() if it[0].startswith("VCP_"))
        return self._options["mesh"] or _default_mesh(os.getpid(), settings)

    def configure(self, n_jobs: int = 1, parallel: Any = None, **options: Any) -> int:
        self.parallel = parallel
        own = {name: it for name, it in options.items() if name not in JOBLIBS_OPTIONS}
        self._options = {**self._given, **own}
        self._threads = None
        return self.effective_n_jobs(n_jobs)

    def effective_n_jobs(self, n_jobs: int | None) -> int:
        """Never returns 1, for which joblib would run the calls here, without verification."""
        if n_jobs == 0:
            raise ValueError("n_jobs == 0 in Parallel has no meaning")
        if n_jobs is not None and n_jobs > 0:
            return max(n_jobs, 2)
        if self._threads is None:
            try:
                nodes = [node.data for node in self._mesh.nodes(status="online")]
                self._threads = sum(it.get("threads") or it["slots"] for it in nodes)
            except ApiError:
                self._threads = 0
        return max((self._threads or ASSUMED_THREADS) + 1 + (n_jobs or -1), 2)

    def compute_batch_size(self) -> int:
        # Batches depend on timing, so their tasks would differ from run to run.
        is_repeatable = self._options.get("reuse") or self._options.get("seed") is not None
        return 1 if is_repeatable else self._batch_size

    def start_call(self) -> None:
        self._functions.clear()
        self._shown.clear()
        self._batch_size = 1
        if self._options.get("reuse") and self._options.get("seed") is None:
            warn(SAME_NUMBERS)

    def submit(self, func: Any, callback: Callable[[Future], None]) -> Future:
        """Never raises, because joblib also calls this from the callbacks of earlier batches."""
        future = Future()
        try:
            if all(stays_here(function) for function, _, _ in func.items):
                future.set_result(func())
            else:
                future = self._submit([portable(it, self._origins) for it in func.items])
        except Exception as error:
            future.set_exception(error)
        future.add_done_callback(callback)
        return future

    apply_async = submit  # the name before joblib 1.5

    def retrieve_result_callback(self, out: Any) -> list[Any]:
        if not hasattr(out, "id"):  # It ran here, or could not be sent.
            return list(out.result())
        calls, size, sent_bytes = self._running.pop(out, (None, 0, 0))
        match out.result():
            case (list(results), None, list(shown)) if calls and len(results) == size:
                self._show(shown, calls, out.id)
                self._adapt(size, sent_bytes, out._task._completed.data["result"])
                return results
            case (_, dict(error), list(shown)) if calls:
                self._show(shown, calls, out.id)
                raise recreate(error, calls.sent_classes, out.id)
        raise ValueError(f"the result of task {out.id} is not that of its calls")

    def abort_everything(self, ensure_ready: bool = True) -> None:
        with self.parallel._lock:  # A callback may be submitting the next batch.
            tasks = [it._task for it in self._running if isinstance(it, Task)]
            self._running.clear()
        mesh = self._mesh
        mesh._loop.clean_up(lambda: mesh._async._work.cancel(tasks))

    def _submit(self, items: list[tuple[Any, Any, Any]]) -> Future:
        function, calls = self._function(getattr(items[0][0], "__name__", "the function"))
        call, content = calls.prepare((items,), called=[it for it, _, _ in items])
        [future] = function._submit_all(calls, [(call, content)])
        self._running[future] = calls, len(items), len(content) + call.file_bytes
        return future

    def _show(self, described: list[Any], calls: Calls, task_id: str) -> None:
        """Shows each warning that passed a node's filters once, as a worker process would."""
        for each in described[: batch.WARNINGS]:
            warning = recreate_warning(each, calls.sent_classes, task_id)
            if (key := (type(warning), str(warning))) not in self._shown:
                self._shown.add(key)
                warnings.showwarning(warning, type(warning), f"task {task_id}", 0, line="")

    def _adapt(self, size: int, sent_bytes: int, result: dict[str, Any]) -> None:
        """Sizes batches by their time on a node, because the rest is the same for any size."""
        moved = sent_bytes + len(result["output"])
        growth = min(2, BATCH_MS / max(result.get("execution_time_ms", 0), 1), BATCH_BYTES / moved)
        self._batch_size = max(1, min(int(size * growth), BATCH_CALLS))

    def _function(self, name: str) -> tuple[Function[Any, Any], Calls]:
        """Returns the function that runs batches. It has the name of the user's, for messages."""
        if name not in self._functions:
            run = functools.partial(batch.run)
            vars(run)["__name__"] = name
            options = {key: it for key, it in self._options.items() if key != "mesh"}
            function = self._mesh.function(**{**options, "exact": True})(run)
            inner = function._function
            inner._terms = dataclasses.replace(inner._terms, stores_large_values=True)
            calls = function._start_calls()
            calls.repeats_warnings = False
            self._functions[name] = function, calls
        return self._functions[name]


@functools.cache
def _default_mesh(process: int, settings: frozenset[tuple[str, str]]) -> Mesh:
    """Returns one mesh for all uses of the backend, because joblib never closes a backend."""
    return Mesh()
