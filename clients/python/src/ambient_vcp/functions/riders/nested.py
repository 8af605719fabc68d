# SPDX-License-Identifier: Apache-2.0
"""Runs the `Parallel` loops inside a call one step after another, on a node that lacks joblib."""

import sys
from contextlib import nullcontext
from importlib.util import find_spec
from types import ModuleType
from typing import Any


class Parallel:
    def __init__(
        self, n_jobs: Any = None, backend: Any = None, return_as: str = "list", *_: Any, **more: Any
    ) -> None:
        _check(more)
        self.n_jobs = n_jobs
        self.return_as = return_as

    def __enter__(self) -> Any:
        return self

    def __exit__(self, *_: object) -> None:
        pass

    def __call__(self, iterable: Any) -> Any:
        results = (function(*args, **keywords) for function, args, keywords in iterable)
        return list(results) if self.return_as == "list" else results


def _config(*_: Any, **options: Any) -> Any:
    _check(options)
    return nullcontext()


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
    "parallel_backend": _config,
    "parallel_config": _config,
}


def install() -> None:
    if find_spec("joblib"):
        return
    module = sys.modules["joblib"] = sys.modules["joblib.parallel"] = ModuleType("joblib")
    vars(module).update(MEMBERS, parallel=module, __getattr__=_missing)
