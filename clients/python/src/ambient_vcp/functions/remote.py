# SPDX-License-Identifier: Apache-2.0
"""Checks the options of a function that is to run on the mesh."""

from __future__ import annotations

import os
import weakref
from collections.abc import Callable, Mapping
from pathlib import Path
from types import FunctionType
from typing import Any

from ..base.errors import warn
from ..interpreter import checked_version
from ..tasks.files import repeatable
from ..tasks.scratch import preferred
from ..tasks.submission import refuse_repair
from .definition import Definition
from .environment import Environments
from .layer import Terms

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


class Remote:
    """A function with its options, and what its earlier calls have shown about it."""

    def __init__(
        self,
        envs: Environments,
        function: Callable[..., Any],
        time_limit: int,
        options: dict[str, Any],
    ) -> None:
        if not callable(function):
            raise TypeError(f"mesh.function needs a function, not a {type(function).__name__}")
        if options.get("success_codes"):
            raise TypeError("success_codes= is for programs; a function returns its result")
        refuse_repair(options)
        for name, remedy in OPTIONS_OF_POOLS.items():
            if options.get(name) is not None:
                raise TypeError(f"{name}= is not supported here; {remedy}")
        self.function = function
        self.time_limit = time_limit
        self.options = {**options}
        self.comparer = envs.comparer.overridden_by(self.options)
        self.exact = bool(self.options.pop("exact", False))
        self.returns_paths = bool(self.options.pop("returns_paths", False))
        self.stdout = self.options.pop("stdout", None)
        if self.stdout not in (True, False, None):
            raise TypeError(f"stdout must be True or False, not {self.stdout!r}")
        self.has_mixed_output = False  # whether a call has had to run again for that reason
        self.packages = self.options.pop("packages", None) or ()
        self.version = checked_version(self.options.pop("python_version", None))
        files = options.get("files")
        self.options["files"] = [] if files is None else repeatable(files)
        out = self.options.pop("out", None)
        if not isinstance(out, (str, os.PathLike, type(None))):
            raise TypeError(f"out is the folder for the files that calls write, not {out!r}")
        self.out = None if out is None else Path(out).absolute()
        if out is not None and os.path.isfile(out):
            warn(f"out must be a folder, but {out} is a file, so no written file can be saved")
        limits = options.get("limits") or {}
        if out is not None:
            size = limits.get("scratch_bytes") or limits.get("files_bytes")
            limits = self.options["limits"] = {
                "scratch_bytes": size or preferred(SCRATCH_BYTES, least=1),
                "files_bytes": size or SCRATCH_BYTES,
                **limits,
            }
        has_scratch = bool(self.packages or limits.get("scratch_bytes"))
        env, clock = tuple(options.get("env") or ()), bool(options.get("running_clock"))
        self.terms = Terms(
            has_scratch,
            out is not None,
            env,
            running_clock=clock,
            returns_printed=bool(self.stdout),
            is_reusable=is_reusable(options),
        )
        self.envs = envs
        self.work = envs.work
        if isinstance(function, FunctionType) and function not in _CHECKED:
            self.define()  # Refuses the function early, if possible.
            _CHECKED.add(function)

    def define(self) -> Definition:
        paths = (it["path"] if isinstance(it, dict) else it[0] for it in self.options["files"])
        modules = {str(path).partition("/")[0].removesuffix(".py") for path in paths}
        return Definition(
            self.function, self.exact, self.packages, modules, self.envs.generators, self.terms
        )


def is_reusable(options: Mapping[str, Any]) -> bool:
    """Returns whether calls with these options may be compared with those of an earlier release."""
    return bool(options.get("reuse") or options.get("set_id"))
