# SPDX-License-Identifier: Apache-2.0
"""Files that programs are given, and where those that they leave go."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path, PurePosixPath
from typing import Any

from .submission import Input

# By name, or by where they are here; or as the API has them.
Files = Mapping[str, Input] | Iterable[str | os.PathLike[str] | dict[str, Any]]


def listed(files: Files) -> Iterator[tuple[str, Input] | dict[str, Any]]:
    """Every file with the path at which the program finds it; of a folder all that are in it."""
    for file in files.items() if isinstance(files, Mapping) else files:
        if isinstance(file, dict):
            yield file
            continue
        name, given = file if isinstance(file, tuple) else (_name_of(file), Path(file))
        if not isinstance(given, os.PathLike) or not Path(given).is_dir():
            yield name, given
            continue
        for path in sorted(path for path in Path(given).rglob("*") if path.is_file()):
            yield str(PurePosixPath(name, path.relative_to(given).as_posix())), path


def _name_of(path: str | os.PathLike[str]) -> str:
    """A relative path stays what it is; of any other the last name counts."""
    normal = Path(os.path.normpath(path))
    inside = not normal.is_absolute() and normal.parts[:1] != ("..",)
    return normal.as_posix() if inside else Path(os.path.abspath(path)).name


def place_in(folder: str | os.PathLike[str], path: str) -> Path:
    """Where a file that a program left goes. Its folders are made."""
    parts = path.split("/")
    if any(part in ("", ".", "..") or os.sep in part for part in parts):
        raise ValueError(f"{path!r} leaves its folder")
    place = Path(folder, *parts)
    place.parent.mkdir(parents=True, exist_ok=True)
    return place
