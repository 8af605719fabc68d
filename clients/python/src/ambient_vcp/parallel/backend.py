# SPDX-License-Identifier: Apache-2.0
"""The backend that runs joblib's calls on nodes."""

from __future__ import annotations

import copy
import itertools
import sys
from collections.abc import Callable
from typing import Any

from joblib.parallel import FallbackToBackend, ParallelBackendBase

from ..blocking import Mesh
from ..blocking.unread import Outcome
from ..functions.origins import Origins, top_level
from ..functions.seeds import Seeds
from ..tasks.files import repeatable
from .batches import Batches, Future, attempt, count_threads, default_mesh, failed
from .reports import Reports
from .sklearn_calls import add_advice, portable, stays_here

# The options of joblib's own backends that concern processes and their shared memory.
JOBLIBS_OPTIONS = {
    "context",
    "idle_worker_timeout",
    "max_nbytes",
    "maxtasksperchild",
    "mmap_mode",
    "prefer",
    "require",
    "temp_folder",
    "verbose",
}


class MeshBackend(ParallelBackendBase):  # type: ignore[misc]
    """Runs each batch of calls as one task. `mesh` defaults to `Mesh()`, and the other options are
    `initializer`, `initargs`, `seed_per_call` and those of `mesh.function`."""

    default_n_jobs = -1
    supports_inner_max_num_threads = True  # A call has one thread.
    supports_retrieve_callback = True

    def __init__(
        self, nesting_level: int | None = None, mesh: Mesh | None = None, **options: Any
    ) -> None:
        super().__init__(nesting_level=nesting_level)
        if options.get("files") is not None:
            options["files"] = repeatable(options["files"])
        self.parallel: Any = None
        self._given = {"mesh": mesh, **options}
        self._options = self._given
        self._threads: int | None = None
        self._origins = Origins({})
        self._loops = itertools.count()  # The copies that `configure` makes share it.

    @property
    def _mesh(self) -> Mesh:
        return self._options["mesh"] or default_mesh()

    def configure(self, n_jobs: int = 1, parallel: Any = None, **options: Any) -> int:
        self._threads = None
        if parallel is not self.parallel:
            # All loops in a `parallel_config` get this object, and they may run at the same time.
            own = copy.copy(self)
            own.parallel = parallel
            raise FallbackToBackend(own)
        self._options = {**self._given, **options}
        return self.effective_n_jobs(n_jobs)

    def effective_n_jobs(self, n_jobs: int | None) -> int:
        """Never returns 1, for which joblib would run the calls here, without verification."""
        if n_jobs == 0:
            raise ValueError("n_jobs == 0 in Parallel has no meaning")
        if n_jobs is not None and n_jobs > 0:
            return max(n_jobs, 2)
        threads = self._threads = self._threads or count_threads(self._mesh)
        return max(threads + 1 + (n_jobs or -1), 2)

    def compute_batch_size(self) -> int:
        return self._batches.size

    def start_call(self) -> None:
        ignored = {"mesh", *JOBLIBS_OPTIONS}
        options = {name: it for name, it in self._options.items() if name not in ignored}
        seeds = Seeds(options, self._loops)
        self._seeds = seeds.start_job()
        self._reports = Reports(self._mesh, "the loop", "batch_size")
        self._outcome = Outcome(self._reports.unread)
        self._batches = Batches(self._mesh, options, self._reports, seeds.are_per_call)

    def stop_call(self) -> None:
        self._reports.warn_of_doubt()

    def submit(self, func: Any, callback: Callable[[Future], None]) -> Future:
        """Never raises, because joblib also calls this from the callbacks of earlier batches."""
        functions = [function for function, _, _ in func.items]
        try:
            if all(map(stays_here, functions)):
                future = attempt(func)
            else:
                # scikit-learn fits the estimators that it passes, but uses only what is returned.
                homes = {top_level(getattr(it, "__module__", "")) for it in functions}
                reports_changes = self.parallel.n_jobs == 1 and homes != {"sklearn"}
                items = [portable(it, self._origins) for it in func.items]
                [future] = self._batches.submit([items], self._seeds, reports_changes)
        except Exception as error:
            future = failed(error)
        outcome = self._outcome
        future.add_done_callback(lambda it: outcome.record(it.exception()))
        future.add_done_callback(callback)
        return future

    apply_async = submit  # the name before joblib 1.5

    def retrieve_result_callback(self, out: Future) -> list[Any]:
        return list(map(add_advice, out.result()))

    def abort_everything(self, ensure_ready: bool = True) -> None:
        # joblib calls this while it raises an exception, and when its generator is dropped.
        if sys.exc_info()[0] not in (None, GeneratorExit):
            self._outcome.is_read = True
        self._outcome.report()
        self._batches.cancel()
        self._reports.warn_of_doubt(is_abandoned=True)
