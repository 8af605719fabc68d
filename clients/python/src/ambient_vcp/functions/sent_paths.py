# SPDX-License-Identifier: Apache-2.0
"""The files and folders that the user marks to travel with a call."""

from __future__ import annotations

import os
from collections.abc import Mapping
from hashlib import sha256
from pathlib import Path
from typing import Any

from ..base.errors import warn
from ..tasks.files import listed
from ..tasks.uploads.content import Content

RESERVED = ("out", "tmp", "state", "dev", ".ambient_vcp", ".packages")  # folders of the sandbox


def send(path: str | os.PathLike[str]) -> SentPath:
    """Marks a file or a folder, so that it travels with every call of a function that gets it.

    The mark can be anywhere in the arguments, or in a variable that the function uses. The function
    gets a `Path` in its place. Raises FileNotFoundError if nothing is there.
    """
    if not os.fspath(path):
        raise ValueError('send got an empty path; write "." for the current folder')
    os.stat(path)
    return SentPath(Path(path))


class SentPath(os.PathLike[str]):
    """The result of `send`. Outside the mesh it works like its path. A path that is derived from
    it, such as its `parent`, is not marked."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._source = Path(os.path.abspath(path))
        inside = self._source.is_relative_to(here := Path.cwd())
        place = self._source.relative_to(here) if inside else None
        if place is None or place.as_posix().partition("/")[0] in RESERVED:
            # Nodes do not learn the caller's folders, and equal names from two of them stay apart.
            place = Path("sent", _hash_of(self._source.parent), self._source.name)
        self._place = place.as_posix()  # where the function finds it

    def __fspath__(self) -> str:
        return os.fspath(self._path)

    __str__ = __fspath__

    def __repr__(self) -> str:
        return f"send({os.fspath(self)!r})"

    def __truediv__(self, other: str | os.PathLike[str]) -> Path:
        return self._path / other

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        return getattr(self._path, name)


def _hash_of(folder: Path) -> str:
    return sha256(os.fsencode(folder)).hexdigest()[:12]


def hidden_folders(files: Mapping[str, Path | bytes]) -> dict[str, Path]:
    """Returns the folders that hashes stand for in the places of these files, by hash."""
    return {
        hashed: source.parent
        for place, source in files.items()
        if isinstance(source, Path) and (hashed := _hash_of(source.parent)) in place
    }


def contents_of(place: str, source: Path | bytes) -> dict[str, Content]:
    """Reads a file, or the files of a folder. Raises TypeError if a link leads out of that."""
    if isinstance(source, bytes):
        return {place: Content.of(source)}
    if not source.is_dir() and not source.is_file():
        raise TypeError(f"{source} cannot be sent: it is neither a file nor a folder")
    files: list[Any] = list(listed({place: source}))
    inside = source.resolve()
    for _, path in files:
        if not path.resolve().is_relative_to(inside):
            raise TypeError(
                f"{path} cannot be sent: a link leads from the marked folder to {path.resolve()}; "
                "mark that file itself, or use files=, which follows links"
            )
    empty = (at for at, folders, names in os.walk(source) if not folders and not names)
    if files and (folder := next(empty, None)):
        warn(f"{folder} is not sent: it has no files")
    return {name: Content.of(path) for name, path in files}
