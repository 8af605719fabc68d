# SPDX-License-Identifier: Apache-2.0
"""Turns a node's report on a call's files into warnings. The report is untrusted: it can make this
machine look whether a few paths exist, and the node never learns the answer."""

from __future__ import annotations

import glob
import json
import os
import re
from collections.abc import Iterator

from ..base.errors import warn
from .riders.watch import REPORT, REPORTED

MAX_WILDCARDS = 3  # A pattern with more could search the whole disk.
SHOWN = 3
# Libraries look for these and do without them. Looking at a share of Windows would log in to it.
IGNORED = re.compile(r"/(etc|proc|sys|dev)(/|$)|/(tmp|out)?/?$|.*\bzoneinfo\b|[/\\]{2}|[/\\]\?")


class FileReports:
    """The reports on the calls of one `submit` or `map`. Each kind of warning is given once."""

    def __init__(self, name: str) -> None:
        self._name = name
        self._has_missed = self._has_lost = False

    def read(self, log: str, has_files: bool) -> None:
        """`has_files` tells whether the user sent any, so that the working directory has some."""
        if REPORT not in log:
            return
        report = _parsed(log.rpartition(REPORT)[2].partition("\n")[0])
        if not self._has_missed and (missed := list(_missed(report, has_files))):
            self._has_missed = True
            warn(
                f"{self._name} looked for {_shown(missed)}, which this machine has but nodes do "
                "not: a path travels without its file. Pass ambient_vcp.send(path) in its place, "
                "or use @mesh.function(files=[...])"
            )
        if not self._has_lost and (lost := list(_lost(report))):
            self._has_lost = True
            warn(
                f"{self._name} wrote {_shown(lost)} on the node, where files are discarded. To get "
                "them back, write them in the working directory and use "
                "@mesh.function(out=FOLDER); put temporary files in /tmp"
            )


def _parsed(text: str) -> dict[str, list[str]]:
    try:
        return {
            kind: [path for path in paths[:REPORTED] if path.isprintable() and len(path) < 1024]
            for kind, paths in json.loads(text).items()
        }
    except (AttributeError, LookupError, RecursionError, TypeError, ValueError):
        return {}


def _meanings(path: str) -> set[str]:
    """Returns what a path may stand for here. A node's working directory is its root."""
    meanings = {os.path.expanduser(path), path.removeprefix("/")}
    return set() if IGNORED.match(path) else meanings


def _missed(report: dict[str, list[str]], has_files: bool) -> Iterator[str]:
    for path in report.get("missing", ()):
        if any(map(os.path.exists, _meanings(path))):
            yield path
    for pattern in report.get("unmatched", ())[:SHOWN]:
        wildcards = [part for part in re.split(r"[/\\]", pattern) if glob.escape(part) != part]
        is_cheap = len(wildcards) <= MAX_WILDCARDS and ".." not in pattern.lstrip("./")
        if is_cheap and not (has_files and pattern == "*"):
            # Here ** stands for one folder or none.
            tried = _meanings(pattern) | _meanings(pattern.replace("**/", ""))
            if any(next(glob.iglob(each), None) for each in tried):
                yield pattern


def _lost(report: dict[str, list[str]]) -> Iterator[str]:
    for path in (*report.get("lost", ()), *report.get("unwritable", ())):
        if not re.search(r"(^|/)(\.\w|~/|__pycache__)|^/dev/", path):  # Packages keep caches.
            yield path.removeprefix("/") if path.count("/") == 1 else path
    for path in report.get("temporary", ()):
        # The folder is no temporary one of the call if this machine has it too.
        if path.startswith("/tmp/") and os.path.isdir("/".join(path.split("/")[:3])):
            yield path


def _shown(paths: list[str]) -> str:
    return ", ".join(map(repr, paths[:SHOWN])) + (" and more" if len(paths) > SHOWN else "")
