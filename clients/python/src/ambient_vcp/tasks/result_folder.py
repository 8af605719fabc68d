# SPDX-License-Identifier: Apache-2.0
"""Saves result files in a folder, using the same record format as `vcp --out`."""

from __future__ import annotations

import functools
import json
import os
import stat
import uuid
from collections import Counter
from collections.abc import Collection, Iterable, Iterator
from contextlib import contextmanager, suppress
from hashlib import sha256
from itertools import accumulate, count
from pathlib import Path
from typing import IO

from ..base.errors import warn, warn_of_difference

RECORD = ".vcp-results"  # a line of JSON for each file that was written: `path` and `sha256`
MAX_LINE_BYTES = 16 * 1024
NAMED = 5  # files in a warning


class ResultFolder:
    """This process's view of a result folder. Everything that one process saves there counts as one
    run, so that a loop can collect the files of many tasks."""

    def __init__(self, root: Path) -> None:
        self._root = root
        self._recorded: dict[str, set[str]] = {}  # the hashes written to each path
        self._written: set[str] = set()  # by this process
        self._continued: Counter[str] = Counter()  # how many calls added to each file
        self._is_cleaned = False
        self._has_warned = False
        self._has_stale_lines = False  # The record still lists removed files.
        self._inputs: set[str] = set()
        self._seen: tuple[int, ...] = ()  # the record's version when this process last wrote it
        self._refresh()

    @staticmethod
    def at(folder: str | os.PathLike[str], inputs: Collection[str] = ()) -> ResultFolder:
        """Opens a result folder. The user chose the folder itself, so it may be a link. Files with
        the hashes of the task's `inputs` are never removed."""
        Path(folder).mkdir(parents=True, exist_ok=True)
        results = _folder_at(Path(folder).resolve())
        results._inputs.update(inputs)
        results._refresh()
        return results

    def _refresh(self) -> None:
        """Reads the record if another process has written it."""
        if self._seen != self._record_version():
            self._read_record()
            self._write_record()

    @contextmanager
    def writing(
        self, path: str, digest: str, keeps_others: bool = False, is_continued: bool = False
    ) -> Iterator[IO[bytes]]:
        """Opens a file, which appears at its path only if the block ends without an error. With
        `keeps_others`, it replaces nothing but the result of an earlier process. If a call has
        continued the file, as by appending, it does not replace that either."""
        place = self._make_parents(path)
        unfinished = place.with_name(f".vcp-part-{uuid.uuid4().hex}")
        try:
            with unfinished.open("xb") as out:
                if place.is_file() and not place.is_symlink():
                    with suppress(OSError):  # Some file systems have no modes.
                        unfinished.chmod(place.stat().st_mode & 0o777)
                yield out
            self._make_room(place, path, digest, keeps_others, is_continued)
            self._record(path, digest)
            unfinished.replace(place)
        finally:
            unfinished.unlink(missing_ok=True)
        if is_continued:
            self._continued[path] += 1
            if self._continued[path] == 2:
                warn_of_difference(
                    f"several calls appended to {path} or changed it, each in its own copy. The "
                    f"copies are not merged, and {place} is the last one. Return the values, or "
                    "give each call its own file"
                )

    def finish(self, saved: Collection[str], remove_earlier: bool) -> bool:
        """With `remove_earlier`, removes the unchanged results of earlier runs. Then warns once
        about all files except the paths that were just `saved`. Returns whether it removed any."""
        recorded = len(self._recorded)
        if remove_earlier and not self._is_cleaned:
            self._is_cleaned = True
            self._remove_earlier(self._recorded)
        if self._has_stale_lines:
            self._write_record()
        if not self._has_warned and (others := self._leftovers(saved)):
            self._has_warned = True
            warn(f"{self._root} also holds files that are not from this task: {_named(others)}")
        return len(self._recorded) < recorded

    def _make_parents(self, path: str) -> Path:
        names = _names_in(path)
        for parent in accumulate(names[:-1], lambda above, name: f"{above}/{name}"):
            # Avoid Path here: its cost grows with depth, and this runs for every parent folder.
            if _ensure_folder(os.path.join(self._root, parent)):
                continue
            folder = self._root / parent
            self._remove_earlier([parent])
            if folder.is_symlink():
                _set_aside(folder, "is a link")
            elif folder.exists() and not folder.is_dir():
                _set_aside(folder, "is not a folder")
            folder.mkdir(parents=True, exist_ok=True)
        return self._root.joinpath(*names)

    def _make_room(
        self, place: Path, path: str, digest: str, keeps_others: bool, is_continued: bool
    ) -> None:
        if place.is_symlink():
            _set_aside(place, "is a link")
        elif place.is_dir():
            below = list(self._files_below(place))
            held_results = any(file in self._recorded for file in below)
            self._remove_earlier(below)
            with suppress(OSError):  # It is gone, or not empty.
                place.rmdir()
            # Otherwise replacing it fails: a program must not move the user's own folders.
            if held_results and place.exists():
                _set_aside(place, "is a folder with other files")
        elif place.exists() and not place.is_file():
            _set_aside(place, "is not a file")
        elif place.exists() and (found := _digest_of(place)) != digest:
            if keeps_others and path not in self._recorded:
                _set_aside(place, "is in the way of a result")
            elif keeps_others and (is_continued or path in self._written):
                _set_aside(place, "is also the result of an earlier call")
            elif path not in self._recorded:
                warn(f"{place} is replaced, although no earlier run recorded writing it")
            elif found not in self._recorded[path]:
                _set_aside(place, "was changed after an earlier run wrote it")

    def _files_below(self, place: Path) -> Iterator[str]:
        for folder, _, names in os.walk(place):
            for name in names:
                yield Path(folder, name).relative_to(self._root).as_posix()

    def _remove_earlier(self, paths: Iterable[str]) -> None:
        removed = sorted(
            path
            for path in paths
            if path in self._recorded
            and path not in self._written
            and self._recorded[path].isdisjoint(self._inputs)
            and self._is_unchanged(path)
        )
        for path in removed:
            (self._root / path).unlink()
            del self._recorded[path]
            with suppress(OSError):  # It is not empty.
                for folder in _parents_of(path):
                    os.rmdir(os.path.join(self._root, folder))
        if removed:
            self._has_stale_lines = True
            warn(f"{self._root}: removed results of an earlier run: {_named(removed)}")

    def _is_unchanged(self, path: str) -> bool:
        """Returns whether a recorded file is unmodified and is not reached through a link."""
        place = self._root / path
        is_plain = path in self._recorded and place.is_file() and place.resolve() == place
        return is_plain and _digest_of(place) in self._recorded[path]

    def _leftovers(self, saved: Collection[str]) -> list[str]:
        """Returns the entries that were not just saved. A folder without saved files is one
        entry."""
        folders = {""}
        for path in saved:
            for folder in _parents_of(path):
                if folder in folders:
                    break
                folders.add(folder)
        known = {RECORD, *folders, *saved}
        found = (
            f"{folder}/{name}" if folder else name
            for folder in folders
            for name in os.listdir(os.path.join(self._root, folder))
        )
        return sorted(path for path in found if path not in known)

    def _read_record(self) -> None:
        record = self._root / RECORD
        if record.is_symlink() or not record.is_file():
            return
        with record.open("rb") as lines:
            while line := lines.readline(MAX_LINE_BYTES):
                try:
                    entry = json.loads(line)
                    _names_in(entry["path"])
                    self._recorded.setdefault(entry["path"], set()).add(str(entry["sha256"]))
                except (AttributeError, KeyError, RecursionError, TypeError, ValueError):
                    warn(f"{record} is damaged, so some earlier results may stay")

    def _write_record(self) -> None:
        record = self._root / RECORD
        if record.is_symlink() or (record.exists() and not record.is_file()):
            _set_aside(record, "is not a file")
        record.unlink(missing_ok=True)  # It may be a hard link.
        self._has_stale_lines = False
        if self._recorded:
            with record.open("xb") as out:
                for path, digests in self._recorded.items():
                    out.writelines(_line(path, digest) for digest in sorted(digests))
        self._seen = self._record_version()

    def _record_version(self) -> tuple[int, ...]:
        with suppress(FileNotFoundError):
            status = os.lstat(self._root / RECORD)
            return status.st_ino, status.st_size, status.st_mtime_ns
        return ()

    def _record(self, path: str, digest: str) -> None:
        self._recorded.setdefault(path, set()).add(digest)
        self._written.add(path)
        record = self._root / RECORD
        if record.is_symlink() or not record.is_file():
            self._write_record()
            return
        with record.open("ab") as out:
            out.write(_line(path, digest))
        self._seen = self._record_version()


