# SPDX-License-Identifier: Apache-2.0
"""Expands a sweep into its tasks."""

from __future__ import annotations

import os
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path, PurePosixPath
from typing import Any

from ..base.errors import warn
from ..tasks.files import File, listed, repeatable
from ..tasks.submission import Input, read_input
from .parameters import Filler, Parameters, rows_of
from .script_modules import modules_beside


@dataclass
class SweepTask:
    """The parts of a submission that differ between the tasks of a sweep."""

    args: list[Any]
    input: Input
    files: list[File]
    options: dict[str, Any]


class Sweep:
    """The tasks of a sweep, and the files that all of them read. Creating it reports mistakes, such
    as an unknown parameter or a missing file, before anything is sent."""

    def __init__(
        self,
        parameters: Parameters,
        args: Sequence[Any],
        input: Input,
        options: Mapping[str, Any],
        may_have_script: bool,
    ) -> None:
        rows = rows_of(parameters)
        used: set[str] = set()
        first = Filler(rows[0], 0, used)
        files = repeatable(options.get("files") or ())
        self._varying = [file for file in files if any(map(first.varies, _templates_of(file)))]
        self.shared = list(listed([file for file in files if file not in self._varying]))
        self._shared_paths = {_path_of(file) for file in self.shared}
        self._args = list(args)
        self._input = read_input(input) if hasattr(input, "read") else input
        self._env: Mapping[str, str] = options.get("env") or {}
        self._modules: dict[Path, list[PurePosixPath]] = {}  # by script
        self._script_varies = may_have_script and bool(args) and first.varies(args[0])
        if may_have_script and not self._script_varies:
            fillers = [Filler(row, index, used) for index, row in enumerate(rows)]
            given = {_path_of(_filled(file, it)) for file in self._varying for it in fillers}
            self._add_script(self._args, self.shared, given)
            self._shared_paths.update(map(_path_of, self.shared))
        self.tasks = [self._task(row, Filler(row, index, used)) for index, row in enumerate(rows)]
        if unused := [name for name in rows[0] if name not in used]:
            warn(
                f"unused parameters: {', '.join(unused)}; the program only receives a parameter "
                f"through a placeholder such as {{{unused[0]}}}"
            )

    def _task(self, row: Mapping[str, Any], filler: Filler) -> SweepTask:
        args = [filler.argument(arg) for arg in self._args]
        input = filler.fill(self._input)
        files = list(listed([_filled(file, filler) for file in self._varying]))
        if self._script_varies:
            self._add_script(args, files)
        for source in (input, *(file[1] for file in files if isinstance(file, tuple))):
            if isinstance(source, os.PathLike):
                os.stat(source)
        options: dict[str, Any] = {"parameters": {name: str(value) for name, value in row.items()}}
        if self._env:
            options["env"] = {name: filler.fill(value) for name, value in self._env.items()}
        return SweepTask(args, input, files, options)

    def _add_script(self, args: list[Any], files: list[File], given: Collection[str] = ()) -> None:
        """Adds the first argument to `files` if it is a local file, with the modules beside it that
        it imports, as `vcp submit` does. Leaves out the paths that tasks are `given` otherwise."""
        if not args or not isinstance(args[0], (str, os.PathLike)) or not os.path.isfile(args[0]):
            return
        source = Path(args[0])
        [script] = listed([source])
        args[0] = path = _path_of(script)
        if source.suffix == ".py" and source not in self._modules:
            self._modules[source] = modules_beside(source)
        folder = PurePosixPath(path).parent
        modules = [(str(folder / it), source.parent / it) for it in self._modules.get(source, ())]
        for file in (script, *modules):
            if _path_of(file) not in {*self._shared_paths, *map(_path_of, files), *given}:
                files.append(file)


def _path_of(file: File) -> str:
    return str(file.get("path")) if isinstance(file, dict) else file[0]


def _templates_of(file: File) -> list[Any]:
    """Returns the parts of a file that may have placeholders. Its content is not one of them."""
    if isinstance(file, dict):
        return [file.get(member) for member in ("path", "from", "from_path")]
    return list(file) if isinstance(file[1], os.PathLike) else [file[0]]


def _filled(file: File, filler: Filler) -> File:
    if isinstance(file, dict):
        members = file.keys() & {"path", "from", "from_path"}
        return {**file, **{member: filler.fill(file[member]) for member in members}}
    name, source = file
    return filler.fill(name), filler.fill(source) if isinstance(source, os.PathLike) else source
