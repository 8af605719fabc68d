# SPDX-License-Identifier: Apache-2.0
"""Notices the files that a call misses or would lose, and reports them in its log."""

import builtins
import io
import json
import os
import sys
from functools import partial
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:  # Its source travels with this file.
    from ambient_vcp.packages.loader import list_files

REPORT = "ambient_vcp: files: "
REPORTED = 50  # paths of each kind
# These functions of the standard library look at paths without wanting the files.
CASUAL = {"updatecache", "checkcache", "getsourcefile", "realpath", "resolve", "makedirs", "mkdir"}
CASUAL |= {"children", "iter_modules"}  # They search sys.path for packages.
GLOBBING = {"_iterdir", "_select_from", "_iterate_directories"}
GLOBBING |= {"select_wildcard", "select_recursive_step"}  # since Python 3.13

missing: set[str] = set()
extended: set[str] = set()  # files that it made, but would have continued if they had existed
unmatched: set[str] = set()
written: set[str] = set()
unwritable: set[str] = set()


def install(keeps_files: bool) -> None:
    """With `keeps_files`, what the call writes in its working directory is moved to /out."""
    has_out, has_scratch = os.path.isdir("/out"), os.path.isdir("/tmp")
    before = list_files(has_out) if has_scratch else {}
    for name in ("stat", "lstat", "access", "listdir", "scandir"):
        real = getattr(os, name)
        setattr(os, name, partial(_look, real))  # Unlike a function, it never becomes a method.
        for supporting in (os.supports_dir_fd, os.supports_fd, os.supports_follow_symlinks):
            if real in supporting:
                supporting.add(getattr(os, name))
    vars(io)["open"] = vars(builtins)["open"] = partial(_open, open, keeps_files)

    # The runtime is part of published interpreters. It has no hook, but packs the result once.
    guest: Any = sys.modules["ambient_vcp.guest"]
    pack = guest.pack

    def report_and_pack(result: Any) -> Any:
        # A file that the call has made in the meantime was not missed.
        absent = {it for it in [*missing] if not os.path.exists(it)}
        absent = {it for it in absent if os.path.abspath(it) not in written} | extended
        now = list_files(has_out) if has_scratch else {}
        left = [it for it, size in now.items() if it in written or before.get(it) != size]
        _report(absent, {it for it in left if not (keeps_files and _keep(it))})
        return pack(result)

    guest.pack = report_and_pack


def watch_globs() -> None:
    import glob
    import pathlib

    iglob, path_glob, rglob = glob.iglob, pathlib.Path.glob, pathlib.Path.rglob

    def matches(found: Any, *parts: Any) -> Any:
        is_empty = True
        for path in found:
            is_empty = False
            yield path
        if is_empty:
            unmatched.add(os.path.join(*map(os.fsdecode, parts)))

    vars(glob)["iglob"] = lambda pathname, **more: matches(
        iglob(pathname, **more), more.get("root_dir") or "", pathname
    )
    path: Any = pathlib.Path
    path.glob = lambda self, pattern, **k: matches(path_glob(self, pattern, **k), self, pattern)
    path.rglob = lambda self, pattern, **k: matches(rglob(self, pattern, **k), self, "**", pattern)


def watch_databases() -> None:
    import sqlite3

    connect = sqlite3.connect

    def noting(database: Any, *args: Any, **options: Any) -> Any:
        _note_if_new(database)
        return connect(database, *args, **options)

    vars(sqlite3)["connect"] = partial(noting)


def _note_if_new(path: Any) -> None:
    if not os.path.exists(path) and os.path.abspath(os.fsdecode(path)) not in written:
        _note(extended, path)


def _is_called_by(functions: set[str]) -> bool:
    frame: Any = sys._getframe(2)
    while frame and frame.f_code.co_filename.startswith(("<frozen", "ambient_vcp.")):
        if frame.f_code.co_name in functions:
            return True
        frame = frame.f_back
    return False


def _note(paths: set[str], path: Any) -> None:
    if isinstance(path, (str, bytes, os.PathLike)) and not _is_called_by(CASUAL):
        paths.add(os.fsdecode(path))


def _look(real: Any, /, *args: Any, **options: Any) -> Any:
    path = None if options.get("dir_fd") else args[0] if args else options.get("path", ".")
    try:
        found = real(*args, **options)
    except OSError as error:
        _note(missing, path)
        error.__traceback__ = None  # The user's traceback does not show this function.
        raise
    if found is False:
        _note(missing, path)
    elif real.__name__.endswith("dir") and str(path) in ("", ".", "./", "/"):
        if not _is_called_by({*GLOBBING, "list_files"}):
            _note(unmatched, "*")
    return found


def _open(real: Any, makes_folders: bool, /, file: Any, mode: str = "r", *a: Any, **k: Any) -> Any:
    writes = not isinstance(file, int) and not set(mode).isdisjoint("wax+")
    try:
        if writes and "a" in mode:
            _note_if_new(file)
        if writes and makes_folders:  # The function may count on a folder of the caller's.
            os.makedirs(os.path.dirname(os.path.abspath(file)), exist_ok=True)
        opened = real(file, mode, *a, **k)
    except OSError as error:
        if not writes or "r" in mode:
            _note(missing, file)
        elif not isinstance(error, (FileExistsError, IsADirectoryError)):
            _note(unwritable, file)
        error.__traceback__ = None
        raise
    if writes:
        written.add(os.path.abspath(os.fsdecode(file)))
    return opened


def _keep(path: str) -> bool:
    if path.startswith("/tmp/") or os.path.lexists(f"/out{path}"):
        return False
    os.makedirs(os.path.dirname(f"/out{path}"), exist_ok=True)
    os.rename(path, f"/out{path}")
    return True


def _report(absent: set[str], left: set[str]) -> None:
    kinds = {
        "missing": absent,
        "unmatched": unmatched,
        "lost": {path for path in left if not path.startswith("/tmp/")},
        "unwritable": unwritable,
        "temporary": {path for path in left if path.startswith("/tmp/") and path.count("/") > 2},
    }
    report = {kind: sorted(it)[:: len(it) // REPORTED + 1] for kind, it in kinds.items() if it}
    if report:
        print(REPORT + json.dumps(report), file=sys.__stderr__)
