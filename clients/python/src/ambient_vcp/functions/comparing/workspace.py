# SPDX-License-Identifier: Apache-2.0
"""Gives a local run copies of the files that a node gets, at the same relative paths."""

from __future__ import annotations

import base64
import gc
import os
import shutil
import sys
import tempfile
from collections.abc import Iterable
from contextlib import suppress
from functools import partial
from pathlib import Path
from types import CellType, FunctionType
from typing import Any

from ...calls.instances import state_of
from ...tasks.files import File
from ...tasks.submission import read_input
from ...tasks.uploads.content import Content
from ..sent_paths import SentPath
from .frozen_process import NoOutcome

SENT, WORKING, TEMPORARY = "sent", "working", "tmp"  # the parts of a comparison's folder
MAX_NESTING = 20  # of the tuples around a mark
OURS = ".ambient_vcp/"  # These files hold code and values, which the local run has already.


def copy_files(folder: Path, files: Iterable[File | tuple[str, Content]]) -> None:
    """Copies the files as they are now. Raises NoOutcome or OSError."""
    (folder / SENT).mkdir()
    for file in files:
        name, given = _of_api(file) if isinstance(file, dict) else file
        if name.startswith(OURS):
            continue
        path = Path(os.path.normpath(folder / SENT / name))
        if not path.is_relative_to(folder / SENT):
            raise NoOutcome(f"the file {name} lies outside the working directory")
        path.parent.mkdir(parents=True, exist_ok=True)
        source = given._source if isinstance(given, Content) else given
        if isinstance(source, os.PathLike):
            shutil.copyfile(source, path)
        else:
            path.write_bytes(read_input(source))


def _of_api(file: dict[str, Any]) -> tuple[str, bytes]:
    if "text" in file:
        return file["path"], file["text"].encode()
    if "base64" in file:
        return file["path"], base64.b64decode(file["base64"])
    raise NoOutcome(f"only the mesh has the file {file.get('path')}")


def enter(folder: Path) -> None:
    """Moves the process of a local run into fresh copies of the files."""
    for name in (WORKING, TEMPORARY):
        shutil.rmtree(folder / name, ignore_errors=True)
    shutil.copytree(folder / SENT, folder / WORKING)
    (folder / TEMPORARY).mkdir()
    tempfile.tempdir = str(folder / TEMPORARY)
    sys.path[:] = [str(folder / WORKING), *map(os.path.abspath, sys.path)]
    os.chdir(folder / WORKING)
    _replace_marks()


def is_place_on_nodes(folder: Path, path: str) -> bool:
    """Returns whether an absolute path names a sent file or a result, as it does only on nodes."""
    return path.startswith("/") and (
        Path(path).parts[1:2] == ("out",) or (folder / SENT / path.lstrip("/")).exists()
    )


def _replace_marks() -> None:
    """Turns each result of `send` into the path of its copy, wherever it is, as sending does."""
    gc.unfreeze()
    old: list[Any] = [it for it in gc.get_referrers(SentPath) if type(it) is SentPath]
    for mark in old:  # Where a mark cannot be replaced, it must still not lead to the original.
        mark._path = Path(mark._place)
    new: list[Any] = [it._path for it in old]
    for _ in range(MAX_NESTING):
        if not old:
            return
        replacements = dict(zip(map(id, old), new, strict=True))
        replaced = tuple(old)  # A call passes this very tuple on, so it is no referrer.
        holders = [it for it in gc.get_referrers(*replaced) if it is not old and it is not replaced]
        old, new = [], []
        for holder in holders:
            with suppress(AttributeError, TypeError, ValueError):
                if (copy := _replace_in(holder, replacements)) is not holder:
                    old.append(holder)
                    new.append(copy)


def _replace_in(holder: Any, replacements: dict[int, Any]) -> Any:
    """Returns the changed holder, or a changed copy if it is immutable."""

    def new(value: Any) -> Any:
        return replacements.get(id(value), value)

    if isinstance(holder, (tuple, frozenset)):
        base: Any = tuple if isinstance(holder, tuple) else frozenset
        return base.__new__(type(holder), map(new, holder))
    if isinstance(holder, list):
        holder[:] = map(new, holder)
    elif isinstance(holder, set):
        members = [*map(new, holder)]
        holder.clear()
        holder.update(members)
    elif isinstance(holder, dict):
        pairs = [(new(key), new(value)) for key, value in holder.items()]
        if any(id(key) in replacements for key in holder):
            holder.clear()
        for key, value in pairs:
            holder[key] = value
    elif isinstance(holder, CellType):
        holder.cell_contents = new(holder.cell_contents)
    elif isinstance(holder, FunctionType):
        holder.__defaults__ = new(holder.__defaults__)
    elif isinstance(holder, partial):
        return type(holder)(holder.func, *new(holder.args), **holder.keywords)
    else:
        for name, value in state_of(holder).items():
            if id(value) in replacements:
                object.__setattr__(holder, name, new(value))
    return holder
