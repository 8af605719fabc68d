# SPDX-License-Identifier: Apache-2.0
"""Expands a sweep into its tasks."""

from __future__ import annotations

import os
from collections import ChainMap
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path, PurePosixPath
from typing import Any

from ..base.errors import warn
from ..tasks.files import File, listed, repeatable
from ..tasks.submission import Input, Program, read_input
from ..tasks.uploads.modules import NAME
from . import doubts
from .parameters import Filler, Parameters, rows_of
from .script_modules import modules_beside


@dataclass
class SweepTask:
    """The parts of a submission that differ between the tasks of a sweep."""

    args: list[Any]
    input: Input
    files: list[File]
    options: dict[str, Any]

    def combination(self) -> int:
        """Hashes what the program is given, as far as placeholders can change it."""
        paths = list(map(_templates_of, self.files))
        input = self.input if isinstance(self.input, (str, Path)) else None
        return hash((input, repr((self.args, paths, self.options.get("env")))))


class Sweep:
    """The tasks of a sweep, and the files that all of them read. Creating it reports mistakes, such
    as an unknown parameter or a missing file, before anything is sent."""

    def __init__(
        self,
        program: Program,
        parameters: Parameters,
        args: Sequence[Any],
        input: Input,
        options: Mapping[str, Any],
    ) -> None:
        rows = rows_of(parameters)
        used: set[str] = set()
        first = Filler(rows[0], 0, used)
        files = repeatable(options.get("files") or ())
        self._varying = [file for file in files if any(map(first.varies, _templates_of(file)))]
        self.shared = list(listed([file for file in files if file not in self._varying]))
        self._shared_by_path = {_path_of(file): file for file in self.shared}
        self._args = list(args)
        self._input = read_input(input) if hasattr(input, "read") else input
        self._running_clock = bool(options.get("running_clock"))
        self._env: Mapping[str, str] = options.get("env") or {}
        is_name = isinstance(program, str) and NAME.fullmatch(program) is not None
        self._sends_script = is_name and not os.path.isfile(program)
        self._is_python = isinstance(program, (str, os.PathLike)) and Path(program).name.startswith(
            "python"
        )
        self._modules: dict[Path, list[PurePosixPath]] = {}  # by script
        self._script_varies = bool(args) and first.varies(args[0])
        if not self._script_varies:
            fillers = [Filler(row, index, used) for index, row in enumerate(rows)]
            given = {_path_of(_filled(file, it)) for file in self._varying for it in fillers}
            self._add_script(self._args, self.shared, given)
        self.tasks = [self._task(row, Filler(row, index, used)) for index, row in enumerate(rows)]
        if unused := [name for name in rows[0] if name not in used]:
            warn(
                f"unused parameters: {', '.join(unused)}; the program only receives a parameter "
                f"through a placeholder such as {{{unused[0]}}}"
            )
        for doubt in dict.fromkeys(self._doubts(rows, files, options)):
            warn(doubt)

    def _doubts(
        self, rows: doubts.Rows, files: list[File], options: Mapping[str, Any]
    ) -> Iterator[str]:
        names = [*rows[0], "index"]
        # An argument that is only a placeholder works with any name.
        lone = {f"{{{name}}}" for name in names}.intersection(_texts(self._args))
        paths = (template for file in files for template in _templates_of(file))
        for text in _texts([*self._args, self._input, *self._env.values(), *paths]):
            yield from () if text in lone else doubts.about_braces(text, names)
            yield from doubts.about_values(text, rows)
        for text in _texts(self._args):
            yield from doubts.about_argument(text, len(self._args) == 1, names)
        if isinstance(self._input, str):
            yield from doubts.about_json(self._input, rows)
        fixed = {name: value for name, value in options.items() if name not in ("env", "files")}
        yield from doubts.about_fixed_options(fixed, names)
        if options.get("reuse") or options.get("seed") is not None:
            yield from self._about_equal_tasks()

    def _about_equal_tasks(self) -> Iterator[str]:
        first_by_hash: dict[int, int] = {}
        for index, task in enumerate(self.tasks):
            if (first := first_by_hash.setdefault(task.combination(), index)) != index:
                yield (
                    f"task {first} and task {index} get the same input and, through reuse or seed, "
                    "the same random numbers, so their results are equal; let replicates seed "
                    "themselves from {index}"
                )
                return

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
        if not args or not isinstance(args[0], (str, os.PathLike)):
            return
        sent = ChainMap({_path_of(file): file for file in files}, self._shared_by_path)
        if self._sends_script and os.path.isfile(args[0]):
            [script] = listed([Path(args[0])])
            args[0] = _path_of(script)
        elif self._is_python and os.fspath(args[0]) in sent:
            script = sent[os.fspath(args[0])]
        else:
            return
        if isinstance(script, dict) or not isinstance(script[1], os.PathLike):
            return
        source, folder = Path(script[1]), PurePosixPath(script[0]).parent

        def replacement(module: PurePosixPath) -> Input:
            file = sent.get(str(folder / module))
            return file[1] if isinstance(file, tuple) else None

        if (self._is_python or source.suffix == ".py") and source not in self._modules:
            self._modules[source] = modules_beside(source, replacement, self._running_clock)
        modules = [(str(folder / it), source.parent / it) for it in self._modules.get(source, ())]
        files += [it for it in (script, *modules) if it[0] not in sent and it[0] not in given]


def _texts(values: Sequence[Any]) -> list[str]:
    return [os.fspath(value) for value in values if isinstance(value, (str, os.PathLike))]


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
