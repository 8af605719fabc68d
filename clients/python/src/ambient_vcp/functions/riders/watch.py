# SPDX-License-Identifier: Apache-2.0
"""Notices the files and variables that a call misses or would lose, and reports them in its log."""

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
COPYING = {"copy", "copy2", "copyfile", "move"}  # They look at the file that they will replace.
GLOBBING = {"_iterdir", "_select_from", "_iterate_directories"}
GLOBBING |= {"select_wildcard", "select_recursive_step"}  # since Python 3.13
SANDBOX = {"dev", "out", "tmp"}  # the folders that it adds to the working directory

missing: set[str] = set()
listed: set[str] = set()  # patterns, each after the number of its matches
unset: set[str] = set()
written: set[str] = set()
unwritable: set[str] = set()
_listdir = os.listdir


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
        # A folder that the call has made was not missed, but it might have continued a file.
        absent = {it for it in [*missing] if not os.path.isdir(it)}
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
        count = 0
        for path in found:
            count += 1
            yield path
        listed.add(f"{count} {os.path.join(*map(os.fsdecode, parts))}")

    def search(pathname: Any, **more: Any) -> Any:
        pattern = os.fsdecode(pathname)
        pattern = pattern if more.get("recursive") else pattern.replace("**", "*")
        return matches(iglob(pathname, **more), more.get("root_dir") or "", pattern)

    vars(glob)["iglob"] = search
    path: Any = pathlib.Path
    path.glob = lambda self, pattern, **k: matches(path_glob(self, pattern, **k), self, pattern)
    path.rglob = lambda self, pattern, **k: matches(rglob(self, pattern, **k), self, "**", pattern)


def watch_databases() -> None:
    import sqlite3

    connect = sqlite3.connect

    def noting(database: Any, *args: Any, **options: Any) -> Any:
        os.path.exists(database)  # This notes a miss.
        return connect(database, *args, **options)

    vars(sqlite3)["connect"] = partial(noting)


def watch_variables() -> None:
    kind: Any = type(os.environ)
    read = kind.__getitem__

    def noting(environ: Any, name: str) -> Any:
        try:
            return read(environ, name)
        except KeyError:
            frame: Any = sys._getframe(1)
            while frame.f_globals.get("__name__") in ("os", "collections.abc", "posixpath"):
                frame = frame.f_back
            # Libraries look for many settings. The modules of the caller have no spec here.
            if frame.f_globals.get("__spec__") is None:
                unset.add(os.fsdecode(name))
            raise

    kind.__getitem__ = noting


def _is_called_by(functions: set[str]) -> bool:
    frame: Any = sys._getframe(2)
    while frame and frame.f_code.co_filename.startswith(("<frozen", "ambient_vcp.")):
        if frame.f_code.co_name in functions:
            return True
        frame = frame.f_back
    return False


def _note(paths: set[str], path: Any) -> None:
    if isinstance(path, (str, bytes, os.PathLike)) and not _is_called_by(CASUAL):
        if os.path.abspath(os.fsdecode(path)) not in written:
            paths.add(os.fsdecode(path))


def _look(real: Any, /, *args: Any, **options: Any) -> Any:
    path = None if options.get("dir_fd") else args[0] if args else options.get("path", ".")
    try:
        found = real(*args, **options)
    except OSError as error:
        if not _is_called_by(COPYING):
            _note(missing, path)
        error.__traceback__ = None  # The user's traceback does not show this function.
        raise
    if found is False:
        _note(missing, path)
    elif real.__name__.endswith("dir") and isinstance(path, (str, os.PathLike)):
        if not _is_called_by({*CASUAL, *GLOBBING, "list_files", "rmtree"}):
            _note_listing(os.fsdecode(path))
    return found


def _note_listing(folder: str) -> None:
    names = {name for name in _listdir(folder) if not name.startswith(".")}
    if os.path.abspath(folder) == "/":
        listed.add(f"{len(names - SANDBOX)} *")
    else:
        escaped = "".join(f"[{it}]" if it in "*?[" else it for it in folder)
        listed.add(f"{len(names)} {os.path.join(escaped, '*')}")


def _open(real: Any, makes_folders: bool, /, file: Any, mode: str = "r", *a: Any, **k: Any) -> Any:
    writes = not isinstance(file, int) and not set(mode).isdisjoint("wax+")
    try:
        if writes and "a" in mode:
            os.path.exists(file)  # This notes a miss.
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
        "listed": listed,
        "unset": unset,
        "lost": {path for path in left if not path.startswith("/tmp/")},
        "unwritable": unwritable,
        "temporary": {path for path in left if path.startswith("/tmp/") and path.count("/") > 2},
    }
    report = {kind: sorted(it)[:: len(it) // REPORTED + 1] for kind, it in kinds.items() if it}
    if report:
        print(REPORT + json.dumps(report), file=sys.__stderr__)