@functools.cache
def _folder_at(root: Path) -> ResultFolder:
    return ResultFolder(root)


def saved_path(path: str) -> str:
    """Renames path components that collide with the record file, so that a program cannot cause
    files to be removed."""
    safe = "/".join(f"{name}.out" if name.lower() == RECORD else name for name in _names_in(path))
    if safe != path:
        warn(f"the program's file {path} is saved as {safe}")
    return safe


def _names_in(path: str) -> list[str]:
    names = path.split("/")
    if any(name in ("", ".", "..") or "\0" in name or Path(name).name != name for name in names):
        raise ValueError(f"{path!r} points outside its folder")
    return names


def _parents_of(path: str) -> Iterator[str]:
    """Yields the folders on a relative path, the innermost first."""
    while path := path.rpartition("/")[0]:
        yield path


def _ensure_folder(path: str) -> bool:
    """Creates a folder unless it exists. Returns False if something else is in the way."""
    try:
        return stat.S_ISDIR(os.lstat(path).st_mode)
    except FileNotFoundError:
        with suppress(FileExistsError):
            os.mkdir(path)
            return True
    return False


def kept_name(place: Path) -> Path:
    """Returns a free path at which to keep a file that is in the way of a result."""
    endings = (".kept" if copy == 1 else f".kept-{copy}" for copy in count(1))
    names = (place.with_name(place.name + ending) for ending in endings)
    return next(name for name in names if not os.path.lexists(name))


def _set_aside(place: Path, why: str) -> None:
    free = kept_name(place)
    place.rename(free)
    warn(f"{place} {why}, and was renamed to {free.name}")


def _digest_of(file: Path) -> str:
    hashed = sha256()
    with file.open("rb") as content:
        while part := content.read(1 << 20):
            hashed.update(part)
    return f"sha256:{hashed.hexdigest()}"


def _line(path: str, digest: str) -> bytes:
    return json.dumps({"path": path, "sha256": digest}, separators=(",", ":")).encode() + b"\n"


def _named(paths: list[str]) -> str:
    more = f" and {len(paths) - NAMED} more" if len(paths) > NAMED else ""
    return ", ".join(paths[:NAMED]) + more
