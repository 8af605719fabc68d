# SPDX-License-Identifier: Apache-2.0
"""Finds the results that `watch` overlooks: input files that change but keep their size, and files
in folders of the working directory that have the names of the sandbox's own."""

import json
import os
import posix  # `watch` would take a use of `os` for the call's own.
import sys
import time
from typing import Any

SKIPPED = ("/.packages", "/.ambient_vcp", "/out")
SPECIAL = ("/tmp/", "/state/", "/dev/")
# The audit events that may create a file, each with the position of its path.
CREATING = {"open": 0, "sqlite3.connect": 0, "os.rename": 1, "os.link": 1}

# The working directory is the root, so only the spelling tells the call's tmp/ from /tmp.
is_own: dict[str, bool] = {}  # by the path of a file or a folder


def install(prefix: str, install_watch: Any, keeps_files: bool) -> None:
    watch = install_watch.__globals__
    is_own.update((it[:-1], not posix.access(it, os.F_OK)) for it in SPECIAL)
    before = _versions()
    time.time()  # This advances the clock, so a write changes a file's time.
    sys.addaudithook(_note)
    guest: Any = sys.modules["ambient_vcp.guest"]
    pack = guest.pack

    def report_and_pack(result: Any) -> Any:
        written = sorted(path for path, now in _versions().items() if before.get(path) != now)
        changed = [path for path in written if path in before]
        watch["written"].update(changed)
        own = [path for path in written if path.startswith(SPECIAL) and _belongs_to_call(path)]
        lost = [path[1:] for path in own if not (keeps_files and _keep(path))]
        if changed or lost:
            report = {"changed": changed[: watch["REPORTED"]], "lost": lost[: watch["REPORTED"]]}
            print(prefix + json.dumps(report), file=sys.__stderr__)
        return pack(result)

    guest.pack = report_and_pack


def _versions() -> dict[str, tuple[int, int]]:
    versions, folders = {}, ["/"]
    while folders:
        for entry in posix.scandir(folders.pop()):
            if entry.is_file(follow_symlinks=False):
                versions[entry.path] = entry.stat().st_ino, entry.stat().st_mtime_ns
            elif entry.is_dir(follow_symlinks=False) and entry.path not in SKIPPED:
                folders.append(entry.path)
    return versions


def _note(event: str, args: tuple[Any, ...]) -> None:
    if event in CREATING or event == "os.chdir":
        path = args[CREATING.get(event, 0)]
        if isinstance(path, os.PathLike):
            path = os.fspath(path)
        if isinstance(path, (str, bytes)) and not os.path.isabs(path) and os.getcwd() == "/":
            is_own[os.path.abspath(os.fsdecode(path))] = True
    elif event in ("tempfile.mkstemp", "tempfile.mkdtemp"):
        is_own[os.fsdecode(args[0])] = False
    elif event == "os.mkdir" and str(args[0]) == "/tmp":
        # Nobody creates the system's folder, so this path was made from the working directory.
        is_own["/tmp"] |= sys._getframe(2).f_code.co_name != "_open"


def _belongs_to_call(path: str) -> bool:
    while path not in is_own:
        path = os.path.dirname(path)
    return is_own[path]


def _keep(path: str) -> bool:
    if posix.access(f"/out{path}", os.F_OK):
        return False
    os.makedirs(os.path.dirname(f"/out{path}"), exist_ok=True)
    os.rename(path, f"/out{path}")
    return True
