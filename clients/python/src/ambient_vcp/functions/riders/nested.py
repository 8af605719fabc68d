# SPDX-License-Identifier: Apache-2.0
"""Runs the `Parallel` loops inside a call one step after another, on a node that lacks joblib."""

import sys
import warnings
from importlib.util import find_spec
from types import ModuleType
from typing import Any

CHANGED = (
    "a step of a nested Parallel changed its argument, and on a node that is the original, not a "
    "worker's copy; copy it in the step"
)
CONFIGS: list[dict[str, Any]] = [{}]  # The last one applies.


class Config:
    """Like joblib's, it takes effect when it is created."""

    def __init__(self, backend: Any = None, n_jobs: Any = None, *_: Any, **more: Any) -> None:
        _check(more)
        CONFIGS.append(_settings(backend=backend, n_jobs=n_jobs))

    def __enter__(self) -> None:
        pass

    def __exit__(self, *_: object) -> None:
        CONFIGS.pop()


class Parallel:
    checksum: Any

    def __init__(
        self, n_jobs: Any = None, backend: Any = None, return_as: str = "list", *_: Any, **more: Any
    ) -> None:
        _check(more)
        self.n_jobs = n_jobs
        self.return_as = return_as
        # By default, a nested loop uses threads, which share their arguments too.
        settings = _settings(backend=backend, n_jobs=n_jobs)
        has_processes = settings.get("backend") in ("loky", "vcp")
        self._expects_copies = has_processes and settings.get("n_jobs") != 1

    def __enter__(self) -> Any:
        return self

    def __exit__(self, *_: object) -> None:
        pass

    def __call__(self, iterable: Any) -> Any:
        results = (self._run(call) for call in iterable)
        return list(results) if self.return_as == "list" else results

    def _run(self, call: Any) -> Any:
        function, args, keywords = call
        before = Parallel.checksum(call) if self._expects_copies else None
        result = function(*args, **keywords)
        if before is not None and Parallel.checksum(call) != before:
            warnings.warn(CHANGED, RuntimeWarning, stacklevel=1)
        return result


def _settings(**given: Any) -> dict[str, Any]:
    return CONFIGS[-1] | {name: it for name, it in given.items() if it is not None}


def _check(options: dict[str, Any]) -> None:
    for name in ("initializer", "env", "files"):
        if options.get(name):
            raise TypeError(f"a nested Parallel has no workers; give {name}= to the outer one")


def _missing(name: str) -> None:
    raise AttributeError(f'joblib.{name} needs packages=["joblib"] on nodes')


MEMBERS = {
    "Parallel": Parallel,
    "cpu_count": lambda only_physical_cores=False: 1,
    "delayed": lambda function: lambda *args, **keywords: (function, args, keywords),
    "effective_n_jobs": lambda n_jobs=-1: 1,
    "parallel_backend": Config,
    "parallel_config": Config,
}


def install(checksum: Any) -> None:
    if find_spec("joblib"):
        return
    Parallel.checksum = checksum
    module = sys.modules["joblib"] = sys.modules["joblib.parallel"] = ModuleType("joblib")
    vars(module).update(MEMBERS, parallel=module, __getattr__=_missing)
