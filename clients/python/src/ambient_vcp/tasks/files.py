# SPDX-License-Identifier: Apache-2.0
"""Lists the files that a program is given."""

from __future__ import annotations

import os
from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path, PurePosixPath
from typing import Any

from ..base.errors import warn
from .arguments import names_a_file
from .result_folder import RECORD
from .submission import Input, read_input

MAX_FOLDERS = 100_000  # Links can make a small tree arbitrarily large.
MEMBERS = {"path", "text", "base64", "blob_id", "from", "from_path"}  # of a file in the API

LocalPath = str | os.PathLike[str]
File = tuple[str, Input] | dict[str, Any]  # (name, content), or the API's form
Files = LocalPath | Mapping[str, Input] | Iterable[LocalPath | File]


def listed(files: Files) -> Iterator[File]:
    """Yields every file with the path at which the program finds it, and all files of folders."""
    for file in _named(files):
        if isinstance(file, dict):
            yield file
            continue
        name, given = file
        if isinstance(given, os.PathLike) and Path(given).is_dir():
            for path in _files_in(Path(given)):
                yield str(PurePosixPath(name, path.relative_to(given).as_posix())), path
            continue
        if names_a_file(given):
            warn(f"the file {name} gets the text {given!r}; use Path({given!r}) for that file")
        yield name, given


def repeatable(files: Files) -> list[File]:
    """Returns the files in a form that can be read repeatedly, unlike generators and open files."""
    return [
        (file[0], read_input(file[1]))
        if isinstance(file, tuple) and hasattr(file[1], "read")
        else file
        for file in _named(files)
    ]


def _named(files: Files) -> Iterator[File]:
    if isinstance(files, (str, os.PathLike)):
        files = [files]
    if isinstance(files, Mapping):
        if "path" in files and len(files) > 1 and files.keys() <= MEMBERS:
            warn(f"files names the files {', '.join(files)}; put the API's form into a list")
        yield from files.items()
        return
    for file in files:
        if file == "":
            raise ValueError('files has an empty path; write "." for the current folder')
        yield file if isinstance(file, (dict, tuple)) else (_name_of(file), Path(file))


def _name_of(path: LocalPath) -> str:
    """Returns the path that the program sees. A path outside the current folder, or an absolute
    path, is reduced to its base name."""
    normal = Path(os.path.normpath(path))
    inside = not normal.is_absolute() and normal.parts[:1] != ("..",)
    return normal.as_posix() if inside else Path(os.path.abspath(path)).name


def _files_in(top: Path) -> list[Path]:
    """Returns the files below a folder, following links. Warns about every skipped entry."""
    files: list[Path] = []
    # Each folder is paired with the real paths of the folders whose links led to it.
    folders: deque[tuple[Path, tuple[Path, ...]]] = deque([(top, ())])
    found = 1
    while folders:
        folder, way = folders.popleft()
        for path in folder.iterdir():
            if path.is_file():
                if path.name != RECORD:
                    files.append(path)
            elif not path.is_dir():
                what = "neither a file nor a folder" if path.exists() else "a broken link"
                warn(f"{path} is not sent: it is {what}")
            elif (onward := _way_into(path, way)) is None:
                warn(f"{path} is not sent: it is a link to a folder that contains it")
            else:
                folders.append((path, onward))
                found += 1
        if found > MAX_FOLDERS:
            raise ValueError(f"{top} has more than {MAX_FOLDERS} folders, counting linked ones")
    if not files:
        warn(f"{top} is not sent: it has no files")
    return sorted(files)


def _way_into(folder: Path, way: tuple[Path, ...]) -> tuple[Path, ...] | None:
    """Extends `way` if the folder is a link. Returns None if following it would loop."""
    if os.name != "nt" and not folder.is_symlink():  # Windows junctions are not symlinks.
        return way
    onward = (*way, folder.parent.resolve())
    target = folder.resolve()
    return None if any(passed.is_relative_to(target) for passed in onward) else onward
